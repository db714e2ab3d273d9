//! Starts and controls the heartbeat thread.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::net::SocketAddr;
use std::os::unix::net::UnixStream;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, Sender, SyncSender};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use rota_membership::{LINKS_MAX, NODES_MAX, Options, Report, Status};
use rota_types::{Incarnation, LinkId, NodeId};

use crate::address::PeerAddresses;
use crate::counters::Counters;
use crate::crypto::Keys;
use crate::last_message::LastMessageHandler;
use crate::limits::{REPLY_TIMEOUT, STACK_SIZE};
use crate::privileges::{PrivilegeOutcome, Privileges};
use crate::send_failures::SendFailure;
use crate::thread::{Callbacks, HeartbeatThread};
use crate::udp::LinkSockets;

/// The configuration of the heartbeat thread.
#[derive(Clone, Debug)]
pub struct Config {
    /// This node's id.
    pub me: NodeId,
    /// This node's incarnation.
    pub incarnation: Incarnation,
    /// The local address of each of the one to eight links. Port 0 marks a removed link.
    pub links: Vec<SocketAddr>,
    /// The peers.
    pub peers: Vec<PeerAddresses>,
    /// The cluster's link keys.
    pub keys: Keys,
    /// The protocol timing.
    pub options: Options,
    /// Ask for real-time priority.
    pub realtime: bool,
    /// Whether to load the program and its libraries, and lock them and all other used pages in RAM.
    pub lock_memory: bool,
}

/// Why the thread did not start. No socket stays bound.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// No link, or more than eight.
    #[error("{0} links are configured, but 1 to 8 are required")]
    Links(usize),
    /// More peers than a cluster may have.
    #[error("{0} peers are configured, at most 63 are possible")]
    Peers(usize),
    /// A socket could not be bound.
    #[error("could not bind the address {address} of link {link}")]
    Bind {
        /// The link number, counted from 0.
        link: usize,
        /// The local address that could not be bound.
        address: SocketAddr,
        /// The system error.
        source: io::Error,
    },
    /// The system provided no random numbers for the nonce salt.
    #[error("could not get random numbers: {0}")]
    Random(getrandom::Error),
    /// The heartbeat thread could not be spawned.
    #[error("the heartbeat thread could not be started")]
    Thread(#[source] io::Error),
    /// The heartbeat thread has exited or does not respond.
    #[error("the daemon's heartbeat thread is unresponsive")]
    Gone,
}

/// A command for the thread.
pub(crate) enum Command {
    Configure(Vec<PeerAddresses>),
    Rekey(Keys),
    RebindLink(LinkId, Option<LinkSockets>),
    Status(SyncSender<NetStatus>),
    SendFailures(SyncSender<Vec<SendFailure>>),
    Leave,
    AnnounceReexec(bool),
    SetTiming(Options),
    SetLinkPriorities(BTreeMap<LinkId, u8>),
    Stop,
}

/// The thread's answer to [`Handle::status`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NetStatus {
    /// The status of all peers and their links.
    pub table: Status,
    /// The counters of sent, received and rejected datagrams.
    pub counters: Counters,
    /// Whether datagrams failed authentication in the last few seconds.
    pub other_keys: bool,
    /// CPU time that the thread has used.
    pub cpu: Duration,
}

/// The links whose address could not be bound, with that address and the cause.
pub type UnboundLinks = BTreeMap<LinkId, (SocketAddr, String)>;

/// The running thread. Dropping the handle stops it without a graceful leave.
pub struct Handle {
    progress: Arc<AtomicU64>,
    commands: Sender<Command>,
    waker: UnixStream,
    privileges: Privileges,
    unbound: Mutex<UnboundLinks>,
    thread: Option<JoinHandle<()>>,
}

/// Binds the sockets and starts the thread.
///
/// `report` is called on the heartbeat thread: it must hand the report over and return at once.
/// When the privileges are refused, that is logged once as a warning.
pub fn start(config: Config, report: Box<dyn Fn(Report) + Send>) -> Result<Handle, Error> {
    start_with_last_messages(config, report, Box::new(|_, _| ()))
}

