//! Renames the cluster or a node.
//!
//! Operation history, fencing confirmations and agents identify a node by name. A renamed node therefore leaves and
//! rejoins as a new node, so that no old record applies to it by mistake.

mod mentions;
mod plugs;

use rota_cib::Config;
use rota_cib::node::Node;
use rota_ids::NodeName;
use rota_status::{NodeCondition, StatusReport, said};
use rota_wire::admin::alter_request::What;

use super::remote::{self, Host};
use super::{enroll, hosts, keys, members};
use crate::args::Arguments;
use crate::args::Command;
use crate::args::Words;
use crate::client::{Client, Histories};
use crate::commands::cib;
use crate::error::Error;
use crate::host::directory;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "cluster node rename",
        "OLD NEW [--force]",
        "Rename a node, also in constraints and fence devices\n\nIts resources move away during \
         the rename.",
        node,
    ),
    Command::new(
        "cluster node rename-cib",
        "OLD NEW [--force]",
        "Rename a node in the configuration only",
        in_configuration,
    ),
    Command::new("cluster rename", "NAME [--force]", "Rename the running cluster", cluster),
];

/// `rota cluster rename NAME`
///
/// # Errors
/// When rules use the name and `--force` is missing, or the cluster refuses.
pub fn cluster(words: &Words<'_>) -> Result<(), Error> {
    let [name] = words.words() else {
        return Err(Error::Usage("rota cluster rename NAME".to_owned()));
    };
    let mut client = Client::connect()?;
    let (cib, _) = client.cib_and_name(Histories::LeftOut)?;
    let asking = ["#cluster-name", "#site-name"].map(|word| mentions::holders(&cib.config, word));
    doubt(words, "these rules may depend on the cluster's name", &asking.concat())?;
    client.alter(What::Name((*name).to_owned()))?;
    out!("The cluster is now named {name}.");
    Ok(())
}

/// `rota cluster node rename-cib OLD NEW`
///
/// # Errors
/// When OLD is still a node, or references to it would remain and `--force` is missing.
pub fn in_configuration(words: &Words<'_>) -> Result<(), Error> {
    let (old, new) = names(words)?;
    let mut client = Client::connect()?;
    if client.status()?.nodes.iter().any(|node| node.name.as_str() == old) {
        return Err(Error::Refused(format!(
            "cannot rename the node only in the CIB: {old} is still a node of this cluster, and fencing would \
             stop working for it. Instead use 'rota cluster node rename {old} {new}'"
        )));
    }
    let (cib, _) = client.cib_and_name(Histories::LeftOut)?;
    say_what_is_left(words, &cib.config)?;
    if renamed(words, &cib.config)? == cib.config {
        out!("No constraint, fencing level or fence device names {old}. Nothing was changed.");
        return Ok(());
    }
    // A typo would give the node another machine's plug.
    if !mentions::names(&cib.config, old, new) {
        let what = format!(
            "the configuration does not refer to {old}, and {new} would be fenced through this plug"
        );
        doubt(words, &what, &[old.to_owned()])?;
    }
    cib::push(&mut client, words, |now| Ok((renamed(words, &now.config)?, now)))?;
    out!(
        "Constraints, fencing levels and fence devices now refer to {new} instead of {old}; {new} uses the plugs of \
         {old}."
    );
    Ok(())
}

/// `rota cluster node rename OLD NEW`
///
/// # Errors
/// Before any change, when OLD is not another member, is unreachable by ssh, or as [`in_configuration`]. Later errors
/// list the remaining steps.
pub fn node(words: &Words<'_>) -> Result<(), Error> {
    let (old, new) = names(words)?;
    let mut client = Client::connect()?;
    let (report, (cib, _)) = (client.status()?, client.cib_and_name(Histories::LeftOut)?);
    let old = crate::commands::stonith::node_named(&report, old).unwrap_or(old);
    let is_witness = may_leave(&report, old, new)?;
    hosts::can_remove(&report.nodes, &[old], &hosts::leaving(&cib.status.nodes))?;
    if mentions::names(&cib.config, new, old) {
        return Err(is_taken(new));
    }
    say_what_is_left(words, &cib.config)?;
    let host = Host::known(old);
    let knows_how = remote::on(&host, &["cluster", "join", "--help"], "");
    knows_how
        .and_then(|help| {
            crate::client::compat::supports_rejoin(&help)
                .then_some(())
                .ok_or("the node runs an older release of Rota".into())
        })
        .map_err(|why| {
            Error::Refused(format!(
                "the rename needs to run 'rota' on node {old} over ssh, which failed, so nothing \
                 was changed: {why}"
            ))
        })?;
    let join = join_words(old, new, is_witness)?;

    let node = Arguments { tail: vec![(*old).to_owned()], ..Arguments::default() };
    super::hosts::stop(&node.words())?;
    // Agents write attributes while they stop.
    let mut client = Client::connect()?;
    client.catch_up()?;
    let nodes = client.cib_and_name(Histories::LeftOut)?.0.config.nodes;
    let entry = nodes.into_iter().find(|entry| entry.uname == old).unwrap_or_default();
    let entry = Node { uname: new.into(), ..entry };
    // After the removal only this process has the node's entry, and it may be killed at any moment.
    out!("{}", by_hand(old, &join, &entry));
    if let Err(error) = client.remove_node(old) {
        remote::on(&host, &["cluster", "start"], "").map_err(Error::Refused)?;
        return Err(Error::Refused(format!(
            "the rename failed: {old} keeps its name, and was started again. Check that node for \
             unmanaged resources, which prevent a rename ({error})"
        )));
    }
    come_back(words, &host, &join, entry, report.keys.number + 1).map_err(|error| {
        Error::Unsettled(format!(
            "{old} was removed, but has not rejoined as {new}: {error}\nContinue manually with the commands above"
        ))
    })?;
    out!("Renamed {old} to {new}.");
    Ok(())
}

