//! Services are found and stopped even after their history or the daemon's runtime state is lost.

use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Lifetime, NewValue, OperationFilter,
};
use rota_node::message::Message;
use rota_sim::admin::Deed;
use rota_sim::client::Step;
use rota_sim::clock::{MS, SECOND};
use rota_sim::fence::Mood;
use rota_sim::pieces::{Kind, Piece};
use rota_sim::script::Character;
use rota_sim::world::{What, World};

use crate::common;
use crate::common::{cluster, cut_off, fine, peace, tail, until};

/// A cluster with an additional running service, and its host.
fn with_an_extra_service() -> (World, usize) {
    with_an_extra_service_at(rota_node::level::LEVEL)
}

fn with_an_extra_service_at(level: u32) -> (World, usize) {
    let mut world = common::stands_at(
        level,
        rota_sim::setup::Setup::of_pieces(vec![Piece::plain("vip", Kind::Single)], Vec::new()),
    );
    world.administer(Deed::Add);
    until(&mut world, 10 * SECOND, "it is not started", |w| !w.active("extra").is_empty());
    world.run_for(5 * SECOND);
    let host = world.active("extra")[0];
    (world, host)
}

#[test]
fn a_resource_that_is_refreshed_and_deleted_at_once_is_stopped() {
    let (mut world, _) = with_an_extra_service();
    let (resource, filter) = ("extra".into(), OperationFilter::All);
    world.change(Change::ForgetOperations { resource, node: None, filter });
    world.administer(Deed::Delete);
    until(&mut world, 20 * SECOND, "it runs for ever", |w| w.active("extra").is_empty());
}

/// The same during the shutdown of its host.
#[test]
fn an_orphan_without_a_history_is_stopped_before_shutdown() {
    for round in 0..4 {
        let (mut world, host) = with_an_extra_service();
        world.run_for(450 * MS * round);
        let (resource, filter) = ("extra".into(), OperationFilter::All);
        world.administer(Deed::Delete);
        world.change(Change::ForgetOperations { resource, node: None, filter });
        world.later(0, What::Client(Step::Leave(host)));
        until(&mut world, 10 * SECOND, "it does not leave", |w| w.hosts[host].daemon.is_none());
        fine(&world);
    }
}

#[test]
fn a_resource_deleted_after_runtime_state_was_lost_in_maintenance_is_stopped() {
    let (mut world, host) = with_an_extra_service_at(common::LEGACY);
    world.administer(Deed::Maintenance(true));
    world.run_for(SECOND);
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    // Delete it before it is probed again.
    let has_forgotten = |w: &World| {
        let states = w.cib().into_iter().flat_map(|cib| &cib.status.nodes);
        let mut own = states.filter(|state| state.uname == w.name(host).0);
        own.all(|state| state.history.iter().all(|history| history.id != "extra"))
    };
    world.loses = Some(|letter| matches!(letter, Message::Order(_)));
    until(&mut world, 5 * SECOND, "the log does not forget", has_forgotten);
    world.administer(Deed::Delete);
    world.run_for(100 * MS);
    // The probe requests are not resent.
    world.crash(world.leaders()[0].0, 200 * MS);
    world.loses = None;
    world.run_for(5 * SECOND);
    world.administer(Deed::Maintenance(false));
    until(&mut world, 20 * SECOND, "it runs for ever", |w| w.active("extra").is_empty());
}

#[test]
fn a_resource_deleted_while_runtime_state_is_lost_is_stopped() {
    let (mut world, host) = with_an_extra_service();
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    world.run_for(150 * MS);
    world.administer(Deed::Delete);
    until(&mut world, 20 * SECOND, "it runs for ever", |w| w.active("extra").is_empty());
}

#[test]
fn an_isolated_node_without_runtime_state_stops_its_resources() {
    for memory in [None, Some(b"no memory".to_vec())] {
        let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
        let host = world.active("vip")[0];
        // Keep fencing from stopping them.
        world.hosts[host].card = Mood::Dead;
        cut_off(&mut world, host, true);
        world.crash(host, 200 * MS);
        world.hosts[host].run.memory = memory;
        until(&mut world, 20 * SECOND, "it goes on", |w| !w.active("vip").contains(&host));
        world.hosts[host].card = Mood::Good;
        cut_off(&mut world, host, false);
        world.run_for(120 * SECOND);
        peace(&world);
    }
}

/// Seed 20002618: the promotion was lost with the runtime state.
#[test]
fn an_isolated_node_without_runtime_state_demotes_before_it_stops() {
    let mut world = cluster(vec![Piece::promotable("pg", Character::Stateful)], Vec::new());
    let old = world.promoted("pg")[0];
    // Prevent fencing.
    (0..3).for_each(|each| world.hosts[each].card = Mood::Dead);
    cut_off(&mut world, old, true);
    world.crash(old, 200 * MS);
    world.hosts[old].run.memory = None;
    until(&mut world, 30 * SECOND, "it does not stop", |w| !w.active("pg").contains(&old));
    let begins = |what: &str| {
        let line = format!("{}: begins pg_{what}_0", world.name(old));
        world.story.iter().rposition(|(_, told)| *told == line)
    };
    assert!(begins("demote").is_some() && begins("demote") < begins("stop"), "{}", tail(&world));
}

