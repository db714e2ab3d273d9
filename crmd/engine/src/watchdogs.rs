//! Feeds the local watchdog. [`crate::protocol::watchdog`] explains why that makes fencing by timeout safe.

mod expiry;

use std::time::Duration;

use rota_types::{Moment, Text};

use crate::cib;
use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::event::Output;
use crate::execution::Execution;
use crate::limits::WATCHDOG_RESET_GRACE;
use crate::protocol::entry::Entry;
use crate::protocol::level::RELEASE_0_5;
use crate::protocol::watchdog::{
    self, ArmedDevice, ArmedWatchdogRecord, Lease, WatchdogReport, lease_duration,
};
use crate::retries::Retry;
use crate::shutdown::Shutdown;

pub(crate) use expiry::WatchdogExpiry;

/// This incarnation's local watchdog state.
pub(crate) struct Watchdog {
    /// The timeout of the last feed; none until this incarnation arms the watchdog.
    fed_timeout_s: Option<u32>,
    /// The time of the last feed, or the start of this incarnation.
    fed_at: Moment,
    /// The device's last result: how it is armed, or why it is unusable.
    device_state: Option<Result<ArmedDevice, Text>>,
    /// Whether the watchdog is fed without a lease because no resource runs here. Starts then wait for a lease.
    is_fed_without_lease: bool,
    /// `stonith-watchdog-timeout`, as last read.
    fencing_timeout: Option<Duration>,
}

impl Watchdog {
    pub const fn new(now: Moment) -> Self {
        Self {
            fed_timeout_s: None,
            fed_at: now,
            device_state: None,
            is_fed_without_lease: false,
            fencing_timeout: None,
        }
    }

    /// Whether the watchdog should have reset this host by now.
    pub fn is_overdue(&self, now: Moment, cx: &Context, execution: &Execution) -> bool {
        logged_watchdog(cx).is_some_and(|armed| {
            now.since(self.fed_at)
                > Duration::from_secs(armed.timeout_s.into()) + WATCHDOG_RESET_GRACE
                && execution.may_run_a_service()
        })
    }

    /// Whether starts must wait for a watchdog lease. They must if the watchdog was fed without a lease, or if peers
    /// rely on it and an earlier incarnation may have disarmed it.
    pub fn waits_for_lease(&self, cx: &Context) -> bool {
        self.is_fed_without_lease
            || logged_watchdog(cx).is_some() && self.device_timeout_s().is_none()
    }

    /// Whether the watchdog of this fenced node is going to reset it. Until then its resources would run twice.
    pub fn will_reset_host(&self, execution: &Execution) -> bool {
        self.fed_timeout_s.is_some()
            && self.device_timeout_s().is_some()
            && execution.may_run_a_service()
    }

    /// The device's actual timeout, which may be shorter than the one requested.
    pub fn armed_timeout(&self) -> Option<Duration> {
        self.device_timeout_s().map(|seconds| Duration::from_secs(seconds.into()))
    }

    /// Records the result of feeding the watchdog device.
    pub fn device_replied(&mut self, result: Result<ArmedDevice, Text>, cx: &mut Context) {
        self.device_state = Some(result);
        cx.retries.make_due(Retry::FeedWatchdog);
    }

    pub fn set_fencing_timeout(
        &mut self,
        timeout: Option<Duration>,
        cx: &mut Context,
        shutdown: &Shutdown,
    ) {
        self.fencing_timeout = timeout;
        self.propose_state(cx, shutdown);
    }

    /// Disarms a watchdog that is not needed. Otherwise returns the lease to request from the leader.
    pub fn renew(
        &mut self,
        cx: &mut Context,
        execution: &Execution,
        shutdown: &Shutdown,
    ) -> Option<Lease> {
        if self.wanted_timeout_s(cx, shutdown).is_none() && self.is_unneeded(cx) {
            self.disarm(cx);
            return None;
        }
        self.feed_if_node_is_empty(cx, execution);
        Some(Lease { boot: cx.config.incarnation.boot, asked: cx.now.moment.elapsed() })
    }

