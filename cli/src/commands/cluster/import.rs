//! `rota cluster import`: imports a Pacemaker cluster's configuration.

pub mod corosync;
mod protection;
mod state;

use std::collections::BTreeSet;

use rota_cib::value::parse_bool;
use rota_cib::{Cib, Config};

use crate::agents::HostAgents;
use crate::args::Command;
use crate::args::Words;
use crate::client::{Client, Histories};
use crate::commands::cib;
use crate::edit::adopt;
use crate::error::Error;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[Command::new(
    "cluster import",
    "--cib FILE [--corosync FILE] [--dry-run] [--force] [--wait[=TIME]]",
    "Import a Pacemaker cluster's configuration, tickets and node attributes\n\n--dry-run \
         needs no cluster, and reports everything that would behave differently.",
    run,
)];

/// Reports unsupported settings and imports the rest. `--dry-run` needs no cluster.
///
/// # Errors
/// When a file cannot be read, the cluster has a configuration of its own, or a service might come to run twice.
pub fn run(words: &Words<'_>) -> Result<(), Error> {
    let Some(path) = words.value("--cib") else {
        return Err(Error::Usage(
            "--cib FILE is required; export that file with 'pcs cluster cib FILE'".into(),
        ));
    };
    let theirs = cib::parse(path, &cib::read(path)?)?;
    let conf = words.value("--corosync").map(|path| corosync::Conf::read(path, &theirs.config));
    let corosync = conf.transpose()?.unwrap_or_default();
    let state = state::State::of(&theirs, is_in_maintenance(&theirs.config));
    let (config, remarks) = adopt(&theirs.config, &HostAgents::default());
    let unmatched = rota_fencing::config::unmatched_target_warnings(
        &config,
        crate::host::clock::now(),
        &rota_settings::system_zone(),
    );
    let unmatched = unmatched.iter().map(|warning| format!("warning: {warning}"));
    let remarks = remarks.into_iter().chain(unmatched).chain(protection::losses(&config));
    for remark in remarks
        .chain(corosync.remarks.iter().cloned())
        .chain(corosync.not_honoured())
        .chain(state.describe())
    {
        out!("{remark}");
    }
    let (resources, constraints) = (config.all_primitives().count(), config.constraints.len());
    let size = format!("{resources} resources and {constraints} constraints");
    if words.has("--dry-run") {
        corosync.founding().iter().for_each(|line| out!("{line}"));
        out!("{size} would be imported. Nothing was changed.");
        return Ok(());
    }
    let mut client = Client::connect()?;
    let (ours, _) = client.cib_and_name(Histories::LeftOut)?;
    let named = config.nodes.iter().map(|node| node.uname.as_str()).chain(corosync.names());
    for name in named.filter(|name| !is_node(&ours.config, name)).collect::<BTreeSet<_>>() {
        out!(
            "{name} has not joined, so it is neither waited for nor fenced. Run there: {}",
            corosync.joining(name)
        );
    }
    let check = |now: &Cib| match objection(&theirs, &config, &now.config) {
        Some(why) if !words.has("--force") => {
            Err(Error::Refused(format!("{why}. Nothing was changed")))
        }
        _ => Ok(()),
    };
    // Agents read their attributes in the first probe, so the state must be there before the resources.
    words.wait()?;
    check(&ours)?;
    let undo = state.restore(&mut client, &ours)?;
    if let Err(error) =
        cib::push(&mut client, words, |now| check(now).map(|()| (config.clone(), now)))
    {
        // After a timeout the configuration may still be committed, and then needs the state.
        if !matches!(error, Error::NoDaemon(_) | Error::TimedOut(_)) {
            undo.iter().try_for_each(|change| client.change(change).map(drop))?;
        }
        return Err(error);
    }
    out!("{size} were imported.");
    if is_in_maintenance(&config) {
        out!(
            "The cluster is in maintenance mode. Next: rota property unset maintenance-mode --dry-run"
        );
    }
    crate::transaction::wait_if_asked(&mut client, words)
}

/// Why the imported configuration `kept` should not replace `ours`, if there is a reason.
fn objection(theirs: &Cib, kept: &Config, ours: &Config) -> Option<String> {
    // Node ids differ between the clusters.
    let is_done = Config { nodes: ours.nodes.clone(), ..kept.clone() } == *ours;
    if !is_done && !cib::has_nothing_to_lose(ours) {
        return Some("this cluster has a configuration already; --force replaces all of it".into());
    }
    let mut running =
        rota_policy::running(theirs, crate::host::clock::now(), &rota_settings::system_zone());
    running.retain(|one| {
        !one.nodes.is_empty()
            && !one.agent.starts_with("stonith:")
            && kept.resource_holding(rota_ids::leaf(&one.id)).is_some()
    });
    for one in &running {
        if let Some(host) = one.nodes.iter().find(|host| !is_node(ours, host.as_str())) {
            return Some(format!(
                "{} runs on {host}, which is not a cluster node: no probe would find it, and it would be started a second \
                 time. Let {host} join first; if the service has been stopped since, use --force",
                one.id
            ));
        }
    }
    running.iter().find(|one| one.managed).map(|one| {
        format!(
            "Pacemaker was still managing {} when the file was written. Run 'pcs property set \
             maintenance-mode=true', export the file again, and stop Pacemaker; if it has already stopped, use \
             --force",
            one.id
        )
    })
}

fn is_node(config: &Config, name: &str) -> bool {
    config.nodes.iter().any(|node| node.uname == name)
}

fn is_in_maintenance(config: &Config) -> bool {
    parse_bool(&protection::property(config, "maintenance-mode")) == Some(true)
}
