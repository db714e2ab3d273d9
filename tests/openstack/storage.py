"""Ceph and Swift's storage servers, on one host outside the cluster. Their own redundancy is not under test."""

from hosts import Hosts, address
from whole_files import CONTROLLERS, STORAGE

FSID = "7d5a1c2e-0000-4000-8000-000000000001"
CEPH = f"""[global]
fsid = {FSID}
mon host = {address(STORAGE)}
public network = 10.10.0.0/24
keyring = /etc/ceph/keyring
osd objectstore = memstore
osd pool default size = 1
osd pool default pg autoscale mode = off
mon data avail crit = 0
# The manager is needed only for the pool's statistics.
mgr module path = /var/lib/ceph/no-modules
"""
SWIFT_PORTS = {"object": 6200, "container": 6201, "account": 6202}
RING = """from swift.common.ring import RingBuilder
ring = RingBuilder(4, 1, 1)
ring.add_dev(dict(region=1, zone=1, ip="{ip}", port={port}, device="disk", weight=1))
ring.rebalance()
ring.get_ring().save("{kind}.ring.gz")"""


def start_ceph(hosts: Hosts) -> None:
    key = hosts.run(STORAGE, "ceph-authtool --gen-print-key")
    rights = "".join(f'caps {daemon} = "allow *"\n' for daemon in ("mon", "mgr", "osd"))
    keyring = "".join(f"[{name}]\nkey = {key}{rights}" for name in ("mon.", "mgr.a", "osd.0", "client.admin"))
    for host in [*CONTROLLERS, STORAGE]:
        hosts.write(host, "/etc/ceph/keyring", keyring)
        hosts.write(host, "/etc/ceph/ceph.conf", CEPH)
    hosts.run(
        STORAGE,
        f"""mkdir -p /var/lib/ceph/no-modules /var/lib/ceph/mgr/ceph-a /var/lib/ceph/osd/ceph-0
        monmaptool --create --add a {address(STORAGE)} --fsid {FSID} /tmp/monmap
        ceph-mon -i a --mkfs --monmap /tmp/monmap
        systemd-run ceph-mon -f -i a
        systemd-run ceph-mgr -f -i a
        ceph osd create
        ceph-osd -i 0 --mkfs
        systemd-run ceph-osd -f -i 0
        ceph osd pool create rbd 8
        timeout 300 rbd pool init rbd""",
    )


def start_swift(hosts: Hosts) -> None:
    hosts.write(STORAGE, "/etc/swift/swift.conf", "[swift-hash]\nswift_hash_path_suffix = lab\n")
    # The servers need extended attributes, which the shared directory has.
    devices = hosts.shared / "swift"
    hosts.run(STORAGE, f"install -d -o swift {devices} {devices}/disk")
    for kind, port in SWIFT_PORTS.items():
        settings = f"[DEFAULT]\nbind_port = {port}\nworkers = 1\ndevices = {devices}\nmount_check = false\n"
        settings += f"[pipeline:main]\npipeline = {kind}-server\n[app:{kind}-server]\nuse = egg:swift#{kind}\n"
        hosts.write(STORAGE, f"/etc/swift/{kind}-server.conf", settings)
        hosts.run(
            STORAGE,
            f"""cd /etc/swift
            /usr/bin/python3
            cp swift.conf {kind}.ring.gz {devices}
            systemd-run swift-{kind}-server /etc/swift/{kind}-server.conf""",
            RING.format(kind=kind, ip=address(STORAGE), port=port).encode(),
        )
    for host in CONTROLLERS:
        hosts.run(host, f"cp {devices}/swift.conf {devices}/*.ring.gz /etc/swift")


def write_volume(hosts: Hosts, volume: str, data: str) -> None:
    on_image(hosts, volume, f"image.write({data.encode()!r}, 0)")


def read_volume(hosts: Hosts, volume: str, length: int) -> tuple[int, str]:
    """The size in GiB, and the first bytes."""
    size, data = on_image(hosts, volume, f"print(image.size() >> 30, image.read(0, {length}).decode())").split()
    return int(size), data


def on_image(hosts: Hosts, volume: str, statement: str) -> str:
    script = f"""import rados, rbd
with rados.Rados(conffile="") as ceph, ceph.open_ioctx("rbd") as pool, rbd.Image(pool, "volume-{volume}") as image:
    {statement}"""
    return hosts.run(STORAGE, "/usr/bin/python3", script.encode())
