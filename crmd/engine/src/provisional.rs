//! Agents' attribute writes that this node has accepted while it waits for its only peer.
//!
//! A database agent records that its replica is gone before it stops waiting for it, so such a write must not wait for
//! a fencing that may never succeed. It is saved on the local disk, visible to local readers, and committed before this
//! node takes part in another transition. If the peer has continued without this node, the write is committed only
//! while the peer holds back the promotion of this node's resources, and is otherwise set aside.
//!
//! The same file keeps the revocations of tickets that were accepted without quorum.

mod properties;
mod revocations;
mod target;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rota_cib::Config;
use rota_cib::change::Change;
use rota_types::{BootId, Text};
use serde::{Deserialize, Serialize};

use self::properties::SetReplacement;
use self::target::{Target, describe, may_outdate_replica, target};
use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::event::{Output, RequestId};
use crate::protocol::entry::Entry;
use crate::protocol::promotion_hold::HoldUpdate;
use crate::request_error::RequestError;
use crate::state::{ApplyError, ClusterState};

/// The content of the file.
#[derive(Default, Serialize, Deserialize)]
struct Saved {
    cluster: Text,
    boot: Option<BootId>,
    /// The applied index of the Raft log when the last write was accepted.
    index: u64,
    writes: Vec<Entry>,
    /// Whether a write may have recorded that a replica is outdated, even if it has ended with its boot.
    #[serde(default)]
    may_have_outdated: bool,
    /// Whether the peer has continued alone since the last write.
    #[serde(default)]
    is_superseded: bool,
    /// The revoked tickets, with the `last-granted` that they had.
    #[serde(default)]
    revocations: BTreeMap<Text, Option<Text>>,
}

impl Saved {
    const fn has_writes(&self) -> bool {
        self.may_have_outdated || !self.writes.is_empty()
    }
}

/// The provisional writes, and the clients that wait for them to be saved.
#[derive(Default)]
pub(crate) struct ProvisionalWrites {
    saved: Saved,
    /// The pending requests of the tools that agents call. Only they may write a permanent attribute provisionally.
    tool_requests: BTreeSet<RequestId>,
    /// The number of the last save that was requested.
    serial: u64,
    unsaved: Vec<(u64, RequestId)>,
    is_proposed: bool,
}

impl ProvisionalWrites {
    /// Takes the file that an earlier daemon has saved.
    pub fn load(&mut self, bytes: &[u8], cx: &mut Context) {
        match rmp_serde::from_slice::<Saved>(bytes) {
            Ok(saved) if saved.cluster == cx.config.cluster => self.saved = saved,
            Ok(_) => {}
            Err(error) => cx.outputs.push(Output::LogNotice(
                format!(
                    "could not read the provisional attribute writes, so they are lost: {error}"
                )
                .into(),
            )),
        }
        if self.saved.boot != Some(cx.config.incarnation.boot) {
            self.saved.writes.retain(|it| !it.writes_transient_attribute());
        }
    }

    /// Marks a pending request as coming from a tool that agents call.
    pub fn requested_by_tool(&mut self, request: RequestId, cx: &Context) {
        self.tool_requests.retain(|it| cx.proposals.has_pending(ProposalPurpose::Client(*it)));
        self.tool_requests.insert(request);
    }

    /// Withdraws the changes of clients that have stopped waiting, which could otherwise take effect hours later. An
    /// agent's write records a fact, and stays.
    pub fn abandon(&self, requests: &[RequestId], cx: &mut Context) {
        cx.proposals.take_requests(|request, entry| {
            requests.contains(&request)
                && matches!(entry, Entry::Change(_))
                && !entry.writes_transient_attribute()
                && !self.is_agents_write(request, entry, &cx.state.cib.config)
        });
    }

    fn is_agents_write(&self, request: RequestId, entry: &Entry, config: &Config) -> bool {
        (target(entry).is_some() || SetReplacement::parse(entry, config).is_some())
            && (entry.writes_transient_attribute() || self.tool_requests.contains(&request))
    }

    /// How many writes are not committed yet. No transition may rely on the attributes until they are.
    pub const fn count(&self) -> usize {
        self.saved.writes.len()
    }

    /// The committed state with the provisional writes.
    pub fn overlay(&self, cx: &Context) -> ClusterState {
        let mut state = cx.state.clone();
        for write in &self.saved.writes {
            // The write was valid when it was accepted, and otherwise its commit fails too.
            let _ = state.apply_uncommitted(write, cx.now.wall);
        }
        // The base version of a client's change then shows which provisional properties that client has read.
        if self.saved.writes.iter().any(|it| matches!(target(it), Some(Target::Property(..)))) {
            Arc::make_mut(&mut state.cib).header.version.num_updates += self.serial + 1;
        }
        state
    }

    /// Accepts the waiting writes if `may_accept`, and otherwise commits the accepted ones or sets them aside.
    pub fn advance(&mut self, may_accept: bool, cx: &mut Context) {
        self.advance_revocations(cx);
        if may_accept {
            return self.accept(cx);
        }
        self.note_if_superseded(cx);
        if !cx.is_member() || cx.proposals.has_pending(ProposalPurpose::Provisional) {
            return;
        }
        let hold = cx.state.promotion_hold(cx.config.me);
        let is_awaited = hold.is_some_and(|it| !it.is_settled());
        if self.is_proposed {
            self.clear(cx);
        } else if self.saved.is_superseded && hold.is_none() {
            self.set_aside(cx);
        } else if self.saved.has_writes() || is_awaited {
            self.propose(hold.is_some(), cx);
        }
    }

