//! Tests `ocf:rota:observer` with mocks of systemctl, the container engine and attrd_updater.

use std::fs;
use std::process::Command;

use rota_test_programs::write_program;

use crate::hosts::AgentResult;

/// Runs a monitor while the service manager runs `answer`. Returns the exit code and the published state.
fn monitor(answer: &str, parameters: &[(&str, &str)]) -> (i32, Option<String>) {
    let directory = tempfile::tempdir().unwrap();
    let (path, published) = (directory.path(), directory.path().join("published"));
    let recorder = format!("#!/bin/sh\necho \"$2 $3\" >{}\n", published.display());
    write_program(&path.join("attrd_updater"), &recorder);
    for program in ["systemctl", "podman"] {
        write_program(&path.join(program), &format!("#!/bin/sh\n{answer}\n"));
    }
    let mut agent = Command::new(env!("CARGO_BIN_EXE_rota-agent"));
    agent.args(["observer", "monitor"]).env("PATH", path).env("OCF_RESOURCE_INSTANCE", "web:1");
    agent.envs(parameters.iter().map(|(name, value)| (format!("OCF_RESKEY_{name}"), value)));
    let code = AgentResult::from(agent.output().unwrap()).code;
    let state = fs::read_to_string(published).ok();
    (code, state.map(|it| it.trim().replace("#rota-observed-web --update=", "")))
}

#[test]
fn a_probe_reports_and_publishes_the_state_of_the_service() {
    let (unit, container) = (("unit", "u"), ("container", "c"));
    for (answer, parameters, code, state) in [
        ("echo active", &[unit][..], 0, "running"),
        ("echo deactivating", &[unit], 7, "the unit u is not active"),
        ("echo active", &[unit, ("check", "exit 3")], 7, "its check failed"),
        ("echo running; echo warning >&2", &[container], 0, "running"),
        ("echo no such container; exit 125", &[container], 7, "the container c is not running"),
        ("", &[container, ("engine", "docker")], 7, "docker is not installed"),
    ] {
        assert_eq!(monitor(answer, parameters), (code, Some(state.into())), "{answer}");
    }
    assert_eq!(monitor("exit 1", &[unit]), (0, None), "an unanswered query changes nothing");
    assert_eq!(monitor("", &[]), (6, None));
    assert_eq!(monitor("", &[("unit", "a b")]), (6, None));
}

#[test]
fn a_recurring_monitor_never_fails_because_of_the_service() {
    for answer in ["echo active", "echo failed", "exit 1"] {
        let started = [("unit", "u"), ("CRM_meta_interval", "1000")];
        let stopped = [started[0], started[1], ("CRM_meta_role", "Stopped")];
        assert_eq!((monitor(answer, &started).0, monitor(answer, &stopped).0), (0, 7), "{answer}");
    }
}
