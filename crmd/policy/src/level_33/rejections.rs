//! Keeps an instance on its node, with its old parameters, while its agent rejects the configured ones.

use rota_cib::Cib;
use rota_cib::zone::Zone;
use rota_ids::{WallTime, strip_instance_suffix};

use crate::definitions::{ActiveDefinition, Definitions, Validations};
use crate::model::{ResourceIdx, WorkingSet};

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
    pub(crate) fn pin_rejected(&mut self, definitions: &Definitions) {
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
}
