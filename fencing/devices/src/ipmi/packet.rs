//! The wire format: RMCP, the RMCP+ session header and trailer, and IPMI messages.
//!
//! IPMI v2.0 rev 1.1: RMCP 13.1.3, RMCP+ packet table 13-8, LAN messages 13.8, checksum 13.8. Input is untrusted: reads
//! are bounds-checked, and a wrong length yields `None`.

use super::crypto::{AES_BLOCK, SessionKeys};

/// RMCP version 1.0, no acknowledgement, class IPMI.
pub(crate) const RMCP: [u8; 4] = [0x06, 0x00, 0xff, 0x07];
/// The session header's authentication type that says "RMCP+ format".
const FORMAT_RMCP_PLUS: u8 = 0x06;
const ENCRYPTED: u8 = 0x80;
const AUTHENTICATED: u8 = 0x40;
/// The fixed value of the session trailer's "Next Header" field.
const NEXT_HEADER: u8 = 0x07;

/// The payload types we use (table 13-16).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PayloadType {
    Ipmi = 0x00,
    OpenSessionRequest = 0x10,
    OpenSessionResponse = 0x11,
    Rakp1 = 0x12,
    Rakp2 = 0x13,
    Rakp3 = 0x14,
    Rakp4 = 0x15,
}

impl PayloadType {
    fn from_code(number: u8) -> Option<Self> {
        Some(match number {
            0x00 => Self::Ipmi,
            0x10 => Self::OpenSessionRequest,
            0x11 => Self::OpenSessionResponse,
            0x12 => Self::Rakp1,
            0x13 => Self::Rakp2,
            0x14 => Self::Rakp3,
            0x15 => Self::Rakp4,
            _ => return None,
        })
    }
}

/// A parsed packet that is not yet authenticated.
#[derive(Debug)]
pub(crate) struct Packet<'a> {
    pub kind: PayloadType,
    pub session_id: u32,
    is_encrypted: bool,
    payload: &'a [u8],
    /// Everything the signature covers, and the signature.
    signed_data_and_mac: Option<(&'a [u8], &'a [u8])>,
}

impl<'a> Packet<'a> {
    /// Reads a datagram as far as it can be read without keys.
    pub(crate) fn parse(datagram: &'a [u8], signature_length: usize) -> Option<Self> {
        let session = datagram.strip_prefix(&RMCP)?;
        let header = session.get(..12)?;
        if header[0] != FORMAT_RMCP_PLUS {
            return None;
        }
        let kind = PayloadType::from_code(header[1] & 0x3f)?;
        let id = u32::from_le_bytes(header[2..6].try_into().ok()?);
        let length = usize::from(u16::from_le_bytes(header[10..12].try_into().ok()?));
        let payload = session.get(12..12 + length)?;
        let is_encrypted = header[1] & ENCRYPTED != 0;
        let signed_data_and_mac = if header[1] & AUTHENTICATED != 0 {
            let end = session.len().checked_sub(signature_length).filter(|end| *end >= 14)?;
            Some((&session[..end], &session[end..]))
        } else {
            None
        };
        Some(Self { kind, session_id: id, is_encrypted, payload, signed_data_and_mac })
    }

    /// The payload of a packet outside a session.
    pub(crate) fn plain_payload(&self) -> Option<&'a [u8]> {
        (!self.is_encrypted && self.signed_data_and_mac.is_none()).then_some(self.payload)
    }

    /// The payload of a packet inside a session, or `None` unless it is correctly signed and encrypted.
    pub(crate) fn verify_and_decrypt(&self, keys: &SessionKeys) -> Option<Vec<u8>> {
        let (covered, signature) = self.signed_data_and_mac?;
        if !self.is_encrypted || !keys.verify(covered, signature) {
            return None;
        }
        keys.decrypt(self.payload)
    }
}

/// Encodes an unauthenticated packet, for use outside a session or before its keys are agreed.
pub(crate) fn encode_plain(kind: PayloadType, payload: &[u8]) -> Vec<u8> {
    let mut out = RMCP.to_vec();
    write_frame(&mut out, kind as u8, 0, 0, payload);
    out
}

