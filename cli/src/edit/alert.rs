//! `rota alert …`: alert agents and their recipients.

use rota_cib::Text;
use rota_cib::acl::{Alert, Recipient};
use rota_cib::nvset::NvSet;
use rota_cib::options::Kind;
use serde_json::{Value, json};

use super::resource::check_new_id;
use super::sets::{new_set, set_values};
use super::show::shown;
use super::verb::Verb;
use super::work::{Format, Work};
use super::{json, words};
use crate::error::UserError;

/// The `rota alert` commands.
pub(super) const VERBS: &[Verb] = &[
    Verb::question(
        "alert [config|show]",
        "[--show-secrets] [--output-format FORMAT]",
        "Show alerts and their recipients",
        config,
    ),
    Verb::edit(
        "alert create",
        "path=PATH [id=ID] [description=TEXT] [options NAME=VALUE…] [meta NAME=VALUE…]",
        "Run an alert agent for each event\n\nThe meta attributes are timeout, timestamp-format \
         and enabled.",
        create,
    ),
    Verb::edit(
        "alert update",
        "ALERT [path=PATH] [description=TEXT] [options NAME=VALUE…] [meta NAME=VALUE…]",
        "Change an alert; an empty value removes an option",
        update,
    ),
    Verb::edit("alert delete|remove", "ALERT…", "Delete alerts", delete),
    Verb::edit(
        "alert recipient add",
        "ALERT value=ADDRESS [id=ID] [description=TEXT] [options NAME=VALUE…] [meta NAME=VALUE…]",
        "Add a recipient; the agent runs once for each",
        add_recipient,
    ),
    Verb::edit(
        "alert recipient update",
        "RECIPIENT [value=ADDRESS] [description=TEXT] [options NAME=VALUE…] [meta NAME=VALUE…]",
        "Change a recipient; an empty value removes an option",
        update_recipient,
    ),
    Verb::edit(
        "alert recipient delete|remove",
        "RECIPIENT…",
        "Delete recipients",
        delete_recipients,
    ),
];

/// The supported meta attributes and their types.
const META: [(&str, Kind); 3] =
    [("timeout", Kind::Duration), ("timestamp-format", Kind::Text), ("enabled", Kind::Truth)];

/// `name=value… [options …] [meta …]`
struct Given<'a> {
    own: words::Pairs<'a>,
    settings: words::Pairs<'a>,
    meta: words::Pairs<'a>,
}

impl<'a> Given<'a> {
    fn read(work: &mut Work<'_>, words: &[&'a str]) -> Result<Self, UserError> {
        let mut sections = [Vec::new(), Vec::new(), Vec::new()];
        let mut section = 0;
        for word in words {
            match *word {
                "options" => section = 1,
                "meta" => section = 2,
                word => sections[section].push(word),
            }
        }
        let [own, settings, meta] = sections;
        let meta = words::pairs(&meta)?;
        for (name, value) in &meta {
            match META.iter().find(|(known, _)| known == name) {
                Some((_, kind)) if value.is_empty() || kind.accepts(value) => {}
                Some((_, kind)) => work.unless_forced(format!(
                    "'{value}' is not a valid value for '{name}', give {}",
                    kind.expected()
                ))?,
                None => work.unless_forced(format!(
                    "unknown meta attribute '{name}'; use timeout, timestamp-format or enabled (the agent's parameters go after 'options')"
                ))?,
            }
        }
        Ok(Self { own: words::pairs(&own)?, settings: words::pairs(&settings)?, meta })
    }

    fn take(&mut self, name: &str) -> Option<&'a str> {
        words::take(&mut self.own, name)
    }

    /// Refuses options that were not consumed.
    fn done(&self, known: &[&str]) -> Result<(), UserError> {
        words::nothing_left(&self.own, known)
    }
}

fn check_path(work: &mut Work<'_>, path: &str) -> Result<(), UserError> {
    if path.starts_with('/') {
        if work.context.local_node.is_some() && !work.context.agents.is_program(path) {
            work.remark(format!("warning: {path} is not an executable on this host; every node needs it to send alerts"));
        }
        return Ok(());
    }
    Err(UserError::refused(
        format!("'{path}' is not an absolute path"),
        "name the program as it is found on every node: path=/usr/local/bin/…",
    ))
    .or_else(|error: UserError| if work.forced() { Ok(()) } else { Err(error) })
}

