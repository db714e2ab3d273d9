//! Reads and changes node attributes and cluster options for `crm_attribute` and related tools.

use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Configure, Edit, Item, Lifetime, NewValue, Place,
    apply, diff, xml_id,
};
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::{Cib, Text};

use super::fail::{Failure, MULTIPLE, NO_SUCH, Outcome, QUORUM};
use super::source::Source;
use crate::view::node_id;

/// Where attributes are stored.
#[derive(Clone, Debug)]
pub enum Scope {
    /// Properties of the cluster.
    Properties,
    /// Defaults of resources.
    ResourceDefaults,
    /// Defaults of operations.
    OperationDefaults,
    /// Attributes of a node.
    Node {
        /// Its name.
        node: Text,
        /// How long they last.
        lifetime: Lifetime,
        /// Which kind.
        kind: AttributeKind,
    },
}

impl Scope {
    /// The name of the document's section.
    pub const fn section(&self) -> &'static str {
        match self {
            Self::Properties => "crm_config",
            Self::ResourceDefaults => "rsc_defaults",
            Self::OperationDefaults => "op_defaults",
            Self::Node { lifetime: Lifetime::Forever, .. } => "nodes",
            Self::Node { lifetime: Lifetime::UntilReboot, .. } => "status",
        }
    }

    /// Whether these are node attributes.
    pub const fn is_node(&self) -> bool {
        matches!(self, Self::Node { .. })
    }

    /// Whether these attributes last only until the node reboots.
    pub const fn is_transient(&self) -> bool {
        matches!(self, Self::Node { lifetime: Lifetime::UntilReboot, .. })
    }

    fn default_set(&self) -> &'static str {
        match self {
            Self::Properties => "cib-bootstrap-options",
            Self::ResourceDefaults => "rsc_defaults-options",
            Self::OperationDefaults => "op_defaults-options",
            Self::Node { .. } => "",
        }
    }
}

/// Selects attributes within a scope.
#[derive(Clone, Debug, Default)]
pub struct Filter {
    /// The attribute's name; all, if none.
    pub name: Option<Text>,
    /// The set's id.
    pub set: Option<Text>,
    /// The pair's id.
    pub id: Option<Text>,
}

impl Filter {
    /// One attribute, in whichever set it is.
    pub fn named(name: impl Into<Text>) -> Self {
        Self { name: Some(name.into()), ..Self::default() }
    }

    fn takes(&self, set: &NvSet, pair: &NvPair) -> bool {
        self.set.as_ref().is_none_or(|wanted| set.id.as_ref() == Some(wanted))
            && self.name.as_ref().is_none_or(|wanted| pair.name.as_ref() == Some(wanted))
            && self.id.as_ref().is_none_or(|wanted| pair.id.as_ref() == Some(wanted))
    }
}

/// The id of a node.
///
/// # Errors
/// With code 105, if there is no such node.
pub fn known_node(tool: &str, cib: &Cib, name: &str) -> Result<Text, Failure> {
    node_id(cib, name).ok_or_else(|| {
        Failure::new(NO_SUCH, format!("{tool}: Could not map name={name} to a UUID"))
    })
}

/// Refuses a change on a daemon that has lost its Raft log, and so knows not even its own node.
pub(super) fn require_configuration(tool: &str, source: &mut Source, cib: &Cib) -> Outcome {
    if cib.config.nodes.is_empty() && source.client().is_some() {
        let words = format!("{tool}: this node has neither quorum nor a configuration");
        return Err(Failure::new(QUORUM, words));
    }
    Ok(())
}

/// Ignores a missing quorum when an agent is the caller. The agent is then stopping its service, and some retry a score
/// update first, which would keep an isolated primary writable. A failed stop would also get the node fenced.
pub fn but_agents_go_on(tool: &str, done: Outcome) -> Outcome {
    match done {
        Err(failure)
            if failure.code == QUORUM && std::env::var_os("OCF_RESOURCE_INSTANCE").is_some() =>
        {
            eprintln!("{tool}: {}; continuing without the update", failure.words);
            Ok(())
        }
        done => done,
    }
}

/// The pairs that match a filter.
pub fn find<'c>(cib: &'c Cib, scope: &Scope, filter: &Filter) -> Vec<&'c NvPair> {
    places(cib, scope, filter).into_iter().map(|(_, pair)| pair).collect()
}

/// The matching pairs with their sets.
fn places<'c>(cib: &'c Cib, scope: &Scope, filter: &Filter) -> Vec<(&'c NvSet, &'c NvPair)> {
    let all = sets(cib, scope).into_iter().flatten();
    let all = all.flat_map(|set| set.pairs.iter().map(move |pair| (set, pair)));
    all.filter(|(set, pair)| filter.takes(set, pair)).collect()
}

