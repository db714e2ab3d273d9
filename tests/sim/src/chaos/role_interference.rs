//! Administrator actions timed to hit the operations of a promotable resource, which random timing would rarely do.

use rota_execution::transition::ResourceOp;

use crate::admin::AdminAction;
use crate::agent_models::AgentModel;
use crate::agents::AgentFault;
use crate::chaos::FaultEvent;
use crate::clock::{MS, SECOND};
use crate::resources::{ResourceKind, ResourceSpec};
use crate::setup::ClusterSetup;
use crate::world::{SimEvent, World};

/// The operations in which a role is at stake.
const ROLE_OPERATIONS: [&str; 4] = ["reload-agent", "demote", "stop", "promote"];

impl ClusterSetup {
    /// The same with a promotable service, if it has none; all that are promotable reload.
    pub fn with_promotable(mut self) -> Self {
        if let Some(specs) = &mut self.pieces {
            if !specs.pieces.iter().any(is_promotable) {
                specs.pieces.push(ResourceSpec::promotable("ms", AgentModel::Stateful));
            }
            for spec in specs.pieces.iter_mut().filter(|spec| is_promotable(spec)) {
                spec.agent_options.reloads = true;
            }
        }
        self
    }
}

fn is_promotable(spec: &ResourceSpec) -> bool {
    matches!(spec.kind, ResourceKind::Promotable(_))
}

impl World {
    /// Causes an operation on a primary, and makes its agent slow or failing.
    pub(super) fn inject_primary_fault(&mut self) {
        let mut specs = self.setup.pieces.iter().flat_map(|all| &all.pieces).enumerate();
        let Some((resource_index, id)) =
            specs.find_map(|(at, it)| is_promotable(it).then_some((at, it.id)))
        else {
            return;
        };
        let Some(&host) = self.promoted_hosts(id).first() else { return };
        let faults = [
            AgentFault::Slow,
            AgentFault::Slow,
            AgentFault::Hang,
            AgentFault::Fail,
            AgentFault::Lie,
        ];
        for step in ROLE_OPERATIONS {
            if self.rng.chance(400) {
                let fault = faults[self.rng.index(faults.len())];
                self.inject_one_shot_fault(host, id, step, fault);
            }
        }
        let actions = [
            AdminAction::Tune(resource_index),
            AdminAction::Tune(resource_index),
            AdminAction::Edit(resource_index),
            AdminAction::Demote(resource_index, host, 10),
        ];
        let action = actions[self.rng.index(actions.len())];
        self.run_admin_action(action);
    }

    /// May schedule interference when an operation that affects a role begins.
    pub(crate) fn schedule_role_interference(&mut self, host: usize, op: &ResourceOp) {
        if self.profile.meddles == 0
            || self.calm
            || !ROLE_OPERATIONS.contains(&op.operation.as_str())
        {
            return;
        }
        let Some(specs) = &self.setup.pieces else { return };
        let resource_index =
            specs.index_of(&op.resource).filter(|at| is_promotable(&specs.pieces[*at]));
        // Rarely enough for the cluster to settle in between.
        if let Some(resource_index) = resource_index.filter(|_| self.rng.chance(150)) {
            let within = [100 * MS, 3 * SECOND][self.rng.index(2)];
            let soon = self.rng.between(0, within);
            self.schedule(soon, SimEvent::Undo(FaultEvent::Meddle(resource_index, host)));
        }
    }

    pub(super) fn disrupt_role_change(&mut self, resource_index: usize, host: usize) {
        if self.calm {
            return;
        }
        match self.rng.below(8) {
            0..=3 => self.run_admin_action(AdminAction::Refresh(resource_index)),
            4 => self.run_admin_action(AdminAction::Tune(resource_index)),
            5 => self.run_admin_action(AdminAction::Demote(resource_index, host, 10)),
            6 => self.inject_daemon_crash(host),
            _ => {
                let duration = self.random_duration();
                self.run_admin_action(AdminAction::Maintenance(true));
                self.schedule(duration, SimEvent::Admin(AdminAction::Maintenance(false)));
            }
        }
    }
}
