# shellcheck shell=bash disable=SC2154 # ./check sets target, tools, scratch, suite and crate_arguments.
# The suites of ./check. Each is a row of this table and a function suite_NAME, which runs under 'set -e'.

source tests/check/filters.sh

# Selecting this package as well gives all dependencies the features that they have in a build of the whole workspace.
all_features=rota-all-features

suites="\
NAME              RUNS IN           CONTENT
format            quick,first,full  rustfmt
scripts           first,full        ruff, mypy, shellcheck and eslint
dependencies      first,full        licenses and sources of the crates in Cargo.lock; the features that --crate builds with
build             quick,first,full  all programs and test executables
clippy            first,full        clippy on all targets
filters           first,full        each alternative of each test filter matches a test
quick             quick             the fast Rust tests
crate             -                 the tests of one crate: './check --crate NAME'
tests             first,full        Rust: pure tests, scenarios, injected bugs, models, loopback daemons, and the lab on the safety invariants
notifier          first,full        the Masakari notifier against a stub API
remaining-tests   second,full       Rust: the rest of the lab except the long tests below, random searches, and the wasm build
sandbox           second,full       ./sandbox: a power cut moves the service
browser           second,full       the web UI in Chromium
browser-config    second,full       its forms under ACLs, a power cut with a dead BMC, and 1,000 nodes
alert-rules       second,full       the Prometheus rules and the dashboard's queries, under promtool
health            full              the forecasts of 'rota health', compared with power cuts in the sandbox
http-api          second,full       API tokens and ACLs, and schemathesis against the OpenAPI description
records           second,full       the audit trail, availability in every view, the text of incidents, and passwords in any output
browser-incident  full              the web UI: tokens, the restart of a clone instance, and an incident's timeline
parity-quick      second            a few scenarios of 'parity', and its unit tests
glibc-floor       second,full       no program needs more than glibc 2.28 has
debian-13         second            the packages on booted Debian 13 hosts: the tutorial, a power cut, removal, observers and unit guards
platforms         full              Debian 12 and 13: the packages, their upgrade, the migration, clients and service guides
kolla             full              the real kolla-ansible: adoption, the address under faults, Galera's recovery and Masakari
portable          full              the packages' own build with the C libraries of EL8 and EL9, and under SELinux
lab               -                 only the lab's part of both tiers
sim               -                 only the simulator's part of both tiers
packages          full              the Debian package under lintian, and a failover from it and from the RPM
cargo-install     full              a failover with the programs from 'cargo install --git'
upgrade           full              lab: rolling upgrades from 0.4.0, and the import of 0.3.0 in maintenance mode
ansible           full              lab: the Ansible role, and purging the package
tutorial          full              lab: the commands of docs/first-cluster.md
recover           full              lab: recovery from one surviving disk
pairs             full              lab: two nodes, with and without a witness
fleet             full              lab: 100 remote nodes lose their gateway; one has 1.2 MB of parameters
bundles           full              lab: HAProxy and Galera in podman containers; foreign images; the order at shutdown
remote-databases  full              lab: Redis and Galera on remote nodes, through a controller outage and a power cut
booth             full              lab: two sites with booth, under isolation, a power cut and a frozen boothd
rolling           full              lab: a rolling reboot with Galera under a writer, with a lost host, a killed command and a bad update
nine              full              lab: nine nodes
siege             full              lab: floods of connections and requests
ignored           full              tests marked #[ignore], such as the installation of Pacemaker for comparison
policy-fuzz       full              1,000 random configurations, compared with crm_simulate
libfuzzer         full              libFuzzer on the planner, for ROTA_FUZZ_SECONDS (default 1800)
agents            full              metadata and validation of the installed OCF agents; ocf-tester on Rota's
topologies        full              each documented topology, applied to a running cluster
services          full              real databases and queues under faults
services-smoke    full              the collapsed topology with all its services under faults
vm                full              QEMU guests: MariaDB on DRBD, watchdog drivers and shared LVM
openstack         full              Debian's OpenStack in each topology, under faults and changes; instance evacuation
openstack-13      full              Debian 13: Cinder on NFS and an OVN gateway through a power cut
settings          full              the generated OpenStack settings against the packages of each release
whole-cloud       -                 servers, routers, Horizon, Ceph volumes and Swift through single failures; RabbitMQ 4
differential      full              every option of Pacemaker's tools, and pcs, compared with Rota on CIB files
verbs             full              every editing verb, kind of element and malformed argument, compared with pcs
parity            full              lab: operator actions, agent faults and disturbances do no more harm than on Pacemaker
clients           full              pcs, crmsh, crm_mon, and a takeover from Pacemaker
client-programs   full              exporters, Ansible, alert agents and Masakari
browser-power-cut full              how soon the web UI and 'rota monitor' show a power cut
bench             full              the benchmarks in tests/bench, and the planner's
side-by-side      full              blips, failovers, latency, memory and CPU, compared with Pacemaker and Keepalived
soak              full              lab: mixed faults under a writer and applies; two hours on five members and two remote nodes, one on a pair
model             full              the models of instances, remote nodes and votes, with up to three faults
seeds             full              the longer simulator runs of tests/sim/tests/seeds.rs
sweep             full              9,000 simulator seeds, and 1,000 with remote nodes
advisories        -                 RustSec advisories (downloads the database)"

