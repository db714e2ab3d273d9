//! Checks that a single-host fence device has one target. Otherwise it would power off the wrong host, and that would
//! count as fencing the lost one.

use rota_cib::Text;
use rota_cib::resource::{AgentClass, Primitive};
use rota_fencing::Device;
use rota_fencing::multi_host::is_single_host;

use super::super::agents::AgentSpec;
use super::super::node::node_names;
use super::super::session::EditSession;
use crate::error::UserError;

/// Checks that a single-host fence device has only one target. Does nothing for other resources.
pub(in super::super) fn check_single_target(
    session: &mut EditSession<'_>,
    id: &str,
) -> Result<(), UserError> {
    let found = session.config.all_primitives().find(|primitive| primitive.id == id).cloned();
    let Some(device) = found else { return Ok(()) };
    let hosts = single_host_targets(session, &device);
    if hosts.len() > 1 {
        session.fail_unless_forced(format!(
            "'{id}' powers off the same host for every target, so it cannot fence {}: create one device for each",
            hosts.join(", ")
        ))?;
    }
    Ok(())
}

/// The target nodes of a fence device that controls a single host; empty for any other resource.
fn single_host_targets(session: &EditSession<'_>, primitive: &Primitive) -> Vec<String> {
    let (Some(AgentClass::Stonith), Some(agent)) = (&primitive.class, &primitive.agent) else {
        return Vec::new();
    };
    let spec = AgentSpec { class: "stonith".to_owned(), provider: None, agent: agent.to_string() };
    let info = session.context.agents.describe(&spec).unwrap_or_default();
    let has_parameter = |name: &str| info.parameters.iter().any(|parameter| parameter.name == name);
    if !is_single_host(agent, has_parameter, |name| {
        parameter_value(primitive, name).map(Text::as_str)
    }) {
        return Vec::new();
    }
    let pairs = primitive.parameters.iter().flat_map(|set| &set.pairs);
    let pairs = pairs.filter_map(|pair| Some((pair.name.as_deref()?, pair.value.as_deref()?)));
    let mut nodes = node_names(session);
    let names: Vec<&str> = nodes.iter().map(String::as_str).collect();
    let (device, _) = Device::for_nodes(primitive.id.as_str().into(), agent.clone(), pairs, &names);
    nodes.retain(|node| device.targets.plug(&node.as_str().into()).is_some());
    nodes
}

fn parameter_value<'a>(primitive: &'a Primitive, name: &str) -> Option<&'a Text> {
    primitive.parameters.iter().find_map(|set| set.get(name))
}
