//! `rota cluster import`: takes over a running Pacemaker cluster, or imports its exported configuration.

mod checks;
pub mod corosync;
mod failover_warnings;
mod hand_back;
mod hosts;
mod pacemaker;
mod takeover;
mod transient_state;

use std::collections::BTreeSet;

use rota_cib::value::parse_bool;
use rota_cib::{Cib, Config, Text};
use rota_client::agents::HostAgents;
use rota_client::client::{Client, OpHistory};
use rota_client::command::Command;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_edit::import::{Adaptation, adapt, remote_host_notes};

use super::remote_nodes;
use crate::commands::cib;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[Command::new(
    "cluster import",
    "[--abort | --cib FILE [--corosync FILE]] [--dry-run] [--force] [--wait[=TIME]]",
    "Take over the Pacemaker cluster that runs on this host, without restarting its services\n\nThe \
     other hosts are reached over ssh. --dry-run checks them, and reports everything that would \
     behave differently. With --cib, only import that export into an existing Rota cluster.",
    run,
)];

/// Takes over from Pacemaker, returns to it, or imports an exported CIB.
///
/// # Errors
/// When a file cannot be read, the cluster is already configured, or a service could be disturbed.
pub fn run(args: &CommandArgs<'_>) -> Result<(), Error> {
    if args.has_option("--abort") {
        let force = args.has_option("--force");
        args.reject_unused_options()?;
        return hand_back::run(force);
    }
    match (args.value("--cib"), args.value("--corosync")) {
        (Some(cib), corosync) => import_file(args, cib, corosync),
        (None, None) => takeover::run(args),
        (None, Some(_)) => Err(Error::Usage(
            "--corosync needs --cib FILE; export that file with 'pcs cluster cib FILE'".into(),
        )),
    }
}

/// Reports unsupported settings and imports the rest. `--dry-run` needs no cluster.
fn import_file(args: &CommandArgs<'_>, path: &str, corosync: Option<&str>) -> Result<(), Error> {
    let cib = cib::parse(path, &cib::read_xml_file(path)?)?;
    let conf = corosync.map(|path| corosync::CorosyncConf::read(path, &cib.config));
    let source = Source::new(cib, conf.transpose()?.unwrap_or_default());
    let others = [remote_host_notes(&source.config), source.state().describe()].concat();
    source.obstacles.iter().chain(&source.notes).chain(&others).for_each(|line| out!("{line}"));
    if args.has_option("--dry-run") {
        source.corosync.setup_commands().iter().for_each(|line| out!("{line}"));
        out!("{} would be imported. Nothing was changed.", source.size());
        return Ok(());
    }
    let mut client = Client::connect()?;
    let wait = rota_client::transaction::prepare_wait(&mut client, args)?;
    source.import(args)?;
    print_next_step(&source.config);
    wait(&mut client)
}

/// A Pacemaker cluster, and what becomes of it under Rota.
struct Source {
    cib: Cib,
    corosync: corosync::CorosyncConf,
    /// The configuration to import.
    config: Config,
    /// What would stop working.
    obstacles: Vec<String>,
    /// The harmless differences.
    notes: Vec<String>,
}

impl Source {
    fn new(cib: Cib, corosync: corosync::CorosyncConf) -> Self {
        let (now, zone) = (rota_client::host::clock::now(), rota_client::host::clock::zone());
        let Adaptation { config, mut obstacles, mut notes } =
            adapt(&cib.config, &HostAgents::default(), now, zone);
        let unmatched = rota_fencing::config::unmatched_target_warnings(&config, now, zone);
        obstacles.extend(failover_warnings::obstacles(&config));
        notes.extend(unmatched.iter().map(|warning| format!("warning: {warning}")));
        notes.extend(failover_warnings::notes(&config));
        notes.extend(corosync.remarks.iter().cloned().chain(corosync.ignored_option_warnings()));
        Self { cib, corosync, config, obstacles, notes }
    }

