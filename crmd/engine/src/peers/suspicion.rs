//! Suspect peers: those that are silent, but not yet for the detection time.
//!
//! Suspicion starts only harmless work. Evidence of a suspect's death makes it count as lost at once, which leads to
//! its fencing as any loss does. A peer whose heartbeats resume is reachable again, whatever the evidence said.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use rota_types::{BootId, Incarnation, Moment, NodeId};

use super::{PeerStatus, Peers};
use crate::protocol::timers::Timers;
use crate::state::ClusterState;

/// How long a peer that was lost for its silence has to rejoin once it is reachable again. It covers a probation and
/// catching up with the log.
const REJOIN_TIMEOUT: Duration = Duration::from_secs(5);

/// How long before a peer becomes suspect its last message may arrive. An older one was followed by heartbeats.
const LAST_MESSAGE_VALIDITY: Duration = Duration::from_secs(1);

/// Why a suspect counts as lost before the detection time has passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Evidence {
    /// Fence devices that last reported it as on now report it as off.
    PoweredOff,
    /// Its host has announced that its daemon is dead.
    LastMessage,
    /// The Raft log records it as lost or ended.
    Logged,
}

/// A step of the failure detection for one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Suspicion {
    /// The node has become suspect.
    Began,
    /// The node was reachable again after a silence of this length.
    Ended(Duration),
    /// The node counts as lost.
    Confirmed(Evidence),
}

impl fmt::Display for Suspicion {
    /// The predicate of a sentence about the node.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Began => f.write_str("is suspect: its heartbeats have stopped"),
            Self::Ended(silence) => {
                write!(f, "sends heartbeats again, after {:.1} s", silence.as_secs_f64())
            }
            Self::Confirmed(Evidence::PoweredOff) => {
                f.write_str("counts as lost: its fence device reports it as off")
            }
            Self::Confirmed(Evidence::LastMessage) => {
                f.write_str("counts as lost: its host has announced that its daemon is dead")
            }
            Self::Confirmed(Evidence::Logged) => {
                f.write_str("counts as lost: it is no longer a member")
            }
        }
    }
}

#[derive(Clone, Copy)]
struct Suspect {
    incarnation: Incarnation,
    since: Moment,
    evidence: Option<Evidence>,
}

/// What is known about silent peers beyond their status.
#[derive(Default)]
pub(super) struct Silences {
    suspects: BTreeMap<NodeId, Suspect>,
    /// The incarnations that evidence has removed from the reachability matrix, which may still list them.
    dead: BTreeMap<NodeId, Incarnation>,
    last_messages: BTreeMap<NodeId, (BootId, Moment)>,
    /// The peers that were last lost for their silence, and when they were reachable again.
    resumed_at: BTreeMap<NodeId, Option<Moment>>,
}

impl Silences {
    pub fn is_suspect(&self, peer: NodeId) -> bool {
        self.suspects.contains_key(&peer)
    }

    pub fn dead(&self) -> &BTreeMap<NodeId, Incarnation> {
        &self.dead
    }

    pub fn peer_lost(&mut self, peer: NodeId, was_silent: bool) {
        self.suspects.remove(&peer);
        self.resumed_at.remove(&peer);
        self.resumed_at.extend(was_silent.then_some((peer, None)));
    }

    pub fn peer_heard(&mut self, peer: NodeId, has_rebooted: bool, now: Moment) {
        self.suspects.remove(&peer);
        self.dead.remove(&peer);
        self.last_messages.remove(&peer);
        self.resumed_at.retain(|node, _| *node != peer || !has_rebooted);
        self.heartbeats_resumed(peer, now);
    }

    pub fn heartbeats_resumed(&mut self, peer: NodeId, now: Moment) {
        if let Some(at) = self.resumed_at.get_mut(&peer) {
            at.get_or_insert(now);
        }
    }
}

impl Peers {
    /// Takes the failure detector's current suspects, and returns what has changed.
    pub(super) fn set_suspects(
        &mut self,
        now: Moment,
        suspects: &BTreeSet<NodeId>,
    ) -> Vec<(NodeId, Suspicion)> {
        let mut changes = Vec::new();
        let heard = self.silences.suspects.iter().filter(|(peer, _)| !suspects.contains(peer));
        let heard: Vec<_> = heard.map(|(peer, suspect)| (*peer, *suspect)).collect();
        for (peer, Suspect { incarnation, since, evidence }) in heard {
            if evidence.is_some() {
                self.statuses.insert(peer, PeerStatus::Reachable(incarnation));
            }
            self.silences.peer_heard(peer, false, now);
            changes.push((peer, Suspicion::Ended(now.since(since) + Timers::SHORT.detection())));
        }
        for &peer in suspects {
            if let Some(incarnation) =
                self.incarnation_of(peer).filter(|_| !self.silences.is_suspect(peer))
            {
                self.silences
                    .suspects
                    .insert(peer, Suspect { incarnation, since: now, evidence: None });
                changes.push((peer, Suspicion::Began));
            }
        }
        changes
    }

