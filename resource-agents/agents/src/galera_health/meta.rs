//! The metadata of `ocf:rota:galera-health`.

use crate::ocf::{Action, AgentMetadata, Parameter, ParameterType};

const LONG: &str = "\
Answers with status 200 if the Galera node on this host can serve queries. Otherwise it answers \
with 503 and the reason: the node is down, not synchronised, outside the primary component, or \
read-only. While a query is slow, it repeats its previous answer, for up to a minute. \
Configure it as a clone on the database hosts.

In HAProxy, add 'option httpchk' to the backend and 'check port 9200' to each server.

It queries the database with the client program, by default as root on the local socket.";

/// The agent's description.
pub const META: AgentMetadata = AgentMetadata {
    name: "galera-health",
    short: "HTTP health check of a Galera node, for load balancers",
    long: LONG,
    parameters: &[
        Parameter {
            name: "listen",
            default: Some("0.0.0.0:9200"),
            short: "Address and port to listen on",
            long: "Address and port to listen on; for IPv6, write [::]:9200.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "address_map",
            reloadable: true,
            short: "The address of each node, as node1:10.0.0.1;node2:10.0.0.2",
            long: "The address on which each node listens, as node1:10.0.0.1;node2:10.0.0.2. It \
                   replaces the address in 'listen', and keeps its port.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "available_when_donor",
            kind: ParameterType::Boolean,
            default: Some("false"),
            short: "Report a node as available while it is a state transfer donor",
            long: "Report a node as available while it is a state transfer donor. A donor can serve \
               queries with the methods mariabackup and xtrabackup-v2.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "drain",
            kind: ParameterType::Integer,
            default: Some("0"),
            reloadable: true,
            short: "Seconds that a stop waits for the database's sessions",
            long: "Seconds that a stop waits for the database's sessions, at most half of its timeout. \
               New connections are refused, and each open one is closed once it is idle. Requires nft.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "drain_pool_ports",
            default: Some("3306"),
            reloadable: true,
            short: "The database's TCP ports, for 'drain'",
            ..Parameter::TEXT
        },
        Parameter {
            name: "client",
            default: Some("mariadb"),
            short: "Client program",
            long: "The client program, by its name or path; for Percona XtraDB Cluster: mysql",
            ..Parameter::TEXT
        },
        Parameter {
            name: "datadir",
            default: Some("/var/lib/mysql"),
            short: "Data directory",
            long: "Data directory. If the server refuses the client, the check uses the state that \
               ocf:rota:galera has Galera record there.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "options",
            short: "Options for the client program",
            long: "Options for the client program, separated by spaces, such as: \
                   --defaults-extra-file=/etc/mysql/health.cnf with a user and a password.",
            ..Parameter::TEXT
        },
    ],
    actions: &[
        Action::non_recurring("start", 20),
        Action::non_recurring("stop", 20),
        Action::monitor(20, 10),
        Action::non_recurring("reload-agent", 20),
        Action::non_recurring("validate-all", 20),
        Action::non_recurring("meta-data", 5),
    ],
};
