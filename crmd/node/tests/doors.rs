//! A node accepts only valid join tokens, and ignores removed nodes.

use prost::Message as _;
use rota_ids::{NodeId, Term, WallTime};
use rota_node::{Ask, Effect, Event, RequestId, Told};
use rota_replica::record::{Envelope, Message, MessageType};

use crate::alone::{Alone, NOW};

impl Alone {
    /// Makes a request, and returns its refusal, if any.
    fn refusal(&mut self, ask: Ask) -> Option<String> {
        let request = RequestId(self.now);
        self.step(Event::Asked { request, ask }).into_iter().find_map(|effect| match effect {
            Effect::Tell { told: Told::Refused(why), .. } => Some(why.to_string()),
            _ => None,
        })
    }

    /// Delivers a leader's heartbeat from a much later term. Returns the local term afterwards.
    fn hear_of_a_leader(&mut self, from: u32) -> Term {
        let message = Message {
            msg_type: MessageType::Heartbeat.into(),
            from: from.into(),
            to: 1,
            term: 99,
            ..Message::default()
        };
        let letter = Envelope { message: Some(message), from_store: 1, to_store: 1, before: None };
        let message = letter.encode_to_vec();
        self.step(Event::Raft { from: NodeId(from), message });
        self.node.replica().term()
    }
}

#[test]
fn a_join_with_an_invalid_token_writes_no_log_entry() {
    let mut alone = Alone::new();
    let before = alone.log();
    let links = vec![([10, 0, 0, 2], 7610).into()];
    let knock =
        |digest| Ask::Admit { digest, name: "n2".into(), links: links.clone(), witness: false };
    let refused = alone.refusal(knock([7; 32]));
    assert!(refused.is_some_and(|why| why.contains("rota cluster token")));
    assert_eq!(alone.log(), before);
    assert_eq!(alone.refusal(Ask::Token { digest: [7; 32], expires: WallTime(NOW.0 + 60) }), None);
    assert_eq!(alone.refusal(knock([7; 32])), None);
    assert!(alone.node.member(NodeId(2)).is_some());
}

#[test]
fn a_removed_node_cannot_depose_the_leader() {
    let mut alone = Alone::new();
    alone.admit_second();
    assert_eq!(alone.refusal(Ask::Remove { node: "n2".into(), keys: None }), None);
    alone.step(Event::Tick);
    assert!(alone.node.member(NodeId(2)).is_none(), "it is removed");
    let term = alone.node.replica().term();
    assert_eq!(alone.hear_of_a_leader(2), term);
    // The leader may have been added after the end of the local log.
    assert_eq!(alone.hear_of_a_leader(3), Term(99));
}