# suites_in MODE: the names of the suites that a mode runs, in order.
suites_in() {
    awk -v mode="$1" 'index("," $2 ",", "," mode ",") { print $1 }' <<<"$suites"
}

build() {
    [ ! -e "$scratch/build-failed" ] || { echo "not run: the build failed"; exit 1; }
    install_packages build-essential:cc
    cargo build --workspace --bins --tests || { touch "$scratch/build-failed"; exit 1; }
    export ROTA_BIN_DIR=$target/debug
}

build_release() {
    install_test_packages
    cargo build --release --workspace --bins --examples
    export ROTA_BIN_DIR=$target/release ROTA_LAB_DIR=$target/release
}

nextest() {
    install_test_packages
    require_nextest
    build
    cargo-nextest nextest run --workspace --tests "$@"
}

# selected_tests OPTION...: runs the tests that filters.sh gives for the current suite.
selected_tests() {
    nextest -E "${filters[$suite]}" "$@"
}

# Runs the current suite's long lab tests, and shows their measurements.
lab_suite() {
    selected_tests --ignore-default-filter --success-output final
}

# run_all COMMAND...: runs every command line, and fails afterwards if one failed.
run_all() {
    local line status=0
    for line; do
        echo "-- $line"
        bash -c "$line" || { echo "-- FAILED: $line"; status=1; }
    done
    return $status
}

playwright() {
    require_packages "chromium:${ROTA_CHROMIUM:-chromium}"
    require_python "$tools/playwright" playwright==1.64.1
    build
    "$tools/playwright/bin/python" "$1" "$ROTA_BIN_DIR/rota" "${@:2}"
}

# nextest does not run doctests. tests/tidy ensures that only libraries without any set 'doctest = false'.
doctests() {
    local metadata
    metadata=$(cargo metadata --no-deps --format-version 1)
    [[ $metadata != *'"doctest":true'* ]] || cargo test --workspace --doc
}

# parity OPTION...: needs no Pacemaker, whose outcomes are stored.
parity() {
    require_packages python3:/usr/bin/python3
    /usr/bin/python3 tests/parity/test_parity.py
    require_root
    require_packages systemd:/lib/systemd/systemd dbus:/lib/systemd/system/dbus.service openipmi:ipmi_sim \
        iproute2:ip nftables:nft ipmitool:ipmitool util-linux:unshare resource-agents:/usr/lib/ocf/resource.d/heartbeat/IPaddr2
    build
    ROTA_LAB_DIR=$ROTA_BIN_DIR tests/parity/run "$@"
}

# resolved_features SELECTION...: the features of each crate that the selected packages' tests need. Of the
# workspace's own crates, only those with features are listed.
resolved_features() {
    cargo tree "$@" --edges normal,build,dev --prefix none --format '{p} {f}' |
        sed 's/ *(\*)$//; s/ *$//' | grep -v '(/.*)$' | grep . | sort -u
}

serving_node() {
    ./sandbox status | sed -n 's|^ *http://[^ ]*: \(n[0-9]\) answers.*|\1|p' | grep .
}

suite_format() {
    require_component rustfmt fmt
    cargo fmt --all --check
}

suite_scripts() {
    require_linters
    run_all tests/check/lint tests/check/self-test "env -C tests/parity mypy"
}

suite_notifier() {
    require_packages python3-keystoneauth1 openssl:openssl
    /usr/bin/python3 -B resource-agents/masakari/tests/notifier.py
}

suite_dependencies() {
    require_cargo_deny
    cargo-deny check --hide-inclusion-graph bans licenses sources
    resolved_features --workspace >"$scratch/features"
    resolved_features --package "$all_features" | diff "$scratch/features" - ||
        { echo "Add the dependencies that enable these features to tests/all-features/Cargo.toml."; exit 1; }
}

