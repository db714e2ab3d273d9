//! A message stream to one peer that reconnects after any failure.

use std::error::Error;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::{Duration, Instant};

use rota_engine::Input;
use rota_rpc::peer::Envelope;
use rota_rpc::peer::peer_client::PeerClient;
use rota_settings::ConfigDir;
use rota_types::NodeId;
use tokio::sync::{mpsc, watch};
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Channel;
use tonic::{Request, Status};

use crate::inputs::{InputSender, LoopInput};
use crate::peer::client::{Credentials, Route};
use crate::peer::exclusion::{self, ExclusionTracker};
use crate::peer::keys::KeyManager;
use crate::peer::removed_node::is_removed_node_error;
use crate::peer::timeouts::PeerTimeouts;
use crate::peer::tls_errors::{self, WrongClock};

/// The capacity of a peer's send queue. Overflow is dropped; Raft messages and action requests are retransmitted.
const QUEUE_MAX: usize = 4_096;

const RETRY_AFTER: Duration = Duration::from_millis(100);

/// The uptime after which a stream is stable, so that a disconnect does not count as a failure of its link.
const STABLE_AFTER: Duration = Duration::from_secs(10);

/// Opens streams to one peer.
#[derive(Clone)]
pub(super) struct Connector {
    pub peer: NodeId,
    pub node_name: String,
    pub directory: ConfigDir,
    pub keys: Arc<KeyManager>,
    pub exclusion: ExclusionTracker,
    pub inputs: InputSender,
    pub timeouts: watch::Receiver<PeerTimeouts>,
}

/// The sending end of a stream. Dropping it closes the stream.
pub(super) struct PeerStream {
    queue: mpsc::Sender<Envelope>,
    routes: watch::Sender<Vec<Route>>,
    health: Arc<StreamHealth>,
}

#[derive(Default)]
struct StreamHealth {
    is_open: AtomicBool,
    disconnect_count: AtomicU32,
}

/// The purpose of a stream.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum StreamRole {
    /// The main stream, which fails over between links, so its failure means that the peer is unreachable.
    Main,
    /// A stream that is tied to one of the peer's links.
    PerLink,
}

impl PeerStream {
    /// Sets the routes, best first.
    pub fn set_routes(&self, routes: Vec<Route>) {
        self.routes.send_if_modified(|target| {
            let changed = !routes.is_empty() && *target != routes;
            if changed {
                *target = routes;
            }
            changed
        });
    }

    /// The route that is tried first.
    pub fn best_route(&self) -> Option<Route> {
        self.routes.borrow().first().copied()
    }

    /// Whether the stream is connected.
    pub fn is_open(&self) -> bool {
        self.health.is_open.load(Ordering::Relaxed)
    }

    /// How many times the stream has lost an established connection.
    pub fn disconnect_count(&self) -> u32 {
        self.health.disconnect_count.load(Ordering::Relaxed)
    }

    /// Queues a message for the peer, or drops it if the queue is full.
    pub fn enqueue(&self, envelope: Envelope) {
        // Drop the message if the queue is full: the peer is far behind or down.
        let _ = self.queue.try_send(envelope);
    }
}

impl Connector {
    /// Keeps a stream open on the first route that works.
    pub fn open(&self, routes: Vec<Route>, role: StreamRole) -> PeerStream {
        let (queue, outbox) = mpsc::channel(QUEUE_MAX);
        let (routes, route_updates) = watch::channel(routes);
        let health = Arc::default();
        tokio::spawn(self.clone().maintain_stream(
            role,
            Arc::clone(&health),
            outbox,
            route_updates,
        ));
        PeerStream { queue, routes, health }
    }

    async fn maintain_stream(
        self,
        role: StreamRole,
        health: Arc<StreamHealth>,
        mut outbox: mpsc::Receiver<Envelope>,
        mut route_updates: watch::Receiver<Vec<Route>>,
    ) {
        let (tls, mut outgoing_generation) = (self.keys.tls(), self.keys.outgoing_generation());
        let mut timeouts = self.timeouts.clone();
        let mut failover = RouteFailover::default();
        loop {
            outgoing_generation.mark_unchanged();
            let credentials = tls.borrow().credentials.clone();
            let routes = route_updates.borrow_and_update().clone();
            let limits = *timeouts.borrow_and_update();
            let route = failover.next_route(&routes);
            let connected = tokio::select! {
                client = async { self.connect(route?, credentials, limits).await } => client,
                // Abandon the connection attempt if the routes change, so that a better link is used at once.
                Ok(()) = route_updates.changed() => continue,
            };
            if let Some((route, client)) = route.zip(connected) {
                tracing::debug!(peer = %self.peer, address = %route.destination, "connected");
                failover.connected_at = Some(Instant::now());
                health.is_open.store(true, Ordering::Relaxed);
                let outdated = async {
                    tokio::select! {
                        Ok(()) = outgoing_generation.changed() => {}
                        Ok(()) = timeouts.changed() => {}
                        else => std::future::pending().await,
                    }
                };
                let end = forward_messages(
                    client,
                    &self.node_name,
                    limits,
                    &mut outbox,
                    &mut route_updates,
                    outdated,
                )
                .await;
                health.is_open.store(false, Ordering::Relaxed);
                match end {
                    StreamEnd::Dropped => return,
                    // Queued messages are kept for the new connection.
                    StreamEnd::Outdated => continue,
                    StreamEnd::Refused(status) => self.on_refused(&status),
                    StreamEnd::Broken => {}
                }
                health.disconnect_count.fetch_add(1, Ordering::Relaxed);
            }
            failover.record_failure();
            if role == StreamRole::Main {
                self.inputs.send(LoopInput::Node(Input::PeerUnreachable(self.peer)));
            }
            // Discard the queued messages, which would be stale after reconnecting.
            while outbox.try_recv().is_ok() {}
            if outbox.is_closed() {
                return;
            }
            tokio::select! {
                () = tokio::time::sleep(RETRY_AFTER) => {}
                changed = route_updates.changed() => if changed.is_err() { return },
            }
        }
    }

