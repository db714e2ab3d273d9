//! Who could fence whom: fence devices are tried from every node, when people ask for it, and rarely
//! by themselves. Nothing is switched.
//!
//! The DC gives the turns ([`rota_fencing::reach::next_turn`]); what is found is told to all nodes, so
//! that each can say it. None of it goes through the log. The DC leaves out devices that show a node off
//! which is heard.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use rota_fencing::reach::{self, Look, Turn, World, next_turn};
use rota_fencing::{Device, DeviceId, Executor, Reply, Topology};
use rota_fencing_devices::{DeviceCall, Registry};
use rota_ids::{NodeId, NodeName, Text, WallTime};
use rota_node::sight::Sight;
use rota_node::{Ask, Event, Shown, fences};
use rota_wire::admin::{TryDevicesReply, TryDevicesRequest};
use rota_wire::peer::{Looks, TryDevicesRequest as AskPeer};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tonic::Status;

use crate::mended::forgiven;
use crate::node_loop::{Input, Inputs, now};
use crate::peers::Peers;

/// How often the DC looks whether it is time for somebody to try something.
const TURN_EVERY: Duration = Duration::from_secs(5);

/// How long one device may take to say whether a host is on. `fence_ipmilan` needs 17 s for some BMCs.
const LOOK_MAX: Duration = Duration::from_secs(40);

/// How long all devices of a node may take: some have many hosts, which are asked for one by one.
const NODE_MAX: Duration = Duration::from_secs(180);

/// How often a trial looks whether a fencing has begun, to which it gives way.
const GIVE_WAY_EVERY: Duration = Duration::from_millis(250);

/// How long after it was lost a node may still count as heard.
const LOSS_NOTICED: Duration = Duration::from_secs(2);

/// Seconds for which a node that cannot be asked has no turn: it may run an older version.
const UNASKABLE: i64 = 600;

/// What this host knows of it. Clones are the same.
#[derive(Clone)]
pub struct Reach {
    inputs: Inputs,
    peers: Arc<Peers>,
    me: NodeId,
    registry: Registry,
    looks: Arc<Mutex<Vec<Look>>>,
}

/// The configuration of fencing, and who is there.
struct Fences {
    devices: Vec<Device>,
    topology: Topology,
    nodes: Vec<Executor>,
}

impl Fences {
    fn of(sight: &Sight, now: WallTime) -> Self {
        Self {
            devices: fences::devices(&sight.state, now, &sight.zone),
            topology: fences::topology(&sight.state),
            nodes: fences::executors(&sight.state),
        }
    }

    fn world(&self) -> World<'_> {
        World { devices: &self.devices, topology: &self.topology, nodes: &self.nodes }
    }
}

/// What people should know of it. Nodes without any device have a warning of their own.
pub fn warnings(sight: &Sight, looks: Vec<Look>, now: WallTime) -> Vec<Text> {
    let fences = Fences::of(sight, now);
    let others = fences.nodes.len().saturating_sub(1);
    let reach = reach::Reach::new(fences.world(), looks);
    let covers =
        reach.covers.iter().filter(|cover| !cover.devices.is_empty() || !cover.flaws.is_empty());
    covers.filter_map(|cover| cover.trouble(others)).collect()
}

/// What was found, as it travels.
///
/// # Errors
/// None in practice: all fields can be encoded.
pub fn encode(looks: &Vec<Look>) -> Result<Looks, Status> {
    let bytes = rmp_serde::to_vec_named(looks);
    bytes.map(|looks| Looks { looks }).map_err(|error| Status::internal(error.to_string()))
}

/// The same, read again.
///
/// # Errors
/// When a newer version has found something that this one does not know.
pub fn decode(looks: &Looks) -> Result<Vec<Look>, Status> {
    rmp_serde::from_slice(&looks.looks).map_err(|error| Status::invalid_argument(error.to_string()))
}

impl Reach {
    /// Nothing is known yet.
    pub fn new(inputs: Inputs, peers: Arc<Peers>, me: NodeId, registry: Registry) -> Self {
        Self { inputs, peers, me, registry, looks: Arc::default() }
    }

