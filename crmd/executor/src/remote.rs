//! A remote node: an executor that receives its rows from a gateway member.
//!
//! The node holds no lease and never resets itself. It runs only committed intents, which the table
//! keeps pending until it reports or is fenced, so any delay of its messages is safe.

mod codec;
mod dialer;
mod message;

use std::collections::BTreeSet;

use rota_ids::{Incarnation, Moment, NodeId, NodeName, OpKind, Text};
use rota_instance::{Op, ProbeCause};
use rota_transition::{OpKey, ResourceOp};
use serde::{Deserialize, Serialize};

use crate::agent::{AgentOutcome, Now, RunId};
use crate::executor::{Executor, Output, Permit};
use crate::memory::Memory;
use crate::order::Token;
use dialer::{Dial, Dialer};
pub use message::{Directory, Downstream, Gateway, Hello, PING_INTERVAL, SILENCE, Upstream};

/// The timeout of a stop that no DC has scheduled.
const OWN_STOP_TIMEOUT_MS: u32 = 60_000;

/// What a remote node keeps across a restart of its daemon, until the host reboots.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Saved {
    executor: Memory,
    reprobe: Option<ProbeCause>,
}

/// What the daemon has to do, in this order.
#[derive(Clone, Debug)]
pub enum Action {
    /// Write this to the run directory.
    Save(Box<Saved>),
    /// Call an agent, and answer with [`RemoteNode::call_ended`].
    Call(RunId, Box<ResourceOp>),
    /// Cancel a call.
    Cancel(RunId),
    /// Remove a call from the journal.
    Forget(RunId),
    /// Drop the present stream, and open one to this member. Answer with [`RemoteNode::connected`] or
    /// [`RemoteNode::disconnected`].
    Connect(Gateway),
    /// Drop the present stream.
    Disconnect,
    /// Send a message on the present stream.
    Send(Upstream),
    /// Store the gateways on disk, and answer network checks on this port.
    Configure(Directory),
    /// Log an event.
    Log(Notice),
    /// Exit: the node has left the cluster, or has stopped its resources.
    Exit,
}

/// An event for the daemon's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    /// A session has begun.
    Attached(NodeId),
    /// The gateway has stopped answering, or has closed the stream.
    GatewayLost(NodeId),
    /// A gateway has refused the node.
    Refused(Text),
    /// The cluster has stopped the node's resources, and shut it down.
    Left,
    /// The cluster considers this boot fenced.
    Fenced,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Intention {
    Stay,
    /// The DC moves the resources away first.
    Leave,
    /// The node stops them itself.
    Stop,
}

/// The state machine of `rota-remoted`.
pub struct RemoteNode {
    incarnation: Incarnation,
    executor: Executor,
    dialer: Dialer,
    /// The latest session epoch that a gateway has named.
    epoch: u64,
    /// Why all instances have to be probed, until the cluster has registered that.
    reprobe: Option<ProbeCause>,
    /// The cluster has registered this daemon, and it has not left since.
    is_registered: bool,
    is_attached: bool,
    is_fenced: bool,
    intention: Intention,
    version: Text,
    is_unsaved: bool,
    actions: Vec<Action>,
}

impl RemoteNode {
    /// A node that continues from what an earlier daemon of this boot has saved.
    pub fn new(
        (name, incarnation): (NodeName, Incarnation),
        saved: Option<Saved>,
        gateways: Vec<Gateway>,
        version: Text,
    ) -> Self {
        let was_lost = saved.is_none() && incarnation.start.0 > 1;
        let Saved { executor, reprobe } = saved.unwrap_or_default();
        let last_run = RunId(u64::from(incarnation.start.0) << 32);
        Self {
            incarnation,
            executor: Executor::new(name, incarnation, executor, last_run),
            dialer: Dialer::new(gateways),
            epoch: 0,
            reprobe: reprobe.or(was_lost.then_some(ProbeCause::Unknown)),
            is_registered: false,
            is_attached: false,
            is_fenced: false,
            intention: Intention::Stay,
            version,
            is_unsaved: true,
            actions: Vec::new(),
        }
    }

    /// Adopts the calls of the previous daemon that are in the journal.
    pub fn resume(&mut self, now: Now, journaled: &BTreeSet<RunId>) {
        self.executor.resume(now, journaled);
    }

    /// The stream that [`Action::Connect`] asked for is open.
    pub fn connected(&mut self, now: Now) {
        self.dialer.heard(now.moment);
        self.greet();
    }

    /// The stream could not be opened, or has ended.
    pub fn disconnected(&mut self, now: Now) {
        self.detach();
        self.dialer.failed(now.moment);
    }

    /// Takes a message from the gateway.
    pub fn received(&mut self, now: Now, message: Downstream) {
        self.dialer.heard(now.moment);
        match message {
            Downstream::Ping => self.actions.push(Action::Send(Upstream::Pong)),
            Downstream::Epoch(epoch) => {
                self.epoch = epoch;
                self.greet();
            }
            Downstream::Accepted { epoch, current: (term, view), sequence, rows } => {
                self.executor.expire_before(term, view);
                self.executor.follow_all(rows.iter().map(|(name, row)| (name, row)));
                self.executor.continue_after(sequence);
                self.attach(epoch);
            }
            Downstream::Rows { rows, committed } => {
                rows.iter().for_each(|(name, row)| self.executor.follow(name, row.as_ref()));
                if let Some((instance, sequence)) = committed {
                    self.executor.sequence_committed(&instance, sequence);
                }
            }
            Downstream::Directory(directory) => {
                if self.dialer.follow(&directory, now.moment) {
                    self.is_attached = false;
                }
                self.actions.push(Action::Configure(directory));
            }
            Downstream::Refused(why) => self.refused(now, Notice::Refused(why)),
            Downstream::Close => {
                self.actions.push(Action::Disconnect);
                self.disconnected(now);
            }
            Downstream::Left => {
                self.is_registered = false;
                self.refused(now, Notice::Left);
            }
            Downstream::Fenced => {
                (self.is_registered, self.is_fenced) = (false, true);
                self.stop_resources(now);
                self.refused(now, Notice::Fenced);
            }
        }
    }

