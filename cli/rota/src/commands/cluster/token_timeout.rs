//! Carries Corosync's token timeout over as the failure detection time, so that a migrated cluster still tolerates the
//! interruptions that it was tuned for.

use std::time::Duration;

use rota_client::client::Client;
use rota_client::out;
use rota_edit::error::Error;
use rota_protocol::timers::Timers;
use rota_protocol::timing::LOST_AFTER_MAX;

const DEFAULT_DETECTION_TIME: Duration = Timers::DEFAULT.detection();

/// The defaults of Corosync 3.1, in milliseconds (corosync.conf(5)).
const DEFAULT_TOKEN_MS: u64 = 3_000;
const DEFAULT_COEFFICIENT_MS: u64 = 650;

/// Corosync's effective token timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct TokenTimeout(Duration);

impl TokenTimeout {
    /// The timeout of a cluster with these `totem` options. Each node after the second adds the coefficient.
    pub(super) fn new(token_ms: Option<u64>, coefficient_ms: Option<u64>, nodes: usize) -> Self {
        let added = coefficient_ms
            .unwrap_or(DEFAULT_COEFFICIENT_MS)
            .saturating_mul(nodes.saturating_sub(2) as u64);
        Self(Duration::from_millis(token_ms.unwrap_or(DEFAULT_TOKEN_MS).saturating_add(added)))
    }

    /// The failure detection time to set; `None` if the default is at least as long.
    fn detection_time(self) -> Option<Duration> {
        (self.0 > DEFAULT_DETECTION_TIME).then(|| self.0.min(LOST_AFTER_MAX))
    }

    /// The command that carries the timeout over, if one is needed.
    pub(super) fn command(self) -> Option<String> {
        self.detection_time().map(timing_command)
    }

    /// Says what becomes of the timeout.
    pub(super) fn describe(self) -> String {
        let outcome = match self.detection_time() {
            None => format!(
                "Rota keeps its default failure detection time of {DEFAULT_DETECTION_TIME:?}; 'rota cluster timing \
                 TIME' changes it"
            ),
            Some(time) if time < self.0 => {
                format!("the failure detection time becomes {time:?}, which is Rota's maximum")
            }
            Some(_) => "it becomes the failure detection time".to_owned(),
        };
        format!("Corosync's token timeout is {:?}, including token_coefficient: {outcome}", self.0)
    }

    /// Sets the failure detection time, unless the operator has set one. A refusal is only a warning, because the
    /// calling command has already changed the cluster.
    pub(super) fn carry_over(self, client: &mut Client) -> Result<(), Error> {
        let Some(time) = self.detection_time() else { return Ok(()) };
        let wanted_ms = u64::try_from(time.as_millis()).ok();
        let reason = match client.cluster_settings()?.lost_after_ms {
            set if set == wanted_ms => return Ok(()),
            Some(set) => format!("it is already set to {:?}", Duration::from_millis(set)),
            None => match client.set_detection_time(wanted_ms) {
                Err(Error::Refused(reason)) => reason,
                result => return result,
            },
        };
        out!(
            "warning: the failure detection time was not changed: {reason}. To change it: {}",
            timing_command(time)
        );
        Ok(())
    }
}

fn timing_command(time: Duration) -> String {
    format!("rota cluster timing {}ms", time.as_millis())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_timeout_above_the_default_is_carried_over() {
        for (token, coefficient, nodes, expected) in [
            (None, None, 3, None),
            (Some(8_000), None, 2, None),
            (Some(8_000), None, 3, Some(Duration::from_millis(8_650))),
            (Some(8_000), Some(0), 16, None),
            (None, None, 16, Some(Duration::from_millis(12_100))),
            (Some(u64::MAX), Some(u64::MAX), 4, Some(LOST_AFTER_MAX)),
        ] {
            let timeout = TokenTimeout::new(token, coefficient, nodes);
            assert_eq!(timeout.detection_time(), expected, "{timeout:?}");
        }
    }
}
