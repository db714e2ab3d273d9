//! Creates the daemon's components and connects them.

use std::sync::Arc;

use anyhow::Result;
use rota_fencing_devices::{ClusterToolPaths, Registry};
use rota_membership_net::Handle;
use rota_monitoring::metrics::Counters;
use rota_settings::{ConfigDir, Settings};
use rota_types::Incarnation;

use crate::admin::status::StatusReporter;
use crate::admin::web::WebServer;
use crate::agents::Agents;
use crate::effects::EffectDispatcher;
use crate::fencing::arp_check::ArpCheck;
use crate::fencing::devices::FenceDeviceRunner;
use crate::fencing::reachability::DeviceChecker;
use crate::fencing::{session_pool, watchdog};
use crate::file_queue::FileQueue;
use crate::inputs::InputSender;
use crate::logging::events::EventLog;
use crate::peer::connections::PeerConnections;
use crate::peer::exclusion::ExclusionTracker;
use crate::peer::keys::KeyManager;
use crate::peer::links::LocalLinks;
use crate::peer::lost_links::LostLinkPublisher;
use crate::peer::server::PeerListener;
use crate::remotes::bundle_replicas::BundleReplicas;
use crate::remotes::network_checks::NetworkChecks;
use crate::remotes::service::GatewayServices;
use crate::remotes::streams::RemoteStreams;
use crate::rpc::RequestGate;
use crate::scheduler_inputs::SchedulerInputStore;
use crate::scheduler_thread::SchedulerThread;
use crate::storage::config_saver::ConfigSaver;
use crate::storage::consistency::DigestWorker;
use crate::storage::disk_space::DiskSpace;
use crate::storage::health::DiskHealth;
use crate::storage::saved_configs::SavedConfigurations;
use crate::tie_breaker::TieBreakerClient;
use crate::{admin, observer, peer};

