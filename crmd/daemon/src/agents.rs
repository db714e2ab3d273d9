//! Agents on this host: the node's orders in the runner's words, and back.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result};
use rota_fencing_devices::Registry;
use rota_ids::{NodeName, Text};
use rota_node::{AgentOutcome, AgentParams, Event, ExecStatus, RunId};
use rota_runner::{
    Action, Agent, Config, InFlight, Keeper, OcfCode, OpId, Outcome, Recovered, Request, Runner,
    Status,
};
use rota_settings::Settings;
use rota_transition::ResourceOp;

use crate::KEEPER;
use crate::node_loop::{Input, Inputs};
use crate::parameters::{answer, ask, run_and_ask};
use crate::{tools, trial};

/// Where agents are run.
pub struct Agents {
    runner: Runner,
    registry: Registry,
    name: NodeName,
    uuid: Text,
    inputs: Inputs,
    recovered: Mutex<Option<Recovered>>,
}

impl Agents {
    /// Opens the journal of this boot.
    ///
    /// # Errors
    /// When the journal cannot be opened, or this program cannot find itself.
    pub fn open(settings: &Settings, inputs: Inputs, registry: Registry) -> Result<Self> {
        let defaults = Config::default();
        let own = std::env::current_exe().context("finding this program")?;
        // The small program beside us costs less per agent. Failing that we are our own keeper,
        // by a path that outlives an upgrade of the file.
        let keeper = own.parent().and_then(Keeper::in_directory).unwrap_or_else(|| Keeper {
            program: "/proc/self/exe".into(),
            args: vec![KEEPER.to_owned()],
        });
        let socket = settings.run_dir.join("rota.sock");
        let mut agent_env = settings.agent_env.clone();
        agent_env.insert("ROTA_SOCKET".to_owned(), socket.to_string_lossy().into_owned());
        let config = Config {
            ocf_root: settings.ocf_root.clone().unwrap_or(defaults.ocf_root.clone()),
            tools: configured_tools(settings).or_else(|| tools::of(&own, &settings.run_dir)),
            extra_env: agent_env,
            keeper: Some(keeper),
            journal: Some(settings.run_dir.join("journal")),
            ..defaults
        };
        let (runner, recovered) = Runner::open(config)?;
        Ok(Self {
            runner,
            registry,
            name: NodeName::from(settings.node.as_str()),
            uuid: settings.node_id.to_string().into(),
            inputs,
            recovered: Mutex::new(Some(recovered)),
        })
    }

    /// Runs of an earlier life of the daemon whose end is known or will be.
    pub fn known_runs(&self) -> BTreeSet<RunId> {
        let recovered = self.recovered.lock().unwrap_or_else(PoisonError::into_inner);
        let Some(recovered) = &*recovered else { return BTreeSet::new() };
        let finished = recovered.finished.iter().map(|result| RunId(result.op.0));
        finished.chain(recovered.in_flight.iter().map(|run| RunId(run.op.0))).collect()
    }

    /// Hands in the results that an earlier life of the daemon left, and waits for agents that
    /// it began.
    pub fn adopt_what_still_runs(&self) {
        let recovered = self
            .recovered
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .take()
            .unwrap_or_default();
        let (runner, inputs) = (self.runner.clone(), self.inputs.clone());
        tokio::spawn(async move {
            let results = recovered.finished.into_iter();
            let asked = results.map(|result| (ask(&runner, result.agent.as_ref()), result));
            // All at once, and told in their order.
            for (asked, result) in asked.collect::<Vec<_>>() {
                let known = answer(asked).await;
                inputs.send(ended(RunId(result.op.0), result.outcome, known));
            }
        });
        for in_flight in recovered.in_flight {
            self.adopt(in_flight);
        }
    }

    /// Tells the node of units that end, from now on.
    pub fn watch_units(&self) {
        let (runner, inputs) = (self.runner.clone(), self.inputs.clone());
        tokio::spawn(async move {
            loop {
                for resource in runner.ended_units().await {
                    inputs.deliver(Event::MayHaveEnded(resource)).await;
                }
            }
        });
    }

    /// Runs an agent; its end comes in as an event.
    pub fn run(&self, run: RunId, op: ResourceOp) {
        if op.class == "stonith" {
            return self.try_device(run, op);
        }
        let request = match request((&self.name, &self.uuid), run, &op) {
            Ok(request) => request,
            Err(why) => {
                let outcome = Outcome::unstarted(OcfCode::NotInstalled, Status::NotInstalled, why);
                return self.inputs.send(ended(run, outcome, None));
            }
        };
        let (runner, inputs) = (self.runner.clone(), self.inputs.clone());
        tokio::spawn(async move {
            let (resource, action) = (request.resource.clone(), request.action);
            let (outcome, known) = run_and_ask(&runner, request).await;
            log(&resource, action, &outcome);
            inputs.send(ended(run, outcome, known));
        });
    }

