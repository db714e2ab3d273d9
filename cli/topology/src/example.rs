//! The example specs from docs/openstack.

use crate::placement::Topology;

/// Returns the example spec for `topology`.
pub fn example(topology: Topology) -> &'static str {
    match topology {
        Topology::Collapsed => include_str!("../examples/collapsed.toml"),
        Topology::Segregated => include_str!("../examples/segregated.toml"),
        Topology::Mixed => include_str!("../examples/mixed.toml"),
    }
}
