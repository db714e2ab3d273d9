//! An administrator's procedures in a cluster with remote nodes, and the harm that they must not do.

use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Configure, Lifetime, NewValue, OperationFilter, diff,
};
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::resource::{Primitive, Resource};
use rota_engine::state::ClusterState;
use rota_raft::Replica;
use rota_types::Text;

use crate::clock::{self, MS, SECOND};
use crate::setup::edits_from_xml;
use crate::world::World;

/// The setting that puts a remote or guest node in maintenance.
#[derive(Clone, Copy, Debug)]
pub enum MaintenanceScope {
    /// The `maintenance-mode` property.
    Cluster,
    /// The node's `maintenance` attribute.
    Node,
    /// `is-managed=false` on a host's connection or a guest's parent.
    Unmanaged,
    /// `maintenance=true` on that resource.
    Resource,
}

impl MaintenanceScope {
    /// All settings.
    pub const ALL: [Self; 4] = [Self::Cluster, Self::Node, Self::Unmanaged, Self::Resource];
}

impl World {
    /// Changes the definition of a primitive.
    pub fn edit_primitive(&mut self, id: &str, edit: impl FnMut(&mut Primitive)) {
        let Some(before) = self.cib().map(|cib| &cib.config) else { return };
        let mut after = before.clone();
        after
            .resources
            .iter_mut()
            .flat_map(Resource::primitives_mut)
            .filter(|it| it.id == id)
            .for_each(edit);
        let edits = diff(before, &after);
        self.submit_change(Change::Configure(Configure { edits, ..Configure::default() }));
    }

    /// Sets a boolean meta attribute of a primitive, in place of the one that the previous call set.
    pub fn set_meta_flag(&mut self, resource: &str, name: &str, value: bool) {
        let id = Some(Text::from(format!("{resource}-flags")));
        let pair = NvPair {
            id: Some(format!("{resource}-flag").into()),
            name: Some(name.into()),
            value: Some(value.to_string().into()),
            ..NvPair::default()
        };
        self.edit_primitive(resource, |it| {
            it.meta.retain(|set| set.id != id);
            it.meta.push(NvSet { id: id.clone(), pairs: vec![pair.clone()], ..NvSet::default() });
        });
    }

    /// Begins or ends the maintenance of a remote or guest node.
    pub fn set_remote_maintenance(
        &mut self,
        remote_index: usize,
        scope: MaintenanceScope,
        on: bool,
    ) {
        let host = &self.remotes.hosts[remote_index];
        let (name, resource) =
            (host.name.0.clone(), host.parent.as_ref().unwrap_or(&host.name.0).clone());
        self.log(format!("* administrator: maintenance of {name} ({scope:?}): {on}"));
        match scope {
            MaintenanceScope::Cluster => self.set_property("maintenance-mode", &on.to_string()),
            MaintenanceScope::Unmanaged => self.set_meta_flag(&resource, "is-managed", !on),
            MaintenanceScope::Resource => self.set_meta_flag(&resource, "maintenance", on),
            MaintenanceScope::Node => {
                let entry =
                    self.cib().and_then(|cib| cib.config.nodes.iter().find(|it| it.uname == name));
                let Some(node) = entry.map(|it| it.id.clone()) else { return };
                self.submit_change(Change::SetAttribute(AttributeChange {
                    node,
                    name: "maintenance".into(),
                    value: NewValue::Set(on.to_string().into()),
                    lifetime: Lifetime::Forever,
                    kind: AttributeKind::Plain,
                    set: None,
                }));
            }
        }
    }

    /// Stops a node's daemon during maintenance, as for a package update. Any effect on a service is a violation.
    pub fn update_remote_daemon(&mut self, remote_index: usize, scope: MaintenanceScope) {
        self.expect_no_harm(&format!("an update in maintenance ({scope:?})"), |world| {
            world.set_remote_maintenance(remote_index, scope, true);
            world.run_for(5 * SECOND);
            world.shut_down_remote(remote_index);
            world.run_for(20 * SECOND);
            if world.remotes.hosts[remote_index].daemon.is_some() {
                world.record_violation("a remote daemon in maintenance did not exit");
            }
            world.repair_remote(remote_index);
            world.run_for(8 * SECOND);
            world.set_remote_maintenance(remote_index, scope, false);
        });
    }

