//! The heartbeat thread's event loop.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{ErrorKind, Read};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, TryRecvError};
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags, ppoll};
use nix::sys::time::TimeSpec;
use nix::time::{ClockId, clock_gettime};
use rota_membership::{Effect, Heartbeat, Input, Membership, Report};
use rota_types::{Incarnation, LinkId, Moment, NodeId};

use crate::address::PeerAddresses;
use crate::codec;
use crate::counters::Counters;
use crate::crypto::{Decryptor, Encryptor, Keys, RejectReason};
use crate::flood_filter::{self, FloodDetector};
use crate::handle::{Command, Config, NetStatus};
use crate::last_message::{self, LastMessageHandler};
use crate::limits::{
    AUTH_FAILURE_WINDOW, BATCH_MAX, DATAGRAM_MAX, FLOOD_BACKOFF, FLOOD_FILTER_DURATION,
    THROTTLE_REJECTIONS,
};
use crate::send_failures::SendFailures;
use crate::udp::LinkSockets;

/// The thread's outputs. Each must return at once.
pub(crate) struct Callbacks {
    pub(crate) report: Box<dyn Fn(Report) + Send>,
    pub(crate) last_message: LastMessageHandler,
}

/// The heartbeat thread's state: the membership state machine, the sockets and the ciphers.
pub(crate) struct HeartbeatThread {
    membership: Membership,
    encryptor: Encryptor,
    decryptor: Decryptor,
    sockets: Vec<Option<LinkSockets>>,
    /// The links that have a local address. A link without a socket is still listed in the status, as down.
    configured_links: BTreeSet<LinkId>,
    peers: BTreeMap<NodeId, PeerAddresses>,
    inbox: Receiver<Command>,
    waker: UnixStream,
    progress: Arc<AtomicU64>,
    callbacks: Callbacks,
    counters: Counters,
    send_failures: SendFailures,
    /// The latest last message of each peer, so that its copies are reported once.
    last_messages: BTreeMap<NodeId, Incarnation>,
    last_auth_failure_at: Option<Moment>,
    flood_detector: FloodDetector,
    /// When the kernel flood filter was attached; `None` while it is detached.
    filter_attached_at: Option<Moment>,
    clock_origin: Instant,
    wake_at: Option<Moment>,
    effects: Vec<Effect>,
    send_buffer: Vec<u8>,
}

/// Whether the loop goes on.
enum LoopControl {
    Continue,
    Stop,
}

impl HeartbeatThread {
    pub(crate) fn new(
        config: Config,
        sockets: Vec<Option<LinkSockets>>,
        salt: [u8; 12],
        inbox: Receiver<Command>,
        waker: UnixStream,
        progress: Arc<AtomicU64>,
        callbacks: Callbacks,
    ) -> Self {
        let Config { me, incarnation, keys, .. } = &config;
        let configured = (0u8..).zip(&config.links).filter(|(_, address)| address.port() != 0);
        let mut thread = Self {
            membership: Membership::new(*me, *incarnation, config.options),
            encryptor: Encryptor::new(*me, *incarnation, salt, keys),
            decryptor: Decryptor::new(*me, keys),
            sockets,
            configured_links: configured.map(|(link, _)| LinkId(link)).collect(),
            peers: BTreeMap::new(),
            inbox,
            waker,
            progress,
            callbacks,
            counters: Counters::default(),
            send_failures: SendFailures::default(),
            last_messages: BTreeMap::new(),
            last_auth_failure_at: None,
            flood_detector: FloodDetector::default(),
            filter_attached_at: None,
            clock_origin: Instant::now(),
            wake_at: None,
            effects: Vec::new(),
            send_buffer: Vec::with_capacity(DATAGRAM_MAX),
        };
        thread.configure(config.peers);
        thread
    }

    /// Runs until it is stopped or the handle is dropped.
    pub(crate) fn run(mut self) {
        loop {
            let ready = self.poll_sockets();
            if ready.has_commands && matches!(self.handle_commands(), LoopControl::Stop) {
                return;
            }
            self.detach_filter_if_due();
            let rejected_before = self.counters.rejected();
            // Receive before checking timeouts, so that queued heartbeats count.
            for link in ready.links {
                self.receive(link);
            }
            self.wake_if_due();
            if self.flood_detector.is_flooded(self.now(), self.counters.rejected())
                && self.filter_attached_at.is_none()
            {
                self.filter_attached_at = Some(self.now());
                self.attach_flood_filter();
            }
            if self.counters.rejected() - rejected_before >= THROTTLE_REJECTIONS {
                std::thread::sleep(FLOOD_BACKOFF);
            }
        }
    }

