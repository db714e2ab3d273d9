//! Limits the number and lifetime of unauthenticated connections, so that they cannot exhaust file
//! descriptors or memory.

use std::cmp::Reverse;
use std::collections::{BTreeSet, VecDeque};
use std::io;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, oneshot};
use tokio::time::Sleep;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::server::Connected;

/// The limit on unauthenticated connections, above which each new one evicts another. A member authenticates within
/// milliseconds.
const UNAUTHENTICATED_MAX: usize = 128;

/// How long a connection may stay unauthenticated. This exceeds the commit timeout of a join.
const AUTH_TIMEOUT: Duration = Duration::from_secs(15);

/// The delay after a failed accept. Usually file descriptors ran out, so an immediate retry would fail too.
const ACCEPT_RETRY: Duration = Duration::from_millis(50);

/// Tracks the unauthenticated connections of all links.
pub struct ConnectionLimiter {
    timeout: Duration,
    pending: Mutex<PendingConnections>,
}

impl Default for ConnectionLimiter {
    fn default() -> Self {
        Self { timeout: AUTH_TIMEOUT, pending: Mutex::default() }
    }
}

#[derive(Default)]
struct PendingConnections {
    last_id: u64,
    node_addresses: BTreeSet<IpAddr>,
    /// The unauthenticated connections, oldest first.
    queue: VecDeque<PendingConnection>,
}

struct PendingConnection {
    id: u64,
    source: IpAddr,
    /// Signalled on authentication; dropped to evict the connection.
    on_authenticated: oneshot::Sender<()>,
}

impl PendingConnections {
    /// Enforces the limit without letting a flood lock out a rejoining node. Evicts the oldest connection from a
    /// non-member address, or else the oldest from the address with the most connections.
    fn evict(&mut self) {
        if self.queue.len() <= UNAUTHENTICATED_MAX {
            return;
        }
        let count_from = |from| self.queue.iter().filter(|entry| entry.source == from).count();
        let is_foreign = |entry: &PendingConnection| !self.node_addresses.contains(&entry.source);
        let victim = self.queue.iter().position(is_foreign).or_else(|| {
            let indexed = self.queue.iter().enumerate();
            indexed
                .min_by_key(|(_, entry)| Reverse(count_from(entry.source)))
                .map(|(index, _)| index)
        });
        victim.and_then(|index| self.queue.remove(index));
    }
}

/// Identifies the connection of a request.
#[derive(Clone)]
pub struct ConnectionHandle {
    limiter: Arc<ConnectionLimiter>,
    id: u64,
    source: IpAddr,
}

impl ConnectionHandle {
    /// The client's address.
    pub const fn source(&self) -> IpAddr {
        self.source.to_canonical()
    }

    /// Marks the connection as authenticated, which exempts it from the timeout and from eviction.
    pub fn mark_authenticated(&self) {
        let mut pending = self.limiter.pending.lock().unwrap_or_else(PoisonError::into_inner);
        let index = pending.queue.iter().position(|entry| entry.id == self.id);
        if let Some(unauthenticated) = index.and_then(|index| pending.queue.remove(index)) {
            // The connection may have closed.
            let _ = unauthenticated.on_authenticated.send(());
        }
    }
}

impl ConnectionLimiter {
    /// Sets the addresses whose connections are evicted last.
    pub fn set_node_addresses(&self, node_addresses: BTreeSet<IpAddr>) {
        self.pending.lock().unwrap_or_else(PoisonError::into_inner).node_addresses = node_addresses;
    }

    /// Accepts connections until the returned stream is dropped.
    pub fn accept_connections(
        self: Arc<Self>,
        listener: TcpListener,
    ) -> ReceiverStream<io::Result<Connection>> {
        let (sender, connections) = mpsc::channel(1);
        tokio::spawn(async move {
            loop {
                let accepted = tokio::select! {
                    accepted = listener.accept() => accepted,
                    // The receiver was dropped, so close the listener to release its address.
                    () = sender.closed() => return,
                };
                match accepted {
                    Ok((stream, from)) => {
                        // Fails only if the connection has closed.
                        let _ = stream.set_nodelay(true);
                        if sender.send(Ok(self.admit(stream, from.ip()))).await.is_err() {
                            return;
                        }
                    }
                    Err(error) => {
                        tracing::warn!(%error, "could not accept a peer connection");
                        tokio::time::sleep(ACCEPT_RETRY).await;
                    }
                }
            }
        });
        ReceiverStream::new(connections)
    }

    fn admit(self: &Arc<Self>, stream: TcpStream, source: IpAddr) -> Connection {
        let (on_authenticated, authenticated) = oneshot::channel();
        let mut pending = self.pending.lock().unwrap_or_else(PoisonError::into_inner);
        pending.queue.retain(|entry| !entry.on_authenticated.is_closed());
        pending.last_id += 1;
        let id = pending.last_id;
        pending.queue.push_back(PendingConnection { id, source, on_authenticated });
        pending.evict();
        let timeout = Box::pin(tokio::time::sleep(self.timeout));
        let handle = ConnectionHandle { limiter: Arc::clone(self), id, source };
        Connection {
            stream,
            handle,
            auth_deadline: Some(AuthDeadline { authenticated, timeout }),
            is_expired: false,
        }
    }
}

