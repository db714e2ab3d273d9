//! Losing one of two nodes never harms the other.

use rota_cib::change::{
    AttributeChange, Change, Configure, Edit, Item, Lifetime, NewValue, STALE_MESSAGE_PREFIX, diff,
};
use rota_cib::nvset::{NvPair, NvSet};
use rota_engine::status_snapshot::StatusSnapshot;
use rota_engine::{ClientRequest, Input, Submission};
use rota_sim::agent_models::AgentModel;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::resources::ResourceSpec;
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

use crate::common::{
    assert_healthy, assert_no_violation, assert_within, log_tail, power_losses, set_isolated,
    settled_world, shut_down, sole_host, status_of, unblock, vip_setup,
};

fn is_quorate(world: &World, host: usize) -> bool {
    world.hosts[host].daemon.as_ref().is_some_and(|it| it.node.is_quorate())
}

fn has_warning(world: &World, host: usize, text: &str) -> bool {
    status_of(world, host).warnings.iter().any(|it| it.contains(text))
}

#[track_caller]
fn assert_not_logged(world: &World, since: Time, texts: &[&str]) {
    let is_match = |line: &str| texts.iter().any(|text| line.contains(text));
    let found = world.story.iter().find(|(at, line)| *at >= since && is_match(line));
    assert!(found.is_none(), "{found:?}\n{}", log_tail(world));
    assert_no_violation(world);
}

fn attribute_write(world: &World, name: &str) -> ClientRequest {
    ClientRequest::Change(Change::SetAttribute(AttributeChange {
        node: world.hosts[0].id.to_string().into(),
        name: name.into(),
        value: NewValue::Set("1".into()),
        lifetime: Lifetime::Forever,
        kind: Default::default(),
        set: None,
    }))
}

/// Writes a permanent attribute as `crm_attribute` does, and returns whether that succeeds in time.
fn write_as_agent(world: &mut World, host: usize, name: &str, timeout: Time) -> bool {
    request_as_tool(world, host, attribute_write(world, name), timeout)
}

/// The property set of a replication agent, as a host's clients see it.
fn replication_set(world: &World, host: usize) -> NvSet {
    let snapshot = StatusSnapshot::capture(&world.hosts[host].daemon.as_ref().unwrap().node);
    let id = Some("replication".into());
    let found = snapshot.cib().config.properties.iter().find(|set| set.id == id).cloned();
    found.unwrap_or(NvSet { id, ..NvSet::default() })
}

fn replication_values(world: &World, host: usize) -> String {
    let text = |pair: NvPair| format!("{}={}", pair.name.unwrap(), pair.value.unwrap());
    let mut values: Vec<_> = replication_set(world, host).pairs.into_iter().map(text).collect();
    values.sort();
    values.join(" ")
}

/// Sets or deletes a property as `crm_attribute` does: it replaces the whole set that it has read.
fn property_write(world: &World, host: usize, name: &str, value: Option<&str>) -> ClientRequest {
    let snapshot = StatusSnapshot::capture(&world.hosts[host].daemon.as_ref().unwrap().node);
    let mut set = replication_set(world, host);
    set.pairs.retain(|pair| pair.name.as_deref() != Some(name));
    set.pairs.extend(value.map(|value| NvPair {
        id: Some(format!("replication-{name}").into()),
        name: Some(name.into()),
        value: Some(value.into()),
        ..NvPair::default()
    }));
    let edits =
        vec![Edit::Put { item: Box::new(Item::Properties(set)), place: Default::default() }];
    let base = Some(snapshot.cib().header.version);
    ClientRequest::Change(Change::Configure(Configure { base, edits, ..Default::default() }))
}

fn write_property(world: &mut World, host: usize, name: &str, value: Option<&str>) -> bool {
    request_as_tool(world, host, property_write(world, host, name, value), SECOND)
}

fn request_as_tool(world: &mut World, host: usize, request: ClientRequest, timeout: Time) -> bool {
    let request = Submission::from_tool(request);
    world.client.done.clear();
    world.send_extended_request(host, ClientAction::Admin, request);
    world.run_until_true(timeout, |w| w.client.done.contains(&ClientAction::Admin))
}

