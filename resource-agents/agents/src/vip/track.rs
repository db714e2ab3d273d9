//! Keepalived-style tracking checks.
//!
//! Without `track_weight`, a failed check fails the start and the monitor, so the address moves. With it, a failed
//! check lowers the [score](super::score) and the location rules decide.

use std::fs;
use std::net::IpAddr;
use std::process::Command;
use std::time::Duration;

use rota_segment::Link;

use super::settings::{address, words};
use super::{kernel, peer};
use crate::ocf::{Call, Failure};
use crate::program::run;

/// A failed check.
pub struct Fault {
    /// The check that failed, as one word.
    pub check: String,
    /// The message.
    pub what: String,
    /// The weight's multiplier. Only `track_file` makes it greater than 1.
    pub times: u64,
}

/// Runs all checks and returns those that failed.
///
/// # Errors
/// If a parameter is invalid.
pub fn faults(call: &Call, links: &[Link]) -> Result<Vec<Fault>, Failure> {
    let mut faults = Vec::new();
    let mut find = |check: String, what: Option<String>, times| {
        faults.extend(what.map(|what| Fault { check, what, times }));
    };
    for name in words(call.text("track_interface").unwrap_or_default()) {
        let link = links.iter().find(|link| link.name == name);
        find(
            format!("track_interface={name}"),
            link.map_or(Some(format!("there is no interface {name}")), Link::fault),
            1,
        );
    }
    for word in words(call.text("track_route").unwrap_or_default()) {
        find(format!("track_route={word}"), route_fault(word)?, 1);
    }
    let wait = Duration::from_millis(call.integer("track_peer_wait")?.unwrap_or(0));
    let peers: Vec<&str> = words(call.text("track_peer").unwrap_or_default()).collect();
    // Leave half of the timeout even if no peer answers, because a monitor timeout would restart the resource.
    let requests = peer::REQUESTS.saturating_mul(peers.len().try_into().unwrap_or(u32::MAX));
    let wait = wait.min(call.time_left() / 2 / requests.max(1));
    for word in peers {
        find(format!("track_peer={word}"), peer_fault(word, wait)?, 1);
    }
    for path in words(call.text("track_file").unwrap_or_default()) {
        // A missing file counts as 0.
        let text = fs::read_to_string(path).unwrap_or_default();
        let times = if text.trim().is_empty() { 0 } else { text.trim().parse().unwrap_or(1) };
        find(
            format!("track_file={path}"),
            (times != 0).then(|| format!("{path} says {}", text.trim())),
            times,
        );
    }
    if let Some(script) = call.text("track_script") {
        let ended = run(Command::new("/bin/sh").args(["-c", script]), call.time_left());
        let what = match ended {
            Ok(ended) if ended.status.success() => None,
            Ok(ended) => Some(format!("'{script}': {}, {}", ended.status, ended.said)),
            Err(failure) => Some(format!("'{script}': {failure}")),
        };
        find("track_script".to_owned(), what, 1);
    }
    Ok(faults)
}

/// Validates the tracking parameters.
///
/// # Errors
/// The first check that could never pass.
pub fn check(call: &Call, own: &[IpAddr]) -> Result<(), Failure> {
    let list = |name| words(call.text(name).unwrap_or_default());
    list("track_route").try_for_each(|word| address(word).map(drop))?;
    for word in list("track_peer") {
        if own.contains(&peer::read(word)?.0) {
            return Err(Failure::configured(format!(
                "'{word}' in parameter track_peer is the virtual IP itself; give the address of \
                 another host"
            )));
        }
    }
    if call.integer("track_peer_wait")? == Some(0) {
        return Err(Failure::configured(
            "parameter 'track_peer_wait' is too short for the tracked host to reply; increase it",
        ));
    }
    Ok(())
}

fn peer_fault(word: &str, wait: Duration) -> Result<Option<String>, Failure> {
    let (ip, nic) = peer::read(word)?;
    Ok(match peer::answers(ip, nic, wait) {
        Ok(true) => None,
        Ok(false) => {
            Some(format!("the tracked peer {word} has answered none of {} pings", peer::REQUESTS))
        }
        Err(error) => Some(format!("could not ping the tracked peer {word}: {error}")),
    })
}

/// The problem with the route to an address or network, if any.
fn route_fault(word: &str) -> Result<Option<String>, Failure> {
    let (ip, prefix) = address(word)?;
    let route = kernel::route(ip, None)
        .map_err(|e| Failure::generic(format!("could not read the routing table: {e}")))?;
    let least = prefix.unwrap_or(0);
    Ok(match route {
        Some(route) if route.prefix >= least && route.is_alive => None,
        Some(route) if route.prefix >= least => Some(format!("the route to {word} is down")),
        _ => Some(format!("there is no route to {word}")),
    })
}
