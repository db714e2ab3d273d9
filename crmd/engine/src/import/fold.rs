//! Applies old log entries by the current rules, except where an old rule would leave users with something else.
//!
//! The log does not record whether an entry was accepted, and most edits name the version that they build on. One
//! misjudged entry would therefore lose every later change. The recorded logs in `tests/releases` fail if a change of
//! the current rules has that effect, and the old rule then belongs here.

use std::sync::Arc;
use std::time::Duration;

use rota_cib::Cib;
use rota_cib::change::{self, Change, Rules};
use rota_cib::failures;
use rota_fencing::lifecycle::PowerState;
use rota_fencing::{FenceGoal, HistoryEntry, Outcome};
use rota_types::{NodeId, WallTime};
use serde::Deserialize;
use serde::de::IgnoredAny;

use super::{first_release, services};
use crate::protocol::entry::{CodecError, Entry, Proposal};
use crate::protocol::keys::KeyRotation;
use crate::state::cib_store::CibStore;
use crate::state::deduplication::Deduplication;
use crate::state::lifecycle::Lifecycle;
use crate::state::release_0_4::{self, LEVEL_ATTRIBUTE};
use crate::state::{ClusterState, rules};

/// From this level on, a key rotation can replace one that is in progress.
const REPLACED_ROTATIONS: u32 = 5;
/// From this level on, the cluster records the level that all its nodes have announced.
const RECORDED_LEVEL: u32 = 9;
/// From this level on, a promotion deletes the permanent scores of offline nodes.
const OFFLINE_SCORE_RESET: u32 = 10;
/// From this level on, a node stays held off although an earlier reboot powers it on.
const HELD_OFF_DESPITE_REBOOT: u32 = 23;
/// From this level on, only the leader validates edits, and only finalizing raises the level.
const LEADER_VALIDATION: u32 = 30;
/// From this level on, the state has the instance table.
const INSTANCE_TABLE: u32 = 31;
/// From this level on, tickets have rules of their own, and fencings are recorded for Masakari.
const TICKET_LIFECYCLE: u32 = 33;
/// From this level on, the detection time may be long, and a reboot makes a sole member forget its remote nodes.
const SUSPICION: u32 = 34;

const SHORT_DETECTION_TIME_MAX: Duration = Duration::from_secs(30);

/// The state of an old cluster after some of its log.
pub(super) struct Fold {
    state: ClusterState,
    /// While the first release's rules apply: the same log by the rules of the second. That release replayed the log by
    /// its own rules, so if it has continued the log, its entries build on this state.
    by_second_release: Option<Box<ClusterState>>,
}

/// The fields of a snapshot that tell whether the first release's rules apply.
#[derive(Deserialize)]
struct RulesMarker {
    /// Every later release writes this field.
    private: Option<IgnoredAny>,
    /// A later release writes this one while it follows those rules.
    unversioned: Option<IgnoredAny>,
}

impl Fold {
    /// Begins with a state that was decoded from `snapshot`.
    pub fn new(mut state: ClusterState, snapshot: &[u8]) -> Result<Self, CodecError> {
        release_0_4::complete_node_records(&mut state);
        if state.feature_level < INSTANCE_TABLE {
            services::fill_table(&mut state, snapshot)?;
        }
        let marker: RulesMarker = rmp_serde::from_slice(snapshot)?;
        let is_first =
            marker.unversioned.is_some() || state.feature_level == 0 && marker.private.is_none();
        Ok(Self { by_second_release: is_first.then(|| Box::new(state.clone())), state })
    }

    pub const fn state(&self) -> &ClusterState {
        &self.state
    }

    /// Whether the configuration has this `admin_epoch` and `epoch`, by the rules of any release that may have applied
    /// the log.
    pub fn has_version(&self, version: (u64, u64)) -> bool {
        let states = self.by_second_release.as_deref().into_iter().chain([&self.state]);
        states.map(|it| it.cib.header.version).any(|it| (it.admin_epoch, it.epoch) == version)
    }

    pub fn apply(&mut self, proposal: &Proposal) {
        match self.by_second_release.take() {
            Some(mut other) if first_release::knows(&proposal.entry) => {
                apply_once(&mut other, proposal, apply_at_level);
                self.by_second_release = Some(other);
                return apply_once(&mut self.state, proposal, first_release::apply);
            }
            // Only the second release wrote other entries without finalizing first.
            Some(other) if !matches!(proposal.entry, Entry::Finalize { .. }) => self.state = *other,
            _ => {}
        }
        apply_once(&mut self.state, proposal, apply_at_level);
        record_announced_level(&mut self.state);
    }

