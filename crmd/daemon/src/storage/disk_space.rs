//! Warns when the state directory's file system is nearly full.

use crate::warning::HostWarning;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use nix::sys::statvfs::statvfs;
use nix::unistd::geteuid;
use rota_types::NodeName;

const MB: u64 = 1 << 20;

/// The free space below which the status warns. Space reserved by the Raft log does not count as free.
const LOW_SPACE_BYTES: u64 = 64 * MB;

const POLL_INTERVAL: Duration = Duration::from_secs(10);

/// Monitors the file system of the state directory. Clones share state.
#[derive(Clone)]
pub struct DiskSpace {
    state_dir: PathBuf,
    free_bytes: Arc<AtomicU64>,
}

/// The free bytes on a directory's file system, if known.
fn free_bytes(dir: &Path) -> Option<u64> {
    let disk = statvfs(dir).ok()?;
    // Only root can use the file system's reserved blocks.
    let blocks = if geteuid().is_root() { disk.blocks_free() } else { disk.blocks_available() };
    Some(blocks.saturating_mul(disk.fragment_size()))
}

impl DiskSpace {
    /// Starts monitoring.
    pub fn watch(state_dir: &Path) -> Self {
        let disk = Self { state_dir: state_dir.to_owned(), free_bytes: Arc::new(u64::MAX.into()) };
        tokio::spawn(disk.clone().monitor());
        disk
    }

    async fn monitor(self) {
        loop {
            let dir = self.state_dir.clone();
            // Use a blocking thread, because `statvfs` can hang on a failed disk.
            if let Ok(Some(free)) = tokio::task::spawn_blocking(move || free_bytes(&dir)).await
                && self.free_bytes.swap(free, Ordering::SeqCst) >= LOW_SPACE_BYTES
                && free < LOW_SPACE_BYTES
            {
                tracing::warn!(
                    "{} MB are left on the disk of {}",
                    free / MB,
                    self.state_dir.display()
                );
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Adds a warning if space is low.
    pub fn warn_if_low(&self, warnings: &mut Vec<HostWarning>, via: &NodeName) {
        let free = self.free_bytes.load(Ordering::SeqCst);
        if free < LOW_SPACE_BYTES {
            warnings.push(HostWarning::LowDiskSpace {
                node: via.clone(),
                directory: self.state_dir.to_path_buf(),
                free_mb: free / MB,
            });
        }
    }
}