    /// Takes a run back, or kills it.
    pub fn cancel(&self, run: RunId) {
        self.runner.cancel(OpId(run.0));
    }

    /// The result of a run need not be kept any longer.
    pub fn forget(&self, run: RunId) {
        self.runner.reported(OpId(run.0));
    }

    fn adopt(&self, in_flight: InFlight) {
        let (runner, inputs) = (self.runner.clone(), self.inputs.clone());
        tokio::spawn(async move {
            let run = RunId(in_flight.op.0);
            let asked = ask(&runner, in_flight.agent());
            let (resource, action) = (in_flight.resource.clone(), in_flight.action);
            let outcome = runner.adopt(in_flight).await;
            log(&resource, action, &outcome);
            inputs.send(ended(run, outcome, answer(asked).await));
        });
    }

    /// To "start" or "monitor" a fence device is to try whether it can be reached from here. One that was
    /// told of no nodes is asked for them.
    fn try_device(&self, run: RunId, op: ResourceOp) {
        let (registry, inputs) = (self.registry.clone(), self.inputs.clone());
        tokio::spawn(async move {
            let names = inputs.look(|node, _| {
                node.state().roster.values().map(|member| member.name.clone()).collect::<Vec<_>>()
            });
            let Some(names) = names.await else { return };
            let outcome = trial::of(&registry, &op, &names).await;
            inputs.send(Input::Event(Event::AgentEnded { run, outcome }));
        });
    }
}

/// The tools of the settings, if they are there: a cluster may have been founded from a directory of a
/// build that is gone, and no agent could write a score.
fn configured_tools(settings: &Settings) -> Option<PathBuf> {
    let dir = settings.tools_dir.clone()?;
    if !dir.is_dir() {
        tracing::warn!(dir = %dir.display(), "tools_dir is no directory: agents get our own tools");
        return None;
    }
    Some(dir)
}

