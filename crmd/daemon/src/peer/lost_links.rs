//! Publishes the peers that this node misses on some of its links, so that the scheduler can move addresses.

use std::net::IpAddr;
use std::sync::{Arc, Weak};
use std::time::Duration;

use nix::ifaddrs::getifaddrs;
use nix::sys::socket::SockaddrStorage;
use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_cib::query::node_uuid;
use rota_cib::{LOST_LINKS_ATTRIBUTE, LostLink};
use rota_engine::ClientRequest;
use rota_engine::entry::Roster;
use rota_engine::links::address_on_link;
use rota_membership::{LinkState, LinkStatus, PeerStatus};
use rota_membership_net::Handle;
use rota_types::{LinkId, NodeId, Text};
use tokio::sync::Notify;

use crate::inputs::InputSender;

const SAMPLE_INTERVAL: Duration = Duration::from_millis(500);

/// How many samples in a row must agree. That outlasts a bond's failover, and the spread between the timeouts of
/// several peers when a switch fails.
const EQUAL_SAMPLES: usize = 3;

/// The task that keeps the attribute current. It sleeps while no link is lost.
pub struct LostLinkPublisher(Arc<Notify>);

impl LostLinkPublisher {
    /// Starts the task. Must be called within the runtime.
    pub fn start(inputs: InputSender, heartbeat: Weak<Handle>, me: NodeId) -> Self {
        let changed = Arc::new(Notify::new());
        let signal = Arc::clone(&changed);
        tokio::spawn(async move {
            while publish_until_healthy(&inputs, &heartbeat, me).await.is_some() {
                signal.notified().await;
            }
        });
        Self(changed)
    }

    /// Wakes the task after a link has come up or gone down.
    pub fn link_changed(&self) {
        self.0.notify_one();
    }
}

/// Returns once no link is lost and the attribute is unset, or `None` during shutdown.
async fn publish_until_healthy(
    inputs: &InputSender,
    heartbeat: &Weak<Handle>,
    me: NodeId,
) -> Option<()> {
    let (mut previous, mut repeats) = (None, 0);
    loop {
        let query = inputs.query(move |node| {
            let state = node.state();
            let sets = state.cib.status.node(&node_uuid(me)).map(|it| &it.attributes);
            let published = sets.into_iter().flatten().find_map(|it| it.get(LOST_LINKS_ATTRIBUTE));
            (state.roster.clone(), published.cloned(), node.is_quorate())
        });
        let (roster, published, is_quorate) = query.await?;
        let status = heartbeat.upgrade()?.status();
        let value = status.ok().and_then(|it| attribute_value(&it.table.peers, &roster, me));
        repeats = if value == previous { repeats + 1 } else { 1 };
        if repeats >= EQUAL_SAMPLES && is_quorate {
            if value != published {
                inputs.submit(write_request(me, value.clone())).await?.ok();
            } else if value.is_none() {
                return Some(());
            }
        }
        previous = value;
        tokio::time::sleep(SAMPLE_INTERVAL).await;
    }
}

fn attribute_value(peers: &[PeerStatus], roster: &Roster, me: NodeId) -> Option<Text> {
    let is_up = |link: &LinkStatus| matches!(link.state, LinkState::Up | LinkState::Late);
    let own = &roster.get(&me)?.links;
    let lost = (0..own.len()).filter_map(|index| {
        let link = LinkId(u8::try_from(index).ok()?);
        let is_missing =
            |peer: &&PeerStatus| !peer.links.iter().any(|it| it.link == link && is_up(it));
        let missing = peers.iter().filter(is_missing);
        // A peer that is silent on all links is the membership's concern.
        missing.clone().find(|peer| peer.links.iter().any(is_up))?;
        let address = address_on_link(own, index)?.ip();
        let names = missing.filter_map(|peer| Some(roster.get(&peer.peer)?.name.0.clone()));
        let prefix = prefix_length(address)?;
        Some(LostLink { address, prefix, missing: names.collect() }.to_string())
    });
    let lost: Vec<String> = lost.collect();
    (!lost.is_empty()).then(|| lost.join(" ").into())
}

/// The prefix length of one of this host's addresses.
fn prefix_length(address: IpAddr) -> Option<u32> {
    let ip_of = |it: SockaddrStorage| {
        let v4 = it.as_sockaddr_in().map(|it| IpAddr::V4(it.ip()));
        v4.or_else(|| it.as_sockaddr_in6().map(|it| IpAddr::V6(it.ip())))
    };
    let entry = getifaddrs().ok()?.find(|it| it.address.and_then(ip_of) == Some(address))?;
    Some(match ip_of(entry.netmask?)? {
        IpAddr::V4(mask) => mask.to_bits().leading_ones(),
        IpAddr::V6(mask) => mask.to_bits().leading_ones(),
    })
}

fn write_request(me: NodeId, value: Option<Text>) -> ClientRequest {
    ClientRequest::Change(Change::SetAttribute(AttributeChange {
        node: node_uuid(me),
        name: LOST_LINKS_ATTRIBUTE.into(),
        value: value.map_or(NewValue::Unset, NewValue::Set),
        lifetime: Lifetime::UntilReboot,
        kind: AttributeKind::Plain,
        set: None,
    }))
}
