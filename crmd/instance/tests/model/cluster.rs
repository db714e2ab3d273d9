//! The hosts, agents, faults and properties around the production code.

use rota_instance::Role::{Promoted, Started, Stopped};
use rota_instance::lifecycle::{Rejection, counts_as_inactive};
use rota_instance::probe::{Probe, ProbeStep};
use rota_instance::{
    ActiveLimit, Event, Instance, Instances, Intent, IntentId, Key, Limits, OcfCode, Op, Outcome,
    ProbeCause, Role, RoleSet,
};
use rota_types::NodeId;
use stateright::{Model, Property};

use super::weakened_rules::WeakenedRule;

pub type Definition = u8;
pub type Table = Instances<Definition, HasExpired>;
/// Whether an election or a membership change has followed an intent.
pub type HasExpired = bool;

const HOSTS: [usize; 2] = [0, 1];

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ResourceKind {
    Promotable,
    Migratable,
    /// A primitive whose agent answers every call with the second definition with this code.
    Mistyped(OcfCode),
}

pub struct ClusterModel {
    pub kind: ResourceKind,
    pub max_faults: u8,
    pub weakening: Option<WeakenedRule>,
}

#[derive(Clone, Copy, Debug, PartialEq, Hash)]
enum Presence {
    Member,
    Departed,
    /// Unreachable, and not fenced yet.
    Lost,
    /// Power-cycled by fencing whose result is not committed yet.
    Rebooted,
    Off,
}

#[derive(Clone, Debug, PartialEq, Hash)]
struct AgentRun {
    id: IntentId,
    op: Op,
    definitions: Vec<Definition>,
    probe: Option<Probe<Definition>>,
    is_declined: bool,
    configured: Option<Definition>,
    was_inactive: bool,
    /// A migration that began after the target was fenced. The target may have booted without joining.
    began_after_fencing: bool,
}

#[derive(Clone, Debug, PartialEq, Hash)]
enum Report {
    Completed(IntentId, Outcome<Definition>),
    Declined(IntentId),
    StoppedWithoutQuorum,
}

#[derive(Clone, Debug, PartialEq, Hash)]
struct Host {
    presence: Presence,
    /// The true role under each definition: an agent sees only the copy that it addresses.
    actual_roles: [Role; 2],
    run: Option<AgentRun>,
    reports: Vec<Report>,
    /// Changed by hand, and not probed since.
    is_manually_changed: bool,
    rejection: Rejection<Definition>,
}

#[derive(Clone, Debug, PartialEq, Hash)]
pub struct State {
    table: Table,
    hosts: [Host; 2],
    /// None once the resource is deleted.
    configured: Option<Definition>,
    faults_left: u8,
    /// A call has failed, or its result was lost, so the mistyped definition may count as running until it is probed.
    is_outcome_uncertain: bool,
    has_run_expired_activation: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Action {
    Dispatch(usize, Op),
    Finish(usize),
    LogReport(usize),
    Join(usize),
    /// The next step in the fencing of a lost host.
    FenceLost(usize),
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
    LoseExecutorState(usize),
    /// The executor reports no outcome for its next intent.
    Decline(usize),
    StopWithoutQuorum(usize),
    Refresh,
    /// An administrator makes this host the only holder, and refreshes.
    ManualSwitchover(usize),
    Edit,
    Delete,
    Leave(usize),
    Fence(usize),
    Lose(usize),
    Election,
    /// The agent rejects a definition that has worked, as after the removal of a package.
    Reject(usize),
}

const HOST_FAULTS: [fn(usize) -> Fault; 10] = [
    Fault::Crash,
    Fault::Duplicate,
    Fault::LoseExecutorState,
    Fault::Decline,
    Fault::StopWithoutQuorum,
    Fault::ManualSwitchover,
    Fault::Leave,
    Fault::Fence,
    Fault::Lose,
    Fault::Reject,
];

/// An action, before which the selected executors begin their next operation.
///
/// Beginning only reads the table, so it is a step of its own only before an action that changes what
/// it reads. Otherwise it is part of [`Action::Finish`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Step([bool; 2], Action);

pub fn instance_key(host: usize) -> Key {
    Key { node: NodeId(host as u32), name: "r".into() }
}

impl Host {
    fn is_fenced(&self) -> bool {
        matches!(self.presence, Presence::Off | Presence::Rebooted)
    }

