//! Mistyped, unusable and reassigned parameters.

use std::fs;

use crate::cluster::{Cluster, wait_until};

/// Resource `x` holds address `a` on n1.
fn cluster_with_service() -> Cluster {
    let cluster = Cluster::empty().with_nodes(&["n1", "n2"]);
    cluster.run_and_settle("resource create x ocf:t:strict address=a op stop timeout=5min");
    cluster.run_and_settle("constraint location x prefers n1");
    cluster
}

fn holders(cluster: &Cluster, address: &str) -> Vec<&'static str> {
    let holds = |node: &&str| cluster.path(&format!("services/{node}.{address}")).exists();
    ["n1", "n2"].into_iter().filter(holds).collect()
}

/// With fencing enabled, the node would be fenced.
fn has_failed_stop(cluster: &Cluster) -> bool {
    cluster.status("n1")["failures"].as_array().unwrap().iter().any(|it| it["key"] == "x_stop_0")
}

#[test]
fn a_rejected_value_fails_no_stop_and_its_correction_restores_the_service() {
    let cluster = cluster_with_service();
    for exit_code in [6, 2, 5] {
        cluster.run_and_settle(&format!("resource update x reject={exit_code}"));
        assert!(holders(&cluster, "a").is_empty());
        assert!(!has_failed_stop(&cluster), "exit code {exit_code}");
        cluster.run_and_settle("resource update x reject=");
        assert_eq!(holders(&cluster, "a"), ["n1"], "exit code {exit_code}");
    }
}

#[test]
fn a_rejected_stop_fails_if_the_start_may_have_had_an_effect() {
    let cluster = cluster_with_service();
    cluster.run_and_settle("resource update x reject=6");
    cluster.sh("touch services/n1.a.start-fails");
    cluster.run_and_settle("resource update x reject=5");
    assert!(has_failed_stop(&cluster));
    assert_eq!(holders(&cluster, "a"), ["n1"]);
}

#[test]
fn a_refresh_discards_old_parameters_that_no_longer_work() {
    let cluster = cluster_with_service();
    cluster.run_and_settle("property set maintenance-mode=true");
    cluster.sh("mv services/n1.a services/n1.a.uninstalled");
    cluster.run_and_settle("resource update x address=b");
    cluster.run_and_settle("resource refresh x");
    cluster.run_and_settle("property set maintenance-mode=false");
    assert!(!has_failed_stop(&cluster));
    assert_eq!(holders(&cluster, "b"), ["n1"]);
}

#[test]
fn a_reassigned_address_starts_only_after_its_stop_under_the_old_resource() {
    for release in ["resource update x address=c", "resource disable x"] {
        let cluster = cluster_with_service();
        cluster.run_and_settle("resource create y ocf:t:strict address=b");
        cluster.run_and_settle("constraint location y prefers n2");
        cluster.sh("touch services/n1.a.slow");
        cluster.run_rota("n1", release);
        wait_until("x is stopping", || cluster.path("services/n1.a.stopping").exists());
        cluster.run_rota("n1", "resource update y address=a");
        wait_until("y has stopped", || holders(&cluster, "b").is_empty());
        // A resource of another agent does not wait. By the time it runs, y could have started too.
        cluster.run_rota("n1", "resource create z ocf:t:service");
        wait_until("z runs", || !holders(&cluster, "z").is_empty());
        cluster.sh("rm services/n1.a.slow");
        cluster.run_rota("n1", "wait");
        assert_eq!(
            fs::read_to_string(cluster.path("services/started-twice")).unwrap(),
            "",
            "{release}"
        );
        assert_eq!(holders(&cluster, "a"), ["n2"]);
    }
}

fn warns_of_rejection(cluster: &Cluster) -> bool {
    cluster.status("n1")["warnings"].to_string().contains("x keeps running with its old parameters")
}

/// Whether the instance that wrote "first" into its file still runs.
fn is_first_instance(cluster: &Cluster, address: &str) -> bool {
    fs::read(cluster.path(&format!("services/n1.{address}"))).is_ok_and(|it| it == b"first\n")
}

#[test]
fn a_value_that_fails_validation_leaves_the_instance_and_its_dependents_running() {
    let cluster = cluster_with_service();
    cluster.run_and_settle("resource create y ocf:t:strict address=b");
    cluster.run_and_settle("resource group add g x y");
    cluster.sh("echo first | tee services/n1.a services/n1.b");
    for (actions, exit_code) in [("validate-all", 2), ("validate-all monitor", 6)] {
        cluster.sh(&format!("echo {actions} >services/checked-actions"));
        cluster.run_and_settle(&format!("resource update x reject={exit_code}"));
        assert!(warns_of_rejection(&cluster));
        cluster.run_and_settle("resource refresh x");
        assert!(warns_of_rejection(&cluster), "{actions}");
        cluster.run_and_settle("resource update x reject=");
        assert!(!warns_of_rejection(&cluster));
        assert!(is_first_instance(&cluster, "a") && is_first_instance(&cluster, "b"), "{actions}");
    }
    cluster.run_and_settle("resource update x address=c");
    assert_eq!((holders(&cluster, "a"), holders(&cluster, "c")), (vec![], vec!["n1"]));
}

