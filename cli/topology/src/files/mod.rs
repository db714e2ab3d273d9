//! What services read on their hosts, at the places where Debian has them.

mod balancer;
mod database;

use crate::places::{Job, Places};
use crate::site::Host;
use crate::spec::{Agents, Kind, Service};

/// A file for one host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct File {
    /// The host's name.
    pub host: String,
    /// Where it belongs, from the root.
    pub path: &'static str,
    /// What is in it.
    pub text: String,
}

const HEAD: &str = "# Made by 'rota topology generate'.\n";

/// HAProxy binds VIPs that are on another host, and is there when they come.
const ANY_ADDRESS: &str = "net.ipv4.ip_nonlocal_bind = 1\n";

/// A client of the database that waits for an answer when the VIP's host loses its power is told nothing.
/// Its kernel asks after 5 s instead of two hours, and the VIP's next host refuses the connection.
const KEEP_ALIVE: &str = "\
net.ipv4.tcp_keepalive_time = 5
net.ipv4.tcp_keepalive_intvl = 1
net.ipv4.tcp_keepalive_probes = 5
";

/// All files, by host.
pub fn all(places: &Places<'_>) -> Vec<File> {
    places.site.hosts.iter().flat_map(|host| of_host(places, host)).collect()
}

fn of_host(places: &Places<'_>, host: &Host) -> Vec<File> {
    let site = places.site;
    let does = |job| places.hosts(job).contains(&host);
    let mut files = Vec::new();
    let mut add = |path, text: String| {
        files.push(File { host: host.name.clone(), path, text: format!("{HEAD}{text}") });
    };
    if does(Job::Balancer) {
        add("/etc/haproxy/haproxy.cfg", balancer::haproxy(places));
    }
    let kernel = [(Job::Balancer, ANY_ADDRESS), (Job::Api, KEEP_ALIVE), (Job::Volume, KEEP_ALIVE)];
    let mut kernel: Vec<&str> =
        kernel.into_iter().filter_map(|(job, text)| does(job).then_some(text)).collect();
    kernel.dedup();
    if !kernel.is_empty() {
        add("/etc/sysctl.d/60-rota.conf", kernel.concat());
    }
    if does(Job::Database) {
        match site.database.kind {
            Kind::Galera => add(database::PATH, database::galera(places, host)),
            Kind::Replication => add(database::PATH, database::replication(places, host)),
            Kind::Shared => {}
            Kind::Drbd => add("/etc/drbd.d/database.res", database::drbd(places)),
        }
    }
    if does(Job::Queue) {
        add("/etc/rabbitmq/rabbitmq.conf", queue(places));
    }
    if does(Job::Api) {
        let text = format!("-l {}\n-p 11211\n-u memcache\n-m 1024\n-c 8192\n", host.address);
        add("/etc/memcached.conf", text);
    }
    if does(Job::Volume) {
        // Volumes belong to this name, not to the host that serves them for the time being.
        let text = format!("[DEFAULT]\nhost = {}\n", site.name);
        for (service, path) in [
            (Service::Cinder, "/etc/cinder/cinder.conf.d/60-rota.conf"),
            (Service::Manila, "/etc/manila/manila.conf.d/60-rota.conf"),
        ] {
            if site.openstack.contains(&service) {
                add(path, text.clone());
            }
        }
    }
    files
}

fn queue(places: &Places<'_>) -> String {
    let mut text = "cluster_partition_handling = pause_minority\n".to_owned();
    // Our agent makes the cluster itself.
    if places.site.agents == Agents::Upstream {
        text += "cluster_formation.peer_discovery_backend = classic_config\n";
        for (at, host) in places.hosts(Job::Queue).iter().enumerate() {
            let number = at + 1;
            text += &format!(
                "cluster_formation.classic_config.nodes.{number} = rabbit@{}\n",
                host.name
            );
        }
    }
    text
}
