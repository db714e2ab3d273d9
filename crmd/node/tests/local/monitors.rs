//! Monitors pause for other operations and resume afterwards.

use rota_ids::{BootId, Incarnation, NodeName, StartId, Term};
use rota_node::entry::Entry;
use rota_node::local::Local;
use rota_node::order::{Order, OrderId};
use rota_node::{Effect, ExecStatus, Now, RunId};
use rota_transition::{OpKey, ResourceOp};

use super::host::{Host, at, ended, op, order, token};

/// A recurring monitor that expects this exit code.
fn watch(interval: u32, expected_rc: i32) -> ResourceOp {
    ResourceOp { expected_rc, ..op("monitor", interval) }
}

impl Host {
    /// Starts a recurring monitor and completes its first run as expected.
    fn watched(&mut self, number: u64, op: ResourceOp) {
        let rc = op.expected_rc;
        self.take(at(0), order(number, token(1, number), op));
        let run = self.begun()[0].0;
        self.ended(at(0), run, ended(rc, ExecStatus::Done));
        self.local.close(OrderId { term: Term(1), number });
        self.told();
    }

    /// The intervals of the monitors that start at this time.
    fn monitors(&mut self, now: Now) -> Vec<u32> {
        self.local.wake(now, &mut self.todo);
        let todo = std::mem::take(&mut self.todo);
        let intervals = todo.into_iter().filter_map(|effect| match effect {
            Effect::RunAgent { op, .. } => Some(op.interval),
            _ => None,
        });
        intervals.collect()
    }
}

#[test]
fn monitors_pause_during_another_operation_of_their_resource() {
    for action in ["start", "promote", "demote", "reload-agent", "stop", "migrate_to"] {
        let mut host = Host::new();
        host.watched(1, watch(1000, 0));
        assert_eq!(host.monitors(at(1000)), [1000], "it is running when {action} comes");
        host.take(at(1100), order(2, token(1, 2), op(action, 0)));
        let cancelled = host.todo.iter().any(|effect| matches!(effect, Effect::CancelAgent(_)));
        assert!(cancelled, "{action}");
        host.begun();
        assert_eq!(host.monitors(at(9000)), Vec::<u32>::new(), "{action} is under way");
        let next = host.local.next_wake();
        assert!(next.is_none(), "nothing is due while {action} is under way: {next:?}");
    }
}

#[test]
fn only_monitors_for_the_new_role_resume_after_a_role_change() {
    for (action, rc, goes_on) in [
        ("demote", 0, vec![1000]),
        ("promote", 0, vec![2000]),
        ("demote", 1, vec![1000, 2000]),
        ("reload-agent", 0, vec![1000, 2000]),
    ] {
        let mut host = Host::new();
        host.watched(1, watch(1000, 0));
        host.watched(2, watch(2000, 8));
        host.take(at(100), order(3, token(1, 3), op(action, 0)));
        let (run, _) = host.begun()[0];
        host.ended(at(5000), run, ended(rc, ExecStatus::Done));
        let forgotten = host.entries.iter().filter_map(|entry| match entry {
            Entry::Cancelled { interval, .. } => Some(*interval),
            _ => None,
        });
        let forgotten: Vec<u32> = forgotten.collect();
        assert!([1000, 2000].iter().all(|one| goes_on.contains(one) != forgotten.contains(one)));
        assert_eq!(host.told(), [rc]);
        let at_once = host.monitors(at(5000));
        assert!(at_once.is_empty(), "the plan's next step comes first: {action} {at_once:?}");
        assert_eq!(host.monitors(at(7000)), goes_on, "{action} ended with {rc}");
    }
}

#[test]
fn an_interrupted_first_monitor_reruns_at_once_or_is_cancelled() {
    for (action, expected) in [("reload-agent", vec![1000]), ("promote", vec![])] {
        let mut host = Host::new();
        host.take(at(0), order(1, token(1, 1), watch(1000, 0)));
        let (monitor, _) = host.begun()[0];
        host.take(at(10), order(2, token(1, 1), op(action, 0)));
        host.ended(at(11), monitor, ended(0, ExecStatus::Cancelled));
        let (run, _) = host.begun()[0];
        host.ended(at(500), run, ended(0, ExecStatus::Done));
        let given_up = host.entries.iter().any(|e| matches!(e, Entry::Cancelled { .. }));
        assert_eq!(given_up, expected.is_empty(), "{action}");
        assert_eq!(host.monitors(at(500)), expected, "{action}");
    }
}

