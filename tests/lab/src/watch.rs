//! Detects, from outside the hosts, an exclusive resource that is active on two of them.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use crate::host::Host;

/// The pause between polling rounds.
const STEP: Duration = Duration::from_millis(5);

/// Whether a host has the resource, given its init's directory in `/proc`.
pub type Holds = fn(&Path) -> bool;

/// Polls all hosts for two that hold the same resource.
#[derive(Debug)]
pub struct Watch {
    found: Arc<Mutex<Vec<String>>>,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

/// The observations of one resource.
struct Seen {
    what: &'static str,
    holds: Holds,
    /// For each host that held it at the last poll, its boot count.
    held: Vec<Option<u32>>,
}

impl Watch {
    /// Starts watching these named resources.
    pub fn over(hosts: &[Arc<Host>], things: &[(&'static str, Holds)]) -> Self {
        let hosts = hosts.to_vec();
        let mut seen: Vec<Seen> = things
            .iter()
            .map(|&(what, holds)| Seen { what, holds, held: vec![None; hosts.len()] })
            .collect();
        let found = Arc::new(Mutex::new(Vec::new()));
        let stop = Arc::new(AtomicBool::new(false));
        let (tell, told) = (Arc::clone(&found), Arc::clone(&stop));
        let thread = std::thread::spawn(move || {
            while !told.load(Ordering::Relaxed) {
                for at in 0..hosts.len() {
                    let two = seen.iter_mut().filter_map(|seen| seen.look(&hosts, at));
                    tell.lock().unwrap_or_else(PoisonError::into_inner).extend(two);
                }
                std::thread::sleep(STEP);
            }
        });
        Self { found, stop, thread: Some(thread) }
    }

    /// The violations found so far.
    pub fn found(&self) -> Vec<String> {
        self.found.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

impl Seen {
    /// Polls one host. If it held the resource at both polls, it also did while the others were polled.
    fn look(&mut self, hosts: &[Arc<Host>], at: usize) -> Option<String> {
        let host = &hosts[at];
        let boot = host.boots();
        let holds = host.first_process().is_some_and(|process| (self.holds)(&process));
        let before = std::mem::replace(&mut self.held[at], holds.then_some(boot));
        if !holds || before != Some(boot) {
            return None;
        }
        let other = (0..hosts.len()).find(|other| *other != at && self.held[*other].is_some())?;
        Some(format!("{} and {} hold {} at once", host.name(), hosts[other].name(), self.what))
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}
