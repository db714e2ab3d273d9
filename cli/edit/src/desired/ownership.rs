//! Decides what a file may change and prune.
//!
//! A file owns what it has declared. A value that also changes at run time is the file's only while it is as declared,
//! and the file sets it only when the declaration changes. An unchanged file therefore never undoes an intervention.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::constraint::{Constraint, bans_promotion_elsewhere};
use rota_cib::dom::Element;
use rota_cib::{Config, Text};

use super::matching::{id_of, is_constraint, is_plain_set, is_resource, kind, owner_name};
use super::record::{Key, Keys, Record};
use super::runtime_state::{Place, Value, Writer, retain_values, runtime_values};

/// These values are never pruned, because that would end a maintenance in progress.
const MAINTENANCE_VALUES: [&str; 3] = ["standby", "maintenance", "maintenance-mode"];

/// Whose an element is that the file does not declare.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Owner {
    /// The file has declared the element earlier, or it is unclaimed.
    ThisFile,
    OtherFile,
    OperatorOrAgent,
}

/// The owners of the current configuration, as one file sees them.
pub(super) struct Ownership {
    file: Text,
    record: Record,
    /// The current values that change at run time.
    runtime: BTreeMap<Place, (Value, Element)>,
    /// The keys of those values, by the id of their element.
    runtime_keys: BTreeMap<String, Key>,
    /// What the file declares now.
    declared: Keys,
}

impl Ownership {
    /// `tree` is `current` as XML, and neither contains the record.
    pub fn new(file: &str, record: Option<Record>, current: &Config, tree: &mut Element) -> Self {
        let runtime = runtime_values(tree);
        let values = runtime.values().filter(|(_, element)| element.name != "op");
        let runtime_keys =
            values.map(|(it, element)| (id_of(element).to_owned(), it.key())).collect();
        let (is_first, record) = (record.is_none(), record.unwrap_or_default());
        let mut ownership =
            Self { file: file.into(), record, runtime, runtime_keys, declared: Keys::new() };
        if is_first {
            ownership.record.unclaimed = ownership.prunable_without_record(current, tree);
        }
        ownership
    }

    /// The elements that neither an agent nor an intervention can have made.
    fn prunable_without_record(&self, config: &Config, tree: &Element) -> Keys {
        let bans = config.constraints.iter().filter_map(|constraint| match constraint {
            Constraint::Location(it) if bans_promotion_elsewhere(it) => Some(it.id.as_str()),
            _ => None,
        });
        let bans: BTreeSet<&str> = bans.collect();
        let mut keys = Keys::new();
        visit(tree, "", &mut |element, owner| {
            let id = id_of(element);
            let is_spared = matches!(kind(element), "node" | "utilization")
                || self.runtime_keys.contains_key(id)
                || bans.contains(id);
            keys.extend(self.key(element, owner).filter(|_| !is_spared));
            !is_spared
        });
        keys
    }

    /// An element's key; `None` if it is only a part of its parent, which `owner` names.
    fn key(&self, element: &Element, owner: &str) -> Option<Key> {
        let id = element.get("id").or(element.get("id-ref"))?;
        let is_reference =
            element.get("id").is_none() || matches!(kind(element), "obj_ref" | "role");
        match self.runtime_keys.get(id) {
            _ if is_plain_set(element) || matches!(kind(element), "node" | "operations") => None,
            _ if is_reference => Some(Key::of(&[owner, id])),
            Some(key) => Some(*key),
            None => Some(Key::of(&[id])),
        }
    }

    fn was_declared(&self, key: Key) -> bool {
        self.record.files.get(&self.file).is_some_and(|keys| keys.contains(&key))
    }

    fn other_file(&self, key: Key) -> Option<&Text> {
        let mut others = self.record.files.iter().filter(|(file, _)| **file != self.file);
        others.find(|(_, keys)| keys.contains(&key)).map(|(file, _)| file)
    }

    /// Whose a current element is.
    pub fn owner(&self, element: &Element, owner: &str) -> Owner {
        let is_maintenance = element.name == "nvpair"
            && element.get("name").is_some_and(|name| MAINTENANCE_VALUES.contains(&name));
        match self.key(element, owner) {
            None => Owner::ThisFile,
            Some(key) if self.other_file(key).is_some() => Owner::OtherFile,
            Some(_) if is_maintenance => Owner::OperatorOrAgent,
            Some(key) if self.was_declared(key) || self.record.unclaimed.contains(&key) => {
                Owner::ThisFile
            }
            Some(_) => Owner::OperatorOrAgent,
        }
    }

    /// The other owner of an element that this file has declared too.
    pub fn other_owner(&self, element: &Element, owner: &str) -> Option<&Text> {
        self.other_file(self.key(element, owner).filter(|key| self.was_declared(*key))?)
    }

    /// The interventions that no file has declared.
    pub fn interventions(&self) -> impl Iterator<Item = &Value> {
        let values = self.runtime.values().map(|(value, _)| value);
        let found = values.filter(|it| it.writer == Some(Writer::Intervention));
        found.filter(|it| !self.was_declared(it.key()))
    }

    /// Records that the file declares this element of the merged configuration.
    pub fn claim(&mut self, element: &Element, owner: &str) {
        // The declared value is already recorded, and may differ from this one.
        if !self.runtime_keys.contains_key(id_of(element)) {
            self.declared.extend(self.key(element, owner));
        }
    }

    /// Whether the file declares the element with this id.
    pub fn declares(&self, id: &str) -> bool {
        self.declared.contains(&Key::of(&[id]))
    }

