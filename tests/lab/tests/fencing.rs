//! Fencing under further failures: the service recovers, and the lost host is fenced once. Also checks that device
//! passwords stay private.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use rota_lab::{Cluster, Host, Lab, wait_until};

use crate::common::{should_skip, start_vip_cluster};

const WAIT_TIMEOUT: Duration = Duration::from_secs(60);

/// The fence agent of a simulated PDU. It hangs while `/run/hangs` exists, and is slow while `/run/slow` does.
const PDU_AGENT: &str = r#"#!/bin/sh
if [ "$1" = -o ]; then
    echo '<resource-agent name="fence_lab"><parameters><parameter name="port"/><parameter name="passwd"/></parameters><actions>'
    for action in on off status monitor; do echo "<action name=\"$action\"/>"; done
    echo '</actions></resource-agent>'
    exit
fi
while read -r line; do
    case $line in action=*) action=${line#*=};; port=*) port=${line#*=};; esac
done
power() { TOOL power SOCKET "$port" "$@"; }
case $action in
monitor) exit 0;;
status) case $(power get power) in *1*) exit 0;; *) exit 2;; esac;;
off) [ -e /run/hangs ] && sleep 1000; [ -e /run/slow ] && sleep 4; power set power 0;;
on) power set power 1;;
esac
"#;

/// One of a host's two supplies. The host is on while either is.
const POWER_SUPPLY_AGENT: &str = r#"#!/bin/sh
if [ "$1" = -o ]; then
    echo '<resource-agent name="fence_supply"><parameters><parameter name="port"/><parameter name="side"/></parameters><actions>'
    for action in on off status monitor; do echo "<action name=\"$action\"/>"; done
    echo '</actions></resource-agent>'
    exit
fi
while read -r line; do
    case $line in action=*) action=${line#*=};; port=*) port=${line#*=};; side=*) side=${line#*=};; esac
done
power() { TOOL power SOCKET "$port" set power "$1"; }
case $action in
monitor) exit 0;;
status) [ -e "SUPPLIES/$port.$side" ] && exit 0 || exit 2;;
off) rm -f "SUPPLIES/$port.$side"; [ -e "SUPPLIES/$port.a" ] || [ -e "SUPPLIES/$port.b" ] || power 0;;
on) touch "SUPPLIES/$port.$side"; power 1;;
esac
"#;

fn split_args(line: &str) -> Vec<String> {
    line.split_whitespace().map(str::to_owned).collect()
}

fn run_rota(cluster: &Cluster<'_>, line: &str) -> String {
    cluster.run_rota(cluster.first_powered_host().expect("a host"), &split_args(line)).expect(line)
}

/// Installs an agent on all hosts.
fn install_agent(lab: &Lab, name: &str, agent: &str) {
    let agent = agent
        .replace("TOOL", env!("CARGO_BIN_EXE_rota-lab-tool"))
        .replace("SOCKET", &lab.power_socket().display().to_string());
    for host in lab.hosts() {
        let install = format!(
            "mkdir /run/sbin && cat > /run/sbin/{name} <<'END'\n{agent}END\n\
             chmod 755 /run/sbin/{name}\n\
             mount -t overlay overlay -o lowerdir=/run/sbin:/usr/sbin /usr/sbin"
        );
        host.sh(&install).expect("installed");
    }
}

/// Adds the PDU as fencing level `pdu_level` for all hosts, and the BMCs as the other level.
fn configure_fencing_levels(lab: &Lab, cluster: &Cluster<'_>, pdu_level: u8, options: &str) {
    install_agent(lab, "fence_lab", PDU_AGENT);
    run_rota(
        cluster,
        &format!("stonith create strip fence_lab pcmk_host_list=node1,node2,node3 {options}"),
    );
    for host in lab.hosts() {
        let name = host.name();
        run_rota(cluster, &format!("stonith level add {pdu_level} {name} strip"));
        run_rota(cluster, &format!("stonith level add {} {name} fence-{name}", 3 - pdu_level));
    }
    run_rota(cluster, "wait --timeout 60");
}

