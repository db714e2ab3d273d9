//! Resource sets in constraints: `set A B sequential=false set C setoptions score=100`

use rota_cib::Text;
use rota_cib::constraint::ResourceSet;

use super::super::words;
use super::super::work::Work;
use super::{check_resource, role, score, truth};
use crate::error::UserError;

/// Which constraint the sets are in.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Colocation,
    Order,
    Ticket,
}

impl Kind {
    fn options(self) -> &'static [&'static str] {
        match self {
            Self::Colocation => &["sequential", "role", "score"],
            Self::Order => &["sequential", "require-all", "action"],
            Self::Ticket => &["role", "sequential", "require-all"],
        }
    }
}

/// Sets, still without ids, and the options of the constraint.
type Parsed<'a> = (Vec<ResourceSet>, words::Pairs<'a>);

/// Parses the arguments after the first `set`.
pub(super) fn parse<'a>(
    work: &mut Work<'_>,
    given: &[&'a str],
    kind: Kind,
    known: &[&str],
) -> Result<Parsed<'a>, UserError> {
    let at = given.iter().position(|word| *word == "setoptions").unwrap_or(given.len());
    let (given, options) = given.split_at(at);
    let options = words::pairs(options.get(1..).unwrap_or_default())?;
    for (name, _) in &options {
        if !known.contains(name) {
            words::nothing_left(&options, known)?;
        }
    }
    let mut sets = Vec::new();
    for part in given.split(|word| *word == "set") {
        let (resources, set_options): (Vec<&str>, Vec<&str>) =
            part.iter().partition(|word| !word.contains('='));
        if resources.is_empty() {
            return Err(UserError::refused(
                "a resource set has no resources",
                "name them after 'set'",
            ));
        }
        for resource in &resources {
            check_resource(work, resource)?;
        }
        sets.push(set(resources, &set_options, kind)?);
    }
    Ok((sets, options))
}

fn set(resources: Vec<&str>, options: &[&str], kind: Kind) -> Result<ResourceSet, UserError> {
    let mut set = ResourceSet {
        resources: resources.into_iter().map(Text::from).collect(),
        ..ResourceSet::default()
    };
    let mut options = words::pairs(options)?;
    let known = kind.options();
    words::nothing_left(
        &options.iter().filter(|(name, _)| !known.contains(name)).copied().collect::<Vec<_>>(),
        known,
    )?;
    let mut bool_option =
        |name: &str| words::take(&mut options, name).map(|text| truth(name, text)).transpose();
    set.sequential = bool_option("sequential")?;
    set.require_all = bool_option("require-all")?;
    set.role = words::take(&mut options, "role").map(role).transpose()?;
    set.score = words::take(&mut options, "score").map(score).transpose()?;
    set.action = match words::take(&mut options, "action") {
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
const NAMED: usize = 3;

/// Assigns the sets' ids and returns the constraint's: the given one, or one made of the first and last letters of the
/// first resources.
pub(super) fn id(
    work: &Work<'_>,
    options: &mut words::Pairs<'_>,
    prefix: &str,
    sets: &mut [ResourceSet],
) -> Result<Text, UserError> {
    let mut ids = work.ids();
    let id = match words::take(options, "id") {
        Some(id) => {
            super::super::resource::check_new_id(id, &ids)?;
            ids.fresh(id)
        }
        None => {
            let named = sets.iter().flat_map(|set| &set.resources).take(NAMED);
            let ends = named.flat_map(|id| id.chars().next().into_iter().chain(id.chars().last()));
            ids.fresh(&format!("{prefix}_{}", ends.collect::<String>()))
        }
    };
    for set in sets {
        set.id = Some(ids.fresh(&format!("{id}_set")));
    }
    Ok(id)
}
