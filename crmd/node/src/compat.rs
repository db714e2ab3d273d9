//! Items that only earlier releases used. New code must not use them.

pub(crate) mod controller;
pub(crate) mod event_loop;
pub(crate) mod events;
pub(crate) mod status;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use rota_ids::{NodeId, NodeName, Text};
use rota_replica::{LogStore, Members};

use crate::controller::Controller;
pub use crate::legacy::local;
use crate::node::Node;
use crate::state::ClusterState;

/// The default of `cluster-recheck-interval`. [`rota_policy::recheck_interval`] gives the
/// configured value.
pub const RECHECK: Duration = Duration::from_secs(15 * 60);

impl<S: LogStore> Node<S> {
    /// The executor of a cluster below feature level 31; idle from then on.
    pub fn local(&self) -> &crate::legacy::local::Local {
        self.execution().legacy_executor()
    }

    /// Why a resource is stopped or blocked: its entry in [`Self::blocked_reasons`].
    pub fn why_stuck(&self, resource: &Text) -> Option<Text> {
        self.blocked_reasons().remove(resource)
    }
}

impl Controller {
    /// Sets the current members that this node has lost.
    pub fn misses(&mut self, members: BTreeSet<NodeId>) {
        self.member_health_mut().lost = members;
    }

    /// Sets the members that are unreachable or lagging, before a new membership records that.
    pub fn count_without(&mut self, unreachable: BTreeSet<NodeId>, lagging: BTreeSet<NodeId>) {
        let health = self.member_health_mut();
        (health.unreachable, health.lagging) = (unreachable, lagging);
    }

    /// Sets the Raft configuration, and the nodes that all fence devices have failed for.
    pub fn count_on(&mut self, members: Arc<Members>, fencing_failed: BTreeSet<NodeName>) {
        let health = self.member_health_mut();
        (health.raft_members, health.fencing_failed) = (members, fencing_failed);
    }

    /// The pending actions of [`Self::pending_actions`], as text.
    pub fn pending(&self, state: &ClusterState) -> Vec<Text> {
        self.pending_actions(state).descriptions()
    }
}

/// Whether the reporting node, a restarted sole voter, waits for this peer and knows that it has power.
pub fn awaits_powered_peer(report: &rota_status::StatusReport, peer: &rota_ids::NodeName) -> bool {
    rota_status::Conditions::from_text(report).powered_peer.as_ref() == Some(peer)
}

/// The stored format of an alert's failure is `PATH: MESSAGE`.
pub(crate) fn is_outcome_of_agent(outcome: &str, agent_path: &str) -> bool {
    outcome.starts_with(&format!("{agent_path}:"))
}

pub mod fences {
    pub use rota_fencing::config::{devices as of, unmatched_target_warnings as unmatched};
}

pub(crate) mod root_aliases {
    pub use crate::{
        ClientReply as Told, ClientRequest as Ask, HostAcknowledgement as Followed,
        LogEvent as Story, NO_QUORUM_MESSAGE as NOT_WRITTEN_ALONE, ObservedPowerStatus as Shown,
        ObserverEvent as Logged, SchedulerJob as PlanJob, SchedulerResult as PlanMade,
        TransitionSummary as PlanTold, action_request as order, cluster_settings as common,
        event_loop as drive, follower_progress as following, notifications as notices,
        pending_actions as doings, status_snapshot as sight,
    };
}

pub(crate) mod controller_aliases {
    pub use crate::controller::{
        ControllerContext as Desk, ControllerRequest as Want, NodeOperation as Doing,
        OrderingRelations as Relations,
    };
}

pub(crate) mod event_loop_aliases {
    pub use crate::event_loop::{Environment as Edges, run_round as round};
}

pub(crate) mod fencing_configured_aliases {
    pub use crate::fencing::configured::{convert_fence_action as wish, retry_pause as pause};
}

