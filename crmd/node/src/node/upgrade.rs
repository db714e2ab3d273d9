//! This node's part in an upgrade: announcing its level, mixed clusters, and finalizing.

use std::time::Duration;

use rota_cib::change::NewValue;
use rota_ids::Text;
use rota_replica::LogStore;

use super::{Error, Node};
use crate::consensus::proposals::Purpose;
use crate::event::{Effect, Now, RequestId};
use crate::protocol::entry::Entry;
use crate::protocol::level::{ATTRIBUTE, AUTOMATIC_MAX, VALIDATED};
use crate::protocol::message::Message;
use crate::retries::Retry;
use crate::state::Answer;

/// A request to finalize must not outlive the command that made it.
const FINALIZE_TIMEOUT: Duration = Duration::from_secs(10);

/// The refusal of a feature that release bbe5289 lacks.
pub(super) const NOT_FINALIZED: &str = "this request needs a newer feature level: upgrade all nodes, then run 'rota upgrade \
     finalize'";

impl<S: LogStore> Node<S> {
    /// Limits the feature level that this node supports. For simulations of mixed clusters.
    pub fn set_level(&mut self, level: u32) {
        self.consistency.update(|own| own.level = level);
    }

    /// The highest feature level that this node supports.
    pub const fn supported_level(&self) -> u32 {
        self.consistency.own().level
    }

    /// The level that this node has yet to announce in the Raft log.
    pub(super) fn unannounced_level(&self) -> Option<u32> {
        let level = self.supported_level().min(AUTOMATIC_MAX);
        let is_needed = self.state.reached < VALIDATED
            && !self.state.is_unversioned()
            && self.state.is_member(self.config.me, self.config.life);
        (is_needed && self.state.level_of(&self.config.name) != level).then_some(level)
    }

    pub(super) fn announce_level(&mut self, now: Now) {
        if let Some(level) = self.unannounced_level()
            && self.retries.take_turn(Retry::TellLevel, now.moment)
        {
            let (node, name) = (self.config.name.clone(), ATTRIBUTE.into());
            let value = NewValue::Set(level.to_string().into());
            self.proposals.submit(now, Entry::Private { node, name, value }, Purpose::Plain);
        }
    }

    /// Has the host record the cluster's level, so that an older daemon refuses to start.
    ///
    /// # Errors
    /// When this node does not support that level.
    pub(super) fn follow_level(&mut self) -> Result<(), Error> {
        let (reached, own) = (self.state.reached, self.supported_level());
        if reached > self.host_asked.kept_level {
            self.host_asked.kept_level = reached;
            self.replica.keep_commit();
            self.todo.push(Effect::KeepLevel(reached));
        }
        if reached > own { Err(Error::Level { reached, own }) } else { Ok(()) }
    }

    /// Why the cluster cannot be raised to `level` now.
    pub fn why_not_finalize(&self, level: u32) -> Option<Text> {
        if self.state.reached >= level {
            return None;
        }
        if !self.is_quorate() {
            return Some("cannot finalize the upgrade: this node has no quorum".into());
        }
        let (statuses, own) = (self.replica_statuses(), self.consistency.own().digest);
        self.state.roster.values().find_map(|node| {
            let status = statuses.get(&node.id).filter(|status| status.level >= level);
            let digests = status.and_then(|status| status.digest).zip(own);
            let problem = match status {
                _ if !self.state.view.members.contains_key(&node.id) => {
                    "is offline; start it with the new release, or remove it"
                }
                None => "runs an older release; upgrade it first",
                Some(status) if status.diverged => "has diverged; 'rota status' shows the repair",
                Some(_) if digests.is_some_and(|(theirs, own)| theirs == own) => return None,
                Some(_) if statuses.len() < self.state.roster.len() => return None,
                Some(_) if statuses.values().any(|other| other.diverged) => return None,
                Some(_) => "has not compared its state with the others yet; try again",
            };
            Some(format!("cannot finalize the upgrade: {} {problem}", node.name).into())
        })
    }

    pub(super) fn finalize(&mut self, now: Now, request: RequestId) {
        let level = self.supported_level();
        match self.why_not_finalize(level) {
            Some(why) => self.refuse(request, why),
            None if self.state.reached >= level => {
                self.tell(request, Answer::Done(self.state.cib.header.version));
            }
            None => self.proposals.submit(now, Entry::Finalize { level }, Purpose::Client(request)),
        }
    }

    /// Rewrites or withdraws the proposals that the cluster's level does not allow.
    pub(super) fn fit_proposals_to_level(&mut self, now: Now) {
        if self.state.reached >= self.supported_level() {
            return;
        }
        let is_finalize = |entry: &Entry| matches!(entry, Entry::Finalize { .. });
        let is_late = |it: &Entry, at| is_finalize(it) && now.moment.since(at) >= FINALIZE_TIMEOUT;
        for request in self.proposals.give_up(is_late) {
            let why = "finalizing the upgrade timed out; run 'rota wait' if actions are pending, then 'rota upgrade status'";
            self.refuse(request, why.into());
        }
        if self.state.is_unversioned() {
            let state = &self.state;
            let is_too_new = |entry: &Entry| !entry.is_unversioned() && !is_finalize(entry);
            for request in self.proposals.replace(is_too_new, |it| state.unversioned_equivalent(it))
            {
                self.refuse(request, NOT_FINALIZED.into());
            }
        }
    }

    /// Rewrites or drops the outgoing messages that a peer of release bbe5289 cannot decode.
    pub(super) fn fit_messages_to_level(&self, effects: &mut Vec<Effect>) {
        if !self.state.is_unversioned() {
            return;
        }
        effects.retain_mut(|effect| {
            let Effect::Peer { to, message } = effect else { return true };
            if let Message::Ask(bytes) = message {
                *message = Message::Propose(std::mem::take(bytes));
            }
            let is_informational = matches!(message, Message::Doings(_) | Message::Planned(_));
            !is_informational || self.status_of_peer(*to).is_some()
        });
    }
}
