//! Passes each of the node's effects to the component that performs it.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use rota_engine::entry::Member;
use rota_engine::keys::KeyRotation;
use rota_engine::links::LinkTrial;
use rota_engine::state::ClusterState;
use rota_engine::{HostAcknowledgement, Input, Node, ObserverEvent, Output, RequestId};
use rota_membership::Report;
use rota_membership_net::Handle;
use rota_monitoring::LogObserver;
use rota_protocol::entry::Entry;
use rota_protocol::timers::Timers;
use rota_settings::{ConfigDir, Settings};
use tokio::sync::oneshot;

use crate::agents::Agents;
use crate::config;
use crate::exit_codes::FATAL;
use crate::fencing::arp_check::ArpCheck;
use crate::fencing::devices::FenceDeviceRunner;
use crate::fencing::watchdog;
use crate::fencing::watchdog_timeout::WatchdogTimeout;
use crate::file_queue::FileQueue;
use crate::inputs::{InputSender, LoopInput, NodeReply};
use crate::logging::events::EventLog;
use crate::peer::connections::PeerConnections;
use crate::peer::heartbeat;
use crate::peer::keys::KeyManager;
use crate::peer::links::LocalLinks;
use crate::peer::lost_links::LostLinkPublisher;
use crate::peer::server::PeerListener;
use crate::remotes::bundle_replicas::BundleReplicas;
use crate::remotes::network_checks::NetworkChecks;
use crate::remotes::streams::RemoteStreams;
use crate::scheduler_thread::SchedulerThread;
use crate::storage::config_saver::ConfigSaver;
use crate::storage::consistency::{self, DigestWorker};
use crate::storage::disk_space::DiskSpace;
use crate::storage::health::DiskHealth;
use crate::storage::{set_aside, versions};
use crate::tie_breaker::TieBreakerClient;
use rota_host::{files, runtime, systemd};

/// The file in the state directory that holds the attribute writes which are accepted, but not committed.
pub(crate) const PROVISIONAL_WRITES_FILE: &str = "provisional-writes";

/// Owns the I/O components and routes each of the node's effects to one of them.
pub struct EffectDispatcher {
    /// Resource agents.
    pub agents: Agents,
    /// The streams of remote nodes.
    pub remote_streams: RemoteStreams,
    /// The sockets of the bundle replicas on this host.
    pub bundle_replicas: BundleReplicas,
    /// The network checks of remote nodes.
    pub network_checks: NetworkChecks,
    /// Fence devices.
    pub fence_devices: FenceDeviceRunner,
    /// The ARP check of a two-node fence race.
    pub arp_check: ArpCheck,
    /// The shared disk or arbiter of a pair.
    pub tie_breaker: TieBreakerClient,
    /// The hardware watchdog.
    pub watchdog: watchdog::Watchdog,
    /// The scheduler thread.
    pub planner: SchedulerThread,
    /// The thread that computes state digests.
    pub digester: DigestWorker,
    /// The watchdog device's timeout, for the status.
    pub watchdog_timeout: WatchdogTimeout,
    /// The free-space monitor.
    pub disk: DiskSpace,
    /// Errors and latency of the Raft log's disk.
    pub disk_health: DiskHealth,
    /// Saves the configuration outside the Raft log.
    pub config_saver: ConfigSaver,
    /// Writes to the configuration and state directories.
    pub files: FileQueue,
    /// Outgoing peer streams.
    pub peers: Arc<PeerConnections>,
    /// Incoming peer connections.
    pub listener: PeerListener,
    /// This node's link addresses.
    pub links: LocalLinks,
    /// Publishes the peers that this node misses on some links.
    pub lost_links: LostLinkPublisher,
    /// This node's keys.
    pub keys: Arc<KeyManager>,
    /// The heartbeat thread. All other references are weak, so that it stops with the event loop.
    pub heartbeat: Arc<Handle>,
    /// Produces the event history, alerts and metrics.
    pub observer: Arc<LogObserver>,
    /// Writes cluster events to the daemon log.
    pub event_log: EventLog,
    /// The event loop's input queue, used to acknowledge completed effects.
    pub inputs: InputSender,
    /// The configuration directory.
    pub directory: ConfigDir,
    /// The settings that the daemon started with.
    pub settings: Settings,
}