/// Like [`start`], and calls `last_message` on the heartbeat thread when a host reports that its daemon is dead.
pub fn start_with_last_messages(
    config: Config,
    report: Box<dyn Fn(Report) + Send>,
    last_message: LastMessageHandler,
) -> Result<Handle, Error> {
    if !(1..=LINKS_MAX).contains(&config.links.len()) {
        return Err(Error::Links(config.links.len()));
    }
    check_peers(&config.peers)?;
    let (sockets, unbound) = bind_all(&config.links)?;
    let mut salt = [0; 12];
    getrandom::fill(&mut salt).map_err(Error::Random)?;
    let (waker, listener) = waker_pair().map_err(Error::Thread)?;
    let (commands, inbox) = mpsc::channel();
    let progress = Arc::new(AtomicU64::new(0));
    let (granted, privileges) = mpsc::sync_channel(1);
    let counter = progress.clone();
    let builder = std::thread::Builder::new().name("rota-heartbeat".into()).stack_size(STACK_SIZE);
    let thread = builder.spawn(move || {
        // Request the privileges before the first heartbeat, because locking memory may take a while.
        let _gone = granted
            .send(crate::privileges::request_privileges(config.realtime, config.lock_memory));
        let callbacks = Callbacks { report, last_message };
        HeartbeatThread::new(config, sockets, salt, inbox, listener, counter, callbacks).run();
    });
    let thread = Some(thread.map_err(Error::Thread)?);
    let privileges = privileges.recv().map_err(|_| Error::Gone)?;
    warn_of_refusals(&privileges);
    Ok(Handle { progress, commands, waker, privileges, unbound: Mutex::new(unbound), thread })
}

/// Binds a socket per link. A link that cannot be bound is marked as down; binding fails only if none succeeds.
fn bind_all(links: &[SocketAddr]) -> Result<(Vec<Option<LinkSockets>>, UnboundLinks), Error> {
    let bound = links.iter().enumerate().map(|(link, &address)| bind(link, address));
    let bound: Vec<_> = bound.collect();
    let any_bound = bound.iter().any(|socket| matches!(socket, Ok(Some(_))));
    let mut unbound = UnboundLinks::new();
    let sockets = (0u8..).zip(bound).map(|(link, socket)| match socket {
        Err(Error::Bind { address, source, .. }) if any_bound => {
            tracing::error!("link {link} is down: could not bind {address}: {source}");
            unbound.insert(LinkId(link), (address, source.to_string()));
            Ok(None)
        }
        socket => socket,
    });
    let sockets = sockets.collect::<Result<_, _>>()?;
    Ok((sockets, unbound))
}

fn bind(link: usize, address: SocketAddr) -> Result<Option<LinkSockets>, Error> {
    if address.port() == 0 {
        return Ok(None);
    }
    LinkSockets::bind(address).map(Some).map_err(|source| Error::Bind { link, address, source })
}

fn check_peers(peers: &[PeerAddresses]) -> Result<(), Error> {
    if peers.len() >= NODES_MAX { Err(Error::Peers(peers.len())) } else { Ok(()) }
}

/// Creates a socket pair. Writing a byte to the first socket wakes the thread that polls the second.
fn waker_pair() -> io::Result<(UnixStream, UnixStream)> {
    let (ours, theirs) = UnixStream::pair()?;
    ours.set_nonblocking(true)?;
    theirs.set_nonblocking(true)?;
    Ok((ours, theirs))
}

fn warn_of_refusals(privileges: &Privileges) {
    if let PrivilegeOutcome::Refused(reason) = &privileges.realtime {
        tracing::warn!(%reason, "could not give the heartbeat thread real-time priority");
    }
    if let PrivilegeOutcome::Refused(reason) = &privileges.locked_memory {
        tracing::warn!(%reason, "could not lock the daemon's memory, so swapping can delay heartbeats");
    }
}