    /// Feeds the watchdog under a lease, by which the leader confirms that this node was still a member after it asked.
    pub fn accept_lease(&mut self, lease: Lease, cx: &mut Context, shutdown: &Shutdown) {
        // During a log replay, the watchdog's recorded state is not known yet.
        if lease.boot != cx.config.incarnation.boot || !cx.is_member() || shutdown.is_done() {
            return;
        }
        // Never exceed the committed or proposed timeout.
        let committed = logged_watchdog(cx).map(|armed| armed.timeout_s);
        let proposed =
            self.fed_timeout_s.filter(|_| cx.proposals.has_pending(ProposalPurpose::Watchdog));
        let timeouts = [self.wanted_timeout_s(cx, shutdown), committed, proposed];
        let Some(timeout_s) = timeouts.into_iter().flatten().min() else { return };
        let until = Moment::since_origin(lease.asked.saturating_add(lease_duration(timeout_s)));
        if cx.now.moment <= until {
            self.is_fed_without_lease = false;
            self.feed(timeout_s, until, cx);
        }
    }

    /// Disarms the watchdog of a node that is shutting down, and returns whether the node may exit. The disarming must
    /// be committed first, unless the node has no quorum and runs nothing: its shutdown notice may be lost, and it may
    /// leave unmanaged resources running.
    pub fn disarm_for_exit(
        &mut self,
        is_alone: bool,
        cx: &mut Context,
        execution: &Execution,
        shutdown: &Shutdown,
    ) -> bool {
        let is_any_armed = !cx.state.watchdogs.armed.is_empty();
        if !is_any_armed && self.fed_timeout_s.is_none() {
            return true;
        }
        self.propose_state(cx, shutdown);
        // Stay for now: the other nodes need this node's vote to disarm their watchdogs.
        if is_any_armed
            && cx.is_quorate()
            && shutdown.has_handover_time(cx.now.moment)
            && !quorum_survives_shutdowns(cx)
        {
            return false;
        }
        let may_exit = self.is_unneeded(cx) || is_alone && is_node_empty(cx, execution);
        if may_exit {
            // If an earlier incarnation armed the watchdog, feed it once: it must be open to be disarmed.
            if let Some(armed) = logged_watchdog(cx).filter(|_| self.fed_timeout_s.is_none()) {
                self.feed(armed.timeout_s, cx.now.moment + lease_duration(armed.timeout_s), cx);
            }
            self.disarm(cx);
        }
        may_exit
    }

    fn device_timeout_s(&self) -> Option<u32> {
        Some(self.device_state.as_ref()?.as_ref().ok()?.timeout_s)
    }

    /// The timeout in seconds to arm the watchdog with, or `None` if it should not be armed.
    fn wanted_timeout_s(&self, cx: &Context, shutdown: &Shutdown) -> Option<u32> {
        let timeout = self.fencing_timeout?;
        let is_useful = !shutdown.is_departing()
            && cx.state.supports_watchdogs(cx.replica.members().voters.len())
            && !cx.state.is_witness(cx.config.me)
            && !cib::is_in_maintenance(&cx.state.cib, &cx.config.name)
            && quorum_survives_shutdowns(cx);
        is_useful
            .then(|| watchdog::timeout_for_wait(timeout).max(cx.timers().watchdog_timeout_min_s()))
    }

    /// Whether no node relies, or has relied, on this node's watchdog.
    fn is_unneeded(&self, cx: &Context) -> bool {
        logged_watchdog(cx).is_none()
            && (self.fed_timeout_s.is_none()
                || !cx.proposals.has_pending(ProposalPurpose::Watchdog) && !cx.is_fenced())
    }

    fn feed(&mut self, timeout_s: u32, until: Moment, cx: &mut Context) {
        debug_assert!(cx.now.moment <= until, "the lease has expired");
        (self.fed_timeout_s, self.fed_at) = (Some(timeout_s), cx.now.moment);
        cx.outputs.push(Output::FeedWatchdog { timeout_s, until });
    }