impl EffectDispatcher {
    /// Logs a report of the heartbeat thread, and reroutes peer streams accordingly.
    pub fn on_membership(&self, report: &Report, state: &ClusterState) {
        self.event_log.log_membership(report, state);
        match *report {
            Report::BestLinkChanged { peer, link } => self.peers.set_best_link(peer, link),
            Report::LinkChanged { peer, link, state } => {
                self.peers.set_link_state(peer, link, state);
                self.lost_links.link_changed();
            }
            _ => {}
        }
    }

    /// Executes an output of the node. Returns an exit code if the daemon must exit.
    pub fn apply(
        &mut self,
        output: Output,
        state: &ClusterState,
        clients: &mut BTreeMap<RequestId, oneshot::Sender<NodeReply>>,
    ) -> Option<ExitCode> {
        match output {
            Output::Raft { to, message } => self.peers.send_raft(to, message),
            Output::Peer { to, message } => self.peers.send(to, &message),
            Output::RunAgent { run, op } => {
                self.agents.run(run, self.bundle_replicas.adapt_container_op(*op, state))
            }
            Output::CancelAgent(run) => self.agents.resource_agents.cancel(run),
            Output::ForgetRun(run) => self.agents.resource_agents.forget(run),
            Output::Remote { stream, message } => self.remote_streams.send(stream, &message),
            Output::CheckNetworks(targets) => self.network_checks.run(targets),
            Output::Schedule(job) => self.planner.submit(job),
            Output::Digest(job) => self.digester.submit(job),
            Output::RecordDivergence(diverged) => {
                self.write_state(move |dir| consistency::record_divergence(dir, diverged))
            }
            Output::RunDevice(order) => self.fence_devices.run(*order),
            Output::CancelDevice(attempt) => self.fence_devices.cancel(attempt),
            Output::CheckArp { race, peer, devices, grace } => {
                self.arp_check.run(race, peer, &devices, grace)
            }
            // The client may have disconnected.
            Output::Reply { request, reply } => {
                drop(clients.remove(&request).map(|it| it.send(reply)))
            }
            Output::NotifyRemote(stream, notice) => self.remote_streams.notify(stream, &notice),
            Output::AccessTieBreaker(exchange) => self.tie_breaker.begin(*exchange),
            Output::Roster(members) => self.set_members(&members, state),
            Output::RotateKeys(change) => self.rotate_keys(change),
            Output::TryLinks(trial) => self.try_links(&trial, state),
            Output::RecordLevel(level) => {
                self.write_state(move |dir| versions::record_level(dir, level))
            }
            Output::SetTimers(timers) => self.set_timers(timers),
            Output::SetLinkPriorities(priorities) => {
                heartbeat::set_link_priorities(&self.heartbeat, priorities)
            }
            Output::SetLinkMode(mode) => self.peers.set_mode(mode),
            Output::SaveClusterName(name) => self.save_cluster_name(name.into()),
            Output::SaveRuntimeState(memory) => {
                runtime::save_executor(&self.settings.run_dir, &memory)
            }
            Output::FeedWatchdog { timeout_s, until } => self.watchdog.feed(timeout_s, until),
            Output::StopWatchdog => self.watchdog.stop(),
            Output::ResetHost => watchdog::reset_host(&self.settings),
            Output::Depart => return self.depart(),
            Output::Exit(reason) => {
                tracing::error!("{reason}");
                return Some(ExitCode::from(FATAL));
            }
            Output::Log(event) => self.event_log.log_event(&event, state),
            Output::LogNotice(notice) => tracing::warn!("{notice}"),
            Output::SaveProvisionalWrites { serial, content } => {
                self.save_provisional_writes(serial, content)
            }
            Output::GuardUnits(guards) => self.agents.resource_agents.guard_units(guards),
            Output::SetAsideWrites(text) => {
                self.write_state(move |dir| set_aside::save(dir, &text))
            }
            Output::LogSuspicion(node, step) => tracing::info!("{node} {step}"),
            Output::Observe(event) => self.observe(event, state),
        }
        None
    }

