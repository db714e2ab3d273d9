//! A file that deletes or renames resources is one commit, and they still stop in their configured order.

use rota_cib::change::Author;
use rota_cli::commands::apply_file;
use rota_sim::agents::AgentFault;
use rota_sim::clock::{MS, SECOND};
use rota_sim::operator::Cause;
use rota_sim::world::World;

use crate::client::{View, commit};
use crate::seeds::assert_seeds;
use crate::site::Site;

const STOP_TIMEOUT_MS: u32 = 45_000;

/// Ways in which the service `db` depends on the service `volume`, whose resource is `fs`.
const STACKS: [&[&str]; 7] = [
    &["resource group add g fs db"],
    &["resource group add g fs ip db"],
    &["constraint order fs then db", "constraint colocation add db with fs"],
    &["constraint order set fs ip db"],
    &["tag create storage fs", "resource group add g ip db", "constraint order storage then g"],
    &["resource group add g fs db", "resource clone g"],
    &[
        "resource promotable fs fs-clone notify=true",
        "constraint order promote fs-clone then start db",
        "constraint colocation add db with Promoted fs-clone",
    ],
];

fn file(stack: &[&str]) -> String {
    let create = |id, service| {
        format!(
            "resource create {id} ocf:sim:Service service={service} edition=v0 op monitor interval=3s stop \
             timeout={STOP_TIMEOUT_MS}ms meta resource-stickiness=1000"
        )
    };
    let resources = [create("fs", "volume"), create("ip", "ip"), create("db", "db")];
    let lines = resources.iter().map(String::as_str).chain(stack.iter().copied());
    lines.flat_map(|line| ["rota ", line, "\n"]).collect()
}

/// A settled cluster whose fence devices belong to another file.
fn site_with(seed: u64, file: &str) -> Site {
    let mut site = Site::new(seed);
    for service in ["volume", "ip", "db"] {
        site.world.record_cause(Cause::Service(service.into(), 2));
    }
    let view = View::read(&site.world).expect("a daemon runs");
    apply(&mut site, "base", &rota_cib::xml::write(&view.cib));
    apply(&mut site, "stack", file);
    site.settle();
    assert!(!site.world.active_hosts("db").is_empty(), "seed {seed}: db runs");
    site
}

fn apply(site: &mut Site, name: &str, file: &str) {
    site.world.log(format!("* rota config apply {name} --prune"));
    let view = View::read(&site.world).expect("a daemon runs");
    let outcome = apply_file(&view.context(), name, file, &["--prune", "--force"]).unwrap();
    assert_eq!(outcome.changes_to_commit(&view.cib, Author::default()).len(), 1);
    commit(&mut site.world, &outcome, &view.cib).unwrap();
}

/// What is wrong with a stop or demotion of the volume that is in progress.
fn premature_release(world: &World) -> Option<String> {
    let is_in_use = !world.active_hosts("db").is_empty();
    let mut operations = world.running_operations().filter(|(_, op)| op.resource == "volume");
    operations.find_map(|(host, op)| {
        let is_replica = !world.promoted_hosts("volume").iter().all(|it| *it == host);
        match op.operation.as_str() {
            "stop" | "demote"
                if is_in_use && !is_replica && world.active_hosts("db").contains(&host) =>
            {
                Some(format!("{} runs while db is active", op.key))
            }
            "stop" if op.timeout_ms != STOP_TIMEOUT_MS => {
                Some(format!("{} has lost its timeout", op.key))
            }
            _ => None,
        }
    })
}

/// Applies `edit` to each stack. The stop of `db` is slow, and the transition is often interrupted.
fn run_edit(seed: u64, edit: fn(&str) -> String) -> Site {
    let file = file(STACKS[seed as usize % STACKS.len()]);
    let mut site = site_with(seed, &file);
    for host in 0..site.world.hosts.len() {
        site.world.inject_one_shot_fault(host, "db", "stop", AgentFault::Slow);
    }
    apply(&mut site, "stack", &edit(&file));
    let watch = |world: &mut World, duration| {
        if world.run_until_true(duration, |it| premature_release(it).is_some()) {
            let problem = premature_release(world);
            problem.into_iter().for_each(|it| world.record_violation(it));
        }
    };
    watch(&mut site.world, site.rng.between(0, 8 * SECOND));
    match (site.rng.below(3), site.world.leaders().first()) {
        _ if site.world.violation.is_some() => {}
        (0, _) => site.run("property set batch-limit=20"),
        (1, Some(&(dc, _))) => site.world.crash(dc, 100 * MS),
        _ => {}
    }
    watch(&mut site.world, 90 * SECOND);
    site
}

fn rename(file: &str) -> String {
    file.replace(" fs", " data")
}

#[test]
fn a_renamed_resource_stops_after_its_dependents() {
    assert_seeds(0..21, |seed| {
        let mut world = run_edit(seed, rename).world;
        let renamed = |history: &rota_cib::status::ResourceHistory| history.id == "data";
        let view = View::read(&world).expect("a daemon runs");
        let is_probed = view.cib.status.nodes.iter().flat_map(|it| &it.history).any(renamed);
        if !is_probed || ["volume", "db"].iter().any(|it| world.active_hosts(it).is_empty()) {
            world.record_violation("the services have not returned");
        }
        world
    });
}

#[test]
fn resources_that_are_deleted_together_stop_in_order() {
    assert_seeds(0..21, |seed| {
        let other = |_: &str| "rota resource create new ocf:sim:Service service=new".to_owned();
        let mut world = run_edit(seed, other).world;
        if ["volume", "ip", "db"].iter().any(|it| !world.active_hosts(it).is_empty()) {
            world.record_violation("a deleted resource still runs");
        }
        world
    });
}

#[test]
fn a_deletion_stops_nothing_that_stays() {
    assert_seeds(0..STACKS.len() as u64, |seed| {
        let full = file(STACKS[seed as usize % STACKS.len()]);
        let mut site = site_with(seed, &full);
        site.world.forget_causes();
        site.world.record_cause(Cause::Service("volume".into(), 1));
        let without = full.replace(" g fs", " g").replace("set fs", "set");
        let lines = without.lines().filter(|it| !it.contains(" fs") && !it.contains("storage"));
        apply(&mut site, "stack", &Vec::from_iter(lines).join("\n"));
        site.settle();
        if !site.world.active_hosts("volume").is_empty() {
            site.world.record_violation("the deleted resource still runs");
        }
        site.world
    });
}

#[test]
fn a_deleted_clone_is_notified_of_its_stop() {
    let mut site = site_with(1, &file(STACKS[6]));
    apply(&mut site, "stack", "rota resource create new ocf:sim:Service service=new");
    let is_notified = |world: &World| {
        world
            .running_operations()
            .any(|(_, op)| op.resource == "volume" && op.operation == "notify")
    };
    assert!(site.world.run_until_true(30 * SECOND, is_notified));
}

#[test]
fn a_stop_that_is_blocked_holds_back_what_it_depends_on() {
    let blocking = file(STACKS[0]).replace("ms meta", "ms on-fail=block meta");
    let mut site = site_with(1, &blocking);
    let hosts = site.world.active_hosts("db");
    site.world.break_agent_everywhere("db", "stop", AgentFault::Error);
    apply(&mut site, "stack", "rota resource create new ocf:sim:Service service=new");
    site.world.run_for(60 * SECOND);
    assert!(site.world.violation.is_none(), "{:?}", site.world.violation);
    assert_eq!(
        [site.world.active_hosts("db"), site.world.active_hosts("volume")],
        [hosts.clone(), hosts]
    );
}
