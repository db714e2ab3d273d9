//! Builds the status report.

use std::collections::BTreeSet;

use rota_cib::Cib;
use rota_cib::constraint::Role;
use rota_fencing::{DeviceProof, FenceGoal, HistoryEntry, Outcome, Proof};
use rota_scheduler::services::{NotWanted, instances_and_services};
use rota_status::split_remedy;
use rota_types::{Incarnation, NodeId, NodeName, Text, WallTime};

use super::failure_detection::failure_detection;
use super::warning::Warning;
use super::{
    FailureReport, FencingReport, NodeCondition, NodeReport, ResourceReport, SchedulerContext,
    degraded, denials, disks, fencing_warnings, keys, masakari, quorum, remotes, replicas,
    watchdogs,
};
use crate::cib;
use crate::state::ClusterState;
use crate::status_snapshot::StatusSnapshot;
use rota_status::{ServiceReport, Status};

/// Builds the status from a snapshot of a node's state.
pub fn full_status(snapshot: &StatusSnapshot, local_node: &NodeName, now: WallTime) -> Status {
    StatusBuilder::new(snapshot, local_node, now).finish()
}

/// The part of [`full_status`] that does not evaluate the resources: no remote nodes, resources, failures or warnings. A
/// node that a failure has put in standby is shown as online.
pub fn membership_status(
    snapshot: &StatusSnapshot,
    local_node: &NodeName,
    now: WallTime,
) -> Status {
    let context = SchedulerContext::from_snapshot(snapshot);
    brief_report(snapshot, local_node, now, context, &BTreeSet::new())
}

fn brief_report(
    snapshot: &StatusSnapshot,
    local_node: &NodeName,
    now: WallTime,
    context: SchedulerContext,
    standby_after_failure: &BTreeSet<NodeName>,
) -> Status {
    let state = &snapshot.state;
    Status {
        dc: snapshot.leader.and_then(|id| state.name_of(id)).cloned(),
        quorum: snapshot.quorum,
        fencing: rota_scheduler::is_fencing_enabled(&state.cib, now, &snapshot.zone),
        term: snapshot.term.0,
        view: state.view.id.0,
        nodes: node_reports(snapshot, standby_after_failure),
        fencing_history: fencing_history(state),
        fencing_now: snapshot.pending.fencing.clone(),
        pending: snapshot.pending.descriptions(),
        keys: keys::keys_report(state),
        scheduler_context: context,
        rolling_job: state.rolling_job.clone(),
        failure_detection: Some(failure_detection(snapshot, now)),
        ..Status::empty(state.name.clone(), local_node.clone())
    }
}

/// The nodes that `on-fail=standby` has put in standby. That takes a second pass over all resources, which is skipped
/// unless an operation has failed.
fn standby_after_failure(
    cib: &Cib,
    now: WallTime,
    snapshot: &StatusSnapshot,
) -> BTreeSet<NodeName> {
    let histories = cib.status.nodes.iter().flat_map(|node| &node.history);
    let mut records = histories.flat_map(|history| &history.operations);
    if records.any(|record| record.id.ends_with("_last_failure_0")) {
        rota_scheduler::in_standby_by_failure(cib, now, &snapshot.zone)
    } else {
        BTreeSet::new()
    }
}

/// A status whose warnings are not rendered yet.
pub struct StatusBuilder {
    /// The status, with its `warnings` and `troubles` fields still empty.
    pub status: Status,
    warnings: Vec<Warning>,
}

impl StatusBuilder {
    /// Collects the status and its warnings from a snapshot of a node's state.
    pub fn new(snapshot: &StatusSnapshot, local_node: &NodeName, now: WallTime) -> Self {
        let state = &snapshot.state;
        let cib = &*snapshot.cib();
        let context = SchedulerContext::from_snapshot(snapshot);
        let options = context.clone().into_options(snapshot.zone.clone());
        let failed = standby_after_failure(cib, now, snapshot);
        let brief = brief_report(snapshot, local_node, now, context.clone(), &failed);
        let history = state.fencing.iter().enumerate();
        let exhausted =
            history.filter(|(_, it)| matches!(it.entry.outcome, Outcome::Exhausted { .. }));
        let unknown_nodes = remotes::unknown_nodes(state);
        let brief =
            Status { remotes: remotes::remote_reports(state, brief.fencing, &failed), ..brief };
        let (running, demands, services) =
            instances_and_services(cib, now, &options, &brief.absent_node_names());
        let unwanted = demands.iter().filter_map(|(id, it)| Some((id, it.not_wanted.as_ref()?)));
        let unwanted = unwanted.filter(|(_, why)| **why != NotWanted::Disabled);
        let is_all_stopped = unwanted.clone().any(|(_, why)| *why == NotWanted::StopAll);
        let status = Status {
            services: ServiceReport::list(&services),
            unwanted_resources: unwanted.map(|(id, _)| id.clone()).collect(),
            resources: running
                .into_iter()
                .map(|instance| resource_report(snapshot, &context, instance))
                .collect(),
            failures: failure_reports(cib),
            fencing_causes: state.fencing.causes().map(|it| it.cloned()).collect(),
            tie_breaker: super::votes::tie_breaker_report(snapshot),
            tickets: rota_status::TicketReport::list(cib, now, &snapshot.zone),
            unreported_fencings: state.unreported_fencings(),
            unknown_resources: rota_scheduler::unprobed_instances(
                cib,
                now,
                &options,
                &unknown_nodes,
            ),
            fencing_limited: state.fencing_costs.configured_resources(cib),
            failed_fencing_indices: exhausted.map(|(index, _)| index).collect(),
            ..brief
        };
        let mut warnings = collect_warnings(snapshot, cib, &status, &failed, now);
        warnings.extend(is_all_stopped.then_some(Warning::AllResourcesStopped));
        Self { warnings, status }
    }

