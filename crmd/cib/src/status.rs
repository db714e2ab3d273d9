//! The CIB status section: node states, operation histories and tickets.
//!
//! Absent fields are not serialised: there are hundreds of thousands of records. The format must
//! therefore carry names (MessagePack with names does).

mod roles;

use rota_types::{OpKind, WallTime};
use serde::{Deserialize, Serialize};

use crate::nvset::NvSet;
use crate::{Shared, Text};
pub use roles::may_be_promoted;

/// The status section of a CIB.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Status {
    /// One state per node that was ever seen.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<NodeState>,
    /// Tickets.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub tickets: Vec<TicketState>,
}

impl Status {
    /// The index in `nodes` of the node with this id.
    pub fn position(&self, id: &str) -> Option<usize> {
        crate::node::position_by_id(&self.nodes, id, |state| &state.id)
    }

    /// The state of the node with this id.
    pub fn node(&self, id: &str) -> Option<&NodeState> {
        self.nodes.get(self.position(id)?)
    }
}

/// A node's entry in the status section (`node_state`).
///
/// The membership attributes are kept as Pacemaker writes them, as text: releases differ in
/// what they write (`true`/`false`, or times), and the policy engine interprets them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeState {
    /// The node id, as in the configuration.
    pub id: Text,
    /// The node name.
    pub uname: Text,
    /// Whether the node is in the cluster membership.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_ccm: Option<Text>,
    /// Whether the node's controller is online.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub crmd: Option<Text>,
    /// The join state: down, pending, member or nack.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub join: Option<Text>,
    /// The expected join state: member or down.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expected: Option<Text>,
    /// Further attributes as written: remote_node, node_fenced, node_in_maintenance, ha, shutdown
    /// crm-debug-origin …
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub other: Vec<(Text, Text)>,
    /// Attributes that last until the node leaves.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub attributes: Vec<NvSet>,
    /// Utilization that lasts until the node leaves (`crm_attribute --utilization`).
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub utilization: Vec<NvSet>,
    /// The id of the transient attributes element; none if there is no such element.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attributes_id: Option<Text>,
    /// The id of the `lrm` element (empty if it has none); none if there is no such element.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub history_id: Option<Text>,
    /// Further attributes of the `lrm` element as written.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub history_other: Vec<(Text, Text)>,
    /// The id of the `lrm_resources` element, which old releases wrote.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub history_list_id: Option<Text>,
    /// Histories of resources on this node.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub history: Shared<Vec<ResourceHistory>>,
    /// A cache of each resource's position in `history`.
    #[serde(skip)]
    pub positions: HistoryIndexCache,
}

impl NodeState {
    /// A copy without the resource histories.
    #[must_use]
    pub fn without_history(&self) -> Self {
        Self {
            id: self.id.clone(),
            uname: self.uname.clone(),
            in_ccm: self.in_ccm.clone(),
            crmd: self.crmd.clone(),
            join: self.join.clone(),
            expected: self.expected.clone(),
            other: self.other.clone(),
            attributes: self.attributes.clone(),
            utilization: self.utilization.clone(),
            attributes_id: self.attributes_id.clone(),
            ..Self::default()
        }
    }
}

/// The operation history of one resource on one node.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ResourceHistory {
    /// The resource or instance.
    pub id: Text,
    /// Agent's name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub agent: Option<Text>,
    /// Class as written.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub class: Option<Text>,
    /// Provider.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub provider: Option<Text>,
    /// The container resource that this resource ran in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub container: Option<Text>,
    /// The time at which a shutdown lock tied the resource to this node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shutdown_lock: Option<i64>,
    /// Operations in written order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub operations: Vec<OperationRecord>,
    /// XML attributes that have no typed field, kept verbatim.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub other: Vec<(Text, Text)>,
}

