//! `rota resource create`, including the code shared with `rota stonith create`.

use rota_cib::Text;
use rota_cib::id_generator::IdGenerator;
use rota_cib::resource::{AgentClass, Clone_, CloneChild, Group, Operations, Primitive, Resource};
use rota_cib::validate::corosync;
use rota_cib::value::parse_bool;
use rota_fencing_devices::BuiltIn;

use super::super::agents::{self, AgentInfo, AgentSpec};
use super::super::goal::Goal;
use super::super::session::EditSession;
use super::super::{name_value, nvsets};
use super::operations;
use super::parameters::{check_parameters, check_required};
use super::update::check_meta;
use crate::error::UserError;

/// The `resource create` arguments after the agent name, grouped by section keyword.
#[derive(Default)]
pub(in super::super) struct CreateArgs<'a> {
    /// Parameters of the agent.
    pub(in super::super) parameters: Vec<&'a str>,
    /// Operations, each with its options.
    pub(in super::super) operations: Vec<operations::OperationArgs<'a>>,
    /// Meta attributes.
    pub(in super::super) meta: Vec<&'a str>,
    /// Whether the keyword was `promotable` rather than `clone`, and the arguments after it.
    pub(in super::super) clone_args: Option<(bool, Vec<&'a str>)>,
    /// The arguments after the `group` keyword.
    pub(in super::super) group_args: Option<Vec<&'a str>>,
    /// The arguments after the `bundle` keyword.
    pub(in super::super) bundle_args: Option<Vec<&'a str>>,
}

/// Splits `resource create` arguments into sections at keywords such as `op`, `meta` and `clone`.
pub(in super::super) fn parse_create_args<'a>(
    args: &[&'a str],
) -> Result<CreateArgs<'a>, UserError> {
    let mut sections = CreateArgs::default();
    let mut section = "";
    for word in args {
        match *word {
            "op" | "meta" | "group" | "bundle"
                if !(*word == "meta" && is_clone_keyword(section)) =>
            {
                section = word;
                match *word {
                    "group" => sections.group_args = Some(Vec::new()),
                    "bundle" => sections.bundle_args = Some(Vec::new()),
                    _ => {}
                }
                continue;
            }
            // `clone meta …` gives the clone's options.
            "meta" => continue,
            "clone" | "promotable" if sections.clone_args.is_some() => {
                return Err(UserError::refused(
                    "'clone' or 'promotable' is given twice",
                    "give only one of them",
                ));
            }
            "clone" | "promotable" => {
                section = word;
                sections.clone_args = Some((*word == "promotable", Vec::new()));
                continue;
            }
            "master" => {
                return Err(UserError::refused("'master' is deprecated", "write 'promotable'"));
            }
            _ => {}
        }
        match section {
            "op" => operations::push_operation_arg(&mut sections.operations, word)?,
            "meta" => sections.meta.push(word),
            "group" => sections.group_args.iter_mut().for_each(|list| list.push(word)),
            "bundle" => sections.bundle_args.iter_mut().for_each(|list| list.push(word)),
            "clone" | "promotable" => {
                sections.clone_args.iter_mut().for_each(|(_, list)| list.push(word));
            }
            _ => sections.parameters.push(word),
        }
    }
    Ok(sections)
}

fn is_clone_keyword(section: &str) -> bool {
    matches!(section, "clone" | "promotable")
}

/// `rota resource create …`
pub(super) fn create_resource(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    session.goal = args.first().map_or(Goal::Settled, Goal::configured);
    let [id, agent, rest @ ..] = args else { return Err(UserError::Form) };
    let sections = parse_create_args(rest)?;
    let agent = agents::parse_agent_spec(agent, session.context.agents)?;
    if agent.class == "stonith" {
        return Err(UserError::refused(
            format!("'{agent}' is a fence agent"),
            format!("write: rota stonith create {id} {}", agent.agent),
        ));
    }
    let mut ids = session.id_allocator();
    let mut primitive = build_primitive(session, id, &agent, &sections, &mut ids)?;
    let parents = [
        sections.clone_args.is_some(),
        group_args(session, &sections).is_some(),
        sections.bundle_args.is_some(),
    ];
    if parents.into_iter().filter(|parent| *parent).count() > 1 {
        return Err(UserError::refused(
            "the clone, group and bundle options are mutually exclusive",
            "choose one of them; a group can be cloned as a whole",
        ));
    }
    let disabled = session.has_option("--disabled");
    if let Some((promotable, clone_args)) = &sections.clone_args {
        let clone = wrap_in_clone(
            session,
            CloneChild::Primitive(primitive),
            *promotable,
            clone_args,
            &mut ids,
        )?;
        let mut resource = Resource::Clone(clone);
        if disabled {
            set_target_stopped(&mut resource, &mut ids);
        }
        session.config.resources.push(resource);
        return Ok(());
    }
    if disabled {
        let base = format!("{id}-meta_attributes");
        nvsets::set_values(&mut primitive.meta, &base, &[("target-role", "Stopped")], &mut ids);
    }
    if let Some(placement) = group_args(session, &sections) {
        return add_to_group(session, primitive, &placement, &mut ids);
    }
    if let Some(bundle_args) = &sections.bundle_args {
        return add_to_bundle(session, primitive, bundle_args);
    }
    session.config.resources.push(primitive.into());
    Ok(())
}

