//! Key rotation, link changes and upgrades. A message is dropped unless the receiver accepts the sender's keys.

use rota_node::keys::{KeyChange, Ring, Step};
use rota_node::links::LinkTrial;
use rota_node::{Event, Followed, Logged};

use crate::world::World;

impl World {
    pub(crate) fn follow_keys(&mut self, place: usize, change: &KeyChange) {
        let disk = &mut self.hosts[place].disk;
        let made = |_: &_| Ok::<(), std::convert::Infallible>(());
        if let Ok(Some(ring)) = disk.keys.after(change, made) {
            disk.keys = ring;
            self.tell(format!("{}: keys {} {:?}", self.name(place), change.number, change.step));
        }
        let (number, step) = (change.number, change.step);
        self.event(place, Event::Followed(Followed::Keys { number, step }));
    }

    /// An older release would exit on an entry that it cannot decode.
    pub(crate) fn check_level(&mut self, place: usize, logged: &Logged) {
        if let Logged::Applied { proposal, .. } = logged
            && proposal.entry.level() > self.hosts[place].level
        {
            self.violated(format!("{} cannot read {:?}", self.name(place), proposal.entry));
        }
    }

    /// A link test always succeeds in the simulation.
    pub(crate) fn try_links(&mut self, place: usize, trial: &LinkTrial) {
        let (number, refused) = (trial.number, None);
        self.event(place, Event::Followed(Followed::Links { number, refused }));
    }

    /// Whether `to` accepts the keys that `from` uses.
    pub(crate) fn understands(&self, to: usize, from: usize) -> bool {
        self.hosts[to].disk.keys.understands(self.hosts[from].disk.keys.current.number)
    }

    /// Gives a new node its keys, as the daemon does.
    pub(crate) fn give_keys(&mut self, place: usize, by: usize) {
        let host = &self.hosts[by];
        let change = host.daemon.as_ref().and_then(|daemon| daemon.node.state().keys.as_ref());
        let number = match change {
            Some(change) if change.step != Step::Accept => change.number,
            Some(_) | None => host.disk.keys.current.number,
        };
        self.hosts[place].disk.keys = Ring::of(number, ());
    }
}
