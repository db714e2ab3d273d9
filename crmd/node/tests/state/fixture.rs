//! A test cluster of n1, n2 and n3 to which entries are applied.

use std::collections::BTreeMap;

use rota_cib::change::{Change, NewValue, RecordedOperation};
use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_fencing::{Proof, Verdict};
use rota_ids::{BootId, Incarnation, NodeId, StartId, WallTime};
use rota_membership::View;
use rota_node::entry::{Entry, Member, Proposal, ProposalId};
use rota_node::level::ATTRIBUTE;
use rota_node::state::{ClusterState, ProposalOutcome, StateChange};

pub const NOW: WallTime = WallTime(1_000_000);

pub fn new_incarnation(boot: u64, start: u32) -> Incarnation {
    Incarnation { boot: BootId(boot), start: StartId(start) }
}

/// The cluster state and its proposal counter.
#[derive(Clone)]
pub struct TestCluster {
    pub state: ClusterState,
    pub proposal_number: u64,
    /// The time of the next proposal.
    pub now: WallTime,
}

impl TestCluster {
    pub fn new() -> Self {
        let links = vec![([10, 0, 0, 1], 7610).into()];
        let member = Member { id: NodeId(1), name: "n1".into(), links };
        let found = Entry::Found { cluster: "lab".into(), member, life: new_incarnation(1, 1) };
        let mut log =
            Self { state: ClusterState::bootstrap(&found, NOW), proposal_number: 0, now: NOW };
        for node_number in 2..=3 {
            log.admit(&format!("n{node_number}"), node_number);
        }
        log.install_membership(
            &[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 1)), (3, new_incarnation(3, 1))],
            &[],
        );
        log
    }

    pub fn propose(&mut self, entry: Entry) -> (ProposalOutcome, Vec<StateChange>) {
        self.proposal_number += 1;
        let id = ProposalId {
            node: NodeId(1),
            life: new_incarnation(1, 1),
            number: self.proposal_number,
        };
        let proposal = Proposal { id, settled_below: self.proposal_number, at: self.now, entry };
        let applied = self.state.apply(&proposal);
        (applied.answer.expect("a new proposal is answered"), applied.news)
    }

    /// All nodes announce this feature level.
    pub fn announce_level(&mut self, level: u32) {
        for node in ["n1", "n2", "n3"] {
            let (name, value) = (ATTRIBUTE.into(), NewValue::Set(level.to_string().into()));
            self.propose(Entry::Private { node: node.into(), name, value });
        }
    }

    pub fn admit(&mut self, name: &str, node_number: u8) -> ProposalOutcome {
        self.admit_as(name, node_number, false)
    }

    pub fn admit_as(&mut self, name: &str, node_number: u8, witness: bool) -> ProposalOutcome {
        let digest = [node_number; 32];
        self.propose(Entry::TokenMade { digest, expires: WallTime(NOW.0 + 60) });
        let links = vec![([10, 0, 0, node_number], 7610).into()];
        self.propose(Entry::Admitted { digest, name: name.into(), links, witness }).0
    }

    pub fn install_membership(
        &mut self,
        members: &[(u32, Incarnation)],
        departed: &[(u32, Incarnation)],
    ) -> Vec<StateChange> {
        let map = |pairs: &[(u32, Incarnation)]| -> BTreeMap<NodeId, Incarnation> {
            pairs.iter().map(|&(node, incarnation)| (NodeId(node), incarnation)).collect()
        };
        let view: View = self.state.view.next(map(members), &map(departed));
        self.propose(Entry::View(view)).1
    }

    pub fn confirm_fencing(&mut self, target: &str, incarnation: Incarnation) -> ProposalOutcome {
        let proof = Proof::Administrator { who: "test".into() };
        let incarnation = Some(incarnation);
        self.propose(Entry::Verdict(Verdict::new(target.into(), incarnation, proof))).0
    }

    /// A probe found that the resource does not run there.
    pub fn record_stopped_probe(&mut self, node: &str, resource: &str) {
        let record = OperationRecord {
            id: format!("{resource}_last_0").into(),
            operation: "monitor".into(),
            rc: 7,
            ..OperationRecord::default()
        };
        let node = self.state.node_named(&node.into()).expect("a node").id.to_string().into();
        let resource = ResourceHistory { id: resource.into(), ..ResourceHistory::default() };
        let recorded = Box::new(RecordedOperation { node, resource, record });
        self.propose(Entry::Change(Change::RecordOperation(recorded)));
    }

    pub fn has_history(&self, node: &str, resource: &str) -> bool {
        let states = &self.state.cib.status.nodes;
        let state = states.iter().find(|state| state.uname == node).expect("the node has a state");
        state.history.iter().any(|history| history.id == resource)
    }

    /// in_ccm, join, expected of a node as the policy engine sees them.
    pub fn membership_fields(&self, name: &str) -> [String; 3] {
        let states = &self.state.cib.status.nodes;
        let state = states.iter().find(|s| s.uname == name).expect("the node has a state");
        [&state.in_ccm, &state.join, &state.expected]
            .map(|field| field.as_deref().unwrap_or_default().to_owned())
    }
}
