//! The state of each service as the status reports it, with the cause of each outage.

use std::collections::BTreeMap;

use rota_scheduler::services::Services;
use rota_types::{NodeName, Text, strip_instance_suffix};
use serde::{Deserialize, Serialize};

use crate::{Health, NodeReport, ResourceReport, Status, split_remedy};

/// The state of a service. All instances of a clone or bundle are one service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServiceReport {
    /// Whether this cluster is meant to provide the service.
    pub wanted: bool,
    /// Whether an instance is working in the required role.
    pub serving: bool,
    /// The root cause of an outage, if it is another service that this one depends on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waits_for: Option<Text>,
    /// Why the service is not wanted, or why it is wanted and does not serve.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<Text>,
}

impl ServiceReport {
    /// Whether the service is wanted here, and does not serve.
    pub const fn is_down(&self) -> bool {
        self.wanted && !self.serving
    }

    /// Reports each service. [`Status::explain_outages`] adds the causes of the outages.
    pub fn list(services: &Services) -> BTreeMap<Text, Self> {
        let reports = services.iter().map(|(id, it)| {
            let cause = it.not_wanted.as_ref().map(|why| why.to_string().into());
            let (wanted, serving) = (it.is_wanted(), it.is_available());
            (id.clone(), Self { wanted, serving, waits_for: it.waits_for.clone(), cause })
        });
        reports.collect()
    }
}

/// The instances of each primitive and of each top-level resource.
pub(crate) struct InstanceIndex<'a>(BTreeMap<&'a str, Vec<&'a ResourceReport>>);

impl<'a> InstanceIndex<'a> {
    pub fn new(status: &'a Status) -> Self {
        let mut index = BTreeMap::<_, Vec<_>>::new();
        for instance in &status.resources {
            let outermost = instance.parents.first().map(Text::as_str);
            for id in outermost.into_iter().chain([strip_instance_suffix(&instance.id)]) {
                index.entry(id).or_default().push(instance);
            }
        }
        Self(index)
    }

    pub fn of(&self, id: &str) -> impl Iterator<Item = &'a ResourceReport> {
        self.0.get(id).into_iter().flatten().copied()
    }

    /// Names a service that others wait for, and says what it lacks.
    pub fn describe_obstacle(&self, id: &str) -> String {
        let state = if self.of(id).any(|it| it.disabled) {
            "disabled"
        } else if self.of(id).any(is_unpromoted) {
            "not promoted"
        } else {
            "unavailable"
        };
        format!("{id}, which is {state}")
    }

    fn explain(&self, id: &str, service: &ServiceReport, absent: &[NodeReport]) -> String {
        let is_absent = |name: &&NodeName| absent.iter().any(|it| it.name == **name);
        if let Some(node) = self.of(id).flat_map(|it| &it.nodes).find(is_absent) {
            format!("it was active on {node}, which is unreachable")
        } else if let Some(action) = self.of(id).find_map(|it| it.pending_state.as_ref()) {
            format!("it is {}", action.to_lowercase())
        } else if let Some(root) = &service.waits_for {
            format!("it depends on {}", self.describe_obstacle(root))
        } else if let Some(reason) = self.of(id).find_map(|it| it.why.as_ref()) {
            split_remedy(reason).0.trim_end().to_owned()
        } else if self.of(id).any(|it| it.failed) {
            "it has failed".to_owned()
        } else if self.of(id).any(is_unpromoted) {
            "no instance is promoted".to_owned()
        } else {
            "it is not running".to_owned()
        }
    }
}

fn is_unpromoted(instance: &ResourceReport) -> bool {
    instance.role == "Unpromoted" && !instance.failed
}

impl Status {
    /// Sets the cause of each outage in `services`, from this status's nodes and resources.
    pub fn explain_outages(&self, services: &mut BTreeMap<Text, ServiceReport>) {
        if !services.values().any(ServiceReport::is_down) {
            return;
        }
        let (index, absent) = (InstanceIndex::new(self), self.absent_nodes());
        for (id, service) in services.iter_mut().filter(|(_, it)| it.is_down()) {
            service.cause = Some(index.explain(id, service, &absent).into());
        }
    }

    /// Sets the causes of this status's own outages. Call it again after adding reasons to its resources.
    pub fn explain_services(&mut self) {
        let mut services = std::mem::take(&mut self.services);
        self.explain_outages(&mut services);
        self.services = services;
    }

    /// The service that an instance provides.
    pub fn service_of(&self, instance: &ResourceReport) -> Option<&ServiceReport> {
        self.services.get(strip_instance_suffix(&instance.id))
    }

    /// Whether an instance is meant to run in this cluster.
    pub fn is_wanted(&self, instance: &ResourceReport) -> bool {
        !instance.disabled && !self.unwanted_resources.contains(strip_instance_suffix(&instance.id))
    }

    /// An instance's health. Unlike [`ResourceReport::health`], this knows that an unwanted instance is not down.
    pub fn health_of(&self, instance: &ResourceReport, absent: &[NodeReport]) -> Health {
        match instance.health(absent) {
            Health::Down if !self.is_wanted(instance) => Health::Stopped,
            health => health,
        }
    }

    /// Whether an instance works, but its service is down for lack of a promotion that nothing pending will bring.
    pub(crate) fn lacks_promotion(&self, instance: &ResourceReport) -> bool {
        is_unpromoted(instance)
            && self.service_of(instance).is_some_and(ServiceReport::is_down)
            && self.quorum
            && self.pending.is_empty()
            && self.fencing_now.is_empty()
    }
}
