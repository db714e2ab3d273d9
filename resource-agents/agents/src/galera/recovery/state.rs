//! What an instance remembers between calls, and what it reports to the other nodes.

use std::fmt;
use std::str::FromStr;

use crate::galera::state_attribute::WaitingState;

/// An instance's progress in a recovery. Times are seconds since the boot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Phase {
    /// The unit is as its owner left it.
    Observing {
        /// Since when a recovery has been both necessary and possible.
        outage_since: Option<u64>,
    },
    /// The agent is stopping the unit or has stopped it, and has yet to read the position.
    Stopping,
    /// The agent has stopped the unit, and failed to read the position.
    Unreadable { failed_at: u64, reason: String },
    /// The agent has stopped the unit, and takes part in the election.
    Electing { candidate: WaitingState, data_version: DataVersion },
    /// The agent has started the unit so that it forms a Primary component.
    Bootstrapping { since: u64 },
}

impl Phase {
    /// The phase outside a recovery.
    pub(super) const IDLE: Self = Self::Observing { outage_since: None };
}

/// Changes when anything starts a server on the data or prepares a bootstrap by hand.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct DataVersion(pub(super) u128);

/// What a node publishes in its attribute.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Report {
    /// The server is in a Primary component.
    Primary,
    /// The server should be running, and is not in a Primary component.
    Down,
    /// The unit was stopped on purpose, or does not exist.
    Stopped,
    /// The deployment tool or an administrator is working on the server.
    Busy,
    /// The server may be in a Primary component.
    Unknown,
    /// See [`Phase::Unreadable`].
    Unreadable,
    /// See [`Phase::Electing`].
    Electing(WaitingState),
    /// See [`Phase::Bootstrapping`].
    Bootstrapping,
}

fn format_candidate(candidate: &WaitingState) -> String {
    let WaitingState { token, position, voted_token, .. } = candidate;
    format!("{position},{token},{}", voted_token.as_deref().unwrap_or_default())
}

fn parse_candidate(text: &str) -> Result<WaitingState, ()> {
    let [position, token, vote] = text.split(',').collect::<Vec<_>>()[..] else { return Err(()) };
    Ok(WaitingState {
        token: token.to_owned(),
        position: position.parse()?,
        voted_token: (!vote.is_empty()).then(|| vote.to_owned()),
        is_bootstrap_forced: false,
    })
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Primary => f.write_str("primary"),
            Self::Down => f.write_str("down"),
            Self::Stopped => f.write_str("stopped"),
            Self::Busy => f.write_str("busy"),
            Self::Unknown => f.write_str("unknown"),
            Self::Unreadable => f.write_str("unreadable"),
            Self::Electing(candidate) => write!(f, "electing,{}", format_candidate(candidate)),
            Self::Bootstrapping => f.write_str("bootstrapping"),
        }
    }
}

impl Report {
    /// Parses an attribute. A value from a later version is [`Self::Unknown`], which prevents a bootstrap.
    pub(super) fn parse(text: &str) -> Self {
        match text.split_once(',').unwrap_or((text, "")) {
            ("primary", _) => Self::Primary,
            ("down", _) => Self::Down,
            ("stopped", _) => Self::Stopped,
            ("busy", _) => Self::Busy,
            ("unreadable", _) => Self::Unreadable,
            ("electing", rest) => parse_candidate(rest).map_or(Self::Unknown, Self::Electing),
            ("bootstrapping", _) => Self::Bootstrapping,
            _ => Self::Unknown,
        }
    }
}

impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Observing { outage_since: None } => f.write_str("observing"),
            Self::Observing { outage_since: Some(since) } => write!(f, "outage {since}"),
            Self::Stopping => f.write_str("stopping"),
            Self::Unreadable { failed_at, reason } => write!(f, "unreadable {failed_at} {reason}"),
            Self::Electing { candidate, data_version } => {
                write!(f, "electing {} {}", data_version.0, format_candidate(candidate))
            }
            Self::Bootstrapping { since } => write!(f, "bootstrapping {since}"),
        }
    }
}

impl FromStr for Phase {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let time = |text: &str| text.parse::<u64>().map_err(drop);
        Ok(match text.splitn(3, ' ').collect::<Vec<_>>()[..] {
            ["observing"] => Self::IDLE,
            ["outage", since] => Self::Observing { outage_since: Some(time(since)?) },
            ["stopping"] => Self::Stopping,
            ["unreadable", at, reason] => {
                Self::Unreadable { failed_at: time(at)?, reason: reason.to_owned() }
            }
            ["electing", version, candidate] => Self::Electing {
                candidate: parse_candidate(candidate)?,
                data_version: DataVersion(version.parse().map_err(drop)?),
            },
            ["bootstrapping", since] => Self::Bootstrapping { since: time(since)? },
            _ => return Err(()),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn candidates() -> [WaitingState; 2] {
        ["u:7,a,", "torn:u:9,b,a"].map(|text| parse_candidate(text).unwrap())
    }

    #[test]
    fn phases_survive_the_state_file() {
        let electing = candidates()
            .map(|candidate| Phase::Electing { candidate, data_version: DataVersion(3) });
        let others = [
            Phase::IDLE,
            Phase::Observing { outage_since: Some(5) },
            Phase::Stopping,
            Phase::Unreadable { failed_at: 5, reason: "the disk is full, again".to_owned() },
            Phase::Bootstrapping { since: 5 },
        ];
        for phase in electing.into_iter().chain(others) {
            assert_eq!(phase.to_string().parse(), Ok(phase));
        }
    }

    #[test]
    fn reports_survive_the_attribute_and_others_are_unknown() {
        use Report::{Bootstrapping, Busy, Down, Electing, Primary, Stopped, Unknown, Unreadable};
        let others = [Primary, Down, Stopped, Busy, Unknown, Unreadable, Bootstrapping];
        for report in candidates().map(Electing).into_iter().chain(others) {
            assert_eq!(Report::parse(&report.to_string()), report);
        }
        assert_eq!(Report::parse("electing,u:x,a,"), Unknown);
        assert_eq!(Report::parse("something-new"), Unknown);
    }
}
