//! Reads a desired-state file, and fills in its secrets.

use std::fmt::Display;
use std::path::Path;

use rota_cib::{Config, xml};
use rota_xml::Element;

use crate::document::schema;
use crate::edit::desired::{ScriptCommand, ScriptError, secret_variable, split_commands};
use crate::edit::{REDACTED, is_secret};
use crate::error::Error;
use crate::host::input;
use crate::host::secrets::{Secret, substitute_passwords};

/// The content of a desired-state file.
pub(super) enum Declaration {
    Commands(Vec<ScriptCommand>),
    Xml(Box<Config>),
}

/// The error for a file that cannot be applied.
pub(super) fn invalid(path: &str, problem: impl Display) -> Error {
    Error::Document(format!("{path}: {problem}"))
}

/// Reads a file in either format. The directory `secrets` has one file for each variable.
pub(super) fn read(path: &str, secrets: Option<&str>) -> Result<Declaration, Error> {
    if let Some(directory) = secrets {
        std::fs::read_dir(directory)
            .map_err(|error| Error::File(format!("--secrets {directory}: {error}")))?;
    }
    let text = input::read_xml(path).map_err(|error| Error::unreadable_file(path, &error))?;
    if text.trim_start().starts_with('<') {
        return parse_xml(path, &text, secrets).map(|config| Declaration::Xml(Box::new(config)));
    }
    let commands = parse_commands(&text.replace("\r\n", "\n").replace('\r', "\n"), secrets)
        .map_err(|error| invalid(path, error))?;
    if commands.is_empty() {
        return Err(invalid(path, "the file contains neither commands nor XML"));
    }
    Ok(Declaration::Commands(commands))
}

fn parse_commands(text: &str, secrets: Option<&str>) -> Result<Vec<ScriptCommand>, ScriptError> {
    let expand = |name: &str, before: &str| {
        variable_value(name, before.strip_suffix('=').is_some_and(is_secret), secrets)
    };
    let mut commands = split_commands(text, &expand)?;
    for ScriptCommand { line, words } in &mut commands {
        let error = |problem| ScriptError { line: *line, problem };
        if words.iter().any(|word| {
            word.split_once('=').is_some_and(|(name, value)| {
                is_secret(name) && value.starts_with(REDACTED) && value != REDACTED
            })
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

/// A variable's value from the directory of secrets, or else from the environment. Without one, a secret is
/// [`REDACTED`], which stands for the stored value.
fn variable_value(name: &str, is_secret: bool, secrets: Option<&str>) -> Result<String, String> {
    let value = match secrets.map(|directory| format!("{directory}/{name}")) {
        Some(file) if Path::new(&file).symlink_metadata().is_ok() => {
            Some(Secret::from_file(&file).map_err(|error| error.to_string())?.text)
        }
        _ => std::env::var(name).ok(),
    };
    match value {
        Some(value) if value.is_empty() => Err(format!("the variable {name} is empty")),
        Some(value) => Ok(value),
        None if is_secret => {
            eprintln!(
                "warning: the secret {name} is not provided, so its stored value is not compared"
            );
            Ok(REDACTED.to_owned())
        }
        None => Err(format!("the variable {name} is not set")),
    }
}

fn parse_xml(path: &str, text: &str, secrets: Option<&str>) -> Result<Config, Error> {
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
fn fill_secrets(owner: &mut Element, secrets: Option<&str>) -> Result<(), String> {
    let id = owner.get("id").unwrap_or_default().to_owned();
    for child in &mut owner.children {
        for pair in child.children.iter_mut().filter(|pair| pair.get("value") == Some(REDACTED)) {
            let variable = secret_variable(&id, pair.get("name").unwrap_or_default());
            pair.set("value", &variable_value(&variable, true, secrets)?);
        }
        fill_secrets(child, secrets)?;
    }
    Ok(())
}
