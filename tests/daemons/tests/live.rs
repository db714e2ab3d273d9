//! `rota` against a real daemon in a one-node cluster.

mod access;
mod alerts_and_warnings;
mod arguments;
mod backup;
mod concurrent_writes;
mod deletion;
mod deletion_conflicts;
mod desired_state;
mod edit_equivalence;
mod error_advice;
mod history;
mod import;
mod killed_commands;
mod locked_memory;
mod node_names;
mod push;
mod rejected_logins;
mod report;
mod thread_priority;
mod tickets;
mod tool_options;
mod waits;
mod watchdog;

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use rota_test_programs::skip;

use nix::unistd::{Group, User, geteuid};

use crate::cli_cluster::{Cluster, rota_program};

#[test]
fn stale_document_does_not_overwrite_newer_changes() {
    let Some(cluster) = Cluster::start() else { return };
    cluster.run_ok("tag");
    cluster.run_ok("property set batch-limit=7");
    cluster.run_ok("cluster cib mine.xml");
    cluster.run_ok("cluster cib part.xml scope=crm_config");
    std::fs::copy(cluster.path("mine.xml"), cluster.path("original.xml")).unwrap();
    // A document based on the current version can be pushed.
    cluster.run_ok("-f mine.xml property set cluster-delay=61s");
    cluster.run_ok("cluster cib-push mine.xml");
    cluster.run_ok("cluster cib mine.xml");
    std::fs::copy(cluster.path("mine.xml"), cluster.path("original.xml")).unwrap();

    cluster.run_ok("property set cluster-recheck-interval=5min");
    cluster.run_ok("-f mine.xml property set batch-limit=9");
    for stale in ["cluster cib-push mine.xml", "cib replace mine.xml", "cib push mine.xml"] {
        cluster.assert_fails(stale, "diff-against=ORIGINAL");
    }
    cluster.assert_fails("cluster cib-push part.xml scope=crm_config", "would be lost");
    cluster.run_ok("cluster cib-push mine.xml diff-against=original.xml --wait=30");
    let output = cluster.run_ok("property");
    for kept in ["cluster-recheck-interval=5min", "batch-limit=9", "cluster-delay=61s"] {
        assert!(output.contains(kept), "no {kept} in {output}");
    }
    // Conflicting changes are refused.
    cluster.run_ok("property set batch-limit=11");
    cluster.run_ok("-f mine.xml property set batch-limit=12");
    cluster.assert_fails("cluster cib-push mine.xml diff-against=original.xml", "batch-limit");
    cluster.run_ok("cluster cib-push mine.xml --force");
    assert!(cluster.run_ok("property config").contains("batch-limit=12"));
}

#[test]
fn invalid_arguments_are_refused_without_effect() {
    let Some(cluster) = Cluster::start() else { return };
    cluster.assert_fails("cluster stop n2", "no node 'n2'");
    for (args, expected_error) in [
        ("status nodez", "rota status nodes"),
        ("status wait 10 x", "'x'"),
        ("status query resource a is-state started", "resource 'a'"),
        ("cluster cib scope=resource", "not a valid scope"),
        ("cluster cib-push F scope=tags words", "cib-push FILE"),
        ("cluster setup c n1 n2", "not among the listed hosts (n1, n2)"),
        ("-f F stonith fence n1", "not a file"),
    ] {
        cluster.assert_fails(args, expected_error);
    }
    cluster.run_ok("status wait 10");
    assert!(cluster.run_ok("status").contains("has quorum"), "nobody was stopped");
}

#[test]
fn empty_document_does_not_silently_delete_resources() {
    let Some(cluster) = Cluster::start() else { return };
    cluster.run_ok("resource create a ocf:pacemaker:Dummy --disabled --force");
    std::fs::write(cluster.path("empty.xml"), "<cib/>").unwrap();
    for args in ["cib replace empty.xml", "cib replace empty.xml --force"] {
        cluster.assert_fails(args, "contains no configuration");
    }
    cluster.run_ok("cluster cib bare.xml");
    cluster.run_ok("-f bare.xml resource delete a");
    cluster.assert_fails("cluster cib-push bare.xml", "a would be stopped");
    assert!(cluster.run_ok("resource config").contains("Resource: a"));
    assert!(
        cluster.run_ok("cluster cib-push bare.xml --force").contains("deleting all resources: a")
    );
}

