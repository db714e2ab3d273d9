//! Queries on the CIB, and the changes that record events in it.

mod action_keys;
mod management;
mod nodes;
mod promotion;
mod records;
mod remotes;
mod scenario;
mod scores;
mod standby;
mod tickets;

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::zone::Zone;
use rota_cib::{Cib, Config, Header};
use rota_execution::transition::executor::Limits;
use rota_types::{NodeId, Text, WallTime};

pub use action_keys::*;
pub use management::*;
pub use nodes::*;
pub use promotion::*;
pub use records::*;
pub use remotes::*;
pub use scenario::*;
pub use scores::*;
pub use standby::*;
pub use tickets::*;

pub use rota_cib::query::*;
pub use rota_execution::executor::record::FEATURE_SET;
pub use rota_scheduler::left_running::*;

const INFINITY: &str = "INFINITY";

/// The CIB of a new cluster. As with `pcs cluster setup`, stickiness is positive, so resources do not move needlessly.
pub fn initial_cib(cluster: &Text) -> Cib {
    let header = Header {
        validate_with: "pacemaker-3.9".into(),
        crm_feature_set: Some(FEATURE_SET.into()),
        have_quorum: Some(true),
        ..Header::default()
    };
    let pair = |prefix: &str, name: &str, value: &str| NvPair {
        id: Some(format!("{prefix}-{name}").into()),
        name: Some(name.into()),
        value: Some(value.into()),
        ..NvPair::default()
    };
    let properties = NvSet {
        id: Some("cib-bootstrap-options".into()),
        pairs: vec![
            pair("cib-bootstrap-options", "cluster-infrastructure", "rota"),
            pair("cib-bootstrap-options", "cluster-name", cluster),
            pair("cib-bootstrap-options", "have-watchdog", "false"),
        ],
        ..NvSet::default()
    };
    let defaults = NvSet {
        id: Some("build-resource-defaults".into()),
        pairs: vec![pair("build", "resource-stickiness", "1")],
        ..NvSet::default()
    };
    let config =
        Config { properties: vec![properties], rsc_defaults: vec![defaults], ..Config::default() };
    Cib { header, config, ..Cib::default() }
}

/// The transient node attribute that holds the time of unfencing ("Pacemaker Explained", unfencing).
pub const UNFENCED_ATTRIBUTE: &str = "#node-unfenced";

/// Records that a node was unfenced.
pub fn mark_unfenced(node: NodeId, now: WallTime) -> Change {
    set_attribute(
        node_uuid(node),
        UNFENCED_ATTRIBUTE.into(),
        NewValue::Set(now.0.to_string().into()),
    )
}

fn set_attribute(node: Text, name: Text, value: NewValue) -> Change {
    Change::SetAttribute(AttributeChange {
        node,
        name,
        value,
        lifetime: Lifetime::UntilReboot,
        kind: AttributeKind::Plain,
        set: None,
    })
}

/// The per-node limit on concurrent actions, if `node-action-limit` sets one.
pub fn executor_limits(cib: &Cib, now: WallTime, zone: &Zone) -> Option<Limits> {
    let limit = cluster_property(cib, "node-action-limit", now, zone)?;
    Some(Limits { per_node: limit.parse().ok().filter(|n| *n > 0)? })
}
