//! Lets one of two voters fence the other without a quorum.
//!
//! Voting decides whether it may; [`rota_fencing::two_node`] has the turns that keep both from succeeding.

mod race;
mod turns;

use std::collections::BTreeSet;

use rota_fencing::arp_check::IsolatedHost;
use rota_fencing::lifecycle::PowerState;
use rota_fencing::two_node::GRACE;
use rota_fencing::{
    AttemptId, Device, DeviceId, Effect, Event, FenceCause, FenceGoal, HistoryEntry, Outcome,
    Proof, Reply, Verdict, WrongTargetDevice,
};
use rota_membership::survival::{Means, PowerStep};
use rota_status::PendingFencing;
use rota_types::{Incarnation, Moment, NodeId, NodeName, Text};

use super::devices::{DeviceRunner, configured_devices};
use super::readings::is_contradicted;
use super::results::propose_result;
use super::targets::alive_in_logged_boot;
use super::{configured, wrong_target};
use crate::cib;
use crate::context::Context;
use crate::event::ObservedPowerStatus;
use crate::limits::{RACE_QUERY_INTERVAL, RACE_RETRY_DELAY, RACE_RETRY_DELAY_MAX};
use crate::log_event::LogEvent;
use crate::protocol::entry::Entry;
use crate::replica_health::ReplicaHealth;
use crate::state::ClusterState;
use race::{FenceRace, SplitTimes};
pub(crate) use turns::{Turns, turn_length};

/// This node's state in two-node fence races.
#[derive(Default)]
pub(super) struct TwoNode {
    /// The cause of the latest race.
    cause: Option<FenceCause>,
    lost_peer: Option<LostPeer>,
    /// The current fence race, which runs only while the peer is lost.
    race: Option<FenceRace>,
    race_count: u64,
    /// When this node last failed the ARP check. Its peer may have sent a power-off then.
    arp_failed_at: Option<Moment>,
    /// The incarnation that this node fenced last, which the log may not have yet.
    last_fenced: Option<(NodeId, Incarnation)>,
    /// Devices that have powered off the wrong host, or report a running node as off.
    miswired_devices: Vec<WrongTargetDevice>,
}

/// A lost peer whose fencing is not confirmed yet.
struct LostPeer {
    node: NodeId,
    since: Moment,
    /// The number of races in which all fence devices failed.
    failures: u32,
    retry_at: Moment,
    last_error: Option<Text>,
}

/// The other voter, which is lost and may run resources.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct RaceTarget {
    pub node: NodeId,
    pub incarnation: Incarnation,
    pub step: PowerStep,
    /// From when the turns count.
    pub split_since: Moment,
    /// Whether its host has announced that its daemon is dead, so that it cannot fence this node.
    pub is_dead: bool,
}

impl TwoNode {
    pub fn arp_checked(&mut self, now: Moment, id: AttemptId, result: IsolatedHost) {
        if result == IsolatedHost::Caller {
            self.arp_failed_at = Some(now);
        }
        if let Some(race) = &mut self.race {
            race.arp_checked(id, result);
        }
    }

    pub fn progress(&self, state: &ClusterState) -> Option<PendingFencing> {
        let lost = self.lost_peer.as_ref()?;
        let phase = match (&lost.last_error, &self.race) {
            (_, Some(race)) if race.has_begun() => {
                "no device has confirmed the power-off yet".into()
            }
            (Some(error), _) if !self.is_device_working() => error.clone(),
            (_, Some(race)) if race.has_response() => {
                "waiting for this node's turn to fence".into()
            }
            _ => "no fence device has responded yet".into(),
        };
        let is_blocked = lost.last_error.is_some();
        Some(PendingFencing { target: state.name_of(lost.node)?.clone(), phase, is_blocked })
    }

    pub fn has_powered_off(&self, peer: NodeId, incarnation: Incarnation) -> bool {
        self.last_fenced == Some((peer, incarnation))
    }

