//! The compat tools against a real daemon: a cluster of one node, and the shell library that all
//! OCF agents use.

use std::path::Path;
use std::process::Command;

use rota_test_programs::skip;

use crate::cli_cluster::{Cluster, rota_program};

const SHELL_LIBRARY: &str = "/usr/lib/ocf/lib/heartbeat/ocf-shellfuncs";

#[test]
fn tools_that_agents_call_work_on_a_live_cluster() {
    let Some(cluster) = Cluster::with_tools() else { return };
    let check = |line: &str, code: i32, out: &str| cluster.assert_as_agent(line, code, out);
    check("crm_node -n", 0, "n1\n");
    check("crm_node -i", 0, "1\n");
    check("crm_node -l", 0, "1 n1 member\n");
    check("crm_node -l -p", 0, "n1 \n");
    // The same calls and answers as in the recording of the real tools.
    check("crm_attribute -N n1 -l reboot --name foo --quiet", 105, "");
    check("crm_attribute -N n1 -l reboot --name foo -D", 0, "");
    check("crm_attribute -N n1 -l reboot --name foo -v true", 0, "");
    check("crm_attribute -N n1 -l reboot --name foo --quiet", 0, "true\n");
    check(
        "crm_attribute -N n1 -l reboot --name foo --query",
        0,
        "scope=status  name=foo value=true\n",
    );
    check("crm_attribute -N n1 -l reboot --name neg -v -1", 0, "");
    check("crm_attribute -N n1 -l reboot --name neg -q", 0, "-1\n");
    check("crm_attribute -N n1 -l forever --name lk -v rabbit@x", 0, "");
    check("crm_attribute -N n1 -l forever --query --name lk -q", 0, "rabbit@x\n");
    check("crm_attribute -p -N n1 -v 100", 0, "");
    check("crm_attribute -p -G -N n1", 0, "scope=status  name=master-st value=100\n");
    check("crm_attribute -p -D -N n1", 0, "");
    check("crm_attribute -p -D -N n1", 0, "");
    for (scope, section) in [("-N localhost -l forever", "nodes"), ("-t crm_config", "crm_config")]
    {
        check(&format!("crm_attribute {scope} -n times -v 4"), 0, "");
        check(&format!("crm_attribute {scope} -n times -v value++"), 0, "");
        let output = format!("scope={section}  name=times value=5\n");
        check(&format!("crm_attribute {scope} -n times -G"), 0, &output);
    }
    check("crm_master -Q -l reboot -v 6", 0, "");
    check("crm_attribute --promotion -G -q", 0, "6\n");
    check("attrd_updater -p --name a1 --node n1 --query", 78, "");
    check("attrd_updater -p --name a1 --node n1 --update 5", 0, "");
    check("attrd_updater -n a1 -U a1++ -d 30s", 0, "");
    check(
        "attrd_updater -p --name a1 --node n1 --query",
        0,
        "name=\"a1\" host=\"n1\" value=\"6\"\n",
    );
    check("cibadmin -Q --xpath \"//nvpair[@name='a1']\"", 105, "");
    check("attrd_updater -n a1 -Q -A", 0, "name=\"a1\" host=\"n1\" value=\"6\"\n");
    check("attrd_updater -p -n a1 -N 1 -U 7", 0, "");
    check("attrd_updater -n a1 -Q", 0, "name=\"a1\" host=\"n1\" value=\"7\"\n");
    check("attrd_updater -p -n a1 -N far -U 7", 0, "");
    check("attrd_updater -p -n a1 -N far -D", 0, "");
    check("attrd_updater -D -S state -n a1", 64, "");
    check("attrd_updater -n held -U 1 -d 300", 0, "");
    check("attrd_updater -R 2>&1 | grep -c 'held is not written until'", 0, "1\n");
    check("attrd_updater -n held -B 5 -d 0", 0, "");
    check("attrd_updater -R 2>&1", 0, "");
    check("attrd_updater -n held -Q", 0, "name=\"held\" host=\"n1\" value=\"5\"\n");
    check("attrd_updater -D -n a1", 0, "");
    check("attrd_updater -n a1 -Q", 78, "");
    check("attrd_updater -D -n never", 0, "");
    check("cibadmin -Q --xpath \"//node_state[@crmd='online']//nvpair[@name='nope']\"", 105, "");
    check(
        "cibadmin -Q --xpath \"//node_state[@crmd='online']//nvpair[@name='foo']\"",
        0,
        "<nvpair id=\"status-1-foo\" name=\"foo\" value=\"true\"/>\n",
    );
    // Pacemaker 2.1.5's tools refuse a newer feature set.
    check(
        "cibadmin -Q | sed -n 's/^<cib .*crm_feature_set=\"\\([0-9.]*\\)\".*/\\1/p'",
        0,
        "3.16.1\n",
    );
    check("pacemakerd --features | sed -n 's/.*Supporting v\\([0-9.]*\\):.*/\\1/p'", 0, "3.16.1\n");
    let report = "cd $HA_SBIN_DIR/.. && crm_report -S -f 2020-01-01 told >/dev/null 2>&1";
    check(&format!("{report} && tar tf told.tar.gz ./cib.xml"), 0, "./cib.xml\n");
    check(report, 73, "");
    check("crmadmin -D", 0, "Designated Controller is: n1\n");
    let link = "Local node ID 1, transport knet\nLINK ID 0 udp\n\taddr\t= n1\n\tstatus\t= n\n";
    check("corosync-cfgtool -b -s", 0, link);
    let (code, text) = cluster.run_as_agent("crm_mon -1");
    assert_eq!(code, 0);
    assert!(text.contains("- partition with quorum\n"), "{text}");
    assert!(text.contains("  * Online: [ n1 ]\n"), "{text}");
    check("stonith_admin --last 1 --as-node-id", 0, "Node 1 has never been fenced\n");
    check("stonith_admin --last 7 --as-node-id", 105, "");
}

