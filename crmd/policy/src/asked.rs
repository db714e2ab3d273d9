//! What the caller wants and knows beside the state.

use std::collections::BTreeSet;
use std::sync::Arc;

use rota_cib::Text;
use rota_cib::zone::Zone;
use rota_ids::NodeName;

use crate::cancel::Cancellation;
use crate::observed::Observations;

/// Whose decisions the scheduler makes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Semantics {
    /// Pacemaker's, as `crm_simulate` shows them.
    #[default]
    Pacemaker,
    /// Those of a running cluster, which differ in five rules:
    ///
    /// 1. A node that was spared for the quorum is not fenced later for a failure that was recovered.
    /// 2. A healthy promoted instance keeps its role until a better one is running. An instance whose
    ///    promotion failed ranks last while the failure counts.
    /// 3. Recovery is completed. Failures that need fencing, failed migrations and failures of orphans
    ///    do not expire first; a failed demotion is never ignored; an instance that may be promoted
    ///    counts against `promoted-max`; a resource that needs a restart is not migrated.
    /// 4. Dependents are not stopped for a move that is blocked.
    /// 5. A witness is not probed. Probes follow the probes and stops of orphans that have the same agent.
    Live,
}

/// What to plan, beside the state.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Whose decisions to make.
    pub semantics: Semantics,
    /// The instance table. Without it, the state is inferred from the operation history.
    pub observed: Option<Arc<Observations>>,
    /// Lets another thread abort the run.
    pub cancellation: Cancellation,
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
    /// Rule 1 of [`Semantics::Live`] alone. Kept for existing callers.
    pub forgives: bool,
    /// Rule 2 of [`Semantics::Live`] alone. Kept for existing callers.
    pub serves_on: bool,
    /// Rule 3 of [`Semantics::Live`] alone. Kept for existing callers.
    pub awaits_recovery: bool,
    /// Resources that may run on a node, having migrated there or lost their history: they are looked for there, whatever `resource-discovery` says.
    pub doubted: BTreeSet<(Text, NodeName)>,
    /// Primaries that the plan before this one was about to bring up again where they had failed, with their nodes:
    /// agents are told that it is a recovery, though the first half of it is done.
    pub recovering: BTreeSet<(Text, NodeName)>,
    /// Resources that are stopped only while something else moves, with their nodes: they stick there as if they ran.
    pub returning: BTreeSet<(Text, NodeName)>,
    /// Rule 4 of [`Semantics::Live`] alone. Kept for existing callers.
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
