//! Migrations that did not end well: both ends may have the resource, and one history alone does not say so.

use rota_cib::Cib;
use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_ids::{NodeName, Text};

use super::what_if::{found, last_once};
use crate::state::Migration;

/// Resources that a node has sent away without a word of their arrival, and those that were sent to it and whose
/// migration `is_open`; each as if it had been found there.
pub fn half_migrated(
    cib: &Cib,
    node: &NodeName,
    is_open: impl Fn(&Text) -> bool,
) -> Vec<ResourceHistory> {
    let has_arrived = |resource: &Text, target: &Text| {
        let there = cib.status.nodes.iter().filter(|state| state.uname == *target);
        let known = there.flat_map(|state| &state.history).filter(|one| one.id == *resource);
        let mut steps = known.filter_map(|one| last_once(&one.operations));
        steps.any(|last| last.operation == "migrate_from" && !last.has_failed())
    };
    let mut all = Vec::new();
    for state in &cib.status.nodes {
        for history in &state.history {
            let sent = last_once(&history.operations).filter(|op| op.operation == "migrate_to");
            let Some(target) = sent.and_then(|op| op.migrate_target.as_ref()) else { continue };
            let is_source = state.uname == node.0 && !has_arrived(&history.id, target);
            if is_source || *target == node.0 && is_open(&history.id) {
                all.push(found(&cib.config, history.clone()));
            }
        }
    }
    all
}

/// A resource as if it had been found running; none if no node knows of it.
pub fn as_found(cib: &Cib, resource: &Text) -> Option<ResourceHistory> {
    let mut histories = cib.status.nodes.iter().flat_map(|state| &state.history);
    histories.find(|one| one.id == *resource).map(|known| found(&cib.config, known.clone()))
}

/// The same of what is about to be sent, with the parameters that it runs by.
pub fn as_sent(cib: &Cib, next: &Migration) -> Option<ResourceHistory> {
    let mut sent = as_found(cib, &next.resource)?;
    let here = cib.status.nodes.iter().filter(|state| state.uname == next.source.0);
    let mut known = here.flat_map(|state| &state.history).filter(|one| one.id == next.resource);
    if let Some(last) = known.find_map(|known| last_once(&known.operations)) {
        sent.operations.iter_mut().for_each(|found| take_parameters(found, last));
    }
    Some(sent)
}

/// Has a record say that its resource runs by the parameters of another record, if that one knows them.
pub fn take_parameters(record: &mut OperationRecord, from: &OperationRecord) {
    if from.digest.is_some() {
        record.digest.clone_from(&from.digest);
        record.restart_digest.clone_from(&from.restart_digest);
        record.force_restart.clone_from(&from.force_restart);
    }
}

/// Takes the record of an earlier arrival out of the target's history. Nothing in it says which migration it was of.
/// (The second one on the same way was held for complete and over, and the resource was started once more.)
pub fn forget_arrival(cib: &mut Cib, next: &Migration) {
    let there = cib.status.nodes.iter_mut().filter(|state| state.uname == next.target.0);
    for known in there.flat_map(|state| &mut state.history).filter(|one| one.id == next.resource) {
        let last = last_once(&known.operations).map(|last| last.call_id);
        known.operations.retain(|op| {
            op.operation != "migrate_from" || op.has_failed() || Some(op.call_id) == last
        });
    }
}
