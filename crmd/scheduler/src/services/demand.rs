//! Whether this cluster is meant to run a resource, and in which role. This does not depend on what is running.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::constraint::{LossPolicy, Role};
use rota_cib::remote::ENROLLED_ATTRIBUTE;
use rota_cib::resource::Resource;
use rota_cib::status::{NodeState, Status, TicketState};
use rota_cib::zone::Zone;
use rota_cib::{Cib, Config, Text};
use rota_types::WallTime;

use super::dependencies::Dependencies;
use crate::model::{ResourceIdx, WorkingSet};
use crate::unpack::build_working_set;

/// The demand for each configured primitive.
pub type Demands = BTreeMap<Text, Demand>;

/// What is expected of a primitive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Demand {
    /// Why the primitive is meant to be stopped in this cluster; `None` if it is wanted here.
    pub not_wanted: Option<NotWanted>,
    /// Whether only a promoted instance serves.
    pub needs_promotion: bool,
    /// The service that the primitive provides. Fence devices, connections and the other parts of a bundle have none.
    pub service: Option<Text>,
}

/// Why a resource is meant to be stopped.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotWanted {
    /// It has `target-role=Stopped`.
    #[error("it is disabled")]
    Disabled,
    /// The cluster has `stop-all-resources`.
    #[error("everything is stopped (stop-all-resources)")]
    StopAll,
    /// It needs this ticket, itself or through another resource.
    #[error("another site holds ticket {0}")]
    TicketElsewhere(Text),
}

/// Whether the ticket manager has recorded another owner of a ticket, whose grant has not expired.
pub fn is_held_elsewhere(ticket: &TicketState, now: WallTime) -> bool {
    !ticket.is_granted() && ticket.owner().is_some() && !ticket.has_expired(now)
}

/// The demand for each primitive.
pub fn demands(cib: &Cib, now: WallTime, zone: &Zone) -> Demands {
    collect(&mut build_working_set(cib, now.0, zone), &mut Dependencies::default())
}

/// Follows the demands through successive CIBs. Most changes concern a few resources, and only those are evaluated.
#[derive(Debug, Default)]
pub struct DemandTracker {
    /// The inputs of the last result, if each top-level resource could be evaluated by itself.
    inputs: Option<(Config, Status)>,
}

impl DemandTracker {
    /// [`demands`] for the next CIB. `previous` is the result of the last call.
    pub fn update(&mut self, previous: &Demands, cib: &Cib, now: WallTime, zone: &Zone) -> Demands {
        let before = std::mem::replace(&mut self.inputs, independent_inputs(cib, now));
        let (Some((before, old_status)), Some((after, status))) = (before, &self.inputs) else {
            return demands(cib, now, zone);
        };
        let with_resources = Config { resources: after.resources.clone(), ..before.clone() };
        if with_resources != *after || old_status != *status {
            return demands(cib, now, zone);
        }
        let demands_of = |resources: &[Resource]| {
            let config = Config { resources: resources.to_vec().into(), ..after.clone() };
            demands(&Cib { header: cib.header.clone(), config, status: status.clone() }, now, zone)
        };
        let (removed, added) = without_common_ends(&before.resources, &after.resources);
        let (mut all, outdated) = (previous.clone(), demands_of(removed));
        all.retain(|id, _| !outdated.contains_key(id));
        all.extend(demands_of(added));
        debug_assert_eq!(all, demands(cib, now, zone));
        all
    }
}

/// What the demands depend on, unless a ticket, a reference or a rule can relate one resource to anything else.
fn independent_inputs(cib: &Cib, now: WallTime) -> Option<(Config, Status)> {
    if cib.status.tickets.iter().any(|it| is_held_elsewhere(it, now))
        || rota_cib::may_contain_references(&cib.config)
    {
        return None;
    }
    let Config { properties, nodes, resources, templates, rsc_defaults, .. } = &cib.config;
    let config = Config {
        properties: properties.clone(),
        nodes: nodes.clone(),
        resources: resources.clone(),
        templates: templates.clone(),
        rsc_defaults: rsc_defaults.clone(),
        ..Config::default()
    };
    // The connection of an enrolled remote host is not scheduled as a resource.
    let enrolled =
        cib.status.nodes.iter().filter(|it| it.is_enrolled_remote()).map(|it| NodeState {
            id: it.id.clone(),
            uname: it.uname.clone(),
            other: vec![(ENROLLED_ATTRIBUTE.into(), "true".into())],
            ..NodeState::default()
        });
    Some((config, Status { nodes: enrolled.collect(), ..Status::default() }))
}

