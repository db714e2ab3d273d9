//! Executes requests and returns their outcomes.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use nix::sys::signal::Signal;
use rota_instance::OcfCode;
use tokio::sync::Notify;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use crate::child::{self, wall_now};
use crate::command::{self, Plan, below_keeper, lsb_code, outcome};
use crate::journal::{Begun, Journal};
use crate::keeper::{read_group, read_result};
use crate::metadata::{Cache, Metadata, MetadataError};
use crate::orphan::{InFlight, Recovered, RecoveredOutcome, boot_clock, keepers};
use crate::outcome::{Outcome, Status};
use crate::queue::{Queues, Turn};
use crate::redact::Secrets;
use crate::request::{Action, Agent, Class, OpId, Request};
use crate::stuck::Stuck;
use crate::systemd;
use crate::unlisted::occupy;

/// Host paths, and the settings passed to every agent.
#[derive(Clone, Debug)]
pub struct Config {
    /// `OCF_ROOT`; agents are below `resource.d/PROVIDER/TYPE`.
    pub ocf_root: PathBuf,
    /// Where init scripts are.
    pub init_dir: PathBuf,
    /// The program that talks to systemd.
    pub systemctl: PathBuf,
    /// systemd's runtime unit directory.
    pub units: PathBuf,
    /// The cgroup file system (cgroups(7)).
    pub cgroups: PathBuf,
    /// Directory of the tools that agents call (`crm_attribute`...): first in their `PATH`.
    pub tools: Option<PathBuf>,
    /// Facility for the agents' own logging; with neither this nor a file they log to stderr.
    pub agents_log_facility: Option<String>,
    /// File for the agents' own logging.
    pub agents_log_file: Option<PathBuf>,
    /// Further variables for every agent (say, where our socket is).
    pub extra_env: BTreeMap<String, String>,
    /// The keeper; without one the result of an action that outlives the daemon is lost.
    pub keeper: Option<Keeper>,
    /// Directory of the journal (below /run); without one nothing is known after a restart.
    pub journal: Option<PathBuf>,
}

/// How the keeper is called: `PROGRAM ARGS... RESULT-FILE AGENT ACTION`.
#[derive(Clone, Debug)]
pub struct Keeper {
    /// A program that calls [`crate::keeper::main`].
    pub program: PathBuf,
    /// Arguments that precede the keeper's own.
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
    queues: Queues,
    journal: Option<Mutex<Journal>>,
    metadata: Cache,
    stuck: Stuck,
    systemd: systemd::Host,
}

impl Runner {
    /// Opens the journal and recovers the operations of an earlier daemon. Must be called within a tokio runtime.
    ///
    /// Call [`Runner::adopt`] for each agent that is still running. Its resource stays locked until that returns.
    ///
    /// # Errors
    /// If the journal cannot be opened.
    pub fn open(config: Config) -> Result<(Self, Recovered), Error> {
        let queues = Queues::default();
        let mut recovered = Recovered::default();
        let mut journal = None;
        let stuck = Stuck::open(config.journal.as_deref());
        if let Some(dir) = &config.journal {
            let opened = Journal::open(dir).map_err(|e| Error::Journal(dir.clone(), e))?;
            recovered = recover(&opened, &queues, &stuck);
            journal = Some(Mutex::new(opened));
        }
        let (metadata, systemd) = (Cache::default(), systemd::Host::default());
        let inner = Arc::new(Inner { config, queues, journal, metadata, stuck, systemd });
        let dir = inner.config.journal.iter();
        for (one, turn) in dir.flat_map(|dir| occupy(dir, &recovered.in_flight, &inner.queues)) {
            let inner = Arc::clone(&inner);
            tokio::spawn(async move { one.outlast(turn, &inner.stuck).await });
        }
        Ok((Self(inner), recovered))
    }

    /// Runs one action after the resource's earlier actions have finished.
    ///
    /// Dropping the future unlocks the resource but leaves a running agent alone.
    pub async fn run(&self, mut request: Request) -> Outcome {
        let asked = Instant::now();
        let Some(turn) = self.0.queues.turn(&request).await else {
            let reason = "cancelled before it began".to_owned();
            return Outcome::new(OcfCode::Error, Status::Cancelled, reason);
        };
        request.action = self.0.metadata.action_for(&self.0.config, &request).await;
        let queue_time = asked.elapsed();
        let mut outcome = self.execute(&request, &turn).await;
        outcome.queue_time = queue_time;
        outcome
    }

