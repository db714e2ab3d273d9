//! A pair never promotes a replica that its lost primary has outdated, and keeps the newer of two histories.

use rota_engine::ClientRequest;
use rota_engine::level::{LATEST, RELEASE_0_5};
use rota_sim::agents::AgentFault;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND};
use rota_sim::run::RunOptions;
use rota_sim::world::World;
use rota_sim::{ReplicatedPair, run_with_database};

use crate::common::{
    add_constraints, assert_healthy, assert_no_violation, log_tail, settled_world_at, shut_down,
    status_of, vip_setup,
};

/// A pair whose primary is on this host.
fn pair_at(level: u32, primary: usize) -> ReplicatedPair {
    let mut world = settled_world_at(level, ReplicatedPair::setup());
    let location =
        format!("rsc='db-clone' role='Promoted' node='{}' score='500'", world.name(primary));
    add_constraints(&mut world, &format!("<rsc_location id='prefer' {location}/>"));
    world.run_for(20 * SECOND);
    assert_eq!(world.promoted_hosts("db"), [primary]);
    ReplicatedPair::new(world)
}

/// The primary commits alone in a split. Then its peer reaches the BMC, and fences it.
fn fence_after_lone_writes(
    level: u32,
    primary: usize,
    meanwhile: impl FnOnce(&mut ReplicatedPair),
) -> ReplicatedPair {
    let mut pair = pair_at(level, primary);
    pair.set_split(true);
    pair.world.net.no_bmc.fill(true);
    assert!(
        pair.run_until_true(60 * SECOND, |it| it.is_outdated(1 - primary)),
        "{}",
        log_tail(&pair.world)
    );
    meanwhile(&mut pair);
    pair.world.net.no_bmc[1 - primary] = false;
    let boot = pair.world.hosts[primary].boot;
    let is_fenced = pair.run_until_true(120 * SECOND, |it| it.world.hosts[primary].boot != boot);
    assert!(is_fenced, "{}", log_tail(&pair.world));
    pair.unbootable = Some(primary);
    pair.run_for(60 * SECOND);
    pair
}

fn reconnect(pair: &mut ReplicatedPair, host: usize) {
    pair.unbootable = None;
    pair.world.net.heal();
    pair.world.power_on(host, SECOND);
    pair.run_for(60 * SECOND);
}

fn confirm(world: &mut World, target: usize) {
    let request = ClientRequest::Confirm { target: world.name(target), by: "root".into() };
    world.send_request(1 - target, ClientAction::Admin, request);
}

fn is_held(world: &World, host: usize) -> bool {
    status_of(world, host).warnings.iter().any(|it| it.contains("db may be promoted only on"))
}

fn has_logged(world: &World, text: &str) -> bool {
    world.story.iter().any(|(_, line)| line.contains(text))
}

#[test]
fn the_promotion_waits_for_a_primary_that_has_committed_alone() {
    let before = fence_after_lone_writes(RELEASE_0_5 - 1, 1, |_| {});
    assert!(before.world.violation.is_some_and(|it| it.what.contains("acknowledged rows")));
    let disturbances: [fn(&mut ReplicatedPair, usize); 3] = [
        |_, _| {},
        |pair, replica| pair.world.crash(replica, 100 * MS),
        |pair, replica| pair.world.pause(replica, 5 * SECOND),
    ];
    for (primary, disturb) in [0, 1].into_iter().flat_map(|host| disturbances.map(|it| (host, it)))
    {
        let mut pair = fence_after_lone_writes(LATEST, primary, |it| disturb(it, 1 - primary));
        assert_no_violation(&pair.world);
        assert!(
            pair.primary().is_none() && is_held(&pair.world, 1 - primary),
            "{}",
            log_tail(&pair.world)
        );
        reconnect(&mut pair, primary);
        assert_healthy(&pair.world);
        assert!(
            pair.primary() == Some(primary) && !is_held(&pair.world, primary),
            "{}",
            log_tail(&pair.world)
        );
        assert!(!has_logged(&pair.world, "sets aside"));
    }
}

#[test]
fn the_hold_outlasts_a_reboot_of_the_survivor_and_a_primary_that_cannot_start() {
    let mut pair = fence_after_lone_writes(LATEST, 1, |_| {});
    pair.world.power_off(0);
    pair.world.power_on(0, SECOND);
    pair.run_for(90 * SECOND);
    assert!(
        pair.world.active_hosts("db") == [0] && is_held(&pair.world, 0),
        "{}",
        log_tail(&pair.world)
    );
    pair.unbootable = None;
    pair.world.power_on(1, SECOND);
    pair.world.inject_one_shot_fault(1, "db", "start", AgentFault::Fail);
    reconnect(&mut pair, 1);
    assert_no_violation(&pair.world);
    assert!(pair.primary().is_none() && is_held(&pair.world, 0), "{}", log_tail(&pair.world));
}

#[test]
fn a_confirmation_promotes_the_replica_and_the_primarys_writes_are_set_aside() {
    let mut world = fence_after_lone_writes(LATEST, 1, |_| {}).world;
    world.hosts[1].bmc = BmcBehaviour::Dead;
    world.power_off(1);
    confirm(&mut world, 1);
    world.run_for(10 * SECOND);
    assert!(world.promoted_hosts("db") == [0] && !is_held(&world, 0), "{}", log_tail(&world));
    world.hosts[1].bmc = BmcBehaviour::Good;
    world.net.heal();
    world.power_on(1, SECOND);
    world.run_for(60 * SECOND);
    assert!(
        has_logged(&world, "n2: sets aside: create the constraint db-outdated"),
        "{}",
        log_tail(&world)
    );
    assert!(world.cib().unwrap().config.constraints.iter().all(|it| it.id() != "db-outdated"));
    assert_healthy(&world);
}

