//! Marker files in the run directory that describe the previous daemon.

use std::fs;
use std::path::Path;

/// Identifies the host's current boot. It is created when the first daemon starts.
pub const BOOT_MARKER: &str = "boot";

/// Exists if the last daemon shut down gracefully.
pub const SHUTDOWN_MARKER: &str = "left";

/// The boot that the run directory belongs to: the kernel's boot ID and the start time of PID 1.
pub const HOST_BOOT_MARKER: &str = "of-boot";

/// The kernel's id of the present boot.
pub const KERNEL_BOOT_ID_PATH: &str = "/proc/sys/kernel/random/boot_id";

/// Whether no cluster resource can be running here, because no daemon has started since the boot or the last one shut
/// down gracefully.
pub fn is_host_idle(run_dir: &Path) -> bool {
    let has_begun = run_dir.join(BOOT_MARKER).exists();
    !has_begun || run_dir.join(SHUTDOWN_MARKER).exists() || is_from_earlier_boot(run_dir)
}

/// Whether the run directory is left over from an earlier boot, which can happen if it is on a disk.
fn is_from_earlier_boot(run_dir: &Path) -> bool {
    // If the boot ID is unavailable, assume the same boot, in which resources may be running.
    let present = fs::read_to_string(KERNEL_BOOT_ID_PATH).unwrap_or_default();
    fs::read_to_string(run_dir.join(HOST_BOOT_MARKER))
        .is_ok_and(|known| !known.starts_with(present.trim()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn host_is_idle_after_a_boot_or_a_graceful_shutdown() {
        let run = tempfile::tempdir().unwrap();
        let write = |marker: &str, text: &str| fs::write(run.path().join(marker), text).unwrap();
        assert!(is_host_idle(run.path()));
        write(BOOT_MARKER, "7");
        assert!(!is_host_idle(run.path()), "a daemon of this boot has died");
        write(
            HOST_BOOT_MARKER,
            &format!("{} 7\n", fs::read_to_string(KERNEL_BOOT_ID_PATH).unwrap().trim()),
        );
        assert!(!is_host_idle(run.path()));
        write(SHUTDOWN_MARKER, "");
        assert!(is_host_idle(run.path()));
        fs::remove_file(run.path().join(SHUTDOWN_MARKER)).unwrap();
        write(HOST_BOOT_MARKER, "another 7\n");
        assert!(is_host_idle(run.path()), "it is on a disk, and the host was booted");
    }
}