/// Asserts that the lost host rebooted exactly once, and no other host did.
fn assert_fenced_once(lab: &Lab, cluster: &Cluster<'_>, lost: &Host, boots_before: &[u32]) {
    wait_until("the fenced host is on again", WAIT_TIMEOUT, || Ok(lost.is_on())).expect("on");
    cluster.wait_online(cluster.first_powered_host().expect("a host"), 3).expect("all online");
    let expected: Vec<u32> = lab
        .hosts()
        .iter()
        .zip(boots_before)
        .map(|(host, boots)| boots + u32::from(host.name() == lost.name()))
        .collect();
    assert_eq!(lab.boot_counts(), expected, "{}", run_rota(cluster, "stonith history"));
}

#[test]
fn a_dead_bmc_leads_to_the_second_level() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, probe, holder) = start_vip_cluster(&lab);
    configure_fencing_levels(&lab, &cluster, 2, "");
    let (lost, boots) = (lab.host(&holder).unwrap(), lab.boot_counts());
    lab.bmc_off(lost);
    let from = Instant::now();
    lab.isolate(lost).unwrap();
    let (new, outage) = probe.wait_for_failover(&holder, from, WAIT_TIMEOUT).unwrap();
    println!("{holder} -> {new} after {outage:?}");
    lab.heal().unwrap();
    assert_fenced_once(&lab, &cluster, lost, &boots);
    let history = run_rota(&cluster, &format!("stonith history {holder}"));
    assert!(history.contains("fenced: strip (fence_lab)"), "{history}");
}

#[test]
fn hanging_device_times_out_and_the_next_level_is_used() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, probe, holder) = start_vip_cluster(&lab);
    configure_fencing_levels(&lab, &cluster, 1, "pcmk_off_timeout=2s pcmk_off_retries=1");
    for host in lab.hosts() {
        host.sh("touch /run/hangs").unwrap();
    }
    let (lost, boots) = (lab.host(&holder).unwrap(), lab.boot_counts());
    let from = Instant::now();
    lab.isolate(lost).unwrap();
    let (new, outage) = probe.wait_for_failover(&holder, from, WAIT_TIMEOUT).unwrap();
    println!("{holder} -> {new} after {outage:?}");
    lab.heal().unwrap();
    assert_fenced_once(&lab, &cluster, lost, &boots);
    let history = run_rota(&cluster, &format!("stonith history {holder}"));
    assert!(history.contains(&format!("fenced: fence-{holder}")), "{history}");
}

#[test]
fn two_supplies_are_off_together_and_both_on_again() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, probe, holder) = start_vip_cluster(&lab);
    let supplies = lab.dir().join("supplies");
    std::fs::create_dir(&supplies).unwrap();
    install_agent(
        &lab,
        "fence_supply",
        &POWER_SUPPLY_AGENT.replace("SUPPLIES", &supplies.display().to_string()),
    );
    let of_holder = ["a", "b"].map(|side| supplies.join(format!("{holder}.{side}")));
    for side in ["a", "b"] {
        for host in lab.hosts() {
            std::fs::write(supplies.join(format!("{}.{side}", host.name())), "").unwrap();
        }
        let create = format!("stonith create {side} fence_supply side={side}");
        run_rota(&cluster, &format!("{create} pcmk_host_list=node1,node2,node3"));
    }
    run_rota(&cluster, &format!("stonith level add 1 {holder} a b"));
    run_rota(&cluster, "wait --timeout 60");
    let (lost, boots) = (lab.host(&holder).unwrap(), lab.boot_counts());
    let from = Instant::now();
    lab.isolate(lost).unwrap();
    let (new, outage) = probe.wait_for_failover(&holder, from, WAIT_TIMEOUT).unwrap();
    println!("{holder} -> {new} after {outage:?}");
    lab.heal().unwrap();
    assert_fenced_once(&lab, &cluster, lost, &boots);
    assert!(of_holder.iter().all(|supply| supply.exists()), "a supply is off");
    let history = run_rota(&cluster, &format!("stonith history {holder}"));
    let proof = ["fenced: a (fence_supply)", "; b (fence_supply)"];
    assert!(proof.iter().all(|part| history.contains(part)), "{history}");
}

