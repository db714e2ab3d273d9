//! Agents' attribute writes that this node has accepted while it waits for its only peer.
//!
//! A database agent records that its replica is gone before it stops waiting for it, so such a write must not wait for
//! a fencing that may never succeed. It is saved on the local disk, visible to local readers, and committed before this
//! node takes part in another transition. It is discarded if the peer has continued without this node.

mod properties;

use std::collections::BTreeSet;
use std::sync::Arc;

use rota_cib::Config;
use rota_cib::change::{Change, Edit, Item, Lifetime, NewValue};
use rota_cib::constraint::Constraint;
use rota_cib::internal::bans_promotion_elsewhere;
use rota_ids::{BootId, Text};
use rota_replica::LogStore;
use serde::{Deserialize, Serialize};

use self::properties::{SetReplacement, is_agents_property};
use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::event::{Output, RequestId};
use crate::protocol::entry::Entry;
use crate::request_error::RequestError;
use crate::state::{ApplyError, ClusterState};

/// The node attributes that are commands to the cluster, which it could not carry out.
const COMMANDS: [&str; 4] = ["standby", "maintenance", "shutdown", "terminate"];

/// What a write changes. A later write of the same target replaces it.
#[derive(PartialEq)]
enum Target<'a> {
    Node(&'a Text, &'a Text, Lifetime),
    Private(&'a Text, &'a Text),
    Dampened(&'a Text, &'a Text),
    /// A property, by the ID of its set and its name.
    Property(&'a Text, &'a Text),
    /// The constraint with which DRBD marks all other replicas as outdated.
    Constraint(&'a Text),
}

/// The content of the file.
#[derive(Default, Serialize, Deserialize)]
struct Saved {
    cluster: Text,
    boot: Option<BootId>,
    /// The applied index of the Raft log when the last write was accepted.
    index: u64,
    writes: Vec<Entry>,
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
    pub fn load(&mut self, bytes: &[u8], cx: &mut Context<impl LogStore>) {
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
        if self.saved.boot != Some(cx.config.life.boot) {
            self.saved.writes.retain(|it| !it.writes_transient_attribute());
        }
    }

    /// Marks a pending request as coming from a tool that agents call.
    pub fn requested_by_tool(&mut self, request: RequestId, cx: &Context<impl LogStore>) {
        self.tool_requests.retain(|it| cx.proposals.has_pending(ProposalPurpose::Client(*it)));
        self.tool_requests.insert(request);
    }

