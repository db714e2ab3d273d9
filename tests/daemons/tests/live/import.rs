//! Importing other clusters' configurations.

use super::*;

/// Without the warning, resources whose rules need those nodes' attributes would stay stopped unexplained.
#[test]
fn push_warns_about_attributes_of_unknown_nodes() {
    let Some(cluster) = Cluster::start() else { return };
    cluster.run_ok("cluster cib all.xml");
    let all = std::fs::read_to_string(cluster.path("all.xml")).unwrap();
    let n2 = "<node id=\"2\" uname=\"n2\"><instance_attributes id=\"a\"><nvpair id=\"b\" name=\"host-role\" \
              value=\"control\"/></instance_attributes></node></nodes>";
    // The document is from another cluster, and this one is still empty.
    let all = all.replace("</nodes>", n2).replace(" epoch=\"", " epoch=\"9");
    std::fs::write(cluster.path("all.xml"), all).unwrap();
    let output = cluster.run_ok("cluster cib-push all.xml");
    assert!(output.contains("are not in this cluster: n2"), "{output}");
}

/// A Pacemaker cluster of n1, n2 and a remote node, whose `web` runs on one of the two.
fn pacemaker_cib(runs_on: &str, maintenance: bool) -> String {
    format!(
        "<cib validate-with='pacemaker-3.9' epoch='7' have-quorum='1'><configuration><crm_config>
           <cluster_property_set id='p'><nvpair id='p1' name='maintenance-mode' value='{maintenance}'/>
             <nvpair id='p2' name='election-timeout' value='60s'/></cluster_property_set></crm_config>
           <nodes><node id='n1' uname='n1'/><node id='n2' uname='n2'/></nodes>
           <resources><primitive id='web' class='ocf' provider='shop' type='Web'/>
             <primitive id='far' class='ocf' provider='pacemaker' type='remote'/></resources>
           <constraints><rsc_order id='far-web' first='far' then='web' kind='Optional'/>
             <rsc_location id='web-n2' rsc='web' node='n2' score='5'/></constraints></configuration>
         <status><node_state id='{runs_on}' uname='{runs_on}' in_ccm='true' crmd='online' join='member'
           expected='member'><lrm id='l'><lrm_resources><lrm_resource id='web' class='ocf' provider='shop' type='Web'>
           <lrm_rsc_op id='web_last_0' operation_key='web_start_0' operation='start' call-id='1' rc-code='0'
             op-status='0' interval='0' transition-magic='0:0;1:1:0:x'/>
         </lrm_resource></lrm_resources></lrm></node_state></status></cib>"
    )
}

#[test]
fn import_reports_differences_and_prevents_double_starts() {
    let Some(cluster) = Cluster::start() else { return };
    let import = "cluster import --cib old.xml";
    let write = |text: String| std::fs::write(cluster.path("old.xml"), text).unwrap();
    write(pacemaker_cib("n2", true));
    cluster.assert_fails(import, "web runs on n2, which is not a cluster node");
    write(pacemaker_cib("n1", false));
    cluster.assert_fails(import, "maintenance-mode=true");
    cluster.run_ok(&format!("{import} --dry-run"));
    assert!(!cluster.run_ok("cluster cib").contains("web"));

    write(pacemaker_cib("n1", true));
    let output = cluster.run_ok(import);
    for line in [
        "needs rota-remoted: far",
        "left out: 'far-web'",
        "no effect: election-timeout",
        "ocf:shop:Web",
        "n2 has not joined",
    ] {
        assert!(output.contains(line), "{line}: {output}");
    }
    let kept = cluster.run_ok("cluster cib");
    assert!(
        kept.contains("web-n2")
            && kept.contains("id=\"far\"")
            && !kept.contains("far-web")
            && !kept.contains("uname=\"n2\""),
        "{kept}"
    );

    cluster.run_ok(import);
    let why = cluster.run_ok("resource why far");
    assert!(why.contains("the remote node far is unreachable"), "{why}");
    cluster.run_ok("property set batch-limit=7");
    cluster.assert_fails(import, "has a configuration already");
}