    /// Records that a host has announced the death of this boot's daemon.
    pub fn receive_last_message(&mut self, now: Moment, peer: NodeId, boot: BootId) {
        if self.incarnation_of(peer).is_some_and(|it| it.boot == boot) {
            self.silences.last_messages.insert(peer, (boot, now));
        }
    }

    /// Declares the suspects lost for which there is evidence, and returns them. `powered_off` are those that their
    /// fence devices report as off.
    pub fn weigh_evidence(
        &mut self,
        now: Moment,
        powered_off: &BTreeSet<NodeId>,
        state: &ClusterState,
    ) -> Vec<(NodeId, Suspicion)> {
        let Silences { suspects, dead, last_messages, resumed_at } = &mut self.silences;
        let mut changes = Vec::new();
        for (&peer, suspect) in suspects.iter_mut().filter(|(_, it)| it.evidence.is_none()) {
            let boot = suspect.incarnation.boot;
            let is_last = |(sender, at): &(BootId, Moment)| {
                *sender == boot && suspect.since.since(*at) < LAST_MESSAGE_VALIDITY
            };
            let is_logged = state.node_state(peer).lost() == Some(suspect.incarnation)
                || state.is_fenced(peer, boot);
            let evidence = if last_messages.get(&peer).is_some_and(is_last) {
                Evidence::LastMessage
            } else if powered_off.contains(&peer) {
                Evidence::PoweredOff
            } else if is_logged {
                Evidence::Logged
            } else {
                continue;
            };
            suspect.evidence = Some(evidence);
            dead.insert(peer, suspect.incarnation);
            resumed_at.insert(peer, None);
            changes.push((peer, Suspicion::Confirmed(evidence)));
        }
        if !changes.is_empty() {
            changes.iter().for_each(|(peer, _)| self.mark_lost(now, *peer));
            self.update_matrix();
        }
        changes
    }

    /// The members that are silent, but not lost yet.
    pub fn suspect_members(&self, state: &ClusterState) -> BTreeSet<NodeId> {
        let suspects = self.silences.suspects.iter().filter(|(_, it)| it.evidence.is_none());
        suspects
            .filter(|(peer, it)| state.is_member(**peer, it.incarnation))
            .map(|(peer, _)| *peer)
            .collect()
    }

    /// The members that are suspect or lost, or have rebooted, before a new membership records that.
    pub fn silent_members(&self, state: &ClusterState) -> BTreeSet<NodeId> {
        let is_silent = |node: &NodeId| {
            self.silences.is_suspect(*node)
                || self.is_lost(*node)
                || self.has_rebooted(*node, state)
        };
        state.view.members.keys().copied().filter(is_silent).collect()
    }

    /// Whether a member's heartbeats come from another boot than the one in the membership.
    pub fn has_rebooted(&self, peer: NodeId, state: &ClusterState) -> bool {
        let incarnations = self.incarnation_of(peer).zip(state.view.members.get(&peer));
        incarnations.is_some_and(|(heard, member)| heard.boot != member.boot)
    }

    /// Whether the peer has shut down or counts as lost on evidence, so that waiting for it is pointless.
    pub fn is_known_to_be_down(&self, peer: NodeId) -> bool {
        self.silences.dead.contains_key(&peer)
            || matches!(self.statuses.get(&peer), Some(PeerStatus::Left(_)))
    }

    /// When a peer became suspect, and the evidence of its death.
    pub fn suspicion_of(&self, peer: NodeId) -> Option<(Moment, Option<Evidence>)> {
        self.silences.suspects.get(&peer).map(|it| (it.since, it.evidence))
    }

    /// Whether a peer that was lost for its silence is reachable again, and may yet rejoin. Each loss grants that time once.
    pub fn is_returning(&self, peer: NodeId, now: Moment) -> bool {
        let resumed_at = self.silences.resumed_at.get(&peer).copied().flatten();
        resumed_at.is_some_and(|at| now.since(at) < REJOIN_TIMEOUT)
            && self.heartbeat_incarnation(peer).is_some()
    }
}
