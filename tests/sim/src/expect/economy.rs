//! *Economy*: no host is fenced without a cause, fencing never costs quorum, and a rebooted host is powered on again.

use std::collections::BTreeMap;

use rota_ids::Text;
use rota_transition::ResourceOp;

use crate::clock::{SECOND, Time};
use crate::host::OWN_CLUSTER;
use crate::pieces::Kind;
use crate::world::World;

/// How long a cause justifies fencing: a membership change and one round of devices. The time does not run while the
/// BMC is faulty or there is no DC.
const CAUSE_COUNTS: Time = 30 * SECOND;

/// How long a rebooted host may stay off while a majority and all BMCs work. The power-on may have to wait for a new
/// DC.
const ON_AGAIN_WITHIN: Time = 90 * SECOND;

/// How long a daemon may be down and still have to complete its pending power-ons.
const INHERITS_WITHIN: Time = 60 * SECOND;

/// How long a host's failure may go unnoticed. A BMC executes the commands sent until then.
const NOTICED_WITHIN: Time = SECOND;

/// How long a host whose messages are lost may still count as responsive.
pub(super) const FOLLOWS_WITHIN: Time = 4 * SECOND;

/// A resource failure that justifies one fencing of its host.
#[derive(Clone, Debug)]
struct Failure {
    /// The boot in which it occurred. It does not justify fencing a later one.
    boot: u64,
    is_stop: bool,
    at: Time,
    why: String,
    /// When a successful stop or start, or a cleanup, resolved it.
    over: Option<Time>,
}

/// The possible causes of fencing.
#[derive(Debug, Default)]
pub(super) struct Economy {
    /// When each host was last faulty, unreachable, or the target of a fencing request.
    trouble: BTreeMap<usize, Time>,
    /// When it last crashed, lost power or stalled.
    pub(super) fell_at: BTreeMap<usize, Time>,
    /// Since when it has been faulty or unreachable.
    ill_since: BTreeMap<usize, Time>,
    /// The failures that the configuration answers with fencing.
    failed: BTreeMap<(usize, Text), Failure>,
    /// How many hosts were fenced only for each resource's failed stop since its last cleanup.
    costly: BTreeMap<Text, usize>,
    /// Since when a fenced host has been off while a majority works.
    off_since: BTreeMap<usize, Time>,
    /// The host and daemon that last powered off each host.
    shot_by: BTreeMap<usize, (usize, u64)>,
    /// For each host: the first daemon whose pending power-ons were passed on to the current one, and when a daemon
    /// last ran.
    owes_since: BTreeMap<usize, (u64, Time)>,
    /// When each host was last fenced.
    shot_at: BTreeMap<usize, Time>,
    /// When each host's fencing was last requested.
    asked: BTreeMap<usize, Time>,
    /// When each removed host was removed.
    removed: BTreeMap<usize, Time>,
    /// When each pair of hosts could last exchange heartbeats, because links may flap.
    reached: BTreeMap<(usize, usize), Time>,
    /// When each pair could last exchange messages.
    served: BTreeMap<(usize, usize), Time>,
}

impl World {
    /// Records a fault that may cost a host its membership.
    pub(crate) fn trouble(&mut self, place: usize) {
        self.expect.economy.trouble.insert(place, self.now);
    }

    /// Records a manual fencing request, which justifies any consequence.
    pub(crate) fn asked_to_fence(&mut self, place: usize) {
        self.trouble(place);
        self.expect.economy.asked.insert(place, self.now);
    }

    /// Records that a host has crashed, lost power or stalled.
    pub(crate) fn fell(&mut self, place: usize) {
        self.trouble(place);
        self.expect.economy.fell_at.insert(place, self.now);
    }

    pub(super) fn note_cause_of_failure(&mut self, place: usize, op: &ResourceOp) {
        let piece = self.setup.pieces.as_ref().and_then(|pieces| pieces.of(&op.resource));
        let word = piece.and_then(|piece| piece.on_fail_of(&op.operation));
        let fences = match (op.operation.as_str(), word) {
            (_, Some("fence")) | ("stop", None) => true,
            (_, _) => false,
        };
        if fences {
            let failure = Failure {
                boot: self.hosts[place].boot.map_or(0, |boot| boot.0),
                is_stop: op.operation == "stop",
                at: self.now,
                why: format!("{} failed", op.key),
                over: None,
            };
            self.expect.economy.failed.insert((place, op.resource.clone()), failure);
        }
    }

