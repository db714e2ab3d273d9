//! What deleted resources need until they have stopped.
//!
//! Without its ordering and its timeout, a stop can fail and get the node fenced: a file system may still be in use, or
//! a database may need more than the default timeout. The parameters are in the instance table.

mod orderings;

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::change::{Change, ConfigSection, Edit, Item};
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::remote::history_ids;
use rota_cib::resource::{
    AgentClass, Clone_, CloneChild, Operation, Operations, Primitive, Resource,
};
use rota_cib::validate::unsupported::is_remote;
use rota_cib::{Config, Text};
use rota_types::OpKind;
use serde::{Deserialize, Serialize};

use crate::table::InstanceTable;

/// The meta attributes that would keep a deleted resource from stopping, or would define a node.
const DROPPED_META: [&str; 5] =
    ["is-managed", "maintenance", "target-role", "remote-node", "container"];

/// An ordering of an earlier configuration in which a deleted resource takes part.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct StopOrdering {
    pub first: Vec<Text>,
    pub first_action: Text,
    pub then: Vec<Text>,
    pub then_action: Text,
    /// Whether a blocked first action blocks the other.
    pub is_mandatory: bool,
}

/// The deleted resources that may still be active.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Deletions {
    /// Each primitive, with its options as a top-level resource. Fence devices, connections and the parts of
    /// bundles have none.
    resources: BTreeMap<Text, Option<Resource>>,
    orderings: Vec<StopOrdering>,
}

impl Deletions {
    pub fn is_empty(&self) -> bool {
        self.resources.is_empty()
    }

    pub fn orderings(&self) -> &[StopOrdering] {
        &self.orderings
    }

    /// Records the active resources that `before` has and `after` lacks.
    pub fn record(&mut self, before: &Config, after: &Config, table: &InstanceTable) {
        let remaining = leaf_ids(after);
        let mut deleted = BTreeSet::new();
        for top in &before.resources {
            let gone = leaves(top).into_iter().filter(|id| !remaining.contains(id));
            for id in gone.filter(|id| may_be_active(table, id)) {
                // Deleting a blocked resource by force is a way to retry its stop, so `on-fail` must not outlast that.
                let options = retained_options(before, top, &id);
                self.resources.insert(id.clone(), options.filter(|_| !has_failed_stop(table, &id)));
                deleted.insert(id);
            }
        }
        if !deleted.is_empty() {
            self.orderings.extend(orderings::involving(before, &deleted, &remaining));
        }
    }

    /// Forgets the resources that have stopped, or are configured again.
    pub fn forget_ended(&mut self, config: &Config, table: &InstanceTable) {
        if self.is_empty() {
            return;
        }
        let configured = leaf_ids(config);
        self.resources.retain(|id, _| !configured.contains(id) && may_be_active(table, id));
        let is_retained = |id| self.resources.contains_key(id);
        let needed =
            self.orderings.iter().filter(|it| it.first.iter().chain(&it.then).any(is_retained));
        self.orderings = needed.cloned().collect();
    }

    /// The resources that the scheduler adds to `config`. One whose id is in use again stops with the default options.
    pub fn resources_beside(&self, config: &Config) -> Vec<Resource> {
        if self.is_empty() {
            return Vec::new();
        }
        let mut used: BTreeSet<Text> = config.resources.iter().flat_map(history_ids).collect();
        let retained = self.resources.values().flatten();
        let free = retained.filter(|it| it.ids().into_iter().all(|id| used.insert(id.into())));
        free.cloned().collect()
    }
}

/// Whether a change can remove a primitive. Most cannot, and then no copy of the configuration is needed.
pub(crate) fn may_delete(change: &Change, config: &Config) -> bool {
    let Change::Configure(request) = change else {
        return matches!(change, Change::ReplaceConfig(_));
    };
    let is_parent = |it: &Resource| !matches!(it, Resource::Primitive(_));
    let parents = config.resources.iter().filter(|it| is_parent(it));
    let parents: BTreeSet<&Text> = parents.map(Resource::id).collect();
    request.edits.iter().any(|edit| match edit {
        Edit::Put { item, .. } => {
            matches!(&**item, Item::Resource(it) if is_parent(it) || parents.contains(it.id()))
        }
        Edit::Remove { list, .. } => *list == ConfigSection::Resources,
        Edit::ReplaceAll(_) => true,
        Edit::SetProperties { .. } => false,
    })
}

fn may_be_active(table: &InstanceTable, id: &str) -> bool {
    table.rows_of(id).any(|(_, row)| row.may_be_active())
}

fn has_failed_stop(table: &InstanceTable, id: &str) -> bool {
    let mut failures =
        table.rows_of(id).flat_map(|(key, row)| table.records(key).open_failures(row));
    failures.any(|it| it.kind() == OpKind::Stop)
}

/// The ids under which a top-level resource has instances.
fn leaves(top: &Resource) -> Vec<Text> {
    match top {
        Resource::Bundle(bundle) => {
            history_ids(top).into_iter().filter(|id| *id != bundle.id).collect()
        }
        _ => top.primitives().iter().map(|it| it.id.clone()).collect(),
    }
}

fn leaf_ids(config: &Config) -> BTreeSet<Text> {
    config.resources.iter().flat_map(leaves).collect()
}

/// A member of `top` on its own, with only what its stop depends on. An instance of a clone stays one, because its agent
/// may rely on notifications.
fn retained_options(config: &Config, top: &Resource, id: &Text) -> Option<Resource> {
    let own = top.primitives().iter().find(|it| it.id == *id)?;
    let template = config.templates.iter().find(|it| own.template.as_ref() == Some(&it.id));
    let agent = template.unwrap_or(own);
    if matches!(top, Resource::Bundle(_))
        || is_remote(agent)
        || agent.class == Some(AgentClass::Stonith)
    {
        return None;
    }
    let layers = || template.into_iter().chain([own]);
    let ops = layers().rev().flat_map(|it| &it.operations.ops).filter(|op| !op.recurs());
    let retain = |op: &Operation| Operation {
        parameters: Vec::new(),
        meta: retained_meta(&op.meta),
        ..op.clone()
    };
    let primitive = Primitive {
        id: id.clone(),
        class: agent.class.clone(),
        provider: agent.provider.clone(),
        agent: agent.agent.clone(),
        template: None,
        description: None,
        parameters: Vec::new(),
        meta: layers().flat_map(|it| retained_meta(&it.meta)).collect(),
        utilization: Vec::new(),
        operations: Operations { ops: ops.map(retain).collect(), ..Operations::default() },
    };
    Some(match top {
        Resource::Clone(clone) => Resource::Clone(Clone_ {
            id: format!("{id}-deleted").into(),
            written_as_master: clone.written_as_master,
            description: None,
            parameters: Vec::new(),
            meta: retained_meta(&clone.meta),
            child: CloneChild::Primitive(primitive),
        }),
        _ => primitive.into(),
    })
}

/// The unconditional values, without their ids, which the new configuration may use.
fn retained_meta(sets: &[NvSet]) -> Vec<NvSet> {
    let is_kept = |pair: &&NvPair| {
        pair.id_ref.is_none() && pair.name.as_deref().is_some_and(|it| !DROPPED_META.contains(&it))
    };
    let retain = |set: &NvSet| {
        let pairs = set.pairs.iter().filter(is_kept).map(|it| NvPair { id: None, ..it.clone() });
        NvSet { score: set.score, pairs: pairs.collect(), ..NvSet::default() }
    };
    sets.iter().filter(|set| set.rule.is_none()).map(retain).collect()
}