    /// Removes the advice to run `rota cluster recover`, which causes a split brain if the other nodes are running.
    pub fn withdraw_recovery_advice(&mut self) {
        self.warnings.retain(|warning| !matches!(warning, Warning::LostWithoutQuorum { .. }));
    }

    /// The status with its warnings as text, and the conditions that they describe.
    pub fn finish(self) -> Status {
        let Self { mut status, warnings } = self;
        for warning in warnings {
            warning.record_in(&mut status);
            status.warnings.push(warning.to_string().into());
        }
        status.explain_services();
        status
    }
}

fn collect_warnings(
    snapshot: &StatusSnapshot,
    cib: &Cib,
    report: &Status,
    standby_after_failure: &BTreeSet<NodeName>,
    now: WallTime,
) -> Vec<Warning> {
    if let Some(wait) = &snapshot.import_wait {
        return vec![Warning::Importing(wait.clone())];
    }
    let state = &snapshot.state;
    let is_maintenance_mode = cib::is_maintenance_mode(&state.cib, now, &snapshot.zone);
    // Without a log this host knows nothing about the cluster.
    let mut warnings = if report.nodes.is_empty() {
        vec![disks::all_logs_lost_warning(snapshot).unwrap_or(Warning::NoRaftLog)]
    } else {
        quorum::warnings(snapshot, report, is_maintenance_mode)
    };
    // Unsupported settings stay in the configuration and are ignored.
    let ignored = rota_cib::validate::unsupported::unsupported_features(&state.cib.config);
    warnings.extend(ignored.into_iter().map(|finding| Warning::IgnoredSetting { finding }));
    warnings.extend(remotes::warnings(snapshot, &report.remotes, now));
    warnings.extend(masakari::warnings(state));
    warnings.extend(denials::warnings(state, now));

    let spoiling = rota_cib::validate::duplicate_findings(&state.cib.config);
    warnings.extend(spoiling.into_iter().map(|finding| Warning::ConfigurationError { finding }));
    warnings.extend(snapshot.pending.refused.clone().map(Warning::TransitionRejected));
    warnings.extend(is_maintenance_mode.then_some(Warning::MaintenanceMode));
    warnings.extend(super::rolling::warning(state, now));
    warnings.extend(shutdown_warnings(snapshot));
    warnings.extend(hidden_standby_warnings(state, &report.nodes));
    warnings.extend(
        standby_after_failure
            .iter()
            .map(|node| Warning::StandbyAfterFailure { node: node.clone() }),
    );
    warnings.extend(fencing_warnings::fenced_but_alive_warnings(snapshot));
    warnings.extend(fencing_warnings::cloned_host_warnings(snapshot));
    warnings.extend(keys::stalled_rotation_warning(snapshot));
    warnings.extend(keys::missing_rotation_warning(state, now));
    warnings.extend(disks::warnings(snapshot));
    warnings.extend(replicas::warnings(snapshot));
    warnings.extend(fencing_warnings::missing_device_warning(snapshot, report.fencing, now));
    warnings.extend(watchdogs::warnings(snapshot, now));
    warnings.extend(fencing_warnings::misconfiguration_warnings(snapshot, now));
    warnings.extend(degraded::degraded_warnings(cib, &report.resources));
    warnings.extend(degraded::observer_warnings(snapshot, now));
    warnings.extend(degraded::disabled_monitors_warning(cib, &report.resources));

    warnings.extend(degraded::alert_warnings(state));
    warnings.extend(left_running_warnings(state));
    warnings
}