impl Handle {
    /// Reports an iteration of the main loop, at the cost of one atomic addition. Call it at least once a second, or
    /// peers will declare this node stalled.
    pub fn report_progress(&self) {
        self.progress.fetch_add(1, Ordering::Relaxed);
    }

    /// The privileges that the thread was granted or refused.
    pub const fn privileges(&self) -> &Privileges {
        &self.privileges
    }

    /// Whether the thread is running. If not, the main loop should exit, because its peers consider it lost.
    pub fn is_running(&self) -> bool {
        self.thread.as_ref().is_some_and(|thread| !thread.is_finished())
    }

    /// Replaces the peer list, keeping the state of the remaining peers.
    pub fn configure(&self, peers: Vec<PeerAddresses>) -> Result<(), Error> {
        check_peers(&peers)?;
        self.send(Command::Configure(peers))
    }

    /// Replaces the keys. To rotate, first add the new key to every node's older keys, then make it current, then drop
    /// the old one.
    pub fn rekey(&self, keys: Keys) -> Result<(), Error> {
        self.send(Command::Rekey(keys))
    }

    /// Changes the protocol timing.
    pub fn set_timing(&self, options: Options) -> Result<(), Error> {
        self.send(Command::SetTiming(options))
    }

    /// Sets link priorities. Among equally good links the highest wins.
    pub fn set_link_priorities(&self, priorities: BTreeMap<LinkId, u8>) -> Result<(), Error> {
        self.send(Command::SetLinkPriorities(priorities))
    }

    /// Rebinds a link to another address. Port 0 removes the link.
    pub fn rebind_link(&self, link: LinkId, address: SocketAddr) -> Result<(), Error> {
        let index = usize::from(link.0);
        if index >= LINKS_MAX {
            return Err(Error::Links(index + 1));
        }
        self.send(Command::RebindLink(link, bind(index, address)?))?;
        self.unbound.lock().unwrap_or_else(PoisonError::into_inner).remove(&link);
        Ok(())
    }

    /// The links that could not be bound at the start, and have not been changed since.
    pub fn unbound_links(&self) -> UnboundLinks {
        self.unbound.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Fetches the link status and the counters from the heartbeat thread, which usually takes microseconds.
    pub fn status(&self) -> Result<NetStatus, Error> {
        self.query(Command::Status)
    }

    /// Fetches the sends that failed in the last few seconds, one for each link and peer.
    pub fn send_failures(&self) -> Result<Vec<SendFailure>, Error> {
        self.query(Command::SendFailures)
    }

    /// Announces a graceful leave on all links. Keep the handle until [`Report::Departed`] arrives, after about 120 ms.
    pub fn leave(&self) -> Result<(), Error> {
        self.send(Command::Leave)
    }

    /// Announces that this daemon is about to re-execute, or withdraws the announcement. Allow two heartbeat intervals
    /// for delivery.
    pub fn announce_reexec(&self, is_reexecuting: bool) -> Result<(), Error> {
        self.send(Command::AnnounceReexec(is_reexecuting))
    }

    /// Stops and joins the thread. Without a preceding leave, peers will declare this node lost.
    pub fn stop(mut self) {
        self.stop_and_join();
    }

    fn query<T>(&self, command: fn(SyncSender<T>) -> Command) -> Result<T, Error> {
        let (answer, answered) = mpsc::sync_channel(1);
        self.send(command(answer))?;
        answered.recv_timeout(REPLY_TIMEOUT).map_err(|_| Error::Gone)
    }

    fn send(&self, command: Command) -> Result<(), Error> {
        self.commands.send(command).map_err(|_| Error::Gone)?;
        // If the socket is full, the thread will wake anyway.
        let _result = (&self.waker).write(&[1]);
        Ok(())
    }

    fn stop_and_join(&mut self) {
        let _gone = self.send(Command::Stop);
        if let Some(thread) = self.thread.take() {
            let _panicked = thread.join();
        }
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        self.stop_and_join();
    }
}
