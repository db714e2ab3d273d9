//! Detects, from outside the hosts, an exclusive resource that is active on two of them.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use crate::host::Host;

/// The pause between polling rounds.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Whether a host has the resource, given its init's directory in `/proc`.
pub type IsActiveFn = fn(&Path) -> bool;

/// Polls all hosts for two that hold the same resource.
#[derive(Debug)]
pub struct ExclusivityMonitor {
    violations: Arc<Mutex<Vec<String>>>,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

/// The observations of one resource.
struct MonitoredResource {
    name: &'static str,
    is_active: IsActiveFn,
    /// For each host that held it at the last poll, its boot count.
    active_in_boot: Vec<Option<u32>>,
}

impl ExclusivityMonitor {
    /// Starts watching these named resources.
    pub fn start(hosts: &[Arc<Host>], resources: &[(&'static str, IsActiveFn)]) -> Self {
        let hosts = hosts.to_vec();
        let mut monitored: Vec<MonitoredResource> = resources
            .iter()
            .map(|&(name, is_active)| MonitoredResource {
                name,
                is_active,
                active_in_boot: vec![None; hosts.len()],
            })
            .collect();
        let violations = Arc::new(Mutex::new(Vec::new()));
        let stop = Arc::new(AtomicBool::new(false));
        let (sink, stop_flag) = (Arc::clone(&violations), Arc::clone(&stop));
        let thread = std::thread::spawn(move || {
            while !stop_flag.load(Ordering::Relaxed) {
                for index in 0..hosts.len() {
                    let two = monitored
                        .iter_mut()
                        .filter_map(|monitored| monitored.poll_host(&hosts, index));
                    sink.lock().unwrap_or_else(PoisonError::into_inner).extend(two);
                }
                std::thread::sleep(POLL_INTERVAL);
            }
        });
        Self { violations, stop, thread: Some(thread) }
    }

    /// The violations found so far.
    pub fn violations(&self) -> Vec<String> {
        self.violations.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

impl MonitoredResource {
    /// Polls one host. If it held the resource at both polls, it also did while the others were polled.
    fn poll_host(&mut self, hosts: &[Arc<Host>], index: usize) -> Option<String> {
        let host = &hosts[index];
        let boot = host.boot_count();
        let is_active = host.init_proc_dir().is_some_and(|process| (self.is_active)(&process));
        let before = std::mem::replace(&mut self.active_in_boot[index], is_active.then_some(boot));
        if !is_active || before != Some(boot) {
            return None;
        }
        let other = (0..hosts.len())
            .find(|other| *other != index && self.active_in_boot[*other].is_some())?;
        Some(format!("{} and {} hold {} at once", host.name(), hosts[other].name(), self.name))
    }
}

impl Drop for ExclusivityMonitor {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}
