//! What `ocf:rota:haproxy` says about itself.

use crate::ocf::{Action, Kind, Meta, Parameter};

const LONG: &str = "\
HAProxy, 1.9 or newer, with a master process: it is asked by its socket whether it serves, and needs \
nothing in the configuration for that. The service must not be started by the host as well.

The configuration is checked before each start and each reload. To have all nodes read it again, \
without a lost connection, change the parameter 'revision'. A configuration with an error is then \
refused, which the log of the node tells, and the old one stays in force.";

/// All of it.
pub const META: Meta = Meta {
    name: "haproxy",
    short: "HAProxy, reloaded without a lost connection",
    long: LONG,
    parameters: &[
        Parameter {
            name: "config",
            default: Some("/etc/haproxy/haproxy.cfg"),
            short: "Configuration",
            long: "Files, or directories of files that end in .cfg, separated by spaces.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "revision",
            reloadable: true,
            short: "Any word; a new one has the configuration read again",
            ..Parameter::TEXT
        },
        Parameter {
            name: "check_backends",
            kind: Kind::Boolean,
            default: Some("false"),
            reloadable: true,
            short: "Report HAProxy as degraded while a backend has no available server",
            ..Parameter::TEXT
        },
        Parameter {
            name: "binary",
            default: Some("haproxy"),
            short: "Program",
            long: "The program, by its name or path.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "options",
            short: "Further options for the program",
            long: "Further options for the program, separated by spaces, such as: -n 20000",
            ..Parameter::TEXT
        },
        Parameter {
            name: "pidfile",
            unique: true,
            short: "File for the master's process number",
            long: "File for the master's process number. When it is not set: haproxy-NAME.pid in \
                   /run/resource-agents, with the resource's name.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "master_socket",
            unique: true,
            short: "Socket of the master process",
            long: "Socket of the master process, by which the agent asks it, and you can, too. When \
                   it is not set: haproxy-NAME.sock in /run/resource-agents.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "drain",
            kind: Kind::Integer,
            default: Some("5"),
            reloadable: true,
            short: "Seconds that a stop gives to open connections",
            long: "Seconds that a stop gives to open connections. It ends as soon as there are none.",
            ..Parameter::TEXT
        },
    ],
    actions: &[
        Action::once("start", 30),
        Action::once("stop", 30),
        Action::monitor(15, 5),
        Action::once("reload", 30),
        Action::once("reload-agent", 30),
        Action::once("validate-all", 20),
        Action::once("meta-data", 5),
    ],
};
