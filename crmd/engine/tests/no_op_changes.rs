//! No-op changes are answered without a log entry.

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_engine::entry::{Entry, Proposal, ProposalId};
use rota_engine::message::Message;
use rota_engine::{ClientReply, ClientRequest, Input, Output, RequestId};
use rota_fencing::FenceGoal;
use rota_types::NodeId;

use crate::single_node::{NOW, SingleNodeCluster, incarnation};

impl SingleNodeCluster {
    /// Requests a change. Returns whether it succeeded, and the number of new log entries.
    fn request_change(&mut self, change: Change) -> (bool, u64) {
        let before = self.last_log_index();
        let request = RequestId(self.now_ms);
        let outputs = self
            .step(Input::Request { id: request, request: ClientRequest::Change(change).into() });
        let is_done = |output: &Output| {
            matches!(output, Output::Reply { reply: Ok(ClientReply::Done(_)), .. })
        };
        (outputs.iter().any(is_done), self.last_log_index() - before)
    }

    /// Delivers a peer's message. Returns whether it is answered as a no-op, and the number of new log entries.
    fn deliver_peer_message(&mut self, message: Message) -> (bool, u64) {
        let before = self.last_log_index();
        let outputs = self.step(Input::Peer { from: NodeId(2), message });
        let is_answered = |output: &Output| {
            matches!(output, Output::Peer { to: NodeId(2), message: Message::Unchanged { .. } })
        };
        (outputs.iter().any(is_answered), self.last_log_index() - before)
    }
}

fn set_attribute_change(value: &str) -> Change {
    Change::SetAttribute(AttributeChange {
        node: "1".into(),
        name: "load".into(),
        value: NewValue::Set(value.into()),
        lifetime: Lifetime::UntilReboot,
        kind: AttributeKind::Plain,
        set: None,
    })
}

fn encode_proposal(number: u64, change: Change) -> Vec<u8> {
    let id = ProposalId { node: NodeId(2), incarnation: incarnation(2), number };
    let entry = Entry::Change(change);
    Proposal { settled_below: number, ..Proposal::new(id, NOW, entry) }
        .encode()
        .expect("it has bytes")
}

#[test]
fn rewriting_an_unchanged_value_writes_no_log_entry() {
    let mut cluster = SingleNodeCluster::new();
    let (done, grown) = cluster.request_change(set_attribute_change("5"));
    assert!(done && grown >= 1, "it is new: {done} {grown}");
    cluster.step(Input::Tick);
    assert_eq!(cluster.request_change(set_attribute_change("5")), (true, 0));
    let (done, grown) = cluster.request_change(set_attribute_change("6"));
    assert!(done && grown >= 1, "another value: {done} {grown}");
}

#[test]
fn a_resent_no_op_from_a_peer_goes_through_the_log() {
    let mut cluster = SingleNodeCluster::new();
    cluster.add_second_node();
    cluster.request_change(set_attribute_change("5"));
    cluster.step(Input::Tick);
    assert_eq!(
        cluster.deliver_peer_message(Message::Ask(encode_proposal(1, set_attribute_change("5")))),
        (true, 0)
    );
    let (reply, grown) =
        cluster.deliver_peer_message(Message::Ask(encode_proposal(2, set_attribute_change("6"))));
    assert!(!reply && grown == 1, "it changes something: {reply} {grown}");
    cluster.step(Input::Tick);
    // A copy of the first message may still be in transit, so a resent change must be deduplicated.
    let (reply, grown) = cluster
        .deliver_peer_message(Message::Propose(encode_proposal(3, set_attribute_change("6"))));
    assert!(!reply && grown == 1, "{reply} {grown}");
}

#[test]
fn a_fencing_request_without_a_device_is_refused() {
    let mut cluster = SingleNodeCluster::new();
    cluster.add_second_node();
    let (before, request) = (cluster.last_log_index(), RequestId(7));
    let client_request =
        ClientRequest::Fence { target: "n2".into(), goal: FenceGoal::Reboot, by: "root".into() };
    let outputs = cluster.step(Input::Request { id: request, request: client_request.into() });
    let is_refused = |output: &Output| matches!(output, Output::Reply { reply: Err(refusal), .. } if refusal.message.contains("no fence device"));
    assert!(outputs.iter().any(is_refused));
    assert_eq!(cluster.last_log_index(), before, "the wish would be carried out when there is one");
}

/// This test never runs the scheduler job.
#[test]
fn a_hung_scheduler_blocks_no_change_and_is_reported() {
    let mut cluster = SingleNodeCluster::new();
    assert!(!cluster.node.is_idle(), "the plan is made beside the loop");
    assert!(
        cluster.request_change(set_attribute_change("5")).0
            && cluster.request_change(set_attribute_change("6")).0
    );
    let pending = cluster.node.pending_action_lines().join("; ");
    assert!(pending.contains("scheduler"), "{pending}");
}
