//! The node attributes that are not, or not yet, in the CIB.
//!
//! Private node attributes (`attrd_updater --private`) let agents communicate. They are not in the CIB, the
//! scheduler does not read them, and they are cleared with the transient attributes. From feature level 35 on, two kinds
//! last until they are deleted, because they are messages about a host that is gone: those of a name that is no node's,
//! and those that a fence agent writes for its target.
//!
//! Dampened attributes (`attrd_updater --delay`): values that nodes write within the delay enter the CIB together, so
//! that a network failure on all nodes moves no resources.
//!
//! Pending values are in the log and survive a change of leader. The leader's clock decides when they are written
//! ([`crate::protocol::entry::Entry::Released`]).

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_cib::Cib;
use rota_cib::change::{self, AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::status::{NodeState, Status};
use rota_types::{NodeId, NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

use super::roster::Directory;
use super::{ApplyError, ClusterState};
use crate::cib;
use crate::protocol::entry::{DampenedWrite, Entry};
use crate::protocol::level::RELEASE_0_5;

/// Stands for a host that is no node, while the value of its private attribute is computed.
const NO_NODE: NodeId = NodeId(0);

/// Private attributes by host and name.
pub type PrivateAttributes = BTreeMap<NodeName, BTreeMap<Text, Text>>;

/// A requested write of a transient attribute.
struct AttributeWrite {
    node: NodeId,
    name: Text,
    value: NewValue,
    /// `--private`: whether the attribute is private if there is none of this name yet.
    wants_private: bool,
}

/// A node attribute whose writes are delayed (`attrd_updater --delay`).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DampenedAttribute {
    /// How long changes are collected.
    pub delay: Duration,
    /// The pending values by node; none for a deletion.
    pub waiting: BTreeMap<NodeId, Option<Text>>,
}

/// The private and the dampened attributes.
pub(crate) struct Attributes<'a> {
    private: &'a mut PrivateAttributes,
    lasting: &'a mut BTreeSet<(NodeName, Text)>,
    level: u32,
    dampened: &'a mut BTreeMap<Text, DampenedAttribute>,
    cib: &'a Cib,
    directory: Directory<'a>,
}

impl<'a> Attributes<'a> {
    pub fn new(state: &'a mut ClusterState) -> Self {
        Self {
            private: &mut state.private,
            lasting: &mut state.lasting_attributes,
            level: state.feature_level,
            dampened: &mut state.dampened,
            cib: &state.cib,
            directory: Directory::new(&state.roster, &state.remotes),
        }
    }

