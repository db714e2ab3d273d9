//! Propagates the required and unrunnable flags along orderings.

use super::{ActionReason, Actions, Aid, Collect, Verb, edge};
use crate::assign::Assignment;

impl Actions {
    /// Builds the adjacency; edges added later do not take part.
    pub fn link(&mut self) {
        self.outs = self.acts.map(|_| Vec::new());
        self.ins = self.acts.map(|_| Vec::new());
        self.queued = self.acts.map(|_| false);
        for (i, edge) in self.edges.iter().enumerate() {
            if edge.kind != edge::ORDER {
                self.outs[edge.first].push(i as u32);
                self.ins[edge.then].push(i as u32);
            }
        }
    }

    fn enqueue(&mut self, aid: Aid) {
        if aid < self.queued.next_id() && !self.queued[aid] {
            self.queued[aid] = true;
            self.queue.push(aid);
        }
    }

    /// Requires an action (and, of a collective one, its members).
    pub fn require(&mut self, aid: Aid, reason: Option<ActionReason>) {
        self.accuse(aid, false, self.acts[aid].optional);
        if !self.acts[aid].members.is_empty() {
            for member in self.acts[aid].members.clone() {
                self.require(member, reason.clone());
            }
        }
        if !self.acts[aid].optional || self.acts[aid].idle {
            return;
        }
        self.acts[aid].optional = false;
        if self.acts[aid].reason.is_none() {
            self.acts[aid].reason = reason;
        }
        if self.acts[aid].fixed && self.acts[aid].runnable {
            // The action is required, but the resource is unmanaged.
            self.acts[aid].runnable = false;
        }
        self.changed(aid);
    }

    /// Forbids an action (and, of a collective one, its members).
    pub fn forbid(&mut self, aid: Aid, reason: Option<ActionReason>) {
        self.accuse(aid, true, self.acts[aid].runnable);
        if !self.acts[aid].members.is_empty() {
            for member in self.acts[aid].members.clone() {
                self.forbid(member, reason.clone());
            }
        }
        if !self.acts[aid].runnable {
            return;
        }
        self.acts[aid].runnable = false;
        if reason.is_some() && (self.acts[aid].reason.is_none() || !self.acts[aid].why_blocked) {
            self.acts[aid].reason = reason;
            self.acts[aid].why_blocked = true;
        }
        self.changed(aid);
    }

    /// Records which action caused this change. Members of a collective action get the same cause.
    pub(super) fn accuse(&mut self, aid: Aid, forbidden: bool, news: bool) {
        match self.following {
            Some((first, then)) if aid == then => self.suspect = Some(first),
            Some((first, then)) if aid == first => self.suspect = Some(then),
            Some(_) | None => {}
        }
        if let Some(other) = self.suspect
            && news
        {
            self.blame.entry((aid, forbidden)).or_insert(other);
        }
    }

    pub(super) fn changed(&mut self, aid: Aid) {
        self.enqueue(aid);
        for owner in self.acts[aid].owners.clone() {
            self.collect(owner);
            // Orderings against a clone are evaluated per node, so revisit them whenever an instance changes.
            if matches!(self.acts[owner].collect, Collect::Least(_)) && !self.acts[owner].optional {
                let ends = self.acts[owner].mirrored.iter().filter(|&&m| self.acts[m].pseudo);
                for point in ends.copied().chain([owner]).collect::<Vec<_>>() {
                    self.enqueue(point);
                }
            }
        }
        for mirror in self.acts[aid].mirrored.clone() {
            self.mirror(mirror);
        }
        // A cloned group that cannot finish starting affects the completion of its clone.
        if let (Verb::Running, Some(group)) = (self.acts[aid].verb, self.acts[aid].mirrors) {
            for clone in self.acts[group].owners.clone() {
                self.acts[clone].mirrored.clone().into_iter().for_each(|done| self.mirror(done));
            }
        }
    }

