//! `haproxy.cfg`, which is the same on all load balancers.

use super::appended_text;
use crate::catalog::SWIFT_PORT;
use crate::placement::{Placement, ServiceTier};
use crate::site::{DATABASE_VIP, Host, INTERNAL_VIP, Port, Vip};
use crate::spec::{DatabaseKind, Distribution, Role, Seconds, Service};

pub(super) const CONFIG_PATH: &str = "/etc/haproxy/haproxy.cfg";

/// HAProxy's `global` section. Strict limits are off, because they keep HAProxy from starting if its open file limit is
/// below twice `maxconn`.
const GLOBAL_SECTION: &str = "\
global
    log /dev/log local0
    user haproxy
    group haproxy
    maxconn 20000
    no strict-limits
";

/// HAProxy's `defaults` section. A refused or unanswered connection is retried on another server at once. TCP
/// keepalives detect a host that lost power mid-request, without needing a short request timeout.
const DEFAULTS_SECTION: &str = "
defaults
    log global
    mode http
    option httplog
    option dontlognull
    option redispatch 1
    retries 3
    option srvtcpka
    srvtcpka-idle 2s
    srvtcpka-intvl 1s
    srvtcpka-cnt 3
    timeout connect 1s
    timeout check 10s
    timeout http-request 10s
    timeout client 10m
    timeout server 10m
    timeout tunnel 1h
    default-server inter 2s fastinter 500ms fall 3 rise 2
";

/// Options for HTTP sections. Server connections are closed after use, since idle ones would block draining.
const HTTP_OPTIONS: &str = "    option forwardfor\n    option http-server-close\n";

/// HAProxy retry rules: once a server may have received a request, only a GET (no side effects) is retried.
const RETRY_READS: &str = "    retry-on conn-failure empty-response
    http-request disable-l7-retry unless METH_GET
";

/// Keystone's retry rules. Token requests are also retried, because they store nothing. Status 500 is retried, because
/// Keystone returns it when its database connection breaks.
const RETRY_TOKENS: &str = "    option http-buffer-request
    retry-on conn-failure empty-response 500
    http-request disable-l7-retry unless METH_GET || METH_POST { path_end /auth/tokens }
";

/// HAProxy rules that always overwrite `X-Forwarded-Proto`, so that clients cannot forge the header.
const FORWARDED_PROTO: &str = "    http-request set-header X-Forwarded-Proto https if { ssl_fc }
    http-request set-header X-Forwarded-Proto http unless { ssl_fc }
";

const HTTP_CHECK: &str = "check observe layer4 error-limit 2 on-error mark-down";

/// HAProxy options for Galera. Health checks query `galera-health`, because a partitioned server still accepts
/// connections.
const GALERA_OPTIONS: &str = "    mode tcp
    option tcplog
    option clitcpka
    option httpchk
    timeout check 5m
    timeout client 1h
    timeout server 1h
    stick-table type integer size 1 peers balancers
    stick on int(1)
";

/// HAProxy's health check for Galera servers. A refused connection or status 503 marks a server down within about a
/// second. A late answer does not: `timeout check` outlasts the monitor that restarts a hung responder.
const GALERA_CHECK: &str =
    "check port 9200 inter 1s fastinter 100ms fall 2 on-marked-down shutdown-sessions";

/// Glance's idle timeout in HAProxy. It is long because an upload is idle while the store writes the image.
const IMAGE_TIMEOUT: Seconds = Seconds(6 * 3600);

const HTTPS_PORT: u16 = 443;

/// Renders the complete `haproxy.cfg`.
pub(super) fn render_haproxy_config(placement: &Placement<'_>) -> String {
    let socket = match placement.site.settings.effective_distribution() {
        Distribution::Debian | Distribution::Ubuntu => "/run/haproxy/admin.sock",
        Distribution::Rhel => "/var/lib/haproxy/stats",
    };
    let mut text = format!(
        "{GLOBAL_SECTION}    stats socket {socket} mode 660 level admin\n{DEFAULTS_SECTION}"
    );
    if placement.site.database.kind == DatabaseKind::Galera {
        text += &galera_section(placement);
    }
    for unit in placement.services() {
        let Some(port) = &unit.port else { continue };
        let request_timeout = unit.timeouts.request;
        let api = BalancedApi { name: &unit.name, service: unit.service, request_timeout };
        text += &http_section(placement, &api, port, &placement.hosts(unit.job));
    }
    let proxies: Vec<&Host> = placement.site.hosts_for(Role::ObjectProxy).collect();
    if !proxies.is_empty() {
        let check = Some("/healthcheck".to_owned());
        let port = Port { number: SWIFT_PORT, is_public: true, check, haproxy: Vec::new() };
        let request = placement.site.settings.request_timeout;
        let api = BalancedApi { name: "swift-proxy", service: None, request_timeout: request };
        text += &http_section(placement, &api, &port, &proxies);
    }
    text
}

/// Hashes `haproxy.cfg`, so that applying a spec that changes the file reloads HAProxy. The hash is FNV-1a, which,
/// unlike the standard library's hash, is stable across releases.
pub(crate) fn config_revision(placement: &Placement<'_>) -> String {
    let text = render_haproxy_config(placement) + &appended_text(placement, CONFIG_PATH);
    let step = |hash: u64, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
    format!("{:016x}", text.bytes().fold(0xcbf2_9ce4_8422_2325, step))
}

