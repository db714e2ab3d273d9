//! What can be set.

use crate::ocf::{Action, Meta, Parameter};

/// After a crash the server reads all its messages before it listens, and one that is killed meanwhile
/// begins anew.
pub const START: u32 = 3600;

/// The agent's description.
pub static META: Meta = Meta {
    name: "rabbitmq",
    short: "A node of a RabbitMQ cluster",
    long: "A clone; with notify=true nobody waits for a node that is known to be off. \
           The nodes make the cluster themselves, once, and keep it: users, policies and \
           messages are there again after all nodes were down. The configuration needs no \
           cluster_formation; .erlang.cookie has to be the same on all hosts. A node that was \
           removed from the cluster manager is forgotten by RabbitMQ as well. After all nodes were \
           down each waits for those that went down last. When one of these will not return: \
           disable the resource, run 'rabbitmqctl force_boot' on one node, enable it again. \
           That works only with Mnesia; Khepri always needs a majority. Use at least three brokers.",
    parameters: PARAMETERS,
    actions: &[
        Action::once("start", START),
        Action::once("stop", 120),
        Action::monitor(60, 10),
        Action::once("notify", 30),
        Action::once("reload-agent", 20),
        Action::once("validate-all", 5),
        Action::once("meta-data", 5),
    ],
};

const PARAMETERS: &[Parameter] = &[
    Parameter {
        name: "nodes",
        reloadable: true,
        short: "The cluster's nodes, as node1,node2,node3; all when it is not set",
        long: "The cluster's nodes that are to have RabbitMQ, as node1,node2,node3; all when it is \
               not set. A new cluster is founded when each of them has said that it has no data.",
        ..Parameter::TEXT
    },
    Parameter {
        name: "port",
        kind: crate::ocf::Kind::Integer,
        default: Some("5672"),
        short: "Where it listens for AMQP, with or without TLS",
        ..Parameter::TEXT
    },
    Parameter {
        name: "binary",
        default: Some("/usr/lib/rabbitmq/bin/rabbitmq-server"),
        short: "The server's program, one that stays in the foreground",
        ..Parameter::TEXT
    },
    Parameter {
        name: "home",
        default: Some("/var/lib/rabbitmq"),
        short: "The home of the server's user, with the databases in mnesia/",
        ..Parameter::TEXT
    },
    Parameter {
        name: "user",
        default: Some("rabbitmq"),
        short: "The user that the server runs as",
        ..Parameter::TEXT
    },
    Parameter {
        name: "log",
        default: Some("/var/log/rabbitmq/startup.log"),
        short: "What the server says before it has its own log",
        ..Parameter::TEXT
    },
];
