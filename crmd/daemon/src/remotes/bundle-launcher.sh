#!/bin/sh
# Runs one of Rota's programs in a bundle's container with the host's C library, because the image's may be too old.
# LD_LIBRARY_PATH would also affect the agents and services, which need the image's.
case $0 in
/usr/lib/ocf/* | */rota-agent) set -- rota-agent "$@" ;;
*remoted) set -- rota-remoted "$@" ;;
*/rota-keeper) set -- rota-keeper "$@" ;;
*) set -- rota "$@" ;;
esac
rota_program=$1
shift
exec "/usr/lib/rota/$rota_program.ld" --library-path /usr/lib/rota/host --argv0 "$0" "/usr/lib/rota/host/$rota_program" "$@"