    fn depart(&self) -> Option<ExitCode> {
        tracing::info!("leaving the cluster");
        let error = self.heartbeat.leave().err()?;
        tracing::error!(%error, "could not announce this node's shutdown to the other nodes");
        Some(ExitCode::FAILURE)
    }

    /// Records a completed graceful shutdown, and returns the exit code.
    pub fn finish_shutdown(&mut self, node: &Node) -> ExitCode {
        runtime::record_shutdown(&self.settings.run_dir);
        self.config_saver.save_now(node);
        self.files.flush();
        ExitCode::SUCCESS
    }

    fn observe(&mut self, event: ObserverEvent, state: &ClusterState) {
        if let ObserverEvent::Planned { plan, .. } = &event {
            self.planner.save_input(plan);
        }
        if matches!(&event, ObserverEvent::Applied { proposal, .. } if matches!(proposal.entry, Entry::QuorumDevice(None, _)))
            && state.quorum_device().is_none()
        {
            self.tie_breaker.close();
        }
        self.observer.submit(event);
    }

    fn write_state(&self, write: impl FnOnce(&Path) + Send + 'static) {
        let dir = self.settings.state_dir.clone();
        self.files.submit(move || write(&dir));
    }

    fn save_provisional_writes(&self, serial: u64, content: Vec<u8>) {
        let inputs = self.inputs.clone();
        self.write_state(move |dir| {
            let saved = files::replace_durably(&dir.join(PROVISIONAL_WRITES_FILE), &content);
            let error = saved.err().map(|error| format!("{error:#}").into());
            inputs.send(LoopInput::Node(Input::ProvisionalWritesSaved(serial, error)));
        });
    }

    fn update_settings(&self, edit: impl FnOnce(&mut Settings) + Send + 'static) {
        let directory = self.directory.clone();
        self.files.submit(move || config::update(&directory, edit));
    }

    fn try_links(&mut self, trial: &LinkTrial, state: &ClusterState) {
        let refused = self.links.validate_change(trial, &self.heartbeat, state);
        self.acknowledge(HostAcknowledgement::Links { number: trial.number, refused });
    }

    fn rotate_keys(&self, change: Box<KeyRotation>) {
        let (keys, heartbeat) = (Arc::clone(&self.keys), Arc::downgrade(&self.heartbeat));
        self.files.submit(move || {
            if let Err(error) = keys.rotate(&change, &heartbeat) {
                tracing::error!("key rotation failed: {error:#}");
            }
        });
    }

    fn set_timers(&self, timers: Timers) {
        heartbeat::set_timers(&self.heartbeat, timers, &self.settings);
        self.peers.set_timers(timers);
        systemd::reset_watchdog_timeout(timers.grace());
    }

    fn acknowledge(&self, ack: HostAcknowledgement) {
        self.inputs.send(LoopInput::Node(Input::HostAcknowledged(ack)));
    }

    fn set_members(&mut self, members: &[Member], state: &ClusterState) {
        if members.is_empty() {
            // A new node keeps the member list that it got when joining until it has received the Raft log.
            return;
        }
        let me = self.settings.node_id;
        if let Some(own) = members.iter().find(|member| member.id == me)
            && self.links.listen_on(&own.links, &self.heartbeat, &self.listener)
        {
            let links = own.links.clone();
            self.update_settings(|settings| settings.links = links);
        }
        let roster = config::build_roster(members);
        if let Err(error) = self.heartbeat.configure(heartbeat::peer_addresses(&roster, me)) {
            tracing::error!(%error, "could not update the list of nodes that heartbeats are sent to");
        }
        self.peers.set_members(members);
        self.listener.set_members(state);
        let directory = self.directory.clone();
        self.files.submit(move || {
            if let Err(error) = directory.write_roster(&roster) {
                tracing::error!(%error, "could not save the list of cluster nodes on disk");
            }
        });
        self.update_corosync_conf();
    }

    fn save_cluster_name(&self, name: String) {
        self.update_settings(|it| it.cluster = name);
        self.update_corosync_conf();
    }

    fn update_corosync_conf(&self) {
        let directory = self.directory.clone();
        self.files.submit(move || {
            if let Err(error) = directory.update_corosync_conf() {
                tracing::warn!(%error, "could not update corosync.conf for Pacemaker's clients");
            }
        });
    }
}
