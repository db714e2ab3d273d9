//! The power actions: confirmed off, on and status.

use rota_fencing::Reply;
use tokio::time::{Instant, sleep};

use super::crypto::Suite;
use super::net::Pace;
use super::packet::{Answer, CHASSIS_CONTROL, Command, GET_CHASSIS_STATUS};
use super::session::{Login, Session};
use crate::failure::Failure;
use crate::limits::{
    KEPT_WAIT, LOOK_FAST, LOOK_SLOW, LOOKS_FAST, OFF_AGAIN, OFF_SEEN, ORDER_AGAIN,
    STATUS_ERRORS_MAX,
};

/// Chassis Control (28.3): the two actions that may be repeated without harm. Cycle (2) and hard
/// reset (3) may report success while the host stays on, and a repeat would hit the next boot.
const POWER_DOWN: u8 = 0;
const POWER_UP: u8 = 1;
/// Get Chassis Status (28.2), byte 1, bit 0.
const POWER_IS_ON: u8 = 0x01;

const CODE_OK: u8 = 0x00;
const CODE_PRIVILEGE: u8 = 0xd4;
/// "Not supported in present state". Many BMCs return it when the power is already off.
const CODE_PRESENT_STATE: u8 = 0xd5;

/// A BMC, for one action with one deadline.
pub(crate) struct Bmc<'a> {
    login: &'a Login,
    deadline: Instant,
    pace: Pace,
    session: Option<Session>,
    /// The session is a persistent one that has not been used in this call, so the BMC may have dropped it.
    is_kept: bool,
}

impl<'a> Bmc<'a> {
    pub(crate) fn new(login: &'a Login, deadline: Instant) -> Self {
        Self { login, deadline, pace: Pace::new(login.patience), session: None, is_kept: false }
    }

    /// Uses a persistent session, if there is one, to skip the login.
    pub(crate) fn begin_with(&mut self, kept: Option<Session>) {
        self.is_kept = kept.is_some();
        self.session = kept;
    }

    /// The cipher suite of the session, if there is one.
    pub(crate) fn suite(&self) -> Option<Suite> {
        self.session.as_ref().map(Session::suite)
    }

    /// Ends the session, if there is one.
    pub(crate) async fn close(&mut self) {
        if let Some(session) = self.session.take() {
            session.close().await;
        }
    }

    /// Powers off and confirms with two consecutive status queries.
    pub(crate) async fn off(&mut self) -> Result<Reply, Failure> {
        let began = Instant::now();
        loop {
            let code = self.order(POWER_DOWN).await?;
            let accepted = match code {
                CODE_OK => "accepted off",
                CODE_PRESENT_STATE => "reported that the power is already off",
                // The power may be off anyway, so query the status.
                _ => return self.refused_unless_off(code).await,
            };
            if let Some(looks) = self.look_for_off().await? {
                let after = began.elapsed().as_millis();
                let suite = self.suite().map_or(0, Suite::number);
                let how = format!(
                    "the BMC at {} (cipher suite {suite}) {accepted}, then reported the power off in {OFF_SEEN} of \
                     {looks} status queries, {after} ms in all",
                    self.login.address,
                );
                return Ok(Reply::ProvenOff { how: how.into() });
            }
        }
    }

    /// Powers on and confirms with a status query.
    pub(crate) async fn on(&mut self) -> Result<Reply, Failure> {
        let (mut looks, mut again) = (0, Instant::now());
        loop {
            // Some BMCs refuse or ignore "on" for a few seconds after "off".
            if Instant::now() >= again {
                again = match self.order(POWER_UP).await? {
                    CODE_OK => Instant::now() + OFF_AGAIN,
                    CODE_PRESENT_STATE => Instant::now() + ORDER_AGAIN,
                    code => return Ok(refused("on", code)),
                };
            }
            if self.is_on().await? {
                return Ok(Reply::On);
            }
            looks += 1;
            self.pause(looks, "the BMC accepted the power-on, but the power stays off").await?;
        }
    }

