//! The streams between remote nodes and members, and the members' network checks.
//!
//! A stream keeps its order. A cut or a frozen receiver delays it for any time, as with TCP.

use std::collections::VecDeque;
use std::net::{IpAddr, Ipv4Addr};

use rota_executor::remote::{Downstream, Upstream};
use rota_ids::{BootId, NodeId};
use rota_node::{CheckTarget, Event, StreamEvent, StreamId};

use super::Step;
use crate::clock::{MS, Time};
use crate::world::{What, World};

const LATENCY: Time = MS / 2;
const RETRANSMISSION: Time = 200 * MS;

/// The address of a remote host on one of its networks.
pub fn address(at: usize, network: usize) -> IpAddr {
    Ipv4Addr::new(10, 100 + network as u8, (at >> 8) as u8, at as u8).into()
}

enum Down {
    Connected,
    Message(Downstream),
    Closed,
}

pub struct Stream {
    remote: (usize, BootId),
    place: usize,
    /// The member's daemon, once it has accepted the stream.
    serial: Option<u64>,
    up: VecDeque<StreamEvent>,
    down: VecDeque<Down>,
    is_due: bool,
}

impl World {
    pub(super) fn open_stream(&mut self, at: usize, gateway: NodeId) {
        self.close_stream(at);
        let Some((place, boot)) = self.place_of(gateway).zip(self.remotes.hosts[at].boot) else {
            return;
        };
        let id = StreamId(self.next_serial());
        let stream = Stream {
            remote: (at, boot),
            place,
            serial: None,
            up: VecDeque::new(),
            down: VecDeque::new(),
            is_due: false,
        };
        self.remotes.streams.insert(id, stream);
        self.remotes.hosts[at].stream = Some(id);
        self.queue_on(id, |_| {});
    }

    pub(super) fn close_stream(&mut self, at: usize) {
        if let Some(id) = self.remotes.hosts[at].stream.take() {
            self.queue_on(id, |stream| stream.up.push_back(StreamEvent::Closed));
        }
    }

    pub(super) fn send_to_gateway(&mut self, at: usize, mut message: Upstream) {
        if let (Upstream::Report(report), Some(other)) =
            (&mut message, &self.remotes.hosts[at].poses_as)
        {
            report.node.clone_from(other);
            report.result.iter_mut().for_each(|result| result.node.clone_from(other));
        }
        if let Some(id) = self.remotes.hosts[at].stream {
            self.queue_on(id, |stream| stream.up.push_back(StreamEvent::Received(message)));
        }
    }

    pub(crate) fn send_to_remote(&mut self, id: StreamId, message: Downstream) {
        let closed = message.is_final().then_some(Down::Closed);
        self.queue_on(id, |stream| {
            stream.down.extend([Down::Message(message)].into_iter().chain(closed))
        });
    }

    fn queue_on(&mut self, id: StreamId, queue: impl FnOnce(&mut Stream)) {
        let Some(stream) = self.remotes.streams.get_mut(&id) else { return };
        queue(stream);
        if !std::mem::replace(&mut stream.is_due, true) {
            self.later(LATENCY, What::Remote(Step::Deliver(id)));
        }
    }

    pub(super) fn deliver(&mut self, id: StreamId) {
        let Some(mut stream) = self.remotes.streams.remove(&id) else { return };
        let ((at, boot), place) = (stream.remote, stream.place);
        let (host, member) = (&self.remotes.hosts[at], &self.hosts[place]);
        let is_open = host.stream == Some(id);
        if host.boot != Some(boot) || !is_open && stream.serial.is_none() {
            return;
        }
        let has_path = !host.cut[0] && !host.unreachable.contains(&place) && member.boot.is_some();
        let (member_reads, remote_reads) =
            (has_path && member.is_working(self.now), has_path && self.now >= host.paused_until);
        let serial = member.daemon.as_ref().map(|daemon| daemon.serial);
        if has_path && (serial.is_none() || stream.serial.is_some_and(|own| Some(own) != serial)) {
            stream.up.clear();
            stream.down.push_back(Down::Closed);
        } else if member_reads {
            self.deliver_up(id, &mut stream, serial);
        }
        if !is_open {
            stream.down.clear();
        }
        let down = if remote_reads { std::mem::take(&mut stream.down) } else { VecDeque::new() };
        stream.is_due = !stream.up.is_empty() || !stream.down.is_empty() || stream.serial.is_none();
        if stream.is_due {
            self.later(RETRANSMISSION, What::Remote(Step::Deliver(id)));
        }
        if is_open || stream.is_due {
            self.remotes.streams.insert(id, stream);
        }
        for item in down {
            if self.remotes.hosts[at].stream != Some(id) {
                break;
            }
            if matches!(item, Down::Closed) {
                self.close_stream(at);
            }
            self.with_remote(at, |node, now| match item {
                Down::Connected => node.connected(now),
                Down::Message(message) => node.received(now, message),
                Down::Closed => node.disconnected(now),
            });
        }
    }

    fn deliver_up(&mut self, id: StreamId, stream: &mut Stream, serial: Option<u64>) {
        let ((at, _), place) = (stream.remote, stream.place);
        if stream.serial.is_none() {
            let daemon = self.hosts[place].daemon.as_ref();
            let known =
                daemon.and_then(|it| it.node.state().remote_named(&self.remotes.hosts[at].name));
            let Some(node) = known.map(|remote| remote.node.id) else {
                return stream
                    .down
                    .push_back(Down::Message(Downstream::Refused("unknown node".into())));
            };
            stream.serial = serial;
            stream.up.push_front(StreamEvent::Opened { node, address: Some(address(at, 0)) });
            stream.down.push_back(Down::Connected);
        }
        for event in stream.up.drain(..) {
            self.event(place, Event::Remote { stream: id, event });
        }
    }

    pub(crate) fn check_networks(&mut self, place: usize, serial: u64, targets: &[CheckTarget]) {
        let answers = |target: &CheckTarget| {
            let IpAddr::V4(ip) = target.address.ip() else { return false };
            let [_, network, high, low] = ip.octets();
            let host = &self.remotes.hosts[usize::from(high) << 8 | usize::from(low)];
            host.daemon.is_some()
                && self.now >= host.paused_until
                && !host.cut[usize::from(network - 100)]
                && !host.unreachable.contains(&place)
        };
        let answered: Vec<bool> = targets.iter().map(answers).collect();
        let takes = if answered.contains(&false) { 700 * MS } else { MS };
        self.later(takes, What::Remote(Step::Checked(place, serial, answered)));
    }
}
