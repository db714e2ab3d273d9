//! The reachability of peers, and the membership that it calls for.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_ids::{Incarnation, Moment, NodeId};
use rota_membership::{Birth, Hearing, Report, Row};
use rota_replica::Members;

use crate::limits::{BACKLOG, GIVEN_UP, RETURNS_AGAIN, STOOD_STILL};
use crate::state::ClusterState;
pub(crate) use selection::Next;
use standing::is_being_fenced;

mod deaf;
mod patience;
mod selection;
mod standing;
#[cfg(test)]
mod tests;

/// The reachability of a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Standing {
    Heard(Incarnation),
    Lost,
    Left(Incarnation),
    Absent,
}

/// The peers, as the membership layer reports them.
pub struct Neighbours {
    me: NodeId,
    hearing: Hearing,
    standing: BTreeMap<NodeId, Standing>,
    /// Peers that count as lost although their heartbeats arrive.
    talking: BTreeMap<NodeId, Incarnation>,
    /// Since when each peer has been reachable.
    heard_since: BTreeMap<NodeId, Moment>,
    /// Peers that are not lost yet and whose heartbeats do not arrive.
    quiet: BTreeSet<NodeId>,
    /// When the first of the recently lost peers returned in the same incarnation.
    returned: Option<Moment>,
    /// When a peer was last lost, and when all were, which indicates a local fault.
    lost_one: Option<Moment>,
    was_deaf: Option<Moment>,
    /// When the event loop last ran, and when it last resumed after a stall.
    awake: Moment,
    woke: Option<Moment>,
    /// When it last resumed after a stall long enough for peers to declare it lost.
    came_back: Option<Moment>,
}

impl Neighbours {
    /// Starts with no reachable peers.
    pub fn new(me: NodeId, life: Incarnation) -> Self {
        let own = Row::deaf(life);
        let hearing = Hearing { rows: BTreeMap::from([(me, own)]) };
        Self {
            me,
            hearing,
            standing: BTreeMap::new(),
            talking: BTreeMap::new(),
            heard_since: BTreeMap::new(),
            quiet: BTreeSet::new(),
            returned: None,
            lost_one: None,
            was_deaf: None,
            awake: Moment::default(),
            woke: None,
            came_back: None,
        }
    }

    /// Records that the event loop runs. Returns the time since the last call.
    pub fn is_awake(&mut self, now: Moment) -> Duration {
        let is_first = self.awake == Moment::default();
        let slept = now.since(std::mem::replace(&mut self.awake, now));
        if slept >= STOOD_STILL {
            self.woke = Some(now);
        }
        if slept >= GIVEN_UP && !is_first {
            self.came_back = Some(now);
        }
        slept
    }

    /// Whether current messages may have been queued during a stall in which peers declared this node lost.
    pub fn reads_its_backlog(&self, now: Moment) -> bool {
        self.came_back.is_some_and(|at| now.since(at) < BACKLOG)
    }

    /// Takes in a report.
    pub fn hear(&mut self, now: Moment, report: &Report) {
        match report {
            Report::PeerHeard { peer, incarnation, birth } => {
                let is_first = self.returned.is_none_or(|at| now.since(at) >= RETURNS_AGAIN);
                if *birth == Birth::Returned && is_first {
                    self.returned = Some(now);
                }
                self.heard_since.insert(*peer, now);
                self.standing.insert(*peer, Standing::Heard(*incarnation));
            }
            Report::PeerLost { peer, .. } => {
                self.lost_one = Some(now);
                self.standing.insert(*peer, Standing::Lost);
                let hears_somebody = self.standing.keys().any(|peer| self.hears(*peer));
                if !hears_somebody && self.standing.len() > 1 {
                    self.was_deaf = Some(now);
                }
            }
            Report::PeerLeft { peer, incarnation } => {
                self.standing.insert(*peer, Standing::Left(*incarnation));
            }
            Report::PeerAbsent { peer } => {
                self.standing.insert(*peer, Standing::Absent);
            }
            Report::StillTalking(talking) => self.talking = talking.clone(),
            Report::Quiet(quiet) => self.quiet = quiet.clone(),
            Report::HearingChanged(hearing) => self.hearing = hearing.clone(),
            Report::LinkChanged { .. }
            | Report::BestLinkChanged { .. }
            | Report::Overslept { .. }
            | Report::Departed => {}
        }
    }

    /// The reachability matrix.
    pub fn hearing(&self) -> &Hearing {
        &self.hearing
    }

