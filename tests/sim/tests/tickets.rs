//! Tickets: expiry, revocation without quorum, and restarts of the cluster.

use rota_cib::change::TicketAction;
use rota_cib::status::TicketState;
use rota_engine::Submission;
use rota_engine::status_snapshot::StatusSnapshot;
use rota_engine::ticket::TicketUpdate;
use rota_sim::agent_models::AgentModel;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND, wall_clock};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

use crate::common::{
    add_constraints, assert_no_violation, assert_within, log_tail, power_losses, set_isolated,
    settled_world,
};
use crate::remotes::{cluster_with, two_hosts};

/// The host that runs `db` and `web`. It is not the DC.
const HOLDER: usize = 1;

fn setup(hosts: usize) -> ClusterSetup {
    let specs = ["db", "web"].map(|id| ResourceSpec::new(id, ResourceKind::Single));
    ClusterSetup {
        hosts,
        no_quorum: Some("freeze"),
        ..ClusterSetup::from_resources(specs.into(), Vec::new())
    }
}

/// A cluster in which `db` depends on the granted ticket T, and `web` on no ticket.
fn site(setup: ClusterSetup, loss_policy: &str) -> World {
    let mut world = settled_world(setup);
    update(&mut world, 0, vec![TicketAction::Grant]);
    let node = world.name(HOLDER);
    add_constraints(
        &mut world,
        &format!(
            "<rsc_ticket id='t' rsc='db' ticket='T' loss-policy='{loss_policy}'/>
             <rsc_location id='l1' rsc='db' node='{node}' score='900'/>
             <rsc_location id='l2' rsc='web' node='{node}' score='900'/>"
        ),
    );
    world.run_for(20 * SECOND);
    assert_active(&world, "db", &[HOLDER]);
    world
}

fn update(world: &mut World, host: usize, actions: Vec<TicketAction>) {
    let request = Submission::by_user(
        rota_engine::ClientRequest::Ticket(TicketUpdate::new("T".into(), actions)),
        "booth".into(),
    );
    world.send_extended_request(host, ClientAction::Admin, request).unwrap();
    world.run_for(200 * MS);
}

/// Grants or renews the ticket as booth does.
fn grant_for(world: &mut World, host: usize, seconds: i64) {
    let expiry = (wall_clock(world.now, 0).0 + seconds).to_string();
    let expiry = TicketAction::Attribute(TicketState::EXPIRES.into(), Some(expiry.into()));
    update(world, host, vec![TicketAction::Grant, expiry]);
}

fn is_granted(world: &World) -> bool {
    world.cib().is_some_and(|cib| cib.status.tickets.iter().any(TicketState::is_granted))
}

fn break_fencing(world: &mut World) {
    world.hosts.iter_mut().for_each(|host| host.bmc = BmcBehaviour::Refusing);
}

#[track_caller]
fn assert_active(world: &World, resource: &str, hosts: &[usize]) {
    assert_no_violation(world);
    assert_eq!(world.active_hosts(resource), hosts, "{resource}\n{}", log_tail(world));
}

/// With a grant of 30 s that has just been made: `db` runs until it ends and no longer, and `web` is left alone.
#[track_caller]
fn assert_stops_at_expiry(world: &mut World) {
    world.run_for(28 * SECOND);
    assert_active(world, "db", &[HOLDER]);
    world.run_for(6 * SECOND);
    assert_active(world, "db", &[]);
    assert_active(world, "web", &[HOLDER]);
}

/// Asserts that `db` starts nowhere while the cluster forms again, and that the ticket ends up revoked.
#[track_caller]
fn assert_returns_without_ticket(world: &mut World) {
    let has_started = world.run_until_true(60 * SECOND, |w| !w.active_hosts("db").is_empty());
    assert!(!has_started && !is_granted(world), "{}", log_tail(world));
    assert_eq!(world.active_hosts("web").len(), 1, "{}", log_tail(world));
    assert_no_violation(world);
}

fn shut_down(world: &mut World, host: usize) {
    world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
    assert_within(world, 30 * SECOND, "the shutdown did not end", |w| w.hosts[host].departed);
    world.run_for(5 * SECOND);
}

