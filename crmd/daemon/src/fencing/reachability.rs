//! Checks which nodes could fence which, by querying the power status of every device from every
//! node.
//!
//! Checks run on request, and periodically as the DC schedules them
//! ([`rota_fencing::coverage::next_due_checks`]). Results are sent to all members outside the Raft log. The
//! DC stops using a device that reports a running node as off.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use rota_engine::status_snapshot::StatusSnapshot;
use rota_engine::{ClientRequest, Input, ObservedPowerStatus, fences, recorded_rejection};
use rota_fencing::coverage::{self, CoverageInputs, DeviceCheck, DueChecks, next_due_checks};
use rota_fencing::{Device, DeviceId, Executor, Reply, Topology};
use rota_fencing_devices::{DeviceCall, Registry};
use rota_rpc::admin::{TryDevicesReply, TryDevicesRequest};
use rota_rpc::peer::{
    DeviceChecks, NeighbourReply, NeighbourRequest, TryDevicesRequest as PeerRequest,
};
use rota_types::{NodeId, NodeName, Text, WallTime};
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::{sleep, timeout};
use tonic::Status;

use crate::fencing::arp_check;
use crate::inputs::{InputSender, LoopInput};
use crate::peer::connections::PeerConnections;
use crate::peer::server::FencingHandler;
use crate::rpc::{run_blocking, shutting_down_error};
use crate::warning::HostWarning;
use rota_host::clock::now;

/// How often the DC looks for a check that is due.
const SCHEDULE_INTERVAL: Duration = Duration::from_secs(5);

/// The timeout of one power status query. `fence_ipmilan` needs 17 s with some BMCs.
const QUERY_TIMEOUT: Duration = Duration::from_secs(40);

/// The timeout for all device queries from one node, which queries each device's targets sequentially.
const NODE_TIMEOUT: Duration = Duration::from_secs(180);

/// How often a running device check polls for real fencing, which aborts the check.
const PREEMPT_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// How long a lost node may still appear reachable.
const LOSS_DETECTION_TIME: Duration = Duration::from_secs(2);

/// How long to skip a node that could not run a check. It may run an older release.
const SKIP_NODE_SECONDS: i64 = 600;

/// How many devices are checked at once. Each check may be a process.
const CONCURRENT_CHECKS: usize = 64;

/// Caps the fencing warnings for remote nodes, so that a BMC network outage does not flood the status.
const REMOTE_WARNINGS_MAX: usize = 5;

/// Runs device checks and holds their results. Clones share state.
#[derive(Clone)]
pub struct DeviceChecker {
    inputs: InputSender,
    peers: Arc<PeerConnections>,
    me: NodeId,
    registry: Registry,
    results: Arc<Mutex<Vec<DeviceCheck>>>,
}

/// The fencing configuration and the online nodes.
pub(super) struct FencingSetup {
    pub devices: Vec<Device>,
    topology: Topology,
    pub nodes: Vec<Executor>,
    witnesses: Vec<NodeName>,
    remotes: Vec<NodeName>,
}

impl FencingSetup {
    pub fn from_snapshot(snapshot: &StatusSnapshot, now: WallTime) -> Self {
        let witnesses =
            snapshot.state.roster.values().filter(|it| snapshot.state.is_witness(it.id));
        let remotes = snapshot
            .state
            .remotes()
            .filter(|it| it.kind.parent().is_none() && snapshot.state.is_online(it.node.id));
        Self {
            remotes: remotes.map(|it| it.node.name.clone()).collect(),
            devices: fences::devices(&snapshot.state, now, &snapshot.zone),
            topology: fences::topology(&snapshot.state),
            nodes: fences::executors(&snapshot.state),
            witnesses: witnesses.map(|member| member.name.clone()).collect(),
        }
    }

    pub fn coverage(&self, results: Vec<DeviceCheck>) -> coverage::CoverageReport {
        coverage::CoverageReport::with_remotes(
            self.fencing_context(),
            results,
            &self.witnesses,
            &self.remotes,
        )
    }

    fn fencing_context(&self) -> CoverageInputs<'_> {
        CoverageInputs { devices: &self.devices, topology: &self.topology, nodes: &self.nodes }
    }
}

