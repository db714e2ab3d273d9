//! The agent and parameters that an instance runs with.

use crate::transition::{Digests, Params, ResourceOp};
use rota_instance::identity::Service;
use rota_instance::lifecycle::VALIDATE_ACTION;
use rota_types::{OpKind, Text};
use serde::{Deserialize, Serialize};

/// The name of the monitor depth parameter, which belongs to the operation and not to the resource.
const CHECK_LEVEL: &str = "OCF_CHECK_LEVEL";

/// The agent and parameters that an instance runs with. They are kept when the configuration changes: for example, a
/// virtual IP whose address was edited must be removed under its old address.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Definition {
    /// The agent's class.
    pub class: Text,
    /// The provider of an OCF agent.
    pub provider: Option<Text>,
    /// The agent.
    pub agent: Text,
    /// The resolved parameters.
    pub params: Params,
    /// The digest of the parameters that the instance was started with.
    pub digest: Text,
    /// The meta attributes that identify an instance of a globally unique clone.
    pub numbering: Params,
}

impl PartialEq for Definition {
    /// Compares the agent and the start digest, not `params`, because operations can add parameters of their own.
    fn eq(&self, other: &Self) -> bool {
        (&self.digest, &self.class, &self.provider, &self.agent)
            == (&other.digest, &other.class, &other.provider, &other.agent)
    }
}

impl Definition {
    /// Extracts the agent and parameters from a scheduled operation.
    pub fn from_op(op: &ResourceOp) -> Self {
        // A migrated instance keeps the reloadable parameters that it had on the source node.
        let digest =
            if op.kind() == OpKind::MigrateFrom { &op.digests.all } else { &op.digests.start };
        Self {
            class: op.class.clone(),
            provider: op.provider.clone(),
            agent: op.agent.clone(),
            params: op.params.iter().filter(|(name, _)| name != CHECK_LEVEL).cloned().collect(),
            digest: digest.clone(),
            numbering: unique_clone_meta(op),
        }
    }

    /// The service that the definition addresses.
    pub fn service(&self) -> Service<'_> {
        Service::new((&self.class, self.provider.as_deref(), &self.agent), &self.params)
    }

    /// Whether the resource is a fence device, which runs no service.
    pub fn is_fence_device(&self) -> bool {
        self.class == "stonith"
    }

    /// Whether `op` uses the same class, provider and agent as this definition.
    pub fn has_same_agent(&self, op: &ResourceOp) -> bool {
        (&self.class, &self.provider, &self.agent) == (&op.class, &op.provider, &op.agent)
    }

    /// Returns `op` with this definition's agent and parameters, so that it acts on the instance started with them.
    pub fn apply_to(&self, op: &ResourceOp) -> ResourceOp {
        let mut op = op.clone();
        if !self.digest.is_empty() && self.digest == op.digests.start && self.has_same_agent(&op) {
            return op;
        }
        op.class.clone_from(&self.class);
        op.provider.clone_from(&self.provider);
        op.agent.clone_from(&self.agent);
        op.params.retain(|(name, _)| name == CHECK_LEVEL);
        op.params.extend(self.params.iter().cloned());
        op.params.sort();
        // Record the old digest, so that the scheduler sees that the instance is outdated. Monitors are exempt, because
        // an old digest would only get them rescheduled.
        if op.interval == 0 {
            op.digests = Digests { all: self.digest.clone(), ..Digests::default() };
        }
        if !self.numbering.is_empty() && unique_clone_meta(&op).is_empty() {
            op.meta.retain(|(name, _)| self.numbering.iter().all(|(own, _)| own != name));
            op.meta.extend(self.numbering.iter().cloned());
            op.meta.sort();
        }
        op
    }
}

/// Whether an operation validates changed parameters.
pub fn is_validation(op: &ResourceOp) -> bool {
    op.interval == 0 && op.operation == VALIDATE_ACTION
}

fn unique_clone_meta(op: &ResourceOp) -> Params {
    const UNIQUE: &str = "CRM_meta_globally_unique";
    const NAMES: [&str; 3] = [UNIQUE, "CRM_meta_clone", "CRM_meta_clone_max"];
    let is_unique = op.meta.iter().any(|(name, value)| name == UNIQUE && value == "true");
    op.meta
        .iter()
        .filter(|(name, _)| is_unique && NAMES.contains(&name.as_str()))
        .cloned()
        .collect()
}
