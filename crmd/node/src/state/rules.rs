//! The rules of feature level 31 and above: which parts of the state a log entry changes, and in what order.
//!
//! The rules hold no data, and change the cluster state only through its components.

pub(crate) mod changes;
pub(crate) mod fencing;
mod management;
pub(crate) mod membership;
pub(crate) mod node_list;
pub(crate) mod operations;
pub(super) mod remote_nodes;
mod scheduled_attributes;
mod sole_member;
pub(super) mod tickets;

use rota_fencing::lifecycle::ManualFenceRequest;
use rota_ids::WallTime;

use super::credentials::Credentials;
use super::instances::Instances;
use super::links::Links;
use super::settings::Settings;
use super::{ApplyError, ClusterState, OperationOutcome, StateChange};
use crate::protocol::entry::{Entry, Member};
use crate::protocol::extension::Extension;

/// Applies a log entry. Returns the new member if the entry adds a node.
pub(crate) fn apply(
    state: &mut ClusterState,
    entry: &Entry,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<Option<Member>, ApplyError> {
    match entry {
        Entry::Found { .. } => return Err(ApplyError::ClusterExists),
        Entry::Rejected { why } => return Err(ApplyError::Rejected(why.clone())),
        Entry::Change(_) | Entry::Private { .. } => {
            changes::apply_write(state, entry, at, state_changes)?
        }
        Entry::Dampened(request) => changes::dampen(state, request, at, state_changes)?,
        Entry::Released { name } => changes::flush_dampened(state, name, at, state_changes)?,
        Entry::Agreed(setting) => changes::apply_setting(state, setting, at, state_changes)?,
        Entry::Dispatch(request) => operations::dispatch(state, request)?,
        Entry::Report(report) => operations::apply_report(state, report, at, state_changes)?,
        Entry::Result(result) => operations::apply_late_result(state, result, at, state_changes)?,
        Entry::Executor { node, event } => {
            operations::apply_executor_event(state, *node, event, at, state_changes)?
        }
        Entry::Cancelled { node, order, resource, operation, interval } => {
            Instances::new(state).cancel_monitor(node, resource, operation, *interval)?;
            let key = format!("cancel {resource}_{operation}_{interval}").into();
            let (order, node) = (Some(*order), node.clone());
            state_changes.push(StateChange::Operation {
                order,
                node,
                key,
                ended: OperationOutcome::Cancelled,
            });
        }
        // Nothing to do: the instance table learns of a migration from the logged operation request.
        Entry::Migrating { .. } => {}
        Entry::View(view) => membership::apply(state, view, at, state_changes)?,
        Entry::Verdict(verdict) => fencing::apply_verdict(state, verdict, at, state_changes)?,
        Entry::FencingNote(job) => fencing::record_job(state, job, None, at),
        Entry::FenceAsked { target, wish, by, life } => {
            let request = ManualFenceRequest { wish: *wish, by: by.clone(), life: *life };
            fencing::add_request(state, target, request, at, state_changes)?;
        }
        Entry::FenceTakenBack { target, by } => {
            fencing::cancel_request(state, target, by, at, state_changes)?
        }
        Entry::Watchdog { node, boot, word } => fencing::update_watchdog(state, *node, *boot, word),
        Entry::Admitted { digest, name, links, witness } => {
            let member = node_list::add_node(state, digest, (name, *witness), links, at)?;
            state_changes.push(StateChange::Roster);
            return Ok(Some(member));
        }
        Entry::Removed { node, keys } => {
            node_list::remove_node(state, *node, keys.as_deref(), at, state_changes)?
        }
        Entry::Remote(events) => remote_nodes::apply_events(state, events, at, state_changes)?,
        Entry::TokenMade { digest, expires } => {
            Credentials::new(state).add_token(*digest, *expires)
        }
        Entry::KeysMade(keys) => Credentials::new(state).request_rotation(keys)?,
        Entry::KeysFollowed { node, number, step } => {
            Credentials::new(state).record_step(*node, *number, *step)
        }
        Entry::LinksWanted(request) => Links::new(state).start_trial(request)?,
        Entry::LinksTried { node, number, refused } => {
            let passed = Links::new(state).record_test(*node, *number, refused.as_ref());
            node_list::commit_link_change(state, passed, state_changes);
        }
        Entry::LostAfter(time) => Settings::new(state).set_detection_time(*time)?,
        Entry::Finalize { level } => {
            Settings::new(state).raise_feature_level(*level);
            Instances::new(state).on_level_raised();
            state_changes.push(StateChange::Doubt);
        }
    }
    Ok(None)
}

/// Applies a log entry of feature level 33 or above.
pub(crate) fn apply_extension(
    state: &mut ClusterState,
    extension: &Extension,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    match extension {
        Extension::Ticket(it, _) => tickets::update(state, &it.id, &it.actions, at, state_changes),
        Extension::TicketExpired(id, expiry) => {
            tickets::expire(state, id, *expiry, at, state_changes)
        }
        Extension::TicketRevoked(id, last_granted) => {
            tickets::revoke_grant(state, id, last_granted.as_ref(), at, state_changes)
        }
        Extension::PromotionHold(holder, update) => {
            let before = state.held_promotions();
            state.update_promotion_hold(*holder, update);
            state_changes.extend((state.held_promotions() != before).then_some(StateChange::Doubt));
            Ok(())
        }
        Extension::Management(next) => management::record(state, next, state_changes),
        Extension::PoweredRemotes(nodes) => {
            sole_member::on_power_checked(state, nodes, at, state_changes)
        }
        Extension::ApiToken(change, _) => state.api_tokens.apply(change, at),
        Extension::Rolling(update, user) => {
            state.rolling_job = Some(update.apply(state.rolling_job.as_ref(), user, at)?);
            Ok(())
        }
        Extension::ConfirmStopped(it) => operations::confirm_stopped(state, it, at, state_changes),
        Extension::Validation(request) if request.intent.op == rota_instance::Op::Notify => {
            operations::dispatch(state, request)
        }
        Extension::FencingResult(job, cause) => {
            fencing::record_job(state, job, Some(cause), at);
            Ok(())
        }
        Extension::AbsentAtColdStart(nodes, incarnation) => {
            state_changes.push(StateChange::Status);
            nodes
                .iter()
                .try_for_each(|node| membership::expire_departure(state, *node, *incarnation, at))
        }
        Extension::QuorumDevice(device, _) => {
            node_list::set_quorum_device(state, device.as_deref())
        }
        Extension::Interruptions(interruptions) => {
            state.record_interruptions(interruptions, at);
            Ok(())
        }
        Extension::PowerReadings(readings) => {
            state.record_power_readings(readings);
            Ok(())
        }
        Extension::WatchdogArmed(node, boot, device) => {
            fencing::arm_watchdog(state, *node, *boot, *device);
            Ok(())
        }
        Extension::LastingAttribute(node, name, value) => {
            changes::write_lasting_attribute(state, (node, name, value), at, state_changes)
        }
        Extension::PowerOffTime(node, time) => {
            state.record_power_off_time(*node, *time);
            Ok(())
        }
        Extension::Command(_) => Ok(()),
        Extension::RequestedBy(_) | Extension::Validation(_) => Err(ApplyError::UnsupportedEntry),
    }
}
