//! `rota alert …`: alert agents and their recipients.

use rota_cib::Text;
use rota_cib::acl::{Alert, Recipient};
use rota_cib::nvset::NvSet;
use rota_cib::options::OptionType;
use serde_json::{Value, json};

use super::command::CibCommand;
use super::nvsets::{new_set, set_values};
use super::resource::check_new_id;
use super::session::EditSession;
use super::show::display_value;
use super::{json, name_value};
use crate::error::UserError;

/// The `rota alert` commands.
pub(super) const CIB_COMMANDS: &[CibCommand] = &[
    CibCommand::query(
        "alert [config|show]",
        "[--show-secrets] [--output-format FORMAT]",
        "Show alerts and their recipients",
        show_alerts,
    ),
    CibCommand::edit(
        "alert create",
        "path=PATH [id=ID] [description=TEXT] [options NAME=VALUE…] [meta NAME=VALUE…]",
        "Run an alert agent for each event\n\nThe meta attributes are timeout, timestamp-format \
         and enabled.",
        create_alert,
    ),
    CibCommand::edit(
        "alert update",
        "ALERT [path=PATH] [description=TEXT] [options NAME=VALUE…] [meta NAME=VALUE…]",
        "Change an alert; an empty value removes an option",
        update_alert,
    ),
    CibCommand::edit("alert delete|remove", "ALERT…", "Delete alerts", delete_alerts),
    CibCommand::edit(
        "alert recipient add",
        "ALERT value=ADDRESS [id=ID] [description=TEXT] [options NAME=VALUE…] [meta NAME=VALUE…]",
        "Add a recipient; the agent runs once for each",
        add_recipient,
    ),
    CibCommand::edit(
        "alert recipient update",
        "RECIPIENT [value=ADDRESS] [description=TEXT] [options NAME=VALUE…] [meta NAME=VALUE…]",
        "Change a recipient; an empty value removes an option",
        update_recipient,
    ),
    CibCommand::edit(
        "alert recipient delete|remove",
        "RECIPIENT…",
        "Delete recipients",
        delete_recipients,
    ),
];

/// The supported meta attributes and their types.
const META_ATTRIBUTES: [(&str, OptionType); 3] = [
    ("timeout", OptionType::Duration),
    ("timestamp-format", OptionType::Text),
    ("enabled", OptionType::Truth),
];

/// The parsed arguments of an alert or recipient: `name=value… [options …] [meta …]`.
struct AlertArgs<'a> {
    attributes: name_value::NameValuePairs<'a>,
    parameters: name_value::NameValuePairs<'a>,
    meta: name_value::NameValuePairs<'a>,
}

impl<'a> AlertArgs<'a> {
    fn parse(session: &mut EditSession<'_>, args: &[&'a str]) -> Result<Self, UserError> {
        let mut sections = [Vec::new(), Vec::new(), Vec::new()];
        let mut section = 0;
        for word in args {
            match *word {
                "options" => section = 1,
                "meta" => section = 2,
                word => sections[section].push(word),
            }
        }
        let [attributes, parameters, meta] = sections;
        let meta = name_value::parse_pairs(&meta)?;
        for (name, value) in &meta {
            match META_ATTRIBUTES.iter().find(|(known, _)| known == name) {
                Some((_, kind)) if value.is_empty() || kind.accepts(value) => {}
                Some((_, kind)) => session.fail_unless_forced(format!(
                    "'{value}' is not a valid value for '{name}', give {}",
                    kind.expected()
                ))?,
                None => session.fail_unless_forced(format!(
                    "unknown meta attribute '{name}'; use timeout, timestamp-format or enabled (the agent's parameters go after 'options')"
                ))?,
            }
        }
        Ok(Self {
            attributes: name_value::parse_pairs(&attributes)?,
            parameters: name_value::parse_pairs(&parameters)?,
            meta,
        })
    }

    fn take_attribute(&mut self, name: &str) -> Option<&'a str> {
        name_value::take_option(&mut self.attributes, name)
    }

    /// Refuses options that were not consumed.
    fn reject_unknown(&self, known: &[&str]) -> Result<(), UserError> {
        name_value::reject_unknown_options(&self.attributes, known)
    }
}

fn check_path(session: &mut EditSession<'_>, path: &str) -> Result<(), UserError> {
    if path.starts_with('/') {
        if session.context.local_node.is_some() && !session.context.agents.is_program(path) {
            session.add_message(format!("warning: {path} is not an executable on this host; every node needs it to send alerts"));
        }
        return Ok(());
    }
    Err(UserError::refused(
        format!("'{path}' is not an absolute path"),
        "name the program as it is found on every node: path=/usr/local/bin/…",
    ))
    .or_else(
        |error: UserError| {
            if session.try_override(error.to_string()) { Ok(()) } else { Err(error) }
        },
    )
}

