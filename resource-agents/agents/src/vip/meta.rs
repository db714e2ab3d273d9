//! The metadata of `ocf:rota:vip`.

use crate::ocf::{Action, AgentMetadata, Parameter, ParameterType};

const LONG: &str = "\
IPv4 and IPv6 addresses that are on one node at a time. A start announces them by gratuitous ARP \
or neighbour advertisement, and repeats that in the background.

The parameters are named as in ocf:heartbeat:IPaddr2, so switching needs only the new agent \
name. Without a counterpart here are: lvs_support, lvs_ipv6_addrlabel, mac, clusterip_hash, \
unique_clone_address, arp_bg, arp_sender, send_arp_opts, flush_routes, network_namespace.

The start and the monitor fail if the interface is down or has no carrier; the agent does not \
bring it up. Addresses on a loopback interface are ignored unless 'nic' names it. For \
InfiniBand, use ocf:heartbeat:IPaddr2.

The track_ parameters correspond to Keepalived's tracking. Without track_weight, a failed check \
fails the start and the monitor, and the address moves. With track_weight, each failed check \
subtracts that weight from the node attribute track-RESOURCE, which starts at the node's \
priority; use the attribute as the score of a location rule. Add a second monitor with \
role=Stopped, so that the other nodes run the checks too. To follow a service in the same \
cluster, use a colocation constraint instead.";

/// The agent's description.
pub const META: AgentMetadata = AgentMetadata {
    name: "vip",
    short: "A virtual IP",
    long: LONG,
    parameters: &[
        Parameter {
            name: "ip",
            required: true,
            unique: true,
            short: "One or more IP addresses",
            long: "IPv4 or IPv6 addresses, separated by spaces. They move together. Each may have a \
               prefix length, as in 10.0.0.5/24.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "cidr_netmask",
            short: "Prefix length",
            long: "Prefix length, such as 24, of addresses that have none. The default is that of \
               the route to the address.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "nic",
            short: "Network interface",
            long: "Network interface, such as eth0. The default is the one with a direct route to \
               the address. Set it for a link-local address, which other interfaces may have too.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "broadcast",
            default: Some("+"),
            short: "Broadcast address",
            long: "Broadcast address; + means the last and - the first address of the network. IPv4 \
               only.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "iflabel",
            short: "Address label",
            long: "Label under which older tools show the address, as NIC:LABEL. That may have 15 \
               characters at most. IPv4 only.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "noprefixroute",
            kind: ParameterType::Boolean,
            default: Some("false"),
            short: "Add no route to the address's network",
            ..Parameter::TEXT
        },
        Parameter {
            name: "preferred_lft",
            default: Some("forever"),
            short: "Preferred lifetime of an IPv6 address, in seconds",
            long: "Preferred lifetime, in seconds. With 0, the node never uses the address as the \
               source of its own connections. IPv6 only.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "run_arping",
            kind: ParameterType::Boolean,
            default: Some("true"),
            reloadable: true,
            short: "Check for a duplicate IPv4 address",
            long: "Check for a duplicate IPv4 address, which takes 40 ms. If another host has it, a \
               start fails and a monitor reports the resource as degraded; both name the host's \
               MAC address. Disable this on networks with proxy ARP.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "nodad",
            kind: ParameterType::Boolean,
            default: Some("false"),
            reloadable: true,
            short: "Skip IPv6 duplicate address detection",
            ..Parameter::TEXT
        },
        Parameter {
            name: "arp_count",
            kind: ParameterType::Integer,
            default: Some("5"),
            reloadable: true,
            short: "Number of announcements (gratuitous ARP) after a start",
            ..Parameter::TEXT
        },
        Parameter {
            name: "arp_interval",
            kind: ParameterType::Integer,
            default: Some("200"),
            reloadable: true,
            short: "Milliseconds between the first two announcements",
            long: "Milliseconds between the first two announcements. Each further interval is twice \
               as long, because a switch may not be forwarding yet.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "arp_count_refresh",
            kind: ParameterType::Integer,
            default: Some("0"),
            reloadable: true,
            short: "Number of announcements at each monitor",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_interface",
            reloadable: true,
            short: "Interfaces that must be up and have a carrier",
            long: "Interfaces that must be up and have a carrier, separated by spaces. The address's \
               own interface is always checked.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_route",
            reloadable: true,
            short: "Addresses or networks that must have a route",
            long: "Addresses or networks that must have a route, separated by spaces. A wider route, \
               such as the default route, counts for an address but not for a network.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_peer",
            reloadable: true,
            short: "Addresses that must answer a ping",
            long: "Addresses that must answer a ping at each monitor, separated by spaces. An \
               address is down after three unanswered pings in a row.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_peer_wait",
            kind: ParameterType::Integer,
            default: Some("100"),
            reloadable: true,
            short: "Timeout of each ping, in milliseconds",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_script",
            reloadable: true,
            short: "A command that must succeed",
            long: "A command that must succeed. Each monitor runs it with /bin/sh, and kills it when \
               the monitor ends.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_file",
            reloadable: true,
            short: "Files that must contain the number 0",
            long: "Files that must contain the number 0, separated by spaces. A missing file counts \
               as 0. With track_weight, the weight is multiplied by the number.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_weight",
            kind: ParameterType::Integer,
            reloadable: true,
            short: "How much each failed check lowers the node's score",
            long: "How much each failed check lowers the node attribute. Without it, a failed check \
               fails the monitor.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_fall",
            kind: ParameterType::Integer,
            default: Some("1"),
            reloadable: true,
            short: "Consecutive failures after which a check is down",
            long: "Consecutive failed monitors after which a check is down. A start or probe \
                   counts the first failure.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_rise",
            kind: ParameterType::Integer,
            default: Some("1"),
            reloadable: true,
            short: "Consecutive passes after which a check is up again; requires track_weight",
            ..Parameter::TEXT
        },
        Parameter {
            name: "drain",
            kind: ParameterType::Integer,
            default: Some("0"),
            reloadable: true,
            short: "Seconds that a stop waits for open TCP connections",
            long: "Seconds that a stop waits for open TCP connections, at most half of its \
                   timeout. New connections are delayed until the address has moved. Requires nft.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "drain_ports",
            reloadable: true,
            short: "The TCP ports that are drained; by default all",
            ..Parameter::TEXT
        },
        Parameter {
            name: "drain_pool_ports",
            reloadable: true,
            short: "The TCP ports of pooled connections, which are closed once idle",
            long: "The TCP ports of pooled connections, such as a database's. After 'drain_ports', a \
                   stop waits up to 'drain' seconds more, and closes each of them once it is idle.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "priority",
            reloadable: true,
            short: "Each node's score when all checks pass",
            long: "Each node's score when all checks pass, as in: node1:150 node2:100. Other nodes \
               have 100. No score falls below 0.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "preempt_delay",
            kind: ParameterType::Integer,
            default: Some("0"),
            reloadable: true,
            short: "Seconds that a returning node waits before it takes the address back",
            long: "Seconds that a returning node must pass its checks before its priority counts. It \
               gets the address earlier only if the holder fails.",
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
