//! Random faults of remote nodes, on top of those of the members.

use super::{NETWORKS, RemoteEvent, RemoteFleet};
use crate::chaos::FaultProfile;
use crate::clock::{MS, SECOND};
use crate::rng::Rng;
use crate::run::{BOOTSTRAP_TIMEOUT, Outcome, RunOptions};
use crate::setup::ClusterSetup;
use crate::world::{SimEvent, World};

/// Runs a seed: faults for `plan.minutes`, then repairs, after which everything has to be available.
pub fn run(plan: &RunOptions) -> Outcome {
    let mut rng = Rng::new(plan.seed ^ 0x004e_307e);
    let rule = [None, Some("any"), Some("storage"), Some("management")][rng.index(4)];
    let interval = rng.chance(200).then_some(("reconnect_interval", "20s"));
    let parameters =
        rule.map(|rule| ("fence_when_lost", rule)).into_iter().chain(interval).collect();
    let fleet = RemoteFleet {
        hosts: 2 + rng.index(3),
        guests: rng.index(3),
        services: 2,
        promotable: rng.chance(600),
        device_per_host: plan.seed.is_multiple_of(2),
        parameters,
    };
    let short_logs = rng.chance(200).then_some((60, 10));
    let mut world =
        World::new(plan.seed, ClusterSetup { group: false, short_logs, ..ClusterSetup::SMALL });
    let pace_ms = [4_000, 12_000, 30_000][rng.index(3)];
    // These faults of the members' agents and operators know only the members' resources.
    world.profile =
        FaultProfile { pace_ms, agents: 0, admin: 0, ..FaultProfile::from_seed(plan.seed) };
    world.verbose = plan.verbose;
    world.log(format!("seed {}: {fleet:?} {:?}", plan.seed, world.profile));
    world.bootstrap();
    world.run_until_true(BOOTSTRAP_TIMEOUT, |world| {
        world.client.configured && world.convergence_problem(0).is_none()
    });
    world.set_property("remote-max-lost", if rng.chance(700) { "100" } else { "10" });
    world.add_remotes(&fleet);
    world.settle_remotes(90, "after their definition");
    world.start_faults();
    world.schedule(SECOND, SimEvent::Remote(RemoteEvent::Fault));
    world.run_for(plan.minutes * 60 * SECOND);
    if world.violation.is_none() {
        world.heal();
        for (remote_index, delay) in (0..world.remotes.hosts.len())
            .flat_map(|remote_index| [0, 30, 60, 100].map(|delay| (remote_index, delay)))
        {
            world.schedule(delay * SECOND, SimEvent::Remote(RemoteEvent::Repair(remote_index)));
        }
        world.run_for(110 * SECOND);
        // A failed start bans a resource from its node.
        world.clean_up_remote_failures();
        world.settle_remotes(180, "after all faults");
    }
    Outcome { violation: world.violation.clone(), world }
}

impl World {
    fn settle_remotes(&mut self, seconds: u64, when: &str) {
        self.run_until_true(seconds * SECOND, |world| world.remote_convergence_problem().is_none());
        if let Some(description) =
            self.remote_convergence_problem().filter(|_| self.violation.is_none())
        {
            self.record_violation(format!("the remote nodes did not settle {when}: {description}"));
        }
    }

    fn clean_up_remote_failures(&mut self) {
        use rota_cib::change::{Change, OperationFilter};
        let guests = self
            .remotes
            .hosts
            .iter()
            .filter(|host| host.parent.is_some())
            .map(|host| host.name.0.clone());
        for resource in guests.chain(self.remotes.exclusive.iter().cloned()).collect::<Vec<_>>() {
            self.submit_change(Change::ForgetOperations {
                resource,
                node: None,
                filter: OperationFilter::Failures,
            });
        }
    }

    pub(super) fn inject_remote_fault(&mut self) {
        if self.calm {
            return;
        }
        let next = self.rng.between(SECOND, 14 * SECOND);
        self.schedule(next, SimEvent::Remote(RemoteEvent::Fault));
        let remote_index = self.rng.index(self.remotes.hosts.len());
        let longest = [2 * SECOND, 8 * SECOND, 40 * SECOND][self.rng.index(3)];
        let lasts = self.rng.between(50 * MS, longest);
        let (network, member, kind) =
            (self.rng.index(NETWORKS), self.rng.index(self.hosts.len()), self.rng.below(11));
        let host = &mut self.remotes.hosts[remote_index];
        let line = format!("* fault {kind} on {} for {} ms", host.name, lasts / MS);
        match kind {
            0 => self.power_off_remote(remote_index),
            1 => self.crash_remote(remote_index, lasts),
            2 => self.crash_remote(remote_index, 100 * MS),
            3 => host.paused_until = self.now + lasts,
            4 => host.cut = [true; NETWORKS],
            5 => host.cut[network] = true,
            6 => _ = host.unreachable.insert(member),
            7 => host.is_bmc_dead = true,
            8 if self.now >= host.paused_until => self.shut_down_remote(remote_index),
            9 => {
                host.saved_state = None;
                self.crash_remote(remote_index, 100 * MS);
            }
            _ => {
                let victim = host.services.active.iter().nth(member).cloned();
                victim.iter().for_each(|id| {
                    _ = (host.services.active.remove(id), host.services.promoted.remove(id))
                });
            }
        }
        self.log(line);
        self.schedule(lasts, SimEvent::Remote(RemoteEvent::Repair(remote_index)));
    }

    pub(super) fn repair_remote(&mut self, remote_index: usize) {
        let host = &mut self.remotes.hosts[remote_index];
        (host.cut, host.is_bmc_dead, host.paused_until) = ([false; NETWORKS], false, 0);
        host.unreachable.clear();
        match host.boot {
            Some(boot) if host.daemon_starts > 0 => self.start_remote(remote_index, boot),
            None if host.parent.is_none() => self.power_on_remote(remote_index, 3 * SECOND),
            _ => {}
        }
    }
}
