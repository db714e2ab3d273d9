//! Which gateway a remote node connects to, and when.

use std::time::Duration;

use rota_types::{Moment, NodeId};

use super::message::{Gateway, GatewayDirectory, IDLE_TIMEOUT};

/// The delay before reconnecting once all gateway members have failed.
const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// The delay before reconnecting after a gateway member has refused the node.
const REFUSED_PAUSE: Duration = Duration::from_secs(1);

/// The largest connect timeout, as a multiple of [`IDLE_TIMEOUT`]. The timeout grows with each failed pass over the
/// gateways, because thousands of nodes may be connecting at once.
const TIMEOUT_FACTOR_MAX: u32 = 4;

/// How often a node leaves a working gateway for a preferred one that closes the connection. A member does that when
/// hundreds of nodes return to it at once.
const SWITCHES_MAX: u32 = 5;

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
    /// The gateway ranking that last made the node leave a working gateway.
    last_switch_ranking: Vec<NodeId>,
    /// How often that ranking may do so again.
    switches_left: u32,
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
            switches_left: 0,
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
        if self.has_timed_out(now) {
            // Each attempt on an unreachable member leaves the node without a gateway for the whole timeout.
            self.switches_left = 0;
        }
        self.failures = self.failures.saturating_add(1);
        let is_pass_over = self.failures.is_multiple_of(self.gateway_count());
        self.select_next_gateway(if is_pass_over { now + RETRY_PAUSE } else { now });
    }

    pub fn on_refused(&mut self, now: Moment) {
        (self.was_refused, self.switches_left) = (true, 0);
        self.select_next_gateway(now + REFUSED_PAUSE);
    }

    /// Replaces the gateway list. Returns whether the node leaves its current gateway for a preferred one.
    pub fn update_gateways(&mut self, directory: &GatewayDirectory, now: Moment) -> bool {
        self.gateways.clone_from(&directory.gateways);
        let ranking: Vec<NodeId> = self.gateways.iter().map(|gateway| gateway.node).collect();
        if ranking != self.last_switch_ranking {
            self.switches_left = SWITCHES_MAX;
        }
        let should_switch = directory.should_move && self.switches_left > 0;
        if should_switch {
            self.switches_left -= 1;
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

#[cfg(test)]
mod tests {
    use super::*;

    /// How often a node on gateway 2 tries to move to gateway 1, where each attempt fails after `delay`.
    fn switches_if_attempts_fail_after(delay: Duration) -> u32 {
        let gateway = |id| Gateway { node: NodeId(id), addresses: Vec::new() };
        let gateways = vec![gateway(1), gateway(2)];
        let directory = GatewayDirectory { gateways, should_move: true, check_port: 0 };
        let (mut dialer, mut now, mut switches) = (Dialer::new(Vec::new()), Moment::default(), 0);
        while dialer.update_gateways(&directory, now) && switches < 100 {
            switches += 1;
            dialer.poll_dial(now);
            assert_eq!(dialer.gateway(), Some(NodeId(1)));
            now = now + delay;
            dialer.on_failed(now);
            dialer.poll_dial(now);
            assert_eq!(dialer.on_accepted(), Some(NodeId(2)));
        }
        switches
    }

    #[test]
    fn a_busy_preferred_gateway_is_tried_again_but_an_unreachable_one_is_not() {
        assert_eq!(switches_if_attempts_fail_after(Duration::from_millis(100)), SWITCHES_MAX);
        assert_eq!(switches_if_attempts_fail_after(IDLE_TIMEOUT), 1);
    }
}
