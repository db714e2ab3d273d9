//! The replicated state of one member, a remote host and a guest, and the entries that change it.

use rota_cib::remote::Kind;
use rota_engine::action_request::{ActionRequest, ActionRequestId, FencingToken, RequestedAction};
use rota_engine::entry::{DispatchRequest, Entry, Member, Proposal, ProposalId};
use rota_engine::level::LATEST;
use rota_engine::remotes::{LossResponse, RemoteEvent};
use rota_engine::state::{ClusterState, FIRST_REMOTE_ID, ProposalOutcome};
use rota_execution::executor::remote::Hello;
use rota_execution::executor::{Instance, OperationResult, Report, record};
use rota_execution::transition::{OpKey, ResourceOp};
use rota_fencing::{Proof, Verdict};
use rota_instance::{ActiveLimit, Key, Limits, OcfCode, ProbeCause};
use rota_types::{BootId, Incarnation, NodeId, NodeName, StartId, Term, WallTime};

pub const HOST: usize = 0;
pub const GUEST: usize = 1;

const NODE_NAMES: [&str; 2] = ["r1", "g1"];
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
pub type NumberedOperation = (u64, Operation);

#[derive(Clone, Debug, PartialEq)]
pub struct ReplicatedState {
    pub state: ClusterState,
    /// Whether the state was recovered, so that only a probe shows what the host runs.
    pub is_recovered: bool,
    last_number: u64,
}

pub fn node_id(node: usize) -> NodeId {
    NodeId(FIRST_REMOTE_ID.0 + node as u32)
}

fn action_request(node: usize, (number, operation): NumberedOperation) -> ActionRequest {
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
    let id = ActionRequestId { term: Term(1), number };
    ActionRequest {
        id,
        token: FencingToken::default(),
        task: RequestedAction::Run(Box::new(op)),
        post_notifications: None,
    }
}

impl ReplicatedState {
    pub fn new() -> Self {
        let links = vec![([10, 0, 0, 1], 7610).into()];
        let member = Member { id: MEMBER, name: "n1".into(), links };

        let mut log = Self {
            state: ClusterState::bootstrap("model".into(), member, DAEMON, NOW, LATEST),
            is_recovered: false,
            last_number: 1,
        };
        let kinds = [Kind::Host, Kind::Guest(RESOURCES[HOST].into())];
        let nodes = NODE_NAMES.into_iter().map(NodeName::from).zip(kinds).collect();
        assert!(log.commit(Entry::Remote(vec![RemoteEvent::Added(nodes)])));
        log
    }

    /// A number that was never used.
    pub fn next_number(&mut self) -> u64 {
        self.last_number += 1;
        self.last_number
    }

    pub fn instance(&self, node: usize) -> Option<&Instance> {
        self.state.instance_table().get(&Key { node: node_id(node), name: RESOURCES[node].into() })
    }

    pub fn pending_operation(&self, node: usize) -> Option<NumberedOperation> {
        let intent = self.instance(node)?.next_intent()?;
        let operation = match intent.op {
            rota_instance::Op::Start => Operation::Start,
            rota_instance::Op::Stop => Operation::Stop,
            _ => Operation::Probe,
        };
        Some((intent.id.1, operation))
    }

    pub fn epoch(&self, node: usize) -> u64 {
        self.state.remote(node_id(node)).expect("it was added").epoch
    }

    /// Requests an operation of a node's resource. Returns whether it was admitted.
    pub fn dispatch(&mut self, node: usize, operation: Operation) -> bool {
        self.dispatch_on(node_id(node), node, operation)
    }

    /// Whether the member could start a node's resource now.
    pub fn admits_recovery(&self, node: usize) -> bool {
        self.clone().dispatch_on(MEMBER, node, Operation::Start)
    }

    /// Until a recovery no probe is required, as with `resource-discovery=never`: the table alone has to be safe.
    fn dispatch_on(&mut self, target: NodeId, node: usize, operation: Operation) -> bool {
        let order = action_request(node, (self.next_number(), operation));
        let request = DispatchRequest::parse(target, order, |_| None).expect("a known operation");
        let probed_on = Vec::from_iter(self.awaits_probe().then_some(node_id(HOST)));
        let limits = Limits { active: ActiveLimit::Total(1), probed_on, ..Limits::default() };
        self.commit(Entry::Dispatch(Box::new(DispatchRequest { limits, ..request })))
    }

    /// Every restarted daemon has lost its runtime directory, and asks for probes.
    pub fn connect(&mut self, node: usize, incarnation: Incarnation, epoch: u64) -> bool {
        let reprobe = (incarnation.start.0 > 1).then_some(ProbeCause::Unknown);
        let (running, version) = Default::default();
        let hello = Box::new(Hello { incarnation, epoch, reprobe, running, version });
        let event =
            RemoteEvent::Connected { node: node_id(node), gateway: MEMBER, address: None, hello };
        self.commit(Entry::Remote(vec![event]))
    }

    /// Whether the host may be up, and has not been probed since a recovery.
    pub fn awaits_probe(&self) -> bool {
        self.is_recovered
            && self.state.node_state(node_id(HOST)).live().is_some()
            && self.instance(HOST).is_none_or(|row| row.probe_due.is_some())
    }

    /// Replaces the state with what the member recovers from `earlier`.
    pub fn recover_from(&mut self, earlier: &ClusterState) {
        self.state = earlier.clone().recover_single_node(MEMBER, NOW).0;
        self.is_recovered = true;
    }

    pub fn leave(&mut self, node: usize, incarnation: Incarnation) -> bool {
        self.commit(Entry::Remote(vec![RemoteEvent::Left { node: node_id(node), incarnation }]))
    }

    pub fn mark_lost(&mut self, node: usize, response: LossResponse) -> bool {
        let epoch = self.epoch(node);
        self.commit(Entry::Remote(vec![RemoteEvent::Lost { node: node_id(node), epoch, response }]))
    }

    pub fn confirm_fencing(&mut self, node: usize, daemon: Incarnation) -> bool {
        let proof = Proof::PoweredOff { devices: Vec::new() };
        self.commit(Entry::Verdict(Verdict::new(NODE_NAMES[node].into(), Some(daemon), proof)))
    }

    pub fn report_result(
        &mut self,
        node: usize,
        daemon: Incarnation,
        call: NumberedOperation,
        code: OcfCode,
    ) -> bool {
        let (order, name) = (action_request(node, call), NodeName::from(NODE_NAMES[node]));
        let op = order.operation().expect("it calls an agent");
        let mut record = record::blank_record(&name, op, record::transition_key(op, Some(&order)));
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
        let id = ProposalId { node: MEMBER, incarnation: DAEMON, number: self.next_number() };
        let proposal = Proposal { settled_below: id.number, ..Proposal::new(id, NOW, entry) };
        matches!(self.state.apply(&proposal).answer, Some(ProposalOutcome::Done(_)))
    }
}
