//! RabbitMQ, memcached and OpenStack itself.

use super::order::Stage;
use super::{AGAIN, Orders};
use crate::places::Job;
use crate::site::Unit;
use crate::spec::{Seconds, Service, Timeouts};

/// Adds RabbitMQ, which forms its own cluster and keeps its messages through a full power failure.
pub(super) fn add_queue(orders: &mut Orders<'_>) {
    let names: Vec<&str> =
        orders.places.hosts(Job::Queue).iter().map(|host| host.name.as_str()).collect();
    let create = match orders.is_own() {
        true => {
            format!("resource create rabbitmq ocf:rota:rabbitmq nodes={}", names.join(","))
        }
        false => format!(
            "resource create rabbitmq systemd:{} op start timeout=300s op stop timeout=120s op monitor \
             interval=20s timeout=60s",
            orders.places.site.unit("rabbitmq-server")
        ),
    };
    // With notifications, Rota's agent keeps the brokers from waiting for a fenced node.
    let told = if orders.is_own() { " notify=true" } else { "" };
    orders.give(&format!("{create} meta {AGAIN} clone interleave=true{told}"));
    orders.place("rabbitmq-clone", Job::Queue);
}

/// The cache of the APIs.
pub(super) fn add_cache(orders: &mut Orders<'_>) {
    add_clone(orders, &[&orders.places.site.cache], Stage::Ground);
}

/// The OpenStack services that this cluster runs.
pub(super) fn add(orders: &mut Orders<'_>) {
    let units: Vec<&Unit> =
        orders.places.services().filter(|unit| orders.part.jobs.contains(&unit.job)).collect();
    for unit in &units {
        let is_keystone = unit.service == Some(Service::Keystone);
        let stage = if is_keystone { Stage::Identity } else { Stage::Rest };
        // One web server may host several APIs.
        let sharing: Vec<&Unit> =
            units.iter().copied().filter(|other| other.systemd == unit.systemd).collect();
        let id = match unit.job {
            Job::Volume => add_single(orders, unit),
            _ if sharing[0].name == unit.name => add_clone(orders, &sharing, stage),
            _ => continue,
        };
        orders.openstack.push(id);
    }
}

/// Runs the systemd unit that these services share on each host of their job; returns the clone's ID.
fn add_clone(orders: &mut Orders<'_>, services: &[&Unit], stage: Stage) -> String {
    let longest = |timeout: fn(&Timeouts) -> Option<Seconds>, default| {
        let timeouts = services.iter().map(|unit| timeout(&unit.timeouts).map_or(default, |s| s.0));
        timeouts.max().unwrap_or(default)
    };
    let (start, monitor) = (longest(|t| t.start, 100), longest(|t| t.monitor, 30));
    let (stop, unit) = (longest(|t| t.stop, 100), &services[0].systemd);
    orders.give(&format!(
        "resource create {unit} systemd:{unit} op start timeout={start}s op stop timeout={stop}s op \
         monitor interval=10s timeout={monitor}s meta {AGAIN} clone interleave=true"
    ));
    let clone = format!("{unit}-clone");
    orders.place(&clone, services[0].job);
    orders.stages.push((stage, clone.clone()));
    clone
}

/// Runs one instance, because two would work on the same volumes; returns its ID.
fn add_single(orders: &mut Orders<'_>, unit: &Unit) -> String {
    let Timeouts { start, stop, monitor, .. } = unit.timeouts;
    let operation = |name: &str, timeout: Option<Seconds>| {
        timeout.map_or_else(String::new, |timeout| format!(" op {name} timeout={}s", timeout.0))
    };
    let agent = if orders.is_own() && unit.name == "cinder-volume" {
        // The agent's own timeouts apply unless the spec sets others.
        let (start, stop) = (operation("start", start), operation("stop", stop));
        format!("ocf:rota:cinder-volume{start}{stop}{}", operation("monitor interval=20s", monitor))
    } else {
        format!(
            "systemd:{}{}{} op monitor interval=30s{}",
            unit.systemd,
            operation("start", start.or(Some(Seconds(200)))),
            operation("stop", Some(unit.stop_timeout())),
            monitor.map_or_else(String::new, |timeout| format!(" timeout={}s", timeout.0)),
        )
    };
    let id = &unit.name;
    orders.give(&format!("resource create {id} {agent} meta resource-stickiness=1000 {AGAIN}"));
    orders.place(id, Job::Volume);
    orders.stages.push((Stage::Rest, id.clone()));
    id.clone()
}