/// Deployment scripts match text in `pcs status`.
#[test]
fn pcs_mode_prints_what_scripts_expect() {
    let Some(cluster) = Cluster::with_tools() else { return };
    let pcs = cluster.path("pcs");
    std::os::unix::fs::symlink(rota_program(), &pcs).unwrap();
    let pcs = pcs.display();
    for (line, args) in [
        ("status", "Cluster name: "),
        ("status", "- partition with quorum\n"),
        ("status --full", "Node n1 (1): online"),
        ("cluster status", "  * Online: [ n1 ]\n"),
        ("status nodes", "Pacemaker Nodes:\n Online: n1\n"),
        ("status nodes corosync", "Corosync Nodes:\n Online: n1\n"),
        ("--version", "0.11.5\n"),
        ("resource --debug", "NO resources configured"),
        ("quorum status", "    Nodeid      Votes    Qdevice Name\n"),
        ("resource", "NO resources configured"),
        ("stonith status", "NO stonith devices configured"),
        // Rota-only arguments keep Rota's output.
        ("status n1", "Cluster rota seen from n1"),
    ] {
        let (code, output) = cluster.run_as_agent(&format!("{pcs} {line}"));
        assert!(code == 0 && output.contains(args), "pcs {line}: {code}: {output}");
    }
    // Use a private state file: other tests run the same agent.
    let state = cluster.path("d.state");
    let make = format!("resource create d ocf:pacemaker:Dummy state={}", state.display());
    let (code, output) =
        cluster.run_as_agent(&format!("{pcs} {make} --disabled --force --wait=60"));
    assert_eq!(code, 0, "{output}");
    let (_, output) = cluster.run_as_agent(&format!("{pcs} resource"));
    assert_eq!(output, "  * d\t(ocf:pacemaker:Dummy):\t Stopped (disabled)\n");
    assert_eq!(cluster.run_as_agent(&format!("{pcs} resource status d")), (0, output));
    let (code, output) = cluster.run_as_agent(&format!("{pcs} resource status x 2>&1"));
    assert!(code != 0 && output.contains("'x' does not exist"), "{code}: {output}");
}

