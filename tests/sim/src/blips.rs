//! Runs in which only blips occur, at the default settings. Any power-off or stop is a violation.

mod kinds;

use std::collections::BTreeSet;

use rota_cib::change::{Change, Configure};
use rota_types::{BootId, Text};

pub use self::kinds::Blip;
use crate::bmc::BmcBehaviour;
use crate::chaos::FaultProfile;
use crate::clock::{MS, SECOND, Time};
use crate::quorum::QuorumSetup;
use crate::remotes::RemoteFleet;
use crate::run::{Outcome, RunOptions, founded_world};
use crate::setup::edits_from_xml;
use crate::world::{World, seconds};

/// The ID of the address with `move-on-suspicion`.
pub const MOVABLE_ADDRESS: &str = "address";

/// The longest silence that must do no harm.
const SILENCE_MAX: Time = 6 * SECOND;

/// How long the disturbances last that silence no host.
const DEGRADATION_MAX: Time = 20 * SECOND;

/// How long the harm of a blip may take to show.
const AFTERMATH: Time = 12 * SECOND;

/// What a run with blips has besides its [`RunOptions`].
#[derive(Clone, Copy, Debug, Default)]
pub struct BlipRun {
    /// The quorum options.
    pub quorum: QuorumSetup,
    /// Whether there are remote nodes.
    pub has_remotes: bool,
}

/// The boot of a host, and what is active and promoted on it.
type HostState = (Option<BootId>, BTreeSet<Text>, BTreeSet<Text>);

/// Runs a seed: blips under a writer, with some BMCs faulty, and then a real failure that has to be recovered.
pub fn run_with_blips(options: &RunOptions, run: BlipRun) -> Outcome {
    let options = RunOptions { profile: Some(FaultProfile::NO_FAULTS), ..options.clone() };
    let mut world = founded_world(&options, run.quorum);
    // A tie-breaker that fails during a blip is a second fault.
    world.tie_breaker.is_unreliable = false;
    if run.has_remotes {
        world.add_remotes(&RemoteFleet { hosts: 2, services: 2, ..RemoteFleet::default() });
    } else if world.rng.chance(300) {
        world.add_movable_address();
    }
    world.run_for(40 * SECOND);
    world.start_faults();
    while world.violation.is_none() && world.now + 90 * SECOND < options.minutes * 60 * SECOND {
        let faulty_bmc = world.rng.index(world.hosts.len());
        let behaviours =
            [BmcBehaviour::Good, BmcBehaviour::Dead, BmcBehaviour::Refusing, BmcBehaviour::Slow];
        world.hosts[faulty_bmc].bmc = behaviours[world.rng.index(behaviours.len())];
        let blip = Blip::random(&mut world);
        // A host's watchdog lease needs the same messages that an MTU black hole drops.
        let is_short = blip.silences_a_host()
            || matches!(blip, Blip::MtuBlackHole(_)) && world.setup.watchdog_s.is_some();
        let duration =
            if is_short { world.rng.between(500 * MS, SILENCE_MAX) } else { DEGRADATION_MAX };
        world.ride_out(blip, duration);
        world.hosts[faulty_bmc].bmc = BmcBehaviour::Good;
    }
    world.fail_one_host();
    Outcome { violation: world.violation.clone(), world }
}

impl World {
    /// Runs a blip and its aftermath, and records any harm as a violation.
    pub fn ride_out(&mut self, blip: Blip, duration: Time) {
        self.log(format!("* {blip:?} for {:.3} s", seconds(duration)));
        let before = self.host_states();
        let mut wait = |world: &mut Self, time: Time| {
            if world.run_until_true(time, |it| it.host_states() != before)
                && world.violation.is_none()
            {
                let now = world.host_states();
                let change = before.iter().zip(&now).enumerate().find(|(_, (old, new))| old != new);
                world.record_violation(format!("{blip:?} did harm: {change:?}"));
            }
        };
        let had_address = !self.active_hosts(MOVABLE_ADDRESS).is_empty();
        blip.run(self, duration, &mut wait);
        wait(self, AFTERMATH);
        let holders = self.active_hosts(MOVABLE_ADDRESS).len();
        if had_address && holders != 1 && self.violation.is_none() {
            self.record_violation(format!("the address is active {holders} times after {blip:?}"));
        }
    }

    /// Adds an address that may move on suspicion.
    pub fn add_movable_address(&mut self) {
        let id = MOVABLE_ADDRESS;
        let edits = edits_from_xml(&format!(
            "<cib><configuration><resources><primitive id='{id}' class='ocf' provider='heartbeat' type='IPaddr2'>\
             <meta_attributes id='{id}-meta'><nvpair id='{id}-moves' name='move-on-suspicion' value='true'/>\
             </meta_attributes><operations><op id='{id}-monitor' name='monitor' interval='10s'/></operations>\
             </primitive></resources></configuration></cib>"
        ));
        self.submit_change(Change::Configure(Configure { edits, ..Configure::default() }));
        if !self.run_until_true(10 * SECOND, |it| it.active_hosts(id).len() == 1) {
            self.record_violation("the address was not started");
        }
    }

    /// The states of the members and then of the remote nodes, without the movable address.
    fn host_states(&self) -> Vec<HostState> {
        let members = self.hosts.iter().map(|host| (host.boot, &host.run.services));
        let remotes = self.remotes.hosts.iter().map(|host| (host.boot, &host.services));
        let states = members.chain(remotes).map(|(boot, services)| {
            let active = services.active.iter().filter(|it| *it != MOVABLE_ADDRESS);
            (boot, active.cloned().collect(), services.promoted.clone())
        });
        states.collect()
    }

    /// Cuts a host's power or freezes it, and checks that the cluster fences it and recovers.
    fn fail_one_host(&mut self) {
        if self.violation.is_some() {
            return;
        }
        let (host, fenced) = (self.rng.index(self.hosts.len()), self.checks.fenced);
        if self.rng.chance(500) {
            self.power_off(host);
        } else {
            self.pause(host, 60 * SECOND);
        }
        // One of two nodes may have to wait for its peer's turn.
        let limit = if self.hosts.len() == 2 { 28 } else { 15 } * SECOND;
        if !self.run_until_true(limit, |it| it.checks.fenced > fenced) {
            return self.record_violation(format!("{} was not fenced in time", self.name(host)));
        }
        self.heal();
        self.run_for(75 * SECOND);
        self.check_converged(20 * SECOND);
    }
}
