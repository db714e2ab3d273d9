//! A role that was moved stays where it went, whatever scores its agent had given.

use rota_cib::change::{Change, NewValue};
use rota_cib::{Cib, xml};
use rota_edit::{Context, PromotedRoleMove};
use rota_types::WallTime;

use super::agents::MockAgents;
use super::run;
use super::stories::split_args;

const NOW: WallTime = WallTime(1_714_564_800);

/// A database with these scores, promoted on one node.
fn database_cib(scores: [Option<i32>; 3], promoted: usize) -> Cib {
    let state = |n: usize| {
        let operation = if n == promoted { "promote" } else { "start" };
        let score = scores[n - 1]
            .map(|score| format!("<nvpair id=\"s{n}\" name=\"master-db\" value=\"{score}\"/>"));
        format!(
            "<node_state id=\"{n}\" uname=\"n{n}\" in_ccm=\"true\" crmd=\"online\" join=\"member\" \
             expected=\"member\"><transient_attributes id=\"{n}\"><instance_attributes id=\"a{n}\">{}\
             </instance_attributes></transient_attributes><lrm id=\"{n}\"><lrm_resources><lrm_resource id=\"db\" \
             class=\"ocf\" provider=\"pacemaker\" type=\"Stateful\"><lrm_rsc_op id=\"db_last_0\" \
             operation=\"{operation}\" call-id=\"3\" transition-key=\"1:1:0:x\" rc-code=\"0\" op-status=\"0\" \
             interval=\"0\" op-digest=\"f2317cad3d54cec5d7d7aa7d0bf35cf8\"/></lrm_resource></lrm_resources></lrm>\
             </node_state>",
            score.unwrap_or_default()
        )
    };
    let text = format!(
        "<cib validate-with=\"pacemaker-3.9\" have-quorum=\"1\" dc-uuid=\"1\"><configuration><crm_config>\
         <cluster_property_set id=\"o\"><nvpair id=\"o1\" name=\"stonith-enabled\" value=\"false\"/>\
         </cluster_property_set></crm_config><nodes><node id=\"1\" uname=\"n1\"/><node id=\"2\" uname=\"n2\"/>\
         <node id=\"3\" uname=\"n3\"/></nodes><resources><clone id=\"db-clone\"><meta_attributes id=\"m\"><nvpair \
         id=\"m1\" name=\"promotable\" value=\"true\"/></meta_attributes><primitive id=\"db\" class=\"ocf\" \
         provider=\"pacemaker\" type=\"Stateful\"/></clone></resources><constraints/></configuration><status>\
         {}{}{}</status></cib>",
        state(1),
        state(2),
        state(3)
    );
    xml::read(text.as_bytes()).expect("a readable Cib")
}

/// What is written when the role is on n2, with the scores of that moment.
fn score_updates(before: [Option<i32>; 3], after: [Option<i32>; 3]) -> Vec<String> {
    let cib = database_cib(before, 1);
    let context = Context {
        cib: &cib,
        agents: &MockAgents,
        local_node: Some("n1"),
        now: NOW,
        scheduler_context: None,
        zone: &rota_cib::zone::UTC,
        softdog_device: || None,
    };
    let outcome = run(&split_args("resource move db-clone n2 --promoted"), &context);
    let role: PromotedRoleMove = outcome.expect("it may move").moved_role.expect("it is a role");
    let changes = role.score_changes(&database_cib(after, 2), NOW, &rota_cib::zone::UTC);
    let text = |change: &Change| match change {
        Change::SetAttribute(update) => match &update.value {
            NewValue::Set(value) => format!("{}={value}", update.node),
            NewValue::Unset => format!("{} has none", update.node),
            other => panic!("{other:?}"),
        },
        other => panic!("{other:?}"),
    };
    changes.iter().map(text).collect()
}

/// The Redis agent keeps its first scores, which would move the role back.
#[test]
fn new_primary_gets_the_highest_score() {
    let scores = [Some(1000), Some(1), Some(1)];
    assert_eq!(score_updates(scores, scores), ["2=1001"]);
}

/// The MariaDB agent scores one instance after an election, which may be on a third node.
#[test]
fn sole_promotion_score_moves_to_the_new_primary() {
    assert_eq!(
        score_updates([Some(100), None, None], [None, None, Some(100)]),
        ["2=100", "3 has none"]
    );
    assert_eq!(score_updates([Some(100), None, None], [None, None, None]), ["2=100"]);
}

#[test]
fn move_ignores_promotion_failures_from_before_it_began() {
    let failed = |times: u32| {
        let text =
            String::from_utf8(xml::write(&database_cib([Some(9), Some(1), Some(1)], 1)).into())
                .expect("text");
        let count = format!(
            "<nvpair id=\"f\" name=\"fail-count-db#promote_0\" value=\"{times}\"/><nvpair id=\"s2\""
        );
        xml::read(text.replace("<nvpair id=\"s2\"", &count).as_bytes()).expect("a readable Cib")
    };
    let cib = failed(1);
    let context = Context {
        cib: &cib,
        agents: &MockAgents,
        local_node: Some("n1"),
        now: NOW,
        scheduler_context: None,
        zone: &rota_cib::zone::UTC,
        softdog_device: || None,
    };
    let outcome = run(&split_args("resource move db-clone n2 --promoted"), &context);
    let role: PromotedRoleMove = outcome.expect("it may move").moved_role.expect("it is a role");
    assert_eq!(role.new_promotion_failure(&cib), None);
    assert_eq!(role.new_promotion_failure(&failed(2)), Some(("db".into(), vec!["n2".into()])));
    // The next candidate, whose name sorts first, also failed before the check.
    let mut both = failed(2);
    both.status.nodes[0].attributes = both.status.nodes[1].attributes.clone();
    assert_eq!(
        role.new_promotion_failure(&both),
        Some(("db".into(), vec!["n1".into(), "n2".into()]))
    );
}
