//! All fencing jobs of the leader.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_types::{Incarnation, Moment, NodeId, NodeName, Text};

use crate::device::{Device, DeviceId};
use crate::device_task::{AttemptId, JobContext};
use crate::executors::Executor;
use crate::history::{HistoryEntry, Outcome};
use crate::job::{FencingJob, JobEvent, Phase};
use crate::proof::{Proof, Reply, Verdict};
use crate::request::{Action, ExtendedBackoff, FenceGoal, RandomFraction, Request};
use crate::topology::Topology;
use crate::wrong_target::{WrongTargetDevice, WrongTargetTracker};

/// An input to the fencer.
#[derive(Clone, Debug)]
pub enum Event {
    /// A request to fence a node or to power it on.
    Asked {
        /// The request. A duplicate of a pending one has no effect.
        request: Request,
        /// A random value that selects the random part of the fencing delay.
        chance: RandomFraction,
    },
    /// All requests for this target are withdrawn.
    Withdrawn {
        /// The target.
        target: NodeName,
    },
    /// An executor reports how an attempt ended. Unknown attempts are ignored.
    Replied {
        /// The attempt's ID, from [`Effect::Run`].
        attempt: AttemptId,
        /// The result.
        reply: Reply,
    },
    /// A timer event. Send it at each [`Effect::WakeAt`] time, or more often.
    Woken,
    /// Replaces the list of fence devices and the fencing topology.
    Devices {
        /// All devices in configured order.
        devices: Vec<Device>,
        /// All levels.
        topology: Topology,
    },
    /// An earlier leader or a device test found that a device controls the wrong host.
    Mistaken(Box<WrongTargetDevice>),
    /// A device reports the target as on. This can clear a wrong-host finding from a device test, but not one from a
    /// fencing attempt.
    ShownOn {
        /// The node.
        target: NodeName,
        /// The device.
        device: DeviceId,
        /// The nodes that are sending heartbeats.
        heard: BTreeSet<NodeName>,
    },
    /// An earlier leader powered this node off permanently, and it has not been seen since.
    LeftOff {
        /// The node.
        target: NodeName,
    },
    /// The complete list of online members, which may execute actions.
    Nodes(Vec<Executor>),
    /// The complete set of nodes that are sending heartbeats.
    Reachable {
        /// The nodes that send heartbeats in the incarnation that is, or may be, a fencing target. They are not off,
        /// whatever a device reports.
        nodes: BTreeSet<NodeName>,
        /// Nodes alive on different hardware than the lost incarnation. Their devices may now control the new hardware,
        /// so they cannot confirm that the old is off.
        copies: BTreeSet<NodeName>,
    },
    /// An administrator confirms that a node is off. The fencer does not verify this, so the caller must prompt first.
    Confirmed {
        /// The node.
        target: NodeName,
        /// The incarnation that is confirmed as off, or `None` for all that have a pending request.
        incarnation: Option<Incarnation>,
        /// The administrator.
        who: Text,
    },
    /// The Raft log records that this node's watchdog timeout has elapsed.
    Waited {
        /// The node.
        target: NodeName,
        /// The watchdog proof.
        proof: Proof,
    },
    /// Sets the extended backoff for devices that fail repeatedly.
    Pauses(Option<ExtendedBackoff>),
    /// A node was seen alive, possibly in a new boot. The caller must report only observations newer than the pending
    /// requests.
    NewIncarnation {
        /// The node.
        target: NodeName,
        /// The current incarnation.
        incarnation: Incarnation,
    },
}