pub(crate) mod limits_aliases {
    pub use crate::limits::{
        ACTION_RESULT_GRACE as UNANSWERED, ACTIVITY_EXPIRY as DOINGS_HOLD,
        ACTIVITY_INTERVAL_MIN as DOINGS_TOLD, ACTIVITY_LINES_MAX as DOINGS_SHOWN,
        ACTIVITY_RESEND_INTERVAL as DOINGS_REPEAT, ARP_CHECK_VALIDITY as ROLL_CALL_HOLDS,
        AWAITED_REPLY_EXPIRY as OWED_NO_MORE, BACKLOG_GRACE as BACKLOG,
        BMC_COMMAND_DELAY_MAX as SLOW_CARD_MAX, BOOT_TIMEOUT as BOOTS_WITHIN,
        CANCELLED_FENCING_GRACE as MAY_HAVE_HIT, CLOCK_TOLERANCE_S as SAME_CLOCK_S,
        FENCE_REQUEST_TIMEOUT as FENCE_WISH_HOLDS, LEADER_TRANSFER_TIMEOUT as HAND_OVER_PATIENCE,
        LOOP_STALL_LOST_AFTER as GIVEN_UP, LOOP_STALL_THRESHOLD as STOOD_STILL,
        MEMBER_LAG_MAX as BEHIND_THE_DC, NEW_LEADER_GRACE as REGROUPS,
        NEW_PEER_GRACE as TRUSTS_WITHIN, NODE_REMOVAL_TIMEOUT as REMOVED_WITHIN,
        ORPHAN_PROBE_TIMEOUT_MS as LOOK_TIMEOUT_MS, ORPHAN_SCAN_INTERVAL as STRAYS_EVERY,
        PARTIAL_CONNECTIVITY_GRACE as HEARS_AGAIN, PEER_RESPONSE_TIMEOUT as STANDS_STILL,
        PENDING_NO_OPS_MAX as UNCHANGED_MAX, POWER_ON_REPEAT_WINDOW_S as ON_AGAIN_WITHIN_S,
        POWER_ON_REPEATS as OWED_ON_AGAIN, POWER_ON_RETRY_DELAY as OWED_ON_PAUSE,
        POWER_ON_RETRY_DELAY_MAX as OWED_ON_PAUSE_MAX,
        POWER_ON_SAVE_INTERVAL_S as OWED_ON_RENEWED_S, POWER_ON_TAKEOVER_DELAY as OWED_ON_PATIENCE,
        PROBATION_DOUBLINGS_MAX as FALLS_REMEMBERED, RACE_CLIENT_TIMEOUT as RACE_IS_LONG,
        RACE_CLOUD_SLOT as RACE_HANDICAP_OF_CLOUDS, RACE_FIRST_SLOT_DELAY as RACE_PATIENCE,
        RACE_QUERY_INTERVAL as RACE_LOOKS_AGAIN, RACE_RETRY_DELAY as RACE_AGAIN,
        RACE_RETRY_DELAY_MAX as RACE_AGAIN_MAX, RACE_SECOND_SLOT_DELAY as RACE_HANDICAP,
        REJOIN_GRACE as RETURNS_TOGETHER, REJOIN_GRACE_COOLDOWN as RETURNS_AGAIN,
        REJOIN_PROBATION as FOLLOWS_AGAIN, REJOIN_PROBATION_MAX as FOLLOWS_AGAIN_MAX,
        REMEMBERED_INCARNATIONS as REMEMBERED_LIVES, REMEMBERED_REQUESTS as REMEMBERED_ORDERS,
        RESEND_ACTION_REQUEST as RESEND_ORDER, RESEND_LINK_TEST as RESEND_TRIAL,
        RESEND_MISWIRED_DEVICES as RESEND_STRANGERS, RESEND_RAFT_JOIN as RESEND_SEAT,
        RESTART_BURST_MAX as RESTARTS_AT_ONCE, RESTART_BURST_WINDOW as RESTARTS_IN_A_ROW_WITHIN,
        RESYNC_TIMEOUT as LEARNS_STILL, ROUND_ELAPSED_MAX as STEP_MAX,
        SLOW_SCHEDULER_THRESHOLD as PLAN_PATIENCE, SUMMARY_ACTIONS_MAX as PLAN_ACTIONS_TOLD,
        TRANSITION_BACKOFF as CALM_DOWN, TRANSITION_BURST_MAX as PLANS_IN_A_ROW,
        UNFENCE_RETRY_DELAY as LET_IN_PAUSE, VOTER_SILENCE_MAX as FALTERS,
        WATCHDOG_FEED_INTERVAL as FEED_EVERY, WATCHDOG_RESET_GRACE as BITES_WITHIN,
    };
}

pub(crate) mod membership_follower_progress_aliases {
    pub use crate::follower_progress::{FollowerProgress as Following, LeaderLog as Log};
}

