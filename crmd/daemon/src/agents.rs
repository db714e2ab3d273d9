//! Runs resource agents for the node, and reports their results as events.

mod metadata;
mod output;
mod tools;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result};
use rota_fencing_devices::Registry;
use rota_ids::{NodeName, Text};
use rota_node::{AgentOutcome, AgentParams, Event, ExecStatus, RunId};
use rota_runner::{
    Agent, Config, InFlight, Keeper, OcfCode, OpId, Outcome, Recovered, Request, Runner, Status,
};
use rota_settings::Settings;
use rota_transition::ResourceOp;

use self::output::Expected;
use crate::fencing::monitor;
use crate::inputs::{Input, Inputs};

/// The argument that makes rotad act as the keeper of one agent (see [`rota_runner::keeper`]).
pub const KEEPER: &str = "keep-agent";

/// The agents that run on this node.
pub struct Agents {
    runner: Runner,
    registry: Registry,
    name: NodeName,
    uuid: Text,
    inputs: Inputs,
    recovered: Mutex<Option<Recovered>>,
}

impl Agents {
    /// Opens this boot's operation journal.
    pub fn open(settings: &Settings, inputs: Inputs, registry: Registry) -> Result<Self> {
        let defaults = Config::default();
        let own = std::env::current_exe().context("could not locate rotad")?;
        // `rota-keeper` is cheaper to start. The fallback path stays valid when the binary is
        // upgraded.
        let keeper = own.parent().and_then(Keeper::in_directory).unwrap_or_else(|| Keeper {
            program: "/proc/self/exe".into(),
            args: vec![KEEPER.to_owned()],
        });
        let socket = settings.run_dir.join("rota.sock");
        let mut agent_env = settings.agent_env.clone();
        agent_env.insert("ROTA_SOCKET".to_owned(), socket.to_string_lossy().into_owned());
        let config = Config {
            ocf_root: settings.ocf_root.clone().unwrap_or(defaults.ocf_root.clone()),
            tools: configured_tools(settings).or_else(|| tools::install(&own, &settings.run_dir)),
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

    /// The previous daemon's runs that have a result or are still in flight.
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
        let (runner, inputs) = (self.runner.clone(), self.inputs.clone());
        tokio::spawn(async move {
            let results = recovered.finished.into_iter();
            let lookup =
                results.map(|result| (metadata::fetch(&runner, result.agent.as_ref()), result));
            // Metadata is fetched concurrently; results keep their order.
            for (lookup, result) in lookup.collect::<Vec<_>>() {
                let params = metadata::params(lookup).await;
                inputs.send(result_event(RunId(result.op.0), result.outcome, params));
            }
        });
        for in_flight in recovered.in_flight {
            self.adopt(in_flight);
        }
    }

    /// Starts reporting systemd units that exit.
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

    /// Runs an agent. The result arrives as an event.
    pub fn run(&self, run: RunId, op: ResourceOp) {
        if op.class == "stonith" {
            return self.monitor_device(run, op);
        }
        let request = match request((&self.name, &self.uuid), run, &op) {
            Ok(request) => request,
            Err(why) => {
                let outcome = Outcome::unstarted(OcfCode::NotInstalled, Status::NotInstalled, why);
                return self.inputs.send(result_event(run, outcome, None));
            }
        };
        let (runner, inputs) = (self.runner.clone(), self.inputs.clone());
        tokio::spawn(async move {
            let (resource, action) = (request.resource.clone(), request.action);
            let (outcome, params) = metadata::run_with_params(&runner, request).await;
            let expected =
                if op.is_probe { Expected::AnyState } else { Expected::Code(op.expected_rc) };
            output::log(&resource, action, expected, &outcome);
            inputs.send(result_event(run, outcome, params));
        });
    }

    /// Dequeues a run, or kills it.
    pub fn cancel(&self, run: RunId) {
        self.runner.cancel(OpId(run.0));
    }

    /// Removes a committed result from the journal.
    pub fn forget(&self, run: RunId) {
        self.runner.reported(OpId(run.0));
    }

    fn adopt(&self, in_flight: InFlight) {
        let (runner, inputs) = (self.runner.clone(), self.inputs.clone());
        tokio::spawn(async move {
            let run = RunId(in_flight.op.0);
            let lookup = metadata::fetch(&runner, in_flight.agent());
            let (resource, action) = (in_flight.resource.clone(), in_flight.action);
            let outcome = runner.adopt(in_flight).await;
            output::log(&resource, action, Expected::Code(0), &outcome);
            inputs.send(result_event(run, outcome, metadata::params(lookup).await));
        });
    }

    fn monitor_device(&self, run: RunId, op: ResourceOp) {
        let (registry, inputs) = (self.registry.clone(), self.inputs.clone());
        tokio::spawn(async move {
            let names = inputs.query(|node| {
                node.state().roster.values().map(|member| member.name.clone()).collect::<Vec<_>>()
            });
            let Some(names) = names.await else { return };
            let outcome = monitor::run(&registry, &op, &names).await;
            inputs.send(Input::Event(Event::AgentEnded { run, outcome }));
        });
    }
}

/// `tools_dir`, if it exists. It may point into a deleted build directory.
fn configured_tools(settings: &Settings) -> Option<PathBuf> {
    let dir = settings.tools_dir.clone()?;
    if !dir.is_dir() {
        tracing::warn!(dir = %dir.display(), "tools_dir is not a directory; using the default tools");
        return None;
    }
    Some(dir)
}

/// Translates an operation for the runner.
fn request(
    (name, uuid): (&NodeName, &Text),
    run: RunId,
    op: &ResourceOp,
) -> Result<Request, String> {
    let class = op.class.parse().map_err(|e: rota_runner::AgentError| e.to_string())?;
    let agent = Agent::new(class, op.provider.as_deref().unwrap_or_default(), &op.agent)
        .map_err(|error| error.to_string())?;
    // Outside OCF, `status` is another name for `monitor`.
    let is_monitor_alias = op.operation == "status" && op.class != "ocf";
    let verb = if is_monitor_alias { "monitor" } else { op.operation.as_str() };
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
    // Set for both migration actions, but not for the stop that follows.
    let endpoints =
        [("migrate_source", &op.migrate_source), ("migrate_target", &op.migrate_target)];
    let endpoints =
        endpoints.into_iter().filter_map(|(name, node)| Some((name.into(), node.clone()?.0)));
    op.meta.iter().filter_map(own).chain(endpoints).collect()
}

fn result_event(run: RunId, outcome: Outcome, params: Option<AgentParams>) -> Input {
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
        agent: params,
        listed: None,
    };
    Input::Event(Event::AgentEnded { run, outcome })
}

#[cfg(test)]
mod adoption_tests;

#[cfg(test)]
mod tests {
    use rota_ids::{NodeId, Term, WallTime};
    use rota_node::PlanJob;
    use rota_node::planner::Ticket;
    use rota_transition::Task;

    use std::sync::Arc;

    use super::*;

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

    #[test]
    fn both_migration_actions_get_source_and_target() {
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
        assert_eq!(found, wanted.map(|(name, endpoints)| (name.to_owned(), endpoints)).into());
    }
}
