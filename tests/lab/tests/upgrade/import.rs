//! A 0.3.0 cluster cannot be upgraded while it runs. Its stores are imported after a stop in maintenance mode.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use rota_engine::level::LATEST;
use rota_lab::{Cluster, Host, Init, Lab, wait_until};

use super::{
    IMPORTED_RELEASE, Upgrade, UpgradeMethod, assert_no_divergence, build_old_package, daemon_log,
    release_dir, service_host_and_pid, wait_for_daemon_exit, with_concurrent_writer,
};
use crate::common::fixture::{ClusterFixture, WAIT_TIMEOUT};
use crate::debian_package;

/// How long the writer runs before and after the step under test.
const WRITING_TIME: Duration = Duration::from_secs(5);

#[track_caller]
fn assert_names_both_ways_forward(refusal: &str) {
    assert!(refusal.contains("0.4.0") && refusal.contains("maintenance mode"), "{refusal}");
}

#[track_caller]
fn assert_imported(host: &Host) {
    let is_latest = || Ok(host.sh("cat /var/lib/rota/level")?.trim() == LATEST.to_string());
    wait_until("the cluster has the latest feature level", WAIT_TIMEOUT, is_latest).unwrap();
    host.sh("test -e /var/lib/rota/log.before-import").expect("the old store is kept");
}

#[test]
fn a_cluster_is_upgraded_in_maintenance_mode() {
    let Some(programs) = release_dir(IMPORTED_RELEASE).map(|it| it.join("bin")) else { return };
    let lab = Lab::start(3).unwrap();
    let mut fixture =
        ClusterFixture::from_cluster(&lab, Cluster::bootstrap_release(&lab, &programs).unwrap());
    let old = std::mem::replace(&mut fixture.cluster, Cluster::attach(&lab).unwrap());
    let (new, first) = (&fixture.cluster, fixture.host(1));
    let before = (service_host_and_pid(&fixture), lab.boot_counts());

    let (via, is_upgraded) = (Mutex::new(first), AtomicBool::new(false));
    let rota = |host: &Host, line: &str| {
        let programs = if is_upgraded.load(Ordering::SeqCst) { new } else { &old };
        programs.run(host, line).expect(line)
    };
    with_concurrent_writer(&lab, &via, rota, || {
        std::thread::sleep(WRITING_TIME);
        rota(first, "property set maintenance-mode=true");

        // The writer waits for this lock while no daemon runs.
        let outage = via.lock().unwrap();
        rota(first, "cluster stop --all");
        for host in lab.hosts() {
            wait_for_daemon_exit(host);
            new.install(host, None).unwrap();
        }
        is_upgraded.store(true, Ordering::SeqCst);
        lab.hosts().iter().for_each(|host| new.start_daemon(host).unwrap());
        let has_dc = || Ok(new.status(first).is_ok_and(|status| status["dc"].is_string()));
        wait_until("the cluster has a DC", WAIT_TIMEOUT, has_dc).unwrap();
        drop(outage);

        rota(first, "property unset maintenance-mode");
        fixture.restore_all_hosts();
        std::thread::sleep(WRITING_TIME);
    });
    assert_eq!((service_host_and_pid(&fixture), lab.boot_counts()), before);
    assert_eq!(new.status(first).unwrap()["failures"], serde_json::json!([]));
    for host in lab.hosts() {
        assert_imported(host);
        assert_no_divergence(&daemon_log(host));
    }
}

#[test]
fn the_reload_of_a_running_cluster_is_refused_before_anything_stops() {
    let Some(release) = release_dir(IMPORTED_RELEASE) else { return };
    let lab = Lab::start(3).unwrap();
    let upgrade = Upgrade::start(&lab, &release, UpgradeMethod::Reload);
    let snapshot = || {
        let status = upgrade.status(upgrade.fixture.host(1));
        let incarnations = [0, 1, 2].map(|index| status["nodes"][index]["life"].clone());
        assert!(!incarnations[0].is_null());
        (incarnations, service_host_and_pid(&upgrade.fixture), lab.boot_counts())
    };
    let before = snapshot();
    upgrade.under_writer(|| {
        std::thread::sleep(WRITING_TIME);
        for host in lab.hosts() {
            upgrade.new_release.install(host, None).unwrap();
            upgrade.new_release.reload_daemon(host).unwrap();
            let refusal = || Some(daemon_log(host).split_once("cannot take over")?.1.to_owned());
            wait_until("the reload is refused", WAIT_TIMEOUT, || Ok(refusal().is_some())).unwrap();
            assert_names_both_ways_forward(&refusal().unwrap());
            host.sh("test ! -e /var/lib/rota/log.before-import").expect("nothing is imported");
        }
        std::thread::sleep(WRITING_TIME);
    });
    upgrade.fixture.restore_all_hosts();
    assert_eq!(snapshot(), before);
}

#[test]
fn the_package_is_refused_until_the_daemon_is_stopped() {
    let Some(release) = release_dir(IMPORTED_RELEASE) else { return };
    let lab = Lab::start_with_init(3, Init::Systemd).unwrap();
    let install = format!("dpkg -i {} 2>&1", debian_package::build_package(lab.dir()));
    debian_package::install_cluster(&lab, &build_old_package(&lab, &release));
    let (first, boots) = (&lab.hosts()[0], lab.boot_counts());

    assert_names_both_ways_forward(&first.sh(&format!("! {install}")).unwrap());
    first
        .sh("test /proc/$(systemctl show -P MainPID rotad)/exe -ef /usr/sbin/rotad")
        .expect("the old program is still installed and running");
    assert!(debian_package::is_healthy(first));

    first.sh("rota property set maintenance-mode=true && rota cluster stop --all").unwrap();
    for host in lab.hosts() {
        host.sh(&format!("systemctl stop rotad && {install}")).unwrap();
    }
    for host in lab.hosts() {
        host.sh("systemctl start --no-block rotad").unwrap();
    }
    lab.hosts().iter().for_each(|host| assert_imported(host));
    let ends_maintenance = || Ok(first.sh("rota property unset maintenance-mode").is_ok());
    wait_until("maintenance mode ends", WAIT_TIMEOUT, ends_maintenance).unwrap();
    wait_until("the cluster is back", WAIT_TIMEOUT, || Ok(debian_package::is_healthy(first)))
        .unwrap();
    assert_eq!(lab.boot_counts(), boots);
}
