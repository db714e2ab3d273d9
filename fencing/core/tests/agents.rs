//! Agents that are not like others: such as only permit, such as leave a host on, or off.

use std::time::Duration;

use rota_fencing::*;

use crate::common::*;

fn device_of(agent: &str, id: &str, params: &[(&str, &str)]) -> Device {
    let (device, findings) = Device::from_params(id.into(), agent, params.iter().copied());
    assert_eq!(findings, []);
    device
}

/// A heuristics device, and a BMC and a power strip for n3.
fn guarded(levels: &[&[&str]]) -> World {
    let ping = device_of("fence_heuristics_ping", "ping", &[("ping_targets", "10.0.0.1")]);
    let devices = vec![ping, device("bmc", "n3"), device("pdu", "n3")];
    let mut topology = Topology::new();
    for (level, devices) in (1..).zip(levels) {
        topology.add("n3".into(), level, devices.iter().map(|id| DeviceId::from(*id)));
    }
    World::new(devices, topology, vec![node(1, &[])])
}

#[test]
fn what_only_permits_is_asked_before_anything_is_switched_and_proves_nothing() {
    // The reply of this Rota, and that of one which took a good end for a proof.
    for reply in [Reply::Works, off_reply()] {
        let mut w = guarded(&[&["ping", "bmc", "pdu"]]);
        assert_eq!(w.ask(request("n3", Wish::Reboot, 7)), ["run 1 on n1: ping off n3"]);
        let both = ["run 2 on n1: bmc off n3", "run 3 on n1: pdu off n3"];
        assert_eq!(w.reply(1, reply), both, "two supplies at once");
        assert_eq!(w.reply(2, off_reply()), [""; 0]);
        assert_eq!(w.reply(3, off_reply()), ["run 4 on n1: ping off n3"], "the second turn");
        w.reply(4, Reply::Works);
        w.reply(5, off_reply());
        let proven = w.reply(6, off_reply());
        let proof = "PROVEN n3 boot 7: bmc (fence_test) by node 1: off twice; \
                     pdu (fence_test) by node 1: off twice";
        assert_eq!(proven[0], proof);
        assert_eq!(proven[2..], ["run 7 on n1: bmc on n3", "run 8 on n1: pdu on n3"]);
    }
}

#[test]
fn where_it_is_not_permitted_nothing_is_switched() {
    let mut w = guarded(&[&["bmc", "ping"], &["pdu"]]);
    assert_eq!(w.ask(request("n3", Wish::Off, 7)), ["run 1 on n1: ping off n3"]);
    let no = || Reply::Refused { why: "no ping is answered".into() };
    assert_eq!(w.reply(1, no()), ["run 2 on n1: pdu off n3"], "the next level");
}

#[test]
fn what_only_permits_is_no_level_by_itself() {
    for mut w in [guarded(&[&["ping"], &["bmc"]]), guarded(&[])] {
        assert_eq!(w.ask(request("n3", Wish::Off, 7)), ["run 1 on n1: bmc off n3"]);
    }
    let mut w = guarded(&[&["ping"]]);
    let said = w.ask(request("n3", Wish::Off, 7));
    assert_eq!(
        said[0],
        "exhausted n3 until 2000: no fence device is configured for this node, or its device is disabled"
    );
}

/// A proof of one supply of two must not complete a level in which nobody proves anything any more.
#[test]
fn a_level_in_which_nobody_proves_anything_any_more_is_not_proven() {
    let mut w = guarded(&[&["bmc", "pdu"], &["x"]]);
    w.ask(request("n3", Wish::Off, 7));
    let mut topology = Topology::new();
    topology.add("n3".into(), 1, ["bmc".into(), "pdu".into()]);
    let x = device_of("fence_heuristics_ping", "x", &[]);
    let devices = vec![x, device("bmc", "n3"), device("pdu", "n3")];
    w.send(Event::Devices { devices, topology });
    assert_eq!(w.reply(1, off_reply()), [""; 0]);
}

#[test]
fn a_reboot_by_a_device_that_reboots_with_off_ends_with_the_host_off() {
    let params = [("pcmk_host_list", "n3"), ("pcmk_reboot_action", "off")];
    let mut w = World::new(vec![tuned("bmc", &params)], Topology::new(), vec![node(1, &[])]);
    w.ask(request("n3", Wish::Reboot, 7));
    let proven = [
        "PROVEN n3 boot 7: bmc (fence_test) by node 1: off twice",
        // Who reads "reboot" there would owe the "on".
        "note n3 boot 7 Off by policy: proven",
    ];
    assert_eq!(w.reply(1, off_reply()), proven);
    assert_eq!(w.jobs(), [""; 0]);
    let odd = Device::from_params("d".into(), "fence_test", [("pcmk_reboot_action", "cycle")]);
    assert_eq!(odd.1.len(), 1, "{:?}", odd.1);
}

#[test]
fn who_is_shut_out_of_its_disks_is_not_let_in_as_a_part_of_its_reboot() {
    let scsi = device_of("fence_scsi", "scsi", &[("pcmk_host_list", "n3")]);
    assert!(scsi.unfences, "though nobody has written provides=unfencing");
    let mut w = World::new(vec![scsi], Topology::new(), vec![node(1, &[])]);
    w.ask(request("n3", Wish::Reboot, 7));
    let said = w.reply(1, off_reply());
    assert_eq!(said[1..], ["note n3 boot 7 Off by policy: proven"]);
}

#[test]
fn a_common_time_is_that_of_every_action_without_its_own() {
    let params = [("pcmk_off_timeout", "9s"), (TIMEOUT, "100s"), (TIMEOUT, "2min")];
    let device = device_of("fence_test", "d", &params);
    let Timeouts { off, on, status, monitor } = device.timeouts;
    assert_eq!(off, Duration::from_secs(9));
    assert_eq!([on, status, monitor], [Duration::from_secs(120); 3]);
    assert_eq!(device.params, [], "it is nothing for the agent");
}

/// Level 1 hears crash kernels, level 2 is the BMC. A host that only lost its network has nothing to say.
#[test]
fn a_crash_is_listened_for_once() {
    let hosts = [("pcmk_host_list", "n3")];
    let devices = vec![device_of("fence_kdump", "kdump", &hosts), device("bmc", "n3")];
    let mut topology = Topology::new();
    topology.add("n3".into(), 1, ["kdump".into()]);
    topology.add("n3".into(), 2, ["bmc".into()]);
    let nodes = vec![node(1, &[]), node(2, &[]), node(4, &[])];
    let mut w = World::new(devices, topology, nodes);
    assert_eq!(w.ask(request("n3", Wish::Reboot, 7)), ["run 1 on n1: kdump off n3"]);
    assert_eq!(w.reply(1, unreachable()), ["run 2 on n1: bmc off n3"]);
}

#[test]
fn a_device_is_asked_as_often_as_it_says() {
    for (tries, asked) in [("1", 1), ("2", 2), ("4", 4)] {
        let params = [("pcmk_host_list", "n3"), ("pcmk_off_retries", tries)];
        let nodes = (1..=5).map(|id| node(id, &[])).collect();
        let mut w = World::new(vec![tuned("bmc", &params)], Topology::new(), nodes);
        w.ask(request("n3", Wish::Off, 7));
        let again = (1..10).take_while(|id| w.reply(*id, unreachable())[0].starts_with("run"));
        assert_eq!(again.count() + 1, asked);
    }
}
