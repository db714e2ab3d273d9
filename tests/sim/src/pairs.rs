//! Pairs: an operator who does what the status advises, and Raft logs that fork.

use std::collections::BTreeMap;

use rota_engine::ClientRequest;
use rota_engine::report::full_status;
use rota_engine::status_snapshot::StatusSnapshot;
use rota_types::Text;

use crate::chaos::FaultEvent;
use crate::client::ClientAction;
use crate::clock::{MS, SECOND, Time};
use crate::quorum::QuorumSetup;
use crate::run::{CONVERGENCE_TIMEOUT, Outcome, QUIET_PERIOD, RunOptions, founded_world};
use crate::world::World;

/// The phrases with which the status says that a confirmation may lose committed changes.
const LOSS_WARNINGS: [&str; 4] =
    ["gives up any changes", "give up its changes", "may have newer state", "the one that it lost"];

/// How long a peer must have been off before a node that stops its resources is blamed for it.
const BLAME_AFTER: Time = 3 * SECOND;

/// How long two hosts must have been without steady contact before one may suspect the other of writing alone.
const SEPARATION_MIN: Time = 10 * SECOND;

/// How long contact must last to be steady.
const STEADY_CONTACT: Time = 4 * SECOND;

/// What the world knows about a pair.
#[derive(Default)]
pub(crate) struct PairState {
    /// Whether the operator has accepted the loss of changes.
    has_accepted_loss: bool,
    /// Whether the operator has at some time removed one of three hosts. A fork can outlast that host's return.
    has_removed_third: bool,
    /// The host that the operator keeps off until the nodes can reach each other.
    held_off: Option<usize>,
    /// When the hosts were last without contact, and when they last had steady contact.
    last_contact: (Time, Time),
    /// Whether they have at some time been without steady contact for [`SEPARATION_MIN`].
    was_separated: bool,
    /// The writes that each host has acknowledged as the only voter.
    sole_writes: BTreeMap<usize, Vec<Text>>,
    /// Since when each host has been off, and the boot in which its peer had quorum until then.
    off_since: BTreeMap<usize, (Time, Option<rota_types::BootId>)>,
}

/// Runs a seed of two hosts with an operator who follows the advice of their status.
pub fn run_with_advice(options: &RunOptions, quorum: QuorumSetup) -> Outcome {
    let mut world = founded_world(options, quorum);
    let end = (options.minutes * 60 * SECOND).saturating_sub(CONVERGENCE_TIMEOUT);
    world.start_faults();
    while world.violation.is_none() && world.now < end {
        let pause = world.rng.between(SECOND, 20 * SECOND);
        world.run_for(pause);
        (0..world.hosts.len()).for_each(|host| world.follow_advice(host));
    }
    if world.violation.is_none() {
        world.heal();
        // Only an operator can accept the loss of a whole Raft log.
        for _ in 0..5 {
            world.run_for(CONVERGENCE_TIMEOUT / 10);
            (0..world.hosts.len()).for_each(|host| world.follow_advice(host));
        }
        world.run_for(CONVERGENCE_TIMEOUT / 2);
        world.check_converged(QUIET_PERIOD);
    }
    Outcome { violation: world.violation.clone(), world }
}

impl World {
    /// Declares that an operator accepts the loss of one node's changes.
    pub const fn accept_forks(&mut self) {
        self.pair.has_accepted_loss = true;
    }

    /// Records whether the hosts of a pair can commit together.
    pub(crate) fn record_pair_contact(&mut self) {
        let is_sound =
            |host: &crate::host::Host| host.is_working(self.now) && !host.disk.log.is_faulty();
        let is_in_contact = self.hosts.iter().all(is_sound)
            && (1..self.hosts.len()).all(|host| self.net.fully_connected(0, host));
        let (apart, steady) = &mut self.pair.last_contact;
        if !is_in_contact && self.client.configured {
            *apart = self.now;
        } else if self.now >= *apart + STEADY_CONTACT {
            *steady = self.now;
        }
        self.pair.was_separated |= self.now >= *steady + SEPARATION_MIN;
    }

    /// Whether a promotion may wait for a former primary, which the world's own history decides.
    pub(crate) const fn may_hold_promotions(&self) -> bool {
        self.pair.was_separated
    }

    /// Records that the operator has removed a host.
    pub(crate) fn record_removal(&mut self) {
        self.pair.has_removed_third |= self.hosts.len() == 3;
    }

    /// Whether both hosts may continue alone, so that one history is set aside.
    pub(crate) fn may_fork(&self) -> bool {
        self.pair.has_accepted_loss
            || (self.hosts.len() == 2 || self.pair.has_removed_third) && !self.setup.fences
    }

