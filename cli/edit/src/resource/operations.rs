//! Resource operations: explicit ones, agent defaults, and `rota resource op`.

mod update;

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_cib::id_generator::IdGenerator;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::options::{OPERATION, find as find_option, suggest};
use rota_cib::resource::Operation;
use rota_cib::value::parse_duration;

use super::super::agents::{AgentInfo, AgentSpec};
use super::super::find::{self, ResourceMut};
use super::super::goal::Goal;
use super::super::ignored_options;
use super::super::name_value::{dedup_pairs, parse_pair};
use super::super::session::EditSession;
use crate::error::UserError;
pub(super) use update::update_operation;

/// An operation's name and options, as given on the command line.
#[derive(Clone, Debug, PartialEq)]
pub(in super::super) struct OperationArgs<'a> {
    /// The operation's name, such as `monitor`.
    pub(in super::super) name: &'a str,
    /// The operation's options, in command-line order.
    pub(in super::super) options: Vec<(&'a str, &'a str)>,
}

/// Parses one argument of an `op` section: `name=value` extends the last operation; any other word starts a new one.
pub(super) fn push_operation_arg<'a>(
    operations: &mut Vec<OperationArgs<'a>>,
    arg: &'a str,
) -> Result<(), UserError> {
    if !arg.contains('=') {
        operations.push(OperationArgs { name: arg, options: Vec::new() });
        return Ok(());
    }
    let Some(operation) = operations.last_mut() else {
        return Err(UserError::refused(
            format!("the operation's name (such as monitor) is missing before '{arg}'"),
            "write op ACTION NAME=VALUE…, such as op monitor interval=10s",
        ));
    };
    operation.options.push(parse_pair(arg)?);
    operation.options = dedup_pairs(std::mem::take(&mut operation.options))?;
    Ok(())
}

/// An operation with all its options, as it will be written.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct ResolvedOperation {
    name: String,
    interval: String,
    options: Vec<(String, String)>,
}

/// Agent actions that are not configured as operations.
const NON_OPERATION_ACTIONS: [&str; 8] =
    ["meta-data", "validate-all", "status", "list", "list-status", "methods", "usage", "describe"];

/// Merges the requested operations with the agent's defaults for all other actions, sorted by name.
pub(super) fn merge_with_defaults(
    session: &mut EditSession<'_>,
    agent: &AgentSpec,
    info: Option<&AgentInfo>,
    requested: &[OperationArgs<'_>],
    no_defaults: bool,
) -> Result<Vec<ResolvedOperation>, UserError> {
    let mut resolved = Vec::new();
    for operation in requested {
        resolved.push(resolve_operation(session, operation)?);
    }
    check_intervals(&resolved)?;
    for suggested in suggested_operations(agent, info) {
        let is_given = requested.iter().any(|operation| operation.name == suggested.name);
        if !is_given && (!no_defaults || suggested.name == "monitor") {
            resolved.push(with_unique_interval(suggested, &resolved));
        }
    }
    resolved.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(resolved)
}

/// An agent's default operations, with their attributes.
pub(in super::super) fn default_operations(
    agent: &AgentSpec,
    info: &AgentInfo,
) -> Vec<(String, Vec<(String, String)>)> {
    let resolved = suggested_operations(agent, Some(info)).into_iter();
    resolved
        .map(|one| (one.name, [vec![("interval".to_owned(), one.interval)], one.options].concat()))
        .collect()
}

/// The operations that the agent suggests. Fence devices and agents without metadata get only a monitor.
fn suggested_operations(agent: &AgentSpec, info: Option<&AgentInfo>) -> Vec<ResolvedOperation> {
    let monitor = ResolvedOperation {
        name: "monitor".to_owned(),
        interval: "60s".to_owned(),
        options: Vec::new(),
    };
    let Some(info) = info.filter(|_| agent.class != "stonith") else { return vec![monitor] };
    let actions = info.actions.iter().filter(|a| !NON_OPERATION_ACTIONS.contains(&a.name.as_str()));
    let mut resolved: Vec<ResolvedOperation> =
        actions.map(|action| from_action(&action.name, &action.attributes)).collect();
    if !resolved.iter().any(|operation| operation.name == "monitor") {
        resolved.push(monitor);
    }
    resolved
}

fn from_action(name: &str, attributes: &[(String, String)]) -> ResolvedOperation {
    let value = |wanted: &str| {
        attributes.iter().find(|(name, _)| name == wanted).map(|(_, value)| value.as_str())
    };
    let is_zero = |text: &str| parse_duration(text).is_some_and(|time| time.is_zero());
    let mut options = Vec::new();
    for name in ["timeout", "role", "start-delay"] {
        match value(name) {
            Some(text) if !(name == "start-delay" && is_zero(text)) => {
                let text = Role::parse(text).map_or(text, |role| role.as_str());
                options.push((name.to_owned(), text.to_owned()));
            }
            _ => {}
        }
    }
    if let Some(depth) = value("depth").filter(|depth| *depth != "0") {
        options.push(("OCF_CHECK_LEVEL".to_owned(), depth.to_owned()));
    }
    let interval = value("interval").unwrap_or(default_interval(name));
    let interval = if is_zero(interval) { "0s" } else { interval };
    ResolvedOperation { name: name.to_owned(), interval: interval.to_owned(), options }
}

fn default_interval(name: &str) -> &'static str {
    if name == "monitor" { "60s" } else { "0s" }
}

