//! Lets open TCP connections finish before the addresses are removed.
//!
//! New connections are dropped, not refused: the client retransmits its SYN and then reaches the
//! node that has taken over.

use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};

use super::netlink::AssignedAddress;
use super::settings::split_list;
use crate::node_attributes::log_and_ignore;
use crate::ocf::{AgentCall, Failure};
use crate::process::run_checked;

const POLL_INTERVAL: Duration = Duration::from_millis(50);
const TOOL_TIMEOUT: Duration = Duration::from_secs(2);

/// How long the filter outlives the drain if the agent is killed.
const EXPIRY_MARGIN: Duration = Duration::from_secs(5);

/// The TCP states in which a request or its response may be in flight.
const BUSY_TCP_STATES: [&str; 5] =
    ["syn-recv", "established", "close-wait", "fin-wait-1", "last-ack"];

/// The parameters `drain` and `drain_ports`.
pub struct Drain {
    timeout: Duration,
    ports: Vec<u16>,
}

/// The nftables table that drops new connections. It is deleted on drop.
pub struct SynFilter(String);

impl Drop for SynFilter {
    fn drop(&mut self) {
        log_and_ignore(nft(&format!("delete table inet {}", self.0)));
    }
}

impl Drain {
    /// Reads the parameters; `None` if draining is off.
    ///
    /// # Errors
    /// If `drain` or `drain_ports` is invalid.
    pub fn from_call(call: &AgentCall) -> Result<Option<Self>, Failure> {
        let timeout = Duration::from_secs(call.integer_param("drain")?.unwrap_or(0));
        let port = |word: &str| {
            let invalid =
                |_| Failure::misconfigured(format!("'{word}' in drain_ports is not a port"));
            word.parse().map_err(invalid)
        };
        let ports = split_list(call.param("drain_ports").unwrap_or_default()).map(port);
        let ports = ports.collect::<Result<_, _>>()?;
        Ok((!timeout.is_zero()).then_some(Self { timeout, ports }))
    }

    /// Blocks new connections to `addresses` and waits for the open ones. Keep the filter until the
    /// addresses are removed.
    ///
    /// # Errors
    /// When `nft` or `ss` fails.
    pub fn run(
        &self,
        call: &AgentCall,
        addresses: &[AssignedAddress],
    ) -> Result<SynFilter, Failure> {
        // A stop that times out has the node fenced.
        let limit = self.timeout.min(call.time_left() / 2);
        let name = call.resource().replace(|c: char| !c.is_ascii_alphanumeric(), "_");
        let table = format!("rota_drain_{name}");
        nft(&self.nft_rules(&table, addresses, limit + EXPIRY_MARGIN))?;
        let (filter, started_at) = (SynFilter(table), Instant::now());
        while started_at.elapsed() < limit && self.has_connections(addresses)? {
            sleep(POLL_INTERVAL);
        }
        Ok(filter)
    }

    fn nft_rules(&self, table: &str, addresses: &[AssignedAddress], expiry: Duration) -> String {
        let ports: Vec<String> = self.ports.iter().map(u16::to_string).collect();
        let ports = if ports.is_empty() {
            String::new()
        } else {
            format!("tcp dport {{ {} }}", ports.join(","))
        };
        let mut rules = format!(
            "add table inet {table}; delete table inet {table}; add table inet {table}; \
             add chain inet {table} input {{ type filter hook input priority -10; }};"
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
                "add set inet {table} {set} {{ type {kind}_addr; flags timeout; }}; \
                 add element inet {table} {set} {{ {ip} timeout {seconds}s }}; \
                 add rule inet {table} input {interface} {protocol} daddr @{set} {ports} \
                 tcp flags & (syn|ack) == syn drop;"
            );
        }
        rules
    }

    fn has_connections(&self, addresses: &[AssignedAddress]) -> Result<bool, Failure> {
        let any = |terms: Vec<String>| format!("( {} )", terms.join(" or "));
        let source = |address: &AssignedAddress| match address.ip {
            // Only IPv6 binds a link-local connection to its interface.
            ip if ip.is_ipv6() && address.is_link_local() => {
                format!("( src [{ip}] and dev = {} )", address.link_index)
            }
            ip => format!("src [{ip}]"),
        };
        let mut filter = any(addresses.iter().map(source).collect());
        if !self.ports.is_empty() {
            let ports = self.ports.iter().map(|port| format!("sport = :{port}")).collect();
            filter = format!("{filter} and {}", any(ports));
        }
        let mut ss = Command::new("ss");
        ss.arg("-Htn")
            .args(BUSY_TCP_STATES.into_iter().flat_map(|state| ["state", state]))
            .arg(filter);
        Ok(!run_checked(&mut ss, TOOL_TIMEOUT)?.is_empty())
    }
}

fn nft(commands: &str) -> Result<(), Failure> {
    run_checked(Command::new("nft").arg(commands), TOOL_TIMEOUT).map(drop)
}
