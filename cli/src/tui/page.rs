//! Renders the live view: problems, nodes, resources, pending actions and events. Entries that do not fit are counted.

use std::ops::Range;
use std::time::Duration;

use ratatui::text::Line;
use rota_status::impact::Impact;

use super::look::Look;
use super::screen::{Front, List, Screen, Stage, name_of};
use super::verbs;
use crate::commands::status;

/// A status older than this is marked as stale.
const FRESH: Duration = Duration::from_secs(3);

/// How many columns and rows there are.
#[derive(Clone, Copy)]
pub struct Size {
    /// Columns.
    pub width: usize,
    /// Rows.
    pub height: usize,
}

/// All rows of the screen, including the footer.
pub fn page(screen: &Screen, size: Size, age: Duration, look: Look) -> Vec<Line<'static>> {
    let mut lines = head(screen, size, age, look);
    let room = size.height.saturating_sub(lines.len() + 1);
    let body = match &screen.front {
        Front::Lists | Front::Filter => lists(screen, Size { height: room, ..size }, look),
        Front::Help => help(look),
        Front::Command { words, stage, above } => {
            command(words, stage, *above, Size { height: room, ..size }, look)
        }
    };
    lines.extend(body.into_iter().take(room));
    lines.truncate(size.height.saturating_sub(1));
    lines.resize(size.height.saturating_sub(1), Line::default());
    lines.push(foot(screen, look));
    lines
}

/// The headline, the totals, and problems with the commands that fix them.
fn head(screen: &Screen, size: Size, age: Duration, look: Look) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    let why = screen.silence.as_deref();
    if why.is_some() || (screen.report.is_some() && age > FRESH) {
        let since = match screen.report {
            Some(_) => format!("This status is {} s old", age.as_secs()),
            None => "No status is available".to_owned(),
        };
        let text = format!("{since}: {}", why.unwrap_or("the daemon does not answer"));
        lines.extend(folded(&text, size.width, 2).into_iter().map(|line| look.bad(line)));
    }
    let Some(report) = &screen.report else { return lines };
    let impact = Impact::assess(report, &screen.conditions);
    lines.extend(impact.iter().flat_map(|impact| lead(impact, size.width, look)));
    lines.extend(
        folded(&status::render_headline(report, &screen.conditions), size.width, 2)
            .into_iter()
            .map(|l| look.title(l)),
    );
    lines.extend(folded(&status::counts(report), size.width, 2).into_iter().map(Line::from));
    let troubles = status::list_troubles(report, &screen.conditions);
    let mut shown = Vec::new();
    // During a failure the summary above has taken most of this share.
    let room = (size.height / if impact.is_some() { 8 } else { 3 }).max(2);
    for (at, trouble) in troubles.iter().enumerate() {
        let what = folded(&format!("! {}", trouble.what), size.width, 2);
        let command =
            trouble.command.iter().flat_map(|c| folded(&format!("    {c}"), size.width, 6));
        let next: Vec<Line<'static>> =
            what.into_iter().map(|l| look.bad(l)).chain(command.map(|l| look.command(l))).collect();
        if (at > 0 || impact.is_some()) && shown.len() + next.len() > room {
            let more = troubles.len() - at;
            shown.push(look.bad(match at {
                0 => "! for details: rota status".to_owned(),
                _ => format!("! and {more} more: rota status"),
            }));
            break;
        }
        shown.extend(next);
    }
    lines.extend(shown);
    lines
}

