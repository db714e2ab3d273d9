//! The datagrams with which members check the networks of remote nodes.
//!
//! The datagrams are not authenticated: a forged reply can delay fencing, but never cause it. A reply has the same
//! length as its request, and never triggers another reply.

use rota_types::NodeId;

/// The length of a network check request or reply, in bytes.
pub const DATAGRAM_LEN: usize = 16;

const REQUEST_MAGIC: [u8; 4] = *b"rot?";
const REPLY_MAGIC: [u8; 4] = *b"rot!";

/// Encodes a network check request for `node`. The reply echoes `nonce`.
pub fn encode_request(node: NodeId, nonce: u64) -> Vec<u8> {
    [&REQUEST_MAGIC[..], &node.0.to_be_bytes(), &nonce.to_be_bytes()].concat()
}

/// Builds the reply to a network check; `None` if the datagram is not a request for the node `me`.
pub fn reply_to(datagram: &[u8], me: NodeId) -> Option<Vec<u8>> {
    let (node, _) = parse(datagram, REQUEST_MAGIC)?;
    (node == me).then(|| [&REPLY_MAGIC[..], &datagram[REPLY_MAGIC.len()..]].concat())
}

/// The node and nonce of an answer.
pub fn parse_reply(datagram: &[u8]) -> Option<(NodeId, u64)> {
    parse(datagram, REPLY_MAGIC)
}

fn parse(datagram: &[u8], magic: [u8; 4]) -> Option<(NodeId, u64)> {
    let (node, nonce) = datagram.strip_prefix(&magic)?.split_first_chunk()?;
    Some((NodeId(u32::from_be_bytes(*node)), u64::from_be_bytes(nonce.try_into().ok()?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_requests_addressed_to_the_node_get_a_reply() {
        let datagram = encode_request(NodeId(7), 99);
        assert_eq!((reply_to(&datagram, NodeId(8)), parse_reply(&datagram)), (None, None));
        let reply = reply_to(&datagram, NodeId(7)).unwrap();
        assert_eq!((reply.len(), parse_reply(&reply)), (DATAGRAM_LEN, Some((NodeId(7), 99))));
        assert_eq!(reply_to(&reply, NodeId(7)), None);
    }
}
