//! Random faults of remote nodes, on top of those of the members.

use super::{MaintenanceScope, NETWORKS, RemoteEvent, RemoteFleet};
use crate::chaos::{FaultEvent, FaultProfile};
use crate::clock::{MS, SECOND, Time};
use crate::rng::Rng;
use crate::run::{BOOTSTRAP_TIMEOUT, Outcome, RunOptions};
use crate::setup::ClusterSetup;
use crate::world::{SimEvent, World};

/// How long after a fault its fencing may still arrive, from a member that was frozen.
const FENCING_DELAY_MAX: Time = 60 * SECOND;

/// Runs a seed: procedures that must do no harm, faults and maintenance for `plan.minutes`, perhaps a recovery of the
/// members from an earlier state, and then repairs, after which everything has to be available.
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
    world.remotes.judges_fencing = true;
    world.run_random_procedures();
    let earlier_state = rng.chance(400).then(|| world.encoded_state());
    world.start_faults();
    world.schedule(SECOND, SimEvent::Remote(RemoteEvent::Fault));
    world.run_for(plan.minutes * 60 * SECOND);
    if world.violation.is_none() {
        world.heal();
        if let Some(state) = earlier_state {
            world.recover_from(&state);
            for (host, delay) in (1..world.hosts.len()).flat_map(|host| [(host, 30), (host, 60)]) {
                world.schedule(delay * SECOND, SimEvent::Undo(FaultEvent::Member(host)));
            }
        }
        for (remote_index, delay) in (0..world.remotes.hosts.len())
            .flat_map(|remote_index| [0, 30, 60, 100].map(|delay| (remote_index, delay)))
        {
            world.schedule(delay * SECOND, SimEvent::Remote(RemoteEvent::Repair(remote_index)));
        }
        world.run_for(110 * SECOND);
        world.end_all_maintenance();
        // A failed start bans a resource from its node.
        world.clean_up_remote_failures();
        world.settle_remotes(180, "after all faults");
    }
    Outcome { violation: world.violation.clone(), world }
}

impl World {
    fn run_random_procedures(&mut self) {
        self.run_for(20 * SECOND);
        let (remote_index, scope) = (self.rng.index(self.remotes.hosts.len()), self.random_scope());
        self.update_remote_daemon(remote_index, scope);
        let mut resources = self.remotes.exclusive.clone();
        resources.extend(self.remotes.hosts.iter().map(|host| host.name.0.clone()));
        resources.retain(|_| self.rng.chance(600));
        self.refresh_resources(&resources);
    }

    fn random_scope(&mut self) -> MaintenanceScope {
        MaintenanceScope::ALL[self.rng.index(MaintenanceScope::ALL.len())]
    }

    fn end_all_maintenance(&mut self) {
        for remote_index in 0..self.remotes.hosts.len() {
            for scope in [MaintenanceScope::Node, MaintenanceScope::Unmanaged] {
                self.set_remote_maintenance(remote_index, scope, false);
            }
        }
        self.run_for(5 * SECOND);
    }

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
        // The members' checkers do not expect maintenance mode among their faults.
        if let scope @ (MaintenanceScope::Node | MaintenanceScope::Unmanaged) = self.random_scope()
        {
            let on = self.rng.chance(350);
            self.set_remote_maintenance(remote_index, scope, on);
        }
        let longest = [2 * SECOND, 8 * SECOND, 40 * SECOND][self.rng.index(3)];
        let lasts = self.rng.between(50 * MS, longest);
        let (network, member, kind) =
            (self.rng.index(NETWORKS), self.rng.index(self.hosts.len()), self.rng.below(13));
        let host = &mut self.remotes.hosts[remote_index];
        let line = format!("* fault {kind} on {} for {} ms", host.name, lasts / MS);
        // A dead BMC, blocked checks and a crashed service are no reasons to fence.
        if !matches!(kind, 7 | 11 | 12) {
            host.suspect_until = host.suspect_until.max(self.now + lasts + FENCING_DELAY_MAX);
        }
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
            10 => host.drops_streams = true,
            11 => host.drops_checks = true,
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
        (host.drops_checks, host.drops_streams) = (false, false);
        match host.boot {
            Some(boot) if host.daemon_starts > 0 => self.start_remote(remote_index, boot),
            None if host.parent.is_none() => self.power_on_remote(remote_index, 3 * SECOND),
            _ => {}
        }
    }
}
