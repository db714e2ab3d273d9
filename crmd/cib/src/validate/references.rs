//! Checks that everything referenced by constraints, tags, fencing levels and `id-ref`s exists.
//!
//! Old Raft logs replay through `check`: see `frozen` before changing what it reports as an error.

use rustc_hash::{FxHashMap, FxHashSet};

use super::{Findings, Problem};
use crate::acl::AclSubject;
use crate::constraint::{Constraint, ResourceSet};
use crate::index::Index;
use crate::resource::{AgentClass, Primitive, Resource};
use crate::rule::Rule;
use crate::suggest::closest_match;
use crate::{Config, Text};

struct Checker<'a, 'f> {
    /// Resources at any depth, and tags, which constraints may name as well.
    resource_and_tag_ids: FxHashSet<&'a str>,
    templates: FxHashSet<&'a str>,
    index: Index<'a>,
    findings: &'f mut Findings,
}

impl<'a> Checker<'a, '_> {
    fn report_dangling(&mut self, id: &str, kind: &str, target: &str, suggestion: Option<&str>) {
        let problem = Problem::Dangling {
            kind: kind.into(),
            target: target.into(),
            near: suggestion.map(Text::from),
        };
        self.findings.error(id, problem);
    }

    fn check_resource(&mut self, id: &str, target: Option<&Text>) {
        let Some(target) = target else { return };
        if self.resource_and_tag_ids.contains(target.as_str())
            || self.templates.contains(target.as_str())
        {
            return;
        }
        let suggestion = closest_name(&self.resource_and_tag_ids, target);
        self.report_dangling(id, "resource", target, suggestion);
    }

    fn check_resource_sets(&mut self, id: &str, sets: &'a [ResourceSet]) {
        for set in sets {
            match self.index.resolve_resource_set(set) {
                Some(set) => set.resources.iter().for_each(|r| self.check_resource(id, Some(r))),
                None => {
                    self.report_dangling(
                        id,
                        "resource set",
                        set.id_ref.as_deref().unwrap_or("?"),
                        None,
                    );
                }
            }
        }
    }

    fn check_rules(&mut self, id: &str, rules: &'a [Rule]) {
        for rule in rules {
            if self.index.resolve_rule(rule).is_none() {
                self.report_dangling(id, "rule", rule.id_ref.as_deref().unwrap_or("?"), None);
            }
        }
    }

    fn check_constraint(&mut self, constraint: &'a Constraint) {
        let id = constraint.id();
        match constraint {
            Constraint::Location(c) => {
                self.check_resource(id, c.rsc.as_ref());
                self.check_resource_sets(id, &c.sets);
                self.check_rules(id, &c.rules);
                self.check_rules(id, &c.lifetime);
                if c.rsc.is_none() && c.rsc_pattern.is_none() && c.sets.is_empty() {
                    self.report_missing(id, "a resource");
                }
                if c.node.is_none() && c.rules.is_empty() {
                    self.report_missing(id, "a node or a rule");
                }
            }
            Constraint::Colocation(c) => {
                self.check_resource(id, c.rsc.as_ref());
                self.check_resource(id, c.with_rsc.as_ref());
                self.check_resource_sets(id, &c.sets);
                if c.sets.is_empty() && (c.rsc.is_none() || c.with_rsc.is_none()) {
                    self.report_missing(id, "two resources or a resource set");
                }
            }
            Constraint::Order(c) => {
                self.check_resource(id, c.first.as_ref());
                self.check_resource(id, c.then.as_ref());
                self.check_resource_sets(id, &c.sets);
                if c.sets.is_empty() && (c.first.is_none() || c.then.is_none()) {
                    self.report_missing(id, "two resources or a resource set");
                }
            }
            Constraint::Ticket(c) => {
                self.check_resource(id, c.rsc.as_ref());
                self.check_resource_sets(id, &c.sets);
                if c.sets.is_empty() && c.rsc.is_none() {
                    self.report_missing(id, "a resource");
                }
            }
        }
    }

    fn report_missing(&mut self, id: &str, requirement: &str) {
        self.findings.error(id, Problem::Missing { what: requirement.into() });
    }

    fn check_primitive(&mut self, primitive: &'a Primitive) {
        let id = &primitive.id;
        if let Some(template) = &primitive.template
            && !self.templates.contains(template.as_str())
        {
            let suggestion = closest_name(&self.templates, template);
            self.report_dangling(id, "template", template, suggestion);
        }
        if self.index.resolve_operations(&primitive.operations).is_none() {
            let target = primitive.operations.id_ref.as_deref().unwrap_or("?");
            self.report_dangling(id, "set of operations", target, None);
        }
        if primitive.class == Some(AgentClass::Ocf) && primitive.provider.is_none() {
            self.report_missing(id, "a provider, since its class is ocf");
        }
    }
}

