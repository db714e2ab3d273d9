//! Devices that switch another host than the one that they are for: what is known of them is kept.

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

/// The stop on n3 has failed; n3 is there, and so it is after its device has shown it off.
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
    effects[0].starts_with("exhausted n3") && effects[0].contains("said that n3 was off")
}

/// Weeks later it is cut off and lives: its device would switch the other host off, and be believed.
#[test]
fn what_was_found_out_of_a_device_outlives_the_fencing() {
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

/// Of three hosts the healthy one went dark, and the sick one was needed for the quorum from then on. When
/// the first was back, it was shot again, and so at each of its boots.
#[test]
fn a_fencing_that_is_called_off_in_doubt_finds_out_all_the_same() {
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

/// It had yet to fall silent.
#[test]
fn a_device_that_was_right_is_asked_again() {
    let mut w = doubted();
    withdraw(&mut w);
    let too_soon = w.ask(request("n3", Wish::Reboot, 7));
    assert!(asks_nobody(&too_soon), "{too_soon:?}");
    assert_eq!(w.send(heard(&["n1", "n2"])), ["run 3 on n2: bmc off n3"]);
    assert_eq!(w.fencer.strangers().count(), 0);
}

/// Its daemon was not scheduled, and it has listened to nobody. A host that was to stay off was switched on.
#[test]
fn a_leader_that_stood_still_has_heard_nobody() {
    let mut w = doubted();
    assert_eq!(w.at(30_000), [""; 0]);
    w.now = Moment::from_millis(30_400);
    assert!(w.send(heard(&["n1", "n2"]))[0].starts_with("PROVEN n3 boot 7"));
}

#[test]
fn the_next_leader_knows_it_too() {
    let mut w = World::new(devices(&[]), Topology::new(), vec![node(1, &[])]);
    let device = devices(&[]).remove(0);
    w.send(Event::Mistaken(Box::new(Mistaken { target: "n3".into(), device, silent: None })));
    let lost = w.ask(request("n3", Wish::Reboot, 7));
    assert!(asks_nobody(&lost), "{lost:?}");
}

/// The BMC of the new machine was entered, and its "off" taken for the proof that the old one is off.
#[test]
fn no_device_is_asked_for_a_node_that_is_heard_from_another_machine() {
    let mut w = World::new(devices(&[]), Topology::new(), vec![node(1, &[])]);
    w.send(hear(&["n1"], &["n3"]));
    let lost = w.ask(request("n3", Wish::Reboot, 7));
    assert!(lost[0].contains("runs on different hardware"), "{lost:?}");
    assert_eq!(w.send(heard(&["n1"])), ["run 1 on n1: bmc off n3"], "it is gone again");
}

/// The BMCs of n2 and n3 are swapped, and n2 was off for a while. When it was on again, the device of n3 showed "on", was
/// believed again, and switched n2 off for n3, whose cable was out.
#[test]
fn a_device_that_shows_the_power_of_who_came_back_is_not_corrected() {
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