/// The affected services, the cause and the next step.
fn lead(impact: &Impact, width: usize, look: Look) -> Vec<Line<'static>> {
    // As many names as fit into two lines.
    let affected = |shown: usize| {
        let names: Vec<String> = impact.services[..shown].iter().map(ToString::to_string).collect();
        let text = match impact.services.len() - shown {
            0 if shown == 0 => "Affected: no service".to_owned(),
            0 => format!("Affected: {}", names.join(", ")),
            more => format!("Affected: {} and {more} more", names.join(", ")),
        };
        folded(&text, width, 2)
    };
    let mut shown = impact.services.len().min(width);
    while shown > 1 && affected(shown).len() > 2 {
        shown -= 1;
    }
    let mut cause = folded(&format!("Cause: {}", impact.causes.join("; ")), width, 2);
    cause.truncate(3);
    let step = folded(&format!("Next step: {}", impact.next_step), width, 2);
    let command = impact.command.iter().flat_map(|text| folded(&format!("    {text}"), width, 6));
    let mut lines: Vec<_> = affected(shown).into_iter().map(|line| look.bad(line)).collect();
    lines.extend(cause.into_iter().map(Line::from));
    lines.extend(step.into_iter().map(|line| look.title(line)));
    lines.extend(command.map(|line| look.command(line)));
    lines
}

/// Nodes, resources, pending actions and events. Events get the remaining rows, and at least a fifth if needed.
fn lists(screen: &Screen, size: Size, look: Look) -> Vec<Line<'static>> {
    let nodes = nodes(screen, Size { height: (size.height / 4).max(1), ..size }, look);
    let going = screen.report.iter().flat_map(|report| &report.pending);
    let going: Vec<String> = going.map(ToString::to_string).collect();
    let going = part("Pending actions", &going, (size.height / 6).max(1), look);
    let rest = size.height.saturating_sub(nodes.len() + going.len());
    let wanted = screen.resources().len().max(1) + 1;
    let events_max = rest.saturating_sub(wanted).max(size.height / 5).saturating_sub(1);
    let events: Vec<String> = screen.events.iter().rev().take(events_max).rev().cloned().collect();
    let events = part("Events", &events, events_max, look);
    let rest = rest.saturating_sub(events.len());
    let resources = resources(screen, Size { height: rest, ..size }, look);
    [nodes, resources, going, events].concat()
}

/// A heading with its lines, and how many more there are; nothing if there are none.
fn part(name: &str, lines: &[String], room: usize, look: Look) -> Vec<Line<'static>> {
    if lines.is_empty() || room == 0 {
        return Vec::new();
    }
    let more = lines.len().saturating_sub(room);
    let name = if more == 0 { name.to_owned() } else { format!("{name} (and {more} more)") };
    let lines = lines.iter().take(room).map(|line| Line::from(format!("  {line}")));
    [look.title(name)].into_iter().chain(lines).collect()
}

fn nodes(screen: &Screen, size: Size, look: Look) -> Vec<Line<'static>> {
    let (all, at) = (screen.nodes(), screen.place(List::Nodes));
    let has_keys = screen.list == List::Nodes;
    let shown = window(all.len(), at, size.height);
    let mut lines = vec![look.title(heading("Nodes", &shown, all.len(), ""))];
    for (place, node) in all.iter().enumerate().take(shown.end).skip(shown.start) {
        let text = format!(
            "  {:<16} {}",
            node.name.as_str(),
            status::of_any_node(node, screen.report.as_ref())
        );
        lines.push(look.row(text, look.of_node(node), has_keys && place == at, size.width));
    }
    lines
}

fn resources(screen: &Screen, size: Size, look: Look) -> Vec<Line<'static>> {
    let (all, at) = (screen.resources(), screen.place(List::Resources));
    let has_keys = screen.list == List::Resources;
    let shown = window(all.len(), at, size.height.saturating_sub(1));
    let mut only = String::new();
    if screen.is_only_trouble {
        only.push_str(", only what needs attention");
    }
    if !screen.filter.is_empty() {
        only.push_str(&format!(", with '{}'", screen.filter));
    }
    let mut lines = vec![look.title(heading("Resources", &shown, all.len(), &only))];
    let known = &screen.report.as_ref().map(|report| report.absent_nodes()).unwrap_or_default();
    let widest = all.iter().map(|one| name_of(one).chars().count()).max().unwrap_or_default();
    let column = widest.min(size.width * 2 / 5);
    for (place, one) in all.iter().enumerate().take(shown.end).skip(shown.start) {
        let name = name_of(one);
        let why = one.why.as_ref().filter(|_| one.nodes.is_empty());
        let why = why.map(|why| format!(": {why}")).unwrap_or_default();
        let text = format!("  {name:<column$}  {}{why}", status::of_resource(one, known));
        lines.push(look.row(
            text,
            look.of_resource(one, known),
            has_keys && place == at,
            size.width,
        ));
    }
    if all.is_empty() {
        lines.push(Line::from("  none"));
    }
    lines
}

