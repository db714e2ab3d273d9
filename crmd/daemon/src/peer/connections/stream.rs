//! A message stream to one peer that reconnects after any failure.

use std::error::Error;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::{Duration, Instant};

use rota_ids::NodeId;
use rota_node::Event;
use rota_settings::Directory;
use rota_wire::peer::Envelope;
use rota_wire::peer::peer_client::PeerClient;
use tokio::sync::{mpsc, watch};
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Channel;
use tonic::{Request, Status};

use crate::inputs::{Input, Inputs};
use crate::peer::client::{Credentials, Route};
use crate::peer::exclusion::{self, Exclusion};
use crate::peer::keys::Keys;
use crate::peer::timeouts::Timeouts;
use crate::peer::tls_errors::{self, WrongClock};

/// Further messages are dropped. Raft messages and action requests are retransmitted.
const QUEUE_MAX: usize = 4_096;

const RETRY_AFTER: Duration = Duration::from_millis(100);

/// A stream that lasted this long does not count against its link when it breaks.
const STABLE_AFTER: Duration = Duration::from_secs(10);

/// Opens streams to one peer.
#[derive(Clone)]
pub(super) struct Connector {
    pub peer: NodeId,
    pub me: String,
    pub directory: Directory,
    pub keys: Arc<Keys>,
    pub exclusion: Exclusion,
    pub inputs: Inputs,
    pub timeouts: watch::Receiver<Timeouts>,
}

/// The sending end of a stream. Dropping it closes the stream.
pub(super) struct Stream {
    queue: mpsc::Sender<Envelope>,
    target: watch::Sender<Vec<Route>>,
    health: Arc<Health>,
}

#[derive(Default)]
struct Health {
    is_open: AtomicBool,
    breaks: AtomicU32,
}

/// The purpose of a stream.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    /// Uses any link, so a failure means that the peer is unreachable.
    Main,
    /// Uses one link of several.
    PerLink,
}

impl Stream {
    /// Sets the routes, best first.
    pub fn set_routes(&self, routes: Vec<Route>) {
        self.target.send_if_modified(|target| {
            let changed = !routes.is_empty() && *target != routes;
            if changed {
                *target = routes;
            }
            changed
        });
    }

    /// The route that is tried first.
    pub fn best_route(&self) -> Option<Route> {
        self.target.borrow().first().copied()
    }

    /// Whether it is connected.
    pub fn is_open(&self) -> bool {
        self.health.is_open.load(Ordering::Relaxed)
    }

    /// How often it broke after it had been connected.
    pub fn breaks(&self) -> u32 {
        self.health.breaks.load(Ordering::Relaxed)
    }

    /// Sends a message, unless too many wait.
    pub fn enqueue(&self, envelope: Envelope) {
        // The peer is far behind or down.
        let _ = self.queue.try_send(envelope);
    }
}

impl Connector {
    /// Keeps a stream open on the first route that works.
    pub fn open(&self, routes: Vec<Route>, role: Role) -> Stream {
        let (queue, outbox) = mpsc::channel(QUEUE_MAX);
        let (target, route_updates) = watch::channel(routes);
        let health = Arc::default();
        tokio::spawn(self.clone().maintain(role, Arc::clone(&health), outbox, route_updates));
        Stream { queue, target, health }
    }

