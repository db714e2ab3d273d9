//! The nftables table that refuses connections to lost nodes.
//!
//! The kernel itself removes an address when a packet arrives from it, or when no monitor has renewed it. A node that
//! returns is therefore reachable whatever has happened to this agent or the cluster manager.

use std::net::IpAddr;

use crate::network::{any_of, nft, port_set, ss, table_name};
use crate::ocf::{AgentCall, Failure};

const EXPIRY: &str = "2m";

fn table(call: &AgentCall) -> String {
    table_name(call, "guard")
}

/// Creates the rules, or restores them after a firewall reload. Listed addresses are kept.
pub(super) fn install(call: &AgentCall, ports: &[u16]) -> Result<(), Failure> {
    let (table, ports) = (table(call), port_set(ports));
    // The resets of the output rule arrive over the loopback interface, with the lost address as their source.
    let rules = format!(
        "add table {table}; add set {table} lost {{ type ipv4_addr; flags dynamic,timeout; size 65535; }}; \
         add chain {table} input {{ type filter hook input priority -20; }}; \
         add chain {table} output {{ type filter hook output priority -20; }}; \
         flush chain {table} input; flush chain {table} output; \
         add rule {table} input iif != lo ip saddr @lost delete @lost {{ ip saddr }}; \
         add rule {table} output ip daddr @lost tcp dport {ports} reject with tcp reset"
    );
    nft(call, &rules)
}

pub(super) fn remove(call: &AgentCall) -> Result<(), Failure> {
    nft(call, &format!("add table {0}; delete table {0}", table(call)))
}

pub(super) fn refuse(call: &AgentCall, ip: IpAddr) -> Result<(), Failure> {
    nft(call, &format!("add element {} lost {{ {ip} timeout {EXPIRY} }}", table(call)))
}

pub(super) fn allow(call: &AgentCall, ip: IpAddr) -> Result<(), Failure> {
    nft(
        call,
        &format!(
            "add element {0} lost {{ {ip} }}; delete element {0} lost {{ {ip} }}",
            table(call)
        ),
    )
}

/// Restarts the expiry of an address. Returns false if it is no longer listed.
pub(super) fn renew(call: &AgentCall, ip: IpAddr) -> bool {
    let set = format!("{} lost", table(call));
    nft(
        call,
        &format!("delete element {set} {{ {ip} }}; add element {set} {{ {ip} timeout {EXPIRY} }}"),
    )
    .is_ok()
}

/// Closes the connections with `ip` that have one of `ports` at either end.
pub(super) fn close_connections(
    call: &AgentCall,
    ip: IpAddr,
    ports: &[u16],
) -> Result<(), Failure> {
    close(call, &format!("dst {ip}"), ports)
}

/// Closes the connections between the local address `own` and other hosts that have one of `ports` at either end.
pub(super) fn close_connections_from(
    call: &AgentCall,
    own: IpAddr,
    ports: &[u16],
) -> Result<(), Failure> {
    close(call, &format!("src {own} and not dst {own}"), ports)
}

fn close(call: &AgentCall, addresses: &str, ports: &[u16]) -> Result<(), Failure> {
    let ports = any_of(ports.iter().map(|port| format!("sport = :{port} or dport = :{port}")));
    let sockets = format!("{addresses} and {ports}");
    ss(call, &["-K", &sockets])?;
    // ss succeeds even if the kernel cannot close sockets.
    if ss(call, &["state", "established", &sockets])?.is_empty() {
        return Ok(());
    }
    Err(Failure::generic(format!(
        "failed to close the connections ({addresses}); the kernel may lack CONFIG_INET_DIAG_DESTROY"
    )))
}
