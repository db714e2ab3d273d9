//! The hosts, agents, faults and properties around the production code.

use rota_ids::NodeId;
use rota_instance::Role::{Promoted, Started, Stopped};
use rota_instance::probe::{Next, Probe};
use rota_instance::{
    ActiveLimit, Event, Instance, Instances, Intent, IntentId, Key, Limits, OcfCode, Op, Outcome,
    ProbeCause, Role, RoleSet,
};
use stateright::{Model, Property};

use super::weakening::Weakening;

pub type Definition = u8;
pub type Table = Instances<Definition, ()>;

const HOSTS: [usize; 2] = [0, 1];

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Kind {
    Promotable,
    Migratable,
}

pub struct Cluster {
    pub kind: Kind,
    pub faults: u8,
    pub weakening: Option<Weakening>,
}

#[derive(Clone, Copy, Debug, PartialEq, Hash)]
enum Presence {
    Member,
    Departed,
    Off,
}

#[derive(Clone, Debug, PartialEq, Hash)]
struct Run {
    id: IntentId,
    op: Op,
    definitions: Vec<Definition>,
    probe: Option<Probe<Definition>>,
    is_declined: bool,
    /// A migration that began after the target was fenced. The target may have booted without joining.
    began_after_fencing: bool,
}

#[derive(Clone, Debug, PartialEq, Hash)]
enum Report {
    Of(IntentId, Outcome<Definition>),
    Declined(IntentId),
    StoppedAlone,
}

#[derive(Clone, Debug, PartialEq, Hash)]
struct Host {
    presence: Presence,
    /// The true role under each definition: an agent sees only the copy that it addresses.
    copies: [Role; 2],
    run: Option<Run>,
    reports: Vec<Report>,
    /// Changed by hand, and not probed since.
    is_tampered: bool,
}

