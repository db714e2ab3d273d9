//! Runs the exchanges with a pair's tie-breaker, and reports whether it is usable.

use std::time::Duration;

use rota_membership::survival::{Claim as ClaimState, ClaimStep};
use rota_membership::tie_breaker::{Claim, ClaimOutcome, Claimant, Demand, LogPosition};
use rota_raft::Position;
use rota_types::{Moment, Text};

use crate::context::Context;
use crate::event::Output;
use crate::protocol::entry::Entry;
use crate::protocol::entry::Proposal;
use crate::protocol::quorum_device::{
    DeviceHealth, DeviceKey, Exchange, ExchangeResult, QuorumDevice,
};
use crate::replica_health::ReplicaHealth;

/// The pause between exchanges that only check the tie-breaker and raise the floor.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// The pause between exchanges while a claim is undecided, or after a failure.
const RETRY_INTERVAL: Duration = Duration::from_millis(250);

/// An exchange that takes longer counts as failed. It is still awaited, because its write must not be overtaken.
const EXCHANGE_TIMEOUT: Duration = Duration::from_secs(5);

/// This node's use of the tie-breaker.
#[derive(Default)]
pub(super) struct TieBreaker {
    session: Option<Session>,
}

/// The state that belongs to one configured tie-breaker.
struct Session {
    device: QuorumDevice,
    slot: usize,
    claimant: Claimant,
    /// When the running exchange began.
    running_since: Option<Moment>,
    last_exchange_at: Option<Moment>,
    error: Option<Text>,
    /// Whether this node has not voted alone since this daemon saw that it did not hold the claim.
    is_claim_unused: bool,
}

impl TieBreaker {
    /// Starts over if the configured tie-breaker has changed.
    pub fn follow_configuration(&mut self, cx: &Context) {
        let device = cx.state.quorum_device();
        if device == self.session.as_ref().map(|it| &it.device) {
            return;
        }
        self.session = device.and_then(|device| {
            let slot = device.slot_of(cx.config.me)?;
            let (device, claimant) = (device.clone(), Claimant::new(slot == 0));
            Some(Session {
                device,
                slot,
                claimant,
                running_since: None,
                last_exchange_at: None,
                error: None,
                is_claim_unused: false,
            })
        });
    }

    /// The state of this node's claim, if the pair has a tie-breaker or may be getting one.
    pub fn claim(&self, cx: &Context) -> Option<ClaimState> {
        if !cx.replica.is_sole_voter() && may_be_changing(cx) {
            return Some(ClaimState::Changing);
        }
        let session = self.session.as_ref()?;
        Some(match session.claimant.outcome(last_position(cx)) {
            ClaimOutcome::Won if session.is_claim_unused => ClaimState::Won,
            ClaimOutcome::Won => ClaimState::Used,
            _ if session.error.is_some() => ClaimState::Failed,
            ClaimOutcome::HeldByPeer => ClaimState::HeldByPeer,
            ClaimOutcome::Outdated => ClaimState::Outdated,
            ClaimOutcome::Undecided => ClaimState::Open,
        })
    }

    pub fn error(&self) -> Option<&Text> {
        self.session.as_ref()?.error.as_ref()
    }

    /// Begins the exchange that is due, and publishes the tie-breaker's health. A claim that is not needed is released
    /// as soon as that is safe.
    pub fn advance(
        &mut self,
        can_lead: bool,
        step: Option<ClaimStep>,
        cx: &mut Context,
        health: &mut ReplicaHealth,
    ) {
        let now = cx.now.moment;
        if let Some(session) = &mut self.session {
            let peer = session.device.nodes[1 - session.slot];
            let own = session.claimant.confirmed().map(|(own, _)| own);
            session.is_claim_unused = !cx.replica.is_sole_voter()
                && (session.is_claim_unused || own.is_some_and(|it| it.claim != Claim::Held));
            let floor = match step {
                Some(ClaimStep::Return) => own.map(|it| it.floor),
                _ => cx.replica.commit_shared_with(peer).map(to_log_position),
            };
            let demand = match step {
                _ if can_lead => Demand::Hold,
                Some(ClaimStep::Acquire) => Demand::Acquire(last_position(cx)),
                _ => floor.map_or(Demand::Nothing, Demand::Release),
            };
            match session.running_since {
                Some(since) if now.since(since) >= EXCHANGE_TIMEOUT => {
                    session.error =
                        Some(format!("no response for {} s", EXCHANGE_TIMEOUT.as_secs()).into())
                }
                None if session.is_due(demand, now) => {
                    let write = session.claimant.begin_exchange(demand);
                    let exchange = Exchange::new(session.device.clone(), session.slot, write);
                    cx.outputs.push(Output::AccessTieBreaker(Box::new(exchange)));
                    session.running_since = Some(now);
                }
                Some(_) | None => {}
            }
        }
        // Keep the last report while a write is under way.
        let own = self
            .session
            .as_ref()
            .and_then(|it| it.health().or(health.own_status().quorum_device.clone()));
        if health.own_status().quorum_device != own {
            health.update_status(|status| status.quorum_device = own);
        }
        let nodes = self.session.iter().flat_map(|it| it.device.nodes);
        let has_failed = |node: &_| {
            let status = if *node == cx.config.me {
                Some(health.own_status())
            } else {
                health.peer_status(*node, cx)
            };
            status.is_some_and(|it| matches!(it.quorum_device, Some(DeviceHealth::Failed(_))))
        };
        cx.without_tie_breaker = nodes.filter(has_failed).collect();
    }

    pub fn exchange_ended(&mut self, key: DeviceKey, result: ExchangeResult, now: Moment) {
        let Some(session) = self.session.as_mut().filter(|it| it.device.key == key) else { return };
        let records = result.as_ref().ok().map(|it| (it[session.slot], it[1 - session.slot]));
        session.claimant.end_exchange(records);
        (session.running_since, session.last_exchange_at, session.error) =
            (None, Some(now), result.err());
    }
}

impl Session {
    fn is_due(&self, demand: Demand, now: Moment) -> bool {
        let is_hurried = self.error.is_some() || matches!(demand, Demand::Acquire(_));
        let interval = if is_hurried { RETRY_INTERVAL } else { CHECK_INTERVAL };
        self.claimant.has_urgent_write(demand)
            || self.last_exchange_at.is_none_or(|at| now.since(at) >= interval)
    }

    /// None until a write has succeeded, and while one is under way.
    fn health(&self) -> Option<DeviceHealth> {
        match (&self.error, self.claimant.confirmed()) {
            (Some(error), _) => Some(DeviceHealth::Failed(error.clone())),
            (None, Some((own, _))) if own.claim == Claim::Held => Some(DeviceHealth::Claimed),
            (None, Some(_)) => Some(DeviceHealth::Usable),
            (None, None) => None,
        }
    }
}

/// The end of this node's Raft log.
fn last_position(cx: &Context) -> LogPosition {
    to_log_position(cx.replica.last_position())
}

const fn to_log_position(position: Position) -> LogPosition {
    (position.term.0, position.index.0)
}

/// Whether the peer may have applied an entry that adds or removes the tie-breaker, and this node has not. The two
/// would then follow different rules, and could both continue.
fn may_be_changing(cx: &Context) -> bool {
    let is_change = |data: &Vec<u8>| {
        Proposal::decode(data).is_ok_and(|it| matches!(it.entry, Entry::QuorumDevice(..)))
    };
    cx.replica.unapplied_data().is_none_or(|entries| entries.iter().any(is_change))
}
