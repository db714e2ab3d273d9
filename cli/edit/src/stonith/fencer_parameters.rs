//! Validates the device parameters that the fencer reads, such as targets and timeouts.

use std::collections::BTreeSet;

use rota_cib::suggest::closest_match;
use rota_fencing::{Device, TIMEOUT, Targets};
use rota_types::NodeName;

use super::super::node::node_names;
use super::super::session::EditSession;
use crate::error::UserError;

/// Refuses invalid values, which would otherwise go unnoticed until a node is lost.
pub(in super::super) fn check_fencer_parameters(
    session: &mut EditSession<'_>,
    parameters: &[(&str, &str)],
) -> Result<(), UserError> {
    let is_fencer_parameter = |name: &str| name.starts_with("pcmk_") || name == TIMEOUT;
    for (name, value) in
        parameters.iter().filter(|(name, value)| is_fencer_parameter(name) && !value.is_empty())
    {
        let (device, findings) = Device::from_params("".into(), "", [(*name, *value)]);
        for finding in findings {
            session.fail_unless_forced(finding.to_string())?;
        }
        if let Targets::Static(hosts) = device.targets {
            check_hosts(session, name, hosts.keys())?;
        }
        if *name == "pcmk_delay_base" {
            check_hosts(session, name, device.delay.base_by_node.keys())?;
            check_unique_delays(session, value)?;
        }
    }
    Ok(())
}

/// Refuses several `pcmk_delay_base` entries for one node, because the fencer would use only one of them.
fn check_unique_delays(session: &mut EditSession<'_>, value: &str) -> Result<(), UserError> {
    let nodes = node_names(session);
    let mut seen = BTreeSet::new();
    let entries = value.split(|c: char| c == ';' || c.is_whitespace());
    for (host, _) in entries.filter_map(|entry| entry.split_once([':', '='])) {
        let node = NodeName::canonical(host, nodes.iter().map(String::as_str));
        if !seen.insert(node.clone()) {
            session
                .fail_unless_forced(format!("pcmk_delay_base: '{node}' has more than one delay"))?;
        }
    }
    Ok(())
}

fn check_hosts<'a>(
    session: &mut EditSession<'_>,
    parameter: &str,
    hosts: impl Iterator<Item = &'a NodeName>,
) -> Result<(), UserError> {
    let nodes = node_names(session);
    let unknown = hosts.filter(|host| {
        NodeName::resolve(host.as_str(), nodes.iter().map(String::as_str)).is_none()
    });
    for host in unknown.filter(|_| !nodes.is_empty()) {
        let suggestion = closest_match(host.as_str(), nodes.iter().map(String::as_str));
        match suggestion.filter(|_| !continues_numbering(host.as_str(), &nodes)) {
            Some(suggestion) => session.fail_unless_forced(format!(
                "{parameter}: '{host}' is not a node of this cluster (did you mean '{suggestion}'?)"
            ))?,
            // A node's device may be created before the node joins.
            None => session.add_message(format!(
                "warning: {parameter}: '{host}' is not a node of this cluster yet"
            )),
        }
    }
    Ok(())
}

/// How far the number in a new host name may exceed the highest existing one without suggesting a typo.
const MAX_NUMBER_GAP: u32 = 7;

/// Whether a name continues the numbering of existing nodes (`n4` after `n1` to `n3`) rather than being a typo.
fn continues_numbering(host: &str, nodes: &[String]) -> bool {
    // Splits a name into its stem and domain, and its trailing number.
    let parts = |name: &str| {
        let (label, domain) = name.split_once('.').unwrap_or((name, ""));
        let stem = label.trim_end_matches(|c: char| c.is_ascii_digit());
        let number = label[stem.len()..].parse::<u32>().ok();
        ([stem.to_owned(), domain.to_owned()], number)
    };
    let (series, number) = parts(host);
    let in_series = nodes.iter().map(|node| parts(node)).filter(|(other, _)| *other == series);
    let highest = in_series.filter_map(|(_, number)| number).max();
    number
        .zip(highest)
        .is_some_and(|(number, highest)| number <= highest.saturating_add(MAX_NUMBER_GAP))
}

#[cfg(test)]
mod tests {
    use super::continues_numbering;

    #[test]
    fn next_node_number_is_not_a_typo() {
        let nodes = ["n1", "n2", "n3", "db-9.example.org"].map(str::to_owned);
        for next in ["n4", "n10", "db-10.example.org"] {
            assert!(continues_numbering(next, &nodes), "{next}");
        }
        for typo in ["n33", "m1", "N1", "db-10", "dc-9.example.org", "n"] {
            assert!(!continues_numbering(typo, &nodes), "{typo}");
        }
    }
}
