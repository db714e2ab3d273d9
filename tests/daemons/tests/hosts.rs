//! Managing several hosts from one: setup, stop, start, removal and rejoin. A script stands in for ssh.

mod hung_devices;
mod last_message;
mod links;
mod maintenance;
mod reload;
mod status_reporting;
mod timing;
mod two_nodes;

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use rota_test_programs::skip;
use rota_test_programs::write_program;

use crate::cli_cluster::{Cluster, rota_program};

#[test]
fn slow_cluster_is_created_stopped_and_started_from_one_host() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_three_nodes();
    let c = hosts.ports[2];
    assert!(hosts.run_ok_on("n3", "status nodes").contains("Online: n1 n2 n3"));
    assert!(
        hosts
            .run_ok_on("n1", "cluster config --output-format cmd")
            .contains("setup shop n1 addr=127")
    );
    assert!(hosts.run_ok_on("n2", "host auth n1 n3 -u hacluster -p x").contains("n3: rota"));

    // Two of three nodes have quorum; one does not.
    hosts.run_ok_on("n1", "cluster stop n3");
    assert!(hosts.run_ok_on("n1", "status nodes").contains("Offline: n3"));
    let (code, output) = hosts.run_on("n1", "cluster stop n2");
    assert!(code != 0 && output.contains("--all"), "{output}");
    hosts.run_ok_on("n2", "cluster start n3 --wait=60");

    hosts.run_ok_on("n1", "node attribute n3 rack=a");
    let output = hosts.run_ok_on("n1", "cluster node remove n3");
    assert!(output.contains("rota node attribute n3 rack=a"), "{output}");
    assert!(!hosts.run_ok_on("n1", "status nodes").contains("n3"));
    let status = hosts.run_ok_on("n1", "status --output-format json");
    assert!(status.contains(r#""keys":{"number":1,"is_changing":false"#), "the way in is shut");
    assert!(!hosts.path("n3/rotad.toml").exists(), "it has forgotten the cluster");
    // With two nodes the remaining one keeps quorum, and its peer can rejoin.
    hosts.run_ok_on("n1", "cluster stop n2");
    hosts.run_ok_on("n1", "property set batch-limit=20");
    assert!(hosts.run_ok_on("n1", "status").contains("has quorum"));
    hosts.run_ok_on("n1", "cluster start n2 --wait=60");
    assert!(hosts.run_ok_on("n1", "status nodes").contains("Online: n1 n2"));
    hosts.run_ok_on("n1", &format!("cluster node add n3 addr=127.0.0.1:{c} --wait=60"));

    assert_undo_keeps_fencing(&hosts);

    let output = hosts.run_ok_on("n2", "cluster stop --all");
    for other in ["n1", "n3"] {
        assert!(output.contains(&format!("{other} has left and its daemon has ended")), "{output}");
    }
    for again in ["cluster stop", "cluster stop --all"] {
        assert!(hosts.run_ok_on("n2", again).contains("has already left"), "{again}");
    }
    hosts.run_ok_on("n3", "cluster start --all --wait=60");

    // Without `--force`, destroy fails while any daemon is running.
    hosts.run_ok_on("n1", "cluster stop --force");
    let (code, output) = hosts.run_on("n1", "cluster destroy --all --yes");
    assert!(code != 0 && output.contains("the daemon is running"), "{output}");
    assert!(hosts.path("n1/rotad.toml").exists(), "it could not be repeated");
    hosts.run_ok_on("n2", "cluster destroy --all --force");
    for host in ["n1", "n2", "n3"] {
        assert!(!hosts.path(&format!("{host}/rotad.toml")).exists(), "{host}");
    }
}

#[test]
fn slow_one_of_two_concurrent_stops_is_refused() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_three_nodes();
    let output = std::thread::scope(|scope| {
        let stop = |host| (host, hosts.run_on(host, "cluster stop"));
        ["n2", "n3"].map(|host| scope.spawn(move || stop(host))).map(|one| one.join().unwrap())
    });
    let refused =
        output.iter().filter(|(_, (code, output))| *code != 0 && output.contains("not a majority"));
    assert!(refused.count() >= 1, "{output:?}");
    assert!(!hosts.run_ok_on("n1", "status").contains("no quorum"), "{output:?}");
}

