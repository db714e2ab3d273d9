//! *Notify*: what has ended, but for a stop that failed, is told to all who should hear of it, before the
//! clone's next step; and nobody is told the same twice at once.

use std::collections::BTreeMap;

use rota_ids::Text;
use rota_node::Story;
use rota_transition::ResourceOp;

use crate::agents::RunState;
use crate::clock::{SECOND, Time};
use crate::script::listed;
use crate::world::World;

/// How long a post-notification may take: others of its phase may still hang until their time is
/// out, one after the other what stands before it in their lines, then notifications that hang.
const TOLD_WITHIN: Time = 60 * SECOND;

/// The DC: its host, and which life of its daemon, in which term.
pub(super) type Dc = (usize, u64, u64);

/// A notification that is owed.
#[derive(Clone, Debug)]
pub(super) struct Owed {
    /// The instance's primitive.
    pub(super) leaf: Text,
    operation: Text,
    place: usize,
    /// The life of the daemon that tells of its end.
    serial: u64,
    /// Since when this DC could have seen to it.
    since: Time,
    dc: Option<Dc>,
    /// Who has yet to be told, and which life of the daemon there.
    whom: BTreeMap<usize, u64>,
}

impl World {
    pub(super) fn expect_one_notification(&mut self, place: usize, op: &ResourceOp) {
        let mut runs = self.hosts[place].run.services.runs.values();
        let open = runs.any(|run| run.op.key == op.key && !matches!(run.state, RunState::Ended(_)));
        if open {
            let what = format!("{} is queued on n{} while it is under way", op.key, place + 1);
            self.violated(what);
        }
    }

    pub(super) fn dc(&self) -> Option<Dc> {
        let leaders = self.leaders();
        let &[(place, term)] = leaders.as_slice() else { return None };
        Some((place, self.hosts[place].daemon.as_ref()?.serial, term))
    }

    /// Whether the DC has a host in its view.
    pub(super) fn is_member(&self, host: usize) -> bool {
        let daemon = self.dc().and_then(|dc| self.hosts[dc.0].daemon.as_ref());
        let view = daemon.map(|daemon| &daemon.node.state().view);
        view.is_some_and(|view| view.members.contains_key(&self.hosts[host].id))
    }

    pub(super) fn expect_to_be_told(&mut self, place: usize, op: &ResourceOp) {
        let pieces = self.setup.pieces.as_ref();
        let notifies = pieces.and_then(|p| p.of(&op.resource)).is_some_and(|piece| piece.notify);
        let changes = matches!(op.operation.as_str(), "start" | "stop" | "promote" | "demote");
        let daemon = self.hosts[place].daemon.as_ref();
        let daemon = daemon.filter(|_| notifies && changes && self.obeys_a_dc(place));
        let Some(serial) = daemon.map(|daemon| daemon.serial) else { return };
        let dc = self.dc();
        let leaf = op.resource.clone();
        let stops = |host: usize| {
            let mut runs = self.hosts[host].run.services.runs.values();
            runs.any(|run| {
                run.op.resource == leaf
                    && run.op.operation == "stop"
                    && matches!(run.state, RunState::Running { .. })
            })
        };
        // What is blocked after a failure is left alone.
        let may_block = pieces.and_then(|p| p.of(&leaf)).is_some_and(|piece| piece.may_block());
        let is_blocked = |host: usize| {
            self.expect.left_alone.contains(&(host, leaf.clone()))
                || may_block && self.was_harmed(host, &leaf)
        };
        // Who is to be fenced is told nothing, be it spared for the quorum.
        let doomed = self.unclean(dc.map_or(place, |dc| dc.0));
        // Whom the same plan stops is not on its list, and may yet be spared by the next one. Nor is who was
        // started by another plan meanwhile.
        let listed = |what: &str| listed(op, &format!("CRM_meta_notify_{what}_uname"));
        let is_to_stop = listed("stop");
        let started = if op.operation == "start" { listed("start") } else { Vec::new() };
        let is_known = [listed("active"), started].concat();
        let hears = |host: &usize| {
            self.active(&leaf).contains(host)
                && self.is_member(*host)
                && !doomed.contains(&self.hosts[*host].name)
                && self.obeys_a_dc(*host)
                && !stops(*host)
                && !is_to_stop.contains(&self.hosts[*host].name.0)
                && is_known.contains(&self.hosts[*host].name.0)
                && !is_blocked(*host)
                && !self.expect.failed_to_stop.contains(&(*host, leaf.clone()))
        };
        let whom = (0..self.hosts.len())
            .filter(hears)
            .filter_map(|host| Some((host, self.hosts[host].daemon.as_ref()?.serial)));
        let whom = whom.collect();
        let (operation, since) = (op.operation.clone(), self.now);
        self.expect.owed.push(Owed { leaf, operation, place, serial, since, dc, whom });
    }

