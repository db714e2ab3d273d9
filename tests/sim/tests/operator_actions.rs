//! Operator actions cause no fencing, no unnecessary restart and no lasting outage.

use rota_sim::clock::SECOND;
use rota_sim::operator::{Action, Agent, Circumstance, Scenario, Shape, Validation};
use rota_sim::run::RunOptions;

use crate::common::assert_no_violation;

fn scenario(agent: Agent, shapes: &[Shape]) -> Scenario {
    Scenario::new(&RunOptions::new(1, 0), agent, shapes)
}

#[test]
fn rejected_parameters_are_harmless() {
    use Validation::{Accurate, AlwaysAccepts, Unimplemented};
    for (validation, rejection) in [(Accurate, 2), (AlwaysAccepts, 5), (Unimplemented, 6)] {
        let mut scenario = scenario(Agent::new(validation, rejection), &[Shape::Grouped; 2]);
        for action in [Action::RevertedTypo, Action::CreateWithTypo, Action::UpgradeStopped] {
            scenario.perform(action, 0, Circumstance::Idle);
        }
        assert_no_violation(&scenario.world);
    }
}

#[test]
fn a_service_runs_once_while_it_passes_between_resources() {
    let mut scenario = scenario(Agent::new(Validation::Accurate, 6), &[Shape::Primitive; 2]);
    for action in [Action::Rename, Action::Recreate, Action::HandOver, Action::Swap] {
        scenario.perform(action, 0, Circumstance::SlowAgent);
    }
    assert_no_violation(&scenario.world);
}

#[test]
fn a_refresh_after_a_swap_does_not_adopt_the_other_service() {
    let agent = Agent::new(Validation::Accurate, 6);
    let mut scenario = scenario(agent, &[Shape::Primitive, Shape::Clone]);
    // The refresh arrives before the first stop.
    scenario.world.planning_time = Some(SECOND);
    scenario.perform(Action::Swap, 0, Circumstance::Refresh);
    assert_no_violation(&scenario.world);
}

#[test]
fn a_probe_on_an_idle_node_does_not_adopt_the_swapped_service() {
    let agent = Agent::new(Validation::Accurate, 6);
    let mut scenario = scenario(agent, &[Shape::Primitive, Shape::Promotable]);
    scenario.world.planning_time = Some(SECOND);
    for _ in 0..4 {
        scenario.perform(Action::Swap, 0, Circumstance::Refresh);
    }
    assert_no_violation(&scenario.world);
}

#[test]
fn a_refresh_during_a_swap_does_not_let_the_start_overtake_the_stop() {
    let agent = Agent::new(Validation::Unimplemented, 6);
    let mut scenario = scenario(agent, &[Shape::Promotable, Shape::Clone]);
    // Each refresh comes at another moment of the swap.
    for _ in 0..20 {
        scenario.perform(Action::Swap, 0, Circumstance::Refresh);
    }
    assert_no_violation(&scenario.world);
}

#[test]
fn dependents_wait_for_the_probe_that_may_find_a_second_instance() {
    let agent = Agent::new(Validation::Accurate, 6);
    let mut scenario = scenario(agent, &[Shape::Promotable, Shape::Grouped]);
    // Each refresh comes at another moment of the change.
    for _ in 0..10 {
        scenario.perform(Action::Reshape(Shape::Grouped), 0, Circumstance::Refresh);
        scenario.perform(Action::Reshape(Shape::Promotable), 0, Circumstance::Idle);
    }
    assert_no_violation(&scenario.world);
}

#[test]
fn a_swap_with_a_failed_stop_waits_for_the_fencing() {
    let mut scenario = scenario(Agent::new(Validation::Accurate, 6), &[Shape::Primitive; 2]);
    scenario.perform(Action::Swap, 0, Circumstance::FailedStop);
    assert_no_violation(&scenario.world);
}

#[test]
fn a_start_with_a_rejected_value_stops_no_instance_of_a_formerly_unique_clone() {
    for host in 0..3 {
        let mut scenario = scenario(Agent::new(Validation::Accurate, 6), &[Shape::UniqueClone]);
        scenario.perform(Action::Reshape(Shape::Clone), 0, Circumstance::Idle);
        // The node returns while the value is still wrong.
        scenario.perform(Action::RevertedTypo, 0, Circumstance::PowerLoss(host));
        assert_no_violation(&scenario.world);
    }
}
