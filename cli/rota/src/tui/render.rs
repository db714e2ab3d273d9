//! Renders the live view: problems, nodes, resources, pending actions and events. Entries that do not fit are counted.

use std::ops::Range;
use std::time::Duration;

use ratatui::text::Line;
use rota_status::impact::FailureImpact;

use super::key_bindings;
use super::screen::{CommandStage, Overlay, Pane, Screen, qualified_name};
use super::theme::Theme;
use crate::commands::status;

/// A status older than this is marked as stale.
const STALE_AFTER: Duration = Duration::from_secs(3);

/// The size of a terminal area, in character cells.
#[derive(Clone, Copy)]
pub struct Size {
    /// The width in terminal columns.
    pub width: usize,
    /// The height in terminal rows.
    pub height: usize,
}

/// All rows of the screen, including the footer.
pub fn render_screen(
    screen: &Screen,
    size: Size,
    age: Duration,
    theme: Theme,
) -> Vec<Line<'static>> {
    let mut lines = render_header(screen, size, age, theme);
    let max_rows = size.height.saturating_sub(lines.len() + 1);
    let body = match &screen.overlay {
        Overlay::None | Overlay::Filter => {
            render_lists(screen, Size { height: max_rows, ..size }, theme)
        }
        Overlay::Help => render_help(theme),
        Overlay::Command { args, stage, scroll_offset } => {
            render_command(args, stage, *scroll_offset, Size { height: max_rows, ..size }, theme)
        }
    };
    lines.extend(body.into_iter().take(max_rows));
    lines.truncate(size.height.saturating_sub(1));
    lines.resize(size.height.saturating_sub(1), Line::default());
    lines.push(render_footer(screen, theme));
    lines
}

