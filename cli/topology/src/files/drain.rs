//! systemd drop-ins that drain an API before it is stopped.
//!
//! A draining host refuses new connections, which HAProxy redirects at once, and waits for open ones to close. Draining
//! needs no contact with HAProxy, which may be in another cluster.

use std::collections::BTreeMap;

use super::{HostFiles, leak_path};
use crate::spec::{Role, Seconds};

/// Debian's `TimeoutStopSec`, which also limits `ExecStop`.
const STOP_TIMEOUT: u32 = 15;

pub(super) fn add_drain_drop_ins(files: &mut HostFiles<'_>) {
    let mut units: BTreeMap<&str, (Vec<u16>, Seconds)> = BTreeMap::new();
    let proxy =
        files.placement.site.object_proxy.iter().filter(|_| files.host.role == Role::ObjectProxy);
    // Skip APIs hosted in Apache, which stops gracefully by itself.
    for unit in files
        .placement
        .services()
        .filter(|unit| files.runs(unit.job) && !unit.is_in_apache())
        .chain(proxy)
    {
        let Some(port) = unit.port.as_ref().filter(|_| unit.drain_timeout().0 > 0) else {
            continue;
        };
        let (ports, limit) = units.entry(unit.systemd_stem()).or_insert((Vec::new(), Seconds(0)));
        ports.push(port.number);
        *limit = unit.drain_timeout().max(*limit);
    }
    for (unit, (ports, Seconds(limit))) in units {
        let address = files.host.address;
        let table = format!("inet rota_drain_{}", ports[0]);
        let list = ports.iter().map(u16::to_string).collect::<Vec<_>>().join(", ");
        let sockets = ports.iter().map(|port| format!("src {address}:{port}"));
        let sockets = sockets.collect::<Vec<_>>().join(" or ");
        let mut text = format!(
            "[Service]
# Refuse new connections, and wait for the open ones.
ExecStop=-+/usr/sbin/nft 'add table {table}; \
add chain {table} input {{ type filter hook input priority -10; }}; \
add rule {table} input ip daddr {address} tcp dport {{ {list} }} tcp flags & (syn|ack) == syn \
reject with tcp reset'
ExecStop=-+/usr/bin/timeout {limit} /bin/sh -c \
'while ss -Htn state established state syn-recv {sockets} | grep -q .; do sleep 0.1; done'
ExecStopPost=-+/usr/sbin/nft 'add table {table}; delete table {table}'
"
        );
        if limit >= STOP_TIMEOUT {
            text += &format!("TimeoutStopSec={}\n", limit + 1);
        }
        files.add(leak_path(format!("/etc/systemd/system/{unit}.service.d/60-rota.conf")), &text);
    }
}