/// Whether a host's clients see an attribute, and whether it is committed there.
fn attribute_state(world: &World, host: usize, name: &str) -> (bool, bool) {
    let node = &world.hosts[host].daemon.as_ref().unwrap().node;
    let has = |cib: &rota_cib::Cib| {
        cib.config.nodes[0].attributes.iter().any(|it| it.get(name).is_some())
    };
    (has(&StatusSnapshot::capture(node).cib()), has(&node.state().cib))
}

fn lose_with_bmc(world: &mut World, host: usize) {
    world.hosts[host].bmc = BmcBehaviour::Dead;
    world.power_off(host);
}

fn deliver(world: &mut World, host: usize, input: Input) {
    let moment = world.hosts[host].clock.to_local(world.now);
    let now = rota_engine::Now { moment, wall: Default::default() };
    world.hosts[host].daemon.as_mut().unwrap().node.handle(now, input).unwrap();
}

fn confirm(world: &mut World, host: usize) {
    let request = ClientRequest::Confirm { target: world.name(1 - host), by: "root".into() };
    world.send_request(host, ClientAction::Admin, request);
}

#[test]
fn a_primary_whose_monitor_writes_attributes_outlasts_the_loss_of_its_replica_and_bmc() {
    for wait_s in [15, 25, 120] {
        let specs = vec![ResourceSpec::promotable("db", AgentModel::Stateful)];
        let mut world = settled_world(ClusterSetup {
            hosts: 2,
            ..ClusterSetup::from_resources(specs, Vec::new())
        });
        let (since, primary) = (world.now, world.promoted_hosts("db")[0]);
        lose_with_bmc(&mut world, 1 - primary);
        world.run_for(wait_s * SECOND);
        confirm(&mut world, primary);
        world.run_for(30 * SECOND);
        assert!(is_quorate(&world, primary), "{}", log_tail(&world));
        let failures = status_of(&world, primary).failures;
        assert!(failures.iter().all(|it| it.resource != "db"), "{}", log_tail(&world));
        assert_not_logged(&world, since, &["db_stop_0", "db_demote_0"]);
    }
}

#[test]
fn an_agents_write_is_accepted_after_the_peers_turn_and_committed_later() {
    for (survivor, turn_end_s) in [(0, 39), (1, 24)] {
        let mut world = settled_world(vip_setup(2));
        lose_with_bmc(&mut world, 1 - survivor);
        world.send_request(survivor, ClientAction::Change, attribute_write(&world, "by-admin"));
        assert!(!write_as_agent(&mut world, survivor, "by-agent", turn_end_s * SECOND));
        assert!(write_as_agent(&mut world, survivor, "by-agent", SECOND), "{}", log_tail(&world));
        assert!(!write_as_agent(&mut world, survivor, "standby", SECOND));
        assert_eq!(attribute_state(&world, survivor, "by-agent"), (true, false));
        assert_eq!(attribute_state(&world, survivor, "by-admin"), (false, false));
        assert!(has_warning(&world, survivor, "provisional"));
        world.crash(survivor, 100 * MS);
        world.run_for(5 * SECOND);
        assert_eq!(attribute_state(&world, survivor, "by-agent"), (true, false));
        assert!(status_of(&world, survivor).nodes[survivor].state.is_member());
        confirm(&mut world, survivor);
        world.run_for(5 * SECOND);
        assert_eq!(
            attribute_state(&world, survivor, "by-agent"),
            (true, true),
            "{}",
            log_tail(&world)
        );
        assert!(!has_warning(&world, survivor, "provisional"));
    }
}

#[test]
fn a_provisional_write_survives_a_power_cut_and_is_committed_before_anything_starts() {
    for survivor in [0, 1] {
        let mut world = settled_world(vip_setup(2));
        lose_with_bmc(&mut world, 1 - survivor);
        assert!(write_as_agent(&mut world, survivor, "replica-is-stale", 45 * SECOND));
        world.power_off(survivor);
        (0..2).for_each(|host| world.power_on(host, SECOND));
        assert_within(&mut world, 30 * SECOND, "nothing starts", |w| {
            !w.active_hosts("vip").is_empty()
        });
        assert_eq!(attribute_state(&world, 1 - survivor, "replica-is-stale"), (true, true));
    }
}

