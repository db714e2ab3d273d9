//! Runs alert agents. Each recipient has its own queue, so a hanging agent delays no other.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::future::pending;
use std::os::unix::process::ExitStatusExt;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use jiff::Zoned;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::{Pid, User, geteuid};
use rota_eyes::alert::{Target, variables};
use rota_eyes::happening::Happening;
use rota_ids::Text;
use tokio::io::AsyncReadExt;
use tokio::process::{Child, ChildStderr, Command};
use tokio::runtime::Handle;
use tokio::sync::Semaphore;

use crate::health::Health;
use crate::limits::{CALLS_AT_ONCE, CALLS_WAITING_MAX, LAST_WORDS, WORDS_BYTES_MAX};
use crate::metrics::Counters;
use crate::timestamp;

/// The users for alert agents if the daemon is root. "Pacemaker Explained" specifies the first, which may not exist.
const USERS: [&str; 2] = ["hacluster", "nobody"];

/// Calls alert agents.
pub struct Caller {
    health: Arc<Health>,
    runtime: Handle,
    /// The base environment of all agents.
    environment: BTreeMap<String, String>,
    /// The version passed to agents.
    version: &'static str,
    user: Option<User>,
    /// Counts the calls ("node_sequence").
    sequence: u64,
    lanes: BTreeMap<(Text, Text), Lane>,
    counters: Arc<Counters>,
}

/// The calls for one recipient of an alert.
#[derive(Clone)]
struct Lane {
    /// Limits the calls that are queued or running.
    places: Arc<Semaphore>,
    running: Arc<Semaphore>,
    dropped: Arc<AtomicU64>,
}

impl Lane {
    fn new() -> Self {
        Self {
            places: Arc::new(Semaphore::new(CALLS_WAITING_MAX)),
            running: Arc::new(Semaphore::new(CALLS_AT_ONCE)),
            dropped: Arc::default(),
        }
    }
}

impl Caller {
    /// A caller that runs its agents on this runtime.
    pub fn new(
        runtime: Handle,
        environment: BTreeMap<String, String>,
        version: &'static str,
        counters: Arc<Counters>,
        health: Health,
    ) -> Self {
        let find = |name| User::from_name(name).ok().flatten();
        let user = if geteuid().is_root() { USERS.into_iter().find_map(find) } else { None };
        let (lanes, health) = (BTreeMap::new(), Arc::new(health));
        Self { health, runtime, environment, version, user, sequence: 0, lanes, counters }
    }

    /// Queues a call of an agent, without waiting for it.
    pub fn call(&mut self, target: &Target, happening: &Happening, at: &Zoned) {
        self.sequence += 1;
        let whose = (target.alert.clone(), target.recipient.clone());
        let lane = self.lanes.entry(whose).or_insert_with(Lane::new).clone();
        let Ok(place) = Arc::clone(&lane.places).try_acquire_owned() else {
            if lane.dropped.fetch_add(1, Ordering::Relaxed) == 0 {
                tracing::warn!(
                    alert = %target.alert, recipient = %target.recipient,
                    "the alert agent is too slow: {CALLS_WAITING_MAX} calls are queued, \
                         and further ones are dropped"
                );
            }
            self.counters.alert(&target.alert, "dropped");
            return;
        };
        let command = self.command(target, happening, at);
        let (alert, timeout) = (target.alert.clone(), target.timeout);
        let (counters, health) = (Arc::clone(&self.counters), Arc::clone(&self.health));
        let target = target.clone();
        self.runtime.spawn(async move {
            // Never closed.
            let _turn = lane.running.acquire().await;
            let ended = run(command, timeout).await;
            drop(place);
            let left_out = lane.dropped.swap(0, Ordering::Relaxed);
            if left_out > 0 {
                tracing::warn!(%alert, left_out, "calls were dropped");
            }
            counters.alert(&alert, if ended.is_ok() { "ok" } else { "failed" });
            health.ended(&target, ended.as_ref().err().map(|failed| failed.how.as_str()));
            if let Err(Failed { how, said }) = ended {
                let colon = if said.is_empty() { "" } else { ": " };
                tracing::warn!(%alert, "the alert agent failed: {how}{colon}{said}");
            }
        });
    }

