//! Applying changes and diffs to a configuration.

use proptest::prelude::*;
use rota_cib::change::{
    AttributeChange, AttributeKind, Change, ChangeError, ConfigSection, Configure, Edit,
    InsertPosition, Item, Lifetime, NewValue, NodeUpdate, OperationFilter, RecordedOperation,
    ReplaceConfig, TicketAction, apply, diff, is_noop,
};
use rota_cib::node::Node;
use rota_cib::status::{DONE, OperationRecord, ResourceHistory};
use rota_cib::tag::Tag;
use rota_cib::validate::Problem;
use rota_cib::{Cib, Config, Text, Version, xml};

use crate::common;
use crate::fixtures::{NOW, cib, record_operation, set_attribute, version};

#[test]
fn edits_based_on_a_stale_version_are_refused() {
    let mut cib = cib();
    let base = Some(cib.header.version);
    apply(&mut cib, &record_operation("start", 0, 0, 0), NOW).unwrap();
    let put = |name: &str| Edit::Put {
        item: Box::new(Item::Node(Node { id: name.into(), uname: name.into(), ..Node::default() })),
        place: InsertPosition::Same,
    };
    let configure = |name, base| {
        Change::Configure(Configure { base, edits: vec![put(name)], ..Default::default() })
    };
    // A change of the status does not matter.
    assert_eq!(apply(&mut cib, &configure("n3", base), NOW), Ok(version(6, 0)));
    let written = cib.header.other.iter().find(|(name, _)| name == "cib-last-written");
    assert_eq!(written.map(|(_, v)| v.as_str()), Some("Fri Jul 13 13:51:17 2012"));
    let before = cib.clone();
    let stale = ChangeError::Stale { base: version(5, 0), current: version(6, 0) };
    assert_eq!(apply(&mut cib, &configure("n4", base), NOW), Err(stale));
    assert_eq!(cib, before);
    assert_eq!(apply(&mut cib, &configure("n4", None), NOW), Ok(version(7, 0)));
}

/// Agents write permanent promotion scores many times a second, which must not starve other edits.
#[test]
fn node_attribute_updates_conflict_only_with_node_edits() {
    let mut cib = cib();
    let node =
        |name: &str| Item::Node(Node { id: name.into(), uname: name.into(), ..Node::default() });
    let tag = |name: &str| Item::Tag(Tag { id: name.into(), references: vec!["vip".into()] });
    let put = |item: Item, base| {
        let edits = vec![Edit::Put { item: Box::new(item), place: InsertPosition::Same }];
        Change::Configure(Configure { base: Some(base), edits, ..Configure::default() })
    };
    let base = cib.header.version;
    let base = apply(&mut cib, &put(tag("one"), base), NOW).unwrap();
    for value in ["1", "2"] {
        let score = set_attribute("score", NewValue::Set(value.into()), Lifetime::Forever);
        apply(&mut cib, &score, NOW).unwrap();
    }
    let refused = apply(&mut cib, &put(node("n4"), base), NOW);
    assert!(matches!(refused, Err(ChangeError::Stale { .. })), "it might undo the attribute");
    let edited = apply(&mut cib, &put(tag("two"), base), NOW).unwrap();
    let refused = apply(&mut cib, &put(tag("three"), base), NOW);
    assert!(
        matches!(refused, Err(ChangeError::Stale { .. })),
        "somebody edited more than attributes"
    );
    apply(&mut cib, &put(tag("three"), edited), NOW).unwrap();
}

#[test]
fn edits_that_break_the_configuration_are_refused_unless_forced() {
    let mut cib = cib();
    let mut broken = cib.config.clone();
    broken.resources.clear();
    let edits = diff(&cib.config, &broken);
    let configure = |force| {
        Change::Configure(Configure { edits: edits.clone(), force, ..Configure::default() })
    };
    let before = cib.clone();
    let Err(ChangeError::Invalid(findings)) = apply(&mut cib, &configure(false), NOW) else {
        panic!("not refused");
    };
    assert_eq!(findings.len(), 1);
    assert_eq!(findings[0].id, "loc");
    assert!(matches!(&findings[0].problem, Problem::Dangling { target, .. } if target == "vip"));
    assert_eq!(cib, before);
    apply(&mut cib, &configure(true), NOW).unwrap();
    // An existing error does not block unrelated changes.
    let mut other = cib.config.clone();
    other.nodes.pop();
    let replace = ReplaceConfig { config: Box::new(other.clone()), ..ReplaceConfig::default() };
    apply(&mut cib, &Change::ReplaceConfig(replace), NOW).unwrap();
    assert_eq!(cib.config, other);
    let gone = Edit::Remove { list: rota_cib::change::ConfigSection::Resources, id: "vip".into() };
    let refused = apply(
        &mut cib,
        &Change::Configure(Configure { edits: vec![gone], ..Configure::default() }),
        NOW,
    );
    assert!(matches!(refused, Err(ChangeError::NoSuchItem { .. })));
}

