//! Keeps client calls intact across a reload: the old daemon drains writes, and the new one answers only when it
//! has caught up. See [`rota_settings::reload`] for the locks.

pub mod command;

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use rota_cib::change::{Change, Configure};
use rota_engine::{ClientRequest, Input, Node};
use rota_monitoring::LogObserver;
use rota_raft::LogStore as _;
use rota_settings::reload::{Guard, Lock, Locks, REFUSAL_FILE};
use tokio::sync::RwLockWriteGuard;
use tokio::time::{sleep, timeout};

use crate::file_queue::FileQueue;
use crate::inputs::{InputSender, LoopInput};
use crate::rpc::RequestGate;
use rota_host::files;

/// The environment variable that tells a re-executed daemon whether to wait for quorum (`0`: do not wait).
pub const HAD_QUORUM_ENV: &str = "ROTA_RELOAD_QUORUM";

/// How long one drain attempt may block new writes. It is short because agents' writes count against their timeouts.
const PAUSE_MAX: Duration = Duration::from_secs(2);

/// How long a reload waits for slow requests, such as manual fencing, before it is refused.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(25);

/// How long a re-executed daemon delays client requests while it rejoins the cluster.
const REJOIN_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a reload waits for its snapshot to become durable.
const SYNC_TIMEOUT: Duration = Duration::from_secs(8);

const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Writes stay paused until this is dropped or the daemon is replaced.
pub struct WritePauseGuard<'a> {
    _client_lock: Option<Guard>,
    _gate_lock: RwLockWriteGuard<'a, ()>,
}

/// Manages the locks and the request gate, both when this daemon takes over and when it is replaced.
pub struct ReloadCoordinator {
    run_dir: PathBuf,
    locks: Locks,
    must_rejoin: bool,
    gate: Arc<RequestGate>,
    /// [`Lock::Starting`] until clients are served, then [`Lock::Daemon`].
    lock_guard: Option<Guard>,
}

impl ReloadCoordinator {
    /// Creates the coordinator. Call it early: after a reload, its lock tells clients that a new daemon is starting.
    pub fn new(run_dir: &Path, is_successor: bool) -> Self {
        let locks = Locks::for_socket(&run_dir.join("rota.sock"));
        let held = is_successor.then(|| locks.acquire(&[Lock::Starting], Duration::ZERO).ok());
        let must_rejoin = is_successor && std::env::var(HAD_QUORUM_ENV).as_deref() != Ok("0");
        Self {
            run_dir: run_dir.to_owned(),
            locks,
            must_rejoin,
            gate: Arc::default(),
            lock_guard: held.flatten(),
        }
    }

    /// The gate that holds back client requests during a reload.
    pub fn gate(&self) -> Arc<RequestGate> {
        Arc::clone(&self.gate)
    }

    /// Starts answering clients. A reloaded daemon first catches up, or it would report lost quorum and stale values.
    pub async fn start_serving(&mut self, inputs: &InputSender) {
        if self.must_rejoin && timeout(REJOIN_TIMEOUT, await_catch_up(inputs)).await.is_err() {
            tracing::warn!(
                "rotad was reloaded and has not reconnected to a quorum of nodes yet; it answers commands anyway, \
                 so the status may be stale"
            );
        }
        let held = self.locks.acquire(&[Lock::Daemon], Duration::ZERO).inspect_err(|error| {
            tracing::warn!(%error, "could not lock the file reload.lock; commands that change the configuration may fail while rotad \
             reloads");
        });
        self.lock_guard = held.ok();
        self.gate.open();
    }

    /// Pauses client writes.
    ///
    /// # Errors
    /// If writes in flight do not finish in time; see [`drain_writes`].
    pub async fn pause_writes(&self, has_quorum: bool) -> Result<Option<WritePauseGuard<'_>>> {
        // If this daemon does not hold the reload lock, `rotad reload` pauses the clients instead.
        drain_writes(&self.gate, self.lock_guard.as_ref().map(|_| &self.locks), has_quorum).await
    }

    /// Logs why this daemon was not replaced, and tells `rotad reload`.
    pub fn report_refusal(&self, reason: &str) {
        tracing::error!("reload refused; the running daemon continues: {reason}");
        if let Err(error) = files::replace(&self.run_dir.join(REFUSAL_FILE), reason.as_bytes()) {
            tracing::warn!("could not write {REFUSAL_FILE}: {error:#}");
        }
    }
}

