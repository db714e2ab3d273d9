# shellcheck shell=bash
# Three controllers on which the real kolla-ansible has deployed its containers; see README.md.
# A test sources this file, and then calls 'balancers' or 'database'. All of ../platforms/lib.sh is available.
kolla=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
if [ -z "${LAB:-}" ] || [ $$ != 1 ]; then
    KOLLA_CACHE=$("$kolla/prepare") || { echo "SET-UP FAILED: tests/kolla/prepare"; exit 2; }
fi
export KOLLA_CACHE SUITE=trixie HOST_HOOK=$kolla/host-hook
mapfile -t packages <"$kolla/host-packages"
# shellcheck source=tests/platforms/lib.sh
. "$kolla/../platforms/lib.sh"

controllers=(node1 node2 node3)
vip=10.10.0.100
database_password=database-secret
# Kolla's configuration directory, with the inventory, globals.yml and passwords.yml.
site=$LAB/site
venv=$KOLLA_CACHE/venv
# Saved disks are valid only for the files that they were deployed with.
saved=$KOLLA_CACHE/disks-$({ echo "$LAYERS"; cat "$kolla"/{globals.yml,host-hook}; } | sha256sum | cut -c1-8)

say() { echo "$(date +%T) $*"; }
load() { cut -d' ' -f1 /proc/loadavg; }

write_site() {
    local share=$venv/share/kolla-ansible
    mkdir -p "$site/config"
    {
        printf '[control]\nnode[1:3]\n[network]\nnode[1:3]\n[compute]\n%s\n' "$*"
        printf '[monitoring]\n[storage]\n[deployment]\n[all:vars]\nansible_connection=lab_host\nansible_user=root\n'
        sed -n '/^\[baremetal:children\]/,$p' "$share/ansible/inventory/multinode"
    } >"$site/inventory"
    sed -nE 's/^([a-z_0-9]+(password|secret|cookie|key)):$/\1: lab-secret/p' "$share/etc_examples/kolla/passwords.yml" |
        grep -vE 'ssh_key|^docker_registry' |
        sed "s/^database_password.*/database_password: $database_password/" >"$site/passwords.yml"
    cp "$kolla/globals.yml" "$site/"
    printf '[mysqld]\ninnodb_buffer_pool_size=32M\nkey_buffer_size=1M\nmax_connections=100\n' >"$site/config/galera.cnf"
}

# playbook FILE [ARGUMENT...]: runs it with Kolla's inventory, globals.yml and passwords.yml. The output goes to
# $LAB/playbook.log, and is appended to $KOLLA_LOG if that is set.
playbook() {
    local started=$SECONDS log=$LAB/playbook.$BASHPID code
    ANSIBLE_CONNECTION_PLUGINS=$kolla/connection ANSIBLE_PIPELINING=1 ANSIBLE_HOME=$LAB/ansible \
        ANSIBLE_DISPLAY_SKIPPED_HOSTS=0 ANSIBLE_DEPRECATION_WARNINGS=0 \
        ANSIBLE_CACHE_PLUGIN=jsonfile ANSIBLE_CACHE_PLUGIN_CONNECTION=$LAB/facts \
        LC_ALL=C.UTF-8 PYTHONPYCACHEPREFIX=$KOLLA_CACHE/pyc \
        "$venv/bin/ansible-playbook" -i "$site/inventory" -e "@$site/globals.yml" -e "@$site/passwords.yml" \
        -e CONFIG_DIR="$site" "${@:2}" "$1" </dev/null >"$log" 2>&1
    code=$?
    say "${1##*/} ${*:2}: exit $code after $((SECONDS - started)) s, load $(load)"
    [ $code = 0 ] || grep -E '^(fatal|failed|\[ERROR)' "$log" | tail -n 3 | sed -E 's/^(.{200}).+(.{400})$/\1 ... \2/'
    cat "$log" >>"${KOLLA_LOG:-/dev/null}"
    mv "$log" "$LAB/playbook.log"
    return $code
}

