//! Which action requests are accepted, and which results are reported.

use rota_ids::{BootId, Incarnation, NodeName, StartId, Term};
use rota_node::entry::Entry;
use rota_node::local::{Local, Taken};
use rota_node::order::OrderId;
use rota_node::{AgentOutcome, Effect, ExecStatus};
use rota_transition::ResourceOp;

use super::host::{Host, at, ended, op, order, token};

#[test]
fn a_request_from_an_older_dc_is_refused() {
    let mut host = Host::new();
    assert_eq!(host.take(at(0), order(1, token(5, 1), op("start", 0))), Taken::Yes);
    host.begun();
    let old = order(9, token(4, 99), op("stop", 0));
    assert_eq!(host.take(at(0), old), Taken::Refused(token(5, 1)));
    assert!(host.begun().is_empty());
}

#[test]
fn the_token_of_a_new_dc_locks_out_the_old_one() {
    let mut host = Host::new();
    host.local.see(token(6, 0));
    let old = order(1, token(5, 1), op("start", 0));
    assert_eq!(host.take(at(0), old), Taken::Refused(token(6, 0)));
}

#[test]
fn a_duplicate_request_is_executed_once() {
    let mut host = Host::new();
    let once = order(1, token(5, 1), op("start", 0));
    assert_eq!(host.take(at(0), once.clone()), Taken::Yes);
    assert_eq!(host.begun().len(), 1);
    assert_eq!(host.take(at(0), once.clone()), Taken::Yes);
    assert!(host.begun().is_empty(), "while it runs");
    host.local.close(once.id);
    assert_eq!(host.take(at(0), once), Taken::Yes);
    assert!(host.begun().is_empty(), "after the log has its end");
}

#[test]
fn a_changed_host_list_is_reported_although_the_result_is_the_same() {
    let mut host = Host::new();
    host.take(at(0), order(1, token(5, 1), op("monitor", 1000)));
    let mut told = Vec::new();
    for (round, plug) in [Some("1"), None, Some("2")].into_iter().enumerate() {
        let now = at(round as u64 * 1000);
        host.local.wake(now, &mut host.todo);
        let run = host.begun()[0].0;
        let listed = plug.map(|plug| [("n1".into(), plug.into())].into());
        host.ended(now, run, AgentOutcome { listed, ..ended(0, ExecStatus::Done) });
        told.push(host.told().len());
    }
    assert_eq!(told, [1, 0, 1]);
}

#[test]
fn a_monitor_reports_only_its_first_result_and_changes() {
    let mut host = Host::new();
    host.take(at(0), order(1, token(5, 1), op("monitor", 1000)));
    let mut told = Vec::new();
    for (round, rc) in [0, 0, 7, 7, 0].into_iter().enumerate() {
        let now = at(round as u64 * 1000);
        host.local.wake(now, &mut host.todo);
        let begun = host.begun();
        assert_eq!(begun.len(), 1, "round {round}");
        host.ended(now, begun[0].0, ended(rc, ExecStatus::Done));
        told.push(host.told());
    }
    assert_eq!(told, [vec![0], vec![], vec![7], vec![], vec![0]]);
}

#[test]
fn the_monitor_interval_counts_from_start_to_start() {
    let mut host = Host::new();
    host.take(at(0), order(1, token(5, 1), op("monitor", 1000)));
    let first = host.begun()[0].0;
    host.ended(at(300), first, ended(0, ExecStatus::Done));
    host.local.wake(at(999), &mut host.todo);
    assert!(host.begun().is_empty());
    host.local.wake(at(1000), &mut host.todo);
    assert_eq!(host.begun().len(), 1);
}

