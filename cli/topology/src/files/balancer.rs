//! `haproxy.cfg`: the same on each of its hosts.

use crate::catalog::Port;
use crate::places::{Job, Places};
use crate::site::{DATABASE, Host, INTERNAL, Vip};
use crate::spec::{Kind, Role};

/// With strict limits HAProxy does not start where a process may open fewer files than twice `maxconn`.
const BEGIN: &str = "\
global
    log /dev/log local0
    user haproxy
    group haproxy
    maxconn 20000
    no strict-limits
    stats socket /run/haproxy/admin.sock mode 660 level admin

defaults
    log global
    mode http
    option httplog
    option dontlognull
    option redispatch
    timeout connect 5s
    timeout client 2m
    timeout server 2m
    timeout tunnel 1h
    default-server inter 2s fall 3 rise 2
";

/// Tells APIs who asked.
const FORWARDED: &str = "    option forwardfor\n";

/// Each API tells its versions to whoever asks.
const VERSIONS: &str = "    option httpchk GET /\n";

/// Asks `galera-health`: a node that is cut off, or is copied, takes connections as well as any other.
const GALERA: &str = "    mode tcp
    option tcplog
    option httpchk
    timeout check 3s
    timeout client 1h
    timeout server 1h
    stick-table type integer size 1 peers balancers
    stick on int(1)
";

/// A host that is off is left out within a second: `inter` is also the time for its kernel to take the
/// connection. One that is only busy has `timeout check` for its answer.
const GALERA_CHECK: &str =
    "check port 9200 inter 300ms fastinter 100ms fall 2 on-marked-down shutdown-sessions";

/// Where Swift's proxies listen.
const OBJECTS: u16 = 8080;

/// The whole file.
pub(super) fn haproxy(places: &Places<'_>) -> String {
    let mut text = BEGIN.to_owned();
    if places.site.database.kind == Kind::Galera {
        text += &galera(places);
    }
    // The database's own address is not for others.
    let public: Vec<&Vip> = places.site.vips.iter().filter(|vip| vip.name != DATABASE).collect();
    let internal: Vec<&Vip> = places.site.vips_named(INTERNAL).collect();
    for unit in places.units() {
        let Some(port) = unit.port else { continue };
        let (port, vips, question) = match port {
            Port::Public(port) => (port, &public, VERSIONS),
            Port::Pages(port) => (port, &public, ""),
            Port::Internal(port) => (port, &internal, VERSIONS),
        };
        text += &section(unit.name, port, vips);
        text += FORWARDED;
        text += question;
        text += &servers(&places.hosts(unit.job), port, "check");
    }
    let proxies: Vec<&Host> = places.site.hosts_for(Role::ObjectProxy).collect();
    if !proxies.is_empty() {
        text += &section("swift-proxy", OBJECTS, &public);
        text += FORWARDED;
        text += "    option httpchk GET /healthcheck\n";
        text += &servers(&proxies, OBJECTS, "check");
    }
    text
}

fn section(name: &str, port: u16, vips: &[&Vip]) -> String {
    let binds: String =
        vips.iter().map(|vip| format!("    bind {}:{port}\n", vip.address)).collect();
    format!("\nlisten {name}\n{binds}")
}

fn servers(hosts: &[&Host], port: u16, options: &str) -> String {
    let server =
        |host: &&Host| format!("    server {} {}:{port} {options}\n", host.name, host.address);
    hosts.iter().map(server).collect()
}

/// All writes go to one node: written to several at once, Galera refuses some. They stay there when
/// another one comes back, and all balancers agree on which it is.
fn galera(places: &Places<'_>) -> String {
    let peers: String = places
        .hosts(Job::Balancer)
        .iter()
        .map(|host| format!("    peer {} {}:1024\n", host.name, host.address))
        .collect();
    format!(
        "\npeers balancers\n{peers}{}{GALERA}{}",
        section("galera", 3306, &places.site.database_vips()),
        servers(&places.hosts(Job::Database), 3306, GALERA_CHECK),
    )
}
