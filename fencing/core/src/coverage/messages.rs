//! Messages about fencing coverage.

use std::collections::BTreeMap;

use rota_types::{NodeName, Text};

use super::{CheckFailure, NodeCoverage};

/// A one-sentence summary for these nodes. `peer_count` is the number of nodes other than a target.
pub(super) fn summarize_coverage(
    nodes: &str,
    coverages: &[NodeCoverage],
    peer_count: usize,
) -> Text {
    if coverages.is_empty() {
        return "nothing to check: the target is offline, or is a witness and needs no device"
            .into();
    }
    if peer_count == 0 {
        return "no other node is online to perform fencing".into();
    }
    let named = |wanted: fn(&NodeCoverage) -> bool| -> Vec<&str> {
        coverages
            .iter()
            .filter(|coverage| wanted(coverage))
            .map(|coverage| coverage.target.as_str())
            .collect()
    };
    let unknown = named(|coverage| !coverage.is_fenceable() && !coverage.untested_from.is_empty());
    let uncovered = named(|coverage| !coverage.is_fenceable() && coverage.untested_from.is_empty());
    let least = coverages.iter().map(|coverage| coverage.by.len().max(1)).min().unwrap_or_default();
    match (uncovered.as_slice(), unknown.as_slice()) {
        ([], []) if least == 1 => format!("{nodes} can be fenced by one other node").into(),
        ([], []) => format!("{nodes} can be fenced by {least} others").into(),
        ([], unknown) => {
            format!("not tested yet for {}: run 'rota stonith check'", unknown.join(", ")).into()
        }
        (uncovered, _) => format!("{} could not be fenced now", uncovered.join(", ")).into(),
    }
}

/// The problem with one node's coverage and its remedy, if any.
pub(super) fn describe_problem(coverage: &NodeCoverage, peer_count: usize) -> Option<Text> {
    let (target, config_errors) = (&coverage.target, coverage.config_errors.join("; "));
    match describe_check_problem(coverage, peer_count) {
        found if config_errors.is_empty() => found,
        _ if coverage.devices.is_empty() => Some(
            format!("{target} could not be fenced: {config_errors} ('rota stonith config')").into(),
        ),
        Some(found) => Some(format!("{config_errors}; {found}").into()),
        None => Some(format!("{config_errors} ('rota stonith config')").into()),
    }
}

fn describe_check_problem(coverage: &NodeCoverage, peer_count: usize) -> Option<Text> {
    let NodeCoverage { target, devices, by, untested_from, .. } = coverage;
    if peer_count == 0 {
        return None;
    }
    if devices.is_empty() {
        return Some(
            format!(
                "no fence device is configured for {target}: create one with pcmk_host_list={target}, or add \
                 {target} to the list of a device that controls it"
            )
            .into(),
        );
    }
    if !coverage.is_fenceable() {
        if !untested_from.is_empty() {
            return None;
        }
        let why = match describe_failures(&coverage.failures) {
            none if none.is_empty() => "no other node may use its fence devices".to_owned(),
            why => why,
        };
        return Some(
            format!(
                "{target} could not be fenced now: {why}. If it were lost, recovery would need manual confirmation. \
                 After fixing this, run: rota stonith check {target}"
            )
            .into(),
        );
    }
    match by.as_slice() {
        [only] if peer_count > 1 && untested_from.is_empty() && !coverage.failures.is_empty() => Some(
            format!(
                "only {only} could fence {target} now: {}. After fixing this, run: rota stonith check {target}",
                describe_failures(&coverage.failures)
            )
            .into(),
        ),
        _ => None,
    }
}

/// Formats failures, grouping the nodes that got the same reply from a device.
pub(super) fn describe_failures(failures: &[CheckFailure]) -> String {
    let mut groups: BTreeMap<(&str, &str), Vec<&NodeName>> = BTreeMap::new();
    for CheckFailure { node, device, why } in failures {
        groups.entry((&device.0, why)).or_default().push(node);
    }
    let groups = groups.iter().map(|((device, why), nodes)| {
        let nodes: Vec<&str> = nodes.iter().map(|node| node.as_str()).collect();
        format!("{device} from {}: {why}", nodes.join(", "))
    });
    groups.collect::<Vec<_>>().join("; ")
}
