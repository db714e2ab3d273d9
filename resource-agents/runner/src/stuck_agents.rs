//! Tracks killed agents that remain blocked in the kernel.
//!
//! A `mount` on a dead storage path cannot be killed. It may complete when the path returns, long after a stop found
//! nothing mounted and another node took over the disk. While such a process exists, the resource is never reported as
//! stopped, even after a daemon restart.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use nix::unistd::Pid;
use rota_instance::OcfCode;
use rota_types::Text;

use crate::child::is_group_alive;
use crate::outcome::Outcome;
use crate::request::{Action, Request};

/// The polling interval for blocked processes.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The process groups, by resource.
type GroupsByResource = BTreeMap<Text, Vec<i32>>;

/// The blocked process groups on this host.
#[derive(Debug, Default)]
pub(crate) struct StuckAgents {
    process_groups: Mutex<GroupsByResource>,
    /// The file that preserves the list of blocked process groups across daemon restarts.
    file: Option<PathBuf>,
}

impl StuckAgents {
    /// Loads the groups that an earlier daemon recorded in the journal directory.
    pub(crate) fn open(dir: Option<&Path>) -> Self {
        let file = dir.map(|dir| dir.join("hanging"));
        let saved = file.as_ref().and_then(|file| std::fs::read(file).ok());
        let by_resource =
            saved.and_then(|text| serde_json::from_slice(&text).ok()).unwrap_or_default();
        Self { process_groups: Mutex::new(by_resource), file }
    }

    /// Records a blocked group if its action could still activate the resource.
    pub(crate) fn record_if_activating(&self, resource: &Text, action: Action, group: Option<Pid>) {
        let activates = matches!(
            action,
            Action::Start | Action::Promote | Action::MigrateFrom | Action::Reload
        );
        if let Some(group) = group.filter(|_| activates) {
            self.record_group(resource, group);
        }
    }

    /// Records a group that survived SIGKILL.
    pub(crate) fn record_group(&self, resource: &Text, group: Pid) {
        let mut by_resource = self.process_groups.lock().unwrap_or_else(PoisonError::into_inner);
        by_resource.entry(resource.clone()).or_default().push(group.as_raw());
        self.save(&by_resource);
    }

    /// After a stop or demote, waits until blocked processes exit or the action times out. A dead storage path may
    /// return within seconds, and a failed stop causes fencing.
    pub(crate) async fn wait_until_exited(
        &self,
        request: &Request,
        outcome: &Outcome,
        started_at: Instant,
    ) {
        let is_stop = matches!(request.action, Action::Stop | Action::Demote);
        let is_stuck = || {
            let by_resource = self.process_groups.lock().unwrap_or_else(PoisonError::into_inner);
            let groups = by_resource.get(&request.resource);
            groups.is_some_and(|groups| {
                groups.iter().any(|group| is_group_alive(Pid::from_raw(*group)))
            })
        };
        while is_stop
            && outcome.ocf_code() == OcfCode::Success
            && started_at.elapsed() < request.timeout
            && is_stuck()
        {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Turns a successful stop or demote, or a "not running" result, into a failure while the resource has a blocked
    /// process.
    pub(crate) fn fail_if_stuck(
        &self,
        resource: &Text,
        action: Action,
        outcome: Outcome,
    ) -> Outcome {
        let is_down = match action.canonical() {
            Action::Stop | Action::Demote => outcome.ocf_code() == OcfCode::Success,
            Action::Monitor => outcome.ocf_code() == OcfCode::NotRunning,
            _ => false,
        };
        if !is_down {
            return outcome;
        }
        let mut by_resource = self.process_groups.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(groups) = by_resource.get_mut(resource) else { return outcome };
        groups.retain(|group| is_group_alive(Pid::from_raw(*group)));
        let Some(group) = groups.first().copied() else {
            by_resource.remove(resource);
            self.save(&by_resource);
            return outcome;
        };
        let exit_reason = format!(
            "the killed agent hangs in the kernel (process group {group}) and may still take effect"
        );
        Outcome { code: OcfCode::Error.into(), exit_reason, ..outcome }
    }

    /// Saves the groups. If that fails, they remain in memory.
    fn save(&self, by_resource: &GroupsByResource) {
        let Some(file) = &self.file else { return };
        let written = serde_json::to_vec(by_resource)
            .map_err(std::io::Error::from)
            .and_then(|text| std::fs::write(file, text));
        if let Err(error) = written {
            tracing::warn!(%error, "a resource agent hangs in the kernel, and Rota could not record that on disk. After a restart of the \
             daemon, another operation on that resource could run at the same time");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::CommandExt as _;
    use std::process::Command;
    use std::time::Duration;

    use super::*;
    use crate::outcome::Status;

    #[test]
    fn stop_fails_while_a_killed_start_is_still_blocked() {
        let dir = tempfile::tempdir().unwrap();
        let mut hanging = Command::new("sleep").arg("60").process_group(0).spawn().unwrap();
        let group = Pid::from_raw(i32::try_from(hanging.id()).unwrap());
        StuckAgents::open(Some(dir.path())).record_if_activating(
            &"data".into(),
            Action::Start,
            Some(group),
        );
        // The record survives a daemon restart.
        let stuck_agents = StuckAgents::open(Some(dir.path()));
        let ended = |code| Outcome::new(code, Status::Done, String::new());
        let judge = |action, code| stuck_agents.fail_if_stuck(&"data".into(), action, ended(code));
        let stop_outcome = judge(Action::Stop, OcfCode::Success);
        assert_eq!(stop_outcome.ocf_code(), OcfCode::Error);
        assert!(
            stop_outcome.exit_reason.contains("hangs in the kernel"),
            "{}",
            stop_outcome.exit_reason
        );
        assert_eq!(judge(Action::Monitor, OcfCode::Success).ocf_code(), OcfCode::Success);
        assert_eq!(judge(Action::Monitor, OcfCode::NotRunning).ocf_code(), OcfCode::Error);
        assert_eq!(judge(Action::Status, OcfCode::NotRunning).ocf_code(), OcfCode::Error);
        // The process is left unreaped, because a zombie must not count.
        hanging.kill().unwrap();
        std::thread::sleep(Duration::from_millis(200));
        assert_eq!(judge(Action::Stop, OcfCode::Success).ocf_code(), OcfCode::Success);
        assert_eq!(judge(Action::Monitor, OcfCode::NotRunning).ocf_code(), OcfCode::NotRunning);
        hanging.wait().unwrap();
    }
}
