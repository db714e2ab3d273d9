//! Tests of pending power-ons.

use rota_raft::LogIndex;
use rota_types::WallTime;

use super::*;
use rota_execution::executor::action_request::FencingToken;

const HEARD: TargetState = TargetState { is_reachable: true, ..SILENT };
const SILENT: TargetState = TargetState {
    is_reachable: false,
    is_being_fenced: false,
    is_unclean: false,
    is_power_off_logged: true,
    has_redundant_supply: false,
    is_being_switched_off: false,
};
const SUPPLY: TargetState = TargetState { has_redundant_supply: true, ..HEARD };

/// A power-off by this device.
fn off_by(device: &str) -> Box<FenceDeviceRequest> {
    let mut order = off(true);
    order.device = device.into();
    order
}

fn off(then_on: bool) -> Box<FenceDeviceRequest> {
    Box::new(FenceDeviceRequest {
        attempt: AttemptId(7),
        token: FencingToken::default(),
        device: "bmc".into(),
        agent: "fence_ipmilan".into(),
        params: Vec::new(),
        action: Action::Off,
        target: NodeName::from("n3"),
        plug: "n3".into(),
        timeout_ms: 1_000,
        then_on,
    })
}

fn at(seconds: u64) -> Moment {
    Moment::since_origin(Duration::from_secs(seconds))
}

fn next_attempt(owed: &mut PendingPowerOns, seconds: u64) -> Option<AttemptId> {
    let mut todo = Vec::new();
    owed.start_due(at(seconds), false, |_| SILENT, AttemptId(0), &mut todo);
    match todo.pop() {
        Some(Output::RunDevice(order)) if order.action == Action::On => Some(order.attempt),
        _ => None,
    }
}

#[test]
fn the_executor_powers_the_host_on_when_there_is_no_leader() {
    let mut owed = PendingPowerOns::default();
    owed.record_power_off(off(true), at(0));
    assert_eq!(next_attempt(&mut owed, 1), None, "a leader may yet do it");
    let attempt = next_attempt(&mut owed, 10).expect("an attempt");
    assert_eq!(next_attempt(&mut owed, 11), None, "one at a time");
    assert!(owed.record_reply(attempt, &Reply::TimedOut { why: "".into() }, at(12)));
    let again = next_attempt(&mut owed, 60).expect("another attempt");
    assert!(owed.record_reply(again, &Reply::On, at(61)));
    assert_eq!(next_attempt(&mut owed, 600), None, "it is on");
}

#[test]
fn a_cancelled_power_off_is_followed_by_a_power_on_despite_a_leader() {
    let next_attempt = |owed: &mut PendingPowerOns, seconds, is_reachable| {
        let mut todo = Vec::new();
        let seen = TargetState { is_reachable, ..SILENT };
        owed.start_due(at(seconds), true, |_| seen, AttemptId(0), &mut todo);
        todo.len()
    };
    let mut owed = PendingPowerOns::default();
    owed.record_power_off(off(true), at(0));
    assert_eq!(next_attempt(&mut owed, 600, false), 0, "the leader does it");
    owed.record_aborted_power_off(off(true), at(600));
    assert_eq!(next_attempt(&mut owed, 610, false), 1, "the card may have had its order");
    owed.record_aborted_power_off(off(true), at(700));
    assert_eq!(next_attempt(&mut owed, 710, true), 0, "it is on");
    assert_eq!(next_attempt(&mut owed, 770, true), 0, "it is still on");
    assert_eq!(next_attempt(&mut owed, 780, false), 0, "and may leave later");
}

#[test]
fn a_delayed_power_off_of_a_reachable_host_is_followed_by_a_power_on() {
    let mut owed = PendingPowerOns::default();
    owed.record_aborted_power_off(off(true), at(0));
    owed.record_leader_request(&off(true), at(0));
    let mut todo = Vec::new();
    owed.start_due(at(10), true, |_| HEARD, AttemptId(0), &mut todo);
    assert_eq!(todo.len(), 0, "it is on");
    owed.start_due(at(20), true, |_| SILENT, AttemptId(0), &mut todo);
    assert_eq!(todo.len(), 1, "the late order has switched it off");
}

#[test]
fn power_on_after_a_cancelled_power_off_is_repeated_a_limited_number_of_times() {
    let mut owed = PendingPowerOns::default();
    owed.record_aborted_power_off(off(true), at(0));
    let times = (1..=60).filter(|minute| {
        let attempt = next_attempt(&mut owed, minute * 60);
        attempt.is_some_and(|attempt| owed.record_reply(attempt, &Reply::On, at(minute * 60)))
    });
    assert_eq!(times.count(), 5, "an administrator may have switched it off since");
}

#[test]
fn a_node_fenced_with_the_off_action_is_not_powered_on() {
    let mut owed = PendingPowerOns::default();
    owed.record_power_off(off(false), at(0));
    assert_eq!(next_attempt(&mut owed, 600), None);
}

