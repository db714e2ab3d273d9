//! Every expiry sets the recheck time, and the placement changes at that time.

use std::time::Duration;

use rota_cib::Cib;
use rota_cib::zone::Zone;
use rota_scheduler::{Options, Plan, plan, recheck_interval};
use rota_types::WallTime;

const NOW: i64 = 1_700_000_000;

/// A cluster of two with one resource `a`.
#[derive(Default)]
struct ClusterFixture {
    options: String,
    meta: String,
    constraints: String,
    /// Attributes and histories of the nodes.
    nodes: [(String, String); 2],
    /// Whether n1 is offline.
    n1_is_offline: bool,
}

impl ClusterFixture {
    fn cib(&self) -> Cib {
        let Self { options, meta, constraints, nodes, n1_is_offline } = self;
        let online = r#"in_ccm="true" crmd="online" join="member" expected="member""#;
        let offline = r#"in_ccm="false" crmd="offline" join="down" expected="down""#;
        let state = |n: usize| {
            let membership = if n == 1 && *n1_is_offline { offline } else { online };
            let (attributes, history) = &nodes[n - 1];
            format!(
                r#"<node_state id="{n}" uname="n{n}" {membership}><transient_attributes id="{n}">
                    <instance_attributes id="t{n}">{attributes}</instance_attributes>
                    </transient_attributes><lrm id="{n}"><lrm_resources>{history}</lrm_resources>
                    </lrm></node_state>"#
            )
        };
        let text = format!(
            r#"<cib validate-with="pacemaker-3.7" crm_feature_set="3.16.1" epoch="1" num_updates="0"
                admin_epoch="0" have-quorum="1" dc-uuid="2"><configuration><crm_config>
                <cluster_property_set id="o">{}{options}</cluster_property_set></crm_config>
                <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
                <resources><primitive id="a" class="ocf" provider="pacemaker" type="Dummy">
                <meta_attributes id="m">{meta}</meta_attributes></primitive></resources>
                <constraints>{constraints}</constraints></configuration>
                <status>{}{}</status></cib>"#,
            nvpair_xml("stonith-enabled", "false"),
            state(1),
            state(2),
        );
        rota_cib::xml::read(text.as_bytes()).unwrap()
    }

    fn plan(&self, at: i64) -> Plan {
        plan(&self.cib(), WallTime(at), &Options::default())
    }

    fn assigned_node(&self, at: i64) -> Option<String> {
        let node = self.plan(at).placements[0].node.clone();
        node.map(|node| node.0.to_string())
    }
}

