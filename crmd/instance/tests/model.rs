//! An exhaustive check of the transition function, the probe procedure and the admission check.
//!
//! Two executors share one resource with two definitions. The scheduler is hostile: it dispatches
//! any admitted operation, with at most two intents pending. A DC change is therefore no event of its
//! own. Each agent run has three steps (read the table, take effect, log the report) with anything in
//! between, which covers replication lag and resent reports.

mod cluster;
mod fence_race;
mod handover;
mod movable_address;
mod two_nodes;
mod weakened_rules;

use rota_instance::OcfCode;
use stateright::{Checker, HasDiscoveries, Model};

use cluster::{ClusterModel, ResourceKind};
use weakened_rules::WeakenedRule;

/// The most faults in one execution. Each further fault multiplies the number of states.
fn max_faults() -> u8 {
    std::env::var("ROTA_MODEL_FAULTS").map_or(1, |faults| faults.parse().expect("a number"))
}

fn check_model(kind: ResourceKind) {
    // The mistake itself counts as a fault.
    let max_faults = max_faults().max(1 + u8::from(matches!(kind, ResourceKind::Mistyped(_))));
    let model = ClusterModel { kind, max_faults, weakening: None };
    let checker = model.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join();
    checker.assert_properties();
    println!("{kind:?}: {} states, depth {}", checker.unique_state_count(), checker.max_depth());
}

#[test]
fn a_promotable_clone_never_has_two_promoted_instances() {
    check_model(ResourceKind::Promotable);
}

#[test]
fn a_migrating_resource_is_never_active_twice() {
    check_model(ResourceKind::Migratable);
}

#[test]
fn a_definition_that_always_fails_causes_no_failed_stop_and_can_be_corrected() {
    check_model(ResourceKind::Mistyped(OcfCode::NotConfigured));
    check_model(ResourceKind::Mistyped(OcfCode::NotInstalled));
}

#[test]
fn weakening_any_rule_gives_a_counterexample() {
    let is_harmless = |(weakening, kind): &(WeakenedRule, ResourceKind)| {
        (0..=2).all(|max_faults| {
            let model = ClusterModel { kind: *kind, max_faults, weakening: Some(*weakening) };
            let checker = model.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs();
            let Some((property, path)) = checker.join().discoveries().into_iter().next() else {
                return true;
            };
            println!("{weakening:?} breaks '{property}': {:?}", path.into_actions());
            false
        })
    };
    assert_eq!(Vec::from_iter(WeakenedRule::ALL.into_iter().filter(is_harmless)), []);
}
