//! Leader elections and membership changes. A node belongs in the next membership if its heartbeats arrive and it
//! acknowledges the leader's messages.

pub mod follower_progress;
mod interruptions;

use std::collections::BTreeMap;

use rota_fencing::Phase as JobPhase;
use rota_membership::{JoinKind, Report};
use rota_raft::{self as replica, Role};
use rota_types::{Moment, NodeId};

use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::controller::{Controller, MemberHealth};
use crate::event::Output;
use crate::fencing::Fencing;
use crate::limits::NEW_LEADER_GRACE;
use crate::log_event::LogEvent;
use crate::peers::{MembershipDecision, Suspicion};
use crate::protocol::entry::Entry;
use crate::protocol::message::Message;
use crate::replica_health::ReplicaHealth;
use crate::voting::Voting;
use follower_progress::{FollowerProgress, LeaderLog};
use interruptions::Interruptions;

/// An event for [`Membership::step`].
pub(crate) enum Input<'a> {
    RoleChanged(Role),
    /// A peer's message has arrived, which may acknowledge a request.
    Received(NodeId, &'a Message),
    /// The queued messages are about to be sent, so their reply deadlines start.
    Sending,
    /// Suspicions have begun or ended.
    SuspicionChanged(&'a [(NodeId, Suspicion)]),
    CheckFollowers,
    ProposeMembership,
}

/// The other components that membership consults.
pub(crate) struct Dependencies<'a> {
    pub controller: Option<&'a Controller>,
    pub fencing: &'a Fencing,
    pub health: &'a ReplicaHealth,
    pub voting: &'a Voting,
}

#[derive(Default)]
enum Phase {
    #[default]
    Follower,
    /// This node leads, and tracks which nodes respond to it.
    Leader(FollowerProgress),
}

/// This node's part in deciding the membership.
#[derive(Default)]
pub(crate) struct Membership {
    phase: Phase,
    /// When the leader began to delay the removal of a member that may soon reach its peers again.
    removal_delayed_since: Option<Moment>,
    /// When stalled disks last kept this node's proposed membership from being committed.
    proposal_stalled_at: Option<Moment>,
    interruptions: Interruptions,
}

impl Membership {
    /// Handles one membership event; all events enter here.
    pub fn step(&mut self, input: Input<'_>, cx: &mut Context, deps: &Dependencies<'_>) {
        let is_dc = deps.controller.is_some();
        if matches!(input, Input::ProposeMembership) {
            self.interruptions.propose(cx);
        }
        match input {
            Input::RoleChanged(Role::Leader) if is_dc => {}
            Input::RoleChanged(role) => {
                debug_assert!(role != Role::Leader && !is_dc, "only the leader has a controller");
                self.phase = Phase::Follower;
            }
            Input::Received(from, message) => {
                if let Phase::Leader(followers) = &mut self.phase {
                    followers.record_reply(from, message, cx.replica.term());
                }
            }
            Input::Sending if is_dc => self.start_reply_deadlines(cx),
            Input::Sending => {}
            Input::SuspicionChanged(changes) => self.suspicion_changed(changes, cx),
            Input::CheckFollowers if deps.health.is_cluster_stalled() => {
                if let Phase::Leader(followers) = &mut self.phase {
                    followers.end_probations();
                }
            }
            Input::CheckFollowers => self.check_followers(cx),
            Input::ProposeMembership if cx.proposals.has_pending(ProposalPurpose::View) => {
                self.record_commit_wait(cx.now.moment, deps.health)
            }
            Input::ProposeMembership
                if deps.health.is_cluster_stalled() || deps.voting.delays_membership() => {}
            Input::ProposeMembership => self.propose_membership(cx, deps),
        }
    }

    fn suspicion_changed(&mut self, changes: &[(NodeId, Suspicion)], cx: &mut Context) {
        for &(node, change) in changes {
            if let Suspicion::Ended(silence) = change {
                self.interruptions.record(node, silence, cx);
            }
            let name = cx.state.name_of(node).cloned();
            cx.outputs.extend(name.map(|name| Output::LogSuspicion(name, change)));
        }
    }

