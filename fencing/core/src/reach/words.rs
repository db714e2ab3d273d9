//! Messages about fencing coverage.

use std::collections::BTreeMap;

use rota_ids::{NodeName, Text};

use super::{Cover, Failure};

/// A one-sentence summary for these nodes. `others` is the number of nodes other than a target.
pub(super) fn verdict(nodes: &str, covers: &[Cover], others: usize) -> Text {
    if covers.is_empty() {
        return "nothing to check: the target is offline, or is a witness and needs no device"
            .into();
    }
    if others == 0 {
        return "no other node is online to perform fencing".into();
    }
    let named = |wanted: fn(&Cover) -> bool| -> Vec<&str> {
        covers.iter().filter(|cover| wanted(cover)).map(|cover| cover.target.as_str()).collect()
    };
    let unknown = named(|cover| !cover.is_good() && !cover.unasked.is_empty());
    let uncovered = named(|cover| !cover.is_good() && cover.unasked.is_empty());
    let least = covers.iter().map(|cover| cover.by.len().max(1)).min().unwrap_or_default();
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
pub(super) fn trouble(cover: &Cover, others: usize) -> Option<Text> {
    let (target, flaws) = (&cover.target, cover.flaws.join("; "));
    match found_in_trials(cover, others) {
        found if flaws.is_empty() => found,
        _ if cover.devices.is_empty() => {
            Some(format!("{target} could not be fenced: {flaws} ('rota stonith config')").into())
        }
        Some(found) => Some(format!("{flaws}; {found}").into()),
        None => Some(format!("{flaws} ('rota stonith config')").into()),
    }
}

fn found_in_trials(cover: &Cover, others: usize) -> Option<Text> {
    let Cover { target, devices, by, unasked, .. } = cover;
    if others == 0 {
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
    if !cover.is_good() {
        if !unasked.is_empty() {
            return None;
        }
        let why = match reasons(&cover.failures) {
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
        [only] if others > 1 && unasked.is_empty() && !cover.failures.is_empty() => Some(
            format!(
                "only {only} could fence {target} now: {}. After fixing this, run: rota stonith check {target}",
                reasons(&cover.failures)
            )
            .into(),
        ),
        _ => None,
    }
}

/// Formats failures, grouping the nodes that got the same reply from a device.
pub(super) fn reasons(failures: &[Failure]) -> String {
    let mut told: BTreeMap<(&str, &str), Vec<&NodeName>> = BTreeMap::new();
    for Failure { node, device, why } in failures {
        told.entry((&device.0, why)).or_default().push(node);
    }
    let told = told.iter().map(|((device, why), nodes)| {
        let nodes: Vec<&str> = nodes.iter().map(|node| node.as_str()).collect();
        format!("{device} from {}: {why}", nodes.join(", "))
    });
    told.collect::<Vec<_>>().join("; ")
}