    /// Records that this node has lost its vote since its last write, which shows that its peer has continued alone.
    pub fn note_if_superseded(&mut self, cx: &mut Context) {
        if self.saved.has_writes()
            && !self.saved.is_superseded
            && cx.replica.applied_index().0 >= self.saved.index
            && !cx.replica.members().voters.contains(&cx.config.me)
        {
            self.withdraw(cx);
            self.saved.is_superseded = true;
            self.save(cx);
        }
    }

    fn set_aside(&mut self, cx: &mut Context) {
        let changes = self.saved.writes.iter().filter(|it| !cx.state.is_noop(it));
        let mut lines: Vec<String> = changes.map(|it| describe(it, &cx.state)).collect();
        if lines.is_empty() && self.saved.may_have_outdated {
            lines.push("attributes that have ended with the reboot of this node".into());
        }
        if !lines.is_empty() {
            let notice = format!(
                "set aside {} provisional attribute write(s): the peer has continued without them",
                lines.len()
            );
            cx.outputs.push(Output::LogNotice(notice.into()));
            cx.outputs.push(Output::SetAsideWrites(lines.join("\n") + "\n"));
        }
        self.clear(cx);
    }

    /// Answers the clients whose writes the save with this number contains.
    pub fn save_ended(&mut self, serial: u64, error: Option<&Text>, cx: &mut Context) {
        for (_, request) in self.unsaved.extract_if(.., |(needed, _)| *needed <= serial) {
            match error {
                None => cx.reply_done(request),
                Some(error) => {
                    cx.refuse(request, RequestError::ProvisionalWriteFailed(error.clone()))
                }
            }
        }
    }

    fn accept(&mut self, cx: &mut Context) {
        self.withdraw(cx);

        let taken = cx.proposals.take_requests(|request, entry| {
            self.is_agents_write(request, entry, &cx.state.cib.config)
        });
        cx.refuse_transient_writes();
        if taken.is_empty() {
            return;
        }
        let (waiting, visible) = (self.unsaved.len(), self.overlay(cx));
        for (request, entry) in taken {
            match self.add(entry, &visible, cx) {
                Ok(()) => self.unsaved.push((self.serial + 1, request)),
                Err(error) => cx.refuse(request, error.into()),
            }
        }
        if self.unsaved.len() > waiting {
            (self.saved.index, self.saved.is_superseded) = (cx.replica.applied_index().0, false);
            self.save(cx);
        }
    }

    /// Adds all the writes of a request, or none. `visible` is the latest state that its client can have read.
    fn add(
        &mut self,
        entry: Entry,
        visible: &ClusterState,
        cx: &Context,
    ) -> Result<(), ApplyError> {
        let mut writes = match SetReplacement::parse(&entry, &cx.state.cib.config) {
            Some(replacement) => replacement.changed_properties(&cx.state.cib, &visible.cib)?,
            None => vec![entry],
        };
        let mut state = self.overlay(cx);
        for write in &mut writes {
            // Other changes may be committed first.
            if let Entry::Change(Change::Configure(change)) = write {
                change.base = None;
            }
            state.apply_uncommitted(write, cx.now.wall)?;
        }
        self.saved.may_have_outdated |= writes.iter().any(|it| may_outdate_replica(it, cx));
        self.saved.writes.retain(|old| writes.iter().all(|new| target(old) != target(new)));
        self.saved.writes.extend(writes);
        Ok(())
    }

    fn propose(&mut self, is_held: bool, cx: &mut Context) {
        // A write that a client has made since is ahead in the queue, and must not be overwritten.
        let is_replaced =
            |write: &&Entry| cx.proposals.requests().any(|(it, _)| target(it) == target(write));
        let writes: Vec<Entry> =
            self.saved.writes.iter().filter(|it| !is_replaced(it)).cloned().collect();
        writes.into_iter().for_each(|entry| cx.propose_for(ProposalPurpose::Provisional, entry));
        if is_held {
            let update = HoldUpdate::Settled { may_have_outdated: self.saved.may_have_outdated };
            cx.propose_for(
                ProposalPurpose::Provisional,
                Entry::PromotionHold(cx.config.me, update),
            );
        }
        self.is_proposed = true;
    }

    fn withdraw(&mut self, cx: &mut Context) {
        if std::mem::take(&mut self.is_proposed) {
            cx.proposals.withdraw(|_, purpose| purpose == ProposalPurpose::Provisional);
        }
    }

    fn clear(&mut self, cx: &mut Context) {
        self.is_proposed = false;
        self.saved =
            Saved { revocations: std::mem::take(&mut self.saved.revocations), ..Saved::default() };
        self.save(cx);
    }

    fn save(&mut self, cx: &mut Context) {
        let saved = &mut self.saved;
        (saved.cluster, saved.boot) = (cx.config.cluster.clone(), Some(cx.config.incarnation.boot));
        self.serial += 1;
        let content = rmp_serde::to_vec_named(saved).unwrap_or_default();
        cx.outputs.push(Output::SaveProvisionalWrites { serial: self.serial, content });
    }
}
