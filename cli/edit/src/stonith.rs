//! `rota stonith …`: configures fence devices and levels. Fencing and its history are in `commands::stonith`.

pub(super) mod coverage;
mod fencer_parameters;
mod level;
mod single_host_check;

pub(super) use fencer_parameters::check_fencer_parameters;
pub(super) use level::{format_target, show_fencing_levels as show_levels, write_levels as levels};
pub(super) use single_host_check::check_single_target;

use super::agent_catalog;
use super::agents::AgentSpec;
use super::command::{CibCommand, CibScope};
use super::goal::Goal;
use super::nvsets::set_values;
use super::resource::{self, CleanupScope, CreateArgs, build_primitive, parse_create_args};
use super::session::EditSession;
use super::{find, resource_status, show};
use crate::error::UserError;

/// The `rota stonith` commands.
pub(super) const CIB_COMMANDS: &[CibCommand] = &[
    CibCommand::query(
        "stonith [status]",
        "[ID | TAG] [node=NODE] [--hide-inactive]",
        "Show the status of fence devices",
        resource_status::show_fence_device_status,
    )
    .with_cib_scope(CibScope::Histories),
    CibCommand::query(
        "stonith list",
        "[FILTER] [--nodesc]",
        "List the installed fence agents",
        agent_catalog::list_fence_agents,
    )
    .with_cib_scope(CibScope::NoCluster),
    CibCommand::query(
        "stonith describe",
        "AGENT [--full] [--output-format FORMAT]",
        "Describe a fence agent and its parameters (text or json)",
        agent_catalog::describe_fence_agent,
    )
    .with_cib_scope(CibScope::NoCluster),
    CibCommand::edit(
        "stonith create",
        "ID AGENT [NAME=VALUE…] [op ACTION NAME=VALUE…]… [meta NAME=VALUE…] [--disabled] \
         [--no-default-ops] [--agent-validation]",
        "Create a fence device\n\n'rota stonith describe AGENT' lists the parameters. \
         password=- prompts for the password, and password_file=PATH reads it from a file.",
        create_device,
    ),
    CibCommand::edit(
        "stonith update",
        "ID [NAME=VALUE…] [op ACTION NAME=VALUE…]… [meta NAME=VALUE…] [--agent-validation]",
        "Change a fence device; an empty value removes an option\n\npassword=- and \
         password_file=PATH work as in 'stonith create'.",
        |session, args| {
            check_devices(session, args.get(..1).unwrap_or_default())?;
            resource::update_resource(session, args)
        },
    ),
    CibCommand::edit(
        "stonith delete|remove",
        "ID… [--no-stop] [--future]",
        "Delete fence devices and all references to them",
        |session, ids| {
            check_devices(session, ids)?;
            resource::delete_resources(session, ids)?;
            coverage::warn_of_unfenced_peer(session);
            Ok(())
        },
    ),
    CibCommand::edit(
        "stonith enable",
        "ID…",
        "Allow the cluster to use fence devices",
        |session, ids| {
            check_devices(session, ids)?;
            resource::enable(session, ids)
        },
    ),
    CibCommand::edit(
        "stonith disable",
        "ID…",
        "Keep the cluster from using fence devices",
        |session, ids| {
            check_devices(session, ids)?;
            resource::disable(session, ids)?;
            coverage::warn_of_unfenced_peer(session);
            Ok(())
        },
    ),
    CibCommand::edit(
        "stonith meta",
        "ID NAME=VALUE…",
        "Set a fence device's meta attributes",
        |session, args| {
            check_devices(session, args.get(..1).unwrap_or_default())?;
            resource::set_meta_attributes(session, args)
        },
    ),
    CibCommand::edit(
        "stonith op add",
        "ID ACTION [NAME=VALUE…]",
        "Add an operation, such as a monitor",
        |session, args| {
            check_devices(session, args.get(..1).unwrap_or_default())?;
            resource::operations::add_operation(session, args)
        },
    ),
    CibCommand::edit(
        "stonith op delete|remove",
        "ID ACTION [NAME=VALUE…]\nOPERATION-ID",
        "Delete the matching operation",
        resource::operations::remove_operation,
    ),
    CibCommand::query(
        "stonith op defaults",
        resource::DEFAULTS_USAGE,
        "Show or set the defaults for the operations of all resources",
        resource::operation_defaults,
    )
    .with_change_predicate(resource::changes_defaults),
    CibCommand::query(
        "stonith defaults",
        resource::DEFAULTS_USAGE,
        "Show or set the default meta attributes of all resources",
        resource::resource_defaults,
    )
    .with_change_predicate(resource::changes_defaults),
    CibCommand::query(
        "stonith failcount",
        resource::FAILCOUNT_USAGE,
        "Show or reset fail counts",
        resource::failcount,
    )
    .with_change_predicate(resource::is_reset)
    .with_cib_scope(CibScope::Histories),
    CibCommand::query(
        "stonith config|show",
        "[ID…] [--show-secrets] [--output-format FORMAT]",
        "Show the configuration of fence devices (text, json or cmd)",
        show_config,
    ),
    CibCommand::edit(
        "stonith level add",
        "LEVEL TARGET DEVICE… [id=ID]",
        "Add a fencing level\n\nTARGET is a node, regexp%PATTERN or attrib%NAME=VALUE.",
        level::add_level,
    ),
    CibCommand::edit(
        "stonith level delete|remove",
        "LEVEL [target TARGET] [stonith DEVICE…]",
        "Delete a fencing level",
        level::remove_level,
    ),
    CibCommand::edit(
        "stonith level clear",
        "[target TARGET | stonith DEVICE…]",
        "Delete all fencing levels, or those of a target or device",
        level::clear_levels,
    ),
    CibCommand::query(
        "stonith level verify",
        "",
        "Check that the devices and nodes of all levels exist",
        level::verify_levels,
    ),
    CibCommand::query(
        "stonith level [config]",
        "[--output-format FORMAT]",
        "Show the fencing levels",
        level::show_fencing_levels,
    ),
    CibCommand::edit(
        "stonith cleanup",
        "[ID] [node=NODE] [operation=ACTION [interval=TIME]] [--strict]",
        "Clear the failures of fence devices",
        |session, args| resource::cleanup(session, args, CleanupScope::Failures),
    )
    .with_cib_scope(CibScope::Histories),
    CibCommand::edit(
        "stonith refresh",
        "[ID] [node=NODE] [--strict]",
        "Clear the operation history of fence devices and probe again",
        |session, args| resource::cleanup(session, args, CleanupScope::AllHistory),
    )
    .with_cib_scope(CibScope::Histories),
];