fn non_empty(value: &str) -> Option<Text> {
    (!value.is_empty()).then(|| value.into())
}

fn create_alert(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let mut parsed = AlertArgs::parse(session, args)?;
    let Some(path) = parsed.take_attribute("path").filter(|path| !path.is_empty()) else {
        return Err(UserError::Form);
    };
    check_path(session, path)?;
    let mut ids = session.id_allocator();
    let id = match parsed.take_attribute("id") {
        Some(id) => {
            check_new_id(id, &ids)?;
            id.into()
        }
        None => ids.generate("alert"),
    };
    let description = parsed.take_attribute("description").and_then(non_empty);
    parsed.reject_unknown(&["path", "id", "description"])?;
    session.config.alerts.push(Alert {
        path: path.into(),
        description,
        meta: new_set(&format!("{id}-meta_attributes"), &parsed.meta, &mut ids),
        parameters: new_set(&format!("{id}-instance_attributes"), &parsed.parameters, &mut ids),
        id,
        ..Alert::default()
    });
    Ok(())
}

fn alert_index(session: &EditSession<'_>, id: &str) -> Result<usize, UserError> {
    let alerts = &session.config.alerts;
    let known = alerts.iter().map(|alert| alert.id.as_str());
    let at = alerts.iter().position(|alert| alert.id == id);
    at.ok_or_else(|| UserError::not_found("alert", id, known))
}

fn update_alert(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let Some((id, args)) = args.split_first().filter(|(_, args)| !args.is_empty()) else {
        return Err(UserError::Form);
    };
    let at = alert_index(session, id)?;
    let mut parsed = AlertArgs::parse(session, args)?;
    if let Some(path) = parsed.take_attribute("path") {
        check_path(session, path)?;
        session.config.alerts[at].path = path.into();
    }
    let description = parsed.take_attribute("description");
    parsed.reject_unknown(&["path", "description"])?;
    let mut ids = session.id_allocator();
    let alert = &mut session.config.alerts[at];
    if let Some(description) = description {
        alert.description = non_empty(description);
    }
    set_values(&mut alert.meta, &format!("{id}-meta_attributes"), &parsed.meta, &mut ids);
    let base = format!("{id}-instance_attributes");
    set_values(&mut alert.parameters, &base, &parsed.parameters, &mut ids);
    Ok(())
}

fn delete_alerts(session: &mut EditSession<'_>, alerts: &[&str]) -> Result<(), UserError> {
    if alerts.is_empty() {
        return Err(UserError::Form);
    }
    for id in alerts {
        let at = alert_index(session, id)?;
        session.config.alerts.remove(at);
    }
    Ok(())
}

fn add_recipient(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let Some((alert, args)) = args.split_first() else { return Err(UserError::Form) };
    let at = alert_index(session, alert)?;
    let mut parsed = AlertArgs::parse(session, args)?;
    let Some(value) = parsed.take_attribute("value").filter(|value| !value.is_empty()) else {
        return Err(UserError::Form);
    };
    if session.config.alerts[at].recipients.iter().any(|known| known.value == value) {
        session
            .fail_unless_forced(format!("alert '{alert}' already has the recipient '{value}'"))?;
    }
    let mut ids = session.id_allocator();
    let id = match parsed.take_attribute("id") {
        Some(id) => {
            check_new_id(id, &ids)?;
            id.into()
        }
        None => ids.generate(&format!("{alert}-recipient")),
    };
    let description = parsed.take_attribute("description").and_then(non_empty);
    parsed.reject_unknown(&["value", "id", "description"])?;
    session.config.alerts[at].recipients.push(Recipient {
        value: value.into(),
        description,
        meta: new_set(&format!("{id}-meta_attributes"), &parsed.meta, &mut ids),
        parameters: new_set(&format!("{id}-instance_attributes"), &parsed.parameters, &mut ids),
        id,
    });
    Ok(())
}

/// The indices of a recipient's alert and of the recipient in it.
fn recipient_index(session: &EditSession<'_>, id: &str) -> Result<(usize, usize), UserError> {
    let alerts = session.config.alerts.iter().enumerate();
    let all = alerts.flat_map(|(alert, owner)| {
        owner.recipients.iter().enumerate().map(move |(at, recipient)| (alert, at, recipient))
    });
    let known = all.clone().map(|(_, _, recipient)| recipient.id.as_str());
    let found = all.clone().find(|(_, _, recipient)| recipient.id == id);
    found
        .map(|(alert, at, _)| (alert, at))
        .ok_or_else(|| UserError::not_found("recipient", id, known))
}

