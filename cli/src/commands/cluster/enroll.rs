//! `rota cluster setup`, `cluster node add` and `cluster node remove`, which manage other hosts over ssh. Without ssh,
//! hosts join with a token from `rota cluster token`.

use std::net::{IpAddr, SocketAddr};

use rota_settings::DEFAULT_PORT;
use rota_status::{NodeCondition, StatusReport, said, votes};

use super::remote::Host;
use super::{boot, hosts, keys, remote};
use crate::args::Command;
use crate::args::Words;
use crate::client::{Client, Histories};
use crate::commands::stonith::node_named;
use crate::error::Error;
use crate::host::directory;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "cluster setup",
        "[NAME | --name NAME] [HOST [addr=ADDRESS]…]… [--node NAME] [--start] [--enable] \
         [--wait[=TIME]] [--config DIR]",
        "Create a cluster and add the other hosts over ssh\n\nGive one addr= per network.",
        setup,
    )
    .implying(&["--force", "--no-keys-sync", "--no-cluster-uuid"]),
    Command::new(
        "host auth",
        "HOST… [addr=ADDRESS]… [-u USER] [-p PASSWORD]",
        "Check ssh access to the hosts",
        trust,
    ),
    Command::new(
        "cluster auth",
        "[HOST…] [-u USER] [-p PASSWORD]",
        "Check ssh access to the named hosts, or to all nodes",
        trust,
    ),
    Command::new(
        "cluster node add",
        "HOST [addr=ADDRESS]… [--witness] [--start] [--enable] [--wait[=TIME]]",
        "Add a host over ssh\n\nWithout ssh, use 'rota cluster token' and 'rota cluster join'.",
        add,
    ),
    Command::new(
        "cluster node remove|delete",
        "NODE… [--force]",
        "Stop nodes and remove them permanently",
        remove,
    )
    .implying(&["--skip-offline"]),
];

/// A host that is to be a node, with an address for each of its networks.
#[derive(Debug, PartialEq, Eq)]
struct Newcomer<'a> {
    name: &'a str,
    links: Vec<&'a str>,
}

impl<'a> Newcomer<'a> {
    /// The ssh destination.
    fn host(&self) -> Host<'a> {
        let ip = |link: &&str| {
            link.parse::<IpAddr>().or_else(|_| link.parse::<SocketAddr>().map(|at| at.ip())).ok()
        };
        let given = self.links.first().and_then(ip);
        let known = Host::known(self.name);
        Host { address: given.or(known.address), ..known }
    }
}

/// `HOST [addr=ADDRESS]… HOST …`
fn newcomers<'a>(words: &[&'a str]) -> Result<Vec<Newcomer<'a>>, Error> {
    let mut all: Vec<Newcomer<'a>> = Vec::new();
    for word in words.iter().copied() {
        let Some((option, value)) = word.split_once('=') else {
            if matches!(word, "transport" | "totem" | "quorum" | "link" | "crypto" | "compression")
            {
                return Err(Error::Usage(format!(
                    "'{word}' options are not supported by this command; omit them. Transport and encryption need \
                     no options in Rota. To add links, give each host several addr= arguments; to change the \
                     token timeout, run 'rota cluster timing' afterwards"
                )));
            }
            all.push(Newcomer { name: word, links: Vec::new() });
            continue;
        };
        let is_address = value.parse::<IpAddr>().is_ok() || value.parse::<SocketAddr>().is_ok();
        match all.last_mut() {
            Some(host) if option == "addr" && is_address => host.links.push(value),
            Some(_) if option == "addr" => {
                return Err(Error::Usage(format!("{word}: give an IP address, not a name")));
            }
            _ => {
                return Err(Error::Usage(format!(
                    "argument '{word}' is not supported here: the only host option is addr=ADDRESS, \
                 after the host's name"
                )));
            }
        }
    }
    Ok(all)
}

