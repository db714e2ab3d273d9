//! The entry point: collects all commands, parses the command line and dispatches.

pub mod completion;
pub mod help;

use std::path::Path;
use std::process::ExitCode;

use rota_client::client::command_record;
use rota_client::command::Command;
use rota_client::emulated_versions::PCS_PROGRAM;
use rota_client::out;
use rota_client::{host, output, transaction};
use rota_crm_tools::Tool;
use rota_edit::EditRequest;
use rota_edit::args::{self, Arguments, ParseStyle, Syntax};
use rota_edit::error::{Error, UserError, codes};

use crate::commands::{self, pcs_output};
use crate::{sandbox, tui};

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
        tui::COMMANDS,
        sandbox::COMMANDS,
        rota_crm_tools::COMMANDS,
        completion::COMMANDS,
        help::COMMANDS,
    ];
    commands::COMMAND_GROUPS.iter().copied().chain(others).flatten()
}

/// The syntax of every command.
pub fn syntaxes() -> Vec<&'static Syntax> {
    rota_edit::cib_commands()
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
    Ok(match rota_edit::cib_commands().nth(index) {
        Some(verb) => Invocation::Edit(EditRequest { verb, arguments }),
        None => Invocation::Command(
            Vec::from_iter(all_commands())[index - rota_edit::cib_commands().count()],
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
    let mut message = String::new();
    let code = run().and_then(check_output).unwrap_or_else(|error| {
        let args: Vec<_> = std::env::args_os().collect();
        if let Some(code) = commands::health::report_plugin_error(&args, &error) {
            return code;
        }
        let code = error.code();
        message = error.to_string();
        eprintln!("rota: [{}] {error}", code.name);
        let is_pcs = args.first().is_some_and(|path| Path::new(&path).ends_with(PCS_PROGRAM));
        // pcs has no separate exit code for usage errors.
        if is_pcs && code.exit == codes::USAGE.exit {
            ExitCode::FAILURE
        } else {
            ExitCode::from(code.exit)
        }
    });
    command_record::end(code, message);
    code
}

fn run() -> Result<ExitCode, Error> {
    let args = std::env::args_os().enumerate().map(|(at, arg)| {
        arg.into_string().map_err(|_| Error::Usage(format!("argument {at} is not valid UTF-8")))
    });
    let args = args.collect::<Result<Vec<_>, _>>()?;
    let (path, args) = args.split_first().map_or(("", &[][..]), |(path, args)| (path, args));
    let name = path.rsplit('/').next().unwrap_or_default();
    match args {
        [compat, tool, args @ ..] if compat == "compat" => command_record::begin(tool, args),
        _ if name == PCS_PROGRAM || Tool::by_name(name).is_some() => {
            command_record::begin(name, args)
        }
        _ => command_record::begin("rota", args),
    }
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
        Some("--version" | "-V") => out!("rota {}", rota_system::version::current()),
        Some(word) if Tool::by_name(word).is_some() => {
            return Err(Error::Usage(format!("write: rota compat {}", args.join(" "))));
        }
        _ => {
            let invocation = parse(args)?;
            warn_of_ineffective_flags(&invocation, args);
            return dispatch(invocation, name == PCS_PROGRAM);
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn warn_of_ineffective_flags(invocation: &Invocation, args: &[String]) {
    let ignored = match invocation {
        Invocation::Command(command, _) if command.syntax.style != ParseStyle::Raw => {
            command.syntax.implied
        }
        // The implied flags of an edit ask for what it does anyway.
        Invocation::Edit(_) => &[],
        Invocation::Command(..) | Invocation::Help(_) => return,
    };
    for flag in args.iter().map(String::as_str).take_while(|arg| *arg != "--") {
        if flag == "--debug" || ignored.contains(&flag) {
            eprintln!("warning: {flag} has no effect in Rota");
        }
    }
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
            if let Some(path) = request.arguments.file.as_deref().filter(|_| is_pcs) {
                transaction::CibFile::create_if_missing(path)?;
            }
            pcs_output::run_resource_status(&request).unwrap_or_else(|| transaction::run(&request))
        }
        Invocation::Command(command, mut arguments) => {
            prepare(&mut arguments);
            command.run(&arguments.view())
        }
    }
}
