//! A 0.4.0 cluster is upgraded while a rolling maintenance is in progress.

use rota_lab::{Lab, wait_until};

use super::{
    PREVIOUS_RELEASE, Upgrade, UpgradeMethod, assert_no_divergence, daemon_log, finalize,
    release_dir, service_host_and_pid,
};
use crate::common::fixture::WAIT_TIMEOUT;

#[test]
fn a_rolling_maintenance_survives_the_upgrade() {
    let Some(release) = release_dir(PREVIOUS_RELEASE) else { return };
    let lab = Lab::start(3).unwrap();
    let upgrade = Upgrade::start(&lab, &release, UpgradeMethod::Reload);
    let (old, new) = (&upgrade.fixture.cluster, &upgrade.new_release);
    let holder = upgrade.fixture.vip_host();
    let drained = upgrade.next_host(holder);
    let before = (service_host_and_pid(&upgrade.fixture), lab.boot_counts());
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

    for (index, host) in lab.hosts().iter().enumerate() {
        let incarnation =
            || upgrade.status(upgrade.next_host(host))["nodes"][index]["life"].clone();
        let previous = incarnation();
        new.install(host, None).unwrap();
        new.reload_daemon(host).unwrap();
        wait("the daemon rejoins", &|| incarnation() != previous && !incarnation().is_null());
        new.settle(holder).unwrap();
    }
    assert!(has_warning(&format!("a rolling maintenance ({} ", drained.name())));

    drained.sh("touch /run/go").unwrap();
    wait("the old runner stops", &|| drained.sh("test -e /run/ended").is_ok());
    let resume = format!(
        "{} cluster rolling resume --command 'touch /run/resumed; while [ -e /run/go ]; do sleep 1; done'",
        new.program_path("rota")
    );
    drained.sh(&format!("{resume} >/dev/null 2>&1 &")).unwrap();
    wait("the command is repeated", &|| drained.sh("test -e /run/resumed").is_ok());
    finalize(new, holder);
    wait("the job has an owner", &|| has_warning("is running"));
    drained.sh("rm /run/go").unwrap();
    wait("the maintenance ends", &|| {
        new.run(holder, "cluster rolling").is_ok_and(|it| it.contains("The last one is complete"))
    });
    upgrade.fixture.restore_all_hosts();
    assert_eq!((service_host_and_pid(&upgrade.fixture), lab.boot_counts()), before);
    assert_eq!(upgrade.status(holder)["failures"], serde_json::json!([]));
    lab.hosts().iter().for_each(|host| assert_no_divergence(&daemon_log(host)));
}
