//! Generated clusters of three members and many remote nodes or primitives, scheduled with the daemon's options.

use std::sync::Arc;

use rota_cib::Cib;
use rota_cib::status::{NodeState, ResourceHistory};
use rota_scheduler::observed::{ObservedInstance, ObservedRole, ProbeNeed};
use rota_scheduler::{Options, Semantics};

const MEMBERS: usize = 3;

/// The resources of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shape {
    /// Primitives on the members, without remote nodes.
    Primitives,
    /// One clone.
    Clone,
    /// Two clones with a mandatory colocation.
    ColocatedClones,
    /// Two interleaved clones with a mandatory colocation and an ordering.
    InterleavedClones,
    /// A clone of a group of three.
    ClonedGroup,
    /// One clone under `placement-strategy=utilization`.
    UtilizationClone,
    /// One primitive per remote node under `placement-strategy=utilization`.
    Utilization,
    /// One primitive per remote node under `placement-strategy=balanced`.
    Balanced,
}

pub(crate) const SHAPES: [Shape; 8] = [
    Shape::Primitives,
    Shape::Clone,
    Shape::ColocatedClones,
    Shape::InterleavedClones,
    Shape::ClonedGroup,
    Shape::UtilizationClone,
    Shape::Utilization,
    Shape::Balanced,
];

fn nvset_xml(tag: &str, owner: &str, name: &str, value: &str) -> String {
    let id = format!("{owner}-{name}");
    format!("<{tag} id='{id}-set'><nvpair id='{id}' name='{name}' value='{value}'/></{tag}>")
}

fn primitive_xml(id: &str, content: &str) -> String {
    format!(
        "<primitive id='{id}' class='ocf' provider='pacemaker' type='Dummy'>{content}<operations>\
         <op id='{id}-m' name='monitor' interval='10s'/></operations></primitive>"
    )
}

fn resources_xml(shape: Shape, size: usize, is_running: bool) -> String {
    let plain = |id: &str| primitive_xml(id, "");
    let sized = |id: &str| primitive_xml(id, &nvset_xml("utilization", id, "cpu", "1"));
    let clone = |id: &str, child: String| {
        let interleave = (shape == Shape::InterleavedClones).to_string();
        let meta = nvset_xml("meta_attributes", id, "interleave", &interleave);
        format!("<clone id='{id}'>{meta}{child}</clone>")
    };
    match shape {
        Shape::Primitives => {
            let role = if is_running { "Stopped" } else { "Started" };
            primitive_xml("r0", &nvset_xml("meta_attributes", "r0", "target-role", role))
                + &(1..size).map(|n| plain(&format!("r{n}"))).collect::<String>()
        }
        Shape::Clone => clone("c0", plain("r0")),
        Shape::ColocatedClones | Shape::InterleavedClones => {
            clone("c0", plain("r0")) + &clone("c1", plain("r1"))
        }
        Shape::ClonedGroup => {
            clone("c0", format!("<group id='g'>{}</group>", ["r0", "r1", "r2"].map(plain).concat()))
        }
        Shape::UtilizationClone => clone("c0", sized("r0")),
        Shape::Utilization | Shape::Balanced => {
            (0..size).map(|n| sized(&format!("r{n}"))).collect()
        }
    }
}

/// The history of a resource that is running with its monitor, or was probed as stopped.
fn history_xml(resource: usize, is_active: bool) -> String {
    let record = |call: u32, name: &str, interval: u32, rc: u32| {
        format!(
            "<lrm_rsc_op id='r{resource}_{name}_{interval}' operation='{name}' call-id='{call}' \
             rc-code='{rc}' op-status='0' interval='{interval}' transition-key='1:1:{rc}:x' \
             op-digest='{}'/>",
            if interval == 0 { EMPTY_DIGEST } else { MONITOR_DIGEST }
        )
    };
    let records = match is_active {
        true => record(1, "start", 0, 0) + &record(2, "monitor", 10_000, 0),
        false => record(1, "monitor", 0, 7),
    };
    format!(
        "<lrm_resource id='r{resource}' class='ocf' provider='pacemaker' type='Dummy'>{records}\
         </lrm_resource>"
    )
}

const EMPTY_DIGEST: &str = "f2317cad3d54cec5d7d7aa7d0bf35cf8";
const MONITOR_DIGEST: &str = "4811cef7f7f94e3a35a70be7916cb2fd";

