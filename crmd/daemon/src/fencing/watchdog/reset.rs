//! The emergency reset of a fenced host.

use std::io::{self, Write as _};
use std::path::Path;

use nix::sys::reboot::{RebootMode, reboot};
use rota_settings::Settings;

/// The initial PID namespace has a fixed inode number (`PROC_PID_INIT_INO` in Linux).
const INITIAL_PID_NAMESPACE: &str = "pid:[4026531836]";

/// Resets the host immediately. Only the system daemon does so, because other instances may share their host.
pub fn reset_host(settings: &Settings) {
    if !settings.is_system_daemon() {
        return;
    }
    tracing::error!("resetting this host, because it was fenced");
    // reboot(2) is the second choice: it stops the watchdog and then flushes disks, which can hang while services run.
    if let Err(error) = reset_by_sysrq(Path::new("/proc")) {
        tracing::warn!(%error, "could not reset this host through /proc/sysrq-trigger");
    }
    let Err(error) = reboot(RebootMode::RB_AUTOBOOT);
    tracing::error!(%error, "could not reset this host");
}

/// Does nothing in a container. SysRq would reset the machine that it runs on, whereas reboot(2) ends only the container.
fn reset_by_sysrq(proc: &Path) -> io::Result<()> {
    if proc.join("self/ns/pid").read_link()? != Path::new(INITIAL_PID_NAMESPACE) {
        return Ok(());
    }
    std::fs::File::options().write(true).open(proc.join("sysrq-trigger"))?.write_all(b"b")
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn sysrq_is_used_only_in_the_initial_pid_namespace() {
        for (namespace, expected) in
            [(Some("pid:[4026531836]"), "b"), (Some("pid:[4026532201]"), ""), (None, "")]
        {
            let proc = tempfile::tempdir().unwrap();
            let trigger = proc.path().join("sysrq-trigger");
            fs::write(&trigger, "").unwrap();
            fs::create_dir_all(proc.path().join("self/ns")).unwrap();
            if let Some(namespace) = namespace {
                std::os::unix::fs::symlink(namespace, proc.path().join("self/ns/pid")).unwrap();
            }
            assert_eq!(reset_by_sysrq(proc.path()).is_ok(), namespace.is_some());
            assert_eq!(fs::read_to_string(trigger).unwrap(), expected, "{namespace:?}");
        }
    }
}