    /// All that is known.
    pub fn looks(&self) -> Vec<Look> {
        self.looks.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Takes in what somebody found.
    pub fn learn(&self, news: Vec<Look>) {
        let shown = news.iter().filter(|look| look.misleads || look.reply == Reply::On);
        let shown = shown.filter_map(|look| {
            let (device, misleads) = (look.device.clone(), look.misleads);
            Some(Shown { target: look.target.clone()?, device, misleads })
        });
        self.inputs.send(Input::Event(Event::DevicesLooked(shown.collect())));
        reach::learn(&mut self.looks.lock().unwrap_or_else(PoisonError::into_inner), news);
    }

    /// Answers the command line: has a node try devices, if one is named, and says what is known.
    ///
    /// # Errors
    /// When the node cannot be asked.
    pub async fn answer(&self, asked: TryDevicesRequest) -> Result<TryDevicesReply, Status> {
        if !asked.node.is_empty() {
            self.try_from(&NodeName::from(asked.node.as_str()), asked.devices).await?;
        }
        let sight = self.sight().await?;
        let reach = reach::Reach::new(Fences::of(&sight, now().wall).world(), self.looks());
        let json = serde_json::to_string(&reach).map_err(|e| Status::internal(e.to_string()))?;
        Ok(TryDevicesReply { json })
    }

    async fn sight(&self) -> Result<Sight, Status> {
        let sight = self.inputs.look(|node, _| Sight::of(node)).await;
        sight.ok_or_else(|| Status::unavailable("the daemon is about to end"))
    }

    /// Has a node try devices, and tells all others what it found.
    async fn try_from(&self, node: &NodeName, devices: Vec<String>) -> Result<(), Status> {
        let sight = self.sight().await?;
        let unknown = || Status::not_found(format!("there is no node '{node}'"));
        let id = sight.state.node_named(node).ok_or_else(unknown)?.id;
        let asked = async {
            match id == self.me {
                true => self.try_here(&devices).await,
                false => decode(
                    self.peers.call(id).await?.try_devices(AskPeer { devices }).await?.get_ref(),
                ),
            }
        };
        let found = tokio::select! {
            found = timeout(NODE_MAX, asked) => found,
            () = self.fencing_begins() => {
                return Err(Status::aborted("a node is being fenced, which has precedence; try again"));
            }
        };
        let found = found.map_err(|_| Status::deadline_exceeded("its devices take too long"))?;
        let found = found.map_err(|status| match status.code() {
            tonic::Code::Unimplemented => Status::unimplemented("it runs an older Rota"),
            _ => status,
        })?;
        for Look { device, concerns, .. } in found.iter().filter(|look| !look.concerns.is_empty()) {
            tracing::warn!(%device, "{}", concerns.join("; "));
        }
        self.learn(found.clone());
        self.tell(&sight, &found);
        for change in forgiven(&sight.state.cib, &found) {
            // Refused without a quorum; the next trial says it again.
            self.inputs.ask(Ask::Change(change)).await;
        }
        Ok(())
    }

    /// Returns when a fencing is under way that still may succeed.
    async fn fencing_begins(&self) {
        loop {
            let fencing = self.inputs.look(|node, _| node.doings().fencing).await;
            if fencing.is_none_or(|fencing| fencing.iter().any(|now| !now.stuck)) {
                return;
            }
            sleep(GIVE_WAY_EVERY).await;
        }
    }

    fn tell(&self, sight: &Sight, found: &Vec<Look>) {
        let Ok(looks) = encode(found) else { return };
        for &to in sight.state.view.members.keys().filter(|id| **id != self.me) {
            let (peers, looks) = (Arc::clone(&self.peers), looks.clone());
            tokio::spawn(async move {
                // Who misses it, or does not understand it, knows less until the next time.
                let told = async { peers.call(to).await?.hear_looks(looks).await };
                let _ = timeout(TURN_EVERY, told).await;
            });
        }
    }

    /// Tries devices from this host, all at once; each for one node after the other.
    ///
    /// # Errors
    /// When the daemon is about to end.
    pub async fn try_here(&self, wanted: &[String]) -> Result<Vec<Look>, Status> {
        let sight = self.sight().await?;
        let mut trials = JoinSet::new();
        for device in fences::devices(&sight.state, now().wall, &sight.zone) {
            let is_wanted = wanted.is_empty() || wanted.iter().any(|id| *id == *device.id.0);
            if is_wanted {
                trials.spawn(self.clone().try_device(sight.clone(), device));
            }
        }
        Ok(trials.join_all().await.into_iter().flatten().collect())
    }

    async fn try_device(self, sight: Sight, device: Device) -> Vec<Look> {
        let names = sight.state.roster.values().map(|member| &member.name);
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
            let looked = self.registry.look(&call, device.timeouts.status.min(LOOK_MAX)).await;
            let took = now().moment.since(began.moment);
            let was_off = looked.reply == Reply::Off;
            let reply = match device.shows_power() {
                true => self.judged(looked.reply, call.target.as_ref()).await,
                false => looked.reply,
            };
            looks.push(Look {
                misleads: was_off && reply != Reply::Off,
                node: node.clone(),
                device: device.id.clone(),
                at: began.wall,
                reply,
                target: call.target,
                took_ms: u64::try_from(took.as_millis()).unwrap_or(u64::MAX),
                round_trip_us: looked.round_trip.and_then(|t| u64::try_from(t.as_micros()).ok()),
                session: looked.session,
                concerns: looked.concerns,
            });
        }
        looks
    }

