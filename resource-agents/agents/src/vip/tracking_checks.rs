//! Keepalived-style tracking checks.
//!
//! Without `track_weight`, a failed check fails the start and the monitor, so the address moves. With it, a failed
//! check lowers the [score](super::score) and the location rules decide.

use std::fs;
use std::net::IpAddr;
use std::process::Command;
use std::time::Duration;

use rota_system::arp::Link;

use super::settings::{parse_address, split_list};
use super::{netlink, ping};
use crate::ocf::{AgentCall, Failure};
use crate::program::run;

/// A failed check.
pub struct FailedCheck {
    /// The failed check's identifier, without spaces, such as `track_interface=eth0`.
    pub check: String,
    /// Why the check failed.
    pub message: String,
    /// The weight's multiplier. Only `track_file` makes it greater than 1.
    pub weight_factor: u64,
}

/// Runs all checks and returns those that failed.
///
/// # Errors
/// If a parameter is invalid.
pub fn run_checks(call: &AgentCall, links: &[Link]) -> Result<Vec<FailedCheck>, Failure> {
    let mut faults = Vec::new();
    let mut record = |check: String, message: Option<String>, weight_factor| {
        faults.extend(message.map(|message| FailedCheck { check, message, weight_factor }));
    };
    for name in split_list(call.param("track_interface").unwrap_or_default()) {
        let link = links.iter().find(|link| link.has_name(name));
        record(
            format!("track_interface={name}"),
            link.map_or(Some(format!("there is no interface {name}")), Link::down_reason),
            1,
        );
    }
    for target in split_list(call.param("track_route").unwrap_or_default()) {
        record(format!("track_route={target}"), route_fault(target)?, 1);
    }
    let wait = Duration::from_millis(call.integer_param("track_peer_wait")?.unwrap_or(0));
    let peers: Vec<&str> = split_list(call.param("track_peer").unwrap_or_default()).collect();
    // Leave half of the timeout even if no peer answers, because a monitor timeout would restart the resource.
    let requests = ping::PING_COUNT.saturating_mul(peers.len().try_into().unwrap_or(u32::MAX));
    let wait = wait.min(call.time_left() / 2 / requests.max(1));
    for target in peers {
        record(format!("track_peer={target}"), peer_fault(target, wait, links)?, 1);
    }
    for path in split_list(call.param("track_file").unwrap_or_default()) {
        // A missing file counts as 0.
        let text = fs::read_to_string(path).unwrap_or_default();
        let weight_factor =
            if text.trim().is_empty() { 0 } else { text.trim().parse().unwrap_or(1) };
        record(
            format!("track_file={path}"),
            (weight_factor != 0).then(|| format!("{path} says {}", text.trim())),
            weight_factor,
        );
    }
    if let Some(script) = call.param("track_script") {
        let result = run(Command::new("/bin/sh").args(["-c", script]), call.time_left());
        let message = match result {
            Ok(result) if result.status.success() => None,
            Ok(result) => Some(format!("'{script}': {}, {}", result.status, result.output)),
            Err(failure) => Some(format!("'{script}': {failure}")),
        };
        record("track_script".to_owned(), message, 1);
    }
    Ok(faults)
}

/// Validates the tracking parameters.
///
/// # Errors
/// The first check that could never pass.
pub fn validate_params(call: &AgentCall, virtual_ips: &[IpAddr]) -> Result<(), Failure> {
    let list = |name| split_list(call.param(name).unwrap_or_default());
    list("track_route").try_for_each(|target| parse_address(target).map(drop))?;
    for target in list("track_peer") {
        if virtual_ips.contains(&ping::parse_peer(target)?.0) {
            return Err(Failure::misconfigured(format!(
                "'{target}' in parameter track_peer is the virtual IP itself; give the address of \
                 another host"
            )));
        }
    }
    if call.integer_param("track_peer_wait")? == Some(0) {
        return Err(Failure::misconfigured(
            "parameter 'track_peer_wait' is too short for the tracked host to reply; increase it",
        ));
    }
    Ok(())
}

fn peer_fault(target: &str, wait: Duration, links: &[Link]) -> Result<Option<String>, Failure> {
    let (ip, nic) = ping::parse_peer(target)?;
    // An alternative name may be too long to bind a socket to.
    let link = nic.and_then(|nic| links.iter().find(|link| link.has_name(nic)));
    let nic = link.map(|link| link.name.as_str()).or(nic);
    Ok(match ping::responds_to_ping(ip, nic, wait) {
        Ok(true) => None,
        Ok(false) => Some(format!(
            "the tracked peer {target} has answered none of {} pings",
            ping::PING_COUNT
        )),
        Err(error) => Some(format!("could not ping the tracked peer {target}: {error}")),
    })
}

/// The problem with the route to an address or network, if any.
fn route_fault(target: &str) -> Result<Option<String>, Failure> {
    let (ip, prefix) = parse_address(target)?;
    let route = netlink::lookup_route(ip, None)
        .map_err(|e| Failure::generic(format!("could not read the routing table: {e}")))?;
    let least = prefix.unwrap_or(0);
    Ok(match route {
        Some(route) if route.prefix >= least && route.is_link_up => None,
        Some(route) if route.prefix >= least => Some(format!("the route to {target} is down")),
        _ => Some(format!("there is no route to {target}")),
    })
}