/// One recorded operation (`lrm_rsc_op`).
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct OperationRecord {
    /// Record id such as `vip_last_0`, `vip_monitor_10000`, `vip_last_failure_0`.
    pub id: Text,
    /// Key such as `vip_monitor_10000`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<Text>,
    /// The operation name, such as `start`, `stop` or `monitor`.
    pub operation: Text,
    /// Milliseconds between repetitions; 0 for once.
    pub interval_ms: u32,
    /// The operation's sequence number on its node; -1 if the agent has not been called yet.
    pub call_id: i64,
    /// Exit code of the agent; 193 is "not yet known".
    pub rc: i32,
    /// Execution status: 0 done, -1 pending, 1 cancelled, 2 timed out, 4 error …
    pub op_status: i32,
    /// `action:transition:expected-rc:uuid`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transition_key: Option<Text>,
    /// `op-status:rc;transition-key`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transition_magic: Option<Text>,
    /// The node that ran the operation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub on_node: Option<Text>,
    /// The agent's exit reason.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exit_reason: Option<Text>,
    /// The Unix time of the last run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_run: Option<i64>,
    /// Seconds since 1970 of the last change of the result.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_rc_change: Option<i64>,
    /// The execution time in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exec_time_ms: Option<i64>,
    /// The queue time in milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub queue_time_ms: Option<i64>,
    /// Digest of all parameters.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub digest: Option<Text>,
    /// Digest of parameters that need a restart.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restart_digest: Option<Text>,
    /// Names of parameters that need a restart (or, in old records, do not).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub force_restart: Option<Text>,
    /// Digest of the non-secret parameters.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secure_digest: Option<Text>,
    /// Names of secret parameters.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secure_params: Option<Text>,
    /// Source of a migration.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub migrate_source: Option<Text>,
    /// Target of a migration.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub migrate_target: Option<Text>,
    /// Feature set of the writer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub crm_feature_set: Option<Text>,
    /// XML attributes that have no typed field, kept verbatim.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub other: Vec<(Text, Text)>,
}

/// The state of a ticket.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct TicketState {
    /// The ticket.
    pub id: Text,
    /// Whether the ticket is granted to this cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub granted: Option<bool>,
    /// Whether the ticket is in standby.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub standby: Option<bool>,
    /// The Unix time of the last grant.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_granted: Option<Text>,
    /// XML attributes that have no typed field, kept verbatim.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub other: Vec<(Text, Text)>,
}

impl TicketState {
    /// The attribute in which booth writes the Unix time at which a grant ends.
    pub const EXPIRES: &str = "expires";

    /// Whether the ticket is recorded as granted, even if it has expired.
    pub fn is_granted(&self) -> bool {
        self.granted == Some(true)
    }

    /// When the current owner's grant ends. `ignore-expiry=true` disables that, because booth writes a meaningless
    /// time for its manual tickets.
    pub fn expires(&self) -> Option<WallTime> {
        if self.attribute("ignore-expiry").and_then(|it| crate::value::parse_bool(it)) == Some(true)
        {
            return None;
        }
        self.attribute(Self::EXPIRES)?.parse().ok().filter(|at| *at > 0).map(WallTime)
    }

    /// Whether the ticket has an expiry that has passed.
    pub fn has_expired(&self, now: WallTime) -> bool {
        self.expires().is_some_and(|at| at <= now)
    }

    /// booth's ID of the site that owns the ticket. booth writes -1 or 0 if no site does.
    pub fn owner(&self) -> Option<&Text> {
        self.attribute("owner").filter(|owner| !["-1", "0"].contains(&owner.as_str()))
    }

    fn attribute(&self, name: &str) -> Option<&Text> {
        self.other.iter().find(|(known, _)| known == name).map(|(_, value)| value)
    }
}

/// Caches each resource's index in a node's history list. Entries are verified on use, because the list can be changed
/// directly. The cache is not CIB data: all caches compare equal, and clones start empty.
#[derive(Debug, Default)]
pub struct HistoryIndexCache(rustc_hash::FxHashMap<Text, usize>);

impl Clone for HistoryIndexCache {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl PartialEq for HistoryIndexCache {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl NodeState {
    /// The history of a resource or instance. Takes constant time, except after histories were removed.
    pub fn history_of(&mut self, resource: &str) -> Option<&mut ResourceHistory> {
        let index = self.history_index(resource)?;
        self.history.get_mut(index)
    }

    /// The position of a resource in `history`.
    pub(crate) fn history_index(&mut self, resource: &str) -> Option<usize> {
        let fits = |index: usize| self.history.get(index).is_some_and(|h| h.id == resource);
        match self.positions.0.get(resource) {
            Some(&index) if fits(index) => return Some(index),
            // The cache is complete, so the resource has no history.
            None if self.positions.0.len() == self.history.len() => return None,
            Some(_) | None => {}
        }
        self.positions.0.clear();
        for (index, history) in self.history.iter().enumerate() {
            self.positions.0.entry(history.id.clone()).or_insert(index);
        }
        self.positions.0.get(resource).copied()
    }

