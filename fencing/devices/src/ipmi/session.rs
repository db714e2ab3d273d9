//! The client side of an RMCP+ session, with one command in flight at a time.
//!
//! UDP loses, duplicates, delays and reorders packets. A retransmission gets a new tag or sequence number. A response
//! is dropped unless its type, tag, session and signature match.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::net::UdpSocket;
use tokio::time::{Instant, sleep};

use super::crypto::{CipherSuite, Secret, SessionKeys, random_bytes};
use super::handshake::{Handshake, HandshakeError, RetryTuning};
use super::net::{RetransmitTimer, connect, receive};
use super::packet::{self, Command, IpmiResponse, Packet, PayloadType};
use super::rakp::{self, RakpExchange};
use crate::failure::DeviceFailure;
use crate::limits::{
    CACHED_SUITES_MAX, COMMAND_SENDS, COMMANDS_MAX, MAC_MISMATCHES_MAX, POWER_COMMAND_TIMEOUT,
    RAKP_RACES_MAX, RAKP2_WAIT_STEP, RETRY_DELAY, RETRY_MAX,
};

/// A BMC's address and credentials.
#[derive(Clone, PartialEq)]
pub(crate) struct LoginConfig {
    pub address: SocketAddr,
    pub user: String,
    pub password: Secret,
    /// The BMC's own key, where one is set.
    pub bmc_key: Option<Secret>,
    /// Allowed suites, best first.
    pub suites: Vec<CipherSuite>,
    pub privilege: u8,
    /// The time without a response after which the BMC counts as unreachable.
    pub silence_timeout: Duration,
}

/// An open session at the wanted privilege level.
pub(crate) struct Session {
    socket: UdpSocket,
    keys: SessionKeys,
    suite: CipherSuite,
    console_session_id: u32,
    bmc_session_id: u32,
    sequence: u32,
    request_sequence: u8,
}

/// The cipher suite that each BMC last accepted, which `cipher=auto` proposes first.
static ACCEPTED_SUITES: Mutex<BTreeMap<SocketAddr, CipherSuite>> = Mutex::new(BTreeMap::new());

fn accepted_suites() -> MutexGuard<'static, BTreeMap<SocketAddr, CipherSuite>> {
    ACCEPTED_SUITES.lock().unwrap_or_else(PoisonError::into_inner)
}

fn suites_to_try(login: &LoginConfig) -> Vec<CipherSuite> {
    let mut suites = login.suites.clone();
    let known = accepted_suites().get(&login.address).copied();
    suites.sort_by_key(|suite| Some(*suite) != known);
    suites
}

fn cache_suite(address: SocketAddr, suite: CipherSuite) {
    let mut known = accepted_suites();
    if known.len() >= CACHED_SUITES_MAX {
        known.clear();
    }
    known.insert(address, suite);
}

impl Session {
    /// Opens a session, retrying until the deadline or a permanent failure.
    pub(crate) async fn open(
        login: &LoginConfig,
        timer: &mut RetransmitTimer,
        deadline: Instant,
    ) -> Result<Self, DeviceFailure> {
        let (mut suites, mut last) = (suites_to_try(login), "no answer");
        let (mut mac_mismatches, mut rakp_races) = (0, 0);
        let (mut refusals, mut pause) = (Vec::new(), RETRY_DELAY);
        let mut tuning = RetryTuning::default();
        loop {
            let address = login.address;
            let Some(&suite) = suites.first() else {
                return Err(DeviceFailure::Refused(format!(
                    "{address} refused {}",
                    refusals.join(", and ")
                )));
            };
            if timer.has_timed_out() {
                return Err(DeviceFailure::Unreachable(format!("{address}: {last}")));
            }
            if Instant::now() >= deadline {
                return Err(DeviceFailure::TimedOut(format!("no session with {address}: {last}")));
            }
            let error = match Self::handshake(login, suite, timer, deadline, tuning).await {
                Ok(session) => {
                    cache_suite(login.address, suite);
                    return session.raise_privilege(login, timer, deadline).await;
                }
                Err(error) => error,
            };
            tuning.ping_first = !tuning.ping_first;
            match error {
                HandshakeError::SuiteRefused(why) => {
                    refusals.push(format!("cipher suite {}: {why}", suites.remove(0).number()));
                }
                HandshakeError::NoResources => {
                    last = "the BMC has no free session";
                    suites.rotate_left(1);
                    sleep(pause.min(deadline - Instant::now())).await;
                    pause = (pause * 2).min(RETRY_MAX).min(login.silence_timeout / 4);
                }
                // A BMC may ignore an unsupported suite, so try the next one.
                HandshakeError::NoResponse => suites.rotate_left(1),
                HandshakeError::Retryable(why) => {
                    last = why;
                    sleep(RETRY_DELAY).await;
                }
                HandshakeError::MacMismatch => {
                    mac_mismatches += 1;
                    if mac_mismatches >= MAC_MISMATCHES_MAX {
                        let kg =
                            if login.bmc_key.is_some() { " or key (hexadecimal_kg)" } else { "" };
                        return Err(DeviceFailure::LoginRejected(format!("wrong password{kg}")));
                    }
                }
                HandshakeError::DuplicateRakp1 => {
                    rakp_races += 1;
                    tuning.extra_rakp2_wait = RAKP2_WAIT_STEP * rakp_races;
                    if rakp_races > RAKP_RACES_MAX {
                        // Report a timeout, not a permanent refusal, because the cause is the network.
                        return Err(DeviceFailure::TimedOut(format!(
                            "the login to the BMC at {address} failed although the password is correct; the \
                             likely cause is delayed or duplicated network packets"
                        )));
                    }
                }
                HandshakeError::LoginRejected(why) => {
                    return Err(DeviceFailure::LoginRejected(why.into()));
                }
                HandshakeError::Refused(why) => return Err(DeviceFailure::Refused(why.into())),
                HandshakeError::Local(why) => return Err(DeviceFailure::Unreachable(why)),
            }
        }
    }

