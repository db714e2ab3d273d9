//! What all units of this host have in common.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::sync::{Mutex as Turn, Notify};

use super::signals::Signals;
use super::state::value;
use super::systemctl;
use crate::drop_in;
use crate::request::{Action, Request};
use crate::runner::Config;

/// How long systemd may take to read its units again.
const RELOAD_PATIENCE: Duration = Duration::from_secs(90);

/// What is remembered from one action to the next. Clones share it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Host(Arc<Inner>);

#[derive(Debug, Default)]
struct Inner {
    /// Held while systemd reads its units.
    reload: Turn<()>,
    /// Whether somebody will have it read them again after that: he does it for all.
    is_reload_due: AtomicBool,
    /// Units that were complained of.
    at_boot: Mutex<BTreeSet<String>>,
    signals: Signals,
}

impl Host {
    /// What systemd tells by itself.
    pub(crate) fn signals(&self) -> &Signals {
        &self.0.signals
    }

    /// Tells systemd whose unit this is from now on. Nobody waits for that.
    pub(super) fn mark(&self, config: &Config, request: &Request, unit: &str) {
        let is_left_alone = request.meta.get("is_managed").is_some_and(|value| value == "false");
        let is_ours = match request.action {
            Action::Start => true,
            Action::Stop => false,
            // It ran already when the cluster found it.
            Action::Monitor if request.is_recurring() && !is_left_alone => true,
            _ => return,
        };
        match drop_in::change(&config.units, unit, is_ours) {
            Ok(false) => {}
            Ok(true) => {
                let (host, config, request) = (self.clone(), config.clone(), request.clone());
                tokio::spawn(async move { host.reload(&config, &request).await });
            }
            Err(error) => {
                tracing::warn!(%error, unit, "could not install Rota's systemd drop-in file for the unit, so systemd may \
                     start or stop the unit outside the cluster's control")
            }
        }
    }

    /// Has systemd read its units again. That runs all its generators, while it is to start services: for
    /// what is written while one such run is under way, a single one more will do.
    async fn reload(&self, config: &Config, request: &Request) {
        if self.0.is_reload_due.swap(true, Ordering::SeqCst) {
            return;
        }
        let _turn = self.0.reload.lock().await;
        self.0.is_reload_due.store(false, Ordering::SeqCst);
        let never = Notify::new();
        systemctl(config, request, &["daemon-reload"], RELOAD_PATIENCE, &never).await;
    }

    /// Complains, once, of a unit that systemd starts by itself when this host boots: it would run beside the
    /// one that the cluster has elsewhere.
    pub(super) fn complain_of_boot(&self, request: &Request, unit: &str, properties: &str) {
        let is_enabled =
            value(properties, "UnitFileState").is_some_and(|state| state.starts_with("enabled"));
        // A clone is meant to run on many hosts.
        if !is_enabled || request.is_recurring() || request.meta.contains_key("clone_max") {
            return;
        }
        let mut known = self.0.at_boot.lock().unwrap_or_else(PoisonError::into_inner);
        if known.insert(unit.to_owned()) {
            tracing::warn!(
                "systemd starts {unit} at boot, outside the cluster's control: run 'systemctl disable {unit}' here"
            );
        }
    }
}