fn without_common_ends<'a, T: PartialEq>(a: &'a [T], b: &'a [T]) -> (&'a [T], &'a [T]) {
    let start = a.iter().zip(b).take_while(|(a, b)| a == b).count();
    let (a, b) = (&a[start..], &b[start..]);
    let end = a.iter().rev().zip(b.iter().rev()).take_while(|(a, b)| a == b).count();
    (&a[..a.len() - end], &b[..b.len() - end])
}

pub(super) fn collect(world: &mut WorkingSet<'_>, dependencies: &mut Dependencies) -> Demands {
    let limits = ticket_limits(world, dependencies);
    let mut all = Demands::new();
    for &top in &world.top_level {
        for rid in world.leaves(top) {
            let rsc = &world.rscs[rid];
            if rsc.orphan || all.contains_key(&rsc.conf_id) {
                continue;
            }
            let limit = limits.get(&rsc.conf_id);
            let not_wanted = match limit {
                _ if rsc.meta.target_role == Some(Role::Stopped) => Some(NotWanted::Disabled),
                _ if world.props.stop_all && !world.is_fence_device(rid) => {
                    Some(NotWanted::StopAll)
                }
                Some((Role::Stopped, ticket)) => Some(NotWanted::TicketElsewhere(ticket.clone())),
                _ => None,
            };
            let stays_unpromoted = rsc.meta.target_role == Some(Role::Unpromoted)
                || matches!(limit, Some((Role::Unpromoted, _)));
            let needs_promotion = rsc.promotable && !stays_unpromoted;
            let service = service_id(world, top, rid);
            all.insert(rsc.conf_id.clone(), Demand { not_wanted, needs_promotion, service });
        }
    }
    all
}

fn service_id(world: &WorkingSet<'_>, top: ResourceIdx, rid: ResourceIdx) -> Option<Text> {
    let own_id = || world.rscs[rid].conf_id.clone();
    let Some(bundle) = world.rscs[top].bundle_conf() else {
        return world
            .conf(rid)
            .filter(|it| !it.is_fence_device() && !it.is_connection())
            .map(|_| own_id());
    };
    bundle.replicas.iter().find_map(|replica| match replica.child {
        Some(child) => (child == rid).then(own_id),
        None => (replica.container == rid).then(|| world.rscs[top].conf_id.clone()),
    })
}

/// The highest role of each primitive that a ticket of another site restricts, with that ticket.
fn ticket_limits(
    world: &mut WorkingSet<'_>,
    dependencies: &mut Dependencies,
) -> BTreeMap<Text, (Role, Text)> {
    let tickets = world.cib.status.tickets.iter();
    let elsewhere: BTreeSet<&Text> =
        tickets.filter(|it| is_held_elsewhere(it, WallTime(world.now))).map(|it| &it.id).collect();
    let mut limits = BTreeMap::new();
    if elsewhere.is_empty() {
        return limits;
    }
    let dependencies = dependencies.get(world);
    let highest = |only_promotion| if only_promotion { Role::Unpromoted } else { Role::Stopped };
    let mut found = Vec::new();
    for need in world.constraints.tickets.iter().filter(|it| elsewhere.contains(&it.ticket)) {
        let role =
            highest(need.role == Some(Role::Promoted) && need.loss_policy != LossPolicy::Stop);
        let leaves = world.leaves(need.rid).into_iter();
        found.extend(leaves.map(|leaf| (&world.rscs[leaf].conf_id, role, &need.ticket)));
    }
    let mut by_primary = BTreeMap::<&Text, Vec<_>>::new();
    dependencies.iter().for_each(|it| by_primary.entry(&it.primary).or_default().push(it));
    while let Some((id, role, ticket)) = found.pop() {
        if limits.get(id).is_some_and(|(known, _)| *known <= role) {
            continue;
        }
        limits.insert(id.clone(), (role, ticket.clone()));
        let unmet = by_primary.get(id).into_iter().flatten();
        let unmet = unmet.filter(|it| role == Role::Stopped || it.needs_promoted);
        found.extend(unmet.map(|it| (&it.dependent, highest(it.is_for_promotion), ticket)));
    }
    limits
}