    /// Waits until systemd signals that a unit has stopped, and returns the affected monitored resources. Supports only
    /// one caller.
    pub async fn ended_units(&self) -> std::collections::BTreeSet<rota_ids::Text> {
        self.0.systemd.signals().ended().await
    }

    /// Dequeues or kills an operation, whose `run` then returns [`Status::Cancelled`]. Intended for monitors. Unknown
    /// operations are ignored.
    pub fn cancel(&self, op: OpId) {
        self.0.queues.cancel(op);
    }

    /// Waits for an agent that an earlier daemon began, within what is left of its timeout.
    pub async fn adopt(&self, in_flight: InFlight) -> Outcome {
        let (begun, ended, turn) = in_flight.watch().await;
        self.0.stuck.note(&begun.resource, begun.action, ended.stuck);
        let outcome =
            outcome(begun.started, ended, |code| meaning(begun.class, begun.action, code));
        let outcome = command::explained(false, outcome);
        let outcome = self.0.stuck.judge(&begun.resource, begun.action, outcome);
        self.note_end(begun.op, &outcome);
        drop(turn);
        outcome
    }

    /// Drops an operation from the journal once its outcome is in the Raft log.
    pub fn reported(&self, op: OpId) {
        self.with_journal(|journal| journal.reported(op));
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
        let providers = names(&self.0.config.ocf_root.join("resource.d"));
        let mut agents = Vec::new();
        for (provider, dir) in providers.iter().filter(|(_, path)| path.is_dir()) {
            let files = names(dir).into_iter().filter(|(_, path)| command::is_executable(path));
            agents
                .extend(files.filter_map(|(name, _)| Agent::new(Class::Ocf, provider, &name).ok()));
        }
        agents.sort();
        agents
    }

    async fn execute(&self, request: &Request, turn: &Turn) -> Outcome {
        let plan = match self.plan(request, turn.stop()).await {
            Ok(plan) => plan,
            Err(outcome) => return *outcome,
        };
        let began = Instant::now();
        let kept = request.action.changes_something() && self.begin(request);
        let config = &self.0.config;
        let plan = match plan {
            Plan::Lsb(_) if systemd::goes_before_script(config, request, turn.stop()).await => {
                Plan::Unit
            }
            plan => plan,
        };
        let outcome = match plan {
            Plan::Unit => {
                let stuck = &self.0.stuck;
                let around = (&self.0.systemd, stuck);
                let outcome = systemd::run(config, request, turn.stop(), around).await;
                stuck.outlast(request, &outcome, began).await;
                stuck.judge(&request.resource, request.action, outcome)
            }
            Plan::Ocf(invocation) | Plan::Lsb(invocation) => {
                self.call(request, invocation, kept, turn).await
            }
        };
        if kept {
            self.note_end(request.op, &outcome);
        }
        outcome
    }

    /// Locates the agent on a blocking thread, because the disk may be slow.
    async fn plan(&self, request: &Request, stop: &Notify) -> Result<Plan, Box<Outcome>> {
        let (runner, asked) = (self.clone(), request.clone());
        let looking = spawn_blocking(move || command::plan(&runner.0.config, &asked));
        let (status, reason) = tokio::select! {
            found = timeout(request.timeout, looking) => match found {
                Ok(Ok(plan)) => return plan,
                _ => (Status::TimedOut, "timed out while checking the resource agent's file"),
            },
            () = stop.notified() => (Status::Cancelled, "cancelled"),
        };
        Err(Box::new(Outcome::new(OcfCode::Error, status, reason.to_owned())))
    }

    /// Runs an agent, under a keeper if its result must survive the daemon.
    async fn call(
        &self,
        request: &Request,
        mut invocation: child::Invocation,
        kept: bool,
        turn: &Turn,
    ) -> Outcome {
        let (began, started) = (Instant::now(), wall_now());
        let result = self.journal().filter(|_| kept).map(|j| j.result_path(request.op));
        if let Some(result) = &result {
            below_keeper(&self.0.config, request, &mut invocation, result);
        }
        let secrets = Secrets::of(request.params.iter().map(|(name, value)| (&**name, &**value)));
        let mut ended = secrets.redact(child::run(invocation, request.timeout, turn.stop()).await);
        if let Some(result) = &result {
            ended.end = true_end(result, ended.end);
        }
        let class = request.agent.class();
        self.0.stuck.note(&request.resource, request.action, ended.stuck);
        let is_probe = request.action == Action::Monitor && !request.is_recurring();
        let outcome = outcome(started, ended, |code| meaning(class, request.action, code));
        let outcome = command::explained(is_probe, outcome);
        self.0.stuck.outlast(request, &outcome, began).await;
        self.0.stuck.judge(&request.resource, request.action, outcome)
    }

