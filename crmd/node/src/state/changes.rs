//! Changes of the Cib, and whether they change anything.

use std::sync::Arc;

use rota_cib::change::{self, Change, OperationFilter, Rules};
use rota_ids::{Text, WallTime};

use super::{ClusterState, News, strangers};
use crate::book;
use crate::entry::{Entry, Member};
use crate::level::VALIDATED;

impl ClusterState {
    /// A change that somebody asked for.
    pub(crate) fn asked(
        &mut self,
        change: &Change,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<Option<Member>, Text> {
        self.forgive(change);
        self.note_what_is_forgotten(change);
        let before = self.may_wake_a_witness(change).then(|| Arc::clone(&self.cib));
        let changed = self.change_by_people(change, at, news)?;
        before.map_or(Ok(()), |before| self.keep_witnesses_idle(change, before))?;
        if let Change::ForgetOperations { resource, filter, .. } = change
            && matches!(filter, OperationFilter::All | OperationFilter::Failed)
        {
            // What is still on its way would be looked for too soon, and never again.
            let is_sent = self.being_sent.iter().all(|(sent, _)| sent != resource);
            self.look_at_targets(|open| is_sent && open.resource == *resource, at, news)?;
        }
        self.settle_migrations(at, news)?;
        self.give_up_lost_sources(at, news)?;
        self.find_deleted_arrivals(at)?;
        if changed {
            news.extend(book::news_of(&self.cib, change));
        }
        Ok(None)
    }

    /// Whether an entry would leave everything as it is.
    pub fn changes_nothing(&self, entry: &Entry) -> bool {
        if self.is_unversioned() {
            return false;
        }
        if let Some((node, asked)) = self.as_private(entry) {
            return self.private_is_so(node, &asked);
        }
        if let Entry::Dampened(asked) = entry {
            return self.dampens_nothing(asked);
        }
        if let Some(is_so) = self.dampened_is_so(entry) {
            return is_so;
        }
        let Entry::Change(change) = entry else { return false };
        // A migration that is forgotten makes the next plan look at its target.
        let is_migrating = match change {
            Change::ForgetOperations {
                resource,
                filter: OperationFilter::All | OperationFilter::Failed,
                ..
            } => self.migrations.iter().any(|open| open.resource == *resource),
            _ => false,
        };
        !is_migrating && !self.outdates_a_look(change) && change::is_noop(&self.cib, change)
    }

    /// Whether it changed anything.
    pub(super) fn change(&mut self, change: &Change, at: WallTime) -> Result<bool, Text> {
        self.forget_private(change);
        self.forget_dampened(change);
        self.outdate_looks(change);
        // The cluster itself clears a whole node only when a life begins or ends.
        let is_of_one = matches!(change, Change::ForgetOperations { .. });
        let known = if is_of_one { self.known_before(change) } else { Vec::new() };
        let before = self.cib.header.version;
        let rules = if self.reached >= VALIDATED { Rules::Validated } else { Rules::Level29 };
        let after = change::apply_with(Arc::make_mut(&mut self.cib), change, at, rules)
            .map_err(|refused| Text::from(refused.to_string()))?;
        self.forget_what_is_only_watched(&known, at)?;
        self.keep_the_unseen(known, at)?;
        Ok(after != before)
    }

    /// A change of which the author may have meant another cluster.
    fn change_by_people(
        &mut self,
        change: &Change,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<bool, Text> {
        if matches!(change, Change::ClearTransient { .. } | Change::NodeGone { .. }) {
            let known = self.known_before(change);
            let changed = self.change(change, at)?;
            return self.keep_the_unseen(known, at).map(|()| changed);
        }
        if !matches!(change, Change::Configure(_) | Change::ReplaceConfig(_)) {
            return self.change(change, at);
        }
        let (before, devices) = (self.cib.config.nodes.clone(), self.listing_devices());
        let changed = self.change(change, at)?;
        self.forget_hosts(devices);
        self.sort_the_unseen(at)?;
        let strangers = strangers::leave_out(Arc::make_mut(&mut self.cib), &before, &self.roster);
        news.extend((!strangers.is_empty()).then_some(News::LeftOut(strangers)));
        Ok(changed)
    }

    pub(super) fn change_all(&mut self, changes: Vec<Change>, at: WallTime) -> Result<(), Text> {
        changes.iter().try_for_each(|change| self.change(change, at).map(|_changed| ()))
    }
}
