//! Hosts that are taken out of the cluster for good, and replaced or used again.

use crate::chaos::Undo;
use crate::client::Step;
use crate::clock::SECOND;
use crate::disk::SimDisk;
use crate::fence::Mood;
use crate::world::{What, World};

/// How long an administrator waits between a goodbye, or a death, and the removal.
const REMOVED_AFTER: u64 = 15 * SECOND;

/// How long after a death somebody vouches for it.
const CONFIRMED_AFTER: u64 = 8 * SECOND;

impl World {
    /// A host leaves or dies for good, is removed, and comes back as a new node. One at a time, and never
    /// the first one: what clients were promised is written there.
    pub(super) fn strike_member(&mut self, host: usize) {
        let all_there = self.hosts.iter().all(|host| host.disk.provisioned);
        if host == 0 || !all_there || !self.client.configured {
            return;
        }
        self.tell(format!("* {} is to be replaced", self.name(host)));
        if self.rng.chance(400) {
            // With its card, or it would be switched on again. Somebody has looked.
            self.hosts[host].card = Mood::Dead;
            self.power_off(host);
            self.later(CONFIRMED_AFTER, What::Client(Step::Confirm(host)));
            self.later(2 * REMOVED_AFTER, What::Undo(Undo::Card(host)));
        } else {
            self.client_step(Step::Leave(host));
        }
        self.later(REMOVED_AFTER, What::Client(Step::Remove(host)));
        self.later(3 * REMOVED_AFTER, What::Undo(Undo::Return(host)));
        self.later(3 * REMOVED_AFTER, What::Undo(Undo::PowerOn(host)));
    }

    /// The cluster has forgotten this host: its disk is wiped, and it joins anew.
    pub(crate) fn was_removed(&mut self, host: usize) {
        self.tell(format!("* {} was removed, and is wiped", self.name(host)));
        self.daemon_gone(host);
        let is_in_use = !self.hosts[host].run.services.active.is_empty();
        if is_in_use || self.rng.chance(500) {
            self.power_off(host);
        } else {
            self.was_in_another_cluster(host);
        }
        let machine = &mut self.hosts[host];
        machine.disk.provisioned = false;
        machine.disk.roster.clear();
        machine.off_by_card = false;
        machine.departed = false;
        let back = self.rng.between(SECOND, 20 * SECOND);
        self.later(back / 2, What::Undo(Undo::PowerOn(host)));
        self.later(back, What::Client(Step::Token(host)));
    }

    /// It was a node of a cluster of another name since its boot: what its daemon remembers is of
    /// that one.
    fn was_in_another_cluster(&mut self, host: usize) {
        let Some(memory) = &mut self.hosts[host].run.memory else { return };
        let named =
            (0..memory.len()).filter(|at| memory[*at..].starts_with(crate::host::OWN_CLUSTER));
        for at in named.collect::<Vec<_>>() {
            memory[at + 1] = b'S';
        }
    }

    /// A removed host was let in again.
    pub(crate) fn is_new_member(&mut self, host: usize, newcomer: &rota_node::entry::Member) {
        let number = self.next_serial();
        let machine = &mut self.hosts[host];
        machine.id = newcomer.id;
        machine.disk.log = SimDisk::new(u64::from(newcomer.id.0), 2_000 + number);
    }

    /// An administrator looks whether a host is a node, and makes it one again if it is not.
    pub(crate) fn see_to_membership(&mut self, host: usize) {
        let leader = self.leaders().first().map(|(leader, _)| *leader);
        let daemon = leader.and_then(|leader| self.hosts[leader].daemon.as_ref());
        let Some(roster) = daemon.map(|daemon| &daemon.node.state().roster) else { return };
        let (id, name) = (self.hosts[host].id, self.hosts[host].name.clone());
        let known = roster.values().find(|member| member.name == name).map(|member| member.id);
        match known {
            Some(known) if known == id && self.hosts[host].disk.provisioned => {}
            // Let in, and the answer was lost: nobody will ever use that number.
            Some(_) => self.client_step(Step::Remove(host)),
            None if self.hosts[host].disk.provisioned => self.was_removed(host),
            None => self.client_step(Step::Token(host)),
        }
    }
}
