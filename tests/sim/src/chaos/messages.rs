//! Network faults that drop messages and let heartbeats pass.

use rota_node::message::Message;

use crate::chaos::Undo;
use crate::world::{Loses, What, World, seconds};

/// The largest message that passes with a wrong MTU.
const PASSES: usize = 1_300;

impl World {
    /// Drops some messages, but no heartbeats.
    pub(crate) fn strike_post(&mut self, host: usize) {
        if self.rng.chance(250) {
            return self.strike_kind_of_letters();
        }
        let span = self.some_while();
        let other = (host + 1 + self.rng.index(self.hosts.len() - 1)) % self.hosts.len();
        let all = self.rng.chance(400);
        let cut = self.rng.chance(500);
        let both = self.rng.chance(600);
        let what = if cut { "no letters" } else { "no long letters" };
        let peers = if all { "others".to_owned() } else { self.name(other).to_string() };
        self.tell(format!("* {what} from {} to {peers}, both ways: {both}", self.name(host)));
        for peer in (0..self.hosts.len()).filter(|p| *p != host && (all || *p == other)) {
            let ways = if both { vec![(host, peer), (peer, host)] } else { vec![(host, peer)] };
            for (from, to) in ways {
                let post = self.net.post(from, to);
                post.cut = cut;
                post.longest = if cut { usize::MAX } else { PASSES };
                self.later(span, What::Undo(Undo::Post(from, to)));
            }
        }
        self.note_outsiders();
    }

    /// Drops all messages of one type.
    fn strike_kind_of_letters(&mut self) {
        let kinds: [(&str, Loses); 6] = [
            ("proposals", |letter| matches!(letter, Message::Propose(_) | Message::Ask(_))),
            ("orders", |letter| matches!(letter, Message::Order(_))),
            ("receipts of orders", |letter| matches!(letter, Message::OrderTaken(_))),
            ("answers to a new DC", |letter| matches!(letter, Message::Synced { .. })),
            ("orders to fence devices", |letter| matches!(letter, Message::RunDevice(_))),
            ("answers of fence devices", |letter| matches!(letter, Message::DeviceReplied { .. })),
        ];
        let (name, is_it) = kinds[self.rng.index(kinds.len())];
        let span = self.some_while();
        self.tell(format!("* {name} get lost for {:.3} s", seconds(span)));
        self.loses = Some(is_it);
        self.note_outsiders();
        self.later(span, What::Undo(Undo::Kinds));
    }
}
