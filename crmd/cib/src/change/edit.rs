//! Configuration edits that insert or remove one item, and the diff between two configurations.

mod indexed;

use rustc_hash::{FxHashMap, FxHashSet};
use serde::{Deserialize, Serialize};

use crate::acl::{AclRole, AclSubject, Alert};
use crate::constraint::Constraint;
use crate::fencing::Level;
use crate::id_generator::IdGenerator;
use crate::node::Node;
use crate::nvset::{NvSet, remove_value, set_values};
use crate::options::{self, OptionSpec};
use crate::resource::{Primitive, Resource};
use crate::tag::Tag;
use crate::{Config, Text};

/// Up to this many edits of one section, searching the list for each is faster than indexing it.
const INDEXED_RUN_MIN: usize = 16;

/// One edit of the configuration.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Edit {
    /// Inserts an item, replacing any with the same id.
    Put {
        /// The complete item.
        item: Box<Item>,
        /// Where to insert the item in its configuration section.
        place: InsertPosition,
    },
    /// Removes an item.
    Remove {
        /// The configuration section to remove the item from.
        list: ConfigSection,
        /// The item's id.
        id: Text,
    },
    /// Sets cluster properties. This edit does not depend on the current configuration.
    SetProperties {
        /// The id of the property set, which is created if missing.
        set: Text,
        /// Names and values. An empty value removes the property.
        values: Vec<(Text, Text)>,
    },
    /// Replaces the whole configuration.
    ReplaceAll(Box<Config>),
}

impl Edit {
    /// The section whose list the edit inserts into or removes from.
    fn section(&self) -> Option<ConfigSection> {
        match self {
            Self::Put { item, .. } => Some(item.key().0),
            Self::Remove { list, .. } => Some(*list),
            Self::SetProperties { .. } | Self::ReplaceAll(_) => None,
        }
    }

    /// Whether the edit could overwrite concurrent changes to node entries.
    pub(crate) fn concerns_nodes(&self) -> bool {
        match self {
            Self::Put { item, .. } => matches!(**item, Item::Node(_)),
            Self::Remove { list, .. } => *list == ConfigSection::Nodes,
            Self::SetProperties { .. } => false,
            Self::ReplaceAll(_) => true,
        }
    }
}

/// Where an item is put.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum InsertPosition {
    /// The position of the existing item with the same id, or the end of the section if there is none.
    #[default]
    Same,
    /// At the front.
    First,
    /// After the item with this id, or at the end if there is none.
    After(Text),
}

/// A complete top-level element of a configuration section.
#[expect(clippy::large_enum_variant, reason = "edits keep items in boxes")]
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Item {
    /// A set of cluster properties.
    Properties(NvSet),
    /// A set of defaults for resources.
    ResourceDefaults(NvSet),
    /// A set of defaults for operations.
    OperationDefaults(NvSet),
    /// A node.
    Node(Node),
    /// A top-level resource with its children.
    Resource(Resource),
    /// A template.
    Template(Primitive),
    /// A constraint.
    Constraint(Constraint),
    /// A fencing level.
    Level(Level),
    /// A tag.
    Tag(Tag),
    /// An ACL role.
    AclRole(AclRole),
    /// An ACL user or group.
    AclSubject(AclSubject),
    /// An alert.
    Alert(Alert),
}

/// Calls `$function` with two arguments: the list in `$config` that `$item` belongs to, and the item.
macro_rules! with_list_of {
    ($config:expr, $item:expr, $function:expr) => {
        match $item {
            Item::Properties(item) => $function(&mut $config.properties, item),
            Item::ResourceDefaults(item) => $function(&mut $config.rsc_defaults, item),
            Item::OperationDefaults(item) => $function(&mut $config.op_defaults, item),
            Item::Node(item) => $function(&mut $config.nodes, item),
            Item::Resource(item) => $function(&mut $config.resources, item),
            Item::Template(item) => $function(&mut $config.templates, item),
            Item::Constraint(item) => $function(&mut $config.constraints, item),
            Item::Level(item) => $function(&mut $config.fencing_topology, item),
            Item::Tag(item) => $function(&mut $config.tags, item),
            Item::AclRole(item) => $function(&mut $config.acls.roles, item),
            Item::AclSubject(item) => $function(&mut $config.acls.subjects, item),
            Item::Alert(item) => $function(&mut $config.alerts, item),
        }
    };
}

