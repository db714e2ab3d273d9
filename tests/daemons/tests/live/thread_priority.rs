//! The CPU priority of the daemon's threads and of what they start.

use std::fs;
use std::path::Path;
use std::process::Command;

use rota_test_programs::{skip, write_program};

use super::Cluster;

/// The name and the nice value of a thread.
fn thread_name_and_nice(task: &Path) -> Option<(String, i32)> {
    let stat = fs::read_to_string(task.join("stat")).ok()?;
    let (name, fields) = stat.split_once('(')?.1.rsplit_once(") ")?;
    Some((name.to_owned(), fields.split(' ').nth(16)?.parse().ok()?))
}

#[test]
fn only_the_threads_that_commit_have_priority() {
    if Command::new("nice").args(["-n", "-10", "nice"]).output().unwrap().stdout != b"-10\n" {
        return skip::unsupported("this process is niced, or may not raise its priority");
    }
    let ocf = tempfile::tempdir().unwrap();
    let (agents, seen) = (ocf.path().join("resource.d/test"), ocf.path().join("seen"));
    fs::create_dir_all(&agents).unwrap();
    let agent = format!("#!/bin/sh\n[ \"$1\" = monitor ] && nice >{seen:?}\nexit 7\n");
    write_program(&agents.join("Nice"), &agent);
    let settings = format!("ocf_root = {:?}\n", ocf.path());
    let Some(cluster) = Cluster::with_settings(&settings) else { return };
    cluster.run_ok("property set stonith-enabled=false");
    cluster.run_ok("resource create r ocf:test:Nice --disabled --force --wait=60");
    assert_eq!(fs::read_to_string(seen).unwrap(), "0\n");

    let tasks = fs::read_dir(format!("/proc/{}/task", cluster.daemon_pid())).unwrap();
    let mut threads: Vec<_> =
        tasks.filter_map(|task| thread_name_and_nice(&task.unwrap().path())).collect();
    assert!(threads.contains(&("planner".to_owned(), 0)), "{threads:?}");
    threads.retain(|(_, nice)| *nice != 0);
    threads.sort();
    assert_eq!(threads, ["io", "raft-log", "rotad"].map(|name| (name.to_owned(), -10)));
}
