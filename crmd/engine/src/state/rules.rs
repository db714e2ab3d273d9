//! Which parts of the state a log entry changes, and in what order.
//!
//! The rules hold no data, and change the cluster state only through its components.

pub(crate) mod changes;
pub(crate) mod fencing;
mod management;
pub(crate) mod membership;
pub(crate) mod node_list;
pub(crate) mod operations;
pub(crate) mod remote_nodes;
mod scheduled_attributes;
mod sole_member;
pub(super) mod tickets;

use rota_fencing::lifecycle::ManualFenceRequest;
use rota_types::WallTime;

use super::credentials::Credentials;
use super::instances::Instances;
use super::links::Links;
use super::settings::Settings;
use super::{ApplyError, ClusterState, OperationOutcome, StateChange, release_0_4};
use crate::protocol::entry::{Entry, Member};
use crate::protocol::level::RELEASE_0_5;

/// Applies a log entry. Returns the new member if the entry adds a node.
pub(crate) fn apply(
    state: &mut ClusterState,
    entry: &Entry,
    at: WallTime,
    changes: &mut Vec<StateChange>,
) -> Result<Option<Member>, ApplyError> {
    match entry {
        Entry::Change(_)
        | Entry::Private { .. }
        | Entry::Dampened(_)
        | Entry::Released { .. }
        | Entry::SettingChanged(_)
        | Entry::LastingAttribute(..) => apply_to_cib(state, entry, at, changes)?,
        Entry::Dispatch(..)
        | Entry::Report(..)
        | Entry::Result(..)
        | Entry::Executor { .. }
        | Entry::Cancelled { .. }
        | Entry::Migrating { .. }
        | Entry::PromotionHold(..)
        | Entry::ConfirmStopped(..)
        | Entry::Validation(..) => apply_to_instances(state, entry, at, changes)?,
        Entry::Verdict(..)
        | Entry::FencingNote(..)
        | Entry::FenceRequested { .. }
        | Entry::FencingCancelled { .. }
        | Entry::Watchdog { .. }
        | Entry::FencingResult(..)
        | Entry::PowerReadings(..)
        | Entry::WatchdogArmed(..)
        | Entry::PowerOffTime(..) => apply_to_fencing(state, entry, at, changes)?,
        Entry::TokenCreated { .. }
        | Entry::KeyRotationStarted(..)
        | Entry::KeyStepCompleted { .. }
        | Entry::LinkChangeRequested(..)
        | Entry::LinkChangeTested { .. }
        | Entry::DetectionTime(..)
        | Entry::ApiToken(..)
        | Entry::QuorumDevice(..) => apply_to_connections(state, entry, at, changes)?,
        Entry::View(_)
        | Entry::Removed { .. }
        | Entry::Remote(_)
        | Entry::PoweredRemotes(_)
        | Entry::AbsentAtColdStart(..)
        | Entry::Interruptions(_) => apply_to_nodes(state, entry, at, changes)?,
        Entry::Rejected { why } => return Err(ApplyError::Rejected(why.clone())),
        Entry::Admitted { digest, name, links, witness } => {
            let member = node_list::add_node(state, digest, (name, *witness), links, at)?;
            changes.push(StateChange::Roster);
            return Ok(Some(member));
        }
        Entry::Finalize { level } => finalize(state, *level, changes),
        Entry::Import(snapshot) => {
            *state = ClusterState::decode(snapshot).map_err(|_| ApplyError::UnsupportedEntry)?
        }
        Entry::Ticket(it, _) => tickets::update(state, &it.id, &it.actions, at, changes)?,
        Entry::TicketExpired(id, expiry) => tickets::expire(state, id, *expiry, at, changes)?,
        Entry::TicketRevoked(id, granted) => {
            tickets::revoke_grant(state, id, granted.as_ref(), at, changes)?
        }
        Entry::Management(next) => management::record(state, next, changes),
        Entry::Rolling(update, user) => {
            state.rolling_job = Some(update.apply(state.rolling_job.as_ref(), user, at)?)
        }
        Entry::Command(_) => {}
    }
    Ok(None)
}

/// Applies an entry that writes the CIB or an attribute.
fn apply_to_cib(
    state: &mut ClusterState,
    entry: &Entry,
    at: WallTime,
    changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    match entry {
        Entry::Dampened(request) => changes::dampen(state, request, at, changes),
        Entry::Released { name } => changes::flush_dampened(state, name, at, changes),
        Entry::SettingChanged(setting) => changes::apply_setting(state, setting, at, changes),
        Entry::LastingAttribute(node, name, value) => {
            changes::write_lasting_attribute(state, (node, name, value), at, changes)
        }
        _ => changes::apply_write(state, entry, at, changes),
    }
}

