//! An address leaves a node that its peers miss on the address's network.

use rota_scheduler::{Options, plan};
use rota_types::WallTime;

const VIP: &str = "<primitive id='vip' class='ocf' provider='rota' type='vip'>\
    <instance_attributes id='p'><nvpair id='ip' name='ip' value='10.0.0.100/32'/></instance_attributes>\
    </primitive>";
const WEB: &str = "<primitive id='web' class='ocf' provider='heartbeat' type='apache'/>";
/// The reports of n1 to n3 when n1 is cut off.
const N1_CUT_OFF: [&str; 3] = ["10.0.0.1/24=n2,n3", "10.0.0.2/24=n1", "10.0.0.3/24=n1"];

fn with_setting(primitive: &str, value: bool) -> String {
    let meta = format!(
        "<meta_attributes id='m'><nvpair id='l' name='move-on-link-loss' value='{value}'/></meta_attributes>"
    );
    primitive.replace("</primitive>", &format!("{meta}</primitive>"))
}

/// The node of `vip`, which prefers n1. There is one online node for each report.
fn placement(resources: &str, constraints: &str, reports: &[&str]) -> Option<String> {
    let (mut nodes, mut status) = (String::new(), String::new());
    for (node, report) in (1..).zip(reports) {
        nodes += &format!("<node id='{node}' uname='n{node}'/>");
        status += &format!(
            "<node_state id='{node}' uname='n{node}' in_ccm='true' crmd='online' join='member' \
             expected='member'><transient_attributes id='{node}'><instance_attributes id='s{node}'>\
             <nvpair id='t{node}' name='#rota-lost-links' value='{report}'/></instance_attributes>\
             </transient_attributes></node_state>"
        );
    }
    let text = format!(
        "<cib have-quorum='1' dc-uuid='1'><configuration><crm_config><cluster_property_set id='o'>\
         <nvpair id='f' name='stonith-enabled' value='false'/></cluster_property_set></crm_config>\
         <nodes>{nodes}</nodes><resources>{resources}</resources><constraints>\
         <rsc_location id='home' rsc='vip' node='n1' score='1000'/>{constraints}</constraints>\
         </configuration><status>{status}</status></cib>"
    );
    let cib = rota_cib::xml::read(text.as_bytes()).unwrap();
    let graph = plan(&cib, WallTime(1_700_000_000), &Options::default()).graph;
    graph.actions.iter().find_map(|action| match &action.task {
        rota_execution::transition::Task::Resource(op)
            if op.resource == "vip" && op.operation == "start" =>
        {
            action.node.as_ref().map(ToString::to_string)
        }
        _ => None,
    })
}

fn stays(resources: &str, constraints: &str, reports: &[&str]) -> bool {
    placement(resources, constraints, reports).expect("the address runs") == "n1"
}

#[test]
fn the_address_moves_only_on_the_evidence_of_two_connected_peers() {
    assert!(!stays(VIP, "", &N1_CUT_OFF));
    assert!(!stays(VIP, "", &["", "10.0.0.2/24=n1", "10.0.1.3/24=n2 10.0.0.3/24=n1"]));
    for (case, reports) in [
        ("no fault", &["", "", ""][..]),
        ("the node's own view", &["10.0.0.1/24=n2,n3", "", ""]),
        ("one peer still hears it", &["10.0.0.1/24=n2", "10.0.0.2/24=n1", ""]),
        ("a failed switch", &["", "10.0.0.2/24=n1,n3", "10.0.0.3/24=n1,n2"]),
        ("a pair", &["", "10.0.0.2/24=n1"]),
        ("another network", &["10.0.1.1/24=n2,n3", "10.0.1.2/24=n1", "10.0.1.3/24=n1"]),
        ("another family", &["", "::2/0=n1", "::3/0=n1"]),
        ("invalid reports", &["", "10.0.0.2=n1", "x/24=n1"]),
    ] {
        assert!(stays(VIP, "", reports), "{case}");
    }
}

#[test]
fn the_address_neither_stops_nor_overrides_a_constraint() {
    let pinned = "<rsc_location id='pin' rsc='vip' node='n1' score='INFINITY'/>";
    let avoided = "<rsc_location id='a2' rsc='vip' node='n2' score='-5'/>\
                   <rsc_location id='a3' rsc='vip' node='n3' score='-INFINITY'/>";
    assert!(stays(VIP, pinned, &N1_CUT_OFF) && stays(VIP, avoided, &N1_CUT_OFF));
}

#[test]
fn by_default_no_service_moves_with_the_address() {
    let with = |id| format!("<rsc_colocation id='c' rsc='vip' with-rsc='{id}' score='INFINITY'/>");
    let group = |vip: &str| format!("<group id='g'>{vip}{WEB}</group>");
    let upstream = VIP.replace("provider='rota' type='vip'", "provider='heartbeat' type='IPaddr2'");
    assert!(!stays(&format!("{VIP}<clone id='all'>{WEB}</clone>"), &with("all"), &N1_CUT_OFF));
    assert!(stays(&format!("{VIP}{WEB}"), &with("web"), &N1_CUT_OFF));
    assert!(stays(&group(VIP), "", &N1_CUT_OFF) && stays(&upstream, "", &N1_CUT_OFF));
    assert!(stays(&with_setting(VIP, false), "", &N1_CUT_OFF));
    assert!(!stays(&group(&with_setting(VIP, true)), "", &N1_CUT_OFF));
    assert!(!stays(&with_setting(&upstream, true), "", &N1_CUT_OFF));
}