    fn now(&self) -> Moment {
        Moment::since_origin(self.clock_origin.elapsed())
    }

    fn poll_sockets(&self) -> ReadySockets {
        let timeout = self.wake_at.map(|at| TimeSpec::from(at.since(self.now())));
        let mut fds: Vec<PollFd<'_>> = vec![PollFd::new(self.waker.as_fd(), PollFlags::POLLIN)];
        let open = || (0u8..).zip(&self.sockets).filter_map(|(link, s)| Some((link, s.as_ref()?)));
        fds.extend(open().map(|(_, s)| PollFd::new(s.receiver().as_fd(), PollFlags::POLLIN)));
        // Ignore errors such as EINTR: the returned events are checked either way.
        let _count = ppoll(&mut fds, timeout, None);
        let mut ready = fds.iter().map(|fd| fd.any().unwrap_or(false));
        let has_commands = ready.next().unwrap_or(false);
        let links =
            open().zip(ready).filter(|(_, ready)| *ready).map(|((link, _), _)| LinkId(link));
        ReadySockets { has_commands, links: links.collect() }
    }

    fn handle_commands(&mut self) -> LoopControl {
        let mut bytes = [0; 64];
        while matches!((&self.waker).read(&mut bytes), Ok(1..)) {}
        loop {
            match self.inbox.try_recv() {
                Ok(Command::Configure(peers)) => self.configure(peers),
                Ok(Command::Rekey(keys)) => self.rekey(&keys),
                Ok(Command::RebindLink(link, socket)) => self.rebind_link(link, socket),
                Ok(Command::Status(answer)) => {
                    // The caller may have timed out.
                    let _gone = answer.try_send(self.status());
                }
                Ok(Command::SendFailures(answer)) => {
                    let _gone = answer.try_send(self.send_failures.recent(self.now()));
                }
                Ok(Command::Leave) => self.step(Input::Leave),
                Ok(Command::AnnounceReexec(is_reexecuting)) => {
                    self.step(Input::Replaced(is_reexecuting))
                }
                Ok(Command::SetTiming(options)) => self.step(Input::Retime(options)),
                Ok(Command::SetLinkPriorities(priorities)) => self.step(Input::Prefer(priorities)),
                Ok(Command::Stop) | Err(TryRecvError::Disconnected) => return LoopControl::Stop,
                Err(TryRecvError::Empty) => return LoopControl::Continue,
            }
        }
    }

    fn configure(&mut self, peers: Vec<PeerAddresses>) {
        let ours = |link: LinkId| self.configured_links.contains(&link);
        let known = peers.iter().map(|peer| peer.shared_links(ours)).collect();
        self.peers = peers.into_iter().map(|peer| (peer.peer, peer)).collect();
        self.decryptor.set_peers(self.peers.keys().copied().collect());
        for sockets in self.sockets.iter_mut().flatten() {
            sockets.retain_peers(|peer| self.peers.contains_key(&peer));
        }
        self.step(Input::Configure(known));
    }

    fn rebind_link(&mut self, link: LinkId, socket: Option<LinkSockets>) {
        let index = usize::from(link.0);
        while self.sockets.len() <= index {
            self.sockets.push(None);
        }
        if socket.is_some() {
            self.configured_links.insert(link);
        } else {
            self.configured_links.remove(&link);
        }
        self.sockets[index] = socket;
        self.attach_flood_filter();
        self.configure(self.peers.values().cloned().collect());
    }

    fn rekey(&mut self, keys: &Keys) {
        self.encryptor.rekey(keys);
        self.decryptor.rekey(keys);
        self.attach_flood_filter();
    }

    /// During a flood, attaches a filter that passes only datagrams with one of our key hints.
    fn attach_flood_filter(&self) {
        if self.filter_attached_at.is_none() {
            return;
        }
        for (link, socket) in (0u8..).zip(&self.sockets) {
            let Some(socket) = socket else { continue };
            // Best effort: if the kernel has no memory for the filter, the flood takes this link down.
            let _best_effort = flood_filter::attach(
                socket.receiver(),
                &self.decryptor.valid_prefixes(LinkId(link)),
            );
        }
    }