fn update_recipient(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let Some((id, args)) = args.split_first().filter(|(_, args)| !args.is_empty()) else {
        return Err(UserError::Form);
    };
    let (alert, at) = recipient_index(session, id)?;
    let mut parsed = AlertArgs::parse(session, args)?;
    let (value, description) =
        (parsed.take_attribute("value"), parsed.take_attribute("description"));
    parsed.reject_unknown(&["value", "description"])?;
    let mut ids = session.id_allocator();
    let recipient = &mut session.config.alerts[alert].recipients[at];
    match value {
        Some("") => {
            return Err(UserError::refused(
                format!("the value of the alert recipient '{id}' must not be empty"),
                format!("delete it: rota alert recipient delete {id}"),
            ));
        }
        Some(value) => recipient.value = value.into(),
        None => {}
    }
    if let Some(description) = description {
        recipient.description = non_empty(description);
    }
    set_values(&mut recipient.meta, &format!("{id}-meta_attributes"), &parsed.meta, &mut ids);
    let base = format!("{id}-instance_attributes");
    set_values(&mut recipient.parameters, &base, &parsed.parameters, &mut ids);
    Ok(())
}

fn delete_recipients(session: &mut EditSession<'_>, ids: &[&str]) -> Result<(), UserError> {
    if ids.is_empty() {
        return Err(UserError::Form);
    }
    for id in ids {
        let (alert, at) = recipient_index(session, id)?;
        session.config.alerts[alert].recipients.remove(at);
    }
    Ok(())
}

/// `rota alert config`
pub(super) fn show_alerts(session: &mut EditSession<'_>, _: &[&str]) -> Result<(), UserError> {
    let alerts = session.config.alerts.clone();
    // JSON output always includes passwords.
    let show_secrets = session.has_option("--show-secrets");
    if session.write_json_or_commands(
        |_| json!({ "alerts": Vec::from_iter(alerts.iter().map(alert_json)) }),
        |config| super::export::export_alerts(config, show_secrets),
    )? {
        return Ok(());
    }
    if alerts.is_empty() {
        session.write_line("No alerts defined");
        return Ok(());
    }
    session.write_line("Alerts:");
    for alert in &alerts {
        session.write_line(format!(" Alert: {} (path={})", alert.id, alert.path));
        write_details(session, 2, alert.description.as_deref(), &alert.parameters, &alert.meta);
        if let Some(select) = &alert.select {
            let attributes = select.attributes.as_ref().map(|names| {
                let names: Vec<&str> = names.iter().map(|one| one.name.as_str()).collect();
                format!("attributes {}", names.join(" ")).trim_end().to_owned()
            });
            let kinds = [
                (select.nodes, "nodes"),
                (select.fencing, "fencing"),
                (select.resources, "resources"),
            ];
            let kinds =
                kinds.iter().filter(|(is_on, _)| *is_on).map(|(_, name)| (*name).to_owned());
            let all: Vec<String> = kinds.chain(attributes).collect();
            session.write_line(format!("  Only: {}", all.join(", ")));
        }
        if !alert.recipients.is_empty() {
            session.write_line("  Recipients:");
        }
        for one in &alert.recipients {
            let value = match session.has_option("--show-secrets") {
                true => one.value.to_string(),
                false => rota_cib::secret::redact_recipient(display_value("", &one.value, false)),
            };
            session.write_line(format!("   Recipient: {} (value={value})", one.id));
            write_details(session, 4, one.description.as_deref(), &one.parameters, &one.meta);
        }
    }
    Ok(())
}

fn write_details(
    session: &mut EditSession<'_>,
    depth: usize,
    description: Option<&str>,
    parameters: &[NvSet],
    meta: &[NvSet],
) {
    if let Some(description) = description {
        session.write_line(format!("{:depth$}Description: {description}", ""));
    }
    let secrets = session.has_option("--show-secrets");
    for (title, sets) in [("Options", parameters), ("Meta options", meta)] {
        let pairs = sets.iter().flat_map(|set| &set.pairs);
        let pairs = pairs.filter_map(|pair| Some((pair.name.as_ref()?, pair.value.as_ref()?)));
        let mut pairs: Vec<String> = pairs
            .map(|(name, value)| format!("{name}={}", display_value(name, value, secrets)))
            .collect();
        pairs.sort_unstable();
        if !pairs.is_empty() {
            session.write_line(format!("{:depth$}{title}: {}", "", pairs.join(" ")));
        }
    }
}

pub(super) fn alert_json(alert: &Alert) -> Value {
    let recipients: Vec<Value> = alert
        .recipients
        .iter()
        .map(|one| {
            json!({
                "id": one.id,
                "value": one.value,
                "description": one.description,
                "meta_attributes": json::nvsets_json(&one.meta),
                "instance_attributes": json::nvsets_json(&one.parameters),
            })
        })
        .collect();
    json!({
        "id": alert.id,
        "path": alert.path,
        "description": alert.description,
        "meta_attributes": json::nvsets_json(&alert.meta),
        "instance_attributes": json::nvsets_json(&alert.parameters),
        "recipients": recipients,
    })
}