fn text(value: &str) -> Option<Text> {
    (!value.is_empty()).then(|| value.into())
}

fn create(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let mut given = Given::read(work, words)?;
    let Some(path) = given.take("path").filter(|path| !path.is_empty()) else {
        return Err(UserError::Form);
    };
    check_path(work, path)?;
    let mut ids = work.ids();
    let id = match given.take("id") {
        Some(id) => {
            check_new_id(id, &ids)?;
            id.into()
        }
        None => ids.fresh("alert"),
    };
    let description = given.take("description").and_then(text);
    given.done(&["path", "id", "description"])?;
    work.config.alerts.push(Alert {
        path: path.into(),
        description,
        meta: new_set(&format!("{id}-meta_attributes"), &given.meta, &mut ids),
        parameters: new_set(&format!("{id}-instance_attributes"), &given.settings, &mut ids),
        id,
        ..Alert::default()
    });
    Ok(())
}

fn position(work: &Work<'_>, id: &str) -> Result<usize, UserError> {
    let alerts = &work.config.alerts;
    let known = alerts.iter().map(|alert| alert.id.as_str());
    let at = alerts.iter().position(|alert| alert.id == id);
    at.ok_or_else(|| UserError::not_found("alert", id, known))
}

fn update(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let Some((id, words)) = words.split_first().filter(|(_, words)| !words.is_empty()) else {
        return Err(UserError::Form);
    };
    let at = position(work, id)?;
    let mut given = Given::read(work, words)?;
    if let Some(path) = given.take("path") {
        check_path(work, path)?;
        work.config.alerts[at].path = path.into();
    }
    let description = given.take("description");
    given.done(&["path", "description"])?;
    let mut ids = work.ids();
    let alert = &mut work.config.alerts[at];
    if let Some(description) = description {
        alert.description = text(description);
    }
    set_values(&mut alert.meta, &format!("{id}-meta_attributes"), &given.meta, &mut ids);
    let base = format!("{id}-instance_attributes");
    set_values(&mut alert.parameters, &base, &given.settings, &mut ids);
    Ok(())
}

fn delete(work: &mut Work<'_>, alerts: &[&str]) -> Result<(), UserError> {
    if alerts.is_empty() {
        return Err(UserError::Form);
    }
    for id in alerts {
        let at = position(work, id)?;
        work.config.alerts.remove(at);
    }
    Ok(())
}

fn add_recipient(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let Some((alert, words)) = words.split_first() else { return Err(UserError::Form) };
    let at = position(work, alert)?;
    let mut given = Given::read(work, words)?;
    let Some(value) = given.take("value").filter(|value| !value.is_empty()) else {
        return Err(UserError::Form);
    };
    if work.config.alerts[at].recipients.iter().any(|known| known.value == value) {
        work.unless_forced(format!("alert '{alert}' already has the recipient '{value}'"))?;
    }
    let mut ids = work.ids();
    let id = match given.take("id") {
        Some(id) => {
            check_new_id(id, &ids)?;
            id.into()
        }
        None => ids.fresh(&format!("{alert}-recipient")),
    };
    let description = given.take("description").and_then(text);
    given.done(&["value", "id", "description"])?;
    work.config.alerts[at].recipients.push(Recipient {
        value: value.into(),
        description,
        meta: new_set(&format!("{id}-meta_attributes"), &given.meta, &mut ids),
        parameters: new_set(&format!("{id}-instance_attributes"), &given.settings, &mut ids),
        id,
    });
    Ok(())
}

/// The indices of a recipient's alert and of the recipient in it.
fn recipient(work: &Work<'_>, id: &str) -> Result<(usize, usize), UserError> {
    let alerts = work.config.alerts.iter().enumerate();
    let all = alerts.flat_map(|(alert, of)| {
        of.recipients.iter().enumerate().map(move |(at, recipient)| (alert, at, recipient))
    });
    let known = all.clone().map(|(_, _, recipient)| recipient.id.as_str());
    let found = all.clone().find(|(_, _, recipient)| recipient.id == id);
    found
        .map(|(alert, at, _)| (alert, at))
        .ok_or_else(|| UserError::not_found("recipient", id, known))
}

