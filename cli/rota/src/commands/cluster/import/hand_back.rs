//! `rota cluster import --abort`: returns the services to Pacemaker, with the changes made under Rota.
//!
//! The state of the hosts determines what is left to do, so the command works on any member, after an interruption at
//! any step. Pacemaker leaves maintenance mode only after every host has stopped and disabled Rota.

use std::collections::BTreeSet;
use std::time::Duration;

use rota_cib::constraint::Role;
use rota_cib::node::Node;
use rota_cib::nvset::NvSet;
use rota_cib::{Cib, Config};
use rota_client::agents::HostAgents;
use rota_client::client::Client;
use rota_client::host::config_directory;
use rota_client::out;
use rota_client::transaction::merge::merge;
use rota_edit::adapt_pacemaker_config;
use rota_edit::error::Error;
use rota_types::strip_instance_suffix;

use super::hosts::{self, Fact, Host};
use super::takeover::{Hosts, await_condition};
use super::transient_state::TransientState;
use super::{checks, is_in_maintenance, pacemaker};
use crate::commands::cib::is_initial_config;

/// How long Pacemaker may take to elect a DC, and again to probe the services.
const PACEMAKER_TIMEOUT: Duration = Duration::from_secs(180);

/// Pacemaker starts at boot on the hosts where Rota did.
const STOP_ROTA: &str = "
if systemctl --quiet is-enabled rotad.service; then
    systemctl --quiet enable corosync.service pacemaker.service || exit
fi
systemctl --quiet disable --now rotad.service";

const SWITCH_REMOTE: &str = "systemctl --quiet disable --now rota-remoted.service &&
systemctl --quiet enable --now pacemaker_remote.service";

pub(super) fn run(force: bool) -> Result<(), Error> {
    let members = members()?;
    let states = hosts::in_parallel(&members, pacemaker_state);
    let states = states.into_iter().collect::<Result<Vec<_>, _>>()?;
    let rota = Client::connect()?.cib()?;
    for (host, (_, cib)) in members.iter().zip(&states) {
        if let Some(it) = members.iter().find(|it| !super::has_node(&cib.config, &it.name)) {
            return Err(refusal(&format!("its CIB on {} has no node {}", host.name, it.name)));
        }
    }
    // The import stops Pacemaker only after Rota has the configuration.
    if is_initial_config(&rota.config) && states.iter().all(|(is_active, _)| *is_active) {
        pacemaker::leave_maintenance(&Host::local())?;
        return remove_rota(&members).inspect(|()| out!("Pacemaker manages the services."));
    }
    if states.iter().any(|(_, cib)| !is_in_maintenance(&cib.config)) {
        return Err(refusal("it is not in maintenance mode on every host"));
    }
    let hosts = Hosts { members, remotes: hosts::remote_hosts(&rota, &rota.config) };
    for (host, survey) in hosts.remotes.iter().zip(hosts::in_parallel(&hosts.remotes, Host::survey))
    {
        if !survey.is_ok_and(|it| it.has(Fact::PacemakerRemoteInstalled)) && !force {
            return Err(Error::NeedsForce(format!(
                "remote node {} cannot be reached or lacks Pacemaker Remote, so Pacemaker would \
                 fence it. Nothing was changed; to continue anyway, use --force",
                host.name
            )));
        }
    }
    if let Some((_, old)) = states.iter().max_by_key(|(_, cib)| cib.header.version) {
        pacemaker::validate_config(&Host::local(), &config_for_pacemaker(old, &rota.config)?)?;
    }
    hand_back(&hosts, force)
}

fn refusal(reason: &str) -> Error {
    Error::Refused(format!(
        "the services cannot return to Pacemaker: {reason}. Nothing was changed. If Pacemaker \
         already manages them, delete Rota's cluster with 'rota cluster destroy --all'"
    ))
}

/// The members of this host's Rota cluster.
fn members() -> Result<Vec<Host>, Error> {
    let directory = config_directory(None);
    if !directory.is_provisioned() {
        return Err(Error::Refused(
            "this host is in no Rota cluster, so there is no import to undo".into(),
        ));
    }
    let own = directory.base_settings()?.node_id;
    let hosts = directory.roster()?.members.into_iter().map(|member| Host {
        is_local: member.node_id == own,
        addresses: member.links.iter().map(std::net::SocketAddr::ip).collect(),
        name: member.name,
    });
    Ok(hosts.collect())
}

