//! Which action requests are accepted, and which results are reported.

use rota_ids::{BootId, Incarnation, NodeName, StartId, Term};
use rota_node::action_request::ActionRequestId;
use rota_node::entry::Entry;
use rota_node::local::{Local, Taken};
use rota_node::{AgentOutcome, ExecStatus, Output};
use rota_transition::ResourceOp;

use super::fixture::{
    ExecutorFixture, action_request, agent_outcome, at_millis, resource_op, token,
};

#[test]
fn a_request_from_an_older_dc_is_refused() {
    let mut host = ExecutorFixture::new();
    assert_eq!(
        host.submit_request(at_millis(0), action_request(1, token(5, 1), resource_op("start", 0))),
        Taken::Yes
    );
    host.take_started_runs();
    let old = action_request(9, token(4, 99), resource_op("stop", 0));
    assert_eq!(host.submit_request(at_millis(0), old), Taken::Refused(token(5, 1)));
    assert!(host.take_started_runs().is_empty());
}

#[test]
fn the_token_of_a_new_dc_locks_out_the_old_one() {
    let mut host = ExecutorFixture::new();
    host.executor.see(token(6, 0));
    let old = action_request(1, token(5, 1), resource_op("start", 0));
    assert_eq!(host.submit_request(at_millis(0), old), Taken::Refused(token(6, 0)));
}

#[test]
fn a_duplicate_request_is_executed_once() {
    let mut host = ExecutorFixture::new();
    let once = action_request(1, token(5, 1), resource_op("start", 0));
    assert_eq!(host.submit_request(at_millis(0), once.clone()), Taken::Yes);
    assert_eq!(host.take_started_runs().len(), 1);
    assert_eq!(host.submit_request(at_millis(0), once.clone()), Taken::Yes);
    assert!(host.take_started_runs().is_empty(), "while it runs");
    host.executor.close(once.id);
    assert_eq!(host.submit_request(at_millis(0), once), Taken::Yes);
    assert!(host.take_started_runs().is_empty(), "after the log has its end");
}

#[test]
fn a_changed_host_list_is_reported_although_the_result_is_the_same() {
    let mut host = ExecutorFixture::new();
    host.submit_request(at_millis(0), action_request(1, token(5, 1), resource_op("monitor", 1000)));
    let mut reported = Vec::new();
    for (round, plug) in [Some("1"), None, Some("2")].into_iter().enumerate() {
        let now = at_millis(round as u64 * 1000);
        host.executor.wake(now, &mut host.effects);
        let run = host.take_started_runs()[0].0;
        let listed = plug.map(|plug| [("n1".into(), plug.into())].into());
        host.finish_run(now, run, AgentOutcome { listed, ..agent_outcome(0, ExecStatus::Done) });
        reported.push(host.take_reported_codes().len());
    }
    assert_eq!(reported, [1, 0, 1]);
}

#[test]
fn a_monitor_reports_only_its_first_result_and_changes() {
    let mut host = ExecutorFixture::new();
    host.submit_request(at_millis(0), action_request(1, token(5, 1), resource_op("monitor", 1000)));
    let mut reported = Vec::new();
    for (round, rc) in [0, 0, 7, 7, 0].into_iter().enumerate() {
        let now = at_millis(round as u64 * 1000);
        host.executor.wake(now, &mut host.effects);
        let started = host.take_started_runs();
        assert_eq!(started.len(), 1, "round {round}");
        host.finish_run(now, started[0].0, agent_outcome(rc, ExecStatus::Done));
        reported.push(host.take_reported_codes());
    }
    assert_eq!(reported, [vec![0], vec![], vec![7], vec![], vec![0]]);
}

