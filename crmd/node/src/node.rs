//! The node's state machine, with one entry point for all events.

mod clients;
mod committed;
mod consistency;
mod dampening;
mod disk;
mod doings;
mod error;
mod execution;
mod fencing;
mod peers;
mod proposing;
mod quorum_loss;
mod read_index;
mod reads;
mod remotes;
pub(crate) mod restore;
mod shutdown;
mod snapshot;
mod together;
mod upgrade;
mod voters;
mod watchdog;

use std::collections::BTreeSet;

use rota_cib::zone::Zone;
use rota_ids::{Incarnation, NodeId, NodeName, Text};
use rota_replica::{self as replica, LogStore, Replica};

use crate::consensus::consistency::Consistency;
use crate::consensus::proposals::{Proposals, Purpose};
use crate::consensus::stall::CommitStall;
use crate::consensus::validation::Validation;
use crate::controller::{Controller, Desk, Want};
use crate::event::logged::Logged;
use crate::event::{Effect, Event, Now, RequestId, RunId};
use crate::execution::Execution;
use crate::execution::minority::Minority;
use crate::membership::following::Following;
use crate::membership::views::Neighbours;
use crate::protocol::doings::{Heard, Teller};
use crate::protocol::entry::{Entry, Proposal};
use crate::retries::Retries;
use crate::state::ClusterState;
use rota_executor::order::OrderId;

pub use error::Error;

/// A node's startup configuration.
#[derive(Clone, Debug)]
pub struct Config {
    /// Its ID.
    pub me: NodeId,
    /// Its name.
    pub name: NodeName,
    /// Its incarnation.
    pub life: Incarnation,
    /// The last [`Effect::Remember`] of an earlier incarnation of this boot.
    pub memory: Option<Vec<u8>>,
    /// Identifies the cluster, so that runtime state from another cluster is ignored.
    pub cluster: Text,
}

/// One cluster node.
///
/// The caller passes all pending events to [`Node::step`], and then calls [`Node::flush`] until it has no more. That
/// queues log writes, applies committed entries, and returns the effects in execution order.
pub struct Node<S: LogStore> {
    pub(crate) config: Config,
    replica: Replica<S>,
    pub(crate) state: ClusterState,
    pub(crate) execution: Execution,
    pub(crate) proposals: Proposals,
    neighbours: Neighbours,
    following: Following,
    controller: Option<Controller>,
    fencing: fencing::Fencing,
    remotes: remotes::Remotes,
    minority: Minority,
    watchdog: watchdog::Guard,
    unchanged: read_index::Unchanged,
    waiting_for_idle: Vec<RequestId>,
    shutdown: shutdown::Shutdown,
    snapshot_wanted: bool,
    pub(crate) retries: Retries,
    /// The latest requests with a committed result. A lagging node may still report them as in flight.
    ended_orders: BTreeSet<OrderId>,
    /// The time zone for rules.
    pub(crate) zone: Zone,
    waits: dampening::Waits,
    host_asked: together::Asked,
    validation: Validation,
    consistency: Consistency,
    stall: Option<CommitStall>,
    /// The members last reported as missing, while this node has no quorum.
    missing: Option<BTreeSet<NodeId>>,
    /// The activity reports sent as the DC.
    teller: Teller,
    /// The activity report received from the DC.
    heard: Heard,
    pub(crate) todo: Vec<Effect>,
    has_more: bool,
}

impl<S: LogStore> Node<S> {
    /// A node over a replica that has just been opened.
    pub fn new(config: Config, mut replica: Replica<S>, now: Now) -> Self {
        // Until `check_restart` has seen the log.
        replica.allow_self_election(false);
        let left = config.memory.as_deref();
        let (execution, owed, tales) = Execution::recall(
            left,
            (&config.name, config.life),
            &config.cluster,
            replica.term(),
            now,
        );
        // Even unreadable runtime state shows that something was started in this boot.
        let has_past = left.is_some() || config.life.start.0 > 1;

        Self {
            execution,
            proposals: Proposals::new(config.me, config.life),
            neighbours: Neighbours::new(config.me, config.life),
            following: Following::default(),
            controller: None,
            fencing: fencing::Fencing::new(&config, owed, now),
            remotes: remotes::Remotes::default(),
            minority: Minority::new(now, has_past),
            watchdog: watchdog::Guard::new(now.moment),
            unchanged: read_index::Unchanged::default(),
            waiting_for_idle: Vec::new(),
            shutdown: shutdown::Shutdown::default(),
            snapshot_wanted: false,
            retries: Retries::default(),
            ended_orders: BTreeSet::new(),
            zone: Zone::default(),
            waits: dampening::Waits::default(),
            host_asked: together::Asked::default(),
            validation: Validation::default(),
            consistency: Consistency::new(config.me, config.life),
            stall: None,
            missing: None,
            teller: Teller::default(),
            heard: Heard::default(),
            todo: tales.into_iter().map(Effect::Tale).collect(),
            has_more: false,
            state: ClusterState::default(),
            replica,
            config,
        }
    }