impl Item {
    /// The item's configuration section and its id within that section.
    pub fn key(&self) -> (ConfigSection, Text) {
        let (list, key) = match self {
            Self::Properties(item) => (ConfigSection::Properties, item.key()),
            Self::ResourceDefaults(item) => (ConfigSection::ResourceDefaults, item.key()),
            Self::OperationDefaults(item) => (ConfigSection::OperationDefaults, item.key()),
            Self::Node(item) => (ConfigSection::Nodes, item.key()),
            Self::Resource(item) => (ConfigSection::Resources, item.key()),
            Self::Template(item) => (ConfigSection::Templates, item.key()),
            Self::Constraint(item) => (ConfigSection::Constraints, item.key()),
            Self::Level(item) => (ConfigSection::Levels, item.key()),
            Self::Tag(item) => (ConfigSection::Tags, item.key()),
            Self::AclRole(item) => (ConfigSection::AclRoles, item.key()),
            Self::AclSubject(item) => (ConfigSection::AclSubjects, item.key()),
            Self::Alert(item) => (ConfigSection::Alerts, item.key()),
        };
        (list, key.into())
    }

    /// Appends the item to its section, whatever ids that has.
    pub fn add_to(self, config: &mut Config) {
        with_list_of!(config, self, |list: &mut Vec<_>, item| list.push(item));
    }

    /// All items of a configuration.
    pub fn all(config: &Config) -> Vec<Self> {
        let sets = |sets: &[NvSet], item: fn(NvSet) -> Self| {
            Vec::from_iter(sets.iter().cloned().map(item))
        };
        (sets(&config.properties, Self::Properties).into_iter())
            .chain(sets(&config.rsc_defaults, Self::ResourceDefaults))
            .chain(sets(&config.op_defaults, Self::OperationDefaults))
            .chain(config.nodes.iter().cloned().map(Self::Node))
            .chain(config.resources.iter().cloned().map(Self::Resource))
            .chain(config.templates.iter().cloned().map(Self::Template))
            .chain(config.constraints.iter().cloned().map(Self::Constraint))
            .chain(config.fencing_topology.iter().cloned().map(Self::Level))
            .chain(config.tags.iter().cloned().map(Self::Tag))
            .chain(config.acls.roles.iter().cloned().map(Self::AclRole))
            .chain(config.acls.subjects.iter().cloned().map(Self::AclSubject))
            .chain(config.alerts.iter().cloned().map(Self::Alert))
            .collect()
    }
}

/// A section of the configuration that holds a list of items.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ConfigSection {
    /// [`Config::properties`].
    Properties,
    /// [`Config::rsc_defaults`].
    ResourceDefaults,
    /// [`Config::op_defaults`].
    OperationDefaults,
    /// [`Config::nodes`].
    Nodes,
    /// [`Config::resources`].
    Resources,
    /// [`Config::templates`].
    Templates,
    /// [`Config::constraints`].
    Constraints,
    /// [`Config::fencing_topology`].
    Levels,
    /// [`Config::tags`].
    Tags,
    /// [`crate::acl::Acls::roles`].
    AclRoles,
    /// [`crate::acl::Acls::subjects`].
    AclSubjects,
    /// [`Config::alerts`].
    Alerts,
}

/// A configuration item whose id is unique within its section.
trait Identified {
    fn key(&self) -> &str;
}

macro_rules! identified_by_id {
    ($($name:ty),*) => {$(
        impl Identified for $name {
            fn key(&self) -> &str {
                &self.id
            }
        }
    )*};
}

identified_by_id!(Node, Primitive, Level, Tag, AclRole, AclSubject, Alert);

impl Identified for Resource {
    fn key(&self) -> &str {
        self.id()
    }
}

impl Identified for Constraint {
    fn key(&self) -> &str {
        self.id()
    }
}

impl Identified for NvSet {
    fn key(&self) -> &str {
        self.id.as_deref().or(self.id_ref.as_deref()).unwrap_or_default()
    }
}

/// Applies the edits in order. Fails with the first item to remove that does not exist.
pub(super) fn apply(config: &mut Config, edits: &[Edit]) -> Result<(), (ConfigSection, Text)> {
    for run in edits.chunk_by(|a, b| a.section().is_some_and(|list| b.section() == Some(list))) {
        let is_done = match run[0].section().filter(|_| run.len() > INDEXED_RUN_MIN) {
            Some(ConfigSection::Resources) => indexed::apply(&mut config.resources, run, |item| {
                if let Item::Resource(it) = item { Some(it) } else { None }
            }),
            Some(ConfigSection::Constraints) => {
                indexed::apply(&mut config.constraints, run, |item| {
                    if let Item::Constraint(it) = item { Some(it) } else { None }
                })
            }
            _ => false,
        };
        if !is_done {
            apply_each(config, run)?;
        }
    }
    Ok(())
}

