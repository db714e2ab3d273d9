//! Renders a `Why` as text.

use std::fmt;

use rota_ids::OpKind;

use super::Explained;
use super::reason::{Fact, Reason};
use super::why::{OnNode, Subject, Verdict, Why};
use crate::score::{self, INF};

impl fmt::Display for Why {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (i, subject) in self.subjects.iter().enumerate() {
            if i > 0 {
                writeln!(f)?;
            }
            one(f, subject)?;
        }
        Ok(())
    }
}

fn one(f: &mut fmt::Formatter<'_>, subject: &Subject) -> fmt::Result {
    writeln!(f, "{} {}.", subject.resource, headline(subject))?;
    for fact in &subject.facts {
        line(f, 2, fact)?;
    }
    for (tasks, text) in actions(&subject.actions) {
        writeln!(f, "  {tasks}: {text}")?;
    }
    for node in &subject.nodes {
        let is_promoted =
            subject.active.iter().any(|(at, role)| *at == node.node && role == "promoted");
        on_node(f, node, is_promoted)?;
    }
    Ok(())
}

/// Groups actions by their cause.
fn actions(all: &[Explained]) -> Vec<(String, &str)> {
    let mut grouped: Vec<(String, &str)> = Vec::new();
    for action in all {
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

fn places(list: &[(rota_cib::Text, String)]) -> String {
    let one = |(node, role): &(rota_cib::Text, String)| match role.as_str() {
        "started" => node.to_string(),
        role => format!("{node} ({role})"),
    };
    list.iter().map(one).collect::<Vec<_>>().join(", ")
}

fn headline(subject: &Subject) -> String {
    let (mut active, mut next) = (subject.active.clone(), subject.next.clone());
    active.sort();
    next.sort();
    if !subject.under_way.is_empty() {
        let steps = subject.under_way.iter().map(|(node, step)| format!("{step} on {node}"));
        let steps = steps.collect::<Vec<_>>().join(", ");
        return match next.is_empty() {
            true => format!("is {steps}, and will be stopped"),
            false => format!("is {steps}, and will run on {}", places(&next)),
        };
    }
    let stops =
        subject.actions.iter().filter(|action| OpKind::from_name(&action.task) == OpKind::Stop);
    let stops: Vec<&str> = stops.filter_map(|action| action.node.as_deref()).collect();
    match (active.is_empty(), next.is_empty()) {
        (true, true) => "is stopped, and will stay stopped".into(),
        (true, false) if subject.blocked => {
            format!("is stopped; it is assigned to {}, but cannot start there", places(&next))
        }
        (true, false) => format!("is stopped, and will start on {}", places(&next)),
        (false, true) if subject.blocked => {
            format!("runs on {}; it should stop, but is blocked", places(&active))
        }
        (false, true) => format!("runs on {}, and will be stopped", places(&active)),
        (false, false) if active == next && !stops.is_empty() && !subject.blocked => {
            format!("runs on {}, and will be restarted on {}", places(&active), stops.join(", "))
        }
        (false, false) if active == next => format!("runs on {} and stays", places(&active)),
        (false, false) => {
            format!("runs on {}, and will run on {}", places(&active), places(&next))
        }
    }
}

fn on_node(f: &mut fmt::Formatter<'_>, node: &OnNode, is_promoted: bool) -> fmt::Result {
    let promoted = node.next_role == "promoted";
    let verdict = match node.verdict {
        Verdict::Stays if promoted && is_promoted => "runs here promoted",
        Verdict::Stays if promoted => "runs here and will be promoted",
        Verdict::Stays => "runs here and stays",
        Verdict::Chosen if promoted => "will run here promoted",
        Verdict::Chosen => "will run here",
        Verdict::Leaves => "runs here and will stop here",
        Verdict::Possible => "could run here",
        Verdict::Barred => "cannot run here",
    };
    let score = node
        .score
        .map_or_else(|| "not a candidate".to_owned(), |s| format!("score {}", score::text(s)));
    writeln!(f, "  {}: {verdict} ({score})", node.node)?;
    for fact in &node.facts {
        line(f, 4, fact)?;
    }
    let Some(promoted) = &node.promoted else { return Ok(()) };
    let score = promoted.score.map_or_else(|| "none".to_owned(), score::text);
    writeln!(f, "    for the promoted role (score {score}):")?;
    for fact in &promoted.facts {
        line(f, 6, fact)?;
    }
    Ok(())
}

fn line(f: &mut fmt::Formatter<'_>, indent: usize, fact: &Fact) -> fmt::Result {
    let mark = if fact.decisive { '*' } else { ' ' };
    let score = match fact.score {
        Some(s) if s > 0 && s < INF => format!("{:>9} ", format!("+{s}")),
        Some(s) => format!("{:>9} ", score::text(s)),
        None => String::new(),
    };
    write!(f, "{:indent$}{mark} {score}{}", "", fact.text)?;
    match &fact.command {
        Some(command) => writeln!(f, "   -> {command}")?,
        None => writeln!(f)?,
    }
    because(f, indent + 4, fact)
}

/// Prints the causes of a fact, indenting each level.
fn because(f: &mut fmt::Formatter<'_>, indent: usize, fact: &Fact) -> fmt::Result {
    for further in &fact.because {
        write!(f, "{:indent$}because {}", "", further.text)?;
        match &further.command {
            Some(command) => writeln!(f, "   -> {command}")?,
            None => writeln!(f)?,
        }
        because(f, indent + 2, further)?;
    }
    Ok(())
}
