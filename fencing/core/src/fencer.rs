//! All fencing jobs of the leader.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_ids::{Incarnation, Moment, NodeId, NodeName, Text};

use crate::device::{Device, DeviceId};
use crate::executors::Executor;
use crate::history::{HistoryEntry, Outcome};
use crate::job::{FencingJob, JobEvent, Phase};
use crate::leg::{AttemptId, Surroundings};
use crate::proof::{Proof, Reply, Verdict};
use crate::request::{Action, Chance, Pause, Request, Wish};
use crate::strangers::{Mistaken, Strangers};
use crate::topology::Topology;

/// An input to the fencer.
#[derive(Clone, Debug)]
pub enum Event {
    /// A node is to be fenced or switched on. `chance` feeds the random part of delays.
    Asked {
        /// The request. A duplicate of a pending one has no effect.
        request: Request,
        /// A random value.
        chance: Chance,
    },
    /// All requests for this target are withdrawn.
    Withdrawn {
        /// The target.
        target: NodeName,
    },
    /// An executor reports how an attempt ended. Unknown attempts are ignored.
    Replied {
        /// From [`Effect::Run`].
        attempt: AttemptId,
        /// The result.
        reply: Reply,
    },
    /// Time has passed; send it at each [`Effect::WakeAt`], or more often.
    Woken,
    /// The configured devices and levels, complete.
    Devices {
        /// All devices in configured order.
        devices: Vec<Device>,
        /// All levels.
        topology: Topology,
    },
    /// An earlier leader or a device test found that a device controls the wrong host.
    Mistaken(Box<Mistaken>),
    /// The device reports the node as on. This can clear a finding from a device test, but not one from a fencing
    /// attempt.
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
    Heard {
        /// Nodes alive in the incarnation that is, or may be, a target. They are not off, whatever a device reports.
        nodes: BTreeSet<NodeName>,
        /// Nodes alive on different hardware than the lost incarnation. Their devices may now control the new hardware,
        /// so they cannot confirm that the old is off.
        copies: BTreeSet<NodeName>,
    },
    /// An administrator confirms that a node is off. The fencer does not verify this, so the caller must prompt first.
    Confirmed {
        /// The node.
        target: NodeName,
        /// The incarnation, or `None` for all with a pending request.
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
    Pauses(Option<Pause>),
    /// A node was seen alive in this boot. The caller must report only observations newer than the pending requests.
    Reborn {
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
        /// What the device is to do. `Off` includes the verification.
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
    /// The incarnation is fenced. Recovery may start once the verdict is committed.
    Proven(Verdict),
    /// Every level failed, and the target stays unclean. The fencer retries automatically.
    Exhausted {
        /// The node.
        target: NodeName,
        /// Each device's failure.
        why: Text,
        /// When the next round begins.
        retry_at: Moment,
    },
    /// Add an entry to the fencing history.
    Note(HistoryEntry),
    /// Send [`Event::Woken`] then.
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
    local: NodeId,
    next: AttemptId,
    devices: Vec<Device>,
    topology: Topology,
    pause: Option<Pause>,
    nodes: Vec<Executor>,
    heard: BTreeSet<NodeName>,
    copies: BTreeSet<NodeName>,
    jobs: BTreeMap<NodeName, FencingJob>,
    /// Each target's last verdict from a device or a new boot. A repeated request gets this verdict instead of a second
    /// fencing, because the first may not be committed yet.
    over: BTreeMap<NodeName, Verdict>,
    /// Nodes that were powered off permanently and have not been seen since. A transition may still request a reboot
    /// for an earlier incarnation, which must not power the host on.
    left_off: BTreeSet<NodeName>,
    strangers: Strangers,
}

impl Fencer {
    /// A fencer without devices, nodes and jobs. `first` must be higher than any attempt that an
    /// earlier fencer may have given out (the raft term in the upper half does it).
    pub fn new(local: NodeId, first: AttemptId) -> Self {
        Self {
            local,
            next: first,
            devices: Vec::new(),
            topology: Topology::new(),
            pause: None,
            nodes: Vec::new(),
            heard: BTreeSet::new(),
            copies: BTreeSet::new(),
            jobs: BTreeMap::new(),
            over: BTreeMap::new(),
            left_off: BTreeSet::new(),
            strangers: Strangers::default(),
        }
    }

    /// Takes one event and appends what must be done, in order.
    pub fn step(&mut self, now: Moment, event: Event, todo: &mut Vec<Effect>) {
        let before = todo.len();
        match event {
            Event::Asked { request, chance } => match self.known(&request) {
                Some(verdict) => return todo.push(Effect::Proven(verdict.clone())),
                None => self.asked(request, chance, now, todo),
            },
            Event::Withdrawn { target } => self.tell(&target, now, JobEvent::Withdrawn, todo),
            Event::Replied { attempt, reply } => {
                self.tell_all(now, &JobEvent::Replied(attempt, reply), todo);
            }
            // `settle_down` wakes all jobs.
            Event::Woken => {}
            Event::Heard { nodes, copies } => {
                self.heard = nodes;
                if copies != self.copies {
                    self.copies = copies;
                    self.tell_all(now, &JobEvent::Changed, todo);
                }
            }
            Event::Devices { devices, topology } => {
                if devices != self.devices || topology != self.topology {
                    self.strangers.keep_those_of(&devices);
                    self.devices = devices;
                    self.topology = topology;
                    self.tell_all(now, &JobEvent::Changed, todo);
                }
            }
            Event::Mistaken(mistaken) => self.strangers.learn(*mistaken),
            Event::ShownOn { target, device, heard } => {
                self.strangers.clear(&target, &device, &heard);
            }
            Event::LeftOff { target } => {
                self.left_off.insert(target);
            }
            Event::Nodes(nodes) => {
                if nodes != self.nodes {
                    self.nodes = nodes;
                    self.tell_all(now, &JobEvent::Changed, todo);
                }
            }
            Event::Confirmed { target, incarnation, who } => {
                self.confirmed(&target, incarnation, who, now, todo);
            }
            Event::Waited { target, proof } => {
                self.tell(&target, now, JobEvent::Waited(proof), todo)
            }
            Event::Pauses(pause) => self.pause = pause,
            Event::Reborn { target, incarnation } => {
                // If a fenced incarnation is seen alive, its verdict was wrong.
                self.over.retain(|t, v| *t != target || !ended(v, incarnation));
                self.left_off.remove(&target);
                self.tell(&target, now, JobEvent::Reborn(incarnation), todo);
            }
        }
        if self.strangers.look(now, &self.heard) {
            self.tell_all(now, &JobEvent::Changed, todo);
        }
        todo.extend(self.strangers.next_look().map(Effect::WakeAt));
        self.settle_down(now, todo);
        self.remember(&todo[before..]);
    }

    fn asked(&mut self, request: Request, chance: Chance, now: Moment, todo: &mut Vec<Effect>) {
        let target = request.target.clone();
        if request.anew && request.wish.needs_off() {
            self.strangers.forgive(&target);
        }
        let stays_off = self.left_off.contains(&target);
        self.jobs
            .entry(target.clone())
            .or_insert_with(|| FencingJob::new(target.clone(), now, stays_off));
        self.tell(&target, now, JobEvent::Asked(request, chance), todo);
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
    pub fn strangers(&self) -> impl Iterator<Item = Mistaken> {
        self.strangers.certain()
    }

    /// Whether the fencer needs [`Event::Heard`] even if it has no job.
    pub fn is_looking(&self) -> bool {
        self.strangers.next_look().is_some()
    }

    /// The nodes with a device that is suspected or known to control the wrong host.
    pub fn suspected(&self) -> impl Iterator<Item = &NodeName> {
        self.strangers.targets()
    }

    /// An existing verdict for the request's incarnation.
    fn known(&self, request: &Request) -> Option<&Verdict> {
        let life = request.incarnation?;
        let verdict = self.over.get(&request.target)?;
        (request.wish.needs_off() && !request.anew && ended(verdict, life)).then_some(verdict)
    }

    fn remember(&mut self, effects: &[Effect]) {
        for effect in effects {
            if let Effect::Note(entry) = effect {
                match (&entry.outcome, entry.wish) {
                    (Outcome::Proven(_), Wish::Off) => self.left_off.insert(entry.target.clone()),
                    (Outcome::TurnedOn, _) => self.left_off.remove(&entry.target),
                    _ => false,
                };
            }
            let Effect::Proven(verdict) = effect else { continue };
            match verdict.proof {
                Proof::PoweredOff { .. } | Proof::NewBoot { .. } => {
                    self.over.insert(verdict.target.clone(), verdict.clone());
                }
                // These can be wrong, so a repeated request uses the devices.
                Proof::Administrator { .. } | Proof::Watchdog { .. } => {}
            }
        }
    }

    /// Handles a manual confirmation. It counts even without a job, as when fencing has just been disabled.
    fn confirmed(
        &mut self,
        target: &NodeName,
        incarnation: Option<Incarnation>,
        who: Text,
        now: Moment,
        todo: &mut Vec<Effect>,
    ) {
        let before = todo.len();
        self.tell(target, now, JobEvent::Confirmed(incarnation, who.clone()), todo);
        if todo[before..].iter().any(|effect| matches!(effect, Effect::Proven(_))) {
            return;
        }
        let proof = Proof::Administrator { who: who.clone() };
        let verdict = Verdict::new(target.clone(), incarnation, proof.clone());
        todo.push(Effect::Proven(verdict));
        todo.push(Effect::Note(HistoryEntry {
            target: target.clone(),
            incarnation,
            wish: Wish::Off,
            requested_by: who,
            why: "manual confirmation".into(),
            outcome: Outcome::Proven(proof),
            took: Duration::ZERO,
        }));
    }

    /// Wakes all jobs twice, because a device slot that one frees may be awaited by an earlier one.
    fn settle_down(&mut self, now: Moment, todo: &mut Vec<Effect>) {
        self.tell_all(now, &JobEvent::Woken, todo);
        self.tell_all(now, &JobEvent::Woken, todo);
        self.jobs.retain(|_, job| job.phase() != Phase::Ended);
    }

    fn tell_all(&mut self, now: Moment, event: &JobEvent, todo: &mut Vec<Effect>) {
        let targets: Vec<NodeName> = self.jobs.keys().cloned().collect();
        for target in targets {
            self.tell(&target, now, event.clone(), todo);
        }
    }

    fn tell(&mut self, target: &NodeName, now: Moment, event: JobEvent, todo: &mut Vec<Effect>) {
        let mut busy = BTreeMap::new();
        for device in self.jobs.values().flat_map(FencingJob::devices_at_work) {
            *busy.entry(device.clone()).or_default() += 1;
        }
        let is_target =
            |node: &&Executor| self.jobs.get(&node.name).is_some_and(FencingJob::is_powering_off);
        let mut around = Surroundings {
            targets: self.nodes.iter().filter(is_target).map(|node| node.id).collect(),
            local: self.local,
            devices: &self.devices,
            topology: &self.topology,
            pause: self.pause,
            nodes: &self.nodes,
            heard: &self.heard,
            copies: &self.copies,
            strangers: &mut self.strangers,
            busy,
            next: &mut self.next,
        };
        if let Some(job) = self.jobs.get_mut(target) {
            job.step(now, event, &mut around, todo);
        }
    }
}

fn ended(verdict: &Verdict, life: Incarnation) -> bool {
    verdict.incarnation.is_some_and(|over| over.boot == life.boot)
}
