//! The metadata of `ocf:rota:haproxy`.

use crate::ocf::{Action, AgentMetadata, Parameter, ParameterType};

const LONG: &str = "\
Runs HAProxy 1.9 or newer in master-worker mode, and monitors it through the master socket, \
which needs no setting in its configuration. Disable the host's own HAProxy service.

The configuration is validated before each start and reload. To reload it on all nodes without \
dropping connections, change the parameter 'revision'. If the new configuration is invalid, the \
node logs the error and keeps the old one.";

/// The agent's description.
pub const META: AgentMetadata = AgentMetadata {
    name: "haproxy",
    short: "HAProxy, with reloads that keep connections open",
    long: LONG,
    parameters: &[
        Parameter {
            name: "config",
            default: Some("/etc/haproxy/haproxy.cfg"),
            short: "Configuration files or directories",
            long: "Files, or directories of files that end in .cfg, separated by spaces. If unset, \
               /etc/haproxy/conf.d is loaded too where the distribution's systemd unit does so.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "revision",
            reloadable: true,
            short: "Any value; changing it reloads the configuration",
            ..Parameter::TEXT
        },
        Parameter {
            name: "check_backends",
            kind: ParameterType::Boolean,
            default: Some("false"),
            reloadable: true,
            short: "Report HAProxy as degraded while a backend has no available server",
            ..Parameter::TEXT
        },
        Parameter {
            name: "binary",
            default: Some("haproxy"),
            short: "HAProxy program",
            long: "The program, by its name or path.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "options",
            short: "Additional command line options",
            long: "Additional command line options, separated by spaces, such as: -n 20000",
            ..Parameter::TEXT
        },
        Parameter {
            name: "pidfile",
            unique: true,
            short: "PID file of the master process",
            long: "PID file of the master process. The default is \
               /run/resource-agents/haproxy-RESOURCE.pid.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "master_socket",
            unique: true,
            short: "Socket of the master process",
            long: "Socket of the master process. The default is \
               /run/resource-agents/haproxy-RESOURCE.sock.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "drain",
            kind: ParameterType::Integer,
            default: Some("5"),
            reloadable: true,
            short: "Seconds that a stop waits for open connections",
            long: "Seconds that a stop waits for open connections. It ends as soon as there are \
               none.",
            ..Parameter::TEXT
        },
    ],
    actions: &[
        Action::non_recurring("start", 30),
        Action::non_recurring("stop", 30),
        Action::monitor(15, 5),
        Action::non_recurring("reload", 30),
        Action::non_recurring("reload-agent", 30),
        Action::non_recurring("validate-all", 20),
        Action::non_recurring("meta-data", 5),
    ],
};
