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

use super::crypto::{Secret, SessionKeys, Suite, random};
use super::handshake::{Hand, Manner, Setback};
use super::net::{Pace, connect, receive};
use super::packet::{self, Answer, Command, Packet, PayloadType};
use super::rakp::{self, Exchange};
use crate::failure::Failure;
use crate::limits::{
    AGAIN_PAUSE, COMMAND_SENDS, COMMANDS_MAX, CROSSED_MAX, LATER_WAIT, MISTRUST_MAX, ORDER_WAIT,
    REMEMBERED_MAX, RETRY_MAX,
};

/// A BMC's address and credentials.
#[derive(Clone, PartialEq)]
pub(crate) struct Login {
    pub address: SocketAddr,
    pub user: String,
    pub password: Secret,
    /// The BMC's own key, where one is set.
    pub kg: Option<Secret>,
    /// Allowed suites, best first.
    pub suites: Vec<Suite>,
    pub privilege: u8,
    /// Silence for this long means unreachable.
    pub patience: Duration,
}

/// An open session at the wanted privilege level.
pub(crate) struct Session {
    socket: UdpSocket,
    keys: SessionKeys,
    suite: Suite,
    console: u32,
    bmc: u32,
    sequence: u32,
    asked: u8,
}

/// The suite each BMC accepted last, so that `auto` asks for the right one at once.
static ACCEPTED: Mutex<BTreeMap<SocketAddr, Suite>> = Mutex::new(BTreeMap::new());

fn accepted() -> MutexGuard<'static, BTreeMap<SocketAddr, Suite>> {
    ACCEPTED.lock().unwrap_or_else(PoisonError::into_inner)
}

fn suites_to_try(login: &Login) -> Vec<Suite> {
    let mut suites = login.suites.clone();
    let known = accepted().get(&login.address).copied();
    suites.sort_by_key(|suite| Some(*suite) != known);
    suites
}

fn remember(address: SocketAddr, suite: Suite) {
    let mut known = accepted();
    if known.len() >= REMEMBERED_MAX {
        known.clear();
    }
    known.insert(address, suite);
}

impl Session {
    /// Opens a session, retrying until the deadline or a permanent failure.
    pub(crate) async fn open(
        login: &Login,
        pace: &mut Pace,
        deadline: Instant,
    ) -> Result<Self, Failure> {
        let mut suites = suites_to_try(login);
        let mut last = "no answer";
        let (mut mistrusted, mut crossed) = (0, 0);
        let (mut refusals, mut pause) = (Vec::new(), AGAIN_PAUSE);
        let mut manner = Manner::default();
        loop {
            let address = login.address;
            let Some(&suite) = suites.first() else {
                return Err(Failure::Refused(format!(
                    "{address} refused {}",
                    refusals.join(", and ")
                )));
            };
            if pace.is_silent() {
                return Err(Failure::Silent(format!("{address}: {last}")));
            }
            if Instant::now() >= deadline {
                return Err(Failure::TimeUp(format!("no session with {address}: {last}")));
            }
            let setback = match Self::handshake(login, suite, pace, deadline, manner).await {
                Ok(session) => {
                    remember(login.address, suite);
                    return session.raise_privilege(login, pace, deadline).await;
                }
                Err(setback) => setback,
            };
            manner.is_longer = !manner.is_longer;
            match setback {
                Setback::SuiteRefused(why) => {
                    refusals.push(format!("cipher suite {}: {why}", suites.remove(0).number()));
                }
                Setback::NoResources => {
                    last = "the BMC has no free session";
                    suites.rotate_left(1);
                    sleep(pause.min(deadline - Instant::now())).await;
                    pause = (pause * 2).min(RETRY_MAX).min(login.patience / 4);
                }
                // A BMC may ignore an unsupported suite, so try the next one.
                Setback::Silent => suites.rotate_left(1),
                Setback::Again(why) => {
                    last = why;
                    sleep(AGAIN_PAUSE).await;
                }
                Setback::Mistrusted => {
                    mistrusted += 1;
                    if mistrusted >= MISTRUST_MAX {
                        let kg = if login.kg.is_some() { " or key (hexadecimal_kg)" } else { "" };
                        return Err(Failure::Refused(format!("wrong password{kg}")));
                    }
                }
                Setback::Crossed => {
                    crossed += 1;
                    manner.later = LATER_WAIT * crossed;
                    if crossed > CROSSED_MAX {
                        // A network problem, so not a permanent refusal.
                        return Err(Failure::TimeUp(format!(
                            "the login to the BMC at {address} failed although the password is correct; the \
                             likely cause is delayed or duplicated network packets"
                        )));
                    }
                }
                Setback::Refused(why) => return Err(Failure::Refused(why.into())),
                Setback::Local(why) => return Err(Failure::Silent(why)),
            }
        }
    }

