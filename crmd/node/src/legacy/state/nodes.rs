//! The six tables that held node and power state. From feature level 31 on they are a projection of the
//! node records, kept because they were released as public fields.

use rota_fencing::lifecycle::{ManualFenceRequest, NodeEvent};
use rota_fencing::{FenceGoal, HistoryEntry, Outcome, Proof, Verdict};
use rota_ids::{NodeId, NodeName, WallTime};

use crate::protocol::level;
use crate::state::ClusterState;

/// Reading the tables.
impl ClusterState {
    /// The nodes that were powered off for a reboot, and that the DC has to power on.
    pub fn owed_on(&self) -> impl Iterator<Item = &NodeName> {
        self.owes_on.difference(&self.left_off)
    }
}

/// Writing the tables.
impl ClusterState {
    pub(crate) fn legacy_node_event(&mut self, node: NodeId, event: NodeEvent<'_>, at: WallTime) {
        match event {
            NodeEvent::Joined(new) => {
                if self.has_boot_ended(node, new.boot) {
                    self.ended.remove(&node);
                }
                let old = self.unclean.remove(&node).filter(|old| old.boot != new.boot);
                self.ended.extend(old.map(|old| (node, old)));
            }
            NodeEvent::Restarted(_) => drop(self.unclean.remove(&node)),
            NodeEvent::Lost(it) if !self.has_boot_ended(node, it.boot) => {
                self.unclean.insert(node, it);
            }
            NodeEvent::Left(it) => drop(self.ended.insert(node, it)),
            NodeEvent::Fenced(it) => {
                if self.view.members.get(&node).is_none_or(|now| now.boot == it.boot) {
                    self.unclean.remove(&node);
                }
                self.ended.insert(node, it);
            }
            _ => {}
        }
        if let Some(name) = self.name_of(node).cloned() {
            self.legacy_named_event(&name, event, at);
        }
    }

    pub(crate) fn legacy_named_event(
        &mut self,
        name: &NodeName,
        event: NodeEvent<'_>,
        at: WallTime,
    ) {
        match event {
            NodeEvent::Joined(new) => {
                self.owes_on.remove(name);
                self.left_off.remove(name);
                self.switched_on.remove(name);
                let is_older =
                    |it: &ManualFenceRequest| it.life.map(|old| old.boot) != Some(new.boot);
                if self.fence_asked.get(name).is_some_and(is_older) {
                    self.fence_asked.remove(name);
                }
            }
            NodeEvent::Requested(request) => {
                if request.wish != FenceGoal::Off {
                    self.left_off.remove(name);
                }
                self.fence_asked.insert(name.clone(), request.clone());
            }
            NodeEvent::Cancelled => drop(self.fence_asked.remove(name)),
            NodeEvent::Answered(verdict) => self.legacy_answered(verdict, at),
            NodeEvent::Reported(job) => self.legacy_reported(job, at),
            _ => {}
        }
    }

    fn legacy_answered(&mut self, verdict: &Verdict, at: WallTime) {
        let (target, proof) = (&verdict.target, &verdict.proof);
        let asked = self.fence_asked.get(target).filter(|asked| asked.wish.needs_off());
        let boots = asked.and_then(|asked| asked.life).zip(verdict.incarnation);
        if self.feature_level() >= level::FENCE_REQUEST_PER_BOOT
            && matches!(proof, Proof::PoweredOff { .. } | Proof::NewBoot { .. })
            && boots.is_some_and(|(meant, ended)| meant.boot != ended.boot)
        {
            return;
        }
        let Some(asked) = self.fence_asked.remove(target) else { return };
        if matches!(proof, Proof::PoweredOff { .. }) && asked.wish == FenceGoal::Off {
            self.left_off.insert(target.clone());
        }
        if matches!(proof, Proof::NewBoot { .. })
            && asked.wish == FenceGoal::Reboot
            && self.member_incarnation(target).is_none()
            && self.feature_level() >= level::LEFT_RUNNING
        {
            self.switched_on.insert(target.clone(), at);
        }
    }

    fn legacy_reported(&mut self, job: &HistoryEntry, at: WallTime) {
        let target = &job.target;
        let was_tried = !matches!(job.outcome, Outcome::Proven(_) | Outcome::Exhausted { .. });
        if was_tried && self.fence_asked.get(target).is_some_and(|it| it.wish == FenceGoal::On) {
            self.fence_asked.remove(target);
        }
        match (&job.outcome, job.wish) {
            (Outcome::Proven(Proof::PoweredOff { .. }), FenceGoal::Reboot) => {
                self.owes_on.insert(target.clone());
                self.switched_on.remove(target);
            }
            (Outcome::Proven(Proof::PoweredOff { .. }), FenceGoal::Off) => {
                self.owes_on.remove(target);
                self.switched_on.remove(target);
                self.left_off.insert(target.clone());
            }
            (Outcome::TurnedOn, FenceGoal::Reboot)
                if self.left_off.contains(target)
                    && self.feature_level() >= level::ACTIVE_UNTIL_PROBED =>
            {
                self.owes_on.remove(target);
                self.switched_on.remove(target);
            }
            (Outcome::TurnedOn, _) => {
                self.owes_on.remove(target);
                self.left_off.remove(target);
                self.switched_on.entry(target.clone()).or_insert(at);
            }
            _ => {}
        }
    }
}
