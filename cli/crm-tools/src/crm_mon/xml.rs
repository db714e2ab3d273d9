//! The XML output of `crm_mon`. It has one element per line and a fixed attribute order, because agents and monitoring
//! tools parse it with grep and sscanf.

mod attributes_and_bans;
mod history_sections;
mod nodes_and_resources;

pub use attributes_and_bans::{expected_connectivity, negative_locations, visible_attributes};
pub use history_sections::{fence_event_element, migration_threshold};

use super::super::PACEMAKER_VERSION;
use super::super::xml_output::{append_status, new_envelope};
use super::{MonitorOptions, format_iso8601};
use attributes_and_bans::{attributes_element, bans_element, tickets_element};
use history_sections::{failures_element, fence_history_element, node_history_element};
use nodes_and_resources::nodes_element;
pub use nodes_and_resources::resources_element;
use rota_cib::dom::{Element, element};
use rota_client::host::clock::ctime;
use rota_client::status_view::StatusView;

const fn bool_str(value: bool) -> &'static str {
    if value { "true" } else { "false" }
}

/// Renders the legacy XML format of `crm_mon -X`.
pub fn render_legacy_xml(view: &StatusView, display: &MonitorOptions) -> String {
    let mut root = element("crm_mon", &[("version", PACEMAKER_VERSION)]);
    root.children = section_elements(view, display);
    root.text()
}

/// The output of `--output-as=xml`.
pub fn render_xml(view: &StatusView, display: &MonitorOptions, argv: &[String]) -> String {
    let mut root = new_envelope("crm_mon", argv);
    root.children = section_elements(view, display);
    append_status(&mut root, 0, "");
    root.text()
}

fn section_elements(view: &StatusView, display: &MonitorOptions) -> Vec<Element> {
    let mut parts = Vec::new();
    if view.is_live {
        let at = format_iso8601(view.now.0);
        parts.push(element(
            "pacemakerd",
            &[("sys_from", "pacemakerd"), ("state", "running"), ("last_updated", &at)],
        ));
    }
    let mut add = |section: &str, part: Option<Element>| {
        if section.is_empty() || display.sections.has(section) {
            parts.extend(part);
        }
    };
    if display.sections.has_any(&["stack", "dc", "times", "counts", "options"]) {
        add("", Some(summary_element(view, display)));
    }
    add("nodes", Some(nodes_element(view, display)));
    add("resources", resources_element(view, display));
    add("attributes", attributes_element(view));
    let with_operations = display.sections.has("operations");
    add(
        if with_operations { "operations" } else { "failcounts" },
        node_history_element(view, with_operations),
    );
    add("failures", failures_element(view));
    add("fencing-failed", fence_history_element(view));
    add("tickets", tickets_element(view));
    add("bans", bans_element(view));
    parts
}

fn header_attribute<'v>(view: &'v StatusView, name: &str) -> &'v str {
    let found = view.cib.header.other.iter().find(|(known, _)| known == name);
    found.map_or("", |(_, value)| value.as_str())
}

fn summary_element(view: &StatusView, display: &MonitorOptions) -> Element {
    let mut summary = element("summary", &[]);
    let mut add = |section: &str, part: Element| {
        if display.sections.has(section) {
            summary.children.push(part);
        }
    };
    add("stack", element("stack", &[("type", &view.stack_name())]));
    let version = view.dc_version().unwrap_or_default();
    let dc = match &view.dc {
        Some(dc) => element(
            "current_dc",
            &[
                ("present", "true"),
                ("version", &version),
                ("name", &dc.name),
                ("id", &dc.id),
                ("with_quorum", bool_str(view.has_quorum)),
                ("mixed_version", "false"),
            ],
        ),
        None => element("current_dc", &[("present", "false")]),
    };
    add("dc", dc);
    let updated = ctime(rota_client::host::clock::now().0);
    add("times", element("last_update", &[("time", &updated)]));
    let change = element(
        "last_change",
        &[
            ("time", header_attribute(view, "cib-last-written")),
            ("user", header_attribute(view, "update-user")),
            ("client", header_attribute(view, "update-client")),
            ("origin", header_attribute(view, "update-origin")),
        ],
    );
    add("times", change);
    let number = view.node_count.to_string();
    add("counts", element("nodes_configured", &[("number", &number)]));
    let picture = &view.snapshot;
    let [number, disabled, blocked] =
        [picture.count, picture.disabled, picture.blocked].map(|count| count.to_string());
    let counts = [("number", number.as_str()), ("disabled", &disabled), ("blocked", &blocked)];
    add("counts", element("resources_configured", &counts));
    add("options", options_element(view));
    summary
}

fn options_element(view: &StatusView) -> Element {
    let millis = |name: &str| {
        let length = rota_cib::value::parse_duration(&view.cluster_option(name));
        length.map_or(0, |length| length.as_millis()).to_string()
    };
    let is_true = |name: &str| {
        bool_str(rota_cib::value::parse_bool(&view.cluster_option(name)) == Some(true))
    };
    element(
        "cluster_options",
        &[
            ("stonith-enabled", is_true("stonith-enabled")),
            ("symmetric-cluster", is_true("symmetric-cluster")),
            ("no-quorum-policy", &view.cluster_option("no-quorum-policy")),
            ("maintenance-mode", is_true("maintenance-mode")),
            ("stop-all-resources", is_true("stop-all-resources")),
            ("stonith-timeout-ms", &millis("stonith-timeout")),
            ("priority-fencing-delay-ms", &millis("priority-fencing-delay")),
        ],
    )
}
