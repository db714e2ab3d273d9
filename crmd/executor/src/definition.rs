//! The agent and parameters that an instance runs with.

use rota_ids::{OpKind, Text};
use rota_transition::{Digests, Params, ResourceOp};
use serde::{Deserialize, Serialize};

/// A parameter of the monitor, not of the resource.
const CHECK_LEVEL: &str = "OCF_CHECK_LEVEL";

/// What an agent needs to address a running instance. It outlives the configuration: a virtual IP
/// whose address was edited has to be removed under the old address.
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
    /// The digest of the parameters of its start.
    pub digest: Text,
    /// The meta attributes that identify an instance of a globally unique clone.
    pub numbering: Params,
}

impl PartialEq for Definition {
    /// Operations can have parameters of their own, so the digest decides.
    fn eq(&self, other: &Self) -> bool {
        (&self.digest, &self.class, &self.provider, &self.agent)
            == (&other.digest, &other.class, &other.provider, &other.agent)
    }
}

impl Definition {
    /// The definition that the scheduler wrote into an operation.
    pub fn from_op(op: &ResourceOp) -> Self {
        // A migrating instance arrives with the reloadable parameters that it had.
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

    /// Whether it is a fence device, which holds no service.
    pub fn is_fence_device(&self) -> bool {
        self.class == "stonith"
    }

    /// Whether the operation calls the same agent.
    pub fn has_same_agent(&self, op: &ResourceOp) -> bool {
        (&self.class, &self.provider, &self.agent) == (&op.class, &op.provider, &op.agent)
    }

    /// The operation, addressed to the copy that runs with this definition.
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
        // The record tells the scheduler that the instance is out of date. A monitor with an old
        // digest would only be scheduled again.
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
