//! Dampened attributes (`attrd_updater --delay`). Values that nodes write within the delay enter the CIB together, so
//! that a network failure on all nodes moves no resources.
//!
//! Pending values are in the log and survive a change of leader. The leader's clock decides when they are written
//! ([`crate::protocol::entry::Entry::Released`]).

use std::collections::BTreeMap;
use std::time::Duration;

use rota_cib::change::{Change, NewValue};
use rota_ids::{NodeId, Text, WallTime};
use serde::{Deserialize, Serialize};

use super::private::{Write, change_of, value_after};
use super::{ApplyError, ClusterState, News};
use crate::cib;
use crate::protocol::entry::{Dampening, Entry};

/// An attribute with a delay.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dampened {
    /// How long changes are collected.
    pub delay: Duration,
    /// The pending values by node; none for a deletion.
    pub waiting: BTreeMap<NodeId, Option<Text>>,
}

impl ClusterState {
    /// Applies a write with a delay, as attrd_updater(8) specifies.
    ///
    /// # Errors
    /// When the node is unknown, or the CIB cannot hold the value.
    pub(super) fn dampen(
        &mut self,
        asked: &Dampening,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<(), ApplyError> {
        let is_known = self.dampened.contains_key(&asked.name) || self.is_public(&asked.name);
        let mut is_other_delay = false;
        if asked.sets_delay || !is_known {
            let known = self.dampened.entry(asked.name.clone()).or_default();
            is_other_delay = is_known && known.delay != asked.delay;
            known.delay = asked.delay;
        }
        if let Some((node, value)) = &asked.write {
            let change = Change::SetAttribute(self.public_write(node, &asked.name, value)?);
            self.hold_or_carry_out(&change, at, news)?;
        }
        // "If this causes the value or dampening to change, the attribute will also be written."
        if is_other_delay { self.release(&asked.name, at, news) } else { Ok(()) }
    }

    /// Holds back a write to a dampened attribute. Returns whether it did.
    ///
    /// # Errors
    /// When the CIB cannot hold the value.
    pub(super) fn hold(&mut self, change: &Change, at: WallTime) -> Result<bool, ApplyError> {
        let Some(write) = self.write_of(&Entry::Change(change.clone())) else { return Ok(false) };
        let (node, name) = (write.node, write.name.clone());
        let Some(known) = self.dampened.get(&name).filter(|known| !known.delay.is_zero()) else {
            return Ok(false);
        };
        let written = self.public_value(node, &name);
        let latest = known.waiting.get(&node).cloned().unwrap_or_else(|| written.clone());
        let value = value_after(&change_of(write), latest, at)?;
        if let Some(known) = self.dampened.get_mut(&name) {
            if value == written {
                known.waiting.remove(&node);
            } else {
                known.waiting.insert(node, value);
            }
        }
        Ok(true)
    }

    fn hold_or_carry_out(
        &mut self,
        change: &Change,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<(), ApplyError> {
        // A private attribute never enters the CIB, so it is not delayed.
        if let Some((node, asked)) = self.as_private(&Entry::Change(change.clone())) {
            return self.write_private(node, &asked, at);
        }
        if !self.hold(change, at)? {
            self.asked(change, at, news)?;
        }
        Ok(())
    }

    /// Whether a write with a delay would leave everything as it is.
    pub(super) fn dampens_nothing(&self, asked: &Dampening) -> bool {
        let delay = self.dampened.get(&asked.name).map(|known| known.delay);
        let has_delay = delay == Some(asked.delay)
            || (!asked.sets_delay && (delay.is_some() || self.is_public(&asked.name)));
        has_delay
            && asked.write.as_ref().is_none_or(|(node, value)| {
                let write = self.public_write(node, &asked.name, value);
                write.is_ok_and(|write| {
                    self.changes_nothing(&Entry::Change(Change::SetAttribute(write)))
                })
            })
    }

    /// Writes the pending values of all nodes.
    ///
    /// # Errors
    /// When the Cib refuses a value.
    pub(super) fn release(
        &mut self,
        name: &Text,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<(), ApplyError> {
        let Some(known) = self.dampened.get_mut(name) else { return Ok(()) };
        for (node, value) in std::mem::take(&mut known.waiting) {
            let value = value.map_or(NewValue::Unset, NewValue::Set);
            let write = Write { node, name: name.clone(), value, wants_private: false };
            self.asked(&Change::SetAttribute(change_of(write)), at, news)?;
        }
        Ok(())
    }

    /// Whether a write equals the pending value; none if no value is pending.
    pub(super) fn dampened_is_so(&self, entry: &Entry) -> Option<bool> {
        let write = self.write_of(entry)?;
        let known = self.dampened.get(&write.name)?;
        let waiting = known.waiting.get(&write.node)?;
        Some(match &write.value {
            NewValue::Set(value) => waiting.as_ref() == Some(value),
            NewValue::Unset => waiting.is_none(),
            NewValue::Add(_) => false,
        })
    }

    /// Drops a node's pending values when its transient attributes are cleared.
    pub(super) fn forget_dampened(&mut self, change: &Change) {
        if let Change::ClearTransient { node, attributes: true, .. } = change {
            for known in self.dampened.values_mut() {
                known.waiting.retain(|id, _| cib::uuid(*id) != *node);
            }
        }
    }

    fn public_value(&self, node: NodeId, name: &Text) -> Option<Text> {
        let uuid = cib::uuid(node);
        let state = self.cib.status.node(&uuid)?;
        state.attributes.iter().find_map(|set| set.get(name)).cloned()
    }
}
