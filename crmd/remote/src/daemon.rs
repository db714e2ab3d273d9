//! The event loop: feeds the state machine, and performs its actions.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use nix::sys::resource::{Resource, setrlimit};
use nix::sys::signal::SigSet;
use rota_execution::executor::remote::{
    Gateway, GatewayDirectory, RemoteEffect, RemoteLogEvent, RemoteNode, RemoteSavedState,
};
use rota_execution::executor::{AgentOutcome, RunId};
use rota_host::agents::{AgentOptions, Agents};
use rota_host::clock::now;
use rota_host::{bundle_replica, incarnation, runtime, socket, systemd};
use rota_settings::permissions;
use rota_types::{NodeId, NodeName, Text};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{mpsc, watch};

use crate::identity::Identity;
use crate::link::GatewayTransport;
use crate::session::{self, Session};
use crate::settings::Settings;
use crate::{network_check, relay};

/// The exit code after SIGHUP. Resources keep running, and the next daemon adopts them.
const RESTART_EXIT_CODE: u8 = 75;

/// Failures are logged once per session, up to this many different ones.
const LOGGED_WARNINGS_MAX: usize = 64;

enum Input {
    CallEnded(RunId, AgentOutcome),
    UnitEnded(Text),
}

struct Daemon {
    node: RemoteNode,
    agents: Agents,
    link: GatewayTransport,
    session: Option<Session>,
    /// Publishes the current gateway to the task that relays connections from agents' tools.
    gateway: watch::Sender<Option<Gateway>>,
    run_dir: PathBuf,
    logged_warnings: BTreeSet<String>,
}