#[test]
fn slow_renaming_a_node_and_the_cluster_keeps_all_settings() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_three_nodes();
    for line in [
        "stonith create f fence_rota_ipmi ip=127.0.0.1 username=u password=p pcmk_host_list=n3 --disabled",
        "stonith create g fence_rota_ipmi ip=127.0.0.1 username=u password=p pcmk_host_check=none --disabled --force",
        "stonith level add 1 n3 f",
        "constraint location f avoids n3",
        "node attribute n3 rack=a",
        "node attribute n2 peer=n3",
        "node standby n3",
        "constraint location f avoids n4 --force",
    ] {
        hosts.run_ok_on("n1", line);
    }
    let settings =
        |host: &str| std::fs::read_to_string(hosts.path(&format!("{host}/rotad.toml"))).unwrap();
    std::fs::write(hosts.path("n3/rotad.toml"), settings("n3") + "\n[agent_env]\nOWN = 'yes'\n")
        .unwrap();
    for (line, why) in [
        ("cluster node rename n1 m1", "another node"),
        ("cluster node rename n3 n2", "a node already"),
        ("cluster node rename n3 m3", "peer"),
        ("cluster node rename n3 n4 --force", "already use the name"),
        ("cluster node rename-cib n3 m3 --force", "fencing would stop working"),
        ("cluster node rename-cib nn3 m3", "does not refer to nn3"),
        ("cluster rename a/b", "not a valid"),
    ] {
        let (code, output) = hosts.run_on("n1", line);
        assert!(code != 0 && output.contains(why), "{line}: {output}");
    }

    // A current node cannot join again under another name.
    hosts.run_ok_on("n1", "cluster stop n3");
    let line = hosts.run_ok_on("n1", "cluster token");
    let line = line.split_whitespace().last().unwrap();
    let (code, output) = hosts.run_on("n3", &format!("cluster join {line} --anew --node m3"));
    assert!(code != 0 && output.contains("still a node"), "{output}");
    hosts.run_ok_on("n1", "cluster start n3 --wait=60");

    hosts.run_ok_on("n2", "cluster rename store");
    hosts.wait_for_output("n1", "cluster config", |output| output.contains("Cluster Name: store"));
    assert!(hosts.run_ok_on("n1", "property config").contains("store"));
    hosts.run_ok_on("n1", "cluster node rename n3 m3 --force");
    assert!(hosts.run_ok_on("n1", "status nodes").contains("Standby: m3"));
    let cib = hosts.run_ok_on("n1", "cib query");
    for kept in [r#"value="m3:n3""#, r#"target="m3""#, r#"node="m3""#, r#"name="rack" value="a""#] {
        assert!(cib.contains(kept), "{kept}: {cib}");
    }
    assert!(
        ["OWN", "store", "m3"].iter().all(|kept| settings("n3").contains(kept)),
        "{}",
        settings("n3")
    );
}

#[test]
fn slow_unanswered_change_is_applied_later_only_if_the_error_says_so() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_three_nodes();
    hosts.run_ok_on("n1", "property set stonith-enabled=false");
    let signal = |signal| {
        let others = ["n2", "n3"].iter().flat_map(|host| hosts.daemon_pids(host, "--config"));
        others.for_each(|pid| kill(pid, signal).unwrap());
    };
    signal(Signal::SIGSTOP);
    let (code, output) = hosts.run_on("n1", "property set batch-limit=77");
    signal(Signal::SIGCONT);
    assert_ne!(code, 0, "{output}");
    hosts.wait_for_output("n1", "status", |output| output.contains("3 of 3 nodes online"));
    hosts.run_ok_on("n1", "property set migration-limit=3");
    let is_made = hosts.run_ok_on("n1", "property config").contains("77");
    assert!(!is_made || output.contains("may still be made"), "{output}");
}

