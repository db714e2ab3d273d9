//! The agent trait, and the dispatch from an action name to an exit code.

use std::process::ExitCode;

use rota_instance::OcfCode;

use super::{AgentCall, AgentMetadata, Failure, exit_status};

/// What a monitor finds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ResourceState {
    /// Cleanly stopped.
    Stopped,
    /// Running, and unpromoted if promotable.
    Running,
    /// Running in the promoted role.
    Promoted,
    /// Running with a problem that should be reported, and that a restart would not fix.
    Degraded(String),
    /// Degraded and promoted.
    DegradedPromoted(String),
}

/// A resource agent.
///
/// Every action is idempotent: starting a running service and stopping a stopped one both succeed. A successful stop
/// guarantees that nothing is left that could write or respond.
pub trait Agent: Sync {
    /// The agent's metadata.
    fn meta(&self) -> &'static AgentMetadata;

    /// The service's state. A malfunctioning service is a failure. An absent one is [`ResourceState::Stopped`], even if the
    /// program is not installed, or probes would fail on nodes that never run it.
    fn monitor(&self, call: &AgentCall) -> Result<ResourceState, Failure>;

    /// Starts the service and returns when it responds.
    fn start(&self, call: &AgentCall) -> Result<(), Failure>;

    /// Stops the service and returns when no process is left.
    fn stop(&self, call: &AgentCall) -> Result<(), Failure>;

    /// Checks the constraints that the parameter metadata cannot express. The check may inspect this host.
    fn validate(&self, call: &AgentCall) -> Result<(), Failure> {
        self.validate_parameters(call)
    }

    /// The part of [`Self::validate`] that has the same result on every host: `OCF_CHECK_LEVEL=0`.
    fn validate_parameters(&self, _: &AgentCall) -> Result<(), Failure> {
        Ok(())
    }

    /// Promotes the instance.
    fn promote(&self, _: &AgentCall) -> Result<(), Failure> {
        Err(Failure::unimplemented("promote"))
    }

    /// Demotes the instance.
    fn demote(&self, _: &AgentCall) -> Result<(), Failure> {
        Err(Failure::unimplemented("demote"))
    }

    /// Handles a notification before or after an action on other instances. The cluster ignores the result.
    fn notify(&self, _: &AgentCall) -> Result<(), Failure> {
        Ok(())
    }

    /// Makes the service reload its configuration.
    fn reload(&self, _: &AgentCall) -> Result<(), Failure> {
        Err(Failure::unimplemented("reload"))
    }

    /// Applies changed `reloadable` parameters.
    fn reload_agent(&self, _: &AgentCall) -> Result<(), Failure> {
        Err(Failure::unimplemented("reload-agent"))
    }

    /// Runs a background task that the agent started itself, with the environment of the call that started it. This is
    /// not part of OCF.
    fn background(&self, task: &str, _: &AgentCall) -> Result<(), Failure> {
        Err(Failure::unimplemented(task))
    }
}

/// Runs one action. Output goes to standard output, and a failure goes to standard error as `ocf-exit-reason:`.
pub fn run(agent: &dyn Agent, action: Option<&str>) -> ExitCode {
    let environment = std::env::vars_os();
    let texts = environment
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
    let call = AgentCall::new(agent.meta(), texts);
    let done = match action {
        Some("meta-data") => {
            print!("{}", agent.meta().to_xml());
            Ok(OcfCode::Success)
        }
        Some("usage" | "help") => {
            println!("{}", usage(agent.meta()));
            Ok(OcfCode::Success)
        }
        Some(action) => dispatch_action(agent, action, &call),
        None => Err(Failure::new(OcfCode::Unimplemented, usage(agent.meta()))),
    };
    exit_status(done.unwrap_or_else(|failure| {
        eprintln!("ocf-exit-reason:{failure}");
        failure.code
    }))
}

fn dispatch_action(agent: &dyn Agent, action: &str, call: &AgentCall) -> Result<OcfCode, Failure> {
    // A stop must work even if the parameters have become invalid.
    if !matches!(action, "stop" | "notify") {
        call.validate_params()?;
    }
    let done = |()| OcfCode::Success;
    match action {
        "monitor" | "status" => agent.monitor(call).map(monitor_exit_code),
        "start" => agent.validate(call).and_then(|()| agent.start(call)).map(done),
        "stop" => agent.stop(call).map(done),
        "validate-all" if call.env_var("OCF_CHECK_LEVEL") == Some("0") => {
            agent.validate_parameters(call).map(done)
        }
        "validate-all" => agent.validate(call).map(done),
        "promote" => agent.promote(call).map(done),
        "demote" => agent.demote(call).map(done),
        "notify" => agent.notify(call).map(done),
        "reload" => agent.reload(call).map(done),
        "reload-agent" => agent.reload_agent(call).map(done),
        other => agent.background(other, call).map(done),
    }
}

/// The exit code of a monitor. Also prints the exit reason of a degraded state.
fn monitor_exit_code(state: ResourceState) -> OcfCode {
    let (code, reason) = match state {
        ResourceState::Stopped => return OcfCode::NotRunning,
        ResourceState::Running => return OcfCode::Success,
        ResourceState::Promoted => return OcfCode::Promoted,
        ResourceState::Degraded(reason) => (OcfCode::Degraded, reason),
        ResourceState::DegradedPromoted(reason) => (OcfCode::DegradedPromoted, reason),
    };
    eprintln!("ocf-exit-reason:{reason}");
    code
}

fn usage(meta: &AgentMetadata) -> String {
    let mut actions: Vec<&str> = meta.actions.iter().map(|action| action.name).collect();
    actions.dedup();
    format!("usage: {} {}", meta.name, actions.join("|"))
}
