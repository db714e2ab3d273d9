//! Two-node clusters, with and without a witness: no split brain, and no needless stop on the survivor.

use std::time::{Duration, Instant};

use rota_lab::{BootstrapOptions, Host, Lab};

use crate::common::fixture::{ClusterFixture, WAIT_TIMEOUT};
use crate::common::skip::should_skip;

/// Longer than `dc-deadtime`, followed by the beginning of each node's turn in a fence race.
const COLD_START_WAIT: Duration = Duration::from_secs(45);

/// The time for both nodes to complete an ARP check on the BMC network.
const ARP_CHECK_WAIT: Duration = Duration::from_secs(7);

fn start_fixture(lab: &Lab) -> ClusterFixture<'_> {
    let fixture = ClusterFixture::start(
        lab,
        BootstrapOptions { witness: lab.hosts().len() == 3, ..BootstrapOptions::default() },
    );
    // The test powers hosts on itself.
    fixture.run(fixture.host(1), "property set stonith-action=off");
    fixture
}

fn peer_of<'a>(fixture: &ClusterFixture<'a>, host: &Host) -> &'a Host {
    fixture.host(3 - usize::from(host.number()))
}

/// Applies a fault to the virtual IP's host, and checks that it is fenced and its peer takes over.
fn assert_failover<'a>(
    fixture: &ClusterFixture<'a>,
    description: &str,
    fault: impl FnOnce(&Host),
) -> &'a Host {
    let (old, from) = (fixture.vip_host(), Instant::now());
    fault(old);
    let (new, outage) = fixture
        .probe
        .wait_for_failover(old.name(), from, WAIT_TIMEOUT)
        .expect("another host answers");
    println!(
        "{} hosts, {description}: {} -> {new} after {outage:?}",
        fixture.lab.hosts().len(),
        old.name()
    );
    assert!(!old.is_on(), "it was not proven off");
    peer_of(fixture, old)
}

/// Applies a fault to another host, and checks that the service keeps its process.
fn assert_service_unaffected(
    fixture: &ClusterFixture<'_>,
    description: &str,
    victim: &Host,
    fault: impl FnOnce(&Host),
) {
    let (holder, from) = (fixture.vip_host(), Instant::now());
    let service = || holder.sh("pgrep -f '[r]ota-lab-tool names 7778'").expect("the service");
    let before = service();
    fault(victim);
    let state = || fixture.cluster.state_of(victim.name(), holder).ok().flatten();
    let is_offline = || Ok(state().as_deref() == Some("offline"));
    rota_lab::wait_until("the lost host is offline", WAIT_TIMEOUT, is_offline).expect(description);
    // Longer than the grace period without quorum.
    std::thread::sleep(Duration::from_secs(10));
    assert_eq!(service(), before, "{description}: the service was restarted");
    fixture.probe.ensure_sole_responder(holder.name(), from).expect(description);
    println!(
        "{} hosts, {description}: gap {:?}",
        fixture.lab.hosts().len(),
        fixture.probe.outage_since(from)
    );
}

fn check_power_cuts_and_isolation(fixture: &ClusterFixture<'_>) {
    let cut_power = |host: &Host| host.power_off().expect("it is off");
    let isolate = |host: &Host| fixture.lab.isolate(host).expect("a rule");
    let repair = || {
        fixture.lab.heal().expect("no rules");
        fixture.restore_all_hosts();
    };
    for _ in 0..2 {
        assert_failover(fixture, "power-cut", cut_power);
        repair();
    }
    for _ in 0..3 {
        assert_failover(fixture, "isolation", isolate);
        repair();
    }
    assert_service_unaffected(
        fixture,
        "power-cut of the other one",
        peer_of(fixture, fixture.vip_host()),
        cut_power,
    );
    repair();
    assert_service_unaffected(
        fixture,
        "isolation of the other one",
        peer_of(fixture, fixture.vip_host()),
        isolate,
    );
    repair();
}

