//! What changes nothing is answered, and leaves no trace in the log.

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_fencing::Wish;
use rota_ids::NodeId;
use rota_node::entry::{Entry, Proposal, ProposalId};
use rota_node::message::Message;
use rota_node::{Ask, Effect, Event, RequestId, Told};

use crate::alone::{Alone, NOW, life};

impl Alone {
    /// Asks for a change; the answer, and by how many entries the log has grown.
    fn ask(&mut self, change: Change) -> (bool, u64) {
        let before = self.log();
        let request = RequestId(self.now);
        let effects = self.step(Event::Asked { request, ask: Ask::Change(change) });
        let is_done = |effect: &Effect| matches!(effect, Effect::Tell { told: Told::Done(_), .. });
        (effects.iter().any(is_done), self.log() - before)
    }

    /// A peer asks with this message: whether it is told that nothing changes, and the growth.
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
fn a_peer_is_told_at_first_asking_only() {
    let mut alone = Alone::new();
    alone.admit_second();
    alone.ask(attribute("5"));
    alone.step(Event::Tick);
    assert_eq!(alone.peer(Message::Ask(proposal(1, attribute("5")))), (true, 0));
    let (told, grown) = alone.peer(Message::Ask(proposal(2, attribute("6"))));
    assert!(!told && grown == 1, "it changes something: {told} {grown}");
    alone.step(Event::Tick);
    // A copy of a first asking may still be on its way: what is asked again is applied once.
    let (told, grown) = alone.peer(Message::Propose(proposal(3, attribute("6"))));
    assert!(!told && grown == 1, "{told} {grown}");
}

#[test]
fn nobody_waits_for_a_device_that_there_is_not() {
    let mut alone = Alone::new();
    alone.admit_second();
    let (before, request) = (alone.log(), RequestId(7));
    let ask = Ask::Fence { target: "n2".into(), wish: Wish::Reboot, by: "root".into() };
    let effects = alone.step(Event::Asked { request, ask });
    let is_refused = |effect: &Effect| matches!(effect, Effect::Tell { told: Told::Refused(why), .. } if why.contains("no fence device"));
    assert!(effects.iter().any(is_refused));
    assert_eq!(alone.log(), before, "the wish would be carried out when there is one");
}

/// attacks.md A5. Nobody here makes the plan that the node has asked for.
#[test]
fn a_plan_that_never_comes_holds_up_no_change_and_is_reported() {
    let mut alone = Alone::new();
    assert!(!alone.node.is_idle(), "the plan is made beside the loop");
    assert!(alone.ask(attribute("5")).0 && alone.ask(attribute("6")).0);
    let pending = alone.node.pending().join("; ");
    assert!(pending.contains("scheduler"), "{pending}");
}
