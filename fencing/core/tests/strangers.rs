//! Tests that the fencer remembers devices that control the wrong host.

use std::collections::BTreeSet;

use rota_fencing::*;
use rota_ids::{Moment, NodeName};

use crate::common::*;

fn hear(nodes: &[&str], copies: &[&str]) -> Event {
    let names = |names: &[&str]| -> BTreeSet<NodeName> {
        names.iter().map(|name| (*name).into()).collect()
    };
    Event::Heard { nodes: names(nodes), copies: names(copies) }
}

fn heard(nodes: &[&str]) -> Event {
    hear(nodes, &[])
}

fn devices(params: &[(&str, &str)]) -> Vec<Device> {
    let hosts = [("pcmk_host_list", "n3")];
    vec![tuned("bmc", &[&hosts[..], params].concat())]
}

/// n3 is fenced for a failed stop, and keeps sending heartbeats after its device reports it off.
fn doubted() -> World {
    let mut w = World::new(devices(&[]), Topology::new(), vec![node(1, &[]), node(2, &[])]);
    w.send(heard(&["n1", "n2", "n3"]));
    assert_eq!(w.ask(request("n3", Wish::Reboot, 7)), ["run 1 on n1: bmc off n3"]);
    assert_eq!(w.reply(1, off_reply()), [""; 0]);
    w
}

fn withdraw(w: &mut World) -> Vec<String> {
    w.send(Event::Withdrawn { target: "n3".into() })
}

fn asks_nobody(effects: &[String]) -> bool {
    effects[0].starts_with("exhausted n3") && effects[0].contains("reported n3 as off")
}

/// If n3 is partitioned later, its device would power off the other host and wrongly confirm the fencing.
#[test]
fn wrong_device_is_remembered_after_the_job_ends() {
    let mut w = doubted();
    assert_eq!(w.looking_till(8_000)[0], "run 2 on n1: bmc on n3", "whoever it was is on again");
    withdraw(&mut w);
    assert_eq!(w.jobs(), [""; 0]);
    w.send(heard(&["n1", "n2"]));
    let lost = w.ask(request("n3", Wish::Reboot, 7));
    assert!(asks_nobody(&lost), "{lost:?}");
    // Its address is corrected.
    let devices = devices(&[("ip", "10.0.0.3")]);
    let again = w.send(Event::Devices { devices, topology: Topology::new() });
    assert_eq!(again, ["run 3 on n2: bmc off n3"]);
}

/// Regression: a healthy host was powered off, so the target was needed for quorum and its fencing was cancelled. The
/// healthy host was then powered off again after each boot.
#[test]
fn cancelled_job_still_identifies_a_wrong_device() {
    let mut w = doubted();
    w.now = Moment::from_millis(400);
    w.send(heard(&["n1", "n3"]));
    assert_eq!(withdraw(&mut w)[0], "run 2 on n1: bmc on n3");
    assert!(w.fencer.is_looking());
    w.looking_till(9_000);
    assert!(!w.fencer.is_looking());
    let known: Vec<String> =
        w.fencer.strangers().map(|m| format!("{} {}", m.target, m.device.id)).collect();
    assert_eq!(known, ["n3 bmc"]);
    let again = w.ask(request("n3", Wish::Reboot, 7));
    assert!(asks_nobody(&again), "{again:?}");
}

/// The target's silence had not been detected yet.
#[test]
fn suspected_device_is_cleared_when_the_target_falls_silent() {
    let mut w = doubted();
    withdraw(&mut w);
    let too_soon = w.ask(request("n3", Wish::Reboot, 7));
    assert!(asks_nobody(&too_soon), "{too_soon:?}");
    assert_eq!(w.send(heard(&["n1", "n2"])), ["run 3 on n2: bmc off n3"]);
    assert_eq!(w.fencer.strangers().count(), 0);
}

/// Regression: a stalled leader had a stale view of the heartbeats, and powered on a host that had to stay off.
#[test]
fn stalled_leader_does_not_reject_a_correct_device() {
    let mut w = doubted();
    assert_eq!(w.at(30_000), [""; 0]);
    w.now = Moment::from_millis(30_400);
    assert!(w.send(heard(&["n1", "n2"]))[0].starts_with("PROVEN n3 boot 7"));
}

#[test]
fn new_leader_inherits_wrong_devices() {
    let mut w = World::new(devices(&[]), Topology::new(), vec![node(1, &[])]);
    let device = devices(&[]).remove(0);
    w.send(Event::Mistaken(Box::new(Mistaken { target: "n3".into(), device, silent: None })));
    let lost = w.ask(request("n3", Wish::Reboot, 7));
    assert!(asks_nobody(&lost), "{lost:?}");
}

/// Regression: the device was changed to the new hardware's BMC, and its "off" was taken as confirmation for the old
/// hardware.
#[test]
fn no_device_is_used_for_a_node_alive_on_other_hardware() {
    let mut w = World::new(devices(&[]), Topology::new(), vec![node(1, &[])]);
    w.send(hear(&["n1"], &["n3"]));
    let lost = w.ask(request("n3", Wish::Reboot, 7));
    assert!(lost[0].contains("runs on different hardware"), "{lost:?}");
    assert_eq!(w.send(heard(&["n1"])), ["run 1 on n1: bmc off n3"], "it is gone again");
}

/// Regression: the BMCs of n2 and n3 were swapped. When n2 was powered on again, n3's device reported "on" and was
/// trusted again. It then powered off n2 when n3 was partitioned.
#[test]
fn on_status_does_not_clear_a_device_if_a_silent_node_returned() {
    let names = |names: &[&str]| names.iter().map(|name| NodeName::from(*name)).collect();
    let shows_on = |w: &mut World, device: &Device, heard: &[&str]| {
        let (target, device, heard) = ("n3".into(), device.id.clone(), names(heard));
        w.send(Event::ShownOn { target, device, heard });
    };
    let looked_at = || {
        let mut w = World::new(devices(&[]), Topology::new(), vec![node(1, &[])]);
        let (device, silent) = (devices(&[]).remove(0), Some(names(&["n2"])));
        w.send(Event::Mistaken(Box::new(Mistaken {
            target: "n3".into(),
            device: device.clone(),
            silent,
        })));
        (w, device)
    };
    let (mut w, device) = looked_at();
    shows_on(&mut w, &device, &["n1", "n2", "n3"]);
    assert!(asks_nobody(&w.ask(request("n3", Wish::Reboot, 7))));

    let (mut w, device) = looked_at();
    shows_on(&mut w, &device, &["n1", "n3"]);
    assert_eq!(w.ask(request("n3", Wish::Reboot, 7)), ["run 1 on n1: bmc off n3"], "it moved");
}
