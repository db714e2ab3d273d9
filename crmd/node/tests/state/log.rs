//! A test cluster of n1, n2 and n3 to which entries are applied.

use std::collections::BTreeMap;

use rota_cib::change::{Change, NewValue, Recorded};
use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_fencing::{Proof, Verdict};
use rota_ids::{BootId, Incarnation, NodeId, StartId, WallTime};
use rota_membership::View;
use rota_node::entry::{Entry, Member, Proposal, ProposalId};
use rota_node::level::ATTRIBUTE;
use rota_node::state::{Answer, ClusterState, News};

pub const NOW: WallTime = WallTime(1_000_000);

pub fn life(boot: u64, start: u32) -> Incarnation {
    Incarnation { boot: BootId(boot), start: StartId(start) }
}

/// The cluster state and its proposal counter.
#[derive(Clone)]
pub struct Log {
    pub state: ClusterState,
    pub number: u64,
    /// The time of the next proposal.
    pub at: WallTime,
}

impl Log {
    pub fn new() -> Self {
        let links = vec![([10, 0, 0, 1], 7610).into()];
        let member = Member { id: NodeId(1), name: "n1".into(), links };
        let found = Entry::Found { cluster: "lab".into(), member, life: life(1, 1) };
        let mut log = Self { state: ClusterState::founded(&found, NOW), number: 0, at: NOW };
        for n in 2..=3 {
            log.admit(&format!("n{n}"), n);
        }
        log.view(&[(1, life(1, 1)), (2, life(2, 1)), (3, life(3, 1))], &[]);
        log
    }

    pub fn propose(&mut self, entry: Entry) -> (Answer, Vec<News>) {
        self.number += 1;
        let id = ProposalId { node: NodeId(1), life: life(1, 1), number: self.number };
        let proposal = Proposal { id, settled_below: self.number, at: self.at, entry };
        let applied = self.state.apply(&proposal);
        (applied.answer.expect("a new proposal is answered"), applied.news)
    }

    /// All nodes announce this feature level.
    pub fn all_understand(&mut self, level: u32) {
        for node in ["n1", "n2", "n3"] {
            let (name, value) = (ATTRIBUTE.into(), NewValue::Set(level.to_string().into()));
            self.propose(Entry::Private { node: node.into(), name, value });
        }
    }

    pub fn admit(&mut self, name: &str, n: u8) -> Answer {
        self.admit_as(name, n, false)
    }

    pub fn admit_as(&mut self, name: &str, n: u8, witness: bool) -> Answer {
        let digest = [n; 32];
        self.propose(Entry::TokenMade { digest, expires: WallTime(NOW.0 + 60) });
        let links = vec![([10, 0, 0, n], 7610).into()];
        self.propose(Entry::Admitted { digest, name: name.into(), links, witness }).0
    }

    pub fn view(
        &mut self,
        members: &[(u32, Incarnation)],
        gone: &[(u32, Incarnation)],
    ) -> Vec<News> {
        let map = |of: &[(u32, Incarnation)]| -> BTreeMap<NodeId, Incarnation> {
            of.iter().map(|&(node, life)| (NodeId(node), life)).collect()
        };
        let view: View = self.state.view.next(map(members), &map(gone));
        self.propose(Entry::View(view)).1
    }

    pub fn verdict(&mut self, target: &str, incarnation: Incarnation) -> Answer {
        let proof = Proof::Administrator { who: "test".into() };
        let incarnation = Some(incarnation);
        self.propose(Entry::Verdict(Verdict::new(target.into(), incarnation, proof))).0
    }

    /// A probe found that the resource does not run there.
    pub fn looked_for(&mut self, node: &str, resource: &str) {
        let record = OperationRecord {
            id: format!("{resource}_last_0").into(),
            operation: "monitor".into(),
            rc: 7,
            ..OperationRecord::default()
        };
        let node = self.state.node_named(&node.into()).expect("a node").id.to_string().into();
        let resource = ResourceHistory { id: resource.into(), ..ResourceHistory::default() };
        let recorded = Box::new(Recorded { node, resource, record });
        self.propose(Entry::Change(Change::RecordOperation(recorded)));
    }

    pub fn has_history(&self, node: &str, resource: &str) -> bool {
        let states = &self.state.cib.status.nodes;
        let state = states.iter().find(|state| state.uname == node).expect("the node has a state");
        state.history.iter().any(|history| history.id == resource)
    }

    /// in_ccm, join, expected of a node as the policy engine sees them.
    pub fn words(&self, name: &str) -> [String; 3] {
        let states = &self.state.cib.status.nodes;
        let state = states.iter().find(|s| s.uname == name).expect("the node has a state");
        [&state.in_ccm, &state.join, &state.expected]
            .map(|word| word.as_deref().unwrap_or_default().to_owned())
    }
}
