//! Rolling upgrades from the real previous release, under a writer and with failures while the cluster is mixed.
//! `tests/releases/build` makes the programs of the earlier releases.

mod import;
mod pairs;
mod unfinished_work;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Mutex;
use std::sync::mpsc::{TryRecvError, channel};
use std::time::{Duration, Instant};

use rota_lab::{BootstrapOptions, Cluster, Host, Init, Lab, wait_until};
use serde_json::Value;

use crate::common::fixture::{ClusterFixture, WAIT_TIMEOUT};
use crate::common::skip::{record_skip, should_skip};
use crate::debian_package;

/// The commit of 0.4.0.
const PREVIOUS_RELEASE: &str = "d5a97af0";
/// The commit of 0.3.0. Its remote nodes work with new members, but its members cannot be upgraded one by one.
const IMPORTED_RELEASE: &str = "44cc0599";

/// The directory of a release, unless the test has to be skipped.
fn release_dir(commit: &str) -> Option<PathBuf> {
    let releases = std::env::var_os("ROTA_RELEASES");
    let missing = releases.is_none().then(|| "needs ROTA_RELEASES (tests/releases/build)".into());
    let runs = !should_skip() && !record_skip(missing);
    releases.filter(|_| runs).map(|all| Path::new(&all).join(commit))
}

/// Runs `steps` while a writer adds node attributes through the host in `via`, with `rota` running its commands.
/// Afterwards every host must have every one of them.
fn with_concurrent_writer(
    lab: &Lab,
    via: &Mutex<&Host>,
    rota: impl Fn(&Host, &str) -> String + Sync,
    steps: impl FnOnce(),
) {
    let (running, stopped) = channel::<()>();
    let rota = &rota;
    let written = std::thread::scope(move |scope| {
        let writer = scope.spawn(move || {
            let mut written = 0;
            while stopped.try_recv() == Err(TryRecvError::Empty) {
                rota(&via.lock().unwrap(), &format!("node attribute node1 write-{written}=1"));
                written += 1;
                std::thread::sleep(Duration::from_millis(100));
            }
            written
        });
        steps();
        drop(running);
        writer.join().expect("no write failed")
    });
    println!("{written} writes");
    assert!(written > 10);
    for host in lab.hosts() {
        let found = || rota(host, "cluster cib").matches("name=\"write-").count();
        wait_until("every write is there", WAIT_TIMEOUT, || Ok(found() == written)).unwrap();
    }
}

fn daemon_log(host: &Host) -> String {
    host.sh("cat /var/log/rota/rotad.log").unwrap()
}

#[track_caller]
fn assert_no_divergence(log: &str) {
    for symptom in ["diverged", "not understood", "could not be decoded"] {
        assert!(!log.contains(symptom), "{log}");
    }
}

/// Finalizes the upgrade. A node that has just rejoined must first compare its state with the others.
fn finalize(cluster: &Cluster<'_>, via: &Host) {
    let is_finalized = || match cluster.run(via, "upgrade finalize") {
        Err(refusal) if refusal.to_string().contains("try again") => Ok(false),
        result => Ok(result.map(|_| true).unwrap()),
    };
    wait_until("the upgrade is finalized", WAIT_TIMEOUT, is_finalized).unwrap();
}

/// Where the service runs, and its process id.
fn service_host_and_pid<'a>(fixture: &ClusterFixture<'a>) -> (&'a str, String) {
    let host = fixture.vip_host();
    let pattern = format!("rota-lab-too[l] names {}", rota_lab::SERVICE_PORT);
    (host.name(), host.sh(&format!("pgrep -f '{pattern}' || true")).unwrap())
}

fn wait_for_daemon_exit(host: &Host) {
    let has_exited = || Ok(host.sh("kill -0 $(cat /run/rotad-supervised.pid)").is_err());
    wait_until("the daemon exits", WAIT_TIMEOUT, has_exited).unwrap();
}

/// Builds the Debian package of an earlier release, and returns a shell pattern for its path.
fn build_old_package(lab: &Lab, release: &Path) -> String {
    let dir = lab.dir().join("old");
    let mut packager = Command::new(release.join("src/packaging/deb"));
    packager.arg(&dir).env("ROTA_BIN_DIR", release.join("bin")).env("ROTA_DEB_COMPRESSION", "none");
    assert!(packager.status().unwrap().success());
    format!("{}/*.deb", dir.display())
}

/// How a daemon makes way for another release.
#[derive(Clone, Copy, PartialEq)]
enum UpgradeMethod {
    Reload,
    StopAndStart,
    /// The daemon crashes, and the supervisor starts the installed one.
    Kill,
}

