//! Two resources on two hosts, whose services an administrator reassigns while a hostile scheduler acts on them.

use rota_instance::identity::{Access, Claim, Conflict, DefinitionStatus, Service};
use rota_instance::probe::{Probe, ProbeStep};
use rota_instance::{
    ActiveLimit, Event, Instance, Instances, Intent, IntentId, Limits, OcfCode, Op, ProbeCause,
    Role,
};
use rota_types::Text;
use stateright::{Checker, HasDiscoveries, Model, Property};

use super::cluster::instance_key;

type Address = usize;
/// A resource and a host.
type Place = (usize, usize);

const PLACES: [Place; 4] = [(0, 0), (0, 1), (1, 0), (1, 1)];
const PROBE: Op = Op::Probe { at_most: Role::Started };

#[derive(Clone, Copy, Debug, PartialEq)]
enum Weakening {
    DeletedClaimsEnd,
    SupersededClaimsEnd,
    PendingStartsClaimNothing,
    ClaimsAreLocal,
    ProbesSurviveRelease,
    CurrentClaimsExclude,
}

struct HandoverModel {
    /// The agent finds its service by the resource ID, so both resources may be configured alike.
    uses_resource_id: bool,
    weakening: Option<Weakening>,
    params: [[(Text, Text); 1]; 2],
}

#[derive(Clone, Debug, PartialEq, Hash)]
struct State {
    tables: [Instances<Address, ()>; 2],
    configured: [Option<Address>; 2],
    /// Whether each service runs on each host.
    running: [[bool; 2]; 2],
    events_left: u8,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Action {
    Dispatch(Place, Op),
    Finish(Place),
    FailStop(Place),
    Configure([Option<Address>; 2]),
}

impl State {
    fn row(&self, (resource, host): Place) -> Option<&Instance<Address, ()>> {
        self.tables[resource].rows.get(&instance_key(host))
    }

    fn step(&mut self, (resource, host): Place, event: Event<Address, ()>) {
        self.tables[resource].step(&instance_key(host), event);
    }
}

impl HandoverModel {
    fn new(uses_resource_id: bool, weakening: Option<Weakening>) -> Self {
        Self {
            uses_resource_id,
            weakening,
            params: ["a", "b"].map(|it| [("ip".into(), it.into())]),
        }
    }

    fn service(&self, address: Address) -> Service<'_> {
        Service::new(("ocf", Some("test"), "vip"), &self.params[address])
    }

    fn claims(&self, state: &State, place: Place) -> Vec<Claim<'_>> {
        let Some(row) = state.row(place) else { return Vec::new() };
        let status = |address| match (state.configured[place.0], self.weakening) {
            (None, Some(Weakening::DeletedClaimsEnd))
            | (Some(_), Some(Weakening::SupersededClaimsEnd)) => DefinitionStatus::Current,
            (None, _) | (_, Some(Weakening::CurrentClaimsExclude)) => DefinitionStatus::Deleted,
            (Some(own), _) if own == address => DefinitionStatus::Current,
            _ => DefinitionStatus::Superseded,
        };
        let counts = self.weakening != Some(Weakening::PendingStartsClaimNothing);
        let claimed =
            row.possible_definitions().filter(|it| counts || row.definitions.contains(it));
        claimed.map(|&it| Claim::new(self.service(it), status(it), false)).collect()
    }

    /// Like `resource-discovery=exclusive`, this requires a probe only on the starting node.
    fn admits_start(&self, state: &State, (resource, host): Place) -> bool {
        let (key, Some(address)) = (instance_key(host), state.configured[resource]) else {
            return false;
        };
        let limits = Limits {
            active: ActiveLimit::Total(1),
            probed_on: vec![key.node],
            ..Limits::default()
        };
        let is_local = self.weakening == Some(Weakening::ClaimsAreLocal);
        let access = if is_local { Access::LocalStart } else { Access::Start };
        let is_excluded = |other| {
            self.claims(state, (1 - resource, other)).iter().any(|claim| {
                claim.conflict(self.service(address), access, other == host) == Conflict::Exclusive
            })
        };
        state.tables[resource].admit(&key, Op::Start, &limits).is_ok() && !(0..2).any(is_excluded)
    }

    fn finish(&self, state: &mut State, place @ (resource, host): Place) -> Option<()> {
        let row = state.row(place)?.clone();
        let intent = row.next_intent()?;
        let service = |address| if self.uses_resource_id { resource } else { address };
        let mut outcome = OcfCode::Success.into();
        match intent.op {
            Op::Start => state.running[service(intent.definition?)][host] = true,
            Op::Stop => {
                row.definitions.iter().for_each(|it| state.running[service(*it)][host] = false);
                self.invalidate_adopter(state, place);
            }
            _ => {
                let mut probe = Probe::new(&row, intent.definition);
                outcome = loop {
                    match probe.next() {
                        ProbeStep::Call(it) if state.running[service(it)][host] => {
                            probe.record(OcfCode::Success)
                        }
                        ProbeStep::Call(_) => probe.record(OcfCode::NotRunning),
                        ProbeStep::Report { outcome, .. } => break outcome,
                    }
                };
            }
        }
        state.step(place, Event::Reported(intent.id, outcome));
        Some(())
    }

    fn invalidate_adopter(&self, state: &mut State, (resource, host): Place) {
        let (other, claims) = ((1 - resource, host), self.claims(state, (resource, host)));
        let mut adopted = state.row(other).into_iter().flat_map(|row| &row.definitions);
        if self.weakening != Some(Weakening::ProbesSurviveRelease)
            && adopted
                .any(|it| claims.iter().any(|claim| claim.invalidates_probe_of(self.service(*it))))
        {
            state.step(other, Event::Invalidated(ProbeCause::Unknown));
        }
    }
}

