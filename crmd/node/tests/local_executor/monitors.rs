//! Monitors pause for other operations and resume afterwards.

use rota_ids::{BootId, Incarnation, NodeName, StartId, Term};
use rota_node::action_request::{ActionRequest, ActionRequestId};
use rota_node::entry::Entry;
use rota_node::local::Local;
use rota_node::{ExecStatus, Now, Output, RunId};
use rota_transition::{OpKey, ResourceOp};

use super::fixture::{
    ExecutorFixture, action_request, agent_outcome, at_millis, resource_op, token,
};

/// A recurring monitor that expects this exit code.
fn recurring_monitor(interval: u32, expected_rc: i32) -> ResourceOp {
    ResourceOp { expected_rc, ..resource_op("monitor", interval) }
}

impl ExecutorFixture {
    /// Starts a recurring monitor and completes its first run as expected.
    fn start_monitor(&mut self, number: u64, op: ResourceOp) {
        let rc = op.expected_rc;
        self.submit_request(at_millis(0), action_request(number, token(1, number), op));
        let run = self.take_started_runs()[0].0;
        self.finish_run(at_millis(0), run, agent_outcome(rc, ExecStatus::Done));
        self.executor.close(ActionRequestId { term: Term(1), number });
        self.take_reported_codes();
    }

    /// The intervals of the monitors that start at this time.
    fn due_monitor_intervals(&mut self, now: Now) -> Vec<u32> {
        self.executor.wake(now, &mut self.effects);
        let effects = std::mem::take(&mut self.effects);
        let intervals = effects.into_iter().filter_map(|effect| match effect {
            Output::RunAgent { op, .. } => Some(op.interval),
            _ => None,
        });
        intervals.collect()
    }
}

#[test]
fn monitors_pause_during_another_operation_of_their_resource() {
    for action in ["start", "promote", "demote", "reload-agent", "stop", "migrate_to"] {
        let mut host = ExecutorFixture::new();
        host.start_monitor(1, recurring_monitor(1000, 0));
        assert_eq!(
            host.due_monitor_intervals(at_millis(1000)),
            [1000],
            "it is running when {action} comes"
        );
        host.submit_request(
            at_millis(1100),
            action_request(2, token(1, 2), resource_op(action, 0)),
        );
        let cancelled = host.effects.iter().any(|effect| matches!(effect, Output::CancelAgent(_)));
        assert!(cancelled, "{action}");
        host.take_started_runs();
        assert_eq!(
            host.due_monitor_intervals(at_millis(9000)),
            Vec::<u32>::new(),
            "{action} is under way"
        );
        let next = host.executor.next_wake();
        assert!(next.is_none(), "nothing is due while {action} is under way: {next:?}");
    }
}

#[test]
fn only_monitors_for_the_new_role_resume_after_a_role_change() {
    for (action, rc, continues) in [
        ("demote", 0, vec![1000]),
        ("promote", 0, vec![2000]),
        ("demote", 1, vec![1000, 2000]),
        ("reload-agent", 0, vec![1000, 2000]),
    ] {
        let mut host = ExecutorFixture::new();
        host.start_monitor(1, recurring_monitor(1000, 0));
        host.start_monitor(2, recurring_monitor(2000, 8));
        host.submit_request(at_millis(100), action_request(3, token(1, 3), resource_op(action, 0)));
        let (run, _) = host.take_started_runs()[0];
        host.finish_run(at_millis(5000), run, agent_outcome(rc, ExecStatus::Done));
        let forgotten = host.entries.iter().filter_map(|entry| match entry {
            Entry::Cancelled { interval, .. } => Some(*interval),
            _ => None,
        });
        let forgotten: Vec<u32> = forgotten.collect();
        assert!([1000, 2000].iter().all(|one| continues.contains(one) != forgotten.contains(one)));
        assert_eq!(host.take_reported_codes(), [rc]);
        let at_once = host.due_monitor_intervals(at_millis(5000));
        assert!(at_once.is_empty(), "the plan's next step comes first: {action} {at_once:?}");
        assert_eq!(
            host.due_monitor_intervals(at_millis(7000)),
            continues,
            "{action} ended with {rc}"
        );
    }
}

#[test]
fn an_interrupted_first_monitor_reruns_at_once_or_is_cancelled() {
    for (action, expected) in [("reload-agent", vec![1000]), ("promote", vec![])] {
        let mut host = ExecutorFixture::new();
        host.submit_request(
            at_millis(0),
            action_request(1, token(1, 1), recurring_monitor(1000, 0)),
        );
        let (monitor, _) = host.take_started_runs()[0];
        host.submit_request(at_millis(10), action_request(2, token(1, 1), resource_op(action, 0)));
        host.finish_run(at_millis(11), monitor, agent_outcome(0, ExecStatus::Cancelled));
        let (run, _) = host.take_started_runs()[0];
        host.finish_run(at_millis(500), run, agent_outcome(0, ExecStatus::Done));
        let abandoned = host.entries.iter().any(|e| matches!(e, Entry::Cancelled { .. }));
        assert_eq!(abandoned, expected.is_empty(), "{action}");
        assert_eq!(host.due_monitor_intervals(at_millis(500)), expected, "{action}");
    }
}

