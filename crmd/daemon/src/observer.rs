//! Starts the observer of the Raft log, which keeps the history, calls alert agents and counts
//! metrics.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context, Result};
use rota_cib::change::NewValue;
use rota_eyes::Me;
use rota_ids::{Incarnation, NodeName, Text};
use rota_lookout::health::Health;
use rota_lookout::metrics::Counters;
use rota_lookout::{Config, Lookout};
use rota_node::report::alert_attribute;
use rota_node::{Ask, Logged};
use rota_settings::Settings;
use tokio::runtime::Handle;
use tokio::sync::watch;

use crate::config;
use crate::inputs::Inputs;

/// Starts the observer thread. Must be called within the runtime.
pub fn start(
    directory: &rota_settings::Directory,
    settings: &Settings,
    life: Incarnation,
    inputs: Inputs,
    counters: Arc<Counters>,
) -> Result<Lookout> {
    let runtime = Handle::current();
    let health = health(settings.node.as_str().into(), inputs.clone());
    let handle = runtime.clone();
    let state = move || {
        handle.block_on(inputs.query(|node| Logged::Restored {
            at: node.replica().applied(),
            state: Box::new(node.state().clone()),
        }))
    };
    let config = Config {
        me: Me { node: settings.node_id, life },
        runtime,
        environment: config::environment(settings),
        version: rota_cib::AS_PACEMAKER,
        zone: rota_settings::system_zone(),
        state: Box::new(state),
        counters,
        health,
        history: settings.state_dir.join("history"),
        key: directory.store_key()?.map(Into::into),
    };
    Lookout::start(config).context("could not start the thread for history, alerts and metrics")
}

/// Publishes alert failures as private attributes, so that every node's status shows them.
fn health(node: NodeName, inputs: Inputs) -> Health {
    // Only the latest result of each alert is queued, because commits stall without quorum.
    let (sender, mut receiver) = watch::channel(BTreeMap::<Text, Option<Text>>::new());
    tokio::spawn(async move {
        while receiver.changed().await.is_ok() {
            let all = receiver.borrow_and_update().clone();
            for (alert, failure) in all {
                let value = failure.map_or(NewValue::Unset, NewValue::Set);
                inputs
                    .ask(Ask::Private { node: node.clone(), name: alert_attribute(&alert), value })
                    .await;
            }
        }
    });
    Health::new(Box::new(move |alert, failure| {
        sender.send_modify(|all| drop(all.insert(alert.clone(), failure.map(Text::from))));
    }))
}
