//! The conditions between the steps of a rolling maintenance.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use rota_client::client::{Client, OpHistory};
use rota_client::out;
use rota_edit::EditRequest;
use rota_edit::error::Error;
use rota_status::evaluation::{HealthReport, NodeLoss, Votes};
use rota_status::{NodeCondition, NodeReport, Status};
use rota_types::{NodeId, Text, strip_instance_suffix};

use super::lease::Lease;
use super::progress::InstanceCounts;
use crate::commands::health;

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// How long a service may be down in an idle cluster during a drain. Many agents set a promotion score only in their
/// next monitor.
const OUTAGE_GRACE: Duration = Duration::from_secs(30);

const PENDING: &str = "actions are pending";

/// Waits for the cluster, and fails at the first new failure or fencing.
pub(super) struct Gates {
    /// The status when the command began.
    pub initial: Status,
    /// The limit for each wait.
    pub timeout: Duration,
    /// Whether the operator accepts unavailable services.
    pub force: bool,
    /// The services that `--force` has given up for the current node.
    pub given_up: BTreeSet<String>,
    /// Absent until the command owns the job.
    pub lease: Option<Lease>,
}

struct Observation {
    status: Status,
    health: HealthReport,
    is_idle: bool,
}

fn find_node<'s>(status: &'s Status, name: &str) -> Option<&'s NodeReport> {
    status.nodes.iter().find(|node| node.name.as_str() == name)
}

/// The boot id of a current member.
pub(super) fn boot_id<'s>(status: &'s Status, name: &str) -> Option<&'s str> {
    find_node(status, name)
        .filter(|node| node.state.is_member())?
        .incarnation
        .as_deref()?
        .split('/')
        .next()
}

impl Gates {
    /// Checks that the node can be drained, and returns the counts that must be restored afterwards.
    pub fn check_before_drain(&mut self, name: &str) -> Result<InstanceCounts, Error> {
        let status = self.wait_until(false, |_| Ok(None))?;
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
        let (health, loss) = self.check_dispensable(&status, name)?;
        let accepted = health.unavailable.into_iter().chain(loss.stays_down);
        self.given_up = accepted.map(|service| service.resource).collect();
        Ok(InstanceCounts::of(&status))
    }

    /// Checks that the cluster can do without the node, also if its update makes it crash.
    fn check_dispensable(
        &self,
        status: &Status,
        name: &str,
    ) -> Result<(HealthReport, NodeLoss), Error> {
        let client = Client::connect()?;
        let health = health::check(&client, self.timeout)?;
        let Some(loss) = health.node_losses.iter().find(|loss| loss.node == name).cloned() else {
            return Err(Error::Refused(format!(
                "could not predict the effect of stopping {name}: {}",
                health.summary
            )));
        };
        let stalled = client.stalled_nodes()?;
        let stalled = status.nodes.iter().filter(|node| stalled.contains(&NodeId(node.id)));
        let votes = Votes {
            nodes: &status.nodes,
            stalled: &stalled.map(|node| node.name.clone()).collect(),
            tie_breaker: status.tie_breaker.as_ref(),
        };
        let after_shutdown = votes.after_shutdown(|node| node == name).map(|it| it.to_string());
        if let Some(problem) = after_shutdown.or_else(|| loss.quorum_problem.clone()) {
            return Err(Error::Refused(format!(
                "the cluster would lose quorum without {name}: {problem}"
            )));
        }
        let risks = if health.serving { loss.consequences() } else { vec![health.summary.clone()] };
        if risks.is_empty() || self.force {
            return Ok((health, loss));
        }
        Err(Error::NeedsForce(format!("{}. To continue anyway, use --force", risks.join("; "))))
    }

    /// Waits until the node is a member that runs nothing and that the cluster can do without.
    pub fn wait_until_drained(&self, name: &str) -> Result<Status, Error> {
        let mut idle_since = None;
        let status = self.wait_until(true, |seen| {
            let outage = self.outage(seen).filter(|_| seen.is_idle);
            idle_since = outage.as_ref().map(|_| idle_since.unwrap_or_else(Instant::now));
            if let Some(outage) = outage {
                let is_overdue = idle_since.is_some_and(|it| it.elapsed() >= OUTAGE_GRACE);
                return if is_overdue { Err(Error::Unsettled(outage)) } else { Ok(Some(outage)) };
            }
            if find_node(&seen.status, name).is_none_or(|it| it.state != NodeCondition::Standby) {
                return Ok(Some(format!("{name} is not a member in standby")));
            }
            let mut resources = seen.status.resources.iter();
            let hosted = resources.find(|it| it.nodes.iter().any(|node| node.as_str() == name));
            Ok(hosted.map(|it| format!("{name} still runs {}", it.id)))
        })?;
        self.check_dispensable(&status, name)?;
        Ok(status)
    }

