//! Which nodes are fenced for a failed stop, and which are spared.

use std::time::Duration;

use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Lifetime, NewValue, OperationFilter, ReplaceConfig,
};
use rota_engine::entry::Entry;

use rota_types::WallTime;

use super::fixture::{TestCluster, new_incarnation};

const HOUR: Duration = Duration::from_secs(3600);

/// The nodes that are spared despite a failed stop.
fn exempt_nodes(log: &TestCluster) -> Vec<String> {
    log.state
        .fencing_exemptions()
        .iter()
        .map(|(resource, node)| format!("{resource} on {node}"))
        .collect()
}

/// The stop fails on this node.
fn fail_stop(log: &mut TestCluster, node: &str) {
    log.run(node, "web", "stop", 1);
}

/// The stop fails, and the node is fenced and returns.
fn fail_stop_and_fence(log: &mut TestCluster, node: &str) {
    fail_stop(log, node);
    fence_and_rejoin(log, node);
}

/// The node is fenced and returns.
fn fence_and_rejoin(log: &mut TestCluster, node: &str) {
    let id = u32::from(node.as_bytes()[1] - b'0');
    let all = log.state.view.members.clone();
    let here = |node: &u32| all[&rota_types::NodeId(*node)];
    let others: Vec<_> =
        (1..=3).filter(|other| *other != id).map(|other| (other, here(&other))).collect();
    log.install_membership(&others, &[]);
    log.confirm_fencing(node, here(&id));
    let next = new_incarnation(here(&id).boot.0 + 10, 1);
    log.install_membership(&[others, vec![(id, next)]].concat(), &[]);
}

fn advance_time(log: &mut TestCluster, time: Duration) {
    log.now = WallTime(log.now.0 + time.as_secs().cast_signed());
}

#[test]
fn nodes_stay_exempt_from_fencing_until_a_manual_cleanup() {
    let mut log = TestCluster::new();
    fail_stop_and_fence(&mut log, "n2");
    fail_stop(&mut log, "n3");
    assert_eq!(exempt_nodes(&log), ["web on n3"]);
    let forget = |filter| {
        Entry::Change(Change::ForgetOperations { resource: "web".into(), node: None, filter })
    };
    // As the scheduler does after `failure-timeout`.
    log.propose(forget(OperationFilter::Failures));
    assert_eq!(exempt_nodes(&log), ["web on n3"], "nobody has looked into it");
    // As 'rota resource cleanup' does.
    log.propose(forget(OperationFilter::Failed));
    fail_stop(&mut log, "n1");
    assert_eq!(exempt_nodes(&log), [""; 0]);
}

#[test]
fn a_cleanup_on_one_node_causes_no_fencing_of_another() {
    let mut log = TestCluster::new();
    fail_stop_and_fence(&mut log, "n2");
    fail_stop(&mut log, "n2");
    fail_stop(&mut log, "n3");
    let (node, filter) = (Some("2".into()), OperationFilter::Failed);
    log.propose(Entry::Change(Change::ForgetOperations { resource: "web".into(), node, filter }));
    assert_eq!(exempt_nodes(&log), ["web on n3"]);
}

#[test]
fn a_successful_stop_ends_the_fencing_exemption() {
    let mut log = TestCluster::new();
    fail_stop_and_fence(&mut log, "n2");
    log.run("n3", "web", "stop", 0);
    fail_stop(&mut log, "n3");
    assert_eq!(exempt_nodes(&log), [""; 0]);
}

#[test]
fn fencing_without_a_failed_stop_creates_no_fencing_exemption() {
    let mut log = TestCluster::new();
    log.record_stopped_probe("n2", "web");
    fence_and_rejoin(&mut log, "n2");
    fail_stop(&mut log, "n3");
    assert_eq!(exempt_nodes(&log), [""; 0]);
}

#[test]
fn a_stop_that_fails_on_several_nodes_fences_only_one() {
    let mut log = TestCluster::new();
    fail_stop(&mut log, "n3");
    fail_stop_and_fence(&mut log, "n2");
    assert_eq!(exempt_nodes(&log), ["web on n3"]);
}

#[test]
fn a_much_later_failed_stop_fences_again_but_not_the_same_node() {
    let mut log = TestCluster::new();
    fail_stop_and_fence(&mut log, "n2");
    advance_time(&mut log, HOUR);
    fail_stop(&mut log, "n2");
    assert_eq!(
        exempt_nodes(&log),
        ["web on n2"],
        "that would have no end where a host boots slowly"
    );
    fail_stop(&mut log, "n3");
    assert_eq!(exempt_nodes(&log), ["web on n2"]);
}