pub(crate) mod planner_aliases {
    pub use crate::planner::{
        ExpectedEffect as ExpectedEnd, ExpectedResult as Expected, SchedulerContext as Restraint,
        SchedulerHistory as Lately, SchedulerJob as PlanJob, SchedulerResult as PlanMade,
        SchedulerRunId as Ticket, TransitionReasons as Reasons, TransitionRejection as Refusal,
    };
}

pub(crate) mod report_aliases {
    pub use crate::report::{
        NO_FENCE_DEVICE_WARNING as NO_FENCER, PendingFencing as FencingNow,
        SchedulerContext as Restraint, problems as trouble, removed_node_settings as said,
    };
}

pub(crate) mod report_votes_aliases {
    pub use crate::report::votes::{even_votes_warning as even, voter_count as voters};
}

pub(crate) mod state_aliases {
    pub use crate::state::{
        AppliedEntry as Applied, DampenedAttribute as Dampened, FIRST_REMOTE_ID as FIRST_REMOTE,
        ManualFenceRequest as FenceAsked, OperationOutcome as Ended, ProposalOutcome as Answer,
        RemoteNode as Remote, RemovedNode as Gone, StateChange as News,
    };
}

pub(crate) mod status_snapshot_aliases {
    pub use crate::status_snapshot::StatusSnapshot as Sight;
}

pub(crate) mod table_aliases {
    pub use crate::table::InstanceTable as Table;
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use std::collections::{BTreeMap, BTreeSet};

    use rota_cib::Cib;
    use rota_cib::status::ResourceHistory;
    use rota_cib::zone::Zone;
    use rota_executor::Now;
    use rota_executor::action_request::{ActionRequest, ActionRequestId, FencingToken};
    use rota_fencing::Proof;
    use rota_fencing::lifecycle::PowerState;
    use rota_ids::{BootId, Incarnation, Moment, NodeId, NodeName, Term, Text, WallTime};
    use rota_membership::Reachability;
    use rota_protocol::entry::{CodecError, Entry, Member};
    use rota_protocol::message::Message;
    use rota_protocol::pending_actions::PendingActions;
    use rota_protocol::watchdog::ArmedWatchdogRecord;
    use rota_replica::LogStore;
    use rota_transition::{AbortReason, Action, ActionId};

