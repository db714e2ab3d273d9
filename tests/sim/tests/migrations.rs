//! Interrupted migrations, after which either node may have the resource.

use rota_cib::change::{Change, Configure, Edit, List};
use rota_node::level::{LEVEL, OWED};
use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::chaos::Profile;
use rota_sim::client::Step;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::pieces::{Kind, Piece};
use rota_sim::run::{Plan, run};
use rota_sim::setup::Setup;
use rota_sim::world::{What, World};

use crate::common::{cluster, constrain, cut_off, fine, place, stands_at, tail, until};

fn is_told(world: &World, since: Time, what: &str) -> bool {
    world.story.iter().any(|(at, line)| *at >= since && line.contains(what))
}

/// A cluster in which a migration with this fault has just begun, and its source and target.
fn migrating(trick: Trick, before: impl FnOnce(&mut World)) -> (World, usize, usize) {
    let mut world = cluster(vec![migrant()], Vec::new());
    before(&mut world);
    migrate(world, trick)
}

fn migrant() -> Piece {
    let mut vm = Piece::plain("vm", Kind::Migrating);
    vm.habits.literal = true;
    vm
}

fn migrate(mut world: World, trick: Trick) -> (World, usize, usize) {
    let (source, since) = (place(&world, "vm"), world.now);
    world.trick(source, "vm", "migrate_to", trick);
    world.administer(Deed::Ban(0, source, 3));
    while !is_told(&world, since, "begins vm_migrate_to") {
        assert!(world.now < since + 5 * SECOND, "it stays\n{}", tail(&world));
        world.run_for(MS);
    }
    let state = world.hosts[source].daemon.as_ref().map(|daemon| daemon.node.state());
    let is_target =
        |host: &usize| state.is_some_and(|it| !it.migrating_to(&world.name(*host)).is_empty());
    let target = (0..3).find(is_target).expect("the log has it");
    (world, source, target)
}

/// The target's stop without quorum precedes the arrival, so it proves nothing.
#[test]
fn a_resource_that_arrives_without_quorum_is_probed() {
    for first_back in 0..3 {
        let (mut world, ..) = migrating(Trick::Slow, |world| world.net.migrates_apart = true);
        world.run_for(200 * MS);
        (0..3).for_each(|host| cut_off(&mut world, host, true));
        world.run_for(8 * SECOND);
        assert!(is_told(&world, 0, "ends vm_migrate_to"), "{}", tail(&world));
        // Vary which node reports its results first.
        cut_off(&mut world, first_back, false);
        world.run_for(20 * MS);
        (0..3).for_each(|host| cut_off(&mut world, host, false));
        world.run_for(60 * SECOND);
        fine(&world);
        place(&world, "vm");
    }
}

/// The next DC's probe of the target may precede the arrival.
#[test]
fn a_refresh_does_not_end_a_migration_under_way() {
    let ways = [(true, SECOND), (false, SECOND), (false, 2 * SECOND)];
    for (dc, (crashes_first, pause)) in (0..3).flat_map(|dc| ways.map(|way| (dc, way))) {
        let (mut world, _, target) = migrating(Trick::Slow, |world| lead(world, dc));
        let mut deeds: [fn(&mut World); 2] = [
            |world| world.administer(Deed::Refresh(0)),
            |world| world.crash(world.leaders()[0].0, 200 * MS),
        ];
        if crashes_first {
            deeds.reverse();
        }
        world.administer(Deed::Ban(0, target, 600));
        for deed in deeds {
            world.run_for(pause);
            deed(&mut world);
        }
        world.run_for(30 * SECOND);
        fine(&world);
        place(&world, "vm");
    }
}

/// Daemons are restarted until this host leads.
fn lead(world: &mut World, host: usize) {
    for _ in 0..20 {
        let leader = world.leaders()[0].0;
        if leader == host {
            return;
        }
        world.crash(leader, 200 * MS);
        world.run_for(15 * SECOND);
    }
}

/// The target's history does not show the resource.
#[test]
fn a_target_that_leaves_has_left_running_what_may_have_arrived() {
    let (mut world, _, target) = migrating(Trick::Lie, |_| {});
    world.administer(Deed::Maintenance(true));
    world.run_for(3 * SECOND);
    assert_eq!(place(&world, "vm"), target);
    world.later(0, What::Client(Step::Leave(target)));
    until(&mut world, 10 * SECOND, "it stays", |world| world.hosts[target].daemon.is_none());
    world.administer(Deed::Maintenance(false));
    world.run_for(60 * SECOND);
    fine(&world);
    place(&world, "vm");
}

