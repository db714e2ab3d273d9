//! Predicts whether the other nodes keep quorum when some leave or are lost, by the rules that the daemons apply.

use std::collections::BTreeSet;

use crate::NodeReport;
use crate::votes::{TieBreakerReport, majority};
use rota_membership::survival::{
    Claim, Condition, Decision, Facts, Logged, Means, Peer, PowerStep, Standing, Wait, Waited,
};
use rota_raft::Members;
use rota_types::{NodeId, NodeName};

/// The voters of a cluster, and what limits their votes.
#[derive(Clone, Copy)]
pub struct Votes<'a> {
    /// All members of the roster.
    pub nodes: &'a [NodeReport],
    /// The members that cannot write their Raft log.
    pub stalled: &'a BTreeSet<NodeName>,
    /// The tie-breaker, if the cluster is a pair that has one.
    pub tie_breaker: Option<&'a TieBreakerReport>,
}

/// Why the remaining nodes could commit nothing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QuorumProblem {
    /// Too few voters would be online.
    NoMajority {
        /// The voters that would be online.
        remaining: usize,
        /// All voters.
        total: usize,
    },
    /// Enough would be online, but too few of them can write their Raft log.
    Stalled {
        /// The voters that would be online and can write.
        remaining: usize,
        /// All voters.
        total: usize,
    },
    /// The remaining node of a pair cannot use the tie-breaker.
    TieBreaker(NodeName),
}

impl std::fmt::Display for QuorumProblem {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::NoMajority { remaining, total } | Self::Stalled { remaining, total } => {
                write!(f, "{remaining} of {total} votes remain, and it takes {}", majority(*total))
            }
            Self::TieBreaker(node) => write!(f, "{node} cannot use the tie-breaker"),
        }
    }
}

/// What the remaining nodes would do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Survival {
    /// They have quorum.
    Quorate,
    /// The remaining node of a pair keeps its resources, but recovers nothing until its peer is fenced.
    AwaitsFencing,
    /// They lose quorum.
    Inquorate(QuorumProblem),
}

impl Votes<'_> {
    /// Why the others would lose quorum if the selected nodes shut down gracefully.
    pub fn after_shutdown(&self, is_leaving: impl Fn(&str) -> bool) -> Option<QuorumProblem> {
        match self.without(is_leaving, Peer::Down, Means::NoPowerDevice) {
            Survival::Inquorate(problem) => Some(problem),
            Survival::Quorate | Survival::AwaitsFencing => None,
        }
    }

    /// What the others would do if a node were lost. `means` is how the other node of a pair could fence it.
    pub(crate) fn after_loss(&self, lost: &NodeName, means: Means) -> Survival {
        self.without(|name| name == lost.as_str(), Peer::Lost, means)
    }

    fn without(&self, is_gone: impl Fn(&str) -> bool, peer: Peer, means: Means) -> Survival {
        let voters = || self.nodes.iter().filter(|node| node.votes);
        let members =
            Members { voters: voters().map(|it| NodeId(it.id)).collect(), ..Members::default() };
        let total = members.voters.len();
        let has_majority =
            |nodes: &[&NodeReport]| members.is_quorum(|id| nodes.iter().any(|it| it.id == id.0));
        let online = Vec::from_iter(
            voters().filter(|it| it.state.is_member() && !is_gone(it.name.as_str())),
        );
        let writable =
            Vec::from_iter(online.iter().copied().filter(|it| !self.stalled.contains(&it.name)));
        let remaining = writable.len();
        match writable[..] {
            _ if has_majority(&writable) => Survival::Quorate,
            [survivor] if total == 2 => self.decide_alone(survivor, peer, means),
            _ if has_majority(&online) || (total, online.len()) == (2, 1) => {
                Survival::Inquorate(QuorumProblem::Stalled { remaining, total })
            }
            _ => Survival::Inquorate(QuorumProblem::NoMajority { remaining: online.len(), total }),
        }
    }

    /// Asks the rule by which one of two nodes continues alone, once it has waited for its turn.
    fn decide_alone(&self, survivor: &NodeReport, peer: Peer, means: Means) -> Survival {
        let claim = |it: &TieBreakerReport| {
            if it.is_usable_by(&survivor.name) { Claim::Won } else { Claim::Failed }
        };
        let facts = Facts {
            own: if survivor.witness { Condition::Unfit } else { Condition::Sound },
            logged: Logged::Member,
            is_sole_voter: false,
            peer,
            means,
            claim: self.tie_breaker.map(claim),
            finding: None,
            is_confirmed: false,
            waited: Waited::Turn,
        };
        match Standing::Member.decide(&facts) {
            Decision::Continue { .. } => Survival::Quorate,
            Decision::Wait(Wait {
                power: Some(PowerStep::OffInTurn | PowerStep::OffNow), ..
            }) if matches!(means, Means::Power { is_working: true, .. }) => {
                self.decide_alone(survivor, Peer::Down, means)
            }
            Decision::Wait(Wait { keeps_resources: true, .. }) => Survival::AwaitsFencing,
            Decision::Wait(_) => {
                Survival::Inquorate(QuorumProblem::TieBreaker(survivor.name.clone()))
            }
            Decision::VoteTogether => {
                Survival::Inquorate(QuorumProblem::NoMajority { remaining: 1, total: 2 })
            }
        }
    }
}
