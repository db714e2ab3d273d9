//! Renders a `PlacementExplanation` as text.

use std::fmt;

use rota_types::OpKind;

use super::ActionExplanation;
use super::placement::{
    NodeExplanation, PlacementExplanation, PlacementVerdict, ResourceExplanation,
};
use super::reason::{PlacementFactor, Reason};
use crate::score::{self, INF};

impl fmt::Display for PlacementExplanation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (i, subject) in self.subjects.iter().enumerate() {
            if i > 0 {
                writeln!(f)?;
            }
            write_resource(f, subject)?;
        }
        Ok(())
    }
}

fn write_resource(f: &mut fmt::Formatter<'_>, subject: &ResourceExplanation) -> fmt::Result {
    writeln!(f, "{} {}.", subject.resource, headline(subject))?;
    for fact in &subject.facts {
        write_factor(f, 2, fact)?;
    }
    for (tasks, text) in group_by_cause(&subject.actions) {
        writeln!(f, "  {tasks}: {text}")?;
    }
    for nodes in subject.nodes.chunk_by(share_root_cause) {
        let Some(node) = nodes.first() else { continue };
        let names = Vec::from_iter(nodes.iter().map(|it| it.node.as_str())).join(", ");
        let is_promoted =
            subject.active.iter().any(|(at, role)| *at == node.node && role == "promoted");
        write_node(f, &names, node, is_promoted)?;
    }
    Ok(())
}

/// Whether another resource keeps this one off both nodes for the same reasons, which are then printed once.
fn share_root_cause(one: &NodeExplanation, other: &NodeExplanation) -> bool {
    [one, other].iter().all(|it| it.verdict == PlacementVerdict::Barred)
        && one.facts.iter().any(|fact| !fact.because.is_empty())
        && (one.score, &one.facts) == (other.score, &other.facts)
}

/// Groups actions by their cause.
fn group_by_cause(actions: &[ActionExplanation]) -> Vec<(String, &str)> {
    let mut grouped: Vec<(String, &str)> = Vec::new();
    for action in actions {
        if matches!(action.cause, Reason::Recurring { .. }) || action.task.contains("_notify_") {
            continue;
        }
        let node = action.node.as_deref().map_or_else(String::new, |n| format!(" on {n}"));
        let task = format!("{}{node}", action.task);
        match grouped.iter_mut().find(|(_, text)| *text == action.text) {
            Some((tasks, _)) => *tasks = format!("{tasks}, {task}"),
            None => grouped.push((task, &action.text)),
        }
    }
    grouped
}

fn format_locations(list: &[(rota_cib::Text, String)]) -> String {
    let one = |(node, role): &(rota_cib::Text, String)| match role.as_str() {
        "started" => node.to_string(),
        role => format!("{node} ({role})"),
    };
    list.iter().map(one).collect::<Vec<_>>().join(", ")
}

fn headline(subject: &ResourceExplanation) -> String {
    let (mut active, mut next) = (subject.active.clone(), subject.next.clone());
    active.sort();
    next.sort();
    if !subject.under_way.is_empty() {
        let steps = subject.under_way.iter().map(|(node, step)| format!("{step} on {node}"));
        let steps = steps.collect::<Vec<_>>().join(", ");
        return match next.is_empty() {
            true => format!("is {steps}, and will be stopped"),
            false => format!("is {steps}, and will run on {}", format_locations(&next)),
        };
    }
    let stops =
        subject.actions.iter().filter(|action| OpKind::from_name(&action.task) == OpKind::Stop);
    let stops: Vec<&str> = stops.filter_map(|action| action.node.as_deref()).collect();
    match (active.is_empty(), next.is_empty()) {
        (true, true) => "is stopped, and will stay stopped".into(),
        (true, false) if subject.blocked => {
            format!(
                "is stopped; it is assigned to {}, but cannot start there",
                format_locations(&next)
            )
        }
        (true, false) => format!("is stopped, and will start on {}", format_locations(&next)),
        (false, true) if subject.blocked => {
            format!("runs on {}; it should stop, but is blocked", format_locations(&active))
        }
        (false, true) => format!("runs on {}, and will be stopped", format_locations(&active)),
        (false, false) if active == next && !stops.is_empty() && !subject.blocked => {
            format!(
                "runs on {}, and will be restarted on {}",
                format_locations(&active),
                stops.join(", ")
            )
        }
        (false, false) if active == next => {
            format!("runs on {} and stays", format_locations(&active))
        }
        (false, false) => {
            format!(
                "runs on {}, and will run on {}",
                format_locations(&active),
                format_locations(&next)
            )
        }
    }
}

fn write_node(
    f: &mut fmt::Formatter<'_>,
    names: &str,
    node: &NodeExplanation,
    is_promoted: bool,
) -> fmt::Result {
    let promoted = node.next_role == "promoted";
    let verdict = match node.verdict {
        PlacementVerdict::Stays if promoted && is_promoted => "runs here promoted",
        PlacementVerdict::Stays if promoted => "runs here and will be promoted",
        PlacementVerdict::Stays => "runs here and stays",
        PlacementVerdict::Chosen if promoted => "will run here promoted",
        PlacementVerdict::Chosen => "will run here",
        PlacementVerdict::Leaves => "runs here and will stop here",
        PlacementVerdict::Possible => "could run here",
        PlacementVerdict::Barred => "cannot run here",
    };
    let score = node.score.map_or_else(
        || "not a candidate".to_owned(),
        |s| format!("score {}", score::format_score(s)),
    );
    writeln!(f, "  {names}: {verdict} ({score})")?;
    for fact in &node.facts {
        write_factor(f, 4, fact)?;
    }
    let Some(promoted) = &node.promoted else { return Ok(()) };
    let score = promoted.score.map_or_else(|| "none".to_owned(), score::format_score);
    writeln!(f, "    for the promoted role (score {score}):")?;
    for fact in &promoted.facts {
        write_factor(f, 6, fact)?;
    }
    Ok(())
}

fn write_factor(f: &mut fmt::Formatter<'_>, indent: usize, fact: &PlacementFactor) -> fmt::Result {
    let mark = if fact.decisive { '*' } else { ' ' };
    let score = match fact.score {
        Some(s) if s > 0 && s < INF => format!("{:>9} ", format!("+{s}")),
        Some(s) => format!("{:>9} ", score::format_score(s)),
        None => String::new(),
    };
    write!(f, "{:indent$}{mark} {score}{}", "", fact.text)?;
    match &fact.command {
        Some(command) => writeln!(f, "   -> {command}")?,
        None => writeln!(f)?,
    }
    write_causes(f, indent + 4, fact)
}

/// Prints the causes of a placement factor, indenting each level.
fn write_causes(f: &mut fmt::Formatter<'_>, indent: usize, fact: &PlacementFactor) -> fmt::Result {
    for cause in &fact.because {
        write!(f, "{:indent$}because {}", "", cause.text)?;
        match &cause.command {
            Some(command) => writeln!(f, "   -> {command}")?,
            None => writeln!(f)?,
        }
        write_causes(f, indent + 2, cause)?;
    }
    Ok(())
}
