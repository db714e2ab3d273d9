//! Scheduler input: the agents and parameters that the instances of a live cluster run with.

use std::collections::BTreeMap;

use rota_cib::zone::Zone;
use rota_cib::{Cib, Text};
use rota_ids::{OpKind, WallTime, strip_instance_suffix};
use rota_instance::identity::{Claim, DefinitionStatus, Service};
use rota_instance::lifecycle::Validation;
use rota_transition::Params;
use rustc_hash::FxHashMap;

use crate::model::{NodeIdx, ResourceIdx, WorkingSet};

/// The validations of changed parameters, by instance name and node name.
pub type Validations = BTreeMap<(Text, Text), Validation>;

/// The definitions in use.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Definitions {
    /// Each definition that an instance may be running with.
    pub active: Vec<ActiveDefinition>,
    /// The known validations. If `None`, changes are applied without validation.
    pub validations: Option<Validations>,
}

/// A definition that an instance may be running with.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ActiveDefinition {
    /// The instance's name.
    pub instance: Text,
    /// The node's name.
    pub node: Text,
    /// The agent's class, provider and name.
    pub agent: (Text, Option<Text>, Text),
    /// The parameters.
    pub params: Params,
    /// The digest of the parameters.
    pub digest: Text,
    /// Whether the instance may be promoted.
    pub may_be_promoted: bool,
    /// Whether an action in flight ends the use of this definition.
    pub is_being_released: bool,
}

impl ActiveDefinition {
    /// The instance's claim on its service.
    pub fn claim(&self, status: DefinitionStatus) -> Claim<'_> {
        let (class, provider, name) = &self.agent;
        let service = Service::new((class, provider.as_deref(), name), &self.params);
        Claim::new(service, status, self.may_be_promoted)
    }
}

/// The validations that have rejected the parameters that are configured now.
pub fn current_rejections(
    cib: &Cib,
    now: WallTime,
    zone: &Zone,
    mut validations: Validations,
) -> Validations {
    validations.retain(|_, it| it.rejection.is_some());
    if validations.is_empty() {
        return validations;
    }
    crate::unpack::build_working_set(cib, now.0, zone).current_rejections(&validations)
}

impl WorkingSet<'_> {
    /// Adds the definitions in use. Must precede the history.
    pub(crate) fn set_definitions(&mut self, definitions: &Definitions) {
        self.retired_definitions = self.find_retired(&definitions.active);
        self.validations.clone_from(&definitions.validations);
        let Some(validations) = definitions.validations.as_ref().filter(|it| !it.is_empty()) else {
            return;
        };
        for (instance, _) in self.current_rejections(validations).into_keys() {
            let mut old = self.retired_definitions.iter().filter(|(it, _)| it.instance == instance);
            // Keeping a service that another resource is to take over would run it twice.
            if old.any(|(it, _)| self.is_reassigned(it, &definitions.active)) {
                continue;
            }
            self.rejected_changes.insert(strip_instance_suffix(&instance).into());
            // The resource could not start on another node.
            self.options.held.insert(instance);
        }
    }

    /// Whether the agent has rejected the resource's configured parameters, so that its instances keep their old ones.
    pub(crate) fn is_change_rejected(&self, rid: ResourceIdx) -> bool {
        self.rejected_changes.contains(&self.rscs[rid].conf_id)
    }

    /// The digest of the parameters that a start on this node would use.
    pub(crate) fn start_digest(&self, rid: ResourceIdx, nid: NodeIdx) -> Text {
        self.digest(self.op_call(rid, Some(nid), OpKind::Start.name(), 0))
    }

    fn configured_primitives(&self) -> FxHashMap<&str, ResourceIdx> {
        let all = self.rscs.enumerate().filter(|(_, it)| it.is_primitive() && !it.orphan);
        all.map(|(rid, it)| (it.conf_id.as_str(), rid)).collect()
    }

    /// Whether another resource of the same agent is about to use a value that this definition's resource has given up.
    fn is_reassigned(&self, old: &ActiveDefinition, active: &[ActiveDefinition]) -> bool {
        let (mut configured, nid) =
            (self.configured_primitives(), self.node_by_name.get(&old.node));
        let params = |rid| self.params(rid, nid.copied());
        let Some(new) = configured.remove(strip_instance_suffix(&old.instance)).map(params) else {
            return false;
        };
        let (kept, given_up): (Vec<_>, Vec<_>) = old.params.iter().partition(|it| new.contains(it));
        configured.retain(|_, rid| self.conf(*rid).is_some_and(|it| it.agent == old.agent.2));
        configured.into_iter().any(|(id, rid)| {
            let other = params(rid);
            given_up.iter().filter(|value| other.contains(value)).any(|value| {
                match active.iter().find(|it| strip_instance_suffix(&it.instance) == id) {
                    Some(running) => !running.params.contains(value),
                    // A stopped resource that differs elsewhere merely shares a setting, such as a netmask.
                    None => {
                        kept.iter().all(|own| other.iter().all(|it| it.0 != own.0 || it == *own))
                    }
                }
            })
        })
    }

    fn current_rejections(&self, validations: &Validations) -> Validations {
        let configured = self.configured_primitives();
        let mut rejections = validations.clone();
        rejections.retain(|(instance, node), it| {
            let at =
                configured.get(strip_instance_suffix(instance)).zip(self.node_by_name.get(node));
            it.rejection.is_some()
                && at.is_some_and(|(&rid, &nid)| self.start_digest(rid, nid) == it.digest)
        });
        rejections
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