/// `rota cluster setup NAME [HOST [addr=ADDRESS]…]…`
///
/// # Errors
/// Before any change, when this host is not listed, is already in a cluster, or cannot reach all others by ssh. If a
/// host fails to join, those before it remain members.
pub fn setup(words: &Words<'_>) -> Result<(), Error> {
    let place = directory(words.value("--config"));
    // The older form has the name in an option.
    let (name, hosts) = match (words.value("--name"), words.words()) {
        (Some(name), hosts) => (name, hosts),
        (None, [name, hosts @ ..]) => (*name, hosts),
        (None, []) => {
            return Err(Error::Usage("rota cluster setup NAME [HOST [addr=ADDRESS]…]…".to_owned()));
        }
    };
    let hosts = newcomers(hosts)?;
    let own = super::node_name(words.value("--node"))?;
    let me = match words.value("--node") {
        Some(_) => hosts.iter().find(|host| host.name == own),
        None => this_host(&hosts, &own, |links| super::own_links(links).is_ok()),
    };
    let own = me.map_or(own, |me| me.name.to_owned());
    if me.is_none() && !hosts.is_empty() {
        let names: Vec<&str> = hosts.iter().map(|host| host.name).collect();
        return Err(Error::Refused(format!(
            "this host is '{own}', which is not among the listed hosts ({}): run the command on \
             a listed host, or give this host's node name with --node",
            names.join(", ")
        )));
    }
    let links = super::own_links(me.map(|me| me.links.as_slice()).unwrap_or_default())?;
    let others: Vec<&Newcomer<'_>> = hosts.iter().filter(|host| host.name != own).collect();
    check_reach(&others)?;
    super::found(&place, name, own.clone(), links)?;
    super::start(&place)?;
    others.into_iter().try_for_each(|host| bring_in(host, false))?;
    let names = if hosts.is_empty() { vec![own] } else { names(&hosts) };
    afterwards(words, &names)
}

/// Finds this host in the list by name, then by address, then by short name.
fn this_host<'n, 'a>(
    hosts: &'n [Newcomer<'a>],
    name: &str,
    has: impl Fn(&[&str]) -> bool,
) -> Option<&'n Newcomer<'a>> {
    let short = |name: &str| name.split('.').next().map(str::to_owned);
    let only = |is_it: &dyn Fn(&Newcomer<'a>) -> bool| {
        let mut found = hosts.iter().filter(|host| is_it(host));
        found.next().filter(|_| found.next().is_none())
    };
    only(&|host| host.name == name)
        .or_else(|| only(&|host| !host.links.is_empty() && has(&host.links)))
        .or_else(|| only(&|host| short(host.name) == short(name)))
}

/// Checks ssh access first, because setup cannot be repeated once the cluster exists.
fn check_reach(newcomers: &[&Newcomer<'_>]) -> Result<(), Error> {
    let hosts: Vec<Host<'_>> = newcomers.iter().map(|newcomer| newcomer.host()).collect();
    let answers = remote::at_once(remote::patience(), &hosts, &["--version"]);
    let failed = answers.iter().filter_map(|answer| {
        let why = answer.said.as_ref().err()?;
        Some(format!("\n  {}: {why}", answer.host))
    });
    let failed: String = failed.collect();
    if failed.is_empty() {
        return Ok(());
    }
    Err(Error::Refused(format!(
        "the cluster was not created, because running 'rota' over ssh failed:{failed}\nWithout ssh, run 'rota \
         cluster init' here, then run the printed join command on the other hosts"
    )))
}

fn names(hosts: &[Newcomer<'_>]) -> Vec<String> {
    hosts.iter().map(|host| host.name.to_owned()).collect()
}

/// Prints a hint if the number of voters is even.
fn say_what_votes_mean() -> Result<(), Error> {
    let nodes = Client::connect()?.status()?.nodes.len();
    votes::even(votes::voters(nodes)).into_iter().for_each(|hint| out!("{hint}"));
    Ok(())
}

/// `--enable` and `--wait`, for hosts that have joined.
fn afterwards(words: &Words<'_>, names: &[String]) -> Result<(), Error> {
    say_what_votes_mean()?;
    if words.has("--enable") {
        boot::switch(&directory(None), names, true)?;
    }
    hosts::wait_for_members(words, names)
}

/// `rota host auth HOST…`: checks ssh access. Rota stores no passwords.
///
/// # Errors
/// When a host is unreachable.
pub fn trust(words: &Words<'_>) -> Result<(), Error> {
    let named = without_account(words.words());
    if named.len() < words.words().len() {
        eprintln!(
            "options -u and -p are ignored: Rota reaches the other hosts over ssh, and needs no \
             hacluster user or password"
        );
    }
    let named: Vec<Host<'_>> = newcomers(&named)?.iter().map(Newcomer::host).collect();
    let version = ["--version"];
    let answers = match named.is_empty() {
        // 'rota cluster auth' checks all nodes.
        true => remote::everywhere(&hosts::members(&directory(None))?.1, &version),
        false => remote::at_once(remote::patience(), &named, &version),
    };
    remote::report(&answers, &version)
}

/// The arguments without `-u USER` and `-p PASSWORD`.
fn without_account<'a>(words: &[&'a str]) -> Vec<&'a str> {
    let mut is_value = false;
    let is_host = |word: &&str| {
        let is_option = matches!(*word, "-u" | "-p");
        let was_value = is_value;
        is_value = is_option && !was_value;
        !is_option && !was_value
    };
    words.iter().copied().filter(is_host).collect()
}

