//! Exports the configuration as commands: `--output-format cmd`. An element that no command can create
//! becomes a comment (`# not exported: …`), so that the omission is visible.

mod alerts_and_acls;
mod cluster_config;
mod statements;

pub(super) use alerts_and_acls::export_alerts;
pub(super) use cluster_config::{
    export_config, export_defaults, export_fencing_levels, export_nodes, export_properties,
    export_tags,
};
pub(super) use statements::{Statement, statements};

use rota_cib::access::display::is_sensitive;
use rota_cib::constraint::{Colocation, Constraint, Location, Order, ResourceSet, Role, Ticket};
use rota_cib::id_generator::IdGenerator;
use rota_cib::nvset::NvSet;
use rota_cib::resource::{
    AgentClass, Bundle, Clone_, CloneChild, Group, Operation, Primitive, Resource,
};
use rota_cib::rule::Rule;
use rota_cib::rule_format::format_rule;
use rota_cib::{Config, Text};
use rota_types::shell::quote;

use super::rule::{AllowedConditions, parse};

/// The commands that create resources: primitives first, then groups and clones. Without `show_secrets`, each password is a
/// shell variable.
pub(super) fn export_resources<'c>(
    resources: impl Iterator<Item = &'c Resource> + Clone,
    show_secrets: bool,
) -> Vec<String> {
    let mut lines = Vec::new();
    for resource in resources.clone() {
        let parent_bundle = if let Resource::Bundle(one) = resource { Some(one) } else { None };
        lines.extend(parent_bundle.into_iter().flat_map(|one| export_bundle(one, show_secrets)));
        lines.extend(
            resource
                .primitives()
                .iter()
                .flat_map(|one| export_primitive(one, parent_bundle, show_secrets)),
        );
    }
    let groups = resources.clone().filter_map(Resource::group);
    lines.extend(groups.flat_map(|group| export_group(group, show_secrets)));
    for resource in resources {
        if let Resource::Clone(clone) = resource {
            lines.extend(export_clone(clone, show_secrets));
        }
    }
    lines
}

fn export_clone(clone: &Clone_, show_secrets: bool) -> Vec<String> {
    let child = match &clone.child {
        CloneChild::Primitive(primitive) => &primitive.id,
        CloneChild::Group(group) => &group.id,
    };
    let verb = if clone.written_as_master { "promotable" } else { "clone" };
    let args = ["resource", verb, child, &clone.id].map(str::to_owned).to_vec();
    let args = [args, with_keyword("meta", name_value_args(&clone.meta))].concat();
    let mut lines = vec![command_line_with_secrets(&clone.id, &args, show_secrets)];
    lines.extend(conditional_set_comments(&clone.id, &[&clone.meta]));
    lines.extend(description_comment(&clone.id, &clone.description));
    lines.extend(parameters_comment(&clone.id, &clone.parameters));
    lines
}

/// A command line, quoted for a shell.
fn command_line(args: Vec<String>) -> String {
    format!("rota {}", shell_join(&args))
}

/// Like [`command_line`], with a variable for each secret of the element `id`, unless `show_secrets` is set.
fn command_line_with_secrets(id: &str, args: &[String], show_secrets: bool) -> String {
    format!("rota{}", args_with_secrets(id, args, show_secrets))
}

/// The arguments of [`command_line_with_secrets`], each with a space before it.
fn args_with_secrets(id: &str, args: &[String], show_secrets: bool) -> String {
    let render = |word: &String| match word.split_once('=') {
        Some((name, value)) if !show_secrets && is_sensitive(name, value) => {
            secret_placeholder(id, name)
        }
        _ => format!(" {}", quote(word)),
    };
    args.iter().map(render).collect()
}

fn shell_join(args: &[String]) -> String {
    args.iter().map(|word| quote(word)).collect::<Vec<_>>().join(" ")
}

