//! Private node attributes (`attrd_updater --private`), which agents use to communicate. They are not in the CIB, the
//! scheduler does not read them, and they are cleared with the transient attributes.

use std::collections::BTreeMap;

use rota_cib::Cib;
use rota_cib::change::{self, AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::status::{NodeState, Status};
use rota_ids::{NodeId, NodeName, Text, WallTime};

use super::{ApplyError, ClusterState};
use crate::cib;
use crate::protocol::entry::Entry;

/// Private attributes by node and name.
pub type PrivateAttributes = BTreeMap<NodeName, BTreeMap<Text, Text>>;

/// A requested write of a transient attribute.
pub(super) struct Write {
    pub(super) node: NodeId,
    pub(super) name: Text,
    pub(super) value: NewValue,
    /// `--private`: whether the attribute is private if there is none of this name yet.
    pub(super) wants_private: bool,
}

impl ClusterState {
    /// The node and the change, if an entry writes a private attribute. The first write of a name decides whether it is
    /// private (attrd_updater(8): "If this creates a new attribute, never write the attribute to CIB").
    pub(super) fn as_private(&self, entry: &Entry) -> Option<(NodeId, AttributeChange)> {
        let write = self.write_of(entry)?;
        let is_private = if self.is_private(&write.name) {
            true
        } else {
            write.wants_private && !self.is_public(&write.name)
        };
        is_private.then(|| (write.node, change_of(write)))
    }

    /// The CIB change for a private write to a name that is already public.
    ///
    /// # Errors
    /// When there is no such node.
    pub(crate) fn as_public(
        &self,
        node: &NodeName,
        name: &Text,
        value: &NewValue,
    ) -> Result<Change, ApplyError> {
        self.public_write(node, name, value).map(Change::SetAttribute)
    }

    /// A write of a transient attribute of a node.
    ///
    /// # Errors
    /// When there is no such node.
    pub(super) fn public_write(
        &self,
        node: &NodeName,
        name: &Text,
        value: &NewValue,
    ) -> Result<AttributeChange, ApplyError> {
        let Some(member) = self.node_named(node) else {
            return Err(ApplyError::UnknownNode { node: node.clone() });
        };
        let (name, value) = (name.clone(), value.clone());
        Ok(change_of(Write { node: member.id, name, value, wants_private: false }))
    }

    /// # Errors
    /// When a CIB document could not hold the value; some of them show it.
    pub(super) fn write_private(
        &mut self,
        node: NodeId,
        asked: &AttributeChange,
        at: WallTime,
    ) -> Result<(), ApplyError> {
        let Some(name) = self.name_of(node).cloned() else { return Ok(()) };
        let known = self.private.get(&name).and_then(|known| known.get(&asked.name)).cloned();
        let value = value_after(asked, known, at)?;
        match value {
            Some(value) => {
                self.private.entry(name).or_default().insert(asked.name.clone(), value);
            }
            None => {
                if let Some(known) = self.private.get_mut(&name) {
                    known.remove(&asked.name);
                }
                self.private.retain(|_, known| !known.is_empty());
            }
        }
        Ok(())
    }

    /// Whether a private attribute has this value already.
    pub(super) fn private_is_so(&self, node: NodeId, asked: &AttributeChange) -> bool {
        let known = self.name_of(node).and_then(|node| self.private.get(node));
        let value = known.and_then(|known| known.get(&asked.name)).cloned();
        change::is_noop(&only(asked, value), &Change::SetAttribute(asked.clone()))
    }

    /// Drops a node's private attributes when its transient attributes are cleared.
    pub(super) fn forget_private(&mut self, change: &Change) {
        if let Change::ClearTransient { node, attributes: true, .. } = change
            && let Some(ended) = self.node_with_uuid(node).and_then(|id| self.name_of(id)).cloned()
        {
            self.private.remove(&ended);
        }
    }

    pub(super) fn write_of(&self, entry: &Entry) -> Option<Write> {
        match entry {
            Entry::Private { node, name, value } => {
                let node = self.node_named(node)?.id;
                let (name, value) = (name.clone(), value.clone());
                Some(Write { node, name, value, wants_private: true })
            }
            Entry::Change(Change::SetAttribute(asked))
                if asked.lifetime == Lifetime::UntilReboot
                    && asked.kind == AttributeKind::Plain =>
            {
                let node = self.node_with_uuid(&asked.node)?;
                let (name, value) = (asked.name.clone(), asked.value.clone());
                Some(Write { node, name, value, wants_private: false })
            }
            _ => None,
        }
    }

    fn node_with_uuid(&self, uuid: &Text) -> Option<NodeId> {
        cib::node_id(uuid).filter(|id| cib::uuid(*id) == *uuid && self.name_of(*id).is_some())
    }

    fn is_private(&self, name: &Text) -> bool {
        self.private.values().any(|known| known.contains_key(name))
    }

    /// Whether a name is public. The cluster's own attributes always are, because the scheduler must see them.
    pub(super) fn is_public(&self, name: &Text) -> bool {
        let is_ours = name == "shutdown"
            || name.starts_with("fail-count-")
            || name.starts_with("last-failure-");
        let mut sets = self.cib.status.nodes.iter().flat_map(|state| &state.attributes);
        is_ours || sets.any(|set| set.pairs.iter().any(|pair| pair.name.as_ref() == Some(name)))
    }
}

/// The value after a write, computed by the CIB's rules on a scratch CIB.
///
/// # Errors
/// When the CIB cannot hold the new value.
pub(super) fn value_after(
    asked: &AttributeChange,
    value: Option<Text>,
    at: WallTime,
) -> Result<Option<Text>, ApplyError> {
    let mut only = only(asked, value);
    change::apply_with(
        &mut only,
        &Change::SetAttribute(asked.clone()),
        at,
        change::Rules::Validated,
    )?;
    let pairs = only.status.nodes.iter().flat_map(|state| &state.attributes);
    Ok(pairs.flat_map(|set| &set.pairs).find_map(|pair| pair.value.clone()))
}

/// A CIB with only this attribute.
fn only(asked: &AttributeChange, value: Option<Text>) -> Cib {
    let pair = value.map(|value| NvPair {
        name: Some(asked.name.clone()),
        value: Some(value),
        ..NvPair::default()
    });
    let set = NvSet { pairs: pair.into_iter().collect(), ..NvSet::default() };
    let state = NodeState { id: asked.node.clone(), attributes: vec![set], ..NodeState::default() };
    let status = Status { nodes: vec![state], ..Status::default() };
    Cib { status, ..Cib::default() }
}

pub(super) fn change_of(write: Write) -> AttributeChange {
    AttributeChange {
        node: cib::uuid(write.node),
        name: write.name,
        value: write.value,
        lifetime: Lifetime::UntilReboot,
        kind: AttributeKind::Plain,
        set: None,
    }
}
