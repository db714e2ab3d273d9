//! Renames the cluster or a node.
//!
//! Operation history, fencing confirmations and agents identify a node by name. A renamed node therefore leaves and
//! rejoins as a new node, so that no old record applies to it by mistake.

mod plugs;
mod references;

use rota_cib::Config;
use rota_cib::node::Node;
use rota_client::client::{Client, OpHistory};
use rota_client::command::Command;
use rota_client::host::config_directory;
use rota_client::out;
use rota_edit::args::{Arguments, CommandArgs};
use rota_edit::error::Error;
use rota_protocol::cluster_settings::ClusterSetting;
use rota_protocol::request::ClientRequest;
use rota_status::{NodeCondition, Status, removed_node_settings};
use rota_types::NodeName;

use super::ssh::{self, SshHost};
use super::{keys, members, setup, start_stop};
use crate::commands::cib;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "cluster node rename",
        "OLD NEW [--force]",
        "Rename a node, also in constraints and fence devices\n\nIts resources move away during \
         the rename.",
        rename_node,
    ),
    Command::new(
        "cluster node rename-cib",
        "OLD NEW [--force]",
        "Rename a node in the configuration only",
        rename_node_in_cib,
    ),
    Command::new("cluster rename", "NAME [--force]", "Rename the running cluster", rename_cluster),
];

/// `rota cluster rename NAME`
///
/// # Errors
/// When rules use the name and `--force` is missing, or the cluster refuses.
pub fn rename_cluster(args: &CommandArgs<'_>) -> Result<(), Error> {
    let [name] = args.positionals() else {
        return Err(Error::Usage("rota cluster rename NAME".to_owned()));
    };
    let mut client = Client::connect()?;
    let (cib, _) = client.cib_and_local_node(OpHistory::Omit)?;
    let dependent_rules =
        ["#cluster-name", "#site-name"].map(|word| references::ids_containing(&cib.config, word));
    require_force(args, "these rules may depend on the cluster's name", &dependent_rules.concat())?;
    client.submit(&ClientRequest::ChangeSetting(ClusterSetting::Name((*name).into())))?;
    out!("The cluster is now named {name}.");
    Ok(())
}

/// `rota cluster node rename-cib OLD NEW`
///
/// # Errors
/// When OLD is still a node, or references to it would remain and `--force` is missing.
pub fn rename_node_in_cib(args: &CommandArgs<'_>) -> Result<(), Error> {
    let (old, new) = parse_old_and_new(args)?;
    let mut client = Client::connect()?;
    if client.status()?.nodes.iter().any(|node| node.name.as_str() == old) {
        return Err(Error::Refused(format!(
            "cannot rename the node only in the CIB: {old} is still a node of this cluster, and fencing would \
             stop working for it. Instead use 'rota cluster node rename {old} {new}'"
        )));
    }
    let (cib, _) = client.cib_and_local_node(OpHistory::Omit)?;
    check_remaining_references(args, &cib.config)?;
    if renamed_config(args, &cib.config)? == cib.config {
        out!("No constraint, fencing level or fence device names {old}. Nothing was changed.");
        return Ok(());
    }
    // Require --force for an unknown old name: a typo would give the node another machine's plug.
    if !references::references_node(&cib.config, old, new) {
        let problem = format!(
            "the configuration does not refer to {old}, and {new} would be fenced through this plug"
        );
        require_force(args, &problem, &[old.to_owned()])?;
    }
    cib::push_config(&mut client, args, |current| {
        Ok((renamed_config(args, &current.config)?, current))
    })?;
    out!(
        "Constraints, fencing levels and fence devices now refer to {new} instead of {old}; {new} uses the plugs of \
         {old}."
    );
    Ok(())
}

