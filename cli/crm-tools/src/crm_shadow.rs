//! `crm_shadow`: manages shadow CIBs, on which changes can be tested before they are committed to the cluster.

use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::args::{
    Args, FlagSpec, OptionValue::Flag, OptionValue::Unsupported, OptionValue::Value,
};
use super::cib_source::{CibSource, active_shadow_name, shadow_file};
use super::cibadmin::{commit, empty_cib, load_document};
use super::failure::{EXIT_ERROR, EXIT_NOT_FOUND, EXIT_USAGE, Failure, ToolResult};
use super::xml_output::{push_element, text_element};
use rota_cib::dom::{Element, element};
use rota_client::host::files::write_private;
use rota_client::out;
use rota_edit::document::patchset::{VersionInfo, apply, create_patch};

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("which", "w", &["which"], Flag),
    ("display", "p", &["display"], Flag),
    ("edit", "E", &["edit"], Flag),
    ("diff", "d", &["diff"], Flag),
    ("file", "F", &["file"], Flag),
    ("create", "c", &["create"], Value),
    ("create-empty", "e", &["create-empty"], Value),
    ("commit", "C", &["commit"], Value),
    ("delete", "D", &["delete"], Value),
    ("reset", "r", &["reset"], Value),
    ("switch", "s", &["switch"], Value),
    ("force", "f", &["force"], Flag),
    ("batch", "b", &["batch"], Flag),
    (
        "all",
        "a",
        &["all"],
        Unsupported("the CIB's status section comes from probes and cannot be uploaded"),
    ),
    ("validate-with", "v", &["validate-with"], Value),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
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

const EXIT_CANNOT_CREATE: u8 = 73;
const EXIT_OLD: u8 = 103;

/// Runs the tool.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse("crm_shadow", argv, OPTION_SPECS)?;
    let Some((command, name)) = args.last_of(COMMANDS) else {
        return Err(Failure::new(EXIT_USAGE, "crm_shadow: give a command; see --help"));
    };
    match name {
        Some(name) => run_on_named_shadow(command, name, &args),
        None => {
            let active = active_shadow_name().ok_or_else(|| {
                Failure::new(EXIT_NOT_FOUND, "No active shadow configuration defined")
            })?;
            run_on_active_shadow(command, &active)
        }
    }
}

/// Runs a command that applies to the active shadow CIB.
fn run_on_active_shadow(command: &str, active: &str) -> ToolResult {
    let path = shadow_file(active);
    let mut shadow = element("shadow", &[("instance", active)]);
    let mut result = Ok(());
    match command {
        "which" => out!("{active}"),
        "file" => {
            out!("{}", path.display());
            shadow.set("file", &path.to_string_lossy());
        }
        "display" => {
            let text = read_shadow(&path, active)?.text();
            out!("{}", text.trim_end());
            shadow.children.push(text_element("content", &text));
        }
        "edit" => {
            let editor = std::env::var("EDITOR").unwrap_or_else(|_| "vi".to_owned());
            let result = Command::new(&editor).arg(&path).status();
            if !result.is_ok_and(|status| status.success()) {
                return Err(Failure::new(EXIT_ERROR, format!("crm_shadow: {editor} failed")));
            }
        }
        _ => {
            let cluster = load_document(&mut CibSource::open_ignoring_shadow()?)?;
            if let Some(diff) =
                create_patch(&cluster, &read_shadow(&path, active)?, VersionInfo::Include)
            {
                out!("{}", diff.text().trim_end());
                shadow.children.push(text_element("xml-patchset", &diff.text()));
                result = Err(Failure::silent(EXIT_ERROR));
            }
        }
    }
    push_element(shadow);
    result
}

fn run_on_named_shadow(command: &str, name: &str, args: &Args) -> ToolResult {
    if name.is_empty() || name.contains('/') {
        let message = format!("crm_shadow: '{name}' is not a valid name for a shadow copy");
        return Err(Failure::new(EXIT_USAGE, message));
    }
    let (path, force) = (shadow_file(name), args.has("force"));
    match command {
        "create" | "create-empty" => {
            if path.exists() && !force {
                let message = format!(
                    "A shadow instance '{name}' already exists.\n  To prevent accidental \
                     destruction of the cluster, the --force flag is required in order to proceed."
                );
                return Err(Failure::new(EXIT_CANNOT_CREATE, message));
            }
            let text = if command == "create" {
                live_cib_xml()?
            } else {
                empty_cib(args.value("validate-with"))?
            };
            create_shadow(name, &text, args)
        }
        "reset" => {
            read_shadow(&path, name)?;
            create_shadow(name, &live_cib_xml()?, args)
        }
        "switch" => {
            read_shadow(&path, name)?;
            enter_shadow_shell(name, args, "To switch to the named shadow instance")
        }
        _ if !force => {
            let message = "The supplied command is considered dangerous.  To prevent accidental \
                         destruction of the cluster, the --force flag is required in order to \
                         proceed.";
            Err(Failure::new(EXIT_USAGE, message))
        }
        "commit" => {
            commit_shadow(name)?;
            print_unset_reminder(name);
            Ok(())
        }
        _ => {
            for path in [path, base_cib_path(name)] {
                let removed = std::fs::remove_file(&path);
                removed.or_else(|error| match error.kind() {
                    std::io::ErrorKind::NotFound => Ok(()),
                    _ => Err(Failure::new(EXIT_ERROR, format!("{}: {error}", path.display()))),
                })?;
            }
            print_unset_reminder(name);
            Ok(())
        }
    }
}

