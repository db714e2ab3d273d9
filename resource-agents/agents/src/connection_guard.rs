//! `ocf:rota:connection-guard`: closes TCP connections to fenced nodes, so that services need not wait for timeouts.

mod filter;
mod meta;

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::net::{IpAddr, TcpStream};
use std::thread;
use std::time::Duration;

use crate::network::{address_map, ports};
use crate::node_attributes::{delete_attribute, log_and_ignore, set_public_attribute};
use crate::ocf::{Agent, AgentCall, AgentMetadata, Failure, ResourceState};
use crate::state_file::StateFile;
use crate::vip::{Host, responds_to_ping};

/// The `ocf:rota:connection-guard` resource agent.
pub const AGENT: &dyn Agent = &ConnectionGuard;

/// The ports of Rota and of Pacemaker's remote nodes.
const CLUSTER_PORTS: [u16; 2] = [3121, 7610];
/// How long a node's kernel may take to answer. This does not depend on the load of its processes.
const ANSWER_TIMEOUT: Duration = Duration::from_millis(300);
/// A link that returns within this time has not failed.
const LINK_GRACE: Duration = Duration::from_secs(2);

struct ConnectionGuard;

impl Agent for ConnectionGuard {
    fn meta(&self) -> &'static AgentMetadata {
        &meta::META
    }

    fn validate_parameters(&self, call: &AgentCall) -> Result<(), Failure> {
        if let Some((_, ip)) = address_map(call)?.iter().find(|(_, ip)| !ip.is_ipv4()) {
            return Err(Failure::misconfigured(format!(
                "{ip} in address_map is not an IPv4 address"
            )));
        }
        service_ports(call).map(drop)
    }

    fn monitor(&self, call: &AgentCall) -> Result<ResourceState, Failure> {
        let Some(mut lost) = read_lost(call) else { return Ok(ResourceState::Stopped) };
        if call.is_probe() {
            return Ok(ResourceState::Running);
        }
        if !lost.is_empty() {
            lost.retain(|ip| filter::renew(call, *ip));
            // The reply of a host that has returned removes its address.
            lost.iter().for_each(|ip| drop(responds_to_ping(*ip, None, Duration::ZERO)));
            write_lost(call, &lost)?;
        }
        if !matches!(link_down_reason(call), Ok(None)) {
            thread::sleep(LINK_GRACE);
            check_and_report_link(call)?;
        }
        Ok(ResourceState::Running)
    }

    fn start(&self, call: &AgentCall) -> Result<(), Failure> {
        check_and_report_link(call)?;
        log_and_ignore(delete_attribute(&link_attribute(call)));
        self.reload_agent(call)?;
        write_lost(call, &read_lost(call).unwrap_or_default())
    }

    fn stop(&self, call: &AgentCall) -> Result<(), Failure> {
        // Leftover addresses expire, so they do not justify fencing this node.
        log_and_ignore(filter::remove(call));
        state_file(call).remove()
    }

    fn reload_agent(&self, call: &AgentCall) -> Result<(), Failure> {
        filter::install(call, &service_ports(call)?)
    }

    fn notify(&self, call: &AgentCall) -> Result<(), Failure> {
        let Some(mut lost) = read_lost(call) else { return Ok(()) };
        for (_, ip) in notified_peers(call, "start")?.iter().filter(|(_, ip)| lost.contains(ip)) {
            filter::allow(call, *ip)?;
        }
        let ports = service_ports(call)?;
        for (node, ip) in notified_peers(call, "stop")? {
            // A standby or a ban causes the same notification as fencing, but that node still answers.
            if answers(ip, &ports) {
                continue;
            }
            filter::install(call, &ports)?;
            filter::refuse(call, ip)?;
            lost.insert(ip);
            write_lost(call, &lost)?;
            eprintln!("{node} has stopped and {ip} does not answer; closing its connections");
            log_and_ignore(filter::close_connections(call, ip, &ports));
        }
        Ok(())
    }
}

