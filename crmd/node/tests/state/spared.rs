//! Which nodes are fenced for a failed stop, and which are spared.

use std::time::Duration;

use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Lifetime, NewValue, OperationFilter, ReplaceConfig,
};
use rota_ids::WallTime;
use rota_node::entry::Entry;
use rota_node::state::ClusterState;

use super::cost::stop_ended;
use super::log::{Log, life};

const HOUR: Duration = Duration::from_secs(3600);

/// The nodes that are spared despite a failed stop.
fn spared(log: &Log) -> Vec<String> {
    log.state.spared().iter().map(|(resource, node)| format!("{resource} on {node}")).collect()
}

/// Records a result from the node's current incarnation.
fn ended(log: &mut Log, node: &str, operation: &str, rc: i32, call_id: i64) {
    let Entry::Result(mut result) = stop_ended(node, rc, call_id) else { panic!("a result") };
    let id = log.state.node_named(&node.into()).expect("a node").id;
    result.life = log.state.view.members[&id];
    result.record.operation = operation.into();
    log.propose(Entry::Result(result));
}

/// The stop fails on this node.
fn sticks(log: &mut Log, node: &str) {
    ended(log, node, "stop", 1, 5);
}

/// The stop fails, and the node is fenced and returns.
fn costs(log: &mut Log, node: &str) {
    sticks(log, node);
    ends(log, node);
}

/// The node is fenced and returns.
fn ends(log: &mut Log, node: &str) {
    let id = u32::from(node.as_bytes()[1] - b'0');
    let all = log.state.view.members.clone();
    let here = |node: &u32| all[&rota_ids::NodeId(*node)];
    let others: Vec<_> =
        (1..=3).filter(|other| *other != id).map(|other| (other, here(&other))).collect();
    log.view(&others, &[]);
    log.verdict(node, here(&id));
    let next = life(here(&id).boot.0 + 10, 1);
    log.view(&[others, vec![(id, next)]].concat(), &[]);
}

fn after(log: &mut Log, time: Duration) {
    log.at = WallTime(log.at.0 + time.as_secs().cast_signed());
}

#[test]
fn nodes_are_spared_until_a_manual_cleanup() {
    let mut log = Log::new();
    costs(&mut log, "n2");
    sticks(&mut log, "n3");
    assert_eq!(spared(&log), ["web on n3"]);
    let forget = |filter| {
        Entry::Change(Change::ForgetOperations { resource: "web".into(), node: None, filter })
    };
    // As the scheduler does after `failure-timeout`.
    log.propose(forget(OperationFilter::Failures));
    assert_eq!(spared(&log), ["web on n3"], "nobody has looked into it");
    // As 'rota resource cleanup' does.
    log.propose(forget(OperationFilter::Failed));
    sticks(&mut log, "n1");
    assert_eq!(spared(&log), [""; 0]);
}

#[test]
fn a_cleanup_on_one_node_causes_no_fencing_of_another() {
    let mut log = Log::new();
    costs(&mut log, "n2");
    sticks(&mut log, "n2");
    sticks(&mut log, "n3");
    let (node, filter) = (Some("2".into()), OperationFilter::Failed);
    log.propose(Entry::Change(Change::ForgetOperations { resource: "web".into(), node, filter }));
    assert_eq!(spared(&log), ["web on n3"]);
}

#[test]
fn a_successful_stop_ends_the_sparing() {
    let mut log = Log::new();
    costs(&mut log, "n2");
    ended(&mut log, "n3", "stop", 0, 1);
    sticks(&mut log, "n3");
    assert_eq!(spared(&log), [""; 0]);
}

#[test]
fn fencing_without_a_failed_stop_spares_no_node() {
    let mut log = Log::new();
    log.looked_for("n2", "web");
    ends(&mut log, "n2");
    sticks(&mut log, "n3");
    assert_eq!(spared(&log), [""; 0]);
}

#[test]
fn a_stop_that_fails_on_several_nodes_fences_only_one() {
    let mut log = Log::new();
    sticks(&mut log, "n3");
    costs(&mut log, "n2");
    assert_eq!(spared(&log), ["web on n3"]);
}

#[test]
fn a_much_later_failed_stop_fences_again_but_not_the_same_node() {
    let mut log = Log::new();
    costs(&mut log, "n2");
    after(&mut log, HOUR);
    sticks(&mut log, "n2");
    assert_eq!(spared(&log), ["web on n2"], "that would have no end where a host boots slowly");
    sticks(&mut log, "n3");
    assert_eq!(spared(&log), ["web on n2"]);
}

