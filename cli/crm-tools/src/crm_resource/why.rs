//! `--why`: reports whether resources are running, and which settings prevent them from running.

use super::super::args::Args;
use super::super::failure::ToolResult;
use super::super::xml_output;
use super::TOOL_NAME;
use rota_cib::dom::{Element, element};
use rota_client::out;
use rota_client::status_view::{Instance, StatusView, matching_instances};

/// The result of `--why` for one resource.
struct ResourceCheck {
    id: String,
    is_running: bool,
    /// The node given with `--node`, if any.
    node: Option<String>,
    is_disabled: bool,
    is_managed: bool,
}

impl ResourceCheck {
    fn new(id: String, instances: &[&Instance], node: Option<&str>) -> Self {
        let is_running = |one: &Instance| match node {
            Some(node) => one.nodes.iter().any(|active_node| active_node == node),
            None => one.is_active(),
        };
        Self {
            id,
            is_running: instances.iter().any(|one| is_running(one)),
            node: node.map(str::to_owned),
            is_disabled: instances.iter().all(|one| one.is_disabled()),
            is_managed: instances.iter().all(|one| one.managed),
        }
    }

    fn to_lines(&self) -> Vec<String> {
        let state = if self.is_running { "is running" } else { "is not running" };
        let host = self.node.as_ref().map(|node| format!(" on host {node}")).unwrap_or_default();
        let mut lines = vec![format!("Resource {} {state}{host}", self.id)];
        if self.is_disabled {
            lines.push(format!("Configuration specifies '{}' should remain stopped", self.id));
        }
        if !self.is_managed {
            lines.push(format!(
                "Configuration prevents cluster from stopping or starting unmanaged '{}'",
                self.id
            ));
        }
        lines
    }

    fn to_xml(&self) -> Element {
        let mut check = element("check", &[("id", &self.id)]);
        if self.is_disabled {
            check.set("remain_stopped", "true");
        }
        if !self.is_managed {
            check.set("unmanaged", "true");
        }
        check
    }
}

/// Runs `--why`.
pub fn run(view: &StatusView, args: &Args, argv: &[String]) -> ToolResult {
    let node = args.value("node");
    let checks: Vec<ResourceCheck> = match (args.value("resource"), node) {
        (Some(id), _) => {
            let found = matching_instances(view, id);
            // Show a clone instance with its number.
            let shown = found.first().filter(|one| one.id == id && one.full_id != one.id);
            let shown = shown.map_or(id, |one| one.full_id.as_str()).to_owned();
            vec![ResourceCheck::new(shown, &found, node)]
        }
        (None, Some(name)) => {
            let on_node = view
                .instances()
                .filter(|one| one.nodes.iter().any(|active_node| active_node == name));
            on_node.map(|one| ResourceCheck::new(one.full_id.to_string(), &[one], node)).collect()
        }
        (None, None) => {
            let each = view.snapshot.resources.iter().map(|resource| {
                ResourceCheck::new(resource.id().to_string(), &resource.instances(), None)
            });
            each.collect()
        }
    };
    if args.value("output-as") != Some("xml") {
        checks.iter().flat_map(ResourceCheck::to_lines).for_each(|line| out!("{line}"));
        return Ok(());
    }
    let mut root = xml_output::new_envelope(TOOL_NAME, argv);
    let mut reason = element("reason", &[]);
    if let (Some(_), [check]) = (args.value("resource"), checks.as_slice()) {
        if node.is_none() {
            reason.set("running", if check.is_running { "true" } else { "false" });
        }
        reason.children.push(check.to_xml());
    } else {
        let mut resources = element("resources", &[]);
        for check in &checks {
            let running = if check.is_running { "true" } else { "false" };
            let mut one = element("resource", &[("id", &check.id), ("running", running)]);
            if let Some(host) = &check.node {
                one.set("host", host);
            }
            one.children.push(check.to_xml());
            resources.children.push(one);
        }
        reason.children.push(resources);
    }
    root.children.push(reason);
    xml_output::print_envelope(root, 0, "")
}
