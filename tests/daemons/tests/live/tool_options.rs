//! Options of Pacemaker 3's tools that need a daemon, and requests that change nothing.

use super::Cluster;

#[test]
fn attrd_updater_selects_by_pattern_and_sets_utilization() {
    let Some(cluster) = Cluster::with_tools() else { return };
    for line in
        ["-n a-1 -U 1 --wait=local", "-n a-2 -U 1 -p", "-n b -U 1", "-P ^a- -U 2 -W cluster"]
    {
        cluster.run_ok(&format!("compat attrd_updater {line}"));
    }
    let query = |name: &str| cluster.run(&format!("compat attrd_updater -Q -n {name}")).1;
    for (name, value) in [("a-1", "2"), ("a-2", "2"), ("b", "1")] {
        assert!(query(name).contains(&format!("value=\"{value}\"")), "{name}: {}", query(name));
    }
    cluster.run_ok("compat attrd_updater -P ^a- -D");
    assert!(query("a-1").contains("does not exist") && query("b").contains("value="));

    cluster.run_ok("compat attrd_updater -n cpu -U 4 -z");
    cluster.run_ok("compat attrd_updater -n cpu -U 5");
    assert_eq!(cluster.run_ok("compat crm_attribute -N n1 -l reboot -z -n cpu -G -q"), "5\n");
    assert!(query("cpu").contains("value=\"5\""));

    for (line, problem) in [
        ("-n b -U 3 --wait=soon", "give no, local or cluster"),
        ("-n b -P b -U 3", "not both"),
        ("--pattern= -D", "must not be empty"),
        ("-P b -Q", "requires --name"),
    ] {
        cluster.assert_fails(&format!("compat attrd_updater {line}"), problem);
    }
    assert!(query("b").contains("value=\"1\""));
}

#[test]
fn crm_node_answers_in_xml() {
    let Some(cluster) = Cluster::with_tools() else { return };
    for (option, element) in [
        ("-n", r#"<node-info nodeid="1" uname="n1"/>"#),
        ("-q", r#"<cluster-info quorum="true"/>"#),
        ("-l", r#"<node id="1" name="n1" state="member"/>"#),
    ] {
        let output = cluster.run_ok(&format!("compat crm_node {option} --output-as=xml"));
        assert!(output.starts_with("<pacemaker-result") && output.contains(element), "{output}");
    }
}

#[test]
fn requests_that_change_nothing_succeed() {
    let Some(cluster) = Cluster::with_tools() else { return };
    cluster.run_ok("quorum expected-votes 1");
    cluster.run_ok("compat corosync-quorumtool -e 1");
    cluster.assert_fails("quorum expected-votes 2", "quorum unblock");
    cluster.assert_fails("compat corosync-quorumtool -e 2", "expected votes");
    let output = cluster.run_ok("compat stonith_admin --cleanup --history *");
    assert!(output.starts_with("warning: the fencing history was kept"), "{output}");
}

#[test]
fn health_reports_usage_errors_to_nagios_as_unknown() {
    let Some(cluster) = Cluster::with_tools() else { return };
    for mistake in ["--bogus", "--timeout soon", "extra"] {
        assert_eq!(cluster.run(&format!("health {mistake}")).0, 64);
        let (code, output) = cluster.run(&format!("health --nagios {mistake}"));
        assert!(code == 3 && output.starts_with("ROTA UNKNOWN - "), "{code}: {output}");
    }
    assert_eq!(cluster.run("health --nagios").0, cluster.run("health").0);
}

#[test]
fn misspelt_meta_attribute_is_only_a_warning_under_the_name_pcs() {
    let Some(cluster) = Cluster::with_tools() else { return };
    cluster.run_ok("compat install sbin pcs");
    cluster.run_ok("resource create db ocf:pacemaker:Stateful --disabled --force");
    let command = "resource promotable db meta promotable-max=1";
    cluster.assert_fails(command, "did you mean 'promoted-max'");
    let (code, output) = cluster.run_as_agent(&format!("pcs {command} 2>&1"));
    assert!(code == 0 && output.contains("did you mean 'promoted-max'"), "{code}: {output}");
}