struct Upgrade<'a> {
    /// Uses the command line of the old release throughout.
    fixture: ClusterFixture<'a>,
    new_release: Cluster<'a>,
    old_daemon: PathBuf,
    method: UpgradeMethod,
    /// The writer's host. The old command line does not survive the restart of its own daemon.
    writer_host: Mutex<&'a Host>,
}

impl<'a> Upgrade<'a> {
    /// Starts a cluster with the programs of the previous release.
    fn start(lab: &'a Lab, release: &Path, method: UpgradeMethod) -> Self {
        let programs = release.join("bin");
        let cluster = Cluster::bootstrap_release(lab, &programs).unwrap();
        let fixture = ClusterFixture::from_cluster(lab, cluster);
        Self {
            writer_host: Mutex::new(fixture.host(1)),
            new_release: Cluster::attach(lab).unwrap(),
            old_daemon: programs.join("rotad"),
            method,
            fixture,
        }
    }

    /// Runs `steps` under a writer, and asserts that no replica has diverged.
    fn under_writer(&self, steps: impl FnOnce()) {
        let lab = self.fixture.lab;
        let rota = |host: &Host, line: &str| self.fixture.run(host, line);
        with_concurrent_writer(lab, &self.writer_host, rota, steps);
        lab.hosts().iter().for_each(|host| assert_no_divergence(&daemon_log(host)));
    }

    fn status(&self, host: &Host) -> Value {
        self.fixture.cluster.status(host).unwrap_or_default()
    }

    fn dc(&self) -> &'a Host {
        let status = self.status(self.fixture.host(1));
        self.fixture.lab.host(status["dc"].as_str().unwrap()).unwrap()
    }

    fn next_host(&self, host: &Host) -> &'a Host {
        self.fixture.host(usize::from(host.number()) % 3 + 1)
    }

    /// Replaces a host's daemon, by default with the new one. No node may be fenced, and no service
    /// restarted unless its node is stopped.
    fn install(&self, host: &Host, daemon: Option<&Path>) {
        *self.writer_host.lock().unwrap() = self.next_host(host);
        let (boots, service) =
            (self.fixture.lab.boot_counts(), service_host_and_pid(&self.fixture));
        let index = usize::from(host.number()) - 1;
        let incarnation = || self.status(self.next_host(host))["nodes"][index]["life"].clone();
        let old = incarnation();
        self.new_release.install(host, daemon).unwrap();
        match self.method {
            UpgradeMethod::Reload => self.new_release.reload_daemon(host).unwrap(),
            UpgradeMethod::Kill => self.new_release.kill_daemon(host).unwrap(),
            UpgradeMethod::StopAndStart => {
                self.fixture.run(host, "cluster stop");
                wait_for_daemon_exit(host);
                self.new_release.start_daemon(host).unwrap();
            }
        }
        wait_until("the daemon rejoins", WAIT_TIMEOUT, || Ok(incarnation() != old)).unwrap();
        // A daemon that restarts sooner counts as crash-looping.
        std::thread::sleep(Duration::from_secs(2));
        self.fixture.restore_all_hosts();
        assert_eq!(self.fixture.lab.boot_counts(), boots);
        if self.method != UpgradeMethod::StopAndStart || service.0 != host.name() {
            assert_eq!(service_host_and_pid(&self.fixture), service);
        }
    }

    fn kill_service_on(&self, host: &Host) {
        self.fixture.run(host, &format!("resource move front {}", host.name()));
        self.fixture.restore_all_hosts();
        self.fixture.run(host, "resource clear front");
        let (place, pid) = service_host_and_pid(&self.fixture);
        assert_eq!(place, host.name());
        host.sh(&format!("kill -9 {pid}")).unwrap();
        let is_recovered =
            || Ok(![pid.as_str(), ""].contains(&service_host_and_pid(&self.fixture).1.as_str()));
        wait_until("the service is recovered", WAIT_TIMEOUT, is_recovered).unwrap();
        self.fixture.restore_all_hosts();
    }

    fn power_off_vip_host(&self) {
        let (holder, mut boots) = (self.fixture.vip_host(), self.fixture.lab.boot_counts());
        *self.writer_host.lock().unwrap() = self.next_host(holder);
        let from = Instant::now();
        holder.power_off().unwrap();
        self.fixture
            .probe
            .wait_for_failover(holder.name(), from, WAIT_TIMEOUT)
            .expect("the address fails over");
        self.fixture.restore_all_hosts();
        boots[usize::from(holder.number()) - 1] += 1;
        assert_eq!(self.fixture.lab.boot_counts(), boots);
    }

    fn run(&self, dc_first: bool) {
        let first = if dc_first { self.dc() } else { self.next_host(self.dc()) };
        let (second, last) = (self.next_host(first), self.next_host(self.next_host(first)));
        self.install(first, None);
        self.kill_service_on(first);
        self.install(second, None);
        if dc_first {
            // Make sure that a new daemon also leads an old one.
            for _ in (0..10).take_while(|_| self.dc().name() == last.name()) {
                self.install(last, Some(&self.old_daemon));
            }
            self.kill_service_on(last);
        }
        assert_eq!(self.dc().name() == last.name(), !dc_first);
        self.power_off_vip_host();
        let refusal = self.new_release.run(first, "upgrade finalize").unwrap_err().to_string();
        assert!(refusal.contains(&format!("{} runs an older release", last.name())), "{refusal}");
        self.install(last, None);
        let warnings = self.status(first)["warnings"].to_string();
        assert!(warnings.contains("not finalized"), "{warnings}");

        let service = service_host_and_pid(&self.fixture);
        finalize(&self.new_release, second);
        self.new_release.run(second, "cluster rename upgraded").unwrap();
        self.new_release.install(last, Some(&self.old_daemon)).unwrap();
        self.new_release.reload_daemon(last).unwrap();
        let is_refused = || Ok(daemon_log(last).contains("cannot take over"));
        wait_until("the rollback is refused", WAIT_TIMEOUT, is_refused).unwrap();
        self.fixture.restore_all_hosts();
        assert_eq!(service_host_and_pid(&self.fixture), service);
    }
}