/// A connection whose I/O fails once it has expired or been evicted.
pub struct Connection {
    stream: TcpStream,
    handle: ConnectionHandle,
    auth_deadline: Option<AuthDeadline>,
    is_expired: bool,
}

fn auth_timeout_error() -> io::Error {
    io::Error::new(io::ErrorKind::TimedOut, "the client did not authenticate in time")
}

struct AuthDeadline {
    authenticated: oneshot::Receiver<()>,
    timeout: Pin<Box<Sleep>>,
}

impl AuthDeadline {
    /// Ready on authentication, expiry or eviction.
    fn poll(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        if let Poll::Ready(authenticated) = Pin::new(&mut self.authenticated).poll(context) {
            return Poll::Ready(authenticated.map_err(|_| auth_timeout_error()));
        }
        ready!(self.timeout.as_mut().poll(context));
        Poll::Ready(Err(auth_timeout_error()))
    }
}

impl Connection {
    /// Fails if the connection has expired or was evicted. Writes must check too, because a client that does not read
    /// would block the server before its next read.
    fn check_deadline(&mut self, context: &mut Context<'_>) -> io::Result<()> {
        if let Some(unauthenticated) = &mut self.auth_deadline
            && let Poll::Ready(end) = unauthenticated.poll(context)
        {
            self.auth_deadline = None;
            self.is_expired = end.is_err();
        }
        if self.is_expired { Err(auth_timeout_error()) } else { Ok(()) }
    }
}

impl Connected for Connection {
    type ConnectInfo = ConnectionHandle;

    fn connect_info(&self) -> ConnectionHandle {
        self.handle.clone()
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.check_deadline(context)?;
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl AsyncWrite for Connection {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.check_deadline(context)?;
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.check_deadline(context)?;
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.check_deadline(context)?;
        Pin::new(&mut self.stream).poll_shutdown(context)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffers: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.check_deadline(context)?;
        Pin::new(&mut self.stream).poll_write_vectored(context, buffers)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpSocket;
    use tokio_stream::StreamExt;

    use super::*;

    async fn start_listener(
        admission: ConnectionLimiter,
    ) -> (ReceiverStream<io::Result<Connection>>, SocketAddr) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        (Arc::new(admission).accept_connections(listener), address)
    }

    #[tokio::test]
    async fn the_oldest_unauthenticated_connection_is_evicted() {
        let (mut connections, address) = start_listener(ConnectionLimiter::default()).await;
        let (mut callers, mut accepted) = (Vec::new(), Vec::new());
        for _ in 0..UNAUTHENTICATED_MAX + 2 {
            callers.push(TcpStream::connect(address).await.unwrap());
            accepted.push(connections.next().await.unwrap().unwrap());
            accepted[0].handle.mark_authenticated();
        }
        let mut byte = [0];
        assert_eq!(accepted[1].read(&mut byte).await.unwrap_err().kind(), io::ErrorKind::TimedOut);
        for survivor in [0, 2] {
            callers[survivor].shutdown().await.unwrap();
            assert_eq!(accepted[survivor].read(&mut byte).await.unwrap(), 0, "line {survivor}");
        }
    }

    async fn connect_from(host: [u8; 4], to: SocketAddr) -> TcpStream {
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind((host, 0).into()).unwrap();
        socket.connect(to).await.unwrap()
    }

    #[tokio::test]
    async fn connection_flood_does_not_lock_out_members() {
        let nodes = [[127, 0, 0, 2], [127, 0, 0, 3]];
        // First from a foreign address, then from a node's address.
        for attacker in [[127, 0, 0, 9], nodes[1]] {
            let admission = ConnectionLimiter::default();
            admission.set_node_addresses(nodes.map(IpAddr::from).into());
            let (mut connections, address) = start_listener(admission).await;
            let mut node = connect_from(nodes[0], address).await;
            let mut connection = connections.next().await.unwrap().unwrap();
            let mut others = Vec::new();
            for _ in 0..2 * UNAUTHENTICATED_MAX {
                others.push((connect_from(attacker, address).await, connections.next().await));
            }
            node.write_all(b"!").await.unwrap();
            assert_eq!(connection.read(&mut [0]).await.unwrap(), 1, "{attacker:?} drove it out");
        }
    }

    #[tokio::test]
    async fn a_closed_listener_releases_its_address() {
        let (connections, address) = start_listener(ConnectionLimiter::default()).await;
        drop(connections);
        let free = async {
            while TcpListener::bind(address).await.is_err() {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(5), free).await.unwrap();
    }

    #[tokio::test]
    async fn a_silent_unauthenticated_connection_expires() {
        let admission =
            ConnectionLimiter { timeout: Duration::from_millis(1), ..ConnectionLimiter::default() };
        let (mut connections, address) = start_listener(admission).await;
        let _caller = TcpStream::connect(address).await.unwrap();
        let mut connection = connections.next().await.unwrap().unwrap();
        let silence = connection.read(&mut [0]).await;
        assert_eq!(silence.unwrap_err().kind(), io::ErrorKind::TimedOut);
    }
}
