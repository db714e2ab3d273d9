//! Fail counts, and the clearing of failures that have expired or belong to an old definition.

use rota_cib::Text;
use rota_cib::options::FailurePolicy;
use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_cib::value::lenient_integer;
use rota_types::OpKind;
use rustc_hash::FxHashMap;

use super::on_fail::on_fail;
use super::summary::{OnFail, status, target_rc};
use crate::model::{FailCount, HistoryCleanup, NodeIdx, OpConf, ResourceIdx, Rsc, WorkingSet};

/// Fail counts of one node.
pub(super) struct FailCounts {
    /// The fail counts by the resource name in the attribute, which may include an instance number.
    by_name: FxHashMap<Text, FailCount>,
    /// The fail counts by resource name without the instance number, summed over all instances.
    by_base_name: FxHashMap<Text, FailCount>,
}

impl FailCounts {
    pub(super) fn from_attributes(attributes: &FxHashMap<Text, Text>) -> Self {
        let mut by_name: FxHashMap<Text, FailCount> = FxHashMap::default();
        for (name, value) in attributes {
            if let Some(rest) = name.strip_prefix("fail-count-") {
                let entry = by_name.entry(resource_id_in_attribute(rest)).or_default();
                let more = crate::score::parse(value).unwrap_or(0);
                entry.count = crate::score::sum(entry.count, more);
                entry.includes_promotion |= more > 0 && rest.ends_with("#promote_0");
            } else if let Some(rest) = name.strip_prefix("last-failure-") {
                let entry = by_name.entry(resource_id_in_attribute(rest)).or_default();
                entry.last_failure = entry.last_failure.max(lenient_integer(value).unwrap_or(0));
            }
        }
        let mut by_base_name: FxHashMap<Text, FailCount> = FxHashMap::default();
        for (name, count) in &by_name {
            let entry = by_base_name.entry(strip_instance_number(name).into()).or_default();
            entry.count = crate::score::sum(entry.count, count.count);
            entry.last_failure = entry.last_failure.max(count.last_failure);
            entry.includes_promotion |= count.includes_promotion;
        }
        Self { by_name, by_base_name }
    }

    /// A resource's fail count. Anonymous instances share one, regardless of instance number.
    pub(super) fn for_resource(&self, rsc: &Rsc, history_id: &Text) -> Option<FailCount> {
        if rsc.anonymous {
            return self.by_base_name.get(&rsc.conf_id).copied();
        }
        self.by_name.get(&rsc.id).or_else(|| self.by_name.get(history_id)).copied()
    }
}

/// Removes a clone instance suffix such as `:1` from a resource name.
fn strip_instance_number(name: &str) -> &str {
    match name.rsplit_once(':') {
        Some((base, n)) if !n.is_empty() && n.bytes().all(|b| b.is_ascii_digit()) => base,
        _ => name,
    }
}

pub(super) fn resource_id_in_attribute(rest: &str) -> Text {
    rest.split('#').next().unwrap_or(rest).into()
}

/// Whether a record is a failure older than `failure-timeout`. Also schedules the clearing of an expired fail count.
///
/// A probe that determined the resource's state is not a failure, so its record never expires.
pub(super) fn failure_expired(
    world: &mut WorkingSet<'_>,
    nid: NodeIdx,
    rid: ResourceIdx,
    op: &OperationRecord,
    result: i32,
    rc: i32,
) -> bool {
    let timeout = world.rscs[rid].failure_timeout_s();
    let count = world.rscs[rid].fail_counts.iter().find(|(n, _)| *n == nid).map(|(_, c)| *c);
    let mut expired = false;
    if timeout > 0 {
        let changed = op.last_rc_change.unwrap_or(0);
        expired = changed.saturating_add(timeout) <= world.now;
        // A fail count, and any ban that it causes, expires only with its latest failure.
        let last = match count.filter(|c| c.count > 0) {
            Some(count) if count.last_failure > 0 => Some(count.last_failure.max(changed)),
            Some(_) => None,
            None => (result != status::DONE).then_some(changed),
        };
        if let Some(last) = last {
            world.resolver.recheck_at(last.saturating_add(timeout));
        }
        if expired && let Some(count) = count.filter(|c| c.count > 0) {
            // A fail count without a `last-failure` time never expires.
            if count.last_failure > 0
                && count.last_failure.max(changed).saturating_add(timeout) <= world.now
            {
                clear_fail_count(world, rid, nid, "it expired");
            } else {
                expired = false;
            }
        }
    }
    let known_start = op.kind() == OpKind::Monitor || op.kind() == OpKind::Start;
    if op.id.contains("_last_failure_")
        && known_start
        && op.digest.is_some()
        && definition_changed(world, nid, rid, op)
    {
        clear_fail_count(world, rid, nid, "resource parameters have changed");
    }
    let is_conclusive_probe =
        op.interval_ms == 0 && op.kind() == OpKind::Monitor && matches!(rc, 0 | 7 | 8 | 9);
    // With `reconnect_interval`, a connection failure does not expire until the remote node is fenced.
    let waits = world.rscs[rid].reconnect_interval_s > 0
        && op.kind() == OpKind::Monitor
        && op.interval_ms > 0
        && world.rscs[rid].remote_node.is_some_and(|n| !world.nodes[n].remote_was_fenced);
    expired && result != status::DONE && !is_conclusive_probe && !waits
}

