//! Who is heard, and which view should come next.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_ids::{Incarnation, Moment, NodeId, NodeName};
use rota_membership::{Birth, Group, Hearing, Report, Row, View, choose_warily};
use rota_replica::Members;

use crate::following::Following;
use crate::limits::{RETURNS_AGAIN, STOOD_STILL};
use crate::state::ClusterState;
use standing::is_being_fenced;

mod deaf;
mod patience;
mod standing;

/// What this life knows of a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Standing {
    Heard(Incarnation),
    Lost,
    Left(Incarnation),
    Absent,
}

/// What is to be done about the membership.
#[derive(Clone, Debug, PartialEq)]
pub enum Next {
    /// Propose this view.
    Propose(View),
    /// The best group is without us: somebody in it should lead.
    HandOver(NodeId),
}

/// The peers, as the membership layer reports them.
pub struct Neighbours {
    me: NodeId,
    hearing: Hearing,
    standing: BTreeMap<NodeId, Standing>,
    /// Peers that are lost and whose heartbeats arrive all the same.
    talking: BTreeMap<NodeId, Incarnation>,
    /// When a peer that was lost was heard again in the same life, the first of several.
    returned: Option<Moment>,
    /// When a peer was lost last, and when the last one of them all was: it is us who were deaf then.
    lost_one: Option<Moment>,
    was_deaf: Option<Moment>,
    /// Since when a survivor would be given up who does not trust newcomers yet.
    distrusted: Option<Moment>,
    /// When this node last did something, and when it last did so after a pause.
    awake: Moment,
    woke: Option<Moment>,
}

impl Neighbours {
    /// Nobody has been heard yet.
    pub fn new(me: NodeId, life: Incarnation) -> Self {
        let own = Row::deaf(life);
        let hearing = Hearing { rows: BTreeMap::from([(me, own)]) };
        Self {
            me,
            hearing,
            standing: BTreeMap::new(),
            talking: BTreeMap::new(),
            returned: None,
            lost_one: None,
            was_deaf: None,
            distrusted: None,
            awake: Moment::default(),
            woke: None,
        }
    }

    /// This node does something; how long it has done nothing before.
    pub fn is_awake(&mut self, now: Moment) -> Duration {
        let slept = now.since(std::mem::replace(&mut self.awake, now));
        if slept >= STOOD_STILL {
            self.woke = Some(now);
        }
        slept
    }

    /// Takes in a report.
    pub fn hear(&mut self, now: Moment, report: &Report) {
        match report {
            Report::PeerHeard { peer, incarnation, birth } => {
                let is_first = self.returned.is_none_or(|at| now.since(at) >= RETURNS_AGAIN);
                if *birth == Birth::Returned && is_first {
                    self.returned = Some(now);
                }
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
            Report::HearingChanged(hearing) => self.hearing = hearing.clone(),
            Report::LinkChanged { .. }
            | Report::BestLinkChanged { .. }
            | Report::Overslept { .. }
            | Report::Departed => {}
        }
    }

    /// Who hears whom.
    pub fn hearing(&self) -> &Hearing {
        &self.hearing
    }

    /// Whether this node hears the peer now.
    pub fn hears(&self, peer: NodeId) -> bool {
        matches!(self.standing.get(&peer), Some(Standing::Heard(_)))
    }

    /// Whether the peer has said goodbye in this boot.
    pub fn has_left(&self, peer: NodeId, life: Incarnation) -> bool {
        matches!(self.standing.get(&peer), Some(Standing::Left(left)) if left.boot == life.boot)
    }

    /// Members of the present view that are not heard.
    pub fn silent(&self, state: &ClusterState) -> BTreeSet<NodeId> {
        let others = state.view.members.keys().filter(|id| **id != self.me);
        others.copied().filter(|id| !self.hears(*id)).collect()
    }

    /// Which life of the peer is heard now.
    pub fn life_of(&self, peer: NodeId) -> Option<Incarnation> {
        match self.standing.get(&peer) {
            Some(Standing::Heard(life)) => Some(*life),
            Some(Standing::Lost | Standing::Left(_) | Standing::Absent) | None => None,
        }
    }

    /// Peers that are heard now.
    pub fn heard(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.standing
            .iter()
            .filter(|(_, standing)| matches!(standing, Standing::Heard(_)))
            .map(|(peer, _)| *peer)
    }

    /// Peers that are heard now, and which life of each.
    pub fn lives(&self) -> impl Iterator<Item = (NodeId, Incarnation)> + '_ {
        self.standing.iter().filter_map(|(peer, standing)| match standing {
            Standing::Heard(life) => Some((*peer, *life)),
            Standing::Lost | Standing::Left(_) | Standing::Absent => None,
        })
    }

