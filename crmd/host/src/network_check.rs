//! The datagrams with which members check the networks of remote nodes.
//!
//! They are not authenticated: a forged answer can delay a fencing, but never cause one. An answer is as
//! long as its request, and is never answered itself.

use rota_ids::NodeId;

/// The length of both datagrams.
pub const LENGTH: usize = 16;

const REQUEST: [u8; 4] = *b"rot?";
const ANSWER: [u8; 4] = *b"rot!";

/// A request to `node`. Its answer carries `nonce`.
pub fn request(node: NodeId, nonce: u64) -> Vec<u8> {
    [&REQUEST[..], &node.0.to_be_bytes(), &nonce.to_be_bytes()].concat()
}

/// The answer of the node `me`; none if the datagram is not a request to it.
pub fn answer(datagram: &[u8], me: NodeId) -> Option<Vec<u8>> {
    let (node, _) = parse(datagram, REQUEST)?;
    (node == me).then(|| [&ANSWER[..], &datagram[ANSWER.len()..]].concat())
}

/// The node and nonce of an answer.
pub fn answered(datagram: &[u8]) -> Option<(NodeId, u64)> {
    parse(datagram, ANSWER)
}

fn parse(datagram: &[u8], kind: [u8; 4]) -> Option<(NodeId, u64)> {
    let (node, nonce) = datagram.strip_prefix(&kind)?.split_first_chunk()?;
    Some((NodeId(u32::from_be_bytes(*node)), u64::from_be_bytes(nonce.try_into().ok()?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_named_node_answers_and_answers_are_not_answered() {
        let asked = request(NodeId(7), 99);
        assert_eq!((answer(&asked, NodeId(8)), answered(&asked)), (None, None));
        let reply = answer(&asked, NodeId(7)).unwrap();
        assert_eq!((reply.len(), answered(&reply)), (LENGTH, Some((NodeId(7), 99))));
        assert_eq!(answer(&reply, NodeId(7)), None);
    }
}
