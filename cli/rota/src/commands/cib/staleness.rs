//! Decides whether pushing an exported file would overwrite another client's change.
//!
//! The history gives the configuration at the time of the export. Earlier pushes of the same file are applied to that.
//! What then differs from the current configuration was changed by others, and the file must agree with it.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::dom::Element;
use rota_cib::node::Node;
use rota_cib::nvset::{NvSet, is_agents_set};
use rota_cib::{Cib, Config};
use rota_edit::desired::is_runtime_attribute;
use rota_edit::document::schema::config_to_element;
use rota_edit::error::Error;
use rota_status::history::ConfigChange;

use super::version_label;
use crate::commands::history::past_config::{PastConfig, config_at_version};

/// A file that was exported from the cluster, and may have been edited.
pub(super) struct Export<'a> {
    path: &'a str,
    /// The [`version_label`] that the file records.
    label: Option<String>,
    /// What to do if the file is stale.
    advice: String,
}

impl<'a> Export<'a> {
    pub(super) const fn new(path: &'a str, label: Option<String>, advice: String) -> Self {
        Self { path, label, advice }
    }

    /// The `admin_epoch` and `epoch` of the export, and the date of that version.
    fn version(&self) -> Option<((u64, u64), &str)> {
        let (numbers, date) = self.label.as_ref()?.split_once(", written ")?;
        let (admin_epoch, epoch) = numbers.split_once('.')?;
        Some(((admin_epoch.parse().ok()?, epoch.parse().ok()?), date))
    }

    /// The name that identifies this export's pushes in the history. Standard input and pipes have none.
    fn identity(&self) -> Option<String> {
        let path = std::fs::canonicalize(self.path).ok();
        let path = path.filter(|path| self.path != "-" && path.is_file())?;
        let ((admin_epoch, epoch), _) = self.version()?;
        Some(format!(
            "rota cib-push {}@{admin_epoch}.{epoch}",
            path.to_string_lossy().escape_debug()
        ))
    }

    /// The client name under which to record the push.
    pub(super) fn client_name(&self) -> String {
        self.identity().unwrap_or_else(|| "rota".to_owned())
    }

    /// Returns the configuration to commit: `wanted`, with the node attributes that agents have written since.
    pub(super) fn check(
        &self,
        mut wanted: Config,
        current: &Cib,
        local_node: &str,
    ) -> Result<Config, Error> {
        if wanted == current.config || self.label == Some(version_label(current)) {
            return Ok(wanted);
        }
        let identity = self.identity();
        let is_own = |change: &ConfigChange| {
            identity.as_deref() == Some(change.by.client.as_str()) && change.by.origin == local_node
        };
        // Without a complete history, any change may be at risk.
        let past = self
            .version()
            .and_then(|(version, date)| config_at_version(current, version, date, is_own))
            .ok_or_else(|| self.stale_error(current, "newer changes"))?;
        keep_agents_values(&mut wanted, &past.config, &current.config);
        let lost = overwritten_ids(&past, &wanted, &current.config);
        if lost.is_empty() {
            return Ok(wanted);
        }
        let listed: Vec<&str> = lost.iter().map(String::as_str).take(LISTED_MAX).collect();
        let more = if lost.len() > LISTED_MAX { " and others" } else { "" };
        Err(self.stale_error(current, &format!("newer changes to {}{more}", listed.join(", "))))
    }

    fn stale_error(&self, current: &Cib, lost: &str) -> Error {
        let version = self
            .label
            .as_ref()
            .map_or_else(|| "an unknown version".to_owned(), |label| format!("version {label}"));
        Error::Stale(format!(
            "file {} is out of date: it is based on {version} of the configuration, but the cluster has version {}: \
             {lost} would be lost. Nothing was changed; {}. To replace everything anyway, use --force",
            self.path,
            version_label(current),
            self.advice
        ))
    }
}

/// How many overwritten elements an error names.
const LISTED_MAX: usize = 5;

