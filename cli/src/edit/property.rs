//! `rota property …`: options of the cluster.

use std::collections::BTreeMap;

use rota_cib::Config;
use rota_cib::change::Edit;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::options::{CLUSTER, Known, find as find_option, suggest};
use rota_protocol::watchdog;

use super::lost::{is_about_fencing, objection};
use super::sets::{remove_value, set_in_first, value};
use super::verb::{Needs, Verb};
use super::work::{Format, Work};
use super::{cmd, idle, json, words};
use crate::error::UserError;

/// The default property set.
const SET: &str = "cib-bootstrap-options";

/// The `rota property` commands.
pub(super) const VERBS: &[Verb] = &[
    Verb::edit(
        "property set",
        "NAME=VALUE…",
        "Set cluster properties; an empty value removes one",
        set,
    )
    .needing(Needs::Nothing),
    Verb::edit("property unset", "NAME…", "Reset cluster properties to their defaults", unset),
    Verb::question(
        "property [config|show|list]",
        "[NAME…] [--all | --defaults] [--output-format FORMAT]",
        "Show cluster properties",
        config,
    ),
    Verb::question(
        "property defaults",
        "[NAME…] [--full]",
        "Show the defaults of cluster properties",
        defaults,
    ),
    Verb::question(
        "property describe",
        "[NAME…] [--full] [--output-format FORMAT]",
        "Describe cluster properties (text or json)",
        describe,
    ),
];

fn defaults(work: &mut Work<'_>, names: &[&str]) -> Result<(), UserError> {
    work.does_anyway(&["--full"]);
    table(work, names, |known| {
        let default = if known.default.is_empty() { "<none>" } else { known.default };
        format!("{}={default}", known.name)
    })
}

fn describe(work: &mut Work<'_>, names: &[&str]) -> Result<(), UserError> {
    work.does_anyway(&["--full"]);
    if work.format(&[Format::Text, Format::Json])? == Format::Json {
        let is_meant =
            |known: &&Known| names.is_empty() || known.names().any(|name| names.contains(&name));
        let one = |known: &Known| {
            serde_json::json!({
                "name": known.name,
                "shortdesc": known.meaning,
                "longdesc": known.meaning,
                "type": known.kind.expected(),
                "default": known.default,
            })
        };
        let all: Vec<_> = CLUSTER.iter().filter(is_meant).map(one).collect();
        work.json(&serde_json::json!({ "parameters": all }));
        return Ok(());
    }
    table(work, names, |known| {
        let expected = known.kind.expected();
        format!(
            "{}\n  Description: {}\n  Value: {expected}\n  Default: {}",
            known.name, known.meaning, known.default
        )
    })
}

/// `rota property set`. Its edits do not depend on the current configuration.
pub(super) fn set(work: &mut Work<'_>, options: &[&str]) -> Result<(), UserError> {
    if options.is_empty() {
        return Err(UserError::Form);
    }
    let pairs = words::pairs(options)?;
    for (name, value) in &pairs {
        match find_option(CLUSTER, name) {
            _ if value.is_empty() => {}
            Some(known) if known.kind.accepts(value) => {}
            Some(known) => work.unless_forced(format!(
                "'{value}' is not a valid value for '{name}', give {}",
                known.kind.expected()
            ))?,
            None => work.unless_forced(unknown(name))?,
        }
    }
    idle::remark(work, &pairs);
    remark_on_watchdogs(work, &pairs);
    if pairs.iter().any(|(name, _)| *name == "cluster-name") {
        work.remark(
            "warning: only rules and agents see that name; 'rota cluster rename NAME' renames the cluster"
                .to_owned(),
        );
    }
    if is_about_fencing(&pairs) {
        let mut wanted = work.config.clone();
        set_in_first(&mut wanted.properties, SET, &pairs, &mut work.ids());
        if let Some(objection) = objection(work.context.cib, &wanted, work.context.now) {
            work.unless_forced(objection)?;
        }
    }
    // An empty value removes the property, and it may be in any set.
    let holds = |set: &NvSet| {
        set.id.as_deref() != Some(SET)
            && pairs.iter().any(|(name, value)| value.is_empty() && set.get(name).is_some())
    };
    for id in
        work.config.properties.iter().filter(|set| holds(set)).filter_map(|set| set.id.clone())
    {
        let removed = pairs.iter().filter(|(_, value)| value.is_empty());
        let values = removed.map(|(name, _)| ((*name).into(), "".into())).collect();
        work.out.edits.push(Edit::SetProperties { set: id, values });
    }
    let values = pairs.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect();
    work.out.edits.push(Edit::SetProperties { set: SET.into(), values });
    Ok(())
}

/// Explains when nodes will reset themselves, if the watchdog timeout is being set.
fn remark_on_watchdogs(work: &mut Work<'_>, pairs: &[(&str, &str)]) {
    let set = pairs.iter().filter(|(name, _)| watchdog::OPTION.contains(name));
    for wait in set.filter_map(|(_, value)| watchdog::wait_of(value)) {
        work.remark(format!(
            "each node arms its watchdog: a node that runs resources is reset {} s after it loses the cluster, and \
             they are recovered after {} s (at least {}). 'rota status' shows which are armed",
            watchdog::timeout_for(wait),
            wait.as_secs(),
            watchdog::WAIT_MIN.as_secs(),
        ));
    }
}

