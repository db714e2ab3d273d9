//! Services on this node that nobody else knows of: the memory of what was begun here is lost, or the log has
//! forgotten what it did and no configuration names it any more.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::change::{Change, OperationFilter};
use rota_cib::resource::Primitive;
use rota_ids::{Text, leaf};
use rota_replica::LogStore;

use crate::book;
use crate::entry::{Entry, OperationResult};
use crate::event::Now;
use crate::local::Suspect;
use crate::minority;
use crate::order::{Order, Token};
use crate::proposals::Purpose;
use crate::retries::Retry;
use crate::state::ClusterState;

use super::{Departing, Node};

impl<S: LogStore> Node<S> {
    /// A daemon that has lost the memory of its boot does not know which monitors it is to repeat, and
    /// the log takes them for running: everything on this node is looked for anew.
    ///
    /// What is not configured any more nobody would look for: its history stays, and it is stopped for
    /// that.
    /// It does so as soon as this life is a member, be it known by a view or by a snapshot. (A DC that had
    /// learned of it by one planned nothing any more.)
    pub(super) fn look_for_itself(&mut self, now: Now) {
        self.local.awaits(self.state.arrivals_on(&self.config.name));
        if self.knows_itself || !self.state.is_member(self.config.me, self.config.life) {
            return;
        }
        self.knows_itself = true;
        let name = &self.config.name;
        // Should it be deleted before it is found, it has to be stopped all the same.
        let (state, zone) = (&self.state, &self.zone);
        self.local.learn(minority::to_empty_node(state, name, &self.local, now.wall, zone));
        let own = self.state.cib.status.nodes.iter().filter(|state| state.uname == name.0);
        let resources = own.flat_map(|state| &state.history).map(|history| history.id.clone());
        let is_configured = |id: &Text| self.state.cib.config.resource_holding(leaf(id)).is_some();
        for resource in resources.filter(is_configured).collect::<Vec<_>>() {
            self.local.doubt(&resource);
            let (node, filter) = (Some(book::uuid(self.config.me)), OperationFilter::All);
            let change = Change::ForgetOperations { resource, node, filter };
            self.proposals.submit(now, Entry::Change(change), Purpose::Itself);
        }
    }

    /// The state, if this boot may have begun something by it and nobody remembers what.
    pub(super) fn state_if_unaware(&self) -> Option<ClusterState> {
        let (me, state) = (&self.config.me, &self.state);
        let lives = [state.view.members.get(me), state.unclean.get(me), state.ended.get(me)];
        let has_served = lives.into_iter().flatten().any(|it| it.boot == self.config.life.boot);
        (!self.knows_itself && has_served).then(|| state.clone())
    }

    /// What is deleted, or gets other parameters, before [`Self::look_for_itself`] has its turn may run here as it
    /// was. (The memory was lost during a start, the resource deleted, and the node said goodbye with it.)
    ///
    /// The log may be an old one that is read again, so these are guesses: see [`Self::forget_what_was_seen_to`].
    pub(super) fn learn_what_is_redefined(&mut self, now: Now, before: Option<ClusterState>) {
        let Some(before) = before else { return };
        let name = &self.config.name;
        let signs = book::signs(&before.cib, name, before.unseen.get(name));
        let present: BTreeMap<&Text, &Primitive> =
            self.state.cib.config.all_primitives().map(|it| (&it.id, it)).collect();
        let is_redefined = |old: &&Primitive| {
            present.get(&old.id).is_none_or(|new| signs.contains_key(&old.id) && is_other(old, new))
        };
        let redefined: BTreeSet<&str> = before
            .cib
            .config
            .all_primitives()
            .filter(is_redefined)
            .map(|it| it.id.as_str())
            .collect();
        if !redefined.is_empty() {
            let all = minority::to_empty_node(&before, name, &self.local, now.wall, &self.zone);
            let old = all.into_iter().filter(|it| redefined.contains(leaf(&it.op.resource)));
            self.local.learn(old.map(|Suspect { mut op, .. }| {
                // By this a look knows that it is asked about something else; a stop does not have it.
                op.digests.start.clone_from(&op.digests.all);
                Suspect { op, sign: None }
            }));
        }
    }

