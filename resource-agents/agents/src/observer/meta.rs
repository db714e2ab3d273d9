//! The metadata of `ocf:rota:observer`.

use rota_instance::observer;

use crate::ocf::{Action, AgentMetadata, Parameter};

pub(super) const META: AgentMetadata = AgentMetadata {
    name: observer::NAME,
    short: "A service that another tool starts and stops",
    long: "\
Observes a systemd unit or a container that a deployment tool or a package owns. The resource is \
started on the nodes on which the service runs, so constraints can follow it. Rota never starts, \
stops or changes the service, and never fences a node for it.

Set at least one of 'unit', 'container' and 'check'; all that are set must pass. A unit or \
container that is missing, starting or stopping counts as not running. Configure it in a clone \
if the service runs on several nodes. It works only under Rota.",
    parameters: &[
        Parameter {
            name: "unit",
            reloadable: true,
            short: "The systemd unit",
            long: "The systemd unit. A change of its state is noticed at once.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "container",
            reloadable: true,
            short: "The name of the container",
            ..Parameter::TEXT
        },
        Parameter {
            name: "engine",
            default: Some("podman"),
            reloadable: true,
            short: "The program that runs the container, such as podman or docker",
            ..Parameter::TEXT
        },
        Parameter {
            name: "check",
            reloadable: true,
            short: "A command that must succeed",
            long: "A command that must succeed within half of the monitor's timeout. It runs with \
               /bin/sh.",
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
