//! Parameters and tools of the agents that filter or close TCP connections.

use std::net::IpAddr;
use std::process::Command;
use std::time::Duration;

use crate::ocf::{AgentCall, Failure};
use crate::process::run_checked;

const TOOL_TIMEOUT: Duration = Duration::from_secs(2);

/// The parameter `address_map`: each node's name and address.
pub(crate) fn address_map(call: &AgentCall) -> Result<Vec<(&str, IpAddr)>, Failure> {
    let entries = call.param("address_map").unwrap_or_default().split(';').map(str::trim);
    let entries = entries.filter(|entry| !entry.is_empty()).map(|entry| {
        let pair = entry.split_once(':').and_then(|(node, ip)| Some((node, ip.parse().ok()?)));
        pair.ok_or_else(|| {
            Failure::misconfigured(format!("'{entry}' in address_map is not NODE:ADDRESS"))
        })
    });
    entries.collect()
}

/// A parameter that lists ports.
pub(crate) fn ports(call: &AgentCall, name: &str) -> Result<Vec<u16>, Failure> {
    let words = call.param(name).unwrap_or_default().split(|c: char| c == ',' || c.is_whitespace());
    let port = |word: &str| {
        word.parse()
            .map_err(|_| Failure::misconfigured(format!("'{word}' in {name} is not a port")))
    };
    words.filter(|word| !word.is_empty()).map(port).collect()
}

/// Ports as an nftables set.
pub(crate) fn port_set(ports: &[u16]) -> String {
    format!("{{ {} }}", ports.iter().map(u16::to_string).collect::<Vec<_>>().join(","))
}

/// The family and name of this resource's nftables table for `purpose`.
pub(crate) fn table_name(call: &AgentCall, purpose: &str) -> String {
    let resource = call.resource().replace(|c: char| !c.is_ascii_alphanumeric(), "_");
    format!("inet rota_{purpose}_{resource}")
}

/// An `ss` filter that matches any of the terms.
pub(crate) fn any_of(terms: impl IntoIterator<Item = String>) -> String {
    format!("( {} )", terms.into_iter().collect::<Vec<_>>().join(" or "))
}

/// Runs nftables commands as one transaction.
pub(crate) fn nft(call: &AgentCall, commands: &str) -> Result<(), Failure> {
    run_checked(Command::new("nft").arg(commands), tool_timeout(call)).map(drop)
}

/// Runs `ss` on TCP sockets, with one line of output for each.
pub(crate) fn ss(call: &AgentCall, args: &[&str]) -> Result<String, Failure> {
    run_checked(Command::new("ss").arg("-HtnO").args(args), tool_timeout(call))
}

/// Allows for an overloaded host, and still leaves a stop most of its time.
fn tool_timeout(call: &AgentCall) -> Duration {
    (call.time_left() / 4).max(TOOL_TIMEOUT)
}
