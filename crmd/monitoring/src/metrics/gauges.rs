//! The cluster's current state as gauges.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::atomic::AtomicU64;

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::{ConstGauge, Gauge};
use prometheus_client::registry::Registry;
use rota_engine::consistency::ReplicaStatus;
use rota_engine::status_snapshot::StatusSnapshot;
use rota_status::evaluation::{HealthReport, NodeLoss};
use rota_status::{
    FailureDetection, LinkReport, NodeCondition, NodeReport, ResourceReport, ServiceReport, Status,
};
use rota_types::{NodeName, strip_instance_suffix};

use super::Labels;

/// All gauges of a report.
pub fn build_gauges(
    report: &Status,
    snapshot: Option<&StatusSnapshot>,
    health: Option<&HealthReport>,
) -> Registry {
    // Add a cluster label: one Prometheus job may scrape several clusters that use the same names.
    let name = (Cow::from("cluster"), Cow::from(report.cluster.to_string()));
    let mut gauges = GaugeRegistry(Registry::with_prefix_and_labels("rota", std::iter::once(name)));
    add_cluster_gauges(&mut gauges, report);
    add_node_gauges(&mut gauges, report);
    add_resource_gauges(&mut gauges, report);
    add_service_gauges(&mut gauges, report);
    add_fencing_gauges(&mut gauges, report);
    add_link_gauges(&mut gauges, &report.links);
    if let Some(detection) = &report.failure_detection {
        add_detection_metrics(&mut gauges, detection, &report.nodes);
    }
    if let Some(snapshot) = snapshot {
        add_replica_gauges(&mut gauges, snapshot);
        add_evacuation_gauges(&mut gauges, snapshot);
    }
    if let Some(health) = health {
        add_health_gauges(&mut gauges, health);
    }
    gauges.0
}

struct GaugeRegistry(Registry);

impl GaugeRegistry {
    fn add_family(
        &mut self,
        name: &str,
        help: &str,
        values: impl IntoIterator<Item = (Labels, i64)>,
    ) {
        let family = Family::<Labels, Gauge>::default();
        for (labels, value) in values {
            family.get_or_create(&labels).inc_by(value);
        }
        self.0.register(name, help, family);
    }

    fn add_gauge(&mut self, name: &str, help: &str, value: i64) {
        let gauge = Gauge::<i64>::default();
        gauge.set(value);
        self.0.register(name, help, gauge);
    }

    fn add_float_family(
        &mut self,
        name: &str,
        help: &str,
        values: impl IntoIterator<Item = (Labels, f64)>,
    ) {
        let family = Family::<Labels, Gauge<f64, AtomicU64>>::default();
        for (labels, value) in values {
            family.get_or_create(&labels).set(value);
        }
        self.0.register(name, help, family);
    }
}

fn saturating_i64(count: usize) -> i64 {
    i64::try_from(count).unwrap_or(i64::MAX)
}

fn add_cluster_gauges(gauges: &mut GaugeRegistry, report: &Status) {
    gauges.add_gauge("quorum", "Whether this node has quorum", report.quorum.into());
    let is_dc = report.dc.as_ref() == Some(&report.via);
    gauges.add_gauge("dc", "Whether this node is the DC", is_dc.into());
    gauges.add_gauge("fencing_enabled", "Whether fencing is enabled", report.fencing.into());
    gauges.add_gauge(
        "pending_actions",
        "Pending actions in the cluster",
        saturating_i64(report.pending.len()),
    );
    let warnings = "Warnings in 'rota status'";
    gauges.add_gauge("warnings", warnings, saturating_i64(report.warnings.len()));
}

fn add_node_gauges(gauges: &mut GaugeRegistry, report: &Status) {
    let state_label = |state| match state {
        NodeCondition::Online => "online",
        NodeCondition::Standby => "standby",
        NodeCondition::Maintenance => "maintenance",
        NodeCondition::Pending => "pending",
        NodeCondition::Unclean => "unclean",
        NodeCondition::Offline => "offline",
    };
    let states = report.all_nodes().map(|node| {
        (vec![("node", node.name.to_string()), ("state", state_label(node.state).to_owned())], 1)
    });
    gauges.add_family("node_state", "1 for the current state of each node", states);
    let networks = report.remotes.iter().flat_map(|remote| {
        let labels =
            |name: &str| vec![("node", remote.node.name.to_string()), ("network", name.to_owned())];
        remote.networks.iter().map(move |(name, is_up)| (labels(name), i64::from(*is_up)))
    });
    gauges.add_family("remote_network_up", "Whether a remote node answers on a network", networks);
    let withheld = report.remotes.iter().filter(|remote| remote.fencing_withheld.is_some());
    gauges.add_gauge(
        "remote_fencing_withheld",
        "Remote nodes that are unreachable and are not being fenced",
        saturating_i64(withheld.count()),
    );
}

