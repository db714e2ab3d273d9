//! `rota resource …`

mod clone;
mod create;
mod defaults;
mod enable_and_manage;
mod failures;
mod group;
mod keep_disabled;
pub(super) mod operations;
mod parameters;
mod placement;
mod restart;
mod stop_before_delete;
mod update;
mod why;

use super::agent_catalog;
use super::command::{CibCommand, CibScope};
use super::goal::{Goal, Intended};
use super::name_value::has_pair;
use super::resource_status;
use super::session::EditSession;
use super::show;
use super::{find, nvsets};
use super::{references, relations};
use crate::error::UserError;

pub(super) use create::{CreateArgs, build_primitive, check_new_id, parse_create_args};
pub(super) use defaults::{
    DEFAULTS_USAGE, changes_defaults, operation_defaults, resource_defaults,
};
pub(super) use enable_and_manage::{disable, enable};
pub(super) use failures::{CleanupScope, FAILCOUNT_USAGE, cleanup, failcount, is_reset};
pub(super) use operations::default_operations;
pub use restart::expiring_meta_set;
pub(super) use stop_before_delete::config_with_stopped;
pub(super) use update::{check_meta, update_resource};

/// The `rota resource` commands.
pub(super) const CIB_COMMANDS: &[CibCommand] = &[
    CibCommand::query(
        "resource [status]",
        "[ID | TAG] [node=NODE] [--hide-inactive]",
        "Show where resources run, or why they do not",
        resource_status::show_resource_status,
    )
    .with_cib_scope(CibScope::Histories),
    CibCommand::edit(
        "resource create",
        "ID [CLASS:[PROVIDER:]]AGENT [NAME=VALUE…] [op ACTION NAME=VALUE…]… [meta NAME=VALUE…] \
         [clone [ID] [NAME=VALUE…] | promotable [ID] [NAME=VALUE…] | --group GROUP \
         [--before ID | --after ID] | bundle BUNDLE] [--disabled] [--no-default-ops] [--agent-validation]",
        "Create a resource\n\n'rota resource describe AGENT' lists the agent's parameters.",
        create::create_resource,
    ).with_implied_flags(&["--future"]),
    CibCommand::edit(
        "resource update",
        "ID [NAME=VALUE…] [op ACTION NAME=VALUE…]… [meta NAME=VALUE…] [--agent-validation]",
        "Change a resource; an empty value removes an option",
        update_resource,
    ),
    CibCommand::edit(
        "resource delete|remove",
        "ID… [--no-stop] [--future]",
        "Stop and delete resources, their members and all references to them",
        delete_resources,
    ).with_implied_flags(&["--no-skip"]),
    CibCommand::query(
        "resource config|show",
        "[ID…] [--show-secrets] [--output-format FORMAT]",
        "Show the configuration of resources (text, json or cmd)",
        show::show_resources,
    ),
    CibCommand::query(
        "resource list",
        "[FILTER] [--nodesc]",
        "List the installed resource agents",
        agent_catalog::list_resource_agents,
    )
    .with_cib_scope(CibScope::NoCluster),
    CibCommand::query(
        "resource describe",
        "[CLASS:[PROVIDER:]]AGENT [--full] [--output-format FORMAT]",
        "Describe a resource agent and its parameters (text or json)",
        agent_catalog::describe_resource_agent,
    )
    .with_cib_scope(CibScope::NoCluster),
    CibCommand::query("resource standards", "", "List the agent classes", agent_catalog::list_standards)
        .with_cib_scope(CibScope::NoCluster),
    CibCommand::query("resource providers", "", "List the OCF providers", agent_catalog::list_providers)
        .with_cib_scope(CibScope::NoCluster),
    CibCommand::query("resource agents", "[CLASS[:PROVIDER]]", "List agent names", agent_catalog::list_agent_names)
        .with_cib_scope(CibScope::NoCluster),
    CibCommand::edit("resource enable", "ID…", "Allow resources to run", enable).with_cib_scope(CibScope::Named),
    CibCommand::edit(
        "resource disable",
        "ID… [--safe] [--simulate] [--brief] [--no-strict]",
        "Stop resources and keep them stopped",
        disable,
    )
    .with_cib_scope(CibScope::Named),
    CibCommand::edit(
        "resource safe-disable",
        "ID… [--simulate] [--brief] [--no-strict]",
        "Disable resources unless that affects others",
        disable,
    ),
    CibCommand::edit("resource restart", "ID [NODE]", "Restart a resource", restart::restart)
        .with_cib_scope(CibScope::Histories),
    CibCommand::query(
        "resource why",
        "ID [NODE] [--output-format FORMAT]",
        "Explain the placement of a resource (text or json)",
        why::explain_placement,
    )
    .with_cib_scope(CibScope::Histories),
    CibCommand::edit(
        "resource move",
        "ID [NODE] [--promoted] [--strict]",
        "Move a resource without leaving a constraint",
        |session, args| placement::move_resource(session, args, placement::ConstraintLifetime::UntilSettled),
    )
    .with_cib_scope(CibScope::Histories),
    CibCommand::edit(
        "resource move-with-constraint",
        "ID [NODE] [lifetime=TIME] [--promoted]",
        "Move a resource until 'resource clear' or the end of the lifetime",
        |session, args| placement::move_resource(session, args, placement::ConstraintLifetime::UntilCleared),
    )
    .with_cib_scope(CibScope::Histories),
    CibCommand::edit(
        "resource ban",
        "ID [NODE] [lifetime=TIME] [--promoted]",
        "Keep a resource off a node until 'resource clear' or the end of the lifetime",
        placement::ban,
    )
    .with_cib_scope(CibScope::Histories),
    CibCommand::edit(
        "resource clear",
        "ID [NODE] [--promoted] [--expired]",
        "Remove the constraints that move and ban created",
        placement::clear_constraints,
    ),
    CibCommand::query(
        "resource relations",
        "ID [--full]",
        "Show a resource's relations as a tree",
        relations::show_relations,
    ),
    CibCommand::edit("resource meta", "ID NAME=VALUE…", "Set a resource's meta attributes", set_meta_attributes)
        .with_cib_scope(CibScope::Named),
    CibCommand::edit(
        "resource op add",
        "ID ACTION [NAME=VALUE…]",
        "Add an operation, such as a monitor",
        operations::add_operation,
    ),
    CibCommand::edit(
        "resource op delete|remove",
        "ID ACTION [NAME=VALUE…]\nOPERATION-ID",
        "Delete the matching operation",
        operations::remove_operation,
    ),
    CibCommand::query(
        "resource op defaults",
        defaults::DEFAULTS_USAGE,
        "Show or set the defaults for operations",
        defaults::operation_defaults,
    )
    .with_change_predicate(changes_defaults),
    CibCommand::edit(
        "resource group add",
        "GROUP ID… [--before ID | --after ID]",
        "Add resources to a group, and create it if necessary",
        group::add_members,
    ),
    CibCommand::edit(
        "resource group delete|remove",
        "GROUP [ID…]",
        "Remove resources from a group, or dissolve it and keep its members",
        group::remove_members,
    ),
    CibCommand::edit(
        "resource ungroup",
        "GROUP [ID…]",
        "Remove resources from a group, or dissolve it and keep its members",
        group::remove_members,
    ),
    CibCommand::query("resource group [list]", "", "List groups and their members", group::list_groups),
    CibCommand::edit(
        "resource clone",
        "ID [CLONE-ID] [meta] [NAME=VALUE…]",
        "Make a resource or group a clone",
        |session, args| clone::clone_resource(session, args, false),
    ),
    CibCommand::edit(
        "resource promotable",
        "ID [CLONE-ID] [meta] [NAME=VALUE…]",
        "Make a resource or group a promotable clone",
        |session, args| clone::clone_resource(session, args, true),
    ),
    CibCommand::edit("resource unclone", "ID", "Remove a clone and keep its resource", clone::unclone),
    CibCommand::edit("resource manage", "ID… [--monitor]", "Let the cluster manage resources", enable_and_manage::manage)
        .with_cib_scope(CibScope::Named),
    CibCommand::edit(
        "resource unmanage",
        "ID… [--monitor]",
        "Keep the cluster from starting and stopping resources",
        enable_and_manage::unmanage,
    )
    .with_cib_scope(CibScope::Named),
    CibCommand::query(
        "resource utilization",
        "[ID [NAME=VALUE…]]",
        "Show or set the capacity that a resource uses",
        show_or_set_utilization,
    )
    .with_change_predicate(has_pair),
    CibCommand::query(
        "resource defaults",
        defaults::DEFAULTS_USAGE,
        "Show or set the default meta attributes",
        defaults::resource_defaults,
    )
    .with_change_predicate(changes_defaults),
    CibCommand::edit(
        "resource cleanup",
        "[ID] [node=NODE] [operation=ACTION [interval=TIME]] [--strict]",
        "Clear failures, so that the cluster tries again\n\nFor a group member this applies to the whole group, \
         except with --strict.",
        |session, args| cleanup(session, args, CleanupScope::Failures),
    )
    .with_cib_scope(CibScope::Histories),
    CibCommand::edit(
        "resource refresh",
        "[ID] [node=NODE] [--strict]",
        "Clear the operation history and probe again\n\nFor a group member this applies to the whole group, \
         except with --strict.",
        |session, args| cleanup(session, args, CleanupScope::AllHistory),
    )
    .with_cib_scope(CibScope::Histories),
    CibCommand::query(
        "resource failcount",
        FAILCOUNT_USAGE,
        "Show or reset fail counts\n\nA reset has the same effect as 'resource cleanup'.",
        failcount,
    )
    .with_change_predicate(is_reset)
    .with_cib_scope(CibScope::Histories),
];

