//! Scheduling terminates on configurations with very many colocations.

use rota_cib::Cib;
use rota_scheduler::{Options, plan};
use rota_types::WallTime;

/// A cluster of three nodes with `resources` primitives and the colocations `(dependent, primary, score)`.
fn cluster(
    resources: usize,
    meta: &str,
    colocations: impl Iterator<Item = (usize, usize, i32)>,
) -> Cib {
    let resources: String = (0..resources)
        .map(|n| {
            format!(
                r#"<primitive id="r{n:04}" class="ocf" provider="pacemaker" type="Dummy">
                   <meta_attributes id="m{n}">{}</meta_attributes></primitive>"#,
                meta.replace("N", &n.to_string())
            )
        })
        .collect();
    let colocations: String = colocations
        .map(|(d, p, score)| {
            format!(
                r#"<rsc_colocation id="c{d}-{p}" rsc="r{d:04}" with-rsc="r{p:04}" score="{score}"/>"#
            )
        })
        .collect();
    let node = |n: u8| format!(r#"<node id="{n}" uname="n{n}"/>"#);
    let state = |n: u8| {
        format!(
            r#"<node_state id="{n}" uname="n{n}" in_ccm="true" crmd="online" join="member"
                expected="member"><lrm id="{n}"><lrm_resources/></lrm></node_state>"#
        )
    };
    let text = format!(
        r#"<cib validate-with="pacemaker-3.7" crm_feature_set="3.16.1" epoch="1" num_updates="0"
            admin_epoch="0" have-quorum="1" dc-uuid="1"><configuration><crm_config>
            <cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/>
            </cluster_property_set></crm_config><nodes>{}{}{}</nodes>
            <resources>{resources}</resources><constraints>{colocations}</constraints></configuration>
            <status>{}{}{}</status></cib>"#,
        node(1),
        node(2),
        node(3),
        state(1),
        state(2),
        state(3),
    );
    rota_cib::xml::read(text.as_bytes()).unwrap()
}

fn resources_per_node(cib: &Cib) -> Vec<usize> {
    let plan = plan(cib, WallTime(1_700_000_000), &Options::default());
    let on = |name: &str| {
        plan.placements.iter().filter(|p| p.node.as_ref().is_some_and(|n| n.0 == name)).count()
    };
    vec![on("n1"), on("n2"), on("n3")]
}

/// Following all paths is infeasible for sixty. The result must match that for nine, where all paths are followed as in
/// Pacemaker.
#[test]
fn sixty_anti_colocated_resources_are_placed_like_nine() {
    let pairs = |n: usize| (0..n).flat_map(|a| (0..a).map(move |b| (a, b, -10)));
    assert_eq!(resources_per_node(&cluster(9, "", pairs(9))), [1, 1, 7]);
    assert_eq!(resources_per_node(&cluster(60, "", pairs(60))), [1, 1, 58]);
    let stopped = r#"<nvpair id="sN" name="target-role" value="Stopped"/>"#;
    assert_eq!(resources_per_node(&cluster(60, stopped, pairs(60))), [0, 0, 0]);
}

#[test]
fn sixty_mutually_colocated_resources_share_a_node() {
    let pairs = (0..60).flat_map(|a| (0..a).map(move |b| (a, b, 10)));
    assert_eq!(resources_per_node(&cluster(60, "", pairs)), [60, 0, 0]);
}

/// A chain has only one path, so preferences are followed to its end.
#[test]
fn preference_at_the_end_of_a_long_colocation_chain_applies() {
    let length = 200;
    let chain = (1..length).map(|n| (n, n - 1, 1_000_000));
    let mut cib = cluster(length, "", chain);
    let preference = r#"<cib><configuration><constraints><rsc_location id="l" rsc="r0199" node="n3"
        score="100"/></constraints></configuration></cib>"#;
    let preference = rota_cib::xml::read(preference.as_bytes()).unwrap();
    cib.config.constraints.extend(preference.config.constraints);
    assert_eq!(resources_per_node(&cib), [0, 0, length]);
}

/// Guards against walking the whole chain for each link.
#[test]
fn a_colocation_chain_of_three_thousand_resources_is_scheduled() {
    let chain = (1..3_000).map(|n| (n, n - 1, 1_000_000));
    assert_eq!(resources_per_node(&cluster(3_000, "", chain)), [3_000, 0, 0]);
}

/// The walk must stop at the depth limit, because each resource has 300 more colocations.
#[test]
fn three_hundred_anti_colocated_resources_are_placed_like_nine() {
    let set: String = (0..300).map(|n| format!(r#"<resource_ref id="r{n:04}"/>"#)).collect();
    let mut cib = cluster(300, "", std::iter::empty());
    let apart = format!(
        r#"<cib><configuration><constraints><rsc_colocation id="c" score="-100"><resource_set
            id="s">{set}</resource_set></rsc_colocation></constraints></configuration></cib>"#
    );
    let apart = rota_cib::xml::read(apart.as_bytes()).unwrap();
    cib.config.constraints.extend(apart.config.constraints);
    assert_eq!(resources_per_node(&cib), [1, 1, 298]);
}

/// Allocating every replica would exhaust memory.
#[test]
fn a_bundle_of_any_number_of_replicas_is_planned() {
    let mut cib = cluster(0, "", std::iter::empty());
    let bundle = r#"<cib><configuration><resources><bundle id="b"><podman image="i"
        replicas="99999999999"/><network/></bundle></resources></configuration></cib>"#;
    let bundle = rota_cib::xml::read(bundle.as_bytes()).unwrap();
    cib.config.resources.extend(bundle.config.resources.iter().cloned());
    assert_eq!(resources_per_node(&cib), [1, 1, 1]);
}
