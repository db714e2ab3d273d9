//! Services that a daemon or the log has forgotten: they are found and stopped all the same.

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

/// A service that no piece of the setup tells of: added, running, and soon deleted.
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
fn what_was_refreshed_and_deleted_at_once_is_stopped_all_the_same() {
    let (mut world, _) = with_an_extra_service();
    let (resource, filter) = ("extra".into(), OperationFilter::All);
    world.change(Change::ForgetOperations { resource, node: None, filter });
    world.administer(Deed::Delete);
    until(&mut world, 20 * SECOND, "it runs for ever", |w| w.active("extra").is_empty());
}

/// The same, and its host is shut down: no plan knew of anything there, and it said goodbye with the service running.
#[test]
fn what_nobody_knows_of_is_stopped_before_the_goodbye() {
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
fn a_memory_that_is_lost_in_maintenance_leaves_nothing_behind_that_is_deleted_then() {
    let (mut world, host) = with_an_extra_service_at(common::LEGACY);
    world.administer(Deed::Maintenance(true));
    world.run_for(SECOND);
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    // Before anybody has looked for it again.
    let has_forgotten = |w: &World| {
        let states = w.cib().into_iter().flat_map(|cib| &cib.status.nodes);
        let mut own = states.filter(|state| state.uname == w.name(host).0);
        own.all(|state| state.history.iter().all(|history| history.id != "extra"))
    };
    world.loses = Some(|letter| matches!(letter, Message::Order(_)));
    until(&mut world, 5 * SECOND, "the log does not forget", has_forgotten);
    world.administer(Deed::Delete);
    world.run_for(100 * MS);
    // And the orders to look are not given again.
    world.crash(world.leaders()[0].0, 200 * MS);
    world.loses = None;
    world.run_for(5 * SECOND);
    world.administer(Deed::Maintenance(false));
    until(&mut world, 20 * SECOND, "it runs for ever", |w| w.active("extra").is_empty());
}

#[test]
fn what_was_deleted_while_its_daemon_lost_its_memory_is_stopped_all_the_same() {
    let (mut world, host) = with_an_extra_service();
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    world.run_for(150 * MS);
    world.administer(Deed::Delete);
    until(&mut world, 20 * SECOND, "it runs for ever", |w| w.active("extra").is_empty());
}

/// attacks.md B3: whoever had forgotten what it runs stopped nothing when it was alone.
#[test]
fn who_has_lost_its_memory_and_is_alone_stops_what_runs() {
    for memory in [None, Some(b"no memory".to_vec())] {
        let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
        let host = world.active("vip")[0];
        // No fencing does it for the host.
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

/// Seed 20002618: what had promoted it was forgotten, and it was stopped as a mere replica.
#[test]
fn who_has_lost_its_memory_and_is_alone_demotes_before_it_stops() {
    let mut world = cluster(vec![Piece::promotable("pg", Character::Stateful)], Vec::new());
    let old = world.promoted("pg")[0];
    // Nobody shoots it.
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

/// Its log held the stop before, and no word of the start after it.
#[test]
fn who_has_lost_its_memory_and_is_alone_stops_what_no_log_knows_of() {
    let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
    let host = world.active("vip")[0];
    world.kill_service(host, "vip");
    until(&mut world, 10 * SECOND, "it does not end", |w| w.active("vip").is_empty());
    until(&mut world, 10 * SECOND, "it is not started", |w| w.active("vip") == [host]);
    // No fencing does it for the host.
    world.hosts[host].card = Mood::Dead;
    cut_off(&mut world, host, true);
    world.run_for(300 * MS);
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    until(&mut world, 20 * SECOND, "it goes on", |w| !w.active("vip").contains(&host));
}

/// Seed 120005691 of five hosts. By the log the host had left with nothing, and its service was started elsewhere.
#[test]
fn what_is_forgotten_between_a_goodbye_and_its_view_is_left_behind_all_the_same() {
    #[derive(Clone, Copy)]
    enum How {
        Refreshed,
        Cleared,
        /// Somebody deletes the attribute that says that it wants to leave.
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
        // There is no majority for the view.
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

/// Seed 140002691. It is no member again before the deletion, and no history knew of the start.
#[test]
fn what_is_deleted_before_a_daemon_without_memory_is_a_member_is_stopped_before_its_goodbye() {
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
    // It learns of the deletion, and is cut off before any view has it.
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
fn what_was_deleted_long_before_a_memory_was_lost_is_not_looked_for() {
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

/// Seed 170000413 of three hosts, with `--moving`. The source had nothing, and it was started beside itself.
#[test]
fn the_target_is_asked_when_the_source_has_forgotten_a_migration() {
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
