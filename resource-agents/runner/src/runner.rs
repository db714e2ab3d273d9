//! Executes requests and returns their outcomes.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use nix::sys::signal::Signal;
use rota_cib::secret::Secrets;
use rota_instance::OcfCode;
use rota_instance::management::UnitGuards;
use tokio::sync::Notify;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use crate::child::{self, wall_now};
use crate::command::{self, ExecutionMethod, build_outcome, lsb_code, wrap_in_keeper};
use crate::journal::{Journal, StartRecord};
use crate::keeper::{read_group, read_result};
use crate::metadata::{Metadata, MetadataCache, MetadataError};
use crate::outcome::{Outcome, Status};
use crate::queue::{ResourceLock, ResourceQueues};
use crate::recovery::{
    InFlightOperation, RecoveredOperations, RecoveredOutcome, find_keepers, monotonic_now,
};
use crate::request::{Action, Agent, Class, OpId, Request};
use crate::secrets::{redact_output, resolve_secrets};
use crate::stuck_agents::StuckAgents;
use crate::systemd;
use crate::unit_guard::GuardStore;
use crate::unjournaled_agents::lock_unjournaled;

/// Host paths, and the settings passed to every agent.
#[derive(Clone, Debug)]
pub struct Config {
    /// `OCF_ROOT`; agents are below `resource.d/PROVIDER/TYPE`.
    pub ocf_root: PathBuf,
    /// Where init scripts are.
    pub init_dir: PathBuf,
    /// The path of `systemctl`.
    pub systemctl: PathBuf,
    /// systemd's runtime unit directory.
    pub units: PathBuf,
    /// The cgroup file system (cgroups(7)).
    pub cgroups: PathBuf,
    /// Directory of the tools that agents call (`crm_attribute`...): first in their `PATH`.
    pub tools: Option<PathBuf>,
    /// The syslog facility for agents' own logging. Without a facility or a log file, they log to stderr.
    pub agents_log_facility: Option<String>,
    /// File for the agents' own logging.
    pub agents_log_file: Option<PathBuf>,
    /// Additional environment variables for every agent, such as the daemon's socket path.
    pub extra_env: BTreeMap<String, String>,
    /// The helper process that runs agents and records their exit. Without it, the result of an action that outlives
    /// the daemon is lost.
    pub keeper: Option<Keeper>,
    /// The operation journal's directory, under `/run`. Without it, no operation is recovered after a restart.
    pub journal: Option<PathBuf>,
    /// Where the guards of systemd units are kept. Without it, no unit is guarded.
    pub guards: Option<GuardStore>,
}

/// The command line of the helper process that runs an agent: `PROGRAM ARGS... RESULT-FILE AGENT ACTION`.
#[derive(Clone, Debug)]
pub struct Keeper {
    /// A program that calls [`crate::keeper::main`].
    pub program: PathBuf,
    /// The arguments that precede the result file and the agent's command line.
    pub args: Vec<String>,
}

impl Keeper {
    /// The `rota-keeper` program in this directory, normally the daemon's, if it exists.
    pub fn in_directory(dir: &Path) -> Option<Self> {
        let program = dir.join("rota-keeper");
        program.is_file().then_some(Self { program, args: Vec::new() })
    }
}

impl Default for Config {
    fn default() -> Self {
        Self {
            ocf_root: "/usr/lib/ocf".into(),
            init_dir: "/etc/init.d".into(),
            systemctl: "/usr/bin/systemctl".into(),
            units: "/run/systemd/system".into(),
            cgroups: "/sys/fs/cgroup".into(),
            tools: None,
            agents_log_facility: None,
            agents_log_file: None,
            extra_env: BTreeMap::new(),
            keeper: None,
            journal: None,
            guards: None,
        }
    }
}

/// Why a runner could not be opened.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The journal could not be opened.
    #[error("could not open the directory {0}, where running resource operations are recorded")]
    Journal(PathBuf, #[source] io::Error),
}

/// Runs agents. Clones share queues, journal and cache.
#[derive(Clone, Debug)]
pub struct Runner(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    config: Config,
    queues: ResourceQueues,
    journal: Option<Mutex<Journal>>,
    metadata: MetadataCache,
    stuck_agents: StuckAgents,
    systemd: systemd::SystemdHost,
    wanted_guards: tokio::sync::watch::Sender<UnitGuards>,
}