/// Increases an operation's interval until it is unique, because results are recorded by name and interval.
fn with_unique_interval(
    mut operation: ResolvedOperation,
    others: &[ResolvedOperation],
) -> ResolvedOperation {
    let same = |a: &str, b: &ResolvedOperation| {
        b.name == operation.name && parse_duration(a) == parse_duration(&b.interval)
    };
    let Some(start) = parse_duration(&operation.interval) else { return operation };
    let mut seconds = start.as_secs();
    let mut interval = operation.interval.clone();
    while others.iter().any(|other| same(&interval, other)) {
        seconds += 1;
        interval = format!("{seconds}s");
    }
    operation.interval = interval;
    operation
}

/// The valid operation names.
const OPERATION_NAMES: [&str; 12] = [
    "monitor",
    "start",
    "stop",
    "promote",
    "demote",
    "notify",
    "migrate_to",
    "migrate_from",
    "reload",
    "reload-agent",
    "validate-all",
    "meta-data",
];

/// Actions that many agents have and runbooks configure, although no cluster manager calls them.
const UNUSED_ACTIONS: [&str; 6] =
    ["restart", "status", "recover", "methods", "usage", "force-reload"];

fn resolve_operation(
    session: &mut EditSession<'_>,
    requested: &OperationArgs<'_>,
) -> Result<ResolvedOperation, UserError> {
    let is_recurring = requested.options.iter().any(|(name, value)| {
        *name == "interval" && parse_duration(value).is_some_and(|interval| !interval.is_zero())
    });
    if UNUSED_ACTIONS.contains(&requested.name) && !is_recurring {
        session.add_message(format!(
            "warning: the operation '{}' has no effect, because the cluster never calls that action",
            requested.name
        ));
    } else if !OPERATION_NAMES.contains(&requested.name) {
        let suggestion = rota_cib::suggest::closest_match(requested.name, OPERATION_NAMES);
        let suggestion = suggestion
            .map(|suggestion| format!(" (did you mean '{suggestion}'?)"))
            .unwrap_or_default();
        session.fail_unless_forced(format!(
            "there is no operation '{}'{suggestion}",
            requested.name
        ))?;
    }
    let mut operation = ResolvedOperation {
        name: requested.name.to_owned(),
        interval: default_interval(requested.name).to_owned(),
        options: Vec::new(),
    };
    for (name, value) in &requested.options {
        check_option(session, name, value)?;
        let value = match *name {
            "role" => Role::parse(value).map_or(*value, |role| role.as_str()),
            _ => value,
        };
        match *name {
            // An empty value leaves the option unset, so that its default applies.
            _ if value.is_empty() => {}
            "interval" => operation.interval = value.to_owned(),
            _ => operation.options.push(((*name).to_owned(), value.to_owned())),
        }
    }
    Ok(operation)
}

/// Validates the name and value of an operation option.
fn check_option(session: &mut EditSession<'_>, name: &str, value: &str) -> Result<(), UserError> {
    ignored_options::warn_about_ignored(session, &[(name, value)]);
    match find_option(OPERATION, name) {
        _ if name == "id" || value.is_empty() => Ok(()),
        Some(known) if known.kind.accepts(value) => Ok(()),
        Some(known) => session.fail_unless_forced(format!(
            "'{value}' is not a valid value for '{name}', give {}",
            known.kind.expected()
        )),
        None => {
            let suggestion = match suggest(OPERATION, name) {
                Some(suggestion) => format!(" (did you mean '{suggestion}'?)"),
                None => String::new(),
            };
            session.fail_unless_forced(format!("operations have no option '{name}'{suggestion}"))
        }
    }
}

fn check_intervals(resolved: &[ResolvedOperation]) -> Result<(), UserError> {
    for (at, operation) in resolved.iter().enumerate() {
        let same = resolved[..at].iter().any(|other| {
            other.name == operation.name
                && parse_duration(&other.interval) == parse_duration(&operation.interval)
        });
        if same {
            return Err(UserError::refused(
                format!(
                    "two '{}' operations have the interval {}",
                    operation.name, operation.interval
                ),
                "give each operation an interval of its own",
            ));
        }
    }
    Ok(())
}

