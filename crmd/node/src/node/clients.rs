//! Handles the requests of local clients.

use rota_cib::Cib;
use rota_cib::change::{Refused, apply_live};
use rota_fencing::{Targets, Wish};
use rota_ids::{NodeId, NodeName, Text};
use rota_replica::LogStore;

use crate::consensus::proposals::Purpose;
use crate::event::{Ask, Effect, NOT_WRITTEN_ALONE, Now, RequestId, Told};
use crate::fencing::configured;
use crate::limits::{CLIENTS_MAX, FENCE_WISH_HOLDS};
use crate::protocol::entry::Entry;
use crate::protocol::level::INSTANCES;
use crate::protocol::message::Message;
use crate::retries::Retry;
use crate::state::{Answer, NO_SUCH_TOKEN};

use super::Node;

fn unreached(target: &NodeName) -> Text {
    format!(
        "no fence device is configured for {target}: create one ('rota stonith create'), or add the node to the \
         pcmk_host_list of an enabled device"
    )
    .into()
}

impl<S: LogStore> Node<S> {
    pub(super) fn tell(&mut self, request: RequestId, answer: Answer) {
        let told = match answer {
            Answer::Done(version) => Told::Done(version),
            Answer::Admitted(newcomer) => {
                let members = self.state.roster.values().cloned().collect();
                Told::Admitted { newcomer, members }
            }
            Answer::Refused(why) => Told::Refused(why),
        };
        self.todo.push(Effect::Tell { request, told });
    }

    pub(super) fn asked(&mut self, now: Now, request: RequestId, ask: Ask) {
        let entry = match ask {
            Ask::Change(mut change) => {
                if self.state.level() < INSTANCES {
                    change.modernize_roles();
                }
                Entry::Change(change)
            }
            Ask::Private { node, name, value } => Entry::Private { node, name, value },
            Ask::Dampened(asked) => Entry::Dampened(asked),
            Ask::Fence { target, wish, by } => match self.why_not_fence(now, &target, wish) {
                Some(why) => return self.refuse(request, why),
                None => Entry::FenceAsked { life: self.life_to_end(&target), target, wish, by },
            },
            Ask::TakeBack { target, by } => Entry::FenceTakenBack { target, by },
            Ask::Confirm { target, by } => return self.confirm_fencing(now, request, &target, by),
            Ask::Token { digest, expires } => Entry::TokenMade { digest, expires },
            // This request is unauthenticated, so it goes no further without a valid token.
            Ask::Admit { digest, .. } if !self.state.knows_token(&digest) => {
                return self.refuse(request, NO_SUCH_TOKEN.into());
            }
            Ask::Admit { digest, name, links, witness } => {
                match self
                    .why_nobody_is_let_in()
                    .or_else(|| self.state.why_not_at(&name, &links).map(Text::from))
                {
                    Some(why) => return self.refuse(request, why),
                    None => Entry::Admitted { digest, name, links, witness },
                }
            }
            Ask::Rekey(keys) => Entry::KeysMade(keys),
            Ask::Links(wish) => match self.state.why_no_update(&wish).map(Text::from) {
                Some(why) => return self.refuse(request, why),
                None => Entry::LinksWanted(wish),
            },
            Ask::LostAfter(time) => match self.why_not_sooner(now, time) {
                Some(why) => return self.refuse(request, why),
                None => return self.submit_for_all(now, request, Entry::LostAfter(time)),
            },
            Ask::Agree(common) => return self.submit_for_all(now, request, Entry::Agreed(common)),
            Ask::Remove { node, keys } => match self.removal(&node) {
                // The node can read the log until it is removed, so the new keys follow later.
                Ok(node) => {
                    self.host_asked.keys_without.extend(keys.map(|keys| (node, keys, now.moment)));
                    Entry::Removed { node, keys: None }
                }
                Err(why) => return self.refuse(request, why),
            },
            Ask::Remote(event) => Entry::Remote(vec![event]),
            Ask::Finalize => return self.finalize(now, request),
            Ask::WaitIdle => return self.wait_for_idle(request),
            Ask::Leave => {
                self.shutdown.request();
                // Without quorum, the node stops its resources and leaves without a log entry.
                if self.minority.is_alone() {
                    let told = Told::Done(self.state.cib.header.version);
                    return self.todo.push(Effect::Tell { request, told });
                }
                Entry::Change(crate::cib::wants_to_leave(self.config.me, now.wall))
            }
        };
        self.submit_of_client(now, request, entry);
    }

