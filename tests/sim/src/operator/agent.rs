//! The agent of operator runs. It acts on the service that its parameters name, so the hosts' ground truth is kept by
//! service and not by resource ID.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::change::NewValue;
use rota_engine::RunId;
use rota_execution::transition::ResourceOp;
use rota_types::{Text, strip_instance_suffix};

use super::{OperatorBug, pick};
use crate::agent_models::AttributeWrite;
use crate::agent_options::parameter;
use crate::agents::{AgentRun, NOT_RUNNING, RunState, VALIDATE};
use crate::rng::Rng;
use crate::world::World;

const UNIMPLEMENTED: i32 = 3;

/// How an agent answers `validate-all`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Validation {
    /// It rejects what its other actions reject.
    Accurate,
    /// It exits with 3.
    Unimplemented,
    /// It accepts everything.
    AlwaysAccepts,
    /// It rejects everything, like an agent whose dependencies are not running.
    AlwaysRejects,
}

/// The behaviour of the agent that all resources use.
#[derive(Clone, Copy, Debug)]
pub struct Agent {
    /// Its answer to `validate-all`.
    pub validation: Validation,
    /// The exit code of every other action, probes and stops included, for an invalid parameter: 2, 5 or 6.
    pub rejection: i32,
    /// Whether it finds only a service that was started under the same resource ID, as through a PID file.
    pub uses_id: bool,
}

impl Agent {
    /// An agent that finds its service by its parameters alone.
    pub const fn new(validation: Validation, rejection: i32) -> Self {
        Self { validation, rejection, uses_id: false }
    }

    pub(super) fn random(rng: &mut Rng) -> Self {
        use Validation::{Accurate, AlwaysAccepts, AlwaysRejects, Unimplemented};
        let validation =
            pick(rng, &[Accurate, Accurate, Accurate, Unimplemented, AlwaysAccepts, AlwaysRejects]);
        Self { validation, rejection: pick(rng, &[2, 5, 6]), uses_id: rng.chance(300) }
    }
}

/// What determines the agent's answers.
pub(super) struct AgentState {
    pub behaviour: Agent,
    pub bug: Option<OperatorBug>,
    /// The values of `edition` that are mistyped or no longer work.
    pub invalid_editions: BTreeSet<Text>,
    /// The resource that last started each service on each host.
    pub started_by: BTreeMap<(usize, Text), Text>,
}

impl AgentState {
    pub fn new(behaviour: Agent) -> Self {
        Self {
            behaviour,
            bug: None,
            invalid_editions: BTreeSet::new(),
            started_by: BTreeMap::new(),
        }
    }

    /// Whether another resource than the operation's last started its service on this host.
    pub fn is_foreign(&self, host: usize, op: &ResourceOp) -> bool {
        self.started_by.get(&(host, op.resource.clone())).is_some_and(|id| id != resource_id(op))
    }

    /// The exit code of an operation that ends without touching the service.
    fn early_exit(&self, host: usize, op: &ResourceOp) -> Option<i32> {
        let is_invalid = self.invalid_editions.contains(&parameter(op, "edition"));
        let is_hidden = self.behaviour.uses_id && self.is_foreign(host, op);
        let rejection = match self.bug {
            Some(OperatorBug::HidesRejection) => 1,
            _ => self.behaviour.rejection,
        };
        match (op.operation.as_str(), self.behaviour.validation) {
            (VALIDATE, _) if self.bug == Some(OperatorBug::SkipsValidation) => Some(0),
            (VALIDATE, Validation::Unimplemented) => Some(UNIMPLEMENTED),
            (VALIDATE, Validation::AlwaysAccepts) => Some(0),
            (VALIDATE, Validation::AlwaysRejects) => Some(rejection),
            _ if is_invalid => Some(rejection),
            ("stop", _) if is_hidden => Some(0),
            ("monitor" | "demote", _) if is_hidden => Some(NOT_RUNNING),
            _ => None,
        }
    }
}

/// The configured ID of the resource of an operation that [`World::resolve_service`] has redirected.
pub(super) fn resource_id(op: &ResourceOp) -> &str {
    strip_instance_suffix(&op.key.resource)
}

impl World {
    /// Redirects an operation to its service. Each instance of a globally unique clone is a service of its own.
    pub(crate) fn resolve_service(&mut self, host: usize, run: RunId, op: &mut ResourceOp) {
        let Some(state) = &self.operator else { return };
        let suffix = &op.resource[strip_instance_suffix(&op.resource).len()..];
        let service = format!("{}{suffix}", parameter(op, "service"));
        op.key.resource = std::mem::replace(&mut op.resource, service.into());
        let exit = state.agent.early_exit(host, op);
        self.hosts[host].run.services.early_exits.extend(exit.map(|code| (run, code)));
    }

    /// Logs an agent's result, and sets the promotion score of a running clone instance.
    pub(crate) fn on_service_agent_finished(&mut self, host: usize, run: RunId) {
        let services = &self.hosts[host].run.services;
        let run = services.runs.get(&run).filter(|_| self.operator.is_some());
        let Some(AgentRun { op, state: RunState::Ended(outcome), .. }) = run else { return };
        // A running monitor keeps the environment that it had before its resource became promotable.
        let clone_id = format!("{}-clone", resource_id(op));
        let mut resources = self.cib().into_iter().flat_map(|cib| &cib.config.resources);
        let is_clone = resources.any(|it| it.id() == clone_id.as_str());
        let score = if services.promoted.contains(&op.resource) { "20" } else { "10" };
        let write = (is_clone && services.active.contains(&op.resource)).then(|| {
            let name = format!("master-{}", resource_id(op));
            AttributeWrite::new(host, name, NewValue::Set(score.into()))
        });
        if let Some(state) = self.operator.as_mut().filter(|_| op.interval == 0) {
            state.harm.last_operation_at = self.now;
        }
        if op.interval == 0 || outcome.rc != op.expected_rc {
            let (name, edition) = (self.name(host), parameter(op, "edition"));
            self.log(format!(
                "{name}: {} ({}, {edition}) exits with {}",
                op.key, op.resource, outcome.rc
            ));
        }
        if let Some(write) = write {
            self.submit_attribute_write(host, write);
        }
    }
}
