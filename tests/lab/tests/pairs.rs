//! Two-node clusters, with and without a witness: no split brain, and no needless stop on the survivor.

use std::time::{Duration, Instant};

use rota_lab::{Founding, Host, Lab};

use crate::common::life::{Life, SOON};
use crate::common::skip::skipped;

/// Longer than any startup wait.
const COLD_START: Duration = Duration::from_secs(25);

/// The time for both nodes to complete an ARP check on the BMC network.
const REHEARSED: Duration = Duration::from_secs(7);

fn begin(lab: &Lab) -> Life<'_> {
    let life =
        Life::begin(lab, Founding { witness: lab.hosts().len() == 3, ..Founding::default() });
    // The test powers hosts on itself.
    life.run(life.host(1), "property set stonith-action=off");
    life
}

fn other<'a>(life: &Life<'a>, host: &Host) -> &'a Host {
    life.host(3 - usize::from(host.number()))
}

/// Applies a fault to the virtual IP's host, and checks that it is fenced and its peer takes over.
fn moves<'a>(life: &Life<'a>, what: &str, act: impl FnOnce(&Host)) -> &'a Host {
    let (old, from) = (life.holder(), Instant::now());
    act(old);
    let (new, outage) = life.probe.moved(old.name(), from, SOON).expect("another host answers");
    println!("{} hosts, {what}: {} -> {new} after {outage:?}", life.lab.hosts().len(), old.name());
    assert!(!old.is_on(), "it was not proven off");
    other(life, old)
}

/// Applies a fault to another host, and checks that the service keeps its process.
fn stays(life: &Life<'_>, what: &str, victim: &Host, act: impl FnOnce(&Host)) {
    let (holder, from) = (life.holder(), Instant::now());
    let service = || holder.sh("pgrep -f '[r]ota-lab-tool names 7778'").expect("the service");
    let before = service();
    act(victim);
    // Longer than the grace period without quorum, and than the two-node fencing delay.
    std::thread::sleep(Duration::from_secs(10));
    assert_eq!(service(), before, "{what}: the service was restarted");
    life.probe.only(holder.name(), from).expect(what);
    println!("{} hosts, {what}: gap {:?}", life.lab.hosts().len(), life.probe.outage_since(from));
}

fn cuts(life: &Life<'_>) {
    let cut_power = |host: &Host| host.power_off().expect("it is off");
    let isolate = |host: &Host| life.lab.isolate(host).expect("a rule");
    let mended = || {
        life.lab.heal().expect("no rules");
        life.whole();
    };
    for _ in 0..2 {
        moves(life, "power-cut", cut_power);
        mended();
    }
    for _ in 0..3 {
        moves(life, "isolation", isolate);
        mended();
    }
    stays(life, "power-cut of the other one", other(life, life.holder()), cut_power);
    mended();
    stays(life, "isolation of the other one", other(life, life.holder()), isolate);
    mended();
}

fn both_cold(life: &Life<'_>) {
    life.write(life.host(1), 11);
    life.blackout();
    let boots: Vec<u32> = life.lab.boots().iter().map(|boots| boots + 1).collect();
    life.whole();
    assert!(life.has(life.host(2), 11));
    assert_eq!(life.lab.boots(), boots, "somebody was fenced");
}

/// The survivor commits a change, all power fails, and the stale node boots first. Returns that node.
fn alternates<'a>(life: &Life<'a>) -> &'a Host {
    let last = moves(life, "power-cut", |host| host.power_off().expect("it is off"));
    life.write(last, 12);
    life.blackout();
    let stale = other(life, last);
    stale.power_on().expect("power");
    stale
}

fn waits_alone(life: &Life<'_>, host: &Host) {
    let from = Instant::now();
    std::thread::sleep(COLD_START);
    assert!(!life.holds(host) && life.probe.seen_since(from).is_empty(), "it went on alone");
    assert_eq!(life.cluster.status(host).expect("its status")["quorum"], false);
}

#[test]
fn arp_check_skips_the_fencing_delay_only_for_an_unreachable_peer() {
    if skipped() {
        return;
    }
    let lab = Lab::up(2).unwrap();
    let life = begin(&lab);
    life.run(life.host(1), "property set fencing-arp-check=true");
    let found = |host: &Host, what: &str| {
        let has = || Ok(host.sh(&format!("grep -rqF '{what}' /var/log/rota")).is_ok());
        rota_lab::wait_until(what, SOON, has).unwrap();
    };
    lab.hosts().iter().for_each(|host| found(host, "the ARP reachability check is available"));

    // Both reach the BMCs, so simultaneous fencing would power off both.
    lab.part(life.host(1), life.host(2)).unwrap();
    let on = || lab.hosts().iter().filter(|host| host.is_on()).collect::<Vec<_>>();
    rota_lab::wait_until("one is off", SOON, || Ok(on().len() < 2)).unwrap();
    std::thread::sleep(Duration::from_secs(2));
    let [survivor] = on()[..] else { panic!("both are off") };
    found(survivor, "cut_off=None");
    lab.heal().unwrap();
    life.whole();

    std::thread::sleep(2 * REHEARSED);
    found(moves(&life, "isolation", |host| lab.isolate(host).unwrap()), "cut_off=Some(Rival)");
    life.never_two();
}

