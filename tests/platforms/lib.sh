# shellcheck shell=bash
# Boots Debian hosts under their own systemd, each with two links and a simulated BMC; see README.md.
# A test sets 'packages' to what its hosts need, and then sources this file, which runs it again in new namespaces.
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
top=$(cd "$here/../.." && pwd)
export SUITE=${SUITE:-trixie}

setup_failed() {
    echo "SET-UP FAILED: $*"
    exit 2
}

[ -x "${ROTA_BIN_DIR:-}/rota-bmc" ] || setup_failed "set ROTA_BIN_DIR"
if [ -z "${LAB:-}" ] || [ $$ != 1 ]; then
    # shellcheck disable=SC2154 # Set by the test.
    LAYERS=$("$here/make-root" "$SUITE" "${packages[@]}") || setup_failed "could not build the $SUITE system"
    LAB=$(mktemp -d "${TMPDIR:-/var/tmp}/platforms.XXXXXX")
    export LAB LAYERS
    unshare -n -m -p -f -C --kill-child --mount-proc bash "$0" "$@" &
    inner=$!
    trap 'kill -9 $inner; sleep 2' TERM INT
    wait $inner
    code=$?
    # shellcheck disable=SC2016 # The inner shell expands these.
    unshare -m -C sh -c 'mount -t cgroup2 none "$LAB" && find "$LAB/${LAB##*/}" -depth -type d -exec rmdir {} +' 2>/dev/null
    rmdir "$LAB"
    exit $code
fi
{ mount -t tmpfs -o mode=755 none "$LAB" && ip link set lo up; } || setup_failed "could not set up the namespaces"
PATH=/usr/sbin:/usr/bin:/sbin:/bin
# Every host sees this directory as /shared.
shared=$LAB/shared
hosts=() failures=()

pass() { echo "passed: $*"; }

fail() {
    echo "FAILED: $*"
    failures+=("$*")
}