    pub fn means_against(&self, peer: NodeId, cx: &Context) -> Means {
        let can_fence = |it: &Device| cx.state.name_of(peer).is_some_and(|name| it.can_fence(name));
        let name = cx.state.name_of(peer);
        if !cx.is_fencing_enabled() {
            Means::Disabled
        } else if cib::is_maintenance_mode(&cx.state.cib, cx.now.wall, &cx.zone) {
            Means::Suspended
        } else if name.is_some_and(|it| self.trusted_devices(it, cx).iter().any(can_fence)) {
            let has_alternative = name.is_some_and(|it| cx.state.watchdog_of(it).is_some())
                || configured_devices(cx).iter().any(|it| it.unfences && can_fence(it));
            Means::Power { is_working: self.is_device_working(), has_alternative }
        } else {
            Means::NoPowerDevice
        }
    }

    pub fn turns_against(&self, peer: NodeId, cx: &Context) -> Turns {
        Turns::against(peer, |it| self.trusted_devices(it, cx), cx)
    }

    fn is_device_working(&self) -> bool {
        self.race.as_ref().is_some_and(FenceRace::has_response)
            && self.lost_peer.as_ref().is_some_and(|lost| lost.failures == 0)
    }

    /// The devices that control the wrong host, according to the log or to this node.
    pub fn untrusted_devices(&self, cx: &Context) -> Vec<WrongTargetDevice> {
        [
            wrong_target::recorded_devices(&cx.state, cx.now.wall, &cx.zone),
            self.miswired_devices.clone(),
        ]
        .concat()
    }

    /// The devices that can decide a race. Storage and network fencing cannot: they leave the peer running.
    pub fn trusted_devices(&self, target: &NodeName, cx: &Context) -> Vec<Device> {
        let (untrusted, mut devices) = (self.untrusted_devices(cx), configured_devices(cx));
        devices.retain(|device| {
            !device.unfences
                && !untrusted.iter().any(|it| it.target == *target && it.device == *device)
        });
        devices
    }

    pub fn trust_devices_of(&mut self, target: &NodeName) {
        self.miswired_devices.retain(|it| it.target != *target);
    }

    /// Records power status reports and returns the events for the DC's fencer. A device that reports a reachable node
    /// as off controls another host, and is not used until it reports correctly.
    pub fn record_power_status(
        &mut self,
        reports: Vec<ObservedPowerStatus>,
        cx: &Context,
    ) -> Vec<Event> {
        let (devices, topology) = (configured_devices(cx), configured::topology(&cx.state));
        let alive = cx.peers.heartbeat_senders().map(|(id, _)| id).chain([cx.config.me]);
        let alive: BTreeSet<NodeName> =
            alive.filter_map(|id| cx.state.name_of(id).cloned()).collect();
        let record = |ObservedPowerStatus { target, device, controls_wrong_host }| {
            let is_same = |it: &WrongTargetDevice| it.target == target && it.device.id == device;
            if !controls_wrong_host {
                self.miswired_devices.retain(|it| !is_same(it) || !it.is_cleared_by(&alive));
                return Some(Event::ShownOn { target, device, heard: alive.clone() });
            }
            // One of two power supplies may be off while the other one is not.
            let is_conclusive = |it: &&Device| {
                it.id == device
                    && it.reports_power_state()
                    && topology.is_sole_device(&target, &device)
            };
            let device = devices.iter().find(is_conclusive)?.clone();
            if self.miswired_devices.iter().any(|it| is_same(it) && it.device == device) {
                return None;
            }
            self.miswired_devices.retain(|it| !is_same(it));
            let names = cx.state.roster.values().map(|member| &member.name);
            let silent = Some(names.filter(|name| !alive.contains(*name)).cloned().collect());
            let miswired = WrongTargetDevice { target, device, silent };
            self.miswired_devices.push(miswired.clone());
            Some(Event::Mistaken(Box::new(miswired)))
        };
        reports.into_iter().filter_map(record).collect()
    }

