//! Checks and awaits the stops of the resources that a file deletes.

use std::time::Duration;

use rota_cib::{Cib, Text};
use rota_protocol::internal::ORDERED_DELETION;
use rota_status::internal::Status;

use crate::client::Client;
use crate::edit::Outcome;
use crate::edit::desired::preliminary_stop;
use crate::edit::goal::{Goal, Intended};
use crate::error::Error;
use crate::transaction::verify::{StateBeforeCommand, verify_goal};
use crate::transaction::{
    check_stoppable, report_fenced_hosts, stop_before_delete, wait_until_stopped,
};

/// The resources that a commit deletes.
pub(super) struct Deletion<'a> {
    ids: &'a [Text],
    /// The status before the commit, unless they were all stopped.
    status: Option<Status>,
}

impl<'a> Deletion<'a> {
    /// Refuses to delete what the cluster cannot stop. Returns `None` if the configuration has changed, because some
    /// resources had to stop first.
    pub fn prepare(
        client: &mut Client,
        outcome: &'a Outcome,
        cib: &Cib,
    ) -> Result<Option<Self>, Error> {
        let ids = outcome.deleted.as_slice();
        let status = if ids.is_empty() { None } else { check_stoppable(client, ids)? };
        if status.is_some() {
            let retains_ordering = client.cluster_settings()?.level >= ORDERED_DELETION;
            if let Some(stop) = preliminary_stop(&cib.config, outcome, retains_ordering)
                && stop_before_delete(client, &stopped(&stop.deleted), &stop, cib)?
            {
                return Ok(None);
            }
        }
        Ok(Some(Self { ids, status }))
    }

    /// Waits, after the commit, until the resources have stopped.
    pub fn await_stops(
        &self,
        client: &mut Client,
        timeout: Option<Duration>,
        before: &StateBeforeCommand<'_>,
    ) -> Result<(), Error> {
        let Some(status) = &self.status else { return Ok(()) };
        let check = |client: &mut Client| verify_goal(client, &stopped(self.ids), before).map(drop);
        wait_until_stopped(client, self.ids, timeout, &check)?;
        report_fenced_hosts(self.ids, status, &client.status()?);
        Ok(())
    }
}

fn stopped(ids: &[Text]) -> Goal {
    Goal::resources(ids, Intended::Stopped)
}
