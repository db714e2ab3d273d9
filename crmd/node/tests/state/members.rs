//! Who is a node: joining, removing, strangers.

use std::collections::BTreeMap;

use rota_cib::change::{Change, NodeUpdate, ReplaceConfig};
use rota_cib::node::{Node, NodeKind};
use rota_ids::{NodeId, WallTime};
use rota_node::entry::Entry;
use rota_node::state::{Answer, News};

use super::log::{Log, NOW, life};

#[test]
fn a_secret_opens_the_door_once_and_not_for_ever() {
    let mut log = Log::new();
    let digest = [7; 32];
    let links = || vec![([10, 0, 0, 7], 7610).into()];
    let knock =
        |name: &str| Entry::Admitted { digest, name: name.into(), links: links(), witness: false };
    assert!(matches!(log.propose(knock("n7")).0, Answer::Refused(_)), "no such secret");

    log.propose(Entry::TokenMade { digest, expires: WallTime(NOW.0 - 1) });
    assert!(matches!(log.propose(knock("n7")).0, Answer::Refused(_)), "has expired");

    log.propose(Entry::TokenMade { digest, expires: WallTime(NOW.0 + 60) });
    assert!(matches!(log.propose(knock("n7")).0, Answer::Admitted(_)));
    assert!(matches!(log.propose(knock("n8")).0, Answer::Refused(_)), "used");
}

#[test]
fn a_name_or_number_is_never_given_twice() {
    let mut log = Log::new();
    assert!(matches!(log.admit("n2", 5), Answer::Refused(_)));
    let Answer::Admitted(n4) = log.admit("n4", 4) else { panic!("n4 is welcome") };
    log.propose(Entry::Removed { node: n4.id, keys: None });
    let Answer::Admitted(n5) = log.admit("n5", 5) else { panic!("n5 is welcome") };
    assert!(n5.id > n4.id);
}

#[test]
fn a_node_that_is_up_or_unclean_cannot_be_removed() {
    let mut log = Log::new();
    assert!(matches!(
        log.propose(Entry::Removed { node: NodeId(2), keys: None }).0,
        Answer::Refused(_)
    ));
    log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[]);
    assert!(matches!(
        log.propose(Entry::Removed { node: NodeId(2), keys: None }).0,
        Answer::Refused(_)
    ));
    log.verdict("n2", life(2, 1));
    assert!(matches!(
        log.propose(Entry::Removed { node: NodeId(2), keys: None }).0,
        Answer::Done(_)
    ));
}

/// The next host of that name is another one.
#[test]
fn what_was_asked_of_a_node_goes_with_it() {
    let mut log = Log::new();
    log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[(2, life(2, 1))]);
    let wish = rota_fencing::Wish::Off;
    log.propose(Entry::FenceAsked { target: "n2".into(), wish, by: "test".into(), life: None });
    log.propose(Entry::Removed { node: NodeId(2), keys: None });
    log.admit("n2", 9);
    assert!(log.state.fence_asked.is_empty(), "the newcomer would be switched off");
}

/// As other clusters number and name them, the second of ours not among them.
fn imported(log: &Log) -> Change {
    let entry =
        |id: &str, name: &str| Node { id: id.into(), uname: name.into(), ..Node::default() };
    let mut config = log.state.cib.config.clone();
    let remote = Node { kind: Some(NodeKind::Remote), ..entry("far", "far") };
    config.nodes = vec![entry("7", "n1"), entry("2", "stranger"), entry("1", "n3"), remote];
    let config = Box::new(config);
    Change::ReplaceConfig(ReplaceConfig { config, ..ReplaceConfig::default() })
}

#[test]
fn a_configuration_from_elsewhere_makes_no_stranger_a_node() {
    let mut log = Log::new();
    let change = imported(&log);
    let (answer, news) = log.propose(Entry::Change(change));
    assert!(matches!(answer, Answer::Done(_)), "{answer:?}");
    assert!(news.contains(&News::LeftOut(vec!["stranger".into()])), "{news:?}");
    let nodes = &log.state.cib.config.nodes;
    let named: Vec<(&str, &str)> =
        nodes.iter().map(|node| (node.id.as_str(), node.uname.as_str())).collect();
    assert_eq!(named, [("1", "n1"), ("3", "n3"), ("far", "far"), ("2", "n2")]);
}

#[test]
fn the_state_of_a_stranger_goes_with_its_entry() {
    let mut log = Log::new();
    let update = NodeUpdate { id: "9".into(), uname: Some("old".into()), ..NodeUpdate::default() };
    log.propose(Entry::Change(Change::NodeState(update)));
    let change = imported(&log);
    log.propose(Entry::Change(change));
    let states: Vec<&str> =
        log.state.cib.status.nodes.iter().map(|state| state.uname.as_str()).collect();
    assert_eq!(states, ["n1", "n2", "n3"]);
}

#[test]
fn a_newcomer_with_an_odd_name_is_refused() {
    for name in ["", "../../etc/x", "a\nb", "<x>&", "\u{1b}[31mred", "..", "-x", &"x".repeat(65)] {
        let mut log = Log::new();
        let answer = log.admit(name, 9);
        assert!(
            matches!(&answer, Answer::Refused(why) if why.contains("at most 64")),
            "{name:?}: {answer:?}"
        );
    }
    for name in ["a", "Node-1.example_x", &"x".repeat(64)] {
        assert!(matches!(Log::new().admit(name, 9), Answer::Admitted(_)), "{name}");
    }
}

#[test]
fn a_survivor_goes_on_with_what_its_log_holds_and_without_the_others() {
    let mut log = Log::new();
    log.admit("n4", 4);
    let snapshot = log.state.encode().expect("a state");
    let (alone, gone) = rota_node::state::ClusterState::survivor(&snapshot, &[], NodeId(3), NOW)
        .expect("a good copy");
    let names: Vec<&str> = gone.iter().map(|gone| gone.member.name.as_str()).collect();
    assert_eq!(names, ["n1", "n2", "n4"]);
    assert!(
        gone.iter().all(|gone| gone.entry.is_some()),
        "what was said of them goes, and is told"
    );
    assert_eq!(alone.roster.keys().copied().collect::<Vec<_>>(), [NodeId(3)]);
    assert_eq!(alone.view.members, BTreeMap::from([(NodeId(3), life(3, 1))]));
    assert!(alone.unclean.is_empty());
    assert_eq!(alone.cib.config.nodes.len(), 1);
    // Numbers are never given again, or a host that comes back would be taken for another.
    assert_eq!(alone.highest_id, 4);
}

/// The leader had proposed a view with a node that was removed before the view came into the log: a later
/// leader waited for that node for ever, and there was no quorum.
#[test]
fn a_view_names_nodes_only() {
    let mut log = Log::new();
    log.view(&[(1, life(1, 1)), (2, life(2, 1))], &[(3, life(3, 1))]);
    let (answer, _) = log.propose(Entry::Removed { node: NodeId(3), keys: None });
    assert!(!matches!(answer, Answer::Refused(_)), "{answer:?}");
    log.view(&[(1, life(1, 1)), (2, life(2, 1)), (3, life(4, 1))], &[]);
    let members: Vec<u32> = log.state.view.members.keys().map(|node| node.0).collect();
    assert_eq!(members, [1, 2]);
}