#[test]
fn pcs_queries_work_on_a_live_cluster() {
    let Some(cluster) = Cluster::start() else { return };
    for (args, answer) in [
        ("resource", "No resources"),
        ("stonith", "No fence devices"),
        ("status", "n1"),
        ("cluster status", "n1"),
        ("status nodes", "Online: n1"),
        ("status nodes config", "n1"),
        ("status quorum", "Quorate:          Yes"),
        ("quorum", "Quorate:          Yes"),
        ("quorum config", "no-quorum-policy"),
        ("status xml", "<pacemaker-result"),
        ("status resources", "No resources"),
        ("config", "n1"),
        ("cluster config --config etc", "Link 0 address"),
        ("cluster verify", ""),
        ("stonith history", ""),
        ("stonith history n1", ""),
        ("stonith history show n1", ""),
        ("stonith history update", "the same"),
        ("status n1", "n1"),
        ("status failures", "has quorum"),
        ("help simulate", "rota simulate"),
        ("help compat", "install"),
        ("simulate --help", "crm_simulate"),
        ("wait --timeout=5", ""),
        ("node standby --all", ""),
        ("status nodes", "Standby: n1"),
        ("node unstandby", ""),
        ("cluster report all --config etc", "all.tar.gz"),
        ("help resource move", "rota resource move"),
        ("resource --help", "Create a resource"),
    ] {
        let output = cluster.run_ok(args);
        assert!(output.contains(answer), "rota {args}: {output}");
    }
    cluster.assert_fails("cluster report all --config etc", "--overwrite");
    let listed = Command::new("tar").arg("-tzf").arg(cluster.path("all.tar.gz")).output().unwrap();
    let listed = String::from_utf8_lossy(&listed.stdout).into_owned();
    assert!(listed.contains("cib.xml") && listed.contains("status.json"), "{listed}");
}

#[test]
fn duplicate_ids_are_refused() {
    let Some(cluster) = Cluster::start() else { return };
    cluster.run_ok("acl group create web");
    cluster.assert_fails("resource create web ocf:pacemaker:Dummy --force", "in use already");
    cluster.run_ok("cluster cib part.xml scope=resources");
    let part = std::fs::read_to_string(cluster.path("part.xml")).unwrap();
    let web = "<resources><primitive id=\"web\" class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\"/></resources>";
    let part = part.replace("<resources/>", web);
    std::fs::write(cluster.path("part.xml"), part).unwrap();
    cluster.assert_fails("cluster cib-push part.xml scope=resources --force", "in use already");
    cluster.run_ok("config");
}

#[test]
fn editing_one_resource_keeps_the_others_and_resolves_their_names() {
    let Some(cluster) = Cluster::start() else { return };
    for id in ["a", "b", "c"] {
        cluster.run_ok(&format!("resource create {id} ocf:pacemaker:Dummy --force --disabled"));
    }
    cluster.run_ok("constraint order a then b");
    cluster.run_ok("tag create both a c");
    cluster.run_ok("resource meta b priority=7");
    cluster.run_ok("resource unmanage both");
    cluster.assert_fails("resource disable bb", "'b'");
    let output = cluster.run_ok("config");
    for (text, times) in [("priority=7", 1), ("is-managed=false", 2), ("'a' then start", 1)] {
        assert_eq!(output.matches(text).count(), times, "{text} in {output}");
    }
}

/// The tools fetch a CIB without resources, in which the tag's reference dangles.
#[test]
fn attribute_tools_keep_resources_and_avoid_their_ids() {
    let Some(cluster) = Cluster::start() else { return };
    for id in ["a", "nodes-1"] {
        cluster.run_ok(&format!("resource create {id} ocf:pacemaker:Dummy --force --disabled"));
    }
    cluster.run_ok("constraint order a then nodes-1");
    cluster.run_ok("tag create first a");
    for scope in ["crm_config", "rsc_defaults", "reboot", "forever"] {
        let tool = format!("compat crm_attribute --type {scope} --name colour");
        cluster.run_ok(&format!("{tool} --update red"));
        assert_eq!(cluster.run_ok(&format!("{tool} --query --quiet")).trim(), "red");
        let cib = cluster.run_ok("cluster cib --config");
        for text in [" id=\"nodes-1\"", "<rsc_order ", "<obj_ref "] {
            assert_eq!(cib.matches(text).count(), 1, "{text} after {tool}: {cib}");
        }
        cluster.run_ok(&format!("{tool} --delete"));
    }
}

