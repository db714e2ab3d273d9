//! Services on this node that nobody else knows of: the memory of what was begun here is lost, or the log has
//! forgotten what it did and no configuration names it any more.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::change::{Change, OperationFilter};
use rota_cib::resource::Primitive;
use rota_ids::{Text, strip_instance_suffix};
use rota_replica::LogStore;

use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::legacy::local::Suspect;
use crate::legacy::{book, minority};
use crate::protocol::entry::{Entry, OperationResult};
use crate::retries::Retry;
use crate::state::ClusterState;

use crate::legacy::Execution;

impl Execution {
    /// A daemon that has lost the memory of its boot does not know which monitors it is to repeat, and
    /// the log takes them for running: everything on this node is looked for anew.
    ///
    /// What is not configured any more nobody would look for: its history stays, and it is stopped for
    /// that.
    /// It does so as soon as this life is a member, be it known by a view or by a snapshot. (A DC that had
    /// learned of it by one planned nothing any more.)
    pub(crate) fn reprobe_after_memory_loss(&mut self, cx: &mut Context<impl LogStore>) {
        self.local.awaits(cx.state.arrivals_on(&cx.config.name));
        if self.knows_itself
            || cx.state.instance_table().is_some()
            || !cx.state.is_member(cx.config.me, cx.config.life)
        {
            return;
        }
        self.knows_itself = true;
        let name = &cx.config.name;
        // Should it be deleted before it is found, it has to be stopped all the same.
        let (state, zone) = (&cx.state, &cx.zone);
        self.local.learn(minority::to_empty_node(state, name, &self.local, cx.now.wall, zone));
        let own = cx.state.cib.status.nodes.iter().filter(|state| state.uname == name.0);
        let resources = own.flat_map(|state| &state.history).map(|history| history.id.clone());
        let is_configured =
            |id: &Text| cx.state.cib.config.top_level_resource(strip_instance_suffix(id)).is_some();
        for resource in resources.filter(is_configured).collect::<Vec<_>>() {
            self.local.doubt(&resource);
            let (node, filter) = (Some(book::node_uuid(cx.config.me)), OperationFilter::All);
            let change = Change::ForgetOperations { resource, node, filter };
            cx.proposals.submit(cx.now, Entry::Change(change), ProposalPurpose::Itself);
        }
    }

    /// The state, if this boot may have begun something by it and nobody remembers what.
    pub(crate) fn state_before(
        &self,
        entry: &Entry,
        cx: &Context<impl LogStore>,
    ) -> Option<ClusterState> {
        let may_redefine =
            matches!(entry, Entry::Change(Change::Configure(_) | Change::ReplaceConfig(_)));
        (may_redefine && self.may_have_forgotten(&cx.state, cx)).then(|| cx.state.clone())
    }

    fn may_have_forgotten(&self, state: &ClusterState, cx: &Context<impl LogStore>) -> bool {
        let me = &cx.config.me;
        let lives = [state.view.members.get(me), state.unclean.get(me), state.ended.get(me)];
        let has_served = lives.into_iter().flatten().any(|it| it.boot == cx.config.life.boot);
        !self.knows_itself && has_served && state.instance_table().is_none()
    }

    /// What is deleted, or gets other parameters, before [`Self::reprobe_after_memory_loss`] has its turn may run here as it
    /// was. (The memory was lost during a start, the resource deleted, and the node said goodbye with it.)
    ///
    /// The log may be an old one that is read again, so these are guesses: see [`Self::forget_what_was_seen_to`].
    pub(crate) fn keep_old_definitions(
        &mut self,
        before: &ClusterState,
        cx: &Context<impl LogStore>,
    ) {
        if !self.may_have_forgotten(before, cx) {
            return;
        }
        let name = &cx.config.name;
        let signs = book::signs(&before.cib, name, before.unseen.get(name));
        let present: BTreeMap<&Text, &Primitive> =
            cx.state.cib.config.all_primitives().map(|it| (&it.id, it)).collect();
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
            let all = minority::to_empty_node(before, name, &self.local, cx.now.wall, &cx.zone);
            let old = all
                .into_iter()
                .filter(|it| redefined.contains(strip_instance_suffix(&it.op.resource)));
            self.local.learn(old.map(|Suspect { mut op, .. }| {
                // By this a look knows that it is asked about something else; a stop does not have it.
                op.digests.start.clone_from(&op.digests.all);
                Suspect { op, sign: None }
            }));
        }
    }

    /// An earlier life went on obeying after those changes: of an old definition nothing is left where the history has
    /// no sign of it, or the resource was begun anew. To look by it could find, and stop, what has another name since.
    pub(crate) fn forget_what_was_seen_to(
        &mut self,
        result: &OperationResult,
        cx: &Context<impl LogStore>,
    ) {
        let was_ordered = result.order.is_some_and(|order| !order.is_local());
        let is_earlier = !self.knows_itself && result.life != cx.config.life;
        if !was_ordered || !is_earlier || !self.local.has_guesses() {
            return;
        }
        let name = &cx.config.name;
        let signs = book::signs(&cx.state.cib, name, cx.state.unseen.get(name));
        let is_anew = matches!(
            result.record.operation.as_str(),
            "start" | "migrate_from" | "reload-agent" | "reload"
        );
        self.local.forget_guesses(|id| {
            !signs.contains_key(id) || is_anew && id == strip_instance_suffix(&result.resource)
        });
    }

    /// Looks for what was begun here and has neither a definition nor a history: the DC learns of it by the
    /// result, and stops it. (A history was refreshed, and the resource deleted before anybody had looked
    /// for it again.)
    pub(crate) fn probe_orphans(&mut self, quorate: bool, cx: &mut Context<impl LogStore>) {
        self.reprobe_after_memory_loss(cx);
        if !self.is_in_doubt(cx) {
            self.local.knows_itself_again();
        }
        if !quorate || !cx.retries.restart_if_due(Retry::ProbeOrphans, cx.now.moment) {
            return;
        }
        let mut entries = Vec::new();
        for look in self.local.strays(&cx.state.cib) {
            self.local.take_alone(cx.now, look, &mut entries, &mut cx.outputs);
        }
        cx.propose_all(entries);
    }
}

/// Whether an agent would be called for something else.
fn is_other(old: &Primitive, new: &Primitive) -> bool {
    (&old.class, &old.provider, &old.agent, &old.template, &old.parameters)
        != (&new.class, &new.provider, &new.agent, &new.template, &new.parameters)
}