fn left_running_warnings(state: &ClusterState) -> impl Iterator<Item = Warning> {
    state.resources_left_running().into_iter().map(|(node, left)| {
        let resources = left.iter().map(|one| one.id.clone()).collect();
        Warning::LeftRunning { node, resources }
    })
}

fn resource_report(
    snapshot: &StatusSnapshot,
    context: &SchedulerContext,
    instance: rota_scheduler::InstanceStatus,
) -> ResourceReport {
    let spared = super::scheduler_context::fencing_skipped_reason(context, &instance);
    let is_spared = spared.is_some();
    let left = context.left_running_reason(&instance.id).filter(|_| instance.nodes.is_empty());
    let reason = spared.or(left).or_else(|| snapshot.blocked_reasons.get(&instance.id).cloned());
    ResourceReport {
        blocked: instance.blocked || is_spared,
        why: if instance.role_is_open { Some(append_promotion_caveat(reason)) } else { reason },
        pending_state: instance.pending_state,
        id: instance.id,
        agent: instance.agent,
        parents: instance.parents,
        role: role_name(instance.role).into(),
        nodes: instance.nodes,
        failed: instance.failed,
        managed: instance.managed,
        disabled: instance.disabled,
    }
}

/// Adds the caveat that the instance may be promoted to `reason`, ahead of any suggested command.
fn append_promotion_caveat(reason: Option<Text>) -> Text {
    const DOUBT: &str =
        "this instance may be promoted, which blocks the promotion of another instance";
    let Some(reason) = reason else { return DOUBT.into() };
    let (reason, command) = split_remedy(&reason);
    let command = command.map(|command| format!(" -> {command}")).unwrap_or_default();
    format!("{}; {DOUBT}{command}", reason.trim_end()).into()
}

const fn role_name(role: Role) -> &'static str {
    match role {
        Role::Stopped => "Stopped",
        Role::Started => "Started",
        Role::Unpromoted => "Unpromoted",
        Role::Promoted => "Promoted",
    }
}

fn node_reports(
    snapshot: &StatusSnapshot,
    standby_after_failure: &BTreeSet<NodeName>,
) -> Vec<NodeReport> {
    let state = &snapshot.state;
    state
        .roster
        .values()
        .map(|member| NodeReport {
            id: member.id.0,
            name: member.name.clone(),
            state: node_condition(snapshot, member.id, &member.name, standby_after_failure),
            votes: snapshot.voters.contains(&member.id),
            incarnation: state
                .view
                .members
                .get(&member.id)
                .map(|incarnation| incarnation.to_string().into()),
            witness: state.is_witness(member.id),
            watchdog_s: state.watchdog_of(&member.name).map(|armed| armed.timeout_s),
        })
        .collect()
}

fn node_condition(
    snapshot: &StatusSnapshot,
    id: NodeId,
    name: &NodeName,
    standby_after_failure: &BTreeSet<NodeName>,
) -> NodeCondition {
    let state = &snapshot.state;
    // A lost witness needs no fencing.
    let is_harmless = state.is_idle_witness(id);
    let lost = if is_harmless { NodeCondition::Offline } else { NodeCondition::Unclean };
    if state.is_lost(id) && !is_harmless {
        return lost;
    }
    let reachable = snapshot.reachability.rows.get(&id).map(|row| row.incarnation);
    match (state.view.members.get(&id), reachable) {
        (None, None) => return NodeCondition::Offline,
        (None, Some(_)) => return NodeCondition::Pending,
        // This incarnation has not joined yet. That includes the local node just after boot, whatever its old log says.
        // A restarted daemon that waits for its only peer cannot join, but serves.
        (Some(member), Some(now))
            if *member != now && !(snapshot.is_in_fence_race && member.boot == now.boot) =>
        {
            return NodeCondition::Pending;
        }
        (Some(_), None) if snapshot.departed.contains(&id) => return NodeCondition::Offline,
        // An unreachable node is shown as lost, even if no quorum has recorded that.
        (Some(_), None) => return lost,
        (Some(_), Some(_)) => {}
    }
    if is_attribute_true(state, name, "maintenance") {
        NodeCondition::Maintenance
    } else if is_attribute_true(state, name, "standby") || standby_after_failure.contains(name) {
        NodeCondition::Standby
    } else {
        NodeCondition::Online
    }
}

fn is_attribute_true(state: &ClusterState, node: &NodeName, attribute: &str) -> bool {
    cib::node_attribute(&state.cib, node, attribute)
        .is_some_and(|value| rota_cib::value::parse_bool(&value) == Some(true))
}