pub fn run(settings: &Settings, replica: Option<String>) -> Result<ExitCode> {
    rota_host::logging::init(settings.log);
    // Disable core dumps, which would expose the key and resource parameters. Services keep the hard limit.
    let hard = nix::sys::resource::getrlimit(Resource::RLIMIT_CORE)?.1;
    setrlimit(Resource::RLIMIT_CORE, 0, hard)?;
    // A daemon that waits for a stalled disk, to write its log or to load one of its pages, gets its host fenced.
    rota_host::logging::write_in_background()?;
    if replica.is_none()
        && let Err(error) = rota_membership_net::lock_memory()
    {
        tracing::warn!(%error, "could not lock the daemon's memory, so a stalled disk can get this node fenced");
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let result = runtime.block_on(serve(settings, replica));
    runtime.shutdown_background();
    rota_host::logging::flush();
    result
}

async fn serve(settings: &Settings, replica: Option<String>) -> Result<ExitCode> {
    let (mut terminate, mut interrupt, mut restart) = (
        signal(SignalKind::terminate())?,
        signal(SignalKind::interrupt())?,
        signal(SignalKind::hangup())?,
    );
    // Unblock the signals that the supervisor blocked, or agents would inherit the mask.
    SigSet::all().thread_unblock()?;
    permissions::prepare_run_dir(&settings.run_dir)?;
    permissions::prepare_state_dir(&settings.state_dir)?;
    let _lock = lock_run_dir(&settings.run_dir)?;
    let (sender, mut inputs) = mpsc::unbounded_channel();
    let mut daemon = Daemon::start(settings, replica, sender)?;
    let mut watchdog = systemd::Watchdog::start(now().moment, Duration::ZERO);
    while daemon.advance() {
        let moment = now().moment;
        watchdog.ping(moment);
        let sleep = daemon.node.next_wake().since(moment).min(Duration::from_secs(1));
        tokio::select! {
            // Poll in order, so that after a stall queued messages are handled before the timeout.
            biased;
            _ = restart.recv() => return Ok(ExitCode::from(RESTART_EXIT_CODE)),
            _ = terminate.recv() => daemon.shut_down(),
            _ = interrupt.recv() => daemon.shut_down(),
            event = next_session_event(daemon.session.as_mut()) => daemon.on_session(event),
            Some(input) = inputs.recv() => match input {
                Input::CallEnded(run, outcome) => daemon.node.on_call_finished(now(), run, outcome),
                Input::UnitEnded(resource) => daemon.node.monitor_now(now(), &resource),
            },
            () = tokio::time::sleep(sleep) => {}
        }
    }
    tracing::info!("shut down");
    Ok(ExitCode::SUCCESS)
}

async fn next_session_event(session: Option<&mut Session>) -> session::SessionEvent {
    match session {
        Some(session) => session.next().await,
        None => std::future::pending().await,
    }
}

fn lock_run_dir(run_dir: &Path) -> Result<File> {
    let path = run_dir.join("remoted.lock");
    let file =
        File::create(&path).with_context(|| format!("could not create {}", path.display()))?;
    file.try_lock().map_err(|_| anyhow!("another rota-remoted uses {}", run_dir.display()))?;
    Ok(file)
}

/// Writes each change of the identity, without blocking the event loop.
async fn persist_identity(mut identity: watch::Receiver<Identity>, config_dir: PathBuf) {
    while identity.changed().await.is_ok() {
        let (own, dir) = (identity.borrow_and_update().clone(), config_dir.clone());
        // 'rota-remoted join --force' may have replaced the file.
        let write = move || match Identity::read(&dir) {
            Ok(stored) if stored.key != own.key => Ok(()),
            _ => own.write(&dir),
        };
        if let Ok(Err(error)) = tokio::task::spawn_blocking(write).await {
            tracing::error!("could not save the list of members and the certificate: {error:#}");
        }
    }
}

impl Daemon {
    fn start(
        settings: &Settings,
        replica: Option<String>,
        inputs: mpsc::UnboundedSender<Input>,
    ) -> Result<Self> {
        let Settings { config_dir, state_dir, run_dir, .. } = settings;
        let mut agent_env = settings.agent_env.clone();
        let (name, link, gateways) = if let Some(name) = replica {
            let host = std::env::var(bundle_replica::HOST_VARIABLE).ok();
            agent_env
                .extend(host.map(|host| ("OCF_RESKEY_CRM_meta_physical_host".to_owned(), host)));
            let link = GatewayTransport::Socket(
                Path::new(bundle_replica::SOCKET_DIR).join(bundle_replica::SOCKET),
            );
            (name, link, vec![Gateway { node: NodeId(0), addresses: Vec::new() }])
        } else {
            let own = Identity::read(config_dir)?;
            let (name, gateways, identity) =
                (own.node.clone(), own.gateways.clone(), watch::Sender::new(own));
            tokio::spawn(persist_identity(identity.subscribe(), config_dir.clone()));
            tokio::spawn(network_check::serve(identity.subscribe(), settings.bind));
            (name, GatewayTransport::Network(identity, settings.bind), gateways)
        };
        let name = NodeName::from(name.as_str());
        let mut start = incarnation::register_start(run_dir, state_dir, config_dir)?;
        start.persist_or_log();
        tracing::info!(node = %name, incarnation = %start.incarnation, "starting");
        let options = AgentOptions {
            uuid: name.0.clone(),
            name: name.clone(),
            run_dir: run_dir.clone(),
            ocf_root: settings.ocf_root.clone(),
            tools_dir: settings.tools_dir.clone(),
            agent_env,
        };
        let results = inputs.clone();
        let agents = Agents::open(options, move |run, outcome| {
            drop(results.send(Input::CallEnded(run, outcome)))
        })?;
        // If the saved state cannot be decoded, the resources are probed again.
        let saved = runtime::load_executor(run_dir)?
            .and_then(|bytes| RemoteSavedState::decode(&bytes).ok());
        let mut node = RemoteNode::new(
            (name, start.incarnation),
            saved,
            gateways,
            rota_system::version::current().into(),
        );
        node.resume(now(), &agents.known_runs());
        agents.adopt_recovered();
        agents.watch_units(move |resource| drop(inputs.send(Input::UnitEnded(resource))));
        agents.keep_guards(|units| {
            for unit in units {
                tracing::warn!("{unit} can start a second copy of what the cluster's agent runs: run 'systemctl mask {unit}'");
            }
        });
        let gateway = watch::Sender::new(None);
        tokio::spawn(relay::serve(
            socket::listen(&run_dir.join("rota.sock"), None)?,
            link.clone(),
            gateway.subscribe(),
            run_dir.clone(),
        ));
        Ok(Self {
            node,
            agents,
            link,
            session: None,
            gateway,
            run_dir: run_dir.clone(),
            logged_warnings: BTreeSet::new(),
        })
    }

    fn shut_down(&mut self) {
        tracing::info!("shutting down");
        systemd::notify_stopping();
        match self.link {
            GatewayTransport::Socket(_) => self.node.stop(now()),
            GatewayTransport::Network(..) => self.node.begin_shutdown(),
        }
    }

    fn on_session(&mut self, event: session::SessionEvent) {
        match event {
            session::SessionEvent::Connected => self.node.on_connected(now()),
            session::SessionEvent::Received(message) => self.node.on_message(now(), message),
            session::SessionEvent::Notice(notice) => self.node.on_notice(notice),
            session::SessionEvent::Ended(error) => {
                if let Some((session, error)) = self.session.take().zip(error) {
                    self.warn_once(format!(
                        "the connection to member {} failed: {error}",
                        session.gateway.node
                    ));
                }
                self.node.on_disconnected(now());
            }
        }
    }

    /// Advances the state machine and executes its effects. Returns `false` when the daemon must exit.
    fn advance(&mut self) -> bool {
        for action in self.node.advance(now()) {
            match action {
                RemoteEffect::Save(saved) => {
                    runtime::save_executor(&self.run_dir, &saved.encode().unwrap_or_default())
                }
                RemoteEffect::Call(run, op) => self.agents.run(run, *op),
                RemoteEffect::Cancel(run) => self.agents.cancel(run),
                RemoteEffect::Forget(run) => self.agents.forget(run),
                RemoteEffect::Connect(gateway) => {
                    self.session = Some(Session::open(self.link.clone(), gateway))
                }
                RemoteEffect::Disconnect => self.session = None,
                RemoteEffect::Send(message) => {
                    self.session.iter().for_each(|session| session.send(&message))
                }
                RemoteEffect::Configure(directory) => self.configure(directory),
                RemoteEffect::GuardUnits(guards) => self.agents.guard_units(guards),
                RemoteEffect::Log(event) => self.log(event),
                RemoteEffect::Exit => return false,
            }
        }
        let current = self
            .session
            .as_ref()
            .filter(|_| self.node.is_attached())
            .map(|session| &session.gateway);
        if self.gateway.borrow().as_ref() != current {
            self.gateway.send_replace(current.cloned());
        }
        true
    }

    fn configure(&self, GatewayDirectory { gateways, check_port, .. }: GatewayDirectory) {
        let GatewayTransport::Network(identity, _) = &self.link else { return };
        identity.send_if_modified(|own| {
            let is_new = own.gateways != gateways || own.check_port != Some(check_port);
            (own.gateways, own.check_port) = (gateways, Some(check_port));
            is_new
        });
    }

    fn log(&mut self, event: RemoteLogEvent) {
        match event {
            RemoteLogEvent::Attached(gateway) => {
                self.logged_warnings.clear();
                tracing::info!(%gateway, "connected to the cluster");
            }
            RemoteLogEvent::GatewayLost(gateway) => tracing::warn!(%gateway, "lost the connection to the cluster; resources keep running"),
            RemoteLogEvent::Refused(reason) => self.warn_once(format!("the cluster refuses this node: {reason}")),
            RemoteLogEvent::Left => tracing::info!("this remote node has left the cluster gracefully"),
            RemoteLogEvent::Fenced => self.warn_once("the cluster considers this node fenced: stopping its resources. Reboot the host to rejoin".to_owned()),
        }
    }

    fn warn_once(&mut self, text: String) {
        if self.logged_warnings.len() < LOGGED_WARNINGS_MAX
            && self.logged_warnings.insert(text.clone())
        {
            tracing::warn!("{text}");
        }
    }
}
