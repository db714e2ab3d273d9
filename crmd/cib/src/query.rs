//! Looks up single cluster properties, node attributes and IDs.

use rota_types::{NodeId, NodeName, Text, WallTime};

use crate::Cib;
use crate::evaluate::{ResolvedValues, RuleContext, resolve};
use crate::index::Index;
use crate::nvset::NvPair;
use crate::options::FENCING_ENABLED;
use crate::options::TypedOption;
use crate::resource::Resource;
use crate::value::parse_bool;
use crate::zone::Zone;

/// Formats a node id as it is stored in the CIB.
pub fn node_uuid(node: NodeId) -> Text {
    node.to_string().into()
}

/// The inverse of [`node_uuid`].
pub fn parse_node_uuid(uuid: &str) -> Option<NodeId> {
    uuid.parse().ok().map(NodeId)
}

/// The value of a cluster property at a given time, evaluated as the scheduler does. `zone` applies to dates without a
/// time zone.
pub fn cluster_property(cib: &Cib, name: &str, now: WallTime, zone: &Zone) -> Option<Text> {
    with_properties(cib, now, zone, |all| all.get(name).cloned())
}

/// The parsed value of a cluster property, or its default.
pub fn typed_property<T: Default>(
    cib: &Cib,
    option: &TypedOption<T>,
    now: WallTime,
    zone: &Zone,
) -> T {
    with_properties(cib, now, zone, |all| option.get_or_default(all))
}

fn with_properties<T>(
    cib: &Cib,
    now: WallTime,
    zone: &Zone,
    read: impl FnOnce(&ResolvedValues<'_>) -> T,
) -> T {
    let index = Index::for_properties(&cib.config);
    let context = RuleContext { zone, ..RuleContext::new(now, &index) };
    read(&resolve(&cib.config.properties, Some("cib-bootstrap-options"), &context))
}

/// Like [`cluster_property`], for a rarely set property with several names. It is cheap if the property is not set.
pub fn property_by_aliases(cib: &Cib, names: &[&str], now: WallTime, zone: &Zone) -> Option<Text> {
    let sets = &cib.config.properties;
    let may_be_set = |name: &&&str| {
        sets.iter().any(|set| {
            let is_match = |pair: &NvPair| pair.name.as_deref().is_none_or(|known| known == **name);
            set.id_ref.is_some() || set.pairs.iter().any(is_match)
        })
    };
    names.iter().filter(may_be_set).find_map(|name| cluster_property(cib, name, now, zone))
}

/// Whether the whole cluster is in maintenance mode.
pub fn is_maintenance_mode(cib: &Cib, now: WallTime, zone: &Zone) -> bool {
    let mode = property_by_aliases(cib, &["maintenance-mode"], now, zone);
    mode.is_some_and(|mode| parse_bool(&mode) == Some(true))
}

/// Whether the scheduler fences lost nodes: fencing is enabled and maintenance mode is off.
pub fn schedules_fencing(cib: &Cib, now: WallTime, zone: &Zone) -> bool {
    let pairs = with_properties(cib, now, zone, |all| {
        Vec::from_iter(all.pairs.iter().map(|&(name, value)| (name.clone(), value.clone())))
    });
    FENCING_ENABLED.get_or_default(&pairs) && !is_maintenance_mode(cib, now, zone)
}

/// Whether the resource may be active on only one node, because it is not part of a clone or bundle.
pub fn is_single_instance(cib: &Cib, resource: &Text) -> bool {
    cib.config.resources.iter().any(|top| match top {
        Resource::Primitive(primitive) => primitive.id == *resource,
        Resource::Group(group) => group.members.iter().any(|member| member.id == *resource),
        Resource::Clone(_) | Resource::Bundle(_) => false,
    })
}

/// Whether a node's attributes put it into maintenance.
pub fn is_in_maintenance(cib: &Cib, node: &NodeName) -> bool {
    let value = node_attribute(cib, node, "maintenance");
    value.is_some_and(|value| parse_bool(&value) == Some(true))
}

/// A node attribute. A transient value overrides a permanent one.
pub fn node_attribute(cib: &Cib, node: &NodeName, name: &str) -> Option<Text> {
    let transient = cib.status.nodes.iter().filter(|state| state.uname == node.0);
    let permanent = cib.config.nodes.iter().filter(|entry| entry.uname == node.0);
    transient
        .flat_map(|state| &state.attributes)
        .chain(permanent.flat_map(|entry| &entry.attributes))
        .find_map(|set| set.get(name))
        .cloned()
}