    fn command(&self, target: &Target, happening: &Happening, at: &Zoned) -> Command {
        let mut command = Command::new(target.path.as_str());
        command.env_clear().envs(&self.environment);
        let is_name = |name: &str| !name.is_empty() && !name.contains(['=', '\0']);
        let settings = target.settings.iter().filter(|(name, _)| is_name(name));
        command.envs(settings.map(|(name, value)| (name.as_str(), value.as_str())));
        let mut all = variables(happening);
        let time = at.timestamp();
        all.extend([
            ("recipient", target.recipient.to_string()),
            ("version", self.version.to_owned()),
            ("node_sequence", self.sequence.to_string()),
            ("timestamp", timestamp::written(at, &target.timestamp_format)),
            ("timestamp_epoch", time.as_second().to_string()),
            ("timestamp_usec", (time.subsec_nanosecond() / 1_000).to_string()),
        ]);
        for (name, value) in &all {
            command.env(format!("CRM_alert_{name}"), value);
            // For scripts written for ocf:pacemaker:ClusterMon.
            command.env(format!("CRM_notify_{name}"), value);
        }
        if let Some(user) = &self.user {
            command.uid(user.uid.as_raw()).gid(user.gid.as_raw());
        }
        command.current_dir("/").process_group(0).kill_on_drop(true);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
        command
    }
}

/// The failure of an agent.
struct Failed {
    how: String,
    /// Its error output. Only for the daemon log, because it may contain a secret such as a webhook URL.
    said: String,
}

/// Runs an agent, and ends it with all its children if it takes too long.
async fn run(mut command: Command, timeout: Duration) -> Result<(), Failed> {
    let unrun = |error| Failed {
        how: format!("could not run the alert agent: {error}"),
        said: String::new(),
    };
    let mut child = command.spawn().map_err(unrun)?;
    let group = child.id().and_then(|id| i32::try_from(id).ok()).map(Pid::from_raw);
    let (mut stderr, mut words) = (child.stderr.take(), Vec::new());
    let ended = tokio::select! {
        ended = tokio::time::timeout(timeout, child.wait()) => ended,
        never = async { listen(&mut stderr, &mut words).await; pending::<Infallible>().await } => {
            match never {}
        }
    };
    let how = match ended {
        Ok(Ok(status)) if status.success() => return Ok(()),
        Ok(Ok(status)) => match status.signal() {
            Some(signal) => format!("signal {signal}"),
            None => format!("exit code {}", status.code().unwrap_or_default()),
        },
        Ok(Err(error)) => error.to_string(),
        Err(_) => {
            end(&mut child, group).await;
            format!("the alert agent timed out after {} s", timeout.as_secs())
        }
    };
    // Children of it may hold its output open for ever.
    let _ = tokio::time::timeout(LAST_WORDS, listen(&mut stderr, &mut words)).await;
    let said = String::from_utf8_lossy(&words).trim().replace('\n', "; ");
    Err(Failed { how, said })
}

async fn end(child: &mut Child, group: Option<Pid>) {
    if let Some(group) = group {
        // It may have ended just now.
        let _ = killpg(group, Signal::SIGKILL);
    }
    let _ = child.wait().await;
}

/// Keeps the start of an agent's error output, and drains the rest so that the agent does not block.
async fn listen(stderr: &mut Option<ChildStderr>, words: &mut Vec<u8>) {
    let Some(stderr) = stderr else { return };
    let mut piece = [0; 1_024];
    while let Ok(length) = stderr.read(&mut piece).await
        && length > 0
    {
        let room = WORDS_BYTES_MAX.saturating_sub(words.len());
        words.extend_from_slice(&piece[..length.min(room)]);
    }
}