    /// Refreshes resources one after another. Any effect on a service is a violation.
    pub fn refresh_resources(&mut self, resources: &[Text]) {
        self.expect_no_harm(&format!("a refresh of {resources:?}"), |world| {
            for resource in resources.iter().cloned() {
                world.submit_change(Change::ForgetOperations {
                    resource,
                    node: None,
                    filter: OperationFilter::All,
                });
                let pause = world.rng.between(MS, 200 * MS);
                world.run_for(pause);
            }
        });
    }

    fn expect_no_harm(&mut self, description: &str, procedure: impl FnOnce(&mut Self)) {
        let observe = |world: &Self| {
            let hosts = world
                .remotes
                .hosts
                .iter()
                .map(|it| (it.boot, it.services.active.clone(), it.services.promoted.clone()));
            (world.remotes.starts, hosts.collect::<Vec<_>>())
        };
        let before = observe(self);
        procedure(self);
        self.run_for(10 * SECOND);
        let after = observe(self);
        if after != before {
            self.record_violation(format!(
                "{description} disturbed the remote nodes: {before:?} became {after:?}"
            ));
        }
    }

    pub(super) fn check_fencing_is_justified(&mut self, remote_index: usize) {
        let host = &self.remotes.hosts[remote_index];
        if self.remotes.judges_fencing && host.daemon.is_some() && self.now > host.suspect_until {
            self.record_violation(format!("{} was fenced without a fault", host.name));
        }
    }

    /// The first member's cluster state, for [`Self::recover_from`]; empty if its daemon is down.
    pub fn encoded_state(&self) -> Vec<u8> {
        self.hosts[0]
            .daemon
            .as_ref()
            .and_then(|it| it.node.state().encode().ok())
            .unwrap_or_default()
    }

    /// Destroys all members, and recovers the first from an earlier state. The others then join as new nodes.
    pub fn recover_from(&mut self, state: &[u8]) {
        self.log("* administrator: the cluster is recovered from an earlier state".into());
        (0..self.hosts.len()).for_each(|host| self.power_off(host));
        if let Err(error) = self.install_recovered_log(state) {
            return self.record_violation(format!("the recovery failed: {error}"));
        }
        self.checks.forget_acked_writes();
        // The new instance table learns of these services only from its probes.
        self.remotes.hosts.iter_mut().for_each(|host| host.services.activated.clear());
        (1..self.hosts.len()).for_each(|host| self.on_node_removed(host));
        self.power_on(0, SECOND);
    }

    /// Powers off the only member, and boots it with an earlier log.
    pub fn restore_sole_member(&mut self, log: crate::disk::SimDisk) {
        self.log("* administrator: the member is restored from a disk image".into());
        self.power_off(0);
        self.hosts[0].disk.log = log;
        // The checkers remember the lost entries, and the earlier table knows of no later start.
        self.checks = crate::checks::SafetyChecker::new(&self.setup);
        self.remotes.hosts.iter_mut().for_each(|host| host.services.activated.clear());
        self.power_on(0, SECOND);
    }

    /// Adds the contents of a `configuration` element.
    pub fn configure_xml(&mut self, xml: &str) {
        let edits = edits_from_xml(&format!("<cib><configuration>{xml}</configuration></cib>"));
        self.submit_change(Change::Configure(Configure { edits, ..Configure::default() }));
    }

    fn install_recovered_log(&mut self, state: &[u8]) -> Result<(), Box<dyn std::error::Error>> {
        let (id, at) = (self.hosts[0].id, clock::wall_clock(self.now, 0));
        let (state, _) = ClusterState::decode(state)?.recover_single_node(id, at);
        let log = crate::disk::SimDisk::new(u64::from(id.0), 2_000 + self.next_serial());
        // The checkers remember the terms and indexes of the lost log.
        let end = rota_engine::beyond_lost_log(rota_raft::Position {
            term: rota_types::Term(0),
            index: rota_raft::LogIndex(0),
        });
        Replica::bootstrap_after(
            rota_raft::Config::new(id),
            log.clone(),
            state.encode()?,
            end.index,
            end.term,
        )?;
        self.hosts[0].disk.log = log;
        self.hosts[0].disk.roster = state.roster.values().cloned().collect();
        Ok(())
    }
}
