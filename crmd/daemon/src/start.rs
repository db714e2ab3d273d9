//! Starting up: from files to a running node.

use std::cell::RefCell;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::mpsc;
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, anyhow, bail};
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use rota_fencing_devices::{Registry, Tools};
use rota_ids::{Incarnation, NodeName};
use rota_lookout::metrics::Counters;
use rota_membership_net::{self as net, PeerAddresses};
use rota_node::entry::{Entry, Member};
use rota_node::level::LEVEL;
use rota_node::links::on;
use rota_node::{Config, Node};
use rota_replica::{Replica, StoreId};
use rota_settings::{Directory, Settings, private};
use rota_store::{Opened, Store};

use crate::agents::Agents;
use crate::consistency::{self, Digester};
use crate::devices::Devices;
use crate::ears::Port;
use crate::effects::Effects;
use crate::gone_on::GoneOn;
use crate::keys::Keys;
use crate::node_loop::{Input, Inputs, NodeLoop};
use crate::page::Page;
use crate::peers::Peers;
use crate::plan_inputs::PlanInputs;
use crate::planner::Planner;
use crate::reach::Reach;
use crate::roll_call::RollCall;
use crate::room::{self, Room};
use crate::signals::Signals;
use crate::watchdog::Watchdog;
use crate::{
    admin, life, lookout, node_loop, older, patience, relink, service, settings, signals, stores,
    timing,
};

/// Runs the daemon until it ends.
///
/// # Errors
/// When this host's files, its store or its addresses cannot be used.
pub fn run(config_dir: &Path) -> Result<ExitCode> {
    signals::hold();
    let directory = Directory::at(config_dir);
    if !directory.is_provisioned() {
        anyhow::bail!(
            "this host belongs to no cluster: there is no {}. Found one with 'rota cluster init' \
             or join one with 'rota cluster join'",
            directory.settings_path().display()
        );
    }
    let settings = match settings::at_start(&directory) {
        Err(error) if settings::is_for_people(&error) => return Ok(wait_for_people(&error)),
        found => found?,
    };
    if let Err(error @ rota_settings::Error::Damaged { .. }) = directory.store_key() {
        return Ok(wait_for_people(&error.into()));
    }
    if let Err(error) = older::check_formats(&directory, &settings) {
        return Ok(wait_for_people(&error));
    }
    let (state_dir, run_dir) = (settings.state_dir.clone(), settings.run_dir.clone());
    let (began, was_idle) = (Instant::now(), life::is_idle(&run_dir));
    if was_idle && let Some(why) = room::objection(&state_dir) {
        return Ok(wait_for_people(&anyhow!(why)));
    }
    let ended = live_and_tell(directory, settings, &state_dir);
    if ended.is_err() && service::is_unit() {
        let wait = patience::after(&run_dir, began.elapsed(), was_idle);
        tracing::info!("the next start follows in {:.1} s", wait.as_secs_f64());
        std::thread::sleep(wait);
    }
    ended
}

/// What would end the next start in the same way.
fn wait_for_people(why: &anyhow::Error) -> ExitCode {
    tracing::error!("{why:#}");
    ExitCode::from(older::NEEDS_PEOPLE)
}

fn live_and_tell(directory: Directory, settings: Settings, state_dir: &Path) -> Result<ExitCode> {
    match live(directory, settings) {
        Err(error) if older::is_meant(&error) => older::give_up(state_dir, &error),
        Err(error) if matches!(error.downcast_ref(), Some(rota_store::Error::OtherKey)) => {
            older::suspect(state_dir)?;
            Ok(wait_for_people(&error))
        }
        Err(error) => stores::set_aside_after(&error, state_dir).and(Err(error)),
        ended => ended,
    }
}

/// Reads what a start would read before the others hear of it; `level` is what the log here may hold (see
/// [`rota_node::level`]).
///
/// # Errors
/// When a start would fail with these files, or could not read that log.
pub fn check(config_dir: &Path, level: Option<u32>) -> Result<ExitCode> {
    if let Some(level) = level.filter(|level| *level > LEVEL) {
        bail!(
            "the cluster's log holds what Rota knows since level {level}, and this is version {} with level \
             {LEVEL}: install the version that ran here before this host starts anew",
            rota_version::VERSION
        );
    }
    let directory = Directory::at(config_dir);
    let settings = settings::read(&directory)?;
    older::check_formats(&directory, &settings)?;
    directory.roster()?;
    directory.cluster_id()?;
    directory.store_key()?;
    Ok(ExitCode::SUCCESS)
}

