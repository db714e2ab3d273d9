//! `rota cluster …`: creating, joining and leaving a cluster.

mod away;
mod bindable;
pub mod boot;
mod claim;
mod daemon;
pub mod destroy;
pub mod enroll;
pub mod hosts;
pub mod import;
pub mod join;
pub mod keys;
pub mod links;

pub mod members;
mod order;
mod orphans;
pub mod remote;
pub mod rename;
mod stopped;
pub mod store;
pub mod timing;
mod unmanaged;
pub mod upgrade;

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use rota_ids::{NodeId, NodeName};
use rota_settings::{
    Authority, DEFAULT_PORT, Directory, LinkKey, Member, Roster, Settings, Timing,
};

use crate::args::Command;
use crate::args::Words;
use crate::client::{Client, TOKEN_VALID};
use crate::error::Error;
use crate::host::beside;
use bindable::Ports;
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
        token,
    ),
];

/// How long a node may take to stop or move its resources.
const STOP_PATIENCE: Duration = Duration::from_secs(20 * 60);

fn init(options: &Words<'_>) -> Result<(), Error> {
    let place = &crate::host::directory(options.value("--config"));
    let name = options.value("--name").or(options.words().first().copied());
    if options.has("--if-needed") && place.is_provisioned() {
        return keep_membership(
            place,
            options,
            place.base_settings()?.cluster == name.unwrap_or("rota"),
        );
    }
    // Before the links are checked: the daemon of an existing cluster has their ports.
    refuse_second_cluster(place)?;
    found(
        place,
        name.unwrap_or("rota"),
        node_name(options.value("--node"))?,
        given_links(options)?,
    )?;
    if options.has("--no-start") {
        out!(
            "Start it with 'rota cluster start', then run 'rota cluster token' to add other hosts."
        );
        return Ok(());
    }
    start(place)?;
    out!("\nRun this on another host to add it (the token is valid once, for a day):\n");
    token(options)?;
    out!(
        "\nQuorum needs a majority, so three hosts are better than two. The third can be a small machine that votes \
         and runs no resources: add --witness to the command there."
    );
    Ok(())
}

/// `--if-needed` on a host that is a member: succeeds only if it is the requested node of the requested cluster.
fn keep_membership(
    place: &Directory,
    options: &Words<'_>,
    is_same_cluster: bool,
) -> Result<(), Error> {
    let Settings { cluster, node, links: present, .. } = place.base_settings()?;
    let given = options.values("--link");
    let has_links = given.is_empty() || links(&given)?.iter().all(|link| present.contains(link));
    let checks = [
        ("cluster", is_same_cluster),
        ("node name", node == node_name(options.value("--node"))?),
        ("link", has_links),
    ];
    if let Some((what, _)) = checks.iter().find(|(_, is_same)| !is_same) {
        return Err(Error::Refused(format!(
            "this host is already node {node} of cluster {cluster}, and the {what} given on the command line does \
             not match; nothing was changed"
        )));
    }
    out!("Unchanged: this host is already node {node} of cluster {cluster}.");
    if options.has("--no-start") { Ok(()) } else { start(place) }
}

/// Makes this host the first node of a new cluster.
fn found(place: &Directory, name: &str, node: String, links: Vec<SocketAddr>) -> Result<(), Error> {
    refuse_second_cluster(place)?;
    let (node_id, founder) = (NodeId(1), true);
    let settings = settings(place, name, (node_id, node), links, founder);
    let authority = Authority::found(name)?;
    let identity = authority.issue(settings.node_id)?;
    let me = Member {
        node_id: settings.node_id,
        name: settings.node.clone(),
        links: settings.links.clone(),
    };
    let roster = Roster { members: vec![me] };
    place.provision(&settings, &authority, &identity, &LinkKey::random()?, &roster)?;
    out!("Cluster {name} created; this host is node {}.", settings.node);
    Ok(())
}

