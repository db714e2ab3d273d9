//! The package on hosts with systemd: routine administration causes only minimal outages.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use rota_lab::{BMC_PASSWORD, BMC_USER, Host, Init, Lab, NAME_PORT, VIP, wait_until};

use crate::common::skip::should_skip;

/// The outage limit for a planned move. Pacemaker's virtual IP agent alone needs 0.4 s.
const MOVE_OUTAGE_MAX: Duration = Duration::from_millis(600);

/// The outage limit when nothing moves: one lost request.
const BASELINE_OUTAGE_MAX: Duration = Duration::from_millis(300);

/// The outage limit for a failover with fencing, on a busy machine.
const FAILOVER_OUTAGE_MAX: Duration = Duration::from_secs(5);

/// The package of the programs under test.
pub fn build_package(dir: &Path) -> String {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../packaging/deb");
    let programs = std::env::var_os("ROTA_BIN_DIR").map_or_else(
        || {
            let own = std::env::current_exe().expect("this test");
            own.ancestors().nth(2).expect("a build directory").to_owned()
        },
        Into::into,
    );
    let made = Command::new(script)
        .arg(dir)
        .env("ROTA_BIN_DIR", programs)
        .env("ROTA_DEB_COMPRESSION", "none")
        .status();
    assert!(made.expect("packaging/deb").success());
    let files = std::fs::read_dir(dir).expect("its directory").flatten();
    let mut packages = files.filter(|file| file.path().extension().is_some_and(|e| e == "deb"));
    packages.next().expect("a package").path().display().to_string()
}

/// Creates a cluster as the manual describes.
pub fn install_cluster(lab: &Lab, package: &str) {
    let (first, others) = lab.hosts().split_first().expect("hosts");
    for host in lab.hosts() {
        host.sh("systemctl is-system-running --wait || true").expect("systemd");
        host.sh(&format!("dpkg -i {package}")).expect("the package is installed");
    }
    let link = |host: &Host| format!("--link 10.10.0.{0} --link 10.10.1.{0}", 10 + host.number());
    first.sh(&format!("rota cluster init lab {}", link(first))).expect("init");
    for host in others {
        let line = first.sh("rota cluster token").expect("token");
        let token = line.split_whitespace().last().expect("a join line");
        host.sh(&format!("rota cluster join {token} {}", link(host))).expect("join");
    }
    for host in lab.hosts() {
        host.sh("rota cluster enable").expect("enable");
        let (name, bmc_octet) = (host.name(), 10 + host.number());
        let device = format!(
            "rota stonith create fence-{name} fence_rota_ipmi ip=10.10.9.{bmc_octet} username={BMC_USER} \
             password={BMC_PASSWORD} pcmk_host_list={name}"
        );
        first.sh(&device).expect("a fence device");
    }
    let address = format!("rota resource create vip ocf:rota:vip ip={VIP}/24 --wait");
    first.sh(&address).expect("the address");
}

pub fn is_healthy(host: &Host) -> bool {
    let status = host.sh("rota status").unwrap_or_default();
    status.contains("3 of 3 nodes online") && status.contains("4 of 4 resources active")
}

/// A reload with invalid settings must fail visibly, and leave the daemon running.
fn assert_invalid_reload_fails(host: &Host) {
    let settings = "/etc/rota/rotad.toml";
    host.sh(&format!("cp -p {settings} /root/ && sed -i '1i metrics = nonsense' {settings}"))
        .expect("a slip");
    host.sh("systemctl reload rotad").expect_err("nobody is told");
    host.sh("systemctl is-active rotad").expect("it goes on");
    host.sh(&format!("cp -p /root/rotad.toml {settings} && systemctl reload rotad"))
        .expect("it is mended");
}