#[test]
fn the_monitor_interval_counts_from_start_to_start() {
    let mut host = ExecutorFixture::new();
    host.submit_request(at_millis(0), action_request(1, token(5, 1), resource_op("monitor", 1000)));
    let first = host.take_started_runs()[0].0;
    host.finish_run(at_millis(300), first, agent_outcome(0, ExecStatus::Done));
    host.executor.wake(at_millis(999), &mut host.effects);
    assert!(host.take_started_runs().is_empty());
    host.executor.wake(at_millis(1000), &mut host.effects);
    assert_eq!(host.take_started_runs().len(), 1);
}

#[test]
fn a_hint_that_a_resource_ended_triggers_an_early_monitor() {
    let mut host = ExecutorFixture::new();
    host.submit_request(
        at_millis(0),
        action_request(1, token(5, 1), resource_op("monitor", 60_000)),
    );
    let first = host.take_started_runs()[0].0;
    host.executor.look_now(at_millis(5), "vip", &mut host.effects);
    assert!(host.take_started_runs().is_empty(), "one runs");
    host.finish_run(at_millis(10), first, agent_outcome(0, ExecStatus::Done));
    host.executor.wake(at_millis(10), &mut host.effects);
    let second = host.take_started_runs()[0].0;
    host.finish_run(at_millis(20), second, agent_outcome(0, ExecStatus::Done));
    host.executor.look_now(at_millis(30), "other", &mut host.effects);
    assert!(host.take_started_runs().is_empty());
    host.executor.look_now(at_millis(40), "vip", &mut host.effects);
    let third = host.take_started_runs()[0].0;
    host.finish_run(at_millis(50), third, agent_outcome(7, ExecStatus::Done));
    assert_eq!(host.take_reported_codes(), [0, 7]);
    host.executor.look_now(at_millis(60), "vip", &mut host.effects);
    assert!(host.take_started_runs().is_empty(), "that is known");
}

/// A successful reload would be recorded as a start.
#[test]
fn a_resource_stopped_without_quorum_is_not_reloaded() {
    let mut host = ExecutorFixture::new();
    let stop = host.executor.take_alone(
        at_millis(0),
        resource_op("stop", 0),
        &mut host.entries,
        &mut host.effects,
    );
    host.finish_run(at_millis(10), stop.unwrap(), agent_outcome(0, ExecStatus::Done));
    host.take_started_runs();
    host.submit_request(
        at_millis(20),
        action_request(1, token(5, 1), resource_op("reload-agent", 0)),
    );
    assert!(host.take_started_runs().is_empty());
    assert!(matches!(host.entries.last(), Some(Entry::Cancelled { .. })));
}

/// A failure would count against the resource on this node.
#[test]
fn demoting_a_stopped_resource_without_quorum_is_no_failure() {
    let mut host = ExecutorFixture::new();
    let demote = host.executor.take_alone(
        at_millis(0),
        resource_op("demote", 0),
        &mut host.entries,
        &mut host.effects,
    );
    host.finish_run(at_millis(10), demote.unwrap(), agent_outcome(7, ExecStatus::Done));
    assert_eq!(host.take_reported_codes(), [0]);
}

#[test]
fn a_stop_ends_the_monitors_of_its_resource() {
    let mut host = ExecutorFixture::new();
    host.submit_request(at_millis(0), action_request(1, token(5, 1), resource_op("monitor", 1000)));
    let monitor = host.take_started_runs()[0].0;
    host.finish_run(at_millis(10), monitor, agent_outcome(0, ExecStatus::Done));
    host.submit_request(at_millis(20), action_request(2, token(5, 1), resource_op("stop", 0)));
    host.take_started_runs();
    host.executor.wake(at_millis(60_000), &mut host.effects);
    assert!(host.take_started_runs().is_empty());
}

