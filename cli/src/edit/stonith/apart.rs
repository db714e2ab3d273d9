//! Checks that a single-host fence device has one target. Otherwise it would power off the wrong host, and that would
//! count as fencing the lost one.

use rota_cib::Text;
use rota_cib::resource::{AgentClass, Primitive};
use rota_fencing::Device;
use rota_fencing::several::has_one_host;

use super::super::agents::AgentSpec;
use super::super::node::node_names;
use super::super::work::Work;
use crate::error::UserError;

/// Checks a device as it is configured now; other resources pass.
pub(in super::super) fn check_apart(work: &mut Work<'_>, id: &str) -> Result<(), UserError> {
    let found = work.config.all_primitives().find(|primitive| primitive.id == id).cloned();
    let Some(board) = found else { return Ok(()) };
    let hosts = hosts_of_board(work, &board);
    if hosts.len() > 1 {
        work.unless_forced(format!(
            "'{id}' powers off the same host for every target, so it cannot fence {}: create one device for each",
            hosts.join(", ")
        ))?;
    }
    let Some(address) = address(&board).filter(|_| !hosts.is_empty()) else { return Ok(()) };
    let others = work.config.all_primitives().filter(|other| other.id != board.id);
    let same = others.filter(|other| self::address(other).as_ref() == Some(&address));
    let twins = same.filter(|other| {
        let theirs = hosts_of_board(work, other);
        !theirs.is_empty() && theirs != hosts
    });
    let twins: Vec<Text> = twins.map(|other| other.id.clone()).collect();
    for twin in twins {
        work.remark(format!(
            "warning: '{twin}' has the same address ({}) but another target: one of them would power off the wrong \
             host",
            address.0
        ));
    }
    Ok(())
}

/// The nodes that a device with a single host is to fence; nothing for any other resource.
fn hosts_of_board(work: &Work<'_>, primitive: &Primitive) -> Vec<String> {
    let (Some(AgentClass::Stonith), Some(agent)) = (&primitive.class, &primitive.agent) else {
        return Vec::new();
    };
    let spec = AgentSpec { class: "stonith".to_owned(), provider: None, agent: agent.to_string() };
    let info = work.context.agents.describe(&spec).unwrap_or_default();
    let takes = |name: &str| info.parameters.iter().any(|parameter| parameter.name == name);
    if !has_one_host(agent, takes, |name| parameter(primitive, name).map(Text::as_str)) {
        return Vec::new();
    }
    let pairs = primitive.parameters.iter().flat_map(|set| &set.pairs);
    let pairs = pairs.filter_map(|pair| Some((pair.name.as_deref()?, pair.value.as_deref()?)));
    let mut nodes = node_names(work);
    let names: Vec<&str> = nodes.iter().map(String::as_str).collect();
    let (device, _) = Device::for_nodes(primitive.id.as_str().into(), agent.clone(), pairs, &names);
    nodes.retain(|node| device.targets.plug(&node.as_str().into()).is_some());
    nodes
}

/// Where a device is: its address and its port.
fn address(primitive: &Primitive) -> Option<(Text, Option<Text>)> {
    let ip = parameter(primitive, "ip").or_else(|| parameter(primitive, "ipaddr"))?;
    Some((ip.clone(), parameter(primitive, "ipport").cloned()))
}

fn parameter<'a>(primitive: &'a Primitive, name: &str) -> Option<&'a Text> {
    primitive.parameters.iter().find_map(|set| set.get(name))
}