fn add_detection_metrics(
    gauges: &mut GaugeRegistry,
    detection: &FailureDetection,
    members: &[NodeReport],
) {
    let help = "The silence after which a node is lost";
    gauges.0.register(
        "failure_detection_seconds",
        help,
        ConstGauge::new(detection.time().as_secs_f64()),
    );
    let labels = |node: &NodeName| vec![("node", node.to_string())];
    let suspects =
        members.iter().map(|it| (labels(&it.name), detection.suspects.contains(&it.name).into()));
    gauges.add_family("node_suspect", "Whether a member is silent, but not lost yet", suspects);
    let longest =
        detection.longest_interruptions().map(|(node, it)| (labels(node), it.as_secs_f64()));
    let help = "The longest recent silence that ended before the member was lost";
    gauges.add_float_family("node_longest_interruption_seconds", help, longest);
    // Start every series at 0, or `increase()` would miss the first interruption.
    let counts = Family::<Labels, Counter>::default();
    for member in members {
        let count = detection.interruptions.get(&member.name).map_or(0, |it| it.count);
        counts.get_or_create(&labels(&member.name)).inc_by(count);
    }
    gauges.0.register(
        "node_interruptions",
        "Silences that ended before the member was lost",
        counts,
    );
}

fn add_replica_gauges(gauges: &mut GaugeRegistry, snapshot: &StatusSnapshot) {
    gauges.add_gauge(
        "feature_level",
        "The feature level of the cluster",
        snapshot.state.feature_level.into(),
    );
    let by_node = |value: fn(&ReplicaStatus) -> i64| {
        snapshot.replicas.iter().filter_map(move |(node, status)| {
            Some((vec![("node", snapshot.state.name_of(*node)?.to_string())], value(status)))
        })
    };
    let help = "The highest feature level that a node supports";
    gauges.add_family("node_feature_level", help, by_node(|status| status.level.into()));
    let help = "Whether the state on a node differs from the cluster's";
    gauges.add_family("replica_diverged", help, by_node(|status| status.diverged.into()));
    let help = "Whether a node has been unable to write its Raft log for 3 s or more";
    gauges.add_family("log_stalled", help, by_node(|status| status.disk_stalled.into()));
    let help = "Stores on a node with committed changes that the cluster has lost";
    gauges.add_family(
        "forked_stores",
        help,
        by_node(|status| saturating_i64(status.forked_stores.len())),
    );
}

fn add_evacuation_gauges(gauges: &mut GaugeRegistry, snapshot: &StatusSnapshot) {
    let hosts = snapshot.state.unreported_fencings().into_keys();
    gauges.add_family(
        "masakari_notification_pending",
        "1 if a host was fenced, and Masakari has not accepted the notification",
        hosts.map(|host| (vec![("node", host.to_string())], 1)),
    );
}

fn add_health_gauges(gauges: &mut GaugeRegistry, health: &HealthReport) {
    let help = "The exit code of 'rota health': 0 OK, 1 warning, 2 critical, 3 unknown";
    gauges.add_gauge("health_status", help, health.status.code().into());
    let help = "Whether the cluster is in maintenance mode";
    gauges.add_gauge("maintenance_mode", help, health.maintenance_mode.into());
    let by_node = |holds: fn(&NodeLoss) -> bool| {
        health
            .node_losses
            .iter()
            .map(move |loss| (vec![("node", loss.node.clone())], i64::from(holds(loss))))
    };
    let help = "Whether the cluster would recover all services after the loss of a node";
    gauges.add_family("node_loss_survivable", help, by_node(|loss| loss.survivable));
    let help = "Whether the cluster would keep quorum after the loss of a node";
    gauges.add_family(
        "node_loss_keeps_quorum",
        help,
        by_node(|loss| loss.quorum_problem.is_none()),
    );
    let help = "Whether a node can be fenced, or needs no fencing";
    gauges.add_family("node_fenceable", help, by_node(|loss| loss.fencing_problem.is_none()));
    // Quorum loss is left out: it would add a series for every pair of node and resource.
    let quorate = health.node_losses.iter().filter(|loss| loss.quorum_problem.is_none());
    let at_risk = quorate.flat_map(|loss| {
        loss.stays_down
            .iter()
            .map(|it| (vec![("resource", it.resource.clone()), ("node", loss.node.clone())], 1))
    });
    let help = "1 if a resource would stay down after the loss of a node";
    gauges.add_family("resource_at_risk", help, at_risk);
}