/// Renders a password as `password="${ID_password:?}"`, so the command fails if that shell variable is unset.
fn secret_placeholder(id: &str, name: &str) -> String {
    format!(" {}=\"${{{}:?}}\"", quote(name), secret_variable(id, name))
}

/// The name of the variable that holds the secret parameter `name` of the element `id`.
pub fn secret_variable(id: &str, name: &str) -> String {
    let is_invalid = |c: char| !c.is_ascii_alphanumeric();
    // A shell variable name cannot begin with a digit.
    let prefix = if id.starts_with(|c: char| c.is_ascii_digit()) { "_" } else { "" };
    format!("{prefix}{}_{}", id.replace(is_invalid, "_"), name.replace(is_invalid, "_"))
}

/// The comment for an element that cannot be exported.
fn not_exported_comment(id: &str, part: &str) -> String {
    format!("# not exported: {id}: {part}; no command creates that, so copy it from the CIB XML")
        .replace('\n', " ")
}

fn description_comment(id: &str, text: &Option<Text>) -> Option<String> {
    let advice = "copy it with 'rota resource description'";
    text.as_ref().map(|_| format!("# not exported: {id}: its description; {advice}"))
}

/// Whether a set has neither a rule nor a reference.
fn is_unconditional(set: &&NvSet) -> bool {
    set.rule.is_none() && set.id_ref.is_none()
}

/// "Not exported" comments for sets with a rule or reference; exporting only their values would change the meaning.
fn conditional_set_comments(id: &str, set_lists: &[&[NvSet]]) -> Vec<String> {
    let sets = set_lists.iter().flat_map(|sets| sets.iter()).filter(|set| !is_unconditional(set));
    let one = |set: &NvSet| {
        let name = set.id.as_deref().or(set.id_ref.as_deref()).unwrap_or_default();
        let reason = if set.id_ref.is_some() { "a reference" } else { "under a rule" };
        not_exported_comment(id, &format!("the values in '{name}' ({reason})"))
    };
    sets.map(one).collect()
}

/// The comment for parameters of a group or clone, which cannot be exported.
fn parameters_comment(id: &str, sets: &[NvSet]) -> Option<String> {
    (!sets.is_empty()).then(|| not_exported_comment(id, "its parameters for its members"))
}

/// Parameters as arguments, with passwords as shell variables.
struct ExportedParameters {
    public_args: Vec<String>,
    secret_args: String,
}

impl ExportedParameters {
    fn from_sets(id: &str, sets: &[NvSet], show_secrets: bool) -> Self {
        let is_hidden = |pair: &String| {
            !show_secrets
                && pair.split_once('=').is_some_and(|(name, value)| is_sensitive(name, value))
        };
        let (secret, public): (Vec<String>, Vec<String>) =
            name_value_args(sets).into_iter().partition(is_hidden);
        let names = secret.iter().filter_map(|pair| pair.split_once('='));
        Self {
            public_args: public,
            secret_args: names.map(|(name, _)| secret_placeholder(id, name)).collect(),
        }
    }
}

/// The `name=value` arguments for all sets that have neither a rule nor a reference.
fn name_value_args(sets: &[NvSet]) -> Vec<String> {
    let pairs = sets.iter().filter(is_unconditional).flat_map(|set| &set.pairs);
    pairs
        .filter_map(|pair| Some(format!("{}={}", pair.name.as_ref()?, pair.value.as_ref()?)))
        .collect()
}

/// Prefixes `args` with a keyword, unless they are empty.
fn with_keyword(keyword: &str, args: Vec<String>) -> Vec<String> {
    match args.is_empty() {
        true => Vec::new(),
        false => [vec![keyword.to_owned()], args].concat(),
    }
}