    /// Sets the time zone for rules while this node leads. The default is UTC.
    pub fn set_zone(&mut self, zone: Zone) {
        self.zone = zone;
    }

    /// The time zone for rules.
    pub(crate) fn zone(&self) -> &Zone {
        &self.zone
    }

    /// Resumes the work of an earlier incarnation of this boot. `known` are the runs whose results the agent journal
    /// has or will have.
    pub fn resume(&mut self, now: Now, known: &BTreeSet<RunId>) {
        let entries = self.execution.resume(now, known, &mut self.todo);
        self.propose_all(now, entries);
    }

    /// Takes one event. Its effects come with the next [`Self::flush`].
    ///
    /// # Errors
    /// Every error is fatal for the node.
    pub fn step(&mut self, now: Now, event: Event) -> Result<(), Error> {
        self.wake(now);
        match event {
            Event::Tick => self.replica.step(replica::Input::Tick)?,
            Event::Raft { from, message } => self.raft_letter(from, message)?,
            Event::Peer { from, message } => self.peer(now, from, message),
            Event::Unreachable(peer) => self.replica.step(replica::Input::PeerUnreachable(peer))?,
            Event::StandBack if self.state.is_member(self.config.me, self.config.life) => {}
            Event::StandBack => self.replica.stand_back(),
            Event::Membership(report) => self.membership(now, report)?,
            Event::AgentEnded { run, outcome } => {
                self.minority.ended(now, run, &outcome, &self.execution);
                let entries =
                    self.execution.call_ended(now, run, self.fresh(run, outcome), &mut self.todo);
                self.propose_all(now, entries);
            }
            Event::MayHaveEnded(resource) => {
                self.execution.monitor_now(now, &resource, &mut self.todo)
            }
            Event::DeviceEnded { attempt, reply } => self.device_ended(now, attempt, reply),
            Event::DevicesLooked(shown) => self.devices_looked(now, shown),
            Event::CutOff { race, who } => self.fencing.two_node.arp_checked(now.moment, race, who),
            Event::Remote { stream, event } => self.stream_event(now, stream, event),
            Event::NetworksChecked(answered) => self.networks_checked(&answered),
            Event::Asked { request, ask } => self.asked(now, request, ask),
            Event::Followed(followed) => self.followed(now, followed),
            Event::SnapshotWanted => self.snapshot_wanted |= self.replica.applied().0 > 0,
            Event::Digested(digest) => self.consistency.update(|own| own.digest = Some(digest)),
            Event::ForkedStores(paths) => self.consistency.update(|own| own.forked_stores = paths),
            Event::Planned(made) => {
                let quorate = self.is_quorate();
                self.with_controller(now, |controller, desk| {
                    controller.planned(*made, quorate, desk);
                });
            }
        }
        Ok(())
    }

    /// The leader's new entries, which may be sent before they are durable locally, so that all disks write in
    /// parallel. Execute these effects and then call [`Self::flush`] directly.
    pub fn early(&mut self, now: Now) -> Vec<Effect> {
        self.run_executor(now);
        self.send_proposals(now);
        let mut effects = Vec::new();
        self.replica.send_early(&mut effects);
        effects
            .into_iter()
            .filter_map(|effect| match effect {
                replica::Effect::Send { to, message } => Some(Effect::Raft { to, message }),
                _ => None,
            })
            .collect()
    }

    /// Whether the last [`Self::flush`] returned only part of the effects. Execute them and flush again.
    pub fn has_more(&self) -> bool {
        self.has_more
    }

