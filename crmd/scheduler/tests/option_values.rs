//! Option values are parsed as in Pacemaker, and invalid ones fall back to the default.

use rota_cib::Cib;
use rota_execution::transition::Task;
use rota_scheduler::{Options, Plan, plan};
use rota_types::WallTime;

const NOW: WallTime = WallTime(1_700_000_000);

/// A two-node cluster with one resource `a`. The history and attributes are those of the first node.
struct ClusterFixture {
    options: String,
    op_defaults: String,
    class: &'static str,
    primitive_body: String,
    history: String,
    attributes: String,
}

impl Default for ClusterFixture {
    fn default() -> Self {
        let class = r#"class="ocf" provider="pacemaker" type="Dummy""#;
        let none = String::new();
        let options = nvpair_xml("stonith-enabled", "false");
        Self {
            options,
            op_defaults: none.clone(),
            class,
            primitive_body: none.clone(),
            history: none.clone(),
            attributes: none,
        }
    }
}

impl ClusterFixture {
    fn cib(&self) -> Cib {
        let Self { options, op_defaults, class, primitive_body, history, attributes } = self;
        let state = |n: u8, attributes: &str, history: &str| {
            format!(
                r#"<node_state id="{n}" uname="n{n}" in_ccm="true" crmd="online" join="member"
                    expected="member"><transient_attributes id="{n}"><instance_attributes id="t{n}">
                    {attributes}</instance_attributes></transient_attributes>
                    <lrm id="{n}"><lrm_resources>{history}</lrm_resources></lrm></node_state>"#
            )
        };
        let text = format!(
            r#"<cib validate-with="pacemaker-3.7" crm_feature_set="3.16.1" epoch="1" num_updates="0"
                admin_epoch="0" have-quorum="1" dc-uuid="1"><configuration><crm_config>
                <cluster_property_set id="o">{options}</cluster_property_set></crm_config>
                <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
                <resources><primitive id="a" {class}>{primitive_body}</primitive></resources><constraints/>
                <op_defaults><meta_attributes id="od">{op_defaults}</meta_attributes></op_defaults>
                </configuration><status>{}{}</status></cib>"#,
            state(1, attributes, history),
            state(2, "", ""),
        );
        rota_cib::xml::read(text.as_bytes()).unwrap()
    }

    fn plan(&self) -> Plan {
        plan(&self.cib(), NOW, &Options::default())
    }

    /// The scheduled timeout of an operation, in milliseconds.
    fn timeout(&self, operation: &str) -> Option<u32> {
        self.plan().graph.actions.iter().find_map(|action| match &action.task {
            Task::Resource(op) if op.operation == operation && !op.is_probe => Some(op.timeout_ms),
            _ => None,
        })
    }
}