/// An order in the runner's words; for the host of this name and number.
fn request(
    (name, uuid): (&NodeName, &Text),
    run: RunId,
    op: &ResourceOp,
) -> Result<Request, String> {
    let class = op.class.parse().map_err(|e: rota_runner::AgentError| e.to_string())?;
    let agent = Agent::new(class, op.provider.as_deref().unwrap_or_default(), &op.agent)
        .map_err(|error| error.to_string())?;
    // Where a service has no action of its own for it, it is what a monitor does.
    let is_old_word = op.operation == "status" && op.class != "ocf";
    let word = if is_old_word { "monitor" } else { op.operation.as_str() };
    let action = word.parse().map_err(|word| format!("agents have no action '{word}'"))?;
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

/// Meta attributes by the names that the runner prefixes; timeout, interval and name it adds
/// itself, the last two for recurring monitors alone.
fn agent_meta(op: &ResourceOp) -> BTreeMap<Text, Text> {
    let own = |(name, value): &(Text, Text)| {
        let name = name.strip_prefix("CRM_meta_").unwrap_or(name);
        (!matches!(name, "timeout" | "interval" | "name")).then(|| (name.into(), value.clone()))
    };
    // Whence and where to: for both ends of a migration, and not for the stop that follows.
    let ends = [("migrate_source", &op.migrate_source), ("migrate_target", &op.migrate_target)];
    let ends = ends.into_iter().filter_map(|(name, node)| Some((name.into(), node.clone()?.0)));
    op.meta.iter().filter_map(own).chain(ends).collect()
}

/// Writes what an agent said into our log, where people look for it by resource and action.
fn log(resource: &Text, action: Action, outcome: &Outcome) {
    for line in said(outcome) {
        tracing::info!("{resource} {action}: {line}");
    }
}

/// Lines of an agent that go into our log: those that it logged on its error output, which is where
/// agents log without a facility of their own. A flood is cut at its beginning.
fn said(outcome: &Outcome) -> Vec<String> {
    let lines: Vec<&str> = outcome.stderr.lines().filter(|line| !line.trim().is_empty()).collect();
    let readable = |line: &&str| {
        let kept = line.chars().take(LINE_CHARS_MAX);
        kept.map(|c| if c.is_control() { ' ' } else { c }).collect()
    };
    lines[lines.len().saturating_sub(LINES_MAX)..].iter().map(readable).collect()
}

/// Lines of one run, and characters of a line, that are logged.
const LINES_MAX: usize = 50;
const LINE_CHARS_MAX: usize = 500;

fn ended(run: RunId, outcome: Outcome, known: Option<AgentParams>) -> Input {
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
    let outcome = AgentOutcome {
        rc: outcome.code.into(),
        status,
        reason: outcome.exit_reason.into(),
        started: outcome.started,
        exec_ms: millis(outcome.exec_time),
        queue_ms: millis(outcome.queue_time),
        agent: known,
        listed: None,
    };
    Input::Event(Event::AgentEnded { run, outcome })
}

#[cfg(test)]
mod adopted;

#[cfg(test)]
mod tests {
    use rota_ids::{NodeId, Term, WallTime};
    use rota_node::PlanJob;
    use rota_node::planner::Ticket;
    use rota_transition::Task;

    use std::sync::Arc;

    use super::*;

    #[test]
    fn what_an_agent_logs_is_kept_line_by_line_and_bounded() {
        let of = |stderr: String| {
            let mut outcome = Outcome::unstarted(OcfCode::Ok, Status::Done, String::new());
            outcome.stderr = stderr;
            said(&outcome)
        };
        assert_eq!(of("INFO: waiting\n\n\u{1b}[31mbad".into()), ["INFO: waiting", " [31mbad"]);
        let flood = of("x".repeat(9_000) + "\n" + &"last\n".repeat(49));
        assert_eq!((flood.len(), flood[0].len()), (50, LINE_CHARS_MAX));
        assert_eq!(of("y\n".repeat(90)).len(), LINES_MAX);
    }

    #[test]
    fn agents_find_meta_attributes_under_the_names_they_know() {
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

    const MIGRATES: &str = "
        <cib validate-with='pacemaker-3.9' have-quorum='true'><configuration>
          <crm_config><cluster_property_set id='p'>
            <nvpair id='p1' name='stonith-enabled' value='false'/></cluster_property_set></crm_config>
          <nodes><node id='1' uname='n1'><instance_attributes id='s'>
            <nvpair id='s1' name='standby' value='on'/></instance_attributes></node>
            <node id='2' uname='n2'/></nodes>
          <resources><primitive id='vm' class='ocf' provider='t' type='D'><meta_attributes id='m'>
            <nvpair id='m1' name='allow-migrate' value='true'/></meta_attributes></primitive></resources>
          <constraints/></configuration><status>STATES</status></cib>";

    /// What the agents of a migration find, by their operations; of the plan that a DC makes.
    #[test]
    fn both_ends_of_a_migration_are_told_whence_and_where_to() {
        let state = |id: u32, rc: i32| {
            format!(
                "<node_state id='{id}' uname='n{id}' in_ccm='true' crmd='online' join='member' \
                 expected='member'><lrm id='{id}'><lrm_resources><lrm_resource id='vm' class='ocf' \
                 provider='t' type='D'><lrm_rsc_op id='vm_last_0' operation_key='vm_monitor_0' \
                 operation='monitor' call-id='1' rc-code='{rc}' op-status='0' interval='0' \
                 op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8' \
                 transition-magic='0:{rc};1:1:7:x'/></lrm_resource></lrm_resources></lrm></node_state>"
            )
        };
        let cib = MIGRATES.replace("STATES", &(state(1, 0) + &state(2, 7)));
        let job = PlanJob {
            ticket: Ticket { term: Term(1), number: 1 },
            cib: Arc::new(rota_cib::xml::read(cib.as_bytes()).expect("a good document")),
            dc: NodeId(1),
            expected: Vec::new(),
            lost: Vec::new(),
            left_behind: BTreeMap::new(),
            doubted: BTreeSet::new(),
            spared: BTreeSet::new(),
            needed: BTreeSet::new(),
            now: WallTime(1_700_000_000),
            zone: Default::default(),
            lately: Default::default(),
        };
        let mut found = BTreeMap::new();
        for action in job.run().graph.expect("a good plan").actions {
            let Task::Resource(op) = action.task else { continue };
            let host = (&action.node.expect("it has a node"), &Text::from("1"));
            let request = request(host, RunId(1), &op).expect("a good order");
            let env = rota_runner::environment(&Config::default(), &request);
            let end = |name: &str| env.get(&format!("OCF_RESKEY_CRM_meta_migrate_{name}")).cloned();
            found.insert(op.operation.to_string(), (end("source"), end("target")));
        }
        let both = (Some("n1".to_owned()), Some("n2".to_owned()));
        let wanted = [("migrate_to", both.clone()), ("migrate_from", both), ("stop", (None, None))];
        assert_eq!(found, wanted.map(|(name, ends)| (name.to_owned(), ends)).into());
    }
}
