//! Startup: opens this host's files, creates the components and runs the event loop.

use std::path::Path;
use std::process::ExitCode;
use std::sync::{Arc, mpsc};
use std::time::Instant;

use anyhow::{Context, Result, bail};
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use rota_engine::Error::Import;
use rota_engine::import::{ImportExit, KnownVersions, WAYS_FORWARD};
use rota_engine::level::{FLOOR, LATEST};
use rota_engine::{Config, Input, Node};
use rota_monitoring::metrics::Counters;
use rota_raft::Replica;
use rota_settings::{ConfigDir, Settings, permissions};
use rota_store::OpenOutcome;
use rota_types::{Incarnation, NodeName};

use crate::effects::EffectDispatcher;
use crate::event_loop::EventLoop;
use crate::exit_codes::NEEDS_OPERATOR;
use crate::file_queue::FileQueue;
use crate::inputs::InputSender;
use crate::lifecycle::signals::{self, Signals};
use crate::lifecycle::{backoff, components};
use crate::peer::keys::KeyManager;
use crate::peer::{exclusion, heartbeat};
use crate::storage::health::DiskHealth;
use crate::storage::saved_configs::SavedConfigurations;
use crate::storage::{consistency, import, store, versions};
use crate::{config, priority};
use rota_host::clock::now;
use rota_host::{incarnation, runtime, systemd};

/// Runs the daemon until it exits.
pub fn run(config_dir: &Path) -> Result<ExitCode> {
    signals::block_signals();
    let directory = ConfigDir::new(config_dir);
    if !directory.is_provisioned() {
        anyhow::bail!(
            "this host belongs to no cluster: there is no {}. Create one with 'rota cluster \
             init' or join one with 'rota cluster join'",
            directory.settings_path().display()
        );
    }
    let settings = match config::load_at_startup(&directory) {
        Err(error) if config::is_invalid(&error) => return Ok(report_permanent_error(&error)),
        found => found?,
    };
    if let Err(error @ rota_settings::Error::Damaged { .. }) = directory.store_key() {
        return Ok(report_permanent_error(&error.into()));
    }
    if let Err(error) = versions::check_formats(&directory, &settings) {
        return Ok(report_permanent_error(&error));
    }
    let (state_dir, run_dir) = (settings.state_dir.clone(), settings.run_dir.clone());
    let (started, was_idle) = (Instant::now(), rota_settings::markers::is_host_idle(&run_dir));
    let result = run_and_handle_store_errors(directory, settings, &state_dir);
    // A node that resynchronizes may be a member already, and would be fenced if it stayed away.
    let has_failed = result
        .as_ref()
        .is_err_and(|it| !matches!(it.downcast_ref(), Some(Import(ImportExit::Resynchronize))));
    if has_failed && systemd::runs_under_systemd() {
        let wait = backoff::restart_delay(&run_dir, started.elapsed(), was_idle);
        tracing::info!("restarting in {:.1} s", wait.as_secs_f64());
        std::thread::sleep(wait);
    }
    result
}

/// Logs an error that a restart cannot fix.
fn report_permanent_error(error: &anyhow::Error) -> ExitCode {
    tracing::error!("{error:#}");
    ExitCode::from(NEEDS_OPERATOR)
}

fn run_and_handle_store_errors(
    directory: ConfigDir,
    settings: Settings,
    state_dir: &Path,
) -> Result<ExitCode> {
    match run_with_runtime(directory, settings) {
        Err(error) if versions::is_too_new(&error) => versions::report_too_new(state_dir, &error),
        Err(error) if matches!(error.downcast_ref(), Some(rota_store::Error::OtherKey)) => {
            versions::mark_unreadable(state_dir)?;
            Ok(report_permanent_error(&error))
        }
        Err(error)
            if matches!(error.downcast_ref(), Some(Import(ImportExit::OldCluster { .. }))) =>
        {
            Ok(report_permanent_error(&error))
        }
        Err(error) if matches!(error.downcast_ref(), Some(Import(ImportExit::Resynchronize))) => {
            import::discard_old_store(state_dir).and(Err(error))
        }
        Err(error) => store::set_aside_on_conflict(&error, state_dir).and(Err(error)),
        result => result,
    }
}

