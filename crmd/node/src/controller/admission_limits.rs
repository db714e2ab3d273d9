//! Reads each resource's limits on active and promoted instances, for a safety check independent of the scheduler.
//!
//! Rules in meta attributes are not evaluated: of several values, the most permissive one counts.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::Config;
use rota_cib::constraint::Constraint;
use rota_cib::index::Index;
use rota_cib::nvset::NvSet;
use rota_cib::remote;
use rota_cib::resource::{AgentClass, Resource};
use rota_cib::value::{lenient_integer, parse_bool};
use rota_ids::Text;
use rota_instance::ActiveLimit;

/// The configured instance limits, and the fencing and probe requirements, of one primitive.
#[derive(Clone, Copy)]
pub(super) struct ConfiguredLimits {
    pub active_limit: ActiveLimit,
    pub promoted_max: u32,
    pub is_fence_device: bool,
    pub requires_fencing: bool,
    /// Whether the resource is probed on all nodes: it has no `resource-discovery` limit and is not in a container.
    pub is_probed_everywhere: bool,
}

impl ConfiguredLimits {
    /// The limits of a guest's connection resource. It only tests the session, so any number of instances is safe.
    pub const CONNECTION: Self = Self {
        active_limit: ActiveLimit::OnePerNode,
        promoted_max: 0,
        is_fence_device: false,
        requires_fencing: false,
        is_probed_everywhere: false,
    };
}

pub(super) fn read_limits(config: &Config) -> BTreeMap<Text, ConfiguredLimits> {
    let index = Index::new(config);
    let restricted = restricted_discovery(config, &index);
    let mut all = BTreeMap::new();
    for top in &config.resources {
        let is_restricted = |id: &str| restricted.as_ref().is_none_or(|ids| ids.contains(id));
        let has_restriction = top.ids().into_iter().any(is_restricted);
        for primitive in top.primitives() {
            let template =
                config.templates.iter().find(|it| Some(&it.id) == primitive.template.as_ref());
            let own = || [primitive].into_iter().chain(template);
            let outer =
                top.meta().iter().chain(top.group().into_iter().flat_map(|group| &group.meta));
            let sets = outer.chain(own().flat_map(|it| &it.meta)).chain(&config.rsc_defaults);
            let meta = MetaAttributes { index: &index, sets: sets.collect() };
            let is_fence_device = own().any(|it| it.class == Some(AgentClass::Stonith));
            let (active_limit, promoted_max) = match top {
                _ if is_fence_device => (ActiveLimit::OnePerNode, 0),
                Resource::Primitive(_) | Resource::Group(_) => (ActiveLimit::Total(1), 0),
                Resource::Clone(_) => meta.clone_limits(),
                Resource::Bundle(bundle) => {
                    let promoted = u32::try_from(remote::promoted_replicas(bundle)).unwrap_or(0);
                    (ActiveLimit::OnePerNode, promoted.max(meta.clone_limits().1))
                }
            };
            let configured = ConfiguredLimits {
                active_limit,
                promoted_max,
                is_fence_device,
                requires_fencing: meta.requires_fencing(),
                is_probed_everywhere: !matches!(top, Resource::Bundle(_))
                    && !has_restriction
                    && !own().any(|it| is_restricted(&it.id)),
            };
            all.insert(primitive.id.clone(), configured);
        }
        if let Resource::Bundle(bundle) = top {
            let meta = MetaAttributes {
                index: &index,
                sets: bundle.meta.iter().chain(&config.rsc_defaults).collect(),
            };
            let part = ConfiguredLimits {
                active_limit: ActiveLimit::Total(1),
                promoted_max: 0,
                is_fence_device: false,
                requires_fencing: meta.requires_fencing(),
                is_probed_everywhere: !has_restriction,
            };
            all.extend(
                remote::container_ids(bundle)
                    .chain(remote::ip_resource_ids(bundle))
                    .map(|id| (id, part)),
            );
        }
    }
    all
}

struct MetaAttributes<'c> {
    index: &'c Index<'c>,
    sets: Vec<&'c NvSet>,
}

