//! The smallest difference in scores moves an `ocf:rota:vip`, despite the stickiness of a new cluster.

use rota_execution::transition::Task;
use rota_scheduler::{Options, plan};
use rota_types::WallTime;

const VIP: &str = "<primitive id='vip' class='ocf' provider='rota' type='vip'>\
    <instance_attributes id='p'><nvpair id='w' name='track_weight' value='2'/></instance_attributes>\
    </primitive>";
const WEB: &str = "<primitive id='web' class='ocf' provider='heartbeat' type='apache'/>";

/// Three nodes, with `vip` and any `web` on the first, and an unrelated resource on each of the others.
struct Scenario {
    resources: String,
    /// The resource whose location rule uses the scores.
    located: &'static str,
    constraints: &'static str,
    stickiness: u32,
}

impl Scenario {
    fn new(resources: &str) -> Self {
        Self { resources: resources.into(), located: "vip", constraints: "", stickiness: 1 }
    }

    fn node_state(&self, node: usize, score: u32) -> String {
        let running = [("vip", 1), ("web", 1), ("a2", 2), ("b2", 2), ("a3", 3), ("b3", 3)];
        let history = running.map(|(id, on)| {
            let agent = match id {
                "vip" if self.resources.contains("IPaddr2") => {
                    "provider='heartbeat' type='IPaddr2'"
                }
                "vip" => "provider='rota' type='vip'",
                "web" if !self.resources.contains(WEB) => return String::new(),
                _ => "provider='heartbeat' type='apache'",
            };
            let (operation, rc) = if on == node { ("start", 0) } else { ("monitor", 7) };
            format!(
                "<lrm_resource id='{id}' class='ocf' {agent}><lrm_rsc_op id='{id}_last_0' \
                 operation='{operation}' call-id='1' rc-code='{rc}' op-status='0' interval='0' \
                 transition-key='1:1:{rc}:x' transition-magic='0:{rc};1:1:{rc}:x'/></lrm_resource>"
            )
        });
        format!(
            "<node_state id='{node}' uname='n{node}' in_ccm='true' crmd='online' join='member' \
             expected='member'><transient_attributes id='{node}'><instance_attributes id='s{node}'>\
             <nvpair id='t{node}' name='track-vip' value='{score}'/></instance_attributes>\
             </transient_attributes><lrm id='{node}'><lrm_resources>{}</lrm_resources></lrm></node_state>",
            history.concat()
        )
    }

    /// The node on which the address is started, if it moves.
    fn destination(&self, scores: [u32; 3]) -> Option<String> {
        let Self { resources, located, constraints, stickiness } = self;
        let others = ["a2", "b2", "a3", "b3"].map(|id| WEB.replace("web", id)).concat();
        let status = [1, 2, 3].map(|node| self.node_state(node, scores[node - 1])).concat();
        let text = format!(
            "<cib have-quorum='1' dc-uuid='1'><configuration><crm_config><cluster_property_set id='o'>\
             <nvpair id='f' name='stonith-enabled' value='false'/></cluster_property_set></crm_config>\
             <nodes><node id='1' uname='n1'/><node id='2' uname='n2'/><node id='3' uname='n3'/></nodes>\
             <resources>{others}{resources}</resources><constraints><rsc_location id='l' rsc='{located}'>\
             <rule id='r' score-attribute='track-vip'><expression id='e' attribute='track-vip' \
             operation='defined'/></rule></rsc_location>{constraints}</constraints><rsc_defaults>\
             <meta_attributes id='d'><nvpair id='s' name='resource-stickiness' value='{stickiness}'/>\
             </meta_attributes></rsc_defaults></configuration><status>{status}</status></cib>"
        );
        let cib = rota_cib::xml::read(text.as_bytes()).unwrap();
        let graph = plan(&cib, WallTime(1_700_000_000), &Options::default()).graph;
        graph.actions.iter().find_map(|action| match &action.task {
            Task::Resource(op) if op.resource == "vip" && op.operation == "start" => {
                // The history has no digests, so an address that stays is restarted.
                action.node.as_ref().map(ToString::to_string).filter(|node| node != "n1")
            }
            _ => None,
        })
    }
}

#[test]
fn one_point_moves_the_address_with_its_group_or_colocated_resources() {
    let both = format!("{VIP}{WEB}");
    let with_vip = "<rsc_colocation id='c' rsc='web' with-rsc='vip' score='INFINITY'/>";
    let with_web = "<rsc_colocation id='c' rsc='vip' with-rsc='web' score='INFINITY'/>";
    for scenario in [
        Scenario::new(VIP),
        Scenario::new(&format!("<group id='g'>{VIP}{WEB}</group>")),
        Scenario::new(&format!("<group id='g'>{WEB}{VIP}</group>")),
        Scenario { located: "g", ..Scenario::new(&format!("<group id='g'>{WEB}{VIP}</group>")) },
        Scenario { constraints: with_vip, ..Scenario::new(&both) },
        Scenario { constraints: with_web, ..Scenario::new(&both) },
    ] {
        let name = format!("{} {} {}", scenario.resources, scenario.located, scenario.constraints);
        assert_eq!(scenario.destination([99, 100, 98]).as_deref(), Some("n2"), "{name}");
        assert_eq!(scenario.destination([100, 100, 101]).as_deref(), Some("n3"), "{name}");
        assert_eq!(scenario.destination([100, 100, 100]), None, "{name}");
        assert_eq!(scenario.destination([101, 100, 100]), None, "{name}");
    }
}

#[test]
fn a_higher_stickiness_and_other_agents_keep_their_meaning() {
    let sticky = Scenario { stickiness: 2, ..Scenario::new(VIP) };
    assert_eq!(sticky.destination([99, 100, 98]), None);
    let upstream =
        Scenario::new("<primitive id='vip' class='ocf' provider='heartbeat' type='IPaddr2'/>");
    assert_eq!(upstream.destination([99, 100, 98]), None);
    let unweighted = Scenario::new("<primitive id='vip' class='ocf' provider='rota' type='vip'/>");
    assert_eq!(unweighted.destination([99, 100, 98]), None);
}

#[test]
fn a_better_node_that_is_unusable_moves_nothing() {
    // Without stickiness, the address would go to n3 once the unrelated resources have left it.
    let constraints = "<rsc_colocation id='c' rsc='vip' with-rsc='web' score='INFINITY'/>\
        <rsc_location id='ban' rsc='web' node='n2' score='-INFINITY'/>\
        <rsc_location id='la' rsc='a3' node='n1' score='100'/>\
        <rsc_location id='lb' rsc='b3' node='n1' score='100'/>";
    let scenario = Scenario { constraints, ..Scenario::new(&format!("{VIP}{WEB}")) };
    assert_eq!(scenario.destination([100, 101, 100]), None);
}
