//! Reads and changes node attributes and cluster options for `crm_attribute` and related tools.

use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Configure, Edit, InsertPosition, Item, Lifetime,
    NewValue, apply, diff, xml_id,
};
use rota_cib::nvset::{AGENTS_SET_PREFIX, NvPair, NvSet};
use rota_cib::{Cib, Text};
use rota_client::status_view::node_id;
use rota_edit::desired::is_runtime_attribute;

use super::args::Args;
use super::cib_source::CibSource;
use super::failure::{
    EXIT_MULTIPLE, EXIT_NO_QUORUM, EXIT_NOT_FOUND, EXIT_USAGE, Failure, ToolResult,
};

/// Where attributes are stored.
#[derive(Clone, Debug)]
pub enum AttributeScope {
    /// Properties of the cluster.
    Properties,
    /// Defaults of resources.
    ResourceDefaults,
    /// Defaults of operations.
    OperationDefaults,
    /// Attributes of a node.
    Node {
        /// The node's name.
        node: Text,
        /// Whether the attributes are permanent or last until the node reboots.
        lifetime: Lifetime,
        /// Whether these are ordinary node attributes or utilization attributes.
        kind: AttributeKind,
    },
}

impl AttributeScope {
    /// The name of the CIB section that holds attributes of this scope.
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
pub struct AttributeFilter {
    /// The attribute's name; `None` matches all attributes.
    pub name: Option<Text>,
    /// The id of the attribute set to search; `None` matches all sets.
    pub set_id: Option<Text>,
    /// The id of the nvpair; `None` matches any id.
    pub pair_id: Option<Text>,
}

impl AttributeFilter {
    /// A filter that matches the named attribute in any set.
    pub fn named(name: impl Into<Text>) -> Self {
        Self { name: Some(name.into()), ..Self::default() }
    }

    fn matches(&self, set: &NvSet, pair: &NvPair) -> bool {
        self.set_id.as_ref().is_none_or(|wanted| set.id.as_ref() == Some(wanted))
            && self.name.as_ref().is_none_or(|wanted| pair.name.as_ref() == Some(wanted))
            && self.pair_id.as_ref().is_none_or(|wanted| pair.id.as_ref() == Some(wanted))
    }
}

/// The id of a node.
///
/// # Errors
/// With code 105, if there is no such node.
pub fn require_node_id(tool: &str, cib: &Cib, name: &str) -> Result<Text, Failure> {
    node_id(cib, name).ok_or_else(|| {
        Failure::new(EXIT_NOT_FOUND, format!("{tool}: Could not map name={name} to a UUID"))
    })
}

/// Refuses a change if the daemon has lost its Raft log and therefore has no nodes in its CIB.
pub(super) fn require_configuration(tool: &str, source: &mut CibSource, cib: &Cib) -> ToolResult {
    if cib.config.nodes.is_empty() && source.client().is_some() {
        let message = format!("{tool}: this node has neither quorum nor a configuration");
        return Err(Failure::new(EXIT_NO_QUORUM, message));
    }
    Ok(())
}

/// Checks the value of `--wait`. All values have the same effect, because every update waits for its commit.
pub(super) fn check_wait_option(tool: &str, args: &Args) -> ToolResult {
    match args.value("wait") {
        None | Some("no" | "local" | "cluster") => Ok(()),
        Some(other) => Err(Failure::new(
            EXIT_USAGE,
            format!("{tool}: --wait {other}: give no, local or cluster"),
        )),
    }
}

/// Turns a no-quorum failure into success when the caller is a resource agent. Without quorum the agent is stopping its
/// service, and some agents retry a score update first, which would keep an isolated primary writable. A failed stop
/// would also get the node fenced.
pub fn ignore_no_quorum_for_agents(tool: &str, result: ToolResult) -> ToolResult {
    match result {
        Err(failure)
            if failure.exit_code == EXIT_NO_QUORUM
                && std::env::var_os("OCF_RESOURCE_INSTANCE").is_some() =>
        {
            eprintln!("{tool}: {}; continuing without the update", failure.message);
            Ok(())
        }
        result => result,
    }
}

/// The pairs that match a filter.
pub fn find_pairs<'c>(
    cib: &'c Cib,
    scope: &AttributeScope,
    filter: &AttributeFilter,
) -> Vec<&'c NvPair> {
    find_pairs_with_sets(cib, scope, filter).into_iter().map(|(_, pair)| pair).collect()
}

/// The nvpairs that match `filter`, each with the set that contains it.
fn find_pairs_with_sets<'c>(
    cib: &'c Cib,
    scope: &AttributeScope,
    filter: &AttributeFilter,
) -> Vec<(&'c NvSet, &'c NvPair)> {
    let all = sets_in_scope(cib, scope).into_iter().flatten();
    let all = all.flat_map(|set| set.pairs.iter().map(move |pair| (set, pair)));
    all.filter(|(set, pair)| filter.matches(set, pair)).collect()
}