    fn state(&self) -> transient_state::TransientState<'_> {
        transient_state::TransientState::from_cib(&self.cib, is_in_maintenance(&self.cib.config))
    }

    fn size(&self) -> String {
        let (resources, constraints) =
            (self.config.all_primitives().count(), self.config.constraints.len());
        format!("{resources} resources and {constraints} constraints")
    }

    /// Commits the configuration, attributes and tickets to this host's cluster.
    fn import(&self, args: &CommandArgs<'_>) -> Result<(), Error> {
        let Self { cib: source, corosync, config, .. } = self;
        let mut client = Client::connect()?;
        let (existing, _) = client.cib_and_local_node(OpHistory::Omit)?;
        let remotes = remote_nodes::unenrolled(config, &existing);
        let is_new_member =
            |name: &&str| !has_node(&existing.config, name) && remotes.iter().all(|it| it != name);
        let named =
            config.nodes.iter().map(|node| node.uname.as_str()).chain(corosync.node_names());
        for name in named.filter(is_new_member).collect::<BTreeSet<_>>() {
            out!(
                "{name} has not joined, so it is neither waited for nor fenced. Run there: {}",
                corosync.join_command(name)
            );
        }
        let in_use = nodes_in_use(source, remotes);

        let check = |current: &Cib| match refusal_reason(source, config, &current.config, &in_use) {
            Some(reason) if !args.has_option("--force") => {
                Err(Error::Refused(format!("{reason}. Nothing was changed")))
            }
            _ => Ok(()),
        };
        // Validate, then restore attributes before adding resources: agents read them in the first probe.
        check(&existing)?;
        remote_nodes::enroll_as_unknown(&mut client, &in_use, |client| {
            self.state().restore_and(client, |client| {
                cib::push_config(client, args, |current| {
                    check(current).map(|()| (config.clone(), current))
                })
            })
        })?;
        out!("{} were imported.", self.size());
        corosync.token_timeout().map_or(Ok(()), |timeout| timeout.carry_over(&mut client))
    }
}

fn print_next_step(config: &Config) {
    if is_in_maintenance(config) {
        out!(
            "The cluster is in maintenance mode. Next: rota property unset maintenance-mode --dry-run"
        );
    }
}

/// Leaves out the remote nodes that Pacemaker knew to be offline and clean.
fn nodes_in_use(source: &Cib, mut remotes: Vec<Text>) -> Vec<Text> {
    let (now, zone) = (rota_client::host::clock::now(), rota_settings::system_zone());
    let active = rota_scheduler::instance_statuses(source, now, &zone)
        .into_iter()
        .filter(|it| !it.nodes.is_empty());
    // A connection has its node's name.
    let mut used: BTreeSet<Text> =
        active.flat_map(|it| it.nodes.into_iter().map(|node| node.0).chain([it.id])).collect();
    used.extend(rota_scheduler::unclean_nodes(source, now, &zone).into_iter().map(|it| it.0));
    remotes.retain(|name| source.status.nodes.is_empty() || used.contains(name));
    remotes
}

/// Why the imported configuration `imported` should not replace `existing`, if there is a reason. The cluster
/// will wait for the `awaited` remote nodes.
fn refusal_reason(
    source: &Cib,
    imported: &Config,
    existing: &Config,
    awaited: &[Text],
) -> Option<String> {
    // Detect a repeated import. Ignore the nodes, whose ids differ between Pacemaker and Rota.
    let is_done = Config { nodes: existing.nodes.clone(), ..imported.clone() } == *existing;
    if !is_done && !cib::is_initial_config(existing) {
        return Some("this cluster has a configuration already; --force replaces all of it".into());
    }
    let mut running = rota_scheduler::instance_statuses(
        source,
        rota_client::host::clock::now(),
        &rota_settings::system_zone(),
    );
    running.retain(|resource| {
        !resource.nodes.is_empty()
            && !resource.agent.starts_with("stonith:")
            && imported
                .top_level_resource(rota_types::strip_instance_suffix(&resource.id))
                .is_some()
    });
    for resource in &running {
        if let Some(host) = resource
            .nodes
            .iter()
            .find(|host| !has_node(existing, host.as_str()) && !awaited.contains(&host.0))
        {
            return Some(format!(
                "{} runs on {host}, which is not a cluster node: no probe would find it, and it would be started a second \
                 time. Let {host} join first; if the service has been stopped since, use --force",
                resource.id
            ));
        }
    }
    running.iter().find(|resource| resource.managed).map(|resource| {
        format!(
            "Pacemaker was still managing {} when the file was written. Run 'pcs property set \
             maintenance-mode=true', export the file again, and stop Pacemaker; if it has already stopped, use \
             --force",
            resource.id
        )
    })
}

fn has_node(config: &Config, name: &str) -> bool {
    config.nodes.iter().any(|node| node.uname == name)
}

fn is_in_maintenance(config: &Config) -> bool {
    parse_bool(&failover_warnings::cluster_property(config, "maintenance-mode")) == Some(true)
}