suite_advisories() {
    require_cargo_deny
    cargo-deny check advisories
}

suite_build() { build; }

suite_clippy() {
    install_packages build-essential:cc
    require_component clippy clippy
    cargo clippy --workspace --all-targets -- -D warnings
}

suite_filters() {
    local package model_filters=()
    require_packages python3:/usr/bin/python3
    require_nextest
    build
    for package in "${!models[@]}"; do
        model_filters+=("package($package) & test(${models[$package]})")
    done
    cargo-nextest nextest list --workspace --tests --ignore-default-filter --run-ignored all --message-format json \
        >"$scratch/tests.json"
    tests/check/stale-filters "$scratch/tests.json" .config/nextest.toml "${filters[@]}" "${model_filters[@]}"
}

suite_model() {
    local package
    for package in "${!models[@]}"; do
        ROTA_MODEL_FAULTS=3 cargo test --release --package "$package" "${models[$package]}" -- --nocapture
    done
}

suite_quick() { nextest --profile quick; }

suite_crate() {
    [ -n "${crate_arguments:-}" ] || { echo "usage: ./check --crate NAME [FILTER...]"; exit 1; }
    install_packages build-essential:cc
    require_nextest
    cargo-nextest nextest run --tests --package "$all_features" --package "${crate_arguments[@]}"
}

suite_tests() {
    install_test_packages
    # If the installation fails, the test that needs it records the skip.
    if [ -z "${ROTA_SUSHY:-}" ] && install_python "$tools/sushy" sushy-tools==2.2.0; then
        export ROTA_SUSHY=$tools/sushy/bin/sushy-emulator
    fi
    selected_tests
    doctests
}

suite_remaining_tests() {
    # If the installation fails, the test that needs it records the skip.
    timeout 60 rustup -q target add wasm32-unknown-unknown 2>/dev/null || true
    selected_tests --profile second-tier
}

suite_sandbox() {
    local before after
    build
    export ROTA_SANDBOX=$scratch/sandbox
    trap './sandbox down >/dev/null 2>&1 || true' EXIT
    ./sandbox up
    before=$(serving_node)
    ./sandbox kill "$before"
    after=$(serving_node)
    ./sandbox down
    echo "the service ran on $before, then on $after"
    [ "$before" != "$after" ]
}

suite_browser() { playwright tests/browser/page.py; }

suite_browser_config() {
    require_root
    playwright tests/browser/configuration.py
}

suite_alert_rules() {
    require_packages python3:/usr/bin/python3
    require_promtool
    /usr/bin/python3 -B tests/operations/alert_rules.py
}

suite_health() {
    require_packages python3:/usr/bin/python3
    build
    /usr/bin/python3 -B tests/operations/health.py
}

suite_http_api() {
    require_root
    require_packages iproute2:ip util-linux:unshare
    require_python "$tools/schemathesis" schemathesis==4.32.5
    build
    "$tools/schemathesis/bin/python" -B tests/operations/api.py
}

suite_records() {
    require_packages python3:/usr/bin/python3
    build
    /usr/bin/python3 -B tests/operations/records.py
    /usr/bin/python3 -B tests/operations/passwords.py
    /usr/bin/python3 -B tests/operations/services.py
}

suite_browser_incident() {
    mkdir -p "$target/screenshots"
    playwright tests/browser/incident.py "$target/screenshots"
}

suite_parity() { parity; }
suite_parity_quick() { parity --quick --jobs 2; }
suite_lab() { selected_tests; }
suite_sim() { selected_tests; }
suite_seeds() { selected_tests --ignore-default-filter; }
suite_ansible() { lab_suite; }
suite_tutorial() { lab_suite; }
suite_recover() { lab_suite; }
suite_pairs() { lab_suite; }
suite_fleet() { lab_suite; }
suite_bundles() { require_packages podman crun mariadb-server galera-4 rsync && lab_suite; }
suite_booth() { require_packages booth-pacemaker && lab_suite; }
suite_nine() { lab_suite; }
suite_siege() { lab_suite; }

suite_remote_databases() {
    require_packages redis-server mariadb-server galera-4 rsync
    lab_suite
}

suite_rolling() {
    require_packages mariadb-server galera-4 rsync openssh-server openssh-client
    lab_suite
}

