//! How agents fail: in every operation, on one host or on all.

use rota_types::Text;

use crate::admin::AdminAction;
use crate::agents::AgentFault;
use crate::chaos::FaultEvent;
use crate::resources::ResourceSpec;
use crate::world::{SimEvent, World};

impl World {
    pub(super) fn inject_agent_fault(&mut self, host: usize) {
        if self.setup.pieces.is_some() {
            return self.inject_extended_agent_fault(host);
        }
        let primitives: Vec<Text> = self
            .setup
            .singleton_resources()
            .into_iter()
            .chain(self.setup.cloned_resources())
            .collect();
        let resource = primitives[self.rng.index(primitives.len())].clone();
        if self.rng.chance(400) {
            // It dies wherever it is.
            for host in self.active_hosts(&resource) {
                self.log(format!("* {resource} dies on {}", self.name(host)));
                self.hosts[host].run.services.deactivate(&resource);
            }
            return;
        }
        let faults = [AgentFault::Fail, AgentFault::Hang, AgentFault::Lie, AgentFault::Slow];
        let fault = faults[self.rng.index(faults.len())];
        let operations: &[&str] = if self.setup.promotable().is_some_and(|pg| *pg == resource) {
            &["start", "stop", "monitor", "monitor", "promote", "demote"]
        } else if resource == "vm" {
            &["start", "stop", "monitor", "migrate_to", "migrate_to", "migrate_from"]
        } else {
            &["start", "stop", "monitor", "monitor"]
        };
        let operation = operations[self.rng.index(operations.len())];
        self.log(format!("* next {operation} of {resource} on {} will {fault:?}", self.name(host)));
        let faults = &mut self.hosts[host].run.services.one_time_faults;
        faults.insert((resource, operation.into()), fault);
    }

    pub(crate) fn inject_extended_agent_fault(&mut self, host: usize) {
        let primitives: Vec<Text> = self
            .setup
            .singleton_resources()
            .into_iter()
            .chain(self.setup.cloned_resources())
            .collect();
        let resource = primitives[self.rng.index(primitives.len())].clone();
        if self.rng.chance(350) {
            for host in self.active_hosts(&resource) {
                self.kill_service(host, &resource);
            }
            return;
        }
        if self.rng.chance(60) {
            return self.inject_broken_agent(&resource);
        }
        let is_literal = |spec: &ResourceSpec| spec.agent_options.literal;
        let spec = self.setup.pieces.as_ref().and_then(|specs| specs.find_by_primitive(&resource));
        if spec.is_some_and(is_literal) && self.rng.chance(60) {
            return self.remove_prerequisite(&resource, host);
        }
        let faults = [
            AgentFault::Fail,
            AgentFault::Hang,
            AgentFault::Lie,
            AgentFault::Slow,
            AgentFault::Slow,
            AgentFault::Error,
            AgentFault::Pretend,
            AgentFault::Degraded,
        ];
        let fault = faults[self.rng.index(faults.len())];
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
        for host_index in 0..self.hosts.len() {
            if everywhere || host_index == host {
                self.inject_one_shot_fault(host_index, &resource, operation, fault);
            }
        }
    }

    /// Removes a service's prerequisite from a host. A running instance continues.
    fn remove_prerequisite(&mut self, resource: &Text, host: usize) {
        self.log(format!("* {} is not fit for {resource}", self.name(host)));
        let broken = &mut self.hosts[host].run.services.broken;
        for operation in ["start", "monitor"] {
            broken.insert((resource.clone(), operation.into()), AgentFault::Unfit);
        }
        let duration = self.random_duration();
        self.schedule(duration, SimEvent::Undo(FaultEvent::Packages));
    }

    /// Breaks an agent on all hosts. If its stop is broken, the resource is also disabled.
    fn inject_broken_agent(&mut self, resource: &str) {
        let operation =
            ["start", "stop", "stop", "monitor", "promote", "notify"][self.rng.index(6)];
        let fault = [AgentFault::Fail, AgentFault::Error, AgentFault::Hang][self.rng.index(3)];
        self.break_agent_everywhere(resource, operation, fault);
        let duration = self.random_duration();
        self.schedule(duration, SimEvent::Undo(FaultEvent::Packages));
        let spec = self.setup.pieces.as_ref().and_then(|specs| specs.index_of(resource));
        if let Some(spec) = spec.filter(|_| operation == "stop") {
            self.run_admin_action(AdminAction::Disable(spec, true));
            self.schedule(2 * duration, SimEvent::Admin(AdminAction::Disable(spec, false)));
        }
    }

    /// Injects a fault into the next run of this operation on a host.
    pub fn inject_one_shot_fault(
        &mut self,
        host: usize,
        resource: &str,
        operation: &str,
        fault: AgentFault,
    ) {
        self.log(format!("* next {operation} of {resource} on {} will {fault:?}", self.name(host)));
        let faults = &mut self.hosts[host].run.services.one_time_faults;
        faults.insert((resource.into(), operation.into()), fault);
    }

    /// Injects a fault into every run of this operation on all hosts.
    pub fn break_agent_everywhere(&mut self, resource: &str, operation: &str, fault: AgentFault) {
        self.log(format!("* every {operation} of {resource} will {fault:?}"));
        for host in &mut self.hosts {
            host.run.services.broken.insert((resource.into(), operation.into()), fault);
        }
    }

    /// A service dies on a host.
    pub fn kill_service(&mut self, host: usize, resource: &str) {
        self.log(format!("* {resource} dies on {}", self.name(host)));
        let resource = Text::from(resource);
        self.hosts[host].run.services.deactivate(&resource);
        self.record_failure(host, &resource);
    }
}