/// Writes a Raft snapshot before a reload, so that the new daemon need not replay this daemon's entries. Also flushes
/// the event history, which cannot be rebuilt from a snapshot.
///
/// # Errors
/// If a disk is stalled. `exec` waits for threads that hang in a write, and the node would be fenced meanwhile.
pub async fn save_state(
    inputs: &InputSender,
    observer: &Weak<LogObserver>,
    files: FileQueue,
) -> Result<()> {
    let Some(applied) = inputs.query(|node| node.replica().applied_index().0).await else {
        return Ok(());
    };
    inputs.send(LoopInput::Node(Input::TakeSnapshot));
    let is_pending = move |node: &Node| {
        !node.is_diverged()
            && !node.is_importing()
            && node.replica().store().snapshot_meta().index < applied
    };
    while inputs.query(is_pending).await == Some(true) {
        sleep(POLL_INTERVAL).await;
    }
    let flushed = tokio::task::spawn_blocking(move || files.flush());
    if timeout(SYNC_TIMEOUT, await_sync(inputs)).await.is_err() || !flushed.await? {
        bail!(
            "this node cannot write to its disk; see 'rota status', and reload when the disk works again"
        );
    }
    if let Some(flushed) = observer.upgrade().map(|observer| observer.flush()) {
        // A stalled history must not prevent an upgrade.
        let _ = timeout(PAUSE_MAX, flushed).await;
    }
    Ok(())
}

async fn await_sync(inputs: &InputSender) -> Option<()> {
    let progress = || inputs.query(|node| node.replica().store().sync_progress());
    let requested = progress().await?.requested;
    while progress().await?.completed < requested {
        sleep(POLL_INTERVAL).await;
    }
    Some(())
}

async fn await_catch_up(inputs: &InputSender) {
    while inputs.query(|node| node.is_quorate()).await == Some(false) {
        sleep(POLL_INTERVAL).await;
    }
    // An empty change is answered once this node has applied all that the leader had committed.
    inputs.submit(ClientRequest::Change(Change::Configure(Configure::default()))).await;
}

/// Waits for a moment without a write in flight. Without quorum writes cannot finish, and must not block the reload
/// that may repair the node.
///
/// # Errors
/// If the node has quorum and writes are still in flight when the drain timeout expires.
async fn drain_writes<'a>(
    gate: &'a RequestGate,
    locks: Option<&Locks>,
    has_quorum: bool,
) -> Result<Option<WritePauseGuard<'a>>> {
    let deadline = Instant::now() + DRAIN_TIMEOUT;
    loop {
        let paused = try_pause(gate, locks.cloned()).await;
        if paused.is_some() || !has_quorum {
            return Ok(paused);
        }
        if Instant::now() >= deadline {
            bail!(
                "a client request, such as 'rota stonith fence', is still in progress after {} s; \
                 reload again when it has finished",
                DRAIN_TIMEOUT.as_secs()
            );
        }
        sleep(PAUSE_MAX).await;
    }
}

async fn try_pause(gate: &RequestGate, locks: Option<Locks>) -> Option<WritePauseGuard<'_>> {
    let pause = move || locks.map(|locks| locks.pause_writes(PAUSE_MAX)).transpose();
    let clients = match tokio::task::spawn_blocking(pause).await.ok()? {
        Err(error) if error.kind() == ErrorKind::TimedOut => return None,
        // A full run directory must not prevent an upgrade.
        result => result.unwrap_or_default(),
    };
    Some(WritePauseGuard {
        _client_lock: clients,
        _gate_lock: timeout(PAUSE_MAX, gate.pause_writes()).await.ok()?,
    })
}
