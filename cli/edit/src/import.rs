//! Adapts a Pacemaker configuration for import.

use std::collections::BTreeSet;

use rota_cib::resource::Resource;
use rota_cib::validate::corosync::dependency_warning;
use rota_cib::validate::unsupported::{is_remote, unsupported_features};
use rota_cib::validate::{Problem, Severity, validate};
use rota_cib::zone::Zone;
use rota_cib::{Cib, Config, Text, remote, zone};
use rota_types::WallTime;

use super::agents::{AgentMetadata, agent_spec};
use super::{deployment_checks, ignored_options, references};

/// The configuration without its unsupported parts, and a message for each difference in behaviour.
pub fn adapt_pacemaker_config(
    source: &Config,
    agents: &dyn AgentMetadata,
    now: WallTime,
    zone: &Zone,
) -> (Config, Vec<String>) {
    let Adaptation { config, obstacles, notes } = adapt(source, agents, now, zone);
    let messages = [obstacles, remote_host_notes(&config), notes].concat();
    (config, messages)
}

/// A Pacemaker configuration as Rota would run it.
pub struct Adaptation {
    /// The configuration without its unsupported parts.
    pub config: Config,
    /// What would stop working, or restart.
    pub obstacles: Vec<String>,
    /// The other differences in behaviour.
    pub notes: Vec<String>,
}

/// Removes the unsupported parts of a Pacemaker configuration, and lists the differences in behaviour.
pub fn adapt(
    source: &Config,
    agents: &dyn AgentMetadata,
    now: WallTime,
    zone: &Zone,
) -> Adaptation {
    let mut cib = Cib { config: source.clone(), ..Cib::default() };
    rota_cib::unenrolled::remove_invalid_remotes(&mut cib);
    let mut imported = cib.config;
    imported.templates.retain(|template| !is_remote(template));
    let unsupported: BTreeSet<Text> =
        unsupported_features(&imported).into_iter().map(|found| found.id).collect();
    imported.constraints.retain(|constraint| !unsupported.contains(constraint.id()));
    let removed = &resource_ids(source) - &resource_ids(&imported);
    let (mut obstacles, remaining) = (Vec::new(), unsupported_features(&imported));
    for found in unsupported_features(source).iter().filter(|found| !remaining.contains(found)) {
        if let Problem::Unsupported { what } = &found.problem {
            obstacles.push(format!("left out: '{}': {what} is not supported", found.id));
        }
    }
    obstacles.extend(references::remove_with_references(&mut imported, &removed));
    let mut notes = Vec::new();
    for found in validate(&imported) {
        match found.severity {
            Severity::Error => obstacles.push(format!("error: {found}")),
            Severity::Warning if needs_corosync(&imported, &found.id) => {
                obstacles.push(format!("warning: {found}"))
            }
            Severity::Warning => notes.push(format!("warning: {found}")),
        }
    }
    obstacles.extend(deployment_checks::import_obstacles(&imported, now, zone));
    notes.extend(deployment_checks::import_notes(&imported));
    notes.extend(super::lint::connection_warnings(&imported).map(|it| format!("warning: {it}")));
    for pair in imported.properties.iter().flat_map(|set| &set.pairs) {
        let (name, value) =
            (pair.name.as_deref().unwrap_or_default(), pair.value.as_deref().unwrap_or_default());
        notes.extend(
            ignored_options::ignored_reason(
                name,
                value,
                ignored_options::has_watchdog(&imported, &[]),
            )
            .map(|behaviour| format!("no effect: {name}={value}: {behaviour}")),
        );
    }
    let used: BTreeSet<_> = imported.all_primitives().filter_map(agent_spec).collect();
    for agent in used.iter().filter(|agent| agents.describe(agent).is_none()) {
        if agent.class == "stonith" && !agent.agent.starts_with("fence_") {
            obstacles.push(format!(
                "cannot fence: {agent} is a cluster-glue plugin, which cannot confirm that a node is off. Replace \
                 it with a fence_* agent or a watchdog before you stop Pacemaker"
            ));
        } else {
            notes.push(format!("not installed on this host: {agent}"));
        }
    }
    Adaptation { config: imported, obstacles, notes }
}

/// The commands that admit the remote and guest nodes.
pub fn remote_host_notes(config: &Config) -> Vec<String> {
    let remotes = remote::definitions(config, WallTime(0), &zone::UTC).into_iter();
    let hosts = remotes.filter(|it| !matches!(it.kind, remote::Kind::Replica(_)));
    hosts
        .map(|it| format!("needs rota-remoted: {0}: rota cluster token --remote {0}", it.name))
        .collect()
}

fn needs_corosync(config: &Config, id: &str) -> bool {
    config.all_primitives().filter(|it| it.id == id).any(|it| {
        dependency_warning(it.provider.as_deref(), it.agent.as_deref().unwrap_or_default())
            .is_some()
    })
}

fn resource_ids(config: &Config) -> BTreeSet<Text> {
    let templates = config.templates.iter().map(|template| template.id.clone());
    config.resources.iter().flat_map(Resource::ids).map(Text::from).chain(templates).collect()
}