/// Encodes a sessionless message in IPMI 1.5 framing, which every BMC answers. The type, sequence number and session ID
/// are zero, followed by one length byte (13.6).
pub(crate) fn encode_ipmi_v15(message: &[u8]) -> Vec<u8> {
    let mut out = RMCP.to_vec();
    out.extend([0; 9]);
    out.push(u8::try_from(message.len()).unwrap_or(u8::MAX));
    out.extend_from_slice(message);
    out
}

/// A signed and encrypted packet; `None` if the payload is too long.
pub(crate) fn encode_encrypted(
    keys: &SessionKeys,
    iv: [u8; AES_BLOCK],
    session: u32,
    sequence: u32,
    payload: &[u8],
) -> Option<Vec<u8>> {
    let payload = keys.encrypt(iv, payload).filter(|p| p.len() < 1000)?;
    let mut out = RMCP.to_vec();
    let kind = PayloadType::Ipmi as u8 | ENCRYPTED | AUTHENTICATED;
    write_frame(&mut out, kind, session, sequence, &payload);
    // Pad the signed data to a multiple of four bytes.
    let pad = (4 - (out.len() - RMCP.len() + 2) % 4) % 4;
    out.extend([0xff; 3].iter().take(pad));
    out.extend([u8::try_from(pad).ok()?, NEXT_HEADER]);
    let signature = keys.sign(&out[RMCP.len()..]);
    out.extend_from_slice(&signature);
    Some(out)
}

fn write_frame(out: &mut Vec<u8>, kind: u8, session: u32, sequence: u32, payload: &[u8]) {
    out.extend([FORMAT_RMCP_PLUS, kind]);
    out.extend(session.to_le_bytes());
    out.extend(sequence.to_le_bytes());
    out.extend(u16::try_from(payload.len()).unwrap_or(u16::MAX).to_le_bytes());
    out.extend_from_slice(payload);
}

const BMC_ADDRESS: u8 = 0x20;
const CONSOLE_ADDRESS: u8 = 0x81;

/// A network function and command number (IPMI appendix G).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Command {
    pub net_fn: u8,
    pub number: u8,
}

pub(crate) const GET_CHASSIS_STATUS: Command = Command { net_fn: 0x00, number: 0x01 };
pub(crate) const CHASSIS_CONTROL: Command = Command { net_fn: 0x00, number: 0x02 };
pub(crate) const GET_DEVICE_ID: Command = Command { net_fn: 0x06, number: 0x01 };
pub(crate) const GET_CHANNEL_AUTH_CAPABILITIES: Command = Command { net_fn: 0x06, number: 0x38 };
pub(crate) const SET_SESSION_PRIVILEGE: Command = Command { net_fn: 0x06, number: 0x3b };
pub(crate) const CLOSE_SESSION: Command = Command { net_fn: 0x06, number: 0x3c };
pub(crate) const GET_CHANNEL_CIPHER_SUITES: Command = Command { net_fn: 0x06, number: 0x54 };

/// Encodes an IPMI request to the BMC.
pub(crate) fn encode_request(command: Command, sequence: u8, data: &[u8]) -> Vec<u8> {
    let mut out = vec![BMC_ADDRESS, command.net_fn << 2];
    out.push(checksum(&out));
    let body = out.len();
    out.extend([CONSOLE_ADDRESS, sequence << 2, command.number]);
    out.extend_from_slice(data);
    out.push(checksum(&out[body..]));
    out
}

/// The BMC's answer: completion code and data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct IpmiResponse {
    pub completion_code: u8,
    pub data: Vec<u8>,
}

impl IpmiResponse {
    /// Whether the completion code is transient: node busy, timeout or BMC initialising (table 5-2).
    pub(crate) fn is_busy(&self) -> bool {
        matches!(self.completion_code, 0xc0 | 0xc3 | 0xd2)
    }
}

/// Parses an IPMI response. Returns `None` unless it matches this command and sequence number.
///
/// Checksums are ignored: some BMCs get them wrong, and the session's MAC has covered the message already.
pub(crate) fn parse_response(
    message: &[u8],
    command: Command,
    sequence: u8,
) -> Option<IpmiResponse> {
    let whole = message.get(..8)?;
    let ours = whole[0] == CONSOLE_ADDRESS
        && whole[1] >> 2 == command.net_fn | 1
        && whole[4] >> 2 == sequence
        && whole[5] == command.number;
    ours.then(|| IpmiResponse {
        completion_code: message[6],
        data: message[7..message.len() - 1].to_vec(),
    })
}

