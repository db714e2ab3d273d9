//! Which instance may be promoted, also when nobody can say it any more.
//!
//! One that is taken for a mere replica, and is none, has another one promoted beside it.

use rota_cib::change::{Change, RecordedOperation};
use rota_cib::resource::Resource;
use rota_cib::status::{self, OperationRecord, RecordFlag, ResourceHistory};
pub use rota_cib::status::{last_role, may_be_promoted};
use rota_cib::{Cib, Config};
use rota_ids::{NodeId, Text, strip_instance_suffix};

use crate::protocol::entry::OperationResult;

use super::{node_uuid, promoted_max};

/// The exit code of a monitor that finds a promoted instance (OCF resource agent API 1.1).
const PROMOTED: i32 = 8;

/// The action by which a resource takes up parameters while it runs (OCF resource agent API 1.1).
pub(super) const RELOAD: &str = "reload-agent";

/// Whether an instance, as a history names it, is none that the configuration has for its resource: there are fewer
/// now, or they have begun or ceased to be told apart.
pub fn is_surplus(config: &Config, id: &str) -> bool {
    let number = id.rsplit_once(':').and_then(|(_, number)| number.parse::<usize>().ok());
    match config.top_level_resource(strip_instance_suffix(id)) {
        Some(Resource::Clone(clone)) if config.is_clone_flag_set(clone, "globally-unique") => {
            let said =
                config.clone_meta_sets(clone).filter_map(|set| set.get("clone-max")?.parse().ok());
            let most = said.min().unwrap_or(config.nodes.len());
            number.is_none_or(|number| number >= most)
        }
        Some(_) => number.is_some(),
        None => false,
    }
}

/// A history that says nothing but that an instance was found running, in the role that this one gives it.
pub fn found_in_its_role(config: &Config, history: ResourceHistory) -> ResourceHistory {
    let rc = if may_be_promoted(config, &history) { PROMOTED } else { 0 };
    let mut found = super::what_if::found(config, history);
    found.operations.iter_mut().for_each(|record| record.rc = rc);
    found
}

/// What a monitor would find of a resource that runs where nobody knows in which role: then it counts as
/// promoted, and is demoted before it is stopped.
pub(super) fn found_at_worst(config: &Config, resource: &str) -> i32 {
    match config.top_level_resource(strip_instance_suffix(resource)) {
        Some(Resource::Clone(clone)) if config.is_promotable(clone) => PROMOTED,
        _ => 0,
    }
}

/// Whether a resource is an instance of a clone that promotes.
fn has_roles(config: &Config, resource: &str) -> bool {
    found_at_worst(config, resource) == PROMOTED
}

/// Before [`crate::protocol::level::PROMOTED_ROLE_RETENTION`]. A stop that failed takes the place of the promotion on record. The instance may
/// be what it was, and stay so where nobody is fenced for it: this keeps its role in its history.
pub fn keep_its_role(cib: &Cib, node: NodeId, result: &OperationResult) -> Option<Change> {
    if result.record.operation != "stop" || !result.is_unexpected() {
        return None;
    }
    let id = node_uuid(node);
    let state = cib.status.nodes.iter().find(|state| state.id == id)?;
    let history = state.history.iter().find(|history| history.id == result.resource)?;
    let (last, is_promoted) = last_role(history)?;
    is_promoted.then(|| found_promoted(id, history, last))
}

/// Puts on record that an instance was found promoted, at the time and with the parameters of `last`.
pub(super) fn found_promoted(
    node: Text,
    history: &ResourceHistory,
    last: &OperationRecord,
) -> Change {
    let key = status::operation_key(&history.id, "monitor", 0);
    let found = OperationRecord {
        key: Some(key),
        operation: "monitor".into(),
        interval_ms: 0,
        rc: PROMOTED,
        op_status: status::DONE,
        transition_key: None,
        transition_magic: None,
        exit_reason: None,
        ..last.clone()
    };
    let resource = ResourceHistory { operations: Vec::new(), ..history.clone() };
    Change::RecordOperation(Box::new(RecordedOperation { node, resource, record: found }))
}

/// Whether a record says that nobody knows the role.
pub(super) fn is_doubt(op: &OperationRecord) -> bool {
    op.is_probe() && op.has_failed() || op.is_marked(RecordFlag::Doubted)
}

/// Before [`crate::protocol::level::PROMOTED_ROLE_RETENTION`]. A stop that failed takes the place of a probe that failed, too, and would pass
/// for that of a replica. (After a cleanup another one was promoted beside a primary whose agent failed at everything.)
pub fn keep_the_doubt(cib: &Cib, node: NodeId, changes: &mut [Change]) {
    for change in changes {
        let Change::RecordOperation(recorded) = change else { continue };
        if recorded.record.operation != "stop" || !recorded.record.has_failed() {
            continue;
        }
        let id = &recorded.resource.id;
        let states = cib.status.nodes.iter().filter(|state| state.id == recorded.node);
        let is_unknown = states.flat_map(|state| &state.history).any(|one| {
            one.id == *id && last_role(one).is_none() && one.operations.iter().any(is_doubt)
        });
        if is_unknown && has_roles(&cib.config, id) && !has_successor(cib, node, id) {
            recorded.record.mark(RecordFlag::Doubted);
        }
    }
}

