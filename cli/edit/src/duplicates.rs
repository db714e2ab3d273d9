//! Finds resources that would manage the same service, which could then run on two nodes.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::resource::{Primitive, Resource};
use rota_cib::{Config, Text};

use super::agents::{AgentMetadata, AgentSpec, agent_spec};

type Parameters<'c> = BTreeMap<&'c str, &'c str>;

#[derive(PartialEq)]
struct Service<'c> {
    parameters: Parameters<'c>,
    may_run_everywhere: bool,
}

/// Describes each resource that `after` creates or changes, and that then duplicates another one.
pub(super) fn new_duplicates(
    before: &Config,
    after: &Config,
    agents: &dyn AgentMetadata,
) -> Vec<String> {
    if before.resources == after.resources && before.templates == after.templates {
        return Vec::new();
    }
    let (old, mut problems) = (by_agent(before), Vec::new());
    for (agent, resources) in by_agent(after) {
        let old = old.get(&agent);
        if resources.len() < 2 || old == Some(&resources) {
            continue;
        }
        let has_values = resources.values().any(|it| !it.parameters.is_empty());
        let groups = if has_values { agents.unique_parameters(&agent) } else { Vec::new() };
        let known = old.map(|old| clashes(&agent, old, &groups)).unwrap_or_default();
        let found = clashes(&agent, &resources, &groups);
        problems.extend(found.difference(&known).map(|(first, second, what)| {
            format!(
                "'{first}' and '{second}' have the same agent and {what}, so their service could run twice (to \
                 rename a resource, delete the old one in the same change or before)"
            )
        }));
    }
    problems
}

/// The service of each resource, by agent. Fence devices run no service, and each bundle has its own containers.
fn by_agent(config: &Config) -> BTreeMap<AgentSpec, BTreeMap<&Text, Service<'_>>> {
    let mut found: BTreeMap<_, BTreeMap<_, _>> = BTreeMap::new();
    let unbundled = config.resources.iter().filter(|it| !matches!(it, Resource::Bundle(_)));
    let primitives = unbundled.flat_map(|resource| {
        let may_run_everywhere = may_run_everywhere(config, resource);
        resource.primitives().iter().map(move |primitive| (primitive, may_run_everywhere))
    });
    for (primitive, may_run_everywhere) in primitives {
        let template =
            config.templates.iter().find(|it| primitive.template.as_ref() == Some(&it.id));
        if let Some(agent) = agent_spec(template.unwrap_or(primitive))
            && agent.class != "stonith"
            && let Some(parameters) = parameters(template.into_iter().chain([primitive]))
        {
            let service = Service { parameters, may_run_everywhere };
            found.entry(agent).or_default().insert(&primitive.id, service);
        }
    }
    found
}

/// Whether the resource is a clone that allows the same instance on every node.
fn may_run_everywhere(config: &Config, resource: &Resource) -> bool {
    let Resource::Clone(clone) = resource else { return false };
    !config.is_promotable(clone)
        && !config.is_clone_flag_set(clone, "globally-unique")
        && config.clone_meta_sets(clone).all(|set| set.get("clone-max").is_none())
}

/// Later values override earlier ones. `None` if a rule or reference decides.
fn parameters<'c>(layers: impl Iterator<Item = &'c Primitive>) -> Option<Parameters<'c>> {
    let mut values = Parameters::new();
    for set in layers.flat_map(|it| &it.parameters) {
        if set.rule.is_some() || set.id_ref.is_some() {
            return None;
        }
        for pair in &set.pairs {
            values.insert(pair.name.as_deref()?, pair.value.as_deref()?);
        }
    }
    Some(values)
}

/// The pairs of resources that clash, and what they have in common.
fn clashes<'c>(
    agent: &AgentSpec,
    resources: &BTreeMap<&'c Text, Service<'c>>,
    unique_groups: &[Vec<String>],
) -> BTreeSet<(&'c Text, &'c Text, String)> {
    let mut seen: BTreeMap<Parameters<'_>, &Text> = BTreeMap::new();
    let mut found = BTreeSet::new();
    for (&id, Service { parameters, may_run_everywhere }) in resources {
        let select = |group: &Vec<String>| -> Parameters<'_> {
            let named = parameters.iter().filter(|(name, _)| group.iter().any(|it| it == *name));
            named.map(|(name, value)| (*name, *value)).collect()
        };
        // If the agent names no unique parameters, only equal definitions clash. An OCF agent without parameters
        // usually derives them from the resource's id, whereas a unit is one service.
        let mut identities = Vec::from_iter(unique_groups.iter().map(select));
        identities.extend(unique_groups.is_empty().then(|| parameters.clone()));
        identities.retain(|it| !it.is_empty() || agent.class != "ocf");
        for identity in identities {
            let what = match unique_groups.is_empty() {
                true => "parameters".to_owned(),
                false => {
                    format!("the same '{}'", Vec::from_iter(identity.keys().copied()).join("', '"))
                }
            };
            let first = *seen.entry(identity).or_insert(id);
            // Two such clones add no instance that either forbids. They are common on different sets of nodes.
            let is_harmless = *may_run_everywhere && resources[first].may_run_everywhere;
            found.extend((first != id && !is_harmless).then_some((first, id, what)));
        }
    }
    found
}