#[derive(Clone, Debug, PartialEq, Hash)]
pub struct State {
    table: Table,
    hosts: [Host; 2],
    /// None once the resource is deleted.
    configured: Option<Definition>,
    faults: u8,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Action {
    Dispatch(usize, Op),
    Finish(usize),
    Log(usize),
    Join(usize),
    Fault(Fault),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Fault {
    /// The agent fails, with or without having had its effect.
    Fail(usize, bool),
    Crash(usize),
    /// A report is logged, and later once more.
    Duplicate(usize),
    /// The executor loses its runs and reports, and runs the pending intents again.
    LoseMemory(usize),
    /// The executor reports no outcome for its next intent.
    Decline(usize),
    StopAlone(usize),
    Refresh,
    /// An administrator makes this host the only holder, and refreshes.
    SwitchByHand(usize),
    Edit,
    Delete,
    Leave(usize),
    Fence(usize),
}

/// An action, before which the selected executors begin their next operation.
///
/// Beginning only reads the table, so it is a step of its own only before an action that changes what
/// it reads. Otherwise it is part of [`Action::Finish`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Step([bool; 2], Action);

pub fn key(host: usize) -> Key {
    Key { node: NodeId(host as u32), name: "r".into() }
}

impl Host {
    fn new(presence: Presence) -> Self {
        Self { presence, copies: [Stopped; 2], run: None, reports: Vec::new(), is_tampered: false }
    }
}

impl Cluster {
    fn exclusive_role(&self) -> Role {
        if self.kind == Kind::Promotable { Promoted } else { Started }
    }

    fn limits(&self, state: &State) -> Limits {
        let members = HOSTS.into_iter().filter(|h| state.hosts[*h].presence == Presence::Member);
        let members =
            members.filter(|_| self.weakening != Some(Weakening::NoProbeBeforeActivation));
        let probed_on = members.map(|host| key(host).node).collect();
        let (active, promoted) = match (state.configured, self.kind) {
            (None, _) => return Limits::default(),
            (_, Kind::Promotable) => (ActiveLimit::OnePerNode, 1),
            (_, Kind::Migratable) => (ActiveLimit::Total(1), 0),
        };
        Limits { active, promoted, probed_on, disregarded: Vec::new() }
    }

    fn step(&self, state: &mut State, host: usize, event: Event<Definition, ()>) {
        match self.weakening {
            Some(weakening) => weakening.step(&mut state.table, host, event),
            None => drop(state.table.step(&key(host), event)),
        }
    }

    fn admits(&self, state: &State, host: usize, op: Op) -> bool {
        let is_member = |host: usize| state.hosts[host].presence == Presence::Member;
        let rows = || state.table.rows.values();
        let is_bounded = match op {
            Op::Monitor { .. } => rows().all(|row| row.monitors.is_empty()),
            _ => rows().map(|row| row.pending.len()).sum::<usize>() < 2,
        };
        let has_target = !matches!(op, Op::MigrateTo(_)) || is_member(1 - host);
        let refusal = state.table.admit(&key(host), op, &self.limits(state)).err();
        is_bounded
            && is_member(host)
            && has_target
            && refusal
                .is_none_or(|refusal| self.weakening.is_some_and(|it| it.overrides(op, refusal)))
    }

    fn dispatch(&self, state: &mut State, host: usize, op: Op) -> Option<()> {
        let retained = state.table.rows.get(&key(host)).and_then(|row| row.definitions.first());
        let definition = match op {
            Op::Start | Op::Monitor { .. } => Some(state.configured?),
            Op::Probe { .. } => state.configured.or(retained.copied()),
            // A change that needs a restart is never reloaded or migrated.
            Op::Reload | Op::MigrateTo(_) => Some(*retained?),
            _ => None,
        };
        let id = IntentId(1, 0);
        let intent =
            Intent { id, op, definition, ignores_failure: false, is_stale: false, payload: () };
        self.step(state, host, Event::Dispatched(intent));
        Some(())
    }

    fn begin(&self, state: &mut State, host: usize) -> Option<()> {
        let is_peer_fenced = state.hosts[1 - host].presence == Presence::Off;
        let (own, row) = (&mut state.hosts[host], state.table.rows.get(&key(host))?);
        (own.presence == Presence::Member && own.run.is_none() && own.reports.is_empty())
            .then_some(())?;
        let hasty =
            row.pending.first().filter(|_| self.weakening == Some(Weakening::RunDuringDelivery));
        let monitor = row.monitors.first().filter(|_| row.pending.is_empty());
        let intent = row.next_intent().or(hasty).or(monitor.map(|monitor| &monitor.intent))?;
        let mut row = row.clone();
        match (self.weakening, intent.op) {
            (Some(Weakening::StopConfiguredOnly), Op::Stop)
            | (Some(Weakening::ProbeConfiguredOnly), Op::Probe { .. }) => {
                row.definitions = state.configured.into_iter().collect();
            }
            _ => {}
        }
        let probe = intent.op.observes().then(|| Probe::new(&row, intent.definition));
        let definitions = match intent.op {
            Op::Start => intent.definition.into_iter().collect(),
            _ => row.definitions,
        };
        own.run = Some(Run {
            id: intent.id,
            op: intent.op,
            definitions,
            probe,
            is_declined: intent.is_withdrawn()
                && self.weakening != Some(Weakening::LateMigrationRuns),
            began_after_fencing: is_peer_fenced && matches!(intent.op, Op::MigrateTo(_)),
        });
        Some(())
    }

    fn log(&self, state: &mut State, host: usize, report: Report) -> Option<()> {
        (state.hosts[host].presence == Presence::Member).then_some(())?;
        let event = match report {
            Report::Of(id, outcome) => Event::Reported(id, outcome),
            Report::Declined(id) => Event::Abandoned(id),
            Report::StoppedAlone => Event::RanAlone(Op::Stop, OcfCode::Success),
        };
        self.step(state, host, event);
        state.hosts[host].is_tampered &= state.table.rows[&key(host)].probe_due.is_some();
        Some(())
    }

    fn refresh(&self, state: &mut State) {
        for host in HOSTS {
            if state.hosts[host].presence == Presence::Member {
                self.step(state, host, Event::Invalidated(ProbeCause::Refresh));
            }
        }
    }

    fn fault(&self, state: &mut State, fault: Fault) -> Option<()> {
        let is_tampered = state.hosts.iter().any(|host| host.is_tampered);
        let member =
            |host: usize| Some(&state.hosts[host]).filter(|it| it.presence == Presence::Member);
        let idle = |host: usize| member(host).filter(|it| it.run.is_none());
        match fault {
            Fault::Fail(host, has_effect) => {
                self.begin(state, host);
                state.finish(host, Some(has_effect))?;
            }
            Fault::Crash(host) => state.hosts[host].copies = [Stopped; 2],
            Fault::Duplicate(host) => {
                let report = member(host)?.reports.first()?.clone();
                self.log(state, host, report)?;
            }
            Fault::LoseMemory(host) => {
                member(host)?;
                (state.hosts[host].run, state.hosts[host].reports) = (None, Vec::new());
                self.step(state, host, Event::Invalidated(ProbeCause::Unknown));
            }
            Fault::Decline(host) => {
                idle(host).filter(|it| it.reports.is_empty())?;
                let id = state.table.rows.get(&key(host))?.next_intent()?.id;
                self.step(state, host, Event::Abandoned(id));
            }
            Fault::StopAlone(host) => {
                idle(host).filter(|it| !it.is_tampered && it.reports.len() < 2)?;
                state.hosts[host].copies = [Stopped; 2];
                state.hosts[host].reports.push(Report::StoppedAlone);
            }
            Fault::Refresh => self.refresh(state),
            Fault::SwitchByHand(host) => {
                // The resource is unmanaged: only probes and monitors are in flight.
                let mut pending = state.table.rows.values().flat_map(|row| &row.pending);
                member(host).filter(|_| pending.all(|intent| intent.op.observes()))?;
                let lower = if self.kind == Kind::Promotable { Started } else { Stopped };
                state.hosts[1 - host].copies = state.hosts[1 - host].copies.map(|it| it.min(lower));
                state.hosts[host].copies = [Stopped; 2];
                state.hosts[host].copies[usize::from(state.configured?)] = self.exclusive_role();
                state.hosts[host].is_tampered = true;
                self.refresh(state);
            }
            // A manual change cannot be discovered once its node or its definition is gone.
            Fault::Edit | Fault::Delete | Fault::Leave(_) if is_tampered => return None,
            Fault::Edit => state.configured = Some(1 - state.configured?),
            Fault::Delete => state.configured = None,
            Fault::Leave(host) => {
                idle(host)?;
                state.hosts[host].presence = Presence::Departed;
                self.step(state, host, Event::Departed);
            }
            Fault::Fence(host) => {
                state.hosts[host] = Host::new(Presence::Off);
                state.table.remove(&key(host));
            }
        }
        Some(())
    }

    fn act(&self, state: &mut State, action: Action) -> Option<()> {
        match action {
            Action::Dispatch(host, op) => self.dispatch(state, host, op)?,

            Action::Finish(host) => {
                self.begin(state, host);
                state.finish(host, None)?;
            }
            Action::Log(host) => {
                let report = state.hosts[host].reports.first()?.clone();
                self.log(state, host, report)?;
                state.hosts[host].reports.remove(0);
            }
            Action::Join(host) => {
                match std::mem::replace(&mut state.hosts[host].presence, Presence::Member) {
                    Presence::Member => return None,
                    Presence::Departed => {
                        self.step(state, host, Event::Invalidated(ProbeCause::Refresh))
                    }
                    Presence::Off if self.weakening == Some(Weakening::RebootEndsDelivery) => {}
                    Presence::Off => drop(state.table.rebooted(key(host).node)),
                }
            }
            Action::Fault(fault) => self.fault(state, fault)?,
        }
        state.renumber();
        state.merge_equivalents();
        Some(())
    }

    /// Work in flight can proceed. After it, probing and stopping everything admits a start.
    fn can_settle(&self, state: &State) -> bool {
        let rows = || state.table.rows.values();
        if state.hosts.iter().any(|host| host.run.is_some() || !host.reports.is_empty()) {
            return true;
        }
        if rows().any(|row| !row.pending.is_empty()) {
            return rows().any(|row| row.next_intent().is_some());
        }
        let mut state = State { configured: state.configured.or(Some(0)), ..state.clone() };
        for host in HOSTS {
            self.act(&mut state, Action::Join(host));
            for op in [Op::Probe { at_most: self.exclusive_role() }, Op::Stop] {
                for action in [Action::Dispatch(host, op), Action::Finish(host), Action::Log(host)]
                {
                    self.act(&mut state, action);
                }
            }
        }
        state.hosts.iter().all(|host| host.copies == [Stopped; 2])
            && state.table.admit(&key(0), Op::Start, &self.limits(&state)).is_ok()
    }
}

impl State {
    /// The agent runs. With `failure` it returns an error, after its effect if that is true.
    fn finish(&mut self, host: usize, failure: Option<bool>) -> Option<()> {
        let Run { id, op, definitions, probe, is_declined, began_after_fencing } =
            self.hosts[host].run.take()?;
        if is_declined {
            self.hosts[host].reports.push(Report::Declined(id));
            return Some(());
        }
        let is_peer_up = began_after_fencing || self.hosts[1 - host].presence != Presence::Off;
        let or_error = |code| if failure.is_some() { OcfCode::Error } else { code };
        let outcome = match probe {
            Some(mut probe) => loop {
                match probe.next() {
                    Next::Call(definition) => {
                        let role = self.hosts[host].copies[usize::from(definition)];
                        probe.record(or_error(OcfCode::of(role)));
                    }
                    Next::Report { outcome, .. } => break outcome,
                }
            },
            None if failure == Some(false) => OcfCode::Error.into(),
            None => or_error(self.take_effect(host, op, &definitions, is_peer_up)).into(),
        };
        self.hosts[host].reports.push(Report::Of(id, outcome));
        Some(())
    }

    fn take_effect(
        &mut self,
        host: usize,
        op: Op,
        definitions: &[Definition],
        is_peer_up: bool,
    ) -> OcfCode {
        let copies = &mut self.hosts[host].copies;
        let first = definitions.first().copied().map(usize::from);
        match (op, first) {
            (Op::Stop, _) => definitions.iter().for_each(|it| copies[usize::from(*it)] = Stopped),
            // Some agents bring the instance up only in `migrate_from`.
            (Op::Start | Op::MigrateFrom(_), Some(it)) => copies[it] = copies[it].max(Started),
            (_, it) if it.is_none_or(|it| copies[it] == Stopped) => return OcfCode::NotRunning,
            (Op::Promote, Some(it)) => copies[it] = Promoted,
            (Op::Demote, Some(it)) => copies[it] = Started,
            (Op::MigrateTo(_), _) if !is_peer_up => return OcfCode::Error,
            (Op::MigrateTo(_), Some(it)) => {
                self.hosts[1 - host].copies[it] = std::mem::replace(&mut copies[it], Stopped);
            }
            _ => {}
        }
        OcfCode::Success
    }

    /// Identities are only compared, so numbering them by position keeps the state space finite.
    fn renumber(&mut self) {
        for (at, host) in self.hosts.iter_mut().enumerate() {
            let row = self.table.rows.get_mut(&key(at)).into_iter();
            let intents = row.flat_map(|row| {
                row.pending.iter_mut().chain(row.monitors.iter_mut().map(|it| &mut it.intent))
            });
            let reported = host.reports.iter_mut().filter_map(|report| match report {
                Report::Of(id, _) | Report::Declined(id) => Some(id),
                Report::StoppedAlone => None,
            });
            let running = host.run.iter_mut().map(|run| &mut run.id);
            let mut seen = [None; 6];
            for id in intents.map(|intent| &mut intent.id).chain(running).chain(reported) {
                let number = seen.iter_mut().position(|it| *it.get_or_insert(*id) == *id);
                *id = IntentId(0, number.expect("few identities are in use") as u64);
            }
        }
    }

    /// Safety depends only on the highest possible role. The other two fields only decide what is
    /// reported, and how exit codes are read that the model's agents never return.
    fn merge_equivalents(&mut self) {
        for row in self.table.rows.values_mut() {
            (row.settled, row.was_running) = (RoleSet::up_to(row.settled.highest()), false);
            row.monitors.iter_mut().for_each(|monitor| monitor.last = None);
        }
        self.table.rows.retain(|_, row| *row != Instance::default());
    }

    fn is_covered_by_table(&self) -> bool {
        self.hosts.iter().enumerate().filter(|(_, host)| !host.is_tampered).all(|(at, host)| {
            (0..).zip(host.copies).filter(|(_, role)| *role > Stopped).all(|(definition, role)| {
                self.table.rows.get(&key(at)).is_some_and(|row| {
                    row.possible().highest() >= role
                        && row.possible_definitions().any(|known| *known == definition)
                })
            })
        })
    }

    fn holders(&self, role: Role) -> usize {
        self.hosts.iter().flat_map(|host| host.copies).filter(|own| *own >= role).count()
    }
}

impl Model for Cluster {
    type State = State;
    type Action = Step;

    fn init_states(&self) -> Vec<State> {
        let hosts = [Host::new(Presence::Member), Host::new(Presence::Member)];
        vec![State { table: Table::default(), hosts, configured: Some(0), faults: self.faults }]
    }

    fn actions(&self, state: &State, steps: &mut Vec<Step>) {
        let mut actions = Vec::new();
        let pending: usize = state.table.rows.values().map(|row| row.pending.len()).sum();
        for host in HOSTS {
            let (role, peer, own) = (self.exclusive_role(), key(1 - host).node, &state.hosts[host]);
            // The monitor of the lower role is the one whose result frees the exclusive role.
            let (special, expects) = match self.kind {
                Kind::Promotable => ([Op::Promote, Op::Demote], Started),
                Kind::Migratable => ([Op::MigrateTo(peer), Op::MigrateFrom(peer)], Stopped),
            };
            let common = [Op::Probe { at_most: role }, Op::Start, Op::Stop, Op::Reload];
            let ops = common.into_iter().chain(special).filter(|_| pending < 2);
            // The executor declines these for a stopped instance.
            let runs = state.table.rows.get(&key(host)).is_some_and(Instance::may_be_active);
            let ops = ops.filter(|op| runs || !matches!(op, Op::Demote | Op::Reload));
            let monitor = Some(Op::Monitor { expects }).filter(|_| pending == 0 && host == 0);
            let admitted = ops.chain(monitor).filter(|op| self.admits(state, host, *op));
            actions.extend(admitted.map(|op| Action::Dispatch(host, op)));
            actions.push(match own {
                _ if own.presence != Presence::Member => Action::Join(host),
                _ if own.reports.is_empty() => Action::Finish(host),
                _ => Action::Log(host),
            });
            if state.faults > 0 {
                use Fault::{
                    Crash, Decline, Duplicate, Fence, Leave, LoseMemory, StopAlone, SwitchByHand,
                };
                let faults =
                    [Crash, Duplicate, LoseMemory, Decline, StopAlone, SwitchByHand, Leave, Fence];
                actions.extend(faults.map(|fault| Action::Fault(fault(host))));
                actions
                    .extend([false, true].map(|effect| Action::Fault(Fault::Fail(host, effect))));
            }
        }
        if state.faults > 0 {
            actions.extend([Fault::Refresh, Fault::Edit, Fault::Delete].map(Action::Fault));
        }
        let is_target = |host| state.table.rows.get(&key(host)).is_some_and(Instance::is_receiving);
        for action in actions {
            let early: &[[bool; 2]] = match action {
                Action::Fault(Fault::Refresh | Fault::SwitchByHand(_)) => {
                    &[[true, false], [false, true], [true; 2]]
                }
                Action::Dispatch(host, Op::MigrateTo(_)) => &[[host == 1, host == 0]],
                Action::Fault(Fault::Fence(host)) if is_target(host) => &[[host == 1, host == 0]],
                _ => &[],
            };
            steps.extend(early.iter().chain([&[false; 2]]).map(|early| Step(*early, action)));
        }
    }

    fn next_state(&self, state: &State, Step(early, action): Step) -> Option<State> {
        let mut next = state.clone();
        HOSTS
            .into_iter()
            .filter(|host| early[*host])
            .try_for_each(|host| self.begin(&mut next, host))?;
        self.act(&mut next, action).filter(|()| next != *state)?;
        next.faults -= u8::from(matches!(action, Action::Fault(_)));
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut properties = vec![
            Property::<Self>::always("the table covers the truth", |_, state| {
                state.is_covered_by_table()
            }),
            Property::<Self>::always("at most one holder", |model, state| {
                state.holders(model.exclusive_role()) <= 1
            }),
        ];
        if self.weakening.is_none() {
            properties.extend([
                Property::<Self>::always("it can settle", Self::can_settle),
                Property::<Self>::sometimes("it serves after all faults", |model, state| {
                    let host = &state.hosts[1];
                    state.faults == 0
                        && !host.is_tampered
                        && host.copies[1] == model.exclusive_role()
                }),
            ]);
        }
        properties
    }
}