    pub(crate) fn suite(&self) -> CipherSuite {
        self.suite
    }

    /// Whether most of the request sequence numbers are unused.
    pub(crate) fn has_spare_sequences(&self) -> bool {
        self.request_sequence < COMMANDS_MAX / 3
    }

    /// Runs one handshake from a new source port, because the BMC may hold state for the old port.
    async fn handshake(
        login: &LoginConfig,
        suite: CipherSuite,
        timer: &mut RetransmitTimer,
        deadline: Instant,
        tuning: RetryTuning,
    ) -> Result<Self, HandshakeError> {
        let socket =
            connect(login.address).await.map_err(|e| HandshakeError::Local(e.to_string()))?;
        let no_random = || HandshakeError::Local("no random numbers are available".into());
        let console_session_id: [u8; 4] = random_bytes().ok_or_else(no_random)?;
        let console_random: [u8; 16] = random_bytes().ok_or_else(no_random)?;
        let role_and_user = rakp::encode_role_and_user(login.privilege, &login.user);

        let mut handshake = Handshake {
            socket: &socket,
            console_session_id,
            tag: console_session_id[0],
            timer,
            deadline,
            tuning,
        };
        let bmc_session_id = handshake.open_session(suite, login.privilege).await?;
        let mut exchange = RakpExchange {
            suite,
            console_session_id,
            bmc_session_id,
            console_random,
            bmc_random: [0; 16],
            guid: [0; 16],
            role_and_user,
        };
        // Authenticate the BMC before sending anything derived from the password.
        handshake.exchange_rakp1(&mut exchange, &login.password).await?;
        let session_key = exchange.session_key(login.bmc_key.as_ref().unwrap_or(&login.password));
        let done = handshake.exchange_rakp3(&exchange, &login.password, &session_key).await;
        let session = Self {
            keys: exchange.derive_keys(&session_key),
            suite,
            console_session_id: u32::from_le_bytes(console_session_id),
            bmc_session_id: u32::from_le_bytes(bmc_session_id),
            sequence: 0,
            request_sequence: 0,
            socket,
        };
        match done {
            Ok(()) => Ok(session),
            Err(error) => {
                // Close the session anyway: it is open if only the response was lost, and BMCs have few sessions.
                session.close().await;
                Err(error)
            }
        }
    }

    /// Raises the session to the configured privilege level, because sessions start at USER (22.18).
    async fn raise_privilege(
        mut self,
        login: &LoginConfig,
        timer: &mut RetransmitTimer,
        deadline: Instant,
    ) -> Result<Self, DeviceFailure> {
        let level = [login.privilege];
        let mut why = "the BMC session was lost during the login";
        let failure = loop {
            match self.send_command(packet::SET_SESSION_PRIVILEGE, &level, timer, deadline).await {
                Some(IpmiResponse { completion_code: 0, .. }) => return Ok(self),
                Some(answer) if answer.is_busy() => why = "the BMC is busy",
                Some(IpmiResponse { completion_code, .. }) => {
                    break DeviceFailure::Refused(format!(
                        "the BMC refused the requested privilege level for this user (IPMI code \
                         {completion_code:#04x}); check the parameter privlvl and the user's role on the \
                         BMC"
                    ));
                }
                None => break DeviceFailure::TimedOut(why.into()),
            }
            sleep(RETRY_DELAY).await;
        };
        self.close().await;
        Err(failure)
    }

