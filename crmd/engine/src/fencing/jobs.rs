//! The DC's fencing jobs: feeds the [`Fencer`] and executes its effects.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_cib::change::NewValue;
use rota_execution::transition::FenceAction;
use rota_fencing::lifecycle::PowerState;
use rota_fencing::{
    Action, AttemptId, Effect, Event, FenceCause, FenceGoal, Fencer, HistoryEntry, Outcome, Phase,
    Proof, RandomFraction, Request, RequestDelay, Verdict,
};
use rota_types::{NodeId, NodeName, Term, Text, WallTime};

use super::devices::{DeviceRunner, configured_devices};
use super::results::propose_result;
use super::targets::{alive_in_logged_boot, is_up, later_boot, logged_incarnation};
use super::two_node::TwoNode;
use super::{configured, wrong_target};
use crate::context::Context;
use crate::controller::Controller;
use crate::event::Now;
use crate::hash::fnv;
use crate::limits::POWER_ON_REPEAT_WINDOW_S;
use crate::log_event::LogEvent;
use crate::protocol::entry::Entry;
use crate::remote::Remotes;
use crate::retries::Retry;

/// The components that the DC's fencing jobs use.
pub(super) struct JobContext<'a> {
    pub cx: &'a mut Context,
    pub devices: &'a mut DeviceRunner,
    pub two_node: &'a mut TwoNode,
    pub controller: &'a mut Controller,
    pub remotes: &'a Remotes,
}

/// The fencing jobs of one term.
pub(super) struct Jobs {
    fencer: Fencer,
    /// Whether the cluster state has changed since the fencer last read it.
    is_outdated: bool,
    /// Power-offs that wait for quorum, or for their target to rejoin.
    deferred_power_offs: Vec<Effect>,
    /// The cause of the request that began each job.
    causes: BTreeMap<NodeName, FenceCause>,
    /// The targets that are fenced only because they are lost, and for which no power-off has been sent yet.
    revocable: BTreeSet<NodeName>,
}

impl Jobs {
    pub fn new(own_id: NodeId, term: Term) -> Self {
        let fencer = Fencer::new(own_id, AttemptId(term.0 << 32)).with_gated_retries();
        Self {
            fencer,
            is_outdated: true,
            deferred_power_offs: Vec::new(),
            causes: BTreeMap::new(),
            revocable: BTreeSet::new(),
        }
    }

    pub const fn fencer(&self) -> &Fencer {
        &self.fencer
    }

    pub const fn mark_outdated(&mut self) {
        self.is_outdated = true;
    }

    pub fn step(&mut self, event: Event, dc: &mut JobContext<'_>) {
        let mut effects = Vec::new();
        self.fencer.step(dc.cx.now.moment, event, &mut effects);
        effects.into_iter().for_each(|effect| self.execute(effect, dc));
    }

    /// Starts the next round of a failed job, which the gate has admitted.
    pub fn retry(&mut self, target: &NodeName, dc: &mut JobContext<'_>) {
        let mut effects = Vec::new();
        dc.controller.fencing_admitted(target);
        if self.cause(target) == Some(&FenceCause::NodeLost)
            && dc.cx.state.fence_request(target).is_none()
        {
            self.revocable.insert(target.clone());
        }
        self.fencer.retry(dc.cx.now.moment, target, &mut effects);
        effects.into_iter().for_each(|effect| self.execute(effect, dc));
    }

    pub fn cause(&self, target: &NodeName) -> Option<&FenceCause> {
        self.causes.get(target)
    }

    /// The targets that may lose power at any moment. One whose fencing has failed may rejoin: without a working device,
    /// a short outage would otherwise exclude it permanently.
    pub fn barred_from_joining(&self) -> BTreeSet<NodeName> {
        let running =
            self.fencer.jobs().filter(|job| !matches!(job.phase, Phase::Exhausted { .. }));
        running.map(|job| job.target).filter(|it| !self.revocable.contains(*it)).cloned().collect()
    }

    /// Whether all devices have failed for a target, and its job waits for a retry.
    pub fn is_exhausted(&self, target: &NodeName) -> bool {
        self.fencer
            .jobs()
            .any(|job| job.target == target && matches!(job.phase, Phase::Exhausted { .. }))
    }