    async fn connect(
        &self,
        route: Route,
        credentials: Credentials,
        limits: PeerTimeouts,
    ) -> Option<PeerClient<Channel>> {
        match credentials.connect(self.peer, route, limits).await {
            Ok(client) => Some(client),
            Err(error) => {
                self.record_tls_failure(&error);
                None
            }
        }
    }

    fn on_refused(&self, status: &Status) {
        tracing::debug!(peer = %self.peer, ?status, "refused");
        if is_removed_node_error(status) {
            self.exclusion.record_rejection(self.peer, &self.directory, &self.inputs);
        }
        self.record_tls_failure(status);
    }

    /// Records whether a TLS failure indicates a rejected certificate, different keys or a wrong clock.
    fn record_tls_failure(&self, error: &(dyn Error + 'static)) {
        if tls_errors::is_certificate_rejected(error) {
            self.exclusion.record_rejection(self.peer, &self.directory, &self.inputs);
        }
        if let Some(clock) = WrongClock::from_error(error) {
            self.exclusion.record_wrong_clock(self.peer, clock);
        } else if tls_errors::is_certificate_error(error) {
            self.exclusion.record_key_mismatch(self.peer);
        }
    }
}

/// Selects the next link after each failure, because TCP can fail on a link whose heartbeats still work.
#[derive(Default)]
struct RouteFailover {
    routes: Vec<Route>,
    failures: usize,
    connected_at: Option<Instant>,
}

impl RouteFailover {
    /// The route to try. Starts again with the best one when the routes change.
    fn next_route(&mut self, routes: &[Route]) -> Option<Route> {
        if self.routes != routes {
            self.routes = routes.to_vec();
            self.failures = 0;
        }
        self.routes.iter().cycle().nth(self.failures).copied()
    }

    fn record_failure(&mut self) {
        let was_stable =
            self.connected_at.take().is_some_and(|since| since.elapsed() >= STABLE_AFTER);
        self.failures = if was_stable { 0 } else { (self.failures + 1) % self.routes.len().max(1) };
    }
}

/// Why a stream has ended.
enum StreamEnd {
    /// The stream is no longer needed.
    Dropped,
    /// Everything was delivered; reconnect with the new keys or time limits.
    Outdated,
    /// The peer rejected the stream.
    Refused(Status),
    /// The connection failed, or a better link became available.
    Broken,
}

/// Forwards queued messages until the stream ends. Closes it gracefully when `outdated` completes.
async fn forward_messages(
    mut client: PeerClient<Channel>,
    node_name: &str,
    limits: PeerTimeouts,
    outbox: &mut mpsc::Receiver<Envelope>,
    route_updates: &mut watch::Receiver<Vec<Route>>,
    outdated: impl Future<Output = ()>,
) -> StreamEnd {
    let (into_stream, stream) = mpsc::channel(64);
    let mut request = Request::new(ReceiverStream::new(stream));
    exclusion::add_node_name(request.metadata_mut(), node_name);
    let call = client.deliver(request);
    let mut call = std::pin::pin!(call);
    let mut outdated = std::pin::pin!(outdated);
    let ended =
        |ended: Result<_, Status>| ended.map_or_else(StreamEnd::Refused, |_| StreamEnd::Broken);
    loop {
        tokio::select! {
            done = &mut call => return ended(done),
            changed = route_updates.changed() => {
                return if changed.is_ok() { StreamEnd::Broken } else { StreamEnd::Dropped };
            }
            () = &mut outdated => {
                drop(into_stream);
                return match tokio::time::timeout(limits.connect, call).await {
                    Ok(Ok(_)) => StreamEnd::Outdated,
                    Ok(Err(_)) | Err(_) => StreamEnd::Broken,
                };
            }
            envelope = outbox.recv() => match envelope {
                Some(envelope) => tokio::select! {
                    done = &mut call => return ended(done),
                    sent = into_stream.send(envelope) => if sent.is_err() { return StreamEnd::Broken },
                },
                None => return StreamEnd::Dropped,
            },
        }
    }
}