#[test]
fn the_admin_epoch_only_rises() {
    let mut cib = cib();
    let raised = Version { admin_epoch: 2, epoch: 0, num_updates: 0 };
    assert_eq!(apply(&mut cib, &Change::RaiseAdminEpoch(2), NOW), Ok(raised));
    assert_eq!(apply(&mut cib, &Change::RaiseAdminEpoch(2), NOW), Err(ChangeError::NotRaised(2)));
}

#[test]
fn changes_and_cibs_survive_messagepack_with_names() {
    let documents = common::corpus_documents()
        .into_iter()
        .chain(common::external_documents().into_iter().take(50));
    for path in documents {
        let cib = xml::read(&std::fs::read(&path).unwrap()).unwrap();
        let bytes = rmp_serde::to_vec_named(&cib).unwrap();
        assert_eq!(rmp_serde::from_slice::<Cib>(&bytes).unwrap(), cib, "{}", path.display());
        let edits = diff(&Config::default(), &cib.config);
        let change = Change::Configure(Configure { edits, ..Configure::default() });
        let bytes = change.encode().unwrap();
        assert_eq!(Change::decode(&bytes).unwrap(), change);
    }
}

#[test]
fn history_position_cache_survives_many_records_and_reordering() {
    let mut cib = cib();
    let start_record = |n: usize| {
        let resource = ResourceHistory { id: format!("r{n}").into(), ..Default::default() };
        let record =
            OperationRecord { operation: "start".into(), op_status: DONE, ..Default::default() };
        Change::RecordOperation(Box::new(RecordedOperation { node: "1".into(), resource, record }))
    };
    for n in (0..10_000).chain(0..10_000) {
        apply(&mut cib, &start_record(n), NOW).unwrap();
    }
    assert_eq!(cib.status.nodes[0].history.len(), 10_000);
    // The positions are a hint only: changing the list by hand does no harm.
    cib.status.nodes[0].history.reverse();
    apply(&mut cib, &start_record(3), NOW).unwrap();
    let copy = xml::read(xml::write(&cib).as_bytes()).unwrap();
    assert_eq!(copy.status, cib.status);
}

/// All configurations at hand, for edits between very different ones.
fn configurations() -> Vec<Config> {
    let documents = common::corpus_documents().into_iter().chain(common::external_documents());
    let read = |path| xml::read(&std::fs::read(path).unwrap()).unwrap().config;
    documents.step_by(7).map(read).collect()
}

#[test]
fn applying_a_diff_reproduces_the_target_configuration() {
    let all = configurations();
    for pair in all.windows(2) {
        let [a, b] = pair else { continue };
        let mut cib = Cib { config: a.clone(), ..Cib::default() };
        let edits = diff(a, b);
        let change = Change::Configure(Configure { edits, force: true, ..Configure::default() });
        apply(&mut cib, &change, NOW).unwrap();
        assert_eq!(cib.config, *b);
    }
}

proptest! {
    /// Any order and choice of nodes can be reached from any other.
    #[test]
    fn diff_preserves_item_order(a in nodes(), b in nodes()) {
        let (a, b) = (config(&a), config(&b));
        let mut cib = Cib { config: a.clone(), ..Cib::default() };
        let edits = diff(&a, &b);
        let change = Change::Configure(Configure { edits, force: true, ..Configure::default() });
        apply(&mut cib, &change, NOW).unwrap();
        prop_assert_eq!(cib.config, b);
    }
}

/// Nodes as id and description; ids may repeat.
fn nodes() -> impl Strategy<Value = Vec<(u8, u8)>> {
    prop::collection::vec((0u8..12, 0u8..2), 0..12)
}

fn config(nodes: &[(u8, u8)]) -> Config {
    let node = |&(id, text): &(u8, u8)| Node {
        id: id.to_string().into(),
        description: Some(text.to_string().into()),
        ..Node::default()
    };
    Config { nodes: nodes.iter().map(node).collect(), ..Config::default() }
}

