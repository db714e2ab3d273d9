//! Orders a resource's actions after the release of its service by a deleted or redefined resource.

use std::collections::BTreeMap;

use rota_instance::identity::{Access, Conflict, DefinitionStatus, Service};
use rota_types::{OpKind, strip_instance_suffix};
use rustc_hash::FxHashMap;
use smol_str::format_smolstr;

use crate::assign::Assignment;
use crate::definitions::ActiveDefinition;
use crate::model::{NodeIdx, ResourceIdx};
use crate::options::Semantics;
use crate::schedule::actions::{ActionIdx, ActionKind, ActionReason, Actions, ParamChange, edge};

/// An instance that may be running with a definition that the configuration no longer has.
struct Predecessor {
    definition: ActiveDefinition,
    status: DefinitionStatus,
    nid: NodeIdx,
    /// The actions that can end the use of the definition.
    releases: Vec<ActionIdx>,
    /// Whether a start that is only possibly the same service waits for those actions.
    delays_starts: bool,
}

/// The predecessors of one scheduler run.
pub(super) struct Handovers(Vec<Predecessor>);

impl Handovers {
    pub fn new(world: &Assignment<'_>, acts: &Actions) -> Self {
        let retired = match world.options.observed {
            Some(_) => world.retired_definitions.clone(),
            None => orphans_from_history(world),
        };
        let histories = world.histories.iter().take_while(|_| !retired.is_empty());
        let instances: FxHashMap<(&str, NodeIdx), ResourceIdx> =
            histories.map(|(rid, nid, history)| ((history.id.as_str(), *nid), *rid)).collect();
        let open = retired.into_iter().filter(|(it, _)| !it.is_being_released);
        let predecessors = open.filter_map(|(definition, status)| {
            let nid = *world.node_by_name.get(&definition.node)?;
            let rid = instances.get(&(definition.instance.as_str(), nid)).copied();
            // A probe that finds the instance aborts the transition.
            let kinds = [ActionKind::Monitor, ActionKind::Stop, ActionKind::Reload];
            let releases = kinds.iter().filter_map(|&it| acts.find(rid?, it, Some(nid))).collect();
            let change = rid.and_then(|rid| acts.drift.param_changes.get(&rid));
            let delays_starts = world.options.observed.is_some()
                && world.presence[nid].online
                && !matches!(change, Some(ParamChange::Reload(_)));
            Some(Predecessor { definition, status, nid, releases, delays_starts })
        });
        Self(predecessors.collect())
    }

    /// Orders probes, and blocks the activations that the admission check would refuse.
    pub fn add_requirements(&self, world: &Assignment<'_>, acts: &mut Actions) {
        for aid in acts.acts.ids().take_while(|_| !self.0.is_empty()) {
            if acts.acts[aid].optional {
                continue;
            }
            for (predecessor, conflict) in self.conflicts(world, acts, aid) {
                if conflict == Conflict::Exclusive && world.options.observed.is_some() {
                    require_release(acts, predecessor, aid);
                } else if acts.acts[aid].kind == ActionKind::Monitor {
                    order_probe(world, acts, predecessor, aid);
                }
            }
        }
    }

    /// Orders the scheduled activations after the releases. One pseudo-action for each agent keeps the number of edges
    /// linear.
    pub fn order_activations(&self, world: &Assignment<'_>, acts: &mut Actions) {
        let mut gates = BTreeMap::new();
        for aid in acts.acts.ids().take_while(|_| !self.0.is_empty()) {
            let action = &acts.acts[aid];
            if !acts.is_scheduled(aid) || action.pseudo || action.kind == ActionKind::Monitor {
                continue;
            }
            let mut agents = Vec::new();
            for (predecessor, conflict) in self.conflicts(world, acts, aid) {
                let agent = &predecessor.definition.agent.2;
                if conflict == Conflict::Exclusive {
                    predecessor.releases.iter().for_each(|&it| acts.order(it, aid, edge::ORDER));
                } else if predecessor.delays_starts && !agents.contains(&agent) {
                    agents.push(agent);
                }
            }
            for agent in agents {
                let gate = acts.pseudo_action(format_smolstr!("released_{agent}"), None);
                acts.acts[gate].optional = false;
                acts.order(gate, aid, edge::SERIALIZE);
                gates.insert(agent, gate);
            }
        }
        for predecessor in self.0.iter().filter(|it| it.delays_starts) {
            if let Some(&gate) = gates.get(&predecessor.definition.agent.2) {
                let probes = probes_without_history(world, acts, predecessor);
                let releases = predecessor.releases.iter().chain(&probes);
                releases.for_each(|&it| acts.order(it, gate, edge::ORDER));
            }
        }
    }

