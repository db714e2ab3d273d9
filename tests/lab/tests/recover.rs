//! Recovery from the last disk of two or three. The removed nodes must stay out.

use std::time::{Duration, Instant};

use rota_lab::{Founding, Lab, wait_until};

use crate::common::life::{Life, SOON};
use crate::common::skip::skipped;

/// Longer than the removed majority would wait before fencing the recovered node.
const HAUNTS_FOR: Duration = Duration::from_secs(30);

#[test]
fn recovery_from_one_of_three_disks_keeps_the_others_out() {
    goes_on(3);
}

#[test]
fn recovery_from_one_of_two_disks_keeps_the_other_out() {
    goes_on(2);
}

fn goes_on(hosts: u8) {
    if skipped() {
        return;
    }
    let lab = Lab::up(hosts).expect("a lab");
    let life = Life::begin(&lab, Founding::default());
    let (left, gone) = lab.hosts().split_last().expect("hosts");
    (1..=20).for_each(|number| life.write(left, number));
    life.blackout();

    left.power_on().expect("power");
    wait_until("its daemon answers", SOON, || Ok(life.cluster.status(left).is_ok())).expect("up");
    let from = Instant::now();
    life.run(left, "cluster stop --force");
    life.cluster.run(left, "cluster recover").expect_err("nobody has said yes");
    life.run(left, "cluster recover --yes");
    life.cluster.boot(left).expect("its daemon");
    assert_eq!(life.holder().name(), left.name());
    println!("one of {hosts}: the address answers {:?} after the first command", from.elapsed());
    assert!(life.has(left, 20), "the last change is lost");

    let (boots, from) = (left.boots(), Instant::now());
    gone.iter().for_each(|host| host.power_on().expect("power"));
    std::thread::sleep(HAUNTS_FOR);
    for zombie in gone {
        let said = zombie.sh("cat /var/lib/rota/gone-on-without-us");
        assert!(said.is_ok(), "{} was not told", zombie.name());
        assert_eq!(life.cluster.status(zombie).expect("its status")["quorum"], false);
    }
    life.probe.only(left.name(), from).expect("one holder");
    life.never_two();
    assert_eq!(left.boots(), boots, "it was fenced");
    life.write(left, 21);
}