    fn reader(&self) -> AttributeReader<'_> {
        AttributeReader {
            private: self.private,
            level: self.level,
            dampened: self.dampened,
            cib: self.cib,
            directory: self.directory,
        }
    }

    /// Stores the value of an entry that writes a private or dampened attribute. Otherwise returns the entry's CIB change.
    pub fn apply<'e>(
        &mut self,
        entry: &'e Entry,
        at: WallTime,
    ) -> Result<Option<Cow<'e, Change>>, ApplyError> {
        // A private attribute never enters the CIB, so it is not delayed.
        if let Some((node, request)) = self.reader().as_private_write(entry) {
            return self.write_private(node, &request, at).map(|()| None);
        }
        Ok(match entry {
            Entry::Change(change) => {
                (!self.defer_write(entry, at)?).then_some(Cow::Borrowed(change))
            }
            Entry::Private { node, name, value } => {
                Some(Cow::Owned(self.reader().cib_change(node, name, value)?))
            }
            _ => None,
        })
    }

    /// Lets a private attribute outlive its node's transient attributes.
    pub fn make_lasting(&mut self, node: &NodeName, name: &Text) {
        if self.private.get(node).is_some_and(|values| values.contains_key(name)) {
            self.lasting.insert((node.clone(), name.clone()));
        }
    }

    /// Sets a delay, as attrd_updater(8) specifies. Returns whether an existing attribute's delay has changed.
    pub fn set_delay(&mut self, request: &DampenedWrite) -> bool {
        let exists =
            self.dampened.contains_key(&request.name) || self.reader().is_public(&request.name);
        if exists && !request.sets_delay {
            return false;
        }
        let attribute = self.dampened.entry(request.name.clone()).or_default();
        let previous = std::mem::replace(&mut attribute.delay, request.delay);
        exists && previous != request.delay
    }

    /// Takes the pending values of all nodes, as CIB changes.
    pub fn take_pending(&mut self, name: &Text) -> Vec<Change> {
        let pending = self.dampened.get_mut(name).map(|it| std::mem::take(&mut it.waiting));
        let to_change = |(node, value): (NodeId, Option<Text>)| {
            let value = value.map_or(NewValue::Unset, NewValue::Set);
            Change::SetAttribute(transient_change(node, name.clone(), value))
        };
        pending.into_iter().flatten().map(to_change).collect()
    }

    /// Drops a node's values when its transient attributes are cleared.
    pub fn on_cib_change(&mut self, change: &Change) {
        let Change::ClearTransient { node, attributes: true, .. } = change else { return };
        if let Some(name) =
            self.reader().node_with_uuid(node).and_then(|id| self.directory.name_of(id))
        {
            let is_lasting =
                |attribute: &Text| self.lasting.contains(&(name.clone(), attribute.clone()));
            let mut values = self.private.remove(name).unwrap_or_default();
            values.retain(|attribute, _| is_lasting(attribute));
            if !values.is_empty() {
                self.private.insert(name.clone(), values);
            }
        }
        for attribute in self.dampened.values_mut() {
            attribute.waiting.retain(|id, _| cib::node_uuid(*id) != *node);
        }
    }

    pub fn remove_node(&mut self, node: NodeId, name: &NodeName) {
        self.private.remove(name);
        self.lasting.retain(|(node, _)| node != name);
        self.dampened.values_mut().for_each(|attribute| drop(attribute.waiting.remove(&node)));
    }

    /// Fails if the value is not valid in XML, because some CIB queries show private attributes.
    fn write_private(
        &mut self,
        name: NodeName,
        request: &AttributeChange,
        at: WallTime,
    ) -> Result<(), ApplyError> {
        let known = self.private.get(&name).and_then(|known| known.get(&request.name)).cloned();
        let value = value_after_write(request, known, at)?;
        match value {
            Some(value) => {
                self.private.entry(name).or_default().insert(request.name.clone(), value);
            }
            None => {
                if let Some(known) = self.private.get_mut(&name) {
                    known.remove(&request.name);
                }
                self.private.retain(|_, known| !known.is_empty());
                self.lasting.remove(&(name, request.name.clone()));
            }
        }
        Ok(())
    }

    /// Holds back a write to a dampened attribute. Returns whether it did.
    ///
    /// # Errors
    /// Fails if the CIB cannot hold the value.
    fn defer_write(&mut self, entry: &Entry, at: WallTime) -> Result<bool, ApplyError> {
        let Some(write) = self.reader().parse_write(entry) else { return Ok(false) };
        let (node, name) = (write.node, write.name.clone());
        let Some(attribute) =
            self.dampened.get(&name).filter(|attribute| !attribute.delay.is_zero())
        else {
            return Ok(false);
        };
        debug_assert!(!self.reader().is_private(&name));
        let written = self.reader().public_value(node, &name);
        let latest = attribute.waiting.get(&node).cloned().unwrap_or_else(|| written.clone());
        let value =
            value_after_write(&transient_change(write.node, write.name, write.value), latest, at)?;
        if let Some(attribute) = self.dampened.get_mut(&name) {
            if value == written {
                attribute.waiting.remove(&node);
            } else {
                attribute.waiting.insert(node, value);
            }
        }
        Ok(true)
    }
}

/// Read access to [`Attributes`].
#[derive(Clone, Copy)]
pub(crate) struct AttributeReader<'a> {
    private: &'a PrivateAttributes,
    level: u32,
    dampened: &'a BTreeMap<Text, DampenedAttribute>,
    cib: &'a Cib,
    directory: Directory<'a>,
}

impl<'a> AttributeReader<'a> {
    pub fn new(state: &'a ClusterState) -> Self {
        Self {
            private: &state.private,
            level: state.feature_level,
            dampened: &state.dampened,
            cib: &state.cib,
            directory: Directory::new(&state.roster, &state.remotes),
        }
    }

    /// Whether a write equals the attribute's private value or pending dampened value; `None` if it has neither.
    pub fn is_noop(&self, entry: &Entry) -> Option<bool> {
        match self.as_private_write(entry) {
            Some((node, request)) => Some(self.equals_private(&node, &request)),
            None => self.equals_pending(entry),
        }
    }

    /// Whether a request leaves the attribute's delay as it is.
    pub fn keeps_delay(&self, request: &DampenedWrite) -> bool {
        let delay = self.dampened.get(&request.name).map(|known| known.delay);
        delay == Some(request.delay)
            || (!request.sets_delay && (delay.is_some() || self.is_public(&request.name)))
    }

    /// The CIB change that writes a transient attribute.
    pub fn cib_change(
        &self,
        node: &NodeName,
        name: &Text,
        value: &NewValue,
    ) -> Result<Change, ApplyError> {
        let unknown = || ApplyError::UnknownNode { node: node.clone() };
        let member = self.directory.node_named(node).ok_or_else(unknown)?;
        Ok(Change::SetAttribute(transient_change(member.id, name.clone(), value.clone())))
    }

