//! A small Cib, and changes of it.

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue, Recorded};
use rota_cib::status::{DONE, OperationRecord, ResourceHistory};
use rota_cib::{Cib, Version, xml};
use rota_ids::WallTime;

/// When changes are made.
pub const NOW: WallTime = WallTime(1_342_187_477);

/// A Cib with two nodes and a resource, at version 0.5.0.
pub fn cib() -> Cib {
    let document = "<cib validate-with=\"pacemaker-3.9\" admin_epoch=\"0\" epoch=\"5\" num_updates=\"0\">\
        <configuration><crm_config/><nodes><node id=\"1\" uname=\"n1\"/><node id=\"2\" uname=\"n2\"/></nodes>\
        <resources><primitive id=\"vip\" class=\"ocf\" provider=\"heartbeat\" type=\"IPaddr2\"/></resources>\
        <constraints><rsc_location id=\"loc\" rsc=\"vip\" node=\"n1\" score=\"1\"/></constraints>\
        </configuration><status/></cib>";
    xml::read(document.as_bytes()).unwrap()
}

pub fn version(epoch: u64, num_updates: u64) -> Version {
    Version { admin_epoch: 0, epoch, num_updates }
}

pub fn record(operation: &str, interval_ms: u32, rc: i32, expected: i32) -> Change {
    let record = OperationRecord {
        operation: operation.into(),
        key: Some(format!("vip_{operation}_{interval_ms}").into()),
        interval_ms,
        rc,
        op_status: DONE,
        transition_key: Some(format!("1:1:{expected}:uuid").into()),
        ..OperationRecord::default()
    };
    let resource = ResourceHistory { id: "vip".into(), ..ResourceHistory::default() };
    Change::RecordOperation(Box::new(Recorded { node: "1".into(), resource, record }))
}

pub fn records(cib: &Cib) -> Vec<(String, i32)> {
    let histories = cib.status.nodes.iter().flat_map(|node| &node.history);
    histories.flat_map(|h| &h.operations).map(|r| (r.id.to_string(), r.rc)).collect()
}

pub fn ids(cib: &Cib) -> Vec<String> {
    records(cib).into_iter().map(|(id, _)| id).collect()
}

pub fn attribute(name: &str, value: NewValue, lifetime: Lifetime) -> Change {
    Change::SetAttribute(AttributeChange {
        node: "1".into(),
        name: name.into(),
        value,
        lifetime,
        kind: AttributeKind::Plain,
        set: None,
    })
}