/// Warnings for nodes in maintenance that are also in standby: ending the maintenance moves their resources away.
fn hidden_standby_warnings(state: &ClusterState, nodes: &[NodeReport]) -> Vec<Warning> {
    let hides = |node: &&NodeReport| {
        node.state == NodeCondition::Maintenance
            && !node.witness
            && is_attribute_true(state, &node.name, "standby")
    };
    let warning =
        |NodeReport { name, .. }: &NodeReport| Warning::StandbyInMaintenance { node: name.clone() };
    nodes.iter().filter(hides).map(warning).collect()
}

/// Warnings for nodes with a pending shutdown, which leave as soon as nothing blocks them.
fn shutdown_warnings(snapshot: &StatusSnapshot) -> impl Iterator<Item = Warning> {
    let state = &snapshot.state;
    // A shutdown request does not apply to a later incarnation of the node.
    let is_current = |(id, incarnation): &(&NodeId, &Incarnation)| {
        snapshot.reachability.rows.get(id).is_none_or(|row| row.incarnation == **incarnation)
    };
    let shutting_down = state.view.members.iter().filter(is_current).map(|(id, _)| id);
    let shutting_down = shutting_down.filter(|id| {
        cib::has_shutdown_request(&state.cib, **id) && !snapshot.departed.contains(id)
    });
    shutting_down
        .filter_map(|id| state.name_of(*id))
        .map(|name| Warning::ShuttingDown { node: name.clone() })
}

fn failure_reports(cib: &Cib) -> Vec<FailureReport> {
    let mut failures = Vec::new();
    for state in &cib.status.nodes {
        for history in &state.history {
            // The `last_failure` record may hold a non-failure, such as a probe that found the resource running.
            let failed = history.operations.iter().filter(|op| {
                op.id.ends_with("_last_failure_0")
                    && op.has_failed()
                    && !op.is_agent_not_installed()
            });
            for op in failed {
                failures.push(FailureReport {
                    resource: history.id.clone(),
                    key: op.key.clone().unwrap_or_default(),
                    node: state.uname.as_str().into(),
                    rc: op.rc,
                    reason: op.exit_reason.clone().unwrap_or_default(),
                    at: WallTime(op.last_rc_change.unwrap_or_default()),
                });
            }
        }
    }
    failures
}

fn fencing_history(state: &ClusterState) -> Vec<FencingReport> {
    state
        .fencing
        .iter()
        .zip(state.fencing.causes())
        .enumerate()
        .map(|(index, (recorded, cause))| {
            let mut outcome: Text = match &recorded.entry.outcome {
                Outcome::Proven(proof) => {
                    format!("fenced: {}", state.describe_fencing_proof(proof)).into()
                }
                Outcome::TurnedOn => "powered on again".into(),
                Outcome::OnFailed { why } => format!("power-on failed: {why}").into(),
                Outcome::Exhausted { why } => format!("all fence devices failed: {why}").into(),
                Outcome::Withdrawn => state.describe_withdrawal(&recorded.entry, index).into(),
            };
            if let (Some(cause), Outcome::Proven(_) | Outcome::Exhausted { .. }) =
                (cause, &recorded.entry.outcome)
            {
                outcome = format!("{outcome} (cause: {cause})").into();
            }
            FencingReport {
                target: recorded.entry.target.clone(),
                action: match recorded.entry.goal {
                    FenceGoal::Off => "off",
                    FenceGoal::Reboot => "reboot",
                    FenceGoal::On => "on",
                }
                .into(),
                at: recorded.at,
                outcome,
                proven: matches!(recorded.entry.outcome, Outcome::Proven(_)),
            }
        })
        .collect()
}

impl ClusterState {
    /// Describes the end of a job without a result of its own, after the first `earlier` entries of the history.
    pub fn describe_withdrawal(&self, job: &HistoryEntry, earlier: usize) -> &'static str {
        let is_fenced = self.fencing.iter().take(earlier).any(|it| {
            matches!(it.entry.outcome, Outcome::Proven(_))
                && (&it.entry.target, it.entry.incarnation) == (&job.target, job.incarnation)
        });
        match is_fenced && job.incarnation.is_some() && job.goal != FenceGoal::On {
            true => "already fenced; no further attempt is needed",
            false => "cancelled",
        }
    }

    /// Describes a fencing confirmation, with node names instead of IDs.
    pub fn describe_fencing_proof(&self, proof: &Proof) -> String {
        let Proof::PoweredOff { devices } = proof else { return proof.to_string() };
        let descriptions = devices.iter().map(|DeviceProof { device, agent, executor, how }| {
            let by = self.name_of(*executor);
            let by = by.map_or_else(|| format!("node {executor}"), ToString::to_string);
            format!("{device} ({agent}) by {by}: {how}")
        });
        descriptions.collect::<Vec<_>>().join("; ")
    }
}