#[test]
fn a_hint_that_a_resource_ended_triggers_an_early_monitor() {
    let mut host = Host::new();
    host.take(at(0), order(1, token(5, 1), op("monitor", 60_000)));
    let first = host.begun()[0].0;
    host.local.look_now(at(5), "vip", &mut host.todo);
    assert!(host.begun().is_empty(), "one runs");
    host.ended(at(10), first, ended(0, ExecStatus::Done));
    host.local.wake(at(10), &mut host.todo);
    let second = host.begun()[0].0;
    host.ended(at(20), second, ended(0, ExecStatus::Done));
    host.local.look_now(at(30), "other", &mut host.todo);
    assert!(host.begun().is_empty());
    host.local.look_now(at(40), "vip", &mut host.todo);
    let third = host.begun()[0].0;
    host.ended(at(50), third, ended(7, ExecStatus::Done));
    assert_eq!(host.told(), [0, 7]);
    host.local.look_now(at(60), "vip", &mut host.todo);
    assert!(host.begun().is_empty(), "that is known");
}

/// A successful reload would be recorded as a start.
#[test]
fn a_resource_stopped_without_quorum_is_not_reloaded() {
    let mut host = Host::new();
    let stop = host.local.take_alone(at(0), op("stop", 0), &mut host.entries, &mut host.todo);
    host.ended(at(10), stop.unwrap(), ended(0, ExecStatus::Done));
    host.begun();
    host.take(at(20), order(1, token(5, 1), op("reload-agent", 0)));
    assert!(host.begun().is_empty());
    assert!(matches!(host.entries.last(), Some(Entry::Cancelled { .. })));
}

/// A failure would count against the resource on this node.
#[test]
fn demoting_a_stopped_resource_without_quorum_is_no_failure() {
    let mut host = Host::new();
    let demote = host.local.take_alone(at(0), op("demote", 0), &mut host.entries, &mut host.todo);
    host.ended(at(10), demote.unwrap(), ended(7, ExecStatus::Done));
    assert_eq!(host.told(), [0]);
}

#[test]
fn a_stop_ends_the_monitors_of_its_resource() {
    let mut host = Host::new();
    host.take(at(0), order(1, token(5, 1), op("monitor", 1000)));
    let monitor = host.begun()[0].0;
    host.ended(at(10), monitor, ended(0, ExecStatus::Done));
    host.take(at(20), order(2, token(5, 1), op("stop", 0)));
    host.begun();
    host.local.wake(at(60_000), &mut host.todo);
    assert!(host.begun().is_empty());
}

#[test]
fn a_start_or_promotion_with_a_lost_result_is_probed_and_not_repeated() {
    for (lost, seen, expected) in [("start", 0, 0), ("start", 7, 7), ("promote", 8, 0)] {
        let mut host = Host::new();
        host.take(at(0), order(1, token(5, 1), op(lost, 0)));
        let run = host.begun()[0].0;
        host.ended(at(10), run, ended(1, ExecStatus::Lost));
        let look = host.begun();
        assert_eq!(look[0].1, "monitor", "{lost}");
        host.ended(at(20), look[0].0, ended(seen, ExecStatus::Done));
        assert_eq!(host.told(), [expected], "{lost}, then a monitor said {seen}");
    }
}

/// A unit of systemd has no keeper, and its stop may still stand behind others when the daemon restarts.
#[test]
fn a_stop_with_a_lost_result_is_repeated() {
    for (operation, rc) in [("stop", 0), ("stop", 1), ("reload-agent", 0)] {
        let mut host = Host::new();
        host.take(at(0), order(1, token(5, 1), op(operation, 0)));
        let run = host.begun()[0].0;
        host.ended(at(10), run, ended(1, ExecStatus::Lost));
        let again = host.begun();
        assert_eq!(again[0].1, operation);
        host.ended(at(20), again[0].0, ended(rc, ExecStatus::Done));
        assert_eq!(host.told(), [rc]);
    }
}