fn rolling_upgrade(method: UpgradeMethod, dc_first: bool) {
    let Some(release) = release_dir(PREVIOUS_RELEASE) else { return };
    let lab = Lab::start(3).unwrap();
    let upgrade = Upgrade::start(&lab, &release, method);
    upgrade.under_writer(|| upgrade.run(dc_first));
}

#[test]
fn rolling_upgrade_succeeds_with_the_dc_first() {
    rolling_upgrade(UpgradeMethod::Reload, true);
}

#[test]
fn rolling_upgrade_succeeds_with_the_dc_last() {
    rolling_upgrade(UpgradeMethod::Reload, false);
}

#[test]
fn rolling_upgrade_succeeds_with_killed_daemons() {
    rolling_upgrade(UpgradeMethod::Kill, true);
}

#[test]
fn rolling_upgrade_succeeds_with_stopped_daemons() {
    rolling_upgrade(UpgradeMethod::StopAndStart, false);
}

#[test]
fn an_upgrade_is_rolled_back_and_repeated_before_finalization() {
    let Some(release) = release_dir(PREVIOUS_RELEASE) else { return };
    let lab = Lab::start(3).unwrap();
    let upgrade = Upgrade::start(&lab, &release, UpgradeMethod::Reload);
    let service = service_host_and_pid(&upgrade.fixture);
    upgrade.under_writer(|| {
        for daemon in [None, Some(upgrade.old_daemon.as_path()), None] {
            lab.hosts().iter().for_each(|host| upgrade.install(host, daemon));
        }
        finalize(&upgrade.new_release, upgrade.fixture.host(1));
        upgrade.fixture.restore_all_hosts();
    });
    assert_eq!(service_host_and_pid(&upgrade.fixture), service);
}

/// No old daemon gets to prepare its store: two hosts lose power, and the daemon of the service's host is killed.
#[test]
fn crashed_nodes_return_with_the_new_release() {
    let Some(release) = release_dir(PREVIOUS_RELEASE) else { return };
    let lab = Lab::start(3).unwrap();
    let upgrade = Upgrade::start(&lab, &release, UpgradeMethod::Kill);
    let (holder, service) = (upgrade.fixture.vip_host(), service_host_and_pid(&upgrade.fixture));
    *upgrade.writer_host.lock().unwrap() = holder;
    upgrade.under_writer(|| {
        for host in lab.hosts().iter().filter(|host| host.name() != holder.name()) {
            let boots = host.boot_count();
            upgrade.new_release.install(host, None).unwrap();
            host.power_off().unwrap();
            wait_until("the host is fenced", WAIT_TIMEOUT, || Ok(host.boot_count() > boots))
                .unwrap();
            upgrade.fixture.restore_all_hosts();
        }
        upgrade.install(holder, None);
        finalize(&upgrade.new_release, holder);
        upgrade.fixture.restore_all_hosts();
    });
    assert_eq!(service_host_and_pid(&upgrade.fixture), service);
}

