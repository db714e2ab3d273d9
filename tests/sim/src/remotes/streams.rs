//! The streams between remote nodes and members, and the members' network checks.
//!
//! A stream keeps its order. A cut or a frozen receiver delays it for any time, as with TCP.

use std::collections::VecDeque;
use std::net::{IpAddr, Ipv4Addr};

use rota_engine::{CheckTarget, Input, StreamEvent, StreamId};
use rota_execution::executor::remote::{DownstreamMessage, GatewayNotice, UpstreamMessage};
use rota_types::{BootId, NodeId};

use super::RemoteEvent;
use crate::clock::{MS, Time};
use crate::world::{SimEvent, World};

const LATENCY: Time = MS / 2;
const RETRANSMIT_DELAY: Time = 200 * MS;

/// The address of a remote host on one of its networks.
pub fn remote_address(remote_index: usize, network: usize) -> IpAddr {
    Ipv4Addr::new(10, 100 + network as u8, (remote_index >> 8) as u8, remote_index as u8).into()
}

enum DownstreamEvent {
    Connected,
    Message(DownstreamMessage),
    Notice(GatewayNotice),
    Closed,
}

pub struct Stream {
    remote: (usize, BootId),
    gateway_index: usize,
    /// The member's daemon, once it has accepted the stream.
    daemon_serial: Option<u64>,
    to_gateway: VecDeque<StreamEvent>,
    to_remote: VecDeque<DownstreamEvent>,
    delivery_scheduled: bool,
}

impl World {
    pub(super) fn open_stream(&mut self, remote_index: usize, gateway: NodeId) {
        self.close_stream(remote_index);
        let Some((host_index, boot)) =
            self.index_by_id(gateway).zip(self.remotes.hosts[remote_index].boot)
        else {
            return;
        };
        let id = StreamId(self.next_serial());
        let stream = Stream {
            remote: (remote_index, boot),
            gateway_index: host_index,
            daemon_serial: None,
            to_gateway: VecDeque::new(),
            to_remote: VecDeque::new(),
            delivery_scheduled: false,
        };
        self.remotes.streams.insert(id, stream);
        self.remotes.hosts[remote_index].stream = Some(id);
        self.enqueue_on_stream(id, |_| {});
    }

    pub(super) fn close_stream(&mut self, remote_index: usize) {
        if let Some(id) = self.remotes.hosts[remote_index].stream.take() {
            self.enqueue_on_stream(id, |stream| stream.to_gateway.push_back(StreamEvent::Closed));
        }
    }

    pub(super) fn send_to_gateway(&mut self, remote_index: usize, mut message: UpstreamMessage) {
        if let (UpstreamMessage::Report(report), Some(other)) =
            (&mut message, &self.remotes.hosts[remote_index].poses_as)
        {
            report.node.clone_from(other);
            report.result.iter_mut().for_each(|result| result.node.clone_from(other));
        }
        if let Some(id) = self.remotes.hosts[remote_index].stream {
            self.enqueue_on_stream(id, |stream| {
                stream.to_gateway.push_back(StreamEvent::Received(message))
            });
        }
    }

    pub(crate) fn send_to_remote(&mut self, id: StreamId, message: DownstreamMessage) {
        let closed = message.is_final().then_some(DownstreamEvent::Closed);
        self.enqueue_on_stream(id, |stream| {
            stream.to_remote.extend([DownstreamEvent::Message(message)].into_iter().chain(closed))
        });
    }

    pub(crate) fn notify_remote(&mut self, id: StreamId, notice: GatewayNotice) {
        self.enqueue_on_stream(id, |stream| {
            stream.to_remote.push_back(DownstreamEvent::Notice(notice))
        });
    }

    fn enqueue_on_stream(&mut self, id: StreamId, queue: impl FnOnce(&mut Stream)) {
        let Some(stream) = self.remotes.streams.get_mut(&id) else { return };
        queue(stream);
        if !std::mem::replace(&mut stream.delivery_scheduled, true) {
            self.schedule(LATENCY, SimEvent::Remote(RemoteEvent::Deliver(id)));
        }
    }