fn update_recipient(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let Some((id, words)) = words.split_first().filter(|(_, words)| !words.is_empty()) else {
        return Err(UserError::Form);
    };
    let (alert, at) = recipient(work, id)?;
    let mut given = Given::read(work, words)?;
    let (value, description) = (given.take("value"), given.take("description"));
    given.done(&["value", "description"])?;
    let mut ids = work.ids();
    let recipient = &mut work.config.alerts[alert].recipients[at];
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
        recipient.description = text(description);
    }
    set_values(&mut recipient.meta, &format!("{id}-meta_attributes"), &given.meta, &mut ids);
    let base = format!("{id}-instance_attributes");
    set_values(&mut recipient.parameters, &base, &given.settings, &mut ids);
    Ok(())
}

fn delete_recipients(work: &mut Work<'_>, ids: &[&str]) -> Result<(), UserError> {
    if ids.is_empty() {
        return Err(UserError::Form);
    }
    for id in ids {
        let (alert, at) = recipient(work, id)?;
        work.config.alerts[alert].recipients.remove(at);
    }
    Ok(())
}

/// `rota alert config`
pub(super) fn config(work: &mut Work<'_>, _: &[&str]) -> Result<(), UserError> {
    let alerts = work.config.alerts.clone();
    // JSON output always includes passwords.
    work.does_anyway(&["--show-secrets"]);
    if work.format(&[Format::Text, Format::Json])? == Format::Json {
        let all: Vec<Value> = alerts.iter().map(as_json).collect();
        work.json(&json!({ "alerts": all }));
        return Ok(());
    }
    if alerts.is_empty() {
        work.line("No alerts defined");
        return Ok(());
    }
    work.line("Alerts:");
    for alert in &alerts {
        work.line(format!(" Alert: {} (path={})", alert.id, alert.path));
        details(work, 2, alert.description.as_deref(), &alert.parameters, &alert.meta);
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
            work.line(format!("  Only: {}", all.join(", ")));
        }
        if !alert.recipients.is_empty() {
            work.line("  Recipients:");
        }
        for one in &alert.recipients {
            work.line(format!("   Recipient: {} (value={})", one.id, one.value));
            details(work, 4, one.description.as_deref(), &one.parameters, &one.meta);
        }
    }
    Ok(())
}

fn details(
    work: &mut Work<'_>,
    depth: usize,
    description: Option<&str>,
    settings: &[NvSet],
    meta: &[NvSet],
) {
    if let Some(description) = description {
        work.line(format!("{:depth$}Description: {description}", ""));
    }
    let secrets = work.has("--show-secrets");
    for (title, sets) in [("Options", settings), ("Meta options", meta)] {
        let pairs = sets.iter().flat_map(|set| &set.pairs);
        let pairs = pairs.filter_map(|pair| Some((pair.name.as_ref()?, pair.value.as_ref()?)));
        let mut pairs: Vec<String> =
            pairs.map(|(name, value)| format!("{name}={}", shown(name, value, secrets))).collect();
        pairs.sort_unstable();
        if !pairs.is_empty() {
            work.line(format!("{:depth$}{title}: {}", "", pairs.join(" ")));
        }
    }
}

pub(super) fn as_json(alert: &Alert) -> Value {
    let recipients: Vec<Value> = alert
        .recipients
        .iter()
        .map(|one| {
            json!({
                "id": one.id,
                "value": one.value,
                "description": one.description,
                "meta_attributes": json::sets(&one.meta),
                "instance_attributes": json::sets(&one.parameters),
            })
        })
        .collect();
    json!({
        "id": alert.id,
        "path": alert.path,
        "description": alert.description,
        "meta_attributes": json::sets(&alert.meta),
        "instance_attributes": json::sets(&alert.parameters),
        "recipients": recipients,
    })
}