impl Runner {
    /// Opens the journal and recovers the operations of an earlier daemon. Must be called within a tokio runtime.
    ///
    /// Call [`Runner::adopt`] for each agent that is still running. Its resource stays locked until that returns.
    ///
    /// # Errors
    /// If the journal cannot be opened.
    pub fn open(config: Config) -> Result<(Self, RecoveredOperations), Error> {
        let queues = ResourceQueues::default();
        let mut recovered = RecoveredOperations::default();
        let mut journal = None;
        let stuck_agents = StuckAgents::open(config.journal.as_deref());
        if let Some(dir) = &config.journal {
            let opened = Journal::open(dir).map_err(|e| Error::Journal(dir.clone(), e))?;
            recovered = recover(&opened, &queues, &stuck_agents);
            journal = Some(Mutex::new(opened));
        }
        let (metadata, systemd) = (MetadataCache::default(), systemd::SystemdHost::default());
        let wanted_guards = Default::default();
        let inner = Arc::new(Inner {
            config,
            queues,
            journal,
            metadata,
            stuck_agents,
            systemd,
            wanted_guards,
        });
        let dir = inner.config.journal.iter();
        for (agent, lock) in
            dir.flat_map(|dir| lock_unjournaled(dir, &recovered.in_flight, &inner.queues))
        {
            let inner = Arc::clone(&inner);
            tokio::spawn(async move { agent.wait_for_exit(lock, &inner.stuck_agents).await });
        }
        Ok((Self(inner), recovered))
    }

    /// Runs one action after the resource's earlier actions have finished.
    ///
    /// Dropping the future unlocks the resource but leaves a running agent alone.
    pub async fn run(&self, mut request: Request) -> Outcome {
        let requested_at = Instant::now();
        let Some(lock) = self.0.queues.acquire(&request).await else {
            let reason = "cancelled before it began".to_owned();
            return Outcome::new(OcfCode::Error, Status::Cancelled, reason);
        };
        request.action = self.0.metadata.action_for(&self.0.config, &request).await;
        let queue_time = requested_at.elapsed();
        let mut outcome = self.execute(&request, &lock).await;
        outcome.queue_time = queue_time;
        outcome
    }

    /// Waits until systemd signals that a unit has stopped, and returns the affected monitored resources. Supports only
    /// one caller.
    pub async fn wait_for_stopped_units(&self) -> std::collections::BTreeSet<rota_types::Text> {
        self.0.systemd.signals().wait_for_stopped().await
    }

    /// The task that applies each later [`Self::guard_units`]. `report` gets the units that should be masked, whenever
    /// they change.
    pub fn keep_guards<R: Fn(Vec<&'static str>)>(
        &self,
        report: R,
    ) -> impl Future<Output = ()> + use<R> {
        let (config, host) = (self.0.config.clone(), self.0.systemd.clone());
        let wanted = self.0.wanted_guards.subscribe();
        async move { systemd::keep_guards(&config, &host, wanted, report).await }
    }

    /// Sets the units that only the cluster may start.
    pub fn guard_units(&self, guards: UnitGuards) {
        self.0.wanted_guards.send_replace(guards);
    }

    /// Dequeues or kills an operation, whose `run` then returns [`Status::Cancelled`]. Intended for monitors. Unknown
    /// operations are ignored.
    pub fn cancel(&self, op: OpId) {
        self.0.queues.cancel(op);
    }

    /// Waits for an agent that an earlier daemon began, within what is left of its timeout.
    pub async fn adopt(&self, in_flight: InFlightOperation) -> Outcome {
        let (start, process, lock) = in_flight.wait_for_exit().await;
        self.0.stuck_agents.record_if_activating(
            &start.resource,
            start.action,
            process.unkillable_group,
        );
        let outcome = build_outcome(start.started, process, |code| {
            to_ocf_code(start.class, start.action, code)
        });
        let outcome = command::with_default_exit_reason(false, outcome);
        let outcome = self.0.stuck_agents.fail_if_stuck(&start.resource, start.action, outcome);
        self.record_outcome(start.op, &outcome);
        drop(lock);
        outcome
    }

    /// Drops an operation from the journal once its outcome is in the Raft log.
    pub fn mark_reported(&self, op: OpId) {
        self.with_journal(|journal| journal.mark_reported(op));
    }

    /// An agent's metadata, cached until the agent's file changes.
    ///
    /// # Errors
    /// If the agent is missing, fails or prints invalid metadata.
    pub async fn metadata(&self, agent: &Agent) -> Result<Arc<Metadata>, MetadataError> {
        self.0.metadata.get(&self.0.config, agent).await
    }