    /// Peers that are not off, whatever a device says: also those whose main loop stands still, or that were lost
    /// a moment ago and are watched.
    pub fn audible(&self) -> impl Iterator<Item = (NodeId, Incarnation)> + '_ {
        self.lives().chain(self.talking.iter().map(|(peer, life)| (*peer, *life)))
    }

    /// Which life of the peer is heard, be it trusted or not.
    pub fn audible_life_of(&self, peer: NodeId) -> Option<Incarnation> {
        self.life_of(peer).or_else(|| self.talking.get(&peer).copied())
    }

    /// Whether no heartbeat of this peer arrives any more, here and at a majority.
    pub fn is_lost_to_most(&self, peer: NodeId, members: &Members) -> bool {
        let misses = |row: &Row| !row.hears.contains_key(&peer) && !row.wary.contains_key(&peer);
        let is_deaf = |node| node != peer && self.hearing.rows.get(&node).is_some_and(misses);
        self.standing.get(&peer) == Some(&Standing::Lost)
            && !self.talking.contains_key(&peer)
            && members.is_quorum(is_deaf)
    }

    /// Our place among the voters that we hear when `gone` is lost: the first campaigns first.
    pub fn rank_without(&self, gone: NodeId, members: &Members) -> u32 {
        let before = members
            .voters
            .iter()
            .filter(|&&voter| voter != gone && voter < self.me && self.hears(voter))
            .count();
        u32::try_from(before).unwrap_or(u32::MAX)
    }

    /// Who belongs together, of those that are heard.
    fn group(&self, hearing: &Hearing, state: &ClusterState, members: &Members) -> Option<Group> {
        let choose = |hearing: &Hearing| {
            let of =
                |hearing| choose_warily(hearing, &members.voters, &state.view.members, self.me);
            // When a witness and a host that serves are deaf to each other, the witness goes.
            let serving = |group: &Group| {
                group.members.keys().filter(|node| !state.is_witness(**node)).count()
            };
            let best = of(hearing).ok()?;
            if state.witnesses.is_empty() {
                return Some(best);
            }
            let mut serves = hearing.clone();
            serves.rows.retain(|node, _| !state.is_witness(*node));
            let without = of(&serves).ok().filter(|group| serving(group) > serving(&best));
            Some(without.unwrap_or(best))
        };
        // Members that speak from another machine may be copies of hosts that are merely frozen. When
        // there is no majority without them, disks were moved while the cluster was down; it was not if
        // anybody has been up since. (A majority hung, and the copy of one of them was let in.)
        let mut in_place = hearing.clone();
        in_place.rows.retain(|node, row| state.displaced_by(*node, row.incarnation).is_none());
        let was_down = !hearing.rows.iter().any(|(node, row)| {
            let before = state.view.members.get(node);
            before.is_some_and(|before| before.boot == row.incarnation.boot)
        });
        choose(&in_place).or_else(|| was_down.then(|| choose(hearing)).flatten())
    }

    /// What the leader should do about the membership, if anything.
    ///
    /// Nothing is proposed while a member of the present view is neither heard nor known to be
    /// gone: after a cold start hosts come up at their own pace, and who is merely slower must
    /// not be fenced for it. Nor is a node taken back in that is being fenced in that very boot, and
    /// who is heard and does not follow is as good as not heard (architecture, D15).
    pub fn next(
        &mut self,
        state: &ClusterState,
        members: &Members,
        being_fenced: &BTreeSet<NodeName>,
        following: &Following,
    ) -> Option<Next> {
        if self.is_as_it_was(state, members, being_fenced, following) {
            self.distrusted = None;
            return None;
        }
        let members_then = state.view.members.keys().copied();
        let present: BTreeSet<NodeId> =
            members_then.filter(|node| state.roster.contains_key(node)).collect();
        if present.iter().any(|node| *node != self.me && !self.standing.contains_key(node)) {
            return None;
        }
        let mut hearing = self.hearing.clone();
        hearing.rows.retain(|node, row| {
            let is_member = present.contains(node);
            // Who was lost just now stays until it is settled who hears whom: the next one may be lost some
            // milliseconds later, and it is us who are deaf.
            let is_unsettled = is_member && !self.hears(*node);
            let follows =
                *node == self.me || is_unsettled || following.may_belong(*node, is_member);
            state.roster.contains_key(node)
                && follows
                && !state.is_copy(*node, row.incarnation)
                && !is_being_fenced(state, *node, row.incarnation, being_fenced)
        });
        let mut group = self.group(&hearing, state, members)?;
        if present.iter().any(|node| !group.members.contains_key(node)) {
            let all = self.with_whom_others_hear(&hearing, state, being_fenced);
            let better = self.group(&all, state, members);
            let is_larger = |other: &Group| {
                other.members.len() > group.members.len() && !other.members.contains_key(&self.me)
            };
            group = better.filter(is_larger).unwrap_or(group);
        }
        if !group.members.contains_key(&self.me) {
            // A learner cannot lead, and raft says nothing when it is asked to make one.
            let mut heirs = group.members.keys().filter(|node| members.voters.contains(node));
            let heir = heirs.find(|node| self.hears(**node));
            return heir.copied().map(Next::HandOver);
        }
        if group.members == state.view.members {
            // All hear each other: the next time is another one.
            self.distrusted = None;
            return None;
        }
        let goodbyes = self
            .standing
            .iter()
            .filter_map(|(peer, standing)| match standing {
                Standing::Left(life) => Some((*peer, *life)),
                Standing::Heard(_) | Standing::Lost | Standing::Absent => None,
            })
            .collect();
        Some(Next::Propose(state.view.next(group.members, &goodbyes)))
    }
}

