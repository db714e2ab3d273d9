//! The safety checks of `rota stonith watchdog test`. A plain file stands for the device; `tests/vm` has real ones.

use super::{Cluster, sample_cluster};

const TEST_COMMAND: &str = "--config-dir etc stonith watchdog test";

#[test]
fn the_watchdog_test_needs_a_device_and_a_confirmation() {
    let Some(cluster) = Cluster::start() else { return };
    std::fs::write(cluster.path("file"), "content").unwrap();
    cluster.assert_fails(&format!("{TEST_COMMAND} --force"), "name the watchdog device");
    cluster.assert_fails(&format!("{TEST_COMMAND} file"), "with --force");
    cluster.assert_fails(
        "--config-dir etc stonith sbd watchdog test file --force",
        "not a watchdog device",
    );
    assert_eq!(std::fs::read_to_string(cluster.path("file")).unwrap(), "content");
    assert_eq!(
        cluster.run_ok("stonith sbd watchdog list"),
        cluster.run_ok("stonith watchdog list")
    );
}

#[test]
fn the_watchdog_test_is_refused_while_resources_may_run() {
    let Some(mut cluster) = sample_cluster() else { return };
    cluster.assert_fails(&format!("{TEST_COMMAND} file --force"), "n1 runs a, b");
    cluster.kill_daemon();
    cluster.assert_fails(
        &format!("{TEST_COMMAND} file --force"),
        "could not verify that no resources run",
    );
}