    /// Reads a host's status. If it advises a confirmation, powers the peer off and confirms that.
    fn follow_advice(&mut self, host: usize) {
        let Some(daemon) =
            self.hosts[host].daemon.as_ref().filter(|_| self.hosts[host].is_working(self.now))
        else {
            return;
        };
        let snapshot = StatusSnapshot::capture(&daemon.node);
        let status = full_status(&snapshot, &self.name(host), self.local_now(host).wall);
        let (peer, target) = (1 - host, self.name(1 - host));
        let advises = |it: &&Text| {
            it.contains("'rota quorum unblock'")
                || it.contains(&format!("'rota stonith confirm {target}'"))
        };
        let Some(advice) = status.warnings.iter().find(advises) else { return };
        let is_ignored =
            if self.calm { !status.is_awaited_node_wiped } else { self.rng.chance(500) };
        if self.violation.is_some() || self.pair.held_off == Some(host) || is_ignored {
            return;
        }
        self.log(format!("* the operator of {} follows this advice: {advice}", self.name(host)));
        if LOSS_WARNINGS.iter().any(|it| advice.contains(it)) {
            self.accept_loss_of_peers_writes(host);
        }
        if !status.is_awaited_node_wiped {
            self.power_off(peer);
            self.pair.held_off = Some(peer);
            // The command is refused while the peer's last heartbeats count.
            self.run_for(SECOND);
            let downtime = self.rng.between(5 * SECOND, 40 * SECOND);
            self.schedule(downtime, crate::world::SimEvent::Undo(FaultEvent::PowerOn(peer)));
        }
        if status.is_awaited_node_wiped || self.hosts[peer].boot.is_none() {
            self.send_request(
                host,
                ClientAction::Admin,
                ClientRequest::Confirm { target, by: "admin".into() },
            );
        }
    }

    /// Accepts the loss of the writes that the peer has acknowledged alone, and that this host lacks.
    fn accept_loss_of_peers_writes(&mut self, host: usize) {
        self.accept_forks();
        let nodes = self.hosts[host].daemon.iter().flat_map(|it| &it.node.state().cib.config.nodes);
        let sets: Vec<_> = nodes.flat_map(|node| &node.attributes).collect();
        let mut lost = self.pair.sole_writes.get(&(1 - host)).cloned().unwrap_or_default();
        lost.retain(|name| sets.iter().all(|set| set.get(name).is_none()));
        self.checks.forget_acked_writes_of(&lost);
    }

    /// Whether the operator still keeps this host off, as `rota quorum unblock` demands.
    pub(crate) fn is_held_off(&mut self, host: usize) -> bool {
        if self.pair.held_off != Some(host) {
            return false;
        }
        let is_connected =
            self.net.fully_connected(0, 1) && self.hosts[1 - host].is_working(self.now);
        self.pair.held_off.take_if(|_| is_connected || self.calm).is_none()
    }

    /// Records an acknowledged write that a fork could discard.
    pub(crate) fn record_sole_write(&mut self, host: usize, name: &Text) {
        if self.hosts[host].daemon.as_ref().is_some_and(|it| it.node.replica().is_sole_voter()) {
            self.log(format!("{} acknowledges {name} as the only voter", self.name(host)));
            self.pair.sole_writes.entry(host).or_default().push(name.clone());
        }
    }

    /// Does what the daemon and its supervisor do with a Raft log that has forked.
    pub(crate) fn set_log_aside(&mut self, host: usize) {
        self.log(format!("* {} sets its Raft log aside", self.name(host)));
        self.crash(host, 500 * MS);
        let store = 10_000_000 + self.next_serial();
        self.hosts[host].disk.log.wipe(store);
        self.discard_forked_writes(host);
    }

    /// Accepts the loss of the writes that only this host's Raft log may have held, if that log may have forked.
    pub(crate) fn discard_forked_writes(&mut self, host: usize) {
        let lost = self.pair.sole_writes.remove(&host).filter(|_| self.may_fork());
        self.checks.forget_acked_writes_of(&lost.unwrap_or_default());
    }

    /// Records a power cut, before it takes effect.
    pub(crate) fn record_pair_power_off(&mut self, host: usize) {
        let peer = self.hosts.get(usize::from(host == 0));
        let serving = peer.filter(|peer| {
            let mut nodes = peer.daemon.iter().map(|it| &it.node);
            nodes.any(|it| it.is_quorate() && it.members().voters.contains(&peer.id))
        });
        self.pair.off_since.insert(host, (self.now, serving.and_then(|it| it.boot)));
    }

    /// A voter that had quorum when its peer lost power does not apply `no-quorum-policy`, unless it needs a tie-breaker
    /// or has a fault of its own.
    pub(crate) fn check_survivor_keeps_serving(&mut self, host: usize) {
        let [_, _] = self.hosts.as_slice() else { return };
        let (own, peer) = (&self.hosts[host], 1 - host);
        let is_survivor = self.hosts[peer].boot.is_none()
            && self
                .pair
                .off_since
                .get(&peer)
                .is_some_and(|(at, boot)| *boot == own.boot && self.now > at + BLAME_AFTER);
        let is_sound = !own.has_lost_memory
            && !own.disk.log.is_faulty()
            && own.daemon.as_ref().is_some_and(|it| !it.node.is_leaving());
        if is_survivor
            && is_sound
            && self.tie_breaker.records.is_none()
            && !own.run.services.active.is_empty()
        {
            self.record_violation(format!(
                "{} stops its resources because its peer is off",
                own.name
            ));
        }
    }
}
