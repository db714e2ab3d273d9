//! The agent's metadata.

use crate::ocf::{Action, AgentMetadata, Parameter, ParameterType};

/// The start timeout. It is long because, after a crash, the server replays its log to find its position.
const START_TIMEOUT_SECS: u32 = 3600;

/// The promote timeout: a day, because a full state transfer has no useful time limit. The agent notices if the server
/// or the cluster stops meanwhile.
const PROMOTE_TIMEOUT_SECS: u32 = 86_400;

/// The agent's description.
pub static META: AgentMetadata = AgentMetadata {
    name: "galera",
    short: "A node of a MariaDB Galera cluster",
    long: "Configure it as a promotable clone, with promoted-max set to the number of nodes. A \
           promoted instance is a member of the Galera cluster; an unpromoted one waits with its \
           server stopped. If no server runs, the node with the newest data bootstraps the \
           cluster, once every node in wsrep_cluster_address has reported its position. If a \
           node is permanently lost, choose the bootstrap node yourself: rota compat \
           attrd_updater -n RESOURCE-found -U yes -N NODE. The other nodes then copy its data. \
           Set notify=true, so that a bootstrap waits neither for a monitor nor for a node that \
           is known to be off. Set wsrep_on, wsrep_provider and similar options in the server's \
           own configuration.",
    parameters: PARAMETERS,
    actions: &[
        Action::non_recurring("start", START_TIMEOUT_SECS),
        Action::non_recurring("stop", 120),
        Action::non_recurring("promote", PROMOTE_TIMEOUT_SECS),
        Action::non_recurring("demote", 120),
        Action::non_recurring("notify", 30),
        Action::non_recurring("reload-agent", 20),
        Action { role: Some("Promoted"), ..Action::monitor(120, 10) },
        Action { role: Some("Unpromoted"), ..Action::monitor(120, 11) },
        Action::non_recurring("validate-all", 5),
        Action::non_recurring("meta-data", 5),
    ],
};

const PARAMETERS: &[Parameter] = &[
    Parameter {
        name: "wsrep_cluster_address",
        required: true,
        reloadable: true,
        short: "All nodes, as gcomm://node1,node2,node3",
        long: "All nodes, as gcomm://node1,node2,node3. Use the cluster's node names, or map the \
               addresses with cluster_host_map.",
        ..Parameter::TEXT
    },
    Parameter {
        name: "cluster_host_map",
        reloadable: true,
        short: "The Galera address of each node, as node1:10.0.0.1;node2:10.0.0.2",
        ..Parameter::TEXT
    },
    Parameter {
        name: "binary",
        default: Some("mariadbd"),
        short: "Server program; not mysqld_safe",
        ..Parameter::TEXT
    },
    Parameter {
        name: "client_binary",
        default: Some("mariadb"),
        short: "Client program",
        ..Parameter::TEXT
    },
    Parameter {
        name: "config",
        short: "Server configuration file, if it is not the default one",
        ..Parameter::TEXT
    },
    Parameter {
        name: "datadir",
        default: Some("/var/lib/mysql"),
        short: "Data directory",
        long: "Data directory. Set it if the server's configuration names another one.",
        ..Parameter::TEXT
    },
    Parameter {
        name: "user",
        default: Some("mysql"),
        short: "User that runs the server",
        ..Parameter::TEXT
    },
    Parameter {
        name: "log",
        default: Some("/var/log/mysql/error.log"),
        short: "Server log file",
        ..Parameter::TEXT
    },
    Parameter {
        name: "pid",
        short: "PID file, if it differs from the server's configuration",
        ..Parameter::TEXT
    },
    Parameter {
        name: "socket",
        short: "Socket, if it differs from the server's configuration",
        ..Parameter::TEXT
    },
    Parameter {
        name: "enable_creation",
        kind: ParameterType::Boolean,
        default: Some("false"),
        short: "Initialize the data directory if it is empty",
        ..Parameter::TEXT
    },
    Parameter {
        name: "additional_parameters",
        short: "Additional command line options",
        ..Parameter::TEXT
    },
    Parameter {
        name: "check_user",
        default: Some("root"),
        short: "Database user for health checks; root needs no password on the local socket",
        ..Parameter::TEXT
    },
    Parameter { name: "check_passwd", short: "The password of check_user", ..Parameter::TEXT },
];