    async fn maintain(
        self,
        role: Role,
        health: Arc<Health>,
        mut outbox: mpsc::Receiver<Envelope>,
        mut route_updates: watch::Receiver<Vec<Route>>,
    ) {
        let (tls, mut outgoing_generation) = (self.keys.tls(), self.keys.outgoing_generation());
        let mut timeouts = self.timeouts.clone();
        let mut failover = Failover::default();
        loop {
            outgoing_generation.mark_unchanged();
            let credentials = tls.borrow().credentials.clone();
            let routes = route_updates.borrow_and_update().clone();
            let limits = *timeouts.borrow_and_update();
            let route = failover.next(&routes);
            let connected = tokio::select! {
                client = async { self.connect(route?, credentials, limits).await } => client,
                // A long time limit must not delay the switch to a better link.
                Ok(()) = route_updates.changed() => continue,
            };
            if let Some((route, client)) = route.zip(connected) {
                tracing::debug!(peer = %self.peer, address = %route.to, "connected");
                failover.connected = Some(Instant::now());
                health.is_open.store(true, Ordering::Relaxed);
                let outdated = async {
                    tokio::select! {
                        Ok(()) = outgoing_generation.changed() => {}
                        Ok(()) = timeouts.changed() => {}
                        else => std::future::pending().await,
                    }
                };
                let end =
                    forward(client, &self.me, limits, &mut outbox, &mut route_updates, outdated)
                        .await;
                health.is_open.store(false, Ordering::Relaxed);
                match end {
                    End::Dropped => return,
                    // Queued messages are kept for the new connection.
                    End::Outdated => continue,
                    End::Refused(status) => self.refused(&status),
                    End::Broken => {}
                }
                health.breaks.fetch_add(1, Ordering::Relaxed);
            }
            failover.failed();
            if role == Role::Main {
                self.inputs.send(Input::Event(Event::Unreachable(self.peer)));
            }
            // Queued messages would be stale after the reconnect.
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
        limits: Timeouts,
    ) -> Option<PeerClient<Channel>> {
        match credentials.connect(self.peer, route, limits).await {
            Ok(client) => Some(client),
            Err(error) => {
                self.diagnose(&error);
                None
            }
        }
    }

    fn refused(&self, status: &Status) {
        tracing::debug!(peer = %self.peer, ?status, "refused");
        if crate::compat::is_removed_node_error(status) {
            self.exclusion.rejected_by(self.peer, &self.directory, &self.inputs);
        }
        self.diagnose(status);
    }

    /// Records what a failure shows about keys and clocks.
    fn diagnose(&self, failed: &(dyn Error + 'static)) {
        if tls_errors::refuses_our_keys(failed) {
            self.exclusion.rejected_by(self.peer, &self.directory, &self.inputs);
        }
        if let Some(clock) = WrongClock::from_error(failed) {
            self.exclusion.wrong_clock(self.peer, clock);
        } else if tls_errors::is_about_keys(failed) {
            self.exclusion.other_keys(self.peer);
        }
    }
}

/// Tries the next link after each failure, because TCP may fail where heartbeats pass.
#[derive(Default)]
struct Failover {
    routes: Vec<Route>,
    failures: usize,
    connected: Option<Instant>,
}

impl Failover {
    /// The route to try. Starts again with the best one when the routes change.
    fn next(&mut self, routes: &[Route]) -> Option<Route> {
        if self.routes != routes {
            self.routes = routes.to_vec();
            self.failures = 0;
        }
        self.routes.iter().cycle().nth(self.failures).copied()
    }

    fn failed(&mut self) {
        let lasted = self.connected.take().is_some_and(|since| since.elapsed() >= STABLE_AFTER);
        self.failures = if lasted { 0 } else { (self.failures + 1) % self.routes.len().max(1) };
    }
}

/// Why a stream has ended.
enum End {
    /// The stream is no longer needed.
    Dropped,
    /// Everything was delivered; reconnect with the new keys or time limits.
    Outdated,
    /// The peer rejected the stream.
    Refused(Status),
    /// It broke, or another link is better.
    Broken,
}

/// Forwards queued messages until the stream ends. Closes it gracefully when `outdated` completes.
async fn forward(
    mut client: PeerClient<Channel>,
    me: &str,
    limits: Timeouts,
    outbox: &mut mpsc::Receiver<Envelope>,
    route_updates: &mut watch::Receiver<Vec<Route>>,
    outdated: impl Future<Output = ()>,
) -> End {
    let (into_stream, stream) = mpsc::channel(64);
    let mut request = Request::new(ReceiverStream::new(stream));
    exclusion::sign(request.metadata_mut(), me);
    let call = client.deliver(request);
    let mut call = std::pin::pin!(call);
    let mut outdated = std::pin::pin!(outdated);
    let ended = |ended: Result<_, Status>| ended.map_or_else(End::Refused, |_| End::Broken);
    loop {
        tokio::select! {
            done = &mut call => return ended(done),
            changed = route_updates.changed() => {
                return if changed.is_ok() { End::Broken } else { End::Dropped };
            }
            () = &mut outdated => {
                drop(into_stream);
                return match tokio::time::timeout(limits.connect, call).await {
                    Ok(Ok(_)) => End::Outdated,
                    Ok(Err(_)) | Err(_) => End::Broken,
                };
            }
            envelope = outbox.recv() => match envelope {
                Some(envelope) => tokio::select! {
                    done = &mut call => return ended(done),
                    sent = into_stream.send(envelope) => if sent.is_err() { return End::Broken },
                },
                None => return End::Dropped,
            },
        }
    }
}
