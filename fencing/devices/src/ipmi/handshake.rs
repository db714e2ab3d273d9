//! The client's side of the handshake: Open Session, RAKP 1 to 4.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::net::UdpSocket;
use tokio::time::Instant;

use super::crypto::CipherSuite;
use super::net::{RetransmitTimer, ping_packet, receive};
use super::packet::{self, Packet, PayloadType};
use super::rakp::{self, RakpExchange, Status};
use crate::limits::HANDSHAKE_SENDS;

/// "Invalid integrity check value" (table 13-15). After a valid RAKP 2 it cannot mean a wrong password.
const INVALID_INTEGRITY_CHECK: u8 = 0x0f;

/// Why one handshake did not lead to a session.
pub(crate) enum HandshakeError {
    /// Open Session failed for this reason; another suite may work.
    SuiteRefused(&'static str),
    /// Open Session failed for lack of resources, which some BMCs also say of an unsupported suite.
    NoResources,
    /// Every response had a MAC that does not match the password.
    MacMismatch,
    /// The password is correct but the BMC rejected RAKP 3, because a duplicate RAKP 1 replaced its random number.
    DuplicateRakp1,
    Retryable(&'static str),
    LoginRejected(&'static str),
    Refused(&'static str),
    NoResponse,
    Local(String),
}

/// One handshake in progress.
pub(crate) struct Handshake<'a> {
    pub socket: &'a UdpSocket,
    pub console_session_id: [u8; 4],
    pub tag: u8,
    pub timer: &'a mut RetransmitTimer,
    pub deadline: Instant,
    pub tuning: RetryTuning,
}

/// Adjustments made after earlier handshakes of the same login failed.
#[derive(Clone, Copy, Default)]
pub(crate) struct RetryTuning {
    /// How long to wait for a further RAKP 2.
    pub extra_rakp2_wait: Duration,
    /// Send a ping first. If every n-th datagram is lost, handshakes of equal length would all fail at the same step.
    pub ping_first: bool,
}

/// A handshake response with the expected payload type and session ID.
struct HandshakeResponse {
    tag: u8,
    status: u8,
    body: Vec<u8>,
}

impl Handshake<'_> {
    fn next_tag(&mut self) -> u8 {
        self.tag = self.tag.wrapping_add(1);
        self.tag
    }

    async fn send(&self, kind: PayloadType, payload: &[u8]) -> Instant {
        let sent = Instant::now();
        // A send error is treated as packet loss.
        let _ = self.socket.send(&packet::encode_plain(kind, payload)).await;
        sent
    }

    async fn receive(
        &self,
        kind: PayloadType,
        mut is_valid: impl FnMut(&HandshakeResponse) -> bool,
        until: Instant,
    ) -> Option<HandshakeResponse> {
        let (console, latest) = (self.console_session_id, self.tag);
        let accept = |datagram: &[u8]| {
            let packet = Packet::parse(datagram, 0).filter(|p| p.kind == kind)?;
            let answer = rakp::parse_header(packet.plain_payload()?)?;
            // OpenBMC leaves tag and session ID zero in errors. The socket belongs to this handshake alone.
            let is_anonymous = answer.status != 0 && answer.console_session_id == Some([0; 4]);
            let tag = if is_anonymous && answer.tag == 0 { latest } else { answer.tag };
            let ours = match answer.console_session_id {
                Some(id) => id == console || is_anonymous,
                None => answer.status != 0,
            };
            let response =
                HandshakeResponse { tag, status: answer.status, body: answer.body.to_vec() };
            (ours && is_valid(&response)).then_some(response)
        };
        receive(self.socket, until, accept).await
    }

    /// Proposes a suite and returns the BMC's session ID.
    pub(crate) async fn open_session(
        &mut self,
        suite: CipherSuite,
        privilege: u8,
    ) -> Result<[u8; 4], HandshakeError> {
        let mut sent = BTreeMap::new();
        if self.tuning.ping_first {
            let _ = self.socket.send(&ping_packet()).await;
        }
        for _ in 0..HANDSHAKE_SENDS {
            let tag = self.next_tag();
            let request =
                rakp::open_session_request(tag, self.console_session_id, suite, privilege);
            sent.insert(tag, self.send(PayloadType::OpenSessionRequest, &request).await);
            let until = self.timer.next_retry_at(self.deadline);
            let kind = PayloadType::OpenSessionResponse;
            // Each request opens its own session, so a response to an earlier request is valid too.
            let Some(answer) = self.receive(kind, |a| sent.contains_key(&a.tag), until).await
            else {
                self.timer.back_off();
                continue;
            };
            self.timer.record_round_trip(sent.get(&answer.tag).copied().unwrap_or(until));
            check_status(answer.status).map_err(|error| match error {
                HandshakeError::Refused(why) | HandshakeError::LoginRejected(why) => {
                    HandshakeError::SuiteRefused(why)
                }
                HandshakeError::Retryable(_) => HandshakeError::NoResources,
                other => other,
            })?;
            return rakp::check_open_session_response(&answer.body, suite).map_err(|_| {
                HandshakeError::SuiteRefused("the BMC chose a cipher suite that was not proposed")
            });
        }
        Err(HandshakeError::NoResponse)
    }

    /// Sends RAKP 1, and stores the BMC's values from a RAKP 2 that proves knowledge of the password.
    pub(crate) async fn exchange_rakp1(
        &mut self,
        exchange: &mut RakpExchange,
        password: &[u8],
    ) -> Result<(), HandshakeError> {
        let mut mac_mismatch = false;
        for _ in 0..HANDSHAKE_SENDS {
            // The BMC makes a new random number for each RAKP 1 and forgets the one before, so
            // only the answer to the latest counts.
            let latest = self.next_tag();
            let random = exchange.console_random;
            let message = rakp::encode_rakp1(
                latest,
                exchange.bmc_session_id,
                random,
                &exchange.role_and_user,
            );
            let sent = self.send(PayloadType::Rakp1, &message).await;
            let until = self.timer.next_retry_at(self.deadline);
            let mut is_valid = |answer: &HandshakeResponse| {
                let checked =
                    answer.status != 0 || exchange.verify_rakp2(&answer.body, password).is_some();
                mac_mismatch |= answer.tag == latest && !checked;
                answer.tag == latest && checked
            };
            let Some(answer) = self.receive(PayloadType::Rakp2, &mut is_valid, until).await else {
                if mac_mismatch {
                    return Err(HandshakeError::MacMismatch);
                }
                self.timer.back_off();
                continue;
            };
            self.timer.record_round_trip(sent);
            check_status(answer.status)?;
            let mut complete = exchange.verify_rakp2(&answer.body, password);
            let until = (Instant::now() + self.tuning.extra_rakp2_wait).min(self.deadline);
            while let Some(answer) = self.receive(PayloadType::Rakp2, &mut is_valid, until).await {
                // The BMC uses the latest random number.
                complete = exchange.verify_rakp2(&answer.body, password).or(complete);
            }
            *exchange = complete.ok_or(HandshakeError::MacMismatch)?;
            return Ok(());
        }
        Err(HandshakeError::Retryable(
            "the BMC did not answer during the login: no answer to RAKP 1",
        ))
    }

    /// Sends RAKP 3 once. A BMC whose response was lost ignores a retransmission, so the whole handshake is retried
    /// instead.
    pub(crate) async fn exchange_rakp3(
        &mut self,
        exchange: &RakpExchange,
        password: &[u8],
        session_key: &[u8],
    ) -> Result<(), HandshakeError> {
        let tag = self.next_tag();
        let message =
            rakp::encode_rakp3(tag, 0, exchange.bmc_session_id, &exchange.rakp3_mac(password));
        let sent = self.send(PayloadType::Rakp3, &message).await;
        let until = self.timer.next_retry_at(self.deadline);
        let code = exchange.rakp4_mac(session_key);
        let mut mac_mismatch = false;
        let is_valid = |answer: &HandshakeResponse| {
            let checked = answer.status != 0 || rakp::starts_with_mac(&answer.body, &code);
            mac_mismatch |= answer.tag == tag && !checked;
            answer.tag == tag && checked
        };
        let Some(answer) = self.receive(PayloadType::Rakp4, is_valid, until).await else {
            if mac_mismatch {
                return Err(HandshakeError::MacMismatch);
            }
            self.timer.back_off();
            return Err(HandshakeError::Retryable(
                "the BMC did not answer during the login: no answer to RAKP 3",
            ));
        };
        self.timer.record_round_trip(sent);
        match answer.status {
            INVALID_INTEGRITY_CHECK => Err(HandshakeError::DuplicateRakp1),
            status => check_status(status),
        }
    }
}

fn check_status(code: u8) -> Result<(), HandshakeError> {
    match rakp::classify_status(code) {
        Status::Ok => Ok(()),
        Status::SuiteRefused => {
            Err(HandshakeError::SuiteRefused("the BMC does not offer the requested cipher suite"))
        }
        Status::Retryable => Err(HandshakeError::Retryable("the BMC has no free session")),
        Status::LoginRejected(why) => Err(HandshakeError::LoginRejected(why)),
        Status::Refused(why) => Err(HandshakeError::Refused(why)),
    }
}
