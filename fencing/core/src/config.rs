//! Reads fence devices and the targets of fencing levels from the configuration.

use rota_cib::Config;
use rota_cib::evaluate::{AgentName, RuleContext, resolve};
use rota_cib::fencing::LevelTarget;
use rota_cib::index::Index;
use rota_cib::nvset::NvSet;
use rota_cib::resource::{AgentClass, Primitive, Resource};
use rota_cib::zone::Zone;
use rota_types::{NodeName, Text, WallTime};

use crate::{Device, DeviceId, TIMEOUT, Targets};

/// Where a device's `target-role` is looked up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RoleScope {
    /// In the device and its template, as below feature level 35.
    Device,
    /// Also in its group, its clone and the resource defaults, as for any resource.
    Inherited,
}

/// The enabled devices of a configuration. `zone` applies to dates without a time zone in rules.
pub fn devices(config: &Config, now: WallTime, zone: &Zone) -> Vec<Device> {
    devices_for_nodes(config, &node_names(config), RoleScope::Inherited, now, zone)
}

/// Like [`devices`], with host lists matched against these sorted node names.
pub fn devices_for_nodes(
    config: &Config,
    nodes: &[&str],
    scope: RoleScope,
    now: WallTime,
    zone: &Zone,
) -> Vec<Device> {
    let index = Index::new(config);
    let context = RuleContext { zone, ..RuleContext::new(now, &index) };
    let options = resolve(&config.properties, Some("cib-bootstrap-options"), &context);
    let timeout = options.get("fencing-timeout").or_else(|| options.get(TIMEOUT));
    let fences = primitives(config).filter(|(top, primitive)| {
        let class = || template(config, primitive)?.class.as_ref();
        primitive.class.as_ref().or_else(class) == Some(&AgentClass::Stonith)
            && is_enabled(config, top, primitive, scope, &context)
    });
    fences.filter_map(|(_, p)| resolve_device(config, p, timeout, nodes, &context)).collect()
}

/// Whether the nearest `target-role` of a device, which is or is part of `top`, lets it run.
fn is_enabled<'a>(
    config: &'a Config,
    top: &'a Resource,
    primitive: &'a Primitive,
    scope: RoleScope,
    context: &RuleContext<'a>,
) -> bool {
    let template = template(config, primitive);
    let mut layers: Vec<&[NvSet]> = vec![&primitive.meta];
    layers.extend(template.map(|it| it.meta.as_slice()));
    if scope == RoleScope::Inherited {
        layers.extend(top.group().map(|group| group.meta.as_slice()));
        layers.extend([top.meta().as_slice(), config.rsc_defaults.as_slice()]);
    }
    let agent = primitive.agent.as_deref().or_else(|| template?.agent.as_deref());
    let agent = agent.map(|agent| AgentName { class: "stonith", provider: None, agent });
    let context = RuleContext { agent, ..*context };
    let role = layers.iter().find_map(|sets| resolve(sets, None, &context).get("target-role"));
    !role.is_some_and(|role| role.eq_ignore_ascii_case("stopped"))
}

/// The nodes that can be fenced only with devices which a parent or the resource defaults disable.
pub fn nodes_relying_on_disabled_devices(
    config: &Config,
    now: WallTime,
    zone: &Zone,
) -> Vec<NodeName> {
    let nodes = node_names(config);
    let [before, after] = [RoleScope::Device, RoleScope::Inherited]
        .map(|scope| devices_for_nodes(config, &nodes, scope, now, zone));
    if before.len() == after.len() {
        return Vec::new();
    }
    let can_be_fenced = |node: &NodeName, devices: &[Device]| {
        let levels = config.fencing_topology.iter();
        let mut levels =
            levels.filter(|it| is_target(config, &nodes, &it.target, node.as_str())).peekable();
        let is_enabled = |id: &Text| devices.iter().any(|device| device.id.0 == *id);
        match levels.peek() {
            Some(_) => levels.any(|level| level.devices.iter().all(is_enabled)),
            None => {
                devices.iter().any(|it| it.can_fence(node) || it.targets == Targets::Listed(None))
            }
        }
    };
    let names = nodes.iter().map(|node| NodeName::from(*node));
    names.filter(|node| can_be_fenced(node, &before) && !can_be_fenced(node, &after)).collect()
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

/// Each primitive with its top-level resource.
fn primitives(config: &Config) -> impl Iterator<Item = (&Resource, &Primitive)> {
    let outside = config.resources.iter().filter(|one| !matches!(one, Resource::Bundle(_)));
    outside.flat_map(|top| top.primitives().iter().map(move |primitive| (top, primitive)))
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
