//! Stops and probes use the definition that a resource was started with.

use rota_ids::{BootId, Incarnation, NodeName, StartId};
use rota_node::entry::Entry;
use rota_node::local::Local;
use rota_node::{ExecStatus, Output, RunId};
use rota_transition::{Digests, ResourceOp};

use super::fixture::{
    ExecutorFixture, action_request, agent_outcome, at_millis, resource_op, token,
};

fn op_with_ip(operation: &str, ip: &str) -> ResourceOp {
    ResourceOp { params: vec![("ip".into(), ip.into())], ..resource_op(operation, 0) }
}

impl ExecutorFixture {
    /// The only run since the last call, and its `ip` parameter.
    fn take_run_with_ip(&mut self) -> (RunId, String) {
        let started: Vec<_> = std::mem::take(&mut self.effects)
            .into_iter()
            .filter_map(|effect| match effect {
                Output::RunAgent { run, op } => Some((run, op.params[0].1.to_string())),
                _ => None,
            })
            .collect();
        let [one] = &started[..] else { panic!("not one run: {started:?}") };
        one.clone()
    }

    fn complete_operation(&mut self, number: u64, op: ResourceOp) -> String {
        self.submit_request(at_millis(number), action_request(number, token(1, number), op));
        let (run, ip) = self.take_run_with_ip();
        self.finish_run(at_millis(number), run, agent_outcome(0, ExecStatus::Done));
        ip
    }
}

#[test]
fn a_resource_is_stopped_with_the_parameters_of_its_start() {
    let mut host = ExecutorFixture::new();
    assert_eq!(host.complete_operation(1, op_with_ip("start", "10.0.0.1")), "10.0.0.1");
    assert_eq!(
        host.complete_operation(2, op_with_ip("monitor", "10.0.0.2")),
        "10.0.0.2",
        "a look is a look"
    );
    assert_eq!(host.complete_operation(3, op_with_ip("stop", "10.0.0.2")), "10.0.0.1");
    assert_eq!(
        host.complete_operation(4, op_with_ip("stop", "10.0.0.2")),
        "10.0.0.2",
        "nothing is up any more"
    );

    // Reloaded parameters apply, also after a daemon restart.
    host.complete_operation(5, op_with_ip("start", "10.0.0.3"));
    host.complete_operation(6, op_with_ip("reload-agent", "10.0.0.4"));
    let memory = host.executor.memory_if_changed();
    let incarnation = Incarnation { boot: BootId(1), start: StartId(2) };
    host.executor = Local::new(NodeName::from("n1"), incarnation, at_millis(7), memory);
    assert_eq!(host.complete_operation(8, op_with_ip("demote", "10.0.0.5")), "10.0.0.4");

    // Once it is found stopped, the old parameters no longer apply.
    let probe = ResourceOp { is_probe: true, expected_rc: 7, ..op_with_ip("monitor", "10.0.0.5") };
    host.submit_request(at_millis(9), action_request(9, token(1, 9), probe));
    let (run, _) = host.take_run_with_ip();
    host.finish_run(at_millis(9), run, agent_outcome(7, ExecStatus::Done));
    assert_eq!(host.complete_operation(10, op_with_ip("stop", "10.0.0.6")), "10.0.0.6");
}

#[test]
fn an_orphaned_clone_instance_is_stopped_with_its_original_meta_attributes() {
    let pair = |name: &str, value: &str| (format!("CRM_meta_{name}").into(), value.into());
    let meta = vec![pair("clone", "2"), pair("globally_unique", "true")];
    let mut host = ExecutorFixture::new();
    host.complete_operation(1, ResourceOp { meta: meta.clone(), ..op_with_ip("start", "a") });
    host.submit_request(at_millis(1), action_request(2, token(1, 1), op_with_ip("stop", "a")));
    let run = host.effects.iter().find_map(|effect| match effect {
        Output::RunAgent { op, .. } => Some(&op.meta),
        _ => None,
    });
    assert_eq!(run, Some(&meta));
}

#[test]
fn a_probed_resource_is_stopped_with_the_parameters_of_the_probe() {
    let mut host = ExecutorFixture::new();
    let probe = ResourceOp { is_probe: true, expected_rc: 7, ..op_with_ip("monitor", "10.0.0.1") };
    assert_eq!(host.complete_operation(1, probe), "10.0.0.1");
    assert_eq!(host.complete_operation(2, op_with_ip("stop", "10.0.0.2")), "10.0.0.1");
    assert_eq!(
        host.complete_operation(3, op_with_ip("stop", "10.0.0.2")),
        "10.0.0.2",
        "nothing is up any more"
    );
}

/// The old agent's package was removed, and the resource now uses another agent.
#[test]
fn a_probe_falls_back_to_the_new_agent_if_the_old_one_is_missing() {
    let mut host = ExecutorFixture::new();
    host.complete_operation(1, op_with_ip("start", "10.0.0.1"));
    let probe = ResourceOp {
        agent: "Other".into(),
        is_probe: true,
        expected_rc: 7,
        ..op_with_ip("monitor", "10.0.0.1")
    };
    host.take_reported_codes();
    host.submit_request(at_millis(2), action_request(2, token(1, 2), probe));
    let (run, _) = host.take_run_with_ip();
    host.finish_run(at_millis(2), run, agent_outcome(5, ExecStatus::NotInstalled));
    assert_eq!(host.take_reported_codes(), Vec::<i32>::new());
    let asked = host.effects.iter().find_map(|effect| match effect {
        Output::RunAgent { op, .. } => Some(op.agent.as_str()),
        _ => None,
    });
    assert_eq!(asked, Some("Other"));
}