/// An undo must not cancel the fencing of a lost node as a side effect.
fn assert_undo_keeps_fencing(hosts: &Cluster) {
    hosts.run_ok_on("n1", "property set stonith-enabled=false");
    hosts.run_ok_on("n1", "property set stonith-enabled=true");
    let changes = hosts.run_ok_on("n1", "history --changes");
    let number = changes.lines().last().and_then(|line| line.split_whitespace().next());
    let undo = format!("history undo {} --yes", number.unwrap());
    hosts.power_cut("n3");
    hosts.wait_for_output("n1", "status nodes", |output| output.contains("Unclean: n3"));
    // The Raft log records the loss shortly after heartbeats stop.
    hosts.wait_for_output("n1", "compat cibadmin -Q", |output| {
        let mut lines = output.lines().filter(|line| line.contains("<node_state"));
        lines.any(|line| line.contains("uname=\"n3\"") && line.contains("in_ccm=\"false\""))
    });
    let (code, output) = hosts.run_on("n1", &undo);
    assert!(code != 0 && output.contains("n3 may still be running resources"), "{output}");
    hosts.run_ok_on("n1", &format!("{undo} --force"));
    hosts.run_ok_on("n3", "cluster start --wait=60");
}

/// The two hosts that a recovery removed are a majority of the old Raft log, and must not form a second cluster.
#[test]
fn slow_recovered_cluster_prevents_the_old_one_from_restarting() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_three_nodes();
    hosts.run_ok_on("n1", "node attribute n2 host-role=compute");
    hosts.power_cut("n1");
    // Confirm its fencing, so that the others do not wait for it.
    hosts.wait_for_output("n2", "status nodes", |output| output.contains("Unclean: n1"));
    // Retry, because the loss may not be committed yet.
    hosts.wait_for_output("n2", "stonith confirm n1 --force", |output| {
        output.contains("is confirmed")
    });
    hosts.wait_for_output("n2", "status nodes", |output| output.contains("Offline: n1"));
    let (code, output) = hosts.run_on("n1", "cluster recover --yes");
    assert!(code != 0 && output.contains("rotad answers on n2, n3"), "{output}");
    hosts.power_cut("n2");
    hosts.power_cut("n3");

    let output = hosts.run_ok_on("n1", "cluster recover --yes");
    assert!(output.contains("rota node attribute n2 host-role=compute"), "{output}");
    hosts.run_ok_on("n1", "cluster start");
    let (code, output) = hosts.run_on("n2", "cluster recover --yes");
    assert!(code != 0 && output.contains("rotad answers on n1"), "{output}");

    // Power returns.
    for host in ["n2", "n3"] {
        hosts.run_ok_on(host, "cluster start");
    }
    let expected = "n1 reports that this host was removed from the cluster";
    for host in ["n2", "n3"] {
        hosts.wait_for_output(host, "status", |output| output.contains(expected));
    }
    let both = "still running: n2, n3";
    hosts.wait_for_output("n1", "status", |output| output.contains(both));
    assert_stays_inquorate(&hosts, "n2");
    // They stay out even when n1 is offline.
    hosts.run_ok_on("n1", "cluster stop --force");
    for host in ["n2", "n3"] {
        hosts.power_cut(host);
        hosts.run_ok_on(host, "cluster start");
    }
    assert_stays_inquorate(&hosts, "n2");
}

fn assert_stays_inquorate(hosts: &Cluster, host: &str) {
    let began = Instant::now();
    while began.elapsed() < Duration::from_secs(6) {
        let output = hosts.run_ok_on(host, "status");
        assert!(output.contains("no quorum") && !output.contains("cluster recover"), "{output}");
        std::thread::sleep(Duration::from_millis(200));
    }
}

/// Hosts with the old keys must still learn of their removal, or they would restart the old cluster and fence n1.
#[test]
fn slow_old_cluster_does_not_restart_after_key_rotation() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_three_nodes();
    for host in ["n1", "n2", "n3"] {
        hosts.power_cut(host);
    }
    hosts.run_ok_on("n1", "cluster recover --yes");
    hosts.run_ok_on("n1", "cluster start --wait=60");
    for _ in 0..2 {
        hosts.run_ok_on("n1", "cluster keys rotate");
    }
    for host in ["n2", "n3"] {
        hosts.run_ok_on(host, "cluster start");
    }
    for host in ["n2", "n3"] {
        let expected = "n1 reports that this host was removed from the cluster";
        hosts.wait_for_output(host, "status", |output| output.contains(expected));
    }
    assert_stays_inquorate(&hosts, "n3");
}