    pub(crate) fn suite(&self) -> Suite {
        self.suite
    }

    /// Whether most of the request sequence numbers are unused.
    pub(crate) fn is_young(&self) -> bool {
        self.asked < COMMANDS_MAX / 3
    }

    /// Runs one handshake from a new source port, because the BMC may hold state for the old port.
    async fn handshake(
        login: &Login,
        suite: Suite,
        pace: &mut Pace,
        deadline: Instant,
        manner: Manner,
    ) -> Result<Self, Setback> {
        let socket = connect(login.address).await.map_err(|e| Setback::Local(e.to_string()))?;
        let no_random = || Setback::Local("no random numbers are available".into());
        let console: [u8; 4] = random().ok_or_else(no_random)?;
        let console_random: [u8; 16] = random().ok_or_else(no_random)?;
        let role_and_user = rakp::role_and_user(login.privilege, &login.user);

        let mut hand = Hand { socket: &socket, console, tag: console[0], pace, deadline, manner };
        let bmc = hand.open_session(suite, login.privilege).await?;
        let mut exchange = Exchange {
            suite,
            console,
            bmc,
            console_random,
            bmc_random: [0; 16],
            guid: [0; 16],
            role_and_user,
        };
        // Authenticate the BMC before sending anything derived from the password.
        hand.rakp1(&mut exchange, &login.password).await?;
        let session_key = exchange.session_key(login.kg.as_ref().unwrap_or(&login.password));
        let done = hand.rakp3(&exchange, &login.password, &session_key).await;
        let session = Self {
            keys: exchange.keys(&session_key),
            suite,
            console: u32::from_le_bytes(console),
            bmc: u32::from_le_bytes(bmc),
            sequence: 0,
            asked: 0,
            socket,
        };
        match done {
            Ok(()) => Ok(session),
            Err(setback) => {
                // The session may be open if only the response was lost, and BMCs have few sessions.
                session.close().await;
                Err(setback)
            }
        }
    }

    /// Sessions start at USER (22.18).
    async fn raise_privilege(
        mut self,
        login: &Login,
        pace: &mut Pace,
        deadline: Instant,
    ) -> Result<Self, Failure> {
        let level = [login.privilege];
        let mut why = "the BMC session was lost during the login";
        let failure = loop {
            match self.ask(packet::SET_SESSION_PRIVILEGE, &level, pace, deadline).await {
                Some(Answer { code: 0, .. }) => return Ok(self),
                Some(answer) if answer.is_busy() => why = "the BMC is busy",
                Some(Answer { code, .. }) => {
                    break Failure::Refused(format!(
                        "the BMC refused the requested privilege level for this user (IPMI code \
                         {code:#04x}); check the parameter privlvl and the user's role on the \
                         BMC"
                    ));
                }
                None => break Failure::TimeUp(why.into()),
            }
            sleep(AGAIN_PAUSE).await;
        };
        self.close().await;
        Err(failure)
    }

