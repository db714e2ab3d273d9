//! The entry point: collects all commands, parses the command line and dispatches.

pub mod completion;
pub mod help;

use std::process::ExitCode;

use crate::args::{self, Arguments, Command, Syntax};
use crate::commands::{self, pcs_output};
use crate::crm_tools::{self, Tool};
use crate::edit::{self, EditRequest};
use crate::emulated_versions::PCS_PROGRAM;
use crate::error::{Error, UserError};
use crate::{host, output, report, sandbox, transaction, tui};

/// The commands in which `password=-` and `password_file=PATH` read a password.
const PASSWORD_COMMANDS: [&str; 4] =
    ["stonith create", "stonith update", "resource create", "resource update"];

/// What a command line asks for.
pub enum Invocation {
    /// A request for help, with the rendered text to print.
    Help(String),
    /// A query or edit of the CIB.
    Edit(EditRequest),
    /// A command that does its own input and output, with its parsed arguments.
    Command(&'static Command, Arguments),
}

fn all_commands() -> impl Iterator<Item = &'static Command> {
    let others = [
        report::COMMANDS,
        tui::COMMANDS,
        sandbox::COMMANDS,
        crm_tools::COMMANDS,
        completion::COMMANDS,
        help::COMMANDS,
    ];
    commands::COMMAND_GROUPS.iter().copied().chain(others).flatten()
}

/// The syntax of every command.
pub fn syntaxes() -> Vec<&'static Syntax> {
    edit::cib_commands()
        .map(|verb| &verb.syntax)
        .chain(all_commands().map(|command| &command.syntax))
        .collect()
}

/// Parses the arguments of `rota`.
pub fn parse(args: &[String]) -> Result<Invocation, UserError> {
    let syntaxes = syntaxes();
    if let Some(topic) = args::help_topic(&syntaxes, args) {
        return help::render(&topic).map(Invocation::Help);
    }
    let (index, arguments) = args::parse(&syntaxes, args)?;
    Ok(match edit::cib_commands().nth(index) {
        Some(verb) => Invocation::Edit(EditRequest { verb, arguments }),
        None => Invocation::Command(
            Vec::from_iter(all_commands())[index - edit::cib_commands().count()],
            arguments,
        ),
    })
}

/// Runs as `rota`, `pcs` or a Pacemaker tool, depending on the program name in `argv[0]`.
pub fn main() -> ExitCode {
    let check_output = |code| match output::first_write_error() {
        Some(error) => Err(Error::File(format!("could not write to standard output: {error}"))),
        None => Ok(code),
    };
    run().and_then(check_output).unwrap_or_else(|error| {
        let code = error.code();
        eprintln!("rota: [{}] {error}", code.name);
        ExitCode::from(code.exit)
    })
}

fn run() -> Result<ExitCode, Error> {
    let args = std::env::args_os().enumerate().map(|(at, arg)| {
        arg.into_string().map_err(|_| Error::Usage(format!("argument {at} is not valid UTF-8")))
    });
    let args = args.collect::<Result<Vec<_>, _>>()?;
    let (path, args) = args.split_first().map_or(("", &[][..]), |(path, args)| (path, args));
    let name = path.rsplit('/').next().unwrap_or_default();
    if let Some(tool) = Tool::by_name(name) {
        return Ok(tool.run(args));
    }
    if let Some(code) = completion::complete_if_requested(args) {
        return Ok(code);
    }
    match args.first().map(String::as_str) {
        Some("--version") if name == PCS_PROGRAM => {
            pcs_output::print_version(args.iter().any(|arg| arg == "--full"))
        }
        Some("--version" | "-V") => out!("rota {}", rota_version::current()),
        Some(word) if Tool::by_name(word).is_some() => {
            return Err(Error::Usage(format!("write: rota compat {}", args.join(" "))));
        }
        _ => return dispatch(parse(args)?, name == PCS_PROGRAM),
    }
    Ok(ExitCode::SUCCESS)
}

fn dispatch(invocation: Invocation, is_pcs: bool) -> Result<ExitCode, Error> {
    let prepare = |arguments: &mut Arguments| {
        arguments.is_pcs = is_pcs;
        if let Some(path) = arguments.directory.take() {
            host::override_config_dir(path);
        }
        if let Some(timeout) = arguments.request_timeout {
            commands::cluster::ssh::set_connect_timeout(timeout);
        }
    };
    match invocation {
        Invocation::Help(text) => {
            output::print_block(&text);
            Ok(ExitCode::SUCCESS)
        }
        Invocation::Edit(mut request) => {
            prepare(&mut request.arguments);
            if PASSWORD_COMMANDS.contains(&request.verb.syntax.name) {
                host::secrets::resolve_passwords(&mut request.arguments.tail)?;
            }
            pcs_output::run_resource_status(&request).unwrap_or_else(|| transaction::run(&request))
        }
        Invocation::Command(command, mut arguments) => {
            prepare(&mut arguments);
            command.run(&arguments.view())
        }
    }
}
