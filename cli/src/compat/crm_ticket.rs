//! `crm_ticket`: tickets of a site.

use rota_cib::Text;
use rota_cib::change::{Change, TicketAction};
use rota_cib::constraint::Constraint;
use rota_cib::status::TicketState;
use rota_cib::value::parse_bool;

use super::args::{Args, Spec, Takes::Nothing, Takes::Value};
use super::cibadmin::document;
use super::crm_mon::text;
use super::fail::{Failure, NO_SUCH, Outcome, USAGE};
use super::source::Source;
use crate::host::clock::ctime;
use rota_tree::Element;

/// The tool's options.
pub const SPECS: &[Spec] = &[
    ("info", "l", &["info"], Nothing),
    ("details", "L", &["details"], Nothing),
    ("raw", "w", &["raw"], Nothing),
    ("xml", "q", &["query-xml"], Nothing),
    ("constraints", "c", &["constraints"], Nothing),
    ("grant", "g", &["grant"], Nothing),
    ("revoke", "r", &["revoke"], Nothing),
    ("standby", "s", &["standby"], Nothing),
    ("activate", "a", &["activate"], Nothing),
    ("get", "G", &["get-attr"], Value),
    ("set", "S", &["set-attr"], Value),
    ("delete", "D", &["delete-attr"], Value),
    ("cleanup", "C", &["cleanup"], Nothing),
    ("value", "v", &["attr-value"], Value),
    ("default", "d", &["default"], Value),
    ("force", "f", &["force"], Nothing),
    ("ticket", "t", &["ticket"], Value),
    ("quiet", "Q", &["quiet"], Nothing),
    // A ticket's attributes are in no set, so the real tool ignores these, too.
    ("set-name", "n", &["set-name"], Value),
    ("nvpair", "i", &["nvpair"], Value),
];

/// The query options, which take precedence over changes.
const QUERIES: &[&str] = &["info", "details", "raw", "xml", "constraints", "get"];

const CHANGES: &[&str] = &["grant", "revoke", "standby", "activate", "set", "delete", "cleanup"];

/// Runs the tool.
pub fn run(words: &[String]) -> Outcome {
    let args = Args::parse("crm_ticket", words, SPECS)?;
    if let Some((command, attribute)) = args.last_of(QUERIES) {
        return answer(command, attribute.unwrap_or_default(), &args);
    }
    if args.last_of(CHANGES).is_none() {
        return Err(Failure::new(USAGE, "crm_ticket: Must supply a command"));
    }
    let id = args.value("ticket").ok_or_else(no_id)?;
    let actions = actions(&args)?;
    let mut source = Source::open()?;
    let cib = source.cib_without_history()?;
    if !args.has("force") {
        let known = cib.status.tickets.iter().find(|ticket| ticket.id == id);
        actions.iter().try_for_each(|action| allowed(action, known, id))?;
    }
    for action in actions {
        let is_gone = action == TicketAction::Forget;
        source.change(&Change::Ticket { id: id.into(), action })?;
        if is_gone {
            out!("Cleaned up {id}");
        }
    }
    Ok(())
}

fn answer(command: &str, attribute: &str, args: &Args) -> Outcome {
    let mut source = Source::open()?;
    let cib = source.cib_without_history()?;
    let wanted = args.value("ticket");
    let is_wanted = |id: &Text| wanted.is_none_or(|wanted| id == wanted);
    let known: Vec<&TicketState> =
        cib.status.tickets.iter().filter(|ticket| is_wanted(&ticket.id)).collect();
    // Include tickets that appear only in constraints.
    let mut all = cib.status.tickets.clone();
    for constraint in &cib.config.constraints {
        let Constraint::Ticket(one) = constraint else { continue };
        if !all.iter().any(|ticket| ticket.id == one.ticket) {
            all.push(TicketState { id: one.ticket.clone(), ..TicketState::default() });
        }
    }
    all.retain(|ticket| is_wanted(&ticket.id));
    match (command, wanted) {
        ("constraints", _) => constraints(&mut source, wanted)?,
        ("get", None) => return Err(no_id()),
        ("get", Some(_)) => get(known.first().copied(), attribute, args.value("default"))?,
        ("xml", _) => xml(&known, wanted.is_some())?,
        (_, Some(id)) if all.is_empty() => return Err(no_such(id)),
        ("info", _) => all.iter().for_each(|one| out!("{}", text::ticket(one))),
        ("details", _) => all.iter().for_each(|one| out!("{}", details(one))),
        (_, _) => all.iter().for_each(|one| out!("{}", one.id)),
    }
    Ok(())
}

fn no_id() -> Failure {
    Failure::new(USAGE, "crm_ticket: Must supply ticket ID with -t")
}

fn no_such(id: &str) -> Failure {
    Failure::new(NO_SUCH, format!("crm_ticket: No such ticket '{id}'"))
}

/// Prints the XML of the constraints that depend on a ticket.
fn constraints(source: &mut Source, wanted: Option<&str>) -> Outcome {
    let root = document(source)?;
    let section = root.find(&|element| element.name == "constraints");
    let all = section.and_then(|path| root.at(&path)).map(|section| &section.children[..]);
    let is_wanted = |one: &&Element| {
        one.name == "rsc_ticket" && wanted.is_none_or(|id| one.get("ticket") == Some(id))
    };
    let found: Vec<&Element> = all.unwrap_or_default().iter().filter(is_wanted).collect();
    if found.is_empty() {
        let words = "crm_ticket: Could not show ticket constraints: No such device or address";
        return Err(Failure::new(NO_SUCH, words));
    }
    let mut text = String::new();
    found.iter().for_each(|one| one.write(&mut text, usize::from(found.len() > 1)));
    if found.len() > 1 {
        text = format!("<xpath-query>\n{text}</xpath-query>\n");
    }
    out!("Constraints XML:\n\n{}", text.trim_end());
    Ok(())
}

