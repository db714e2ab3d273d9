//! A 0.3.0 cluster is upgraded while its address has a rejected definition and a rolling maintenance is in progress.

use std::sync::Mutex;

use rota_lab::{Cluster, Lab, VIP, wait_until};

use super::{Upgrade, UpgradeMethod, release_dir};
use crate::common::fixture::{ClusterFixture, WAIT_TIMEOUT};

#[test]
fn a_rejected_definition_and_a_rolling_maintenance_survive_the_upgrade() {
    let Some(programs) = release_dir("44cc0599").map(|release| release.join("bin")) else { return };
    let lab = Lab::start(3).unwrap();
    let fixture =
        ClusterFixture::from_cluster(&lab, Cluster::bootstrap_release(&lab, &programs).unwrap());
    let upgrade = Upgrade {
        writer_host: Mutex::new(fixture.host(1)),
        new_release: Cluster::attach(&lab).unwrap(),
        old_daemon: programs.join("rotad"),
        method: UpgradeMethod::Reload,
        raises_level: true,
        fixture,
    };
    let (old, new) = (&upgrade.fixture.cluster, &upgrade.new_release);
    let holder = upgrade.fixture.vip_host();
    let drained = upgrade.next_host(holder);
    let before = (upgrade.service_host_and_pid(), lab.boot_counts());
    let has_warning = |text: &str| upgrade.status(holder)["warnings"].to_string().contains(text);
    let wait = |what: &str, condition: &dyn Fn() -> bool| {
        let is_met = wait_until(what, WAIT_TIMEOUT, || Ok(condition())).is_ok();
        assert!(is_met, "{what}: {:?}", new.run(holder, "status"));
    };

    let start = format!(
        "{} cluster rolling start {} --command 'touch /run/began; until [ -e /run/go ]; do sleep 1; done; false'",
        old.program_path("rota"),
        drained.name()
    );
    drained.sh(&format!("({start}; touch /run/ended) >/dev/null 2>&1 &")).unwrap();
    wait("the command begins", &|| drained.sh("test -e /run/began").is_ok());
    old.run(holder, "resource update vip ip=999.1.1.1 --force").unwrap();
    wait("the value is rejected", &|| has_warning("keeps running with its old parameters"));

    for (index, host) in lab.hosts().iter().enumerate() {
        let incarnation =
            || upgrade.status(upgrade.next_host(host))["nodes"][index]["life"].clone();
        let previous = incarnation();
        new.install(host, None).unwrap();
        new.reload_daemon(host).unwrap();
        wait("the daemon rejoins", &|| incarnation() != previous && !incarnation().is_null());
        new.settle(holder).unwrap();
    }
    assert!(has_warning("keeps running with its old parameters"));
    assert!(has_warning(&format!("a rolling maintenance ({} draining)", drained.name())));
    let refusal = new.run(holder, "upgrade finalize").unwrap_err().to_string();
    assert!(refusal.contains("vip runs with its old parameters"), "{refusal}");

    drained.sh("touch /run/go").unwrap();
    wait("the old runner stops", &|| drained.sh("test -e /run/ended").is_ok());
    // The new runner begins without a job, and claims one when the upgrade is finalized.
    let resume = format!(
        "{} cluster rolling resume --command 'touch /run/resumed; while [ -e /run/go ]; do sleep 1; done'",
        new.program_path("rota")
    );
    drained.sh(&format!("{resume} >/dev/null 2>&1 &")).unwrap();
    wait("the command is repeated", &|| drained.sh("test -e /run/resumed").is_ok());
    new.run(holder, &format!("resource update vip ip={VIP} --wait")).unwrap();
    new.run(holder, "upgrade finalize").unwrap();
    wait("the job has an owner", &|| has_warning("is running"));
    drained.sh("rm /run/go").unwrap();
    wait("the maintenance ends", &|| {
        new.run(holder, "cluster rolling").is_ok_and(|it| it.contains("The last one is complete"))
    });
    upgrade.fixture.restore_all_hosts();
    assert_eq!((upgrade.service_host_and_pid(), lab.boot_counts()), before);
    assert_eq!(upgrade.status(holder)["failures"], serde_json::json!([]));
}
