//! Status changes: operation records, attributes, nodes and tickets.

use rota_cib::change::{
    AttributeChange, AttributeKind, Change, ChangeError, Lifetime, NewValue, NodeUpdate,
    OperationFilter, TicketAction, apply,
};
use rota_cib::status::{OperationRecord, PENDING};
use rota_cib::{Cib, Text};

use crate::fixtures::{
    NOW, cib, record_ids, record_operation, record_results, set_attribute, version,
};

#[test]
fn operation_records_replace_each_other_as_in_pacemaker() {
    let mut cib = cib();
    for (operation, interval, rc, expected) in
        [("monitor", 0, 7, 7), ("start", 0, 0, 0), ("monitor", 10_000, 0, 0)]
    {
        apply(&mut cib, &record_operation(operation, interval, rc, expected), NOW).unwrap();
    }
    assert_eq!(record_ids(&cib), ["vip_last_0", "vip_monitor_10000"]);
    // A failed recurring monitor keeps the previous success.
    apply(&mut cib, &record_operation("monitor", 10_000, 7, 0), NOW).unwrap();
    let expected = [("vip_last_0", 0), ("vip_monitor_10000", 0), ("vip_last_failure_0", 7)];
    assert_eq!(record_results(&cib), expected.map(|(id, rc)| (id.to_owned(), rc)));
    // A stop removes the recurring operations.
    apply(&mut cib, &record_operation("stop", 0, 0, 0), NOW).unwrap();
    assert_eq!(record_ids(&cib), ["vip_last_0", "vip_last_failure_0"]);
    // A failed start is the last operation and the last failure.
    apply(&mut cib, &record_operation("start", 0, 1, 0), NOW).unwrap();
    assert_eq!(
        record_results(&cib),
        [("vip_last_0".to_owned(), 1), ("vip_last_failure_0".to_owned(), 1)]
    );
    assert_eq!(cib.header.version, version(5, 6));
}

/// A node without quorum retries the stop itself. It must not be fenced later for the first attempt.
#[test]
fn successful_stop_removes_the_record_of_a_failed_stop() {
    let mut cib = cib();
    apply(&mut cib, &record_operation("stop", 0, 1, 0), NOW).unwrap();
    assert_eq!(record_ids(&cib), ["vip_last_failure_0", "vip_last_0"]);
    apply(&mut cib, &record_operation("stop", 0, 0, 0), NOW).unwrap();
    assert_eq!(record_results(&cib), [("vip_last_0".to_owned(), 0)]);
}

#[test]
fn a_pending_operation_is_no_failure() {
    let mut record = OperationRecord { op_status: PENDING, rc: 193, ..OperationRecord::default() };
    record.operation = "start".into();
    assert!(!record.has_failed());
    assert_eq!(record.record_ids("vip"), ["vip_last_0"]);
}

#[test]
fn cleanup_deletes_failures_and_refresh_deletes_all_history() {
    let mut cib = cib();
    apply(&mut cib, &record_operation("start", 0, 0, 0), NOW).unwrap();
    apply(&mut cib, &record_operation("monitor", 10_000, 7, 0), NOW).unwrap();
    let count = rota_cib::failures::fail_count_name("vip", "monitor", 10_000);
    apply(&mut cib, &set_attribute(&count, NewValue::Add(1), Lifetime::UntilReboot), NOW).unwrap();
    apply(&mut cib, &set_attribute(&count, NewValue::Add(1), Lifetime::UntilReboot), NOW).unwrap();
    let pair = &cib.status.nodes[0].attributes[0].pairs[0];
    assert_eq!(pair.id.as_deref(), Some("status-1-fail-count-vip.monitor_10000"));
    assert_eq!(pair.value.as_deref(), Some("2"));

    let forget = |filter| Change::ForgetOperations { resource: "vip".into(), node: None, filter };
    let other = OperationFilter::FailuresOf { operation: "start".into(), interval_ms: None };
    let before = cib.clone();
    apply(&mut cib, &forget(other), NOW).unwrap();
    assert_eq!(cib, before, "nothing to forget changes nothing, not even the version");

    apply(&mut cib, &forget(OperationFilter::Failures), NOW).unwrap();
    assert_eq!(record_ids(&cib), ["vip_last_0"]);
    assert!(cib.status.nodes[0].attributes[0].pairs.is_empty());
    apply(&mut cib, &forget(OperationFilter::All), NOW).unwrap();
    assert!(cib.status.nodes[0].history.is_empty());
}

#[test]
fn clearing_a_failed_stop_also_clears_the_earlier_history() {
    let failures = Change::ForgetOperations {
        resource: "vip".into(),
        node: None,
        filter: OperationFilter::Failures,
    };
    let mut calls = 0;
    let mut recorded = |cib: &mut Cib, operation: &str, interval, rc| {
        let Change::RecordOperation(mut recorded) = record_operation(operation, interval, rc, 0)
        else {
            unreachable!("it records")
        };
        calls += 1;
        recorded.record.call_id = calls;
        apply(cib, &Change::RecordOperation(recorded), NOW).unwrap();
    };
    let mut cib = cib();
    recorded(&mut cib, "start", 0, 0);
    recorded(&mut cib, "monitor", 10_000, 0);
    recorded(&mut cib, "stop", 0, 1);
    let expected = [("vip_last_0", 1), ("vip_monitor_10000", 0), ("vip_last_failure_0", 1)];
    assert_eq!(record_results(&cib), expected.map(|(id, rc)| (id.to_owned(), rc)));
    let mut recovered = cib.clone();
    apply(&mut cib, &failures, NOW).unwrap();
    assert!(cib.status.nodes[0].history.is_empty(), "the monitor was before the stop");

    recorded(&mut recovered, "start", 0, 0);
    apply(&mut recovered, &failures, NOW).unwrap();
    assert_eq!(
        record_ids(&recovered),
        ["vip_last_0", "vip_monitor_10000"],
        "what came later stands"
    );
}