/// The error for a name that is set in several places. Scores and rules decide which applies, so changing an arbitrary
/// one might have no effect.
pub fn ambiguous_attribute_error(tool: &str, name: &str, found: &[(&NvSet, &NvPair)]) -> Failure {
    let mut message = format!("{tool}: '{name}' is set in several places; select one by its id:");
    for (set, pair) in found {
        let [set, id] = [&set.id, &pair.id].map(|id| id.as_deref().unwrap_or_default());
        let value = pair.value.as_deref().unwrap_or_default();
        message.push_str(&format!("\n  -i {id} (in {set}, value={value})"));
    }
    Failure::new(EXIT_MULTIPLE, message)
}

fn sets_in_scope<'c>(cib: &'c Cib, scope: &AttributeScope) -> Option<&'c Vec<NvSet>> {
    let config = &cib.config;
    match scope {
        AttributeScope::Properties => Some(&config.properties),
        AttributeScope::ResourceDefaults => Some(&config.rsc_defaults),
        AttributeScope::OperationDefaults => Some(&config.op_defaults),
        AttributeScope::Node { node, lifetime: Lifetime::Forever, kind } => {
            let node = config.nodes.iter().find(|entry| entry.uname == *node)?;
            Some(match kind {
                AttributeKind::Plain => &node.attributes,
                AttributeKind::Utilization => &node.utilization,
            })
        }
        AttributeScope::Node { node, lifetime: Lifetime::UntilReboot, kind } => {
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
pub fn set_attribute(
    tool: &str,
    source: &mut CibSource,
    cib: &Cib,
    scope: &AttributeScope,
    filter: &AttributeFilter,
    value: &NewValue,
) -> Result<(), Failure> {
    let found = find_pairs_with_sets(cib, scope, filter);
    let first = found.first().copied();
    let named = filter.name.clone().or_else(|| first.and_then(|(_, pair)| pair.name.clone()));
    // If the name exists under another id, the given id is wrong.
    let is_elsewhere =
        |name: &Text| !find_pairs(cib, scope, &AttributeFilter::named(name.clone())).is_empty();
    let name =
        named.filter(|name| first.is_some() || filter.pair_id.is_none() || !is_elsewhere(name));
    let Some(name) = name else {
        let id = filter.pair_id.as_deref().unwrap_or_default();
        return Err(Failure::new(
            EXIT_NOT_FOUND,
            format!("{tool}: there is no such attribute: id={id}"),
        ));
    };
    // Skip the ambiguity check for transient attributes, which have one value and are set constantly by agents.
    if found.len() > 1 && !scope.is_transient() {
        return Err(ambiguous_attribute_error(tool, &name, &found));
    }
    let change = match scope {
        AttributeScope::Node { node, lifetime, kind } => {
            let mut change = AttributeChange {
                node: require_node_id(tool, cib, node)?,
                set: filter.set_id.clone(),
                name,
                value: value.clone(),
                lifetime: *lifetime,
                kind: *kind,
            };
            let by_id =
                first.filter(|_| filter.pair_id.is_some()).and_then(|(set, _)| set.id.clone());
            change.set = by_id.or(change.set.take()).or_else(|| new_set_id(cib, scope, &change));
            match filter.pair_id.as_ref().filter(|_| first.is_none() && !scope.is_transient()) {
                Some(id) => create_with_id(cib, change, id)?,
                None => Change::SetAttribute(change),
            }
        }
        AttributeScope::Properties
        | AttributeScope::ResourceDefaults
        | AttributeScope::OperationDefaults => {
            match option_change(cib, scope, filter, &name, value) {
                Some(change) => change,
                None => return source.confirm_unchanged(cib),
            }
        }
    };
    source.commit_change(&change)
}

/// The set id for a new node attribute, if the default id cannot be used: utilization sets are named differently, the
/// default id may belong to another node, and a set of their own shows that permanent attributes are an agent's.
fn new_set_id(cib: &Cib, scope: &AttributeScope, change: &AttributeChange) -> Option<Text> {
    if !find_pairs(cib, scope, &AttributeFilter::named(change.name.clone())).is_empty() {
        return None;
    }
    let (section, id) = (scope.section(), &change.node);
    let is_agents = std::env::var_os("OCF_RESOURCE_INSTANCE").is_some()
        && !scope.is_transient()
        && !is_runtime_attribute(&change.name)
        && !["standby", "maintenance"].contains(&change.name.as_str());
    match change.kind {
        AttributeKind::Plain if is_agents => Some(xml_id(&[AGENTS_SET_PREFIX, id])),
        AttributeKind::Utilization if is_agents => {
            Some(xml_id(&[AGENTS_SET_PREFIX, "utilization", id]))
        }
        AttributeKind::Plain => change.alternative_set_id(cib, &xml_id(&[section, id])),
        AttributeKind::Utilization => {
            let default_id = Text::from(format!("{section}-{id}-utilization"));
            Some(change.alternative_set_id(cib, &default_id).unwrap_or(default_id))
        }
    }
}

/// Creates a permanent node attribute under a chosen id, which [`AttributeChange`] cannot express.
fn create_with_id(cib: &Cib, change: AttributeChange, id: &Text) -> Result<Change, Failure> {
    let mut after = cib.clone();
    let applied =
        apply(&mut after, &Change::SetAttribute(change.clone()), rota_client::host::clock::now());
    applied
        .map_err(|refused| Failure::new(super::failure::EXIT_BAD_CONFIG, refused.to_string()))?;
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
    scope: &AttributeScope,
    filter: &AttributeFilter,
    name: &Text,
    value: &NewValue,
) -> Option<Change> {
    let all = sets_in_scope(cib, scope)?;
    let filter = AttributeFilter { name: Some(name.clone()), ..filter.clone() };
    let containing_set =
        all.iter().find(|set| set.pairs.iter().any(|pair| filter.matches(set, pair)));
    let set_id = filter.set_id.clone().unwrap_or_else(|| scope.default_set().into());
    let by_id = || all.iter().find(|set| set.id.as_ref() == Some(&set_id));
    let mut set = match (containing_set, value) {
        (None, NewValue::Unset) => return None,
        (Some(set), _) => set.clone(),
        (None, _) => by_id()
            .cloned()
            .unwrap_or_else(|| NvSet { id: Some(set_id.clone()), ..NvSet::default() }),
    };
    let old = set.pairs.iter().position(|pair| filter.matches(&set, pair));
    // Incrementing here is safe: the change is refused if the value is stale.
    let incremented = |step: i32| {
        let current = old.and_then(|at| set.pairs[at].value.as_deref()?.parse::<i64>().ok());
        NewValue::Set(current.unwrap_or(0).saturating_add(step.into()).to_string().into())
    };
    let value = match value {
        NewValue::Add(step) => incremented(*step),
        other => other.clone(),
    };
    match (old, &value) {
        (Some(at), NewValue::Unset) => {
            set.pairs.remove(at);
        }
        (Some(at), NewValue::Set(value)) => set.pairs[at].value = Some(value.clone()),
        (None, NewValue::Set(value)) => set.pairs.push(NvPair {
            id: filter
                .pair_id
                .clone()
                .or_else(|| Some(xml_id(&[set.id.as_deref().unwrap_or_default(), name]))),
            name: Some(name.clone()),
            value: Some(value.clone()),
            ..NvPair::default()
        }),
        (_, NewValue::Add(_)) | (None, NewValue::Unset) => return None,
    }
    let item = match scope {
        AttributeScope::Properties => Item::Properties(set),
        AttributeScope::ResourceDefaults => Item::ResourceDefaults(set),
        AttributeScope::OperationDefaults => Item::OperationDefaults(set),
        AttributeScope::Node { .. } => return None,
    };
    let edits = vec![Edit::Put { item: Box::new(item), place: InsertPosition::Same }];
    Some(Change::Configure(Configure { edits, ..Configure::default() }))
}

/// Parses a value. `NAME++`, `NAME+=5` and `value++` are increments.
pub fn parse_new_value(name: &str, value: &str) -> NewValue {
    let suffix = value.strip_prefix(name).or_else(|| value.strip_prefix("value"));
    let step = match suffix {
        Some("++") => Some(1),
        Some(rest) => rest.strip_prefix("+=").and_then(|number| number.parse().ok()),
        None => None,
    };
    step.map_or_else(|| NewValue::Set(value.into()), NewValue::Add)
}

/// The attribute that holds a resource's promotion score.
pub fn promotion_attribute(resource: &str) -> Text {
    format!("master-{resource}").into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn increment_syntax_must_name_the_attribute() {
        assert_eq!(parse_new_value("a", "a++"), NewValue::Add(1));
        assert_eq!(parse_new_value("a", "value++"), NewValue::Add(1));
        assert_eq!(parse_new_value("a", "a+=7"), NewValue::Add(7));
        assert_eq!(parse_new_value("a", "a+=x"), NewValue::Set("a+=x".into()));
        assert_eq!(parse_new_value("a", "b++"), NewValue::Set("b++".into()));
        assert_eq!(parse_new_value("a", "-1"), NewValue::Set("-1".into()));
    }
}
