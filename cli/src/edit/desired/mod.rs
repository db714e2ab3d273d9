//! Computes the change from the current configuration to the one that a file declares.

mod checks;
mod matching;
mod reconcile;
mod replay;
mod script;

use std::collections::BTreeSet;

use rota_cib::constraint::Constraint;
use rota_cib::node::Node;
use rota_cib::resource::Resource;
use rota_cib::{Config, Text, remote, zone};

use super::find::resource_exists;
use super::nvsets::first_value;
use super::resource::config_with_stopped;
use super::session::{Context, EditSession, Outcome};
use super::stonith::coverage::report_uncovered_nodes;
use super::{preview, references};
use crate::args::CommandArgs;
use crate::error::UserError;

pub(crate) use super::export::secret_variable;
pub(crate) use replay::{replay, replay_export};
pub(crate) use script::{ScriptCommand, ScriptError, split_commands};

/// The node attribute in which `rota cluster rolling` records its progress.
pub(crate) const ROLLING_ATTRIBUTE: &str = "rota-rolling";

/// Whether DRBD's fence handler maintains this constraint. Deleting it lets an outdated replica be promoted, and
/// restoring it later bans the current one.
pub(super) fn is_drbd_fence(constraint: &Constraint) -> bool {
    constraint.id().starts_with("drbd-fence-by-handler-")
}

/// Removes the progress of `rota cluster rolling`, and the standby that it has set.
pub(super) fn remove_rolling_state(node: &mut Node) {
    let phase =
        first_value(&node.attributes, ROLLING_ATTRIBUTE).and_then(|it| it.split(':').next());
    let is_drained = matches!(phase, Some("draining" | "rebooting")) && !node.is_witness();
    for set in &mut node.attributes {
        set.pairs.retain(|pair| match pair.name.as_deref() {
            Some(ROLLING_ATTRIBUTE) => false,
            Some("standby") => !is_drained,
            _ => true,
        });
    }
}

/// The change that makes the configuration match `desired`, with its description as the text. `baseline` is the
/// current configuration as the file's format expresses it.
pub(crate) fn plan_change(
    context: &Context<'_>,
    args: &CommandArgs<'_>,
    baseline: &Config,
    mut desired: Config,
) -> Result<Outcome, UserError> {
    let current = &context.cib.config;
    let mut session = EditSession::new(context, args);
    desired.nodes.iter_mut().for_each(remove_rolling_state);
    skip_unknown_nodes(&mut session, &mut desired);
    let mut baseline = baseline.clone();
    for config in [&mut baseline, &mut desired] {
        config.constraints.retain(|it| !is_drbd_fence(it));
    }
    let (merged, undeclared) =
        reconcile::reconcile([current, &baseline, &desired], session.has_option("--prune"))?;
    session.config = merged;
    remove_orphaned_drbd_fences(&mut session.config);
    if session.config != *current {
        checks::check_change(&mut session)?;
        report_uncovered_nodes(&mut session);
    }
    for element in undeclared {
        session.add_message(format!("not in the file, and kept without --prune: {element}"));
    }
    let deleted = deleted_resources(current, &session.config);
    if !deleted.is_empty() {
        session.outcome.stopped_first = config_with_stopped(current, &deleted);
        session.outcome.deleted = deleted.into_iter().collect();
    }
    let mut outcome = session.finish()?;
    if let Some(config) = &outcome.config {
        // Find what the cluster would refuse before any resource is stopped for its deletion.
        preview::cib_after_command(context, &outcome, context.now)?;
        outcome.text = preview::describe_change(context, config);
    }
    Ok(outcome)
}

/// A handler's constraint is deleted together with its resource.
fn remove_orphaned_drbd_fences(config: &mut Config) {
    let is_orphaned = |constraint: &&Constraint| {
        let Constraint::Location(location) = constraint else { return false };
        is_drbd_fence(constraint) && location.rsc.iter().any(|id| !resource_exists(config, id))
    };
    let orphans: Vec<Text> =
        config.constraints.iter().filter(is_orphaned).map(|it| it.id().clone()).collect();
    config.constraints.retain(|it| !orphans.contains(it.id()));
}

/// Members come from joins, never from a file.
fn skip_unknown_nodes(session: &mut EditSession<'_>, desired: &mut Config) {
    let remotes = remote::definitions(desired, session.context.now, &zone::UTC);
    desired.nodes.retain(|node| {
        let is_known = session.config.nodes.iter().any(|known| known.uname == node.uname);
        if !(is_known || node.attributes.is_empty() && node.utilization.is_empty()) {
            let is_remote = remotes.iter().any(|remote| remote.name.as_str() == node.uname);
            let when = if is_remote { "is configured" } else { "has joined" };
            session.add_message(format!(
                "warning: the attributes of the unknown node {} are skipped; apply the file again when it {when}",
                node.uname
            ));
        }
        is_known
    });
}

/// The resources that must stop. A dissolved group or clone is not among them if a member remains.
fn deleted_resources(current: &Config, merged: &Config) -> BTreeSet<Text> {
    let remaining: BTreeSet<&str> = merged.resources.iter().flat_map(Resource::ids).collect();
    let primitives = current.resources.iter().flat_map(Resource::primitives).map(|it| &it.id);
    let is_gone = |resource: &&Resource| resource.ids().iter().all(|id| !remaining.contains(id));
    let whole = current.resources.iter().filter(is_gone).map(Resource::id);
    let gone: Vec<Text> =
        primitives.filter(|id| !remaining.contains(id.as_str())).chain(whole).cloned().collect();
    references::expand_deletion(current, &gone)
}