fn export_bundle(bundle: &Bundle, show_secrets: bool) -> Vec<String> {
    let options = |all: &[(Text, Text)]| {
        all.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>()
    };
    let mut args = ["resource", "bundle", "create", &bundle.id, "container", &bundle.engine]
        .map(str::to_owned)
        .to_vec();
    args.extend(options(&bundle.container));
    if let Some(network) = &bundle.network {
        args.extend(with_keyword("network", options(&network.attributes)));
        args.extend(network.ports.iter().flat_map(|map| with_keyword("port-map", options(map))));
    }
    args.extend(bundle.storage.iter().flat_map(|map| with_keyword("storage-map", options(map))));
    args.extend(with_keyword("meta", name_value_args(&bundle.meta)));
    let rest = conditional_set_comments(&bundle.id, &[&bundle.meta])
        .into_iter()
        .chain(description_comment(&bundle.id, &bundle.description));
    [command_line_with_secrets(&bundle.id, &args, show_secrets)].into_iter().chain(rest).collect()
}

fn export_primitive(
    primitive: &Primitive,
    parent_bundle: Option<&Bundle>,
    show_secrets: bool,
) -> Vec<String> {
    if let Some(template) = &primitive.template {
        return vec![not_exported_comment(
            &primitive.id,
            &format!("a resource of the template '{template}'"),
        )];
    }
    let class = primitive.class.as_ref().map(AgentClass::as_str).unwrap_or_default();
    let agent = primitive.agent.as_deref().unwrap_or_default();
    let (area, agent) = match (class, &primitive.provider) {
        ("stonith", _) => ("stonith", agent.to_owned()),
        (class, Some(provider)) => ("resource", format!("{class}:{provider}:{agent}")),
        (class, None) => ("resource", format!("{class}:{agent}")),
    };
    let prefix = [area, "create", "--no-default-ops", "--force", "--", &primitive.id, &agent];
    let render = |id: &str, args: Vec<String>| args_with_secrets(id, &args, show_secrets);
    let operations = primitive.operations.ops.iter().map(|op| render(&op.id, operation_args(op)));
    let operations: String = operations.collect();
    let ExportedParameters { public_args: public, secret_args: secret } =
        ExportedParameters::from_sets(&primitive.id, &primitive.parameters, show_secrets);
    let rest = [
        if operations.is_empty() { operations } else { format!(" op{operations}") },
        meta_args(&primitive.id, &primitive.meta, show_secrets),
        render(
            "",
            with_keyword("bundle", parent_bundle.iter().map(|it| it.id.to_string()).collect()),
        ),
    ]
    .concat();
    let prefix = command_line([prefix.map(str::to_owned).to_vec(), public].concat());
    let mut lines = vec![format!("{prefix}{secret}{rest}")];
    // Even with --no-default-ops, a new resource gets a monitor.
    if primitive.operations.ops.iter().all(|op| op.name != "monitor") {
        lines.push(command_line(
            ["resource", "op", "delete", &primitive.id, "monitor"].map(str::to_owned).to_vec(),
        ));
    }
    lines.extend(description_comment(&primitive.id, &primitive.description));
    let utilization = name_value_args(&primitive.utilization);
    if !utilization.is_empty() {
        let prefix = ["resource", "utilization", &primitive.id].map(str::to_owned).to_vec();
        lines.push(command_line([prefix, utilization].concat()));
    }
    lines.extend(conditional_set_comments(
        &primitive.id,
        &[&primitive.parameters, &primitive.meta, &primitive.utilization],
    ));
    for op in &primitive.operations.ops {
        lines.extend(conditional_set_comments(&op.id, &[&op.parameters, &op.meta]));
    }
    if primitive.operations.id_ref.is_some() {
        lines.push(not_exported_comment(&primitive.id, "its operations (a reference)"));
    }
    lines
}

/// The meta attributes of an element that also has parameters, whose variables must have other names.
fn meta_args(id: &str, sets: &[NvSet], show_secrets: bool) -> String {
    let args = with_keyword("meta", name_value_args(sets));
    args_with_secrets(&format!("{id}-meta"), &args, show_secrets)
}