#[test]
fn a_primary_that_lost_power_with_its_bmc_is_replaced_after_one_confirmation_or_its_return() {
    for is_confirmed in [true, false] {
        let mut pair = pair_at(LATEST, 1);
        pair.world.hosts[1].bmc = BmcBehaviour::Dead;
        pair.world.power_off(1);
        pair.run_for(60 * SECOND);
        assert!(is_held(&pair.world, 0), "the status must say what a confirmation risks");
        if is_confirmed {
            confirm(&mut pair.world, 1);
        } else {
            pair.world.hosts[1].bmc = BmcBehaviour::Good;
            pair.world.power_on(1, SECOND);
            pair.world.inject_one_shot_fault(1, "db", "start", AgentFault::Fail);
        }
        assert!(
            pair.run_until_true(60 * SECOND, |it| it.primary() == Some(0)),
            "{}",
            log_tail(&pair.world)
        );
        assert_no_violation(&pair.world);
    }
}

#[test]
fn a_split_that_heals_leaves_no_hold() {
    let mut pair = pair_at(LATEST, 1);
    pair.set_split(true);
    pair.world.net.no_bmc.fill(true);
    pair.run_for(60 * SECOND);
    pair.set_split(false);
    pair.run_for(30 * SECOND);
    assert!(pair.primary() == Some(1) && !is_held(&pair.world, 0), "{}", log_tail(&pair.world));
    pair.world.net.heal();
    pair.unbootable = Some(1);
    assert!(
        pair.run_until_true(30 * SECOND, |it| it.primary() == Some(0)),
        "{}",
        log_tail(&pair.world)
    );
}

#[test]
fn a_short_contact_that_ends_one_hold_does_not_prevent_the_next() {
    for contact in [300 * MS, 900 * MS, 1_500 * MS] {
        let pair = fence_after_lone_writes(LATEST, 1, |pair| {
            pair.run_for(10 * SECOND);
            pair.set_split(false);
            pair.run_for(contact);
            pair.set_split(true);
            assert!(pair.run_until_true(60 * SECOND, |it| it.is_outdated(0)));
        });
        assert_no_violation(&pair.world);
        assert_eq!(pair.primary(), None, "{}", log_tail(&pair.world));
    }
}

#[test]
fn slow_random_splits_lose_no_row_and_need_no_operator() {
    for seed in 1..=8 {
        let outcome = run_with_database(&RunOptions {
            setup: Some(ReplicatedPair::setup()),
            ..RunOptions::new(seed, 6)
        });
        assert!(outcome.violation.is_none(), "seed {seed}:\n{}", outcome.log_tail(120));
    }
}

/// The power-on that followed a cancelled power-off kept interrupting the settling time of the next one.
#[test]
fn slow_a_pending_power_on_does_not_prevent_the_next_fencing() {
    let arguments = "--database --firmware --minutes 5 --seed 910000058".split(' ');
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_rota-sim"))
        .args(arguments)
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
}

/// Whether a change survives that was committed after n1's image was taken. The hosts are shut down in this order.
fn keeps_change_after_restore(level: u32, order: &[usize]) -> bool {
    let mut world = settled_world_at(level, vip_setup(2));
    for host in [1, 0] {
        shut_down(&mut world, host);
        world.power_off(host);
    }
    let image = world.hosts[0].disk.log.backup();
    (0..2).for_each(|host| world.power_on(host, SECOND));
    world.run_for(30 * SECOND);
    add_constraints(&mut world, "<rsc_location id='newer' rsc='vip' node='n2' score='5'/>");
    world.run_for(5 * SECOND);
    order.iter().for_each(|host| shut_down(&mut world, *host));
    (0..2).for_each(|host| world.power_off(host));
    world.restore_sole_member(image);
    world.accept_forks();
    world.run_for(30 * SECOND);
    assert_eq!(world.active_hosts("vip"), [0], "{}", log_tail(&world));
    world.power_on(1, SECOND);
    let is_duplicated = world.run_until_true(90 * SECOND, |it| it.active_hosts("vip").len() > 1);
    assert!(!is_duplicated, "{}", log_tail(&world));
    if level >= RELEASE_0_5 {
        assert_healthy(&world);
    }
    world.violation.is_none()
        && world.cib().is_some_and(|cib| cib.config.constraints.iter().any(|it| it.id() == "newer"))
}

#[test]
fn after_a_start_from_an_old_image_the_history_with_more_changes_wins() {
    assert!(!keeps_change_after_restore(RELEASE_0_5 - 1, &[0, 1]));
    for order in [&[0, 1][..], &[1, 0], &[]] {
        assert!(keeps_change_after_restore(LATEST, order), "{order:?}");
    }
}

#[test]
fn a_restarted_sole_voter_admits_a_peer_that_has_lost_its_log() {
    let mut world = settled_world_at(LATEST, vip_setup(2));
    shut_down(&mut world, 1);
    world.power_off(1);
    world.hosts[1].disk.log.wipe(10_000_000);
    world.crash(0, 100 * MS);
    world.run_for(10 * SECOND);
    world.power_on(1, SECOND);
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}