fn nvpair_xml(name: &str, value: impl std::fmt::Display) -> String {
    format!(r#"<nvpair id="p-{name}" name="{name}" value="{value}"/>"#)
}

/// A record of an operation at a moment, in the slot of the last failure or the last operation.
fn history_xml(slot: &str, operation: &str, rc: i32, at: i64, extra_attributes: &str) -> String {
    format!(
        r#"<lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy" {extra_attributes}><lrm_rsc_op
            id="a_{slot}_0" operation="{operation}" interval="0" call-id="2" rc-code="{rc}"
            op-status="0" transition-key="1:1:0:x" last-rc-change="{at}" last-run="{at}"
            op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>"#
    )
}

/// The attributes and history of a fatal start failure at time `at`.
fn failed_start(at: i64) -> (String, String) {
    let counts =
        nvpair_xml("fail-count-a#start_0", "INFINITY") + &nvpair_xml("last-failure-a#start_0", at);
    (counts, history_xml("last_failure", "start", 1, at, ""))
}

fn date_rule(expression: &str) -> String {
    format!(
        r#"<rsc_location id="l" rsc="a"><rule id="r" score="-INFINITY">
           <date_expression id="d" {expression}</rule></rsc_location>"#
    )
}

#[test]
fn start_that_failed_everywhere_is_retried_after_failure_timeout() {
    let case = ClusterFixture {
        meta: nvpair_xml("failure-timeout", "5s"),
        nodes: [failed_start(NOW), failed_start(NOW + 2)],
        ..ClusterFixture::default()
    };
    let first = case.plan(NOW + 2);
    assert_eq!(case.assigned_node(NOW + 2), None);
    assert_eq!(first.graph.recheck_at, Some(NOW + 5), "the older failure expires first");
    assert_eq!(case.assigned_node(NOW + 4), None);
    assert_eq!(case.assigned_node(NOW + 5).as_deref(), Some("n1"));
    assert_eq!(case.plan(NOW + 5).graph.recheck_at, Some(NOW + 7));
    assert_eq!(case.plan(NOW + 7).graph.recheck_at, None);
}

#[test]
fn fail_count_expires_with_its_last_failure() {
    // The monitor failed at NOW; the start after it went well.
    let counts = nvpair_xml("fail-count-a#monitor_10000", 1)
        + &nvpair_xml("last-failure-a#monitor_10000", NOW);
    let case = ClusterFixture {
        meta: nvpair_xml("failure-timeout", "60s") + &nvpair_xml("migration-threshold", 1),
        nodes: [
            (counts, history_xml("last", "start", 0, NOW - 300, "")),
            (String::new(), history_xml("last", "monitor", 7, NOW - 300, "")),
        ],
        ..ClusterFixture::default()
    };
    assert_eq!(case.plan(NOW + 1).graph.recheck_at, Some(NOW + 60));
    assert_eq!(case.assigned_node(NOW + 59).as_deref(), Some("n2"));
    assert_eq!(case.assigned_node(NOW + 60).as_deref(), Some("n1"));
}

#[test]
fn every_expiry_sets_the_recheck_time() {
    let lasting = nvpair_xml("failure-timeout", "0") + &nvpair_xml("migration-threshold", 3);
    let locked = history_xml("last", "stop", 0, NOW, &format!(r#"shutdown-lock="{NOW}""#));
    let cases: Vec<(&str, ClusterFixture, Option<i64>)> = vec![
        ("nothing", ClusterFixture::default(), None),
        (
            "a failure that counts for ever",
            ClusterFixture {
                meta: lasting,
                nodes: [failed_start(NOW), Default::default()],
                ..ClusterFixture::default()
            },
            None,
        ),
        (
            "a ban with a lifetime",
            ClusterFixture {
                constraints: date_rule(r#"operation="lt" end="2023-11-14 22:14:00Z"/>"#),
                ..ClusterFixture::default()
            },
            Some(NOW + 40),
        ),
        (
            "a rule that begins",
            ClusterFixture {
                constraints: date_rule(r#"operation="gt" start="2023-11-14 22:14:00Z"/>"#),
                ..ClusterFixture::default()
            },
            Some(NOW + 41),
        ),
        (
            "hours",
            ClusterFixture {
                constraints: date_rule(
                    r#"operation="date_spec"><date_spec id="s" hours="23"/></date_expression>"#,
                ),
                ..ClusterFixture::default()
            },
            Some(NOW + 2800),
        ),
        (
            "a constraint with an old lifetime",
            ClusterFixture {
                constraints: r#"<rsc_location id="l" rsc="a" node="n1" score="-INFINITY">
                    <lifetime><rule id="r"><date_expression id="d" operation="lt"
                    end="2023-11-14 22:14:00Z"/></rule></lifetime></rsc_location>"#
                    .into(),
                ..ClusterFixture::default()
            },
            Some(NOW + 40),
        ),
        (
            "a resource that waits for its node",
            ClusterFixture {
                options: nvpair_xml("shutdown-lock", true)
                    + &nvpair_xml("shutdown-lock-limit", "30s"),
                nodes: [(String::new(), locked.clone()), Default::default()],
                n1_is_offline: true,
                ..ClusterFixture::default()
            },
            Some(NOW + 31),
        ),
        (
            "one that waits without end",
            ClusterFixture {
                options: nvpair_xml("shutdown-lock", true),
                nodes: [(String::new(), locked), Default::default()],
                n1_is_offline: true,
                ..ClusterFixture::default()
            },
            None,
        ),
    ];
    for (label, case, expected) in &cases {
        let before = case.plan(NOW);
        assert_eq!(before.graph.recheck_at, *expected, "{label}");
        if let Some(at) = expected {
            let placed = |at| case.assigned_node(at);
            assert_eq!(placed(at - 1), placed(NOW), "{label}: nothing changes before");
            assert_ne!(placed(*at), placed(NOW), "{label}: something changes then");
        }
    }
}

#[test]
fn recheck_interval_is_configurable_and_defaults_to_15_minutes() {
    let interval = |options: String| {
        let case = ClusterFixture { options, ..ClusterFixture::default() };
        recheck_interval(&case.cib(), WallTime(NOW), &Zone::default())
    };
    let configured = |text: &str| interval(nvpair_xml("cluster-recheck-interval", text));
    assert_eq!(interval(String::new()), Some(Duration::from_secs(900)));
    assert_eq!(configured("2min"), Some(Duration::from_secs(120)));
    assert_eq!(configured("nonsense"), Some(Duration::from_secs(900)));
    assert_eq!(configured("0"), None);
}

#[test]
fn date_rules_use_the_local_time_zone() {
    // 22:13:20 UTC is seven in the morning of the next day in Tokyo.
    let hours = |hours| ClusterFixture {
        constraints: date_rule(&format!(
            r#"operation="date_spec"><date_spec id="s" hours="{hours}"/></date_expression>"#
        )),
        ..ClusterFixture::default()
    };
    let runs = |case: &ClusterFixture, zone: Zone| {
        let options = Options { zone, ..Options::default() };
        plan(&case.cib(), WallTime(NOW), &options).placements[0].node.is_some()
    };
    let tokyo = || Zone::fixed(9 * 3600);
    assert!(!runs(&hours(7), tokyo()));
    assert!(runs(&hours(22), tokyo()));
    assert!(runs(&hours(7), Zone::default()));
    assert!(!runs(&hours(22), Zone::default()));
    let until = |text: &str| ClusterFixture {
        constraints: date_rule(&format!(r#"operation="lt" end="{text}"/>"#)),
        ..ClusterFixture::default()
    };
    // An hour ago by Tokyo's clock, eight hours ahead by that of Greenwich.
    assert!(runs(&until("2023-11-15 06:13:20"), tokyo()));
    assert!(!runs(&until("2023-11-15 06:13:20"), Zone::default()));
    assert!(!runs(&until("2023-11-15 06:13:20Z"), tokyo()));
}