#[test]
fn provisional_writes_of_both_nodes_to_one_property_set_are_all_committed() {
    let mut world = settled_world(vip_setup(2));
    for name in ["changed", "deleted", "kept"] {
        assert!(write_property(&mut world, 0, name, Some("old")));
    }
    world.run_for(SECOND);
    set_isolated(&mut world, 0, true);
    world.net.no_bmc.fill(true);
    world.run_for(45 * SECOND);
    for (host, name, value) in [
        (0, "changed", Some("first")),
        (0, "changed", Some("second")),
        (0, "by-n1", Some("new")),
        (1, "deleted", None),
        (1, "by-n2", Some("new")),
    ] {
        assert!(write_property(&mut world, host, name, value), "{name}");
    }
    set_isolated(&mut world, 0, false);
    world.net.no_bmc.fill(true);
    world.run_for(30 * SECOND);
    for host in 0..2 {
        assert!(!has_warning(&world, host, "provisional"), "{}", log_tail(&world));
        let expected = "by-n1=new by-n2=new changed=second kept=old";
        assert_eq!(replication_values(&world, host), expected);
    }
}

#[test]
fn concurrent_provisional_writes_to_one_property_set_do_not_undo_each_other() {
    let mut world = settled_world(vip_setup(2));
    lose_with_bmc(&mut world, 1);
    world.run_for(10 * SECOND);
    // Two agents read the set, and both wait for the end of the peer's turn.
    let [a, b] = ["a", "b"].map(|name| property_write(&world, 0, name, Some("1")));
    assert!(!request_as_tool(&mut world, 0, a, SECOND));
    assert!(request_as_tool(&mut world, 0, b, 45 * SECOND));
    assert_eq!(replication_values(&world, 0), "a=1 b=1");

    let [c, d] = ["c", "d"].map(|name| property_write(&world, 0, name, Some("1")));
    assert!(request_as_tool(&mut world, 0, c, SECOND));
    assert!(!request_as_tool(&mut world, 0, d, SECOND));
    let (_, reason) = world.client.refused.last().unwrap();
    assert!(reason.starts_with(STALE_MESSAGE_PREFIX), "the tool would not retry: {reason}");
    assert!(write_property(&mut world, 0, "d", Some("1")));

    confirm(&mut world, 0);
    world.run_for(5 * SECOND);
    assert!(!has_warning(&world, 0, "provisional"));
    assert_eq!(replication_values(&world, 0), "a=1 b=1 c=1 d=1");
}

#[test]
fn only_a_constraint_that_bans_promotion_elsewhere_is_accepted_provisionally() {
    let specs = vec![ResourceSpec::promotable("db", AgentModel::Stateful)];
    let mut world =
        settled_world(ClusterSetup { hosts: 2, ..ClusterSetup::from_resources(specs, Vec::new()) });
    let primary = world.promoted_hosts("db")[0];
    lose_with_bmc(&mut world, 1 - primary);
    world.run_for(45 * SECOND);
    for (id, role, operation, is_accepted) in [
        ("drbd-fence", "Master", "ne", true),
        ("stop-elsewhere", "Started", "ne", false),
        ("demote-elsewhere", "Promoted", "eq", false),
    ] {
        let node = world.name(if operation == "ne" { primary } else { 1 - primary });
        let xml = format!(
            r##"<cib><configuration><constraints><rsc_location id="{id}" rsc="db-clone">
              <rule id="{id}-rule" role="{role}" score="-INFINITY">
                <expression id="{id}-test" attribute="#uname" operation="{operation}" value="{node}"/>
              </rule></rsc_location></constraints></configuration></cib>"##
        );
        let edits = diff(&Default::default(), &rota_cib::xml::read(xml.as_bytes()).unwrap().config);
        let change = Change::Configure(Configure { edits, ..Default::default() });
        let request = ClientRequest::Change(change);
        assert_eq!(request_as_tool(&mut world, primary, request, SECOND), is_accepted, "{id}");
    }
    confirm(&mut world, primary);
    world.run_for(5 * SECOND);
    let cib = &world.hosts[primary].daemon.as_ref().unwrap().node.state().cib;
    assert!(cib.config.constraints.iter().any(|it| it.id() == "drbd-fence"));
    assert_eq!(world.promoted_hosts("db"), [primary]);
}

