//! `rota-remoted`: runs resources on a host that is not a cluster member.
//!
//! [`rota_execution::executor::remote::RemoteNode`] makes all decisions. The daemon holds no Raft log, no CIB and
//! no cluster key.

mod daemon;
mod identity;
mod join;
mod link;
mod network_check;
mod relay;
mod session;
mod settings;
mod supervisor;

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Result;
use clap::{Parser, Subcommand};
use rota_host::agents::KEEPER_ARG;
use rota_host::bundle_replica::NAME_VARIABLE;

use crate::settings::Settings;

/// The daemon of a remote or guest node of a Rota cluster.
#[derive(Parser)]
#[command(name = "rota-remoted", version = rota_system::version::current())]
struct Args {
    /// Directory of this host's files.
    #[arg(long, default_value = settings::CONFIG_DIR, global = true)]
    config: PathBuf,
    #[command(subcommand)]
    mode: Option<Mode>,
}

#[derive(Subcommand)]
enum Mode {
    /// Join the cluster that issued a token ('rota cluster node add-remote').
    Join {
        /// The token; '-' reads it from standard input.
        token: String,
        /// Replace this host's earlier membership.
        #[arg(long)]
        force: bool,
        /// Do not enable and start the systemd unit.
        #[arg(long)]
        no_start: bool,
    },
    /// Run the daemon under a supervisor that restarts it, for hosts without systemd.
    Supervise,
    /// Check that the daemon could start with this host's files.
    Check,
    /// Run the daemon, also as the supervisor's child in a container.
    #[command(hide = true)]
    Run,
}

/// Runs the program.
pub fn main() -> ExitCode {
    let mut args = std::env::args_os();
    if args.nth(1).is_some_and(|arg| arg == KEEPER_ARG) {
        return ExitCode::from(rota_runner::keeper::main(args));
    }
    run(Args::parse()).unwrap_or_else(|error| {
        eprintln!("rota-remoted: {error:#}");
        ExitCode::FAILURE
    })
}

fn run(Args { config, mode }: Args) -> Result<ExitCode> {
    let replica = std::env::var(NAME_VARIABLE).ok();
    let settings = Settings::read(&config, replica.is_some())?;
    match mode {
        Some(Mode::Join { token, force, no_start }) => {
            join::run(&settings, &token, join::JoinOptions { force, no_start })
        }
        Some(Mode::Check) => identity::Identity::read(&config).map(|_| ExitCode::SUCCESS),
        Some(Mode::Supervise) => supervisor::run(&settings),
        // The first process of a container has to reap the orphans of its services.
        None if replica.is_some() => supervisor::run(&settings),
        None | Some(Mode::Run) => daemon::run(&settings, replica),
    }
}
