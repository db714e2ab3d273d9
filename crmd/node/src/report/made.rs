//! Builds the status report.

use std::collections::BTreeSet;

use rota_cib::Cib;
use rota_cib::constraint::Role;
use rota_fencing::{DeviceProof, Outcome, Proof, Wish};
use rota_ids::{Incarnation, NodeId, NodeName, Text, WallTime};
use rota_status::{Conditions, split_remedy};

use super::warning::Warning;
use super::{
    DatagramReport, FailureReport, FencingReport, NodeCondition, NodeReport, ResourceReport,
    Restraint, StatusReport, ailing, disks, fences, keys, masakari, quorum, remotes, replicas,
    watchdogs,
};
use crate::cib;
use crate::sight::Sight;
use crate::state::ClusterState;

/// Builds the status report from a node's view.
pub fn status(sight: &Sight, via: &NodeName, now: WallTime) -> StatusReport {
    StatusDraft::new(sight, via, now).render().0
}

/// A status report whose warnings are not rendered yet.
pub struct StatusDraft {
    /// The report, without warnings and troubles.
    pub report: StatusReport,
    conditions: Conditions,
    warnings: Vec<Warning>,
}

impl StatusDraft {
    /// Collects the status from a node's view.
    pub fn new(sight: &Sight, via: &NodeName, now: WallTime) -> Self {
        let state = &sight.state;
        let cib = &*sight.cib();
        let restraint = Restraint::of(sight);
        let running = rota_policy::running_under(
            cib,
            now,
            &restraint.clone().into_options(sight.zone.clone()),
        );
        let failed = rota_policy::in_standby_by_failure(cib, now, &sight.zone);
        let fencing = rota_policy::fences(cib, now, &sight.zone);
        let report = StatusReport {
            cluster: state.name.clone(),
            via: via.clone(),
            dc: sight.leader.and_then(|id| state.name_of(id)).cloned(),
            quorum: sight.quorum,
            fencing,
            term: sight.term.0,
            view: state.view.id.0,
            nodes: nodes(sight, &failed),
            remotes: remotes::all(state, fencing, &failed),
            resources: running
                .into_iter()
                .map(|found| resource(sight, &restraint, found))
                .collect(),
            failures: failures(cib),
            fencing_history: fencing_history(state),
            fencing_now: sight.doings.fencing.clone(),
            pending: sight.doings.in_words(),
            warnings: Vec::new(),
            troubles: Vec::new(),
            links: Vec::new(),
            datagrams: DatagramReport::default(),
            keys: keys::report(state),
            restraint,
        };
        let mut conditions = Conditions::default();
        conditions.failed_fencing_indices = state
            .fencing
            .iter()
            .enumerate()
            .filter(|(_, recorded)| matches!(recorded.entry.outcome, Outcome::Exhausted { .. }))
            .map(|(index, _)| index)
            .collect();
        Self { warnings: collect_warnings(sight, cib, &report, &failed, now), report, conditions }
    }

    /// Removes the advice to run `rota cluster recover`, which causes a split brain if the other nodes are running.
    pub fn withdraw_recovery_advice(&mut self) {
        self.warnings.retain(|warning| !matches!(warning, Warning::LostWithoutQuorum { .. }));
    }

    /// The report with its warnings as text, and the conditions that they describe.
    pub fn render(self) -> (StatusReport, Conditions) {
        let Self { mut report, mut conditions, warnings } = self;
        for warning in warnings {
            warning.record_in(&mut conditions);
            report.warnings.push(warning.to_string().into());
        }
        (report, conditions)
    }
}

