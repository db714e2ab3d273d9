//! Checks the invariant of the instance table against what really runs.

use rota_ids::{NodeId, NodeName};
use rota_node::table::{Key, Role, Table};

use crate::agents::Services;
use crate::world::World;

/// The table at the highest log index that any replica has applied.
#[derive(Default)]
pub(crate) struct LatestTable {
    index: u64,
    pub table: Option<Table>,
}

impl World {
    /// Takes this host's table, if it is the most recent one.
    pub(crate) fn note_table(&mut self, place: usize) {
        let Some(daemon) = &self.hosts[place].daemon else { return };
        let index = daemon.node.replica().applied().0;
        if index > self.checks.latest.index {
            let state = daemon.node.state();
            // Actions from before the activation end before their executor registers.
            let is_complete = |table: &&Table| {
                let mut members = state.view.members.iter();
                self.checks.latest.table.is_some()
                    || state.unclean.is_empty()
                        && members.all(|(node, life)| table.is_registered(*node, *life))
            };
            self.checks.latest =
                LatestTable { index, table: state.table().filter(is_complete).cloned() };
            (0..self.hosts.len()).for_each(|host| self.check_table(host));
            self.check_remote_tables();
        }
    }

    /// Whatever an agent has started or promoted on this host, the table considers possible.
    pub(crate) fn check_table(&mut self, place: usize) {
        // Without fencing the cluster guesses, and a planted bug is for another checker to find.
        let applies = self.setup.fences && self.bug.is_none();
        let Some(table) = self.checks.latest.table.as_ref().filter(|_| applies) else { return };
        let host = &mut self.hosts[place];
        if let Some(what) = hidden(table, (host.id, &host.name), &mut host.run.services) {
            self.violated(what);
        }
    }
}

/// A role that an agent has brought about on a node, and that the table rules out.
pub(crate) fn hidden(
    table: &Table,
    (node, host): (NodeId, &NodeName),
    services: &mut Services,
) -> Option<String> {
    services.activated.retain(|name, role| {
        *role = if services.promoted.contains(name) { *role } else { Role::Started };
        services.active.contains(name)
    });
    services.activated.iter().find_map(|(name, role)| {
        let possible = table.get(&Key { node, name: name.clone() }).map(|it| it.possible());
        let is_hidden = possible.is_none_or(|roles| roles.highest() < *role);
        is_hidden
            .then(|| format!("{name} is {role:?} on {host}, and the table allows {possible:?}"))
    })
}
