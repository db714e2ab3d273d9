//! The feature level across membership changes.

use rota_node::level::{LEVEL, LOCKS};

use super::log::{Log, life};

#[test]
fn the_level_is_kept_while_a_new_incarnation_has_not_announced_its_own() {
    let mut log = Log::new();
    log.all_understand(LEVEL);
    log.view(&[(1, life(1, 1)), (2, life(2, 2)), (3, life(3, 1))], &[]);
    assert_eq!(log.state.level(), LEVEL);
    assert!(log.state.older_than(LEVEL).is_empty());
}

#[test]
fn the_level_is_not_recorded_while_a_node_is_offline() {
    let mut log = Log::new();
    log.all_understand(LOCKS);
    log.view(&[(1, life(1, 1)), (2, life(2, 1))], &[]);
    log.all_understand(LEVEL);
    assert_eq!(log.state.reached, 0, "n3 may come back as it was");
}
