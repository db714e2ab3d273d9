//! Other names for the cluster and its nodes.
//!
//! Histories, proofs of fencing and agents know a node by its name. So one that is renamed leaves, and comes back
//! as another node: nothing that was said of the old name is taken for the new one by mistake.

mod mentions;

use rota_cib::Config;
use rota_cib::node::Node;
use rota_ids::NodeName;
use rota_node::report::{NodeCondition, StatusReport};
use rota_wire::admin::alter_request::What;

use super::remote::{self, Host};
use super::{enroll, hosts, keys, members};
use crate::cib;
use crate::client::{Client, Histories};
use crate::commands::Words;
use crate::error::Error;
use crate::live::directory;

/// `rota cluster rename NAME`
///
/// # Errors
/// When rules ask for the name and nobody said `--force`, or the cluster refuses.
pub fn cluster(words: &Words<'_>) -> Result<(), Error> {
    let [name] = words.words() else {
        return Err(Error::Usage("rota cluster rename NAME".to_owned()));
    };
    let mut client = Client::connect()?;
    let (cib, _) = client.cib_and_name(Histories::LeftOut)?;
    let asking = ["#cluster-name", "#site-name"].map(|word| mentions::holders(&cib.config, word));
    doubt(words, "these rules may ask for the cluster's name", &asking.concat())?;
    client.alter(What::Name((*name).to_owned()))?;
    out!("The cluster is called {name}.");
    Ok(())
}

/// `rota cluster node rename-cib OLD NEW`
///
/// # Errors
/// When OLD is still a node, or something is left that names it and nobody said `--force`.
pub fn in_configuration(words: &Words<'_>) -> Result<(), Error> {
    let (old, new) = names(words)?;
    let mut client = Client::connect()?;
    if client.status()?.nodes.iter().any(|node| node.name.as_str() == old) {
        return Err(Error::Refused(format!(
            "{old} is a node, and could not be fenced any more: 'rota cluster node rename {old} {new}' does all"
        )));
    }
    cib::push(&mut client, words, |now| Ok((renamed(words, &now.config)?, now)))
}

/// `rota cluster node rename OLD NEW`
///
/// # Errors
/// When it is not a member beside this one, ssh does not get there, or as [`in_configuration`]: nothing is done then.
/// Later ones say what is left to do.
pub fn node(words: &Words<'_>) -> Result<(), Error> {
    let (old, new) = names(words)?;
    let mut client = Client::connect()?;
    let (report, (cib, _)) = (client.status()?, client.cib_and_name(Histories::LeftOut)?);
    let is_witness = may_leave(&report, old, new)?;
    hosts::can_remove(&report.nodes, &[old], &hosts::leaving(&cib.status.nodes))?;
    renamed(words, &cib.config)?;
    let host = Host::known(old);
    let knows_how = remote::on(&host, &["cluster", "join", "--help"], "");
    knows_how
        .and_then(|help| help.contains("--anew").then_some(()).ok_or("its Rota is older".into()))
        .map_err(|why| {
            Error::Refused(format!(
                "nothing was changed, since {old} cannot be asked by ssh to join anew: {why}"
            ))
        })?;
    let join = join_words(old, new, is_witness)?;
    let entry =
        cib.config.nodes.iter().find(|entry| entry.uname == old).cloned().unwrap_or_default();

    crate::run(["cluster", "stop", old].map(String::from).to_vec())?;
    Client::connect()?.remove_node(old)?;
    let done = come_back(words, &host, &join, &entry, report.keys.number + 1);
    done.map_err(|error| {
        let lost = rota_node::report::said::lost(Some(&entry)).into_iter();
        let lost: String = lost.map(|line| format!("\n{line}")).collect();
        Error::Unsettled(format!(
            "{old} was taken out, and is not back as {new}: {error}\nWhat is left, as far as 'rota status' does not \
             show it done: here 'rota cluster node rename-cib {old} {new}' and 'rota cluster token'; there, with \
             that line for '-', 'rota {}' and 'rota cluster start'{lost}",
            join.join(" ")
        ))
    })?;
    out!("{old} is called {new}.");
    Ok(())
}

fn names<'a>(words: &Words<'a>) -> Result<(&'a str, &'a str), Error> {
    let &[old, new] = words.words() else {
        return Err(Error::Usage("give the old name and the new one".to_owned()));
    };
    NodeName::from(new).check().map_err(|why| Error::Usage(why.to_string()))?;
    Ok((old, new))
}

/// Whether it is a witness, if it can go and come back.
fn may_leave(report: &StatusReport, old: &str, new: &str) -> Result<bool, Error> {
    let find = |name: &str| report.nodes.iter().find(|node| node.name.as_str() == name);
    let refused = |why: String| Err(Error::Refused(why));
    let is_away = |state| matches!(state, NodeCondition::Offline | NodeCondition::Unclean);
    if report.via.as_str() == old {
        return refused(format!(
            "{old} is this host, which leaves meanwhile: run this on another node"
        ));
    }
    enroll::can_be_asked(report, &[old])?;
    // Nobody is let in until all have the keys that the leaver does not know.
    let away = report.nodes.iter().find(|node| is_away(node.state));
    match (find(old), find(new), away) {
        (None, ..) => refused(format!("there is no node '{old}'; 'rota status' lists them")),
        (_, Some(_), _) => refused(format!("{new} is a node already")),
        (_, _, Some(away)) => {
            refused(format!("{} is away: start it first, or take it out", away.name))
        }
        (Some(node), None, None) => Ok(node.witness),
    }
}

/// The configuration with the new name, unless somebody has to look at it first.
fn renamed(words: &Words<'_>, config: &Config) -> Result<Config, Error> {
    let (old, new) = names(words)?;
    let mut config = config.clone();
    let left = mentions::rename(&mut config, old, new);
    doubt(words, &format!("these know {old} by its name, and are yours to change"), &left)?;
    Ok(config)
}

fn doubt(words: &Words<'_>, what: &str, which: &[String]) -> Result<(), Error> {
    if which.is_empty() || words.has("--force") {
        return Ok(());
    }
    Err(Error::Doubted(format!(
        "{what}: {}. Nothing was changed; to go on all the same, use --force",
        which.join(", ")
    )))
}

/// What the host is told. It is started later: rules may ask for its attributes.
fn join_words(old: &str, new: &str, is_witness: bool) -> Result<Vec<String>, Error> {
    let roster = directory(None).roster()?;
    let links = roster.members.iter().filter(|member| member.name == old).flat_map(members::links);
    let mut words =
        ["cluster", "join", "-", "--anew", "--no-start", "--node", new].map(String::from).to_vec();
    words.extend(links.flat_map(|(_, address)| ["--link".to_owned(), address.to_string()]));
    words.extend(is_witness.then(|| "--witness".to_owned()));
    Ok(words)
}

/// All that follows when the old node is gone; `entry` is what the configuration said of it.
fn come_back(
    words: &Words<'_>,
    host: &Host<'_>,
    join: &[String],
    entry: &Node,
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
            *node = Node { id: node.id.clone(), uname: new.into(), ..entry.clone() };
        }
        Ok((config, now))
    })?;
    remote::on(host, &["cluster", "start"], "").map_err(Error::Refused)?;
    hosts::until_online(&[new.to_owned()], hosts::JOIN_PATIENCE)
}
