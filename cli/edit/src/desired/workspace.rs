//! The configuration that a file's commands build.
//!
//! A command takes time in proportion to the configuration that it sees. So that a file takes linear time, each command
//! sees only the elements that concern it.

use std::collections::{BTreeSet, HashMap};

use rota_cib::change::{ConfigSection, Item};
use rota_cib::constraint::Constraint;
use rota_cib::validate::ids::all_in_use;
use rota_cib::{Cib, Config, Text};

use crate::error::UserError;
use crate::nvsets::first_value;

/// What a command needs besides the small sections and the elements that it names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reach {
    Named,
    /// The elements that may be duplicates of the new one, and so refer to every named resource.
    CommonReferrers,
    /// The elements that refer to any named resource.
    Referrers,
    Everything,
}

/// The beginnings of command names. The first match counts, and other commands see everything.
const REACH: [(&str, Reach); 29] = [
    ("constraint location delete", Reach::Everything),
    ("constraint order delete", Reach::Everything),
    ("constraint colocation delete", Reach::Everything),
    ("constraint ticket delete", Reach::Everything),
    ("constraint location", Reach::Referrers),
    ("constraint order", Reach::CommonReferrers),
    ("constraint colocation", Reach::CommonReferrers),
    ("constraint ticket", Reach::CommonReferrers),
    ("resource group add", Reach::Referrers),
    ("resource clone", Reach::Referrers),
    ("resource promotable", Reach::Referrers),
    ("stonith level add", Reach::Referrers),
    ("resource create", Reach::Named),
    ("resource update", Reach::Named),
    ("resource meta", Reach::Named),
    ("resource op", Reach::Named),
    ("resource utilization", Reach::Named),
    ("resource defaults", Reach::Named),
    ("resource disable", Reach::Named),
    ("resource bundle create", Reach::Named),
    ("stonith create", Reach::Named),
    ("stonith update", Reach::Named),
    ("stonith meta", Reach::Named),
    ("stonith op", Reach::Named),
    ("tag create", Reach::Named),
    ("property set", Reach::Named),
    ("node", Reach::Named),
    ("alert", Reach::Named),
    ("acl", Reach::Named),
];

/// Positions in [`Workspace::items`].
type Selection = BTreeSet<usize>;

/// An indexed configuration.
#[derive(Default)]
pub(super) struct Workspace {
    /// The sections that every command sees.
    shared: Config,
    /// The resources, constraints, tags and fencing levels, in order. A removed one leaves a gap.
    items: Vec<Option<Item>>,
    /// The item that has each id or guest node. An entry may be outdated, which only enlarges a selection.
    by_id: HashMap<Text, usize>,
    /// The items that refer to each id or pattern.
    referrers: HashMap<Text, Selection>,
}

impl Workspace {
    pub fn new(config: Config) -> Self {
        let mut workspace = Self::default();
        workspace.store(&Selection::new(), config);
        workspace
    }

    pub fn into_config(self) -> Config {
        self.excerpt(&self.everything())
    }

    /// Lets `run` edit the part that the command `name` with the arguments `words` needs. Also returns the new ids.
    pub fn edit<T>(
        &mut self,
        name: &str,
        words: &[String],
        run: impl Fn(&mut Cib) -> Result<T, UserError>,
    ) -> Result<(T, Vec<Text>), UserError> {
        let reach = REACH.iter().find(|(prefix, _)| name.starts_with(prefix));
        let mut selection = self.select(reach.map_or(Reach::Everything, |it| it.1), words);
        loop {
            let before = self.excerpt(&selection);
            let mut cib = Cib { config: before.clone(), ..Cib::default() };
            let result = match run(&mut cib) {
                // The omitted elements may be the cause, and the message may suggest one of them.
                Err(_) if selection.len() < self.items.len() => {
                    selection = self.everything();
                    continue;
                }
                result => result?,
            };
            let known = all_in_use(&before);
            let mut new_ids = Vec::from_iter(all_in_use(&cib.config));
            new_ids.retain(|id| !known.contains(id));
            // Repeat the command with the elements whose ids it has reused.
            let size = selection.len();
            selection.extend(new_ids.iter().filter_map(|id| self.by_id.get(*id)));
            if selection.len() == size {
                let new_ids = new_ids.into_iter().map(Text::from).collect();
                self.store(&selection, cib.config);
                return Ok((result, new_ids));
            }
        }
    }

    fn everything(&self) -> Selection {
        (0..self.items.len()).collect()
    }

