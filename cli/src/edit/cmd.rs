//! Exports the configuration as commands: `--output-format cmd`. An element that no command can create
//! becomes a comment (`# not exported: …`), so that the omission is visible.

mod around;
mod people;

pub(super) use around::{all, defaults, levels, nodes, properties, tags};

use rota_cib::constraint::{Colocation, Constraint, Location, Order, ResourceSet, Role, Ticket};
use rota_cib::fresh::Ids;
use rota_cib::nvset::NvSet;
use rota_cib::resource::{AgentClass, Bundle, CloneChild, Group, Operation, Primitive, Resource};
use rota_cib::rule::Rule;
use rota_cib::rule_words::to_words;
use rota_cib::{Config, Text};

use super::is_secret;
use super::rule::{Allowed, parse};
use crate::output::quote;

/// The commands that create resources: primitives first, then groups and clones. Without `secrets`, each password is a
/// shell variable.
pub(super) fn resources<'c>(
    all: impl Iterator<Item = &'c Resource> + Clone,
    secrets: bool,
) -> Vec<String> {
    let mut lines = Vec::new();
    for resource in all.clone() {
        let home = if let Resource::Bundle(one) = resource { Some(one) } else { None };
        lines.extend(home.into_iter().flat_map(bundle));
        lines.extend(resource.primitives().iter().flat_map(|one| primitive(one, home, secrets)));
    }
    lines.extend(all.clone().filter_map(Resource::group).flat_map(group));
    for resource in all {
        match resource {
            Resource::Clone(clone) => {
                let child = match &clone.child {
                    CloneChild::Primitive(primitive) => &primitive.id,
                    CloneChild::Group(group) => &group.id,
                };
                let words = ["resource", "clone", child, &clone.id].map(str::to_owned).to_vec();
                lines.push(line([words, after("meta", pairs(&clone.meta))].concat()));
                lines.extend(conditional(&clone.id, &[&clone.meta]));
                lines.extend(description(&clone.id, &clone.description));
                lines.extend(no_parameters(&clone.id, &clone.parameters));
            }
            Resource::Primitive(_) | Resource::Group(_) | Resource::Bundle(_) => {}
        }
    }
    lines
}

/// A command line, quoted for a shell.
fn line(words: Vec<String>) -> String {
    format!("rota {}", quoted(&words))
}

fn quoted(words: &[String]) -> String {
    words.iter().map(|word| quote(word)).collect::<Vec<_>>().join(" ")
}

/// `password="${ID_password:?}"`: a shell without that variable refuses the line.
fn variable(id: &str, name: &str) -> String {
    let odd = |c: char| !c.is_ascii_alphanumeric();
    // Names of variables do not begin with digits.
    let begin = if id.starts_with(|c: char| c.is_ascii_digit()) { "_" } else { "" };
    format!(
        " {}=\"${{{begin}{}_{}:?}}\"",
        quote(name),
        id.replace(odd, "_"),
        name.replace(odd, "_")
    )
}

/// The comment for an element that cannot be exported.
fn not_written(id: &str, what: &str) -> String {
    format!("# not exported: {id}: {what}; no command creates that, so copy it from the CIB XML")
        .replace('\n', " ")
}

fn description(id: &str, text: &Option<Text>) -> Option<String> {
    text.as_ref().map(|_| not_written(id, "its description"))
}

/// Whether a set has neither a rule nor a reference.
fn is_plain(set: &&NvSet) -> bool {
    set.rule.is_none() && set.id_ref.is_none()
}

/// Comments for sets with a rule or reference, whose values alone would mean something else.
fn conditional(id: &str, places: &[&[NvSet]]) -> Vec<String> {
    let sets = places.iter().flat_map(|sets| sets.iter()).filter(|set| !is_plain(set));
    let one = |set: &NvSet| {
        let name = set.id.as_deref().or(set.id_ref.as_deref()).unwrap_or_default();
        let why = if set.id_ref.is_some() { "a reference" } else { "under a rule" };
        not_written(id, &format!("the values in '{name}' ({why})"))
    };
    sets.map(one).collect()
}

