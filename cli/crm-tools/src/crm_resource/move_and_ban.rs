//! `--move`, `--ban` and `--clear`: create and remove location constraints for a resource.

use rota_cib::change::{Change, ConfigSection, Configure, Edit, InsertPosition, Item};
use rota_cib::constraint::{Constraint, Location, Role};
use rota_cib::rule::{AttributeTest, BooleanOp, Comparison, Condition, DateTest, Rule, ValueKind};
use rota_cib::{Cib, Score, Text, date};
use rota_client::host::clock::now;
use rota_client::out;
use rota_client::status_view::{Instance, StatusView, matching_instances};
use rota_edit::RESTART_BAN_PREFIX;

use super::super::args::Args;
use super::super::cib_source::CibSource;
use super::super::failure::{EXIT_EXISTS, EXIT_USAGE, Failure, ToolResult};
use super::super::iso8601;
use super::TOOL_NAME;

/// The expiry time that `--lifetime` gives; `None` if the constraint lasts until it is cleared.
fn lifetime_end(args: &Args) -> Result<Option<Text>, Failure> {
    let Some(text) = args.value("lifetime") else { return Ok(None) };
    let end = iso8601::parse_duration_parts(text)
        .filter(|_| !text.contains('-'))
        .and_then(|parts| date::add_duration(now().0, &parts));
    let end = end.and_then(date::format_iso8601).ok_or_else(|| {
        let message = format!(
            "Invalid duration specified: {text}\nPlease refer to \
             https://en.wikipedia.org/wiki/ISO_8601#Durations for examples of valid durations"
        );
        Failure::new(EXIT_USAGE, message)
    })?;
    out!("Migration will take effect until: {end}");
    Ok(Some(end.into()))
}

/// Converts the constraint to a rule on the node name that expires at `end`.
fn with_expiry(mut location: Location, names: [String; 3], end: Text) -> Location {
    let [rule, name, lifetime] = names.map(Text::from);
    let node_test = AttributeTest {
        id: name,
        attribute: "#uname".into(),
        operation: Comparison::Eq,
        value: location.node.take(),
        value_source: None,
        kind: Some(ValueKind::String),
    };
    let date_test = DateTest {
        id: lifetime,
        operation: "lt".into(),
        start: None,
        end: Some(end),
        duration: None,
        spec: None,
    };
    location.rules = vec![Rule {
        id: Some(rule),
        score: location.score.take(),
        boolean_op: Some(BooleanOp::And),
        conditions: vec![Condition::Attribute(node_test), Condition::Date(date_test)],
        ..Rule::default()
    }];
    location
}

/// Runs `--move` or `--ban`. Without `--node`, both ban the resource from its current node.
pub fn move_or_ban(
    source: &mut CibSource,
    view: &StatusView,
    id: &str,
    args: &Args,
    ban: bool,
) -> ToolResult {
    let role = if args.has("promoted") { Role::Promoted } else { Role::Started };
    let Some(node) = args.value("node") else {
        return ban_from_node(
            source,
            id,
            single_active_node(view, id, role)?,
            role,
            lifetime_end(args)?,
            args,
        );
    };
    if ban {
        return ban_from_node(source, id, node, role, lifetime_end(args)?, args);
    }
    let is_promotable = matching_instances(view, id).iter().any(|one| one.promotable);
    if role == Role::Promoted && !is_promotable {
        out!("Ignoring --promoted option: {id} is not promotable");
    }
    let role = if is_promotable { role } else { Role::Started };
    let (nodes, is_forced) = (active_nodes(view, id, role), args.has("force"));
    if nodes == [node] && !is_forced {
        let message =
            format!("{TOOL_NAME}: Error performing operation: Requested item already exists");
        return Err(Failure::new(EXIT_EXISTS, message));
    }
    let end = lifetime_end(args)?;
    let location = location_constraint(format!("cli-prefer-{id}"), id, node, role, Score::INFINITY);
    let names = ["rule", "expr", "lifetime-end"].map(|part| format!("cli-prefer-{part}-{id}"));
    let location = match end.clone() {
        Some(end) => with_expiry(location, names, end),
        None => location,
    };
    // Remove any ban on the target node, which would override the new preference.
    let ban = Text::from(format!("cli-ban-{id}-on-{node}"));
    let is_banned = view.cib.config.constraints.iter().any(|one| *one.id() == ban);
    let unban = is_banned.then_some(Edit::Remove { list: ConfigSection::Constraints, id: ban });
    commit_constraint(source, location, unban)?;
    match nodes.as_slice() {
        // `--force` also bans the current node.
        [from] if is_forced && *from != node => ban_from_node(source, id, from, role, end, args),
        _ => Ok(()),
    }
}

/// The nodes where the resource is active in `role`.
fn active_nodes<'v>(view: &'v StatusView, id: &str, role: Role) -> Vec<&'v Text> {
    let has_role = |one: &&Instance| role != Role::Promoted || one.role == Role::Promoted;
    let active = matching_instances(view, id).into_iter().filter(has_role);
    let mut nodes: Vec<&Text> = active.flat_map(|one| &one.nodes).collect();
    nodes.dedup();
    nodes
}

