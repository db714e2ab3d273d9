//! Fencing scenarios, each with its events and the resulting effects.

use std::time::Duration;

use rota_fencing::*;
use rota_types::{BootId, Incarnation, StartId};

use crate::common::*;

fn three_node_cluster() -> FencerHarness {
    FencerHarness::new(
        vec![device("bmc-n3", "n3")],
        Topology::new(),
        vec![node(1, &["bmc-n3"]), node(2, &["bmc-n3"])],
    )
}

#[test]
fn reboot_is_confirmed_before_the_power_on() {
    let mut w = three_node_cluster();
    assert_eq!(w.submit(request("n3", FenceGoal::Reboot, 7)), ["run 1 on n1: bmc-n3 off n3"]);
    assert_eq!(
        w.reply(1, off_reply()),
        [
            "PROVEN n3 boot 7: bmc-n3 (fence_test) by node 1: off twice",
            "note n3 boot 7 Reboot by policy: proven",
            "run 2 on n1: bmc-n3 on n3",
        ]
    );
    assert_eq!(w.reply(2, Reply::On), ["note n3 boot 7 Reboot by policy: turned on"]);
    assert_eq!(w.jobs(), [""; 0]);
}

/// The device may have confirmed "off" for the wrong plug, which has since been corrected.
#[test]
fn a_manual_request_fences_again_despite_an_earlier_confirmation() {
    let mut w = three_node_cluster();
    w.submit(request("n3", FenceGoal::Off, 7));
    w.reply(1, off_reply());
    let plan = w.submit(request("n3", FenceGoal::Off, 7));
    assert_eq!(plan, ["PROVEN n3 boot 7: bmc-n3 (fence_test) by node 1: off twice"]);
    let manual = Request { must_repeat: true, ..request("n3", FenceGoal::Off, 7) };
    assert_eq!(w.submit(manual), ["run 2 on n1: bmc-n3 off n3"]);
}

#[test]
fn a_failed_power_on_is_recorded_and_fencing_stays_confirmed() {
    let mut w = three_node_cluster();
    w.submit(request("n3", FenceGoal::Reboot, 7));
    w.reply(1, off_reply());
    assert_eq!(w.reply(2, unreachable_reply()), ["run 3 on n2: bmc-n3 on n3"]);
    assert_eq!(
        w.reply(3, unreachable_reply()),
        ["note n3 boot 7 Reboot by policy: on failed: bmc-n3 by node 1: unreachable: no answer; \
          bmc-n3 by node 2: unreachable: no answer"]
    );
    assert_eq!(w.jobs(), [""; 0]);
}

#[test]
fn an_unverified_off_or_on_reply_does_not_confirm_fencing() {
    for reply in [Reply::Off, Reply::On, Reply::Works] {
        let mut w = three_node_cluster();
        w.submit(request("n3", FenceGoal::Off, 7));
        assert_eq!(w.reply(1, reply), ["run 2 on n2: bmc-n3 off n3"]);
    }
}

#[test]
fn executors_are_ranked_verified_first_then_local_and_the_target_last() {
    let nodes = vec![node(1, &[]), node(2, &["bmc-n3"]), node(3, &["bmc-n3"]), node(4, &[])];
    let mut w = FencerHarness::new(
        vec![device_with_params("bmc-n3", &[("pcmk_host_list", "n3"), ("pcmk_off_retries", "4")])],
        Topology::new(),
        nodes,
    );
    assert_eq!(w.submit(request("n3", FenceGoal::Off, 7)), ["run 1 on n2: bmc-n3 off n3"]);
    assert_eq!(w.reply(1, unreachable_reply()), ["run 2 on n1: bmc-n3 off n3"]);
    assert_eq!(w.reply(2, unreachable_reply()), ["run 3 on n4: bmc-n3 off n3"]);
    assert_eq!(w.reply(3, unreachable_reply()), ["run 4 on n3: bmc-n3 off n3"]);
}

#[test]
fn an_executor_that_refused_is_not_asked_again_in_the_round() {
    let mut w = FencerHarness::new(vec![device("d", "n3")], Topology::new(), vec![node(1, &[])]);
    w.submit(request("n3", FenceGoal::Off, 7));
    let refused = Reply::Refused { why: "wrong password".into() };
    assert_eq!(
        w.reply(1, refused),
        [
            "exhausted n3 until 2000: d by node 1: refused: wrong password",
            "note n3 boot 7 Off by policy: exhausted"
        ]
    );
}