#[test]
fn monitors_wait_also_for_an_action_that_an_earlier_daemon_began() {
    let mut host = ExecutorFixture::new();
    host.start_monitor(1, recurring_monitor(1000, 0));
    host.submit_request(at_millis(10), action_request(2, token(1, 2), resource_op("promote", 0)));
    let memory = host.executor.memory_if_changed();
    let incarnation = Incarnation { boot: BootId(1), start: StartId(2) };
    let mut later = ExecutorFixture {
        executor: Local::new(NodeName::from("n1"), incarnation, at_millis(0), memory),
        ..ExecutorFixture::new()
    };
    assert_eq!(later.due_monitor_intervals(at_millis(9000)), Vec::<u32>::new());
}

/// The stop without quorum dies with the daemon, and the earlier start completes in the next daemon. Refusing the
/// monitor would cause a transition loop.
#[test]
fn a_monitor_is_accepted_when_a_start_completes_after_a_no_quorum_stop() {
    let device = |operation: &str, interval| ResourceOp {
        class: "stonith".into(),
        ..resource_op(operation, interval)
    };
    let mut host = ExecutorFixture::new();
    host.submit_request(at_millis(0), action_request(1, token(5, 1), device("start", 0)));
    let run = host.take_started_runs()[0].0;
    host.executor.take_alone(
        at_millis(10),
        device("stop", 0),
        &mut host.entries,
        &mut host.effects,
    );

    let incarnation = Incarnation { boot: BootId(1), start: StartId(2) };
    let memory = host.executor.memory_if_changed();
    host.executor = Local::new(NodeName::from("n1"), incarnation, at_millis(20), memory);
    host.finish_run(at_millis(30), run, agent_outcome(0, ExecStatus::Done));
    assert_eq!(host.take_reported_codes(), [0]);
    host.submit_request(at_millis(40), action_request(2, token(6, 1), device("monitor", 60_000)));
    assert_eq!(host.take_started_runs().len(), 1, "it is refused: {:?}", host.entries);
}

/// Requests that a node issues without quorum have higher IDs than those of the DC in that term.
#[test]
fn a_monitor_requested_after_quorum_returns_is_run() {
    let mut host = ExecutorFixture::new();
    let mut stop = action_request(1, token(1, 1), resource_op("stop", 0));
    stop.id = ActionRequestId::for_local_action(Term(1), BootId(7), RunId(1));
    host.submit_request(at_millis(0), stop);
    let run = host.take_started_runs()[0].0;
    host.finish_run(at_millis(0), run, agent_outcome(0, ExecStatus::Done));
    host.executor.forget_own_steps();
    host.submit_request(at_millis(1), action_request(2, token(1, 2), resource_op("start", 0)));
    let run = host.take_started_runs()[0].0;
    host.finish_run(at_millis(1), run, agent_outcome(0, ExecStatus::Done));
    host.submit_request(
        at_millis(2),
        action_request(3, token(1, 2), resource_op("monitor", 1_000)),
    );
    assert_eq!(host.take_started_runs().len(), 1, "it was ended at once");
}

/// Refusing a monitor for the stopped role would cause a transition loop.
#[test]
fn a_resource_stopped_without_quorum_accepts_a_monitor_for_the_stopped_role() {
    for (expected_rc, begins) in [(7, 1), (0, 0)] {
        let mut host = ExecutorFixture::new();
        let stop = resource_op("stop", 0);
        host.executor.take_alone(at_millis(0), stop, &mut host.entries, &mut host.effects);
        let run = host.take_started_runs()[0].0;
        host.finish_run(at_millis(0), run, agent_outcome(0, ExecStatus::Done));
        host.executor.forget_own_steps();
        let id = ActionRequestId { term: Term(1), number: u64::MAX >> 1 };
        let monitor_request = ActionRequest {
            id,
            ..action_request(1, token(1, 1), recurring_monitor(1_000, expected_rc))
        };
        host.submit_request(at_millis(1), monitor_request);
        assert_eq!(host.take_started_runs().len(), begins, "it expects {expected_rc}");
    }
}

#[test]
fn after_a_restart_of_the_daemon_monitors_do_not_run_all_at_once() {
    let mut host = ExecutorFixture::new();
    for number in 1..=20_u64 {
        let resource = rota_ids::Text::from(format!("vip-{number}"));
        let key = OpKey { resource: resource.clone(), ..resource_op("monitor", 10_000).key };
        host.start_monitor(number, ResourceOp { resource, key, ..resource_op("monitor", 10_000) });
    }
    let memory = host.executor.memory_if_changed();
    let incarnation = Incarnation { boot: BootId(1), start: StartId(2) };
    host.executor = Local::new(NodeName::from("n1"), incarnation, at_millis(0), memory);
    assert!(host.due_monitor_intervals(at_millis(0)).len() < 5);
    let later: usize =
        (1..=10).map(|second| host.due_monitor_intervals(at_millis(second * 1_000)).len()).sum();
    assert!(later >= 15, "none is forgotten: {later}");
}

#[test]
fn a_negative_probe_cancels_the_recurring_monitor() {
    for (found, continues) in [(0, vec![1_000]), (7, vec![])] {
        let mut host = ExecutorFixture::new();
        host.start_monitor(1, recurring_monitor(1_000, 0));
        let probe = ResourceOp { is_probe: true, expected_rc: 7, ..resource_op("monitor", 0) };
        host.submit_request(at_millis(10), action_request(2, token(1, 2), probe));
        let run = host.take_started_runs()[0].0;
        host.finish_run(at_millis(20), run, agent_outcome(found, ExecStatus::Done));
        assert_eq!(host.due_monitor_intervals(at_millis(5_000)), continues, "exit code {found}");
    }
}