/// Whether Pacemaker runs on a host, and the CIB that it has there or would start with.
fn pacemaker_state(host: &Host) -> Result<(bool, Cib), Error> {
    let survey = host.survey()?;
    if !survey.has(Fact::PacemakerInstalled) {
        return Err(refusal(&format!("it is not installed on {}", host.name)));
    }
    let is_active = survey.has(Fact::PacemakerActive);
    let cib = if is_active { pacemaker::live_cib(host) } else { pacemaker::saved_cib(host) }?;
    Ok((is_active, cib))
}

fn hand_back(hosts: &Hosts, force: bool) -> Result<(), Error> {
    let local = Host::local();
    out!(
        "Starting Pacemaker in maintenance mode; the services run unmonitored until it has probed them."
    );
    local.run(
        "put Rota into maintenance mode",
        "rota property set maintenance-mode=true && rota wait",
    )?;
    let script = "systemctl --quiet unmask pacemaker.service && systemctl start corosync.service pacemaker.service";
    hosts::run_on_all(&hosts.members, "start Pacemaker", script)?;
    await_condition(PACEMAKER_TIMEOUT, || {
        let cib = pacemaker::live_cib(&local)?;
        let absent = hosts::member_names(&cib.config).find(|it| !pacemaker::has_joined(&cib, it));
        Ok(absent.map(|name| format!("node {name} has not joined Pacemaker")))
    })?;
    carry_over(&local, force)?;
    stop_rota(&hosts.members)?;
    let switched = hosts::run_on_all(&hosts.remotes, "start Pacemaker Remote", SWITCH_REMOTE);
    switched.or_else(|error| if force { Ok(()) } else { Err(error) })?;
    pacemaker::leave_maintenance(&local)?;
    out!("Pacemaker manages the services.");
    delete_rota(&hosts.members, &hosts.remotes)
}

/// Gives Pacemaker the configuration, attributes and tickets, and waits until it has found the services.
fn carry_over(local: &Host, force: bool) -> Result<(), Error> {
    let (rota, old) = (Client::connect()?.cib()?, pacemaker::live_cib(local)?);
    let config = config_for_pacemaker(&old, &rota.config)?;
    if config != old.config {
        pacemaker::replace_config(local, &config)?;
    }
    let members = Vec::from_iter(hosts::member_names(&config));
    let commands = TransientState::from_cib(&rota, true).pacemaker_commands(&members);
    // Agents read the attributes in their probes.
    let script = format!("set -e\n{commands}crm_resource --refresh\n{}\n", pacemaker::WAIT);
    local.run_with_input("restore the attributes and tickets", "sh", &script)?;
    let expected = placement(&rota, &members);
    let found = await_condition(if force { Duration::ZERO } else { PACEMAKER_TIMEOUT }, || {
        let found = placement(&pacemaker::live_cib(local)?, &members);
        Ok(expected.symmetric_difference(&found).next().map(|(id, node, _)| {
            format!(
                "Pacemaker and Rota disagree about {id} on {node}, so both stay in maintenance \
                 mode. To continue anyway, add --force"
            )
        }))
    });
    if force { Ok(()) } else { found }
}

/// Each service on a member, with its node and whether it is promoted. Pacemaker connects to remote nodes only outside
/// maintenance mode, and then probes them before it starts anything.
fn placement(cib: &Cib, members: &[&str]) -> BTreeSet<(String, String, bool)> {
    let mut found = BTreeSet::new();
    for instance in checks::services(cib) {
        let id = strip_instance_suffix(&instance.id);
        let nodes = instance.nodes.iter().filter(|node| members.contains(&node.as_str()));
        found.extend(
            nodes.map(|it| (id.to_owned(), it.to_string(), instance.role == Role::Promoted)),
        );
    }
    found
}