/// `rotad check`: fails if a start would fail, or if this release does not support the feature
/// level.
pub fn check_startup(config_dir: &Path, level: Option<u32>) -> Result<ExitCode> {
    if let Some(level) = level.filter(|level| *level > LATEST) {
        bail!(
            "the installed Rota version {} is too old and would not start: the cluster is at feature level \
             {level}, and this version supports only level {LATEST}. Reinstall the newer version before this host \
             restarts",
            rota_system::version::current()
        );
    }
    if let Some(level) = level.filter(|level| *level < FLOOR) {
        bail!(
            "Rota {} cannot take over a running cluster that is at feature level {level}. {WAYS_FORWARD}",
            rota_system::version::current()
        );
    }
    let directory = ConfigDir::new(config_dir);
    config::warn_of_ignored_files(&directory);
    let settings = config::read(&directory)?;
    versions::check_formats(&directory, &settings)?;
    directory.roster()?;
    directory.cluster_id()?;
    directory.store_key()?;
    warn_of_unusable_settings(&settings);
    Ok(ExitCode::SUCCESS)
}

/// These mistakes do not fail the check, because the daemon starts despite them.
fn warn_of_unusable_settings(settings: &Settings) {
    for (key, path) in [("ocf_root", &settings.ocf_root), ("tools_dir", &settings.tools_dir)] {
        if let Some(path) = path.as_ref().filter(|path| !path.is_dir()) {
            tracing::warn!("{key} is {}, which is not a directory", path.display());
        }
    }
    if let (Some(web), Some(metrics)) = (settings.web, settings.metrics)
        && web.port() == metrics.port()
        && web.port() != 0
        && (web.ip() == metrics.ip() || web.ip().is_unspecified() || metrics.ip().is_unspecified())
    {
        tracing::warn!(
            "web and metrics both use port {}, so only one of them can listen",
            web.port()
        );
    }
}

fn run_with_runtime(directory: ConfigDir, settings: Settings) -> Result<ExitCode> {
    permissions::prepare_state_dir(&settings.state_dir)?;
    permissions::prepare_run_dir(&settings.run_dir)?;
    versions::record_formats(&directory, &settings);
    raise_file_limit();
    #[cfg(target_env = "gnu")]
    super::allocator::configure();
    rota_host::logging::write_in_background()
        .context("could not start the thread that writes the daemon log")?;
    let signals = signals::install_handlers(&settings.run_dir)?;
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        // Calls that hang on a failed disk occupy their threads, and fencing must still get a thread.
        .max_blocking_threads(8_192)
        .thread_name("io")
        .enable_all()
        .build()
        .context("could not initialise rotad's networking and timers")?;
    priority::raise_thread_priority("event loop");
    // Prioritise the only Tokio worker, which carries peer messages. Blocking threads are unaffected.
    runtime.spawn(async { priority::raise_thread_priority("peer I/O thread") });
    let result = {
        let _guard = runtime.enter();
        run_node(directory, settings, signals)
    };
    // Do not wait for calls that hang on DNS or a disk.
    runtime.shutdown_background();
    result
}

