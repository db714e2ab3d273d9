//! `rota property …`: options of the cluster.

use std::collections::BTreeMap;

use rota_cib::Config;
use rota_cib::change::Edit;
use rota_cib::node::NodeKind;
use rota_cib::nvset::{NvPair, NvSet, is_owners_set};
use rota_cib::options::{
    CLUSTER, FENCING_TURN, FENCING_TURN_MAX, OptionSpec, find as find_option, suggest,
};
use rota_cib::value::parse_bool;
use rota_fencing::two_node::SLOT;
use rota_protocol::watchdog;
use rota_types::Text;

use super::command::{CibCommand, CibScope};
use super::fencing_guard::{disable_fencing_refusal, disables_fencing};
use super::nvsets::{first_value, remove_value, set_in_first};
use super::session::{EditSession, OutputFormat};
use super::{export, ignored_options, json, name_value, quorum};
use crate::error::UserError;

/// The default property set.
const DEFAULT_SET_ID: &str = "cib-bootstrap-options";

/// The `rota property` commands.
pub(super) const CIB_COMMANDS: &[CibCommand] = &[
    CibCommand::edit(
        "property set",
        "NAME=VALUE…",
        "Set cluster properties; an empty value removes one",
        set_properties,
    )
    .with_cib_scope(CibScope::Nothing),
    CibCommand::edit(
        "property unset",
        "NAME…",
        "Reset cluster properties to their defaults",
        unset_properties,
    ),
    CibCommand::query(
        "property [config|show|list]",
        "[NAME…] [--all | --defaults] [--output-format FORMAT]",
        "Show cluster properties",
        show_properties,
    ),
    CibCommand::query(
        "property defaults",
        "[NAME…] [--full]",
        "Show the defaults of cluster properties",
        show_defaults,
    ),
    CibCommand::query(
        "property describe",
        "[NAME…] [--full] [--output-format FORMAT]",
        "Describe cluster properties (text or json)",
        describe_properties,
    ),
];

/// The property sets without the record of desired-state files.
pub(super) fn shown_sets(config: &Config) -> Vec<NvSet> {
    config.properties.iter().filter(|set| !is_owners_set(set)).cloned().collect()
}

fn show_defaults(session: &mut EditSession<'_>, names: &[&str]) -> Result<(), UserError> {
    session.accept_options(&["--full"]);
    write_property_table(session, names, |known| {
        let default = if known.default.is_empty() { "<none>" } else { known.default };
        format!("{}={default}", known.name)
    })
}

fn describe_properties(session: &mut EditSession<'_>, names: &[&str]) -> Result<(), UserError> {
    session.accept_options(&["--full"]);
    if session.output_format(&[OutputFormat::Text, OutputFormat::Json])? == OutputFormat::Json {
        let is_selected = |known: &&OptionSpec| {
            names.is_empty() || known.names().any(|name| names.contains(&name))
        };
        let one = |known: &OptionSpec| {
            serde_json::json!({
                "name": known.name,
                "shortdesc": known.meaning,
                "longdesc": known.meaning,
                "type": known.kind.expected(),
                "default": known.default,
            })
        };
        let all: Vec<_> = CLUSTER.iter().filter(is_selected).map(one).collect();
        session.write_json(&serde_json::json!({ "parameters": all }));
        return Ok(());
    }
    write_property_table(session, names, |known| {
        let expected = known.kind.expected();
        format!(
            "{}\n  Description: {}\n  Value: {expected}\n  Default: {}",
            known.name, known.meaning, known.default
        )
    })
}

