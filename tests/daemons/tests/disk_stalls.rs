//! Daemons whose syncs do not return.

use std::fs;

use crate::cluster::{Cluster, THREE_NODES, wait_until};

/// Makes every sync wait while the file `$STALL` exists.
const FSYNC_SHIM_SOURCE: &str = r#"
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>
int fsync(int fd) {
    while (getenv("STALL") && !access(getenv("STALL"), F_OK)) usleep(20000);
    return syscall(SYS_fsync, fd);
}
int fdatasync(int fd) { return fsync(fd); }
"#;

/// Each node stalls while `NODE/stall` exists.
fn stallable_cluster(nodes: &[&str]) -> Cluster {
    let mut cluster = Cluster::empty();
    let (programs, library) = (cluster.bin_dir.display(), cluster.path("stall.so"));
    let wrapper = format!(
        "#!/bin/sh\nSTALL=$2/stall LD_PRELOAD='{}' exec '{programs}/rotad' \"$@\"\n",
        library.display()
    );
    fs::write(cluster.path("stall.c"), FSYNC_SHIM_SOURCE).unwrap();
    fs::write(cluster.path("wrapper"), wrapper).unwrap();
    cluster.sh(&format!(
        "cc -shared -fPIC -o stall.so stall.c; install -D wrapper bin/rotad; ln -s '{programs}/rota' bin"
    ));
    cluster.bin_dir = cluster.path("bin");
    cluster.with_nodes(nodes)
}

#[test]
fn slow_stalled_disks_keep_members_and_services() {
    let cluster = stallable_cluster(&THREE_NODES);
    cluster.run_rota("n1", "cluster timing 3s");
    let view = cluster.status("n1")["view"].clone();

    cluster.sh("touch n1/stall");
    cluster.run_and_settle("resource create app ocf:t:service");
    cluster.run_and_settle("constraint location app prefers n1");
    wait_until("n2 reports it", || {
        cluster.has_warning("n2", "the Raft log on n1 cannot be written")
    });
    let refused = cluster.try_rota("n2", "cluster stop").unwrap_err();
    assert!(refused.contains("cannot be written on n1"), "{refused}");
    cluster.signal("n1", nix::sys::signal::SIGHUP);
    wait_until("the reload is refused", || cluster.log("n1").contains("cannot write to its disk"));

    cluster.sh("touch n2/stall");
    std::thread::scope(|scope| {
        let early = scope.spawn(|| cluster.try_rota("n3", "node attribute n1 early=1"));
        wait_until("n3 reports it", || cluster.has_warning("n3", "cannot commit changes"));
        let refused = cluster.try_rota("n3", "node attribute n1 late=1").unwrap_err();
        assert!(refused.contains("n2: the disk does not respond"), "{refused}");
        assert!(!early.is_finished(), "a change was answered before it was durable");
        cluster.sh("rm n1/stall n2/stall");
        early.join().unwrap().unwrap();
    });
    let attributes = cluster.run_rota("n3", "node attribute");
    assert!(attributes.contains("early") && !attributes.contains("late"), "{attributes}");
    assert!(cluster.path("services/n1.app").exists());
    assert_eq!(cluster.status("n1")["view"], view);
}

#[test]
fn slow_status_shows_a_failure_that_cannot_be_committed() {
    let cluster = stallable_cluster(&THREE_NODES);
    cluster.run_and_settle("resource create app ocf:t:service op monitor interval=1s");
    cluster.run_and_settle("constraint location app prefers n1");
    cluster.sh("touch n2/stall n3/stall; echo 1 >services/n1.app");
    wait_until("n1 shows the failure", || cluster.run_rota("n1", "status").contains("FAILED"));
}

#[test]
fn slow_of_two_nodes_only_the_stalled_one_may_be_stopped() {
    let mut cluster = stallable_cluster(&["n1", "n2"]);
    cluster.run_and_settle("resource create app ocf:t:service");
    cluster.run_and_settle("constraint location app prefers n2");
    cluster.sh("touch n2/stall");
    std::thread::scope(|scope| {
        scope.spawn(|| cluster.try_rota("n1", "node attribute n1 waiting=1"));
        wait_until("n1 reports it", || cluster.has_warning("n1", "cannot commit changes"));
        let refused = cluster.try_rota("n1", "cluster stop").unwrap_err();
        assert!(refused.contains("cannot be written on n2"), "{refused}");
        scope.spawn(|| cluster.try_rota("n2", "cluster stop --request-timeout=45"));
        wait_until("the resource stops", || !cluster.path("services/n2.app").exists());
        cluster.sh("rm n2/stall");
    });
    cluster.await_exit("n2");
}