fn run_node(directory: ConfigDir, settings: Settings, signals: Signals) -> Result<ExitCode> {
    let mut start =
        incarnation::register_start(&settings.run_dir, &settings.state_dir, directory.path())?;
    let incarnation = start.incarnation;
    tracing::info!(node = %settings.node, id = %settings.node_id, %incarnation, "starting");

    versions::check_level(&settings.state_dir, LATEST)?;
    let mut opened = None;
    if versions::is_marked_unreadable(&settings.state_dir) {
        let found = store::open(&directory, &settings)?;
        versions::verify_readable(&settings.state_dir, &found)?;
        opened = Some(found);
    }
    let (inputs, queue) = mpsc::channel();
    let inputs = InputSender::new(inputs);
    let keys = Arc::new(KeyManager::open(&directory, &settings, inputs.clone())?);
    // Start heartbeats first: opening a large store takes longer than peers wait for a heartbeat.
    let heartbeat =
        heartbeat::start(&directory.roster()?, &settings, incarnation, &keys, inputs.clone())?;
    let files = FileQueue::start()?;
    files.submit(move || start.persist_or_log());
    let opened = opened.map_or_else(|| store::open(&directory, &settings), Ok)?;
    let old_snapshot = match &opened {
        OpenOutcome::Ready(log) => import::keep_old_store(&settings.state_dir, log.content())?,
        OpenOutcome::Fresh(_) | OpenOutcome::Damaged { .. } => None,
    };
    let (disk_health, counters) = (DiskHealth::default(), Arc::<Counters>::default());
    let replica = store::open_replica(&directory, &settings, incarnation, opened, |log| {
        let prepare = || priority::raise_thread_priority("Raft log writer");
        disk_health.start_monitored_log(log, prepare, inputs.clone(), Arc::clone(&counters))
    })?;

    let heartbeat = Arc::new(heartbeat);
    let base = components::BaseComponents {
        directory,
        settings,
        incarnation,
        inputs,
        keys,
        heartbeat,
        files,
        disk_health,
        counters,
    };
    let effects = components::start(base, signals.reload.gate())?;
    let EffectDispatcher { directory, settings, agents, .. } = &effects;
    let daemon = signals::DaemonHandles {
        inputs: effects.inputs.clone(),
        heartbeat: Arc::downgrade(&effects.heartbeat),
        observer: Arc::downgrade(&effects.observer),
        files: effects.files.clone(),
    };
    signals::handle(signals, daemon);

    let saved = SavedConfigurations::from_directory(directory)?;
    let known =
        old_snapshot.map(|at| import::known_versions(at, &effects.observer.history(), &saved));
    let mut node =
        build_node(directory, settings, incarnation, replica, known.unwrap_or_default())?;
    node.resume(now(), &agents.resource_agents.known_runs());
    agents.resource_agents.adopt_recovered();
    agents.watch_units();
    effects.bundle_replicas.resume_listeners();
    let valid = (directory.clone(), settings.clone());
    effects.files.submit(move || config::save_fallback(&valid.0, &valid.1));
    runtime::clear_shutdown(&settings.run_dir);
    EventLoop::new(node, effects, queue).run()
}

fn build_node(
    directory: &ConfigDir,
    settings: &Settings,
    incarnation: Incarnation,
    replica: Replica,
    known_versions: KnownVersions,
) -> Result<Node> {
    let config = Config {
        me: settings.node_id,
        name: NodeName::from(settings.node.as_str()),
        incarnation,
        memory: runtime::load_executor(&settings.run_dir)?,
        cluster: directory.cluster_id()?.into(),
    };
    let mut node = Node::new(config, replica, now());
    node.set_known_versions(known_versions);
    node.set_version(rota_system::version::current().into());
    node.set_diverged(consistency::is_diverged(&settings.state_dir));
    if settings.run_dir.join(rota_settings::markers::SHUTDOWN_MARKER).exists() {
        node.started_after_shutdown();
    }
    if let Some(time) = settings.timing.detection_time() {
        node.handle(now(), Input::HostDetectionTime(time))?;
    }
    let path = settings.state_dir.join(crate::effects::PROVISIONAL_WRITES_FILE);
    match std::fs::read(&path) {
        Ok(bytes) => node.handle(now(), Input::ProvisionalWrites(bytes))?,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
        Err(error) => {
            return Err(error).with_context(|| format!("could not read {}", path.display()));
        }
    }
    node.handle(now(), Input::Removed(exclusion::has_marker(&settings.state_dir)))?;
    node.set_zone(rota_settings::system_zone());
    Ok(node)
}

/// The open file limit, which agents inherit. Agents, peers and clients can exceed the usual 1,024.
const OPEN_FILES: u64 = 16_384;

fn raise_file_limit() {
    let raised = getrlimit(Resource::RLIMIT_NOFILE).and_then(|(soft, hard)| {
        let wanted = OPEN_FILES.min(hard).max(soft);
        setrlimit(Resource::RLIMIT_NOFILE, wanted, hard)
    });
    if let Err(error) = raised {
        tracing::warn!(%error, "could not raise the limit on open files");
    }
}