/// The components that are created before or together with the Raft store.
pub struct BaseComponents {
    /// The configuration directory.
    pub directory: ConfigDir,
    /// This node's settings.
    pub settings: Settings,
    /// Identifies this run of the daemon by boot id and start number.
    pub incarnation: Incarnation,
    /// The event loop's queue.
    pub inputs: InputSender,
    /// This node's keys.
    pub keys: Arc<KeyManager>,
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
pub fn start(base: BaseComponents, gate: Arc<RequestGate>) -> Result<EffectDispatcher> {
    let BaseComponents { directory, settings, incarnation, inputs, keys, heartbeat, .. } = base;
    let (me, state_dir, counters) = (settings.node_id, &settings.state_dir, base.counters);
    let registry = fence_agent_registry(&settings);
    let agents = Agents::open(&settings, inputs.clone(), registry.clone())?;
    let exclusion = ExclusionTracker::open(state_dir);
    let peers = Arc::new(PeerConnections::new(
        &directory,
        &settings,
        Arc::clone(&keys),
        exclusion.clone(),
        inputs.clone(),
    )?);
    let checker = DeviceChecker::new(inputs.clone(), Arc::clone(&peers), me, registry.clone());
    let remote_streams = RemoteStreams::new(inputs.clone());
    let services = GatewayServices::new(
        inputs.clone(),
        Arc::clone(&keys),
        remote_streams.clone(),
        Arc::clone(&gate),
    );
    let bundle_replicas = BundleReplicas::new(&settings, services.clone());
    let handlers = peer::server::PeerHandlers {
        remotes: Box::new(services),
        name: settings.node.as_str().into(),
        inputs: inputs.clone(),
        keys: Arc::clone(&keys),
        exclusion: exclusion.clone(),
        heartbeat: Arc::downgrade(&heartbeat),
        fencing: Box::new(checker.clone()),
        gate: Arc::clone(&gate),
    };
    let listener = PeerListener::open(settings.listen_addresses(), handlers);
    let saved = SavedConfigurations::from_directory(&directory)?;
    let observer =
        observer::start(&directory, &settings, incarnation, inputs.clone(), Arc::clone(&counters))?;
    let scheduler_inputs = scheduler_input_store(&directory, &settings)?;
    spawn_background_tasks(&checker, &exclusion, &inputs, me);
    let effects = EffectDispatcher {
        event_log: EventLog::new(directory.roster()?),
        agents,
        remote_streams,
        bundle_replicas,
        network_checks: NetworkChecks::start(inputs.clone()),
        fence_devices: FenceDeviceRunner::new(inputs.clone(), registry),
        arp_check: ArpCheck::start(inputs.clone(), Arc::clone(&peers), me),
        tie_breaker: TieBreakerClient::new(inputs.clone(), settings.run_dir.clone()),
        watchdog: watchdog::Watchdog::new(&settings, inputs.clone()),
        planner: SchedulerThread::start(inputs.clone(), scheduler_inputs.clone())?,
        digester: DigestWorker::start(inputs.clone(), state_dir.clone())?,
        disk: DiskSpace::watch(state_dir),
        watchdog_timeout: Default::default(),
        disk_health: base.disk_health,
        config_saver: ConfigSaver::new(&settings.node, saved.clone(), base.files.clone()),
        files: base.files,
        peers,
        listener,
        links: LocalLinks::new(&settings),
        lost_links: LostLinkPublisher::start(inputs.clone(), Arc::downgrade(&heartbeat), me),
        keys,
        heartbeat,
        observer: Arc::new(observer),
        inputs,
        directory,
        settings,
    };
    serve_clients(&effects, exclusion, checker, counters, scheduler_inputs, gate, saved)?;
    Ok(effects)
}

fn spawn_background_tasks(
    checker: &DeviceChecker,
    exclusion: &ExclusionTracker,
    inputs: &InputSender,
    me: rota_types::NodeId,
) {
    tokio::spawn(checker.clone().run_periodic_checks());
    tokio::spawn(session_pool::maintain_ipmi_sessions(inputs.clone(), me));
    tokio::spawn(exclusion.clone().abstain_while_excluded(inputs.clone()));
}

/// Starts the web server and the admin socket.
fn serve_clients(
    effects: &EffectDispatcher,
    exclusion: ExclusionTracker,
    checker: DeviceChecker,
    counters: Arc<Counters>,
    scheduler_inputs: SchedulerInputStore,
    gate: Arc<RequestGate>,
    saved: SavedConfigurations,
) -> Result<()> {
    let EffectDispatcher { directory, settings, observer, .. } = effects;
    let reporter = Arc::new(build_reporter(effects, exclusion, checker.clone()));
    let web =
        WebServer::open(directory, settings, Arc::clone(&reporter), counters, observer.history())?;
    let (inputs, keys) = (effects.inputs.clone(), Arc::clone(&effects.keys));
    let handlers = admin::server::AdminHandlers {
        inputs,
        keys,
        reporter,
        web,
        checker,
        scheduler_inputs,
        gate,
    };
    admin::server::serve(settings, handlers, saved)?;
    Ok(())
}

fn scheduler_input_store(
    directory: &ConfigDir,
    settings: &Settings,
) -> Result<SchedulerInputStore> {
    let key = directory.store_key()?.map(Into::into);
    Ok(SchedulerInputStore::new(settings.state_dir.join("plans"), key))
}

fn build_reporter(
    effects: &EffectDispatcher,
    exclusion: ExclusionTracker,
    checker: DeviceChecker,
) -> StatusReporter {
    StatusReporter {
        settings: effects.settings.clone(),
        directory: effects.directory.clone(),
        inputs: effects.inputs.clone(),
        heartbeat: Arc::downgrade(&effects.heartbeat),
        peers: Arc::clone(&effects.peers),
        listener: effects.listener.clone(),
        exclusion,
        checker,
        disk: effects.disk.clone(),
        watchdog_timeout: effects.watchdog_timeout.clone(),
        reasons: Default::default(),
        simulations: Arc::default(),
        history: effects.observer.history(),
    }
}

/// Creates the fence agent registry. It is shared, so that fencing can use the metadata that monitors cached.
fn fence_agent_registry(settings: &Settings) -> Registry {
    Registry::default().with_tools(ClusterToolPaths {
        directory: settings.effective_tools_dir(),
        socket: settings.run_dir.join("rota.sock"),
    })
}
