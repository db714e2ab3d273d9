//! Deleting a running resource while another client makes chosen commits stale.

use std::fs;
use std::io::{self, Read as _, Write as _};
use std::net::Shutdown;
use std::os::unix::net::{UnixListener, UnixStream};
use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use rota_client::transaction::MAX_ATTEMPTS;

use crate::cli_cluster::{Cluster, rota_program};

/// The lengths of HTTP/2's connection preface and frame header.
const PREFACE_BYTES: usize = 24;
const HEADER_BYTES: usize = 9;

const RESOURCE: &str = "doomed";

/// A change is MessagePack with field names, so a request that edits the configuration has this name.
const COMMIT_MARKER: &str = "Configure";

/// A cluster that runs [`RESOURCE`], and the directory that has a file of that name meanwhile.
fn running_resource() -> Option<(Cluster, tempfile::TempDir)> {
    let ocf = tempfile::tempdir().unwrap();
    let root = ocf.path().display();
    fs::create_dir_all(ocf.path().join("resource.d/test")).unwrap();
    let agent = format!(
        "#!/bin/sh\nr={root}/{RESOURCE}\ncase $1 in\nmonitor) [ -e $r ] || exit 7 ;;\nstart) touch $r ;;\n\
         stop) rm -f $r ;;\nesac\n"
    );
    rota_test_programs::write_program(&ocf.path().join("resource.d/test/file"), &agent);
    let cluster = Cluster::with_settings(&format!("ocf_root = \"{root}\"\n"))?;
    cluster.run_ok("property set stonith-enabled=false");
    cluster.run_ok(&format!("resource create {RESOURCE} ocf:test:file --force --wait"));
    Some((cluster, ocf))
}

/// Forwards a client's HTTP/2 frames, and calls `before_commit` before each one that edits [`RESOURCE`].
fn forward_requests(
    mut client: &UnixStream,
    mut daemon: &UnixStream,
    before_commit: &dyn Fn(),
) -> io::Result<()> {
    io::copy(&mut client.take(PREFACE_BYTES as u64), &mut daemon)?;
    loop {
        let mut frame = vec![0; HEADER_BYTES];
        client.read_exact(&mut frame)?;
        let length = u32::from_be_bytes([0, frame[0], frame[1], frame[2]]);
        client.take(length.into()).read_to_end(&mut frame)?;
        let text = String::from_utf8_lossy(&frame);
        if text.contains(COMMIT_MARKER) && text.contains(RESOURCE) {
            before_commit();
        }
        daemon.write_all(&frame)?;
    }
}

/// Deletes [`RESOURCE`] through a proxy, which commits another change before each commit that `is_stale` selects.
/// Commits count from 1. Returns whether the command succeeded, its errors, and the number of its commits.
fn delete(cluster: &Cluster, is_stale: fn(usize) -> bool) -> (bool, String, usize) {
    let socket = cluster.path("proxy.sock");
    let listener = UnixListener::bind(&socket).unwrap();
    let (commits, is_done) = (AtomicUsize::new(0), AtomicBool::new(false));
    let before_commit = || {
        let number = commits.fetch_add(1, Ordering::SeqCst) + 1;
        if is_stale(number) {
            cluster.run_ok(&format!("property set batch-limit={number}"));
        }
    };
    let relay = |client: UnixStream| {
        let daemon = UnixStream::connect(cluster.path("etc/run/rota.sock")).unwrap();
        std::thread::scope(|scope| {
            scope.spawn(|| io::copy(&mut &daemon, &mut &client));
            // The client ends the relay by closing its connection.
            let _ = forward_requests(&client, &daemon, &before_commit);
            let _ = daemon.shutdown(Shutdown::Both);
        });
    };
    let output = std::thread::scope(|scope| {
        scope.spawn(|| {
            for client in listener.incoming().take_while(|_| !is_done.load(Ordering::SeqCst)) {
                scope.spawn(|| relay(client.unwrap()));
            }
        });
        let mut rota = Command::new(rota_program());
        rota.args(["resource", "delete", RESOURCE])
            .env("ROTA_SOCKET", &socket)
            .env_remove("CIB_file");
        let output = rota.output();
        is_done.store(true, Ordering::SeqCst);
        // Wakes the listener. It may have ended already, on a connection that the command left in the backlog.
        let _ = UnixStream::connect(&socket);
        output.unwrap()
    });
    let errors = String::from_utf8_lossy(&output.stderr).into_owned();
    (output.status.success(), errors, commits.into_inner())
}

#[test]
fn a_deletion_is_one_commit_so_a_steady_writer_cannot_leave_it_half_done() {
    let Some((cluster, ocf)) = running_resource() else { return };
    let (is_success, errors, commits) = delete(&cluster, |number| number != MAX_ATTEMPTS);
    assert!(is_success, "{errors}");
    assert_eq!(commits, MAX_ATTEMPTS);
    assert!(!ocf.path().join(RESOURCE).exists());
    assert!(!cluster.run_ok("cluster cib --config").contains(RESOURCE));
}

#[test]
fn giving_up_changes_nothing() {
    let Some((cluster, ocf)) = running_resource() else { return };
    let before = cluster.run_ok("resource config");
    let (is_success, errors, _) = delete(&cluster, |_| true);
    assert!(!is_success && errors.contains("repeat the change"), "{errors}");
    assert!(ocf.path().join(RESOURCE).exists());
    assert_eq!(cluster.run_ok("resource config"), before);
}
