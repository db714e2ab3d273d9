//! The power actions: confirmed off, on and status.

use rota_fencing::Reply;
use tokio::time::{Instant, sleep};

use super::crypto::CipherSuite;
use super::net::RetransmitTimer;
use super::packet::{CHASSIS_CONTROL, Command, GET_CHASSIS_STATUS, IpmiResponse};
use super::session::{LoginConfig, Session};
use crate::failure::DeviceFailure;
use crate::limits::{
    BUSY_RETRY_DELAY, FAST_POLL_INTERVAL, FAST_POLLS, OFF_CONFIRMATIONS, POWER_RESEND_DELAY,
    REUSED_SESSION_TIMEOUT, SLOW_POLL_INTERVAL, STATUS_ERRORS_MAX,
};

/// The Chassis Control (28.3) codes for power down and power up, which are safe to repeat. Cycle (2) and hard reset (3)
/// may report success while the host stays on, and a repeat would hit the next boot.
const POWER_DOWN: u8 = 0;
const POWER_UP: u8 = 1;
/// The "power is on" flag in a Get Chassis Status response (28.2): byte 1, bit 0.
const POWER_IS_ON: u8 = 0x01;

const CODE_OK: u8 = 0x00;
const CODE_PRIVILEGE: u8 = 0xd4;
/// "Not supported in present state". Many BMCs return it when the power is already off.
const CODE_PRESENT_STATE: u8 = 0xd5;

/// An IPMI client that performs one action on a BMC within one deadline.
pub(crate) struct BmcClient<'a> {
    login: &'a LoginConfig,
    deadline: Instant,
    timer: RetransmitTimer,
    session: Option<Session>,
    /// The session is a persistent one that has not been used in this call, so the BMC may have dropped it.
    is_session_reused: bool,
    /// Why the client last had to wait.
    last_report: Option<String>,
}

impl<'a> BmcClient<'a> {
    pub(crate) fn new(login: &'a LoginConfig, deadline: Instant) -> Self {
        Self {
            login,
            deadline,
            timer: RetransmitTimer::new(login.silence_timeout),
            session: None,
            is_session_reused: false,
            last_report: None,
        }
    }

    /// Uses a persistent session, if there is one, to skip the login.
    pub(crate) fn reuse_session(&mut self, cached: Option<Session>) {
        self.is_session_reused = cached.is_some();
        self.session = cached;
    }

    /// The cipher suite of the session, if there is one.
    pub(crate) fn suite(&self) -> Option<CipherSuite> {
        self.session.as_ref().map(Session::suite)
    }

    /// Ends the session, if there is one.
    pub(crate) async fn close(&mut self) {
        if let Some(session) = self.session.take() {
            session.close().await;
        }
    }

    /// Powers off and confirms with two consecutive status queries.
    pub(crate) async fn power_off(&mut self) -> Result<Reply, DeviceFailure> {
        let began = Instant::now();
        loop {
            let code = self.chassis_control(POWER_DOWN).await?;
            let accepted = match code {
                CODE_OK => "accepted off",
                CODE_PRESENT_STATE => "reported that the power is already off",
                // The power may be off anyway, so query the status.
                _ => return self.refuse_unless_off(code).await,
            };
            if let Some(polls) = self.poll_until_off().await? {
                let after = began.elapsed().as_millis();
                let suite = self.suite().map_or(0, CipherSuite::number);
                let how = format!(
                    "the BMC at {} (cipher suite {suite}) {accepted}, then reported the power off in {OFF_CONFIRMATIONS} of \
                     {polls} status queries, {after} ms in all",
                    self.login.address,
                );
                return Ok(Reply::ProvenOff { how: how.into() });
            }
        }
    }

    /// Powers on and confirms with a status query.
    pub(crate) async fn power_on(&mut self) -> Result<Reply, DeviceFailure> {
        let (mut polls, mut resend_at) = (0, Instant::now());
        loop {
            // Some BMCs refuse or ignore "on" for a few seconds after "off".
            if Instant::now() >= resend_at {
                resend_at = match self.chassis_control(POWER_UP).await? {
                    CODE_OK => Instant::now() + POWER_RESEND_DELAY,
                    CODE_PRESENT_STATE => Instant::now() + BUSY_RETRY_DELAY,
                    code => return Ok(refusal_reply("on", code)),
                };
            }
            if self.is_on().await? {
                return Ok(Reply::On);
            }
            polls += 1;
            self.wait_before_poll(polls, "the BMC accepted the power-on, but the power stays off")
                .await?;
        }
    }

