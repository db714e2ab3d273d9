//! Changes of node attributes, permanent and transient.

use serde::{Deserialize, Serialize};

use super::record::{ensure_node_state, replace};
use super::{ChangeError, Rules};
use crate::nvset::{NvPair, NvSet};
use crate::value::parse_score;
use crate::{Cib, Score, Text};

/// How long a node attribute lasts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Lifetime {
    /// A permanent attribute, which is stored in the configuration.
    Forever,
    /// A transient attribute, which is deleted when the node leaves the cluster.
    #[default]
    UntilReboot,
}

/// Distinguishes ordinary node attributes from utilization attributes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum AttributeKind {
    /// An ordinary node attribute, which rules and agents can read.
    #[default]
    Plain,
    /// A utilization attribute, which describes the node's capacity.
    Utilization,
}

/// The new value of a node attribute.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum NewValue {
    /// Sets the attribute to the given value.
    Set(Text),
    /// Adds to the attribute's current value, which defaults to 0. An infinite value is unchanged.
    Add(i32),
    /// Deletes the attribute.
    Unset,
}

/// A node attribute to be changed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AttributeChange {
    /// The node id.
    pub node: Text,
    /// Name of the attribute.
    pub name: Text,
    /// The new value.
    pub value: NewValue,
    /// Whether the attribute is permanent or transient.
    #[serde(default)]
    pub lifetime: Lifetime,
    /// Whether the attribute is an ordinary or a utilization attribute.
    #[serde(default)]
    pub kind: AttributeKind,
    /// The id of the target set; `None` means the node's default set.
    #[serde(default)]
    pub set: Option<Text>,
}

impl AttributeChange {
    /// The sets that hold this kind of attribute; `None` if the node is unknown.
    pub(super) fn candidate_sets<'c>(&self, cib: &'c Cib) -> Option<&'c [NvSet]> {
        match self.lifetime {
            Lifetime::Forever => {
                let node = cib.config.nodes.iter().find(|node| node.id == self.node)?;
                Some(match self.kind {
                    AttributeKind::Plain => &node.attributes,
                    AttributeKind::Utilization => &node.utilization,
                })
            }
            Lifetime::UntilReboot => {
                let state = cib.status.node(&self.node)?;
                Some(match self.kind {
                    AttributeKind::Plain => &state.attributes,
                    AttributeKind::Utilization => &state.utilization,
                })
            }
        }
    }

    /// The index of the set in `sets` that already contains the attribute being changed.
    pub(super) fn containing_set_index(&self, sets: &[NvSet]) -> Option<usize> {
        sets.iter().position(|set| {
            self.set.as_ref().is_none_or(|wanted| set.id.as_ref() == Some(wanted))
                && set.pairs.iter().any(|pair| pair.name.as_ref() == Some(&self.name))
        })
    }

    fn is_unset_already(&self, cib: &Cib) -> bool {
        self.value == NewValue::Unset
            && self.candidate_sets(cib).is_none_or(|sets| self.containing_set_index(sets).is_none())
    }
}

/// Adds `number` to a value with score arithmetic.
pub(super) fn add_to_score(old: Option<&str>, number: i32) -> Text {
    let old = old.and_then(parse_score).unwrap_or(Score::ZERO);
    Text::from((old + Score::new(number)).to_string())
}

/// Updates a node attribute and returns whether it changed.
pub(super) fn apply_change(
    cib: &mut Cib,
    change: &AttributeChange,
    rules: Rules,
) -> Result<bool, ChangeError> {
    let (prefix, sets) = match change.lifetime {
        Lifetime::Forever => {
            let node = cib.config.nodes.iter_mut().find(|node| node.id == change.node);
            let node = node.ok_or_else(|| ChangeError::NoSuchNode(change.node.clone()))?;
            match change.kind {
                AttributeKind::Plain => ("nodes", &mut node.attributes),
                AttributeKind::Utilization => ("nodes-utilization", &mut node.utilization),
            }
        }
        // Deleting a missing attribute must not create a node state.
        Lifetime::UntilReboot if change.is_unset_already(cib) => {
            return Ok(false);
        }
        Lifetime::UntilReboot => {
            let state = ensure_node_state(cib, &change.node);
            state.attributes_id.get_or_insert_with(|| change.node.clone());
            match change.kind {
                AttributeKind::Plain => ("status", &mut state.attributes),
                AttributeKind::Utilization => ("status-utilization", &mut state.utilization),
            }
        }
    };
    let set_id = change.set.clone().unwrap_or_else(|| xml_id(&[prefix, &change.node]));
    Ok(set_pair(sets, set_id, change, rules))
}

fn set_pair(sets: &mut Vec<NvSet>, set_id: Text, change: &AttributeChange, rules: Rules) -> bool {
    let is_named = |pair: &NvPair| pair.name.as_ref() == Some(&change.name);
    // An existing attribute is updated in the set that already contains it.
    let found = change.containing_set_index(sets);
    let old = found.and_then(|index| sets[index].pairs.iter_mut().find(|pair| is_named(pair)));
    let value = match &change.value {
        NewValue::Set(value) => value.clone(),
        NewValue::Add(number) => {
            add_to_score(old.as_ref().and_then(|pair| pair.value.as_deref()), *number)
        }
        NewValue::Unset => {
            let Some(index) = found else { return false };
            sets[index].pairs.retain(|pair| !is_named(pair));
            return true;
        }
    };
    if let Some(pair) = old {
        return replace(&mut pair.value, Some(value));
    }
    let index = sets.iter().position(|set| set.id.as_ref() == Some(&set_id)).unwrap_or_else(|| {
        sets.push(NvSet { id: Some(set_id.clone()), ..NvSet::default() });
        sets.len() - 1
    });
    let id = xml_id(&[&set_id, &change.name]);
    let id = if rules == Rules::Unversioned { id } else { unused_id(&sets[index], id) };
    sets[index].pairs.push(NvPair {
        id: Some(id),
        name: Some(change.name.clone()),
        value: Some(value),
        ..NvPair::default()
    });
    true
}

/// Returns `base`, with a numeric suffix if it is taken. Names that differ only in illegal characters would otherwise
/// share an id and make the document unreadable.
fn unused_id(set: &NvSet, base: Text) -> Text {
    let is_free = |id: &Text| set.pairs.iter().all(|pair| pair.id.as_ref() != Some(id));
    let numbered = (1..).map(|number| Text::from(format!("{base}-{number}")));
    std::iter::once(base.clone()).chain(numbered).find(is_free).unwrap_or(base)
}

/// Joins `parts` with dashes into an XML id, replacing each illegal character with a dot.
pub fn xml_id(parts: &[&str]) -> Text {
    let id: String = parts.join("-");
    let legal = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '.');
    id.chars().map(|c| if legal(c) { c } else { '.' }).collect()
}
