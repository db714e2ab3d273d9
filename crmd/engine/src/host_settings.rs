//! Applies cluster-wide changes, such as keys and links, to this host.

use std::collections::BTreeMap;

use rota_types::{LinkId, Moment, NodeId, Text};

use crate::context::Context;
use crate::event::Output;
use crate::limits::{NODE_REMOVAL_TIMEOUT, RESEND_KEYS, RESEND_LINK_TEST};
use crate::protocol::cluster_settings::LinkMode;
use crate::protocol::entry::Entry;
use crate::protocol::keys::{KeyRotation, KeySet, RotationStep};
use crate::protocol::links::LinkTrial;
use crate::protocol::timers::Timers;
use crate::unit_guards::SentGuards;

/// The settings that the host was last asked to apply.
#[derive(Default)]
pub(crate) struct HostSettings {
    requested_key_step: Option<(u64, RotationStep, Moment)>,
    completed_key_step: Option<(u64, RotationStep)>,
    requested_link_trial: Option<(u64, Moment)>,
    feature_level: u32,
    timers: Option<Timers>,
    link_priorities: BTreeMap<LinkId, u8>,
    link_mode: LinkMode,
    cluster_name: Text,
    guards: SentGuards,
    /// For each node being removed: the replacement keys, and the start of the wait for the removal's commit.
    keys_after_removal: Vec<(NodeId, Box<KeySet>, Moment)>,
}

impl HostSettings {
    /// Asks the daemon to apply each cluster-wide change on this host, and repeats unconfirmed requests.
    pub fn advance(&mut self, cx: &mut Context) {
        self.propose_due_keys(cx);
        let (state, now) = (&cx.state, cx.now.moment);
        let timers = cx.timers();
        if self.timers.replace(timers) != Some(timers) {
            cx.outputs.push(Output::SetTimers(timers));
        }
        if self.link_priorities != state.link_priorities {
            self.link_priorities.clone_from(&state.link_priorities);
            cx.outputs.push(Output::SetLinkPriorities(state.link_priorities.clone()));
        }
        if self.link_mode != state.link_mode {
            self.link_mode = state.link_mode;
            cx.outputs.push(Output::SetLinkMode(state.link_mode));
        }
        // Apply the cluster name only as a member, which skips the old names in a log replay.
        if self.cluster_name != state.name && cx.is_member() {
            self.cluster_name = state.name.clone();
            cx.outputs.push(Output::SaveClusterName(state.name.clone()));
        }
        if cx.is_member() {
            let name = Some(cx.config.name.as_str()).filter(|_| !state.is_witness(cx.config.me));
            cx.outputs.extend(self.guards.update(name, state).map(Output::GuardUnits));
        }
        if let Some(change) = state.keys.as_ref().filter(|it| self.is_key_step_due(it, cx)) {
            self.requested_key_step = Some((change.number, change.step, now));
            cx.outputs.push(Output::RotateKeys(Box::new(change.clone())));
        }
        if let Some(trial) = state.links.as_ref().filter(|it| self.is_link_trial_due(it, cx)) {
            self.requested_link_trial = Some((trial.number, now));
            cx.outputs.push(Output::TryLinks(Box::new(trial.clone())));
        }
    }

    /// Asks the daemon to save the cluster's feature level, so that an older daemon refuses to start.
    pub fn record_feature_level(&mut self, cx: &mut Context) {
        if cx.state.feature_level > self.feature_level {
            self.feature_level = cx.state.feature_level;
            cx.replica.request_commit_save();
            cx.outputs.push(Output::RecordLevel(self.feature_level));
        }
    }

    /// Rotates the keys once a removed node has left Raft and can no longer read the log.
    pub fn rotate_keys_after_removal(&mut self, node: NodeId, keys: Box<KeySet>, now: Moment) {
        self.keys_after_removal.push((node, keys, now));
    }

    pub fn key_step_completed(&mut self, number: u64, step: RotationStep, cx: &mut Context) {
        self.completed_key_step = Some((number, step));
        let node = cx.config.me;
        let is_awaited = |it: &KeyRotation| {
            it.is_in_progress()
                && !it.done.contains(&node)
                && (it.number, it.step) == (number, step)
        };
        if cx.state.keys.as_ref().is_some_and(is_awaited) {
            cx.propose(Entry::KeyStepCompleted { node, number, step });
        }
    }

    pub fn link_trial_completed(number: u64, error: Option<Text>, cx: &mut Context) {
        if cx.state.links.as_ref().is_some_and(|it| it.number == number && it.outcome.is_none()) {
            cx.propose(Entry::LinkChangeTested { node: cx.config.me, number, refused: error });
        }
    }

    fn propose_due_keys(&mut self, cx: &mut Context) {
        for (node, keys, since) in std::mem::take(&mut self.keys_after_removal) {
            let since = if cx.is_quorate() { since } else { cx.now.moment };
            let is_in_roster = cx.state.roster.contains_key(&node);
            if is_in_roster && cx.now.moment.since(since) > NODE_REMOVAL_TIMEOUT {
                // The node's removal was refused, so discard the replacement keys.
                continue;
            }
            let raft = cx.replica.members();
            if is_in_roster
                || raft
                    .voters
                    .iter()
                    .chain(&raft.learners)
                    .chain(&raft.outgoing)
                    .any(|it| *it == node)
            {
                self.keys_after_removal.push((node, keys, since));
            } else {
                cx.propose(Entry::KeyRotationStarted(keys));
            }
        }
    }

    fn is_key_step_due(&self, change: &KeyRotation, cx: &Context) -> bool {
        let current = (change.number, change.step);
        let Some((.., requested_at)) = self.requested_key_step.filter(|it| (it.0, it.1) == current)
        else {
            return true;
        };
        // Retry the final step too, though no node waits for it: a full disk must not leave old keys valid.
        let is_done = match change.is_in_progress() {
            true => change.done.contains(&cx.config.me),
            false => self.completed_key_step == Some(current),
        };
        !is_done && cx.now.moment.since(requested_at) >= RESEND_KEYS
    }

    fn is_link_trial_due(&self, trial: &LinkTrial, cx: &Context) -> bool {
        let is_done = trial.outcome.is_some() || trial.agreed.contains(&cx.config.me);
        let is_pending =
            |(number, at)| number == trial.number && cx.now.moment.since(at) < RESEND_LINK_TEST;
        !is_done && !self.requested_link_trial.is_some_and(is_pending) && cx.is_member()
    }
}