    /// Gives `desired` the current run-time values wherever the file must not set them. `exists` says whether a
    /// resource, node or section is configured. Returns the places where the file's value is not in effect.
    pub fn defer_to_runtime(
        &mut self,
        desired: &mut Element,
        exists: &dyn Fn(&str) -> bool,
    ) -> Vec<Place> {
        let mut overridden = Vec::new();
        retain_values(desired, &mut |value, element| {
            let current = self.runtime.get(&value.place);
            if value.writer.is_some_and(Writer::excludes_files) {
                return false;
            }
            if value.writer.is_none() && current.is_none() && !self.was_declared(value.key()) {
                return true;
            }
            self.declared.extend(value.text.as_ref().map(|_| value.key()));
            let is_foreign = current.is_some_and(|(it, _)| match it.writer {
                _ if self.was_declared(it.key()) => false,
                Some(Writer::Intervention) => {
                    value.writer != Some(Writer::Intervention) || is_constraint(element)
                }
                Some(Writer::Agent | Writer::Cluster | Writer::Command) => true,
                Some(Writer::Anyone) | None => false,
            });
            let is_unchanged = self.was_declared(value.key()) && exists(&value.place.owner);
            if !is_foreign && !is_unchanged {
                return true;
            }
            if value.text != current.and_then(|(it, _)| it.text.clone()) {
                overridden.push(value.place);
            }
            let Some((current, stored)) = current else { return false };
            match (element.name.as_str(), &current.text) {
                ("op", Some(text)) => element.set("enabled", text),
                ("nvpair", Some(text)) => element.set("value", text),
                _ => element.clone_from(stored),
            }
            true
        });
        overridden
    }

    /// Describes each element of another file that `merged` changes or lacks.
    pub fn conflicts(&self, current: &Element, merged: &Element) -> Vec<String> {
        let (mut after, mut conflicts) = (BTreeMap::new(), Vec::new());
        if self.record.files.keys().all(|file| *file == self.file) {
            return conflicts;
        }
        visit(merged, "", &mut |element, owner| {
            after.extend(self.key(element, owner).map(|key| (key, element)));
            true
        });
        visit(current, "", &mut |element, owner| {
            let Some(key) = self.key(element, owner) else { return true };
            let file = self.other_file(key);
            if let Some(file) =
                file.filter(|_| !after.get(&key).is_some_and(|it| is_same(it, element)))
            {
                let name = element.get("name").unwrap_or(id_of(element));
                conflicts.push(match self.was_declared(key) {
                    true => format!("{name} in {owner} belongs to the file '{file}' too, which would lose it"),
                    false => format!(
                        "{name} in {owner} belongs to the file '{file}', which would lose it (for a new version of \
                         that file, give --owner {file})"
                    ),
                });
            }
            after.contains_key(&key)
        });
        conflicts
    }

    /// The record for the merged configuration. With `takes_over`, other files lose what this one declares.
    pub fn into_record(mut self, merged: &mut Element, takes_over: bool) -> Record {
        let mut present = Keys::new();
        for (value, element) in runtime_values(merged).into_values() {
            present.insert(value.key());
            // The value is recorded instead of its element, which an operator may remove.
            if element.name != "op" {
                self.declared.remove(&Key::of(&[id_of(&element)]));
            }
        }
        self.runtime_keys.clear();
        visit(merged, "", &mut |element, owner| {
            present.extend(self.key(element, owner));
            true
        });
        let Self { file, mut record, declared, .. } = self;
        record.unclaimed.retain(|key| present.contains(key) && !declared.contains(key));
        for keys in record.files.values_mut().filter(|_| takes_over) {
            keys.retain(|key| present.contains(key) && !declared.contains(key));
        }
        let mut own = record.files.remove(&file).unwrap_or_default();
        // What the file no longer declares is left to its other owner, which can then prune it.
        own.retain(|key| {
            present.contains(key) && record.files.values().all(|it| !it.contains(key))
        });
        own.extend(declared);
        record.files.insert(file, own);
        record.files.retain(|_, keys| !keys.is_empty());
        record
    }
}

/// Removes what operators and agents have set at run time. Returns the interventions among that.
pub(super) fn remove_runtime_state(tree: &mut Element, record: &Record) -> Vec<Place> {
    let mut interventions = Vec::new();
    retain_values(tree, &mut |value, _| {
        let is_declared = || record.files.values().any(|keys| keys.contains(&value.key()));
        let is_kept = value.writer.is_none() || value.text.is_none() || is_declared();
        if !is_kept && matches!(value.writer, Some(Writer::Intervention | Writer::Command)) {
            interventions.push(value.place);
        }
        is_kept
    });
    interventions
}

/// Whether two versions of an element are equal, apart from the children that have owners of their own.
fn is_same(a: &Element, b: &Element) -> bool {
    let members = |it: &Element| -> Vec<String> {
        it.children.iter().filter(|it| is_resource(it)).map(|it| id_of(it).to_owned()).collect()
    };
    if is_constraint(a) { a == b } else { a.attributes == b.attributes && members(a) == members(b) }
}

/// Calls `enter` with each descendant and the name of its parent. If it returns false, the children are skipped.
fn visit<'e>(parent: &'e Element, owner: &str, enter: &mut dyn FnMut(&'e Element, &str) -> bool) {
    let owner = owner_name(parent, owner);
    for child in &parent.children {
        // A constraint is owned as a whole.
        if enter(child, owner) && !is_constraint(child) {
            visit(child, owner, enter);
        }
    }
}