/// `rota property set`. Its edits do not depend on the current configuration.
pub(super) fn set_properties(
    session: &mut EditSession<'_>,
    options: &[&str],
) -> Result<(), UserError> {
    if options.is_empty() {
        return Err(UserError::Form);
    }
    let pairs = name_value::parse_pairs(options)?;
    for (name, value) in &pairs {
        match find_option(CLUSTER, name) {
            _ if value.is_empty() => {}
            Some(known) if known.kind.accepts(value) => {}
            Some(known) => session.fail_unless_forced(format!(
                "'{value}' is not a valid value for '{name}', give {}",
                known.kind.expected()
            ))?,
            None => session.fail_unless_forced(unknown_property_message(name))?,
        }
    }
    quorum::check_preferred_nodes(session, &pairs)?;
    ignored_options::warn_about_ignored(session, &pairs);
    explain_watchdog_timeout(session, &pairs);
    check_pair_properties(session, &pairs)?;
    if pairs.iter().any(|(name, _)| *name == "cluster-name") {
        session.add_message(
            "warning: only rules and agents see that name; 'rota cluster rename NAME' renames the cluster"
                .to_owned(),
        );
    }
    if disables_fencing(&pairs) {
        let mut new_config = session.config.clone();
        set_in_first(
            &mut new_config.properties,
            DEFAULT_SET_ID,
            &pairs,
            &mut session.id_allocator(),
        );
        if let Some(refusal) = disable_fencing_refusal(
            session.context.cib,
            &new_config,
            session.context.now,
            session.context.zone,
        ) {
            session.fail_unless_forced(refusal)?;
        }
    }
    // An empty value removes the property, and it may be in any set.
    let holds = |set: &NvSet| {
        set.id.as_deref() != Some(DEFAULT_SET_ID)
            && pairs.iter().any(|(name, value)| value.is_empty() && set.get(name).is_some())
    };
    for id in
        session.config.properties.iter().filter(|set| holds(set)).filter_map(|set| set.id.clone())
    {
        let removed = pairs.iter().filter(|(_, value)| value.is_empty());
        let values = removed.map(|(name, _)| ((*name).into(), "".into())).collect();
        session.outcome.edits.push(Edit::SetProperties { set: id, values });
    }
    let values = pairs.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect();
    session.outcome.edits.push(Edit::SetProperties { set: DEFAULT_SET_ID.into(), values });
    Ok(())
}

/// Refuses a turn that is too short or too long, and warns if a pair is to run without fencing.
fn check_pair_properties(
    session: &mut EditSession<'_>,
    pairs: &[(&str, &str)],
) -> Result<(), UserError> {
    let given: Vec<(Text, Text)> =
        pairs.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect();
    if FENCING_TURN.get(&given).is_some_and(|turn| !(SLOT..=FENCING_TURN_MAX).contains(&turn)) {
        session.fail_unless_forced(format!(
            "fencing-turn must be between {}s and {}s; other values are limited to that range",
            SLOT.as_secs(),
            FENCING_TURN_MAX.as_secs()
        ))?;
    }
    let members = session.config.nodes.iter().filter(|node| node.kind != Some(NodeKind::Remote));
    let is_disabled = |(name, value): &(&str, &str)| {
        ["stonith-enabled", "fencing-enabled"].contains(name) && parse_bool(value) == Some(false)
    };
    if members.count() == 2 && pairs.iter().any(is_disabled) {
        session.add_message(
            "warning: without fencing, two nodes that lose contact both take over all resources, which can destroy \
             shared or replicated data. Afterwards, the configuration changes of only one node are kept"
                .to_owned(),
        );
    }
    Ok(())
}

/// Explains when nodes will reset themselves, if the watchdog timeout is being set.
fn explain_watchdog_timeout(session: &mut EditSession<'_>, pairs: &[(&str, &str)]) {
    let set = pairs.iter().filter(|(name, _)| watchdog::TIMEOUT_PROPERTIES.contains(name));
    for wait in set.filter_map(|(_, value)| watchdog::parse_fencing_wait(value)) {
        session.add_message(format!(
            "each node arms its watchdog: a node that runs resources is reset if it loses the cluster, and they are \
             recovered after at least {} s. 'rota cluster timing' shows the times, and 'rota status' the armed watchdogs",
            wait.as_secs(),
        ));
    }
}

/// How much of the CIB `property set` reads: nothing, unless it removes a property or its checks need more.
pub(super) fn required_cib_scope(args: &[&str]) -> CibScope {
    let needs_checks = name_value::parse_pairs(args).is_ok_and(|pairs| {
        disables_fencing(&pairs)
            || quorum::names_nodes(&pairs)
            || pairs.iter().any(|it| it.0 == "no-quorum-policy")
    });
    if needs_checks || args.iter().any(|word| word.ends_with('=')) {
        CibScope::Configuration
    } else {
        CibScope::Nothing
    }
}

fn unknown_property_message(name: &str) -> String {
    match suggest(CLUSTER, name) {
        Some(suggestion) => {
            format!("there is no cluster property '{name}' (did you mean '{suggestion}'?)")
        }
        None => format!("there is no cluster property '{name}'"),
    }
}

/// Removes a property from every set, under all its names. Returns whether it was set.
fn remove_property(sets: &mut [NvSet], name: &str) -> bool {
    let names = find_option(CLUSTER, name).into_iter().flat_map(OptionSpec::names);
    names.filter(|alias| remove_value(sets, alias)).count() > 0 || remove_value(sets, name)
}

