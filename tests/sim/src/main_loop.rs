//! Runs the daemon's real main loop ([`run_iteration`]) in virtual time.

use rota_engine::event_loop::{BATCH_MAX, Driver, run_iteration};
use rota_engine::{Input, Node, Now, Output, SchedulerJob, SchedulerResult};

use crate::clock::{MS, SECOND, Time};
use crate::injected_bugs::InjectedBug;
use crate::world::{SimEvent, World};

/// How long an event may wait for the loop. Events that arrive meanwhile share the round.
const LOOP_LAG: Time = MS / 5;

/// The simulated environment of one daemon for one round.
struct SimDriver<'w> {
    world: &'w mut World,
    host_index: usize,
    daemon_serial: u64,
}

impl Driver for SimDriver<'_> {
    fn node(&mut self) -> Option<&mut Node> {
        let daemon = self.world.hosts[self.host_index].daemon.as_mut()?;
        (daemon.serial == self.daemon_serial).then_some(&mut daemon.node)
    }

    fn now(&self) -> Now {
        self.world.local_now(self.host_index)
    }

    fn next_input(&mut self) -> Option<Input> {
        self.world.hosts[self.host_index].daemon.as_ref()?;
        self.world.inputs.get_mut(&self.host_index)?.pop_front()
    }

    fn execute(&mut self, output: Output) {
        let (world, host_index) = (&mut *self.world, self.host_index);
        if world.count_down_to_crash(host_index) {
            return world.crash(host_index, 300 * MS);
        }
        world.execute_output(host_index, self.daemon_serial, output);
    }
}

impl World {
    /// Queues an input for a host's next round.
    pub fn push_input(&mut self, host_index: usize, input: Input) {
        if self.hosts[host_index].daemon.is_none() {
            return;
        }
        self.inputs.entry(host_index).or_default().push_back(input);
        self.schedule_loop_iteration(host_index);
    }

    /// Passes an input to a host's node ahead of those that are queued.
    pub(crate) fn deliver_input(&mut self, host_index: usize, input: Input) {
        let now = self.local_now(host_index);
        let Some(daemon) = &mut self.hosts[host_index].daemon else { return };
        if let Err(error) = daemon.node.handle(now, input) {
            self.on_node_error(host_index, &error);
        }
        self.schedule_loop_iteration(host_index);
    }

    pub(crate) fn schedule_loop_iteration(&mut self, host_index: usize) {
        let Some(daemon) = &mut self.hosts[host_index].daemon else { return };
        if !std::mem::replace(&mut daemon.round_due, true) {
            let daemon_serial = daemon.serial;
            let lag = if self.rng.chance(500) { 0 } else { self.rng.between(0, LOOP_LAG) };
            self.schedule(lag, SimEvent::Round(host_index, daemon_serial));
        }
    }

    pub(crate) fn on_node_timer(&mut self, host_index: usize, daemon_serial: u64) {
        if let Some(daemon) = &mut self.hosts[host_index].daemon
            && daemon.serial == daemon_serial
        {
            daemon.node_wake = None;
            self.schedule_loop_iteration(host_index);
        }
    }

    /// One round of the loop.
    pub(crate) fn run_loop_iteration(&mut self, host_index: usize, daemon_serial: u64) {
        if !self.is_current_daemon(host_index, daemon_serial) {
            return;
        }
        let busy = self.hosts[host_index].busy_until;
        if self.now < busy {
            return self.schedule(busy - self.now, SimEvent::Round(host_index, daemon_serial));
        }
        let moment = self.local_now(host_index).moment;
        let votes = self.hosts[host_index].disk.log.votes_given();
        let disk = self.hosts[host_index].disk.log.clone();
        let was_busy_until = disk.busy_until();
        if let Err(error) = disk.advance(self.now) {
            return self.on_node_error(host_index, &rota_raft::Error::from(error).into());
        }
        let Some(daemon) = self.hosts[host_index].daemon.as_mut() else { return };
        daemon.round_due = false;
        daemon.progress += u64::from(!daemon.node.is_watchdog_overdue(moment));
        let is_more = self.inputs.get(&host_index).map_or(0, |it| it.len()) > BATCH_MAX;
        if let Err(error) = run_iteration(&mut SimDriver { world: self, host_index, daemon_serial })
        {
            return self.on_node_error(host_index, &error);
        }
        if !self.is_current_daemon(host_index, daemon_serial) {
            return;
        }
        if is_more {
            self.schedule_loop_iteration(host_index);
        }
        self.schedule_node_timer(host_index, daemon_serial);
        self.check_replica(host_index, daemon_serial);
        if let Some(synced) = disk.busy_until().filter(|at| Some(*at) != was_busy_until) {
            self.schedule(synced - self.now, SimEvent::Round(host_index, daemon_serial));
        }
        if disk.is_corrupt() {
            self.record_violation(format!(
                "{} has extended its log's file after a failed sync",
                self.name(host_index)
            ));
        }
        if self.has_bug(InjectedBug::ForgetsVote)
            && self.hosts[host_index].disk.log.votes_given() > votes
        {
            let again = self.rng.between(MS, 50 * MS);
            self.crash(host_index, again);
        }
    }

    /// Runs the scheduler off the loop, with a simulated duration.
    pub(crate) fn run_scheduler(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        job: SchedulerJob,
    ) {
        let duration = match self.rng.below(100) {
            0 => self.rng.between(SECOND, 6 * SECOND),
            1..=5 => self.rng.between(20 * MS, 600 * MS),
            _ => self.rng.between(MS / 2, 10 * MS),
        };
        let duration = duration.min(self.planning_max);
        if self.has_bug(InjectedBug::PlansInTheLoop) {
            let seconds = 6 * SECOND;
            self.hosts[host_index].busy_until = self.now + seconds;
        }
        let result = Box::new(job.run());
        self.schedule(
            self.planning_time.unwrap_or(duration),
            SimEvent::Planned(host_index, daemon_serial, result),
        );
    }

    pub(crate) fn on_scheduler_result(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        result: Box<SchedulerResult>,
    ) {
        if self.is_current_daemon(host_index, daemon_serial) {
            self.push_input(host_index, Input::Scheduled(result));
        }
    }
}
