//! `rotad`: the daemon that runs on every node of a Rota cluster.
//!
//! [`rota_engine::Node`] makes all decisions. `event_loop` owns it, and passes its `effects` to
//! the components that do I/O. Each component owns its state, and reaches the node only through
//! `inputs`. `lifecycle` creates and connects them.

mod access;
mod admin;
mod agents;
mod config;
mod device_process;
mod effects;
mod event_loop;
mod exit_codes;
mod fencing;
mod file_queue;
#[cfg(test)]
mod fixtures;
mod inputs;
mod lifecycle;
mod logging;
mod observer;
mod peer;
mod priority;
mod remotes;
mod rpc;
mod scheduler_inputs;
mod scheduler_thread;
mod storage;
mod tie_breaker;
mod warning;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Parser, Subcommand};

use crate::fencing::watchdog::feeder;
use crate::lifecycle::{last_message, reload, start, supervisor};
use crate::storage::{export, recover, store};
use rota_host::agents::KEEPER_ARG;
pub use rota_store::SparseAllocator;

/// The daemon of a Rota cluster node.
#[derive(Parser)]
#[command(name = "rotad", version = rota_system::version::current())]
struct Args {
    /// Directory of this host's files, written by 'rota cluster init' or 'rota cluster join'.
    #[arg(long, default_value = "/etc/rota", global = true)]
    config: PathBuf,
    #[command(subcommand)]
    mode: Option<Mode>,
}

#[derive(Subcommand)]
enum Mode {
    /// Run the daemon under a supervisor that restarts it, for hosts without systemd.
    Supervise,
    /// Check that the daemon could start with this host's files.
    Check {
        /// Also require support for this feature level.
        #[arg(long)]
        understands: Option<u32>,
    },
    /// Set this node's diverged store aside, so that its next start copies the DC's state.
    Resync,
    /// Restore the newest saved configuration after every node has lost its Raft log.
    Restore,
    /// Print the CIB held by a store that was set aside.
    ExportStore {
        /// The store's directory.
        store: PathBuf,
    },
    /// Re-execute the running daemon from the installed binary, and wait until it is ready. Services keep running.
    Reload,
    /// Tell the other nodes that this host's daemon is dead, so that they fence it at once. For a kdump hook.
    LastMessage {
        /// Run as this systemd unit's ExecStopPost=, and send nothing if systemd restarts the daemon.
        #[arg(long, hide = true)]
        unit: Option<String>,
    },
    /// Let a watchdog device reset this host. 'rota stonith watchdog test' runs this after its safety checks.
    #[command(hide = true)]
    TestWatchdog {
        /// The device.
        device: PathBuf,
    },
    /// Continue with this node alone after the other nodes are permanently lost.
    Recover {
        /// Recover, instead of showing what would be lost.
        #[arg(long)]
        yes: bool,
        /// Recover even if rotad answers on another node.
        #[arg(long)]
        force: bool,
    },
}

/// Runs the daemon, or the subcommand that the process's arguments name.
pub fn main() -> ExitCode {
    let mut args = std::env::args_os();
    let first = args.nth(1).unwrap_or_default();
    if first == KEEPER_ARG {
        return ExitCode::from(rota_runner::keeper::main(args));
    }
    // A core dump would contain keys and fence device passwords.
    rota_fencing_devices::disable_core_dumps();
    if first == feeder::NAME {
        return feeder::main();
    }
    if first == tie_breaker::disk::NAME {
        return tie_breaker::disk::main();
    }
    let args = Args::parse();
    logging::init(&args.config);
    let result = match args.mode {
        Some(Mode::Supervise) => supervisor::run(&args.config),
        Some(Mode::Check { understands }) => start::check_startup(&args.config, understands),
        Some(Mode::Reload) => Ok(reload::command::run(&args.config)),
        Some(Mode::Recover { yes: confirmed, force }) => print_cli_error(recover::run(
            &args.config,
            recover::RecoverOptions { confirmed, force },
        )),
        Some(Mode::Restore) => print_cli_error(admin::restore::run(&args.config)),
        Some(Mode::Resync) => print_cli_error(store::resync(&args.config)),
        Some(Mode::ExportStore { store }) => print_cli_error(export::run(&args.config, &store)),
        Some(Mode::LastMessage { unit }) => last_message::run(&args.config, unit.as_deref()),
        Some(Mode::TestWatchdog { device }) => {
            print_cli_error(fencing::watchdog::self_test::run(&device))
        }
        None => start::run(&args.config),
    };
    let code = result.unwrap_or_else(|error| {
        tracing::error!("{error:#}");
        ExitCode::FAILURE
    });
    rota_host::logging::flush();
    code
}

/// Prints an error as `rota` does, for the commands that it runs on an operator's behalf.
fn print_cli_error(result: anyhow::Result<ExitCode>) -> anyhow::Result<ExitCode> {
    result.or_else(|error| {
        eprintln!("rota: [refused] {error:#}");
        Ok(ExitCode::FAILURE)
    })
}
