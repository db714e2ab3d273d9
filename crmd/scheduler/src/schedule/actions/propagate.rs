//! Propagates the required and unrunnable flags along orderings.

use super::{ActionIdx, ActionKind, ActionReason, Actions, MemberRule, edge};
use crate::assign::Assignment;

impl Actions {
    /// Builds each action's lists of incoming and outgoing edges. Edges added later do not propagate flags.
    pub fn build_adjacency(&mut self) {
        self.outgoing_edges = self.acts.map(|_| Vec::new());
        self.incoming_edges = self.acts.map(|_| Vec::new());
        self.queued = self.acts.map(|_| false);
        for (i, edge) in self.edges.iter().enumerate() {
            if edge.flags.without(edge::ADVISORY | edge::TENTATIVE) != edge::ORDER {
                self.outgoing_edges[edge.first].push(i as u32);
                self.incoming_edges[edge.then].push(i as u32);
            }
        }
    }

    fn enqueue(&mut self, aid: ActionIdx) {
        if aid < self.queued.next_id() && !self.queued[aid] {
            self.queued[aid] = true;
            self.queue.push(aid);
        }
    }

    /// Marks an action as required, including the members of a collective action.
    pub fn require(&mut self, aid: ActionIdx, reason: Option<ActionReason>) {
        self.record_cause(aid, false, self.acts[aid].optional);
        if !self.acts[aid].members.is_empty() {
            for member in self.acts[aid].members.clone() {
                self.require(member, reason.clone());
            }
        }
        if !self.acts[aid].optional || self.acts[aid].never_required {
            return;
        }
        self.acts[aid].optional = false;
        if self.acts[aid].reason.is_none() {
            self.acts[aid].reason = reason;
        }
        if self.acts[aid].unmanaged && self.acts[aid].runnable {
            // A required action on an unmanaged resource is blocked.
            self.acts[aid].runnable = false;
        }
        self.on_flags_changed(aid);
    }

    /// Marks an action as unrunnable, including the members of a collective action.
    pub fn mark_unrunnable(&mut self, aid: ActionIdx, reason: Option<ActionReason>) {
        self.record_cause(aid, true, self.acts[aid].runnable);
        if !self.acts[aid].members.is_empty() {
            for member in self.acts[aid].members.clone() {
                self.mark_unrunnable(member, reason.clone());
            }
        }
        if !self.acts[aid].runnable {
            return;
        }
        self.acts[aid].runnable = false;
        if reason.is_some()
            && (self.acts[aid].reason.is_none() || !self.acts[aid].has_blocking_reason)
        {
            self.acts[aid].reason = reason;
            self.acts[aid].has_blocking_reason = true;
        }
        self.on_flags_changed(aid);
    }

    /// Records which action made `aid` required or unrunnable. Members of a collective action get the same cause.
    pub(super) fn record_cause(&mut self, aid: ActionIdx, unrunnable: bool, is_change: bool) {
        match self.current_edge {
            Some((first, then)) if aid == then => self.current_cause = Some(first),
            Some((first, then)) if aid == first => self.current_cause = Some(then),
            Some(_) | None => {}
        }
        if let Some(other) = self.current_cause
            && is_change
        {
            self.caused_by.entry((aid, unrunnable)).or_insert(other);
        }
    }

    pub(super) fn on_flags_changed(&mut self, aid: ActionIdx) {
        self.enqueue(aid);
        for owner in self.acts[aid].member_of.clone() {
            self.update_from_members(owner);
            // Orderings against a clone are evaluated per node, so revisit them whenever an instance changes.
            if matches!(self.acts[owner].member_rule, MemberRule::AtLeast(_))
                && !self.acts[owner].optional
            {
                let ends = self.acts[owner].mirrored_by.iter().filter(|&&m| self.acts[m].pseudo);
                for pseudo in ends.copied().chain([owner]).collect::<Vec<_>>() {
                    self.enqueue(pseudo);
                }
            }
        }
        for mirror in self.acts[aid].mirrored_by.clone() {
            self.copy_source_flags(mirror);
        }
        // A cloned group that cannot finish starting affects the completion of its clone.
        if let (ActionKind::Running, Some(group)) =
            (self.acts[aid].kind, self.acts[aid].flag_source)
        {
            for clone in self.acts[group].member_of.clone() {
                self.acts[clone]
                    .mirrored_by
                    .clone()
                    .into_iter()
                    .for_each(|done| self.copy_source_flags(done));
            }
        }
    }