/// The comment for parameters of a group or clone, which cannot be exported.
fn no_parameters(id: &str, sets: &[NvSet]) -> Option<String> {
    (!sets.is_empty()).then(|| not_written(id, "its parameters for its members"))
}

/// Parameters as arguments, with passwords as shell variables.
struct Parameters {
    open: Vec<String>,
    hidden: String,
}

impl Parameters {
    fn of(id: &str, sets: &[NvSet], secrets: bool) -> Self {
        let is_hidden = |pair: &String| {
            !secrets && pair.split_once('=').is_some_and(|(name, _)| is_secret(name))
        };
        let (hidden, open): (Vec<String>, Vec<String>) =
            pairs(sets).into_iter().partition(is_hidden);
        let names = hidden.iter().filter_map(|pair| pair.split_once('='));
        Self { open, hidden: names.map(|(name, _)| variable(id, name)).collect() }
    }
}

/// The unconditional values.
fn pairs(sets: &[NvSet]) -> Vec<String> {
    let pairs = sets.iter().filter(is_plain).flat_map(|set| &set.pairs);
    pairs
        .filter_map(|pair| Some(format!("{}={}", pair.name.as_ref()?, pair.value.as_ref()?)))
        .collect()
}

/// Prefixes `words` with a keyword, unless they are empty.
fn after(keyword: &str, words: Vec<String>) -> Vec<String> {
    match words.is_empty() {
        true => Vec::new(),
        false => [vec![keyword.to_owned()], words].concat(),
    }
}

fn bundle(one: &Bundle) -> Vec<String> {
    let options = |all: &[(Text, Text)]| {
        all.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>()
    };
    let mut words = ["resource", "bundle", "create", &one.id, "container", &one.engine]
        .map(str::to_owned)
        .to_vec();
    words.extend(options(&one.container));
    if let Some(network) = &one.network {
        words.extend(after("network", options(&network.attributes)));
        words.extend(network.ports.iter().flat_map(|map| after("port-map", options(map))));
    }
    words.extend(one.storage.iter().flat_map(|map| after("storage-map", options(map))));
    words.extend(after("meta", pairs(&one.meta)));
    let rest = conditional(&one.id, &[&one.meta])
        .into_iter()
        .chain(description(&one.id, &one.description));
    [line(words)].into_iter().chain(rest).collect()
}

fn primitive(one: &Primitive, home: Option<&Bundle>, secrets: bool) -> Vec<String> {
    if let Some(template) = &one.template {
        return vec![not_written(&one.id, &format!("a resource of the template '{template}'"))];
    }
    let class = one.class.as_ref().map(AgentClass::as_str).unwrap_or_default();
    let agent = one.agent.as_deref().unwrap_or_default();
    let (area, agent) = match (class, &one.provider) {
        ("stonith", _) => ("stonith", agent.to_owned()),
        (class, Some(provider)) => ("resource", format!("{class}:{provider}:{agent}")),
        (class, None) => ("resource", format!("{class}:{agent}")),
    };
    let begin = [area, "create", "--no-default-ops", "--force", "--", &one.id, &agent];
    let operations = one.operations.ops.iter().flat_map(operation).collect();
    let Parameters { open, hidden } = Parameters::of(&one.id, &one.parameters, secrets);
    let rest = [
        after("op", operations),
        after("meta", pairs(&one.meta)),
        after("bundle", home.iter().map(|it| it.id.to_string()).collect()),
    ]
    .concat();
    let blank = if rest.is_empty() { "" } else { " " };
    let begin = line([begin.map(str::to_owned).to_vec(), open].concat());
    let mut lines = vec![format!("{begin}{hidden}{blank}{}", quoted(&rest))];
    lines.extend(description(&one.id, &one.description));
    let utilization = pairs(&one.utilization);
    if !utilization.is_empty() {
        let begin = ["resource", "utilization", &one.id].map(str::to_owned).to_vec();
        lines.push(line([begin, utilization].concat()));
    }
    lines.extend(conditional(&one.id, &[&one.parameters, &one.meta, &one.utilization]));
    for op in &one.operations.ops {
        lines.extend(conditional(&op.id, &[&op.parameters, &op.meta]));
    }
    if one.operations.id_ref.is_some() {
        lines.push(not_written(&one.id, "its operations (a reference)"));
    }
    lines
}

