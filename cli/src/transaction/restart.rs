//! Carries out a restart. The bans are lifted as soon as the resource has stopped, even if the cluster is busy.

use std::time::{Duration, Instant};

use rota_cib::constraint::Role;
use rota_ids::NodeName;
use rota_status::{NodeCondition, ResourceReport, StatusReport};

use crate::client::Client;
use crate::edit::Restart;
use crate::error::Error;
use crate::transaction::temporary::Temporary;
use crate::transaction::wait::{self, PATIENCE, look_until};

impl Restart {
    /// Waits for the stop and the start, then runs `check`. `asked` limits the total time; with it, dependent resources
    /// are awaited too.
    ///
    /// # Errors
    /// As [`Restart::stop`], [`Restart::start`] and `check`.
    pub fn see_through(
        &self,
        client: &mut Client,
        constraints: &[String],
        asked: Option<Duration>,
        check: &dyn Fn(&mut Client) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let begun = Instant::now();
        self.stop(client, constraints, asked.unwrap_or(PATIENCE))?;
        let left = asked.map_or(PATIENCE, |asked| asked.saturating_sub(begun.elapsed()));
        self.start(client, left)?;
        if let Some(asked) = asked {
            client.wait_idle(asked.saturating_sub(begun.elapsed()))?;
        }
        check(client)
    }

    /// Waits for the stop, and removes the temporary constraints.
    ///
    /// # Errors
    /// When the stop fails, times out or is interrupted. The constraints are still removed.
    pub fn stop(
        &self,
        client: &mut Client,
        constraints: &[String],
        patience: Duration,
    ) -> Result<(), Error> {
        let ends = wait::ends(patience);
        let mut put = Temporary::find(client, constraints)?;
        let ended = look_until(client, &ends, &mut |client, report| {
            put.keep(client);
            !self.is_there(report)
        });
        let report = client.status();
        put.remove(client)?;
        ended.map_err(|error| {
            Error::TimedOut(format!(
                "{error}. The restart is cancelled: resource instances that are already stopping \
                 will be started again, and the others keep running. To allow more time, retry \
                 with --wait=SECONDS"
            ))
        })?;
        if !self.is_there(&report?) {
            return Ok(());
        }
        let id = &self.resource;
        Err(Error::Unsettled(format!(
            "{id} did not stop, and so was not restarted   -> rota status {id}"
        )))
    }

    /// Waits until as many instances run as before, or the cluster is idle.
    ///
    /// # Errors
    /// When an action on the resource is still pending after `patience`.
    pub fn start(&self, client: &mut Client, patience: Duration) -> Result<(), Error> {
        let ended =
            look_until(client, &wait::rests(patience), &mut |_, report| self.is_back(report));
        let report = client.status()?;
        let is_busy =
            |one: &ResourceReport| one.doing.is_some() && self.is_about(&one.id, &one.parents);
        // The cluster may be busy with something else.
        if report.resources.iter().any(is_busy) { ended } else { Ok(()) }
    }

    /// The active instances with their nodes. Those on a lost node are recovered, not restarted.
    fn active<'r>(&self, report: &'r StatusReport) -> Vec<(&'r ResourceReport, &'r NodeName)> {
        let is_lost = |name: &NodeName| {
            let node = report.each_node().find(|node| node.name == *name);
            node.is_some_and(|node| {
                matches!(node.state, NodeCondition::Unclean | NodeCondition::Offline)
            })
        };
        let ours = report.resources.iter().filter(|one| self.is_about(&one.id, &one.parents));
        let places = ours.flat_map(|one| one.nodes.iter().map(move |node| (one, node)));
        places.filter(|(_, node)| !is_lost(node)).collect()
    }

    /// Whether an instance that must stop is still active.
    fn is_there(&self, report: &StatusReport) -> bool {
        let is_meant = |name: &NodeName| self.node.as_ref().is_none_or(|node| name.0 == *node);
        self.active(report).into_iter().any(|(_, node)| is_meant(node))
    }

    /// Whether as many instances are active and promoted as before.
    fn is_back(&self, report: &StatusReport) -> bool {
        let active = self.active(report);
        let is_promoted = |one: &ResourceReport| Role::parse(&one.role) == Some(Role::Promoted);
        let promoted = active.iter().filter(|(one, _)| is_promoted(one)).count();
        let is_up = |one: &ResourceReport| one.doing.is_none() && !one.failed;
        active.len() >= self.places
            && promoted >= self.promoted
            && active.iter().all(|(one, _)| is_up(one))
    }
}
