//! RabbitMQ, memcached and OpenStack itself.

use super::connection_guard::LINK_DOWN_ATTRIBUTE;
use super::order::StartStage;
use super::{CommandBuilder, FAILURE_TIMEOUT_META};
use crate::catalog::{ETCD_UNIT, VOLUME_UNIT};
use crate::placement::ServiceTier;
use crate::site::ServiceUnit;
use crate::spec::{Seconds, Service, Timeouts};

/// Adds RabbitMQ, which forms its own cluster and keeps its messages through a full power failure.
pub(super) fn add_queue(builder: &mut CommandBuilder<'_>) {
    let names: Vec<&str> =
        builder.placement.hosts(ServiceTier::Queue).iter().map(|host| host.name.as_str()).collect();
    let create = match builder.uses_rota_agents() {
        true => {
            format!("resource create rabbitmq ocf:rota:rabbitmq nodes={}", names.join(","))
        }
        false => format!(
            "resource create rabbitmq systemd:{} op start timeout=300s op stop timeout=120s op monitor \
             interval=20s timeout=60s",
            builder.placement.site.unit_name("rabbitmq-server")
        ),
    };
    // With notifications, Rota's agent keeps the brokers from waiting for a fenced node.
    let notify = if builder.uses_rota_agents() { " notify=true" } else { "" };
    builder.push_command(&format!(
        "{create} meta {FAILURE_TIMEOUT_META} clone interleave=true{notify}"
    ));
    builder.place_resource("rabbitmq-clone", ServiceTier::Queue);
}

/// Adds the memcached clone, which the APIs use as their cache.
pub(super) fn add_cache(builder: &mut CommandBuilder<'_>) {
    add_clone(builder, &[&builder.placement.site.memcached], StartStage::Infrastructure);
}

/// Adds resources for the OpenStack services that this cluster runs.
pub(super) fn add_openstack_services(builder: &mut CommandBuilder<'_>) {
    let units: Vec<&ServiceUnit> = builder
        .placement
        .services()
        .filter(|unit| builder.cluster.jobs.contains(&unit.job))
        .collect();
    for unit in &units {
        let is_active_active = builder.placement.site.cloud.is_volume_active_active;
        let is_dependency =
            unit.service == Some(Service::Keystone) || is_active_active && unit.name == ETCD_UNIT;
        let stage = if is_dependency { StartStage::Identity } else { StartStage::OtherServices };
        // One web server may host several APIs.
        let sharing: Vec<&ServiceUnit> =
            units.iter().copied().filter(|other| other.systemd == unit.systemd).collect();
        let id = match unit.job {
            ServiceTier::Volume if !(is_active_active && unit.name == VOLUME_UNIT) => {
                add_singleton(builder, unit)
            }
            _ if sharing[0].name == unit.name => add_clone(builder, &sharing, stage),
            _ => continue,
        };
        builder.openstack_ids.push(id);
    }
}

/// Adds a clone of the systemd unit that `services` share, on the hosts of their tier. Returns the clone's ID.
fn add_clone(
    builder: &mut CommandBuilder<'_>,
    services: &[&ServiceUnit],
    stage: StartStage,
) -> String {
    let clone = create_clone(builder, &services[0].systemd, services);
    builder.place_resource(&clone, services[0].job);
    builder.start_stages.push((stage, clone.clone()));
    clone
}

/// Creates a clone without constraints, and returns its ID.
pub(super) fn create_clone(
    builder: &mut CommandBuilder<'_>,
    id: &str,
    services: &[&ServiceUnit],
) -> String {
    let longest = |timeout: fn(&Timeouts) -> Option<Seconds>, default| {
        let timeouts = services.iter().map(|unit| timeout(&unit.timeouts).map_or(default, |s| s.0));
        timeouts.max().unwrap_or(default)
    };
    let (start, monitor) = (longest(|t| t.start, 100), longest(|t| t.monitor, 30));
    let (stop, unit) = (
        longest(|t| t.stop, if services[0].job == ServiceTier::Volume { 200 } else { 100 }),
        &services[0].systemd,
    );
    builder.push_command(&format!(
        "resource create {id} systemd:{unit} op start timeout={start}s op stop timeout={stop}s op \
         monitor interval=10s timeout={monitor}s meta {FAILURE_TIMEOUT_META} clone interleave=true"
    ));
    format!("{id}-clone")
}

/// Creates a resource that runs on one host of `tier`. It leaves a host where it keeps failing, and one whose link is
/// down. It is not colocated with the connection guard, whose other failures must not move it.
pub(super) fn create_singleton(
    builder: &mut CommandBuilder<'_>,
    id: &str,
    agent: &str,
    tier: ServiceTier,
) {
    builder.push_command(&format!(
        "resource create {id} {agent} meta resource-stickiness=1000 migration-threshold=3 {FAILURE_TIMEOUT_META}"
    ));
    builder.place_resource(id, tier);
    builder.push_command(&format!(
        "constraint location {id} rule score=2000 not_defined {LINK_DOWN_ATTRIBUTE}"
    ));
}

/// Adds a single-instance resource, because two instances would work on the same volumes. Returns its ID.
fn add_singleton(builder: &mut CommandBuilder<'_>, unit: &ServiceUnit) -> String {
    let Timeouts { start, stop, monitor, .. } = unit.timeouts;
    let operation = |name: &str, timeout: Option<Seconds>| {
        timeout.map_or_else(String::new, |timeout| format!(" op {name} timeout={}s", timeout.0))
    };
    let agent = if builder.uses_rota_agents() && unit.name == "cinder-volume" {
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
    create_singleton(builder, id, &agent, ServiceTier::Volume);
    builder.start_stages.push((StartStage::OtherServices, id.clone()));
    id.clone()
}