    /// Resolves a failure after a successful stop or start. A stop also resets the resource's fencing count.
    pub(super) fn note_end_of_failure(&mut self, place: usize, op: &ResourceOp) {
        let now = self.now;
        if let Some(failure) = self.expect.economy.failed.get_mut(&(place, op.resource.clone())) {
            failure.over.get_or_insert(now);
        }
        if op.operation == "stop" {
            self.expect.economy.costly.remove(&op.resource);
        }
    }

    /// Records the cleanup of a resource.
    pub(crate) fn was_cleaned_up(&mut self, resource: &Text) {
        let now = self.now;
        for host in &mut self.hosts {
            host.run.services.refreshed.insert(resource.clone());
        }
        self.expect.economy.costly.remove(resource);
        for ((_, failed), failure) in &mut self.expect.economy.failed {
            if failed == resource {
                failure.over.get_or_insert(now);
            }
        }
    }

    /// Records the hosts that may be lost now, because the fault may end before the next check.
    pub fn note_outsiders(&mut self) {
        self.note_who_is_reached();
        for place in self.outsiders() {
            self.trouble(place);
        }
    }

    /// Whether a host counts towards another's quorum, even with a slow disk.
    fn counts(&self, place: usize, of: usize) -> bool {
        let host = &self.hosts[place];
        let ways = [(place, of), (of, place)];
        let reached = self.expect.economy.reached.get(&(place, of));
        let was_reached = reached.is_some_and(|at| self.now <= *at + NOTICED_WITHIN);
        let served = self.expect.economy.served.get(&(place, of));
        let was_served = served.is_some_and(|at| self.now <= *at + FOLLOWS_WITHIN);
        host.follows(self.now)
            && (was_reached || ways.iter().all(|(from, to)| self.net.reaches(*from, *to)))
            && (was_served || self.net.answers(of, place) && self.net.answers(place, of))
    }

    fn note_who_is_reached(&mut self) {
        for a in 0..self.hosts.len() {
            for b in (0..self.hosts.len()).filter(|b| *b != a) {
                if self.net.reaches(a, b) && self.net.reaches(b, a) {
                    self.expect.economy.reached.insert((a, b), self.now);
                }
                if self.net.answers(a, b) && self.net.answers(b, a) {
                    self.expect.economy.served.insert((a, b), self.now);
                }
            }
        }
    }

    pub(super) fn look_for_causes(&mut self) {
        self.note_who_is_reached();
        self.note_who_is_back();
        self.let_causes_age();
        let outsiders = self.outsiders();
        for place in 0..self.hosts.len() {
            if outsiders.contains(&place) {
                self.trouble(place);
                self.expect.economy.ill_since.entry(place).or_insert(self.now);
            } else {
                self.expect.economy.ill_since.remove(&place);
            }
            if self.hosts[place].is_working(self.now) {
                let now = self.now;
                self.expect.economy.owes_since.entry(place).and_modify(|(_, ran)| *ran = now);
            }
            if self.hosts[place].disk.provisioned {
                self.expect.economy.removed.remove(&place);
            } else {
                self.expect.economy.removed.entry(place).or_insert(self.now);
            }
        }
        // A node without a log cannot lead, and catches up only from a majority.
        let knows = |daemon: &crate::host::Daemon| !daemon.node.members().voters.is_empty();
        let works = |place: &usize| {
            let host = &self.hosts[*place];
            host.is_working(self.now) && host.daemon.as_ref().is_some_and(knows)
        };
        let voters = self.voters();
        let working = voters.iter().filter(|place| works(place)).count();
        let good = self.hosts.iter().all(|host| host.card == crate::fence::Mood::Good);
        for place in 0..self.hosts.len() {
            let waits = self.hosts[place].off_by_card
                && self.hosts[place].boot.is_none()
                && !self.may_stay_off(place);
            let owed = self.still_works_who_shot(place) || working * 2 > voters.len();
            if !waits || !owed || !good {
                self.expect.economy.off_since.remove(&place);
                continue;
            }
            let since = *self.expect.economy.off_since.entry(place).or_insert(self.now);
            if self.now > since + ON_AGAIN_WITHIN {
                self.violated(format!(
                    "n{} was switched off to be switched on again, and is not",
                    place + 1
                ));
            }
        }
    }

