//! What is taken down and looked for is what was begun, whatever its definition says now.

use rota_ids::{BootId, Incarnation, NodeName, StartId};
use rota_node::entry::Entry;
use rota_node::local::Local;
use rota_node::{Effect, ExecStatus, RunId};
use rota_transition::{Digests, ResourceOp};

use super::host::{Host, at, ended, op, order, token};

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