    /// Since when this DC has been able to commit memberships. One that was proposed earlier may be outdated.
    pub fn committing_since(&self, controller: &Controller) -> Moment {
        controller.elected_at().max(self.proposal_stalled_at.unwrap_or_default())
    }

    /// Disks that have just recovered may still be slow, so the wait for the next membership counts as well.
    fn record_commit_wait(&mut self, now: Moment, health: &ReplicaHealth) {
        let has_just_stalled =
            self.proposal_stalled_at.is_some_and(|at| now.since(at) < NEW_LEADER_GRACE);
        if has_just_stalled || health.commit_stall().is_some() {
            self.proposal_stalled_at = Some(now);
        }
    }

    /// What the DC knows about the members beyond the committed membership.
    pub fn member_health(
        &self,
        cx: &Context,
        fencing: &Fencing,
        health: &ReplicaHealth,
    ) -> MemberHealth {
        let mut unreachable = cx.peers.members_without_heartbeats(&cx.state);
        unreachable.extend(
            cx.state.watchdogs.armed.iter().filter(|(_, it)| it.is_reset_pending).map(|it| it.0),
        );
        let catching_up =
            cx.replica.followers().into_iter().filter(|it| it.has.0 == 0 || it.takes_snapshot);
        let slow = self.followers().into_iter().flat_map(FollowerProgress::slow_nodes);
        // Fencing has failed only if all devices have failed and no watchdog will reset the node.
        let failed = fencing.jobs().filter(|job| {
            matches!(job.phase, JobPhase::Exhausted { .. })
                && cx.state.watchdog_of(job.target).is_none()
        });
        MemberHealth {
            lost: cx.peers.lost_members(&cx.state),
            silent: cx.peers.silent_members(&cx.state),
            unreachable,
            lagging: catching_up
                .map(|it| it.node)
                .chain(slow)
                .chain(health.stalled_statuses(cx).into_keys())
                .collect(),
            fencing_failed: failed.map(|job| job.target.clone()).collect(),
            raft_members: cx.replica.members(),
            without_tie_breaker: cx.without_tie_breaker.clone(),
        }
    }

    const fn followers(&self) -> Option<&FollowerProgress> {
        if let Phase::Leader(followers) = &self.phase { Some(followers) } else { None }
    }

    /// Checks which nodes respond to this leader. If too few do, the fault is the leader's, whatever the heartbeats
    /// show.
    fn check_followers(&mut self, cx: &mut Context) {
        if !cx.is_elected() {
            return;
        }
        if self.followers().is_none() {
            self.phase = Phase::Leader(FollowerProgress::default());
        }
        let (Phase::Leader(tracker), replica) = (&mut self.phase, &cx.replica) else { return };
        let committed = replica.commit_index();
        // While this node withholds uncommitted entries, measure followers against the commit index.
        let last = if replica.is_sole_voter() || replica.withholds_entries() {
            committed
        } else {
            replica.last_index()
        };
        // Count received entries too: a node with a stalled disk applies them but acknowledges nothing.
        let mut followers = replica.followers();
        for follower in &mut followers {
            follower.has = follower
                .has
                .max(replica.follower_received_index(follower.node).unwrap_or_default());
        }
        let log =
            LeaderLog { last, committed, more_patience: cx.timers().sign_of_life_extension() };
        let newly_behind = tracker.observe(
            cx.now,
            cx.peers.reachable_incarnations(),
            &cx.state.view.members,
            &followers,
            log,
        );
        if newly_behind.is_empty() {
            return;
        }
        for (node, why) in newly_behind {
            if let Some(node) = cx.state.name_of(node).cloned() {
                cx.log(LogEvent::NotFollowing { node, why });
            }
        }
        let behind = tracker.unresponsive_nodes();
        if !cx.replica.members().is_quorum(|node| !behind.contains(&node)) {
            cx.log(LogEvent::NobodyFollows);
            cx.replica.step_down();
        }
    }