# ka ACTION TAGS [ARGUMENT...]: runs the playbook that 'kolla-ansible ACTION --tags TAGS' runs. TAGS may be empty.
ka() {
    local action=$1 book=site.yml
    [ "$action" != mariadb-recovery ] || action=deploy book=mariadb-recovery.yml
    playbook "$venv/share/kolla-ansible/ansible/$book" -e "kolla_action=$action" ${2:+--tags "$2"} "${@:3}"
}

# Cuts the power of the given hosts at the same time.
power_off_together() {
    local host jobs=()
    for host; do
        power_off "$host" &
        jobs+=($!)
    done
    wait "${jobs[@]}"
}

# Cuts the host's power. It stays down until 'boot', even if fencing switches it on.
power_off_for_good() {
    touch "$LAB/$1/unbootable"
    power_off "$1"
}

# Switches the given hosts on, and waits until they have booted.
boot() {
    local host
    for host; do
        rm -f "$LAB/$host/unbootable"
        is_on "$host" || power_on "$host"
    done
    for host; do await_boot "$host"; done
}

# An orderly shutdown.
shut_down() {
    on "$1" systemctl poweroff &>/dev/null
    within 300 not is_on "$1" || setup_failed "$1 did not shut down"
    power_off_for_good "$1"
}

# cut_link HOST LINK: the switch port drops everything, and the host keeps its carrier. LINK is ring0 or ring1.
cut_link() { ip link set "$1-$2" nomaster; }
restore_link() { ip link set "$1-$2" master "$2"; }

save_disks() {
    local host
    power_off_together "${controllers[@]}"
    rm -rf "$saved/$1.new"
    for host in "${controllers[@]}"; do
        { mkdir -p "$saved/$1.new/$host" && cp -a "$LAB/$host"/{upper,containers} "$saved/$1.new/$host"; } ||
            setup_failed "could not save the disk of $host"
    done
    mv "$saved/$1.new" "$saved/$1"
    boot "${controllers[@]}"
}

# boot_deployed NAME [HOST]: boots the saved disks NAME, or else runs deploy_NAME and saves them. A concurrent
# deployment is awaited.
boot_deployed() {
    local lock
    mkdir -p "$saved"
    exec {lock}>"$saved/$1.lock"
    flock "$lock"
    if [ -d "$saved/$1" ]; then
        flock -u "$lock"
        write_site "${@:2}"
        cp -a "$saved/$1"/node* "$LAB" || setup_failed "could not copy the disks"
        boot_hosts "${controllers[@]}" "${@:2}"
    else
        "deploy_$1" "${@:2}"
        save_disks "$1"
        # The hosts have inherited the descriptor, so closing it would not release the lock.
        flock -u "$lock"
    fi
}

deploy_balancers() {
    local host
    write_site "$@"
    boot_hosts "${controllers[@]}" "$@"
    for host in "${controllers[@]}"; do
        on "$host" 'podman volume create kolla_logs &&
            podman create --name kolla_toolbox localhost/kolla/kolla-toolbox:a sleep infinity &&
            systemctl enable --now toolbox' &>"$LAB/podman.log" || setup_failed "podman: $(tail -n 3 "$LAB/podman.log")"
    done
    ka deploy loadbalancer || setup_failed "kolla-ansible could not deploy the load balancers"
}

deploy_database() {
    balancers "$@"
    ka deploy loadbalancer,mariadb || setup_failed "kolla-ansible could not deploy MariaDB"
    within 120 sql node1 'CREATE DATABASE IF NOT EXISTS lab; CREATE TABLE lab.writes (id BIGINT PRIMARY KEY)' ||
        setup_failed "could not create the table"
    within 300 is_synced || setup_failed "Galera did not start"
}