impl MetaAttributes<'_> {
    fn values(&self, names: &[&str]) -> impl Iterator<Item = &Text> {
        let pairs = self
            .sets
            .iter()
            .filter_map(|set| self.index.resolve_set(set))
            .flat_map(|set| &set.pairs);
        pairs.filter_map(|pair| {
            let target = self.index.resolve_pair(pair)?;
            let name = pair.name.as_ref().or(target.name.as_ref())?;
            target.value.as_ref().filter(|_| names.contains(&name.as_str()))
        })
    }

    fn requires_fencing(&self) -> bool {
        self.values(&["requires"])
            .all(|it| !matches!(it.to_lowercase().as_str(), "quorum" | "nothing"))
    }

    fn max_value(&self, names: &[&str]) -> Option<u32> {
        let number = |value: &Text| lenient_integer(value).and_then(|it| it.max(1).try_into().ok());
        self.values(names).map(|value| number(value).unwrap_or(u32::MAX)).max()
    }

    fn clone_limits(&self) -> (ActiveLimit, u32) {
        let is_unique = self.values(&["globally-unique"]).any(|it| parse_bool(it) == Some(true))
            || self.max_value(&["clone-node-max"]) > Some(1);
        // A `clone-max` under a rule is no firm limit: if the rule is false, it defaults to the node count.
        let is_conditional =
            self.sets.iter().any(|set| set.rule.is_some() && set.get("clone-max").is_some());
        let active = match self.max_value(&["clone-max"]) {
            _ if is_unique => ActiveLimit::OnePerName,
            Some(limit) if !is_conditional => ActiveLimit::Total(limit),
            _ => ActiveLimit::OnePerNode,
        };
        (active, self.max_value(&["promoted-max", "master-max"]).unwrap_or(1))
    }
}

/// The ids of resources whose probes `resource-discovery` restricts; `None` if an `rsc-pattern` could match any.
fn restricted_discovery<'c>(config: &'c Config, index: &Index<'c>) -> Option<BTreeSet<&'c str>> {
    let mut ids = BTreeSet::new();
    for constraint in &config.constraints {
        let Constraint::Location(location) = constraint else { continue };
        if location.discovery.as_deref().is_some_and(|mode| mode != "always") {
            location.rsc_pattern.is_none().then_some(())?;
            let in_sets = location
                .sets
                .iter()
                .filter_map(|set| index.resolve_resource_set(set))
                .flat_map(|set| &set.resources);
            ids.extend(
                location.rsc.iter().chain(in_sets).map(|id| rota_ids::strip_instance_suffix(id)),
            );
        }
    }
    let tags: Vec<_> = config.tags.iter().filter(|tag| ids.contains(tag.id.as_str())).collect();
    ids.extend(tags.into_iter().flat_map(|tag| &tag.references).map(Text::as_str));
    Some(ids)
}

#[cfg(test)]
mod tests {
    use super::*;

    const PRIMITIVE: &str = "<primitive id='r' class='lsb' type='r'/>";

    fn limits_from_xml(resource: &str, constraint: &str) -> ConfiguredLimits {
        let xml = format!(
            "<cib><configuration><crm_config/><nodes/><resources>{resource}</resources>\
             <constraints>{constraint}</constraints></configuration><status/></cib>"
        );
        read_limits(&rota_cib::xml::read(xml.as_bytes()).unwrap().config)["r"]
    }

    fn clone_limits_with(name: &str, value: &str) -> (ActiveLimit, u32) {
        let pair = format!("<nvpair id='p' name='{name}' value='{value}'/>");
        let meta = format!("<meta_attributes id='m'>{pair}</meta_attributes>");
        let clone = limits_from_xml(&format!("<clone id='c'>{PRIMITIVE}{meta}</clone>"), "");
        (clone.active_limit, clone.promoted_max)
    }

    #[test]
    fn only_clones_may_have_several_instances_or_be_promoted() {
        let member = limits_from_xml(&format!("<group id='g'>{PRIMITIVE}</group>"), "");
        assert_eq!((member.active_limit, member.promoted_max), (ActiveLimit::Total(1), 0));
        assert_eq!(clone_limits_with("promotable", "true"), (ActiveLimit::OnePerNode, 1));
        assert_eq!(clone_limits_with("master-max", "3"), (ActiveLimit::OnePerNode, 3));
        assert_eq!(clone_limits_with("clone-max", "2").0, ActiveLimit::Total(2));
        assert_eq!(clone_limits_with("globally-unique", "true").0, ActiveLimit::OnePerName);
    }

    #[test]
    fn resource_discovery_of_a_group_applies_to_its_members() {
        let group = format!("<group id='g'>{PRIMITIVE}</group>");
        let ban = "<rsc_location id='l' rsc='g' node='n' score='0' resource-discovery='never'/>";
        assert!(limits_from_xml(&group, "").is_probed_everywhere);
        assert!(!limits_from_xml(&group, ban).is_probed_everywhere);
    }
}
