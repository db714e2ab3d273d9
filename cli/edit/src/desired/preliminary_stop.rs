//! The deletions that the cluster cannot carry out in the same commit as the rest of a change.

use std::collections::BTreeSet;

use rota_cib::resource::{Primitive, Resource};
use rota_cib::validate::unsupported::is_remote;
use rota_cib::{Config, Text};

use crate::nvsets::first_value;
use crate::resource::config_with_stopped;
use crate::session::Outcome;

/// Resources that are disabled by a commit of their own before they are deleted.
pub struct PreliminaryStop {
    /// Their ids.
    pub ids: Vec<Text>,
    /// The configuration in which they are stopped.
    pub config: Config,
}

/// The part of `outcome` that has to stop before the commit, if any. Remote nodes, guests and bundles do, because their
/// nodes leave the cluster with their definition.
pub fn preliminary_stop(current: &Config, outcome: &Outcome) -> Option<PreliminaryStop> {
    let defines_node =
        |it: &Primitive| is_remote(it) || first_value(&it.meta, "remote-node").is_some();
    let deleted: BTreeSet<&str> = outcome.deleted.iter().map(Text::as_str).collect();
    let loses_node = |top: &Resource| {
        matches!(top, Resource::Bundle(bundle) if deleted.contains(bundle.id.as_str()))
            || top
                .primitives()
                .iter()
                .any(|it| deleted.contains(it.id.as_str()) && defines_node(it))
    };
    let early = current.resources.iter().filter(|it| loses_node(it));
    let early: BTreeSet<Text> =
        early.flat_map(Resource::ids).filter(|id| deleted.contains(id)).map(Text::from).collect();
    if early.is_empty() || outcome.skips_stop {
        return None;
    }
    let config = config_with_stopped(current, &early)?;
    Some(PreliminaryStop { ids: early.into_iter().collect(), config })
}
