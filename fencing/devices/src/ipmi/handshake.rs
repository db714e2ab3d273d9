//! The client's side of the handshake: Open Session, RAKP 1 to 4.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::net::UdpSocket;
use tokio::time::Instant;

use super::crypto::Suite;
use super::net::{Pace, ping, receive};
use super::packet::{self, Packet, PayloadType};
use super::rakp::{self, Exchange, Status};
use crate::limits::HANDSHAKE_SENDS;

/// "Invalid integrity check value" (table 13-15). After a valid RAKP 2 it cannot mean a wrong password.
const WRONG_CODE: u8 = 0x0f;

/// Why one handshake did not lead to a session.
pub(crate) enum Setback {
    /// Open Session failed for this reason; another suite may work.
    SuiteRefused(&'static str),
    /// Open Session failed for lack of resources, which some BMCs also say of an unsupported suite.
    NoResources,
    /// Every response had a MAC that does not match the password.
    Mistrusted,
    /// The password is correct but the BMC rejected RAKP 3, because a duplicate RAKP 1 replaced its random number.
    Crossed,
    Again(&'static str),
    Refused(&'static str),
    Silent,
    Local(String),
}

/// One handshake in progress.
pub(crate) struct Hand<'a> {
    pub socket: &'a UdpSocket,
    pub console: [u8; 4],
    pub tag: u8,
    pub pace: &'a mut Pace,
    pub deadline: Instant,
    pub manner: Manner,
}

/// Adjustments made after earlier handshakes of the same login failed.
#[derive(Clone, Copy, Default)]
pub(crate) struct Manner {
    /// How long to wait for a further RAKP 2.
    pub later: Duration,
    /// Send a ping first. If every n-th datagram is lost, handshakes of equal length would all fail at the same step.
    pub is_longer: bool,
}

/// A handshake response with the expected payload type and session ID.
struct Fitting {
    tag: u8,
    status: u8,
    rest: Vec<u8>,
}

impl Hand<'_> {
    fn next_tag(&mut self) -> u8 {
        self.tag = self.tag.wrapping_add(1);
        self.tag
    }

    async fn send(&self, kind: PayloadType, payload: &[u8]) -> Instant {
        let sent = Instant::now();
        // A send error is treated as packet loss.
        let _ = self.socket.send(&packet::plain(kind, payload)).await;
        sent
    }

    async fn receive(
        &self,
        kind: PayloadType,
        mut believable: impl FnMut(&Fitting) -> bool,
        until: Instant,
    ) -> Option<Fitting> {
        let (console, latest) = (self.console, self.tag);
        let accept = |datagram: &[u8]| {
            let packet = Packet::parse(datagram, 0).filter(|p| p.kind == kind)?;
            let answer = rakp::preamble(packet.open_plain()?)?;
            // OpenBMC leaves tag and session ID zero in errors. The socket belongs to this handshake alone.
            let is_anonymous = answer.status != 0 && answer.console == Some([0; 4]);
            let tag = if is_anonymous && answer.tag == 0 { latest } else { answer.tag };
            let ours = match answer.console {
                Some(id) => id == console || is_anonymous,
                None => answer.status != 0,
            };
            let fitting = Fitting { tag, status: answer.status, rest: answer.rest.to_vec() };
            (ours && believable(&fitting)).then_some(fitting)
        };
        receive(self.socket, until, accept).await
    }

    /// Proposes a suite and returns the BMC's session ID.
    pub(crate) async fn open_session(
        &mut self,
        suite: Suite,
        privilege: u8,
    ) -> Result<[u8; 4], Setback> {
        let mut sent = BTreeMap::new();
        if self.manner.is_longer {
            let _ = self.socket.send(&ping()).await;
        }
        for _ in 0..HANDSHAKE_SENDS {
            let tag = self.next_tag();
            let request = rakp::open_session_request(tag, self.console, suite, privilege);
            sent.insert(tag, self.send(PayloadType::OpenSessionRequest, &request).await);
            let until = self.pace.until(self.deadline);
            let kind = PayloadType::OpenSessionResponse;
            // Each request opens its own session, so a response to an earlier request is valid too.
            let Some(answer) = self.receive(kind, |a| sent.contains_key(&a.tag), until).await
            else {
                self.pace.back_off();
                continue;
            };
            self.pace.measured(sent.get(&answer.tag).copied().unwrap_or(until));
            ok(answer.status).map_err(|setback| match setback {
                Setback::Refused(why) => Setback::SuiteRefused(why),
                Setback::Again(_) => Setback::NoResources,
                other => other,
            })?;
            return rakp::open_session_answer(&answer.rest, suite).map_err(|_| {
                Setback::SuiteRefused("the BMC chose a cipher suite that was not proposed")
            });
        }
        Err(Setback::Silent)
    }

    /// Fills in the BMC's half of the exchange, once the BMC has shown that it knows the password.
    pub(crate) async fn rakp1(
        &mut self,
        exchange: &mut Exchange,
        password: &[u8],
    ) -> Result<(), Setback> {
        let mut mistrusted = false;
        for _ in 0..HANDSHAKE_SENDS {
            // The BMC makes a new random number for each RAKP 1 and forgets the one before, so
            // only the answer to the latest counts.
            let latest = self.next_tag();
            let random = exchange.console_random;
            let message = rakp::rakp1(latest, exchange.bmc, random, &exchange.role_and_user);
            let sent = self.send(PayloadType::Rakp1, &message).await;
            let until = self.pace.until(self.deadline);
            let mut believable = |answer: &Fitting| {
                let checked = answer.status != 0 || exchange.with(&answer.rest, password).is_some();
                mistrusted |= answer.tag == latest && !checked;
                answer.tag == latest && checked
            };
            let Some(answer) = self.receive(PayloadType::Rakp2, &mut believable, until).await
            else {
                if mistrusted {
                    return Err(Setback::Mistrusted);
                }
                self.pace.back_off();
                continue;
            };
            self.pace.measured(sent);
            ok(answer.status)?;
            let mut complete = exchange.with(&answer.rest, password);
            let until = (Instant::now() + self.manner.later).min(self.deadline);
            while let Some(answer) = self.receive(PayloadType::Rakp2, &mut believable, until).await
            {
                // The BMC uses the latest random number.
                complete = exchange.with(&answer.rest, password).or(complete);
            }
            *exchange = complete.ok_or(Setback::Mistrusted)?;
            return Ok(());
        }
        Err(Setback::Again("the BMC did not answer during the login: no answer to RAKP 1"))
    }

    /// Sends RAKP 3 once. A BMC whose response was lost ignores a retransmission, so the whole handshake is retried
    /// instead.
    pub(crate) async fn rakp3(
        &mut self,
        exchange: &Exchange,
        password: &[u8],
        session_key: &[u8],
    ) -> Result<(), Setback> {
        let tag = self.next_tag();
        let message = rakp::rakp3(tag, 0, exchange.bmc, &exchange.rakp3_code(password));
        let sent = self.send(PayloadType::Rakp3, &message).await;
        let until = self.pace.until(self.deadline);
        let code = exchange.rakp4_code(session_key);
        let mut mistrusted = false;
        let believable = |answer: &Fitting| {
            let checked = answer.status != 0 || rakp::begins_with(&answer.rest, &code);
            mistrusted |= answer.tag == tag && !checked;
            answer.tag == tag && checked
        };
        let Some(answer) = self.receive(PayloadType::Rakp4, believable, until).await else {
            if mistrusted {
                return Err(Setback::Mistrusted);
            }
            self.pace.back_off();
            return Err(Setback::Again(
                "the BMC did not answer during the login: no answer to RAKP 3",
            ));
        };
        self.pace.measured(sent);
        match answer.status {
            WRONG_CODE => Err(Setback::Crossed),
            status => ok(status),
        }
    }
}

fn ok(code: u8) -> Result<(), Setback> {
    match rakp::status(code) {
        Status::Ok => Ok(()),
        Status::SuiteRefused => {
            Err(Setback::SuiteRefused("the BMC does not offer the requested cipher suite"))
        }
        Status::Again => Err(Setback::Again("the BMC has no free session")),
        Status::Refused(why) => Err(Setback::Refused(why)),
    }
}
