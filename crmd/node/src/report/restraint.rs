//! Whom the DC does not fence though the Cib alone would have it. Whoever explains or foretells its plans has to know.

use std::collections::BTreeSet;

use rota_cib::zone::Zone;
use rota_ids::{NodeName, Text, leaf};
use rota_policy::{Options, Running};
use serde::{Deserialize, Serialize};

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
}

impl Restraint {
    /// As any member can tell it from the log; the DC also knows who has fallen silent a moment ago.
    pub fn of(sight: &Sight) -> Self {
        let (state, votes) = (&sight.state, sight.voters.len());
        let there = || sight.voters.iter().filter(|node| state.view.members.contains_key(node));
        // Of two the one that is left goes on alone.
        let is_tight = votes != 2 && there().count() <= votes / 2 + 1;
        let needed = there().filter(|_| is_tight).filter_map(|node| state.name_of(*node));
        Self { spared: state.spared(), needed: needed.map(|name| name.0.clone()).collect() }
    }

    /// What the DC plans with.
    pub fn into_options(self, zone: Zone) -> Options {
        let Self { spared, needed } = self;
        Options {
            explain: true,
            zone,
            spared,
            needed,
            forgives: true,
            serves_on: true,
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
