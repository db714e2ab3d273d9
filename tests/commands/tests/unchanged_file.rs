//! An unchanged file is applied with `--prune` at random moments, among faults, interventions and agents that write.

use rota_cib::Config;
use rota_cib::change::{Change, Configure, diff};
use rota_cib::nvset::{AGENTS_SET_PREFIX, NvPair, NvSet, is_owners_set};
use rota_cli::commands::apply_file;
use rota_sim::agents::AgentFault;
use rota_sim::clock::{MS, SECOND};
use rota_sim::operator::Cause;
use rota_sim::world::World;

use crate::client::{View, commit, commit_change};
use crate::seeds::assert_seeds;
use crate::site::{Shape, Site};

const STEPS: u32 = 30;

struct Run {
    site: Site,
    file: String,
    /// Whether the file has been applied. The first time, it records what it owns.
    is_adopted: bool,
    /// The host that has lost power.
    down: Option<usize>,
    /// How many of the operator's and the agents' changes were committed.
    commits: u32,
}

#[test]
fn an_unchanged_file_changes_nothing() {
    assert_seeds(1..9, run_seed);
}

fn run_seed(seed: u64) -> World {
    let mut site = Site::new(seed);
    permit_disruptions(&mut site.world);
    for line in site.commands.clone() {
        site.run(&line);
    }
    let view = View::read(&site.world).expect("a daemon runs");
    let export = view.evaluate("config --output-format cmd --show-secrets").unwrap().0.text;
    let node = site.world.name(0);
    let (file, is_applied_first) = match seed % 4 {
        0 => (export, false),
        1 => (rota_cib::xml::write(&view.cib), seed % 8 == 1),
        2 => (export, true),
        // The values that earlier interventions leave behind.
        _ => (
            format!(
                "{export}rota property set maintenance-mode=false\nrota node attribute {node} standby=off\n\
                 rota resource meta r0 target-role=Started is-managed=true\n"
            ),
            true,
        ),
    };
    if is_applied_first {
        let outcome = apply_file(&view.context(), "cluster", &file, &["--prune"]).unwrap();
        commit(&mut site.world, &outcome, &view.cib).unwrap();
    }
    let mut run = Run { site, file, is_adopted: is_applied_first, down: None, commits: 0 };
    for step in 0..STEPS {
        match run.site.rng.below(5) {
            _ if run.site.world.violation.is_some() => break,
            0 => run.inject_fault(),
            1 | 2 => run.write_as_agent(step),
            _ => run.intervene(),
        }
        for _ in 0..run.site.rng.below(12) {
            permit_disruptions(&mut run.site.world);
            run.site.world.run_for(run.site.rng.between(MS, SECOND));
        }
        if run.is_adopted || step >= STEPS / 2 {
            run.apply();
        }
    }
    if run.commits == 0 {
        run.site.world.record_violation("nothing was committed beside the file");
    }
    run.site.world
}

/// Stops and fencing are not this test's subject. Two instances of a service still are a violation.
fn permit_disruptions(world: &mut World) {
    (0..world.hosts.len()).for_each(|host| world.record_cause(Cause::HostFailure(host)));
}

impl Run {
    fn apply(&mut self) {
        let Some(view) = View::read(&self.site.world) else { return };
        let world = &mut self.site.world;
        let outcome = match apply_file(&view.context(), "cluster", &self.file, &["--prune"]) {
            Ok(outcome) => outcome,
            Err(error) => return world.record_violation(format!("the file was refused: {error}")),
        };
        let Some(mut after) = outcome.config.clone() else { return };
        let before = &view.cib.config;
        // The first apply records the owners.
        if !before.properties.iter().any(is_owners_set) {
            after.properties.retain(|set| !is_owners_set(set));
        }
        if *before == after {
            self.is_adopted = commit(world, &outcome, &view.cib).is_ok();
        } else {
            world.record_violation(format!("the file would commit {:?}", diff(before, &after)));
        }
    }

    fn inject_fault(&mut self) {
        let Site { world, rng, resources, .. } = &mut self.site;
        let (host, id) = (rng.index(world.hosts.len()), &resources[rng.index(resources.len())].id);
        match (self.down.take(), rng.below(4)) {
            (Some(host), _) if world.hosts[host].boot.is_none() => world.power_on(host, SECOND),
            (Some(_), _) => {}
            (None, 0) => {
                world.power_off(host);
                self.down = Some(host);
            }
            (None, 1) if world.hosts[host].daemon.is_some() => world.crash(host, SECOND),
            (None, 2) => world.inject_one_shot_fault(host, id, "start", AgentFault::Fail),
            (None, _) => world.kill_service(host, id),
        }
    }