fn apply_each(config: &mut Config, edits: &[Edit]) -> Result<(), (ConfigSection, Text)> {
    for edit in edits {
        match edit {
            Edit::Put { item, place } => {
                with_list_of!(config, &**item, |list, item| put(list, item, place));
            }
            Edit::Remove { list, id } => {
                if !remove_from(config, *list, id) {
                    return Err((*list, id.clone()));
                }
            }
            Edit::SetProperties { set, values } => set_properties(config, set, values),
            Edit::ReplaceAll(other) => config.clone_from(other),
        }
    }
    Ok(())
}

/// Sets each property under the given name and removes its aliases.
fn set_properties(config: &mut Config, id: &Text, values: &[(Text, Text)]) {
    let mut ids = IdGenerator::new(config);
    let list = &mut config.properties;
    let (index, set) = match list.iter().position(|set| set.id.as_ref() == Some(id)) {
        Some(index) => (index, list.remove(index)),
        None => (0, NvSet { id: Some(id.clone()), ..NvSet::default() }),
    };
    let mut sets = vec![set];
    for (name, _) in values {
        let names = options::find(options::CLUSTER, name).into_iter().flat_map(OptionSpec::names);
        for other in names.filter(|other| other != name) {
            remove_value(&mut sets, other);
        }
    }
    let pairs: Vec<(&str, &str)> = values.iter().map(|(n, v)| (n.as_str(), v.as_str())).collect();
    set_values(&mut sets, id, &pairs, &mut ids);
    list.splice(index..index, sets);
}

fn put<T: Identified + Clone>(list: &mut Vec<T>, item: &T, place: &InsertPosition) {
    let old = list.iter().position(|other| other.key() == item.key());
    let index = match (place, old) {
        (InsertPosition::Same, Some(old)) => {
            list[old] = item.clone();
            return;
        }
        (_, Some(old)) => {
            list.remove(old);
            insert_index(list, place)
        }
        (_, None) => insert_index(list, place),
    };
    list.insert(index, item.clone());
}

fn insert_index<T: Identified>(list: &[T], place: &InsertPosition) -> usize {
    match place {
        InsertPosition::First => 0,
        InsertPosition::Same => list.len(),
        InsertPosition::After(id) => {
            list.iter().position(|other| other.key() == id).map_or(list.len(), |index| index + 1)
        }
    }
}

fn remove_from(config: &mut Config, list: ConfigSection, id: &str) -> bool {
    match list {
        ConfigSection::Properties => remove(&mut config.properties, id),
        ConfigSection::ResourceDefaults => remove(&mut config.rsc_defaults, id),
        ConfigSection::OperationDefaults => remove(&mut config.op_defaults, id),
        ConfigSection::Nodes => remove(&mut config.nodes, id),
        ConfigSection::Resources => remove(&mut config.resources, id),
        ConfigSection::Templates => remove(&mut config.templates, id),
        ConfigSection::Constraints => remove(&mut config.constraints, id),
        ConfigSection::Levels => remove(&mut config.fencing_topology, id),
        ConfigSection::Tags => remove(&mut config.tags, id),
        ConfigSection::AclRoles => remove(&mut config.acls.roles, id),
        ConfigSection::AclSubjects => remove(&mut config.acls.subjects, id),
        ConfigSection::Alerts => remove(&mut config.alerts, id),
    }
}

fn remove<T: Identified>(list: &mut Vec<T>, id: &str) -> bool {
    let index = list.iter().position(|item| item.key() == id);
    index.map(|index| list.remove(index)).is_some()
}

/// The edits that turn `a` into `b`, including the order of items.
pub fn diff(a: &Config, b: &Config) -> Vec<Edit> {
    let mut edits = Some(Vec::new());
    let e = &mut edits;
    diff_lists(e, ConfigSection::Properties, &a.properties, &b.properties, Item::Properties);
    diff_lists(
        e,
        ConfigSection::ResourceDefaults,
        &a.rsc_defaults,
        &b.rsc_defaults,
        Item::ResourceDefaults,
    );
    diff_lists(
        e,
        ConfigSection::OperationDefaults,
        &a.op_defaults,
        &b.op_defaults,
        Item::OperationDefaults,
    );
    diff_lists(e, ConfigSection::Nodes, &a.nodes, &b.nodes, Item::Node);
    diff_lists(e, ConfigSection::Resources, &a.resources, &b.resources, Item::Resource);
    diff_lists(e, ConfigSection::Templates, &a.templates, &b.templates, Item::Template);
    diff_lists(e, ConfigSection::Constraints, &a.constraints, &b.constraints, Item::Constraint);
    diff_lists(e, ConfigSection::Levels, &a.fencing_topology, &b.fencing_topology, Item::Level);
    diff_lists(e, ConfigSection::Tags, &a.tags, &b.tags, Item::Tag);
    diff_lists(e, ConfigSection::AclRoles, &a.acls.roles, &b.acls.roles, Item::AclRole);
    diff_lists(e, ConfigSection::AclSubjects, &a.acls.subjects, &b.acls.subjects, Item::AclSubject);
    diff_lists(e, ConfigSection::Alerts, &a.alerts, &b.alerts, Item::Alert);
    // Items with duplicate ids cannot be edited individually, so fall back to replacing everything.
    edits.unwrap_or_else(|| vec![Edit::ReplaceAll(Box::new(b.clone()))])
}

