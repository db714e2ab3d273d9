//! The queries of `crm_resource`.

use std::process::Command;

use rota_cib::constraint::Role;
use rota_ids::leaf;

use super::super::args::Args;
use rota_policy::picture::text::{Show, instance};

use super::super::crm_mon::{Wanted, history, text, xml};
use super::super::fail::{ERROR, Failure, NO_SUCH, Outcome};
use super::super::result;
use super::super::stonith_admin::devices;
use super::TOOL;
use super::agents::ocf_root;
use crate::agents::HostAgents;
use crate::edit::{AgentMetadata, AgentSpec};
use crate::host::clock::ctime;
use crate::view::{View, meant};
use rota_tree::{Element, element};

/// `--list`.
pub fn list(view: &View) -> Outcome {
    let lines = text::list(view, &Wanted::resources(), false);
    xml::resources(view, &Wanted::resources()).into_iter().for_each(result::add);
    out!("Full List of Resources:");
    out!("{}", if lines.is_empty() { "  * No resources" } else { lines.trim_end() });
    Ok(())
}

/// `--list-raw`.
pub fn list_raw(view: &View) -> Outcome {
    let ids = Vec::from_iter(view.instances().map(|one| &one.full_id));
    result::names(
        element("list", &[("name", "resource names")]),
        &element("item", &[("name", "resource")]),
        &ids,
    );
    Ok(())
}

/// `--locate`.
pub fn locate(view: &View, id: &str, args: &Args, words: &[String]) -> Outcome {
    let mut places: Vec<(&str, Role)> = Vec::new();
    for one in meant(view, id) {
        for node in &one.nodes {
            if !places.iter().any(|(known, _)| known == node) {
                places.push((node, one.role));
            }
        }
    }
    // Promoted instances come first, as they do in the real tool.
    places.sort_by_key(|(_, role)| *role != Role::Promoted);
    if args.wants_xml() {
        let place = |(node, role): &(&str, Role)| {
            let state = (*role == Role::Promoted).then_some(("state", "promoted"));
            Element { text: (*node).to_owned(), ..element("node", state.as_slice()) }
        };
        let mut nodes = element("nodes", &[("resource", id)]);
        nodes.children = places.iter().map(place).collect();
        let mut root = result::begin(TOOL, words);
        root.children.push(nodes);
        return result::end(root, 0, "");
    }
    if places.is_empty() {
        eprintln!("resource {id} is NOT running");
    }
    for (node, role) in places {
        let promoted = if role == Role::Promoted { " Promoted" } else { "" };
        if args.has("quiet") {
            out!("{node}");
        } else {
            out!("resource {id} is running on: {node}{promoted}");
        }
    }
    Ok(())
}

/// `--query-xml`.
pub fn xml(view: &View, document: &str, id: &str, expands: bool) -> Outcome {
    if let Some(one) = meant(view, id).first() {
        out!("{}", instance(one, text::SHOW));
    }
    out!("Resource XML:");
    let root =
        rota_tree::Element::from_xml(document).map_err(|e| Failure::new(ERROR, e.to_string()))?;
    let path =
        root.find(&|element| element.name != "lrm_resource" && element.get("id") == Some(leaf(id)));
    if let Some(found) = path.and_then(|path| root.at(&path)) {
        let text = expanded(found, &root).filter(|_| expands).as_ref().unwrap_or(found).text();
        out!("{}", text.trim_end());
        let all = xml::resources(view, &Wanted::resources()).unwrap_or_default();
        let mut config = element("resource_config", &[]);
        config.children.extend(
            all.find(&|one| one.name != "node" && one.get("id").map(leaf) == Some(leaf(id)))
                .and_then(|path| all.at(&path))
                .cloned(),
        );
        config.children.push(Element { text, ..element("xml", &[]) });
        result::add(config);
    }
    Ok(())
}

/// A primitive merged with its template, if it has one.
fn expanded(primitive: &Element, root: &Element) -> Option<Element> {
    let id = primitive.get("template")?;
    let mut merged =
        root.at(&root.find(&|one| one.name == "template" && one.get("id") == Some(id))?)?.clone();
    merged.name.clone_from(&primitive.name);
    merged.set("id", primitive.get("id")?);
    merged.children.extend(primitive.children.iter().cloned());
    Some(merged)
}

/// `--list-operations` and `--list-all-operations`.
pub fn operations(view: &View, args: &Args) -> Outcome {
    let mut list = element("operations", &[]);
    let (node, resource) = (args.value("node"), args.value("resource"));
    for state in view.cib.status.nodes.iter().filter(|s| node.is_none_or(|n| s.uname == n)) {
        for known in &state.history {
            if !resource.is_none_or(|id| leaf(&known.id) == id || known.id == id) {
                continue;
            }
            let one = view.instances().find(|one| one.full_id == known.id || one.id == known.id);
            let head = one.map_or_else(
                || known.id.to_string(),
                |one| instance(one, Show { places: false, ..text::SHOW }),
            );
            let mut done: Vec<_> = known.operations.iter().collect();
            done.sort_by_key(|op| op.call_id);
            if args.has("operations") {
                // Only the operations since the resource was last inactive.
                let inactive = done.iter().rposition(|op| op.operation == "stop" && op.rc == 0);
                done.drain(..inactive.map_or(0, |at| at + 1));
            }
            for op in done {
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
    result::add(list);
    Ok(())
}

/// `--show-metadata`.
pub fn metadata(spec: &str) -> Outcome {
    // Clients tell by the code that there is no such agent.
    let failed = |why: &dyn std::fmt::Display| {
        let words = format!(
            "{TOOL}: Metadata query for {spec} failed: {why}\nError performing operation: No such \
             object"
        );
        Failure::new(NO_SUCH, words)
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
        ["stonith", agent] => devices::metadata(agent).map_err(|failure| failed(&failure.words))?,
        [class @ ("systemd" | "lsb" | "service"), agent] => {
            of_service(class, agent).ok_or_else(|| failed(&"there is no such service"))?.text()
        }
        _ => return Err(failed(&"name it as CLASS:PROVIDER:AGENT or CLASS:AGENT")),
    };
    result::metadata(&text);
    Ok(())
}

/// Generated metadata for a systemd unit or an init script.
fn of_service(class: &str, agent: &str) -> Option<Element> {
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
