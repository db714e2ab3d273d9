//! The heartbeat thread's event loop.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{ErrorKind, Read};
use std::net::UdpSocket;
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, TryRecvError};
use std::time::{Duration, Instant};

use nix::poll::{PollFd, PollFlags, ppoll};
use nix::sys::time::TimeSpec;
use nix::time::{ClockId, clock_gettime};
use rota_ids::{LinkId, Moment, NodeId};
use rota_membership::{Effect, Heartbeat, Input, Membership, Report};

use crate::address::PeerAddresses;
use crate::bytes;
use crate::counters::Counters;
use crate::filter::{self, Tide};
use crate::handle::{Command, Config, NetStatus};
use crate::limits::{BATCH_MAX, DATAGRAM_MAX, FILTERED, FLOOD, FLOOD_REST, OTHER_KEYS_LATELY};
use crate::seal::{Keys, Opener, Reject, Sealer};

/// Everything the thread owns.
pub(crate) struct Beater {
    membership: Membership,
    sealer: Sealer,
    opener: Opener,
    sockets: Vec<Option<UdpSocket>>,
    /// The links that have an address. One without a socket stays in the table, where it shows as down.
    configured: BTreeSet<LinkId>,
    peers: BTreeMap<NodeId, PeerAddresses>,
    inbox: Receiver<Command>,
    bell: UnixStream,
    progress: Arc<AtomicU64>,
    report: Box<dyn Fn(Report) + Send>,
    counters: Counters,
    other_keys_at: Option<Moment>,
    tide: Tide,
    /// Since when the kernel filters what arrives, in a flood.
    filtered_at: Option<Moment>,
    origin: Instant,
    wake_at: Option<Moment>,
    todo: Vec<Effect>,
    outgoing: Vec<u8>,
}

/// Whether the loop goes on.
enum Next {
    Continue,
    Stop,
}

impl Beater {
    pub(crate) fn new(
        config: Config,
        sockets: Vec<Option<UdpSocket>>,
        salt: [u8; 12],
        inbox: Receiver<Command>,
        bell: UnixStream,
        progress: Arc<AtomicU64>,
        report: Box<dyn Fn(Report) + Send>,
    ) -> Self {
        let Config { me, incarnation, keys, .. } = &config;
        let configured = (0u8..).zip(&config.links).filter(|(_, address)| address.port() != 0);
        let mut beater = Self {
            membership: Membership::new(*me, *incarnation, config.options),
            sealer: Sealer::new(*me, *incarnation, salt, keys),
            opener: Opener::new(*me, keys),
            sockets,
            configured: configured.map(|(link, _)| LinkId(link)).collect(),
            peers: BTreeMap::new(),
            inbox,
            bell,
            progress,
            report,
            counters: Counters::default(),
            other_keys_at: None,
            tide: Tide::default(),
            filtered_at: None,
            origin: Instant::now(),
            wake_at: None,
            todo: Vec::new(),
            outgoing: Vec::with_capacity(DATAGRAM_MAX),
        };
        beater.configure(config.peers);
        beater
    }

    /// Runs until it is stopped or the handle is dropped.
    pub(crate) fn run(mut self) {
        loop {
            let ready = self.wait();
            if ready.bell && matches!(self.obey(), Next::Stop) {
                return;
            }
            self.lift_filter_if_due();
            let rejected_before = self.counters.rejected();
            // Receive before checking timeouts, so that queued heartbeats count.
            for link in ready.links {
                self.receive(link);
            }
            self.wake_if_due();
            if self.tide.is_high(self.now(), self.counters.rejected()) && self.filtered_at.is_none()
            {
                self.filtered_at = Some(self.now());
                self.filter();
            }
            if self.counters.rejected() - rejected_before >= FLOOD {
                std::thread::sleep(FLOOD_REST);
            }
        }
    }

    fn now(&self) -> Moment {
        Moment::since_origin(self.origin.elapsed())
    }

    fn wait(&self) -> Ready {
        let timeout = self.wake_at.map(|at| TimeSpec::from(at.since(self.now())));
        let mut fds: Vec<PollFd<'_>> = vec![PollFd::new(self.bell.as_fd(), PollFlags::POLLIN)];
        let open = || (0u8..).zip(&self.sockets).filter_map(|(link, s)| Some((link, s.as_ref()?)));
        fds.extend(open().map(|(_, s)| PollFd::new(s.as_fd(), PollFlags::POLLIN)));
        // Ignore errors such as EINTR: the returned events are checked either way.
        let _count = ppoll(&mut fds, timeout, None);
        let mut ready = fds.iter().map(|fd| fd.any().unwrap_or(false));
        let bell = ready.next().unwrap_or(false);
        let links =
            open().zip(ready).filter(|(_, ready)| *ready).map(|((link, _), _)| LinkId(link));
        Ready { bell, links: links.collect() }
    }

