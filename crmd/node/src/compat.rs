//! Items that only earlier releases used. New code must not use them.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use rota_ids::{NodeId, NodeName, Text};
use rota_replica::{LogStore, Members};

use crate::controller::Controller;
use crate::event::{Effect, Now, Told};
pub use crate::legacy::local;
use crate::node::{Error, Node};
use crate::state::ClusterState;

/// The default of `cluster-recheck-interval`. [`rota_policy::recheck_interval`] gives the
/// configured value.
pub const RECHECK: Duration = Duration::from_secs(15 * 60);

impl<S: LogStore> Node<S> {
    /// [`Self::flush_effects`], with the refusals as effects without their kinds.
    ///
    /// # Errors
    /// Every error is fatal for the node.
    pub fn flush(&mut self, now: Now) -> Result<Vec<Effect>, Error> {
        let effects = self.flush_effects(now)?;
        let refusals = self.take_refusals().into_iter();
        Ok(refusals
            .map(|(request, it)| Effect::Tell { request, told: Told::Refused(it.message) })
            .chain(effects)
            .collect())
    }

    /// The executor of a cluster below feature level 31; idle from then on.
    pub fn local(&self) -> &crate::legacy::local::Local {
        self.execution().legacy_executor()
    }

    /// Why a resource is stopped or blocked: its entry in [`Self::stuck`].
    pub fn why_stuck(&self, resource: &Text) -> Option<Text> {
        self.stuck().remove(resource)
    }
}

impl Controller {
    /// Sets the current members that this node has lost.
    pub fn misses(&mut self, members: BTreeSet<NodeId>) {
        self.member_health_mut().lost = members;
    }

    /// Sets the members that are unreachable or lagging, before a new membership records that.
    pub fn count_without(&mut self, unreachable: BTreeSet<NodeId>, lagging: BTreeSet<NodeId>) {
        let health = self.member_health_mut();
        (health.unreachable, health.lagging) = (unreachable, lagging);
    }

    /// Sets the Raft configuration, and the nodes that all fence devices have failed for.
    pub fn count_on(&mut self, members: Arc<Members>, fencing_failed: BTreeSet<NodeName>) {
        let health = self.member_health_mut();
        (health.raft_members, health.fencing_failed) = (members, fencing_failed);
    }

    /// The pending actions of [`Self::doings`], as text.
    pub fn pending(&self, state: &ClusterState) -> Vec<Text> {
        self.doings(state).in_words()
    }
}

/// Whether the reporting node, a restarted sole voter, waits for this peer and knows that it has power.
pub fn awaits_powered_peer(report: &rota_status::StatusReport, peer: &rota_ids::NodeName) -> bool {
    rota_status::Conditions::from_text(report).powered_peer.as_ref() == Some(peer)
}

impl crate::story::Story {
    /// The awaited peer, if it has power. The released variant has its reason only as text.
    pub(crate) fn powered_peer(&self) -> Option<&rota_ids::NodeName> {
        match self {
            Self::AwaitsPeer { peer, why } if why == crate::story::PEER_IS_ON => Some(peer),
            _ => None,
        }
    }
}

pub mod fences {
    pub use rota_fencing::config::{devices as of, unmatched_target_warnings as unmatched};
}
