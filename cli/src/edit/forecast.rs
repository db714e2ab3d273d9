//! Previews a command by scheduling the configuration that it would produce.

use std::collections::BTreeSet;

use rota_cib::change::{Author, Rules, apply_with};
use rota_cib::constraint::Role;
use rota_cib::secret::VEIL;
use rota_cib::status::PENDING;
use rota_cib::{Cib, Config, Text};
use rota_ids::{NodeName, WallTime};
use rota_policy::explain::Reason;
use rota_policy::{Plan, simulate};
use rota_status::Restraint;

use super::find;
use super::scores::MovedRole;
use super::verb::Verb;
use super::work::{Context, Outcome};
use crate::args::Words;
use crate::error::UserError;

/// The preview options of a command.
pub(super) struct Forecast {
    shows: bool,
    is_brief: bool,
    is_safe: bool,
    is_strict: bool,
}

impl Forecast {
    /// `--dry-run` and `--simulate` show, `--safe` refuses.
    pub(super) fn of(verb: &Verb, words: &Words<'_>) -> Self {
        let shows = ["--dry-run", "--simulate"].into_iter().filter(|name| words.has(name)).count();
        Self {
            shows: shows > 0,
            is_brief: words.has("--brief"),
            is_safe: words.has("--safe") || verb.syntax.name == "resource safe-disable",
            is_strict: !words.has("--no-strict"),
        }
    }

    /// Whether the scheduler must run.
    pub(super) fn is_any(&self) -> bool {
        self.shows || self.is_safe
    }

    /// Replaces the outcome with a preview, or with `--safe` refuses it if it affects other resources.
    pub(super) fn consider(
        &self,
        context: &Context<'_>,
        outcome: Outcome,
        named: &[&str],
    ) -> Result<Outcome, UserError> {
        let now = moment(context);
        let after = after(context, &outcome, now)?;
        let plan = planned(context, &after);
        let others = others(context, &plan, named, self.is_strict);
        if self.is_safe && !others.is_empty() {
            let others: Vec<&str> = others.iter().map(Text::as_str).collect();
            return Err(UserError::refused(
                format!(
                    "--safe refuses the change, because it would also affect {}",
                    others.join(", ")
                ),
                "omit --safe to do it anyway, or preview the effect with --simulate",
            ));
        }
        if !self.shows {
            return Ok(outcome);
        }
        let text = match self.is_brief {
            true => others.iter().map(|id| format!("{id}\n")).collect(),
            false => {
                shown(&plan, &context.cib.config, &after.config) + &withheld_fencing(context.cib)
            }
        };
        Ok(Outcome { text: outcome.text + &text, messages: outcome.messages, ..Outcome::default() })
    }
}

/// Describes the transition that `config` would cause.
pub fn consequences(cib: &Cib, config: &Config, now: WallTime) -> String {
    let options = Restraint::default().into_options(rota_settings::system_zone());
    let plan = rota_policy::plan(&Cib { config: config.clone(), ..cib.clone() }, now, &options);
    shown(&plan, &cib.config, config) + &withheld_fencing(cib)
}

/// The DC decides from its network checks whether to fence a lost remote node, which no transition shows.
fn withheld_fencing(cib: &Cib) -> String {
    let remotes = cib.status.nodes.iter().filter(|state| state.is_enrolled_remote());
    match remotes.filter(|state| state.join.as_deref() == Some("pending")).count() {
        0 => String::new(),
        lost => format!(
            "Warning: this preview leaves out {lost} lost remote node(s) whose fencing is withheld. If the change \
             lifts the reason that 'rota status' gives, they are fenced and their resources move.\n"
        ),
    }
}

/// The time to schedule for: a saved CIB's execution date, or now.
fn moment(context: &Context<'_>) -> WallTime {
    context.cib.header.execution_date.map_or(context.now, WallTime)
}

/// The Cib after a command.
fn after(context: &Context<'_>, outcome: &Outcome, now: WallTime) -> Result<Cib, UserError> {
    let rules = if context.restraint.is_some() { Rules::Live } else { Rules::File };
    let mut after = context.cib.clone();
    for change in outcome.changes_for(context.cib, Author::default()) {
        apply_with(&mut after, &change, now, rules)
            .map_err(|error| UserError::refused(error.to_string(), "nothing was done"))?;
    }
    Ok(after)
}

fn planned(context: &Context<'_>, cib: &Cib) -> Plan {
    rota_policy::plan(&context.foreseen(cib), moment(context), &context.planning())
}

/// The affected resources that the command did not name; `strict` as for [`affected`].
fn others(context: &Context<'_>, plan: &Plan, named: &[&str], strict: bool) -> BTreeSet<Text> {
    let config = &context.cib.config;
    let mut others = affected(plan, strict);
    // Ignore actions that would happen without the command.
    let anyway = affected(&planned(context, context.cib), strict);
    let meant = find::expand_tags(config, named).unwrap_or_default();
    let meant: Vec<Text> = meant.iter().flat_map(|id| find::primitives_of(config, id)).collect();
    others.retain(|id| !anyway.contains(id) && !meant.contains(id));
    others
}

/// The other resources that `config` would stop, start or move.
pub(super) fn company(context: &Context<'_>, config: &Config, resource: &str) -> BTreeSet<Text> {
    let cib = Cib { config: config.clone(), ..context.cib.clone() };
    others(context, &planned(context, &cib), &[resource], true)
}

