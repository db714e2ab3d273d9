//! The order of actions in the graph.
//!
//! A graph is executed in passes over its actions, so this is also the order of the report. It matches Pacemaker's
//! recorded graphs: by resource, the latest created action first, and finally the actions without a resource.

use crate::act::actions::{Actions, Aid, Verb};
use crate::assign::Assignment;
use crate::model::{Kind, Nid, Rid, Table};

/// The scheduled actions in graph order.
pub(crate) fn sequence(world: &Assignment<'_>, acts: &Actions) -> Vec<Aid> {
    let mut list = List { world, acts, order: Vec::new(), listed: acts.acts.map(|_| false) };
    for &rid in &world.turns {
        list.resource(rid);
    }
    for aid in acts.acts.ids().rev() {
        list.add(aid);
    }
    list.order
}

struct List<'w, 'c> {
    world: &'w Assignment<'c>,
    acts: &'w Actions,
    order: Vec<Aid>,
    listed: Table<Aid, bool>,
}

impl List<'_, '_> {
    fn add(&mut self, aid: Aid) {
        if self.acts.happens(aid) && !std::mem::replace(&mut self.listed[aid], true) {
            self.order.push(aid);
        }
    }

    /// Lists the actions of a resource and its descendants: a group before its members, a clone after its instances,
    /// and a bundled clone before the containers.
    fn resource(&mut self, rid: Rid) {
        let children = self.world.rscs[rid].children.clone();
        match &self.world.rscs[rid].kind {
            Kind::Primitive => self.own(rid),
            Kind::Group { .. } => {
                self.own(rid);
                children.into_iter().for_each(|child| self.resource(child));
            }
            Kind::Clone(_) => {
                let children = self.instances(rid);
                children.into_iter().for_each(|child| self.resource(child));
                self.own(rid);
            }
            // A bundle's own pseudo-actions are listed last, with those that have no resource.
            Kind::Bundle(conf) => {
                conf.clone.into_iter().for_each(|clone| self.resource(clone));
                for r in &conf.replicas {
                    let parts = [r.ip, Some(r.container), r.remote];
                    parts.into_iter().flatten().for_each(|part| self.resource(part));
                }
            }
        }
    }

    /// The instances of a clone: by number, or in assignment order if the clone is bundled or probes are disabled.
    fn instances(&self, clone: Rid) -> Vec<Rid> {
        let rsc = &self.world.rscs[clone];
        let inside = rsc.parent.is_some();
        match self.world.ranked.get(&clone) {
            Some(ranked) if inside || !self.world.opts.startup_probes => ranked.clone(),
            _ => rsc.children.clone(),
        }
    }

    /// The actions of a resource itself, the latest first.
    fn own(&mut self, rid: Rid) {
        let mut own = self.acts.of_rsc[rid].clone();
        own.sort_by_key(|&aid| std::cmp::Reverse((self.stage(rid, aid), aid)));
        own.into_iter().for_each(|aid| self.add(aid));
    }

    /// The scheduler stage in which Pacemaker creates an action.
    fn stage(&self, rid: Rid, aid: Aid) -> Stage {
        let (rsc, act) = (&self.world.rscs[rid], &self.acts.acts[aid]);
        let checked = aid < self.acts.checked;
        match act.verb {
            _ if !rsc.is_primitive() => Stage::Whole,
            Verb::LiftLock => Stage::History,
            Verb::ClearFailures if !self.anew(rid) => Stage::History,
            Verb::Stop if !checked && self.failed_on(rid, act.node) => Stage::History,
            Verb::Cancel => Stage::Watched,
            Verb::Monitor if act.interval > 0 && self.watched(rid, aid) => Stage::Watched,
            Verb::Reload => Stage::Definition,
            Verb::Start | Verb::Stop if checked => Stage::Definition,
            Verb::ClearFailures | Verb::Delete => Stage::Forget,
            Verb::Monitor if act.interval == 0 => Stage::Probe,
            Verb::Demote => Stage::Demote,
            Verb::Stop => Stage::Stop,
            Verb::Start => Stage::Start,
            Verb::Promote => Stage::Promote,
            Verb::Monitor => Stage::Watch,
            Verb::MigrateTo => Stage::Push,
            Verb::MigrateFrom => Stage::Pull,
            Verb::Running
            | Verb::Stopped
            | Verb::Promoted
            | Verb::Demoted
            | Verb::Notify
            | Verb::Notice
            | Verb::Shutdown
            | Verb::Fence
            | Verb::Point => Stage::Whole,
        }
    }

    /// Whether a definition change restarts or reloads a resource.
    fn anew(&self, rid: Rid) -> bool {
        self.acts.of_rsc[rid].iter().any(|&aid| {
            aid < self.acts.checked && self.acts.acts[aid].verb == Verb::Start
                || self.acts.acts[aid].verb == Verb::Reload
        })
    }

    /// Whether a recorded failure requires a stop on the node.
    fn failed_on(&self, rid: Rid, node: Option<Nid>) -> bool {
        node.is_some_and(|nid| self.world.rscs[rid].stops_for_failure.contains(&nid))
    }

    /// Whether a recurring operation is one that runs already.
    fn watched(&self, rid: Rid, aid: Aid) -> bool {
        let act = &self.acts.acts[aid];
        let Some(nid) = act.node else { return false };
        let acts = self.acts;
        let known = [&acts.compared.active_ops, &acts.compared.watched_ops];
        known
            .iter()
            .filter_map(|ops| ops.get(&(rid, nid)))
            .flatten()
            .any(|(name, interval)| *name == act.name && *interval == act.interval)
    }
}

/// The stages of action creation, in Pacemaker's order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    /// While the history is read.
    History,
    /// While the history is compared with the configuration: monitors, then restarts, then clean-ups.
    Watched,
    Definition,
    Forget,
    Probe,
    /// Role changes begin here.
    Demote,
    Stop,
    Start,
    Promote,
    Watch,
    Push,
    Pull,
    /// Collective actions and notifications.
    Whole,
}
