//! `ocf:rota:cinder-volume`: runs cinder-volume on one node at a time.
//!
//! A start completes when every backend has sent a heartbeat to the database. A stop completes when no cinder-volume
//! process is left, including any started outside the cluster.

mod config;
mod heartbeats;
mod meta;
mod service;

use std::thread;
use std::time::{Duration, Instant};

use crate::ocf::{Agent, AgentCall, AgentMetadata, Failure, OcfCode, ResourceState};
use heartbeats::FirstHeartbeats;
use service::Service;

/// The `ocf:rota:cinder-volume` resource agent.
pub struct CinderVolume;

/// How long a start waits for the other backends when one has reported.
const OTHER_BACKENDS_TIMEOUT: Duration = Duration::from_secs(30);

/// The interval between heartbeat polls.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

impl Agent for CinderVolume {
    fn meta(&self) -> &'static AgentMetadata {
        &meta::META
    }

    fn validate(&self, call: &AgentCall) -> Result<(), Failure> {
        for name in ["binary", "config"] {
            let path = call.required_param(name)?;
            if !std::path::Path::new(path).exists() {
                return Err(Failure::new(
                    OcfCode::NotInstalled,
                    format!("the file {path} does not exist"),
                ));
            }
        }
        Ok(())
    }

    fn monitor(&self, call: &AgentCall) -> Result<ResourceState, Failure> {
        let service = Service::from_call(call)?;
        match (service.is_running(), service.was_started()) {
            (false, false) => return Ok(ResourceState::Stopped),
            (false, true) => return Err(Failure::generic("cinder-volume exited unexpectedly")),
            (true, _) if !call.is_probe() && service.is_heartbeat_check_due() => {
                service.check_heartbeats()?
            }
            (true, _) => {}
        }
        Ok(ResourceState::Running)
    }

    fn start(&self, call: &AgentCall) -> Result<(), Failure> {
        let service = Service::from_call(call)?;
        if service.is_running()
            && service.query_heartbeats().is_ok_and(|reports| reports.down_backends().is_empty())
        {
            return Ok(());
        }
        // Stop leftover processes first, because they would work on the same volumes.
        service.stop()?;
        let mut heartbeats = FirstHeartbeats::new(service::utc_timestamp()?);
        let mut child = service.start()?;
        let (mut first_heartbeat, mut reason) = (None, None);
        loop {
            if let Ok(Some(status)) = child.try_wait() {
                let log = call.required_param("log")?;
                return Err(Failure::generic(format!(
                    "cinder-volume exited ({status}): see {log}"
                )));
            }
            match service.query_heartbeats() {
                Ok(reports) => {
                    let missing = heartbeats.record_and_find_missing(&reports);
                    if missing.is_empty() {
                        return service.record_heartbeat_check();
                    }
                    let why = format!("no heartbeat from {}", missing.join(", "));
                    // One unreachable storage system must not keep the others from being served.
                    if missing.len() < reports.count()
                        && first_heartbeat.get_or_insert_with(Instant::now).elapsed()
                            >= OTHER_BACKENDS_TIMEOUT
                    {
                        eprintln!("{why}");
                        return service.record_heartbeat_check();
                    }
                    reason = Some(why);
                }
                // Keep the earlier reason: a query that the timeout cut short says nothing about the service.
                Err(_) if reason.is_some() && call.time_left().is_zero() => {}
                Err(failure) => reason = Some(failure.reason),
            }
            if call.time_left() <= POLL_INTERVAL {
                let reason = reason.unwrap_or_default();
                return Err(Failure::generic(format!("cinder-volume is not ready: {reason}")));
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    fn stop(&self, call: &AgentCall) -> Result<(), Failure> {
        Service::from_call(call)?.stop()
    }
}
