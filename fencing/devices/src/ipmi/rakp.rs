//! The RAKP messages that open an IPMI session, and the MACs and keys derived from them.
//!
//! IPMI v2.0 rev 1.1: Open Session 13.17 and 13.18, RAKP 1 to 4 13.20 to 13.23, status codes
//! 13.24, session integrity key 13.31.

use super::crypto::{CipherSuite, Secret, SessionKeys, macs_equal};

/// The handshake values that both sides share after RAKP 2. All handshake MACs are computed from them.
#[derive(Clone)]
pub(crate) struct RakpExchange {
    pub suite: CipherSuite,
    /// The console's session ID (SIDm), in wire byte order.
    pub console_session_id: [u8; 4],
    /// The BMC's session id (SIDc).
    pub bmc_session_id: [u8; 4],
    /// The console's random number (Rm).
    pub console_random: [u8; 16],
    /// The BMC's random number (Rc).
    pub bmc_random: [u8; 16],
    /// The BMC's identity (GUIDc).
    pub guid: [u8; 16],
    /// The role byte, followed by the length-prefixed user name.
    pub role_and_user: Vec<u8>,
}

impl RakpExchange {
    /// The BMC's proof in RAKP 2 that it knows the password.
    pub(crate) fn rakp2_mac(&self, password: &[u8]) -> Secret {
        let parts: [&[u8]; 6] = [
            &self.console_session_id,
            &self.bmc_session_id,
            &self.console_random,
            &self.bmc_random,
            &self.guid,
            &self.role_and_user,
        ];
        self.suite.hmac(password, &parts)
    }

    /// The MAC in RAKP 3, with which the client proves that it knows the password.
    pub(crate) fn rakp3_mac(&self, password: &[u8]) -> Secret {
        let parts: [&[u8]; 3] = [&self.bmc_random, &self.console_session_id, &self.role_and_user];
        self.suite.hmac(password, &parts)
    }

    /// Derives the session integrity key. `kg` is the BMC key, or the password if the BMC has no key.
    pub(crate) fn session_key(&self, kg: &[u8]) -> Secret {
        let parts: [&[u8]; 3] = [&self.console_random, &self.bmc_random, &self.role_and_user];
        self.suite.hmac(kg, &parts)
    }

    /// The BMC's proof in RAKP 4 that it has the same session key.
    pub(crate) fn rakp4_mac(&self, session_key: &[u8]) -> Secret {
        let parts: [&[u8]; 3] = [&self.console_random, &self.bmc_session_id, &self.guid];
        self.suite.sign(session_key, &parts)
    }

    /// Verifies a RAKP 2 and returns the completed exchange. This check precedes sending anything derived from the
    /// password.
    pub(crate) fn verify_rakp2(&self, rakp2: &[u8], password: &[u8]) -> Option<Self> {
        let (bmc_random, guid, code) = parse_rakp2(rakp2)?;
        let complete = Self { bmc_random, guid, ..self.clone() };
        starts_with_mac(code, &complete.rakp2_mac(password)).then_some(complete)
    }

    pub(crate) fn derive_keys(&self, session_key: &[u8]) -> SessionKeys {
        SessionKeys::derive(self.suite, session_key)
    }
}

/// Whether a field begins with the whole of this MAC. Some BMCs append bytes, or do not truncate the MAC.
pub(crate) fn starts_with_mac(field: &[u8], mac: &[u8]) -> bool {
    field.get(..mac.len()).is_some_and(|start| macs_equal(mac, start))
}

/// Encodes the role byte (name-only lookup in bit 4, plus the privilege level) and the user name.
pub(crate) fn encode_role_and_user(privilege: u8, user: &str) -> Vec<u8> {
    let mut out = vec![0x10 | privilege, u8::try_from(user.len()).unwrap_or(u8::MAX)];
    out.extend_from_slice(user.as_bytes());
    out
}

pub(crate) fn open_session_request(
    tag: u8,
    console: [u8; 4],
    suite: CipherSuite,
    privilege: u8,
) -> Vec<u8> {
    const ADMINISTRATOR: u8 = 4;
    let mut request = encode_open_session(tag, console, suite.algorithms());
    // Some BMCs compute their MACs with this level instead of the one in RAKP 1, so the two must agree.
    if privilege < ADMINISTRATOR {
        request[1] = privilege;
    }
    request
}

/// An Open Session request with arbitrary algorithm numbers.
pub(crate) fn encode_open_session(tag: u8, console: [u8; 4], algorithms: [u8; 3]) -> Vec<u8> {
    // Privilege 0: the highest the suite allows; RAKP 1 names the one we want.
    let mut out = vec![tag, 0, 0, 0];
    out.extend(console);
    out.extend(algorithm_records(algorithms));
    out
}

/// The three algorithm records that a request proposes and a response repeats.
pub(crate) fn suite_proposal(suite: CipherSuite) -> Vec<u8> {
    algorithm_records(suite.algorithms())
}

/// Encodes the authentication, integrity and confidentiality algorithm records.
pub(crate) fn algorithm_records(algorithms: [u8; 3]) -> Vec<u8> {
    let mut out = Vec::with_capacity(24);
    for (i, algorithm) in (0u8..).zip(algorithms) {
        out.extend([i, 0, 0, 8, algorithm, 0, 0, 0]);
    }
    out
}

pub(crate) fn encode_rakp1(
    tag: u8,
    bmc: [u8; 4],
    random: [u8; 16],
    role_and_user: &[u8],
) -> Vec<u8> {
    let mut out = vec![tag, 0, 0, 0];
    out.extend(bmc);
    out.extend(random);
    let (role, user) = role_and_user.split_at(role_and_user.len().min(1));
    out.extend_from_slice(role);
    out.extend([0, 0]);
    out.extend_from_slice(user);
    out
}

