//! Starts, cancels and completes agent runs.

use rota_engine::{AgentOutcome, Input, RunId};
use rota_execution::transition::ResourceOp;
use rota_types::BootId;

use crate::agents::{RunState, StartedRun};
use crate::clock::MS;
use crate::world::{SimEvent, World};

impl World {
    pub(super) fn run_agent(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        run: RunId,
        mut op: ResourceOp,
    ) {
        if op.class == "stonith" {
            return self.monitor_fence_device(host_index, daemon_serial, run, &op);
        }
        self.update_latest_table(host_index);
        self.apply_bug_to_operation(&mut op);
        if op.operation == "start" {
            self.log(format!("{}: agent start {}", self.name(host_index), op.resource));
            self.check_start(host_index);
        }
        if self.bug_skips_operation(&op) {
            let outcome = self.success_outcome(host_index);
            return self.schedule(
                50 * MS,
                SimEvent::AgentReplied(host_index, daemon_serial, run, outcome),
            );
        }
        self.resolve_service(host_index, run, &mut op);
        self.check_service_is_free(host_index, &op);
        self.check_agent_queued(host_index, &op);
        self.schedule_migration_faults(host_index, &op);
        self.schedule_role_interference(host_index, &op);
        self.hosts[host_index].run.services.unannounced.remove(&op.resource);
        let now = self.now;
        let started =
            self.hosts[host_index].run.services.enqueue(&mut self.rng, now, run, op.clone());
        self.on_agent_started(host_index, started);
        self.inject_duplicate_notify(host_index, run, &op);
        self.check_instances(host_index);
    }

    pub(crate) fn on_agent_started(&mut self, host_index: usize, started: Option<StartedRun>) {
        if let (Some(started), Some(boot)) = (started, self.hosts[host_index].boot) {
            self.check_agent_started(host_index, started.run);
            self.check_operation_harm(host_index, started.run);
            let runs = &self.hosts[host_index].run.services.runs;
            if runs.get(&started.run).is_some_and(|run| run.op.operation == "promote") {
                self.trigger_dc_fault();
            }
            self.schedule_agent_writes(host_index, boot, started);
            self.schedule(started.takes, SimEvent::AgentEnds(host_index, boot, started.run));
            self.inject_early_success(host_index, started.run);
        }
    }

    pub(super) fn cancel_agent(&mut self, host_index: usize, daemon_serial: u64, run: RunId) {
        let now = self.now;
        let services = &mut self.hosts[host_index].run.services;
        let (cancelled, started) = services.cancel(&mut self.rng, now, run);
        if cancelled
            && let Some(RunState::Ended(outcome)) = services.runs.get(&run).map(|r| r.state.clone())
        {
            self.schedule(0, SimEvent::AgentReplied(host_index, daemon_serial, run, outcome));
        }
        self.on_agent_started(host_index, started);
        self.check_instances(host_index);
    }

    pub(crate) fn finish_agent(&mut self, host_index: usize, boot: BootId, run: RunId) {
        if self.hosts[host_index].boot != Some(boot)
            || self.defer_exit_for_write(host_index, boot, run)
        {
            return;
        }
        let known = self.hosts[host_index].run.services.runs.get(&run);
        // It was killed, or has ended before its time was up.
        if known.is_some_and(|run| matches!(run.state, RunState::Ended(_))) {
            return;
        }
        let now = self.now;
        let migration = self.resolve_migration(host_index, run);
        let services = &mut self.hosts[host_index].run.services;
        let started = services.finish_run(&mut self.rng, now, run);
        let ended = services.runs.get(&run).map(|run| run.state.clone());
        self.check_agent_finished(host_index, run);
        self.on_service_agent_finished(host_index, run);
        self.on_agent_started(host_index, started);
        if let Some((resource, target)) = migration {
            self.log(format!(
                "{resource} migrates from {} to {}",
                self.name(host_index),
                self.name(target)
            ));
            let source = &mut self.hosts[host_index].run.services;
            let edition = source.editions.remove(&resource);
            let level = source.levels.remove(&resource);
            source.deactivate(&resource);
            let destination = &mut self.hosts[target].run.services;
            // Discard the parameters of an earlier instance, even if those of the arriving one are unknown.
            destination.editions.remove(&resource);
            destination.levels.remove(&resource);
            destination.editions.extend(edition.map(|edition| (resource.clone(), edition)));
            destination.levels.extend(level.map(|level| (resource.clone(), level)));
            destination.unannounced.insert(resource.clone());
            destination.activated.insert(resource.clone(), rota_engine::table::Role::Started);
            destination.active.insert(resource);
            self.check_instances(target);
        }
        self.check_instances(host_index);
        self.update_promotion_score(host_index, run);
        let Some(RunState::Ended(mut outcome)) = ended else { return };
        self.apply_bug_to_outcome(host_index, run, &mut outcome);
        if self.bug_drops_result(host_index, run, &outcome) {
            return;
        }
        if let Some(daemon) = &self.hosts[host_index].daemon {
            let daemon_serial = daemon.serial;
            self.schedule(0, SimEvent::AgentReplied(host_index, daemon_serial, run, outcome));
        }
    }

    /// The resource that migrates when this run ends, and its target.
    fn resolve_migration(
        &mut self,
        host_index: usize,
        run: RunId,
    ) -> Option<(rota_types::Text, usize)> {
        let (resource, target) = self.hosts[host_index].run.services.migration_target(run)?;
        let state = &self.hosts[host_index].run.services.runs.get(&run)?.state;
        let &RunState::Running { since, .. } = state else { return None };
        let target = self.index_by_name(&target).filter(|target| {
            let host = &self.hosts[*target];
            // A target that lost power during the migration receives nothing, even after a reboot.
            let is_reached = self.net.migrates_apart || self.net.reaches(host_index, *target);
            host.boot.is_some() && !host.booting && host.on_since <= since && is_reached
        });
        if target.is_none() {
            self.hosts[host_index].run.services.fail_run(run);
        }
        Some((resource, target?))
    }

    /// Sets the promotion score after each start and monitor, as database agents do.
    fn update_promotion_score(&mut self, host_index: usize, run: RunId) {
        let Some(resource) = self.setup.promotable() else { return };
        let services = &self.hosts[host_index].run.services;
        let is_running = services.runs.get(&run).is_some_and(|run| {
            run.op.resource == *resource
                && matches!(run.op.operation.as_str(), "start" | "monitor")
                && matches!(&run.state, RunState::Ended(outcome) if matches!(outcome.rc, 0 | 8))
        });
        if is_running {
            self.run_client_action(crate::client::ClientAction::Score(host_index));
        }
    }

    pub(crate) fn on_agent_result(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        run: RunId,
        outcome: AgentOutcome,
    ) {
        if self.is_current_daemon(host_index, daemon_serial) {
            self.push_input(host_index, Input::AgentEnded { run, outcome });
        }
    }
}
