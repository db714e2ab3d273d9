//! `crm_ticket`: tickets of a site.

use std::collections::BTreeSet;

use rota_cib::change::{Change, TicketAction};
use rota_cib::constraint::Constraint;
use rota_cib::status::TicketState;
use rota_cib::value::parse_bool;
use rota_cib::{Cib, Text};
use rota_client::client::OpHistory;
use rota_client::host::clock::ctime;
use rota_client::out;
use rota_protocol::request::ClientRequest;
use rota_protocol::ticket::{TicketUpdate, resulting_grant};

use super::args::{Args, FlagSpec, OptionValue::Flag, OptionValue::Value};
use super::cib_source::CibSource;
use super::cibadmin::load_document;
use super::crm_mon::text;
use super::failure::{EXIT_NOT_FOUND, EXIT_USAGE, Failure, ToolResult};
use super::xml_output;
use rota_cib::dom::{Element, element};

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("info", "l", &["info"], Flag),
    ("details", "L", &["details"], Flag),
    ("raw", "w", &["raw"], Flag),
    ("xml", "q", &["query-xml"], Flag),
    ("constraints", "c", &["constraints"], Flag),
    ("grant", "g", &["grant"], Flag),
    ("revoke", "r", &["revoke"], Flag),
    ("standby", "s", &["standby"], Flag),
    ("activate", "a", &["activate"], Flag),
    ("get", "G", &["get-attr"], Value),
    ("set", "S", &["set-attr"], Value),
    ("delete", "D", &["delete-attr"], Value),
    ("cleanup", "C", &["cleanup"], Flag),
    ("value", "v", &["attr-value"], Value),
    ("default", "d", &["default"], Value),
    ("force", "f", &["force"], Flag),
    ("ticket", "t", &["ticket"], Value),
    ("quiet", "Q", &["quiet"], Flag),
    // `--set-name` and `--nvpair` are ignored, as in Pacemaker: ticket attributes are not stored in sets.
    ("set-name", "n", &["set-name"], Value),
    ("nvpair", "i", &["nvpair"], Value),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
];

/// The query options, which take precedence over changes.
const QUERY_OPTIONS: &[&str] = &["info", "details", "raw", "xml", "constraints", "get"];

const CHANGE_OPTIONS: &[&str] =
    &["grant", "revoke", "standby", "activate", "set", "delete", "cleanup"];

/// Runs the tool.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse("crm_ticket", argv, OPTION_SPECS)?;
    if let Some((command, attribute)) = args.last_of(QUERY_OPTIONS) {
        return run_query(command, attribute.unwrap_or_default(), &args);
    }
    if args.last_of(CHANGE_OPTIONS).is_none() {
        return Err(Failure::new(EXIT_USAGE, "crm_ticket: Must supply a command"));
    }
    let id = args.value("ticket").ok_or_else(missing_id_failure)?;
    let actions = parse_actions(&args)?;
    let mut source = CibSource::open()?;
    let cib = source.cib_without_history()?;
    if !args.has("force") {
        let known = cib.status.tickets.iter().find(|ticket| ticket.id == id);
        actions.iter().try_for_each(|action| check_allowed(action, known, id))?;
    }
    let is_cleanup = actions.contains(&TicketAction::Forget);
    commit_actions(&mut source, id, actions)?;
    if is_cleanup {
        out!("Cleaned up {id}");
    }
    Ok(())
}

fn commit_actions(source: &mut CibSource, id: &str, actions: Vec<TicketAction>) -> ToolResult {
    let Some(client) = source.client() else {
        return actions.into_iter().try_for_each(|action| {
            source.commit_change(&Change::Ticket { id: id.into(), action })
        });
    };
    let revokes = resulting_grant(&actions) == Some(false);
    client.submit(&ClientRequest::Ticket(TicketUpdate::new(id.into(), actions)))?;
    let lacks_quorum = |(cib, _): (Cib, _)| cib.header.have_quorum == Some(false);
    if revokes && client.cib_and_local_node(OpHistory::Omit).is_ok_and(lacks_quorum) {
        eprintln!(
            "crm_ticket: warning: there is no quorum, so '{id}' is revoked only on the members that this node can \
             reach, and only while its daemon runs. The revocation is committed when quorum returns"
        );
    }
    Ok(())
}

