//! Applies memberships, fencing requests and verdicts.

use rota_fencing::lifecycle::{ManualFenceRequest, NodeEvent};
use rota_fencing::{HistoryEntry, Outcome, Proof, Verdict};
use rota_ids::{Incarnation, NodeId, NodeName, Text, WallTime};
use rota_membership::View;

use crate::cib;
use crate::protocol::entry::Member;
use crate::protocol::level::{
    CONFIRM_REPLACED_HOST, FENCING_PER_INCARNATION, INSTANCE_TABLE, LEFT_RUNNING,
    ROLE_AFTER_FAILED_STOP,
};
use crate::state::lifecycle::Lifecycle;
use crate::state::notifications::Notifications;
use crate::state::rules::{fencing, membership};
use crate::state::{ApplyError, ClusterState, StateChange};

impl ClusterState {
    /// Drops from a proposed membership the nodes that were removed meanwhile, which later memberships would wait for,
    /// and the ended incarnations, which would be fenced again.
    pub(super) fn of_nodes(&self, view: &View) -> View {
        let mut view = view.clone();
        view.members.retain(|node, life| {
            // After a clean shutdown, a node returns with a later start ID.
            let is_over = |ended: Incarnation| ended.boot == life.boot && ended.start >= life.start;
            self.roster.contains_key(node)
                && !self.last_ended_incarnation(*node).is_some_and(is_over)
        });
        view
    }

