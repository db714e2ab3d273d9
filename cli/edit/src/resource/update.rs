//! `rota resource update`

use rota_cib::Text;
use rota_cib::options::{META, find as find_option, suggest};

use super::super::agents::agent_spec;
use super::super::find::{self, ResourceMut};
use super::super::goal::Goal;
use super::super::name_value::parse_pairs;
use super::super::nvsets::{first_value, set_values};
use super::super::session::EditSession;
use super::super::stonith;
use super::create::{is_built_in, parse_create_args, validate_with_agent};
use super::operations;
use super::parameters::check_parameters;
use crate::error::UserError;

/// Meta attributes that apply to a clone and not to its child.
const CLONE_ONLY_META: [&str; 9] = [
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

/// Runs `rota resource update ID [NAME=VALUE…] [op ACTION NAME=VALUE…] [meta NAME=VALUE…]`. An empty value removes the
/// option.
pub(in super::super) fn update_resource(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    session.goal = args.first().map_or(Goal::Settled, Goal::configured);
    let Some((id, rest)) = args.split_first().filter(|(_, rest)| !rest.is_empty()) else {
        return Err(UserError::Form);
    };
    let sections = parse_create_args(strip_agent_arg(session, id, rest)?)?;
    let has_parent_args = sections.clone_args.is_some()
        || sections.group_args.is_some()
        || sections.bundle_args.is_some();
    if has_parent_args {
        return Err(UserError::refused(
            "'resource update' changes only parameters, operations and meta attributes",
            "see: rota resource clone, rota resource group add; options of a clone: rota resource meta CLONE-ID",
        ));
    }
    let (parameters, meta) = (parse_pairs(&sections.parameters)?, parse_pairs(&sections.meta)?);
    check_meta(session, &meta)?;
    check_guest_name(session, id, &meta)?;
    check_updated_parameters(session, id, &parameters)?;
    stonith::check_fencer_parameters(session, &parameters)?;
    let mut ids = session.id_allocator();
    let mut ineffective = None;
    match find::require_mut(&mut session.config, id)? {
        ResourceMut::Primitive(primitive) => {
            ineffective = meta
                .iter()
                .find(|(name, value)| CLONE_ONLY_META.contains(name) && !value.is_empty());
            let base = format!("{id}-instance_attributes");
            set_values(&mut primitive.parameters, &base, &parameters, &mut ids);
            set_values(&mut primitive.meta, &format!("{id}-meta_attributes"), &meta, &mut ids);
        }
        // Options of a clone or group are meta attributes.
        found @ (ResourceMut::Group(_) | ResourceMut::Clone(_) | ResourceMut::Bundle(_)) => {
            let all: Vec<(&str, &str)> = parameters.iter().chain(&meta).copied().collect();
            set_values(found.meta_mut(), &format!("{id}-meta_attributes"), &all, &mut ids);
        }
    }
    if let Some((name, _)) = ineffective {
        session.add_message(format!(
            "warning: '{name}' applies only to a clone: rota resource meta CLONE-ID {name}=…"
        ));
    }
    stonith::check_single_target(session, id)?;
    for operation in &sections.operations {
        operations::update_operation(session, id, operation)?;
    }
    validate_updated(session, id)
}

/// Strips an agent name after the resource id, which scripts often pass. pcs ignores it; Rota requires it to match.
fn strip_agent_arg<'w, 'a>(
    session: &EditSession<'_>,
    id: &str,
    args: &'w [&'a str],
) -> Result<&'w [&'a str], UserError> {
    let agent =
        session.config.all_primitives().find(|primitive| primitive.id == id).and_then(agent_spec);
    let (Some(agent), [first, rest @ ..]) = (agent, args) else { return Ok(args) };
    if first.eq_ignore_ascii_case(&agent.agent) || *first == agent.to_string() {
        return Ok(rest);
    }
    if first.contains(':') && !first.contains('=') {
        return Err(UserError::refused(
            format!("resource '{id}' uses {agent}, and an update cannot change a resource's agent"),
            "delete the resource and create it again",
        ));
    }
    Ok(args)
}

