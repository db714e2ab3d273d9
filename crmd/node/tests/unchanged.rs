//! No-op changes are answered without a log entry.

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_fencing::Wish;
use rota_ids::NodeId;
use rota_node::entry::{Entry, Proposal, ProposalId};
use rota_node::message::Message;
use rota_node::{Ask, Effect, Event, RequestId, Told};

use crate::alone::{Alone, NOW, life};

impl Alone {
    /// Requests a change. Returns whether it succeeded, and the number of new log entries.
    fn ask(&mut self, change: Change) -> (bool, u64) {
        let before = self.log();
        let request = RequestId(self.now);
        let effects = self.step(Event::Asked { request, ask: Ask::Change(change) });
        let is_done = |effect: &Effect| matches!(effect, Effect::Tell { told: Told::Done(_), .. });
        (effects.iter().any(is_done), self.log() - before)
    }

    /// Delivers a peer's message. Returns whether it is answered as a no-op, and the number of new log entries.
    fn peer(&mut self, message: Message) -> (bool, u64) {
        let before = self.log();
        let effects = self.step(Event::Peer { from: NodeId(2), message });
        let is_told = |effect: &Effect| {
            matches!(effect, Effect::Peer { to: NodeId(2), message: Message::Unchanged { .. } })
        };
        (effects.iter().any(is_told), self.log() - before)
    }
}

fn attribute(value: &str) -> Change {
    Change::SetAttribute(AttributeChange {
        node: "1".into(),
        name: "load".into(),
        value: NewValue::Set(value.into()),
        lifetime: Lifetime::UntilReboot,
        kind: AttributeKind::Plain,
        set: None,
    })
}

fn proposal(number: u64, change: Change) -> Vec<u8> {
    let id = ProposalId { node: NodeId(2), life: life(2), number };
    let entry = Entry::Change(change);
    Proposal { id, settled_below: number, at: NOW, entry }.encode().expect("it has bytes")
}

#[test]
fn the_same_value_again_is_answered_without_an_entry() {
    let mut alone = Alone::new();
    let (done, grown) = alone.ask(attribute("5"));
    assert!(done && grown >= 1, "it is new: {done} {grown}");
    alone.step(Event::Tick);
    assert_eq!(alone.ask(attribute("5")), (true, 0));
    let (done, grown) = alone.ask(attribute("6"));
    assert!(done && grown >= 1, "another value: {done} {grown}");
}

#[test]
fn a_resent_no_op_from_a_peer_goes_through_the_log() {
    let mut alone = Alone::new();
    alone.admit_second();
    alone.ask(attribute("5"));
    alone.step(Event::Tick);
    assert_eq!(alone.peer(Message::Ask(proposal(1, attribute("5")))), (true, 0));
    let (told, grown) = alone.peer(Message::Ask(proposal(2, attribute("6"))));
    assert!(!told && grown == 1, "it changes something: {told} {grown}");
    alone.step(Event::Tick);
    // A copy of the first message may still be in transit, so a resent change must be deduplicated.
    let (told, grown) = alone.peer(Message::Propose(proposal(3, attribute("6"))));
    assert!(!told && grown == 1, "{told} {grown}");
}

#[test]
fn a_fencing_request_without_a_device_is_refused() {
    let mut alone = Alone::new();
    alone.admit_second();
    let (before, request) = (alone.log(), RequestId(7));
    let ask = Ask::Fence { target: "n2".into(), wish: Wish::Reboot, by: "root".into() };
    let effects = alone.step(Event::Asked { request, ask });
    let is_refused = |effect: &Effect| matches!(effect, Effect::Tell { told: Told::Refused(why), .. } if why.contains("no fence device"));
    assert!(effects.iter().any(is_refused));
    assert_eq!(alone.log(), before, "the wish would be carried out when there is one");
}

/// This test never runs the scheduler job.
#[test]
fn a_hung_scheduler_blocks_no_change_and_is_reported() {
    let mut alone = Alone::new();
    assert!(!alone.node.is_idle(), "the plan is made beside the loop");
    assert!(alone.ask(attribute("5")).0 && alone.ask(attribute("6")).0);
    let pending = alone.node.pending().join("; ");
    assert!(pending.contains("scheduler"), "{pending}");
}
