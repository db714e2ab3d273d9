//! What the cluster does while hosts with other programs come and go.

use rota_node::level::{LEVEL, LOCKS};

use super::log::{Log, life};

#[test]
fn what_all_have_understood_holds_while_somebody_comes_and_has_not_said_it_yet() {
    let mut log = Log::new();
    log.all_understand(LEVEL);
    log.view(&[(1, life(1, 1)), (2, life(2, 2)), (3, life(3, 1))], &[]);
    assert_eq!(log.state.level(), LEVEL);
    assert!(log.state.older_than(LEVEL).is_empty());
}

#[test]
fn who_is_away_is_waited_for() {
    let mut log = Log::new();
    log.all_understand(LOCKS);
    log.view(&[(1, life(1, 1)), (2, life(2, 1))], &[]);
    log.all_understand(LEVEL);
    assert_eq!(log.state.reached, 0, "n3 may come back as it was");
}