/// A mistaken recovery on one host must not keep others out of the running cluster.
#[test]
fn slow_running_cluster_ignores_a_wrongly_recovered_host() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_three_nodes();
    hosts.power_cut("n1");
    hosts.run_ok_on("n1", "cluster recover --yes --force");
    hosts.run_ok_on("n1", "cluster start");
    hosts.wait_for_output("n2", "status nodes", |output| output.contains("Unclean: n1"));
    // n2 needs the vote of n3 for quorum.
    hosts.power_cut("n3");
    hosts.wait_for_output("n2", "status", |output| output.contains("no quorum"));
    hosts.run_ok_on("n3", "cluster start");
    for host in ["n2", "n3"] {
        hosts.wait_for_output(host, "status nodes", |output| output.contains("Online: n2 n3"));
        hosts.wait_for_output(host, "status", |output| !output.contains("no quorum"));
    }
}

/// A host that was stopped before its removal does not know of it.
#[test]
fn slow_a_removed_host_that_was_unblocked_reports_the_other_cluster() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_three_nodes();
    hosts.run_ok_on("n1", "cluster node remove n3");
    hosts.run_ok_on("n1", "cluster stop n2");
    let (live, saved) = (hosts.path("n2"), hosts.path("n2-saved"));
    let copy = std::process::Command::new("cp").arg("-a").args([&live, &saved]).status();
    assert!(copy.unwrap().success());
    hosts.run_ok_on("n1", "cluster node remove n2");
    std::fs::remove_dir_all(&live).unwrap();
    std::fs::rename(&saved, &live).unwrap();
    hosts.run_ok_on("n1", "cluster stop --force");
    hosts.run_ok_on("n2", "cluster start");
    hosts.wait_for_output("n2", "status", |output| output.contains("rota quorum unblock"));
    hosts.run_ok_on("n2", "quorum unblock --force");
    // A rejection in the first moments of quorum still stops the host.
    std::thread::sleep(std::time::Duration::from_secs(3));
    hosts.run_ok_on("n1", "cluster start");
    hosts.wait_for_output("n2", "status", |output| {
        output.contains("n1 is running as part of another cluster")
    });
}

/// With two of three Raft logs lost, no leader can be elected.
#[test]
fn slow_status_reports_that_the_majority_lost_their_raft_logs() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_three_nodes();
    for host in ["n1", "n2", "n3"] {
        hosts.power_cut(host);
    }
    for host in ["n1", "n2"] {
        std::fs::remove_dir_all(hosts.path(&format!("{host}/state/log"))).unwrap();
    }
    for host in ["n1", "n2", "n3"] {
        hosts.run_ok_on(host, "cluster start");
    }
    hosts.wait_for_output("n3", "status", |output| {
        output.contains("n1 and n2 have lost their Raft logs")
    });
    hosts.wait_for_output("n1", "status", |output| output.contains("this node has no Raft log"));
    let (_, output) = hosts.run_on("n1", "status");
    assert!(!output.contains("fence device"), "{output}");
}

#[test]
fn slow_a_host_whose_disk_fills_up_keeps_voting() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    if !may_mount() {
        return skip::missing("could not create a mount namespace");
    }
    hosts.set_up_three_nodes();
    hosts.run_ok_on("n3", "cluster stop");
    let (etc, rotad) = (hosts.path("n3"), Path::new(rota_program()).with_file_name("rotad"));
    let (etc, rotad) = (etc.display(), rotad.display());
    let script = format!(
        "cd {etc} && cp -a state before && mount -t tmpfs -o size=100m none state && cp -a before/. state
         (timeout 120 sh -c 'until [ -e fill ]; do sleep 0.1; done'; cat /dev/zero >state/other) &
         exec {rotad} --config {etc}"
    );
    let mut daemon = Command::new("unshare").args(["-rm", "sh", "-c", &script]).spawn().unwrap();
    hosts.wait_for_output("n1", "status nodes", |output| output.contains("Online: n1 n2 n3"));
    std::fs::write(hosts.path("n3/fill"), "").unwrap();
    hosts.wait_for_output("n3", "status", |output| output.contains(": 0 MB are left on the disk"));
    // From here on, every commit needs the full disk.
    hosts.run_ok_on("n2", "cluster stop");
    hosts.run_ok_on("n3", &format!("node attribute n3 large={}", "x".repeat(50_000)));
    assert!(daemon.try_wait().unwrap().is_none());
    daemon.kill().and_then(|()| daemon.wait()).unwrap();
}