    /// Removes the filter periodically. If the flood continues, it is detected again.
    fn detach_filter_if_due(&mut self) {
        if self.filter_attached_at.is_none_or(|at| self.now().since(at) < FLOOD_FILTER_DURATION) {
            return;
        }
        self.filter_attached_at = None;
        for socket in self.sockets.iter().flatten() {
            // Ignore errors: there is no filter to detach if attaching it failed.
            let _none = flood_filter::detach(socket.receiver());
        }
    }

    fn status(&self) -> NetStatus {
        let cpu = clock_gettime(ClockId::CLOCK_THREAD_CPUTIME_ID);
        NetStatus {
            table: self.membership.status(self.now()),
            counters: self.counters,
            other_keys: self
                .last_auth_failure_at
                .is_some_and(|at| self.now().since(at) < AUTH_FAILURE_WINDOW),
            cpu: cpu.map_or(Duration::ZERO, Duration::from),
        }
    }

    fn receive(&mut self, link: LinkId) {
        let mut datagram = [0; DATAGRAM_MAX + 1];
        for _ in 0..BATCH_MAX {
            let Some(Some(socket)) = self.sockets.get(usize::from(link.0)) else { return };
            match socket.receiver().recv(&mut datagram) {
                Ok(length) => self.handle_datagram(link, &mut datagram[..length]),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return,
                Err(_) => {
                    self.counters.receive_failed += 1;
                    return;
                }
            }
        }
    }

    fn handle_datagram(&mut self, link: LinkId, datagram: &mut [u8]) {
        self.counters.received += 1;
        let opened = self.decryptor.open(link, datagram);
        if let Ok(opened) = &opened
            && let Some(dead) = last_message::decode(opened)
        {
            return self.handle_last_message(opened.from, dead);
        }
        let heartbeat = opened.and_then(|opened| {
            Ok((opened.from, codec::decode_heartbeat(opened.incarnation, opened.plain)?))
        });
        match heartbeat {
            Ok((from, heartbeat)) => self.step(Input::Received { from, link, heartbeat }),
            Err(reason) => {
                if matches!(reason, RejectReason::Key) {
                    self.last_auth_failure_at = Some(self.now());
                }
                self.counters.reject(reason);
            }
        }
    }

    fn handle_last_message(&mut self, from: NodeId, dead: Incarnation) {
        // An operator may have started the daemon again. A delayed or replayed message must not count against it.
        let peers = self.membership.status(self.now()).peers;
        let known = peers.iter().find(|it| it.peer == from).and_then(|it| it.incarnation);
        let is_outdated = known.is_some_and(|it| it.boot == dead.boot && it.start > dead.start);
        if !is_outdated && self.last_messages.insert(from, dead) != Some(dead) {
            (self.callbacks.last_message)(from, dead);
        }
    }

    fn wake_if_due(&mut self) {
        let now = self.now();
        if self.wake_at.is_some_and(|at| at <= now) {
            self.wake_at = None;
            self.step(Input::Progress(self.progress.load(Ordering::Relaxed)));
            self.step(Input::Woken);
        }
    }

    fn step(&mut self, input: Input) {
        let mut effects = std::mem::take(&mut self.effects);
        self.membership.step(self.now(), input, &mut effects);
        for effect in effects.drain(..) {
            match effect {
                Effect::Send { to, link, heartbeat } => self.send(to, link, &heartbeat),
                Effect::WakeAt(at) => self.wake_at = Some(at),
                Effect::Report(report) => (self.callbacks.report)(report),
            }
        }
        self.effects = effects;
    }

    fn send(&mut self, to: NodeId, link: LinkId, heartbeat: &Heartbeat) {
        let address = self.peers.get(&to).and_then(|peer| peer.address_on(link));
        let socket = self.sockets.get_mut(usize::from(link.0)).and_then(Option::as_mut);
        let (Some(address), Some(socket)) = (address, socket) else { return };
        let write = |out: &mut Vec<u8>| codec::encode_heartbeat(heartbeat, out);
        let result = match self.encryptor.seal(to, link, &mut self.send_buffer, write) {
            true => socket.send(to, address, &self.send_buffer),
            false => Err(Errno::EMSGSIZE.into()),
        };
        match result {
            Ok(()) => self.counters.sent += 1,
            Err(error) => {
                self.counters.send_failed += 1;
                self.send_failures.record(link, to, &error, self.now());
            }
        }
    }
}

/// The sockets that `ppoll` reported as readable.
struct ReadySockets {
    has_commands: bool,
    links: Vec<LinkId>,
}
