//! The operator's actions and the single faults, each with the stops and the fencing that it justifies.

use rota_cib::change::OperationFilter;

use super::{Scenario, Shape, Validation, pick};
use crate::bmc::BmcBehaviour;
use crate::client::ClientAction;
use crate::clock::SECOND;
use crate::rng::Rng;

/// What happens to a resource, or to a host that runs it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// A parameter gets another valid value.
    Update,
    /// A parameter is mistyped, and later gets its old value back.
    RevertedTypo,
    /// A parameter is mistyped, and later gets a new valid value.
    CorrectedTypo,
    /// The resource is deleted, created again with a mistyped parameter, and corrected.
    CreateWithTypo,
    /// The resource gets another ID.
    Rename,
    /// The resource is deleted, and the next command creates one with another ID for its service.
    Recreate,
    /// The resource gets a new service, and the next command gives the old one to the next resource.
    HandOver,
    /// The resource swaps its service with the next one.
    Swap,
    /// The resource gets this shape.
    Reshape(Shape),
    /// The resource is disabled and enabled again.
    Disable,
    /// The resource is banned from its host for a while.
    Ban,
    /// The monitor gets another interval.
    ChangeMonitor,
    /// In maintenance, the service is stopped and upgraded by hand, so that its old parameters no longer work.
    UpgradeStopped,
    /// The same, but the operator also starts the service again.
    UpgradeRunning,
    /// The resource is refreshed.
    Refresh,
    /// An instance crashes, and its failure is cleaned up after the recovery.
    ServiceCrash,
    /// The host is in standby for a while.
    Standby,
    /// The host's daemon restarts.
    DaemonRestart,
    /// The operator fences the host.
    Fence,
    /// The host is cut off from the others.
    Partition,
    /// The host loses power together with its BMC, so it cannot be fenced for a while.
    PowerLossWithBmc,
}

impl Action {
    const EDITS: [Self; 11] = [
        Self::Update,
        Self::RevertedTypo,
        Self::CorrectedTypo,
        Self::CreateWithTypo,
        Self::Rename,
        Self::Recreate,
        Self::HandOver,
        Self::Swap,
        Self::Disable,
        Self::Ban,
        Self::ChangeMonitor,
    ];
    const OTHERS: [Self; 9] = [
        Self::UpgradeStopped,
        Self::UpgradeRunning,
        Self::Refresh,
        Self::ServiceCrash,
        Self::Standby,
        Self::DaemonRestart,
        Self::Fence,
        Self::Partition,
        Self::PowerLossWithBmc,
    ];

    pub(super) fn random(rng: &mut Rng) -> Self {
        match rng.below(20) {
            0..11 => pick(rng, &Self::EDITS),
            11..14 => Self::Reshape(Shape::random(rng)),
            _ => pick(rng, &Self::OTHERS),
        }
    }

    /// Whether the action only edits the configuration, so that a fault during it is still a single fault.
    pub(super) fn is_edit(self) -> bool {
        !Self::OTHERS.contains(&self)
    }
}

impl Scenario {
    pub(super) fn apply(&mut self, action: Action, index: usize) {
        let host = self.host_of(index);
        match action {
            Action::Update => self.update(index),
            Action::RevertedTypo => {
                let edition = self.config.resources[index].edition.clone();
                self.mistype(index);
                self.config.resources[index].edition = edition;
                self.commit();
            }
            Action::CorrectedTypo => {
                self.mistype(index);
                self.update(index);
            }
            Action::CreateWithTypo => self.create_with_typo(index),
            Action::Rename => self.rename(index),
            Action::Recreate => {
                self.delete(index);
                self.pause(SECOND);
                self.rename(index);
            }
            Action::HandOver | Action::Swap => self.hand_over(index, action == Action::Swap),
            Action::Reshape(shape) => {
                self.allow_restart(index);
                self.config.resources[index].shape = shape;
                self.allow_move(index);
                self.commit();
            }
            Action::Disable => self.disable(index),
            Action::Ban => self.ban(index, host),
            Action::ChangeMonitor => {
                let seconds = &mut self.config.resources[index].monitor_s;
                *seconds = if *seconds == 3 { 4 } else { 3 };
                self.commit();
            }
            Action::UpgradeStopped => self.upgrade_by_hand(index, false),
            Action::UpgradeRunning => self.upgrade_by_hand(index, true),
            Action::Refresh => self.forget(index, OperationFilter::All),
            Action::ServiceCrash => self.crash_service(index, host),
            Action::Standby => self.standby(host),
            Action::DaemonRestart => self.restart_daemon(host),
            Action::Fence => {
                self.state().harm.record_host_failure(host);
                self.world.run_client_action(ClientAction::Fence(host));
            }
            Action::Partition => self.partition(host),
            Action::PowerLossWithBmc => self.cut_power_with_bmc(host),
        }
    }

    /// Justifies one stop of those members of a resource's group whose index is at least `first`.
    fn allow_stops(&mut self, index: usize, first: usize) {
        for member in self.config.colocated(index).into_iter().filter(|it| *it >= first) {
            let service = self.config.resources[member].service.clone();
            *self.state().harm.allowed_stops.entry(service).or_default() += 1;
        }
    }

    fn allow_restart(&mut self, index: usize) {
        self.allow_stops(index, index);
    }

    fn allow_move(&mut self, index: usize) {
        self.allow_stops(index, 0);
    }

