//! The one decision whether a node may continue without its only peer.
//!
//! With two voters, every committed entry is on both disks, unless one of them has already continued alone. A node may
//! therefore continue alone if it can rule that out for its peer, now and until the peer has caught up again.
//!
//! | Situation | What rules it out |
//! |---|---|
//! | The pair has a tie-breaker | The claim |
//! | This node has been a member in this boot | The peer is down; it would have had to power this node off |
//! | This node has rebooted as the only voter | The peer is off, or its Raft log is older |
//! | Any | An administrator's confirmation |
//!
//! Without fencing nothing rules it out. Both nodes may then continue, and [`History::meets`] discards one history.

use serde::{Deserialize, Serialize};

/// What this boot has established. It outlives the daemon, unless that shuts down.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Standing {
    /// Nothing: the peer may have continued alone while this node was down.
    #[default]
    Unproven,
    /// This node has been a member, and has not left.
    Member,
    /// This node has decided to continue alone.
    Alone,
}

/// This node's ability to continue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Condition {
    /// Nothing prevents it.
    Sound,
    /// It cannot write its Raft log, and so could recover nothing.
    Stalled,
    /// It is shutting down, has diverged or is a witness.
    Unfit,
    /// A peer has rejected it as removed from the cluster.
    Removed,
}

/// What this node's Raft log says about this node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Logged {
    /// This daemon is a member.
    Member,
    /// An earlier daemon of this boot is a member.
    MemberInThisBoot,
    /// The previous daemon of this boot has left.
    JustLeft,
    /// Nothing about this boot, so the log may come from a backup.
    Earlier,
}

/// The state of the peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Peer {
    /// It is reachable.
    Connected,
    /// It is reachable, and its disk alone has held up a recovery for too long.
    Stalled,
    /// It is unreachable, and may run resources.
    Lost,
    /// It has left, or is fenced.
    Down,
    /// It has returned with an empty Raft log.
    Wiped,
}

/// How this node could fence its peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Means {
    /// Fencing is disabled.
    Disabled,
    /// The cluster is in maintenance mode.
    Suspended,
    /// No device can power the peer off.
    NoPowerDevice,
    /// By a power device.
    Power {
        /// Whether a device has answered, and no power-off has failed.
        is_working: bool,
        /// Whether a watchdog or a fabric device could fence the peer too, once this node has quorum.
        has_alternative: bool,
    },
}

/// This node's claim on the tie-breaker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Claim {
    /// The tie-breaker is being added or removed, so the peer may follow other rules.
    Changing,
    /// The tie-breaker does not respond.
    Failed,
    /// Neither node holds the claim.
    Open,
    /// This node holds it, and has committed nothing alone since it got it.
    Won,
    /// This node holds it, and may have entries that the peer lacks.
    Used,
    /// The peer holds it.
    HeldByPeer,
    /// This node's Raft log lacks committed entries.
    Outdated,
}

/// What a node that has rebooted as the only voter has found out about its peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Finding {
    /// The peer's Raft log is older.
    OlderLog,
    /// The peer's Raft log is newer, or the peer is the DC.
    NewerLog,
    /// The fence devices report the peer as off.
    Off,
    /// They report it as on.
    On,
    /// They do not report its power status.
    PowerUnknown,
}

/// How long the peer has been absent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Waited {
    /// It may yet respond, or claim first as the preferred node.
    Briefly,
    /// It counts as absent.
    Delay,
    /// It has also had its turn to fence this node.
    Turn,
}

/// All that the decision depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Facts {
    /// This node's ability to continue.
    pub own: Condition,
    /// What its Raft log says about it.
    pub logged: Logged,
    /// Whether it is the only voter in that log. Otherwise it is one of two.
    pub is_sole_voter: bool,
    /// The peer's state.
    pub peer: Peer,
    /// How the peer could be fenced.
    pub means: Means,
    /// The claim, if the pair has a tie-breaker.
    pub claim: Option<Claim>,
    /// What a sole voter has found out.
    pub finding: Option<Finding>,
    /// Whether an administrator has confirmed that the peer is down.
    pub is_confirmed: bool,
    /// How long the peer has been absent.
    pub waited: Waited,
}

/// Whether this node continues alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Decision {
    /// The question does not arise: both nodes vote, or this node could do nothing alone.
    VoteTogether,
    /// It becomes or remains the only voter.
    Continue {
        /// Whether the peer may have continued alone too.
        may_fork: bool,
    },
    /// It does not, so far.
    Wait(Wait),
}

/// What a node does while it waits for its peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Wait {
    /// Why it waits.
    pub reason: Reason,
    /// What it asks of the tie-breaker.
    pub claim: Option<ClaimStep>,
    /// What it asks of the peer's power devices.
    pub power: Option<PowerStep>,
    /// Whether it keeps its resources, which the peer cannot recover without fencing it.
    pub keeps_resources: bool,
    /// Whether it accepts agents' attribute writes provisionally.
    pub accepts_writes: bool,
}

