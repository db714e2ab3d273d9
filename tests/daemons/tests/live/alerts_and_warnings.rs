//! Alerts and warnings.

use super::*;

#[test]
fn alert_agent_receives_resource_events() {
    let Some(cluster) = Cluster::start() else { return };
    // Alert agents do not run as root.
    let (agent, alert_log) = (cluster.path("alert"), cluster.path("heard"));
    std::fs::write(&alert_log, "").unwrap();
    std::fs::set_permissions(&alert_log, Permissions::from_mode(0o666)).unwrap();
    std::fs::set_permissions(cluster.path(""), Permissions::from_mode(0o755)).unwrap();
    let script = "#!/bin/sh\necho $CRM_alert_task $CRM_alert_rsc >>\"$CRM_alert_recipient\"\n";
    rota_test_programs::write_program(&agent, script);
    cluster.run_ok(&format!("alert create id=ear path={}", agent.display()));
    cluster.run_ok(&format!("alert recipient add ear value={}", alert_log.display()));
    cluster.run_ok("resource create web ocf:test:None --force");
    let deadline = Instant::now() + Duration::from_secs(30);
    while !std::fs::read_to_string(&alert_log).unwrap().contains(" web") {
        assert!(Instant::now() < deadline, "no alert: {}", cluster.run_ok("status"));
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn status_and_verify_warn_when_nothing_can_fence() {
    let Some(cluster) = Cluster::start() else { return };
    cluster.run_ok("resource create web ocf:test:None --force --disabled");
    assert!(cluster.run_ok("status").lines().next().unwrap().contains("NO RECOVERY"));
    let commands = ["status", "cluster verify", "compat crm_verify -L"];
    for output in commands.map(|args| cluster.run_ok(args)) {
        assert!(
            output.contains("rota stonith create") && output.contains("stonith-watchdog-timeout"),
            "{output}"
        );
    }
    cluster.run_ok(
        "stonith create f fence_rota_ipmi ip=127.0.0.1 pcmk_host_list=n1 --disabled --force",
    );
    wait_for_status(&cluster, "no fence device is configured for n1", true);
    cluster.run_ok("stonith delete f --force");
    cluster.run_ok("property set stonith-enabled=false --force");
    assert!(commands.iter().all(|args| !cluster.run_ok(args).contains("no fence device")));
}

#[test]
fn detection_time_change_appears_in_the_history() {
    let Some(cluster) = Cluster::start() else { return };
    let deadline = Instant::now() + Duration::from_secs(30);
    // A node announces its feature level shortly after it starts.
    while cluster.run("cluster timing 2s").0 != 0
        || !cluster.run_ok("history --changes").contains("set to 2000 ms")
    {
        assert!(Instant::now() < deadline, "{}", cluster.run_ok("history"));
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// Waits until `rota status` has these words, or has them no more.
#[track_caller]
fn wait_for_status(cluster: &Cluster, text: &str, is_present: bool) {
    let deadline = Instant::now() + Duration::from_secs(30);
    while cluster.run_ok("status").contains(text) != is_present {
        assert!(Instant::now() < deadline, "'{text}': {}", cluster.run_ok("status"));
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn failing_alert_is_reported_until_it_succeeds() {
    let Some(cluster) = Cluster::start() else { return };
    std::fs::set_permissions(cluster.path(""), Permissions::from_mode(0o755)).unwrap();
    let agent = cluster.path("alert");
    let output = cluster.run_ok(&format!("alert create id=ear path={}", agent.display()));
    assert!(output.contains("is not an executable on this host"), "{output}");
    cluster.run_ok("resource create web ocf:test:None --force");
    wait_for_status(&cluster, "the last call of alert ear failed on n1", true);
    rota_test_programs::write_program(&agent, "#!/bin/sh\n");
    cluster.run_ok("resource create db ocf:test:None --force");
    wait_for_status(&cluster, "alert ear", false);
}

#[test]
fn degraded_resource_is_reported_while_degraded() {
    let agents = tempfile::tempdir().unwrap();
    let (root, folder) = (agents.path().display(), agents.path().join("resource.d/test"));
    std::fs::create_dir_all(&folder).unwrap();
    let script = format!(
        "#!/bin/sh\ncd {root}\ncase $1 in\nstart) : >runs ;;\nstop) rm -f runs ;;\nmonitor) [ -e runs ] || exit \
         7\n[ -e ill ] || exit 0\necho 'ocf-exit-reason:one disk of two' >&2; exit 190 ;;\nesac\n"
    );
    rota_test_programs::write_program(&folder.join("Disk"), &script);
    let Some(cluster) = Cluster::with_settings(&format!("ocf_root = '{root}'\n")) else { return };
    cluster.run_ok("resource create disk ocf:test:Disk op monitor interval=1s --force --wait=30");
    let (degraded_marker, expected) =
        (agents.path().join("ill"), "disk is degraded on n1: one disk of two");
    std::fs::write(&degraded_marker, "").unwrap();
    wait_for_status(&cluster, expected, true);
    std::fs::remove_file(&degraded_marker).unwrap();
    wait_for_status(&cluster, expected, false);
    std::fs::write(&degraded_marker, "").unwrap();
    wait_for_status(&cluster, expected, true);
    cluster.run_ok("resource disable disk --wait=30");
    wait_for_status(&cluster, expected, false);
}