    /// Updates a collective action's flags from its members.
    pub fn update_from_members(&mut self, aid: ActionIdx) {
        let act = &self.acts[aid];
        let optional = act.optional && act.members.iter().all(|&m| self.acts[m].optional);
        let mut runnable_members = act.members.iter().filter(|&&m| self.acts[m].runnable);
        let runnable = act.runnable
            && match act.member_rule {
                MemberRule::NotCollective => true,
                // A group action can begin if any member can be acted on. For its completion, see `copy_source_flags`.
                MemberRule::All => act.members.iter().any(|&m| {
                    let member = &self.acts[m];
                    (!member.unmanaged || member.already_running)
                        && !member.never_runnable
                        && member.node.is_some()
                }),
                MemberRule::AtLeast(n) => runnable_members.nth(n.saturating_sub(1)).is_some(),
            };
        if act.member_rule == MemberRule::All {
            for done in act.mirrored_by.clone() {
                self.copy_source_flags(done);
            }
        }
        let act = &self.acts[aid];
        if optional != act.optional || runnable != act.runnable {
            let act = &mut self.acts[aid];
            act.optional = optional;
            act.runnable = runnable;
            self.on_flags_changed(aid);
        }
    }

    fn copy_source_flags(&mut self, aid: ActionIdx) {
        let Some(source) = self.acts[aid].flag_source else { return };
        let (optional, mut runnable) = (self.acts[source].optional, self.acts[source].runnable);
        // A group action can complete only if all of its member actions are runnable.
        let done = matches!(
            self.acts[aid].kind,
            ActionKind::Running | ActionKind::Stopped | ActionKind::Promoted | ActionKind::Demoted
        );
        if done && self.acts[source].member_rule == MemberRule::All {
            runnable &= self.acts[source].members.iter().all(|&m| self.acts[m].runnable);
        }
        // A clone counts as running once one instance runs. A group instance needs all of its members.
        let is_after = self.acts[aid].kind == ActionKind::Running
            || self.acts[aid].name.contains("post_notify");
        if is_after
            && self.acts[source].kind == ActionKind::Start
            && matches!(self.acts[source].member_rule, MemberRule::AtLeast(_))
        {
            let is_done = |&done: &ActionIdx| {
                self.acts[done].kind != ActionKind::Running || self.acts[done].runnable
            };
            let members = &self.acts[source].members;
            runnable &= members.is_empty()
                || members.iter().any(|&m| self.acts[m].mirrored_by.iter().all(is_done));
        }
        // Instances may be demoted even though a preceding action is blocked. The next promotion must still wait for
        // them, or two would be promoted, and the notifications must still be sent.
        let is_notification =
            matches!(self.acts[aid].kind, ActionKind::NotifyPseudo | ActionKind::Notify);
        if (self.acts[aid].kind == ActionKind::Demoted
            || is_notification && self.acts[source].kind == ActionKind::Demote)
            && matches!(self.acts[source].member_rule, MemberRule::AtLeast(_))
        {
            let is_scheduled = |m: &ActionIdx| self.acts[*m].runnable && !self.acts[*m].optional;
            runnable |= self.acts[source].members.iter().any(is_scheduled);
        }
        let act = &mut self.acts[aid];
        if (act.optional && !optional) || (act.runnable && !runnable) {
            act.optional &= optional;
            act.runnable &= runnable;
            self.on_flags_changed(aid);
        }
    }

    /// Propagates flags until nothing changes.
    pub fn propagate_flags(&mut self, world: &Assignment<'_>) {
        self.build_adjacency();
        for aid in self.acts.ids() {
            if self.acts[aid].member_rule != MemberRule::NotCollective {
                self.update_from_members(aid);
            }
        }
        for aid in self.acts.ids() {
            if self.acts[aid].flag_source.is_some() {
                self.copy_source_flags(aid);
            }
        }
        for aid in self.acts.ids().rev() {
            self.enqueue(aid);
        }
        while let Some(aid) = self.queue.pop() {
            world.options.cancellation.unwind_if_cancelled();
            self.queued[aid] = false;
            for i in self.incoming_edges[aid].clone() {
                self.apply_ordering(world, self.edges[i as usize]);
            }
            for i in self.outgoing_edges[aid].clone() {
                self.apply_ordering(world, self.edges[i as usize]);
            }
        }
    }

    /// Whether an action will be in the graph.
    pub fn is_scheduled(&self, aid: ActionIdx) -> bool {
        let act = &self.acts[aid];
        (!act.optional || act.always_in_graph) && act.runnable
    }
}