/// The ticket actions in command-line order. Each `-S` is paired with a `-v`.
fn actions(args: &Args) -> Result<Vec<TicketAction>, Failure> {
    let (mut name, mut value) = (None, None);
    let mut actions = Vec::new();
    for (key, word) in args.each() {
        match key {
            "set" => name = word,
            "value" => value = word,
            "delete" => actions.push(attribute(word.unwrap_or_default(), None)?),
            "grant" => actions.push(TicketAction::Grant),
            "revoke" => actions.push(TicketAction::Revoke),
            "standby" | "activate" => actions.push(TicketAction::Standby(key == "standby")),
            "cleanup" => actions.push(TicketAction::Forget),
            _ => {}
        }
        if let (Some(set), Some(to)) = (name, value) {
            actions.push(attribute(set, Some(to))?);
            (name, value) = (None, None);
        }
    }
    match (name, value) {
        (None, None) => Ok(actions),
        _ => Err(Failure::new(USAGE, "crm_ticket: -S NAME and -v VALUE must be used together")),
    }
}

/// The action for setting or deleting a ticket attribute.
fn attribute(name: &str, value: Option<&str>) -> Result<TicketAction, Failure> {
    let is_true = value.and_then(parse_bool) == Some(true);
    Ok(match name {
        "granted" if is_true => TicketAction::Grant,
        "granted" => TicketAction::Revoke,
        "standby" => TicketAction::Standby(is_true),
        "id" | "last-granted" => {
            let words = format!("crm_ticket: only the cluster can set '{name}'");
            return Err(Failure::new(USAGE, words));
        }
        _ => TicketAction::Attribute(name.into(), value.map(Into::into)),
    })
}

/// Refuses unforced grants and revocations. Cleaning up a granted ticket revokes it.
fn allowed(action: &TicketAction, ticket: Option<&TicketState>, id: &str) -> Outcome {
    match (action, ticket) {
        (TicketAction::Grant, _) => Err(not_allowed("grant", id)),
        (TicketAction::Revoke, _) => Err(not_allowed("revoke", id)),
        (TicketAction::Forget, None) => Err(no_such(id)),
        (TicketAction::Forget, Some(known)) if known.granted == Some(true) => {
            Err(not_allowed("revoke", id))
        }
        _ => Ok(()),
    }
}

/// The refusal without `--force`: only the user can verify that no other site holds the ticket.
fn not_allowed(command: &str, id: &str) -> Failure {
    out!(
        "This command cannot help you verify whether '{id}' has been already granted elsewhere, \
         and it may trigger the loss-policy of '{id}'.\nIf you really want to {command} '{id}' at \
         this site now, and you know what you are doing,\nplease specify --force."
    );
    Failure::new(4, "crm_ticket: Ticket modification not allowed")
}

fn get(ticket: Option<&TicketState>, name: &str, default: Option<&str>) -> Outcome {
    let value = ticket.and_then(|ticket| {
        let found = attributes(ticket).into_iter().find(|(known, _)| *known == name);
        found.map(|(_, value)| value)
    });
    match value.or_else(|| default.map(Into::into)) {
        Some(value) => {
            crate::output::value(&value);
            Ok(())
        }
        None => Err(Failure::silent(NO_SUCH)),
    }
}

fn attributes(ticket: &TicketState) -> Vec<(Text, Text)> {
    let truth = |value: bool| Text::from(if value { "true" } else { "false" });
    let mut found: Vec<(Text, Text)> = Vec::new();
    found.extend(ticket.granted.map(|value| ("granted".into(), truth(value))));
    found.extend(ticket.last_granted.clone().map(|value| ("last-granted".into(), value)));
    found.extend(ticket.standby.map(|value| ("standby".into(), truth(value))));
    found.extend(ticket.other.iter().cloned());
    found
}

fn details(ticket: &TicketState) -> String {
    let shown: Vec<String> = attributes(ticket)
        .into_iter()
        .map(|(name, value)| match (name.as_str(), value.parse()) {
            ("last-granted", Ok(at)) => format!("{name}='{}'", ctime(at)),
            (_, _) => format!("{name}={value}"),
        })
        .collect();
    let state = if ticket.granted == Some(true) { "granted" } else { "revoked" };
    let standby = if ticket.standby == Some(true) { " [standby]" } else { "          " };
    format!("{}\t{state}{standby} ({})", ticket.id, shown.join(", "))
}

fn xml(known: &[&TicketState], one: bool) -> Outcome {
    if known.is_empty() {
        return Err(Failure::silent(NO_SUCH));
    }
    out!("State XML:\n");
    let mut text = String::new();
    for ticket in known {
        let mut element = rota_tree::element("ticket_state", &[]);
        element.set("id", &ticket.id);
        for (name, value) in attributes(ticket) {
            element.set(&name, &value);
        }
        element.write(&mut text, usize::from(!one));
    }
    if one {
        out!("{}", text.trim_end());
    } else {
        out!("<tickets>\n{text}</tickets>");
    }
    Ok(())
}
