//! The host's side of feature levels and divergence detection.

use rota_engine::Input;
use rota_engine::consistency::{DigestJob, StateDigest};

use crate::clock::MS;
use crate::world::{SimEvent, World};

impl World {
    /// The level at which a cluster must be created for every host to be able to join.
    pub(crate) fn lowest_feature_level(&self) -> u32 {
        self.hosts.iter().map(|host| host.level).min().unwrap_or_default()
    }

    pub(crate) fn compute_digest(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        job: &DigestJob,
    ) {
        match job.run() {
            Ok(digest) => self.schedule(MS, SimEvent::Digested(host_index, daemon_serial, digest)),
            Err(error) => self.record_violation(format!("could not compute a digest: {error}")),
        }
    }

    pub(crate) fn on_digest(&mut self, host_index: usize, daemon_serial: u64, digest: StateDigest) {
        if self.is_current_daemon(host_index, daemon_serial) {
            self.push_input(host_index, Input::Digested(digest));
        }
    }

    /// No simulated fault alters a replica's state, so every such verdict is a bug.
    pub(crate) fn record_divergence(&mut self, host_index: usize, diverged: bool) {
        if diverged {
            self.record_violation(format!(
                "{} reports that its state has diverged",
                self.name(host_index)
            ));
        }
    }
}
