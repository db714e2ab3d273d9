//! Keeps witnesses in standby, regardless of configuration changes.

use rota_cib::Cib;
use rota_cib::node::WITNESS_SET_PREFIX;
use rota_cib::nvset::{NvPair, NvSet};
use rota_types::{NodeId, Text};

use super::node_uuid;

const STANDBY: &str = "standby";

/// The attributes of a witness.
pub fn witness_attributes(node: NodeId) -> NvSet {
    let id = format!("{WITNESS_SET_PREFIX}{}", node_uuid(node));
    NvSet { id: Some(Text::from(id.as_str())), pairs: vec![standby_pair(&id)], ..NvSet::default() }
}

fn standby_pair(set_id: &str) -> NvPair {
    let id = Some(format!("{set_id}-{STANDBY}").into());
    NvPair { id, name: Some(STANDBY.into()), value: Some("on".into()), ..NvPair::default() }
}

/// Puts a witness back into standby if a node attribute took it out. Returns whether the CIB was changed.
pub fn keep_in_standby(cib: &mut Cib, node: NodeId) -> bool {
    let (id, mut was_changed) = (node_uuid(node), false);
    let mut remove_overrides = |set: &mut NvSet| {
        let before = set.pairs.len();
        set.pairs.retain(|pair| {
            let value = pair.value.as_deref().and_then(rota_cib::value::parse_bool);
            pair.name.as_deref() != Some(STANDBY) || value == Some(true)
        });
        was_changed |= set.pairs.len() != before;
    };
    let states = cib.status.nodes.iter_mut().filter(|state| state.id == id);
    states.flat_map(|state| &mut state.attributes).for_each(&mut remove_overrides);
    let Some(entry) = cib.config.nodes.iter_mut().find(|entry| entry.id == id) else {
        return was_changed;
    };
    entry.attributes.iter_mut().for_each(&mut remove_overrides);
    // Only a set without a rule guarantees standby, because a rule may not always apply.
    let mut plain = entry.attributes.iter_mut().filter(|set| set.rule.is_none());
    if plain.any(|set| set.get(STANDBY).is_some()) {
        return was_changed;
    }
    let own = witness_attributes(node);
    match entry.attributes.iter_mut().find(|set| set.id == own.id && set.rule.is_none()) {
        Some(set) => drop(set.pairs.splice(..0, own.pairs)),
        None => entry.attributes.push(own),
    }
    true
}