/// Status warnings about nodes whose fence devices have problems. Nodes without a device are reported elsewhere.
pub fn coverage_warnings(
    snapshot: &StatusSnapshot,
    checks: Vec<DeviceCheck>,
    now: WallTime,
) -> Vec<HostWarning> {
    let setup = FencingSetup::from_snapshot(snapshot, now);
    let others = setup.nodes.len().saturating_sub(1);
    let reach = setup.coverage(checks);
    let covers = reach.covers.iter().filter(|cover| cover.is_configured());
    let mut all = covers.filter_map(|cover| {
        Some(HostWarning::FencingProblem {
            problem: cover.describe_problem(others)?,
            node: cover.target.clone(),
        })
    });
    let mut warnings: Vec<HostWarning> =
        all.by_ref().take(setup.nodes.len() + REMOTE_WARNINGS_MAX).collect();
    if let more @ 1.. = all.count() {
        warnings.push(HostWarning::MoreFencingProblems { count: more });
    }
    warnings
}

/// Encodes fence device check results for sending to a peer.
fn encode_checks(checks: &Vec<DeviceCheck>) -> Result<DeviceChecks, Status> {
    let bytes = rmp_serde::to_vec_named(checks);
    bytes.map(|checks| DeviceChecks { checks }).map_err(|error| Status::internal(error.to_string()))
}

/// Decodes the fence device check results that a peer sent.
fn decode_checks(checks: &DeviceChecks) -> Result<Vec<DeviceCheck>, Status> {
    rmp_serde::from_slice(&checks.checks)
        .map_err(|error| Status::invalid_argument(error.to_string()))
}

#[tonic::async_trait]
impl FencingHandler for DeviceChecker {
    async fn check_devices(&self, devices: &[String]) -> Result<DeviceChecks, Status> {
        encode_checks(&self.check_locally(devices).await?)
    }

    fn record_checks(&self, results: &DeviceChecks) -> Result<(), Status> {
        decode_checks(results).map(|results| self.record(results))
    }

    async fn own_address(&self, request: NeighbourRequest) -> Result<NeighbourReply, Status> {
        run_blocking(move || Ok(arp_check::own_address(&request))).await
    }
}

impl DeviceChecker {
    /// Creates a fence device checker that has no results yet.
    pub fn new(
        inputs: InputSender,
        peers: Arc<PeerConnections>,
        me: NodeId,
        registry: Registry,
    ) -> Self {
        Self { inputs, peers, me, registry, results: Arc::default() }
    }