/// The error for a name that is set in several places. Scores and rules decide which applies, so changing an arbitrary
/// one might have no effect.
pub fn several(tool: &str, name: &str, found: &[(&NvSet, &NvPair)]) -> Failure {
    let mut words = format!("{tool}: '{name}' is set in several places; select one by its id:");
    for (set, pair) in found {
        let [set, id] = [&set.id, &pair.id].map(|id| id.as_deref().unwrap_or_default());
        let value = pair.value.as_deref().unwrap_or_default();
        words.push_str(&format!("\n  -i {id} (in {set}, value={value})"));
    }
    Failure::new(MULTIPLE, words)
}

fn sets<'c>(cib: &'c Cib, scope: &Scope) -> Option<&'c Vec<NvSet>> {
    let config = &cib.config;
    match scope {
        Scope::Properties => Some(&config.properties),
        Scope::ResourceDefaults => Some(&config.rsc_defaults),
        Scope::OperationDefaults => Some(&config.op_defaults),
        Scope::Node { node, lifetime: Lifetime::Forever, kind } => {
            let node = config.nodes.iter().find(|entry| entry.uname == *node)?;
            Some(match kind {
                AttributeKind::Plain => &node.attributes,
                AttributeKind::Utilization => &node.utilization,
            })
        }
        Scope::Node { node, lifetime: Lifetime::UntilReboot, kind } => {
            let state = cib.status.nodes.iter().find(|state| state.uname == *node)?;
            Some(match kind {
                AttributeKind::Plain => &state.attributes,
                AttributeKind::Utilization => &state.utilization,
            })
        }
    }
}

/// Sets or deletes an attribute.
///
/// # Errors
/// When the change is refused, the node or id is unknown, or several attributes match.
pub fn set(
    tool: &str,
    source: &mut Source,
    cib: &Cib,
    scope: &Scope,
    filter: &Filter,
    value: &NewValue,
) -> Result<(), Failure> {
    let found = places(cib, scope, filter);
    let first = found.first().copied();
    let named = filter.name.clone().or_else(|| first.and_then(|(_, pair)| pair.name.clone()));
    // If the name exists under another id, the given id is wrong.
    let is_elsewhere = |name: &Text| !find(cib, scope, &Filter::named(name.clone())).is_empty();
    let name = named.filter(|name| first.is_some() || filter.id.is_none() || !is_elsewhere(name));
    let Some(name) = name else {
        let id = filter.id.as_deref().unwrap_or_default();
        return Err(Failure::new(NO_SUCH, format!("{tool}: there is no such attribute: id={id}")));
    };
    // A transient attribute has one value, and agents set it constantly.
    if found.len() > 1 && !scope.is_transient() {
        return Err(several(tool, &name, &found));
    }
    let change = match scope {
        Scope::Node { node, lifetime, kind } => {
            let mut change = AttributeChange {
                node: known_node(tool, cib, node)?,
                set: filter.set.clone(),
                name,
                value: value.clone(),
                lifetime: *lifetime,
                kind: *kind,
            };
            let by_id = first.filter(|_| filter.id.is_some()).and_then(|(set, _)| set.id.clone());
            change.set = by_id.or(change.set.take()).or_else(|| new_set(cib, scope, &change));
            match filter.id.as_ref().filter(|_| first.is_none() && !scope.is_transient()) {
                Some(id) => with_id(cib, change, id)?,
                None => Change::SetAttribute(change),
            }
        }
        Scope::Properties | Scope::ResourceDefaults | Scope::OperationDefaults => {
            match option_change(cib, scope, filter, &name, value) {
                Some(change) => change,
                None => return source.is_so_already(cib),
            }
        }
    };
    source.change(&change)
}

/// The set for a new node attribute, if the default does not fit: utilization sets are named differently, and the
/// default id may belong to another node.
fn new_set(cib: &Cib, scope: &Scope, change: &AttributeChange) -> Option<Text> {
    if !find(cib, scope, &Filter::named(change.name.clone())).is_empty() {
        return None;
    }
    let (section, id) = (scope.section(), &change.node);
    match change.kind {
        AttributeKind::Plain => change.free_set(cib, &xml_id(&[section, id])),
        AttributeKind::Utilization => {
            let usual = Text::from(format!("{section}-{id}-utilization"));
            Some(change.free_set(cib, &usual).unwrap_or(usual))
        }
    }
}

