//! SIGTERM and SIGINT shut the node down gracefully, as `rota cluster stop` does. SIGHUP
//! re-executes the daemon.

use std::fs::File;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use nix::sys::signal::{SigSet, Signal as Number, raise};
use rota_engine::ClientRequest;
use rota_membership_net::Handle;
use rota_monitoring::LogObserver;
use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::file_queue::FileQueue;
use crate::inputs::InputSender;
use crate::lifecycle::reload::{HAD_QUORUM_ENV, ReloadCoordinator};
use rota_host::systemd;

/// How long resources may take to move away. `rota cluster stop` waits as long.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(20 * 60);

/// How long to wait for the peers to learn of a reload: a few heartbeat intervals.
const ANNOUNCE_TIME: Duration = Duration::from_millis(150);

/// Signals within this time count as one: the supervisor forwards a signal that may have reached
/// both processes.
const DEBOUNCE: Duration = Duration::from_secs(1);

/// The time limit for `rotad check`.
const CHECK_TIMEOUT: Duration = Duration::from_secs(5);

/// A file in the run directory with one byte for each termination signal received.
const PENDING_SIGNALS_FILE: &str = "asked-to-end";

/// Marks a re-executed daemon. The value is its pid, because children inherit the variable.
const SUCCESSOR_ENV: &str = "ROTA_SUCCESSOR";

/// Queues signals until [`handle`] is called.
pub struct Signals {
    terminate: Signal,
    interrupt: Signal,
    hangup: Signal,
    /// Coordinates the reload that SIGHUP triggers.
    pub reload: ReloadCoordinator,
}

/// The running components that signals act on.
pub struct DaemonHandles {
    /// The event loop's input queue.
    pub inputs: InputSender,
    /// Announces a reload to the peers.
    pub heartbeat: Weak<Handle>,
    /// The recorder of the event history, which is flushed before a reload.
    pub observer: Weak<LogObserver>,
    /// The file write queue, which is flushed before a reload.
    pub files: FileQueue,
}

impl DaemonHandles {
    fn announce_reload(&self, is_reloading: bool) {
        // Ignore errors: if the heartbeat thread has exited, the daemon exits anyway.
        let _ = self.heartbeat.upgrade().map(|heartbeat| heartbeat.announce_reexec(is_reloading));
    }
}

/// Blocks signals until [`install_handlers`], so that an early one cannot kill a daemon whose resources are
/// running.
pub fn block_signals() {
    let _ = handled_signals().thread_block();
}

/// Installs the handlers and unblocks the signals. Call it before starting threads, which inherit
/// the signal mask.
pub fn install_handlers(run_dir: &Path) -> Result<Signals> {
    // A temporary runtime suffices: Tokio's signal listeners also work in a runtime created later.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build();
    let runtime = runtime.context("could not install signal handlers")?;
    let _guard = runtime.enter();
    let subscribe = |kind| signal(kind).context("could not install signal handlers");
    let signals = Signals {
        terminate: subscribe(SignalKind::terminate())?,
        interrupt: subscribe(SignalKind::interrupt())?,
        hangup: subscribe(SignalKind::hangup())?,
        reload: ReloadCoordinator::new(run_dir, is_successor()),
    };
    // A full /run must not prevent a restart.
    if let Err(error) = preserve_pending_signals(&run_dir.join(PENDING_SIGNALS_FILE)) {
        tracing::warn!(%error, "could not set up signal handling for reloads; a SIGTERM that arrives while rotad reloads may be lost");
    }
    handled_signals().thread_unblock().context("could not unblock signals")?;
    Ok(signals)
}

/// Re-raises a termination signal that arrived unhandled before a reload. The signal handler itself records signals in
/// `file`, because any thread can receive one right up to `exec`.
fn preserve_pending_signals(file: &Path) -> std::io::Result<()> {
    if is_successor() && file.metadata().is_ok_and(|file| file.len() > 0) {
        raise(Number::SIGTERM)?;
    }
    let file = File::create(file)?;
    for signal in [Number::SIGTERM, Number::SIGINT] {
        signal_hook::low_level::pipe::register(signal as i32, file.try_clone()?)?;
    }
    Ok(())
}

fn is_successor() -> bool {
    std::env::var(SUCCESSOR_ENV) == Ok(std::process::id().to_string())
}

fn handled_signals() -> SigSet {
    SigSet::from_iter([Number::SIGTERM, Number::SIGINT, Number::SIGHUP])
}

