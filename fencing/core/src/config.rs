//! Reads fence devices and the targets of fencing levels from the configuration.

use rota_cib::Config;
use rota_cib::evaluate::{RuleContext, resolve};
use rota_cib::fencing::LevelTarget;
use rota_cib::index::Index;
use rota_cib::resource::{AgentClass, Primitive, Resource};
use rota_cib::zone::Zone;
use rota_ids::{NodeName, Text, WallTime};

use crate::{Device, DeviceId, TIMEOUT, Targets};

/// The enabled devices of a configuration. `zone` applies to dates without a time zone in rules.
pub fn devices(config: &Config, now: WallTime, zone: &Zone) -> Vec<Device> {
    devices_for_nodes(config, &node_names(config), now, zone)
}

/// Like [`devices`], with host lists matched against these sorted node names.
pub fn devices_for_nodes(
    config: &Config,
    nodes: &[&str],
    now: WallTime,
    zone: &Zone,
) -> Vec<Device> {
    let index = Index::new(config);
    let context = RuleContext { zone, ..RuleContext::new(now, &index) };
    let fences = primitives(config).filter(|primitive| {
        let class = || template(config, primitive)?.class.as_ref();
        primitive.class.as_ref().or_else(class) == Some(&AgentClass::Stonith)
    });
    let options = resolve(&config.properties, Some("cib-bootstrap-options"), &context);
    let timeout = options.get("fencing-timeout").or_else(|| options.get(TIMEOUT));
    fences.filter_map(|p| resolve_device(config, p, timeout, nodes, &context)).collect()
}

fn template<'a>(config: &'a Config, primitive: &Primitive) -> Option<&'a Primitive> {
    let wanted = primitive.template.as_ref()?;
    config.templates.iter().find(|template| template.id == *wanted)
}

/// Resolves a device from its own attribute sets and its template's, with references and rules. The cluster's timeout
/// is the default.
fn resolve_device<'a>(
    config: &'a Config,
    primitive: &'a Primitive,
    timeout: Option<&'a Text>,
    nodes: &[&str],
    context: &RuleContext<'a>,
) -> Option<Device> {
    let template = template(config, primitive);
    let own_meta = resolve(&primitive.meta, None, context);
    let template_meta = template.map(|template| resolve(&template.meta, None, context));
    let role = own_meta.get("target-role").or_else(|| template_meta.as_ref()?.get("target-role"));
    if role.is_some_and(|role| role.eq_ignore_ascii_case("stopped")) {
        return None;
    }
    let agent = primitive.agent.clone().or_else(|| template?.agent.clone())?;
    let own = resolve(&primitive.parameters, None, context).pairs;
    let template_params =
        template.map(|template| resolve(&template.parameters, None, context).pairs);
    let is_own = |name: &Text| own.iter().any(|(known, _)| *known == name);
    let inherited = template_params.into_iter().flatten().filter(|(name, _)| !is_own(name));
    let params = own.iter().copied().chain(inherited);
    let params = params.map(|(name, value)| (name.as_str(), value.as_str()));
    let params = timeout.map(|time| (TIMEOUT, time.as_str())).into_iter().chain(params);
    // Ignore parameter errors: they were reported at configuration time, and the device works without them.
    let (mut device, _findings) =
        Device::for_nodes(DeviceId(primitive.id.clone()), agent, params, nodes);
    let provides = own_meta.get("provides").or_else(|| template_meta.as_ref()?.get("provides"));
    device.unfences |= provides.is_some_and(|what| *what == "unfencing");
    Some(device)
}

fn primitives(config: &Config) -> impl Iterator<Item = &Primitive> {
    let outside = config.resources.iter().filter(|one| !matches!(one, Resource::Bundle(_)));
    outside.flat_map(Resource::primitives)
}

/// Whether a name in the configuration refers to `node`, and to no other of `nodes`.
pub fn refers_to(name: &str, nodes: &[&str], node: &str) -> bool {
    name.eq_ignore_ascii_case(node) && NodeName::resolve(name, nodes.iter().copied()) == Some(node)
}

/// Whether a fencing level applies to `node`.
pub fn is_target(config: &Config, nodes: &[&str], target: &LevelTarget, node: &str) -> bool {
    match target {
        LevelTarget::Node(name) => refers_to(name, nodes, node),
        LevelTarget::Pattern(pattern) => rota_cib::pattern::is_match(pattern, node),
        LevelTarget::Attribute(name, value) => {
            let entry = config.nodes.iter().find(|entry| entry.uname == node);
            entry.and_then(|entry| entry.attributes.iter().find_map(|set| set.get(name)))
                == Some(value)
        }
    }
}

/// Warnings for fencing levels and host lists that match no node. None for a configuration without nodes.
pub fn unmatched_target_warnings(config: &Config, now: WallTime, zone: &Zone) -> Vec<String> {
    let (nodes, mut warnings) = (node_names(config), Vec::new());
    if nodes.is_empty() {
        return warnings;
    }
    for level in &config.fencing_topology {
        if !nodes.iter().any(|node| is_target(config, &nodes, &level.target, node)) {
            let target = match &level.target {
                LevelTarget::Node(name) | LevelTarget::Pattern(name) => name.to_string(),
                LevelTarget::Attribute(name, value) => format!("{name}={value}"),
            };
            warnings.push(format!(
                "fencing level {} is ignored: its target '{target}' matches no node. Correct or remove it \
                 ('rota stonith level')",
                level.id
            ));
        }
    }
    for device in devices(config, now, zone) {
        let Targets::Static(hosts) = &device.targets else { continue };
        let hosts: Vec<&str> = hosts.keys().map(NodeName::as_str).collect();
        if !hosts.iter().any(|host| nodes.binary_search(host).is_ok()) {
            warnings.push(format!(
                "fence device {} is never used: its host list '{}' matches no node. Correct pcmk_host_list or \
                 pcmk_host_map, or delete the device",
                device.id,
                hosts.join(" ")
            ));
        }
    }
    warnings
}

fn node_names(config: &Config) -> Vec<&str> {
    let mut names: Vec<&str> = config.nodes.iter().map(|node| node.uname.as_str()).collect();
    names.sort_unstable();
    names
}
