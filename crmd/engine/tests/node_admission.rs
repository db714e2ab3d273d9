//! A node accepts only valid join tokens, and ignores removed nodes.

use prost::Message as _;
use rota_engine::{ClientRequest, Input, Output, RequestId};
use rota_raft::record::{Envelope, Message, MessageType};
use rota_types::{NodeId, Term, WallTime};

use crate::single_node::{NOW, SingleNodeCluster};

impl SingleNodeCluster {
    /// Makes a request, and returns its refusal, if any.
    fn request_error(&mut self, client_request: ClientRequest) -> Option<String> {
        let request = RequestId(self.now_ms);
        self.step(Input::Request { id: request, request: client_request.into() })
            .into_iter()
            .find_map(|output| match output {
                Output::Reply { reply: Err(refusal), .. } => Some(refusal.message.to_string()),
                _ => None,
            })
    }

    /// Delivers a leader's heartbeat from a much later term. Returns the local term afterwards.
    fn receive_leader_heartbeat(&mut self, from: u32) -> Term {
        let message = Message {
            msg_type: MessageType::Heartbeat.into(),
            from: from.into(),
            to: 1,
            term: 99,
            ..Message::default()
        };
        let raft_message =
            Envelope { message: Some(message), from_store: 1, to_store: 1, before: None };
        let message = raft_message.encode_to_vec();
        self.step(Input::Raft { from: NodeId(from), message });
        self.node.replica().term()
    }
}

#[test]
fn a_join_with_an_invalid_token_writes_no_log_entry() {
    let mut cluster = SingleNodeCluster::new();
    let before = cluster.last_log_index();
    let links = vec![([10, 0, 0, 2], 7610).into()];
    let join = |digest| ClientRequest::Admit {
        digest,
        name: "n2".into(),
        links: links.clone(),
        witness: false,
    };
    let refused = cluster.request_error(join([7; 32]));
    assert!(refused.is_some_and(|reason| reason.contains("rota cluster token")));
    assert_eq!(cluster.last_log_index(), before);
    assert_eq!(
        cluster
            .request_error(ClientRequest::Token { digest: [7; 32], expires: WallTime(NOW.0 + 60) }),
        None
    );
    assert_eq!(cluster.request_error(join([7; 32])), None);
    assert!(cluster.node.member(NodeId(2)).is_some());
}

#[test]
fn a_removed_node_cannot_depose_the_leader() {
    let mut cluster = SingleNodeCluster::new();
    cluster.add_second_node();
    assert_eq!(
        cluster.request_error(ClientRequest::Remove { node: "n2".into(), keys: None }),
        None
    );
    cluster.step(Input::Tick);
    assert!(cluster.node.member(NodeId(2)).is_none(), "it is removed");
    let term = cluster.node.replica().term();
    assert_eq!(cluster.receive_leader_heartbeat(2), term);
    // The leader may have been added after the end of the local log.
    assert_eq!(cluster.receive_leader_heartbeat(3), Term(99));
}