/// Otherwise a cleanup after the agent's package was removed would start the resource on a second host.
#[test]
fn a_probe_of_a_started_resource_fails_if_its_agent_is_missing() {
    for ip in ["10.0.0.1", "10.0.0.2"] {
        let mut host = ExecutorFixture::new();
        host.complete_operation(1, op_with_ip("start", "10.0.0.1"));
        host.take_reported_codes();
        let probe = ResourceOp { is_probe: true, expected_rc: 7, ..op_with_ip("monitor", ip) };
        host.submit_request(at_millis(2), action_request(2, token(1, 2), probe));
        let (run, _) = host.take_run_with_ip();
        host.finish_run(at_millis(2), run, agent_outcome(5, ExecStatus::NotInstalled));
        assert_eq!(host.take_reported_codes(), [1], "it may run");
        assert_eq!(
            host.complete_operation(3, op_with_ip("stop", "10.0.0.2")),
            "10.0.0.1",
            "it is known still"
        );
    }
}

/// The probe is in flight when the start is requested.
#[test]
fn a_negative_probe_keeps_the_parameters_of_a_queued_start() {
    let mut host = ExecutorFixture::new();
    let probe = ResourceOp { is_probe: true, expected_rc: 7, ..op_with_ip("monitor", "10.0.0.1") };
    host.submit_request(at_millis(1), action_request(1, token(1, 1), probe));
    let (probe, _) = host.take_run_with_ip();
    host.submit_request(
        at_millis(2),
        action_request(2, token(1, 2), op_with_ip("start", "10.0.0.1")),
    );
    let (start, _) = host.take_run_with_ip();
    host.finish_run(at_millis(3), probe, agent_outcome(7, ExecStatus::Done));
    host.finish_run(at_millis(4), start, agent_outcome(0, ExecStatus::Done));
    assert_eq!(host.complete_operation(5, op_with_ip("stop", "10.0.0.2")), "10.0.0.1");
}

/// A restart for new parameters was aborted after its demotion. The next promotion must not appear to have applied
/// them.
#[test]
fn promotions_and_probe_results_keep_the_old_parameters_until_a_restart() {
    let make_op = |operation, ip: &str| {
        let (start, all) = (format!("digest of {ip}").into(), format!("all of {ip}").into());
        ResourceOp {
            digests: Digests { start, all, ..Digests::default() },
            ..op_with_ip(operation, ip)
        }
    };
    let mut host = ExecutorFixture::new();
    assert_eq!(host.complete_operation(1, make_op("start", "10.0.0.1")), "10.0.0.1");
    assert_eq!(host.complete_operation(2, make_op("promote", "10.0.0.1")), "10.0.0.1");
    assert_eq!(host.complete_operation(3, make_op("demote", "10.0.0.2")), "10.0.0.1");
    assert_eq!(host.complete_operation(4, make_op("promote", "10.0.0.2")), "10.0.0.1");
    // A probe after a refresh reports the old parameters too.
    let probe = ResourceOp { is_probe: true, expected_rc: 7, ..make_op("monitor", "10.0.0.2") };
    host.submit_request(at_millis(5), action_request(5, token(1, 5), probe));
    let (run, _) = host.take_run_with_ip();
    host.finish_run(at_millis(5), run, agent_outcome(0, ExecStatus::Done));
    let Some(Entry::Result(told)) = host.entries.pop() else { panic!("a result") };
    assert_eq!(told.record.digest.as_deref(), Some("all of 10.0.0.1"));

    host.complete_operation(6, make_op("stop", "10.0.0.2"));
    host.complete_operation(7, make_op("start", "10.0.0.2"));
    assert_eq!(host.complete_operation(8, make_op("promote", "10.0.0.2")), "10.0.0.2");
}

/// Otherwise a file system whose mount point was changed in maintenance would, after a refresh, be mounted on a second
/// host.
#[test]
fn a_probe_finds_a_resource_that_was_started_with_other_parameters() {
    let make_op = |operation, ip: &str| {
        let start = format!("digest of {ip}").into();
        ResourceOp { digests: Digests { start, ..Digests::default() }, ..op_with_ip(operation, ip) }
    };
    let probes = |host: &mut ExecutorFixture, number| {
        let probe = ResourceOp { is_probe: true, expected_rc: 7, ..make_op("monitor", "10.0.0.2") };
        host.submit_request(at_millis(number), action_request(number, token(1, number), probe));
        host.take_run_with_ip()
    };
    let mut host = ExecutorFixture::new();
    host.complete_operation(1, make_op("start", "10.0.0.1"));
    let (run, ip) = probes(&mut host, 2);
    assert_eq!(ip, "10.0.0.1");
    host.finish_run(at_millis(2), run, agent_outcome(0, ExecStatus::Done));
    assert_eq!(host.take_reported_codes(), [0, 0], "it runs");
    assert_eq!(
        host.complete_operation(3, make_op("demote", "10.0.0.2")),
        "10.0.0.1",
        "it is known still"
    );

    // It has stopped meanwhile, but may have been started by hand with the new parameters.
    host.take_reported_codes();
    let (run, _) = probes(&mut host, 4);
    host.finish_run(at_millis(4), run, agent_outcome(7, ExecStatus::Done));
    assert_eq!(host.take_reported_codes(), Vec::<i32>::new());
    let (run, ip) = host.take_run_with_ip();
    assert_eq!(ip, "10.0.0.2");
    host.finish_run(at_millis(4), run, agent_outcome(0, ExecStatus::Done));
    assert_eq!(host.take_reported_codes(), [0]);
}