    /// Begins, advances or cancels the two-node fence race.
    pub fn advance(
        &mut self,
        target: Option<RaceTarget>,
        cx: &mut Context,
        devices: &mut DeviceRunner,
        health: &ReplicaHealth,
    ) {
        debug_assert!(self.race.is_none() || self.lost_peer.is_some());
        let now = cx.now.moment;
        let Some(RaceTarget { node, incarnation, step, split_since, is_dead }) = target else {
            self.lost_peer = None;
            return self.cancel_race(cx, devices);
        };
        let lost = self.lost_peer.get_or_insert(LostPeer {
            node,
            since: now,
            failures: 0,
            retry_at: now,
            last_error: None,
        });
        let (peer_lost, is_first_race) = (lost.since, lost.last_error.is_none());
        let Some(name) = cx.state.name_of(node).cloned() else { return };
        if self.race.is_none() && now >= lost.retry_at {
            let cause = if health.blocks_recovery(node, cx) {
                FenceCause::DiskStalled
            } else {
                FenceCause::NodeLost
            };
            self.cause = Some(cause.clone());
            self.race = Some(self.begin_race((node, &name, incarnation), cx));
            if is_first_race {
                cx.log(LogEvent::Fencing { target: name.clone(), why: cause.to_string().into() });
            }
        }
        let trusted = self.trusted_devices(&name, cx);
        let queries = self.race.iter_mut().flat_map(|race| race.due_queries(&trusted, now));
        for (attempt, device) in queries {
            if let Some(plug) = device.targets.plug(&name) {
                devices.query_power(attempt, device, (name.clone(), plug), cx);
            }
        }
        let split = SplitTimes { began: split_since, peer_lost, is_peer_dead: is_dead };
        let step = if cx.peers.is_returning(node, now) { PowerStep::Query } else { step };
        let effects = self.advance_race(&name, split, step, cx);
        self.execute(effects, cx, devices);
    }

    pub fn device_replied(
        &mut self,
        attempt: AttemptId,
        reply: &Reply,
        cx: &mut Context,
        devices: &mut DeviceRunner,
    ) {
        let Some((race, lost)) = self.race.as_mut().zip(self.lost_peer.as_mut()) else { return };
        let mut effects = Vec::new();
        race.device_replied(attempt, reply.clone(), cx.now.moment, &mut effects);
        let Some(reply) = race.devices_unreachable() else {
            return self.execute(effects, cx, devices);
        };
        let why = Text::from(format!("no fence device responds: {reply}"));
        lost.retry_at = cx.now.moment + RACE_QUERY_INTERVAL;
        if lost.last_error.replace(why.clone()).is_none()
            && let Some(target) = cx.state.name_of(lost.node).cloned()
        {
            cx.log(LogEvent::Stuck { target, why });
        }
        self.cancel_race(cx, devices);
    }

    /// Records that this node, as the DC, has fenced its peer. The fencing result cannot be committed without the
    /// peer's vote, and a fence race would power the peer off again while it boots.
    pub fn adopt_verdict(&mut self, verdict: &Verdict, cx: &Context) {
        let Proof::PoweredOff { devices } = &verdict.proof else { return };
        let peer = cx.state.node_named(&verdict.target).map(|member| member.id);
        let Some(peer) = peer.filter(|peer| cx.replica.may_become_sole_voter(*peer)) else {
            return;
        };
        let trusted = self.trusted_devices(&verdict.target, cx);
        if devices.iter().all(|proof| trusted.iter().any(|device| device.id == proof.device)) {
            self.last_fenced = Some(peer).zip(verdict.incarnation);
        }
    }

    fn begin_race(
        &mut self,
        (peer, name, incarnation): (NodeId, &NodeName, Incarnation),
        cx: &mut Context,
    ) -> FenceRace {
        let (state, now, me) = (&cx.state, cx.now, cx.config.me);
        self.race_count += 1;
        let id = AttemptId(
            (1 << 61)
                | (u64::from(cx.config.incarnation.start.0) << 32)
                | ((self.race_count % (1 << 16)) << 16),
        );
        let action = cib::cluster_property(&state.cib, "stonith-action", now.wall, &cx.zone);
        let stays_off = state.power_state(name) == PowerState::HeldOff
            || state.fence_request(name).is_some_and(|it| it.goal == FenceGoal::Off)
            || matches!(action.as_deref(), Some("off" | "poweroff"));
        let turns = self.turns_against(peer, cx);
        let mut race =
            FenceRace::new((name.clone(), incarnation), me, (turns, stays_off), id, now.moment);
        if self.arp_failed_at.is_some_and(|at| now.moment.since(at) < GRACE + turns.length) {
            race.arp_checked(id, IsolatedHost::Caller);
        }
        turns::start_arp_check(id, peer, cx);
        race
    }