#[test]
fn a_renewed_ticket_lasts_and_an_expired_one_is_revoked() {
    let mut world = site(setup(3), "stop");
    for _ in 0..3 {
        grant_for(&mut world, 2, 30);
        let has_stopped = world.run_until_true(15 * SECOND, |w| w.active_hosts("db").is_empty());
        assert!(!has_stopped, "{}", log_tail(&world));
    }
    grant_for(&mut world, 2, 30);
    assert_stops_at_expiry(&mut world);
    assert!(!is_granted(&world));

    // An administrator's grant is not bound by booth's last expiry.
    update(&mut world, 0, vec![TicketAction::Grant]);
    world.run_for(20 * SECOND);
    assert_active(&world, "db", &[HOLDER]);
}

#[test]
fn a_grant_that_has_already_expired_starts_nothing_unless_expiry_is_ignored() {
    let mut world = site(setup(3), "stop");
    update(&mut world, 0, vec![TicketAction::Revoke]);
    world.run_for(10 * SECOND);
    grant_for(&mut world, 0, -5);
    assert_returns_without_ticket(&mut world);

    update(
        &mut world,
        0,
        vec![TicketAction::Attribute("ignore-expiry".into(), Some("true".into()))],
    );
    grant_for(&mut world, 0, -5);
    world.run_for(20 * SECOND);
    assert_active(&world, "db", &[HOLDER]);
}

#[test]
fn a_ticket_expires_without_quorum_during_a_fence_race_and_while_disks_stall() {
    type Fault = fn(&mut World);
    let isolate: Fault = |world| set_isolated(world, HOLDER, true);
    let stall: Fault = |world| (0..3).for_each(|host| world.stall_disk(host));
    for (hosts, no_quorum, fault) in
        [(3, Some("freeze"), isolate), (2, None, isolate), (3, None, stall)]
    {
        for loss_policy in ["stop", "fence"] {
            let mut world = site(ClusterSetup { no_quorum, ..setup(hosts) }, loss_policy);
            break_fencing(&mut world);
            grant_for(&mut world, 0, 30);
            fault(&mut world);
            // A stall is noticed at the next write.
            world.set_property("batch-limit", "20");
            assert_stops_at_expiry(&mut world);
        }
    }
}

#[test]
fn a_daemon_that_restarts_without_quorum_knows_the_latest_expiry() {
    let mut world = site(setup(3), "stop");
    break_fencing(&mut world);
    grant_for(&mut world, 0, 10);
    grant_for(&mut world, 0, 30);
    set_isolated(&mut world, HOLDER, true);
    world.crash(HOLDER, 200 * MS);
    assert_stops_at_expiry(&mut world);
}

#[test]
fn the_clock_of_a_node_that_needs_no_ticket_expires_none() {
    let mut world = site(setup(3), "stop");
    world.hosts[2].run.services.wall_is_fast = 3_600;
    grant_for(&mut world, 0, 30);
    assert_stops_at_expiry(&mut world);

    // The clock of the node that runs the resource counts, even if the DC's is slow.
    world.hosts[0].run.services.wall_is_fast = -3_600;
    grant_for(&mut world, HOLDER, 30);
    assert_stops_at_expiry(&mut world);
}

#[test]
fn an_expired_ticket_demotes_without_quorum() {
    let specs = vec![ResourceSpec::promotable("pg", AgentModel::Stateful)];
    let mut world = settled_world(ClusterSetup {
        no_quorum: Some("freeze"),
        ..ClusterSetup::from_resources(specs, Vec::new())
    });
    grant_for(&mut world, 0, 30);
    add_constraints(
        &mut world,
        "<rsc_ticket id='t' rsc='pg-clone' rsc-role='Promoted' ticket='T' loss-policy='demote'/>",
    );
    world.run_for(5 * SECOND);
    let primary = world.promoted_hosts("pg")[0];
    break_fencing(&mut world);
    set_isolated(&mut world, primary, true);
    world.run_for(23 * SECOND);
    assert_eq!(world.promoted_hosts("pg"), [primary], "{}", log_tail(&world));
    world.run_for(6 * SECOND);
    assert!(world.promoted_hosts("pg").is_empty(), "{}", log_tail(&world));
    assert_active(&world, "pg", &[0, 1, 2]);
}