/// Common `pcs` and `crmsh` commands, each with part of its expected output.
const CLIENT_COMMANDS: &[(&str, &str)] = &[
    ("pcs property set stonith-enabled=false", ""),
    ("pcs resource create walk1 ocf:pacemaker:Dummy --wait=60", "is running on node 'n1'"),
    ("pcs resource create walk2 ocf:pacemaker:Dummy fake=x op monitor interval=20s", ""),
    ("pcs resource update walk2 fake=y", ""),
    ("pcs resource config walk2", "fake=y"),
    ("pcs resource status walk1", "Started n1"),
    ("pcs resource disable walk1 --wait=60", "is not running on any node"),
    ("pcs resource enable walk1 --wait=60", "is running on node 'n1'"),
    ("pcs resource restart walk1", "successfully restarted"),
    ("pcs resource disable walk1 --simulate", "Stop       walk1"),
    ("pcs resource ban walk2 n1 lifetime=PT5M", "Migration will take effect until"),
    ("pcs resource clear walk2", "Removing constraint"),
    ("pcs resource group add g walk1 walk2", ""),
    ("pcs constraint location g prefers n1=50", ""),
    ("pcs constraint", "n1 (score:50)"),
    ("pcs node maintenance n1", ""),
    ("pcs status", "Node n1: maintenance"),
    ("pcs node unmaintenance n1", ""),
    ("crm configure primitive walk3 ocf:pacemaker:Dummy op monitor interval=10s", ""),
    ("crm configure location l1 walk3 50: n1", ""),
    ("crm configure show walk3 l1", "location l1 walk3 50: n1"),
    ("crm resource stop walk3", ""),
    ("crm configure delete --force l1 walk3", ""),
    ("pcs cluster cib $HA_SBIN_DIR/../try.xml", ""),
    ("pcs -f $HA_SBIN_DIR/../try.xml resource create unit systemd:apt-daily", ""),
    ("pcs -f $HA_SBIN_DIR/../try.xml resource config unit", "class=systemd"),
    ("pcs resource delete g", "Deleting Resource"),
    ("pcs status --full", "No resources"),
];

/// Runs the unmodified clients in a private mount namespace where Rota's tools replace Pacemaker's.
#[test]
fn slow_pcs_and_crmsh_read_and_edit() {
    let has = |program: &str| Command::new(program).arg("--version").output().is_ok();
    if !nix::unistd::geteuid().is_root() || !has("pcs") || !has("crm") {
        skip::missing("root, pcs and crmsh are needed");
        return;
    }
    let Some(cluster) = Cluster::with_tools() else { return };
    let script = cluster.path("inside");
    let run = cluster.path("etc/run");
    let text = format!(
        "set -e\nconf={conf}\n{rota} compat corosync.conf >$conf\n\
         for tool in $({rota} compat list); do\n\
         for place in /usr/sbin /usr/lib/pacemaker; do\n\
         [ ! -e $place/$tool ] || mount --bind {rota} $place/$tool\ndone\ndone\n\
         [ ! -e /etc/corosync/corosync.conf ] || mount --bind $conf /etc/corosync/corosync.conf\n\
         mount -t tmpfs tmpfs /run\nmkdir /run/rota\nmount --bind {run} /run/rota\n\
         unset ROTA_SOCKET\nexec \"$@\" </dev/null 2>&1\n",
        conf = cluster.path("corosync.conf").display(),
        rota = rota_program(),
        run = run.display(),
    );
    std::fs::write(&script, text).unwrap();
    for (line, expected) in CLIENT_COMMANDS {
        let (code, output) =
            cluster.run_as_agent(&format!("unshare -m bash {} {line}", script.display()));
        assert!(code == 0 && output.contains(expected), "{line}: rc {code}\n{output}");
    }
}

#[test]
fn the_shell_library_of_the_agents_works_unmodified() {
    if !Path::new(SHELL_LIBRARY).exists() {
        skip::missing(&format!("there is no {SHELL_LIBRARY}"));
        return;
    }
    let Some(cluster) = Cluster::with_tools() else { return };
    let check = |line: &str, code: i32, out: &str| {
        cluster.assert_as_agent(&format!(". {SHELL_LIBRARY}; {line}"), code, out);
    };
    check("ocf_local_nodename", 0, "n1\n");
    check("ocf_promotion_score -v 5", 0, "");
    check("ocf_promotion_score -G -N n1 -q", 0, "5\n");
    check("ocf_promotion_score -D", 0, "");
    check("ocf_promotion_score -D -N n1", 0, "");
    // The library hands a copy of the CIB over in a pipe (CIB_file=/dev/fd/63).
    let line = "crm_mon_no_validation -1X | grep -c '<node name=\"n1\" .* online=\"true\"'";
    check(line, 0, "1\n");
    let make = "cibadmin -C -o resources -X '<primitive id=\"d\" class=\"ocf\" \
                provider=\"pacemaker\" type=\"Dummy\"/>'";
    check(make, 0, "");
    check("crm_resource -r d -m -p is-managed -v true -Q", 0, "");
    check("crm_resource -r d -m -g is-managed", 0, "true\n");
}