    fn advance_race(
        &mut self,
        peer: &NodeName,
        split: SplitTimes,
        step: PowerStep,
        cx: &Context,
    ) -> Vec<Effect> {
        let (devices, mut effects) = (self.trusted_devices(peer, cx), Vec::new());
        let Some(race) = &mut self.race else { return effects };
        let mut executors = configured::executors(&cx.state);
        executors.retain(|node| node.id == cx.config.me);
        // A peer with a hung main loop still sends heartbeats, which show whether the power-off hit it.
        let alive = alive_in_logged_boot(cx);
        let may_begin = match step {
            PowerStep::Query => false,
            PowerStep::OffInTurn => {
                let is_credible = |it: &DeviceId| !is_contradicted(it, peer, cx);
                race.is_due(
                    cx.now.moment,
                    split,
                    alive.contains(peer),
                    race.is_peer_off(is_credible),
                )
            }
            PowerStep::OffNow => true,
        };
        let events = [
            Event::Devices { devices, topology: configured::topology(&cx.state) },
            Event::Nodes(executors),
            Event::Reachable { nodes: alive, copies: BTreeSet::new() },
        ];
        race.advance(cx.now.moment, events, may_begin, &mut effects);
        effects
    }

    fn cancel_race(&mut self, cx: &mut Context, devices: &mut DeviceRunner) {
        if let Some(mut race) = self.race.take() {
            let mut effects = Vec::new();
            race.cancel(cx.now.moment, &mut effects);
            self.execute(effects, cx, devices);
        }
    }

    fn execute(&mut self, effects: Vec<Effect>, cx: &mut Context, devices: &mut DeviceRunner) {
        let (is_reboot, mut failure) = (self.race.as_ref().is_some_and(FenceRace::reboots), None);
        for effect in effects {
            match effect {
                Effect::Run { executor, .. } => {
                    debug_assert_eq!(executor, cx.config.me, "a race has no other executor");
                    devices.run_effect(effect, cx.lowest_token(), is_reboot, cx);
                }
                Effect::Cancel { attempt, .. } => devices.cancel(cx.config.me, attempt, cx),
                Effect::Proven(verdict) => {
                    let Some(peer) = cx.state.node_named(&verdict.target).map(|it| it.id) else {
                        continue;
                    };
                    (self.race, self.last_fenced) = (None, Some(peer).zip(verdict.incarnation));
                    cx.propose(Entry::Verdict(verdict));
                }
                // Record only successes in the history: failures repeat, and would pile up without a quorum.
                Effect::Note(entry) if matches!(entry.outcome, Outcome::Proven(_)) => {
                    let why = self.cause.as_ref().map_or(entry.why, |it| it.to_string().into());
                    propose_result(HistoryEntry { why, ..entry }, self.cause.clone(), cx)
                }
                Effect::Exhausted { target, why, .. } => {
                    failure = Some(why.clone());
                    cx.log(LogEvent::Stuck { target, why });
                }
                Effect::Note(_) | Effect::WakeAt(_) => {}
            }
        }
        if failure.is_some() {
            self.miswired_devices.extend(self.race.iter().flat_map(FenceRace::miswired_devices));
            // The next race waits for its turn again, because the devices recover for both nodes at once.
            if let Some(lost) = &mut self.lost_peer {
                let pause = RACE_RETRY_DELAY.saturating_mul(1 << lost.failures.min(8));
                (lost.retry_at, lost.last_error) =
                    (cx.now.moment + pause.min(RACE_RETRY_DELAY_MAX), failure);
                lost.failures += 1;
            }
            self.cancel_race(cx, devices);
        }
    }
}
