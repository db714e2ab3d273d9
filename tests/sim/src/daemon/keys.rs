//! Key rotation, link changes and upgrades. A message is dropped unless the receiver accepts the sender's keys.

use rota_engine::keys::{KeyRing, KeyRotation, RotationStep};
use rota_engine::links::LinkTrial;
use rota_engine::{HostAcknowledgement, Input, ObserverEvent};

use crate::world::World;

impl World {
    pub(crate) fn apply_key_change(&mut self, host_index: usize, change: &KeyRotation) {
        let disk = &mut self.hosts[host_index].disk;
        let made = |_: &_| Ok::<(), std::convert::Infallible>(());
        if let Ok(Some(ring)) = disk.keys.after_step(change, made) {
            disk.keys = ring;
            self.log(format!(
                "{}: keys {} {:?}",
                self.name(host_index),
                change.number,
                change.step
            ));
        }
        let (number, step) = (change.number, change.step);
        self.push_input(
            host_index,
            Input::HostAcknowledged(HostAcknowledgement::Keys { number, step }),
        );
    }

    /// An older release would exit on an entry that it cannot decode.
    pub(crate) fn check_feature_level(&mut self, host_index: usize, logged: &ObserverEvent) {
        if let ObserverEvent::Applied { proposal, .. } = logged
            && proposal.entry.level() > self.hosts[host_index].level
        {
            self.record_violation(format!(
                "{} cannot read {:?}",
                self.name(host_index),
                proposal.entry
            ));
        }
    }

    /// A link test always succeeds in the simulation.
    pub(crate) fn try_links(&mut self, host_index: usize, trial: &LinkTrial) {
        let (number, refused) = (trial.number, None);
        self.push_input(
            host_index,
            Input::HostAcknowledged(HostAcknowledgement::Links { number, refused }),
        );
    }

    /// Whether `to` accepts the keys that `from` uses.
    pub(crate) fn accepts_keys_of(&self, to: usize, from: usize) -> bool {
        self.hosts[to].disk.keys.accepts_keys(self.hosts[from].disk.keys.current.number)
    }

    /// Gives a new node its keys, as the daemon does.
    pub(crate) fn provision_keys(&mut self, host_index: usize, issuer: usize) {
        let host = &self.hosts[issuer];
        let change = host.daemon.as_ref().and_then(|daemon| daemon.node.state().keys.as_ref());
        let number = match change {
            Some(change) if change.step != RotationStep::Accept => change.number,
            Some(_) | None => host.disk.keys.current.number,
        };
        self.hosts[host_index].disk.keys = KeyRing::new(number, ());
    }
}