/// Records an unexpired promotion failure from the fail count. The history keeps only the last failure, which is often
/// the following demote, and relying on it would retry the same node forever.
pub(super) fn record_failed_promotion(world: &mut WorkingSet<'_>, nid: NodeIdx, rid: ResourceIdx) {
    let rsc = &world.rscs[rid];
    if rsc
        .fail_counts
        .iter()
        .any(|(n, count)| *n == nid && count.count > 0 && count.includes_promotion)
    {
        let id = rsc.conf_id.clone();
        world.failed_promotions.insert((id, nid));
    }
}

/// Schedules the clearing of a fail count and treats it as zero.
pub(super) fn clear_fail_count(
    world: &mut WorkingSet<'_>,
    rid: ResourceIdx,
    nid: NodeIdx,
    reason: &'static str,
) {
    let known = world.cleanups.iter().any(|cleanup| cleanup.clears_failures_of(rid, nid));
    for (_, count) in world.rscs[rid].fail_counts.iter_mut().filter(|(n, _)| *n == nid) {
        count.count = 0;
    }
    if !known {
        world.cleanups.push(HistoryCleanup::ClearFailures { rid, nid, reason });
    }
}

/// Whether an operation with `on-fail=block` has failed. No failure of the resource then expires until a cleanup
/// ("Failure Response" in Pacemaker Explained).
pub(super) fn has_blocking_failure(
    world: &WorkingSet<'_>,
    rid: ResourceIdx,
    history: &ResourceHistory,
) -> bool {
    let Some(conf) = world.conf(rid) else { return false };
    let blocks = |op: &&OpConf<'_>| {
        world.failure_policy(rid, &op.name, op.interval_ms) == Some(FailurePolicy::Block)
    };
    conf.ops.iter().filter(blocks).any(|op| {
        history.operations.iter().any(|o| {
            o.operation == op.name
                && o.interval_ms == op.interval_ms
                && o.op_status != status::PENDING
                && target_rc(o).is_some_and(|wanted| wanted != o.rc)
        })
    })
}

/// Whether a failure must not expire because its recovery is incomplete. Fencing may take longer than
/// `failure-timeout`, and only a failed `migrate_to` names the target that needs a stop.
pub(super) fn is_recovery_pending(
    world: &WorkingSet<'_>,
    nid: NodeIdx,
    rid: ResourceIdx,
    history: &ResourceHistory,
) -> bool {
    let once = history.operations.iter().filter(|op| op.interval_ms == 0);
    let last_step = once.map(|op| op.call_id).max().unwrap_or_default();
    let is_managed = world.rscs[rid].is_managed() && !world.nodes[nid].maintenance;
    let mut open = history
        .operations
        .iter()
        .filter(|op| op.call_id >= last_step && op.op_status != status::PENDING && op.has_failed());
    open.any(|op| {
        op.kind() == OpKind::MigrateTo
            || is_managed && on_fail(world, nid, rid, op) == OnFail::Fence
    })
}

/// Reads the fail counts on nodes that have no history of the resource, and clears the fail counts of orphans.
pub(super) fn read_counts_without_history(world: &mut WorkingSet<'_>) {
    for nid in world.nodes.ids() {
        let counts = FailCounts::from_attributes(&world.nodes[nid].transient_attributes);
        let mut names: Vec<(Text, FailCount)> = counts.by_name.into_iter().collect();
        names.sort_by(|a, b| a.0.cmp(&b.0));
        for (name, count) in names {
            let Some(rid) = fail_count_owner(world, nid, &name) else { continue };
            if !world.rscs[rid].fail_counts.iter().any(|(n, _)| *n == nid) {
                world.rscs[rid].fail_counts.push((nid, count));
            }
            if world.rscs[rid].orphan && world.rscs[rid].parent.is_none() {
                clear_fail_count(world, rid, nid, "it is orphaned");
            }
        }
    }
}

/// The primitive that a fail count belongs to. In an anonymous clone, prefers the instance that already has a count on
/// the node.
fn fail_count_owner(world: &WorkingSet<'_>, nid: NodeIdx, name: &Text) -> Option<ResourceIdx> {
    if let Some(&rid) = world.rsc_by_id.get(name)
        && world.rscs[rid].is_primitive()
        && !world.rscs[rid].anonymous
    {
        return Some(rid);
    }
    let base = strip_instance_number(name);
    let clone = *world.clone_by_child_id.get(base)?;
    let mut leaves = world.leaves(clone).into_iter().filter(|&l| world.rscs[l].conf_id == base);
    if world.rscs[clone].unique {
        return None;
    }
    let first = leaves.next()?;
    let has = |l: &ResourceIdx| world.rscs[*l].fail_counts.iter().any(|(n, _)| *n == nid);
    Some(if has(&first) { first } else { leaves.find(has).unwrap_or(first) })
}

/// Whether a recorded operation was run with other parameters than it would be now.
pub(super) fn definition_changed(
    world: &WorkingSet<'_>,
    nid: NodeIdx,
    rid: ResourceIdx,
    op: &OperationRecord,
) -> bool {
    if world.rscs[rid].orphan {
        return false;
    }
    if op.interval_ms > 0 && world.op_conf(rid, &op.operation, op.interval_ms).is_none() {
        return false;
    }
    let call = world.op_call(rid, Some(nid), &op.operation, op.interval_ms);
    if world.in_bundle(rid) && world.rscs[rid].remote_node.is_some() && call.host.is_none() {
        // The parameters depend on the container's node, which is not known yet.
        return false;
    }
    let digest = world.digest(call);
    op.digest.as_ref() != Some(&digest)
}