    fn update(&mut self, index: usize) {
        self.allow_restart(index);
        self.config.resources[index].edition = self.new_name("v");
        self.commit();
    }

    /// A typo justifies no stop if the service runs and its agent can validate. Otherwise the start fails on one host
    /// after another, and the group follows.
    fn mistype(&mut self, index: usize) {
        let typo = self.new_name("typo");
        self.state().agent.invalid_editions.insert(typo.clone());
        self.config.resources[index].edition = typo;
        let validates = self.state().agent.behaviour.validation == Validation::Accurate;
        if !validates || self.instances(index).is_empty() {
            self.allow_move(index);
        }
        self.commit();
        if self.instances(index).is_empty() {
            self.allow_move(index);
        }
        self.settle();
        if self.instances(index).is_empty() {
            self.allow_stops(index, index + 1);
        }
    }

    fn create_with_typo(&mut self, index: usize) {
        self.delete(index);
        self.settle();
        self.config.resources[index].is_deleted = false;
        self.mistype(index);
        self.update(index);
    }

    fn delete(&mut self, index: usize) {
        let service = self.config.resources[index].service.clone();
        self.state().harm.allowed_stops.insert(service, 1);
        self.config.resources[index].is_deleted = true;
        self.commit();
    }

    fn rename(&mut self, index: usize) {
        self.allow_restart(index);
        self.config.resources[index].id = self.new_name("r");
        self.config.resources[index].is_deleted = false;
        self.commit();
    }

    fn hand_over(&mut self, index: usize, swaps: bool) {
        let next = (index + 1) % self.config.resources.len();
        let service = self.config.resources[index].service.clone();
        self.allow_restart(index);
        if swaps {
            self.allow_restart(next);
            self.config.resources[index].service = self.config.resources[next].service.clone();
        } else {
            self.config.resources[index].service = self.new_name("s");
            self.commit();
            self.pause(SECOND);
            self.allow_restart(next);
        }
        self.config.resources[next].service = service;
        self.commit();
    }

    fn disable(&mut self, index: usize) {
        self.allow_restart(index);
        self.config.resources[index].is_disabled = true;
        self.commit();
        self.settle();
        self.config.resources[index].is_disabled = false;
        self.commit();
    }

    fn ban(&mut self, index: usize, host: usize) {
        self.allow_move(index);
        self.config.ban = Some((self.config.resources[index].outer_id(), host));
        self.commit();
        self.settle();
        self.config.ban = None;
        self.commit();
    }

    /// Follows the manual's procedure for changing a running service by hand.
    fn upgrade_by_hand(&mut self, index: usize, starts: bool) {
        self.world.set_property("maintenance-mode", "true");
        self.world.run_for(3 * SECOND);
        let new = self.new_name("v");
        for (host, name) in self.instances(index) {
            let services = &mut self.world.hosts[host].run.services;
            if starts {
                services.editions.insert(name, new.clone());
            } else {
                services.deactivate(&name);
            }
        }
        let old = std::mem::replace(&mut self.config.resources[index].edition, new);
        self.state().agent.invalid_editions.insert(old);
        self.commit();
        self.forget(index, OperationFilter::All);
        self.world.run_for(3 * SECOND);
        if !starts {
            self.allow_stops(index, index + 1);
        }
        self.world.set_property("maintenance-mode", "false");
    }

    fn crash_service(&mut self, index: usize, host: usize) {
        self.allow_stops(index, index + 1);
        for (_, name) in self.instances(index).iter().filter(|(at, _)| *at == host) {
            self.world.kill_service(host, name);
        }
        self.settle();
        self.forget(index, OperationFilter::Failed);
    }

    fn standby(&mut self, host: usize) {
        self.state().harm.evacuated.insert(host);
        self.unavailable = Some(host);
        self.world.run_client_action(ClientAction::Standby(host, true));
        self.settle();
        self.unavailable = None;
        self.world.run_client_action(ClientAction::Standby(host, false));
    }

    fn partition(&mut self, host: usize) {
        let hosts = self.world.hosts.len();
        self.state().harm.record_host_failure(host);
        // These do not wait for fencing, by the operator's choice.
        self.allow_replicas(Shape::RequiresQuorum);
        for other in (0..hosts).filter(|it| *it != host) {
            self.world.net.cut(host, other, true);
            self.world.net.cut(other, host, true);
            // Either of two nodes may win the fence race.
            self.state().harm.fenceable.extend((hosts == 2).then_some(other));
        }
        self.wait_for(|it| {
            let is_fenced = it.world.operator.as_ref()?.harm.fenceable.is_empty();
            (!is_fenced).then(|| "no node was fenced after a partition".into())
        });
        self.world.net.heal();
    }

    fn cut_power_with_bmc(&mut self, host: usize) {
        self.world.hosts[host].bmc = BmcBehaviour::Dead;
        self.cut_power(host);
        self.world.run_for(10 * SECOND);
        // One of two nodes has no quorum until it has fenced the other.
        for index in 0..self.config.resources.len() {
            if self.world.hosts.len() > 2
                && self.config.resources[index].shape == Shape::RequiresQuorum
            {
                self.wait_for(|it| it.service_problem(index));
            }
        }
        self.world.hosts[host].bmc = BmcBehaviour::Good;
        self.world.power_on(host, 5 * SECOND);
    }
}
