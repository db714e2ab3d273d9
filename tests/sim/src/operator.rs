//! What administrators do to services directly, while the cluster does not manage them.

use rota_ids::Text;

use crate::world::World;

impl World {
    /// Stops a service everywhere, and starts it on this host with the configured parameters.
    pub fn move_by_hand(&mut self, resource: &str, host: usize) {
        self.tell(format!("* administrator: starts {resource} on {}", self.name(host)));
        let resource = Text::from(resource);
        for place in self.active(&resource) {
            self.hosts[place].run.services.leave(&resource);
            self.harmed(place, &resource);
        }
        let piece = self.setup.pieces.as_ref().and_then(|pieces| pieces.of(&resource));
        let services = &mut self.hosts[host].run.services;
        services.editions.extend(piece.map(|it| (resource.clone(), it.edition.to_string().into())));
        services.levels.remove(&resource);
        services.active.insert(resource);
    }

    /// Makes the running instance on this host the only promoted one.
    pub fn promote_by_hand(&mut self, resource: &str, host: usize) {
        self.tell(format!("* administrator: promotes {resource} on {}", self.name(host)));
        for place in 0..self.hosts.len() {
            self.hosts[place].run.services.promoted.remove(resource);
            self.check_table(place);
        }
        self.hosts[host].run.services.promoted.insert(resource.into());
    }
}
