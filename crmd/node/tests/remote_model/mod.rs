//! An exhaustive check of remote nodes and guests, over the production `ClusterState::apply`.
//!
//! The scheduler is hostile: it dispatches any admitted operation, and declares any session lost.
//! Session requests, reports and fencing verdicts are committed late and in any order, also after
//! their sender has rebooted. At most two are in flight, and one intent per node is pending.

mod fleet;
mod log;

use stateright::{Checker, HasDiscoveries, Model};

use fleet::{Fleet, Weakening};
use log::{GUEST, HOST};

fn check(service_on: usize, faults_max: u8) {
    let faults = std::env::var("ROTA_MODEL_FAULTS").map_or(1, |it| it.parse().expect("a number"));
    let model = Fleet { service_on, faults: faults_max.min(faults), weakening: None };
    let checker = model.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
    checker.assert_properties();
    println!("{} states, depth {}", checker.unique_state_count(), checker.max_depth());
}

#[test]
fn a_service_on_a_remote_host_is_never_active_twice() {
    check(HOST, u8::MAX);
}

#[test]
fn slow_a_service_in_a_guest_of_a_remote_host_is_never_active_twice() {
    // Two faults already give millions of states.
    check(GUEST, 2);
}

#[test]
fn slow_weakening_any_rule_gives_a_counterexample() {
    for (weakening, service_on) in [
        (Weakening::LossCountsAsFencing, HOST),
        (Weakening::VerdictEndsAnyBoot, HOST),
        (Weakening::SessionsAreNotNumbered, HOST),
        (Weakening::RowsBeforeSession, HOST),
        (Weakening::FailedStopEndsGuest, GUEST),
    ] {
        let model = Fleet { service_on, faults: 2, weakening: Some(weakening) };
        let checker = model.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
        let found = checker.discoveries().into_iter().next();
        let (property, path) = found.unwrap_or_else(|| panic!("{weakening:?} is harmless"));
        println!("{weakening:?} breaks '{property}': {:?}", path.into_actions());
    }
}
