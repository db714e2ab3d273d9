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
use rota_cib::secret::{SecretReference, Secrets, redact_recipient};
use rota_events::alert::{AlertTarget, alert_variables};
use rota_events::cluster_event::ClusterEvent;
use rota_runner::SecretStore;
use rota_types::Text;
use tokio::io::AsyncReadExt;
use tokio::process::{Child, ChildStderr, Command};
use tokio::runtime::Handle;
use tokio::sync::Semaphore;

use crate::alert_health::AlertHealth;
use crate::limits::{
    CONCURRENT_ALERTS_MAX, QUEUED_ALERTS_MAX, STDERR_BYTES_MAX, STDERR_DRAIN_TIMEOUT,
};
use crate::metrics::Counters;
use crate::timestamp;

/// The users for alert agents if the daemon is root. "Pacemaker Explained" specifies the first, which may not exist.
const AGENT_USERS: [&str; 2] = ["hacluster", "nobody"];

/// Calls alert agents.
pub struct AlertDispatcher {
    health: Arc<AlertHealth>,
    runtime: Handle,
    /// The base environment of all agents.
    environment: BTreeMap<String, String>,
    /// The version passed to agents.
    version: &'static str,
    user: Option<User>,
    /// The number of alert agent calls so far, passed to agents as `CRM_alert_node_sequence`.
    sequence: u64,
    queues: BTreeMap<(Text, Text), RecipientQueue>,
    counters: Arc<Counters>,
}

/// The calls for one recipient of an alert.
#[derive(Clone)]
struct RecipientQueue {
    /// Limits the calls that are queued or running.
    queue_permits: Arc<Semaphore>,
    run_permits: Arc<Semaphore>,
    dropped_calls: Arc<AtomicU64>,
}

impl RecipientQueue {
    fn new() -> Self {
        Self {
            queue_permits: Arc::new(Semaphore::new(QUEUED_ALERTS_MAX)),
            run_permits: Arc::new(Semaphore::new(CONCURRENT_ALERTS_MAX)),
            dropped_calls: Arc::default(),
        }
    }
}

impl AlertDispatcher {
    /// Creates a dispatcher that runs alert agents on `runtime`.
    pub fn new(
        runtime: Handle,
        environment: BTreeMap<String, String>,
        version: &'static str,
        counters: Arc<Counters>,
        health: AlertHealth,
    ) -> Self {
        let find = |name| User::from_name(name).ok().flatten();
        let user = if geteuid().is_root() { AGENT_USERS.into_iter().find_map(find) } else { None };
        let (queues, health) = (BTreeMap::new(), Arc::new(health));
        Self { health, runtime, environment, version, user, sequence: 0, queues, counters }
    }

    /// Queues a call of an agent, without waiting for it.
    pub fn dispatch(&mut self, target: &AlertTarget, event: &ClusterEvent, at: &Zoned) {
        self.sequence += 1;
        let queue_key = (target.alert.clone(), target.recipient.clone());
        let queue = self.queues.entry(queue_key).or_insert_with(RecipientQueue::new).clone();
        let Ok(permit) = Arc::clone(&queue.queue_permits).try_acquire_owned() else {
            if queue.dropped_calls.fetch_add(1, Ordering::Relaxed) == 0 {
                tracing::warn!(
                    alert = %target.alert, recipient = redact_recipient(&target.recipient),
                    "the alert agent is too slow: {QUEUED_ALERTS_MAX} calls are queued, \
                         and further ones are dropped"
                );
            }
            self.counters.count_alert(&target.alert, "dropped");
            return;
        };
        let mut command = self.build_command(target, event, at);
        let (alert, timeout) = (target.alert.clone(), target.timeout);
        let (counters, health) = (Arc::clone(&self.counters), Arc::clone(&self.health));
        let target = target.clone();
        self.runtime.spawn(async move {
            // Acquiring cannot fail, because the semaphore is never closed.
            let _run_permit = queue.run_permits.acquire().await;
            let mut secrets = Secrets::default();
            let result = match add_secrets(&mut command, target.clone()).await {
                Ok(added) => {
                    secrets = added;
                    run_agent(command, timeout).await
                }
                Err(reason) => Err(AgentFailure { reason, stderr: String::new() }),
            };
            drop(permit);
            let left_out = queue.dropped_calls.swap(0, Ordering::Relaxed);
            if left_out > 0 {
                tracing::warn!(%alert, left_out, "calls were dropped");
            }
            counters.count_alert(&alert, if result.is_ok() { "ok" } else { "failed" });
            health
                .record_result(&target, result.as_ref().err().map(|failed| failed.reason.as_str()));
            if let Err(AgentFailure { reason, stderr }) = result {
                let stderr = secrets.redact(&stderr);
                let colon = if stderr.is_empty() { "" } else { ": " };
                tracing::warn!(%alert, "the alert agent failed: {reason}{colon}{stderr}");
            }
        });
    }

