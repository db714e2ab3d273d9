//! The comparison of whole transition graphs.

use rota_policy_fuzz::graph::{ActionGraph, Agreement};
use rota_policy_fuzz::recorded_suite::case_names;
use rota_test_programs::skip;

/// Builds a graph from words such as `start<stop`, an action and its input.
fn graph(actions: &str) -> ActionGraph {
    let mut xml = String::new();
    for mut names in actions.split(' ').map(|it| it.split('<')) {
        let name = names.next().unwrap();
        let tag = if name == "pseudo" { "pseudo_event" } else { "rsc_op" };
        xml += &format!(
            "<synapse><action_set><{tag} id='{name}' operation='{name}' on_node='n'/></action_set>"
        );
        let inputs: String =
            names.map(|it| format!("<trigger><rsc_op id='{it}'/></trigger>")).collect();
        xml += &format!("<inputs>{inputs}</inputs></synapse>");
    }
    ActionGraph::parse(&format!("<transition_graph>{xml}</transition_graph>")).unwrap()
}

#[test]
fn extra_and_missing_orderings_count_but_pseudo_actions_do_not() {
    for (ours, theirs, expected) in [
        ("stop start<stop", "stop pseudo<stop start<pseudo", Agreement::Identical),
        ("stop start<stop", "stop start", Agreement::DifferentOrderings),
        ("stop start", "stop start<stop", Agreement::DifferentOrderings),
        ("stop", "stop start", Agreement::DifferentActions),
        ("stop start", "stop<start start<stop", Agreement::InvalidReference),
        ("start", "start<stop", Agreement::InvalidReference),
    ] {
        assert_eq!(graph(ours).compare(&graph(theirs)).agreement, expected, "{ours} / {theirs}");
    }
}

#[test]
fn agreement_with_recorded_graphs_does_not_regress() {
    for (suite, floor) in [("sched-suite", 604), ("sched-fuzz", 377)] {
        let Some(dir) = skip::reference_data(suite) else { continue };
        let is_identical = |name: &&String| {
            let read =
                |kind| std::fs::read_to_string(dir.join(format!("{kind}/{name}.{kind}"))).unwrap();
            let (ours, theirs) =
                (ActionGraph::plan(&read("xml")), ActionGraph::parse(&read("exp")));
            ours.unwrap().compare(&theirs.unwrap()).agreement == Agreement::Identical
        };
        let identical = case_names(&dir, "").unwrap().iter().filter(is_identical).count();
        assert!(
            identical >= floor,
            "{suite}: {floor} graphs were identical before, now {identical}"
        );
    }
}
