//! Reads the cluster's state after `--wait`, and reports whether the command has reached its goal.

use std::time::{Duration, Instant};

use rota_cib::validate::unsupported::is_remote;
use rota_cib::{Cib, Text};
use rota_edit::error::Error;
use rota_edit::goal::Goal;
use rota_status::FencingReport;

use super::judgement::{Observation, judge};
use crate::client::Client;

pub use super::judgement::explain_stops;

/// How long a remote node may take to switch to another gateway.
const GATEWAY_CHANGE_TIMEOUT: Duration = Duration::from_secs(10);

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The state before a command.
pub struct StateBeforeCommand<'c> {
    /// The CIB that the command was evaluated on.
    pub cib: &'c Cib,
    /// The fencing history before the wait, if it could be fetched.
    pub fenced: Option<Vec<FencingReport>>,
}

/// Prints the result of [`verify_goal`].
///
/// # Errors
/// As [`verify_goal`].
pub(crate) fn print_verdict(
    client: &mut Client,
    goal: &Goal,
    before: &StateBeforeCommand<'_>,
) -> Result<(), Error> {
    verify_goal(client, goal, before)?.iter().for_each(|line| out!("{line}"));
    Ok(())
}

/// Fetches the cluster's state, and describes where the goal's resources run.
///
/// # Errors
/// When the goal is not reached.
pub fn verify_goal(
    client: &mut Client,
    goal: &Goal,
    before: &StateBeforeCommand<'_>,
) -> Result<Vec<String>, Error> {
    // A remote node changes its gateway by itself, a moment after the cluster has asked it to.
    let is_connection =
        |id: &Text| before.cib.config.all_primitives().any(|it| it.id == *id && is_remote(it));
    let moves_gateway = matches!(goal, Goal::Placed { resource, .. } if is_connection(resource));
    let started = Instant::now();
    loop {
        let (cib, status) = (client.cib()?, client.brief_status()?);
        match judge(goal, Observation { before, cib, status }) {
            Err(_) if moves_gateway && started.elapsed() < GATEWAY_CHANGE_TIMEOUT => {
                std::thread::sleep(POLL_INTERVAL)
            }
            verdict => return verdict,
        }
    }
}

/// The message for a node that was fenced while the command waited.
pub fn fenced_message(host: &str) -> String {
    format!("{host}, where it ran, was fenced meanwhile   -> rota history {host}")
}
