//! The six tables that held node and power state. From feature level 31 on they are a projection of the
//! node records, kept because they were released as public fields.

use std::collections::{BTreeMap, BTreeSet};

use rota_fencing::lifecycle::{FenceAsked, NodeEvent, NodeRecord, NodeState, PowerState};
use rota_fencing::{HistoryEntry, Outcome, Proof, Verdict, Wish};
use rota_ids::{Incarnation, NodeId, NodeName, WallTime};

use crate::protocol::level;
use crate::state::ClusterState;

/// Reading the tables.
impl ClusterState {
    pub(crate) fn legacy_node_state(&self, node: NodeId) -> NodeState {
        if let Some(lost) = self.unclean.get(&node) {
            return NodeState::Lost(*lost);
        }
        let has_left = |ended: Incarnation| {
            let left = self.view.left.get(&node);
            left.is_some_and(|left| left.boot == ended.boot && left.start >= ended.start)
        };
        match (self.view.members.get(&node), self.legacy_ended(node)) {
            (Some(member), Some(ended)) if member.boot == ended.boot => NodeState::Fenced(ended),
            (Some(member), _) => NodeState::Member(*member),
            (None, Some(ended)) if has_left(ended) => NodeState::Left(ended),
            (None, Some(ended)) => NodeState::Fenced(ended),
            (None, None) => NodeState::Unknown,
        }
    }

    pub(crate) fn legacy_ended(&self, node: NodeId) -> Option<Incarnation> {
        self.ended.get(&node).copied()
    }

    pub(crate) fn legacy_power(&self, name: &NodeName) -> PowerState {
        if self.left_off.contains(name) {
            PowerState::HeldOff
        } else if self.owes_on.contains(name) {
            PowerState::OnOwed
        } else {
            self.switched_on.get(name).copied().map_or(PowerState::On, PowerState::Booting)
        }
    }

    pub(crate) fn legacy_request(&self, name: &NodeName) -> Option<&FenceAsked> {
        self.fence_asked.get(name)
    }

    /// The record of a node that has had no event since the feature level was raised.
    pub(crate) fn legacy_record(&self, node: NodeId) -> NodeRecord {
        let (state, name) = (self.legacy_node_state(node), self.name_of(node));
        NodeRecord {
            state,
            previous: state.live().and(self.legacy_ended(node)),
            power: name.map(|name| self.legacy_power(name)).unwrap_or_default(),
            request: name.and_then(|name| self.legacy_request(name)).cloned(),
        }
    }

    /// The nodes that were powered off for a reboot, and that the DC has to power on.
    pub fn owed_on(&self) -> impl Iterator<Item = &NodeName> {
        self.owes_on.difference(&self.left_off)
    }
}

/// Writing the tables.
impl ClusterState {
    pub(crate) fn project_record(&mut self, node: NodeId, record: &NodeRecord) {
        set(&mut self.unclean, &node, record.state.lost());
        set(&mut self.ended, &node, record.ended());
        let Some(name) = self.name_of(node).cloned() else { return };
        set(&mut self.fence_asked, &name, record.request.clone());
        let since = if let PowerState::Booting(at) = record.power { Some(at) } else { None };
        set(&mut self.switched_on, &name, since);
        include(&mut self.owes_on, &name, record.power == PowerState::OnOwed);
        include(&mut self.left_off, &name, record.power == PowerState::HeldOff);
    }

    pub(crate) fn legacy_forget_incarnations(&mut self) {
        self.unclean.clear();
        self.ended.clear();
    }

    pub(crate) fn legacy_node_event(&mut self, node: NodeId, event: NodeEvent<'_>, at: WallTime) {
        match event {
            NodeEvent::Joined(new) => {
                if self.has_ended(node, new.boot) {
                    self.ended.remove(&node);
                }
                let old = self.unclean.remove(&node).filter(|old| old.boot != new.boot);
                self.ended.extend(old.map(|old| (node, old)));
            }
            NodeEvent::Restarted(_) => drop(self.unclean.remove(&node)),
            NodeEvent::Lost(it) if !self.has_ended(node, it.boot) => {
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
                let is_older = |it: &FenceAsked| it.life.map(|old| old.boot) != Some(new.boot);
                if self.fence_asked.get(name).is_some_and(is_older) {
                    self.fence_asked.remove(name);
                }
            }
            NodeEvent::Requested(request) => {
                if request.wish != Wish::Off {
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
        if self.level() >= level::WISHES
            && matches!(proof, Proof::PoweredOff { .. } | Proof::NewBoot { .. })
            && boots.is_some_and(|(meant, ended)| meant.boot != ended.boot)
        {
            return;
        }
        let Some(asked) = self.fence_asked.remove(target) else { return };
        if matches!(proof, Proof::PoweredOff { .. }) && asked.wish == Wish::Off {
            self.left_off.insert(target.clone());
        }
        if matches!(proof, Proof::NewBoot { .. })
            && asked.wish == Wish::Reboot
            && self.member_incarnation(target).is_none()
            && self.level() >= level::LEFT_RUNNING
        {
            self.switched_on.insert(target.clone(), at);
        }
    }

    fn legacy_reported(&mut self, job: &HistoryEntry, at: WallTime) {
        let target = &job.target;
        let was_tried = !matches!(job.outcome, Outcome::Proven(_) | Outcome::Exhausted { .. });
        if was_tried && self.fence_asked.get(target).is_some_and(|it| it.wish == Wish::On) {
            self.fence_asked.remove(target);
        }
        match (&job.outcome, job.wish) {
            (Outcome::Proven(Proof::PoweredOff { .. }), Wish::Reboot) => {
                self.owes_on.insert(target.clone());
                self.switched_on.remove(target);
            }
            (Outcome::Proven(Proof::PoweredOff { .. }), Wish::Off) => {
                self.owes_on.remove(target);
                self.switched_on.remove(target);
                self.left_off.insert(target.clone());
            }
            (Outcome::TurnedOn, Wish::Reboot)
                if self.left_off.contains(target) && self.level() >= level::UNSEEN =>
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

fn set<K: Ord + Clone, V>(table: &mut BTreeMap<K, V>, key: &K, value: Option<V>) {
    table.remove(key);
    table.extend(value.map(|value| (key.clone(), value)));
}

fn include(table: &mut BTreeSet<NodeName>, name: &NodeName, is_included: bool) {
    table.remove(name);
    table.extend(is_included.then(|| name.clone()));
}
