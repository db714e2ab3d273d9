//! Changing the failure detection time of a running cluster.

use std::time::{Duration, Instant};

use rota_lab::{Founding, Lab};

use crate::common::life::{Life, SOON};
use crate::common::skip::skipped;

#[test]
fn pause_shorter_than_the_detection_time_is_tolerated() {
    if skipped() {
        return;
    }
    let lab = Lab::up(3).unwrap();
    let life = Life::begin(&lab, Founding::default());
    life.run(life.host(1), "cluster config update totem token=10000");
    // A restarted daemon reads the setting from its Raft log.
    life.cluster.kill_daemon(life.host(2)).unwrap();
    std::thread::sleep(Duration::from_secs(1));
    life.whole();
    let (view, boots) = (life.cluster.view(life.host(1)).unwrap(), lab.boots());
    let service = || life.holder().sh("pgrep -f '[r]ota-lab-tool names 7778'").unwrap();
    let before = service();
    for host in lab.hosts() {
        host.pause().unwrap();
        std::thread::sleep(Duration::from_secs(5));
        host.resume().unwrap();
        life.whole();
    }
    assert_eq!((life.cluster.view(life.host(1)).unwrap(), lab.boots()), (view, boots));
    assert_eq!(service(), before);
    life.run(life.host(1), "cluster timing 6s");
    let said = life.run(life.host(1), "cluster timing");
    assert!(
        said.contains("for a safe margin: rota cluster timing"),
        "the pauses were measured: {said}"
    );

    for time in ["2s", "200ms"] {
        let holder = life.holder();
        life.run(holder, &format!("cluster timing {time}"));
        life.whole();
        let from = Instant::now();
        holder.power_off().unwrap();
        let (_, outage) = life.probe.moved(holder.name(), from, SOON).unwrap();
        println!("lost after {time}: the address is back after {outage:?}");
        life.whole();
    }
}