/// With an hourly monitor only a systemd signal can reveal the failure, even after D-Bus and systemd restart.
fn assert_unit_failure_detected(host: &Host) {
    let unit = "printf '[Service]\\nExecStart=/bin/sleep 1d\\n' >/etc/systemd/system/nap@.service";
    let create = format!(
        "rota resource create nap systemd:nap@a-1 op monitor interval=1h --disabled && rota constraint location \
         nap prefers {} && rota resource enable nap --wait",
        host.name()
    );
    host.sh(&format!("{unit} && systemctl daemon-reload && {create}")).expect("a unit");
    let pid = || host.sh("systemctl show -P MainPID nap@a-1").expect("systemd").trim().to_owned();
    for before in ["true", "systemctl daemon-reexec", "systemctl restart dbus && sleep 7"] {
        host.sh(&format!("{before} && rota wait")).expect(before);
        let (old, from) = (pid(), Instant::now());
        host.sh(&format!("kill -9 {old}")).expect("it ran");
        let is_back = || Ok(![old.as_str(), "0"].contains(&pid().as_str()));
        wait_until("the unit", Duration::from_secs(30), is_back).expect(before);
        println!("a killed unit runs again after {:?}", from.elapsed());
    }
    host.sh("rota resource delete nap --wait").expect("it goes");
}

#[test]
fn hosts_are_rebooted_upgraded_stopped_and_lose_their_power() {
    if should_skip() {
        return;
    }
    let lab = Lab::start_with_init(3, Init::Systemd).expect("a lab");
    let package = build_package(lab.dir());
    let began = Instant::now();
    install_cluster(&lab, &package);
    let probe = lab.probe(format!("{VIP}:{NAME_PORT}").parse().expect("address")).expect("probe");
    let size = lab.hosts()[0].sh("stat -c %s /usr/lib/rota/rotad").expect("the daemon");
    println!("from nothing to the address: {:?}; rotad has {} bytes", began.elapsed(), size.trim());
    let holder = || {
        let name = probe.wait_until_stable(Duration::from_secs(20)).expect("the address answers");
        lab.host(&name).expect("its host")
    };
    let wait_healthy = |description: &str| {
        let whole = || Ok(lab.hosts().iter().all(|host| is_healthy(host)));
        wait_until(description, Duration::from_secs(60), whole).expect("all are back");
    };
    let assert_outage = |description: &str, limit: Duration, act: &dyn Fn(&Host)| {
        let (host, from) = (holder(), Instant::now());
        act(host);
        wait_healthy(description);
        let outage = probe.outage_since(from);
        println!("{description} of {}: {outage:?}", host.name());
        assert!(outage < limit, "{description}: {outage:?}");
    };
    assert_outage("an upgrade", BASELINE_OUTAGE_MAX, &|host| {
        host.sh(&format!("dpkg -i {package}")).expect("it is installed again");
    });
    assert_outage("a slip", BASELINE_OUTAGE_MAX, &assert_invalid_reload_fails);
    assert_unit_failure_detected(&lab.hosts()[0]);
    assert_outage("a reboot", MOVE_OUTAGE_MAX, &|host| {
        host.reboot(Duration::from_secs(60)).expect("it boots again");
    });
    assert_outage("a stop", MOVE_OUTAGE_MAX, &|host| {
        host.sh("systemctl stop rotad && systemctl start rotad").expect("systemctl");
    });
    assert_outage("a removal", MOVE_OUTAGE_MAX, &|host| {
        host.sh(&format!("dpkg -r rota && dpkg -i {package}")).expect("it is installed again");
        host.sh("systemctl is-enabled rotad").expect("it would stay away after the next boot");
        host.sh("systemctl start rotad").expect("systemctl");
    });
    let fenced = lab.hosts()[0].sh("rota stonith history").expect("history");
    assert!(!fenced.contains("fenced: "), "{fenced}");
    assert_outage("a power-cut", FAILOVER_OUTAGE_MAX, &|host| host.power_off().expect("it is off"));
}