/// An output of the fencer, for the caller to execute.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Run a device action on a node, then send [`Event::Replied`].
    Run {
        /// Names the attempt in the reply.
        attempt: AttemptId,
        /// The executing node.
        executor: NodeId,
        /// The device. Its parameters are in the configuration.
        device: DeviceId,
        /// The device action to execute. `Off` includes the verification.
        action: Action,
        /// The target node.
        target: NodeName,
        /// The target's name at the device.
        plug: Text,
        /// The timeout for the whole attempt.
        timeout: Duration,
    },
    /// The attempt is no longer needed. Stop it if it has not begun.
    Cancel {
        /// The attempt.
        attempt: AttemptId,
        /// The executing node.
        executor: NodeId,
    },
    /// The incarnation is fenced. Recovery may start once this confirmation is committed to the Raft log.
    Proven(Verdict),
    /// Every level failed, and the target stays unclean. The fencer retries automatically.
    Exhausted {
        /// The node.
        target: NodeName,
        /// Each device's failure.
        why: Text,
        /// When the fencer retries, starting at the first level.
        retry_at: Moment,
    },
    /// Add an entry to the fencing history.
    Note(HistoryEntry),
    /// Send [`Event::Woken`] at the given time.
    WakeAt(Moment),
}

/// A job's status, for display.
#[derive(Clone, Debug)]
pub struct JobView<'a> {
    /// The node.
    pub target: &'a NodeName,
    /// The job's phase.
    pub phase: Phase,
    /// The pending requests.
    pub requests: Vec<&'a Request>,
    /// Whether the target must stay off.
    pub stays_off: bool,
}

/// All fencing jobs. Only the leader has a fencer. A new leader starts an empty one and repeats the requests: a node
/// that is already off is confirmed at once, and one that has rebooted is not fenced.
pub struct Fencer {
    local_node: NodeId,
    next_attempt: AttemptId,
    devices: Vec<Device>,
    topology: Topology,
    backoff: Option<ExtendedBackoff>,
    executors: Vec<Executor>,
    alive_nodes: BTreeSet<NodeName>,
    relocated_nodes: BTreeSet<NodeName>,
    jobs: BTreeMap<NodeName, FencingJob>,
    /// Each target's last fencing confirmation, from a device or a new boot. A repeated request reuses it instead of
    /// fencing again, because it may not be committed yet.
    last_verdicts: BTreeMap<NodeName, Verdict>,
    /// Nodes that were powered off permanently and have not been seen since. A transition may still request a reboot
    /// for an earlier incarnation, which must not power the host on.
    held_off_nodes: BTreeSet<NodeName>,
    wrong_targets: WrongTargetTracker,
    may_retry: bool,
}

impl Fencer {
    /// Creates a fencer without devices, nodes or jobs. `first_attempt` must exceed every attempt ID of earlier
    /// fencers; putting the Raft term in its upper 32 bits ensures that.
    pub fn new(local_node: NodeId, first_attempt: AttemptId) -> Self {
        Self {
            local_node,
            next_attempt: first_attempt,
            devices: Vec::new(),
            topology: Topology::new(),
            backoff: None,
            executors: Vec::new(),
            alive_nodes: BTreeSet::new(),
            relocated_nodes: BTreeSet::new(),
            jobs: BTreeMap::new(),
            last_verdicts: BTreeMap::new(),
            held_off_nodes: BTreeSet::new(),
            wrong_targets: WrongTargetTracker::default(),
            may_retry: true,
        }
    }

    /// Makes failed jobs wait for [`Self::retry`], so that the caller can pass each retry through the [`crate::gate`].
    #[must_use]
    pub fn with_gated_retries(self) -> Self {
        Self { may_retry: false, ..self }
    }

    /// Starts the next round of a job whose devices have all failed, if it is due.
    pub fn retry(&mut self, now: Moment, target: &NodeName, effects: &mut Vec<Effect>) {
        let (before, may_retry) = (effects.len(), std::mem::replace(&mut self.may_retry, true));
        self.step_job(target, now, JobEvent::Woken, effects);
        self.may_retry = may_retry;
        self.record_outcomes(&effects[before..]);
    }

