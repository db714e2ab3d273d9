//! Feeds the local watchdog and, on the DC, waits out those of other nodes. [`crate::protocol::watchdog`] explains why
//! that is safe.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_fencing::{Phase, Proof, Verdict};
use rota_ids::{Moment, NodeId, NodeName, Text, ViewId};
use rota_replica::LogStore;
use rota_status::FencingNow;

use crate::cib;
use crate::consensus::proposals::Purpose;
use crate::event::{Effect, Now};
use crate::fencing::configured;
use crate::limits::{BITES_WITHIN, HAND_OVER_PATIENCE};
use crate::protocol::entry::Entry;
use crate::protocol::level::WATCHDOGS;
use crate::protocol::message::Message;
use crate::protocol::watchdog::{self, Armed, Lease, VOTERS_MIN, Word, lease_holds};
use crate::retries::Retry;
use rota_executor::order::Order;

use super::Node;

/// This incarnation's local watchdog state.
pub(super) struct Guard {
    /// The timeout in seconds of the last feed; none until this incarnation arms the watchdog.
    fed_with: Option<u32>,
    /// The time of the last feed, or the start of this incarnation.
    fed_at: Moment,
    /// The device's last result.
    shows: Option<Result<u32, Text>>,
    /// It was fed without a lease because nothing runs here. Nothing may start before the next lease.
    rests: bool,
    /// The DC's requests to itself that wait for a lease. Requests from other nodes are resent.
    pub(super) held: Vec<Order>,
    /// The cluster's watchdog fencing timeout, as last read.
    wait: Option<Duration>,
    /// For each node without leases: the membership that ended them, and when this node applied it.
    starving: BTreeMap<NodeId, (ViewId, Moment)>,
}

impl Guard {
    pub(super) fn new(now: Moment) -> Self {
        let (held, starving) = (Vec::new(), BTreeMap::new());
        Self { fed_with: None, fed_at: now, shows: None, rests: false, held, wait: None, starving }
    }

    fn wait_for(&self, armed: Armed) -> Duration {
        watchdog::needs(armed.timeout_s).max(self.wait.unwrap_or_default())
    }
}

impl<S: LogStore> Node<S> {
    /// Whether the watchdog should have reset this host by now. The loop must then report no progress: peers do not
    /// consider a stalled node fenced while its heartbeats arrive.
    pub fn is_overdue(&self, now: Moment) -> bool {
        self.own_watchdog().is_some_and(|armed| {
            let timeout = Duration::from_secs(armed.timeout_s.into());
            now.since(self.watchdog.fed_at) > timeout + BITES_WITHIN
                && self.execution.may_run_a_service()
        })
    }

    /// Whether starts must wait for a lease. Peers rely on the watchdog, but it was fed without a lease, or an earlier
    /// incarnation may have disarmed it.
    pub(super) fn waits_for_lease(&self) -> bool {
        self.watchdog.rests
            || self.own_watchdog().is_some() && !matches!(self.watchdog.shows, Some(Ok(_)))
    }

    /// Whether the watchdog of this fenced node is going to reset it. Until then its resources would run twice.
    pub(super) fn awaits_watchdog_reset(&self) -> bool {
        self.watchdog.fed_with.is_some()
            && matches!(self.watchdog.shows, Some(Ok(_)))
            && self.execution.may_run_a_service()
    }

    fn own_watchdog(&self) -> Option<Armed> {
        self.state.watchdogs.of(self.config.me, self.config.life.boot)
    }

    fn has_no_watchdog(&self) -> bool {
        self.own_watchdog().is_none() && self.watchdog.fed_with.is_none()
    }