#[test]
fn a_node_that_has_rebooted_alone_shows_no_resources_on_itself() {
    let mut world = settled_world(vip_setup(2));
    let host = sole_host(&world, "vip");
    (0..2).for_each(|host| world.power_off(host));
    world.power_on(host, SECOND);
    world.run_for(10 * SECOND);
    let status = status_of(&world, host);
    assert!(status.resources.iter().all(|it| !it.nodes.contains(&world.name(host))), "{status:?}");
}

#[test]
fn a_daemon_restart_during_a_blip_claims_no_tie_breaker() {
    let mut world = settled_world(vip_setup(2));
    world.add_tie_breaker();
    let since = world.now;
    world.crash(1, 100 * MS);
    world.pause(0, 5 * SECOND);
    world.run_for(30 * SECOND);
    assert_not_logged(&world, since, &["is told 'off'", "vip_stop_0"]);
}

#[test]
fn a_change_is_dropped_when_its_client_gives_up() {
    let mut world = settled_world(vip_setup(2));
    lose_with_bmc(&mut world, 1);
    world.run_for(10 * SECOND);
    let standby = attribute_write(&world, "standby").into();
    let request = world.send_extended_request(0, ClientAction::Admin, standby);
    world.run_for(38 * SECOND);
    deliver(&mut world, 0, Input::RequestsAbandoned(request.into_iter().collect()));
    confirm(&mut world, 0);
    world.run_for(10 * SECOND);
    assert!(is_quorate(&world, 0), "{}", log_tail(&world));
    assert_eq!(attribute_state(&world, 0, "standby"), (false, false));
}

#[test]
fn a_provisional_write_that_no_promotion_waits_for_is_set_aside_if_the_peer_wins() {
    let mut world = settled_world(vip_setup(2));
    set_isolated(&mut world, 0, true);
    world.net.no_bmc.fill(true);
    assert!(write_as_agent(&mut world, 0, "replica-is-stale", 45 * SECOND));
    world.net.no_bmc[1] = false;
    assert_within(&mut world, 120 * SECOND, "n2 does not take over", |w| is_quorate(w, 1));
    world.net.heal();
    world.run_for(60 * SECOND);
    assert_healthy(&world);
    assert_eq!(attribute_state(&world, 0, "replica-is-stale"), (false, false));
    let report = "n1: sets aside: set the attribute replica-is-stale of n1 to \"1\"";
    assert!(world.story.iter().any(|(_, line)| line == report), "{}", log_tail(&world));
}

#[test]
fn the_survivor_continues_whenever_its_daemon_crashes() {
    for (has_tie_breaker, is_hung) in [(false, false), (false, true), (true, false), (true, true)] {
        let mut world = settled_world(vip_setup(2));
        if has_tie_breaker {
            world.add_tie_breaker();
        }
        for outputs in 0..14 {
            let survivor = sole_host(&world, "vip");
            let since = world.now;
            if is_hung {
                world.pause(1 - survivor, 600 * SECOND)
            } else {
                world.power_off(1 - survivor)
            }
            // The first crash precedes any suspicion; the others follow the power-off, one output later each time.
            if outputs == 0 {
                world.crash(survivor, 100 * MS);
            } else {
                let is_sent =
                    |w: &World| w.story.back().is_some_and(|it| it.1.contains("is told 'off'"));
                world.run_until_true(30 * SECOND, is_sent);
                world.hosts[survivor].daemon.as_mut().unwrap().crash_after = Some(outputs);
            }
            world.run_for(120 * SECOND);
            assert!(is_quorate(&world, survivor), "{outputs}\n{}", log_tail(&world));
            assert_not_logged(&world, since, &["vip_stop_0"]);
            world.power_on(1 - survivor, SECOND);
            world.run_for(30 * SECOND);
            assert_healthy(&world);
        }
    }
}

