//! One operation, which may take several calls of the agent.

use std::sync::Arc;

use crate::transition::ResourceOp;
use rota_instance::lifecycle::{Rejection, counts_as_inactive};
use rota_instance::probe::{Probe, ProbeStep};
use rota_instance::{OcfCode, Op, Role};
use rota_types::OpKind;
use serde::{Deserialize, Serialize};

use crate::executor::action_request::ActionRequest;
use crate::executor::agent::{AgentOutcome, ExecStatus, RunId};
use crate::executor::definition::{Definition, is_validation};
use crate::executor::instance_row::Instance;
use crate::executor::record;

/// An operation in progress.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Job {
    #[serde(rename = "order")]
    pub request: Arc<ActionRequest>,
    pub op: Op,
    /// The id of the job's current agent call.
    pub run: RunId,
    /// Whether the instance was known to run when the job began.
    pub was_running: bool,
    /// The value of [`counts_as_inactive`] when the job began.
    #[serde(default)]
    was_inactive: bool,
    stage: JobStage,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum JobStage {
    /// Runs the action once per definition (agent and parameters), last first. If empty, runs it as requested.
    Act(Vec<Arc<Definition>>),
    /// The result of the action was lost, so a monitor finds out what it did.
    Verify(Option<Arc<Definition>>),
    /// A probe or monitor, with the results of its agent calls so far.
    Observe(Probe<Arc<Definition>>, Vec<(Arc<Definition>, AgentOutcome)>),
    /// Validates the new parameters. After their failure, which it holds, it validates the definition in use.
    Validate(Option<Arc<Definition>>, Option<AgentOutcome>),
}

/// The result of a job.
pub(crate) struct JobResult {
    /// The operation with the agent and parameters of the call that determined the result.
    pub call: ResourceOp,
    pub outcome: AgentOutcome,
    pub definitions: Vec<Arc<Definition>>,
}

impl Job {
    pub fn new(
        action: Arc<ActionRequest>,
        op: Op,
        configured: Option<Arc<Definition>>,
        instance: &Instance,
        run: RunId,
    ) -> Self {
        let retained = &instance.definitions;
        let stage = match op {
            Op::Probe { .. } | Op::Monitor { .. } => {
                let request = action.operation().filter(|_| retained.is_empty());
                let configured =
                    configured.or_else(|| request.map(Definition::from_op).map(Arc::new));
                JobStage::Observe(Probe::new(instance, configured), Vec::new())
            }
            Op::Notify if action.operation().is_some_and(is_validation) => {
                JobStage::Validate(retained.first().cloned(), None)
            }
            Op::Start | Op::Reload => JobStage::Act(Vec::new()),
            Op::Stop => JobStage::Act(retained.clone()),
            Op::Promote | Op::Demote | Op::MigrateTo(_) | Op::MigrateFrom(_) | Op::Notify => {
                JobStage::Act(retained.first().cloned().into_iter().collect())
            }
        };
        let was_inactive = counts_as_inactive(instance, op);
        Self { request: action, op, run, was_running: instance.was_running, was_inactive, stage }
    }

    /// Whether the current call of the agent is a `migrate_to`.
    pub const fn is_migrating(&self) -> bool {
        matches!((self.op, &self.stage), (Op::MigrateTo(_), JobStage::Act(_)))
    }

    /// The current call of the agent.
    pub fn current_call(&self) -> ResourceOp {
        let call = self.op_for_definition(self.definition().as_deref());
        match self.stage {
            JobStage::Verify(_) => {
                ResourceOp { operation: OpKind::Monitor.into(), is_probe: true, ..call }
            }
            JobStage::Act(_) | JobStage::Observe(..) | JobStage::Validate(..) => call,
        }
    }

    /// Processes the result of the current agent call. Returns `None` if the job needs another call.
    pub fn advance(&mut self, mut outcome: AgentOutcome) -> Option<JobResult> {
        let (definition, code) =
            (self.definition(), record::ocf_code(outcome.rc, outcome.status.number()));
        let is_lost = matches!(outcome.status, ExecStatus::Lost | ExecStatus::Cancelled);
        match (&mut self.stage, self.op) {
            (JobStage::Validate(..), _) if is_lost => return None,
            (JobStage::Validate(..), _) => return self.record_validation(code, outcome),
            (_, Op::Notify) => {}
            // Stops, reloads, probes and monitors are safe to repeat after a lost result.
            (_, Op::Stop | Op::Reload) | (JobStage::Observe(..), _) if is_lost => return None,
            (stage, _) if is_lost => {
                *stage = JobStage::Verify(definition);
                return None;
            }
            (JobStage::Observe(..), _) => {
                return self.record_observation(definition?, code, outcome);
            }
            (JobStage::Verify(_), op) if code.role() == op.target_role() => outcome.rc = 0,
            (JobStage::Verify(_), _) if code.role() > Some(Role::Stopped) => {
                outcome.rc = OcfCode::Error.number();
            }
            (JobStage::Act(remaining), _) if remaining.len() > 1 && code.is_success() => {
                remaining.pop();
                return None;
            }
            // Without quorum a node demotes anything that may be promoted, so "not running" is a success.
            (_, Op::Demote) if self.request.id.is_local() && code == OcfCode::NotRunning => {
                outcome.rc = 0
            }
            _ => {}
        }
        Some(JobResult {
            call: self.op_for_definition(definition.as_deref()),
            outcome,
            definitions: Vec::new(),
        })
    }

