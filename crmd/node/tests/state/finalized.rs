//! Memberships and fencing verdicts once the instance table is active.

use rota_ids::NodeId;
use rota_node::entry::Entry;
use rota_node::level::LEVEL;
use rota_node::state::{Answer, News};

use super::log::{Log, life};

fn with_n3_lost() -> Log {
    let mut log = Log::new();
    log.propose(Entry::Finalize { level: LEVEL });
    log.view(&[(1, life(1, 1)), (2, life(2, 1))], &[]);
    assert!(log.state.table().is_some() && log.state.is_lost(NodeId(3)));
    log
}

#[test]
fn a_lost_node_can_be_removed_only_after_fencing() {
    let mut log = with_n3_lost();
    let removal = Entry::Removed { node: NodeId(3), keys: None };
    assert!(matches!(log.propose(removal.clone()).0, Answer::Refused(_)));
    assert!(matches!(log.verdict("n3", life(3, 1)), Answer::Done(_)));
    assert_eq!(log.propose(removal).1, [News::Roster]);
}

#[test]
fn a_manual_confirmation_is_refused_once_the_node_has_returned() {
    let mut log = with_n3_lost();
    log.view(&[(1, life(1, 1)), (2, life(2, 1)), (3, life(3, 1))], &[]);
    assert!(matches!(log.verdict("n3", life(3, 1)), Answer::Refused(_)));
    assert!(log.state.is_online(NodeId(3)));
}

#[test]
fn a_fenced_incarnation_cannot_rejoin() {
    let mut log = with_n3_lost();
    log.verdict("n3", life(3, 1));
    log.view(&[(1, life(1, 1)), (2, life(2, 1)), (3, life(3, 1))], &[]);
    assert!(!log.state.is_online(NodeId(3)));
}

#[test]
fn a_new_boot_ends_the_lost_incarnation_before_the_membership_is_announced() {
    let news = with_n3_lost().view(&[(1, life(1, 1)), (2, life(2, 1)), (3, life(4, 1))], &[]);
    assert!(matches!(news[..], [News::Ended { .. }, News::View(_)]), "{news:?}");
}
