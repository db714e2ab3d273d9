//! Resources, defaults and attributes as text.

use rota_cib::nvset::NvSet;
use rota_cib::resource::{
    AgentClass, Bundle, Clone_, CloneChild, Group, Operation, Primitive, Resource,
};
use rota_cib::{Config, Text};

use super::REDACTED;
use super::find;
use super::session::{EditSession, OutputFormat};
use super::{export, json};
use crate::error::UserError;
use rota_cib::rule_format::format_rule;

/// `rota resource config [RESOURCE…]`
pub(super) fn show_resources(session: &mut EditSession<'_>, ids: &[&str]) -> Result<(), UserError> {
    ids.iter().try_for_each(|id| find::check_exists(&session.config, id))?;
    let stored = &session.context.cib.config;
    show_selected(session, ids, |resource| match ids.is_empty() {
        true => !is_fence_resource(stored, resource),
        false => ids.iter().any(|id| resource.ids().contains(id)),
    })
}

fn is_fence_resource(config: &Config, resource: &Resource) -> bool {
    matches!(resource, Resource::Primitive(p) if find::is_fence_device(config, p))
}

/// `rota stonith config [DEVICE…]`
pub(super) fn show_fence_devices(
    session: &mut EditSession<'_>,
    ids: &[&str],
) -> Result<(), UserError> {
    let stored = &session.context.cib.config;
    show_selected(session, ids, |resource| {
        is_fence_resource(stored, resource)
            && (ids.is_empty() || ids.contains(&resource.id().as_str()))
    })
}

/// Prints the selected resources in the requested format. JSON includes passwords.
fn show_selected(
    session: &mut EditSession<'_>,
    ids: &[&str],
    is_selected: impl Fn(&Resource) -> bool,
) -> Result<(), UserError> {
    let format =
        session.output_format(&[OutputFormat::Text, OutputFormat::Json, OutputFormat::Cmd])?;
    let mut lines = IndentedWriter {
        show_secrets: session.has_option("--show-secrets"),
        ..IndentedWriter::default()
    };
    let selected = session.config.resources.iter().filter(|resource| is_selected(resource));
    match format {
        OutputFormat::Json => {
            let all = json::resources_json(selected);
            session.write_json(&all);
        }
        OutputFormat::Cmd => {
            let all = export::export_resources(selected, lines.show_secrets);
            all.iter().for_each(|line| session.write_line(line));
        }
        OutputFormat::Text => {
            for resource in selected {
                if ids.is_empty() || ids.contains(&resource.id().as_str()) {
                    lines.write_resource(resource);
                    continue;
                }
                for id in ids.iter().filter(|id| resource.ids().contains(id)) {
                    lines.write_member(resource, id);
                }
            }
            session.outcome.text.push_str(&lines.text);
        }
    }
    Ok(())
}

/// Shows sets of resource or operation defaults in the requested output format.
pub(super) fn show_defaults(
    session: &mut EditSession<'_>,
    command_prefix: &[&str],
    sets: &[NvSet],
) -> Result<(), UserError> {
    let all = |_: &Config| serde_json::json!({ "instance_attributes": [], "meta_attributes": json::nvsets_json(sets) });
    if session
        .write_json_or_commands(all, |_| export::export_defaults(command_prefix, sets, false))?
    {
        return Ok(());
    }
    if sets.is_empty() {
        session.write_line("No defaults set");
    }
    for set in sets {
        let mut lines = IndentedWriter::default();
        let is_marked = !session.has_option("--no-expire-check")
            && set.rule.as_ref().is_some_and(|rule| {
                super::rule::is_expired(rule, session.context.now, session.context.zone)
            });
        lines.write_sets(
            if is_marked { "Meta Attrs (expired)" } else { "Meta Attrs" },
            std::slice::from_ref(set),
        );
        session.outcome.text.push_str(&lines.text);
    }
    Ok(())
}

/// Shows the utilization of all primitives, or only of those in resource `only_id`.
pub(super) fn show_utilization(
    session: &mut EditSession<'_>,
    only_id: Option<&str>,
) -> Result<(), UserError> {
    only_id.map_or(Ok(()), |id| find::check_exists(&session.config, id))?;
    let target_ids = only_id.map(|id| find::primitive_ids(&session.config, id));
    session.write_line("Resource Utilization:");
    let is_selected =
        |id: &Text| target_ids.as_ref().is_none_or(|target_ids| target_ids.contains(id));
    let primitives = session.config.all_primitives();
    let primitives = primitives.filter(|p| !p.utilization.is_empty() && is_selected(&p.id));
    let lines: Vec<String> =
        primitives.map(|p| format!(" {}:{}", p.id, render_pairs(&p.utilization))).collect();
    lines.iter().for_each(|line| session.write_line(line));
    Ok(())
}