    /// Loads what earlier DCs recorded: hosts that are to stay off, and devices that control the wrong host.
    pub fn load_committed_state(&mut self, dc: &mut JobContext<'_>) {
        let held = dc.cx.state.power_changes().filter(|(_, power)| *power == PowerState::HeldOff);
        for target in held.map(|(target, _)| target.clone()).collect::<Vec<_>>() {
            self.step(Event::LeftOff { target }, dc);
        }
        for device in dc.two_node.untrusted_devices(dc.cx) {
            self.step(Event::Mistaken(Box::new(device)), dc);
        }
    }

    pub fn start_scheduled(
        &mut self,
        target: NodeName,
        action: FenceAction,
        delay_s: u32,
        dc: &mut JobContext<'_>,
    ) {
        let cause = dc.controller.fencing_cause(&target, &dc.cx.state);
        let request = Request {
            incarnation: logged_incarnation(&target, &dc.cx.state),
            goal: configured::convert_fence_action(action),
            delay: RequestDelay::Add(Duration::from_secs(u64::from(delay_s))),
            must_repeat: false,
            requested_by: dc.cx.config.name.0.clone(),
            why: cause.to_string().into(),
            target,
        };
        self.start(request, cause, dc);
    }

    pub fn start(&mut self, request: Request, cause: FenceCause, dc: &mut JobContext<'_>) {
        if request.goal.needs_off() {
            // A target that has rebooted needs no fencing.
            if let Some(seen) = later_boot(&request, dc.cx) {
                let verdict =
                    Verdict::new(request.target, request.incarnation, Proof::NewBoot { seen });
                return dc.cx.propose(Entry::Verdict(verdict));
            }
            dc.cx.log(LogEvent::Fencing {
                target: request.target.clone(),
                why: request.why.clone(),
            });
        }
        self.refresh(dc);
        self.update_alive_nodes(dc);
        if cause != FenceCause::NodeLost {
            self.revocable.remove(&request.target);
        } else if !self.is_powering_off(&request.target) {
            self.revocable.insert(request.target.clone());
        }
        if !self.is_powering_off(&request.target) {
            self.causes.insert(request.target.clone(), cause);
        }
        dc.controller.fencing_admitted(&request.target);
        let chance = pseudo_random(dc.cx.now, &request.target);
        self.step(Event::Asked { request, chance }, dc);
    }

    /// Starts the power-ons that the log records as pending.
    pub fn start_logged_power_ons(&mut self, dc: &mut JobContext<'_>) {
        let now = dc.cx.now;
        // Repeat only a recent power-on: later, the host may be off for maintenance.
        let is_recent = |at: WallTime| {
            (0..=POWER_ON_REPEAT_WINDOW_S).contains(&now.wall.0.saturating_sub(at.0))
        };
        let pending = dc.cx.state.power_changes().filter_map(|(target, power)| match power {
            PowerState::OnOwed => Some((target.clone(), false)),
            PowerState::Booting(at) if is_recent(at) => Some((target.clone(), true)),
            PowerState::On | PowerState::Booting(_) | PowerState::HeldOff => None,
        });
        for (target, was_done) in pending.collect::<Vec<_>>() {
            if is_up(&target, &dc.cx.state, &dc.cx.peers)
                || self.fencer.jobs().any(|job| *job.target == target)
                || !dc.devices.claim_power_on(&target, was_done, now)
            {
                continue;
            }
            let request = Request {
                target,
                incarnation: None,
                goal: FenceGoal::On,
                delay: RequestDelay::Skip,
                must_repeat: false,
                requested_by: dc.cx.config.name.0.clone(),
                why: FenceCause::IncompleteReboot.to_string().into(),
            };
            self.start(request, FenceCause::IncompleteReboot, dc);
        }
    }

    /// Cancels fencing that is no longer scheduled, so that a node that has returned is not fenced. Manual
    /// requests remain.
    pub fn cancel_unscheduled(&mut self, scheduled: &BTreeSet<NodeName>, dc: &mut JobContext<'_>) {
        let state = &dc.cx.state;
        let obsolete = self.fencer.jobs().map(|job| job.target.clone()).filter(|target| {
            !scheduled.contains(target)
                && state.fence_request(target).is_none()
                && state.power_state(target) != PowerState::OnOwed
        });
        obsolete.collect::<Vec<_>>().iter().for_each(|target| self.cancel(target, dc));
    }

