//! The power actions: confirmed off, on and status.

use rota_fencing::Reply;
use rota_fencing::off_state::{OffDetector, READING_GAP_MAX};
use rota_types::Moment;
use serde_json::json;
use tokio::time::{Instant, sleep, timeout};
use zeroize::Zeroizing;

use super::client::Client;
use super::http::HttpRequest;
use super::response::{ResponseClass, classify};
use super::system::{PowerState, System};
use crate::failure::DeviceFailure;
use crate::limits::{
    BUSY_RETRY_DELAY, FAST_POLL_INTERVAL, FAST_POLLS, OFF_CONFIRMATIONS, POWER_RESEND_DELAY,
    SLOW_POLL_INTERVAL,
};
use crate::sanitize::sanitize_line;

/// The reset types that are reliable for fencing. ForceRestart and PowerCycle may report success while the host stays
/// on, and graceful ones depend on the host that is being fenced.
pub(super) const OFF_RESET_TYPES: [&str; 1] = ["ForceOff"];
const ON_RESET_TYPES: [&str; 2] = ["On", "ForceOn"];

/// The BMC's response to a reset. Only a status query shows whether it took effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ResetOutcome {
    /// The BMC accepted the reset, or did not answer.
    PossiblyAccepted,
    /// The BMC was busy.
    Busy,
    /// A permanent refusal.
    Refused,
}

impl Client {
    /// Powers off and confirms with two consecutive status queries.
    pub(crate) async fn power_off(&mut self) -> Result<Reply, DeviceFailure> {
        let began = Instant::now();
        let system = self.target_system().await?;
        let (description, polls) =
            self.set_power(&system, &OFF_RESET_TYPES, PowerState::Off, OFF_CONFIRMATIONS).await?;
        let after = began.elapsed().as_millis();
        let note =
            self.auth_fallback_reason.as_ref().map(|note| format!("; {note}")).unwrap_or_default();
        let how = format!(
            "{description} for {}, then reported PowerState Off in {OFF_CONFIRMATIONS} of {polls} status queries, {after} ms in \
             all{note}",
            sanitize_line(system.name())
        );
        Ok(Reply::ProvenOff { how: how.into() })
    }

    /// Powers on and confirms with a status query.
    pub(crate) async fn power_on(&mut self) -> Result<Reply, DeviceFailure> {
        let system = self.target_system().await?;
        self.set_power(&system, &ON_RESET_TYPES, PowerState::On, 1).await?;
        Ok(Reply::On)
    }

    /// Queries the power state. Transitional states count as on.
    pub(crate) async fn status(&mut self) -> Result<Reply, DeviceFailure> {
        let mut system = self.target_system().await?;
        let mut tries = 0;
        loop {
            let why = match self.verified_power(&system).await {
                PowerState::Off => return Ok(Reply::Off),
                PowerState::Unknown => {
                    format!("{} does not know whether the power is on", self.address())
                }
                power @ PowerState::Settling => {
                    format!("the power at {} is {power}", self.address())
                }
                _ => return Ok(Reply::On),
            };
            self.back_off(&mut tries, &why).await?;
            system = self.get_system(&system.path).await?;
        }
    }

    /// Checks that the login works and the BMC offers a power-off. A multi-host device is monitored without a target,
    /// so any system is used.
    pub(crate) async fn monitor(&mut self) -> Result<Reply, DeviceFailure> {
        let system = if self.options.system_path.is_none() && self.options.plug.is_none() {
            let first = self.system_paths().await?.remove(0);
            self.get_system(&first).await?
        } else {
            self.target_system().await?
        };
        system.select_reset_type(self, &OFF_RESET_TYPES).await?;
        Ok(Reply::Works)
    }