    /// Feeds the watchdog without a lease if nothing runs here. Otherwise a switch restart would reset all hosts.
    fn feed_if_node_is_empty(&mut self, cx: &mut Context, execution: &Execution) {
        let logged = logged_watchdog(cx);
        let Some(timeout_s) = self.fed_timeout_s.or(logged.map(|it| it.timeout_s)) else { return };
        // The device's timeout may be shorter than requested, and reported late or to another incarnation.
        let actual = self.device_timeout_s().unwrap_or(timeout_s);
        let shortest = watchdog::timeout_for_wait(watchdog::WAIT_MIN).min(timeout_s).min(actual);
        let is_lease_late = cx.now.moment.since(self.fed_at) > 2 * lease_duration(shortest);
        self.is_fed_without_lease =
            self.is_fed_without_lease || is_lease_late && is_node_empty(cx, execution);
        let must_expire = logged.is_some_and(|it| it.is_reset_pending) || cx.is_fenced();
        if self.is_fed_without_lease
            && !must_expire
            && !execution.may_run_a_service()
            && !fences_itself(cx)
        {
            self.feed(timeout_s, cx.now.moment + lease_duration(timeout_s), cx);
        }
    }

    /// Proposes the watchdog's state if the log differs. An incarnation that has not opened the device proposes
    /// nothing, because it could not disarm it.
    fn propose_state(&self, cx: &mut Context, shutdown: &Shutdown) {
        let (node, boot) = (cx.config.me, cx.config.incarnation.boot);
        let Some(device) = &self.device_state else { return };
        let (report, driver) = match (self.wanted_timeout_s(cx, shutdown), device) {
            (None, _) => (WatchdogReport::Off, None),
            // Devices round the timeout, and a longer one must be committed before the device uses it.
            (Some(wanted), Ok(ArmedDevice { timeout_s, driver })) => (
                WatchdogReport::Armed(wanted.max(*timeout_s)),
                (cx.state.feature_level >= RELEASE_0_5).then_some(*driver),
            ),
            (Some(_), Err(reason)) => (WatchdogReport::Unusable(reason.clone()), None),
        };
        let unusable = cx.state.watchdogs.unusable.get(&node).cloned();
        let logged = match logged_watchdog(cx) {
            Some(armed) => (WatchdogReport::Armed(armed.timeout_s), armed.driver),
            None => (unusable.map_or(WatchdogReport::Off, WatchdogReport::Unusable), None),
        };
        if (&report, driver) == (&logged.0, logged.1)
            || !cx.state.may_feed_watchdog(node, boot)
            || cx.proposals.has_pending(ProposalPurpose::Watchdog)
        {
            return;
        }
        match (report, driver) {
            (WatchdogReport::Armed(timeout_s), Some(driver)) => cx.propose_for(
                ProposalPurpose::Watchdog,
                Entry::WatchdogArmed(node, boot, ArmedDevice { timeout_s, driver }),
            ),
            (word, _) => {
                cx.propose_for(ProposalPurpose::Watchdog, Entry::Watchdog { node, boot, word })
            }
        }
    }

    fn disarm(&mut self, cx: &mut Context) {
        (self.device_state, self.is_fed_without_lease) = (None, false);
        cx.outputs.extend(self.fed_timeout_s.take().map(|_| Output::StopWatchdog));
    }
}

/// Whether `no-quorum-policy` calls for the reset of a node without quorum, even if it runs nothing.
fn fences_itself(cx: &Context) -> bool {
    watchdog::resets_without_quorum(&cx.state.cib, cx.now.wall, &cx.zone)
}

/// This boot's watchdog, if the log records it as armed.
fn logged_watchdog(cx: &Context) -> Option<ArmedWatchdogRecord> {
    cx.state.watchdogs.armed_in_boot(cx.config.me, cx.config.incarnation.boot)
}

/// Whether quorum remains after all pending shutdowns. If not, watchdogs are disarmed while that can be committed.
fn quorum_survives_shutdowns(cx: &Context) -> bool {
    cx.keep_quorum(|node| cx.is_staying_member(node))
}

/// Whether no resource can be running on this node.
fn is_node_empty(cx: &Context, execution: &Execution) -> bool {
    !execution.may_run_a_service()
        && !execution.needs_reprobe()
        && (cx.state.is_witness(cx.config.me)
            || !watchdog::may_run_untracked_resources(&cx.state.cib, &cx.config.name))
        && cx.state.unprobed_instances(cx.config.me).next().is_none()
}