#[test]
fn without_topology_verified_devices_are_tried_first() {
    let mut w = FencerHarness::new(
        vec![device("a", "n3"), device("b", "n2 n3"), device("c", "n2")],
        Topology::new(),
        vec![node(1, &["b"])],
    );
    assert_eq!(w.submit(request("n3", FenceGoal::Off, 7)), ["run 1 on n1: b off n3"]);
    assert_eq!(w.reply(1, unreachable_reply()), ["run 2 on n1: b off n3"]);
    assert_eq!(w.reply(2, unreachable_reply()), ["run 3 on n1: a off n3"]);
    assert_eq!(
        w.reply(3, off_reply()),
        [
            "PROVEN n3 boot 7: a (fence_test) by node 1: off twice",
            "note n3 boot 7 Off by policy: proven"
        ]
    );
}

fn dual_supply_cluster() -> FencerHarness {
    let mut topology = Topology::new();
    assert!(topology.add("n3".into(), 1, ["psu-a".into(), "psu-b".into()]));
    assert!(topology.add("n3".into(), 2, ["bmc".into()]));
    assert!(!topology.add("n3".into(), 10, ["bmc".into()]), "levels end at 9");
    let map = &[("pcmk_host_map", "n3:3;n4:4"), ("pcmk_off_retries", "1")];
    let devices = vec![
        device_with_params("bmc", map),
        device_with_params("psu-a", map),
        device_with_params("psu-b", map),
    ];
    FencerHarness::new(devices, topology, vec![node(1, &[])])
}

/// An "on" of an earlier fencing may have come between the two.
#[test]
fn all_power_supplies_are_switched_off_twice_before_confirmation_and_then_on() {
    let mut w = dual_supply_cluster();
    assert_eq!(
        w.submit(request("n3", FenceGoal::Reboot, 7)),
        ["run 1 on n1: psu-a off n3 plug 3", "run 2 on n1: psu-b off n3 plug 3"]
    );
    assert_eq!(w.reply(2, off_reply()), [""; 0]);
    assert_eq!(
        w.reply(1, off_reply()),
        ["run 3 on n1: psu-a off n3 plug 3", "run 4 on n1: psu-b off n3 plug 3"]
    );
    assert_eq!(w.reply(3, off_reply()), [""; 0]);
    assert_eq!(
        w.reply(4, off_reply()),
        [
            "PROVEN n3 boot 7: psu-a (fence_test) by node 1: off twice; \
             psu-b (fence_test) by node 1: off twice",
            "note n3 boot 7 Reboot by policy: proven",
            "run 5 on n1: psu-a on n3 plug 3",
            "run 6 on n1: psu-b on n3 plug 3",
        ]
    );
}

#[test]
fn failing_supply_falls_through_to_the_next_level() {
    let mut w = dual_supply_cluster();
    w.submit(request("n3", FenceGoal::Off, 7));
    assert_eq!(w.reply(1, unreachable_reply()), ["run 3 on n1: bmc off n3 plug 3"]);
    // psu-b alone confirms nothing, and the next level continues.
    assert_eq!(w.reply(2, off_reply()), [""; 0]);
    let proven = w.reply(3, off_reply());
    assert_eq!(proven[0], "PROVEN n3 boot 7: bmc (fence_test) by node 1: off twice");
}

#[test]
fn a_power_supply_confirmed_off_before_a_retry_must_be_confirmed_again() {
    let mut w = dual_supply_cluster();
    w.submit(request("n3", FenceGoal::Off, 7));
    w.reply(2, off_reply());
    w.reply(1, unreachable_reply());
    w.reply(3, unreachable_reply());
    assert_eq!(w.wake_at(2000).len(), 2, "both supplies again");
    assert_eq!(w.reply(4, off_reply()), [""; 0], "psu-b must show it anew");
    assert_eq!(w.reply(5, off_reply()).len(), 2, "the second turn");
    w.reply(6, off_reply());
    assert!(w.reply(7, off_reply())[0].starts_with("PROVEN"));
}