/// A list heading with the visible range and the total.
fn heading(name: &str, shown: &Range<usize>, all: usize, only: &str) -> String {
    match shown.len() == all {
        true => format!("{name} ({all}{only})"),
        false => format!("{name} ({} to {} of {all}{only})", shown.start + 1, shown.end),
    }
}

/// The visible range of a list, centred on the selection.
fn window(all: usize, chosen: usize, room: usize) -> Range<usize> {
    let start = chosen.saturating_sub(room / 2).min(all.saturating_sub(room));
    start..(start + room).min(all)
}

fn help(look: Look) -> Vec<Line<'static>> {
    let mut lines = vec![look.title("Keys".to_owned())];
    for (keys, does) in [
        ("Tab", "switch between resources and nodes"),
        ("up down PgUp PgDn", "select a row"),
        ("/", "filter resources by name, node or state"),
        ("f", "show only resources that need attention"),
        ("Esc", "show all"),
        ("q", "quit"),
    ] {
        lines.push(Line::from(format!("  {keys:<18} {does}")));
    }
    for (list, of) in [(List::Nodes, "node"), (List::Resources, "resource")] {
        lines.push(look.title(format!("With a {of} selected; a preview is shown first")));
        let keys = verbs::of(list);
        lines
            .extend(keys.map(|verb| Line::from(format!("  {:<18} rota {}", verb.key, verb.words))));
    }
    lines
}

fn command(
    words: &[String],
    stage: &Stage,
    above: usize,
    size: Size,
    look: Look,
) -> Vec<Line<'static>> {
    let (text, ask) = match stage {
        Stage::Planning => ("computing the preview ...", ""),
        Stage::Planned(plan) => (plan.as_str(), "Enter confirms, Esc cancels"),
        Stage::Doing => ("...", ""),
        Stage::Done(said) => {
            (if said.trim().is_empty() { "done" } else { said.as_str() }, "Esc goes back")
        }
    };
    let all: Vec<String> = text.lines().flat_map(|line| folded(line, size.width, 4)).collect();
    let room = size.height.saturating_sub(3).max(1);
    let above = above.min(all.len().saturating_sub(room));
    let below = all.len().saturating_sub(above + room);
    let mut lines = vec![look.title(format!("rota {}", words.join(" ")))];
    lines.extend(all.into_iter().skip(above).take(room).map(Line::from));
    lines.push(Line::from(if below > 0 {
        format!("({below} more lines below)")
    } else {
        String::new()
    }));
    lines.push(look.title(ask.to_owned()));
    lines
}

/// The last line: what the keys do now.
fn foot(screen: &Screen, look: Look) -> Line<'static> {
    look.foot(match &screen.front {
        Front::Filter => format!("/{}_   Enter keeps it, Esc shows all", screen.filter),
        Front::Help | Front::Command { .. } => "Esc back".to_owned(),
        Front::Lists => {
            let keys = verbs::of(screen.list).map(|verb| format!("{} {}", verb.key, verb.name()));
            let keys: Vec<String> = keys.collect();
            format!("q quit  ? help  / filter  Tab  {}", keys.join("  "))
        }
    })
}

/// Wraps text to `width`, indenting continuation lines.
fn folded(text: &str, width: usize, indent: usize) -> Vec<String> {
    let mut lines = Vec::new();
    let mut line = String::new();
    for word in text.split(' ') {
        let length = line.chars().count();
        if length + word.chars().count() > width && !line.trim().is_empty() {
            lines.push(std::mem::replace(&mut line, " ".repeat(indent)).trim_end().to_owned());
        }
        line.push_str(word);
        line.push(' ');
    }
    lines.push(line.trim_end().to_owned());
    lines
}
