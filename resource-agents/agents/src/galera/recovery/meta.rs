//! The metadata of `ocf:rota:galera-recovery`.

use crate::ocf::{Action, AgentMetadata, Parameter, ParameterType};

/// The monitor may have to stop the unit, and replay the log after a crash to find the position.
const MONITOR_TIMEOUT_SECS: u32 = 1800;

pub(super) static META: AgentMetadata = AgentMetadata {
    name: "galera-recovery",
    short: "Bootstraps a Galera cluster that another tool owns, after a full outage",
    long: "Configure it as a clone. If every server should be running, but none has had a Primary \
           component for the grace period, the agent stops the units, compares the positions, and \
           starts the unit with the newest data first. It waits for every node. If one is \
           permanently lost, choose the bootstrap node yourself: rota compat attrd_updater -n \
           RESOURCE-bootstrap -U yes -N NODE. The agent changes no container, unit or \
           configuration file, and stopping it never stops a server.",
    parameters: PARAMETERS,
    actions: &[
        Action::non_recurring("start", 60),
        Action::non_recurring("stop", 120),
        Action::non_recurring("reload-agent", 20),
        Action::monitor(MONITOR_TIMEOUT_SECS, 10),
        Action::non_recurring("validate-all", 5),
        Action::non_recurring("meta-data", 5),
    ],
};

const PARAMETERS: &[Parameter] = &[
    Parameter {
        name: "nodes",
        required: true,
        reloadable: true,
        short: "All nodes that have a Galera server, as node1,node2,node3",
        long: "All nodes that have a Galera server, by their names in this cluster, as \
               node1,node2,node3. An instance on any other node does nothing.",
        ..Parameter::TEXT
    },
    Parameter {
        name: "kolla",
        kind: ParameterType::Choice(&["podman", "docker"]),
        short: "The container engine, if kolla-ansible has deployed the servers",
        long: "The container engine, if kolla-ansible has deployed the servers. The agent then \
               finds the unit, the data and the password itself, and gives way to kolla-ansible.",
        ..Parameter::TEXT
    },
    Parameter {
        name: "unit",
        short: "The server's systemd unit, if it is not mariadb or Kolla's",
        ..Parameter::TEXT
    },
    Parameter {
        name: "datadir",
        short: "The data directory on the host, if it is not /var/lib/mysql or Kolla's volume",
        ..Parameter::TEXT
    },
    Parameter {
        name: "command_prefix",
        short: "Shell text that runs a program in the server's container",
        long: "Shell text that runs a program in the server's container, such as 'lxc-attach -n \
               galera --' or 'podman exec galera'. The client mariadb must be able to log in \
               there without options. Unless offline_prefix is set, the unit is in that \
               container too.",
        ..Parameter::TEXT
    },
    Parameter {
        name: "offline_prefix",
        short: "Shell text that runs a program on the data while the container is stopped",
        long: "Shell text that runs a program with the server's data and configuration while its \
               container is stopped, such as 'podman run --rm --volumes-from galera IMAGE'. Set \
               it if the unit is on the host, and starts the container.",
        ..Parameter::TEXT
    },
    Parameter {
        name: "grace",
        kind: ParameterType::Integer,
        default: Some("30"),
        reloadable: true,
        short: "Seconds for Galera to recover by itself, once all nodes are present",
        ..Parameter::TEXT
    },
];
