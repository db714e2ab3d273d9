//! Scenarios for unfencing and for failing fence devices.

use rota_cib::change::{Change, Configure, Edit, InsertPosition, Item};
use rota_sim::admin::AdminAction;
use rota_sim::agents::AgentFault;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::client::ClientAction;
use rota_sim::clock::SECOND;
use rota_sim::host::Host;
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

use crate::common;
use crate::common::{
    assert_healthy, assert_no_violation, assert_within, log_tail, power_losses, settled_world,
    sole_host,
};

/// So many hosts on which these services run.
fn cluster(hosts: usize, specs: Vec<ResourceSpec>) -> World {
    settled_world(ClusterSetup { hosts, ..ClusterSetup::from_resources(specs, Vec::new()) })
}

fn is_unfenced(world: &World, node: &str) -> bool {
    let states = world.cib().into_iter().flat_map(|cib| &cib.status.nodes);
    let mut sets = states.filter(|state| state.uname == node).flat_map(|state| &state.attributes);
    sets.any(|set| set.get("#node-unfenced").is_some())
}

/// Adds an unfencing device for each host.
fn add_unfencing_devices(hosts: usize) -> Change {
    let gate = |number: usize| {
        format!(
            "<primitive id='gate{number}' class='stonith' type='fence_scsi'>\
             <instance_attributes id='gate{number}-i'><nvpair id='gate{number}-h' \
             name='pcmk_host_list' value='n{number}'/></instance_attributes>\
             <meta_attributes id='gate{number}-m'><nvpair id='gate{number}-p' name='provides' \
             value='unfencing'/></meta_attributes></primitive>"
        )
    };
    let text = format!(
        "<cib><configuration><resources>{}</resources></configuration><status/></cib>",
        (1..=hosts).map(gate).collect::<String>()
    );
    let cib = rota_cib::xml::read(text.as_bytes()).expect("a good document");
    let put = |resource| Edit::Put {
        item: Box::new(Item::Resource(resource)),
        place: InsertPosition::Same,
    };
    let edits = cib.config.resources.iter().cloned().map(put).collect();
    Change::Configure(Configure { edits, ..Configure::default() })
}

/// Resources that are stopped for unfencing must start again.
#[test]
fn services_resume_after_unfencing() {
    let specs = vec![
        ResourceSpec::new("vip", ResourceKind::Single),
        ResourceSpec::new("web", ResourceKind::Clone),
    ];
    let mut world = cluster(3, specs);
    world.submit_change(add_unfencing_devices(3));
    world.run_for(40 * SECOND);
    assert_healthy(&world);
    assert!(
        ["n1", "n2", "n3"].iter().all(|node| is_unfenced(&world, node)),
        "{}",
        log_tail(&world)
    );
    // A new boot needs unfencing again.
    let old = sole_host(&world, "vip");
    world.power_off(old);
    assert_within(&mut world, 5 * SECOND, "it is not moved", |w| {
        w.active_hosts("vip").iter().any(|p| *p != old)
    });
    let name = format!("n{}", old + 1);
    assert!(!is_unfenced(&world, &name));
    world.run_for(60 * SECOND);
    assert_healthy(&world);
    assert!(is_unfenced(&world, &name), "{}", log_tail(&world));
}

/// A stop fails on two hosts, and the first one's BMC is dead.
#[test]
fn a_live_host_that_no_device_reaches_does_not_keep_others_from_being_fenced() {
    let specs = ["da", "db"].map(|id| ResourceSpec::new(id, ResourceKind::Single));
    let mut world = cluster(5, specs.into());
    let [first, second] = ["da", "db"].map(|id| sole_host(&world, id));
    assert_ne!(first, second);
    world.hosts[first].bmc = BmcBehaviour::Dead;
    world.break_agent_everywhere("da", "stop", AgentFault::Fail);
    world.run_admin_action(AdminAction::Disable(0, true));
    world.run_for(40 * SECOND);
    assert!(world.hosts[first].boot.is_some());
    world.break_agent_everywhere("db", "stop", AgentFault::Fail);
    world.run_admin_action(AdminAction::Disable(1, true));
    assert_within(&mut world, 60 * SECOND, "it is not shot", |w| w.hosts[second].boot.is_none());
}

