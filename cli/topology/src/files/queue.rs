//! RabbitMQ's configuration.

use super::Files;
use crate::places::Job;
use crate::spec::Agents;

pub(super) fn add(files: &mut Files<'_>) {
    let (places, address) = (files.places, files.host.address);
    let mut text = format!(
        "cluster_partition_handling = pause_minority\nlisteners.tcp.default = {address}:5672\n"
    );
    // This fails where the host's own name resolves to a loopback address.
    let binds_erlang = places.site.settings.distribution.is_some();
    if binds_erlang {
        text += &format!("distribution.listener.interface = {address}\n");
    }
    // Rota's agent forms the cluster itself.
    if places.site.agents == Agents::Upstream {
        text += "cluster_formation.peer_discovery_backend = classic_config\n";
        for (number, host) in (1..).zip(places.hosts(Job::Queue)) {
            let name = &host.name;
            text += &format!("cluster_formation.classic_config.nodes.{number} = rabbit@{name}\n");
        }
    }
    files.add("/etc/rabbitmq/rabbitmq.conf", &text);
    if binds_erlang {
        let sockets = format!(
            "[Socket]\nListenStream=\nListenStream=127.0.0.1:4369\nListenStream={address}:4369\n\
             FreeBind=true\n"
        );
        files.add("/etc/systemd/system/epmd.socket.d/60-rota.conf", &sockets);
    }
}
