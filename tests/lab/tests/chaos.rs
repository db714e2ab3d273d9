//! Random faults while clients and agents write. No resource may run twice, no acknowledged change may be lost, and the
//! cluster must recover after each repair.
//!
//! A minute in CI; by hand as long as you like: `ROTA_CHAOS_SECONDS=1800 ROTA_CHAOS_SEED=7 cargo
//! test --test integration chaos:: -- --nocapture`.

mod faults;
mod writers;

use std::path::Path;
use std::time::{Duration, Instant};

use faults::{Fault, Rng};
use rota_lab::{Cluster, ExclusivityMonitor, Lab, VIP, wait_until};
use serde_json::Value;
use writers::Writers;

use crate::common::{should_skip, start_vip_cluster};

/// The recovery time limit, with a margin for a busy machine.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(60);
const PROMOTED: &str = "promoted";

/// Additional resources: a promotable clone with notifications and attribute writes, a group, and a clone.
const RESOURCE_COMMANDS: [&str; 5] = [
    "resource create st ocf:pacemaker:Stateful op monitor interval=3s role=Promoted op monitor \
     interval=4s role=Unpromoted promotable notify=true",
    "resource create first ocf:pacemaker:Dummy op monitor interval=2s --group pair",
    "resource create second ocf:pacemaker:Dummy op monitor interval=2s --group pair",
    "resource create every ocf:pacemaker:Dummy op monitor interval=3s clone",
    "constraint order promote st-clone then start pair",
];

#[test]
fn random_faults_cause_no_double_start_or_lost_change_and_are_recovered() {
    if should_skip() {
        return;
    }
    let seed = number_from_env("ROTA_CHAOS_SEED", 1);
    let end = Instant::now() + Duration::from_secs(number_from_env("ROTA_CHAOS_SECONDS", 60));
    println!("seed {seed}");
    let lab = Lab::start(3).unwrap();
    let (cluster, _probe, _) = start_vip_cluster(&lab);
    for line in RESOURCE_COMMANDS {
        run(&cluster, line);
    }
    wait_healthy(&lab, &cluster, "at the beginning");
    let watch = ExclusivityMonitor::start(
        lab.hosts(),
        &[("the address", has_vip), ("the role", is_promoted)],
    );
    let writers = Writers::start(lab.hosts());
    let mut rng = Rng::new(seed);
    let mut round = 0;
    while Instant::now() < end {
        round += 1;
        let fault = Fault::random(&mut rng, lab.hosts());
        println!("{round}: {fault}");
        fault.assert_ok_or_fenced(fault.inject(&lab, &cluster));
        std::thread::sleep(rng.fault_duration());
        fault.assert_ok_or_fenced(fault.repair(&lab, &cluster));
        let took = wait_healthy(&lab, &cluster, &format!("seed {seed}, round {round}: {fault}"));
        println!("   whole after {:.1} s", took.as_secs_f32());
        assert_eq!(watch.violations(), Vec::<String>::new(), "seed {seed}, round {round}: {fault}");
    }
    let written = writers.stop();
    let lost = written.missing_from(&run(&cluster, "cib query"));
    println!("{round} faults, {} changes answered", written.count());
    assert_eq!(lost, Vec::<String>::new(), "seed {seed}");
    assert!(written.count() > 0, "nobody wrote");
}

fn has_vip(proc_dir: &Path) -> bool {
    let table = std::fs::read_to_string(proc_dir.join("net/fib_trie")).unwrap_or_default();
    table.lines().any(|line| line.trim_start().trim_start_matches("|-- ") == VIP)
}

fn is_promoted(proc_dir: &Path) -> bool {
    let file = proc_dir.join("root/run/Stateful-st.state");
    std::fs::read_to_string(file).is_ok_and(|state| state.trim() == PROMOTED)
}

/// Waits until every node reports all nodes online, all resources running and no pending actions.
fn wait_healthy(lab: &Lab, cluster: &Cluster<'_>, when: &str) -> Duration {
    let mut last = Value::Null;
    wait_until(&format!("all is whole, {when}"), RECOVERY_TIMEOUT, || {
        Ok(lab.hosts().iter().all(|host| {
            last = cluster.status(host).unwrap_or_default();
            is_healthy(&last)
        }))
    })
    .unwrap_or_else(|late| panic!("{late}\n{last:#}"))
}

fn is_healthy(status: &Value) -> bool {
    let none = |description: &str| status[description].as_array().is_some_and(Vec::is_empty);
    let list = |description: &str| status[description].as_array().cloned().unwrap_or_default();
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
    let args: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
    cluster.run_rota(cluster.first_powered_host().unwrap(), &args).unwrap()
}

fn number_from_env(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |text| text.parse().expect(name))
}