    /// The node and the change, if an entry writes a private attribute. The first write of a name decides whether it is
    /// private (attrd_updater(8): "If this creates a new attribute, never write the attribute to CIB").
    fn as_private_write(&self, entry: &Entry) -> Option<(NodeName, AttributeChange)> {
        let (host, write) = match entry {
            Entry::Private { node, name, value }
                if self.level >= RELEASE_0_5 && self.directory.node_named(node).is_none() =>
            {
                let (name, value) = (name.clone(), value.clone());
                (node, AttributeWrite { node: NO_NODE, name, value, wants_private: true })
            }
            _ => {
                let write = self.parse_write(entry)?;
                (self.directory.name_of(write.node)?, write)
            }
        };
        let is_private = if self.is_private(&write.name) {
            true
        } else {
            write.wants_private && !self.is_public(&write.name)
        };
        is_private.then(|| (host.clone(), transient_change(write.node, write.name, write.value)))
    }

    /// Whether a private attribute has this value already.
    fn equals_private(&self, node: &NodeName, request: &AttributeChange) -> bool {
        let value = self.private.get(node).and_then(|known| known.get(&request.name)).cloned();
        change::is_noop(&scratch_cib(request, value), &Change::SetAttribute(request.clone()))
    }

    /// Whether a write equals the pending value; none if no value is pending.
    fn equals_pending(&self, entry: &Entry) -> Option<bool> {
        let write = self.parse_write(entry)?;
        let attribute = self.dampened.get(&write.name)?;
        let waiting = attribute.waiting.get(&write.node)?;
        Some(match &write.value {
            NewValue::Set(value) => waiting.as_ref() == Some(value),
            NewValue::Unset => waiting.is_none(),
            NewValue::Add(_) => false,
        })
    }

    fn parse_write(&self, entry: &Entry) -> Option<AttributeWrite> {
        match entry {
            Entry::Private { node, name, value } => {
                let node = self.directory.node_named(node)?.id;
                let (name, value) = (name.clone(), value.clone());
                Some(AttributeWrite { node, name, value, wants_private: true })
            }
            Entry::Change(Change::SetAttribute(request))
                if request.lifetime == Lifetime::UntilReboot
                    && request.kind == AttributeKind::Plain =>
            {
                let node = self.node_with_uuid(&request.node)?;
                let (name, value) = (request.name.clone(), request.value.clone());
                Some(AttributeWrite { node, name, value, wants_private: false })
            }
            _ => None,
        }
    }

    fn node_with_uuid(&self, uuid: &Text) -> Option<NodeId> {
        cib::parse_node_uuid(uuid)
            .filter(|id| cib::node_uuid(*id) == *uuid && self.directory.name_of(*id).is_some())
    }

    fn is_private(&self, name: &Text) -> bool {
        self.private.values().any(|known| known.contains_key(name))
    }

    /// Whether an attribute belongs in the CIB. Built-in attributes always do, because the scheduler must see them.
    fn is_public(&self, name: &Text) -> bool {
        let is_ours = name == "shutdown"
            || name.starts_with("fail-count-")
            || name.starts_with("last-failure-");
        let mut sets = self.cib.status.nodes.iter().flat_map(|state| &state.attributes);
        is_ours || sets.any(|set| set.pairs.iter().any(|pair| pair.name.as_ref() == Some(name)))
    }

    fn public_value(&self, node: NodeId, name: &Text) -> Option<Text> {
        let uuid = cib::node_uuid(node);
        let state = self.cib.status.node(&uuid)?;
        state.attributes.iter().find_map(|set| set.get(name)).cloned()
    }
}

/// The value after a write, computed by the CIB's rules on a scratch CIB.
///
/// # Errors
/// Fails if the CIB cannot hold the new value.
fn value_after_write(
    request: &AttributeChange,
    value: Option<Text>,
    at: WallTime,
) -> Result<Option<Text>, ApplyError> {
    let mut scratch = scratch_cib(request, value);
    change::apply_with(
        &mut scratch,
        &Change::SetAttribute(request.clone()),
        at,
        change::Rules::Validated,
    )?;
    let pairs = scratch.status.nodes.iter().flat_map(|state| &state.attributes);
    Ok(pairs.flat_map(|set| &set.pairs).find_map(|pair| pair.value.clone()))
}

/// A CIB with only this attribute.
fn scratch_cib(request: &AttributeChange, value: Option<Text>) -> Cib {
    let pair = value.map(|value| NvPair {
        name: Some(request.name.clone()),
        value: Some(value),
        ..NvPair::default()
    });
    let set = NvSet { pairs: pair.into_iter().collect(), ..NvSet::default() };
    let state =
        NodeState { id: request.node.clone(), attributes: vec![set], ..NodeState::default() };
    let status = Status { nodes: vec![state], ..Status::default() };
    Cib { status, ..Cib::default() }
}

fn transient_change(node: NodeId, name: Text, value: NewValue) -> AttributeChange {
    AttributeChange {
        node: cib::node_uuid(node),
        name,
        value,
        lifetime: Lifetime::UntilReboot,
        kind: AttributeKind::Plain,
        set: None,
    }
}