fn collect_warnings(
    sight: &Sight,
    cib: &Cib,
    report: &StatusReport,
    standby_after_failure: &BTreeSet<NodeName>,
    now: WallTime,
) -> Vec<Warning> {
    let state = &sight.state;
    let is_maintenance_mode = cib::is_maintenance_mode(&state.cib, now, &sight.zone);
    // Without a log this host knows nothing about the cluster.
    let mut warnings = if report.nodes.is_empty() {
        vec![disks::all_logs_lost(sight).unwrap_or(Warning::NoRaftLog)]
    } else {
        quorum::warnings(sight, report, is_maintenance_mode)
    };
    // Unsupported settings stay in the configuration and are ignored.
    let ignored = rota_cib::validate::closed::closed(&state.cib.config);
    warnings.extend(ignored.into_iter().map(|finding| Warning::IgnoredSetting { finding }));
    warnings.extend(remotes::warnings(state, &report.remotes));
    warnings.extend(masakari::unreported(state, &report.remotes));
    warnings.extend(remotes::not_finalized(state));
    let spoiling = rota_cib::validate::spoiling(&state.cib.config);
    warnings.extend(spoiling.into_iter().map(|finding| Warning::ConfigurationError { finding }));
    warnings.extend(sight.doings.refused.clone().map(Warning::TransitionRejected));
    warnings.extend(is_maintenance_mode.then_some(Warning::MaintenanceMode));
    warnings.extend(leaving(sight));
    warnings.extend(standby_behind_maintenance(state, &report.nodes));
    warnings.extend(
        standby_after_failure
            .iter()
            .map(|node| Warning::StandbyAfterFailure { node: node.clone() }),
    );
    warnings.extend(fences::off_and_heard(sight));
    warnings.extend(fences::copies(sight));
    warnings.extend(fences::still_wanted(state));
    warnings.extend(keys::stands_still(sight));
    warnings.extend(keys::stay_with(state, now));
    warnings.extend(disks::warnings(sight));
    warnings.extend(replicas::warnings(sight));
    warnings.extend(fences::unprotected(sight, report.fencing, now));
    warnings.extend(watchdogs::warnings(sight, now));
    warnings.extend(fences::mistaken(sight, now));
    warnings.extend(ailing::degraded(cib, &report.resources));
    warnings.extend(ailing::unwatched(cib, &report.resources));
    warnings.extend(ailing::alerts(state));
    warnings.extend(left_running(state));
    warnings
}

fn left_running(state: &ClusterState) -> impl Iterator<Item = Warning> {
    state.left_running().into_iter().map(|(node, left)| {
        let resources = left.iter().map(|one| one.id.clone()).collect();
        Warning::LeftRunning { node, resources }
    })
}

fn resource(sight: &Sight, restraint: &Restraint, found: rota_policy::Running) -> ResourceReport {
    let spared = super::restraint::spared_reason(restraint, &found);
    let is_spared = spared.is_some();
    let left = restraint.left_running(&found.id).filter(|_| found.nodes.is_empty());
    let why = spared.or(left).or_else(|| sight.stuck.get(&found.id).cloned());
    ResourceReport {
        blocked: found.blocked || is_spared,
        why: if found.role_is_open { Some(with_doubt(why)) } else { why },
        doing: found.doing,
        id: found.id,
        agent: found.agent,
        parents: found.parents,
        role: role(found.role).into(),
        nodes: found.nodes,
        failed: found.failed,
        managed: found.managed,
        disabled: found.disabled,
    }
}

/// Adds to a reason, before its command, that the instance may be promoted.
fn with_doubt(why: Option<Text>) -> Text {
    const DOUBT: &str =
        "this instance may be promoted, which blocks the promotion of another instance";
    let Some(why) = why else { return DOUBT.into() };
    let (reason, command) = split_remedy(&why);
    let command = command.map(|command| format!(" -> {command}")).unwrap_or_default();
    format!("{}; {DOUBT}{command}", reason.trim_end()).into()
}

const fn role(role: Role) -> &'static str {
    match role {
        Role::Stopped => "Stopped",
        Role::Started => "Started",
        Role::Unpromoted => "Unpromoted",
        Role::Promoted => "Promoted",
    }
}

fn nodes(sight: &Sight, failed: &BTreeSet<NodeName>) -> Vec<NodeReport> {
    let state = &sight.state;
    state
        .roster
        .values()
        .map(|member| NodeReport {
            id: member.id.0,
            name: member.name.clone(),
            state: condition(sight, member.id, &member.name, failed),
            votes: sight.voters.contains(&member.id),
            life: state.view.members.get(&member.id).map(|life| life.to_string().into()),
            witness: state.is_witness(member.id),
            watchdog_s: state.watchdog_of(&member.name).map(|armed| armed.timeout_s),
        })
        .collect()
}

