//! `rota resource …`

mod clone;
mod create;
mod defaults;
mod disabled;
mod failures;
mod group;
pub(super) mod operations;
mod parameters;
mod placement;
mod restart;
mod state;
mod stop_phase;
mod update;
mod why;

use super::catalog;
use super::running;
use super::show;
use super::verb::{Needs, Verb};
use super::words::has_value;
use super::work::Work;
use super::{find, sets};
use super::{refs, relations};
use crate::error::UserError;

pub(super) use create::{Sections, build, check_new_id, primitive_words};
pub(super) use defaults::{
    FORMS as DEFAULTS_FORMS, changes_defaults, operation_defaults, resource_defaults,
};
pub(super) use failures::{Depth, FAILCOUNT_FORMS, cleanup, failcount, is_reset};
pub(super) use operations::default_operations;
pub(super) use state::{disable, enable};
pub(super) use update::{agent_of, check_meta, update};

/// The `rota resource` commands.
pub(super) const VERBS: &[Verb] = &[
    Verb::question(
        "resource [status]",
        "[ID | TAG] [node=NODE] [--hide-inactive]",
        "Show where resources run, or why they do not",
        running::services,
    )
    .needing(Needs::Histories),
    Verb::edit(
        "resource create",
        "ID [CLASS:[PROVIDER:]]AGENT [NAME=VALUE…] [op ACTION NAME=VALUE…]… [meta NAME=VALUE…] \
         [clone [ID] [NAME=VALUE…] | promotable [ID] [NAME=VALUE…] | --group GROUP \
         [--before ID | --after ID] | bundle BUNDLE] [--disabled] [--no-default-ops] [--agent-validation]",
        "Create a resource\n\n'rota resource describe AGENT' lists the agent's parameters.",
        create::create,
    ).implying(&["--future"]),
    Verb::edit(
        "resource update",
        "ID [NAME=VALUE…] [op ACTION NAME=VALUE…]… [meta NAME=VALUE…] [--agent-validation]",
        "Change a resource; an empty value removes an option",
        update,
    ),
    Verb::edit(
        "resource delete|remove",
        "ID…",
        "Stop and delete resources, their members and all references to them",
        delete,
    ).implying(&["--future", "--no-skip"]),
    Verb::question(
        "resource config|show",
        "[ID…] [--show-secrets] [--output-format FORMAT]",
        "Show the configuration of resources (text, json or cmd)",
        show::resources,
    ),
    Verb::question(
        "resource list",
        "[FILTER] [--nodesc]",
        "List the installed resource agents",
        catalog::services,
    )
    .needing(Needs::NoCluster),
    Verb::question(
        "resource describe",
        "[CLASS:[PROVIDER:]]AGENT [--full] [--output-format FORMAT]",
        "Describe a resource agent and its parameters (text or json)",
        catalog::describe_service,
    )
    .needing(Needs::NoCluster),
    Verb::question("resource standards", "", "List the agent classes", catalog::standards)
        .needing(Needs::NoCluster),
    Verb::question("resource providers", "", "List the OCF providers", catalog::providers)
        .needing(Needs::NoCluster),
    Verb::question("resource agents", "[CLASS[:PROVIDER]]", "List agent names", catalog::agents)
        .needing(Needs::NoCluster),
    Verb::edit("resource enable", "ID…", "Allow resources to run", enable).needing(Needs::Named),
    Verb::edit(
        "resource disable",
        "ID… [--safe] [--simulate] [--brief] [--no-strict]",
        "Stop resources and keep them stopped",
        disable,
    )
    .needing(Needs::Named),
    Verb::edit(
        "resource safe-disable",
        "ID… [--simulate] [--brief] [--no-strict]",
        "Disable resources unless that affects others",
        disable,
    ),
    Verb::edit("resource restart", "ID [NODE]", "Restart a resource", restart::restart)
        .needing(Needs::Histories),
    Verb::question(
        "resource why",
        "ID [NODE] [--output-format FORMAT]",
        "Explain the placement of a resource (text or json)",
        why::why,
    )
    .needing(Needs::Histories),
    Verb::edit(
        "resource move",
        "ID [NODE] [--promoted] [--strict]",
        "Move a resource without leaving a constraint",
        |work, words| placement::move_away(work, words, placement::Leftover::UntilSettled),
    )
    .needing(Needs::Histories),
    Verb::edit(
        "resource move-with-constraint",
        "ID [NODE] [lifetime=TIME] [--promoted]",
        "Move a resource until 'resource clear' or the end of the lifetime",
        |work, words| placement::move_away(work, words, placement::Leftover::Stays),
    )
    .needing(Needs::Histories),
    Verb::edit(
        "resource ban",
        "ID [NODE] [lifetime=TIME] [--promoted]",
        "Keep a resource off a node until 'resource clear' or the end of the lifetime",
        placement::ban,
    )
    .needing(Needs::Histories),
    Verb::edit(
        "resource clear",
        "ID [NODE] [--promoted] [--expired]",
        "Remove the constraints that move and ban created",
        placement::clear,
    ),
    Verb::question(
        "resource relations",
        "ID [--full]",
        "Show a resource's relations as a tree",
        relations::show,
    ),
    Verb::edit("resource meta", "ID NAME=VALUE…", "Set a resource's meta attributes", meta)
        .needing(Needs::Named),
    Verb::edit(
        "resource op add",
        "ID ACTION [NAME=VALUE…]",
        "Add an operation, such as a monitor",
        operations::add,
    ),
    Verb::edit(
        "resource op delete|remove",
        "ID ACTION [NAME=VALUE…]\nOPERATION-ID",
        "Delete the matching operation",
        operations::remove,
    ),
    Verb::question(
        "resource op defaults",
        defaults::FORMS,
        "Show or set the defaults for operations",
        defaults::operation_defaults,
    )
    .changing_if(changes_defaults),
    Verb::edit(
        "resource group add",
        "GROUP ID… [--before ID | --after ID]",
        "Add resources to a group, and create it if necessary",
        group::add,
    ),
    Verb::edit(
        "resource group delete|remove",
        "GROUP [ID…]",
        "Remove resources from a group, or dissolve it and keep its members",
        group::remove,
    ),
    Verb::edit(
        "resource ungroup",
        "GROUP [ID…]",
        "Remove resources from a group, or dissolve it and keep its members",
        group::remove,
    ),
    Verb::question("resource group [list]", "", "List groups and their members", group::list),
    Verb::edit(
        "resource clone",
        "ID [CLONE-ID] [meta] [NAME=VALUE…]",
        "Make a resource or group a clone",
        |work, words| clone::clone(work, words, false),
    ),
    Verb::edit(
        "resource promotable",
        "ID [CLONE-ID] [meta] [NAME=VALUE…]",
        "Make a resource or group a promotable clone",
        |work, words| clone::clone(work, words, true),
    ),
    Verb::edit("resource unclone", "ID", "Remove a clone and keep its resource", clone::unclone),
    Verb::edit("resource manage", "ID… [--monitor]", "Let the cluster manage resources", state::manage)
        .needing(Needs::Named),
    Verb::edit(
        "resource unmanage",
        "ID… [--monitor]",
        "Keep the cluster from starting and stopping resources",
        state::unmanage,
    )
    .needing(Needs::Named),
    Verb::question(
        "resource utilization",
        "[ID [NAME=VALUE…]]",
        "Show or set the capacity that a resource uses",
        utilization,
    )
    .changing_if(has_value),
    Verb::question(
        "resource defaults",
        defaults::FORMS,
        "Show or set the default meta attributes",
        defaults::resource_defaults,
    )
    .changing_if(changes_defaults),
    Verb::edit(
        "resource cleanup",
        "[ID] [node=NODE] [operation=ACTION [interval=TIME]] [--strict]",
        "Clear failures, so that the cluster tries again\n\nFor a group member this applies to the whole group, \
         except with --strict.",
        |work, words| cleanup(work, words, Depth::Failures),
    )
    .needing(Needs::Histories),
    Verb::edit(
        "resource refresh",
        "[ID] [node=NODE] [--strict]",
        "Clear the operation history and probe again\n\nFor a group member this applies to the whole group, \
         except with --strict.",
        |work, words| cleanup(work, words, Depth::Everything),
    )
    .needing(Needs::Histories),
    Verb::question(
        "resource failcount",
        FAILCOUNT_FORMS,
        "Show or reset fail counts\n\nA reset has the same effect as 'resource cleanup'.",
        failcount,
    )
    .changing_if(is_reset)
    .needing(Needs::Histories),
];