    /// Keeps causes from expiring while the host cannot be fenced.
    fn let_causes_age(&mut self) {
        let now = self.now;
        let decides = |(place, _): &(usize, u64)| {
            let host = &self.hosts[*place];
            host.is_working(now) && host.daemon.as_ref().is_some_and(|d| d.node.is_quorate())
        };
        let nobody_decides = !self.leaders().iter().any(decides);
        let is_unreached = self.net.no_bmc.iter().any(|no_bmc| *no_bmc);
        // A host does not fence itself, so it waits for another.
        let works = |place: &usize| self.hosts[*place].is_working(now);
        let working: Vec<usize> = (0..self.hosts.len()).filter(works).collect();
        let economy = &mut self.expect.economy;
        for (place, at) in economy.trouble.iter_mut().chain(&mut economy.asked) {
            let is_ill = self.hosts[*place].card != crate::fence::Mood::Good || is_unreached;
            let is_alone = working == [*place];
            // A manual request is retried, with growing pauses, until it succeeds or is cancelled.
            let mut daemons = self.hosts.iter().filter_map(|host| host.daemon.as_ref());
            let is_requested =
                daemons.any(|it| it.node.state().fence_request(&self.hosts[*place].name).is_some());
            if (is_ill || nobody_decides || is_alone || is_requested) && now < *at + CAUSE_COUNTS {
                *at = now;
            }
        }
    }

    /// Whether the daemon that powered a host off, or its successor, works. It needs no quorum for the power-on.
    fn still_works_who_shot(&self, target: usize) -> bool {
        self.expect.economy.shot_by.get(&target).is_some_and(|(executor, serial)| {
            let first = self.expect.economy.owes_since.get(executor);
            self.hosts[*executor].is_working(self.now)
                && first.is_some_and(|(first, _)| first <= serial)
        })
    }

    /// A new daemon inherits the pending power-ons if its predecessor saved its runtime state recently.
    pub(crate) fn inherits_debts(&mut self, place: usize, serial: u64) {
        let memory = self.hosts[place].run.memory.as_deref().unwrap_or_default();
        let remembers = memory.windows(OWN_CLUSTER.len()).any(|bytes| bytes == OWN_CLUSTER);
        if let Some((_, ran)) = self.expect.economy.owes_since.get(&place) {
            self.was_away(place, *ran);
        }
        let (now, owes) = (self.now, &mut self.expect.economy.owes_since);
        let heir = owes.get(&place).filter(|(_, ran)| remembers && now <= ran + INHERITS_WITHIN);
        let first = heir.map_or(serial, |(first, _)| *first);
        owes.insert(place, (first, now));
    }

    /// Checks a power-off that the daemon `by` requested at `told_at`.
    pub(crate) fn expect_shot(&mut self, by: (usize, u64), target: usize, told_at: Time) {
        let (executor, _) = by;
        self.expect.economy.shot_by.insert(target, by);
        self.expect.economy.shot_at.insert(target, self.now);
        if !self.expect.on || self.hosts[target].boot.is_none() {
            return;
        }
        let counts = |at: &Time| told_at < at + CAUSE_COUNTS;
        let was_asked = self.expect.economy.asked.get(&target).is_some_and(counts);
        // A slow BMC may execute a command from before the removal.
        let removed = self.expect.economy.removed.get(&target);
        if removed.is_some_and(|at| told_at > *at) && !was_asked {
            return self.violated(format!("n{} is shot, and is no node", target + 1));
        }
        let trouble = self.expect.economy.trouble.get(&target);
        let is_outside = self.outsiders().contains(&target);
        if is_outside || trouble.is_some_and(counts) {
            // A host that has just crashed may be fenced as lost, even by a BMC that refused at first.
            let is_shaken = trouble.is_some_and(|at| self.now < at + 10 * SECOND);
            if is_outside || is_shaken || was_asked {
                return;
            }
            self.expect_majority_without(executor, target, told_at);
        } else if self.causes(target, told_at).is_empty() {
            self.violated(format!("n{} is shot, and nothing is wrong with it", target + 1));
        } else {
            self.expect_majority_without(executor, target, told_at);
            self.expect_first_of_its_kind(target, told_at);
        }
    }

