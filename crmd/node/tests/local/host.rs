//! A local executor and its test inputs.

use rota_ids::{BootId, Incarnation, Moment, NodeName, StartId, Term, ViewId, WallTime};
use rota_node::entry::Entry;
use rota_node::local::{Local, Taken};
use rota_node::order::{Order, OrderId, OrderTask, Token};
use rota_node::{AgentOutcome, Effect, ExecStatus, Now, RunId};
use rota_transition::{OpKey, ResourceOp};

pub fn at(millis: u64) -> Now {
    Now { moment: Moment::from_millis(millis), wall: WallTime(0) }
}

pub fn token(term: u64, transition: u64) -> Token {
    Token { term: Term(term), view: ViewId(1), transition }
}

pub fn op(operation: &str, interval: u32) -> ResourceOp {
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

pub fn order(number: u64, token: Token, op: ResourceOp) -> Order {
    let id = OrderId { term: token.term, number };
    Order { id, token, task: OrderTask::Run(Box::new(op)), afterwards: None }
}

pub fn ended(rc: i32, status: ExecStatus) -> AgentOutcome {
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
pub struct Host {
    pub local: Local,
    pub entries: Vec<Entry>,
    pub todo: Vec<Effect>,
}

impl Host {
    pub fn new() -> Self {
        let life = Incarnation { boot: BootId(1), start: StartId(1) };
        let local = Local::new(NodeName::from("n1"), life, at(0), None);
        Self { local, entries: Vec::new(), todo: Vec::new() }
    }

    pub fn take(&mut self, now: Now, order: Order) -> Taken {
        self.local.take(now, order, &mut self.entries, &mut self.todo)
    }

    pub fn ended(&mut self, now: Now, run: RunId, outcome: AgentOutcome) {
        self.local.ended(now, run, outcome, &mut self.entries, &mut self.todo);
    }

    /// Runs begun since the last call, with what they run.
    pub fn begun(&mut self) -> Vec<(RunId, String)> {
        std::mem::take(&mut self.todo)
            .into_iter()
            .filter_map(|effect| match effect {
                Effect::RunAgent { run, op } => Some((run, op.operation.to_string())),
                _ => None,
            })
            .collect()
    }

    /// The exit codes reported since the last call.
    pub fn told(&mut self) -> Vec<i32> {
        std::mem::take(&mut self.entries)
            .into_iter()
            .filter_map(|entry| match entry {
                Entry::Result(result) => Some(result.record.rc),
                _ => None,
            })
            .collect()
    }
}
