//! Commands that race with continuous writers.

use std::sync::atomic::{AtomicBool, Ordering};

use super::*;

/// Ends the writers also when the test fails.
struct StopOnDrop<'a>(&'a AtomicBool);

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

#[test]
fn node_commands_succeed_during_permanent_attribute_writes() {
    let Some(cluster) = Cluster::start() else { return };
    // A large CIB makes the command lose every race.
    let ballast: Vec<String> = (0..600).map(|number| format!("ballast{number}=1")).collect();
    cluster.run_ok(&format!("resource defaults update {} --force", ballast.join(" ")));
    let is_done = AtomicBool::new(false);
    let write = |name: &str| {
        let mut count = 0;
        while !is_done.load(Ordering::Relaxed) {
            count += 1;
            cluster.run_ok(&format!("compat crm_attribute -N n1 -l forever -n {name} -v {count}"));
        }
        format!("{name}={count}")
    };
    let written = std::thread::scope(|scope| {
        let writers = ["a", "b", "c"].map(|name| scope.spawn(move || write(name)));
        let result = StopOnDrop(&is_done);
        for (line, shown_by, text, is_there) in [
            ("node standby n1", "node attribute", "standby=on", true),
            ("node unstandby n1", "node attribute", "standby=on", false),
            ("node attribute n1 rack=7 row=2", "node attribute", "row=2", true),
            ("node utilization n1 cpu=4", "node utilization", "cpu=4", true),
        ] {
            cluster.run_ok(line);
            assert_eq!(cluster.run_ok(shown_by).contains(text), is_there, "{line}");
        }
        drop(result);
        writers.map(|writer| writer.join().unwrap())
    });
    let output = cluster.run_ok("node attribute");
    for last in written {
        assert!(output.split_whitespace().any(|word| word == last), "{last} is lost: {output}");
    }
}