    /// Handles one event and appends the resulting effects, in execution order.
    pub fn step(&mut self, now: Moment, event: Event, effects: &mut Vec<Effect>) {
        let before = effects.len();
        match event {
            Event::Asked { request, chance: jitter } => match self.existing_verdict(&request) {
                Some(verdict) => return effects.push(Effect::Proven(verdict.clone())),
                None => self.handle_request(request, jitter, now, effects),
            },
            Event::Withdrawn { target } => {
                self.step_job(&target, now, JobEvent::Withdrawn, effects)
            }
            Event::Replied { attempt, reply } => {
                self.step_all_jobs(now, &JobEvent::Replied(attempt, reply), effects);
            }
            // `wake_jobs` wakes all jobs.
            Event::Woken => {}
            Event::Reachable { nodes, copies } => {
                self.alive_nodes = nodes;
                if copies != self.relocated_nodes {
                    self.relocated_nodes = copies;
                    self.step_all_jobs(now, &JobEvent::Changed, effects);
                }
            }
            Event::Devices { devices, topology } => {
                if devices != self.devices || topology != self.topology {
                    self.wrong_targets.retain_devices(&devices);
                    self.devices = devices;
                    self.topology = topology;
                    self.step_all_jobs(now, &JobEvent::Changed, effects);
                }
            }
            Event::Mistaken(finding) => self.wrong_targets.import_finding(*finding),
            Event::ShownOn { target, device, heard } => {
                self.wrong_targets.clear_if_corrected(&target, &device, &heard);
            }
            Event::LeftOff { target } => {
                self.held_off_nodes.insert(target);
            }
            Event::Nodes(nodes) => {
                if nodes != self.executors {
                    self.executors = nodes;
                    self.step_all_jobs(now, &JobEvent::Changed, effects);
                }
            }
            Event::Confirmed { target, incarnation, who: confirmed_by } => {
                self.handle_confirmation(&target, incarnation, confirmed_by, now, effects);
            }
            Event::Waited { target, proof } => {
                self.step_job(&target, now, JobEvent::Waited(proof), effects)
            }
            Event::Pauses(pause) => self.backoff = pause,
            Event::NewIncarnation { target, incarnation } => {
                // If a fenced incarnation is seen alive, its fencing confirmation was wrong: discard it.
                self.last_verdicts
                    .retain(|t, v| *t != target || !covers_incarnation(v, incarnation));
                self.held_off_nodes.remove(&target);
                self.step_job(&target, now, JobEvent::NewIncarnation(incarnation), effects);
            }
        }
        if self.wrong_targets.check_suspects(now, &self.alive_nodes) {
            self.step_all_jobs(now, &JobEvent::Changed, effects);
        }
        effects.extend(self.wrong_targets.next_check_at().map(Effect::WakeAt));
        self.wake_jobs(now, effects);
        self.record_outcomes(&effects[before..]);
    }

    fn handle_request(
        &mut self,
        request: Request,
        jitter: RandomFraction,
        now: Moment,
        effects: &mut Vec<Effect>,
    ) {
        let target = request.target.clone();
        if request.must_repeat && request.goal.needs_off() {
            self.wrong_targets.clear_target(&target);
        }
        let stays_off = self.held_off_nodes.contains(&target);
        self.jobs
            .entry(target.clone())
            .or_insert_with(|| FencingJob::new(target.clone(), now, stays_off));
        self.step_job(&target, now, JobEvent::Asked(request, jitter), effects);
    }

