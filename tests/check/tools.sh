# shellcheck shell=bash disable=SC2154 # ./check sets top, tools, scratch and suite.
# Installs what the suites need: Debian packages on the host, everything else below $tools.

# Ends the current suite because a prerequisite is missing. In CI the suite fails.
skip_suite() {
    tests/skip missing "suite $suite" "$1" || exit 1
    touch "$scratch/skipped-$suite"
    exit 0
}

require_root() {
    [ "$(id -u)" = 0 ] || skip_suite "needs root"
}

# absent_packages SPEC...: prints the packages that are not installed. A SPEC is PACKAGE, or PACKAGE:PROOF where
# PROOF is a command or an absolute path that makes the package unnecessary.
absent_packages() {
    local spec
    for spec; do
        case $spec in
        *:/*) [ -e "${spec#*:}" ] ;;
        *:*) command -v "${spec#*:}" >/dev/null ;;
        *) [ "$(dpkg-query -W -f '${db:Status-Status}' "$spec" 2>/dev/null)" = installed ] ;;
        esac || echo "${spec%%:*}"
    done
}

apt_update() {
    [ -e "$scratch/apt-updated" ] || "$top/tests/check/apt" update -qq
    touch "$scratch/apt-updated"
}

# install_packages SPEC...: installs the absent ones, given root and apt. "A|B" names alternatives.
install_packages() {
    local absent
    mapfile -t absent < <(absent_packages "$@")
    if [ ${#absent[@]} -gt 0 ] && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
        echo "installing ${absent[*]}"
        apt_update
        DEBIAN_FRONTEND=noninteractive "$top/tests/check/apt" satisfy -qq -y --no-install-recommends "${absent[@]}" >/dev/null
    fi
}

# require_packages SPEC...: installs them, or skips the suite.
require_packages() {
    local absent
    install_packages "$@"
    absent=$(absent_packages "$@")
    [ -z "$absent" ] || skip_suite "not installed: ${absent//$'\n'/ }"
}

# install_python DIRECTORY REQUIREMENT...: installs PyPI packages into a virtual environment.
install_python() {
    local venv=$1
    shift
    [ "$(cat "$venv/installed" 2>/dev/null)" != "$*" ] || return 0
    /usr/bin/python3 -m venv --clear "$venv" &&
        "$venv/bin/python" -m pip install -q --disable-pip-version-check "$@" &&
        echo "$*" >"$venv/installed"
}

# require_python DIRECTORY REQUIREMENT...: installs them, or skips the suite if Python cannot create environments.
require_python() {
    /usr/bin/python3 -c 'import ensurepip' 2>/dev/null || require_packages python3-venv
    install_python "$@"
}

# has_version PROGRAM VERSION
has_version() {
    grep -qwF "$2" <<<"$("$1" --version 2>/dev/null)"
}

# install_prebuilt PROGRAM VERSION: installs conda-forge's build. Fails where micromamba is not installed.
install_prebuilt() {
    command -v micromamba >/dev/null &&
        micromamba create -q -y -p "$tools/$1" --override-channels -c conda-forge "$1==$2" >/dev/null &&
        mkdir -p "$tools/bin" && ln -sf "../$1/bin/$1" "$tools/bin/" && hash -r
}

# compile_cargo_tool CRATE VERSION
compile_cargo_tool() {
    install_packages build-essential:cc
    echo "compiling $1 $2"
    env -u CARGO_TARGET_DIR CARGO_PROFILE_DEV_DEBUG=false \
        cargo install --quiet --locked --debug --force --root "$tools" "$1@$2"
    hash -r
}

require_nextest() {
    local version=0.9.132
    # Any installed version that .config/nextest.toml accepts will do.
    cargo-nextest nextest show-config version >/dev/null 2>&1 ||
        install_prebuilt cargo-nextest $version || compile_cargo_tool cargo-nextest $version
}

require_cargo_deny() {
    local version=0.19.0
    has_version cargo-deny $version || install_prebuilt cargo-deny $version || compile_cargo_tool cargo-deny $version
}

# require_component NAME SUBCOMMAND: adds a part of the Rust toolchain that rustup's minimal profile lacks.
require_component() {
    cargo "$2" --version >/dev/null 2>&1 || rustup component add "$1"
}

# Puts ruff, mypy, shellcheck and eslint on PATH.
require_linters() {
    local shellcheck=0.9.0 # Debian 12's version.
    require_packages git:git shellcheck:shellcheck nodejs:node npm:npm
    has_version shellcheck $shellcheck || install_prebuilt shellcheck $shellcheck ||
        echo "warning: shellcheck is not version $shellcheck, so its findings may differ from CI's"
    require_python "$tools/python-lint" ruff==0.17.5 mypy==2.4.1
    if ! cmp -s tests/check/package-lock.json "$tools/eslint/installed"; then
        mkdir -p "$tools/eslint"
        cp tests/check/package{,-lock}.json "$tools/eslint"
        npm ci --prefix "$tools/eslint" --ignore-scripts --no-audit --no-fund --loglevel error
        cp tests/check/package-lock.json "$tools/eslint/installed"
    fi
    export NODE_PATH=$tools/eslint/node_modules
    PATH=$tools/python-lint/bin:$NODE_PATH/.bin:$PATH
}

# The agents and tools that the Rust tests run against. A test that lacks one records its own skip.
install_test_packages() {
    local ocf=/usr/lib/ocf/resource.d
    install_packages \
        build-essential:cc git:git python3:python3 python3-venv e2fsprogs:mkfs.ext4 btrfs-progs:mkfs.btrfs \
        pacemaker-cli-utils:crm_simulate pcs:pcs crmsh:crm libxml2-utils:xmllint \
        resource-agents:$ocf/heartbeat/IPaddr2 resource-agents-paf:$ocf/heartbeat/pgsqlms \
        pacemaker-resource-agents:$ocf/pacemaker/Stateful \
        openipmi:ipmi_sim ipmitool:ipmitool python3-pyghmi 'fence-agents-ipmilan|fence-agents:fence_ipmilan' \
        systemd:/lib/systemd/systemd dbus:/lib/systemd/system/dbus.service \
        iproute2:ip nftables:nft iputils-arping:arping iputils-ping:ping \
        strace:strace psmisc:fuser procps:ps util-linux:unshare xz-utils:xz openssl:openssl \
        redis-server:redis-server redis-tools:redis-cli haproxy:haproxy ansible-core:ansible-playbook python3-apt \
        python3-keystoneauth1
}

# The databases and queues of tests/services, and their Python clients.
require_service_packages() {
    require_root
    install_test_packages
    require_packages mariadb-server galera-4 rsync rabbitmq-server postgresql-15 memcached cinder-volume \
        python3-{redis,pymysql,psycopg2,pika}
}

# PCP's package fails to configure unless systemd is running, so it is unpacked instead.
require_pcp() {
    [ -z "${ROTA_PCP:-}" ] && [ ! -x /usr/bin/dbpmda ] || return 0
    require_packages pcp-conf libpcp3 libpcp-pmda3
    export ROTA_PCP=$tools/pcp
    [ ! -x "$ROTA_PCP/usr/bin/dbpmda" ] || return 0
    apt_update
    mkdir -p "$ROTA_PCP"
    env -C "$scratch" apt-get download -qq pcp
    dpkg -x "$scratch"/pcp_*.deb "$ROTA_PCP"
}

# This package conflicts with pacemaker, so it is unpacked instead.
require_pacemaker_remote() {
    [ -z "${ROTA_PACEMAKER_REMOTE:-}" ] || return 0
    export ROTA_PACEMAKER_REMOTE=$scratch/pacemaker-remote
    apt_update
    env -C "$scratch" apt-get download -qq pacemaker-remote
    dpkg -x "$scratch"/pacemaker-remote_*.deb "$ROTA_PACEMAKER_REMOTE"
}

# Once installed, sbd would be required by Corosync's unit on every lab host with systemd.
require_sbd() {
    [ -z "${ROTA_SBD:-}" ] || return 0
    export ROTA_SBD=$scratch/sbd
    require_packages libaio1
    apt_update
    env -C "$scratch" apt-get download -qq sbd
    dpkg -x "$scratch"/sbd_*.deb "$ROTA_SBD"
}

# Installing Debian's package would start a Prometheus server, so it is unpacked instead.
require_promtool() {
    PATH=$PATH:$tools/prometheus/usr/bin
    ! command -v promtool >/dev/null || return 0
    require_root
    apt_update
    # From Debian 13 on, promtool has its own package.
    env -C "$scratch" apt-get download -qq promtool 2>/dev/null || env -C "$scratch" apt-get download -qq prometheus
    mkdir -p "$tools/prometheus"
    dpkg -x "$scratch"/prom*.deb "$tools/prometheus"
}