    use crate::consensus::proposals::ProposalPurpose;
    use crate::controller::{Controller, ControllerContext, OrderingRelations};
    use crate::follower_progress::FollowerProgress;
    use crate::planner::{SchedulerRunId, TransitionReasons};
    use crate::state::{ClusterState, OperationOutcome, RemoteNode, RemovedNode, Watchdogs};
    use crate::status_snapshot::StatusSnapshot;
    use crate::table::InstanceTable;
    use crate::{Effect, Node, SchedulerJob, SchedulerResult};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl ClusterState {
        pub fn proof_in_words(&self, proof: &Proof) -> String {
            self.describe_fencing_proof(proof)
        }

        pub fn changes_nothing(&self, entry: &Entry) -> bool {
            self.is_noop(entry)
        }

        pub fn knows_token(&self, digest: &[u8; 32]) -> bool {
            self.has_join_token(digest)
        }

        pub fn runs_nothing(&self, node: NodeId) -> bool {
            self.is_idle_witness(node)
        }

        pub fn guest_in(&self, resource: &str) -> Option<NodeId> {
            self.guest_of_resource(resource)
        }

        pub fn hosts(&self) -> impl Iterator<Item = &Member> {
            self.fenceable_hosts()
        }

        pub fn may_have_power(&self, remote: &RemoteNode) -> bool {
            self.may_be_powered_on(remote)
        }

        pub fn last_ended(&self, node: NodeId) -> Option<Incarnation> {
            self.last_ended_incarnation(node)
        }

        pub fn has_ended(&self, node: NodeId, boot: BootId) -> bool {
            self.has_boot_ended(node, boot)
        }

        pub fn life_left_behind(&self, node: NodeId) -> Option<Incarnation> {
            self.departed_with_resources(node)
        }

        pub fn power(&self, name: &NodeName) -> PowerState {
            self.power_state(name)
        }

        pub fn spared(&self) -> BTreeSet<(Text, NodeName)> {
            self.fencing_exemptions()
        }

        pub fn table(&self) -> Option<&InstanceTable> {
            self.instance_table()
        }

        pub fn level_of(&self, name: &NodeName) -> u32 {
            self.announced_level(name)
        }

        pub fn level(&self) -> u32 {
            self.feature_level()
        }

        pub fn older_than(&self, level: u32) -> Vec<&NodeName> {
            self.members_below_level(level)
        }

        pub fn keys_wait_for(&self) -> Vec<NodeName> {
            self.nodes_pending_rotation()
        }

        pub fn of_log(snapshot: &[u8], entries: &[Vec<u8>]) -> Result<Self, CodecError> {
            Self::replay_log(snapshot, entries)
        }

        pub fn survivor(
            snapshot: &[u8],
            entries: &[Vec<u8>],
            survivor: NodeId,
            at: WallTime,
        ) -> Result<(Self, Vec<RemovedNode>), CodecError> {
            Self::recover_single_node(snapshot, entries, survivor, at)
        }

        pub fn founded(entry: &Entry, at: WallTime) -> Self {
            Self::bootstrap(entry, at)
        }

        pub fn founded_at_level(entry: &Entry, at: WallTime, level: u32) -> Self {
            Self::bootstrap_at_level(entry, at, level)
        }

        pub fn left_running(&self) -> BTreeMap<NodeName, Vec<ResourceHistory>> {
            self.resources_left_running()
        }

        pub fn doubted(&self) -> BTreeSet<(Text, NodeName)> {
            self.instances_needing_probe()
        }

        pub fn migrating_to(&self, node: &NodeName) -> BTreeSet<Text> {
            self.incoming_migrations(node)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Controller {
        pub fn planned(
            &mut self,
            result: SchedulerResult,
            may_act: bool,
            context: &mut ControllerContext<'_>,
        ) {
            self.handle_scheduler_result(result, may_act, context)
        }

        pub fn synced(
            &mut self,
            from: NodeId,
            term: Term,
            in_flight: Vec<ActionRequest>,
            context: &mut ControllerContext<'_>,
        ) {
            self.handle_sync_reply(from, term, in_flight, context)
        }

        pub fn take_over(
            &mut self,
            node: NodeId,
            in_flight: impl IntoIterator<Item = ActionRequest>,
        ) {
            self.adopt_requests(node, in_flight)
        }

        pub fn node_restarted(&mut self, node: NodeId) {
            self.resend_after_restart(node)
        }

        pub fn node_lost(&mut self, node: NodeId, context: &mut ControllerContext<'_>) {
            self.handle_node_lost(node, context)
        }

        pub fn node_gone(&mut self, node: NodeId, context: &mut ControllerContext<'_>) {
            self.handle_node_down(node, context)
        }

        pub fn node_ended(
            &mut self,
            target: &NodeName,
            id: Option<NodeId>,
            context: &mut ControllerContext<'_>,
        ) {
            self.handle_node_fenced(target, id, context)
        }

        pub fn has_overslept(&mut self, context: &mut ControllerContext<'_>) {
            self.handle_event_loop_stall(context)
        }

        pub fn taken(&mut self, request_id: ActionRequestId) {
            self.handle_request_ack(request_id)
        }

        pub fn refused(&mut self, request_id: ActionRequestId, newest_token: FencingToken) {
            self.handle_request_refused(request_id, newest_token)
        }

        pub fn operation_ended(
            &mut self,
            request_id: Option<ActionRequestId>,
            key: &Text,
            outcome: OperationOutcome,
            context: &mut ControllerContext<'_>,
        ) {
            self.handle_operation_result(request_id, key, outcome, context)
        }

        pub fn end_is_void(
            &mut self,
            request_id: ActionRequestId,
            context: &mut ControllerContext<'_>,
        ) {
            self.abandon_request(request_id, context)
        }

        pub fn change_made(
            &mut self,
            transition: u64,
            action: ActionId,
            context: &mut ControllerContext<'_>,
        ) {
            self.handle_action_committed(transition, action, context)
        }

        pub fn may_begin(
            &mut self,
            transition: u64,
            action: ActionId,
            context: &mut ControllerContext<'_>,
        ) {
            self.handle_prerequisite_committed(transition, action, context)
        }

        pub fn doings(&self, state: &ClusterState) -> PendingActions {
            self.pending_actions(state)
        }

        pub const fn was_refused(&self) -> bool {
            self.was_transition_rejected()
        }

        pub fn stuck(&self) -> &BTreeMap<Text, Text> {
            self.blocked_resources()
        }

        pub fn in_zone(self, zone: Zone) -> Self {
            self.with_time_zone(zone)
        }

        pub fn began(&self) -> Moment {
            self.elected_at()
        }

        pub fn transition(&self) -> u64 {
            self.transition_number()
        }

        pub fn token(&self, state: &ClusterState) -> FencingToken {
            self.fencing_token(state)
        }

        pub fn stale(&mut self, reason: AbortReason, context: &mut ControllerContext<'_>) {
            self.abort_transition(reason, context)
        }

        pub fn tell_when_idle(&mut self, node: NodeId, request_id: u64) {
            self.add_idle_waiter(node, request_id)
        }

        pub fn idle_askers(&mut self, is_node_idle: bool) -> Vec<(NodeId, u64)> {
            self.take_idle_waiters(is_node_idle)
        }

        pub fn has_fresh_plan(&self) -> bool {
            self.is_transition_current()
        }

        pub fn may_end_together(&self) -> bool {
            self.is_cluster_shutdown_ready()
        }

        pub fn to_be_let_in(&self) -> Vec<(NodeName, ProposalPurpose)> {
            self.pending_unfencing()
        }

        pub fn needed(&self, state: &ClusterState) -> BTreeSet<Text> {
            self.members_needed_for_quorum(state)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl FollowerProgress {
        pub fn sent(&mut self, to: NodeId, message: &Message) {
            self.record_request(to, message)
        }

        pub fn answered(&mut self, from: NodeId, message: &Message, term: Term) {
            self.record_reply(from, message, term)
        }

        pub fn may_belong(&self, node: NodeId, is_member: bool) -> bool {
            self.is_eligible(node, is_member)
        }

        pub fn faltering(&self) -> impl Iterator<Item = NodeId> {
            self.slow_nodes()
        }

        pub fn fallen(&self) -> BTreeSet<NodeId> {
            self.unresponsive_nodes()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl OrderingRelations {
        pub fn of(cib: &Cib) -> Self {
            Self::from_cib(cib)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl RemoteNode {
        pub fn is_given_up(&self) -> bool {
            self.is_being_recovered()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl SchedulerJob {
        pub fn failed(run_id: SchedulerRunId, reason: Text) -> SchedulerResult {
            Self::failed_result(run_id, reason)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl StatusSnapshot {
        pub fn of<S: LogStore>(node: &Node<S>) -> Self {
            Self::capture(node)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl TransitionReasons {
        pub fn of(&self, action: &Action) -> Option<&Text> {
            self.for_action(action)
        }

        pub fn stuck(&self) -> &BTreeMap<Text, Text> {
            self.blocked_resources()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Watchdogs {
        pub fn of(&self, node: NodeId, boot: BootId) -> Option<ArmedWatchdogRecord> {
            self.armed_in_boot(node, boot)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl<S: LogStore> Node<S> {
        pub fn listens_to(&self, from: NodeId) -> bool {
            self.accepts_messages_from(from)
        }

        pub fn is_quiet(&self, node: NodeId) -> bool {
            self.has_missed_heartbeats(node)
        }

        pub fn goodbyes(&self) -> impl Iterator<Item = (NodeId, Incarnation)> {
            self.departed_peers()
        }

        pub fn hearing(&self) -> &Reachability {
            self.reachability()
        }

        pub fn can_be_spared(&self) -> bool {
            self.others_keep_quorum()
        }

        pub fn is_overdue(&self, now: Moment) -> bool {
            self.is_watchdog_overdue(now)
        }

        pub fn needed(&self) -> BTreeSet<Text> {
            self.members_needed_for_quorum()
        }

        pub fn doings(&self) -> PendingActions {
            self.pending_actions()
        }

        pub fn stuck(&self) -> BTreeMap<Text, Text> {
            self.blocked_reasons()
        }

        pub fn pending(&self) -> Vec<Text> {
            self.pending_action_lines()
        }

        pub fn why_not_finalize(&self, level: u32) -> Option<Text> {
            self.finalize_blocker(level)
        }

        pub fn early(&mut self, now: Now) -> Vec<Effect> {
            self.take_early_messages(now)
        }

        pub fn has_more(&self) -> bool {
            self.has_more_effects()
        }
    }
}