    /// The reset type that leads to `wanted`. `None` if the system is already in that state and the BMC offers only
    /// resets that leave it.
    async fn reset_type_for<'a>(
        &mut self,
        system: &System,
        resets: &[&'a str],
        wanted: PowerState,
    ) -> Result<Option<&'a str>, DeviceFailure> {
        match system.select_reset_type(self, resets).await {
            Err(DeviceFailure::Refused(_) | DeviceFailure::LoginRejected(_))
                if system.power == wanted =>
            {
                Ok(None)
            }
            found => found.map(Some),
        }
    }

    /// Repeats the reset until `wanted` is reported `confirmations` times in a row. Returns the BMC's response to the reset and
    /// the number of status queries.
    async fn set_power(
        &mut self,
        system: &System,
        resets: &[&str],
        wanted: PowerState,
        confirmations: u32,
    ) -> Result<(String, u32), DeviceFailure> {
        let reset = self.reset_type_for(system, resets, wanted).await?;
        let mut polls = 0;
        let mut time_for_effect = POWER_RESEND_DELAY;
        let mut last_report: Option<String> = None;
        // A BMC that restarts may forget the power-off, and then report a stale state. The power-off is repeated only
        // once, because it can interrupt a network port that the BMC shares with its host.
        let mut repeats_after_outage = wanted == PowerState::Off;
        loop {
            let (outcome, description) = match reset {
                Some(reset) => self
                    .send_reset(system, reset)
                    .await
                    .map_err(|failure| failure.after(last_report.as_deref()))?,
                None => (
                    ResetOutcome::Refused,
                    format!("{} currently offers no suitable reset type", self.address()),
                ),
            };
            let resend_at = match outcome {
                ResetOutcome::PossiblyAccepted => {
                    let resend_at = Instant::now() + time_for_effect;
                    // Back off, in case each reset restarts the power transition.
                    time_for_effect *= 2;
                    // An earlier "off" may have been stale, so the settling time begins with the reset.
                    self.off_detector =
                        OffDetector::after_command(Moment::since_origin(self.began.elapsed()));
                    Some(resend_at)
                }
                ResetOutcome::Busy => Some(Instant::now() + BUSY_RETRY_DELAY),
                ResetOutcome::Refused => None,
            };
            let mut seen = 0;
            loop {
                polls += 1;
                let (asked_at, retries) = (Instant::now(), self.retries);
                let status = self.poll_power(&system.path, wanted).await;
                let power = status.map_err(|failure| failure.after(last_report.as_deref()))?;
                let had_outage = self.retries > retries && asked_at.elapsed() > READING_GAP_MAX;
                if had_outage && std::mem::take(&mut repeats_after_outage) {
                    break;
                }
                seen = if power == wanted { seen + 1 } else { 0 };
                if seen >= confirmations {
                    return Ok((description, polls));
                }
                let why = format!("{description}, the power is {power}");
                last_report = Some(why.clone());
                let is_taking_effect =
                    power == PowerState::Settling && outcome == ResetOutcome::PossiblyAccepted;
                match resend_at {
                    _ if is_taking_effect => {}
                    None if seen == 0 && !power.is_transitional() => {
                        return Err(DeviceFailure::Refused(why));
                    }
                    Some(resend_at) if seen == 0 && Instant::now() >= resend_at => break,
                    Some(_) | None => {}
                }
                self.await_next_poll(polls, why).await?;
            }
        }
    }

    /// Fails with `timeout_reason` if the pause would reach the deadline.
    async fn await_next_poll(
        &self,
        polls: u32,
        timeout_reason: String,
    ) -> Result<(), DeviceFailure> {
        let pause = if polls < FAST_POLLS { FAST_POLL_INTERVAL } else { SLOW_POLL_INTERVAL };
        if Instant::now() + pause >= self.deadline {
            return Err(DeviceFailure::TimedOut(timeout_reason));
        }
        sleep(pause).await;
        Ok(())
    }

    /// Reads the power state after a reset. Only a power-off needs more than the system's word.
    async fn poll_power(
        &mut self,
        path: &str,
        wanted: PowerState,
    ) -> Result<PowerState, DeviceFailure> {
        let system = self.get_system(path).await?;
        Ok(if wanted == PowerState::Off {
            self.verified_power(&system).await
        } else {
            system.power
        })
    }

    /// Sends ComputerSystem.Reset once. A missing response is not a refusal, because some BMCs switch the power before
    /// they respond.
    async fn send_reset(
        &mut self,
        system: &System,
        reset: &str,
    ) -> Result<(ResetOutcome, String), DeviceFailure> {
        let body = json!({ "ResetType": reset }).to_string().into_bytes();
        let request = HttpRequest::post(&system.reset_uri, Zeroizing::new(body));
        // Leave the rest of the timeout for the status queries.
        let wait = self.options.silence_timeout / 3;
        let Ok(answer) = timeout(wait, self.send_authenticated(&request)).await else {
            return Ok((
                ResetOutcome::PossiblyAccepted,
                format!("{} gave no answer to {reset}", self.address()),
            ));
        };
        let answer = answer?;
        let outcome = match classify(&answer) {
            ResponseClass::Success => {
                return Ok((
                    ResetOutcome::PossiblyAccepted,
                    format!("{} accepted {reset}", self.address()),
                ));
            }
            // Dell returns 409 (PSU501, PSU502) both when the power is already in the requested state and while it is
            // changing.
            ResponseClass::Busy => ResetOutcome::Busy,
            ResponseClass::Forbidden
            | ResponseClass::BadRequest
            | ResponseClass::Unauthorized
            | ResponseClass::Redirect => ResetOutcome::Refused,
        };
        Ok((outcome, format!("{} to {reset}", self.describe_response(&answer))))
    }
}
