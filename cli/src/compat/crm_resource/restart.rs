//! `--restart`. Like `rota resource restart` it uses temporary bans, so the resource's own configuration is unchanged
//! even if the tool is killed.

use std::time::Duration;

use rota_cib::Cib;
use rota_cib::resource::Resource;
use rota_ids::leaf;

use super::super::args::Args;
use super::super::fail::{ERROR, Failure, NO_SUCH, Outcome};
use super::super::source::Source;
use super::{PATIENCE, TOOL, cloned, find};
use crate::client::Client;
use crate::edit::Request;
use crate::error::Error;
use crate::transaction;
use crate::transaction::verdict;
use crate::view::{View, meant};

/// Restarts a resource, or the instance of a clone on one node.
pub fn run(source: &mut Source, cib: &Cib, id: &str, args: &Args) -> Outcome {
    let holding = find(cib, id)?;
    let id = whole(holding, leaf(id));
    let node = args.value("node");
    if !is_active(&source.view()?, id, node) {
        let place = node.map_or("anywhere".to_owned(), |node| format!("on {node}"));
        let words = format!(
            "{id} is not running {place} and so cannot be restarted\n{TOOL}: Error performing \
             operation: No such object"
        );
        return Err(Failure::new(NO_SUCH, words));
    }
    let Some(client) = source.client() else {
        return Err(Failure::new(
            ERROR,
            format!("{TOOL}: --restart needs a running cluster, not a file"),
        ));
    };
    // A resource that is not cloned would move if banned from only one node.
    let node = node.filter(|_| matches!(holding, Resource::Clone(_) | Resource::Bundle(_)));
    let patience = args.duration("timeout")?.unwrap_or(PATIENCE);
    let done = restart(client, id, node, patience);
    // A retry would restart the resource twice.
    done.map_err(|error| Failure { is_stale: false, ..Failure::from(error) })
}

/// Maps a cloned or bundled resource to its clone or bundle.
fn whole<'c>(holding: &'c Resource, id: &'c str) -> &'c str {
    match (holding, cloned(holding)) {
        (Resource::Bundle(bundle), _) => &bundle.id,
        (_, Some((clone, child))) if child == id => clone,
        _ => id,
    }
}

fn restart(
    client: &mut Client,
    id: &str,
    node: Option<&str>,
    patience: Duration,
) -> Result<(), Error> {
    let words = ["resource", "restart", id].into_iter().chain(node);
    let words: Vec<String> = words.map(str::to_owned).collect();
    let (outcome, before) = transaction::commit(client, &Request::parse(&words)?)?;
    let Some(restart) = outcome.restart else { return Err(Error::Refused(outcome.text)) };
    out!("Waiting for {id} to stop");
    restart.stop(client, &outcome.remove_when_settled, patience)?;
    out!("Waiting for {id} to start again");
    restart.start(client, patience)?;
    let before = verdict::Before { cib: &before, fenced: None };
    verdict::found(client, &words, &before).map(drop)
}

/// Whether it is active, on this node or anywhere.
fn is_active(view: &View, id: &str, node: Option<&str>) -> bool {
    let mut places = meant(view, id).into_iter().flat_map(|one| &one.nodes);
    places.any(|place| node.is_none_or(|node| *place == node))
}
