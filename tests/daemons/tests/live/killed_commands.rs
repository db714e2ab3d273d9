//! Commands that get SIGKILL while their resource is stopping.

use std::fs;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use rota_test_programs::loopback::wait_until;

use crate::cli_cluster::{Cluster, rota_program};

/// Runs `web` and `db` in a group that `options` may clone. Kills `command` during a stop, which then finishes.
fn kill_during_stop(options: &str, command: &str) -> Option<(Cluster, tempfile::TempDir)> {
    let ocf = tempfile::tempdir().unwrap();
    let (root, hold) = (ocf.path().display(), ocf.path().join("hold"));
    fs::create_dir_all(ocf.path().join("resource.d/test")).unwrap();
    let agent = format!(
        "#!/bin/sh\ncd {root}; r=${{OCF_RESOURCE_INSTANCE%:*}}\ncase $1 in\nmonitor) [ -e $r ] || exit 7 ;;\n\
         start) touch $r ;;\nstop) touch stopping; while [ -e hold ]; do sleep 0.1; done; rm -f $r && \
         touch $r.stopped ;;\nesac\n"
    );
    rota_test_programs::write_program(&ocf.path().join("resource.d/test/file"), &agent);
    let cluster = Cluster::with_settings(&format!("ocf_root = \"{root}\"\n"))?;
    cluster.run_ok("property set stonith-enabled=false");
    for id in ["db", "web"] {
        cluster.run_ok(&format!("resource create {id} ocf:test:file --group site --force"));
    }
    cluster.run_ok(options);
    cluster.run_ok("wait");
    fs::write(&hold, "").unwrap();
    let mut rota = Command::new(rota_program());
    rota.args(command.split(' ')).env("ROTA_SOCKET", cluster.path("etc/run/rota.sock"));
    let mut child = rota.env_remove("CIB_file").stdout(Stdio::null()).spawn().unwrap();
    wait_for("the stop begins", || ocf.path().join("stopping").exists());
    child.kill().unwrap();
    child.wait().unwrap();
    fs::remove_file(hold).unwrap();
    Some((cluster, ocf))
}

fn wait_for(what: &str, condition: impl FnMut() -> bool) {
    wait_until(
        what,
        Instant::now() + Duration::from_secs(60),
        Duration::from_millis(100),
        condition,
    );
}

fn assert_restart_completes(options: &str, command: &str) {
    let Some((cluster, ocf)) = kill_during_stop(options, command) else { return };
    let exists = |name| ocf.path().join(name).exists();
    wait_for("the services run again", || ["db.stopped", "db", "web"].into_iter().all(exists));
    assert!(!cluster.run_ok("cluster cib --config").contains("cli-restart"));
}

#[test]
fn slow_the_dc_completes_the_restart_of_a_group() {
    assert_restart_completes("wait", "resource restart site");
}

#[test]
fn slow_the_dc_completes_the_restart_of_a_cloned_group_member() {
    assert_restart_completes("resource clone site", "compat crm_resource --restart -r db");
}

#[test]
fn a_killed_deletion_is_complete() {
    let Some((cluster, ocf)) = kill_during_stop("wait", "resource delete db") else { return };
    cluster.run_ok("wait");
    assert!(!cluster.run_ok("cluster cib --config").contains("\"db\""));
    assert_eq!(["db", "web"].map(|name| ocf.path().join(name).exists()), [false, true]);
}
