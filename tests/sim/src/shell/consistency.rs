//! The host's side of feature levels and divergence detection.

use rota_node::Event;
use rota_node::consistency::{DigestJob, StateDigest};

use crate::clock::MS;
use crate::world::{What, World};

impl World {
    /// The level at which a cluster must be created for every host to be able to join.
    pub(crate) fn lowest_level(&self) -> u32 {
        self.hosts.iter().map(|host| host.level).min().unwrap_or_default()
    }

    pub(crate) fn compute_digest(&mut self, place: usize, serial: u64, job: &DigestJob) {
        match job.run() {
            Ok(digest) => self.later(MS, What::Digested(place, serial, digest)),
            Err(error) => self.violated(format!("could not compute a digest: {error}")),
        }
    }

    pub(crate) fn digested(&mut self, place: usize, serial: u64, digest: StateDigest) {
        if self.is_life(place, serial) {
            self.event(place, Event::Digested(digest));
        }
    }

    /// No simulated fault alters a replica's state, so every such verdict is a bug.
    pub(crate) fn record_divergence(&mut self, place: usize, diverged: bool) {
        if diverged {
            self.violated(format!("{} reports that its state has diverged", self.name(place)));
        }
    }
}
