//! `rota resource update`

use rota_cib::Text;
use rota_cib::options::{META, find as find_option, suggest};
use rota_cib::resource::Primitive;

use super::super::agents::AgentSpec;
use super::super::find::{self, Found};
use super::super::sets::set_values;
use super::super::stonith;
use super::super::words::pairs;
use super::super::work::Work;
use super::create::{is_built_in, primitive_words, validate};
use super::operations;
use super::parameters::check_parameters;
use crate::error::UserError;

/// Meta attributes that apply to a clone and not to its child.
const OF_CLONES: [&str; 9] = [
    "clone-max",
    "clone-node-max",
    "clone-min",
    "globally-unique",
    "interleave",
    "notify",
    "ordered",
    "promoted-max",
    "promoted-node-max",
];

/// `rota resource update ID [NAME=VALUE…] [op ACTION NAME=VALUE…] [meta NAME=VALUE…]`; an empty value
/// removes.
pub(in super::super) fn update(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let Some((id, rest)) = words.split_first().filter(|(_, rest)| !rest.is_empty()) else {
        return Err(UserError::Form);
    };
    let sections = primitive_words(without_agent(work, id, rest)?)?;
    let has_place =
        sections.clone.is_some() || sections.group.is_some() || sections.bundle.is_some();
    if has_place {
        return Err(UserError::refused(
            "'resource update' changes only parameters, operations and meta attributes",
            "see: rota resource clone, rota resource group add; options of a clone: rota resource meta CLONE-ID",
        ));
    }
    let (parameters, meta) = (pairs(&sections.parameters)?, pairs(&sections.meta)?);
    check_meta(work, &meta)?;
    check_known(work, id, &parameters)?;
    stonith::check_own(work, &parameters)?;
    let mut ids = work.ids();
    let mut idle = None;
    match find::need(&mut work.config, id)? {
        Found::Primitive(primitive) => {
            idle = meta.iter().find(|(name, value)| OF_CLONES.contains(name) && !value.is_empty());
            let base = format!("{id}-instance_attributes");
            set_values(&mut primitive.parameters, &base, &parameters, &mut ids);
            set_values(&mut primitive.meta, &format!("{id}-meta_attributes"), &meta, &mut ids);
        }
        // Options of a clone or group are meta attributes.
        found @ (Found::Group(_) | Found::Clone(_) | Found::Bundle(_)) => {
            let all: Vec<(&str, &str)> = parameters.iter().chain(&meta).copied().collect();
            set_values(found.meta(), &format!("{id}-meta_attributes"), &all, &mut ids);
        }
    }
    if let Some((name, _)) = idle {
        work.remark(format!(
            "warning: '{name}' applies only to a clone: rota resource meta CLONE-ID {name}=…"
        ));
    }
    stonith::check_apart(work, id)?;
    for operation in &sections.operations {
        operations::update(work, id, operation)?;
    }
    validate_now(work, id)
}

/// Scripts repeat the agent after the id. pcs ignores it; here it must be the resource's agent.
fn without_agent<'w, 'a>(
    work: &Work<'_>,
    id: &str,
    words: &'w [&'a str],
) -> Result<&'w [&'a str], UserError> {
    let agent =
        work.config.all_primitives().find(|primitive| primitive.id == id).and_then(agent_of);
    let (Some(agent), [first, rest @ ..]) = (agent, words) else { return Ok(words) };
    if first.eq_ignore_ascii_case(&agent.agent) || *first == agent.to_string() {
        return Ok(rest);
    }
    if first.contains(':') && !first.contains('=') {
        return Err(UserError::refused(
            format!("resource '{id}' uses {agent}, and an update cannot change a resource's agent"),
            "delete the resource and create it again",
        ));
    }
    Ok(words)
}

/// Has the agent validate the updated parameters, if it is built in or `--agent-validation` is given.
fn validate_now(work: &mut Work<'_>, id: &str) -> Result<(), UserError> {
    let Found::Primitive(primitive) = find::need(&mut work.config, id)? else { return Ok(()) };
    let Some(spec) = agent_of(primitive) else { return Ok(()) };
    if !work.words.has("--agent-validation") && !is_built_in(&spec) {
        return Ok(());
    }
    let pairs = primitive.parameters.iter().flat_map(|set| &set.pairs);
    let pairs = pairs.filter_map(|pair| Some((pair.name.clone()?, pair.value.clone()?)));
    let pairs: Vec<(Text, Text)> = pairs.collect();
    let pairs: Vec<(&str, &str)> =
        pairs.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    validate(work, &spec, &pairs)
}

/// The agent of a primitive that names one itself.
pub fn agent_of(primitive: &Primitive) -> Option<AgentSpec> {
    Some(AgentSpec {
        class: primitive.class.as_ref()?.as_str().to_owned(),
        provider: primitive.provider.as_ref().map(ToString::to_string),
        agent: primitive.agent.as_ref()?.to_string(),
    })
}

/// Checks parameters against the agent's metadata. Names that the resource already has are accepted.
fn check_known(work: &mut Work<'_>, id: &str, given: &[(&str, &str)]) -> Result<(), UserError> {
    let Found::Primitive(primitive) = find::need(&mut work.config, id)? else {
        return check_meta(work, given);
    };
    let Some(spec) = agent_of(primitive) else { return Ok(()) };
    let known: Vec<String> = primitive
        .parameters
        .iter()
        .flat_map(|set| &set.pairs)
        .filter_map(|pair| pair.name.as_ref().map(ToString::to_string))
        .collect();
    let known: Vec<&str> = known.iter().map(String::as_str).collect();
    match work.context.agents.describe(&spec) {
        Some(info) => {
            // A fence device may not need its plug parameter.
            let is_device = spec.class == "stonith";
            let needed = |name: &str| info.parameters.iter().any(|p| p.required && p.name == name);
            let is_needed = |name: &str| !is_device && needed(name);
            for (name, _) in
                given.iter().filter(|(name, value)| value.is_empty() && is_needed(name))
            {
                work.unless_forced(format!("the agent requires '{name}'"))?;
            }
            check_parameters(work, &spec, &info, given, &known)
        }
        None => Ok(()),
    }
}

/// Validates the names and values of meta attributes.
pub(in super::super) fn check_meta(
    work: &mut Work<'_>,
    given: &[(&str, &str)],
) -> Result<(), UserError> {
    for (name, value) in given {
        match find_option(META, name) {
            _ if value.is_empty() => {}
            Some(known) if known.kind.accepts(value) => {}
            Some(known) => work.unless_forced(format!(
                "'{value}' is not a valid value for '{name}', give {}",
                known.kind.expected()
            ))?,
            // Custom names are allowed; only likely typos are refused.
            None => match suggest(META, name) {
                Some(near) => work.unless_forced(format!(
                    "unknown meta attribute '{name}' (did you mean '{near}'?)"
                ))?,
                None => work.remark(format!("warning: unknown meta attribute '{name}'")),
            },
        }
    }
    Ok(())
}