fn add_resource_gauges(gauges: &mut GaugeRegistry, report: &Status) {
    // Anonymous clone instances share one label.
    let name = |id: &str| strip_instance_suffix(id).to_owned();
    let absent = report.absent_nodes();
    let active = report.resources.iter().flat_map(|resource| {
        let labels = move |node: &dyn std::fmt::Display| {
            vec![
                ("resource", name(&resource.id)),
                ("node", node.to_string()),
                ("role", resource.role.to_lowercase()),
            ]
        };
        resource.active_nodes(&absent).map(move |node| (labels(node), 1))
    });
    gauges.add_family(
        "resource_active",
        "Instances of a resource that are active on a node",
        active,
    );
    for (metric, help, predicate) in [
        (
            "resource_instances",
            "Configured instances of a resource",
            (|_| true) as fn(&ResourceReport) -> bool,
        ),
        ("resource_failed", "Instances that have failed", |r| r.failed),
        ("resource_blocked", "Instances that are blocked", |r| r.blocked),
        ("resource_disabled", "Instances that are disabled", |r| r.disabled),
        ("resource_unmanaged", "Instances that are unmanaged", |r| !r.managed),
    ] {
        let mut counts: BTreeMap<String, i64> = BTreeMap::new();
        for resource in &report.resources {
            *counts.entry(name(&resource.id)).or_default() += i64::from(predicate(resource));
        }
        let counts = counts.into_iter().map(|(id, count)| (vec![("resource", id)], count));
        gauges.add_family(metric, help, counts);
    }
    let failures = report.failures.iter().map(|failure| {
        let labels = [("resource", name(&failure.resource)), ("node", failure.node.to_string())];
        (labels.to_vec(), 1)
    });
    gauges.add_family(
        "resource_failures",
        "Failed operations that have not expired or been cleared",
        failures,
    );
}

fn add_service_gauges(gauges: &mut GaugeRegistry, report: &Status) {
    let by_service = |holds: fn(&ServiceReport) -> bool| {
        let services = report.services.iter();
        services.map(move |(id, it)| (vec![("resource", id.to_string())], i64::from(holds(it))))
    };
    let help = "Whether this cluster is meant to provide a service";
    gauges.add_family("service_wanted", help, by_service(|it| it.wanted));
    let help = "Whether an instance of a service is working in the required role";
    gauges.add_family("service_serving", help, by_service(|it| it.serving));
}

fn add_fencing_gauges(gauges: &mut GaugeRegistry, report: &Status) {
    let jobs = report.fencing_now.iter();
    let now = jobs.map(|job| (vec![("node", job.target.to_string())], i64::from(job.is_blocked)));
    let help =
        "Nodes that are being fenced: 1 if all devices have failed and manual action is needed";
    gauges.add_family("fencing_stuck", help, now);
}

fn add_link_gauges(gauges: &mut GaugeRegistry, links: &[LinkReport]) {
    let labels =
        |link: &LinkReport| vec![("peer", link.peer.to_string()), ("link", link.link.to_string())];
    let up = links.iter().map(|link| (labels(link), i64::from(link.up)));
    gauges.add_family("link_up", "Whether heartbeats arrive in both directions", up);
    let times = links.iter().filter_map(|link| {
        let micros = u32::try_from(link.round_trip_us?).unwrap_or(u32::MAX);
        Some((labels(link), f64::from(micros) / 1e6))
    });
    gauges.add_float_family("link_round_trip_seconds", "Round-trip time of heartbeats", times);
    let loss = links.iter().map(|link| {
        let worse = link.loss_here_permille.max(link.loss_there_permille);
        (labels(link), f64::from(worse) / 1e3)
    });
    gauges.add_float_family("link_loss_ratio", "Heartbeats lost within the last second", loss);
}
