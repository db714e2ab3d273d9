//! `rota cluster setup`, `cluster node add` and `cluster node remove`, which manage other hosts over ssh. Without ssh,
//! hosts join with a token from `rota cluster token`.

use std::net::{IpAddr, SocketAddr};

use rota_client::client::{Client, OpHistory};
use rota_client::command::Command;
use rota_client::host::config_directory;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_protocol::request::ClientRequest;
use rota_settings::DEFAULT_PORT;
use rota_status::{NodeCondition, Status, removed_node_settings, votes};

use super::ssh::SshHost;
use super::token_timeout::TokenTimeout;
use super::{keys, ssh, start_stop, systemd};
use crate::commands::stonith::find_node_name;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "cluster setup",
        "[NAME | --name NAME] [HOST [addr=ADDRESS]…]… [totem OPTION=MILLISECONDS…] [--node NAME] [--start] \
         [--enable] [--wait[=TIME]] [--config DIR]",
        "Create a cluster and add the other hosts over ssh\n\nGive one addr= per network. The totem options are \
         token and token_coefficient; a token timeout above 8 s becomes the failure detection time.",
        setup,
    )
    .with_implied_flags(&["--force", "--no-keys-sync", "--no-cluster-uuid"]),
    Command::new(
        "host auth",
        "HOST… [addr=ADDRESS]… [-u USER] [-p PASSWORD]",
        "Check ssh access to the hosts",
        host_auth,
    ),
    Command::new(
        "cluster auth",
        "[HOST…] [-u USER] [-p PASSWORD]",
        "Check ssh access to the named hosts, or to all nodes",
        host_auth,
    ),
    Command::new(
        "cluster node add",
        "HOST [addr=ADDRESS]… [--witness] [--start] [--enable] [--wait[=TIME]]",
        "Add a host over ssh\n\nWithout ssh, use 'rota cluster token' and 'rota cluster join'.",
        add_node,
    ),
    Command::new(
        "cluster node remove|delete",
        "NODE… [--force]",
        "Stop nodes and remove them permanently",
        remove_nodes,
    )
    .with_implied_flags(&["--skip-offline"]),
];

/// A host to add as a node, with an address for each cluster network.
#[derive(Debug, PartialEq, Eq)]
struct NewNode<'a> {
    name: &'a str,
    links: Vec<&'a str>,
}

impl<'a> NewNode<'a> {
    /// The ssh destination.
    fn ssh_host(&self) -> SshHost<'a> {
        let ip = |link: &&str| {
            link.parse::<IpAddr>().or_else(|_| link.parse::<SocketAddr>().map(|at| at.ip())).ok()
        };
        let given = self.links.first().and_then(ip);
        let known = SshHost::from_roster(self.name);
        SshHost { address: given.or(known.address), ..known }
    }
}