fn operation_args(op: &Operation) -> Vec<String> {
    let own = [("interval", &op.interval), ("id", &op.id)];
    let own = own.iter().map(|(name, value)| format!("{name}={value}"));
    let options = op.attributes.iter().map(|(name, value)| format!("{name}={value}"));
    let args = std::iter::once(op.name.to_string()).chain(own).chain(options);
    args.chain(name_value_args(&op.parameters)).chain(name_value_args(&op.meta)).collect()
}

fn export_group(group: &Group, show_secrets: bool) -> Vec<String> {
    let members = group.members.iter().map(|member| member.id.to_string()).collect();
    let prefix = ["resource", "group", "add", &group.id].map(str::to_owned).to_vec();
    let mut lines = vec![command_line([prefix, members].concat())];
    let meta = name_value_args(&group.meta);
    if !meta.is_empty() {
        let prefix = ["resource", "meta", &group.id].map(str::to_owned).to_vec();
        lines.push(command_line_with_secrets(&group.id, &[prefix, meta].concat(), show_secrets));
    }
    lines.extend(conditional_set_comments(&group.id, &[&group.meta]));
    lines.extend(description_comment(&group.id, &group.description));
    lines.extend(parameters_comment(&group.id, &group.parameters));
    lines
}

/// The command that makes a constraint.
pub(super) fn export_constraint(constraint: &Constraint) -> Vec<String> {
    match constraint {
        Constraint::Location(c) => export_location(c),
        Constraint::Colocation(c) => vec![export_colocation(c)],
        Constraint::Order(c) => vec![export_order(c)],
        Constraint::Ticket(c) => vec![export_ticket(c)],
    }
}

fn optional_arg<T: ToString>(name: &str, value: Option<T>) -> Option<String> {
    value.map(|value| format!("{name}={}", value.to_string()))
}

fn export_location(c: &Location) -> Vec<String> {
    let resource = match (&c.rsc, &c.rsc_pattern) {
        (Some(id), _) => id.to_string(),
        (None, Some(pattern)) => format!("regexp%{pattern}"),
        (None, None) => {
            return vec![not_exported_comment(&c.id, "a location constraint on several resources")];
        }
    };
    if !c.lifetime.is_empty() || c.rules.len() > 1 {
        return vec![not_exported_comment(&c.id, "a location constraint with several rules")];
    }
    if let Some(node) = &c.node {
        let args = ["constraint", "location", "add", &c.id, &resource, node].map(str::to_owned);
        let options = [
            optional_arg("score", c.score),
            optional_arg("role", c.role.map(Role::as_str)),
            optional_arg("resource-discovery", c.discovery.as_ref()),
        ];
        return vec![command_line(args.into_iter().chain(options.into_iter().flatten()).collect())];
    }
    let rules = c.rules.iter().map(|rule| {
        let Some(expression) = rule_expression(rule) else {
            return not_exported_comment(
                &c.id,
                "a location constraint with a rule that has no command syntax",
            );
        };
        let args = ["constraint", "location", &resource, "rule"].map(str::to_owned);
        let options = [
            optional_arg("constraint-id", Some(&c.id)),
            optional_arg("id", rule.id.as_ref()),
            optional_arg("role", rule.role.or(c.role).map(Role::as_str)),
            optional_arg("resource-discovery", c.discovery.as_ref()),
            optional_arg("score", rule.score),
            optional_arg("score-attribute", rule.score_attribute.as_ref()),
            Some(expression),
        ];
        command_line(args.into_iter().chain(options.into_iter().flatten()).collect())
    });
    rules.collect()
}

/// A rule in command syntax; `None` if that text does not parse back identically, as with some values with spaces.
fn rule_expression(rule: &Rule) -> Option<String> {
    let args = format_rule(rule);
    let mut ids = IdGenerator::new(&Config::default());
    let reparsed = parse(&[&args], "rule", AllowedConditions::OPERATION_DEFAULTS, &mut ids).ok()?;
    (format_rule(&reparsed) == args).then_some(args)
}

