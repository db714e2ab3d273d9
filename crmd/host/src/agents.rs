//! Runs resource agents for an executor, and reports their results.

mod metadata;
mod output;
mod tools;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result};
use rota_execution::executor::{AgentOutcome, ExecStatus, RunId};
use rota_execution::transition::ResourceOp;
use rota_execution::transition::digest::AgentParams;
use rota_instance::OcfCode;
use rota_instance::management::UnitGuards;
use rota_runner::{
    Agent, Config, GuardStore, InFlightOperation, Keeper, OpId, Outcome, RecoveredOperations,
    Request, Runner, Status,
};
use rota_types::{NodeName, OpKind, Text};

use self::output::ExpectedResult;

/// The argument that runs a daemon binary as a keeper, the helper process that runs one agent
/// ([`rota_runner::keeper`]).
pub const KEEPER_ARG: &str = "keep-agent";

/// How agents are run on this host.
pub struct AgentOptions {
    /// The node's name.
    pub name: NodeName,
    /// The node's id in the CIB.
    pub uuid: Text,
    /// The directory for the operation journal, the tools that agents call, and their socket.
    pub run_dir: PathBuf,
    /// The OCF root directory to use instead of `/usr/lib/ocf`.
    pub ocf_root: Option<PathBuf>,
    /// A directory of agent tools, such as `crm_attribute`, to use instead of those in the run directory.
    pub tools_dir: Option<PathBuf>,
    /// Additional environment variables for agents.
    pub agent_env: BTreeMap<String, String>,
}

type ResultCallback = Arc<dyn Fn(RunId, AgentOutcome) + Send + Sync>;

/// The agents that run on this node.
pub struct Agents {
    runner: Runner,
    node_name: NodeName,
    node_uuid: Text,
    on_result: ResultCallback,
    recovered: Mutex<Option<RecoveredOperations>>,
}

impl Agents {
    /// Opens this boot's operation journal. Each result is passed to `on_result`.
    pub fn open(
        settings: AgentOptions,
        on_result: impl Fn(RunId, AgentOutcome) + Send + Sync + 'static,
    ) -> Result<Self> {
        let defaults = Config::default();
        let own =
            std::env::current_exe().context("could not find the path of the running executable")?;
        // Prefer `rota-keeper` as the agents' helper: it starts faster. /proc/self/exe survives upgrades.
        let keeper = own.parent().and_then(Keeper::in_directory).unwrap_or_else(|| Keeper {
            program: "/proc/self/exe".into(),
            args: vec![KEEPER_ARG.to_owned()],
        });
        let socket = settings.run_dir.join("rota.sock");
        let mut agent_env = settings.agent_env.clone();
        agent_env.insert("ROTA_SOCKET".to_owned(), socket.to_string_lossy().into_owned());
        let config = Config {
            ocf_root: settings.ocf_root.clone().unwrap_or(defaults.ocf_root.clone()),
            tools: configured_tools(&settings)
                .or_else(|| tools::install_tools(&own, &settings.run_dir)),
            extra_env: agent_env,
            keeper: Some(keeper),
            journal: Some(settings.run_dir.join("journal")),
            guards: Some(GuardStore::new(Path::new("/"), &settings.run_dir)),
            ..defaults
        };
        let (runner, recovered) = Runner::open(config)?;
        Ok(Self {
            runner,
            node_name: settings.name,
            node_uuid: settings.uuid,
            on_result: Arc::new(on_result),
            recovered: Mutex::new(Some(recovered)),
        })
    }

    /// The ids of the previous daemon's agent calls that have a result or are still running.
    pub fn known_runs(&self) -> BTreeSet<RunId> {
        let recovered = self.recovered.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(recovered) = &*recovered else { return BTreeSet::new() };
        let finished = recovered.finished.iter().map(|result| RunId(result.op.0));
        finished.chain(recovered.in_flight.iter().map(|run| RunId(run.op.0))).collect()
    }

