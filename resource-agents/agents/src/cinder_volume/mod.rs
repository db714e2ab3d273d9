//! `ocf:rota:cinder-volume`: runs cinder-volume on one node at a time.
//!
//! A start completes when every backend has sent a heartbeat to the database. A stop completes when no cinder-volume
//! process is left, including any started outside the cluster.

mod config;
mod meta;
mod report;
mod service;

use std::thread;
use std::time::{Duration, Instant};

use crate::ocf::{Agent, Call, Failure, Meta, OcfCode, State};
use report::FirstHeartbeats;
use service::Service;

/// The agent.
pub struct CinderVolume;

/// How long a start waits for the other backends when one has reported.
const OTHERS: Duration = Duration::from_secs(30);

/// The interval between heartbeat polls, each of which costs seconds of CPU time.
const LOOK: Duration = Duration::from_secs(2);

impl Agent for CinderVolume {
    fn meta(&self) -> &'static Meta {
        &meta::META
    }

    fn validate(&self, call: &Call) -> Result<(), Failure> {
        for name in ["binary", "config"] {
            let path = call.needed(name)?;
            if !std::path::Path::new(path).exists() {
                return Err(Failure::new(
                    OcfCode::NotInstalled,
                    format!("the file {path} does not exist"),
                ));
            }
        }
        Ok(())
    }

    fn monitor(&self, call: &Call) -> Result<State, Failure> {
        let service = Service::of(call)?;
        match (service.runs(), service.was_started()) {
            (false, false) => return Ok(State::Stopped),
            (false, true) => return Err(Failure::generic("cinder-volume exited unexpectedly")),
            (true, _) if !call.is_probe() && service.is_look_due() => service.check_reports()?,
            (true, _) => {}
        }
        Ok(State::Running)
    }

    fn start(&self, call: &Call) -> Result<(), Failure> {
        let service = Service::of(call)?;
        if service.runs() && service.reports().is_ok_and(|reports| reports.down().is_empty()) {
            return Ok(());
        }
        // Leftover processes would work on the same volumes.
        service.stop()?;
        let mut heartbeats = FirstHeartbeats::since(service::now()?);
        let mut child = service.start()?;
        let (mut first_heartbeat, mut reason) = (None, None);
        loop {
            if let Ok(Some(how)) = child.try_wait() {
                let log = call.needed("log")?;
                return Err(Failure::generic(format!("cinder-volume exited ({how}): see {log}")));
            }
            match service.reports() {
                Ok(reports) => {
                    let missing = heartbeats.missing(&reports);
                    if missing.is_empty() {
                        return service.note_look();
                    }
                    let why = format!("no heartbeat from {}", missing.join(", "));
                    // One unreachable storage system must not keep the others from being served.
                    if missing.len() < reports.count()
                        && first_heartbeat.get_or_insert_with(Instant::now).elapsed() >= OTHERS
                    {
                        eprintln!("{why}");
                        return service.note_look();
                    }
                    reason = Some(why);
                }
                // A poll that the timeout has cut short says nothing about the service.
                Err(_) if reason.is_some() && call.time_left().is_zero() => {}
                Err(failure) => reason = Some(failure.reason),
            }
            if call.time_left() <= LOOK {
                let reason = reason.unwrap_or_default();
                return Err(Failure::generic(format!("cinder-volume is not ready: {reason}")));
            }
            thread::sleep(LOOK);
        }
    }

    fn stop(&self, call: &Call) -> Result<(), Failure> {
        Service::of(call)?.stop()
    }
}
