//! `--restart`. Like `rota resource restart` it uses temporary bans, so the resource's own configuration is unchanged
//! even if the tool is killed.

use std::time::Duration;

use rota_cib::Cib;
use rota_cib::resource::Resource;
use rota_client::client::Client;
use rota_client::out;
use rota_client::status_view::{StatusView, matching_instances};
use rota_client::transaction;
use rota_client::transaction::restart::{wait_for_start, wait_for_stop};
use rota_client::transaction::verify;
use rota_edit::EditRequest;
use rota_edit::error::Error;
use rota_types::strip_instance_suffix;

use super::super::args::Args;
use super::super::cib_source::CibSource;
use super::super::failure::{EXIT_ERROR, EXIT_NOT_FOUND, Failure, ToolResult};
use super::{DEFAULT_WAIT_TIMEOUT, TOOL_NAME, clone_and_child_ids, find_top_level};

/// Restarts a resource, or the instance of a clone on one node.
pub fn run(source: &mut CibSource, cib: &Cib, id: &str, args: &Args) -> ToolResult {
    let top_level = find_top_level(cib, id)?;
    let id = restart_target(top_level, strip_instance_suffix(id));
    let node = args.value("node");
    if !is_active(&source.status_view()?, id, node) {
        let location = node.map_or("anywhere".to_owned(), |node| format!("on {node}"));
        let message = format!(
            "{id} is not running {location} and so cannot be restarted\n{TOOL_NAME}: Error performing \
             operation: No such object"
        );
        return Err(Failure::new(EXIT_NOT_FOUND, message));
    }
    let Some(client) = source.client() else {
        return Err(Failure::new(
            EXIT_ERROR,
            format!("{TOOL_NAME}: --restart needs a running cluster, not a file"),
        ));
    };
    // Ignore the node unless this is a clone or bundle: other resources would move instead of restarting.
    let node = node.filter(|_| matches!(top_level, Resource::Clone(_) | Resource::Bundle(_)));
    let timeout = args.duration("timeout")?.unwrap_or(DEFAULT_WAIT_TIMEOUT);
    let result = restart(client, id, node, timeout);
    // Never retry after a failure, because that could restart the resource twice.
    result.map_err(|error| Failure { is_retryable: false, ..Failure::from(error) })
}

/// Maps a cloned or bundled resource to its clone or bundle.
fn restart_target<'c>(top_level: &'c Resource, id: &'c str) -> &'c str {
    match (top_level, clone_and_child_ids(top_level)) {
        (Resource::Bundle(bundle), _) => &bundle.id,
        (_, Some((clone, child))) if child == id => clone,
        _ => id,
    }
}

fn restart(
    client: &mut Client,
    id: &str,
    node: Option<&str>,
    timeout: Duration,
) -> Result<(), Error> {
    let message = ["resource", "restart", id].into_iter().chain(node);
    let message: Vec<String> = message.map(str::to_owned).collect();
    let (outcome, goal, before) =
        transaction::commit_with_goal(client, &EditRequest::parse(&message)?)?;
    let Some(restart) = outcome.restart else { return Err(Error::Refused(outcome.text)) };
    out!("Waiting for {id} to stop");
    wait_for_stop(&restart, client, &outcome.remove_when_settled, timeout)?;
    out!("Waiting for {id} to start again");
    wait_for_start(&restart, client, timeout)?;
    let before = verify::StateBeforeCommand { cib: &before, fenced: None };
    verify::verify_goal(client, &goal, &before).map(drop)
}

/// Whether the resource is active on `node`, or on any node if `node` is `None`.
fn is_active(view: &StatusView, id: &str, node: Option<&str>) -> bool {
    let mut nodes = matching_instances(view, id).into_iter().flat_map(|one| &one.nodes);
    nodes.any(|location| node.is_none_or(|node| *location == node))
}
