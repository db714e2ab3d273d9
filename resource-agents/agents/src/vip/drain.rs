//! Lets open TCP connections finish before the addresses are removed.
//!
//! New connections are dropped, not refused: the client retransmits its SYN and then reaches the
//! node that has taken over.

use std::thread::sleep;
use std::time::{Duration, Instant};

use super::netlink::AssignedAddress;
use crate::network::{any_of, nft, port_set, ports, ss, table_name};
use crate::ocf::{AgentCall, Failure};
use crate::pool_drain::{self, NewConnections, SynFilter};

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// How long the filter outlives the drain if the agent is killed.
const EXPIRY_MARGIN: Duration = Duration::from_secs(5);

/// The TCP states in which a request or its response may be in flight.
const BUSY_TCP_STATES: [&str; 5] =
    ["syn-recv", "established", "close-wait", "fin-wait-1", "last-ack"];

/// The parameters `drain`, `drain_ports` and `drain_pool_ports`.
pub struct Drain {
    timeout: Duration,
    ports: Vec<u16>,
    pool_ports: Vec<u16>,
}

impl Drain {
    /// Reads the parameters; `None` if draining is off.
    ///
    /// # Errors
    /// If `drain` or `drain_ports` is invalid.
    pub fn from_call(call: &AgentCall) -> Result<Option<Self>, Failure> {
        let timeout = Duration::from_secs(call.integer_param("drain")?.unwrap_or(0));
        let (ports, pool_ports) = (ports(call, "drain_ports")?, ports(call, "drain_pool_ports")?);
        Ok((!timeout.is_zero()).then_some(Self { timeout, ports, pool_ports }))
    }

    /// Blocks new connections to `addresses` and waits for the open ones. Keep the filter until the
    /// addresses are removed.
    ///
    /// # Errors
    /// When `nft` or `ss` fails.
    pub(super) fn run<'a>(
        &self,
        call: &'a AgentCall,
        addresses: &[AssignedAddress],
    ) -> Result<Vec<SynFilter<'a>>, Failure> {
        // A stop that times out has the node fenced.
        let limit = self.timeout.min(call.time_left() / 2);
        let table = table_name(call, "drain");
        let phases = if self.pool_ports.is_empty() { 1 } else { 2 };
        nft(call, &self.nft_rules(&table, addresses, limit * phases + EXPIRY_MARGIN))?;
        let (mut filters, started_at) = (vec![SynFilter { call, table }], Instant::now());
        while started_at.elapsed() < limit && self.has_connections(call, addresses)? {
            sleep(POLL_INTERVAL);
        }
        // Pools come second, because the requests of the first phase use them.
        if !self.pool_ports.is_empty() {
            let ips: Vec<_> = addresses.iter().map(|address| address.ip).collect();
            filters.push(pool_drain::drain(
                call,
                &ips,
                &self.pool_ports,
                NewConnections::Delay,
                limit,
            )?);
        }
        Ok(filters)
    }

    fn nft_rules(&self, table: &str, addresses: &[AssignedAddress], expiry: Duration) -> String {
        let ports = if self.ports.is_empty() {
            String::new()
        } else {
            format!("tcp dport {}", port_set(&self.ports))
        };
        let mut rules = format!(
            "add table {table}; delete table {table}; add table {table}; \
             add chain {table} input {{ type filter hook input priority -10; }};"
        );
        for (number, address) in addresses.iter().enumerate() {
            let ip = address.ip;
            let interface = if address.is_link_local() {
                format!("iif {}", address.link_index)
            } else {
                String::new()
            };
            let (protocol, kind) = if ip.is_ipv4() { ("ip", "ipv4") } else { ("ip6", "ipv6") };
            let (set, seconds) = (format!("address{number}"), expiry.as_secs());
            rules += &format!(
                "add set {table} {set} {{ type {kind}_addr; flags timeout; }}; \
                 add element {table} {set} {{ {ip} timeout {seconds}s }}; \
                 add rule {table} input {interface} {protocol} daddr @{set} {ports} \
                 tcp flags & (syn|ack) == syn drop;"
            );
        }
        rules
    }

    fn has_connections(
        &self,
        call: &AgentCall,
        addresses: &[AssignedAddress],
    ) -> Result<bool, Failure> {
        let source = |address: &AssignedAddress| match address.ip {
            // Only IPv6 binds a link-local connection to its interface.
            ip if ip.is_ipv6() && address.is_link_local() => {
                format!("( src [{ip}] and dev = {} )", address.link_index)
            }
            ip => format!("src [{ip}]"),
        };
        let mut filter = any_of(addresses.iter().map(source));
        if !self.ports.is_empty() {
            let ports = self.ports.iter().map(|port| format!("sport = :{port}"));
            filter = format!("{filter} and {}", any_of(ports));
        }
        let states = BUSY_TCP_STATES.into_iter().flat_map(|state| ["state", state]);
        Ok(!ss(call, &states.chain([filter.as_str()]).collect::<Vec<_>>())?.is_empty())
    }
}
