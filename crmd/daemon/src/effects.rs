//! Passes each of the node's effects to the component that performs it.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use rota_membership::Report;
use rota_membership_net::Handle;
use rota_monitoring::LogObserver;
use rota_node::entry::Member;
use rota_node::keys::KeyRotation;
use rota_node::state::ClusterState;
use rota_node::{ClientReply, Effect, Event, HostAcknowledgement, Node, ObserverEvent, RequestId};
use rota_protocol::refusal::Refusal;
use rota_settings::{ConfigDir, Settings};
use rota_store::BackgroundLog;
use tokio::sync::oneshot;

use crate::agents::Agents;
use crate::config;
use crate::exit_codes::FATAL;
use crate::fencing::arp_check::ArpCheck;
use crate::fencing::devices::FenceDeviceRunner;
use crate::fencing::watchdog;
use crate::file_queue::FileQueue;
use crate::inputs::{InputSender, LoopInput, NodeReply};
use crate::logging::events::EventLog;
use crate::peer::connections::PeerConnections;
use crate::peer::heartbeat;
use crate::peer::keys::KeyManager;
use crate::peer::links::LocalLinks;
use crate::peer::server::PeerListener;
use crate::remotes::bundle_replicas::BundleReplicas;
use crate::remotes::network_checks::NetworkChecks;
use crate::remotes::streams::RemoteStreams;
use crate::scheduler_thread::SchedulerThread;
use crate::storage::config_saver::ConfigSaver;
use crate::storage::consistency::{self, DigestWorker};
use crate::storage::disk_space::DiskSpace;
use crate::storage::health::DiskHealth;
use crate::storage::versions;
use crate::tie_breaker::TieBreakerClient;
use rota_host::{runtime, systemd};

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
                self.peers.set_link_state(peer, link, state)
            }
            _ => {}
        }
    }

    /// Performs an effect. Returns an exit code if the daemon must exit.
    pub fn apply(
        &mut self,
        effect: Effect,
        state: &ClusterState,
        clients: &mut BTreeMap<RequestId, oneshot::Sender<NodeReply>>,
    ) -> Option<ExitCode> {
        match effect {
            Effect::Raft { to, message } => self.peers.send_raft(to, message),
            Effect::Peer { to, message } => self.peers.send(to, &message),
            Effect::RunAgent { run, op } => {
                self.agents.run(run, self.bundle_replicas.adapt_container_op(*op, state))
            }
            Effect::CancelAgent(run) => self.agents.resource_agents.cancel(run),
            Effect::ForgetRun(run) => self.agents.resource_agents.forget(run),
            Effect::Remote { stream, message } => self.remote_streams.send(stream, &message),
            Effect::CheckNetworks(targets) => self.network_checks.run(targets),
            Effect::Plan(job) => self.planner.submit(job),
            Effect::Digest(job) => self.digester.submit(job),
            Effect::Diverged(diverged) => {
                self.write_state(move |dir| consistency::record_divergence(dir, diverged))
            }
            Effect::RunDevice(order) => self.fence_devices.run(*order),
            Effect::CancelDevice(attempt) => self.fence_devices.cancel(attempt),
            Effect::RollCall { race, rival, devices } => self.arp_check.run(race, rival, &devices),
            Effect::Tell { request, told: reply } => send_reply(clients.remove(&request), reply),
            Effect::Roster(members) => self.set_members(&members, state),
            Effect::Keys(change) => self.rotate_keys(change),
            Effect::TryLinks(trial) => {
                let refused = self.links.validate_change(&trial, &self.heartbeat, state);
                self.acknowledge(HostAcknowledgement::Links { number: trial.number, refused });
            }
            Effect::KeepLevel(level) => {
                self.write_state(move |dir| versions::record_level(dir, level))
            }
            Effect::LostAfter(time) => self.set_detection_time(time),
            Effect::Prefer(priorities) => {
                heartbeat::set_link_priorities(&self.heartbeat, priorities)
            }
            Effect::LinkMode(mode) => self.peers.set_mode(mode),
            Effect::Named(name) => self.update_settings(|it| it.cluster = name.into()),
            Effect::Remember(memory) => runtime::save_executor(&self.settings.run_dir, &memory),
            Effect::FeedWatchdog { timeout_s, until } => {
                if let Some(armed) = self.watchdog.feed(timeout_s, until) {
                    self.acknowledge(HostAcknowledgement::Watchdog(armed));
                }
            }
            Effect::StopWatchdog => self.watchdog.stop(),
            Effect::ResetHost => watchdog::reset_host(&self.settings),
            Effect::Depart => {
                tracing::info!("leaving the cluster");
                if let Err(error) = self.heartbeat.leave() {
                    tracing::error!(%error, "could not announce this node's shutdown to the other nodes");
                    return Some(ExitCode::FAILURE);
                }
            }
            Effect::Die(reason) => {
                tracing::error!("{reason}");
                return Some(ExitCode::from(FATAL));
            }
            Effect::Tale(event) => self.event_log.log_event(&event, state),
            Effect::Log(logged) => {
                if let ObserverEvent::Planned { plan, .. } = &logged {
                    self.planner.save_input(plan);
                }
                self.observer.submit(logged);
            }
        }
        None
    }

    /// Records a completed graceful shutdown, and returns the exit code.
    pub fn finish_shutdown(&mut self, node: &Node<BackgroundLog>) -> ExitCode {
        runtime::record_shutdown(&self.settings.run_dir);
        self.config_saver.save_now(node);
        self.files.flush();
        ExitCode::SUCCESS
    }

    fn write_state(&self, write: impl FnOnce(&Path) + Send + 'static) {
        let dir = self.settings.state_dir.clone();
        self.files.submit(move || write(&dir));
    }

    fn update_settings(&self, edit: impl FnOnce(&mut Settings) + Send + 'static) {
        let directory = self.directory.clone();
        self.files.submit(move || config::update(&directory, edit));
    }

    fn rotate_keys(&self, change: Box<KeyRotation>) {
        let (keys, heartbeat) = (Arc::clone(&self.keys), Arc::downgrade(&self.heartbeat));
        self.files.submit(move || {
            if let Err(error) = keys.rotate(&change, &heartbeat) {
                tracing::error!("key rotation failed: {error:#}");
            }
        });
    }

    fn set_detection_time(&self, lost_after: Option<Duration>) {
        heartbeat::set_detection_time(&self.heartbeat, lost_after, &self.settings);
        self.peers.set_detection_time(lost_after);
        systemd::reset_watchdog_timeout(config::timing::extra_detection_time(lost_after));
    }

    fn acknowledge(&self, ack: HostAcknowledgement) {
        self.inputs.send(LoopInput::Event(Event::Followed(ack)));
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
    }
}

fn send_reply(client: Option<oneshot::Sender<NodeReply>>, reply: ClientReply) {
    let Some(client) = client else { return };
    // The client may have disconnected.
    let _ = client.send(match reply {
        ClientReply::Refused(message) => Err(Refusal::from_text(message)),
        reply => Ok(reply),
    });
}
