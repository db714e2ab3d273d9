//! RabbitMQ's configuration.

use super::HostFiles;
use crate::placement::ServiceTier;
use crate::spec::AgentProvider;
use crate::spec::release::RabbitMqRelease;

pub(super) fn add_rabbitmq_config(files: &mut HostFiles<'_>) {
    let (placement, address) = (files.placement, files.host.address);
    let mut text = format!(
        "cluster_partition_handling = pause_minority\nlisteners.tcp.default = {address}:5672\n"
    );
    // Binding Erlang to the host's address fails if the host name resolves to a loopback address.
    let binds_erlang = placement.site.settings.distribution.is_some();
    if binds_erlang {
        text += &format!("distribution.listener.interface = {address}\n");
    }
    // RabbitMQ 4.3 denies unreplicated reply and fanout queues by default. Most of RabbitMQ 3 rejects this key.
    let cloud = &placement.site.cloud;
    if cloud.rabbitmq_release == RabbitMqRelease::Four && !cloud.replicates_all_queues {
        text += "deprecated_features.permit.transient_nonexcl_queues = true\n";
    }
    // Peer discovery is needed only without Rota's agent, which forms the RabbitMQ cluster itself.
    if placement.site.agents == AgentProvider::Upstream {
        text += "cluster_formation.peer_discovery_backend = classic_config\n";
        for (number, host) in (1..).zip(placement.hosts(ServiceTier::Queue)) {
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
