//! What the caller wants and knows beside the state.

use std::collections::BTreeSet;

use rota_cib::Text;
use rota_cib::zone::Zone;
use rota_ids::NodeName;

/// What to plan, beside the state.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Whether the table of scores is wanted.
    pub scores: bool,
    /// Whether a ledger of scores is wanted, for [`crate::explain`].
    pub explain: bool,
    /// Quorum, if it is to be other than the Cib says.
    pub quorum: Option<bool>,
    /// Whether the only member has nobody else and can fence nobody, itself included: whatever
    /// failed there is stopped (again), whatever `on-fail` says.
    pub alone: bool,
    /// Resources that have cost a node its life already, and other nodes: a stop of theirs that failed there blocks
    /// them, as `on-fail=block` does, and fences nobody. By the id of the primitive or instance.
    pub spared: BTreeSet<(Text, NodeName)>,
    /// Nodes that are there and cannot be spared: without one of them there would be no quorum. What fails on them
    /// fences nobody for now: what did not stop is blocked, all else is recovered.
    pub needed: BTreeSet<Text>,
    /// Whether a failure for which a node was to be fenced is over when what had failed was started well since: the node
    /// was needed then. (In Pacemaker it is fenced for that in any case.)
    pub forgives: bool,
    /// Whether a promoted instance that is well keeps its role from one that does not run yet, whatever prefers that
    /// one: it has copied nothing. (In Pacemaker it is promoted as soon as it is started.) And whether one whose
    /// promotion has failed comes last for as long as that counts. (In Pacemaker it is tried for ever.)
    pub serves_on: bool,
    /// Whether a failure for which a node is to be fenced, or that of a migration, outlasts `failure-timeout` until
    /// that has been seen to. (In Pacemaker it is forgotten on time.) Nor is what was sent away taken for well,
    /// nor the failure of what was deleted forgotten before its stop, nor that of a demotion ignored, nor what is
    /// blocked after one, or after a failed probe, taken for a replica, nor what has to be restarted pushed off a
    /// node that is being left.
    pub awaits_recovery: bool,
    /// Resources that may run on a node, having migrated there or lost their history: they are looked for there, whatever `resource-discovery` says.
    pub doubted: BTreeSet<(Text, NodeName)>,
    /// Primaries that the plan before this one was about to bring up again where they had failed, with their nodes:
    /// agents are told that it is a recovery, though the first half of it is done.
    pub recovering: BTreeSet<(Text, NodeName)>,
    /// Resources that are stopped only while something else moves, with their nodes: they stick there as if they ran.
    pub returning: BTreeSet<(Text, NodeName)>,
    /// Whether what is to move and cannot be stopped stays where it is, rather than have others stop for a move that
    /// does not come. (In Pacemaker they stop.)
    pub stays_if_held: bool,
    /// Resources that stick to their nodes whatever would rather have them elsewhere, short of a ban.
    pub held: BTreeSet<Text>,
    /// Whether all resources are left alone where fencing is on and nothing could fence, as Pacemaker
    /// does it. (It makes people switch fencing off. Here they start; nothing is recovered from a
    /// lost node, and nothing stopped because of it.)
    pub needs_device: bool,
    /// What hours, weekdays and dates without a zone mean in rules: the system's zone.
    pub zone: Zone,
}
