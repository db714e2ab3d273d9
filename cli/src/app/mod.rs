//! The entry point: collects all commands, parses the command line and dispatches.

pub mod completion;
pub mod help;

use std::process::ExitCode;

use crate::args::{self, Arguments, Command, Syntax};
use crate::commands::{self, pcs};
use crate::compat::{self, Tool};
use crate::edit::{self, Request};
use crate::emulated::PCS;
use crate::error::{Error, UserError};
use crate::{host, output, report, sandbox, transaction, tui};

/// The commands in which `password=-` and `password_file=PATH` read a password.
const READ_PASSWORDS: [&str; 4] =
    ["stonith create", "stonith update", "resource create", "resource update"];

/// What a command line asks for.
pub enum Invocation {
    /// This help text.
    Help(String),
    /// A query or edit of the CIB.
    Edit(Request),
    /// Any other command.
    Command(&'static Command, Arguments),
}

fn commands() -> impl Iterator<Item = &'static Command> {
    let others = [
        report::COMMANDS,
        tui::COMMANDS,
        sandbox::COMMANDS,
        compat::COMMANDS,
        completion::COMMANDS,
        help::COMMANDS,
    ];
    commands::ALL.iter().copied().chain(others).flatten()
}

/// The syntax of every command.
pub fn syntaxes() -> Vec<&'static Syntax> {
    edit::verbs()
        .map(|verb| &verb.syntax)
        .chain(commands().map(|command| &command.syntax))
        .collect()
}

/// Parses the arguments of `rota`.
pub fn parse(args: &[String]) -> Result<Invocation, UserError> {
    let syntaxes = syntaxes();
    if let Some(topic) = args::help_topic(&syntaxes, args) {
        return help::render(&topic).map(Invocation::Help);
    }
    let (index, arguments) = args::parse(&syntaxes, args)?;
    Ok(match edit::verbs().nth(index) {
        Some(verb) => Invocation::Edit(Request { verb, arguments }),
        None => Invocation::Command(
            Vec::from_iter(commands())[index - edit::verbs().count()],
            arguments,
        ),
    })
}

/// Runs the program under the name that it was called by.
pub fn main() -> ExitCode {
    let check_output = |code| match output::write_error() {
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
    if let Some(code) = completion::answer(args) {
        return Ok(code);
    }
    match args.first().map(String::as_str) {
        Some("--version") if name == PCS => pcs::version(args.iter().any(|arg| arg == "--full")),
        Some("--version" | "-V") => out!("rota {}", rota_version::current()),
        Some(word) if Tool::by_name(word).is_some() => {
            return Err(Error::Usage(format!("write: rota compat {}", args.join(" "))));
        }
        _ => return dispatch(parse(args)?, name == PCS),
    }
    Ok(ExitCode::SUCCESS)
}

fn dispatch(invocation: Invocation, is_pcs: bool) -> Result<ExitCode, Error> {
    let prepare = |arguments: &mut Arguments| {
        arguments.is_pcs = is_pcs;
        if let Some(path) = arguments.directory.take() {
            host::choose_directory(path);
        }
        if let Some(timeout) = arguments.request_timeout {
            commands::cluster::remote::answer_within(timeout);
        }
    };
    match invocation {
        Invocation::Help(text) => {
            output::say(&text);
            Ok(ExitCode::SUCCESS)
        }
        Invocation::Edit(mut request) => {
            prepare(&mut request.arguments);
            if READ_PASSWORDS.contains(&request.verb.syntax.name) {
                host::secrets::take_in(&mut request.arguments.tail)?;
            }
            pcs::resources(&request).unwrap_or_else(|| transaction::run(&request))
        }
        Invocation::Command(command, mut arguments) => {
            prepare(&mut arguments);
            command.run(&arguments.words())
        }
    }
}
