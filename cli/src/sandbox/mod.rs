//! `rota sandbox`: a live cluster of three hosts on this machine, without root.
//!
//! Three real daemons, each below its supervisor, are three "hosts": whatever a host runs carries
//! the host's [mark](processes::MARK) in its environment, so that cutting its power means killing
//! all that bears the mark and erasing its run directory. Each host has a simulated BMC that does
//! just that, and two cables: relays between the address that the others know and the one that
//! the host listens on ([`wires`]). Everything is on 127.0.0.0/8 and in one directory.

mod agents;
mod down;
mod faults;
mod place;
mod power;
mod processes;
mod service;
mod show;
mod story;
mod up;
mod wires;

use std::process::Command;

use crate::args;
use crate::error::Error;
use place::{Crew, Host, Place};

/// The commands of this module.
pub const COMMANDS: &[args::Command] = &[args::Command::new(
    "sandbox",
    "[up] [--hosts HOSTS] [--remotes COUNT]\nstatus | watch | down\n\
     kill | freeze | thaw | cut | mend | crash HOST\nexec HOST COMMAND…",
    concat!("Run a three-node test cluster on this machine\n\n", include_str!("help.txt")),
    |words| run(words.owned()),
)
.raw()];

/// The help text, which the `sandbox` script also shows before anything is built.
const HELP: &str = include_str!("help.txt");

/// Runs `rota sandbox ARGS`.
///
/// # Errors
/// When the command fails.
pub fn run(args: &[String]) -> Result<(), Error> {
    let words: Vec<&str> = args.iter().map(String::as_str).collect();
    match words.as_slice() {
        [] | ["up"] => up::up((Crew::Three, 0)),
        ["up", rest @ ..] | rest
            if rest.first().is_some_and(|word| {
                word.starts_with("--hosts") || word.starts_with("--remotes")
            }) =>
        {
            up::up(Crew::named(rest)?)
        }

        ["status"] => show::status(&Place::existing()?),
        ["watch"] => story::watch(&Place::existing()?),
        ["kill", host] => faults::kill(&Place::existing()?, Place::existing()?.host(host)?),
        ["freeze", host] => faults::freeze(&Place::existing()?, Place::existing()?.host(host)?),
        ["thaw", host] => faults::thaw(&Place::existing()?, Place::existing()?.host(host)?),
        ["cut", what, rest @ ..] => faults::cut(&Place::existing()?, what, rest),
        ["mend", rest @ ..] => faults::mend(&Place::existing()?, rest),
        ["crash", host] => faults::crash(&Place::existing()?, Place::existing()?.host(host)?),
        ["fail", service] => faults::fail(&Place::existing()?, service),
        ["log", rest @ ..] => show::log(&Place::existing()?, rest),
        ["down"] => down::down(),
        ["exec", host, ..] => {
            exec(&Place::existing()?, Place::existing()?.host(host)?, args.get(2..).unwrap_or(&[]))
        }
        // Internal commands.
        ["power", host, words @ ..] => {
            power::command(&Place::existing()?, Place::existing()?.host(host)?, words)
        }
        ["boot", host] => power::boot(&Place::existing()?, Place::existing()?.host(host)?),
        ["wires"] => wires::run(&Place::existing()?),
        ["serve", rest @ ..] => service::run(rest),
        _ => Err(Error::Usage(format!("there is no 'rota sandbox {}'\n\n{HELP}", args.join(" ")))),
    }
}

/// Replaces this process with `rota ARGS` in a host's environment.
fn exec(place: &Place, host: Host, args: &[String]) -> Result<(), Error> {
    use std::os::unix::process::CommandExt;
    // Accept a leading `rota`, as with ssh.
    let args = if args.first().is_some_and(|word| word == "rota") { &args[1..] } else { args };
    let me = place::own_program()?;
    let error = Command::new(&me)
        .args(args)
        .env(processes::MARK, place.host_dir(host))
        .env("ROTA_SOCKET", place.socket(host))
        .env("ROTA_CONFIG", place.host_dir(host))
        .env(crate::commands::cluster::remote::VARIABLE, format!("{} sandbox exec", me.display()))
        .exec();
    Err(Error::File(format!("could not run rota: {error}")))
}