/// Its log has the earlier stop, but not the result of the later start.
#[test]
fn an_isolated_node_without_runtime_state_stops_an_uncommitted_start() {
    let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
    let host = world.active("vip")[0];
    world.kill_service(host, "vip");
    until(&mut world, 10 * SECOND, "it does not end", |w| w.active("vip").is_empty());
    until(&mut world, 10 * SECOND, "it is not started", |w| w.active("vip") == [host]);
    // Keep fencing from stopping it.
    world.hosts[host].card = Mood::Dead;
    cut_off(&mut world, host, true);
    world.run_for(300 * MS);
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    until(&mut world, 20 * SECOND, "it goes on", |w| !w.active("vip").contains(&host));
}

/// Seed 120005691 with five hosts: the host must not appear to have left with nothing running.
#[test]
fn a_resource_refreshed_before_its_nodes_shutdown_is_committed_counts_as_left_running() {
    #[derive(Clone, Copy)]
    enum How {
        Refreshed,
        Cleared,
        /// An administrator also deletes the `shutdown` attribute.
        RefreshedWithoutItsWish,
    }
    for how in [How::Refreshed, How::Cleared, How::RefreshedWithoutItsWish] {
        let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
        let dc = world.leaders()[0].0;
        world.administer(Deed::Ban(0, dc, 3_600));
        world.run_for(5 * SECOND);
        let host = common::place(&world, "vip");
        let third = 3 - dc - host;
        world.administer(Deed::Maintenance(true));
        for leaves in [third, host] {
            world.later(SECOND, What::Client(Step::Leave(leaves)));
            until(&mut world, 10 * SECOND, "it stays", |w| w.hosts[leaves].daemon.is_none());
        }
        // There is no majority to commit the membership.
        let node = world.hosts[host].id.to_string().into();
        match how {
            How::Refreshed => world.administer(Deed::Refresh(0)),
            How::Cleared => {
                world.change(Change::ClearTransient { node, attributes: false, history: true })
            }
            How::RefreshedWithoutItsWish => {
                world.change(Change::SetAttribute(AttributeChange {
                    node,
                    name: "shutdown".into(),
                    value: NewValue::Unset,
                    lifetime: Lifetime::UntilReboot,
                    kind: AttributeKind::Plain,
                    set: None,
                }));
                world.administer(Deed::Refresh(0));
            }
        }
        world.run_for(200 * MS);
        world.hosts[third].departed = false;
        world.start_daemon(third);
        world.run_for(10 * SECOND);
        world.administer(Deed::Maintenance(false));
        until(&mut world, 30 * SECOND, "it is not taken over", |w| w.active("vip") == [third]);
    }
}

/// Seed 140002691: the daemon has not rejoined before the deletion, and no history has the start.
#[test]
fn a_daemon_without_runtime_state_stops_a_deleted_resource_before_shutdown() {
    let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
    (0..3).for_each(|each| world.hosts[each].card = Mood::Dead);
    world.administer(Deed::Add);
    until(&mut world, 10 * SECOND, "it is not started", |w| !w.active("extra").is_empty());
    let host = world.active("extra")[0];
    world.crash(host, 2 * SECOND);
    world.hosts[host].run.memory = None;
    world.run_for(SECOND);
    world.administer(Deed::Delete);
    world.run_for(900 * MS);
    // It learns of the deletion, and is isolated before it joins.
    let has_heard = |w: &World| {
        let state = w.hosts[host].daemon.as_ref().map(|daemon| daemon.node.state());
        state.is_some_and(|it| {
            !it.roster.is_empty() && it.cib.config.resource_holding("extra").is_none()
        })
    };
    until(&mut world, 10 * SECOND, "it does not hear of it", has_heard);
    cut_off(&mut world, host, true);
    world.later(0, What::Client(Step::Leave(host)));
    until(&mut world, 30 * SECOND, "it does not leave", |w| w.hosts[host].daemon.is_none());
    assert_eq!(world.active("extra"), [0; 0], "{}", tail(&world));
}

/// Its address may be that of another resource by now.
#[test]
fn a_resource_deleted_long_before_runtime_state_was_lost_is_not_probed() {
    let (mut world, host) = with_an_extra_service();
    world.administer(Deed::Delete);
    world.run_for(20 * SECOND);
    let since = world.now;
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    world.run_for(20 * SECOND);
    peace(&world);
    let looks = world.story.iter().any(|(at, told)| *at > since && told.contains("extra_"));
    assert!(!looks, "{}", tail(&world));
}

/// Seed 170000413 with three hosts and `--moving`: the resource is gone from the source, and must not start twice.
#[test]
fn the_target_is_probed_when_the_source_has_lost_track_of_a_migration() {
    let mut world = cluster(vec![Piece::plain("vm", Kind::Migrating)], Vec::new());
    let source = common::place(&world, "vm");
    world.administer(Deed::Ban(0, source, 1));
    let sends = |w: &World| {
        w.hosts[source].run.services.runs.values().any(|run| run.op.operation == "migrate_to")
    };
    until(&mut world, 5 * SECOND, "it does not migrate", sends);
    world.hang(source, 10 * SECOND);
    until(&mut world, SECOND, "it does not arrive", |w| !w.active("vm").contains(&source));
    let target = common::place(&world, "vm");
    world.crash(source, 100 * MS);
    world.hosts[source].run.memory = None;
    world.hosts[source].run.services.runs.clear();
    world.administer(Deed::Ban(0, target, 60));
    world.run_for(30 * SECOND);
    fine(&world);
    assert_eq!(world.active("vm").len(), 1, "{}", tail(&world));
}