    fn why_not_fence(&self, now: Now, target: &NodeName, wish: rota_fencing::Wish) -> Option<Text> {
        match self.state.remote_named(target).and_then(|remote| remote.kind.parent()) {
            Some(parent) => Some(
                format!("{target} is a guest node: restart the resource {parent} that it runs in")
                    .into(),
            ),
            // The request would stay, and be carried out when a device is created later.
            None => (!self.can_fence(now, target, wish)).then(|| unreached(target)),
        }
    }

    fn confirm_fencing(&mut self, now: Now, request: RequestId, target: &NodeName, by: Text) {
        let was_awaited = self.confirm_peer_down(target);
        match self.confirmation(target, by) {
            Ok(verdict) => {
                self.continue_without(now, &verdict.target);
                self.submit_of_client(now, request, Entry::Verdict(verdict));
            }
            // The log already has the node as stopped or fenced.
            Err(_) if was_awaited => {
                self.tell(request, Answer::Done(self.state.cib.header.version))
            }
            Err(why) => self.refuse(request, why),
        }
    }

    /// Submits an entry that offline nodes must support as well.
    fn submit_for_all(&mut self, now: Now, request: RequestId, entry: Entry) {
        match self.state.why_not_yet(entry.level()).map(Text::from) {
            Some(why) => self.refuse(request, why),
            None => self.submit_of_client(now, request, entry),
        }
    }

    /// Why the detection time cannot be shortened: an isolated node keeps its resources for the old time, and without
    /// fencing nothing else stops them.
    fn why_not_sooner(&self, now: Now, time: Option<std::time::Duration>) -> Option<Text> {
        let silent = self.neighbours.silent(&self.state);
        let name = self.state.name_of(*silent.first()?)?;
        let is_fenced = crate::cib::plans_fence(&self.state.cib, now.wall, &self.zone);
        (time < self.state.lost_after && !is_fenced).then(|| {
            format!(
                "{name} is unreachable and fencing is disabled: with a shorter failure detection time its \
                 resources could run twice. Wait until it is back, or counts as lost"
            )
            .into()
        })
    }

    fn wait_for_idle(&mut self, request: RequestId) {
        if self.waiting_for_idle.len() >= CLIENTS_MAX {
            // The oldest client is the most likely to have disconnected.
            let oldest = self.waiting_for_idle.remove(0);
            self.refuse(oldest, "too many clients are waiting for the cluster to be idle".into());
        }
        self.waiting_for_idle.push(request);
        if let Some(leader) = self.replica.leader() {
            self.ask_for_idle(request, leader);
        }
    }

    fn why_nobody_is_let_in(&self) -> Option<Text> {
        if !self.is_quorate() {
            return Some("cannot add a node: this node has no quorum".into());
        }
        if self.state.roster.len() >= rota_membership::NODES_MAX {
            return Some(
                "the cluster already has the maximum number of nodes; remove one first".into(),
            );
        }
        // A new node gets only the new keys, and could not talk to nodes that still use the old ones.
        let changes = self.state.keys.as_ref().is_some_and(|keys| keys.in_use.len() > 1);
        let names = self.state.keys_wait_for();
        let names: Vec<&str> = names.iter().map(|name| name.as_str()).collect();
        changes.then(|| {
            let names = names.join(", ");
            format!("a key rotation is waiting for {names}: start that node, or remove it").into()
        })
    }

