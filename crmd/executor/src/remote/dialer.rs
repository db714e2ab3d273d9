//! Which gateway a remote node connects to, and when.

use std::time::Duration;

use rota_ids::{Moment, NodeId};

use super::message::{Gateway, GatewayDirectory, IDLE_TIMEOUT};

/// The delay before reconnecting once all gateway members have failed.
const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// The delay before reconnecting after a gateway member has refused the node.
const REFUSED_PAUSE: Duration = Duration::from_secs(1);

/// The largest connect timeout, as a multiple of [`IDLE_TIMEOUT`]. The timeout grows with each failed pass over the
/// gateways, because thousands of nodes may be connecting at once.
const TIMEOUT_FACTOR_MAX: u32 = 4;

pub(super) enum DialDecision {
    Now(Gateway),
    Later,
}

#[derive(Clone, Copy)]
enum DialerState {
    Idle { until: Moment },
    Open { gateway: NodeId, deadline: Moment },
}

pub(super) struct Dialer {
    gateways: Vec<Gateway>,
    state: DialerState,
    /// The index of the gateway to try next.
    next_index: usize,
    /// The number of failed connection attempts since the last session.
    failures: u32,
    was_refused: bool,
    /// The gateway ranking that last made the node leave a working gateway. The node switches only once per ranking,
    /// because the preferred gateway may be unreachable.
    last_switch_ranking: Vec<NodeId>,
}

impl Dialer {
    pub fn new(gateways: Vec<Gateway>) -> Self {
        let state = DialerState::Idle { until: Moment::default() };
        Self {
            gateways,
            state,
            next_index: 0,
            failures: 0,
            was_refused: false,
            last_switch_ranking: Vec::new(),
        }
    }

    pub const fn gateway(&self) -> Option<NodeId> {
        if let DialerState::Open { gateway, .. } = self.state { Some(gateway) } else { None }
    }

    pub const fn was_refused(&self) -> bool {
        self.was_refused
    }

    pub const fn deadline(&self) -> Moment {
        match self.state {
            DialerState::Idle { until: at } | DialerState::Open { deadline: at, .. } => at,
        }
    }

    pub fn has_timed_out(&self, now: Moment) -> bool {
        self.gateway().is_some() && now >= self.deadline()
    }

    pub fn poll_dial(&mut self, now: Moment) -> DialDecision {
        if self.gateway().is_some() || now < self.deadline() {
            return DialDecision::Later;
        }
        let Some(gateway) =
            self.gateways.get(self.next_index % self.gateways.len().max(1)).cloned()
        else {
            self.state = DialerState::Idle { until: now + REFUSED_PAUSE };
            return DialDecision::Later;
        };
        let timeout =
            IDLE_TIMEOUT * (1 + self.failures / self.gateway_count()).min(TIMEOUT_FACTOR_MAX);
        self.state = DialerState::Open { gateway: gateway.node, deadline: now + timeout };
        DialDecision::Now(gateway)
    }

    pub fn extend_deadline(&mut self, now: Moment) {
        if let DialerState::Open { deadline, .. } = &mut self.state {
            *deadline = now + IDLE_TIMEOUT;
        }
    }

    pub const fn on_accepted(&mut self) -> Option<NodeId> {
        (self.failures, self.was_refused) = (0, false);
        self.gateway()
    }

    pub fn on_failed(&mut self, now: Moment) {
        self.failures = self.failures.saturating_add(1);
        let is_pass_over = self.failures.is_multiple_of(self.gateway_count());
        self.select_next_gateway(if is_pass_over { now + RETRY_PAUSE } else { now });
    }

    pub fn on_refused(&mut self, now: Moment) {
        self.was_refused = true;
        self.select_next_gateway(now + REFUSED_PAUSE);
    }

    /// Replaces the gateway list. Returns whether the node leaves its current gateway for a preferred one.
    pub fn update_gateways(&mut self, directory: &GatewayDirectory, now: Moment) -> bool {
        self.gateways.clone_from(&directory.gateways);
        let ranking: Vec<NodeId> = self.gateways.iter().map(|gateway| gateway.node).collect();
        let should_switch = directory.should_move && ranking != self.last_switch_ranking;
        if should_switch {
            (self.next_index, self.state) = (0, DialerState::Idle { until: now });
        }
        self.last_switch_ranking = if directory.should_move { ranking } else { Vec::new() };
        should_switch
    }

    fn select_next_gateway(&mut self, retry_at: Moment) {
        let failed = self.gateways.iter().position(|it| Some(it.node) == self.gateway());
        // After losing a session, try the best-ranked other gateway first; after that, go down the list.
        self.next_index = match failed {
            Some(at) if at == 0 || self.failures > 1 || self.was_refused => at + 1,
            _ => 0,
        };
        self.state = DialerState::Idle { until: retry_at };
    }

    fn gateway_count(&self) -> u32 {
        u32::try_from(self.gateways.len()).unwrap_or(u32::MAX).max(1)
    }
}
