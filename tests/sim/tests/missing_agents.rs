//! A host that is banned from a service and lacks its agent records no failures, even if its daemon has lost its
//! runtime state.

use rota_sim::agent_models::AgentModel;
use rota_sim::agents::AgentFault;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

use crate::common::{
    add_constraints, assert_no_violation, assert_within, log_tail, power_losses, set_isolated,
    settled_world,
};

/// The host that lacks the agents.
const AGENTLESS_HOST: usize = 2;

/// Whether that host's runtime state survives the restart.
#[derive(Clone, Copy, Debug, PartialEq)]
enum RuntimeState {
    Preserved,
    Lost,
}

/// Each kind of ban, combined with each kind of daemon restart.
fn restart_cases(no_quorum: Option<&'static str>) -> impl Iterator<Item = World> {
    let ways = ["always", "never"]
        .map(|word| [(word, RuntimeState::Preserved), (word, RuntimeState::Lost)]);
    ways.into_iter().flatten().map(move |(discovery, memory)| {
        println!("resource-discovery={discovery}, memory {memory:?}");
        // The default timeout, because its monitor writes an attribute, which waits for quorum.
        let pg =
            ResourceSpec { timeout_s: 20, ..ResourceSpec::promotable("pg", AgentModel::Stateful) };
        let setup = ClusterSetup::from_resources(
            vec![ResourceSpec::new("vip", ResourceKind::Single), pg],
            Vec::new(),
        );
        let mut world = settled_world(ClusterSetup { no_quorum, ..setup });
        let node = world.name(AGENTLESS_HOST);
        let bans = ["vip", "pg-clone"].map(|name| {
            format!(
                "<rsc_location id='not-{name}' rsc='{name}' node='{node}' score='-INFINITY' \
                 resource-discovery='{discovery}'/>"
            )
        });
        add_constraints(&mut world, &bans.concat());
        world.run_for(10 * SECOND);
        // Reboot, so that no history remains from when it had the agents.
        world.power_off(AGENTLESS_HOST);
        world.run_for(5 * SECOND);
        world.power_on(AGENTLESS_HOST, 2 * SECOND);
        for name in ["vip", "pg"] {
            for operation in ["monitor", "start", "stop", "demote"] {
                let broken = &mut world.hosts[AGENTLESS_HOST].run.services.broken;
                broken.insert((name.into(), operation.into()), AgentFault::Missing);
            }
        }
        world.run_for(60 * SECOND);
        assert!(world.hosts[AGENTLESS_HOST].daemon.is_some(), "{}", log_tail(&world));
        world.crash(AGENTLESS_HOST, 200 * MS);
        if memory == RuntimeState::Lost {
            world.hosts[AGENTLESS_HOST].run.memory = None;
        }
        world
    })
}

/// Asserts that no host was fenced since then, nothing has a fail count, and the services run.
#[track_caller]
fn assert_no_failures(world: &World, since: u64) {
    assert_no_violation(world);
    assert_eq!(power_losses(world, since), 0, "{}", log_tail(world));
    assert_eq!(
        (world.active_hosts("vip").len(), world.promoted_hosts("pg").len()),
        (1, 1),
        "{}",
        log_tail(world)
    );
    let states = world.cib().into_iter().flat_map(|cib| &cib.status.nodes);
    let mut pairs = states.flat_map(|state| &state.attributes).flat_map(|set| &set.pairs);
    let counts =
        pairs.any(|pair| pair.name.as_ref().is_some_and(|it| it.starts_with("fail-count")));
    assert!(!counts, "{}", log_tail(world));
}

#[test]
fn a_daemon_restart_without_the_agents_causes_no_failure() {
    for mut world in restart_cases(None) {
        let since = world.now;
        world.run_for(60 * SECOND);
        assert_no_failures(&world, since);
    }
}

#[test]
fn a_host_without_the_agents_shuts_down_without_quorum() {
    for mut world in restart_cases(None) {
        world.run_for(10 * SECOND);
        world.hosts[AGENTLESS_HOST].bmc = BmcBehaviour::Dead;
        set_isolated(&mut world, AGENTLESS_HOST, true);
        world.schedule(SECOND, SimEvent::Client(ClientAction::Leave(AGENTLESS_HOST)));
        assert_within(&mut world, 20 * SECOND, "it does not leave", |w| {
            w.hosts[AGENTLESS_HOST].daemon.is_none()
        });
    }
}

#[test]
fn quorum_loss_leaves_no_failure_on_a_host_without_the_agents() {
    for mut world in restart_cases(None).chain(restart_cases(Some("demote"))) {
        let since = world.now;
        (0..3).for_each(|host| set_isolated(&mut world, host, true));
        world.run_for(20 * SECOND);
        (0..3).for_each(|host| set_isolated(&mut world, host, false));
        world.run_for(60 * SECOND);
        assert_no_failures(&world, since);
    }
}
