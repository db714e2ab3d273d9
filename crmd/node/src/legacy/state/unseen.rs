//! Services that ran on a node when the log forgot their history. They may run there until that node says otherwise,
//! also where no plan would ask it.

use std::collections::BTreeSet;

use rota_cib::change::{Change, OperationFilter};
use rota_cib::status::ResourceHistory;
use rota_ids::{NodeName, Text, WallTime, strip_instance_suffix};

use crate::legacy::book;
use crate::protocol::entry::OperationResult;
use crate::protocol::level::{ACTIVE_UNTIL_PROBED, MONITOR_HISTORY_CLEANUP};

use crate::state::{ApplyError, ClusterState};

/// Histories of what may run, with their nodes.
pub(crate) type Known = Vec<(NodeName, ResourceHistory)>;

impl ClusterState {
    /// Resources that are looked for on a node whatever `resource-discovery` says. (A blocked stop was cleaned up
    /// where nobody was to look, and the service started beside itself.)
    pub(crate) fn legacy_doubted(&self) -> BTreeSet<(Text, NodeName)> {
        let unseen = self
            .legacy
            .unseen
            .iter()
            .flat_map(|(node, all)| all.iter().map(move |one| (one, node)));
        let unseen = unseen.map(|(one, node)| (one.id.clone(), node.clone()));
        unseen.chain(self.legacy.may_have_arrived.iter().cloned()).collect()
    }

    /// What may run, and is perhaps forgotten by this change.
    pub(crate) fn known_before(&self, change: &Change) -> Known {
        let only = match change {
            _ if self.feature_level() < ACTIVE_UNTIL_PROBED => return Known::new(),
            Change::ForgetOperations { filter: OperationFilter::Repeated { .. }, .. } => {
                return Known::new();
            }
            Change::ForgetOperations { resource, .. } => Some(strip_instance_suffix(resource)),
            Change::ClearTransient { .. } | Change::NodeGone { .. } => None,
            _ => return Known::new(),
        };
        let is_meant =
            |one: &&ResourceHistory| only.is_none_or(|only| only == strip_instance_suffix(&one.id));
        let names = self.roster.values().map(|member| &member.name);
        let on = |name| self.legacy_services_on(name).filter(is_meant).map(move |one| (name, one));
        names.flat_map(on).map(|(name, one)| (name.clone(), one.clone())).collect()
    }

    /// Forgets all of that of which only monitors are on record now, so that it is looked for. Plans would take it for
    /// watched, and no answer would be believed: see [`book::says_too_little`]. (A start had failed, was ignored and
    /// had expired. The service died, and stayed dead.)
    pub(crate) fn forget_what_is_only_watched(
        &mut self,
        known: &Known,
        at: WallTime,
    ) -> Result<(), ApplyError> {
        for (name, one) in known {
            if let Some(node) = self.node_named(name).map(|member| member.id)
                && self.feature_level() >= MONITOR_HISTORY_CLEANUP
                && book::is_only_watched(&self.cib, name, &one.id)
            {
                self.change(&book::forget_history(node, &one.id), at)?;
            }
        }
        Ok(())
    }

    /// Keeps of that what has no history now. What was deleted its node looks for by itself (`node/strays.rs`).
    pub(crate) fn keep_the_unseen(&mut self, known: Known, at: WallTime) -> Result<(), ApplyError> {
        for (node, one) in known {
            let config = &self.cib.config;
            if book::has_history(&self.cib, &node, &one.id)
                || config.top_level_resource(strip_instance_suffix(&one.id)).is_none()
            {
                continue;
            }
            if book::is_surplus(config, &one.id) {
                self.find_surplus(&node, one, at)?;
                continue;
            }
            let unseen = self.legacy.unseen.entry(node).or_default();
            unseen.retain(|old| old.id != one.id);
            unseen.push(one);
        }
        Ok(())
    }

    /// The configuration has changed: some are no longer looked for. Who is about to leave keeps all.
    pub(crate) fn legacy_configuration_changed(&mut self, at: WallTime) -> Result<(), ApplyError> {
        if self.feature_level() < ACTIVE_UNTIL_PROBED {
            return Ok(());
        }
        let stays = |name: &NodeName| {
            self.node_named(name).is_some_and(|member| {
                self.view.members.contains_key(&member.id)
                    && !book::has_shutdown_request(&self.cib, member.id)
            })
        };
        let staying: Vec<NodeName> =
            self.legacy.unseen.keys().filter(|name| stays(name)).cloned().collect();
        for node in staying {
            let all = self.legacy.unseen.remove(&node).unwrap_or_default();
            self.keep_the_unseen(all.into_iter().map(|one| (node.clone(), one)).collect(), at)?;
        }
        Ok(())
    }

    /// No plan looks for an instance that its clone has no more: it counts as found, and is stopped. (It stayed
    /// promoted beside its successor.)
    fn find_surplus(
        &mut self,
        node: &NodeName,
        one: ResourceHistory,
        at: WallTime,
    ) -> Result<(), ApplyError> {
        let Some(id) = self.node_named(node).map(|member| member.id) else { return Ok(()) };
        self.write_history(id, &book::found_in_its_role(&self.cib.config, one), at)
    }

    /// The deleted history of a result's resource on its node, if it showed the resource active.
    pub(crate) fn unseen_of(&self, result: &OperationResult) -> Option<&ResourceHistory> {
        self.legacy.unseen.get(&result.node)?.iter().find(|history| history.id == result.resource)
    }

    /// A result says anew what a resource is on its node.
    pub(crate) fn note_what_is_seen(&mut self, result: &OperationResult) {
        let says_it = result.recorded && result.record.interval_ms == 0;
        if let Some(unseen) = self.legacy.unseen.get_mut(&result.node).filter(|_| says_it) {
            unseen.retain(|one| one.id != result.resource);
        }
    }
}
