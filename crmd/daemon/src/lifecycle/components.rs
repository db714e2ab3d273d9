//! Creates the daemon's components and connects them.

use std::sync::Arc;

use anyhow::Result;
use rota_fencing_devices::{Registry, Tools};
use rota_ids::Incarnation;
use rota_lookout::metrics::Counters;
use rota_membership_net::Handle;
use rota_settings::{Directory, Settings};

use crate::admin::status::Reporter;
use crate::admin::web::WebServer;
use crate::agents::Agents;
use crate::effects::Effects;
use crate::fencing::arp_check::ArpCheck;
use crate::fencing::devices::Devices;
use crate::fencing::reachability::DeviceChecker;
use crate::fencing::{session_pool, watchdog};
use crate::file_queue::FileQueue;
use crate::inputs::Inputs;
use crate::logging::events::EventLog;
use crate::peer::connections::Peers;
use crate::peer::exclusion::Exclusion;
use crate::peer::keys::Keys;
use crate::peer::links::Links;
use crate::peer::server::Listener;
use crate::plan_inputs::PlanInputs;
use crate::planner::Planner;
use crate::remotes::checks::NetworkChecks;
use crate::remotes::replicas::Replicas;
use crate::remotes::service::Services;
use crate::remotes::streams::Streams;
use crate::rpc::RequestGate;
use crate::storage::consistency::Digester;
use crate::storage::disk_space::DiskSpace;
use crate::storage::health::DiskHealth;
use crate::storage::saved::SavedConfigurations;
use crate::storage::saver::Saver;
use crate::{admin, observer, peer};

/// What is created before the Raft store, or with it.
pub struct Base {
    /// The configuration directory.
    pub directory: Directory,
    /// This node's settings.
    pub settings: Settings,
    /// This start of the daemon.
    pub incarnation: Incarnation,
    /// The event loop's queue.
    pub inputs: Inputs,
    /// This node's keys.
    pub keys: Arc<Keys>,
    /// The heartbeat thread.
    pub heartbeat: Arc<Handle>,
    /// The thread that writes small files.
    pub files: FileQueue,
    /// Errors and latency of the Raft log's disk.
    pub disk_health: DiskHealth,
    /// The counters of the metrics page.
    pub counters: Arc<Counters>,
}

/// Starts the remaining components, and returns those that the event loop drives.
pub fn start(base: Base, gate: Arc<RequestGate>) -> Result<Effects> {
    let Base { directory, settings, incarnation, inputs, keys, heartbeat, counters, .. } = base;
    let (me, state_dir) = (settings.node_id, &settings.state_dir);
    let registry = registry(&settings);
    let agents = Agents::open(&settings, inputs.clone(), registry.clone())?;
    let exclusion = Exclusion::open(state_dir);
    let peers =
        Peers::new(&directory, &settings, Arc::clone(&keys), exclusion.clone(), inputs.clone())?;
    let peers = Arc::new(peers);
    let checker = DeviceChecker::new(inputs.clone(), Arc::clone(&peers), me, registry.clone());
    let streams = Streams::new(inputs.clone());
    let services =
        Services::new(inputs.clone(), Arc::clone(&keys), streams.clone(), Arc::clone(&gate));
    let replicas = Replicas::new(&settings, services.clone());
    let handlers = peer::server::Handlers {
        remotes: Box::new(services),
        name: settings.node.as_str().into(),
        inputs: inputs.clone(),
        keys: Arc::clone(&keys),
        exclusion: exclusion.clone(),
        heartbeat: Arc::downgrade(&heartbeat),
        fencing: Box::new(checker.clone()),
        gate: Arc::clone(&gate),
    };
    let listener = Listener::open(settings.listen(), handlers);
    let saved = SavedConfigurations::of(&directory)?;
    let observer =
        observer::start(&directory, &settings, incarnation, inputs.clone(), Arc::clone(&counters))?;
    let plans = PlanInputs::at(state_dir.join("plans"), directory.store_key()?.map(Into::into));
    tokio::spawn(checker.clone().run_periodic_checks());
    tokio::spawn(session_pool::maintain(inputs.clone(), me));
    tokio::spawn(exclusion.clone().hold_back_elections(inputs.clone()));
    let effects = Effects {
        event_log: EventLog::new(directory.roster()?),
        agents,
        streams,
        replicas,
        network_checks: NetworkChecks::start(inputs.clone()),
        devices: Devices::new(inputs.clone(), registry),
        arp_check: ArpCheck::start(inputs.clone(), Arc::clone(&peers), me),
        watchdog: watchdog::Watchdog::of(&settings),
        planner: Planner::start(inputs.clone(), plans.clone())?,
        digester: Digester::start(inputs.clone(), state_dir.clone())?,
        disk: DiskSpace::watch(state_dir),
        disk_health: base.disk_health,
        saver: Saver::new(&settings.node, saved.clone(), base.files.clone()),
        files: base.files,
        peers,
        listener,
        links: Links::new(&settings),
        keys,
        heartbeat,
        observer: Arc::new(observer),
        inputs,
        directory,
        settings,
    };
    let Effects { directory, settings, observer, .. } = &effects;
    let reporter = Arc::new(reporter(&effects, exclusion, checker.clone()));
    let web =
        WebServer::open(directory, settings, Arc::clone(&reporter), counters, observer.past())?;
    let (inputs, keys) = (effects.inputs.clone(), Arc::clone(&effects.keys));
    let handlers = admin::server::Handlers { inputs, keys, reporter, web, checker, plans, gate };
    admin::server::serve(settings, handlers, saved)?;
    Ok(effects)
}

fn reporter(effects: &Effects, exclusion: Exclusion, checker: DeviceChecker) -> Reporter {
    Reporter {
        settings: effects.settings.clone(),
        directory: effects.directory.clone(),
        inputs: effects.inputs.clone(),
        heartbeat: Arc::downgrade(&effects.heartbeat),
        peers: Arc::clone(&effects.peers),
        listener: effects.listener.clone(),
        exclusion,
        checker,
        disk: effects.disk.clone(),
        reasons: Default::default(),
        history: effects.observer.past(),
    }
}

/// Shared by all users of fence agents, so that fencing finds the metadata that monitors have
/// cached.
fn registry(settings: &Settings) -> Registry {
    Registry::default().with_tools(Tools {
        directory: settings.tools(),
        socket: settings.run_dir.join("rota.sock"),
    })
}
