//! Starts the observer of the Raft log, which keeps the history, calls alert agents and counts
//! metrics.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context, Result};
use rota_cib::change::NewValue;
use rota_engine::report::alert_attribute;
use rota_engine::{ClientRequest, ObserverEvent};
use rota_events::LocalNode;
use rota_monitoring::alert_health::AlertHealth;
use rota_monitoring::metrics::Counters;
use rota_monitoring::{Config, LogObserver};
use rota_settings::Settings;
use rota_types::{Incarnation, NodeName, Text};
use tokio::runtime::Handle;
use tokio::sync::watch;

use crate::config;
use crate::inputs::InputSender;

/// Starts the observer thread. Must be called within the runtime.
pub fn start(
    directory: &rota_settings::ConfigDir,
    settings: &Settings,
    incarnation: Incarnation,
    inputs: InputSender,
    counters: Arc<Counters>,
) -> Result<LogObserver> {
    let runtime = Handle::current();
    let health = alert_health_publisher(settings.node.as_str().into(), inputs.clone());
    let handle = runtime.clone();
    let state = move || {
        handle.block_on(inputs.query(|node| ObserverEvent::Restored {
            at: node.replica().applied_index(),
            state: Box::new(node.state().clone()),
        }))
    };
    let config = Config {
        me: LocalNode { node: settings.node_id, incarnation },
        runtime,
        environment: config::command_environment(settings),
        version: rota_cib::EMULATED_PACEMAKER_VERSION,
        zone: rota_settings::system_zone(),
        state: Box::new(state),
        counters,
        health,
        history: settings.state_dir.join("history"),
        key: directory.store_key()?.map(Into::into),
    };
    LogObserver::start(config).context("could not start the thread for history, alerts and metrics")
}

/// Publishes alert failures as private attributes, so that every node's status shows them.
fn alert_health_publisher(node: NodeName, inputs: InputSender) -> AlertHealth {
    // Only the latest result of each alert is queued, because commits stall without quorum.
    let (sender, mut receiver) = watch::channel(BTreeMap::<Text, Option<Text>>::new());
    tokio::spawn(async move {
        while receiver.changed().await.is_ok() {
            let failures = receiver.borrow_and_update().clone();
            for (alert, failure) in failures {
                let value = failure.map_or(NewValue::Unset, NewValue::Set);
                inputs
                    .submit(ClientRequest::Private {
                        node: node.clone(),
                        name: alert_attribute(&alert),
                        value,
                    })
                    .await;
            }
        }
    });
    AlertHealth::new(Box::new(move |alert, failure| {
        sender
            .send_modify(|failures| drop(failures.insert(alert.clone(), failure.map(Text::from))));
    }))
}
