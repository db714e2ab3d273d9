//! The queries of `crm_resource`.

use std::process::Command;

use rota_cib::constraint::Role;
use rota_client::agents::HostAgents;
use rota_client::host::clock::ctime;
use rota_client::out;
use rota_client::status_view::{StatusView, matching_instances};
use rota_edit::{AgentMetadata, AgentSpec};
use rota_types::strip_instance_suffix;

use super::super::args::Args;
use rota_scheduler::status_tree::text::{DisplayOptions, render_instance};

use super::super::crm_mon::{MonitorOptions, history, text, xml};
use super::super::failure::{EXIT_ERROR, EXIT_NOT_FOUND, Failure, ToolResult};
use super::super::stonith_admin::devices;
use super::super::xml_output;
use super::TOOL_NAME;
use super::agents::ocf_root;
use rota_cib::dom::{Element, element};

/// Prints the status of all resources, for `--list`.
pub fn list_resources(view: &StatusView) -> ToolResult {
    let lines = text::render_resources(view, &MonitorOptions::resources_only(), false);
    xml::resources_element(view, &MonitorOptions::resources_only())
        .into_iter()
        .for_each(xml_output::push_element);
    out!("Full List of Resources:");
    out!("{}", if lines.is_empty() { "  * No resources" } else { lines.trim_end() });
    Ok(())
}

/// Prints the ids of all resource instances, for `--list-raw`.
pub fn list_raw(view: &StatusView) -> ToolResult {
    let ids = Vec::from_iter(view.instances().map(|one| &one.full_id));
    xml_output::print_names(
        element("list", &[("name", "resource names")]),
        &element("item", &[("name", "resource")]),
        &ids,
    );
    Ok(())
}

/// Prints the nodes on which a resource is running, for `--locate`.
pub fn locate(view: &StatusView, id: &str, args: &Args, argv: &[String]) -> ToolResult {
    let mut locations: Vec<(&str, Role)> = Vec::new();
    for one in matching_instances(view, id) {
        for node in &one.nodes {
            if !locations.iter().any(|(known, _)| known == node) {
                locations.push((node, one.role));
            }
        }
    }
    // List promoted instances first, as Pacemaker's `crm_resource` does.
    locations.sort_by_key(|(_, role)| *role != Role::Promoted);
    if args.wants_xml() {
        let node_element = |(node, role): &(&str, Role)| {
            let state = (*role == Role::Promoted).then_some(("state", "promoted"));
            Element { text: (*node).to_owned(), ..element("node", state.as_slice()) }
        };
        let mut nodes = element("nodes", &[("resource", id)]);
        nodes.children = locations.iter().map(node_element).collect();
        let mut root = xml_output::new_envelope(TOOL_NAME, argv);
        root.children.push(nodes);
        return xml_output::print_envelope(root, 0, "");
    }
    if locations.is_empty() {
        eprintln!("resource {id} is NOT running");
    }
    for (node, role) in locations {
        let promoted = if role == Role::Promoted { " Promoted" } else { "" };
        if args.has("quiet") {
            out!("{node}");
        } else {
            out!("resource {id} is running on: {node}{promoted}");
        }
    }
    Ok(())
}

/// Prints a resource's XML configuration, for `--query-xml`.
pub fn print_resource_xml(view: &StatusView, document: &str, id: &str, expand: bool) -> ToolResult {
    if let Some(one) = matching_instances(view, id).first() {
        out!("{}", render_instance(one, text::RENDER_OPTIONS));
    }
    out!("Resource XML:");
    let root = rota_cib::dom::Element::from_xml(document)
        .map_err(|e| Failure::new(EXIT_ERROR, e.to_string()))?;
    let path = root.find(&|element| {
        element.name != "lrm_resource" && element.get("id") == Some(strip_instance_suffix(id))
    });
    if let Some(found) = path.and_then(|path| root.at(&path)) {
        let text =
            expand_template(found, &root).filter(|_| expand).as_ref().unwrap_or(found).text();
        out!("{}", text.trim_end());
        let all =
            xml::resources_element(view, &MonitorOptions::resources_only()).unwrap_or_default();
        let mut config = element("resource_config", &[]);
        config.children.extend(
            all.find(&|one| {
                one.name != "node"
                    && one.get("id").map(strip_instance_suffix) == Some(strip_instance_suffix(id))
            })
            .and_then(|path| all.at(&path))
            .cloned(),
        );
        config.children.push(Element { text, ..element("xml", &[]) });
        xml_output::push_element(config);
    }
    Ok(())
}

/// A primitive merged with its template, if it has one.
fn expand_template(primitive: &Element, root: &Element) -> Option<Element> {
    let id = primitive.get("template")?;
    let mut merged =
        root.at(&root.find(&|one| one.name == "template" && one.get("id") == Some(id))?)?.clone();
    merged.name.clone_from(&primitive.name);
    merged.set("id", primitive.get("id")?);
    merged.children.extend(primitive.children.iter().cloned());
    Some(merged)
}

