//! `rotad`: the daemon that runs on every node of a Rota cluster.
//!
//! It reads this host's files, then runs one loop around [`rota_node::Node`] ([`node_loop`]) and
//! the edges of the world around that: heartbeats, peers, the log on disk, agents, fence devices,
//! and the socket for the command line. Nothing here decides anything about the cluster.

mod access;
mod admin;
mod agents;
mod alter;
mod call;
mod clock;
mod common;
mod consistency;
mod devices;
mod document;
mod ears;
mod effects;
mod fenced;
mod gate;
mod gone_on;
mod history;
mod join;
mod keys;
mod life;
mod links;
mod log_file;
mod lookout;
mod machine;
mod matrix;
mod mended;
mod node_loop;
mod older;
mod page;
mod parameters;
mod patience;
mod peers;
mod plan_inputs;
mod planner;
mod reach;
mod recover;
mod relink;
mod reload;
mod reports;
mod roll_call;
mod room;
mod service;
mod settings;
mod signals;
mod socket;
mod start;
mod stores;
mod supervise;
mod timing;
mod tools;
mod trial;
mod warm;
mod watchdog;
mod who;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Parser, Subcommand};
use rota_settings::{Directory, LogLevel};
use tracing_subscriber::EnvFilter;

/// The word that makes this program the keeper of one agent instead (see `rota_runner::keeper`).
const KEEPER: &str = "keep-agent";

/// The daemon of a Rota cluster node.
#[derive(Parser)]
#[command(name = "rotad", version = rota_version::VERSION)]
struct Args {
    /// Directory of this host's files, written by 'rota cluster init' or 'rota cluster join'.
    #[arg(long, default_value = "/etc/rota", global = true)]
    config: PathBuf,
    #[command(subcommand)]
    mode: Option<Mode>,
}

#[derive(Subcommand)]
enum Mode {
    /// Run the daemon below a supervisor that starts it again when it dies (for hosts whose init
    /// system does not do that).
    Supervise,
    /// Read this host's files as at a start, and end: what a running daemon asks its successor first.
    Check {
        /// The level of what the log holds.
        #[arg(long)]
        understands: Option<u32>,
    },
    /// Set this node's diverged store aside, so that its next start copies the DC's state.
    Resync,
    /// Print the CIB held by a store that was set aside.
    ExportStore {
        /// The store's directory.
        store: PathBuf,
    },
    /// Replace the running daemon with the program on disk, and wait until that serves. Services keep running.
    Reload,
    /// Go on alone, when all other hosts are gone for good.
    Recover {
        /// Do it, instead of saying what would be lost.
        #[arg(long)]
        yes: bool,
        /// Also when a daemon answers on another host.
        #[arg(long)]
        force: bool,
    },
}

fn main() -> ExitCode {
    let mut args = std::env::args_os();
    if args.nth(1).is_some_and(|word| word == KEEPER) {
        return ExitCode::from(rota_runner::keeper::main(args));
    }
    // A core would hold keys, and passwords of fence devices. Agents may leave theirs.
    rota_fencing_devices::write_no_core();
    let args = Args::parse();
    // Where the log's disk is full there is nobody to tell that to: the daemon ended for it.
    let log = tracing_subscriber::fmt().log_internal_errors(false);
    let log = log.with_env_filter(log_filter(&args.config)).with_ansi(false);
    let as_json = std::env::var_os("ROTA_LOG_FORMAT").is_some_and(|format| format == "json");
    // The journal of systemd has its own clock.
    match (as_json, service::hears_our_log()) {
        (true, _) => log.json().init(),
        (false, true) => log.without_time().init(),
        (false, false) => log.init(),
    }
    let ended = match args.mode {
        Some(Mode::Supervise) => supervise::run(&args.config),
        Some(Mode::Check { understands }) => start::check(&args.config, understands),
        Some(Mode::Reload) => Ok(reload::command::run(&args.config)),
        Some(Mode::Recover { yes, force }) => {
            for_terminal(recover::run(&args.config, recover::Word { yes, force }))
        }
        Some(Mode::Resync) => for_terminal(stores::resync(&args.config)),
        Some(Mode::ExportStore { store }) => for_terminal(stores::export(&args.config, &store)),
        None => start::run(&args.config),
    };
    match ended {
        Ok(code) => code,
        Err(error) => {
            tracing::error!("{error:#}");
            ExitCode::FAILURE
        }
    }
}

/// Prints an error as `rota` does, for the commands that it runs on an operator's behalf.
fn for_terminal(result: anyhow::Result<ExitCode>) -> anyhow::Result<ExitCode> {
    result.or_else(|error| {
        eprintln!("rota: [refused] {error:#}");
        Ok(ExitCode::FAILURE)
    })
}

/// What goes into the log. The settings come first: a daemon that is reloaded has the environment of its
/// first start.
fn log_filter(config: &Path) -> EnvFilter {
    // Settings that cannot be read are told of when there is a log.
    let set = Directory::at(config).settings().ok().and_then(|settings| settings.log);
    let from = |level: LogLevel| {
        EnvFilter::new(format!("{},h2=error,tonic=warn,hyper=warn", level.as_str()))
    };
    match set {
        Some(level) => from(level),
        None => EnvFilter::try_from_env("ROTA_LOG").unwrap_or_else(|_| from(LogLevel::Info)),
    }
}
