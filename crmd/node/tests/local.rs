//! What a node does with orders, and what it tells of them.

use rota_ids::{BootId, Incarnation, Moment, NodeName, StartId, Term, ViewId, WallTime};
use rota_node::entry::Entry;
use rota_node::local::{Local, Taken};
use rota_node::order::{Order, OrderId, OrderTask, Token};
use rota_node::{AgentOutcome, Effect, ExecStatus, Now, RunId};
use rota_transition::{Digests, OpKey, ResourceOp};

fn at(millis: u64) -> Now {
    Now { moment: Moment::from_millis(millis), wall: WallTime(0) }
}

fn token(term: u64, transition: u64) -> Token {
    Token { term: Term(term), view: ViewId(1), transition }
}

fn op(operation: &str, interval: u32) -> ResourceOp {
    let key = OpKey { resource: "vip".into(), operation: operation.into(), interval };
    ResourceOp {
        resource: "vip".into(),
        class: "ocf".into(),
        agent: "Dummy".into(),
        operation: operation.into(),
        key,
        interval,
        ..ResourceOp::default()
    }
}

fn order(number: u64, token: Token, op: ResourceOp) -> Order {
    let id = OrderId { term: token.term, number };
    Order { id, token, task: OrderTask::Run(Box::new(op)), afterwards: None }
}

fn ended(rc: i32, status: ExecStatus) -> AgentOutcome {
    let reason = String::new().into();
    AgentOutcome {
        rc,
        status,
        reason,
        started: WallTime(0),
        exec_ms: 1,
        queue_ms: 0,
        agent: None,
        listed: None,
    }
}

/// A node's own resources with everything that comes out of them.
struct Host {
    local: Local,
    entries: Vec<Entry>,
    todo: Vec<Effect>,
}

impl Host {
    fn new() -> Self {
        let life = Incarnation { boot: BootId(1), start: StartId(1) };
        let local = Local::new(NodeName::from("n1"), life, at(0), None);
        Self { local, entries: Vec::new(), todo: Vec::new() }
    }

    fn take(&mut self, now: Now, order: Order) -> Taken {
        self.local.take(now, order, &mut self.entries, &mut self.todo)
    }

    fn ended(&mut self, now: Now, run: RunId, outcome: AgentOutcome) {
        self.local.ended(now, run, outcome, &mut self.entries, &mut self.todo);
    }

    /// Runs begun since the last call, with what they run.
    fn begun(&mut self) -> Vec<(RunId, String)> {
        std::mem::take(&mut self.todo)
            .into_iter()
            .filter_map(|effect| match effect {
                Effect::RunAgent { run, op } => Some((run, op.operation.to_string())),
                _ => None,
            })
            .collect()
    }

    /// Results told since the last call: exit codes.
    fn told(&mut self) -> Vec<i32> {
        std::mem::take(&mut self.entries)
            .into_iter()
            .filter_map(|entry| match entry {
                Entry::Result(result) => Some(result.record.rc),
                _ => None,
            })
            .collect()
    }
}

#[test]
fn an_order_of_an_older_dc_is_refused() {
    let mut host = Host::new();
    assert_eq!(host.take(at(0), order(1, token(5, 1), op("start", 0))), Taken::Yes);
    host.begun();
    let old = order(9, token(4, 99), op("stop", 0));
    assert_eq!(host.take(at(0), old), Taken::Refused(token(5, 1)));
    assert!(host.begun().is_empty());
}

#[test]
fn the_question_of_a_new_dc_closes_the_door_for_the_old_one() {
    let mut host = Host::new();
    host.local.see(token(6, 0));
    let old = order(1, token(5, 1), op("start", 0));
    assert_eq!(host.take(at(0), old), Taken::Refused(token(6, 0)));
}

