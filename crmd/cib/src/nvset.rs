//! Sets of names and values: properties, parameters, meta attributes, node attributes.

use serde::{Deserialize, Serialize};

use crate::id_generator::IdGenerator;
use crate::rule::Rule;
use crate::{Score, Text};

/// A set of name-value pairs with an optional rule.
///
/// An element's sets are searched by descending score, and the first value found for a name wins.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NvSet {
    /// Unique id, unless this is a reference.
    pub id: Option<Text>,
    /// The id of the referenced set.
    pub id_ref: Option<Text>,
    /// Precedence among the sets of one element.
    pub score: Option<Score>,
    /// The condition under which the set applies; `None` means always.
    pub rule: Option<Rule>,
    /// The pairs in written order.
    pub pairs: Vec<NvPair>,
}

/// One name and its value.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NvPair {
    /// Unique id, unless this is a reference.
    pub id: Option<Text>,
    /// The id of the referenced pair.
    pub id_ref: Option<Text>,
    /// The name. A pair with an `id-ref` may omit it to use the name of the referenced pair.
    pub name: Option<Text>,
    /// Value; absent is not the same as empty.
    pub value: Option<Text>,
}

impl NvSet {
    /// The value of `name` in this set, without following references or evaluating rules.
    pub fn get(&self, name: &str) -> Option<&Text> {
        self.pairs.iter().find(|p| p.name.as_deref() == Some(name)).and_then(|p| p.value.as_ref())
    }
}

/// Sets values in the first set, creating it with the id `base_id` if needed. An empty value removes the name.
pub fn set_values(
    sets: &mut Vec<NvSet>,
    base_id: &str,
    pairs: &[(&str, &str)],
    ids: &mut IdGenerator,
) {
    for (name, value) in pairs {
        if value.is_empty() {
            remove_value(sets, name);
            continue;
        }
        if sets.is_empty() {
            sets.push(NvSet { id: Some(ids.generate(base_id)), ..NvSet::default() });
        }
        let Some(set) = sets.first_mut() else { continue };
        match set.pairs.iter_mut().find(|pair| pair.name.as_deref() == Some(*name)) {
            Some(pair) => pair.value = Some(Text::from(*value)),
            None => {
                let base_id = format!("{}-{name}", set.id.as_deref().unwrap_or(base_id));
                set.pairs.push(NvPair {
                    id: Some(ids.generate(&base_id)),
                    name: Some(Text::from(*name)),
                    value: Some(Text::from(*value)),
                    ..NvPair::default()
                });
            }
        }
    }
}

/// Removes a name from all sets and returns whether it was present.
pub fn remove_value(sets: &mut [NvSet], name: &str) -> bool {
    let mut removed = false;
    for set in sets {
        let before = set.pairs.len();
        set.pairs.retain(|pair| pair.name.as_deref() != Some(name));
        removed |= set.pairs.len() != before;
    }
    removed
}

/// The id of the property set that records which elements each desired-state file owns.
pub const OWNERS_SET: &str = "rota-owners";

/// Whether a property set is [`OWNERS_SET`], which holds no properties.
pub fn is_owners_set(set: &NvSet) -> bool {
    set.id.as_deref() == Some(OWNERS_SET)
}

/// The id prefix of the sets with the permanent node attributes that agents have created.
pub const AGENTS_SET_PREFIX: &str = "rota-agents";

/// Whether the set with this id holds the node attributes of agents.
pub fn is_agents_set(id: &str) -> bool {
    id.starts_with(AGENTS_SET_PREFIX)
}
