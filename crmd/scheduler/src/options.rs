//! Scheduler inputs other than the CIB.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rota_cib::Text;
use rota_cib::zone::Zone;
use rota_types::NodeName;

use crate::cancel::Cancellation;
use crate::observed::Observations;

/// The set of rules that the scheduler applies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Semantics {
    /// Pacemaker's scheduling rules, as `crm_simulate` shows them.
    #[default]
    Pacemaker,
    /// The rules of a running Rota cluster, which differ from Pacemaker's in five ways:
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

/// The individual scheduling rules in which [`Semantics::Live`] differs from Pacemaker: its rules 1 to 4, in order.
#[derive(Clone, Copy)]
pub(crate) enum LiveRule {
    NoLateFencing,
    StablePromotion,
    CompleteRecovery,
    StayIfMoveBlocked,
}

/// Options for one scheduler run.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The set of rules to apply.
    pub semantics: Semantics,
    /// The instance states from a live cluster's instance table. If `None`, they are inferred from the operation
    /// history.
    pub observed: Option<Arc<Observations>>,
    /// Lets another thread abort the run.
    pub cancellation: Cancellation,
    /// Whether to output the table of allocation scores.
    pub scores: bool,
    /// Whether to record each score change and explain the actions; see [`crate::explain`].
    pub explain: bool,
    /// Overrides the quorum state in the CIB.
    pub quorum: Option<bool>,
    /// Whether this is a single-node cluster that cannot fence, not even itself. Failed resources are then stopped,
    /// again if necessary, regardless of `on-fail`.
    pub alone: bool,
    /// Pairs of a resource that has already caused a fencing and a node that is exempt from being fenced for it. A
    /// failed stop on that node blocks the resource, like `on-fail=block`.
    pub fencing_exemptions: BTreeSet<(Text, NodeName)>,
    /// Online nodes that quorum depends on. Failures on them cause no fencing for now: a failed stop blocks the
    /// resource, and other failures are recovered.
    pub needed: BTreeSet<Text>,
    /// Whether a recovered failure no longer causes fencing (rule 1 of [`Semantics::Live`]). Kept for existing callers.
    pub forgives: bool,
    /// Whether a healthy promoted instance keeps its role until a better one runs (rule 2 of [`Semantics::Live`]). Kept
    /// for existing callers.
    pub serves_on: bool,
    /// Whether a recovery must complete before its failure expires (rule 3 of [`Semantics::Live`]). Kept for existing
    /// callers.
    pub awaits_recovery: bool,
    /// Resources that may be active on a node after a migration or loss of history. They are probed there regardless of
    /// `resource-discovery`.
    pub probe_due: BTreeSet<(Text, NodeName)>,
    /// Primitives that may be promoted only on one node, because it may have data that the other instances lack.
    pub held_promotions: BTreeMap<Text, NodeName>,
    /// Failed promoted instances, with their nodes, that the previous transition was recovering in place. Notifications
    /// still describe a recovery, although its first half is complete.
    pub recovering: BTreeSet<(Text, NodeName)>,
    /// Resources that are stopped only while another one moves, with their nodes. Stickiness applies as if they were
    /// running.
    pub returning: BTreeSet<(Text, NodeName)>,
    /// Whether dependents keep running when a move is blocked (rule 4 of [`Semantics::Live`]). Kept for existing
    /// callers.
    pub stays_if_held: bool,
    /// Resources that stay on their current nodes unless they are banned there.
    pub held: BTreeSet<Text>,
    /// Whether all resources are unmanaged if fencing is enabled without a device, as in Pacemaker. That leads users to
    /// disable fencing, so by default resources start, but a lost node causes no recovery and no stops.
    pub needs_device: bool,
    /// The system time zone, for hours, weekdays and dates without a zone in rules.
    pub zone: Zone,
}

impl Options {
    /// Whether a rule applies. Callers written before [`Semantics`] enable the rules one by one.
    pub(crate) fn applies(&self, rule: LiveRule) -> bool {
        self.semantics == Semantics::Live
            || match rule {
                LiveRule::NoLateFencing => self.forgives,
                LiveRule::StablePromotion => self.serves_on,
                LiveRule::CompleteRecovery => self.awaits_recovery,
                LiveRule::StayIfMoveBlocked => self.stays_if_held,
            }
    }
}