    /// The jobs under way, by target.
    pub fn jobs(&self) -> impl Iterator<Item = JobView<'_>> {
        self.jobs.iter().map(|(target, job)| JobView {
            target,
            phase: job.phase(),
            requests: job.requests().collect(),
            stays_off: job.stays_off(),
        })
    }

    /// The devices known to control the wrong host. Pass them to the next leader with [`Event::Mistaken`].
    pub fn wrong_target_devices(&self) -> impl Iterator<Item = WrongTargetDevice> {
        self.wrong_targets.confirmed_findings()
    }

    /// Whether the fencer needs [`Event::Reachable`] even if it has no job.
    pub fn has_pending_checks(&self) -> bool {
        self.wrong_targets.next_check_at().is_some()
    }

    /// The nodes with a device that is suspected or known to control the wrong host.
    pub fn suspected_targets(&self) -> impl Iterator<Item = &NodeName> {
        self.wrong_targets.targets()
    }

    /// An earlier fencing confirmation that covers the request's incarnation, if the request may reuse it.
    fn existing_verdict(&self, request: &Request) -> Option<&Verdict> {
        let incarnation = request.incarnation?;
        let verdict = self.last_verdicts.get(&request.target)?;
        (request.goal.needs_off()
            && !request.must_repeat
            && covers_incarnation(verdict, incarnation))
        .then_some(verdict)
    }

    fn record_outcomes(&mut self, effects: &[Effect]) {
        for effect in effects {
            if let Effect::Note(entry) = effect {
                match (&entry.outcome, entry.goal) {
                    (Outcome::Proven(_), FenceGoal::Off) => {
                        self.held_off_nodes.insert(entry.target.clone())
                    }
                    (Outcome::TurnedOn, _) => self.held_off_nodes.remove(&entry.target),
                    _ => false,
                };
            }
            let Effect::Proven(verdict) = effect else { continue };
            match verdict.proof {
                Proof::PoweredOff { .. } | Proof::NewBoot { .. } => {
                    self.last_verdicts.insert(verdict.target.clone(), verdict.clone());
                }
                // Manual and watchdog confirmations can be wrong, so they are not reused for a repeated request.
                Proof::Administrator { .. } | Proof::Watchdog { .. } => {}
            }
        }
    }

    /// Handles a manual confirmation. It counts even without a job, as when fencing has just been disabled.
    fn handle_confirmation(
        &mut self,
        target: &NodeName,
        incarnation: Option<Incarnation>,
        confirmed_by: Text,
        now: Moment,
        effects: &mut Vec<Effect>,
    ) {
        let before = effects.len();
        self.step_job(target, now, JobEvent::Confirmed(incarnation, confirmed_by.clone()), effects);
        if effects[before..].iter().any(|effect| matches!(effect, Effect::Proven(_))) {
            return;
        }
        let proof = Proof::Administrator { who: confirmed_by.clone() };
        let verdict = Verdict::new(target.clone(), incarnation, proof.clone());
        effects.push(Effect::Proven(verdict));
        effects.push(Effect::Note(HistoryEntry {
            target: target.clone(),
            incarnation,
            goal: FenceGoal::Off,
            requested_by: confirmed_by,
            why: "manual confirmation".into(),
            outcome: Outcome::Proven(proof),
            took: Duration::ZERO,
        }));
    }

    /// Wakes all jobs twice, because a device slot that one frees may be awaited by an earlier one.
    fn wake_jobs(&mut self, now: Moment, effects: &mut Vec<Effect>) {
        self.step_all_jobs(now, &JobEvent::Woken, effects);
        self.step_all_jobs(now, &JobEvent::Woken, effects);
        self.jobs.retain(|_, job| job.phase() != Phase::Ended);
    }

    fn step_all_jobs(&mut self, now: Moment, event: &JobEvent, effects: &mut Vec<Effect>) {
        let targets: Vec<NodeName> = self.jobs.keys().cloned().collect();
        for target in targets {
            self.step_job(&target, now, event.clone(), effects);
        }
    }

    fn step_job(
        &mut self,
        target: &NodeName,
        now: Moment,
        event: JobEvent,
        effects: &mut Vec<Effect>,
    ) {
        let mut busy = BTreeMap::new();
        for device in self.jobs.values().flat_map(FencingJob::busy_devices) {
            *busy.entry(device.clone()).or_default() += 1;
        }
        let is_target =
            |node: &&Executor| self.jobs.get(&node.name).is_some_and(FencingJob::is_powering_off);
        let mut context = JobContext {
            fence_targets: self.executors.iter().filter(is_target).map(|node| node.id).collect(),
            may_retry: self.may_retry,
            local: self.local_node,
            devices: &self.devices,
            topology: &self.topology,
            pause: self.backoff,
            nodes: &self.executors,
            heard: &self.alive_nodes,
            copies: &self.relocated_nodes,
            wrong_targets: &mut self.wrong_targets,
            busy,
            next: &mut self.next_attempt,
        };
        if let Some(job) = self.jobs.get_mut(target) {
            job.step(now, event, &mut context, effects);
        }
    }
}

fn covers_incarnation(verdict: &Verdict, incarnation: Incarnation) -> bool {
    verdict.incarnation.is_some_and(|fenced| fenced.boot == incarnation.boot)
}
