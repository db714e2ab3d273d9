//! The simulated BMC of each host.

use crate::clock::{MS, Time};
use crate::rng::Rng;

/// The behaviour of a BMC.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BmcBehaviour {
    /// It works.
    #[default]
    Good,
    /// It does not answer.
    Dead,
    /// It executes commands seconds late.
    Slow,
    /// It refuses commands.
    Refusing,
    /// It executes commands, but its replies are lost.
    Mute,
    /// It executes commands, but reports failure.
    Denies,
    /// It reports success and does nothing. Used only while its host is off.
    Liar,
    /// It controls the next host. Used only while its own host is off.
    NextPlug,
    /// The same while its own host is up. That is undetectable if the host is unreachable.
    Elsewhere,
}

/// The timing of one BMC command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CommandTiming {
    /// When it acts, if it does.
    pub acts_after: Option<Time>,
    /// When it replies; without a reply the caller times out.
    pub answers_after: Option<Time>,
}

impl CommandTiming {
    /// The timing of a command that reaches the BMC this much later.
    pub(crate) fn delayed_by(self, delay: Time) -> Self {
        let [acts_after, answers_after] =
            [self.acts_after, self.answers_after].map(|it| Some(it? + delay));
        Self { acts_after, answers_after }
    }
}

impl BmcBehaviour {
    /// Draws the timing of a command.
    pub fn random_timing(self, rng: &mut Rng) -> CommandTiming {
        let fast = rng.between(20 * MS, 200 * MS);
        let then = rng.between(MS, 50 * MS);
        match self {
            Self::Good | Self::Liar | Self::NextPlug | Self::Elsewhere => {
                CommandTiming { acts_after: Some(fast), answers_after: Some(fast + then) }
            }
            Self::Dead => CommandTiming { acts_after: None, answers_after: None },
            Self::Slow => {
                let slow = rng.between(1_000 * MS, 20_000 * MS);
                CommandTiming { acts_after: Some(slow), answers_after: Some(slow + then) }
            }
            Self::Refusing => CommandTiming { acts_after: None, answers_after: Some(fast) },
            Self::Mute | Self::Denies => {
                CommandTiming { acts_after: Some(fast), answers_after: None }
            }
        }
    }
}
