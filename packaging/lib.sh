# shellcheck shell=bash disable=SC2034 # The scripts that source this use its variables.
# What the packaging scripts share.
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
version=$(sed -n '/^\[workspace.package\]/,/^\[/s/^version = "\(.*\)"/\1/p' "$top/Cargo.toml")
# The oldest C library that the programs support: that of RHEL 8.
glibc_floor=2.28
programs=(rota rotad rota-remoted rota-keeper rota-agent fence_rota_ipmi fence_rota_redfish)

# Sets 'package' and 'architecture', and ROTA_BIN_DIR after a build if it is not set.
select_package() {
    package=${ROTA_PACKAGE:-rota}
    case $package in
    rota | rota-remote) ;;
    *) echo "ROTA_PACKAGE must be rota, rota-remote or, for deb and rpm, rota-pacemaker-compat" >&2; exit 64 ;;
    esac
    [ -n "${ROTA_BIN_DIR:-}" ] || ROTA_BIN_DIR=$("$top/packaging/programs")
    ROTA_BIN_DIR=$(realpath "$ROTA_BIN_DIR")
    export ROTA_BIN_DIR
    [ -x "$ROTA_BIN_DIR/rota" ] || { echo "ROTA_BIN_DIR: $ROTA_BIN_DIR/rota does not exist" >&2; exit 66; }
    case $(LC_ALL=C readelf --file-header "$ROTA_BIN_DIR/rota") in
    *X86-64*) architecture=x86_64 ;;
    *AArch64*) architecture=aarch64 ;;
    *) architecture=$(uname -m) ;;
    esac
}

# needed_glibc PROGRAM...: prints the oldest glibc that can load them all.
needed_glibc() {
    # Packed relocations need 2.36, and not every linker records that as a version.
    LC_ALL=C readelf --version-info --dynamic --wide "$@" |
        sed -n 's/.*Name: GLIBC_\([0-9.]\+\) .*/\1/p; s/.*(RELR).*/2.36/p' | sort -V | tail -n 1
}

# require_rust_target ARCHITECTURE
require_rust_target() {
    PATH=$PATH:$HOME/.cargo/bin
    [ ! -d "$(rustc --print target-libdir --target "$1-unknown-linux-gnu")" ] || return 0
    echo "Rust has no library for $1. Run 'rustup target add $1-unknown-linux-gnu'." >&2
    exit 69
}