    /// Updates a collective action's flags from its members.
    pub fn collect(&mut self, aid: Aid) {
        let act = &self.acts[aid];
        let optional = act.optional && act.members.iter().all(|&m| self.acts[m].optional);
        let able = act.members.iter().filter(|&&m| self.acts[m].runnable).count();
        let runnable = act.runnable
            && match act.collect {
                Collect::No => true,
                // A group action can begin if any member can be acted on. For its completion, see `mirror`.
                Collect::All => act.members.iter().any(|&m| {
                    let member = &self.acts[m];
                    (!member.fixed || member.up) && !member.never && member.node.is_some()
                }),
                Collect::Least(n) => able >= n.max(1),
            };
        if act.collect == Collect::All {
            for done in act.mirrored.clone() {
                self.mirror(done);
            }
        }
        let act = &self.acts[aid];
        if optional != act.optional || runnable != act.runnable {
            let act = &mut self.acts[aid];
            act.optional = optional;
            act.runnable = runnable;
            self.changed(aid);
        }
    }

    fn mirror(&mut self, aid: Aid) {
        let Some(of) = self.acts[aid].mirrors else { return };
        let (optional, mut runnable) = (self.acts[of].optional, self.acts[of].runnable);
        // A group is done when all its members are.
        let done = matches!(
            self.acts[aid].verb,
            Verb::Running | Verb::Stopped | Verb::Promoted | Verb::Demoted
        );
        if done && self.acts[of].collect == Collect::All {
            runnable &= self.acts[of].members.iter().all(|&m| self.acts[m].runnable);
        }
        // A clone is running once one instance is. A cloned group needs all of its members.
        let is_after =
            self.acts[aid].verb == Verb::Running || self.acts[aid].name.contains("post_notify");
        if is_after
            && self.acts[of].verb == Verb::Start
            && matches!(self.acts[of].collect, Collect::Least(_))
        {
            let is_done =
                |&done: &Aid| self.acts[done].verb != Verb::Running || self.acts[done].runnable;
            let members = &self.acts[of].members;
            runnable &= members.is_empty()
                || members.iter().any(|&m| self.acts[m].mirrored.iter().all(is_done));
        }
        // Instances may be demoted even though a preceding action is blocked. The next promotion must still wait for
        // them, or two would be promoted, and the notifications must still be sent.
        let tells = matches!(self.acts[aid].verb, Verb::Notice | Verb::Notify);
        if (self.acts[aid].verb == Verb::Demoted || tells && self.acts[of].verb == Verb::Demote)
            && matches!(self.acts[of].collect, Collect::Least(_))
        {
            let happens = |m: &Aid| self.acts[*m].runnable && !self.acts[*m].optional;
            runnable |= self.acts[of].members.iter().any(happens);
        }
        let act = &mut self.acts[aid];
        if (act.optional && !optional) || (act.runnable && !runnable) {
            act.optional &= optional;
            act.runnable &= runnable;
            self.changed(aid);
        }
    }

    /// Propagates flags until nothing changes.
    pub fn settle(&mut self, world: &Assignment<'_>) {
        self.link();
        for aid in self.acts.ids() {
            if self.acts[aid].collect != Collect::No {
                self.collect(aid);
            }
        }
        for aid in self.acts.ids() {
            if self.acts[aid].mirrors.is_some() {
                self.mirror(aid);
            }
        }
        for aid in self.acts.ids().rev() {
            self.enqueue(aid);
        }
        while let Some(aid) = self.queue.pop() {
            world.asked.cancellation.checkpoint();
            self.queued[aid] = false;
            for i in self.ins[aid].clone() {
                self.update(world, self.edges[i as usize]);
            }
            for i in self.outs[aid].clone() {
                self.update(world, self.edges[i as usize]);
            }
        }
    }

    /// Whether an action will be in the graph.
    pub fn happens(&self, aid: Aid) -> bool {
        let act = &self.acts[aid];
        (!act.optional || act.always) && act.runnable
    }
}