pub(crate) fn encode_rakp3(tag: u8, status: u8, bmc: [u8; 4], code: &[u8]) -> Vec<u8> {
    let mut out = vec![tag, status, 0, 0];
    out.extend(bmc);
    out.extend_from_slice(code);
    out
}

/// The header shared by the Open Session response, RAKP 2 and RAKP 4. An error response may be only two bytes long:
/// ipmi_sim omits the session ID, and other BMCs pad.
#[derive(Debug)]
pub(crate) struct ResponseHeader<'a> {
    pub tag: u8,
    pub status: u8,
    /// The console's session id; absent in short error answers.
    pub console_session_id: Option<[u8; 4]>,
    pub body: &'a [u8],
}

pub(crate) fn parse_header(payload: &[u8]) -> Option<ResponseHeader<'_>> {
    let (&tag, &status) = (payload.first()?, payload.get(1)?);
    let console_session_id = payload.get(4..8).and_then(|id| id.try_into().ok());
    Some(ResponseHeader {
        tag,
        status,
        console_session_id,
        body: payload.get(8..).unwrap_or_default(),
    })
}

/// Returns the BMC's session ID from an Open Session response, if the BMC chose the proposed algorithms.
pub(crate) fn check_open_session_response(
    body: &[u8],
    suite: CipherSuite,
) -> Result<[u8; 4], WrongSuite> {
    // Never fall back: a BMC that picks other algorithms is refused, whatever they are.
    match parse_open_session_response(body) {
        Some((id, chosen)) if chosen == suite.algorithms() => Ok(id),
        Some(_) | None => Err(WrongSuite),
    }
}

/// The BMC's session id and the numbers of the algorithms that it chose.
pub(crate) fn parse_open_session_response(body: &[u8]) -> Option<([u8; 4], [u8; 3])> {
    let (id, records) = body.split_at_checked(4)?;
    let chosen = |i: usize| records.get(i * 8 + 4).copied();
    Some((id.try_into().ok()?, [chosen(0)?, chosen(1)?, chosen(2)?]))
}

/// The BMC chose algorithms that were not proposed.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct WrongSuite;

/// Parses the body of RAKP 2 into the BMC's random number, its GUID and the MAC.
pub(crate) fn parse_rakp2(body: &[u8]) -> Option<([u8; 16], [u8; 16], &[u8])> {
    let random = body.get(..16)?.try_into().ok()?;
    let guid = body.get(16..32)?.try_into().ok()?;
    Some((random, guid, body.get(32..)?))
}

/// The classification of a handshake status code (table 13-15).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    Ok,
    /// The BMC does not offer the proposed cipher suite, but may offer another.
    SuiteRefused,
    /// The session is unknown or the BMC is out of resources. Restart the handshake.
    Retryable,
    /// The user name, password or key is wrong.
    LoginRejected(&'static str),
    /// Any other permanent failure.
    Refused(&'static str),
}

pub(crate) fn classify_status(code: u8) -> Status {
    match code {
        0x00 => Status::Ok,
        0x01 | 0x02 | 0x08 => Status::Retryable,
        0x04 | 0x05 | 0x10 | 0x11 => Status::SuiteRefused,
        0x09 | 0x0a => Status::Refused("the user may not have this privilege level"),
        0x0b => Status::Refused("the BMC has no free login for this privilege level"),
        0x0c | 0x0d => Status::LoginRejected("unknown user name"),
        0x0e => Status::LoginRejected("the BMC's key (hexadecimal_kg) is wrong"),
        0x0f => Status::LoginRejected("wrong password"),
        _ => Status::Refused("the BMC refused the login"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_bmc_that_picks_other_algorithms_is_refused() {
        let body = |suite| [&[1, 2, 3, 4][..], &suite_proposal(suite)].concat();
        assert_eq!(
            check_open_session_response(&body(CipherSuite::Three), CipherSuite::Three),
            Ok([1, 2, 3, 4])
        );
        assert_eq!(
            check_open_session_response(&body(CipherSuite::Three), CipherSuite::Seventeen),
            Err(WrongSuite)
        );
        let mut none = body(CipherSuite::Three);
        for algorithm in 0..3 {
            none[4 + algorithm * 8 + 4] = 0;
        }
        assert_eq!(
            check_open_session_response(&none, CipherSuite::Three),
            Err(WrongSuite),
            "suite 0"
        );
        assert_eq!(
            check_open_session_response(&none[..20], CipherSuite::Three),
            Err(WrongSuite),
            "short"
        );
    }

    #[test]
    fn truncated_handshake_error_responses_are_parsed() {
        let short = parse_header(&[9, 0x0d]).unwrap();
        assert_eq!((short.tag, short.status, short.console_session_id), (9, 0x0d, None));
        assert!(parse_header(&[9]).is_none());
        assert!(parse_rakp2(&[0; 18]).is_none(), "an 18-byte RAKP 2 is not read past its end");
    }

    proptest! {
        #[test]
        fn random_handshakes_never_panic(bytes in proptest::collection::vec(any::<u8>(), 0..120)) {
            let exchange = RakpExchange {
                suite: CipherSuite::Seventeen,
                console_session_id: [1; 4],
                bmc_session_id: [2; 4],
                console_random: [3; 16],
                bmc_random: [0; 16],
                guid: [0; 16],
                role_and_user: encode_role_and_user(3, "user"),
            };
            if let Some(answer) = parse_header(&bytes) {
                let _ = classify_status(answer.status);
                prop_assert!(check_open_session_response(answer.body, CipherSuite::Three).is_err());
                prop_assert!(exchange.verify_rakp2(answer.body, b"password").is_none());
            }
        }
    }
}