/// `rota cluster node add HOST [addr=ADDRESS]…`
///
/// # Errors
/// When it cannot be reached or does not join.
pub fn add(words: &Words<'_>) -> Result<(), Error> {
    match newcomers(words.words())?.as_slice() {
        [host] => {
            bring_in(host, words.has("--witness"))?;
            afterwards(words, &[host.name.to_owned()])
        }
        _ => Err(Error::Usage("rota cluster node add HOST [addr=ADDRESS]…".to_owned())),
    }
}

/// Joins a host. The token goes through standard input, because any user there can read arguments.
fn bring_in(host: &Newcomer<'_>, is_witness: bool) -> Result<(), Error> {
    let line = Client::connect()?.token(super::TOKEN_VALID)?;
    let mut join = vec!["cluster", "join", "-", "--node", host.name];
    host.links.iter().for_each(|link| join.extend(["--link", *link]));
    join.extend(is_witness.then_some("--witness"));
    let said = remote::on(&host.host(), &join, &line).map_err(|why| {
        Error::Refused(format!(
            "{} has not joined: {why}\nRota reaches hosts over ssh. Without ssh, run 'rota cluster token' here, \
             then run the printed join command on that host. TCP and UDP port {DEFAULT_PORT} must be open between \
             the hosts",
            host.name
        ))
    })?;
    // The hint about votes is printed once, after all hosts have joined.
    let news = said.lines().filter(|line| !crate::client::compat::is_vote_hint(line));
    news.for_each(|line| out!("{}: {line}", host.name));
    Ok(())
}

/// `rota cluster node remove NODE…`. Running nodes are stopped first, and their cluster data is deleted.
///
/// # Errors
/// When a node is unknown or fails to stop, or quorum would be lost.
pub fn remove(words: &Words<'_>) -> Result<(), Error> {
    let mut client = Client::connect()?;
    let report = client.status()?;
    let named = words.words().iter().map(|name| node_named(&report, name).unwrap_or(name));
    let named: &[&str] = &named.collect::<Vec<_>>();
    can_be_asked(&report, named)?;
    let (cib, _) = client.cib_and_name(Histories::LeftOut)?;
    let is_up = |name: &&&str| {
        let node = report.nodes.iter().find(|node| node.name.as_str() == **name);
        node.is_some_and(|node| {
            !matches!(node.state, NodeCondition::Offline | NodeCondition::Unclean)
        })
    };
    let running: Vec<String> = named.iter().filter(is_up).map(|name| (*name).to_owned()).collect();
    // Look up the addresses before the removal deletes them.
    let leaving: Vec<Host<'_>> = running.iter().map(|name| Host::known(name)).collect();
    if !running.is_empty() {
        hosts::can_remove(&report.nodes, named, &hosts::leaving(&cib.status.nodes))?;
        hosts::stop(words)?;
    }
    let mut keys_number = report.keys.number;
    for node in named {
        Client::connect()?.remove_node(node)?;
        // Each removal rotates the keys, because the node keeps a copy.
        keys_number += 1;
        out!("{node} is no longer a node of this cluster.");
        let entry = cib.config.nodes.iter().find(|entry| entry.uname.as_str() == *node);
        said::lost(entry).into_iter().for_each(|lost| out!("{lost}"));
    }
    for host in &leaving {
        if let Err(why) = remote::on(host, &["cluster", "destroy", "--yes"], "") {
            let (node, why) = (host.name, why.lines().next().unwrap_or_default());
            out!(
                "{node} still has the cluster's state ({why}): on that host, run 'rota cluster destroy'"
            );
        }
    }
    keys::wait_for(keys_number)?;
    say_what_votes_mean()
}