    /// Installs a membership. A new node starts with an empty history, a lost one is unclean, and a new boot proves
    /// that the previous incarnation has ended.
    pub(crate) fn legacy_install(
        &mut self,
        view: &View,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<Option<Member>, ApplyError> {
        if view.id <= self.view.id {
            return Err(ApplyError::OutdatedMembership);
        }
        let change = self.view.diff(view);
        if let Some((node, _)) =
            change.joined.iter().find(|(node, life)| self.is_on_other_hardware(*node, *life))
        {
            return Err(ApplyError::DifferentHardware { node: *node });
        }
        self.view = view.clone();
        for (node, life) in &change.lost {
            let Some(name) = self.name_of(*node).cloned() else { continue };
            let is_proven = self.has_boot_ended(*node, life.boot);
            self.node_event(*node, NodeEvent::Lost(*life), at);
            // A node that returns in the same incarnation needs the notifications that it missed, or a replica would
            // keep following the old primary.
            if is_proven || self.feature_level() < ROLE_AFTER_FAILED_STOP {
                Notifications::new(self).remove_node(&name);
            }
            // A lost witness needs no fencing.
            let is_idle = is_proven || self.is_idle_witness(*node);
            self.change_all(cib::mark_node_lost(*node, &name, is_idle), at)?;
            if is_idle {
                self.legacy_end_migrations_from(&name, at, news)?;
            }
        }
        for (node, life) in &change.left {
            let Some(name) = self.name_of(*node).cloned() else { continue };
            self.node_event(*node, NodeEvent::Left(*life), at);
            Notifications::new(self).remove_node(&name);
            self.legacy_keep_left_running(&name);
            self.change_all(cib::mark_node_down(*node, &name), at)?;
            self.legacy_end_migrations_from(&name, at, news)?;
        }
        for (node, life) in &change.joined {
            self.joined(*node, *life, at, news)?;
        }
        for (node, life) in &change.restarted {
            let Some(name) = self.name_of(*node).cloned() else { continue };
            self.node_event(*node, NodeEvent::Restarted(*life), at);
            self.change_all(cib::mark_node_joined(*node, &name, true), at)?;
        }
        self.legacy_abandon_lost_sources(at, news)?;
        let unclean = self.lost_nodes().collect();
        self.watchdogs.on_membership(view, &unclean);
        news.push(StateChange::View(change));
        Ok(None)
    }

    /// Applies the join of an incarnation.
    pub(super) fn joined(
        &mut self,
        node: NodeId,
        life: Incarnation,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<(), ApplyError> {
        let Some(name) = self.name_of(node).cloned() else { return Ok(()) };
        if !self.has_boot_ended(node, life.boot) {
            self.legacy.powered_off(&name);
        }
        let lost = self.node_state(node).lost();
        let returned = lost.is_some_and(|old| old.boot == life.boot);
        self.node_event(node, NodeEvent::Joined(life), at);
        if !returned {
            self.legacy.rejoined(&name);
            Notifications::new(self).remove_node(&name);
        }
        if lost.is_some() && !returned {
            fencing::attribute_fencing_to_failed_stops(self, &name, at);
            let proof = Proof::NewBoot { seen: life };
            news.push(StateChange::Ended { node: name.clone(), proof });
        }
        self.change_all(cib::mark_node_joined(node, &name, returned), at)?;
        self.legacy_restore_left_running(node, at)?;
        if !returned {
            self.legacy_end_migrations_from(&name, at, news)?;
        }
        Ok(())
    }

    pub(super) fn verdict(
        &mut self,
        verdict: &Verdict,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<Option<Member>, ApplyError> {
        let target = &verdict.target;
        let Some(node) = self.node_named(target).map(|member| member.id) else {
            return Err(ApplyError::UnknownFenceTarget { target: target.clone() });
        };
        self.watchdogs.check_verdict(node, self.node_state(node), verdict)?;
        let present = self.incarnation_of(node);
        let Some(life) = verdict.incarnation else {
            return self.no_life_ended(node, verdict, at, news);
        };
        // A manual confirmation can be outdated. If the incarnation has returned, deleting its history would start its
        // resources a second time.
        let is_word = matches!(verdict.proof, Proof::Administrator { .. });
        let meant = self.node_state(node).lost().or_else(|| self.departed_with_resources(node));
        // An unreachable member whose copy runs on another machine.
        let stands_in =
            verdict.in_place_of.filter(|_| self.feature_level() >= CONFIRM_REPLACED_HOST);
        let is_displaced =
            |life: &Incarnation| stands_in.is_some_and(|new| new.boot.is_other_machine(life.boot));
        let meant = meant.or(present.filter(is_displaced));
        if is_word && meant.is_none_or(|meant| meant.boot != life.boot) {
            return Err(ApplyError::NotUnclean { target: target.clone() });
        }
        if self.is_about_an_old_life(node, life) {
            let is_it =
                |asked: &ManualFenceRequest| asked.life.map(|old| old.boot) == Some(life.boot);
            if self.fence_request(target).is_some_and(is_it) {
                self.node_event(node, NodeEvent::Answered(verdict), at);
            }
            return Ok(None);
        }
        // The end of an old boot does not affect a node that has rejoined in a new one.
        if present.is_none_or(|now| now.boot == life.boot) {
            fencing::attribute_fencing_to_failed_stops(self, target, at);
            Notifications::new(self).remove_node(target);
            self.node_event(node, NodeEvent::Fenced(life), at);
            self.legacy.powered_off(target);
            membership::mark_down(self, node, target, at)?;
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
                    wish: rota_fencing::FenceGoal::Off,
                    requested_by: who.clone(),
                    why: "confirmed by hand".into(),
                    outcome: rota_fencing::Outcome::Proven(verdict.proof.clone()),
                    took: std::time::Duration::ZERO,
                },
            );
        }
        news.push(StateChange::Ended { node: target.clone(), proof: verdict.proof.clone() });
        Ok(None)
    }

    /// Whether the node has a later boot that is a member, is lost, or has left resources running. A verdict can be
    /// delayed by a partition, and must not release what waits for the later boot.
    fn is_about_an_old_life(&self, node: NodeId, life: Incarnation) -> bool {
        let newer = self.node_state(node).lost().or_else(|| self.incarnation_of(node));
        let left =
            self.departed_with_resources(node).filter(|_| self.feature_level() >= LEFT_RUNNING);
        self.feature_level() >= FENCING_PER_INCARNATION
            && newer.or(left).is_some_and(|newer| newer.boot != life.boot)
    }

    /// Applies a verdict that names no incarnation. It does not end one that has begun since, for example while the
    /// verdict waited for quorum.
    pub(super) fn no_life_ended(
        &mut self,
        node: NodeId,
        verdict: &Verdict,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<Option<Member>, ApplyError> {
        let target = &verdict.target;
        if self.fence_request(target).is_some_and(|asked| asked.life.is_none()) {
            self.node_event(node, NodeEvent::Answered(verdict), at);
        }
        if self.incarnation_of(node).is_none() && !self.is_lost(node) {
            self.change_all(cib::mark_node_down(node, target), at)?;
            news.push(StateChange::Ended { node: target.clone(), proof: verdict.proof.clone() });
        }
        Ok(None)
    }

    /// Records the result of a fencing job.
    pub(super) fn record_fencing(&mut self, job: &HistoryEntry, at: WallTime) {
        self.named_event(&job.target, NodeEvent::Reported(job), at);
        let is_known = self.last_fencing_entry(&job.target).is_some_and(HistoryEntry::is_cancelled);
        if !(is_known && job.outcome == Outcome::Withdrawn) {
            self.fencing.push(at, job.clone());
        }
    }

    pub(super) fn request_fencing(
        &mut self,
        target: &NodeName,
        mut request: ManualFenceRequest,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<(), ApplyError> {
        if self.node_named(target).is_none() {
            return Err(ApplyError::UnknownNode { node: target.clone() });
        }
        // A node that has just started does not know the target's incarnation yet.
        request.life = request.life.or_else(|| self.member_incarnation(target));
        self.named_event(target, NodeEvent::Requested(&request), at);
        news.push(StateChange::FenceAsked(target.clone()));
        Ok(())
    }

    /// Cancels a manual request. Fencing that the scheduler needs continues.
    pub(super) fn cancel_fencing(
        &mut self,
        target: &NodeName,
        by: &Text,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<(), ApplyError> {
        if self.watchdog_of(target).is_some_and(|armed| armed.is_doomed) {
            return Err(ApplyError::WatchdogResetPending { target: target.clone() });
        }
        let Some(request) = self.fence_request(target).cloned() else {
            return Err(ApplyError::NoFenceRequest { target: target.clone() });
        };
        self.named_event(target, NodeEvent::Cancelled, at);
        let note = HistoryEntry::cancelled(target.clone(), request.life, request.wish, by.clone());
        self.fencing.push(at, note);
        news.push(StateChange::FenceTakenBack);
        Ok(())
    }

    /// Applies an event to a node's record.
    fn node_event(&mut self, node: NodeId, event: NodeEvent<'_>, at: WallTime) {
        if self.reached < INSTANCE_TABLE {
            return self.legacy_node_event(node, event, at);
        }
        Lifecycle::new(self).apply(node, event, at);
    }

    /// The same by name. An event for an unknown node is ignored.
    fn named_event(&mut self, name: &NodeName, event: NodeEvent<'_>, at: WallTime) {
        match self.node_named(name).map(|node| node.id) {
            Some(node) => self.node_event(node, event, at),
            None if self.reached < INSTANCE_TABLE => self.legacy_named_event(name, event, at),
            None => {}
        }
    }
}
