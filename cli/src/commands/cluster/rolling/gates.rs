//! The conditions between the steps of a rolling maintenance.

use std::time::{Duration, Instant};

use rota_status::internal::Status;
use rota_status::{NodeCondition, NodeReport};

use super::progress::InstanceCounts;
use crate::client::Client;
use crate::commands::health;
use crate::error::Error;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Waits for the cluster, and fails at the first new failure or fencing.
pub(super) struct Gates {
    /// The status when the command began.
    pub initial: Status,
    /// The limit for each wait.
    pub timeout: Duration,
    /// Whether the operator accepts unavailable services.
    pub force: bool,
}

fn find_node<'s>(status: &'s Status, name: &str) -> Option<&'s NodeReport> {
    status.nodes.iter().find(|node| node.name.as_str() == name)
}

/// The boot id of a current member.
pub(super) fn boot_id<'s>(status: &'s Status, name: &str) -> Option<&'s str> {
    find_node(status, name)
        .filter(|node| node.state.is_member())?
        .life
        .as_deref()?
        .split('/')
        .next()
}

impl Gates {
    /// Checks that the node can be drained, and returns the counts that must be restored afterwards.
    pub fn check_before_drain(&self, name: &str) -> Result<InstanceCounts, Error> {
        let status = self.wait_until(false, |_| None)?;
        if !find_node(&status, name).is_some_and(NodeReport::is_healthy) {
            return Err(Error::Refused(format!(
                "{name} is offline, in standby or in maintenance; bring it online, or name only the other nodes"
            )));
        }
        let mut hosted =
            status.resources.iter().filter(|it| it.nodes.iter().any(|node| node.as_str() == name));
        if let Some(stuck) = hosted.find(|it| !it.managed || it.blocked) {
            return Err(Error::Refused(format!(
                "{name} cannot be drained, because {} is unmanaged or blocked",
                stuck.id
            )));
        }
        self.check_dispensable(&status, name)?;
        Ok(InstanceCounts::of(&status))
    }

    /// Checks that the cluster can do without the node.
    fn check_dispensable(&self, status: &Status, name: &str) -> Result<(), Error> {
        let health = health::check(&Client::connect()?, self.timeout)?;
        let Some(loss) = health.node_losses.iter().find(|loss| loss.node == name) else {
            return Err(Error::Refused(format!(
                "could not predict the effect of stopping {name}: {}",
                health.summary
            )));
        };
        // One of two voters may leave gracefully.
        let voters = status.nodes.iter().filter(|node| node.votes).count();
        if let Some(problem) = loss.quorum_problem.as_ref().filter(|_| voters > 2) {
            return Err(Error::Refused(format!(
                "the cluster would lose quorum without {name}: {problem}"
            )));
        }
        let risks = if health.serving { loss.consequences() } else { vec![health.summary.clone()] };
        if risks.is_empty() || self.force {
            return Ok(());
        }
        Err(Error::Doubted(format!("{}. To continue anyway, use --force", risks.join("; "))))
    }

    /// Waits until the node is a member that runs nothing and that the cluster can do without.
    pub fn wait_until_drained(&self, name: &str) -> Result<Status, Error> {
        let status = self.wait_until(true, |status| {
            if find_node(status, name).is_none_or(|node| node.state != NodeCondition::Standby) {
                return Some(format!("{name} is not a member in standby"));
            }
            let hosted = status
                .resources
                .iter()
                .find(|it| it.nodes.iter().any(|node| node.as_str() == name))?;
            Some(format!("{name} still runs {}", hosted.id))
        })?;
        self.check_dispensable(&status, name)?;
        Ok(status)
    }

    pub fn wait_until_rebooted(&self, name: &str, old_boot: &str) -> Result<(), Error> {
        let obstacle = |status: &Status| match boot_id(status, name) {
            None => Some(format!("{name} has not returned")),
            Some(boot) => (boot == old_boot).then(|| format!("{name} has not rebooted")),
        };
        self.wait_until(false, obstacle).map(drop)
    }

    /// Waits until redundancy is restored. Availability alone would let the next replica stop during a resync.
    pub fn wait_until_recovered(&self, name: &str, before: InstanceCounts) -> Result<(), Error> {
        let obstacle = |status: &Status| {
            let now = InstanceCounts::of(status);
            if !find_node(status, name).is_some_and(NodeReport::is_healthy) {
                Some(format!("{name} is not online"))
            } else if now.active < before.active {
                Some(format!("{} of {} instances are active", now.active, before.active))
            } else {
                (now.promoted < before.promoted).then(|| {
                    format!("{} of {} instances are promoted", now.promoted, before.promoted)
                })
            }
        };
        self.wait_until(true, obstacle).map(drop)
    }

    /// Polls until there is no obstacle and no pending action. Prints each new reason for waiting.
    fn wait_until(
        &self,
        must_serve: bool,
        obstacle: impl Fn(&Status) -> Option<String>,
    ) -> Result<Status, Error> {
        let (started, mut printed) = (Instant::now(), String::new());
        loop {
            let reason = match observe() {
                Ok((status, outage, is_idle)) => {
                    self.check_no_incident(&status)?;
                    let busy = (!is_idle).then(|| "actions are pending".to_owned());
                    match obstacle(&status)
                        .or(outage.filter(|_| must_serve && !self.force))
                        .or(busy)
                    {
                        Some(reason) => reason,
                        None => return Ok(status),
                    }
                }
                // The maintenance may restart the local daemon.
                Err(Error::NoDaemon(reason)) => reason,
                Err(error) => return Err(error),
            };
            if started.elapsed() >= self.timeout {
                return Err(Error::TimedOut(format!(
                    "timed out after {} s: {reason}",
                    self.timeout.as_secs()
                )));
            }
            if reason != printed {
                out!("  waiting: {reason}");
                printed = reason;
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    fn check_no_incident(&self, status: &Status) -> Result<(), Error> {
        let incident = if let Some(fencing) =
            status.fencing_history.iter().find(|it| !self.initial.fencing_history.contains(it))
        {
            format!("fencing of {}: {}", fencing.target, fencing.outcome)
        } else if let Some(failure) =
            status.failures.iter().find(|it| !self.initial.failures.contains(it))
        {
            format!("{} failed on {}: {}", failure.key, failure.node, failure.reason)
        } else {
            return Ok(());
        };
        Err(Error::Unsettled(incident))
    }
}

/// The status, the current outage if there is one, and whether the cluster is idle.
fn observe() -> Result<(Status, Option<String>, bool), Error> {
    let mut client = Client::connect()?;
    // Only the DC knows of a transition that has not begun yet.
    let is_idle = client.wait_idle(2 * POLL_INTERVAL).is_ok();
    let health = client.health(false)?;
    Ok((client.status()?, (!health.serving).then_some(health.summary), is_idle))
}