/// Three instances of `web`, of which that on n1 is promoted.
fn database() -> Log {
    let mut log = Log::new();
    log.all_understand(rota_node::level::LEVEL);
    let document = "<cib><configuration><crm_config/><nodes/><resources><clone id='web-clone'>\
        <meta_attributes id='m'><nvpair id='p' name='promotable' value='true'/></meta_attributes>\
        <primitive id='web' class='ocf' provider='t' type='Web'/></clone></resources><constraints/>\
        </configuration><status/></cib>";
    let config = Box::new(rota_cib::xml::read(document.as_bytes()).expect("a document").config);
    let change = ReplaceConfig { config, ..ReplaceConfig::default() };
    log.propose(Entry::Change(Change::ReplaceConfig(change)));
    for node in ["n1", "n2", "n3"] {
        follows(&mut log, node);
    }
    ended(&mut log, "n1", "promote", 0, 2);
    log
}

/// A former primary could otherwise return with the best score and outdated data.
#[test]
fn a_promotion_deletes_the_permanent_scores_of_offline_nodes() {
    let mut log = database();
    for node in ["1", "2"] {
        let score = AttributeChange {
            node: node.into(),
            name: "master-web".into(),
            value: NewValue::Set("1001".into()),
            lifetime: Lifetime::Forever,
            kind: AttributeKind::Plain,
            set: None,
        };
        log.propose(Entry::Change(Change::SetAttribute(score)));
    }
    let members = [(2, life(2, 1)), (3, life(3, 1))];
    log.view(&members, &[(1, life(1, 1))]);
    ended(&mut log, "n2", "promote", 0, 2);
    let nodes = log.state.cib.config.nodes.iter();
    let scored =
        nodes.filter(|node| node.attributes.iter().any(|set| set.get("master-web").is_some()));
    assert_eq!(scored.map(|node| node.uname.as_str()).collect::<Vec<_>>(), ["n2"]);
}

/// Starts a replica with a positive promotion score.
fn follows(log: &mut Log, node: &str) {
    ended(log, node, "start", 0, 1);
    let id = log.state.node_named(&node.into()).expect("a node").id;
    log.propose(Entry::Change(Change::SetAttribute(AttributeChange {
        node: id.to_string().into(),
        name: "master-web".into(),
        value: NewValue::Set("100".into()),
        lifetime: Lifetime::UntilReboot,
        kind: AttributeKind::Plain,
        set: None,
    })));
}

/// Two primaries hang in quick succession.
#[test]
fn a_second_node_is_fenced_if_a_replica_can_take_over() {
    let mut log = database();
    costs(&mut log, "n1");
    follows(&mut log, "n1");
    ended(&mut log, "n2", "promote", 0, 2);
    sticks(&mut log, "n2");
    assert_eq!(spared(&log), [""; 0], "n3 could take over");
    ends(&mut log, "n2");
    follows(&mut log, "n2");
    ended(&mut log, "n3", "promote", 0, 2);
    sticks(&mut log, "n3");
    assert_eq!(spared(&log), ["web on n3"], "that has no end");
}

/// The replica is still booting when the primary hangs.
#[test]
fn a_replica_that_comes_later_takes_over_as_well() {
    let mut log = database();
    costs(&mut log, "n1");
    ended(&mut log, "n2", "promote", 0, 2);
    ended(&mut log, "n3", "stop", 0, 4);
    costs(&mut log, "n3");
    sticks(&mut log, "n2");
    assert_eq!(spared(&log), ["web on n2"], "nobody else has it");
    follows(&mut log, "n1");
    assert_eq!(spared(&log), [""; 0]);
}

#[test]
fn a_failed_stop_fences_no_second_node_while_a_primary_is_running() {
    let mut log = database();
    costs(&mut log, "n1");
    ended(&mut log, "n2", "promote", 0, 2);
    sticks(&mut log, "n3");
    assert_eq!(spared(&log), ["web on n3"]);
}

#[test]
fn the_spared_resources_of_older_releases_are_converted() {
    #[derive(serde::Serialize)]
    struct Older<'a> {
        #[serde(flatten)]
        state: &'a ClusterState,
        costly: [&'a str; 1],
    }
    let mut log = Log::new();
    sticks(&mut log, "n3");
    let older = Older { state: &log.state, costly: ["web"] };
    let bytes = rmp_serde::to_vec_named(&older).expect("it can be written");
    log.state = ClusterState::decode(&bytes).expect("it can be read");
    assert_eq!(spared(&log), ["web on n3"]);
}
