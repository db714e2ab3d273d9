//! Deleting running resources, which are stopped first.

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
    cluster.good("property set stonith-enabled=false");
    for id in ["a", "b", "c", "d", "e"] {
        cluster.good(&format!("resource create {id} ocf:test:file --force"));
    }
    cluster.good("constraint order set a b c d");
    cluster.good("constraint colocation set a b set c d");
    cluster.good("constraint order a then e id=plain");
    cluster.good("tag create mixed a c");
    let by_tag = "<rsc_order id='by-tag' first='mixed' then='e'/>";
    fs::write(cluster.path("tag.xml"), by_tag).unwrap();
    cluster.good("compat cibadmin -C -o constraints -x tag.xml");
    cluster.good("wait");
    fs::write(ocf.path().join("stops"), "").unwrap();

    cluster.good("cluster cib c.xml");
    cluster.good("-f c.xml resource delete a b");
    let said = cluster.good("resource delete a b --wait");
    for query in ["constraint --full", "tag"] {
        assert_eq!(cluster.good(query), cluster.good(&format!("-f c.xml {query}")));
    }
    assert!(said.contains("removed the constraint 'plain'"), "{said}");
    assert_eq!(fs::read_to_string(ocf.path().join("stops")).unwrap(), "b\na\n");
}