/// Changes of every kind over few names and values, so that many change nothing.
fn any_change() -> impl Strategy<Value = Change> {
    let node = || prop::sample::select(vec!["1", "2", "9"]).prop_map(Text::from);
    let word = || prop::sample::select(vec!["a", "b", "online"]).prop_map(Text::from);
    let value = prop_oneof![
        word().prop_map(NewValue::Set),
        (0..2i32).prop_map(NewValue::Add),
        Just(NewValue::Unset),
    ];
    let lifetime = prop::sample::select(vec![Lifetime::Forever, Lifetime::UntilReboot]);
    let kind = prop::sample::select(vec![AttributeKind::Plain, AttributeKind::Utilization]);
    let set = prop::option::of(word());
    let attribute = (node(), word(), value, lifetime, kind, set).prop_map(
        |(node, name, value, lifetime, kind, set)| {
            Change::SetAttribute(AttributeChange { node, name, value, lifetime, kind, set })
        },
    );
    let action = prop_oneof![
        Just(TicketAction::Grant),
        Just(TicketAction::Revoke),
        Just(TicketAction::Forget),
        any::<bool>().prop_map(TicketAction::Standby),
        (word(), prop::option::of(word())).prop_map(|(n, v)| TicketAction::Attribute(n, v)),
    ];
    let ticket = (word(), action).prop_map(|(id, action)| Change::Ticket { id, action });
    let state = (node(), prop::option::of(word()), prop::option::of(word())).prop_map(
        |(id, crmd, other)| {
            let other = vec![("x".into(), other)];
            Change::NodeState(NodeUpdate { id, crmd, other, ..NodeUpdate::default() })
        },
    );
    let filter = prop::sample::select(vec![
        OperationFilter::All,
        OperationFilter::Failures,
        OperationFilter::Failed,
        OperationFilter::Repeated { operation: "monitor".into(), interval_ms: 10_000 },
    ]);
    let forget = (prop::option::of(node()), filter).prop_map(|(node, filter)| {
        Change::ForgetOperations { resource: "vip".into(), node, filter }
    });
    let recorded = (any::<bool>(), 0..2i32).prop_map(|(repeated, rc)| match repeated {
        true => record_operation("monitor", 10_000, rc, 0),
        false => record_operation("start", 0, rc, 0),
    });
    let edit = prop_oneof![
        (word(), prop::option::of(word())).prop_map(|(id, description)| {
            let node = Node { id: id.clone(), uname: id, description, ..Node::default() };
            Edit::Put { item: Box::new(Item::Node(node)), place: InsertPosition::Same }
        }),
        word().prop_map(|id| Edit::Remove { list: ConfigSection::Nodes, id }),
        word().prop_map(|value| Edit::SetProperties {
            set: "opts".into(),
            values: vec![("cluster-name".into(), value)]
        }),
    ];
    let base = prop::option::of((5..8u64).prop_map(|epoch| version(epoch, 0)));
    let configure = (base, edit).prop_map(|(base, edit)| {
        Change::Configure(Configure { base, edits: vec![edit], ..Configure::default() })
    });
    prop_oneof![
        attribute,
        ticket,
        state,
        forget,
        recorded,
        configure,
        node().prop_map(|node| Change::NodeGone { node }),
        (node(), any::<bool>(), any::<bool>()).prop_map(|(node, attributes, history)| {
            Change::ClearTransient { node, attributes, history }
        }),
        prop::option::of(word())
            .prop_map(|dc_uuid| Change::Leader { dc_uuid, have_quorum: Some(true) }),
        (0..3u64).prop_map(Change::RaiseAdminEpoch),
    ]
}

proptest! {
    /// The version changes exactly when the CIB does. A refused change is never reported as a no-op.
    #[test]
    fn is_noop_predicts_the_result_of_apply(changes in prop::collection::vec(any_change(), 1..25)) {
        let mut cib = cib();
        for change in changes {
            let before = cib.clone();
            let noop = is_noop(&cib, &change);
            let applied = apply(&mut cib, &change, NOW);
            let same = cib == before;
            if !matches!(change, Change::RecordOperation(_)) {
                prop_assert_eq!(same, cib.header.version == before.header.version, "{:?}", &change);
            }
            if noop {
                prop_assert!(same && applied.is_ok(), "{:?}", &change);
            } else if same && applied.is_ok() {
                // Only ticket grants and operation results cannot be predicted.
                let is_unpredictable = matches!(
                    change,
                    Change::RecordOperation(_)
                        | Change::Ticket { action: TicketAction::Grant, .. }
                );
                prop_assert!(is_unpredictable, "{:?}", &change);
            }
        }
    }
}
