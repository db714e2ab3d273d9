//! Recorded pcs commands produce the same configurations with Rota.

use std::path::PathBuf;

use rota_cib::change::{Author, apply};
use rota_cib::constraint::Constraint;
use rota_cib::nvset::NvSet;
use rota_cib::resource::Resource;
use rota_cib::{Cib, Config, xml};
use rota_edit::Context;
use rota_test_programs::skip;
use rota_types::WallTime;

use super::agents::InstalledAgents;
use super::run;

fn recording_files() -> Vec<PathBuf> {
    let Some(folder) = skip::reference_data("reference/openstack") else { return Vec::new() };
    let entries = std::fs::read_dir(&folder).into_iter().flatten().flatten();
    let mut files: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    files.retain(|path| path.extension().is_some_and(|e| e == "cmds"));
    files.sort();
    assert!(!files.is_empty(), "no commands in {}", folder.display());
    files
}

/// Splits a line. The recording lost its quotes, and one value contains spaces.
fn split_args(line: &str) -> Vec<String> {
    let policy = "set_policy=ha-all ^(?!amq\\.).* {\"ha-mode\":\"exactly\",\"ha-params\":2}";
    let marked = line.replace(policy, "@policy@");
    let args = marked.split_whitespace().skip(1);
    args.map(|word| word.replace("@policy@", policy)).collect()
}

/// Normalises insignificant ordering and shortened ids.
fn normalise(config: &mut Config) {
    let sets = |sets: &mut Vec<NvSet>| {
        for set in sets.iter_mut() {
            set.pairs.sort_by(|a, b| a.name.cmp(&b.name));
        }
    };
    sets(&mut config.properties);
    for pair in config.properties.iter_mut().flat_map(|set| &mut set.pairs) {
        pair.id = None;
    }
    for node in &mut config.nodes {
        sets(&mut node.attributes);
    }
    for resource in &mut config.resources {
        sets(resource.meta_mut());
        for primitive in resource.primitives_mut() {
            sets(&mut primitive.parameters);
            sets(&mut primitive.meta);
            for op in &mut primitive.operations.ops {
                op.attributes.sort();
            }
        }
    }
}

/// The configuration before the first command: nodes, and what the cluster itself had written.
fn initial_cib(golden: &Cib) -> Cib {
    let mut cib = golden.clone();
    let config = &mut cib.config;
    config.resources.clear();
    config.constraints.clear();
    for set in &mut config.properties {
        set.pairs.retain(|pair| pair.name.as_deref() == Some("cluster-infrastructure"));
    }
    // Attributes of remote nodes were written by hand after the commands.
    for node in &mut config.nodes {
        if node.kind.is_none() {
            node.attributes.clear();
        }
    }
    cib
}

#[test]
fn real_commands_make_the_configurations_that_pcs_made() {
    let files = recording_files();
    if !files.is_empty() && !InstalledAgents::has_required_agents() {
        skip::missing("the agents are not installed");
        return;
    }
    let mut commands = 0;
    for path in files {
        let document = std::fs::read(path.with_extension("")).unwrap();
        let golden = xml::read(&document).unwrap();
        let mut cib = initial_cib(&golden);
        for line in std::fs::read_to_string(&path).unwrap().lines() {
            let context = Context {
                cib: &cib,
                agents: &InstalledAgents,
                local_node: None,
                now: WallTime(0),
                scheduler_context: None,
                zone: &rota_cib::zone::UTC,
                softdog_device: || None,
            };
            let outcome =
                run(&split_args(line), &context).unwrap_or_else(|e| panic!("{line}: {e}"));
            commands += 1;
            let before = cib.config.clone();
            for change in outcome.changes_to_commit(&cib.clone(), Author::default()) {
                apply(&mut cib, &change, WallTime(0)).unwrap();
            }
            assert_ne!(cib.config, before, "{line}");
        }
        let (mut ours, mut theirs) = (cib.config, golden.config);
        // Resources created --disabled were enabled by hand afterwards.
        for resource in &mut ours.resources {
            for pair in resource.meta_mut().iter_mut().flat_map(|set| &mut set.pairs) {
                if pair.name.as_deref() == Some("target-role") {
                    pair.value = Some("Started".into());
                }
            }
        }
        normalise(&mut ours);
        normalise(&mut theirs);
        assert_same_config(&path.display().to_string(), &ours, &theirs);
    }
    println!("{commands} commands");
}

fn assert_same_config(file: &str, ours: &Config, theirs: &Config) {
    let text = |r: &Resource| xml::write_resource(r);
    for (a, b) in ours.resources.iter().zip(&theirs.resources) {
        assert_eq!(text(a), text(b), "{file}");
    }
    let text = |c: &Constraint| xml::write_constraint(c);
    for (a, b) in ours.constraints.iter().zip(&theirs.constraints) {
        assert_eq!(text(a), text(b), "{file}");
    }
    assert_eq!(xml::write_config(ours), xml::write_config(theirs), "{file}");
}

#[test]
fn import_preserves_real_configurations_except_remote_nodes() {
    for commands in recording_files() {
        let text = std::fs::read(commands.with_extension("")).expect("the Cib that they make");
        let mut theirs = xml::read(&text).expect("a Cib").config;
        let (imported, remarks) = rota_edit::adapt_pacemaker_config(
            &theirs,
            &super::agents::MockAgents,
            rota_types::WallTime(0),
            &rota_cib::zone::UTC,
        );
        let is_reported = |prefix: &str, id: &str| {
            remarks.iter().any(|line| line.starts_with(prefix) && line.contains(&format!("'{id}'")))
        };
        theirs.nodes.retain(|node| !is_reported("left out", &node.uname));
        theirs.resources.retain(|resource| !is_reported("left out", resource.id()));
        theirs.constraints.retain(|constraint| !is_reported("removed", constraint.id()));
        assert!(imported == theirs, "{commands:?}: {remarks:#?}");
        assert!(!remarks.iter().any(|line| line.starts_with("error")), "{remarks:#?}");
    }
}