#[test]
fn late_supply_reply_from_an_earlier_round_is_ignored() {
    let mut w = dual_supply_cluster();
    w.submit(request("n3", FenceGoal::Off, 7));
    w.reply(2, unreachable_reply());
    w.reply(3, unreachable_reply());
    assert_eq!(w.wake_at(2000).len(), 2, "both supplies again: 4 and 5");
    // Attempt 1 of the first round: psu-a was off once. It may be on again by now.
    assert_eq!(w.reply(1, off_reply()), [""; 0]);
    assert_eq!(w.reply(5, off_reply()), [""; 0], "psu-b alone is no level");
    assert_eq!(w.reply(4, off_reply()).len(), 2, "the second turn");
    w.reply(6, off_reply());
    assert!(w.reply(7, off_reply())[0].starts_with("PROVEN"));
}

#[test]
fn exhausted_job_is_reported_and_retried() {
    let mut w = FencerHarness::new(
        vec![device_with_params("d", &[("pcmk_host_list", "n3"), ("pcmk_off_retries", "1")])],
        Topology::new(),
        vec![node(1, &[])],
    );
    w.submit(request("n3", FenceGoal::Off, 7));
    assert_eq!(
        w.reply(1, unreachable_reply())[0],
        "exhausted n3 until 2000: d by node 1: unreachable: no answer"
    );
    assert_eq!(w.wake_at(1999), [""; 0]);
    assert_eq!(w.wake_at(2000), ["run 2 on n1: d off n3"]);
    assert_eq!(
        w.reply(2, unreachable_reply())[0],
        "exhausted n3 until 6000: d by node 1: unreachable: no answer"
    );
    // A new node may be able to reach the device, so retry at once.
    let nodes = vec![node(1, &[]), node(2, &["d"])];
    assert_eq!(w.send(Event::Nodes(nodes.clone())), ["run 3 on n2: d off n3"]);
    // An unchanged node list causes no retry.
    w.reply(3, unreachable_reply());
    assert_eq!(w.send(Event::Nodes(nodes)), [""; 0]);
    assert_eq!(
        w.send(Event::Devices { devices: vec![device("e", "n3")], topology: Topology::new() }),
        ["run 4 on n2: e off n3"],
        "after three failed rounds it is n2's turn to begin"
    );
}

#[test]
fn extended_backoff_applies_until_the_devices_change() {
    let mut w = FencerHarness::new(vec![device("d", "n4")], Topology::new(), vec![node(1, &["d"])]);
    w.send(Event::Pauses(Some(rota_fencing::ExtendedBackoff {
        after: 2,
        lasts: std::time::Duration::from_secs(900),
    })));
    assert!(w.submit(request("n3", FenceGoal::Off, 7))[0].starts_with("exhausted n3 until 2000:"));
    assert!(w.wake_at(2_000)[0].starts_with("exhausted n3 until 902000:"));
    let after_fix =
        w.send(Event::Devices { devices: vec![device("d", "n3")], topology: Topology::new() });
    assert!(after_fix[0].starts_with("run"), "{after_fix:?}");
}

#[test]
fn fencing_fails_at_once_for_a_target_without_a_device() {
    let mut w = FencerHarness::new(
        vec![device("d", "n4"), Device::new("unlisted", "fence_test")],
        Topology::new(),
        vec![node(1, &["d"])],
    );
    assert_eq!(
        w.submit(request("n3", FenceGoal::Off, 7))[0],
        "exhausted n3 until 2000: no fence device is configured for this node, or its device is disabled"
    );
}

#[test]
fn level_with_another_hosts_device_is_not_executed() {
    let mut topology = Topology::new();
    topology.add("n3".into(), 1, ["bmc-n4".into()]);
    let mut w = FencerHarness::new(vec![device("bmc-n4", "n4")], topology, vec![node(1, &[])]);
    assert_eq!(
        w.submit(request("n3", FenceGoal::Off, 7))[0],
        "exhausted n3 until 2000: bmc-n4: is not configured for this node (pcmk_host_list)"
    );
}

#[test]
fn a_late_power_off_reply_still_confirms_fencing() {
    let mut w = three_node_cluster();
    w.submit(request("n3", FenceGoal::Off, 7));
    assert_eq!(w.wake_at(10_500), ["run 2 on n2: bmc-n3 off n3"], "the attempt's time is over");
    assert_eq!(
        w.reply(1, off_reply()),
        [
            "cancel 2 on n2",
            "PROVEN n3 boot 7: bmc-n3 (fence_test) by node 1: off twice",
            "note n3 boot 7 Off by policy: proven"
        ]
    );
}