/// A power-on of one supply while the leader waits for the other would let both report off although the host never lost
/// power.
#[test]
fn a_host_is_not_powered_on_while_a_leader_is_fencing_it() {
    let mut owed = PendingPowerOns::default();
    owed.record_aborted_power_off(off(true), at(0));
    owed.record_leader_request(&off(true), at(0));
    owed.record_power_off(off(true), at(1));
    let next_attempt = |owed: &mut PendingPowerOns, seconds, is_being_fenced| {
        let (mut todo, seen) = (Vec::new(), TargetState { is_being_fenced, ..SILENT });
        owed.start_due(at(seconds), true, |_| seen, AttemptId(0), &mut todo);
        todo.len()
    };
    assert_eq!(next_attempt(&mut owed, 30, true), 0);
    assert_eq!(
        next_attempt(&mut owed, 31, false),
        1,
        "it is proven: what the card may do yet is ours"
    );
}

#[test]
fn a_host_is_powered_on_when_its_fencing_is_abandoned() {
    let mut owed = PendingPowerOns::default();
    owed.record_power_off(off(true), at(0));
    let mut todo = Vec::new();
    let wanted = TargetState { is_unclean: true, is_being_fenced: true, ..SILENT };
    owed.start_due(at(30), true, |_| wanted, AttemptId(0), &mut todo);
    assert_eq!(todo.len(), 0);
    let given_up = TargetState { is_unclean: true, ..SILENT };
    owed.start_due(at(31), true, |_| given_up, AttemptId(0), &mut todo);
    assert_eq!(todo.len(), 1);
}

#[test]
fn a_host_is_powered_on_if_the_log_never_records_its_power_off() {
    let unknown = TargetState { is_power_off_logged: false, ..SILENT };
    let next_attempt = |first: TargetState| {
        let (mut owed, mut todo) = (PendingPowerOns::default(), Vec::new());
        owed.record_power_off(off(true), at(0));
        owed.start_due(at(10), true, |_| first, AttemptId(0), &mut todo);
        assert_eq!(todo.len(), 0);
        owed.start_due(at(600), true, |_| unknown, AttemptId(0), &mut todo);
        todo.len()
    };
    assert_eq!(
        next_attempt(TargetState { is_being_fenced: true, ..unknown }),
        1,
        "the proof came too late"
    );
    assert_eq!(next_attempt(SILENT), 0, "a leader has seen to it");
    assert_eq!(
        next_attempt(TargetState { is_reachable: true, ..unknown }),
        0,
        "it was on, and has left since"
    );
}

#[test]
fn a_repeated_reboot_keeps_the_pending_power_on_and_an_off_request_drops_it() {
    for then_on in [true, false] {
        let mut owed = PendingPowerOns::default();
        owed.record_power_off(off(true), at(0));
        owed.record_leader_request(&off(then_on), at(4));
        assert_eq!(next_attempt(&mut owed, 4), None);
        assert_eq!(next_attempt(&mut owed, 9), None, "the device may be at it");
        assert_eq!(next_attempt(&mut owed, 20).is_some(), then_on);
    }
}

#[test]
fn an_election_triggers_no_power_on() {
    let mut owed = PendingPowerOns::default();
    owed.record_power_off(off(true), at(0));
    owed.start_due(at(599), true, |_| SILENT, AttemptId(0), &mut Vec::new());
    assert_eq!(next_attempt(&mut owed, 600), None, "another one is being elected");
    assert!(next_attempt(&mut owed, 606).is_some(), "there is none");
}

/// Another node may have powered it on, and it may be shut down for maintenance later.
#[test]
fn a_returned_node_has_no_pending_power_on() {
    let mut owed = PendingPowerOns::default();
    owed.record_power_off(off(true), at(0));
    owed.record_rejoin(&"n3".into(), |_| false);
    assert_eq!(next_attempt(&mut owed, 600), None);
    assert_eq!(next_attempt(&mut owed, 700), None);
}

#[test]
fn a_pending_power_on_is_dropped_when_its_device_changes() {
    let mut owed = PendingPowerOns::default();
    owed.record_aborted_power_off(off(true), at(0));
    owed.retain_requests(|order| order.device != "bmc");
    assert_eq!(next_attempt(&mut owed, 600), None);
}

#[test]
fn both_supplies_of_a_host_are_switched_on_again() {
    let mut owed = PendingPowerOns::default();
    let strips = ["strip-a", "strip-b"];
    strips.iter().for_each(|strip| owed.record_power_off(off_by(strip), at(0)));
    assert!(next_attempt(&mut owed, 10).is_none());
    let mut todo = Vec::new();
    owed.start_due(at(20), false, |_| SILENT, AttemptId(0), &mut todo);
    assert_eq!(devices(&todo), strips);
}