fn nvpair_xml(name: &str, value: &str) -> String {
    format!(r#"<nvpair id="p-{name}" name="{name}" value="{value}"/>"#)
}

fn meta_xml(name: &str, value: &str) -> String {
    format!(r#"<meta_attributes id="m">{}</meta_attributes>"#, nvpair_xml(name, value))
}

/// A record of an operation that failed or not, `age_s` seconds ago.
fn history_xml(operation: &str, rc: i32, age_s: i64) -> String {
    let at = NOW.0 - age_s;
    format!(
        r#"<lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op
            id="a_last_failure_0" operation="{operation}" interval="0" call-id="2" rc-code="{rc}"
            op-status="0" transition-key="1:1:0:x" last-rc-change="{at}" last-run="{at}"
            op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>"#
    )
}

/// Start timeouts and their values in milliseconds. Zero and invalid values give the default.
const TIMEOUTS: [(&str, u32); 14] = [
    ("0", 20_000),
    ("0s", 20_000),
    ("PT0S", 20_000),
    ("PT", 20_000),
    ("20us", 20_000),
    ("soon", 20_000),
    ("-5s", 20_000),
    ("1d", 20_000),
    ("1H", 3_600_000),
    ("1HR", 3_600_000),
    ("10 MIN", 600_000),
    ("500ms", 500),
    ("1.5", 1000),
    ("PT1M30S", 90_000),
];

#[test]
fn timeouts_parse_as_in_pacemaker_and_are_never_zero() {
    for (text, expected) in TIMEOUTS {
        let start =
            format!(r#"<operations><op id="s" name="start" timeout="{text}"/></operations>"#);
        let own = ClusterFixture { primitive_body: start, ..ClusterFixture::default() };
        assert_eq!(own.timeout("start"), Some(expected), "of the operation: {text}");
        let defaults = ClusterFixture {
            op_defaults: nvpair_xml("timeout", text),
            ..ClusterFixture::default()
        };
        assert_eq!(defaults.timeout("start"), Some(expected), "of all operations: {text}");
    }
}

#[test]
fn fence_device_start_uses_nonzero_pcmk_monitor_timeout() {
    let start = |value: &str| {
        let primitive_body = format!(
            r#"<instance_attributes id="i">{}</instance_attributes>"#,
            nvpair_xml("pcmk_monitor_timeout", value)
        );
        let class = r#"class="stonith" type="fence_ipmilan""#;
        let options = nvpair_xml("stonith-enabled", "true");
        ClusterFixture { options, class, primitive_body, ..ClusterFixture::default() }
            .timeout("start")
    };
    assert_eq!(start("0"), Some(20_000));
    assert_eq!(start("1M"), Some(60_000));
}

#[test]
fn failure_timeout_accepts_all_duration_units() {
    // The start failed 300 s ago, and only `failure-timeout` can lift the ban.
    let counts = |text: &str| {
        let case = ClusterFixture {
            primitive_body: meta_xml("failure-timeout", text),
            history: history_xml("start", 1, 300),
            attributes: nvpair_xml("fail-count-a#start_0", "INFINITY")
                + &nvpair_xml("last-failure-a#start_0", &(NOW.0 - 300).to_string()),
            ..ClusterFixture::default()
        };
        let plan = case.plan();
        let node = plan.placements[0].node.clone().unwrap();
        node.0 == "n2"
    };
    for long in ["1H", "1HR", "10 MIN", "PT1H", "0", "PT", "1d", "-1"] {
        assert!(counts(long), "{long}");
    }
    for short in ["299", "100s", "1.5", "PT1M"] {
        assert!(!counts(short), "{short}");
    }
}

#[test]
fn invalid_is_managed_value_means_unmanaged() {
    let starts = |value: &str| {
        let case = ClusterFixture {
            primitive_body: meta_xml("is-managed", value),
            ..ClusterFixture::default()
        };
        case.timeout("start").is_some()
    };
    for yes in ["true", "True", "on", "YES", "y", "1"] {
        assert!(starts(yes), "{yes}");
    }
    for no in ["false", "never", " false", " true", "tru", ""] {
        assert!(!starts(no), "'{no}'");
    }
}

#[test]
fn misleading_meta_values_produce_warnings() {
    let warnings = |primitive_body: String| {
        let cib = ClusterFixture { primitive_body, ..ClusterFixture::default() }.cib();
        let findings = rota_cib::validate::validate(&cib.config);
        findings.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
    };
    assert!(warnings(meta_xml("is-managed", "never")).contains("is-managed"));
    assert!(warnings(meta_xml("failure-timeout", "1h30m")).contains("failure-timeout"));
    assert_eq!(warnings(meta_xml("failure-timeout", "10 MIN")), "");
}

fn stop_xml(attributes: &str) -> String {
    format!(r#"<operations><op id="s" name="stop" interval="0" {attributes}/></operations>"#)
}

/// The `on-fail` that the instance table receives with a stop.
fn on_fail_of_stop(attributes: &str, default: &str) -> Option<String> {
    let case = ClusterFixture {
        primitive_body: meta_xml("target-role", "Stopped") + &stop_xml(attributes),
        op_defaults: nvpair_xml("on-fail", default),
        history: history_xml("start", 0, 10),
        ..ClusterFixture::default()
    };
    let stop = case.plan().graph.actions.into_iter().find_map(|action| match action.task {
        Task::Resource(op) if op.operation == "stop" => Some(op),
        _ => None,
    });
    let mut meta = stop.unwrap().meta.into_iter();
    meta.find(|(name, _)| name == "CRM_meta_on_fail").map(|(_, value)| value.to_string())
}

#[test]
fn an_action_carries_the_on_fail_that_the_scheduler_applies() {
    for inapplicable in ["ignore", "Ignore", "nothing", "demote", "standby"] {
        assert_eq!(on_fail_of_stop("", inapplicable), None, "{inapplicable}");
    }
    assert_eq!(on_fail_of_stop("", "Fence").as_deref(), Some("fence"));
    assert_eq!(on_fail_of_stop("on-fail='Ignore'", "block").as_deref(), Some("ignore"));
}

#[test]
fn only_the_stop_operation_itself_can_ignore_a_failed_stop() {
    let starts_again = |primitive_body: String| {
        let case = ClusterFixture {
            primitive_body,
            op_defaults: nvpair_xml("on-fail", "ignore"),
            history: history_xml("stop", 1, 10),
            ..ClusterFixture::default()
        };
        case.timeout("start").is_some()
    };
    assert!(!starts_again(String::new()));
    assert!(!starts_again(stop_xml("")));
    assert!(starts_again(stop_xml("on-fail='ignore'")));
}

#[test]
fn on_fail_is_case_insensitive() {
    for (value, fences) in [("block", false), ("Block", false), ("FENCE", true)] {
        let case = ClusterFixture {
            options: nvpair_xml("stonith-enabled", "true"),
            primitive_body: stop_xml(&format!("on-fail='{value}'")),
            history: history_xml("stop", 1, 10),
            ..ClusterFixture::default()
        };
        let actions = case.plan().graph.actions;
        let is_fenced = actions.iter().any(|it| matches!(it.task, Task::Fence { .. }));
        assert_eq!(is_fenced, fences, "{value}");
    }
}

#[test]
fn an_underscore_spelling_has_no_effect_and_produces_a_warning() {
    let primitive_body = meta_xml("is_managed", "false");
    let case = ClusterFixture { primitive_body, ..ClusterFixture::default() };
    assert!(case.timeout("start").is_some());
    let findings = rota_cib::validate::validate(&case.cib().config);
    assert!(findings.iter().any(|it| it.to_string().contains("is-managed")));
}