    /// Cancels the fencing of a node, unless it is already being powered on again.
    pub fn cancel(&mut self, target: &NodeName, dc: &mut JobContext<'_>) {
        if self.is_powering_off(target) {
            self.step(Event::Withdrawn { target: target.clone() }, dc);
        }
    }

    pub fn is_powering_off(&self, target: &NodeName) -> bool {
        self.fencer.jobs().any(|job| job.target == target && job.phase != Phase::TurningOn)
    }

    pub fn fencing_committed(&mut self, target: &NodeName, proof: Proof, dc: &mut JobContext<'_>) {
        if matches!(proof, Proof::Watchdog { .. }) {
            self.step(Event::Waited { target: target.clone(), proof }, dc);
        }
        // Keep the job if a manual request for another boot remains; only the next DC would resume it.
        if dc.cx.state.fence_request(target).is_none() {
            self.cancel(target, dc);
        }
    }

    pub fn refresh_if_outdated(&mut self, dc: &mut JobContext<'_>) {
        if self.is_outdated && self.fencer.jobs().next().is_some() {
            self.refresh(dc);
        }
    }

    /// Passes the time to the fencer and, if it is busy, the reachable nodes.
    pub fn wake(&mut self, dc: &mut JobContext<'_>) {
        if self.fencer.jobs().next().is_none() && !self.fencer.has_pending_checks() {
            self.step(Event::Woken, dc);
        } else {
            self.update_alive_nodes(dc);
        }
    }

    /// Releases the deferred power-offs that may be sent now. They need quorum: a DC that resumes after a stall could otherwise fence a
    /// host that another DC has long since recovered.
    pub fn release_deferred(&mut self, dc: &mut JobContext<'_>) {
        if dc.cx.replica.is_quorate() {
            for power_off in std::mem::take(&mut self.deferred_power_offs) {
                self.execute(power_off, dc);
            }
        }
    }

    /// Updates the log's record of devices that control the wrong host to match the fencer's.
    pub fn record_wrong_targets(&self, cx: &mut Context) {
        if !cx.retries.is_due(Retry::RecordWrongTargets, cx.now.moment) {
            return;
        }
        let state = &cx.state;
        let recorded =
            state.private.iter().filter(|(_, it)| it.contains_key(wrong_target::ATTRIBUTE));
        let mut names: BTreeSet<&NodeName> = recorded.map(|(name, _)| name).collect();
        names.extend(
            self.fencer.suspected_targets().filter_map(|name| Some(&state.node_named(name)?.name)),
        );
        let changed = names.into_iter().filter_map(|name| {
            let value = wrong_target::encode_attribute(
                self.fencer.wrong_target_devices().filter(|it| it.target == *name),
            );
            (wrong_target::committed_attribute(state, name) != value.as_str())
                .then(|| (name.clone(), value))
        });
        for (node, value) in changed.collect::<Vec<(NodeName, Text)>>() {
            cx.claim_retry(Retry::RecordWrongTargets);
            let value = if value.is_empty() { NewValue::Unset } else { NewValue::Set(value) };
            cx.propose(Entry::Private { node, name: wrong_target::ATTRIBUTE.into(), value });
        }
    }

    /// Passes the current devices and executors to the fencer, which may unblock failed jobs.
    fn refresh(&mut self, dc: &mut JobContext<'_>) {
        self.is_outdated = false;
        let cx = &*dc.cx;
        let events = [
            Event::Devices {
                devices: configured_devices(cx),
                topology: configured::topology(&cx.state),
            },
            Event::Pauses(configured::retry_pause(&cx.state.cib, cx.now.wall, &cx.zone)),
            Event::Nodes(configured::executors(&cx.state)),
        ];
        events.into_iter().for_each(|event| self.step(event, dc));
    }

    fn update_alive_nodes(&mut self, dc: &mut JobContext<'_>) {
        self.end_jobs_of_rebooted_nodes(dc);
        let (state, mut nodes) = (&dc.cx.state, alive_in_logged_boot(dc.cx));
        let targets =
            self.fencer.jobs().map(|job| job.target).chain(self.fencer.suspected_targets());
        nodes.extend(targets.filter(|target| dc.remotes.is_alive(target, state)).cloned());
        let copies = dc
            .cx
            .peers
            .heartbeat_senders()
            .filter(|(id, incarnation)| state.is_on_other_hardware(*id, *incarnation));
        let copies = copies.filter_map(|(id, _)| state.name_of(id).cloned()).collect();
        self.step(Event::Reachable { nodes, copies }, dc);
    }