/// Prints the operation history, for `--list-operations` and `--list-all-operations`.
pub fn list_operations(view: &StatusView, args: &Args) -> ToolResult {
    let mut list = element("operations", &[]);
    let (node, resource) = (args.value("node"), args.value("resource"));
    for state in view.cib.status.nodes.iter().filter(|s| node.is_none_or(|n| s.uname == n)) {
        for known in &state.history {
            if !resource.is_none_or(|id| strip_instance_suffix(&known.id) == id || known.id == id) {
                continue;
            }
            let one = view.instances().find(|one| one.full_id == known.id || one.id == known.id);
            let head = one.map_or_else(
                || known.id.to_string(),
                |one| {
                    render_instance(one, DisplayOptions { places: false, ..text::RENDER_OPTIONS })
                },
            );
            let mut ops: Vec<_> = known.operations.iter().collect();
            ops.sort_by_key(|op| op.call_id);
            if args.has("operations") {
                // Keep only the operations after the resource's last successful stop.
                let inactive = ops.iter().rposition(|op| op.operation == "stop" && op.rc == 0);
                ops.drain(..inactive.map_or(0, |at| at + 1));
            }
            for op in ops {
                list.children.push(element(
                    "operation",
                    &[
                        ("op", op.key.as_deref().unwrap_or_default()),
                        ("node", &state.uname),
                        ("call", &op.call_id.to_string()),
                        ("rc", &op.rc.to_string()),
                        ("status", history::status_text(op.op_status)),
                        ("rsc", &known.id),
                        ("agent", one.map_or("", |one| &one.agent)),
                        ("last-rc-change", &ctime(op.last_rc_change.unwrap_or_default())),
                        ("exec-time", &op.exec_time_ms.unwrap_or_default().to_string()),
                    ],
                ));
                out!(
                    "{head}: {} (node={}, call={}, rc={}, last-rc-change='{}', exec={}ms): {}",
                    op.key.as_deref().unwrap_or_default(),
                    state.uname,
                    op.call_id,
                    op.rc,
                    ctime(op.last_rc_change.unwrap_or_default()),
                    op.exec_time_ms.unwrap_or_default(),
                    history::status_text(op.op_status)
                );
            }
        }
    }
    xml_output::push_element(list);
    Ok(())
}

/// Prints an agent's metadata, for `--show-metadata`.
pub fn print_metadata(spec: &str) -> ToolResult {
    // Fail with `EXIT_NOT_FOUND`, which clients use to detect a missing agent.
    let failed = |reason: &dyn std::fmt::Display| {
        let message = format!(
            "{TOOL_NAME}: Metadata query for {spec} failed: {reason}\nError performing operation: No such \
             object"
        );
        Failure::new(EXIT_NOT_FOUND, message)
    };
    let parts: Vec<&str> = spec.split(':').collect();
    let safe = |part: &str| !part.is_empty() && !part.contains('/') && !part.starts_with('.');
    let text = match parts.as_slice() {
        ["ocf", provider, agent] if safe(provider) && safe(agent) => {
            let root = ocf_root();
            let mut command = Command::new(root.join("resource.d").join(provider).join(agent));
            let output = command.env("OCF_ROOT", root).arg("meta-data").output();
            let output = output.map_err(|error| failed(&error))?;
            String::from_utf8_lossy(&output.stdout).into_owned()
        }
        ["stonith", agent] => {
            devices::agent_metadata(agent).map_err(|failure| failed(&failure.message))?
        }
        [class @ ("systemd" | "lsb" | "service"), agent] => service_metadata(class, agent)
            .ok_or_else(|| failed(&"there is no such service"))?
            .text(),
        _ => return Err(failed(&"name it as CLASS:PROVIDER:AGENT or CLASS:AGENT")),
    };
    xml_output::print_metadata(&text);
    Ok(())
}

/// Generated metadata for a systemd unit or an init script.
fn service_metadata(class: &str, agent: &str) -> Option<Element> {
    let spec = AgentSpec { class: class.to_owned(), provider: None, agent: agent.to_owned() };
    let known = HostAgents::default().describe(&spec)?;
    let described = |name| {
        let text = known.summary.clone();
        Element { text, ..element(name, &[("lang", "en")]) }
    };
    let mut actions = element("actions", &[]);
    for action in &known.actions {
        let mut one = element("action", &[("name", &action.name)]);
        action.attributes.iter().for_each(|(name, value)| one.set(name, value));
        actions.children.push(one);
    }
    for (name, timeout) in [("status", "15s"), ("meta-data", "5s")] {
        actions.children.push(element("action", &[("name", name), ("timeout", timeout)]));
    }
    let mut root = element("resource-agent", &[("name", agent), ("version", "0.1")]);
    root.children = vec![
        Element { text: "1.0".to_owned(), ..element("version", &[]) },
        described("longdesc"),
        described("shortdesc"),
        element("parameters", &[]),
        actions,
    ];
    Some(root)
}
