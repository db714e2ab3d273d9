//! What `ocf:rota:galera-health` says about itself.

use crate::ocf::{Action, Kind, Meta, Parameter};

const LONG: &str = "\
Answers HTTP with 200 when the Galera node on the same host takes queries, and with 503 and the \
reason when it does not: it is down, not synchronised, without the majority, or read-only. Make it a \
clone that runs on the hosts of the database.

In HAProxy: 'option httpchk' in the backend, and 'check port 9200' with each server.

The database is asked by its client program, as root by its local socket if 'options' says nothing \
else.";

/// All of it.
pub const META: Meta = Meta {
    name: "galera-health",
    short: "Tells load balancers whether a Galera node takes queries",
    long: LONG,
    parameters: &[
        Parameter {
            name: "listen",
            default: Some("0.0.0.0:9200"),
            short: "Address and port",
            long: "The address and port where it answers; for IPv6 as in [::]:9200.",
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
            kind: Kind::Boolean,
            default: Some("false"),
            short: "Whether a donor takes queries",
            long: "Whether a node takes queries while it sends all its data to another one. It can \
                   with the methods mariabackup and xtrabackup-v2.",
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
            short: "The directory with the databases",
            long: "The directory with the databases. ocf:rota:galera has Galera write its state down \
                   there, which counts when the client is refused.",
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
        Action::once("start", 20),
        Action::once("stop", 20),
        Action::monitor(20, 10),
        Action::once("reload-agent", 20),
        Action::once("validate-all", 20),
        Action::once("meta-data", 5),
    ],
};
