//! Scenarios of single faults with a known outcome.

use rota_cib::change::{Change, Configure, Edit};
use rota_engine::ClientRequest;
use rota_engine::report::{NodeCondition, NodeReport, full_status};
use rota_engine::status_snapshot::StatusSnapshot;
use rota_fencing::FenceGoal;
use rota_raft::LogStore as _;
use rota_sim::agents::AgentFault;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::chaos::FaultProfile;
use rota_sim::client::ClientAction;
use rota_sim::clock::{self, MS, SECOND, Time};
use rota_sim::injected_bugs::InjectedBug;
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

/// A settled cluster of three.
fn cluster() -> World {
    let mut world = World::new(7, ClusterSetup::SMALL);
    world.profile = FaultProfile::from_seed(1);
    world.bootstrap();
    world.run_until(40 * SECOND);
    assert_healthy(&world);
    world
}

#[track_caller]
fn assert_no_violation(world: &World) {
    let tail: Vec<String> =
        world.story.iter().rev().take(80).rev().map(|(at, line)| format!("{at} {line}")).collect();
    assert_eq!(world.violation, None, "{}", tail.join("\n"));
}

#[track_caller]
fn assert_healthy(world: &World) {
    assert_no_violation(world);
    assert_eq!(world.convergence_problem(0), None);
}

/// The host of the virtual IP.
#[track_caller]
fn vip_host(world: &World) -> usize {
    let active = world.active_hosts("vip");
    assert_eq!(active.len(), 1, "vip is active {} times", active.len());
    active[0]
}

/// How often a host lost its power.
fn power_losses(world: &World) -> usize {
    world.story.iter().filter(|(_, line)| line.contains("loses its power")).count()
}

/// Runs until the virtual IP is on a host other than `old`, and returns how long that took.
#[track_caller]
fn wait_for_failover(world: &mut World, old: usize, timeout: Time) -> Time {
    let began = world.now;
    let moved = |world: &World| world.active_hosts("vip").iter().any(|host| *host != old);
    assert!(
        world.run_until_true(timeout, moved),
        "the address was not moved\n{}",
        crate::common::log_tail(world)
    );
    assert_no_violation(world);
    world.now - began
}

fn set_isolated(world: &mut World, host: usize, cut: bool) {
    for other in (0..world.hosts.len()).filter(|other| *other != host) {
        world.net.cut(host, other, cut);
        world.net.cut(other, host, cut);
    }
}

