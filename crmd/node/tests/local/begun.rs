//! Stops and probes use the definition that a resource was started with.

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
    /// The only run since the last call, and its `ip` parameter.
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
fn a_resource_is_stopped_with_the_parameters_of_its_start() {
    let mut host = Host::new();
    assert_eq!(host.done(1, with("start", "10.0.0.1")), "10.0.0.1");
    assert_eq!(host.done(2, with("monitor", "10.0.0.2")), "10.0.0.2", "a look is a look");
    assert_eq!(host.done(3, with("stop", "10.0.0.2")), "10.0.0.1");
    assert_eq!(host.done(4, with("stop", "10.0.0.2")), "10.0.0.2", "nothing is up any more");

    // Reloaded parameters apply, also after a daemon restart.
    host.done(5, with("start", "10.0.0.3"));
    host.done(6, with("reload-agent", "10.0.0.4"));
    let memory = host.local.memory_if_changed();
    let life = Incarnation { boot: BootId(1), start: StartId(2) };
    host.local = Local::new(NodeName::from("n1"), life, at(7), memory);
    assert_eq!(host.done(8, with("demote", "10.0.0.5")), "10.0.0.4");

    // Once it is found stopped, the old parameters no longer apply.
    let look = ResourceOp { is_probe: true, expected_rc: 7, ..with("monitor", "10.0.0.5") };
    host.take(at(9), order(9, token(1, 9), look));
    let (run, _) = host.about();
    host.ended(at(9), run, ended(7, ExecStatus::Done));
    assert_eq!(host.done(10, with("stop", "10.0.0.6")), "10.0.0.6");
}

#[test]
fn an_orphaned_clone_instance_is_stopped_with_its_original_meta_attributes() {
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
fn a_probed_resource_is_stopped_with_the_parameters_of_the_probe() {
    let mut host = Host::new();
    let look = ResourceOp { is_probe: true, expected_rc: 7, ..with("monitor", "10.0.0.1") };
    assert_eq!(host.done(1, look), "10.0.0.1");
    assert_eq!(host.done(2, with("stop", "10.0.0.2")), "10.0.0.1");
    assert_eq!(host.done(3, with("stop", "10.0.0.2")), "10.0.0.2", "nothing is up any more");
}

/// The old agent's package was removed, and the resource now uses another agent.
#[test]
fn a_probe_falls_back_to_the_new_agent_if_the_old_one_is_missing() {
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

/// Otherwise a cleanup after the agent's package was removed would start the resource on a second host.
#[test]
fn a_probe_of_a_started_resource_fails_if_its_agent_is_missing() {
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

/// The probe is in flight when the start is requested.
#[test]
fn a_negative_probe_keeps_the_parameters_of_a_queued_start() {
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

/// A restart for new parameters was aborted after its demotion. The next promotion must not appear to have applied
/// them.
#[test]
fn a_promotion_with_old_parameters_is_recorded_with_them() {
    let of = |operation, ip: &str| {
        let (start, all) = (format!("digest of {ip}").into(), format!("all of {ip}").into());
        ResourceOp { digests: Digests { start, all, ..Digests::default() }, ..with(operation, ip) }
    };
    let mut host = Host::new();
    assert_eq!(host.done(1, of("start", "10.0.0.1")), "10.0.0.1");
    assert_eq!(host.done(2, of("promote", "10.0.0.1")), "10.0.0.1");
    assert_eq!(host.done(3, of("demote", "10.0.0.2")), "10.0.0.1");
    assert_eq!(host.done(4, of("promote", "10.0.0.2")), "10.0.0.1");
    // A probe after a refresh reports the old parameters too.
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

/// Otherwise a file system whose mount point was changed in maintenance would, after a refresh, be mounted on a second
/// host.
#[test]
fn a_probe_finds_a_resource_that_was_started_with_other_parameters() {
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

    // It has stopped meanwhile, but may have been started by hand with the new parameters.
    host.told();
    let (run, _) = looks(&mut host, 4);
    host.ended(at(4), run, ended(7, ExecStatus::Done));
    assert_eq!(host.told(), Vec::<i32>::new());
    let (run, ip) = host.about();
    assert_eq!(ip, "10.0.0.2");
    host.ended(at(4), run, ended(0, ExecStatus::Done));
    assert_eq!(host.told(), [0]);
}