/// The first result of an operation: execution status on record, and whether it counts as a failure.
fn first_result(operation: &str, rc: i32, status: ExecStatus) -> (i32, bool) {
    let mut host = Host::new();
    host.take(at(0), order(1, token(5, 1), op(operation, 1000)));
    let run = host.begun()[0].0;
    host.ended(at(10), run, ended(rc, status));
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
    let mut host = Host::new();
    host.take(at(0), order(1, token(5, 1), op("monitor", 1000)));
    let monitor = host.begun()[0].0;
    host.ended(at(10), monitor, ended(0, ExecStatus::Done));
    host.local.close(OrderId { term: Term(5), number: 1 });
    host.take(at(20), order(2, token(5, 2), op("notify", 0)));
    let memory = host.local.memory_if_changed().expect("something changed");

    let life = Incarnation { boot: BootId(1), start: StartId(2) };
    let mut later =
        Host { local: Local::new(NodeName::from("n1"), life, at(0), Some(memory)), ..Host::new() };
    assert_eq!(later.local.newest(), token(5, 2));
    assert_eq!(later.local.open_orders().count(), 1, "the notification's end is to come");
    later.local.wake(at(1000), &mut later.todo);
    assert_eq!(later.begun().len(), 1, "the monitor goes on");
}

#[test]
fn a_result_is_kept_until_the_log_has_it() {
    let mut host = Host::new();
    host.take(at(0), order(1, token(5, 1), op("start", 0)));
    let run = host.begun()[0].0;
    host.ended(at(10), run, ended(0, ExecStatus::Done));
    assert!(!host.todo.contains(&Effect::ForgetRun(run)), "the journal is the only witness");
    host.local.close(OrderId { term: Term(5), number: 1 });
    host.local.wake(at(20), &mut host.todo);
    assert!(host.todo.contains(&Effect::ForgetRun(run)));
}

#[test]
fn a_queued_operation_starts_after_a_daemon_restart() {
    let mut host = Host::new();
    host.take(at(0), order(1, token(5, 1), op("start", 0)));
    host.take(at(0), order(2, token(5, 1), op("promote", 0)));
    let begun = host.begun();
    let memory = host.local.memory_if_changed();
    let life = Incarnation { boot: BootId(1), start: StartId(2) };
    let mut later = Local::new(NodeName::from("n1"), life, at(0), memory);
    later.resume(&[begun[0].0].into(), &mut Vec::new(), &mut host.todo);
    assert_eq!(host.begun(), [(begun[1].0, "promote".to_owned())]);
}

#[test]
fn only_the_start_of_a_fence_device_runs_its_agent_and_not_its_probe_or_stop() {
    let mut host = Host::new();
    let device = |operation: &str| ResourceOp { class: "stonith".into(), ..op(operation, 0) };
    host.take(at(0), order(1, token(5, 1), device("monitor")));
    assert_eq!((host.begun().len(), host.told()), (0, vec![7]), "probed: not here");
    host.take(at(0), order(2, token(5, 1), device("start")));
    let try_it = host.begun()[0].0;
    host.ended(at(9), try_it, ended(0, ExecStatus::Done));
    assert_eq!(host.told(), [0]);
    host.take(at(10), order(3, token(5, 1), device("monitor")));
    assert_eq!((host.begun().len(), host.told()), (0, vec![0]), "probed: here");
    host.take(at(11), order(4, token(5, 1), device("stop")));
    assert_eq!((host.begun().len(), host.told()), (0, vec![0]));
}

/// Each incarnation replays the log, and one that has lost its runtime state reuses call IDs.
#[test]
fn a_result_of_another_incarnation_does_not_settle_one_with_the_same_number() {
    let mut host = Host::new();
    host.take(at(0), order(1, token(5, 1), op("start", 0)));
    let start = host.begun()[0].0;
    host.ended(at(10), start, ended(0, ExecStatus::Done));
    let own = host.local.untold().next().unwrap().clone();
    let mut other = own.clone();
    other.life.start = StartId(7);
    host.local.told(&other);
    assert_eq!(host.local.untold().count(), 1);
    host.local.told(&own);
    assert_eq!(host.local.untold().count(), 0);
}
