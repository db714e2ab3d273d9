//! Remote and guest nodes in the status.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use rota_cib::remote::Kind;
use rota_cib::value::parse_bool;
use rota_fencing::lifecycle::NodeState;
use rota_status::{NodeCondition, NodeReport, RemoteKind, RemoteReport};
use rota_types::{NodeName, Text, WallTime};

use super::warning::{RemoteProblem, Warning};
use crate::protocol::remote::LossResponse;
use crate::remote::Maintenance;
use crate::state::{ClusterState, RemoteNode};
use crate::status_snapshot::StatusSnapshot;

/// Reports all remote and guest nodes. `standby_after_failure` lists the nodes that a failure put in standby.
pub(super) fn remote_reports(
    state: &ClusterState,
    is_fencing_enabled: bool,
    standby_after_failure: &BTreeSet<NodeName>,
) -> Vec<RemoteReport> {
    let transient = state.cib.status.nodes.iter().map(|it| (&it.uname, &it.attributes));
    let permanent = state.cib.config.nodes.iter().map(|it| (&it.uname, &it.attributes));
    let mut flags: BTreeMap<(&Text, &str), bool> = BTreeMap::new();
    for (node, sets) in transient.chain(permanent) {
        for name in ["standby", "maintenance"] {
            if let Some(value) = sets.iter().find_map(|set| set.get(name)) {
                flags.entry((node, name)).or_insert(parse_bool(value) == Some(true));
            }
        }
    }
    let report = |remote: &RemoteNode| {
        let (id, name) = (remote.node.id, &remote.node.name);
        let has = |flag| flags.get(&(&name.0, flag)) == Some(&true);
        let condition = match state.node_state(id) {
            NodeState::Lost(_) if is_fencing_enabled || !remote.is_being_recovered() => {
                NodeCondition::Unclean
            }
            NodeState::Member(_) if has("maintenance") => NodeCondition::Maintenance,
            NodeState::Member(_) if has("standby") || standby_after_failure.contains(name) => {
                NodeCondition::Standby
            }
            NodeState::Member(_) => NodeCondition::Online,
            _ => NodeCondition::Offline,
        };
        let gateway = remote.gateway.filter(|_| condition.is_member());
        RemoteReport {
            node: NodeReport {
                id: id.0,
                name: name.clone(),
                state: condition,
                votes: false,
                incarnation: state.incarnation_of(id).map(|it| it.to_string().into()),
                witness: false,
                watchdog_s: None,
            },
            kind: match remote.kind {
                Kind::Host => RemoteKind::Remote,
                Kind::Guest(_) => RemoteKind::Guest,
                Kind::Replica(_) => RemoteKind::Replica,
            },
            parent: remote.kind.parent().cloned(),
            gateway: gateway.and_then(|gateway| state.name_of(gateway)).cloned(),
            joined: remote.key.is_some() || matches!(remote.kind, Kind::Replica(_)),
            version: remote.version.clone(),
            networks: remote.networks.clone(),
            fenced: state.fenced_incarnation(remote),
            fencing_withheld: fencing_withheld_reason(remote, state)
                .map(|response| response.reason().into()),
        }
    };
    state.remotes().map(report).collect()
}

/// The nodes that may be running resources of which the cluster has no record.
pub(super) fn unknown_nodes(state: &ClusterState) -> BTreeSet<NodeName> {
    state
        .remotes()
        .filter(|it| may_run_anything(it, state))
        .map(|it| it.node.name.clone())
        .collect()
}

fn may_run_anything(remote: &RemoteNode, state: &ClusterState) -> bool {
    state.is_unknown(remote.node.id) && state.may_be_powered_on(remote)
}

fn fencing_withheld_reason(remote: &RemoteNode, state: &ClusterState) -> Option<LossResponse> {
    let loss = remote.loss.filter(|_| state.is_lost(remote.node.id));
    loss.map(|loss| loss.response).filter(|response| *response != LossResponse::Recover)
}

/// One warning for each kind of problem, however many nodes have it.
pub(super) fn warnings(
    snapshot: &StatusSnapshot,
    reports: &[RemoteReport],
    now: WallTime,
) -> Vec<Warning> {
    let state = &snapshot.state;
    let maintenance = LazyCell::new(|| Maintenance::read(state, now, &snapshot.zone));
    let mut nodes: BTreeMap<RemoteProblem, Vec<NodeName>> = BTreeMap::new();
    for (remote, report) in state.remotes().zip(reports) {
        let mut add = |problem| nodes.entry(problem).or_default().push(remote.node.name.clone());
        if may_run_anything(remote, state) {
            add(if maintenance.covers(remote, state) {
                RemoteProblem::UnknownInMaintenance
            } else if remote.kind == Kind::Host {
                RemoteProblem::UnknownHost
            } else {
                RemoteProblem::UnknownGuest
            });
        }
        if let Some(response) = fencing_withheld_reason(remote, state) {
            add(RemoteProblem::FencingWithheld {
                reason: response.reason(),
                advice: recovery_advice(response),
            });
        } else if report.node.state == NodeCondition::Unclean
            && remote.kind == Kind::Host
            && remote.is_being_recovered()
        {
            add(RemoteProblem::Unclean);
        } else if snapshot.remotes.kept_out.contains(&remote.node.id) {
            add(RemoteProblem::KeptOut);
        } else if !report.joined {
            add(RemoteProblem::NotJoined);
        }
        let down =
            remote.networks.iter().filter(|(_, is_up)| !**is_up && report.node.state.is_member());
        down.for_each(|(network, _)| add(RemoteProblem::NetworkDown(network.clone())));
    }
    for check in &snapshot.remotes.blocked_checks {
        let problem = RemoteProblem::CheckBlocked {
            network: check.network.clone(),
            port: check.address.port(),
        };
        nodes.entry(problem).or_default().extend(state.name_of(check.node).cloned());
    }
    nodes.into_iter().map(|(problem, nodes)| Warning::Remotes { nodes, problem }).collect()
}

const fn recovery_advice(response: LossResponse) -> &'static str {
    match response {
        LossResponse::Pause => {
            "Check the network first. To recover anyway, raise remote-max-lost or run 'rota stonith fence NODE'"
        }
        LossResponse::Maintenance => {
            "Start rota-remoted there before the maintenance ends, or the node will be fenced"
        }
        _ => "To recover its resources now, run 'rota stonith fence NODE'",
    }
}