finish() {
    [ ${#failures[@]} = 0 ] || { echo "${0##*/} on $SUITE: ${#failures[@]} checks failed"; exit 1; }
    echo "${0##*/} on $SUITE: passed in $SECONDS s"
    exit 0
}

# expect DESCRIPTION COMMAND...: records a failure, with the command's output, unless the command succeeds.
expect() {
    local output
    if output=$("${@:2}" 2>&1 </dev/null); then pass "$1"; else
        fail "$1"
        tail -n 25 <<<"$output"
        return 1
    fi
}

# within SECONDS COMMAND...: repeats the command until it succeeds.
within() {
    local deadline=$((SECONDS + $1)) output
    until output=$("${@:2}" 2>&1); do
        [ $SECONDS -lt $deadline ] || { echo "timed out after $1 s: ${*:2}"$'\n'"$output"; return 1; }
        sleep "${poll_seconds:-0.5}"
    done
}

not() { ! "$@"; }

init_pid() {
    local parent pid
    { parent=$(<"$LAB/$1/pid") && read -r pid _ <"/proc/$parent/task/$parent/children"; } 2>/dev/null
    echo "$pid"
}

is_on() { [ -n "$(init_pid "$1")" ]; }

# on HOST SCRIPT: runs it as root.
on() {
    local pid
    pid=$(init_pid "$1")
    [ -n "$pid" ] && nsenter -t "$pid" -m -n -p -u -i -r -w \
        env -i PATH="$PATH" HOME=/root LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive bash -c "${*:2}"
}

# on_all SCRIPT: runs it on all hosts at once.
on_all() {
    local host job jobs=() code=0
    for host in "${hosts[@]}"; do
        on "$host" "$*" &
        jobs+=($!)
    done
    for job in "${jobs[@]}"; do wait "$job" || code=1; done
    return $code
}

power_off() {
    local link
    for link in ring0 ring1 bmc; do ip link del "$1-$link" 2>/dev/null; done
    ! is_on "$1" || kill -9 "$(init_pid "$1")"
    within 20 not is_on "$1"
    echo 0 >"$LAB/$1/power"
}

# A host with the file $LAB/HOST/unbootable gets power, but stays down.
power_on() {
    local group=$LAB/cgroup/${LAB##*/}/$1-$RANDOM n=${1#node} link net
    [ ! -e "$LAB/$1/unbootable" ] || { echo 1 >"$LAB/$1/power"; return; }
    mkdir -p "$group"
    # New interfaces, so that no address outlives a power cut.
    umount "$LAB/$1/net" 2>/dev/null
    touch "$LAB/$1/net"
    unshare --net="$LAB/$1/net" ip link set lo up
    for link in "ring0:0.1$n" "ring1:1.1$n" "bmc:9.10$n"; do
        net=${link#*:} link=${link%:*}
        nsenter --net="$LAB/$1/net" sh -c "
            ip link add $link address 02:00:00:00:0${net%.*}:0$n up type veth peer name $1-$link netns 1
            ip addr add 10.10.$net/24 dev $link"
        ip link set "$1-$link" up master "$link"
    done
    (
        echo $BASHPID >"$group/cgroup.procs"
        exec nsenter --net="$LAB/$1/net" unshare -C -m -p -u -i -f --kill-child bash "$here/host-init" "$1"
    ) >>"$LAB/$1/console" 2>&1 &
    echo $! >"$LAB/$1/pid"
    disown
    echo 1 >"$LAB/$1/power"
}

await_boot() {
    within 90 on "$1" '[ -e /shared/. ] && grep -qx systemd /proc/1/comm && systemctl is-active basic.target dbus.socket' ||
        setup_failed "$1 did not boot: $(tail "$LAB/$1/console")"
}

# boot_hosts node1...: the test's own namespace is a client with the address 10.10.0.200. The BMCs log their power
# changes to $LAB/switched.
boot_hosts() {
    local host link state
    hosts=("$@")
    { mkdir -p "$LAB/cgroup" "$shared" && mount -t cgroup2 none "$LAB/cgroup"; } || setup_failed "could not mount cgroup2"
    for link in ring0 ring1 bmc; do ip link add $link address "02:00:00:00:ff:0${#link}" up type bridge; done
    ip addr add 10.10.0.200/24 dev ring0
    echo admin:password:administrator >"$LAB/accounts"
    mkfifo "$LAB/switch"
    : >"$LAB/switched"
    for host; do
        mkdir -p "$LAB/$host"/{upper,work,root}
        power_on "$host"
        ip addr add "10.10.9.1${host#node}/24" dev bmc
        "$ROTA_BIN_DIR/rota-bmc" --listen "10.10.9.1${host#node}:623" --accounts "$LAB/accounts" -- "$here/chassis" "$host" &>/dev/null &
        disown
    done
    while read -r host state; do
        if [ "$state" = 0 ]; then power_off "$host"; elif ! is_on "$host"; then power_on "$host"; fi
    done <>"$LAB/switch" &
    disown
    for host; do await_boot "$host"; done
}

# Lets root log in from every host to every other. Needs openssh-server and openssh-client.
enable_ssh() {
    on node1 "ssh-keygen -q -t ed25519 -N '' -f /shared/key" || setup_failed ssh-keygen
    on_all 'install -D -m 600 /shared/key ~/.ssh/id_ed25519 && cp /shared/key.pub ~/.ssh/authorized_keys &&
        printf "StrictHostKeyChecking accept-new\nLogLevel error\n" >~/.ssh/config &&
        systemctl --quiet enable --now ssh' &>/dev/null || setup_failed "sshd did not start"
}

nothing_was_fenced() { ! grep . "$LAB/switched"; }

# provide_package NAME: puts that package into /shared, from $ROTA_DEBS or else built from $ROTA_BIN_DIR.
provide_package() {
    if [ -n "${ROTA_DEBS:-}" ]; then
        cp "$ROTA_DEBS/$1"_*_{"$(dpkg --print-architecture)",all}.deb "$shared/" 2>/dev/null
    else
        ROTA_PACKAGE=$1 ROTA_DEB_COMPRESSION=none "$top/packaging/deb" "$shared" >/dev/null
    fi
    compgen -G "$shared/$1_*.deb" >/dev/null || setup_failed "could not build the package $1"
}

# install_package NAME: on all hosts.
install_package() {
    provide_package "$1"
    on_all "apt-get install -qq -y --no-install-recommends /shared/$1_*.deb" &>"$LAB/apt.log" ||
        setup_failed "could not install $1: $(tail -n 5 "$LAB/apt.log")"
}

# create_cluster [COMMAND]: steps 1 to 3 of docs/first-cluster.md. COMMAND runs before the other hosts join.
# shellcheck disable=SC2120
create_cluster() {
    local host token
    on node1 "rota cluster init lab --link 10.10.0.11 --link 10.10.1.11 && ${1:-true}" >/dev/null ||
        setup_failed "cluster init"
    for host in "${hosts[@]:1}"; do
        token=$(on node1 rota cluster token | grep -o 'rota1-[^ ]*' | tail -n 1)
        on "$host" "rota cluster join $token --link 10.10.0.1${host#node} --link 10.10.1.1${host#node}" >/dev/null ||
            setup_failed "$host could not join"
    done
    on_all rota cluster enable >/dev/null || setup_failed "cluster enable"
    for host in "${hosts[@]}"; do
        on node1 "rota stonith create fence-$host fence_rota_ipmi ip=10.10.9.1${host#node} username=admin \
            password=password pcmk_host_list=$host" &>/dev/null || setup_failed "stonith create"
    done
    on node1 rota wait >/dev/null
}

# The same hosts and fence devices under Pacemaker.
create_pacemaker_cluster() {
    local host
    {
        printf 'totem {\nversion: 2\ncluster_name: lab\ntransport: knet\ntoken: 5000\n}\n'
        printf 'quorum {\nprovider: corosync_votequorum\n%s\n}\nnodelist {\n' "$([ ${#hosts[@]} != 2 ] || echo 'two_node: 1')"
        for host in "${hosts[@]}"; do
            printf 'node {\nname: %s\nnodeid: %s\nring0_addr: 10.10.0.1%s\nring1_addr: 10.10.1.1%s\n}\n' "$host" "${host#node}"{,,}
        done
        printf '}\nsystem {\nmove_to_root_cgroup: no\nsched_rr: no\nallow_knet_handle_fallback: yes\n}\n'
    } >"$shared/corosync.conf"
    { on_all 'cp /shared/corosync.conf /etc/corosync/ && rm -f /var/lib/pacemaker/cib/* &&
        systemctl enable --now corosync pacemaker 2>/dev/null' &&
        within 120 on node1 "crm_mon -1 | grep -q 'Online: . ${hosts[*]} '"; } || setup_failed "Pacemaker did not start"
    for host in "${hosts[@]}"; do
        on node1 "pcs stonith create fence-$host fence_ipmilan ip=10.10.9.1${host#node} username=admin \
            password=password lanplus=1 cipher=3 pcmk_host_list=$host" || setup_failed "pcs stonith create"
    done
}

# doc_step PAGE NAME: prints the code block that follows '<!-- step: NAME -->' in docs/PAGE.md.
doc_step() {
    awk -v mark="<!-- step: $2 -->" 'index($0, mark) { getline; copy = 1; next } /^ *```/ { copy = 0 } copy' \
        "$top/docs/$1.md" | grep . || setup_failed "docs/$1.md has no step '$2'"
}

# doc_block PAGE TEXT: prints the first 'sh' block of docs/PAGE.md that contains the text.
doc_block() {
    awk -v text="$2" '/^ *```sh/ { block = ""; copy = 1; next }
        /^ *```/ { if (copy && index(block, text)) { printf "%s", block; exit } copy = 0 }
        copy { block = block $0 "\n" }' "$top/docs/$1.md" | grep . || setup_failed "docs/$1.md has no block with '$2'"
}
