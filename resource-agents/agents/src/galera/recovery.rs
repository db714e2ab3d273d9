//! `ocf:rota:galera-recovery`: bootstraps a Galera cluster whose servers another tool owns.
//!
//! The recurring monitor does the work; [`decision`] has the protocol. No action fails because of the database, so the
//! cluster never restarts anything or fences for this resource. Problems show as a degraded state.

mod data;
mod decision;
mod deployment;
mod explanation;
mod instance;
mod management;
mod meta;
mod server;
mod state;
mod unit;

use std::collections::BTreeSet;

use crate::node_attributes::{self, log_and_ignore};
use crate::ocf::{Agent, AgentCall, AgentMetadata, Failure, ResourceState};
use crate::state_file::StateFile;
use decision::Settings;
use deployment::Deployment;
use instance::Instance;
use state::Phase;

/// The `ocf:rota:galera-recovery` resource agent.
pub struct GaleraRecovery;

/// The names of the resource's node attributes.
struct Attributes {
    /// Holds a node's [`state::Report`].
    report: String,
    /// The administrator sets it to `yes` on the node that is to bootstrap.
    force: String,
}

impl Attributes {
    fn of(call: &AgentCall) -> Self {
        let resource = call.resource();
        Self { report: format!("{resource}-state"), force: format!("{resource}-bootstrap") }
    }
}

/// Holds the [`Phase`], and exists while the instance is started.
fn phase_file(call: &AgentCall) -> StateFile {
    StateFile::for_resource(call, "galera-recovery-phase")
}

/// Holds the warning that the cluster's status shows.
fn warning_file(call: &AgentCall) -> StateFile {
    StateFile::for_resource(call, "galera-recovery-warning")
}

fn read_phase(call: &AgentCall) -> Option<Phase> {
    phase_file(call).read().map(|text| text.parse().unwrap_or(Phase::IDLE))
}

fn settings(call: &AgentCall) -> Result<Settings, Failure> {
    let list = call.required_param("nodes")?;
    let names = list.split([',', ' ']).filter(|name| !name.is_empty());
    let nodes = Vec::from_iter(names.map(str::to_owned).collect::<BTreeSet<_>>());
    if nodes.is_empty() {
        return Err(Failure::misconfigured(format!("'nodes' must be NODE,NODE,..., not '{list}'")));
    }
    let grace_secs = call.integer_param("grace")?.unwrap_or_default();
    Ok(Settings { local_node: call.node(), nodes, grace_secs })
}

/// The monitor's result. The cluster records a result only if the exit code changes, so a different warning has to
/// follow one success, or the status would keep naming a node that has long returned.
fn state_with_warning(call: &AgentCall, warning: Option<String>) -> ResourceState {
    let file = warning_file(call);
    match warning.filter(|new| file.read().is_none_or(|shown| shown == *new)) {
        Some(warning) => {
            log_and_ignore(file.write(&warning));
            ResourceState::Degraded(warning)
        }
        None => {
            log_and_ignore(file.remove());
            ResourceState::Running
        }
    }
}

impl Agent for GaleraRecovery {
    fn meta(&self) -> &'static AgentMetadata {
        &meta::META
    }

    fn validate_parameters(&self, call: &AgentCall) -> Result<(), Failure> {
        settings(call)?;
        Deployment::from_call(call).map(drop)
    }

    fn monitor(&self, call: &AgentCall) -> Result<ResourceState, Failure> {
        let Some(phase) = read_phase(call) else { return Ok(ResourceState::Stopped) };
        if call.is_probe() {
            return Ok(ResourceState::Running);
        }
        Ok(state_with_warning(call, Instance::new(call, phase)?.monitor()))
    }

    fn start(&self, call: &AgentCall) -> Result<(), Failure> {
        phase_file(call).write(&read_phase(call).unwrap_or(Phase::IDLE).to_string())
    }

    /// Never fails, because there is nothing that fencing would have to stop.
    fn stop(&self, call: &AgentCall) -> Result<(), Failure> {
        log_and_ignore(node_attributes::delete_before_stop(call, &Attributes::of(call).report));
        if let Some(phase) = read_phase(call) {
            log_and_ignore(Instance::new(call, phase).and_then(|mut it| it.return_unit()));
        }
        log_and_ignore(warning_file(call).remove());
        log_and_ignore(phase_file(call).remove());
        Ok(())
    }

    /// Does nothing, because each monitor reads the parameters.
    fn reload_agent(&self, _: &AgentCall) -> Result<(), Failure> {
        Ok(())
    }
}
