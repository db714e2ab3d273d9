//! Resolves the parameters for a manual agent run as the cluster would, including templates, parents and node rules.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_cib::evaluate::{AgentName, RuleContext, resolve};
use rota_cib::index::Index;
use rota_cib::nvset::NvSet;
use rota_cib::resource::{AgentClass, Primitive, Resource};
use rota_cib::value::parse_duration;
use rota_cib::{Cib, Text};
use rota_client::host::clock::now;
use rota_runner::Action;

/// An agent with its parameters.
pub struct ResolvedAgent {
    /// The resource id; `None` for an agent without a resource.
    pub id: Option<Text>,
    /// The node name; `None` for an agent without a resource.
    pub node: Option<Text>,
    /// The agent class.
    pub class: String,
    /// The provider; empty where the class has none.
    pub provider: String,
    /// The agent's name.
    pub agent: String,
    /// The resolved parameters to pass to the agent.
    pub params: BTreeMap<Text, Text>,
    /// The configured operation timeout, if any.
    pub timeout: Option<Duration>,
}

impl ResolvedAgent {
    /// The full agent name, such as `ocf:heartbeat:IPaddr2`.
    pub fn full_name(&self) -> String {
        let provider = Some(&self.provider).filter(|provider| !provider.is_empty());
        let provider = provider.map(|provider| format!(":{provider}")).unwrap_or_default();
        format!("{}{provider}:{}", self.class, self.agent)
    }

    /// Resolves a primitive for an action on a node.
    pub fn resolve(cib: &Cib, primitive: &Primitive, node: Text, action: Action) -> Self {
        let template = find_template(cib, primitive);
        let (class, provider, agent) = agent_name_parts(primitive, template);
        Self {
            timeout: action_timeout(cib, primitive, template, action),
            params: resolve_parameters(cib, primitive, &node),
            id: Some(primitive.id.clone()),
            class: class.to_owned(),
            provider: provider.unwrap_or_default().to_owned(),
            agent: agent.to_owned(),
            node: Some(node),
        }
    }
}

fn find_template<'c>(cib: &'c Cib, primitive: &Primitive) -> Option<&'c Primitive> {
    let template_id = primitive.template.as_ref()?;
    cib.config.templates.iter().find(|template| template.id == *template_id)
}

/// The agent's class, provider and name, taken from the primitive or else from its template.
fn agent_name_parts<'p>(
    primitive: &'p Primitive,
    template: Option<&'p Primitive>,
) -> (&'p str, Option<&'p str>, &'p str) {
    let both = || [Some(primitive), template].into_iter().flatten();
    let class = both().find_map(|one| one.class.as_ref()).map_or("", AgentClass::as_str);
    let provider = both().find_map(|one| one.provider.as_deref());
    (class, provider, both().find_map(|one| one.agent.as_deref()).unwrap_or_default())
}

/// The effective parameters of a resource on a node, with rules evaluated at the current time.
pub fn resolve_parameters(cib: &Cib, primitive: &Primitive, node: &str) -> BTreeMap<Text, Text> {
    let levels = inherited_parameter_sets(cib, primitive);
    let attributes = node_attributes(cib, node);
    let attribute = |name: &str| attributes.get(name).map(Text::as_str);
    let (class, provider, agent) = agent_name_parts(primitive, find_template(cib, primitive));
    let (index, zone) = (Index::new(&cib.config), rota_settings::system_zone());
    let context = RuleContext {
        zone: &zone,
        attribute: Some(&attribute),
        agent: Some(AgentName { class, provider, agent }),
        ..RuleContext::new(now(), &index)
    };
    let mut all = BTreeMap::new();
    for (name, value) in levels.iter().flat_map(|sets| resolve(sets, None, &context).pairs) {
        all.entry(name.clone()).or_insert_with(|| value.clone());
    }
    all
}

/// A resource's own and inherited parameter sets, highest precedence first.
fn inherited_parameter_sets(cib: &Cib, primitive: &Primitive) -> Vec<Vec<NvSet>> {
    // With equal scores the last set wins, so the resource's own sets follow the template's.
    let template_sets = find_template(cib, primitive).map(|template| template.parameters.clone());
    let own = [template_sets.unwrap_or_default(), primitive.parameters.clone()].concat();
    let top_level = cib.config.top_level_resource(&primitive.id);
    let group = top_level.and_then(Resource::group).map(|group| group.parameters.clone());
    let clone = match top_level {
        Some(Resource::Clone(clone)) => Some(clone.parameters.clone()),
        _ => None,
    };
    [Some(own), group, clone].into_iter().flatten().collect()
}

/// The node attributes that rules can test.
fn node_attributes(cib: &Cib, node: &str) -> BTreeMap<Text, Text> {
    let (index, zone) = (Index::new(&cib.config), rota_settings::system_zone());
    let context = RuleContext { zone: &zone, ..RuleContext::new(now(), &index) };
    let configured = cib.config.nodes.iter().find(|known| known.uname == node);
    let state = cib.status.nodes.iter().find(|known| known.uname == node);
    let id = configured.map(|node| &node.id).or(state.map(|state| &state.id));
    // Transient attributes come last, and override permanent ones.
    let sets = [configured.map(|node| &node.attributes), state.map(|state| &state.attributes)];
    let pairs = sets.into_iter().flatten().flat_map(|sets| resolve(sets, None, &context).pairs);
    let mut all: BTreeMap<Text, Text> =
        pairs.map(|(name, value)| (name.clone(), value.clone())).collect();
    let cluster = cib.config.properties.iter().find_map(|set| set.get("cluster-name")).cloned();
    let site = all.get("site-name").cloned().or_else(|| cluster.clone());
    let is_dc = id.is_some() && cib.header.dc_uuid.as_ref() == id;
    let known = [
        ("#uname", Some(node.into())),
        ("#id", id.cloned()),
        ("#kind", Some("cluster".into())),
        ("#is_dc", Some(if is_dc { "true" } else { "false" }.into())),
        ("#cluster-name", cluster),
        ("#site-name", site),
    ];
    all.extend(known.into_iter().filter_map(|(name, value)| Some((Text::from(name), value?))));
    all
}

/// The longest time that an action of this resource may take, as configured.
fn action_timeout(
    cib: &Cib,
    primitive: &Primitive,
    template: Option<&Primitive>,
    action: Action,
) -> Option<Duration> {
    let longest_timeout = |one: &Primitive| {
        let ops = one.operations.ops.iter().filter(|op| op.name == action.as_str());
        let times = ops.flat_map(|op| &op.attributes).filter(|(name, _)| name == "timeout");
        times.filter_map(|(_, value)| parse_duration(value)).max()
    };
    longest_timeout(primitive).or_else(|| longest_timeout(template?)).or_else(|| {
        let (index, zone) = (Index::new(&cib.config), rota_settings::system_zone());
        let context = RuleContext { zone: &zone, ..RuleContext::new(now(), &index) };
        let defaults = resolve(&cib.config.op_defaults, None, &context);
        defaults.get("timeout").and_then(|value| parse_duration(value))
    })
}