/// Builds the `[ROLE] RESOURCE` arguments, omitting the default role `Started`.
fn role_and_resource_args(role: Option<Role>, resource: Option<&Text>) -> Vec<String> {
    let role = role.filter(|role| *role != Role::Started).map(|role| role.as_str().to_owned());
    role.into_iter().chain(resource.map(ToString::to_string)).collect()
}

fn export_colocation(c: &Colocation) -> String {
    let options = [
        optional_arg("score", c.score),
        optional_arg("influence", c.influence),
        optional_arg("node-attribute", c.node_attribute.as_ref()),
        optional_arg("id", Some(&c.id)),
    ];
    let options: Vec<String> = options.into_iter().flatten().collect();
    let prefix = |verb: &str| ["constraint", "colocation", verb].map(str::to_owned).to_vec();
    command_line(match c.sets.is_empty() {
        true => [
            prefix("add"),
            role_and_resource_args(c.rsc_role, c.rsc.as_ref()),
            vec!["with".to_owned()],
            role_and_resource_args(c.with_rsc_role, c.with_rsc.as_ref()),
            options,
        ]
        .concat(),
        false => [prefix("set"), resource_set_args(&c.sets), with_keyword("setoptions", options)]
            .concat(),
    })
}

fn export_order(c: &Order) -> String {
    let options = [
        optional_arg("kind", c.kind.map(rota_cib::constraint::OrderKind::as_str)),
        optional_arg("symmetrical", c.symmetrical),
        optional_arg("require-all", c.require_all.filter(|_| c.sets.is_empty())),
        optional_arg("id", Some(&c.id)),
    ];
    let options: Vec<String> = options.into_iter().flatten().collect();
    let prefix = ["constraint", "order"].map(str::to_owned).to_vec();
    if !c.sets.is_empty() {
        let keyword = vec!["set".to_owned()];
        return command_line(
            [prefix, keyword, resource_set_args(&c.sets), with_keyword("setoptions", options)]
                .concat(),
        );
    }
    let half = |action: &Option<Text>, resource: &Option<Text>| -> Vec<String> {
        [action, resource].into_iter().flatten().map(ToString::to_string).collect()
    };
    let then = vec!["then".to_owned()];
    command_line(
        [prefix, half(&c.first_action, &c.first), then, half(&c.then_action, &c.then), options]
            .concat(),
    )
}

fn export_ticket(c: &Ticket) -> String {
    let policy =
        optional_arg("loss-policy", c.loss_policy.map(rota_cib::constraint::LossPolicy::as_str));
    let options: Vec<String> = policy.into_iter().chain(optional_arg("id", Some(&c.id))).collect();
    let prefix = |verb: &str| ["constraint", "ticket", verb].map(str::to_owned).to_vec();
    command_line(match c.sets.is_empty() {
        true => {
            let ticket = vec![c.ticket.to_string()];
            [prefix("add"), ticket, role_and_resource_args(c.rsc_role, c.rsc.as_ref()), options]
                .concat()
        }
        false => {
            let options = [vec![format!("ticket={}", c.ticket)], options].concat();
            [prefix("set"), resource_set_args(&c.sets), with_keyword("setoptions", options)]
                .concat()
        }
    })
}

/// Builds the arguments for resource sets, separated by `set`. The caller adds the first `set` keyword.
fn resource_set_args(sets: &[ResourceSet]) -> Vec<String> {
    let one = |set: &ResourceSet| -> Vec<String> {
        let options = [
            optional_arg("sequential", set.sequential),
            optional_arg("require-all", set.require_all),
            optional_arg("action", set.action.as_ref()),
            optional_arg("role", set.role.map(Role::as_str)),
            optional_arg("score", set.score),
        ];
        let resources = set.resources.iter().map(ToString::to_string);
        resources.chain(options.into_iter().flatten()).collect()
    };
    sets.iter().map(one).collect::<Vec<_>>().join(&"set".to_owned())
}
