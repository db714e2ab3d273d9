//! Checks and awaits the stops of the resources that a command or a file deletes.

use std::time::Duration;

use rota_cib::{Cib, Text};
use rota_edit::Outcome;
use rota_edit::desired::preliminary_stop;
use rota_edit::error::Error;
use rota_edit::goal::{Goal, Intended};
use rota_status::Status;

use crate::client::Client;
use crate::transaction::verify::{StateBeforeCommand, verify_goal};
use crate::transaction::wait::{
    check_stoppable, report_fenced_hosts, stop_before_delete, wait_for_probes, wait_until_stopped,
};

/// The resources that a commit deletes. The cluster stops them after the commit, so a command that fails or is killed
/// has either changed nothing or deleted them.
#[derive(Default)]
pub struct Deletion {
    ids: Vec<Text>,
    /// The status before the commit, unless they were all stopped.
    status: Option<Status>,
}

impl Deletion {
    /// Refuses to delete what the cluster cannot stop. Returns `None` if the configuration has changed, because some
    /// resources had to stop first.
    pub fn prepare(
        client: &mut Client,
        outcome: &Outcome,
        cib: &Cib,
    ) -> Result<Option<Self>, Error> {
        let ids = outcome.deleted.as_slice();
        let is_checked = !ids.is_empty() && !outcome.skips_stop;
        let status = if is_checked { check_stoppable(client, ids)? } else { None };
        if status.is_some() {
            wait_for_probes(client, ids, super::wait_timeout(outcome))?;

            if let Some(stop) = preliminary_stop(&cib.config, outcome)
                && stop_before_delete(
                    client,
                    &stopped(&stop.ids),
                    &stop,
                    super::wait_timeout(outcome),
                    cib,
                )?
            {
                return Ok(None);
            }
        }
        Ok(Some(Self { ids: ids.to_vec(), status }))
    }

    /// Reports the nodes that have been fenced since they ran a deleted resource.
    pub fn report_fencing(&self, client: &mut Client) -> Result<(), Error> {
        if let Some(status) = &self.status {
            report_fenced_hosts(&self.ids, status, &client.status()?);
        }
        Ok(())
    }

    /// Waits, after the commit, until the resources have stopped.
    pub fn await_stops(
        &self,
        client: &mut Client,
        timeout: Option<Duration>,
        before: &StateBeforeCommand<'_>,
    ) -> Result<(), Error> {
        if self.status.is_none() {
            return Ok(());
        }
        let check =
            |client: &mut Client| verify_goal(client, &stopped(&self.ids), before).map(drop);
        wait_until_stopped(client, &self.ids, timeout, &check)?;
        self.report_fencing(client)
    }
}

fn stopped(ids: &[Text]) -> Goal {
    Goal::resources(ids, Intended::Stopped)
}
