//! An address with `move-on-suspicion`, over the production table and admission check.
//!
//! The scheduler dispatches any admitted start or stop. A suspect host goes on running what was dispatched to it, and
//! its reports are logged when it is reachable again.

use rota_instance::{ActiveLimit, Event, Intent, IntentId, Limits, OcfCode, Op};
use stateright::{Checker, Model, Property};

use super::cluster::{Table, instance_key};

const HOSTS: [usize; 2] = [0, 1];

#[derive(Clone, Copy, Debug, PartialEq)]
enum Weakening {
    /// Suspects are disregarded for a resource that has not opted in.
    MovesWithoutOptIn,
    /// The table records the suspect's instance as stopped.
    ForgetsTheSuspect,
    /// A host stays disregarded after it is reachable again.
    DisregardsAfterReturn,
}

struct AddressModel {
    has_opted_in: bool,
    weakening: Option<Weakening>,
}

#[derive(Clone, Debug, Default, PartialEq, Hash)]
struct Host {
    is_suspect: bool,
    was_suspect: bool,
    has_address: bool,
    has_report: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Hash)]
struct State {
    table: Table,
    hosts: [Host; 2],
    /// Whether the latest start was dispatched while the other host was suspect.
    has_moved_on_suspicion: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Action {
    Dispatch(usize, Op),
    Run(usize),
    LogReport(usize),
    Silence(usize),
    Resume(usize),
}

impl State {
    fn pending(&self, host: usize) -> Option<Op> {
        Some(self.table.rows.get(&instance_key(host))?.pending.first()?.op)
    }

    fn is_duplicated(&self) -> bool {
        self.hosts.iter().all(|host| host.has_address)
    }

    fn table_covers(&self, host: usize) -> bool {
        let row = self.table.rows.get(&instance_key(host));
        !self.hosts[host].has_address || row.is_some_and(|row| row.may_be_active())
    }
}

impl AddressModel {
    fn limits(&self, state: &State) -> Limits {
        let may_move = self.has_opted_in || self.weakening == Some(Weakening::MovesWithoutOptIn);
        let is_disregarded = |host: &usize| {
            let Host { is_suspect, was_suspect, .. } = state.hosts[*host];
            may_move
                && (is_suspect
                    || was_suspect && self.weakening == Some(Weakening::DisregardsAfterReturn))
        };
        let disregarded =
            HOSTS.into_iter().filter(is_disregarded).map(|host| instance_key(host).node).collect();
        Limits { active: ActiveLimit::Total(1), promoted: 0, probed_on: Vec::new(), disregarded }
    }
}

impl Model for AddressModel {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        for host in HOSTS {
            actions.extend([Op::Start, Op::Stop].map(|op| Action::Dispatch(host, op)));
            actions.extend(
                [Action::Run, Action::LogReport, Action::Silence, Action::Resume]
                    .map(|it| it(host)),
            );
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let (mut next, id) = (state.clone(), IntentId(1, 0));
        match action {
            Action::Dispatch(host, op) => {
                (!state.hosts[host].is_suspect && state.pending(host).is_none()).then_some(())?;
                state.table.admit(&instance_key(host), op, &self.limits(state)).ok()?;
                let definition = (op == Op::Start).then_some(0);
                let intent = Intent {
                    id,
                    op,
                    definition,
                    ignores_failure: false,
                    is_stale: false,
                    payload: false,
                };
                drop(next.table.step(&instance_key(host), Event::Dispatched(intent)));
                if op == Op::Start {
                    next.has_moved_on_suspicion = state.hosts[1 - host].is_suspect;
                }
            }
            Action::Run(host) => {
                let op = state.pending(host).filter(|_| !state.hosts[host].has_report)?;
                (next.hosts[host].has_address, next.hosts[host].has_report) =
                    (op == Op::Start, true);
            }
            Action::LogReport(host) => {
                (state.hosts[host].has_report && !state.hosts[host].is_suspect).then_some(())?;
                drop(
                    next.table
                        .step(&instance_key(host), Event::Reported(id, OcfCode::Success.into())),
                );
                next.hosts[host].has_report = false;
            }
            Action::Silence(host) => {
                (next.hosts[host].is_suspect, next.hosts[host].was_suspect) = (true, true);
                if self.weakening == Some(Weakening::ForgetsTheSuspect) {
                    next.table.rows.remove(&instance_key(host));
                }
            }
            Action::Resume(host) => next.hosts[host].is_suspect = false,
        }
        (next != *state).then_some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            // The DC can remove only a duplicate that the table shows.
            Property::<Self>::always("the table covers the truth", |_, state| {
                HOSTS.into_iter().all(|host| state.table_covers(host))
            }),
            Property::<Self>::always(
                "only a move on suspicion makes a duplicate",
                |model, state| {
                    !state.is_duplicated() || model.has_opted_in && state.has_moved_on_suspicion
                },
            ),
            Property::<Self>::sometimes("it moves if it has opted in", |model, state| {
                !model.has_opted_in || state.is_duplicated()
            }),
        ]
    }
}

#[test]
fn only_an_address_that_has_opted_in_runs_twice_and_the_table_shows_it() {
    for has_opted_in in [false, true] {
        AddressModel { has_opted_in, weakening: None }
            .checker()
            .spawn_bfs()
            .join()
            .assert_properties();
    }
}

#[test]
fn weakening_any_rule_for_addresses_gives_a_counterexample() {
    let duplicate = "only a move on suspicion makes a duplicate";
    for (weakening, has_opted_in, property) in [
        (Weakening::MovesWithoutOptIn, false, duplicate),
        (Weakening::ForgetsTheSuspect, true, "the table covers the truth"),
        (Weakening::DisregardsAfterReturn, true, duplicate),
    ] {
        let checker =
            AddressModel { has_opted_in, weakening: Some(weakening) }.checker().spawn_bfs().join();
        assert!(checker.discovery(property).is_some(), "{weakening:?}");
    }
}