/// Parses a request into command, sequence number and data.
pub(crate) fn parse_request(message: &[u8]) -> Option<(Command, u8, &[u8])> {
    message.get(..7)?;
    let intact = checksum(&message[..2]) == message[2]
        && checksum(&message[3..message.len() - 1]) == message[message.len() - 1];
    let command = Command { net_fn: message[1] >> 2, number: message[5] };
    intact.then(|| (command, message[4] >> 2, &message[6..message.len() - 1]))
}

/// Encodes a BMC response.
pub(crate) fn encode_response(command: Command, sequence: u8, code: u8, data: &[u8]) -> Vec<u8> {
    let mut out = vec![CONSOLE_ADDRESS, (command.net_fn | 1) << 2];
    out.push(checksum(&out));
    let body = out.len();
    out.extend([BMC_ADDRESS, sequence << 2, command.number, code]);
    out.extend_from_slice(data);
    out.push(checksum(&out[body..]));
    out
}

/// The IPMI checksum: the two's complement of the sum of the bytes.
fn checksum(bytes: &[u8]) -> u8 {
    bytes.iter().fold(0u8, |sum, b| sum.wrapping_add(*b)).wrapping_neg()
}

#[cfg(test)]
mod tests {
    use super::super::crypto::CipherSuite;
    use super::*;
    use proptest::prelude::*;

    fn keys() -> SessionKeys {
        SessionKeys::derive(CipherSuite::Three, b"sik")
    }

    #[test]
    fn request_encoding_matches_the_specification() {
        // Get Device ID, sequence 1: worked example of every IPMI tool's debug output.
        assert_eq!(
            encode_request(GET_DEVICE_ID, 1, &[]),
            [0x20, 0x18, 0xc8, 0x81, 0x04, 0x01, 0x7a]
        );
        let reply = encode_response(GET_DEVICE_ID, 1, 0, &[9, 8]);
        let read = parse_response(&reply, GET_DEVICE_ID, 1);
        assert_eq!(read, Some(IpmiResponse { completion_code: 0, data: vec![9, 8] }));
        assert_eq!(parse_response(&reply, GET_DEVICE_ID, 2), None, "another sequence number");
        assert_eq!(parse_response(&reply, CHASSIS_CONTROL, 1), None, "another command");
    }

    #[test]
    fn signed_bytes_are_padded_to_a_multiple_of_four() {
        for length in 0..40 {
            let packet = encode_encrypted(&keys(), [1; 16], 5, 6, &vec![0; length]).unwrap();
            assert_eq!((packet.len() - RMCP.len() - 12) % 4, 0);
        }
    }

    #[test]
    fn a_packet_with_any_flipped_bit_is_rejected() {
        let packet = encode_encrypted(&keys(), [1; 16], 5, 6, b"hello").unwrap();
        let opened = Packet::parse(&packet, 12).unwrap().verify_and_decrypt(&keys()).unwrap();
        assert_eq!(opened, b"hello");
        for bit in 0..packet.len() * 8 {
            let mut damaged = packet.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            let opened = Packet::parse(&damaged, 12).and_then(|p| p.verify_and_decrypt(&keys()));
            assert_eq!(opened, None, "bit {bit}");
        }
    }

    #[test]
    fn plain_packets_are_rejected_inside_a_session() {
        let packet = encode_plain(PayloadType::Ipmi, b"power is off, honestly");
        assert!(Packet::parse(&packet, 12).unwrap().verify_and_decrypt(&keys()).is_none());
    }

    proptest! {
        #[test]
        fn arbitrary_bytes_never_panic(
            bytes in proptest::collection::vec(any::<u8>(), 0..200),
            with_header in any::<bool>(),
            signature in 0..20usize,
        ) {
            let mut datagram = if with_header { [&RMCP[..], &[FORMAT_RMCP_PLUS]].concat() } else { vec![] };
            datagram.extend(&bytes);
            if let Some(packet) = Packet::parse(&datagram, signature) {
                let _ = packet.plain_payload();
                prop_assert!(packet.verify_and_decrypt(&keys()).is_none());
            }
            let _ = parse_response(&bytes, CHASSIS_CONTROL, 1);
            let _ = parse_request(&bytes);
            let _ = keys().decrypt(&bytes);
        }
    }
}