    /// The timeout in seconds that this node's watchdog should have; none if it should not be armed.
    fn wanted_timeout(&self) -> Option<u32> {
        let wait = self.watchdog.wait?;
        let is_of_use = !self.shutdown.is_departing()
            && self.state.level() >= WATCHDOGS
            && self.replica.members().voters.len() >= VOTERS_MIN
            && !self.state.is_witness(self.config.me)
            && !cib::is_in_maintenance(&self.state.cib, &self.config.name)
            && self.quorum_stays();
        is_of_use.then(|| watchdog::timeout_for(wait))
    }

    /// Whether quorum remains after all pending shutdowns. Otherwise the watchdog is disarmed now, while that can still
    /// be committed.
    fn quorum_stays(&self) -> bool {
        let members = &self.state.view.members;
        let stays =
            |node| members.contains_key(&node) && !cib::is_asked_to_leave(&self.state.cib, node);
        self.replica.members().is_quorum(stays)
    }

    pub(super) fn keep_watchdog(&mut self, now: Now) {
        if !self.retries.take_turn(Retry::FeedWatchdog, now.moment) {
            return;
        }
        self.watchdog.wait = watchdog::wait(&self.state.cib, now.wall, &self.zone);
        self.watch_who_starves(now);
        self.say_what_holds(now);
        self.take_held_orders(now);
        if self.wanted_timeout().is_none() && (self.has_no_watchdog() || self.is_released()) {
            return self.stop_watchdog();
        }
        self.feed_if_empty(now);
        let lease = Lease { boot: self.config.life.boot, asked: now.moment.elapsed() };
        match self.replica.leader() {
            Some(leader) if leader == self.config.me => self.asked_for_lease(leader, lease),
            Some(to) => self.todo.push(Effect::Peer { to, message: Message::AskLease(lease) }),
            None => {}
        }
    }

    /// Takes a lease: the leader has confirmed that this node was a member after its request.
    pub(super) fn leased(&mut self, now: Now, lease: Lease) {
        // During a log replay, the watchdog's recorded state is not known yet.
        let is_current = self.state.is_member(self.config.me, self.config.life);
        let is_gone = self.shutdown.is_done();
        if lease.boot != self.config.life.boot || !is_current || is_gone {
            return;
        }
        // Never exceed the committed or proposed timeout.
        let said = self.own_watchdog().map(|armed| armed.timeout_s);
        let saying = self.watchdog.fed_with.filter(|_| self.proposals.waits_for(Purpose::Watchdog));
        let timeouts = [self.wanted_timeout(), said, saying];
        let Some(timeout_s) = timeouts.into_iter().flatten().min() else { return };
        let until = Moment::since_origin(lease.asked.saturating_add(lease_holds(timeout_s)));
        if now.moment <= until {
            self.watchdog.rests = false;
            self.feed(now, timeout_s, until);
            self.take_held_orders(now);
        }
    }

    fn take_held_orders(&mut self, now: Now) {
        let term = self.controller.as_ref().map(|controller| controller.term());
        for order in std::mem::take(&mut self.watchdog.held) {
            if Some(order.token.term) == term {
                self.order(now, self.config.me, order);
            }
        }
    }

    fn feed(&mut self, now: Now, timeout_s: u32, until: Moment) {
        self.watchdog.fed_with = Some(timeout_s);
        self.watchdog.fed_at = now.moment;
        self.todo.push(Effect::FeedWatchdog { timeout_s, until });
    }

    /// Feeds the watchdog without a lease if nothing runs here. Otherwise a switch restart would reset all hosts.
    fn feed_if_empty(&mut self, now: Now) {
        let armed = self.own_watchdog();
        let Some(timeout_s) = self.watchdog.fed_with.or(armed.map(|armed| armed.timeout_s)) else {
            return;
        };
        // The device's timeout may be shorter than requested, and reported late or to another incarnation.
        let has = self.watchdog.shows.clone().and_then(Result::ok).unwrap_or(timeout_s);
        let shortest = watchdog::timeout_for(watchdog::WAIT_MIN).min(timeout_s).min(has);
        let is_hungry = now.moment.since(self.watchdog.fed_at) > 2 * lease_holds(shortest);
        self.watchdog.rests = self.watchdog.rests || is_hungry && self.is_empty();
        let is_to_end =
            armed.is_some_and(|armed| armed.is_doomed) || self.execution.is_fenced(&self.state);
        if self.watchdog.rests && !is_to_end && !self.execution.may_run_a_service() {
            self.feed(now, timeout_s, now.moment + lease_holds(timeout_s));
        }
    }