/// Runs `rota stonith config [ID…]`. Without ids, it shows all fence devices and the fencing levels.
fn show_config(session: &mut EditSession<'_>, ids: &[&str]) -> Result<(), UserError> {
    check_devices(session, ids)?;
    show::show_fence_devices(session, ids)?;
    let is_text = matches!(session.args.value("--output-format"), None | Some("text"));
    if ids.is_empty() && is_text && !session.config.fencing_topology.is_empty() {
        session.write_line("\nFencing Levels:");
        levels(session, " ");
    }
    Ok(())
}

/// `rota stonith create ID AGENT [NAME=VALUE…] [op …] [meta …]`
fn create_device(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    session.goal = args.first().map_or(Goal::Settled, Goal::configured);
    let [id, agent, rest @ ..] = args else {
        return Err(UserError::Form);
    };
    let sections: CreateArgs<'_> = parse_create_args(rest)?;
    if sections.clone_args.is_some()
        || sections.group_args.is_some()
        || sections.bundle_args.is_some()
    {
        return Err(UserError::refused(
            "fence devices cannot be in clones, groups or bundles",
            "omit the clone, group or bundle: every node can use a fence device",
        ));
    }
    // A device without a host list may be used for every node.
    let is_host_list =
        |word: &&&str| word.starts_with("pcmk_host_list=") || word.starts_with("pcmk_host_map=");
    if let Some(last) = sections.parameters.iter().rfind(is_host_list)
        && sections.parameters.iter().filter(is_host_list).all(|word| word.ends_with('='))
    {
        session.fail_unless_forced(format!(
            "{last} names no node; in a script, check for an unset variable"
        ))?;
    }
    let agent = agent.strip_prefix("stonith:").unwrap_or(agent);
    let agent = AgentSpec { class: "stonith".to_owned(), provider: None, agent: agent.to_owned() };
    let mut ids = session.id_allocator();
    let mut device = build_primitive(session, id, &agent, &sections, &mut ids)?;
    if session.has_option("--disabled") {
        let base = format!("{id}-meta_attributes");
        set_values(&mut device.meta, &base, &[("target-role", "Stopped")], &mut ids);
    }
    session.config.resources.push(device.into());
    check_single_target(session, id)?;
    coverage::report_fencing_coverage(session, id);
    Ok(())
}

/// Checks that every id names a fence device.
pub(super) fn check_devices(session: &EditSession<'_>, ids: &[&str]) -> Result<(), UserError> {
    for id in &find::expand_tags(&session.config, ids)? {
        let primitive = session.config.all_primitives().find(|primitive| primitive.id == *id);
        let is_device =
            primitive.is_some_and(|primitive| find::is_fence_device(&session.config, primitive));
        if !is_device {
            return Err(UserError::refused(
                format!("'{id}' is not a fence device"),
                "use: rota resource",
            ));
        }
    }
    Ok(())
}