    /// Queues log writes, applies committed entries, and returns all effects. If [`Self::has_more`], it returns only
    /// the answers to clients, so that they do not wait for the transition that their change causes.
    ///
    /// # Errors
    /// Every error is fatal for the node.
    pub fn flush(&mut self, now: Now) -> Result<Vec<Effect>, Error> {
        // Applying entries can cause proposals, which a single node may commit at once.
        const ROUNDS_MAX: usize = 64;
        self.has_more = false;
        for _ in 0..ROUNDS_MAX {
            let mut effects = Vec::new();
            self.replica.flush(&mut effects)?;
            let nothing_new = effects.is_empty();
            for effect in effects {
                self.replica_effect(now, effect)?;
            }
            self.answer_unchanged();
            let is_answer = |effect: &mut Effect| matches!(effect, Effect::Tell { .. });
            let answers: Vec<Effect> = self.todo.extract_if(.., is_answer).collect();
            if !answers.is_empty() {
                self.has_more = true;
                return Ok(answers);
            }
            self.advance(now);
            if !self.send_proposals(now) && nothing_new {
                break;
            }
        }
        self.execution.legacy.local.wake(now, &mut self.todo);
        self.remember(now);
        self.write_snapshot()?;
        self.note_questions();
        let mut effects = std::mem::take(&mut self.todo);
        self.fit_messages_to_level(&mut effects);
        Ok(effects)
    }

    /// Saves the runtime state before the agents and devices that it mentions are run.
    fn remember(&mut self, now: Now) {
        let owes_otherwise = self.fencing.power_on.keep_with(
            self.fencing.executing.shots(),
            self.replica.applied(),
            now.wall,
        );
        if let Some(bytes) =
            self.execution.save(&self.config.cluster, self.fencing.power_on.kept(), owes_otherwise)
        {
            self.todo.insert(0, Effect::Remember(bytes));
        }
    }

    fn replica_effect(&mut self, now: Now, effect: replica::Effect) -> Result<(), Error> {
        match effect {
            replica::Effect::Send { to, message } => {
                self.todo.push(Effect::Raft { to, message });
            }
            replica::Effect::Restore { at, snapshot } => self.restore(now, at.index, &snapshot)?,
            replica::Effect::Committed { at, data } => {
                let proposal = Box::new(Proposal::decode(&data)?);
                let before = at.index.0.saturating_sub(1);
                self.todo.extend(self.consistency.capture(before, &self.state));
                self.fencing.power_on.has_read(replica::LogIndex(before), now.moment);
                self.committed(now, &proposal);
                self.follow_level()?;
                self.todo.push(Effect::Log(Logged::Applied { at: at.index, proposal }));
            }
            replica::Effect::Role { leader, term, role } => {
                self.role_changed(now, leader, term, role);
            }
            replica::Effect::Members(_) => self.seat_everybody(),
            replica::Effect::SnapshotWanted => self.snapshot_wanted = true,
            replica::Effect::ReadReady { token, index } => self.led(now, token, Some(index)),
            replica::Effect::ReadLost { token } => self.led(now, token, None),
        }
        Ok(())
    }

    pub(crate) fn propose_all(&mut self, now: Now, entries: Vec<Entry>) {
        for entry in entries {
            self.proposals.submit(now, entry, Purpose::Plain);
        }
    }

    /// Calls the controller and executes its requests.
    fn with_controller(&mut self, now: Now, act: impl FnOnce(&mut Controller, &mut Desk<'_>)) {
        let Some(controller) = &mut self.controller else { return };
        let mut wants = Vec::new();
        let (state, todo) = (&self.state, &mut self.todo);
        act(controller, &mut Desk { now, state, todo, wants: &mut wants });
        for want in wants {
            match want {
                Want::Propose(entry, purpose) => {
                    // A DC that is handing over would be gone before this is committed.
                    if let Entry::Dispatch(request) = &*entry
                        && request.key.node == self.config.me
                    {
                        self.stay_for(&request.intent.payload);
                    }
                    self.proposals.submit(now, *entry, purpose);
                }
                Want::Fence { target, action, delay_s } => {
                    self.fence(now, &target, action, delay_s);
                }
                Want::FenceOnly(wanted) => self.fence_only(now, &wanted),
                Want::OrderHere(order) => self.order(now, self.config.me, *order),
            }
        }
    }

    /// Advances all components.
    fn advance(&mut self, now: Now) {
        self.wake(now);
        let quorate = self.is_quorate();
        self.execution.select(now, &self.state, self.config.me, &mut self.todo);
        self.check_restart(now);
        self.scale_raft_timeouts(now);
        self.check_disks(now);
        self.check_consistency(now);
        self.watch_followers(now);
        self.advance_race(now);
        self.propose_view(now);
        self.advance_remotes(now);
        self.advance_fencing(now);
        self.release_what_waited(now);
        self.advance_controller(now, quorate);
        // Before any client is told that the cluster is idle.
        self.tell_doings(now);
        self.answer_who_waits();
        self.act_alone(now, quorate);
        self.advance_execution(now, quorate);
        self.retry_deferred_leave(now);
        self.ask_for_idle_again(now);
        self.ask_for_a_seat(now);
        self.go_together(now);
        self.keep_watchdog(now);
        self.depart(now);
    }
}