    /// Updates the instance's rejected definition with the current call's outcome, and corrects that accordingly.
    pub fn track_rejection(
        &self,
        rejection: &mut Rejection<Arc<Definition>>,
        outcome: &mut AgentOutcome,
    ) {
        let code = match outcome.status {
            ExecStatus::Lost | ExecStatus::Cancelled => return,
            // A start whose result was lost may have had any effect.
            ExecStatus::Done if !matches!(self.stage, JobStage::Verify(_)) => {
                OcfCode::parse(outcome.rc)
            }
            _ => OcfCode::Error,
        };
        let request =
            self.request.operation().filter(|_| code.is_rejection() || !rejection.is_empty());
        let Some(configured) = request.map(Definition::from_op).map(Arc::new) else { return };
        let called = self.definition().unwrap_or_else(|| Arc::clone(&configured));
        rejection.record(self.op, &called, self.was_inactive, code);
        let meaning = rejection.interpret(self.op, &called, called == configured, code);
        if meaning != code {
            outcome.rc = meaning.number();
        }
    }

    /// New parameters are rejected only if those in use pass. Otherwise the agent cannot validate here.
    fn record_validation(&mut self, code: OcfCode, outcome: AgentOutcome) -> Option<JobResult> {
        let JobStage::Validate(in_use, failure) = &mut self.stage else { return None };
        let is_refused = outcome.status == ExecStatus::Done
            && code.role().is_none()
            && code != OcfCode::Unimplemented;
        let outcome = match failure.take() {
            Some(failure) if code.is_success() => failure,
            None if is_refused && in_use.is_some() => {
                *failure = Some(outcome);
                return None;
            }
            _ => AgentOutcome { rc: 0, status: ExecStatus::Done, ..outcome },
        };
        Some(JobResult { call: self.op_for_definition(None), outcome, definitions: Vec::new() })
    }

    fn record_observation(
        &mut self,
        definition: Arc<Definition>,
        code: OcfCode,
        outcome: AgentOutcome,
    ) -> Option<JobResult> {
        let JobStage::Observe(probe, calls) = &mut self.stage else { return None };
        // Treat a replaced and uninstalled agent as not running, or it would block its replacement forever.
        let is_replaced = self.request.operation().is_some_and(|op| !definition.has_same_agent(op));
        probe.record(if is_replaced && code == OcfCode::NotInstalled {
            OcfCode::NotRunning
        } else {
            code
        });
        calls.push((definition, outcome));
        let ProbeStep::Report { outcome: found, call } = probe.next() else { return None };
        let (definition, mut outcome) = calls.swap_remove(call);
        // Turn "not installed" and "invalid parameter" into errors, or clients would assume "stopped".
        if matches!(self.op, Op::Probe { .. }) && found.code.is_unavailable() && self.was_running {
            outcome.reason = format!(
                "it was started or migrated here and may still run, but its agent is missing or cannot probe it (exit code {}: {})",
                outcome.rc, outcome.reason
            )
            .into();
            (outcome.rc, outcome.status) = (OcfCode::Error.number(), ExecStatus::Error);
        }
        Some(JobResult {
            call: self.op_for_definition(Some(&definition)),
            outcome,
            definitions: found.definitions,
        })
    }

    fn definition(&self) -> Option<Arc<Definition>> {
        match &self.stage {
            JobStage::Act(remaining) => remaining.last().cloned(),
            JobStage::Verify(definition) => definition.clone(),
            JobStage::Validate(in_use, failure) => in_use.clone().filter(|_| failure.is_some()),
            JobStage::Observe(probe, _) => match probe.next() {
                ProbeStep::Call(definition) => Some(definition),
                ProbeStep::Report { .. } => None,
            },
        }
    }

    fn op_for_definition(&self, definition: Option<&Definition>) -> ResourceOp {
        let address = |op: &ResourceOp| definition.map_or_else(|| op.clone(), |it| it.apply_to(op));
        self.request.operation().map(address).unwrap_or_default()
    }
}