fn unset_properties(session: &mut EditSession<'_>, names: &[&str]) -> Result<(), UserError> {
    if names.is_empty() {
        return Err(UserError::Form);
    }
    let mut sets = session.config.properties.clone();
    for name in names {
        if !remove_property(&mut sets, name) {
            let set_now = sets.iter().flat_map(|set| &set.pairs).filter_map(|p| p.name.as_deref());
            let suggestion = rota_cib::suggest::closest_match(name, set_now);
            let suggestion = suggestion
                .map(|suggestion| format!(" (did you mean '{suggestion}'?)"))
                .unwrap_or_default();
            session.fail_unless_forced(format!("the property '{name}' is not set{suggestion}"))?;
        }
    }
    session.config.properties = sets;
    Ok(())
}

/// `rota property config [NAME…]`
pub(super) fn show_properties(
    session: &mut EditSession<'_>,
    names: &[&str],
) -> Result<(), UserError> {
    if session.has_option("--defaults") {
        if session.args.is_pcs() {
            return write_pcs_format(session, &[]);
        }
        return write_property_table(session, names, |known| {
            format!("{}={}", known.name, known.default)
        });
    }
    let sets = shown_sets(&session.config);
    for name in names {
        if first_value(&sets, name).is_none() && find_option(CLUSTER, name).is_none() {
            let known = CLUSTER.iter().map(|known| known.name);
            return Err(UserError::not_found("property", name, known));
        }
    }
    let mut selected = Config { properties: sets.clone(), ..Config::default() };
    if !names.is_empty() {
        let is_named = |pair: &NvPair| pair.name.as_deref().is_some_and(|n| names.contains(&n));
        selected.properties.iter_mut().for_each(|set| set.pairs.retain(is_named));
        selected.properties.retain(|set| !set.pairs.is_empty());
    }
    let all = |_: &Config| serde_json::json!({ "nvsets": json::nvsets_json(&selected.properties) });
    if session.write_json_or_commands(all, |_| export::export_properties(&selected, false))? {
        return Ok(());
    }
    if session.args.is_pcs() {
        return write_pcs_format(session, &selected.properties);
    }
    for set in &sets {
        session
            .write_line(format!("Cluster Properties: {}", set.id.as_deref().unwrap_or_default()));
        let mut lines: Vec<String> = set
            .pairs
            .iter()
            .filter_map(|pair| Some((pair.name.as_ref()?, pair.value.as_ref()?)))
            .filter(|(name, _)| names.is_empty() || names.contains(&name.as_str()))
            .map(|(name, value)| format!("  {name}={value}"))
            .collect();
        lines.sort_unstable();
        lines.iter().for_each(|line| session.write_line(line));
    }
    if session.has_option("--all") {
        for known in
            CLUSTER.iter().filter(|known| !known.names().any(|n| first_value(&sets, n).is_some()))
        {
            session.write_line(format!("  {}={} (default)", known.name, known.default));
        }
    }
    Ok(())
}

/// Writes the cluster properties in the text layout of pcs 0.11.5.
fn write_pcs_format(session: &mut EditSession<'_>, sets: &[NvSet]) -> Result<(), UserError> {
    let defaults =
        CLUSTER.iter().filter(|_| session.has_option("--all") || session.has_option("--defaults"));
    let mut values: BTreeMap<&str, &str> =
        defaults.map(|known| (known.name, known.default)).collect();
    let (first, others): (Vec<_>, Vec<_>) =
        sets.iter().partition(|set| set.id.as_deref() == Some(DEFAULT_SET_ID));
    let pairs = others.into_iter().chain(first).flat_map(|set| &set.pairs);
    values.extend(pairs.filter_map(|pair| pair.name.as_deref().zip(pair.value.as_deref())));
    session.write_line("Cluster Properties:");
    values.iter().for_each(|(name, value)| session.write_line(format!(" {name}: {value}")));
    Ok(())
}

fn write_property_table(
    session: &mut EditSession<'_>,
    names: &[&str],
    line: impl Fn(&OptionSpec) -> String,
) -> Result<(), UserError> {
    for name in names {
        if find_option(CLUSTER, name).is_none() {
            let known = CLUSTER.iter().map(|known| known.name);
            return Err(UserError::not_found("property", name, known));
        }
    }
    for known in CLUSTER {
        if names.is_empty() || known.names().any(|name| names.contains(&name)) {
            session.write_line(line(known));
        }
    }
    Ok(())
}