    /// Ends the jobs whose targets have rebooted, without waiting for them to rejoin.
    fn end_jobs_of_rebooted_nodes(&mut self, dc: &mut JobContext<'_>) {
        let cx = &*dc.cx;
        let rebooted = self.fencer.jobs().filter_map(|job| {
            let logged = logged_incarnation(job.target, &cx.state)?;
            let incarnation =
                cx.peers.heartbeat_incarnation(cx.state.node_named(job.target)?.id)?;
            // The fencer ends all requests for other boots, so the reboot must be proven for each of them.
            let is_proven = |request: &&Request| {
                request.incarnation.is_none_or(|it| it.boot == incarnation.boot)
                    || later_boot(request, cx).is_some()
            };
            (incarnation.boot.is_reboot_of(logged.boot) && job.requests.iter().all(is_proven))
                .then(|| Event::NewIncarnation { target: job.target.clone(), incarnation })
        });
        rebooted.collect::<Vec<_>>().into_iter().for_each(|event| self.step(event, dc));
    }

    fn execute(&mut self, effect: Effect, dc: &mut JobContext<'_>) {
        let cx = &mut *dc.cx;
        match effect {
            Effect::Run { action: Action::Off, ref target, .. }
                if !cx.replica.is_quorate()
                    || self.revocable.contains(target)
                        && is_rejoining(target, cx, dc.controller) =>
            {
                self.deferred_power_offs.push(effect);
            }
            Effect::Run { ref target, action, .. } => {
                if action == Action::Off {
                    self.revocable.remove(target);
                }
                let is_reboot = self.is_rebooting(target);
                dc.devices.run_effect(
                    effect,
                    dc.controller.fencing_token(&cx.state),
                    is_reboot,
                    cx,
                );
            }
            Effect::Cancel { attempt, executor } => {
                self.deferred_power_offs.retain(
                    |run| !matches!(run, Effect::Run { attempt: it, .. } if *it == attempt),
                );
                dc.devices.cancel(executor, attempt, cx);
            }
            Effect::Proven(verdict) => {
                dc.two_node.adopt_verdict(&verdict, cx);
                cx.propose(Entry::Verdict(verdict));
            }
            // Without a fence device, running out of devices is the normal path to watchdog fencing.
            Effect::Exhausted { target, .. }
            | Effect::Note(HistoryEntry { target, outcome: Outcome::Exhausted { .. }, .. })
                if has_only_watchdog(&target, cx) => {}
            Effect::Exhausted { target, why, .. } => cx.log(LogEvent::Stuck { target, why }),
            Effect::Note(entry) => {
                let cause = self.cause(&entry.target).cloned();
                propose_result(entry, cause, cx);
            }
            Effect::WakeAt(_) => {}
        }
    }

    /// Whether a node that is being powered off is to be powered on again.
    fn is_rebooting(&self, target: &NodeName) -> bool {
        let mut jobs = self.fencer.jobs().filter(|job| job.target == target && !job.stays_off);
        jobs.any(|job| job.requests.iter().any(|request| request.goal == FenceGoal::Reboot))
    }
}

/// Whether a lost node is reachable again and may yet rejoin, or has rejoined and the next transition will cancel its fencing.
fn is_rejoining(target: &NodeName, cx: &Context, controller: &Controller) -> bool {
    cx.state.node_named(target).is_some_and(|node| match cx.state.is_online(node.id) {
        true => !controller.is_transition_current(),
        false => cx.peers.is_returning(node.id, cx.now.moment),
    })
}

fn has_only_watchdog(target: &NodeName, cx: &Context) -> bool {
    cx.state.watchdog_of(target).is_some()
        && !configured_devices(cx).iter().any(|it| it.can_fence(target))
}

/// A pseudo-random fraction for the `pcmk_delay_max` delay, derived from the time and the target's name.
fn pseudo_random(now: Now, target: &NodeName) -> RandomFraction {
    let nanos = now.moment.elapsed().subsec_nanos().to_le_bytes();
    let hash =
        fnv(nanos.into_iter().chain(now.wall.0.to_le_bytes()).chain(target.as_str().bytes()));
    // Mix once more, so that close times give distant values.
    RandomFraction((hash ^ (hash >> 16)).wrapping_mul(0x85eb_ca6b))
}