#[test]
fn dc_crash_during_fencing_causes_one_fencing() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, probe, holder) = start_vip_cluster(&lab);
    configure_fencing_levels(&lab, &cluster, 1, "");
    let (lost, boots) = (lab.host(&holder).unwrap(), lab.boot_counts());
    for host in lab.hosts() {
        host.sh("touch /run/slow").unwrap();
    }
    let from = Instant::now();
    lab.isolate(lost).unwrap();
    let via = lab.hosts().iter().find(|host| host.name() != holder).unwrap();
    let mut dc = String::new();
    wait_until("the fencing is under way", WAIT_TIMEOUT, || {
        let status = cluster.status(via)?;
        dc = status["dc"].as_str().unwrap_or_default().to_owned();
        let now = status["fencing_now"].as_array().map(Vec::len).unwrap_or_default();
        Ok(now > 0 && dc != holder)
    })
    .unwrap();
    println!("{dc} dies while it has {holder} fenced");
    cluster.kill_daemon(lab.host(&dc).unwrap()).unwrap();
    let (new, outage) = probe.wait_for_failover(&holder, from, WAIT_TIMEOUT).unwrap();
    println!("{holder} -> {new} after {outage:?}");
    lab.heal().unwrap();
    assert_fenced_once(&lab, &cluster, lost, &boots);
}

#[test]
fn rebooted_host_is_not_fenced_for_its_previous_incarnation() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, probe, holder) = start_vip_cluster(&lab);
    let (lost, boots) = (lab.host(&holder).unwrap(), lab.boot_counts());
    lab.bmc_off(lost);
    let from = Instant::now();
    lost.power_off().unwrap();
    let via = cluster.first_powered_host().unwrap();
    wait_until("it counts as lost", WAIT_TIMEOUT, || {
        Ok(cluster.state_of(&holder, via)?.is_some_and(|state| state == "unclean"))
    })
    .unwrap();
    // The host is powered on manually, before its BMC returns.
    lost.power_on().unwrap();
    let (new, outage) = probe
        .wait_for_failover(&holder, from, WAIT_TIMEOUT)
        .map_or((holder.clone(), from.elapsed()), |x| x);
    println!("{holder} -> {new} after {outage:?}");
    lab.bmc_on(lost).unwrap();
    cluster.wait_online(via, 3).unwrap();
    cluster.settle(via).unwrap();
    // Long enough to catch a delayed fencing.
    std::thread::sleep(Duration::from_secs(10));
    assert_fenced_once(&lab, &cluster, lost, &boots);
}

#[test]
fn a_running_node_cannot_be_confirmed_while_its_fencing_is_delayed() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, _, holder) = start_vip_cluster(&lab);
    run_rota(&cluster, &format!("stonith update fence-{holder} pcmk_delay_base=120"));
    run_rota(&cluster, "wait --timeout 60");
    let lost = lab.host(&holder).unwrap();
    let via = lab.hosts().iter().find(|host| host.name() != holder).unwrap();
    lab.isolate(lost).unwrap();
    let is_delayed = || Ok(cluster.status(via)?["fencing_now"][0]["target"] == holder.as_str());
    wait_until("the fencing waits for its delay", WAIT_TIMEOUT, is_delayed).unwrap();

    let confirm = cluster.run(via, &format!("stonith confirm {holder} --i-verified-it-is-off"));
    let refusal = format!("{:#}", confirm.unwrap_err());
    assert!(refusal.contains(&format!("{holder} is powered on")), "{refusal}");
}