/// Pacemaker's configuration with the changes made since the import. What the import left out stays.
fn config_for_pacemaker(old: &Cib, current: &Config) -> Result<Config, Error> {
    let (imported, _) = adapt_pacemaker_config(
        &old.config,
        &HostAgents::default(),
        rota_client::host::clock::now(),
        rota_client::host::clock::zone(),
    );
    let changed = Config { nodes: imported.nodes.clone(), ..current.clone() };
    let mut config = merge(&imported, &changed, old)?;
    // Nodes are matched by name, because their IDs differ. Agents keep promotion scores in their attributes.
    for node in &current.nodes {
        match config.nodes.iter_mut().find(|it| it.uname == node.uname) {
            Some(known) => {
                known.attributes = with_distinct_ids(&node.attributes, &known.attributes);
                known.utilization = with_distinct_ids(&node.utilization, &known.utilization);
            }
            None => config.nodes.push(Node::clone(node)),
        }
    }
    Ok(config)
}

/// Renames the sets that are not in `known`. Their IDs contain Rota's node ID, which Pacemaker may generate later for
/// another node.
fn with_distinct_ids(sets: &[NvSet], known: &[NvSet]) -> Vec<NvSet> {
    let mut sets = sets.to_vec();
    for set in sets.iter_mut().filter(|set| known.iter().all(|it| it.id != set.id)) {
        let ids = set.pairs.iter_mut().map(|pair| &mut pair.id).chain([&mut set.id]);
        ids.flatten().for_each(|id| *id = format!("rota-{id}").into());
    }
    sets
}

/// Removes a Rota cluster that has no configuration, while Pacemaker manages the services.
pub(super) fn remove_rota(members: &[Host]) -> Result<(), Error> {
    stop_rota(members)?;
    delete_rota(members, &[])
}

fn stop_rota(members: &[Host]) -> Result<(), Error> {
    // An orderly stop of all nodes is faster, but needs quorum. The units are stopped in any case.
    let _ = Host::local().run("stop Rota", "rota cluster stop --all --force --request-timeout=60");
    hosts::run_on_all(members, "stop Rota", STOP_ROTA)
}

/// This host goes last, because it holds the list of the others.
fn delete_rota(members: &[Host], remotes: &[Host]) -> Result<(), Error> {
    let purpose = "delete Rota's cluster files";
    let (local, others): (Vec<_>, Vec<_>) = members.iter().cloned().partition(|it| it.is_local);
    hosts::run_on_all(&others, purpose, "rota cluster destroy --yes")?;
    hosts::run_on_all(&local, purpose, "rota cluster destroy --yes")?;
    hosts::run_on_all(remotes, purpose, "rm -rf /etc/rota/remote-identity /run/rota")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cib(nodes: &str, resources: &str, constraints: &str) -> Cib {
        let text = format!(
            "<cib><configuration><crm_config/><nodes>{nodes}</nodes><resources>
             <primitive id='r1' class='ocf' provider='pacemaker' type='remote'/>
             <primitive id='app' class='ocf' provider='heartbeat' type='Dummy'/>{resources}</resources>
             <constraints>{constraints}</constraints></configuration></cib>"
        );
        rota_cib::xml::read(text.as_bytes()).unwrap()
    }

    #[test]
    fn changes_return_under_pacemakers_node_ids_and_omitted_parts_stay() {
        let unsupported = "<rsc_order id='o' first='app' then='r1'/>";
        let old = cib("<node id='1' uname='a'/><node id='2' uname='b'/>", "", unsupported);
        let score = "<instance_attributes id='nodes-1'><nvpair id='nodes-1-m' name='master-db' \
                     value='1001'/></instance_attributes>";
        let current = cib(
            &format!("<node id='1' uname='b'>{score}</node><node id='2' uname='a'/>"),
            "<primitive id='new' class='ocf' provider='heartbeat' type='Dummy'/>",
            "",
        );
        let config = config_for_pacemaker(&old, &current.config).unwrap();
        assert_eq!(config.constraints, old.config.constraints);
        assert_eq!(config.resources, current.config.resources);
        let [a, b] = &config.nodes[..] else { panic!("{:?}", config.nodes) };
        assert_eq!(*a, old.config.nodes[0]);
        assert_eq!((b.id.as_str(), b.attributes[0].id.as_deref()), ("2", Some("rota-nodes-1")));
        assert_eq!(b.attributes[0].get("master-db").unwrap(), "1001");
    }
}
