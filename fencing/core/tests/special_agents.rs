//! Special agents: heuristics, and those that leave a host on or off.

use std::time::Duration;

use rota_fencing::*;

use crate::common::*;

fn device_with_agent(agent: &str, id: &str, params: &[(&str, &str)]) -> Device {
    let (device, findings) = Device::from_params(id.into(), agent, params.iter().copied());
    assert_eq!(findings, []);
    device
}

/// A heuristic, a BMC and a PDU for n3.
fn harness_with_heuristic(levels: &[&[&str]]) -> FencerHarness {
    let ping = device_with_agent("fence_heuristics_ping", "ping", &[("ping_targets", "10.0.0.1")]);
    let devices = vec![ping, device("bmc", "n3"), device("pdu", "n3")];
    let mut topology = Topology::new();
    for (level, devices) in (1..).zip(levels) {
        topology.add("n3".into(), level, devices.iter().map(|id| DeviceId::from(*id)));
    }
    FencerHarness::new(devices, topology, vec![node(1, &[])])
}

#[test]
fn heuristic_runs_first_and_confirms_nothing() {
    // The reply of this release, and that of an older one that treated success as a confirmation.
    for reply in [Reply::Works, off_reply()] {
        let mut w = harness_with_heuristic(&[&["ping", "bmc", "pdu"]]);
        assert_eq!(w.submit(request("n3", FenceGoal::Reboot, 7)), ["run 1 on n1: ping off n3"]);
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
fn failed_heuristic_skips_its_level() {
    let mut w = harness_with_heuristic(&[&["bmc", "ping"], &["pdu"]]);
    assert_eq!(w.submit(request("n3", FenceGoal::Off, 7)), ["run 1 on n1: ping off n3"]);
    let no = || Reply::Refused { why: "no ping is answered".into() };
    assert_eq!(w.reply(1, no()), ["run 2 on n1: pdu off n3"], "the next level");
}

#[test]
fn heuristic_alone_is_not_a_level() {
    for mut w in [harness_with_heuristic(&[&["ping"], &["bmc"]]), harness_with_heuristic(&[])] {
        assert_eq!(w.submit(request("n3", FenceGoal::Off, 7)), ["run 1 on n1: bmc off n3"]);
    }
    let mut w = harness_with_heuristic(&[&["ping"]]);
    let effects = w.submit(request("n3", FenceGoal::Off, 7));
    assert_eq!(
        effects[0],
        "exhausted n3 until 2000: no fence device is configured for this node, or its device is disabled"
    );
}

/// One supply's confirmation must not complete another level that now has only heuristics.
#[test]
fn level_with_only_heuristics_left_is_not_confirmed() {
    let mut w = harness_with_heuristic(&[&["bmc", "pdu"], &["x"]]);
    w.submit(request("n3", FenceGoal::Off, 7));
    let mut topology = Topology::new();
    topology.add("n3".into(), 1, ["bmc".into(), "pdu".into()]);
    let x = device_with_agent("fence_heuristics_ping", "x", &[]);
    let devices = vec![x, device("bmc", "n3"), device("pdu", "n3")];
    w.send(Event::Devices { devices, topology });
    assert_eq!(w.reply(1, off_reply()), [""; 0]);
}

#[test]
fn reboot_action_off_leaves_the_host_off() {
    let params = [("pcmk_host_list", "n3"), ("pcmk_reboot_action", "off")];
    let mut w = FencerHarness::new(
        vec![device_with_params("bmc", &params)],
        Topology::new(),
        vec![node(1, &[])],
    );
    w.submit(request("n3", FenceGoal::Reboot, 7));
    let proven = [
        "PROVEN n3 boot 7: bmc (fence_test) by node 1: off twice",
        // "Reboot" here would oblige a leader to power the host on.
        "note n3 boot 7 Off by policy: proven",
    ];
    assert_eq!(w.reply(1, off_reply()), proven);
    assert_eq!(w.jobs(), [""; 0]);
    let odd = Device::from_params("d".into(), "fence_test", [("pcmk_reboot_action", "cycle")]);
    assert_eq!(odd.1.len(), 1, "{:?}", odd.1);
}

#[test]
fn reboot_does_not_unfence_a_fabric_fenced_node() {
    let scsi = device_with_agent("fence_scsi", "scsi", &[("pcmk_host_list", "n3")]);
    assert!(scsi.unfences, "though nobody has written provides=unfencing");
    let mut w = FencerHarness::new(vec![scsi], Topology::new(), vec![node(1, &[])]);
    w.submit(request("n3", FenceGoal::Reboot, 7));
    let effects = w.reply(1, off_reply());
    assert_eq!(effects[1..], ["note n3 boot 7 Off by policy: proven"]);
}

#[test]
fn stonith_timeout_is_the_default_for_every_action() {
    let params = [("pcmk_off_timeout", "9s"), (TIMEOUT, "100s"), (TIMEOUT, "2min")];
    let device = device_with_agent("fence_test", "d", &params);
    let Timeouts { off, on, status, monitor } = device.timeouts;
    assert_eq!(off, Duration::from_secs(9));
    assert_eq!([on, status, monitor], [Duration::from_secs(120); 3]);
    assert_eq!(device.params, [], "it is nothing for the agent");
}

/// Level 1 is kdump and level 2 the BMC. A host that only lost its network sends no crash message.
#[test]
fn kdump_is_tried_only_once() {
    let hosts = [("pcmk_host_list", "n3")];
    let devices = vec![device_with_agent("fence_kdump", "kdump", &hosts), device("bmc", "n3")];
    let mut topology = Topology::new();
    topology.add("n3".into(), 1, ["kdump".into()]);
    topology.add("n3".into(), 2, ["bmc".into()]);
    let nodes = vec![node(1, &[]), node(2, &[]), node(4, &[])];
    let mut w = FencerHarness::new(devices, topology, nodes);
    assert_eq!(w.submit(request("n3", FenceGoal::Reboot, 7)), ["run 1 on n1: kdump off n3"]);
    assert_eq!(w.reply(1, unreachable_reply()), ["run 2 on n1: bmc off n3"]);
}

#[test]
fn off_retries_sets_the_number_of_attempts() {
    for (tries, asked) in [("1", 1), ("2", 2), ("4", 4)] {
        let params = [("pcmk_host_list", "n3"), ("pcmk_off_retries", tries)];
        let nodes = (1..=5).map(|id| node(id, &[])).collect();
        let mut w =
            FencerHarness::new(vec![device_with_params("bmc", &params)], Topology::new(), nodes);
        w.submit(request("n3", FenceGoal::Off, 7));
        let again =
            (1..10).take_while(|id| w.reply(*id, unreachable_reply())[0].starts_with("run"));
        assert_eq!(again.count() + 1, asked);
    }
}

/// A BMC for n3, and TripleO's evacuation device, which has no host list.
fn harness_with_evacuator(levels: &[&[&str]]) -> FencerHarness {
    let devices = vec![device_with_agent("fence_compute", "nova", &[]), device("bmc", "n3")];
    let mut topology = Topology::new();
    for (level, devices) in (1..).zip(levels) {
        topology.add("n3".into(), level, devices.iter().map(|id| DeviceId::from(*id)));
    }
    FencerHarness::new(devices, topology, vec![node(1, &[])])
}

#[test]
fn evacuation_follows_the_power_off_and_precedes_the_confirmation() {
    for level in [["bmc", "nova"], ["nova", "bmc"]] {
        let mut w = harness_with_evacuator(&[&level]);
        assert_eq!(w.submit(request("n3", FenceGoal::Reboot, 7)), ["run 1 on n1: bmc off n3"]);
        assert_eq!(w.reply(1, off_reply()), ["run 2 on n1: nova off n3"]);
        let proven = w.reply(2, Reply::Works);
        assert_eq!(proven[0], "PROVEN n3 boot 7: bmc (fence_test) by node 1: off twice");
        assert_eq!(proven[2..], ["run 3 on n1: bmc on n3"]);
    }
}

#[test]
fn a_host_that_is_not_fenced_is_never_evacuated() {
    let topologies: [&[&[&str]]; 3] = [&[&["bmc", "nova"]], &[&["nova"], &["bmc"]], &[]];
    for levels in topologies {
        let mut w = harness_with_evacuator(levels);
        assert_eq!(w.submit(request("n3", FenceGoal::Off, 7)), ["run 1 on n1: bmc off n3"]);
        let effects = w.reply(1, Reply::Refused { why: "wrong password".into() });
        assert!(effects[0].starts_with("exhausted n3"), "{effects:?}");
    }
}

#[test]
fn a_failed_evacuation_fails_only_its_own_level() {
    let mut w = harness_with_evacuator(&[&["bmc", "nova"], &["bmc"]]);
    w.submit(request("n3", FenceGoal::Off, 7));
    w.reply(1, off_reply());
    assert_eq!(w.reply(2, Reply::Refused { why: "HTTP 503".into() }), ["run 3 on n1: bmc off n3"]);
    assert!(w.reply(3, off_reply())[0].starts_with("PROVEN n3"));
}
