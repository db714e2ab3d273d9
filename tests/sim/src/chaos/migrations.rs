//! Faults timed to hit migrations, which random timing would rarely do.

use rota_execution::transition::ResourceOp;

use crate::admin::AdminAction;
use crate::agents::AgentFault;
use crate::chaos::FaultEvent;
use crate::client::ClientAction;
use crate::clock::{MS, SECOND};
use crate::resources::{ResourceKind, ResourceSpec};
use crate::setup::ClusterSetup;
use crate::world::{SimEvent, World};

impl ClusterSetup {
    /// The same with a service that migrates, if it has none.
    pub fn with_migratable(mut self) -> Self {
        if let Some(specs) = &mut self.pieces
            && specs.pieces.iter().all(|spec| spec.kind != ResourceKind::Migrating)
        {
            specs.pieces.push(ResourceSpec::new("vm", ResourceKind::Migrating));
        }
        self
    }
}

impl World {
    /// Which piece migrates.
    fn migratable_index(&self) -> Option<usize> {
        self.setup.pieces.as_ref()?.index_of("vm")
    }

    /// Moves the migratable resource off its host.
    pub(super) fn trigger_migration(&mut self) {
        let (Some(resource_index), Some(&source)) =
            (self.migratable_index(), self.active_hosts("vm").first())
        else {
            return;
        };
        let faults = [
            AgentFault::Slow,
            AgentFault::Slow,
            AgentFault::Slow,
            AgentFault::Lie,
            AgentFault::Fail,
            AgentFault::Hang,
        ];
        let fault = faults[self.rng.index(faults.len())];
        self.inject_one_shot_fault(source, "vm", "migrate_to", fault);
        let seconds = i64::try_from(self.rng.between(3, 30)).unwrap_or(1);
        self.run_admin_action(AdminAction::Ban(resource_index, source, seconds));
    }

    /// Schedules faults when a migration begins.
    pub(crate) fn schedule_migration_faults(&mut self, source: usize, op: &ResourceOp) {
        if self.profile.moves == 0
            || self.now < crate::run::BOOTSTRAP_TIMEOUT
            || op.operation != "migrate_to"
        {
            return;
        }
        let Some(target) = op.migrate_target.as_ref().and_then(|name| self.index_by_name(name))
        else {
            return;
        };
        for _ in 0..self.rng.below(4) {
            let within = [100 * MS, 2 * SECOND, 5 * SECOND][self.rng.index(3)];
            let soon = self.rng.between(0, within);
            self.schedule(soon, SimEvent::Undo(FaultEvent::Migration(source, target)));
        }
    }

    /// Has the resource probed on its target before it arrives, and may ban it from there.
    fn probe_migration_target(&mut self, resource_index: usize, target: usize) {
        if self.rng.chance(500) {
            self.run_admin_action(AdminAction::Ban(resource_index, target, 60));
        }
        self.inject_one_shot_fault(target, "vm", "monitor", AgentFault::Hasty);
        self.run_admin_action(AdminAction::Refresh(resource_index));
    }

    pub(super) fn inject_migration_fault(&mut self, source: usize, target: usize) {
        let Some(resource_index) = self.migratable_index().filter(|_| !self.calm) else { return };
        let host = if self.rng.chance(500) { source } else { target };
        if self.profile.hasty && self.rng.chance(600) {
            self.probe_migration_target(resource_index, target);
        }
        let duration = self.random_duration();
        match self.rng.below(13) {
            0 => self.inject_power_cut(host),
            1 => self.inject_daemon_crash(host),
            2 => self.inject_pause(host),
            3 => self.inject_network_cut(host),
            4 => (0..self.hosts.len()).for_each(|host| self.inject_network_cut(host)),
            5 => self.inject_dc_fault(),
            6 => self.inject_admin_action(host),
            7 => {
                self.run_client_action(ClientAction::Leave(host));
                self.schedule(duration + 5 * SECOND, SimEvent::Undo(FaultEvent::Return(host)));
            }
            8 => self.run_admin_action(AdminAction::Refresh(resource_index)),
            9 => self.run_admin_action(AdminAction::Ban(resource_index, target, 20)),
            10 => {
                self.run_admin_action(AdminAction::Maintenance(true));
                self.schedule(duration, SimEvent::Admin(AdminAction::Maintenance(false)));
            }
            11 => {
                self.run_admin_action(AdminAction::Disable(resource_index, true));
                self.schedule(
                    duration,
                    SimEvent::Admin(AdminAction::Disable(resource_index, false)),
                );
            }
            _ => {
                let operation = ["migrate_from", "stop", "monitor"][self.rng.index(3)];
                let fault =
                    [AgentFault::Fail, AgentFault::Hang, AgentFault::Slow][self.rng.index(3)];
                self.inject_one_shot_fault(host, "vm", operation, fault);
            }
        }
    }
}
