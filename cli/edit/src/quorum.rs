//! `rota quorum config | update`: Corosync's quorum options, which Rota keeps as cluster properties.

use rota_cib::node::NodeKind;
use rota_cib::options::{CLUSTER, find};
use rota_cib::value::parse_bool;
use rota_status::votes;
use rota_types::NodeName;

use super::command::CibCommand;
use super::nvsets::first_value;
use super::session::EditSession;
use super::{name_value, property};
use crate::error::UserError;

const AUTO_TIE_BREAKER: &str = "quorum-auto-tie-breaker";
const PREFERRED_NODES: &str = "quorum-auto-tie-breaker-node";
const WINDOW: &str = "quorum-last-man-standing-window";

/// Each option of `pcs quorum update`, and its property.
const OPTIONS: [(&str, &str); 4] = [
    ("auto_tie_breaker", AUTO_TIE_BREAKER),
    ("auto_tie_breaker_node", PREFERRED_NODES),
    ("last_man_standing", "quorum-last-man-standing"),
    ("last_man_standing_window", WINDOW),
];

/// The `rota quorum` commands that need only the CIB.
pub(super) const CIB_COMMANDS: &[CibCommand] = &[
    CibCommand::query(
        "quorum config",
        "",
        "Show the number of votes, the quorum options and the no-quorum policy",
        show_config,
    ),
    CibCommand::edit(
        "quorum update",
        "[auto_tie_breaker=0|1] [auto_tie_breaker_node=NODE,…] [last_man_standing=0|1] [last_man_standing_window=MS]",
        "Set how many nodes vote, and which; an empty value restores the default",
        update,
    ),
];

fn member_names<'a>(session: &'a EditSession<'_>) -> impl Iterator<Item = &'a str> + Clone {
    session
        .config
        .nodes
        .iter()
        .filter(|it| it.kind != Some(NodeKind::Remote))
        .map(|it| it.uname.as_str())
}

fn show_config(session: &mut EditSession<'_>, _: &[&str]) -> Result<(), UserError> {
    let value = |name: &str| {
        let default = find(CLUSTER, name).map(|known| known.default).unwrap_or_default();
        first_value(&session.config.properties, name).map_or(default, |set| set).to_owned()
    };
    let count = member_names(session).count();
    let is_odd = parse_bool(&value(AUTO_TIE_BREAKER)) != Some(false);
    let voters = if is_odd { votes::odd_voter_count(count) } else { votes::voter_count(count) };
    let mut lines = vec![format!(
        "Nodes: {count}; {voters} vote, and quorum needs {}",
        votes::majority(voters)
    )];
    if voters == 2 {
        lines.push(
            "One node continues alone after the other has left or is fenced, or by a tie-breaker"
                .to_owned(),
        );
    }
    lines.push(format!("Without quorum: no-quorum-policy={}", value("no-quorum-policy")));
    let is_set =
        |(_, name): &&(&str, &str)| first_value(&session.config.properties, name).is_some();
    lines.extend(
        OPTIONS.iter().filter(is_set).map(|(option, name)| format!("{option}: {}", value(name))),
    );
    lines.into_iter().for_each(|line| session.write_line(line));
    Ok(())
}

fn update(session: &mut EditSession<'_>, options: &[&str]) -> Result<(), UserError> {
    let mut properties = Vec::new();
    for (option, value) in name_value::parse_pairs(options)? {
        let Some((_, name)) = OPTIONS.iter().find(|(known, _)| *known == option) else {
            return Err(match option {
                "wait_for_all" => UserError::refused(
                    "wait_for_all is not supported",
                    "Two nodes always wait for each other. To make a larger cluster wait for slow hosts, run 'rota property set dc-deadtime=TIME'.",
                ),
                _ => UserError::refused(
                    format!("there is no quorum option '{option}'"),
                    format!("The options are {}.", OPTIONS.map(|it| it.0).join(", ")),
                ),
            });
        };
        let is_milliseconds = *name == WINDOW && value.parse::<u64>().is_ok();
        let value = if *name == PREFERRED_NODES && value == "lowest" { "" } else { value };
        properties.push(format!("{name}={value}{}", if is_milliseconds { "ms" } else { "" }));
    }
    property::set_properties(session, &properties.iter().map(String::as_str).collect::<Vec<_>>())
}

/// Whether `property set` needs the node list for these pairs.
pub(super) fn names_nodes(pairs: &[(&str, &str)]) -> bool {
    pairs.iter().any(|(name, _)| *name == PREFERRED_NODES)
}

/// Refuses preferred voters that are no cluster members, unless forced.
pub(super) fn check_preferred_nodes(
    session: &mut EditSession<'_>,
    pairs: &[(&str, &str)],
) -> Result<(), UserError> {
    let lists = pairs.iter().filter(|(name, _)| *name == PREFERRED_NODES);
    for node in lists.flat_map(|(_, list)| list.split([',', ' '])).filter(|it| !it.is_empty()) {
        if NodeName::resolve(node, member_names(session)).is_none() {
            let nodes = member_names(session).collect::<Vec<_>>().join(", ");
            session.fail_unless_forced(format!(
                "'{node}' is not a node that can vote; the nodes are {nodes}"
            ))?;
        }
    }
    Ok(())
}