#[test]
fn the_unit_sends_a_last_message_at_a_shutdown_but_not_at_a_restart() {
    if should_skip() {
        return;
    }
    let lab = Lab::start_with_init(2, Init::Systemd).expect("a lab");
    install_cluster(&lab, &build_package(lab.dir()));
    let [peer, host] = lab.hosts() else { panic!("two hosts") };
    peer.sh("rota cluster timing 30s").expect("the timing");
    // The daemon ignores this signal, so systemd kills it after the timeout.
    let short_stop = "mkdir /run/systemd/system/rotad.service.d && cd /run/systemd/system/rotad.service.d && \
                      printf '[Service]\\nTimeoutStopSec=2s\\nKillSignal=SIGWINCH\\n' >stop.conf && systemctl daemon-reload";
    host.sh(short_stop).expect("a drop-in");
    let pid = "$(systemctl show -P MainPID rotad)";
    for restart in [format!("kill -9 {pid}; sleep 0.5"), "systemctl restart rotad".to_owned()] {
        host.sh(&restart).expect(&restart);
        let is_back = || Ok(host.sh("rota status").is_ok_and(|it| it.contains("has quorum")));
        wait_until(&restart, Duration::from_secs(60), is_back).expect("it is restarted");
    }
    assert!(
        !host.sh("journalctl -u rotad").expect("the journal").contains("sent the last message")
    );
    peer.sh("rota wait").expect("the node has rejoined");
    let is_received = || Ok(peer.sh("journalctl -u rotad")?.contains("its daemon is dead"));
    // The command may be killed before it returns.
    let _ = host.sh("systemctl --no-block poweroff");
    wait_until("the last message", Duration::from_secs(60), is_received).expect("it arrives");
}

/// Creates the same cluster with the installed `pcs`. Returns the number of commands.
fn create_pcs_cluster(lab: &Lab) -> usize {
    let first = &lab.hosts()[0];
    let mut commands = 0;
    let mut run = |host: &Host, line: &str| {
        host.sh(line).expect(line);
        commands += 1;
    };
    for host in lab.hosts() {
        host.sh("systemctl is-system-running --wait || true").expect("systemd");
        // Debian's packages come with a cluster of their own.
        run(host, "pcs cluster destroy");
        run(host, "echo hacluster:secret | chpasswd");
        run(host, "systemctl enable --now pcsd");
    }
    let all = |each: &dyn Fn(&str, u8) -> String| {
        let hosts = lab.hosts().iter().map(|host| each(host.name(), 10 + host.number()));
        hosts.collect::<Vec<_>>()
    };
    let names = all(&|name, number| format!("{name} addr=10.10.0.{number}")).join(" ");
    run(first, &format!("pcs host auth {names} -u hacluster -p secret"));
    let links = all(&|name, n| format!("{name} addr=10.10.0.{n} addr=10.10.1.{n}")).join(" ");
    run(first, &format!("pcs cluster setup lab {links} --start --enable --wait=180"));
    for device in all(&|name, bmc_octet| {
        format!(
            "pcs stonith create fence-{name} fence_ipmilan ip=10.10.9.{bmc_octet} username={BMC_USER} \
             password={BMC_PASSWORD} lanplus=1 pcmk_host_list={name}"
        )
    }) {
        run(first, &device);
    }
    run(
        first,
        &format!("pcs resource create vip ocf:heartbeat:IPaddr2 ip={VIP} cidr_netmask=24 --wait"),
    );
    commands
}

#[test]
#[ignore = "figures of the peer: wants pcs, pacemaker and fence-agents on this machine"]
fn setup_and_reboot_times_of_pcs_are_measured() {
    let lab = Lab::start_with_init(3, Init::Systemd).expect("a lab");
    let began = Instant::now();
    let commands = create_pcs_cluster(&lab);
    println!("pcs, from its packages to the address: {commands} commands, {:?}", began.elapsed());
    let probe = lab.probe(format!("{VIP}:{NAME_PORT}").parse().expect("address")).expect("probe");
    let name = probe.wait_until_stable(Duration::from_secs(20)).expect("the address answers");
    let from = Instant::now();
    lab.host(&name).expect("its host").reboot(Duration::from_secs(180)).expect("it boots again");
    probe.wait_until_stable(Duration::from_secs(60)).expect("the address answers");
    println!("pcs, a reboot of {name}: {:?}", probe.outage_since(from));
}
