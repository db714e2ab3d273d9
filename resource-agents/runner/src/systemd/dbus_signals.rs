//! Listens for systemd's signals on the system D-Bus (org.freedesktop.systemd1(5)).
//!
//! A signal only triggers an immediate check, and the result always comes from `systemctl`. A bus that is missing,
//! restarted or stopped early at shutdown therefore only delays detection.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, Once, PoisonError};
use std::time::Duration;

use rota_types::Text;
use tokio::sync::Notify;
use tokio::time::sleep;
use tokio_stream::StreamExt as _;
use zbus::OwnedVariant;
use zbus::{Connection, MessageStream};

use super::state::property_value;
use super::wrapper_units::part_units;

const SYSTEMD: &str = "org.freedesktop.systemd1";

/// Matches unit property changes. Any local process can send signals, but the bus authenticates the sender.
const RULE: &str = "type='signal',sender='org.freedesktop.systemd1',member='PropertiesChanged',\
                    interface='org.freedesktop.DBus.Properties',arg0='org.freedesktop.systemd1.Unit'";

/// The delay before reconnecting to D-Bus.
const RETRY: Duration = Duration::from_secs(5);

/// The signal listener. Clones share it.
#[derive(Clone, Debug, Default)]
pub(crate) struct SignalListener(Arc<Inner>);

/// What makes a resource's monitor due. Units are given by their D-Bus object paths.
#[derive(Debug)]
enum Watch {
    /// The end of any of the units that the resource consists of.
    End(BTreeSet<String>),
    /// Any change of the state of an observed unit.
    Change(String),
}

#[derive(Debug)]
struct Inner {
    start_once: Once,
    watched_units: Mutex<BTreeMap<Text, Watch>>,
    /// The resources whose monitor is due, and that `wait_for_stopped` has not returned yet.
    stopped_resources: Mutex<BTreeSet<Text>>,
    unit_stopped: Notify,
    unit_changed: Notify,
}

impl Default for Inner {
    fn default() -> Self {
        let (watched_units, stopped_resources) = Default::default();
        let (unit_stopped, unit_changed) = Default::default();
        Self {
            start_once: Once::new(),
            watched_units,
            stopped_resources,
            unit_stopped,
            unit_changed,
        }
    }
}

impl SignalListener {
    /// Starts listening on first use, so that a host without systemd resources needs no bus.
    pub(super) fn listen(&self) {
        self.0.start_once.call_once(|| drop(tokio::spawn(self.clone().listen_forever())));
    }

    /// Watches a resource's unit and its `PartOf=` units, so that the resource is reported when one stops.
    pub(super) fn watch(&self, resource: &Text, properties: &str) {
        let units = property_value(properties, "Id")
            .map(str::to_owned)
            .into_iter()
            .chain(part_units(properties));
        let paths = units.map(|unit| unit_object_path(&unit)).collect();
        locked(&self.0.watched_units).insert(resource.clone(), Watch::End(paths));
    }

    /// Reports an observer whenever its unit's state changes. Its dependents can then leave while the unit stops.
    pub(super) fn observe(&self, resource: &Text, unit: &str) {
        let watch = Watch::Change(unit_object_path(unit));
        locked(&self.0.watched_units).insert(resource.clone(), watch);
    }

    /// Stops watching the resource.
    pub(super) fn unwatch(&self, resource: &Text) {
        locked(&self.0.watched_units).remove(resource);
    }

    /// Waits until any unit reaches a stable state, or for `timeout`.
    pub(super) async fn wait_for_change(&self, timeout: Duration) {
        let _ = tokio::time::timeout(timeout, self.0.unit_changed.notified()).await;
    }

    /// Waits for watched units to stop and returns their resources.
    pub(crate) async fn wait_for_stopped(&self) -> BTreeSet<Text> {
        self.0.unit_stopped.notified().await;
        std::mem::take(&mut locked(&self.0.stopped_resources))
    }

    async fn listen_forever(self) {
        let mut has_warned = false;
        loop {
            if let Err(error) = self.listen_until_disconnected().await
                && !std::mem::replace(&mut has_warned, true)
            {
                tracing::warn!(%error, "D-Bus is unavailable, so Rota notices a stopped systemd unit only at the \
                     resource's next monitor operation, not immediately");
            }
            sleep(RETRY).await;
        }
    }

    async fn listen_until_disconnected(&self) -> zbus::Result<()> {
        let bus = Connection::system().await?;
        let mut signals = MessageStream::for_match_rule(RULE, &bus, None).await?;
        // systemd sends no signals until a client subscribes.
        let manager = Some("org.freedesktop.systemd1.Manager");
        bus.call_method(Some(SYSTEMD), "/org/freedesktop/systemd1", manager, "Subscribe", &())
            .await?;
        while let Some(signal) = signals.try_next().await? {
            let (_, changed, _): (String, HashMap<String, OwnedVariant>, Vec<String>) =
                signal.body().deserialize()?;
            let state = changed.get("ActiveState").and_then(|state| <&str>::try_from(state).ok());
            if let Some((object, state)) = signal.header().path().zip(state) {
                self.handle_state_change(object.as_str(), state);
            }
        }
        Ok(())
    }

    fn handle_state_change(&self, object: &str, state: &str) {
        let has_ended = matches!(state, "inactive" | "failed");
        if has_ended || state == "active" {
            self.0.unit_changed.notify_waiters();
        }
        let watched = locked(&self.0.watched_units);
        let is_due = |watch: &Watch| match watch {
            Watch::End(units) => has_ended && units.contains(object),
            Watch::Change(unit) => unit == object,
        };
        for (resource, _) in watched.iter().filter(|(_, watch)| is_due(watch)) {
            locked(&self.0.stopped_resources).insert(resource.clone());
            self.0.unit_stopped.notify_one();
        }
    }
}

fn locked<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The path of a unit on the bus (sd_bus_path_encode(3)).
fn unit_object_path(unit: &str) -> String {
    let escaped = unit.bytes().enumerate().map(|(at, byte)| {
        match byte.is_ascii_alphabetic() || (at > 0 && byte.is_ascii_digit()) {
            true => char::from(byte).to_string(),
            false => format!("_{byte:02x}"),
        }
    });
    format!("/org/freedesktop/systemd1/unit/{}", escaped.collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_stop_of_a_watched_unit_and_changes_of_an_observed_one_are_reported() {
        let (signals, db) = (SignalListener::default(), Text::from("db"));
        let is_reported = |unit: &str, state| {
            signals.handle_state_change(&format!("/org/freedesktop/systemd1/unit/{unit}"), state);
            std::mem::take(&mut *locked(&signals.0.stopped_resources)).contains(&db)
        };
        signals.watch(
            &db,
            "Id=postgresql.service\nConsistsOf=postgresql@15-main.service 3x.service\n",
        );
        assert!(is_reported("postgresql_2eservice", "inactive"));
        assert!(is_reported("postgresql_4015_2dmain_2eservice", "failed"));
        assert!(is_reported("_33x_2eservice", "failed"));
        assert!(
            !is_reported("postgresql_2eservice", "reloading")
                && !is_reported("cron_2eservice", "failed")
        );
        signals.unwatch(&db);
        assert!(!is_reported("postgresql_2eservice", "inactive"));
        signals.observe(&db, "a-b.service");
        for state in ["deactivating", "inactive", "active"] {
            assert!(is_reported("a_2db_2eservice", state) && !is_reported("a_2eservice", state));
        }
    }
}