    /// Whether nothing can be running here.
    fn is_empty(&self) -> bool {
        !self.execution.may_run_a_service()
            && !self.is_in_doubt()
            && (self.state.is_witness(self.config.me)
                || !watchdog::may_run_unseen(&self.state.cib, &self.config.name))
            && self.state.unprobed_on(self.config.me).next().is_none()
    }

    /// Takes the result of feeding the device.
    pub(super) fn watchdog_shows(&mut self, shown: Result<u32, Text>) {
        self.watchdog.shows = Some(shown);
        self.retries.hurry(Retry::FeedWatchdog);
    }

    /// Proposes the watchdog's state if the log differs. An incarnation that has not opened the device proposes
    /// nothing, because it could not disarm it.
    fn say_what_holds(&mut self, now: Now) {
        let (node, boot) = (self.config.me, self.config.life.boot);
        let Some(shows) = &self.watchdog.shows else { return };
        let word = match (self.wanted_timeout(), shows) {
            (None, _) => Word::Off,
            // Devices round the timeout, and a longer one must be committed before the device uses it.
            (Some(wanted), Ok(has)) => Word::Armed(wanted.max(*has)),
            (Some(_), Err(why)) => Word::Unusable(why.clone()),
        };
        let unusable = self.state.watchdogs.unusable.get(&node).cloned().map(Word::Unusable);
        let said = self.own_watchdog().map(|armed| Word::Armed(armed.timeout_s)).or(unusable);
        if word != said.unwrap_or(Word::Off)
            && self.state.may_feed(node, boot)
            && !self.proposals.waits_for(Purpose::Watchdog)
        {
            self.proposals.submit(now, Entry::Watchdog { node, boot, word }, Purpose::Watchdog);
        }
    }

    /// Whether no node relies, or has relied, on this node's watchdog.
    fn is_released(&self) -> bool {
        self.own_watchdog().is_none()
            && !self.proposals.waits_for(Purpose::Watchdog)
            && !self.execution.is_fenced(&self.state)
    }

    fn stop_watchdog(&mut self) {
        self.watchdog.shows = None;
        self.watchdog.rests = false;
        if self.watchdog.fed_with.take().is_some() {
            self.todo.push(Effect::StopWatchdog);
        }
    }

    /// Whether a departing node may exit. Its shutdown notice may be lost and it may leave unmanaged resources running,
    /// so unless it runs nothing, the disarming must be committed first.
    pub(super) fn lets_go_of_watchdog(&mut self, now: Now) -> bool {
        if self.state.watchdogs.armed.is_empty() && self.watchdog.fed_with.is_none() {
            return true;
        }
        self.say_what_holds(now);
        let waited = self.shutdown.handing_over_since().map(|since| now.moment.since(since));
        let is_needed =
            self.is_quorate() && waited.is_some_and(|waited| waited < HAND_OVER_PATIENCE);
        if is_needed && !self.quorum_stays() && !self.state.watchdogs.armed.is_empty() {
            return false;
        }
        let may_go = self.has_no_watchdog()
            || self.is_released()
            || self.minority.is_alone() && self.is_empty();
        if may_go {
            // An earlier incarnation armed it, and it must be opened to be disarmed.
            if let Some(armed) = self.own_watchdog().filter(|_| self.watchdog.fed_with.is_none()) {
                self.feed(now, armed.timeout_s, now.moment + lease_holds(armed.timeout_s));
            }
            self.stop_watchdog();
        }
        may_go
    }

