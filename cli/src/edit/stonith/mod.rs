//! `rota stonith …`: configures fence devices and levels. Fencing and its history are in `commands::stonith`.

mod apart;
mod cover;
mod level;
mod own;

pub(super) use apart::check_apart;
pub(super) use level::{lines as levels, show as show_levels, target_words};
pub(super) use own::check_own;

use super::agents::AgentSpec;
use super::catalog;
use super::resource::{self, Depth, Sections, build, primitive_words};
use super::sets::set_values;
use super::verb::{Needs, Verb};
use super::work::Work;
use super::{find, running, show};
use crate::error::UserError;

/// The `rota stonith` commands.
pub(super) const VERBS: &[Verb] = &[
    Verb::question(
        "stonith [status]",
        "[ID | TAG] [node=NODE] [--hide-inactive]",
        "Show the status of fence devices",
        running::devices,
    )
    .needing(Needs::Histories),
    Verb::question(
        "stonith list",
        "[FILTER] [--nodesc]",
        "List the installed fence agents",
        catalog::devices,
    )
    .needing(Needs::NoCluster),
    Verb::question(
        "stonith describe",
        "AGENT [--full] [--output-format FORMAT]",
        "Describe a fence agent and its parameters (text or json)",
        catalog::describe_device,
    )
    .needing(Needs::NoCluster),
    Verb::edit(
        "stonith create",
        "ID AGENT [NAME=VALUE…] [op ACTION NAME=VALUE…]… [meta NAME=VALUE…] [--disabled] \
         [--no-default-ops] [--agent-validation]",
        "Create a fence device\n\n'rota stonith describe AGENT' lists the parameters. \
         password=- prompts for the password, and password_file=PATH reads it from a file.",
        create,
    ),
    Verb::edit(
        "stonith update",
        "ID [NAME=VALUE…] [op ACTION NAME=VALUE…]… [meta NAME=VALUE…] [--agent-validation]",
        "Change a fence device; an empty value removes an option\n\npassword=- and \
         password_file=PATH work as in 'stonith create'.",
        |work, words| {
            check_devices(work, words.get(..1).unwrap_or_default())?;
            resource::update(work, words)
        },
    ),
    Verb::edit(
        "stonith delete|remove",
        "ID…",
        "Delete fence devices and all references to them",
        |work, ids| {
            check_devices(work, ids)?;
            resource::delete(work, ids)?;
            cover::warn_of_unfenced_peer(work);
            Ok(())
        },
    ),
    Verb::edit("stonith enable", "ID…", "Allow the cluster to use fence devices", |work, ids| {
        check_devices(work, ids)?;
        resource::enable(work, ids)
    }),
    Verb::edit(
        "stonith disable",
        "ID…",
        "Keep the cluster from using fence devices",
        |work, ids| {
            check_devices(work, ids)?;
            resource::disable(work, ids)?;
            cover::warn_of_unfenced_peer(work);
            Ok(())
        },
    ),
    Verb::edit(
        "stonith meta",
        "ID NAME=VALUE…",
        "Set a fence device's meta attributes",
        |work, words| {
            check_devices(work, words.get(..1).unwrap_or_default())?;
            resource::meta(work, words)
        },
    ),
    Verb::edit(
        "stonith op add",
        "ID ACTION [NAME=VALUE…]",
        "Add an operation, such as a monitor",
        |work, words| {
            check_devices(work, words.get(..1).unwrap_or_default())?;
            resource::operations::add(work, words)
        },
    ),
    Verb::edit(
        "stonith op delete|remove",
        "ID ACTION [NAME=VALUE…]\nOPERATION-ID",
        "Delete the matching operation",
        resource::operations::remove,
    ),
    Verb::question(
        "stonith op defaults",
        resource::DEFAULTS_FORMS,
        "Show or set the defaults for the operations of all resources",
        resource::operation_defaults,
    )
    .changing_if(resource::changes_defaults),
    Verb::question(
        "stonith defaults",
        resource::DEFAULTS_FORMS,
        "Show or set the default meta attributes of all resources",
        resource::resource_defaults,
    )
    .changing_if(resource::changes_defaults),
    Verb::question(
        "stonith failcount",
        resource::FAILCOUNT_FORMS,
        "Show or reset fail counts",
        resource::failcount,
    )
    .changing_if(resource::is_reset)
    .needing(Needs::Histories),
    Verb::question(
        "stonith config|show",
        "[ID…] [--show-secrets] [--output-format FORMAT]",
        "Show the configuration of fence devices (text, json or cmd)",
        config,
    ),
    Verb::edit(
        "stonith level add",
        "LEVEL TARGET DEVICE… [id=ID]",
        "Add a fencing level\n\nTARGET is a node, regexp%PATTERN or attrib%NAME=VALUE.",
        level::add,
    ),
    Verb::edit(
        "stonith level delete|remove",
        "LEVEL [target TARGET] [stonith DEVICE…]",
        "Delete a fencing level",
        level::remove,
    ),
    Verb::edit(
        "stonith level clear",
        "[target TARGET | stonith DEVICE…]",
        "Delete all fencing levels, or those of a target or device",
        level::clear,
    ),
    Verb::question(
        "stonith level verify",
        "",
        "Check that the devices and nodes of all levels exist",
        level::verify,
    ),
    Verb::question(
        "stonith level [config]",
        "[--output-format FORMAT]",
        "Show the fencing levels",
        level::show,
    ),
    Verb::edit(
        "stonith cleanup",
        "[ID] [node=NODE] [operation=ACTION [interval=TIME]] [--strict]",
        "Clear the failures of fence devices",
        |work, words| resource::cleanup(work, words, Depth::Failures),
    )
    .needing(Needs::Histories),
    Verb::edit(
        "stonith refresh",
        "[ID] [node=NODE] [--strict]",
        "Clear the operation history of fence devices and probe again",
        |work, words| resource::cleanup(work, words, Depth::Everything),
    )
    .needing(Needs::Histories),
];

