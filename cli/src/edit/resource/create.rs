//! `rota resource create`, and what `rota stonith create` shares with it.

use rota_cib::Text;
use rota_cib::fresh::Ids;
use rota_cib::resource::{AgentClass, Clone_, CloneChild, Group, Operations, Primitive, Resource};
use rota_cib::validate::corosync;
use rota_fencing_devices::BuiltIn;

use super::super::agents::{self, AgentInfo, AgentSpec};
use super::super::work::Work;
use super::super::{sets, words};
use super::operations;
use super::parameters::{check_parameters, check_required};
use super::update::check_meta;
use crate::error::UserError;

/// What follows the agent's name, by section.
#[derive(Default)]
pub(in super::super) struct Sections<'a> {
    /// Parameters of the agent.
    pub(in super::super) parameters: Vec<&'a str>,
    /// Operations, each with its options.
    pub(in super::super) operations: Vec<operations::Given<'a>>,
    /// Meta attributes.
    pub(in super::super) meta: Vec<&'a str>,
    /// Words after `clone` or `promotable`, and whether it was the latter.
    pub(in super::super) clone: Option<(bool, Vec<&'a str>)>,
    /// Words after `group`.
    pub(in super::super) group: Option<Vec<&'a str>>,
    /// Words after `bundle`.
    pub(in super::super) bundle: Option<Vec<&'a str>>,
}

/// Sorts words into sections.
pub(in super::super) fn primitive_words<'a>(words: &[&'a str]) -> Result<Sections<'a>, UserError> {
    let mut sections = Sections::default();
    let mut section = "";
    for word in words {
        match *word {
            "op" | "meta" | "group" | "bundle" if !(*word == "meta" && is_clone(section)) => {
                section = word;
                match *word {
                    "group" => sections.group = Some(Vec::new()),
                    "bundle" => sections.bundle = Some(Vec::new()),
                    _ => {}
                }
                continue;
            }
            // `clone meta …` gives the clone's options.
            "meta" => continue,
            "clone" | "promotable" => {
                section = word;
                sections.clone = Some((*word == "promotable", Vec::new()));
                continue;
            }
            "master" => {
                return Err(UserError::refused("'master' is deprecated", "write 'promotable'"));
            }
            _ => {}
        }
        match section {
            "op" => operations::collect(&mut sections.operations, word)?,
            "meta" => sections.meta.push(word),
            "group" => sections.group.iter_mut().for_each(|list| list.push(word)),
            "bundle" => sections.bundle.iter_mut().for_each(|list| list.push(word)),
            "clone" | "promotable" => {
                sections.clone.iter_mut().for_each(|(_, list)| list.push(word));
            }
            _ => sections.parameters.push(word),
        }
    }
    Ok(sections)
}

fn is_clone(section: &str) -> bool {
    matches!(section, "clone" | "promotable")
}

/// `rota resource create …`
pub(super) fn create(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let [id, agent, rest @ ..] = given else { return Err(UserError::Form) };
    let sections = primitive_words(rest)?;
    let agent = agents::parse(agent, work.context.agents)?;
    if agent.class == "stonith" {
        return Err(UserError::refused(
            format!("'{agent}' is a fence agent"),
            format!("write: rota stonith create {id} {}", agent.agent),
        ));
    }
    let mut ids = work.ids();
    let mut primitive = build(work, id, &agent, &sections, &mut ids)?;
    let homes = [
        sections.clone.is_some(),
        group_words(work, &sections).is_some(),
        sections.bundle.is_some(),
    ];
    if homes.into_iter().filter(|home| *home).count() > 1 {
        return Err(UserError::refused(
            "the clone, group and bundle options are mutually exclusive",
            "choose one of them; a group can be cloned as a whole",
        ));
    }
    let disabled = work.has("--disabled");
    if let Some((promotable, clone_words)) = &sections.clone {
        let clone =
            wrap(work, CloneChild::Primitive(primitive), *promotable, clone_words, &mut ids)?;
        let mut resource = Resource::Clone(clone);
        if disabled {
            stop(&mut resource, &mut ids);
        }
        work.config.resources.push(resource);
        return Ok(());
    }
    if disabled {
        let base = format!("{id}-meta_attributes");
        sets::set_values(&mut primitive.meta, &base, &[("target-role", "Stopped")], &mut ids);
    }
    if let Some(group_words) = group_words(work, &sections) {
        return into_group(work, primitive, &group_words, &mut ids);
    }
    if let Some(bundle_words) = &sections.bundle {
        return into_bundle(work, primitive, bundle_words);
    }
    work.config.resources.push(primitive.into());
    Ok(())
}