/// Resources that are stopped or demoted by a plan, and if `strict` also those that are moved or
/// restarted.
fn affected(plan: &Plan, strict: bool) -> BTreeSet<Text> {
    let plain = |id: &Text| Text::from(id.split(':').next().unwrap_or_default());
    let worse = plan.placements.iter().filter(|one| {
        let stops = one.role != Role::Stopped && one.next_role == Role::Stopped;
        stops || (one.role == Role::Promoted && one.next_role != Role::Promoted)
    });
    let touched = plan.explained.iter().filter(|action| {
        strict && matches!(action.task.as_str(), "stop" | "start" | "promote" | "demote")
    });
    let worse = worse.map(|one| plain(&one.resource));
    worse.chain(touched.filter_map(|action| action.resource.as_ref().map(plain))).collect()
}

/// The transition summary as text.
fn shown(plan: &Plan, before: &Config, after: &Config) -> String {
    let redefined = plan.explained.iter().filter_map(|action| match &action.cause {
        Reason::Definition { resource, .. } => Some(resource.as_str()),
        _ => None,
    });
    let mut hidden: BTreeSet<&str> = redefined.collect();
    hidden.retain(|id| is_due_to_redaction(id, before, after));
    // The summary has the columns of Pacemaker's `crm_simulate`.
    let is_hidden = |line: &str| {
        let mut columns = line.split_whitespace();
        matches!(columns.next(), Some("Restart" | "Reload"))
            && columns.next().is_some_and(|id| hidden.contains(id))
    };
    let lines = plan.summary.iter().filter(|line| !is_hidden(line));
    let lines: String = lines.map(|line| format!("  {line}\n")).collect();
    if lines.is_empty() {
        return "No resource would start, stop or move.\n".to_owned();
    }
    format!("What would change:\n{lines}")
}

/// Users other than root get placeholders for fence device passwords, which the scheduler takes for a changed
/// definition. The cluster schedules with the real passwords, and restarts nothing.
fn is_due_to_redaction(id: &str, before: &Config, after: &Config) -> bool {
    let [old, new] = [before, after].map(|config| {
        config.all_primitives().find(|primitive| primitive.id == id).map(|it| &it.parameters)
    });
    let mut pairs = old.into_iter().flatten().flat_map(|set| &set.pairs);
    old == new && pairs.any(|pair| pair.value.as_deref() == Some(VEIL))
}

/// The nodes where a resource runs in `role`.
pub(super) fn places(context: &Context<'_>, resource: &str, role: Role) -> Vec<String> {
    places_in(context.cib, moment(context), resource, role)
}

pub(super) fn places_in(cib: &Cib, now: WallTime, resource: &str, role: Role) -> Vec<String> {
    let members = find::primitives_of(&cib.config, resource);
    let running = rota_policy::running(cib, now, &rota_settings::system_zone());
    let meant = running.iter().filter(|one| {
        let id = one.id.split(':').next().unwrap_or_default();
        members.iter().any(|member| member == id)
            && (role != Role::Promoted || one.role == Role::Promoted)
    });
    let nodes: BTreeSet<&NodeName> = meant.flat_map(|one| &one.nodes).collect();
    nodes.into_iter().map(ToString::to_string).collect()
}

/// The predicted result of a move with temporary constraints.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Move {
    /// The resource moves and stays.
    Stays,
    /// The resource does not move.
    Nowhere(Option<String>),
    /// No other instance would be promoted, because no agent offers one.
    Nobody,
    /// The resource moves back when the constraints are removed.
    ComesBack,
}

/// Simulates a move with `config`, and then with `left`, which lacks the temporary constraints.
pub(super) fn try_move(
    context: &Context<'_>,
    [config, left]: [&Config; 2],
    id: &str,
    role: Role,
) -> Move {
    let now = moment(context);
    let before = places(context, id, role);
    let mut cib = Cib { config: config.clone(), ..context.cib.clone() };
    forget_what_is_under_way(&mut cib);
    let plan = planned(context, &cib);
    simulate::execute(&mut cib, &plan.graph, &Vec::new(), now);
    let moved = places_in(&cib, now, id, role);
    if moved.is_empty() && role == Role::Promoted && !before.is_empty() {
        return Move::Nobody;
    }
    if moved == before || moved.is_empty() {
        let members = find::primitives_of(config, id);
        let why = plan.stuck.iter().find(|stuck| members.contains(&stuck.resource));
        return Move::Nowhere(why.map(rota_policy::explain::Stuck::line));
    }
    if role == Role::Promoted {
        MovedRole::of(context.cib, id).simulate(&mut cib, left, now);
    } else {
        cib.config.clone_from(left);
    }
    let plan = planned(context, &cib);
    simulate::execute(&mut cib, &plan.graph, &Vec::new(), now);
    if places_in(&cib, now, id, role) == moved { Move::Stays } else { Move::ComesBack }
}

/// Drops pending operations, which the simulation would never complete.
fn forget_what_is_under_way(cib: &mut Cib) {
    for history in cib.status.nodes.iter_mut().flat_map(|state| &mut state.history) {
        history.operations.retain(|record| record.op_status != PENDING);
    }
}

/// Why a resource cannot run on a node under `config`, with the command that fixes it.
pub(super) fn kept_off(
    context: &Context<'_>,
    config: &Config,
    id: &str,
    node: &str,
) -> Option<String> {
    let cib = Cib { config: config.clone(), ..context.cib.clone() };
    let why = rota_policy::explain::why(&cib, moment(context), context.planning(), id, Some(node))
        .ok()?;
    let places = why.subjects.iter().flat_map(|subject| &subject.nodes);
    let fact = places.flat_map(|place| &place.facts).find(|fact| fact.decisive)?;
    let command = fact.command.as_ref().map(|command| format!("   -> {command}"));
    Some(format!("{}{}", fact.text, command.unwrap_or_default()))
}
