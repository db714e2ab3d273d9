//! Whom the DC fences otherwise than the Cib alone would have it. Whoever explains or foretells its plans has to know.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use rota_cib::Cib;
use rota_cib::status::ResourceHistory;
use rota_cib::zone::Zone;
use rota_ids::{NodeName, Text, WallTime, leaf};
use rota_policy::{Options, Running};
use serde::{Deserialize, Serialize};

use crate::book;
use crate::sight::Sight;

/// How the reason of an instance begins whose node is spared.
pub(super) const SPARED: &str = "its stop has failed";

/// Where the brake on fencing holds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Restraint {
    /// See [`Options::spared`].
    pub spared: BTreeSet<(Text, NodeName)>,
    /// See [`Options::needed`].
    pub needed: BTreeSet<Text>,
    /// What nodes that are away in peace left running, for it was not managed.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub left_behind: BTreeMap<NodeName, Vec<ResourceHistory>>,
    /// See [`Options::doubted`].
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub doubted: BTreeSet<(Text, NodeName)>,
}

impl Restraint {
    /// As any member can tell it from the log; the DC also knows who has fallen silent a moment ago.
    pub fn of(sight: &Sight) -> Self {
        let (state, votes) = (&sight.state, sight.voters.len());
        let there = || sight.voters.iter().filter(|node| state.view.members.contains_key(node));
        // Of two the one that is left goes on alone.
        let is_tight = votes != 2 && there().count() <= votes / 2 + 1;
        let needed = there().filter(|_| is_tight).filter_map(|node| state.name_of(*node));
        let needed = needed.map(|name| name.0.clone()).collect();
        // The configuration is what the one who asks may see.
        let is_seen = |id: &Text| state.cib.config.resource_holding(leaf(id)).is_some();
        let mut left_behind = state.left_behind.clone();
        left_behind.values_mut().for_each(|left| left.retain(|one| is_seen(&one.id)));
        let doubted = state.doubted().into_iter().filter(|(id, _)| is_seen(id)).collect();
        Self { spared: state.spared(), needed, left_behind, doubted }
    }

    /// The Cib that the DC plans with, which knows what was left running. (`--dry-run` showed a start, and the command
    /// had a host fenced.)
    pub fn foreseen<'c>(&self, cib: &'c Cib, now: WallTime, zone: &Zone) -> Cow<'c, Cib> {
        let mut cib = Cow::Borrowed(cib);
        if !self.left_behind.is_empty() {
            let plan = rota_policy::plan(&cib, now, &self.clone().into_options(zone.clone()));
            book::heed_what_is_left(cib.to_mut(), &self.left_behind, &plan.graph, (now, zone));
        }
        cib
    }

    /// That a resource may still run on a node that has left, in words.
    pub fn left_running(&self, resource: &str) -> Option<Text> {
        let is_it = |one: &ResourceHistory| leaf(&one.id) == leaf(resource);
        let (node, _) = self.left_behind.iter().find(|(_, left)| left.iter().any(is_it))?;
        Some(format!("{node} has left with it running, and it may still run there").into())
    }

    /// What the DC plans with.
    pub fn into_options(self, zone: Zone) -> Options {
        let Self { spared, needed, doubted, .. } = self;
        Options {
            explain: true,
            zone,
            spared,
            needed,
            doubted,
            forgives: true,
            serves_on: true,
            awaits_recovery: true,
            stays_if_held: true,
            ..Options::default()
        }
    }

    /// Why an instance is left as it is, if it has cost a node already; with what to do.
    pub(super) fn blocks(&self, found: &Running) -> Option<Text> {
        let id = leaf(&found.id);
        let is_it = |(resource, node): &&(Text, NodeName)| {
            (*resource == found.id || resource == id) && found.nodes.contains(node)
        };
        let (_, node) = self.spared.iter().find(is_it).filter(|_| found.failed)?;
        Some(Text::from(format!(
            "{SPARED}, and {node} is not fenced for that: it has cost a node already -> rota resource \
             cleanup {id} node={node}"
        )))
    }
}