fn set_target_stopped(resource: &mut Resource, ids: &mut IdGenerator) {
    let base = format!("{}-meta_attributes", resource.id());
    nvsets::set_values(resource.meta_mut(), &base, &[("target-role", "Stopped")], ids);
}

/// The group and position, from either `group …` or `--group`.
fn group_args<'a>(session: &EditSession<'a>, sections: &CreateArgs<'a>) -> Option<Vec<&'a str>> {
    if let Some(words) = &sections.group_args {
        return Some(words.clone());
    }
    let mut words = vec![session.args.value("--group")?];
    for position in ["before", "after"] {
        if let Some(other) = session.args.value(&format!("--{position}")) {
            words.extend([position, other]);
        }
    }
    Some(words)
}

/// Builds and validates a primitive from the command line, adding the agent's default operations.
pub(in super::super) fn build_primitive(
    session: &mut EditSession<'_>,
    id: &str,
    agent: &AgentSpec,
    sections: &CreateArgs<'_>,
    ids: &mut IdGenerator,
) -> Result<Primitive, UserError> {
    check_new_id(id, ids)?;
    let info = require_agent_metadata(session, agent)?;
    let parameters = name_value::parse_pairs(&sections.parameters)?;
    if let Some(info) = &info {
        check_parameters(session, agent, info, &parameters, &[])?;
        check_required(session, agent, info, &parameters)?;
    }
    if agent.class == "stonith" {
        super::super::stonith::check_fencer_parameters(session, &parameters)?;
    }
    let has_status_action = parameters.iter().any(|(name, _)| *name == "pcmk_status_action");
    if info.as_ref().is_some_and(|info| info.is_blind) && !has_status_action {
        session.fail_unless_forced(format!(
            "agent '{agent}' has no 'status' action, so it cannot confirm that a host is off"
        ))?;
    }
    let clone = sections.clone_args.as_ref().map(|(_, words)| words.as_slice());
    if let Some(warning) = info.as_ref().and_then(|info| info.boot_conflict_warning(agent, clone)) {
        session.add_message(warning);
    }
    if session.has_option("--agent-validation") || is_built_in(agent) {
        validate_with_agent(session, agent, &parameters)?;
    }
    let mut meta = name_value::parse_pairs(&sections.meta)?;
    check_meta(session, &meta)?;
    // Set `provides=unfencing`, which the scheduler reads from the configuration and not from agent metadata.
    if info.as_ref().is_some_and(|info| info.unfences) && !meta.iter().any(|m| m.0 == "provides") {
        meta.push(("provides", "unfencing"));
    }
    let claimed = ids.generate(id);
    let no_defaults = session.has_option("--no-default-ops");
    let ops = operations::merge_with_defaults(
        session,
        agent,
        info.as_ref(),
        &sections.operations,
        no_defaults,
    )?;
    let parameters = nvsets::new_set(&format!("{id}-instance_attributes"), &parameters, ids);
    let meta = nvsets::new_set(&format!("{id}-meta_attributes"), &meta, ids);
    let ops =
        ops.iter().map(|op| operations::build_operation(id, op, ids)).collect::<Result<_, _>>()?;
    Ok(Primitive {
        id: claimed,
        class: Some(AgentClass::parse(&agent.class)),
        provider: agent.provider.as_deref().map(Text::from),
        agent: Some(agent.agent.as_str().into()),
        template: None,
        description: None,
        parameters,
        meta,
        utilization: Vec::new(),
        operations: Operations { ops, ..Operations::default() },
    })
}

/// An agent's metadata. A missing or unsupported agent needs `--force`.
fn require_agent_metadata(
    session: &mut EditSession<'_>,
    agent: &AgentSpec,
) -> Result<Option<AgentInfo>, UserError> {
    if let Some(requirement) = corosync::dependency_warning(agent.provider.as_deref(), &agent.agent)
    {
        session.fail_unless_forced(format!("agent '{agent}' needs {requirement}"))?;
    }
    let info = session.context.agents.describe(agent);
    if info.is_none() {
        let others = session.context.agents.all(&agent.class);
        let others = others.iter().filter(|one| one.provider == agent.provider && *one != agent);
        // Other packages also install agents for this provider, so name resource-agents only if it is missing.
        let has_resource_agents = others.clone().any(|one| one.agent == "IPaddr2");
        let package = match (agent.provider.as_deref(), agent.agent.as_str()) {
            (Some("heartbeat"), "pgsqlms") => " (package resource-agents-paf, on each host)",
            (Some("heartbeat"), _) if !has_resource_agents => {
                " (package resource-agents, on each host)"
            }
            _ => "",
        };
        let suggestion =
            rota_cib::suggest::closest_match(&agent.agent, others.map(|one| one.agent.as_str()));
        let suggestion = suggestion
            .map(|suggestion| format!(" (did you mean '{suggestion}'?)"))
            .unwrap_or_default();
        session.fail_unless_forced(format!(
            "agent '{agent}' is not installed here{package}, or prints no metadata{suggestion}"
        ))?;
    }
    Ok(info)
}

