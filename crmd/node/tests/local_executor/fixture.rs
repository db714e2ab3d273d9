//! A local executor and its test inputs.

use rota_ids::{BootId, Incarnation, Moment, NodeName, StartId, Term, ViewId, WallTime};
use rota_node::action_request::{ActionRequest, ActionRequestId, FencingToken, RequestedAction};
use rota_node::entry::Entry;
use rota_node::local::{Local, Taken};
use rota_node::{AgentOutcome, ExecStatus, Now, Output, RunId};
use rota_transition::{OpKey, ResourceOp};

pub fn at_millis(millis: u64) -> Now {
    Now { moment: Moment::from_millis(millis), wall: WallTime(0) }
}

pub fn token(term: u64, transition: u64) -> FencingToken {
    FencingToken { term: Term(term), view: ViewId(1), transition }
}

pub fn resource_op(operation: &str, interval: u32) -> ResourceOp {
    let key = OpKey { resource: "vip".into(), operation: operation.into(), interval };
    ResourceOp {
        resource: "vip".into(),
        class: "ocf".into(),
        agent: "Dummy".into(),
        operation: operation.into(),
        key,
        interval,
        ..ResourceOp::default()
    }
}

pub fn action_request(number: u64, token: FencingToken, op: ResourceOp) -> ActionRequest {
    let id = ActionRequestId { term: token.term, number };
    ActionRequest { id, token, task: RequestedAction::Run(Box::new(op)), afterwards: None }
}

pub fn agent_outcome(rc: i32, status: ExecStatus) -> AgentOutcome {
    let reason = String::new().into();
    AgentOutcome {
        rc,
        status,
        reason,
        started: WallTime(0),
        exec_ms: 1,
        queue_ms: 0,
        agent: None,
        listed: None,
    }
}

/// A local executor with its collected entries and effects.
pub struct ExecutorFixture {
    pub executor: Local,
    pub entries: Vec<Entry>,
    pub effects: Vec<Output>,
}

impl ExecutorFixture {
    pub fn new() -> Self {
        let incarnation = Incarnation { boot: BootId(1), start: StartId(1) };
        let executor = Local::new(NodeName::from("n1"), incarnation, at_millis(0), None);
        Self { executor, entries: Vec::new(), effects: Vec::new() }
    }

    pub fn submit_request(&mut self, now: Now, request: ActionRequest) -> Taken {
        self.executor.take(now, request, &mut self.entries, &mut self.effects)
    }

    pub fn finish_run(&mut self, now: Now, run: RunId, outcome: AgentOutcome) {
        self.executor.ended(now, run, outcome, &mut self.entries, &mut self.effects);
    }

    /// Runs begun since the last call, with what they run.
    pub fn take_started_runs(&mut self) -> Vec<(RunId, String)> {
        std::mem::take(&mut self.effects)
            .into_iter()
            .filter_map(|effect| match effect {
                Output::RunAgent { run, op } => Some((run, op.operation.to_string())),
                _ => None,
            })
            .collect()
    }

    /// The exit codes reported since the last call.
    pub fn take_reported_codes(&mut self) -> Vec<i32> {
        std::mem::take(&mut self.entries)
            .into_iter()
            .filter_map(|entry| match entry {
                Entry::Result(result) => Some(result.record.rc),
                _ => None,
            })
            .collect()
    }
}