fn check_cold_start(fixture: &ClusterFixture<'_>) {
    fixture.write_marker(fixture.host(1), 11);
    fixture.power_off_all();
    let boots: Vec<u32> = fixture.lab.boot_counts().iter().map(|boots| boots + 1).collect();
    fixture.restore_all_hosts();
    assert!(fixture.has_marker(fixture.host(2), 11));
    assert_eq!(fixture.lab.boot_counts(), boots, "somebody was fenced");
}

/// The survivor commits a change, all power fails, and the stale node boots first. Returns that node.
fn boot_stale_node_first<'a>(fixture: &ClusterFixture<'a>) -> &'a Host {
    let last = assert_failover(fixture, "power-cut", |host| host.power_off().expect("it is off"));
    fixture.write_marker(last, 12);
    fixture.power_off_all();
    let stale = peer_of(fixture, last);
    stale.power_on().expect("power");
    stale
}

fn assert_waits_for_peer(fixture: &ClusterFixture<'_>, host: &Host) {
    let from = Instant::now();
    std::thread::sleep(COLD_START_WAIT);
    assert!(
        !fixture.has_vip(host) && fixture.probe.responders_since(from).is_empty(),
        "it went on alone"
    );
    assert_eq!(fixture.cluster.status(host).expect("its status")["quorum"], false);
}

#[test]
fn arp_check_skips_the_fencing_delay_only_for_an_unreachable_peer() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(2).unwrap();
    let fixture = start_fixture(&lab);
    fixture.run(fixture.host(1), "property set fencing-arp-check=true");
    let found = |host: &Host, description: &str| {
        let has = || Ok(host.sh(&format!("grep -rqF '{description}' /var/log/rota")).is_ok());
        rota_lab::wait_until(description, WAIT_TIMEOUT, has).unwrap();
    };
    lab.hosts().iter().for_each(|host| found(host, "the ARP reachability check is available"));

    // Both reach the BMCs, so simultaneous fencing would power off both.
    lab.disconnect(fixture.host(1), fixture.host(2)).unwrap();
    let on = || lab.hosts().iter().filter(|host| host.is_on()).collect::<Vec<_>>();
    rota_lab::wait_until("one is off", WAIT_TIMEOUT, || Ok(on().len() < 2)).unwrap();
    std::thread::sleep(Duration::from_secs(2));
    let [survivor] = on()[..] else { panic!("both are off") };
    found(survivor, "cut_off=None");
    lab.heal().unwrap();
    fixture.restore_all_hosts();

    std::thread::sleep(2 * ARP_CHECK_WAIT);
    found(
        assert_failover(&fixture, "isolation", |host| lab.isolate(host).unwrap()),
        "cut_off=Some(Rival)",
    );
    fixture.assert_vip_exclusive();
}

#[test]
fn two_hosts() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(2).unwrap();
    let fixture = start_fixture(&lab);
    check_power_cuts_and_isolation(&fixture);
    check_cold_start(&fixture);

    // A node that boots alone must wait: its peer may have continued without it.
    fixture.power_off_all();
    fixture.host(1).power_on().unwrap();
    assert_waits_for_peer(&fixture, fixture.host(1));
    fixture.restore_all_hosts();

    let stale = boot_stale_node_first(&fixture);
    assert_waits_for_peer(&fixture, stale);
    fixture.restore_all_hosts();
    assert!(fixture.has_marker(stale, 12));
}

