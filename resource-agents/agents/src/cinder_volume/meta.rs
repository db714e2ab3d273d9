//! What can be set.

use crate::ocf::{Action, Meta, Parameter};

/// The agent's description.
pub static META: Meta = Meta {
    name: "cinder-volume",
    short: "OpenStack's cinder-volume, one for all hosts",
    long: "Runs one cinder-volume for the whole cluster. Its 'host' or 'backend_host' must be the \
           same on every node. A start completes when every backend has sent a heartbeat to the \
           database, and a stop when no process is left. Each monitor checks the processes; the \
           heartbeats are checked every two minutes.",
    parameters: PARAMETERS,
    actions: &[
        Action::once("start", 180),
        Action::once("stop", 120),
        Action::monitor(60, 20),
        Action::once("validate-all", 5),
        Action::once("meta-data", 5),
    ],
};

const PARAMETERS: &[Parameter] = &[
    Parameter {
        name: "binary",
        default: Some("/usr/bin/cinder-volume"),
        short: "The service's program",
        ..Parameter::TEXT
    },
    Parameter {
        name: "config",
        default: Some("/etc/cinder/cinder.conf"),
        short: "Its configuration",
        ..Parameter::TEXT
    },
    Parameter {
        name: "user",
        default: Some("cinder"),
        short: "The user that it runs as",
        ..Parameter::TEXT
    },
    Parameter {
        name: "log",
        default: Some("/var/log/cinder/cinder-volume.log"),
        short: "Its log",
        ..Parameter::TEXT
    },
    Parameter {
        name: "additional_parameters",
        short: "More options for the service",
        ..Parameter::TEXT
    },
];