#[test]
fn a_node_that_cannot_fence_leaves_the_tie_breaker_to_one_that_can() {
    for (unable, has_network) in [(0, false), (1, false), (0, true), (1, true)] {
        let mut world = settled_world(vip_setup(2));
        world.add_tie_breaker();
        set_isolated(&mut world, 0, true);
        match has_network {
            true => world.hosts[1 - unable].bmc = BmcBehaviour::Refusing,
            false => world.net.no_bmc[unable] = true,
        }
        assert_within(&mut world, 15 * SECOND, "the node that can fence does not serve", |w| {
            is_quorate(w, 1 - unable) && w.active_hosts("vip") == [1 - unable]
        });
    }
}

#[test]
fn with_a_tie_breaker_the_survivor_of_a_node_and_its_bmc_regains_quorum() {
    let mut world = settled_world(vip_setup(2));
    world.add_tie_breaker();
    let (since, survivor) = (world.now, sole_host(&world, "vip"));
    lose_with_bmc(&mut world, 1 - survivor);
    assert_within(&mut world, 30 * SECOND, "no quorum", |w| is_quorate(w, survivor));
    assert_not_logged(&world, since, &["vip_stop_0"]);
}

#[test]
fn a_removed_node_neither_claims_nor_can_be_unblocked() {
    let mut world = settled_world(vip_setup(2));
    world.add_tie_breaker();
    (0..2).for_each(|host| world.power_off(host));
    world.power_on(1, SECOND);
    // The rejection may arrive after the claim is won.
    assert_within(&mut world, 10 * SECOND, "n2 does not claim", |w| !w.leaders().is_empty());
    deliver(&mut world, 1, Input::Removed(true));
    let since = world.now;
    world.run_for(60 * SECOND);
    assert!(!unblock(&mut world, 1) && has_warning(&world, 1, "never continues alone"));
    confirm(&mut world, 1);
    world.run_for(30 * SECOND);
    assert!(world.leaders().is_empty(), "{}", log_tail(&world));
    assert_not_logged(&world, since, &["vip_start_0", "is told 'off'"]);
}

#[test]
fn a_node_that_was_shut_down_does_not_block_a_pair_with_watchdogs() {
    for pause in [0, 100 * MS, 5 * SECOND] {
        let mut world = settled_world(ClusterSetup { watchdog_s: Some(30), ..vip_setup(2) });
        world.hosts.iter_mut().for_each(|host| host.bmc = BmcBehaviour::Dead);
        world.add_tie_breaker();
        world.schedule(0, SimEvent::Client(ClientAction::Leave(1)));
        assert_within(&mut world, 10 * SECOND, "n2 does not leave", |w| w.hosts[1].departed);
        world.run_for(pause);
        shut_down(&mut world, 0);
        (0..2).for_each(|host| world.power_off(host));
        world.power_on(0, SECOND);
        assert_within(&mut world, 30 * SECOND, "n1 does not start", |w| {
            w.active_hosts("vip") == [0]
        });
    }
}

#[test]
fn a_stall_of_both_disks_that_ends_unevenly_fences_neither_node() {
    let mut world = settled_world(vip_setup(2));
    let (since, host) = (world.now, sole_host(&world, "vip"));
    (0..2).for_each(|host| world.stall_disk(host));
    world.kill_service(host, "vip");
    world.run_for(50 * SECOND);
    world.repair_disk(0);
    world.run_for(20 * SECOND);
    world.repair_disk(1);
    world.run_for(30 * SECOND);
    assert_healthy(&world);
    assert_eq!(power_losses(&world, since), 0, "{}", log_tail(&world));
}