#[test]
fn package_upgrade_succeeds_under_systemd() {
    let Some(release) = release_dir(PREVIOUS_RELEASE) else { return };
    let lab = Lab::start_with_init(3, Init::Systemd).unwrap();
    let (new, old) = (debian_package::build_package(lab.dir()), build_old_package(&lab, &release));
    debian_package::install_cluster(&lab, &old);

    let hosts = lab.hosts();
    let rota = |host: &Host, line: &str| host.sh(&format!("rota {line}")).expect(line);
    let starts = || {
        let cib = rota(&hosts[0], "cluster cib");
        cib.lines().filter(|line| line.contains("vip_start_0")).collect::<String>()
    };
    let (before, via) = ((lab.boot_counts(), starts()), Mutex::new(&*hosts[1]));
    assert!(!before.1.is_empty());
    with_concurrent_writer(&lab, &via, rota, || {
        for (index, package) in [(0, &new), (1, &new), (2, &new), (0, &old), (0, &new)] {
            *via.lock().unwrap() = &hosts[(index + 1) % 3];
            let host = &hosts[index];
            let output = host.sh(&format!("dpkg -i {package} 2>&1")).unwrap();
            assert!(!output.contains("rota: "), "{output}");
            let is_replaced =
                "test /proc/$(systemctl show -P MainPID rotad)/exe -ef /usr/sbin/rotad";
            host.sh(is_replaced).expect("the package waits for its reload");
            let is_back = || Ok(host.sh(is_replaced).is_ok() && debian_package::is_healthy(host));
            wait_until("the node is back", WAIT_TIMEOUT, is_back).unwrap();
        }
        assert_eq!((lab.boot_counts(), starts()), before);
        assert!(rota(&hosts[0], "upgrade finalize").contains("finalized"));
    });
    wait_until("the probes are done", WAIT_TIMEOUT, || Ok(debian_package::is_healthy(&hosts[0])))
        .unwrap();
    assert_eq!(lab.boot_counts(), before.0);
    // A probe may replace the record of the start. Any other record is a restart.
    assert!([before.1, String::new()].contains(&starts()), "{}", starts());
}

/// Upgrades a cluster, then fails each host in turn, and finally all of them.
fn assert_upgrade_keeps_failure_tolerance(hosts: u8) {
    let Some(old) = release_dir(PREVIOUS_RELEASE).map(|it| it.join("bin")) else { return };
    let lab = Lab::start(hosts).unwrap();
    let fixture =
        ClusterFixture::from_cluster(&lab, Cluster::bootstrap_release(&lab, &old).unwrap());
    let (new, first) = (Cluster::attach(&lab).unwrap(), fixture.host(1));
    let nodes = |field: &str| {
        let status = new.status(first).unwrap_or_default();
        Vec::from_iter(status["nodes"].as_array().into_iter().flatten().map(|it| it[field].clone()))
    };
    for (index, host) in lab.hosts().iter().enumerate() {
        let before = nodes("life")[index].clone();
        new.install(host, None).unwrap();
        new.reload_daemon(host).unwrap();
        let has_rejoined = || Ok(nodes("life").get(index).is_some_and(|it| *it != before));
        wait_until("the daemon rejoins", WAIT_TIMEOUT, has_rejoined).unwrap();
        fixture.restore_all_hosts();
    }
    finalize(&new, first);
    let restore = || {
        fixture.restore_all_hosts();
        let voters = || nodes("votes").iter().filter(|it| **it == true).count();
        wait_until("the votes settle", WAIT_TIMEOUT, || Ok(voters() == usize::from(hosts.min(3))))
            .unwrap();
    };
    restore();
    new.run(first, "property set stonith-action=off dc-deadtime=2s").unwrap();
    let place_service = |host: &Host| {
        if !fixture.has_vip(host) {
            new.run(first, &format!("resource move front {} --wait=60", host.name())).unwrap();
            new.run(first, "resource clear front").unwrap();
        }
        assert_eq!(fixture.vip_host().name(), host.name());
    };
    let assert_recovers = |from: Instant, lost: &Host| {
        fixture.probe.wait_for_failover(lost.name(), from, WAIT_TIMEOUT).unwrap();
        restore();
    };
    for host in lab.hosts() {
        for is_frozen in [false, true] {
            place_service(host);
            let from = Instant::now();
            if is_frozen {
                host.pause().unwrap();
            } else {
                host.power_off().unwrap();
            }
            assert_recovers(from, host);
        }
    }
    // A pair needed both nodes for a cold start, and a larger cluster all but one.
    for absent in lab.hosts().iter().filter(|_| hosts > 2) {
        place_service(absent);
        fixture.power_off_all();
        let from = Instant::now();
        let others = lab.hosts().iter().filter(|it| it.name() != absent.name());
        others.for_each(|host| host.power_on().unwrap());
        assert_recovers(from, absent);
    }
    fixture.power_off_all();
    restore();
}