    /// Sends a request with retransmission. Returns `None` if the session is lost or the deadline expires.
    pub(crate) async fn ask(
        &mut self,
        command: Command,
        data: &[u8],
        pace: &mut Pace,
        deadline: Instant,
    ) -> Option<Answer> {
        let asked = self.next_number()?;
        let message = packet::request(command, asked, data);
        for sends in 0..COMMAND_SENDS {
            let sent = Instant::now();
            if sent >= deadline {
                return None;
            }
            self.send(&message).await?;
            let fits = |message: &[u8]| packet::answer(message, command, asked);
            if let Some(answer) = self.hear(fits, pace.until(deadline)).await {
                if sends == 0 {
                    pace.measured(sent);
                } else {
                    pace.heard();
                }
                return Some(answer);
            }
            pace.back_off();
        }
        None
    }

    /// Sends a command that may take the BMC a while. Returns `None` as [`Session::ask`] does.
    ///
    /// No response can mean that the command was lost or that it is still running, and a retransmission would then run
    /// it twice. A status query is therefore sent first: if only the query is answered, the command was lost. The
    /// command can still run more than once, so it must be idempotent.
    pub(crate) async fn order(
        &mut self,
        command: Command,
        data: &[u8],
        pace: &mut Pace,
        deadline: Instant,
    ) -> Option<Answer> {
        enum Heard {
            Answer(Answer),
            Alive,
        }
        let ordered = self.next_number()?;
        let message = packet::request(command, ordered, data);
        for _ in 0..COMMAND_SENDS {
            if Instant::now() >= deadline {
                return None;
            }
            self.send(&message).await?;
            let done = |message: &[u8]| packet::answer(message, command, ordered);
            if let Some(answer) = self.hear(done, pace.until(deadline)).await {
                pace.heard();
                return Some(answer);
            }
            let asked = self.next_number()?;
            self.send(&packet::request(packet::GET_CHASSIS_STATUS, asked, &[])).await?;
            let either = |message: &[u8]| {
                let alive = || packet::answer(message, packet::GET_CHASSIS_STATUS, asked);
                done(message).map(Heard::Answer).or_else(|| alive().map(|_| Heard::Alive))
            };
            match self.hear(either, (Instant::now() + ORDER_WAIT).min(deadline)).await {
                Some(Heard::Answer(answer)) => {
                    pace.heard();
                    return Some(answer);
                }
                Some(Heard::Alive) => pace.heard(),
                None => pace.back_off(),
            }
        }
        None
    }

    /// The next rqSeq, or `None` if they are exhausted.
    fn next_number(&mut self) -> Option<u8> {
        self.asked = self.asked.checked_add(1).filter(|number| *number <= COMMANDS_MAX)?;
        Some(self.asked)
    }

    /// Receives the first message of this session that `fits` accepts.
    async fn hear<T>(&self, fits: impl Fn(&[u8]) -> Option<T>, until: Instant) -> Option<T> {
        let accept = |datagram: &[u8]| {
            let packet = Packet::parse(datagram, self.keys.signature_length())?;
            if packet.kind != PayloadType::Ipmi || packet.session != self.console {
                return None;
            }
            fits(&packet.open_sealed(&self.keys)?)
        };
        receive(&self.socket, until, accept).await
    }

    /// Tells the BMC that the session is over, and does not wait for its answer.
    pub(crate) async fn close(mut self) {
        let message = packet::request(packet::CLOSE_SESSION, 0, &self.bmc.to_le_bytes());
        let _ = self.send(&message).await;
    }

    /// Sends with a new session sequence number, because BMCs drop duplicates.
    async fn send(&mut self, message: &[u8]) -> Option<()> {
        self.sequence += 1;
        let datagram = packet::sealed(&self.keys, random()?, self.bmc, self.sequence, message)?;
        // A send error is treated as packet loss.
        let _ = self.socket.send(&datagram).await;
        Some(())
    }
}