/// Validates the updated parameters with the agent, if the agent is built in or `--agent-validation` is given.
fn validate_updated(session: &mut EditSession<'_>, id: &str) -> Result<(), UserError> {
    let ResourceMut::Primitive(primitive) = find::require_mut(&mut session.config, id)? else {
        return Ok(());
    };
    let Some(spec) = agent_spec(primitive) else { return Ok(()) };
    if !session.args.has_option("--agent-validation") && !is_built_in(&spec) {
        return Ok(());
    }
    let pairs = primitive.parameters.iter().flat_map(|set| &set.pairs);
    let pairs = pairs.filter_map(|pair| Some((pair.name.clone()?, pair.value.clone()?)));
    let pairs: Vec<(Text, Text)> = pairs.collect();
    let pairs: Vec<(&str, &str)> =
        pairs.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    validate_with_agent(session, &spec, &pairs)
}

/// Checks parameters against the agent's metadata. Names that the resource already has are accepted.
fn check_updated_parameters(
    session: &mut EditSession<'_>,
    id: &str,
    values: &[(&str, &str)],
) -> Result<(), UserError> {
    let ResourceMut::Primitive(primitive) = find::require_mut(&mut session.config, id)? else {
        return check_meta(session, values);
    };
    let Some(spec) = agent_spec(primitive) else { return Ok(()) };
    let known: Vec<String> = primitive
        .parameters
        .iter()
        .flat_map(|set| &set.pairs)
        .filter_map(|pair| pair.name.as_ref().map(ToString::to_string))
        .collect();
    let known: Vec<&str> = known.iter().map(String::as_str).collect();
    match session.context.agents.describe(&spec) {
        Some(info) => {
            // Skip the required-parameter check for fence devices, which may not need their plug parameter.
            let is_device = spec.class == "stonith";
            let needed = |name: &str| info.parameters.iter().any(|p| p.required && p.name == name);
            let is_needed = |name: &str| !is_device && needed(name);
            for (name, _) in
                values.iter().filter(|(name, value)| value.is_empty() && is_needed(name))
            {
                session.fail_unless_forced(format!("the agent requires '{name}'"))?;
            }
            check_parameters(session, &spec, &info, values, &known)
        }
        None => Ok(()),
    }
}

/// Validates the names and values of meta attributes.
pub(in super::super) fn check_meta(
    session: &mut EditSession<'_>,
    values: &[(&str, &str)],
) -> Result<(), UserError> {
    for (name, value) in values {
        match find_option(META, name) {
            _ if value.is_empty() => {}
            Some(known) if known.is_obsolete_spelling(name) => session.add_message(format!(
                "warning: the meta attribute '{name}' has no effect (did you mean '{}'?)",
                known.name
            )),
            Some(known) if known.kind.accepts(value) => {}
            Some(known) => session.fail_unless_forced(format!(
                "'{value}' is not a valid value for '{name}', give {}",
                known.kind.expected()
            ))?,
            // Custom names are allowed. Likely typos are refused, except in scripts that were written for pcs.
            None => match suggest(META, name) {
                Some(suggestion) if session.args.is_pcs() && !session.is_replayed => session
                    .add_message(format!(
                        "warning: unknown meta attribute '{name}' (did you mean '{suggestion}'?)"
                    )),
                Some(suggestion) => session.fail_unless_forced(format!(
                    "unknown meta attribute '{name}' (did you mean '{suggestion}'?)"
                ))?,
                None => session.add_message(format!("warning: unknown meta attribute '{name}'")),
            },
        }
    }
    Ok(())
}

/// Guards a guest node's name. Changing it removes the node, and revokes its certificate.
pub(super) fn check_guest_name(
    session: &mut EditSession<'_>,
    id: &str,
    meta: &[(&str, &str)],
) -> Result<(), UserError> {
    let Some((_, new)) = meta.iter().find(|(name, _)| *name == "remote-node") else {
        return Ok(());
    };
    let old =
        first_value(find::require_mut(&mut session.config, id)?.meta_mut(), "remote-node").cloned();
    match old.filter(|old| old != new) {
        Some(old) => session.fail_unless_forced(format!(
            "this removes the guest node {old}, as 'rota cluster node remove-guest {old}' does"
        )),
        None => Ok(()),
    }
}
