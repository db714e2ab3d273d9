//! Commands that add and remove remote and guest nodes.

use rota_cib::id_generator::IdGenerator;
use rota_cib::resource::{Primitive, Resource};
use rota_cib::validate::unsupported::is_remote;
use rota_cib::value::parse_bool;

use super::agents::{AgentInfo, AgentSpec, Parameter};
use super::command::CibCommand;
use super::find::{self, ResourceMut};
use super::node::node_names;
use super::session::EditSession;
use super::{name_value, nvsets, resource};
use crate::error::UserError;

pub(super) const CIB_COMMANDS: &[CibCommand] = &[
    CibCommand::edit(
        "cluster node add-remote",
        "NAME [ADDRESS] [NAME=VALUE…] [op ACTION NAME=VALUE…]… [meta NAME=VALUE…] [--no-default-ops]",
        "Add a remote node, and print its join token\n\n'rota resource describe ocf:pacemaker:remote' lists the options.",
        add_remote,
    )
    .with_implied_flags(&["--skip-offline"]),
    CibCommand::edit(
        "cluster node remove-remote|delete-remote",
        "NODE [--no-stop] [--future]",
        "Move the resources off a remote node, remove it and revoke its certificate",
        remove_remote,
    )
    .with_implied_flags(&["--skip-offline"]),
    CibCommand::edit(
        "cluster node add-guest",
        "NAME RESOURCE [NAME=VALUE…]",
        "Make a virtual machine resource a guest node, and print its join token\n\n\
         The options are remote-addr, remote-port, remote-connect-timeout and remote-trusted.",
        add_guest,
    )
    .with_implied_flags(&["--skip-offline"]),
    CibCommand::edit(
        "cluster node remove-guest|delete-guest",
        "NODE",
        "Remove a guest node; its virtual machine stays a resource",
        remove_guest,
    )
    .with_implied_flags(&["--skip-offline"]),
];

/// The meta attribute that a new node gets as `false`. Its default is `true`, for existing and imported nodes.
pub(super) const TRUSTED: &str = "remote-trusted";

const GUEST_OPTIONS: [&str; 4] = ["remote-addr", "remote-port", "remote-connect-timeout", TRUSTED];

/// The description of `ocf:pacemaker:remote`, which is built into the cluster.
pub fn remote_agent_metadata() -> AgentInfo {
    let parameter = |(name, default, meaning): (&str, &str, &str)| Parameter {
        name: name.to_owned(),
        default: (!default.is_empty()).then(|| default.to_owned()),
        meaning: meaning.to_owned(),
        ..Parameter::default()
    };
    let parameters = [
        (
            "server",
            "",
            "The node's management IP address. Otherwise the address that it connects from is checked.",
        ),
        ("addr", "", "Another name for server."),
        ("port", "3121", "The UDP port on which the node answers network checks."),
        (
            "reconnect_interval",
            "0",
            "How long the node is kept out after it was lost and recovered.",
        ),
        ("networks", "", "Further networks to check, as NAME:IP,NAME:IP."),
        (
            "fence_when_lost",
            "all",
            "The network losses that mean fencing: all, any, or a list such as storage,management+tenant.",
        ),
    ];
    AgentInfo {
        summary: "a remote node".to_owned(),
        description: "A host that runs rota-remoted. Location constraints on this resource select its gateway.".to_owned(),
        parameters: parameters.map(parameter).into(),
        ..AgentInfo::default()
    }
}

fn check_new_node(session: &EditSession<'_>, name: &str) -> Result<(), UserError> {
    // Allow reusing a remote node entry that only holds attributes and has no status.
    let is_entry = |known: &String| {
        let mut states = session.context.cib.status.nodes.iter();
        let mut entries = session.config.nodes.iter().filter(|it| it.uname == known);
        entries.any(|it| it.kind == Some(rota_cib::node::NodeKind::Remote))
            && states.all(|it| it.uname != known)
    };
    match node_names(session)
        .iter()
        .find(|known| known.eq_ignore_ascii_case(name) && !is_entry(known))
    {
        Some(known) => Err(UserError::refused(
            format!("there is already a node named {known}"),
            format!(
                "choose another name; if {known} is a remote node that needs a new join token: rota cluster token --remote {known}"
            ),
        )),
        None => Ok(()),
    }
}

