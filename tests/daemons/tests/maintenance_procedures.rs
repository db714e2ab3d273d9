//! Maintenance procedures that administrators know from Pacemaker.

use std::fs;

use crate::cluster::{Cluster, RELEASES_DIR, edit_from_xml, wait_until};

fn start_cluster(nodes: &[&str]) -> Cluster {
    let cluster = Cluster::empty().with_nodes(nodes);
    cluster.sh(&format!("cp '{RELEASES_DIR}/parameter-agent' ocf/resource.d/t/parameters"));
    cluster
}

/// One node that runs `db`.
fn cluster_running_db() -> Cluster {
    let cluster = start_cluster(&["n1"]);
    cluster.run_and_settle(
        "resource create db ocf:t:parameters name=a password=old op monitor interval=1s",
    );
    assert_eq!(take_actions(&cluster), "start n1 a\n");
    cluster
}

fn take_actions(cluster: &Cluster) -> String {
    let actions = fs::read_to_string(cluster.path("services/actions")).unwrap();
    cluster.sh(": >services/actions");
    actions
}

fn failures(cluster: &Cluster) -> String {
    cluster.status("n1")["failures"].to_string()
}

fn run_in_maintenance(cluster: &Cluster, manual_step: &str, command: &str) {
    cluster.run_and_settle("property set maintenance-mode=true");
    cluster.sh(manual_step);
    // A deletion reports with its exit code that the service still runs.
    if let Err(error) = cluster.try_rota("n1", command) {
        assert!(error.contains("db still runs on n1"), "{error}");
    }
    cluster.run_rota("n1", "wait");
    cluster.run_and_settle("resource refresh db");
    cluster.run_and_settle("property set maintenance-mode=false");
}

#[test]
fn a_password_that_is_rotated_in_maintenance_mode_is_adopted() {
    let cluster = cluster_running_db();
    run_in_maintenance(&cluster, "echo new >services/n1.a", "resource update db password=new");
    assert_eq!((take_actions(&cluster), failures(&cluster)), ("".into(), "[]".into()));
    cluster.run_and_settle("resource disable db");
    assert!(!cluster.path("services/n1.a").exists());
}

#[test]
fn an_edit_and_a_refresh_in_maintenance_mode_cause_no_action() {
    let cluster = cluster_running_db();
    run_in_maintenance(&cluster, "", "resource update db level=2");
    assert_eq!(take_actions(&cluster), "");
}

#[test]
fn a_refresh_leaves_no_copy_under_the_old_definition() {
    let cluster = cluster_running_db();
    run_in_maintenance(&cluster, "", "resource update db name=b");
    assert_eq!(take_actions(&cluster), "stop n1 a\nstart n1 b\n");
}

#[test]
fn a_resource_that_is_deleted_and_refreshed_in_maintenance_mode_is_released() {
    let mut cluster = cluster_running_db();
    run_in_maintenance(&cluster, "", "resource delete db --force");
    cluster.kill(&["n1"]);
    cluster.start(&["n1"]);
    cluster.run_rota("n1", "wait");
    assert_eq!(take_actions(&cluster), "");
    assert_eq!(cluster.status("n1")["resources"].to_string(), "[]");
}

#[test]
fn one_cleanup_recovers_from_a_corrected_typo() {
    let cluster = cluster_running_db();
    cluster.run_and_settle("resource update db password=typo");
    assert_eq!(take_actions(&cluster), "stop n1 a\nstart n1 a\nstop n1 a\n");
    cluster.run_and_settle("resource update db password=right");
    cluster.run_and_settle("resource cleanup db");
    assert_eq!((take_actions(&cluster), failures(&cluster)), ("start n1 a\n".into(), "[]".into()));
}

#[test]
fn a_failed_reload_is_shown_after_its_recovery() {
    let cluster = cluster_running_db();
    cluster.run_and_settle("resource update db level=unreloadable");
    assert_eq!(take_actions(&cluster), "reload-agent n1 a\nstop n1 a\nstart n1 a\n");
    assert!(failures(&cluster).contains("db_reload-agent_0"), "{}", failures(&cluster));
}

#[test]
fn a_resource_that_is_renamed_during_its_start_is_not_active_twice() {
    let cluster = start_cluster(&["n1", "n2"]);
    cluster.run_and_settle("node standby n1");
    cluster.sh("touch services/slow");
    cluster.run_rota("n1", "resource create before ocf:t:parameters name=a");
    wait_until("the start has begun", || cluster.path("services/actions").exists());
    cluster.run_rota("n1", "node unstandby n1");
    let renamed = cluster.run_rota("n1", "cluster cib").replace("before", "after");
    fs::write(cluster.path("renamed.xml"), renamed).unwrap();
    cluster.run_rota("n1", "cluster cib-push renamed.xml --config");
    assert!(cluster.try_rota("n1", "wait 2").is_err());
    assert_eq!(take_actions(&cluster), "start n2 a\n");
    cluster.sh("rm services/slow");
    cluster.run_rota("n1", "wait");
    assert_eq!(fs::read_to_string(cluster.path("services/active-twice")).unwrap(), "");
}

