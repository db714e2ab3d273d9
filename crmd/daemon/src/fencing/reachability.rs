//! Checks which nodes could fence which, by querying the power status of every device from every
//! node.
//!
//! Checks run on request, and periodically as the DC schedules them
//! ([`rota_fencing::reach::next_turn`]). Results are sent to all members outside the Raft log. The
//! DC stops using a device that reports a running node as off.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use rota_fencing::reach::{self, Look, Turn, World, next_turn};
use rota_fencing::{Device, DeviceId, Executor, Reply, Topology};
use rota_fencing_devices::{DeviceCall, Registry};
use rota_ids::{NodeId, NodeName, Text, WallTime};
use rota_node::sight::Sight;
use rota_node::{Ask, Event, Shown, fences};
use rota_wire::admin::{TryDevicesReply, TryDevicesRequest};
use rota_wire::peer::{Looks, NeighbourReply, NeighbourRequest, TryDevicesRequest as PeerRequest};
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::{sleep, timeout};
use tonic::Status;

use crate::fencing::arp_check;
use crate::inputs::{Input, Inputs};
use crate::peer::connections::Peers;
use crate::peer::server::FencingHandler;
use crate::rpc::{run_blocking, shutting_down};
use crate::warning::HostWarning;
use rota_host::clock::now;

/// How often the DC looks for a check that is due.
const SCHEDULE_INTERVAL: Duration = Duration::from_secs(5);

/// For one status query. `fence_ipmilan` needs 17 s with some BMCs.
const QUERY_TIMEOUT: Duration = Duration::from_secs(40);

/// For all queries from one node. The targets of a device are queried sequentially.
const NODE_TIMEOUT: Duration = Duration::from_secs(180);

/// How soon a check yields to real fencing.
const PREEMPT_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// How long a lost node may still appear reachable.
const LOSS_DETECTION_TIME: Duration = Duration::from_secs(2);

/// How long to skip a node that could not run a check. It may run an older release.
const SKIP_NODE_SECONDS: i64 = 600;

/// How many devices are checked at once. Each check may be a process.
const CONCURRENT_CHECKS: usize = 64;

/// An outage of the BMC network must not fill the status with a warning for each remote node.
const REMOTE_WARNINGS_MAX: usize = 5;

/// Runs device checks and holds their results. Clones share state.
#[derive(Clone)]
pub struct DeviceChecker {
    inputs: Inputs,
    peers: Arc<Peers>,
    me: NodeId,
    registry: Registry,
    results: Arc<Mutex<Vec<Look>>>,
}

/// The fencing configuration and the online nodes.
struct Setup {
    devices: Vec<Device>,
    topology: Topology,
    nodes: Vec<Executor>,
    witnesses: Vec<NodeName>,
    remotes: Vec<NodeName>,
}

impl Setup {
    fn of(sight: &Sight, now: WallTime) -> Self {
        let witnesses = sight.state.roster.values().filter(|it| sight.state.is_witness(it.id));
        let remotes = sight
            .state
            .remotes()
            .filter(|it| it.kind.parent().is_none() && sight.state.is_online(it.node.id));
        Self {
            remotes: remotes.map(|it| it.node.name.clone()).collect(),
            devices: fences::devices(&sight.state, now, &sight.zone),
            topology: fences::topology(&sight.state),
            nodes: fences::executors(&sight.state),
            witnesses: witnesses.map(|member| member.name.clone()).collect(),
        }
    }

    fn coverage(&self, results: Vec<Look>) -> reach::Reach {
        reach::Reach::with_remotes(self.world(), results, &self.witnesses, &self.remotes)
    }

    fn world(&self) -> World<'_> {
        World { devices: &self.devices, topology: &self.topology, nodes: &self.nodes }
    }
}