/// Appends the edits that turn list `a` into `b`. Sets `edits` to `None` if either list has duplicate ids.
fn diff_lists<T: Identified + Clone + PartialEq>(
    edits: &mut Option<Vec<Edit>>,
    list: ConfigSection,
    a: &[T],
    b: &[T],
    item: impl Fn(T) -> Item,
) {
    if a == b {
        return;
    }
    let Some(collected) = edits else { return };
    let new: FxHashSet<&str> = b.iter().map(Identified::key).collect();
    let old: FxHashMap<&str, (usize, &T)> =
        a.iter().enumerate().map(|(index, item)| (item.key(), (index, item))).collect();
    if new.len() != b.len() || old.len() != a.len() {
        *edits = None;
        return;
    }
    for removed in a.iter().filter(|item| !new.contains(item.key())) {
        collected.push(Edit::Remove { list, id: removed.key().into() });
    }
    let common: Vec<usize> =
        b.iter().filter_map(|item| old.get(item.key()).map(|(index, _)| *index)).collect();
    // Minimise moves: leave the longest subsequence of items that are already in order in place.
    let staying: FxHashSet<usize> = longest_increasing_subsequence(&common).into_iter().collect();
    let mut previous: Option<&str> = None;
    for new_item in b {
        let place = match (old.get(new_item.key()), previous) {
            (Some((index, same)), _) if staying.contains(index) && *same == new_item => None,
            (Some((index, _)), _) if staying.contains(index) => Some(InsertPosition::Same),
            (_, None) => Some(InsertPosition::First),
            (_, Some(previous)) => Some(InsertPosition::After(previous.into())),
        };
        if let Some(place) = place {
            collected.push(Edit::Put { item: Box::new(item(new_item.clone())), place });
        }
        previous = Some(new_item.key());
    }
}

/// A longest strictly increasing subsequence.
fn longest_increasing_subsequence(numbers: &[usize]) -> Vec<usize> {
    // `tails[n]` is the last index of the best subsequence of length n + 1; `before` holds predecessors.
    let mut tails: Vec<usize> = Vec::new();
    let mut before: Vec<Option<usize>> = Vec::with_capacity(numbers.len());
    for (index, number) in numbers.iter().enumerate() {
        let length = tails.partition_point(|tail| numbers[*tail] < *number);
        before.push(length.checked_sub(1).map(|shorter| tails[shorter]));
        if length == tails.len() {
            tails.push(index);
        } else {
            tails[length] = index;
        }
    }
    let mut run = Vec::with_capacity(tails.len());
    let mut index = tails.last().copied();
    while let Some(current) = index {
        run.push(numbers[current]);
        index = before[current];
    }
    run.reverse();
    run
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_edits_have_the_same_effect_as_one_at_a_time() {
        let mut random = 1_u32;
        let mut pick = |count: u32| {
            random = random.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            (random >> 16) % count
        };
        let (mut batched, mut single) = (Config::default(), Config::default());
        for round in 0..200 {
            let edits = Vec::from_iter((0..2 * INDEXED_RUN_MIN).map(|step| {
                let id = Text::from(format!("c{}", pick(12)));
                let place = match pick(16) {
                    0 => return Edit::Remove { list: ConfigSection::Constraints, id },
                    1..4 => InsertPosition::First,
                    4..8 => InsertPosition::Same,
                    _ => InsertPosition::After(format!("c{}", pick(14)).into()),
                };
                let rsc = Some(format!("{round}-{step}").into());
                let location = crate::constraint::Location { id, rsc, ..Default::default() };
                Edit::Put {
                    item: Box::new(Item::Constraint(Constraint::Location(location))),
                    place,
                }
            }));
            assert_eq!(apply(&mut batched, &edits), apply_each(&mut single, &edits));
            assert_eq!(batched, single);
        }
    }

    #[test]
    fn longest_increasing_subsequence_is_found() {
        assert_eq!(longest_increasing_subsequence(&[]), Vec::<usize>::new());
        assert_eq!(longest_increasing_subsequence(&[3, 0, 1, 2]), vec![0, 1, 2]);
        assert_eq!(longest_increasing_subsequence(&[2, 1, 0]).len(), 1);
        assert_eq!(longest_increasing_subsequence(&[0, 4, 1, 5, 2, 3]), vec![0, 1, 2, 3]);
    }
}
