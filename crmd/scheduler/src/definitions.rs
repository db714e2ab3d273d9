//! Scheduler input: the agents and parameters that the instances of a live cluster run with.

use rota_cib::Text;
use rota_instance::identity::DefinitionStatus;
use rota_types::{OpKind, strip_instance_suffix};
use rustc_hash::FxHashMap;

pub use crate::model::ActiveDefinition;
use crate::model::RetainedOrdering;
use crate::model::{NodeIdx, ResourceIdx, WorkingSet};

/// The definitions in use.
#[derive(Clone, Debug, Default)]
pub struct Definitions {
    /// Each definition that an instance may be running with.
    pub active: Vec<ActiveDefinition>,
    /// The orderings of the deleted resources that have not stopped yet.
    pub retained_orderings: Vec<RetainedOrdering>,
}

impl WorkingSet<'_> {
    /// Adds the definitions in use. Must precede the history.
    pub(crate) fn set_definitions(&mut self, definitions: &Definitions) {
        self.mark_deleted();
        self.retained_orderings.clone_from(&definitions.retained_orderings);
        self.retired_definitions = self.find_retired(&definitions.active);
    }

    /// The digest of the parameters that a start on this node would use.
    pub(crate) fn start_digest(&self, rid: ResourceIdx, nid: NodeIdx) -> Text {
        self.digest(self.op_call(rid, Some(nid), OpKind::Start.name(), 0))
    }

    pub(crate) fn configured_primitives(&self) -> FxHashMap<&str, ResourceIdx> {
        let all = self.rscs.enumerate().filter(|(_, it)| it.is_primitive() && !it.orphan);
        all.map(|(rid, it)| (it.conf_id.as_str(), rid)).collect()
    }

    /// The definitions that may be in use although the configuration no longer has them.
    fn find_retired(
        &self,
        active: &[ActiveDefinition],
    ) -> Vec<(ActiveDefinition, DefinitionStatus)> {
        if active.is_empty() {
            return Vec::new();
        }
        let configured = self.configured_primitives();
        let status = |it: &ActiveDefinition| {
            let nid =
                *self.node_by_name.get(&it.node).filter(|nid| !self.is_assumed_down(**nid))?;
            let Some(&rid) = configured.get(strip_instance_suffix(&it.instance)) else {
                // The cluster gives up the services of orphans that it is configured not to stop.
                return self.props.stop_orphans.then_some(DefinitionStatus::Deleted);
            };
            let (conf, (class, provider, name)) = (self.conf(rid)?, &it.agent);
            let is_current = (&conf.class, &conf.provider, &conf.agent) == (class, provider, name)
                && (it.digest.is_empty() || it.digest == self.start_digest(rid, nid));
            (!is_current).then_some(DefinitionStatus::Superseded)
        };
        active.iter().filter_map(|it| status(it).map(|status| (it.clone(), status))).collect()
    }
}