    /// The latest fence device check results from all nodes.
    pub fn results(&self) -> Vec<DeviceCheck> {
        self.results.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Records results, and tells the node which devices control the wrong host.
    fn record(&self, results: Vec<DeviceCheck>) {
        let observations =
            results.iter().filter(|check| check.controls_wrong_host || check.reply == Reply::On);
        let observations = observations.filter_map(|check| {
            let (device, controls_wrong_host) = (check.device.clone(), check.controls_wrong_host);
            Some(ObservedPowerStatus { target: check.target.clone()?, device, controls_wrong_host })
        });
        self.inputs.send(LoopInput::Node(Input::PowerStatus(observations.collect())));
        coverage::merge_checks(
            &mut self.results.lock().unwrap_or_else(PoisonError::into_inner),
            results,
        );
    }

    /// Runs a check from the requested node, if any, and returns all results.
    pub async fn handle_request(
        &self,
        request: TryDevicesRequest,
    ) -> Result<TryDevicesReply, Status> {
        if !request.node.is_empty() {
            let node = NodeName::from(request.node.as_str());
            // Named devices are checked even during fencing: manual confirmation needs the power status.
            match request.devices.is_empty() {
                true => self.abort_on_fencing(self.check_from_node(&node, request.devices)).await?,
                false => self.check_from_node(&node, request.devices).await?,
            }
        }
        let snapshot = self.status_snapshot().await?;
        let reach = FencingSetup::from_snapshot(&snapshot, now().wall).coverage(self.results());
        let json = serde_json::to_string(&reach).map_err(|e| Status::internal(e.to_string()))?;
        Ok(TryDevicesReply { json })
    }

    async fn status_snapshot(&self) -> Result<StatusSnapshot, Status> {
        let snapshot = self.inputs.query(StatusSnapshot::capture).await;
        snapshot.ok_or_else(shutting_down_error)
    }

    /// Runs a check from a node, and broadcasts the results.
    async fn check_from_node(&self, node: &NodeName, devices: Vec<String>) -> Result<(), Status> {
        let snapshot = self.status_snapshot().await?;
        let unknown = || Status::not_found(format!("there is no node '{node}'"));
        let id = snapshot.state.node_named(node).ok_or_else(unknown)?.id;
        let request = async {
            match id == self.me {
                true => self.check_locally(&devices).await,
                false => decode_checks(
                    self.peers
                        .connect(id)
                        .await?
                        .try_devices(PeerRequest { devices })
                        .await?
                        .get_ref(),
                ),
            }
        };
        let results = timeout(NODE_TIMEOUT, request).await;
        let results =
            results.map_err(|_| Status::deadline_exceeded("the device check timed out"))??;
        for DeviceCheck { device, warnings, .. } in
            results.iter().filter(|check| !check.warnings.is_empty())
        {
            tracing::warn!(%device, "{}", warnings.join("; "));
        }
        self.record(results.clone());
        self.broadcast(&snapshot, &results);
        for change in super::cleanup::failure_cleanups(&snapshot.state.cib, &results) {
            // The cleanup fails without quorum; the next device check retries it.
            self.inputs.submit(ClientRequest::Change(change)).await;
        }
        Ok(())
    }

    /// Aborts a check when fencing needs the devices, because BMCs have few sessions.
    async fn abort_on_fencing(
        &self,
        check: impl Future<Output = Result<(), Status>>,
    ) -> Result<(), Status> {
        let why = "the device check was skipped because a node is being fenced; try again";
        tokio::select! {
            result = check => result,
            () = self.await_fencing_start() => Err(Status::aborted(why)),
        }
    }

    /// Completes as soon as a fencing operation that may still succeed is in progress.
    async fn await_fencing_start(&self) {
        loop {
            let fencing = self.inputs.query(|node| node.pending_actions().fencing).await;
            if fencing.is_none_or(|fencing| fencing.iter().any(|now| !now.is_blocked)) {
                return;
            }
            sleep(PREEMPT_POLL_INTERVAL).await;
        }
    }

    fn broadcast(&self, snapshot: &StatusSnapshot, results: &Vec<DeviceCheck>) {
        let Ok(checks) = encode_checks(results) else { return };
        for &to in snapshot.state.view.members.keys().filter(|id| **id != self.me) {
            let (peers, checks) = (Arc::clone(&self.peers), checks.clone());
            tokio::spawn(async move {
                // Best effort: the next check sends new results.
                let sent = async { peers.connect(to).await?.hear_looks(checks).await };
                let _ = timeout(SCHEDULE_INTERVAL, sent).await;
            });
        }
    }

    /// Checks the devices concurrently, and the targets of each sequentially.
    async fn check_locally(&self, device_ids: &[String]) -> Result<Vec<DeviceCheck>, Status> {
        let snapshot = Arc::new(self.status_snapshot().await?);
        let device_ids: BTreeSet<&str> = device_ids.iter().map(String::as_str).collect();
        let (mut tasks, mut results) = (JoinSet::new(), Vec::new());
        for device in fences::devices(&snapshot.state, now().wall, &snapshot.zone) {
            if device_ids.is_empty() || device_ids.contains(&*device.id.0) {
                tasks.spawn(self.clone().check_device(Arc::clone(&snapshot), device));
            }
            if tasks.len() == CONCURRENT_CHECKS
                && let Some(ended) = tasks.join_next().await
            {
                results.push(ended.map_err(|error| Status::internal(error.to_string()))?);
            }
        }
        Ok(results.into_iter().chain(tasks.join_all().await).flatten().collect())
    }

    async fn check_device(self, snapshot: Arc<StatusSnapshot>, device: Device) -> Vec<DeviceCheck> {
        let names = snapshot.state.fenceable_hosts().map(|host| &host.name);
        let mut targets: Vec<(Option<NodeName>, Text)> = names
            .filter_map(|name| Some((Some(name.clone()), device.targets.plug(name)?)))
            .collect();
        if targets.is_empty() {
            targets.push((None, Text::default()));
        }
        let node = snapshot.state.name_of(self.me).cloned().unwrap_or_else(|| "".into());
        let mut checks = Vec::new();
        let resolved = match recorded_rejection(&snapshot.state.cib, &device.id) {
            Some(reply) => Err(reply),
            None => super::secrets::resolve(&device.id.to_string(), device.params.clone()).await,
        };
        for (target, plug) in targets {
            let params = resolved.clone().unwrap_or_default();
            let call = DeviceCall { agent: device.agent.clone(), params, target, plug };
            let started = now();
            let queried = match &resolved {
                Ok(_) => {
                    self.registry.preflight(&call, device.timeouts.status.min(QUERY_TIMEOUT)).await
                }
                Err(reply) => reply.clone().into(),
            };
            let elapsed = now().moment.since(started.moment);
            let was_off = queried.reply == Reply::Off;
            let reply = match device.reports_power_state() {
                true => self.verify_off_reply(queried.reply, call.target.as_ref()).await,
                false => queried.reply,
            };
            checks.push(DeviceCheck {
                controls_wrong_host: was_off && reply != Reply::Off,
                node: node.clone(),
                device: device.id.clone(),
                at: started.wall,
                reply,
                target: call.target,
                took_ms: u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX),
                round_trip_us: queried.round_trip.and_then(|t| u64::try_from(t.as_micros()).ok()),
                session: queried.session,
                warnings: queried.warnings,
            });
        }
        checks
    }

