//! The order of actions in the graph.
//!
//! A graph is executed in passes over its actions, so reports list actions in this order too. The order matches
//! Pacemaker's recorded graphs: by resource, the latest created action first, and finally the actions without a
//! resource.

use crate::assign::Assignment;
use crate::model::{NodeIdx, ResourceIdx, ResourceKind, Table};
use crate::schedule::actions::{ActionIdx, ActionKind, Actions};

/// The scheduled actions in graph order.
pub(crate) fn ordered_actions(world: &Assignment<'_>, acts: &Actions) -> Vec<ActionIdx> {
    let mut list =
        ActionListBuilder { world, acts, order: Vec::new(), listed: acts.acts.map(|_| false) };
    for &rid in &world.assign_order {
        list.add_resource(rid);
    }
    for aid in acts.acts.ids().rev() {
        list.add(aid);
    }
    list.order
}

struct ActionListBuilder<'w, 'c> {
    world: &'w Assignment<'c>,
    acts: &'w Actions,
    order: Vec<ActionIdx>,
    listed: Table<ActionIdx, bool>,
}

impl ActionListBuilder<'_, '_> {
    fn add(&mut self, aid: ActionIdx) {
        if self.acts.is_scheduled(aid) && !std::mem::replace(&mut self.listed[aid], true) {
            self.order.push(aid);
        }
    }

    /// Lists the actions of a resource and its descendants: a group before its members, a clone after its instances,
    /// and a bundled clone before the containers.
    fn add_resource(&mut self, rid: ResourceIdx) {
        let children = self.world.rscs[rid].children.clone();
        match &self.world.rscs[rid].kind {
            ResourceKind::Primitive => self.add_own_actions(rid),
            ResourceKind::Group { .. } => {
                self.add_own_actions(rid);
                children.into_iter().for_each(|child| self.add_resource(child));
            }
            ResourceKind::Clone(_) => {
                let children = self.instances(rid);
                children.into_iter().for_each(|child| self.add_resource(child));
                self.add_own_actions(rid);
            }
            // A bundle's own pseudo-actions are listed last, with those that have no resource.
            ResourceKind::Bundle(conf) => {
                conf.clone.into_iter().for_each(|clone| self.add_resource(clone));
                for r in &conf.replicas {
                    let parts = [r.ip, Some(r.container), r.remote];
                    parts.into_iter().flatten().for_each(|part| self.add_resource(part));
                }
            }
        }
    }

    /// The instances of a clone: by number, or in assignment order if the clone is bundled or probes are disabled.
    fn instances(&self, clone: ResourceIdx) -> Vec<ResourceIdx> {
        let rsc = &self.world.rscs[clone];
        let inside = rsc.parent.is_some();
        match self.world.promotion_order.get(&clone) {
            Some(ranked) if inside || !self.world.props.startup_probes => ranked.clone(),
            _ => rsc.children.clone(),
        }
    }

    /// Lists a resource's own actions, without its descendants', the latest created first.
    fn add_own_actions(&mut self, rid: ResourceIdx) {
        let mut own = self.acts.by_resource[rid].clone();
        own.sort_by_key(|&aid| std::cmp::Reverse((self.creation_stage(rid, aid), aid)));
        own.into_iter().for_each(|aid| self.add(aid));
    }

    /// The scheduler stage in which Pacemaker creates an action.
    fn creation_stage(&self, rid: ResourceIdx, aid: ActionIdx) -> CreationStage {
        let (rsc, act) = (&self.world.rscs[rid], &self.acts.acts[aid]);
        let checked = aid < self.acts.first_after_drift_check;
        match act.kind {
            _ if !rsc.is_primitive() => CreationStage::Collective,
            ActionKind::ClearShutdownLock => CreationStage::History,
            ActionKind::ClearFailures if !self.has_definition_change(rid) => CreationStage::History,
            ActionKind::Stop if !checked && self.failed_on(rid, act.node) => CreationStage::History,
            ActionKind::Cancel => CreationStage::ExistingMonitor,
            ActionKind::Monitor if act.interval_ms > 0 && self.is_existing_monitor(rid, aid) => {
                CreationStage::ExistingMonitor
            }
            ActionKind::Reload | ActionKind::Validate => CreationStage::Definition,
            ActionKind::Start | ActionKind::Stop if checked => CreationStage::Definition,
            ActionKind::ClearFailures | ActionKind::Delete => CreationStage::Cleanup,
            ActionKind::Monitor if act.interval_ms == 0 => CreationStage::Probe,
            ActionKind::Demote => CreationStage::Demote,
            ActionKind::Stop => CreationStage::Stop,
            ActionKind::Start => CreationStage::Start,
            ActionKind::Promote => CreationStage::Promote,
            ActionKind::Monitor => CreationStage::NewMonitor,
            ActionKind::MigrateTo => CreationStage::MigrateTo,
            ActionKind::MigrateFrom => CreationStage::MigrateFrom,
            ActionKind::Running
            | ActionKind::Stopped
            | ActionKind::Promoted
            | ActionKind::Demoted
            | ActionKind::Notify
            | ActionKind::NotifyPseudo
            | ActionKind::Shutdown
            | ActionKind::Fence
            | ActionKind::Pseudo => CreationStage::Collective,
        }
    }

    /// Whether a definition change restarts or reloads a resource.
    fn has_definition_change(&self, rid: ResourceIdx) -> bool {
        self.acts.by_resource[rid].iter().any(|&aid| {
            aid < self.acts.first_after_drift_check && self.acts.acts[aid].kind == ActionKind::Start
                || self.acts.acts[aid].kind == ActionKind::Reload
        })
    }

    /// Whether a recorded failure requires a stop on the node.
    fn failed_on(&self, rid: ResourceIdx, node: Option<NodeIdx>) -> bool {
        node.is_some_and(|nid| self.world.rscs[rid].must_stop_on.contains(&nid))
    }

    /// Whether a recurring operation is one that runs already.
    fn is_existing_monitor(&self, rid: ResourceIdx, aid: ActionIdx) -> bool {
        let act = &self.acts.acts[aid];
        let Some(nid) = act.node else { return false };
        let acts = self.acts;
        let known = [&acts.drift.active_ops, &acts.drift.recorded_ops];
        known
            .iter()
            .filter_map(|ops| ops.get(&(rid, nid)))
            .flatten()
            .any(|(name, interval)| *name == act.name && *interval == act.interval_ms)
    }
}

/// The stages of action creation, in Pacemaker's order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum CreationStage {
    /// Actions that are created while the operation history is read.
    History,
    /// Actions on running monitors. Comparing the history with the configuration creates these first, then restarts,
    /// then cleanups.
    ExistingMonitor,
    Definition,
    Cleanup,
    Probe,
    /// Demotions, the first of the stages that change a resource's role.
    Demote,
    Stop,
    Start,
    Promote,
    NewMonitor,
    MigrateTo,
    MigrateFrom,
    /// Collective actions and notifications.
    Collective,
}
