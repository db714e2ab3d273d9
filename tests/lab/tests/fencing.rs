//! Fencing under further failures: the service recovers, and the lost host is fenced once. Also checks that device
//! passwords stay private.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use rota_lab::{Cluster, Host, Lab, wait_until};

use crate::common::{ready, skipped};

const SOON: Duration = Duration::from_secs(60);

/// The fence agent of a simulated PDU. It hangs while `/run/hangs` exists, and is slow while `/run/slow` does.
const STRIP: &str = r#"#!/bin/sh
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
const SUPPLY: &str = r#"#!/bin/sh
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

fn words(line: &str) -> Vec<String> {
    line.split_whitespace().map(str::to_owned).collect()
}

fn rota(cluster: &Cluster<'_>, line: &str) -> String {
    cluster.rota(cluster.first().expect("a host"), &words(line)).expect(line)
}

/// Installs an agent on all hosts.
fn install(lab: &Lab, name: &str, agent: &str) {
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

/// Adds the PDU as fencing level `strip` for all hosts, and the BMCs as the other level.
fn levels(lab: &Lab, cluster: &Cluster<'_>, strip: u8, options: &str) {
    install(lab, "fence_lab", STRIP);
    rota(
        cluster,
        &format!("stonith create strip fence_lab pcmk_host_list=node1,node2,node3 {options}"),
    );
    for host in lab.hosts() {
        let name = host.name();
        rota(cluster, &format!("stonith level add {strip} {name} strip"));
        rota(cluster, &format!("stonith level add {} {name} fence-{name}", 3 - strip));
    }
    rota(cluster, "wait --timeout 60");
}

/// Asserts that the lost host rebooted exactly once, and no other host did.
fn fenced_once(lab: &Lab, cluster: &Cluster<'_>, lost: &Host, before: &[u32]) {
    wait_until("the fenced host is on again", SOON, || Ok(lost.is_on())).expect("on");
    cluster.wait_online(cluster.first().expect("a host"), 3).expect("all online");
    let expected: Vec<u32> = lab
        .hosts()
        .iter()
        .zip(before)
        .map(|(host, boots)| boots + u32::from(host.name() == lost.name()))
        .collect();
    assert_eq!(lab.boots(), expected, "{}", rota(cluster, "stonith history"));
}

#[test]
fn a_dead_bmc_leads_to_the_second_level() {
    if skipped() {
        return;
    }
    let lab = Lab::up(3).unwrap();
    let (cluster, probe, holder) = ready(&lab);
    levels(&lab, &cluster, 2, "");
    let (lost, boots) = (lab.host(&holder).unwrap(), lab.boots());
    lab.bmc_off(lost);
    let from = Instant::now();
    lab.isolate(lost).unwrap();
    let (new, outage) = probe.moved(&holder, from, SOON).unwrap();
    println!("{holder} -> {new} after {outage:?}");
    lab.heal().unwrap();
    fenced_once(&lab, &cluster, lost, &boots);
    let history = rota(&cluster, &format!("stonith history {holder}"));
    assert!(history.contains("fenced: strip (fence_lab)"), "{history}");
}

#[test]
fn hanging_device_times_out_and_the_next_level_is_used() {
    if skipped() {
        return;
    }
    let lab = Lab::up(3).unwrap();
    let (cluster, probe, holder) = ready(&lab);
    levels(&lab, &cluster, 1, "pcmk_off_timeout=2s pcmk_off_retries=1");
    for host in lab.hosts() {
        host.sh("touch /run/hangs").unwrap();
    }
    let (lost, boots) = (lab.host(&holder).unwrap(), lab.boots());
    let from = Instant::now();
    lab.isolate(lost).unwrap();
    let (new, outage) = probe.moved(&holder, from, SOON).unwrap();
    println!("{holder} -> {new} after {outage:?}");
    lab.heal().unwrap();
    fenced_once(&lab, &cluster, lost, &boots);
    let history = rota(&cluster, &format!("stonith history {holder}"));
    assert!(history.contains(&format!("fenced: fence-{holder}")), "{history}");
}

#[test]
fn two_supplies_are_off_together_and_both_on_again() {
    if skipped() {
        return;
    }
    let lab = Lab::up(3).unwrap();
    let (cluster, probe, holder) = ready(&lab);
    let supplies = lab.dir().join("supplies");
    std::fs::create_dir(&supplies).unwrap();
    install(&lab, "fence_supply", &SUPPLY.replace("SUPPLIES", &supplies.display().to_string()));
    let of_holder = ["a", "b"].map(|side| supplies.join(format!("{holder}.{side}")));
    for side in ["a", "b"] {
        for host in lab.hosts() {
            std::fs::write(supplies.join(format!("{}.{side}", host.name())), "").unwrap();
        }
        let create = format!("stonith create {side} fence_supply side={side}");
        rota(&cluster, &format!("{create} pcmk_host_list=node1,node2,node3"));
    }
    rota(&cluster, &format!("stonith level add 1 {holder} a b"));
    rota(&cluster, "wait --timeout 60");
    let (lost, boots) = (lab.host(&holder).unwrap(), lab.boots());
    let from = Instant::now();
    lab.isolate(lost).unwrap();
    let (new, outage) = probe.moved(&holder, from, SOON).unwrap();
    println!("{holder} -> {new} after {outage:?}");
    lab.heal().unwrap();
    fenced_once(&lab, &cluster, lost, &boots);
    assert!(of_holder.iter().all(|supply| supply.exists()), "a supply is off");
    let history = rota(&cluster, &format!("stonith history {holder}"));
    let proof = ["fenced: a (fence_supply)", "; b (fence_supply)"];
    assert!(proof.iter().all(|part| history.contains(part)), "{history}");
}

#[test]
fn dc_crash_during_fencing_causes_one_fencing() {
    if skipped() {
        return;
    }
    let lab = Lab::up(3).unwrap();
    let (cluster, probe, holder) = ready(&lab);
    levels(&lab, &cluster, 1, "");
    let (lost, boots) = (lab.host(&holder).unwrap(), lab.boots());
    for host in lab.hosts() {
        host.sh("touch /run/slow").unwrap();
    }
    let from = Instant::now();
    lab.isolate(lost).unwrap();
    let via = lab.hosts().iter().find(|host| host.name() != holder).unwrap();
    let mut dc = String::new();
    wait_until("the fencing is under way", SOON, || {
        let status = cluster.status(via)?;
        dc = status["dc"].as_str().unwrap_or_default().to_owned();
        let now = status["fencing_now"].as_array().map(Vec::len).unwrap_or_default();
        Ok(now > 0 && dc != holder)
    })
    .unwrap();
    println!("{dc} dies while it has {holder} fenced");
    cluster.kill_daemon(lab.host(&dc).unwrap()).unwrap();
    let (new, outage) = probe.moved(&holder, from, SOON).unwrap();
    println!("{holder} -> {new} after {outage:?}");
    lab.heal().unwrap();
    fenced_once(&lab, &cluster, lost, &boots);
}

#[test]
fn rebooted_host_is_not_fenced_for_its_previous_incarnation() {
    if skipped() {
        return;
    }
    let lab = Lab::up(3).unwrap();
    let (cluster, probe, holder) = ready(&lab);
    let (lost, boots) = (lab.host(&holder).unwrap(), lab.boots());
    lab.bmc_off(lost);
    let from = Instant::now();
    lost.power_off().unwrap();
    let via = cluster.first().unwrap();
    wait_until("it counts as lost", SOON, || {
        Ok(cluster.state_of(&holder, via)?.is_some_and(|state| state == "unclean"))
    })
    .unwrap();
    // The host is powered on manually, before its BMC returns.
    lost.power_on().unwrap();
    let (new, outage) =
        probe.moved(&holder, from, SOON).map_or((holder.clone(), from.elapsed()), |x| x);
    println!("{holder} -> {new} after {outage:?}");
    lab.bmc_on(lost).unwrap();
    cluster.wait_online(via, 3).unwrap();
    cluster.settle(via).unwrap();
    // Long enough to catch a delayed fencing.
    std::thread::sleep(Duration::from_secs(10));
    fenced_once(&lab, &cluster, lost, &boots);
}

#[test]
fn a_running_node_cannot_be_confirmed_while_its_fencing_is_delayed() {
    if skipped() {
        return;
    }
    let lab = Lab::up(3).unwrap();
    let (cluster, _, holder) = ready(&lab);
    rota(&cluster, &format!("stonith update fence-{holder} pcmk_delay_base=120"));
    rota(&cluster, "wait --timeout 60");
    let lost = lab.host(&holder).unwrap();
    let via = lab.hosts().iter().find(|host| host.name() != holder).unwrap();
    lab.isolate(lost).unwrap();
    let is_delayed = || Ok(cluster.status(via)?["fencing_now"][0]["target"] == holder.as_str());
    wait_until("the fencing waits for its delay", SOON, is_delayed).unwrap();

    let confirm = cluster.run(via, &format!("stonith confirm {holder} --i-verified-it-is-off"));
    let refusal = format!("{:#}", confirm.unwrap_err());
    assert!(refusal.contains(&format!("{holder} is powered on")), "{refusal}");
}

#[test]
fn the_log_names_nodes_after_a_join_a_fencing_and_a_reboot() {
    if skipped() {
        return;
    }
    let lab = Lab::up(3).unwrap();
    let (cluster, _, _) = ready(&lab);
    let boots = lab.boots();
    rota(&cluster, "stonith fence node3");
    fenced_once(&lab, &cluster, lab.host("node3").unwrap(), &boots);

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
    if skipped() {
        return;
    }
    let lab = Lab::up(3).unwrap();
    let (cluster, _probe, _) = ready(&lab);
    let file = lab.dir().join("secret");
    std::fs::write(&file, SECRET).unwrap();
    let is_over = AtomicBool::new(false);
    let seen = std::thread::scope(|scope| {
        let watch = scope.spawn(|| {
            let mut seen = Vec::new();
            // The time limit ends the thread if the test fails.
            let began = Instant::now();
            while !is_over.load(Ordering::Relaxed) && began.elapsed() < 2 * SOON {
                seen.extend(in_processes());
            }
            seen
        });
        levels(&lab, &cluster, 1, &format!("passwd_file={}", file.display()));
        let found = rota(&cluster, "stonith check");
        assert!(found.contains("every node can be fenced by 2 others"), "{found}");
        let done = rota(&cluster, "stonith fence node3");
        assert!(done.contains("strip (fence_lab)"), "{done}");
        is_over.store(true, Ordering::Relaxed);
        watch.join().unwrap()
    });
    assert_eq!(seen, Vec::<String>::new());
    for host in lab.hosts().iter().filter(|host| host.is_on()) {
        let root = host.first_process().unwrap().join("root");
        for place in ["etc/rota", "var/log", "var/lib/rota", "run"] {
            assert_eq!(in_files(&root.join(place)), Vec::<String>::new(), "{}", host.name());
        }
        // The Raft log and the history do not contain it in clear text either.
        let secret = String::from_utf8_lossy(SECRET);
        assert_eq!(
            host.sh(&format!("grep -rlF '{secret}' /var/lib/rota; true")).unwrap().trim(),
            ""
        );
    }
    let shown =
        rota(&cluster, "stonith config") + &rota(&cluster, "status") + &rota(&cluster, "history");
    assert!(!has(shown.as_bytes()), "{shown}");
    assert!(has(rota(&cluster, "cib query").as_bytes()), "it is not there at all");
}

fn has(bytes: &[u8]) -> bool {
    bytes.windows(SECRET.len()).any(|part| part == SECRET)
}

/// The processes with the secret in their arguments or environment.
fn in_processes() -> Vec<String> {
    let all = std::fs::read_dir("/proc").expect("processes").flatten().map(|entry| entry.path());
    let files = all.flat_map(|dir| [dir.join("cmdline"), dir.join("environ")]);
    let found = files.filter(|file| std::fs::read(file).is_ok_and(|text| has(&text)));
    found.map(|file| file.display().to_string()).collect()
}

/// The files with the secret that other users can read.
fn in_files(place: &Path) -> Vec<String> {
    let Ok(found) = std::fs::metadata(place) else { return Vec::new() };
    if found.is_dir() && found.mode() & 0o011 != 0 {
        let inside = std::fs::read_dir(place).into_iter().flatten().flatten();
        return inside.flat_map(|entry| in_files(&entry.path())).collect();
    }
    let is_open = found.is_file() && found.mode() & 0o044 != 0;
    let leaks = is_open && std::fs::read(place).is_ok_and(|text| has(&text));
    leaks.then(|| place.display().to_string()).into_iter().collect()
}