#[test]
fn monitors_wait_also_for_an_action_that_an_earlier_daemon_began() {
    let mut host = Host::new();
    host.watched(1, watch(1000, 0));
    host.take(at(10), order(2, token(1, 2), op("promote", 0)));
    let memory = host.local.memory_if_changed();
    let life = Incarnation { boot: BootId(1), start: StartId(2) };
    let mut later =
        Host { local: Local::new(NodeName::from("n1"), life, at(0), memory), ..Host::new() };
    assert_eq!(later.monitors(at(9000)), Vec::<u32>::new());
}

/// The stop without quorum dies with the daemon, and the earlier start completes in the next daemon. Refusing the
/// monitor would cause a transition loop.
#[test]
fn a_monitor_is_taken_when_the_start_outlived_the_stop_of_a_minority() {
    let device = |operation: &str, interval| ResourceOp {
        class: "stonith".into(),
        ..op(operation, interval)
    };
    let mut host = Host::new();
    host.take(at(0), order(1, token(5, 1), device("start", 0)));
    let run = host.begun()[0].0;
    host.local.take_alone(at(10), device("stop", 0), &mut host.entries, &mut host.todo);

    let life = Incarnation { boot: BootId(1), start: StartId(2) };
    let memory = host.local.memory_if_changed();
    host.local = Local::new(NodeName::from("n1"), life, at(20), memory);
    host.ended(at(30), run, ended(0, ExecStatus::Done));
    assert_eq!(host.told(), [0]);
    host.take(at(40), order(2, token(6, 1), device("monitor", 60_000)));
    assert_eq!(host.begun().len(), 1, "it is refused: {:?}", host.entries);
}

/// Requests that a node issues without quorum have higher IDs than those of the DC in that term.
#[test]
fn a_monitor_requested_after_quorum_returns_is_run() {
    let mut host = Host::new();
    let mut stop = order(1, token(1, 1), op("stop", 0));
    stop.id = OrderId::of_own(Term(1), BootId(7), RunId(1));
    host.take(at(0), stop);
    let run = host.begun()[0].0;
    host.ended(at(0), run, ended(0, ExecStatus::Done));
    host.local.forget_own_steps();
    host.take(at(1), order(2, token(1, 2), op("start", 0)));
    let run = host.begun()[0].0;
    host.ended(at(1), run, ended(0, ExecStatus::Done));
    host.take(at(2), order(3, token(1, 2), op("monitor", 1_000)));
    assert_eq!(host.begun().len(), 1, "it was ended at once");
}

/// Refusing a monitor for the stopped role would cause a transition loop.
#[test]
fn a_resource_stopped_without_quorum_accepts_a_monitor_for_the_stopped_role() {
    for (expected_rc, begins) in [(7, 1), (0, 0)] {
        let mut host = Host::new();
        let stop = op("stop", 0);
        host.local.take_alone(at(0), stop, &mut host.entries, &mut host.todo);
        let run = host.begun()[0].0;
        host.ended(at(0), run, ended(0, ExecStatus::Done));
        host.local.forget_own_steps();
        let id = OrderId { term: Term(1), number: u64::MAX >> 1 };
        let watch = Order { id, ..order(1, token(1, 1), watch(1_000, expected_rc)) };
        host.take(at(1), watch);
        assert_eq!(host.begun().len(), begins, "it expects {expected_rc}");
    }
}

#[test]
fn after_a_restart_of_the_daemon_monitors_do_not_run_all_at_once() {
    let mut host = Host::new();
    for number in 1..=20_u64 {
        let resource = rota_ids::Text::from(format!("vip-{number}"));
        let key = OpKey { resource: resource.clone(), ..op("monitor", 10_000).key };
        host.watched(number, ResourceOp { resource, key, ..op("monitor", 10_000) });
    }
    let memory = host.local.memory_if_changed();
    let life = Incarnation { boot: BootId(1), start: StartId(2) };
    host.local = Local::new(NodeName::from("n1"), life, at(0), memory);
    assert!(host.monitors(at(0)).len() < 5);
    let later: usize = (1..=10).map(|second| host.monitors(at(second * 1_000)).len()).sum();
    assert!(later >= 15, "none is forgotten: {later}");
}

#[test]
fn a_negative_probe_cancels_the_recurring_monitor() {
    for (found, goes_on) in [(0, vec![1_000]), (7, vec![])] {
        let mut host = Host::new();
        host.watched(1, watch(1_000, 0));
        let look = ResourceOp { is_probe: true, expected_rc: 7, ..op("monitor", 0) };
        host.take(at(10), order(2, token(1, 2), look));
        let run = host.begun()[0].0;
        host.ended(at(20), run, ended(found, ExecStatus::Done));
        assert_eq!(host.monitors(at(5_000)), goes_on, "exit code {found}");
    }
}
