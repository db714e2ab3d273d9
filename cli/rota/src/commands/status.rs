//! `rota status`: the cluster as this node sees it.

mod describe;
mod filter;
mod remote_nodes;
pub mod subcommands;
mod watch;

use std::fmt::Write;

use rota_client::client::Client;
use rota_client::output::{Colour, StyledText};
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_status::problems::StatusProblem;
use rota_status::{ResourceReport, Status, TicketCondition, TicketReport};

pub use describe::{describe_node, describe_resource};
pub(crate) use describe::{describe_resource_with, format_totals, render_headline};
pub(crate) use remote_nodes::describe_member_or_remote;

/// All problems, with times in the local time zone.
pub(crate) fn list_status_problems(report: &Status) -> Vec<StatusProblem> {
    let obstacles = report.fencing_blockers().into_iter();
    let obstacles = obstacles.map(|what| StatusProblem { what: what.into(), command: None });
    obstacles.chain(report.problems(rota_client::host::clock::zone())).collect()
}

/// Runs `rota status [NODE | RESOURCE | failures]`.
///
/// # Errors
/// When the daemon cannot answer, or the name is unknown.
pub fn run(args: &CommandArgs<'_>) -> Result<(), Error> {
    rota_client::output::print_coloured(&render_styled_page(args)?);
    Ok(())
}

pub(crate) fn render_styled_page(words: &CommandArgs<'_>) -> Result<StyledText, Error> {
    let mut client = Client::connect()?;
    let what = match words.positionals() {
        [] | ["status"] => None,
        ["status", what] | [what] => Some(*what),
        _ => return Err(Error::Usage("rota status [NODE | RESOURCE | failures]".to_owned())),
    };
    match words.value("--output-format").unwrap_or("text") {
        "json" if what.is_none() => Ok((client.status_json()? + "\n").into()),
        "text" => {
            let mut report = load_status(&mut client)?;
            let whole = report.clone();
            what.map_or(Ok(()), |what| filter::filter_report(&mut report, what))?;
            if words.has_option("--hide-inactive") {
                report.resources.retain(|resource| !resource.nodes.is_empty());
            }
            let mut text = render_filtered(&whole, &report);
            if words.has_option("--full") {
                text.push_str(&render_links(&report));
            }
            Ok(text)
        }
        "json" => Err(Error::Usage(
            "JSON output always has the whole status: omit the node or resource name".to_owned(),
        )),
        other => Err(Error::Usage(format!("--output-format {other}: give text or json"))),
    }
}

/// Fetches the cluster status, including the reasons why resources are not running.
///
/// # Errors
/// When the daemon cannot answer.
pub(crate) fn load_status(client: &mut Client) -> Result<Status, Error> {
    let mut report = client.status()?;
    let needs_no_reason = |resource: &ResourceReport| {
        resource.role != "Stopped" && resource.managed && !resource.blocked
    };
    if !report.quorum && !report.resources.iter().all(needs_no_reason) {
        compute_stop_reasons(&mut report, &client.cib()?);
    }
    Ok(report)
}

/// Computes locally why resources are stopped, because a daemon without quorum reports no reasons.
fn compute_stop_reasons(report: &mut Status, cib: &rota_cib::Cib) {
    let reasons = rota_client::transaction::verify::explain_stops(cib, report);
    for resource in report.resources.iter_mut().filter(|resource| resource.why.is_none()) {
        let found = reasons.iter().find(|(id, _)| *id == resource.id);
        resource.why = found.map(|(_, reason)| reason.into());
    }
}

/// The report as text.
pub(crate) fn render_report(report: &Status) -> String {
    render_filtered(report, report).into_plain()
}

/// Renders `filtered`, with the totals of `full_report`.
fn render_filtered(full_report: &Status, filtered: &Status) -> StyledText {
    let mut out = StyledText::default();
    // Writing into a String cannot fail.
    let _ = write_text(&mut out, full_report, filtered);
    out
}

/// The link statistics as text.
fn render_links(report: &Status) -> String {
    let mut out = String::from("\nLinks:\n");
    for link in &report.links {
        let used = if link.used { ", used" } else { "" };
        #[expect(clippy::cast_precision_loss, reason = "for people")]
        let trip = link
            .round_trip_us
            .map_or(String::from("unknown"), |micros| format!("{:.2} ms", micros as f64 / 1000.0));
        let percent = |permille: u16| f64::from(permille) / 10.0;
        out += &format!(
            "  {:<16} link {}: {}{used}; round trip {trip}, packet loss {:.1} % inbound, {:.1} % outbound\n",
            link.peer.as_str(),
            link.link,
            link.state,
            percent(link.loss_here_permille),
            percent(link.loss_there_permille),
        );
    }
    let d = &report.datagrams;
    out += &format!(
        "  datagrams: {} sent, {} received; dropped: {} wrong size, {} wrong version, {} unknown address, {} \
         wrong key, {} replayed, {} malformed\n",
        d.sent,
        d.received,
        d.rejected_size,
        d.rejected_version,
        d.rejected_address,
        d.rejected_key,
        d.rejected_replayed,
        d.rejected_content,
    );
    out
}