    /// Withdraws the changes of clients that have stopped waiting, which could otherwise take effect hours later. An
    /// agent's write records a fact, and stays.
    pub fn abandon(&self, requests: &[RequestId], cx: &mut Context<impl LogStore>) {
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
    pub fn overlay(&self, cx: &Context<impl LogStore>) -> ClusterState {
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

    /// Accepts the waiting writes if `may_accept`, and otherwise commits or discards the accepted ones.
    pub fn advance(&mut self, may_accept: bool, cx: &mut Context<impl LogStore>) {
        if may_accept {
            return self.accept(cx);
        }
        self.discard_if_superseded(cx);
        if self.saved.writes.is_empty() || !cx.is_member() {
            return;
        }
        if !self.is_proposed {
            self.propose(cx);
        } else if !cx.proposals.has_pending(ProposalPurpose::Provisional) {
            self.clear(cx);
        }
    }

    /// Discards the writes if this node has lost its vote since, which shows that its peer has continued alone.
    pub fn discard_if_superseded(&mut self, cx: &mut Context<impl LogStore>) {
        if !self.saved.writes.is_empty()
            && cx.replica.applied_index().0 >= self.saved.index
            && !cx.replica.members().voters.contains(&cx.config.me)
        {
            let count = self.count();
            let notice = format!(
                "discarded {count} provisional attribute write(s): the peer has continued alone"
            );
            cx.outputs.push(Output::LogNotice(notice.into()));
            self.clear(cx);
        }
    }

    /// Answers the clients whose writes the save with this number contains.
    pub fn save_ended(
        &mut self,
        serial: u64,
        error: Option<&Text>,
        cx: &mut Context<impl LogStore>,
    ) {
        for (_, request) in self.unsaved.extract_if(.., |(needed, _)| *needed <= serial) {
            match error {
                None => cx.reply_done(request),
                Some(error) => {
                    cx.refuse(request, RequestError::ProvisionalWriteFailed(error.clone()))
                }
            }
        }
    }

    fn accept(&mut self, cx: &mut Context<impl LogStore>) {
        if std::mem::take(&mut self.is_proposed) {
            cx.proposals.withdraw(|_, purpose| purpose == ProposalPurpose::Provisional);
        }
        let is_supported = cx.state.instance_table().is_some();
        let taken = cx.proposals.take_requests(|request, entry| {
            is_supported && self.is_agents_write(request, entry, &cx.state.cib.config)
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
            self.save(cx);
        }
    }

    /// Adds all the writes of a request, or none. `visible` is the latest state that its client can have read.
    fn add(
        &mut self,
        entry: Entry,
        visible: &ClusterState,
        cx: &Context<impl LogStore>,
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
        self.saved.writes.retain(|old| writes.iter().all(|new| target(old) != target(new)));
        self.saved.writes.extend(writes);
        Ok(())
    }

    fn propose(&mut self, cx: &mut Context<impl LogStore>) {
        // A write that a client has made since is ahead in the queue, and must not be overwritten.
        let is_replaced =
            |write: &&Entry| cx.proposals.requests().any(|(it, _)| target(it) == target(write));
        let writes: Vec<Entry> =
            self.saved.writes.iter().filter(|it| !is_replaced(it)).cloned().collect();
        writes.into_iter().for_each(|entry| cx.propose_for(ProposalPurpose::Provisional, entry));
        self.is_proposed = true;
    }

    fn clear(&mut self, cx: &mut Context<impl LogStore>) {
        cx.proposals.withdraw(|_, purpose| purpose == ProposalPurpose::Provisional);
        (self.saved.writes, self.is_proposed) = (Vec::new(), false);
        self.save(cx);
    }

    fn save(&mut self, cx: &mut Context<impl LogStore>) {
        let saved = &mut self.saved;
        (saved.cluster, saved.boot) = (cx.config.cluster.clone(), Some(cx.config.life.boot));
        (saved.index, self.serial) = (cx.replica.applied_index().0, self.serial + 1);
        let content = rmp_serde::to_vec_named(saved).unwrap_or_default();
        cx.outputs.push(Output::SaveProvisionalWrites { serial: self.serial, content });
    }
}

/// What an entry changes, if it is an attribute write that can be repeated without harm.
fn target(entry: &Entry) -> Option<Target<'_>> {
    let (target, name, value) = match entry {
        Entry::Change(Change::SetAttribute(it)) => {
            (Target::Node(&it.node, &it.name, it.lifetime), &it.name, &it.value)
        }
        Entry::Private { node, name, value } => (Target::Private(&node.0, name), name, value),
        Entry::Dampened(it) => {
            let (node, value) = it.write.as_ref()?;
            (Target::Dampened(&node.0, &it.name), &it.name, value)
        }
        Entry::Change(Change::Configure(change)) => return edit_target(&change.edits),
        _ => return None,
    };
    (!COMMANDS.contains(&name.as_str()) && !matches!(value, NewValue::Add(_))).then_some(target)
}

/// What the edits change, if that stands in for an attribute.
fn edit_target(edits: &[Edit]) -> Option<Target<'_>> {
    match edits {
        [Edit::SetProperties { set, values }] => match values.as_slice() {
            [(name, _)] if is_agents_property(name) => Some(Target::Property(set, name)),
            _ => None,
        },
        [Edit::Put { item, .. }] => match &**item {
            Item::Constraint(Constraint::Location(it)) if bans_promotion_elsewhere(it) => {
                Some(Target::Constraint(&it.id))
            }
            _ => None,
        },
        _ => None,
    }
}