/// `rota cluster node rename OLD NEW`
///
/// # Errors
/// When OLD is not another member, is unreachable by ssh, or fails the checks of [`rename_node_in_cib`]; nothing is
/// changed in these cases. Later errors list the remaining steps.
pub fn rename_node(args: &CommandArgs<'_>) -> Result<(), Error> {
    let (old, new) = parse_old_and_new(args)?;
    let mut client = Client::connect()?;
    let (report, (cib, _)) = (client.status()?, client.cib_and_local_node(OpHistory::Omit)?);
    let old = crate::commands::stonith::find_node_name(&report, old).unwrap_or(old);
    let is_witness = check_can_rejoin(&report, old, new)?;
    start_stop::check_quorum_after_removal(
        &report.nodes,
        &[old],
        &start_stop::shutting_down_nodes(&cib.status.nodes),
    )?;
    if references::references_node(&cib.config, new, old) {
        return Err(name_in_use_error(new));
    }
    check_remaining_references(args, &cib.config)?;
    let host = SshHost::from_roster(old);
    // Any harmless command shows whether ssh works.
    ssh::run_on_host(&host, &["cluster", "join", "--help"], "").map_err(|reason| {
        Error::Refused(format!(
            "the rename needs to run 'rota' on node {old} over ssh, which failed, so nothing \
                 was changed: {reason}"
        ))
    })?;
    let join = join_args(old, new, is_witness)?;

    let node = Arguments { tail: vec![(*old).to_owned()], ..Arguments::default() };
    super::start_stop::stop(&node.view())?;
    // Read the node's attributes only after the stop, because agents write attributes while stopping.
    let mut client = Client::connect()?;
    client.catch_up()?;
    let nodes = client.cib_and_local_node(OpHistory::Omit)?.0.config.nodes;
    let entry = nodes.into_iter().find(|entry| entry.uname == old).unwrap_or_default();
    let entry = Node { uname: new.into(), ..entry };
    // Print recovery steps first: after the removal, killing this process would lose the node's attributes.
    out!("{}", manual_recovery_steps(old, &join, &entry));
    if let Err(error) = client.submit(&ClientRequest::Remove { node: old.into(), keys: None }) {
        ssh::run_on_host(&host, &["cluster", "start"], "").map_err(Error::Refused)?;
        return Err(Error::Refused(format!(
            "the rename failed: {old} keeps its name, and was started again. Check that node for \
             unmanaged resources, which prevent a rename ({error})"
        )));
    }
    rejoin_node(args, &host, &join, entry, report.keys.number + 1).map_err(|error| {
        Error::Unsettled(format!(
            "{old} was removed, but has not rejoined as {new}: {error}\nContinue manually with the commands above"
        ))
    })?;
    out!("Renamed {old} to {new}.");
    Ok(())
}

fn parse_old_and_new<'a>(args: &CommandArgs<'a>) -> Result<(&'a str, &'a str), Error> {
    let &[old, new] = args.positionals() else {
        return Err(Error::Usage("give the node's old name and its new name".to_owned()));
    };
    NodeName::from(new).validate().map_err(|reason| Error::Usage(reason.to_string()))?;
    Ok((old, new))
}

/// Checks that the node can leave and rejoin. Returns whether it is a witness.
fn check_can_rejoin(report: &Status, old: &str, new: &str) -> Result<bool, Error> {
    let find = |name: &str| report.nodes.iter().find(|node| node.name.as_str() == name);
    let refused = |reason: String| Err(Error::Refused(reason));
    let is_offline = |state| matches!(state, NodeCondition::Offline | NodeCondition::Unclean);
    if report.via.as_str() == old {
        return refused(format!(
            "{old} is this host, which has to leave the cluster: run this on another node"
        ));
    }
    setup::check_stoppable(report, &[old])?;
    // An offline node would block the key rotation that follows the removal, and therefore the rejoin.
    let offline = report.nodes.iter().find(|node| is_offline(node.state));
    match (find(old), find(new), offline) {
        (None, ..) => refused(format!("there is no node '{old}'; 'rota status' lists them")),
        (_, Some(_), _) => refused(format!("{new} is a node already")),
        (_, _, Some(offline)) => {
            refused(format!("{} is offline: start it first, or remove it", offline.name))
        }
        (Some(node), None, None) => Ok(node.witness),
    }
}

