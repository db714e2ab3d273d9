//! Orderings that no order constraint asks for.

use rota_execution::transition::{Graph, Task};
use rota_scheduler::{Options, plan};
use rota_types::WallTime;

const AGENT: &str = "class='ocf' provider='pacemaker' type='Stateful'";

/// Plans for one node without fencing, given each resource's last operation and its exit code.
fn graph(resources: &str, constraints: &str, last_operations: &[(&str, &str, u8)]) -> Graph {
    let mut history = String::new();
    for (id, operation, rc) in last_operations {
        history += &format!(
            "<lrm_resource id='{id}' {AGENT}><lrm_rsc_op id='{id}_last_0' operation='{operation}' interval='0' \
             call-id='1' rc-code='{rc}' op-status='0' transition-key='1:1:0:x' \
             op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8'/></lrm_resource>"
        );
    }
    let xml = format!(
        "<cib have-quorum='1'><configuration><crm_config><cluster_property_set id='o'>\
         <nvpair id='o1' name='stonith-enabled' value='false'/></cluster_property_set></crm_config>\
         <nodes><node id='1' uname='n1'/></nodes><resources>{resources}</resources>\
         <constraints>{constraints}</constraints></configuration><status>\
         <node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' expected='member'>\
         <lrm id='1'><lrm_resources>{history}</lrm_resources></lrm></node_state></status></cib>"
    );
    plan(&rota_cib::xml::read(xml.as_bytes()).unwrap(), WallTime(0), &Options::default()).graph
}

fn clone_with(option: &str, child: &str) -> String {
    let meta = format!(
        "<meta_attributes id='m'><nvpair id='m1' name='{option}' value='true'/></meta_attributes>"
    );
    format!("<clone id='c'>{meta}{child}</clone>")
}

fn precedes(graph: &Graph, first: &str, then: &str) -> bool {
    let [first, then] = [first, then].map(|key| {
        let has_key = |task: &Task| matches!(task, Task::Resource(op) if op.key.to_string() == key);
        graph.actions.iter().find(|it| has_key(&it.task)).expect(key).id
    });
    let mut open = vec![then];
    while let Some(id) = open.pop_if(|id| *id != first) {
        open.extend(&graph.actions[id.index()].inputs);
    }
    !open.is_empty()
}

#[test]
fn a_promotion_waits_for_the_stop_of_an_anti_colocated_primitive() {
    let clone = clone_with("promotable", &format!("<primitive id='db' {AGENT}/>"));
    let graph = graph(
        &format!("{clone}<primitive id='backup' {AGENT}/>"),
        "<rsc_location id='l' rsc='c' role='Promoted' node='n1' score='100'/>\
         <rsc_colocation id='x' rsc='backup' with-rsc='c' with-rsc-role='Promoted' score='-INFINITY'/>",
        &[("db", "start", 0), ("backup", "start", 0)],
    );
    assert!(precedes(&graph, "backup_stop_0", "db_promote_0"));
}

#[test]
fn notifications_precede_the_stop_in_a_cloned_group_with_a_blocked_member() {
    let group =
        format!("<group id='g'><primitive id='a' {AGENT}/><primitive id='b' {AGENT}/></group>");
    let graph = graph(
        &clone_with("notify", &group),
        "<rsc_location id='l' rsc='c' node='n1' score='-INFINITY'/>",
        &[("a", "stop", 1), ("b", "start", 0)],
    );
    assert!(precedes(&graph, "b_pre_notify_stop_0", "b_stop_0"));
}
