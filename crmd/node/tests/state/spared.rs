//! Who is fenced for a service that does not stop, and who is not.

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

/// Nodes that are not fenced though it did not stop there.
fn spared(log: &Log) -> Vec<String> {
    log.state.spared().iter().map(|(resource, node)| format!("{resource} on {node}")).collect()
}

/// An operation ended in the present life of a node.
fn ended(log: &mut Log, node: &str, operation: &str, rc: i32, call_id: i64) {
    let Entry::Result(mut result) = stop_ended(node, rc, call_id) else { panic!("a result") };
    let id = log.state.node_named(&node.into()).expect("a node").id;
    result.life = log.state.view.members[&id];
    result.record.operation = operation.into();
    log.propose(Entry::Result(result));
}

/// It does not stop there.
fn sticks(log: &mut Log, node: &str) {
    ended(log, node, "stop", 1, 5);
}

/// It does not stop there, and the node is fenced for it and comes back.
fn costs(log: &mut Log, node: &str) {
    sticks(log, node);
    ends(log, node);
}

/// The node is proven off and comes back.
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
fn what_cost_a_node_its_life_is_remembered_until_somebody_looks_into_it() {
    let mut log = Log::new();
    costs(&mut log, "n2");
    sticks(&mut log, "n3");
    assert_eq!(spared(&log), ["web on n3"]);
    let forget = |filter| {
        Entry::Change(Change::ForgetOperations { resource: "web".into(), node: None, filter })
    };
    // As plans do when `failure-timeout` is over.
    log.propose(forget(OperationFilter::Failures));
    assert_eq!(spared(&log), ["web on n3"], "nobody has looked into it");
    // As 'rota resource cleanup' does.
    log.propose(forget(OperationFilter::Failed));
    sticks(&mut log, "n1");
    assert_eq!(spared(&log), [""; 0]);
}

/// One of two wrecks was rebuilt and cleaned up after, and the other one's host was fenced in the middle of its copy.
#[test]
fn to_look_into_it_on_one_node_costs_no_other_one() {
    let mut log = Log::new();
    costs(&mut log, "n2");
    sticks(&mut log, "n2");
    sticks(&mut log, "n3");
    let (node, filter) = (Some("2".into()), OperationFilter::Failed);
    log.propose(Entry::Change(Change::ForgetOperations { resource: "web".into(), node, filter }));
    assert_eq!(spared(&log), ["web on n3"]);
}

#[test]
fn what_stops_again_has_got_over_it() {
    let mut log = Log::new();
    costs(&mut log, "n2");
    ended(&mut log, "n3", "stop", 0, 1);
    sticks(&mut log, "n3");
    assert_eq!(spared(&log), [""; 0]);
}

#[test]
fn a_node_that_lost_its_power_was_not_cost_by_what_ran_there() {
    let mut log = Log::new();
    log.looked_for("n2", "web");
    ends(&mut log, "n2");
    sticks(&mut log, "n3");
    assert_eq!(spared(&log), [""; 0]);
}

#[test]
fn what_sticks_everywhere_at_once_costs_one() {
    let mut log = Log::new();
    sticks(&mut log, "n3");
    costs(&mut log, "n2");
    assert_eq!(spared(&log), ["web on n3"]);
}

/// A database hung twice in a year, and stayed down the second time.
#[test]
fn another_misfortune_long_after_costs_again_but_not_the_same_node() {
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

/// The first primary died, then the second, and the first one came back alone with the best score of all: what had
/// been written since was lost.
#[test]
fn who_is_away_has_no_lasting_score_after_a_promotion() {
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

/// An instance runs as a replica, and its agent would have it promoted.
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

/// The primary hung, and the next one a minute later: nobody took over, though a replica waited.
#[test]
fn a_service_is_not_down_for_want_of_a_proof_while_a_replica_waits() {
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

/// Of the two that hold data one was still booting when the other one hung: its return changed nothing.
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
fn a_wreck_costs_no_second_node_while_its_successor_serves() {
    let mut log = database();
    costs(&mut log, "n1");
    ended(&mut log, "n2", "promote", 0, 2);
    sticks(&mut log, "n3");
    assert_eq!(spared(&log), ["web on n3"]);
}

#[test]
fn what_older_versions_remember_counts() {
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