#[test]
fn a_late_power_off_reply_confirms_fencing_after_all_levels_failed() {
    let mut w = three_node_cluster();
    w.submit(request("n3", FenceGoal::Off, 7));
    w.wake_at(10_500);
    w.reply(2, unreachable_reply());
    assert!(w.jobs()[0].contains("Exhausted"));
    assert!(w.reply(1, off_reply())[0].starts_with("PROVEN n3 boot 7"));
}

#[test]
fn departed_executor_is_replaced_and_its_late_reply_counts() {
    let mut w = three_node_cluster();
    w.submit(request("n3", FenceGoal::Off, 7));
    assert_eq!(w.send(Event::Nodes(vec![node(2, &["bmc-n3"])])), ["run 2 on n2: bmc-n3 off n3"]);
    assert!(
        w.reply(1, off_reply())
            .contains(&"PROVEN n3 boot 7: bmc-n3 (fence_test) by node 1: off twice".to_owned())
    );
}

#[test]
fn requests_are_merged_and_off_overrides_reboot() {
    let mut w = three_node_cluster();
    w.submit(request("n3", FenceGoal::Reboot, 7));
    assert_eq!(w.submit(request("n3", FenceGoal::Reboot, 7)), [""; 0], "the same again");
    let admin = Request { requested_by: "admin".into(), ..request("n3", FenceGoal::Off, 7) };
    assert_eq!(w.submit(admin), [""; 0]);
    assert_eq!(
        w.reply(1, off_reply()),
        [
            "PROVEN n3 boot 7: bmc-n3 (fence_test) by node 1: off twice",
            "note n3 boot 7 Off by policy, admin: proven"
        ],
        "one verdict, and nobody switches it on"
    );
}

/// The view may still have an earlier incarnation than the one that was powered off.
#[test]
fn reboot_of_an_earlier_incarnation_does_not_undo_off() {
    let mut w = three_node_cluster();
    let admin = Request { must_repeat: true, ..request("n3", FenceGoal::Off, 8) };
    w.submit(admin.clone());
    w.reply(1, off_reply());
    w.submit(request("n3", FenceGoal::Reboot, 7));
    let after = w.reply(2, off_reply());
    assert_eq!(after.len(), 2, "proven and noted, no on: {after:?}");
    let manual = Request { goal: FenceGoal::Reboot, ..admin };
    w.submit(manual);
    assert_eq!(w.reply(3, off_reply()).last(), Some(&"run 4 on n1: bmc-n3 on n3".to_owned()));
    w.reply(4, Reply::On);
    w.submit(request("n3", FenceGoal::Off, 9));
    w.reply(5, off_reply());
    w.send(new_boot_event(10));
    w.submit(request("n3", FenceGoal::Reboot, 10));
    let after = w.reply(6, off_reply());
    assert_eq!(after.len(), 3, "somebody had switched it on: {after:?}");
}

#[test]
fn an_incarnation_requested_during_a_power_off_needs_another_power_off() {
    let mut w = three_node_cluster();
    w.submit(request("n3", FenceGoal::Off, 7));
    w.submit(request("n3", FenceGoal::Off, 8));
    // Attempt 1 may have seen "off" before boot 8 began.
    assert_eq!(
        w.reply(1, off_reply()),
        [
            "PROVEN n3 boot 7: bmc-n3 (fence_test) by node 1: off twice",
            "note n3 boot 7 Off by policy: proven",
            "run 2 on n1: bmc-n3 off n3"
        ]
    );
    assert_eq!(
        w.reply(2, off_reply())[0],
        "PROVEN n3 boot 8: bmc-n3 (fence_test) by node 1: off twice"
    );
}

fn new_boot_event(boot: u64) -> Event {
    let incarnation = Incarnation { boot: BootId(boot), start: StartId(2) };
    Event::NewIncarnation { target: "n3".into(), incarnation }
}

#[test]
fn new_boot_confirms_fencing_of_the_old_one() {
    let mut w = three_node_cluster();
    w.submit(request("n3", FenceGoal::Reboot, 7));
    assert_eq!(w.send(new_boot_event(7)), [""; 0], "the same boot proves nothing");
    assert_eq!(
        w.send(new_boot_event(8)),
        [
            "PROVEN n3 boot 7: it has rebooted (boot 0000000000000008)",
            "note n3 boot 7 Reboot by policy: proven",
            "cancel 1 on n1"
        ]
    );
    assert_eq!(w.jobs(), [""; 0], "and nothing is switched on");
}

