//! Unpacks location constraints.

use rota_cib::Text;
use rota_cib::constraint::{Constraint, Location, Role};
use rota_cib::pattern::Pattern;
use rota_cib::rule::Rule;

use super::names::{expand, resolve};
use crate::model::{Discover, LocationC, Nid, Rid, World};
use crate::read::resources;
use crate::score;
use crate::values::Context;

pub(super) fn location(world: &mut World<'_>, c: &Location) {
    if let Some(id) = &c.rsc {
        let before = world.constraints.locations.len();
        for rid in expand(world, id) {
            locate(world, c, rid, c.role, &[], None);
        }
        if is_inside_of_unique(world, id) {
            only_bans(world, before, &c.id);
        }
    }
    if let Some(pattern) = &c.rsc_pattern {
        by_pattern(world, c, pattern);
    }
    for set in &c.sets {
        let set = resolve(&c.sets, set, world.cib);
        for id in &set.resources {
            for rid in expand(world, id) {
                locate(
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

fn by_pattern(world: &mut World<'_>, c: &Location, pattern: &Text) {
    let (inverted, pattern) = match pattern.strip_prefix('!') {
        Some(rest) => (true, rest),
        None => (false, pattern.as_str()),
    };
    let regex = match Pattern::new(pattern) {
        Ok(regex) => regex,
        // Validation rejects new invalid patterns. Warn about one that is already configured.
        Err(why) => {
            let what =
                format!("constraint {} has no effect: '{pattern}' is not a valid pattern", c.id);
            return world.warnings.push(format!("{what}: {why}"));
        }
    };
    for rid in world.rscs.ids() {
        // Patterns match only top-level resources, so that "all but this group" does not match its members.
        if world.rscs[rid].orphan || world.rscs[rid].parent.is_some() {
            continue;
        }
        match regex.find(&world.rscs[rid].id.clone()) {
            Some(groups) if !inverted => locate(world, c, rid, c.role, &groups, None),
            None if inverted => locate(world, c, rid, c.role, &[], None),
            Some(_) | None => {}
        }
    }
}

/// Whether an id names the child of a clone with `globally-unique`, even if its agent class cannot support that.
fn is_inside_of_unique(world: &World<'_>, id: &Text) -> bool {
    let conf = world.clone_of.get(id).and_then(|&clone| world.rscs[clone].clone_conf());
    conf.is_some_and(|conf| conf.wants_unique)
}

/// Reduces constraints on the child of a unique clone to their bans. Pacemaker ignores them entirely, but the user may
/// rely on a ban.
fn only_bans(world: &mut World<'_>, from: usize, id: &Text) {
    let mut is_heard = true;
    for location in &mut world.constraints.locations[from..] {
        let all = location.nodes.len();
        location.nodes.retain(|&(_, score)| score <= -score::INF);
        location.discover = Discover::Always;
        is_heard &= location.nodes.len() == all;
    }
    if !is_heard {
        world.warnings.push(format!(
            "constraint {id} applies only as a ban: it names a member of a globally-unique clone instead of the \
             clone"
        ));
    }
}

fn locate(
    world: &mut World<'_>,
    c: &Location,
    rid: Rid,
    role: Option<Role>,
    matches: &[Text],
    set_score: Option<i32>,
) {
    let discover = resources::discover(c.discovery.as_deref());
    let push = |world: &mut World<'_>, nodes: Vec<(Nid, i32)>, role: Option<Role>| {
        world.constraints.locations.push(LocationC {
            id: c.id.clone(),
            rid,
            // An instance runs unpromoted before it is promoted, so only Promoted is treated as a separate role.
            role: role.filter(|r| *r == Role::Promoted),
            nodes,
            discover,
        });
    };
    if let Some(node) = &c.node {
        let score = set_score.or(c.score.map(rota_cib::Score::value)).unwrap_or(0);
        let alike = || world.nodes.ids().find(|&n| world.nodes[n].name.eq_ignore_ascii_case(node));
        let found = world.node_by_name.get(node).or_else(|| world.node_by_id.get(node)).copied();
        let found = found.or_else(alike);
        // A constraint on an unknown node has no effect on other nodes.
        if let Some(nid) = found {
            push(world, vec![(nid, score)], role);
        }
        return;
    }
    for rule in &c.rules {
        let rule = resolve_rule(rule, world.cib);
        let nodes = rule_nodes(world, rid, rule, matches, c.score.map(rota_cib::Score::value));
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
fn rule_nodes(
    world: &mut World<'_>,
    rid: Rid,
    rule: &Rule,
    matches: &[Text],
    fallback: Option<i32>,
) -> Vec<(Nid, i32)> {
    let mut found = Vec::new();
    let meta = std::sync::Arc::clone(&world.rscs[rid].meta);
    let first = world.leaves(rid).first().copied();
    for nid in world.nodes.ids() {
        let params = match first {
            Some(leaf) if crate::values::rule_uses_params(rule) => world.params(leaf, Some(nid)),
            _ => std::sync::Arc::default(),
        };
        let node = &world.nodes[nid];
        let context = Context {
            attributes: Some(&node.attributes),
            params: Some(&params),
            meta: Some(&meta.pairs),
            matches,
            ..Context::default()
        };
        if !world.values.holds(rule, &context) {
            continue;
        }
        let mut attribute = rule.score_attribute.clone();
        if let Some(name) = &attribute
            && name.contains('%')
        {
            let mut text = name.to_string();
            for (i, m) in matches.iter().enumerate() {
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