/// What a command needs of the Cib: nothing, unless it removes a property or ends the fencing of lost nodes.
pub(super) fn needs(words: &[&str]) -> Needs {
    let ends_fencing = words::pairs(words).is_ok_and(|pairs| is_about_fencing(&pairs));
    if ends_fencing || words.iter().any(|word| word.ends_with('=')) {
        Needs::Configuration
    } else {
        Needs::Nothing
    }
}

fn unknown(name: &str) -> String {
    match suggest(CLUSTER, name) {
        Some(near) => format!("there is no cluster property '{name}' (did you mean '{near}'?)"),
        None => format!("there is no cluster property '{name}'"),
    }
}

/// Removes a property from every set, under all its names. Returns whether it was set.
fn remove(sets: &mut [NvSet], name: &str) -> bool {
    let names = find_option(CLUSTER, name).into_iter().flat_map(Known::names);
    names.filter(|alias| remove_value(sets, alias)).count() > 0 || remove_value(sets, name)
}

fn unset(work: &mut Work<'_>, names: &[&str]) -> Result<(), UserError> {
    if names.is_empty() {
        return Err(UserError::Form);
    }
    let mut sets = work.config.properties.clone();
    for name in names {
        if !remove(&mut sets, name) {
            let set_now = sets.iter().flat_map(|set| &set.pairs).filter_map(|p| p.name.as_deref());
            let near = rota_cib::near::nearest(name, set_now);
            let near = near.map(|near| format!(" (did you mean '{near}'?)")).unwrap_or_default();
            work.unless_forced(format!("the property '{name}' is not set{near}"))?;
        }
    }
    work.config.properties = sets;
    Ok(())
}

/// `rota property config [NAME…]`
pub(super) fn config(work: &mut Work<'_>, names: &[&str]) -> Result<(), UserError> {
    if work.has("--defaults") {
        if work.words.is_pcs() {
            return as_pcs(work, &[]);
        }
        return table(work, names, |known| format!("{}={}", known.name, known.default));
    }
    let sets = work.config.properties.clone();
    for name in names {
        if value(&sets, name).is_none() && find_option(CLUSTER, name).is_none() {
            let known = CLUSTER.iter().map(|known| known.name);
            return Err(UserError::not_found("property", name, known));
        }
    }
    let mut wanted = Config { properties: sets.clone(), ..Config::default() };
    if !names.is_empty() {
        let is_named = |pair: &NvPair| pair.name.as_deref().is_some_and(|n| names.contains(&n));
        wanted.properties.iter_mut().for_each(|set| set.pairs.retain(is_named));
        wanted.properties.retain(|set| !set.pairs.is_empty());
    }
    let all = |_: &Config| serde_json::json!({ "nvsets": json::sets(&wanted.properties) });
    if work.for_programs(all, |_| cmd::properties(&wanted))? {
        return Ok(());
    }
    if work.words.is_pcs() {
        return as_pcs(work, &wanted.properties);
    }
    for set in &sets {
        work.line(format!("Cluster Properties: {}", set.id.as_deref().unwrap_or_default()));
        let mut lines: Vec<String> = set
            .pairs
            .iter()
            .filter_map(|pair| Some((pair.name.as_ref()?, pair.value.as_ref()?)))
            .filter(|(name, _)| names.is_empty() || names.contains(&name.as_str()))
            .map(|(name, value)| format!("  {name}={value}"))
            .collect();
        lines.sort_unstable();
        lines.iter().for_each(|line| work.line(line));
    }
    if work.has("--all") {
        for known in
            CLUSTER.iter().filter(|known| !known.names().any(|n| value(&sets, n).is_some()))
        {
            work.line(format!("  {}={} (default)", known.name, known.default));
        }
    }
    Ok(())
}

/// The layout of pcs 0.11.5.
fn as_pcs(work: &mut Work<'_>, sets: &[NvSet]) -> Result<(), UserError> {
    let defaults = CLUSTER.iter().filter(|_| work.has("--all") || work.has("--defaults"));
    let mut values: BTreeMap<&str, &str> =
        defaults.map(|known| (known.name, known.default)).collect();
    let (first, others): (Vec<_>, Vec<_>) =
        sets.iter().partition(|set| set.id.as_deref() == Some(SET));
    let pairs = others.into_iter().chain(first).flat_map(|set| &set.pairs);
    values.extend(pairs.filter_map(|pair| pair.name.as_deref().zip(pair.value.as_deref())));
    work.line("Cluster Properties:");
    values.iter().for_each(|(name, value)| work.line(format!(" {name}: {value}")));
    Ok(())
}

fn table(
    work: &mut Work<'_>,
    names: &[&str],
    line: impl Fn(&Known) -> String,
) -> Result<(), UserError> {
    for name in names {
        if find_option(CLUSTER, name).is_none() {
            let known = CLUSTER.iter().map(|known| known.name);
            return Err(UserError::not_found("property", name, known));
        }
    }
    for known in CLUSTER {
        if names.is_empty() || known.names().any(|name| names.contains(&name)) {
            work.line(line(known));
        }
    }
    Ok(())
}
