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

/// What happens to the fencer.
#[derive(Clone, Debug)]
pub enum Event {
    /// A node is to be fenced or switched on. `chance` feeds the random part of delays.
    Asked {
        /// The request; one that already stands changes nothing.
        request: Request,
        /// A throw of the dice.
        chance: Chance,
    },
    /// Nobody wants this target fenced any more.
    Withdrawn {
        /// The target.
        target: NodeName,
    },
    /// An executor reports how an attempt ended. Unknown attempts are ignored.
    Replied {
        /// From [`Effect::Run`].
        attempt: AttemptId,
        /// What came of it.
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
    /// An earlier leader has found out that a device switches another host than the one that it is for, or a look has.
    Mistaken(Box<Mistaken>),
    /// This device shows this node on. What a shot has taught stands.
    ShownOn {
        /// Whom it is for.
        target: NodeName,
        /// Which.
        device: DeviceId,
        /// Who is heard.
        heard: BTreeSet<NodeName>,
    },
    /// An earlier leader has switched this node off to stay off, and it was not seen since.
    LeftOff {
        /// The node.
        target: NodeName,
    },
    /// Who may execute: all online members, complete.
    Nodes(Vec<Executor>),
    /// Whose heartbeats arrive now: complete.
    Heard {
        /// In the life that is (or may be) asked about. They are not off, whatever a device says.
        nodes: BTreeSet<NodeName>,
        /// From another machine than the one that was lost. A device may be for that one by now, and its word
        /// no proof for the other.
        copies: BTreeSet<NodeName>,
    },
    /// An administrator vouches that a node is off. Believed as it stands; the caller asks back.
    Confirmed {
        /// The node.
        target: NodeName,
        /// Which life; `None` for every life asked about.
        incarnation: Option<Incarnation>,
        /// Who vouches.
        who: Text,
    },
    /// The log holds that the watchdog of this node has had its time.
    Waited {
        /// The node.
        target: NodeName,
        /// What was waited for.
        proof: Proof,
    },
    /// Whether devices that fail again and again are left alone for longer than usual.
    Pauses(Option<Pause>),
    /// A node was seen alive under this boot. The caller says it only of sightings younger than
    /// the requests that stand.
    Reborn {
        /// The node.
        target: NodeName,
        /// Its present life.
        incarnation: Incarnation,
    },
}

/// What must now be done.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Let a node drive a device, and send its [`Event::Replied`].
    Run {
        /// Names the attempt in the reply.
        attempt: AttemptId,
        /// Which node.
        executor: NodeId,
        /// Which device; its parameters are in the configuration.
        device: DeviceId,
        /// What the device is to do. `Off` includes the verification.
        action: Action,
        /// The node it is done to.
        target: NodeName,
        /// The target's name at the device.
        plug: Text,
        /// One deadline for all of it.
        timeout: Duration,
    },
    /// Nobody waits for this attempt any more; stop it if it has not begun.
    Cancel {
        /// Which.
        attempt: AttemptId,
        /// Where.
        executor: NodeId,
    },
    /// The life is over: commit it, recovery may start then.
    Proven(Verdict),
    /// Every level failed; the target stays unclean. Tried again without being asked.
    Exhausted {
        /// The node.
        target: NodeName,
        /// What each device said.
        why: Text,
        /// When the next round begins.
        retry_at: Moment,
    },
    /// Something for the history.
    Note(HistoryEntry),
    /// Send [`Event::Woken`] then.
    WakeAt(Moment),
}

/// A job as people see it.
#[derive(Clone, Debug)]
pub struct JobView<'a> {
    /// The node.
    pub target: &'a NodeName,
    /// How far it is.
    pub phase: Phase,
    /// Who asked, and why.
    pub requests: Vec<&'a Request>,
    /// Whether somebody wants the target to stay off.
    pub stays_off: bool,
}

/// All fencing jobs; lives on the leader only. A new leader starts an empty one and asks again:
/// a node that is already off is proven at once, one that came back is not shot.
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
    /// The last life of each target that devices or a new boot proved over: a request for it that
    /// comes again (its verdict may still be on its way into the log) is answered, not carried out.
    over: BTreeMap<NodeName, Verdict>,
    /// Who was switched off to stay off, and was not seen since. A plan may yet ask for the reboot of a
    /// life that was lost before: it must not switch the host on.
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
            // `settle_down` wakes everybody.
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
                // A life seen after its end shows that the proof was wrong: forget it.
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

    /// Devices that switch another host than the one that they are for. A later leader is to hear of them
    /// ([`Event::Mistaken`]).
    pub fn strangers(&self) -> impl Iterator<Item = Mistaken> {
        self.strangers.certain()
    }

    /// Whether it still has to know who is heard ([`Event::Heard`]), though there may be no job.
    pub fn is_looking(&self) -> bool {
        self.strangers.next_look().is_some()
    }

    /// The nodes whose devices are suspected or known to switch another host.
    pub fn suspected(&self) -> impl Iterator<Item = &NodeName> {
        self.strangers.targets()
    }

    /// The verdict that already ended the life this request is about.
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
                // A word can be wrong; whoever asks again gets the real thing.
                Proof::Administrator { .. } | Proof::Watchdog { .. } => {}
            }
        }
    }

    /// An administrator's word counts also where no job stands, as with fencing just disabled.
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

    /// A slot that one job freed may be what another waits for, before or after it in order.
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
        let mut around = Surroundings {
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