fn operation(op: &Operation) -> Vec<String> {
    let own = [("interval", &op.interval), ("id", &op.id)];
    let own = own.iter().map(|(name, value)| format!("{name}={value}"));
    let options = op.attributes.iter().map(|(name, value)| format!("{name}={value}"));
    let words = std::iter::once(op.name.to_string()).chain(own).chain(options);
    words.chain(pairs(&op.parameters)).chain(pairs(&op.meta)).collect()
}

fn group(group: &Group) -> Vec<String> {
    let members = group.members.iter().map(|member| member.id.to_string()).collect();
    let begin = ["resource", "group", "add", &group.id].map(str::to_owned).to_vec();
    let mut lines = vec![line([begin, members].concat())];
    let meta = pairs(&group.meta);
    if !meta.is_empty() {
        let begin = ["resource", "meta", &group.id].map(str::to_owned).to_vec();
        lines.push(line([begin, meta].concat()));
    }
    lines.extend(conditional(&group.id, &[&group.meta]));
    lines.extend(description(&group.id, &group.description));
    lines.extend(no_parameters(&group.id, &group.parameters));
    lines
}

/// The command that makes a constraint.
pub(super) fn constraint(one: &Constraint) -> Vec<String> {
    match one {
        Constraint::Location(c) => location(c),
        Constraint::Colocation(c) => vec![colocation(c)],
        Constraint::Order(c) => vec![order(c)],
        Constraint::Ticket(c) => vec![ticket(c)],
    }
}

fn option<T: ToString>(name: &str, value: Option<T>) -> Option<String> {
    value.map(|value| format!("{name}={}", value.to_string()))
}

fn location(c: &Location) -> Vec<String> {
    let resource = match (&c.rsc, &c.rsc_pattern) {
        (Some(id), _) => id.to_string(),
        (None, Some(pattern)) => format!("regexp%{pattern}"),
        (None, None) => {
            return vec![not_written(&c.id, "a location constraint on several resources")];
        }
    };
    if !c.lifetime.is_empty() || c.rules.len() > 1 {
        return vec![not_written(&c.id, "a location constraint with several rules")];
    }
    if let Some(node) = &c.node {
        let words = ["constraint", "location", "add", &c.id, &resource, node].map(str::to_owned);
        let options = [
            option("score", c.score),
            option("role", c.role.map(Role::as_str)),
            option("resource-discovery", c.discovery.as_ref()),
        ];
        return vec![line(words.into_iter().chain(options.into_iter().flatten()).collect())];
    }
    let rules = c.rules.iter().map(|rule| {
        let Some(expression) = expression(rule) else {
            return not_written(
                &c.id,
                "a location constraint with a rule that has no command syntax",
            );
        };
        let words = ["constraint", "location", &resource, "rule"].map(str::to_owned);
        let options = [
            option("constraint-id", Some(&c.id)),
            option("id", rule.id.as_ref()),
            option("role", rule.role.or(c.role).map(Role::as_str)),
            option("resource-discovery", c.discovery.as_ref()),
            option("score", rule.score),
            option("score-attribute", rule.score_attribute.as_ref()),
            Some(expression),
        ];
        line(words.into_iter().chain(options.into_iter().flatten()).collect())
    });
    rules.collect()
}

