//! The invariants for every document: planning does not panic, the checker accepts the transition, planning is
//! deterministic, and repeated transitions converge.

use std::panic::{AssertUnwindSafe, catch_unwind};

use rota_cib::Cib;
use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Lifetime, NewValue, NodeUpdate, OperationFilter, apply,
};
use rota_execution::transition::{FenceAction, Graph, Task};
use rota_scheduler::{Options, Plan, is_fencing_enabled, plan, simulate};
use rota_types::WallTime;

use crate::generate::NOW;

/// What is wrong with a document's plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum InvariantViolation {
    /// The reader refuses a document that the generator made.
    Unread(String),
    /// A panic, with its message.
    Panic(String),
    /// The checker's findings.
    Refused(Vec<String>),
    /// Two plans for the same state differ.
    Undetermined,
    /// The transitions do not converge. Holds the last actions.
    DoesNotConverge(Vec<String>),
}

impl InvariantViolation {
    /// A short classification, which a reduction preserves.
    pub fn kind(&self) -> String {
        match self {
            Self::Unread(_) => "unread".into(),
            Self::Panic(what) => format!("panic {what}"),
            Self::Refused(findings) => {
                let words = findings.first().map(|f| {
                    f.split_whitespace()
                        .filter(|w| w.chars().all(char::is_alphabetic))
                        .collect::<Vec<_>>()
                        .join(" ")
                });
                format!("refused {}", words.unwrap_or_default())
            }
            Self::Undetermined => "undetermined".into(),
            Self::DoesNotConverge(lines) => {
                let what: std::collections::BTreeSet<&str> =
                    lines.iter().filter_map(|line| line.split_whitespace().nth(3)).collect();
                format!("restless {what:?}")
            }
        }
    }
}

/// The result of planning and executing a document.
#[derive(Clone, Debug, Default)]
pub struct Outcome {
    /// Lines of the summary.
    pub summary: Vec<String>,
    /// Lines of the execution.
    pub actions: Vec<String>,
    /// The status after the first transition.
    pub status: String,
    /// The number of transitions until convergence.
    pub rounds: usize,
}

/// The most transitions allowed before convergence. Expired failures, fencing and cleanups may each need another one.
const TRANSITIONS_MAX: usize = 4;

/// Plans and executes a document, and checks the invariants.
///
/// # Errors
/// The violated invariant.
pub fn check_invariants(text: &str) -> Result<Outcome, InvariantViolation> {
    match catch_unwind(AssertUnwindSafe(|| run_to_convergence(text))) {
        Ok(result) => result,
        Err(panic) => {
            let message = panic
                .downcast_ref::<String>()
                .cloned()
                .or_else(|| panic.downcast_ref::<&str>().map(|s| (*s).to_owned()));
            Err(InvariantViolation::Panic(message.unwrap_or_default()))
        }
    }
}

/// Plans and executes a document once, without checking the invariants.
///
/// # Errors
/// If the document cannot be parsed.
pub fn simulate_once(text: &str) -> Result<Outcome, InvariantViolation> {
    let mut cib = rota_cib::xml::read(text.as_bytes())
        .map_err(|error| InvariantViolation::Unread(error.to_string()))?;
    let now = WallTime(cib.header.execution_date.unwrap_or(NOW));
    let planned = plan(&cib, now, &Options { needs_device: true, ..Options::default() });
    let actions = simulate::execute(&mut cib, &planned.graph, &Vec::new(), now);
    let status = simulate::status_after(&cib, now, &Options::default());
    Ok(Outcome { summary: planned.summary, actions, status, rounds: 1 })
}

