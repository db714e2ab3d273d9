//! Tracks failing alerts, which cannot report their own failure.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use rota_events::alert::AlertTarget;
use rota_types::Text;

/// Called when an alert's health changes, with the agent's path and error, or `None` if it works.
pub type HealthCallback = Box<dyn Fn(&Text, Option<&str>) + Send + Sync>;

/// Tracks whether the latest call of each alert agent succeeded.
pub struct AlertHealth {
    /// The status by alert id. An alert without an entry is unknown: it may have failed under the previous daemon.
    by_alert: Mutex<BTreeMap<Text, AlertStatus>>,
    on_change: HealthCallback,
}

struct AlertStatus {
    /// The agent's path.
    path: Text,
    /// The error for each failing recipient.
    errors_by_recipient: BTreeMap<Text, String>,
}

impl AlertHealth {
    /// Creates a tracker with no results yet, which reports health changes to `on_change`.
    pub fn new(on_change: HealthCallback) -> Self {
        Self { by_alert: Mutex::default(), on_change }
    }

    /// Records the result of an alert agent call. `failure` is `None` on success.
    pub fn record_result(&self, target: &AlertTarget, failure: Option<&str>) {
        // Hold the lock during the callback, so that the last report is the current one.
        let mut all = self.by_alert.lock().unwrap_or_else(PoisonError::into_inner);
        let before = all.remove(&target.alert).filter(|status| status.path == target.path);
        let had_failed = before.as_ref().map(|status| !status.errors_by_recipient.is_empty());
        let mut errors_by_recipient =
            before.map(|status| status.errors_by_recipient).unwrap_or_default();
        errors_by_recipient.retain(|recipient, _| {
            *recipient != target.recipient && target.recipients.contains(recipient)
        });
        errors_by_recipient.extend(
            failure.map(|error| (target.recipient.clone(), format!("{}: {error}", target.path))),
        );
        if had_failed != Some(!errors_by_recipient.is_empty()) {
            (self.on_change)(
                &target.alert,
                errors_by_recipient.values().next().map(String::as_str),
            );
        }
        all.insert(
            target.alert.clone(),
            AlertStatus { path: target.path.clone(), errors_by_recipient },
        );
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;

    use super::*;

    #[test]
    fn alert_is_failing_while_any_recipient_fails() {
        let (on_change, reports) = channel();
        let health = AlertHealth::new(Box::new(move |_, error| {
            drop(on_change.send(error.map(str::to_owned)))
        }));
        let record = |recipient: &str, recipients: &[&str], failure| {
            let mut target = AlertTarget::new("mail".into(), "/agent".into());
            target.recipient = recipient.into();
            target.recipients = recipients.iter().map(|one| (*one).into()).collect();
            health.record_result(&target, failure);
            reports.try_recv().ok()
        };
        let fails = Some(Some("/agent: exit code 1".to_owned()));
        assert_eq!(
            record("a", &["a", "b"], None),
            Some(None),
            "the daemon before may have said otherwise"
        );
        assert_eq!(record("b", &["a", "b"], Some("exit code 1")), fails);
        assert_eq!(record("a", &["a", "b"], None), None);
        assert_eq!(record("b", &["a", "b"], Some("exit code 2")), None);
        assert_eq!(record("b", &["a", "b"], None), Some(None));
        assert_eq!(record("b", &["a", "b"], Some("exit code 1")), fails);
        assert_eq!(record("a", &["a"], None), Some(None), "b was removed");
    }
}
