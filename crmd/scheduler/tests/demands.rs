//! Following the demands from change to change gives the same result as evaluating each CIB.

use rota_cib::status::NodeState;
use rota_cib::zone::UTC;
use rota_cib::{Cib, xml};
use rota_scheduler::services::{DemandTracker, Demands, demands};
use rota_types::WallTime;

fn cib(properties: &str, resources: &[&str], rest: &str) -> Cib {
    let document = format!(
        "<cib validate-with='pacemaker-3.9'><configuration><crm_config>{properties}</crm_config><nodes/>\
         <resources>{}</resources><constraints/>{rest}</configuration><status/></cib>",
        resources.concat()
    );
    xml::read(document.as_bytes()).unwrap()
}

fn primitive(id: &str, children: &str) -> String {
    format!(
        "<primitive id='{id}' class='ocf' provider='heartbeat' type='Dummy'>{children}</primitive>"
    )
}

fn set(element: &str, id: &str, name: &str, value: &str) -> String {
    format!(
        "<{element} id='{id}'><nvpair id='{id}-pair' name='{name}' value='{value}'/></{element}>"
    )
}

#[test]
fn tracked_demands_follow_every_kind_of_change() {
    let role = |id, role| set("meta_attributes", id, "target-role", role);
    let [a, b, c] = ["a", "b", "c"].map(|id| primitive(id, ""));
    let [b_started, b_stopped] =
        ["Started", "Stopped"].map(|it| primitive("b", &role("shared", it)));
    let c_like_b = primitive("c", "<meta_attributes id-ref='shared'/>");
    let group = format!("<group id='g'>{}{a}{c}</group>", role("of-group", "Stopped"));
    let guest = primitive("b", &set("meta_attributes", "vm", "remote-node", "guest"));
    let stop_all = set("cluster_property_set", "options", "stop-all-resources", "true");
    let defaults = format!("<rsc_defaults>{}</rsc_defaults>", role("defaults", "Stopped"));
    let remote = |children: &str| {
        format!(
            "<primitive id='r' class='ocf' provider='pacemaker' type='remote'>{children}</primitive>"
        )
    };
    let enrolled = |resources: &[&str]| {
        let mut cib = cib("", resources, "");
        let other = vec![("enrolled".into(), "true".into())];
        let state = NodeState { id: "r".into(), uname: "r".into(), other, ..Default::default() };
        cib.status.nodes.push(state);
        cib
    };
    let steps = [
        (cib("", &[&a, &b, &c], ""), "a b c"),
        (cib("", &[&a, &b_stopped, &c], ""), "a c"),
        (cib("", &[&c, &b_started, &a], ""), "a b c"),
        (cib("", &[&group, &b_started], ""), "b"),
        (cib("", &[&a, &guest], ""), "a b guest"),
        (cib("", &[&a, &b], ""), "a b"),
        (cib(&stop_all, &[&a, &b], ""), ""),
        (cib("", &[&a, &b], ""), "a b"),
        (cib("", &[&a, &b], &defaults), ""),
        (cib("", &[&a, &b_started, &c_like_b], ""), "a b c"),
        (cib("", &[&a, &b_stopped, &c_like_b], ""), "a"),
        (cib("", &[&a, &remote("")], ""), "a r"),
        (enrolled(&[&a, &b, &remote("")]), "a b"),
        (enrolled(&[&a, &b, &remote(&role("of-remote", "Stopped"))]), "a b"),
        (cib("", &[], ""), ""),
    ];
    let (mut tracker, mut tracked) = (DemandTracker::default(), Demands::new());
    for (step, (cib, expected)) in steps.iter().enumerate() {
        tracked = tracker.update(&tracked, cib, WallTime(0), &UTC);
        assert_eq!(tracked, demands(cib, WallTime(0), &UTC), "step {step}");
        let wanted = tracked.iter().filter(|(_, it)| it.not_wanted.is_none());
        assert_eq!(
            Vec::from_iter(wanted.map(|(id, _)| id.as_str())).join(" "),
            *expected,
            "step {step}"
        );
    }
}