/// Checks that these nodes are other hosts and can be shut down.
pub(super) fn can_be_asked(report: &StatusReport, named: &[&str]) -> Result<(), Error> {
    if named.is_empty() {
        return Err(Error::Usage("rota cluster node remove NODE…".to_owned()));
    }
    if named.contains(&report.via.as_str()) {
        return Err(Error::Refused(format!(
            "node {} is this host, and a node cannot remove itself: run the command on another \
             node, or delete the whole cluster with 'rota cluster stop' and 'rota cluster \
             destroy'",
            report.via
        )));
    }
    // A pending node does not accept requests yet.
    let waits = |name: &&&str| {
        let node = report.nodes.iter().find(|node| node.name.as_str() == **name);
        node.is_some_and(|node| node.state == NodeCondition::Pending)
    };
    // The node would leave with the resource running, and could then not be removed.
    if let Some((one, node)) = super::unmanaged::on(report, |node| named.contains(&node)).first() {
        return Err(Error::Refused(format!(
            "resource {} runs on {node} and cannot be stopped, because the resource is unmanaged \
             or blocked. Nothing was done; see 'rota resource why {}'",
            one.id,
            rota_ids::leaf(&one.id)
        )));
    }
    match named.iter().find(waits) {
        Some(name) => Err(Error::Refused(format!(
            "cannot remove node {name} while its daemon is running and trying to join the cluster: run 'rota \
             cluster stop' on that node, then retry"
        ))),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn local_host_is_found_by_name_address_or_short_name() {
        let among = |words: &str, name: &str| {
            let words: Vec<&str> = words.split(' ').collect();
            let hosts = newcomers(&words).expect("good words");
            let me = this_host(&hosts, name, |links| links == ["10.0.0.2"]);
            me.map(|me| me.name.to_owned())
        };
        let by_address = "db1 addr=10.0.0.1 db2 addr=10.0.0.2";
        assert_eq!(among(by_address, "vm-17").as_deref(), Some("db2"));
        assert_eq!(among("n1 n2", "n2.example.org").as_deref(), Some("n2"));
        assert_eq!(among("n1.example.org n2.example.org", "n2").as_deref(), Some("n2.example.org"));
        assert_eq!(among("n1.a n1.b", "n1"), None);
        assert_eq!(among("n1 n2", "n3"), None);
    }

    #[test]
    fn user_and_password_options_are_not_hosts() {
        for given in ["-u hacluster -p secret n1 n2", "n1 n2 -u hacluster -p -p", "n1 -p x n2"] {
            let words: Vec<&str> = given.split(' ').collect();
            assert_eq!(without_account(&words), ["n1", "n2"], "{given}");
        }
    }

    #[test]
    fn host_list_uses_pcs_syntax() {
        let found = newcomers(&["n1", "addr=10.0.0.1", "addr=10.1.0.1", "n2"]).expect("good words");
        let links = vec!["10.0.0.1", "10.1.0.1"];
        let n2 = Newcomer { name: "n2", links: Vec::new() };
        assert_eq!(found, [Newcomer { name: "n1", links }, n2]);
        for odd in
            ["addr=10.0.0.1", "n1 addr=host", "n1 transport udp", "n1 watchdog=/dev/watchdog"]
        {
            assert!(newcomers(&odd.split(' ').collect::<Vec<_>>()).is_err(), "{odd}");
        }
        let why = newcomers(&["n1", "transport", "knet"])
            .expect_err("options are not supported")
            .to_string();
        assert!(why.contains("several addr="), "the error must say how to add links: {why}");
    }
}
