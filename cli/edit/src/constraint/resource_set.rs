//! Resource sets in constraints: `set A B sequential=false set C setoptions score=100`

use rota_cib::Text;
use rota_cib::constraint::ResourceSet;

use super::super::name_value;
use super::super::session::EditSession;
use super::{check_resource, parse_bool_arg, parse_role_arg, parse_score_arg};
use crate::error::UserError;

/// The kind of constraint that contains the resource sets.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ConstraintKind {
    Colocation,
    Order,
    Ticket,
}

impl ConstraintKind {
    fn set_option_names(self) -> &'static [&'static str] {
        match self {
            Self::Colocation => &["sequential", "role", "score"],
            Self::Order => &["sequential", "require-all", "action"],
            Self::Ticket => &["role", "sequential", "require-all"],
        }
    }
}

/// The parsed resource sets, which have no ids yet, and the constraint's own options.
type ParsedSets<'a> = (Vec<ResourceSet>, name_value::NameValuePairs<'a>);

/// Parses the arguments after the first `set`.
pub(super) fn parse_sets<'a>(
    session: &mut EditSession<'_>,
    args: &[&'a str],
    kind: ConstraintKind,
    known_options: &[&str],
) -> Result<ParsedSets<'a>, UserError> {
    let at = args.iter().position(|word| *word == "setoptions").unwrap_or(args.len());
    let (args, options) = args.split_at(at);
    let options = name_value::parse_pairs(options.get(1..).unwrap_or_default())?;
    for (name, _) in &options {
        if !known_options.contains(name) {
            name_value::reject_unknown_options(&options, known_options)?;
        }
    }
    let mut sets = Vec::new();
    for part in args.split(|word| *word == "set") {
        let (resources, set_options): (Vec<&str>, Vec<&str>) =
            part.iter().partition(|word| !word.contains('='));
        if resources.is_empty() {
            return Err(UserError::refused(
                "a resource set has no resources",
                "name them after 'set'",
            ));
        }
        for resource in &resources {
            check_resource(session, resource)?;
        }
        sets.push(parse_set(resources, &set_options, kind)?);
    }
    Ok((sets, options))
}

fn parse_set(
    resources: Vec<&str>,
    options: &[&str],
    kind: ConstraintKind,
) -> Result<ResourceSet, UserError> {
    let mut set = ResourceSet {
        resources: resources.into_iter().map(Text::from).collect(),
        ..ResourceSet::default()
    };
    let mut options = name_value::parse_pairs(options)?;
    let known_options = kind.set_option_names();
    name_value::reject_unknown_options(
        &options
            .iter()
            .filter(|(name, _)| !known_options.contains(name))
            .copied()
            .collect::<Vec<_>>(),
        known_options,
    )?;
    let mut bool_option = |name: &str| {
        name_value::take_option(&mut options, name)
            .map(|text| parse_bool_arg(name, text))
            .transpose()
    };
    set.sequential = bool_option("sequential")?;
    set.require_all = bool_option("require-all")?;
    set.role = name_value::take_option(&mut options, "role").map(parse_role_arg).transpose()?;
    set.score = name_value::take_option(&mut options, "score").map(parse_score_arg).transpose()?;
    set.action = match name_value::take_option(&mut options, "action") {
        None => None,
        Some(action @ ("start" | "stop" | "promote" | "demote")) => Some(action.into()),
        Some(other) => {
            return Err(UserError::refused(
                format!("'{other}' is not a valid action for an order constraint"),
                "write start, stop, promote or demote",
            ));
        }
    };
    Ok(set)
}

/// How many resources contribute to a generated id.
const RESOURCES_IN_ID: usize = 3;

/// Assigns ids to the sets, and returns the constraint's id. Without `id=`, that id is built from the first and last
/// letters of the first few resources.
pub(super) fn assign_ids(
    session: &EditSession<'_>,
    options: &mut name_value::NameValuePairs<'_>,
    prefix: &str,
    sets: &mut [ResourceSet],
) -> Result<Text, UserError> {
    let mut ids = session.id_allocator();
    let id = match name_value::take_option(options, "id") {
        Some(id) => {
            super::super::resource::check_new_id(id, &ids)?;
            ids.generate(id)
        }
        None => {
            let named = sets.iter().flat_map(|set| &set.resources).take(RESOURCES_IN_ID);
            let ends = named.flat_map(|id| id.chars().next().into_iter().chain(id.chars().last()));
            ids.generate(&format!("{prefix}_{}", ends.collect::<String>()))
        }
    };
    for set in sets {
        set.id = Some(ids.generate(&format!("{id}_set")));
    }
    Ok(id)
}
