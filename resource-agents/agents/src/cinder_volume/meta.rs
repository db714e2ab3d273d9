//! The agent's metadata.

use crate::ocf::{Action, AgentMetadata, Parameter};

/// The agent's description.
pub static META: AgentMetadata = AgentMetadata {
    name: "cinder-volume",
    short: "OpenStack's cinder-volume, active on one node at a time",
    long: "Runs one cinder-volume for the whole cluster. Its 'host' or 'backend_host' must be the \
           same on every node. A start completes when every backend has sent a heartbeat to the \
           database, and a stop when no process is left. Each monitor checks the processes; the \
           heartbeats are checked every two minutes.",
    parameters: PARAMETERS,
    actions: &[
        Action::non_recurring("start", 180),
        Action::non_recurring("stop", 120),
        Action::monitor(60, 20),
        Action::non_recurring("validate-all", 5),
        Action::non_recurring("meta-data", 5),
    ],
};

const PARAMETERS: &[Parameter] = &[
    Parameter {
        name: "binary",
        default: Some("/usr/bin/cinder-volume"),
        short: "Path of the cinder-volume program",
        ..Parameter::TEXT
    },
    Parameter {
        name: "config",
        default: Some("/etc/cinder/cinder.conf"),
        short: "Configuration file",
        ..Parameter::TEXT
    },
    Parameter {
        name: "user",
        default: Some("cinder"),
        short: "User that runs the service",
        ..Parameter::TEXT
    },
    Parameter {
        name: "log",
        default: Some("/var/log/cinder/cinder-volume.log"),
        short: "Log file",
        ..Parameter::TEXT
    },
    Parameter {
        name: "additional_parameters",
        short: "Additional command line options",
        ..Parameter::TEXT
    },
];
