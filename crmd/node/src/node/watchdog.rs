//! This node's watchdog: when it is fed; and as the DC, when that of another has had its time. Why that is a proof
//! stands in [`crate::protocol::watchdog`].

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

/// What this life of the daemon knows of watchdogs beside the log.
pub(super) struct Guard {
    /// The timeout in seconds with which this life has fed its own last; none while it has not armed it.
    fed_with: Option<u32>,
    /// When that was, or when this life began.
    fed_at: Moment,
    /// What the device has said last.
    shows: Option<Result<u32, Text>>,
    /// It was fed without a lease, since nothing runs here: nothing may begin before there is one again.
    rests: bool,
    /// What it has ordered itself meanwhile, as the DC; others repeat their orders.
    pub(super) held: Vec<Order>,
    /// How long the cluster waits for watchdogs, as looked up last.
    wait: Option<Duration>,
    /// When the log here first showed that a node gets no lease since that view.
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
    /// Whether the host should have been reset by now. The loop is to show no progress then: the others take no
    /// wait for a proof from somebody who is heard and stands still.
    pub fn is_overdue(&self, now: Moment) -> bool {
        self.own_watchdog().is_some_and(|armed| {
            let timeout = Duration::from_secs(armed.timeout_s.into());
            now.since(self.watchdog.fed_at) > timeout + BITES_WITHIN
                && self.execution.may_run_a_service()
        })
    }

    /// Whether nothing may begin here before there is a lease: others count on the watchdog, and it was fed without
    /// one, or may have been stopped by an earlier life.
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

    /// Whether there is a quorum when all have left who want to. The last node has nobody to tell that it stops its
    /// watchdog, so that is done before.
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

    /// A leader has proven that this node was a member after it asked.
    pub(super) fn leased(&mut self, now: Now, lease: Lease) {
        // A log that is being read again does not show yet what was said of the watchdog.
        let is_current = self.state.is_member(self.config.me, self.config.life);
        let is_gone = self.shutdown.is_done();
        if lease.boot != self.config.life.boot || !is_current || is_gone {
            return;
        }
        // Never longer than the log says, or is about to say.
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

    /// A host that has stopped everything need not be reset: all hosts would be, whenever a switch restarts.
    fn feed_if_empty(&mut self, now: Now) {
        let armed = self.own_watchdog();
        let Some(timeout_s) = self.watchdog.fed_with.or(armed.map(|armed| armed.timeout_s)) else {
            return;
        };
        // Not by the time that was asked for: the device may have a shorter one, and say so late or to another life.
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

    /// The device has been fed, or could not be.
    pub(super) fn watchdog_shows(&mut self, shown: Result<u32, Text>) {
        self.watchdog.shows = Some(shown);
        self.retries.hurry(Retry::FeedWatchdog);
    }

    /// Tells the log what can be counted on, where it holds something else. A life that has not had the device in
    /// its hands says nothing: it could not stop it afterwards.
    fn say_what_holds(&mut self, now: Now) {
        let (node, boot) = (self.config.me, self.config.life.boot);
        let Some(shows) = &self.watchdog.shows else { return };
        let word = match (self.wanted_timeout(), shows) {
            (None, _) => Word::Off,
            // Devices round; and a longer time is in the log before the device has it.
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

    /// Whether nobody counts on this node's watchdog, nor has.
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

    /// Whether a node that leaves may go now. Its goodbye may be lost, and it may leave behind what is not managed:
    /// unless it is empty, the log has to know first that the watchdog is stopped.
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
            // An earlier life has armed it, and only who has it open can stop it.
            if let Some(armed) = self.own_watchdog().filter(|_| self.watchdog.fed_with.is_none()) {
                self.feed(now, armed.timeout_s, now.moment + lease_holds(armed.timeout_s));
            }
            self.stop_watchdog();
        }
        may_go
    }

    /// Every node counts the seconds, so that a new DC need not begin again.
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
            // Who has just come back is still wanted fenced until the next plan is there.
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

    /// The verdict on a lost node whose watchdog has had its time. One that is heard may have stopped everything;
    /// unless its loop stands still: then it has stopped nothing, and was not reset either.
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

    /// Whether its watchdog is all that there is to fence this node.
    pub(super) fn has_watchdog_alone(&self, now: Now, target: &NodeName) -> bool {
        let devices = || configured::devices(&self.state, now.wall, &self.zone);
        self.state.watchdog_of(target).is_some() && !devices().iter().any(|one| one.fences(target))
    }

    /// How far a fencing is that has come to the watchdog.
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
