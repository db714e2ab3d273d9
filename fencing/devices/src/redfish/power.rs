//! Off and proven off, on, status: what fencing wants of a BMC.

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

/// What a BMC made of an order. Whether it had its effect, only looking tells.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Taken {
    /// It was accepted, or there was no answer.
    Perhaps,
    /// There was no time for it.
    NotNow,
    /// Given again, it would get the same answer.
    Refused,
}

impl Client {
    /// Off, and seen off twice after the order.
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

    /// On, and seen on.
    pub(crate) async fn on(&mut self) -> Result<Reply, Failure> {
        let system = self.system().await?;
        self.switch(&system, &ON, PowerState::On, 1).await?;
        Ok(Reply::On)
    }

    /// One look. What is on its way is not yet off.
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

    /// The BMC knows us, and offers what fencing needs. A device for several hosts is monitored
    /// without one of them, so any system will do.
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

    /// The order that brings the power into this state. None where it is so already and the BMC offers only
    /// what would change it.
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

    /// Gives the order until the state was seen so many times in a row. Returns what the BMC said
    /// to it, and the number of looks.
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
                    // Where each order begins the work anew, one must get the time for it.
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

    /// ComputerSystem.Reset, once, and what the BMC said to it. No answer is no refusal: some BMCs
    /// switch first and talk later.
    async fn order(&mut self, system: &System, reset: &str) -> Result<(Taken, String), Failure> {
        let body = json!({ "ResetType": reset }).to_string().into_bytes();
        let order = Ask::post(&system.target, Zeroizing::new(body));
        // The rest of the patience is for looking whether it had its effect.
        let wait = self.options.patience / 3;
        let Ok(answer) = timeout(wait, self.ask(&order)).await else {
            return Ok((Taken::Perhaps, format!("{} gave no answer to {reset}", self.address())));
        };
        let answer = answer?;
        let taken = match sense(&answer) {
            Sense::Good => {
                return Ok((Taken::Perhaps, format!("{} accepted {reset}", self.address())));
            }
            // Dell says 409 (PSU501, PSU502) where the power already is as it should be, and also
            // while it is on its way.
            Sense::Busy => Taken::NotNow,
            Sense::Forbidden | Sense::Wrong | Sense::Stranger | Sense::Elsewhere => Taken::Refused,
        };
        Ok((taken, format!("{} to {reset}", self.says(&answer))))
    }
}