#[test]
fn a_revocation_without_quorum_applies_in_the_partition_and_is_committed_later() {
    let mut world = site(setup(5), "stop");
    [0, 3, 4].into_iter().for_each(|host| world.power_off(host));
    world.run_for(10 * SECOND);
    world.client.done.clear();
    // The pending grant must not be committed after the revocation.
    grant_for(&mut world, 2, 600);
    update(&mut world, 2, vec![TicketAction::Revoke]);
    world.run_for(5 * SECOND);
    assert_eq!(world.client.done, [ClientAction::Admin]);
    assert!(
        world.client.refused.iter().any(|(_, why)| why.contains("was revoked before this grant"))
    );
    assert_active(&world, "db", &[]);
    assert_active(&world, "web", &[HOLDER]);
    let snapshot = StatusSnapshot::capture(&world.hosts[HOLDER].daemon.as_ref().unwrap().node);
    assert!(!snapshot.cib().status.tickets[0].is_granted());

    [0, 3, 4].into_iter().for_each(|host| world.power_on(host, SECOND));
    assert_returns_without_ticket(&mut world);
}

#[test]
fn a_revocation_without_quorum_outlasts_the_daemons_and_the_host_that_accepted_it() {
    for loses_host in [false, true] {
        let mut world = site(setup(5), "stop");
        [0, 3, 4].into_iter().for_each(|host| world.power_off(host));
        world.run_for(10 * SECOND);
        update(&mut world, 2, vec![TicketAction::Revoke]);
        world.run_for(5 * SECOND);
        assert_active(&world, "db", &[]);
        if loses_host {
            world.power_off(2)
        } else {
            world.crash(2, 100 * MS)
        }
        world.crash(HOLDER, 100 * MS);
        world.run_for(5 * SECOND);
        [0, 3, 4].into_iter().for_each(|host| world.power_on(host, SECOND));
        assert_returns_without_ticket(&mut world);

        // The revocation that is still saved on the lost host does not affect a new grant.
        update(&mut world, 0, vec![TicketAction::Grant]);
        world.power_on(2, SECOND);
        world.run_for(40 * SECOND);
        assert!(is_granted(&world), "{}", log_tail(&world));
        assert_active(&world, "db", &[HOLDER]);
    }
}

#[test]
fn a_connected_remote_node_stops_without_its_ticket_while_a_dependent_awaits_fencing() {
    for is_revoked in [false, true] {
        let mut world = cluster_with(two_hosts(), true);
        grant_for(&mut world, 0, 600);
        add_constraints(
            &mut world,
            "<rsc_ticket id='t' rsc='svc1' ticket='T' loss-policy='stop'/>
             <rsc_location id='l' rsc='vip' node='n3' score='INFINITY'/>
             <rsc_order id='o' first='svc1' then='vip'/>",
        );
        world.run_for(20 * SECOND);
        assert_active(&world, "vip", &[2]);
        grant_for(&mut world, 0, if is_revoked { 600 } else { 30 });
        break_fencing(&mut world);
        world.power_off(2);
        world.run_for(28 * SECOND);
        assert_eq!(world.active_nodes("svc1"), ["r1".into()], "{}", log_tail(&world));
        if is_revoked {
            update(&mut world, 0, vec![TicketAction::Revoke]);
        }
        world.run_for(6 * SECOND);
        assert!(world.active_nodes("svc1").is_empty(), "{}", log_tail(&world));
        assert_eq!(world.active_nodes("nova").len(), 2);
        assert_no_violation(&world);
    }
}

#[test]
fn a_grant_without_quorum_or_expiry_is_refused_and_not_committed_later() {
    let mut world = site(setup(3), "stop");
    update(&mut world, 0, vec![TicketAction::Revoke]);
    set_isolated(&mut world, 2, true);
    break_fencing(&mut world);
    world.run_for(5 * SECOND);
    update(&mut world, 2, vec![TicketAction::Grant]);
    assert!(world.client.refused.iter().any(|(_, why)| why.contains("has no quorum")));
    set_isolated(&mut world, 2, false);
    assert_returns_without_ticket(&mut world);
}

#[test]
fn a_power_cut_of_the_whole_site_revokes_its_tickets() {
    for (hosts, witness) in [(2, false), (3, false), (3, true)] {
        let mut world = site(ClusterSetup { witness, ..setup(hosts) }, "stop");
        // A witness at another site stays up.
        let members = 0..hosts - usize::from(witness);
        members.clone().for_each(|host| world.power_off(host));
        world.run_for(10 * SECOND);
        members.for_each(|host| world.power_on(host, SECOND));
        assert_returns_without_ticket(&mut world);
    }
}

