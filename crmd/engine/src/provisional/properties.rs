//! Reduces a tool's replacement of a property set to the properties that it changes.
//!
//! Committed later, the whole set would undo what other clients and the peer have written to it meanwhile.

use std::collections::BTreeMap;

use rota_cib::change::{Change, ChangeError, Configure, Edit, Item};
use rota_cib::nvset::NvSet;
use rota_cib::options::{CLUSTER, find as find_option};
use rota_cib::{Cib, Config, Text};

use crate::protocol::entry::Entry;

type Values<'a> = BTreeMap<&'a Text, &'a Text>;

/// Whether a property means nothing to the cluster.
pub(super) fn is_agents_property(name: &str) -> bool {
    find_option(CLUSTER, name).is_none()
}

/// A change that replaces a set of agents' properties.
pub(super) struct SetReplacement<'a> {
    change: &'a Configure,
    id: &'a Text,
    values: Values<'a>,
}

impl<'a> SetReplacement<'a> {
    /// Returns none unless the set has only plain values of agents, both before and after the change.
    pub fn parse(entry: &'a Entry, config: &Config) -> Option<Self> {
        let Entry::Change(Change::Configure(change)) = entry else { return None };
        let [Edit::Put { item, .. }] = change.edits.as_slice() else { return None };
        let Item::Properties(set) = &**item else { return None };
        let id = set.id.as_ref()?;
        configured_values(config, id)?;
        Some(Self { change, id, values: plain_values(set)? })
    }

    /// One write for each property that differs from what the client has read.
    ///
    /// # Errors
    /// If the client has read neither of these states. The tools then read again, and retry.
    pub fn changed_properties(
        &self,
        committed: &Cib,
        visible: &Cib,
    ) -> Result<Vec<Entry>, ChangeError> {
        let current = visible.header.version;
        let base = self.change.base.unwrap_or(current);
        let stale = || ChangeError::Stale { base, current };
        let is_same_epoch = (base.admin_epoch, base.epoch) == (current.admin_epoch, current.epoch);
        let read = if base == current {
            visible
        } else if is_same_epoch && base.num_updates <= committed.header.version.num_updates {
            committed
        } else {
            return Err(stale());
        };
        let old = configured_values(&read.config, self.id).ok_or_else(stale)?;
        let changed = self.values.iter().filter(|(name, value)| old.get(*name) != Some(value));
        let deleted = old.keys().filter(|name| !self.values.contains_key(*name));
        Ok(changed
            .map(|(name, value)| self.write(name, value))
            .chain(deleted.map(|name| self.write(name, "")))
            .collect())
    }

    /// An empty value deletes the property.
    fn write(&self, name: &str, value: &str) -> Entry {
        let values = vec![(name.into(), value.into())];
        let edits = vec![Edit::SetProperties { set: self.id.clone(), values }];
        Entry::Change(Change::Configure(Configure { edits, ..self.change.clone() }))
    }
}

fn configured_values<'a>(config: &'a Config, id: &Text) -> Option<Values<'a>> {
    let set = config.properties.iter().find(|set| set.id.as_ref() == Some(id));
    set.map_or_else(|| Some(Values::new()), plain_values)
}

/// Returns none if the set has a rule, a score, a reference or a cluster option.
fn plain_values(set: &NvSet) -> Option<Values<'_>> {
    if set.rule.is_some() || set.score.is_some() {
        return None;
    }
    let pairs = set.pairs.iter().map(|pair| pair.name.as_ref().zip(pair.value.as_ref()));
    pairs.map(|pair| pair.filter(|(name, _)| is_agents_property(name))).collect()
}
