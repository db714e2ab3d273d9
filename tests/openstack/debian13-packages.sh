# shellcheck shell=bash disable=SC2034 # For tests/platforms/lib.sh.
# Debian 13's OpenStack. One list serves all tests, so that they share the installed system.
SUITE=trixie
packages=(haproxy nftables mariadb-server mariadb-backup galera-4 socat rabbitmq-server memcached python3-pymysql
    python3-memcache keystone glance-api cinder-api cinder-scheduler cinder-volume python3-openstackclient
    qemu-utils nfs-ganesha nfs-ganesha-mem libnfs-utils python3-fusepy)
