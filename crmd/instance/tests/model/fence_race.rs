//! The timing of a two-node fence race, over the production rule for turns.
//!
//! The nodes may disagree about the configuration and notice the split half a second apart. A device may
//! respond at any time, and acts within two seconds.

use std::time::Duration;

use rota_fencing::two_node::{CLOUD_SLOT, FenceSlotSchedule, SLOT};
use stateright::{Checker, Model, Property};

const STEP: Duration = Duration::from_millis(500);
const DEVICE_STEPS: u32 = 4;
const STEPS_MAX: u32 = 400;

struct FenceRace {
    /// Whether each node owns the even slots.
    owns_even_slots: [bool; 2],
}

#[derive(Clone, Debug, PartialEq, Hash)]
struct State {
    turns: [FenceSlotSchedule; 2],
    /// The steps since each node noticed the split.
    clocks: [u32; 2],
    /// The steps until each node's power-off has taken effect at the latest.
    in_flight: [Option<u32>; 2],
    is_off: [bool; 2],
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Action {
    Send(usize),
    TakeEffect(usize),
    Tick,
}

fn possible_turns(even: bool) -> Vec<FenceSlotSchedule> {
    let turns_for = |slot| {
        let second = [0, 7, 20]
            .map(|delay| FenceSlotSchedule::non_preferred(even, slot, Duration::from_secs(delay)));
        second.into_iter().chain([FenceSlotSchedule::preferred(even, slot)])
    };
    turns_for(SLOT).collect()
}

impl Model for FenceRace {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let [own, peer] = self.owns_even_slots;
        let mut pairs: Vec<[FenceSlotSchedule; 2]> = possible_turns(own)
            .into_iter()
            .flat_map(|a| possible_turns(peer).into_iter().map(move |b| [a, b]))
            .collect();
        pairs.push([
            FenceSlotSchedule::preferred(own, CLOUD_SLOT),
            FenceSlotSchedule::preferred(peer, SLOT),
        ]);
        pairs.push([
            FenceSlotSchedule::preferred(own, SLOT),
            FenceSlotSchedule::preferred(peer, CLOUD_SLOT),
        ]);
        let state =
            |turns, clocks| State { turns, clocks, in_flight: [None; 2], is_off: [false; 2] };
        pairs
            .into_iter()
            .flat_map(|turns| [[0, 0], [0, 1], [1, 0]].map(|it| state(turns, it)))
            .collect()
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        actions.extend([0, 1].map(Action::Send));
        actions.extend([0, 1].map(Action::TakeEffect));
        actions.push(Action::Tick);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Send(node) => {
                let is_due = state.turns[node].is_due(STEP * state.clocks[node], Duration::MAX);
                (is_due && !state.is_off[node] && state.in_flight[node].is_none()).then_some(())?;
                next.in_flight[node] = Some(DEVICE_STEPS);
            }
            Action::TakeEffect(node) => {
                next.in_flight[node].take()?;
                next.is_off[1 - node] = true;
            }
            Action::Tick => {
                (state.clocks[0] < STEPS_MAX && state.is_off == [false; 2]).then_some(())?;
                for node in 0..2 {
                    next.clocks[node] += 1;
                    if let Some(left) = &mut next.in_flight[node] {
                        *left = left.checked_sub(1)?;
                    }
                }
            }
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::<Self>::always("one node survives", |_, state| state.is_off != [true; 2]),
            Property::<Self>::sometimes("the first node wins", |_, state| state.is_off[1]),
            Property::<Self>::sometimes("the second node wins", |_, state| state.is_off[0]),
        ]
    }
}

#[test]
fn a_fence_race_never_powers_off_both_nodes() {
    let checker = FenceRace { owns_even_slots: [true, false] }.checker().spawn_bfs().join();
    checker.assert_properties();
    println!("fence race: {} states", checker.unique_state_count());
}

#[test]
fn nodes_with_the_same_fencing_time_slots_power_each_other_off() {
    FenceRace { owns_even_slots: [true; 2] }
        .checker()
        .spawn_bfs()
        .join()
        .assert_any_discovery("one node survives");
}
