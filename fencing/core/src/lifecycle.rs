//! What the cluster records about each node: its membership, its power, and a manual fencing request.
//!
//! Every change of a record goes through [`NodeRecord::step`]. Replicas apply it to committed entries, so
//! any change of its behaviour needs a feature level.

use rota_types::{Incarnation, Text, WallTime};
use serde::{Deserialize, Serialize};

use crate::{FenceGoal, HistoryEntry, Outcome, Proof, Verdict};

/// The state of a node's latest incarnation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum NodeState {
    /// The node has never been a member.
    #[default]
    Unknown,
    /// The node is in the current membership.
    Member(Incarnation),
    /// The node is unclean: it may still run resources, and recovery waits for its fencing.
    Lost(Incarnation),
    /// The node has shut down gracefully.
    Left(Incarnation),
    /// The node's fencing is confirmed.
    Fenced(Incarnation),
}

impl NodeState {
    /// The incarnation that may still run resources: that of a member or of an unclean node.
    pub const fn live(self) -> Option<Incarnation> {
        match self {
            Self::Member(it) | Self::Lost(it) => Some(it),
            Self::Unknown | Self::Left(_) | Self::Fenced(_) => None,
        }
    }

    /// The incarnation that is unclean.
    pub const fn lost(self) -> Option<Incarnation> {
        if let Self::Lost(it) = self { Some(it) } else { None }
    }

    /// The incarnation that has left or was fenced.
    pub const fn ended(self) -> Option<Incarnation> {
        if let Self::Left(it) | Self::Fenced(it) = self { Some(it) } else { None }
    }
}

/// What fencing has done to a node's power since it last joined.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum PowerState {
    /// Fencing has not changed the node's power.
    #[default]
    On,
    /// The node was powered off for a reboot and still needs its power-on, which every DC retries.
    OnOwed,
    /// The node was powered on at this time. A slow device may still execute an earlier power-off.
    Booting(WallTime),
    /// The node was powered off, and must stay off.
    HeldOff,
}

/// A manual fencing request.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ManualFenceRequest {
    /// The requested action: off, reboot or on.
    #[serde(rename = "wish")]
    pub goal: FenceGoal,
    /// The user or node that made the request.
    pub by: Text,
    /// The target's incarnation at the time of the request. The request does not apply to a later boot.
    #[serde(rename = "life")]
    pub incarnation: Option<Incarnation>,
}

