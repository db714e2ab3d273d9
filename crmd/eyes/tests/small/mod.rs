//! The log of a small cluster, observed from node 1.

use std::collections::BTreeMap;

use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Configure, Lifetime, NewValue, diff,
};
use rota_cib::status::OperationRecord;
use rota_cib::{Cib, Config, xml};
use rota_eyes::{Happening, Me, Seen, Step, Watcher};
use rota_ids::{BootId, Incarnation, NodeId, NodeName, StartId, Term, WallTime};
use rota_membership::View;
use rota_node::Logged;
use rota_node::entry::{Entry, Member, OperationResult, Proposal, ProposalId};
use rota_node::order::OrderId;
use rota_replica::LogIndex;

/// A node's first incarnation.
pub fn life(node: u32) -> Incarnation {
    Incarnation { boot: BootId(u64::from(node)), start: StartId(1) }
}

/// The members n1, n2 and n3, and the watcher.
pub struct Small {
    pub watcher: Watcher,
    index: u64,
    numbers: BTreeMap<u32, u64>,
    last: Option<Box<Proposal>>,
}

impl Small {
    /// All three are members; nothing runs.
    pub fn new() -> Self {
        let me = Me { node: NodeId(1), life: life(1) };
        let mut small =
            Self { watcher: Watcher::new(me), index: 0, numbers: BTreeMap::new(), last: None };
        let link = |node: u32| vec![format!("10.0.0.{node}:7610").parse().unwrap()];
        let member = Member { id: NodeId(1), name: "n1".into(), links: link(1) };
        small.log(1, Entry::Found { cluster: "small".into(), member, life: life(1) });
        for node in [2, 3] {
            let digest = [u8::try_from(node).unwrap(); 32];
            small.log(1, Entry::TokenMade { digest, expires: WallTime(9_999) });
            let name = NodeName::from(format!("n{node}").as_str());
            small.log(1, Entry::Admitted { digest, name, links: link(node), witness: false });
        }
        small.members(&[1, 2, 3]);
        small
    }

    /// Applies an entry that `node` proposed.
    pub fn log(&mut self, node: u32, entry: Entry) -> Step {
        let number = self.numbers.entry(node).or_default();
        *number += 1;
        let id = ProposalId { node: NodeId(node), life: life(node), number: *number };
        self.index += 1;
        let at = WallTime(i64::try_from(self.index).unwrap());
        let proposal = Box::new(Proposal { id, settled_below: 0, at, entry });
        self.last = Some(proposal.clone());
        let logged = Logged::Applied { at: LogIndex(self.index), proposal };
        match self.watcher.take(logged) {
            Some(Seen::Step(step)) => *step,
            other => panic!("no step: {other:?}"),
        }
    }

    /// Applies a duplicate of the last entry.
    pub fn again(&mut self) -> Step {
        let proposal = self.last.clone().expect("an entry");
        self.index += 1;
        match self.watcher.take(Logged::Applied { at: LogIndex(self.index), proposal }) {
            Some(Seen::Step(step)) => *step,
            other => panic!("no step: {other:?}"),
        }
    }

    /// Reports these members as unreachable without quorum.
    pub fn missing(&mut self, nodes: &[u32]) -> Vec<Happening> {
        match self.watcher.take(Logged::Missing(nodes.iter().copied().map(NodeId).collect())) {
            Some(Seen::Missing(happenings)) => happenings,
            other => panic!("{other:?}"),
        }
    }

    /// Logs a membership of these nodes.
    pub fn members(&mut self, nodes: &[u32]) -> Step {
        let members = nodes.iter().map(|node| (NodeId(*node), life(*node))).collect();
        let view: View = self.watcher.state().view.next(members, &BTreeMap::new());
        self.log(1, Entry::View(view))
    }

    /// Logs an operation result.
    pub fn ended(&mut self, node: u32, key: (&str, &str, u32), rc: i32, expected_rc: i32) -> Step {
        let result = self.result(node, key, rc, expected_rc);
        self.log(node, Entry::Result(Box::new(result)))
    }

    fn result(
        &self,
        node: u32,
        key: (&str, &str, u32),
        rc: i32,
        expected_rc: i32,
    ) -> OperationResult {
        let (resource, operation, interval_ms) = key;
        let record = OperationRecord {
            operation: operation.into(),
            key: Some(format!("{resource}_{operation}_{interval_ms}").into()),
            interval_ms,
            call_id: 1,
            rc,
            exec_time_ms: Some(12),
            transition_key: Some(format!("1:1:{expected_rc}:x").into()),
            ..OperationRecord::default()
        };
        OperationResult {
            node: NodeName::from(format!("n{node}").as_str()),
            life: life(node),
            order: None,
            resource: resource.into(),
            class: "ocf".into(),
            provider: Some("heartbeat".into()),
            agent: "Dummy".into(),
            expected_rc,
            is_probe: operation == "monitor" && interval_ms == 0,
            recorded: true,
            record,
            listed: None,
            afterwards: None,
        }
    }

    /// Logs a successful result that belongs to a transition.
    pub fn ordered(&mut self, node: u32, key: (&str, &str, u32), term: u64, plan: u64) -> Step {
        let mut result = self.result(node, key, 0, 0);
        result.order = Some(OrderId { term: Term(term), number: 1 });
        let uuid = format!("00000000-0000-4000-8000-{term:012x}");
        result.record.transition_key = Some(format!("1:{plan}:0:{uuid}").into());
        self.log(node, Entry::Result(Box::new(result)))
    }

    /// A node writes an attribute.
    pub fn attribute(&mut self, writer: u32, of: u32, name: &str, value: &str) -> Step {
        let change = AttributeChange {
            node: of.to_string().into(),
            name: name.into(),
            value: NewValue::Set(value.into()),
            lifetime: Lifetime::UntilReboot,
            kind: AttributeKind::Plain,
            set: None,
        };
        self.log(writer, Entry::Change(Change::SetAttribute(change)))
    }

    /// Replaces the configuration, except for the nodes.
    pub fn configure(&mut self, sections: &str) -> Step {
        let text = format!("<cib><configuration>{sections}</configuration><status/></cib>");
        let Cib { config, .. } = xml::read(text.as_bytes()).unwrap();
        let now = &self.watcher.state().cib.config;
        let config = Config { nodes: now.nodes.clone(), ..config };
        let edits = diff(now, &config);
        let asked = Configure { edits, force: true, ..Configure::default() };
        self.log(1, Entry::Change(Change::Configure(asked)))
    }
}
