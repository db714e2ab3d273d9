//! How agents fail: in every operation, on one host or on all.

use rota_ids::Text;

use crate::admin::Deed;
use crate::agents::Trick;
use crate::chaos::Undo;
use crate::pieces::Piece;
use crate::world::{What, World};

impl World {
    pub(super) fn strike_agents(&mut self, host: usize) {
        if self.setup.pieces.is_some() {
            return self.strike_rough_agents(host);
        }
        let leaves: Vec<Text> =
            self.setup.unique().into_iter().chain(self.setup.everywhere()).collect();
        let resource = leaves[self.rng.index(leaves.len())].clone();
        if self.rng.chance(400) {
            // It dies wherever it is.
            for host in self.active(&resource) {
                self.tell(format!("* {resource} dies on {}", self.name(host)));
                self.hosts[host].run.services.leave(&resource);
            }
            return;
        }
        let tricks = [Trick::Fail, Trick::Hang, Trick::Lie, Trick::Slow];
        let trick = tricks[self.rng.index(tricks.len())];
        let operations: &[&str] = if self.setup.promotable().is_some_and(|pg| *pg == resource) {
            &["start", "stop", "monitor", "monitor", "promote", "demote"]
        } else if resource == "vm" {
            &["start", "stop", "monitor", "migrate_to", "migrate_to", "migrate_from"]
        } else {
            &["start", "stop", "monitor", "monitor"]
        };
        let operation = operations[self.rng.index(operations.len())];
        self.tell(format!(
            "* next {operation} of {resource} on {} will {trick:?}",
            self.name(host)
        ));
        let tricks = &mut self.hosts[host].run.services.tricks;
        tricks.insert((resource, operation.into()), trick);
    }

    pub(crate) fn strike_rough_agents(&mut self, host: usize) {
        let leaves: Vec<Text> =
            self.setup.unique().into_iter().chain(self.setup.everywhere()).collect();
        let resource = leaves[self.rng.index(leaves.len())].clone();
        if self.rng.chance(350) {
            for host in self.active(&resource) {
                self.kill_service(host, &resource);
            }
            return;
        }
        if self.rng.chance(60) {
            return self.strike_package(&resource);
        }
        let is_literal = |piece: &Piece| piece.habits.literal;
        let piece = self.setup.pieces.as_ref().and_then(|pieces| pieces.of(&resource));
        if piece.is_some_and(is_literal) && self.rng.chance(60) {
            return self.strike_host_for(&resource, host);
        }
        let tricks = [
            Trick::Fail,
            Trick::Hang,
            Trick::Lie,
            Trick::Slow,
            Trick::Slow,
            Trick::Error,
            Trick::Pretend,
            Trick::Degraded,
        ];
        let trick = tricks[self.rng.index(tricks.len())];
        let operations = [
            "start",
            "stop",
            "monitor",
            "promote",
            "demote",
            "notify",
            "pre_notify_promote",
            "post_notify_start",
            "migrate_to",
            "migrate_from",
        ];
        let operation = operations[self.rng.index(operations.len())];
        let everywhere = self.rng.chance(150);
        for place in 0..self.hosts.len() {
            if everywhere || place == host {
                self.trick(place, &resource, operation, trick);
            }
        }
    }

    /// Removes a service's prerequisite from a host. A running instance continues.
    fn strike_host_for(&mut self, resource: &Text, host: usize) {
        self.tell(format!("* {} is not fit for {resource}", self.name(host)));
        let broken = &mut self.hosts[host].run.services.broken;
        for operation in ["start", "monitor"] {
            broken.insert((resource.clone(), operation.into()), Trick::Unfit);
        }
        let span = self.some_while();
        self.later(span, What::Undo(Undo::Packages));
    }

    /// Breaks an agent on all hosts. If its stop is broken, the resource is also disabled.
    fn strike_package(&mut self, resource: &str) {
        let operation =
            ["start", "stop", "stop", "monitor", "promote", "notify"][self.rng.index(6)];
        let trick = [Trick::Fail, Trick::Error, Trick::Hang][self.rng.index(3)];
        self.break_package(resource, operation, trick);
        let span = self.some_while();
        self.later(span, What::Undo(Undo::Packages));
        let piece = self.setup.pieces.as_ref().and_then(|pieces| pieces.place_of(resource));
        if let Some(piece) = piece.filter(|_| operation == "stop") {
            self.administer(Deed::Disable(piece, true));
            self.later(2 * span, What::Admin(Deed::Disable(piece, false)));
        }
    }

    /// Injects a fault into the next run of this operation on a host.
    pub fn trick(&mut self, host: usize, resource: &str, operation: &str, trick: Trick) {
        self.tell(format!(
            "* next {operation} of {resource} on {} will {trick:?}",
            self.name(host)
        ));
        let tricks = &mut self.hosts[host].run.services.tricks;
        tricks.insert((resource.into(), operation.into()), trick);
    }

    /// Injects a fault into every run of this operation on all hosts.
    pub fn break_package(&mut self, resource: &str, operation: &str, trick: Trick) {
        self.tell(format!("* every {operation} of {resource} will {trick:?}"));
        for host in &mut self.hosts {
            host.run.services.broken.insert((resource.into(), operation.into()), trick);
        }
    }

    /// A service dies on a host.
    pub fn kill_service(&mut self, host: usize, resource: &str) {
        self.tell(format!("* {resource} dies on {}", self.name(host)));
        let resource = Text::from(resource);
        self.hosts[host].run.services.leave(&resource);
        self.harmed(host, &resource);
    }
}
