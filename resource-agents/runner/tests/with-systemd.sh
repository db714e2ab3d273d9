# shellcheck shell=bash
# Runs a command in namespaces that have their own systemd, no units and a read-only root file system.
# The caller provides new mount, PID and cgroup namespaces, and a unique cgroup name in GROUP.
set -e
boot() {
    mount --bind -o ro /proc/sys /proc/sys
    mount -t sysfs -o ro none /sys
    mount -t cgroup2 none /sys/fs/cgroup
    for dir in /run /etc/systemd /lib/systemd/system /lib/systemd/system-generators; do
        mount -t tmpfs -o mode=755 none $dir
    done
    mkdir /run/dev /etc/systemd/system
    mount -t tmpfs -o mode=755 none /run/dev
    for name in null zero random urandom; do
        touch /run/dev/$name
        mount --bind /dev/$name /run/dev/$name
    done
    mount --rbind /run/dev /dev
    mount -o remount,bind,ro /
    for name in sysinit basic; do echo '[Unit]' >/lib/systemd/system/$name.target; done
    printf '[Manager]\nDefaultStandardOutput=null\n' >/etc/systemd/system.conf
    exec env -i container=test /lib/systemd/systemd --unit=basic.target
}
export -f boot

mount -t tmpfs none /run
mkdir /run/cgroup
mount -t cgroup2 none /run/cgroup
cgroup=/run/cgroup/$GROUP
mkdir "$cgroup"
(
    echo $BASHPID >"$cgroup/cgroup.procs"
    exec unshare --cgroup --mount --pid --net --uts --ipc --fork --kill-child --mount-proc bash -ec boot
) &
parent=$!
trap 'set +e; kill -9 "${init:-$parent}"; wait; find "$cgroup" -depth -type d -exec rmdir {} +' EXIT
until init=$(pgrep -P $parent) && [ -S "/proc/$init/root/run/systemd/private" ]; do
    [ $SECONDS -lt 60 ]
    kill -0 $parent
    sleep 0.1
done
TMPDIR=/run nsenter --target "$init" --mount --pid --net -- "$@"