    /// The services that are down although the operator has not accepted this.
    fn outage(&self, seen: &Observation) -> Option<String> {
        let down = seen.health.unavailable.iter().map(|it| it.resource.as_str());
        let down = Vec::from_iter(down.filter(|id| !self.given_up.contains(*id)));
        let verb = if down.len() == 1 { "is" } else { "are" };
        (!down.is_empty()).then(|| format!("{} {verb} unavailable", down.join(", ")))
    }

    /// Follows a drain that went wrong. Returns its outage at once, or `None` if the cluster settles without one.
    pub fn find_outage(&self) -> Result<Option<String>, Error> {
        self.poll(|seen| {
            let outage = self.outage(seen);
            let is_known = outage.is_some() || seen.is_idle;
            Ok(if is_known { Ok(outage) } else { Err(PENDING.to_owned()) })
        })
    }

    /// Waits until the cluster has settled after a drain was undone. Returns the outage that remains.
    pub fn wait_until_restored(&self) -> Result<Option<String>, Error> {
        self.poll(|seen| {
            Ok(if seen.is_idle { Ok(self.outage(seen)) } else { Err(PENDING.to_owned()) })
        })
    }

    /// Probes an updated node while it is still in standby. It must not have lost the software of a resource.
    pub fn check_software(&self, name: &str, missing_before: &BTreeSet<Text>) -> Result<(), Error> {
        if find_node(&self.initial, name).is_some_and(|node| node.witness) {
            return Ok(());
        }
        let refresh =
            ["resource", "refresh", &format!("node={name}"), "--force"].map(str::to_owned);
        rota_client::transaction::commit_with_goal(
            &mut Client::connect()?,
            &EditRequest::parse(&refresh)?,
        )?;
        self.wait_until(false, |_| Ok(None))?;
        let missing = &not_installed(name)? - missing_before;
        if missing.is_empty() || self.force {
            return Ok(());
        }
        Err(Error::Unsettled(format!(
            "{name} can no longer run {}: the agent or its software is not installed",
            Vec::from_iter(missing.iter().map(Text::as_str)).join(", ")
        )))
    }

    pub fn wait_until_rebooted(&self, name: &str, old_boot: &str) -> Result<(), Error> {
        let obstacle = |status: &Status| match boot_id(status, name) {
            None => Some(format!("{name} has not returned")),
            Some(boot) => (boot == old_boot).then(|| format!("{name} has not rebooted")),
        };
        self.wait_until(false, |seen| Ok(obstacle(&seen.status))).map(drop)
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
        self.wait_until(true, |seen| Ok(obstacle(&seen.status))).map(drop)
    }

    /// Waits until there is no obstacle and no pending action.
    fn wait_until(
        &self,
        must_serve: bool,
        mut obstacle: impl FnMut(&Observation) -> Result<Option<String>, Error>,
    ) -> Result<Status, Error> {
        self.poll(|seen| {
            self.check_no_incident(&seen.status)?;
            let must_wait = must_serve && !self.force && !seen.health.serving;
            let reason = obstacle(seen)?
                .or_else(|| must_wait.then(|| seen.health.summary.clone()))
                .or_else(|| (!seen.is_idle).then(|| PENDING.to_owned()));
            Ok(reason.map_or_else(|| Ok(seen.status.clone()), Err))
        })
    }

    /// Polls until `step` returns a value instead of a reason for waiting. Prints each new reason.
    fn poll<T>(
        &self,
        mut step: impl FnMut(&Observation) -> Result<Result<T, String>, Error>,
    ) -> Result<T, Error> {
        let (started, mut printed) = (Instant::now(), String::new());
        loop {
            self.lease.iter().try_for_each(Lease::check)?;
            let reason = match observe() {
                Ok(seen) => match step(&seen)? {
                    Ok(value) => return Ok(value),
                    Err(reason) => reason,
                },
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

fn observe() -> Result<Observation, Error> {
    let mut client = Client::connect()?;
    // Only the DC knows of a transition that has not begun yet.
    let is_idle = client.wait_idle(2 * POLL_INTERVAL).is_ok();
    Ok(Observation { health: client.health(false)?, status: client.status()?, is_idle })
}

/// The resources whose latest operation on a node has found the agent or its software missing.
pub(super) fn not_installed(name: &str) -> Result<BTreeSet<Text>, Error> {
    let (cib, _) = Client::connect()?.cib_and_local_node(OpHistory::Include)?;
    let nodes = cib.status.nodes.iter().filter(|node| node.uname == name);
    let missing = nodes.flat_map(|node| node.history.iter()).filter(|history| {
        let latest = history.operations.iter().max_by_key(|record| record.call_id);
        latest.is_some_and(|record| record.is_agent_not_installed())
    });
    Ok(missing.map(|history| strip_instance_suffix(&history.id).into()).collect())
}