/// Renders nvpairs as ` a=1 b=2`, with a space before each pair.
fn render_pairs(sets: &[NvSet]) -> String {
    let pairs = sets.iter().flat_map(|set| &set.pairs);
    let text = |text: &Option<Text>| text.as_ref().map(ToString::to_string).unwrap_or_default();
    pairs.map(|pair| format!(" {}={}", text(&pair.name), text(&pair.value))).collect()
}

/// Shows the attributes of one node or of all nodes.
pub(super) fn show_node_attributes(
    session: &mut EditSession<'_>,
    node: Option<&str>,
) -> Result<(), UserError> {
    show_node_sets(session, node, NodeSets::Attributes)
}

/// Shows the utilization of one node or of all nodes.
pub(super) fn show_node_utilization(
    session: &mut EditSession<'_>,
    node: Option<&str>,
) -> Result<(), UserError> {
    show_node_sets(session, node, NodeSets::Utilization)
}

/// Which values of the nodes a command shows.
#[derive(Clone, Copy)]
enum NodeSets {
    Attributes,
    Utilization,
}

impl NodeSets {
    fn hidden_sets(self, node: &mut rota_cib::node::Node) -> &mut Vec<NvSet> {
        match self {
            Self::Attributes => &mut node.utilization,
            Self::Utilization => &mut node.attributes,
        }
    }
}

fn show_node_sets(
    session: &mut EditSession<'_>,
    only_id: Option<&str>,
    kind: NodeSets,
) -> Result<(), UserError> {
    let known = session.config.nodes.iter().map(|node| node.uname.as_str());
    if let Some(name) = only_id
        && !known.clone().any(|known| known == name)
    {
        return Err(UserError::not_found("node", name, known));
    }
    let name = session.args.value("--name");
    let mut selected = Config { nodes: session.config.nodes.clone(), ..Config::default() };
    selected.nodes.retain(|node| only_id.is_none_or(|only_id| node.uname == only_id));
    for node in &mut selected.nodes {
        for set in node.attributes.iter_mut().chain(&mut node.utilization) {
            set.pairs.retain(|pair| name.is_none_or(|name| pair.name.as_deref() == Some(name)));
        }
    }
    let mut only_shown = selected.clone();
    only_shown.nodes.iter_mut().for_each(|node| kind.hidden_sets(node).clear());
    if session.write_json_or_commands(
        |_| json::nodes_json(&selected),
        |_| export::export_nodes(&only_shown, false),
    )? {
        return Ok(());
    }
    session.write_line(match kind {
        NodeSets::Attributes => "Node Attributes:",
        NodeSets::Utilization => "Node Utilization:",
    });
    for node in &only_shown.nodes {
        let sets = &[node.attributes.as_slice(), &node.utilization].concat();
        if sets.iter().any(|set| !set.pairs.is_empty()) {
            session.write_line(format!(" {}:{}", node.uname, render_pairs(sets)));
        }
    }
    Ok(())
}

/// A value for display. Passwords are redacted unless `show_secrets` is set.
pub(super) fn display_value<'v>(name: &str, value: &'v str, show_secrets: bool) -> &'v str {
    if rota_cib::access::display::is_sensitive(name, value) && !show_secrets {
        REDACTED
    } else {
        value
    }
}

/// Builds the indented text output of the `config` commands.
#[derive(Default)]
struct IndentedWriter {
    text: String,
    depth: usize,
    /// Whether passwords are printed instead of redacted.
    show_secrets: bool,
}

impl IndentedWriter {
    fn write_line(&mut self, line: &str) {
        self.text.push_str(&"  ".repeat(self.depth));
        self.text.push_str(line);
        self.text.push('\n');
    }

    fn indented(&mut self, write: impl FnOnce(&mut Self)) {
        self.depth += 1;
        write(self);
        self.depth -= 1;
    }

    fn write_resource(&mut self, resource: &Resource) {
        match resource {
            Resource::Primitive(p) => self.write_primitive(p),
            Resource::Group(g) => self.write_group(g),
            Resource::Clone(c) => self.write_clone(c),
            Resource::Bundle(b) => self.write_bundle(b),
        }
    }

    /// Writes only the group or primitive `id` inside `resource`.
    fn write_member(&mut self, resource: &Resource, id: &str) {
        match resource.group() {
            Some(group) if group.id == id => self.write_group(group),
            _ => {
                let primitives = resource.primitives();
                if let Some(primitive) = primitives.iter().find(|p| p.id == id) {
                    self.write_primitive(primitive);
                }
            }
        }
    }

