//! The machines, daemons, faults and properties around the replicated state.

use std::hash::{Hash, Hasher};
use std::mem::discriminant;
use std::sync::Arc;

use rota_ids::{BootId, Incarnation, StartId};
use rota_instance::OcfCode;
use stateright::{Model, Property};

use super::log::{Call, GUEST, HOST, Log, Operation, id};

const IN_FLIGHT_MAX: usize = 2;

pub struct Fleet {
    /// With [`HOST`], the guest never boots.
    pub service_on: usize,
    pub faults: u8,
    pub weakening: Option<Weakening>,
}

/// A safety rule, undone from outside the production code.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Weakening {
    LossCountsAsFencing,
    VerdictEndsAnyBoot,
    SessionsAreNotNumbered,
    RowsBeforeSession,
    FailedStopEndsGuest,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Hash)]
enum Stream {
    #[default]
    Closed,
    Requested,
    Attached,
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
struct Machine {
    /// None while it is off.
    daemon: Option<Incarnation>,
    /// Whether its resource really runs.
    is_active: bool,
    stream: Stream,
    /// The intent that it last received. It may run at any later time, with or without a session.
    call: Option<Call>,
    result: Option<OcfCode>,
}

/// A proposed entry about an incarnation of a node.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Message(usize, Incarnation, Content);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Content {
    Hello { epoch: u64 },
    Report(Call, OcfCode),
    Verdict,
}

#[derive(Clone, Debug, PartialEq)]
pub struct State {
    log: Arc<Log>,
    machines: [Machine; 2],
    in_flight: Vec<Message>,
    faults: u8,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Action {
    Boot(usize),
    /// The daemon requests a session, or sends its result.
    Send(usize),
    Commit(usize),
    Dispatch(usize, Operation),
    ReceiveRow(usize),
    Run(usize),
    /// The DC gives up a node that has no stream.
    GiveUp(usize),
    Fault(usize, Fault),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Fault {
    /// The agent fails, with or without having had its effect.
    Fail(bool),
    LoseGateway,
    /// The daemon restarts without its runtime directory.
    RestartDaemon,
    Crash,
    PowerCut,
    Fence,
}

impl State {
    fn log(&mut self) -> &mut Log {
        Arc::make_mut(&mut self.log)
    }

    fn propose(&mut self, message: Message) -> Option<()> {
        let is_new = self.in_flight.len() < IN_FLIGHT_MAX && !self.in_flight.contains(&message);
        is_new.then(|| {
            self.in_flight.push(message);
            self.in_flight.sort_by_key(|Message(node, ..)| *node);
        })
    }

    fn send(&mut self, node: usize) -> Option<()> {
        let own = &mut self.machines[node];
        let (daemon, content) = match own.stream {
            Stream::Closed => {
                own.stream = Stream::Requested;
                (own.daemon?, Content::Hello { epoch: self.log.epoch(node) })
            }
            Stream::Requested => return None,
            Stream::Attached => (own.daemon?, Content::Report(own.call?, own.result?)),
        };
        self.propose(Message(node, daemon, content))
    }

    /// A guest has power while its parent runs, and a gateway closes a stream whose session has ended.
    fn propagate(&mut self) {
        if !self.machines[HOST].is_active {
            self.machines[GUEST] = Machine::default();
        }
        for (node, own) in self.machines.iter_mut().enumerate() {
            let session = self.log.state.incarnation_of(id(node));
            if own.stream == Stream::Attached && session != own.daemon {
                own.stream = Stream::Closed;
            }
        }
    }
}

/// Leaves out counters and history. Boots, intents and epochs are only ever compared, so numbering
/// them by first appearance keeps the state space finite.
impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let mut numbers = Vec::new();
        let state = &self.log.state;
        for (node, own) in self.machines.iter().enumerate() {
            let record = state.node_state(id(node));
            (discriminant(&record), own.is_active, own.stream, own.result).hash(hasher);
            let row = self.log.row(node).map(|row| {
                let is_stale = row.next_intent().map(|intent| intent.is_stale);
                (row.settled.highest(), row.presumed, row.probe_due, is_stale)
            });
            row.hash(hasher);
            for daemon in [own.daemon, record.live(), state.last_ended(id(node))] {
                daemon.map(|it| it.start).hash(hasher);
                numbers.extend(daemon.map(|it| it.boot.0));
            }
            for call in [own.call, self.log.pending(node)] {
                call.map(|(_, operation)| operation).hash(hasher);
                numbers.extend(call.map(|(number, _)| number));
            }
        }
        for Message(node, daemon, content) in &self.in_flight {
            (node, daemon.start, discriminant(content)).hash(hasher);
            numbers.push(daemon.boot.0);
            match content {
                Content::Hello { epoch } => (*epoch == self.log.epoch(*node)).hash(hasher),
                Content::Report((number, operation), code) => {
                    (operation, code).hash(hasher);
                    numbers.push(*number);
                }
                Content::Verdict => {}
            }
        }
        for number in &numbers {
            numbers.iter().position(|first| first == number).hash(hasher);
        }
        self.faults.hash(hasher);
    }
}

impl Fleet {
    fn is(&self, weakening: Weakening) -> bool {
        self.weakening == Some(weakening)
    }