/// Sets `resource-discovery=never` on all nodes.
fn never(world: &mut World) {
    let nodes = (0..3).map(|host| world.name(host).to_string());
    let place = |node| {
        format!(
            "<rsc_location id='never-{node}' rsc='vm' node='{node}' score='0' resource-discovery='never'/>"
        )
    };
    constrain(world, &nodes.map(place).collect::<String>());
    world.run_for(5 * SECOND);
}

/// The source loses power after the arrival.
#[test]
fn the_target_is_probed_despite_resource_discovery_never() {
    let (mut world, source, target) = migrating(Trick::Slow, never);
    world.administer(Deed::Ban(0, target, 600));
    arrives_unheard(&mut world, source);
    world.power_off(source);
    world.run_for(60 * SECOND);
    fine(&world);
    place(&world, "vm");
}

/// The record of the first arrival must not count for the second.
#[test]
fn a_migration_is_not_over_because_an_earlier_one_went_the_same_way() {
    let there_and_back = |world: &mut World| {
        let home = place(world, "vm");
        world.administer(Deed::Ban(0, home, 5));
        world.run_for(10 * SECOND);
        world.administer(Deed::Ban(0, place(world, "vm"), 5));
        world.run_for(10 * SECOND);
        assert_eq!(place(world, "vm"), home);
    };
    let (mut world, _, target) = migrating(Trick::Slow, there_and_back);
    world.run_for(200 * MS);
    world.crash(world.leaders()[0].0, 200 * MS);
    world.run_for(SECOND);
    world.administer(Deed::Ban(0, target, 20));
    world.run_for(5 * SECOND);
    world.administer(Deed::Edit(0));
    world.run_for(60 * SECOND);
    fine(&world);
    place(&world, "vm");
}

#[test]
fn a_minority_stops_what_arrives_after_it_has_stopped_everything() {
    let (mut world, ..) = migrating(Trick::Slow, |world| world.net.migrates_apart = true);
    world.run_for(200 * MS);
    (0..3).for_each(|host| cut_off(&mut world, host, true));
    world.run_for(30 * SECOND);
    assert_eq!(world.active("vm"), [0_usize; 0], "{}", tail(&world));
}

#[test]
fn a_resource_deleted_during_its_migration_is_stopped_on_either_node() {
    let ways = [Trick::Slow, Trick::Lie].map(|trick| [(trick, false), (trick, true)]);
    for (trick, dc_dies) in ways.concat() {
        let (mut world, ..) = migrating(trick, |_| {});
        delete(&mut world);
        world.run_for(100 * MS);
        if dc_dies {
            world.crash(world.leaders()[0].0, 200 * MS);
        }
        world.run_for(15 * SECOND);
        assert_eq!(world.active("vm"), [0_usize; 0], "{trick:?} {dc_dies}\n{}", tail(&world));
    }
}

#[test]
fn some_seeds_survive_faults_during_migrations() {
    for seed in [10_012, 10_057, 116_006, 116_014, 116_040] {
        let setup = Setup { hosts: 3, ..Setup::rough(seed).with_habits(seed) }.with_a_migrant();
        let (setup, profile) = (Some(setup), Some(Profile::rough(seed).moving()));
        let (until, migrates_apart) = (Some(300 * SECOND), seed > 100_000);
        fine(&run(&Plan { setup, profile, until, migrates_apart, ..Plan::of(seed, 10) }).world);
    }
}

/// Clearing its failure must not erase that the start has begun.
#[test]
fn a_resource_deleted_during_a_failing_start_is_stopped() {
    let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
    (0..3).for_each(|host| world.trick(host, "extra", "start", Trick::Hang));
    world.administer(Deed::Add);
    until(&mut world, SECOND, "it does not begin", |world| is_told(world, 0, "begins extra_start"));
    world.administer(Deed::Delete);
    world.run_for(30 * SECOND);
    assert!(is_told(&world, 0, "ends extra_stop"), "{}", tail(&world));
}

/// Lets the resource arrive while the source hangs and cannot report that.
fn arrives_unheard(world: &mut World, source: usize) {
    let since = world.story.iter().rfind(|(_, line)| line.contains("begins vm_migrate_to"));
    world.run_until(since.expect("it has begun").0 + 3_700 * MS);
    world.hang(source, 5 * SECOND);
    until(world, SECOND, "it does not arrive", |world| is_told(world, 0, "ends vm_migrate_to"));
}

#[test]
fn a_target_that_is_banned_without_discovery_during_the_migration_is_probed() {
    let (mut world, source, target) = migrating(Trick::Slow, |_| {});
    let node = world.name(target);
    let ban = format!("node='{node}' score='-INFINITY' resource-discovery='never'");
    constrain(&mut world, &format!("<rsc_location id='never' rsc='vm' {ban}/>"));
    arrives_unheard(&mut world, source);
    world.power_off(source);
    world.run_for(20 * SECOND);
    fine(&world);
    assert_ne!(place(&world, "vm"), target);
}

