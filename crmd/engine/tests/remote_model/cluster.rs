//! The machines, daemons, faults and properties around the replicated state.

use std::hash::{Hash, Hasher};
use std::mem::discriminant;
use std::sync::Arc;

use rota_engine::remotes::LossResponse;
use rota_fencing::lifecycle::NodeState;
use rota_instance::OcfCode;
use rota_types::{BootId, Incarnation, StartId};
use stateright::{Model, Property};

use super::replicated_state::{
    GUEST, HOST, NumberedOperation, Operation, ReplicatedState, node_id,
};

const IN_FLIGHT_MAX: usize = 2;

pub struct RemoteClusterModel {
    /// With [`HOST`], the guest never boots.
    pub service_node: usize,
    pub max_faults: u8,
    pub injected_bug: Option<InjectedBug>,
}

/// A safety rule, undone from outside the production code.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum InjectedBug {
    LossCountsAsFencing,
    VerdictEndsAnyBoot,
    SessionsAreNotNumbered,
    RowsBeforeSession,
    FailedStopEndsGuest,
    RecoveryTrustsOldState,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Hash)]
enum StreamState {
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
    stream: StreamState,
    /// The intent that it last received. It may run at any later time, with or without a session.
    received_intent: Option<NumberedOperation>,
    result: Option<OcfCode>,
}

/// A proposed entry about an incarnation of a node.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Message(usize, Incarnation, MessageBody);

#[derive(Clone, Copy, Debug, PartialEq)]
enum MessageBody {
    Hello { epoch: u64 },
    Report(NumberedOperation, OcfCode),
    Verdict,
}

#[derive(Clone, Debug, PartialEq)]
pub struct State {
    log: Arc<ReplicatedState>,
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
    /// The node is lost during maintenance, and is not recovered.
    LoseInMaintenance,
    /// The daemon shuts down during maintenance, leaves its resource running, and starts again.
    LeaveInMaintenance,
    /// The member is recovered, from its current state or from one that has never seen the node.
    RecoverMember {
        is_current: bool,
    },
}

impl State {
    fn log_mut(&mut self) -> &mut ReplicatedState {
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
        let machine = &mut self.machines[node];
        let (daemon, content) = match machine.stream {
            StreamState::Closed => {
                machine.stream = StreamState::Requested;
                (machine.daemon?, MessageBody::Hello { epoch: self.log.epoch(node) })
            }
            StreamState::Requested => return None,
            StreamState::Attached => {
                (machine.daemon?, MessageBody::Report(machine.received_intent?, machine.result?))
            }
        };
        self.propose(Message(node, daemon, content))
    }