#[test]
fn commands_and_status_account_for_an_imported_remote_node() {
    let Some(cluster) = Cluster::start() else { return };
    let cib = "<cib><configuration><crm_config><cluster_property_set id='o'>
        <nvpair id='m' name='maintenance-mode' value='true'/></cluster_property_set></crm_config>
        <nodes><node id='1' uname='n1'/></nodes>
        <resources><primitive id='far' class='ocf' provider='pacemaker' type='remote'/>
        <primitive id='web' class='ocf' provider='shop' type='Web'/>
        <primitive id='local' class='ocf' provider='shop' type='Local'/></resources>
        <constraints><rsc_location id='l' rsc='local' node='far' score='-INFINITY' resource-discovery='never'/>
        </constraints></configuration><status><node_state id='far' uname='far' remote_node='true' in_ccm='true'/>
        <node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' expected='member'>
        <lrm id='1'><lrm_resources><lrm_resource id='far' class='ocf' provider='pacemaker' type='remote'>
        <lrm_rsc_op id='far_last_0' operation_key='far_start_0' operation='start' call-id='1' rc-code='0'
        op-status='0' interval='0' transition-magic='0:0;1:1:0:x'/>
        </lrm_resource></lrm_resources></lrm></node_state></status></cib>";
    std::fs::write(cluster.path("old.xml"), cib).unwrap();
    cluster.run_ok("cluster import --cib old.xml");
    cluster.run_ok("wait 60");

    let status = cluster.run("status").1;
    let line = |agent: &str| status.lines().find(|line| line.contains(agent)).unwrap();
    assert!(line("ocf:shop:Web ").contains("Unknown"), "{status}");
    assert!(line("ocf:shop:Local ").contains("Stopped"), "{status}");
    assert!(status.contains("far: state unknown, and in maintenance"), "{status}");
    assert!(
        !status.contains("stonith fence") && !status.contains("web is not running"),
        "{status}"
    );

    cluster.assert_fails("cluster stop far", "far is a remote node");
    cluster.assert_fails("cluster stop near", "there is no node 'near'");
    let output = cluster.run_ok("cluster keys rotate");
    assert!(output.contains("Remote and guest nodes keep their own keys"), "{output}");
}

#[test]
fn cluster_glue_plugins_that_cannot_fence_are_named() {
    let Some(cluster) = Cluster::start() else { return };
    let cib = r#"<cib><configuration><resources><primitive id="a" class="stonith" type="external/ipmi"/>
        <primitive id="b" class="stonith" type="external/sbd"/></resources></configuration></cib>"#;
    std::fs::write(cluster.path("glue.xml"), cib).unwrap();
    let output = cluster.run_ok("cluster import --cib glue.xml --dry-run");
    assert!(
        output.contains("cannot fence: stonith:external/sbd") && !output.contains("external/ipmi"),
        "{output}"
    );
    cluster.run_ok("stonith create c external/ipmi hostname=n1 ipaddr=127.0.0.1 --disabled");
}

#[test]
fn tickets_and_transient_attributes_are_imported_once() {
    let Some(cluster) = Cluster::start() else { return };
    let state = "<transient_attributes id='t'><instance_attributes id='i'><nvpair id='a' name='site' value='east'/>\
        <nvpair id='b' name='shutdown' value='5'/></instance_attributes></transient_attributes></node_state>\
        <tickets><ticket_state id='main' granted='true'/></tickets>";
    std::fs::write(
        cluster.path("old.xml"),
        pacemaker_cib("n1", true).replace("</node_state>", state),
    )
    .unwrap();
    assert!(cluster.run_ok("cluster import --cib old.xml").contains("no automatic failover"));
    assert_eq!(cluster.run_ok("compat crm_attribute -t reboot -n site -G -q"), "east\n");
    cluster.assert_fails("compat crm_attribute -t reboot -n shutdown -G", "No such");
    assert!(cluster.run_ok("compat crm_ticket -l").contains("main\tgranted"));
    cluster.run_ok("compat crm_ticket -r -f -t main");
    cluster.run_ok("cluster import --cib old.xml");
    assert!(cluster.run_ok("compat crm_ticket -l").contains("main\trevoked"));
}

#[test]
fn a_pushed_document_is_checked_against_the_schema() {
    let Some(cluster) = Cluster::start() else { return };
    let location = "<constraints><rsc_location id='l' rsc-pattern='x' node='n1' score='1' role='Boss'/></constraints>";
    std::fs::write(
        cluster.path("c.xml"),
        cluster.run_ok("cluster cib").replace("<constraints/>", location),
    )
    .unwrap();
    cluster.assert_fails("cluster cib-push c.xml", "Boss");
}

#[test]
fn a_long_corosync_token_becomes_the_detection_time_unless_one_is_set() {
    let Some(cluster) = Cluster::start() else { return };
    std::fs::write(cluster.path("old.xml"), pacemaker_cib("n1", true)).unwrap();
    let import = |token: u32, options: &str| {
        let nodes = ["n1", "n2", "n3"].map(|name| format!("node {{\nname: {name}\n}}\n")).concat();
        let conf = format!("totem {{\ntoken: {token}\n}}\nnodelist {{\n{nodes}}}\n");
        std::fs::write(cluster.path("corosync.conf"), conf).unwrap();
        cluster.run_ok(&format!("cluster import --cib old.xml --corosync corosync.conf {options}"))
    };
    assert!(import(20_000, "--dry-run").contains("n1# rota cluster timing 20650ms\n"));
    assert!(import(5_000, "").contains("keeps its default failure detection time of 8s"));
    assert!(!cluster.run_ok("cluster config --config etc").contains("token"));
    import(20_000, "");
    assert!(cluster.run_ok("cluster config --config etc").contains("token: 20650"));
    assert!(import(10_000, "").contains("already set to 20.65s"));
}