/// The fencing is cancelled while both PDUs are working. One has no effect, so the host stays reachable.
#[test]
fn a_supply_that_may_be_off_is_switched_on_although_the_host_is_reachable() {
    let mut owed = PendingPowerOns::default();
    let strips = ["strip-a", "strip-b"];
    strips.iter().for_each(|strip| owed.record_aborted_power_off(off_by(strip), at(0)));
    let mut todo = Vec::new();
    owed.start_due(at(30), true, |_| SUPPLY, AttemptId(0), &mut todo);
    assert!(todo.is_empty(), "they may yet be told");
    owed.start_due(at(60), true, |_| SUPPLY, AttemptId(0), &mut todo);
    assert_eq!(devices(&todo), strips);
    owed.start_due(at(600), true, |_| SILENT, AttemptId(0), &mut todo);
    assert_eq!(todo.len(), 2, "once");
}

/// Otherwise both PDUs could report off although the host never lost power.
#[test]
fn a_power_supply_stays_off_while_the_other_power_off_is_pending() {
    let (mut owed, mut todo) = (PendingPowerOns::default(), Vec::new());
    owed.record_power_off(off_by("strip-a"), at(0));
    for seconds in [0, 30] {
        let seen = TargetState { is_being_switched_off: true, ..SILENT };
        owed.start_due(at(seconds), false, |_| seen, AttemptId(0), &mut todo);
    }
    assert!(todo.is_empty());
    assert!(next_attempt(&mut owed, 31).is_some());
}

#[test]
fn power_on_of_a_supply_is_retried_after_the_host_returns_on_the_other() {
    let next_attempt = |owed: &mut PendingPowerOns, seconds| {
        let mut todo = Vec::new();
        owed.start_due(at(seconds), true, |_| SUPPLY, AttemptId(0), &mut todo);
        let Some(Output::RunDevice(order)) = todo.pop() else { return None };
        Some(order.attempt)
    };
    let mut owed = PendingPowerOns::default();
    owed.record_power_off(off_by("strip-b"), at(0));
    assert_eq!(
        next_attempt(&mut owed, 10),
        None,
        "the node is reachable while its other supply is on"
    );
    owed.record_rejoin(&"n3".into(), |_| true);
    let first = next_attempt(&mut owed, 20).expect("an attempt");
    owed.record_reply(first, &Reply::Refused { why: "busy".into() }, at(20));
    let second = next_attempt(&mut owed, 40).expect("another one");
    owed.record_reply(second, &Reply::On, at(40));
    assert!(owed.is_empty());
}

/// It may have been powered off on purpose while this node was offline.
#[test]
fn a_supply_of_a_returned_host_is_not_switched_on_while_the_host_is_unreachable() {
    let mut owed = PendingPowerOns::default();
    owed.record_power_off(off_by("strip-b"), at(0));
    owed.record_rejoin(&"n3".into(), |_| true);
    assert_eq!(next_attempt(&mut owed, 10), None);
    assert_eq!(next_attempt(&mut owed, 600), None);
}

#[test]
fn a_status_query_keeps_the_pending_power_on() {
    let mut owed = PendingPowerOns::default();
    owed.record_power_off(off(true), at(0));
    owed.record_leader_request(
        &FenceDeviceRequest { action: Action::Status, ..*off(false) },
        at(1),
    );
    assert!(!owed.is_empty());
}

/// The state saved at wall time 1000 and log index 50, during a power-off.
fn left_running() -> SavedPowerOns {
    let mut owed = PendingPowerOns::default();
    assert!(owed.update_saved_state([&*off(true)].into_iter(), LogIndex(50), WallTime(1000)));
    assert!(
        !owed.update_saved_state([&*off(true)].into_iter(), LogIndex(51), WallTime(1001)),
        "the same"
    );
    owed.saved_state().clone()
}

#[test]
fn entries_from_before_the_power_off_do_not_cancel_a_saved_power_on() {
    for (read, is_owed) in [(49, true), (50, false)] {
        let mut owed = PendingPowerOns::from_saved(left_running(), at(0), WallTime(1002));
        owed.log_applied(LogIndex(read), at(0));
        owed.remove_target(&"n3".into());
        owed.log_applied(LogIndex(read), at(5));
        assert_eq!(next_attempt(&mut owed, 0), None);
        assert_eq!(next_attempt(&mut owed, 6).is_some(), is_owed);
    }
}

#[test]
fn an_old_saved_power_on_is_ignored() {
    let mut owed = PendingPowerOns::from_saved(left_running(), at(0), WallTime(1000 + 3600));
    owed.log_applied(LogIndex(50), at(5));
    assert!(owed.is_empty());
}

/// The devices of these power-on requests.
fn devices(todo: &[Output]) -> Vec<&str> {
    todo.iter()
        .map(|output| match output {
            Output::RunDevice(order) if order.action == Action::On => order.device.as_str(),
            other => panic!("{other:?}"),
        })
        .collect()
}