#[test]
fn a_start_or_promotion_with_a_lost_result_is_probed_and_not_repeated() {
    for (lost, seen, expected) in [("start", 0, 0), ("start", 7, 7), ("promote", 8, 0)] {
        let mut host = ExecutorFixture::new();
        host.submit_request(at_millis(0), action_request(1, token(5, 1), resource_op(lost, 0)));
        let run = host.take_started_runs()[0].0;
        host.finish_run(at_millis(10), run, agent_outcome(1, ExecStatus::Lost));
        let probe = host.take_started_runs();
        assert_eq!(probe[0].1, "monitor", "{lost}");
        host.finish_run(at_millis(20), probe[0].0, agent_outcome(seen, ExecStatus::Done));
        assert_eq!(host.take_reported_codes(), [expected], "{lost}, then a monitor said {seen}");
    }
}

/// A unit of systemd has no keeper, and its stop may still stand behind others when the daemon restarts.
#[test]
fn a_stop_with_a_lost_result_is_repeated() {
    for (operation, rc) in [("stop", 0), ("stop", 1), ("reload-agent", 0)] {
        let mut host = ExecutorFixture::new();
        host.submit_request(
            at_millis(0),
            action_request(1, token(5, 1), resource_op(operation, 0)),
        );
        let run = host.take_started_runs()[0].0;
        host.finish_run(at_millis(10), run, agent_outcome(1, ExecStatus::Lost));
        let again = host.take_started_runs();
        assert_eq!(again[0].1, operation);
        host.finish_run(at_millis(20), again[0].0, agent_outcome(rc, ExecStatus::Done));
        assert_eq!(host.take_reported_codes(), [rc]);
    }
}

/// The first result of an operation: execution status on record, and whether it counts as a failure.
fn first_result(operation: &str, rc: i32, status: ExecStatus) -> (i32, bool) {
    let mut host = ExecutorFixture::new();
    host.submit_request(at_millis(0), action_request(1, token(5, 1), resource_op(operation, 1000)));
    let run = host.take_started_runs()[0].0;
    host.finish_run(at_millis(10), run, agent_outcome(rc, status));
    match host.entries.pop() {
        Some(Entry::Result(result)) => (result.record.op_status, result.is_failure()),
        other => panic!("{other:?}"),
    }
}

#[test]
fn the_execution_status_is_done_for_any_exit_code() {
    for rc in [1, 2, 3, 6, 7, 9, 99] {
        assert_eq!(first_result("monitor", rc, ExecStatus::Done), (0, true), "{rc}");
    }
    assert_eq!(first_result("monitor", 1, ExecStatus::Error), (4, true));
    assert_eq!(first_result("monitor", 1, ExecStatus::TimedOut), (2, true));
}

/// It is recorded like that of a missing agent, which causes no fencing (rota-policy, `failures`).
#[test]
fn a_stop_that_never_ran_is_recorded_as_not_installed() {
    assert_eq!(first_result("stop", 1, ExecStatus::NotExecuted), (7, true));
    assert_eq!(first_result("stop", 1, ExecStatus::Error), (4, true));
    assert_eq!(first_result("start", 1, ExecStatus::NotExecuted), (4, true));
}

#[test]
fn a_degraded_result_in_the_expected_role_is_no_failure() {
    assert_eq!(first_result("monitor", 190, ExecStatus::Done), (0, false));
    assert_eq!(
        first_result("monitor", 191, ExecStatus::Done),
        (0, true),
        "it is not to be promoted"
    );
}

#[test]
fn a_restarted_daemon_resumes_its_monitors_and_open_requests() {
    let mut host = ExecutorFixture::new();
    host.submit_request(at_millis(0), action_request(1, token(5, 1), resource_op("monitor", 1000)));
    let monitor = host.take_started_runs()[0].0;
    host.finish_run(at_millis(10), monitor, agent_outcome(0, ExecStatus::Done));
    host.executor.close(ActionRequestId { term: Term(5), number: 1 });
    host.submit_request(at_millis(20), action_request(2, token(5, 2), resource_op("notify", 0)));
    let memory = host.executor.memory_if_changed().expect("something changed");

    let incarnation = Incarnation { boot: BootId(1), start: StartId(2) };
    let mut later = ExecutorFixture {
        executor: Local::new(NodeName::from("n1"), incarnation, at_millis(0), Some(memory)),
        ..ExecutorFixture::new()
    };
    assert_eq!(later.executor.newest(), token(5, 2));
    assert_eq!(later.executor.open_orders().count(), 1, "the notification's end is to come");
    later.executor.wake(at_millis(1000), &mut later.effects);
    assert_eq!(later.take_started_runs().len(), 1, "the monitor goes on");
}