fn run_query(command: &str, attribute: &str, args: &Args) -> ToolResult {
    let mut source = CibSource::open()?;
    let cib = source.cib_without_history()?;
    let ticket_id = args.value("ticket");
    let is_selected = |id: &Text| ticket_id.is_none_or(|ticket_id| id == ticket_id);
    let known: Vec<&TicketState> =
        cib.status.tickets.iter().filter(|ticket| is_selected(&ticket.id)).collect();
    // Include tickets that appear only in constraints.
    let mut all = cib.status.tickets.clone();
    for constraint in &cib.config.constraints {
        let Constraint::Ticket(one) = constraint else { continue };
        if !all.iter().any(|ticket| ticket.id == one.ticket) {
            all.push(TicketState { id: one.ticket.clone(), ..TicketState::default() });
        }
    }
    all.retain(|ticket| is_selected(&ticket.id));
    match (command, ticket_id) {
        ("constraints", _) => print_constraints(&mut source, ticket_id)?,
        ("get", None) => return Err(missing_id_failure()),
        ("get", Some(id)) => {
            print_attribute(id, known.first().copied(), attribute, args.value("default"))?
        }
        ("xml", _) => print_state_xml(&known, ticket_id.is_some())?,
        (_, Some(id)) if all.is_empty() => return Err(unknown_ticket_failure(id)),
        ("info", _) => all.iter().for_each(|one| out!("{}", text::ticket_line(one))),
        ("details", _) => all.iter().for_each(|one| out!("{}", render_details(one))),
        (_, _) => all.iter().for_each(|one| out!("{}", one.id)),
    }
    if matches!(command, "info" | "details" | "raw") {
        push_tickets(all.iter().map(summary_element).collect());
    }
    Ok(())
}

fn push_tickets(children: Vec<Element>) {
    xml_output::push_element(Element { children, ..element("tickets", &[]) });
}

/// A ticket's id and stored attributes, as an element of the given name.
fn state_element(name: &str, ticket: &TicketState) -> Element {
    let mut state = element(name, &[("id", &ticket.id)]);
    ticket_attributes(ticket).iter().for_each(|(name, value)| state.set(name, value));
    state
}

fn summary_element(ticket: &TicketState) -> Element {
    let mut summary = state_element("ticket", ticket);
    summary.set("status", if ticket.granted == Some(true) { "granted" } else { "revoked" });
    summary.set("standby", &(ticket.standby == Some(true)).to_string());
    if let Some(at) = ticket.last_granted.as_ref().and_then(|at| at.parse().ok()) {
        summary.set("last-granted", &ctime(at));
    }
    summary
}

/// Adds ticket constraints, grouped by ticket, and their resources to the XML output.
fn push_constraints(constraints: &[&Element]) {
    let values = |name| BTreeSet::from_iter(constraints.iter().filter_map(|it| it.get(name)));
    let ticket = |id| {
        let own = constraints.iter().filter(|it| it.get("ticket") == Some(id));
        let list = Element {
            children: own.map(|it| (*it).clone()).collect(),
            ..element("constraints", &[])
        };
        Element { children: vec![list], ..element("ticket", &[("id", id)]) }
    };
    push_tickets(values("ticket").into_iter().map(ticket).collect());
    let children = values("rsc").into_iter().map(|id| element("resource", &[("id", id)])).collect();
    xml_output::push_element(Element { children, ..element("resources", &[]) });
}

fn missing_id_failure() -> Failure {
    Failure::new(EXIT_USAGE, "crm_ticket: Must supply ticket ID with -t")
}

fn unknown_ticket_failure(id: &str) -> Failure {
    Failure::new(EXIT_NOT_FOUND, format!("crm_ticket: No such ticket '{id}'"))
}

/// Prints the XML of the constraints that depend on a ticket.
fn print_constraints(source: &mut CibSource, ticket_id: Option<&str>) -> ToolResult {
    let root = load_document(source)?;
    let section = root.find(&|element| element.name == "constraints");
    let all = section.and_then(|path| root.at(&path)).map(|section| &section.children[..]);
    let is_selected = |one: &&Element| {
        one.name == "rsc_ticket" && ticket_id.is_none_or(|id| one.get("ticket") == Some(id))
    };
    let found: Vec<&Element> = all.unwrap_or_default().iter().filter(is_selected).collect();
    if found.is_empty() {
        let message = "crm_ticket: Could not show ticket constraints: No such device or address";
        return Err(Failure::new(EXIT_NOT_FOUND, message));
    }
    push_constraints(&found);
    let mut text = String::new();
    found.iter().for_each(|one| one.write(&mut text, usize::from(found.len() > 1)));
    if found.len() > 1 {
        text = format!("<xpath-query>\n{text}</xpath-query>\n");
    }
    out!("Constraints XML:\n\n{}", text.trim_end());
    Ok(())
}