suite_packages() {
    require_packages lintian:lintian rpm:rpmbuild rpm2cpio:rpm2cpio cpio:cpio
    build_release
    tests/packages
}

suite_glibc_floor() {
    require_packages binutils:readelf
    build
    tests/platforms/glibc-floor
}

# The booted hosts of tests/platforms.
require_platform_lab() {
    require_root
    require_packages debootstrap:debootstrap iproute2:ip util-linux:unshare iputils-ping:ping binutils:strip
    apt_update
    export ROTA_ROOTS=${ROTA_ROOTS:-$tools/roots}
}

suite_debian_13() {
    require_platform_lab
    build
    SUITE=trixie run_all tests/platforms/{package,observer,unit-guard}
}

suite_platforms() {
    local clients=clients
    require_platform_lab
    require_packages rpm:rpmbuild
    build_release
    ROTA_RELEASES=$(tests/releases/build)
    export ROTA_RELEASES
    if [ -z "${PCS_MODULES:-}" ]; then
        tests/skip unsupported "suite platforms" "Ansible's pcs modules need PCS_MODULES"
        clients="clients tools services pcs crm"
    fi
    run_all "tests/platforms/"{formats,rpm-compat} \
        "SUITE="{bookworm,trixie}" tests/platforms/"{package,observer,unit-guard,package-upgrade,migration,migration-remote,"$clients",guides}
}

suite_kolla() {
    require_platform_lab
    require_packages python3-venv curl:curl
    build_release
    run_all tests/kolla/{adoption,addresses,galera,masakari}
}

suite_portable() {
    require_platform_lab
    require_packages patchelf:patchelf python3-venv
    command -v micromamba >/dev/null || skip_suite "the old C libraries come from conda-forge, which needs micromamba"
    ROTA_BIN_DIR=$(packaging/programs)
    export ROTA_BIN_DIR
    run_all "tests/platforms/c-libraries "{2.28,2.34}
    if [ -z "${ROTA_SELINUX_POLICY:-}" ]; then
        tests/skip unsupported "suite portable" "the SELinux guests need ROTA_SELINUX_POLICY"
        return
    fi
    require_packages mmdebstrap:mmdebstrap qemu-utils:qemu-img e2fsprogs:mke2fs socat:socat python3-pymysql
    tests/vm/run "$tools/vm" selinux
}

suite_cargo_install() {
    install_packages build-essential:cc git:git
    tests/cargo-install --debug
}

suite_upgrade() {
    require_root
    install_test_packages
    ROTA_RELEASES=$(tests/releases/build)
    export ROTA_RELEASES
    lab_suite
}

suite_ignored() {
    require_root
    require_packages pacemaker corosync
    selected_tests --ignore-default-filter --run-ignored only --success-output final
}

suite_policy_fuzz() {
    require_packages pacemaker-cli-utils:crm_simulate
    build
    "$ROTA_BIN_DIR/rota-policy-fuzz" --seeds 1000 --compare
}

suite_libfuzzer() {
    require_packages build-essential:c++
    has_version cargo-fuzz 0.13.1 || compile_cargo_tool cargo-fuzz 0.13.1
    cd crmd/scheduler || exit
    mkdir -p fuzz/corpus/plan
    # Sanitizers need a nightly compiler, and the planner has no unsafe code.
    cargo-fuzz run --sanitizer none plan fuzz/corpus/plan ../../tests/corpus/policy -- -dict=fuzz/cib.dict \
        -max_len=20000 -rss_limit_mb=1500 -timeout=20 -max_total_time="${ROTA_FUZZ_SECONDS:-1800}"
}

suite_agents() {
    require_service_packages
    build_release
    tests/services/agents
}

suite_topologies() {
    require_root
    build_release
    tests/services/topologies
}

suite_services() {
    require_service_packages
    build_release
    run_all "tests/services/run all" tests/services/{galera-eviction,postgresql-pair}
}

suite_services_smoke() {
    require_service_packages
    build_release
    tests/services/smoke
}

suite_vm() {
    require_root
    if [ ! -c /dev/net/tun ] || [ "$(dpkg --print-architecture)" != amd64 ]; then
        tests/skip unsupported "suite vm" "needs amd64 and /dev/net/tun"
        touch "$scratch/skipped-vm"
        return
    fi
    require_packages mmdebstrap:mmdebstrap qemu-utils:qemu-img e2fsprogs:mke2fs socat:socat python3-pymysql
    build_release
    apt_update
    tests/vm/run "$tools/vm"
}