#[test]
fn an_operation_result_is_kept_until_it_is_committed() {
    let mut host = ExecutorFixture::new();
    host.submit_request(at_millis(0), action_request(1, token(5, 1), resource_op("start", 0)));
    let run = host.take_started_runs()[0].0;
    host.finish_run(at_millis(10), run, agent_outcome(0, ExecStatus::Done));
    assert!(!host.effects.contains(&Output::ForgetRun(run)), "the journal is the only witness");
    host.executor.close(ActionRequestId { term: Term(5), number: 1 });
    host.executor.wake(at_millis(20), &mut host.effects);
    assert!(host.effects.contains(&Output::ForgetRun(run)));
}

#[test]
fn a_queued_operation_starts_after_a_daemon_restart() {
    let mut host = ExecutorFixture::new();
    host.submit_request(at_millis(0), action_request(1, token(5, 1), resource_op("start", 0)));
    host.submit_request(at_millis(0), action_request(2, token(5, 1), resource_op("promote", 0)));
    let started = host.take_started_runs();
    let memory = host.executor.memory_if_changed();
    let incarnation = Incarnation { boot: BootId(1), start: StartId(2) };
    let mut later = Local::new(NodeName::from("n1"), incarnation, at_millis(0), memory);
    later.resume(&[started[0].0].into(), &mut Vec::new(), &mut host.effects);
    assert_eq!(host.take_started_runs(), [(started[1].0, "promote".to_owned())]);
}

#[test]
fn only_the_start_of_a_fence_device_runs_its_agent_and_not_its_probe_or_stop() {
    let mut host = ExecutorFixture::new();
    let device =
        |operation: &str| ResourceOp { class: "stonith".into(), ..resource_op(operation, 0) };
    host.submit_request(at_millis(0), action_request(1, token(5, 1), device("monitor")));
    assert_eq!(
        (host.take_started_runs().len(), host.take_reported_codes()),
        (0, vec![7]),
        "probed: not here"
    );
    host.submit_request(at_millis(0), action_request(2, token(5, 1), device("start")));
    let attempt = host.take_started_runs()[0].0;
    host.finish_run(at_millis(9), attempt, agent_outcome(0, ExecStatus::Done));
    assert_eq!(host.take_reported_codes(), [0]);
    host.submit_request(at_millis(10), action_request(3, token(5, 1), device("monitor")));
    assert_eq!(
        (host.take_started_runs().len(), host.take_reported_codes()),
        (0, vec![0]),
        "probed: here"
    );
    host.submit_request(at_millis(11), action_request(4, token(5, 1), device("stop")));
    assert_eq!((host.take_started_runs().len(), host.take_reported_codes()), (0, vec![0]));
}

/// Each incarnation replays the log, and one that has lost its runtime state reuses call IDs.
#[test]
fn a_result_of_another_incarnation_does_not_acknowledge_a_local_result_with_the_same_number() {
    let mut host = ExecutorFixture::new();
    host.submit_request(at_millis(0), action_request(1, token(5, 1), resource_op("start", 0)));
    let start = host.take_started_runs()[0].0;
    host.finish_run(at_millis(10), start, agent_outcome(0, ExecStatus::Done));
    let own = host.executor.untold().next().unwrap().clone();
    let mut other = own.clone();
    other.life.start = StartId(7);
    host.executor.told(&other);
    assert_eq!(host.executor.untold().count(), 1);
    host.executor.told(&own);
    assert_eq!(host.executor.untold().count(), 0);
}
