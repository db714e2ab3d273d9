//! Differences that are known, by seed and rule; each rule has its line in
//! `docs/contributing/scheduler.md`.

/// How many seeds the quick test compares.
pub const SEEDS: u64 = 50;

/// Seeds up to [`SEEDS`] whose plan differs from that of `crm_simulate` 2.1.5, with the rule.
pub const KNOWN_DIFFERENCES: &[(u64, &str)] = &[
    (9, ORDERING_CYCLE),
    (14, INSTANCE_NUMBERING),
    (18, REMOVED_AFTER_STOP),
    (25, CONFLICTING_COLOCATIONS),
    (28, ORDERING_CYCLE),
    (31, ORDERING_CYCLE),
    (32, STOP_UNEXPECTED_MOVE),
    (34, TICKET_FENCE),
];

const REMOVED_AFTER_STOP: &str = "remove-after-stop: histories of members of a cloned group are deleted there, and some are notified here";
const ORDERING_CYCLE: &str = "orders in a circle: there no plan at all, here the circle is cut";
const INSTANCE_NUMBERING: &str = "which number an instance of a clone has";
const CONFLICTING_COLOCATIONS: &str = "colocations that contradict each other";
const STOP_UNEXPECTED_MOVE: &str =
    "a resource of multiple-active=stop_unexpected that moves is started here";
const TICKET_FENCE: &str = "loss-policy=fence for a promoted role, without fencing: there unpromoted instances are stopped";
