//! A large clone is placed from a ranking of the nodes. Asking for the scores compares every node for
//! every instance instead, and must give the same transition.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use rota_cib::Cib;
use rota_scheduler::{Options, plan};
use rota_types::WallTime;

const NODES: u32 = 24;

/// A choice that depends only on the seed and the subject.
fn pick(seed: u32, subject: (&str, u32), choices: &[&'static str]) -> &'static str {
    let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one((seed, subject));
    choices[hash as usize % choices.len()]
}

fn node_state_xml(seed: u32, n: u32) -> String {
    let history = |id: &str| {
        let rc = pick(seed, (id, n), &["0", "0", "0", "0", "7", "7", "1"]);
        let (operation, expected) = if rc == "7" { ("monitor", 7) } else { ("start", 0) };
        format!(
            "<lrm_resource id='{id}' class='lsb' type='x'><lrm_rsc_op id='{id}_last_0' operation='{operation}' \
             operation_key='{id}_{operation}_0' call-id='1' rc-code='{rc}' op-status='0' interval='0' \
             transition-key='1:1:{expected}:x' op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8'/></lrm_resource>"
        )
    };
    let mode = pick(seed, ("mode", n), &["x", "x", "x", "x", "x", "x", "standby", "maintenance"]);
    format!(
        "<node_state id='{n}' uname='n{n}' in_ccm='true' crmd='online' join='member' expected='member'>\
         <transient_attributes id='{n}'><instance_attributes id='s{n}'><nvpair id='m{n}' name='{mode}' value='true'/>\
         </instance_attributes></transient_attributes><lrm id='{n}'><lrm_resources>{}</lrm_resources></lrm></node_state>",
        ["a", "b", "a-next", "b-next"].map(history).concat()
    )
}

fn utilization_xml(id: &str, cpu: &str) -> String {
    format!("<utilization id='u{id}'><nvpair id='cpu{id}' name='cpu' value='{cpu}'/></utilization>")
}

fn clone_xml(seed: u32, id: &str) -> String {
    let max = pick(seed, (id, 101), &["17", "18", "24", "30"]);
    let stickiness = pick(seed, (id, 102), &["0", "1", "100", "-5", "INFINITY"]);
    let on_fail = pick(seed, (id, 103), &["restart", "block"]);
    let interleave = pick(seed, (id, 104), &["true", "false"]);
    let primitive = |id: &str| {
        format!(
            "<primitive id='{id}' class='lsb' type='x'>{}<operations>\
             <op id='{id}3' name='start' interval='0' on-fail='{on_fail}'/></operations></primitive>",
            utilization_xml(id, "1")
        )
    };
    let child = match pick(seed, (id, 105), &["primitive", "primitive", "group"]) {
        "group" => format!(
            "<group id='{id}g'>{}{}</group>",
            primitive(id),
            primitive(&format!("{id}-next"))
        ),
        _ => primitive(id),
    };
    format!(
        "<clone id='{id}s'><meta_attributes id='{id}m'><nvpair id='{id}1' name='clone-max' value='{max}'/>\
         <nvpair id='{id}2' name='resource-stickiness' value='{stickiness}'/>\
         <nvpair id='{id}4' name='interleave' value='{interleave}'/></meta_attributes>{child}</clone>"
    )
}

fn cluster(seed: u32) -> Cib {
    let each = |part: &dyn Fn(u32) -> String| (1..=NODES).map(part).collect::<String>();
    let nodes = each(&|n| {
        let capacity = utilization_xml(&n.to_string(), pick(seed, ("cpu", n), &["0", "1", "4"]));
        format!("<node id='{n}' uname='n{n}'>{capacity}</node>")
    });
    let strategy =
        pick(seed, ("strategy", 0), &["default", "default", "default", "utilization", "minimal"]);
    let colocation = match pick(
        seed,
        ("colocation", 0),
        &["", "", "rsc='as' with-rsc='bs'", "rsc='bs' with-rsc='as'"],
    ) {
        "" => String::new(),
        pair => format!("<rsc_colocation id='with' {pair} score='INFINITY'/>"),
    };
    let locations = each(&|n| {
        let score = pick(seed, ("score", n), &["0", "0", "10", "10", "500", "-1", "-INFINITY"]);
        format!("<rsc_location id='l{n}' rsc='as' node='n{n}' score='{score}'/>")
    });
    let xml = format!(
        "<cib validate-with='pacemaker-3.7' have-quorum='1' dc-uuid='1'><configuration><crm_config>\
         <cluster_property_set id='o'><nvpair id='o1' name='stonith-enabled' value='false'/>\
         <nvpair id='o2' name='placement-strategy' value='{strategy}'/></cluster_property_set>\
         </crm_config><nodes>{nodes}</nodes><resources>{}{}</resources>\
         <constraints>{locations}{colocation}</constraints>\
         </configuration><status>{}</status></cib>",
        clone_xml(seed, "a"),
        clone_xml(seed, "b"),
        each(&|n| node_state_xml(seed, n))
    );
    rota_cib::xml::read(xml.as_bytes()).unwrap()
}

#[test]
fn node_ranking_for_large_clones_gives_the_same_transition_as_comparing_every_node() {
    for seed in 0..300 {
        let cib = cluster(seed);
        let [ranked, compared] = [false, true].map(|scores| {
            plan(
                &cib,
                WallTime(1_700_000_000),
                &Options { scores, explain: true, ..Options::default() },
            )
        });
        assert!(!ranked.summary.is_empty(), "seed {seed}");
        assert_eq!(ranked.placements, compared.placements, "seed {seed}");
        assert_eq!(ranked.summary, compared.summary, "seed {seed}");
        assert_eq!(ranked.explained, compared.explained, "seed {seed}");
        assert_eq!(ranked.blocked_reasons, compared.blocked_reasons, "seed {seed}");
    }
}