fn may_mount() -> bool {
    let tried =
        Command::new("unshare").args(["-rm", "mount", "-t", "tmpfs", "none", "/mnt"]).status();
    tried.is_ok_and(|status| status.success())
}

/// Some agents retry a score update until it succeeds, before they demote.
#[test]
fn slow_agent_updates_without_quorum_only_warn() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_three_nodes();
    assert_eq!(hosts.run_tool("crm_master -l reboot -v 3", Some("db")).0, 0);
    hosts.kill("n2");
    hosts.kill("n3");
    let none = "has no quorum";
    // The first call is made before the loss of quorum is detected.
    for line in [
        "crm_attribute -p -l reboot -v 5",
        "crm_attribute -p -D",
        "crm_master -l reboot -v 5",
        "attrd_updater -n a -U 5",
    ] {
        let (code, output) = hosts.run_tool(line, Some("db"));
        assert!(code == 0 && output.contains(none), "{line}: {code}: {output}");
    }
    for line in ["crm_attribute -N n1 -l reboot -n a -v 5", "attrd_updater -p -n a -U 5"] {
        let (code, output) = hosts.run_tool(line, None);
        assert!(code == 106 && output.contains(none), "{line}: {code}: {output}");
    }
    let (code, output) = hosts.run_tool("attrd_updater -p -n a -U 5", Some("db"));
    assert!(
        code == 106 && output.contains(none),
        "who tells others must know that they do not hear it: {output}"
    );
}

/// The address comes from `addr=` or from the roster.
#[test]
fn ssh_falls_back_to_the_address_of_an_unresolvable_host() {
    let directory = tempfile::tempdir().unwrap();
    let at = |name: &str| directory.path().join(name);
    let ssh = "#!/bin/sh\n[ \"$1 $2\" = '-o HostName=10.0.0.2' ] && shift 2 && echo \"$*\" && exit\n\
               echo \"ssh: Could not resolve hostname $1: Name or service not known\" >&2; exit 255\n";
    write_program(&at("ssh"), ssh);
    let run = |args: &str| {
        let mut rota = Command::new(rota_program());
        rota.args(args.split(' ')).env("ROTA_CONFIG", at("etc")).env("ROTA_RSH", at("ssh"));
        let result = rota.env("ROTA_SOCKET", at("none")).output().unwrap();
        let output = [result.stdout, result.stderr].concat();
        (result.status.success(), String::from_utf8_lossy(&output).into_owned())
    };
    assert_eq!(run("host auth n2 addr=10.0.0.2"), (true, "n2: n2 rota --version\n".to_owned()));
    let (result, output) = run("host auth n2");
    assert!(!result && output.contains("Could not resolve"), "{output}");
    // Nothing may be created, or setup could not be repeated.
    let (result, output) = run("cluster setup lab n1 addr=127.0.0.1:7 n2 addr=10.0.0.3 --node n1");
    assert!(!result && output.contains("the cluster was not created"), "{output}");
    assert!(!at("etc/rotad.toml").exists());
    // A roster like a member's.
    std::fs::create_dir(at("etc")).unwrap();
    let roster = "[[members]]\nnode_id = 2\nname = \"n2\"\nlinks = [\"10.0.0.2:7610\"]\n";
    std::fs::write(at("etc/roster.toml"), roster).unwrap();
    assert!(run("host auth n2").0);
}

#[test]
fn destroy_keeps_foreign_files() {
    let directory = tempfile::tempdir().unwrap();
    let run = |args: &[&str]| {
        let result = Command::new(rota_program())
            .args(args)
            .env("ROTA_CONFIG", directory.path())
            .env("ROTA_SOCKET", directory.path().join("none"))
            .output()
            .unwrap();
        (result.status.success(), String::from_utf8_lossy(&result.stderr).into_owned())
    };
    std::fs::write(directory.path().join("letter"), "dear").unwrap();
    // Both commands are idempotent.
    assert_eq!(run(&["cluster", "stop"]), (true, String::new()));
    assert_eq!(run(&["cluster", "destroy", "--yes"]), (true, String::new()));
    let (result, output) =
        run(&["cluster", "init", "--node", "n1", "--link", "127.0.0.1:7", "--no-start"]);
    assert!(result, "{output}");
    // Stale runtime state would block the next cluster.
    std::fs::create_dir_all(directory.path().join("run")).unwrap();
    std::fs::write(directory.path().join("run/memory"), "").unwrap();
    assert!(!run(&["cluster", "destroy"]).0, "nobody said --yes");
    assert!(run(&["cluster", "destroy", "--yes"]).0);
    let left = std::fs::read_dir(directory.path()).unwrap().flatten();
    let left: Vec<_> = left.map(|entry| entry.file_name()).collect();
    assert_eq!(left, ["letter"]);
}