    fn build_command(&self, target: &AlertTarget, event: &ClusterEvent, at: &Zoned) -> Command {
        let mut command = Command::new(target.path.as_str());
        command.env_clear().envs(&self.environment);
        let settings = target.settings.iter().filter(|(name, _)| is_variable_name(name));
        command.envs(settings.map(|(name, value)| (name.as_str(), value.as_str())));
        let mut all = alert_variables(event);
        let time = at.timestamp();
        all.extend([
            ("recipient", target.recipient.to_string()),
            ("version", self.version.to_owned()),
            ("node_sequence", self.sequence.to_string()),
            ("timestamp", timestamp::format_timestamp(at, &target.timestamp_format)),
            ("timestamp_epoch", time.as_second().to_string()),
            ("timestamp_usec", (time.subsec_nanosecond() / 1_000).to_string()),
        ]);
        for (name, value) in &all {
            command.env(format!("CRM_alert_{name}"), value);
            // Also set `CRM_notify_*`, for scripts written for ocf:pacemaker:ClusterMon.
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

fn is_variable_name(name: &str) -> bool {
    !name.is_empty() && !name.contains(['=', '\0'])
}

/// Replaces the references in the agent's recipient and settings, and returns all their secrets.
async fn add_secrets(command: &mut Command, mut target: AlertTarget) -> Result<Secrets, String> {
    let mut secrets = Secrets::from_iter(target.settings.iter().cloned());
    secrets.add_recipient(&target.recipient);
    let recipient = ["CRM_alert_recipient", "CRM_notify_recipient"];
    target.settings.extend(recipient.map(|name| (name.into(), target.recipient.clone())));
    target
        .settings
        .retain(|(name, it)| is_variable_name(name) && SecretReference::parse(it).is_some());
    if target.settings.is_empty() {
        return Ok(secrets);
    }
    let read = tokio::task::spawn_blocking(move || {
        let pairs = target.settings.iter_mut().map(|(name, value)| (&*name, value));
        let result = SecretStore::default().resolve(&target.alert, pairs, &mut secrets);
        result.map(|()| (target.settings, secrets)).map_err(|error| error.to_string())
    });
    let (variables, secrets) = read.await.map_err(|error| error.to_string())??;
    command.envs(variables.iter().map(|(name, value)| (name.as_str(), value.as_str())));
    Ok(secrets)
}

/// The failure of an agent.
struct AgentFailure {
    reason: String,
    /// The agent's stderr. It goes only to the daemon log, after redaction.
    stderr: String,
}

/// Runs an agent, and ends it with all its children if it takes too long.
async fn run_agent(mut command: Command, timeout: Duration) -> Result<(), AgentFailure> {
    let spawn_failure = |error| AgentFailure {
        reason: format!("could not run the alert agent: {error}"),
        stderr: String::new(),
    };
    // Starting a program waits for its disk, and this runtime also carries the peer messages.
    let spawned = tokio::task::spawn_blocking(move || command.spawn()).await;
    let mut child = spawned.unwrap_or_else(|error| Err(error.into())).map_err(spawn_failure)?;
    let group = child.id().and_then(|id| i32::try_from(id).ok()).map(Pid::from_raw);
    let (mut stderr, mut output) = (child.stderr.take(), Vec::new());
    let result = tokio::select! {
        result = tokio::time::timeout(timeout, child.wait()) => result,
        never = async { capture_stderr(&mut stderr, &mut output).await; pending::<Infallible>().await } => {
            match never {}
        }
    };
    let reason = match result {
        Ok(Ok(status)) if status.success() => return Ok(()),
        Ok(Ok(status)) => match status.signal() {
            Some(signal) => format!("signal {signal}"),
            None => format!("exit code {}", status.code().unwrap_or_default()),
        },
        Ok(Err(error)) => error.to_string(),
        Err(_) => {
            kill_process_group(&mut child, group).await;
            format!("the alert agent timed out after {} s", timeout.as_secs())
        }
    };
    // Limit the wait for stderr, because the agent's children may keep the pipe open forever.
    let _ =
        tokio::time::timeout(STDERR_DRAIN_TIMEOUT, capture_stderr(&mut stderr, &mut output)).await;
    let error_output = String::from_utf8_lossy(&output).trim().replace('\n', "; ");
    Err(AgentFailure { reason, stderr: error_output })
}

async fn kill_process_group(child: &mut Child, group: Option<Pid>) {
    if let Some(group) = group {
        // Ignore errors: the process group may have just exited.
        let _ = killpg(group, Signal::SIGKILL);
    }
    let _ = child.wait().await;
}

/// Keeps the start of an agent's error output, and drains the rest so that the agent does not block.
async fn capture_stderr(stderr: &mut Option<ChildStderr>, output: &mut Vec<u8>) {
    let Some(stderr) = stderr else { return };
    let mut chunk = [0; 1_024];
    while let Ok(length) = stderr.read(&mut chunk).await
        && length > 0
    {
        let remaining = STDERR_BYTES_MAX.saturating_sub(output.len());
        output.extend_from_slice(&chunk[..length.min(remaining)]);
    }
}

#[cfg(test)]
mod tests {
    use std::io::{Read as _, Write as _};
    use std::os::unix::net::UnixStream;

    use super::*;

    #[tokio::test]
    #[expect(unsafe_code, reason = "only pre_exec can delay the start of a program")]
    async fn an_agent_that_is_slow_to_load_does_not_block_the_runtime() {
        let (mut disk, mut loader) = UnixStream::pair().unwrap();
        loader.set_read_timeout(Some(Duration::from_secs(10))).unwrap();
        let mut command = Command::new("true");
        // SAFETY: the closure only calls recv(2), which is async-signal-safe.
        unsafe { command.pre_exec(move || loader.read(&mut [0]).map(drop)) };
        tokio::spawn(async move { disk.write_all(b"1") });
        let result = run_agent(command, Duration::from_secs(60)).await;
        assert_eq!(result.map_err(|failure| failure.reason), Ok(()));
    }
}
