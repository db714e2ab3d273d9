//! Constraints that move a resource, keep it away, and are cleared again.

use rota_cib::change::{Change, Configure, Edit, Item, List, Place};
use rota_cib::constraint::{Constraint, Location, Role};
use rota_cib::rule::{AttributeTest, BooleanOp, Comparison, Condition, DateTest, Rule, ValueKind};
use rota_cib::{Cib, Score, Text, date};

use super::super::args::Args;
use super::super::fail::{EXISTS, Failure, Outcome, USAGE};
use super::super::iso8601;
use super::super::source::Source;
use super::TOOL;
use crate::edit::RESTART;
use crate::host::clock::now;
use crate::view::{Instance, View, meant};

/// The end of a `--lifetime`; none for constraints that last until they are cleared.
fn until(args: &Args) -> Result<Option<Text>, Failure> {
    let Some(text) = args.value("lifetime") else { return Ok(None) };
    let end = iso8601::parts(text)
        .filter(|_| !text.contains('-'))
        .and_then(|parts| date::add(now().0, &parts));
    let end = end.and_then(date::iso).ok_or_else(|| {
        let words = format!(
            "Invalid duration specified: {text}\nPlease refer to \
             https://en.wikipedia.org/wiki/ISO_8601#Durations for examples of valid durations"
        );
        Failure::new(USAGE, words)
    })?;
    out!("Migration will take effect until: {end}");
    Ok(Some(end.into()))
}

/// Converts the constraint to a rule on the node name that expires at `end`.
fn ending(mut location: Location, names: [String; 3], end: Text) -> Location {
    let [rule, name, lifetime] = names.map(Text::from);
    let here = AttributeTest {
        id: name,
        attribute: "#uname".into(),
        operation: Comparison::Eq,
        value: location.node.take(),
        value_source: None,
        kind: Some(ValueKind::String),
    };
    let before = DateTest {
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
        conditions: vec![Condition::Attribute(here), Condition::Date(before)],
        ..Rule::default()
    }];
    location
}

/// `--move` and `--ban`; without a node, away from where it is.
pub fn place(source: &mut Source, view: &View, id: &str, args: &Args, ban: bool) -> Outcome {
    let role = if args.has("promoted") { Role::Promoted } else { Role::Started };
    let Some(node) = args.value("node") else {
        return keep_away(source, id, only_place(view, id, role)?, role, until(args)?, args);
    };
    if ban {
        return keep_away(source, id, node, role, until(args)?, args);
    }
    let is_promotable = meant(view, id).iter().any(|one| one.promotable);
    if role == Role::Promoted && !is_promotable {
        out!("Ignoring --promoted option: {id} is not promotable");
    }
    let role = if is_promotable { role } else { Role::Started };
    let (places, is_forced) = (places(view, id, role), args.has("force"));
    if places == [node] && !is_forced {
        let words = format!("{TOOL}: Error performing operation: Requested item already exists");
        return Err(Failure::new(EXISTS, words));
    }
    let end = until(args)?;
    let location = location(format!("cli-prefer-{id}"), id, node, role, Score::INFINITY);
    let names = ["rule", "expr", "lifetime-end"].map(|part| format!("cli-prefer-{part}-{id}"));
    let location = match end.clone() {
        Some(end) => ending(location, names, end),
        None => location,
    };
    // A ban on the target node would override the preference.
    let ban = Text::from(format!("cli-ban-{id}-on-{node}"));
    let is_banned = view.cib.config.constraints.iter().any(|one| *one.id() == ban);
    let lift = is_banned.then_some(Edit::Remove { list: List::Constraints, id: ban });
    put(source, location, lift)?;
    match places.as_slice() {
        // `--force` also bans the current node.
        [from] if is_forced && *from != node => keep_away(source, id, from, role, end, args),
        _ => Ok(()),
    }
}