#[test]
fn two_hosts() {
    if skipped() {
        return;
    }
    let lab = Lab::up(2).unwrap();
    let life = begin(&lab);
    cuts(&life);
    both_cold(&life);

    // A node that boots alone must wait: its peer may have continued without it.
    life.blackout();
    life.host(1).power_on().unwrap();
    waits_alone(&life, life.host(1));
    life.whole();

    let stale = alternates(&life);
    waits_alone(&life, stale);
    life.whole();
    assert!(life.has(stale, 12));
}

#[test]
fn two_hosts_survive_twenty_splits_with_reachable_bmcs() {
    if skipped() {
        return;
    }
    let lab = Lab::up(2).unwrap();
    let life = begin(&lab);
    let (a, b) = (life.host(1), life.host(2));
    let on = || lab.hosts().iter().filter(|host| host.is_on()).collect::<Vec<_>>();
    for round in 0..20 {
        let (from, to) = if round % 2 == 0 { (a, b) } else { (b, a) };
        let kind = ["both ways", "one way", "one way, then both"][round % 3];
        match kind {
            "both ways" => lab.part(a, b).unwrap(),
            _ => lab.drop_ring_traffic(&[(from, to)]).unwrap(),
        }
        if kind == "one way, then both" {
            std::thread::sleep(Duration::from_millis(300 * round as u64));
            lab.part(a, b).unwrap();
        }
        rota_lab::wait_until("one node is off", SOON, || Ok(on().len() < 2)).unwrap();
        // A power-off in the other direction would have taken effect by then.
        std::thread::sleep(Duration::from_secs(2));
        let [survivor] = on()[..] else { panic!("round {round}, {kind}: both nodes are off") };
        rota_lab::wait_until("the survivor serves", SOON, || Ok(life.holds(survivor))).unwrap();
        println!("split {round}, {kind}: {} survived", survivor.name());
        lab.heal().unwrap();
        life.whole();
    }
}

#[test]
fn a_restored_sole_voter_waits_for_its_running_peer() {
    if skipped() {
        return;
    }
    let lab = Lab::up(2).unwrap();
    let life = begin(&lab);
    let (restored, current) = (life.host(1), life.host(2));
    let stop = |host: &Host| life.run(host, "cluster stop --force");
    stop(current);
    stop(restored);
    restored.sh("cp -a /var/lib/rota /var/lib/rota.image").unwrap();
    life.blackout();
    life.whole();
    life.write(current, 11);

    stop(restored);
    restored.sh("rm -r /var/lib/rota && mv /var/lib/rota.image /var/lib/rota").unwrap();
    restored.power_off().unwrap();
    lab.part(restored, current).unwrap();
    restored.power_on().unwrap();
    let waits = || {
        let status = life.cluster.status(restored).unwrap_or_default();
        Ok(status["warnings"].to_string().contains("the peer is powered on, but does not respond"))
    };
    rota_lab::wait_until("the restored node says why it waits", SOON, waits).unwrap();
    let confirm = life.cluster.run(restored, "stonith confirm node2 --i-verified-it-is-off");
    assert!(format!("{:#}", confirm.unwrap_err()).contains("node2 is powered on"));
    assert!(life.holds(current) && !life.holds(restored));

    let boots = lab.boots();
    lab.heal().unwrap();
    life.whole();
    assert!(life.has(restored, 11) && life.has(current, 11));
    assert_eq!(lab.boots(), boots, "a node was fenced");
}

#[test]
fn two_hosts_and_a_witness() {
    if skipped() {
        return;
    }
    let lab = Lab::up(3).unwrap();
    let life = begin(&lab);
    let witness = life.host(3);
    cuts(&life);
    stays(&life, "power-cut of the witness", witness, |host| host.power_off().unwrap());
    life.whole();
    both_cold(&life);

    // A node that boots with the witness has quorum.
    life.blackout();
    let from = Instant::now();
    [life.host(1), witness].iter().for_each(|host| host.power_on().unwrap());
    rota_lab::wait_until("it goes on", SOON, || Ok(life.holds(life.host(1)))).unwrap();
    println!("3 hosts, one cold: the address is there after {:?}", from.elapsed());
    life.whole();

    let stale = alternates(&life);
    witness.power_on().unwrap();
    rota_lab::wait_until("it goes on", SOON, || Ok(life.holds(stale))).unwrap();
    assert!(life.has(stale, 12), "the witness had it");
    life.whole();
}