fn node_state_xml(shape: Shape, size: usize, is_running: bool, node: usize) -> String {
    let active = |count| (0..count).map(|n| history_xml(n, true)).collect();
    let history: String = match shape {
        _ if !is_running => String::new(),
        Shape::Primitives => (0..size).map(|n| history_xml(n, n % MEMBERS == node)).collect(),
        Shape::Clone | Shape::UtilizationClone => active(1),
        Shape::ColocatedClones | Shape::InterleavedClones => active(2),
        Shape::ClonedGroup => active(3),
        Shape::Utilization | Shape::Balanced if node < size => history_xml(node, true),
        Shape::Utilization | Shape::Balanced => String::new(),
    };
    let membership = match is_running && node == MEMBERS - 1 && shape != Shape::Primitives {
        true => "in_ccm='false' crmd='offline' join='down'",
        false => "in_ccm='true' crmd='online' join='member'",
    };
    let remote =
        if node < MEMBERS { "" } else { "remote_node='true' enrolled='true' connection_host='n0'" };
    format!(
        "<node_state id='n{node}' uname='n{node}' {membership} expected='member' {remote}>\
         <lrm id='n{node}'><lrm_resources>{history}</lrm_resources></lrm></node_state>"
    )
}

/// Generates a CIB with `size` remote nodes or primitives. If `is_running`, a member was just lost, or for
/// [`Shape::Primitives`] a resource was just disabled. Otherwise nothing has been probed.
pub(crate) fn cib_xml(shape: Shape, size: usize, is_running: bool) -> String {
    let all = 0..MEMBERS + if shape == Shape::Primitives { 0 } else { size };
    let node_xml = |n: usize| {
        let kind = if n < MEMBERS { "member" } else { "remote" };
        let capacity = nvset_xml("utilization", &format!("n{n}"), "cpu", "2");
        format!("<node id='n{n}' uname='n{n}' type='{kind}'>{capacity}</node>")
    };
    let nodes: String = all.clone().map(node_xml).collect();
    let connection =
        |n| format!("<primitive id='n{n}' class='ocf' provider='pacemaker' type='remote'/>");
    let connections: String = all.clone().skip(MEMBERS).map(connection).collect();
    let status: String = all.map(|n| node_state_xml(shape, size, is_running, n)).collect();
    // Probing every primitive on every remote node would hide the cost of placement.
    let (strategy, probes) = match shape {
        Shape::UtilizationClone => ("utilization", "true"),
        Shape::Utilization => ("utilization", "false"),
        Shape::Balanced => ("balanced", "false"),
        _ => ("default", "true"),
    };
    let properties = nvset_xml("cluster_property_set", "o", "placement-strategy", strategy)
        + &nvset_xml("cluster_property_set", "o", "enable-startup-probes", probes);
    let colocation = "<rsc_colocation id='with' rsc='c1' with-rsc='c0' score='INFINITY'/>";
    let constraints = match shape {
        Shape::ColocatedClones => colocation.to_owned(),
        Shape::InterleavedClones => {
            format!("{colocation}<rsc_order id='after' first='c0' then='c1'/>")
        }
        _ => String::new(),
    };
    format!(
        "<cib validate-with='pacemaker-3.7' have-quorum='1' dc-uuid='n0'><configuration>\
         <crm_config>{properties}</crm_config><nodes>{nodes}</nodes><resources>\
         <primitive id='fencing' class='stonith' type='fence_xvm'/>{connections}{}</resources>\
         <constraints>{constraints}</constraints><rsc_defaults>{}</rsc_defaults></configuration>\
         <status>{status}</status></cib>",
        resources_xml(shape, size, is_running),
        nvset_xml("meta_attributes", "defaults", "resource-stickiness", "1"),
    )
}

/// The daemon's options, with an instance table that matches the generated history.
pub(crate) fn options(cib: &Cib) -> Options {
    let instance = |history: &ResourceHistory| {
        let is_active = history.operations.iter().any(|op| op.rc == 0);
        let role = if is_active { ObservedRole::Started } else { ObservedRole::Stopped };
        (
            history.id.clone(),
            ObservedInstance { role, probe: ProbeNeed::Never, ..Default::default() },
        )
    };
    let rows = |node: &NodeState| (node.uname.clone(), node.history.iter().map(instance).collect());
    Options {
        explain: true,
        semantics: Semantics::Live,
        observed: Some(Arc::new(cib.status.nodes.iter().map(rows).collect())),
        ..Options::default()
    }
}
