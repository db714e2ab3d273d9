//! *Notify*: every operation except a failed stop is followed by its post-notifications before the clone's next
//! operation, and no notification is queued twice.

use std::collections::BTreeMap;

use rota_ids::Text;
use rota_node::Story;
use rota_transition::ResourceOp;

use crate::agents::RunState;
use crate::clock::{SECOND, Time};
use crate::script::listed;
use crate::world::World;

/// How long a post-notification may take. Other operations of its phase, those queued before it, and notifications may
/// each hang until their timeout.
const TOLD_WITHIN: Time = 60 * SECOND;

/// The DC's host, daemon serial and term.
pub(super) type Dc = (usize, u64, u64);

/// An expected post-notification.
#[derive(Clone, Debug)]
pub(super) struct Owed {
    /// The instance's primitive.
    pub(super) leaf: Text,
    operation: Text,
    place: usize,
    /// The daemon that reports the operation's result.
    serial: u64,
    /// Since when the current DC could have sent it.
    since: Time,
    dc: Option<Dc>,
    /// The remaining recipients, with their daemon serials.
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

    /// Whether a host is in the DC's membership.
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
        // A node that is due to be fenced is not notified, even if it is spared for quorum.
        let doomed = self.unclean(dc.map_or(place, |dc| dc.0));
        // Instances that the same transition stops are not recipients, even if the next one keeps them. Neither are
        // those that another transition has started meanwhile.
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

    /// Drops the expectations for lost nodes: they are not notified, and their results may never be committed.
    pub(crate) fn expect_nothing_of_the_lost(&mut self, story: &Story) {
        let Story::View { lost, .. } = story else { return };
        for host in lost.iter().filter_map(|name| self.place_named(name)).collect::<Vec<_>>() {
            self.expect.owed.retain(|owed| owed.place != host);
            for owed in &mut self.expect.owed {
                owed.whom.remove(&host);
            }
        }
    }

    /// When a clone operation begins, all earlier post-notifications must have been delivered.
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
        // A stopping instance is not notified of concurrent operations.
        if operation == "stop" {
            for owed in self.expect.owed.iter_mut().filter(|owed| owed.leaf == op.resource) {
                owed.whom.remove(&place);
            }
        }
        // A node without quorum applies its policy without notifications.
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

    /// Drops the recipients that have died or stopped. The deadline restarts with a new DC, and does not run without a
    /// DC or while one waits for fencing.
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
        // After a daemon restart, the operation may be reported with another result.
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
