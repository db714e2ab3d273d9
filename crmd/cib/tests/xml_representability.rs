//! Accepted changes can be read back as XML: no unrepresentable text and no duplicate ids.

use proptest::prelude::*;
use rota_cib::acl::AclSubject;
use rota_cib::change::{
    AttributeChange, AttributeKind, Change, ConfigSection, Configure, Edit, InsertPosition, Item,
    Lifetime, NewValue, NodeUpdate, ReplaceConfig, TicketAction, apply, new_duplicate_ids,
};
use rota_cib::node::Node;
use rota_cib::{Text, xml};

use crate::fixtures::{NOW, cib, record_operation, set_attribute};

/// Arbitrary text, biased towards characters that break XML, terminals and tools.
fn any_text() -> impl Strategy<Value = Text> {
    let odd = prop::sample::select(vec![
        '\0', '\u{1b}', '\u{7f}', '\u{9b}', '\n', '\t', '\r', '\u{c}', '\u{fffe}', '\u{ffff}', '<',
        '&', '"', '\'', ' ', 'ä', '💥', '\u{feff}', '\u{2028}',
    ]);
    let c = prop_oneof![3 => prop::char::range('a', 'z'), 2 => odd, 1 => any::<char>()];
    prop::collection::vec(c, 1..6).prop_map(|chars| chars.into_iter().collect())
}

/// Changes of every kind that brings in texts of its own.
fn change_with_texts() -> impl Strategy<Value = Change> {
    let set = |node: &str, name, value, lifetime| {
        Change::SetAttribute(AttributeChange {
            node: node.into(),
            name,
            value: NewValue::Set(value),
            lifetime,
            kind: AttributeKind::Plain,
            set: None,
        })
    };
    let lifetime = prop::sample::select(vec![Lifetime::Forever, Lifetime::UntilReboot]);
    prop_oneof![
        (any_text(), any_text(), lifetime).prop_map(move |(n, v, l)| set("1", n, v, l)),
        any_text().prop_map(|id| Change::Ticket { id, action: TicketAction::Grant }),
        (any_text(), any_text()).prop_map(|(name, value)| Change::Ticket {
            id: "t".into(),
            action: TicketAction::Attribute(name, Some(value))
        }),
        (any_text(), any_text()).prop_map(|(name, value)| {
            let other = vec![(name, Some(value))];
            Change::NodeState(NodeUpdate { id: "1".into(), other, ..NodeUpdate::default() })
        }),
        any_text().prop_map(|reason| {
            let Change::RecordOperation(mut recorded) = record_operation("start", 0, 1, 0) else {
                unreachable!("it records")
            };
            recorded.record.exit_reason = Some(reason);
            Change::RecordOperation(recorded)
        }),
        (any_text(), any_text()).prop_map(|(user, value)| {
            let values = vec![("cluster-name".into(), value)];
            let edits = vec![Edit::SetProperties { set: "opts".into(), values }];
            let author = rota_cib::change::Author { user, ..Default::default() };
            Change::Configure(Configure { edits, author, force: true, ..Configure::default() })
        }),
        any_text().prop_map(|text| {
            let node = Node {
                id: "n3".into(),
                uname: "n3".into(),
                description: Some(text),
                ..Node::default()
            };
            let edits =
                vec![Edit::Put { item: Box::new(Item::Node(node)), place: InsertPosition::Same }];
            Change::Configure(Configure { edits, ..Configure::default() })
        }),
    ]
}

proptest! {
    /// A single ESC character would make the CIB unreadable for every tool.
    #[test]
    fn accepted_changes_round_trip_through_xml(changes in prop::collection::vec(change_with_texts(), 1..6)) {
        let mut cib = cib();
        for change in changes {
            let accepted = apply(&mut cib, &change, NOW);
            let is_result = matches!(change, Change::RecordOperation(_));
            prop_assert!(accepted.is_ok() || !is_result, "what an agent did must be known");
            let mut read = xml::read(xml::write(&cib).as_bytes());
            read.iter_mut().for_each(|read| read.header.edited = cib.header.edited);
            prop_assert_eq!(read.as_ref(), Ok(&cib), "{:?}", change);
        }
    }
}

#[test]
fn unrepresentable_text_is_refused_with_its_location() {
    let mut cib = cib();
    let set = NewValue::Set("\u{1b}[31mred".into());
    let refused = apply(&mut cib, &set_attribute("foo", set, Lifetime::UntilReboot), NOW);
    assert_eq!(
        refused.map_err(|refused| refused.to_string()),
        Err("the change cannot be stored as XML: attribute 'value' of nvpair \
             \"status-1-foo\": the value contains the character U+001B"
            .to_owned())
    );
}