/// The commands that finish an interrupted rename.
fn manual_recovery_steps(old: &str, join: &[String], entry: &Node) -> String {
    let (new, join) = (&entry.uname, join.join(" "));
    let commands = removed_node_settings::attribute_commands(entry).into_iter();
    let commands: String = commands.map(|line| format!("{line}\n")).collect();
    format!(
        "If this is interrupted, run the remaining steps by hand:\n  rota cluster node remove {old}\n  rota \
         cluster node rename-cib {old} {new}\n  rota cluster token\n  rota {join}  # on that host; replace '-' \
         with the token\n\
         {commands}  rota cluster start  # there"
    )
}

/// A copy of `config` in which references to the node use its new name.
fn renamed_config(args: &CommandArgs<'_>, config: &Config) -> Result<Config, Error> {
    let (old, new) = parse_old_and_new(args)?;
    let mut after = config.clone();
    if references::references_node(config, new, old) {
        // If only the new name occurs, the rename was already done.
        return if references::references_node(config, old, new) {
            Err(name_in_use_error(new))
        } else {
            Ok(after)
        };
    }
    references::rename_references(&mut after, old, new);
    plugs::preserve_plugs(config, &mut after, old, new)?;
    Ok(after)
}

/// The error for a new name that the configuration already uses; the node would inherit its plugs and bans.
fn name_in_use_error(new: &str) -> Error {
    Error::Refused(format!(
        "cannot rename the node: constraints, fencing levels or fence devices already use the name {new}. Nothing \
         was changed; remove those references first ('rota config' shows where)"
    ))
}

fn check_remaining_references(args: &CommandArgs<'_>, config: &Config) -> Result<(), Error> {
    let (old, new) = parse_old_and_new(args)?;
    let remaining = references::remaining_references(&renamed_config(args, config)?, old, new);
    require_force(
        args,
        &format!("these configuration elements may refer to {old}, and must be changed manually"),
        &remaining,
    )
}

fn require_force(args: &CommandArgs<'_>, problem: &str, ids: &[String]) -> Result<(), Error> {
    if ids.is_empty() {
        return Ok(());
    }
    if args.has_option("--force") {
        eprintln!("warning: {problem}: {}", ids.join(", "));
        return Ok(());
    }
    Err(Error::NeedsForce(format!(
        "{problem}: {}. Nothing was changed; to continue anyway, use --force",
        ids.join(", ")
    )))
}

/// The `cluster join` arguments for the renamed host. They include `--no-start`, because the node's attributes must be
/// restored before rules evaluate them.
fn join_args(old: &str, new: &str, is_witness: bool) -> Result<Vec<String>, Error> {
    let roster = config_directory(None).roster()?;
    let links =
        roster.members.iter().filter(|member| member.name == old).flat_map(members::numbered_links);
    let mut words =
        ["cluster", "join", "-", "--anew", "--no-start", "--node", new].map(String::from).to_vec();
    words.extend(links.flat_map(|(_, address)| ["--link".to_owned(), address.to_string()]));
    words.extend(is_witness.then(|| "--witness".to_owned()));
    Ok(words)
}

/// Updates the configuration and rejoins the host after its removal. `entry` is its former node entry.
fn rejoin_node(
    args: &CommandArgs<'_>,
    host: &SshHost<'_>,
    join: &[String],
    entry: Node,
    key_generation: u64,
) -> Result<(), Error> {
    let (_, new) = parse_old_and_new(args)?;
    let mut client = Client::connect()?;
    cib::push_config(&mut client, args, |current| {
        Ok((renamed_config(args, &current.config)?, current))
    })?;
    keys::wait_for_rotation(key_generation)?;
    let join: Vec<&str> = join.iter().map(String::as_str).collect();
    ssh::run_on_host(host, &join, &client.create_join_token(super::DEFAULT_TOKEN_LIFETIME)?)
        .map_err(Error::Refused)?;
    cib::push_config(&mut client, args, |current| {
        let mut config = current.config.clone();
        for node in config.nodes.iter_mut().filter(|node| node.uname == new) {
            *node = Node { id: node.id.clone(), ..entry.clone() };
        }
        Ok((config, current))
    })?;
    ssh::run_on_host(host, &["cluster", "start"], "").map_err(Error::Refused)?;
    start_stop::wait_until_online(&[new.to_owned()], start_stop::JOIN_TIMEOUT)
}
