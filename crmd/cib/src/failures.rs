//! Names of the node attributes in which failures are counted.

use std::collections::BTreeSet;

use rota_types::strip_instance_suffix;

use crate::Text;
use crate::status::NodeState;

/// The attribute that counts failures of an operation: `fail-count-vip#monitor_10000`.
///
/// For an anonymous clone, `resource` has no instance number.
pub fn fail_count_name(resource: &str, operation: &str, interval_ms: u32) -> Text {
    format!("fail-count-{resource}#{operation}_{interval_ms}").into()
}

/// The attribute with the time of the last failure: `last-failure-vip#monitor_10000`.
pub fn last_failure_name(resource: &str, operation: &str, interval_ms: u32) -> Text {
    format!("last-failure-{resource}#{operation}_{interval_ms}").into()
}

/// The parsed name of a failure attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FailureAttribute<'a> {
    /// True for `last-failure`, false for `fail-count`.
    pub is_time: bool,
    /// The resource.
    pub resource: &'a str,
    /// Operation and interval in milliseconds; old releases counted per resource only.
    pub operation: Option<(&'a str, u32)>,
}

/// Parses the name of a `fail-count-*` or `last-failure-*` node attribute; `None` for any other name.
pub fn parse_name(name: &str) -> Option<FailureAttribute<'_>> {
    let (is_time, rest) = match name.strip_prefix("fail-count-") {
        Some(rest) => (false, rest),
        None => (true, name.strip_prefix("last-failure-")?),
    };
    let Some((resource, operation)) = rest.rsplit_once('#') else {
        return Some(FailureAttribute { is_time, resource: rest, operation: None });
    };
    let (operation, interval) = operation.rsplit_once('_')?;
    let operation = Some((operation, interval.parse().ok()?));
    Some(FailureAttribute { is_time, resource, operation })
}

/// The clone instances (such as `web:0`) that have their own failure attributes on a node.
pub fn instances_with_failures(state: &NodeState, resource: &str) -> BTreeSet<Text> {
    let pairs = state.attributes.iter().flat_map(|set| &set.pairs);
    let names = pairs.filter_map(|pair| parse_name(pair.name.as_deref()?));
    let instances = names.filter(|name| {
        name.resource != resource && strip_instance_suffix(name.resource) == resource
    });
    instances.map(|name| name.resource.into()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failure_attribute_names_round_trip() {
        let name = fail_count_name("my#vip", "migrate_to", 0);
        assert_eq!(name, "fail-count-my#vip#migrate_to_0");
        let read = parse_name(&name).unwrap();
        assert_eq!(read.resource, "my#vip");
        assert_eq!(read.operation, Some(("migrate_to", 0)));
        assert!(!read.is_time);
        assert!(parse_name(&last_failure_name("a", "monitor", 10_000)).unwrap().is_time);
        assert_eq!(parse_name("pingd"), None);
    }
}
