//! The XML of `crm_mon`: one element a line and attributes in a fixed order, since agents and
//! monitors read it with grep and sscanf.

mod past;
mod places;
mod rules;

pub use past::{fence_event, threshold};
pub use rules::{negative_locations, shown_attributes};

use super::super::VERSION;
use super::super::result::{begin, close};
use super::{Wanted, iso};
use crate::host::clock::ctime;
use crate::view::View;
use past::{failures, fence_history, node_history};
use places::nodes;
pub use places::resources;
use rota_tree::{Element, element};
use rules::{attributes, bans, tickets};

const fn truth(value: bool) -> &'static str {
    if value { "true" } else { "false" }
}

/// The output of `-X`.
pub fn document(view: &View, wanted: &Wanted) -> String {
    let mut root = element("crm_mon", &[("version", VERSION)]);
    root.children = parts(view, wanted);
    root.text()
}

/// The output of `--output-as=xml`.
pub fn result(view: &View, wanted: &Wanted, words: &[String]) -> String {
    let mut root = begin("crm_mon", words);
    root.children = parts(view, wanted);
    close(&mut root, 0, "");
    root.text()
}

fn parts(view: &View, wanted: &Wanted) -> Vec<Element> {
    let mut parts = Vec::new();
    if view.live {
        let at = iso(view.now.0);
        parts.push(element(
            "pacemakerd",
            &[("sys_from", "pacemakerd"), ("state", "running"), ("last_updated", &at)],
        ));
    }
    let mut add = |section: &str, part: Option<Element>| {
        if section.is_empty() || wanted.sections.has(section) {
            parts.extend(part);
        }
    };
    if wanted.sections.has_any(&["stack", "dc", "times", "counts", "options"]) {
        add("", Some(summary(view, wanted)));
    }
    add("nodes", Some(nodes(view, wanted)));
    add("resources", resources(view, wanted));
    add("attributes", attributes(view));
    let with_operations = wanted.sections.has("operations");
    add(
        if with_operations { "operations" } else { "failcounts" },
        node_history(view, with_operations),
    );
    add("failures", failures(view));
    add("fencing-failed", fence_history(view));
    add("tickets", tickets(view));
    add("bans", bans(view));
    parts
}

fn other<'v>(view: &'v View, name: &str) -> &'v str {
    let found = view.cib.header.other.iter().find(|(known, _)| known == name);
    found.map_or("", |(_, value)| value.as_str())
}

fn summary(view: &View, wanted: &Wanted) -> Element {
    let mut summary = element("summary", &[]);
    let mut add = |section: &str, part: Element| {
        if wanted.sections.has(section) {
            summary.children.push(part);
        }
    };
    add("stack", element("stack", &[("type", &view.stack())]));
    let version = view.version().unwrap_or_default();
    let dc = match &view.dc {
        Some(dc) => element(
            "current_dc",
            &[
                ("present", "true"),
                ("version", &version),
                ("name", &dc.name),
                ("id", &dc.id),
                ("with_quorum", truth(view.quorum)),
                ("mixed_version", "false"),
            ],
        ),
        None => element("current_dc", &[("present", "false")]),
    };
    add("dc", dc);
    let updated = ctime(crate::host::clock::now().0);
    add("times", element("last_update", &[("time", &updated)]));
    let change = element(
        "last_change",
        &[
            ("time", other(view, "cib-last-written")),
            ("user", other(view, "update-user")),
            ("client", other(view, "update-client")),
            ("origin", other(view, "update-origin")),
        ],
    );
    add("times", change);
    let number = view.node_count.to_string();
    add("counts", element("nodes_configured", &[("number", &number)]));
    let picture = &view.picture;
    let [number, disabled, blocked] =
        [picture.count, picture.disabled, picture.blocked].map(|count| count.to_string());
    let counts = [("number", number.as_str()), ("disabled", &disabled), ("blocked", &blocked)];
    add("counts", element("resources_configured", &counts));
    add("options", options(view));
    summary
}

fn options(view: &View) -> Element {
    let millis = |name: &str| {
        let length = rota_cib::value::parse_duration(&view.option(name));
        length.map_or(0, |length| length.as_millis()).to_string()
    };
    let is_true = |name: &str| truth(rota_cib::value::parse_bool(&view.option(name)) == Some(true));
    element(
        "cluster_options",
        &[
            ("stonith-enabled", is_true("stonith-enabled")),
            ("symmetric-cluster", is_true("symmetric-cluster")),
            ("no-quorum-policy", &view.option("no-quorum-policy")),
            ("maintenance-mode", is_true("maintenance-mode")),
            ("stop-all-resources", is_true("stop-all-resources")),
            ("stonith-timeout-ms", &millis("stonith-timeout")),
            ("priority-fencing-delay-ms", &millis("priority-fencing-delay")),
        ],
    )
}
