//! Supports the detection of diverged replicas: computes state digests, and stores whether this node has diverged.

use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::{fs, io, thread};

use anyhow::{Context, Result};
use rota_engine::Input;
use rota_engine::consistency::{COMPARE_EVERY, DigestJob};

use crate::inputs::{InputSender, LoopInput};
use crate::storage::store;
use rota_host::files;

/// The thread that computes state digests and finds Raft stores that were set aside after a log conflict.
pub struct DigestWorker(Sender<Box<DigestJob>>);

impl DigestWorker {
    /// Starts the thread.
    ///
    /// # Errors
    /// When the thread cannot be created.
    pub fn start(inputs: InputSender, state_dir: PathBuf) -> Result<Self> {
        let (jobs, queue) = channel();
        thread::Builder::new()
            .name("digest".into())
            .spawn(move || run_worker(&queue, &inputs, &state_dir))
            .context("could not start the thread that computes checksums of the cluster state")?;
        Ok(Self(jobs))
    }

    /// Queues a job; the result arrives as an event.
    pub fn submit(&self, job: Box<DigestJob>) {
        // Ignore the send result: the digest thread runs until the process exits.
        let _ = self.0.send(job);
    }
}

fn run_worker(queue: &Receiver<Box<DigestJob>>, inputs: &InputSender, state_dir: &Path) {
    let (mut reported, mut reported_writes) = (Vec::new(), Vec::new());
    loop {
        let writes = super::set_aside::paths(state_dir);
        if writes != reported_writes {
            reported_writes.clone_from(&writes);
            inputs.send(LoopInput::Node(Input::SetAsideWrites(writes)));
        }
        let forked = store::forked_store_paths(state_dir);
        if forked != reported {
            reported.clone_from(&forked);
            inputs.send(LoopInput::Node(Input::ForkedStores(forked)));
        }
        let job = match queue.recv_timeout(COMPARE_EVERY) {
            Ok(job) => queue.try_iter().last().unwrap_or(job),
            Err(RecvTimeoutError::Timeout) => continue,
            Err(RecvTimeoutError::Disconnected) => return,
        };
        match job.run() {
            Ok(digest) => inputs.send(LoopInput::Node(Input::Digested(digest))),
            Err(error) => {
                tracing::error!(%error, "could not compute the checksum that compares this node's cluster state with \
                 the others'")
            }
        }
    }
}

/// The path of the divergence marker. It is inside the Raft store's directory, so both are set aside together.
fn divergence_marker(state_dir: &Path) -> PathBuf {
    store::active_store_dir(state_dir).join("diverged")
}

/// Whether the last comparison found this replica diverged.
pub fn is_diverged(state_dir: &Path) -> bool {
    divergence_marker(state_dir).exists()
}

/// Logs and stores whether this replica has diverged, so that a diverged one cannot become leader by restarting.
pub fn record_divergence(state_dir: &Path, diverged: bool) {
    let file = divergence_marker(state_dir);
    let stored = if diverged {
        tracing::error!(
            "the state on this node has diverged from the other nodes' copy of the cluster \
             state, so this node will not become DC. To repair the state, run on this node: \
             'rota cluster stop', 'rota cluster resync', 'rota cluster start'"
        );
        files::replace_durably(&file, b"")
    } else {
        tracing::info!("the replicated state on this node matches the cluster's again");
        match fs::remove_file(&file) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error.into()),
            _ => Ok(()),
        }
    };
    if let Err(error) = stored {
        tracing::error!("could not update {}: {error:#}", file.display());
    }
}
