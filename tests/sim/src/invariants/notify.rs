//! *Notify*: every operation except a failed stop is followed by its post-notifications before the clone's next
//! operation, and no notification is queued twice.

use std::collections::BTreeMap;

use rota_engine::LogEvent;
use rota_execution::transition::ResourceOp;
use rota_types::Text;

use crate::agent_models::notify_list;
use crate::agents::RunState;
use crate::clock::{SECOND, Time};
use crate::world::World;

/// How long a post-notification may take. Other operations of its phase, those queued before it, and notifications may
/// each hang until their timeout.
const POST_NOTIFY_TIMEOUT: Time = 60 * SECOND;

/// The DC's host, daemon serial and term.
pub(super) type DcIdentity = (usize, u64, u64);

/// An expected post-notification.
#[derive(Clone, Debug)]
pub(super) struct PendingNotification {
    /// The instance's primitive.
    pub(super) primitive: Text,
    operation: Text,
    host_index: usize,
    /// The daemon that reports the operation's result.
    daemon_serial: u64,
    /// Since when the current DC could have sent it.
    since: Time,
    dc: Option<DcIdentity>,
    /// The remaining recipients, with their daemon serials.
    recipients: BTreeMap<usize, u64>,
}

impl World {
    pub(super) fn check_no_duplicate_notify(&mut self, host_index: usize, op: &ResourceOp) {
        let mut runs = self.hosts[host_index].run.services.runs.values();
        let open = runs.any(|run| run.op.key == op.key && !matches!(run.state, RunState::Ended(_)));
        if open {
            let description =
                format!("{} is queued on n{} while it is under way", op.key, host_index + 1);
            self.record_violation(description);
        }
    }

    pub(super) fn dc(&self) -> Option<DcIdentity> {
        let leaders = self.leaders();
        let &[(host_index, term)] = leaders.as_slice() else { return None };
        Some((host_index, self.hosts[host_index].daemon.as_ref()?.serial, term))
    }

    /// Whether a host is in the DC's membership.
    pub(super) fn is_member(&self, host: usize) -> bool {
        let daemon = self.dc().and_then(|dc| self.hosts[dc.0].daemon.as_ref());
        let view = daemon.map(|daemon| &daemon.node.state().view);
        view.is_some_and(|view| view.members.contains_key(&self.hosts[host].id))
    }

    pub(super) fn expect_post_notify(&mut self, host_index: usize, op: &ResourceOp) {
        let specs = self.setup.pieces.as_ref();
        let notifies =
            specs.and_then(|p| p.find_by_primitive(&op.resource)).is_some_and(|spec| spec.notify);
        let changes = matches!(op.operation.as_str(), "start" | "stop" | "promote" | "demote");
        let daemon = self.hosts[host_index].daemon.as_ref();
        let daemon = daemon.filter(|_| notifies && changes && self.has_stable_quorum(host_index));
        let Some(daemon_serial) = daemon.map(|daemon| daemon.serial) else { return };
        let dc = self.dc();
        let primitive = op.resource.clone();
        let stops = |host: usize| {
            let mut runs = self.hosts[host].run.services.runs.values();
            runs.any(|run| {
                run.op.resource == primitive
                    && run.op.operation == "stop"
                    && matches!(run.state, RunState::Running { .. })
            })
        };
        // What is blocked after a failure is left alone.
        let may_block = specs
            .and_then(|p| p.find_by_primitive(&primitive))
            .is_some_and(|spec| spec.may_block());
        let is_blocked = |host: usize| {
            self.expect.blocked.contains(&(host, primitive.clone()))
                || may_block && self.has_unrecovered_failure(host, &primitive)
        };
        // A node that is due to be fenced is not notified, even if it is spared for quorum.
        let unclean = self.unclean_nodes(dc.map_or(host_index, |dc| dc.0));
        // Instances that the same transition stops are not recipients, even if the next one keeps them. Neither are
        // those that another transition has started meanwhile.
        let listed =
            |list_kind: &str| notify_list(op, &format!("CRM_meta_notify_{list_kind}_uname"));
        let is_to_stop = listed("stop");
        let started = if op.operation == "start" { listed("start") } else { Vec::new() };
        let is_known = [listed("active"), started].concat();
        let is_recipient = |host: &usize| {
            self.active_hosts(&primitive).contains(host)
                && self.is_member(*host)
                && !unclean.contains(&self.hosts[*host].name)
                && self.has_stable_quorum(*host)
                && !stops(*host)
                && !is_to_stop.contains(&self.hosts[*host].name.0)
                && is_known.contains(&self.hosts[*host].name.0)
                && !is_blocked(*host)
                && !self.expect.failed_to_stop.contains(&(*host, primitive.clone()))
        };
        let recipients = (0..self.hosts.len())
            .filter(is_recipient)
            .filter_map(|host| Some((host, self.hosts[host].daemon.as_ref()?.serial)));
        let recipients = recipients.collect();
        let (operation, since) = (op.operation.clone(), self.now);
        self.expect.pending_notifications.push(PendingNotification {
            primitive,
            operation,
            host_index,
            daemon_serial,
            since,
            dc,
            recipients,
        });
    }