    /// Every OCF agent that is installed here, by name.
    pub fn installed_agents(&self) -> Vec<Agent> {
        let providers = dir_entries(&self.0.config.ocf_root.join("resource.d"));
        let mut agents = Vec::new();
        for (provider, dir) in providers.iter().filter(|(_, path)| path.is_dir()) {
            let files =
                dir_entries(dir).into_iter().filter(|(_, path)| command::is_executable(path));
            agents
                .extend(files.filter_map(|(name, _)| Agent::new(Class::Ocf, provider, &name).ok()));
        }
        agents.sort();
        agents
    }

    async fn execute(&self, request: &Request, lock: &ResourceLock) -> Outcome {
        let (plan, secrets) = match self.resolve_method(request, lock.cancel_signal()).await {
            Ok(found) => found,
            Err(outcome) => return *outcome,
        };
        let started_at = Instant::now();
        let is_journaled = request.action.is_mutating() && self.record_start(request);
        let config = &self.0.config;
        let plan = match plan {
            ExecutionMethod::Lsb(_)
                if systemd::unit_overrides_script(config, request, lock.cancel_signal()).await =>
            {
                ExecutionMethod::SystemdUnit
            }
            plan => plan,
        };
        let outcome = match plan {
            ExecutionMethod::SystemdUnit => {
                let stuck_agents = &self.0.stuck_agents;
                let context = (&self.0.systemd, stuck_agents);
                let outcome = systemd::run(config, request, lock.cancel_signal(), context).await;
                stuck_agents.wait_until_exited(request, &outcome, started_at).await;
                stuck_agents.fail_if_stuck(&request.resource, request.action, outcome)
            }
            ExecutionMethod::Ocf(invocation) | ExecutionMethod::Lsb(invocation) => {
                systemd::watch_observed_unit(config, request, &self.0.systemd);
                self.run_agent(request, invocation, &secrets, is_journaled, lock).await
            }
        };
        if is_journaled {
            self.record_outcome(request.op, &outcome);
        }
        outcome
    }

    /// Locates the agent and reads its secrets on a blocking thread, because the disk may be slow.
    async fn resolve_method(
        &self,
        request: &Request,
        cancel: &Notify,
    ) -> Result<(ExecutionMethod, Secrets), Box<Outcome>> {
        let (runner, mut owned_request) = (self.clone(), request.clone());
        let lookup = spawn_blocking(move || {
            // Like missing software, a missing secret rules out only this node.
            let mut secrets = resolve_secrets(&mut owned_request).map_err(|error| {
                Box::new(Outcome::new(OcfCode::NotInstalled, Status::Done, error.to_string()))
            })?;
            for (name, value) in &runner.0.config.extra_env {
                secrets.add_parameter(name, value);
            }
            Ok((command::resolve_method(&runner.0.config, &owned_request)?, secrets))
        });
        let (status, reason) = tokio::select! {
            found = timeout(request.timeout, lookup) => match found {
                Ok(Ok(plan)) => return plan,
                _ => (Status::TimedOut, "timed out while checking the resource agent's file"),
            },
            () = cancel.notified() => (Status::Cancelled, "cancelled"),
        };
        Err(Box::new(Outcome::new(OcfCode::Error, status, reason.to_owned())))
    }

    /// Runs an agent, under a keeper (a helper process) if its result must survive a daemon restart.
    async fn run_agent(
        &self,
        request: &Request,
        mut invocation: child::Invocation,
        secrets: &Secrets,
        is_journaled: bool,
        lock: &ResourceLock,
    ) -> Outcome {
        let (started_at, started) = (Instant::now(), wall_now());
        let result = self.journal().filter(|_| is_journaled).map(|j| j.result_path(request.op));
        if let Some(result) = &result {
            wrap_in_keeper(&self.0.config, request, &mut invocation, result);
        }
        let mut process = child::run(invocation, request.timeout, lock.cancel_signal()).await;
        // Metadata is a document, whose examples look like secrets.
        if request.action != Action::MetaData {
            process = redact_output(secrets, process);
        }
        if let Some(result) = &result {
            process.end = exit_from_result_file(result, process.end);
        }
        let class = request.agent.class();
        self.0.stuck_agents.record_if_activating(
            &request.resource,
            request.action,
            process.unkillable_group,
        );
        let outcome =
            build_outcome(started, process, |code| to_ocf_code(class, request.action, code));
        let outcome = command::with_default_exit_reason(request.is_probe(), outcome);
        self.0.stuck_agents.wait_until_exited(request, &outcome, started_at).await;
        self.0.stuck_agents.fail_if_stuck(&request.resource, request.action, outcome)
    }

