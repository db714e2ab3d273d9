//! The history: replaying transitions and reverting changes.

use super::*;

#[test]
fn past_transition_can_be_replayed() {
    let Some(cluster) = Cluster::start() else { return };
    cluster.run_ok("resource create gone ocf:test:None --force --disabled --wait=60");
    cluster.run_ok("resource delete gone --force");
    let deadline = Instant::now() + Duration::from_secs(30);
    // The history and the scheduler inputs are written asynchronously.
    let (plan, again) = loop {
        let output = cluster.run_ok("history transition gone_monitor_0");
        let plan = output.split([' ', ',']).find(|word| word.contains('/')).unwrap_or_default();
        if let (0, again) = cluster.run(&format!("simulate --plan {plan} -I then.xml")) {
            break (plan.to_owned(), again);
        }
        assert!(Instant::now() < deadline, "no plan is made again: {output}");
        std::thread::sleep(Duration::from_millis(50));
    };
    assert!(again.contains("probe gone on n1"), "{again}");
    assert!(cluster.run_ok("simulate --explain -x then.xml").contains("probe gone on n1"));
    cluster.assert_fails(&format!("simulate --plan {plan} -x then.xml"), "mutually exclusive");
    cluster.assert_fails("simulate --plan 99/1", "the input of transition 99/1");
    cluster.assert_fails("simulate --plan 7", "[usage] '7' is not a valid transition");
}

/// A change of each kind.
const CHANGES: &str = "\
resource create new ocf:test:None --force --disabled
resource delete b --force
resource update a fake=other
resource disable a
resource unmanage g
resource meta a priority=3
resource op add a monitor interval=77s
resource utilization a cpu=1
resource group add g b
resource ungroup g
resource clone b
resource ban b n1
resource defaults update migration-threshold=3
resource op defaults update timeout=50s
constraint location a avoids n1
constraint location b rule score=-INFINITY not_defined rack
constraint colocation add b with a -INFINITY
constraint order g then a
constraint ticket add t a
constraint delete first
node standby n1
node maintenance n1
node attribute n1 rack=a
node utilization n1 cpu=2
property set stop-all-resources=true
stonith create f fence_none password=s3cret --force --disabled
tag create both a b
alert create path=/bin/true
acl role create reader read xpath /cib";

#[test]
fn slow_every_kind_of_change_can_be_undone() {
    let Some(cluster) = sample_cluster() else { return };
    let state = || cluster.run_ok("config --show-secrets") + &cluster.run_ok("resource status");
    let newest = || cluster.run_ok("history --changes --limit 1 --output-format json");
    let before = state();
    for change in CHANGES.lines() {
        cluster.run_ok(change);
        cluster.run_ok("wait 60");
        assert_ne!(state(), before, "{change}");
        // The history is written asynchronously.
        let epoch = cluster.run_ok("cluster cib").split(" epoch=\"").nth(1).unwrap().to_owned();
        let epoch: u64 = epoch.split('"').next().unwrap().parse().unwrap();
        let deadline = Instant::now() + Duration::from_secs(30);
        let record = loop {
            let record: serde_json::Value = serde_json::from_str(&newest()).unwrap();
            if record["what"]["Configured"]["to"][1] == epoch {
                break record;
            }
            assert!(Instant::now() < deadline, "{change} is not in the history");
            std::thread::sleep(Duration::from_millis(20));
        };
        let number = record["number"].as_str().unwrap();
        let output = cluster.run_ok(&format!("history undo {number} --yes --wait=60"));
        assert!(
            output.contains("This would be changed:") && !output.contains("s3cret"),
            "{output}"
        );
        assert_eq!(state(), before, "{change}: {output}");
    }
}

#[test]
fn the_status_reports_a_history_that_cannot_be_opened() {
    let Some(mut cluster) = Cluster::start() else { return };
    cluster.kill_daemon();
    let history = cluster.path("etc/state/history");
    let _ = std::fs::remove_dir_all(&history);
    std::fs::write(history, "not a directory").unwrap();
    let mut rotad = Command::new(rota_test_programs::rotad_beside(rota_program()).unwrap());
    rotad.arg("--config").arg(cluster.path("etc")).stdout(Stdio::null()).stderr(Stdio::null());
    cluster.daemon = Some(crate::cli_cluster::Daemon(rotad.spawn().unwrap()));
    let deadline = Instant::now() + Duration::from_secs(30);
    while !cluster.run("status").1.contains("the history is unavailable on n1") {
        assert!(Instant::now() < deadline, "{}", cluster.run("status").1);
        std::thread::sleep(Duration::from_millis(50));
    }
}