    /// Records the start of an action. Returns false if there is no journal or the write fails.
    fn begin(&self, request: &Request) -> bool {
        self.with_journal(|journal| {
            journal.begin(Begun {
                op: request.op,
                note: request.note.clone(),
                resource: request.resource.clone(),
                class: request.agent.class(),
                agent: Some(request.agent.clone()),
                action: request.action,
                timeout: request.timeout,
                begun: boot_clock(),
                started: wall_now(),
            })
        })
    }

    fn note_end(&self, op: OpId, outcome: &Outcome) {
        self.with_journal(|journal| journal.end(op, outcome));
    }

    fn journal(&self) -> Option<MutexGuard<'_, Journal>> {
        self.0.journal.as_ref().map(|j| j.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Journal errors are only logged, because a full or broken /run must not prevent a stop.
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

/// What is in a directory, by name; nothing when it cannot be read.
fn names(dir: &Path) -> Vec<(String, PathBuf)> {
    let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
    entries.filter_map(|e| Some((e.file_name().into_string().ok()?, e.path()))).collect()
}

/// Corrects the keeper's exit status from its result file. The status alone cannot express the agent's signal or a
/// failed spawn.
fn true_end(result: &Path, end: child::End) -> child::End {
    match end {
        child::End::Exited(code) if code >= 127 => read_result(result).unwrap_or(end),
        child::End::Signaled(_) => {
            let written = read_result(result);
            written.filter(|written| matches!(written, child::End::Signaled(_))).unwrap_or(end)
        }
        end => end,
    }
}

fn meaning(class: Class, action: Action, code: i32) -> i32 {
    match class {
        Class::Ocf => code,
        Class::Lsb | Class::Service => lsb_code(action, code),
        // Not reached: the `systemd` module handles units.
        Class::Systemd => code,
    }
}

/// Classifies journal entries as finished, finished under a keeper, still running, or lost.
fn recover(journal: &Journal, queues: &Queues, stuck: &Stuck) -> Recovered {
    let mut recovered = Recovered::default();
    let unfinished: Vec<PathBuf> = journal
        .entries()
        .filter(|entry| entry.outcome.is_none())
        .map(|entry| journal.result_path(entry.begun.op))
        .collect();
    let running = keepers(&unfinished);
    for entry in journal.entries() {
        let begun = &entry.begun;
        let keeper = running.get(&journal.result_path(begun.op));
        if let (None, Some(keeper)) = (&entry.outcome, keeper)
            && let Some(in_flight) = InFlight::new(journal, begun, *keeper, queues)
        {
            recovered.in_flight.push(in_flight);
            continue;
        }
        recovered.finished.push(RecoveredOutcome {
            op: begun.op,
            note: begun.note.clone(),
            resource: begun.resource.clone(),
            agent: begun.agent.clone(),
            action: begun.action,
            outcome: entry
                .outcome
                .clone()
                .unwrap_or_else(|| written_outcome(journal, begun, stuck)),
        });
    }
    recovered
}

fn written_outcome(journal: &Journal, begun: &Begun, stuck: &Stuck) -> Outcome {
    let result = journal.result_path(begun.op);
    let end = read_result(&result).unwrap_or_else(|| {
        // The agent may have survived its keeper, and would continue unsupervised.
        if let Some(group) = read_group(&result).filter(|group| child::is_of_an_agent(*group)) {
            child::signal_group(group, Signal::SIGKILL);
            stuck.note(&begun.resource, begun.action, Some(group));
        }
        child::End::Lost
    });
    let ended = child::Ended {
        end,
        stdout: String::new(),
        stderr: String::new(),
        ran: std::time::Duration::ZERO,
        stuck: None,
    };
    let outcome = outcome(begun.started, ended, |code| meaning(begun.class, begun.action, code));
    stuck.judge(&begun.resource, begun.action, outcome)
}
