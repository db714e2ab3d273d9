//! The agent's metadata.

use crate::ocf::{Action, AgentMetadata, Parameter};

/// The start timeout. After a crash the server reads all messages before it listens, and starts over if it is killed.
pub const START_TIMEOUT_SECS: u32 = 3600;

/// The agent's description.
pub static META: AgentMetadata = AgentMetadata {
    name: "rabbitmq",
    short: "A node of a RabbitMQ cluster",
    long: "Configure it as a clone of at least three brokers. With notify=true, a start does not \
           wait for a node that is known to be off. The brokers form their cluster once and keep \
           it, so users, policies and messages survive a full outage. They need no \
           cluster_formation setting, but .erlang.cookie must be the same on all hosts. A node \
           that is removed from the cluster manager is also removed from RabbitMQ. After a full \
           outage, each broker waits for those that stopped last. If one of these is permanently \
           lost, disable the resource, run 'rabbitmqctl force_boot' on one node, and enable it \
           again. That works only with Mnesia; Khepri always needs a majority.",
    parameters: PARAMETERS,
    actions: &[
        Action::non_recurring("start", START_TIMEOUT_SECS),
        Action::non_recurring("stop", 120),
        Action::monitor(60, 10),
        Action::non_recurring("notify", 30),
        Action::non_recurring("reload-agent", 20),
        Action::non_recurring("validate-all", 5),
        Action::non_recurring("meta-data", 5),
    ],
};

const PARAMETERS: &[Parameter] = &[
    Parameter {
        name: "nodes",
        reloadable: true,
        short: "The nodes that run a broker, as node1,node2,node3; by default all",
        long: "The nodes that run a broker, as node1,node2,node3; by default all. A new RabbitMQ \
               cluster is formed only after each has reported that it has no data.",
        ..Parameter::TEXT
    },
    Parameter {
        name: "port",
        kind: crate::ocf::ParameterType::Integer,
        default: Some("5672"),
        short: "AMQP port, with or without TLS",
        ..Parameter::TEXT
    },
    Parameter {
        name: "binary",
        default: Some("/usr/lib/rabbitmq/bin/rabbitmq-server"),
        short: "Server program; it must stay in the foreground",
        ..Parameter::TEXT
    },
    Parameter {
        name: "home",
        default: Some("/var/lib/rabbitmq"),
        short: "Home directory of the server's user, which contains mnesia/",
        ..Parameter::TEXT
    },
    Parameter {
        name: "user",
        default: Some("rabbitmq"),
        short: "User that runs the server",
        ..Parameter::TEXT
    },
    Parameter {
        name: "log",
        default: Some("/var/log/rabbitmq/startup.log"),
        short: "File for the server's output during startup",
        ..Parameter::TEXT
    },
];