    /// Adds a history at the end.
    pub(crate) fn push_history(&mut self, history: ResourceHistory) {
        self.positions.0.insert(history.id.clone(), self.history.len());
        self.history.push(history);
    }
}

/// The execution status ([`OperationRecord::op_status`]) of an operation whose agent has exited.
pub const DONE: i32 = 0;
/// The execution status of an operation that has not completed yet.
pub const PENDING: i32 = -1;
/// The execution status of a cancelled recurring operation.
pub const CANCELLED: i32 = 1;
/// The agent could not be executed, or its result is unknown.
pub const ERROR: i32 = 4;

/// The exit code ([`OperationRecord::rc`]) for a running resource.
const RC_RUNNING: i32 = 0;
/// The exit code for a stopped resource.
const RC_STOPPED: i32 = 7;
/// The exit code for a promoted resource.
const RC_PROMOTED: i32 = 8;

/// Maps the degraded exit codes 190 and 191 to running and promoted, and leaves others unchanged (OCF resource agent
/// API 1.1, "Exit status codes"). Pacemaker counts neither as a failure.
pub const fn normalize_degraded_rc(rc: i32) -> i32 {
    match rc {
        190 => RC_RUNNING,
        191 => RC_PROMOTED,
        other => other,
    }
}

impl OperationRecord {
    /// The parsed operation name.
    pub fn kind(&self) -> OpKind {
        OpKind::from_name(&self.operation)
    }

    /// The exit code that was expected, from the transition key; 0 if there is none.
    pub fn expected_rc(&self) -> i32 {
        let key = self.transition_key.as_deref().unwrap_or_default();
        key.split(':').nth(2).and_then(|rc| rc.parse().ok()).unwrap_or(0)
    }

    /// Whether the operation is a probe (a non-recurring monitor).
    pub fn is_probe(&self) -> bool {
        self.kind() == OpKind::Monitor && self.interval_ms == 0
    }

    /// Whether the operation failed. A probe that determined the resource's state is not a failure, and neither is a
    /// degraded result ([`normalize_degraded_rc`]).
    pub fn has_failed(&self) -> bool {
        let state = normalize_degraded_rc(self.rc);
        match self.op_status {
            PENDING | CANCELLED => false,
            DONE if self.is_probe() => !matches!(state, RC_RUNNING | RC_STOPPED | RC_PROMOTED),
            DONE => state != self.expected_rc(),
            // Older versions recorded degraded results with this status.
            ERROR if self.rc != state => state != self.expected_rc(),
            _ => true,
        }
    }

    /// Whether a probe found the agent not installed. Services need not be installed everywhere, so this only rules out
    /// the node.
    pub fn is_agent_not_installed(&self) -> bool {
        const NOT_INSTALLED: i32 = 5;
        self.is_probe() && self.op_status == DONE && self.rc == NOT_INSTALLED
    }

    /// The record ids under which this result is stored, replacing earlier records.
    ///
    /// The last non-recurring operation is `R_last_0`, a recurring one is named by its interval (`R_monitor_10000`),
    /// and the last failure is `R_last_failure_0`. A failed non-recurring operation takes both of its ids. A failed
    /// recurring one keeps the previous success. Migrations (`R_migrate_to_0`) and notifications have their own ids.
    pub fn record_ids(&self, resource: &str) -> Vec<Text> {
        self.record_ids_for_outcome(resource, self.has_failed())
    }

    pub(crate) fn record_ids_for_outcome(&self, resource: &str, has_failed: bool) -> Vec<Text> {
        if self.kind() == OpKind::Notify {
            return vec![self.key.clone().unwrap_or_else(|| format!("{resource}_notify_0").into())];
        }
        let last = match self.kind() {
            OpKind::MigrateTo | OpKind::MigrateFrom => operation_key(resource, &self.operation, 0),
            _ => Text::from(format!("{resource}_last_0")),
        };
        let failure = || Text::from(format!("{resource}_last_failure_0"));
        match (has_failed, self.interval_ms) {
            (true, 0) => vec![failure(), last],
            (true, _) => vec![failure()],
            (false, 0) => vec![last],
            (false, interval) => vec![operation_key(resource, &self.operation, interval)],
        }
    }
}

/// The key of an operation, such as `vip_monitor_10000`.
pub fn operation_key(resource: &str, operation: &str, interval_ms: u32) -> Text {
    format!("{resource}_{operation}_{interval_ms}").into()
}