#[test]
fn new_boot_confirms_nothing_for_an_unseen_node() {
    let mut w = three_node_cluster();
    w.submit(Request { incarnation: None, ..request("n3", FenceGoal::Reboot, 0) });
    assert_eq!(w.send(new_boot_event(8)), [""; 0]);
}

#[test]
fn manual_confirmation_completes_the_job() {
    let mut w = three_node_cluster();
    w.submit(request("n3", FenceGoal::Reboot, 7));
    let confirmed =
        |incarnation| Event::Confirmed { target: "n3".into(), incarnation, who: "root".into() };
    assert_eq!(
        w.send(confirmed(boot_incarnation(7))),
        [
            "PROVEN n3 boot 7: confirmed by root",
            "note n3 boot 7 Reboot by policy: proven",
            "cancel 1 on n1"
        ]
    );
    // It also works without a pending request.
    assert_eq!(w.send(confirmed(boot_incarnation(7)))[0], "PROVEN n3 boot 7: confirmed by root");
}

#[test]
fn a_repeated_request_reuses_the_confirmation_without_fencing_again() {
    let mut w = three_node_cluster();
    w.submit(request("n3", FenceGoal::Reboot, 7));
    w.reply(1, off_reply());
    let again = ["PROVEN n3 boot 7: bmc-n3 (fence_test) by node 1: off twice"];
    assert_eq!(
        w.submit(request("n3", FenceGoal::Reboot, 7)),
        again,
        "while it is being switched on"
    );
    w.reply(2, Reply::On);
    assert_eq!(w.submit(request("n3", FenceGoal::Off, 7)), again, "and after that");
    // The fenced boot is seen alive, so the verdict was wrong.
    w.send(new_boot_event(7));
    assert_eq!(w.submit(request("n3", FenceGoal::Off, 7)), ["run 3 on n1: bmc-n3 off n3"]);
}

#[test]
fn withdrawn_requests_are_cancelled() {
    let mut w = three_node_cluster();
    w.submit(request("n3", FenceGoal::Reboot, 7));
    assert_eq!(
        w.send(Event::Withdrawn { target: "n3".into() }),
        ["cancel 1 on n1", "note n3 boot 7 Reboot by policy: withdrawn"]
    );
}

#[test]
fn delays_of_device_and_request_add_up_and_only_before_the_first_round() {
    let params = [
        ("pcmk_host_list", "n3"),
        ("pcmk_delay_base", "n3:2s;n4:9s"),
        ("pcmk_delay_max", "4s"),
        ("pcmk_off_retries", "1"),
    ];
    let mut w = FencerHarness::new(
        vec![device_with_params("d", &params)],
        Topology::new(),
        vec![node(1, &[])],
    );
    let delay = RequestDelay::Add(Duration::from_secs(5));
    // 2 s base + half of the 2 s left below the maximum + 5 s of the request.
    assert_eq!(w.submit(Request { delay, ..request("n3", FenceGoal::Off, 7) }), [""; 0]);
    assert_eq!(w.wake_at(7_999), [""; 0]);
    assert_eq!(w.wake_at(8_000), ["run 1 on n1: d off n3"]);
    w.reply(1, unreachable_reply());
    assert_eq!(w.wake_at(10_000), ["run 2 on n1: d off n3"], "no delay in the second round");
}

#[test]
fn a_request_can_skip_all_fencing_delays() {
    let params = [("pcmk_host_list", "n3"), ("pcmk_delay_base", "5s")];
    let mut w = FencerHarness::new(
        vec![device_with_params("d", &params)],
        Topology::new(),
        vec![node(1, &[])],
    );
    let urgent = Request { delay: RequestDelay::Skip, ..request("n3", FenceGoal::Off, 7) };
    assert_eq!(w.submit(urgent), ["run 1 on n1: d off n3"]);
}

