//! `rota cluster import` without files: takes the services over from the Pacemaker cluster that runs on this host.
//!
//! Only one manager is ever outside maintenance mode with a configuration. Rota leaves maintenance mode only after
//! every host has stopped and disabled Pacemaker, and has saved Pacemaker's maintenance mode on disk.

use std::time::{Duration, Instant};

use rota_cib::Cib;
use rota_client::client::Client;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_types::shell::quote;

use super::checks::{self, HostRole};
use super::corosync::CorosyncConf;
use super::hosts::{self, Fact, Host};
use super::{Source, hand_back, pacemaker};

/// How long hosts may take to join, and links to come up.
const JOIN_TIMEOUT: Duration = Duration::from_secs(60);

/// How long the probes of all resources may take.
const PROBE_TIMEOUT: Duration = Duration::from_secs(600);

/// Rota starts at boot on the hosts where Pacemaker did. The mask keeps configuration management from starting a second
/// manager; it fails only if the administrator has a unit file of that name.
const STOP_PACEMAKER: &str = "
if systemctl --quiet is-enabled pacemaker.service; then systemctl --quiet enable rotad.service || exit; fi
systemctl --quiet disable pacemaker.service corosync.service &&
systemctl stop pacemaker.service && systemctl stop corosync.service || exit
systemctl --quiet mask pacemaker.service || true";

const STOP_PACEMAKER_REMOTE: &str = "systemctl --quiet disable --now pacemaker_remote.service";

/// The hosts to take over.
pub(super) struct Hosts {
    pub members: Vec<Host>,
    pub remotes: Vec<Host>,
}

pub(super) fn run(args: &CommandArgs<'_>) -> Result<(), Error> {
    let local = Host::local().survey()?;
    if !local.has(Fact::PacemakerInstalled) || !local.has(Fact::PacemakerActive) {
        return Err(Error::Usage(
            "Pacemaker is not running on this host. Run the command on one of its members, or \
             give an export of its CIB with --cib FILE. If Rota has already taken over, see 'rota status'; --abort undoes that"
                .to_owned(),
        ));
    }
    let cib = pacemaker::live_cib(&Host::local())?;
    let corosync = CorosyncConf::read(pacemaker::COROSYNC_CONF, &cib.config)?;
    let source = Source::new(cib, corosync);
    let hosts = Hosts {
        members: pacemaker::members(&source.cib)?,
        remotes: hosts::remote_hosts(&source.cib, &source.config),
    };
    check(&source, &hosts, &local.version, args.has_option("--force"))?;
    if args.has_option("--dry-run") {
        out!("{} can be taken over. Nothing was changed.", source.size());
        return Ok(());
    }
    if let Err(error) =
        create_cluster(source.corosync.cluster_name().unwrap_or("rota"), &hosts.members)
    {
        return Err(undone(&error, hand_back::remove_rota(&hosts.members)));
    }
    if let Err(error) = transfer(args, source.corosync, &hosts) {
        out!("The import failed, so the services return to Pacemaker.");
        return Err(undone(&error, hand_back::run(false)));
    }
    activate(args.has_option("--force"))
}

/// Prints everything that would differ, and fails if the takeover cannot work or would do harm.
fn check(source: &Source, hosts: &Hosts, version: &str, force: bool) -> Result<(), Error> {
    let mut problems = checks::cluster_problems(&source.cib);
    let mut harm = source.obstacles.clone();
    for (role, hosts) in [(HostRole::Member, &hosts.members), (HostRole::Remote, &hosts.remotes)] {
        for (Host { name, .. }, survey) in hosts.iter().zip(hosts::in_parallel(hosts, Host::survey))
        {
            match survey {
                Err(error) => problems.push(error.to_string()),
                Ok(survey) => {
                    let found = checks::host_problems(&survey, role, version);
                    problems.extend(found.iter().map(|it| format!("{name}: {it}")));
                    harm.extend(survey.has(Fact::DrbdHandler).then(|| {
                        format!(
                            "{name}: DRBD's fence-peer handler would call Pacemaker's tools, and I/O \
                             would freeze. Put /usr/lib/rota/tools first in its PATH"
                        )
                    }));
                }
            }
        }
    }
    let moves = checks::predicted_disturbances(&source.cib, &source.config);
    harm.extend(moves.iter().map(|it| format!("would disturb a service: {it}")));
    source.notes.iter().chain(&source.state().omissions()).for_each(|note| out!("{note}"));
    let list = |lines: &[String]| String::from_iter(lines.iter().map(|it| format!("\n  {it}")));
    if !problems.is_empty() {
        return Err(Error::Refused(format!(
            "the cluster cannot be taken over. Nothing was changed:{}{}",
            list(&problems),
            list(&harm)
        )));
    }
    if !harm.is_empty() && !force {
        return Err(Error::NeedsForce(format!(
            "parts of the cluster would not work as before. Nothing was changed. Resolve these, \
             or accept them with --force:{}",
            list(&harm)
        )));
    }
    harm.iter().for_each(|line| out!("{line}"));
    out!("Checked {} hosts.", hosts.members.len() + hosts.remotes.len());
    Ok(())
}

