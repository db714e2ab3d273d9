//! Options of resources (meta attributes) and of their operations.

use super::Kind::{Choice, Duration, Integer, Score, Text, Truth};
use super::Known;

/// Meta attributes of resources of all kinds.
pub const META: &[Known] = &[
    Known::new("priority", Score, "0", "Which resources stay active when not all can run"),
    Known::new(
        "target-role",
        Choice(&["Stopped", "Started", "Unpromoted", "Promoted", "Slave", "Master"]),
        "Started",
        "The role that the cluster should keep it in",
    )
    .also(&["target_role"]),
    Known::new("is-managed", Truth, "true", "Whether the cluster starts and stops it")
        .also(&["is_managed"]),
    Known::new("maintenance", Truth, "false", "Suspend its starts, stops and monitors"),
    Known::new(
        "resource-stickiness",
        Score,
        "0",
        "Its preference for its current node (1 for clones)",
    )
    .also(&["resource_stickiness"]),
    Known::new(
        "requires",
        Choice(&["nothing", "quorum", "fencing", "unfencing"]),
        "",
        "What it needs before it starts; fencing, or quorum if fencing is disabled",
    ),
    Known::new(
        "migration-threshold",
        Score,
        "INFINITY",
        "Failures before it moves off a node; 0 is unlimited",
    )
    .also(&["migration_threshold"]),
    Known::new("failure-timeout", Duration, "0", "When failures expire; 0 for never")
        .also(&["failure_timeout"]),
    Known::new(
        "multiple-active",
        Choice(&["block", "stop_only", "stop_start", "stop_unexpected"]),
        "stop_start",
        "What to do when it is active on several nodes",
    )
    .also(&["multiple_active"]),
    Known::new(
        "critical",
        Truth,
        "true",
        "Whether its failures may move resources colocated with it",
    ),
    Known::new(
        "allow-migrate",
        Truth,
        "",
        "Whether it can be live-migrated (remote connections: true)",
    )
    .also(&["allow_migrate"]),
    Known::new("allow-unhealthy-nodes", Truth, "false", "Whether it may run on unhealthy nodes"),
    Known::new(
        "container-attribute-target",
        Text,
        "",
        "Whose node attributes an agent in a bundle sees",
    ),
    Known::new("provides", Text, "", "'unfencing', for a fence device that must unfence nodes"),
    Known::new("container", Text, "", "The resource that contains this one (set by the cluster)"),
    Known::new("remote-node", Text, "", "The name of the guest node that this resource provides"),
    Known::new(
        "remote-addr",
        Text,
        "",
        "The guest node's address for network checks; by default the one that it connects from",
    ),
    Known::new("remote-port", Integer, "3121", "The guest node's UDP port for network checks"),
    Known::new(
        "remote-connect-timeout",
        Duration,
        "60s",
        "How long connecting to that node may take",
    ),
    Known::new(
        "remote-allow-migrate",
        Truth,
        "true",
        "Whether the guest node can be live-migrated",
    ),
    Known::new("clone-max", Integer, "", "Number of instances; by default the number of nodes")
        .also(&["clone_max"]),
    Known::new("clone-node-max", Integer, "1", "Maximum instances per node")
        .also(&["clone_node_max"]),
    Known::new(
        "clone-min",
        Integer,
        "0",
        "Instances that must be active before dependent resources start",
    ),
    Known::new("promoted-max", Integer, "1", "Promoted instances")
        .also(&["master-max", "master_max"]),
    Known::new("promoted-node-max", Integer, "1", "Maximum promoted instances per node")
        .also(&["master-node-max", "master_node_max"]),
    Known::new("promotable", Truth, "false", "Whether instances can be promoted"),
    Known::new("globally-unique", Truth, "", "Whether instances differ from each other")
        .also(&["globally_unique"]),
    Known::new("notify", Truth, "false", "Whether instances are notified of each other's actions"),
    Known::new("ordered", Truth, "false", "Whether instances start one after the other"),
    Known::new(
        "interleave",
        Truth,
        "false",
        "Whether dependents wait for the instance on their node only",
    ),
];

/// Attributes of operations, as attributes of `op` or in its meta attributes and `op_defaults`.
pub const OPERATION: &[Known] = &[
    Known::new("timeout", Duration, "20s", "The operation's timeout"),
    Known::new(
        "on-fail",
        Choice(&[
            "ignore",
            "block",
            "demote",
            "stop",
            "restart",
            "standby",
            "fence",
            "restart-container",
        ]),
        "",
        "The response to a failure; by default restart, and for a stop fence (block if fencing is disabled)",
    ),
    Known::new("enabled", Truth, "true", "Whether the operation is enabled"),
    Known::new("record-pending", Truth, "true", "Whether the status shows it while it is pending"),
    Known::new(
        "role",
        Choice(&["Stopped", "Started", "Unpromoted", "Promoted", "Slave", "Master"]),
        "",
        "Run the recurring operation only in this role",
    ),
    Known::new("interval", Duration, "0", "The interval of a recurring operation; 0 for once"),
    Known::new("start-delay", Duration, "0", "Delay before the first run"),
    Known::new("interval-origin", Text, "", "A date to which repetitions are aligned"),
    Known::new(
        "requires",
        Choice(&["nothing", "quorum", "fencing", "unfencing"]),
        "",
        "Deprecated; use the resource's option of this name",
    ),
    Known::new("description", Text, "", "A sentence for people"),
    Known::new("OCF_CHECK_LEVEL", Integer, "0", "The depth of the agent's monitor check"),
];