    /// An earlier life went on obeying after those changes: of an old definition nothing is left where the history has
    /// no sign of it, or the resource was begun anew. To look by it could find, and stop, what has another name since.
    pub(super) fn forget_what_was_seen_to(&mut self, result: &OperationResult) {
        let was_ordered = result.order.is_some_and(|order| !order.is_own());
        let is_earlier = !self.knows_itself && result.life != self.config.life;
        if !was_ordered || !is_earlier || !self.local.has_guesses() {
            return;
        }
        let name = &self.config.name;
        let signs = book::signs(&self.state.cib, name, self.state.unseen.get(name));
        let is_anew = matches!(
            result.record.operation.as_str(),
            "start" | "migrate_from" | "reload-agent" | "reload"
        );
        self.local.forget_guesses(|id| {
            !signs.contains_key(id) || is_anew && id == leaf(&result.resource)
        });
    }

    /// Whether the log tells of this node what may not be so: what an earlier life of its daemon had begun is
    /// not known, and the log has not forgotten yet what came before.
    ///
    /// Nobody plans with that. (A DC lost its memory while it started a service on itself: the next one took
    /// the stop before for the last word, and started it as well.)
    pub(super) fn is_in_doubt(&self) -> bool {
        !self.knows_itself || self.reprobe.is_due() || self.proposals.waits_for(Purpose::Itself)
    }

    /// A goodbye says that nothing runs here. The plan that allows it did not know of a stray: if that is found,
    /// another plan follows, and if it is not, this one holds.
    pub(super) fn leave_unless_strays(&mut self, now: Now, plan: Token) {
        let waits = self.waits_for_a_card(now);
        let (local, cib) = (&self.local, &self.state.cib);
        if waits || local.has_strays(cib) || self.put_off == Some(plan) && local.has_orphans(cib) {
            self.put_off = Some(plan);
        } else {
            self.put_off = None;
            self.departing.get_or_insert(Departing::new(now, Some(plan)));
        }
    }

    /// A later plan than the one that let this node go has something to stop here: the node stays for that, and is
    /// let go anew. (Maintenance ended while a DC waited for its heir, and it went with its services running.)
    pub(super) fn stay_for(&mut self, order: &Order) {
        let is_later = |plan| order.token > plan && order.token >= self.local.newest();
        let is_taken_back = |it: &mut Departing| !it.gone && it.plan.is_some_and(is_later);
        if !order.brings_up() {
            self.departing.take_if(is_taken_back);
        }
    }

    /// Looks for what was begun here and has neither a definition nor a history: the DC learns of it by the
    /// result, and stops it. (A history was refreshed, and the resource deleted before anybody had looked
    /// for it again.)
    pub(super) fn look_for_strays(&mut self, now: Now, quorate: bool) {
        self.look_for_itself(now);
        if !self.is_in_doubt() {
            self.local.knows_itself_again();
        }
        // Others hear of it again for as long as it holds; a DC tells itself once. (Maintenance had ended
        // meanwhile, and it went by a plan of a minute ago.)
        let present = self.controller.as_ref().map(|controller| controller.token(&self.state));
        if let Some(plan) = self.put_off.filter(|plan| Some(*plan) == present) {
            self.leave_unless_strays(now, plan);
        }
        if !quorate || !self.retries.take_turn(Retry::LookForStrays, now.moment) {
            return;
        }
        let mut entries = Vec::new();
        for look in self.local.strays(&self.state.cib) {
            self.local.take_alone(now, look, &mut entries, &mut self.todo);
        }
        self.propose_all(now, entries);
    }
}

/// Whether an agent would be called for something else.
fn is_other(old: &Primitive, new: &Primitive) -> bool {
    (&old.class, &old.provider, &old.agent, &old.template, &old.parameters)
        != (&new.class, &new.provider, &new.agent, &new.template, &new.parameters)
}
