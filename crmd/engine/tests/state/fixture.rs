//! A test cluster of n1, n2 and n3 to which entries are applied.

use std::collections::BTreeMap;

use crate::operations::{operation, prepare, report};
use rota_cib::change::{Change, Configure, diff};
use rota_engine::entry::{Entry, Member, Proposal, ProposalId};
use rota_engine::level::LATEST;
use rota_engine::state::{ClusterState, ProposalOutcome, StateChange};
use rota_execution::executor::Report;
use rota_execution::transition::ResourceOp;
use rota_fencing::{Proof, Verdict};
use rota_instance::Key;
use rota_membership::View;
use rota_types::{BootId, Incarnation, NodeId, StartId, WallTime};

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
        Self::at_level(LATEST)
    }

    pub fn at_level(level: u32) -> Self {
        let links = vec![([10, 0, 0, 1], 7610).into()];
        let member = Member { id: NodeId(1), name: "n1".into(), links };
        let state =
            ClusterState::bootstrap("lab".into(), member, new_incarnation(1, 1), NOW, level);
        let mut log = Self { state, proposal_number: 0, now: NOW };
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
            incarnation: new_incarnation(1, 1),
            number: self.proposal_number,
        };
        let proposal =
            Proposal { settled_below: self.proposal_number, ..Proposal::new(id, self.now, entry) };
        let applied = self.state.apply(&proposal);
        (applied.answer.expect("a new proposal is answered"), applied.state_changes)
    }

    pub fn admit(&mut self, name: &str, node_number: u8) -> ProposalOutcome {
        self.admit_as(name, node_number, false)
    }

    pub fn admit_as(&mut self, name: &str, node_number: u8, witness: bool) -> ProposalOutcome {
        let digest = [node_number; 32];
        self.propose(Entry::TokenCreated { digest, expires: WallTime(NOW.0 + 60) });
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

    /// Replaces the cluster's resources.
    pub fn configure_resources(&mut self, xml: &str) {
        let document =
            format!("<cib><configuration><resources>{xml}</resources></configuration></cib>");
        let mut after = self.state.cib.config.clone();
        after.resources = rota_cib::xml::read(document.as_bytes()).expect("a CIB").config.resources;
        let edits = diff(&self.state.cib.config, &after);
        self.propose(Entry::Change(Change::Configure(Configure { edits, ..Configure::default() })));
    }

    /// A number for an action request, with an unused one below it.
    pub fn next_request(&self) -> u64 {
        2 * self.proposal_number
    }

    pub fn node_id(&self, name: &str) -> NodeId {
        self.state.node_named(&name.into()).expect("a node").id
    }

    /// Requests an operation, and returns the report of its result.
    pub fn request(&mut self, node: &str, op: &ResourceOp, rc: i32) -> Report {
        let (node, number) = (self.node_id(node), self.next_request());
        for entry in prepare(&self.state, node, op, number) {
            let answer = self.propose(entry).0;
            assert!(matches!(answer, ProposalOutcome::Done(_)), "{answer:?}");
        }
        let mut report = report(&self.state, node, op, number, rc);
        report.result.iter_mut().for_each(|it| it.record.last_rc_change = Some(self.now.0));
        report
    }

    /// Logs an operation that ends with this exit code.
    pub fn run(&mut self, node: &str, resource: &str, name: &str, rc: i32) {
        if name == "start" {
            self.record_stopped_probe(node, resource);
        }
        let op = operation(resource, name, 0, if name == "monitor" { 7 } else { 0 });
        let report = self.request(node, &op, rc);
        self.propose(Entry::Report(Box::new(report)));
    }

    /// A probe found that the resource does not run there.
    pub fn record_stopped_probe(&mut self, node: &str, resource: &str) {
        self.run(node, resource, "monitor", 7);
    }

    pub fn may_be_active(&self, node: &str, resource: &str) -> bool {
        let key = Key { node: self.node_id(node), name: resource.into() };
        self.state.instance_table().get(&key).is_some_and(|row| row.may_be_active())
    }

    pub fn lost_nodes(&self) -> BTreeMap<NodeId, Incarnation> {
        self.state.lost_nodes().collect()
    }

    pub fn has_fence_requests(&self) -> bool {
        self.state.fence_requests().next().is_some()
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
