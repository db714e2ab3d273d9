//! The feature level across membership changes.

use rota_node::level::{LATEST, SHUTDOWN_LOCKS};

use super::fixture::{TestCluster, new_incarnation};

#[test]
fn the_feature_level_is_kept_while_a_new_incarnation_has_not_announced_its_level() {
    let mut log = TestCluster::new();
    log.announce_level(LATEST);
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 2)), (3, new_incarnation(3, 1))],
        &[],
    );
    assert_eq!(log.state.reached, LATEST);
    assert!(log.state.members_below_level(LATEST).is_empty());
}

#[test]
fn the_feature_level_is_not_recorded_while_a_node_is_offline() {
    let mut log = TestCluster::new();
    log.announce_level(SHUTDOWN_LOCKS);
    log.install_membership(&[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 1))], &[]);
    log.announce_level(LATEST);
    assert_eq!(log.state.reached, 0, "n3 may come back as it was");
}
