//! Commands that wait for services.

use super::*;

/// Also checks that an unmanaged resource cannot be restarted.
#[test]
fn timed_out_restart_leaves_no_bans() {
    if !Path::new("/usr/lib/ocf/resource.d/pacemaker/Dummy").exists() {
        skip::missing("there is no ocf:pacemaker:Dummy");
        return;
    }
    let Some(cluster) = Cluster::start() else { return };
    cluster.run_ok("property set stonith-enabled=false --force");
    let state = cluster.path("d.state");
    cluster.run_ok(&format!(
        "resource create d ocf:pacemaker:Dummy op_sleep=3 state={} --wait=60",
        state.display()
    ));
    cluster.assert_fails("resource restart d --wait=1", "The restart is cancelled");
    assert!(!cluster.run_ok("constraint --full").contains("cli-restart"));
    cluster.run_ok("wait --timeout=60");
    assert!(cluster.run_ok("resource status d").contains("Started n1"));

    cluster.run_ok("property set maintenance-mode=true");
    cluster.assert_fails("resource restart d", "'d' is unmanaged");
    cluster.run_ok("property set maintenance-mode=false");
    cluster.run_ok("history d");

    assert!(state.exists(), "d runs");
    cluster.run_ok("resource delete d");
    assert!(!state.exists(), "what was deleted runs no more when the command has ended");
}

/// Stopping a volume together with its filesystem would fail, and get the node fenced.
#[test]
fn resources_deleted_together_stop_in_order() {
    if !Path::new("/usr/lib/ocf/resource.d/pacemaker/Dummy").exists() {
        skip::missing("there is no ocf:pacemaker:Dummy");
        return;
    }
    let Some(cluster) = Cluster::start() else { return };
    cluster.run_ok("property set stonith-enabled=false --force");
    let state = |id: &str| cluster.path(id);
    let create = |id: &str, more: &str| {
        let state = state(id);
        format!(
            "resource create {id} ocf:pacemaker:Dummy state={} {more} --wait=60",
            state.display()
        )
    };
    cluster.run_ok(&create("volume", "--group storage"));
    cluster.run_ok(&create("mount", "op_sleep=1 --group storage"));
    cluster.run_ok(&create("web", ""));
    cluster.run_ok("constraint order storage then web");
    std::thread::scope(|scope| {
        let deleted = scope.spawn(|| cluster.run_ok("resource delete storage"));
        while !deleted.is_finished() {
            let is_mounted = state("mount").exists();
            assert!(state("volume").exists() || !is_mounted, "the volume went first");
            assert!(state("web").exists(), "it stays, and has nothing to wait for");
        }
    });
    assert!(!state("mount").exists() && !state("volume").exists());
    cluster.run_ok("resource unmanage web");
    cluster.assert_fails("resource delete web", "nothing has changed");
    let left = cluster.run_ok("resource config");
    assert!(!left.contains("storage") && !left.contains("volume"), "{left}");
}

#[test]
fn destroy_is_refused_while_resources_of_a_crashed_daemon_may_run() {
    if !Path::new("/usr/lib/ocf/resource.d/pacemaker/Dummy").exists() {
        skip::missing("there is no ocf:pacemaker:Dummy");
        return;
    }
    let Some(mut cluster) = Cluster::start() else { return };
    cluster.run_ok("property set stonith-enabled=false --force");
    let state = cluster.path("db.state").display().to_string();
    cluster.run_ok(&format!("resource create db ocf:pacemaker:Dummy state={state} --wait=60"));
    cluster.kill_daemon();
    cluster.assert_fails("cluster destroy --yes --config etc", "may still be running: db. ");
    assert!(cluster.path("etc/rotad.toml").exists(), "its daemon can be started again");
    cluster.run_ok("cluster destroy --force --config etc");
}

/// Waiting for an unrelated start or fencing would prolong the outage.
#[test]
fn restart_waits_only_for_its_own_resource() {
    if !Path::new("/usr/lib/ocf/resource.d/pacemaker/Dummy").exists() {
        skip::missing("there is no ocf:pacemaker:Dummy");
        return;
    }
    let Some(cluster) = Cluster::start() else { return };
    cluster.run_ok("property set stonith-enabled=false --force");
    let make = |id: &str, more: &str| {
        let state = cluster.path(id);
        format!("resource create {id} ocf:pacemaker:Dummy state={} {more}", state.display())
    };
    cluster.run_ok(&make("d", "--wait=60"));
    cluster.run_ok(&make("slow", "op_sleep=15 op start timeout=120 op monitor timeout=60"));
    assert!(cluster.run_ok("resource restart d").contains("d runs on n1."));
    cluster.assert_fails("wait --timeout=1", "actions are still pending");
    // But `--wait` is for the whole cluster, as everywhere.
    cluster.assert_fails("resource restart d --wait=3", "actions are still pending");
}