/// Replaces the node attributes that agents maintain with their current values, unless the file has edited them.
fn keep_agents_values(wanted: &mut Config, exported: &Config, current: &Config) {
    for node in &mut wanted.nodes {
        let find = |config: &Config| config.nodes.iter().find(|it| it.id == node.id).cloned();
        let (Some(mut exported), Some(mut current)) = (find(exported), find(current)) else {
            continue;
        };
        let mut edited = node.clone();
        if take_agents_values(&mut edited) != take_agents_values(&mut exported) {
            continue;
        }
        let [attributes, utilization] = take_agents_values(&mut current);
        add_sets(&mut edited.attributes, attributes);
        add_sets(&mut edited.utilization, utilization);
        *node = edited;
    }
}

/// Removes the agents' attributes and utilization from a node, and returns them in their sets.
fn take_agents_values(node: &mut Node) -> [Vec<NvSet>; 2] {
    let take = |set: &mut NvSet| {
        let is_whole = set.id.as_deref().is_some_and(is_agents_set);
        let (pairs, rest): (Vec<_>, _) = std::mem::take(&mut set.pairs)
            .into_iter()
            .partition(|pair| is_whole || pair.name.as_deref().is_some_and(is_runtime_attribute));
        set.pairs = rest;
        (!pairs.is_empty()).then(|| NvSet { pairs, ..set.clone() })
    };
    [&mut node.attributes, &mut node.utilization]
        .map(|sets| sets.iter_mut().filter_map(take).collect())
}

fn add_sets(sets: &mut Vec<NvSet>, added: Vec<NvSet>) {
    for new in added {
        match sets.iter_mut().find(|set| set.id == new.id) {
            Some(set) => set.pairs.extend(new.pairs),
            None => sets.push(new),
        }
    }
}

/// The ids of the elements that others have changed, and that `wanted` would change again.
fn overwritten_ids(past: &PastConfig, wanted: &Config, current: &Config) -> BTreeSet<String> {
    let mut known = flatten(&past.config);
    for (before, after) in &past.selected_changes {
        let (before, after) = (flatten(before), flatten(after));
        for path in differing_paths(&before, &after) {
            match after.get(path) {
                Some(content) => known.insert(path.clone(), content.clone()),
                None => known.remove(path),
            };
        }
    }
    let (wanted, current) = (flatten(wanted), flatten(current));
    let lost = differing_paths(&known, &current).filter(|it| wanted.get(*it) != current.get(*it));
    let lost: BTreeSet<&Path> = lost.collect();
    let is_outermost =
        |path: &&&Path| !(1..path.len()).any(|end| lost.contains(&path[..end].to_vec()));
    lost.iter().filter(is_outermost).filter_map(|path| path.last().cloned()).collect()
}

/// The id, or else the name, of an element and of each of its ancestors.
type Path = Vec<String>;

/// The content of each element, without that of its children.
type FlatConfig = BTreeMap<Path, Vec<String>>;

fn differing_paths<'a>(a: &'a FlatConfig, b: &'a FlatConfig) -> impl Iterator<Item = &'a Path> {
    a.keys().chain(b.keys()).filter(|path| a.get(*path) != b.get(*path))
}

fn flatten(config: &Config) -> FlatConfig {
    let mut flat = FlatConfig::new();
    add_element(&mut flat, &[], &config_to_element(config));
    flat
}

fn add_element(flat: &mut FlatConfig, parent: &[String], element: &Element) {
    const SETS: [&str; 4] =
        ["cluster_property_set", "instance_attributes", "meta_attributes", "utilization"];
    let key = |it: &Element| it.get("id").or(it.get("id-ref")).unwrap_or(&it.name).to_owned();
    let path = [parent, &[key(element)]].concat();
    let is_set = SETS.contains(&element.name.as_str());
    // The id of a set is no content, so that a set that was left empty equals a missing one.
    let attributes = element.attributes.iter().filter(|(name, _)| !(is_set && name == "id"));
    let mut content: Vec<String> =
        attributes.map(|(name, value)| format!("{name}={value}")).collect();
    content.sort();
    // An alert's event filter consists of elements without attributes.
    content.extend(element.name.starts_with("select").then(|| element.name.clone()));
    let is_ordered = |it: &&Element| {
        matches!(it.name.as_str(), "resource_set" | "resource_ref")
            || element.name == "group" && it.name == "primitive"
    };
    content.extend(element.children.iter().filter(is_ordered).map(key));
    if !content.is_empty() {
        flat.entry(path.clone()).or_default().extend(content);
    }
    element.children.iter().for_each(|child| add_element(flat, &path, child));
}