fn stop(resource: &mut Resource, ids: &mut Ids) {
    let base = format!("{}-meta_attributes", resource.id());
    sets::set_values(resource.meta_mut(), &base, &[("target-role", "Stopped")], ids);
}

/// The group and position, from either `group …` or `--group`.
fn group_words<'a>(work: &Work<'a>, sections: &Sections<'a>) -> Option<Vec<&'a str>> {
    if let Some(words) = &sections.group {
        return Some(words.clone());
    }
    let mut words = vec![work.words.value("--group")?];
    for place in ["before", "after"] {
        if let Some(other) = work.words.value(&format!("--{place}")) {
            words.extend([place, other]);
        }
    }
    Some(words)
}

/// A primitive as asked for, with default operations.
pub(in super::super) fn build(
    work: &mut Work<'_>,
    id: &str,
    agent: &AgentSpec,
    sections: &Sections<'_>,
    ids: &mut Ids,
) -> Result<Primitive, UserError> {
    check_new_id(id, ids)?;
    let info = described(work, agent)?;
    let parameters = words::pairs(&sections.parameters)?;
    if let Some(info) = &info {
        check_parameters(work, agent, info, &parameters, &[])?;
        check_required(work, agent, info, &parameters)?;
    }
    if agent.class == "stonith" {
        super::super::stonith::check_own(work, &parameters)?;
    }
    let says_state = parameters.iter().any(|(name, _)| *name == "pcmk_status_action");
    if info.as_ref().is_some_and(|info| info.is_blind) && !says_state {
        work.unless_forced(format!(
            "agent '{agent}' has no 'status' action, so it cannot confirm that a host is off"
        ))?;
    }
    let clone = sections.clone.as_ref().map(|(_, words)| words.as_slice());
    if let Some(warning) = info.as_ref().and_then(|info| info.doubled_at_boot(agent, clone)) {
        work.remark(warning);
    }
    if work.has("--agent-validation") || is_built_in(agent) {
        validate(work, agent, &parameters)?;
    }
    let mut meta = words::pairs(&sections.meta)?;
    check_meta(work, &meta)?;
    // The scheduler reads this from the configuration, not from agent metadata.
    if info.as_ref().is_some_and(|info| info.unfences) && !meta.iter().any(|m| m.0 == "provides") {
        meta.push(("provides", "unfencing"));
    }
    let claimed = ids.fresh(id);
    let no_defaults = work.has("--no-default-ops");
    let ops = operations::complete(work, agent, info.as_ref(), &sections.operations, no_defaults)?;
    let parameters = sets::new_set(&format!("{id}-instance_attributes"), &parameters, ids);
    let meta = sets::new_set(&format!("{id}-meta_attributes"), &meta, ids);
    let ops = ops.iter().map(|op| operations::element(id, op, ids)).collect();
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
fn described(work: &mut Work<'_>, agent: &AgentSpec) -> Result<Option<AgentInfo>, UserError> {
    if let Some(what) = corosync::needed_by(agent.provider.as_deref(), &agent.agent) {
        work.unless_forced(format!("agent '{agent}' needs {what}"))?;
    }
    let info = work.context.agents.describe(agent);
    if info.is_none() {
        let package = match (agent.class.as_str(), agent.provider.as_deref()) {
            ("ocf", Some("heartbeat")) => " (package resource-agents, on each host)",
            _ => "",
        };
        let others = work.context.agents.all(&agent.class);
        let others = others.iter().filter(|one| one.provider == agent.provider && *one != agent);
        let near = rota_cib::near::nearest(&agent.agent, others.map(|one| one.agent.as_str()));
        let near = near.map(|near| format!(" (did you mean '{near}'?)")).unwrap_or_default();
        work.unless_forced(format!(
            "agent '{agent}' is not installed here{package}, or prints no metadata{near}"
        ))?;
    }
    Ok(info)
}

/// Asks the agent itself (`validate-all`) whether it could work with these parameters here.
pub(super) fn validate(
    work: &mut Work<'_>,
    agent: &AgentSpec,
    parameters: &[(&str, &str)],
) -> Result<(), UserError> {
    match work.context.agents.objection(agent, parameters) {
        None => Ok(()),
        Some(objection) => {
            work.unless_forced(format!("agent '{agent}' rejects the parameters: {objection}"))
        }
    }
}

/// Whether an agent is built in, so that its validation is cheap and holds on every host.
pub(super) fn is_built_in(agent: &AgentSpec) -> bool {
    let is_own = agent.provider.as_deref() == Some("rota");
    agent.class == "stonith" && BuiltIn::named(&agent.agent).is_some()
        || is_own && matches!(agent.agent.as_str(), "vip" | "galera")
}

/// A new id must be legal and free.
pub(in super::super) fn check_new_id(id: &str, ids: &Ids) -> Result<(), UserError> {
    if !rota_cib::validate::ids::is_legal(id) {
        return Err(UserError::refused(
            format!("'{id}' is not a valid id"),
            "begin with a letter or '_', followed by letters, digits, '-', '_' and '.'",
        ));
    }
    if ids.has(id) { Err(UserError::Taken(id.to_owned())) } else { Ok(()) }
}

/// Wraps `child` in a clone. `given` is an optional id followed by options.
pub(super) fn wrap(
    work: &mut Work<'_>,
    child: CloneChild,
    promotable: bool,
    given: &[&str],
    ids: &mut Ids,
) -> Result<Clone_, UserError> {
    let child_id = match &child {
        CloneChild::Primitive(p) => p.id.clone(),
        CloneChild::Group(g) => g.id.clone(),
    };
    let (id, options) = match given.split_first() {
        Some((id, options)) if !id.contains('=') => {
            check_new_id(id, ids)?;
            (ids.fresh(id), options)
        }
        _ => (ids.fresh(&format!("{child_id}-clone")), given),
    };
    let options: Vec<&str> = options.iter().copied().filter(|word| *word != "meta").collect();
    let mut meta = words::pairs(&options)?;
    check_meta(work, &meta)?;
    if promotable && !meta.iter().any(|(name, _)| *name == "promotable") {
        meta.push(("promotable", "true"));
    }
    let meta = sets::new_set(&format!("{id}-meta_attributes"), &meta, ids);
    let (parameters, description) = (Vec::new(), None);
    Ok(Clone_ { id, written_as_master: false, description, parameters, meta, child })
}

fn into_group(
    work: &mut Work<'_>,
    primitive: Primitive,
    given: &[&str],
    ids: &mut Ids,
) -> Result<(), UserError> {
    let Some((group_id, place)) = given.split_first() else { return Err(UserError::Form) };
    if !super::group::exists(&work.config, group_id) {
        check_new_id(group_id, ids)?;
        let group = Group { id: ids.fresh(group_id), ..Group::default() };
        work.config.resources.push(Resource::Group(group));
    }
    super::group::insert(&mut work.config, group_id, vec![primitive], place)
}

fn into_bundle(work: &mut Work<'_>, primitive: Primitive, given: &[&str]) -> Result<(), UserError> {
    let [bundle_id] = given else { return Err(UserError::Form) };
    let bundles = work.config.resources.iter_mut().filter_map(|resource| match resource {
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
