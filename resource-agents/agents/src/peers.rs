//! Exchanges state between instances on different nodes, using the cluster manager's standard tools.
//!
//! Each node publishes a transient node attribute. It is private, so a change causes no new transition.

use std::collections::BTreeMap;
use std::process::Command;
use std::time::Duration;

use crate::ocf::{Call, Failure};
use crate::process::{done, last_line};
use crate::program::run;

/// How long a tool may take.
const PATIENCE: Duration = Duration::from_secs(20);

/// Before a stop, each of two tool calls may take the remaining time divided by this.
const PART: u32 = 8;

/// Exit codes of the tools for "there is no such attribute": `CRM_EX_NOSUCH`, and `CRM_EX_CONFIG`
/// of attrd_updater.
const NO_SUCH: [i32; 2] = [105, 78];

/// The attribute's value on every node that has one.
///
/// # Errors
/// If the query fails.
pub fn words(attribute: &str) -> Result<BTreeMap<String, String>, Failure> {
    let mut tool = Command::new("attrd_updater");
    // If this is set, Pacemaker's tool reports only one node, even with -A.
    tool.env_remove("OCF_RESKEY_CRM_meta_on_node");
    let ended = run(tool.args(["-n", attribute, "-Q", "-A"]), PATIENCE)?;
    match ended.status.code() {
        Some(0) => Ok(read(&ended.said)),
        Some(code) if NO_SUCH.contains(&code) => Ok(BTreeMap::new()),
        _ => Err(Failure::generic(format!("attrd_updater: {}", last_line(&ended.said)))),
    }
}

/// Lines of `name="..." host="..." value="..."`.
fn read(said: &str) -> BTreeMap<String, String> {
    let part = |line: &str, name: &str| {
        let (_, rest) = line.split_once(&format!("{name}=\""))?;
        Some(rest.split_once('"')?.0.to_owned())
    };
    let pairs = said.lines().filter_map(|line| Some((part(line, " host")?, part(line, " value")?)));
    pairs.filter(|(_, value)| !value.is_empty()).collect()
}

/// Sets the attribute on this node.
///
/// # Errors
/// If the update fails.
pub fn say(attribute: &str, word: &str) -> Result<(), Failure> {
    let mut tool = Command::new("attrd_updater");
    done(tool.args(["-p", "-n", attribute, "-U", word]), PATIENCE).map(drop)
}

/// Deletes the attribute on this node.
///
/// # Errors
/// If the update fails.
pub fn unsay(attribute: &str) -> Result<(), Failure> {
    done(Command::new("attrd_updater").args(["-n", attribute, "-D"]), PATIENCE).map(drop)
}

/// Like [`unsay`], with a short timeout that leaves time for the stop that follows.
///
/// # Errors
/// If the update fails or times out.
pub fn unsay_soon(call: &Call, attribute: &str) -> Result<(), Failure> {
    done(Command::new("attrd_updater").args(["-n", attribute, "-D"]), soon(call)).map(drop)
}

fn soon(call: &Call) -> Duration {
    PATIENCE.min(call.time_left() / PART)
}

/// Logs and ignores an error. A working service must not be stopped because the cluster manager is busy or restarting.
pub fn not_needed(done: Result<(), Failure>) {
    if let Err(failure) = done {
        eprintln!("continuing after a non-fatal error: {failure}");
    }
}

/// The names of all nodes of the cluster, those that are off as well.
///
/// # Errors
/// When the cluster manager does not answer.
pub fn nodes() -> Result<Vec<String>, Failure> {
    let said = done(Command::new("crm_node").arg("-l"), PATIENCE)?;
    // "1 node1 member"
    Ok(said.lines().filter_map(|line| line.split_whitespace().nth(1)).map(str::to_owned).collect())
}

/// Sets this instance's promotion score. Higher scores are promoted first.
///
/// # Errors
/// If the update fails.
pub fn offer(call: &Call, score: u32) -> Result<(), Failure> {
    done(promotion(call).args(["-v", &score.to_string()]), PATIENCE).map(drop)
}

/// Deletes the promotion score, so that this instance is not promoted.
///
/// # Errors
/// If the update fails.
pub fn withdraw(call: &Call) -> Result<(), Failure> {
    done(promotion(call).arg("-D"), PATIENCE).map(drop)
}

/// Like [`withdraw`], with the short timeout of [`unsay_soon`].
///
/// # Errors
/// If the update fails or times out.
pub fn withdraw_soon(call: &Call) -> Result<(), Failure> {
    done(promotion(call).arg("-D"), soon(call)).map(drop)
}

fn promotion(call: &Call) -> Command {
    let mut tool = Command::new("crm_attribute");
    tool.args(["--promotion", "-l", "reboot", "-N", &call.node()]);
    tool
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attrd_updater_output_is_parsed() {
        let said =
            "name=\"g\" host=\"node1\" value=\"waits,1\"\nname=\"g\" host=\"node2\" value=\"\"\n";
        let one = ("node1".to_owned(), "waits,1".to_owned());
        assert_eq!(read(said), BTreeMap::from([one]));
    }
}
