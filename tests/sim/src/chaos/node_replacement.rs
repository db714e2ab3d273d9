//! Hosts that are removed from the cluster, and then replaced or reused.

use crate::bmc::BmcBehaviour;
use crate::chaos::FaultEvent;
use crate::client::ClientAction;
use crate::clock::SECOND;
use crate::disk::SimDisk;
use crate::world::{SimEvent, World};

/// The delay between a shutdown or failure and the removal.
const REMOVAL_DELAY: u64 = 15 * SECOND;

/// The delay between a failure and its manual confirmation.
const CONFIRMATION_DELAY: u64 = 8 * SECOND;

impl World {
    /// Stops or kills a host, removes it, and adds it as a new node. Only one at a time, and never the first, whose
    /// attributes hold the acknowledged client writes.
    pub(super) fn inject_node_replacement(&mut self, host: usize) {
        let all_there = self.hosts.iter().all(|host| host.disk.provisioned);
        if host == 0 || !all_there || !self.client.configured {
            return;
        }
        self.log(format!("* {} is to be replaced", self.name(host)));
        if self.rng.chance(400) {
            // The BMC fails too, or fencing would power the host on again.
            self.hosts[host].bmc = BmcBehaviour::Dead;
            self.power_off(host);
            self.schedule(CONFIRMATION_DELAY, SimEvent::Client(ClientAction::Confirm(host)));
            self.schedule(2 * REMOVAL_DELAY, SimEvent::Undo(FaultEvent::Card(host)));
        } else {
            self.run_client_action(ClientAction::Leave(host));
        }
        self.schedule(REMOVAL_DELAY, SimEvent::Client(ClientAction::Remove(host)));
        self.schedule(3 * REMOVAL_DELAY, SimEvent::Undo(FaultEvent::Return(host)));
        self.schedule(3 * REMOVAL_DELAY, SimEvent::Undo(FaultEvent::PowerOn(host)));
    }

    /// Wipes the disk of a removed host, and has it join again.
    pub(crate) fn on_node_removed(&mut self, host: usize) {
        self.log(format!("* {} was removed, and is wiped", self.name(host)));
        self.record_removal();
        self.terminate_daemon(host);
        let is_in_use = !self.hosts[host].run.services.active.is_empty();
        if is_in_use || self.rng.chance(500) {
            self.power_off(host);
        } else {
            self.fake_foreign_runtime_state(host);
        }
        self.provisional_writes.remove(&host);
        self.discard_forked_writes(host);
        let machine = &mut self.hosts[host];
        machine.disk.provisioned = false;
        machine.disk.roster.clear();
        machine.off_by_card = false;
        machine.departed = false;
        let back = self.rng.between(SECOND, 20 * SECOND);
        self.schedule(back / 2, SimEvent::Undo(FaultEvent::PowerOn(host)));
        self.schedule(back, SimEvent::Client(ClientAction::Token(host)));
    }

    /// Makes the host's runtime state look like that of another cluster.
    fn fake_foreign_runtime_state(&mut self, host: usize) {
        let Some(memory) = &mut self.hosts[host].run.memory else { return };
        let named = (0..memory.len())
            .filter(|at| memory[*at..].starts_with(crate::host::ENCODED_CLUSTER_NAME));
        for at in named.collect::<Vec<_>>() {
            memory[at + 1] = b'S';
        }
    }

    /// A removed host has been admitted again.
    pub(crate) fn on_node_readmitted(
        &mut self,
        host: usize,
        newcomer: &rota_engine::entry::Member,
    ) {
        let number = self.next_serial();
        let machine = &mut self.hosts[host];
        machine.id = newcomer.id;
        machine.disk.log = SimDisk::new(u64::from(newcomer.id.0), 2_000 + number);
    }

    /// Adds a host to the cluster again if it is not a node.
    pub(crate) fn ensure_member(&mut self, host: usize) {
        let leader = self.leaders().first().map(|(leader, _)| *leader);
        let daemon = leader.and_then(|leader| self.hosts[leader].daemon.as_ref());
        let Some(roster) = daemon.map(|daemon| &daemon.node.state().roster) else { return };
        let (id, name) = (self.hosts[host].id, self.hosts[host].name.clone());
        let known = roster.values().find(|member| member.name == name).map(|member| member.id);
        match known {
            Some(known) if known == id && self.hosts[host].disk.provisioned => {}
            // It was admitted but the reply was lost, so that ID is unusable.
            Some(_) => self.run_client_action(ClientAction::Remove(host)),
            None if self.hosts[host].disk.provisioned => self.on_node_removed(host),
            None => self.run_client_action(ClientAction::Token(host)),
        }
    }
}
