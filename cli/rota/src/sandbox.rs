//! `rota sandbox`: a live cluster of three hosts on this machine, without root.
//!
//! Each "host" is a real daemon under its supervisor. All of a host's processes inherit its [marker
//! variable](processes::HOST_MARKER_VAR), so a power cut kills every process with that marker and erases the run
//! directory. Each host has a simulated BMC that cuts its power in this way, and two links: relays from its advertised
//! addresses to the addresses that it binds ([`relay`]). Everything uses 127.0.0.0/8 and one directory.

mod agents;
mod down;
mod faults;
mod layout;
mod power;
mod processes;
mod recovery_observer;
mod relay;
mod service;
mod show;
mod up;

use std::process::Command;

use rota_client::command;
use rota_edit::error::Error;

use layout::{Host, MemberRoles, Sandbox};

/// The commands of this module.
pub const COMMANDS: &[command::Command] = &[command::Command::new(
    "sandbox",
    "[up] [--hosts HOSTS] [--remotes COUNT]\nstatus | watch | down\n\
     kill | freeze | thaw | cut | mend | crash HOST\nexec HOST COMMAND…",
    concat!("Run a three-node test cluster on this machine\n\n", include_str!("sandbox/help.txt")),
    |args| run(args.positional_strings()),
)
.with_raw_args()];

/// The help text, which the `sandbox` script also shows before anything is built.
const HELP: &str = include_str!("sandbox/help.txt");

/// Runs `rota sandbox ARGS`.
///
/// # Errors
/// When the command fails.
pub fn run(args: &[String]) -> Result<(), Error> {
    let parts: Vec<&str> = args.iter().map(String::as_str).collect();
    match parts.as_slice() {
        [] | ["up"] => up::start_sandbox((MemberRoles::ThreeFullNodes, 0)),
        ["up", rest @ ..] | rest
            if rest.first().is_some_and(|word| {
                word.starts_with("--hosts") || word.starts_with("--remotes")
            }) =>
        {
            up::start_sandbox(MemberRoles::from_args(rest)?)
        }

        ["status"] => show::print_status(&Sandbox::open()?),
        ["watch"] => recovery_observer::watch(&Sandbox::open()?),
        ["kill", host] => faults::cut_power(&Sandbox::open()?, Sandbox::open()?.host(host)?),
        ["freeze", host] => faults::freeze(&Sandbox::open()?, Sandbox::open()?.host(host)?),
        ["thaw", host] => faults::thaw(&Sandbox::open()?, Sandbox::open()?.host(host)?),
        ["cut", target, rest @ ..] => faults::cut_links(&Sandbox::open()?, target, rest),
        ["mend", rest @ ..] => faults::restore_links(&Sandbox::open()?, rest),
        ["crash", host] => faults::crash_daemon(&Sandbox::open()?, Sandbox::open()?.host(host)?),
        ["fail", service] => faults::kill_service(&Sandbox::open()?, service),
        ["log", rest @ ..] => show::print_logs(&Sandbox::open()?, rest),
        ["down"] => down::destroy_sandbox(),
        ["exec", host, ..] => exec_on_host(
            &Sandbox::open()?,
            Sandbox::open()?.host(host)?,
            args.get(2..).unwrap_or(&[]),
        ),
        // Internal commands.
        ["power", host, parts @ ..] => {
            power::run_power_command(&Sandbox::open()?, Sandbox::open()?.host(host)?, parts)
        }
        ["boot", host] => power::boot(&Sandbox::open()?, Sandbox::open()?.host(host)?),
        ["wires"] => relay::run(&Sandbox::open()?),
        ["serve", rest @ ..] => service::run(rest),
        _ => Err(Error::Usage(format!("there is no 'rota sandbox {}'\n\n{HELP}", args.join(" ")))),
    }
}

/// Replaces this process with `rota ARGS` in a host's environment.
fn exec_on_host(sandbox: &Sandbox, host: Host, args: &[String]) -> Result<(), Error> {
    use std::os::unix::process::CommandExt;
    // Accept a leading `rota`, as with ssh.
    let args = if args.first().is_some_and(|word| word == "rota") { &args[1..] } else { args };
    let exe = layout::current_executable()?;
    let (program, args) = match args {
        // Like ssh, pass a command line to the shell.
        [line] if line.contains(' ') => ("sh".into(), vec!["-c", line]),
        words => (exe.clone(), words.iter().map(String::as_str).collect()),
    };
    let error = Command::new(program)
        .args(args)
        .env(processes::HOST_MARKER_VAR, sandbox.host_dir(host))
        .env("ROTA_SOCKET", sandbox.socket_path(host))
        .env("ROTA_CONFIG", sandbox.host_dir(host))
        .env(crate::commands::cluster::ssh::RSH_ENV_VAR, format!("{} sandbox exec", exe.display()))
        .exec();
    Err(Error::File(format!("could not run rota: {error}")))
}