    fn select(&self, reach: Reach, words: &[String]) -> Selection {
        let parts = words.iter().flat_map(|word| word.split([',', '=', '%']));
        // A bundle's nodes have its name and a number.
        let bundles = words.iter().filter_map(|word| Some(word.rsplit_once('-')?.0));
        let mut named: Selection =
            parts.chain(bundles).filter_map(|it| self.by_id.get(it).copied()).collect();
        let tags = named.iter().filter_map(|at| match &self.items[*at] {
            Some(Item::Tag(tag)) => Some(&tag.references),
            _ => None,
        });
        let tagged = Vec::from_iter(tags.flatten().filter_map(|id| self.by_id.get(id).copied()));
        named.extend(tagged);
        let ids = words.iter().flat_map(|word| word.trim_start_matches("regexp%").split(','));
        let ids = ids.filter(|id| self.by_id.contains_key(*id) || self.referrers.contains_key(*id));
        let referrers = ids.map(|id| self.referrers.get(id));
        match reach {
            Reach::Named => {}
            Reach::CommonReferrers => {
                let fewest = referrers.min_by_key(|it| it.map_or(0, Selection::len));
                named.extend(fewest.into_iter().flatten().flatten());
            }
            Reach::Referrers => {
                // A group that loses its last member is deleted, with the references to it.
                let parents = named.iter().filter_map(|at| match &self.items[*at] {
                    Some(Item::Resource(resource)) => Some(resource.ids()),
                    _ => None,
                });
                let parents = Vec::from_iter(parents.flatten().map(|id| self.referrers.get(id)));
                named.extend(referrers.chain(parents).flatten().flatten());
            }
            Reach::Everything => return self.everything(),
        }
        named
    }

    fn excerpt(&self, selection: &Selection) -> Config {
        let mut config = self.shared.clone();
        let items = selection.iter().filter_map(|at| self.items[*at].clone());
        items.for_each(|item| item.add_to(&mut config));
        config
    }

    /// Replaces the selected items and the shared sections.
    fn store(&mut self, selection: &Selection, mut config: Config) {
        let mut old: HashMap<(ConfigSection, Text), (usize, Item)> = selection
            .iter()
            .filter_map(|at| self.items[*at].take().map(|item| (item.key(), (*at, item))))
            .collect();
        let resources = std::mem::take(&mut *config.resources).into_iter().map(Item::Resource);
        let items = resources
            .chain(config.constraints.drain(..).map(Item::Constraint))
            .chain(config.tags.drain(..).map(Item::Tag))
            .chain(config.fencing_topology.drain(..).map(Item::Level));
        for item in items {
            let previous = old.remove(&item.key());
            let at = previous.as_ref().map_or(self.items.len(), |(at, _)| *at);
            if previous.is_none_or(|(_, previous)| previous != item) {
                self.index(at, &item);
            }
            self.items.resize_with(self.items.len().max(at + 1), || None);
            self.items[at] = Some(item);
        }
        self.shared = config;
    }

    fn index(&mut self, at: usize, item: &Item) {
        let mut alone = Config::default();
        item.clone().add_to(&mut alone);
        let guests = alone.all_primitives().filter_map(|it| first_value(&it.meta, "remote-node"));
        let ids = all_in_use(&alone).into_iter().map(Text::from);
        self.by_id.extend(ids.chain(guests.cloned()).map(|id| (id, at)));
        for id in references(item) {
            self.referrers.entry(id.clone()).or_default().insert(at);
        }
    }
}

/// The resources, tags and patterns that an item names.
fn references(item: &Item) -> Vec<&Text> {
    let (ids, sets) = match item {
        Item::Tag(tag) => return tag.references.iter().collect(),
        Item::Level(level) => return level.devices.iter().collect(),
        Item::Constraint(Constraint::Location(it)) => ([&it.rsc, &it.rsc_pattern], &it.sets),
        Item::Constraint(Constraint::Colocation(it)) => ([&it.rsc, &it.with_rsc], &it.sets),
        Item::Constraint(Constraint::Order(it)) => ([&it.first, &it.then], &it.sets),
        Item::Constraint(Constraint::Ticket(it)) => ([&it.rsc, &None], &it.sets),
        _ => return Vec::new(),
    };
    ids.into_iter().flatten().chain(sets.iter().flat_map(|set| &set.resources)).collect()
}

#[cfg(test)]
mod tests {
    use std::fmt::Write;

    use super::*;

    #[test]
    fn what_a_command_sees_does_not_grow_with_the_file() {
        let (mut resources, mut constraints) = (String::new(), String::new());
        for n in 0..100 {
            write!(resources, "<primitive id='r{n}' class='ocf' provider='t' type='x'/>").unwrap();
            write!(constraints, "<rsc_order id='o{n}' first='r0' then='r{n}'/>").unwrap();
        }
        let xml = format!(
            "<cib><configuration><resources>{resources}</resources><constraints>{constraints}</constraints>\
             </configuration></cib>"
        );
        let mut workspace = Workspace::new(rota_cib::xml::read(xml.as_bytes()).unwrap().config);
        for (name, args, expected) in [
            ("resource create", "new ocf:t:x", (0, 0)),
            ("constraint order", "r0 then r7", (2, 1)),
            ("constraint location", "r7 prefers n1", (1, 1)),
            ("resource delete", "r7", (100, 100)),
        ] {
            let words = Vec::from_iter(args.split(' ').map(str::to_owned));
            let size =
                |cib: &mut Cib| Ok((cib.config.resources.len(), cib.config.constraints.len()));
            assert_eq!(workspace.edit(name, &words, size).unwrap().0, expected, "{name}");
        }
    }
}
