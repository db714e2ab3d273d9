//! A random configuration, and the true state of its services.

use std::collections::BTreeSet;

use rota_sim::clock::{MS, SECOND};
use rota_sim::operator::{Agent, Scenario, Validation};
use rota_sim::rng::Rng;
use rota_sim::run::RunOptions;
use rota_sim::setup::ClusterSetup;
use rota_sim::world::World;

use crate::client::{View, commit};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    Primitive,
    Grouped,
    Clone,
    Promotable,
}

/// A primitive, whose service has the same name.
#[derive(Clone, Debug)]
pub struct Resource {
    pub id: String,
    pub shape: Shape,
    /// The resources that constraints or the group connect with this one, itself included.
    pub related: BTreeSet<usize>,
}

impl Resource {
    pub fn top_level_id(&self) -> String {
        match self.shape {
            Shape::Primitive => self.id.clone(),
            Shape::Grouped => "g".to_owned(),
            Shape::Clone | Shape::Promotable => format!("{}-clone", self.id),
        }
    }
}

pub struct Site {
    pub world: World,
    pub rng: Rng,
    pub resources: Vec<Resource>,
    /// The commands that create the resources.
    pub commands: Vec<String>,
}

impl Site {
    /// A cluster of two to five hosts with fence devices, at the default settings. Its resources are not created yet.
    pub fn new(seed: u64) -> Self {
        let mut rng = Rng::new(seed ^ 0xc0_33a2d5);
        let hosts = [2, 3, 3, 3, 4, 5][rng.index(6)];
        let options = RunOptions {
            setup: Some(ClusterSetup { hosts, ..ClusterSetup::SMALL }),
            ..RunOptions::new(seed, 0)
        };
        let world =
            Scenario::new(&options, Agent::new(Validation::Accurate, [2, 5, 6][rng.index(3)]), &[])
                .world;
        let mut site = Self { world, rng, resources: Vec::new(), commands: Vec::new() };
        (0..site.rng.between(3, 5)).for_each(|_| site.add_resource());
        site
    }

    fn add_resource(&mut self) {
        use Shape::{Clone, Grouped, Primitive, Promotable};
        let (index, rng) = (self.resources.len(), &mut self.rng);
        let (id, shape) = (
            format!("r{index}"),
            [Primitive, Primitive, Grouped, Grouped, Clone, Promotable][rng.index(6)],
        );
        let parent = match shape {
            Primitive => "",
            Grouped => "--group g",
            Clone => "clone",
            Promotable => "op monitor interval=2s role=Promoted promotable",
        };
        // With stickiness, load balancing is never a reason to move a service.
        self.commands.push(format!(
            "resource create {id} ocf:sim:Service service={id} edition=v0 op monitor interval=3s meta \
             resource-stickiness=1000 {parent}"
        ));
        let mut partners = Vec::from_iter(
            (0..index).filter(|it| shape == Grouped && self.resources[*it].shape == Grouped),
        );
        if shape == Primitive && index > 0 && rng.chance(500) {
            let other = rng.index(index);
            let (first, is_promotable) =
                (self.resources[other].top_level_id(), self.resources[other].shape == Promotable);
            let (action, role) =
                if is_promotable { ("promote", "Promoted") } else { ("start", "") };
            self.commands.push(format!("constraint order {action} {first} then start {id}"));
            self.commands.extend(
                rng.chance(700)
                    .then(|| format!("constraint colocation add {id} with {role} {first}")),
            );
            partners.push(other);
        } else if shape == Primitive && rng.chance(500) {
            let hosts = self.world.hosts.len();
            let (allowed, count) = (rng.index(hosts), 1 + rng.index(2));
            for host in (0..hosts).filter(|host| (host + hosts - allowed) % hosts >= count) {
                self.commands
                    .push(format!("constraint location {id} avoids {}", self.world.name(host)));
            }
        }
        let mut related = BTreeSet::from([index]);
        related.extend(partners.iter().flat_map(|it| &self.resources[*it].related));
        self.resources.push(Resource { id, shape, related: BTreeSet::new() });
        related.iter().for_each(|it| self.resources[*it].related.clone_from(&related));
    }

    /// Runs a command that must be accepted.
    pub fn run(&mut self, line: &str) {
        self.world.log(format!("* rota {line}"));
        let view = View::read(&self.world).expect("a daemon runs");
        let (outcome, _) = view.evaluate(line).unwrap_or_else(|error| panic!("{line}: {error}"));
        if let Err(refusal) = commit(&mut self.world, &outcome, &view.cib) {
            self.world.record_violation(format!("'{line}' was refused: {refusal}"));
        }
    }

    /// Runs until no agent has acted for longer than a monitor interval.
    pub fn settle(&mut self) {
        let (started, world) = (self.world.now, &mut self.world);
        let is_busy = |world: &World| world.running_operations().any(|(_, op)| op.interval == 0);
        while world.violation.is_none()
            && (is_busy(world) || world.now < started.max(world.last_operation_at()) + 5 * SECOND)
        {
            if world.now > started + 180 * SECOND {
                world.record_violation("the cluster keeps running operations");
            }
            world.run_for(250 * MS);
        }
    }

    /// The nodes on which a resource's service really runs, in any role.
    pub fn active(&self, resource: &Resource) -> BTreeSet<String> {
        self.names(&self.world.active_hosts(&resource.id))
    }

    /// The nodes on which it really serves.
    pub fn serving(&self, resource: &Resource) -> BTreeSet<String> {
        match resource.shape {
            Shape::Promotable => self.names(&self.world.promoted_hosts(&resource.id)),
            _ => self.active(resource),
        }
    }

    fn names(&self, hosts: &[usize]) -> BTreeSet<String> {
        hosts.iter().map(|host| self.world.name(*host).to_string()).collect()
    }
}