/// The headline, the totals, and problems with the commands that fix them.
fn render_header(screen: &Screen, size: Size, age: Duration, theme: Theme) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    let reason = screen.status_error.as_deref();
    if reason.is_some() || (screen.report.is_some() && age > STALE_AFTER) {
        let since = match screen.report {
            Some(_) => format!("This status is {} s old", age.as_secs()),
            None => "No status is available".to_owned(),
        };
        let text = format!("{since}: {}", reason.unwrap_or("the daemon does not answer"));
        lines.extend(
            wrap_text(&text, size.width, 2).into_iter().map(|line| theme.problem_line(line)),
        );
    }
    let Some(report) = &screen.report else { return lines };
    let impact = report.impact();
    lines.extend(impact.iter().flat_map(|impact| render_impact(impact, size.width, theme)));
    lines.extend(
        wrap_text(&status::render_headline(report), size.width, 2)
            .into_iter()
            .map(|l| theme.title_line(l)),
    );
    lines.extend(
        wrap_text(&status::format_totals(report), size.width, 2).into_iter().map(Line::from),
    );
    let problems = status::list_status_problems(report);
    let mut shown = Vec::new();
    // Give the problem list fewer rows when the failure summary is shown above it.
    let max_rows = (size.height / if impact.is_some() { 8 } else { 3 }).max(2);
    for (at, problem) in problems.iter().enumerate() {
        let message = wrap_text(&format!("! {}", problem.what), size.width, 2);
        let command =
            problem.command.iter().flat_map(|c| wrap_text(&format!("    {c}"), size.width, 6));
        let next: Vec<Line<'static>> = message
            .into_iter()
            .map(|l| theme.problem_line(l))
            .chain(command.map(|l| theme.command_line(l)))
            .collect();
        if (at > 0 || impact.is_some()) && shown.len() + next.len() > max_rows {
            let more = problems.len() - at;
            shown.push(theme.problem_line(match at {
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
fn render_impact(impact: &FailureImpact, width: usize, theme: Theme) -> Vec<Line<'static>> {
    // Render the first `shown` affected services; the loop below reduces `shown` until they fit in two lines.
    let affected = |shown: usize| {
        let names: Vec<String> = impact.services[..shown].iter().map(ToString::to_string).collect();
        let text = match impact.services.len() - shown {
            0 if shown == 0 => "Affected: no service".to_owned(),
            0 => format!("Affected: {}", names.join(", ")),
            more => format!("Affected: {} and {more} more", names.join(", ")),
        };
        wrap_text(&text, width, 2)
    };
    let mut shown = impact.services.len().min(width);
    while shown > 1 && affected(shown).len() > 2 {
        shown -= 1;
    }
    let mut cause = wrap_text(&format!("Cause: {}", impact.causes.join("; ")), width, 2);
    cause.truncate(3);
    let step = wrap_text(&format!("Next step: {}", impact.next_step), width, 2);
    let command =
        impact.command.iter().flat_map(|text| wrap_text(&format!("    {text}"), width, 6));
    let mut lines: Vec<_> =
        affected(shown).into_iter().map(|line| theme.problem_line(line)).collect();
    lines.extend(cause.into_iter().map(Line::from));
    lines.extend(step.into_iter().map(|line| theme.title_line(line)));
    lines.extend(command.map(|line| theme.command_line(line)));
    lines
}

/// Renders nodes, resources, pending actions and events. Events get the spare rows, or up to a fifth of the height if
/// that is more.
fn render_lists(screen: &Screen, size: Size, theme: Theme) -> Vec<Line<'static>> {
    let nodes = render_nodes(screen, Size { height: (size.height / 4).max(1), ..size }, theme);
    let pending = screen.report.iter().flat_map(|report| &report.pending);
    let pending: Vec<String> = pending.map(ToString::to_string).collect();
    let pending = render_section("Pending actions", &pending, (size.height / 6).max(1), theme);
    let rest = size.height.saturating_sub(nodes.len() + pending.len());
    let resource_rows = screen.visible_resources().len().max(1) + 1;
    let events_max = rest.saturating_sub(resource_rows).max(size.height / 5).saturating_sub(1);
    let events: Vec<String> = screen.events.iter().rev().take(events_max).rev().cloned().collect();
    let events = render_section("Events", &events, events_max, theme);
    let rest = rest.saturating_sub(events.len());
    let resources = render_resources(screen, Size { height: rest, ..size }, theme);
    [nodes, resources, pending, events].concat()
}

/// Renders a heading and up to `max_rows` lines, noting how many are omitted. Renders nothing for no lines.
fn render_section(
    name: &str,
    lines: &[String],
    max_rows: usize,
    theme: Theme,
) -> Vec<Line<'static>> {
    if lines.is_empty() || max_rows == 0 {
        return Vec::new();
    }
    let more = lines.len().saturating_sub(max_rows);
    let name = if more == 0 { name.to_owned() } else { format!("{name} (and {more} more)") };
    let lines = lines.iter().take(max_rows).map(|line| Line::from(format!("  {line}")));
    [theme.title_line(name)].into_iter().chain(lines).collect()
}

fn render_nodes(screen: &Screen, size: Size, theme: Theme) -> Vec<Line<'static>> {
    let (all, at) = (screen.visible_nodes(), screen.selected_index(Pane::Nodes));
    let has_focus = screen.focused_pane == Pane::Nodes;
    let shown = visible_range(all.len(), at, size.height);
    let mut lines = vec![theme.title_line(list_heading("Nodes", &shown, all.len(), ""))];
    for (index, node) in all.iter().enumerate().take(shown.end).skip(shown.start) {
        let text = format!(
            "  {:<16} {}",
            node.name.as_str(),
            status::describe_member_or_remote(node, screen.report.as_ref())
        );
        lines.push(theme.list_row(
            text,
            theme.node_style(node),
            has_focus && index == at,
            size.width,
        ));
    }
    lines
}

fn render_resources(screen: &Screen, size: Size, theme: Theme) -> Vec<Line<'static>> {
    let (all, at) = (screen.visible_resources(), screen.selected_index(Pane::Resources));
    let has_focus = screen.focused_pane == Pane::Resources;
    let shown = visible_range(all.len(), at, size.height.saturating_sub(1));
    let mut filter_note = String::new();
    if screen.problems_only {
        filter_note.push_str(", only what needs attention");
    }
    if !screen.filter.is_empty() {
        filter_note.push_str(&format!(", with '{}'", screen.filter));
    }
    let mut lines =
        vec![theme.title_line(list_heading("Resources", &shown, all.len(), &filter_note))];
    let absent_nodes =
        &screen.report.as_ref().map(|report| report.absent_nodes()).unwrap_or_default();
    let widest = all
        .iter()
        .map(|resource| qualified_name(resource).chars().count())
        .max()
        .unwrap_or_default();
    let column = widest.min(size.width * 2 / 5);
    for (index, resource) in all.iter().enumerate().take(shown.end).skip(shown.start) {
        let name = qualified_name(resource);
        let reason = resource.why.as_ref().filter(|_| resource.nodes.is_empty());
        let reason = reason.map(|reason| format!(": {reason}")).unwrap_or_default();
        let text = format!(
            "  {name:<column$}  {}{reason}",
            status::describe_resource_with(resource, absent_nodes, screen.is_unknown(resource))
        );
        let health = screen.report.as_ref().map(|it| it.health_of(resource, absent_nodes));
        lines.push(theme.list_row(
            text,
            health.map(|it| theme.resource_style(it)).unwrap_or_default(),
            has_focus && index == at,
            size.width,
        ));
    }
    if all.is_empty() {
        lines.push(Line::from("  none"));
    }
    lines
}

