# shellcheck shell=bash disable=SC2154 # lib.sh sets the variables.
# Runs the role rota_kolla as docs/openstack/kolla.md describes. Source lib.sh first.

# Builds the packages, and gives each host its BMC and second link in the inventory.
prepare_role() {
    local host
    provide_package rota
    provide_package rota-remote
    mkdir -p "$site/host_vars"
    for host in "${hosts[@]}"; do
        printf 'rota_kolla_bmc: {ip: 10.10.9.1%s, username: admin, password: password}\n' "${host#node}" >"$site/host_vars/$host.yml"
    done
    printf 'rota_package: %s\nrota_kolla_remote_package: %s\nrota_kolla_link_interfaces: [ring0, ring1]\n' \
        "$shared"/rota_*.deb "$shared"/rota-remote_*.deb >"$site/rota.yml"
}

role() { playbook "$top/packaging/ansible/kolla.yml" -e "@$site/rota.yml" "$@"; }

has_changed_nothing() { ! grep -E 'changed=[1-9]' "$LAB/playbook.log"; }

# set_global NAME [VALUE]: without a value, Kolla's default applies.
set_global() {
    sed -i "/^$1:/d" "$site/globals.yml"
    [ $# = 1 ] || echo "$1: $2" >>"$site/globals.yml"
}

has_one_holder() { [ "$(holders | wc -l)" = 1 ]; }

# Whether all controllers are members, and every resource runs.
is_settled() {
    on node1 'rota wait 60 && rota status >/tmp/status' && ! on node1 "grep -E 'Stopped|FAILED|OFFLINE|UNCLEAN' /tmp/status"
}