#[test]
fn the_action_limit_queues_other_targets() {
    let mut w =
        FencerHarness::new(vec![device("pdu", "n3 n4 n5")], Topology::new(), vec![node(1, &[])]);
    assert_eq!(w.submit(request("n5", FenceGoal::Off, 5)), ["run 1 on n1: pdu off n5"]);
    assert_eq!(w.submit(request("n3", FenceGoal::Off, 3)), [""; 0]);
    let after = w.reply(1, off_reply());
    assert_eq!(after.last().unwrap(), "run 2 on n1: pdu off n3");
    let unlimited =
        device_with_params("pdu", &[("pcmk_host_list", "n3 n4 n5"), ("pcmk_action_limit", "-1")]);
    let mut w = FencerHarness::new(vec![unlimited], Topology::new(), vec![node(1, &[])]);
    w.submit(request("n5", FenceGoal::Off, 5));
    assert_eq!(w.submit(request("n3", FenceGoal::Off, 3)), ["run 2 on n1: pdu off n3"]);
}

#[test]
fn a_power_off_request_waits_for_the_running_power_on_of_two_supplies() {
    let mut w = dual_supply_cluster();
    w.submit(request("n3", FenceGoal::Reboot, 7));
    for attempt in 1..=4 {
        w.reply(attempt, off_reply());
    }
    // 5 and 6 switch on. An "on" that lands between two "off"s would falsify the proof.
    assert_eq!(w.submit(request("n3", FenceGoal::Off, 8)), [""; 0]);
    assert_eq!(w.reply(5, Reply::On), [""; 0]);
    assert_eq!(
        w.reply(6, Reply::On),
        ["run 7 on n1: psu-a off n3 plug 3", "run 8 on n1: psu-b off n3 plug 3"]
    );
}

#[test]
fn a_power_on_request_neither_needs_nor_yields_a_fencing_confirmation() {
    let mut w = three_node_cluster();
    assert_eq!(w.submit(request("n3", FenceGoal::On, 7)), ["run 1 on n1: bmc-n3 on n3"]);
    assert_eq!(w.reply(1, Reply::On), ["note n3 boot 7 On by policy: turned on"]);
}

#[test]
fn unfencing_devices_take_no_part_in_switching_on_again() {
    let mut fabric = device("fabric", "n3");
    fabric.unfences = true;
    let mut w = FencerHarness::new(vec![fabric], Topology::new(), vec![node(1, &[])]);
    w.submit(request("n3", FenceGoal::Reboot, 7));
    let after = w.reply(1, off_reply());
    assert_eq!(after.len(), 2, "proven and noted, no on: {after:?}");
    // The pending power-on of a reboot must not unfence a node that is still running.
    assert_eq!(w.submit(request("n3", FenceGoal::On, 8)).len(), 1, "a note that it failed");
    let manual = Request { must_repeat: true, ..request("n3", FenceGoal::On, 8) };
    assert_eq!(w.submit(manual), ["run 2 on n1: fabric on n3"]);
}

#[test]
fn invalid_parameters_are_reported_and_defaults_apply() {
    let (device, findings) = Device::from_params(
        "d".into(),
        "fence_test",
        [
            ("ip", "10.0.0.1"),
            ("pcmk_host_map", "n\\ 1:1;n2:2,3"),
            ("pcmk_off_timeout", "soon"),
            ("pcmk_host_check", "sometimes"),
            ("pcmk_nonsense", "1"),
            ("pcmk_off_action", "poweroff"),
        ],
    );
    let names: Vec<_> = findings.iter().map(|f| f.parameter.as_str()).collect();
    assert_eq!(names, ["pcmk_off_timeout", "pcmk_nonsense", "pcmk_host_check"]);
    assert_eq!(device.params.len(), 2, "the agent's own and the alias, which the shell resolves");
    assert_eq!(device.timeouts.off, Duration::from_secs(60));
    assert_eq!(device.targets.plug(&"n2".into()), None, "an unclear host check reaches nobody");
}

#[test]
fn a_device_without_a_host_list_fences_any_node_by_name_or_mapped_plug() {
    for (check, shown) in [("none", None), ("status", Some("status"))] {
        let params = [("pcmk_host_check", check), ("pcmk_host_map", "n2:guest-two")];
        let (device, findings) = Device::from_params("d".into(), "fence_test", params);
        assert_eq!(findings, []);
        let plugs = ["n1", "n2"].map(|node| device.targets.plug(&node.into()));
        assert_eq!(plugs, [Some("n1".into()), Some("guest-two".into())], "{check}");
        // The executing node must know that it has to query the status.
        let host_check = device.params.iter().find(|(name, _)| name == "pcmk_host_check");
        assert_eq!(host_check.map(|(_, value)| value.as_str()), shown);
    }
}

