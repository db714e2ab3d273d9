//! Agents that were killed and hang in the kernel all the same.
//!
//! A `mount` that waits for a dead path to its disk cannot be ended. It may go on when the path is back,
//! minutes after a stop found nothing mounted and said "stopped"; by then another node uses the disk. So
//! nothing of that resource has stopped here while such a process lives, whoever looks and whichever
//! daemon asks.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use nix::unistd::Pid;
use rota_ids::Text;

use crate::child::is_alive;
use crate::outcome::{OcfCode, Outcome};
use crate::request::{Action, Request};

/// How often is looked whether something still hangs.
const LOOK_AGAIN: Duration = Duration::from_millis(100);

/// The process groups, by resource.
type Groups = BTreeMap<Text, Vec<i32>>;

/// What hangs on this host.
#[derive(Debug, Default)]
pub(crate) struct Stuck {
    known: Mutex<Groups>,
    /// Where the next daemon of this boot finds it.
    file: Option<PathBuf>,
}

impl Stuck {
    /// Takes over what an earlier daemon has noted beside its journal.
    pub(crate) fn open(dir: Option<&Path>) -> Self {
        let file = dir.map(|dir| dir.join("hanging"));
        let noted = file.as_ref().and_then(|file| std::fs::read(file).ok());
        let known = noted.and_then(|text| serde_json::from_slice(&text).ok()).unwrap_or_default();
        Self { known: Mutex::new(known), file }
    }

    /// Remembers what an action left hanging, if that may yet bring the resource up.
    pub(crate) fn note(&self, resource: &Text, action: Action, group: Option<Pid>) {
        let brings_up = matches!(
            action,
            Action::Start | Action::Promote | Action::MigrateFrom | Action::Reload
        );
        if let Some(group) = group.filter(|_| brings_up) {
            self.hangs(resource, group);
        }
    }

    /// This group of a resource lives on, though it was killed.
    pub(crate) fn hangs(&self, resource: &Text, group: Pid) {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        known.entry(resource.clone()).or_default().push(group.as_raw());
        self.write(&known);
    }

    /// Waits for what hangs, as long as a stop has time: a dead path may be back in seconds, and who cannot
    /// stop is fenced.
    pub(crate) async fn outlast(&self, request: &Request, outcome: &Outcome, began: Instant) {
        let is_stop = matches!(request.action, Action::Stop | Action::Demote);
        let hangs = || {
            let known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
            let groups = known.get(&request.resource);
            groups.is_some_and(|groups| groups.iter().any(|group| is_alive(Pid::from_raw(*group))))
        };
        while is_stop && outcome.code == OcfCode::Ok && began.elapsed() < request.timeout && hangs()
        {
            tokio::time::sleep(LOOK_AGAIN).await;
        }
    }

    /// What it is worth that something was stopped, or was not found, while something hangs.
    pub(crate) fn judge(&self, resource: &Text, action: Action, outcome: Outcome) -> Outcome {
        let is_down = match action {
            Action::Stop | Action::Demote => outcome.code == OcfCode::Ok,
            Action::Monitor => outcome.code == OcfCode::NotRunning,
            _ => false,
        };
        if !is_down {
            return outcome;
        }
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(groups) = known.get_mut(resource) else { return outcome };
        groups.retain(|group| is_alive(Pid::from_raw(*group)));
        let Some(group) = groups.first().copied() else {
            known.remove(resource);
            self.write(&known);
            return outcome;
        };
        let exit_reason = format!(
            "the killed agent hangs in the kernel (process group {group}) and may still take effect"
        );
        Outcome { code: OcfCode::UnknownError, exit_reason, ..outcome }
    }

    /// Without room below /run this daemon still knows it.
    fn write(&self, known: &Groups) {
        let Some(file) = &self.file else { return };
        let written = serde_json::to_vec(known)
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
    fn nothing_has_stopped_while_a_start_hangs() {
        let dir = tempfile::tempdir().unwrap();
        let mut hanging = Command::new("sleep").arg("60").process_group(0).spawn().unwrap();
        let group = Pid::from_raw(i32::try_from(hanging.id()).unwrap());
        Stuck::open(Some(dir.path())).note(&"data".into(), Action::Start, Some(group));
        // The next daemon knows it, too.
        let stuck = Stuck::open(Some(dir.path()));
        let ended = |code| Outcome::unstarted(code, Status::Done, String::new());
        let judge = |action, code| stuck.judge(&"data".into(), action, ended(code));
        let told = judge(Action::Stop, OcfCode::Ok);
        assert_eq!(told.code, OcfCode::UnknownError);
        assert!(told.exit_reason.contains("hangs in the kernel"), "{}", told.exit_reason);
        assert_eq!(judge(Action::Monitor, OcfCode::Ok).code, OcfCode::Ok);
        assert_eq!(judge(Action::Monitor, OcfCode::NotRunning).code, OcfCode::UnknownError);
        // Not waited for: what has ended does nothing any more.
        hanging.kill().unwrap();
        std::thread::sleep(Duration::from_millis(200));
        assert_eq!(judge(Action::Stop, OcfCode::Ok).code, OcfCode::Ok);
        assert_eq!(judge(Action::Monitor, OcfCode::NotRunning).code, OcfCode::NotRunning);
        hanging.wait().unwrap();
    }
}