/// Parses a host list of the form `HOST [addr=ADDRESS]… HOST …`.
fn parse_new_nodes<'a>(args: &[&'a str]) -> Result<Vec<NewNode<'a>>, Error> {
    let mut all: Vec<NewNode<'a>> = Vec::new();
    for word in args.iter().copied() {
        let Some((option, value)) = word.split_once('=') else {
            if matches!(word, "transport" | "totem" | "quorum" | "link" | "crypto" | "compression")
            {
                return Err(Error::Usage(format!(
                    "'{word}' options are not supported by this command; omit them. Transport and encryption need \
                     no options in Rota. To add links, give each host several addr= arguments; to change the \
                     token timeout, run 'rota cluster timing' afterwards"
                )));
            }
            all.push(NewNode { name: word, links: Vec::new() });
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

/// Parses the options after `totem`, for a cluster of `nodes`.
fn parse_totem(options: &[&str], nodes: usize) -> Result<TokenTimeout, Error> {
    let (mut token, mut coefficient) = (None, None);
    for option in options {
        match option.split_once('=').map(|(name, value)| (name, value.parse())) {
            Some(("token", Ok(ms))) => token = Some(ms),
            Some(("token_coefficient", Ok(ms))) => coefficient = Some(ms),
            _ => {
                return Err(Error::Usage(format!(
                    "argument '{option}' is not supported here: after 'totem', give only token= and \
                     token_coefficient=, in milliseconds without a unit"
                )));
            }
        }
    }
    Ok(TokenTimeout::new(token, coefficient, nodes))
}

/// `rota cluster setup NAME [HOST [addr=ADDRESS]…]… [totem OPTION=MILLISECONDS…]`
///
/// # Errors
/// When this host is not listed, is already in a cluster, or cannot reach all other hosts by ssh; nothing is changed in
/// these cases. If a host fails to join, the hosts that joined earlier remain members.
pub fn setup(args: &CommandArgs<'_>) -> Result<(), Error> {
    let config_dir = config_directory(args.value("--config"));
    // The older pcs syntax gives the cluster name with `--name`.
    let (name, hosts) = match (args.value("--name"), args.positionals()) {
        (Some(name), hosts) => (name, hosts),
        (None, [name, hosts @ ..]) => (*name, hosts),
        (None, []) => {
            return Err(Error::Usage("rota cluster setup NAME [HOST [addr=ADDRESS]…]…".to_owned()));
        }
    };
    let totem_at = hosts.iter().position(|word| *word == "totem").unwrap_or(hosts.len());
    let (hosts, totem) = hosts.split_at(totem_at);
    let hosts = parse_new_nodes(hosts)?;
    let token = totem.get(1..).map(|options| parse_totem(options, hosts.len())).transpose()?;
    let local_name = super::node_name(args.value("--node"))?;
    let local_host = match args.value("--node") {
        Some(_) => hosts.iter().find(|host| host.name == local_name),
        None => {
            find_local_host(&hosts, &local_name, |links| super::parse_local_links(links).is_ok())
        }
    };
    let local_name = local_host.map_or(local_name, |local_host| local_host.name.to_owned());
    if local_host.is_none() && !hosts.is_empty() {
        let names: Vec<&str> = hosts.iter().map(|host| host.name).collect();
        return Err(Error::Refused(format!(
            "this host is '{local_name}', which is not among the listed hosts ({}): run the command on \
             a listed host, or give this host's node name with --node",
            names.join(", ")
        )));
    }
    let links = super::parse_local_links(
        local_host.map(|local_host| local_host.links.as_slice()).unwrap_or_default(),
    )?;
    let others: Vec<&NewNode<'_>> = hosts.iter().filter(|host| host.name != local_name).collect();
    check_ssh_access(&others)?;
    super::bootstrap_cluster(&config_dir, name, local_name.clone(), links)?;
    super::start(&config_dir)?;
    if let Some(token) = token {
        out!("{}", token.describe());
        token.carry_over(&mut Client::connect()?)?;
    }
    others.into_iter().try_for_each(|host| join_over_ssh(host, false))?;
    let names = if hosts.is_empty() { vec![local_name] } else { node_names(&hosts) };
    enable_and_wait(args, &names)
}

/// Finds this host in the list by name, then by address, then by short name.
fn find_local_host<'n, 'a>(
    hosts: &'n [NewNode<'a>],
    name: &str,
    has_addresses: impl Fn(&[&str]) -> bool,
) -> Option<&'n NewNode<'a>> {
    let short = |name: &str| name.split('.').next().map(str::to_owned);
    let only = |is_match: &dyn Fn(&NewNode<'a>) -> bool| {
        let mut found = hosts.iter().filter(|host| is_match(host));
        found.next().filter(|_| found.next().is_none())
    };
    only(&|host| host.name == name)
        .or_else(|| only(&|host| !host.links.is_empty() && has_addresses(&host.links)))
        .or_else(|| only(&|host| short(host.name) == short(name)))
}

/// Checks ssh access first, because setup cannot be repeated once the cluster exists.
fn check_ssh_access(new_nodes: &[&NewNode<'_>]) -> Result<(), Error> {
    let hosts: Vec<SshHost<'_>> = new_nodes.iter().map(|new_node| new_node.ssh_host()).collect();
    let answers = ssh::run_in_parallel(ssh::connect_timeout(), &hosts, &["--version"]);
    let failed = answers.iter().filter_map(|answer| {
        let reason = answer.output.as_ref().err()?;
        Some(format!("\n  {}: {reason}", answer.host))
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

fn node_names(hosts: &[NewNode<'_>]) -> Vec<String> {
    hosts.iter().map(|host| host.name.to_owned()).collect()
}

/// Prints a hint if the number of voters is even.
fn print_even_voters_hint() -> Result<(), Error> {
    let nodes = Client::connect()?.status()?.nodes.len();
    votes::even_votes_warning(votes::odd_voter_count(nodes))
        .into_iter()
        .for_each(|hint| out!("{hint}"));
    Ok(())
}

/// Applies `--enable` and `--wait` to the hosts that have just joined.
fn enable_and_wait(args: &CommandArgs<'_>, names: &[String]) -> Result<(), Error> {
    print_even_voters_hint()?;
    if args.has_option("--enable") {
        systemd::set_start_at_boot(&config_directory(None), names, true)?;
    }
    start_stop::wait_for_members(args, names)
}

/// `rota host auth HOST…`: checks ssh access. Rota stores no passwords.
///
/// # Errors
/// When a host is unreachable.
pub fn host_auth(args: &CommandArgs<'_>) -> Result<(), Error> {
    let targets = strip_credentials(args.positionals());
    if targets.len() < args.positionals().len() {
        eprintln!(
            "options -u and -p are ignored: Rota reaches the other hosts over ssh, and needs no \
             hacluster user or password"
        );
    }
    let targets: Vec<SshHost<'_>> =
        parse_new_nodes(&targets)?.iter().map(NewNode::ssh_host).collect();
    let version = ["--version"];
    let answers = match targets.is_empty() {
        // 'rota cluster auth' checks all nodes.
        true => ssh::run_on_nodes(
            &start_stop::local_and_member_names(&config_directory(None))?.1,
            &version,
        ),
        false => ssh::run_in_parallel(ssh::connect_timeout(), &targets, &version),
    };
    ssh::print_results(&answers, &version)
}

/// The arguments without `-u USER` and `-p PASSWORD`.
fn strip_credentials<'a>(args: &[&'a str]) -> Vec<&'a str> {
    let mut is_value = false;
    let is_host = |arg: &&str| {
        let is_option = matches!(*arg, "-u" | "-p");
        let was_value = is_value;
        is_value = is_option && !was_value;
        !is_option && !was_value
    };
    args.iter().copied().filter(is_host).collect()
}

/// `rota cluster node add HOST [addr=ADDRESS]…`
///
/// # Errors
/// When the host is unreachable or fails to join.
pub fn add_node(args: &CommandArgs<'_>) -> Result<(), Error> {
    match parse_new_nodes(args.positionals())?.as_slice() {
        [host] => {
            join_over_ssh(host, args.has_option("--witness"))?;
            enable_and_wait(args, &[host.name.to_owned()])
        }
        _ => Err(Error::Usage("rota cluster node add HOST [addr=ADDRESS]…".to_owned())),
    }
}

/// Adds a host to the cluster over ssh. The token is sent on standard input, because any user on that host can read
/// command-line arguments.
fn join_over_ssh(host: &NewNode<'_>, is_witness: bool) -> Result<(), Error> {
    let line = Client::connect()?.create_join_token(super::DEFAULT_TOKEN_LIFETIME)?;
    let mut join = vec!["cluster", "join", "-", "--node", host.name];
    host.links.iter().for_each(|link| join.extend(["--link", *link]));
    join.extend(is_witness.then_some("--witness"));
    let output = ssh::run_on_host(&host.ssh_host(), &join, &line).map_err(|reason| {
        Error::Refused(format!(
            "{} has not joined: {reason}\nRota reaches hosts over ssh. Without ssh, run 'rota cluster token' here, \
             then run the printed join command on that host. TCP and UDP port {DEFAULT_PORT} must be open between \
             the hosts",
            host.name
        ))
    })?;
    // The hint about votes is printed once, after all hosts have joined.
    let lines = output.lines().filter(|line| !is_vote_hint(line));
    lines.for_each(|line| out!("{}: {line}", host.name));
    Ok(())
}

/// `rota cluster node remove NODE…`. Running nodes are stopped first, and their cluster data is deleted.
///
/// # Errors
/// When a node is unknown or fails to stop, or quorum would be lost.
pub fn remove_nodes(args: &CommandArgs<'_>) -> Result<(), Error> {
    let mut client = Client::connect()?;
    let report = client.status()?;
    let targets =
        args.positionals().iter().map(|name| find_node_name(&report, name).unwrap_or(name));
    let targets: &[&str] = &targets.collect::<Vec<_>>();
    check_stoppable(&report, targets)?;
    let (cib, _) = client.cib_and_local_node(OpHistory::Omit)?;
    let is_up = |name: &&&str| {
        let node = report.nodes.iter().find(|node| node.name.as_str() == **name);
        node.is_some_and(|node| {
            !matches!(node.state, NodeCondition::Offline | NodeCondition::Unclean)
        })
    };
    let running: Vec<String> =
        targets.iter().filter(is_up).map(|name| (*name).to_owned()).collect();
    // Look up the addresses before the removal deletes them.
    let leaving: Vec<SshHost<'_>> = running.iter().map(|name| SshHost::from_roster(name)).collect();
    if !running.is_empty() {
        start_stop::check_quorum_after_removal(
            &report.nodes,
            targets,
            &start_stop::shutting_down_nodes(&cib.status.nodes),
        )?;
        start_stop::stop(args)?;
    }
    let mut keys_number = report.keys.number;
    for node in targets {
        Client::connect()?.submit(&ClientRequest::Remove { node: (*node).into(), keys: None })?;
        // Each removal rotates the keys, because the node keeps a copy.
        keys_number += 1;
        out!("{node} is no longer a node of this cluster.");
        let entry = cib.config.nodes.iter().find(|entry| entry.uname.as_str() == *node);
        removed_node_settings::removal_notice(entry).into_iter().for_each(|lost| out!("{lost}"));
    }
    for host in &leaving {
        if let Err(reason) = ssh::run_on_host(host, &["cluster", "destroy", "--yes"], "") {
            let (node, reason) = (host.name, reason.lines().next().unwrap_or_default());
            out!(
                "{node} still has the cluster's state ({reason}): on that host, run 'rota cluster destroy'"
            );
        }
    }
    keys::wait_for_rotation(keys_number)?;
    print_even_voters_hint()
}

/// Checks that these nodes are other hosts and can be shut down.
pub(super) fn check_stoppable(report: &Status, targets: &[&str]) -> Result<(), Error> {
    if targets.is_empty() {
        return Err(Error::Usage("rota cluster node remove NODE…".to_owned()));
    }
    if targets.contains(&report.via.as_str()) {
        return Err(Error::Refused(format!(
            "node {} is this host, and a node cannot remove itself: run the command on another \
             node, or delete the whole cluster with 'rota cluster stop' and 'rota cluster \
             destroy'",
            report.via
        )));
    }
    // A pending node does not accept requests yet.
    let is_pending = |name: &&&str| {
        let node = report.nodes.iter().find(|node| node.name.as_str() == **name);
        node.is_some_and(|node| node.state == NodeCondition::Pending)
    };
    // Refuse if an unmanaged resource runs on a target: it would keep running and block the node's removal.
    if let Some((resource, node)) =
        super::unmanaged::unmanaged_on_nodes(report, |node| targets.contains(&node)).first()
    {
        return Err(Error::Refused(format!(
            "resource {} runs on {node} and cannot be stopped, because the resource is unmanaged \
             or blocked. Nothing was done; see 'rota resource why {}'",
            resource.id,
            rota_types::strip_instance_suffix(&resource.id)
        )));
    }
    match targets.iter().find(is_pending) {
        Some(name) => Err(Error::Refused(format!(
            "cannot remove node {name} while its daemon is running and trying to join the cluster: run 'rota \
             cluster stop' on that node, then retry"
        ))),
        None => Ok(()),
    }
}

/// Whether a line from `rota cluster join` is its advice on the number of votes.
fn is_vote_hint(line: &str) -> bool {
    line.contains("--witness")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn local_host_is_found_by_name_address_or_short_name() {
        let among = |args: &str, name: &str| {
            let args: Vec<&str> = args.split(' ').collect();
            let hosts = parse_new_nodes(&args).expect("good words");
            let local_host = find_local_host(&hosts, name, |links| links == ["10.0.0.2"]);
            local_host.map(|local_host| local_host.name.to_owned())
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
            assert_eq!(strip_credentials(&words), ["n1", "n2"], "{given}");
        }
    }

    #[test]
    fn host_list_uses_pcs_syntax() {
        let found =
            parse_new_nodes(&["n1", "addr=10.0.0.1", "addr=10.1.0.1", "n2"]).expect("good words");
        let links = vec!["10.0.0.1", "10.1.0.1"];
        let n2 = NewNode { name: "n2", links: Vec::new() };
        assert_eq!(found, [NewNode { name: "n1", links }, n2]);
        for invalid in
            ["addr=10.0.0.1", "n1 addr=host", "n1 transport udp", "n1 watchdog=/dev/watchdog"]
        {
            assert!(parse_new_nodes(&invalid.split(' ').collect::<Vec<_>>()).is_err(), "{invalid}");
        }
        let reason = parse_new_nodes(&["n1", "transport", "knet"])
            .expect_err("options are not supported")
            .to_string();
        assert!(reason.contains("several addr="), "the error must say how to add links: {reason}");
    }
}
