//! The key bindings that run commands. Help, the footer and key handling all use this table.

use rota_status::ResourceReport;

use super::screen::List;

/// The option that previews a command.
pub const DRY: &str = "--dry-run";

/// One key.
pub struct Verb {
    /// The key.
    pub key: char,
    /// The list that it applies to.
    list: List,
    /// The command, to which the selected name is appended.
    pub words: &'static str,
    /// Whether it changes the cluster, and so is previewed first.
    pub changes: bool,
    /// Whether it applies to the selected resource's top-level parent.
    is_of_whole: bool,
}

impl Verb {
    const fn node(key: char, words: &'static str) -> Self {
        Self { key, list: List::Nodes, words, changes: true, is_of_whole: false }
    }

    const fn resource(key: char, words: &'static str) -> Self {
        Self { list: List::Resources, ..Self::node(key, words) }
    }

    /// The last word of the command.
    pub fn name(&self) -> &'static str {
        self.words.rsplit(' ').next().unwrap_or_default()
    }

    /// What the command names when this resource is chosen.
    pub fn object(&self, resource: &ResourceReport) -> String {
        let whole = resource.parents.first().filter(|_| self.is_of_whole).unwrap_or(&resource.id);
        whole.split(':').next().unwrap_or_default().to_owned()
    }
}

const ALL: [Verb; 9] = [
    Verb::node('s', "node standby"),
    Verb::node('u', "node unstandby"),
    Verb::node('m', "node maintenance"),
    Verb::node('e', "node unmaintenance"),
    Verb { changes: false, ..Verb::resource('w', "resource why") },
    Verb { is_of_whole: true, ..Verb::resource('m', "resource move") },
    Verb::resource('d', "resource disable"),
    Verb::resource('e', "resource enable"),
    Verb::resource('c', "resource cleanup"),
];

/// The keys of a list.
pub fn of(list: List) -> impl Iterator<Item = &'static Verb> {
    ALL.iter().filter(move |verb| verb.list == list)
}
