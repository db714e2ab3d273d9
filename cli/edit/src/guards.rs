//! Finds configurations that are valid but cannot work. Whichever command creates one needs `--force`.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::constraint::{Constraint, OrderKind};
use rota_cib::resource::{Primitive, Resource};
use rota_cib::validate::unsupported::is_remote;
use rota_cib::value::parse_bool;
use rota_cib::{Config, Text};

use super::REDACTED;
use super::agents::{AgentSpec, agent_spec};
use super::deployment_checks::unusable_settings;
use super::duplicates::new_duplicates;
use super::nvsets::first_value;
use super::session::{Context, EditSession};
use crate::error::UserError;

/// Keeps a client that has read redacted output from overwriting a stored value with the placeholder.
fn check_placeholders(session: &mut EditSession<'_>) -> Result<(), UserError> {
    let redacted = value_names(&session.config, true);
    if redacted.is_empty() {
        return Ok(());
    }
    let current = &session.context.cib.config;
    let stored = &value_names(current, false) - &value_names(current, true);
    redacted.intersection(&stored).try_for_each(|name| {
        session.fail_unless_forced(format!(
            "{name} would be overwritten with the placeholder '{REDACTED}'"
        ))
    })
}

/// Names the values that are, or are not, the placeholder for a secret.
fn value_names(config: &Config, is_redacted: bool) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    let mut visit = |owner: &str, name: &str, value: &str| {
        if (value == REDACTED) == is_redacted {
            names.insert(format!("'{name}' of {owner}"));
        }
    };
    config.for_each_set(|_, owner, set| {
        let pairs = set.pairs.iter().filter_map(|pair| pair.name.as_ref().zip(pair.value.as_ref()));
        pairs.for_each(|(name, value)| visit(owner, name, value));
    });
    for recipient in config.alerts.iter().flat_map(|alert| &alert.recipients) {
        visit(&recipient.id, "value", &recipient.value);
    }
    names
}

/// Checks the session's edit. Problems that the configuration already had are ignored.
pub(super) fn check(session: &mut EditSession<'_>) -> Result<(), UserError> {
    let Context { now, zone, .. } = session.context;
    let problems = |config| [problems(config), unusable_settings(config, now, zone)].concat();
    let mut found = problems(&session.config);
    if !found.is_empty() {
        let known = problems(&session.context.cib.config);
        found.retain(|problem| !known.contains(problem));
    }
    // A command of a file sees only a part of the configuration.
    if !session.is_replayed {
        let Context { cib, agents, .. } = session.context;
        found.extend(new_duplicates(&cib.config, &session.config, agents));
    }
    found.into_iter().try_for_each(|problem| session.fail_unless_forced(problem))?;
    check_placeholders(session)?;
    super::watchdog_guard::check(session)?;
    // Only a warning, because older agents do not list all of their actions.
    for agent in
        &promotable_agents(&session.config) - &promotable_agents(&session.context.cib.config)
    {
        let info = session.context.agents.describe(&agent);
        if info.is_some_and(|info| info.actions.iter().all(|action| action.name != "promote")) {
            session.add_message(format!(
                "warning: agent '{agent}' lists no promote action, so promotion will probably fail"
            ));
        }
    }
    Ok(())
}

/// A primitive's own agent, or that of its template.
fn agent_of(config: &Config, primitive: &Primitive) -> Option<AgentSpec> {
    let template = config.templates.iter().find(|it| primitive.template.as_ref() == Some(&it.id));
    agent_spec(template.unwrap_or(primitive))
}

fn promotable_agents(config: &Config) -> BTreeSet<AgentSpec> {
    let clones = config
        .resources
        .iter()
        .filter(|it| matches!(it, Resource::Clone(clone) if config.is_promotable(clone)));
    clones.flat_map(Resource::primitives).filter_map(|it| agent_of(config, it)).collect()
}

fn problems(config: &Config) -> Vec<String> {
    let clones = config.resources.iter().filter_map(|resource| clone_problem(config, resource));
    let levels =
        config.fencing_topology.iter().filter_map(|level| repeated(&level.id, &level.devices));
    let subjects =
        config.acls.subjects.iter().filter_map(|subject| repeated(&subject.id, &subject.roles));
    let constraints = config.constraints.iter().filter_map(constraint_problem);
    clones
        .chain(levels)
        .chain(subjects)
        .chain(constraints)
        .chain(shared_addresses(config))
        .chain(config.all_primitives().filter_map(|it| destructive_agent(config, it)))
        .collect()
}

fn destructive_agent(config: &Config, primitive: &Primitive) -> Option<String> {
    let AgentSpec { provider, agent, .. } = agent_of(config, primitive)?;
    (provider.as_deref() == Some("heartbeat") && agent == "rabbitmq-cluster").then(|| {
        format!(
            "the agent of '{}' deletes a broker's data at every start, so a full outage loses all messages; \
             ocf:rota:rabbitmq keeps them",
            primitive.id
        )
    })
}

fn clone_problem(config: &Config, resource: &Resource) -> Option<String> {
    let Resource::Clone(clone) = resource else { return None };
    let mut members = resource.primitives().iter();
    let member =
        members.find(|it| agent_of(config, it).is_some_and(|agent| agent.class != "ocf"))?;
    let is_unique =
        first_value(&clone.meta, "globally-unique").and_then(|it| parse_bool(it)) == Some(true);
    let option = if config.is_promotable(clone) {
        "promotable"
    } else {
        is_unique.then_some("globally unique")?
    };
    Some(format!("'{}' cannot be {option}, because '{}' has no OCF agent", clone.id, member.id))
}

fn constraint_problem(constraint: &Constraint) -> Option<String> {
    let sets = match constraint {
        Constraint::Order(it)
            if it.kind == Some(OrderKind::Serialize) && it.symmetrical == Some(true) =>
        {
            return Some(format!(
                "'{}' cannot have both kind=Serialize and symmetrical=true",
                it.id
            ));
        }
        Constraint::Order(it) => &it.sets,
        Constraint::Location(it) => &it.sets,
        Constraint::Colocation(it) => &it.sets,
        Constraint::Ticket(it) => &it.sets,
    };
    sets.iter().find_map(|set| repeated(constraint.id(), &set.resources))
}

fn repeated(owner: &str, ids: &[Text]) -> Option<String> {
    let mut seen = BTreeSet::new();
    ids.iter().find(|id| !seen.insert(*id)).map(|id| format!("'{owner}' names '{id}' twice"))
}

/// With a shared address and port, one host would receive the network checks of two nodes.
fn shared_addresses(config: &Config) -> Vec<String> {
    let mut owners = BTreeMap::new();
    let shared = config.resources.iter().flat_map(Resource::primitives).filter_map(|primitive| {
        let (sets, address, port) = match is_remote(primitive) {
            true => (&primitive.parameters, "server", "port"),
            false => (&primitive.meta, "remote-addr", "remote-port"),
        };
        let (address, port) =
            (first_value(sets, address)?, first_value(sets, port).map_or("3121", Text::as_str));
        let other = owners.insert((address, port), &primitive.id)?;
        Some(format!(
            "the nodes of '{other}' and '{}' have the same address, {address}",
            primitive.id
        ))
    });
    shared.collect()
}