/// Regression: after an ignored monitor failure, a cleanup left the service down.
#[test]
fn cleanup_deletes_the_whole_history_only_after_a_failure() {
    let cleanup = Change::ForgetOperations {
        resource: "vip".into(),
        node: None,
        filter: OperationFilter::Failed,
    };
    let mut cib = cib();
    apply(&mut cib, &record_operation("start", 0, 0, 0), NOW).unwrap();
    apply(&mut cib, &record_operation("monitor", 10_000, 0, 0), NOW).unwrap();
    let before = cib.clone();
    apply(&mut cib, &cleanup, NOW).unwrap();
    assert_eq!(cib, before);
    apply(&mut cib, &record_operation("monitor", 10_000, 7, 0), NOW).unwrap();
    apply(&mut cib, &cleanup, NOW).unwrap();
    assert!(cib.status.nodes[0].history.is_empty());
}

#[test]
fn fail_count_saturates_at_infinity() {
    let mut cib = cib();
    let name = "fail-count-vip#start_0";
    let set = NewValue::Set("INFINITY".into());
    apply(&mut cib, &set_attribute(name, set, Lifetime::UntilReboot), NOW).unwrap();
    apply(&mut cib, &set_attribute(name, NewValue::Add(1), Lifetime::UntilReboot), NOW).unwrap();
    let value = cib.status.nodes[0].attributes[0].pairs[0].value.as_deref();
    assert_eq!(value, Some("INFINITY"));
}

#[test]
fn permanent_attributes_are_configuration_and_transient_ones_status() {
    let mut cib = cib();
    let set = |value: &str| NewValue::Set(value.into());
    let after = apply(&mut cib, &set_attribute("rack", set("a"), Lifetime::Forever), NOW).unwrap();
    assert_eq!(after, version(6, 0));
    assert_eq!(cib.config.nodes[0].attributes[0].id.as_deref(), Some("nodes-1"));
    let after =
        apply(&mut cib, &set_attribute("load", set("5"), Lifetime::UntilReboot), NOW).unwrap();
    assert_eq!(after, version(6, 1));
    let after =
        apply(&mut cib, &set_attribute("load", set("5"), Lifetime::UntilReboot), NOW).unwrap();
    assert_eq!(after, version(6, 1), "the same value again is no change");
    let clear = |history| Change::ClearTransient { node: "1".into(), attributes: true, history };
    apply(&mut cib, &record_operation("start", 0, 0, 0), NOW).unwrap();
    apply(&mut cib, &clear(false), NOW).unwrap();
    assert_eq!((cib.status.nodes[0].attributes.len(), record_ids(&cib).len()), (0, 1));
    apply(&mut cib, &clear(true), NOW).unwrap();
    assert_eq!(cib.status.nodes[0].history_id, None);
    assert_eq!(cib.config.nodes[0].attributes[0].get("rack").map(Text::as_str), Some("a"));
    let unknown_node = AttributeChange {
        node: "9".into(),
        name: "a".into(),
        value: NewValue::Unset,
        lifetime: Lifetime::Forever,
        kind: AttributeKind::Plain,
        set: None,
    };
    let refused = apply(&mut cib, &Change::SetAttribute(unknown_node), NOW);
    assert_eq!(refused, Err(ChangeError::NoSuchNode("9".into())));
}

#[test]
fn node_state_is_updated_by_field_and_deleted_as_a_whole() {
    let mut cib = cib();
    let update = NodeUpdate {
        id: "1".into(),
        crmd: Some("online".into()),
        other: vec![("shutdown".into(), Some("5".into()))],
        ..NodeUpdate::default()
    };
    apply(&mut cib, &Change::NodeState(update), NOW).unwrap();
    let update = NodeUpdate {
        id: "1".into(),
        join: Some("member".into()),
        other: vec![("shutdown".into(), None)],
        ..NodeUpdate::default()
    };
    apply(&mut cib, &Change::NodeState(update), NOW).unwrap();
    let state = &cib.status.nodes[0];
    assert_eq!((state.uname.as_str(), state.crmd.as_deref()), ("n1", Some("online")));
    assert_eq!((state.join.as_deref(), state.other.len()), (Some("member"), 0));
    apply(&mut cib, &Change::NodeGone { node: "1".into() }, NOW).unwrap();
    assert!(cib.status.nodes.is_empty());
}

#[test]
fn tickets_are_granted_and_revoked() {
    let mut cib = cib();
    let ticket = |action| Change::Ticket { id: "a".into(), action };
    apply(&mut cib, &ticket(TicketAction::Grant), NOW).unwrap();
    assert_eq!(cib.status.tickets[0].granted, Some(true));
    assert_eq!(cib.status.tickets[0].last_granted.as_deref(), Some("1342187477"));
    apply(&mut cib, &ticket(TicketAction::Revoke), NOW).unwrap();
    assert_eq!(cib.status.tickets[0].granted, Some(false));
    apply(&mut cib, &ticket(TicketAction::Forget), NOW).unwrap();
    assert!(cib.status.tickets.is_empty());
}
