//! The rule of release 0.3.0 for when one of two voters continues without the other.

use crate::tie_breaker::ClaimOutcome;

/// What one of two voters knows about the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum PeerCondition {
    /// The peer is reachable, and can vote.
    Connected,
    /// The peer is unreachable or cannot write its Raft log, and may run resources.
    Lost,
    /// The peer has left, is fenced, or has returned with an empty Raft log.
    Down,
}

/// How one of two voters rules out that its peer has continued alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Evidence {
    /// It cannot: it has rebooted or left since both were members.
    None,
    /// It has been a member in this boot, and has not left. The peer would have had to power it off.
    UnbrokenBoot,
    /// A tie-breaker decides. The boot then proves nothing, because the peer needs no power fencing.
    TieBreaker(ClaimOutcome),
}

/// What one of two voters does about its peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum PairStep {
    /// Both nodes vote.
    VoteTogether,
    /// Power the peer off, and then continue alone.
    FencePeer,
    /// Claim the tie-breaker, and continue alone if the claim succeeds.
    Claim,
    /// Become the only voter.
    ContinueAlone,
    /// Wait for the peer, or for an administrator's confirmation that it is off.
    AwaitPeer,
}

/// The next step of one of two voters.
pub const fn pair_step(peer: PeerCondition, evidence: Evidence) -> PairStep {
    match (peer, evidence) {
        (PeerCondition::Connected, _) => PairStep::VoteTogether,
        (_, Evidence::TieBreaker(ClaimOutcome::Won))
        | (PeerCondition::Down, Evidence::UnbrokenBoot) => PairStep::ContinueAlone,
        (_, Evidence::TieBreaker(_)) => PairStep::Claim,
        (PeerCondition::Lost, Evidence::UnbrokenBoot) => PairStep::FencePeer,
        (_, Evidence::None) => PairStep::AwaitPeer,
    }
}