impl Model for HandoverModel {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let configured = [Some(0), self.uses_resource_id.then_some(0)];
        let events_left = if self.uses_resource_id { 0 } else { super::max_faults() + 1 };
        vec![State {
            tables: Default::default(),
            configured,
            running: [[false; 2]; 2],
            events_left,
        }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        for place in PLACES {
            let row = state.row(place);
            if let Some(intent) = row.and_then(Instance::next_intent) {
                actions.push(Action::Finish(place));
                actions.extend((intent.op == Op::Stop).then_some(Action::FailStop(place)));
                continue;
            }
            let needs_probe = row.is_none_or(|it| it.probe_due.is_some());
            let possible = [
                (PROBE, needs_probe && state.configured[place.0].is_some()),
                (Op::Start, self.admits_start(state, place)),
                (Op::Stop, row.is_some_and(Instance::may_be_active)),
            ];
            actions
                .extend(possible.iter().filter(|it| it.1).map(|it| Action::Dispatch(place, it.0)));
        }
        let values = [None, Some(0), Some(1)];
        let configurations = values.into_iter().flat_map(|one| values.map(|other| [one, other]));
        actions.extend(configurations.filter(|[one, other]| one != other).map(Action::Configure));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let (mut state, id) = (state.clone(), IntentId(0, 0));
        match action {
            Action::Dispatch(place, op) => {
                let definition = state.configured[place.0].filter(|_| op != Op::Stop);
                let intent = Intent {
                    id,
                    op,
                    definition,
                    ignores_failure: false,
                    is_stale: false,
                    payload: (),
                };
                state.step(place, Event::Dispatched(intent));
            }
            Action::Finish(place) => self.finish(&mut state, place)?,
            Action::FailStop(place) => {
                state.step(place, Event::Reported(id, OcfCode::Error.into()))
            }
            Action::Configure(configured) => state.configured = configured,
        }
        if matches!(action, Action::FailStop(_) | Action::Configure(_)) {
            state.events_left = state.events_left.checked_sub(1)?;
        }
        Some(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let once = Property::<Self>::always("no service runs twice", |_, state| {
            !state.running.contains(&[true; 2])
        });
        let side_by_side =
            Property::<Self>::always("equal resources run side by side", |model, state| {
                let is_ready = state.row((1, 0)).is_some_and(|it| it.probe_due.is_none())
                    && state.tables[1].rows.values().all(|it| !it.may_be_active());
                !is_ready || model.admits_start(state, (1, 0))
            });
        let noticed = Property::<Self>::always(
            "a handover leaves no service stopped unnoticed",
            |_, state| {
                // Only the first change: a later one can make an already outdated definition current again.
                state.events_left < super::max_faults()
                    || PLACES.into_iter().all(|place| {
                        let row = state
                            .row(place)
                            .filter(|it| it.probe_due.is_none() && it.pending.is_empty());
                        let current = row
                            .zip(state.configured[place.0])
                            .filter(|(row, it)| row.definitions == [*it]);
                        current.is_none_or(|(_, address)| state.running[address][place.1])
                    })
            },
        );
        vec![once, if self.uses_resource_id { side_by_side } else { noticed }]
    }
}

#[test]
fn a_reassigned_service_never_runs_twice() {
    for uses_resource_id in [false, true] {
        let checker = HandoverModel::new(uses_resource_id, None).checker();
        let checker = checker.finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
        checker.assert_properties();
        println!("handover: {} states", checker.unique_state_count());
    }
}

#[test]
fn weakening_any_identity_rule_gives_a_counterexample() {
    use Weakening::*;
    for weakening in [
        DeletedClaimsEnd,
        SupersededClaimsEnd,
        PendingStartsClaimNothing,
        ClaimsAreLocal,
        ProbesSurviveRelease,
        CurrentClaimsExclude,
    ] {
        let checker =
            HandoverModel::new(weakening == CurrentClaimsExclude, Some(weakening)).checker();
        let checker = checker.finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
        assert!(!checker.discoveries().is_empty(), "{weakening:?} is harmless");
    }
}