#[test]
fn the_virtual_ip_fails_over_about_a_second_after_a_power_cut() {
    let mut world = cluster();
    let old = vip_host(&world);
    world.power_off(old);
    let took = wait_for_failover(&mut world, old, 10 * SECOND);
    assert!(took < 1_500 * MS, "took {} ms", took / MS);
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

#[test]
fn with_a_dead_bmc_recovery_waits_for_a_manual_confirmation() {
    let mut world = cluster();
    let old = vip_host(&world);
    world.hosts[old].bmc = BmcBehaviour::Dead;
    world.power_off(old);
    world.run_for(90 * SECOND);
    assert_no_violation(&world);
    assert_eq!(world.active_hosts("vip"), Vec::<usize>::new());
    world.schedule(0, SimEvent::Client(ClientAction::Confirm(old)));
    let took = wait_for_failover(&mut world, old, 10 * SECOND);
    assert!(took < 2 * SECOND, "took {} ms", took / MS);
}

#[test]
fn at_most_one_of_two_nodes_that_cannot_reach_each_other_is_fenced() {
    let mut world = cluster();
    world.net.cut(1, 2, true);
    world.net.cut(2, 1, true);
    world.run_for(60 * SECOND);
    assert_no_violation(&world);
    assert!(power_losses(&world) <= 1, "{} power-cuts", power_losses(&world));
    vip_host(&world);
    world.net.heal();
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

#[test]
fn a_host_that_is_cut_off_stops_by_itself_and_is_fenced_before_recovery() {
    let mut world = cluster();
    let old = vip_host(&world);
    for host in 0..world.hosts.len() {
        world.hosts[host].bmc = BmcBehaviour::Dead;
    }
    set_isolated(&mut world, old, true);
    assert!(world.run_until_true(20 * SECOND, |world| world.active_hosts("vip").is_empty()));
    world.run_for(10 * SECOND);
    assert_no_violation(&world);
    assert_eq!(world.active_hosts("vip"), Vec::<usize>::new(), "nobody is proven off");
    for host in 0..world.hosts.len() {
        world.hosts[host].bmc = BmcBehaviour::Good;
    }
    wait_for_failover(&mut world, old, 90 * SECOND);
    world.net.heal();
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

#[test]
fn an_isolated_host_retries_a_failed_stop() {
    let mut world = cluster();
    let old = vip_host(&world);
    for host in 0..world.hosts.len() {
        world.hosts[host].bmc = BmcBehaviour::Dead;
    }
    let faults = &mut world.hosts[old].run.services.one_time_faults;
    faults.insert(("vip".into(), "stop".into()), AgentFault::Fail);
    set_isolated(&mut world, old, true);
    assert!(world.run_until_true(20 * SECOND, |world| world.active_hosts("vip").is_empty()));
    assert_no_violation(&world);
}

#[test]
fn an_isolated_host_that_lost_its_store_stops_its_resources() {
    let mut world = cluster();
    let old = vip_host(&world);
    for host in 0..world.hosts.len() {
        world.hosts[host].bmc = BmcBehaviour::Dead;
    }
    world.crash(old, 200 * MS);
    world.hosts[old].disk.log.wipe(9_000_000);
    set_isolated(&mut world, old, true);
    assert!(world.run_until_true(20 * SECOND, |world| world.active_hosts("vip").is_empty()));
    assert_no_violation(&world);
}

#[test]
fn a_failover_completes_although_the_leader_dies_midway() {
    let mut world = cluster();
    let leader = world.leaders()[0].0;
    // The address is moved away from the leader first, so that both can be lost in turn.
    if vip_host(&world) == leader {
        world.schedule(0, SimEvent::Client(ClientAction::Standby(leader, true)));
        world.run_for(10 * SECOND);
        world.schedule(0, SimEvent::Client(ClientAction::Standby(leader, false)));
        world.run_for(10 * SECOND);
    }
    let old = vip_host(&world);
    let leader = world.leaders()[0].0;
    assert_ne!(old, leader);
    world.power_off(old);
    let off = |world: &World| world.story.iter().rev().take(50).any(|(_, l)| l.contains("is off:"));
    assert!(world.run_until_true(5 * SECOND, off));
    world.crash(leader, 300 * MS);
    wait_for_failover(&mut world, old, 10 * SECOND);
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

/// A cluster whose leader is in standby, so that the others run the fence devices. One of them has lost power, and the
/// other was just asked to fence it. Also returns that executor and the leader.
fn with_delegated_fencing() -> (World, usize, usize) {
    let mut world = cluster();
    world.planning_max = 10 * MS;
    let leader = world.leaders()[0].0;
    world.schedule(0, SimEvent::Client(ClientAction::Standby(leader, true)));
    world.run_for(20 * SECOND);
    assert_no_violation(&world);
    let old = vip_host(&world);
    let executor = (0..3).find(|host| ![old, leader].contains(host)).expect("three hosts");
    world.power_off(old);
    let asked = format!("n{}: card of n{} is told 'off'", executor + 1, old + 1);
    let is_asked = |world: &World| world.story.iter().any(|(_, line)| line.contains(&asked));
    assert!(world.run_until_true(5 * SECOND, is_asked), "somebody else drives the device");
    (world, executor, leader)
}

#[test]
fn a_restart_of_the_fencing_executor_does_not_cost_the_device_timeout() {
    let (mut world, executor, _) = with_delegated_fencing();
    world.crash(executor, 200 * MS);
    assert!(
        world.run_until_true(3 * SECOND, |world| world.checks.fenced > 0),
        "the fencing took too long"
    );
    wait_for_failover(&mut world, usize::MAX, crate::common::GRACE + 3 * SECOND);
}

#[test]
fn a_lost_device_reply_is_sent_again() {
    let (mut world, executor, leader) = with_delegated_fencing();
    world.net.cut(executor, leader, true);
    world.run_for(300 * MS);
    world.net.cut(executor, leader, false);
    let took = wait_for_failover(&mut world, usize::MAX, 30 * SECOND);
    assert!(took < 3 * SECOND, "took {} ms", took / MS);
}

/// A transition that mistook a start in flight for an expired failure would repeat it, and be rejected by the checker.
#[test]
fn a_start_in_flight_is_not_an_expired_failure() {
    // Also with clocks that date the last probe after the start.
    for fast in [0, 7_200] {
        let setup = ClusterSetup { forgets_failures: true, ..ClusterSetup::from_seed(700_003) };
        let mut world = World::new(700_003, setup);
        world.bootstrap();
        for host in 1..3 {
            world.hosts[host].run.services.wall_is_fast = fast;
        }
        world.run_until(40 * SECOND);
        assert_healthy(&world);
    }
}

/// A slow clock on its host must not make a failure look expired.
#[test]
fn a_service_is_recovered_whatever_the_clock_of_its_host_says() {
    for fast in [-7_200, 7_200] {
        let setup = ClusterSetup { forgets_failures: true, ..ClusterSetup::SMALL };
        let mut world = World::new(7, setup);
        world.profile = FaultProfile::from_seed(1);
        world.bootstrap();
        world.run_until(40 * SECOND);
        assert_healthy(&world);
        let leader = world.leaders()[0].0;
        let unlike = |name: &&str| !world.active_hosts(name).contains(&leader);
        let service = ["vip", "db", "g3"].into_iter().find(unlike).expect("one is elsewhere");
        let host = world.active_hosts(service)[0];
        world.hosts[host].run.services.wall_is_fast = fast;
        world.hosts[host].run.services.deactivate(&service.into());
        let runs = |world: &World| !world.active_hosts(service).is_empty();
        assert!(world.run_until_true(15 * SECOND, runs), "{service}, {fast} s fast");
        assert_no_violation(&world);
        world.run_for(60 * SECOND);
        assert_healthy(&world);
    }
}

/// The client gets the refusal on any node.
#[test]
fn a_change_that_is_too_large_for_the_log_is_refused() {
    let mut world = cluster();
    for host in 0..3 {
        let values = vec![("note".into(), "x".repeat(17 << 20).into())];
        let edits = vec![Edit::SetProperties { set: "sim".into(), values }];
        let configure = Configure { edits, ..Configure::default() };
        world.send_request(
            host,
            ClientAction::Change,
            ClientRequest::Change(Change::Configure(configure)),
        );
        world.run_for(2 * SECOND);
        assert_eq!(world.client.refused.len(), host + 1, "host {host} does not answer");
    }
    assert_healthy(&world);
}

/// The host may be under maintenance by then.
#[test]
fn a_power_on_request_is_not_repeated_by_later_leaders() {
    let mut world = cluster();
    let leader = world.leaders()[0].0;
    let (host, other) = ((leader + 1) % 3, (leader + 2) % 3);
    let (target, by) = (world.name(host), "test".into());
    world.send_request(
        leader,
        ClientAction::Fence(host),
        ClientRequest::Fence { target, goal: FenceGoal::On, by },
    );
    world.run_for(20 * SECOND);
    assert_healthy(&world);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
    assert!(world.run_until_true(20 * SECOND, |world| world.hosts[host].departed));
    world.power_off(host);
    world.crash(leader, 2 * SECOND);
    assert!(
        world.run_until_true(10 * SECOND, |world| world.leaders().iter().any(|l| l.0 == other))
    );
    world.run_for(20 * SECOND);
    assert_no_violation(&world);
    assert_eq!(world.hosts[host].boot, None, "it was switched on again");
}

#[test]
fn a_failover_completes_although_a_node_is_removed_midway() {
    let mut world = World::new(7, ClusterSetup { hosts: 5, ..ClusterSetup::SMALL });
    world.profile = FaultProfile::from_seed(1);
    world.bootstrap();
    world.run_until(40 * SECOND);
    assert_healthy(&world);
    let (old, leader) = (vip_host(&world), world.leaders()[0].0);
    let mut others = (0..5).filter(|host| ![old, leader].contains(host));
    let (gone, next) = (others.next().expect("five hosts"), others.next().expect("five hosts"));
    world.schedule(0, SimEvent::Client(ClientAction::Leave(gone)));
    assert!(world.run_until_true(20 * SECOND, |world| world.hosts[gone].departed));
    world.power_off(gone);
    world.run_for(5 * SECOND);
    let old = vip_host(&world);
    world.power_off(old);
    world.run_for(500 * MS);
    let name = world.name(gone);
    world.send_request(
        next,
        ClientAction::Change,
        ClientRequest::Remove { node: name, keys: None },
    );
    if leader != old {
        world.crash(leader, 300 * MS);
    }
    let took = wait_for_failover(&mut world, old, 10 * SECOND);
    assert!(took < 3 * SECOND, "took {} ms", took / MS);
    world.run_for(60 * SECOND);
    assert_no_violation(&world);
    vip_host(&world);
    let state = world.hosts[next].daemon.as_ref().expect("a running daemon").node.state();
    assert_eq!(state.roster.len(), 4);
    assert_eq!(state.view.members.len(), 4);
}

#[test]
fn a_shutdown_completes_despite_a_lost_message() {
    for offset in 0..16 {
        let mut world = cluster();
        let leader = world.leaders()[0].0;
        let host = (leader + 1) % 3;
        world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
        world.run_for(offset * 100 * MS);
        world.net.cut(leader, host, true);
        world.run_for(300 * MS);
        world.net.cut(leader, host, false);
        let left = world.run_until_true(20 * SECOND, |world| world.hosts[host].departed);
        assert_no_violation(&world);
        assert!(left, "it waits still: cut {} ms after it was asked to", offset * 100);
    }
}

#[test]
fn an_idle_query_is_answered_despite_a_lost_message() {
    for (from_leader, offset) in [(true, 0), (true, 1), (false, 0)] {
        let mut world = cluster();
        let leader = world.leaders()[0].0;
        let host = (leader + 1) % 3;
        let (from, to) = if from_leader { (leader, host) } else { (host, leader) };
        if offset > 0 {
            world.send_request(host, ClientAction::Wait, ClientRequest::WaitIdle);
        }
        world.net.cut(from, to, true);
        if offset == 0 {
            world.send_request(host, ClientAction::Wait, ClientRequest::WaitIdle);
        }
        world.run_for(300 * MS);
        world.net.cut(from, to, false);
        let logged = |world: &World| world.client.done.contains(&ClientAction::Wait);
        assert!(
            world.run_until_true(5 * SECOND, logged),
            "from the leader: {from_leader}, {offset}"
        );
        assert_no_violation(&world);
    }
}

/// Its shutdown was never confirmed, and as the DC it may have started actions that no other node knows of.
#[test]
fn a_node_that_is_lost_during_its_shutdown_is_fenced_before_recovery() {
    let mut world = cluster();
    // The log must show no other resource on that node.
    let leader = vip_host(&world);
    for _ in 0..10 {
        let present = world.leaders()[0].0;
        if present != leader {
            world.crash(present, SECOND);
        }
        world.run_for(10 * SECOND);
    }
    assert_eq!((world.leaders()[0].0, vip_host(&world)), (leader, leader));
    for host in 0..3 {
        world.hosts[host].bmc = BmcBehaviour::Dead;
    }
    for other in ["db", "app", "g1", "g2", "g3"] {
        assert!(!world.active_hosts(other).contains(&leader), "{other} is there, too");
    }
    let services = &mut world.hosts[leader].run.services;
    services.one_time_faults.insert(("vip".into(), "start".into()), AgentFault::Slow);
    services.deactivate(&"vip".into());
    assert!(world.run_until_true(5 * SECOND, |world| !world.active_hosts("vip").is_empty()));
    world.schedule(0, SimEvent::Client(ClientAction::Leave(leader)));
    world.run_for(100 * MS);
    assert_eq!(vip_host(&world), leader, "it is still being started");
    set_isolated(&mut world, leader, true);
    world.run_for(20 * SECOND);
    assert_no_violation(&world);
    assert_eq!(world.active_hosts("vip"), Vec::<usize>::new(), "nobody is proven off");
    world.net.heal();
    for host in 0..3 {
        world.hosts[host].bmc = BmcBehaviour::Good;
    }
    wait_for_failover(&mut world, leader, 90 * SECOND);
}

/// Runs on, whatever the checkers find.
fn run_ignoring_violations(world: &mut World, duration: Time) {
    let end = world.now + duration;
    while world.now < end {
        world.run_until(end);
        world.violation = None;
    }
}

/// Its fence device reports a false success. Its resources then briefly run twice, which cannot be prevented but must
/// not last.
#[test]
fn a_node_wrongly_recorded_as_fenced_stops_its_resources() {
    for policy in ["stop", "freeze"] {
        let mut world = cluster();
        world.set_property("no-quorum-policy", policy);
        let old = vip_host(&world);
        world.bug = Some(InjectedBug::NoProof);
        // The confirmation would be rejected while its heartbeats arrive.
        for other in (0..3).filter(|other| *other != old) {
            world.net.cut(old, other, true);
            world.net.cut(other, old, true);
        }
        let proven = |world: &World| {
            world.story.iter().rev().take(50).any(|(_, line)| line.contains(" is off: "))
        };
        assert!(world.run_until_true(20 * SECOND, proven));
        world.net.heal();
        run_ignoring_violations(&mut world, 10 * SECOND);
        let left = &world.hosts[old].run.services.active;
        assert!(left.is_empty(), "{policy}: {left:?} go on where nobody knows of them");
    }
}

#[test]
fn a_host_that_boots_slowly_after_a_cold_start_is_not_fenced_for_it() {
    let mut world = cluster();
    for host in 0..3 {
        world.power_off(host);
    }
    let before = power_losses(&world);
    world.power_on(0, 2 * SECOND);
    world.power_on(1, 2 * SECOND);
    world.power_on(2, 15 * SECOND);
    world.run_for(60 * SECOND);
    assert_healthy(&world);
    assert_eq!(power_losses(&world), before);
}

/// After a clean cluster shutdown, one host stays off for maintenance.
#[test]
fn a_host_that_left_in_a_cluster_shutdown_is_neither_awaited_nor_powered_on() {
    let mut world = cluster();
    for host in 0..3 {
        world.schedule(host as u64 * 20 * MS, SimEvent::Client(ClientAction::Leave(host)));
    }
    let gone = |world: &World| world.hosts.iter().all(|host| host.departed);
    assert!(world.run_until_true(10 * SECOND, gone), "they do not leave");
    (0..3).for_each(|host| world.power_off(host));
    world.run_for(10 * SECOND);
    // A cold start queries the absent host's power status, but must not change it.
    let is_switch = |line: &str| line.contains("card of") && !line.contains("is told 'status'");
    let logged = |world: &World| world.story.iter().filter(|(_, line)| is_switch(line)).count();
    let before = logged(&world);
    (0..2).for_each(|host| world.power_on(host, 2 * SECOND));
    let runs = |world: &World| !world.active_hosts("vip").is_empty();
    assert!(world.run_until_true(8 * SECOND, runs), "it waits for the third one");
    world.run_for(120 * SECOND);
    assert_no_violation(&world);
    assert_eq!(logged(&world), before);
    world.power_on(2, 2 * SECOND);
    world.run_for(20 * SECOND);
    assert_healthy(&world);
}

/// Seed 17000074: the others must not wait for it, and it must not leave the resource running.
#[test]
fn a_host_with_a_failed_stop_stays_while_the_others_shut_down() {
    let mut world = cluster();
    let stuck = world.active_hosts("db")[0];
    // Prevent fencing.
    world.hosts.iter_mut().for_each(|host| host.bmc = BmcBehaviour::Dead);
    world.break_agent_everywhere("db", "stop", AgentFault::Error);
    for host in 0..3 {
        world.schedule(host as u64 * 20 * MS, SimEvent::Client(ClientAction::Leave(host)));
    }
    let others_left =
        |world: &World| (0..3).all(|host| host == stuck || world.hosts[host].departed);
    assert!(world.run_until_true(60 * SECOND, others_left), "they wait for it");
    assert!(!world.hosts[stuck].departed || world.active_hosts("db").is_empty());
    assert_no_violation(&world);
}

/// It was fenced, failed to boot, and may be under repair.
#[test]
fn a_host_that_did_not_come_back_is_not_switched_on_by_later_dcs() {
    let mut world = cluster();
    let leader = world.leaders()[0].0;
    let host = (leader + 1) % 3;
    let is_on = |world: &World| world.hosts[host].boot.is_some();
    world.power_off(host);
    assert!(world.run_until_true(10 * SECOND, is_on), "nobody switches it on");
    // It dies again and again before its daemon starts.
    world.power_off(host);
    while world.run_until_true(180 * SECOND, is_on) {
        world.power_off(host);
    }
    let logged =
        |world: &World| world.story.iter().filter(|(_, l)| l.contains("told 'on'")).count();
    let before = logged(&world);
    let leader = world.leaders()[0].0;
    world.crash(leader, 300 * MS);
    world.run_for(120 * SECOND);
    assert_eq!(logged(&world), before);
}

/// Its log still has the membership from before the power cut, with its earlier incarnation.
#[test]
fn a_node_that_was_just_switched_on_does_not_call_itself_online() {
    let mut world = cluster();
    for host in 0..3 {
        world.power_off(host);
    }
    world.power_on(0, 2 * SECOND);
    world.run_for(10 * SECOND);
    let own = world.name(0);
    let node = &world.hosts[0].daemon.as_ref().expect("a running daemon").node;
    let now = clock::wall_clock(world.now, 0);
    let report = full_status(&StatusSnapshot::capture(node), &own, now);
    let itself = report.nodes.iter().find(|found| found.name == own).expect("it knows itself");
    assert_eq!(itself.state, NodeCondition::Pending);
    // The two others have no power, whatever the log says of them.
    let is_online = |node: &NodeReport| node.state == NodeCondition::Online;
    assert!(!report.nodes.iter().any(is_online), "{:?}", report.nodes);

    world.power_on(1, 2 * SECOND);
    world.power_on(2, 2 * SECOND);
    world.run_for(60 * SECOND);
    assert_healthy(&world);
    let node = &world.hosts[0].daemon.as_ref().expect("a running daemon").node;
    let report = full_status(&StatusSnapshot::capture(node), &own, now);
    assert!(report.nodes.iter().all(|n| n.state == NodeCondition::Online));
}

#[test]
fn a_node_that_lost_its_store_resynchronises_and_becomes_a_voter_again() {
    let mut world = cluster();
    world.schedule(0, SimEvent::Client(ClientAction::Change));
    world.run_for(2 * SECOND);
    let host = (world.leaders()[0].0 + 1) % 3;
    world.crash(host, SECOND);
    world.hosts[host].disk.log.wipe(9_000_000);
    world.run_for(30 * SECOND);
    assert_healthy(&world);
    let leader = world.leaders()[0].0;
    let members = world.hosts[leader].daemon.as_ref().unwrap().node.members();
    assert!(members.voters.contains(&world.hosts[host].id));
    assert_eq!(members.stores.get(&world.hosts[host].id), Some(&world.hosts[host].disk.log.id()));
    world.check_converged(0);
    assert_no_violation(&world);
}
