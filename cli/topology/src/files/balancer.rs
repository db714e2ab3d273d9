//! `haproxy.cfg`: the same on each of its hosts.

use crate::catalog::Port;
use crate::places::{Job, Places};
use crate::site::{DATABASE, Host, INTERNAL, Vip};
use crate::spec::{Agents, Kind, Role};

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
    let (question, check) = match places.site.agents {
        Agents::Rota => ("    option httpchk\n", "check port 9200 inter 1s"),
        Agents::Upstream => ("", "check inter 1s"),
    };
    format!(
        "\npeers balancers\n{peers}{}    mode tcp\n    option tcplog\n{question}    timeout client 1h\n    \
         timeout server 1h\n    stick-table type integer size 1 peers balancers\n    stick on int(1)\n{}",
        section("galera", 3306, &places.site.database_vips()),
        servers(
            &places.hosts(Job::Database),
            3306,
            &format!("{check} on-marked-down shutdown-sessions")
        ),
    )
}