/// The cluster's current CIB as XML, ignoring any active shadow CIB.
fn live_cib_xml() -> Result<String, Failure> {
    Ok(load_document(&mut CibSource::open_ignoring_shadow()?)?.text())
}

/// The path of the CIB that a shadow was copied from. A commit diffs against it to keep concurrent changes.
fn base_cib_path(name: &str) -> PathBuf {
    shadow_file(name).with_file_name(format!(".origin.{name}"))
}

fn read_shadow(path: &PathBuf, name: &str) -> Result<Element, Failure> {
    let text = rota_client::host::input::read_xml(path).map_err(|error| {
        let reason = error.to_string();
        let reason = reason.split(" (os error").next().unwrap_or_default();
        Failure::new(EXIT_NOT_FOUND, format!("Could not access shadow instance '{name}': {reason}"))
    })?;
    Element::from_xml(&text)
        .map_err(|reason| Failure::new(EXIT_ERROR, format!("{}: {reason}", path.display())))
}

fn create_shadow(name: &str, text: &str, args: &Args) -> ToolResult {
    for path in [shadow_file(name), base_cib_path(name)] {
        write_shadow(&path, text)?;
    }
    enter_shadow_shell(name, args, "A new shadow instance was created.  To begin using it")
}

fn write_shadow(path: &Path, text: &str) -> ToolResult {
    write_private(path, text.as_bytes())
        .map_err(|error| Failure::new(EXIT_CANNOT_CREATE, format!("{}: {error}", path.display())))
}

/// Starts a shell with `CIB_shadow` set. In batch mode or without a terminal, prints instructions instead.
fn enter_shadow_shell(name: &str, args: &Args, title: &str) -> ToolResult {
    out!("Setting up shadow instance");
    if args.has("batch") || args.wants_xml() || !std::io::stdin().is_terminal() {
        out!("{title} paste the following into your shell:");
        out!("  CIB_shadow={name} ; export CIB_shadow");
        push_element(text_element("instruction", &format!("export CIB_shadow={name}")));
        return Ok(());
    }
    out!("Type Ctrl-D to exit the crm_shadow shell");
    let shell = std::env::var("SHELL").unwrap_or_else(|_| "/bin/sh".to_owned());
    let result = Command::new(&shell).env("CIB_shadow", name).status();
    result.map(|_| ()).map_err(|error| Failure::new(EXIT_ERROR, format!("{shell}: {error}")))
}

fn print_unset_reminder(name: &str) {
    if active_shadow_name().as_deref() == Some(name) {
        out!(
            "Please remember to unset the CIB_shadow variable by pasting the following into your shell:"
        );
        out!("  unset CIB_shadow");
    }
}

/// Applies the shadow CIB's changes to the cluster's current configuration.
fn commit_shadow(name: &str) -> ToolResult {
    let copy = read_shadow(&shadow_file(name), name)?;
    let mut cluster = CibSource::open_ignoring_shadow()?;
    let old = load_document(&mut cluster)?;
    let mut new = old.clone();
    let without_status = |mut cib: Element| {
        cib.children.retain(|part| part.name != "status");
        cib
    };
    if let Some(changes) = create_patch(
        &without_status(read_shadow(&base_cib_path(name), name)?),
        &without_status(copy.clone()),
        VersionInfo::Omit,
    ) {
        apply(&mut new, &changes).map_err(|refused| {
            let message = format!(
                "Could not commit shadow instance '{name}' to the CIB: the cluster has changed since it was created \
                 ({refused}). Start again with 'crm_shadow --reset {name}'"
            );
            Failure::new(EXIT_OLD, message)
        })?;
    }
    if new != old {
        commit(&mut cluster, "replace", &old, new)?;
    }
    // Update the base CIB, so that the next commit does not apply the same changes again.
    write_shadow(&base_cib_path(name), &copy.text())
}
