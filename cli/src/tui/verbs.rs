//! The keys that do something to the cluster: help, the last line and the keys themselves read this.

use rota_node::report::ResourceReport;

use super::screen::List;

/// The option that only asks for the plan.
pub const DRY: &str = "--dry-run";

/// One key.
pub struct Verb {
    /// The key.
    pub key: char,
    /// The list that it is about.
    list: List,
    /// The words behind `rota`; the name of what is chosen follows them.
    pub words: &'static str,
    /// Whether it changes something, so that its plan comes first.
    pub changes: bool,
    /// Whether a member stands for the whole that it is part of.
    is_of_whole: bool,
}

impl Verb {
    const fn node(key: char, words: &'static str) -> Self {
        Self { key, list: List::Nodes, words, changes: true, is_of_whole: false }
    }

    const fn resource(key: char, words: &'static str) -> Self {
        Self { list: List::Resources, ..Self::node(key, words) }
    }

    /// The last of its words: what it does.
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