/// Asks the agent itself (`validate-all`) whether it could work with these parameters here.
pub(super) fn validate_with_agent(
    session: &mut EditSession<'_>,
    agent: &AgentSpec,
    parameters: &[(&str, &str)],
) -> Result<(), UserError> {
    match session.context.agents.objection(agent, parameters) {
        None => Ok(()),
        Some(error) => {
            session.fail_unless_forced(format!("agent '{agent}' rejects the parameters: {error}"))
        }
    }
}

/// Whether an agent is built in, so that its validation is cheap and holds on every host.
pub(super) fn is_built_in(agent: &AgentSpec) -> bool {
    let is_rota_agent = agent.provider.as_deref() == Some("rota");
    agent.class == "stonith" && BuiltIn::from_name(&agent.agent).is_some()
        || is_rota_agent && matches!(agent.agent.as_str(), "vip" | "galera" | "observer")
}

/// Checks that a new id is syntactically valid and not yet in use.
pub(in super::super) fn check_new_id(id: &str, ids: &IdGenerator) -> Result<(), UserError> {
    if !rota_cib::validate::ids::is_legal(id) {
        return Err(UserError::refused(
            format!("'{id}' is not a valid id"),
            "begin with a letter or '_', followed by letters, digits, '-', '_' and '.'",
        ));
    }
    if ids.is_used(id) { Err(UserError::Taken(id.to_owned())) } else { Ok(()) }
}

/// Wraps `child` in a clone. `args` is an optional id followed by options.
pub(super) fn wrap_in_clone(
    session: &mut EditSession<'_>,
    child: CloneChild,
    promotable: bool,
    args: &[&str],
    ids: &mut IdGenerator,
) -> Result<Clone_, UserError> {
    let child_id = match &child {
        CloneChild::Primitive(p) => p.id.clone(),
        CloneChild::Group(g) => g.id.clone(),
    };
    let (id, options) = match args.split_first() {
        Some((id, options)) if !id.contains('=') => {
            check_new_id(id, ids)?;
            (ids.generate(id), options)
        }
        _ => (ids.generate(&format!("{child_id}-clone")), args),
    };
    let options: Vec<&str> = options.iter().copied().filter(|word| *word != "meta").collect();
    let mut meta = name_value::parse_pairs(&options)?;
    check_meta(session, &meta)?;
    if promotable {
        let given = name_value::take_option(&mut meta, "promotable").unwrap_or("true");
        if parse_bool(given) != Some(true) {
            return Err(UserError::refused(
                format!("'promotable' contradicts promotable={given}"),
                "for a clone without promotion, write 'clone'",
            ));
        }
        meta.push(("promotable", given));
    }
    let meta = nvsets::new_set(&format!("{id}-meta_attributes"), &meta, ids);
    let (parameters, description) = (Vec::new(), None);
    Ok(Clone_ { id, written_as_master: false, description, parameters, meta, child })
}

fn add_to_group(
    session: &mut EditSession<'_>,
    primitive: Primitive,
    args: &[&str],
    ids: &mut IdGenerator,
) -> Result<(), UserError> {
    let Some((group_id, position)) = args.split_first() else { return Err(UserError::Form) };
    if !super::group::group_exists(&session.config, group_id) {
        check_new_id(group_id, ids)?;
        let group = Group { id: ids.generate(group_id), ..Group::default() };
        session.config.resources.push(Resource::Group(group));
    }
    super::group::insert_members(&mut session.config, group_id, vec![primitive], position)
}

fn add_to_bundle(
    session: &mut EditSession<'_>,
    primitive: Primitive,
    args: &[&str],
) -> Result<(), UserError> {
    let [bundle_id] = args else { return Err(UserError::Form) };
    let bundles = session.config.resources.iter_mut().filter_map(|resource| match resource {
        Resource::Bundle(bundle) => Some(bundle),
        Resource::Primitive(_) | Resource::Group(_) | Resource::Clone(_) => None,
    });
    let mut known = Vec::new();
    for bundle in bundles {
        if bundle.id != *bundle_id {
            known.push(bundle.id.to_string());
            continue;
        }
        if let Some(inside) = &bundle.primitive {
            return Err(UserError::refused(
                format!("bundle '{bundle_id}' has a resource already: '{}'", inside.id),
                "delete that resource first, or use another bundle",
            ));
        }
        bundle.primitive = Some(primitive);
        return Ok(());
    }
    Err(UserError::not_found("bundle", bundle_id, known.iter().map(String::as_str)))
}