    fn new(presence: Presence) -> Self {
        Self {
            presence,
            actual_roles: [Stopped; 2],
            run: None,
            reports: Vec::new(),
            is_manually_changed: false,
            rejection: Rejection::default(),
        }
    }
}

impl ClusterModel {
    fn exclusive_role(&self) -> Role {
        if self.kind == ResourceKind::Promotable { Promoted } else { Started }
    }

    /// The exit code with which the agent rejects each definition.
    fn rejections(&self) -> [Option<OcfCode>; 2] {
        [None, if let ResourceKind::Mistyped(code) = self.kind { Some(code) } else { None }]
    }

    fn limits(&self, state: &State) -> Limits {
        let members = HOSTS.into_iter().filter(|h| state.hosts[*h].presence == Presence::Member);
        let members =
            members.filter(|_| self.weakening != Some(WeakenedRule::NoProbeBeforeActivation));
        let probed_on = members.map(|host| instance_key(host).node).collect();
        let (active, promoted) = match (state.configured, self.kind) {
            (None, _) => return Limits::default(),
            (_, ResourceKind::Promotable) => (ActiveLimit::OnePerNode, 1),
            _ => (ActiveLimit::Total(1), 0),
        };
        Limits { active, promoted, probed_on, disregarded: Vec::new() }
    }

