//! `ocf:rota:observer`: publishes the state of a service that another tool owns; see [`observer`].
//!
//! No action fails because of the service. A failure would be counted, and could ban the node after the service is back.

mod meta;

use std::process::Command;
use std::time::Duration;

use rota_instance::observer;

use crate::node_attributes::log_and_ignore;
use crate::ocf::{Agent, AgentCall, AgentMetadata, Failure, OcfCode, ResourceState};
use crate::process::{last_line, run_checked};
use crate::program::run;

/// The `ocf:rota:observer` resource agent.
pub struct Observer;

enum ServiceState {
    Running,
    /// Holds the reason. It contains no output of a program, because each new value causes a transition.
    NotRunning(String),
    /// The service manager did not answer, so the last published state stands.
    Unknown(Failure),
}

impl Agent for Observer {
    fn meta(&self) -> &'static AgentMetadata {
        &meta::META
    }

    fn validate_parameters(&self, call: &AgentCall) -> Result<(), Failure> {
        if ["unit", "container", "check"].iter().all(|name| call.param(name).is_none()) {
            return Err(Failure::misconfigured("set 'unit', 'container' or 'check'"));
        }
        let is_name = |text: &str| !text.contains([' ', ',', '*', '?', '[']);
        match ["unit", "container"].iter().find(|name| !call.param(name).is_none_or(is_name)) {
            Some(name) => Err(Failure::misconfigured(format!("'{name}' must name one {name}"))),
            None => Ok(()),
        }
    }

    fn monitor(&self, call: &AgentCall) -> Result<ResourceState, Failure> {
        self.validate_parameters(call)?;
        let is_running = publish(call);
        // Only a probe reports the service's state, and so adopts it. Later, the scheduler starts and stops the observer.
        let is_started = match call.is_probe() {
            true => is_running,
            false => call.meta_attribute("role") != Some("Stopped"),
        };
        Ok(if is_started { ResourceState::Running } else { ResourceState::Stopped })
    }

    fn start(&self, call: &AgentCall) -> Result<(), Failure> {
        publish(call);
        Ok(())
    }

    fn stop(&self, _: &AgentCall) -> Result<(), Failure> {
        Ok(())
    }

    fn reload_agent(&self, call: &AgentCall) -> Result<(), Failure> {
        self.start(call)
    }
}

/// Publishes the service's state, and returns whether it may be running.
fn publish(call: &AgentCall) -> bool {
    let (value, is_running) = match service_state(call) {
        ServiceState::Running => (observer::RUNNING.to_owned(), true),
        ServiceState::NotRunning(reason) => (reason, false),
        ServiceState::Unknown(failure) => {
            log_and_ignore(Err(failure));
            return true;
        }
    };
    let mut tool = Command::new("attrd_updater");
    tool.args(["-n", &observer::attribute(call.resource()), &format!("--update={value}")]);
    log_and_ignore(run_checked(&mut tool, call.time_left()).map(drop));
    is_running
}

fn service_state(call: &AgentCall) -> ServiceState {
    let timeout = || call.time_left() / 2;
    let unit = || Some(unit_state(call.param("unit")?, timeout()));
    let container =
        || Some(container_state(call.param("engine")?, call.param("container")?, timeout()));
    let check = || Some(check_state(call.param("check")?, timeout()));
    let tests: [&dyn Fn() -> Option<ServiceState>; 3] = [&unit, &container, &check];
    let mut states = tests.into_iter().filter_map(|test| test());
    states.find(|it| !matches!(it, ServiceState::Running)).unwrap_or(ServiceState::Running)
}

fn unit_state(unit: &str, timeout: Duration) -> ServiceState {
    let mut query = Command::new("systemctl");
    query.args(["show", "--property=ActiveState", "--value", "--", unit]);
    match run(&mut query, timeout) {
        Ok(result) if result.status.success() => match last_line(&result.output) {
            "active" | "reloading" | "refreshing" => ServiceState::Running,
            _ => ServiceState::NotRunning(format!("the unit {unit} is not active")),
        },
        Ok(result) => {
            ServiceState::Unknown(Failure::generic(format!("systemctl: {}", result.output)))
        }
        Err(failure) => unanswered("systemctl", failure),
    }
}

fn container_state(engine: &str, container: &str, timeout: Duration) -> ServiceState {
    let mut query = Command::new(engine);
    query.args(["container", "inspect", "--format={{.State.Status}}", "--", container]);
    match run(&mut query, timeout) {
        // The engine may add warnings.
        Ok(result) if result.output.lines().any(|line| line == "running") => ServiceState::Running,
        Ok(_) => ServiceState::NotRunning(format!("the container {container} is not running")),
        Err(failure) => unanswered(engine, failure),
    }
}

fn unanswered(program: &str, failure: Failure) -> ServiceState {
    match failure.code {
        OcfCode::NotInstalled => ServiceState::NotRunning(format!("{program} is not installed")),
        _ => ServiceState::Unknown(failure),
    }
}

fn check_state(check: &str, timeout: Duration) -> ServiceState {
    match run(Command::new("/bin/sh").args(["-c", check]), timeout) {
        Ok(result) if result.status.success() => ServiceState::Running,
        Ok(_) => ServiceState::NotRunning("its check failed".to_owned()),
        Err(_) => ServiceState::NotRunning("its check timed out".to_owned()),
    }
}
