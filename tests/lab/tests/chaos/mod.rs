//! Random faults while clients and agents write. No resource may run twice, no acknowledged change may be lost, and the
//! cluster must recover after each repair.
//!
//! A minute in CI; by hand as long as you like: `ROTA_CHAOS_SECONDS=1800 ROTA_CHAOS_SEED=7 cargo
//! test --test integration chaos:: -- --nocapture`.

mod faults;
mod writers;

use std::path::Path;
use std::time::{Duration, Instant};

use faults::{Dice, Fault};
use rota_lab::{Cluster, Lab, VIP, Watch, wait_until};
use serde_json::Value;
use writers::Writers;

use crate::common::{ready, skipped};

/// The recovery time limit, with a margin for a busy machine.
const WHOLE_WITHIN: Duration = Duration::from_secs(60);
const PROMOTED: &str = "promoted";

/// Additional resources: a promotable clone with notifications and attribute writes, a group, and a clone.
const RESOURCES: [&str; 5] = [
    "resource create st ocf:pacemaker:Stateful op monitor interval=3s role=Promoted op monitor \
     interval=4s role=Unpromoted promotable notify=true",
    "resource create first ocf:pacemaker:Dummy op monitor interval=2s --group pair",
    "resource create second ocf:pacemaker:Dummy op monitor interval=2s --group pair",
    "resource create every ocf:pacemaker:Dummy op monitor interval=3s clone",
    "constraint order promote st-clone then start pair",
];

#[test]
fn random_faults_cause_no_double_start_or_lost_change_and_are_recovered() {
    if skipped() {
        return;
    }
    let seed = number("ROTA_CHAOS_SEED", 1);
    let end = Instant::now() + Duration::from_secs(number("ROTA_CHAOS_SECONDS", 60));
    println!("seed {seed}");
    let lab = Lab::up(3).unwrap();
    let (cluster, _probe, _) = ready(&lab);
    for line in RESOURCES {
        run(&cluster, line);
    }
    whole(&lab, &cluster, "at the beginning");
    let watch =
        Watch::over(lab.hosts(), &[("the address", has_address), ("the role", is_promoted)]);
    let writers = Writers::start(lab.hosts());
    let mut dice = Dice::new(seed);
    let mut round = 0;
    while Instant::now() < end {
        round += 1;
        let fault = Fault::draw(&mut dice, lab.hosts());
        println!("{round}: {fault}");
        fault.checked(fault.strike(&lab, &cluster));
        std::thread::sleep(dice.pause());
        fault.checked(fault.mend(&lab, &cluster));
        let took = whole(&lab, &cluster, &format!("seed {seed}, round {round}: {fault}"));
        println!("   whole after {:.1} s", took.as_secs_f32());
        assert_eq!(watch.found(), Vec::<String>::new(), "seed {seed}, round {round}: {fault}");
    }
    let written = writers.stop();
    let lost = written.lost(&run(&cluster, "cib query"));
    println!("{round} faults, {} changes answered", written.answered());
    assert_eq!(lost, Vec::<String>::new(), "seed {seed}");
    assert!(written.answered() > 0, "nobody wrote");
}

fn has_address(process: &Path) -> bool {
    let table = std::fs::read_to_string(process.join("net/fib_trie")).unwrap_or_default();
    table.lines().any(|line| line.trim_start().trim_start_matches("|-- ") == VIP)
}

fn is_promoted(process: &Path) -> bool {
    let file = process.join("root/run/Stateful-st.state");
    std::fs::read_to_string(file).is_ok_and(|state| state.trim() == PROMOTED)
}

/// Waits until every node reports all nodes online, all resources running and no pending actions.
fn whole(lab: &Lab, cluster: &Cluster<'_>, when: &str) -> Duration {
    let mut last = Value::Null;
    wait_until(&format!("all is whole, {when}"), WHOLE_WITHIN, || {
        Ok(lab.hosts().iter().all(|host| {
            last = cluster.status(host).unwrap_or_default();
            is_whole(&last)
        }))
    })
    .unwrap_or_else(|late| panic!("{late}\n{last:#}"))
}

fn is_whole(status: &Value) -> bool {
    let none = |what: &str| status[what].as_array().is_some_and(Vec::is_empty);
    let list = |what: &str| status[what].as_array().cloned().unwrap_or_default();
    let runs = |id: &str, role: &str| {
        let is_meant = |one: &&Value| {
            one["id"].as_str().is_some_and(|own| own.split(':').next() == Some(id))
                && one["role"] == role
                && one["failed"] == false
        };
        list("resources").iter().filter(is_meant).count()
    };
    list("nodes").iter().filter(|node| node["state"] == "online").count() == 3
        && none("pending")
        && ["vip", "svc", "first", "second"].iter().all(|id| runs(id, "Started") == 1)
        && runs("every", "Started") == 3
        && (runs("st", "Promoted"), runs("st", "Unpromoted")) == (1, 2)
}

fn run(cluster: &Cluster<'_>, line: &str) -> String {
    let words: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
    cluster.rota(cluster.first().unwrap(), &words).unwrap()
}

fn number(name: &str, otherwise: u64) -> u64 {
    std::env::var(name).map_or(otherwise, |text| text.parse().expect(name))
}
