//! Signals that end the daemon (`systemctl stop`, the host's shutdown, `kill`): it leaves in order, as
//! with 'rota cluster stop'. Gone without a word it would be fenced.

use std::fs::File;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use nix::sys::signal::{SigSet, Signal as Number, raise};
use rota_node::{Ask, Told};
use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::node_loop::Inputs;
use crate::reload::{HAD_QUORUM, Reload};
use crate::service;

/// How long resources may take to move away; as long as 'rota cluster stop' waits.
const LEAVE_PATIENCE: Duration = Duration::from_secs(20 * 60);

/// How long the others may take to hear that this daemon is back soon: a few heartbeats.
const TOLD_WITHIN: Duration = Duration::from_millis(150);

/// Signals within this time are one wish: 'killall' and the end of a session reach the daemon and its
/// supervisor, which hands its own on.
const SAME_WISH: Duration = Duration::from_secs(1);

/// How long the program on disk may take to read this host's files.
const CHECKED_WITHIN: Duration = Duration::from_secs(5);

/// In the run directory: holds a byte for each signal to end that this process has had.
const ASKED_TO_END: &str = "asked-to-end";

/// In the environment of a program that takes another one's place: their process id, since children inherit it.
const IS_SUCCESSOR: &str = "ROTA_SUCCESSOR";

/// Signals that come from now on; what comes before they are obeyed waits.
pub struct Signals {
    terminate: Signal,
    interrupt: Signal,
    hangup: Signal,
    reload: Reload,
}

/// Has signals wait until [`listen`]. A host that reboots right after an upgrade tells a program that has
/// only begun, and services run here already: ended by that it would say no goodbye.
pub fn hold() {
    let _ = ours().thread_block();
}

/// Listens, so that no signal ends a daemon that the others hear already and that has not said goodbye.
/// Call it before there are other threads: they and their children inherit what [`hold`] has done.
///
/// # Errors
/// When signals cannot be listened to.
pub fn listen(run_dir: &Path) -> Result<Signals> {
    // Whoever listens hears through any runtime of the process, also a later one.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build();
    let runtime = runtime.context("listening to signals")?;
    let _guard = runtime.enter();
    let to = |kind| signal(kind).context("listening to signals");
    let signals = Signals {
        terminate: to(SignalKind::terminate())?,
        interrupt: to(SignalKind::interrupt())?,
        hangup: to(SignalKind::hangup())?,
        reload: Reload::new(run_dir, is_successor()),
    };
    // A full /run must not keep the daemon from coming back.
    if let Err(error) = hand_down(&run_dir.join(ASKED_TO_END)) {
        tracing::warn!(%error, "a signal to end that meets an upgrade may be lost");
    }
    ours().thread_unblock().context("letting signals in")?;
    Ok(signals)
}

/// Takes up a signal to end that the program before has had and not obeyed, and notes those to come for the next.
/// Only the thread that puts the successor in place can hold signals back: any other one takes them up to the last
/// moment, and is gone then. So the handler itself writes them down.
fn hand_down(mark: &Path) -> std::io::Result<()> {
    if is_successor() && mark.metadata().is_ok_and(|mark| mark.len() > 0) {
        raise(Number::SIGTERM)?;
    }
    let mark = File::create(mark)?;
    for signal in [Number::SIGTERM, Number::SIGINT] {
        signal_hook::low_level::pipe::register(signal as i32, mark.try_clone()?)?;
    }
    Ok(())
}

fn is_successor() -> bool {
    std::env::var(IS_SUCCESSOR) == Ok(std::process::id().to_string())
}

fn ours() -> SigSet {
    SigSet::from_iter([Number::SIGTERM, Number::SIGINT, Number::SIGHUP])
}