/// The ticket actions in command-line order. Each `-S` is paired with a `-v`.
fn parse_actions(args: &Args) -> Result<Vec<TicketAction>, Failure> {
    let (mut name, mut value) = (None, None);
    let mut actions = Vec::new();
    for (key, word) in args.options() {
        match key {
            "set" => name = word,
            "value" => value = word,
            "delete" => actions.push(attribute_action(word.unwrap_or_default(), None)?),
            "grant" => actions.push(TicketAction::Grant),
            "revoke" => actions.push(TicketAction::Revoke),
            "standby" | "activate" => actions.push(TicketAction::Standby(key == "standby")),
            "cleanup" => actions.push(TicketAction::Forget),
            _ => {}
        }
        if let (Some(set), Some(to)) = (name, value) {
            actions.push(attribute_action(set, Some(to))?);
            (name, value) = (None, None);
        }
    }
    match (name, value) {
        (None, None) => Ok(actions),
        _ => {
            Err(Failure::new(EXIT_USAGE, "crm_ticket: -S NAME and -v VALUE must be used together"))
        }
    }
}

/// The action for setting or deleting a ticket attribute.
fn attribute_action(name: &str, value: Option<&str>) -> Result<TicketAction, Failure> {
    let is_true = value.and_then(parse_bool) == Some(true);
    Ok(match name {
        "granted" if is_true => TicketAction::Grant,
        "granted" => TicketAction::Revoke,
        "standby" => TicketAction::Standby(is_true),
        "id" | "last-granted" => {
            let message = format!("crm_ticket: only the cluster can set '{name}'");
            return Err(Failure::new(EXIT_USAGE, message));
        }
        TicketState::EXPIRES if value.is_some_and(|it| it.parse::<i64>().is_err()) => {
            let message = format!("crm_ticket: '{name}' must be a Unix time in seconds");
            return Err(Failure::new(EXIT_USAGE, message));
        }
        _ => TicketAction::Attribute(name.into(), value.map(Into::into)),
    })
}

/// Refuses unforced grants and revocations. Cleaning up a granted ticket revokes it.
fn check_allowed(action: &TicketAction, ticket: Option<&TicketState>, id: &str) -> ToolResult {
    match (action, ticket) {
        (TicketAction::Grant, _) => Err(force_required_failure("grant", id)),
        (TicketAction::Revoke, _) => Err(force_required_failure("revoke", id)),
        (TicketAction::Forget, None) => Err(unknown_ticket_failure(id)),
        (TicketAction::Forget, Some(known)) if known.granted == Some(true) => {
            Err(force_required_failure("revoke", id))
        }
        _ => Ok(()),
    }
}

/// The refusal without `--force`: only the user can verify that no other site holds the ticket.
fn force_required_failure(command: &str, id: &str) -> Failure {
    out!(
        "This command cannot help you verify whether '{id}' has been already granted elsewhere, \
         and it may trigger the loss-policy of '{id}'.\nIf you really want to {command} '{id}' at \
         this site now, and you know what you are doing,\nplease specify --force."
    );
    Failure::new(4, "crm_ticket: Ticket modification not allowed")
}

fn print_attribute(
    id: &str,
    ticket: Option<&TicketState>,
    name: &str,
    default: Option<&str>,
) -> ToolResult {
    let value = ticket.and_then(|ticket| {
        let found = ticket_attributes(ticket).into_iter().find(|(known, _)| *known == name);
        found.map(|(_, value)| value)
    });
    match value.or_else(|| default.map(Into::into)) {
        Some(value) => {
            rota_client::output::print_value(&value);
            let children = vec![element("attribute", &[("name", name), ("value", &value)])];
            push_tickets(vec![Element { children, ..element("ticket", &[("id", id)]) }]);
            Ok(())
        }
        None => Err(Failure::silent(EXIT_NOT_FOUND)),
    }
}

fn ticket_attributes(ticket: &TicketState) -> Vec<(Text, Text)> {
    let bool_text = |value: bool| Text::from(if value { "true" } else { "false" });
    let mut found: Vec<(Text, Text)> = Vec::new();
    found.extend(ticket.granted.map(|value| ("granted".into(), bool_text(value))));
    found.extend(ticket.last_granted.clone().map(|value| ("last-granted".into(), value)));
    found.extend(ticket.standby.map(|value| ("standby".into(), bool_text(value))));
    found.extend(ticket.other.iter().cloned());
    found
}

fn render_details(ticket: &TicketState) -> String {
    let shown: Vec<String> = ticket_attributes(ticket)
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

fn print_state_xml(tickets: &[&TicketState], is_single: bool) -> ToolResult {
    if tickets.is_empty() {
        return Err(Failure::silent(EXIT_NOT_FOUND));
    }
    out!("State XML:\n");
    let mut text = String::new();
    for ticket in tickets {
        state_element("ticket_state", ticket).write(&mut text, usize::from(!is_single));
    }
    push_tickets(tickets.iter().map(|ticket| state_element("ticket", ticket)).collect());
    if is_single {
        out!("{}", text.trim_end());
    } else {
        out!("<tickets>\n{text}</tickets>");
    }
    Ok(())
}