#[test]
fn zero_timeout_keeps_the_default() {
    let names = ["off", "on", "status", "monitor"].map(|a| format!("pcmk_{a}_timeout"));
    let params = names.iter().map(|name| (name.as_str(), "0"));
    let (device, findings) = Device::from_params("d".into(), "fence_test", params);
    assert_eq!(findings, []);
    assert_eq!(device.timeouts, rota_fencing::Timeouts::default());
}

#[test]
fn the_debug_output_of_a_device_omits_its_password() {
    let device = device_with_params("d", &[("password", "s3cret-pass"), ("pcmk_host_list", "n3")]);
    let event = Event::Devices { devices: vec![device], topology: Topology::new() };
    let text = format!("{event:?}");
    assert!(text.contains("password") && !text.contains("s3cret-pass"), "{text}");
}

#[test]
fn history_is_bounded_and_a_dead_device_does_not_fill_it() {
    let mut history = History::default();
    let mut entry = HistoryEntry {
        target: "n3".into(),
        incarnation: boot_incarnation(7),
        goal: FenceGoal::Off,
        requested_by: "policy".into(),
        why: "lost".into(),
        outcome: Outcome::TurnedOn,
        took: Duration::ZERO,
    };
    for i in 0..600 {
        history.push(rota_types::WallTime(i), entry.clone());
    }
    assert_eq!(history.iter().count(), HISTORY_ENTRIES_MAX);
    history.clear(None);
    entry.outcome = Outcome::Exhausted { why: "dead".into() };
    for i in 0..600 {
        history.push(rota_types::WallTime(i), entry.clone());
    }
    assert_eq!(history.iter().map(|r| r.at.0).collect::<Vec<_>>(), [599]);
}

fn heartbeats_from(names: &[&str]) -> Event {
    let nodes = names.iter().map(|name| (*name).into()).collect();
    Event::Reachable { nodes, copies: Default::default() }
}

/// The target is fenced for a failed stop, so it is still sending heartbeats.
#[test]
fn live_target_is_confirmed_once_it_falls_silent() {
    let mut w = three_node_cluster();
    w.send(heartbeats_from(&["n1", "n2", "n3"]));
    w.submit(request("n3", FenceGoal::Reboot, 7));
    assert_eq!(w.reply(1, off_reply()), [""; 0]);
    assert_eq!(w.wake_at(300), [""; 0]);
    assert_eq!(
        w.send(heartbeats_from(&["n1", "n2"])),
        [
            "PROVEN n3 boot 7: bmc-n3 (fence_test) by node 1: off twice",
            "note n3 boot 7 Reboot by policy: proven",
            "run 2 on n1: bmc-n3 on n3",
        ]
    );
}

/// The address in the device's parameters is that of another host.
#[test]
fn device_that_controls_another_host_is_rejected_and_skipped() {
    let mut topology = Topology::new();
    topology.add("n3".into(), 1, ["bmc-n3".into()]);
    topology.add("n3".into(), 2, ["strip".into()]);
    let devices = vec![device("bmc-n3", "n3"), device("strip", "n3")];
    let mut w = FencerHarness::new(devices.clone(), topology.clone(), vec![node(1, &[])]);
    w.send(heartbeats_from(&["n1", "n3"]));
    w.submit(request("n3", FenceGoal::Reboot, 7));
    assert_eq!(w.reply(1, off_reply()), [""; 0]);
    assert_eq!(w.tick_until(7_999), [""; 0]);
    // The wrongly fenced host is powered on again.
    let next = ["run 2 on n1: bmc-n3 on n3", "run 3 on n1: strip off n3"];
    assert_eq!(w.wake_at(8_000), next);
    assert_eq!(w.reply(3, unreachable_reply()), ["run 4 on n1: strip off n3"]);
    let stuck = w.reply(4, unreachable_reply());
    assert!(
        stuck[0].contains("bmc-n3 reported n3 as off while it was sending heartbeats"),
        "{stuck:?}"
    );
    assert_eq!(w.wake_at(10_000), ["run 5 on n1: strip off n3"], "the next round is without it");
    w.reply(5, unreachable_reply());
    w.reply(6, unreachable_reply());
    // Its address was corrected.
    let mut corrected = devices;
    corrected[0].params.push(("ip".into(), "10.0.0.3".into()));
    let again = w.send(Event::Devices { devices: corrected, topology });
    assert_eq!(again, ["run 7 on n1: bmc-n3 off n3"]);
    w.reply(7, off_reply());
    assert!(w.send(heartbeats_from(&["n1"]))[0].starts_with("PROVEN n3 boot 7: bmc-n3"));
}

