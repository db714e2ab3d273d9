//! Previews a command by scheduling the configuration that it would produce.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::change::{Author, Rules, apply_with};
use rota_cib::constraint::Role;
use rota_cib::secret::REDACTED;
use rota_cib::zone::Zone;
use rota_cib::{Cib, Config, Text};
use rota_scheduler::Plan;
use rota_scheduler::explain::{ActionExplanation, Reason};
use rota_status::SchedulerContext;
use rota_status::evaluation::{Evaluator, Forecast, UnavailableService};
use rota_types::{NodeName, WallTime};

use super::command::CibCommand;
use super::find;
use super::promotion_scores::PromotedRoleMove;
use super::session::{Context, Outcome};
use crate::args::CommandArgs;
use crate::error::UserError;

/// The preview options of a command.
pub(super) struct PreviewOptions {
    is_dry_run: bool,
    is_brief: bool,
    is_safe: bool,
    is_strict: bool,
}

impl PreviewOptions {
    /// Reads the preview options: `--dry-run` and `--simulate` show the effect, and `--safe` refuses side effects.
    pub(super) fn from_args(verb: &CibCommand, args: &CommandArgs<'_>) -> Self {
        let dry_run_flags =
            ["--dry-run", "--simulate"].into_iter().filter(|name| args.has_option(name)).count();
        Self {
            is_dry_run: dry_run_flags > 0,
            is_brief: args.has_option("--brief"),
            is_safe: args.has_option("--safe") || verb.syntax.name == "resource safe-disable",
            is_strict: !args.has_option("--no-strict"),
        }
    }

    /// Whether the scheduler must run.
    pub(super) fn needs_scheduler(&self) -> bool {
        self.is_dry_run || self.is_safe
    }

    /// Replaces the outcome with a preview, or with `--safe` refuses it if it affects other resources.
    pub(super) fn preview_or_refuse(
        &self,
        context: &Context<'_>,
        outcome: Outcome,
        named_ids: &[&str],
    ) -> Result<Outcome, UserError> {
        let now = scheduling_time(context);
        let after = cib_after_command(context, &outcome, now)?;
        let plan = schedule(context, &after);
        let others = other_affected_resources(context, &plan, named_ids, self.is_strict);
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
        if !self.is_dry_run {
            return Ok(outcome);
        }
        let text = match self.is_brief {
            true => others.iter().map(|id| format!("{id}\n")).collect(),
            false => {
                render_summary(&plan, &context.cib.config, &after.config)
                    + &render_consequences(&context.evaluator(), context.cib, after)
            }
        };
        Ok(Outcome { text: outcome.text + &text, messages: outcome.messages, ..Outcome::default() })
    }
}

/// Describes the transition that `config` would cause.
pub fn preview_transition(cib: &Cib, config: &Config, now: WallTime, zone: &Zone) -> String {
    let context = SchedulerContext::default();
    let evaluator = Evaluator::new(Some(&context), now, zone.clone());
    describe_effect(&evaluator, cib, config)
}

/// Describes how `config` differs from the current configuration, and the transition that it would cause.
pub fn describe_change(context: &Context<'_>, config: &Config) -> String {
    crate::document::diff::render_by_item(&context.cib.config, config)
        + &describe_effect(&context.evaluator(), context.cib, config)
}

/// Describes the transition that `config` would cause, and the services that would stay down.
pub(super) fn describe_effect(evaluator: &Evaluator<'_>, cib: &Cib, config: &Config) -> String {
    let after = Cib { config: config.clone(), ..cib.clone() };
    render_summary(&evaluator.transition(&after), &cib.config, config)
        + &render_consequences(evaluator, cib, after)
}

fn render_consequences(evaluator: &Evaluator<'_>, before: &Cib, after: Cib) -> String {
    // A CIB without history, such as a new file, has no service to lose.
    let is_running = before.status.nodes.iter().any(|state| !state.history.is_empty());
    let outages = if is_running { evaluator.change(before, after).outages } else { Vec::new() };
    let lines =
        outages.iter().map(|it| format!("{} would be unavailable: {}\n", it.resource, it.reason));
    String::from_iter(lines) + &withheld_fencing_warning(before)
}

/// A warning for each service that a command would leave unavailable.
pub(super) fn outage_warnings(
    context: &Context<'_>,
    outcome: &Outcome,
) -> Result<Vec<String>, UserError> {
    let after = cib_after_command(context, outcome, scheduling_time(context))?;
    Ok(context.evaluator().change(context.cib, after).outages.iter().map(outage_warning).collect())
}

/// The warning for a service that a command leaves unavailable.
pub fn outage_warning(outage: &UnavailableService) -> String {
    format!("warning: {} will be unavailable: {}", outage.resource, outage.reason)
}