/// Applies an entry about the operations of resources.
fn apply_to_instances(
    state: &mut ClusterState,
    entry: &Entry,
    at: WallTime,
    changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    match entry {
        Entry::Dispatch(request) => operations::dispatch(state, request)?,
        Entry::Report(report) => operations::apply_report(state, report, at, changes)?,
        Entry::Result(result) => release_0_4::apply_late_result(state, result, at, changes)?,
        Entry::Executor { node, event } => {
            operations::apply_executor_event(state, *node, event, at, changes)?
        }
        Entry::Cancelled { node, order, resource, operation, interval } => {
            Instances::new(state).cancel_monitor(node, resource, operation, *interval);
            let key = format!("cancel {resource}_{operation}_{interval}").into();
            let (order, node) = (Some(*order), node.clone());
            changes.push(StateChange::Operation {
                order,
                node,
                key,
                ended: OperationOutcome::Cancelled,
            });
        }
        // Nothing to do: the instance table learns of a migration from the logged operation request.
        Entry::Migrating { .. } => {}
        Entry::PromotionHold(holder, update) => {
            let before = state.held_promotions();
            state.update_promotion_hold(*holder, update);
            changes.extend((state.held_promotions() != before).then_some(StateChange::ProbeDue));
        }
        Entry::ConfirmStopped(it) => operations::confirm_stopped(state, it, at, changes)?,
        Entry::Validation(request) if request.intent.op == rota_instance::Op::Notify => {
            operations::dispatch(state, request)?
        }
        _ => return Err(ApplyError::UnsupportedEntry),
    }
    Ok(())
}

/// Applies an entry about the presence of members or remote nodes.
fn apply_to_nodes(
    state: &mut ClusterState,
    entry: &Entry,
    at: WallTime,
    changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    match entry {
        Entry::View(view) => membership::apply(state, view, at, changes)?,
        Entry::Removed { node, keys } => {
            node_list::remove_node(state, *node, keys.as_deref(), at, changes)?
        }
        Entry::Remote(events) => remote_nodes::apply_events(state, events, at, changes)?,
        Entry::PoweredRemotes(nodes) => sole_member::on_power_checked(state, nodes, at, changes)?,
        Entry::AbsentAtColdStart(nodes, incarnation) => {
            changes.push(StateChange::Status);
            for node in nodes {
                membership::expire_departure(state, *node, *incarnation, at)?;
            }
        }
        Entry::Interruptions(interruptions) => state.record_interruptions(interruptions, at),
        _ => return Err(ApplyError::UnsupportedEntry),
    }
    Ok(())
}

/// Applies an entry about fencing or watchdogs.
fn apply_to_fencing(
    state: &mut ClusterState,
    entry: &Entry,
    at: WallTime,
    changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    match entry {
        Entry::Verdict(verdict) => fencing::apply_verdict(state, verdict, at, changes)?,
        Entry::FencingNote(job) => fencing::record_job(state, job, None, at),
        Entry::FenceRequested { target, goal, by, incarnation } => {
            let request =
                ManualFenceRequest { goal: *goal, by: by.clone(), incarnation: *incarnation };
            fencing::add_request(state, target, request, at, changes)?;
        }
        Entry::FencingCancelled { target, by } => {
            fencing::cancel_request(state, target, by, at, changes)?
        }
        Entry::Watchdog { node, boot, word } => fencing::update_watchdog(state, *node, *boot, word),
        Entry::FencingResult(job, cause) => fencing::record_job(state, job, Some(cause), at),
        Entry::PowerReadings(readings) => state.record_power_readings(readings),
        Entry::WatchdogArmed(node, boot, device) => {
            fencing::arm_watchdog(state, *node, *boot, *device)
        }
        Entry::PowerOffTime(node, time) => state.record_power_off_time(*node, *time),
        _ => return Err(ApplyError::UnsupportedEntry),
    }
    Ok(())
}

/// Applies an entry about credentials, links or their settings.
fn apply_to_connections(
    state: &mut ClusterState,
    entry: &Entry,
    at: WallTime,
    changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    match entry {
        Entry::TokenCreated { digest, expires } => {
            Credentials::new(state).add_token(*digest, *expires)
        }
        Entry::KeyRotationStarted(keys) => Credentials::new(state).request_rotation(keys)?,
        Entry::KeyStepCompleted { node, number, step } => {
            Credentials::new(state).record_step(*node, *number, *step)
        }
        Entry::LinkChangeRequested(request) => Links::new(state).start_trial(request)?,
        Entry::LinkChangeTested { node, number, refused } => {
            let passed = Links::new(state).record_test(*node, *number, refused.as_ref());
            node_list::commit_link_change(state, passed, changes);
        }
        Entry::DetectionTime(time) => Settings::new(state).set_detection_time(*time)?,
        Entry::ApiToken(change, _) => state.api_tokens.apply(change, at)?,
        Entry::QuorumDevice(device, _) => node_list::set_quorum_device(state, device.as_deref())?,
        _ => return Err(ApplyError::UnsupportedEntry),
    }
    Ok(())
}

fn finalize(state: &mut ClusterState, level: u32, changes: &mut Vec<StateChange>) {
    if level >= RELEASE_0_5 && state.feature_level < RELEASE_0_5 {
        release_0_4::migrate(state);
    }
    // A daemon that finds a level above its own exits.
    state.feature_level = state.feature_level.max(level);
    changes.push(StateChange::ProbeDue);
}
