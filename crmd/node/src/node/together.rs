//! Applies cluster-wide changes, such as keys and links, to this host.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_ids::{LinkId, Moment, NodeId, Text};
use rota_replica::LogStore;

use crate::consensus::proposals::Purpose;
use crate::event::{Effect, Followed, Now};
use crate::limits::{REMOVED_WITHIN, RESEND_KEYS, RESEND_TRIAL};
use crate::protocol::entry::Entry;
use crate::protocol::keys::{KeyChange, KeySet, Step};
use crate::protocol::level::KEYS;
use crate::protocol::links::LinkTrial;

use super::Node;

/// The latest requests to the host, and their times.
#[derive(Default)]
pub(super) struct Asked {
    keys: Option<(u64, Step, Moment)>,
    /// The latest key rotation step that this incarnation has completed.
    has_followed: Option<(u64, Step)>,
    links: Option<(u64, Moment)>,
    /// The feature level that the host has recorded.
    pub(super) kept_level: u32,
    /// The applied failure detection time.
    lost_after: Option<Duration>,
    /// The applied link priorities.
    priorities: BTreeMap<LinkId, u8>,
    /// The applied link mode.
    mode: crate::protocol::common::LinkMode,
    /// The applied cluster name.
    name: Text,
    /// For each node being removed: the new keys, and since when the removal could have been committed.
    pub(super) keys_without: Vec<(NodeId, Box<KeySet>, Moment)>,
}

impl<S: LogStore> Node<S> {
    /// Rotates the keys once a removed node has left Raft and can no longer read the log.
    pub(super) fn change_keys_without(&mut self, now: Now) {
        if self.host_asked.keys_without.is_empty() {
            return;
        }
        let members = self.replica.members();
        let seats = members.voters.iter().chain(&members.learners).chain(&members.outgoing);
        let seats: BTreeSet<NodeId> = seats.copied().collect();
        let is_quorate = self.is_quorate();
        for (node, keys, mut since) in std::mem::take(&mut self.host_asked.keys_without) {
            let is_node = self.state.roster.contains_key(&node);
            if !is_quorate {
                since = now.moment;
            }
            if is_node && now.moment.since(since) > REMOVED_WITHIN {
                // The removal was refused.
                continue;
            }
            if is_node || seats.contains(&node) {
                self.host_asked.keys_without.push((node, keys, since));
            } else if self.state.level() >= KEYS {
                self.proposals.submit(now, Entry::KeysMade(keys), Purpose::Plain);
            }
        }
    }

    /// Requests the host's part of each change, and repeats unconfirmed requests.
    pub(super) fn go_together(&mut self, now: Now) {
        self.announce_level(now);
        self.change_keys_without(now);
        if self.host_asked.lost_after != self.state.lost_after {
            self.host_asked.lost_after = self.state.lost_after;
            self.todo.push(Effect::LostAfter(self.state.lost_after));
        }
        if self.host_asked.priorities != self.state.link_priorities {
            self.host_asked.priorities.clone_from(&self.state.link_priorities);
            self.todo.push(Effect::Prefer(self.state.link_priorities.clone()));
        }
        if self.host_asked.mode != self.state.link_mode {
            self.host_asked.mode = self.state.link_mode;
            self.todo.push(Effect::LinkMode(self.state.link_mode));
        }
        // Skip the old names that a log replay passes through.
        if self.host_asked.name != self.state.name
            && self.state.is_member(self.config.me, self.config.life)
        {
            self.host_asked.name = self.state.name.clone();
            self.todo.push(Effect::Named(self.state.name.clone()));
        }
        if let Some(change) = self.state.keys.as_ref().filter(|change| self.is_due(now, change)) {
            self.host_asked.keys = Some((change.number, change.step, now.moment));
            self.todo.push(Effect::Keys(Box::new(change.clone())));
        }
        if let Some(trial) = self.state.links.as_ref().filter(|trial| self.is_to_try(now, trial)) {
            self.host_asked.links = Some((trial.number, now.moment));
            self.todo.push(Effect::TryLinks(Box::new(trial.clone())));
        }
    }

    fn is_due(&self, now: Now, change: &KeyChange) -> bool {
        match self.host_asked.keys {
            Some((number, step, at)) if (number, step) == (change.number, change.step) => {
                // No node waits for the last step, but a full disk must not leave the old keys valid forever.
                let is_done = match change.is_open() {
                    true => change.done.contains(&self.config.me),
                    false => self.host_asked.has_followed == Some((number, step)),
                };
                !is_done && now.moment.since(at) >= RESEND_KEYS
            }
            Some(_) | None => true,
        }
    }

    fn is_to_try(&self, now: Now, trial: &LinkTrial) -> bool {
        let is_done = trial.outcome.is_some() || trial.agreed.contains(&self.config.me);
        let was_asked = self.host_asked.links.is_some_and(|(number, at)| {
            number == trial.number && now.moment.since(at) < RESEND_TRIAL
        });
        !is_done && !was_asked && self.state.is_member(self.config.me, self.config.life)
    }

    /// Reports to the cluster that the host has completed its part.
    pub(super) fn followed(&mut self, now: Now, followed: Followed) {
        let node = self.config.me;
        let entry = match followed {
            Followed::Keys { number, step } => {
                self.host_asked.has_followed = Some((number, step));
                let is_present = |change: &KeyChange| {
                    let is_told = change.done.contains(&node);
                    change.is_open() && !is_told && (change.number, change.step) == (number, step)
                };
                let is_waited_for = self.state.keys.as_ref().is_some_and(is_present);
                is_waited_for.then_some(Entry::KeysFollowed { node, number, step })
            }
            Followed::Links { number, refused } => {
                let is_present =
                    |trial: &LinkTrial| trial.number == number && trial.outcome.is_none();
                let is_waited_for = self.state.links.as_ref().is_some_and(is_present);
                is_waited_for.then_some(Entry::LinksTried { node, number, refused })
            }
            Followed::Watchdog(shown) => return self.watchdog_shows(shown),
        };
        if let Some(entry) = entry {
            self.proposals.submit(now, entry, Purpose::Plain);
        }
    }
}
