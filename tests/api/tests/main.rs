//! The items of release bbe5289 that 0.2.0 lacked, so that the generated code does not cover them.

// Tells clippy that helper functions are test code too.
#![cfg(test)]

use std::time::Duration;

use rota_cib::{Cib, Text};
use rota_node::Node;
use rota_node::controller::Controller;
use rota_node::state::ClusterState;
use rota_policy::check::{Finding, check};
use rota_sim::bugs::Bug;
use rota_sim::world::Bugs;
use rota_store::{Archive, Store};
use rota_transition::Graph;

const _: fn(&Node<Store>, &Text) -> Option<Text> = Node::why_stuck;
const _: fn(&Controller, &ClusterState) -> Vec<Text> = Controller::pending;
const _: fn(&Cib, &Graph) -> Vec<Finding> = check;
const _: Duration = rota_node::limits::RECHECK;
const _: usize = rota_runner::limits::METADATA_DEPTH;
const _: usize = rota_store::limits::ARCHIVE_EVENTS_MAX;
const _: usize = rota_store::limits::ARCHIVE_EVENT_BYTES_MAX;

#[test]
fn durations_and_patterns_are_parsed() {
    assert_eq!(rota_fencing::duration("2min"), Some(Duration::from_secs(120)));
    assert_eq!(rota_fencing::duration("soon"), None);
    assert!(rota_policy::is_found("^db[0-9]", "db1"));
    assert!(!rota_policy::is_found("(", "("));
}

#[test]
fn the_newest_events_come_first() {
    let dir = tempfile::tempdir().unwrap();
    let mut archive = Archive::open(dir.path()).unwrap();
    for event in [b"a", b"b", b"c"] {
        archive.add(event, event, u64::MAX).unwrap();
    }
    assert_eq!(archive.newest(2).unwrap(), [b"c", b"b"]);
}

#[test]
fn a_selection_of_bugs_converts_to_its_first() {
    let bugs = Bugs { no_proof: false, forgets_vote: true, obeys_old_orders: true };
    assert_eq!(bugs.first(), Some(Bug::ForgetsVote));
    assert_eq!(Bugs::default().first(), None);
}