    fn write_description(&mut self, description: &Option<Text>) {
        if let Some(description) = description {
            self.write_line(&format!("Description: {description}"));
        }
    }

    fn write_sets(&mut self, heading: &str, sets: &[NvSet]) {
        for set in sets {
            let id = set.id.as_deref().or(set.id_ref.as_deref()).unwrap_or_default();
            let score = set.score.map(|score| format!(" score={score}")).unwrap_or_default();
            self.write_line(&format!("{heading}: {id}{score}"));
            self.indented(|lines| {
                let mut pairs: Vec<String> = set
                    .pairs
                    .iter()
                    .filter_map(|pair| {
                        let (name, value) = (pair.name.as_ref()?, pair.value.as_ref()?);
                        Some(format!("{name}={}", display_value(name, value, lines.show_secrets)))
                    })
                    .collect();
                pairs.sort_unstable();
                pairs.iter().for_each(|pair| lines.write_line(pair));
                if let Some(rule) = &set.rule {
                    lines.write_line(&format!("Rule: {}", format_rule(rule)));
                }
            });
        }
    }

    fn write_primitive(&mut self, p: &Primitive) {
        let part = |name: &str, value: Option<&str>| {
            value.map(|value| format!(" {name}={value}")).unwrap_or_default()
        };
        let agent = format!(
            "{}{}{}{}",
            part("class", p.class.as_ref().map(AgentClass::as_str)),
            part("provider", p.provider.as_deref()),
            part("type", p.agent.as_deref()),
            part("template", p.template.as_deref())
        );
        self.write_line(&format!("Resource: {} ({})", p.id, agent.trim_start()));
        self.indented(|lines| {
            lines.write_description(&p.description);
            lines.write_sets("Attributes", &p.parameters);
            lines.write_sets("Meta Attributes", &p.meta);
            lines.write_sets("Utilization", &p.utilization);
            if !p.operations.ops.is_empty() {
                lines.write_line("Operations:");
                lines.indented(|lines| {
                    p.operations.ops.iter().for_each(|op| lines.write_operation(op))
                });
            }
        });
    }

    fn write_operation(&mut self, op: &Operation) {
        self.write_line(&format!("{}: {}", op.name, op.id));
        self.indented(|lines| {
            lines.write_line(&format!("interval={}", op.interval));
            let mut options: Vec<String> = op
                .attributes
                .iter()
                .map(|(name, value)| {
                    format!("{name}={}", display_value(name, value, lines.show_secrets))
                })
                .collect();
            options.sort_unstable();
            options.iter().for_each(|option| lines.write_line(option));
            for pair in op.parameters.iter().flat_map(|set| &set.pairs) {
                if let (Some(name), Some(value)) = (&pair.name, &pair.value) {
                    lines.write_line(&format!(
                        "{name}={}",
                        display_value(name, value, lines.show_secrets)
                    ));
                }
            }
        });
    }

    fn write_group(&mut self, group: &Group) {
        self.write_line(&format!("Group: {}", group.id));
        self.indented(|lines| {
            lines.write_description(&group.description);
            lines.write_sets("Attributes", &group.parameters);
            lines.write_sets("Meta Attributes", &group.meta);
            group.members.iter().for_each(|member| lines.write_primitive(member));
        });
    }

    fn write_clone(&mut self, clone: &Clone_) {
        self.write_line(&format!("Clone: {}", clone.id));
        self.indented(|lines| {
            lines.write_description(&clone.description);
            lines.write_sets("Attributes", &clone.parameters);
            lines.write_sets("Meta Attributes", &clone.meta);
            match &clone.child {
                CloneChild::Primitive(p) => lines.write_primitive(p),
                CloneChild::Group(g) => lines.write_group(g),
            }
        });
    }

    fn write_bundle(&mut self, bundle: &Bundle) {
        self.write_line(&format!("Bundle: {}", bundle.id));
        self.indented(|lines| {
            lines.write_description(&bundle.description);
            let options = |list: &[(Text, Text)]| {
                let options = list.iter().map(|(name, value)| format!(" {name}={value}"));
                options.collect::<String>()
            };
            lines.write_line(&format!("{}:{}", bundle.engine, options(&bundle.container)));
            if let Some(network) = &bundle.network {
                lines.write_line(&format!("Network:{}", options(&network.attributes)));
                for port in &network.ports {
                    lines.write_line(&format!("Port Mapping:{}", options(port)));
                }
            }
            for mapping in &bundle.storage {
                lines.write_line(&format!("Storage Mapping:{}", options(mapping)));
            }
            lines.write_sets("Meta Attributes", &bundle.meta);
            bundle.primitive.iter().for_each(|p| lines.write_primitive(p));
        });
    }
}