#[test]
fn a_change_is_applied_if_the_agent_cannot_validate_or_once_it_accepts() {
    let cluster = cluster_with_service();
    cluster.sh("touch services/n1.a.validate-all-fails services/n1.b.validate-all-fails");
    cluster.run_and_settle("resource update x address=b");
    assert_eq!(holders(&cluster, "b"), ["n1"]);

    cluster.sh("rm services/n1.b.validate-all-fails");
    cluster.run_and_settle("resource update x address=a");
    assert_eq!(holders(&cluster, "b"), ["n1"]);
    cluster.sh("rm services/n1.a.validate-all-fails");
    cluster.run_and_settle("resource create dependency ocf:t:service clone");
    assert_eq!(holders(&cluster, "a"), ["n1"]);
}

#[test]
fn a_rejected_probe_fails_no_stop_and_is_repeated_after_the_correction() {
    let cluster = cluster_with_service();
    cluster.run_and_settle("resource delete x");
    cluster.sh("echo monitor >services/checked-actions; touch services/n2.a");
    cluster.run_and_settle("resource create x ocf:t:strict address=a reject=6");
    assert!(!has_failed_stop(&cluster));
    cluster.run_and_settle("constraint location x prefers n1");
    cluster.run_and_settle("resource update x reject=");
    assert_eq!(holders(&cluster, "a"), ["n1"]);
}

#[test]
fn a_service_whose_stop_failed_is_handed_over_after_the_administrator_confirms_it_stopped() {
    let cluster = cluster_with_service();
    cluster.run_and_settle("resource create y ocf:t:strict address=b");
    cluster.run_and_settle("constraint location y prefers n2");
    cluster.sh("touch services/n1.a.stop-fails");
    cluster.run_and_settle("resource update x address=c");
    cluster.run_and_settle("resource update y address=a");
    assert_eq!(holders(&cluster, "a"), ["n1"]);

    cluster.sh("rm services/n1.a");
    cluster.run_and_settle("resource confirm-stopped x n1 --force");
    assert_eq!(holders(&cluster, "a"), ["n2"]);
    cluster.run_and_settle("resource cleanup x");
    assert_eq!(holders(&cluster, "c"), ["n1"]);
}

#[test]
fn a_refresh_that_precedes_the_validation_stops_nothing() {
    let cluster = cluster_with_service();
    cluster.sh("echo first >services/n1.a; echo validate-all monitor >services/checked-actions");
    for command in [
        "resource unmanage x",
        "resource update x reject=6",
        "resource refresh x",
        "resource manage x",
        "resource update x reject=",
    ] {
        cluster.run_and_settle(command);
        assert!(is_first_instance(&cluster, "a"), "{command}");
    }
    cluster.run_and_settle("resource ban x n1");
    assert_eq!(holders(&cluster, "a"), ["n2"]);
}

#[test]
fn a_rejected_change_does_not_keep_an_address_that_is_reassigned() {
    let cluster = cluster_with_service();
    cluster.sh("echo validate-all >services/checked-actions");
    cluster.run_and_settle("resource create y ocf:t:strict address=b label=y --force");
    cluster.run_and_settle("constraint location y prefers n2");
    cluster.run_and_settle("resource update x address=c reject=6");
    cluster.run_and_settle("resource update y address=a --force");
    assert_eq!(holders(&cluster, "a"), ["n2"]);
    assert_eq!(fs::read_to_string(cluster.path("services/started-twice")).unwrap(), "");
}

#[test]
fn a_rejected_start_and_its_correction_restart_no_other_clone_instance() {
    let cluster = cluster_with_service();
    cluster.run_and_settle("resource clone x");
    cluster.sh("echo first >services/n1.a; echo validate-all >services/checked-actions");
    for command in [
        "resource update x reject=6",
        "node standby n2",
        "node unstandby n2",
        "resource update x reject=",
    ] {
        cluster.run_and_settle(command);
        assert!(is_first_instance(&cluster, "a"), "{command}");
    }
    assert_eq!(holders(&cluster, "a"), ["n1", "n2"]);
}

#[test]
fn stop_only_keeps_a_multiply_active_resource_stopped_until_a_cleanup() {
    let cluster = cluster_with_service();
    cluster.run_and_settle("resource meta x multiple-active=stop_only");
    cluster.sh("touch services/n2.a");
    cluster.run_and_settle("resource refresh x");
    assert!(holders(&cluster, "a").is_empty());
    cluster.run_and_settle("resource cleanup x");
    assert_eq!(holders(&cluster, "a"), ["n1"]);
}

#[test]
fn a_reassigned_address_starts_once_a_probe_finds_its_blocked_holder_stopped() {
    for command in ["resource cleanup x", "resource refresh x"] {
        let cluster = cluster_with_service();
        cluster.run_and_settle("resource create y ocf:t:strict address=b");
        cluster.run_and_settle("constraint location y prefers n2");
        cluster.sh("touch services/n1.a.stop-fails");
        cluster.run_and_settle("resource update x address=c");
        cluster.run_and_settle("resource update y address=a");
        assert_eq!(holders(&cluster, "a"), ["n1"]);
        cluster.sh("rm services/n1.a services/n1.a.stop-fails");
        cluster.run_and_settle(command);
        assert_eq!(holders(&cluster, "a"), ["n2"], "{command}");
    }
}