/// The initial settings of a new node.
fn settings(
    place: &Directory,
    cluster: &str,
    (node_id, node): (NodeId, String),
    links: Vec<SocketAddr>,
    founder: bool,
) -> Settings {
    Settings {
        cluster: cluster.to_owned(),
        node,
        node_id,
        links,
        bind: Vec::new(),
        founder,
        key_number: 0,
        state_dir: state_dir(place),
        run_dir: run_dir(place),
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

fn token(options: &Words<'_>) -> Result<(), Error> {
    let valid = match options.value("--valid") {
        None => TOKEN_VALID,
        Some(word) => rota_cib::value::parse_duration(word)
            .ok_or_else(|| Error::Usage(format!("--valid {word} is not a valid duration; give a number of seconds, or a number with a unit such as \
             30min or 2h")))?,
    };
    let mut client = Client::connect()?;
    match options.value("--remote") {
        Some(node) => out!("rota-remoted join {}", client.remote_token(node, valid)?),
        None => out!("rota cluster join {}", client.token(valid)?),
    }
    Ok(())
}

/// Shuts this node down, and waits for its daemon to exit.
fn stop(patience: Duration) -> Result<(), Error> {
    match Client::connect()?.stop() {
        Ok(()) => out!("Moving resources away …"),
        // Without a quorum a node leaves when it has stopped what runs on it.
        Err(Error::NoDaemon(why)) => out!("{why}\nStopping the resources on this node …"),
        Err(error) if Client::connect().is_ok() => return Err(error),
        // The daemon has already exited.
        Err(_) => {}
    }
    let deadline = Instant::now() + patience;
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
fn refuse_second_cluster(place: &Directory) -> Result<(), Error> {
    let (settings, log) = (place.settings_path(), state_dir(place).join("log"));
    let Some(found) = [settings, log].into_iter().find(|path| path.exists()) else { return Ok(()) };
    Err(Error::Refused(format!(
        "this host already belongs to a cluster ({} exists). To create or join another cluster, \
         first delete this host's cluster files with 'rota cluster destroy'",
        found.display()
    )))
}

/// The name that was given, or this host's.
fn node_name(given: Option<&str>) -> Result<String, Error> {
    let name = match given {
        Some(name) => name.to_owned(),
        None => nix::unistd::gethostname()
            .map_err(|error| Error::File(format!("could not read this host's name: {error}")))?
            .to_string_lossy()
            .into_owned(),
    };
    NodeName::from(name.as_str())
        .check()
        .map_err(|why| Error::Usage(format!("{why}; give another with --node")))?;
    Ok(name)
}

/// The validated links of a new node. A wrong address would otherwise go unnoticed until the other links fail.
fn given_links(options: &Words<'_>) -> Result<Vec<SocketAddr>, Error> {
    let links = own_links(&options.values("--link"))?;
    if !options.has("--no-start") && !options.has("--anew") {
        bindable::check(&links, Ports::MustBeFree)?;
    }
    Ok(links)
}

/// Parses link addresses, and checks that this host has them.
fn own_links(given: &[&str]) -> Result<Vec<SocketAddr>, Error> {
    let links = links(given)?;
    if let Some(link) = links.iter().find(|link| link.ip().is_unspecified() || link.port() == 0) {
        return Err(Error::Usage(format!(
            "--link {link}: not a usable address, because other nodes cannot connect to a \
             wildcard address or to port 0; give one of this host's addresses"
        )));
    }
    match foreign(&links, &own_addresses()?) {
        Some(link) => Err(Error::Usage(format!(
            "--link {}: this host has no such address; 'ip address' lists its addresses",
            link.ip()
        ))),
        None => bindable::check(&links, Ports::MayBeInUse).map(|()| links),
    }
}

/// The first link whose address is not in `own`. Binding is no test: load balancers often enable non-local binds.
fn foreign<'l>(links: &'l [SocketAddr], own: &[IpAddr]) -> Option<&'l SocketAddr> {
    // All of 127.0.0.0/8 is local, though the interface lists one address.
    links.iter().find(|link| !link.ip().is_loopback() && !own.contains(&link.ip()))
}

/// The addresses given, or the first address of this host that others can reach.
fn links(given: &[&str]) -> Result<Vec<SocketAddr>, Error> {
    if given.is_empty() {
        return own_address().map(|ip| vec![SocketAddr::new(ip, DEFAULT_PORT)]);
    }
    given
        .iter()
        .map(|text| {
            text.parse::<SocketAddr>()
                .or_else(|_| text.parse::<IpAddr>().map(|ip| SocketAddr::new(ip, DEFAULT_PORT)))
                .map_err(|_| {
                    Error::Usage(format!("--link {text}: give an IP address of this host"))
                })
        })
        .collect()
}

fn own_address() -> Result<IpAddr, Error> {
    own_addresses()?.into_iter().find(|ip| ip.is_ipv4() && !ip.is_loopback()).ok_or_else(|| {
        Error::Usage("this host has no address that others could reach; give --link".to_owned())
    })
}

/// All addresses of this host, by its interfaces.
fn own_addresses() -> Result<Vec<IpAddr>, Error> {
    let interfaces = nix::ifaddrs::getifaddrs()
        .map_err(|error| Error::File(format!("could not list this host's addresses: {error}")))?;
    let addresses = interfaces.filter_map(|interface| interface.address).filter_map(|address| {
        let v4 = address.as_sockaddr_in().map(|v4| IpAddr::V4(v4.ip()));
        v4.or_else(|| address.as_sockaddr_in6().map(|v6| IpAddr::V6(v6.ip())))
    });
    Ok(addresses.collect())
}

fn state_dir(place: &Directory) -> PathBuf {
    beside(place, "/var/lib/rota", "state")
}

fn run_dir(place: &Directory) -> PathBuf {
    beside(place, "/run/rota", "run")
}

/// The directory of symlinks for the compatibility tools that agents call, if it exists.
fn tools_dir() -> Option<PathBuf> {
    let dir = sibling("tools");
    (dir.is_absolute() && dir.is_dir()).then_some(dir)
}

/// The path of another Rota program: beside this one, or else through `PATH`.
pub fn sibling(name: &str) -> PathBuf {
    std::env::current_exe()
        .ok()
        .and_then(|me| me.parent().map(|dir| dir.join(name)))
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
        let own = ["10.0.0.1", "fd00::1"].map(|ip| ip.parse::<IpAddr>().expect("an address"));
        assert_eq!(foreign(&links, &own), Some(&links[3]));
        assert_eq!(foreign(&links[..3], &own), None);
    }
}