    /// Whom the cluster has lost nobody tells anything, and what ended there the log may never hold.
    pub(crate) fn expect_nothing_of_the_lost(&mut self, story: &Story) {
        let Story::View { lost, .. } = story else { return };
        for host in lost.iter().filter_map(|name| self.place_named(name)).collect::<Vec<_>>() {
            self.expect.owed.retain(|owed| owed.place != host);
            for owed in &mut self.expect.owed {
                owed.whom.remove(&host);
            }
        }
    }

    /// Something of a clone begins: what it owes its instances must be told by now.
    pub(super) fn expect_told_before(&mut self, place: usize, op: &ResourceOp) {
        if let Some(what) = op.key.operation.strip_prefix("post_notify_") {
            for owed in &mut self.expect.owed {
                if owed.leaf == op.resource && owed.operation == what {
                    owed.whom.remove(&place);
                }
            }
            return;
        }
        let operation = op.operation.as_str();
        // Who stops hears of nothing that goes on at the same time.
        if operation == "stop" {
            for owed in self.expect.owed.iter_mut().filter(|owed| owed.leaf == op.resource) {
                owed.whom.remove(&place);
            }
        }
        // Who is without quorum does what its policy says, and asks nobody.
        let is_a_step = matches!(operation, "start" | "stop" | "promote" | "demote");
        if !is_a_step || !self.obeys_a_dc(place) {
            return;
        }
        self.settle_owed();
        let next = |owed: &&Owed| {
            owed.leaf == op.resource && owed.operation != operation && !owed.whom.is_empty()
        };
        if let Some(owed) = self.expect.owed.iter().find(next) {
            let what = format!("{} begins on n{} before {}", op.key, place + 1, owed.what());
            self.violated(what);
        }
    }

    pub(super) fn expect_told_in_time(&mut self) {
        self.settle_owed();
        let now = self.now;
        if let Some(owed) = self.expect.owed.iter().find(|owed| now > owed.since + TOLD_WITHIN) {
            let what = format!(
                "{:.1} s and not yet: {}",
                crate::world::seconds(now - owed.since),
                owed.what()
            );
            self.violated(what);
        }
    }

    /// Drops what is owed no more: to whoever died or was stopped meanwhile. A new DC takes the debts over,
    /// and has its time for them; none runs while there is no DC, or one that waits for the end of a node.
    fn settle_owed(&mut self) {
        if self.expect.owed.is_empty() {
            return;
        }
        let (dc, now) = (self.dc(), self.now);
        let waits =
            dc.is_none_or(|dc| !self.unclean(dc.0).is_empty() || !self.hosts[dc.0].is_working(now));
        let mut owed = std::mem::take(&mut self.expect.owed);
        let lives = |host: usize, serial: u64| {
            self.hosts[host].daemon.as_ref().is_some_and(|daemon| daemon.serial == serial)
        };
        // What ended with its daemon is told by the next one, perhaps as something else.
        owed.retain(|owed| lives(owed.place, owed.serial));
        for owed in &mut owed {
            if waits || owed.dc != dc {
                (owed.dc, owed.since) = (dc, now);
            }
            let active = self.active(&owed.leaf);
            owed.whom.retain(|host, serial| active.contains(host) && lives(*host, *serial));
        }
        owed.retain(|owed| !owed.whom.is_empty());
        self.expect.owed = owed;
    }
}

impl Owed {
    fn what(&self) -> String {
        let whom: Vec<String> = self.whom.keys().map(|host| format!("n{}", host + 1)).collect();
        format!(
            "post_notify_{} of {} (which ended on n{}) on {}",
            self.operation,
            self.leaf,
            self.place + 1,
            whom.join(", ")
        )
    }
}