/// A request to the tie-breaker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ClaimStep {
    /// Get the claim, or keep it.
    Acquire,
    /// Give up a claim that this node has not used.
    Return,
}

/// A request to the peer's power devices.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum PowerStep {
    /// Find out whether they answer.
    Query,
    /// Power the peer off in this node's turn.
    OffInTurn,
    /// Power it off now: the claim keeps the peer from doing the same.
    OffNow,
}

/// Why a node waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Reason {
    /// It was removed from the cluster.
    Removed,
    /// The peer may have continued alone while this node was down.
    Restarted,
    /// The peer may have continued alone with the Raft log that it lost.
    PeerWiped,
    /// The peer may yet respond.
    Silent,
    /// The peer has not been powered off yet.
    Fencing,
    /// No power device can fence the peer.
    NoPowerDevice,
    /// Maintenance mode suspends fencing.
    Maintenance,
    /// This node cannot fence its peer, and leaves the claim to it for one turn.
    YieldsClaim,
    /// It has not won the tie-breaker.
    Claim(Claim),
    /// What it has found does not rule out a newer Raft log.
    Found(Finding),
}

impl Wait {
    const fn because(reason: Reason) -> Self {
        Self { reason, claim: None, power: None, keeps_resources: false, accepts_writes: false }
    }
}

impl Standing {
    /// Takes note of what the Raft log says about this node. Call it before [`Self::decide`].
    pub fn observe(&mut self, logged: Logged, is_sole_voter: bool) {
        if logged == Logged::Member {
            *self = if is_sole_voter { Self::Alone } else { Self::Member };
        }
    }

    /// Decides. The caller sets the standing to [`Self::Alone`] when it acts on [`Decision::Continue`].
    pub fn decide(self, facts: &Facts) -> Decision {
        match facts.own {
            Condition::Removed => Decision::Wait(Wait::because(Reason::Removed)),
            _ if facts.is_sole_voter => self.decide_as_sole_voter(facts),
            Condition::Unfit => Decision::VoteTogether,
            _ if facts.peer == Peer::Connected => Decision::VoteTogether,
            Condition::Sound | Condition::Stalled => self.decide_as_one_of_two(facts),
        }
    }

    /// Whether this node may continue without the provisional writes of its peer. With a tie-breaker there are none, and
    /// without fencing both nodes continue anyway.
    pub fn may_miss_peer_writes(self, facts: &Facts) -> bool {
        let is_waiting_member = self != Self::Unproven && facts.peer != Peer::Connected;
        (facts.is_sole_voter || facts.is_confirmed || is_waiting_member)
            && facts.claim.is_none()
            && facts.means != Means::Disabled
    }

    /// The peer is not fenced here, because it may have the current data.
    fn decide_as_sole_voter(self, facts: &Facts) -> Decision {
        let is_log_current = self == Self::Alone || facts.logged != Logged::Earlier;
        let is_silent = facts.peer != Peer::Connected;
        let reason = match (facts.finding, facts.claim) {
            _ if is_log_current || facts.is_confirmed => None,
            (Some(Finding::OlderLog), _) | (_, Some(Claim::Won | Claim::Used)) => None,
            (_, Some(claim)) => Some(Reason::Claim(claim)),
            (Some(Finding::NewerLog), _) => Some(Reason::Found(Finding::NewerLog)),
            _ if facts.means == Means::Disabled => {
                (!is_silent || facts.waited < Waited::Turn).then_some(Reason::Silent)
            }
            (Some(Finding::Off), _) if is_silent => None,
            (Some(Finding::Off) | None, _) => Some(Reason::Silent),
            (Some(finding), _) => Some(Reason::Found(finding)),
        };
        reason.map_or(Decision::Continue { may_fork: false }, |reason| {
            let claim = facts.claim.map(|_| ClaimStep::Acquire);
            Decision::Wait(Wait { claim, ..Wait::because(reason) })
        })
    }