/// Creates a permanent node attribute under a chosen id, which [`AttributeChange`] cannot express.
fn with_id(cib: &Cib, change: AttributeChange, id: &Text) -> Result<Change, Failure> {
    let mut after = cib.clone();
    let applied =
        apply(&mut after, &Change::SetAttribute(change.clone()), crate::host::clock::now());
    applied.map_err(|refused| Failure::new(super::fail::CONFIG, refused.to_string()))?;
    for node in after.config.nodes.iter_mut().filter(|node| node.id == change.node) {
        let sets = if change.kind == AttributeKind::Plain {
            &mut node.attributes
        } else {
            &mut node.utilization
        };
        let pairs = sets.iter_mut().flat_map(|set| &mut set.pairs);
        pairs
            .filter(|pair| pair.name.as_ref() == Some(&change.name))
            .for_each(|pair| pair.id = Some(id.clone()));
    }
    Ok(Change::Configure(Configure {
        edits: diff(&cib.config, &after.config),
        ..Configure::default()
    }))
}

fn option_change(
    cib: &Cib,
    scope: &Scope,
    filter: &Filter,
    name: &Text,
    value: &NewValue,
) -> Option<Change> {
    let all = sets(cib, scope)?;
    let filter = Filter { name: Some(name.clone()), ..filter.clone() };
    let holding = all.iter().find(|set| set.pairs.iter().any(|pair| filter.takes(set, pair)));
    let set_id = filter.set.clone().unwrap_or_else(|| scope.default_set().into());
    let by_id = || all.iter().find(|set| set.id.as_ref() == Some(&set_id));
    let mut set = match (holding, value) {
        (None, NewValue::Unset) => return None,
        (Some(set), _) => set.clone(),
        (None, _) => by_id()
            .cloned()
            .unwrap_or_else(|| NvSet { id: Some(set_id.clone()), ..NvSet::default() }),
    };
    let old = set.pairs.iter().position(|pair| filter.takes(&set, pair));
    // Incrementing here is safe: the change is refused if the value is stale.
    let counted = |step: i32| {
        let now = old.and_then(|at| set.pairs[at].value.as_deref()?.parse::<i64>().ok());
        NewValue::Set(now.unwrap_or(0).saturating_add(step.into()).to_string().into())
    };
    let value = match value {
        NewValue::Add(step) => counted(*step),
        other => other.clone(),
    };
    match (old, &value) {
        (Some(at), NewValue::Unset) => {
            set.pairs.remove(at);
        }
        (Some(at), NewValue::Set(value)) => set.pairs[at].value = Some(value.clone()),
        (None, NewValue::Set(value)) => set.pairs.push(NvPair {
            id: filter
                .id
                .clone()
                .or_else(|| Some(xml_id(&[set.id.as_deref().unwrap_or_default(), name]))),
            name: Some(name.clone()),
            value: Some(value.clone()),
            ..NvPair::default()
        }),
        (_, NewValue::Add(_)) | (None, NewValue::Unset) => return None,
    }
    let item = match scope {
        Scope::Properties => Item::Properties(set),
        Scope::ResourceDefaults => Item::ResourceDefaults(set),
        Scope::OperationDefaults => Item::OperationDefaults(set),
        Scope::Node { .. } => return None,
    };
    let edits = vec![Edit::Put { item: Box::new(item), place: Place::Same }];
    Some(Change::Configure(Configure { edits, ..Configure::default() }))
}

/// Parses a value. `NAME++`, `NAME+=5` and `value++` are increments.
pub fn new_value(name: &str, value: &str) -> NewValue {
    let behind = value.strip_prefix(name).or_else(|| value.strip_prefix("value"));
    let step = match behind {
        Some("++") => Some(1),
        Some(rest) => rest.strip_prefix("+=").and_then(|number| number.parse().ok()),
        None => None,
    };
    step.map_or_else(|| NewValue::Set(value.into()), NewValue::Add)
}

/// The attribute that holds a resource's promotion score.
pub fn promotion_name(resource: &str) -> Text {
    format!("master-{resource}").into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn increment_syntax_must_name_the_attribute() {
        assert_eq!(new_value("a", "a++"), NewValue::Add(1));
        assert_eq!(new_value("a", "value++"), NewValue::Add(1));
        assert_eq!(new_value("a", "a+=7"), NewValue::Add(7));
        assert_eq!(new_value("a", "a+=x"), NewValue::Set("a+=x".into()));
        assert_eq!(new_value("a", "b++"), NewValue::Set("b++".into()));
        assert_eq!(new_value("a", "-1"), NewValue::Set("-1".into()));
    }
}