/// Acts on signals. A second termination signal exits immediately.
pub fn handle(signals: Signals, daemon: DaemonHandles) {
    let Signals { mut terminate, mut interrupt, mut hangup, mut reload } = signals;
    let is_stopping = Arc::new(AtomicBool::new(false));
    let (inputs, will_leave) = (daemon.inputs.clone(), Arc::clone(&is_stopping));
    tokio::spawn(async move {
        reload.start_serving(&daemon.inputs).await;
        while hangup.recv().await.is_some() {
            reload.report_refusal(&re_execute(&daemon, &will_leave, &reload).await);
        }
    });
    tokio::spawn(async move {
        let mut next = async || {
            tokio::select! { _ = terminate.recv() => {}, _ = interrupt.recv() => {} }
        };
        next().await;
        is_stopping.store(true, Ordering::SeqCst);
        let first_at = Instant::now();
        systemd::notify_stopping();
        tracing::info!(
            "shutting down: waiting for the resources to move away. A second signal makes rotad exit immediately, \
             and the node may then be fenced"
        );
        let second_signal = async {
            next().await;
            while first_at.elapsed() < DEBOUNCE {
                next().await;
            }
        };
        let leave = async {
            if let Some(Err(reason)) = inputs.submit(ClientRequest::Leave).await {
                tracing::error!("could not shut down: {reason}");
            }
            // Wait forever: the event loop ends the process once the node has left the cluster.
            std::future::pending::<()>().await;
        };
        tokio::select! {
            () = leave => {}
            () = second_signal => tracing::warn!("second signal received; exiting while resources may be running"),
            () = tokio::time::sleep(SHUTDOWN_TIMEOUT) => {
                tracing::error!("shutdown timed out; exiting while resources may be running");
            }
        }
        rota_host::logging::flush();
        std::process::exit(1);
    });
}

/// Replaces this daemon with the program on disk. Returns only if that is refused or fails, with the reason.
async fn re_execute(
    daemon: &DaemonHandles,
    is_stopping: &AtomicBool,
    reload: &ReloadCoordinator,
) -> String {
    // Refuse a reload during shutdown: the new daemon would not know that the node is leaving.
    const LEAVING: &str = "this node is shutting down";
    let inputs = &daemon.inputs;
    let state =
        inputs.query(|node| (node.state().feature_level, node.is_quorate(), node.is_leaving()));
    let Some((level, has_quorum, false)) = state.await else { return LEAVING.to_owned() };
    // A new binary that cannot start, or cannot read the Raft log, would get this node fenced.
    if let Err(reason) = check_successor(level).await {
        return format!("the installed rotad binary cannot take over: {reason}");
    }
    let _paused = match reload.pause_writes(has_quorum).await {
        Ok(paused) => paused,
        Err(error) => return error.to_string(),
    };
    if let Err(error) =
        super::reload::save_state(inputs, &daemon.observer, daemon.files.clone()).await
    {
        return error.to_string();
    }
    tracing::info!("re-executing rotad; resources keep running");
    let state = inputs.query(|node| (node.is_leaving(), node.state().feature_level));
    let (is_leaving, level_now) = state.await.unwrap_or((true, level));
    let extra_time = inputs.query(|node| node.timers().grace()).await.unwrap_or_default();
    daemon.announce_reload(true);
    tokio::time::sleep(ANNOUNCE_TIME).await;
    let reason = if is_leaving || is_stopping.load(Ordering::SeqCst) {
        LEAVING.to_owned()
    } else if level_now > level
        && let Err(reason) = check_successor(level_now).await
    {
        format!("the installed rotad binary cannot take over: {reason}")
    } else {
        format!(
            "could not execute the installed rotad binary: {}",
            exec_successor(has_quorum, extra_time)
        )
    };
    daemon.announce_reload(false);
    reason
}

/// Why the installed binary cannot take over.
#[derive(Debug, thiserror::Error)]
enum SuccessorError {
    #[error("{output}")]
    CheckFailed { output: String },
    #[error(transparent)]
    Spawn(#[from] std::io::Error),
    #[error("'rotad check' timed out after {} s", CHECK_TIMEOUT.as_secs())]
    TimedOut,
}

/// Runs `rotad check` with the binary on disk.
async fn check_successor(level: u32) -> Result<(), SuccessorError> {
    // A daemon that is still importing its store shows the level of that store.
    let level = level.max(rota_engine::level::FLOOR);
    let mut check = {
        let mut args = std::env::args_os();
        let mut check = tokio::process::Command::new(args.next().unwrap_or_default());
        check.args(args).args(["check", "--understands", &level.to_string()]);
        check.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
        check
    };
    // Starting a program waits for its disk, which the thread that carries the peer messages must not do.
    let run = async {
        tokio::task::spawn_blocking(move || check.spawn()).await??.wait_with_output().await
    };
    match tokio::time::timeout(CHECK_TIMEOUT, run).await {
        Ok(Ok(done)) if done.status.success() => Ok(()),
        Ok(Ok(done)) => {
            let output = [done.stdout, done.stderr].concat();
            Err(SuccessorError::CheckFailed {
                output: String::from_utf8_lossy(&output).trim().to_owned(),
            })
        }
        Ok(Err(error)) => Err(error.into()),
        Err(_) => Err(SuccessorError::TimedOut),
    }
}

/// Executes the binary on disk, which adopts the running resources. Returns only on failure.
fn exec_successor(has_quorum: bool, extra_time: Duration) -> std::io::Error {
    let mut args = std::env::args_os();
    // Use argv[0], because after an upgrade /proc/self/exe still refers to the old binary.
    let program = args.next().unwrap_or_default();
    // Block signals across `exec`; the new daemon inherits the mask and any pending signals.
    block_signals();
    rota_host::logging::flush();
    systemd::extend_watchdog(extra_time);
    let mut successor = std::process::Command::new(program);
    successor.env(HAD_QUORUM_ENV, if has_quorum { "1" } else { "0" });
    let error = successor.args(args).env(SUCCESSOR_ENV, std::process::id().to_string()).exec();
    systemd::reset_watchdog_timeout(extra_time);
    let _ = handled_signals().thread_unblock();
    error
}
