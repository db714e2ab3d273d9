//! `crm_shadow`: copies of the configuration to try changes on, before they become the cluster's.

use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::args::{Args, Spec, Takes::Nothing, Takes::Refused, Takes::Value};
use super::cibadmin::{commit, document, empty};
use super::fail::{ERROR, Failure, NO_SUCH, Outcome, USAGE};
use super::source::{Source, shadow, shadow_file};
use crate::document::patchset::{Versions, apply, between};
use crate::host::files::write_private;
use rota_tree::Element;

/// The tool's options.
pub const SPECS: &[Spec] = &[
    ("which", "w", &["which"], Nothing),
    ("display", "p", &["display"], Nothing),
    ("edit", "E", &["edit"], Nothing),
    ("diff", "d", &["diff"], Nothing),
    ("file", "F", &["file"], Nothing),
    ("create", "c", &["create"], Value),
    ("create-empty", "e", &["create-empty"], Value),
    ("commit", "C", &["commit"], Value),
    ("delete", "D", &["delete"], Value),
    ("reset", "r", &["reset"], Value),
    ("switch", "s", &["switch"], Value),
    ("force", "f", &["force"], Nothing),
    ("batch", "b", &["batch"], Nothing),
    (
        "all",
        "a",
        &["all"],
        Refused("the CIB's status section comes from probes and cannot be uploaded"),
    ),
    ("validate-with", "v", &["validate-with"], Value),
];

const COMMANDS: &[&str] = &[
    "which",
    "display",
    "edit",
    "diff",
    "file",
    "create",
    "create-empty",
    "commit",
    "delete",
    "reset",
    "switch",
];

const CANNOT_CREATE: u8 = 73;
const OLD: u8 = 103;

/// Runs the tool.
pub fn run(words: &[String]) -> Outcome {
    let args = Args::parse("crm_shadow", words, SPECS)?;
    let Some((command, name)) = args.last_of(COMMANDS) else {
        return Err(Failure::new(USAGE, "crm_shadow: give a command; see --help"));
    };
    match name {
        Some(name) => named(command, name, &args),
        None => {
            let active = shadow()
                .ok_or_else(|| Failure::new(NO_SUCH, "No active shadow configuration defined"))?;
            asked(command, &active)
        }
    }
}

/// The commands that use the active shadow copy.
fn asked(command: &str, active: &str) -> Outcome {
    let path = shadow_file(active);
    match command {
        "which" => out!("{active}"),
        "file" => out!("{}", path.display()),
        "display" => out!("{}", read(&path, active)?.text().trim_end()),
        "edit" => {
            let editor = std::env::var("EDITOR").unwrap_or_else(|_| "vi".to_owned());
            let ended = Command::new(&editor).arg(&path).status();
            if !ended.is_ok_and(|status| status.success()) {
                return Err(Failure::new(ERROR, format!("crm_shadow: {editor} failed")));
            }
        }
        _ => {
            let cluster = document(&mut Source::active()?)?;
            if let Some(diff) = between(&cluster, &read(&path, active)?, Versions::Told) {
                out!("{}", diff.text().trim_end());
                return Err(Failure::silent(ERROR));
            }
        }
    }
    Ok(())
}

fn named(command: &str, name: &str, args: &Args) -> Outcome {
    if name.is_empty() || name.contains('/') {
        let words = format!("crm_shadow: '{name}' is not a valid name for a shadow copy");
        return Err(Failure::new(USAGE, words));
    }
    let (path, force) = (shadow_file(name), args.has("force"));
    match command {
        "create" | "create-empty" => {
            if path.exists() && !force {
                let words = format!(
                    "A shadow instance '{name}' already exists.\n  To prevent accidental \
                     destruction of the cluster, the --force flag is required in order to proceed."
                );
                return Err(Failure::new(CANNOT_CREATE, words));
            }
            let text =
                if command == "create" { current()? } else { empty(args.value("validate-with"))? };
            make(name, &text, args)
        }
        "reset" => {
            read(&path, name)?;
            make(name, &current()?, args)
        }
        "switch" => {
            read(&path, name)?;
            enter(name, args, "To switch to the named shadow instance")
        }
        _ if !force => {
            let words = "The supplied command is considered dangerous.  To prevent accidental \
                         destruction of the cluster, the --force flag is required in order to \
                         proceed.";
            Err(Failure::new(USAGE, words))
        }
        "commit" => {
            upload(name)?;
            leave(name);
            Ok(())
        }
        _ => {
            for path in [path, origin(name)] {
                let gone = std::fs::remove_file(&path);
                gone.or_else(|error| match error.kind() {
                    std::io::ErrorKind::NotFound => Ok(()),
                    _ => Err(Failure::new(ERROR, format!("{}: {error}", path.display()))),
                })?;
            }
            leave(name);
            Ok(())
        }
    }
}

