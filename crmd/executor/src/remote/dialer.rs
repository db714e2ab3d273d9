//! Which gateway a remote node connects to, and when.

use std::time::Duration;

use rota_ids::{Moment, NodeId};

use super::message::{Directory, Gateway, SILENCE};

/// The pause after every gateway has failed.
const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// The pause after a refusal.
const REFUSED_PAUSE: Duration = Duration::from_secs(1);

/// A connection attempt gets [`SILENCE`] once for each failed pass over the gateways, up to this
/// factor: thousands of nodes may be connecting at once.
const PATIENCE_MAX: u32 = 4;

pub(super) enum Dial {
    Now(Gateway),
    Later,
}

#[derive(Clone, Copy)]
enum State {
    Idle { until: Moment },
    Open { gateway: NodeId, deadline: Moment },
}

pub(super) struct Dialer {
    gateways: Vec<Gateway>,
    state: State,
    /// The index of the gateway to try next.
    next: usize,
    /// Failed attempts since the last session.
    failures: u32,
    was_refused: bool,
    /// The order of gateways for which the node has left a working one. It does so only once, because
    /// it may be unable to reach the better one.
    moved_for: Vec<NodeId>,
}

impl Dialer {
    pub fn new(gateways: Vec<Gateway>) -> Self {
        let state = State::Idle { until: Moment::default() };
        Self { gateways, state, next: 0, failures: 0, was_refused: false, moved_for: Vec::new() }
    }

    pub const fn gateway(&self) -> Option<NodeId> {
        if let State::Open { gateway, .. } = self.state { Some(gateway) } else { None }
    }

    pub const fn was_refused(&self) -> bool {
        self.was_refused
    }

    pub const fn deadline(&self) -> Moment {
        match self.state {
            State::Idle { until: at } | State::Open { deadline: at, .. } => at,
        }
    }

    pub fn is_silent(&self, now: Moment) -> bool {
        self.gateway().is_some() && now >= self.deadline()
    }

    pub fn next(&mut self, now: Moment) -> Dial {
        if self.gateway().is_some() || now < self.deadline() {
            return Dial::Later;
        }
        let Some(gateway) = self.gateways.get(self.next % self.gateways.len().max(1)).cloned()
        else {
            self.state = State::Idle { until: now + REFUSED_PAUSE };
            return Dial::Later;
        };
        let patience = SILENCE * (1 + self.failures / self.count()).min(PATIENCE_MAX);
        self.state = State::Open { gateway: gateway.node, deadline: now + patience };
        Dial::Now(gateway)
    }

    pub fn heard(&mut self, now: Moment) {
        if let State::Open { deadline, .. } = &mut self.state {
            *deadline = now + SILENCE;
        }
    }

    pub const fn accepted(&mut self) -> Option<NodeId> {
        (self.failures, self.was_refused) = (0, false);
        self.gateway()
    }

    pub fn failed(&mut self, now: Moment) {
        self.failures = self.failures.saturating_add(1);
        let is_pass_over = self.failures.is_multiple_of(self.count());
        self.try_another(if is_pass_over { now + RETRY_PAUSE } else { now });
    }

    pub fn refused(&mut self, now: Moment) {
        self.was_refused = true;
        self.try_another(now + REFUSED_PAUSE);
    }

    /// Takes a new list. Returns whether the node leaves its gateway for a better one.
    pub fn follow(&mut self, directory: &Directory, now: Moment) -> bool {
        self.gateways.clone_from(&directory.gateways);
        let order: Vec<NodeId> = self.gateways.iter().map(|gateway| gateway.node).collect();
        let moves = directory.should_move && order != self.moved_for;
        if moves {
            (self.next, self.state) = (0, State::Idle { until: now });
        }
        self.moved_for = if directory.should_move { order } else { Vec::new() };
        moves
    }

    fn try_another(&mut self, until: Moment) {
        let failed = self.gateways.iter().position(|it| Some(it.node) == self.gateway());
        // After a session, the best of the others comes first.
        self.next = match failed {
            Some(at) if at == 0 || self.failures > 1 || self.was_refused => at + 1,
            _ => 0,
        };
        self.state = State::Idle { until };
    }

    fn count(&self) -> u32 {
        u32::try_from(self.gateways.len()).unwrap_or(u32::MAX).max(1)
    }
}
