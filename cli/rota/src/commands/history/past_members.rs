//! Which primitives a group, clone, bundle or tag contained at each time.

use std::collections::BTreeMap;

use rota_cib::change::{Edit, Item};
use rota_cib::resource::Resource;
use rota_cib::{Config, Text};
use rota_status::history::{HistoryEvent, Record};

/// A start and an end, in milliseconds since 1970.
pub(super) type Period = (i64, i64);

/// Each container's member lists, oldest first, with the time at which each was replaced. The oldest list also
/// applies before the container was created.
type Versions = BTreeMap<Text, Vec<(i64, Vec<Text>)>>;

#[derive(Default)]
pub(super) struct PastMembers {
    resources: Versions,
    tags: Versions,
}

impl PastMembers {
    pub fn new(records: &[Record], current: &Config) -> Self {
        let mut past = Self::default();
        for record in records {
            let HistoryEvent::Configured(change) = &record.what else { continue };
            for edit in &change.back {
                match edit {
                    Edit::Put { item, .. } => match &**item {
                        Item::Resource(resource) => past.add_resource(resource, record.at_ms),
                        Item::Tag(tag) => {
                            add(&mut past.tags, &tag.id, &tag.references, record.at_ms)
                        }
                        _ => {}
                    },
                    Edit::ReplaceAll(config) => past.add_config(config, record.at_ms),
                    Edit::Remove { .. } | Edit::SetProperties { .. } => {}
                }
            }
        }
        past.add_config(current, i64::MAX);
        past
    }

    /// The primitives that `name` stood for during `period`, each with the time for which it did.
    pub fn primitives(&self, name: &str, period: Period) -> Vec<(Text, Period)> {
        let resources = members(&self.tags, name, period).into_iter();
        resources.flat_map(|(id, period)| members(&self.resources, &id, period)).collect()
    }

    fn add_config(&mut self, config: &Config, until_ms: i64) {
        config.resources.iter().for_each(|resource| self.add_resource(resource, until_ms));
        config.tags.iter().for_each(|tag| add(&mut self.tags, &tag.id, &tag.references, until_ms));
    }

    fn add_resource(&mut self, resource: &Resource, until_ms: i64) {
        let primitives: Vec<Text> = resource.primitives().iter().map(|it| it.id.clone()).collect();
        for id in resource.group().map(|group| &group.id).into_iter().chain([resource.id()]) {
            add(&mut self.resources, id, &primitives, until_ms);
        }
    }
}

fn add(all: &mut Versions, id: &Text, members: &[Text], until_ms: i64) {
    let versions = all.entry(id.clone()).or_default();
    versions.pop_if(|(_, previous)| previous == members);
    versions.push((until_ms, members.to_vec()));
}

fn members(all: &Versions, id: &str, (mut from, to): Period) -> Vec<(Text, Period)> {
    // After its last version, or without any, the ID stands for itself.
    let itself = (i64::MAX, vec![Text::from(id)]);
    let mut found = Vec::new();
    for (until, members) in all.get(id).into_iter().flatten().chain([&itself]) {
        if *until > from {
            found.extend(members.iter().map(|member| (member.clone(), (from, to.min(*until)))));
            from = *until;
            if from >= to {
                break;
            }
        }
    }
    found
}
