//! Checks host name resolution and listening sockets.

use std::net::IpAddr;

use super::HostCheck;
use crate::files::frontend_ports;
use crate::placement::ServiceTier;
use crate::spec::DatabaseKind;

pub(super) const AMQP_PORT: u16 = 5672;

/// The directories that hold Apache's enabled configuration, across all supported distributions.
const APACHE_DIRECTORIES: [&str; 4] = [
    "/etc/apache2/sites-enabled",
    "/etc/apache2/conf-enabled",
    "/etc/httpd/conf",
    "/etc/httpd/conf.d",
];

/// A listening TCP socket.
pub(super) struct Listener {
    pub port: u16,
    pub is_wildcard: bool,
}

/// The listening sockets, from the tables of proc(5).
pub(super) fn listeners(check: &mut HostCheck<'_>) -> Vec<Listener> {
    let tables = check.read("/proc/net/tcp") + &check.read("/proc/net/tcp6");
    let listener = |line: &str| {
        let [_, local, _, "0A", ..] = line.split_whitespace().collect::<Vec<_>>()[..] else {
            return None;
        };
        let (address, port) = local.split_once(':')?;
        let port = u16::from_str_radix(port, 16).ok()?;
        Some(Listener { port, is_wildcard: address.bytes().all(|digit| digit == b'0') })
    };
    tables.lines().filter_map(listener).collect()
}

pub(super) fn check_network(check: &mut HostCheck<'_>) {
    check_names(check);
    check_ports(check);
    check_apache(check);
}

/// Checks that peer names resolve to the spec's addresses, because Galera and RabbitMQ find peers by name.
fn check_names(check: &mut HostCheck<'_>) {
    for tier in [ServiceTier::Database, ServiceTier::Queue] {
        let peers = if check.runs(tier) { check.placement.hosts(tier) } else { Vec::new() };
        for peer in peers {
            let (name, address) = (&peer.name, peer.address);
            let found = check.system.resolve(name);
            if found.iter().find(|found| found.is_ipv4()) != Some(&IpAddr::V4(address)) {
                check.report(format!(
                    "{name} does not resolve to {address}. Correct /etc/hosts or DNS"
                ));
            }
        }
    }
}

fn check_ports(check: &mut HostCheck<'_>) {
    let is_galera = check.placement.site.database.kind == DatabaseKind::Galera;
    let mut balanced = Vec::new();
    if check.runs(ServiceTier::Balancer) {
        balanced = frontend_ports(check.placement);
        balanced.extend(is_galera.then_some(3306));
    }
    let internal: [(bool, &[u16]); 3] = [
        (check.runs(ServiceTier::Database) && is_galera, &[3306, 4567, 9200]),
        (check.runs(ServiceTier::Queue), &[4369, AMQP_PORT, 25672]),
        (check.runs(ServiceTier::Api), &[11211]),
    ];
    for Listener { port, .. } in listeners(check).into_iter().filter(|one| one.is_wildcard) {
        let effect = if balanced.contains(&port) {
            "which collides with HAProxy on the VIPs"
        } else if internal.iter().any(|(is_here, ports)| *is_here && ports.contains(&port)) {
            "which exposes an internal service"
        } else {
            continue;
        };
        check.report(format!(
            "a process listens on port {port} of all addresses, {effect}. Find it with \
             'ss -ltnp sport = :{port}', then stop it, or restart it with the generated files"
        ));
    }
}

/// Reports conflicting `Listen` lines in Apache's packaged files, which no generated file can override.
fn check_apache(check: &mut HostCheck<'_>) {
    let units =
        check.placement.services().filter(|unit| unit.is_in_apache() && check.runs(unit.job));
    let ports: Vec<String> =
        units.filter_map(|unit| Some(unit.port.as_ref()?.number.to_string())).collect();
    if ports.is_empty() {
        return;
    }
    let is_generated = check.placement.site.settings.distribution.is_some();
    let mut paths = vec!["/etc/apache2/ports.conf".to_owned()];
    paths.extend(APACHE_DIRECTORIES.iter().flat_map(|directory| check.system.list(directory)));
    paths
        .retain(|path| path.ends_with(".conf") && check.files.iter().all(|file| file.path != path));
    for path in paths {
        for line in check.read(&path).lines() {
            let [keyword, socket, ..] = line.split_whitespace().collect::<Vec<_>>()[..] else {
                continue;
            };
            let (address, port) = socket.rsplit_once(':').unwrap_or(("*", socket));
            if !keyword.eq_ignore_ascii_case("listen") || !ports.iter().any(|known| known == port) {
                continue;
            }
            if is_generated {
                check.report(format!(
                    "'Listen {socket}' in {path} duplicates a generated line. Remove it"
                ));
            } else if check.runs(ServiceTier::Balancer)
                && ["*", "0.0.0.0", "[::]"].contains(&address)
            {
                let own = check.host.address;
                check.report(format!(
                    "'Listen {socket}' in {path} collides with HAProxy. Use 'Listen {own}:{port}'"
                ));
            }
        }
    }
}
