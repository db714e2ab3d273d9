//! Starts, cancels and completes agent runs.

use rota_ids::BootId;
use rota_node::{AgentOutcome, Event, RunId};
use rota_transition::ResourceOp;

use crate::agents::{Begun, RunState};
use crate::clock::MS;
use crate::world::{What, World};

impl World {
    pub(super) fn run_agent(&mut self, place: usize, serial: u64, run: RunId, mut op: ResourceOp) {
        if op.class == "stonith" {
            return self.try_device(place, serial, run, &op);
        }
        self.note_table(place);
        self.make_of_order(&mut op);
        if op.operation == "start" {
            self.tell(format!("{}: agent start {}", self.name(place), op.resource));
            self.check_start(place);
        }
        if self.is_swallowed(&op) {
            let outcome = self.well_done(place);
            return self.later(50 * MS, What::AgentSaid(place, serial, run, outcome));
        }
        self.expect_queued(place, &op);
        self.aim_at_migration(place, &op);
        self.aim_at_step(place, &op);
        self.hosts[place].run.services.unannounced.remove(&op.resource);
        let now = self.now;
        let begun = self.hosts[place].run.services.ask(&mut self.rng, now, run, op.clone());
        self.agent_begun(place, begun);
        self.repeat_notify(place, run, &op);
        self.check_instances(place);
    }

    pub(crate) fn agent_begun(&mut self, place: usize, begun: Option<Begun>) {
        if let (Some(begun), Some(boot)) = (begun, self.hosts[place].boot) {
            self.expect_began(place, begun.run);
            let runs = &self.hosts[place].run.services.runs;
            if runs.get(&begun.run).is_some_and(|run| run.op.operation == "promote") {
                self.spring();
            }
            self.script(place, boot, begun);
            self.later(begun.takes, What::AgentEnds(place, boot, begun.run));
            self.end_early(place, begun.run);
        }
    }

    pub(super) fn cancel_agent(&mut self, place: usize, serial: u64, run: RunId) {
        let now = self.now;
        let services = &mut self.hosts[place].run.services;
        let (cancelled, begun) = services.cancel(&mut self.rng, now, run);
        if cancelled
            && let Some(RunState::Ended(outcome)) = services.runs.get(&run).map(|r| r.state.clone())
        {
            self.later(0, What::AgentSaid(place, serial, run, outcome));
        }
        self.agent_begun(place, begun);
        self.check_instances(place);
    }

    pub(crate) fn agent_ends(&mut self, place: usize, boot: BootId, run: RunId) {
        if self.hosts[place].boot != Some(boot) || self.still_writes(place, boot, run) {
            return;
        }
        let known = self.hosts[place].run.services.runs.get(&run);
        // It was killed, or has ended before its time was up.
        if known.is_some_and(|run| matches!(run.state, RunState::Ended(_))) {
            return;
        }
        let now = self.now;
        let migrates = self.migrates(place, run);
        let services = &mut self.hosts[place].run.services;
        let begun = services.end(&mut self.rng, now, run);
        let ended = services.runs.get(&run).map(|run| run.state.clone());
        self.expect_ended(place, run);
        self.agent_begun(place, begun);
        if let Some((resource, target)) = migrates {
            self.tell(format!(
                "{resource} migrates from {} to {}",
                self.name(place),
                self.name(target)
            ));
            let leaves = &mut self.hosts[place].run.services;
            let edition = leaves.editions.remove(&resource);
            let level = leaves.levels.remove(&resource);
            leaves.leave(&resource);
            let arrives = &mut self.hosts[target].run.services;
            // Discard the parameters of an earlier instance, even if those of the arriving one are unknown.
            arrives.editions.remove(&resource);
            arrives.levels.remove(&resource);
            arrives.editions.extend(edition.map(|edition| (resource.clone(), edition)));
            arrives.levels.extend(level.map(|level| (resource.clone(), level)));
            arrives.unannounced.insert(resource.clone());
            arrives.activated.insert(resource.clone(), rota_node::table::Role::Started);
            arrives.active.insert(resource);
            self.check_instances(target);
        }
        self.check_instances(place);
        self.tell_promotion_score(place, run);
        let Some(RunState::Ended(mut outcome)) = ended else { return };
        self.make_of_end(place, run, &mut outcome);
        if self.is_never_told(place, run, &outcome) {
            return;
        }
        if let Some(daemon) = &self.hosts[place].daemon {
            let serial = daemon.serial;
            self.later(0, What::AgentSaid(place, serial, run, outcome));
        }
    }

    /// The resource that migrates when this run ends, and its target.
    fn migrates(&mut self, place: usize, run: RunId) -> Option<(rota_ids::Text, usize)> {
        let (resource, target) = self.hosts[place].run.services.migrates_to(run)?;
        let state = &self.hosts[place].run.services.runs.get(&run)?.state;
        let &RunState::Running { since, .. } = state else { return None };
        let target = self.place_named(&target).filter(|target| {
            let host = &self.hosts[*target];
            // A target that lost power during the migration receives nothing, even after a reboot.
            let is_reached = self.net.migrates_apart || self.net.reaches(place, *target);
            host.boot.is_some() && !host.booting && host.on_since <= since && is_reached
        });
        if target.is_none() {
            self.hosts[place].run.services.spoil(run);
        }
        Some((resource, target?))
    }

    /// Sets the promotion score after each start and monitor, as database agents do.
    fn tell_promotion_score(&mut self, place: usize, run: RunId) {
        let Some(resource) = self.setup.promotable() else { return };
        let services = &self.hosts[place].run.services;
        let looked = services.runs.get(&run).is_some_and(|run| {
            run.op.resource == *resource
                && matches!(run.op.operation.as_str(), "start" | "monitor")
                && matches!(&run.state, RunState::Ended(outcome) if matches!(outcome.rc, 0 | 8))
        });
        if looked {
            self.client_step(crate::client::Step::Score(place));
        }
    }

    pub(crate) fn agent_said(
        &mut self,
        place: usize,
        serial: u64,
        run: RunId,
        outcome: AgentOutcome,
    ) {
        if self.is_life(place, serial) {
            self.event(place, Event::AgentEnded { run, outcome });
        }
    }
}