    /// Reports the results that the previous daemon left, and adopts its running agents.
    pub fn adopt_recovered(&self) {
        let recovered = self
            .recovered
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .take()
            .unwrap_or_default();
        let (runner, on_result) = (self.runner.clone(), Arc::clone(&self.on_result));
        tokio::spawn(async move {
            let results = recovered.finished.into_iter();
            let lookup = results
                .map(|result| (metadata::start_lookup(&runner, result.agent.as_ref()), result));
            // Metadata is fetched concurrently; results keep their order.
            for (lookup, result) in lookup.collect::<Vec<_>>() {
                let params = metadata::await_params(lookup).await;
                on_result(RunId(result.op.0), to_agent_outcome(result.outcome, params));
            }
        });
        for in_flight in recovered.in_flight {
            self.adopt(in_flight);
        }
    }

    /// Starts reporting the resources whose systemd units exit.
    pub fn watch_units(&self, report: impl Fn(Text) + Send + 'static) {
        let runner = self.runner.clone();
        tokio::spawn(async move {
            loop {
                runner.wait_for_stopped_units().await.into_iter().for_each(&report);
            }
        });
    }

    /// Starts keeping the unit guards. `report` gets the units that should be masked, whenever they change.
    pub fn keep_guards(&self, report: impl Fn(Vec<Text>) + Send + 'static) {
        tokio::spawn(
            self.runner
                .keep_guards(move |units| report(units.into_iter().map(Text::from).collect())),
        );
    }

    /// Sets the units that only the cluster may start.
    pub fn guard_units(&self, guards: UnitGuards) {
        self.runner.guard_units(guards);
    }

    /// Runs an agent.
    pub fn run(&self, run: RunId, op: ResourceOp) {
        let request = match runner_request((&self.node_name, &self.node_uuid), run, &op) {
            Ok(request) => request,
            Err(reason) => {
                let outcome = Outcome::new(OcfCode::NotInstalled, Status::NotInstalled, reason);
                return (self.on_result)(run, to_agent_outcome(outcome, None));
            }
        };
        let (runner, on_result) = (self.runner.clone(), Arc::clone(&self.on_result));
        tokio::spawn(async move {
            let (resource, action) = (request.resource.clone(), request.action);
            let (outcome, params) = metadata::run_with_params(&runner, request).await;
            let expected = if op.is_probe {
                ExpectedResult::AnyState
            } else {
                ExpectedResult::Code(op.expected_rc)
            };
            output::log_outcome(&resource, action, expected, &outcome);
            on_result(run, to_agent_outcome(outcome, params));
        });
    }

    /// Cancels an agent call: removes it from the queue, or kills the running agent.
    pub fn cancel(&self, run: RunId) {
        self.runner.cancel(OpId(run.0));
    }

    /// Removes a committed result from the journal.
    pub fn forget(&self, run: RunId) {
        self.runner.mark_reported(OpId(run.0));
    }

    fn adopt(&self, in_flight: InFlightOperation) {
        let (runner, on_result) = (self.runner.clone(), Arc::clone(&self.on_result));
        tokio::spawn(async move {
            let run = RunId(in_flight.op.0);
            let lookup = metadata::start_lookup(&runner, in_flight.agent());
            let (resource, action) = (in_flight.resource.clone(), in_flight.action);
            let outcome = runner.adopt(in_flight).await;
            output::log_outcome(&resource, action, ExpectedResult::Code(0), &outcome);
            on_result(run, to_agent_outcome(outcome, metadata::await_params(lookup).await));
        });
    }
}

/// `tools_dir`, if it exists. It may point into a deleted build directory.
fn configured_tools(settings: &AgentOptions) -> Option<PathBuf> {
    let dir = settings.tools_dir.clone()?;
    if !dir.is_dir() {
        tracing::warn!(dir = %dir.display(), "tools_dir is not a directory; using the default tools");
        return None;
    }
    Some(dir)
}

