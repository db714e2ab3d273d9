//! State shared by all systemd resources on this host.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::sync::{Mutex as AsyncMutex, Notify};

use super::dbus_signals::SignalListener;
use super::state::property_value;
use crate::child::{self, Invocation};
use crate::drop_in;
use crate::limits::SYSTEMCTL_BYTES;
use crate::request::{Action, Class, Request};
use crate::runner::Config;

/// The timeout of `daemon-reload`.
const RELOAD_TIMEOUT: Duration = Duration::from_secs(90);

/// State kept between actions. Clones share it.
#[derive(Clone, Debug, Default)]
pub(crate) struct SystemdHost(Arc<Inner>);

#[derive(Debug, Default)]
struct Inner {
    /// Held during `daemon-reload`.
    reload_lock: AsyncMutex<()>,
    /// Whether another reload is already queued, which covers all pending changes.
    is_reload_due: AtomicBool,
    /// Units already reported as enabled at boot.
    warned_enabled_units: Mutex<BTreeSet<String>>,
    signals: SignalListener,
}

impl SystemdHost {
    /// The listener for systemd's D-Bus signals.
    pub(crate) fn signals(&self) -> &SignalListener {
        &self.0.signals
    }

    /// Installs or removes the unit's drop-in, and reloads systemd in the background.
    pub(super) fn update_drop_in(&self, config: &Config, request: &Request, unit: &str) {
        let is_unmanaged = request.meta.get("is_managed").is_some_and(|value| value == "false");
        let wants_drop_in = match request.action.canonical() {
            Action::Start => true,
            Action::Stop => false,
            // Monitors install the drop-in too, because the unit may have been running before the cluster probed it.
            Action::Monitor if request.is_recurring() && !is_unmanaged => true,
            _ => return,
        };
        match drop_in::set_installed(&config.units, unit, wants_drop_in) {
            Ok(false) => {}
            Ok(true) => self.reload_in_background(config),
            Err(error) => {
                tracing::warn!(%error, unit, "could not install Rota's systemd drop-in file for the unit, so systemd may \
                     start or stop the unit outside the cluster's control")
            }
        }
    }

    pub(super) fn reload_in_background(&self, config: &Config) {
        let (host, program) = (self.clone(), config.systemctl.clone());
        tokio::spawn(async move { host.daemon_reload(program).await });
    }

    /// Runs `daemon-reload`. Reloads are coalesced, because each runs all generators while systemd should be starting
    /// services.
    async fn daemon_reload(&self, program: PathBuf) {
        if self.0.is_reload_due.swap(true, Ordering::SeqCst) {
            return;
        }
        let _guard = self.0.reload_lock.lock().await;
        self.0.is_reload_due.store(false, Ordering::SeqCst);
        let args = vec!["daemon-reload".into()];
        let invocation =
            Invocation { program, args, env: Default::default(), output_limit: SYSTEMCTL_BYTES };
        child::run(invocation, RELOAD_TIMEOUT, &Notify::new()).await;
    }

    /// Warns once about a unit that is enabled at boot, because it would run in addition to the cluster's instance.
    pub(super) fn warn_if_enabled(&self, request: &Request, unit: &str, properties: &str) {
        let is_enabled = property_value(properties, "UnitFileState")
            .is_some_and(|state| state.starts_with("enabled"));
        // A `systemd:` resource has a guard, and a clone is meant to run on many hosts.
        if !is_enabled
            || request.agent.class() == Class::Systemd
            || request.is_recurring()
            || request.meta.contains_key("clone_max")
        {
            return;
        }
        let mut warned = self.0.warned_enabled_units.lock().unwrap_or_else(PoisonError::into_inner);
        if warned.insert(unit.to_owned()) {
            tracing::warn!(
                "systemd starts {unit} at boot, outside the cluster's control: run 'systemctl disable {unit}' here"
            );
        }
    }
}