/// Whether as many other instances are promoted as there may be: then there is nobody to be kept from it. (A primary
/// had died with its host, and could be neither demoted nor stopped when that came back. The one that had taken over
/// was demoted for it.)
pub fn has_successor(cib: &Cib, node: NodeId, resource: &str) -> bool {
    let Some(Resource::Clone(clone)) =
        cib.config.top_level_resource(strip_instance_suffix(resource))
    else {
        return false;
    };
    let id = node_uuid(node);
    let serves = |history: &ResourceHistory| {
        strip_instance_suffix(&history.id) == strip_instance_suffix(resource)
            && last_role(history).is_some_and(|(last, promoted)| promoted && !last.has_failed())
    };
    let others = cib.status.nodes.iter().filter(|state| state.id != id);
    let promoted = others.filter(|state| state.history.iter().any(serves)).count();
    promoted >= promoted_max(&cib.config, clone)
}

/// Whether a promotion on record stands for a reload ([`keep_through_reload`]).
pub(super) fn is_reload(record: &OperationRecord) -> bool {
    let key = record.key.as_deref().unwrap_or_default();
    key.strip_suffix("_0").is_some_and(|key| key.ends_with(RELOAD))
}

/// Whoever has reloaded is what it was ([`keep_through_reload`]).
pub fn keep_promoted(cib: &Cib, changes: &mut [Change]) {
    for change in changes {
        let Change::RecordOperation(recorded) = change else { continue };
        let states = cib.status.nodes.iter().filter(|state| state.id == recorded.node);
        let mut known = states.flat_map(|state| &state.history);
        if let Some(history) = known.find(|history| history.id == recorded.resource.id) {
            keep_through_reload(history, &mut recorded.record);
        }
    }
}

/// A reload is recorded as the start that it stands for. What was promoted before it still is, and its record
/// says so. (Another instance was promoted beside one that had just reloaded.)
pub(super) fn keep_through_reload(history: &ResourceHistory, record: &mut OperationRecord) {
    let has_reloaded = record.operation == "start" && !record.has_failed();
    if has_reloaded && last_role(history).is_some_and(|(_, is_promoted)| is_promoted) {
        record.operation = "promote".into();
        // Its key still says what was done: it was not promoted a moment ago.
        record.key = Some(status::operation_key(&history.id, RELOAD, 0));
    }
}

/// A demotion takes the place of the promotion on record, which may be all that says that a failure was got over.
/// (An instance that had been well for long was recovered once more, and its node fenced for it.)
pub fn keep_recovered(cib: &Cib, changes: &mut [Change]) {
    for change in changes {
        let Change::RecordOperation(recorded) = change else { continue };
        let is_demoted = recorded.record.operation == "demote" && !recorded.record.has_failed();
        let states = cib.status.nodes.iter().filter(|state| state.id == recorded.node);
        let mut known = states.flat_map(|state| &state.history);
        if is_demoted && known.any(|one| one.id == recorded.resource.id && has_recovered(one)) {
            recorded.record.mark(RecordFlag::Recovered);
        }
    }
}

/// Whether it has failed, and has been brought up well since.
fn has_recovered(history: &ResourceHistory) -> bool {
    let (failed, well): (Vec<_>, Vec<_>) =
        history.operations.iter().partition(|op| op.has_failed());
    let Some(failure) = failed.iter().map(|op| op.call_id).max() else { return false };
    let ends_it = |op: &OperationRecord| {
        matches!(op.operation.as_str(), "start" | "promote") || op.is_marked(RecordFlag::Recovered)
    };
    well.into_iter().any(|op| op.call_id > failure && ends_it(op))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The monitor of a primary said "not running" once and "promoted" ever after. When it ended, in maintenance,
    /// it took the good record along.
    #[test]
    fn a_primary_whose_failure_is_over_may_be_promoted() {
        for (mark, expected) in [("", false), ("rota-over='true'", true)] {
            let xml = format!(
                "<cib validate-with='pacemaker-3.9'><configuration><crm_config/><nodes/><resources/>
                </configuration><status><node_state id='1' uname='n1'><lrm><lrm_resources>
                <lrm_resource id='db' class='ocf' provider='pacemaker' type='Stateful'>
                <lrm_rsc_op id='db_last_failure_0' operation='monitor' interval='1000' call-id='5' {mark}
                transition-key='1:1:8:x' rc-code='7' op-status='0'/>
                </lrm_resource></lrm_resources></lrm></node_state></status></cib>"
            );
            let cib = rota_cib::xml::read(xml.as_bytes()).unwrap();
            assert_eq!(
                may_be_promoted(&cib.config, &cib.status.nodes[0].history[0]),
                expected,
                "{mark}"
            );
        }
    }
}