fn live(directory: Directory, settings: Settings) -> Result<ExitCode> {
    private::state_dir(&settings.state_dir)?;
    private::run_dir(&settings.run_dir)?;
    older::record_formats(&directory, &settings);
    have_enough_files();
    let signals = signals::listen(&settings.run_dir)?;
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        // What hangs on a dead disk keeps its thread, and fence agents need one all the same.
        .max_blocking_threads(8_192)
        .thread_name("edges")
        .enable_all()
        .build()
        .context("starting the runtime")?;
    let ended = {
        let _guard = runtime.enter();
        live_in_runtime(directory, settings, signals)
    };
    // Nobody waits for what still hangs in the system: a name server, a dead disk.
    runtime.shutdown_background();
    ended
}

fn live_in_runtime(directory: Directory, settings: Settings, signals: Signals) -> Result<ExitCode> {
    let mut begun = life::begin(&settings.run_dir, &settings.state_dir, directory.path())?;
    let life = begun.life;
    tracing::info!(node = %settings.node, id = %settings.node_id, %life, "starting");

    older::check_level(&settings.state_dir, LEVEL)?;
    let mut opened = None;
    if older::is_suspected(&settings.state_dir) {
        let found = open_store(&directory, &settings)?;
        older::look_again(&settings.state_dir, &found)?;
        opened = Some(found);
    }
    let (inputs, queue) = mpsc::channel();
    let inputs = Inputs::new(inputs);
    let keys = Arc::new(Keys::open(&directory, &settings, inputs.clone())?);
    // Before the log, which may be large: the others wait for us.
    let heart = start_heart(&directory, &settings, life, &keys, &inputs)?;
    begun.keep_if_possible();
    let opened = opened.map_or_else(|| open_store(&directory, &settings), Ok)?;
    let replica = open_replica(&directory, &settings, life, opened)?;

    let registry = registry(&settings);
    let agents = Agents::open(&settings, inputs.clone(), registry.clone())?;
    let gone_on = GoneOn::open(&settings.state_dir);
    let peers =
        Peers::new(&directory, &settings, Arc::clone(&keys), gone_on.clone(), inputs.clone())?;
    let peers = Arc::new(peers);
    let reach = Reach::new(inputs.clone(), Arc::clone(&peers), settings.node_id, registry.clone());
    let ears = Port::open(&settings, &keys, &inputs, &reach, &gone_on);
    let counters = Arc::<Counters>::default();
    let lookout =
        lookout::start(&directory, &settings, life, inputs.clone(), Arc::clone(&counters))?;
    let page = Page::open(&directory, &settings, inputs.clone(), counters, lookout.past())?;
    let plans =
        PlanInputs::at(settings.state_dir.join("plans"), directory.store_key()?.map(Into::into));
    admin::serve(&settings, Arc::clone(&keys), inputs.clone(), page, reach.clone(), plans.clone())?;
    tokio::spawn(reach.clone().keep_looking());
    tokio::spawn(crate::warm::keep(inputs.clone(), settings.node_id));
    tokio::spawn(gone_on.clone().stay_out(inputs.clone()));
    let room = Room::watch(&settings.state_dir, &inputs);
    signals::obey(signals, inputs.clone());

    let mut node = node(&directory, &settings, life, replica)?;
    node.resume(node_loop::now(), &agents.known_runs());
    agents.adopt_what_still_runs();
    agents.watch_units();
    let effects = Effects {
        agents,
        lookout,
        devices: Devices::new(inputs.clone(), registry),
        roll_call: RollCall::start(inputs.clone(), Arc::clone(&peers), settings.node_id),
        digester: Digester::start(inputs.clone(), settings.state_dir.clone())?,
        planner: Planner::start(inputs.clone(), plans)?,
        inputs,
        reach,
        gone_on,
        room,
        watchdog: RefCell::new(Watchdog::of(&settings)),
        listening: RefCell::new(settings.links.clone()),
        ears,
        peers,
        heart,
        keys,
        directory,
        settings,
    };
    settings::keep(&effects.directory, &effects.settings);
    life::comes_back(&effects.settings.run_dir);
    NodeLoop::new(node, effects, queue).run()
}

fn node(
    directory: &Directory,
    settings: &Settings,
    life: Incarnation,
    replica: Replica<Store>,
) -> Result<Node<Store>> {
    let config = Config {
        me: settings.node_id,
        name: NodeName::from(settings.node.as_str()),
        life,
        memory: life::memory(&settings.run_dir)?,
        cluster: directory.cluster_id()?.into(),
    };
    let mut node = Node::new(config, replica, node_loop::now());
    node.set_version(rota_version::VERSION.into());
    node.set_diverged(consistency::is_diverged(&settings.state_dir));
    if settings.run_dir.join(rota_settings::marks::LEFT).exists() {
        node.started_after_shutdown();
    }
    node.set_zone(rota_settings::system_zone());
    Ok(node)
}