suite_openstack() {
    require_service_packages
    require_packages mariadb-backup socat keystone glance-api cinder-api cinder-scheduler \
        python3-{memcache,openstackclient}
    # nova-compute depends on one of its driver packages. Ironic's installs no hypervisor.
    require_packages nova-{api,conductor,scheduler,compute-ironic} placement-api masakari-{api,engine,host-monitor}
    build_release
    run_all "tests/openstack/run "{collapsed,mixed,segregated} tests/openstack/evacuation
}

suite_openstack_13() {
    require_platform_lab
    build_release
    run_all tests/openstack/{nfs-volumes,ovn-gateway}
}

suite_settings() {
    require_packages python3-venv
    build
    tests/openstack/settings
}

suite_whole_cloud() {
    require_service_packages
    require_packages mariadb-backup socat keystone glance-api cinder-{api,scheduler} placement-api \
        nova-{api,conductor,scheduler,compute-ironic} masakari-{api,engine,process-monitor} \
        neutron-{api,rpc-server,l3-agent,dhcp-agent,openvswitch-agent} openvswitch-switch keepalived busybox \
        openstack-dashboard-apache ceph-{mon,mgr,osd,common} swift-{proxy,account,container,object} etcd-server \
        xfsprogs python3-{memcache,pymemcache,rbd,etcd3gw}
    require_python "$tools/oslo-messaging" oslo.messaging==18.3.1 eventlet==0.41.4
    [ -d "$tools/rabbitmq4" ] ||
        micromamba create -q -y -p "$tools/rabbitmq4" --override-channels -c conda-forge rabbitmq-server=4 ||
        skip_suite "micromamba could not install RabbitMQ 4"
    build_release
    run_all tests/openstack/whole "tests/openstack/database-kinds "{replication,shared} \
        "tests/openstack/queue-handover $tools/rabbitmq4/bin" \
        "tests/openstack/messaging $tools/rabbitmq4/bin $tools/oslo-messaging/bin/python"
}

suite_differential() {
    require_packages pacemaker pacemaker-cli-utils pacemaker-resource-agents resource-agents pcs
    build
    tests/clients/differential
}

suite_verbs() {
    require_packages pacemaker pacemaker-cli-utils pacemaker-resource-agents fence-agents:fence_dummy pcs
    build
    ROTA_PCS_CACHE=${ROTA_PCS_CACHE:-$tools/pcs-answers} tests/clients/verbs
}

suite_clients() {
    require_root
    require_packages pacemaker corosync
    require_pacemaker_remote
    build_release
    run_all "tests/clients/walk "{pcs,crm,rota,rota-as-pcs} tests/clients/{crm_mon,takeover}
}

suite_client_programs() {
    require_root
    require_packages pacemaker corosync prometheus-hacluster-exporter tcpdump snmp snmptrapd msmtp curl:curl \
        build-essential:cc pkg-config:pkg-config python3-dev libvirt-dev
    require_pcp
    if [ -z "${ROTA_CLIENTS:-}" ]; then
        export ROTA_CLIENTS=$tools/clients
        require_python "$ROTA_CLIENTS" ansible==12.3.0 masakari-monitors==22.0.0 eventlet
    fi
    build_release
    tests/clients/programs
}

suite_browser_power_cut() {
    require_packages tmux:tmux
    mkdir -p "$target/screenshots"
    playwright tests/browser/power_cut.py "$target/screenshots"
}

suite_bench() {
    build_release
    require_packages pacemaker-cli-utils:crm_simulate ipmitool:ipmitool fence-agents:fence_ipmilan
    run_all tests/bench/{commands,large,policy} "tests/bench/fencing 20 ${ROTA_BIN_DIR@Q}" \
        "cargo bench --workspace --bench plan"
}

suite_side_by_side() {
    require_root
    require_packages pacemaker corosync keepalived
    require_pacemaker_remote
    require_sbd
    build_release
    tests/bench/side-by-side rota{,-tuned,-suspicion} pacemaker{,-tuned} keepalived{,-tuned}
}

suite_soak() {
    require_root
    build_release
    local run="tests/soak/run --seed ${ROTA_SOAK_SEED:-1}"
    run_all "$run --seconds ${ROTA_SOAK_SECONDS:-7200}" "$run --pair --seconds ${ROTA_SOAK_SECONDS:-3600}"
}

suite_sweep() {
    build_release
    run_all tests/sim/sweep "${ROTA_BIN_DIR@Q}/rota-sim --remotes --minutes 3 --seeds 1000 --failures 100 --tail 0"
}
