//! What a node keeps of each thing that was begun on it, to look for it and take it down as that.

use rota_cib::Cib;
use rota_ids::{Text, strip_instance_suffix};
use rota_transition::{Digests, OpKey, Params, ResourceOp};
use serde::{Deserialize, Serialize};

use crate::limits::ORPHAN_PROBE_TIMEOUT_MS;

use super::running::NOT_RUNNING;

/// Agent and parameters with which something was begun.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Begun {
    /// As the history names it; empty in what an older version left.
    #[serde(default)]
    pub(super) resource: Text,
    pub(super) class: Text,
    pub(super) provider: Option<Text>,
    pub(super) agent: Text,
    pub(super) params: Params,
    /// Of the parameters, as the history has them.
    #[serde(default)]
    pub(super) digests: Digests,
    /// Whether it has been seen to run, and not to have ended since.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) has_run: bool,
    /// Whether it is only supposed to be here: no memory says so, and no history has confirmed it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_guess: bool,
    /// What tells an instance of a unique clone from the others. No plan says that of one that its clone has no more.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) number: Params,
}

/// The options by which an agent knows which instance of a unique clone is meant; none of anything else.
pub(super) fn number_of(op: &ResourceOp) -> Params {
    const UNIQUE: &str = "CRM_meta_globally_unique";
    const NUMBER: [&str; 3] = [UNIQUE, "CRM_meta_clone", "CRM_meta_clone_max"];
    let is_unique = op.meta.iter().any(|(name, value)| name == UNIQUE && value == "true");
    op.meta
        .iter()
        .filter(|(name, _)| is_unique && NUMBER.contains(&name.as_str()))
        .cloned()
        .collect()
}

impl From<&ResourceOp> for Begun {
    fn from(op: &ResourceOp) -> Self {
        Self {
            resource: op.resource.clone(),
            class: op.class.clone(),
            provider: op.provider.clone(),
            agent: op.agent.clone(),
            params: op.params.clone(),
            digests: op.digests.clone(),
            has_run: false,
            is_guess: false,
            number: number_of(op),
        }
    }
}

impl Begun {
    /// Whether the definition has changed since: a restart for it was broken off, say, after its demotion.
    pub(super) fn is_outdated(&self, op: &ResourceOp) -> bool {
        let (then, now) = (&self.digests.start, &op.digests.start);
        !then.is_empty() && !now.is_empty() && then != now || self.is_another(op)
    }

    /// Whether no configuration names it any more.
    pub(super) fn is_orphan(&self, cib: &Cib) -> bool {
        !self.resource.is_empty()
            && cib.config.top_level_resource(strip_instance_suffix(&self.resource)).is_none()
    }

    /// Whether another agent is to look after it now.
    pub(super) fn is_another(&self, op: &ResourceOp) -> bool {
        (&self.class, &self.provider, &self.agent) != (&op.class, &op.provider, &op.agent)
    }

    /// The operation that looks whether it runs; `name` is that of the resource or instance.
    pub(super) fn look(&self, name: &Text) -> ResourceOp {
        let operation = Text::from("monitor");
        ResourceOp {
            resource: self.resource.clone(),
            class: self.class.clone(),
            provider: self.provider.clone(),
            agent: self.agent.clone(),
            key: OpKey { resource: name.clone(), operation: operation.clone(), interval: 0 },
            operation,
            timeout_ms: ORPHAN_PROBE_TIMEOUT_MS,
            expected_rc: NOT_RUNNING,
            is_probe: true,
            params: self.params.clone(),
            meta: self.number.clone(),
            ..ResourceOp::default()
        }
    }
}
