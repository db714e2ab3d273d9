//! `rota config apply` on a running cluster.

use std::fs;

use super::Cluster;

const SHOP: &str = "# The shop
rota property set batch-limit=5
rota node attribute n1 rack=a
rota resource create disk ocf:test:x size=1 op monitor interval=10s --group shop --force
rota resource create db ocf:test:x \\
    password=first --group shop --force
rota resource create web ocf:test:x --force; pcs constraint location web prefers n1=50
";

const METADATA: &str = "<resource-agent name='x'><parameters><parameter name='size'/><parameter name='password'/>\
    <parameter name='url'/><parameter name='erlang_cookie'/></parameters></resource-agent>";

#[test]
fn a_live_application_shows_actions_stops_before_it_deletes_and_is_undone_at_once() {
    let ocf = tempfile::tempdir().unwrap();
    let root = ocf.path().display();
    fs::create_dir_all(ocf.path().join("resource.d/test")).unwrap();
    // Without the group's ordering, the slow stop of db would finish last.
    let agent = format!(
        "#!/bin/sh\ncd {root}; r=$OCF_RESOURCE_INSTANCE\ncase $1 in\nmonitor) [ -e $r ] || exit 7 ;;\n\
         meta-data) echo \"{METADATA}\" ;;\n\
         start) [ $r != bad ] && touch $r ;;\nstop) [ $r != db ] || sleep 0.5; rm -f $r; echo $r >>stops ;;\nesac\n"
    );
    rota_test_programs::write_program(&ocf.path().join("resource.d/test/x"), &agent);
    let Some(cluster) = Cluster::with_settings(&format!("ocf_root = \"{root}\"\n")) else { return };
    std::os::unix::fs::symlink(ocf.path(), cluster.path("agent-root")).unwrap();
    let declare = |text: &str| {
        fs::write(cluster.path("want"), format!("rota property set stonith-enabled=false\n{text}"))
            .unwrap()
    };
    declare(SHOP);
    let (code, output) = cluster.run("config apply want --dry-run");
    assert!(code == 2 && output.contains("new: shop") && output.contains("Start"), "{output}");
    cluster.run_ok("config apply want --wait=60");
    cluster.run_ok("cluster cib before.xml");
    cluster.run_ok("config diff want");

    declare("rota resource create web ocf:test:x meta priority=1 --force");
    assert!(cluster.run_ok("config apply want --prune --wait=60").contains("removed: shop"));
    assert_eq!(fs::read_to_string(ocf.path().join("stops")).unwrap(), "db\ndisk\n");
    let preview = cluster.run_ok("cluster cib-push before.xml --force --dry-run");
    assert!(preview.contains("new: shop") && preview.contains("Start"), "{preview}");
    cluster.run_ok("config diff want --prune");
    let history = cluster.run_ok("history --changes");
    let number = history.lines().last().unwrap().split_whitespace().next().unwrap();
    cluster.run_ok(&format!("history undo {number} --yes"));
    cluster.run_ok("config diff before.xml --owner want --prune");

    for secret in ["HIDDEN1", "HIDDEN2"] {
        declare(&format!(
            "rota resource create web ocf:test:x url=a://u:{secret}@h erlang_cookie={secret}c"
        ));
        let output = cluster.run_ok("config apply want --wait=60");
        assert!(!output.contains("HIDDEN"), "{output}");
    }
    let history = cluster.run_ok("history --changes");
    let number = history.lines().nth_back(2).unwrap().split_whitespace().next().unwrap();
    for query in ["history", "history --output-format json", &format!("history diff {number}")] {
        let output = cluster.run_ok(query);
        assert!(
            output.contains("erlang_cookie") && !output.contains("HIDDEN"),
            "{query}: {output}"
        );
    }
    assert!(cluster.run_ok("cib query").contains("u:HIDDEN2@h"));

    declare("rota resource create bad ocf:test:x --force");
    cluster.assert_fails("config apply want --wait=60", "bad does not run");
}