/// Warns that a preview omits lost remote nodes whose fencing is withheld. The DC decides on their fencing from its
/// network checks, outside the transition.
fn withheld_fencing_warning(cib: &Cib) -> String {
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
fn scheduling_time(context: &Context<'_>) -> WallTime {
    context.cib.header.execution_date.map_or(context.now, WallTime)
}

/// A copy of the CIB with the command's changes applied.
pub(super) fn cib_after_command(
    context: &Context<'_>,
    outcome: &Outcome,
    now: WallTime,
) -> Result<Cib, UserError> {
    let rules = if context.scheduler_context.is_some() { Rules::Live } else { Rules::File };
    let mut after = context.cib.clone();
    for change in outcome.changes_to_commit(context.cib, Author::default()) {
        apply_with(&mut after, &change, now, rules)
            .map_err(|error| UserError::refused(error.to_string(), "nothing was done"))?;
    }
    Ok(after)
}

fn schedule(context: &Context<'_>, cib: &Cib) -> Plan {
    context.evaluator().transition(cib)
}

/// The affected resources that the command did not name; `strict` as for [`affected_resources`].
fn other_affected_resources(
    context: &Context<'_>,
    plan: &Plan,
    named_ids: &[&str],
    strict: bool,
) -> BTreeSet<Text> {
    let config = &context.cib.config;
    let mut others = affected_resources(plan, strict);
    // Ignore actions that would happen without the command.
    let baseline = affected_resources(&schedule(context, context.cib), strict);
    let targets = find::expand_tags(config, named_ids).unwrap_or_default();
    let targets: Vec<Text> =
        targets.iter().flat_map(|id| find::primitive_ids(config, id)).collect();
    others.retain(|id| !baseline.contains(id) && !targets.contains(id));
    others
}

/// The other resources that `config` would stop, start or move.
pub(super) fn side_effect_resources(
    context: &Context<'_>,
    config: &Config,
    resource: &str,
) -> BTreeSet<Text> {
    let cib = Cib { config: config.clone(), ..context.cib.clone() };
    other_affected_resources(context, &schedule(context, &cib), &[resource], true)
}

/// The resources that the transition stops or demotes. With `strict`, also those it starts, promotes or moves.
fn affected_resources(plan: &Plan, strict: bool) -> BTreeSet<Text> {
    let base_id = |id: &Text| Text::from(id.split(':').next().unwrap_or_default());
    let downgraded = plan.placements.iter().filter(|one| {
        let stops = one.role != Role::Stopped && one.next_role == Role::Stopped;
        stops || (one.role == Role::Promoted && one.next_role != Role::Promoted)
    });
    let touched = plan.explained.iter().filter(|action| {
        strict && matches!(action.task.as_str(), "stop" | "start" | "promote" | "demote")
    });
    let downgraded = downgraded.map(|one| base_id(&one.resource));
    downgraded.chain(touched.filter_map(|action| action.resource.as_ref().map(base_id))).collect()
}

/// The transition summary as text.
fn render_summary(plan: &Plan, before: &Config, after: &Config) -> String {
    let redefined = plan.explained.iter().filter_map(|action| match &action.cause {
        Reason::Definition { resource, .. } => Some(resource.as_str()),
        _ => None,
    });
    let mut hidden: BTreeSet<&str> = redefined.collect();
    hidden.retain(|id| is_due_to_redaction(id, before, after));
    let is_hidden = |line: &str| restarted_resource(line).is_some_and(|id| hidden.contains(id));
    let lines = plan.summary.iter().filter(|line| !is_hidden(line));
    let stops = plan.explained.iter().filter(|action| action.task == "stop");
    let causes: BTreeMap<&str, &str> =
        stops.filter_map(|stop| Some((stop.resource.as_deref()?, stop_cause(stop)))).collect();
    let render = |line: &String| match without_generic_reason(line) {
        Some((action, id)) => {
            let cause = causes.get(id).map(|cause| format!("      {cause}\n"));
            format!("  {action}\n{}", cause.unwrap_or_default())
        }
        None => format!("  {line}\n"),
    };
    let lines: String = lines.map(render).collect();
    if lines.is_empty() {
        return "No resource would start, stop or move.\n".to_owned();
    }
    format!("What would change:\n{}", rota_cib::access::display::redact_message(&lines))
}

/// Why a resource stops. The temporary ban of a restart would only confuse.
fn stop_cause(stop: &ActionExplanation) -> &str {
    match &stop.cause {
        Reason::Location { constraint, .. }
            if constraint.starts_with(super::RESTART_BAN_PREFIX) =>
        {
            "it stops for the restart, and then starts again"
        }
        _ => &stop.text,
    }
}

/// Whether a predicted restart is caused only by redaction. Non-root users see placeholders for fence device passwords,
/// which look like a changed definition; the cluster uses the real passwords and restarts nothing.
fn is_due_to_redaction(id: &str, before: &Config, after: &Config) -> bool {
    let [old, new] = [before, after].map(|config| {
        config.all_primitives().find(|primitive| primitive.id == id).map(|it| &it.parameters)
    });
    let mut pairs = old.into_iter().flatten().flat_map(|set| &set.pairs);
    old == new && pairs.any(|pair| pair.value.as_deref() == Some(REDACTED))
}

/// The nodes where a resource runs in `role`.
pub(super) fn running_nodes(context: &Context<'_>, resource: &str, role: Role) -> Vec<String> {
    running_nodes_in(context.cib, scheduling_time(context), context.zone, resource, role)
}

pub(super) fn running_nodes_in(
    cib: &Cib,
    now: WallTime,
    zone: &Zone,
    resource: &str,
    role: Role,
) -> Vec<String> {
    let members = find::primitive_ids(&cib.config, resource);
    let running = rota_scheduler::instance_statuses(cib, now, zone);
    let targets = running.iter().filter(|one| {
        let id = one.id.split(':').next().unwrap_or_default();
        members.iter().any(|member| member == id)
            && (role != Role::Promoted || one.role == Role::Promoted)
    });
    let nodes: BTreeSet<&NodeName> = targets.flat_map(|one| &one.nodes).collect();
    nodes.into_iter().map(ToString::to_string).collect()
}

/// The predicted result of a move with temporary constraints.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum MovePrediction {
    /// The resource moves and stays.
    MovesAndStays,
    /// The resource does not move.
    DoesNotMove(Option<String>),
    /// No other instance would be promoted, because the agent marks none as eligible.
    NoPromotionCandidate,
    /// The resource moves back when the constraints are removed.
    MovesBack,
}

