//! Completes the restarts whose command has died.
//!
//! `rota resource restart` bans a resource, and removes the bans as soon as it has stopped. If the command or its host
//! does not live that long, the DC removes them, so that the service starts again.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::change::{Author, Change, Configure, Edit, diff};
use rota_cib::constraint::{Constraint, RESTART_BAN_PREFIX};
use rota_cib::nvset::NvSet;
use rota_cib::remote::history_ids;
use rota_cib::resource::{Primitive, Resource};
use rota_cib::{Config, Text};
use rota_types::Moment;

use crate::context::Context;
use crate::limits::ABANDONED_RESTART_WAIT;
use crate::protocol::entry::Entry;
use crate::state::ClusterState;

/// The restarts in the configuration, on the DC.
#[derive(Default)]
pub(crate) struct Restarts {
    /// By the id of the restarted resource.
    pending: BTreeMap<Text, Restart>,
    /// The epochs of the configuration from which `pending` was read.
    config_epochs: Option<(u64, u64)>,
}

#[derive(Default)]
struct Restart {
    /// The ids of the resource's instances.
    instances: Vec<Text>,
    /// The nodes that it is banned from. None are named if it is stopped everywhere with a `target-role`.
    nodes: BTreeSet<Text>,
    /// Since when nothing has been left to stop.
    stopped_since: Option<Moment>,
}

impl Restarts {
    /// Proposes to remove the bans that have outlasted their purpose. If the cluster `is_idle`, an instance that is
    /// still active cannot be stopped, and must not keep the others down.
    pub fn advance(&mut self, is_idle: bool, cx: &mut Context) {
        self.read_configuration(&cx.state);
        let (now, mut abandoned) = (cx.now.moment, BTreeSet::new());
        for (id, restart) in &mut self.pending {
            let has_stopped = is_idle || !restart.may_be_active(&cx.state);
            restart.stopped_since = has_stopped.then(|| restart.stopped_since.unwrap_or(now));
            // A removal that is refused is repeated after the same wait.
            if restart
                .stopped_since
                .take_if(|it| now.since(*it) >= ABANDONED_RESTART_WAIT)
                .is_some()
            {
                abandoned.insert(id.clone());
            }
        }
        if !abandoned.is_empty() {
            cx.propose(Entry::Change(removal(&abandoned, cx)));
        }
    }

    fn read_configuration(&mut self, state: &ClusterState) {
        let (header, config) = (&state.cib.header, &state.cib.config);
        let epochs = (header.version.admin_epoch, header.edited.unwrap_or(header.version.epoch));
        if self.config_epochs.replace(epochs) == Some(epochs) {
            return;
        }
        let known = std::mem::take(&mut self.pending);
        for (id, node) in config.constraints.iter().filter_map(restart_ban) {
            self.pending.entry(id.clone()).or_default().nodes.insert(node.into());
        }
        for primitive in config.all_primitives().filter(|it| it.meta.iter().any(is_restart_set)) {
            self.pending.insert(primitive.id.clone(), Restart::default());
        }
        for (id, restart) in &mut self.pending {
            restart.instances = instance_ids(config, id);
            // Unrelated changes must not prolong the wait.
            restart.stopped_since = known.get(id).and_then(|it| it.stopped_since);
        }
    }
}

impl Restart {
    fn may_be_active(&self, state: &ClusterState) -> bool {
        let table = state.instance_table();
        let is_banned = |node| {
            self.nodes.is_empty() || state.name_of(node).is_none_or(|it| self.nodes.contains(&it.0))
        };
        let mut rows = self.instances.iter().flat_map(|id| table.rows_of(id));
        rows.any(|(key, row)| row.may_be_active() && is_banned(key.node))
    }
}

/// The resource and the node of a restart's ban.
fn restart_ban(constraint: &Constraint) -> Option<(&Text, &str)> {
    let Constraint::Location(location) = constraint else { return None };
    let id = location.rsc.as_ref()?;
    let rest = location.id.strip_prefix(RESTART_BAN_PREFIX)?.strip_prefix(id.as_str())?;
    Some((id, rest.strip_prefix("-on-")?))
}

fn is_restart_set(set: &NvSet) -> bool {
    set.id.as_ref().is_some_and(|id| id.starts_with(RESTART_BAN_PREFIX))
}

fn instance_ids(config: &Config, id: &Text) -> Vec<Text> {
    match config.top_level_resource(id) {
        Some(top @ Resource::Bundle(_)) => history_ids(top),
        Some(top) if top.primitives().iter().all(|it| it.id != *id) => history_ids(top),
        _ => vec![id.clone()],
    }
}

/// The change that ends the restarts of these resources.
fn removal(ids: &BTreeSet<Text>, cx: &Context) -> Change {
    let cib = &cx.state.cib;
    let mut config = cib.config.clone();
    config.constraints.retain(|it| restart_ban(it).is_none_or(|(id, _)| !ids.contains(id)));
    let primitives = config.resources.iter_mut().flat_map(Resource::primitives_mut);
    for Primitive { meta, .. } in primitives.filter(|it| ids.contains(&it.id)) {
        meta.retain(|set| !is_restart_set(set));
    }
    let edits = diff(&cib.config, &config);
    // Only a rewritten resource could undo a concurrent change. Otherwise a steady writer must not delay the start.
    let base = edits.iter().any(|it| matches!(it, Edit::Put { .. })).then_some(cib.header.version);
    let author = Author {
        origin: cx.config.name.0.clone(),
        client: "rotad".into(),
        user: "hacluster".into(),
    };
    Change::Configure(Configure { base, edits, force: true, author })
}
