//! An exhaustive check of remote nodes and guests, over the production `ClusterState::apply`.
//!
//! The scheduler is hostile: it dispatches any admitted operation, and declares any session lost.
//! Session requests, reports and fencing verdicts are committed late and in any order, also after
//! their sender has rebooted. At most two are in flight, and one intent per node is pending.

mod cluster;
mod replicated_state;

use stateright::{Checker, HasDiscoveries, Model};

use cluster::{InjectedBug, RemoteClusterModel};
use replicated_state::{GUEST, HOST};

fn check_model(service_node: usize, faults_max: u8) {
    let faults = std::env::var("ROTA_MODEL_FAULTS").map_or(1, |it| it.parse().expect("a number"));
    let model =
        RemoteClusterModel { service_node, max_faults: faults_max.min(faults), injected_bug: None };
    let checker = model.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
    checker.assert_properties();
    println!("{} states, depth {}", checker.unique_state_count(), checker.max_depth());
}

#[test]
fn a_service_on_a_remote_host_is_never_active_twice() {
    check_model(HOST, u8::MAX);
}

#[test]
fn slow_a_service_in_a_guest_of_a_remote_host_is_never_active_twice() {
    // Two faults already give millions of states.
    check_model(GUEST, 2);
}

#[test]
fn slow_weakening_any_rule_gives_a_counterexample() {
    for (bug, service_node) in [
        (InjectedBug::LossCountsAsFencing, HOST),
        (InjectedBug::VerdictEndsAnyBoot, HOST),
        (InjectedBug::SessionsAreNotNumbered, HOST),
        (InjectedBug::RowsBeforeSession, HOST),
        (InjectedBug::RecoveryTrustsOldState, HOST),
        (InjectedBug::FailedStopEndsGuest, GUEST),
    ] {
        let model = RemoteClusterModel { service_node, max_faults: 2, injected_bug: Some(bug) };
        let checker = model.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
        let found = checker.discoveries().into_iter().next();
        let (property, path) = found.unwrap_or_else(|| panic!("{bug:?} is harmless"));
        println!("{bug:?} breaks '{property}': {:?}", path.into_actions());
    }
}
