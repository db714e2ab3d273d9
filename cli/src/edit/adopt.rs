//! Adapts a Pacemaker configuration for import.

use std::collections::BTreeSet;

use rota_cib::resource::Resource;
use rota_cib::validate::closed::{closed, is_remote};
use rota_cib::validate::{Problem, Severity, validate};
use rota_cib::{Cib, Config, Text, remote, zone};
use rota_ids::WallTime;

use super::agents::AgentMetadata;
use super::{idle, refs, resource};

/// The configuration without its unsupported parts, and a message for each difference in behaviour.
pub fn adopt(theirs: &Config, agents: &dyn AgentMetadata) -> (Config, Vec<String>) {
    let mut cib = Cib { config: theirs.clone(), ..Cib::default() };
    rota_cib::unenrolled::leave_out_invalid(&mut cib);
    let mut kept = cib.config;
    kept.templates.retain(|template| !is_remote(template));
    let unsupported: BTreeSet<Text> = closed(&kept).into_iter().map(|found| found.id).collect();
    kept.constraints.retain(|constraint| !unsupported.contains(constraint.id()));
    let gone = &ids(theirs) - &ids(&kept);
    let (mut remarks, stays) = (Vec::new(), closed(&kept));
    for found in closed(theirs).iter().filter(|found| !stays.contains(found)) {
        if let Problem::NotBuilt { what } = &found.problem {
            remarks.push(format!("left out: '{}': {what} is not supported", found.id));
        }
    }
    remarks.extend(refs::remove(&mut kept, &gone));
    let remotes = remote::definitions(&kept, WallTime(0), &zone::UTC).into_iter();
    let hosts = remotes.filter(|it| !matches!(it.kind, remote::Kind::Replica(_)));
    remarks
        .extend(hosts.map(|it| {
            format!("needs rota-remoted: {0}: rota cluster token --remote {0}", it.name)
        }));
    remarks.extend(validate(&kept).iter().map(|found| match found.severity {
        Severity::Error => format!("error: {found}"),
        Severity::Warning => format!("warning: {found}"),
    }));
    for pair in kept.properties.iter().flat_map(|set| &set.pairs) {
        let (name, value) =
            (pair.name.as_deref().unwrap_or_default(), pair.value.as_deref().unwrap_or_default());
        remarks.extend(
            idle::instead(name, value).map(|here| format!("no effect: {name}={value}: {here}")),
        );
    }
    let used: BTreeSet<_> = kept.all_primitives().filter_map(resource::agent_of).collect();
    let missing = used.iter().filter(|agent| agents.describe(agent).is_none());
    remarks.extend(missing.map(|agent| {
        if agent.class == "stonith" && !agent.agent.starts_with("fence_") {
            format!(
                "cannot fence: {agent} is a cluster-glue plugin, which cannot confirm that a node is off. Replace \
                 it with a fence_* agent or a watchdog before you stop Pacemaker"
            )
        } else {
            format!("not installed on this host: {agent}")
        }
    }));
    (kept, remarks)
}

fn ids(config: &Config) -> BTreeSet<Text> {
    let templates = config.templates.iter().map(|template| template.id.clone());
    config.resources.iter().flat_map(Resource::ids).map(Text::from).chain(templates).collect()
}