    /// Why this replica must not propose an entry, whatever the leader would say.
    fn why_not_here(&self, now: Now, entry: &Entry) -> Option<Text> {
        match entry {
            // The edit was computed from this replica's configuration.
            Entry::Change(change) if change.edits_configuration() && self.is_diverged() => {
                let name = &self.config.name;
                Some(
                    format!("the state on {name} has diverged; make the change on another node")
                        .into(),
                )
            }
            _ if !self.state.is_unversioned() => None,
            // The rules of release bbe5289 would let these through.
            Entry::Change(change) => {
                let mut cib = Cib::clone(&self.state.cib);
                match apply_live(&mut cib, change, now.wall) {
                    Ok(_) => self
                        .state
                        .why_not_these_remotes(&cib.config, now.wall)
                        .map(|why| why.to_string().into()),
                    Err(why @ (Refused::NotBuilt(_) | Refused::Unwritable(_))) => {
                        Some(why.to_string().into())
                    }
                    Err(_) => None,
                }
            }
            _ => (entry.level() > 0).then(|| super::upgrade::NOT_FINALIZED.into()),
        }
    }

    fn submit_of_client(&mut self, now: Now, request: RequestId, entry: Entry) {
        // An agent that waited for this in its stop would time out, and its host would be fenced.
        if self.minority.is_alone() && entry.is_of_this_boot() {
            return self.refuse(request, NOT_WRITTEN_ALONE.into());
        }
        if let Some(stall) = self.stall_refusing(&entry) {
            return self.refuse(request, format!("{stall}. Nothing was changed").into());
        }
        if let Some(why) = self.why_not_here(now, &entry) {
            return self.refuse(request, why);
        }
        let older = self.state.older_than(entry.level());
        if !older.is_empty() {
            let names: Vec<&str> = older.iter().map(|name| name.as_str()).collect();
            let why = format!(
                "{} runs an older release that does not support this request: upgrade it first",
                names.join(", ")
            );
            return self.refuse(request, why.into());
        }
        if !entry.fits_into_log() {
            let why = format!(
                "the change exceeds the limit of {} MiB for a Raft log entry",
                rota_replica::limits::PROPOSAL_BYTES_MAX >> 20
            );
            return self.refuse(request, why.into());
        }
        // Disconnected clients go unnoticed, so without quorum the queue would grow without bound.
        if self.proposals.of_clients() >= CLIENTS_MAX {
            let why = "too many changes are already waiting for quorum; see 'rota status'";
            return self.refuse(request, why.into());
        }
        if let Some(entry) = self.unless_unchanged(request, entry) {
            self.proposals.submit(now, entry, Purpose::Client(request));
        }
    }

    /// Answers pending shutdown requests, because this node may leave without a log entry.
    pub(super) fn answer_who_has_it_leave(&mut self) {
        let me = self.config.me;
        let is_it = |entry: &Entry, _| matches!(entry, Entry::Change(change) if crate::cib::is_wish_to_leave(change, me));
        for request in self.proposals.give_up(is_it) {
            self.tell(request, Answer::Done(self.state.cib.header.version));
        }
    }

    /// Answers the pending requests that a node without quorum would not queue.
    pub(super) fn refuse_what_ends_with_this_boot(&mut self) {
        if self.shutdown.is_requested() && self.minority.is_alone() {
            self.answer_who_has_it_leave();
        }
        for request in self.proposals.give_up(|entry, _| entry.is_of_this_boot()) {
            self.refuse(request, NOT_WRITTEN_ALONE.into());
        }
    }

    /// Withdraws expired fencing requests. To an isolated host the others look lost, and a request made there must not
    /// fence a healthy node when the host returns.
    pub(super) fn refuse_old_wishes_to_fence(&mut self, now: Now) {
        let is_old = |entry: &Entry, since| {
            matches!(entry, Entry::FenceAsked { .. }) && now.moment.since(since) >= FENCE_WISH_HOLDS
        };
        for request in self.proposals.give_up(is_old) {
            let why = "the fencing request was not committed in time and is withdrawn: this node has no quorum or no \
                 leader. Repeat it on a node with quorum";
            self.refuse(request, why.into());
        }
    }