fn names<'a>(words: &Words<'a>) -> Result<(&'a str, &'a str), Error> {
    let &[old, new] = words.words() else {
        return Err(Error::Usage("give the node's old name and its new name".to_owned()));
    };
    NodeName::from(new).check().map_err(|why| Error::Usage(why.to_string()))?;
    Ok((old, new))
}

/// Checks that the node can leave and rejoin. Returns whether it is a witness.
fn may_leave(report: &StatusReport, old: &str, new: &str) -> Result<bool, Error> {
    let find = |name: &str| report.nodes.iter().find(|node| node.name.as_str() == name);
    let refused = |why: String| Err(Error::Refused(why));
    let is_away = |state| matches!(state, NodeCondition::Offline | NodeCondition::Unclean);
    if report.via.as_str() == old {
        return refused(format!(
            "{old} is this host, which has to leave the cluster: run this on another node"
        ));
    }
    enroll::can_be_asked(report, &[old])?;
    // No node can join until all have completed the key rotation that follows the removal.
    let away = report.nodes.iter().find(|node| is_away(node.state));
    match (find(old), find(new), away) {
        (None, ..) => refused(format!("there is no node '{old}'; 'rota status' lists them")),
        (_, Some(_), _) => refused(format!("{new} is a node already")),
        (_, _, Some(away)) => {
            refused(format!("{} is offline: start it first, or remove it", away.name))
        }
        (Some(node), None, None) => Ok(node.witness),
    }
}

/// The commands that finish an interrupted rename.
fn by_hand(old: &str, join: &[String], entry: &Node) -> String {
    let (new, join) = (&entry.uname, join.join(" "));
    let said = said::attribute_commands(entry).into_iter();
    let said: String = said.map(|line| format!("{line}\n")).collect();
    format!(
        "If this is interrupted, run the remaining steps by hand:\n  rota cluster node remove {old}\n  rota \
         cluster node rename-cib {old} {new}\n  rota cluster token\n  rota {join}  # on that host; replace '-' \
         with the token\n\
         {said}  rota cluster start  # there"
    )
}

/// The configuration with the new name.
fn renamed(words: &Words<'_>, config: &Config) -> Result<Config, Error> {
    let (old, new) = names(words)?;
    let mut after = config.clone();
    if mentions::names(config, new, old) {
        // If only the new name occurs, the rename was already done.
        return if mentions::names(config, old, new) { Err(is_taken(new)) } else { Ok(after) };
    }
    mentions::rename(&mut after, old, new);
    plugs::keep(config, &mut after, old, new)?;
    Ok(after)
}

/// The error for a name in use, whose plugs and bans the node would inherit.
fn is_taken(new: &str) -> Error {
    Error::Refused(format!(
        "cannot rename the node: constraints, fencing levels or fence devices already use the name {new}. Nothing \
         was changed; remove those references first ('rota config' shows where)"
    ))
}

fn say_what_is_left(words: &Words<'_>, config: &Config) -> Result<(), Error> {
    let (old, new) = names(words)?;
    let left = mentions::left(&renamed(words, config)?, old, new);
    doubt(
        words,
        &format!("these configuration elements may refer to {old}, and must be changed manually"),
        &left,
    )
}

fn doubt(words: &Words<'_>, what: &str, which: &[String]) -> Result<(), Error> {
    if which.is_empty() {
        return Ok(());
    }
    if words.has("--force") {
        eprintln!("warning: {what}: {}", which.join(", "));
        return Ok(());
    }
    Err(Error::Doubted(format!(
        "{what}: {}. Nothing was changed; to continue anyway, use --force",
        which.join(", ")
    )))
}

/// The join command. It does not start the daemon: rules may need the node's attributes, which are restored first.
fn join_words(old: &str, new: &str, is_witness: bool) -> Result<Vec<String>, Error> {
    let roster = directory(None).roster()?;
    let links = roster.members.iter().filter(|member| member.name == old).flat_map(members::links);
    let mut words =
        ["cluster", "join", "-", "--anew", "--no-start", "--node", new].map(String::from).to_vec();
    words.extend(links.flat_map(|(_, address)| ["--link".to_owned(), address.to_string()]));
    words.extend(is_witness.then(|| "--witness".to_owned()));
    Ok(words)
}

/// Updates the configuration and rejoins the host after its removal. `entry` is its former node entry.
fn come_back(
    words: &Words<'_>,
    host: &Host<'_>,
    join: &[String],
    entry: Node,
    keys_number: u64,
) -> Result<(), Error> {
    let (_, new) = names(words)?;
    let mut client = Client::connect()?;
    cib::push(&mut client, words, |now| Ok((renamed(words, &now.config)?, now)))?;
    keys::wait_for(keys_number)?;
    let join: Vec<&str> = join.iter().map(String::as_str).collect();
    remote::on(host, &join, &client.token(super::TOKEN_VALID)?).map_err(Error::Refused)?;
    cib::push(&mut client, words, |now| {
        let mut config = now.config.clone();
        for node in config.nodes.iter_mut().filter(|node| node.uname == new) {
            *node = Node { id: node.id.clone(), ..entry.clone() };
        }
        Ok((config, now))
    })?;
    remote::on(host, &["cluster", "start"], "").map_err(Error::Refused)?;
    hosts::until_online(&[new.to_owned()], hosts::JOIN_PATIENCE)
}