    fn step(&self, state: &mut State, host: usize, event: Event<Definition, HasExpired>) {
        match self.weakening {
            Some(weakening) => weakening.step(&mut state.table, host, event),
            None => drop(state.table.step(&instance_key(host), event)),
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
        let refusal = state.table.admit(&instance_key(host), op, &self.limits(state)).err();
        is_bounded
            && is_member(host)
            && has_target
            && refusal
                .is_none_or(|refusal| self.weakening.is_some_and(|it| it.overrides(op, refusal)))
    }

    fn dispatch(&self, state: &mut State, host: usize, op: Op) -> Option<()> {
        let retained =
            state.table.rows.get(&instance_key(host)).and_then(|row| row.definitions.first());
        let definition = match op {
            Op::Start | Op::Monitor { .. } => Some(state.configured?),
            Op::Probe { .. } => state.configured.or(retained.copied()),
            // A change that needs a restart is never reloaded or migrated.
            Op::Reload | Op::MigrateTo(_) => Some(*retained?),
            _ => None,
        };
        // Without any definition, a probe fails.
        state.is_outcome_uncertain |=
            self.rejections()[1].is_some() && op.is_probe_or_monitor() && definition.is_none();
        let id = IntentId(1, 0);
        let intent =
            Intent { id, op, definition, ignores_failure: false, is_stale: false, payload: false };
        self.step(state, host, Event::Dispatched(intent));
        Some(())
    }

    fn begin_next_intent(&self, state: &mut State, host: usize) -> Option<()> {
        let is_peer_fenced = state.hosts[1 - host].is_fenced();
        let (own, row) = (&mut state.hosts[host], state.table.rows.get(&instance_key(host))?);
        (own.presence == Presence::Member && own.run.is_none() && own.reports.is_empty())
            .then_some(())?;
        let premature =
            row.pending.first().filter(|_| self.weakening == Some(WeakenedRule::RunDuringDelivery));
        let monitor = row.monitors.first().filter(|_| row.pending.is_empty());
        let intent = row.next_intent().or(premature).or(monitor.map(|monitor| &monitor.intent))?;
        if !row.may_be_active() {
            own.rejection = Rejection::default();
        }
        let has_expired = intent.payload
            && intent.op.expires()
            && self.weakening != Some(WeakenedRule::ActivationsNeverExpire);
        state.has_run_expired_activation |=
            intent.payload && !has_expired && matches!(intent.op, Op::Start | Op::Promote);
        let was_inactive = match (self.kind, self.weakening) {
            (_, Some(WeakenedRule::AnyRejectedStopSucceeded)) => true,
            (_, Some(WeakenedRule::RejectedStopFails)) => false,
            (kind, _) => {
                matches!(kind, ResourceKind::Mistyped(_)) && counts_as_inactive(row, intent.op)
            }
        };
        let mut row = row.clone();
        match (self.weakening, intent.op) {
            (Some(WeakenedRule::StopConfiguredOnly), Op::Stop)
            | (Some(WeakenedRule::ProbeConfiguredOnly), Op::Probe { .. }) => {
                row.definitions = state.configured.into_iter().collect();
            }
            _ => {}
        }
        let probe = intent.op.is_probe_or_monitor().then(|| Probe::new(&row, intent.definition));
        let definitions = match intent.op {
            Op::Start => intent.definition.into_iter().collect(),
            _ => row.definitions,
        };
        own.run = Some(AgentRun {
            id: intent.id,
            op: intent.op,
            definitions,
            probe,
            configured: intent.definition,
            was_inactive,
            is_declined: has_expired
                || intent.is_withdrawn() && self.weakening != Some(WeakenedRule::LateMigrationRuns),
            began_after_fencing: is_peer_fenced && matches!(intent.op, Op::MigrateTo(_)),
        });
        Some(())
    }

    fn log_report(&self, state: &mut State, host: usize, report: Report) -> Option<()> {
        (state.hosts[host].presence == Presence::Member).then_some(())?;
        let event = match report {
            Report::Completed(id, outcome) => Event::Reported(id, outcome),
            Report::Declined(id) => Event::Abandoned(id),
            Report::StoppedWithoutQuorum => Event::RanAlone(Op::Stop, OcfCode::Success),
        };
        self.step(state, host, event);
        state.hosts[host].is_manually_changed &=
            state.table.rows[&instance_key(host)].probe_due.is_some();
        Some(())
    }

    fn refresh(&self, state: &mut State) {
        for host in HOSTS {
            if state.hosts[host].presence == Presence::Member {
                self.step(state, host, Event::Invalidated(ProbeCause::Refresh));
            }
        }
    }

    fn inject_fault(&self, state: &mut State, fault: Fault) -> Option<()> {
        let is_tampered = state.hosts.iter().any(|host| host.is_manually_changed);
        let member =
            |host: usize| Some(&state.hosts[host]).filter(|it| it.presence == Presence::Member);
        let idle = |host: usize| member(host).filter(|it| it.run.is_none());
        match fault {
            Fault::Fail(host, has_effect) => {
                self.begin_next_intent(state, host);
                state.finish_run(host, Some(has_effect), self.rejections())?;
            }
            Fault::Reject(host) => {
                self.begin_next_intent(state, host);
                state.hosts[host].run.as_ref().filter(|run| run.op == Op::Stop)?;
                state.finish_run(host, None, [Some(self.rejections()[1]?); 2])?;
            }
            Fault::Election => {
                let pending = state.table.rows.values_mut().flat_map(|row| &mut row.pending);
                pending.for_each(|it| it.payload = it.op.is_activation());
            }
            // For other operations, a loss is only a delay before the fencing.
            Fault::Lose(host) => {
                member(host).filter(|_| {
                    state.table.rows.get(&instance_key(host)).is_some_and(Instance::is_receiving)
                })?;
                state.hosts[host].presence = Presence::Lost;
                if self.weakening != Some(WeakenedRule::MigrationToLostNodeRuns) {
                    state.table.cancel_inbound_migration(&instance_key(host));
                }
            }
            Fault::Crash(host) => state.hosts[host].actual_roles = [Stopped; 2],
            Fault::Duplicate(host) => {
                let report = member(host)?.reports.first()?.clone();
                self.log_report(state, host, report)?;
            }
            Fault::LoseExecutorState(host) => {
                member(host)?;
                (state.hosts[host].run, state.hosts[host].reports) = (None, Vec::new());
                state.hosts[host].rejection = Rejection::default();
                self.step(state, host, Event::Invalidated(ProbeCause::Unknown));
            }
            Fault::Decline(host) => {
                idle(host).filter(|it| it.reports.is_empty())?;
                let id = state.table.rows.get(&instance_key(host))?.next_intent()?.id;
                self.step(state, host, Event::Abandoned(id));
            }
            Fault::StopWithoutQuorum(host) => {
                idle(host).filter(|it| !it.is_manually_changed && it.reports.len() < 2)?;
                state.hosts[host].actual_roles = [Stopped; 2];
                state.hosts[host].reports.push(Report::StoppedWithoutQuorum);
            }
            Fault::Refresh => self.refresh(state),
            Fault::ManualSwitchover(_)
                if self.rejections()[usize::from(state.configured?)].is_some() =>
            {
                return None;
            }
            Fault::ManualSwitchover(host) => {
                // The resource is unmanaged: only probes and monitors are in flight.
                let mut pending = state.table.rows.values().flat_map(|row| &row.pending);
                member(host).filter(|_| pending.all(|intent| intent.op.is_probe_or_monitor()))?;
                let lower = if self.kind == ResourceKind::Promotable { Started } else { Stopped };
                state.hosts[1 - host].actual_roles =
                    state.hosts[1 - host].actual_roles.map(|it| it.min(lower));
                state.hosts[host].actual_roles = [Stopped; 2];
                state.hosts[host].actual_roles[usize::from(state.configured?)] =
                    self.exclusive_role();
                state.hosts[host].is_manually_changed = true;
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
                state.table.remove(&instance_key(host));
            }
        }
        Some(())
    }

    fn apply_action(&self, state: &mut State, action: Action) -> Option<()> {
        match action {
            Action::Dispatch(host, op) => self.dispatch(state, host, op)?,

            Action::Finish(host) => {
                self.begin_next_intent(state, host);
                state.finish_run(host, None, self.rejections())?;
            }
            Action::LogReport(host) => {
                let report = state.hosts[host].reports.first()?.clone();
                self.log_report(state, host, report)?;
                state.hosts[host].reports.remove(0);
            }
            Action::Join(host) => {
                match std::mem::replace(&mut state.hosts[host].presence, Presence::Member) {
                    Presence::Member | Presence::Rebooted => return None,
                    Presence::Lost => {}
                    Presence::Departed => {
                        self.step(state, host, Event::Invalidated(ProbeCause::Refresh))
                    }
                    Presence::Off if self.weakening == Some(WeakenedRule::RebootEndsDelivery) => {}
                    Presence::Off => drop(state.table.on_node_rebooted(instance_key(host).node)),
                }
            }
            Action::FenceLost(host) => match state.hosts[host].presence {
                Presence::Lost => state.hosts[host] = Host::new(Presence::Rebooted),
                Presence::Rebooted => {
                    state.hosts[host].presence = Presence::Off;
                    state.table.remove(&instance_key(host));
                }
                _ => return None,
            },
            Action::Fault(fault) => {
                use Fault::{Decline, Election, Fail, Leave, LoseExecutorState, Reject};
                state.is_outcome_uncertain |= self.rejections()[1].is_some()
                    && matches!(
                        fault,
                        Decline(_)
                            | Election
                            | Fail(..)
                            | Leave(_)
                            | LoseExecutorState(_)
                            | Reject(_)
                    );
                self.inject_fault(state, fault)?;
            }
        }
        state.normalize_intent_ids();
        state.merge_equivalents(self.rejections()[1].is_some());
        Some(())
    }

    /// Work in flight can proceed. After it, probing and stopping everything admits a start.
    fn can_converge(&self, state: &State) -> bool {
        let rows = || state.table.rows.values();
        if state.hosts.iter().any(|host| {
            host.run.is_some() || !host.reports.is_empty() || host.presence == Presence::Rebooted
        }) {
            return true;
        }
        if rows().any(|row| !row.pending.is_empty()) {
            return rows().any(|row| row.next_intent().is_some());
        }
        let corrected = state.configured.filter(|_| self.rejections()[1].is_none()).or(Some(0));
        let mut state = State { configured: corrected, ..state.clone() };
        for host in HOSTS {
            self.apply_action(&mut state, Action::Join(host));
            for op in [Op::Probe { at_most: self.exclusive_role() }, Op::Stop] {
                for action in
                    [Action::Dispatch(host, op), Action::Finish(host), Action::LogReport(host)]
                {
                    self.apply_action(&mut state, action);
                }
            }
        }
        state.hosts.iter().all(|host| host.actual_roles == [Stopped; 2])
            && state.table.admit(&instance_key(0), Op::Start, &self.limits(&state)).is_ok()
    }
}

impl State {
    /// The agent runs. With `failure` it returns an error, after its effect if that is true.
    fn finish_run(
        &mut self,
        host: usize,
        failure: Option<bool>,
        rejections: [Option<OcfCode>; 2],
    ) -> Option<()> {
        let AgentRun {
            id,
            op,
            definitions,
            probe,
            is_declined,
            configured,
            was_inactive,
            began_after_fencing,
        } = self.hosts[host].run.take()?;
        if is_declined {
            self.hosts[host].reports.push(Report::Declined(id));
            return Some(());
        }
        let is_peer_up = began_after_fencing || !self.hosts[1 - host].is_fenced();
        let mut rejection = std::mem::take(&mut self.hosts[host].rejection);
        let mut call = |definition: Definition, code| {
            let code = failure
                .map(|_| OcfCode::Error)
                .or(rejections[usize::from(definition)])
                .unwrap_or(code);
            rejection.record(op, &definition, was_inactive, code);
            rejection.interpret(op, &definition, configured == Some(definition), code)
        };
        let outcome = match probe {
            Some(mut probe) => loop {
                match probe.next() {
                    ProbeStep::Call(definition) => {
                        let role = self.hosts[host].actual_roles[usize::from(definition)];
                        probe.record(call(definition, OcfCode::for_role(role)));
                    }
                    ProbeStep::Report { outcome, .. } => break outcome,
                }
            },
            None => {
                let mut effective = definitions.clone();
                effective
                    .retain(|it| failure != Some(false) && rejections[usize::from(*it)].is_none());
                let code = self.apply_operation(host, op, &effective, is_peer_up);
                let mut codes = definitions.iter().rev().map(|it| call(*it, code));
                codes
                    .find(|it| !it.is_success())
                    .unwrap_or(failure.map_or(code, |_| OcfCode::Error))
                    .into()
            }
        };
        self.hosts[host].rejection = rejection;
        self.hosts[host].reports.push(Report::Completed(id, outcome));
        Some(())
    }

