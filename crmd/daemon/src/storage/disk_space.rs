//! Shuts the node down gracefully before its disk is full. A daemon that cannot write its Raft log
//! would crash repeatedly and be fenced.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use nix::sys::statvfs::statvfs;
use nix::unistd::geteuid;
use rota_node::report::StatusReport;
use rota_node::{Ask, Told};

use crate::exit::NEEDS_OPERATOR;
use crate::inputs::Inputs;

const MB: u64 = 1 << 20;

/// The warning threshold.
const LOW: u64 = 64 * MB;

/// The shutdown threshold. It leaves space for the entries that the shutdown writes.
const FULL: u64 = 16 * MB;

const POLL_INTERVAL: Duration = Duration::from_secs(10);

/// Monitors the file system of the state directory. Clones share state.
#[derive(Clone)]
pub struct DiskSpace(Arc<Shared>);

struct Shared {
    state_dir: PathBuf,
    /// In bytes.
    free: AtomicU64,
    /// The node is shutting down for lack of space.
    is_leaving: AtomicBool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Level {
    Enough,
    Low,
    Full,
}

const fn level_of(free: u64) -> Level {
    if free < FULL {
        Level::Full
    } else if free < LOW {
        Level::Low
    } else {
        Level::Enough
    }
}

/// The free bytes on a directory's file system, if known.
fn free(dir: &Path) -> Option<u64> {
    let disk = statvfs(dir).ok()?;
    // The last blocks are kept for root.
    let blocks = if geteuid().is_root() { disk.blocks_free() } else { disk.blocks_available() };
    Some(blocks.saturating_mul(disk.fragment_size()))
}

/// An error message if there is too little space to start.
pub fn why_not_start(state_dir: &Path) -> Option<String> {
    // The directory may not exist yet.
    let dir = state_dir.ancestors().find(|dir| dir.exists())?;
    let free = free(dir).filter(|free| level_of(*free) == Level::Full)?;
    Some(format!(
        "{} MB are left on the disk of {}, and the Raft log needs {} MB. Free some space, then \
         run 'rota cluster start'",
        free / MB,
        state_dir.display(),
        FULL / MB
    ))
}

impl DiskSpace {
    /// Starts monitoring.
    pub fn watch(state_dir: &Path, inputs: &Inputs) -> Self {
        let free = AtomicU64::new(u64::MAX);
        let is_leaving = AtomicBool::new(false);
        let disk = Self(Arc::new(Shared { state_dir: state_dir.to_owned(), free, is_leaving }));
        tokio::spawn(disk.clone().monitor(inputs.clone()));
        disk
    }

    async fn monitor(self, inputs: Inputs) {
        let mut logged = Level::Enough;
        while !self.0.is_leaving.load(Ordering::SeqCst) {
            let dir = self.0.state_dir.clone();
            // `statvfs` can hang on a failed disk.
            let found = tokio::task::spawn_blocking(move || free(&dir)).await.ok().flatten();
            if let Some(free) = found {
                self.0.free.store(free, Ordering::SeqCst);
                let level = level_of(free);
                if level != logged && level != Level::Enough {
                    let dir = self.0.state_dir.display();
                    tracing::warn!("{} MB are left on the disk of {dir}", free / MB);
                }
                logged = level;
                if level == Level::Full {
                    self.leave(&inputs).await;
                }
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Shuts down, unless the cluster would lose quorum and stop all resources.
    async fn leave(&self, inputs: &Inputs) {
        if inputs.query(|node| node.can_be_spared()).await != Some(true) {
            return;
        }
        tracing::error!("the disk is nearly full; moving resources away and shutting down");
        self.0.is_leaving.store(true, Ordering::SeqCst);
        if let Some(Told::Refused(why)) = inputs.ask(Ask::Leave).await {
            tracing::error!("could not shut down: {why}");
            self.0.is_leaving.store(false, Ordering::SeqCst);
        }
    }

    /// The exit code after a graceful shutdown. It prevents a restart if the disk was the cause.
    pub fn exit_code(&self) -> ExitCode {
        let is_full = self.0.is_leaving.load(Ordering::SeqCst);
        if is_full { ExitCode::from(NEEDS_OPERATOR) } else { ExitCode::SUCCESS }
    }

    /// Adds a warning to a report if space is low.
    pub fn add_to(&self, report: &mut StatusReport) {
        let free = self.0.free.load(Ordering::SeqCst);
        let what = match level_of(free) {
            Level::Enough => return,
            Level::Low => format!("Free some space: below {} MB this node shuts down", FULL / MB),
            Level::Full if self.0.is_leaving.load(Ordering::SeqCst) => {
                "This node is shutting down: free some space, then run 'rota cluster start' \
                 there"
                    .to_owned()
            }
            Level::Full => {
                "Free some space now: this node is needed for quorum, and will fail when it cannot \
             write its Raft log"
                    .to_owned()
            }
        };
        let (via, dir) = (&report.via, self.0.state_dir.display());
        let warning = format!("{via}: {} MB are left on the disk of {dir}. {what}", free / MB);
        report.warnings.push(warning.into());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_warning_comes_before_the_shutdown() {
        assert_eq!(level_of(LOW), Level::Enough);
        assert_eq!(level_of(LOW - 1), Level::Low);
        assert_eq!(level_of(FULL), Level::Low);
        assert_eq!(level_of(FULL - 1), Level::Full);
    }
}
