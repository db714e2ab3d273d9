//! The configuration that the operator intends.

use rota_types::Text;

use super::pick;
use crate::client::host_name;
use crate::resources::nvpair_xml;
use crate::rng::Rng;

/// `clone-max` of a globally unique clone.
const UNIQUE_INSTANCES: usize = 2;

/// How a primitive is configured.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    /// On its own.
    Primitive,
    /// With `requires=quorum`.
    RequiresQuorum,
    /// With `allow-migrate`.
    Migratable,
    /// As a member of the only group.
    Grouped,
    /// As an anonymous clone.
    Clone,
    /// As a globally unique clone.
    UniqueClone,
    /// As a promotable clone.
    Promotable,
}

impl Shape {
    pub(super) fn random(rng: &mut Rng) -> Self {
        let single = [Self::Primitive, Self::RequiresQuorum, Self::Migratable];
        match rng.below(10) {
            0..4 => pick(rng, &single),
            4..7 => Self::Grouped,
            _ => pick(rng, &[Self::Clone, Self::UniqueClone, Self::Promotable]),
        }
    }

    /// How many instances run if this many hosts are available.
    pub(super) fn instances(self, hosts: usize) -> usize {
        match self {
            Self::Clone | Self::Promotable => hosts,
            Self::UniqueClone => hosts.min(UNIQUE_INSTANCES),
            _ => hosts.min(1),
        }
    }
}

/// One primitive.
#[derive(Clone, Debug)]
pub(super) struct Resource {
    pub id: Text,
    /// The parameter that identifies the service, like the address of a virtual IP.
    pub service: Text,
    /// A parameter that needs a restart and that the agent may reject, like the path of a program.
    pub edition: Text,
    pub shape: Shape,
    pub monitor_s: u64,
    pub is_disabled: bool,
    pub is_deleted: bool,
}

impl Resource {
    /// The ID of the group or clone that contains the primitive, or else its own.
    pub fn outer_id(&self) -> String {
        match self.shape {
            Shape::Grouped => "group".to_owned(),
            Shape::Clone | Shape::UniqueClone | Shape::Promotable => format!("{}-clone", self.id),
            _ => self.id.to_string(),
        }
    }

    fn primitive_xml(&self) -> String {
        let id = &self.id;
        let params =
            nvpair_xml(id, "service", &self.service) + &nvpair_xml(id, "edition", &self.edition);
        // With stickiness, load balancing is never a reason to move a service.
        let mut meta = nvpair_xml(id, "resource-stickiness", "1000");
        for (applies, name, value) in [
            (self.shape == Shape::RequiresQuorum, "requires", "quorum"),
            (self.shape == Shape::Migratable, "allow-migrate", "true"),
            (self.is_disabled, "target-role", "Stopped"),
        ] {
            meta.extend(applies.then(|| nvpair_xml(id, name, value)));
        }
        let op = |name: &str, seconds: u64, role: &str| {
            format!(
                "<op id='{id}-{name}-{seconds}' name='{name}' interval='{seconds}s' timeout='5s' {role}/>"
            )
        };
        let mut ops = op("start", 0, "") + &op("stop", 0, "") + &op("monitor", self.monitor_s, "");
        if self.shape == Shape::Promotable {
            ops += &op("monitor", self.monitor_s - 1, "role='Promoted'");
        }
        format!(
            "<primitive id='{id}' class='ocf' provider='sim' type='Service'>\
             <instance_attributes id='{id}-params'>{params}</instance_attributes>\
             <meta_attributes id='{id}-meta'>{meta}</meta_attributes>\
             <operations>{ops}</operations></primitive>"
        )
    }

    fn xml(&self) -> String {
        let (id, primitive) = (self.outer_id(), self.primitive_xml());
        let meta = match self.shape {
            Shape::Clone => nvpair_xml(&id, "globally-unique", "false"),
            Shape::UniqueClone => {
                nvpair_xml(&id, "globally-unique", "true")
                    + &nvpair_xml(&id, "clone-max", &UNIQUE_INSTANCES.to_string())
            }
            Shape::Promotable => nvpair_xml(&id, "promotable", "true"),
            _ => return primitive,
        };
        format!(
            "<clone id='{id}'><meta_attributes id='{id}-meta'>{meta}</meta_attributes>{primitive}</clone>"
        )
    }
}

/// The resources and constraints.
#[derive(Debug, Default)]
pub(super) struct IntendedConfig {
    pub resources: Vec<Resource>,
    /// The outer ID of a banned resource, and the host.
    pub ban: Option<(String, usize)>,
}

impl IntendedConfig {
    /// The indexes of the resources that are placed together with this one, itself included, in start order.
    pub fn colocated(&self, index: usize) -> Vec<usize> {
        let outer = self.resources[index].outer_id();
        (0..self.resources.len()).filter(|it| self.resources[*it].outer_id() == outer).collect()
    }

    /// Whether a resource is deleted or disabled, or follows a disabled member of its group.
    pub fn must_be_stopped(&self, index: usize) -> bool {
        let blocks = |other: &usize| *other <= index && self.resources[*other].is_disabled;
        self.resources[index].is_deleted || self.colocated(index).iter().any(blocks)
    }

    pub fn resources_xml(&self) -> String {
        let xml_of = |grouped: bool| -> String {
            let present = self.resources.iter().filter(|it| !it.is_deleted);
            present
                .filter(|it| (it.shape == Shape::Grouped) == grouped)
                .map(Resource::xml)
                .collect()
        };
        match (xml_of(false), xml_of(true)) {
            (others, members) if members.is_empty() => others,
            (others, members) => format!("{others}<group id='group'>{members}</group>"),
        }
    }

    pub fn constraints_xml(&self) -> String {
        let Some((id, host)) = &self.ban else { return String::new() };
        format!("<rsc_location id='ban' rsc='{id}' node='{}' score='-INFINITY'/>", host_name(*host))
    }
}
