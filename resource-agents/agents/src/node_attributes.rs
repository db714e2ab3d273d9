//! Exchanges state between instances on different nodes, using the cluster manager's standard tools.
//!
//! Each node publishes a transient node attribute. It is private, so a change causes no new transition.

use std::collections::BTreeMap;
use std::process::Command;
use std::time::Duration;

use crate::ocf::{AgentCall, Failure};
use crate::process::{last_line, run_checked};
use crate::program::run;

/// The timeout of one call of `attrd_updater`, `crm_attribute` or `crm_node`.
const TOOL_TIMEOUT: Duration = Duration::from_secs(20);

/// Before a stop, each of two tool calls may take the remaining time divided by this.
const PRE_STOP_TIMEOUT_DIVISOR: u32 = 8;

/// Exit codes of the tools for "there is no such attribute": `CRM_EX_NOSUCH`, and `CRM_EX_CONFIG`
/// of attrd_updater.
const NO_SUCH_ATTRIBUTE_CODES: [i32; 2] = [105, 78];

/// The attribute's value on every node that has one.
///
/// # Errors
/// If the query fails.
pub fn query_all_nodes(attribute: &str) -> Result<BTreeMap<String, String>, Failure> {
    let mut tool = Command::new("attrd_updater");
    // Unset `on_node`, which would make Pacemaker's attrd_updater report only one node, even with -A.
    tool.env_remove("OCF_RESKEY_CRM_meta_on_node");
    let result = run(tool.args(["-n", attribute, "-Q", "-A"]), TOOL_TIMEOUT)?;
    match result.status.code() {
        Some(0) => Ok(parse_attrd_output(&result.output)),
        Some(code) if NO_SUCH_ATTRIBUTE_CODES.contains(&code) => Ok(BTreeMap::new()),
        _ => Err(Failure::generic(format!("attrd_updater: {}", last_line(&result.output)))),
    }
}

/// Parses `name="..." host="..." value="..."` lines into each host's value.
fn parse_attrd_output(output: &str) -> BTreeMap<String, String> {
    let part = |line: &str, name: &str| {
        let (_, rest) = line.split_once(&format!("{name}=\""))?;
        Some(rest.split_once('"')?.0.to_owned())
    };
    let pairs =
        output.lines().filter_map(|line| Some((part(line, " host")?, part(line, " value")?)));
    pairs.filter(|(_, value)| !value.is_empty()).collect()
}

/// Sets the attribute on this node.
///
/// # Errors
/// If the update fails.
pub fn set_attribute(attribute: &str, value: &str) -> Result<(), Failure> {
    let mut tool = Command::new("attrd_updater");
    run_checked(tool.args(["-p", "-n", attribute, "-U", value]), TOOL_TIMEOUT).map(drop)
}

/// Sets an attribute that constraints can use, so a change causes a new transition.
pub(crate) fn set_public_attribute(attribute: &str, value: &str) -> Result<(), Failure> {
    let mut tool = Command::new("attrd_updater");
    run_checked(tool.args(["-n", attribute, "-U", value]), TOOL_TIMEOUT).map(drop)
}

/// Deletes the attribute on this node.
///
/// # Errors
/// If the update fails.
pub fn delete_attribute(attribute: &str) -> Result<(), Failure> {
    run_checked(Command::new("attrd_updater").args(["-n", attribute, "-D"]), TOOL_TIMEOUT).map(drop)
}

/// Like [`delete_attribute`], with a short timeout that leaves time for the stop that follows.
///
/// # Errors
/// If the update fails or times out.
pub fn delete_before_stop(call: &AgentCall, attribute: &str) -> Result<(), Failure> {
    run_checked(Command::new("attrd_updater").args(["-n", attribute, "-D"]), pre_stop_timeout(call))
        .map(drop)
}

fn pre_stop_timeout(call: &AgentCall) -> Duration {
    TOOL_TIMEOUT.min(call.time_left() / PRE_STOP_TIMEOUT_DIVISOR)
}

/// Logs and ignores an error. A working service must not be stopped because the cluster manager is busy or restarting.
pub fn log_and_ignore(result: Result<(), Failure>) {
    if let Err(failure) = result {
        eprintln!("continuing after a non-fatal error: {failure}");
    }
}

/// The names of all cluster nodes, including offline ones.
///
/// # Errors
/// When the cluster manager does not answer.
pub fn cluster_nodes() -> Result<Vec<String>, Failure> {
    let output = run_checked(Command::new("crm_node").arg("-l"), TOOL_TIMEOUT)?;
    // Each line has the form "1 node1 member".
    Ok(output
        .lines()
        .filter_map(|line| line.split_whitespace().nth(1))
        .map(str::to_owned)
        .collect())
}

/// The names of the cluster nodes that are not members now.
pub(crate) fn lost_nodes() -> Result<Vec<String>, Failure> {
    let output = run_checked(Command::new("crm_node").arg("-l"), TOOL_TIMEOUT)?;
    let lost = output.lines().filter_map(|line| line.strip_suffix(" lost")?.split_once(' '));
    Ok(lost.map(|(_, name)| name.to_owned()).collect())
}

/// Sets this instance's promotion score. Higher scores are promoted first.
///
/// # Errors
/// If the update fails.
pub fn set_promotion_score(call: &AgentCall, score: u32) -> Result<(), Failure> {
    run_checked(promotion_command(call).args(["-v", &score.to_string()]), TOOL_TIMEOUT).map(drop)
}

/// Deletes the promotion score, so that this instance is not promoted.
///
/// # Errors
/// If the update fails.
pub fn clear_promotion_score(call: &AgentCall) -> Result<(), Failure> {
    run_checked(promotion_command(call).arg("-D"), TOOL_TIMEOUT).map(drop)
}

/// Like [`clear_promotion_score`], with the short timeout of [`delete_before_stop`].
///
/// # Errors
/// If the update fails or times out.
pub fn clear_score_before_stop(call: &AgentCall) -> Result<(), Failure> {
    run_checked(promotion_command(call).arg("-D"), pre_stop_timeout(call)).map(drop)
}

fn promotion_command(call: &AgentCall) -> Command {
    let mut tool = Command::new("crm_attribute");
    tool.args(["--promotion", "-l", "reboot", "-N", &call.node()]);
    tool
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attrd_updater_output_is_parsed() {
        let output =
            "name=\"g\" host=\"node1\" value=\"waits,1\"\nname=\"g\" host=\"node2\" value=\"\"\n";
        let one = ("node1".to_owned(), "waits,1".to_owned());
        assert_eq!(parse_attrd_output(output), BTreeMap::from([one]));
    }
}