    /// Tracks the watchdog timeouts on every node, so that a new DC need not restart them.
    fn watch_who_starves(&mut self, now: Now) {
        let before = std::mem::take(&mut self.watchdog.starving);
        for (node, armed) in &self.state.watchdogs.armed {
            let Some(view) = armed.starves_since else { continue };
            let known = before.get(node).copied().filter(|(since, _)| *since == view);
            self.watchdog.starving.insert(*node, known.unwrap_or((view, now.moment)));
        }
        if self.controller.is_none() || self.proposals.waits_for(Purpose::Starving) {
            return;
        }
        let entries = self.fencing.fencer.jobs().filter_map(|job| {
            let node = self.state.node_named(job.target)?.id;
            let armed = *self.state.watchdogs.armed.get(&node)?;
            let is_meant = job.requests.iter().any(|request| {
                request.wish.needs_off()
                    && request.incarnation.is_some_and(|l| l.boot == armed.boot)
            });
            // A node that has just returned remains a fencing target until the next transition.
            let is_last_means = matches!(job.phase, Phase::Exhausted { .. })
                && (self.state.fence_request(job.target).is_some()
                    || self.controller.as_ref().is_some_and(|led| led.has_fresh_plan()));
            match armed.starves_since {
                _ if !is_meant => None,
                Some(_) => self.waited_out(now, job.target, node, armed).map(Entry::Verdict),
                None => is_last_means.then_some(Entry::Watchdog {
                    node,
                    boot: armed.boot,
                    word: Word::Doomed,
                }),
            }
        });
        for entry in entries.collect::<Vec<_>>() {
            self.proposals.submit(now, entry, Purpose::Starving);
        }
    }

    /// The verdict on a lost node whose watchdog timeout has passed. If its heartbeats arrive, it may have stopped
    /// everything, unless its loop is stalled: then it has neither stopped anything nor been reset.
    fn waited_out(&self, now: Now, name: &NodeName, node: NodeId, armed: Armed) -> Option<Verdict> {
        let life = self.state.node_state(node).lost()?;
        let (since, from) = *self.watchdog.starving.get(&node)?;
        let waited = now.moment.since(from);
        let heard = self.neighbours.audible_life_of(node);
        let stands_still = heard.is_some() && !self.neighbours.hears(node);
        let is_other_machine = heard.is_some_and(|heard| self.state.is_copy(node, heard));
        let proof =
            Proof::Watchdog { since, timeout_s: armed.timeout_s, waited_s: waited.as_secs() };
        (waited >= self.watchdog.wait_for(armed) && !stands_still && !is_other_machine)
            .then(|| Verdict::new(name.clone(), Some(life), proof))
    }

    /// Whether only its watchdog can fence this node.
    pub(super) fn has_watchdog_alone(&self, now: Now, target: &NodeName) -> bool {
        let devices = || configured::devices(&self.state, now.wall, &self.zone);
        self.state.watchdog_of(target).is_some() && !devices().iter().any(|one| one.fences(target))
    }

    /// The progress of a watchdog fencing.
    pub(super) fn starving(&self, target: &NodeName, phase: &Phase) -> Option<FencingNow> {
        let armed = self.state.watchdog_of(target)?;
        let node = self.state.node_named(target)?.id;
        let wait = self.watchdog.wait_for(armed).as_secs();
        let stuck = self.neighbours.audible_life_of(node).is_some() && !self.neighbours.hears(node);
        let words = match stuck {
            true => format!(
                "the node still sends heartbeats but hangs: its watchdog has not reset it, so \
                 waiting {wait} s cannot confirm its fencing"
            ),
            false => format!("waiting {wait} s for its watchdog to reset the node"),
        };
        matches!(phase, Phase::Exhausted { .. }).then(|| FencingNow {
            target: target.clone(),
            phase: words.into(),
            stuck,
        })
    }
}