    fn obey(&mut self) -> Next {
        let mut bytes = [0; 64];
        while matches!((&self.bell).read(&mut bytes), Ok(1..)) {}
        loop {
            match self.inbox.try_recv() {
                Ok(Command::Configure(peers)) => self.configure(peers),
                Ok(Command::Rekey(keys)) => self.rekey(&keys),
                Ok(Command::Relink(link, socket)) => self.relink(link, socket),
                Ok(Command::Status(answer)) => {
                    // The caller may have timed out.
                    let _gone = answer.try_send(self.status());
                }
                Ok(Command::Leave) => self.step(Input::Leave),
                Ok(Command::Replaced(back_soon)) => self.step(Input::Replaced(back_soon)),
                Ok(Command::Retime(options)) => self.step(Input::Retime(options)),
                Ok(Command::Prefer(priorities)) => self.step(Input::Prefer(priorities)),
                Ok(Command::Stop) | Err(TryRecvError::Disconnected) => return Next::Stop,
                Err(TryRecvError::Empty) => return Next::Continue,
            }
        }
    }

    fn configure(&mut self, peers: Vec<PeerAddresses>) {
        let ours = |link: LinkId| self.configured.contains(&link);
        let known = peers.iter().map(|peer| peer.links(ours)).collect();
        self.peers = peers.into_iter().map(|peer| (peer.peer, peer)).collect();
        self.opener.set_peers(self.peers.keys().copied().collect());
        self.step(Input::Configure(known));
    }

    fn relink(&mut self, link: LinkId, socket: Option<UdpSocket>) {
        let place = usize::from(link.0);
        while self.sockets.len() <= place {
            self.sockets.push(None);
        }
        if socket.is_some() {
            self.configured.insert(link);
        } else {
            self.configured.remove(&link);
        }
        self.sockets[place] = socket;
        self.filter();
        self.configure(self.peers.values().cloned().collect());
    }

    fn rekey(&mut self, keys: &Keys) {
        self.sealer.rekey(keys);
        self.opener.rekey(keys);
        self.filter();
    }

    /// During a flood, attaches a filter that passes only datagrams with one of our key hints.
    fn filter(&self) {
        if self.filtered_at.is_none() {
            return;
        }
        for (link, socket) in (0u8..).zip(&self.sockets) {
            let Some(socket) = socket else { continue };
            // If the kernel lacks the memory, the flood takes this link down.
            let _wish = filter::attach(socket, &self.opener.beginnings(LinkId(link)));
        }
    }

    /// Removes the filter periodically. If the flood continues, it is detected again.
    fn lift_filter_if_due(&mut self) {
        if self.filtered_at.is_none_or(|at| self.now().since(at) < FILTERED) {
            return;
        }
        self.filtered_at = None;
        for socket in self.sockets.iter().flatten() {
            // There is no filter if attaching it failed.
            let _none = filter::detach(socket);
        }
    }

    fn status(&self) -> NetStatus {
        let cpu = clock_gettime(ClockId::CLOCK_THREAD_CPUTIME_ID);
        NetStatus {
            table: self.membership.status(self.now()),
            counters: self.counters,
            other_keys: self
                .other_keys_at
                .is_some_and(|at| self.now().since(at) < OTHER_KEYS_LATELY),
            cpu: cpu.map_or(Duration::ZERO, Duration::from),
        }
    }

    fn receive(&mut self, link: LinkId) {
        let mut datagram = [0; DATAGRAM_MAX + 1];
        for _ in 0..BATCH_MAX {
            let Some(Some(socket)) = self.sockets.get(usize::from(link.0)) else { return };
            match socket.recv(&mut datagram) {
                Ok(length) => self.take_in(link, &mut datagram[..length]),
                Err(error) if error.kind() == ErrorKind::WouldBlock => return,
                Err(_) => {
                    self.counters.receive_failed += 1;
                    return;
                }
            }
        }
    }

    fn take_in(&mut self, link: LinkId, datagram: &mut [u8]) {
        self.counters.received += 1;
        let opened = self.opener.open(link, datagram);
        let heartbeat = opened
            .and_then(|opened| Ok((opened.from, bytes::read(opened.incarnation, opened.plain)?)));
        match heartbeat {
            Ok((from, heartbeat)) => self.step(Input::Received { from, link, heartbeat }),
            Err(reason) => {
                if matches!(reason, Reject::Key) {
                    self.other_keys_at = Some(self.now());
                }
                self.counters.reject(reason);
            }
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
        let mut todo = std::mem::take(&mut self.todo);
        self.membership.step(self.now(), input, &mut todo);
        for effect in todo.drain(..) {
            match effect {
                Effect::Send { to, link, heartbeat } => self.send(to, link, &heartbeat),
                Effect::WakeAt(at) => self.wake_at = Some(at),
                Effect::Report(report) => (self.report)(report),
            }
        }
        self.todo = todo;
    }

    fn send(&mut self, to: NodeId, link: LinkId, heartbeat: &Heartbeat) {
        let address = self.peers.get(&to).and_then(|peer| peer.on(link));
        let socket = self.sockets.get(usize::from(link.0)).and_then(Option::as_ref);
        let (Some(address), Some(socket)) = (address, socket) else { return };
        let write = |out: &mut Vec<u8>| bytes::write(heartbeat, out);
        let sealed = self.sealer.seal(to, link, &mut self.outgoing, write);
        if sealed && socket.send_to(&self.outgoing, address).is_ok() {
            self.counters.sent += 1;
        } else {
            self.counters.send_failed += 1;
        }
    }
}

/// What poll found.
struct Ready {
    bell: bool,
    links: Vec<LinkId>,
}
