//! `crm_resource --fail`: injects a resource failure into the running cluster.

use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Lifetime, NewValue, RecordedOperation,
};
use rota_cib::{Cib, Text};
use rota_client::host::clock::now;
use rota_client::status_view::matching_instances;
use rota_scheduler::simulate;
use rota_types::strip_instance_suffix;

use super::super::args::Args;
use super::super::cib_source::CibSource;
use super::super::failure::{
    EXIT_DISCONNECTED, EXIT_ERROR, EXIT_NOT_FOUND, EXIT_USAGE, Failure, ToolResult,
};
use super::TOOL_NAME;

/// Records a failed monitor of the resource on a node, as if its agent had reported it.
pub fn run(source: &mut CibSource, cib: &Cib, id: &str, args: &Args) -> ToolResult {
    let node = args.value("node").ok_or_else(|| {
        Failure::new(EXIT_USAGE, format!("{TOOL_NAME}: Please specify a node name with --node"))
    })?;
    if source.client().is_none() {
        return Err(Failure::new(
            EXIT_DISCONNECTED,
            format!("{TOOL_NAME}: --fail needs a running cluster, not a file"),
        ));
    }
    let view = source.status_view()?;
    let found = matching_instances(&view, id)
        .into_iter()
        .find(|instance| instance.nodes.iter().any(|n| n == node));
    let Some(instance) = found else {
        return Err(Failure::new(
            EXIT_NOT_FOUND,
            format!("{TOOL_NAME}: {id} is not active on {node}"),
        ));
    };
    let state = cib.status.nodes.iter().find(|state| state.uname == node);
    let is_match =
        |h: &&rota_cib::status::ResourceHistory| strip_instance_suffix(&h.id) == instance.id;
    let (Some(state), Some(history)) = (state, state.and_then(|s| s.history.iter().find(is_match)))
    else {
        return Err(Failure::new(
            EXIT_NOT_FOUND,
            format!("{TOOL_NAME}: {node} has no history for {id}"),
        ));
    };
    let monitor =
        history.operations.iter().find(|op| op.operation == "monitor" && op.interval_ms > 0);
    // Without a recurring monitor, use an arbitrary interval, which only serves to name the record.
    let interval = monitor.map_or(10_000, |op| op.interval_ms);
    let mut after = cib.clone();
    let key = format!("{}_monitor_{interval}", history.id);
    simulate::inject(&mut after, &key, node, 1, now())
        .map_err(|error| Failure::new(EXIT_ERROR, format!("{TOOL_NAME}: {error}")))?;
    let after = after.status.nodes.into_iter().find(|known| known.id == state.id);
    let Some(after) = after else { return Ok(()) };
    let known = after.history.iter().find(|known| known.id == history.id);
    let records = known.into_iter().flat_map(|known| known.operations.iter().cloned());
    for mut record in records.filter(|record| !history.operations.contains(record)) {
        // Mark the operation as completed, as if the agent had returned the failure.
        record.op_status = rota_cib::status::DONE;
        let recorded =
            RecordedOperation { node: state.id.clone(), resource: history.clone(), record };
        source.commit_change(&Change::RecordOperation(Box::new(recorded)))?;
    }
    let value_of = |name: &Text| state.attributes.iter().find_map(|set| set.get(name));
    for pair in after.attributes.iter().flat_map(|set| &set.pairs) {
        let (Some(name), Some(value)) = (&pair.name, &pair.value) else { continue };
        if value_of(name) == Some(value) {
            continue;
        }
        source.commit_change(&Change::SetAttribute(AttributeChange {
            node: state.id.clone(),
            name: name.clone(),
            value: NewValue::Set(value.clone()),
            lifetime: Lifetime::UntilReboot,
            kind: AttributeKind::Plain,
            set: None,
        }))?;
    }
    Ok(())
}