    /// Rejects an "off" reply if the target node is still running, which means that the device controls another host.
    async fn verify_off_reply(&self, reply: Reply, target: Option<&NodeName>) -> Reply {
        let Some(target) = target.filter(|_| reply == Reply::Off) else { return reply };
        let boot = || {
            let name = target.clone();
            self.inputs.query(move |node| {
                let id = node.state().node_named(&name)?.id;
                if node.state().remote(id).is_some() {
                    return node.remote_boot(id);
                }
                let row = node
                    .reachability()
                    .rows
                    .get(&id)
                    .filter(|_| !node.has_missed_heartbeats(id))?;
                Some((row.incarnation.boot, LOSS_DETECTION_TIME))
            })
        };
        let Some((boot_before, detection_time)) = boot().await.flatten() else { return reply };
        sleep(detection_time).await;
        coverage::reject_false_off(
            reply,
            target,
            [Some(boot_before), boot().await.flatten().map(|(later, _)| later)],
        )
    }

    /// Schedules checks while this node is the DC.
    pub async fn run_periodic_checks(self) {
        let mut configured_at: BTreeMap<DeviceId, (Device, WallTime)> = BTreeMap::new();
        let mut skipped: BTreeMap<NodeName, WallTime> = BTreeMap::new();
        loop {
            sleep(SCHEDULE_INTERVAL).await;
            let me = self.me;
            let query = self.inputs.query(move |node| {
                let is_dc = node.leader() == Some(me) && node.is_quorate();
                is_dc.then(|| StatusSnapshot::capture(node))
            });
            let Some(snapshot) = query.await else { return };
            let Some(snapshot) = snapshot else {
                // This node is not the DC, so it stops tracking device configuration changes.
                configured_at.clear();
                continue;
            };
            let now = now().wall;
            // Build the setup on a blocking thread: it is slow for large CIBs and would delay peer messages.
            let is_busy = !snapshot.pending.is_empty();
            let Ok(mut setup) =
                spawn_blocking(move || FencingSetup::from_snapshot(&snapshot, now)).await
            else {
                return;
            };
            self.track_device_changes(&mut configured_at, &setup.devices, now);
            if is_busy {
                continue;
            }
            skipped.retain(|_, until| *until > now);
            setup.nodes.retain(|node| !skipped.contains_key(&node.name));
            let configured_at = configured_at
                .iter()
                .map(|(id, (_, configured_at))| (id.clone(), *configured_at))
                .collect();
            let turn =
                next_due_checks(setup.fencing_context(), &self.results(), &configured_at, now);
            let Some(DueChecks { node, devices }) = turn else { continue };
            let devices = devices.iter().map(|id| id.0.to_string()).collect();
            let result = self.abort_on_fencing(self.check_from_node(&node, devices)).await;
            if let Err(status) = result
                && status.code() != tonic::Code::Aborted
            {
                tracing::info!(%node, "could not check the fence devices: {}", status.message());
                skipped.insert(node, WallTime(now.0 + SKIP_NODE_SECONDS));
            }
        }
    }

    /// Tracks when each device was last reconfigured. Results from before this node became DC count
    /// as current.
    fn track_device_changes(
        &self,
        configured_at: &mut BTreeMap<DeviceId, (Device, WallTime)>,
        devices: &[Device],
        now: WallTime,
    ) {
        let checks = self.results();
        let ids: BTreeSet<_> = devices.iter().map(|device| &device.id).collect();
        configured_at.retain(|id, _| ids.contains(id));
        for device in devices {
            let is_tried = || checks.iter().any(|check| check.device == device.id);
            let when = match configured_at.get(&device.id) {
                Some((known, _)) if known == device => continue,
                None if is_tried() => WallTime::default(),
                Some(_) | None => now,
            };
            configured_at.insert(device.id.clone(), (device.clone(), when));
        }
    }
}
