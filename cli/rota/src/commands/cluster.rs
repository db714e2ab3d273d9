//! `rota cluster …`: creating, joining and leaving a cluster.

mod bind_check;
mod daemon;
pub mod destroy;
mod exit_wait;
pub mod import;
pub mod join;
pub mod keys;
pub mod links;
pub mod setup;
mod shutdown_claim;
pub mod start_stop;
pub mod systemd;

mod already_stopped;
mod link_order;
pub mod members;
mod orphans;
pub mod raft_store;
pub(super) mod remote_nodes;
pub mod rename;
pub(super) mod report;
pub(super) mod rolling;
pub mod ssh;
pub mod timing;
mod token_timeout;
mod unmanaged;
pub mod upgrade;

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use rota_client::client::{Client, DEFAULT_TOKEN_LIFETIME};
use rota_client::command::Command;
use rota_client::host::system_or_local_path;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_protocol::request::ClientRequest;
use rota_settings::{
    CertificateAuthority, ConfigDir, DEFAULT_PORT, LinkKey, Member, Roster, Settings, Timing,
};
use rota_types::{NodeId, NodeName};

use bind_check::PortRequirement;
use daemon::start;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "cluster init",
        "[NAME] [--name NAME] [--node NAME] [--link ADDRESS]… [--if-needed] [--no-start] \
         [--config DIR]",
        "Create a cluster on this host, and print a join token",
        init,
    ),
    Command::new(
        "cluster token",
        "[--remote NODE] [--valid TIME]",
        "Print a new join token, for a member or for a remote node",
        print_join_token,
    ),
];

/// How long a node may take to stop or move its resources.
const STOP_TIMEOUT: Duration = Duration::from_secs(20 * 60);

fn init(args: &CommandArgs<'_>) -> Result<(), Error> {
    let config_dir = &rota_client::host::config_directory(args.value("--config"));
    let name = args.value("--name").or(args.positionals().first().copied());
    if args.has_option("--if-needed") && config_dir.is_provisioned() {
        return verify_existing_membership(
            config_dir,
            args,
            config_dir.base_settings()?.cluster == name.unwrap_or("rota"),
        );
    }
    // Check for an existing cluster before checking the links, whose ports its daemon would hold.
    check_not_provisioned(config_dir)?;
    bootstrap_cluster(
        config_dir,
        name.unwrap_or("rota"),
        node_name(args.value("--node"))?,
        links_from_args(args)?,
    )?;
    if args.has_option("--no-start") {
        out!(
            "Start it with 'rota cluster start', then run 'rota cluster token' to add other hosts."
        );
        return Ok(());
    }
    start(config_dir)?;
    out!("\nRun this on another host to add it (the token is valid once, for a day):\n");
    print_join_token(args)?;
    out!(
        "\nQuorum needs a majority, so three hosts are better than two. The third can be a small machine that votes \
         and runs no resources: add --witness to the command there."
    );
    Ok(())
}

/// Implements `--if-needed` on a host that is already a member: fails unless the cluster, node name and links match the
/// command line.
fn verify_existing_membership(
    config_dir: &ConfigDir,
    args: &CommandArgs<'_>,
    is_same_cluster: bool,
) -> Result<(), Error> {
    let Settings { cluster, node, links: present, .. } = config_dir.base_settings()?;
    let given = args.values("--link");
    let has_links =
        given.is_empty() || parse_links(&given)?.iter().all(|link| present.contains(link));
    let checks = [
        ("cluster", is_same_cluster),
        ("node name", node == node_name(args.value("--node"))?),
        ("link", has_links),
    ];
    if let Some((field, _)) = checks.iter().find(|(_, is_same)| !is_same) {
        return Err(Error::Refused(format!(
            "this host is already node {node} of cluster {cluster}, and the {field} given on the command line does \
             not match; nothing was changed"
        )));
    }
    out!("Unchanged: this host is already node {node} of cluster {cluster}.");
    if args.has_option("--no-start") { Ok(()) } else { start(config_dir) }
}

