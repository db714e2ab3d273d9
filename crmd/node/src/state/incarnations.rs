//! Applies memberships and fencing verdicts.

use crate::cib;
use crate::protocol::entry::Member;
use crate::protocol::level::{DISPLACED, LEFT_RUNNING, ROLES, VERDICTS};
use rota_fencing::lifecycle::{NodeEvent, NodeState};
use rota_fencing::{HistoryEntry, Proof, Verdict};
use rota_ids::{Incarnation, NodeId, WallTime};
use rota_membership::View;

use super::{ApplyError, ClusterState, FenceAsked, News};

impl ClusterState {
    /// Drops from a proposed membership the nodes that were removed meanwhile, which later memberships would wait for,
    /// and the ended incarnations, which would be fenced again.
    pub(super) fn of_nodes(&self, view: &View) -> View {
        let mut view = view.clone();
        view.members.retain(|node, life| {
            // After a clean shutdown, a node returns with a later start ID.
            let is_over = |ended: Incarnation| ended.boot == life.boot && ended.start >= life.start;
            self.roster.contains_key(node) && !self.last_ended(*node).is_some_and(is_over)
        });
        view
    }

    /// Installs a membership. A new node starts with an empty history, a lost one is unclean, and a new boot proves
    /// that the previous incarnation has ended.
    pub(super) fn install(
        &mut self,
        view: &View,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<Option<Member>, ApplyError> {
        if view.id <= self.view.id {
            return Err(ApplyError::OutdatedMembership);
        }
        let change = self.view.change_to(view);
        if let Some((node, _)) =
            change.joined.iter().find(|(node, life)| self.is_copy(*node, *life))
        {
            return Err(ApplyError::DifferentHardware { node: *node });
        }
        self.view = view.clone();
        for (node, life) in &change.lost {
            let Some(name) = self.name_of(*node).cloned() else { continue };
            let is_proven = self.has_ended(*node, life.boot);
            self.node_event(*node, NodeEvent::Lost(*life), at);
            // A node that returns in the same incarnation needs the notifications that it missed, or a replica would
            // keep following the old primary.
            if is_proven || self.level() < ROLES {
                self.drop_notifications_for(&name);
            }
            // A lost witness needs no fencing.
            let is_idle = is_proven || self.runs_nothing(*node);
            self.change_all(cib::node_lost(*node, &name, is_idle), at)?;
            if is_idle {
                self.update_table(|table| table.departed(*node));
                self.legacy_end_migrations_from(&name, at, news)?;
            }
        }
        for (node, life) in &change.left {
            let Some(name) = self.name_of(*node).cloned() else { continue };
            self.node_event(*node, NodeEvent::Left(*life), at);
            self.drop_notifications_for(&name);
            if self.update_table(|table| table.departed(*node)).is_none() {
                self.legacy_keep_left_running(&name);
            }
            self.change_all(cib::node_ended(*node, &name), at)?;
            self.legacy_end_migrations_from(&name, at, news)?;
        }
        for (node, life) in &change.joined {
            self.joined(*node, *life, at, news)?;
        }
        for (node, life) in &change.restarted {
            self.update_table(|table| table.joined(*node, life.boot));
            let Some(name) = self.name_of(*node).cloned() else { continue };
            self.node_event(*node, NodeEvent::Restarted(*life), at);
            self.change_all(cib::node_joined(*node, &name, true), at)?;
        }
        self.legacy_abandon_lost_sources(at, news)?;
        self.note_who_starves();
        news.push(News::View(change));
        Ok(None)
    }

    /// Applies the join of an incarnation.
    pub(super) fn joined(
        &mut self,
        node: NodeId,
        life: Incarnation,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<(), ApplyError> {
        let Some(name) = self.name_of(node).cloned() else { return Ok(()) };
        if !self.has_ended(node, life.boot) {
            self.legacy.powered_off(&name);
        }
        let lost = self.node_state(node).lost();
        let returned = lost.is_some_and(|old| old.boot == life.boot);
        self.node_event(node, NodeEvent::Joined(life), at);
        if !returned {
            self.legacy.rejoined(&name);
            self.drop_notifications_for(&name);
        }
        if lost.is_some() && !returned {
            self.note_what_it_cost(&name, at);
            let proof = Proof::NewBoot { seen: life };
            news.push(News::Ended { node: name.clone(), proof });
        }
        self.change_all(cib::node_joined(node, &name, returned), at)?;
        self.update_table(|table| table.joined(node, life.boot));
        self.legacy_restore_left_running(node, at)?;
        if !returned {
            self.legacy_end_migrations_from(&name, at, news)?;
        }
        Ok(())
    }

    /// Whether this incarnation runs on a different machine than the lost, unfenced one. It is then a copy, and the
    /// original may resume with all its resources.
    pub(crate) fn is_copy(&self, node: NodeId, life: Incarnation) -> bool {
        let lost = self.node_state(node).lost().or_else(|| self.life_left_behind(node));
        lost.is_some_and(|lost| life.boot.is_elsewhere(lost.boot))
    }

    /// The member incarnation that this one, from another machine, would replace. Without quorum its loss is not
    /// recorded, and it may be frozen or partitioned.
    pub(crate) fn displaced_by(&self, node: NodeId, life: Incarnation) -> Option<Incarnation> {
        let old = *self.view.members.get(&node)?;
        (life.boot.is_elsewhere(old.boot) && !self.has_ended(node, old.boot)).then_some(old)
    }

    pub(super) fn verdict(
        &mut self,
        verdict: &Verdict,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<Option<Member>, ApplyError> {
        let target = &verdict.target;
        let Some(node) = self.node_named(target).map(|member| member.id) else {
            return Err(ApplyError::UnknownFenceTarget { target: target.clone() });
        };
        self.check_wait(node, verdict)?;
        let present = self.incarnation_of(node);
        let Some(life) = verdict.incarnation else {
            return self.no_life_ended(node, verdict, at, news);
        };
        // A manual confirmation can be outdated. If the incarnation has returned, deleting its history would start its
        // resources a second time.
        let is_word = matches!(verdict.proof, Proof::Administrator { .. });
        let meant = self.node_state(node).lost().or_else(|| self.life_left_behind(node));
        // An unreachable member whose copy runs on another machine.
        let stands_in = verdict.in_place_of.filter(|_| self.level() >= DISPLACED);
        let is_displaced =
            |life: &Incarnation| stands_in.is_some_and(|new| new.boot.is_elsewhere(life.boot));
        let meant = meant.or(present.filter(is_displaced));
        if is_word && meant.is_none_or(|meant| meant.boot != life.boot) {
            return Err(ApplyError::NotUnclean { target: target.clone() });
        }
        if self.is_about_an_old_life(node, life) {
            let is_it = |asked: &FenceAsked| asked.life.map(|old| old.boot) == Some(life.boot);
            if self.fence_request(target).is_some_and(is_it) {
                self.node_event(node, NodeEvent::Answered(verdict), at);
            }
            return Ok(None);
        }
        // The end of an old boot does not affect a node that has rejoined in a new one.
        if present.is_none_or(|now| now.boot == life.boot) {
            self.note_what_it_cost(target, at);
            self.drop_notifications_for(target);
            self.node_event(node, NodeEvent::Fenced(life), at);
            self.legacy.powered_off(target);
            self.update_table(|table| table.powered_off(node));
            self.record_end(node, target, at)?;
            self.legacy_end_migrations_from(target, at, news)?;
        } else {
            self.node_event(node, NodeEvent::Fenced(life), at);
        }
        self.node_event(node, NodeEvent::Answered(verdict), at);
        if let Proof::Administrator { who } = &verdict.proof {
            self.fencing.push(
                at,
                HistoryEntry {
                    target: target.clone(),
                    incarnation: Some(life),
                    wish: rota_fencing::Wish::Off,
                    requested_by: who.clone(),
                    why: "confirmed by hand".into(),
                    outcome: rota_fencing::Outcome::Proven(verdict.proof.clone()),
                    took: std::time::Duration::ZERO,
                },
            );
        }
        news.push(News::Ended { node: target.clone(), proof: verdict.proof.clone() });
        Ok(None)
    }

    /// Whether the node has a later boot that is a member, is lost, or has left resources running. A verdict can be
    /// delayed by a partition, and must not release what waits for the later boot.
    fn is_about_an_old_life(&self, node: NodeId, life: Incarnation) -> bool {
        let newer = self.node_state(node).lost().or_else(|| self.incarnation_of(node));
        let left = self.life_left_behind(node).filter(|_| self.level() >= LEFT_RUNNING);
        self.level() >= VERDICTS && newer.or(left).is_some_and(|newer| newer.boot != life.boot)
    }

    /// Applies a verdict that names no incarnation. It does not end one that has begun since, for example while the
    /// verdict waited for quorum.
    pub(super) fn no_life_ended(
        &mut self,
        node: NodeId,
        verdict: &Verdict,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<Option<Member>, ApplyError> {
        let target = &verdict.target;
        if self.fence_request(target).is_some_and(|asked| asked.life.is_none()) {
            self.node_event(node, NodeEvent::Answered(verdict), at);
        }
        if self.incarnation_of(node).is_none() && !self.is_lost(node) {
            self.change_all(cib::node_ended(node, target), at)?;
            news.push(News::Ended { node: target.clone(), proof: verdict.proof.clone() });
        }
        Ok(None)
    }
}

impl ClusterState {
    /// The incarnation with which a node left, if it left resources running.
    pub fn life_left_behind(&self, node: NodeId) -> Option<Incarnation> {
        let life = self.last_ended(node)?;
        let has_left_some = match self.table() {
            Some(table) => table.has_departed(node) && table.services_on(node).next().is_some(),
            None => self.left_running().contains_key(self.name_of(node)?),
        };
        has_left_some.then_some(life)
    }

    /// Whether the cluster considers this boot of a node fenced.
    pub(crate) fn is_fenced(&self, node: NodeId, boot: rota_ids::BootId) -> bool {
        match self.node_state(node) {
            NodeState::Left(_) => false,
            _ => self.has_ended(node, boot),
        }
    }
}