/// Three instances of `web`, of which that on n1 is promoted.
fn promotable_cluster() -> TestCluster {
    let mut log = TestCluster::new();
    let document = "<cib><configuration><crm_config/><nodes/><resources><clone id='web-clone'>\
        <meta_attributes id='m'><nvpair id='p' name='promotable' value='true'/></meta_attributes>\
        <primitive id='web' class='ocf' provider='heartbeat' type='Dummy'/></clone></resources><constraints/>\
        </configuration><status/></cib>";
    let config = Box::new(rota_cib::xml::read(document.as_bytes()).expect("a document").config);
    let change = ReplaceConfig { config, ..ReplaceConfig::default() };
    log.propose(Entry::Change(Change::ReplaceConfig(change)));
    for node in ["n1", "n2", "n3"] {
        start_replica(&mut log, node);
    }
    log.run("n1", "web", "promote", 0);
    log
}

/// A former primary could otherwise return with the best score and outdated data.
#[test]
fn a_promotion_deletes_the_permanent_scores_of_offline_nodes() {
    let mut log = promotable_cluster();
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
    let members = [(2, new_incarnation(2, 1)), (3, new_incarnation(3, 1))];
    log.install_membership(&members, &[(1, new_incarnation(1, 1))]);
    log.run("n2", "web", "promote", 0);
    let nodes = log.state.cib.config.nodes.iter();
    let scored =
        nodes.filter(|node| node.attributes.iter().any(|set| set.get("master-web").is_some()));
    assert_eq!(scored.map(|node| node.uname.as_str()).collect::<Vec<_>>(), ["n2"]);
}

/// Starts a replica with a positive promotion score.
fn start_replica(log: &mut TestCluster, node: &str) {
    log.run(node, "web", "start", 0);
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
    let mut log = promotable_cluster();
    fail_stop_and_fence(&mut log, "n1");
    start_replica(&mut log, "n1");
    log.run("n2", "web", "promote", 0);
    fail_stop(&mut log, "n2");
    assert_eq!(exempt_nodes(&log), [""; 0], "n3 could take over");
    fence_and_rejoin(&mut log, "n2");
    start_replica(&mut log, "n2");
    log.run("n3", "web", "promote", 0);
    fail_stop(&mut log, "n3");
    assert_eq!(exempt_nodes(&log), ["web on n3"], "that has no end");
}

/// The replica is still booting when the primary hangs.
#[test]
fn a_replica_that_becomes_available_later_ends_the_fencing_exemption() {
    let mut log = promotable_cluster();
    fail_stop_and_fence(&mut log, "n1");
    log.run("n2", "web", "promote", 0);
    log.run("n3", "web", "stop", 0);
    fail_stop_and_fence(&mut log, "n3");
    fail_stop(&mut log, "n2");
    assert_eq!(exempt_nodes(&log), ["web on n2"], "nobody else has it");
    start_replica(&mut log, "n1");
    assert_eq!(exempt_nodes(&log), [""; 0]);
}

#[test]
fn a_failed_stop_fences_no_second_node_while_a_primary_is_running() {
    let mut log = promotable_cluster();
    fail_stop_and_fence(&mut log, "n1");
    log.run("n2", "web", "promote", 0);
    fail_stop(&mut log, "n3");
    assert_eq!(exempt_nodes(&log), ["web on n3"]);
}

fn configure_web(log: &mut TestCluster, exists: bool) {
    let web = if exists {
        "<primitive id='web' class='ocf' provider='heartbeat' type='Dummy'/>"
    } else {
        ""
    };
    let document =
        format!("<cib><configuration><resources>{web}</resources></configuration></cib>");
    let config = Box::new(rota_cib::xml::read(document.as_bytes()).unwrap().config);
    log.propose(Entry::Change(Change::ReplaceConfig(ReplaceConfig {
        config,
        ..ReplaceConfig::default()
    })));
}

/// A cluster in which a failed stop of `web` has caused the fencing of n2.
fn with_limit_reached() -> TestCluster {
    let mut log = TestCluster::new();
    configure_web(&mut log, true);
    fail_stop_and_fence(&mut log, "n2");

    log
}

#[test]
fn a_cleanup_resets_the_limit_after_fencing_has_erased_the_failure() {
    let mut log = with_limit_reached();
    let (resource, filter) = ("web".into(), OperationFilter::Failed);
    let cleanup = Entry::Change(Change::ForgetOperations { resource, node: None, filter });
    assert!(!log.state.is_noop(&cleanup));
    log.propose(cleanup.clone());
    assert!(log.state.is_noop(&cleanup));
}

#[test]
fn a_recreated_resource_does_not_inherit_the_limit() {
    let mut log = with_limit_reached();
    configure_web(&mut log, false);
    configure_web(&mut log, true);
    fail_stop(&mut log, "n3");
    assert_eq!(exempt_nodes(&log), [""; 0]);
}

#[test]
fn an_active_orphan_keeps_its_limit() {
    let mut log = with_limit_reached();
    log.run("n3", "web", "start", 0);
    fail_stop(&mut log, "n3");
    configure_web(&mut log, false);
    assert_eq!(exempt_nodes(&log), ["web on n3"]);
}