/// Makes this host the first node of a new cluster.
fn bootstrap_cluster(
    config_dir: &ConfigDir,
    name: &str,
    node: String,
    links: Vec<SocketAddr>,
) -> Result<(), Error> {
    check_not_provisioned(config_dir)?;
    let (node_id, is_first_node) = (NodeId(1), true);
    let settings = initial_settings(config_dir, name, (node_id, node), links, is_first_node);
    let authority = CertificateAuthority::generate(name)?;
    let identity = authority.issue(settings.node_id)?;
    let member = Member {
        node_id: settings.node_id,
        name: settings.node.clone(),
        links: settings.links.clone(),
    };
    let roster = Roster { members: vec![member] };
    config_dir.provision(&settings, &authority, &identity, &LinkKey::random()?, &roster)?;
    out!("Cluster {name} created; this host is node {}.", settings.node);
    Ok(())
}

/// The initial settings of a new node.
fn initial_settings(
    config_dir: &ConfigDir,
    cluster: &str,
    (node_id, node): (NodeId, String),
    links: Vec<SocketAddr>,
    is_first_node: bool,
) -> Settings {
    Settings {
        cluster: cluster.to_owned(),
        node,
        node_id,
        links,
        bind: Vec::new(),
        founder: is_first_node,
        key_number: 0,
        state_dir: state_dir(config_dir),
        run_dir: run_dir(config_dir),
        tools_dir: tools_dir(),
        ocf_root: None,
        agent_env: std::collections::BTreeMap::new(),
        metrics: None,
        web: None,
        watchdog: None,
        log: None,
        timing: Timing::default(),
    }
}

fn print_join_token(args: &CommandArgs<'_>) -> Result<(), Error> {
    let lifetime = match args.value("--valid") {
        None => DEFAULT_TOKEN_LIFETIME,
        Some(word) => rota_cib::value::parse_duration(word)
            .ok_or_else(|| Error::Usage(format!("--valid {word} is not a valid duration; give a number of seconds, or a number with a unit such as \
             30min or 2h")))?,
    };
    let mut client = Client::connect()?;
    match args.value("--remote") {
        Some(node) => out!("rota-remoted join {}", client.create_remote_token(node, lifetime)?),
        None => out!("rota cluster join {}", client.create_join_token(lifetime)?),
    }
    Ok(())
}

/// Shuts this node down, and waits for its daemon to exit.
fn stop_local_node(timeout: Duration) -> Result<(), Error> {
    match Client::connect()?.submit(&ClientRequest::Leave) {
        Ok(()) => out!("Moving resources away …"),
        // Without quorum, the node stops its own resources and then leaves.
        Err(Error::NoDaemon(reason)) => out!("{reason}\nStopping the resources on this node …"),
        Err(error) if Client::connect().is_ok() => return Err(error),
        // The daemon has already exited.
        Err(_) => {}
    }
    let deadline = Instant::now() + timeout;
    while Instant::now() < deadline {
        if Client::connect().is_err() {
            out!("This node has left and its daemon has ended.");
            return Ok(());
        }
        std::thread::sleep(Duration::from_millis(50));
    }
    Err(Error::TimedOut(
        "timed out waiting for this node to shut down: resources are still running on the node; \
         see 'rota status'"
            .to_owned(),
    ))
}

/// Refuses a host with settings or a Raft log. With an old log, the daemon would start the old cluster's services.
fn check_not_provisioned(config_dir: &ConfigDir) -> Result<(), Error> {
    let (settings, log) = (config_dir.settings_path(), state_dir(config_dir).join("log"));
    let Some(found) = [settings, log].into_iter().find(|path| path.exists()) else { return Ok(()) };
    Err(Error::Refused(format!(
        "this host already belongs to a cluster ({} exists). To create or join another cluster, \
         first delete this host's cluster files with 'rota cluster destroy'",
        found.display()
    )))
}

/// The validated node name: `given`, or else this host's name.
fn node_name(given: Option<&str>) -> Result<String, Error> {
    let name = match given {
        Some(name) => name.to_owned(),
        None => nix::unistd::gethostname()
            .map_err(|error| Error::File(format!("could not read this host's name: {error}")))?
            .to_string_lossy()
            .into_owned(),
    };
    NodeName::from(name.as_str())
        .validate()
        .map_err(|reason| Error::Usage(format!("{reason}; give another with --node")))?;
    Ok(name)
}

/// The validated links of a new node. A wrong address would otherwise go unnoticed until the other links fail.
fn links_from_args(args: &CommandArgs<'_>) -> Result<Vec<SocketAddr>, Error> {
    let links = parse_local_links(&args.values("--link"))?;
    if !args.has_option("--no-start") && !args.has_option("--anew") {
        bind_check::check_bindable(&links, PortRequirement::MustBeFree)?;
    }
    Ok(links)
}

