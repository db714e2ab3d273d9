//! Options of resources (meta attributes) and of their operations.

use super::OptionType::{Choice, Duration, Integer, Score, Text, Truth};
use super::{FailurePolicy, OptionSpec};

/// Meta attributes of resources of all kinds.
pub const META: &[OptionSpec] = &[
    OptionSpec::new("priority", Score, "0", "Higher values are placed first when not all resources can run"),
    OptionSpec::new(
        "target-role",
        Choice(&["Stopped", "Started", "Unpromoted", "Promoted", "Slave", "Master"]),
        "Started",
        "The desired state of the resource",
    )
    .with_aliases(&["target_role"]),
    OptionSpec::new("is-managed", Truth, "true", "Allow the cluster to start and stop the resource")
        .with_aliases(&["is_managed"]),
    OptionSpec::new("maintenance", Truth, "false", "Suspend both management and monitoring of the resource"),
    OptionSpec::new(
        "resource-stickiness",
        Score,
        "0",
        "Score for staying on the current node. Clones default to 1, and a new cluster sets 1 in its \
         resource defaults",
    )
    .with_aliases(&["resource_stickiness"]),
    OptionSpec::new(
        "requires",
        Choice(&["nothing", "quorum", "fencing", "unfencing"]),
        "",
        "Precondition for a start. The default is the strictest that the cluster's fencing setup provides",
    ),
    OptionSpec::new(
        "migration-threshold",
        Score,
        "INFINITY",
        "Failures on a node before the resource moves away; 0 disables the limit",
    )
    .with_aliases(&["migration_threshold"]),
    OptionSpec::new("failure-timeout", Duration, "0", "Time after which failures expire; 0 means never")
        .with_aliases(&["failure_timeout"]),
    OptionSpec::new(
        "multiple-active",
        Choice(&["block", "stop_only", "stop_start", "stop_unexpected"]),
        "stop_start",
        "Recovery if the resource is active on several nodes",
    )
    .with_aliases(&["multiple_active"]),
    OptionSpec::new(
        "critical",
        Truth,
        "true",
        "Allow this resource's failures to move the resources that it is colocated with",
    ),
    OptionSpec::new(
        "allow-migrate",
        Truth,
        "",
        "Move the resource by live migration instead of stop and start",
    )
    .with_aliases(&["allow_migrate"]),
    OptionSpec::new("move-on-suspicion", Truth, "false", "Move this address as soon as its node is suspect, without fencing"),
    OptionSpec::new(
        "move-on-link-loss",
        Truth,
        "",
        "Move this address from a node that has lost all its peers on the address's network. The default is true \
         for an ocf:rota:vip that moves without any service",
    ),
    OptionSpec::new("allow-unhealthy-nodes", Truth, "false", "Ignore node health scores"),
    OptionSpec::new(
        "container-attribute-target",
        Text,
        "",
        "Whose node attributes an agent in a bundle sees",
    ),
    OptionSpec::new("provides", Text, "", "'unfencing', for a fence device that must unfence nodes"),
    OptionSpec::new("container", Text, "", "The resource that contains this one (set by the cluster)"),
    OptionSpec::new("remote-node", Text, "", "The name of the guest node that this resource provides"),
    OptionSpec::new(
        "remote-addr",
        Text,
        "",
        "The guest node's address for network checks; by default the one that it connects from",
    ),
    OptionSpec::new("remote-port", Integer, "3121", "The guest node's UDP port for network checks"),
    OptionSpec::new(
        "remote-connect-timeout",
        Duration,
        "60s",
        "How long connecting to that node may take",
    ),
    OptionSpec::new(
        "remote-allow-migrate",
        Truth,
        "true",
        "Whether the guest node can be live-migrated",
    ),
    OptionSpec::new(
        "remote-trusted",
        Truth,
        "true",
        "Whether the remote or guest node gets resources with secrets without a location constraint that allows them there",
    ),
    OptionSpec::new("clone-max", Integer, "", "Number of clone instances; by default the number of nodes")
        .with_aliases(&["clone_max"]),
    OptionSpec::new("clone-node-max", Integer, "1", "Maximum clone instances per node")
        .with_aliases(&["clone_node_max"]),
    OptionSpec::new(
        "clone-min",
        Integer,
        "0",
        "Clone instances that must be active before dependent resources start",
    ),
    OptionSpec::new("promoted-max", Integer, "1", "Maximum promoted instances of a clone")
        .with_aliases(&["master-max", "master_max"]),
    OptionSpec::new("promoted-node-max", Integer, "1", "Maximum promoted instances per node")
        .with_aliases(&["master-node-max", "master_node_max"]),
    OptionSpec::new("promotable", Truth, "false", "Allow the instances of a clone to be promoted"),
    OptionSpec::new("globally-unique", Truth, "", "Give the instances of a clone distinct identities")
        .with_aliases(&["globally_unique"]),
    OptionSpec::new("notify", Truth, "false", "Notify all clone instances before and after each start, stop, promotion and demotion"),
    OptionSpec::new("ordered", Truth, "false", "Start the instances of a clone one at a time"),
    OptionSpec::new(
        "interleave",
        Truth,
        "false",
        "When ordered after another clone, wait only for its instance on the same node",
    ),
];

/// Attributes of operations, as attributes of `op` or in its meta attributes and `op_defaults`.
pub const OPERATION: &[OptionSpec] = &[
    OptionSpec::new(
        "timeout",
        Duration,
        "20s",
        "Time after which the operation is killed and counts as failed",
    ),
    OptionSpec::new(
        "on-fail",
        Choice(&FailurePolicy::NAMES),
        "",
        "The response to a failure; by default restart, and for a stop fence (block if fencing is disabled)",
    ),
    OptionSpec::new("enabled", Truth, "true", "Whether the operation is enabled"),
    OptionSpec::new("record-pending", Truth, "true", "Show the operation in the CIB while it runs"),
    OptionSpec::new(
        "role",
        Choice(&["Stopped", "Started", "Unpromoted", "Promoted", "Slave", "Master"]),
        "",
        "Run the recurring operation only in this role",
    ),
    OptionSpec::new("interval", Duration, "0", "The interval of a recurring operation; 0 for once"),
    OptionSpec::new(
        "start-delay",
        Duration,
        "0",
        "Delay before the first run of a recurring operation",
    ),
    OptionSpec::new(
        "interval-origin",
        Text,
        "",
        "Accepted for compatibility; intervals count from the operation's first run",
    ),
    OptionSpec::new(
        "requires",
        Choice(&["nothing", "quorum", "fencing", "unfencing"]),
        "",
        "Deprecated; use the resource's option of this name",
    ),
    OptionSpec::new("description", Text, "", "A comment"),
    OptionSpec::new("OCF_CHECK_LEVEL", Integer, "0", "The depth of the agent's monitor check"),
];