    pub(crate) async fn status(&mut self) -> Result<Reply, DeviceFailure> {
        Ok(if self.is_on().await? { Reply::On } else { Reply::Off })
    }

    /// Polls until the power-off is confirmed and returns the number of queries, or `None` when the command should be
    /// sent again.
    async fn poll_until_off(&mut self) -> Result<Option<u32>, DeviceFailure> {
        let resend_at = Instant::now() + POWER_RESEND_DELAY;
        let (mut off_count, mut polls) = (0, 0);
        loop {
            polls += 1;
            off_count = if self.is_on().await? { 0 } else { off_count + 1 };
            if off_count >= OFF_CONFIRMATIONS {
                return Ok(Some(polls));
            }
            if off_count == 0 && Instant::now() >= resend_at {
                return Ok(None);
            }
            let why = match off_count {
                0 => "the BMC accepted the power-off, but the power stays on",
                _ => "the BMC reported the power off, but has not confirmed it",
            };
            self.wait_before_poll(polls, why).await?;
        }
    }

    async fn refuse_unless_off(&mut self, code: u8) -> Result<Reply, DeviceFailure> {
        for _ in 0..OFF_CONFIRMATIONS {
            if self.is_on().await? {
                return Ok(refusal_reply("off", code));
            }
            sleep(FAST_POLL_INTERVAL).await;
        }
        let how = format!(
            "the BMC at {} answered the power-off with code {code:#04x}, then reported the power off in \
             {OFF_CONFIRMATIONS} status queries",
            self.login.address
        );
        Ok(Reply::ProvenOff { how: how.into() })
    }

    async fn wait_before_poll(
        &mut self,
        polls: u32,
        timeout_reason: &str,
    ) -> Result<(), DeviceFailure> {
        let pause = if polls < FAST_POLLS { FAST_POLL_INTERVAL } else { SLOW_POLL_INTERVAL };
        if Instant::now() + pause >= self.deadline {
            return Err(DeviceFailure::TimedOut(timeout_reason.into()));
        }
        self.last_report = Some(timeout_reason.into());
        sleep(pause).await;
        Ok(())
    }

    /// Sends Chassis Control, retrying while the BMC is busy, and returns the completion code.
    async fn chassis_control(&mut self, control: u8) -> Result<u8, DeviceFailure> {
        Ok(self.send_command(CHASSIS_CONTROL, &[control]).await?.completion_code)
    }

    async fn is_on(&mut self) -> Result<bool, DeviceFailure> {
        let mut errors = 0;
        loop {
            let IpmiResponse { completion_code, data } =
                self.send_command(GET_CHASSIS_STATUS, &[]).await?;
            if let (CODE_OK, Some(state)) = (completion_code, data.first()) {
                return Ok(state & POWER_IS_ON != 0);
            }
            let why = format!("status failed with code {completion_code:#04x}");
            errors += 1;
            if completion_code == CODE_PRIVILEGE || errors >= STATUS_ERRORS_MAX {
                return Err(DeviceFailure::Refused(why));
            }
            self.wait_before_poll(FAST_POLLS, &why).await?;
        }
    }

    /// Retries until the response is not "busy", opening new sessions as needed.
    async fn send_command(
        &mut self,
        command: Command,
        data: &[u8],
    ) -> Result<IpmiResponse, DeviceFailure> {
        let mut tries = 0;
        loop {
            let mut session = match self.session.take() {
                Some(session) => session,
                None => Session::open(self.login, &mut self.timer, self.deadline)
                    .await
                    .map_err(|failure| failure.after(self.last_report.as_deref()))?,
            };
            let deadline = match std::mem::take(&mut self.is_session_reused) {
                true => self.deadline.min(Instant::now() + REUSED_SESSION_TIMEOUT),
                false => self.deadline,
            };
            let timer = &mut self.timer;
            let answer = match command {
                CHASSIS_CONTROL => session.send_slow_command(command, data, timer, deadline).await,
                _ => session.send_command(command, data, timer, deadline).await,
            };
            match answer {
                Some(answer) if answer.is_busy() => {
                    self.session = Some(session);
                    tries += 1;
                    self.wait_before_poll(tries, "the BMC is busy").await?;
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

fn refusal_reply(action: &str, code: u8) -> Reply {
    let why = match code {
        CODE_PRIVILEGE => format!("{action}: the user's privilege level is too low"),
        code => format!("{action}: the BMC refused with code {code:#04x}"),
    };
    Reply::Refused { why: why.into() }
}
