//! What `ocf:rota:vip` says about itself.

use crate::ocf::{Action, Kind, Meta, Parameter};

const LONG: &str = "\
Addresses, IPv4 and IPv6, that are on one node at a time. Neighbours are told at once, and again in \
the background a few times after the start.

Parameters have the names that ocf:heartbeat:IPaddr2 gives them: to switch, change the agent's name. \
Without a counterpart here are: lvs_support, lvs_ipv6_addrlabel, mac, clusterip_hash, \
unique_clone_address, arp_bg, arp_sender, send_arp_opts, flush_routes, network_namespace.

The start does not bring an interface up, and fails where it is down or has no carrier; so does the \
monitor. Addresses on a loopback interface are left alone unless 'nic' names it. InfiniBand is refused: \
for its neighbours there is ocf:heartbeat:IPaddr2.

The track_ parameters are for what Keepalived's users track. Without track_weight, what is not well \
fails the start and the monitor, and the address goes elsewhere. With track_weight, each fault lowers \
the node attribute track-NAME (NAME is the resource's) by it, for a location rule with that attribute \
as its score; it begins at the priority. The other nodes have to look, too: add a second monitor with role=Stopped. For a service \
in the same cluster use a colocation constraint instead.";

/// All of it.
pub const META: Meta = Meta {
    name: "vip",
    short: "Addresses that move between nodes",
    long: LONG,
    parameters: &[
        Parameter {
            name: "ip",
            required: true,
            unique: true,
            short: "The address, or several",
            long: "IPv4 or IPv6, several separated by spaces: they come and go together. Each may \
                   have the bits of its network, as in 10.0.0.5/24.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "cidr_netmask",
            short: "Bits of the network",
            long: "The bits of the network, such as 24, of addresses that do not say it \
                   themselves. When it is not set, that of the route to the address.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "nic",
            short: "Interface",
            long: "The interface, such as eth0. When it is not set, the one that has a route to \
                   the address without a router in between.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "broadcast",
            default: Some("+"),
            short: "Broadcast address",
            long: "Where all of the network is reached: an address, or + for the last and - for \
                   the first one of the network. IPv4 only.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "iflabel",
            short: "Label",
            long: "A name for the address: programs that know no second address of an interface \
                   see NIC:LABEL. Both have at most 15 letters together. IPv4 only.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "noprefixroute",
            kind: Kind::Boolean,
            default: Some("false"),
            short: "Add no route to the address's network",
            ..Parameter::TEXT
        },
        Parameter {
            name: "preferred_lft",
            default: Some("forever"),
            short: "Seconds of use for new outgoing connections",
            long: "For how many seconds new outgoing connections may come from it. With 0 the \
                   node never uses the address as the sender of connections that it opens itself. \
                   IPv6 only.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "run_arping",
            kind: Kind::Boolean,
            default: Some("true"),
            reloadable: true,
            short: "Ask whether another host has the IPv4 address",
            long: "Before the start, ask whether another host has the IPv4 address. If one has, \
                   the start fails and names its card. It takes 40 ms. Switch it off where a \
                   router answers for all addresses (proxy ARP).",
            ..Parameter::TEXT
        },
        Parameter {
            name: "nodad",
            kind: Kind::Boolean,
            default: Some("false"),
            reloadable: true,
            short: "Do not ask whether another host has the IPv6 address",
            ..Parameter::TEXT
        },
        Parameter {
            name: "arp_count",
            kind: Kind::Integer,
            default: Some("5"),
            reloadable: true,
            short: "How often neighbours are told after a start",
            ..Parameter::TEXT
        },
        Parameter {
            name: "arp_interval",
            kind: Kind::Integer,
            default: Some("200"),
            reloadable: true,
            short: "Milliseconds until neighbours are told again",
            long: "Milliseconds until neighbours are told again. Each further pause is twice as \
                   long as the one before: a switch may not forward yet.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "arp_count_refresh",
            kind: Kind::Integer,
            default: Some("0"),
            reloadable: true,
            short: "How often neighbours are told at each monitor",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_interface",
            reloadable: true,
            short: "Interfaces that have to be up and have a carrier",
            long: "Interfaces that have to be up and have a carrier, separated by spaces. The \
                   address's own one always has to.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_route",
            reloadable: true,
            short: "Addresses or networks that there has to be a route to",
            long: "Addresses or networks that there has to be a route to, separated by spaces. \
                   For 10.20.0.0/16 a route to a bigger network, such as the default route, does \
                   not count; for 10.20.0.1 it does.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_peer",
            reloadable: true,
            short: "Addresses that have to answer",
            long: "Addresses that have to answer, a router's for example, separated by spaces. Each \
                   is sent echo requests at each monitor, and is down when three in a row are not \
                   answered.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_peer_wait",
            kind: Kind::Integer,
            default: Some("100"),
            reloadable: true,
            short: "Milliseconds that a peer has for each answer",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_script",
            reloadable: true,
            short: "A command that has to succeed",
            long: "A command that has to succeed, given to /bin/sh at each monitor and ended with \
                   it.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_file",
            reloadable: true,
            short: "Files with a number that has to be 0",
            long: "Files with a number that has to be 0, separated by spaces. No file counts as \
                   0; with track_weight the weight counts as often as the number says.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_weight",
            kind: Kind::Integer,
            reloadable: true,
            short: "How much each fault lowers the node's score",
            long: "How much each fault lowers the node attribute. When it is not set, a fault \
                   fails the monitor.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_fall",
            kind: Kind::Integer,
            default: Some("1"),
            reloadable: true,
            short: "Consecutive failures after which a check is down",
            long: "Consecutive failed monitors after which a check is down. A start or probe \
                   counts the first failure.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "track_rise",
            kind: Kind::Integer,
            default: Some("1"),
            reloadable: true,
            short: "Consecutive passes after which a check is up again; requires track_weight",
            ..Parameter::TEXT
        },
        Parameter {
            name: "drain",
            kind: Kind::Integer,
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
            name: "priority",
            reloadable: true,
            short: "The nodes' scores when all is well",
            long: "The nodes' scores when all is well, as in: node1:150 node2:100. Others have \
                   100. No score falls below 0.",
            ..Parameter::TEXT
        },
        Parameter {
            name: "preempt_delay",
            kind: Kind::Integer,
            default: Some("0"),
            reloadable: true,
            short: "Seconds before a node that is back takes the address from another",
            long: "For so many seconds a node has to be back, and without a fault, before its \
                   priority counts. It gets the address earlier only when its holder loses it.",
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
