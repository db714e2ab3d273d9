//! The replicated state of one member, a remote host and a guest, and the entries that change it.

use rota_cib::remote::Kind;
use rota_executor::remote::Hello;
use rota_executor::{Instance, OperationResult, Report, record};
use rota_fencing::{Proof, Verdict};
use rota_ids::{BootId, Incarnation, NodeId, NodeName, StartId, Term, WallTime};
use rota_instance::{ActiveLimit, Key, Limits, OcfCode, ProbeCause};
use rota_node::entry::{Entry, Member, Proposal, ProposalId, Request};
use rota_node::level::LEVEL;
use rota_node::order::{Order, OrderId, OrderTask, Token};
use rota_node::remotes::{RemoteEvent, Response};
use rota_node::state::{Answer, ClusterState, FIRST_REMOTE};
use rota_transition::{OpKey, ResourceOp};

pub const HOST: usize = 0;
pub const GUEST: usize = 1;

const NAMES: [&str; 2] = ["r1", "g1"];
/// The one resource of each node. The guest runs in the host's.
const RESOURCES: [&str; 2] = ["vm", "db"];
const MEMBER: NodeId = NodeId(1);
const DAEMON: Incarnation = Incarnation { boot: BootId(1), start: StartId(1) };
const NOW: WallTime = WallTime(1_000_000);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Operation {
    Probe,
    Start,
    Stop,
}

/// An intent: its number and its operation.
pub type Call = (u64, Operation);

#[derive(Clone, Debug, PartialEq)]
pub struct Log {
    pub state: ClusterState,
    number: u64,
}

pub fn id(node: usize) -> NodeId {
    NodeId(FIRST_REMOTE.0 + node as u32)
}

fn order(node: usize, (number, operation): Call) -> Order {
    let (resource, name) = (RESOURCES[node], ["monitor", "start", "stop"][operation as usize]);
    let op = ResourceOp {
        key: OpKey { resource: resource.into(), operation: name.into(), interval: 0 },
        resource: resource.into(),
        class: "lsb".into(),
        agent: resource.into(),
        operation: name.into(),
        is_probe: operation == Operation::Probe,
        ..ResourceOp::default()
    };
    let id = OrderId { term: Term(1), number };
    Order { id, token: Token::default(), task: OrderTask::Run(Box::new(op)), afterwards: None }
}

impl Log {
    pub fn new() -> Self {
        let links = vec![([10, 0, 0, 1], 7610).into()];
        let member = Member { id: MEMBER, name: "n1".into(), links };
        let found = Entry::Found { cluster: "model".into(), member, life: DAEMON };
        let mut log = Self { state: ClusterState::founded_at_level(&found, NOW, LEVEL), number: 1 };
        let kinds = [Kind::Host, Kind::Guest(RESOURCES[HOST].into())];
        let nodes = NAMES.into_iter().map(NodeName::from).zip(kinds).collect();
        assert!(log.commit(Entry::Remote(vec![RemoteEvent::Added(nodes)])));
        log
    }

    /// A number that was never used.
    pub fn fresh(&mut self) -> u64 {
        self.number += 1;
        self.number
    }

    pub fn row(&self, node: usize) -> Option<&Instance> {
        self.state.table()?.get(&Key { node: id(node), name: RESOURCES[node].into() })
    }

    pub fn pending(&self, node: usize) -> Option<Call> {
        let intent = self.row(node)?.next_intent()?;
        let operation = match intent.op {
            rota_instance::Op::Start => Operation::Start,
            rota_instance::Op::Stop => Operation::Stop,
            _ => Operation::Probe,
        };
        Some((intent.id.1, operation))
    }

    pub fn epoch(&self, node: usize) -> u64 {
        self.state.remote(id(node)).expect("it was added").epoch
    }

    /// Requests an operation of a node's resource. Returns whether it was admitted.
    pub fn dispatch(&mut self, node: usize, operation: Operation) -> bool {
        self.dispatch_on(id(node), node, operation)
    }

    /// Whether the member could start a node's resource now.
    pub fn admits_recovery(&self, node: usize) -> bool {
        self.clone().dispatch_on(MEMBER, node, Operation::Start)
    }

    /// No probe is required, as with `resource-discovery=never`: the table alone has to be safe.
    fn dispatch_on(&mut self, target: NodeId, node: usize, operation: Operation) -> bool {
        let order = order(node, (self.fresh(), operation));
        let request = Request::parse(target, order, |_| None).expect("a known operation");
        let limits = Limits { active: ActiveLimit::Total(1), ..Limits::default() };
        self.commit(Entry::Dispatch(Box::new(Request { limits, ..request })))
    }

    /// Every restarted daemon has lost its runtime directory, and asks for probes.
    pub fn connect(&mut self, node: usize, incarnation: Incarnation, epoch: u64) -> bool {
        let reprobe = (incarnation.start.0 > 1).then_some(ProbeCause::Unknown);
        let (running, version) = Default::default();
        let hello = Box::new(Hello { incarnation, epoch, reprobe, running, version });
        let event =
            RemoteEvent::Connected { node: id(node), gateway: MEMBER, address: None, hello };
        self.commit(Entry::Remote(vec![event]))
    }

    pub fn lose(&mut self, node: usize) -> bool {
        let (epoch, response) = (self.epoch(node), Response::Recover);
        self.commit(Entry::Remote(vec![RemoteEvent::Lost { node: id(node), epoch, response }]))
    }

    pub fn confirm_fencing(&mut self, node: usize, daemon: Incarnation) -> bool {
        let proof = Proof::PoweredOff { devices: Vec::new() };
        self.commit(Entry::Verdict(Verdict::new(NAMES[node].into(), Some(daemon), proof)))
    }

    pub fn report(&mut self, node: usize, daemon: Incarnation, call: Call, code: OcfCode) -> bool {
        let (order, name) = (order(node, call), NodeName::from(NAMES[node]));
        let op = order.operation().expect("it calls an agent");
        let mut record = record::blank(&name, op, record::transition_key(op, Some(&order)));
        (record.rc, record.call_id) = (code.number(), call.0 as i64);
        self.commit(Entry::Report(Box::new(Report {
            incarnation: daemon,
            instance: op.resource.clone(),
            order: order.id,
            sequence: record.call_id,
            result: Some(OperationResult::new(&name, daemon, op, Some(&order), record)),
            definitions: Vec::new(),
            node: name,
        })))
    }

    fn commit(&mut self, entry: Entry) -> bool {
        let id = ProposalId { node: MEMBER, life: DAEMON, number: self.fresh() };
        let proposal = Proposal { id, settled_below: id.number, at: NOW, entry };
        matches!(self.state.apply(&proposal).answer, Some(Answer::Done(_)))
    }
}
