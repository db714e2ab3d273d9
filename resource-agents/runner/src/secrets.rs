//! Gives an agent its secrets, and removes them from its output before that reaches the journal, a log or the Raft log.

use nix::unistd::Pid;
use rota_cib::secret::{SecretReference, Secrets};
use rota_types::Text;

use crate::child::ProcessResult;
use crate::request::{Action, Request};
use crate::secret_store::{SecretError, SecretStore};

/// The meta attribute that lists the parameters that were references, for a daemon that adopts the agent.
const RESOLVED_META: &str = "secret_parameters";

/// Replaces the references among a request's parameters, and returns all its secrets. Blocks.
///
/// # Errors
/// If a secret is missing for an action that would use it to activate the service. Other actions run with the reference
/// as the value: only the agent can tell whether the service is running, and a stop that we refused would cause fencing.
pub fn resolve_secrets(request: &mut Request) -> Result<Secrets, SecretError> {
    let mut secrets = Secrets::from_iter(request.params.iter().chain(&request.meta));
    let references = request.params.iter().filter(|(_, it)| SecretReference::parse(it).is_some());
    let names: Vec<&str> = references.map(|(name, _)| name.as_str()).collect();
    if names.is_empty() {
        return Ok(secrets);
    }
    request.meta.insert(Text::from(RESOLVED_META), names.join(" ").into());
    let Request { resource, action, params, .. } = request;
    if let Err(error) = SecretStore::default().resolve(resource, params.iter_mut(), &mut secrets) {
        use Action::{Demote, MetaData, Monitor, Notify, Status, Stop};
        if !matches!(action, Monitor | Status | Stop | Demote | Notify | MetaData) {
            return Err(error);
        }
        tracing::warn!("{action} of {resource} runs without a secret: {error}");
    }
    Ok(secrets)
}

/// Reads an adopted agent's secrets from its process environment, because the journal stores no parameters.
pub(crate) fn secrets_of_process(pid: Pid) -> Secrets {
    let environment = std::fs::read(format!("/proc/{pid}/environ")).unwrap_or_default();
    let environment = String::from_utf8_lossy(&environment);
    let variables = || environment.split('\0').filter_map(|entry| entry.split_once('='));
    let parameter = |name: &str| {
        variables()
            .find(|(it, _)| it.strip_prefix("OCF_RESKEY_") == Some(name))
            .map(|(_, value)| value)
    };
    let resolved = parameter(&format!("CRM_meta_{RESOLVED_META}")).unwrap_or_default();
    let mut secrets =
        Secrets::from_iter(variables().filter(|(name, _)| !name.ends_with(RESOLVED_META)));
    for secret in resolved.split(' ').filter_map(parameter) {
        secrets.add(secret);
        secrets.add_recipient(secret);
    }
    secrets
}

pub(crate) fn redact_output(secrets: &Secrets, result: ProcessResult) -> ProcessResult {
    let (stdout, stderr) = (secrets.redact(&result.stdout), secrets.redact(&result.stderr));
    ProcessResult { stdout, stderr, ..result }
}