#[test]
fn manual_request_uses_a_rejected_device_again() {
    let mut w = three_node_cluster();
    w.send(heartbeats_from(&["n3"]));
    w.submit(request("n3", FenceGoal::Off, 7));
    w.reply(1, off_reply());
    assert!(w.tick_until(8_000)[1].contains("it controls another host"));
    assert_eq!(w.wake_at(60_000).len(), 2, "no device is asked: exhausted, and a note");
    let manual = Request {
        must_repeat: true,
        requested_by: "root".into(),
        ..request("n3", FenceGoal::Off, 7)
    };
    assert_eq!(w.submit(manual), ["run 3 on n1: bmc-n3 off n3"]);
}

#[test]
fn fabric_fenced_node_may_keep_sending_heartbeats() {
    let mut fabric = device("fabric", "n3");
    fabric.unfences = true;
    let mut w = FencerHarness::new(vec![fabric], Topology::new(), vec![node(1, &[])]);
    w.send(heartbeats_from(&["n3"]));
    w.submit(request("n3", FenceGoal::Reboot, 7));
    assert!(w.reply(1, off_reply())[0].starts_with("PROVEN n3 boot 7"));
}

#[test]
fn a_supply_that_a_failed_level_left_off_is_switched_on_again() {
    let mut w = dual_supply_cluster();
    w.submit(request("n3", FenceGoal::Reboot, 7));
    w.reply(1, off_reply());
    assert_eq!(w.reply(2, unreachable_reply()), ["run 3 on n1: bmc off n3 plug 3"]);
    let proven = w.reply(3, off_reply());
    assert_eq!(proven[2..], ["run 4 on n1: bmc on n3 plug 3", "run 5 on n1: psu-a on n3 plug 3"]);
    // The supply is also restored if the request is withdrawn.
    let mut w = dual_supply_cluster();
    w.submit(request("n3", FenceGoal::Reboot, 7));
    w.reply(1, off_reply());
    let withdrawn = w.send(Event::Withdrawn { target: "n3".into() });
    assert_eq!(withdrawn[0], "run 3 on n1: psu-a on n3 plug 3");
}

/// A new leader must complete the power-on, and does not know which device powered the host off.
#[test]
fn on_request_uses_every_device_of_the_target() {
    let mut w = dual_supply_cluster();
    let on = ["bmc", "psu-a", "psu-b"].iter().zip(1..);
    let on: Vec<String> = on.map(|(id, n)| format!("run {n} on n1: {id} on n3 plug 3")).collect();
    assert_eq!(w.submit(request("n3", FenceGoal::On, 7)), on);
}

#[test]
fn reboot_settings_are_the_defaults_for_off_and_on() {
    let params = [
        ("pcmk_off_timeout", "9s"),
        ("pcmk_reboot_timeout", "90s"),
        ("pcmk_reboot_retries", "3"),
        ("pcmk_on_retries", "1"),
    ];
    let device = device_with_params("d", &params);
    assert_eq!([device.timeouts.off.as_secs(), device.timeouts.on.as_secs()], [9, 90]);
    assert_eq!(device.attempts, Attempts { off: Some(3), on: Some(1) });
}

#[test]
fn a_node_that_is_being_fenced_does_not_fence_another() {
    let devices = vec![device("bmc-n2", "n2"), device("bmc-n3", "n3")];
    let mut w =
        FencerHarness::new(devices, Topology::new(), vec![node(1, &[]), node(2, &["bmc-n3"])]);
    assert_eq!(w.submit(request("n2", FenceGoal::Reboot, 7)), ["run 1 on n1: bmc-n2 off n2"]);
    assert_eq!(w.submit(request("n3", FenceGoal::Reboot, 8)), ["run 2 on n1: bmc-n3 off n3"]);
}