    fn conflicts(
        &self,
        world: &Assignment<'_>,
        acts: &Actions,
        aid: ActionIdx,
    ) -> Vec<(&Predecessor, Conflict)> {
        let action = &acts.acts[aid];
        let rid = action.rid.filter(|&it| world.rscs[it].is_primitive() && !world.rscs[it].orphan);
        let Some((rid, conf)) = rid.and_then(|rid| Some((rid, world.conf(rid)?))) else {
            return Vec::new();
        };
        let access = match action.kind {
            ActionKind::Monitor if action.interval_ms == 0 => Access::Probe,
            ActionKind::Start => crate::limits::resource_limits(world, rid, &[]).start_access(),
            ActionKind::Promote => Access::Promote,
            _ => return Vec::new(),
        };
        let params = world.op_params(world.planned_call(rid, action.node, OpKind::Start.name(), 0));
        let service = Service::new((&conf.class, conf.provider.as_deref(), &conf.agent), &params);
        let own_id = world.rscs[rid].conf_id.as_str();
        self.0
            .iter()
            .filter(|it| strip_instance_suffix(&it.definition.instance) != own_id)
            .map(|it| {
                let claim = it.definition.claim(it.status);
                (it, claim.conflict(service, access, action.node == Some(it.nid)))
            })
            .filter(|(_, conflict)| *conflict != Conflict::None)
            .collect()
    }
}

/// Delays a probe that could adopt the predecessor's service.
fn order_probe(
    world: &Assignment<'_>,
    acts: &mut Actions,
    predecessor: &Predecessor,
    probe: ActionIdx,
) {
    if predecessor.status == DefinitionStatus::Deleted {
        return predecessor.releases.iter().for_each(|&it| acts.order(it, probe, edge::ORDER));
    }
    // A configured predecessor has orderings of its own, and may be waiting for this very probe.
    let probes = probes_without_history(world, acts, predecessor);
    for &release in predecessor.releases.iter().chain(&probes) {
        if !acts.acts[release].optional {
            acts.order(release, probe, edge::TENTATIVE);
        }
    }
}

/// The probes of a predecessor whose history a refresh has deleted. Its stop is scheduled only once they have found it.
fn probes_without_history(
    world: &Assignment<'_>,
    acts: &Actions,
    predecessor: &Predecessor,
) -> Vec<ActionIdx> {
    let id = strip_instance_suffix(&predecessor.definition.instance);
    let all = world.rscs.enumerate().take_while(|_| predecessor.releases.is_empty());
    all.filter(|(_, it)| it.is_primitive() && it.conf_id == id)
        .filter_map(|(rid, _)| acts.find(rid, ActionKind::Monitor, Some(predecessor.nid)))
        .collect()
}

/// Makes an activation depend on the predecessor's release, or blocks it if none is possible.
fn require_release(acts: &mut Actions, predecessor: &Predecessor, activation: ActionIdx) {
    if let Some(&release) = predecessor.releases.iter().find(|&&it| acts.is_scheduled(it)) {
        return acts.order(release, activation, edge::BLOCKS_IF_REQUIRED);
    }
    let ActiveDefinition { instance, node, .. } = &predecessor.definition;
    let action = &mut acts.acts[activation];
    (action.runnable, action.never_runnable, action.has_blocking_reason) = (false, true, true);
    action.reason = Some(ActionReason::Described(format_smolstr!(
        "the same service may still be running as {instance} on {node}. If you have stopped it, run 'rota \
         resource confirm-stopped {} {node}'",
        strip_instance_suffix(instance)
    )));
}

/// Without an instance table, only the agents of deleted resources are known.
fn orphans_from_history(world: &Assignment<'_>) -> Vec<(ActiveDefinition, DefinitionStatus)> {
    let histories =
        world.histories.iter().take_while(|_| world.options.semantics == Semantics::Live);
    histories
        .filter(|(rid, ..)| world.rscs[*rid].orphan && world.rscs[*rid].parent.is_none())
        .filter_map(|&(rid, nid, history)| {
            let conf = world.conf(rid)?;
            let definition = ActiveDefinition {
                instance: history.id.clone(),
                node: world.nodes[nid].name.clone(),
                agent: (conf.class.clone(), conf.provider.clone(), conf.agent.clone()),
                ..ActiveDefinition::default()
            };
            Some((definition, DefinitionStatus::Deleted))
        })
        .collect()
}
