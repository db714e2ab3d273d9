//! Computes the change from the current configuration to the one that a file declares.

mod checks;
mod difference;
mod matching;
mod ownership;
mod preliminary_stop;
mod reconcile;
mod record;
mod renames;
mod replay;
mod runtime_state;
pub(crate) mod script;
mod source;
mod workspace;

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::resource::Resource;
use rota_cib::validate::ids::all_in_use;
use rota_cib::{Config, Text, remote, zone};

use super::goal::{Goal, Intended};
use super::session::{Context, EditSession, Outcome};
use super::stonith::coverage::report_uncovered_nodes;
use super::temporary::remove_rolling_state;
use super::{preview, references};
use crate::args::CommandArgs;
use crate::document::schema::config_to_element;
use crate::error::UserError;
use ownership::Ownership;
use record::Record;

pub use super::export::secret_variable;
pub use difference::Difference;
pub use preliminary_stop::{PreliminaryStop, preliminary_stop};
pub use replay::{replay, replay_export};
pub use runtime_state::is_runtime_attribute;
pub use script::{ScriptCommand, ScriptError, split_commands};
pub use source::SourceMap;

/// The id prefix of the constraint that DRBD's fence handler maintains. Deleting it lets an outdated replica be
/// promoted, and restoring it later bans the current one.
const DRBD_FENCE_PREFIX: &str = "drbd-fence-by-handler-";

/// What a file declares.
pub struct Desired {
    /// The name under which the file owns its elements.
    pub owner: String,
    /// The configuration that the file declares.
    pub config: Config,
    /// The current configuration as the file's format expresses it.
    pub baseline: Config,
    /// The line of the file that declares each element.
    pub source: SourceMap,
}

/// The effect of applying a file.
pub struct Plan {
    /// The change. Its text describes the resulting transition. Without differences, it may still adopt elements.
    pub outcome: Outcome,
    /// The elements that differ between the file and the configuration.
    pub differences: Vec<Difference>,
    /// The new and changed resources are as configured.
    pub goal: Goal,
}

/// The configuration without the interventions of operators and the state of agents, and a note on each intervention.
pub(super) fn without_runtime_state(config: &Config) -> Result<(Config, Vec<String>), UserError> {
    let mut config = config.clone();
    let record = Record::take(&mut config).unwrap_or_default();
    let mut tree = config_to_element(&config);
    let interventions = ownership::remove_runtime_state(&mut tree, &record);
    let note = |place| format!("not exported, because it is an operator's intervention: {place}");
    Ok((reconcile::to_config(&tree)?, interventions.iter().map(note).collect()))
}

/// The change that makes the configuration match a file.
pub fn plan_change(
    context: &Context<'_>,
    args: &CommandArgs<'_>,
    Desired { owner, config: mut desired, mut baseline, source }: Desired,
) -> Result<Plan, UserError> {
    let mut session = EditSession::new(context, args);
    let mut current = context.cib.config.clone();
    let [old_record, ..] = [&mut current, &mut baseline, &mut desired].map(Record::take);
    desired.nodes.iter_mut().for_each(remove_rolling_state);
    skip_unknown_nodes(&mut session, &mut desired);

    let mut tree = config_to_element(&current);
    let mut ownership = Ownership::new(&owner, old_record.clone(), &current, &mut tree);
    let prune = session.has_option("--prune");
    let merged =
        reconcile::reconcile([&current, &baseline, &desired], &tree, &mut ownership, prune)?;
    session.config = merged.config;
    let deleted = deleted_resources(&current, &session.config);
    let lost = renames::lost_interventions(&current, &session.config, &ownership);
    let removed = remove_references(&mut session.config, &current, &ownership)?;
    lost.into_iter().try_for_each(|problem| session.fail_unless_forced(problem))?;
    let mut merged_tree = config_to_element(&session.config);
    let conflicts = ownership.conflicts(&tree, &merged_tree);
    let record = ownership.into_record(&mut merged_tree, !conflicts.is_empty());
    conflicts.into_iter().try_for_each(|conflict| session.fail_unless_forced(conflict))?;

    let differences = difference::differences(&current, &session.config, &source);
    if !differences.is_empty() {
        checks::check_change(&mut session, &source)?;
        report_uncovered_nodes(&mut session);
    }
    let is_recorded =
        |old: Record| old.files.get(owner.as_str()) == record.files.get(owner.as_str());
    if differences.is_empty() && old_record.is_some_and(is_recorded) {
        session.config.clone_from(&context.cib.config);
    } else {
        record.add_to(&mut session.config);
    }
    let kept = merged.kept.into_iter().filter(|(id, _)| !removed.contains(id));
    session.outcome.messages.extend(kept.map(|(_, note)| note));
    session.outcome.deleted = deleted.into_iter().collect();
    let goal = changed_resources_goal(&current, &session.config);
    let mut outcome = session.finish()?;
    if let Some(config) = outcome.config.as_ref().filter(|_| !differences.is_empty()) {
        // A preview must show what the cluster would refuse.
        preview::cib_after_command(context, &outcome, context.now)?;
        outcome.text = preview::describe_effect(&context.evaluator(), context.cib, config);
        outcome.messages.extend(notes_on(&differences, &source));
    }
    Ok(Plan { outcome, differences, goal })
}

fn changed_resources_goal(current: &Config, merged: &Config) -> Goal {
    let old: BTreeMap<&Text, &Resource> =
        current.resources.iter().map(|it| (it.id(), it)).collect();
    let changed = merged.resources.iter().filter(|it| old.get(it.id()) != Some(it));
    match Vec::from_iter(changed.map(Resource::id)) {
        ids if ids.is_empty() => Goal::Settled,
        ids => Goal::resources(ids, Intended::Configured),
    }
}

/// The messages of the commands that concern a changed element.
fn notes_on(differences: &[Difference], source: &SourceMap) -> Vec<String> {
    let lines: BTreeSet<usize> = differences.iter().filter_map(|it| it.line).collect();
    let ids: BTreeSet<&str> = differences.iter().map(|it| it.id.as_str()).collect();
    source.notes(|line, words| {
        lines.contains(&line) || words.iter().any(|word| ids.contains(word.as_str()))
    })
}

/// Removes the references to pruned resources, as `rota resource delete` does. Such a reference may be a ban.
/// Returns the ids of the removed elements.
fn remove_references(
    merged: &mut Config,
    current: &Config,
    ownership: &Ownership,
) -> Result<BTreeSet<String>, UserError> {
    let before = merged.clone();
    let remaining = all_in_use(&before);
    let named = current.resources.iter().flat_map(Resource::ids);
    let named = named.chain(current.tags.iter().map(|tag| tag.id.as_str()));
    let gone: BTreeSet<Text> = named.filter(|id| !remaining.contains(id)).map(Text::from).collect();
    if gone.is_empty() {
        return Ok(BTreeSet::new());
    }
    references::remove_with_references(merged, &gone);
    let after = all_in_use(merged);
    match remaining.difference(&after).find(|id| ownership.declares(id)) {
        None => Ok(remaining.difference(&after).map(ToString::to_string).collect()),
        Some(id) => Err(UserError::refused(
            format!("'{id}' refers to a resource that --prune would delete"),
            "declare that resource in the file, or remove the reference",
        )),
    }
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
