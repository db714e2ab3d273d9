//! Remote and guest nodes.

use rota_cib::change::{Change, Configure, Edit, List};
use rota_node::remotes::Response;
use rota_sim::agents::Trick;
use rota_sim::client::Step;
use rota_sim::clock::{MS, SECOND};
use rota_sim::pieces::{Kind, Piece};
use rota_sim::remotes::{self, Fleet};
use rota_sim::run::Plan;
use rota_sim::setup::Setup;
use rota_sim::world::{What, World};

use crate::common::{constrain, cut_off, fine, stands, tail, until};

fn cluster_with(fleet: Fleet, fences: bool) -> World {
    let mut world = stands(Setup {
        fences,
        ..Setup::of_pieces(vec![Piece::plain("vip", Kind::Single)], Vec::new())
    });
    world.planning_max = 10 * MS;
    world.add_remotes(&fleet);
    until(&mut world, 60 * SECOND, "the remote nodes did not settle", |w| {
        w.remotes_unsettled().is_none()
    });
    world.run_for(15 * SECOND);
    assert_eq!(world.holders("svc1"), ["r1".into()], "{}", tail(&world));
    world
}

fn two_hosts() -> Fleet {
    Fleet { hosts: 2, services: 1, ..Fleet::default() }
}

fn record(world: &World, name: &str) -> rota_node::state::Remote {
    let leader = world.hosts[world.leaders()[0].0].daemon.as_ref().unwrap();
    leader.node.state().remote_named(&name.into()).unwrap().clone()
}

/// Nothing starts on a remote node and none is fenced within a minute.
#[track_caller]
fn is_harmless(world: &mut World, fault: impl FnOnce(&mut World)) {
    let before = (world.remotes.starts, world.remotes.fenced);
    fault(world);
    world.run_for(60 * SECOND);
    fine(world);
    assert_eq!((world.remotes.starts, world.remotes.fenced), before, "{}", tail(world));
}

fn recovers(world: &mut World) {
    until(world, 15 * SECOND, "svc1 was not recovered", |w| {
        w.holders("svc1").iter().any(|it| it.as_str() != "r1")
    });
}

#[test]
fn losing_a_gateway_or_a_remote_daemon_restarts_nothing() {
    let mut world = cluster_with(two_hosts(), true);
    let gateway = |world: &World| world.place_of(record(world, "r1").gateway.unwrap()).unwrap();
    is_harmless(&mut world, |w| w.power_off(gateway(w)));
    is_harmless(&mut world, |w| w.pause(gateway(w), 30 * SECOND));
    is_harmless(&mut world, |w| w.crash(gateway(w), 100 * MS));
    is_harmless(&mut world, |w| w.crash_remote(0, 2 * SECOND));
    is_harmless(&mut world, |w| {
        let member = gateway(w);
        w.remotes.hosts[0].unreachable.insert(member);
    });
    assert_eq!(world.remotes_unsettled(), None);
}

#[test]
fn an_outage_of_all_members_resets_no_remote_node() {
    let mut world = cluster_with(two_hosts(), true);
    is_harmless(&mut world, |w| (0..3).for_each(|place| w.power_off(place)));
    is_harmless(&mut world, |w| (0..3).for_each(|place| w.power_on(place, SECOND)));
    is_harmless(&mut world, |w| (0..3).for_each(|place| cut_off(w, place, true)));
    is_harmless(&mut world, |w| (0..3).for_each(|place| cut_off(w, place, false)));
    assert_eq!(world.remotes_unsettled(), None);
}

#[test]
fn a_start_that_waited_for_quorum_follows_its_order_constraint() {
    let mut world = cluster_with(two_hosts(), true);
    constrain(
        &mut world,
        "<rsc_order id='order' first='vip' then='svc1'/>\
         <rsc_location id='ban' rsc='svc1'><rule id='ban-rule' score='-INFINITY'>\
         <expression id='ban-all' attribute='#uname' operation='defined'/></rule></rsc_location>",
    );
    let dc = world.leaders()[0].0;
    let (stays, leaves) = ((dc + 1) % 3, (dc + 2) % 3);
    world.later(0, What::Client(Step::Leave(leaves)));
    world.run_for(20 * SECOND);
    assert!(world.holders("svc1").is_empty() && world.hosts[leaves].departed);

    let edits = vec![Edit::Remove { list: List::Constraints, id: "ban".into() }];
    world.change(Change::Configure(Configure { edits, ..Configure::default() }));
    let deadline = world.now + SECOND;
    while !world.scheduled().any(|what| matches!(what, What::Planned(..))) {
        assert!(world.now < deadline, "the scheduler did not run");
        world.run_for(MS / 10);
    }
    cut_off(&mut world, stays, true);
    world.run_for(15 * SECOND);
    assert!(world.active("vip").is_empty() && world.holders("svc1").is_empty());

    (0..3).for_each(|place| world.trick(place, "vip", "start", Trick::Slow));
    cut_off(&mut world, stays, false);
    until(&mut world, 15 * SECOND, "vip did not start", |w| !w.active("vip").is_empty());
    let starts = |w: &World| {
        w.hosts.iter().any(|host| {
            host.run.services.runs.values().any(|run| run.op.key.to_string() == "vip_start_0")
        })
    };
    assert!(starts(&world));
    while starts(&world) {
        assert!(world.holders("svc1").is_empty(), "{}", tail(&world));
        world.run_for(10 * MS);
    }
    until(&mut world, 15 * SECOND, "svc1 did not start", |w| !w.holders("svc1").is_empty());
}

