//! Reads a desired-state file, and fills in its secrets.

use std::fmt::Display;
use std::path::Path;

use rota_cib::dom::Element;
use rota_cib::{Config, xml};
use rota_client::host::secrets::substitute_passwords;
use rota_edit::desired::{ScriptCommand, ScriptError, SourceMap, secret_variable, split_commands};
use rota_edit::document::schema;
use rota_edit::error::Error;
use rota_edit::{REDACTED, is_secret};

use super::variables::Variables;

/// The content of a desired-state file.
pub(super) enum Declaration {
    Commands(Vec<ScriptCommand>),
    Xml(Box<Config>, SourceMap),
}

/// The error for a file that cannot be applied.
pub(super) fn invalid(path: &str, problem: impl Display) -> Error {
    Error::Document(format!("{path}: {problem}"))
}

/// The name under which a file owns its elements: its own, without directory and extension.
pub(super) fn default_owner(path: &str) -> String {
    // A pipe has no lasting name.
    let is_named = path != "-" && !path.starts_with("/dev/fd/") && !path.starts_with("/proc/");
    let stem = Path::new(path).file_stem().filter(|_| is_named);
    stem.map_or_else(|| "stdin".to_owned(), |stem| stem.to_string_lossy().into_owned())
}

/// Parses a file in either format.
pub(super) fn parse(path: &str, text: &str, secrets: &Variables<'_>) -> Result<Declaration, Error> {
    if text.trim_start().starts_with('<') {
        let config = parse_xml(path, text, secrets)?;
        return Ok(Declaration::Xml(Box::new(config), SourceMap::from_xml(text)));
    }
    let commands = parse_commands(&text.replace("\r\n", "\n").replace('\r', "\n"), secrets)
        .map_err(|error| invalid(path, error))?;
    if commands.is_empty() {
        return Err(invalid(path, "the file contains neither commands nor XML"));
    }
    Ok(Declaration::Commands(commands))
}

fn parse_commands(text: &str, secrets: &Variables<'_>) -> Result<Vec<ScriptCommand>, ScriptError> {
    let expand = |name: &str, before: &str| {
        // The export also writes a variable for a value that only embeds a secret.
        let may_be_stored = |key: &str| is_secret(key) || name.ends_with(&secret_variable("", key));
        let key = before.strip_suffix('=').filter(|key| !key.contains('='));
        secrets.value(name, key.is_some_and(may_be_stored))
    };
    let mut commands = split_commands(text, &expand)?;
    for ScriptCommand { line, words } in &mut commands {
        let error = |problem| ScriptError { line: *line, problem };
        if words.iter().any(|word| {
            word.split_once('=')
                .is_some_and(|(_, value)| value.starts_with(REDACTED) && value != REDACTED)
        }) {
            return Err(error("a part of a secret is missing; set its variable".to_owned()));
        }
        let no_prompt = |_: &str| {
            Err(std::io::Error::other("a file cannot prompt; use a variable or password_file=PATH"))
        };
        if words.get(1).is_some_and(|area| area == "resource" || area == "stonith") {
            substitute_passwords(words, no_prompt).map_err(|cause| error(cause.to_string()))?;
        }
    }
    Ok(commands)
}

fn parse_xml(path: &str, text: &str, secrets: &Variables<'_>) -> Result<Config, Error> {
    let root = Element::from_xml(text).map_err(|error| invalid(path, error))?;
    let is_section = root.name == "configuration";
    let sections = if is_section { vec![root] } else { root.children };
    let mut configuration =
        sections.into_iter().find(|section| section.name == "configuration").ok_or_else(|| {
            invalid(
                path,
                "the file has no configuration section; 'rota cluster cib --config' exports one",
            )
        })?;
    let read = |text: &str| {
        xml::read(text.as_bytes()).map_err(|error| Error::invalid_document(path, &error))
    };
    // Read the original text first, so that an error has the right line number.
    read(&if is_section { format!("<cib>{text}</cib>") } else { text.to_owned() })?;
    if let Some(violation) = schema::violations(&configuration).first() {
        return Err(invalid(path, violation));
    }
    fill_secrets(&mut configuration, secrets).map_err(|problem| invalid(path, problem))?;
    Ok(read(&format!("<cib>{}</cib>", configuration.text()))?.config)
}

/// Replaces redacted values with the variables that the export as commands would use.
fn fill_secrets(owner: &mut Element, secrets: &Variables<'_>) -> Result<(), String> {
    let id = owner.get("id").unwrap_or_default().to_owned();
    for child in &mut owner.children {
        for pair in child.children.iter_mut().filter(|pair| pair.get("value") == Some(REDACTED)) {
            let variable = match pair.get("name") {
                Some(name) => secret_variable(&id, name),
                None => secret_variable(pair.get("id").unwrap_or_default(), "value"),
            };
            pair.set("value", &secrets.value(&variable, true)?);
        }
        fill_secrets(child, secrets)?;
    }
    Ok(())
}
