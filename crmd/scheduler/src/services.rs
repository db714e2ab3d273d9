//! The state of each service: whether it is wanted here, whether it serves, and what it waits for.
//!
//! The status, health checks, forecasts, metrics and availability all derive from this.

pub(crate) mod demand;
mod dependencies;

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::constraint::Role;
use rota_cib::{Cib, Text};
use rota_types::{OpKind, WallTime};

use self::dependencies::{Dependencies, Dependency};
use crate::current_state::{InstanceStatus, statuses_of};
use crate::input::unpack_state;
use crate::model::{NodeIdx, NodeType, Rsc, WorkingSet};
use crate::options::Options;
pub use demand::{Demand, DemandTracker, Demands, NotWanted, demands, is_held_elsewhere};

/// The services by resource ID. All instances of a clone or bundle are one service.
pub type Services = BTreeMap<Text, Service>;

/// The state of a service.
#[derive(Clone, Debug, Default)]
pub struct Service {
    /// Why the service is meant to be stopped in this cluster; `None` if it is wanted here.
    pub not_wanted: Option<NotWanted>,
    /// Whether only a promoted instance serves.
    pub needs_promotion: bool,
    /// The nodes on which an instance is recorded as active, in any role or condition.
    pub locations: BTreeSet<Text>,
    /// The online nodes with a working instance in the required role.
    pub providers: BTreeSet<Text>,
    /// The root cause of an outage, if it is another service that this one depends on.
    pub waits_for: Option<Text>,
    /// The highest role of a working instance.
    role: Option<Role>,
}

impl Service {
    /// Whether this cluster is meant to provide the service.
    pub const fn is_wanted(&self) -> bool {
        self.not_wanted.is_none()
    }

    /// Whether any node provides the service.
    pub fn is_available(&self) -> bool {
        !self.providers.is_empty()
    }

    /// Whether the service is wanted here, and no node provides it.
    pub fn is_down(&self) -> bool {
        self.is_wanted() && !self.is_available()
    }
}

/// The state of every service. Instances on the `absent` nodes provide nothing.
pub fn services(cib: &Cib, now: WallTime, options: &Options, absent: &BTreeSet<&str>) -> Services {
    evaluate(unpack_state(cib, now, options), absent).1
}

/// [`crate::instance_statuses_with`], [`demand::demands`] and [`services`] from one pass over the CIB.
pub fn instances_and_services(
    cib: &Cib,
    now: WallTime,
    options: &Options,
    absent: &BTreeSet<&str>,
) -> (Vec<InstanceStatus>, Demands, Services) {
    let world = unpack_state(cib, now, options);
    let instances = statuses_of(&world);
    let (demands, services) = evaluate(world, absent);
    (instances, demands, services)
}

fn evaluate(mut world: WorkingSet<'_>, absent: &BTreeSet<&str>) -> (Demands, Services) {
    let mut dependencies = Dependencies::default();
    let demands = demand::collect(&mut world, &mut dependencies);
    let is_present = |nid: &&NodeIdx| {
        let node = &world.nodes[**nid];
        let is_lost = !node.status.online && (node.status.unclean || node.kind == NodeType::Guest);
        !is_lost && !absent.contains(node.name.as_str())
    };
    let mut services = Services::new();
    for rsc in world.rscs.iter().filter(|it| it.is_primitive() && !it.orphan) {
        let Some(demand) = demands.get(&rsc.conf_id) else { continue };
        let Some(id) = &demand.service else { continue };
        let service = services.entry(id.clone()).or_insert_with(|| Service {
            not_wanted: demand.not_wanted.clone(),
            needs_promotion: demand.needs_promotion,
            ..Service::default()
        });
        let name = |nid: &NodeIdx| world.nodes[*nid].name.clone();
        service.locations.extend(rsc.running_on.iter().map(name));
        for nid in rsc.running_on.iter().filter(is_present).filter(|_| is_working(rsc)) {
            service.role = service.role.max(Some(rsc.role));
            if !service.needs_promotion || rsc.role == Role::Promoted {
                service.providers.insert(name(nid));
            }
        }
    }
    if services.values().any(Service::is_down) {
        find_root_causes(&mut services, dependencies.get(&mut world));
    }
    (demands, services)
}

fn is_working(rsc: &Rsc) -> bool {
    use OpKind::{Demote, Promote, Start, Stop};
    let pending = rsc.pending_task.as_ref().map(|(task, _)| OpKind::from_name(task));
    !rsc.has_failed() && !matches!(pending, Some(Start | Stop | Promote | Demote))
}

fn find_root_causes(services: &mut Services, dependencies: &BTreeSet<Dependency>) {
    let mut obstacles = BTreeMap::new();
    for it in dependencies.iter().filter(|it| it.dependent != it.primary) {
        let Some((dependent, primary)) = services.get(&it.dependent).zip(services.get(&it.primary))
        else {
            continue;
        };
        // An instance that is active and does not work has a cause of its own.
        let is_waiting = match dependent.locations.is_empty() {
            true => !it.is_for_promotion,
            false => it.is_for_promotion && dependent.role.is_some(),
        };
        let is_met = primary.role.is_some_and(|role| !it.needs_promoted || role == Role::Promoted);
        if dependent.is_down() && is_waiting && !is_met {
            obstacles.entry(&it.dependent).or_insert(&it.primary);
        }
    }
    for (id, first) in &obstacles {
        // Services that wait for each other have no root cause among them.
        let chain = std::iter::successors(Some(first), |it| obstacles.get(*it));
        let root = chain.take(obstacles.len()).last().filter(|it| !obstacles.contains_key(*it));
        if let Some(service) = services.get_mut(*id) {
            service.waits_for = root.map(|it| (*it).clone());
        }
    }
}