    /// Starts a reply deadline for each queued request to a member. Non-members accept no requests, and get none.
    fn start_reply_deadlines(&mut self, cx: &Context) {
        let Phase::Leader(followers) = &mut self.phase else { return };
        for output in &cx.outputs {
            if let Output::Peer { to, message } = output
                && cx.state.view.members.get(to) == cx.peers.incarnation_of(*to).as_ref()
            {
                followers.record_request(*to, message);
            }
        }
    }

    fn propose_membership(&mut self, cx: &mut Context, deps: &Dependencies<'_>) {
        let Some(controller) = deps.controller else { return };
        let (state, peers, now) = (&cx.state, &cx.peers, cx.now.moment);
        if controller.is_cluster_shutdown_ready() {
            let view = state.view.next(BTreeMap::new(), &state.view.members);
            return cx.propose_for(ProposalPurpose::View, Entry::View(view));
        }
        let being_fenced = deps.fencing.barred_from_joining();
        let keeps_up = |node, is_member| matches!(&self.phase, Phase::Leader(it) if it.is_eligible(node, is_member));
        let delay = &mut self.removal_delayed_since;
        match peers.next_membership(delay, state, &cx.replica.members(), &being_fenced, &keeps_up) {
            Some(MembershipDecision::Propose(view))
                if peers.awaits_lost_member(delay, now, state, &view)
                    || peers.awaits_reconnection(delay, now, state, &view) => {}
            Some(MembershipDecision::Propose(view)) => {
                cx.propose_for(ProposalPurpose::View, Entry::View(view))
            }
            Some(MembershipDecision::HandOver(to)) if !peers.delays_handover(delay, now) => {
                let _already_deposed = cx.replica.transfer_leadership(to);
            }
            Some(MembershipDecision::HandOver(_)) | None => {}
        }
    }
}

/// Passes a message to Raft, unless a majority has lost the sender's heartbeats. Such a sender could never install a
/// membership as leader, and its messages would prevent an election.
pub(crate) fn receive_raft_message(
    from: NodeId,
    message: Vec<u8>,
    cx: &mut Context,
    voting: &Voting,
) -> Result<(), replica::Error> {
    let is_ignored = matches!(cx.replica.role(), Role::Follower | Role::Candidate)
        && cx.peers.is_lost_to_majority(from, &cx.replica.members());
    if is_ignored || cx.state.was_removed(from) || voting.withholds_history(cx) {
        return Ok(());
    }
    let was_in_charge = voting.is_in_charge_alone(cx);
    match cx.replica.step(replica::Input::Received { from, message }) {
        // This node has committed entries as the sole voter, so its log has forked and is not just stale.
        Err(replica::Error::Inconsistent(_)) if was_in_charge => {
            Err(replica::Error::Diverged(cx.replica.commit_index().0))
        }
        result => result,
    }
}

/// Starts an election at once if a report of the failure detector shows that the leader is gone or suspect.
pub(crate) fn replace_absent_leader(
    report: &Report,
    cx: &mut Context,
) -> Result<(), replica::Error> {
    let leader = cx.replica.leader();
    let (lost, excluded) = match *report {
        Report::PeerLost { peer, .. }
        | Report::PeerLeft { peer, .. }
        | Report::PeerAbsent { peer }
            if leader == Some(peer) || cx.replica.role() != Role::Leader =>
        {
            (peer, peer)
        }
        // A restarted leader no longer leads, which Raft would be slow to notice.
        Report::PeerHeard {
            peer,
            birth: JoinKind::DaemonRestarted | JoinKind::HostRestarted,
            ..
        } if leader == Some(peer) => (peer, peer),
        // An isolated node could not win, and would only ignore its leader once the network is back.
        Report::Quiet(ref suspects) if cx.reaches_majority() => match leader {
            Some(leader) if suspects.contains(&leader) => (leader, leader),
            Some(_) => return Ok(()),
            None => (NodeId(0), cx.config.me),
        },
        // After a cold start, start the election without waiting for a timeout.
        Report::HearingChanged(_) if leader.is_none() => (NodeId(0), cx.config.me),
        _ => return Ok(()),
    };
    let rank = cx.peers.election_rank(excluded, &cx.replica.members());
    cx.replica.step(replica::Input::LeaderLost { leader: lost, rank })
}