/// Where systemd runs the daemon, its log is the journal; a file may be left from before.
#[test]
fn a_report_has_the_end_of_the_journal_beside_an_old_log() {
    let directory = tempfile::tempdir().unwrap();
    std::fs::create_dir(directory.path().join("etc")).unwrap();
    std::fs::write(directory.path().join("etc/rotad.log"), "all was well\n").unwrap();
    let (tools, archive) = (directory.path().join("bin"), directory.path().join("all"));
    std::fs::create_dir(&tools).unwrap();
    let journal = "#!/bin/sh\n[ \"$1 $7\" = '--unit=rotad --since=@1767607200' ] && echo 'it was the \
                   cable'\n";
    rota_test_programs::write_program(&tools.join("journalctl"), journal);
    let result = Command::new(rota_program())
        .args(["cluster", "report", "--from", "2026-1-5 10:00:00"])
        .arg(&archive)
        .arg("--config")
        .arg(directory.path().join("etc"))
        .env("PATH", format!("{}:/usr/bin:/bin", tools.display()))
        .env("TZ", "UTC")
        .env("ROTA_SOCKET", directory.path().join("no-such-socket"))
        .output()
        .unwrap();
    assert!(result.status.success(), "{}", String::from_utf8_lossy(&result.stderr));
    let archive = archive.with_extension("tar.gz");
    let parts = [("./journal.log", "it was the cable\n"), ("./rotad.log", "all was well\n")];
    for (part, text) in parts {
        let log = Command::new("tar").arg("-xOzf").arg(&archive).arg(part).output().unwrap();
        assert_eq!(String::from_utf8_lossy(&log.stdout), text, "{part}");
    }
}

/// `rota status | head -1`
#[test]
fn closed_output_pipe_is_not_an_error() {
    let Some(cluster) = Cluster::start() else { return };
    for args in ["status", "help"] {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let result = Command::new(rota_program())
            .arg(args)
            .env("ROTA_SOCKET", cluster.path("etc/run/rota.sock"))
            .env_remove("CIB_file")
            .stdout(writer)
            .output()
            .unwrap();
        let output = String::from_utf8_lossy(&result.stderr);
        assert!(result.status.success() && !output.contains("panicked"), "rota {args}: {output}");
    }
}

/// Agents need the tools to set promotion scores.
#[test]
fn tools_that_agents_call_are_installed_by_default() {
    let Some(cluster) = Cluster::start() else { return };
    // If the build directory has a tools directory, the settings name it.
    let settings = std::fs::read_to_string(cluster.path("etc/rotad.toml")).unwrap();
    let named = settings.lines().find_map(|line| line.strip_prefix("tools_dir = "));
    let tools = named.map_or(cluster.path("etc/run/tools"), |dir| dir.trim_matches('"').into());
    for tool in ["crm_attribute", "crm_master", "attrd_updater"] {
        assert!(tools.join(tool).exists(), "{tool}");
    }
}

/// Status is needed most when the daemon hangs, for example on its disk.
#[test]
fn slow_status_times_out_on_a_frozen_daemon() {
    let Some(cluster) = Cluster::start() else { return };
    let daemon = cluster.daemon_pid();
    nix::sys::signal::kill(daemon, nix::sys::signal::Signal::SIGSTOP).unwrap();
    let result = Command::new("timeout")
        .args(["30", rota_program(), "status"])
        .env("ROTA_SOCKET", cluster.path("etc/run/rota.sock"))
        .env_remove("CIB_file")
        .output()
        .unwrap();
    let output = String::from_utf8_lossy(&result.stderr);
    assert!(output.contains("has been unresponsive for 10 s"), "{:?}: {output}", result.status);
}

#[test]
fn failures_are_deleted_with_their_resource() {
    let Some(cluster) = Cluster::start() else { return };
    if !Path::new("/usr/lib/ocf/resource.d/pacemaker/Dummy").exists() {
        return skip::missing("ocf:pacemaker:Dummy is not installed");
    }
    cluster.run_ok("property set stonith-enabled=false");
    cluster.run_ok("resource create doomed ocf:pacemaker:Dummy state=/nonexistent/state");
    cluster.run_ok("resource create absent ocf:nobody:Nothing --force");
    cluster.run_ok("status wait 30");
    assert!(cluster.run_ok("status").contains("doomed_"), "it has not failed");
    cluster.run_ok("resource delete doomed absent");
    cluster.run_ok("status wait 30");
    for shown in [cluster.run_ok("status"), cluster.run_ok("compat crm_mon -1 -f")] {
        assert!(!shown.contains("doomed") && !shown.contains("absent"), "{shown}");
    }
}

/// A cluster of one node that runs `a`, `b` and a group; none without the agent for that.
fn sample_cluster() -> Option<Cluster> {
    if !Path::new("/usr/lib/ocf/resource.d/pacemaker/Dummy").exists() {
        skip::missing("there is no ocf:pacemaker:Dummy");
        return None;
    }
    let cluster = Cluster::start()?;
    cluster.run_ok("property set stonith-enabled=false");
    for (id, place) in [("a", ""), ("b", ""), ("g1", "--group g"), ("g2", "--group g")] {
        // Use a private state file: other tests run the same agent.
        let state = cluster.path(id).display().to_string();
        cluster.run_ok(&format!("resource create {id} ocf:pacemaker:Dummy state={state} {place}"));
    }
    cluster.run_ok("constraint order a then b id=first --wait=60");
    Some(cluster)
}