#[test]
fn crm_resource_restarts_and_fails_a_resource() {
    if !Path::new("/usr/lib/ocf/resource.d/pacemaker/Dummy").exists() {
        skip::missing("there is no ocf:pacemaker:Dummy");
        return;
    }
    let Some(cluster) = Cluster::with_tools() else { return };
    cluster.assert_as_agent("crm_attribute -n stonith-enabled -v false", 0, "");
    // Use a private state file: other tests run the same agent.
    let state = cluster.path("d.state");
    let make = format!(
        "cibadmin -C -o resources -X '<primitive id=\"d\" class=\"ocf\" provider=\"pacemaker\" \
         type=\"Dummy\"><instance_attributes id=\"i\"><nvpair id=\"s\" name=\"state\" \
         value=\"{}\"/></instance_attributes></primitive>'",
        state.display()
    );
    cluster.assert_as_agent(&make, 0, "");
    cluster.assert_as_agent("crm_resource --wait", 0, "");
    cluster.assert_as_agent("crm_resource -W -r d", 0, "resource d is running on: n1\n");
    let starts = "cibadmin -Q --xpath \"//lrm_rsc_op[@operation='start']/@call-id\" | \
                  sed 's/.*call-id=\"\\([0-9]*\\)\".*/\\1/'";
    let started = || cluster.run_as_agent(starts).1.trim().parse::<u32>().unwrap();
    let first = started();
    let waits = "Waiting for d to stop\nWaiting for d to start again\n";
    cluster.assert_as_agent("crm_resource --restart -r d", 0, waits);
    let second = started();
    assert!(second > first, "{second} is not after {first}");
    // A restart on a named node keeps the resource there, and keeps its constraints.
    let preference = "<rsc_location id=\"cli-prefer-d\" rsc=\"d\" node=\"n1\" score=\"INFINITY\"/>";
    cluster.assert_as_agent(&format!("cibadmin -C -o constraints -X '{preference}'"), 0, "");
    cluster.assert_as_agent("crm_resource --restart -r d -N n1", 0, waits);
    let kept = format!("<constraints>\n  {preference}\n</constraints>\n");
    cluster.assert_as_agent("cibadmin -Q -o constraints", 0, &kept);
    let second = started();
    cluster.assert_as_agent("crm_resource -r d -m -g target-role", 0, "");
    cluster.assert_as_agent("crm_resource --fail -r d -N n1", 0, "");
    cluster.assert_as_agent("crm_resource --wait", 0, "");
    cluster.assert_as_agent(
        "crm_failcount -G -r d",
        0,
        "scope=status  name=fail-count-d value=1\n",
    );
    assert!(started() > second, "it was not recovered");
    let force = cluster.run_as_agent("crm_resource --force-start -r d");
    assert_eq!(force.0, 0, "{}", force.1);
}

/// The restart is interrupted, or the resource is disabled during it.
#[test]
fn restart_reverts_only_its_own_changes() {
    if !Path::new("/usr/lib/ocf/resource.d/pacemaker/Dummy").exists() {
        skip::missing("there is no ocf:pacemaker:Dummy");
        return;
    }
    let Some(cluster) = Cluster::with_tools() else { return };
    cluster.assert_as_agent("crm_attribute -n stonith-enabled -v false", 0, "");
    let state = cluster.path("d.state");
    let make = format!(
        "cibadmin -C -o resources -X '<primitive id=\"d\" class=\"ocf\" provider=\"pacemaker\" \
         type=\"Dummy\"><instance_attributes id=\"i\"><nvpair id=\"s\" name=\"state\" \
         value=\"{}\"/><nvpair id=\"o\" name=\"op_sleep\" value=\"3\"/></instance_attributes>\
         </primitive>'",
        state.display()
    );
    cluster.assert_as_agent(&make, 0, "");
    cluster.assert_as_agent("crm_resource --wait", 0, "");
    // The tool's exit code, with `meanwhile` run during the stop.
    let restarted = |meanwhile: &str| {
        let line = format!(
            "crm_resource --restart -r d >/dev/null 2>&1 & tool=$!; for i in $(seq 100); do \
             cibadmin -Q -o constraints | grep -q cli-restart-d-on-n1 && break; sleep 0.1; done; \
             sleep 0.5; {meanwhile}; wait $tool; echo $?"
        );
        cluster.run_as_agent(&line).1
    };
    assert_eq!(restarted("kill $tool"), "124\n");
    cluster.assert_as_agent("cibadmin -Q -o constraints", 0, "<constraints/>\n");
    cluster.assert_as_agent("crm_resource --wait", 0, "");
    cluster.assert_as_agent("crm_resource -W -r d", 0, "resource d is running on: n1\n");
    assert_eq!(restarted("crm_resource -Q -r d -m -p target-role -v Stopped"), "1\n");
    cluster.assert_as_agent("crm_resource -r d -m -g target-role", 0, "Stopped\n");
}
