//! *Honesty*, second part: while the DC is idle, the status shows exactly where services run, and no client is told
//! that the cluster is idle while an agent is running.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use rota_cib::zone::Zone;
use rota_ids::{NodeName, Text, WallTime, leaf};

use crate::agents::RunState;
use crate::clock::{SECOND, Time};
use crate::world::World;

/// How long a monitor may take to detect a change: twice its interval and timeout, in case the first result is wrong.
const SEEN_WITHIN: Time = 30 * SECOND;

/// How long the "idle" answer may be in transit.
const TOLD_WITHIN: Time = 2 * SECOND;

/// How often the status is checked.
const LOOKS_EVERY: Time = 2 * SECOND;

/// The instances that the status shows wrongly, and since when.
#[derive(Debug, Default)]
pub(super) struct Shown {
    wrong: BTreeMap<(Text, usize), Time>,
    looked: Time,
    /// Caches [`World::unclean`], which several checkers call at each step.
    unclean: RefCell<Option<(UncleanAsked, BTreeSet<NodeName>)>>,
}

/// The cache key: host, daemon serial, applied index and time.
type UncleanAsked = (usize, u64, u64, WallTime);

impl World {
    /// Compares an idle DC's status with the ground truth.
    pub(super) fn expect_shown_as_it_is(&mut self) {
        let &[(dc, _)] = self.leaders().as_slice() else { return };
        let node = self.hosts[dc].daemon.as_ref().map(|daemon| &daemon.node);
        let rests = node.is_some_and(|node| node.is_idle() && node.is_quorate());
        let looks = self.now >= self.expect.shown.looked + LOOKS_EVERY;
        // The status cannot be current while messages are being dropped.
        if self.loses.is_some() {
            self.expect.shown.wrong.clear();
            return;
        }
        if !rests || !looks || !self.hosts[dc].is_working(self.now) {
            return;
        }
        // Time without checks does not count.
        if self.now > self.expect.shown.looked + 2 * LOOKS_EVERY {
            self.expect.shown.wrong.clear();
        }
        self.expect.shown.looked = self.now;
        let shown = self.shown(dc);
        let unclean = self.unclean(dc);
        let is_seen =
            |host: &usize| self.is_seen_by(dc, *host) && !unclean.contains(&self.hosts[*host].name);
        let mut wrong = BTreeMap::new();
        for (resource, hosts) in &shown {
            for host in (0..self.hosts.len()).filter(is_seen) {
                let runs = self.hosts[host].run.services.active.contains(resource);
                // An unmonitored service may be dead without the cluster knowing.
                let is_known = self.setup.is_watched(resource) || !self.was_harmed(host, resource);
                if runs != hosts.contains(&host) && is_known {
                    let place = (resource.clone(), host);
                    let since = self.expect.shown.wrong.get(&place).copied();
                    wrong.insert(place, since.unwrap_or(self.now));
                }
            }
        }
        let old = wrong.iter().find(|(_, since)| self.now > **since + SEEN_WITHIN);
        if let Some(((resource, host), _)) = old {
            let is_shown = shown[resource].contains(host);
            let what = if is_shown { "shown, and does not run" } else { "not shown, and runs" };
            self.violated(format!("{resource} is {what} on n{}", host + 1));
        }
        self.expect.shown.wrong = wrong;
    }

    /// The members that are due to be fenced. If they are spared for quorum, their failures remain.
    pub(super) fn unclean(&self, dc: usize) -> BTreeSet<NodeName> {
        let Some(daemon) = &self.hosts[dc].daemon else { return BTreeSet::new() };
        let now = self.local_now(dc).wall;
        let asked = (dc, daemon.serial, daemon.node.replica().applied().0, now);
        let mut known = self.expect.shown.unclean.borrow_mut();
        if let Some((_, unclean)) = known.as_ref().filter(|(before, _)| *before == asked) {
            return unclean.clone();
        }
        let unclean = rota_policy::unclean(&daemon.node.state().cib, now, &Zone::default());
        *known = Some((asked, unclean.clone()));
        unclean
    }

    /// Where the status shows services running, except for failed, blocked and unmanaged pieces.
    fn shown(&self, dc: usize) -> BTreeMap<Text, BTreeSet<usize>> {
        let Some(daemon) = &self.hosts[dc].daemon else { return BTreeMap::new() };
        let sight = rota_node::sight::Sight::of(&daemon.node);
        let now = self.local_now(dc).wall;
        let report = rota_node::report::status(&sight, &self.hosts[dc].name, now);
        let Some(pieces) = &self.setup.pieces else { return BTreeMap::new() };
        let mut shown: BTreeMap<Text, BTreeSet<usize>> = BTreeMap::new();
        let mut left_alone = BTreeSet::new();
        for one in report.resources {
            let resource = Text::from(leaf(&one.id));
            let Some(piece) = pieces.place_of(&resource) else { continue };
            // One blocked member blocks its whole group.
            if one.failed || one.blocked || !one.managed {
                left_alone.insert(piece);
            }
            let places = one.nodes.iter().filter_map(|name| self.place_named(name));
            shown.entry(resource).or_default().extend(places);
        }
        // A resource that it depends on cannot restart either, and may be dead with its failure expired.
        for tie in pieces.ties.iter().rev().filter(|tie| tie.order.is_some()) {
            if left_alone.contains(&tie.then) {
                left_alone.insert(tie.first);
            }
        }
        shown.retain(|resource, _| {
            pieces.place_of(resource).is_some_and(|piece| !left_alone.contains(&piece))
        });
        shown
    }

    pub(super) fn is_seen_by(&self, dc: usize, host: usize) -> bool {
        let view = self.hosts[dc].daemon.as_ref().map(|daemon| &daemon.node.state().view);
        let life = self.hosts[host].daemon.as_ref().map(|daemon| daemon.life);
        let member = view.and_then(|view| view.members.get(&self.hosts[host].id));
        life.is_some() && member == life.as_ref() && self.hosts[host].is_working(self.now)
    }

    /// Checks an answer that the cluster is idle.
    pub(crate) fn expect_nothing_to_do(&mut self) {
        if !self.expect.on || self.net.rough {
            return;
        }
        let (now, leaders) = (self.now, self.leaders());
        let &[(dc, _)] = leaders.as_slice() else { return };
        let found =
            (0..self.hosts.len()).filter(|host| self.is_seen_by(dc, *host)).find_map(|host| {
                let mut runs = self.hosts[host].run.services.runs.values();
                let works = |since: Time| now > since + TOLD_WITHIN && self.obeys_a_dc(host);
                runs.find(|run| {
                    run.op.operation != "monitor"
                        && matches!(run.state, RunState::Running { since, .. } if works(since))
                })
                .map(|run| format!("{} is under way on n{}", run.op.key, host + 1))
            });
        if let Some(what) = found {
            self.violated(format!("somebody is told that all is done, and {what}"));
        }
    }
}
