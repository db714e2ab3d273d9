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
        cluster.run_rota("n1", "resource update y address=a --force");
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

/// Whether the instance that wrote "first" into its file still runs.
fn is_first_instance(cluster: &Cluster, address: &str) -> bool {
    fs::read(cluster.path(&format!("services/n1.{address}"))).is_ok_and(|it| it == b"first\n")
}

#[track_caller]
fn assert_rejected(cluster: &Cluster, node: &str, command: &str) {
    let before = cluster.cib("n1").config;
    let error = cluster.try_rota(node, command).unwrap_err();
    assert!(error.contains("rejects the new parameters") && error.contains("--force"), "{error}");
    cluster.run_rota("n1", "wait");
    assert!(cluster.cib("n1").config == before, "{command} has changed the configuration");
}

#[test]
fn a_value_that_fails_validation_refuses_the_whole_change() {
    let cluster = cluster_with_service();
    cluster.run_and_settle("resource create y ocf:t:strict address=b");
    cluster.run_and_settle("resource group add g y x");
    cluster.sh(
        "echo first | tee services/n1.a services/n1.b; echo validate-all >services/checked-actions",
    );
    for (node, exit_code) in [("n1", 2), ("n2", 6)] {
        assert_rejected(&cluster, node, &format!("resource update x reject={exit_code}"));
    }
    let file = cluster.path("edited.xml").display().to_string();
    cluster.run_rota("n1", &format!("cluster cib {file}"));
    cluster.run_rota("n1", &format!("-f {file} resource update y address=c"));
    cluster.run_rota("n1", &format!("-f {file} resource update x reject=6"));
    assert_rejected(&cluster, "n2", &format!("cluster cib-push {file} --config"));
    cluster.run_and_settle("resource unmanage x");
    assert_rejected(&cluster, "n1", "resource update x reject=6");
    cluster.run_and_settle("resource manage x");
    assert!(is_first_instance(&cluster, "a") && is_first_instance(&cluster, "b"));
    assert_eq!(cluster.status("n1")["failures"], serde_json::json!([]));

    cluster.run_and_settle("resource update x address=c");
    assert_eq!((holders(&cluster, "a"), holders(&cluster, "c")), (vec![], vec!["n1"]));
}

#[test]
fn a_remote_node_validates_the_parameters_of_its_instances() {
    let mut cluster = Cluster::empty();
    cluster.address_prefix = Some(format!("127.77.{}", std::process::id() % 250));
    let mut cluster = cluster.with_nodes(&["n1", "n2"]);
    cluster.add_remote();
    cluster.run_and_settle("resource create x ocf:t:strict address=a");
    cluster.run_and_settle("resource move-with-constraint x r1");
    wait_until("x runs on r1", || cluster.path("services/r1.a").exists());
    cluster.sh("echo validate-all >services/checked-actions");
    assert_rejected(&cluster, "n2", "resource update x reject=6");
    assert!(cluster.path("services/r1.a").exists());
}

#[test]
fn a_change_is_applied_if_the_agent_cannot_validate() {
    let cluster = cluster_with_service();
    cluster.sh("touch services/n1.a.validate-all-fails services/n1.b.validate-all-fails");
    cluster.run_and_settle("resource update x address=b");
    assert_eq!(holders(&cluster, "b"), ["n1"]);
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
fn a_forced_value_is_acted_on_and_releases_its_address() {
    let cluster = cluster_with_service();
    cluster.sh("echo validate-all >services/checked-actions");
    let error =
        cluster.try_rota("n1", "resource update x address=c reject=6 --force --wait").unwrap_err();
    assert!(error.contains("start of x failed"), "{error}");
    assert!(holders(&cluster, "a").is_empty() && !has_failed_stop(&cluster));
    cluster.run_and_settle("resource create y ocf:t:strict address=a label=y --force");
    assert_eq!(holders(&cluster, "a").len(), 1);
    assert_eq!(fs::read_to_string(cluster.path("services/started-twice")).unwrap(), "");
}

#[test]
fn an_instance_that_was_started_by_hand_is_never_joined_by_a_second() {
    let cluster = cluster_with_service();
    cluster.run_and_settle("resource disable x");
    cluster.run_rota("n2", "resource debug-start x");
    cluster.run_rota("n1", "wait");
    assert_eq!(holders(&cluster, "a"), ["n2"]);
    assert!(
        cluster.try_rota("n1", "resource debug-start x").unwrap_err().contains("is active on n2")
    );
    cluster.run_rota("n2", "resource debug-stop x");
    cluster.run_rota("n2", "resource debug-start x");
    cluster.run_and_settle("resource enable x");
    assert_eq!(holders(&cluster, "a"), ["n1"]);
    assert_eq!(fs::read_to_string(cluster.path("services/started-twice")).unwrap(), "");
}

#[test]
fn a_failed_start_by_hand_is_followed_by_a_probe() {
    let cluster = cluster_with_service();
    cluster.run_and_settle("resource disable x");
    cluster.sh("touch services/n2.a.start-fails");
    cluster.try_rota("n2", "resource debug-start x").unwrap_err();
    cluster.run_rota("n1", "wait");
    assert!(holders(&cluster, "a").is_empty());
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