#[cfg(test)]
mod tests {
    use rota_ids::{BootId, Machine, StartId};

    use super::*;
    use crate::entry::Member;
    use crate::limits::HEARS_AGAIN;

    fn on(machine: u16, boot: u64) -> Incarnation {
        Incarnation { boot: BootId::of(Machine(machine), boot), start: StartId(1) }
    }

    /// n1, n2, n3 are members; n1 and n2 are heard in these lives.
    fn is_whole(first: Incarnation, second: Incarnation, is_vouched_for: bool) -> bool {
        let mut state = ClusterState::default();
        for n in 1..=3 {
            let id = NodeId(n);
            let name = NodeName(format!("n{n}").into());
            state.roster.insert(id, Member { id, name, links: Vec::new() });
            state.view.members.insert(id, on(n as u16, 1));
        }
        if is_vouched_for {
            state.ended.insert(NodeId(2), on(2, 1));
        }
        let lives = [(NodeId(1), first), (NodeId(2), second)];
        let row = |(node, life): (NodeId, Incarnation)| {
            let hears = lives.into_iter().filter(|(other, _)| *other != node).collect();
            (node, Row { hears, ..Row::deaf(life) })
        };
        let hearing = Hearing { rows: lives.into_iter().map(row).collect() };
        let members = Members { voters: [1, 2, 3].map(NodeId).into(), ..Members::default() };
        Neighbours::new(NodeId(1), first).group(&hearing, &state, &members).is_some()
    }