/// Deletes resources, their members, and all references to them.
pub(super) fn delete_resources(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    session.goal = Goal::resources(args, Intended::Stopped);
    if args.is_empty() {
        return Err(UserError::Form);
    }
    for id in args {
        find::check_exists(&session.config, id)?;
    }
    let ids: Vec<_> = args.iter().map(|id| rota_cib::Text::from(*id)).collect();
    let removed = references::expand_deletion(&session.config, &ids);
    let force_skips_stop = !session.has_option("--future") && session.is_forced();
    session.outcome.skips_stop = session.has_option("--no-stop") || force_skips_stop;
    for message in references::remove_with_references(&mut session.config, &removed) {
        session.add_message(message);
    }
    session.outcome.deleted = removed.into_iter().collect();
    Ok(())
}

/// Sets meta attributes.
pub(super) fn set_meta_attributes(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    session.goal = args.first().map_or(Goal::Settled, Goal::configured);
    let Some((id, options)) = args.split_first().filter(|(_, options)| !options.is_empty()) else {
        return Err(UserError::Form);
    };
    let pairs = super::name_value::parse_pairs(options)?;
    update::check_meta(session, &pairs)?;
    update::check_guest_name(session, id, &pairs)?;
    let mut ids = session.id_allocator();
    let found = find::require_mut(&mut session.config, id)?;
    nvsets::set_values(found.meta_mut(), &format!("{id}-meta_attributes"), &pairs, &mut ids);
    Ok(())
}

