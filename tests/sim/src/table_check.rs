//! Checks the invariant of the instance table against what really runs.

use rota_engine::table::{InstanceTable, Key, Role};
use rota_types::{NodeId, NodeName};

use crate::agents::HostServices;
use crate::world::World;

/// The table at the highest log index that any replica has applied.
#[derive(Default)]
pub(crate) struct LatestTable {
    pub index: u64,
    pub table: Option<InstanceTable>,
}

impl World {
    /// Takes this host's table, if it is the most recent one.
    pub(crate) fn update_latest_table(&mut self, host_index: usize) {
        let Some(daemon) = &self.hosts[host_index].daemon else { return };
        let index = daemon.node.replica().applied_index().0;
        if index > self.checks.latest_table.index {
            let state = daemon.node.state();
            self.checks.latest_table =
                LatestTable { index, table: Some(state.instance_table().clone()) };
            (0..self.hosts.len()).for_each(|host| self.check_instance_table(host));
            self.check_remote_tables();
        }
    }

    /// Whatever an agent has started or promoted on this host, the table considers possible.
    pub(crate) fn check_instance_table(&mut self, host_index: usize) {
        // Without fencing the cluster guesses, a fork has no latest table, and a planted bug is for another checker to find. Operator runs keep
        // the truth by service, and the table by resource.
        let applies =
            self.setup.fences && !self.may_fork() && self.bug.is_none() && self.operator.is_none();
        let Some(table) = self.checks.latest_table.table.as_ref().filter(|_| applies) else {
            return;
        };
        let host = &mut self.hosts[host_index];
        if let Some(description) =
            find_untracked_role(table, (host.id, &host.name), &mut host.run.services)
        {
            self.record_violation(description);
        }
    }
}

/// A role that an agent has brought about on a node, and that the table rules out.
pub(crate) fn find_untracked_role(
    table: &InstanceTable,
    (node, host): (NodeId, &NodeName),
    services: &mut HostServices,
) -> Option<String> {
    services.activated.retain(|name, role| {
        *role = if services.promoted.contains(name) { *role } else { Role::Started };
        services.active.contains(name)
    });
    services.activated.iter().find_map(|(name, role)| {
        let possible = table.get(&Key { node, name: name.clone() }).map(|it| it.possible_roles());
        let is_hidden = possible.is_none_or(|roles| roles.highest() < *role);
        is_hidden
            .then(|| format!("{name} is {role:?} on {host}, and the table allows {possible:?}"))
    })
}