/// The cluster's document, as it is now.
fn current() -> Result<String, Failure> {
    Ok(document(&mut Source::active()?)?.text())
}

/// The file with the CIB that a copy was made from, so that a commit keeps concurrent changes.
fn origin(name: &str) -> PathBuf {
    shadow_file(name).with_file_name(format!(".origin.{name}"))
}

fn read(path: &PathBuf, name: &str) -> Result<Element, Failure> {
    let text = crate::host::input::xml(path).map_err(|error| {
        let why = error.to_string();
        let why = why.split(" (os error").next().unwrap_or_default();
        Failure::new(NO_SUCH, format!("Could not access shadow instance '{name}': {why}"))
    })?;
    Element::from_xml(&text)
        .map_err(|why| Failure::new(ERROR, format!("{}: {why}", path.display())))
}

fn make(name: &str, text: &str, args: &Args) -> Outcome {
    for path in [shadow_file(name), origin(name)] {
        write(&path, text)?;
    }
    enter(name, args, "A new shadow instance was created.  To begin using it")
}

fn write(path: &Path, text: &str) -> Outcome {
    write_private(path, text.as_bytes())
        .map_err(|error| Failure::new(CANNOT_CREATE, format!("{}: {error}", path.display())))
}

/// Starts a shell that uses the copy. In batch mode or without a terminal, prints instructions instead.
fn enter(name: &str, args: &Args, title: &str) -> Outcome {
    out!("Setting up shadow instance");
    if args.has("batch") || !std::io::stdin().is_terminal() {
        out!("{title} paste the following into your shell:");
        out!("  CIB_shadow={name} ; export CIB_shadow");
        return Ok(());
    }
    out!("Type Ctrl-D to exit the crm_shadow shell");
    let shell = std::env::var("SHELL").unwrap_or_else(|_| "/bin/sh".to_owned());
    let ended = Command::new(&shell).env("CIB_shadow", name).status();
    ended.map(|_| ()).map_err(|error| Failure::new(ERROR, format!("{shell}: {error}")))
}

fn leave(name: &str) {
    if shadow().as_deref() == Some(name) {
        out!(
            "Please remember to unset the CIB_shadow variable by pasting the following into your shell:"
        );
        out!("  unset CIB_shadow");
    }
}

/// Applies the copy's changes to the cluster's current configuration.
fn upload(name: &str) -> Outcome {
    let copy = read(&shadow_file(name), name)?;
    let mut cluster = Source::active()?;
    let old = document(&mut cluster)?;
    let mut new = old.clone();
    let without_status = |mut cib: Element| {
        cib.children.retain(|part| part.name != "status");
        cib
    };
    if let Some(changes) = between(
        &without_status(read(&origin(name), name)?),
        &without_status(copy.clone()),
        Versions::LeftOut,
    ) {
        apply(&mut new, &changes).map_err(|refused| {
            let words = format!(
                "Could not commit shadow instance '{name}' to the CIB: the cluster has changed since it was created \
                 ({refused}). Start again with 'crm_shadow --reset {name}'"
            );
            Failure::new(OLD, words)
        })?;
    }
    if new != old {
        commit(&mut cluster, "replace", &old, new)?;
    }
    // The next commit must not apply these changes again.
    write(&origin(name), &copy.text())
}