    /// Records the start of an action. Returns false if there is no journal or the write fails.
    fn record_start(&self, request: &Request) -> bool {
        self.with_journal(|journal| {
            journal.record_start(StartRecord {
                op: request.op,
                note: request.note.clone(),
                resource: request.resource.clone(),
                class: request.agent.class(),
                agent: Some(request.agent.clone()),
                action: request.action,
                timeout: request.timeout,
                started_at: monotonic_now(),
                started: wall_now(),
            })
        })
    }

    fn record_outcome(&self, op: OpId, outcome: &Outcome) {
        self.with_journal(|journal| journal.record_outcome(op, outcome));
    }

    fn journal(&self) -> Option<MutexGuard<'_, Journal>> {
        self.0.journal.as_ref().map(|j| j.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Writes to the journal and returns whether that succeeded. Errors are only logged, because a full or broken /run
    /// must not prevent a stop.
    fn with_journal(&self, write: impl FnOnce(&mut Journal) -> io::Result<()>) -> bool {
        let Some(mut journal) = self.journal() else { return false };
        match write(&mut journal) {
            Ok(()) => true,
            Err(error) => {
                tracing::error!(%error, "could not record a running resource operation on disk");
                false
            }
        }
    }
}

/// The names and paths of a directory's entries; empty if it cannot be read.
fn dir_entries(dir: &Path) -> Vec<(String, PathBuf)> {
    let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
    entries.filter_map(|e| Some((e.file_name().into_string().ok()?, e.path()))).collect()
}

/// Reads the agent's real exit status from the result file. The status of the keeper (the agent's parent process)
/// cannot express the agent's signal or a failed spawn.
fn exit_from_result_file(result: &Path, end: child::ExitKind) -> child::ExitKind {
    match end {
        child::ExitKind::Exited(code) if code >= 127 => read_result(result).unwrap_or(end),
        child::ExitKind::Signaled(_) => {
            let written = read_result(result);
            written.filter(|written| matches!(written, child::ExitKind::Signaled(_))).unwrap_or(end)
        }
        end => end,
    }
}

fn to_ocf_code(class: Class, action: Action, code: i32) -> i32 {
    match class {
        Class::Ocf => code,
        Class::Lsb | Class::Service => lsb_code(action, code),
        // Not reached: the `systemd` module handles units.
        Class::Systemd => code,
    }
}

/// Classifies journal entries as finished, finished while the daemon was down, still running, or lost.
fn recover(
    journal: &Journal,
    queues: &ResourceQueues,
    stuck_agents: &StuckAgents,
) -> RecoveredOperations {
    let mut recovered = RecoveredOperations::default();
    let unfinished: Vec<PathBuf> = journal
        .entries()
        .filter(|entry| entry.outcome.is_none())
        .map(|entry| journal.result_path(entry.started_at.op))
        .collect();
    let running = find_keepers(&unfinished);
    for entry in journal.entries() {
        let start = &entry.started_at;
        let keeper = running.get(&journal.result_path(start.op));
        if let (None, Some(keeper)) = (&entry.outcome, keeper)
            && let Some(in_flight) = InFlightOperation::new(journal, start, *keeper, queues)
        {
            recovered.in_flight.push(in_flight);
            continue;
        }
        recovered.finished.push(RecoveredOutcome {
            op: start.op,
            note: start.note.clone(),
            resource: start.resource.clone(),
            agent: start.agent.clone(),
            action: start.action,
            outcome: entry
                .outcome
                .clone()
                .unwrap_or_else(|| outcome_from_result_file(journal, start, stuck_agents)),
        });
    }
    recovered
}

fn outcome_from_result_file(
    journal: &Journal,
    start: &StartRecord,
    stuck_agents: &StuckAgents,
) -> Outcome {
    let result = journal.result_path(start.op);
    let end = read_result(&result).unwrap_or_else(|| {
        // Kill an agent that has outlived its keeper (its parent process), or it would continue unsupervised.
        if let Some(group) = read_group(&result).filter(|group| child::is_agent_group(*group)) {
            child::signal_group(group, Signal::SIGKILL);
            stuck_agents.record_if_activating(&start.resource, start.action, Some(group));
        }
        child::ExitKind::Lost
    });
    let process = child::ProcessResult {
        end,
        stdout: String::new(),
        stderr: String::new(),
        ran: std::time::Duration::ZERO,
        unkillable_group: None,
    };
    let outcome =
        build_outcome(start.started, process, |code| to_ocf_code(start.class, start.action, code));
    stuck_agents.fail_if_stuck(&start.resource, start.action, outcome)
}