fn write_text(out: &mut StyledText, full_report: &Status, report: &Status) -> std::fmt::Result {
    writeln!(
        out.in_colour((!full_report.quorum).then_some(Colour::Red)),
        "{}\n{}",
        render_headline(full_report),
        format_totals(full_report)
    )?;
    write_problems(out, &list_status_problems(report))?;
    writeln!(out, "\nNodes:")?;
    for node in &report.nodes {
        let suspect_colour = report.is_suspect(&node.name).then_some(Colour::Yellow);
        writeln!(
            out.in_colour(describe::node_colour(node).or(suspect_colour)),
            "  {:<16} {}",
            node.name.as_str(),
            describe_member_or_remote(node, Some(report))
        )?;
    }
    remote_nodes::write_remote_nodes(out, report)?;
    if full_report.resources.is_empty() || !report.resources.is_empty() {
        write_resources(
            out,
            report,
            !full_report.remotes.is_empty()
                && full_report.resources.len() == report.resources.len(),
        )?;
    }
    write_tickets(out, &report.tickets)?;
    write_fencing(out, report)?;
    if !report.pending.is_empty() {
        writeln!(out, "\nPending actions:")?;
        for action in &report.pending {
            writeln!(out, "  {action}")?;
        }
    }
    Ok(())
}

fn write_problems(out: &mut StyledText, problems: &[StatusProblem]) -> std::fmt::Result {
    const SHOWN: usize = 20;
    if problems.is_empty() {
        return Ok(());
    }
    writeln!(out, "\nNeeds attention:")?;
    for problem in problems.iter().take(SHOWN) {
        writeln!(out.in_colour(Colour::Red), "  ! {}", problem.what)?;
        if let Some(command) = &problem.command {
            writeln!(out.in_colour(Colour::Cyan), "      -> {command}")?;
        }
    }
    match problems.len().saturating_sub(SHOWN) {
        0 => Ok(()),
        more => writeln!(out, "  and {more} more: rota status failures"),
    }
}

/// Writes the resource list. With `summarize`, healthy instances on many remote nodes share one line.
fn write_resources(out: &mut StyledText, report: &Status, summarize: bool) -> std::fmt::Result {
    writeln!(out, "\nResources:")?;
    if report.resources.is_empty() {
        writeln!(out, "  none; add one with 'rota resource create'")?;
    }
    let mut parents: &[rota_types::Text] = &[];
    let absent = report.absent_nodes();
    let all =
        report.resources.iter().map(|it| (it.clone(), describe::resource_colour(it, &absent)));
    let resources =
        if summarize { remote_nodes::summarize_instances(report) } else { all.collect() };
    for (resource, colour) in &resources {
        if resource.parents != parents {
            for (depth, parent) in resource.parents.iter().enumerate() {
                if parents.get(depth) != Some(parent) {
                    writeln!(out, "  {:indent$}{parent}:", "", indent = depth * 2)?;
                }
            }
            parents = &resource.parents;
        }
        let indent = resource.parents.len() * 2;
        let width = 24usize.saturating_sub(indent);
        writeln!(
            out.in_colour(*colour),
            "  {:indent$}{:<width$} {:<28} {}",
            "",
            resource.id,
            resource.agent,
            describe_resource_with(
                resource,
                &absent,
                report.unknown_resources.contains(&resource.id)
            )
        )?;
        if let Some(reason) = &resource.why {
            writeln!(out, "  {:indent$}  {reason}", "")?;
        }
    }
    Ok(())
}

fn write_tickets(out: &mut StyledText, tickets: &[TicketReport]) -> std::fmt::Result {
    if !tickets.is_empty() {
        writeln!(out, "\nTickets:")?;
    }
    for ticket in tickets {
        let state = match ticket.state {
            TicketCondition::Granted => "granted",
            TicketCondition::Standby => "granted, in standby",
            TicketCondition::Elsewhere => "not granted here",
            TicketCondition::Revoked => "revoked",
        };
        let owner = ticket.owner.as_ref().map(|it| format!(", owner {it}")).unwrap_or_default();
        let expiry =
            ticket.expires.map(|at| format!(", expiry {}", rota_client::host::clock::ctime(at.0)));
        writeln!(out, "  {:<16} {state}{owner}{}", ticket.id.as_str(), expiry.unwrap_or_default())?;
    }
    Ok(())
}

fn write_fencing(out: &mut StyledText, report: &Status) -> std::fmt::Result {
    const SHOWN: usize = 5;
    if report.fencing_history.is_empty() && report.fencing_now.is_empty() {
        return Ok(());
    }
    writeln!(out, "\nFencing:")?;
    for pending in &report.fencing_now {
        writeln!(out, "  {}: {}", pending.target, pending.phase)?;
    }
    for event in report.fencing_history.iter().rev().take(SHOWN) {
        let at = rota_client::host::clock::ctime(event.at.0);
        writeln!(out, "  {at}  {}: {}", event.target, event.outcome)?;
    }
    Ok(())
}
