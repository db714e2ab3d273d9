//! Finds the parts of OpenStack deployments that work under Pacemaker, but not here.

use rota_cib::constraint::{Constraint, Location};
use rota_cib::evaluate::RuleContext;
use rota_cib::index::Index;
use rota_cib::node::NodeKind;
use rota_cib::resource::{Bundle, Resource};
use rota_cib::zone::Zone;
use rota_cib::{Config, Score, Text, remote, zone};
use rota_fencing::agents::{is_evacuation_agent, is_heuristic};
use rota_fencing::shared_outlets;
use rota_types::WallTime;

/// The settings that cannot work. Adding or importing one needs `--force`.
pub fn unusable_settings(config: &Config, now: WallTime, zone: &Zone) -> Vec<String> {
    let mut problems = shared_outlets::conflicts(&rota_fencing::config::devices(config, now, zone));
    for level in &config.fencing_topology {
        let agents = || level.devices.iter().map(|id| agent_of(config, id).unwrap_or_default());
        if agents().all(|it| is_evacuation_agent(it) || is_heuristic(it))
            && let Some(agent) = agents().find(|it| is_evacuation_agent(it))
        {
            problems.push(format!(
                "fencing level {} needs a power device, because {agent} powers nothing off",
                level.id
            ));
        }
    }
    for bundle in bundles_with_resource(config) {
        for constraint in &config.constraints {
            if let Constraint::Location(location) = constraint
                && location.rsc.as_ref() == Some(&bundle.id)
                && let Some(node) = intended_remote(config, location)
            {
                problems.push(format!(
                    "{} places {} on the remote node {node}, but a bundle that contains a resource runs only on members",
                    location.id, bundle.id
                ));
            }
        }
    }
    problems
}

/// The parts of an imported configuration that cannot work, or must restart.
pub(super) fn import_obstacles(config: &Config, now: WallTime, zone: &Zone) -> Vec<String> {
    let restarts = bundles_with_resource(config).map(|Bundle { id, .. }| {
        format!("needs a restart: {id}: containers that Pacemaker started cannot connect to Rota")
    });
    unusable_settings(config, now, zone)
        .iter()
        .map(|it| format!("error: {it}"))
        .chain(restarts)
        .collect()
}

/// What to check about an imported configuration's bundles and evacuation devices.
pub(super) fn import_notes(config: &Config) -> Vec<String> {
    let mut notes = Vec::new();
    for bundle in bundles_with_resource(config) {
        let id = &bundle.id;
        let commands = bundle.container.iter().filter(|(name, _)| name == "run-command");
        notes.extend(commands.map(|_| {
            format!(
                "check: the run-command of {id} must end by executing /usr/sbin/pacemaker-remoted or \
                 /usr/sbin/pacemaker_remoted without arguments; Rota mounts its own daemon there"
            )
        }));
    }
    let unused = config.all_primitives().filter(|it| {
        it.agent.as_deref().is_some_and(is_evacuation_agent)
            && !config.fencing_topology.iter().any(|level| level.devices.contains(&it.id))
    });
    notes.extend(unused.map(|it| {
        format!("no effect: {} runs only after a power device in the same fencing level", it.id)
    }));
    notes
}

fn agent_of<'c>(config: &'c Config, id: &Text) -> Option<&'c str> {
    let device = config.all_primitives().find(|it| it.id == *id)?;
    let template = config.templates.iter().find(|it| device.template.as_ref() == Some(&it.id));
    template.unwrap_or(device).agent.as_deref()
}

fn bundles_with_resource(config: &Config) -> impl Iterator<Item = &Bundle> {
    config.resources.iter().filter_map(|resource| match resource {
        Resource::Bundle(bundle) if bundle.primitive.is_some() => Some(bundle),
        _ => None,
    })
}

/// A remote node that a constraint selects, unless it is a mere preference that a member satisfies too.
fn intended_remote(config: &Config, location: &Location) -> Option<Text> {
    let (index, now) = (Index::new(config), WallTime(0));
    let selects = |node: &Text, kind: &str| {
        let entry = config.nodes.iter().find(|it| it.uname == *node);
        let attribute = |name: &str| match name {
            "#uname" => Some(node.as_str()),
            "#kind" => Some(kind),
            _ => entry?.attributes.iter().find_map(|set| set.get(name)).map(Text::as_str),
        };
        let context = RuleContext { attribute: Some(&attribute), ..RuleContext::new(now, &index) };
        let allows = |score: Option<Score>| score >= Some(Score::ZERO);
        location.node.as_ref() == Some(node) && allows(location.score)
            || location.rules.iter().any(|rule| allows(rule.score) && rule.holds(&context))
    };
    let mut members = config.nodes.iter().filter(|it| it.kind != Some(NodeKind::Remote));
    if location.discovery.as_deref() != Some("exclusive")
        && members.any(|it| selects(&it.uname, "cluster"))
    {
        return None;
    }
    let selected =
        remote::definitions(config, now, &zone::UTC).into_iter().find(|it| match it.kind {
            remote::Kind::Host => selects(&it.name.0, "remote"),
            remote::Kind::Guest(_) => selects(&it.name.0, "container"),
            remote::Kind::Replica(_) => false,
        });
    selected.map(|it| it.name.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A TripleO configuration whose database role is on the node `database`.
    fn config(database: &str, level: &str) -> Config {
        let xml = format!(
            "<cib><configuration><nodes><node id='1' {database}><instance_attributes id='a'>
               <nvpair id='a1' name='galera-role' value='true'/></instance_attributes></node></nodes><resources>
             <primitive id='r1' class='ocf' provider='pacemaker' type='remote'/>
             <primitive id='nova' class='stonith' type='fence_compute'/>
             <primitive id='bmc' class='stonith' type='fence_ipmilan'/>
             <bundle id='db'><podman image='i' run-command='kolla_start'/>
               <primitive id='galera' class='ocf' provider='heartbeat' type='galera'/></bundle></resources>
             <constraints><rsc_location id='l' rsc='db' resource-discovery='exclusive'><rule id='r' score='0'>
               <expression id='e' attribute='galera-role' operation='eq' value='true'/></rule></rsc_location></constraints>
             <fencing-topology><fencing-level id='f' index='1' target='r1' devices='{level}'/></fencing-topology>
             </configuration></cib>"
        );
        rota_cib::xml::read(xml.as_bytes()).unwrap().config
    }

    #[test]
    fn only_bundles_on_remote_nodes_and_levels_without_power_are_unusable() {
        assert_eq!(
            unusable_settings(&config("uname='n1'", "bmc,nova"), WallTime(0), &zone::UTC),
            [""; 0]
        );
        let found =
            unusable_settings(&config("uname='r1' type='remote'", "nova"), WallTime(0), &zone::UTC);
        assert!(found[0].starts_with("fencing level f needs a power device"), "{found:?}");
        assert!(found[1].starts_with("l places db on the remote node r1"), "{found:?}");
        let notes = import_notes(&config("uname='n1'", "bmc")).join("\n");
        assert!(
            notes.contains("run-command of db") && notes.contains("no effect: nova"),
            "{notes}"
        );
    }
}