/// A rule's expression, if it parses back to the same text. A value with spaces may not.
fn expression(rule: &Rule) -> Option<String> {
    let words = to_words(rule);
    let mut ids = Ids::new(&Config::default());
    let again = parse(&[&words], "rule", Allowed::OPERATION_DEFAULTS, &mut ids).ok()?;
    (to_words(&again) == words).then_some(words)
}

/// `[ROLE] RESOURCE`
fn with_role(role: Option<Role>, resource: Option<&Text>) -> Vec<String> {
    let role = role.filter(|role| *role != Role::Started).map(|role| role.as_str().to_owned());
    role.into_iter().chain(resource.map(ToString::to_string)).collect()
}

fn colocation(c: &Colocation) -> String {
    let options = [
        option("score", c.score),
        option("influence", c.influence),
        option("node-attribute", c.node_attribute.as_ref()),
        option("id", Some(&c.id)),
    ];
    let options: Vec<String> = options.into_iter().flatten().collect();
    let begin = |verb: &str| ["constraint", "colocation", verb].map(str::to_owned).to_vec();
    line(match c.sets.is_empty() {
        true => [
            begin("add"),
            with_role(c.rsc_role, c.rsc.as_ref()),
            vec!["with".to_owned()],
            with_role(c.with_rsc_role, c.with_rsc.as_ref()),
            options,
        ]
        .concat(),
        false => [begin("set"), sets(&c.sets), after("setoptions", options)].concat(),
    })
}

fn order(c: &Order) -> String {
    let options = [
        option("kind", c.kind.map(rota_cib::constraint::OrderKind::as_str)),
        option("symmetrical", c.symmetrical),
        option("require-all", c.require_all.filter(|_| c.sets.is_empty())),
        option("id", Some(&c.id)),
    ];
    let options: Vec<String> = options.into_iter().flatten().collect();
    let begin = ["constraint", "order"].map(str::to_owned).to_vec();
    if !c.sets.is_empty() {
        let keyword = vec!["set".to_owned()];
        return line([begin, keyword, sets(&c.sets), after("setoptions", options)].concat());
    }
    let half = |action: &Option<Text>, resource: &Option<Text>| -> Vec<String> {
        [action, resource].into_iter().flatten().map(ToString::to_string).collect()
    };
    let then = vec!["then".to_owned()];
    line(
        [begin, half(&c.first_action, &c.first), then, half(&c.then_action, &c.then), options]
            .concat(),
    )
}

fn ticket(c: &Ticket) -> String {
    let policy = option("loss-policy", c.loss_policy.map(rota_cib::constraint::LossPolicy::as_str));
    let options: Vec<String> = policy.into_iter().chain(option("id", Some(&c.id))).collect();
    let begin = |verb: &str| ["constraint", "ticket", verb].map(str::to_owned).to_vec();
    line(match c.sets.is_empty() {
        true => {
            let ticket = vec![c.ticket.to_string()];
            [begin("add"), ticket, with_role(c.rsc_role, c.rsc.as_ref()), options].concat()
        }
        false => {
            let options = [vec![format!("ticket={}", c.ticket)], options].concat();
            [begin("set"), sets(&c.sets), after("setoptions", options)].concat()
        }
    })
}

/// Sets of resources, without the first `set`.
fn sets(sets: &[ResourceSet]) -> Vec<String> {
    let one = |set: &ResourceSet| -> Vec<String> {
        let options = [
            option("sequential", set.sequential),
            option("require-all", set.require_all),
            option("action", set.action.as_ref()),
            option("role", set.role.map(Role::as_str)),
            option("score", set.score),
        ];
        let resources = set.resources.iter().map(ToString::to_string);
        resources.chain(options.into_iter().flatten()).collect()
    };
    sets.iter().map(one).collect::<Vec<_>>().join(&"set".to_owned())
}
