//! Network faults that drop messages and let heartbeats pass.

use rota_engine::message::Message;

use crate::chaos::FaultEvent;
use crate::world::{DropFilter, SimEvent, World, seconds};

/// The largest message that passes with a wrong MTU.
const BROKEN_MTU_BYTES: usize = 1_300;

impl World {
    /// Drops some messages, but no heartbeats.
    pub(crate) fn inject_message_loss(&mut self, host: usize) {
        if self.rng.chance(250) {
            return self.drop_random_message_type();
        }
        let duration = self.random_duration();
        let other = (host + 1 + self.rng.index(self.hosts.len() - 1)) % self.hosts.len();
        let all = self.rng.chance(400);
        let cut = self.rng.chance(500);
        let both = self.rng.chance(600);
        let description = if cut { "no letters" } else { "no long letters" };
        let peers = if all { "others".to_owned() } else { self.name(other).to_string() };
        self.log(format!("* {description} from {} to {peers}, both ways: {both}", self.name(host)));
        for peer in (0..self.hosts.len()).filter(|p| *p != host && (all || *p == other)) {
            let ways = if both { vec![(host, peer), (peer, host)] } else { vec![(host, peer)] };
            for (from, to) in ways {
                let faults = self.net.message_faults_mut(from, to);
                faults.cut = cut;
                faults.longest = if cut { usize::MAX } else { BROKEN_MTU_BYTES };
                self.schedule(duration, SimEvent::Undo(FaultEvent::Post(from, to)));
            }
        }
        self.record_fenceable_hosts();
    }

    /// Drops all messages of one type.
    fn drop_random_message_type(&mut self) {
        let kinds: [(&str, DropFilter); 6] = [
            ("proposals", |message| matches!(message, Message::Propose(_) | Message::Ask(_))),
            ("orders", |message| matches!(message, Message::Order(_))),
            ("receipts of orders", |message| matches!(message, Message::OrderTaken(_))),
            ("answers to a new DC", |message| matches!(message, Message::Synced { .. })),
            ("orders to fence devices", |message| matches!(message, Message::RunDevice(_))),
            ("answers of fence devices", |message| {
                matches!(message, Message::DeviceReplied { .. })
            }),
        ];
        let (name, filter) = kinds[self.rng.index(kinds.len())];
        let duration = self.random_duration();
        self.log(format!("* {name} get lost for {:.3} s", seconds(duration)));
        self.loses = Some(filter);
        self.record_fenceable_hosts();
        self.schedule(duration, SimEvent::Undo(FaultEvent::Kinds));
    }
}
