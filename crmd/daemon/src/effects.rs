//! Passes each of the node's effects to the component that performs it.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use rota_lookout::Lookout;
use rota_membership::Report;
use rota_membership_net::Handle;
use rota_node::entry::Member;
use rota_node::keys::KeyChange;
use rota_node::state::ClusterState;
use rota_node::{Effect, Event, Followed, Logged, Node, RequestId, Told};
use rota_protocol::refusal::Refusal;
use rota_settings::{Directory, Settings};
use rota_store::BackgroundLog;
use tokio::sync::oneshot;

use crate::agents::Agents;
use crate::config;
use crate::exit::FATAL;
use crate::fencing::arp_check::ArpCheck;
use crate::fencing::devices::Devices;
use crate::fencing::watchdog;
use crate::file_queue::FileQueue;
use crate::inputs::{Input, Inputs, NodeReply};
use crate::logging::events::EventLog;
use crate::peer::connections::Peers;
use crate::peer::heartbeat;
use crate::peer::keys::Keys;
use crate::peer::links::Links;
use crate::peer::server::Listener;
use crate::planner::Planner;
use crate::remotes::checks::NetworkChecks;
use crate::remotes::replicas::Replicas;
use crate::remotes::streams::Streams;
use crate::storage::consistency::{self, Digester};
use crate::storage::disk_space::DiskSpace;
use crate::storage::health::DiskHealth;
use crate::storage::saver::Saver;
use crate::storage::versions;
use rota_host::{runtime, systemd};

/// The components that act for the node.
pub struct Effects {
    /// Resource agents.
    pub agents: Agents,
    /// The streams of remote nodes.
    pub streams: Streams,
    /// The sockets of the bundle replicas on this host.
    pub replicas: Replicas,
    /// The network checks of remote nodes.
    pub network_checks: NetworkChecks,
    /// Fence devices.
    pub devices: Devices,
    /// The tie-breaker of a two-node fence race.
    pub arp_check: ArpCheck,
    /// The hardware watchdog.
    pub watchdog: watchdog::Watchdog,
    /// The scheduler thread.
    pub planner: Planner,
    /// The thread that computes state digests.
    pub digester: Digester,
    /// The free-space monitor.
    pub disk: DiskSpace,
    /// Errors and latency of the Raft log's disk.
    pub disk_health: DiskHealth,
    /// Saves the configuration outside the Raft log.
    pub saver: Saver,
    /// Writes to the configuration and state directories.
    pub files: FileQueue,
    /// Outgoing peer streams.
    pub peers: Arc<Peers>,
    /// Incoming peer connections.
    pub listener: Listener,
    /// This node's link addresses.
    pub links: Links,
    /// This node's keys.
    pub keys: Arc<Keys>,
    /// The heartbeat thread. All other references are weak, so that it stops with the event loop.
    pub heartbeat: Arc<Handle>,
    /// History, alerts and metrics.
    pub observer: Arc<Lookout>,
    /// The daemon log's cluster events.
    pub event_log: EventLog,
    /// For acknowledging effects.
    pub inputs: Inputs,
    /// The configuration directory.
    pub directory: Directory,
    /// The settings that the daemon started with.
    pub settings: Settings,
}

impl Effects {
    /// Logs a report of the heartbeat thread, and reroutes peer streams accordingly.
    pub fn on_membership(&self, report: &Report, state: &ClusterState) {
        self.event_log.membership(report, state);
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
            Effect::RunAgent { run, op } => self.agents.run(run, self.replicas.prepare(*op, state)),
            Effect::CancelAgent(run) => self.agents.resources.cancel(run),
            Effect::ForgetRun(run) => self.agents.resources.forget(run),
            Effect::Remote { stream, message } => self.streams.send(stream, &message),
            Effect::CheckNetworks(targets) => self.network_checks.run(targets),
            Effect::Plan(job) => self.planner.ask(job),
            Effect::Digest(job) => self.digester.submit(job),
            Effect::Diverged(diverged) => {
                self.write_state(move |dir| consistency::record(dir, diverged))
            }
            Effect::RunDevice(order) => self.devices.run(*order),
            Effect::CancelDevice(attempt) => self.devices.cancel(attempt),
            Effect::RollCall { race, rival, devices } => self.arp_check.run(race, rival, &devices),
            Effect::Tell { request, told } => send_reply(clients.remove(&request), told),
            Effect::Roster(members) => self.set_members(&members, state),
            Effect::Keys(change) => self.rotate_keys(change),
            Effect::TryLinks(trial) => {
                let refused = self.links.check_trial(&trial, &self.heartbeat, state);
                self.acknowledge(Followed::Links { number: trial.number, refused });
            }
            Effect::KeepLevel(level) => {
                self.write_state(move |dir| versions::record_level(dir, level))
            }
            Effect::LostAfter(time) => self.retime(time),
            Effect::Prefer(priorities) => heartbeat::prefer(&self.heartbeat, priorities),
            Effect::LinkMode(mode) => self.peers.set_mode(mode),
            Effect::Named(name) => self.update_settings(|it| it.cluster = name.into()),
            Effect::Remember(memory) => runtime::save_executor(&self.settings.run_dir, &memory),
            Effect::FeedWatchdog { timeout_s, until } => {
                if let Some(armed) = self.watchdog.feed(timeout_s, until) {
                    self.acknowledge(Followed::Watchdog(armed));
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
            Effect::Die(why) => {
                tracing::error!("{why}");
                return Some(ExitCode::from(FATAL));
            }
            Effect::Tale(story) => self.event_log.event(&story, state),
            Effect::Log(logged) => {
                if let Logged::Planned { plan, .. } = &logged {
                    self.planner.told(plan);
                }
                self.observer.see(logged);
            }
        }
        None
    }

    /// Records a completed graceful shutdown, and returns the exit code.
    pub fn finish_shutdown(&mut self, node: &Node<BackgroundLog>) -> ExitCode {
        runtime::record_shutdown(&self.settings.run_dir);
        self.saver.submit(node);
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

    fn rotate_keys(&self, change: Box<KeyChange>) {
        let (keys, heartbeat) = (Arc::clone(&self.keys), Arc::downgrade(&self.heartbeat));
        self.files.submit(move || {
            if let Err(error) = keys.rotate(&change, &heartbeat) {
                tracing::error!("key rotation failed: {error:#}");
            }
        });
    }

    fn retime(&self, lost_after: Option<Duration>) {
        heartbeat::retime(&self.heartbeat, lost_after, &self.settings);
        self.peers.retime(lost_after);
        systemd::retime_watchdog(config::timing::slack(lost_after));
    }

    fn acknowledge(&self, done: Followed) {
        self.inputs.send(Input::Event(Event::Followed(done)));
    }

    fn set_members(&mut self, members: &[Member], state: &ClusterState) {
        if members.is_empty() {
            // A new node keeps the list from its join until it has received the Raft log.
            return;
        }
        let me = self.settings.node_id;
        if let Some(own) = members.iter().find(|member| member.id == me)
            && self.links.listen_on(&own.links, &self.heartbeat, &self.listener)
        {
            let links = own.links.clone();
            self.update_settings(|settings| settings.links = links);
        }
        let roster = config::roster(members);
        if let Err(error) = self.heartbeat.configure(heartbeat::peers(&roster, me)) {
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

fn send_reply(client: Option<oneshot::Sender<NodeReply>>, reply: Told) {
    let Some(client) = client else { return };
    // The client may have disconnected.
    let _ = client.send(match reply {
        Told::Refused(message) => Err(Refusal::from_text(message)),
        reply => Ok(reply),
    });
}