    pub(crate) async fn status(&mut self) -> Result<Reply, Failure> {
        Ok(if self.is_on().await? { Reply::On } else { Reply::Off })
    }

    /// Polls until the power-off is confirmed and returns the number of queries, or `None` when the command should be
    /// sent again.
    async fn look_for_off(&mut self) -> Result<Option<u32>, Failure> {
        let again = Instant::now() + OFF_AGAIN;
        let (mut seen, mut looks) = (0, 0);
        loop {
            looks += 1;
            seen = if self.is_on().await? { 0 } else { seen + 1 };
            if seen >= OFF_SEEN {
                return Ok(Some(looks));
            }
            if seen == 0 && Instant::now() >= again {
                return Ok(None);
            }
            self.pause(looks, "the BMC accepted the power-off, but the power stays on").await?;
        }
    }

    async fn refused_unless_off(&mut self, code: u8) -> Result<Reply, Failure> {
        for _ in 0..OFF_SEEN {
            if self.is_on().await? {
                return Ok(refused("off", code));
            }
            sleep(LOOK_FAST).await;
        }
        let how = format!(
            "the BMC at {} answered the power-off with code {code:#04x}, then reported the power off in \
             {OFF_SEEN} status queries",
            self.login.address
        );
        Ok(Reply::ProvenOff { how: how.into() })
    }

    async fn pause(&mut self, looks: u32, what: &str) -> Result<(), Failure> {
        let pause = if looks < LOOKS_FAST { LOOK_FAST } else { LOOK_SLOW };
        if Instant::now() + pause >= self.deadline {
            return Err(Failure::TimeUp(what.into()));
        }
        sleep(pause).await;
        Ok(())
    }

    /// Sends Chassis Control, retrying while the BMC is busy, and returns the completion code.
    async fn order(&mut self, what: u8) -> Result<u8, Failure> {
        Ok(self.ask(CHASSIS_CONTROL, &[what]).await?.code)
    }

    async fn is_on(&mut self) -> Result<bool, Failure> {
        let mut errors = 0;
        loop {
            let Answer { code, data } = self.ask(GET_CHASSIS_STATUS, &[]).await?;
            if let (CODE_OK, Some(state)) = (code, data.first()) {
                return Ok(state & POWER_IS_ON != 0);
            }
            let why = format!("status failed with code {code:#04x}");
            errors += 1;
            if code == CODE_PRIVILEGE || errors >= STATUS_ERRORS_MAX {
                return Err(Failure::Refused(why));
            }
            self.pause(LOOKS_FAST, &why).await?;
        }
    }

    /// Retries until the response is not "busy", opening new sessions as needed.
    async fn ask(&mut self, command: Command, data: &[u8]) -> Result<Answer, Failure> {
        let mut tries = 0;
        loop {
            let mut session = match self.session.take() {
                Some(session) => session,
                None => Session::open(self.login, &mut self.pace, self.deadline).await?,
            };
            let deadline = match std::mem::take(&mut self.is_kept) {
                true => self.deadline.min(Instant::now() + KEPT_WAIT),
                false => self.deadline,
            };
            let pace = &mut self.pace;
            let answer = match command {
                CHASSIS_CONTROL => session.order(command, data, pace, deadline).await,
                _ => session.ask(command, data, pace, deadline).await,
            };
            match answer {
                Some(answer) if answer.is_busy() => {
                    self.session = Some(session);
                    tries += 1;
                    self.pause(tries, "the BMC is busy").await?;
                }
                Some(answer) => {
                    self.session = Some(session);
                    return Ok(answer);
                }
                // The session is lost, perhaps in a BMC restart. Opening the next one checks the deadline.
                None => session.close().await,
            }
        }
    }
}

fn refused(what: &str, code: u8) -> Reply {
    let why = match code {
        CODE_PRIVILEGE => format!("{what}: the user's privilege level is too low"),
        code => format!("{what}: the BMC refused with code {code:#04x}"),
    };
    Reply::Refused { why: why.into() }
}