/// Leaves at the first signal, and ends at once at a second one; SIGHUP starts the program anew.
pub fn obey(signals: Signals, inputs: Inputs) {
    let Signals { mut terminate, mut interrupt, mut hangup, mut reload } = signals;
    let leaves = Arc::new(AtomicBool::new(false));
    let (heart, will_leave) = (inputs.clone(), Arc::clone(&leaves));
    tokio::spawn(async move {
        reload.serve(&heart).await;
        while hangup.recv().await.is_some() {
            reload.refuse(&take_over(&heart, &will_leave, &reload).await);
        }
    });
    tokio::spawn(async move {
        let mut next = async || {
            tokio::select! { _ = terminate.recv() => {}, _ = interrupt.recv() => {} }
        };
        next().await;
        leaves.store(true, Ordering::SeqCst);
        let asked_at = Instant::now();
        service::leaving();
        tracing::info!(
            "asked to end: resources move away, then this node leaves. A second signal ends it at \
             once, and the others may fence it"
        );
        let again = async {
            next().await;
            while asked_at.elapsed() < SAME_WISH {
                next().await;
            }
        };
        let leave = async {
            if let Some(Told::Refused(why)) = inputs.ask(Ask::Leave).await {
                tracing::error!("this node cannot leave: {why}");
            }
            // The loop ends the process when the node has left.
            std::future::pending::<()>().await;
        };
        tokio::select! {
            () = leave => {}
            () = again => tracing::warn!("asked again: ending with whatever still runs here"),
            () = tokio::time::sleep(LEAVE_PATIENCE) => {
                tracing::error!("resources did not move away in time; ending with what runs here");
            }
        }
        std::process::exit(1);
    });
}

/// Replaces this daemon with the program on disk. Returns only if that is refused or fails, with the reason.
async fn take_over(inputs: &Inputs, leaves: &AtomicBool, reload: &Reload) -> String {
    // A successor would not know that it was to leave.
    const LEAVING: &str = "this node is shutting down";
    let state = inputs.look(|node, _| (node.state().level(), node.is_quorate(), node.is_leaving()));
    let Some((level, has_quorum, false)) = state.await else { return LEAVING.to_owned() };
    // A successor that cannot start, or cannot read the Raft log, would get this node fenced.
    if let Err(why) = successor_is_fit(level).await {
        return format!("the program on disk cannot take over: {why}");
    }
    let _paused = match reload.pause(has_quorum).await {
        Ok(paused) => paused,
        Err(error) => return error.to_string(),
    };
    crate::reload::save_state(inputs).await;
    tracing::info!("the program on disk takes over; services run on");
    let told = inputs.look(|node, effects| {
        // The heartbeat thread stops only with the process.
        let _ = effects.heart.replaced(true);
        (node.is_leaving(), node.state().level())
    });
    let (is_leaving, level_now) = told.await.unwrap_or((true, level));
    tokio::time::sleep(TOLD_WITHIN).await;
    let why = if is_leaving || leaves.load(Ordering::SeqCst) {
        LEAVING.to_owned()
    } else if level_now > level
        && let Err(why) = successor_is_fit(level_now).await
    {
        format!("the program on disk cannot take over: {why}")
    } else {
        format!("could not execute the program on disk: {}", begin_anew(has_quorum))
    };
    // There is no answer if the daemon is exiting.
    let _ = inputs.look(|_, effects| effects.heart.replaced(false)).await;
    why
}

/// Has the program on disk read the files of this host, and say whether it understands what the log may
/// hold. One from before there was that question refuses it.
async fn successor_is_fit(level: u32) -> Result<(), String> {
    let mut check = {
        let mut words = std::env::args_os();
        let mut check = tokio::process::Command::new(words.next().unwrap_or_default());
        check.args(words).args(["check", "--understands", &level.to_string()]);
        check.stdin(Stdio::null()).kill_on_drop(true);
        check
    };
    match tokio::time::timeout(CHECKED_WITHIN, check.output()).await {
        Ok(Ok(done)) if done.status.success() => Ok(()),
        Ok(Ok(done)) => {
            let said = [done.stdout, done.stderr].concat();
            Err(String::from_utf8_lossy(&said).trim().to_owned())
        }
        Ok(Err(error)) => Err(error.to_string()),
        Err(_) => Err(format!("it does not answer within {} s", CHECKED_WITHIN.as_secs())),
    }
}

/// Puts the program on disk, perhaps a newer one, in the place of this one. It finds all that runs
/// here, as after a crash. Returns only when that fails.
fn begin_anew(has_quorum: bool) -> std::io::Error {
    let mut words = std::env::args_os();
    // Not what runs: an upgrade has taken its name away.
    let program = words.next().unwrap_or_default();
    // The successor inherits that, and what has come meanwhile.
    hold();
    service::wait_for_successor();
    let mut successor = std::process::Command::new(program);
    successor.env(HAD_QUORUM, if has_quorum { "1" } else { "0" });
    let error = successor.args(words).env(IS_SUCCESSOR, std::process::id().to_string()).exec();
    service::wait_as_usual();
    let _ = ours().thread_unblock();
    error
}