#[test]
fn an_order_that_is_brought_twice_is_carried_out_once() {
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
fn a_device_that_lists_other_hosts_is_news_though_it_works_as_before() {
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
fn of_a_monitor_only_the_first_result_and_changes_are_told() {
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
fn monitors_keep_their_pace_from_start_to_start() {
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
fn what_may_have_ended_is_looked_at_before_its_time() {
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

/// The reload went well, which is on record as a start.
#[test]
fn what_was_stopped_for_want_of_a_quorum_is_not_reloaded() {
    let mut host = Host::new();
    let stop = host.local.take_alone(at(0), op("stop", 0), &mut host.entries, &mut host.todo);
    host.ended(at(10), stop.unwrap(), ended(0, ExecStatus::Done));
    host.begun();
    host.take(at(20), order(1, token(5, 1), op("reload-agent", 0)));
    assert!(host.begun().is_empty());
    assert!(matches!(host.entries.last(), Some(Entry::Cancelled { .. })));
}

/// It counted, and kept the service from that node.
#[test]
fn that_a_minority_finds_nothing_to_demote_is_no_failure() {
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
fn an_operation_whose_end_is_lost_is_looked_at_and_not_repeated() {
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
fn a_stop_whose_end_is_lost_is_done_again() {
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
fn an_agent_that_ran_was_executed_whatever_it_said() {
    for rc in [1, 2, 3, 6, 7, 9, 99] {
        assert_eq!(first_result("monitor", rc, ExecStatus::Done), (0, true), "{rc}");
    }
    assert_eq!(first_result("monitor", 1, ExecStatus::Error), (4, true));
    assert_eq!(first_result("monitor", 1, ExecStatus::TimedOut), (2, true));
}

/// As that of a missing agent, for which nobody is fenced (rota-policy, `failures`).
#[test]
fn a_stop_that_was_never_begun_is_not_one_that_failed() {
    assert_eq!(first_result("stop", 1, ExecStatus::NotExecuted), (7, true));
    assert_eq!(first_result("stop", 1, ExecStatus::Error), (4, true));
    assert_eq!(first_result("start", 1, ExecStatus::NotExecuted), (4, true));
}

#[test]
fn what_is_degraded_works() {
    assert_eq!(first_result("monitor", 190, ExecStatus::Done), (0, false));
    assert_eq!(
        first_result("monitor", 191, ExecStatus::Done),
        (0, true),
        "it is not to be promoted"
    );
}

#[test]
fn a_restarted_daemon_goes_on_with_its_monitors_and_knows_its_open_orders() {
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
fn what_never_began_begins_after_a_restart_of_the_daemon() {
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
fn a_fence_device_is_watched_over_rather_than_run() {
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

fn with(operation: &str, ip: &str) -> ResourceOp {
    ResourceOp { params: vec![("ip".into(), ip.into())], ..op(operation, 0) }
}

impl Host {
    /// The address that the only run begun since the last call is about.
    fn about(&mut self) -> (RunId, String) {
        let begun: Vec<_> = std::mem::take(&mut self.todo)
            .into_iter()
            .filter_map(|effect| match effect {
                Effect::RunAgent { run, op } => Some((run, op.params[0].1.to_string())),
                _ => None,
            })
            .collect();
        let [one] = &begun[..] else { panic!("not one run: {begun:?}") };
        one.clone()
    }

    fn done(&mut self, number: u64, op: ResourceOp) -> String {
        self.take(at(number), order(number, token(1, number), op));
        let (run, ip) = self.about();
        self.ended(at(number), run, ended(0, ExecStatus::Done));
        ip
    }
}

#[test]
fn what_is_taken_down_is_what_was_brought_up_whatever_its_definition_says_now() {
    let mut host = Host::new();
    assert_eq!(host.done(1, with("start", "10.0.0.1")), "10.0.0.1");
    assert_eq!(host.done(2, with("monitor", "10.0.0.2")), "10.0.0.2", "a look is a look");
    assert_eq!(host.done(3, with("stop", "10.0.0.2")), "10.0.0.1");
    assert_eq!(host.done(4, with("stop", "10.0.0.2")), "10.0.0.2", "nothing is up any more");

    // What was taken up by a reload holds; a daemon that is restarted knows it.
    host.done(5, with("start", "10.0.0.3"));
    host.done(6, with("reload-agent", "10.0.0.4"));
    let memory = host.local.memory_if_changed();
    let life = Incarnation { boot: BootId(1), start: StartId(2) };
    host.local = Local::new(NodeName::from("n1"), life, at(7), memory);
    assert_eq!(host.done(8, with("demote", "10.0.0.5")), "10.0.0.4");

    // Found not to be running, it may be begun by anybody as anything.
    let look = ResourceOp { is_probe: true, expected_rc: 7, ..with("monitor", "10.0.0.5") };
    host.take(at(9), order(9, token(1, 9), look));
    let (run, _) = host.about();
    host.ended(at(9), run, ended(7, ExecStatus::Done));
    assert_eq!(host.done(10, with("stop", "10.0.0.6")), "10.0.0.6");
}

/// Somebody has begun it by hand, or the cluster manager before this one.
#[test]
fn an_instance_that_its_clone_has_no_more_is_stopped_as_the_one_that_it_was() {
    let pair = |name: &str, value: &str| (format!("CRM_meta_{name}").into(), value.into());
    let meta = vec![pair("clone", "2"), pair("globally_unique", "true")];
    let mut host = Host::new();
    host.done(1, ResourceOp { meta: meta.clone(), ..with("start", "a") });
    host.take(at(1), order(2, token(1, 1), with("stop", "a")));
    let run = host.todo.iter().find_map(|effect| match effect {
        Effect::RunAgent { op, .. } => Some(&op.meta),
        _ => None,
    });
    assert_eq!(run, Some(&meta));
}

#[test]
fn what_was_found_is_taken_down_as_what_it_was_found_as() {
    let mut host = Host::new();
    let look = ResourceOp { is_probe: true, expected_rc: 7, ..with("monitor", "10.0.0.1") };
    assert_eq!(host.done(1, look), "10.0.0.1");
    assert_eq!(host.done(2, with("stop", "10.0.0.2")), "10.0.0.1");
    assert_eq!(host.done(3, with("stop", "10.0.0.2")), "10.0.0.2", "nothing is up any more");
}

/// A package was removed, and the service is to be run by another agent now. The old one was asked for it for ever.
#[test]
fn what_an_agent_had_begun_that_is_gone_is_looked_for_by_the_new_one() {
    let mut host = Host::new();
    host.done(1, with("start", "10.0.0.1"));
    let look = ResourceOp {
        agent: "Other".into(),
        is_probe: true,
        expected_rc: 7,
        ..with("monitor", "10.0.0.1")
    };
    host.told();
    host.take(at(2), order(2, token(1, 2), look));
    let (run, _) = host.about();
    host.ended(at(2), run, ended(5, ExecStatus::NotInstalled));
    assert_eq!(host.told(), Vec::<i32>::new());
    let asked = host.todo.iter().find_map(|effect| match effect {
        Effect::RunAgent { op, .. } => Some(op.agent.as_str()),
        _ => None,
    });
    assert_eq!(asked, Some("Other"));
}

/// A package was removed while its service ran, and somebody cleaned the failure up: the service was started
/// on the next host as well.
#[test]
fn a_first_look_without_the_agent_that_has_begun_it_finds_no_peace() {
    for ip in ["10.0.0.1", "10.0.0.2"] {
        let mut host = Host::new();
        host.done(1, with("start", "10.0.0.1"));
        host.told();
        let look = ResourceOp { is_probe: true, expected_rc: 7, ..with("monitor", ip) };
        host.take(at(2), order(2, token(1, 2), look));
        let (run, _) = host.about();
        host.ended(at(2), run, ended(5, ExecStatus::NotInstalled));
        assert_eq!(host.told(), [1], "it may run");
        assert_eq!(host.done(3, with("stop", "10.0.0.2")), "10.0.0.1", "it is known still");
    }
}

/// A second look was under way when the start was ordered, and ended after that.
#[test]
fn a_look_that_finds_nothing_forgets_no_start_behind_it() {
    let mut host = Host::new();
    let look = ResourceOp { is_probe: true, expected_rc: 7, ..with("monitor", "10.0.0.1") };
    host.take(at(1), order(1, token(1, 1), look));
    let (look, _) = host.about();
    host.take(at(2), order(2, token(1, 2), with("start", "10.0.0.1")));
    let (start, _) = host.about();
    host.ended(at(3), look, ended(7, ExecStatus::Done));
    host.ended(at(4), start, ended(0, ExecStatus::Done));
    assert_eq!(host.done(5, with("stop", "10.0.0.2")), "10.0.0.1");
}

/// A restart for other parameters was broken off after its demotion: the promotion that follows must not
/// look as if it had brought them into effect.
#[test]
fn what_is_promoted_with_old_parameters_is_recorded_with_them() {
    let of = |operation, ip: &str| {
        let (start, all) = (format!("digest of {ip}").into(), format!("all of {ip}").into());
        ResourceOp { digests: Digests { start, all, ..Digests::default() }, ..with(operation, ip) }
    };
    let mut host = Host::new();
    assert_eq!(host.done(1, of("start", "10.0.0.1")), "10.0.0.1");
    assert_eq!(host.done(2, of("promote", "10.0.0.1")), "10.0.0.1");
    assert_eq!(host.done(3, of("demote", "10.0.0.2")), "10.0.0.1");
    assert_eq!(host.done(4, of("promote", "10.0.0.2")), "10.0.0.1");
    // Whoever forgot its history finds it like this.
    let look = ResourceOp { is_probe: true, expected_rc: 7, ..of("monitor", "10.0.0.2") };
    host.take(at(5), order(5, token(1, 5), look));
    let (run, _) = host.about();
    host.ended(at(5), run, ended(0, ExecStatus::Done));
    let Some(Entry::Result(told)) = host.entries.pop() else { panic!("a result") };
    assert_eq!(told.record.digest.as_deref(), Some("all of 10.0.0.1"));

    host.done(6, of("stop", "10.0.0.2"));
    host.done(7, of("start", "10.0.0.2"));
    assert_eq!(host.done(8, of("promote", "10.0.0.2")), "10.0.0.2");
}

/// In maintenance a file system got another place, and its history was forgotten. Nothing was mounted there:
/// it was mounted on the next host as well.
#[test]
fn a_first_look_finds_what_was_begun_with_other_parameters() {
    let of = |operation, ip: &str| {
        let start = format!("digest of {ip}").into();
        ResourceOp { digests: Digests { start, ..Digests::default() }, ..with(operation, ip) }
    };
    let looks = |host: &mut Host, number| {
        let look = ResourceOp { is_probe: true, expected_rc: 7, ..of("monitor", "10.0.0.2") };
        host.take(at(number), order(number, token(1, number), look));
        host.about()
    };
    let mut host = Host::new();
    host.done(1, of("start", "10.0.0.1"));
    let (run, ip) = looks(&mut host, 2);
    assert_eq!(ip, "10.0.0.1");
    host.ended(at(2), run, ended(0, ExecStatus::Done));
    assert_eq!(host.told(), [0, 0], "it runs");
    assert_eq!(host.done(3, of("demote", "10.0.0.2")), "10.0.0.1", "it is known still");

    // It has ended meanwhile. Perhaps somebody has begun the other one by hand.
    host.told();
    let (run, _) = looks(&mut host, 4);
    host.ended(at(4), run, ended(7, ExecStatus::Done));
    assert_eq!(host.told(), Vec::<i32>::new());
    let (run, ip) = host.about();
    assert_eq!(ip, "10.0.0.2");
    host.ended(at(4), run, ended(0, ExecStatus::Done));
    assert_eq!(host.told(), [0]);
}

/// What a monitor finds that expects a resource in this role.
fn watch(interval: u32, expected_rc: i32) -> ResourceOp {
    ResourceOp { expected_rc, ..op("monitor", interval) }
}

impl Host {
    /// Takes a monitor that comes back and lets it find what it expects.
    fn watched(&mut self, number: u64, op: ResourceOp) {
        let rc = op.expected_rc;
        self.take(at(0), order(number, token(1, number), op));
        let run = self.begun()[0].0;
        self.ended(at(0), run, ended(rc, ExecStatus::Done));
        self.local.close(OrderId { term: Term(1), number });
        self.told();
    }

    /// Intervals of the monitors that are begun at this time.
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
fn no_monitor_runs_or_queues_while_something_is_done_to_its_resource() {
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
fn after_a_change_of_role_only_what_expects_the_new_role_goes_on() {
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
fn a_first_result_that_is_waited_for_comes_at_once_after_the_action_or_is_given_up() {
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

/// Found by a seed: the stop that a minority had asked for died with the daemon, the start before it came
/// to its end in the next one, and the device's monitor was refused thirty times a second.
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

/// What it did without a quorum has numbers beyond those of every DC of the same term.
#[test]
fn a_monitor_that_is_ordered_after_a_lonely_time_goes_on() {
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

/// What looks whether it stays down is no monitor of something that this node has stopped: it was refused and
/// ordered again for ever.
#[test]
fn what_was_stopped_without_a_quorum_is_watched_whether_it_stays_down() {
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

/// Two hundred agents began at the same moment, and every ten seconds again.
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
