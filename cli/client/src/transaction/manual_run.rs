//! Keeps the cluster informed of an agent that is run by hand, so that this cannot lead to a second instance.
//!
//! The resource is unmanaged while the agent runs, and is probed afterwards. The meta attribute expires, in case the
//! command is killed.

use std::time::Duration;

use rota_cib::change::{Change, OperationFilter, RecordedOperation};
use rota_cib::resource::{Primitive, Resource};
use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_cib::{Cib, Config, Text};
use rota_edit::error::Error;
use rota_edit::{MANUAL_RUN_PREFIX, TEMPORARY_CONSTRAINT_LIFETIME, expiring_meta_set};

use super::temporary_constraints::edit_config;
use crate::client::Client;
use crate::host::clock::now;

/// How long to wait for actions in progress. One that takes longer is visible in the status.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(5);

/// A primitive whose agent is run by hand on one node.
pub struct ManualRun<'a> {
    /// The CIB that contains the primitive.
    pub cib: &'a Cib,
    /// The primitive whose agent runs.
    pub primitive: &'a Primitive,
    /// The name of the node on which the agent runs.
    pub node: &'a str,
}

impl ManualRun<'_> {
    fn hold_id(&self) -> Text {
        format!("{MANUAL_RUN_PREFIX}{}", self.primitive.id).into()
    }

    /// Whether an earlier run has left the resource unmanaged.
    pub fn is_held(&self) -> bool {
        self.primitive.meta.iter().any(|set| set.id == Some(self.hold_id()))
    }

    /// Leaves the resource unmanaged, and waits for the actions that the cluster has already decided on.
    pub fn hold(&self, client: &mut Client) -> Result<(), Error> {
        let until = now().0.saturating_add_unsigned(TEMPORARY_CONSTRAINT_LIFETIME.as_secs());
        let set = expiring_meta_set(&self.hold_id(), ("is-managed", "false"), until);
        edit_config(client, &|config| self.replace_hold(config, Some(&set)))?;
        settle(client)
    }

    /// Has the resource probed on the node. If the agent has succeeded, earlier failures there no longer count.
    pub fn probe(&self, client: &mut Client, has_succeeded: bool) -> Result<(), Error> {
        let Some(state) = self.cib.status.nodes.iter().find(|it| it.uname == self.node) else {
            return Ok(());
        };
        let (resource, node) = (self.primitive.id.clone(), state.id.clone());
        let change = if has_succeeded {
            Change::ForgetOperations { resource, node: Some(node), filter: OperationFilter::All }
        } else {
            // The cluster does not believe a client's record of a success, and probes instead.
            let id = format!("{resource}_last_0").into();
            let record =
                OperationRecord { id, operation: "monitor".into(), ..OperationRecord::default() };
            let known = state.history.iter().find(|it| it.id == resource).cloned();
            let resource =
                known.unwrap_or(ResourceHistory { id: resource, ..ResourceHistory::default() });
            Change::RecordOperation(Box::new(RecordedOperation { node, resource, record }))
        };
        client.commit_change(&change)?;
        settle(client)
    }

    /// Lets the cluster manage the resource again.
    pub fn release(&self, client: &mut Client) -> Result<(), Error> {
        edit_config(client, &|config| self.replace_hold(config, None))
    }

    fn replace_hold(&self, config: &mut Config, set: Option<&rota_cib::nvset::NvSet>) {
        let primitives = config.resources.iter_mut().flat_map(Resource::primitives_mut);
        for primitive in primitives.filter(|it| it.id == self.primitive.id) {
            primitive.meta.retain(|it| it.id != Some(self.hold_id()));
            primitive.meta.extend(set.cloned());
        }
    }
}

fn settle(client: &mut Client) -> Result<(), Error> {
    match client.wait_idle(SETTLE_TIMEOUT) {
        Err(Error::TimedOut(_)) => Ok(()),
        result => result,
    }
}
