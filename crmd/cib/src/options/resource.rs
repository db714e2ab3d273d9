//! Options of resources (meta attributes) and of their operations.

use super::Kind::{Choice, Duration, Integer, Score, Text, Truth};
use super::Known;

/// Meta attributes of resources of all kinds.
pub const META: &[Known] = &[
    Known::new("priority", Score, "0", "Higher values are placed first when not all resources can run"),
    Known::new(
        "target-role",
        Choice(&["Stopped", "Started", "Unpromoted", "Promoted", "Slave", "Master"]),
        "Started",
        "The desired state of the resource",
    )
    .also(&["target_role"]),
    Known::new("is-managed", Truth, "true", "Allow the cluster to start and stop the resource")
        .also(&["is_managed"]),
    Known::new("maintenance", Truth, "false", "Suspend both management and monitoring of the resource"),
    Known::new(
        "resource-stickiness",
        Score,
        "0",
        "Score for staying on the current node. Clones default to 1, and a new cluster sets 1 in its \
         resource defaults",
    )
    .also(&["resource_stickiness"]),
    Known::new(
        "requires",
        Choice(&["nothing", "quorum", "fencing", "unfencing"]),
        "",
        "Precondition for a start. The default is the strictest that the cluster's fencing setup provides",
    ),
    Known::new(
        "migration-threshold",
        Score,
        "INFINITY",
        "Failures on a node before the resource moves away; 0 disables the limit",
    )
    .also(&["migration_threshold"]),
    Known::new("failure-timeout", Duration, "0", "Time after which failures expire; 0 means never")
        .also(&["failure_timeout"]),
    Known::new(
        "multiple-active",
        Choice(&["block", "stop_only", "stop_start", "stop_unexpected"]),
        "stop_start",
        "Recovery if the resource is active on several nodes",
    )
    .also(&["multiple_active"]),
    Known::new(
        "critical",
        Truth,
        "true",
        "Allow this resource's failures to move the resources that it is colocated with",
    ),
    Known::new(
        "allow-migrate",
        Truth,
        "",
        "Move the resource by live migration instead of stop and start",
    )
    .also(&["allow_migrate"]),
    Known::new("allow-unhealthy-nodes", Truth, "false", "Ignore node health scores"),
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
    Known::new("clone-max", Integer, "", "Number of clone instances; by default the number of nodes")
        .also(&["clone_max"]),
    Known::new("clone-node-max", Integer, "1", "Maximum clone instances per node")
        .also(&["clone_node_max"]),
    Known::new(
        "clone-min",
        Integer,
        "0",
        "Clone instances that must be active before dependent resources start",
    ),
    Known::new("promoted-max", Integer, "1", "Maximum promoted instances of a clone")
        .also(&["master-max", "master_max"]),
    Known::new("promoted-node-max", Integer, "1", "Maximum promoted instances per node")
        .also(&["master-node-max", "master_node_max"]),
    Known::new("promotable", Truth, "false", "Allow the instances of a clone to be promoted"),
    Known::new("globally-unique", Truth, "", "Give the instances of a clone distinct identities")
        .also(&["globally_unique"]),
    Known::new("notify", Truth, "false", "Notify all clone instances before and after each start, stop, promotion and demotion"),
    Known::new("ordered", Truth, "false", "Start the instances of a clone one at a time"),
    Known::new(
        "interleave",
        Truth,
        "false",
        "When ordered after another clone, wait only for its instance on the same node",
    ),
];

/// Attributes of operations, as attributes of `op` or in its meta attributes and `op_defaults`.
pub const OPERATION: &[Known] = &[
    Known::new(
        "timeout",
        Duration,
        "20s",
        "Time after which the operation is killed and counts as failed",
    ),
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
    Known::new("record-pending", Truth, "true", "Show the operation in the CIB while it runs"),
    Known::new(
        "role",
        Choice(&["Stopped", "Started", "Unpromoted", "Promoted", "Slave", "Master"]),
        "",
        "Run the recurring operation only in this role",
    ),
    Known::new("interval", Duration, "0", "The interval of a recurring operation; 0 for once"),
    Known::new("start-delay", Duration, "0", "Delay before the first run of a recurring operation"),
    Known::new("interval-origin", Text, "", "A time to which the interval is aligned"),
    Known::new(
        "requires",
        Choice(&["nothing", "quorum", "fencing", "unfencing"]),
        "",
        "Deprecated; use the resource's option of this name",
    ),
    Known::new("description", Text, "", "A comment"),
    Known::new("OCF_CHECK_LEVEL", Integer, "0", "The depth of the agent's monitor check"),
];
