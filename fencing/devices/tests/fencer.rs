//! Tests the fencing state machine together with real device drivers. A small loop executes the effects in place of the
//! daemon.

use std::collections::BTreeSet;
use std::time::Instant;

use rota_fencing::{
    AttemptId, Device, Effect, Event, Executor, FenceGoal, Fencer, Outcome, Proof, RandomFraction,
    Request, RequestDelay, Topology,
};
use rota_fencing_devices::ipmi::server::{Behaviour, PacketFault};
use rota_fencing_devices::{DeviceCall, Params, Registry};
use rota_types::{Moment, NodeId};

use crate::common::*;

fn device(id: &str, params: &Params) -> Device {
    let pairs = params.iter().chain([("pcmk_host_list", "n3"), ("login_timeout", "1")]);
    let (device, findings) = Device::from_params(id.into(), "fence_rota_ipmi", pairs);
    assert_eq!(findings, []);
    device
}

/// Executes `Run` effects until no attempt is in progress, and returns the other effects.
async fn fence(devices: Vec<Device>, topology: Topology, goal: FenceGoal) -> Vec<Effect> {
    let registry = Registry::default();
    let began = Instant::now();
    let now = || Moment::since_origin(began.elapsed());
    let mut fencer = Fencer::new(NodeId(1), AttemptId(1));
    let n1 = Executor {
        id: NodeId(1),
        name: "n1".into(),
        verified: BTreeSet::new(),
        barred: BTreeSet::new(),
    };
    let request = Request {
        target: "n3".into(),
        incarnation: None,
        goal,
        delay: RequestDelay::Skip,
        must_repeat: false,
        requested_by: "test".into(),
        why: "lost".into(),
    };
    let mut pending = Vec::new();
    fencer.step(now(), Event::Nodes(vec![n1]), &mut pending);
    fencer.step(now(), Event::Devices { devices: devices.clone(), topology }, &mut pending);
    fencer.step(now(), Event::Asked { request, chance: RandomFraction(0) }, &mut pending);
    let mut effects = Vec::new();
    while !pending.is_empty() {
        for effect in std::mem::take(&mut pending) {
            let Effect::Run { attempt, device, action, target, plug, timeout, .. } = effect else {
                effects.push(effect);
                continue;
            };
            let Device { agent, params, .. } =
                devices.iter().find(|d| d.id == device).unwrap().clone();
            let call = DeviceCall { agent, params: params.into(), target: Some(target), plug };
            let reply = registry.run(&call, action, timeout).await;
            fencer.step(now(), Event::Replied { attempt, reply }, &mut pending);
        }
    }
    effects.retain(|effect| !matches!(effect, Effect::WakeAt(_)));
    effects
}

#[tokio::test]
async fn reboot_is_a_confirmed_off_followed_by_on() {
    let (bmc, address) = spawn_bmc(Behaviour::default()).await;
    let effects =
        fence(vec![device("bmc", &login_params(address))], Topology::new(), FenceGoal::Reboot)
            .await;
    let [Effect::Proven(verdict), Effect::Note(_), Effect::Note(end)] = &effects[..] else {
        panic!("{effects:?}");
    };
    assert!(matches!(verdict.proof, Proof::PoweredOff { .. }));
    assert_eq!(end.outcome, Outcome::TurnedOn);
    assert_eq!(bmc.log().controls, [0, 1]);
}

#[tokio::test]
async fn a_dead_bmc_leads_to_the_next_level() {
    let (dead, dead_address) = spawn_bmc(Behaviour::default()).await;
    dead.with_behaviour(|b| b.network_faults = Box::new(|_, _| PacketFault::Lost));
    let (_bmc, address) = spawn_bmc(Behaviour::default()).await;
    let mut topology = Topology::new();
    topology.add("n3".into(), 1, ["dead".into()]);
    topology.add("n3".into(), 2, ["pdu".into()]);
    let devices =
        vec![device("dead", &login_params(dead_address)), device("pdu", &login_params(address))];
    let effects = fence(devices, topology, FenceGoal::Off).await;
    let [Effect::Proven(verdict), Effect::Note(_)] = &effects[..] else { panic!("{effects:?}") };
    assert!(verdict.proof.to_string().starts_with("pdu (fence_rota_ipmi) by node 1"));
}

#[tokio::test]
async fn fencing_fails_if_the_bmc_keeps_reporting_power_on() {
    let (_bmc, address) =
        spawn_bmc(Behaviour { ignores_commands: true, ..Behaviour::default() }).await;
    let mut stuck = device("bmc", &login_params(address));
    stuck.timeouts.off = std::time::Duration::from_secs(1);
    let effects = fence(vec![stuck], Topology::new(), FenceGoal::Off).await;
    let [Effect::Exhausted { why, .. }, Effect::Note(_)] = &effects[..] else {
        panic!("{effects:?}")
    };
    assert!(why.contains("the power stays on"), "{why}");
}
