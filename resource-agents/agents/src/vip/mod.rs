//! `ocf:rota:vip`: virtual IP addresses that are on one node at a time.
//!
//! The kernel's address list alone determines whether the resource is running. An address on a loopback interface is
//! ignored unless `nic` names it, because real servers behind an LVS director have it there.

mod debounce;
mod drain;
mod host;
mod kernel;
mod meta;
mod peer;
mod score;
mod settings;
mod track;

use std::net::IpAddr;
use std::process::Stdio;
use std::thread::sleep;
use std::time::Duration;

use crate::ocf::{Agent, Call, Failure, Meta, State};
use crate::program::begin;
use debounce::Debounce;
use drain::{Drain, Filter};
use host::Host;
use score::Scoring;
use settings::Settings;

/// The background task that repeats the announcements.
const ANNOUNCE: &str = "announce";

/// The longest pause between two announcements: after it even a switch with the old spanning tree
/// protocol forwards (IEEE 802.1D: twice 15 s).
const GAP_MAX: Duration = Duration::from_secs(30);

/// The agent.
pub struct Vip;

impl Agent for Vip {
    fn meta(&self) -> &'static Meta {
        &meta::META
    }

    fn validate_parameters(&self, call: &Call) -> Result<(), Failure> {
        Scoring::read(call)?;
        Debounce::read(call)?;
        Drain::read(call)?;
        track::check(call, &Settings::read(call)?.ips())
    }

    fn monitor(&self, call: &Call) -> Result<State, Failure> {
        let settings = Settings::read(call)?;
        let host = Host::look()?;
        let ips = settings.ips();
        let held = host.held(&ips, settings.nic.as_deref())?;
        let fault = tracked(call, &host, !held.is_empty())?;
        if held.is_empty() {
            return Ok(State::Stopped);
        }
        if let Some(ip) = ips.iter().find(|ip| !held.iter().any(|held| held.ip == **ip)) {
            return Err(Failure::generic(format!("the virtual IP {ip} is missing from this host")));
        }
        for held in &held {
            let link = host.link(held.link)?;
            if let Some(nic) = settings.nic.as_ref().filter(|nic| **nic != link.name) {
                return Err(Failure::generic(format!(
                    "the virtual IP {} is on interface {}, not on {nic}",
                    held.ip, link.name
                )));
            }
            if let Some(fault) = link.fault() {
                return Err(Failure::generic(fault));
            }
        }
        if !call.is_probe() {
            fault.map_or(Ok(()), Err)?;
            for _ in 0..call.integer("arp_count_refresh")?.unwrap_or(0) {
                host.announce(&held);
            }
        }
        Ok(State::Running)
    }

    fn start(&self, call: &Call) -> Result<(), Failure> {
        let settings = Settings::read(call)?;
        let host = Host::look()?;
        tracked(call, &host, true)?.map_or(Ok(()), Err)?;
        let (ips, nic) = (settings.ips(), settings.nic.as_deref());
        if let Err(failure) = host.take_all(call, &settings) {
            host.remove_all(&ips, nic)?;
            return Err(failure);
        }
        host.announce(&host.held(&ips, nic)?);
        if call.integer("arp_count")?.unwrap_or(0) > 1 {
            // The address is up and announced once, so this failure does not fail the start.
            let begun = begin(self.meta().name, ANNOUNCE, &[], Stdio::null());
            begun.unwrap_or_else(|failure| eprintln!("{failure}"));
        }
        Ok(())
    }

    fn stop(&self, call: &Call) -> Result<(), Failure> {
        let (nic, _) = settings::nic(call);
        let (host, ips) = (Host::look()?, settings::to_remove(call));
        let _filter = drain(call, &host, &ips, nic).unwrap_or_else(|failure| {
            eprintln!(
                "could not drain the connections to the virtual IP; removing the address anyway: \
                 {failure}"
            );
            None
        });
        host.remove_all(&ips, nic)
    }

    fn reload_agent(&self, _: &Call) -> Result<(), Failure> {
        // Every call reads all parameters, and nothing runs between calls.
        Ok(())
    }

    fn background(&self, task: &str, call: &Call) -> Result<(), Failure> {
        if task != ANNOUNCE {
            return Err(Failure::unimplemented(task));
        }
        let settings = Settings::read(call)?;
        let mut gap = Duration::from_millis(call.integer("arp_interval")?.unwrap_or(0));
        for _ in 1..call.integer("arp_count")?.unwrap_or(0) {
            sleep(gap);
            gap = gap.saturating_mul(2).min(GAP_MAX);
            // Check each time, because an address that has moved must not be announced from here.
            let host = Host::look()?;
            let held = host.held(&settings.ips(), settings.nic.as_deref())?;
            if held.is_empty() {
                break;
            }
            host.announce(&held);
        }
        Ok(())
    }
}

/// Drains the addresses that clients can still reach.
fn drain(
    call: &Call,
    host: &Host,
    ips: &[IpAddr],
    nic: Option<&str>,
) -> Result<Option<Filter>, Failure> {
    let Some(drain) = Drain::read(call)? else { return Ok(None) };
    let mut held = host.held(ips, nic)?;
    held.retain(|held| host.link(held.link).is_ok_and(|link| link.fault().is_none()));
    let reachable: Vec<IpAddr> = held.iter().map(|held| held.ip).collect();
    if reachable.is_empty() { Ok(None) } else { drain.run(call, &reachable).map(Some) }
}

/// Runs the tracking checks and publishes the score, if configured. Without `track_weight`, returns the first fault,
/// which fails the action on the node that has the address.
fn tracked(call: &Call, host: &Host, is_here: bool) -> Result<Option<Failure>, Failure> {
    let scoring = Scoring::read(call)?;
    if scoring.is_none() && !is_here {
        return Ok(None);
    }
    let faults = Debounce::read(call)?.apply(call, track::faults(call, &host.links)?);
    if let Some(scoring) = scoring {
        scoring.publish(call, &faults, is_here);
        if scoring.weight.is_some() {
            faults.iter().for_each(|fault| eprintln!("{}", fault.what));
            return Ok(None);
        }
    }
    Ok(faults.first().map(|fault| Failure::generic(&fault.what)))
}