    /// n1 decides, and gives up n3 for not hearing n2. For how long it is waited for.
    fn waited_for(hears: &[u32]) -> Duration {
        let lives: BTreeMap<NodeId, Incarnation> =
            (1..=3).map(|n: u16| (NodeId(n.into()), on(n, 1))).collect();
        let mut state = ClusterState::default();
        state.view.members.clone_from(&lives);
        let mut neighbours = Neighbours::new(NodeId(1), on(1, 1));
        for (node, life) in &lives {
            let others = lives.iter().filter(|(other, _)| {
                *other != node && (*node != NodeId(3) || hears.contains(&other.0))
            });
            let hears = others.map(|(node, life)| (*node, *life)).collect();
            neighbours.hearing.rows.insert(*node, Row { hears, ..Row::deaf(*life) });
        }
        let mut view = state.view.clone();
        view.members.remove(&NodeId(3));
        let ends = (0..200).map(|step| Moment::from_millis(step * 100));
        let mut waits = ends.take_while(|now| neighbours.may_trust_soon(*now, &state, &view));
        Duration::from_millis(100) * u32::try_from(waits.by_ref().count()).unwrap_or(0)
    }

    /// A cable was out for 0.4 s. One host had noticed it, and was shot for not hearing the other one yet.
    #[test]
    fn who_hears_some_and_not_all_is_waited_for_and_who_hears_nobody_is_not() {
        assert_eq!(waited_for(&[1]), HEARS_AGAIN);
        assert_eq!(waited_for(&[]), Duration::ZERO);
        assert_eq!(waited_for(&[1, 2]), Duration::ZERO, "that is not why it is given up");
    }

    /// The DC's machine was frozen for a moment each night. The second time nobody was patient.
    #[test]
    fn whoever_hears_all_again_is_waited_for_the_next_time_as_well() {
        let (me, life) = (NodeId(1), on(1, 1));
        let mut state = ClusterState::default();
        let mut neighbours = Neighbours::new(me, life);
        state.roster.insert(me, Member { id: me, name: "n1".into(), links: Vec::new() });
        state.view.members.insert(me, life);
        neighbours.distrusted = Some(Moment::default());
        let members = Members { voters: [me].into(), ..Members::default() };
        let nobody = BTreeSet::new();
        assert_eq!(neighbours.next(&state, &members, &nobody, &Following::default()), None);
        assert_eq!(neighbours.distrusted, None);
    }

    /// n1 leads and is a witness; it and n3 do not hear each other.
    #[test]
    fn a_witness_goes_before_a_host_that_serves() {
        let lives = [1, 2, 3].map(|n: u16| (NodeId(n.into()), on(n, 1)));
        let row = |(node, life): (NodeId, Incarnation)| {
            let hears =
                lives.into_iter().filter(|(other, _)| node.0 + other.0 != 4 || node == *other);
            (node, Row { hears: hears.collect(), ..Row::deaf(life) })
        };
        let hearing = Hearing { rows: lives.into_iter().map(row).collect() };
        let members = Members { voters: [1, 2, 3].map(NodeId).into(), ..Members::default() };
        let mut state = ClusterState::default();
        state.view.members = lives.into();
        let stays = |state: &ClusterState| {
            let group = Neighbours::new(NodeId(1), on(1, 1)).group(&hearing, state, &members);
            group.expect("a majority").members.into_keys().map(|node| node.0).collect::<Vec<_>>()
        };
        assert_eq!(stays(&state), [1, 2], "who leads stays");
        state.witnesses.insert(NodeId(1));
        assert_eq!(stays(&state), [2, 3]);
    }

    /// Two of three hung. A copy of one of them was started beside the third, which took it for the proof that
    /// the original was off.
    #[test]
    fn a_copy_is_no_majority_with_who_has_been_up_all_the_time() {
        let (up, copy) = (on(1, 1), on(8, 5));
        assert!(!is_whole(up, copy, false));
        assert!(is_whole(up, copy, true), "somebody has vouched for it");
        assert!(is_whole(up, on(2, 5), false), "it is the same machine");
        // All were down, and a disk was moved.
        assert!(is_whole(on(1, 7), copy, false));
    }
}