/// A committed fact about one node.
#[derive(Clone, Copy, Debug)]
pub enum NodeEvent<'a> {
    /// The node has joined the membership.
    Joined(Incarnation),
    /// A member's daemon has restarted within the same boot.
    Restarted(Incarnation),
    /// The node has dropped out of the membership.
    Lost(Incarnation),
    /// The node has shut down gracefully.
    Left(Incarnation),
    /// The node's fencing is confirmed.
    Fenced(Incarnation),
    /// A manual fencing request was made for the node.
    Requested(&'a ManualFenceRequest),
    /// The manual request is withdrawn.
    Cancelled,
    /// A fencing confirmation, which may complete the manual request.
    Answered(&'a Verdict),
    /// The result of a fencing job.
    Reported(&'a HistoryEntry),
}

/// One node's membership state, power state and pending manual fencing request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct NodeRecord {
    /// The state of the node's latest incarnation.
    pub state: NodeState,
    /// For a member or lost node, the incarnation of its previous boot, whose late messages are refused.
    pub previous: Option<Incarnation>,
    /// The node's power state, as far as fencing has changed it.
    pub power: PowerState,
    /// The pending manual request.
    pub request: Option<ManualFenceRequest>,
}

impl NodeRecord {
    /// The last incarnation that is known to have ended.
    pub fn ended(&self) -> Option<Incarnation> {
        self.state.ended().or(self.previous)
    }

    /// Applies an event that was committed at this time.
    pub fn step(&mut self, event: NodeEvent<'_>, at: WallTime) {
        self.power = self.next_power(event, at);
        if self.ends_request(event) {
            self.request = None;
        } else if let NodeEvent::Requested(request) = event {
            self.request = Some(request.clone());
        }
        let next = next_state(self.state, event);
        self.previous = next.live().and_then(|now| {
            let known = [self.state.live(), self.ended()];
            known.into_iter().flatten().find(|old| old.boot != now.boot)
        });
        self.state = next;
    }

    /// Like [`Self::step`] with a job's result, but a node that has joined before its power-on is reported is not booting.
    pub fn step_job(&mut self, job: &HistoryEntry, at: WallTime) {
        let has_booted = self.power == PowerState::On && self.has_joined_since(job);
        self.step(NodeEvent::Reported(job), at);
        if has_booted && job.outcome == Outcome::TurnedOn {
            self.power = PowerState::On;
        }
    }

    /// Whether the node has joined in a boot that the job did not power off.
    fn has_joined_since(&self, job: &HistoryEntry) -> bool {
        match (self.state, job.incarnation) {
            (NodeState::Member(_), _) if job.goal == FenceGoal::On => true,
            (NodeState::Member(now) | NodeState::Left(now), Some(old)) => now.boot != old.boot,
            (NodeState::Member(_), None) => true,
            _ => false,
        }
    }

    fn next_power(&self, event: NodeEvent<'_>, at: WallTime) -> PowerState {
        use PowerState::{Booting, HeldOff, On, OnOwed};
        match (self.power, event) {
            (_, NodeEvent::Joined(_)) => On,
            (HeldOff, NodeEvent::Requested(request)) if request.goal != FenceGoal::Off => On,
            (power, NodeEvent::Reported(job)) => match (power, &job.outcome, job.goal) {
                // Ignore the result of a reboot that began before the request to stay off.
                (HeldOff, _, FenceGoal::Reboot) => HeldOff,
                (_, Outcome::Proven(Proof::PoweredOff { .. }), FenceGoal::Reboot) => OnOwed,
                (_, Outcome::Proven(Proof::PoweredOff { .. }), FenceGoal::Off) => HeldOff,
                // Record the time of the first power-on only: it starts the period in which power-ons are repeated.
                (On | OnOwed | HeldOff, Outcome::TurnedOn, _) => Booting(at),
                _ => power,
            },
            (power, NodeEvent::Answered(verdict)) if self.ends_request(event) => {
                let is_member = matches!(self.state, NodeState::Member(_));
                match (power, &verdict.proof, self.request.as_ref().map(|it| it.goal)) {
                    (_, Proof::PoweredOff { .. }, Some(FenceGoal::Off)) => HeldOff,
                    // The previous DC may just have powered off the new boot.
                    (On | Booting(_), Proof::NewBoot { .. }, Some(FenceGoal::Reboot))
                        if !is_member =>
                    {
                        Booting(at)
                    }
                    _ => power,
                }
            }
            (power, _) => power,
        }
    }

    fn ends_request(&self, event: NodeEvent<'_>) -> bool {
        let Some(request) = &self.request else { return false };
        match event {
            NodeEvent::Cancelled => true,
            NodeEvent::Joined(new) => {
                request.incarnation.is_none_or(|requested| requested.boot != new.boot)
            }
            // Manual and watchdog confirmations apply to the host in any boot.
            NodeEvent::Answered(verdict) => {
                let boots = request.incarnation.zip(verdict.incarnation);
                !(request.goal.needs_off()
                    && matches!(verdict.proof, Proof::PoweredOff { .. } | Proof::NewBoot { .. })
                    && boots.is_some_and(|(requested, ended)| requested.boot != ended.boot))
            }
            // A power-on produces no fencing confirmation, so one attempt completes the request.
            NodeEvent::Reported(job) => {
                request.goal == FenceGoal::On
                    && !matches!(job.outcome, Outcome::Proven(_) | Outcome::Exhausted { .. })
            }
            _ => false,
        }
    }
}

fn next_state(state: NodeState, event: NodeEvent<'_>) -> NodeState {
    use NodeState::{Fenced, Left, Lost, Member};
    match (state, event) {
        (_, NodeEvent::Joined(new)) | (Member(_), NodeEvent::Restarted(new)) => Member(new),
        // A member can be fenced before the membership drops it.
        (Fenced(old) | Left(old), NodeEvent::Lost(it)) if old.boot == it.boot => state,
        (_, NodeEvent::Lost(it)) => Lost(it),
        (_, NodeEvent::Left(it)) => Left(it),
        // A late confirmation says nothing about a later boot.
        (Member(now) | Lost(now), NodeEvent::Fenced(it)) if now.boot != it.boot => state,
        (Left(old), NodeEvent::Fenced(it)) if old == it => state,
        (_, NodeEvent::Fenced(it)) => Fenced(it),
        _ => state,
    }
}