    /// The incarnations of peers that have announced their shutdown.
    pub fn goodbyes(&self) -> impl Iterator<Item = (NodeId, Incarnation)> {
        self.standing.iter().filter_map(|(peer, standing)| match standing {
            Standing::Left(life) => Some((*peer, *life)),
            Standing::Heard(_) | Standing::Lost | Standing::Absent => None,
        })
    }

    /// Whether the peer counts as reachable.
    pub fn hears(&self, peer: NodeId) -> bool {
        matches!(self.standing.get(&peer), Some(Standing::Heard(_)))
    }

    /// Whether this node and the peer each receive the other's heartbeats.
    pub fn is_mutual(&self, peer: NodeId) -> bool {
        self.hears(peer)
            && self.hearing.rows.get(&peer).is_some_and(|row| row.hears.contains_key(&self.me))
    }

    /// Whether the peer's heartbeats have stopped, but a long detection time has not expired yet. It may be off.
    pub fn is_quiet(&self, peer: NodeId) -> bool {
        self.quiet.contains(&peer)
    }

    /// Whether the peer counts as reachable and its heartbeats arrive.
    pub fn talks(&self, peer: NodeId) -> bool {
        self.hears(peer) && !self.is_quiet(peer)
    }

    /// Whether the peer has announced its shutdown in this boot.
    pub fn has_left(&self, peer: NodeId, life: Incarnation) -> bool {
        matches!(self.standing.get(&peer), Some(Standing::Left(left)) if left.boot == life.boot)
    }

    /// The current members whose heartbeats do not arrive.
    pub fn silent(&self, state: &ClusterState) -> BTreeSet<NodeId> {
        let others = state.view.members.keys().filter(|id| **id != self.me);
        others.copied().filter(|id| !self.talks(*id)).collect()
    }

    /// The current members that this node considers lost.
    pub fn lost(&self, state: &ClusterState) -> BTreeSet<NodeId> {
        let is_lost = |id: &NodeId| self.standing.get(id) == Some(&Standing::Lost);
        state.view.members.keys().copied().filter(is_lost).collect()
    }

    /// The peer's incarnation, if it is reachable.
    pub fn life_of(&self, peer: NodeId) -> Option<Incarnation> {
        match self.standing.get(&peer) {
            Some(Standing::Heard(life)) => Some(*life),
            Some(Standing::Lost | Standing::Left(_) | Standing::Absent) | None => None,
        }
    }

    /// The reachable peers.
    pub fn heard(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.standing
            .iter()
            .filter(|(_, standing)| matches!(standing, Standing::Heard(_)))
            .map(|(peer, _)| *peer)
    }

    /// The reachable peers and their incarnations.
    pub fn lives(&self) -> impl Iterator<Item = (NodeId, Incarnation)> + '_ {
        self.standing.iter().filter_map(|(peer, standing)| match standing {
            Standing::Heard(life) => Some((*peer, *life)),
            Standing::Lost | Standing::Left(_) | Standing::Absent => None,
        })
    }

    /// The peers whose heartbeats arrive, and that are therefore on whatever a device reports. This includes stalled
    /// peers and those on probation, but not quiet ones.
    pub fn audible(&self) -> impl Iterator<Item = (NodeId, Incarnation)> + '_ {
        let lives = self.lives().filter(|(peer, _)| !self.is_quiet(*peer));
        lives.chain(self.talking.iter().map(|(peer, life)| (*peer, *life)))
    }

    /// The incarnation whose heartbeats arrive, even if the peer counts as lost.
    pub fn audible_life_of(&self, peer: NodeId) -> Option<Incarnation> {
        let heard = self.life_of(peer).filter(|_| !self.is_quiet(peer));
        heard.or_else(|| self.talking.get(&peer).copied())
    }

    /// Whether no heartbeat of this peer arrives any more, here and at a majority.
    pub fn is_lost_to_most(&self, peer: NodeId, members: &Members) -> bool {
        let misses = |row: &Row| !row.hears.contains_key(&peer) && !row.wary.contains_key(&peer);
        let is_deaf = |node| node != peer && self.hearing.rows.get(&node).is_some_and(misses);
        self.standing.get(&peer) == Some(&Standing::Lost)
            && !self.talking.contains_key(&peer)
            && members.is_quorum(is_deaf)
    }

    /// This node's rank among the reachable voters other than `gone`. Rank 0 campaigns first.
    pub fn rank_without(&self, gone: NodeId, members: &Members) -> u32 {
        let before = members
            .voters
            .iter()
            .filter(|&&voter| voter != gone && voter < self.me && self.hears(voter))
            .count();
        u32::try_from(before).unwrap_or(u32::MAX)
    }
}