/// The operation as a configuration element.
pub(super) fn build_operation(
    resource: &str,
    operation: &ResolvedOperation,
    ids: &mut IdGenerator,
) -> Result<Operation, UserError> {
    let given_id = operation.options.iter().find(|(name, _)| name == "id");
    let base = match given_id {
        Some((_, id)) => super::check_new_id(id, ids).map(|()| id.clone())?,
        None => format!("{resource}-{}-interval-{}", operation.name, operation.interval),
    };
    let id = ids.generate(&base);
    let mut parameters = Vec::new();
    let mut attributes: Vec<(Text, Text)> = Vec::new();
    for (name, value) in operation.options.iter().filter(|(name, _)| name != "id") {
        if name == "OCF_CHECK_LEVEL" {
            let set_id = ids.generate(&format!("params-{id}"));
            let pair = NvPair {
                id: Some(ids.generate(&format!("{set_id}-{name}"))),
                name: Some(name.as_str().into()),
                value: Some(value.as_str().into()),
                ..NvPair::default()
            };
            parameters.push(NvSet { id: Some(set_id), pairs: vec![pair], ..NvSet::default() });
        } else {
            attributes.push((name.as_str().into(), value.as_str().into()));
        }
    }
    Ok(Operation {
        id,
        name: operation.name.as_str().into(),
        interval: operation.interval.as_str().into(),
        attributes,
        parameters,
        meta: Vec::new(),
    })
}

fn require_primitive<'c>(
    found: ResourceMut<'c>,
    id: &str,
) -> Result<&'c mut rota_cib::resource::Primitive, UserError> {
    match found {
        ResourceMut::Primitive(primitive) => Ok(primitive),
        ResourceMut::Group(_) | ResourceMut::Clone(_) | ResourceMut::Bundle(_) => {
            Err(UserError::refused(
                format!("'{id}' is a group, clone or bundle, and has no operations of its own"),
                "name one of its member resources",
            ))
        }
    }
}

/// Refuses an operation with the same name and interval as an existing one. Results are recorded by name and interval,
/// so neither operation would run.
fn check_interval_unused(
    resource: &str,
    known: &[Operation],
    new: &ResolvedOperation,
) -> Result<(), UserError> {
    let interval = parse_duration(&new.interval);
    let same = known
        .iter()
        .find(|other| other.name == new.name && parse_duration(&other.interval) == interval);
    match same {
        None => Ok(()),
        Some(same) => Err(UserError::refused(
            format!(
                "'{resource}' already has a '{}' operation with that interval: '{}'",
                same.name, same.id
            ),
            "give another interval, or remove the existing operation first",
        )),
    }
}

/// `rota resource op add RESOURCE ACTION [NAME=VALUE…]`
pub(in super::super) fn add_operation(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    session.goal = args.first().map_or(Goal::Settled, Goal::configured);
    let Some((&resource, args)) = args.split_first().filter(|(_, args)| !args.is_empty()) else {
        return Err(UserError::Form);
    };
    let mut requested = Vec::new();
    args.iter().try_for_each(|word| push_operation_arg(&mut requested, word))?;
    let mut ids = session.id_allocator();
    for operation in &requested {
        let operation = resolve_operation(session, operation)?;
        let primitive =
            require_primitive(find::require_mut(&mut session.config, resource)?, resource)?;
        check_interval_unused(resource, &primitive.operations.ops, &operation)?;
        let element = build_operation(resource, &operation, &mut ids)?;
        primitive.operations.ops.push(element);
    }
    Ok(())
}

/// `rota resource op remove RESOURCE ACTION [NAME=VALUE…]`, or the id of an operation
pub(in super::super) fn remove_operation(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    session.goal = args.first().map_or(Goal::Settled, Goal::configured);
    let before = session.config.clone();
    match args {
        [operation_id] => {
            for resource in &mut session.config.resources {
                for primitive in resource.primitives_mut() {
                    primitive.operations.ops.retain(|op| op.id != *operation_id);
                }
            }
            if session.config == before {
                let known = before.all_primitives().flat_map(|p| &p.operations.ops);
                let known = known.map(|op| op.id.as_str());
                return Err(UserError::not_found("operation", operation_id, known));
            }
        }
        [resource, name, options @ ..] => {
            let wanted = super::super::name_value::parse_pairs(options)?;
            let primitive =
                require_primitive(find::require_mut(&mut session.config, resource)?, resource)?;
            primitive.operations.ops.retain(|op| !operation_matches(op, name, &wanted));
            if session.config == before {
                return Err(UserError::refused(
                    format!("resource '{resource}' has no operation '{name}'"),
                    format!("see: rota resource config {resource}"),
                ));
            }
        }
        [] => return Err(UserError::Form),
    }
    Ok(())
}

fn operation_matches(op: &Operation, name: &str, options: &[(&str, &str)]) -> bool {
    op.name == name
        && options.iter().all(|(option, value)| match *option {
            "interval" => parse_duration(&op.interval) == parse_duration(value),
            // Compare parsed roles, to accept their older names.
            "role" => {
                let has = op.attributes.iter().find(|(known, _)| known == option);
                has.is_some_and(|(_, has)| Role::parse(has) == Role::parse(value))
            }
            _ => op.attributes.iter().any(|(known, has)| known == option && has == value),
        })
}
