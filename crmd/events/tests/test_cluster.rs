//! The log of a small cluster, observed from node 1.

use std::collections::BTreeMap;

use crate::operations::{operation, prepare, report};
use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Configure, Lifetime, NewValue, diff,
};
use rota_cib::{Cib, Config, xml};
use rota_engine::ObserverEvent;
use rota_engine::action_request::ActionRequestId;
use rota_engine::entry::{Entry, Member, Proposal, ProposalId};
use rota_engine::level::LATEST;
use rota_engine::state::ClusterState;
use rota_events::{AppliedEntry, ClusterEvent, LocalNode, LogUpdate, LogWatcher};
use rota_execution::executor::Report;
use rota_membership::View;
use rota_raft::LogIndex;
use rota_types::{BootId, Incarnation, NodeId, NodeName, StartId, Term, WallTime};

/// A node's first incarnation.
pub fn first_incarnation(node: u32) -> Incarnation {
    Incarnation { boot: BootId(u64::from(node)), start: StartId(1) }
}

/// The members n1, n2 and n3, and the watcher.
pub struct TestCluster {
    pub watcher: LogWatcher,
    index: u64,
    proposal_numbers: BTreeMap<u32, u64>,
    last_proposal: Option<Box<Proposal>>,
}

impl TestCluster {
    /// All three are members; nothing runs.
    pub fn new() -> Self {
        let me = LocalNode { node: NodeId(1), incarnation: first_incarnation(1) };
        let mut cluster = Self {
            watcher: LogWatcher::new(me),
            index: 0,
            proposal_numbers: BTreeMap::new(),
            last_proposal: None,
        };
        let link = |node: u32| vec![format!("10.0.0.{node}:7610").parse().unwrap()];
        let member = Member { id: NodeId(1), name: "n1".into(), links: link(1) };
        let state = ClusterState::bootstrap(
            "small".into(),
            member,
            first_incarnation(1),
            WallTime(1),
            LATEST,
        );
        cluster.index = 1;
        cluster
            .watcher
            .process(ObserverEvent::Restored { at: LogIndex(1), state: Box::new(state) });
        for node in [2, 3] {
            let digest = [u8::try_from(node).unwrap(); 32];
            cluster.apply_entry(1, Entry::TokenCreated { digest, expires: WallTime(9_999) });
            let name = NodeName::from(format!("n{node}").as_str());
            cluster.apply_entry(
                1,
                Entry::Admitted { digest, name, links: link(node), witness: false },
            );
        }
        cluster.set_members(&[1, 2, 3]);
        cluster
    }

    /// Applies an entry that `node` proposed.
    pub fn apply_entry(&mut self, node: u32, entry: Entry) -> AppliedEntry {
        let number = self.proposal_numbers.entry(node).or_default();
        *number += 1;
        let id = ProposalId {
            node: NodeId(node),
            incarnation: first_incarnation(node),
            number: *number,
        };
        self.index += 1;
        let at = WallTime(i64::try_from(self.index).unwrap());
        let proposal = Box::new(Proposal { settled_below: 0, ..Proposal::new(id, at, entry) });
        self.last_proposal = Some(proposal.clone());
        let logged = ObserverEvent::Applied { at: LogIndex(self.index), proposal };
        match self.watcher.process(logged) {
            Some(LogUpdate::Step(step)) => *step,
            other => panic!("no step: {other:?}"),
        }
    }

    /// Applies a duplicate of the last entry.
    pub fn repeat_last_entry(&mut self) -> AppliedEntry {
        let proposal = self.last_proposal.clone().expect("an entry");
        self.index += 1;
        match self.watcher.process(ObserverEvent::Applied { at: LogIndex(self.index), proposal }) {
            Some(LogUpdate::Step(step)) => *step,
            other => panic!("no step: {other:?}"),
        }
    }

    /// Reports these members as unreachable without quorum.
    pub fn report_unreachable(&mut self, nodes: &[u32]) -> Vec<ClusterEvent> {
        match self
            .watcher
            .process(ObserverEvent::Missing(nodes.iter().copied().map(NodeId).collect()))
        {
            Some(LogUpdate::Missing(events)) => events,
            other => panic!("{other:?}"),
        }
    }

    /// Logs a membership of these nodes.
    pub fn set_members(&mut self, nodes: &[u32]) -> AppliedEntry {
        let members = nodes.iter().map(|node| (NodeId(*node), first_incarnation(*node))).collect();
        let view: View = self.watcher.state().view.next(members, &BTreeMap::new());
        self.apply_entry(1, Entry::View(view))
    }

    /// Logs an operation result.
    pub fn log_result(
        &mut self,
        node: u32,
        key: (&str, &str, u32),
        rc: i32,
        expected_rc: i32,
    ) -> AppliedEntry {
        let report = self.request(node, key, rc, expected_rc);
        self.apply_entry(node, Entry::Report(Box::new(report)))
    }

    /// Requests an operation, and returns the report of its result.
    fn request(
        &mut self,
        node: u32,
        (resource, name, interval): (&str, &str, u32),
        rc: i32,
        expected_rc: i32,
    ) -> Report {
        let (op, number) = (operation(resource, name, interval, expected_rc), 2 * self.index);
        for entry in prepare(self.watcher.state(), NodeId(node), &op, number) {
            self.apply_entry(1, entry);
        }
        report(self.watcher.state(), NodeId(node), &op, number, rc)
    }

    /// Logs a successful result that belongs to a transition.
    pub fn log_transition_result(
        &mut self,
        node: u32,
        key: (&str, &str, u32),
        term: u64,
        transition: u64,
    ) -> AppliedEntry {
        let mut report = self.request(node, key, 0, 0);
        let result = report.result.as_mut().unwrap();
        result.order = Some(ActionRequestId { term: Term(term), number: 1 });
        let uuid = format!("00000000-0000-4000-8000-{term:012x}");
        result.record.transition_key = Some(format!("1:{transition}:0:{uuid}").into());
        self.apply_entry(node, Entry::Report(Box::new(report)))
    }

    /// A node writes an attribute.
    pub fn set_attribute(
        &mut self,
        writer: u32,
        node: u32,
        name: &str,
        value: &str,
    ) -> AppliedEntry {
        let change = AttributeChange {
            node: node.to_string().into(),
            name: name.into(),
            value: NewValue::Set(value.into()),
            lifetime: Lifetime::UntilReboot,
            kind: AttributeKind::Plain,
            set: None,
        };
        self.apply_entry(writer, Entry::Change(Change::SetAttribute(change)))
    }

    /// Replaces the configuration, except for the nodes.
    pub fn configure(&mut self, sections: &str) -> AppliedEntry {
        let text = format!("<cib><configuration>{sections}</configuration><status/></cib>");
        let Cib { config, .. } = xml::read(text.as_bytes()).unwrap();
        let now = &self.watcher.state().cib.config;
        let config = Config { nodes: now.nodes.clone(), ..config };
        let edits = diff(now, &config);
        let request = Configure { edits, force: true, ..Configure::default() };
        self.apply_entry(1, Entry::Change(Change::Configure(request)))
    }
}