    fn commit(&self, state: &mut State, Message(node, daemon, content): Message) {
        match content {
            Content::Hello { mut epoch } => {
                if self.is(Weakening::SessionsAreNotNumbered) {
                    epoch = state.log.epoch(node);
                }
                let is_accepted = state.log().connect(node, daemon, epoch);
                let own = &mut state.machines[node];
                if own.daemon == Some(daemon) && own.stream == Stream::Requested {
                    own.stream = if is_accepted { Stream::Attached } else { Stream::Closed };
                }
            }
            Content::Report(call, code) => {
                state.log().report(node, daemon, call, code);
                // The gateway acknowledges it.
                let own = &mut state.machines[node];
                if own.stream == Stream::Attached && own.daemon == Some(daemon) {
                    own.result.take_if(|_| own.call.take_if(|own| *own == call).is_some());
                }
            }
            Content::Verdict => {
                let live = state.log.state.node_state(id(node)).live();
                let named = live.filter(|_| self.is(Weakening::VerdictEndsAnyBoot));
                state.log().confirm_fencing(node, named.unwrap_or(daemon));
            }
        }
    }

    /// The agent runs. With `failure` it returns an error, after its effect if that is true.
    fn run(&self, state: &mut State, node: usize, failure: Option<bool>) -> Option<()> {
        let own = &mut state.machines[node];
        let (_, operation) = own.call.filter(|_| own.result.is_none())?;
        if operation != Operation::Probe && failure != Some(false) {
            own.is_active = operation == Operation::Start;
        }
        own.result = Some(match operation {
            Operation::Stop if node == HOST && self.is(Weakening::FailedStopEndsGuest) => {
                OcfCode::Success
            }
            _ if failure.is_some() => OcfCode::Error,
            Operation::Probe if !own.is_active => OcfCode::NotRunning,
            _ => OcfCode::Success,
        });
        Some(())
    }

    fn fault(&self, state: &mut State, node: usize, fault: Fault) -> Option<()> {
        let own = &mut state.machines[node];
        match fault {
            Fault::Fail(has_effect) => self.run(state, node, Some(has_effect))?,
            Fault::LoseGateway => own.stream = Stream::Closed,
            Fault::RestartDaemon => {
                own.daemon.as_mut()?.start.0 += 1;
                (own.stream, own.call, own.result) = (Stream::Closed, None, None);
            }
            Fault::Crash => own.is_active = false,
            Fault::PowerCut => *own = Machine::default(),
            Fault::Fence => {
                let target =
                    state.log.state.node_state(id(node)).live().filter(|_| node == HOST)?;
                if !self.is(Weakening::LossCountsAsFencing) {
                    *own = Machine::default();
                }
                state.propose(Message(node, target, Content::Verdict))?;
            }
        }
        Some(())
    }
}

impl Model for Fleet {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let (log, machines) = (Arc::new(Log::new()), Default::default());
        vec![State { log, machines, in_flight: Vec::new(), faults: self.faults }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        use Fault::{Crash, Fail, Fence, LoseGateway, PowerCut, RestartDaemon};
        actions.extend((0..state.in_flight.len()).map(Action::Commit));
        for (node, own) in state.machines.iter().enumerate().take(self.service_on + 1) {
            let (is_online, pending) =
                (state.log.state.is_online(id(node)), state.log.pending(node));
            let is_attached = own.stream == Stream::Attached;
            if own.daemon.is_some() {
                actions.extend([Action::Send(node), Action::Run(node)]);
                if own.call != pending && (is_attached || self.is(Weakening::RowsBeforeSession)) {
                    actions.push(Action::ReceiveRow(node));
                }
            } else if node == HOST || state.machines[HOST].is_active {
                actions.push(Action::Boot(node));
            }
            if is_online && !is_attached {
                actions.push(Action::GiveUp(node));
            }
            if is_online && pending.is_none() {
                let all = [Operation::Probe, Operation::Start, Operation::Stop];
                actions.extend(all.map(|operation| Action::Dispatch(node, operation)));
            }
            if state.faults > 0 {
                let all =
                    [Fail(false), Fail(true), LoseGateway, RestartDaemon, Crash, PowerCut, Fence];
                actions.extend(all.map(|fault| Action::Fault(node, fault)));
            }
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Boot(node) => {
                let boot = BootId(next.log().fresh());
                next.machines[node].daemon = Some(Incarnation { boot, start: StartId(1) });
            }
            Action::Send(node) => next.send(node)?,
            Action::Commit(at) => {
                let message = next.in_flight.remove(at);
                self.commit(&mut next, message);
            }
            Action::Dispatch(node, op) => next.log().dispatch(node, op).then_some(())?,
            Action::ReceiveRow(node) => {
                let own = &mut next.machines[node];
                (own.call, own.result) = (next.log.pending(node), None);
            }
            Action::Run(node) => self.run(&mut next, node, None)?,
            Action::GiveUp(node) => next.log().lose(node).then_some(())?,
            Action::Fault(node, fault) => {
                self.fault(&mut next, node, fault)?;
                (next.machines != state.machines || fault == Fault::Fence).then_some(())?;
                next.faults -= 1;
            }
        }
        next.propagate();
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let safety = Property::<Self>::always("no second start is admitted", |model, state| {
            let node = model.service_on;
            !state.machines[node].is_active || !state.log.admits_recovery(node)
        });
        let others = [
            Property::<Self>::always("the table covers the truth", |_, state| {
                let mut active =
                    [HOST, GUEST].into_iter().filter(|it| state.machines[*it].is_active);
                active.all(|node| state.log.row(node).is_some_and(|row| row.may_be_active()))
            }),
            Property::<Self>::always("fencing the host admits the recovery", |model, state| {
                let is_fenced = state.log.state.node_state(id(HOST)).ended().is_some();
                !is_fenced || state.log.admits_recovery(model.service_on)
            }),
            Property::<Self>::sometimes("it serves after all faults", |model, state| {
                state.faults == 0 && state.machines[model.service_on].is_active
            }),
        ];
        others.into_iter().filter(|_| self.weakening.is_none()).chain([safety]).collect()
    }
}