/// Forms an empty cluster beside Pacemaker, which proves that the hosts reach each other on Rota's port.
fn create_cluster(name: &str, members: &[Host]) -> Result<(), Error> {
    out!("Creating the Rota cluster; Pacemaker still manages the services.");
    let options = |host: &Host| {
        let links = host.addresses.iter().map(|address| format!(" --link {address}"));
        format!("--node {}{}", quote(&host.name), String::from_iter(links))
    };
    for host in members.iter().filter(|host| host.is_local) {
        let script = format!("rota cluster init --name {} {}", quote(name), options(host));
        host.run("create the cluster", &script)?;
    }
    for host in members.iter().filter(|host| !host.is_local) {
        let token = Client::connect()?.create_join_token(JOIN_TIMEOUT * 10)?;
        let script = format!("rota cluster join - {}", options(host));
        host.run_with_input("join the cluster", &script, &token)?;
    }
    let links = members.first().map_or(0, |host| host.addresses.len());
    let expected = members.len() * members.len().saturating_sub(1) * links;
    await_condition(JOIN_TIMEOUT, || {
        let report = Client::connect()?.status_with_all_links()?;
        let offline = report.nodes.iter().find(|node| !node.state.is_member());
        let down = report.links.iter().find(|link| !link.up);
        Ok(match (down, offline) {
            (Some(it), _) => Some(format!(
                "link {} between {} and {} is down; open UDP and TCP port {} on every link",
                it.link,
                it.from,
                it.peer,
                rota_settings::DEFAULT_PORT
            )),
            (_, Some(node)) => Some(format!("node {} has not come online", node.name)),
            _ => (report.links.len() < expected).then(|| "not all nodes report their links".into()),
        })
    })
}

/// Imports the configuration, stops Pacemaker, and has Rota probe the services in maintenance mode.
fn transfer(args: &CommandArgs<'_>, corosync: CorosyncConf, hosts: &Hosts) -> Result<(), Error> {
    out!("Stopping Pacemaker in maintenance mode; the services run unmonitored for a moment.");
    pacemaker::enter_maintenance(&Host::local())?;
    let source = Source::new(pacemaker::live_cib(&Host::local())?, corosync);
    if !super::is_in_maintenance(&source.cib.config) {
        return Err(Error::Refused("another property set overrides maintenance-mode".to_owned()));
    }
    // Tickets and transient attributes end with Pacemaker, so Rota must have them first.
    source.import(args)?;
    hosts::run_on_all(&hosts.members, "stop Pacemaker", STOP_PACEMAKER)?;
    hosts::run_on_all(&hosts.remotes, "stop Pacemaker Remote", STOP_PACEMAKER_REMOTE)?;
    hosts.members.iter().try_for_each(|host| check_saved_config(host, &source.cib))?;
    // Probe again, to notice the agents that have reached Pacemaker's tools by their full paths.
    Host::local().run("probe the services", "rota wait && rota resource refresh --force")?;
    let mut client = Client::connect()?;
    for host in &hosts.remotes {
        let token = client.create_remote_token(&host.name, JOIN_TIMEOUT * 10)?;
        host.run_with_input("join the cluster", "rota-remoted join -", &token)?;
    }
    await_condition(JOIN_TIMEOUT, || {
        let remotes = client.status()?.remotes;
        let is_online = |host: &&Host| {
            remotes.iter().any(|it| it.node.name.as_str() == host.name && it.node.state.is_member())
        };
        let absent = hosts.remotes.iter().find(|host| !is_online(host));
        Ok(absent.map(|host| format!("remote node {} has not come online", host.name)))
    })?;
    client.wait_idle(PROBE_TIMEOUT)
}

/// A change after the export would be lost, and a host without the maintenance mode could start a second manager.
fn check_saved_config(host: &Host, exported: &Cib) -> Result<(), Error> {
    if pacemaker::saved_cib(host)?.config == exported.config {
        return Ok(());
    }
    Err(Error::Refused(format!(
        "the configuration that Pacemaker saved on {} differs from the exported one",
        host.name
    )))
}

/// Ends the maintenance mode, unless the probes have found a reason to start, stop or move a service.
fn activate(force: bool) -> Result<(), Error> {
    let (cib, report) = Client::connect()?.cib_and_status()?;
    let actions = checks::disturbances(cib, Some(&report.scheduler_context));
    let list = String::from_iter(actions.iter().map(|it| format!("\n  {it}")));
    if !actions.is_empty() && !force {
        return Err(Error::Unsettled(format!(
            "Rota stays in maintenance mode and recovers nothing, because it would now disturb \
             services:{list}\nTo accept that: rota property unset maintenance-mode\nTo return to \
             Pacemaker: rota cluster import --abort"
        )));
    }
    let script = "rota property unset maintenance-mode --wait";
    Host::local().run("end Rota's maintenance mode", script)?;
    out!("Rota manages the services.{list}");
    out!("To finish: install rota-pacemaker-compat on every host, which removes Pacemaker.");
    out!("Until then, to return to Pacemaker: rota cluster import --abort");
    Ok(())
}

/// The error of a failed step, with the outcome of undoing it.
fn undone(error: &Error, undo: Result<(), Error>) -> Error {
    match undo {
        Ok(()) => Error::Refused(format!("{error}\nPacemaker manages the services, as before")),
        Err(second) => Error::Unsettled(format!(
            "{error}\nUndoing the import failed too: {second}\nResolve that, and run: rota cluster \
             import --abort"
        )),
    }
}

/// Polls until `missing` returns `None`. After `timeout`, its last answer is the error.
pub(super) fn await_condition(
    timeout: Duration,
    mut missing: impl FnMut() -> Result<Option<String>, Error>,
) -> Result<(), Error> {
    let deadline = Instant::now() + timeout;
    loop {
        let error = match missing() {
            Ok(None) => return Ok(()),
            Ok(Some(reason)) => Error::TimedOut(reason),
            // A daemon that is still starting does not answer yet.
            Err(error) => error,
        };
        if Instant::now() >= deadline {
            return Err(error);
        }
        std::thread::sleep(Duration::from_millis(500));
    }
}
