//! What the DC's scheduler knows beyond the CIB. Clients need it to explain or predict a transition.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rota_cib::Cib;
use rota_cib::status::ResourceHistory;
use rota_cib::zone::Zone;
use rota_scheduler::left_running::protect_left_running;
use rota_scheduler::observed::Observations;
use rota_scheduler::{Options, Semantics};
use rota_types::{NodeName, Text, WallTime, strip_instance_suffix};
use serde::{Deserialize, Serialize};

/// A node's view of the cluster, from which a [`SchedulerContext`] can be derived.
pub trait SchedulerContextSource {
    /// The scheduler input outside the CIB, as this node knows it.
    fn scheduler_context(&self) -> SchedulerContext;
}

/// Limits on fencing, and other scheduler input outside the CIB.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SchedulerContext {
    /// The (resource, node) pairs for which a failed stop blocks instead of fencing, because the resource has already
    /// caused another node to be fenced. See [`Options::fencing_exemptions`].
    #[serde(rename = "spared")]
    pub fencing_exemptions: BTreeSet<(Text, NodeName)>,
    /// The online nodes that quorum depends on, which are not fenced for failures. See [`Options::needed`].
    pub needed: BTreeSet<Text>,
    /// The unmanaged resources that nodes left running at their shutdown.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[serde(rename = "left_behind")]
    pub left_running: BTreeMap<NodeName, Vec<ResourceHistory>>,
    /// The resources that may be active on a node and must be probed there. See [`Options::probe_due`].
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    #[serde(rename = "doubted")]
    pub probe_due: BTreeSet<(Text, NodeName)>,
    /// The primitives that may be promoted only on one node. See [`Options::held_promotions`].
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub held_promotions: BTreeMap<Text, NodeName>,
    /// The recorded state of all instances ([`Options::observed`]); set only in a transition's saved input.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed: Option<Arc<Observations>>,
}

impl SchedulerContext {
    /// Derives the scheduler context from a node's snapshot of the cluster state.
    pub fn from_snapshot(source: &impl SchedulerContextSource) -> Self {
        source.scheduler_context()
    }

    /// Finds the node in `nodes` that is exempt from fencing, because this instance's failed stop has already caused
    /// fencing.
    pub fn spared_node(&self, instance: &str, nodes: &[NodeName]) -> Option<&NodeName> {
        let is_match = |(resource, node): &&(Text, NodeName)| {
            (resource == instance || resource == strip_instance_suffix(instance))
                && nodes.contains(node)
        };
        self.fencing_exemptions.iter().find(is_match).map(|(_, node)| node)
    }

    /// The CIB that the DC would schedule from, including the resources left running. Without them, `--dry-run` would
    /// show a start where the command causes a fencing.
    pub fn scheduler_input<'c>(&self, cib: &'c Cib, now: WallTime, zone: &Zone) -> Cow<'c, Cib> {
        let mut cib = Cow::Borrowed(cib);
        if !self.left_running.is_empty() {
            let plan = rota_scheduler::plan(&cib, now, &self.clone().into_options(zone.clone()));
            protect_left_running(cib.to_mut(), &self.left_running, &plan.graph, (now, zone));
        }
        cib
    }

    /// A message if a resource may still run on a node that has left.
    pub fn left_running_reason(&self, resource: &str) -> Option<Text> {
        let is_match = |history: &ResourceHistory| {
            strip_instance_suffix(&history.id) == strip_instance_suffix(resource)
        };
        let (node, _) = self.left_running.iter().find(|(_, left)| left.iter().any(is_match))?;
        Some(
            format!("{node} left the cluster without stopping it, so it may still run there")
                .into(),
        )
    }

    /// The DC's scheduler options.
    pub fn into_options(self, zone: Zone) -> Options {
        let Self { fencing_exemptions, needed, probe_due, held_promotions, observed, .. } = self;
        Options {
            explain: true,
            zone,
            fencing_exemptions,
            needed,
            probe_due,
            held_promotions,
            observed,
            semantics: Semantics::Live,
            ..Options::default()
        }
    }
}