#[test]
fn two_nodes_tolerate_the_same_failures_after_the_upgrade() {
    assert_upgrade_keeps_failure_tolerance(2);
}

#[test]
fn three_nodes_tolerate_the_same_failures_after_the_upgrade() {
    assert_upgrade_keeps_failure_tolerance(3);
}

#[test]
fn four_nodes_tolerate_the_same_failures_after_the_upgrade() {
    assert_upgrade_keeps_failure_tolerance(4);
}

/// Runs a service on a remote node of another release than the members, through the loss of its gateway and its power.
fn assert_mixed_remote_works(commit: &str, version: &str, is_remote_old: bool) {
    let Some(old) = release_dir(commit).map(|it| it.join("bin")) else { return };
    let (lab, old_daemon) = (Lab::start(4).unwrap(), old.join("rotad"));
    let daemon = (!is_remote_old).then_some(&*old_daemon);
    let members = Cluster::bootstrap_with(
        &lab,
        BootstrapOptions { daemon, remotes: 1, ..Default::default() },
    )
    .unwrap();
    let programs = if is_remote_old { &Cluster::attach_release(&lab, &old) } else { &members };
    let remote = lab.host("node4").unwrap();
    let run = |line: &str| members.run(members.first_powered_host().unwrap(), line).unwrap();
    let status = || members.status(&lab.hosts()[0]).unwrap_or_default()["remotes"][0].clone();
    let wait = |description: &str, predicate: &dyn Fn() -> bool| {
        let result = wait_until(description, WAIT_TIMEOUT * 2, || Ok(predicate()));
        assert!(result.is_ok(), "{description}\n{}{}", run("status"), run("events --limit 40"));
    };
    run("cluster timing 3s");
    members.configure().unwrap();
    run("property set remote-timeout=10s");
    programs.add_remote(remote, "10.10.0.14").unwrap();
    assert_eq!(status()["version"].as_str().unwrap().starts_with(version), is_remote_old);
    run("constraint location front prefers node4=200");
    let service = || remote.sh("pgrep -f '[r]ota-lab-tool names 7778'").ok();
    let assert_serves = |step: &str| {
        wait(step, &|| {
            service().is_some() && programs.status(remote).is_ok_and(|it| it["quorum"] == true)
        });
        members.wait_online(&lab.hosts()[0], 3).unwrap();
        run("wait --timeout 60");
        programs.run(remote, &format!("compat attrd_updater -n step -U {step}")).unwrap();
        wait(step, &|| run("compat cibadmin -Q").contains(&format!("value=\"{step}\"")));
        assert!(programs.run(remote, "compat crm_mon -1").unwrap().contains("Started node4"));
        (service(), remote.boot_count())
    };
    let before = assert_serves("joined");

    let incarnation = status()["life"].clone();
    remote.sh("kill -HUP $(pgrep -f 'rota-remoted.* [r]un$')").unwrap();
    wait("the daemon restarts", &|| status()["life"] != incarnation);
    assert_eq!(assert_serves("restarted"), before);

    for (host, step) in [
        (lab.host(status()["gateway"].as_str().unwrap()).unwrap(), "gateway-lost"),
        (remote, "fenced"),
    ] {
        let boots = host.boot_count();
        host.power_off().unwrap();
        wait("the host is fenced", &|| host.boot_count() > boots);
        assert_eq!(assert_serves(step) == before, host.name() != remote.name(), "{step}");
    }

    remote.sh("kill $(pgrep -f 'rota-remoted [s]upervise')").unwrap();
    members.wait_state("node4", "offline").unwrap();
    run("wait --timeout 60");
    assert_eq!((service(), remote.boot_count()), (None, before.1 + 1));
    assert!(run("resource status svc").contains("Started node"));
}

#[test]
fn a_remote_node_of_44cc0599_works_with_new_members() {
    assert_mixed_remote_works(IMPORTED_RELEASE, "0.3.0", true);
}

#[test]
fn a_remote_node_of_d5a97af0_works_with_new_members() {
    assert_mixed_remote_works(PREVIOUS_RELEASE, "0.4.0", true);
}

#[test]
fn a_new_remote_node_works_with_members_of_d5a97af0() {
    assert_mixed_remote_works(PREVIOUS_RELEASE, "0.4.0", false);
}
