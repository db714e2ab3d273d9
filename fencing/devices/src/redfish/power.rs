//! The power actions: confirmed off, on and status.

use rota_fencing::Reply;
use serde_json::json;
use tokio::time::{Instant, sleep, timeout};
use zeroize::Zeroizing;

use super::client::Client;
use super::http::Ask;
use super::reason::{Sense, sense};
use super::system::{PowerState, System};
use crate::failure::Failure;
use crate::limits::{LOOK_FAST, LOOK_SLOW, LOOKS_FAST, OFF_AGAIN, OFF_SEEN, ORDER_AGAIN};
use crate::words::for_a_line;

/// The resets that can be trusted. Others (ForceRestart, PowerCycle) may be reported as done while
/// the host stays on, and graceful ones ask the host that is to be fenced.
pub(super) const OFF: [&str; 1] = ["ForceOff"];
const ON: [&str; 2] = ["On", "ForceOn"];

/// The BMC's response to a reset. Only a status query shows whether it took effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Taken {
    /// It was accepted, or there was no answer.
    Perhaps,
    /// The BMC was busy.
    NotNow,
    /// A permanent refusal.
    Refused,
}

impl Client {
    /// Powers off and confirms with two consecutive status queries.
    pub(crate) async fn off(&mut self) -> Result<Reply, Failure> {
        let began = Instant::now();
        let system = self.system().await?;
        let (said, looks) = self.switch(&system, &OFF, PowerState::Off, OFF_SEEN).await?;
        let after = began.elapsed().as_millis();
        let note = self.note.as_ref().map(|note| format!("; {note}")).unwrap_or_default();
        let how = format!(
            "{said} for {}, then reported PowerState Off in {OFF_SEEN} of {looks} status queries, {after} ms in \
             all{note}",
            for_a_line(system.name())
        );
        Ok(Reply::ProvenOff { how: how.into() })
    }

    /// Powers on and confirms with a status query.
    pub(crate) async fn on(&mut self) -> Result<Reply, Failure> {
        let system = self.system().await?;
        self.switch(&system, &ON, PowerState::On, 1).await?;
        Ok(Reply::On)
    }

    /// Queries the power state. Transitional states count as on.
    pub(crate) async fn status(&mut self) -> Result<Reply, Failure> {
        let mut system = self.system().await?;
        let mut tries = 0;
        while system.power == PowerState::Unsaid {
            let why = format!("{} does not know whether the power is on", self.address());
            self.pause(&mut tries, &why).await?;
            system = self.look(&system.path).await?;
        }
        Ok(if system.power == PowerState::Off { Reply::Off } else { Reply::On })
    }

    /// Checks that the login works and the BMC offers a power-off. A multi-host device is monitored without a target,
    /// so any system is used.
    pub(crate) async fn monitor(&mut self) -> Result<Reply, Failure> {
        let system = if self.options.system.is_none() && self.options.plug.is_none() {
            let first = self.systems().await?.remove(0);
            self.look(&first).await?
        } else {
            self.system().await?
        };
        system.reset(self, &OFF).await?;
        Ok(Reply::Works)
    }

    /// The reset type that leads to `wanted`. `None` if the system is already in that state and the BMC offers only
    /// resets that leave it.
    async fn reset_for<'a>(
        &mut self,
        system: &System,
        resets: &[&'a str],
        wanted: PowerState,
    ) -> Result<Option<&'a str>, Failure> {
        match system.reset(self, resets).await {
            Err(Failure::Refused(_)) if system.power == wanted => Ok(None),
            found => found.map(Some),
        }
    }

    /// Repeats the reset until `wanted` is reported `times` times in a row. Returns the BMC's response to the reset and
    /// the number of status queries.
    async fn switch(
        &mut self,
        system: &System,
        resets: &[&str],
        wanted: PowerState,
        times: u32,
    ) -> Result<(String, u32), Failure> {
        let reset = self.reset_for(system, resets, wanted).await?;
        let mut looks = 0;
        let mut time_for_effect = OFF_AGAIN;
        loop {
            let (taken, said) = match reset {
                Some(reset) => self.order(system, reset).await?,
                None => (
                    Taken::Refused,
                    format!("{} currently offers no suitable reset type", self.address()),
                ),
            };
            let again = match taken {
                Taken::Perhaps => {
                    let again = Instant::now() + time_for_effect;
                    // Back off, in case each reset restarts the power transition.
                    time_for_effect *= 2;
                    Some(again)
                }
                Taken::NotNow => Some(Instant::now() + ORDER_AGAIN),
                Taken::Refused => None,
            };
            let mut seen = 0;
            loop {
                looks += 1;
                let power = self.look(&system.path).await?.power;
                seen = if power == wanted { seen + 1 } else { 0 };
                if seen >= times {
                    return Ok((said, looks));
                }
                let why = format!("{said}, the power is {power}");
                match again {
                    None if seen == 0 && !power.is_moving() => return Err(Failure::Refused(why)),
                    Some(again) if seen == 0 && Instant::now() >= again => break,
                    Some(_) | None => {}
                }
                let pause = if looks < LOOKS_FAST { LOOK_FAST } else { LOOK_SLOW };
                if Instant::now() + pause >= self.deadline {
                    return Err(Failure::TimeUp(why));
                }
                sleep(pause).await;
            }
        }
    }

    /// Sends ComputerSystem.Reset once. A missing response is not a refusal, because some BMCs switch the power before
    /// they respond.
    async fn order(&mut self, system: &System, reset: &str) -> Result<(Taken, String), Failure> {
        let body = json!({ "ResetType": reset }).to_string().into_bytes();
        let order = Ask::post(&system.target, Zeroizing::new(body));
        // Leave the rest of the timeout for the status queries.
        let wait = self.options.patience / 3;
        let Ok(answer) = timeout(wait, self.ask(&order)).await else {
            return Ok((Taken::Perhaps, format!("{} gave no answer to {reset}", self.address())));
        };
        let answer = answer?;
        let taken = match sense(&answer) {
            Sense::Good => {
                return Ok((Taken::Perhaps, format!("{} accepted {reset}", self.address())));
            }
            // Dell returns 409 (PSU501, PSU502) both when the power is already in the requested state and while it is
            // changing.
            Sense::Busy => Taken::NotNow,
            Sense::Forbidden | Sense::Wrong | Sense::Stranger | Sense::Elsewhere => Taken::Refused,
        };
        Ok((taken, format!("{} to {reset}", self.says(&answer))))
    }
}