/// Heartbeats continue for seconds after the main loop hangs.
#[test]
fn fencing_does_not_count_on_the_vote_of_a_hung_node() {
    let mut world = cluster(3, vec![ResourceSpec::new("sick", ResourceKind::Clone)]);
    let dc = world.leaders()[0].0;
    let (faulty, hangs) = ((dc + 1) % 3, (dc + 2) % 3);
    world.inject_one_shot_fault(faulty, "sick", "stop", AgentFault::Fail);
    world.hang(hangs, 20 * SECOND);
    world.run_for(SECOND);
    let ban = format!("node='{}' score='-INFINITY'", world.name(faulty));
    let boot = world.hosts[faulty].boot;
    common::add_constraints(
        &mut world,
        &format!("<rsc_location id='ban' rsc='sick-clone' {ban}/>"),
    );
    assert_within(&mut world, SECOND, "no stop fails", |w| log_tail(w).contains("FAILS sick"));
    world.run_for(3 * SECOND);
    assert_no_violation(&world);
    assert_eq!(world.hosts[faulty].boot, boot, "{}", log_tail(&world));
    assert_within(&mut world, 60 * SECOND, "it is spared for good", |w| {
        w.hosts[faulty].boot != boot
    });
}

#[test]
fn an_expired_stop_failure_does_not_get_the_next_host_fenced() {
    let faulty = ResourceSpec {
        failure_timeout_s: Some(5),
        ..ResourceSpec::new("sick", ResourceKind::Clone)
    };
    let mut world = cluster(5, vec![faulty]);
    world.break_agent_everywhere("sick", "stop", AgentFault::Fail);
    let since = world.now;
    world.run_admin_action(AdminAction::Disable(0, true));
    world.run_for(240 * SECOND);
    assert_eq!(power_losses(&world, since), 1, "{}", log_tail(&world));
}

/// A stop fails on a live host whose BMC controls the next host. That power-off must not count as its fencing.
#[test]
fn powering_off_the_wrong_host_does_not_confirm_the_fencing_of_a_reachable_one() {
    let mut world = cluster(5, vec![ResourceSpec::new("da", ResourceKind::Single)]);
    let faulty = sole_host(&world, "da");
    world.hosts[faulty].bmc = BmcBehaviour::Elsewhere;
    world.break_agent_everywhere("da", "stop", AgentFault::Fail);
    let since = world.now;
    world.run_admin_action(AdminAction::Disable(0, true));
    world.run_for(120 * SECOND);
    assert_no_violation(&world);
    assert!(world.hosts.iter().all(|host| host.boot.is_some()), "{}", log_tail(&world));
    // The first executor powers itself off, so a second one tries the device. Whether that cuts the power again
    // depends on the BMCs' latency. After that the device is not used.
    let power_off = format!("card of {} is told 'off'", world.name(faulty));
    let attempts = world.story.iter().filter(|(_, line)| line.contains(&power_off)).count();
    assert_eq!(attempts, 2, "{}", log_tail(&world));
    assert!((1..=attempts).contains(&power_losses(&world, since)), "{}", log_tail(&world));
}

/// The same with three hosts. The fencing is cancelled while the wrong host is off, because the target is needed for
/// quorum. It must not be repeated after each boot.
#[test]
fn a_miswired_bmc_is_remembered_after_the_fencing_is_cancelled() {
    let mut world = cluster(3, vec![ResourceSpec::new("da", ResourceKind::Single)]);
    let faulty = sole_host(&world, "da");
    world.hosts[faulty].bmc = BmcBehaviour::Elsewhere;
    world.break_agent_everywhere("da", "stop", AgentFault::Fail);
    world.run_admin_action(AdminAction::Disable(0, true));
    world.run_for(180 * SECOND);
    assert_no_violation(&world);
    assert!(world.hosts.iter().all(|host| host.boot.is_some()), "{}", log_tail(&world));
    let is_power_off = |(_, line): &&(_, String)| line.contains("is told 'off' (Elsewhere)");
    // The first power-off hits its own executor, which cannot report it.
    assert_eq!(world.story.iter().filter(is_power_off).count(), 2, "{}", log_tail(&world));
}

/// Two hosts, and a witness without a working BMC.
fn with_witness() -> World {
    let specs = vec![ResourceSpec::new("da", ResourceKind::Single)];
    let mut world = settled_world(ClusterSetup {
        witness: true,
        ..ClusterSetup::from_resources(specs, Vec::new())
    });
    world.hosts[2].bmc = BmcBehaviour::Dead;
    world
}

/// A later move must not wait for the fencing of the witness.
#[test]
fn a_lost_witness_blocks_nothing() {
    let mut world = with_witness();
    world.power_off(2);
    world.run_for(10 * SECOND);
    let old = sole_host(&world, "da");
    world.schedule(0, SimEvent::Client(ClientAction::Standby(old, true)));
    assert_within(&mut world, 5 * SECOND, "it is not moved", |w| w.active_hosts("da") == [1 - old]);
    let jobs = |host: &Host| host.daemon.as_ref().map_or(0, |d| d.node.fencing_jobs().len());
    assert!(world.hosts.iter().all(|host| jobs(host) == 0), "{}", log_tail(&world));

    world.power_on(2, SECOND);
    world.run_for(60 * SECOND);
    assert_healthy(&world);
    // The witness forms a majority with either host.
    world.power_off(1 - old);
    world.schedule(0, SimEvent::Client(ClientAction::Standby(old, false)));
    assert_within(&mut world, 30 * SECOND, "it is not recovered", |w| {
        w.active_hosts("da") == [old]
    });
}

