//! Drains pooled connections, such as a database's, which their clients never close.
//!
//! Each connection is closed once it is idle. A pool tests a connection before it uses it, and replaces a closed one.

use std::net::{IpAddr, SocketAddr};
use std::thread::sleep;
use std::time::{Duration, Instant};

use crate::network::{any_of, nft, port_set, ss, table_name};
use crate::node_attributes::log_and_ignore;
use crate::ocf::{AgentCall, Failure};

/// How long after the server's last response a client is assumed to have ended its transaction.
const IDLE_MILLIS: u64 = 1500;
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long the filter outlives the drain if the agent is killed.
const EXPIRY_MARGIN: Duration = Duration::from_secs(5);

/// What happens to new connections during a drain.
#[derive(Clone, Copy)]
pub(crate) enum NewConnections {
    /// The client retransmits, and reaches the next owner of the address.
    Delay,
    /// The load balancer tries another server.
    Refuse,
}

/// An nftables table that holds off new connections. It is deleted on drop.
pub(crate) struct SynFilter<'a> {
    pub(crate) call: &'a AgentCall,
    pub(crate) table: String,
}

impl Drop for SynFilter<'_> {
    fn drop(&mut self) {
        log_and_ignore(nft(self.call, &format!("delete table {}", self.table)));
    }
}

/// Drains the connections to `ports` of the local addresses `ips`, for at most `limit`.
pub(crate) fn drain<'a>(
    call: &'a AgentCall,
    ips: &[IpAddr],
    ports: &[u16],
    new: NewConnections,
    limit: Duration,
) -> Result<SynFilter<'a>, Failure> {
    // A stop that times out has the node fenced.
    let (limit, table) = (limit.min(call.time_left() / 2), table_name(call, "pool"));
    let verdict = match new {
        NewConnections::Delay => "drop",
        NewConnections::Refuse => "reject with tcp reset",
    };
    let mut rules = format!(
        "add table {table}; delete table {table}; add table {table}; \
         add chain {table} input {{ type filter hook input priority -10; }}; \
         add set {table} ports {{ type inet_service; timeout {}s; }}; add element {table} ports {};",
        (limit + EXPIRY_MARGIN).as_secs(),
        port_set(ports)
    );
    for ip in ips {
        let family = if ip.is_ipv4() { "ip" } else { "ip6" };
        rules += &format!(
            "add rule {table} input {family} daddr {ip} tcp dport @ports tcp flags & (syn|ack) == syn {verdict};"
        );
    }
    nft(call, &rules)?;
    let (filter, started_at) = (SynFilter { call, table }, Instant::now());
    let sockets = ips.iter().flat_map(|ip| ports.iter().map(|port| SocketAddr::new(*ip, *port)));
    let local = any_of(sockets.map(|socket| format!("src {socket}")));
    while started_at.elapsed() < limit {
        let open = ss(call, &["-i", "state", "established", &local])?;
        if open.is_empty() {
            break;
        }
        let idle: Vec<String> =
            open.lines().filter_map(idle_peer).map(|peer| format!("dst {peer}")).collect();
        if idle.is_empty() {
            sleep(POLL_INTERVAL);
        } else {
            ss(call, &["-K", &format!("{local} and {}", any_of(idle))])?;
        }
    }
    Ok(filter)
}

/// The peer in a line of `ss -i`, if its last request was answered a while ago.
fn idle_peer(line: &str) -> Option<SocketAddr> {
    let words: Vec<&str> = line.split_whitespace().collect();
    let ["0", "0", _, peer, ..] = words[..] else { return None };
    let millis = |name| words.iter().find_map(|word| word.strip_prefix(name)?.parse::<u64>().ok());
    let (sent, received) = (millis("lastsnd:")?, millis("lastrcv:")?);
    peer.parse().ok().filter(|_| (IDLE_MILLIS..=received).contains(&sent))
}

#[cfg(test)]
mod tests {
    use super::idle_peer;

    #[test]
    fn only_an_answered_and_quiet_connection_is_idle() {
        for (queues, times, is_idle) in [
            ("0 0", "lastsnd:4000 lastrcv:4004", true),
            ("0 0", "lastsnd:9000 lastrcv:4000", false),
            ("0 0", "lastsnd:20 lastrcv:4000", false),
            ("0 0", "lastsnd:4000", false),
            ("0 90", "lastsnd:4000 lastrcv:4004", false),
        ] {
            let line = format!("{queues} 10.0.0.1:3306 10.0.0.2:40000 cubic {times}");
            assert_eq!(idle_peer(&line).is_some(), is_idle, "{line}");
        }
    }
}