fn rename_db(cluster: &Cluster) -> Result<String, String> {
    let renamed = cluster.run_rota("n1", "cluster cib").replace("id=\"db", "id=\"renamed");
    fs::write(cluster.path("renamed.xml"), renamed).unwrap();
    cluster.try_rota("n1", "cluster cib-push renamed.xml --config")
}

#[test]
fn a_renamed_resource_is_probed_after_its_orphan_has_stopped() {
    let cluster = cluster_running_db();
    cluster.sh("touch services/slow");
    rename_db(&cluster).unwrap();
    assert!(cluster.try_rota("n1", "wait 2").is_err());
    // The next transition finds the stop in flight.
    cluster.run_rota("n1", "property set batch-limit=50");
    assert!(cluster.try_rota("n1", "wait 1").is_err());
    cluster.sh("rm services/slow");
    cluster.run_rota("n1", "wait");
    assert_eq!(take_actions(&cluster), "stop n1 a\nstart n1 a\n");
    assert_eq!(failures(&cluster), "[]");
}

#[test]
fn a_renamed_resource_waits_for_an_orphan_that_has_to_be_probed() {
    let cluster = start_cluster(&["n1"]);
    cluster.sh("touch services/slow");
    cluster.run_rota("n1", "resource create db ocf:t:parameters name=a");
    wait_until("the start has begun", || cluster.path("services/actions").exists());
    rename_db(&cluster).unwrap();
    cluster.run_rota("n1", "resource refresh db");
    cluster.sh("rm services/slow");
    cluster.run_rota("n1", "wait");
    assert_eq!(take_actions(&cluster), "start n1 a\nstop n1 a\nstart n1 a\n");
    assert_eq!(failures(&cluster), "[]");
    let history = cluster.run_rota("n1", "history renamed");
    assert!(!history.contains("a probe found renamed"), "{history}");
    assert!(!history.contains("the membership changed"), "{history}");
}

/// `db` after a rename in maintenance mode, when both names have been seen running.
fn renamed_in_maintenance() -> Cluster {
    let cluster = cluster_running_db();
    cluster.run_and_settle("property set maintenance-mode=true");
    rename_db(&cluster).unwrap();
    cluster.run_rota("n1", "wait");
    cluster
}

#[test]
fn stopping_an_orphan_is_no_failure_of_the_renamed_resource() {
    let cluster = renamed_in_maintenance();
    cluster.run_and_settle("property set maintenance-mode=false");
    assert_eq!(take_actions(&cluster), "stop n1 a\nstart n1 a\n");
    assert_eq!(failures(&cluster), "[]");
}

#[test]
fn a_rename_and_a_refresh_in_maintenance_mode_cause_no_action() {
    let cluster = renamed_in_maintenance();
    cluster.run_and_settle("resource refresh db");
    cluster.run_and_settle("property set maintenance-mode=false");
    assert_eq!((take_actions(&cluster), failures(&cluster)), ("".into(), "[]".into()));
}

#[test]
fn a_resource_that_was_left_running_on_a_stopped_node_cannot_be_renamed() {
    let mut cluster = start_cluster(&["n1", "n2", "n3"]);
    cluster.run_and_settle("node standby n1 n2");
    cluster.run_and_settle("resource create db ocf:t:parameters name=a");
    cluster.run_and_settle("property set maintenance-mode=true");
    cluster.stop("n3");
    wait_until("n3 has left", || {
        cluster.has_warning("n1", "n3 left the cluster with unmanaged resources running: db")
    });
    let result = cluster.run_rota("n1", "resource refresh db --wait");
    assert!(result.contains("db: n3 left the cluster without stopping it"), "{result}");
    let refusal = rename_db(&cluster).unwrap_err();
    assert!(refusal.contains("left running on n3"), "{refusal}");
}

#[test]
fn rules_that_each_refer_twice_to_the_previous_one_do_not_hang_the_scheduler() {
    let cluster = cluster_running_db();
    let location = |n: u32| {
        let body = match n {
            0 => "<expression id='e' attribute='#uname' operation='defined'/>".to_owned(),
            _ => format!("<rule id-ref='r{}'/>", n - 1).repeat(2),
        };
        format!(
            "<rsc_location id='l{n}' rsc='db'><rule id='r{n}' score='1'>{body}</rule></rsc_location>"
        )
    };
    let xml = format!("<constraints>{}</constraints>", (0..60).map(location).collect::<String>());
    cluster
        .propose("n1", &rota_cib::change::Change::Configure(edit_from_xml(&xml, false)))
        .unwrap();
    cluster.sh("rm services/n1.a");
    wait_until("db is recovered", || cluster.path("services/n1.a").exists());
}
