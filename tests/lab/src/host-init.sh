# pid 1 of a host. Waits for its cables, mounts its private file systems, starts the name service
# and what its disk says, then reaps zombies for ever. Variables: HOST, DIR, TOOL, PORT.
# The arguments are the directories that it shares with the machine, parents first.
# At end of file, the lab was killed while it started this host.
read -r _ || exit 1
# What is mounted below may hide the place where the program is.
exec 9<"$TOOL" || exit 1
shared=("$@") descriptors=()
for directory in "${shared[@]}"; do
    exec {descriptor}<"$directory" || exit 1
    descriptors+=("$descriptor")
done
# Mounts again the shared directories that the host's own file systems hide or overlay.
restore_shared() {
    for i in "${!shared[@]}"; do
        directory=${shared[i]} descriptor=${descriptors[i]}
        if [ ! "$directory" -ef "/proc/self/fd/$descriptor" ]; then
            (umask 022; mkdir -p "$directory") || exit 1
            mount --no-canonicalize --rbind "/proc/self/fd/$descriptor" "$directory" || exit 1
        fi
        exec {descriptor}<&-
    done
}
# Relative paths, because an overlay may cover DIR too.
cd "$DIR" || exit 1
overlays="etc var"
[ -z "$SYSTEMD" ] || overlays="$overlays usr"
for d in $overlays; do
    mkdir -p "disk/$d" "disk/.work-$d"
    mount -t overlay overlay -o "lowerdir=/$d,upperdir=disk/$d,workdir=disk/.work-$d" "/$d" || exit 1
done
mount --no-canonicalize --bind ../hosts /etc/hosts
cd /
hostname "$HOST"; echo "$HOST" > /etc/hostname
mount -t tmpfs -o mode=755 run /run
mkdir -p /run/lock /var/log
mount -t tmpfs -o mode=1777 shm /dev/shm
mount -t proc proc /proc
mount -t sysfs sysfs /sys 2>/dev/null
mount -t tmpfs -o mode=1777 tmp /tmp
# Agents use `su -`: what a login leaves in the home directory (locks!) must die with the host.
# Other users must reach a shared directory below it.
mount -t tmpfs -o mode=711 home /root
# What packages want to find in /run: PostgreSQL's socket goes into a directory of its own.
systemd-tmpfiles --create --prefix=/run 2>/dev/null
setsid /proc/self/fd/9 names "$PORT" </dev/null >/dev/null 2>&1 &
exec 9<&-
if [ -n "$SYSTEMD" ]; then
    # A terminal, and devices that are no hardware: nothing of the machine is touched from here.
    mkdir /run/machine && mount --rbind /dev /run/machine && mount -t tmpfs -o mode=755 dev /dev
    for device in null zero full random urandom tty; do
        : >/dev/$device; mount --bind /run/machine/$device /dev/$device
    done
    mkdir /dev/pts /dev/shm
    mount -t devpts -o newinstance,ptmxmode=0666,mode=0620 devpts /dev/pts
    ln -s pts/ptmx /dev/ptmx; ln -s /proc/self/fd /dev/fd
    umount -l /run/machine; rmdir /run/machine
    mount -t cgroup2 groups /sys/fs/cgroup
    if [ ! -e /etc/rota-lab-host ]; then
        # What is installed on the machine is not to be started here.
        rm -f /etc/systemd/system/{multi-user,sockets,timers,sysinit}.target.wants/*
        ln -sf /dev/null /etc/systemd/system/systemd-networkd.service
        # The hosts share a kernel, so each boot would replay all of its device events to every host.
        for unit in systemd-udevd.service systemd-udevd-{control,kernel}.socket systemd-udev-trigger.service; do
            ln -sf /dev/null "/etc/systemd/system/$unit"
        done
        printf '%032x\n' "$((16#$(echo "$HOST$GROUP" | md5sum | cut -c1-15)))" >/etc/machine-id
        : >/etc/rota-lab-host
    fi
    restore_shared
    echo up
    exec env -i container=rota PATH="$PATH" /lib/systemd/systemd --show-status=0 </dev/null >>/var/log/console.log 2>&1
fi
restore_shared
[ -x /etc/rota-lab/boot ] && setsid /etc/rota-lab/boot </dev/null >>/var/log/boot.log 2>&1 &
echo up
exec >>/var/log/console.log 2>&1 </dev/null
while :; do sleep 3600 & wait $!; done
