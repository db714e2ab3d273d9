//! Marker files in the run directory that describe the previous daemon.

use std::fs;
use std::path::Path;

/// Identifies the host's current boot. It is created when the first daemon starts.
pub const BOOT: &str = "boot";

/// Exists if the last daemon shut down gracefully.
pub const LEFT: &str = "left";

/// The boot that the run directory belongs to: the kernel's boot ID and the start time of PID 1.
pub const OF_BOOT: &str = "of-boot";

/// The kernel's id of the present boot.
pub const KERNEL_BOOT: &str = "/proc/sys/kernel/random/boot_id";

/// Whether no cluster resource can be running here, because no daemon has started since the boot or the last one shut
/// down gracefully.
pub fn is_idle(run_dir: &Path) -> bool {
    let has_begun = run_dir.join(BOOT).exists();
    !has_begun || run_dir.join(LEFT).exists() || is_of_earlier_boot(run_dir)
}

/// A run directory on a disk outlives a boot.
fn is_of_earlier_boot(run_dir: &Path) -> bool {
    // If the boot ID is unavailable, assume the same boot, in which resources may be running.
    let present = fs::read_to_string(KERNEL_BOOT).unwrap_or_default();
    fs::read_to_string(run_dir.join(OF_BOOT)).is_ok_and(|known| !known.starts_with(present.trim()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn host_is_idle_after_a_boot_or_a_graceful_shutdown() {
        let run = tempfile::tempdir().unwrap();
        let write = |mark: &str, text: &str| fs::write(run.path().join(mark), text).unwrap();
        assert!(is_idle(run.path()));
        write(BOOT, "7");
        assert!(!is_idle(run.path()), "a daemon of this boot has died");
        write(OF_BOOT, &format!("{} 7\n", fs::read_to_string(KERNEL_BOOT).unwrap().trim()));
        assert!(!is_idle(run.path()));
        write(LEFT, "");
        assert!(is_idle(run.path()));
        fs::remove_file(run.path().join(LEFT)).unwrap();
        write(OF_BOOT, "another 7\n");
        assert!(is_idle(run.path()), "it is on a disk, and the host was booted");
    }
}
