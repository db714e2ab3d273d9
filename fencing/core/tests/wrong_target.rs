//! Tests that the fencer remembers devices that control the wrong host.

use std::collections::BTreeSet;

use rota_fencing::*;
use rota_types::{Moment, NodeName};

use crate::common::*;

fn liveness_event(nodes: &[&str], relocated: &[&str]) -> Event {
    let names = |names: &[&str]| -> BTreeSet<NodeName> {
        names.iter().map(|name| (*name).into()).collect()
    };
    Event::Reachable { nodes: names(nodes), copies: names(relocated) }
}

fn heartbeats_from(nodes: &[&str]) -> Event {
    liveness_event(nodes, &[])
}

fn devices(params: &[(&str, &str)]) -> Vec<Device> {
    let hosts = [("pcmk_host_list", "n3")];
    vec![device_with_params("bmc", &[&hosts[..], params].concat())]
}

/// n3 is fenced for a failed stop, and keeps sending heartbeats after its device reports it off.
fn disputed_power_off() -> FencerHarness {
    let mut harness =
        FencerHarness::new(devices(&[]), Topology::new(), vec![node(1, &[]), node(2, &[])]);
    harness.send(heartbeats_from(&["n1", "n2", "n3"]));
    assert_eq!(harness.submit(request("n3", FenceGoal::Reboot, 7)), ["run 1 on n1: bmc off n3"]);
    assert_eq!(harness.reply(1, off_reply()), [""; 0]);
    harness
}

fn withdraw(harness: &mut FencerHarness) -> Vec<String> {
    harness.send(Event::Withdrawn { target: "n3".into() })
}

fn is_device_excluded(effects: &[String]) -> bool {
    effects[0].starts_with("exhausted n3") && effects[0].contains("reported n3 as off")
}

/// If n3 is partitioned later, its device would power off the other host and wrongly confirm the fencing.
#[test]
fn wrong_device_is_remembered_after_the_job_ends() {
    let mut harness = disputed_power_off();
    assert_eq!(
        harness.tick_until(8_000)[0],
        "run 2 on n1: bmc on n3",
        "whoever it was is on again"
    );
    withdraw(&mut harness);
    assert_eq!(harness.jobs(), [""; 0]);
    harness.send(heartbeats_from(&["n1", "n2"]));
    let lost = harness.submit(request("n3", FenceGoal::Reboot, 7));
    assert!(is_device_excluded(&lost), "{lost:?}");
    // Its address is corrected.
    let devices = devices(&[("ip", "10.0.0.3")]);
    let again = harness.send(Event::Devices { devices, topology: Topology::new() });
    assert_eq!(again, ["run 3 on n2: bmc off n3"]);
}

/// Regression: a healthy host was powered off, so the target was needed for quorum and its fencing was cancelled. The
/// healthy host was then powered off again after each boot.
#[test]
fn cancelled_job_still_identifies_a_wrong_device() {
    let mut harness = disputed_power_off();
    harness.now = Moment::from_millis(400);
    harness.send(heartbeats_from(&["n1", "n3"]));
    assert_eq!(withdraw(&mut harness)[0], "run 2 on n1: bmc on n3");
    assert!(harness.fencer.has_pending_checks());
    harness.tick_until(9_000);
    assert!(!harness.fencer.has_pending_checks());
    let known: Vec<String> = harness
        .fencer
        .wrong_target_devices()
        .map(|m| format!("{} {}", m.target, m.device.id))
        .collect();
    assert_eq!(known, ["n3 bmc"]);
    let again = harness.submit(request("n3", FenceGoal::Reboot, 7));
    assert!(is_device_excluded(&again), "{again:?}");
}

/// The target's silence had not been detected yet.
#[test]
fn suspected_device_is_cleared_when_the_target_falls_silent() {
    let mut harness = disputed_power_off();
    withdraw(&mut harness);
    let too_soon = harness.submit(request("n3", FenceGoal::Reboot, 7));
    assert!(is_device_excluded(&too_soon), "{too_soon:?}");
    assert_eq!(harness.send(heartbeats_from(&["n1", "n2"])), ["run 3 on n2: bmc off n3"]);
    assert_eq!(harness.fencer.wrong_target_devices().count(), 0);
}

/// Regression: a stalled leader had a stale view of the heartbeats, and powered on a host that had to stay off.
#[test]
fn stalled_leader_does_not_reject_a_correct_device() {
    let mut harness = disputed_power_off();
    assert_eq!(harness.wake_at(30_000), [""; 0]);
    harness.now = Moment::from_millis(30_400);
    assert!(harness.send(heartbeats_from(&["n1", "n2"]))[0].starts_with("PROVEN n3 boot 7"));
}

#[test]
fn a_new_leader_learns_which_devices_control_the_wrong_host() {
    let mut harness = FencerHarness::new(devices(&[]), Topology::new(), vec![node(1, &[])]);
    let device = devices(&[]).remove(0);
    harness.send(Event::Mistaken(Box::new(WrongTargetDevice {
        target: "n3".into(),
        device,
        silent: None,
    })));
    let lost = harness.submit(request("n3", FenceGoal::Reboot, 7));
    assert!(is_device_excluded(&lost), "{lost:?}");
}

/// Regression: the device was changed to the new hardware's BMC, and its "off" was taken as confirmation for the old
/// hardware.
#[test]
fn no_device_is_used_for_a_node_alive_on_other_hardware() {
    let mut harness = FencerHarness::new(devices(&[]), Topology::new(), vec![node(1, &[])]);
    harness.send(liveness_event(&["n1"], &["n3"]));
    let lost = harness.submit(request("n3", FenceGoal::Reboot, 7));
    assert!(lost[0].contains("runs on different hardware"), "{lost:?}");
    assert_eq!(
        harness.send(heartbeats_from(&["n1"])),
        ["run 1 on n1: bmc off n3"],
        "it is gone again"
    );
}

/// Regression: the BMCs of n2 and n3 were swapped. When n2 was powered on again, n3's device reported "on" and was
/// trusted again. It then powered off n2 when n3 was partitioned.
#[test]
fn on_status_does_not_clear_a_device_if_a_silent_node_returned() {
    let names = |names: &[&str]| names.iter().map(|name| NodeName::from(*name)).collect();
    let shows_on = |harness: &mut FencerHarness, device: &Device, alive: &[&str]| {
        let (target, device, alive) = ("n3".into(), device.id.clone(), names(alive));
        harness.send(Event::ShownOn { target, device, heard: alive });
    };
    let with_finding = || {
        let mut harness = FencerHarness::new(devices(&[]), Topology::new(), vec![node(1, &[])]);
        let (device, silent) = (devices(&[]).remove(0), Some(names(&["n2"])));
        harness.send(Event::Mistaken(Box::new(WrongTargetDevice {
            target: "n3".into(),
            device: device.clone(),
            silent,
        })));
        (harness, device)
    };
    let (mut harness, device) = with_finding();
    shows_on(&mut harness, &device, &["n1", "n2", "n3"]);
    assert!(is_device_excluded(&harness.submit(request("n3", FenceGoal::Reboot, 7))));

    let (mut harness, device) = with_finding();
    shows_on(&mut harness, &device, &["n1", "n3"]);
    assert_eq!(
        harness.submit(request("n3", FenceGoal::Reboot, 7)),
        ["run 1 on n1: bmc off n3"],
        "it moved"
    );
}
