//! Partial network failures have either one stable outcome or no effect.

use std::time::{Duration, Instant};

use rota_lab::{AvailabilityProbe, Cluster, Host, Lab, Link, wait_until};

use crate::common::{should_skip, start_vip_cluster};

const WAIT_TIMEOUT: Duration = Duration::from_secs(20);
/// The duration of a disturbance that must have no effect.
const DISTURBANCE_DURATION: Duration = Duration::from_secs(20);

/// Lets `disturb` go on for a while, then checks that no membership changed, nobody was fenced, and
/// the address was never away for longer than `max_outage`.
fn assert_tolerated(lab: &Lab, max_outage: Duration, mut disturb: impl FnMut(Duration)) {
    let (cluster, probe, holder) = start_vip_cluster(lab);
    let via = cluster.first_powered_host().expect("a host");
    let (view, boots) = (cluster.membership_id(via).expect("view"), lab.boot_counts());
    let from = Instant::now();
    while from.elapsed() < DISTURBANCE_DURATION {
        disturb(from.elapsed());
    }
    lab.heal().expect("healed");
    assert_eq!(cluster.membership_id(via).expect("view"), view, "the membership changed");
    assert_eq!(lab.boot_counts(), boots, "somebody was fenced");
    let outage = probe.outage_since(from);
    assert!(outage <= max_outage, "the address was away for {outage:?}");
    probe.ensure_sole_responder(&holder, from).expect("one holder");
}

fn wait(time: Duration) {
    std::thread::sleep(time);
}

#[test]
fn packet_loss_on_one_link_is_tolerated() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let mut started = false;
    // The address itself is on the lossy network: only membership is of interest here.
    assert_tolerated(&lab, DISTURBANCE_DURATION, |_| {
        if !started {
            for host in lab.hosts() {
                lab.set_packet_loss(host, Link::Ring0, 20).unwrap();
            }
            started = true;
        }
        wait(Duration::from_millis(100));
    });
}

#[test]
fn flapping_link_is_tolerated() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    assert_tolerated(&lab, DISTURBANCE_DURATION, |_| {
        lab.cut(&lab.hosts()[0], Link::Ring1).unwrap();
        wait(Duration::from_millis(300));
        lab.restore_link(&lab.hosts()[0], Link::Ring1).unwrap();
        wait(Duration::from_millis(300));
    });
}

#[test]
fn cpu_load_is_tolerated() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let mut started = false;
    assert_tolerated(&lab, Duration::from_secs(2), |_| {
        if !started {
            let line = format!(
                "for i in 1 2 3 4; do timeout {} sh -c 'while :; do :; done' >/dev/null 2>&1 & done",
                DISTURBANCE_DURATION.as_secs()
            );
            for host in lab.hosts() {
                host.sh(&line).unwrap();
            }
            started = true;
        }
        wait(Duration::from_millis(100));
    });
}

#[test]
fn partial_partition_fences_at_most_one_node() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, probe, holder) = start_vip_cluster(&lab);
    let boots = lab.boot_counts();
    let third = lab.hosts().iter().find(|host| host.name() != holder).unwrap();
    let holder = lab.host(&holder).unwrap();
    lab.disconnect(holder, third).unwrap();
    let fenced = || lab.boot_counts().iter().zip(&boots).filter(|(now, old)| now > old).count();
    wait_until("one of the two is fenced, or left out", WAIT_TIMEOUT, || {
        Ok(fenced() > 0
            || cluster
                .first_powered_host()
                .and_then(|via| count_not_online(&cluster, &lab, via))?
                > 0)
    })
    .unwrap();
    // The fault persists after the reboot: the node may be kept out, but fencing must not continue.
    wait(Duration::from_secs(10));
    assert!(fenced() <= 1, "{} hosts were fenced", fenced());
    assert!(probe.wait_until_stable(WAIT_TIMEOUT).is_ok(), "the address does not answer");
    lab.heal().unwrap();
    wait_recovered(&lab, &cluster, &probe);
}

#[test]
fn a_minority_is_fenced_and_the_majority_goes_on() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, probe, holder) = start_vip_cluster(&lab);
    let alone = lab.host(&holder).unwrap();
    let boots = alone.boot_count();
    let others: Vec<&Host> =
        lab.hosts().iter().map(AsRef::as_ref).filter(|host| host.name() != holder).collect();
    let from = Instant::now();
    lab.partition(&[&[alone], &others]).unwrap();
    // The client reaches the old host until it is fenced, so the address must not move earlier.
    let (new, _) = probe.wait_for_failover(&holder, from, WAIT_TIMEOUT).unwrap();
    assert!(others.iter().any(|host| host.name() == new), "{new} holds the address");
    wait_until("the minority was switched off and on", WAIT_TIMEOUT, || {
        Ok(alone.boot_count() > boots)
    })
    .unwrap();
    lab.heal().unwrap();
    wait_recovered(&lab, &cluster, &probe);
    assert_eq!(alone.boot_count(), boots + 1, "fenced once and not again");
}

/// The number of hosts that `via` does not report as online.
fn count_not_online(cluster: &Cluster<'_>, lab: &Lab, via: &Host) -> anyhow::Result<usize> {
    let mut count = 0;
    for host in lab.hosts() {
        count += usize::from(cluster.state_of(host.name(), via)?.as_deref() != Some("online"));
    }
    Ok(count)
}

fn wait_recovered(lab: &Lab, cluster: &Cluster<'_>, probe: &AvailabilityProbe) {
    let via = cluster.first_powered_host().expect("a host");
    cluster.wait_online(via, lab.hosts().len()).expect("all online");
    cluster.settle(via).expect("idle");
    probe.wait_until_stable(WAIT_TIMEOUT).expect("the address answers");
}

/// A stop without the agent would fail, and keep the service down.
#[test]
fn node_without_an_agent_does_not_block_its_resource_after_quorum_loss() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, _, _) = start_vip_cluster(&lab);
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
    cluster.reload_daemon(bare).unwrap();
    wait(Duration::from_secs(3));
    let boots = lab.boot_counts();
    let runs = || {
        let is_there = |host: &Host| host.sh("ls /run/Dummy-db.state").is_ok();
        is_there(first) || is_there(second)
    };
    assert!(runs(), "it was never started");
    lab.partition(&[&[first], &[second], &[bare]]).unwrap();
    wait_until("all stop what they run", WAIT_TIMEOUT, || Ok(!runs())).unwrap();
    wait(Duration::from_secs(3));
    lab.heal().unwrap();
    wait_until("it runs again", WAIT_TIMEOUT, || Ok(runs())).unwrap();
    cluster.settle(first).unwrap();
    let status = cluster.run(first, "status").unwrap();
    assert!(!status.contains("db_stop_0") && !status.contains("FAILED"), "{status}");
    assert_eq!(lab.boot_counts(), boots, "somebody was fenced");
}