# balancers [node4]: boots the controllers with Keepalived and HAProxy. node4 is an empty host in the group 'compute'.
balancers() {
    boot_deployed balancers "$@"
    within 300 is_served || setup_failed "Keepalived does not serve the address"
}

# database [node4]: the same with MariaDB. The disks are from a simultaneous power cut, which Galera survives unaided.
database() {
    boot_deployed database "$@"
    within 400 is_synced || setup_failed "Galera did not start"
}

# Installs Rota, and creates a cluster of the controllers with fence devices and default settings.
rota_cluster() {
    local hosts=("${controllers[@]}")
    install_package rota
    create_cluster
}

# Prints the hosts that have the virtual IP.
holders() {
    local host
    for host in "${hosts[@]}"; do
        if on "$host" ip -o addr 2>/dev/null | grep -qF " $vip/"; then echo "$host"; fi
    done
}

is_served() { curl -sf -m 1 --noproxy '*' "http://$vip:61313/"; }

# Starts a client of HAProxy's monitor port on the virtual IP.
probe_start() {
    rm -f "$LAB"/probe.{stop,log}
    "$venv/bin/python" "$kolla/probe.py" $vip 61313 "$LAB/probe.stop" >"$LAB/probe.log" &
    probe_job=$!
    within 60 test -s "$LAB/probe.log" || setup_failed "the probe did not start"
}

# Sets 'gap' to the longest time without an answer, in seconds. $LAB/probe.log lists the gaps.
probe_stop() {
    touch "$LAB/probe.stop"
    wait "$probe_job" || setup_failed "the probe failed"
    # shellcheck disable=SC2034 # For the test.
    gap=$(tail -n 1 "$LAB/probe.log")
}

# is_less NUMBER NUMBER: either may be an expression, such as "$baseline + 1".
is_less() { awk "BEGIN { exit !(($1) < ($2)) }"; }

# sql HOST STATEMENTS
sql() {
    on "$1" "timeout 60 podman exec mariadb mariadb -uroot -p$database_password --connect-timeout=5 -Nse ${2@Q}"
}

# is_synced [HOST...]: whether these servers, or else all, are synced.
is_synced() {
    local host
    [ $# != 0 ] || set -- "${controllers[@]}"
    for host; do
        sql "$host" "SHOW STATUS LIKE 'wsrep_local_state_comment'" | grep -qw Synced || return 1
    done
}

# Starts a client that writes to any server that accepts it, and appends each acknowledged row to $LAB/acknowledged.
writer_start() {
    rm -f "$LAB/writer.stop"
    "$venv/bin/python" "$kolla/writer.py" $database_password "$LAB/writer.stop" 10.10.0.1{1,2,3} >>"$LAB/acknowledged" &
    writer_job=$!
    await_writes || setup_failed "the writer could not write"
}

writer_stop() {
    touch "$LAB/writer.stop"
    wait "$writer_job" || setup_failed "the writer failed"
}

acknowledged_rows() { wc -l <"$LAB/acknowledged"; }
has_acknowledged() { [ "$(acknowledged_rows)" -ge "$1" ]; }

# Waits until five more rows are acknowledged.
await_writes() {
    touch "$LAB/acknowledged"
    within 180 has_acknowledged $(($(acknowledged_rows) + 5))
}

# has_all_rows [HOST...]: whether these servers, or else all, have every row that is acknowledged so far.
has_all_rows() {
    local host expected rows lost
    [ $# != 0 ] || set -- "${controllers[@]}"
    expected=$(sort "$LAB/acknowledged" | grep .) || { echo "no row was acknowledged"; return 1; }
    for host; do
        rows=$(sql "$host" 'SET wsrep_sync_wait = 1; SELECT id FROM lab.writes') || return 1
        lost=$(sort <<<"$rows" | comm -13 - <(echo "$expected") | wc -l)
        [ "$lost" = 0 ] || { echo "$host lacks $lost acknowledged rows"; return 1; }
    done
}
