//! Changes of the Cib, and whether they change anything.

use std::sync::Arc;

use rota_cib::Cib;
use rota_cib::change::{self, AttributeChange, AttributeKind, Change, Lifetime, NewValue, Rules};
use rota_ids::WallTime;

use super::{ApplyError, ClusterState, News, strangers};
use crate::cib;
use crate::protocol::entry::{Entry, Member};
use crate::protocol::level::VALIDATED;

impl ClusterState {
    /// Applies a client's change.
    pub(crate) fn asked(
        &mut self,
        change: &Change,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<Option<Member>, ApplyError> {
        self.forgive(change);
        let changed = if self.instances.is_some() {
            self.client_change(change, at, news)?
        } else {
            self.legacy_client_change(change, at, news)?
        };
        if changed {
            news.extend(news_of(&self.cib, change));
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
        let affects_instances = if self.instances.is_some() {
            self.is_invalidated_by(change)
        } else {
            self.legacy_is_affected(change)
        };
        !affects_instances && change::is_noop(&self.cib, change)
    }

    /// Applies a change, and returns whether it had an effect.
    pub(crate) fn change(&mut self, change: &Change, at: WallTime) -> Result<bool, ApplyError> {
        self.forget_private(change);
        self.forget_dampened(change);
        if self.instances.is_none() && matches!(change, Change::ForgetOperations { .. }) {
            return self.legacy_forget(change, at);
        }
        self.change_cib(change, at)
    }

    pub(crate) fn change_cib(&mut self, change: &Change, at: WallTime) -> Result<bool, ApplyError> {
        let before = self.cib.header.version;
        let rules = if self.reached >= VALIDATED { Rules::Validated } else { Rules::Level29 };
        let after = change::apply_with(Arc::make_mut(&mut self.cib), change, at, rules)?;

        Ok(after != before)
    }

    /// Applies a client's change to the CIB. Witnesses stay in standby.
    pub(crate) fn edit(
        &mut self,
        change: &Change,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<bool, ApplyError> {
        let before = self.may_wake_a_witness(change).then(|| Arc::clone(&self.cib));
        let changed = self.change_by_people(change, at, news)?;
        before.map_or(Ok(()), |before| self.keep_witnesses_idle(change, before))?;
        Ok(changed)
    }

    /// Applies an administrator's change, which may have been written for another cluster.
    fn change_by_people(
        &mut self,
        change: &Change,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<bool, ApplyError> {
        if !matches!(change, Change::Configure(_) | Change::ReplaceConfig(_)) {
            return self.change(change, at);
        }
        let (before, devices) = (self.cib.config.nodes.clone(), self.listing_devices());
        let changed = self.change(change, at)?;
        self.forget_hosts(devices);
        self.legacy_configuration_changed(at)?;
        let remotes = self.remotes().map(|it| (it.node.name.0.clone(), it.node.id)).collect();
        let cib = Arc::make_mut(&mut self.cib);
        strangers::keep_remotes(cib, &before, &remotes);
        let strangers = strangers::leave_out(cib, &before, &self.roster);
        news.extend((!strangers.is_empty()).then_some(News::LeftOut(strangers)));
        Ok(changed)
    }

    pub(crate) fn change_all(
        &mut self,
        changes: Vec<Change>,
        at: WallTime,
    ) -> Result<(), ApplyError> {
        changes.iter().try_for_each(|change| self.change(change, at).map(|_changed| ()))
    }
}

/// The news for a CIB change; none for an attribute that the scheduler does not read.
pub(crate) fn news_of(cib: &Cib, change: &Change) -> Option<News> {
    if let Change::SetAttribute(AttributeChange { name, value: NewValue::Set(_), .. }) = change
        && *name == cib::LET_IN
    {
        // Unfencing must not abort the transition that requested it.
        return None;
    }
    if let Change::SetAttribute(asked) = change
        && asked.kind == AttributeKind::Plain
        && !rota_policy::reads_attribute(cib, &asked.name)
    {
        return None;
    }
    Some(match change {
        Change::Configure(_) | Change::ReplaceConfig(_) | Change::RaiseAdminEpoch(_) => {
            News::Configuration
        }
        Change::SetAttribute(asked) if asked.lifetime == Lifetime::Forever => News::Configuration,
        Change::SetAttribute(_)
        | Change::Leader { .. }
        | Change::NodeState(_)
        | Change::NodeGone { .. }
        | Change::ClearTransient { .. }
        | Change::RecordOperation(_)
        | Change::ForgetOperations { .. }
        | Change::Ticket { .. } => News::Status,
    })
}