/// Warnings for the status report. Nodes without any device are reported elsewhere.
pub fn warnings(sight: &Sight, looks: Vec<Look>, now: WallTime) -> Vec<HostWarning> {
    let fences = Setup::of(sight, now);
    let others = fences.nodes.len().saturating_sub(1);
    let reach = fences.coverage(looks);
    let covers = reach.covers.iter().filter(|cover| cover.is_configured());
    let mut all = covers.filter_map(|cover| {
        Some(HostWarning::FencingProblem {
            problem: cover.trouble(others)?,
            node: cover.target.clone(),
        })
    });
    let mut warnings: Vec<HostWarning> =
        all.by_ref().take(fences.nodes.len() + REMOTE_WARNINGS_MAX).collect();
    if let more @ 1.. = all.count() {
        warnings.push(HostWarning::MoreFencingProblems { count: more });
    }
    warnings
}

/// Encodes results for a peer.
fn encode(looks: &Vec<Look>) -> Result<Looks, Status> {
    let bytes = rmp_serde::to_vec_named(looks);
    bytes.map(|looks| Looks { looks }).map_err(|error| Status::internal(error.to_string()))
}

/// Decodes a peer's results.
fn decode(looks: &Looks) -> Result<Vec<Look>, Status> {
    rmp_serde::from_slice(&looks.looks).map_err(|error| Status::invalid_argument(error.to_string()))
}

#[tonic::async_trait]
impl FencingHandler for DeviceChecker {
    async fn check_devices(&self, devices: &[String]) -> Result<Looks, Status> {
        encode(&self.check_locally(devices).await?)
    }

    fn record_checks(&self, results: &Looks) -> Result<(), Status> {
        decode(results).map(|results| self.record(results))
    }

    async fn own_address(&self, request: NeighbourRequest) -> Result<NeighbourReply, Status> {
        run_blocking(move || Ok(arp_check::own_address(&request))).await
    }
}

impl DeviceChecker {
    /// Starts without results.
    pub fn new(inputs: Inputs, peers: Arc<Peers>, me: NodeId, registry: Registry) -> Self {
        Self { inputs, peers, me, registry, results: Arc::default() }
    }

