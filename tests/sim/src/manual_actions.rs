//! What administrators do to services directly, while the cluster does not manage them.

use rota_types::Text;

use crate::world::World;

impl World {
    /// Stops a service everywhere, and starts it on this host with the configured parameters.
    pub fn move_by_hand(&mut self, resource: &str, host: usize) {
        self.log(format!("* administrator: starts {resource} on {}", self.name(host)));
        let resource = Text::from(resource);
        for host_index in self.active_hosts(&resource) {
            self.hosts[host_index].run.services.deactivate(&resource);
            self.record_failure(host_index, &resource);
        }
        let spec = self.setup.pieces.as_ref().and_then(|specs| specs.find_by_primitive(&resource));
        let services = &mut self.hosts[host].run.services;
        services.editions.extend(spec.map(|it| (resource.clone(), it.edition.to_string().into())));
        services.levels.remove(&resource);
        services.active.insert(resource);
    }

    /// Makes the running instance on this host the only promoted one.
    pub fn promote_by_hand(&mut self, resource: &str, host: usize) {
        self.log(format!("* administrator: promotes {resource} on {}", self.name(host)));
        for host_index in 0..self.hosts.len() {
            self.hosts[host_index].run.services.promoted.remove(resource);
            self.check_instance_table(host_index);
        }
        self.hosts[host].run.services.promoted.insert(resource.into());
    }
}
