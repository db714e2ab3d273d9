//! Keeps this host's unit guards as the cluster wants them.

use std::time::Duration;

use rota_instance::management::UnitGuards;
use tokio::sync::watch;

use super::{SystemdHost, is_systemd_running};
use crate::runner::Config;

/// How often the files are checked without a change, because administrators and packages edit them too.
const RECHECK: Duration = Duration::from_secs(20);

/// Applies each new value of `wanted`. `report` gets the units that should be masked, whenever they change.
pub(crate) async fn keep_guards(
    config: &Config,
    host: &SystemdHost,
    mut wanted: watch::Receiver<UnitGuards>,
    report: impl Fn(Vec<&'static str>),
) {
    let Some(store) = config.guards.as_ref().filter(|_| is_systemd_running(config)) else { return };
    let (mut reported, mut last_error) = (Vec::new(), None);
    // The guards of the previous daemon stay until the cluster has said what it wants.
    let mut is_open = wanted.changed().await.is_ok();
    while is_open {
        let (store, guards) = (store.clone(), wanted.borrow_and_update().clone());
        let is_in_use = guards != UnitGuards::default();
        let work = move || (store.apply(&guards), store.unmasked_units(&guards));
        let Ok(((has_changed, result), unmasked)) = tokio::task::spawn_blocking(work).await else {
            return;
        };
        if has_changed {
            host.reload_in_background(config);
        }
        let error = result.err().map(|error| error.to_string());
        if let Some(error) = error.as_ref().filter(|_| error != last_error) {
            tracing::error!(%error, "could not update the drop-ins that keep systemd from starting the cluster's units");
        }
        if unmasked != reported {
            reported.clone_from(&unmasked);
            report(unmasked);
        }
        let pause = if is_in_use || error.is_some() { RECHECK } else { Duration::MAX };
        is_open = !matches!(tokio::time::timeout(pause, wanted.changed()).await, Ok(Err(_)));
        last_error = error;
    }
}