#[test]
fn the_log_names_nodes_after_a_join_a_fencing_and_a_reboot() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, _, _) = start_vip_cluster(&lab);
    let boots = lab.boot_counts();
    run_rota(&cluster, "stonith fence node3");
    assert_fenced_once(&lab, &cluster, lab.host("node3").unwrap(), &boots);

    for host in lab.hosts() {
        let events = host.sh("grep logging::events /var/log/rota/rotad.log").unwrap();
        assert!(events.contains("node1 is the Raft leader"), "{events}");
        assert!((1..=3).all(|id| !events.contains(&format!(" node {id} "))), "{events}");
    }
}

/// In the configuration of this test, and nowhere else on this machine.
const SECRET: &[u8] = b"only-the-strip-knows-7f3a";

#[test]
fn a_password_is_seen_by_no_other_user() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, _probe, _) = start_vip_cluster(&lab);
    let file = lab.dir().join("secret");
    std::fs::write(&file, SECRET).unwrap();
    let is_over = AtomicBool::new(false);
    let seen = std::thread::scope(|scope| {
        let watch = scope.spawn(|| {
            let mut seen = Vec::new();
            // The time limit ends the thread if the test fails.
            let began = Instant::now();
            while !is_over.load(Ordering::Relaxed) && began.elapsed() < 2 * WAIT_TIMEOUT {
                seen.extend(processes_leaking_secret());
            }
            seen
        });
        configure_fencing_levels(&lab, &cluster, 1, &format!("passwd_file={}", file.display()));
        let found = run_rota(&cluster, "stonith check");
        assert!(found.contains("every node can be fenced by 2 others"), "{found}");
        let done = run_rota(&cluster, "stonith fence node3");
        assert!(done.contains("strip (fence_lab)"), "{done}");
        is_over.store(true, Ordering::Relaxed);
        watch.join().unwrap()
    });
    assert_eq!(seen, Vec::<String>::new());
    for host in lab.hosts().iter().filter(|host| host.is_on()) {
        let root = host.init_proc_dir().unwrap().join("root");
        for path in ["etc/rota", "var/log", "var/lib/rota", "run"] {
            assert_eq!(
                files_leaking_secret(&root.join(path)),
                Vec::<String>::new(),
                "{}",
                host.name()
            );
        }
        // The Raft log and the history do not contain it in clear text either.
        let secret = String::from_utf8_lossy(SECRET);
        assert_eq!(
            host.sh(&format!("grep -rlF '{secret}' /var/lib/rota; true")).unwrap().trim(),
            ""
        );
    }
    let shown = run_rota(&cluster, "stonith config")
        + &run_rota(&cluster, "status")
        + &run_rota(&cluster, "history");
    assert!(!contains_secret(shown.as_bytes()), "{shown}");
    assert!(contains_secret(run_rota(&cluster, "cib query").as_bytes()), "it is not there at all");
}

fn contains_secret(bytes: &[u8]) -> bool {
    bytes.windows(SECRET.len()).any(|part| part == SECRET)
}

/// The processes with the secret in their arguments or environment.
fn processes_leaking_secret() -> Vec<String> {
    let all = std::fs::read_dir("/proc").expect("processes").flatten().map(|entry| entry.path());
    let files = all.flat_map(|dir| [dir.join("cmdline"), dir.join("environ")]);
    let found = files.filter(|file| std::fs::read(file).is_ok_and(|text| contains_secret(&text)));
    found.map(|file| file.display().to_string()).collect()
}

/// The files with the secret that other users can read.
fn files_leaking_secret(path: &Path) -> Vec<String> {
    let Ok(found) = std::fs::metadata(path) else { return Vec::new() };
    if found.is_dir() && found.mode() & 0o011 != 0 {
        let inside = std::fs::read_dir(path).into_iter().flatten().flatten();
        return inside.flat_map(|entry| files_leaking_secret(&entry.path())).collect();
    }
    let is_open = found.is_file() && found.mode() & 0o044 != 0;
    let leaks = is_open && std::fs::read(path).is_ok_and(|text| contains_secret(&text));
    leaks.then(|| path.display().to_string()).into_iter().collect()
}
