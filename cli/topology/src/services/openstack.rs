//! RabbitMQ, memcached and OpenStack itself.

use super::order::Stage;
use super::{AGAIN, Orders};
use crate::places::Job;
use crate::spec::Service;

/// RabbitMQ, which makes its cluster itself and keeps its messages when all hosts lose power.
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
    // Our agent, once told that a host is off, has nobody wait for it.
    let told = if orders.is_own() { " notify=true" } else { "" };
    orders.give(&format!("{create} meta {AGAIN} clone interleave=true{told}"));
    orders.place("rabbitmq-clone", Job::Queue);
    orders.stages.push((Stage::Ground, "rabbitmq-clone".to_owned()));
}

/// The cache of the APIs.
pub(super) fn add_cache(orders: &mut Orders<'_>) {
    add_clone(orders, "memcached", Job::Api, Stage::Ground);
}

/// The units of OpenStack that this cluster runs.
pub(super) fn add(orders: &mut Orders<'_>) {
    for unit in orders.places.units().filter(|unit| orders.part.jobs.contains(&unit.job)) {
        let stage = if unit.service == Service::Keystone { Stage::Identity } else { Stage::Rest };
        match unit.job {
            Job::Volume => add_single(orders, unit.name),
            job => add_clone(orders, unit.name, job, stage),
        }
    }
}

/// A unit on each host of its job.
fn add_clone(orders: &mut Orders<'_>, debian: &str, job: Job, stage: Stage) {
    let unit = orders.places.site.unit(debian);
    let clone = format!("{unit}-clone");
    // One web server may have several of them.
    if orders.all.contains(&clone) {
        return;
    }
    orders.give(&format!(
        "resource create {unit} systemd:{unit} op start timeout=100s op stop timeout=100s op monitor \
         interval=10s timeout=30s meta {AGAIN} clone interleave=true"
    ));
    orders.place(&clone, job);
    orders.stages.push((stage, clone));
}

/// Exactly one, wherever it is: two would work on the same volumes.
fn add_single(orders: &mut Orders<'_>, debian: &str) {
    let agent = match orders.is_own() && debian == "cinder-volume" {
        true => "ocf:rota:cinder-volume".to_owned(),
        false => format!(
            "systemd:{} op start timeout=200s op stop timeout=200s op monitor interval=30s",
            orders.places.site.unit(debian)
        ),
    };
    orders.give(&format!("resource create {debian} {agent} meta resource-stickiness=1000 {AGAIN}"));
    orders.place(debian, Job::Volume);
    orders.stages.push((Stage::Rest, debian.to_owned()));
}
