//! Unpacks location constraints.

use rota_cib::Text;
use rota_cib::constraint::{Constraint, Location, Role};
use rota_cib::pattern::Pattern;
use rota_cib::rule::Rule;

use super::references::{expand_reference, resolve_set};
use crate::model::{Discovery, LocationConstraint, NodeIdx, ResourceIdx, WorkingSet};
use crate::nvset_resolver::RuleInputs;
use crate::score;
use crate::unpack::resources;

pub(super) fn unpack(world: &mut WorkingSet<'_>, c: &Location) {
    if let Some(id) = &c.rsc {
        let before = world.constraints.locations.len();
        for rid in expand_reference(world, id) {
            add_location(world, c, rid, c.role, &[], None);
        }
        if is_unique_clone_child(world, id) {
            retain_bans(world, before, &c.id);
        }
    }
    if let Some(pattern) = &c.rsc_pattern {
        unpack_pattern(world, c, pattern);
    }
    for set in &c.sets {
        let set = resolve_set(&c.sets, set, world.cib);
        for id in &set.resources {
            for rid in expand_reference(world, id) {
                add_location(
                    world,
                    c,
                    rid,
                    set.role.or(c.role),
                    &[],
                    set.score.map(rota_cib::Score::value),
                );
            }
        }
    }
}

fn unpack_pattern(world: &mut WorkingSet<'_>, c: &Location, pattern: &Text) {
    let (inverted, pattern) = match pattern.strip_prefix('!') {
        Some(rest) => (true, rest),
        None => (false, pattern.as_str()),
    };
    let regex = match Pattern::new(pattern) {
        Ok(regex) => regex,
        // Validation rejects new invalid patterns. Warn about one that is already configured.
        Err(error) => {
            let message =
                format!("constraint {} has no effect: '{pattern}' is not a valid pattern", c.id);
            return world.warnings.push(format!("{message}: {error}"));
        }
    };
    for rid in world.rscs.ids() {
        // Patterns match only top-level resources, so that "all but this group" does not match its members.
        if world.rscs[rid].orphan || world.rscs[rid].parent.is_some() {
            continue;
        }
        match regex.find(&world.rscs[rid].id.clone()) {
            Some(groups) if !inverted => add_location(world, c, rid, c.role, &groups, None),
            None if inverted => add_location(world, c, rid, c.role, &[], None),
            Some(_) | None => {}
        }
    }
}

/// Whether an id names the child of a clone with `globally-unique`, even if its agent class cannot support that.
fn is_unique_clone_child(world: &WorkingSet<'_>, id: &Text) -> bool {
    let conf = world.clone_by_child_id.get(id).and_then(|&clone| world.rscs[clone].clone_conf());
    conf.is_some_and(|conf| conf.unique_requested)
}

/// Keeps only the bans of a location constraint that names the child of a unique clone. Pacemaker ignores such a
/// constraint entirely, but the user may rely on a ban.
fn retain_bans(world: &mut WorkingSet<'_>, first_index: usize, id: &Text) {
    let mut is_unchanged = true;
    for location in &mut world.constraints.locations[first_index..] {
        let all = location.node_scores.len();
        location.node_scores.retain(|&(_, score)| score <= -score::INF);
        location.discovery = Discovery::Always;
        is_unchanged &= location.node_scores.len() == all;
    }
    if !is_unchanged {
        world.warnings.push(format!(
            "constraint {id} applies only as a ban: it names a member of a globally-unique clone instead of the \
             clone"
        ));
    }
}

fn add_location(
    world: &mut WorkingSet<'_>,
    c: &Location,
    rid: ResourceIdx,
    role: Option<Role>,
    matches: &[Text],
    set_score: Option<i32>,
) {
    let discovery = resources::parse_discovery(c.discovery.as_deref());
    let push =
        |world: &mut WorkingSet<'_>, node_scores: Vec<(NodeIdx, i32)>, role: Option<Role>| {
            world.constraints.locations.push(LocationConstraint {
                id: c.id.clone(),
                rid,
                // An instance runs unpromoted before it is promoted, so only Promoted is treated as a separate role.
                role: role.filter(|r| *r == Role::Promoted),
                node_scores,
                discovery,
            });
        };
    if let Some(node) = &c.node {
        let score = set_score.or(c.score.map(rota_cib::Score::value)).unwrap_or(0);
        let ignoring_case =
            || world.nodes.ids().find(|&n| world.nodes[n].name.eq_ignore_ascii_case(node));
        let found = world.node_by_name.get(node).or_else(|| world.node_by_id.get(node)).copied();
        let found = found.or_else(ignoring_case);
        // A constraint on an unknown node has no effect on other nodes.
        if let Some(nid) = found {
            push(world, vec![(nid, score)], role);
        }
        return;
    }
    for rule in &c.rules {
        let rule = resolve_rule(rule, world.cib);
        let nodes = rule_scores(world, rid, rule, matches, c.score.map(rota_cib::Score::value));
        push(world, nodes, rule.role.or(role));
    }
}

fn resolve_rule<'a>(rule: &'a Rule, cib: &'a rota_cib::Cib) -> &'a Rule {
    let Some(id) = &rule.id_ref else { return rule };
    for constraint in &cib.config.constraints {
        if let Constraint::Location(c) = constraint
            && let Some(found) = c.rules.iter().find(|r| r.id.as_ref() == Some(id))
        {
            return found;
        }
    }
    rule
}

/// Nodes for which a rule holds, with the score each gets.
fn rule_scores(
    world: &mut WorkingSet<'_>,
    rid: ResourceIdx,
    rule: &Rule,
    pattern_captures: &[Text],
    fallback: Option<i32>,
) -> Vec<(NodeIdx, i32)> {
    let mut found = Vec::new();
    let meta = std::sync::Arc::clone(&world.rscs[rid].meta);
    let first = world.leaves(rid).first().copied();
    for nid in world.nodes.ids() {
        let params = match first {
            Some(leaf) if crate::nvset_resolver::rule_uses_params(rule) => {
                world.params(leaf, Some(nid))
            }
            _ => std::sync::Arc::default(),
        };
        let node = &world.nodes[nid];
        let context = RuleInputs {
            attributes: Some(&node.attributes),
            params: Some(&params),
            meta: Some(&meta.pairs),
            pattern_captures,
            ..RuleInputs::default()
        };
        if !world.resolver.rule_holds(rule, &context) {
            continue;
        }
        let mut attribute = rule.score_attribute.clone();
        if let Some(name) = &attribute
            && name.contains('%')
        {
            let mut text = name.to_string();
            for (i, m) in pattern_captures.iter().enumerate() {
                text = text.replace(&format!("%{i}"), m);
            }
            attribute = Some(text.into());
        }
        let score = match &attribute {
            // Nodes without the attribute have no preference.
            Some(name) => match node.attributes.get(name) {
                Some(value) => score::parse(value).unwrap_or(0),
                None => continue,
            },
            None => rule.score.map(rota_cib::Score::value).or(fallback).unwrap_or(0),
        };
        found.push((nid, score));
    }
    found
}
