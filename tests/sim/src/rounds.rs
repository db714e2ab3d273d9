//! Runs the daemon's real main loop ([`drive::round`]) in virtual time.

use rota_node::drive::{self, BATCH_MAX, Edges};
use rota_node::{Effect, Event, Node, Now, PlanJob, PlanMade};

use crate::bugs::Bug;
use crate::clock::{MS, SECOND, Time};
use crate::disk::SimDisk;
use crate::world::{What, World};

/// How long an event may wait for the loop. Events that arrive meanwhile share the round.
const LOOP_LAG: Time = MS / 5;

/// The simulated environment of one daemon for one round.
struct Around<'w> {
    world: &'w mut World,
    place: usize,
    serial: u64,
}

impl Edges for Around<'_> {
    type Store = SimDisk;

    fn node(&mut self) -> Option<&mut Node<SimDisk>> {
        let daemon = self.world.hosts[self.place].daemon.as_mut()?;
        (daemon.serial == self.serial).then_some(&mut daemon.node)
    }

    fn now(&self) -> Now {
        self.world.local_now(self.place)
    }

    fn next_event(&mut self) -> Option<Event> {
        self.world.hosts[self.place].daemon.as_mut()?.inbox.pop_front()
    }

    fn carry_out(&mut self, effect: Effect) {
        let (world, place) = (&mut *self.world, self.place);
        if world.crashes_now(place) {
            return world.crash(place, 300 * MS);
        }
        world.carry_out(place, self.serial, effect);
    }
}

impl World {
    /// Queues an event for a host's next round.
    pub fn event(&mut self, place: usize, event: Event) {
        let Some(daemon) = &mut self.hosts[place].daemon else { return };
        daemon.inbox.push_back(event);
        self.round_soon(place);
    }

    fn round_soon(&mut self, place: usize) {
        let Some(daemon) = &mut self.hosts[place].daemon else { return };
        if !std::mem::replace(&mut daemon.round_due, true) {
            let serial = daemon.serial;
            let lag = if self.rng.chance(500) { 0 } else { self.rng.between(0, LOOP_LAG) };
            self.later(lag, What::Round(place, serial));
        }
    }

    pub(crate) fn node_wake(&mut self, place: usize, serial: u64) {
        if let Some(daemon) = &mut self.hosts[place].daemon
            && daemon.serial == serial
        {
            daemon.node_wake = None;
            self.round_soon(place);
        }
    }

    /// One round of the loop.
    pub(crate) fn round(&mut self, place: usize, serial: u64) {
        if !self.is_life(place, serial) {
            return;
        }
        let busy = self.hosts[place].busy_until;
        if self.now < busy {
            return self.later(busy - self.now, What::Round(place, serial));
        }
        let moment = self.local_now(place).moment;
        let votes = self.hosts[place].disk.log.votes_given();
        let disk = self.hosts[place].disk.log.clone();
        let was_busy_until = disk.busy_until();
        if let Err(error) = disk.advance(self.now) {
            return self.node_failed(place, &rota_replica::Error::from(error).into());
        }
        let Some(daemon) = self.hosts[place].daemon.as_mut() else { return };
        daemon.round_due = false;
        daemon.progress += u64::from(!daemon.node.is_overdue(moment));
        let is_more = daemon.inbox.len() > BATCH_MAX;
        if let Err(error) = drive::round(&mut Around { world: self, place, serial }) {
            return self.node_failed(place, &error);
        }
        if !self.is_life(place, serial) {
            return;
        }
        if is_more {
            self.round_soon(place);
        }
        self.wake_later(place, serial);
        self.after_round(place, serial);
        if let Some(synced) = disk.busy_until().filter(|at| Some(*at) != was_busy_until) {
            self.later(synced - self.now, What::Round(place, serial));
        }
        if disk.is_corrupt() {
            self.violated(format!(
                "{} has extended its log's file after a failed sync",
                self.name(place)
            ));
        }
        if self.has(Bug::ForgetsVote) && self.hosts[place].disk.log.votes_given() > votes {
            let again = self.rng.between(MS, 50 * MS);
            self.crash(place, again);
        }
    }

    /// Runs the scheduler off the loop, with a simulated duration.
    pub(crate) fn make_plan(&mut self, place: usize, serial: u64, job: PlanJob) {
        let takes = match self.rng.below(100) {
            0 => self.rng.between(SECOND, 6 * SECOND),
            1..=5 => self.rng.between(20 * MS, 600 * MS),
            _ => self.rng.between(MS / 2, 10 * MS),
        };
        let takes = takes.min(self.planning_max);
        if self.has(Bug::PlansInTheLoop) {
            let seconds = 6 * SECOND;
            self.hosts[place].busy_until = self.now + seconds;
        }
        let made = Box::new(job.run());
        self.later(self.planning_time.unwrap_or(takes), What::Planned(place, serial, made));
    }

    pub(crate) fn planned(&mut self, place: usize, serial: u64, made: Box<PlanMade>) {
        if self.is_life(place, serial) {
            self.event(place, Event::Planned(made));
        }
    }
}
