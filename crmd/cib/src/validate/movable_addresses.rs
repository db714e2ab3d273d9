//! Which addresses may move as soon as their node is suspect (`move-on-suspicion`).
//!
//! The suspect may still run, and can stop nothing. So the resource must be harmless to run twice, and moving it must
//! not require any other resource to stop.

use std::collections::BTreeSet;

use super::{Findings, Problem};
use crate::constraint::{Constraint, OrderKind};
use crate::nvset::NvSet;
use crate::resource::{AgentClass, Primitive, Resource};
use crate::value::parse_bool;
use crate::walk::SetKind;
use crate::{Config, Score, Text};

const ATTRIBUTE: &str = "move-on-suspicion";

/// The OCF agents that only add an address to an interface, by provider and type.
const ADDRESS_AGENTS: [(&str, &str); 4] =
    [("rota", "vip"), ("heartbeat", "IPaddr2"), ("heartbeat", "IPaddr"), ("heartbeat", "IPv6addr")];

/// The addresses that have opted in, and for which that is safe.
pub fn movable_addresses(config: &Config) -> BTreeSet<Text> {
    let mut addresses = opted_in(config);
    addresses.retain(|it| restarts_duplicates(it, config));
    // An address may be tied to another one that turns out not to be movable.
    while let Some(id) =
        addresses.iter().find(|it| obstacle(it, &addresses, config).is_some()).cloned()
    {
        addresses.remove(&id);
    }
    addresses
}

pub(super) fn check(config: &Config, findings: &mut Findings) {
    let addresses = opted_in(config);
    let mut refuse = |id: &str, case: &str| {
        findings.warning(id, Problem::Unsupported { what: format!("{ATTRIBUTE} {case}").into() });
    };
    config.for_each_set(|kind, owner, set| {
        let is_meta = matches!(kind, SetKind::Meta | SetKind::ResourceDefaults);
        if is_meta && is_enabled(set) && !addresses.contains(owner) {
            refuse(owner, "outside the plain meta attributes of an ungrouped ocf:rota:vip, IPaddr2, IPaddr or IPv6addr");
        }
    });
    for id in &addresses {
        if !restarts_duplicates(id, config) {
            refuse(
                id,
                "with a multiple-active other than stop_start, here or in the resource defaults,",
            );
        }
        if let Some(constraint) = obstacle(id, &addresses, config) {
            refuse(
                id,
                &format!(
                    "with the constraint '{constraint}', which ties the address to a resource that waits for fencing,"
                ),
            );
        }
    }
}

fn is_enabled(set: &NvSet) -> bool {
    set.get(ATTRIBUTE).and_then(|value| parse_bool(value)) == Some(true)
}

fn opted_in(config: &Config) -> BTreeSet<Text> {
    let has_opted_in = |primitive: &Primitive| {
        let mut sets = primitive.meta.iter().filter(|set| set.get(ATTRIBUTE).is_some()).peekable();
        sets.peek().is_some() && sets.all(|set| set.rule.is_none() && is_enabled(set))
    };
    let addresses = config.resources.iter().filter_map(|resource| match resource {
        Resource::Primitive(it) if has_opted_in(it) && is_address(it) => Some(it.id.clone()),
        _ => None,
    });
    addresses.collect()
}

/// Whether the scheduler answers a duplicate by stopping both instances and starting one, which announces the address.
fn restarts_duplicates(address: &Text, config: &Config) -> bool {
    let values = |sets: &[NvSet]| -> Vec<bool> {
        sets.iter()
            .filter_map(|set| set.get("multiple-active"))
            .map(|it| it == "stop_start")
            .collect()
    };
    let own = match config.top_level_resource(address) {
        Some(Resource::Primitive(primitive)) => values(&primitive.meta),
        _ => Vec::new(),
    };
    !if own.is_empty() { values(&config.rsc_defaults) } else { own }.contains(&false)
}

fn is_address(primitive: &Primitive) -> bool {
    let agent = primitive.provider.as_deref().zip(primitive.agent.as_deref());
    primitive.class == Some(AgentClass::Ocf) && agent.is_some_and(|it| ADDRESS_AGENTS.contains(&it))
}

/// The first constraint under which moving the address would stop another resource, or depend on a promotion.
fn obstacle<'c>(address: &Text, movable: &BTreeSet<Text>, config: &'c Config) -> Option<&'c Text> {
    let members = |id: &Text| match config.tags.iter().find(|tag| tag.id == *id) {
        Some(tag) => tag.references.clone(),
        None => vec![id.clone()],
    };
    let names_address = |id: Option<&Text>| id.is_some_and(|id| members(id).contains(address));
    let is_movable =
        |id: Option<&Text>| id.is_none_or(|id| members(id).iter().all(|it| movable.contains(it)));
    // The address can follow a clone that runs on the other nodes too.
    let can_follow =
        |id: Option<&Text>| is_movable(id) || id.is_some_and(|id| is_plain_clone(id, config));
    let is_obstacle = |constraint: &&Constraint| {
        let (is_tied, sets) = match constraint {
            Constraint::Location(_) | Constraint::Ticket(_) => return false,
            Constraint::Order(it) if it.kind == Some(OrderKind::Optional) => return false,
            Constraint::Order(it) => {
                let (first, then) = (it.first.as_ref(), it.then.as_ref());
                (
                    names_address(first) && !is_movable(then)
                        || names_address(then) && !can_follow(first),
                    &it.sets,
                )
            }
            Constraint::Colocation(it) if it.score == Some(Score::ZERO) => return false,
            Constraint::Colocation(it) => {
                let (dependent, primary) = (it.rsc.as_ref(), it.with_rsc.as_ref());
                (
                    names_address(primary) && !is_movable(dependent)
                        || names_address(dependent) && !can_follow(primary),
                    &it.sets,
                )
            }
        };
        let in_sets = || sets.iter().flat_map(|set| &set.resources).map(Some);
        is_tied || in_sets().any(names_address) && !in_sets().all(is_movable)
    };
    config.constraints.iter().find(is_obstacle).map(Constraint::id)
}

/// Whether the ID names a clone that is not promotable, or a resource in one.
fn is_plain_clone(id: &Text, config: &Config) -> bool {
    let Some(Resource::Clone(clone)) = config.top_level_resource(id) else { return false };
    let may_be_promotable =
        |set: &NvSet| set.get("promotable").is_some_and(|value| parse_bool(value) != Some(false));
    !clone.written_as_master && !clone.meta.iter().any(may_be_promotable)
}
