//! Options of the cluster (`crm_config`).

use super::OptionSpec;
use super::OptionType::{Choice, Duration, Integer, Percentage, Score, Text, Truth};

/// Options of the cluster.
pub const CLUSTER: &[OptionSpec] = &[
    OptionSpec::new(
        "no-quorum-policy",
        Choice(&["stop", "freeze", "ignore", "demote", "fence", "suicide"]),
        "stop",
        "What a node without quorum does with its resources: stop them, freeze them as they are, or demote \
         promoted ones and stop the rest. With 'fence', its watchdog also resets it. It never starts any",
    ),
    OptionSpec::new(
        "dc-deadtime",
        Duration,
        "20s",
        "How long to wait for absent nodes after a cold start before they are fenced; at least 2s",
    ),
    OptionSpec::new(
        "quorum-auto-tie-breaker",
        Truth,
        "true",
        "Keep an odd number of votes, so that one side of an even split has quorum",
    ),
    OptionSpec::new(
        "quorum-auto-tie-breaker-node",
        Text,
        "",
        "The nodes that get a vote first, separated by commas",
    ),
    OptionSpec::new(
        "quorum-last-man-standing",
        Truth,
        "false",
        "Reduce the votes to five and then three as nodes go offline",
    ),
    OptionSpec::new(
        "quorum-last-man-standing-window",
        Duration,
        "10s",
        "How long the membership must be unchanged before the votes are reduced",
    ),
    OptionSpec::new(
        "symmetric-cluster",
        Truth,
        "true",
        "If false, a resource runs only where a location constraint allows it",
    ),
    OptionSpec::new(
        "maintenance-mode",
        Truth,
        "false",
        "Suspend monitoring and recovery of all resources",
    ),
    OptionSpec::new(
        "start-failure-is-fatal",
        Truth,
        "true",
        "Exclude a node after one failed start, regardless of migration-threshold",
    ),
    OptionSpec::new(
        "enable-startup-probes",
        Truth,
        "true",
        "Accepted for compatibility; a joining node is always probed",
    ),
    OptionSpec::new(
        "shutdown-lock",
        Truth,
        "false",
        "After a graceful shutdown, keep the node's resources stopped until it returns",
    ),
    OptionSpec::new(
        "shutdown-lock-limit",
        Duration,
        "0",
        "How long a shutdown lock lasts; 0 is unlimited",
    ),
    OptionSpec::new(
        "stonith-enabled",
        Truth,
        "true",
        "Fence lost nodes before recovery; without this, split brain is possible",
    )
    .with_aliases(&["fencing-enabled", "stonith_enabled"]),
    OptionSpec::new(
        "stonith-action",
        Choice(&["reboot", "off", "poweroff"]),
        "reboot",
        "Whether fencing reboots a node or leaves it powered off",
    )
    .with_aliases(&["fencing-action", "stonith_action"]),
    OptionSpec::new(
        "stonith-timeout",
        Duration,
        "60s",
        "Timeout of a fence action, unless the device sets its own",
    )
    .with_aliases(&["fencing-timeout"]),
    OptionSpec::new(
        "stonith-max-attempts",
        Integer,
        "0",
        "Failed fencing rounds before retries wait for 'cluster-recheck-interval'; 0 is unlimited",
    )
    .with_aliases(&["fencing-max-attempts"]),
    OptionSpec::new(
        "stonith-watchdog-timeout",
        Duration,
        "0",
        "How long to wait for a lost node's watchdog; 0 disables watchdog fencing",
    )
    .with_aliases(&["fencing-watchdog-timeout"]),
    OptionSpec::new(
        "have-watchdog",
        Truth,
        "false",
        "Whether a watchdog is in use (set by the cluster)",
    ),
    OptionSpec::new(
        "concurrent-fencing",
        Truth,
        "true",
        "Whether several nodes are fenced at once",
    ),
    OptionSpec::new(
        "fence-reaction",
        Choice(&["stop", "panic"]),
        "stop",
        "What a running node does when it learns that it was fenced",
    )
    .with_aliases(&["fencing-reaction"]),
    OptionSpec::new(
        "fencing-arp-check",
        Truth,
        "false",
        "In a two-node fence race, fence at once if the peer does not answer ARP",
    ),
    OptionSpec::new(
        "fencing-turn",
        Duration,
        "15s",
        "How long each of two nodes has to power off the other in a fence race; 5s to 5min",
    ),
    OptionSpec::new(
        "startup-fencing",
        Truth,
        "true",
        "Fence nodes that have never been seen. A former member that is missing after a power failure is \
         fenced in any case",
    ),
    OptionSpec::new(
        "remote-timeout",
        Duration,
        "",
        "How long a remote or guest node may be unreachable before it is lost; by default 1 s more than the failure \
         detection time, and at least 5 s",
    ),
    OptionSpec::new(
        "remote-max-lost",
        Percentage,
        "10%",
        "Automatic fencing of remote nodes pauses while more than this share, and more than two, are lost",
    ),
    OptionSpec::new(
        "remote-fencing-rate",
        Integer,
        "30",
        "How many lost remote nodes are fenced per minute at most",
    ),
    OptionSpec::new(
        "fence-remote-without-quorum",
        Truth,
        "false",
        "Accepted for compatibility; a partition without quorum never fences a remote node",
    ),
    OptionSpec::new(
        "priority-fencing-delay",
        Duration,
        "0",
        "In a fence race, delay the fencing of the node with the higher-priority resources",
    ),
    OptionSpec::new(
        "node-pending-timeout",
        Duration,
        "0",
        "Accepted for compatibility; a node joins through the Raft log",
    ),
    OptionSpec::new("cluster-delay", Duration, "60s", "Accepted for compatibility; has no effect"),
    OptionSpec::new(
        "batch-limit",
        Integer,
        "0",
        "Concurrent actions in the whole cluster; 0 is unlimited",
    ),
    OptionSpec::new(
        "migration-limit",
        Integer,
        "-1",
        "Concurrent live migrations per node; -1 is unlimited",
    ),
    OptionSpec::new("node-action-limit", Integer, "0", "Concurrent actions per node; 0 means 8"),
    OptionSpec::new(
        "load-threshold",
        Percentage,
        "80%",
        "Accepted for compatibility; has no effect",
    ),
    OptionSpec::new("stop-all-resources", Truth, "false", "Keep all resources stopped"),
    OptionSpec::new(
        "stop-orphan-resources",
        Truth,
        "true",
        "Stop resources that were removed from the configuration",
    )
    .with_aliases(&["stop-removed-resources"]),
    OptionSpec::new(
        "stop-orphan-actions",
        Truth,
        "true",
        "Cancel recurring operations that were removed from the configuration",
    )
    .with_aliases(&["cancel-removed-actions"]),
    OptionSpec::new(
        "remove-after-stop",
        Truth,
        "false",
        "Delete the operation history of stopped resources",
    ),
    OptionSpec::new(
        "pe-error-series-max",
        Integer,
        "-1",
        "Accepted for compatibility; has no effect",
    ),
    OptionSpec::new(
        "pe-warn-series-max",
        Integer,
        "5000",
        "Accepted for compatibility; has no effect",
    ),
    OptionSpec::new(
        "pe-input-series-max",
        Integer,
        "4000",
        "Accepted for compatibility; has no effect",
    ),
    OptionSpec::new(
        "node-health-strategy",
        Choice(&["none", "migrate-on-red", "only-green", "progressive", "custom"]),
        "none",
        "How node attributes whose names begin with #health affect placement",
    ),
    OptionSpec::new(
        "node-health-base",
        Score,
        "0",
        "Base health score of a node (progressive strategy)",
    ),
    OptionSpec::new("node-health-green", Score, "0", "Score of a green health attribute"),
    OptionSpec::new("node-health-yellow", Score, "0", "Score of a yellow health attribute"),
    OptionSpec::new("node-health-red", Score, "-INFINITY", "Score of a red health attribute"),
    OptionSpec::new(
        "placement-strategy",
        Choice(&["default", "utilization", "minimal", "balanced"]),
        "default",
        "The default ignores utilization. The others respect node capacity: balanced also spreads the load, \
         and minimal packs it",
    ),
    OptionSpec::new("enable-acl", Truth, "false", "Whether ACLs are enforced"),
    OptionSpec::new(
        "cluster-ipc-limit",
        Integer,
        "500",
        "Accepted for compatibility; has no effect",
    ),
    OptionSpec::new("cluster-name", Text, "", "The cluster's name, for display and for rules"),
    OptionSpec::new(
        "cluster-recheck-interval",
        Duration,
        "15min",
        "Maximum time between scheduler runs",
    ),
    OptionSpec::new(
        "cluster-infrastructure",
        Text,
        "corosync",
        "The membership layer. A new cluster sets it to 'rota'; the default applies only to a CIB without it",
    ),
    OptionSpec::new("dc-version", Text, "none", "Version of the DC (set by the cluster)"),
    OptionSpec::new(
        "election-timeout",
        Duration,
        "2min",
        "Accepted for compatibility; Raft sets the election timeouts",
    ),
    OptionSpec::new(
        "shutdown-escalation",
        Duration,
        "20min",
        "Accepted for compatibility; has no effect",
    ),
    OptionSpec::new(
        "join-integration-timeout",
        Duration,
        "3min",
        "Accepted for compatibility; a node joins through the Raft log",
    )
    .with_aliases(&["crmd-integration-timeout"]),
    OptionSpec::new(
        "join-finalization-timeout",
        Duration,
        "30min",
        "Accepted for compatibility; a node joins through the Raft log",
    )
    .with_aliases(&["crmd-finalization-timeout"]),
    OptionSpec::new(
        "transition-delay",
        Duration,
        "0s",
        "Accepted for compatibility; has no effect",
    )
    .with_aliases(&["crmd-transition-delay"]),
    OptionSpec::new(
        "last-lrm-refresh",
        Text,
        "",
        "When the operation history was last refreshed (set by tools)",
    ),
];
