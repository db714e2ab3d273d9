//! Modifies the cluster state before scheduling.

use rota_cib::node::Node;
use rota_cib::{Cib, nvset};
use rota_scheduler::{Options, simulate, status_tree};
use rota_types::WallTime;

use super::request::{Modification, parse_operation_spec};

/// Why a modification cannot be applied.
#[derive(Debug, thiserror::Error)]
pub(super) enum ModifyError {
    #[error("there is no node '{name}'")]
    UnknownNode { name: String },
    #[error("cannot read '{spec}' as RESOURCE_OPERATION_INTERVAL@NODE=RC")]
    MalformedInjection { spec: String },
    #[error("{spec}: {error}")]
    Injection { spec: String, error: simulate::InjectError },
}

/// Whether a cluster, remote or guest node has this name.
fn node_exists(cib: &Cib, name: &str, now: WallTime) -> bool {
    cib.config.nodes.iter().any(|node| node.uname == name) || {
        let picture = status_tree::from_cib(cib, now, &Options::default());
        picture.nodes.iter().any(|node| node.name == name)
    }
}

/// Refuses an unknown node, so that a typo does not look like a harmless node failure.
fn require_node(cib: &Cib, name: &str, now: WallTime) -> Result<(), ModifyError> {
    node_exists(cib, name, now)
        .then_some(())
        .ok_or_else(|| ModifyError::UnknownNode { name: name.into() })
}

/// Adds the node if it is new.
fn add_node_if_missing(cib: &mut Cib, name: &str, now: WallTime) {
    if !node_exists(cib, name, now) {
        cib.config.nodes.push(Node { id: name.into(), uname: name.into(), ..Node::default() });
    }
}

/// Applies one modification, and returns its description.
///
/// # Errors
/// When the modification is invalid or names an unknown node.
pub(super) fn apply_modification(
    cib: &mut Cib,
    change: &Modification,
    now: WallTime,
) -> Result<String, ModifyError> {
    let node = |cib: &mut Cib, name: &str, values: [&str; 4]| {
        simulate::set_node(cib, name, values);
    };
    Ok(match change {
        Modification::NodeUp(name) => {
            add_node_if_missing(cib, name, now);
            node(cib, name, ["true", "online", "member", "member"]);
            format!("Bringing node {name} online")
        }
        Modification::NodeDown(name) => {
            require_node(cib, name, now)?;
            node(cib, name, ["false", "offline", "down", "down"]);
            simulate::forget_node(cib, name);
            format!("Taking node {name} offline")
        }
        Modification::NodeFail(name) => {
            require_node(cib, name, now)?;
            node(cib, name, ["false", "offline", "down", "member"]);
            format!("Failing node {name}")
        }
        Modification::Quorum(value) => {
            cib.header.have_quorum = Some(matches!(value.as_str(), "true" | "1" | "yes" | "on"));
            format!("Setting quorum: {value}")
        }
        Modification::Watchdog(value) => {
            let mut ids = rota_cib::id_generator::IdGenerator::avoiding_all_ids(&cib.config);
            let sets = &mut cib.config.properties;
            nvset::remove_value(sets, "have-watchdog");
            nvset::set_values(sets, "cib-bootstrap-options", &[("have-watchdog", value)], &mut ids);
            format!("Setting watchdog: {value}")
        }
        Modification::TicketGrant(ticket) => {
            simulate::set_ticket(cib, ticket, Some(true), None);
            format!("Granting ticket {ticket}")
        }
        Modification::TicketRevoke(ticket) => {
            simulate::set_ticket(cib, ticket, Some(false), None);
            format!("Revoking ticket {ticket}")
        }
        Modification::TicketStandby(ticket) => {
            simulate::set_ticket(cib, ticket, None, Some(true));
            format!("Making ticket {ticket} standby")
        }
        Modification::TicketActivate(ticket) => {
            simulate::set_ticket(cib, ticket, None, Some(false));
            format!("Activating ticket {ticket}")
        }
        Modification::InjectOperation(spec) => {
            let (key, node, rc) = parse_operation_spec(spec)
                .ok_or_else(|| ModifyError::MalformedInjection { spec: spec.clone() })?;
            require_node(cib, &node, now)?;
            let more = simulate::inject(cib, &key, &node, rc, now);
            let mut text = format!("Injecting {spec} into the configuration");
            for line in
                more.map_err(|error| ModifyError::Injection { spec: spec.clone(), error })?
            {
                text.push_str("\n  * ");
                text.push_str(&line);
            }
            text
        }
    })
}
