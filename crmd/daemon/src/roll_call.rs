//! The roll call of two nodes in the network of their fence devices ([`rota_fencing::roll_call`]), and its rehearsal
//! while all is well.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use rota_fencing::AttemptId;
use rota_fencing::roll_call::{ROUNDS, addresses, cut_off};
use rota_ids::{NodeId, Text};
use rota_node::sight::Sight;
use rota_node::{Event, fences};
use rota_segment::Segment;
use rota_wire::peer::{NeighbourReply, NeighbourRequest};
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

use crate::node_loop::{Input, Inputs, now};
use crate::peers::Peers;

/// How often it is rehearsed: addresses change without a word.
const REHEARSED_EVERY: Duration = Duration::from_secs(5);

const SILENT: &str = "one of them, or the other host, does not answer ARP";

/// Those who are called.
#[derive(Clone)]
struct Roll {
    rival: NodeId,
    /// The devices as the configuration names them.
    named: BTreeSet<Text>,
    devices: BTreeSet<Ipv4Addr>,
    /// The devices and the rival.
    all: Vec<Ipv4Addr>,
    /// When all of them answered, unless a rehearsal has failed since.
    whole_at: Option<Instant>,
}

/// What this host knows of it. Clones are the same.
#[derive(Clone)]
pub struct RollCall {
    inputs: Inputs,
    roll: Arc<Mutex<Option<Roll>>>,
}

/// Tells the other one of two where this host is among the devices.
pub fn answer(asked: &NeighbourRequest) -> NeighbourReply {
    let devices: Vec<Ipv4Addr> = asked.of.iter().copied().map(Into::into).collect();
    NeighbourReply { address: Segment::of(&devices).map(|segment| segment.own_address().into()) }
}

impl RollCall {
    /// Rehearses from now on, whenever two vote.
    pub fn start(inputs: Inputs, peers: Arc<Peers>, me: NodeId) -> Self {
        let new = Self { inputs, roll: Arc::default() };
        tokio::spawn(new.clone().keep_rehearsing(peers, me));
        new
    }

    /// Calls the roll, if that was rehearsed with these very devices. Who is cut off comes in as an event.
    pub fn call(&self, race: AttemptId, rival: NodeId, devices: &BTreeSet<Text>) {
        let fits = |roll: &Roll| roll.rival == rival && roll.named == *devices;
        let Some(roll) = self.roll().clone().filter(fits) else { return };
        let inputs = self.inputs.clone();
        spawn_blocking(move || {
            // Through an interface that is gone, or takes no frame, nobody answers.
            let mut segment = Segment::of(&roll.all);
            let mut round = || segment.as_mut()?.call(&roll.all).ok();
            let rounds = std::array::from_fn(|_| round().unwrap_or_default());
            let who = cut_off(&rounds, &roll.devices, roll.whole_at.map(|at| at.elapsed()));
            tracing::info!(answered = ?rounds, cut_off = ?who, "roll call among the fence devices");
            if let Some(who) = who {
                inputs.send(Input::Event(Event::CutOff { race, who }));
            }
        });
    }

    fn roll(&self) -> MutexGuard<'_, Option<Roll>> {
        self.roll.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn keep_rehearsing(self, peers: Arc<Peers>, me: NodeId) {
        let mut told = None;
        loop {
            sleep(REHEARSED_EVERY).await;
            let pair = self.inputs.look(move |node, _| {
                let mut others = node.members().voters;
                let are_two = others.remove(&me) && others.len() == 1 && node.is_quorate();
                Some((others.pop_first().filter(|_| are_two)?, Sight::of(node)))
            });
            let Some((rival, sight)) = pair.await.flatten() else { continue };
            let Ok(found) = timeout(REHEARSED_EVERY, rehearse(&peers, rival, sight)).await else {
                continue;
            };
            let news = found
                .as_ref()
                .map_err(|why| *why)
                .and_then(|roll| roll.whole_at.map(drop).ok_or(SILENT));
            match news {
                _ if told.replace(news) == Some(news) => {}
                Ok(()) => tracing::info!("the roll call among the fence devices works"),
                Err(why) => tracing::info!("there is no roll call among the fence devices: {why}"),
            }
            let mut roll = self.roll();
            *roll = found.ok().or_else(|| roll.take().map(|old| Roll { whole_at: None, ..old }));
        }
    }
}

async fn rehearse(peers: &Peers, rival: NodeId, sight: Sight) -> Result<Roll, &'static str> {
    let named = move || addresses(&fences::devices(&sight.state, now().wall, &sight.zone));
    let named = spawn_blocking(named).await.ok().flatten().filter(|named| !named.is_empty());
    let named = named.ok_or("there is none, or one has no 'ip'")?;
    let mut devices = BTreeSet::new();
    for name in &named {
        devices.insert(resolve(name).await.ok_or("one has not exactly one address, of IPv4")?);
    }
    let asked = NeighbourRequest { of: devices.iter().copied().map(Into::into).collect() };
    let reply = async { peers.call(rival).await?.neighbour(asked).await };
    let reply = reply.await.map_err(|_| "the other host cannot be asked")?.into_inner();
    let apart = "they are not in one Ethernet with both hosts";
    let other = reply.address.map(Ipv4Addr::from).filter(|other| !devices.contains(other));
    let all: Vec<Ipv4Addr> = devices.iter().copied().chain([other.ok_or(apart)?]).collect();
    let called = spawn_blocking(move || {
        let mut segment = Segment::of(&all).ok_or(apart)?;
        let counts = (0..ROUNDS).filter_map(|_| Some(segment.call(&all).ok()?.len()));
        let most = counts.max().filter(|most| *most > 0).ok_or(SILENT)?;
        let whole_at = (most == all.len()).then(Instant::now);
        Ok(Roll { rival, named, devices, all, whole_at })
    });
    called.await.map_err(|_| "the daemon is about to end")?
}

/// To a device with several addresses there may be a way that nobody calls.
async fn resolve(name: &str) -> Option<Ipv4Addr> {
    let mut found: BTreeSet<_> = tokio::net::lookup_host((name, 0)).await.ok()?.collect();
    match found.pop_first()? {
        SocketAddr::V4(only) if found.is_empty() => Some(*only.ip()),
        SocketAddr::V4(_) | SocketAddr::V6(_) => None,
    }
}