#[test]
fn a_lost_host_is_fenced_once_and_its_resources_are_recovered() {
    let faults: [fn(&mut World); 3] = [
        |w| w.remote_off(0),
        |w| w.remotes.hosts[0].cut = [true; 2],
        |w| w.remotes.hosts[0].paused_until = u64::MAX,
    ];
    for fault in faults {
        let mut world = cluster_with(two_hosts(), true);
        fault(&mut world);
        recovers(&mut world);
        world.run_for(60 * SECOND);
        fine(&world);
        assert_eq!(world.remotes.fenced, 1, "{}", tail(&world));
    }
}

#[test]
fn nothing_is_recovered_until_fencing_succeeds() {
    let mut world = cluster_with(two_hosts(), true);
    (world.remotes.hosts[0].is_bmc_dead, world.remotes.hosts[0].cut) = (true, [true; 2]);
    is_harmless(&mut world, |_| {});
    assert_eq!(world.holders("svc1"), ["r1".into()]);
    world.remotes.hosts[0].is_bmc_dead = false;
    until(&mut world, 120 * SECOND, "it was not fenced", |w| w.remotes.fenced == 1);
    recovers(&mut world);
}

#[test]
fn the_loss_of_one_network_is_handled_as_configured() {
    let mut world = cluster_with(two_hosts(), true);
    is_harmless(&mut world, |w| w.remotes.hosts[0].cut = [false, true]);
    assert!(!record(&world, "r1").networks["storage"]);
    is_harmless(&mut world, |w| w.remotes.hosts[0].cut = [true, false]);
    assert_eq!(record(&world, "r1").loss.unwrap().response, Response::Wait);
    is_harmless(&mut world, |w| w.remotes.hosts[0].cut = [false, false]);
    assert_eq!(world.remotes_unsettled(), None);

    let mut world = cluster_with(
        Fleet { parameters: vec![("fence_when_lost", "storage")], ..two_hosts() },
        true,
    );
    world.remotes.hosts[0].cut = [false, true];
    recovers(&mut world);
    world.run_for(120 * SECOND);
    assert_eq!(world.remotes.fenced, 1, "{}", tail(&world));
    world.remotes.hosts[0].cut = [false, false];
    until(&mut world, 15 * SECOND, "it did not return", |w| w.remotes_unsettled().is_none());
}

#[test]
fn without_fencing_a_lost_host_is_offline() {
    let mut world = cluster_with(two_hosts(), false);
    world.remote_off(0);
    recovers(&mut world);
    assert_eq!(world.remotes.fenced, 0);
}

#[test]
fn a_host_that_shuts_down_is_drained_and_not_fenced() {
    let mut world = cluster_with(two_hosts(), true);
    world.shut_down_remote(0);
    recovers(&mut world);
    world.run_for(5 * SECOND);
    assert!(world.remotes.hosts[0].services.active.is_empty(), "{}", tail(&world));
    is_harmless(&mut world, |w| w.remote_off(0));
    world.remote_on(0, SECOND);
    until(&mut world, 30 * SECOND, "it did not return", |w| w.remotes_unsettled().is_none());
}

#[test]
fn a_guest_is_recovered_by_restarting_its_parent() {
    let mut world = cluster_with(Fleet { guests: 1, ..two_hosts() }, true);
    let guest = world.remote_named("g1");
    assert_eq!(world.holders("in1"), ["g1".into()], "{}", tail(&world));
    let boot = world.remotes.hosts[guest].boot;
    world.remotes.hosts[guest].paused_until = u64::MAX;
    until(&mut world, 60 * SECOND, "it was not restarted", |w| {
        w.remotes.hosts[guest].boot != boot && w.holders("in1") == ["g1".into()]
    });
    assert_eq!(world.remotes.fenced, 0);
}

#[test]
fn a_report_for_another_node_is_refused() {
    for victim in ["r2", "n1"] {
        let mut world = cluster_with(two_hosts(), true);
        world.remotes.hosts[0].poses_as = Some(victim.into());
        world.remotes.hosts[0].services.active.remove("nova");
        world.run_for(15 * SECOND);
        // No other simulated remote node is ever refused, so the checkers report it.
        let found = world.violation.as_ref().map(|it| it.what.clone()).unwrap_or_default();
        assert!(
            found.contains("r1: the remote node reported for another node"),
            "{found}\n{}",
            tail(&world)
        );
        assert!(!rota_cib::xml::write(world.cib().unwrap()).contains("fail-count-nova"));
    }
}

#[test]
fn a_fleet_is_silent_when_idle_and_a_mass_loss_pauses_fencing() {
    let fleet = Fleet { hosts: 60, device_per_host: true, ..Fleet::default() };
    let figures = remotes::scale::run(&fleet, true, |_| {}).unwrap();
    assert_eq!(
        (figures.idle_entries, figures.restarts, figures.fenced, figures.paused),
        (0, 0, 0, 9)
    );
}

#[test]
fn random_faults_never_give_two_holders() {
    for seed in 1..=8 {
        let outcome = remotes::run(&Plan::of(seed, 3));
        assert_eq!(outcome.violation, None, "seed {seed}\n{}", outcome.tail(100));
    }
}