    /// A device that shows a node off which is there does not switch that node.
    async fn judged(&self, reply: Reply, target: Option<&NodeName>) -> Reply {
        let Some(target) = target.filter(|_| reply == Reply::Off) else { return reply };
        let boot = || {
            let name = target.clone();
            self.inputs.look(move |node, _| {
                let id = node.state().node_named(&name)?.id;
                let row = node.hearing().rows.get(&id).filter(|_| !node.is_quiet(id))?;
                Some(row.incarnation.boot)
            })
        };
        let then = boot().await.flatten();
        sleep(LOSS_NOTICED).await;
        reach::judged(reply, target, [then, boot().await.flatten()])
    }

    /// While this node is the DC, gives one node after the other its turn.
    pub async fn keep_looking(self) {
        let mut since: BTreeMap<DeviceId, (Device, WallTime)> = BTreeMap::new();
        let mut unaskable: BTreeMap<NodeName, WallTime> = BTreeMap::new();
        loop {
            sleep(TURN_EVERY).await;
            let me = self.me;
            let look = self.inputs.look(move |node, _| {
                let leads = node.leader() == Some(me) && node.is_quorate();
                leads.then(|| Sight::of(node))
            });
            let Some(sight) = look.await else { return };
            let Some(sight) = sight else {
                // Whoever leads now sees what changes.
                since.clear();
                continue;
            };
            let now = now().wall;
            // With thousands of resources it takes a while, and peers are answered here, too.
            let mut fences = tokio::task::block_in_place(|| Fences::of(&sight, now));
            self.note_changes(&mut since, &fences.devices, now);
            if !sight.doings.is_empty() {
                continue;
            }
            unaskable.retain(|_, until| *until > now);
            fences.nodes.retain(|node| !unaskable.contains_key(&node.name));
            let since = since.iter().map(|(id, (_, since))| (id.clone(), *since)).collect();
            let turn = next_turn(fences.world(), &self.looks(), &since, now);
            let Some(Turn { node, devices }) = turn else { continue };
            let devices = devices.iter().map(|id| id.0.to_string()).collect();
            let tried = self.try_from(&node, devices).await;
            if let Err(status) = tried
                && status.code() != tonic::Code::Aborted
            {
                tracing::info!(%node, "cannot try fence devices: {}", status.message());
                unaskable.insert(node, WallTime(now.0 + UNASKABLE));
            }
        }
    }

    /// Remembers since when devices are what they are. What was tried under an earlier DC counts as
    /// tried as it is.
    fn note_changes(
        &self,
        since: &mut BTreeMap<DeviceId, (Device, WallTime)>,
        devices: &[Device],
        now: WallTime,
    ) {
        let looks = self.looks();
        since.retain(|id, _| devices.iter().any(|device| device.id == *id));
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
