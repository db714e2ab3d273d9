//! Reads the `status` section. Its schema allows anything, so unknown elements are skipped and unknown attributes kept.

use super::common::read_nv_set;
use super::reader::{Element, ReadResult, XmlReader};
use crate::status::{NodeState, OperationRecord, ResourceHistory, Status, TicketState};

/// Reads the node states and tickets of the `status` section.
pub(super) fn read_status<'a>(
    doc: &mut XmlReader<'a>,
    section: &Element<'a>,
) -> ReadResult<Status> {
    let mut status = Status::default();
    let strict = std::mem::replace(&mut doc.strict, false);
    doc.for_each_child(section, |doc, element| {
        match element.name() {
            "node_state" => status.nodes.push(read_node_state(doc, &element)?),
            "tickets" => doc.for_each_child(&element, |doc, child| {
                if child.name() != "ticket_state" {
                    return doc.skip(&child);
                }
                status.tickets.push(read_ticket_state(doc, &child)?);
                Ok(())
            })?,
            _ => doc.skip(&element)?,
        }
        Ok(())
    })?;
    doc.strict = strict;
    Ok(status)
}

fn read_ticket_state<'a>(
    doc: &mut XmlReader<'a>,
    element: &Element<'a>,
) -> ReadResult<TicketState> {
    let mut a = doc.attributes(element)?;
    let ticket = TicketState {
        id: a.required("id")?,
        granted: a.take_bool("granted"),
        standby: a.take_bool("standby"),
        last_granted: a.take_text("last-granted"),
        other: a.into_remaining(),
    };
    doc.expect_no_children(element)?;
    Ok(ticket)
}

fn read_node_state<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<NodeState> {
    let mut a = doc.attributes(element)?;
    let mut node = NodeState {
        id: a.take_text("id").unwrap_or_default(),
        uname: a.take_text("uname").unwrap_or_default(),
        in_ccm: a.take_text("in_ccm"),
        crmd: a.take_text("crmd"),
        join: a.take_text("join"),
        expected: a.take_text("expected"),
        ..NodeState::default()
    };
    node.other = a.into_remaining();
    doc.for_each_child(element, |doc, child| match child.name() {
        "transient_attributes" => {
            let id = doc.attributes(&child)?.take_text("id").unwrap_or_default();
            node.attributes_id.get_or_insert(id);
            doc.for_each_child(&child, |doc, set| {
                match set.name() {
                    "instance_attributes" => node.attributes.push(read_nv_set(doc, &set)?),
                    "utilization" => node.utilization.push(read_nv_set(doc, &set)?),
                    _ => doc.skip(&set)?,
                }
                Ok(())
            })
        }
        "lrm" => read_lrm(doc, &child, &mut node),
        _ => doc.skip(&child),
    })?;
    Ok(node)
}

fn read_lrm<'a>(
    doc: &mut XmlReader<'a>,
    element: &Element<'a>,
    node: &mut NodeState,
) -> ReadResult<()> {
    let mut a = doc.attributes(element)?;
    node.history_id = Some(a.take_text("id").unwrap_or_default());
    node.history_other = a.into_remaining();
    doc.for_each_child(element, |doc, list| {
        if list.name() != "lrm_resources" {
            return doc.skip(&list);
        }
        node.history_list_id = doc.attributes(&list)?.take_text("id");
        doc.for_each_child(&list, |doc, resource| {
            if resource.name() != "lrm_resource" {
                return doc.skip(&resource);
            }
            node.history.push(read_history(doc, &resource)?);
            Ok(())
        })
    })
}

fn read_history<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<ResourceHistory> {
    let mut a = doc.attributes(element)?;
    let mut history = ResourceHistory {
        id: a.take("id").map(|id| doc.intern(&id)).unwrap_or_default(),
        agent: a.take("type").map(|agent| doc.intern(&agent)),
        class: a.take_text("class"),
        provider: a.take_text("provider"),
        container: a.take("container").map(|container| doc.intern(&container)),
        shutdown_lock: a.take_if_valid("shutdown-lock", |v| v.parse().ok()),
        ..ResourceHistory::default()
    };
    history.other = a.into_remaining();
    doc.for_each_child(element, |doc, child| {
        if child.name() != "lrm_rsc_op" {
            return doc.skip(&child);
        }
        // Most histories have one record; by default `Vec` would allocate four, of about 500 bytes each.
        history.operations.reserve_exact(usize::from(history.operations.is_empty()));
        history.operations.push(read_record(doc, &child)?);
        Ok(())
    })?;
    history.operations.shrink_to_fit();
    Ok(history)
}

/// Reads an operation record in one pass over its attributes, because large clusters have hundreds of thousands.
fn read_record<'a>(doc: &mut XmlReader<'a>, element: &Element<'a>) -> ReadResult<OperationRecord> {
    let attributes = doc.attributes(element)?;
    let mut r = OperationRecord { call_id: -1, rc: 193, op_status: -1, ..Default::default() };
    for (name, value) in attributes.remaining {
        let v = value.as_ref();
        let known = match name {
            "id" => set_field(&mut r.id, doc.intern(v)),
            "operation_key" => set_field(&mut r.key, Some(doc.intern(v))),
            "operation" => set_field(&mut r.operation, v.into()),
            "interval" => set_number(&mut r.interval_ms, v),
            "call-id" => set_number(&mut r.call_id, v),
            "rc-code" => set_number(&mut r.rc, v),
            "op-status" => set_number(&mut r.op_status, v),
            "transition-key" => set_field(&mut r.transition_key, Some(v.into())),
            "transition-magic" => set_field(&mut r.transition_magic, Some(v.into())),
            "on_node" => set_field(&mut r.on_node, Some(doc.intern(v))),
            "exit-reason" => set_field(&mut r.exit_reason, Some(doc.intern(v))),
            "last-run" => set_optional_number(&mut r.last_run, v),
            "last-rc-change" => set_optional_number(&mut r.last_rc_change, v),
            "exec-time" => set_optional_number(&mut r.exec_time_ms, v),
            "queue-time" => set_optional_number(&mut r.queue_time_ms, v),
            "op-digest" => set_field(&mut r.digest, Some(doc.intern(v))),
            "op-restart-digest" => set_field(&mut r.restart_digest, Some(doc.intern(v))),
            "op-force-restart" => set_field(&mut r.force_restart, Some(doc.intern(v))),
            "op-secure-digest" => set_field(&mut r.secure_digest, Some(doc.intern(v))),
            "op-secure-params" => set_field(&mut r.secure_params, Some(doc.intern(v))),
            "migrate_source" => set_field(&mut r.migrate_source, Some(v.into())),
            "migrate_target" => set_field(&mut r.migrate_target, Some(v.into())),
            "crm_feature_set" => set_field(&mut r.crm_feature_set, Some(v.into())),
            _ => false,
        };
        if !known {
            r.other.push((name.into(), doc.intern(v)));
        }
    }
    doc.expect_no_children(element)?;
    Ok(r)
}

fn set_field<T>(field: &mut T, value: T) -> bool {
    *field = value;
    true
}

/// Sets a numeric field. An invalid value leaves the default.
fn set_number<T: std::str::FromStr>(field: &mut T, value: &str) -> bool {
    if let Ok(number) = value.parse() {
        *field = number;
    }
    true
}

fn set_optional_number(field: &mut Option<i64>, value: &str) -> bool {
    value.parse().map(|n| *field = Some(n)).is_ok()
}