fn add_remote(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let [name, rest @ ..] = args else { return Err(UserError::Form) };
    let (server, rest) = match rest {
        [address, rest @ ..] if !address.contains('=') && !["op", "meta"].contains(address) => {
            name_value::require_values("ADDRESS", &[address])?;
            (Some(format!("server={address}")), rest)
        }
        _ => (None, rest),
    };
    let mut sections = resource::parse_create_args(rest)?;
    if sections.clone_args.is_some()
        || sections.group_args.is_some()
        || sections.bundle_args.is_some()
    {
        return Err(UserError::Form);
    }
    check_new_node(session, name)?;
    sections.parameters.extend(server.as_deref());
    let agent = AgentSpec {
        class: "ocf".into(),
        provider: Some("pacemaker".into()),
        agent: "remote".into(),
    };
    let mut ids = session.id_allocator();
    let mut primitive = resource::build_primitive(session, name, &agent, &sections, &mut ids)?;
    withhold_secrets(&mut primitive, &mut ids);
    session.config.resources.push(primitive.into());
    session.outcome.new_node = Some((*name).into());
    Ok(())
}

/// Sets [`TRUSTED`] on the resource that defines a new node, unless the user has.
fn withhold_secrets(primitive: &mut Primitive, ids: &mut IdGenerator) {
    if nvsets::first_value(&primitive.meta, TRUSTED).is_none() {
        let base = format!("{}-meta_attributes", primitive.id);
        nvsets::set_values(&mut primitive.meta, &base, &[(TRUSTED, "false")], ids);
    }
}

fn remove_remote(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let [name] = args else { return Err(UserError::Form) };
    let connections = || {
        session.config.resources.iter().flat_map(Resource::primitives).filter(|it| is_remote(it))
    };
    let by_address = || {
        connections().find(|it| {
            nvsets::first_value(&it.parameters, "server").is_some_and(|server| server == name)
        })
    };
    let found = connections().find(|it| it.id == *name).or_else(by_address).map(|it| it.id.clone());
    let id = found.ok_or_else(|| match node_names(session).iter().any(|known| known == name) {
        true => UserError::refused(
            format!("{name} is not a configured remote node"),
            "remove a member with 'rota cluster node remove', and a guest with 'remove-guest'",
        ),
        false => UserError::not_found("remote node", name, connections().map(|it| it.id.as_str())),
    })?;
    let entry = session.config.nodes.iter().find(|it| it.uname == id);
    let maintenance = entry.and_then(|it| nvsets::first_value(&it.attributes, "maintenance"));
    if maintenance.and_then(|it| parse_bool(it)) == Some(true) {
        session.fail_unless_forced(format!(
            "{id} is in maintenance, so its resources would keep running, and it would be fenced \
             when the maintenance ends"
        ))?;
    }
    resource::delete_resources(session, &[&id])
}

fn add_guest(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let [name, id, options @ ..] = args else { return Err(UserError::Form) };
    let mut pairs = name_value::parse_pairs(options)?;
    let unknown: Vec<_> =
        pairs.iter().copied().filter(|(name, _)| !GUEST_OPTIONS.contains(name)).collect();
    name_value::reject_unknown_options(&unknown, &GUEST_OPTIONS)?;
    resource::check_meta(session, &pairs)?;
    check_new_node(session, name)?;
    let mut ids = session.id_allocator();
    resource::check_new_id(name, &ids)?;
    let ResourceMut::Primitive(parent) = find::require_mut(&mut session.config, id)? else {
        return Err(UserError::refused(
            format!("'{id}' is not a primitive resource"),
            "name the resource of the virtual machine",
        ));
    };
    if let Some(guest) = nvsets::first_value(&parent.meta, "remote-node") {
        return Err(UserError::refused(
            format!("resource '{id}' already provides the guest node {guest}"),
            "remove that node first",
        ));
    }
    pairs.push(("remote-node", name));
    nvsets::set_values(&mut parent.meta, &format!("{id}-meta_attributes"), &pairs, &mut ids);
    withhold_secrets(parent, &mut ids);
    session.outcome.new_node = Some((*name).into());
    Ok(())
}

fn remove_guest(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let [name] = args else { return Err(UserError::Form) };
    let mut known = Vec::new();
    for parent in session.config.resources.iter_mut().flat_map(Resource::primitives_mut) {
        let Some(guest) = nvsets::first_value(&parent.meta, "remote-node").cloned() else {
            continue;
        };
        if [Some(&guest), Some(&parent.id), nvsets::first_value(&parent.meta, "remote-addr")]
            .into_iter()
            .flatten()
            .any(|it| it == name)
        {
            for option in GUEST_OPTIONS.into_iter().chain(["remote-node", "remote-allow-migrate"]) {
                nvsets::remove_value(&mut parent.meta, option);
            }
            return Ok(());
        }
        known.push(guest);
    }
    Err(UserError::not_found("guest node", name, known.iter().map(|it| it.as_str())))
}