/// The only node on which the resource is active, or else the node of its only promoted instance.
fn single_active_node<'v>(view: &'v StatusView, id: &str, role: Role) -> Result<&'v Text, Failure> {
    let (all, promoted) = (active_nodes(view, id, role), active_nodes(view, id, Role::Promoted));
    match (all.as_slice(), promoted.as_slice()) {
        ([node], _) | (_, [node]) => Ok(*node),
        _ => {
            let message = format!(
                "{TOOL_NAME}: Resource '{id}' not moved: active in {} locations.\nTo prevent '{id}' \
                 from running on a specific location, specify a node.",
                all.len()
            );
            Err(Failure::new(EXIT_USAGE, message))
        }
    }
}

fn location_constraint(name: String, id: &str, node: &str, role: Role, score: Score) -> Location {
    Location {
        id: name.into(),
        rsc: Some(id.into()),
        role: Some(role),
        node: Some(node.into()),
        score: Some(score),
        ..Location::default()
    }
}

/// Bans a resource or its promoted role from a node, until `end` if given.
fn ban_from_node(
    source: &mut CibSource,
    id: &str,
    node: &str,
    role: Role,
    end: Option<Text>,
    args: &Args,
) -> ToolResult {
    let name = format!("cli-ban-{id}-on-{node}");
    let location = location_constraint(name.clone(), id, node, role, Score::NEG_INFINITY);
    let names = ["rule", "expr", "lifetime"].map(|part| format!("{name}-{part}"));
    let location = match end {
        Some(end) => with_expiry(location, names, end),
        None => location,
    };
    commit_constraint(source, location, None)?;
    if args.has("quiet") {
        return Ok(());
    }
    let verb = if role == Role::Promoted { "being promoted" } else { "running" };
    out!(
        "WARNING: Creating rsc_location constraint '{name}' with a score of -INFINITY for \
         resource {id} on {node}."
    );
    out!(
        "\tThis will prevent {id} from {verb} on {node} until the constraint is removed using the \
         clear option or by editing the CIB with an appropriate tool"
    );
    out!("\tThis will be the case even if {node} is the last node in the cluster");
    Ok(())
}

/// Commits a location constraint. The optional edit `first` is applied before it, in the same change.
fn commit_constraint(
    source: &mut CibSource,
    location: Location,
    first: Option<Edit>,
) -> ToolResult {
    let item = Box::new(Item::Constraint(Constraint::Location(location)));
    let edits =
        first.into_iter().chain([Edit::Put { item, place: InsertPosition::Same }]).collect();
    source.commit_change(&Change::Configure(Configure { edits, ..Configure::default() }))
}

/// The node of a move or ban constraint, whether named directly or in a rule.
fn constraint_node(location: &Location) -> Option<&Text> {
    let conditions = location.rules.iter().flat_map(|rule| &rule.conditions);
    let mut named = conditions.filter_map(|condition| match condition {
        Condition::Attribute(test) if test.attribute == "#uname" => test.value.as_ref(),
        _ => None,
    });
    location.node.as_ref().or_else(|| named.next())
}

/// Whether the constraint has expired.
fn is_expired(location: &Location) -> bool {
    let zone = rota_settings::system_zone();
    let mut conditions = location.rules.iter().flat_map(|rule| &rule.conditions);
    conditions.any(|condition| match condition {
        Condition::Date(DateTest { end: Some(end), .. }) => {
            date::parse(end, &zone).is_some_and(|end| end <= now().0)
        }
        _ => false,
    })
}

/// `--clear`: removes the constraints of `--move` and `--ban`, optionally filtered by resource, node or expiry.
pub fn clear_constraints(source: &mut CibSource, cib: &Cib, args: &Args) -> ToolResult {
    let (id, node, only_expired) =
        (args.value("resource"), args.value("node"), args.has("expired"));
    let mut removed: Vec<Text> = Vec::new();
    for constraint in &cib.config.constraints {
        let Constraint::Location(location) = constraint else { continue };
        let resource = location.rsc.as_deref().unwrap_or_default();
        let is_cli_constraint = id.is_none_or(|id| id == resource)
            && (location.id == format!("cli-prefer-{resource}")
                || ["cli-ban-", RESTART_BAN_PREFIX]
                    .iter()
                    .any(|prefix| location.id.starts_with(&format!("{prefix}{resource}-on-"))));
        let matches_node = node.is_none()
            || constraint_node(location).map(Text::as_str) == node
            || (args.has("force") && location.id.starts_with("cli-prefer-"));
        if is_cli_constraint && matches_node && (!only_expired || is_expired(location)) {
            removed.push(location.id.clone());
        }
    }
    if removed.is_empty() {
        return source.confirm_unchanged(cib);
    }
    let remove = |id: &Text| Edit::Remove { list: ConfigSection::Constraints, id: id.clone() };
    let edits = removed.iter().map(remove).collect();
    source.commit_change(&Change::Configure(Configure { edits, ..Configure::default() }))?;
    removed.iter().for_each(|id| out!("Removing constraint: {id}"));
    Ok(())
}
