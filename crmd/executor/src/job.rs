//! One operation, which may take several calls of the agent.

use std::sync::Arc;

use rota_ids::OpKind;
use rota_instance::probe::{Next, Probe};
use rota_instance::{OcfCode, Op, Role};
use rota_transition::ResourceOp;
use serde::{Deserialize, Serialize};

use crate::agent::{AgentOutcome, ExecStatus, RunId};
use crate::definition::Definition;
use crate::order::Order;
use crate::record;
use crate::row::Instance;

/// An operation in progress.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Job {
    pub order: Arc<Order>,
    pub op: Op,
    /// The current call.
    pub run: RunId,
    /// Whether the instance was known to run when the job began.
    pub was_running: bool,
    stage: Stage,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Stage {
    /// Calls the agent under each of these definitions, last first; as requested if there is none.
    Act(Vec<Arc<Definition>>),
    /// The result of the action was lost, so a monitor finds out what it did.
    Verify(Option<Arc<Definition>>),
    /// A probe or monitor, with its calls so far.
    Observe(Probe<Arc<Definition>>, Vec<(Arc<Definition>, AgentOutcome)>),
}

/// The result of a job.
pub(crate) struct Finished {
    /// The operation as the deciding call addressed it.
    pub call: ResourceOp,
    pub outcome: AgentOutcome,
    pub definitions: Vec<Arc<Definition>>,
}

impl Job {
    pub fn new(
        order: Arc<Order>,
        op: Op,
        configured: Option<Arc<Definition>>,
        instance: &Instance,
        run: RunId,
    ) -> Self {
        let retained = &instance.definitions;
        let stage = match op {
            Op::Probe { .. } | Op::Monitor { .. } => {
                let request = order.operation().filter(|_| retained.is_empty());
                let configured = configured.or_else(|| request.map(Definition::of).map(Arc::new));
                Stage::Observe(Probe::new(instance, configured), Vec::new())
            }
            Op::Start | Op::Reload | Op::Notify => Stage::Act(Vec::new()),
            Op::Stop => Stage::Act(retained.clone()),
            Op::Promote | Op::Demote | Op::MigrateTo(_) | Op::MigrateFrom(_) => {
                Stage::Act(retained.first().cloned().into_iter().collect())
            }
        };
        Self { order, op, run, was_running: instance.was_running, stage }
    }

    /// The current call of the agent.
    pub fn call(&self) -> ResourceOp {
        let call = self.addressed(self.definition().as_deref());
        match self.stage {
            Stage::Verify(_) => {
                ResourceOp { operation: OpKind::Monitor.into(), is_probe: true, ..call }
            }
            Stage::Act(_) | Stage::Observe(..) => call,
        }
    }

    /// Takes the result of the current call. None if another call is needed.
    pub fn advance(&mut self, mut outcome: AgentOutcome) -> Option<Finished> {
        let (definition, code) =
            (self.definition(), record::code(outcome.rc, outcome.status.number()));
        let is_lost = matches!(outcome.status, ExecStatus::Lost | ExecStatus::Cancelled);
        match (&mut self.stage, self.op) {
            (_, Op::Notify) => {}
            // These are safe to repeat.
            (_, Op::Stop | Op::Reload) | (Stage::Observe(..), _) if is_lost => return None,
            (stage, _) if is_lost => {
                *stage = Stage::Verify(definition);
                return None;
            }
            (Stage::Observe(..), _) => return self.observed(definition?, code, outcome),
            (Stage::Verify(_), op) if code.role() == op.target() => outcome.rc = 0,
            (Stage::Verify(_), _) if code.role() > Some(Role::Stopped) => {
                outcome.rc = OcfCode::Error.number();
            }
            (Stage::Act(remaining), _) if remaining.len() > 1 && code.is_success() => {
                remaining.pop();
                return None;
            }
            // Without quorum a node demotes whatever may be promoted, so this is no failure.
            (_, Op::Demote) if self.order.id.is_own() && code == OcfCode::NotRunning => {
                outcome.rc = 0
            }
            _ => {}
        }
        Some(Finished {
            call: self.addressed(definition.as_deref()),
            outcome,
            definitions: Vec::new(),
        })
    }

    fn observed(
        &mut self,
        definition: Arc<Definition>,
        code: OcfCode,
        outcome: AgentOutcome,
    ) -> Option<Finished> {
        let Stage::Observe(probe, calls) = &mut self.stage else { return None };
        // An agent that was replaced and uninstalled would block its successor for ever.
        let is_replaced = self.order.operation().is_some_and(|op| !definition.has_agent_of(op));
        probe.record(if is_replaced && code == OcfCode::NotInstalled {
            OcfCode::NotRunning
        } else {
            code
        });
        calls.push((definition, outcome));
        let Next::Report { outcome: found, call } = probe.next() else { return None };
        let (definition, mut outcome) = calls.swap_remove(call);
        // Clients would read these exit codes of a probe as "stopped".
        if matches!(self.op, Op::Probe { .. }) && found.code.is_unavailable() && self.was_running {
            outcome.reason = format!(
                "it was started here and may still run, but its agent is missing or cannot probe it (exit code {}: {})",
                outcome.rc, outcome.reason
            )
            .into();
            (outcome.rc, outcome.status) = (OcfCode::Error.number(), ExecStatus::Error);
        }
        Some(Finished {
            call: self.addressed(Some(&definition)),
            outcome,
            definitions: found.definitions,
        })
    }

    fn definition(&self) -> Option<Arc<Definition>> {
        match &self.stage {
            Stage::Act(remaining) => remaining.last().cloned(),
            Stage::Verify(definition) => definition.clone(),
            Stage::Observe(probe, _) => match probe.next() {
                Next::Call(definition) => Some(definition),
                Next::Report { .. } => None,
            },
        }
    }

    fn addressed(&self, definition: Option<&Definition>) -> ResourceOp {
        let address = |op: &ResourceOp| definition.map_or_else(|| op.clone(), |it| it.address(op));
        self.order.operation().map(address).unwrap_or_default()
    }
}
