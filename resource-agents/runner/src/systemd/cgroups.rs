//! Detects processes that survive the stop of their unit.
//!
//! systemd gives up on processes that survive SIGKILL, marks the unit as failed and forgets its control group. A
//! process blocked on a dead disk resumes writing when the disk returns, while the service runs elsewhere.

use std::path::{Path, PathBuf};

use nix::unistd::{Pid, getpgid};
use tokio::time::{Instant, sleep};

use super::state::{property_value, split_units};
use crate::limits::{KILL_POLL, KILL_WAIT};
use crate::request::Request;
use crate::stuck_agents::StuckAgents;

/// The control groups of the units being stopped.
#[derive(Default)]
pub(super) struct UnitCgroups(Vec<PathBuf>);

impl UnitCgroups {
    /// Adds a unit's control group, unless it has none or its `KillMode` deliberately leaves processes running.
    pub(super) fn add(&mut self, cgroups: &Path, properties: &str) {
        let kills_all =
            matches!(property_value(properties, "KillMode"), Some("control-group" | "mixed"));
        let group =
            property_value(properties, "ControlGroup").filter(|_| kills_all).unwrap_or_default();
        let group = group.trim_start_matches('/');
        if group.is_empty() {
            return;
        }
        // With cgroup v1, systemd has its own hierarchy.
        let candidates = [cgroups.join(group), cgroups.join("systemd").join(group)];
        self.0.extend(candidates.into_iter().find(|cgroup| cgroup.is_dir()));
    }

    /// Records a process that remains after systemd's stop timed out.
    pub(super) async fn record_surviving_process(
        &self,
        properties: &str,
        request: &Request,
        stuck: &StuckAgents,
    ) {
        if !split_units(properties).any(|unit| property_value(unit, "Result") == Some("timeout")) {
            return;
        }
        let deadline = Instant::now() + KILL_WAIT;
        while let Some(group) = self.0.iter().find_map(|cgroup| find_process_group(cgroup)) {
            if Instant::now() >= deadline {
                return stuck.record_group(&request.resource, group);
            }
            sleep(KILL_POLL).await;
        }
    }
}

/// The process group of any process in this control group or its descendants.
fn find_process_group(cgroup: &Path) -> Option<Pid> {
    let here = std::fs::read_to_string(cgroup.join("cgroup.procs")).unwrap_or_default();
    let group = here.lines().find_map(|pid| {
        let pid = pid.parse().ok().filter(|pid| *pid > 0)?;
        getpgid(Some(Pid::from_raw(pid))).ok()
    });
    let below = || std::fs::read_dir(cgroup).into_iter().flatten().flatten();
    group.or_else(|| {
        let mut candidates = below().map(|entry| entry.path()).filter(|path| path.is_dir());
        candidates.find_map(|cgroup| find_process_group(&cgroup))
    })
}