#[test]
fn a_full_stop_revokes_the_tickets_even_if_no_host_reboots() {
    for (hosts, is_simultaneous) in [(2, false), (3, false), (3, true)] {
        let mut world = site(setup(hosts), "stop");
        for host in 0..hosts {
            match is_simultaneous {
                true => world.schedule(0, SimEvent::Client(ClientAction::Leave(host))),
                false => shut_down(&mut world, host),
            }
        }
        world.run_for(30 * SECOND);
        assert!(world.hosts.iter().all(|host| host.departed), "{}", log_tail(&world));
        (0..hosts).for_each(|host| world.start_daemon(host));
        assert_returns_without_ticket(&mut world);
    }
}

#[test]
fn a_recovered_cluster_holds_no_ticket() {
    let mut world = site(setup(3), "stop");
    let state = world.encoded_state();
    world.recover_from(&state);
    assert_returns_without_ticket(&mut world);
}

#[test]
fn a_rolling_reboot_and_a_crash_of_all_daemons_keep_the_ticket() {
    for hosts in [2, 3] {
        let mut world = site(setup(hosts), "stop");
        for host in 0..hosts {
            shut_down(&mut world, host);
            world.power_off(host);
            world.power_on(host, SECOND);
            world.run_for(20 * SECOND);
        }
        assert_active(&world, "db", &[HOLDER]);
        let since = world.now;
        (0..hosts).for_each(|host| world.crash(host, 200 * MS));
        let has_stopped = world.run_until_true(30 * SECOND, |w| w.active_hosts("db").is_empty());
        assert!(!has_stopped && is_granted(&world), "{}", log_tail(&world));
        assert_eq!(power_losses(&world, since), 0);
    }
}

#[test]
fn a_remote_node_that_has_lost_all_members_stops_at_the_expiry() {
    let mut world = cluster_with(two_hosts(), true);
    grant_for(&mut world, 0, 10);
    add_constraints(&mut world, "<rsc_ticket id='t' rsc='svc1' ticket='T' loss-policy='stop'/>");
    world.run_for(3 * SECOND);
    grant_for(&mut world, 0, 30);
    world.run_for(2 * SECOND);
    (0..3).for_each(|host| world.power_off(host));
    world.crash_remote(0, SECOND);
    world.run_for(26 * SECOND);
    assert_eq!(world.active_nodes("svc1"), ["r1".into()], "{}", log_tail(&world));
    world.run_for(6 * SECOND);
    assert!(world.active_nodes("svc1").is_empty(), "{}", log_tail(&world));
    assert_eq!(world.active_nodes("nova").len(), 2);
    (0..3).for_each(|host| world.power_on(host, SECOND));
    let has_started = world.run_until_true(60 * SECOND, |w| !w.active_nodes("svc1").is_empty());
    assert!(!has_started && world.remotes.fenced == 0, "{}", log_tail(&world));
    assert_no_violation(&world);
}

/// Makes `web` depend on `db`, and moves it to the third host.
fn add_dependent_elsewhere(world: &mut World) {
    let node = world.name(2);
    add_constraints(
        world,
        &format!(
            "<rsc_location id='l3' rsc='web' node='{node}' score='INFINITY'/>
             <rsc_order id='o' first='db' then='web'/>"
        ),
    );
    world.run_for(20 * SECOND);
    assert_active(world, "web", &[2]);
}

#[test]
fn resources_stop_without_their_ticket_while_a_dependent_awaits_fencing() {
    for is_revoked in [false, true] {
        let mut world = site(setup(3), "stop");
        add_dependent_elsewhere(&mut world);
        grant_for(&mut world, 0, if is_revoked { 600 } else { 30 });
        break_fencing(&mut world);
        world.power_off(2);
        world.run_for(28 * SECOND);
        assert_active(&world, "db", &[HOLDER]);
        if is_revoked {
            update(&mut world, 0, vec![TicketAction::Revoke]);
        }
        world.run_for(6 * SECOND);
        assert_active(&world, "db", &[]);
    }
}

#[test]
fn a_dependents_slow_stop_delays_a_tickets_resources_only_until_the_expiry() {
    for is_revoked in [false, true] {
        let mut world = site(setup(3), "stop");
        add_dependent_elsewhere(&mut world);
        world.inject_one_shot_fault(2, "web", "stop", rota_sim::agents::AgentFault::Hang);
        grant_for(&mut world, 0, if is_revoked { 600 } else { 1 });
        if is_revoked {
            update(&mut world, 0, vec![TicketAction::Revoke]);
        }
        world.run_for(4 * SECOND + 500 * MS);
        assert_eq!(world.active_hosts("db").is_empty(), !is_revoked, "{}", log_tail(&world));
    }
}
