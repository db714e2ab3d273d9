//! The lookout of this host: what it is told, and what it is given.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context, Result};
use rota_cib::change::NewValue;
use rota_cib::secret::is_secret;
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

use crate::node_loop::Inputs;

/// Starts it; called within the runtime.
///
/// # Errors
/// When the system has no thread for it.
pub fn start(
    directory: &rota_settings::Directory,
    settings: &Settings,
    life: Incarnation,
    inputs: Inputs,
    counters: Arc<Counters>,
) -> Result<Lookout> {
    let runtime = Handle::current();
    let health = health(settings.node.as_str().into(), inputs.clone());
    let asks = runtime.clone();
    let state = move || {
        asks.block_on(inputs.look(|node, _| Logged::Restored {
            at: node.replica().applied(),
            state: Box::new(node.state().clone()),
        }))
    };
    let config = Config {
        me: Me { node: settings.node_id, life },
        runtime,
        environment: environment(settings),
        version: rota_cib::AS_PACEMAKER,
        zone: rota_settings::system_zone(),
        state: Box::new(state),
        counters,
        health,
        history: settings.state_dir.join("history"),
        key: directory.store_key()?.map(Into::into),
    };
    Lookout::start(config).context("starting the lookout")
}

/// Alerts that fail on this node are told to all, so that each status shows them.
fn health(node: NodeName, inputs: Inputs) -> Health {
    // Only the newest word on each alert waits for the log: without a quorum that may take long.
    let (tell, mut told) = watch::channel(BTreeMap::<Text, Option<Text>>::new());
    tokio::spawn(async move {
        while told.changed().await.is_ok() {
            let all = told.borrow_and_update().clone();
            for (alert, how) in all {
                let value = how.map_or(NewValue::Unset, NewValue::Set);
                inputs
                    .ask(Ask::Private { node: node.clone(), name: alert_attribute(&alert), value })
                    .await;
            }
        }
    });
    Health::new(Box::new(move |alert, how| {
        tell.send_modify(|all| drop(all.insert(alert.clone(), how.map(Text::from))));
    }))
}

/// What alert agents find beside the words of their event, and what is run for the page: our own tools
/// first, so that they ask this cluster and no other.
pub fn environment(settings: &Settings) -> BTreeMap<String, String> {
    let tools = settings.tools();
    let standard = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    let path = format!("{}:{standard}", tools.display());
    let socket = settings.run_dir.join("rota.sock").to_string_lossy().into_owned();
    // Neither is a resource agent, and some run as other users.
    let mut all = settings.agent_env.clone();
    all.retain(|name, _| !is_secret(name));
    all.extend([
        ("LC_ALL".to_owned(), "C".to_owned()),
        ("PATH".to_owned(), path),
        ("ROTA_SOCKET".to_owned(), socket),
    ]);
    all
}
