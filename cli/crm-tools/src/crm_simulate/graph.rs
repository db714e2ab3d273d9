//! Renders a transition in Pacemaker's `<transition_graph>` format, from which clients read actions and their nodes.

use rota_cib::Cib;
use rota_client::status_view::node_id;
use rota_execution::transition::graph::{Action, Graph, Task};

use crate::FEATURE_SET;
use rota_cib::dom::{Element, element};

/// Renders the transition graph as Pacemaker's XML.
pub fn render_graph_xml(cib: &Cib, graph: &Graph) -> String {
    let seconds = |ms: u32| format!("{}s", ms / 1000);
    let offset = |fatal: bool| if fatal { "INFINITY" } else { "1" };
    let mut root = element(
        "transition_graph",
        &[
            ("cluster-delay", &seconds(graph.cluster_delay_ms)),
            ("stonith-timeout", &seconds(graph.fencing_timeout_ms)),
            ("failed-stop-offset", offset(graph.failed_stop_is_fatal)),
            ("failed-start-offset", offset(graph.failed_start_is_fatal)),
            ("batch-limit", &graph.batch_limit.to_string()),
            ("transition_id", "0"),
        ],
    );
    for action in &graph.actions {
        let mut event = action_element(cib, action);
        event.children = action_children(action);
        let mut set = element("action_set", &[]);
        set.children.push(event);
        let mut inputs = element("inputs", &[]);
        for before in action.inputs.iter().filter_map(|input| graph.action(*input)) {
            let mut trigger = element("trigger", &[]);
            trigger.children.push(self::action_element(cib, before));
            inputs.children.push(trigger);
        }
        let mut synapse = element("synapse", &[("id", &action.id.to_string())]);
        synapse.children = vec![set, inputs];
        root.children.push(synapse);
    }
    root.text()
}

/// An action's element name, operation and key.
fn action_names(action: &Action) -> (&'static str, String, String) {
    let keyed = |kind, resource: &str, operation: &str, interval: u32| {
        (kind, operation.to_owned(), format!("{resource}_{operation}_{interval}"))
    };
    match &action.task {
        Task::Pseudo { key } => {
            let middle = key.strip_suffix("_0").and_then(|key| key.rsplit_once('_'));
            let operation = middle.map_or(key.as_str(), |(_, operation)| operation);
            ("pseudo_event", operation.to_owned(), key.to_string())
        }
        Task::Resource(op) => (
            "rsc_op",
            op.operation.to_string(),
            format!("{}_{}_{}", op.resource, op.key.operation, op.interval),
        ),
        Task::Cancel { resource, operation, interval } => {
            ("rsc_op", "cancel".to_owned(), format!("{resource}_{operation}_{interval}"))
        }
        Task::Fence { target, action, .. } => {
            let key = format!("stonith-{target}-{}", action.as_str());
            ("crm_event", "stonith".to_owned(), key)
        }
        Task::ClearFailures { resource, .. } => keyed("crm_event", resource, "clear_failcount", 0),
        Task::Shutdown => {
            let node = action.node.as_ref().map(ToString::to_string).unwrap_or_default();
            ("crm_event", "do_shutdown".to_owned(), format!("do_shutdown-{node}"))
        }
        Task::DeleteHistory { resource, .. } => keyed("rsc_op", resource, "delete", 0),
        Task::Maintenance { .. } => {
            ("crm_event", "maintenance_nodeattr".to_owned(), "maintenance_nodeattr".to_owned())
        }
        Task::LiftShutdownLock { resource } => keyed("crm_event", resource, "lrm_delete", 0),
    }
}

fn action_element(cib: &Cib, action: &Action) -> Element {
    let (kind, operation, key) = action_names(action);
    let mut event = element(
        kind,
        &[("id", &action.id.to_string()), ("operation", &operation), ("operation_key", &key)],
    );
    if let Task::Resource(op) = &action.task
        && let Some(instance) = &op.instance
    {
        let internal = format!("{instance}_{}_{}", op.key.operation, op.interval);
        event.set("internal_operation_key", &internal);
    }
    if let Some(node) = &action.node {
        event.set("on_node", node.as_str());
        let id = node_id(cib, node.as_str()).unwrap_or_else(|| node.as_str().into());
        event.set("on_node_uuid", &id);
    }
    if let Some(router) = &action.router {
        event.set("router_node", router.as_str());
    }
    event
}

/// An action's `primitive` and `attributes` elements.
fn action_children(action: &Action) -> Vec<Element> {
    let mut attributes = element("attributes", &[]);
    if let Some(node) = &action.node {
        attributes.set("CRM_meta_on_node", node.as_str());
    }
    let mut parts = Vec::new();
    match &action.task {
        Task::Resource(op) => {
            let mut primitive = element("primitive", &[("id", &op.resource)]);
            if let Some(instance) = &op.instance {
                primitive.set("long-id", instance);
            }
            primitive.set("class", &op.class);
            if let Some(provider) = &op.provider {
                primitive.set("provider", provider);
            }
            primitive.set("type", &op.agent);
            parts.push(primitive);
            if op.expected_rc != 0 {
                attributes.set("CRM_meta_op_target_rc", &op.expected_rc.to_string());
            }
            op.meta.iter().chain(&op.params).for_each(|(name, value)| attributes.set(name, value));
        }
        Task::Cancel { resource, operation, interval } => {
            parts.push(element("primitive", &[("id", resource)]));
            attributes.set("CRM_meta_interval", &interval.to_string());
            attributes.set("CRM_meta_operation", operation);
        }
        Task::Fence { action, .. } => {
            attributes.set("CRM_meta_stonith_action", action.as_str());
        }
        Task::DeleteHistory { resource, agent: (class, provider, name) } => {
            let mut primitive = element("primitive", &[("id", resource), ("class", class)]);
            if let Some(provider) = provider {
                primitive.set("provider", provider);
            }
            primitive.set("type", name);
            parts.push(primitive);
        }
        Task::Pseudo { .. }
        | Task::ClearFailures { .. }
        | Task::Shutdown
        | Task::Maintenance { .. }
        | Task::LiftShutdownLock { .. } => {}
    }
    attributes.set("crm_feature_set", FEATURE_SET);
    parts.push(attributes);
    parts
}

#[cfg(test)]
mod tests {
    use super::*;
    use rota_scheduler::{Options, plan};

    #[test]
    fn graph_lists_start_actions_with_their_nodes() {
        let text = r#"<cib have-quorum="1" validate-with="pacemaker-3.9"><configuration>
            <crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled"
            value="false"/></cluster_property_set></crm_config><nodes><node id="7" uname="n1"/></nodes>
            <resources><primitive id="a" class="ocf" provider="heartbeat" type="Dummy"/></resources>
            <constraints/></configuration><status><node_state id="7" uname="n1" in_ccm="true"
            crmd="online" join="member" expected="member"/></status></cib>"#;
        let cib = rota_cib::xml::read(text.as_bytes()).unwrap();
        let plan = plan(&cib, rota_types::WallTime(1_800_000_000), &Options::default());
        let graph = Element::from_xml(&render_graph_xml(&cib, &plan.graph)).unwrap();
        let path = "//synapse[inputs/trigger/rsc_op/@operation_key='a_monitor_0']/action_set\
                    /rsc_op[@operation='start'][@on_node='n1'][@on_node_uuid='7']\
                    /primitive[@id='a' and @class='ocf' and @provider='heartbeat']";
        let found = rota_cib::dom::XPath::parse(path).unwrap().select(&graph);
        assert_eq!(found.len(), 1, "{}", graph.text());
    }
}