fn condition(
    sight: &Sight,
    id: NodeId,
    name: &NodeName,
    failed: &BTreeSet<NodeName>,
) -> NodeCondition {
    let state = &sight.state;
    // A lost witness needs no fencing.
    let is_harmless = state.runs_nothing(id);
    let lost = if is_harmless { NodeCondition::Offline } else { NodeCondition::Unclean };
    if state.is_lost(id) && !is_harmless {
        return lost;
    }
    let heard = sight.hearing.rows.get(&id).map(|row| row.incarnation);
    match (state.view.members.get(&id), heard) {
        (None, None) => return NodeCondition::Offline,
        (None, Some(_)) => return NodeCondition::Pending,
        // This incarnation has not joined yet. That includes the local node just after boot, whatever its old log says.
        (Some(member), Some(now)) if *member != now => return NodeCondition::Pending,
        (Some(_), None) if sight.departed.contains(&id) => return NodeCondition::Offline,
        // An unreachable node is shown as lost, even if no quorum has recorded that.
        (Some(_), None) => return lost,
        (Some(_), Some(_)) => {}
    }
    if is_true(state, name, "maintenance") {
        NodeCondition::Maintenance
    } else if is_true(state, name, "standby") || failed.contains(name) {
        NodeCondition::Standby
    } else {
        NodeCondition::Online
    }
}

fn is_true(state: &ClusterState, node: &NodeName, attribute: &str) -> bool {
    cib::node_attribute(&state.cib, node, attribute)
        .is_some_and(|value| rota_cib::value::parse_bool(&value) == Some(true))
}

/// Warnings for a standby that maintenance hides: ending the maintenance would move all resources away.
fn standby_behind_maintenance(state: &ClusterState, nodes: &[NodeReport]) -> Vec<Warning> {
    let hides = |node: &&NodeReport| {
        node.state == NodeCondition::Maintenance
            && !node.witness
            && is_true(state, &node.name, "standby")
    };
    let said =
        |NodeReport { name, .. }: &NodeReport| Warning::StandbyInMaintenance { node: name.clone() };
    nodes.iter().filter(hides).map(said).collect()
}

/// Warnings for nodes with a pending shutdown, which leave as soon as nothing blocks them.
fn leaving(sight: &Sight) -> impl Iterator<Item = Warning> {
    let state = &sight.state;
    // The request does not apply to a later incarnation.
    let is_it = |(id, life): &(&NodeId, &Incarnation)| {
        sight.hearing.rows.get(id).is_none_or(|row| row.incarnation == **life)
    };
    let asked = state.view.members.iter().filter(is_it).map(|(id, _)| id);
    let asked =
        asked.filter(|id| cib::is_asked_to_leave(&state.cib, **id) && !sight.departed.contains(id));
    asked
        .filter_map(|id| state.name_of(*id))
        .map(|name| Warning::ShuttingDown { node: name.clone() })
}

fn failures(cib: &Cib) -> Vec<FailureReport> {
    let mut failures = Vec::new();
    for state in &cib.status.nodes {
        for history in &state.history {
            // The failure slot may hold a result that is no failure, such as a probe that found the resource running.
            let failed = history.operations.iter().filter(|op| {
                op.id.ends_with("_last_failure_0") && op.has_failed() && !op.finds_no_agent()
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
        .map(|recorded| {
            let outcome: Text = match &recorded.entry.outcome {
                Outcome::Proven(proof) => format!("fenced: {}", state.proof_in_words(proof)).into(),
                Outcome::TurnedOn => "powered on again".into(),
                Outcome::OnFailed { why } => format!("power-on failed: {why}").into(),
                // The `crm_mon` of release f44fe766 matches this prefix.
                Outcome::Exhausted { why } => format!("all fence devices failed: {why}").into(),
                Outcome::Withdrawn => "cancelled".into(),
            };
            FencingReport {
                target: recorded.entry.target.clone(),
                action: match recorded.entry.wish {
                    Wish::Off => "off",
                    Wish::Reboot => "reboot",
                    Wish::On => "on",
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
    /// The reason shown for a scheduled fencing.
    pub(crate) fn why_fenced(&self, target: &NodeName) -> &'static str {
        match self.node_named(target).map(|member| member.id) {
            Some(id) if self.is_lost(id) => "it was lost unexpectedly",
            Some(id) if self.incarnation_of(id).is_some() => {
                "a resource has failed there, and may still be running"
            }
            Some(_) | None => "the state of its resources is unknown",
        }
    }

    /// Describes a fencing confirmation, with node names instead of IDs.
    pub fn proof_in_words(&self, proof: &Proof) -> String {
        let Proof::PoweredOff { devices } = proof else { return proof.to_string() };
        let words = devices.iter().map(|DeviceProof { device, agent, executor, how }| {
            let by = self.name_of(*executor);
            let by = by.map_or_else(|| format!("node {executor}"), ToString::to_string);
            format!("{device} ({agent}) by {by}: {how}")
        });
        words.collect::<Vec<_>>().join("; ")
    }
}
