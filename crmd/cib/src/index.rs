//! Resolves `id-ref` references in a configuration.

use rustc_hash::FxHashMap;

use crate::Config;
use crate::constraint::{Constraint, ResourceSet};
use crate::nvset::{NvPair, NvSet};
use crate::resource::{CloneChild, Operation, Operations, Primitive, Resource};
use crate::rule::{Condition, Rule};

/// An index of the configuration elements that an `id-ref` can refer to.
#[derive(Debug, Default)]
pub struct Index<'a> {
    sets: FxHashMap<&'a str, &'a NvSet>,
    pairs: FxHashMap<&'a str, &'a NvPair>,
    rules: FxHashMap<&'a str, &'a Rule>,
    operations: FxHashMap<&'a str, &'a Operations>,
    resource_sets: FxHashMap<&'a str, &'a ResourceSet>,
}

impl<'a> Index<'a> {
    /// Builds the index in one pass over the configuration.
    pub fn new(config: &'a Config) -> Self {
        let mut index = Self::default();
        index.add_sets(&config.properties);
        index.add_sets(&config.rsc_defaults);
        index.add_sets(&config.op_defaults);
        for node in &config.nodes {
            index.add_sets(&node.attributes);
            index.add_sets(&node.utilization);
        }
        config.templates.iter().for_each(|template| index.add_primitive(template));
        config.resources.iter().for_each(|resource| index.add_resource(resource));
        config.constraints.iter().for_each(|constraint| index.add_constraint(constraint));
        for alert in &config.alerts {
            index.add_sets(&alert.meta);
            index.add_sets(&alert.parameters);
            for recipient in &alert.recipients {
                index.add_sets(&recipient.meta);
                index.add_sets(&recipient.parameters);
            }
        }
        index
    }

    /// Builds an index for resolving cluster properties. It is left empty if they have no references or rules, which is
    /// the usual case.
    pub fn for_properties(config: &'a Config) -> Self {
        let may_refer = |set: &NvSet| {
            set.id_ref.is_some()
                || set.rule.is_some()
                || set.pairs.iter().any(|pair| pair.id_ref.is_some())
        };
        if config.properties.iter().any(may_refer) { Self::new(config) } else { Self::default() }
    }

    /// Follows the set's `id-ref`, if it has one; `None` if the target does not exist.
    pub fn resolve_set(&self, set: &'a NvSet) -> Option<&'a NvSet> {
        match &set.id_ref {
            None => Some(set),
            Some(id) => self.sets.get(id.as_str()).copied(),
        }
    }

    /// Follows the pair's `id-ref`, if it has one; `None` if the target does not exist.
    pub fn resolve_pair(&self, pair: &'a NvPair) -> Option<&'a NvPair> {
        match &pair.id_ref {
            None => Some(pair),
            Some(id) => self.pairs.get(id.as_str()).copied(),
        }
    }

    /// Follows the rule's `id-ref`, if it has one; `None` if the target does not exist.
    pub fn resolve_rule<'r>(&self, rule: &'r Rule) -> Option<&'r Rule>
    where
        'a: 'r,
    {
        match &rule.id_ref {
            None => Some(rule),
            Some(id) => self.rules.get(id.as_str()).copied(),
        }
    }

    /// Follows the `id-ref` of an `operations` element, if it has one; `None` if the target does not exist.
    pub fn resolve_operations(&self, operations: &'a Operations) -> Option<&'a Operations> {
        match &operations.id_ref {
            None => Some(operations),
            Some(id) => self.operations.get(id.as_str()).copied(),
        }
    }

    /// Follows the resource set's `id-ref`, if it has one; `None` if the target does not exist.
    pub fn resolve_resource_set(&self, set: &'a ResourceSet) -> Option<&'a ResourceSet> {
        match &set.id_ref {
            None => Some(set),
            Some(id) => self.resource_sets.get(id.as_str()).copied(),
        }
    }

    fn add_sets(&mut self, sets: &'a [NvSet]) {
        for set in sets {
            if let Some(id) = &set.id {
                self.sets.insert(id, set);
            }
            for pair in &set.pairs {
                if let Some(id) = &pair.id {
                    self.pairs.insert(id, pair);
                }
            }
            if let Some(rule) = &set.rule {
                self.add_rule(rule);
            }
        }
    }

    fn add_rule(&mut self, rule: &'a Rule) {
        if let Some(id) = &rule.id {
            self.rules.insert(id, rule);
        }
        for condition in &rule.conditions {
            match condition {
                Condition::Rule(inner) => self.add_rule(inner),
                Condition::Attribute(_)
                | Condition::Date(_)
                | Condition::Resource { .. }
                | Condition::Operation { .. } => {}
            }
        }
    }

    fn add_resource(&mut self, resource: &'a Resource) {
        let (parameters, meta) = match resource {
            Resource::Primitive(p) => return self.add_primitive(p),
            Resource::Group(g) => {
                g.members.iter().for_each(|p| self.add_primitive(p));
                (&g.parameters, &g.meta)
            }
            Resource::Clone(c) => {
                match &c.child {
                    CloneChild::Primitive(p) => self.add_primitive(p),
                    CloneChild::Group(g) => {
                        self.add_sets(&g.parameters);
                        self.add_sets(&g.meta);
                        g.members.iter().for_each(|p| self.add_primitive(p));
                    }
                }
                (&c.parameters, &c.meta)
            }
            Resource::Bundle(b) => {
                b.primitive.iter().for_each(|p| self.add_primitive(p));
                (&b.parameters, &b.meta)
            }
        };
        self.add_sets(parameters);
        self.add_sets(meta);
    }

    fn add_primitive(&mut self, primitive: &'a Primitive) {
        self.add_sets(&primitive.parameters);
        self.add_sets(&primitive.meta);
        self.add_sets(&primitive.utilization);
        if let Some(id) = &primitive.operations.id {
            self.operations.insert(id, &primitive.operations);
        }
        for Operation { parameters, meta, .. } in &primitive.operations.ops {
            self.add_sets(parameters);
            self.add_sets(meta);
        }
    }

    fn add_constraint(&mut self, constraint: &'a Constraint) {
        let (sets, rules) = match constraint {
            Constraint::Location(c) => {
                c.rules.iter().for_each(|rule| self.add_rule(rule));
                (&c.sets, &c.lifetime)
            }
            Constraint::Colocation(c) => (&c.sets, &c.lifetime),
            Constraint::Order(c) => (&c.sets, &c.lifetime),
            Constraint::Ticket(c) => return self.add_resource_sets(&c.sets),
        };
        rules.iter().for_each(|rule| self.add_rule(rule));
        self.add_resource_sets(sets);
    }

    fn add_resource_sets(&mut self, sets: &'a [ResourceSet]) {
        for set in sets {
            if let Some(id) = &set.id {
                self.resource_sets.insert(id, set);
            }
        }
    }
}