/// The HTTP ports that HAProxy binds on at least one VIP.
pub(crate) fn frontend_ports(placement: &Placement<'_>) -> Vec<u16> {
    let site = placement.site;
    let mut ports: Vec<u16> =
        placement.services().filter_map(|unit| Some(unit.port.as_ref()?.number)).collect();
    let has_dashboard = placement.services().any(|unit| unit.service == Some(Service::Horizon));
    ports.extend((has_dashboard && !site.settings.certificates.is_empty()).then_some(HTTPS_PORT));
    ports.extend(site.hosts_for(Role::ObjectProxy).next().map(|_| SWIFT_PORT));
    ports.sort_unstable();
    ports
}

/// The properties of an API service that its section in `haproxy.cfg` depends on.
struct BalancedApi<'a> {
    name: &'a str,
    service: Option<Service>,
    request_timeout: Option<Seconds>,
}

fn http_section(
    placement: &Placement<'_>,
    api: &BalancedApi<'_>,
    port: &Port,
    hosts: &[&Host],
) -> String {
    let certificates = &placement.site.settings.certificates;
    let is_served =
        |vip: &&Vip| vip.name == INTERNAL_VIP || port.is_public && vip.name != DATABASE_VIP;
    let (mut text, mut redirected) = (format!("\nlisten {}\n", api.name), Vec::new());
    for Vip { name, address, .. } in placement.site.vips.iter().filter(is_served) {
        let number = port.number;
        text += &match certificates.get(name) {
            None => format!("    bind {address}:{number}\n"),
            Some(file) if api.service == Some(Service::Horizon) => {
                redirected.push(address.to_string());
                format!(
                    "    bind {address}:{number}\n    bind {address}:{HTTPS_PORT} ssl crt {file}\n"
                )
            }
            Some(file) => format!("    bind {address}:{number} ssl crt {file}\n"),
        };
    }
    text += HTTP_OPTIONS;
    text += &close_internal_connections(placement);
    if !redirected.is_empty() {
        let addresses = redirected.join(" ");
        text += &format!(
            "    http-request redirect scheme https if !{{ ssl_fc }} {{ dst {addresses} }}\n"
        );
    }
    if !certificates.is_empty() {
        text += FORWARDED_PROTO;
    }
    let retries = if api.service == Some(Service::Keystone) { RETRY_TOKENS } else { RETRY_READS };
    text += retries;
    // Overloaded servers answer their checks late, and all at once. Requests then still go to any that accepts them.
    text += &format!("    use_backend {0}:unchecked if {{ nbsrv({0}) eq 0 }}\n", api.name);
    let mut fallback = format!("\nbackend {}:unchecked\n{retries}", api.name);
    let default_timeout = (api.service == Some(Service::Glance)).then_some(IMAGE_TIMEOUT);
    if let Some(Seconds(seconds)) = api.request_timeout.or(default_timeout) {
        text += &format!("    timeout client {seconds}s\n    timeout server {seconds}s\n");
        fallback += &format!("    timeout server {seconds}s\n");
    }
    if let Some(path) = &port.check {
        text += &format!("    option httpchk GET {path}\n");
        // Rendering the login page is expensive. Failed connections still mark a server down at once.
        if api.service == Some(Service::Horizon) {
            text += "    default-server inter 20s downinter 5s\n";
        }
    }
    text.extend(port.haproxy.iter().map(|line| format!("    {line}\n")));
    // Server options such as 'ssl' must apply to both backends.
    let server_options =
        port.haproxy.iter().filter(|line| line.trim_start().starts_with("default-server"));
    fallback.extend(server_options.map(|line| format!("    {line}\n")));
    text + &server_lines(hosts, port.number, HTTP_CHECK)
        + &fallback
        + &server_lines(hosts, port.number, "no-check")
}

/// Keeps services from reusing connections. A moving VIP would break the idle ones, and few services retry a request.
fn close_internal_connections(placement: &Placement<'_>) -> String {
    let vips = placement.site.vips_named(INTERNAL_VIP);
    let addresses = vips.map(|vip| vip.address.to_string()).collect::<Vec<_>>().join(" ");
    // Status 101 begins a WebSocket.
    format!(
        "    http-response set-header Connection close if {{ dst {addresses} }} !{{ status 101 }}\n"
    )
}

fn server_lines(hosts: &[&Host], port: u16, options: &str) -> String {
    let server =
        |host: &&Host| format!("    server {} {}:{port} {options}\n", host.name, host.address);
    hosts.iter().map(server).collect()
}

/// Renders HAProxy's Galera section. All connections go to one node, because Galera aborts conflicting writes on
/// different nodes. The load balancers share the choice of node, and do not fail back.
fn galera_section(placement: &Placement<'_>) -> String {
    let peer = |host: &&Host| format!("    peer {} {}:1024\n", host.name, host.address);
    let peers: String = placement.hosts(ServiceTier::Balancer).iter().map(peer).collect();
    let bind = |vip: &&Vip| format!("    bind {}:3306\n", vip.address);
    let binds: String = placement.site.database_vips().iter().map(bind).collect();
    let servers = server_lines(&placement.hosts(ServiceTier::Database), 3306, GALERA_CHECK);
    format!("\npeers balancers\n{peers}\nlisten galera\n{binds}{GALERA_OPTIONS}{servers}")
}
