//! Checks that ids are unique and contain only legal characters.
//!
//! Old Raft logs replay through `check`: see `frozen` before changing what it reports as an error.

use rustc_hash::FxHashSet;

use super::{Finding, Findings, Problem};
use crate::constraint::{Constraint, ResourceSet};
use crate::resource::Resource;
use crate::rule::{Condition, Rule};
use crate::{Config, Text};

/// Calls a function for each id in the configuration elements that it visits.
struct IdVisitor<'v, 'a> {
    visit: &'v mut dyn FnMut(&'a str),
}

impl<'a> IdVisitor<'_, 'a> {
    fn visit_id(&mut self, id: &'a str) {
        (self.visit)(id);
    }

    fn visit_rule(&mut self, rule: &'a Rule) {
        rule.id.iter().for_each(|id| self.visit_id(id));
        for condition in &rule.conditions {
            match condition {
                Condition::Rule(inner) => self.visit_rule(inner),
                Condition::Attribute(test) => self.visit_id(&test.id),
                Condition::Date(test) => {
                    self.visit_id(&test.id);
                    test.duration.iter().for_each(|list| self.visit_attributes(list));
                    test.spec.iter().for_each(|list| self.visit_attributes(list));
                }
                Condition::Resource { id, .. } | Condition::Operation { id, .. } => {
                    self.visit_id(id)
                }
            }
        }
    }

    /// Visits the `id` in a list of unparsed XML attributes.
    fn visit_attributes(&mut self, attributes: &'a [(Text, Text)]) {
        let ids = attributes.iter().filter(|(name, _)| name == "id");
        ids.for_each(|(_, id)| self.visit_id(id));
    }

    fn visit_resource_sets(&mut self, sets: &'a [ResourceSet]) {
        sets.iter().filter_map(|set| set.id.as_ref()).for_each(|id| self.visit_id(id));
    }

    fn visit_constraint(&mut self, constraint: &'a Constraint) {
        self.visit_id(constraint.id());
        let (sets, rules) = match constraint {
            Constraint::Location(c) => {
                c.rules.iter().for_each(|rule| self.visit_rule(rule));
                (&c.sets, &c.lifetime)
            }
            Constraint::Colocation(c) => (&c.sets, &c.lifetime),
            Constraint::Order(c) => (&c.sets, &c.lifetime),
            Constraint::Ticket(c) => return self.visit_resource_sets(&c.sets),
        };
        rules.iter().for_each(|rule| self.visit_rule(rule));
        self.visit_resource_sets(sets);
    }

    fn visit_resource(&mut self, resource: &'a Resource) {
        resource.iter_ids().for_each(|id| self.visit_id(id));
        if let Resource::Bundle(bundle) = resource {
            bundle.storage.iter().for_each(|mapping| self.visit_attributes(mapping));
            let ports = bundle.network.iter().flat_map(|network| &network.ports);
            ports.for_each(|port| self.visit_attributes(port));
        }
    }
}

/// Whether an id is an XML name without a colon (the schema's type for ids).
pub fn is_legal(id: &str) -> bool {
    let mut chars = id.chars();
    chars.next().is_some_and(|c| c.is_alphabetic() || c == '_')
        && chars.all(|c| c.is_alphanumeric() || matches!(c, '-' | '_' | '.'))
}

/// A preallocated id set. Growing one takes as long as filling it.
fn preallocated_id_set(config: &Config) -> FxHashSet<&str> {
    let capacity = 64 + 4 * config.resources.len() + config.constraints.len();
    FxHashSet::with_capacity_and_hasher(capacity, rustc_hash::FxBuildHasher)
}

/// Checks all ids of a configuration.
pub(super) fn check(config: &Config, findings: &mut Findings) {
    check_nodes(config, findings);
    let mut seen = preallocated_id_set(config);
    for_each_id(config, &mut |id| {
        if !seen.insert(id) {
            findings.error(id, Problem::DuplicateId);
        } else if !is_legal(id) {
            findings.error(id, Problem::BadId);
        }
    });
}

/// All ids that the XML reader would reject as duplicates. Unlike `check`, this includes ACL groups. `check` cannot be
/// extended, because members of all versions must accept the same changes.
pub fn duplicates(config: &Config) -> Vec<Finding> {
    let (mut findings, mut seen) = (Findings::default(), preallocated_id_set(config));
    for_each_xml_id(config, &mut |id| {
        if !seen.insert(id) {
            findings.error(id, Problem::DuplicateId);
        }
    });
    findings.0
}

/// All ids that the XML reader requires to be unique.
pub fn all_in_use(config: &Config) -> FxHashSet<&str> {
    let mut seen = preallocated_id_set(config);
    for_each_xml_id(config, &mut |id| {
        seen.insert(id);
    });
    seen
}

/// Calls `visit` with each id that [`all_in_use`] would return.
pub(crate) fn for_each_xml_id<'a>(config: &'a Config, visit: &mut dyn FnMut(&'a str)) {
    for_each_id(config, visit);
    let groups = config.acls.subjects.iter().filter(|subject| subject.is_group);
    groups.for_each(|group| visit(&group.id));
}

/// The ids in use, except those of ACL groups and of nodes, which have their own namespace.
pub fn in_use(config: &Config) -> FxHashSet<&str> {
    let mut seen = preallocated_id_set(config);
    for_each_id(config, &mut |id| {
        seen.insert(id);
    });
    seen
}

/// Calls `visit` with every id that must be unique.
fn for_each_id<'a>(config: &'a Config, visit: &mut dyn FnMut(&'a str)) {
    let mut ids = IdVisitor { visit };
    config.for_each_set(|_, _, set| {
        set.id.iter().for_each(|id| ids.visit_id(id));
        set.pairs.iter().filter_map(|pair| pair.id.as_ref()).for_each(|id| ids.visit_id(id));
        set.rule.iter().for_each(|rule| ids.visit_rule(rule));
    });
    config.templates.iter().for_each(|template| ids.visit_id(&template.id));
    config.resources.iter().for_each(|resource| ids.visit_resource(resource));
    for operations in config.all_primitives().map(|primitive| &primitive.operations) {
        operations.id.iter().for_each(|id| ids.visit_id(id));
        operations.ops.iter().for_each(|op| ids.visit_id(&op.id));
    }
    config.constraints.iter().for_each(|constraint| ids.visit_constraint(constraint));
    config.fencing_topology.iter().for_each(|level| ids.visit_id(&level.id));
    config.tags.iter().for_each(|tag| ids.visit_id(&tag.id));
    for role in &config.acls.roles {
        ids.visit_id(&role.id);
        role.permissions.iter().for_each(|permission| ids.visit_attributes(permission));
    }
    for alert in &config.alerts {
        ids.visit_id(&alert.id);
        alert.recipients.iter().for_each(|recipient| ids.visit_id(&recipient.id));
        let selected = alert.select.iter().filter_map(|select| select.attributes.as_ref());
        selected.flatten().for_each(|attribute| ids.visit_id(&attribute.id));
    }
}

/// Checks node ids and names, which have their own namespace and may be numeric.
fn check_nodes(config: &Config, findings: &mut Findings) {
    let (mut ids, mut names) = (FxHashSet::default(), FxHashSet::default());
    for node in &config.nodes {
        if !ids.insert(&node.id) {
            findings.error(&node.id, Problem::DuplicateId);
        }
        if !names.insert(&node.uname) {
            let why = "two nodes have the same name".into();
            findings.error(&node.uname, Problem::Conflict { with: node.id.clone(), why });
        }
    }
}
