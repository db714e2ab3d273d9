//! `rota resource …`

mod clone;
mod create;
mod defaults;
mod disabled;
mod failures;
mod group;
pub(super) mod operations;
mod parting;
mod placement;
mod restart;
mod state;
mod update;
mod why;

use super::catalog;
use super::error::UserError;
use super::grammar::{Live, Needs, Verb};
use super::running;
use super::show;
use super::words::has_value;
use super::work::Work;
use super::{find, sets};
use super::{refs, relations};

pub(super) use create::{Sections, build, check_new_id, primitive_words};
pub(super) use defaults::{
    FORMS as DEFAULTS_FORMS, changes_defaults, operation_defaults, resource_defaults,
};
pub(super) use failures::{Depth, FAILCOUNT_FORMS, cleanup, failcount, is_reset};
pub(super) use operations::default_operations;
pub(super) use state::{disable, enable};
pub(super) use update::{agent_of, update};

/// What `rota resource` knows.
pub(super) const VERBS: &[Verb] = &[
    Verb::question(
        "resource [status]",
        "[ID | TAG] [node=NODE] [--hide-inactive]",
        "what runs where, and why not",
        running::services,
    )
    .needing(Needs::Histories),
    Verb::edit(
        "resource create",
        "ID [CLASS:[PROVIDER:]]AGENT [NAME=VALUE…] [op ACTION NAME=VALUE…]… [meta NAME=VALUE…] \
         [clone [ID] [NAME=VALUE…] | promotable [ID] [NAME=VALUE…] | --group GROUP \
         [--before ID | --after ID] | bundle BUNDLE] [--disabled] [--no-default-ops] [--agent-validation]",
        "make a service; 'rota resource describe AGENT' says what the agent takes",
        create::create,
    ),
    Verb::edit(
        "resource update",
        "ID [NAME=VALUE…] [op ACTION NAME=VALUE…]… [meta NAME=VALUE…] [--agent-validation]",
        "change it; an empty value removes",
        update,
    ),
    Verb::edit(
        "resource delete|remove",
        "ID… [--future] [--no-skip]",
        "stop it, and forget it with all that is inside and all that refers to it",
        delete,
    ),
    Verb::question(
        "resource config|show",
        "[ID…] [--show-secrets] [--output-format FORMAT]",
        "what is configured (FORMAT: text, json, cmd)",
        show::resources,
    ),
    Verb::question(
        "resource list",
        "[FILTER] [--nodesc]",
        "agents that are installed here",
        catalog::services,
    )
    .needing(Needs::NoCluster),
    Verb::question(
        "resource describe",
        "[CLASS:[PROVIDER:]]AGENT [--full]",
        "what an agent does and takes",
        catalog::describe_service,
    )
    .needing(Needs::NoCluster),
    Verb::question("resource standards", "", "classes of agents", catalog::standards)
        .needing(Needs::NoCluster),
    Verb::question("resource providers", "", "who made the OCF agents", catalog::providers)
        .needing(Needs::NoCluster),
    Verb::question("resource agents", "[CLASS[:PROVIDER]]", "names of agents", catalog::agents)
        .needing(Needs::NoCluster),
    Verb::edit("resource enable", "ID…", "let it run", enable).needing(Needs::Named),
    Verb::edit(
        "resource disable",
        "ID… [--safe] [--simulate] [--brief] [--no-strict]",
        "stop it, and keep it stopped; with --safe only if nothing else is touched",
        disable,
    )
    .needing(Needs::Named),
    Verb::edit(
        "resource safe-disable",
        "ID… [--simulate] [--brief] [--no-strict]",
        "the same as disable --safe",
        disable,
    ),
    Verb::edit("resource restart", "ID [NODE]", "stop it and start it again", restart::restart)
        .needing(Needs::Histories),
    Verb::question(
        "resource why",
        "ID [NODE] [--output-format FORMAT]",
        "what puts it here and keeps it off there, and what to do (FORMAT: text, json)",
        why::why,
    )
    .needing(Needs::Histories),
    Verb::edit(
        "resource move",
        "ID [NODE] [--promoted] [--strict]",
        "elsewhere, without a lasting constraint",
        |work, words| placement::move_away(work, words, placement::Leftover::UntilSettled),
    )
    .needing(Needs::Histories),
    Verb::edit(
        "resource move-with-constraint",
        "ID [NODE] [lifetime=TIME] [--promoted]",
        "elsewhere, until 'resource clear' or the end of TIME",
        |work, words| placement::move_away(work, words, placement::Leftover::Stays),
    )
    .needing(Needs::Histories),
    Verb::edit(
        "resource ban",
        "ID [NODE] [lifetime=TIME] [--promoted]",
        "keep it off a node, until 'resource clear' or the end of TIME",
        placement::ban,
    )
    .needing(Needs::Histories),
    Verb::edit(
        "resource clear",
        "ID [NODE] [--promoted] [--expired]",
        "take back what move and ban left",
        placement::clear,
    ),
    Verb::question(
        "resource relations",
        "ID [--full]",
        "what it hangs together with, as a tree",
        relations::show,
    ),
    Verb::live(
        "resource debug-start",
        "ID [--full] [--force]",
        "start it here by hand, and show what the agent says",
        Live::Debug,
    ),
    Verb::live("resource debug-stop", "ID [--full] [--force]", "stop it here by hand", Live::Debug),
    Verb::live(
        "resource debug-promote",
        "ID [--full] [--force]",
        "promote it here by hand",
        Live::Debug,
    ),
    Verb::live(
        "resource debug-demote",
        "ID [--full] [--force]",
        "demote it here by hand",
        Live::Debug,
    ),
    Verb::live(
        "resource debug-monitor",
        "ID [--full] [--force]",
        "look at it here by hand",
        Live::Debug,
    ),
    Verb::edit("resource meta", "ID NAME=VALUE…", "how the cluster treats it", meta)
        .needing(Needs::Named),
    Verb::edit(
        "resource op add",
        "ID ACTION [NAME=VALUE…]",
        "an operation, such as a monitor",
        operations::add,
    ),
    Verb::edit(
        "resource op delete|remove",
        "ID ACTION [NAME=VALUE…]\nOPERATION-ID",
        "the operation that has these values",
        operations::remove,
    ),
    Verb::question(
        "resource op defaults",
        defaults::FORMS,
        "values for operations that have none of their own",
        defaults::operation_defaults,
    )
    .changing_if(changes_defaults),
    Verb::edit(
        "resource group add",
        "GROUP ID… [--before ID | --after ID]",
        "services that run together and start one after the other",
        group::add,
    ),
    Verb::edit(
        "resource group delete|remove",
        "GROUP [ID…]",
        "take services out; without any, the group goes and they stay",
        group::remove,
    ),
    Verb::edit("resource ungroup", "GROUP [ID…]", "the same", group::remove),
    Verb::question("resource group [list]", "", "groups and their members", group::list),
    Verb::edit(
        "resource clone",
        "ID [CLONE-ID] [meta] [NAME=VALUE…]",
        "run it on several nodes",
        |work, words| clone::clone(work, words, false),
    ),
    Verb::edit(
        "resource promotable",
        "ID [CLONE-ID] [meta] [NAME=VALUE…]",
        "run it on several nodes, and promote one",
        |work, words| clone::clone(work, words, true),
    ),
    Verb::edit("resource unclone", "ID", "run it once again", clone::unclone),
    Verb::edit("resource manage", "ID… [--monitor]", "let the cluster act on it", state::manage)
        .needing(Needs::Named),
    Verb::edit("resource unmanage", "ID… [--monitor]", "leave it as it is", state::unmanage)
        .needing(Needs::Named),
    Verb::question(
        "resource utilization",
        "[ID [NAME=VALUE…]]",
        "what it needs of a node",
        utilization,
    )
    .changing_if(has_value),
    Verb::question(
        "resource defaults",
        defaults::FORMS,
        "meta attributes for resources that have none of their own",
        defaults::resource_defaults,
    )
    .changing_if(changes_defaults),
    Verb::edit(
        "resource cleanup",
        "[ID] [node=NODE] [operation=ACTION [interval=TIME]] [--strict]",
        "forget failures, and try again; a member means its whole group, unless --strict is there",
        |work, words| cleanup(work, words, Depth::Failures),
    )
    .needing(Needs::Histories),
    Verb::edit(
        "resource refresh",
        "[ID] [node=NODE] [--strict]",
        "forget all, and look again; a member means its whole group, unless --strict is there",
        |work, words| cleanup(work, words, Depth::Everything),
    )
    .needing(Needs::Histories),
    Verb::question(
        "resource failcount",
        FAILCOUNT_FORMS,
        "failures that count; reset is a cleanup, also of a member's group",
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
        if work.forced() { None } else { parting::stopped(&work.config, &gone) };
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
                format!("'{id}' is not a single service"),
                "give the utilization of the services inside it",
            ))
        }
    }
}

/// Utilization is counted in whole numbers.
pub(super) fn check_numbers(work: &mut Work<'_>, pairs: &[(&str, &str)]) -> Result<(), UserError> {
    for (name, value) in pairs {
        if !value.is_empty() && value.parse::<i64>().is_err() {
            work.unless_forced(format!("'{value}' is no whole number for '{name}'"))?;
        }
    }
    Ok(())
}