/// The nodes where the resource is active in `role`.
fn places<'v>(view: &'v View, id: &str, role: Role) -> Vec<&'v Text> {
    let counts = |one: &&Instance| role != Role::Promoted || one.role == Role::Promoted;
    let active = meant(view, id).into_iter().filter(counts);
    let mut nodes: Vec<&Text> = active.flat_map(|one| &one.nodes).collect();
    nodes.dedup();
    nodes
}

/// The resource's only node, or else that of its only promoted instance.
fn only_place<'v>(view: &'v View, id: &str, role: Role) -> Result<&'v Text, Failure> {
    let (all, promoted) = (places(view, id, role), places(view, id, Role::Promoted));
    match (all.as_slice(), promoted.as_slice()) {
        ([node], _) | (_, [node]) => Ok(*node),
        _ => {
            let words = format!(
                "{TOOL}: Resource '{id}' not moved: active in {} locations.\nTo prevent '{id}' \
                 from running on a specific location, specify a node.",
                all.len()
            );
            Err(Failure::new(USAGE, words))
        }
    }
}

fn location(name: String, id: &str, node: &str, role: Role, score: Score) -> Location {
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
fn keep_away(
    source: &mut Source,
    id: &str,
    node: &str,
    role: Role,
    end: Option<Text>,
    args: &Args,
) -> Outcome {
    let name = format!("cli-ban-{id}-on-{node}");
    let location = location(name.clone(), id, node, role, Score::NEG_INFINITY);
    let names = ["rule", "expr", "lifetime"].map(|part| format!("{name}-{part}"));
    let location = match end {
        Some(end) => ending(location, names, end),
        None => location,
    };
    put(source, location, None)?;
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

/// Commits a constraint, preceded by `first`.
fn put(source: &mut Source, location: Location, first: Option<Edit>) -> Outcome {
    let item = Box::new(Item::Constraint(Constraint::Location(location)));
    let edits = first.into_iter().chain([Edit::Put { item, place: Place::Same }]).collect();
    source.change(&Change::Configure(Configure { edits, ..Configure::default() }))
}

/// The node of a move or ban constraint, whether named directly or in a rule.
fn node_of(location: &Location) -> Option<&Text> {
    let conditions = location.rules.iter().flat_map(|rule| &rule.conditions);
    let mut named = conditions.filter_map(|condition| match condition {
        Condition::Attribute(test) if test.attribute == "#uname" => test.value.as_ref(),
        _ => None,
    });
    location.node.as_ref().or_else(|| named.next())
}

/// Whether the constraint has expired.
fn is_over(location: &Location) -> bool {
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
pub fn clear(source: &mut Source, cib: &Cib, args: &Args) -> Outcome {
    let (id, node, only_expired) =
        (args.value("resource"), args.value("node"), args.has("expired"));
    let mut gone: Vec<Text> = Vec::new();
    for constraint in &cib.config.constraints {
        let Constraint::Location(one) = constraint else { continue };
        let resource = one.rsc.as_deref().unwrap_or_default();
        let is_ours = id.is_none_or(|id| id == resource)
            && (one.id == format!("cli-prefer-{resource}")
                || ["cli-ban-", RESTART]
                    .iter()
                    .any(|begin| one.id.starts_with(&format!("{begin}{resource}-on-"))));
        let is_there = node.is_none()
            || node_of(one).map(Text::as_str) == node
            || (args.has("force") && one.id.starts_with("cli-prefer-"));
        if is_ours && is_there && (!only_expired || is_over(one)) {
            gone.push(one.id.clone());
        }
    }
    if gone.is_empty() {
        return source.is_so_already(cib);
    }
    let remove = |id: &Text| Edit::Remove { list: List::Constraints, id: id.clone() };
    let edits = gone.iter().map(remove).collect();
    source.change(&Change::Configure(Configure { edits, ..Configure::default() }))?;
    gone.iter().for_each(|id| out!("Removing constraint: {id}"));
    Ok(())
}