/// Parses link addresses, and checks that this host has them.
fn parse_local_links(args: &[&str]) -> Result<Vec<SocketAddr>, Error> {
    let links = parse_links(args)?;
    if let Some(link) = links.iter().find(|link| link.ip().is_unspecified() || link.port() == 0) {
        return Err(Error::Usage(format!(
            "--link {link}: not a usable address, because other nodes cannot connect to a \
             wildcard address or to port 0; give one of this host's addresses"
        )));
    }
    match first_nonlocal_link(&links, &local_addresses()?) {
        Some(link) => Err(Error::Usage(format!(
            "--link {}: this host has no such address; 'ip address' lists its addresses",
            link.ip()
        ))),
        None => bind_check::check_bindable(&links, PortRequirement::MayBeInUse).map(|()| links),
    }
}

/// The first link whose address is not in `local_ips`. A trial bind would prove nothing, because load balancers often
/// enable non-local binds.
fn first_nonlocal_link<'l>(
    links: &'l [SocketAddr],
    local_ips: &[IpAddr],
) -> Option<&'l SocketAddr> {
    // All of 127.0.0.0/8 is local, though the interface lists one address.
    links.iter().find(|link| !link.ip().is_loopback() && !local_ips.contains(&link.ip()))
}

/// Parses `--link` addresses. The default is this host's first non-loopback IPv4 address.
fn parse_links(args: &[&str]) -> Result<Vec<SocketAddr>, Error> {
    if args.is_empty() {
        return default_local_address().map(|ip| vec![SocketAddr::new(ip, DEFAULT_PORT)]);
    }
    args.iter()
        .map(|text| {
            text.parse::<SocketAddr>()
                .or_else(|_| text.parse::<IpAddr>().map(|ip| SocketAddr::new(ip, DEFAULT_PORT)))
                .map_err(|_| {
                    Error::Usage(format!("--link {text}: give an IP address of this host"))
                })
        })
        .collect()
}

fn default_local_address() -> Result<IpAddr, Error> {
    local_addresses()?.into_iter().find(|ip| ip.is_ipv4() && !ip.is_loopback()).ok_or_else(|| {
        Error::Usage("this host has no address that others could reach; give --link".to_owned())
    })
}

/// The addresses of all network interfaces on this host.
fn local_addresses() -> Result<Vec<IpAddr>, Error> {
    let interfaces = nix::ifaddrs::getifaddrs()
        .map_err(|error| Error::File(format!("could not list this host's addresses: {error}")))?;
    let addresses = interfaces.filter_map(|interface| interface.address).filter_map(|address| {
        let v4 = address.as_sockaddr_in().map(|v4| IpAddr::V4(v4.ip()));
        v4.or_else(|| address.as_sockaddr_in6().map(|v6| IpAddr::V6(v6.ip())))
    });
    Ok(addresses.collect())
}

fn state_dir(config_dir: &ConfigDir) -> PathBuf {
    system_or_local_path(config_dir, "/var/lib/rota", "state")
}

fn run_dir(config_dir: &ConfigDir) -> PathBuf {
    system_or_local_path(config_dir, "/run/rota", "run")
}

/// The directory of symlinks for the compatibility tools that agents call, if it exists.
fn tools_dir() -> Option<PathBuf> {
    let dir = sibling_program("tools");
    (dir.is_absolute() && dir.is_dir()).then_some(dir)
}

/// The path of another Rota program: beside this one, or else through `PATH`.
pub fn sibling_program(name: &str) -> PathBuf {
    std::env::current_exe()
        .ok()
        .and_then(|exe| exe.parent().map(|dir| dir.join(name)))
        .filter(|path| path.exists())
        .unwrap_or_else(|| PathBuf::from(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// With `ip_nonlocal_bind=1`, a mistyped address can be bound but receives nothing.
    #[test]
    fn only_interface_addresses_count_as_local() {
        let links = ["127.0.0.7:1", "10.0.0.1:1", "[fd00::1]:1", "10.0.0.2:1"];
        let links = links.map(|link| link.parse::<SocketAddr>().expect("an address"));
        let local_ips = ["10.0.0.1", "fd00::1"].map(|ip| ip.parse::<IpAddr>().expect("an address"));
        assert_eq!(first_nonlocal_link(&links, &local_ips), Some(&links[3]));
        assert_eq!(first_nonlocal_link(&links[..3], &local_ips), None);
    }
}