/// A list heading with the visible range and the total.
fn list_heading(name: &str, visible: &Range<usize>, total: usize, filter_note: &str) -> String {
    match visible.len() == total {
        true => format!("{name} ({total}{filter_note})"),
        false => {
            format!("{name} ({} to {} of {total}{filter_note})", visible.start + 1, visible.end)
        }
    }
}

/// The visible range of a list, centred on the selection.
fn visible_range(total: usize, selected: usize, max_rows: usize) -> Range<usize> {
    let start = selected.saturating_sub(max_rows / 2).min(total.saturating_sub(max_rows));
    start..(start + max_rows).min(total)
}

fn render_help(theme: Theme) -> Vec<Line<'static>> {
    let mut lines = vec![theme.title_line("Keys".to_owned())];
    for (keys, description) in [
        ("Tab", "switch between resources and nodes"),
        ("up down PgUp PgDn", "select a row"),
        ("/", "filter resources by name, node or state"),
        ("f", "show only resources that need attention"),
        ("Esc", "show all"),
        ("q", "quit"),
    ] {
        lines.push(Line::from(format!("  {keys:<18} {description}")));
    }
    for (list, noun) in [(Pane::Nodes, "node"), (Pane::Resources, "resource")] {
        lines.push(theme.title_line(format!("With a {noun} selected; a preview is shown first")));
        let keys = key_bindings::bindings_for(list);
        lines.extend(
            keys.map(|binding| {
                Line::from(format!("  {:<18} rota {}", binding.key, binding.command))
            }),
        );
    }
    lines
}

fn render_command(
    args: &[String],
    stage: &CommandStage,
    scroll_offset: usize,
    size: Size,
    theme: Theme,
) -> Vec<Line<'static>> {
    let (text, prompt) = match stage {
        CommandStage::Previewing => ("computing the preview ...", ""),
        CommandStage::AwaitingConfirmation(plan) => (plan.as_str(), "Enter confirms, Esc cancels"),
        CommandStage::Running => ("...", ""),
        CommandStage::Done(output) => {
            (if output.trim().is_empty() { "done" } else { output.as_str() }, "Esc goes back")
        }
    };
    let all: Vec<String> = text.lines().flat_map(|line| wrap_text(line, size.width, 4)).collect();
    let max_rows = size.height.saturating_sub(3).max(1);
    let scroll_offset = scroll_offset.min(all.len().saturating_sub(max_rows));
    let below = all.len().saturating_sub(scroll_offset + max_rows);
    let mut lines = vec![theme.title_line(format!("rota {}", args.join(" ")))];
    lines.extend(all.into_iter().skip(scroll_offset).take(max_rows).map(Line::from));
    lines.push(Line::from(if below > 0 {
        format!("({below} more lines below)")
    } else {
        String::new()
    }));
    lines.push(theme.title_line(prompt.to_owned()));
    lines
}

/// Renders the footer, which lists the keys available in the current mode.
fn render_footer(screen: &Screen, theme: Theme) -> Line<'static> {
    theme.footer_line(match &screen.overlay {
        Overlay::Filter => format!("/{}_   Enter keeps it, Esc shows all", screen.filter),
        Overlay::Help | Overlay::Command { .. } => "Esc back".to_owned(),
        Overlay::None => {
            let keys = key_bindings::bindings_for(screen.focused_pane)
                .map(|binding| format!("{} {}", binding.key, binding.name()));
            let keys: Vec<String> = keys.collect();
            format!("q quit  ? help  / filter  Tab  {}", keys.join("  "))
        }
    })
}

/// Wraps text to `width`, indenting continuation lines.
fn wrap_text(text: &str, width: usize, indent: usize) -> Vec<String> {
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
