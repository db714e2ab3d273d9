//! What can be set.

use crate::ocf::{Action, Kind, Meta, Parameter};

/// After a crash the server looks through its log to tell how new its data is.
const START: u32 = 3600;

/// To copy everything takes as long as it takes. When the server or the cluster ends meanwhile, the
/// agent sees it.
const PROMOTE: u32 = 86_400;

/// The agent's description.
pub static META: Meta = Meta {
    name: "galera",
    short: "A node of a MariaDB Galera cluster",
    long: "A promotable clone with promoted-max= the number of nodes: promoted is a node whose server \
           is a member of the cluster, unpromoted is one that waits, its server stopped. When no \
           server runs, the node with the newest data founds the cluster anew, as soon as every node \
           of wsrep_cluster_address has said how new its data is. When one of them will not return, \
           an administrator says on which node to found it without that one: \
           rota compat attrd_updater -n RESOURCE-found -U yes -N NODE. All others copy its data \
           then. Set notify=true, so that nobody waits for a monitor, nor for a node that is \
           known to be off. What the server needs (wsrep_on, \
           wsrep_provider and so on) stands in its own configuration.",
    parameters: PARAMETERS,
    actions: &[
        Action::once("start", START),
        Action::once("stop", 120),
        Action::once("promote", PROMOTE),
        Action::once("demote", 120),
        Action::once("notify", 30),
        Action::once("reload-agent", 20),
        Action { role: Some("Promoted"), ..Action::monitor(30, 10) },
        Action { role: Some("Unpromoted"), ..Action::monitor(30, 11) },
        Action::once("validate-all", 5),
        Action::once("meta-data", 5),
    ],
};

const PARAMETERS: &[Parameter] = &[
    Parameter {
        name: "wsrep_cluster_address",
        required: true,
        reloadable: true,
        short: "All nodes, as gcomm://node1,node2,node3",
        long: "All nodes, as gcomm://node1,node2,node3. The names are those of the cluster's nodes, \
               or cluster_host_map says whose they are.",
        ..Parameter::TEXT
    },
    Parameter {
        name: "cluster_host_map",
        reloadable: true,
        short: "Whose addresses these are, as node1:10.0.0.1;node2:10.0.0.2",
        ..Parameter::TEXT
    },
    Parameter {
        name: "binary",
        default: Some("mariadbd"),
        short: "The server's program, not mysqld_safe",
        ..Parameter::TEXT
    },
    Parameter {
        name: "client_binary",
        default: Some("mariadb"),
        short: "The client's program",
        ..Parameter::TEXT
    },
    Parameter {
        name: "config",
        short: "The server's configuration, when it is not where the server looks for it",
        ..Parameter::TEXT
    },
    Parameter {
        name: "datadir",
        default: Some("/var/lib/mysql"),
        short: "The directory with the databases",
        long: "The directory with the databases. Set it where the server's own configuration names \
               another one.",
        ..Parameter::TEXT
    },
    Parameter {
        name: "user",
        default: Some("mysql"),
        short: "The user that the server runs as",
        ..Parameter::TEXT
    },
    Parameter {
        name: "log",
        default: Some("/var/log/mysql/error.log"),
        short: "The server's log",
        ..Parameter::TEXT
    },
    Parameter {
        name: "pid",
        short: "The server's pid file, when it is not as configured there",
        ..Parameter::TEXT
    },
    Parameter {
        name: "socket",
        short: "The server's socket, when it is not as configured there",
        ..Parameter::TEXT
    },
    Parameter {
        name: "enable_creation",
        kind: Kind::Boolean,
        default: Some("false"),
        short: "Make an empty database where there is none",
        ..Parameter::TEXT
    },
    Parameter {
        name: "additional_parameters",
        short: "More options for the server",
        ..Parameter::TEXT
    },
    Parameter {
        name: "check_user",
        default: Some("root"),
        short: "Who asks the server how it is; root needs no password on its socket",
        ..Parameter::TEXT
    },
    Parameter { name: "check_passwd", short: "The password of check_user", ..Parameter::TEXT },
];