/// Seed 81000141: a request on an isolated host must not fence a healthy host minutes later.
#[test]
fn a_fencing_request_without_quorum_expires() {
    let mut world = cluster(3, vec![ResourceSpec::new("vip", ResourceKind::Single)]);
    world.hosts[1].bmc = BmcBehaviour::Refusing;
    for other in [0, 2] {
        world.net.cut(1, other, true);
        world.net.cut(other, 1, true);
    }
    world.run_for(5 * SECOND);
    let since = world.now;
    world.request_reboot(1, 2);
    world.run_for(60 * SECOND);
    world.net.heal();
    world.run_for(60 * SECOND);
    assert_healthy(&world);
    assert_eq!(power_losses(&world, since), 0, "{}", log_tail(&world));
}

#[test]
fn a_failing_request_can_be_withdrawn_before_the_bmc_is_repaired() {
    for is_cancelled in [false, true] {
        let mut world = cluster(3, vec![ResourceSpec::new("vip", ResourceKind::Single)]);
        let since = world.now;
        world.hosts[2].bmc = BmcBehaviour::Dead;
        world.request_reboot(1, 2);
        world.run_for(4 * SECOND);
        if is_cancelled {
            world.cancel_fence_request(0, 2);
        }
        world.run_for(2 * SECOND);
        world.hosts[2].bmc = BmcBehaviour::Good;
        world.run_for(120 * SECOND);
        assert_healthy(&world);
        assert_eq!(power_losses(&world, since), usize::from(!is_cancelled), "{}", log_tail(&world));
    }
}

/// Seed 81000296: the requesting host has missed a reboot of the target. A request for the old boot would succeed
/// without any action.
#[test]
fn a_fencing_request_on_a_lagging_host_targets_the_current_boot() {
    let mut world = cluster(5, vec![ResourceSpec::new("vip", ResourceKind::Single)]);
    let (behind, target) = (3, 4);
    let cut_messages = |world: &mut World, cut| {
        (0..3).for_each(|other| world.net.message_faults_mut(other, behind).cut = cut);
    };
    world.hosts[behind].bmc = BmcBehaviour::Refusing;
    cut_messages(&mut world, true);
    world.power_off(target);
    world.run_for(60 * SECOND);
    assert!(world.hosts[target].boot.is_some(), "{}", log_tail(&world));

    world.hosts[target].bmc = BmcBehaviour::Refusing;
    world.hang(target, 60 * SECOND);
    world.run_for(10 * SECOND);
    let action = rota_fencing::FenceGoal::Off;
    let ask =
        rota_engine::ClientRequest::Fence { target: "n5".into(), goal: action, by: "admin".into() };
    world.send_request(behind, ClientAction::SwitchOff(target), ask);
    cut_messages(&mut world, false);
    world.hosts[target].bmc = BmcBehaviour::Good;
    world.run_for(120 * SECOND);
    assert_no_violation(&world);
    assert!(world.client.done.contains(&ClientAction::SwitchOff(target)), "{}", log_tail(&world));
    assert!(world.hosts[target].boot.is_none(), "{}", log_tail(&world));
}

/// Seed 85001307: the BMC already has the command. The executor cannot leave the power-on to the DC, which fences no
/// witness, and no node with fencing disabled or in maintenance mode.
#[test]
fn a_reboot_that_is_withdrawn_too_late_ends_with_the_host_on() {
    let cases =
        [(false, true, false), (true, true, false), (false, false, false), (false, true, true)];
    for (witness, fences, maintenance) in cases {
        let specs = vec![ResourceSpec::new("vip", ResourceKind::Single)];
        let mut world = settled_world(ClusterSetup {
            witness,
            fences,
            ..ClusterSetup::from_resources(specs, Vec::new())
        });
        world.run_admin_action(AdminAction::Maintenance(maintenance));
        world.run_for(SECOND);
        let since = world.now;
        world.hosts[2].bmc = BmcBehaviour::Mute;
        world.request_reboot(0, 2);
        assert_within(&mut world, 5 * SECOND, "it is not shot", |w| power_losses(w, since) > 0);
        world.cancel_fence_request(0, 2);
        world.hosts[2].bmc = BmcBehaviour::Good;
        world.run_for(30 * SECOND);
        assert!(
            world.hosts[2].boot.is_some(),
            "witness {witness}, fences {fences}, maintenance {maintenance}\n{}",
            log_tail(&world)
        );
    }
}
