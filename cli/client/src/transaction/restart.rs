//! Waits for a resource restart. Its temporary bans are removed as soon as it has stopped, even if the cluster is busy.

use std::time::{Duration, Instant};

use rota_cib::constraint::Role;
use rota_edit::Restart;
use rota_edit::error::Error;
use rota_status::{NodeCondition, ResourceReport, Status};
use rota_types::NodeName;

use crate::client::Client;
use crate::transaction::temporary_constraints::TemporaryConstraints;
use crate::transaction::wait::{self, DEFAULT_WAIT_TIMEOUT, poll_status_until};

/// Waits for the stop and the start, then runs `check`. `wait_limit` limits the total time; with it, dependent resources
/// are awaited too.
///
/// # Errors
/// As [`wait_for_stop`], [`wait_for_start`] and `check`.
pub(super) fn run_to_completion(
    restart: &Restart,
    client: &mut Client,
    constraints: &[String],
    wait_limit: Option<Duration>,
    check: &dyn Fn(&mut Client) -> Result<(), Error>,
) -> Result<(), Error> {
    let started_at = Instant::now();
    wait_for_stop(restart, client, constraints, wait_limit.unwrap_or(DEFAULT_WAIT_TIMEOUT))?;
    let remaining = wait_limit
        .map_or(DEFAULT_WAIT_TIMEOUT, |wait_limit| wait_limit.saturating_sub(started_at.elapsed()));
    wait_for_start(restart, client, remaining)?;
    if let Some(wait_limit) = wait_limit {
        client.wait_idle(wait_limit.saturating_sub(started_at.elapsed()))?;
    }
    check(client)
}

/// Waits for the stop, and removes the temporary constraints.
///
/// # Errors
/// When the stop fails, times out or is interrupted. The constraints are still removed.
pub fn wait_for_stop(
    restart: &Restart,
    client: &mut Client,
    constraints: &[String],
    timeout: Duration,
) -> Result<(), Error> {
    let waiter = wait::spawn_interruptible_waiter(timeout);
    let mut temporary = TemporaryConstraints::load(client, constraints)?;
    let result = poll_status_until(client, &waiter, &mut |client, report| {
        temporary.renew_if_due(client);
        !is_still_active(restart, report)
    });
    let report = client.status();
    temporary.finish_and_remove(client)?;
    result.map_err(|error| {
        Error::TimedOut(format!(
            "{error}. The restart is cancelled: resource instances that are already stopping \
             will be started again, and the others keep running. To allow more time, retry \
             with --wait=SECONDS"
        ))
    })?;
    if !is_still_active(restart, &report?) {
        return Ok(());
    }
    let id = &restart.resource;
    Err(Error::Unsettled(format!(
        "{id} did not stop, and so was not restarted   -> rota status {id}"
    )))
}

/// Waits until as many instances run as before, or the cluster is idle.
///
/// # Errors
/// When an action on the resource is still pending after `timeout`.
pub fn wait_for_start(
    restart: &Restart,
    client: &mut Client,
    timeout: Duration,
) -> Result<(), Error> {
    let result = poll_status_until(client, &wait::spawn_idle_waiter(timeout), &mut |_, report| {
        is_restarted(restart, report)
    });
    let report = client.status()?;
    let is_busy = |instance: &ResourceReport| {
        instance.pending_state.is_some()
            && restart.includes_instance(&instance.id, &instance.parents)
    };
    // Ignore a timeout that was caused only by actions on other resources.
    if report.resources.iter().any(is_busy) { result } else { Ok(()) }
}

/// The resource's active instances with their nodes. Instances on lost nodes are excluded: they are recovered.
fn active_instances<'r>(
    restart: &Restart,
    report: &'r Status,
) -> Vec<(&'r ResourceReport, &'r NodeName)> {
    let is_lost = |name: &NodeName| {
        let node = report.all_nodes().find(|node| node.name == *name);
        node.is_some_and(|node| {
            matches!(node.state, NodeCondition::Unclean | NodeCondition::Offline)
        })
    };
    let instances = report
        .resources
        .iter()
        .filter(|instance| restart.includes_instance(&instance.id, &instance.parents));
    let locations =
        instances.flat_map(|instance| instance.nodes.iter().map(move |node| (instance, node)));
    locations.filter(|(_, node)| !is_lost(node)).collect()
}

/// Whether an instance that must stop is still active.
fn is_still_active(restart: &Restart, report: &Status) -> bool {
    let is_selected = |name: &NodeName| restart.node.as_ref().is_none_or(|node| name.0 == *node);
    active_instances(restart, report).into_iter().any(|(_, node)| is_selected(node))
}

/// Whether as many instances are active and promoted as before.
fn is_restarted(restart: &Restart, report: &Status) -> bool {
    let active = active_instances(restart, report);
    let is_promoted =
        |instance: &ResourceReport| Role::parse(&instance.role) == Some(Role::Promoted);
    let promoted = active.iter().filter(|(instance, _)| is_promoted(instance)).count();
    let is_up = |instance: &ResourceReport| instance.pending_state.is_none() && !instance.failed;
    active.len() >= restart.places
        && promoted >= restart.promoted
        && active.iter().all(|(instance, _)| is_up(instance))
}