    /// Drops the expectations for lost nodes: they are not notified, and their results may never be committed.
    pub(crate) fn drop_lost_recipients(&mut self, event: &LogEvent) {
        let LogEvent::View { lost, .. } = event else { return };
        for host in lost.iter().filter_map(|name| self.index_by_name(name)).collect::<Vec<_>>() {
            self.expect.pending_notifications.retain(|pending| pending.host_index != host);
            for pending in &mut self.expect.pending_notifications {
                pending.recipients.remove(&host);
            }
        }
    }

    /// When a clone operation begins, all earlier post-notifications must have been delivered.
    pub(super) fn check_notified_before(&mut self, host_index: usize, op: &ResourceOp) {
        if let Some(notified_op) = op.key.operation.strip_prefix("post_notify_") {
            for pending in &mut self.expect.pending_notifications {
                if pending.primitive == op.resource && pending.operation == notified_op {
                    pending.recipients.remove(&host_index);
                }
            }
            return;
        }
        let operation = op.operation.as_str();
        // A stopping instance is not notified of concurrent operations.
        if operation == "stop" {
            for pending in self
                .expect
                .pending_notifications
                .iter_mut()
                .filter(|pending| pending.primitive == op.resource)
            {
                pending.recipients.remove(&host_index);
            }
        }
        // A node without quorum applies its policy without notifications.
        let is_a_step = matches!(operation, "start" | "stop" | "promote" | "demote");
        if !is_a_step || !self.has_stable_quorum(host_index) {
            return;
        }
        self.prune_pending_notifications();
        let next = |pending: &&PendingNotification| {
            pending.primitive == op.resource
                && pending.operation != operation
                && !pending.recipients.is_empty()
        };
        if let Some(pending) = self.expect.pending_notifications.iter().find(next) {
            let notified_op =
                format!("{} begins on n{} before {}", op.key, host_index + 1, pending.describe());
            self.record_violation(notified_op);
        }
    }

    pub(super) fn check_notify_deadlines(&mut self) {
        self.prune_pending_notifications();
        let now = self.now;
        if let Some(pending) = self
            .expect
            .pending_notifications
            .iter()
            .find(|pending| now > pending.since + POST_NOTIFY_TIMEOUT)
        {
            let description = format!(
                "{:.1} s and not yet: {}",
                crate::world::seconds(now - pending.since),
                pending.describe()
            );
            self.record_violation(description);
        }
    }

    /// Drops the recipients that have died or stopped. The deadline restarts with a new DC, and does not run without a
    /// DC or while one waits for fencing.
    fn prune_pending_notifications(&mut self) {
        if self.expect.pending_notifications.is_empty() {
            return;
        }
        let (dc, now) = (self.dc(), self.now);
        let waits = dc.is_none_or(|dc| {
            !self.unclean_nodes(dc.0).is_empty() || !self.hosts[dc.0].is_working(now)
        });
        let mut pending = std::mem::take(&mut self.expect.pending_notifications);
        let is_alive = |host: usize, daemon_serial: u64| {
            self.hosts[host].daemon.as_ref().is_some_and(|daemon| daemon.serial == daemon_serial)
        };
        // After a daemon restart, the operation may be reported with another result.
        pending.retain(|pending| is_alive(pending.host_index, pending.daemon_serial));
        for pending in &mut pending {
            if waits || pending.dc != dc {
                (pending.dc, pending.since) = (dc, now);
            }
            let active = self.active_hosts(&pending.primitive);
            pending.recipients.retain(|host, daemon_serial| {
                active.contains(host) && is_alive(*host, *daemon_serial)
            });
        }
        pending.retain(|pending| !pending.recipients.is_empty());
        self.expect.pending_notifications = pending;
    }
}

impl PendingNotification {
    fn describe(&self) -> String {
        let recipients: Vec<String> =
            self.recipients.keys().map(|host| format!("n{}", host + 1)).collect();
        format!(
            "post_notify_{} of {} (which ended on n{}) on {}",
            self.operation,
            self.primitive,
            self.host_index + 1,
            recipients.join(", ")
        )
    }
}