    fn decide_as_one_of_two(self, facts: &Facts) -> Decision {
        let is_member = self != Self::Unproven
            && matches!(facts.logged, Logged::Member | Logged::MemberInThisBoot);
        let is_unfenced = facts.means == Means::Disabled;
        if facts.is_confirmed {
            let may_fork = !is_member || is_unfenced || facts.claim.is_some();
            return Decision::Continue { may_fork };
        }
        if let Some(claim) = facts.claim {
            return decide_by_claim(claim, is_member, facts);
        }
        let serving = |reason| Wait {
            keeps_resources: true,
            accepts_writes: facts.waited == Waited::Turn,
            ..Wait::because(reason)
        };
        let may_act = facts.own == Condition::Sound && facts.waited > Waited::Briefly;
        Decision::Wait(match (facts.peer, facts.means) {
            (Peer::Wiped, _) if !is_member => Wait::because(Reason::PeerWiped),
            _ if !is_member => Wait::because(Reason::Restarted),
            _ if facts.waited == Waited::Briefly => serving(Reason::Silent),
            (Peer::Down | Peer::Wiped, _) => return Decision::Continue { may_fork: is_unfenced },
            (_, Means::Disabled) if may_act => return Decision::Continue { may_fork: true },
            (_, Means::Disabled) => serving(Reason::Silent),
            (_, Means::Suspended) => serving(Reason::Maintenance),
            (_, Means::NoPowerDevice) => serving(Reason::NoPowerDevice),
            (_, Means::Power { .. }) => Wait {
                power: Some(if may_act { PowerStep::OffInTurn } else { PowerStep::Query }),
                ..serving(Reason::Fencing)
            },
        })
    }
}

/// Where only a power-off can fence the peer, the claim is first used for that. A node commits nothing alone until
/// then, so it can give the claim back if it fails.
fn decide_by_claim(claim: Claim, is_member: bool, facts: &Facts) -> Decision {
    let is_device_working = match facts.means {
        Means::Power { is_working, has_alternative: false }
            if is_member && facts.peer == Peer::Lost =>
        {
            Some(is_working)
        }
        _ => None,
    };
    let yields = is_device_working == Some(false) && facts.waited < Waited::Turn;
    let may_claim = facts.own == Condition::Sound && facts.waited > Waited::Briefly;
    let mut wait = Wait {
        claim: (may_claim && !yields).then_some(ClaimStep::Acquire),
        power: is_device_working.map(|_| PowerStep::Query),
        keeps_resources: is_member && facts.means != Means::Disabled,
        ..Wait::because(Reason::Claim(claim))
    };
    match claim {
        Claim::Changing => wait = Wait::because(wait.reason),
        Claim::Failed | Claim::HeldByPeer | Claim::Outdated => wait.keeps_resources = false,
        Claim::Won if yields => {
            (wait.reason, wait.claim) = (Reason::YieldsClaim, Some(ClaimStep::Return))
        }
        Claim::Open if yields => wait.reason = Reason::YieldsClaim,
        Claim::Open => wait.keeps_resources &= facts.waited < Waited::Turn,
        Claim::Won | Claim::Used if !may_claim => wait.reason = Reason::Claim(Claim::Open),
        Claim::Won if is_device_working == Some(true) => {
            (wait.reason, wait.power) = (Reason::Fencing, Some(PowerStep::OffNow))
        }
        Claim::Won | Claim::Used => return Decision::Continue { may_fork: false },
    }
    if facts.peer == Peer::Wiped {
        wait.reason = Reason::PeerWiped;
    }
    Decision::Wait(wait)
}

/// What a node tells its peer about its Raft log, in case both have continued alone.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct History {
    /// The recovery generation of its Raft term. Two nodes never begin the same one.
    pub generation: u64,
    /// If it is the only voter: the `admin_epoch` and `epoch` of its CIB, and whether it has decided to continue.
    pub alone: Option<(u64, u64, bool)>,
    /// Whether it has started as the only voter, possibly from an old disk image, and asks the peer to accept that.
    #[serde(default)]
    pub is_unverified: bool,
    /// Whether it accepts the peer's unverified history.
    #[serde(default)]
    pub accepts_peer: bool,
}

/// What a sole voter does about a peer with a later generation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Merge {
    /// Begin a still later generation, so that the peer gives way.
    Prevail,
    /// Set this Raft log aside, and copy the peer's.
    GiveWay,
}

impl History {
    /// Whether this history of a sole voter lacks an administrator's confirmation or configuration changes that the
    /// history with this generation, `admin_epoch` and `epoch` has. That is impossible unless it has forked.
    pub fn is_older_than(self, generation: u64, version: (u64, u64)) -> bool {
        self.alone.is_some_and(|(admin, epoch, _)| {
            (self.generation, (admin, epoch)) < (generation, version)
        })
    }

    /// Chooses between two histories: the one with more configuration changes, else the one that is in use, else that
    /// of the node that `wins_ties`. Only the earlier generation decides, so the nodes never both give way.
    pub fn meets(self, peer: Self, wins_ties: bool) -> Option<Merge> {
        let own = self.alone.filter(|_| self.generation < peer.generation)?;
        let prevails = peer.alone.is_some_and(|theirs| (own, wins_ties) > (theirs, !wins_ties));
        Some(if prevails { Merge::Prevail } else { Merge::GiveWay })
    }
}
