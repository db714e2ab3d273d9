//! The metadata of `ocf:rota:connection-guard`.

use crate::ocf::{Action, AgentMetadata, Parameter};

pub(super) const META: AgentMetadata = AgentMetadata {
    name: "connection-guard",
    short: "Closes TCP connections to fenced nodes",
    long: "\
A host that loses power closes no connections, so its peers wait for their timeouts. When the \
cluster reports that a node's instance has stopped, as it does after fencing, and the node's address \
does not answer, this agent closes the connections to and from that address and refuses new ones. \
The first packet from the address ends the refusal. An instance fails while the link of its own \
address is down, so that both ends close those connections. It then sets the node attribute \
RESOURCE-link-down, which its next start with a working link deletes.

Configure it as a clone with notify=true on all nodes, including remote nodes. It requires nft, ss \
and a kernel with CONFIG_INET_DIAG_DESTROY.",
    parameters: &[
        Parameter {
            name: "address_map",
            required: true,
            reloadable: true,
            short: "The IPv4 address of each node's services, as node1:10.0.0.1;node2:10.0.0.2",
            ..Parameter::TEXT
        },
        Parameter {
            name: "ports",
            default: Some("3306,5672,11211"),
            reloadable: true,
            short: "The services' TCP ports; no other traffic is affected",
            ..Parameter::TEXT
        },
    ],
    actions: &[
        Action::non_recurring("start", 60),
        Action::non_recurring("stop", 60),
        Action::monitor(60, 5),
        Action::non_recurring("notify", 60),
        Action::non_recurring("reload-agent", 20),
        Action::non_recurring("validate-all", 20),
        Action::non_recurring("meta-data", 5),
    ],
};