fn service_ports(call: &AgentCall) -> Result<Vec<u16>, Failure> {
    let ports = ports(call, "ports")?;
    match ports.iter().find(|port| CLUSTER_PORTS.contains(port)) {
        Some(port) => Err(Failure::misconfigured(format!("port {port} carries cluster traffic"))),
        None if ports.is_empty() => Err(Failure::misconfigured("'ports' is empty")),
        None => Ok(ports),
    }
}

/// The other nodes on which `action` has just completed.
fn notified_peers<'a>(
    call: &'a AgentCall,
    action: &str,
) -> Result<Vec<(&'a str, IpAddr)>, Failure> {
    let names = call.meta_attribute(&format!("notify_{action}_uname"));
    let names = names.filter(|_| call.is_post_notify(action)).unwrap_or_default();
    let (names, local): (BTreeSet<&str>, _) = (names.split_whitespace().collect(), call.node());
    let mut peers = address_map(call)?;
    peers.retain(|(node, _)| *node != local && names.contains(node));
    Ok(peers)
}

/// Whether the host answers a ping or, because a firewall may drop pings, a connection attempt.
fn answers(ip: IpAddr, ports: &[u16]) -> bool {
    let connects = |port: u16| {
        let result = TcpStream::connect_timeout(&(ip, port).into(), ANSWER_TIMEOUT);
        result.err().is_none_or(|error| error.kind() == ErrorKind::ConnectionRefused)
    };
    responds_to_ping(ip, None, ANSWER_TIMEOUT / 6).unwrap_or(false)
        || thread::scope(|scope| {
            let attempts: Vec<_> =
                ports.iter().map(|port| scope.spawn(move || connects(*port))).collect();
            attempts.into_iter().any(|attempt| attempt.join().unwrap_or(true))
        })
}

/// The node attribute that is set while the link is down. Constraints can use it to tell a lost link from the other
/// failures of this agent, which are no reason to move a service.
fn link_attribute(call: &AgentCall) -> String {
    format!("{}-link-down", call.resource())
}

/// If the link is down: closes its connections, sets the node attribute, and fails.
fn check_and_report_link(call: &AgentCall) -> Result<(), Failure> {
    let Some(reason) = link_down_reason(call)? else { return Ok(()) };
    // The other nodes close their ends. A broker that did not notice would serve on as a partition of its own.
    for own in own_addresses(call)? {
        log_and_ignore(filter::close_connections_from(call, own, &service_ports(call)?));
    }
    log_and_ignore(set_public_attribute(&link_attribute(call), "true"));
    Err(Failure::generic(reason))
}

/// Why the interface with this node's address is down; `None` if it is up.
fn link_down_reason(call: &AgentCall) -> Result<Option<String>, Failure> {
    let host = Host::read_interfaces()?;
    for address in host.assigned_addresses(&own_addresses(call)?, None)? {
        if let Some(reason) = host.link(address.link_index)?.down_reason() {
            return Ok(Some(reason));
        }
    }
    Ok(None)
}

fn own_addresses(call: &AgentCall) -> Result<Vec<IpAddr>, Failure> {
    let (all, local) = (address_map(call)?, call.node());
    Ok(all.into_iter().filter(|(node, _)| *node == local).map(|(_, ip)| ip).collect())
}

fn state_file(call: &AgentCall) -> StateFile {
    StateFile::for_resource(call, meta::META.name)
}

/// The addresses that may still be refused; `None` if the resource is stopped.
fn read_lost(call: &AgentCall) -> Option<BTreeSet<IpAddr>> {
    Some(state_file(call).read()?.lines().filter_map(|line| line.parse().ok()).collect())
}

fn write_lost(call: &AgentCall, lost: &BTreeSet<IpAddr>) -> Result<(), Failure> {
    state_file(call).write(&lost.iter().map(|ip| format!("{ip}\n")).collect::<String>())
}