    /// Sends a request with retransmission. Returns `None` if the session is lost or the deadline expires.
    pub(crate) async fn send_command(
        &mut self,
        command: Command,
        data: &[u8],
        timer: &mut RetransmitTimer,
        deadline: Instant,
    ) -> Option<IpmiResponse> {
        let sequence = self.next_request_sequence()?;
        let message = packet::encode_request(command, sequence, data);
        for sends in 0..COMMAND_SENDS {
            let sent = Instant::now();
            if sent >= deadline {
                return None;
            }
            self.send(&message).await?;
            let parse = |message: &[u8]| packet::parse_response(message, command, sequence);
            if let Some(answer) = self.receive_matching(parse, timer.next_retry_at(deadline)).await
            {
                if sends == 0 {
                    timer.record_round_trip(sent);
                } else {
                    timer.record_response();
                }
                return Some(answer);
            }
            timer.back_off();
        }
        None
    }

    /// Sends a command that may take the BMC a while. Returns `None` as [`Session::send_command`] does.
    ///
    /// No response can mean that the command was lost or that it is still running, and a retransmission would then run
    /// it twice. A status query is therefore sent first: if only the query is answered, the command was lost. The
    /// command can still run more than once, so it must be idempotent.
    pub(crate) async fn send_slow_command(
        &mut self,
        command: Command,
        data: &[u8],
        timer: &mut RetransmitTimer,
        deadline: Instant,
    ) -> Option<IpmiResponse> {
        enum Received {
            Answer(IpmiResponse),
            Alive,
        }
        let command_sequence = self.next_request_sequence()?;
        let message = packet::encode_request(command, command_sequence, data);
        for _ in 0..COMMAND_SENDS {
            if Instant::now() >= deadline {
                return None;
            }
            self.send(&message).await?;
            let done = |message: &[u8]| packet::parse_response(message, command, command_sequence);
            if let Some(answer) = self.receive_matching(done, timer.next_retry_at(deadline)).await {
                timer.record_response();
                return Some(answer);
            }
            let sequence = self.next_request_sequence()?;
            self.send(&packet::encode_request(packet::GET_CHASSIS_STATUS, sequence, &[])).await?;
            let either = |message: &[u8]| {
                let alive =
                    || packet::parse_response(message, packet::GET_CHASSIS_STATUS, sequence);
                done(message).map(Received::Answer).or_else(|| alive().map(|_| Received::Alive))
            };
            match self
                .receive_matching(either, (Instant::now() + POWER_COMMAND_TIMEOUT).min(deadline))
                .await
            {
                Some(Received::Answer(answer)) => {
                    timer.record_response();
                    return Some(answer);
                }
                Some(Received::Alive) => timer.record_response(),
                None => timer.back_off(),
            }
        }
        None
    }

    /// The next rqSeq, or `None` if they are exhausted.
    fn next_request_sequence(&mut self) -> Option<u8> {
        self.request_sequence =
            self.request_sequence.checked_add(1).filter(|number| *number <= COMMANDS_MAX)?;
        Some(self.request_sequence)
    }

    /// Receives the first message of this session that `parse` accepts.
    async fn receive_matching<T>(
        &self,
        parse: impl Fn(&[u8]) -> Option<T>,
        until: Instant,
    ) -> Option<T> {
        let accept = |datagram: &[u8]| {
            let packet = Packet::parse(datagram, self.keys.signature_length())?;
            if packet.kind != PayloadType::Ipmi || packet.session_id != self.console_session_id {
                return None;
            }
            parse(&packet.verify_and_decrypt(&self.keys)?)
        };
        receive(&self.socket, until, accept).await
    }

    /// Tells the BMC that the session is over, and does not wait for its answer.
    pub(crate) async fn close(mut self) {
        let message =
            packet::encode_request(packet::CLOSE_SESSION, 0, &self.bmc_session_id.to_le_bytes());
        let _ = self.send(&message).await;
    }

    /// Sends with a new session sequence number, because BMCs drop duplicates.
    async fn send(&mut self, message: &[u8]) -> Option<()> {
        self.sequence += 1;
        let datagram = packet::encode_encrypted(
            &self.keys,
            random_bytes()?,
            self.bmc_session_id,
            self.sequence,
            message,
        )?;
        // A send error is treated as packet loss.
        let _ = self.socket.send(&datagram).await;
        Some(())
    }
}