fn show_or_set_utilization(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let (id, options) = match args {
        [] => return show::show_utilization(session, None),
        [id] => return show::show_utilization(session, Some(id)),
        [id, options @ ..] => (id, options),
    };
    let pairs = super::name_value::parse_pairs(options)?;
    check_utilization_values(session, &pairs)?;
    session.goal = Goal::configured(id);
    let mut ids = session.id_allocator();
    match find::require_mut(&mut session.config, id)? {
        find::ResourceMut::Primitive(primitive) => {
            let base = format!("{id}-utilization");
            nvsets::set_values(&mut primitive.utilization, &base, &pairs, &mut ids);
            Ok(())
        }
        find::ResourceMut::Group(_)
        | find::ResourceMut::Clone(_)
        | find::ResourceMut::Bundle(_) => Err(UserError::refused(
            format!("'{id}' is not a primitive resource"),
            "set the utilization of its member resources instead",
        )),
    }
}

/// Checks that all utilization values are integers.
pub(super) fn check_utilization_values(
    session: &mut EditSession<'_>,
    pairs: &[(&str, &str)],
) -> Result<(), UserError> {
    for (name, value) in pairs {
        if !value.is_empty() && value.parse::<i64>().is_err() {
            session.fail_unless_forced(format!(
                "'{value}' is not a valid whole number for '{name}'"
            ))?;
        }
    }
    Ok(())
}
