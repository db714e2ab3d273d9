//! Deleting running resources.

use std::fs;

use super::Cluster;

#[test]
fn a_live_deletion_equals_one_in_a_file_and_stops_nothing_else() {
    let ocf = tempfile::tempdir().unwrap();
    let root = ocf.path().display();
    fs::create_dir_all(ocf.path().join("resource.d/test")).unwrap();
    // Without an ordering, b's slow stop would finish after a's.
    let agent = format!(
        "#!/bin/sh\ncd {root}; r=$OCF_RESOURCE_INSTANCE\ncase $1 in\nmonitor) [ -e $r ] || exit 7 ;;\n\
         start) touch $r ;;\nstop) [ $r != b ] || sleep 0.5; rm -f $r; echo $r >>stops ;;\nesac\n"
    );
    rota_test_programs::write_program(&ocf.path().join("resource.d/test/file"), &agent);
    let Some(cluster) = Cluster::with_settings(&format!("ocf_root = \"{root}\"\n")) else { return };
    cluster.run_ok("property set stonith-enabled=false");
    for id in ["a", "b", "c", "d", "e"] {
        cluster.run_ok(&format!("resource create {id} ocf:test:file --force"));
    }
    cluster.run_ok("constraint order set a b c d");
    cluster.run_ok("constraint colocation set a b set c d");
    cluster.run_ok("constraint order a then e id=plain");
    cluster.run_ok("tag create mixed a c");
    let by_tag = "<rsc_order id='by-tag' first='mixed' then='e'/>";
    fs::write(cluster.path("tag.xml"), by_tag).unwrap();
    cluster.run_ok("compat cibadmin -C -o constraints -x tag.xml");
    cluster.run_ok("wait");
    fs::write(ocf.path().join("stops"), "").unwrap();

    cluster.run_ok("cluster cib c.xml");
    cluster.run_ok("-f c.xml resource delete a b");
    let output = cluster.run_ok("resource delete a b --wait");
    for query in ["constraint --full", "tag"] {
        assert_eq!(cluster.run_ok(query), cluster.run_ok(&format!("-f c.xml {query}")));
    }
    assert!(output.contains("removed the constraint 'plain'"), "{output}");
    assert_eq!(fs::read_to_string(ocf.path().join("stops")).unwrap(), "b\na\n");
}

/// Deletes a running resource whose probe is queued behind more actions than the DC reports to other nodes.
fn assert_kept_until_probed(was_probed: bool) {
    let ocf = tempfile::tempdir().unwrap();
    let (root, hold) = (ocf.path().display(), ocf.path().join("hold"));
    fs::create_dir_all(ocf.path().join("resource.d/test")).unwrap();
    let agent = format!(
        "#!/bin/sh\ncd {root}; r=$OCF_RESOURCE_INSTANCE\ncase $1 in\n\
         monitor) while [ -e hold ]; do sleep 0.2; done; [ -e $r ] || exit 7 ;;\nstop) rm -f $r ;;\nesac\n"
    );
    rota_test_programs::write_program(&ocf.path().join("resource.d/test/file"), &agent);
    let settings = format!("ocf_root = \"{root}\"\n");
    let Some(dc) = Cluster::with_settings(&settings) else { return };
    dc.run_ok("property set stonith-enabled=false");
    dc.run_ok("cluster timing 10s");
    let token = dc.run_ok("cluster token");
    let token = token.split_whitespace().find(|word| word.starts_with("rota1-")).unwrap();
    let cluster =
        Cluster::start_node(&["join", token, "--node", "n2", "--witness"], &settings).unwrap();
    let mut xml = String::from("<resources>");
    for id in (0..250).map(|number| format!("r{number}")).chain(["target".to_owned()]) {
        fs::write(ocf.path().join(&id), "").unwrap();
        xml += &format!("<primitive id='{id}' class='ocf' provider='test' type='file'/>");
    }
    fs::write(cluster.path("all.xml"), xml + "</resources>").unwrap();
    let create = "compat cibadmin -R -o resources -x all.xml";
    if was_probed {
        cluster.run_ok(create);
        cluster.run_ok("wait");
    }
    fs::write(&hold, "").unwrap();
    cluster.run_ok(if was_probed { "resource refresh --force" } else { create });

    cluster.assert_fails("resource delete target --wait=3", "has not been probed yet");
    assert!(!cluster.run_ok("resource config target").contains("Stopped"));
    fs::remove_file(hold).unwrap();
    cluster.run_ok("resource delete target");
    assert!(!ocf.path().join("target").exists());
}

#[test]
fn slow_a_deletion_during_a_refresh_stops_the_resource_first() {
    assert_kept_until_probed(true);
}

#[test]
fn slow_a_deletion_waits_for_the_first_probe() {
    assert_kept_until_probed(false);
}
