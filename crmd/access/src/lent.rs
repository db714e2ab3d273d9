//! Passwords that fence devices take by `id-ref` from elsewhere: they are hidden where they stand.

use std::collections::BTreeMap;

use rota_cib::acl::Alert;
use rota_cib::change::{Edit, Item};
use rota_cib::index::Index;
use rota_cib::node::Node;
use rota_cib::nvset::NvSet;
use rota_cib::resource::{AgentClass, CloneChild, Group, Primitive, Resource};
use rota_cib::secret::{VEIL, is_secret};
use rota_cib::{Config, Text};

/// Such passwords, by the ids of their pairs.
#[derive(Clone, Default)]
pub struct Lent(BTreeMap<Text, Text>);

impl Lent {
    /// Those of a configuration.
    pub fn of(config: &Config) -> Self {
        // Without a class of its own it may be one by its template.
        let is_device = |one: &&Primitive| matches!(one.class, None | Some(AgentClass::Stonith));
        let refers =
            |set: &&NvSet| set.id_ref.is_some() || set.pairs.iter().any(|one| one.id_ref.is_some());
        let sets = config.all_primitives().filter(is_device).flat_map(|one| &one.parameters);
        let sets: Vec<&NvSet> = sets.filter(refers).collect();
        if sets.is_empty() {
            return Self::default();
        }
        let index = Index::new(config);
        let pairs = sets.into_iter().filter_map(|set| index.set(set)).flat_map(|set| &set.pairs);
        let passwords = pairs.filter_map(|pair| {
            let there = index.pair(pair)?;
            // A reference may give it another name.
            let name = pair.name.as_ref().or(there.name.as_ref())?;
            there.id.clone().zip(there.value.clone()).filter(|_| is_secret(name))
        });
        Self(passwords.collect())
    }

    /// Veils them in these sets.
    pub(crate) fn hide(&self, sets: Vec<&mut NvSet>) {
        self.among(sets).for_each(|(value, _)| *value = VEIL.into());
    }

    /// Puts them behind their veils in these sets.
    pub(crate) fn lift(&self, sets: Vec<&mut NvSet>) {
        let veiled = self.among(sets).filter(|(value, _)| *value == VEIL);
        veiled.for_each(|(value, password)| value.clone_from(password));
    }

    /// What stands in the place of each, and the password itself.
    fn among<'s>(&self, sets: Vec<&'s mut NvSet>) -> impl Iterator<Item = (&'s mut Text, &Text)> {
        let pairs = sets.into_iter().flat_map(|set| &mut set.pairs);
        pairs.filter_map(|pair| pair.value.as_mut().zip(self.0.get(pair.id.as_ref()?)))
    }
}

/// All sets that could be referred to.
pub fn sets_of_config(config: &mut Config) -> Vec<&mut NvSet> {
    let own = [&mut config.properties, &mut config.rsc_defaults, &mut config.op_defaults];
    let mut all: Vec<&mut NvSet> = own.into_iter().flatten().collect();
    all.extend(config.nodes.iter_mut().flat_map(of_node));
    all.extend(config.templates.iter_mut().flat_map(of_primitive));
    all.extend(config.resources.iter_mut().flat_map(of_resource));
    all.extend(config.alerts.iter_mut().flat_map(of_alert));
    all
}

/// The same in an edit.
pub fn sets_of_edit(edit: &mut Edit) -> Vec<&mut NvSet> {
    match edit {
        Edit::Put { item, .. } => match &mut **item {
            Item::Properties(set) | Item::ResourceDefaults(set) | Item::OperationDefaults(set) => {
                vec![set]
            }
            Item::Node(node) => of_node(node),
            Item::Template(template) => of_primitive(template),
            Item::Resource(resource) => of_resource(resource),
            Item::Alert(alert) => of_alert(alert),
            _ => Vec::new(),
        },
        Edit::ReplaceAll(config) => sets_of_config(config),
        Edit::Remove { .. } | Edit::SetProperties { .. } => Vec::new(),
    }
}

fn of_node(node: &mut Node) -> Vec<&mut NvSet> {
    node.attributes.iter_mut().collect()
}

fn of_primitive(one: &mut Primitive) -> Vec<&mut NvSet> {
    let ops = one.operations.ops.iter_mut().flat_map(|op| [&mut op.parameters, &mut op.meta]);
    ops.chain([&mut one.parameters, &mut one.meta]).flatten().collect()
}

fn of_group(group: &mut Group) -> Vec<&mut NvSet> {
    let members = group.members.iter_mut().flat_map(of_primitive);
    members.chain(&mut group.parameters).chain(&mut group.meta).collect()
}

fn of_resource(resource: &mut Resource) -> Vec<&mut NvSet> {
    let (inside, parameters, meta) = match resource {
        Resource::Primitive(one) => return of_primitive(one),
        Resource::Group(group) => return of_group(group),
        Resource::Clone(clone) => {
            let inside = match &mut clone.child {
                CloneChild::Primitive(one) => of_primitive(one),
                CloneChild::Group(group) => of_group(group),
            };
            (inside, &mut clone.parameters, &mut clone.meta)
        }
        Resource::Bundle(bundle) => {
            let inside = bundle.primitive.iter_mut().flat_map(of_primitive).collect();
            (inside, &mut bundle.parameters, &mut bundle.meta)
        }
    };
    inside.into_iter().chain(parameters).chain(meta).collect()
}

fn of_alert(alert: &mut Alert) -> Vec<&mut NvSet> {
    let told = alert.recipients.iter_mut().flat_map(|one| [&mut one.parameters, &mut one.meta]);
    told.chain([&mut alert.parameters, &mut alert.meta]).flatten().collect()
}