fn unfenced_pair() -> World {
    settled_world(ClusterSetup { fences: false, ..vip_setup(2) })
}

#[test]
fn without_fencing_the_survivor_keeps_its_service_or_takes_over() {
    for loses_holder in [false, true] {
        let mut world = unfenced_pair();
        let (since, holder) = (world.now, sole_host(&world, "vip"));
        let lost = if loses_holder { holder } else { 1 - holder };
        world.power_off(lost);
        world.run_for(12 * SECOND);
        assert_eq!(world.active_hosts("vip"), [1 - lost], "{}", log_tail(&world));
        world.power_on(lost, SECOND);
        world.run_for(30 * SECOND);
        assert_healthy(&world);
        assert_not_logged(&world, since, &["vip_stop_0", "sets its Raft log aside"]);
    }
}

#[test]
fn without_fencing_a_healed_split_keeps_the_history_with_more_changes() {
    let mut world = unfenced_pair();
    for (round, (changed, winner)) in
        [(None, 0), (Some(1), 1), (Some(0), 0), (Some(1), 1), (None, 0)].into_iter().enumerate()
    {
        let (since, name) = (world.now, format!("change-{round}"));
        set_isolated(&mut world, 0, true);
        world.run_for(20 * SECOND);
        assert_eq!(world.active_hosts("vip"), [0, 1], "{}", log_tail(&world));
        assert!(changed.is_none_or(|host| write_as_agent(&mut world, host, &name, SECOND)));
        world.net.heal();
        world.run_for(60 * SECOND);
        assert_healthy(&world);
        assert_not_logged(
            &world,
            since,
            &[&format!("{} sets its Raft log aside", world.name(winner))],
        );
        assert_eq!(attribute_state(&world, 1 - winner, &name).1, changed.is_some());
    }
}

#[test]
fn without_fencing_a_blip_and_a_daemon_restart_split_nothing() {
    let mut world = unfenced_pair();
    let since = world.now;
    set_isolated(&mut world, 0, true);
    world.crash(1, 100 * MS);
    world.run_for(5 * SECOND);
    world.net.heal();
    world.run_for(30 * SECOND);
    assert_not_logged(&world, since, &["vip_start_0", "vip_stop_0"]);
}

#[test]
fn an_outdated_node_that_serves_is_probed_before_its_peer_starts_anything() {
    for (fences, first) in [(true, 0), (true, 1), (false, 0), (false, 1)] {
        let mut world = settled_world(ClusterSetup { fences, ..vip_setup(2) });
        world.accept_forks();
        shut_down(&mut world, 0);
        (0..2).for_each(|host| world.power_off(host));
        world.power_on(0, SECOND);
        world.run_for(10 * SECOND);
        assert!(unblock(&mut world, 0));
        world.run_for(5 * SECOND);
        world.power_off(0);
        world.power_on(first, SECOND);
        assert_within(&mut world, 50 * SECOND, "nothing starts", |w| {
            w.active_hosts("vip") == [first]
        });
        world.power_on(1 - first, SECOND);
        let is_duplicated = world.run_until_true(60 * SECOND, |w| w.active_hosts("vip").len() > 1);
        assert!(!is_duplicated, "{}", log_tail(&world));
        assert_healthy(&world);
    }
}

#[test]
fn the_status_warns_if_a_power_off_outlasts_the_turn() {
    let mut world = settled_world(vip_setup(2));
    world.set_property("fencing-turn", "5s");
    // A slow BMC's delay is random, and only some delays lie between the turn and the device's timeout.
    let is_warned = (0..30).any(|_| {
        world.hosts[1].bmc = BmcBehaviour::Slow;
        world.run_for(SECOND);
        world.schedule(0, SimEvent::Client(ClientAction::Fence(1)));
        world.run_for(120 * SECOND);
        has_warning(&world, 0, "rota property set fencing-turn=")
    });
    assert!(is_warned, "{}", log_tail(&world));
    world.set_property("fencing-turn", "30s");
    world.run_for(SECOND);
    assert!(!has_warning(&world, 0, "fencing-turn"));
}
