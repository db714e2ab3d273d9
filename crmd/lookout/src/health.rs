//! Tracks failing alerts, which cannot report their own failure.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use rota_eyes::alert::Target;
use rota_ids::Text;

/// Called when an alert's health changes, with the agent's path and error, or `None` if it works.
pub type Tell = Box<dyn Fn(&Text, Option<&str>) + Send + Sync>;

/// How the last calls of alert agents have ended.
pub struct Health {
    /// By alert. One that this daemon has not called is unknown, since it may have failed under the previous daemon.
    known: Mutex<BTreeMap<Text, Known>>,
    tell: Tell,
}

struct Known {
    /// The agent's path.
    path: Text,
    /// The error for each failing recipient.
    failed: BTreeMap<Text, String>,
}

impl Health {
    /// Nothing was called yet.
    pub fn new(tell: Tell) -> Self {
        Self { known: Mutex::default(), tell }
    }

    /// Records the result of a call.
    pub fn ended(&self, target: &Target, failure: Option<&str>) {
        // Hold the lock during the callback, so that the last report is the current one.
        let mut all = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let before = all.remove(&target.alert).filter(|known| known.path == target.path);
        let had_failed = before.as_ref().map(|known| !known.failed.is_empty());
        let mut failed = before.map(|known| known.failed).unwrap_or_default();
        failed.retain(|recipient, _| {
            *recipient != target.recipient && target.recipients.contains(recipient)
        });
        failed.extend(
            failure.map(|how| (target.recipient.clone(), format!("{}: {how}", target.path))),
        );
        if had_failed != Some(!failed.is_empty()) {
            (self.tell)(&target.alert, failed.values().next().map(String::as_str));
        }
        all.insert(target.alert.clone(), Known { path: target.path.clone(), failed });
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;

    use super::*;

    #[test]
    fn alert_is_failing_while_any_recipient_fails() {
        let (tell, told) = channel();
        let health = Health::new(Box::new(move |_, how| drop(tell.send(how.map(str::to_owned)))));
        let news = |recipient: &str, recipients: &[&str], failure| {
            let mut target = Target::new("mail".into(), "/agent".into());
            target.recipient = recipient.into();
            target.recipients = recipients.iter().map(|one| (*one).into()).collect();
            health.ended(&target, failure);
            told.try_recv().ok()
        };
        let fails = Some(Some("/agent: exit code 1".to_owned()));
        assert_eq!(
            news("a", &["a", "b"], None),
            Some(None),
            "the daemon before may have said otherwise"
        );
        assert_eq!(news("b", &["a", "b"], Some("exit code 1")), fails);
        assert_eq!(news("a", &["a", "b"], None), None);
        assert_eq!(news("b", &["a", "b"], Some("exit code 2")), None);
        assert_eq!(news("b", &["a", "b"], None), Some(None));
        assert_eq!(news("b", &["a", "b"], Some("exit code 1")), fails);
        assert_eq!(news("a", &["a"], None), Some(None), "b was removed");
    }
}