    /// Whether a device or a watchdog can fence this node, or a device has yet to list its hosts.
    fn can_fence(&self, now: Now, target: &NodeName, wish: Wish) -> bool {
        let is_node = self.state.node_named(target).is_some();
        // An unknown node is rejected when the entry is applied.
        !is_node
            || wish.needs_off() && self.state.watchdog_of(target).is_some()
            || configured::devices(&self.state, now.wall, &self.zone)
                .iter()
                .any(|device| device.fences(target) || device.targets == Targets::Listed(None))
    }

    /// Checks that a node may be removed. A running node may not, because it would keep its resources.
    fn removal(&self, name: &NodeName) -> Result<NodeId, Text> {
        let Some(member) = self.state.node_named(name) else {
            return Err(format!("{name} is not a node; 'rota status' lists them").into());
        };
        if self.state.remote(member.id).is_some() {
            return Err(format!(
                "{name} is a remote or guest node, not a full cluster node; remove it with 'rota \
                 cluster node remove-remote' or 'rota cluster node remove-guest'"
            )
            .into());
        }
        if self.neighbours.hears(member.id) {
            return Err(format!(
                "cannot remove the node while {name} is running: run 'rota cluster stop' there \
                 first"
            )
            .into());
        }
        let (well, rest) = self.voters_without(member.id);
        if well * 2 <= rest {
            return Err(format!(
                "cannot remove node {name}, because there would be no majority: only {well} of the {rest} \
                 remaining nodes are online; start the offline nodes first"
            )
            .into());
        }
        Ok(member.id)
    }

    /// How many of the other voters are reachable members, and how many there are. A node that returned with an empty
    /// store is not a member yet.
    fn voters_without(&self, gone: NodeId) -> (usize, usize) {
        let is_well = |voter: &NodeId| {
            let life = self.neighbours.life_of(*voter);
            *voter == self.config.me || life.is_some_and(|life| self.state.is_member(*voter, life))
        };
        let voters = self.members().voters;
        let left: Vec<&NodeId> = voters.iter().filter(|voter| **voter != gone).collect();
        (left.iter().filter(|voter| is_well(voter)).count(), left.len())
    }

    pub(super) fn refuse(&mut self, request: RequestId, why: Text) {
        self.todo.push(Effect::Tell { request, told: Told::Refused(why) });
    }

    pub(super) fn ask_for_idle(&mut self, request: RequestId, leader: NodeId) {
        if leader == self.config.me {
            if let Some(controller) = &mut self.controller {
                controller.tell_when_idle(leader, request.0);
            }
        } else {
            let message = Message::TellWhenIdle { question: request.0 };
            self.todo.push(Effect::Peer { to: leader, message });
        }
    }

    /// Repeats the idle queries, in case a message was lost.
    pub(super) fn ask_for_idle_again(&mut self, now: Now) {
        let leader = self.replica.leader().filter(|leader| *leader != self.config.me);
        if let Some(leader) = leader.filter(|_| !self.waiting_for_idle.is_empty())
            && self.retries.take_turn(Retry::AskForIdle, now.moment)
        {
            for place in 0..self.waiting_for_idle.len() {
                self.ask_for_idle(self.waiting_for_idle[place], leader);
            }
        }
    }

    /// Answers the idle queries if the cluster is idle.
    pub(super) fn answer_who_waits(&mut self) {
        let nothing_else =
            self.proposals.is_empty() && self.fencing.is_idle() && self.stall.is_none();
        let askers = self
            .controller
            .as_mut()
            .map(|controller| controller.idle_askers(nothing_else))
            .unwrap_or_default();
        for (asker, question) in askers {
            if asker == self.config.me {
                self.idle_now(RequestId(question));
            } else {
                let message = Message::IdleNow { question };
                self.todo.push(Effect::Peer { to: asker, message });
            }
        }
    }

    pub(super) fn idle_now(&mut self, request: RequestId) {
        if let Some(place) = self.waiting_for_idle.iter().position(|r| *r == request) {
            self.waiting_for_idle.remove(place);
            self.todo.push(Effect::Tell { request, told: Told::Idle });
        }
    }
}
