//! Detects processes that survive the stop of their unit.
//!
//! systemd gives up on processes that survive SIGKILL, marks the unit as failed and forgets its control group. A
//! process blocked on a dead disk resumes writing when the disk returns, while the service runs elsewhere.

use std::path::{Path, PathBuf};
use std::time::Duration;

use nix::time::{ClockId, clock_gettime};
use nix::unistd::{Pid, getpgid};

use super::state::{event_time, nonzero_property, property_value};
use crate::recovery::monotonic_now;

/// The unit of times in `/proc` (`USER_HZ`), in milliseconds.
const TICK_MILLIS: u64 = 10;

/// Newer versions of systemd take the start time just before they create the process.
const SPAWN_MARGIN: Duration = Duration::from_secs(1);

/// Describes the unit's last main process if it is still running, in any control group.
pub(super) fn surviving_main_process(properties: &str) -> Option<String> {
    let is_reaped = nonzero_property(properties, "ExecMainCode").is_some();
    let pid = nonzero_property(properties, "ExecMainPID").filter(|_| !is_reaped)?;
    let stat = std::fs::read(format!("/proc/{pid}/stat")).ok()?;
    let stat = String::from_utf8_lossy(&stat);
    // Fields 3, 20 and 22 of proc_pid_stat(5).
    let fields: Vec<&str> = stat.rsplit_once(") ")?.1.split(' ').collect();
    let (state, threads, ticks) = (*fields.first()?, *fields.get(17)?, fields.get(19)?);
    let has_exited = matches!(state, "Z" | "X") && matches!(threads, "0" | "1");
    // The clock of `/proc` includes the time in suspend, and systemd's does not.
    let uptime = Duration::from(clock_gettime(ClockId::CLOCK_BOOTTIME).ok()?);
    let suspended = uptime.saturating_sub(monotonic_now());
    let created_at = Duration::from_millis(ticks.parse::<u64>().ok()? * TICK_MILLIS);
    let is_pid_reused =
        created_at > event_time(properties, "ExecMainStart")? + suspended + SPAWN_MARGIN;
    let unit = property_value(properties, "Id")?;
    (!has_exited && !is_pid_reused).then(|| {
        format!("the main process of {unit} (PID {pid}) is still running after the unit's stop")
    })
}

/// The directory of a unit's control group, if it has one.
pub(super) fn cgroup_dir(cgroups: &Path, properties: &str) -> Option<PathBuf> {
    let group = property_value(properties, "ControlGroup")?.trim_start_matches('/');
    // With cgroup v1, systemd has its own hierarchy.
    let candidates = [cgroups.join(group), cgroups.join("systemd").join(group)];
    candidates.into_iter().find(|cgroup| !group.is_empty() && cgroup.is_dir())
}

/// The process group of any process in this control group or its descendants.
pub(super) fn find_process_group(cgroup: &Path) -> Option<Pid> {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reused_pid_is_not_the_main_process() {
        let survives = |started_at: u128| {
            let unit = format!("Id=web.service\nExecMainPID={}", std::process::id());
            surviving_main_process(&format!("{unit}\nExecMainStartTimestampMonotonic={started_at}"))
                .is_some()
        };
        assert!(survives(monotonic_now().as_micros()));
        assert!(!survives(1));
    }
}