    pub(super) fn deliver_stream(&mut self, id: StreamId) {
        let Some(mut stream) = self.remotes.streams.remove(&id) else { return };
        let ((remote_index, boot), host_index) = (stream.remote, stream.gateway_index);
        let (host, member) = (&self.remotes.hosts[remote_index], &self.hosts[host_index]);
        let is_open = host.stream == Some(id);
        if host.boot != Some(boot) || !is_open && stream.daemon_serial.is_none() {
            return;
        }
        let has_path = !host.cut[0]
            && !host.drops_streams
            && !host.unreachable.contains(&host_index)
            && member.boot.is_some();
        let (member_reads, remote_reads) =
            (has_path && member.is_working(self.now), has_path && self.now >= host.paused_until);
        let daemon_serial = member.daemon.as_ref().map(|daemon| daemon.serial);
        if has_path
            && (daemon_serial.is_none()
                || stream.daemon_serial.is_some_and(|own| Some(own) != daemon_serial))
        {
            stream.to_gateway.clear();
            stream.to_remote.push_back(DownstreamEvent::Closed);
        } else if member_reads {
            self.deliver_to_gateway(id, &mut stream, daemon_serial);
        }
        if !is_open {
            stream.to_remote.clear();
        }
        let down =
            if remote_reads { std::mem::take(&mut stream.to_remote) } else { VecDeque::new() };
        stream.delivery_scheduled = !stream.to_gateway.is_empty()
            || !stream.to_remote.is_empty()
            || stream.daemon_serial.is_none();
        if stream.delivery_scheduled {
            self.schedule(RETRANSMIT_DELAY, SimEvent::Remote(RemoteEvent::Deliver(id)));
        }
        if is_open || stream.delivery_scheduled {
            self.remotes.streams.insert(id, stream);
        }
        for item in down {
            if self.remotes.hosts[remote_index].stream != Some(id) {
                break;
            }
            if matches!(item, DownstreamEvent::Closed) {
                self.close_stream(remote_index);
            }
            self.step_remote(remote_index, |node, now| match item {
                DownstreamEvent::Connected => node.on_connected(now),
                DownstreamEvent::Message(message) => node.on_message(now, message),
                DownstreamEvent::Notice(notice) => node.on_notice(notice),
                DownstreamEvent::Closed => node.on_disconnected(now),
            });
        }
    }

    fn deliver_to_gateway(
        &mut self,
        id: StreamId,
        stream: &mut Stream,
        daemon_serial: Option<u64>,
    ) {
        let ((remote_index, _), host_index) = (stream.remote, stream.gateway_index);
        if stream.daemon_serial.is_none() {
            let daemon = self.hosts[host_index].daemon.as_ref();
            let known = daemon.and_then(|it| {
                it.node.state().remote_named(&self.remotes.hosts[remote_index].name)
            });
            let Some(node) = known.map(|remote| remote.node.id) else {
                return stream.to_remote.push_back(DownstreamEvent::Message(
                    DownstreamMessage::Refused("unknown node".into()),
                ));
            };
            stream.daemon_serial = daemon_serial;
            stream.to_gateway.push_front(StreamEvent::Opened {
                node,
                address: Some(remote_address(remote_index, 0)),
            });
            stream.to_remote.push_back(DownstreamEvent::Connected);
        }
        for event in stream.to_gateway.drain(..) {
            self.push_input(host_index, Input::Remote { stream: id, event });
        }
    }

    pub(crate) fn check_networks(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        targets: &[CheckTarget],
    ) {
        let answers = |target: &CheckTarget| {
            let IpAddr::V4(ip) = target.address.ip() else { return false };
            let [_, network, high, low] = ip.octets();
            let host = &self.remotes.hosts[usize::from(high) << 8 | usize::from(low)];
            host.daemon.is_some()
                && !(host.drops_checks && network == 100)
                && self.now >= host.paused_until
                && !host.cut[usize::from(network - 100)]
                && !host.unreachable.contains(&host_index)
        };
        let answered: Vec<bool> = targets.iter().map(answers).collect();
        let duration = if answered.contains(&false) { 700 * MS } else { MS };
        self.schedule(
            duration,
            SimEvent::Remote(RemoteEvent::Checked(host_index, daemon_serial, answered)),
        );
    }
}