/// Deletes resources, with all that is inside and all that refers to them.
pub(super) fn delete(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    if words.is_empty() {
        return Err(UserError::Form);
    }
    for id in words {
        find::check(&work.config, id)?;
    }
    let ids: Vec<_> = words.iter().map(|id| rota_cib::Text::from(*id)).collect();
    let gone = refs::with_dependants(&work.config, &ids);
    work.out.stopped_first =
        if work.forced() { None } else { stop_phase::stopped(&work.config, &gone) };
    for remark in refs::remove(&mut work.config, &gone) {
        work.remark(remark);
    }
    work.out.deleted = gone.into_iter().collect();
    Ok(())
}

/// Sets meta attributes.
pub(super) fn meta(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let Some((id, options)) = words.split_first().filter(|(_, options)| !options.is_empty()) else {
        return Err(UserError::Form);
    };
    let pairs = super::words::pairs(options)?;
    update::check_meta(work, &pairs)?;
    let mut ids = work.ids();
    let found = find::need(&mut work.config, id)?;
    sets::set_values(found.meta(), &format!("{id}-meta_attributes"), &pairs, &mut ids);
    Ok(())
}

fn utilization(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let (id, options) = match words {
        [] => return show::utilization(work, None),
        [id] => return show::utilization(work, Some(id)),
        [id, options @ ..] => (id, options),
    };
    let pairs = super::words::pairs(options)?;
    check_numbers(work, &pairs)?;
    let mut ids = work.ids();
    match find::need(&mut work.config, id)? {
        find::Found::Primitive(primitive) => {
            let base = format!("{id}-utilization");
            sets::set_values(&mut primitive.utilization, &base, &pairs, &mut ids);
            Ok(())
        }
        find::Found::Group(_) | find::Found::Clone(_) | find::Found::Bundle(_) => {
            Err(UserError::refused(
                format!("'{id}' is not a primitive resource"),
                "set the utilization of its member resources instead",
            ))
        }
    }
}

/// Utilization is counted in whole numbers.
pub(super) fn check_numbers(work: &mut Work<'_>, pairs: &[(&str, &str)]) -> Result<(), UserError> {
    for (name, value) in pairs {
        if !value.is_empty() && value.parse::<i64>().is_err() {
            work.unless_forced(format!("'{value}' is not a valid whole number for '{name}'"))?;
        }
    }
    Ok(())
}