    fn intervene(&mut self) {
        let Site { world, rng, resources, .. } = &mut self.site;
        let (node, resource) =
            (world.name(rng.index(world.hosts.len())), &resources[rng.index(resources.len())]);
        let (id, top) = (&resource.id, resource.top_level_id());
        let lines = [
            "property set maintenance-mode=true".to_owned(),
            "property set maintenance-mode=false".to_owned(),
            "property unset maintenance-mode".to_owned(),
            format!("node standby {node}"),
            format!("node unstandby {node}"),
            format!("node maintenance {node}"),
            format!("node unmaintenance {node}"),
            format!("resource disable {id}"),
            format!("resource enable {id}"),
            format!("resource unmanage {id} --monitor"),
            format!("resource manage {id} --monitor"),
            format!("resource meta {top} maintenance=true"),
            format!("resource meta {top} maintenance=false"),
            format!("resource ban {top} {node}"),
            format!("resource move-with-constraint {top} {node}"),
            format!("resource clear {top}"),
            format!("resource restart {top}"),
        ];
        let line = lines[rng.index(lines.len())].clone();
        self.try_command(&line);
    }

    /// A command may be refused, for example without quorum.
    fn try_command(&mut self, line: &str) {
        let Some(view) = View::read(&self.site.world) else { return };
        let result = view.evaluate(line);
        let result =
            result.and_then(|(outcome, _)| commit(&mut self.site.world, &outcome, &view.cib));
        self.commits += u32::from(result.is_ok());
        self.site.world.log(format!("* rota {line}: {result:?}"));
    }

    /// Writes what the agents of DRBD, PostgreSQL and MariaDB keep in the configuration, and an unknown agent's state.
    fn write_as_agent(&mut self, step: u32) {
        let Site { world, rng, resources, .. } = &mut self.site;
        let (host, value) = (rng.index(world.hosts.len()), step.to_string());
        let node = world.name(host);
        let replicated = resources.iter().find(|it| it.shape == Shape::Promotable);
        let top = replicated.unwrap_or(&resources[0]).top_level_id();
        let ban = ["drbd-fence-by-handler-r0", "site-handler-r0"][rng.index(2)];
        match rng.below(6) {
            0 | 1 => self.try_command(&format!(
                "constraint location {top} rule constraint-id={ban} role=Promoted score=-INFINITY #uname ne {node}"
            )),
            2 => self.try_command(&format!("constraint delete {ban}")),
            3 => self.edit(|config| {
                let name = ["db-data-status", "master-db"][step as usize % 2];
                set(&mut config.nodes[host].attributes, &format!("nodes-{node}"), name, &value);
            }),
            4 => self.edit(|config| {
                let id = format!("{AGENTS_SET_PREFIX}-{node}");
                set(&mut config.nodes[host].attributes, &id, "site_state", &value);
            }),
            _ => self.edit(|config| {
                let name = ["db_REPL_INFO", "source"][step as usize % 2];
                set(&mut config.properties, "replication", name, &value);
            }),
        }
    }

    fn edit(&mut self, edit: impl FnOnce(&mut Config)) {
        let Some(view) = View::read(&self.site.world) else { return };
        let mut config = view.cib.config.clone();
        edit(&mut config);
        let (base, edits) = (Some(view.cib.header.version), diff(&view.cib.config, &config));
        let change = Change::Configure(Configure { base, edits, ..Configure::default() });
        self.commits += u32::from(commit_change(&mut self.site.world, change).is_ok());
    }
}

fn set(sets: &mut Vec<NvSet>, id: &str, name: &str, value: &str) {
    if !sets.iter().any(|set| set.id.as_deref() == Some(id)) {
        sets.push(NvSet { id: Some(id.into()), ..NvSet::default() });
    }
    let set = sets.iter_mut().find(|set| set.id.as_deref() == Some(id)).expect("it was added");
    set.pairs.retain(|pair| pair.name.as_deref() != Some(name));
    let [id, name, value] = [&format!("{id}-{name}"), name, value].map(|it| Some(it.into()));
    set.pairs.push(NvPair { id, name, value, id_ref: None });
}
