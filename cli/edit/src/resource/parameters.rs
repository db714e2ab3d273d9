//! Checks a resource's parameters against its agent's metadata.

use rota_cib::options::{FENCE_DEVICE, find as find_option};
use rota_cib::suggest::closest_match;

use crate::agents::{AgentInfo, AgentSpec};
use crate::error::UserError;
use crate::session::EditSession;

/// Refuses parameters that the agent does not declare. `known` lists additional names to accept.
pub(super) fn check_parameters(
    session: &mut EditSession<'_>,
    agent: &AgentSpec,
    info: &AgentInfo,
    parameters: &[(&str, &str)],
    known: &[&str],
) -> Result<(), UserError> {
    for (name, value) in parameters {
        let is_fencing = agent.class == "stonith";
        let is_known = info.parameters.iter().any(|p| p.name == *name)
            || known.contains(name)
            // The OCF shell library reads `trace_ra` and `trace_file` for every agent.
            || (agent.class == "ocf" && matches!(*name, "trace_ra" | "trace_file"))
            || (is_fencing && find_option(FENCE_DEVICE, name).is_some());
        if is_known {
            check_value(session, info, (name, value))?;
            continue;
        }
        let names = info.parameters.iter().map(|p| p.name.as_str());
        let common = FENCE_DEVICE.iter().filter(|_| is_fencing).map(|known| known.name);
        let suggestion = match closest_match(name, names.chain(common)) {
            Some(suggestion) => format!(" (did you mean '{suggestion}'?)"),
            None => String::new(),
        };
        session
            .fail_unless_forced(format!("agent '{agent}' has no option '{name}'{suggestion}"))?;
    }
    Ok(())
}

/// Checks a value's type. The message omits the value, which may be secret.
fn check_value(
    session: &mut EditSession<'_>,
    info: &AgentInfo,
    (name, value): (&str, &str),
) -> Result<(), UserError> {
    let parameter = info.parameters.iter().find(|parameter| parameter.name == name);
    let kind = parameter.and_then(|parameter| parameter.kind.as_ref());
    match kind.filter(|_| !value.is_empty()).and_then(|kind| kind.validation_error(value)) {
        Some(problem) => session.fail_unless_forced(format!("{name} {problem}")),
        None => Ok(()),
    }
}

/// Refuses a resource that lacks a required parameter.
pub(super) fn check_required(
    session: &mut EditSession<'_>,
    agent: &AgentSpec,
    info: &AgentInfo,
    parameters: &[(&str, &str)],
) -> Result<(), UserError> {
    let has =
        |name: &str| parameters.iter().any(|(known, value)| *known == name && !value.is_empty());
    // The fencer supplies the target, from pcmk_host_map or the node's name.
    let host_argument =
        parameters.iter().find(|(name, _)| *name == "pcmk_host_argument").map(|(_, name)| *name);
    let is_target = |name: &str| {
        agent.class == "stonith" && (matches!(name, "port" | "plug") || host_argument == Some(name))
    };
    let mut missing: Vec<&str> = Vec::new();
    let required = info.parameters.iter().filter(|p| p.required && !is_target(&p.name));
    for parameter in required.filter(|p| !has(&p.name)) {
        // A required parameter is satisfied by either its deprecated name or its replacement.
        let same_as = parameter.same_as.as_deref();
        let others = info.parameters.iter().filter(|p| p.same_as.as_ref() == Some(&parameter.name));
        if !same_as.is_some_and(has) && !others.into_iter().any(|p| has(&p.name)) {
            // Report a missing parameter only under its current name, not its alias.
            if same_as.is_none() {
                missing.push(&parameter.name);
            }
        }
    }
    if missing.is_empty() {
        return Ok(());
    }
    let missing = missing.join("', '");
    session.fail_unless_forced(format!("agent '{agent}' needs the option '{missing}'"))
}