/// Converts a scheduled resource operation into a request for the agent runner.
pub fn runner_request(
    (name, uuid): (&NodeName, &Text),
    run: RunId,
    op: &ResourceOp,
) -> Result<Request, String> {
    let class = op.class.parse().map_err(|e: rota_runner::AgentError| e.to_string())?;
    let agent = Agent::new(class, op.provider.as_deref().unwrap_or_default(), &op.agent)
        .map_err(|error| error.to_string())?;
    // Outside OCF, `status` is another name for `monitor`.
    let is_monitor_alias = op.kind() == OpKind::Status && op.class != "ocf";
    let verb = if is_monitor_alias { OpKind::Monitor.name() } else { op.operation.as_str() };
    let action = verb.parse().map_err(|verb| format!("agents have no action '{verb}'"))?;
    let interval = Duration::from_millis(u64::from(op.interval));
    Ok(Request {
        op: OpId(run.0),
        note: String::new(),
        resource: op.resource.clone(),
        instance: op.resource.clone(),
        agent,
        action,
        interval: (!interval.is_zero()).then_some(interval),
        timeout: Duration::from_millis(u64::from(op.timeout_ms)),
        node_name: name.clone(),
        node_uuid: uuid.clone(),
        params: op.params.iter().cloned().collect(),
        meta: agent_meta(op),
    })
}

/// Meta attributes without the `CRM_meta_` prefix, and without those that the runner sets itself.
fn agent_meta(op: &ResourceOp) -> BTreeMap<Text, Text> {
    let own = |(name, value): &(Text, Text)| {
        let name = name.strip_prefix("CRM_meta_").unwrap_or(name);
        (!matches!(name, "timeout" | "interval" | "name")).then(|| (name.into(), value.clone()))
    };
    // Both migration actions get the source and target nodes; the stop that follows does not.
    let endpoints =
        [("migrate_source", &op.migrate_source), ("migrate_target", &op.migrate_target)];
    let endpoints =
        endpoints.into_iter().filter_map(|(name, node)| Some((name.into(), node.clone()?.0)));
    op.meta.iter().filter_map(own).chain(endpoints).collect()
}

fn to_agent_outcome(outcome: Outcome, params: Option<AgentParams>) -> AgentOutcome {
    let status = match &outcome.status {
        Status::Done => ExecStatus::Done,
        Status::TimedOut => ExecStatus::TimedOut,
        Status::NotInstalled => ExecStatus::NotInstalled,
        Status::Error(_) => ExecStatus::Error,
        Status::NotExecuted(_) => ExecStatus::NotExecuted,
        Status::Cancelled => ExecStatus::Cancelled,
        Status::Lost => ExecStatus::Lost,
    };
    let millis = |time: Duration| i64::try_from(time.as_millis()).unwrap_or(i64::MAX);
    AgentOutcome {
        rc: outcome.code.into(),
        status,
        reason: outcome.exit_reason.into(),
        started: outcome.started,
        exec_ms: millis(outcome.exec_time),
        queue_ms: millis(outcome.queue_time),
        agent: params,
        listed: None,
    }
}

#[cfg(test)]
mod adoption_tests;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn meta_attributes_reach_agents_under_their_standard_names() {
        let pair = |name: &str, value: &str| (Text::from(name), Text::from(value));
        let op = ResourceOp {
            meta: vec![
                pair("CRM_meta_timeout", "20000"),
                pair("CRM_meta_name", "start"),
                pair("CRM_meta_clone_max", "3"),
                pair("CRM_meta_notify_start_uname", "n1 n2"),
            ],
            ..ResourceOp::default()
        };
        let seen: Vec<_> = agent_meta(&op).into_iter().collect();
        assert_eq!(seen, [pair("clone_max", "3"), pair("notify_start_uname", "n1 n2")]);
    }
}