#[test]
fn two_hosts_survive_twenty_splits_with_reachable_bmcs() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(2).unwrap();
    let fixture = start_fixture(&lab);
    let (a, b) = (fixture.host(1), fixture.host(2));
    let on = || lab.hosts().iter().filter(|host| host.is_on()).collect::<Vec<_>>();
    for round in 0..20 {
        let (from, to) = if round % 2 == 0 { (a, b) } else { (b, a) };
        let kind = ["both ways", "one way", "one way, then both"][round % 3];
        match kind {
            "both ways" => lab.disconnect(a, b).unwrap(),
            _ => lab.drop_ring_traffic(&[(from, to)]).unwrap(),
        }
        if kind == "one way, then both" {
            // From 3 to 25 s: before and after the detection time, and in each node's turn.
            std::thread::sleep(Duration::from_millis(1500 * round as u64));
            lab.disconnect(a, b).unwrap();
        }
        rota_lab::wait_until("one node is off", WAIT_TIMEOUT, || Ok(on().len() < 2)).unwrap();
        // A power-off in the other direction would have taken effect by then.
        std::thread::sleep(Duration::from_secs(2));
        let [survivor] = on()[..] else { panic!("round {round}, {kind}: both nodes are off") };
        rota_lab::wait_until("the survivor serves", WAIT_TIMEOUT, || Ok(fixture.has_vip(survivor)))
            .unwrap();
        println!("split {round}, {kind}: {} survived", survivor.name());
        lab.heal().unwrap();
        fixture.restore_all_hosts();
    }
}

#[test]
fn a_restored_sole_voter_waits_for_its_running_peer() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(2).unwrap();
    let fixture = start_fixture(&lab);
    let (restored, current) = (fixture.host(1), fixture.host(2));
    let stop = |host: &Host| fixture.run(host, "cluster stop --force");
    stop(current);
    stop(restored);
    restored.sh("cp -a /var/lib/rota /var/lib/rota.image").unwrap();
    fixture.power_off_all();
    fixture.restore_all_hosts();
    fixture.write_marker(current, 11);

    stop(restored);
    restored.sh("rm -r /var/lib/rota && mv /var/lib/rota.image /var/lib/rota").unwrap();
    restored.power_off().unwrap();
    lab.disconnect(restored, current).unwrap();
    restored.power_on().unwrap();
    let waits = || {
        let status = fixture.cluster.status(restored).unwrap_or_default();
        Ok(status["warnings"].to_string().contains("the peer is powered on, but does not respond"))
    };
    rota_lab::wait_until("the restored node says why it waits", WAIT_TIMEOUT, waits).unwrap();
    let confirm = fixture.cluster.run(restored, "stonith confirm node2 --i-verified-it-is-off");
    assert!(format!("{:#}", confirm.unwrap_err()).contains("node2 is powered on"));
    assert!(fixture.has_vip(current) && !fixture.has_vip(restored));

    let boots = lab.boot_counts();
    lab.heal().unwrap();
    fixture.restore_all_hosts();
    assert!(fixture.has_marker(restored, 11) && fixture.has_marker(current, 11));
    assert_eq!(lab.boot_counts(), boots, "a node was fenced");
}

#[test]
fn two_hosts_with_a_witness_survive_power_cuts_and_isolation() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let fixture = start_fixture(&lab);
    let witness = fixture.host(3);
    check_power_cuts_and_isolation(&fixture);
    assert_service_unaffected(&fixture, "power-cut of the witness", witness, |host| {
        host.power_off().unwrap()
    });
    fixture.restore_all_hosts();
    check_cold_start(&fixture);

    // A node that boots with the witness has quorum.
    fixture.power_off_all();
    let from = Instant::now();
    [fixture.host(1), witness].iter().for_each(|host| host.power_on().unwrap());
    rota_lab::wait_until("it goes on", WAIT_TIMEOUT, || Ok(fixture.has_vip(fixture.host(1))))
        .unwrap();
    println!("3 hosts, one cold: the address is there after {:?}", from.elapsed());
    fixture.restore_all_hosts();

    let stale = boot_stale_node_first(&fixture);
    witness.power_on().unwrap();
    rota_lab::wait_until("it goes on", WAIT_TIMEOUT, || Ok(fixture.has_vip(stale))).unwrap();
    assert!(fixture.has_marker(stale, 12), "the witness had it");
    fixture.restore_all_hosts();
}