    /// The latest results from all nodes.
    pub fn results(&self) -> Vec<Look> {
        self.results.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Records results, and tells the node which devices control the wrong host.
    fn record(&self, results: Vec<Look>) {
        let shown = results.iter().filter(|look| look.misleads || look.reply == Reply::On);
        let shown = shown.filter_map(|look| {
            let (device, misleads) = (look.device.clone(), look.misleads);
            Some(Shown { target: look.target.clone()?, device, misleads })
        });
        self.inputs.send(Input::Event(Event::DevicesLooked(shown.collect())));
        reach::learn(&mut self.results.lock().unwrap_or_else(PoisonError::into_inner), results);
    }

    /// Runs a check from the requested node, if any, and returns all results.
    pub async fn reply(&self, request: TryDevicesRequest) -> Result<TryDevicesReply, Status> {
        if !request.node.is_empty() {
            let node = NodeName::from(request.node.as_str());
            // A manual confirmation needs the power status of a node that is being fenced.
            match request.devices.is_empty() {
                true => self.unless_fencing(self.check_from(&node, request.devices)).await?,
                false => self.check_from(&node, request.devices).await?,
            }
        }
        let sight = self.sight().await?;
        let reach = Setup::of(&sight, now().wall).coverage(self.results());
        let json = serde_json::to_string(&reach).map_err(|e| Status::internal(e.to_string()))?;
        Ok(TryDevicesReply { json })
    }

    async fn sight(&self) -> Result<Sight, Status> {
        let sight = self.inputs.query(Sight::of).await;
        sight.ok_or_else(shutting_down)
    }

    /// Runs a check from a node, and broadcasts the results.
    async fn check_from(&self, node: &NodeName, devices: Vec<String>) -> Result<(), Status> {
        let sight = self.sight().await?;
        let unknown = || Status::not_found(format!("there is no node '{node}'"));
        let id = sight.state.node_named(node).ok_or_else(unknown)?.id;
        let request = async {
            match id == self.me {
                true => self.check_locally(&devices).await,
                false => decode(
                    self.peers
                        .connect(id)
                        .await?
                        .try_devices(PeerRequest { devices })
                        .await?
                        .get_ref(),
                ),
            }
        };
        let found = timeout(NODE_TIMEOUT, request).await;
        let found = found.map_err(|_| Status::deadline_exceeded("the device check timed out"))?;
        let found = found.map_err(|status| match status.code() {
            tonic::Code::Unimplemented => {
                Status::unimplemented("the node runs an older Rota without this check")
            }
            _ => status,
        })?;
        for Look { device, concerns, .. } in found.iter().filter(|look| !look.concerns.is_empty()) {
            tracing::warn!(%device, "{}", concerns.join("; "));
        }
        self.record(found.clone());
        self.broadcast(&sight, &found);
        for change in super::cleanup::cleanups(&sight.state.cib, &found) {
            // Fails without quorum; the next check repeats it.
            self.inputs.ask(Ask::Change(change)).await;
        }
        Ok(())
    }

    /// Aborts a check when fencing needs the devices, because BMCs have few sessions.
    async fn unless_fencing(
        &self,
        check: impl Future<Output = Result<(), Status>>,
    ) -> Result<(), Status> {
        let why = "the device check was skipped because a node is being fenced; try again";
        tokio::select! {
            result = check => result,
            () = self.fencing_begins() => Err(Status::aborted(why)),
        }
    }

    /// Returns when a fencing is under way that still may succeed.
    async fn fencing_begins(&self) {
        loop {
            let fencing = self.inputs.query(|node| node.doings().fencing).await;
            if fencing.is_none_or(|fencing| fencing.iter().any(|now| !now.stuck)) {
                return;
            }
            sleep(PREEMPT_POLL_INTERVAL).await;
        }
    }

    fn broadcast(&self, sight: &Sight, found: &Vec<Look>) {
        let Ok(looks) = encode(found) else { return };
        for &to in sight.state.view.members.keys().filter(|id| **id != self.me) {
            let (peers, looks) = (Arc::clone(&self.peers), looks.clone());
            tokio::spawn(async move {
                // Best effort: the next check sends new results.
                let sent = async { peers.connect(to).await?.hear_looks(looks).await };
                let _ = timeout(SCHEDULE_INTERVAL, sent).await;
            });
        }
    }

    /// Checks the devices concurrently, and the targets of each sequentially.
    async fn check_locally(&self, wanted: &[String]) -> Result<Vec<Look>, Status> {
        let sight = Arc::new(self.sight().await?);
        let wanted: BTreeSet<&str> = wanted.iter().map(String::as_str).collect();
        let (mut tasks, mut results) = (JoinSet::new(), Vec::new());
        for device in fences::devices(&sight.state, now().wall, &sight.zone) {
            if wanted.is_empty() || wanted.contains(&*device.id.0) {
                tasks.spawn(self.clone().check_device(Arc::clone(&sight), device));
            }
            if tasks.len() == CONCURRENT_CHECKS
                && let Some(ended) = tasks.join_next().await
            {
                results.push(ended.map_err(|error| Status::internal(error.to_string()))?);
            }
        }
        Ok(results.into_iter().chain(tasks.join_all().await).flatten().collect())
    }

    async fn check_device(self, sight: Arc<Sight>, device: Device) -> Vec<Look> {
        let names = sight.state.hosts().map(|host| &host.name);
        let mut targets: Vec<(Option<NodeName>, Text)> = names
            .filter_map(|name| Some((Some(name.clone()), device.targets.plug(name)?)))
            .collect();
        if targets.is_empty() {
            targets.push((None, Text::default()));
        }
        let node = sight.state.name_of(self.me).cloned().unwrap_or_else(|| "".into());
        let mut looks = Vec::new();
        for (target, plug) in targets {
            let params = device.params.clone().into();
            let call = DeviceCall { agent: device.agent.clone(), params, target, plug };
            let began = now();
            let queried =
                self.registry.look(&call, device.timeouts.status.min(QUERY_TIMEOUT)).await;
            let took = now().moment.since(began.moment);
            let was_off = queried.reply == Reply::Off;
            let reply = match device.shows_power() {
                true => self.judged(queried.reply, call.target.as_ref()).await,
                false => queried.reply,
            };
            looks.push(Look {
                misleads: was_off && reply != Reply::Off,
                node: node.clone(),
                device: device.id.clone(),
                at: began.wall,
                reply,
                target: call.target,
                took_ms: u64::try_from(took.as_millis()).unwrap_or(u64::MAX),
                round_trip_us: queried.round_trip.and_then(|t| u64::try_from(t.as_micros()).ok()),
                session: queried.session,
                concerns: queried.concerns,
            });
        }
        looks
    }

    /// A device that reports a running node as off controls another host.
    async fn judged(&self, reply: Reply, target: Option<&NodeName>) -> Reply {
        let Some(target) = target.filter(|_| reply == Reply::Off) else { return reply };
        let boot = || {
            let name = target.clone();
            self.inputs.query(move |node| {
                let id = node.state().node_named(&name)?.id;
                if node.state().remote(id).is_some() {
                    return node.remote_boot(id);
                }
                let row = node.hearing().rows.get(&id).filter(|_| !node.is_quiet(id))?;
                Some((row.incarnation.boot, LOSS_DETECTION_TIME))
            })
        };
        let Some((then, detection_time)) = boot().await.flatten() else { return reply };
        sleep(detection_time).await;
        reach::judged(reply, target, [Some(then), boot().await.flatten().map(|(later, _)| later)])
    }

    /// Schedules checks while this node is the DC.
    pub async fn run_periodic_checks(self) {
        let mut since: BTreeMap<DeviceId, (Device, WallTime)> = BTreeMap::new();
        let mut skipped: BTreeMap<NodeName, WallTime> = BTreeMap::new();
        loop {
            sleep(SCHEDULE_INTERVAL).await;
            let me = self.me;
            let query = self.inputs.query(move |node| {
                let leads = node.leader() == Some(me) && node.is_quorate();
                leads.then(|| Sight::of(node))
            });
            let Some(sight) = query.await else { return };
            let Some(sight) = sight else {
                // The new DC tracks configuration changes.
                since.clear();
                continue;
            };
            let now = now().wall;
            // Slow with thousands of resources, and this thread also carries peer messages.
            let is_busy = !sight.doings.is_empty();
            let Ok(mut fences) = spawn_blocking(move || Setup::of(&sight, now)).await else {
                return;
            };
            self.note_changes(&mut since, &fences.devices, now);
            if is_busy {
                continue;
            }
            skipped.retain(|_, until| *until > now);
            fences.nodes.retain(|node| !skipped.contains_key(&node.name));
            let since = since.iter().map(|(id, (_, since))| (id.clone(), *since)).collect();
            let turn = next_turn(fences.world(), &self.results(), &since, now);
            let Some(Turn { node, devices }) = turn else { continue };
            let devices = devices.iter().map(|id| id.0.to_string()).collect();
            let tried = self.unless_fencing(self.check_from(&node, devices)).await;
            if let Err(status) = tried
                && status.code() != tonic::Code::Aborted
            {
                tracing::info!(%node, "could not check the fence devices: {}", status.message());
                skipped.insert(node, WallTime(now.0 + SKIP_NODE_SECONDS));
            }
        }
    }

    /// Tracks when each device was last reconfigured. Results from before this node became DC count
    /// as current.
    fn note_changes(
        &self,
        since: &mut BTreeMap<DeviceId, (Device, WallTime)>,
        devices: &[Device],
        now: WallTime,
    ) {
        let looks = self.results();
        let ids: BTreeSet<_> = devices.iter().map(|device| &device.id).collect();
        since.retain(|id, _| ids.contains(id));
        for device in devices {
            let is_tried = || looks.iter().any(|look| look.device == device.id);
            let when = match since.get(&device.id) {
                Some((known, _)) if known == device => continue,
                None if is_tried() => WallTime::default(),
                Some(_) | None => now,
            };
            since.insert(device.id.clone(), (device.clone(), when));
        }
    }
}