/// `rota stonith config [ID…]`; all of them with their levels.
fn config(work: &mut Work<'_>, ids: &[&str]) -> Result<(), UserError> {
    check_devices(work, ids)?;
    show::devices(work, ids)?;
    let is_text = matches!(work.words.value("--output-format"), None | Some("text"));
    if ids.is_empty() && is_text && !work.config.fencing_topology.is_empty() {
        work.line("\nFencing Levels:");
        levels(work, " ");
    }
    Ok(())
}

/// `rota stonith create ID AGENT [NAME=VALUE…] [op …] [meta …]`
fn create(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let [id, agent, rest @ ..] = words else {
        return Err(UserError::Form);
    };
    let sections: Sections<'_> = primitive_words(rest)?;
    if sections.clone.is_some() || sections.group.is_some() || sections.bundle.is_some() {
        return Err(UserError::refused(
            "fence devices cannot be in clones, groups or bundles",
            "omit the clone, group or bundle: every node can use a fence device",
        ));
    }
    let agent = agent.strip_prefix("stonith:").unwrap_or(agent);
    let agent = AgentSpec { class: "stonith".to_owned(), provider: None, agent: agent.to_owned() };
    let mut ids = work.ids();
    let mut device = build(work, id, &agent, &sections, &mut ids)?;
    if work.has("--disabled") {
        let base = format!("{id}-meta_attributes");
        set_values(&mut device.meta, &base, &[("target-role", "Stopped")], &mut ids);
    }
    work.config.resources.push(device.into());
    check_apart(work, id)?;
    cover::remark_cover(work, id);
    Ok(())
}

/// Whether these are fence devices.
fn check_devices(work: &Work<'_>, ids: &[&str]) -> Result<(), UserError> {
    for id in ids {
        find::check(&work.config, id)?;
        let primitive = work.config.all_primitives().find(|primitive| primitive.id == *id);
        let is_device = primitive.is_some_and(|primitive| find::is_device(&work.config, primitive));
        if !is_device {
            return Err(UserError::refused(
                format!("'{id}' is not a fence device"),
                "use: rota resource",
            ));
        }
    }
    Ok(())
}