/// Agents of fence devices. One for all: the first fencing does not wait for what a monitor has learnt of the
/// agent.
fn registry(settings: &Settings) -> Registry {
    Registry::default().with_tools(Tools {
        directory: settings.tools(),
        socket: settings.run_dir.join("rota.sock"),
    })
}

fn start_heart(
    directory: &Directory,
    settings: &Settings,
    life: Incarnation,
    keys: &Keys,
    inputs: &Inputs,
) -> Result<net::Handle> {
    let peers = directory
        .roster()?
        .members
        .iter()
        .filter(|member| member.node_id != settings.node_id)
        .take(rota_membership::NODES_MAX - 1)
        .map(|member| PeerAddresses {
            peer: member.node_id,
            addresses: (0..member.links.len()).map(|link| on(&member.links, link)).collect(),
        })
        .collect();
    let config = net::Config {
        me: settings.node_id,
        incarnation: life,
        links: settings.listen().to_vec(),
        peers,
        keys: keys.of_links(),
        options: timing::options(&settings.timing)?,
        realtime: true,
        lock_memory: true,
    };
    let inputs = inputs.clone();
    let heart = net::start(
        config,
        Box::new(move |report| inputs.send(Input::Event(rota_node::Event::Membership(report)))),
    )
    .context("starting heartbeats")?;
    tracing::info!(privileges = ?heart.privileges(), "heartbeats began");
    relink::tell_of_missing(settings.listen());
    Ok(heart)
}

/// Agents, their pipes, peers and clients each take some; the usual limit of 1,024 is soon reached.
/// Agents begin with the same limit as we have.
const OPEN_FILES: u64 = 16_384;

fn have_enough_files() {
    let raised = getrlimit(Resource::RLIMIT_NOFILE).and_then(|(soft, hard)| {
        let wanted = OPEN_FILES.min(hard).max(soft);
        setrlimit(Resource::RLIMIT_NOFILE, wanted, hard)
    });
    if let Err(error) = raised {
        tracing::warn!(%error, "the limit of open files stays as it is");
    }
}

/// Opens this host's copy of the log, or begins an empty one.
///
/// # Errors
/// When somebody else has it open, or the disk fails.
pub fn open_store(directory: &Directory, settings: &Settings) -> Result<Opened<Store>> {
    let since_1970 = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    // Larger than any earlier store of this node, as long as its clock does not go back.
    let fresh = StoreId(u64::try_from(since_1970.as_millis()).unwrap_or(u64::MAX));
    let dir = stores::active(&settings.state_dir);
    if !dir.exists() {
        // The old key may have been lost with the old log.
        directory.make_store_key()?;
    }
    let opened = rota_store::open(&dir, fresh, directory.store_key()?.map(Into::into).as_ref())
        .with_context(|| format!("opening the log in {}", dir.display()))?;
    if let Opened::Damaged { why, moved_to, .. } = &opened {
        tracing::error!(
            "the log was damaged ({why}) and is kept in {}; this node begins anew and learns \
             from the others before it votes",
            moved_to.display()
        );
    }
    Ok(opened)
}

/// Goes on with the log. Only the founder may begin one of its own, and only once: a founder that
/// lost its store comes back as a newcomer like everybody else.
fn open_replica(
    directory: &Directory,
    settings: &Settings,
    life: Incarnation,
    opened: Opened<Store>,
) -> Result<Replica<Store>> {
    let config = rota_replica::Config::new(settings.node_id);
    // Beside the settings, so that it outlives the loss of the whole state directory: a founder
    // without its log must never found a second cluster.
    let mark = directory.path().join("log-began");
    let had_a_log = mark.exists();
    if had_a_log && matches!(opened, Opened::Fresh(_)) {
        tracing::error!(
            "there is no log in {0}, and there was one. Is a disk missing ('findmnt -T {0}')? Then mount it and \
             start the daemon anew. Until then this node begins with an empty log, and learns from the others \
             before it votes",
            settings.state_dir.display()
        );
    }
    let store = opened.into_store();
    let is_empty = rota_replica::LogStore::bounds(&store).last == 0;
    let replica = if settings.founder && !had_a_log && is_empty {
        Replica::bootstrap(config, store, first_state(settings, life)?)?
    } else {
        Replica::open(config, store)?
    };
    if !had_a_log {
        life::replace(&mark, b"this node has had a log\n")?;
    }
    Ok(replica)
}

/// The state that a new cluster begins with: the founder as its only node.
fn first_state(settings: &Settings, life: Incarnation) -> Result<Vec<u8>> {
    let member = Member {
        id: settings.node_id,
        name: NodeName::from(settings.node.as_str()),
        links: settings.links.clone(),
    };
    let cluster = settings.cluster.as_str().into();
    let entry = Entry::Found { cluster, member, life };
    Ok(rota_node::state::ClusterState::founded_at_level(&entry, node_loop::now().wall, LEVEL)
        .encode()?)
}