/// The name most similar to `misspelled`. Ties are broken alphabetically, so hash order does not matter.
fn closest_name<'a>(names: &FxHashSet<&'a str>, misspelled: &str) -> Option<&'a str> {
    let mut sorted: Vec<&str> = names.iter().copied().collect();
    sorted.sort_unstable();
    closest_match(misspelled, sorted)
}

/// Checks all references of a configuration.
pub(super) fn check(config: &Config, findings: &mut Findings) {
    let mut resource_and_tag_ids = FxHashSet::default();
    resource_and_tag_ids.reserve(config.resources.len());
    resource_and_tag_ids.extend(config.resources.iter().flat_map(Resource::iter_ids));
    resource_and_tag_ids.extend(config.tags.iter().map(|tag| tag.id.as_str()));
    let templates = config.templates.iter().map(|template| template.id.as_str()).collect();
    let mut checker =
        Checker { resource_and_tag_ids, templates, index: Index::new(config), findings };
    config.all_primitives().for_each(|primitive| checker.check_primitive(primitive));
    for resource in &config.resources {
        if resource.group().is_some_and(|group| group.members.is_empty()) {
            checker.report_missing(resource.id(), "at least one member");
        }
    }
    config.constraints.iter().for_each(|constraint| checker.check_constraint(constraint));
    check_levels(config, &mut checker);
    check_sets(config, &mut checker);
    check_tags(config, &mut checker);
    let roles: FxHashSet<&str> = config.acls.roles.iter().map(|role| role.id.as_str()).collect();
    for AclSubject { id, roles: wanted, .. } in &config.acls.subjects {
        for role in wanted.iter().filter(|role| !roles.contains(role.as_str())) {
            checker.report_dangling(id, "role", role, closest_name(&roles, role));
        }
    }
}

/// Warns about tags that refer to a missing resource, template, node or constraint.
fn check_tags(config: &Config, checker: &mut Checker<'_, '_>) {
    for tag in &config.tags {
        for target in &tag.references {
            let known = checker.resource_and_tag_ids.contains(target.as_str())
                || checker.templates.contains(target.as_str())
                || config.nodes.iter().any(|node| node.id == *target || node.uname == *target)
                || config.constraints.iter().any(|constraint| constraint.id() == target);
            if !known {
                let suggestion =
                    closest_name(&checker.resource_and_tag_ids, target).map(Text::from);
                let kind = "object".into();
                let problem = Problem::Dangling { kind, target: target.clone(), near: suggestion };
                checker.findings.warning(&tag.id, problem);
            }
        }
    }
}

fn check_levels(config: &Config, checker: &mut Checker<'_, '_>) {
    if config.fencing_topology.is_empty() {
        return;
    }
    let classes: FxHashMap<&str, &Primitive> =
        config.all_primitives().map(|primitive| (primitive.id.as_str(), primitive)).collect();
    for level in &config.fencing_topology {
        for device in &level.devices {
            match classes.get(device.as_str()) {
                Some(primitive) if matches!(primitive.class, Some(AgentClass::Stonith) | None) => {}
                Some(_) => {
                    let why = "the device of a fencing level is not a fence device".into();
                    let problem = Problem::Conflict { with: device.clone(), why };
                    checker.findings.error(&level.id, problem);
                }
                // Only warn about a missing device: Pacemaker accepts such a fencing level, which fails when used.
                None => {
                    let suggestion =
                        closest_name(&checker.resource_and_tag_ids, device).map(Text::from);
                    let kind = "fence device".into();
                    let problem =
                        Problem::Dangling { kind, target: device.clone(), near: suggestion };
                    checker.findings.warning(&level.id, problem);
                }
            }
        }
    }
}

fn check_sets<'a>(config: &'a Config, checker: &mut Checker<'a, '_>) {
    config.for_each_set(|_, owner, set| {
        let Some(found) = checker.index.resolve_set(set) else {
            return checker.report_dangling(
                owner,
                "set",
                set.id_ref.as_deref().unwrap_or("?"),
                None,
            );
        };
        for pair in &found.pairs {
            if checker.index.resolve_pair(pair).is_none() {
                checker.report_dangling(owner, "pair", pair.id_ref.as_deref().unwrap_or("?"), None);
            }
        }
        checker.check_rules(owner, set.rule.as_slice());
    });
}
