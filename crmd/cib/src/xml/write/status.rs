//! Writes the `status` section.

use super::sections::write_nv_sets;
use super::writer::XmlWriter;
use crate::status::{NodeState, OperationRecord, ResourceHistory, Status, TicketState};

/// Writes the `status` element with its node states and tickets.
pub(super) fn write_status(out: &mut XmlWriter, status: &Status) {
    out.start("status");
    for node in &status.nodes {
        write_node_state(out, node);
    }
    if !status.tickets.is_empty() {
        out.start("tickets");
        for ticket in &status.tickets {
            write_ticket_state(out, ticket);
        }
        out.end("tickets");
    }
    out.end("status");
}

fn write_ticket_state(out: &mut XmlWriter, ticket: &TicketState) {
    out.start("ticket_state");
    out.attr("id", &ticket.id);
    out.opt_bool("granted", ticket.granted);
    out.opt_bool("standby", ticket.standby);
    out.opt_attr("last-granted", &ticket.last_granted);
    out.attrs(&ticket.other);
    out.end("ticket_state");
}

/// Writes an attribute unless it is empty, which means that the input lacked it.
fn write_unless_empty(out: &mut XmlWriter, name: &str, value: &str) {
    if !value.is_empty() {
        out.attr(name, value);
    }
}

fn write_node_state(out: &mut XmlWriter, node: &NodeState) {
    out.start("node_state");
    write_unless_empty(out, "id", &node.id);
    write_unless_empty(out, "uname", &node.uname);
    out.opt_attr("in_ccm", &node.in_ccm);
    out.opt_attr("crmd", &node.crmd);
    out.opt_attr("join", &node.join);
    out.opt_attr("expected", &node.expected);
    out.attrs(&node.other);
    // State built in memory has no element id, so fall back to the node id.
    let attributes = (!node.attributes.is_empty()).then_some(&node.id);
    if let Some(id) = node.attributes_id.as_ref().or(attributes) {
        out.start("transient_attributes");
        write_unless_empty(out, "id", id);
        write_nv_sets(out, "instance_attributes", &node.attributes);
        write_nv_sets(out, "utilization", &node.utilization);
        out.end("transient_attributes");
    }
    let history = (!node.history.is_empty()).then_some(&node.id);
    if let Some(id) = node.history_id.as_ref().or(history) {
        out.start("lrm");
        write_unless_empty(out, "id", id);
        out.attrs(&node.history_other);
        out.start("lrm_resources");
        out.opt_attr("id", &node.history_list_id);
        for history in &node.history {
            write_resource_history(out, history);
        }
        out.end("lrm_resources");
        out.end("lrm");
    }
    out.end("node_state");
}

fn write_resource_history(out: &mut XmlWriter, history: &ResourceHistory) {
    out.start("lrm_resource");
    out.attr("id", &history.id);
    out.opt_attr("class", &history.class);
    out.opt_attr("provider", &history.provider);
    out.opt_attr("type", &history.agent);
    out.opt_attr("container", &history.container);
    out.opt_raw_attr("shutdown-lock", history.shutdown_lock);
    out.attrs(&history.other);
    for record in &history.operations {
        write_operation_record(out, record);
    }
    out.end("lrm_resource");
}

fn write_operation_record(out: &mut XmlWriter, r: &OperationRecord) {
    out.start("lrm_rsc_op");
    out.attr("id", &r.id);
    out.opt_attr("operation_key", &r.key);
    out.attr("operation", &r.operation);
    out.opt_attr("crm_feature_set", &r.crm_feature_set);
    out.opt_attr("transition-key", &r.transition_key);
    out.opt_attr("transition-magic", &r.transition_magic);
    out.opt_attr("exit-reason", &r.exit_reason);
    out.opt_attr("on_node", &r.on_node);
    out.raw_attr("call-id", r.call_id);
    out.raw_attr("rc-code", r.rc);
    out.raw_attr("op-status", r.op_status);
    out.raw_attr("interval", r.interval_ms);
    out.opt_raw_attr("last-run", r.last_run);
    out.opt_raw_attr("last-rc-change", r.last_rc_change);
    out.opt_raw_attr("exec-time", r.exec_time_ms);
    out.opt_raw_attr("queue-time", r.queue_time_ms);
    out.opt_attr("op-digest", &r.digest);
    out.opt_attr("op-force-restart", &r.force_restart);
    out.opt_attr("op-restart-digest", &r.restart_digest);
    out.opt_attr("op-secure-params", &r.secure_params);
    out.opt_attr("op-secure-digest", &r.secure_digest);
    out.opt_attr("migrate_source", &r.migrate_source);
    out.opt_attr("migrate_target", &r.migrate_target);
    out.attrs(&r.other);
    out.end("lrm_rsc_op");
}
