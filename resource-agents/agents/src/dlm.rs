//! `ocf:rota:dlm`: runs dlm_controld beside a real Corosync.
//!
//! Rota's `dlm_stonith` takes "stopped" to mean that a node holds no locks, so this agent never reports it while the
//! kernel has a lockspace.

mod meta;

use std::path::Path;
use std::process::Command;
use std::thread::sleep;
use std::time::Duration;

use crate::ocf::{Agent, AgentCall, AgentMetadata, Failure, ResourceState};
use crate::process::{Process, run_checked, shutdown_grace, terminate};

/// The `ocf:rota:dlm` resource agent.
pub const AGENT: &dyn Agent = &Dlm;

const DAEMON: &str = "dlm_controld";

const CONFIGFS: &str = "/sys/kernel/config";

/// Corosync's own tool. Rota's replacement precedes it in `PATH`.
const CMAPCTL: &str = "/usr/sbin/corosync-cmapctl";

/// Rota has the quorum, and has fenced every absent node that may hold locks. These override dlm.conf.
const OPTIONS: [&str; 8] = [
    "--enable_fencing",
    "1",
    "--enable_startup_fencing",
    "0",
    "--enable_quorum_fencing",
    "0",
    "--enable_quorum_lockspace",
    "0",
];

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The time that is kept for reporting why a wait has failed.
const RESERVE: Duration = Duration::from_secs(5);

struct Dlm;

impl Agent for Dlm {
    fn meta(&self) -> &'static AgentMetadata {
        &meta::META
    }

    fn monitor(&self, _: &AgentCall) -> Result<ResourceState, Failure> {
        if !daemons().is_empty() {
            return Ok(ResourceState::Running);
        }
        require_no_lockspace().map(|()| ResourceState::Stopped).map_err(|failure| {
            Failure::generic(format!(
                "{DAEMON} has ended, and {failure}; only a reboot releases them"
            ))
        })
    }

    fn start(&self, call: &AgentCall) -> Result<(), Failure> {
        if self.monitor(call)? == ResourceState::Running {
            return Ok(());
        }
        run_checked(Command::new("modprobe").arg("dlm"), call.time_left())?;
        retry(call, || mount_configfs(call))?;
        // Otherwise two groups of nodes would grant the same locks.
        retry(call, || require_corosync_members(call))?;
        run_checked(Command::new(DAEMON).args(OPTIONS), call.time_left())?;
        retry(call, || {
            run_checked(Command::new("dlm_tool").arg("status"), call.time_left()).map(drop)
        })
    }

    fn stop(&self, call: &AgentCall) -> Result<(), Failure> {
        if self.monitor(call)? == ResourceState::Stopped {
            return Ok(());
        }
        retry(call, require_no_lockspace)?;
        terminate(&[], daemons, shutdown_grace(call.time_left(), false), call.time_left())?;
        require_no_lockspace()
    }
}

fn daemons() -> Vec<Process> {
    Process::all().into_iter().filter(|it| it.name == DAEMON).collect()
}

/// Fails if udev mounts it at the same moment, so the caller retries.
fn mount_configfs(call: &AgentCall) -> Result<(), Failure> {
    if Path::new(CONFIGFS).join("dlm").exists() {
        return Ok(());
    }
    run_checked(
        Command::new("mount").args(["-t", "configfs", "configfs", CONFIGFS]),
        call.time_left(),
    )
    .map(drop)
}

fn require_no_lockspace() -> Result<(), Failure> {
    let entries = std::fs::read_dir("/sys/kernel/dlm").into_iter().flatten().flatten();
    let names: Vec<String> =
        entries.map(|it| it.file_name().to_string_lossy().into_owned()).collect();
    if names.is_empty() {
        Ok(())
    } else {
        Err(Failure::generic(format!("these lockspaces are in use: {}", names.join(", "))))
    }
}

/// Fails unless Corosync reaches all nodes on which this agent is active or starting, including this one.
fn require_corosync_members(call: &AgentCall) -> Result<(), Failure> {
    // This also fails with the dlm_stonith of dlm_controld's package, which cannot ask Rota to fence.
    let active = run_checked(Command::new("dlm_stonith").arg("--active"), call.time_left())?;
    let keys = run_checked(&mut Command::new(CMAPCTL), call.time_left())?;
    find_mismatch(&active, &keys).map_or(Ok(()), |problem| Err(Failure::generic(problem)))
}

/// `active` has a line `ID NAME` for each node, and `keys` is the output of corosync-cmapctl.
fn find_mismatch(active: &str, keys: &str) -> Option<String> {
    let value = |key: String| {
        keys.lines()
            .find_map(|line| Some(line.strip_prefix(&key)?.strip_prefix(' ')?.split_once(" = ")?.1))
    };
    let entries = || {
        (0..).map_while(|at| {
            Some((
                value(format!("nodelist.node.{at}.nodeid"))?,
                value(format!("nodelist.node.{at}.name")),
            ))
        })
    };
    active.lines().filter_map(|line| line.split_once(' ')).find_map(|(id, name)| {
        if !entries().any(|entry| entry == (id, Some(name))) {
            return Some(format!("corosync.conf does not give {name} the ID {id}; write it with 'rota compat corosync.conf --dlm'"));
        }
        (value(format!("runtime.members.{id}.status")) != Some("joined"))
            .then(|| format!("Corosync does not reach {name}; check its authkey, and UDP port 5405"))
    })
}

/// Repeats a check until it succeeds, or the action is about to time out.
fn retry(call: &AgentCall, check: impl Fn() -> Result<(), Failure>) -> Result<(), Failure> {
    loop {
        match check() {
            Err(_) if call.time_left() > RESERVE => sleep(POLL_INTERVAL),
            result => return result,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEYS: &str = "nodelist.node.0.name (str) = a\nnodelist.node.0.nodeid (u32) = 1\n\
        nodelist.node.1.name (str) = b\nnodelist.node.1.nodeid (u32) = 12\n\
        runtime.members.1.status (str) = joined\nruntime.members.12.status (str) = left\n";

    #[test]
    fn every_active_node_must_be_a_corosync_member_under_the_same_id() {
        assert_eq!(find_mismatch("1 a", KEYS), None);
        assert!(find_mismatch("1 a\n12 b", KEYS).unwrap().starts_with("Corosync does not reach b"));
        assert!(find_mismatch("1 b", KEYS).unwrap().contains("does not give b the ID 1"));
        assert!(find_mismatch("1 a\n3 c", KEYS).unwrap().contains("does not give c the ID 3"));
    }
}