    fn apply_operation(
        &mut self,
        host: usize,
        op: Op,
        definitions: &[Definition],
        is_peer_up: bool,
    ) -> OcfCode {
        let copies = &mut self.hosts[host].actual_roles;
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
                self.hosts[1 - host].actual_roles[it] = std::mem::replace(&mut copies[it], Stopped);
            }
            _ => {}
        }
        OcfCode::Success
    }

    /// Identities are only compared, so numbering them by position keeps the state space finite.
    fn normalize_intent_ids(&mut self) {
        for (at, host) in self.hosts.iter_mut().enumerate() {
            let row = self.table.rows.get_mut(&instance_key(at)).into_iter();
            let intents = row.flat_map(|row| {
                row.pending.iter_mut().chain(row.monitors.iter_mut().map(|it| &mut it.intent))
            });
            let reported = host.reports.iter_mut().filter_map(|report| match report {
                Report::Completed(id, _) | Report::Declined(id) => Some(id),
                Report::StoppedWithoutQuorum => None,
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
    /// reported, and how rejections are read.
    fn merge_equivalents(&mut self, has_rejections: bool) {
        for row in self.table.rows.values_mut() {
            (row.settled, row.was_running) =
                (RoleSet::up_to(row.settled.highest()), row.was_running && has_rejections);
            row.monitors.iter_mut().for_each(|monitor| monitor.last = None);
        }
        self.table.rows.retain(|_, row| *row != Instance::default());
    }

    fn is_covered_by_table(&self) -> bool {
        self.hosts.iter().enumerate().filter(|(_, host)| !host.is_manually_changed).all(
            |(at, host)| {
                (0..).zip(host.actual_roles).filter(|(_, role)| *role > Stopped).all(
                    |(definition, role)| {
                        self.table.rows.get(&instance_key(at)).is_some_and(|row| {
                            row.possible_roles().highest() >= role
                                && row.possible_definitions().any(|known| *known == definition)
                        })
                    },
                )
            },
        )
    }

    fn has_rejected_stop(&self, host: usize) -> bool {
        let op_of = |id| Some(self.table.rows.get(&instance_key(host))?.intent(id)?.op);
        self.hosts[host].reports.iter().any(|report| {
            matches!(report, Report::Completed(id, it) if it.code.is_rejection() && op_of(*id) == Some(Op::Stop))
        })
    }

    fn count_with_role(&self, role: Role) -> usize {
        self.hosts.iter().flat_map(|host| host.actual_roles).filter(|own| *own >= role).count()
    }
}

impl Model for ClusterModel {
    type State = State;
    type Action = Step;

    fn init_states(&self) -> Vec<State> {
        let hosts = [Host::new(Presence::Member), Host::new(Presence::Member)];
        vec![State {
            table: Table::default(),
            hosts,
            configured: Some(0),
            faults_left: self.max_faults,
            is_outcome_uncertain: false,
            has_run_expired_activation: false,
        }]
    }

    fn actions(&self, state: &State, steps: &mut Vec<Step>) {
        let mut actions = Vec::new();
        let pending: usize = state.table.rows.values().map(|row| row.pending.len()).sum();
        for host in HOSTS {
            let (role, peer, own) =
                (self.exclusive_role(), instance_key(1 - host).node, &state.hosts[host]);
            // The monitor of the lower role is the one whose result frees the exclusive role.
            let (special, expects) = match self.kind {
                ResourceKind::Promotable => ([Op::Promote, Op::Demote], Started),
                _ => ([Op::MigrateTo(peer), Op::MigrateFrom(peer)], Stopped),
            };
            let common = [Op::Probe { at_most: role }, Op::Start, Op::Stop, Op::Reload];
            let is_plain = matches!(self.kind, ResourceKind::Mistyped(_));
            let ops = common
                .into_iter()
                .chain(special)
                .take(if is_plain { 3 } else { 6 })
                .filter(|_| pending < 2);
            // The executor declines these for a stopped instance.
            let runs =
                state.table.rows.get(&instance_key(host)).is_some_and(Instance::may_be_active);
            let ops = ops.filter(|op| runs || !matches!(op, Op::Demote | Op::Reload));
            let monitor = Some(Op::Monitor { expects }).filter(|_| pending == 0 && host == 0);
            let admitted = ops.chain(monitor).filter(|op| self.admits(state, host, *op));
            actions.extend(admitted.map(|op| Action::Dispatch(host, op)));
            actions.push(match own {
                _ if own.presence != Presence::Member => Action::Join(host),
                _ if own.reports.is_empty() => Action::Finish(host),
                _ => Action::LogReport(host),
            });
            actions.extend((own.presence != Presence::Member).then_some(Action::FenceLost(host)));
            if state.faults_left > 0 {
                actions.extend(HOST_FAULTS.map(|fault| Action::Fault(fault(host))));
                actions
                    .extend([false, true].map(|effect| Action::Fault(Fault::Fail(host, effect))));
            }
        }
        if state.faults_left > 0 {
            actions.extend(
                [Fault::Refresh, Fault::Edit, Fault::Delete, Fault::Election].map(Action::Fault),
            );
        }
        let is_target =
            |host| state.table.rows.get(&instance_key(host)).is_some_and(Instance::is_receiving);
        for action in actions {
            let early: &[[bool; 2]] = match action {
                Action::Fault(Fault::Refresh | Fault::ManualSwitchover(_)) => {
                    &[[true, false], [false, true], [true; 2]]
                }
                Action::Dispatch(host, Op::MigrateTo(_)) => &[[host == 1, host == 0]],
                Action::Fault(Fault::Fence(host) | Fault::Lose(host)) if is_target(host) => {
                    &[[host == 1, host == 0]]
                }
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
            .try_for_each(|host| self.begin_next_intent(&mut next, host))?;
        self.apply_action(&mut next, action).filter(|()| next != *state)?;
        next.faults_left -= u8::from(matches!(action, Action::Fault(_)));
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let mut properties = vec![
            Property::<Self>::always("the table covers the truth", |_, state| {
                state.is_covered_by_table()
            }),
            Property::<Self>::always("at most one holder", |model, state| {
                state.count_with_role(model.exclusive_role()) <= 1
            }),
            Property::<Self>::always("no expired activation begins", |_, state| {
                !state.has_run_expired_activation
            }),
            Property::<Self>::always("a mistyped value fails no stop", |_, state| {
                state.is_outcome_uncertain
                    || !HOSTS.into_iter().any(|host| state.has_rejected_stop(host))
            }),
        ];
        if self.weakening.is_none() {
            properties.extend([
                Property::<Self>::always("it can settle", Self::can_converge),
                Property::<Self>::sometimes("it serves after all faults", |model, state| {
                    let host = &state.hosts[1];
                    state.faults_left == 0
                        && !host.is_manually_changed
                        && host.actual_roles[usize::from(model.rejections()[1].is_none())]
                            == model.exclusive_role()
                }),
            ]);
        }
        properties
    }
}