    /// The resource failures that justify fencing a host.
    fn causes(&self, target: usize, told_at: Time) -> Vec<(Text, Failure)> {
        let boot = self.hosts[target].boot.map_or(0, |boot| boot.0);
        let failed = self.expect.economy.failed.iter();
        let counts = |failure: &Failure| {
            failure.boot == boot && failure.over.is_none_or(|at| told_at < at + CAUSE_COUNTS)
        };
        let causes = failed.filter(|((place, _), failure)| *place == target && counts(failure));
        causes.map(|((_, resource), failure)| (resource.clone(), failure.clone())).collect()
    }

    /// Fencing a live host for a resource failure must leave a majority.
    fn expect_majority_without(&mut self, executor: usize, target: usize, told_at: Time) {
        let causes = self.causes(target, told_at);
        let Some((_, Failure { why, .. })) = causes.first() else { return };
        // In a cluster shutdown the others are stopping too, and the executor may already be gone.
        if self.is_asked_to_leave(executor, target) || self.is_asked_to_leave(target, target) {
            return;
        }
        // The cluster knows that a host that it fenced is off.
        let economy = &self.expect.economy;
        let seemed_well = |place: usize| {
            let fell = [economy.fell_at.get(&place), economy.ill_since.get(&place)];
            let is_news = |at: &Time| at + NOTICED_WITHIN > told_at;
            let shot = economy.shot_at.get(&place).filter(|_| self.hosts[place].off_by_card);
            shot.is_none_or(|at| *at > told_at) && fell.into_iter().flatten().any(is_news)
        };
        // The DC knows only its own connectivity, not that between the others.
        let dc = self.leaders().first().map_or(executor, |(place, _)| *place);
        let voters = self.voters();
        // The peer may have been fenced after a slow BMC got this command.
        let has_fallen = |place: usize| {
            let shot = economy.shot_at.get(&place);
            place != target && shot.is_some_and(|at| *at > told_at)
        };
        if voters.len() == 1 && (0..self.hosts.len()).any(has_fallen) {
            return;
        }
        let is_left = |place: &usize| {
            *place != target && (*place == dc || self.counts(*place, dc) || seemed_well(*place))
        };
        let left = voters.iter().filter(|place| is_left(place)).count();
        // One of two voters can continue alone.
        let needed = if voters.len() == 2 { 1 } else { voters.len() / 2 + 1 };
        if left < needed && voters.contains(&target) {
            self.violated(format!("n{} is shot ({why}): that leaves no majority", target + 1));
        }
    }

    /// Whether a host's state has a shutdown request for `target`.
    fn is_asked_to_leave(&self, place: usize, target: usize) -> bool {
        let id = self.hosts[target].id.to_string();
        let daemon = self.hosts[place].daemon.iter();
        let mut states = daemon.flat_map(|daemon| &daemon.node.state().cib.status.nodes);
        let own = states.find(|state| state.id == id);
        own.is_some_and(|own| own.attributes.iter().any(|set| set.get("shutdown").is_some()))
    }

    /// How many hosts may be fenced for a resource: one more if a replica can take over.
    fn may_cost(&self, resource: &Text) -> usize {
        let piece = self.setup.pieces.as_ref().and_then(|pieces| pieces.of(resource));
        1 + usize::from(piece.is_some_and(|piece| matches!(piece.kind, Kind::Promotable(_))))
    }

    /// A failing stop must not get one host after another fenced.
    fn expect_first_of_its_kind(&mut self, target: usize, told_at: Time) {
        let causes = self.causes(target, told_at);
        let Some((_, Failure { why, .. })) = causes.first() else { return };
        if causes.iter().any(|(_, failure)| !failure.is_stop) {
            return;
        }
        let costly = &self.expect.economy.costly;
        let is_spent =
            |resource| costly.get(resource).is_some_and(|n| *n >= self.may_cost(resource));
        if causes.iter().all(|(resource, _)| is_spent(resource)) {
            let what = format!("n{} is shot ({why}), and is not the first one", target + 1);
            return self.violated(what);
        }
        // Attribute the fencing to a recent failure rather than to an old one.
        let is_news = |failure: &Failure| told_at < failure.at + CAUSE_COUNTS;
        let has_news = causes.iter().any(|(_, failure)| is_news(failure));
        for (resource, _) in causes.into_iter().filter(|(_, one)| is_news(one) || !has_news) {
            *self.expect.economy.costly.entry(resource).or_default() += 1;
        }
    }
}