    /// A guest has power while its parent runs, and a gateway closes a stream whose session has ended.
    fn propagate_side_effects(&mut self) {
        if !self.machines[HOST].is_active {
            self.machines[GUEST] = Machine::default();
        }
        for (node, machine) in self.machines.iter_mut().enumerate() {
            let session = self.log.state.incarnation_of(node_id(node));
            if machine.stream == StreamState::Attached && session != machine.daemon {
                machine.stream = StreamState::Closed;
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
        for (node, machine) in self.machines.iter().enumerate() {
            let record = state.node_state(node_id(node));
            (discriminant(&record), machine.is_active, machine.stream, machine.result).hash(hasher);
            let row = self.log.instance(node).map(|row| {
                let is_stale = row.next_intent().map(|intent| intent.is_stale);
                (row.settled.highest(), row.presumed, row.probe_due, is_stale)
            });
            (
                row,
                state
                    .remote(node_id(node))
                    .and_then(|it| it.loss)
                    .is_some_and(|it| it.response == LossResponse::Maintenance),
            )
                .hash(hasher);
            for daemon in
                [machine.daemon, record.live(), state.last_ended_incarnation(node_id(node))]
            {
                daemon.map(|it| it.start).hash(hasher);
                numbers.extend(daemon.map(|it| it.boot.0));
            }
            for call in [machine.received_intent, self.log.pending_operation(node)] {
                call.map(|(_, operation)| operation).hash(hasher);
                numbers.extend(call.map(|(number, _)| number));
            }
        }
        for Message(node, daemon, content) in &self.in_flight {
            (node, daemon.start, discriminant(content)).hash(hasher);
            numbers.push(daemon.boot.0);
            match content {
                MessageBody::Hello { epoch } => (*epoch == self.log.epoch(*node)).hash(hasher),
                MessageBody::Report((number, operation), code) => {
                    (operation, code).hash(hasher);
                    numbers.push(*number);
                }
                MessageBody::Verdict => {}
            }
        }
        for number in &numbers {
            numbers.iter().position(|first| first == number).hash(hasher);
        }
        (self.faults, self.log.is_recovered).hash(hasher);
    }
}

impl RemoteClusterModel {
    fn has_bug(&self, bug: InjectedBug) -> bool {
        self.injected_bug == Some(bug)
    }

    fn commit(&self, state: &mut State, Message(node, daemon, content): Message) {
        match content {
            MessageBody::Hello { mut epoch } => {
                if self.has_bug(InjectedBug::SessionsAreNotNumbered) {
                    epoch = state.log.epoch(node);
                }
                let is_accepted = state.log_mut().connect(node, daemon, epoch);
                let machine = &mut state.machines[node];
                if machine.daemon == Some(daemon) && machine.stream == StreamState::Requested {
                    machine.stream =
                        if is_accepted { StreamState::Attached } else { StreamState::Closed };
                }
            }
            MessageBody::Report(call, code) => {
                state.log_mut().report_result(node, daemon, call, code);
                // The gateway acknowledges it.
                let machine = &mut state.machines[node];
                if machine.stream == StreamState::Attached && machine.daemon == Some(daemon) {
                    machine.result.take_if(|_| {
                        machine.received_intent.take_if(|machine| *machine == call).is_some()
                    });
                }
            }
            MessageBody::Verdict => {
                let live = state.log.state.node_state(node_id(node)).live();
                let named = live.filter(|_| self.has_bug(InjectedBug::VerdictEndsAnyBoot));
                state.log_mut().confirm_fencing(node, named.unwrap_or(daemon));
            }
        }
    }

    /// The agent runs. With `failure` it returns an error, after its effect if that is true.
    fn run_agent(&self, state: &mut State, node: usize, failure: Option<bool>) -> Option<()> {
        let machine = &mut state.machines[node];
        let (_, operation) = machine.received_intent.filter(|_| machine.result.is_none())?;
        if operation != Operation::Probe && failure != Some(false) {
            machine.is_active = operation == Operation::Start;
        }
        machine.result = Some(match operation {
            Operation::Stop if node == HOST && self.has_bug(InjectedBug::FailedStopEndsGuest) => {
                OcfCode::Success
            }
            _ if failure.is_some() => OcfCode::Error,
            Operation::Probe if !machine.is_active => OcfCode::NotRunning,
            _ => OcfCode::Success,
        });
        Some(())
    }

    fn inject_fault(&self, state: &mut State, node: usize, fault: Fault) -> Option<()> {
        let machine = &mut state.machines[node];
        match fault {
            Fault::Fail(has_effect) => self.run_agent(state, node, Some(has_effect))?,
            Fault::LoseGateway => machine.stream = StreamState::Closed,
            Fault::RestartDaemon => {
                machine.daemon.as_mut()?.start.0 += 1;
                (machine.stream, machine.received_intent, machine.result) =
                    (StreamState::Closed, None, None);
            }
            Fault::LoseInMaintenance => {
                machine.stream = StreamState::Closed;
                state.log_mut().mark_lost(node, LossResponse::Maintenance).then_some(())?;
            }
            Fault::LeaveInMaintenance => {
                // The DC shuts a node down only after its probes.
                let daemon = machine.daemon.filter(|_| !state.log.awaits_probe())?;
                state.log_mut().leave(node, daemon).then_some(())?;
                self.inject_fault(state, node, Fault::RestartDaemon)?;
            }
            Fault::RecoverMember { is_current } => {
                machine.stream = StreamState::Closed;
                state.in_flight.clear();
                let earlier =
                    if is_current { state.log.state.clone() } else { ReplicatedState::new().state };
                state.log_mut().recover_from(&earlier);
                if self.has_bug(InjectedBug::RecoveryTrustsOldState) {
                    state.log_mut().state = earlier;
                }
            }
            Fault::Crash => machine.is_active = false,
            Fault::PowerCut => *machine = Machine::default(),
            Fault::Fence => {
                let target = state
                    .log
                    .state
                    .node_state(node_id(node))
                    .live()
                    .or(state.log.state.departed_with_resources(node_id(node)))
                    .filter(|_| node == HOST)?;
                if !self.has_bug(InjectedBug::LossCountsAsFencing) {
                    *machine = Machine::default();
                }
                state.propose(Message(node, target, MessageBody::Verdict))?;
            }
        }
        Some(())
    }
}

impl Model for RemoteClusterModel {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let (log, machines) = (Arc::new(ReplicatedState::new()), Default::default());
        vec![State { log, machines, in_flight: Vec::new(), faults: self.max_faults }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        use Fault::{Crash, Fail, Fence, LoseGateway, PowerCut, RestartDaemon};
        actions.extend((0..state.in_flight.len()).map(Action::Commit));
        for (node, machine) in state.machines.iter().enumerate().take(self.service_node + 1) {
            let (is_online, pending) =
                (state.log.state.is_online(node_id(node)), state.log.pending_operation(node));
            let is_attached = machine.stream == StreamState::Attached;
            if machine.daemon.is_some() {
                actions.extend([Action::Send(node), Action::Run(node)]);
                if machine.received_intent != pending
                    && (is_attached || self.has_bug(InjectedBug::RowsBeforeSession))
                {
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
            // The scheduler protects a guest in these cases, so the simulator checks them.
            if state.faults > 0 && self.service_node == HOST {
                let recoveries =
                    [false, true].map(|is_current| Fault::RecoverMember { is_current });
                let all = [Fault::LoseInMaintenance, Fault::LeaveInMaintenance]
                    .into_iter()
                    .chain(recoveries);
                actions.extend(all.map(|fault| Action::Fault(node, fault)));
            }
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Boot(node) => {
                let boot = BootId(next.log_mut().next_number());
                next.machines[node].daemon = Some(Incarnation { boot, start: StartId(1) });
            }
            Action::Send(node) => next.send(node)?,
            Action::Commit(at) => {
                let message = next.in_flight.remove(at);
                self.commit(&mut next, message);
            }
            Action::Dispatch(node, op) => next.log_mut().dispatch(node, op).then_some(())?,
            Action::ReceiveRow(node) => {
                let machine = &mut next.machines[node];
                (machine.received_intent, machine.result) =
                    (next.log.pending_operation(node), None);
            }
            Action::Run(node) => self.run_agent(&mut next, node, None)?,
            Action::GiveUp(node) => {
                next.log_mut().mark_lost(node, LossResponse::Recover).then_some(())?
            }
            Action::Fault(node, fault) => {
                self.inject_fault(&mut next, node, fault)?;
                (next.machines != state.machines || next.log != state.log || fault == Fault::Fence)
                    .then_some(())?;
                next.faults -= 1;
            }
        }
        next.propagate_side_effects();
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let safety = Property::<Self>::always("no second start is admitted", |model, state| {
            let node = model.service_node;
            !state.machines[node].is_active || !state.log.admits_recovery(node)
        });
        let others = [
            Property::<Self>::always("the table covers the truth", |_, state| {
                let mut active =
                    [HOST, GUEST].into_iter().filter(|it| state.machines[*it].is_active);
                state.log.awaits_probe()
                    || active
                        .all(|node| state.log.instance(node).is_some_and(|row| row.may_be_active()))
            }),
            Property::<Self>::always("fencing the host admits the recovery", |model, state| {
                let is_fenced =
                    matches!(state.log.state.node_state(node_id(HOST)), NodeState::Fenced(_));
                !is_fenced || state.log.admits_recovery(model.service_node)
            }),
            Property::<Self>::sometimes("it serves after all faults", |model, state| {
                state.faults == 0 && state.machines[model.service_node].is_active
            }),
        ];
        others.into_iter().filter(|_| self.injected_bug.is_none()).chain([safety]).collect()
    }
}