#[test]
fn init_refuses_an_address_of_another_host() {
    let directory = tempfile::tempdir().unwrap();
    // A documentation address (RFC 5737).
    let result = Command::new(rota_program())
        .args(["cluster", "init", "--node", "n1", "--link", "192.0.2.7", "--no-start"])
        .env("ROTA_CONFIG", directory.path())
        .env("ROTA_SOCKET", directory.path().join("none"))
        .output()
        .unwrap();
    let output = String::from_utf8_lossy(&result.stderr);
    assert!(!result.status.success() && output.contains("no such address"), "{output}");
}

/// Otherwise `ssh -t HOST rota cluster start` would get the host fenced.
#[test]
fn a_daemon_outlives_the_terminal_in_which_it_was_started() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    let link = hosts.ports[0];
    hosts.run_ok_on("n1", &format!("cluster init --node n1 --link 127.0.0.1:{link} --no-start"));
    let start = format!("{} n1 rota cluster start", hosts.path("rsh").display());
    let terminal = Command::new("script").args(["-qec", &start, "/dev/null"]).output().unwrap();
    assert!(terminal.status.success(), "{terminal:?}");
    let daemons = hosts.daemon_pids("n1", "--config");
    hosts.wait_for_output("n1", "status", |output| output.contains("has quorum"));
    assert!(daemons.len() >= 2 && daemons.iter().all(|pid| kill(*pid, None).is_ok()));
}

/// `--dry-run` must predict the fencing, and a removal must be refused before the node leaves.
#[test]
fn slow_previews_account_for_resources_left_running_by_a_node() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    if !Path::new("/usr/lib/ocf/resource.d/pacemaker/Dummy").exists() {
        return skip::missing("there is no ocf:pacemaker:Dummy");
    }
    hosts.set_up_three_nodes();
    let state = hosts.path("u.state");
    for line in [
        &format!(
            "resource create u ocf:pacemaker:Dummy state={} --disabled --wait=60",
            state.display()
        ),
        "constraint location u prefers n3=50",
        "resource enable u --wait=60",
        "resource unmanage u",
    ] {
        hosts.run_ok_on("n1", line);
    }
    for line in ["cluster node remove n3", "cluster node rename n3 m3"] {
        let (code, output) = hosts.run_on("n1", line);
        assert!(code != 0 && output.contains("u runs on n3"), "{output}");
    }
    assert!(hosts.run_ok_on("n1", "status").contains("3 of 3 nodes online"));
    hosts.run_ok_on("n1", "cluster stop n3");
    for line in ["status", "resource why u"] {
        hosts.wait_for_output("n2", line, |output| {
            output.contains("n3 left the cluster without stopping it")
        });
    }
    let preview = hosts.run_ok_on("n2", "resource manage u --dry-run");
    assert!(preview.contains("Fence") && preview.contains("n3"), "{preview}");
}

/// Heartbeats still work, so only the warning reveals the problem.
#[test]
fn slow_host_reports_a_port_in_use_and_joins_once_it_is_free() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_three_nodes();
    hosts.run_ok_on("n1", "cluster stop n2");
    hosts.power_cut("n2");
    let port = hosts.ports[1];
    let other = std::net::TcpListener::bind(("127.0.0.1", port)).unwrap();
    hosts.run_ok_on("n2", "cluster start");
    let warning = format!("n2: another program has TCP port {port} of 127.0.0.1");
    hosts.wait_for_output("n2", "status", |output| output.contains(&warning));
    drop(other);
    hosts.wait_for_output("n1", "status nodes", |output| output.contains("Online: n1 n2 n3"));
    assert!(!hosts.run_ok_on("n2", "status").contains("another program"));
}
