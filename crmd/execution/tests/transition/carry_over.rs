//! Which actions continue when a transition is replaced.

use rota_execution::transition::executor::{Effect, Executor, Input, Limits};
use rota_execution::transition::{
    Action, ActionId, ActionState, FenceAction, Graph, ResourceOp, Task, UnitId, UnitMembership,
    UnitPhase,
};
use rota_types::NodeName;

fn op(id: u32, operation: &str, node: &str, inputs: &[u32]) -> Action {
    Action {
        id: ActionId(id),
        task: Task::Resource(Box::new(ResourceOp {
            operation: operation.into(),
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
    Action { task: Task::Pseudo { key: "mark".into() }, node: None, ..op(id, "", "", inputs) }
}

fn in_unit(part: UnitPhase, action: Action) -> Action {
    Action { unit: Some(UnitMembership { unit: UnitId(1), part }), ..action }
}

/// A clone with notifications promotes its instance on `a` and notifies `b`. Another resource waits for the promotion.
fn promotion_executor() -> Executor {
    let actions = vec![
        in_unit(UnitPhase::Before, op(0, "notify", "a", &[])),
        in_unit(UnitPhase::Before, op(1, "notify", "b", &[])),
        in_unit(UnitPhase::Before, pseudo(2, &[0, 1])),
        in_unit(UnitPhase::Main, op(3, "promote", "a", &[2])),
        in_unit(UnitPhase::After, pseudo(4, &[3])),
        in_unit(UnitPhase::After, op(5, "notify", "a", &[4])),
        in_unit(UnitPhase::After, op(6, "notify", "b", &[4])),
        op(7, "start", "a", &[4]),
    ];
    Executor::new(Graph { actions, ..Graph::default() }, Limits { per_node: 8 })
}

fn step(executor: &mut Executor, input: Input) -> Vec<u32> {
    let mut effects = Vec::new();
    executor.step(input, &mut effects);
    let performed = |effect: Effect| match effect {
        Effect::Perform(id) => Some(id.0),
        Effect::Finished { .. } => None,
    };
    effects.into_iter().filter_map(performed).collect()
}

fn confirmed(id: u32) -> Input {
    Input::Confirmed(ActionId(id))
}

#[test]
fn abort_completes_a_begun_unit_and_drops_the_rest() {
    let mut e = promotion_executor();
    assert_eq!(step(&mut e, Input::Begin), [0, 1]);
    assert_eq!(step(&mut e, Input::Drain), [0_u32; 0]);
    assert_eq!(step(&mut e, confirmed(0)), [0_u32; 0]);
    assert_eq!(step(&mut e, confirmed(1)), [3]);
    assert_eq!(step(&mut e, confirmed(3)), [5, 6]);
    assert_eq!(e.progress(ActionId(7)), Some(ActionState::Dropped));
    step(&mut e, confirmed(5));
    step(&mut e, confirmed(6));
    assert!(e.is_finished());
}

#[test]
fn draining_drops_a_unit_of_work_that_has_not_started() {
    let mut e = promotion_executor();
    step(&mut e, Input::Drain);
    assert!(e.is_finished());
    assert!(e.into_remainder().is_none());
}

#[test]
fn action_is_dropped_if_one_of_its_inputs_is_not_carried() {
    let mut e = Executor::new(
        Graph {
            actions: vec![
                op(0, "stop", "c", &[]),
                in_unit(UnitPhase::Before, op(1, "notify", "a", &[])),
                in_unit(UnitPhase::Main, op(2, "promote", "a", &[0, 1])),
                in_unit(UnitPhase::After, op(3, "notify", "a", &[2])),
            ],
            ..Graph::default()
        },
        Limits { per_node: 8 },
    );
    let mut effects = Vec::new();
    e.step_deferring(Input::Begin, &|action| action.id == ActionId(0), &mut effects);
    step(&mut e, Input::Drain);
    assert_eq!(step(&mut e, confirmed(1)), [0_u32; 0]);
    assert!(e.is_finished(), "the promotion is not carried, and nobody hears of it");
}

#[test]
fn post_notification_is_sent_although_one_instance_failed() {
    let actions = vec![
        in_unit(UnitPhase::Main, op(0, "start", "a", &[])),
        in_unit(UnitPhase::Main, op(1, "start", "b", &[])),
        in_unit(UnitPhase::After, pseudo(2, &[0, 1])),
        in_unit(UnitPhase::After, op(3, "notify", "a", &[2])),
    ];
    let mut e = Executor::new(Graph { actions, ..Graph::default() }, Limits { per_node: 8 });
    assert_eq!(step(&mut e, Input::Begin), [0, 1]);
    step(&mut e, Input::Drain);
    assert_eq!(step(&mut e, Input::Failed(ActionId(1))), [0_u32; 0]);
    assert_eq!(step(&mut e, confirmed(0)), [3]);
}

#[test]
fn carried_actions_continue_in_a_renumbered_graph() {
    let mut e = promotion_executor();
    step(&mut e, Input::Begin);
    step(&mut e, confirmed(0));
    let mut rest = e.into_remainder().expect("the unit has begun");
    assert_eq!(rest.ids.get(&ActionId(7)), None);
    let now = |old: u32| rest.ids[&ActionId(old)];
    let (notify_b, promote, after_a, after_b) = (now(1), now(3), now(5), now(6));
    assert_eq!(step(&mut rest.executor, Input::Confirmed(notify_b)), [promote.0]);
    assert_eq!(step(&mut rest.executor, Input::Confirmed(promote)), [after_a.0, after_b.0]);
}

#[test]
fn lost_node_skips_its_notifications_and_drops_its_actions() {
    let mut e = promotion_executor();
    step(&mut e, Input::Begin);
    step(&mut e, confirmed(0));
    step(&mut e, Input::Drain);
    assert!(!e.on_node_lost(&NodeName::from("b"), false).is_missed);
    assert_eq!(step(&mut e, Input::Begin), [3]);

    let mut e = promotion_executor();
    step(&mut e, Input::Begin);
    step(&mut e, Input::Drain);
    let loss = e.on_node_lost(&NodeName::from("a"), false);
    assert!(loss.is_missed);
    step(&mut e, confirmed(1));
    assert!(e.is_finished(), "who was to be promoted is lost");
}

#[test]
fn held_action_is_dispatched_at_a_later_step() {
    let actions = vec![op(0, "start", "a", &[])];
    let mut e = Executor::new(Graph { actions, ..Graph::default() }, Limits { per_node: 8 });
    let mut effects = Vec::new();
    e.step_deferring(Input::Begin, &|_| true, &mut effects);
    assert_eq!(effects, []);
    assert_eq!(step(&mut e, Input::Begin), [0]);
}

#[test]
fn a_probe_is_not_carried_over_when_its_transition_is_replaced() {
    // The next transition adopts the probe. If it were also carried, one of them would wait forever.
    let actions = vec![op(0, "monitor", "a", &[]), op(1, "start", "a", &[0])];
    let mut e = Executor::new(Graph { actions, ..Graph::default() }, Limits { per_node: 8 });
    assert_eq!(step(&mut e, Input::Begin), [0]);
    assert!(e.into_remainder().is_none());
}

#[test]
fn held_action_is_dispatched_after_its_transition_is_replaced() {
    let mut e = promotion_executor();
    step(&mut e, Input::Begin);
    step(&mut e, confirmed(0));
    let mut effects = Vec::new();
    e.step_deferring(confirmed(1), &|action| action.id == ActionId(3), &mut effects);
    assert_eq!(effects, []);
    let mut rest = e.into_remainder().expect("the unit has begun");
    let promote = rest.ids[&ActionId(3)].0;
    assert_eq!(step(&mut rest.executor, Input::Begin), [promote]);
}

#[test]
fn node_loss_reports_that_a_carried_over_action_was_dropped() {
    // The instances start in order, so the second depends on the first.
    let actions = vec![
        in_unit(UnitPhase::Main, op(0, "start", "a", &[])),
        in_unit(UnitPhase::Main, op(1, "start", "b", &[0])),
    ];
    let mut e = Executor::new(Graph { actions, ..Graph::default() }, Limits { per_node: 8 });
    step(&mut e, Input::Begin);
    let mut rest = e.into_remainder().expect("the unit has begun").executor;
    assert!(!rest.on_node_lost(&NodeName::from("a"), false).is_broken, "it may yet end there");
    assert!(rest.on_node_lost(&NodeName::from("a"), true).is_broken);
}

/// Regression: maintenance began after the pre notifications, and the instances were still stopped and stayed down.
#[test]
fn an_undispatched_action_can_be_cancelled_after_its_pre_notification() {
    let mut e = promotion_executor();
    step(&mut e, Input::Begin);
    e.cancel_undispatched(&|_| true);
    assert_eq!(step(&mut e, confirmed(0)), [0_u32; 0]);
    assert_eq!(step(&mut e, confirmed(1)), [0_u32; 0]);
    assert!(e.is_finished());

    // An action that has begun still gets its post notifications.
    let mut e = promotion_executor();
    step(&mut e, Input::Begin);
    step(&mut e, confirmed(0));
    assert_eq!(step(&mut e, confirmed(1)), [3]);
    e.cancel_undispatched(&|_| true);
    assert_eq!(step(&mut e, confirmed(3)), [5, 6]);
}

/// Regression: the promotion continued after an earlier transition's demote failed, and two instances were promoted.
#[test]
fn losing_a_notification_recipient_does_not_begin_the_unit() {
    let mut e = promotion_executor();
    e.step_deferring(Input::Begin, &|_| true, &mut Vec::new());
    e.on_node_lost(&NodeName::from("b"), false);
    assert!(e.into_remainder().is_none());
}

/// Without the notification, MariaDB replicas keep following a crashed primary, fail their monitors and restart.
#[test]
fn failures_are_notified_except_stops_and_written_off_actions() {
    let notified = |operation, end: fn(ActionId) -> Input| {
        let actions = vec![
            in_unit(UnitPhase::Main, op(0, operation, "a", &[])),
            in_unit(UnitPhase::After, pseudo(1, &[0])),
            in_unit(UnitPhase::After, op(2, "notify", "b", &[1])),
        ];
        let mut e = Executor::new(Graph { actions, ..Graph::default() }, Limits { per_node: 8 });
        step(&mut e, Input::Begin);
        step(&mut e, Input::Drain);
        step(&mut e, end(ActionId(0))) == [2]
    };
    for operation in ["start", "promote", "demote"] {
        assert!(notified(operation, Input::Failed), "{operation}");
        assert!(!notified(operation, Input::WriteOff), "{operation}");
    }
    assert!(!notified("stop", Input::Failed));
}

/// Another clone has announced its start, which is ordered after this one's.
#[test]
fn successor_of_a_failed_step_stays_blocked_after_its_notifications() {
    let next =
        |part, action| Action { unit: Some(UnitMembership { unit: UnitId(2), part }), ..action };
    let actions = vec![
        in_unit(UnitPhase::Main, op(0, "start", "a", &[])),
        in_unit(UnitPhase::Main, op(1, "start", "b", &[])),
        in_unit(UnitPhase::After, op(2, "notify", "b", &[0, 1])),
        next(UnitPhase::Before, op(3, "notify", "b", &[])),
        next(UnitPhase::Main, op(4, "start", "a", &[2, 3])),
    ];
    let mut e = Executor::new(Graph { actions, ..Graph::default() }, Limits { per_node: 8 });
    assert_eq!(step(&mut e, Input::Begin), [0, 1, 3]);
    step(&mut e, confirmed(3));
    step(&mut e, Input::Drain);
    step(&mut e, Input::Failed(ActionId(0)));
    assert_eq!(step(&mut e, confirmed(1)), [2]);
    assert_eq!(step(&mut e, confirmed(2)), [0_u32; 0]);
    assert!(e.is_finished());
}

/// An aborted transition in which fencing `a` implies the stop of a virtual IP and an instance, and `b` is notified.
fn aborted_during_fencing() -> Executor {
    let task = Task::Fence {
        target: NodeName::from("a"),
        action: FenceAction::Off,
        devices: Vec::new(),
        delay_s: 0,
    };
    let actions = vec![
        Action { task, ..pseudo(0, &[]) },
        pseudo(1, &[0]),
        in_unit(UnitPhase::Before, op(2, "notify", "b", &[])),
        in_unit(UnitPhase::Main, pseudo(3, &[0, 1, 2])),
        in_unit(UnitPhase::After, op(4, "notify", "b", &[3])),
        op(5, "start", "b", &[1]),
    ];
    let mut e = Executor::new(Graph { actions, ..Graph::default() }, Limits { per_node: 8 });
    assert_eq!(step(&mut e, Input::Begin), [0, 2]);
    assert_eq!(step(&mut e, Input::Drain), [0_u32; 0]);
    e
}

#[test]
fn fencing_confirmed_before_replacement_still_sends_notifications() {
    let mut e = aborted_during_fencing();
    assert_eq!(step(&mut e, confirmed(2)), [0_u32; 0]);
    assert_eq!(step(&mut e, confirmed(0)), [4]);
}

#[test]
fn unconfirmed_fencing_leaves_its_notifications_to_the_next_transition() {
    let mut rest = aborted_during_fencing().into_remainder().expect("a notification is in flight");
    let notified = rest.ids[&ActionId(2)];
    assert_eq!(step(&mut rest.executor, Input::Confirmed(notified)), [0_u32; 0]);
    assert!(rest.executor.is_finished());
}
