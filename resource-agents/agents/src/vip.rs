//! `ocf:rota:vip`: virtual IP addresses that are on one node at a time.
//!
//! The kernel's address list alone determines whether the resource is running. An address on a loopback interface is
//! ignored unless `nic` names it, because real servers behind an LVS director have it there.

mod debounce;
mod drain;
mod host;
mod meta;
mod netlink;
mod ping;
mod score;
mod settings;
mod tracking_checks;

use std::net::IpAddr;
use std::process::Stdio;
use std::thread::sleep;
use std::time::Duration;

use crate::ocf::{Agent, AgentCall, AgentMetadata, Failure, ResourceState};
use crate::pool_drain::SynFilter;
use crate::program::spawn_background_task;
use debounce::Debounce;
use drain::Drain;
pub(crate) use host::Host;
pub(crate) use ping::responds_to_ping;
use score::Scoring;
use settings::Settings;

/// The background task that repeats the announcements.
const ANNOUNCE_TASK: &str = "announce";

/// The longest interval between address announcements. By then even a switch with classic spanning tree is forwarding
/// (IEEE 802.1D: twice 15 s).
const ANNOUNCE_INTERVAL_MAX: Duration = Duration::from_secs(30);

/// The `ocf:rota:vip` resource agent.
pub struct Vip;

impl Agent for Vip {
    fn meta(&self) -> &'static AgentMetadata {
        &meta::META
    }

    fn validate_parameters(&self, call: &AgentCall) -> Result<(), Failure> {
        Scoring::from_call(call)?;
        Debounce::from_call(call)?;
        Drain::from_call(call)?;
        tracking_checks::validate_params(call, &Settings::from_call(call)?.ips())
    }

    fn monitor(&self, call: &AgentCall) -> Result<ResourceState, Failure> {
        let settings = Settings::from_call(call)?;
        let host = Host::read_interfaces()?;
        let ips = settings.ips();
        let assigned = host.assigned_addresses(&ips, settings.nic.as_deref())?;
        let fault = run_tracking_checks(call, &host, !assigned.is_empty())?;
        if assigned.is_empty() {
            return Ok(ResourceState::Stopped);
        }
        if let Some(ip) = ips.iter().find(|ip| !assigned.iter().any(|assigned| assigned.ip == **ip))
        {
            return Err(Failure::generic(format!("the virtual IP {ip} is missing from this host")));
        }
        for assigned in &assigned {
            let link = host.link(assigned.link_index)?;
            if let Some(nic) = settings.nic.as_ref().filter(|nic| !link.has_name(nic)) {
                return Err(Failure::generic(format!(
                    "the virtual IP {} is on interface {}, not on {nic}",
                    assigned.ip, link.name
                )));
            }
            if let Some(fault) = link.down_reason() {
                return Err(Failure::generic(fault));
            }
        }
        if !call.is_probe() {
            fault.map_or(Ok(()), Err)?;
            for _ in 0..call.integer_param("arp_count_refresh")?.unwrap_or(0) {
                host.announce(&assigned);
            }
            let held: Vec<_> = assigned.iter().map(|it| (it.ip, it.link_index)).collect();
            // A restart would not remove the other copy, and a failed check must not stop a working address.
            if let Ok(Some(duplicate)) = host.find_duplicate(call, &held) {
                // Clients must not keep the other host's MAC address when that host gives the address up.
                host.announce(&assigned);
                return Ok(ResourceState::Degraded(duplicate));
            }
        }
        Ok(ResourceState::Running)
    }

    fn start(&self, call: &AgentCall) -> Result<(), Failure> {
        let settings = Settings::from_call(call)?;
        let host = Host::read_interfaces()?;
        run_tracking_checks(call, &host, true)?.map_or(Ok(()), Err)?;
        let (ips, nic) = (settings.ips(), settings.nic.as_deref());
        if let Err(failure) = host.add_addresses(call, &settings) {
            host.remove_all(&ips, nic)?;
            return Err(failure);
        }
        host.announce(&host.assigned_addresses(&ips, nic)?);
        if call.integer_param("arp_count")?.unwrap_or(0) > 1 {
            // The address is up and was announced once, so the start succeeds even if this task cannot be spawned.
            let spawned =
                spawn_background_task(self.meta().name, ANNOUNCE_TASK, &[], Stdio::null());
            spawned.unwrap_or_else(|failure| eprintln!("{failure}"));
        }
        Ok(())
    }

    fn stop(&self, call: &AgentCall) -> Result<(), Failure> {
        let (nic, _) = settings::nic_and_label(call);
        let (host, ips) = (Host::read_interfaces()?, settings::addresses_to_remove(call));
        let _filter = drain(call, &host, &ips, nic).unwrap_or_else(|failure| {
            eprintln!(
                "could not drain the connections to the virtual IP; removing the address anyway: \
                 {failure}"
            );
            Vec::new()
        });
        host.remove_all(&ips, nic)
    }

    fn reload_agent(&self, _: &AgentCall) -> Result<(), Failure> {
        // There is nothing to reload: every call reads all parameters, and nothing runs between calls.
        Ok(())
    }

    fn background(&self, task: &str, call: &AgentCall) -> Result<(), Failure> {
        if task != ANNOUNCE_TASK {
            return Err(Failure::unimplemented(task));
        }
        let settings = Settings::from_call(call)?;
        let mut gap = Duration::from_millis(call.integer_param("arp_interval")?.unwrap_or(0));
        for _ in 1..call.integer_param("arp_count")?.unwrap_or(0) {
            sleep(gap);
            gap = gap.saturating_mul(2).min(ANNOUNCE_INTERVAL_MAX);
            // Check each time, because an address that has moved must not be announced from here.
            let host = Host::read_interfaces()?;
            let assigned = host.assigned_addresses(&settings.ips(), settings.nic.as_deref())?;
            if assigned.is_empty() {
                break;
            }
            host.announce(&assigned);
        }
        Ok(())
    }
}

/// Drains the addresses that clients can still reach.
fn drain<'a>(
    call: &'a AgentCall,
    host: &Host,
    ips: &[IpAddr],
    nic: Option<&str>,
) -> Result<Vec<SynFilter<'a>>, Failure> {
    let Some(drain) = Drain::from_call(call)? else { return Ok(Vec::new()) };
    let mut assigned = host.assigned_addresses(ips, nic)?;
    assigned.retain(|assigned| {
        host.link(assigned.link_index).is_ok_and(|link| link.down_reason().is_none())
    });
    if assigned.is_empty() { Ok(Vec::new()) } else { drain.run(call, &assigned) }
}

/// Runs the tracking checks and publishes the score, if configured. Without `track_weight`, returns the first fault,
/// which fails the action on the node that has the address.
fn run_tracking_checks(
    call: &AgentCall,
    host: &Host,
    holds_address: bool,
) -> Result<Option<Failure>, Failure> {
    let scoring = Scoring::from_call(call)?;
    if scoring.is_none() && !holds_address {
        return Ok(None);
    }
    let faults =
        Debounce::from_call(call)?.apply(call, tracking_checks::run_checks(call, &host.links)?);
    if let Some(scoring) = scoring {
        scoring.publish(call, &faults, holds_address);
        if scoring.weight.is_some() {
            faults.iter().for_each(|fault| eprintln!("{}", fault.message));
            return Ok(None);
        }
    }
    Ok(faults.first().map(|fault| Failure::generic(&fault.message)))
}
