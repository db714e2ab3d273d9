//! Adapts a Pacemaker configuration for import.

use std::collections::BTreeSet;

use rota_cib::resource::Resource;
use rota_cib::validate::unsupported::{is_remote, unsupported_features};
use rota_cib::validate::{Problem, Severity, validate};
use rota_cib::{Cib, Config, Text, remote, zone};
use rota_ids::WallTime;

use super::agents::AgentMetadata;
use super::{ignored_options, references, resource};

/// The configuration without its unsupported parts, and a message for each difference in behaviour.
pub fn adapt_pacemaker_config(
    source: &Config,
    agents: &dyn AgentMetadata,
) -> (Config, Vec<String>) {
    let mut cib = Cib { config: source.clone(), ..Cib::default() };
    rota_cib::unenrolled::remove_invalid_remotes(&mut cib);
    let mut imported = cib.config;
    imported.templates.retain(|template| !is_remote(template));
    let unsupported: BTreeSet<Text> =
        unsupported_features(&imported).into_iter().map(|found| found.id).collect();
    imported.constraints.retain(|constraint| !unsupported.contains(constraint.id()));
    let removed = &resource_ids(source) - &resource_ids(&imported);
    let (mut messages, remaining) = (Vec::new(), unsupported_features(&imported));
    for found in unsupported_features(source).iter().filter(|found| !remaining.contains(found)) {
        if let Problem::NotBuilt { what } = &found.problem {
            messages.push(format!("left out: '{}': {what} is not supported", found.id));
        }
    }
    messages.extend(references::remove_with_references(&mut imported, &removed));
    let remotes = remote::definitions(&imported, WallTime(0), &zone::UTC).into_iter();
    let hosts = remotes.filter(|it| !matches!(it.kind, remote::Kind::Replica(_)));
    messages
        .extend(hosts.map(|it| {
            format!("needs rota-remoted: {0}: rota cluster token --remote {0}", it.name)
        }));
    messages.extend(validate(&imported).iter().map(|found| match found.severity {
        Severity::Error => format!("error: {found}"),
        Severity::Warning => format!("warning: {found}"),
    }));
    messages.extend(super::deployment_checks::import_notes(&imported));
    messages.extend(super::lint::connection_warnings(&imported).map(|it| format!("warning: {it}")));
    for pair in imported.properties.iter().flat_map(|set| &set.pairs) {
        let (name, value) =
            (pair.name.as_deref().unwrap_or_default(), pair.value.as_deref().unwrap_or_default());
        messages.extend(
            ignored_options::ignored_reason(
                name,
                value,
                ignored_options::has_watchdog(&imported, &[]),
            )
            .map(|behaviour| format!("no effect: {name}={value}: {behaviour}")),
        );
    }
    let used: BTreeSet<_> = imported.all_primitives().filter_map(resource::agent_spec).collect();
    let missing = used.iter().filter(|agent| agents.describe(agent).is_none());
    messages.extend(missing.map(|agent| {
        if agent.class == "stonith" && !agent.agent.starts_with("fence_") {
            format!(
                "cannot fence: {agent} is a cluster-glue plugin, which cannot confirm that a node is off. Replace \
                 it with a fence_* agent or a watchdog before you stop Pacemaker"
            )
        } else {
            format!("not installed on this host: {agent}")
        }
    }));
    (imported, messages)
}

fn resource_ids(config: &Config) -> BTreeSet<Text> {
    let templates = config.templates.iter().map(|template| template.id.clone());
    config.resources.iter().flat_map(Resource::ids).map(Text::from).chain(templates).collect()
}