    /// The state with which the cluster continues. Whatever the fold knows only roughly is dropped or must be probed.
    pub fn to_current_state(&self) -> ClusterState {
        let mut state = self.state.clone();
        services::require_probes(&mut state);
        for node in &mut Arc::make_mut(&mut state.cib).status.nodes {
            (node.history, node.history_id) = Default::default();
            let is_failure = |name: &str| failures::parse_name(name).is_some();
            node.attributes
                .iter_mut()
                .for_each(|set| set.pairs.retain(|it| !it.name.as_deref().is_some_and(is_failure)));
        }
        (state.listed, state.pending_notifications) = Default::default();
        for node in Vec::from_iter(state.remotes().filter(|it| it.epoch > 0).map(|it| it.node.id)) {
            // This fails only for a node that is not enrolled.
            let _ = Arc::make_mut(&mut state.remotes).skip_lost_sessions(node);
        }
        release_0_4::migrate(&mut state);
        state
    }
}

fn apply_once(
    state: &mut ClusterState,
    proposal: &Proposal,
    rule: fn(&mut ClusterState, &Entry, WallTime),
) {
    if Deduplication::new(state).record_if_new(proposal) {
        rule(state, &proposal.entry, proposal.at);
        rules::operations::write_changed_rows_to_cib(state, proposal.at, &mut Vec::new());
    }
}

fn apply_at_level(state: &mut ClusterState, entry: &Entry, at: WallTime) {
    let level = if state.feature_level > 0 { state.feature_level } else { announced_level(state) };
    match entry {
        _ if was_refused(state, entry, at, level) => {}
        Entry::Change(change @ Change::Ticket { .. }) if level < TICKET_LIFECYCLE => {
            let _refused = CibStore::new(state).apply(change, at);
        }
        Entry::Result(result) if level < INSTANCE_TABLE => {
            if services::record_result(state, result) && level >= OFFLINE_SCORE_RESET {
                services::clear_offline_scores(state, result, at);
            }
        }
        Entry::View(_) if level < SUSPICION => {
            let remotes = std::mem::take(&mut state.remotes);
            apply_current(state, entry, at, level);
            state.remotes = remotes;
        }
        _ => apply_current(state, entry, at, level),
    }
}

/// Whether an old rule has refused an entry that the current rules accept.
fn was_refused(state: &ClusterState, entry: &Entry, at: WallTime, level: u32) -> bool {
    match entry {
        Entry::Change(change) if level < LEADER_VALIDATION && change.edits_configuration() => {
            change::apply_with(&mut Cib::clone(&state.cib), change, at, Rules::Level29).is_err()
        }
        Entry::KeyRotationStarted(_) => {
            level < REPLACED_ROTATIONS
                && state.keys.as_ref().is_some_and(KeyRotation::is_in_progress)
        }
        Entry::DetectionTime(time) => level < SUSPICION && *time > Some(SHORT_DETECTION_TIME_MAX),
        _ => false,
    }
}

/// Applies an entry by the current rules, without the side effects that `level` did not have.
pub(super) fn apply_current(state: &mut ClusterState, entry: &Entry, at: WallTime, level: u32) {
    let may_revoke = matches!(entry, Entry::View(_) | Entry::Executor { .. });
    let tickets = (level < TICKET_LIFECYCLE && may_revoke)
        .then(|| std::mem::take(&mut Arc::make_mut(&mut state.cib).status.tickets));
    let _refused = rules::apply(state, entry, at, &mut Vec::new());
    if let Some(tickets) = tickets {
        Arc::make_mut(&mut state.cib).status.tickets = tickets;
    }
    if level < TICKET_LIFECYCLE && !state.remotes.fencings.is_empty() {
        Arc::make_mut(&mut state.remotes).fencings.clear();
    }
    if let Entry::FencingNote(job) = entry
        && level < HELD_OFF_DESPITE_REBOOT
        && job.outcome == Outcome::TurnedOn
        && state.power_state(&job.target) == PowerState::HeldOff
        && let Some(node) = state.node_named(&job.target).map(|it| it.id)
    {
        Lifecycle::new(state).apply_job(
            node,
            &HistoryEntry { goal: FenceGoal::On, ..job.clone() },
            at,
        );
    }
    services::widen(state, entry);
}

/// The lowest level that a member has announced.
fn announced_level(state: &ClusterState) -> u32 {
    let announced = |node: &NodeId| {
        state.private.get(state.name_of(*node)?)?.get(LEVEL_ATTRIBUTE)?.parse().ok()
    };
    state.view.members.keys().map(|node| announced(node).unwrap_or(0)).min().unwrap_or(0)
}

fn record_announced_level(state: &mut ClusterState) {
    let is_whole = state.roster.keys().all(|node| state.view.members.contains_key(node));
    let announced = announced_level(state);
    if state.feature_level < LEADER_VALIDATION && is_whole && announced >= RECORDED_LEVEL {
        state.feature_level = state.feature_level.max(announced);
    }
}