fn run_to_convergence(text: &str) -> Result<Outcome, InvariantViolation> {
    let mut cib = rota_cib::xml::read(text.as_bytes())
        .map_err(|error| InvariantViolation::Unread(error.to_string()))?;
    let now = WallTime(cib.header.execution_date.unwrap_or(NOW));
    let planned = plan_and_check(&cib, now)?;
    let actions = simulate::execute(&mut cib, &planned.graph, &Vec::new(), now);
    let status = simulate::status_after(&cib, now, &Options::default());
    let mut last = planned.graph;
    let mut outcome = Outcome { summary: planned.summary, actions, status, rounds: 1 };
    loop {
        apply_daemon_effects(&mut cib, &last, now);
        let next = plan_and_check(&cib, now)?;
        let lines = simulate::execute(&mut cib, &next.graph, &Vec::new(), now);
        let real: Vec<String> = lines.into_iter().filter(|line| is_real_action(line)).collect();
        if real.is_empty() {
            return Ok(outcome);
        }
        last = next.graph;
        outcome.rounds += 1;
        if outcome.rounds > TRANSITIONS_MAX {
            return Err(InvariantViolation::DoesNotConverge(real));
        }
    }
}

/// Applies the daemon's effects that the simulation omits: removing cancelled operations and cleared failures from the
/// history, recording unfencing, and taking shut-down nodes offline.
fn apply_daemon_effects(cib: &mut Cib, graph: &Graph, now: WallTime) {
    for action in &graph.actions {
        let id = action.node.as_ref().and_then(|name| {
            cib.status.nodes.iter().find(|state| state.uname == name.as_str()).map(|s| s.id.clone())
        });
        let Some(id) = id else { continue };
        let forget = |resource: &rota_cib::Text, filter| Change::ForgetOperations {
            resource: resource.clone(),
            node: Some(id.clone()),
            filter,
        };
        let change = match &action.task {
            Task::Cancel { resource, operation, interval } => {
                let operation = operation.clone();
                forget(resource, OperationFilter::Repeated { operation, interval_ms: *interval })
            }
            Task::ClearFailures { resource, operation: None } => {
                forget(resource, OperationFilter::Failures)
            }
            Task::ClearFailures { resource, operation: Some((operation, interval)) } => {
                let (operation, interval_ms) = (operation.clone(), Some(*interval));
                forget(resource, OperationFilter::FailuresOf { operation, interval_ms })
            }
            Task::Fence { action: FenceAction::On, .. } => Change::SetAttribute(AttributeChange {
                node: id.clone(),
                name: "#node-unfenced".into(),
                value: NewValue::Set(now.0.to_string().into()),
                lifetime: Lifetime::UntilReboot,
                kind: AttributeKind::Plain,
                set: None,
            }),
            Task::Shutdown => Change::NodeState(NodeUpdate {
                id: id.clone(),
                in_ccm: Some("false".into()),
                crmd: Some("offline".into()),
                join: Some("down".into()),
                expected: Some("down".into()),
                ..NodeUpdate::default()
            }),
            Task::Pseudo { .. }
            | Task::Resource(_)
            | Task::Fence { .. }
            | Task::DeleteHistory { .. }
            | Task::Maintenance { .. }
            | Task::LiftShutdownLock { .. } => continue,
        };
        // This fails only for unknown nodes.
        let _ = apply(cib, &change, now);
    }
}

/// Whether a line is a real action. Shutdown and maintenance requests change nothing in a simulation.
fn is_real_action(line: &str) -> bool {
    !line.starts_with("Pseudo action:")
        && !line.contains("do_shutdown")
        && !line.contains("maintenance_nodeattr")
}

/// Plans twice to check determinism, then runs the checker.
fn plan_and_check(cib: &Cib, now: WallTime) -> Result<Plan, InvariantViolation> {
    let options = Options { scores: true, ..Options::default() };
    let first = plan(cib, now, &options);
    let again = plan(cib, now, &options);
    if format!("{first:?}") != format!("{again:?}") {
        return Err(InvariantViolation::Undetermined);
    }
    let findings =
        rota_verifier::check(cib, &first.graph, is_fencing_enabled(cib, now, &options.zone));
    if findings.is_empty() {
        return Ok(first);
    }
    Err(InvariantViolation::Refused(findings.iter().map(ToString::to_string).collect()))
}