/// Simulates a move with `config`, and then with `final_config`, which lacks the temporary constraints.
pub(super) fn predict_move(
    context: &Context<'_>,
    [config, final_config]: [&Config; 2],
    id: &str,
    role: Role,
) -> MovePrediction {
    let now = scheduling_time(context);
    let before = running_nodes(context, id, role);
    let evaluator = context.evaluator();
    let Forecast { mut cib, plan, .. } =
        evaluator.change(context.cib, Cib { config: config.clone(), ..context.cib.clone() });
    let moved = running_nodes_in(&cib, now, context.zone, id, role);
    if moved.is_empty() && role == Role::Promoted && !before.is_empty() {
        return MovePrediction::NoPromotionCandidate;
    }
    if moved == before || moved.is_empty() {
        let members = find::primitive_ids(config, id);
        let reason = plan.blocked_reasons.iter().find(|stuck| members.contains(&stuck.resource));
        return MovePrediction::DoesNotMove(
            reason.map(rota_scheduler::explain::StuckResource::to_line),
        );
    }
    if role == Role::Promoted {
        PromotedRoleMove::capture(context.cib, id).simulate(
            &mut cib,
            final_config,
            now,
            context.zone,
        );
    } else {
        cib.config.clone_from(final_config);
    }
    if running_nodes_in(&evaluator.change(context.cib, cib).cib, now, context.zone, id, role)
        == moved
    {
        MovePrediction::MovesAndStays
    } else {
        MovePrediction::MovesBack
    }
}

/// Why a resource cannot run on a node under `config`, with the command that fixes it.
pub(super) fn exclusion_reason(
    context: &Context<'_>,
    config: &Config,
    id: &str,
    node: &str,
) -> Option<String> {
    let cib = Cib { config: config.clone(), ..context.cib.clone() };
    let reason = rota_scheduler::explain::explain_placement(
        &cib,
        scheduling_time(context),
        context.scheduler_options(),
        id,
        Some(node),
    )
    .ok()?;
    let candidates = reason.subjects.iter().flat_map(|subject| &subject.nodes);
    let fact = candidates.flat_map(|candidate| &candidate.facts).find(|fact| fact.decisive)?;
    let command = fact.command.as_ref().map(|command| format!("   -> {command}"));
    Some(format!("{}{}", fact.text, command.unwrap_or_default()))
}

/// The resource that a transition summary line, in `crm_simulate`'s columns, restarts or reloads.
fn restarted_resource(line: &str) -> Option<&str> {
    let mut columns = line.split_whitespace();
    columns.next().filter(|verb| matches!(*verb, "Restart" | "Reload")).and(columns.next())
}

/// A transition summary line without Pacemaker's catch-all reason, and its resource, if it has that reason.
fn without_generic_reason(line: &str) -> Option<(&str, &str)> {
    line.strip_suffix("  due to node availability").zip(line.split_whitespace().nth(1))
}