#[test]
fn exit_reason_is_reduced_to_one_short_line() {
    let sanitize = |reason: &str| rota_cib::change::sanitize_exit_reason(reason).to_string();
    assert_eq!(sanitize("\u{1b}[31mbad\nworse\u{9b}"), " [31mbad worse ");
    let long = sanitize(&"ä".repeat(9_000));
    assert_eq!(long.chars().count(), rota_cib::change::REASON_CHARS_MAX + 1);
}

#[test]
fn cib_with_forbidden_characters_can_be_read_and_repaired() {
    let mut cib = cib();
    let set = |value: &str| NewValue::Set(value.into());
    apply(&mut cib, &set_attribute("foo", set("bad"), Lifetime::UntilReboot), NOW).unwrap();
    cib.status.nodes[0].attributes[0].pairs[0].value = Some("\u{1b}".into());
    cib.config.nodes[1].description = Some("\u{1}".into());
    let parsed = xml::read(xml::write(&cib).as_bytes()).unwrap();
    assert_eq!(parsed.config.nodes[1].description.as_deref(), Some("\u{fffd}"));
    apply(&mut cib, &set_attribute("foo", set("good"), Lifetime::UntilReboot), NOW).unwrap();
    let mut repaired = parsed.config;
    repaired.nodes[1].description = None;
    let replace = ReplaceConfig { config: Box::new(repaired), ..ReplaceConfig::default() };
    apply(&mut cib, &Change::ReplaceConfig(replace), NOW).unwrap();
    // This field is not written to XML.
    cib.header.edited = None;
    assert_eq!(xml::read(xml::write(&cib).as_bytes()).unwrap(), cib);
}

/// Older members accepted an ACL group with the id of a resource, which made the CIB unreadable.
#[test]
fn duplicate_ids_are_detected_and_existing_ones_can_be_repaired() {
    let mut cib = cib();
    let group = AclSubject { is_group: true, id: "vip".into(), ..AclSubject::default() };
    let item = Box::new(Item::AclSubject(group));
    let edits = vec![Edit::Put { item, place: InsertPosition::Same }];
    let add = Change::Configure(Configure { edits, force: true, ..Configure::default() });
    let found = new_duplicate_ids(&cib, &add);
    assert!(found.len() == 1 && found[0].id == "vip", "{found:?}");
    apply(&mut cib, &add, NOW).unwrap();
    let document = xml::write(&cib);
    assert!(xml::read(document.as_bytes()).is_err());
    let parsed = xml::read_allowing_duplicate_ids(document.as_bytes()).unwrap();
    assert_eq!(parsed.config, cib.config);
    // An existing duplicate blocks neither unrelated changes nor its repair.
    let other = set_attribute("rack", NewValue::Set("a".into()), Lifetime::Forever);
    assert_eq!(new_duplicate_ids(&cib, &other), []);
    let edits = vec![Edit::Remove { list: ConfigSection::AclSubjects, id: "vip".into() }];
    let repair = Change::Configure(Configure { edits, ..Configure::default() });
    assert_eq!(new_duplicate_ids(&cib, &repair), []);
    apply(&mut cib, &repair, NOW).unwrap();
    assert!(xml::read(xml::write(&cib).as_bytes()).is_ok());
}

#[test]
fn attributes_of_two_nodes_do_not_share_a_set() {
    let change = |node: &str, set: Option<&str>| AttributeChange {
        node: node.into(),
        name: "rack".into(),
        value: NewValue::Set("a".into()),
        lifetime: Lifetime::Forever,
        kind: AttributeKind::Plain,
        set: set.map(Text::from),
    };
    let mut cib = cib();
    apply(&mut cib, &Change::SetAttribute(change("1", Some("mine"))), NOW).unwrap();
    let same = Change::SetAttribute(change("2", Some("mine")));
    assert_eq!(new_duplicate_ids(&cib, &same).len(), 2, "the set and its pair");
    assert_eq!(new_duplicate_ids(&cib, &Change::SetAttribute(change("1", Some("mine")))), []);
    // After an import, node 1 may have the set of what was node 2 elsewhere.
    let mut cib = self::cib();
    apply(&mut cib, &Change::SetAttribute(change("1", Some("nodes-2"))), NOW).unwrap();
    let second = change("2", None);
    assert_eq!(new_duplicate_ids(&cib, &Change::SetAttribute(second.clone())).len(), 2);
    let set = second.alternative_set_id(&cib, "nodes-2");
    assert_eq!(set.as_deref(), Some("nodes-2-1"));
    let second = Change::SetAttribute(AttributeChange { set, ..second });
    assert_eq!(new_duplicate_ids(&cib, &second), []);
    assert_eq!(change("1", None).alternative_set_id(&cib, "nodes-1"), None);
}
