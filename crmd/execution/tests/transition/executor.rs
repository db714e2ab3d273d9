//! Dispatch order, limits and failure handling of the executor.

use rota_execution::transition::executor::{Effect, Executor, Input, Limits};
use rota_execution::transition::{Action, ActionId, ActionState, Graph, ResourceOp, Task};
use rota_types::NodeName;

/// A start on `node` that waits for `inputs`.
fn start(id: u32, node: &str, inputs: &[u32]) -> Action {
    Action {
        id: ActionId(id),
        task: Task::Resource(Box::new(ResourceOp {
            operation: "start".into(),
            ..ResourceOp::default()
        })),
        node: Some(NodeName::from(node)),
        router: None,
        inputs: inputs.iter().map(|&i| ActionId(i)).collect(),
        priority: 0,
        can_fail: false,
        note: None,
        unit: None,
    }
}

fn pseudo(id: u32, inputs: &[u32]) -> Action {
    let key = "mark".into();
    Action { task: Task::Pseudo { key }, node: None, ..start(id, "", inputs) }
}

fn run(executor: &mut Executor, input: Input) -> Vec<Effect> {
    let mut effects = Vec::new();
    executor.step(input, &mut effects);
    effects
}

fn perform(id: u32) -> Effect {
    Effect::Perform(ActionId(id))
}

fn executor(actions: Vec<Action>, per_node: u32) -> Executor {
    Executor::new(Graph { actions, ..Graph::default() }, Limits { per_node })
}

#[test]
fn action_begins_when_all_its_inputs_are_confirmed() {
    let mut e = executor(vec![start(0, "a", &[]), start(1, "b", &[]), start(2, "a", &[0, 1])], 8);
    assert_eq!(run(&mut e, Input::Begin), [perform(0), perform(1)]);
    assert_eq!(run(&mut e, Input::Confirmed(ActionId(1))), []);
    assert_eq!(run(&mut e, Input::Confirmed(ActionId(0))), [perform(2)]);
    assert_eq!(run(&mut e, Input::Confirmed(ActionId(2))), [Effect::Finished { complete: true }]);
}

#[test]
fn pseudo_actions_complete_immediately() {
    let mut e = executor(vec![pseudo(0, &[]), pseudo(1, &[0]), start(2, "a", &[1])], 8);
    assert_eq!(run(&mut e, Input::Begin), [perform(2)]);
}

#[test]
fn failure_blocks_successors() {
    let mut e = executor(vec![start(0, "a", &[]), start(1, "a", &[0])], 8);
    run(&mut e, Input::Begin);
    assert_eq!(run(&mut e, Input::Failed(ActionId(0))), [Effect::Finished { complete: false }]);
}

#[test]
fn allowed_failure_does_not_block_successors() {
    let allowed = Action { can_fail: true, ..start(0, "a", &[]) };
    let mut e = executor(vec![allowed, start(1, "a", &[0])], 8);
    run(&mut e, Input::Begin);
    assert_eq!(run(&mut e, Input::Failed(ActionId(0))), [perform(1)]);
}

#[test]
fn aborted_graph_finishes_with_its_in_flight_actions() {
    let mut e = executor(vec![start(0, "a", &[]), start(1, "a", &[0])], 8);
    run(&mut e, Input::Begin);
    assert_eq!(run(&mut e, Input::Drain), []);
    assert_eq!(run(&mut e, Input::Confirmed(ActionId(0))), [Effect::Finished { complete: false }]);
}

#[test]
fn per_node_action_limit_is_respected() {
    let mut e = executor((0..3).map(|i| start(i, "a", &[])).collect(), 2);
    assert_eq!(run(&mut e, Input::Begin), [perform(0), perform(1)]);
    assert_eq!(run(&mut e, Input::Confirmed(ActionId(1))), [perform(2)]);
}

#[test]
fn adopted_action_is_not_dispatched_again() {
    let mut e = executor(vec![start(0, "a", &[]), start(1, "a", &[0]), start(2, "b", &[])], 8);
    assert_eq!(run(&mut e, Input::Adopt(ActionId(0))), [], "and nothing else is handed out yet");
    assert_eq!(e.progress(ActionId(0)), Some(ActionState::InFlight));
    assert_eq!(run(&mut e, Input::Begin), [perform(2)]);
    assert_eq!(run(&mut e, Input::Confirmed(ActionId(0))), [perform(1)]);
}

#[test]
fn adoption_dispatches_nothing_before_begin() {
    let mut e = executor((0..3).map(|i| start(i, "a", &[])).collect(), 8);
    assert_eq!(run(&mut e, Input::Adopt(ActionId(0))), []);
    assert_eq!(run(&mut e, Input::Adopt(ActionId(1))), []);
    assert_eq!(run(&mut e, Input::Begin), [perform(2)]);
}

#[test]
fn duplicate_result_counts_once() {
    let mut e = executor(vec![start(0, "a", &[]), start(1, "a", &[0]), start(2, "a", &[1])], 8);
    run(&mut e, Input::Begin);
    run(&mut e, Input::Confirmed(ActionId(0)));
    assert_eq!(run(&mut e, Input::Confirmed(ActionId(0))), []);
    assert_eq!(run(&mut e, Input::Confirmed(ActionId(1))), [perform(2)]);
}

#[test]
fn an_empty_graph_is_complete_at_once() {
    let mut e = executor(vec![], 8);
    assert_eq!(run(&mut e, Input::Begin), [Effect::Finished { complete: true }]);
    assert_eq!(run(&mut e, Input::Begin), []);
}

#[test]
fn shutdown_waits_for_pending_actions_on_its_node() {
    let shutdown = Action { task: Task::Shutdown, priority: 5, ..start(1, "a", &[]) };
    let mut e = executor(vec![start(0, "a", &[]), shutdown, start(2, "b", &[])], 8);
    assert_eq!(run(&mut e, Input::Begin), [perform(0), perform(2)]);
    assert_eq!(run(&mut e, Input::Confirmed(ActionId(0))), [perform(1)]);
}

/// Regression: eight delayed monitors of new virtual machines blocked their node for a minute.
#[test]
fn delayed_monitors_do_not_count_against_limits() {
    let delayed = |id| {
        let op = ResourceOp {
            operation: "monitor".into(),
            start_delay_ms: 60_000,
            interval: 10_000,
            ..Default::default()
        };
        Action { task: Task::Resource(Box::new(op)), ..start(id, "a", &[]) }
    };
    let actions = vec![delayed(0), delayed(1), delayed(2), start(3, "a", &[]), start(4, "a", &[])];
    let mut e = executor(actions, 1);
    assert_eq!(run(&mut e, Input::Begin), [0, 1, 2, 3].map(perform));
    assert_eq!(run(&mut e, Input::Confirmed(ActionId(0))), []);
    assert_eq!(run(&mut e, Input::Confirmed(ActionId(3))), [perform(4)]);
}

/// Regression: sixty virtual machines were started at once.
#[test]
fn start_with_start_delay_counts_against_limits() {
    let delayed = |id| {
        let op =
            ResourceOp { operation: "start".into(), start_delay_ms: 10_000, ..Default::default() };
        Action { task: Task::Resource(Box::new(op)), ..start(id, "a", &[]) }
    };
    let mut e = executor(vec![delayed(0), delayed(1)], 1);
    assert_eq!(run(&mut e, Input::Begin), [perform(0)]);
}