    /// Takes the result of a call.
    pub fn call_ended(&mut self, now: Now, run: RunId, outcome: AgentOutcome) {
        self.executor.call_ended(now, run, outcome);
    }

    /// See [`Executor::monitor_now`].
    pub fn monitor_now(&mut self, now: Now, instance: &Text) {
        self.executor.monitor_now(now, instance);
    }

    /// Begins a graceful shutdown.
    pub fn leave(&mut self) {
        if self.intention == Intention::Stay {
            self.intention = Intention::Leave;
            self.actions.extend(self.is_attached.then_some(Action::Send(Upstream::Leave)));
        }
    }

    /// Stops all resources without the cluster, and then exits. For a container that is being removed.
    pub fn stop(&mut self, now: Now) {
        if std::mem::replace(&mut self.intention, Intention::Stop) != Intention::Stop {
            self.is_registered = false;
            self.stop_resources(now);
        }
    }

    /// Whether a gateway has accepted the present stream.
    pub const fn is_attached(&self) -> bool {
        self.is_attached
    }

    /// When [`Self::advance`] has to be called at the latest.
    pub fn next_wake(&self) -> Moment {
        let deadline = self.dialer.deadline();
        self.executor.next_wake().map_or(deadline, |monitor| monitor.min(deadline))
    }

    /// Returns everything that has to be done since the last call.
    pub fn advance(&mut self, now: Now) -> Vec<Action> {
        if self.dialer.is_silent(now.moment) {
            self.actions.push(Action::Disconnect);
            self.disconnected(now);
        }
        if let Dial::Now(gateway) = self.dialer.next(now.moment) {
            self.actions.push(Action::Connect(gateway));
        }
        let permit = match (self.is_registered, self.is_attached) {
            (false, _) => Permit::Nothing,
            (true, false) => Permit::DeferActivations,
            (true, true) => Permit::Everything,
        };
        for output in self.executor.advance(now, permit) {
            self.actions.extend(match output {
                Output::Call(run, op) => Some(Action::Call(run, op)),
                Output::Cancel(run) => Some(Action::Cancel(run)),
                Output::Forget(run) => Some(Action::Forget(run)),
                Output::Report(report) => {
                    self.is_attached.then_some(Action::Send(Upstream::Report(report)))
                }
            });
        }
        if self.executor.take_unsaved() | std::mem::take(&mut self.is_unsaved) {
            let saved = Saved { executor: self.executor.memory().clone(), reprobe: self.reprobe };
            self.actions.insert(0, Action::Save(Box::new(saved)));
        }
        self.actions.extend(self.may_exit().then_some(Action::Exit));
        std::mem::take(&mut self.actions)
    }

    fn may_exit(&self) -> bool {
        let is_idle = self.executor.own_orders().next().is_none();
        match self.intention {
            Intention::Stay => false,
            // A node that the cluster refuses is not waited for.
            Intention::Leave => is_idle && !self.is_registered && self.dialer.was_refused(),
            Intention::Stop => is_idle,
        }
    }

    fn greet(&mut self) {
        let running = if self.is_registered || self.is_fenced {
            Default::default()
        } else {
            self.executor.memory().running.clone()
        };
        let (incarnation, epoch, reprobe) = (self.incarnation, self.epoch, self.reprobe);
        let hello = Hello { incarnation, epoch, reprobe, running, version: self.version.clone() };
        self.actions.push(Action::Send(Upstream::Hello(Box::new(hello))));
    }

    fn attach(&mut self, epoch: u64) {
        self.is_unsaved |= self.reprobe.take().is_some();
        self.is_registered = self.intention != Intention::Stop;
        (self.epoch, self.is_attached) = (epoch, true);
        self.actions.extend(self.dialer.accepted().map(|it| Action::Log(Notice::Attached(it))));
        let reports = self.executor.uncommitted().cloned().map(Box::new).map(Upstream::Report);
        let leave = (self.intention == Intention::Leave).then_some(Upstream::Leave);
        self.actions.extend(reports.chain(leave).map(Action::Send));
    }

    fn detach(&mut self) {
        let lost = self.dialer.gateway().filter(|_| std::mem::take(&mut self.is_attached));
        self.actions.extend(lost.map(|gateway| Action::Log(Notice::GatewayLost(gateway))));
    }

    fn refused(&mut self, now: Now, notice: Notice) {
        self.is_attached = false;
        self.actions.extend([Action::Disconnect, Action::Log(notice)]);
        self.dialer.refused(now.moment);
    }

    fn stop_resources(&mut self, now: Now) {
        let stopping = self.executor.own_orders().filter_map(|order| order.operation());
        let stopping: BTreeSet<Text> = stopping.map(|op| op.resource.clone()).collect();
        let running = self.executor.memory().running.keys();
        for resource in running.filter(|it| !stopping.contains(*it)).cloned().collect::<Vec<_>>() {
            let stop = ResourceOp {
                key: OpKey {
                    resource: resource.clone(),
                    operation: OpKind::Stop.into(),
                    interval: 0,
                },
                resource,
                operation: OpKind::Stop.into(),
                timeout_ms: OWN_STOP_TIMEOUT_MS,
                ..ResourceOp::default()
            };
            self.executor.run_alone(now, Op::Stop, stop, Token::default());
        }
    }
}
