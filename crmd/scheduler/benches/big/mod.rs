//! Large generated clusters for measuring how the scheduler scales.
//!
//! A third of the instances are primitives that each prefer a node. A third are in groups of five, and every second
//! group depends on the previous one. The rest are clones that run everywhere and depend on the first clone.

use std::fmt::Write;

use rota_cib::Cib;
use rota_scheduler::{Options, plan, simulate};
use rota_types::WallTime;

/// A date in 2023.
pub const NOW: WallTime = WallTime(1_700_000_000);

/// The initial state of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scenario {
    /// All nodes are online and nothing has been probed.
    ColdStart,
    /// Everything runs, and the last node was just lost.
    NodeLost,
}

/// Generates the CIB as XML.
pub fn cib_xml(nodes: usize, instances: usize) -> String {
    let singles = instances / 3;
    let groups = instances / 3 / 5;
    let clones = ((instances - singles - groups * 5) / nodes).max(1);
    let (mut list, mut resources, mut constraints) = Default::default();
    for node in 1..=nodes {
        push_line(&mut list, format_args!("<node id='{node}' uname='node{node}'/>"));
    }
    push_line(&mut resources, format_args!("{}", fence_device_xml(nodes)));
    for clone in 0..clones {
        let meta = format!(
            "<meta_attributes id='c{clone}-m'><nvpair id='c{clone}-i' name='interleave' \
             value='true'/></meta_attributes>"
        );
        let inner = primitive_xml(&format!("ci{clone}"));
        push_line(&mut resources, format_args!("<clone id='c{clone}'>{meta}{inner}</clone>"));
        if clone > 0 {
            push_line(
                &mut constraints,
                colocate_and_order_xml(&format!("c{clone}"), "c0", "INFINITY").as_str(),
            );
        }
    }
    for group in 0..groups {
        let members: String = (0..5).map(|m| primitive_xml(&format!("g{group}r{m}"))).collect();
        push_line(&mut resources, format_args!("<group id='g{group}'>{members}</group>"));
        if group % 2 == 1 {
            let first = format!("g{}", group - 1);
            push_line(
                &mut constraints,
                colocate_and_order_xml(&format!("g{group}"), &first, "200").as_str(),
            );
        }
    }
    for single in 0..singles {
        push_line(&mut resources, primitive_xml(&format!("s{single}")).as_str());
        let node = single % nodes + 1;
        push_line(
            &mut constraints,
            format_args!(
                "<rsc_location id='l{single}' rsc='s{single}' node='node{node}' score='100'/>"
            ),
        );
    }
    format!(
        "<cib crm_feature_set='3.16.1' validate-with='pacemaker-3.7' epoch='1' num_updates='0' \
         admin_epoch='0' have-quorum='1' dc-uuid='1'><configuration><crm_config>\
         <cluster_property_set id='o'><nvpair id='o-f' name='stonith-enabled' value='true'/>\
         </cluster_property_set></crm_config><nodes>{list}</nodes><resources>{resources}</resources>\
         <constraints>{constraints}</constraints></configuration><status/></cib>"
    )
}

fn push_line(out: &mut String, text: impl std::fmt::Display) {
    // Writing into a String cannot fail.
    let _ = writeln!(out, "{text}");
}

fn primitive_xml(id: &str) -> String {
    format!(
        "<primitive id='{id}' class='ocf' provider='pacemaker' type='Dummy'><operations>\
         <op id='{id}-m' name='monitor' interval='10s' timeout='20s'/></operations></primitive>"
    )
}

fn fence_device_xml(nodes: usize) -> String {
    let names: Vec<String> = (1..=nodes).map(|node| format!("node{node}")).collect();
    format!(
        "<primitive id='fencing' class='stonith' type='fence_xvm'><instance_attributes id='f-i'>\
         <nvpair id='f-l' name='pcmk_host_list' value='{}'/></instance_attributes></primitive>",
        names.join(" ")
    )
}

fn colocate_and_order_xml(dependent: &str, primary: &str, score: &str) -> String {
    format!(
        "<rsc_colocation id='{dependent}-with' rsc='{dependent}' with-rsc='{primary}' score='{score}'/>\
         <rsc_order id='{dependent}-after' first='{primary}' then='{dependent}'/>"
    )
}

/// Builds the CIB. For a running cluster, the status comes from simulating the first transition.
///
/// # Panics
/// If the generated XML is invalid.
#[expect(clippy::expect_used, reason = "the document is part of this program")]
pub fn cluster(nodes: usize, instances: usize, scenario: Scenario) -> Cib {
    let text = cib_xml(nodes, instances);
    let mut cib = rota_cib::xml::read(text.as_bytes()).expect("the generated document is good");
    let member = ["true", "online", "member", "member"];
    for node in 1..=nodes {
        simulate::set_node(&mut cib, &format!("node{node}"), member);
    }
    if scenario == Scenario::NodeLost {
        let transition = plan(&cib, NOW, &Options::default());
        simulate::execute(&mut cib, &transition.graph, &Vec::new(), NOW);
        let lost = ["false", "offline", "down", "member"];
        simulate::set_node(&mut cib, &format!("node{nodes}"), lost);
    }
    cib
}
