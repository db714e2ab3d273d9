//! Partial network failures have either one stable outcome or no effect.

use std::time::{Duration, Instant};

use rota_lab::{Cluster, Host, Lab, Link, Probe, wait_until};

use crate::common::{ready, skipped};

const SOON: Duration = Duration::from_secs(20);
/// The duration of a disturbance that must have no effect.
const NOISE: Duration = Duration::from_secs(20);

/// Lets `noise` go on for a while, then checks that no membership changed, nobody was fenced, and
/// the address was never away for longer than `gap`.
fn check_nobody_minds(lab: &Lab, gap: Duration, mut noise: impl FnMut(Duration)) {
    let (cluster, probe, holder) = ready(lab);
    let via = cluster.first().expect("a host");
    let (view, boots) = (cluster.view(via).expect("view"), lab.boots());
    let from = Instant::now();
    while from.elapsed() < NOISE {
        noise(from.elapsed());
    }
    lab.heal().expect("healed");
    assert_eq!(cluster.view(via).expect("view"), view, "the membership changed");
    assert_eq!(lab.boots(), boots, "somebody was fenced");
    let outage = probe.outage_since(from);
    assert!(outage <= gap, "the address was away for {outage:?}");
    probe.only(&holder, from).expect("one holder");
}

fn wait(time: Duration) {
    std::thread::sleep(time);
}

#[test]
fn packet_loss_on_one_link_is_tolerated() {
    if skipped() {
        return;
    }
    let lab = Lab::up(3).unwrap();
    let mut begun = false;
    // The address itself is on the lossy network: only membership is of interest here.
    check_nobody_minds(&lab, NOISE, |_| {
        if !begun {
            for host in lab.hosts() {
                lab.loss(host, Link::Ring0, 20).unwrap();
            }
            begun = true;
        }
        wait(Duration::from_millis(100));
    });
}

#[test]
fn flapping_link_is_tolerated() {
    if skipped() {
        return;
    }
    let lab = Lab::up(3).unwrap();
    check_nobody_minds(&lab, NOISE, |_| {
        lab.cut(&lab.hosts()[0], Link::Ring1).unwrap();
        wait(Duration::from_millis(300));
        lab.mend(&lab.hosts()[0], Link::Ring1).unwrap();
        wait(Duration::from_millis(300));
    });
}

#[test]
fn busy_cores_are_nothing() {
    if skipped() {
        return;
    }
    let lab = Lab::up(3).unwrap();
    let mut begun = false;
    check_nobody_minds(&lab, Duration::from_secs(2), |_| {
        if !begun {
            let line = format!(
                "for i in 1 2 3 4; do timeout {} sh -c 'while :; do :; done' >/dev/null 2>&1 & done",
                NOISE.as_secs()
            );
            for host in lab.hosts() {
                host.sh(&line).unwrap();
            }
            begun = true;
        }
        wait(Duration::from_millis(100));
    });
}

#[test]
fn two_hosts_deaf_to_each_other_end_in_one_clear_way() {
    if skipped() {
        return;
    }
    let lab = Lab::up(3).unwrap();
    let (cluster, probe, holder) = ready(&lab);
    let boots = lab.boots();
    let third = lab.hosts().iter().find(|host| host.name() != holder).unwrap();
    let holder = lab.host(&holder).unwrap();
    lab.part(holder, third).unwrap();
    let fenced = || lab.boots().iter().zip(&boots).filter(|(now, old)| now > old).count();
    wait_until("one of the two is fenced, or left out", SOON, || {
        Ok(fenced() > 0 || cluster.first().and_then(|via| outside(&cluster, &lab, via))? > 0)
    })
    .unwrap();
    // The fault persists after the reboot: the node may be kept out, but fencing must not continue.
    wait(Duration::from_secs(10));
    assert!(fenced() <= 1, "{} hosts were fenced", fenced());
    assert!(probe.steady(SOON).is_ok(), "the address does not answer");
    lab.heal().unwrap();
    healed(&lab, &cluster, &probe);
}

#[test]
fn a_minority_is_fenced_and_the_majority_goes_on() {
    if skipped() {
        return;
    }
    let lab = Lab::up(3).unwrap();
    let (cluster, probe, holder) = ready(&lab);
    let alone = lab.host(&holder).unwrap();
    let boots = alone.boots();
    let others: Vec<&Host> =
        lab.hosts().iter().map(AsRef::as_ref).filter(|host| host.name() != holder).collect();
    let from = Instant::now();
    lab.partition(&[&[alone], &others]).unwrap();
    // The client reaches the old host until it is fenced, so the address must not move earlier.
    let (new, _) = probe.moved(&holder, from, SOON).unwrap();
    assert!(others.iter().any(|host| host.name() == new), "{new} holds the address");
    wait_until("the minority was switched off and on", SOON, || Ok(alone.boots() > boots)).unwrap();
    lab.heal().unwrap();
    healed(&lab, &cluster, &probe);
    assert_eq!(alone.boots(), boots + 1, "fenced once and not again");
}

/// The number of hosts that `via` does not report as online.
fn outside(cluster: &Cluster<'_>, lab: &Lab, via: &Host) -> anyhow::Result<usize> {
    let mut count = 0;
    for host in lab.hosts() {
        count += usize::from(cluster.state_of(host.name(), via)?.as_deref() != Some("online"));
    }
    Ok(count)
}

fn healed(lab: &Lab, cluster: &Cluster<'_>, probe: &Probe) {
    let via = cluster.first().expect("a host");
    cluster.wait_online(via, lab.hosts().len()).expect("all online");
    cluster.settle(via).expect("idle");
    probe.steady(SOON).expect("the address answers");
}

/// A stop without the agent would fail, and keep the service down.
#[test]
fn node_without_an_agent_does_not_block_its_resource_after_quorum_loss() {
    if skipped() {
        return;
    }
    let lab = Lab::up(3).unwrap();
    let (cluster, _, _) = ready(&lab);
    let [first, second, bare] = lab.hosts() else { panic!("three hosts") };
    bare.sh("mount -t tmpfs none /usr/lib/ocf/resource.d/pacemaker").unwrap();
    let lines = [
        "resource create db ocf:pacemaker:Dummy --disabled".to_owned(),
        format!(
            "constraint location add far db {} -INFINITY resource-discovery=never",
            bare.name()
        ),
        "resource enable db --wait=30".to_owned(),
        "resource refresh db".to_owned(),
    ];
    lines.iter().for_each(|line| drop(cluster.run(first, line).unwrap()));
    cluster.settle(first).unwrap();
    cluster.replace_daemon(bare).unwrap();
    wait(Duration::from_secs(3));
    let boots = lab.boots();
    let runs = || {
        let is_there = |host: &Host| host.sh("ls /run/Dummy-db.state").is_ok();
        is_there(first) || is_there(second)
    };
    assert!(runs(), "it was never started");
    lab.partition(&[&[first], &[second], &[bare]]).unwrap();
    wait_until("all stop what they run", SOON, || Ok(!runs())).unwrap();
    wait(Duration::from_secs(3));
    lab.heal().unwrap();
    wait_until("it runs again", SOON, || Ok(runs())).unwrap();
    cluster.settle(first).unwrap();
    let status = cluster.run(first, "status").unwrap();
    assert!(!status.contains("db_stop_0") && !status.contains("FAILED"), "{status}");
    assert_eq!(lab.boots(), boots, "somebody was fenced");
}