#[test]
fn a_resource_deleted_and_refreshed_during_its_migration_is_stopped() {
    let (mut world, source, _) = migrating(Trick::Slow, |_| {});
    delete(&mut world);
    world.run_for(SECOND);
    world.administer(Deed::Refresh(0));
    arrives_unheard(&mut world, source);
    world.power_off(source);
    world.run_for(10 * SECOND);
    assert_eq!(world.active("vm"), [0_usize; 0], "{}", tail(&world));
}

fn delete(world: &mut World) {
    let gone = [(List::Constraints, "ban-vm"), (List::Resources, "vm")];
    let edits = gone.map(|(list, id)| Edit::Remove { list, id: id.into() }).into();
    world.change(Change::Configure(Configure { edits, ..Configure::default() }));
}

/// A probe and a stop with the new parameters would miss the instance that has arrived.
#[test]
fn a_resource_edited_during_its_migration_is_stopped_with_its_old_parameters() {
    let faults: [fn(&mut World, usize); 3] = [
        |_, _| {},
        |world, _| world.crash(world.leaders()[0].0, 200 * MS),
        |world, source| {
            arrives_unheard(world, source);
            world.power_off(source);
        },
    ];
    for (fault, goes_well) in [(0, false), (1, true), (2, true)] {
        let (mut world, source, target) = migrating(Trick::Slow, |_| {});
        world.administer(Deed::Edit(0));
        world.administer(Deed::Ban(0, source, 600));
        world.run_for(100 * MS);
        if !goes_well {
            world.trick(target, "vm", "migrate_from", Trick::Fail);
        }
        faults[fault](&mut world, source);
        world.run_for(30 * SECOND);
        fine(&world);
        let runs_as = &world.hosts[place(&world, "vm")].run.services.editions;
        assert_eq!(runs_as.get("vm").map(|edition| edition.as_str()), Some("2"), "fault {fault}");
        // No instance with the old parameters may remain.
        world.administer(Deed::Disable(0, true));
        world.run_for(10 * SECOND);
        assert_eq!(world.active("vm"), [0_usize; 0], "fault {fault}\n{}", tail(&world));
    }
}

/// The target must not keep probing with the old parameters.
#[test]
fn an_edited_resource_that_never_arrives_starts_with_its_new_parameters() {
    let (mut world, source, _) = migrating(Trick::Slow, |_| {});
    world.administer(Deed::Edit(0));
    world.run_for(100 * MS);
    world.power_off(source);
    world.run_for(10 * SECOND);
    fine(&world);
    let runs_as = &world.hosts[place(&world, "vm")].run.services.editions;
    assert_eq!(runs_as.get("vm").map(|edition| edition.as_str()), Some("2"));
}

/// A migration is interrupted, its target is probed too early, and the stop on its source fails and expires.
fn expiring(level: u32, dc: usize, trick: Trick, is_probed: bool) -> World {
    let vm = Piece { failure_timeout_s: Some(10), ..migrant() };
    let mut world = stands_at(level, Setup::of_pieces(vec![vm], Vec::new()));
    lead(&mut world, dc);
    // Quorum needs both remaining nodes, so the failed stop causes no fencing.
    world.later(0, What::Client(Step::Leave(2)));
    world.run_for(10 * SECOND);
    if !is_probed {
        never(&mut world);
    }
    let (mut world, source, target) = migrate(world, trick);
    world.trick(source, "vm", "stop", Trick::Fail);
    world.administer(Deed::Ban(0, target, 600));
    world.run_for(SECOND);
    world.crash(world.leaders()[0].0, 200 * MS);
    world.run_for(SECOND);
    world.administer(Deed::Refresh(0));
    world.run_for(60 * SECOND);
    world
}

/// The second probe waits for a successful stop on the source, which never comes.
#[test]
fn the_target_is_probed_when_a_failure_on_the_source_expires() {
    let ways = [Trick::Slow, Trick::Lie, Trick::Hang].map(|trick| [(trick, false), (trick, true)]);
    let ways = ways.concat();
    let wrong_at = |level| -> Vec<String> {
        let all = (0..2).flat_map(|dc| ways.iter().map(move |way| (dc, way.0, way.1)));
        let judge = |(dc, trick, is_probed)| {
            let world = expiring(level, dc, trick, is_probed);
            let (found, active) = (&world.violation, world.active("vm"));
            (found.is_some() || active.len() != 1)
                .then(|| format!("DC {dc}, {trick:?}, {is_probed}: {found:?}, on {active:?}"))
        };
        all.filter_map(judge).collect()
    };
    assert_eq!(wrong_at(LEVEL), Vec::<String>::new());
    let before = wrong_at(OWED - 1);
    assert!(before.iter().any(|one| one.contains("vm is active on")), "{before:?}");
}
