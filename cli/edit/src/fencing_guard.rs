//! Guards against disabling fencing while a node is lost, which would recover its resources while they may still be
//! running.

use rota_cib::value::parse_bool;
use rota_cib::zone::Zone;
use rota_cib::{Cib, Config};
use rota_scheduler::{Options, status_tree};
use rota_types::WallTime;

use super::nvsets::first_value;

/// The properties that can disable the fencing of lost nodes. All default to true.
const FENCING_PROPERTIES: [&str; 3] = ["stonith-enabled", "fencing-enabled", "startup-fencing"];

/// Whether one of these properties would switch fencing off.
pub(super) fn disables_fencing(properties: &[(&str, &str)]) -> bool {
    let is_off = |value: &str| parse_bool(value) == Some(false);
    properties.iter().any(|(name, value)| FENCING_PROPERTIES.contains(name) && is_off(value))
}

/// The reason to refuse `new_config`, if it disables fencing while nodes are unclean.
pub fn disable_fencing_refusal(
    cib: &Cib,
    new_config: &Config,
    now: WallTime,
    zone: &Zone,
) -> Option<String> {
    let is_off = |config: &Config, name: &str| {
        first_value(&config.properties, name).is_some_and(|value| parse_bool(value) == Some(false))
    };
    let mut disabled = FENCING_PROPERTIES
        .iter()
        .filter(|name| is_off(new_config, name) && !is_off(&cib.config, name));
    let property = disabled.next()?;
    // A CIB without node states cannot show which nodes are unclean.
    if cib.status.nodes.is_empty() {
        return None;
    }
    let options = Options { zone: zone.clone(), ..Options::default() };
    let nodes = status_tree::from_cib(cib, now, &options).nodes;
    let lost: Vec<&str> =
        nodes.iter().filter(|node| node.unclean).map(|node| node.name.as_str()).collect();
    let first = lost.first()?;
    Some(format!(
        "{} may still be running resources: with {property}=false they are started elsewhere at once, which can \
         corrupt data. Fence it (rota stonith fence {first}), or confirm that it is off (rota stonith confirm \
         {first})",
        lost.join(", ")
    ))
}
