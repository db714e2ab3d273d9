//! One stream to one peer, kept open whatever happens to it.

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

use crate::call::{CONNECT_TIMEOUT, Credentials, Way};
use crate::clock::WrongClock;
use crate::gone_on::{self, GoneOn};
use crate::keys::Keys;
use crate::node_loop::{Input, Inputs};

/// Messages that may wait for one peer. Beyond it they are dropped: raft and orders are repeated,
/// and a peer that far behind is lost anyway.
const QUEUE_MAX: usize = 4_096;

/// Between two tries.
const RETRY_AFTER: Duration = Duration::from_millis(100);

/// After so long a stream has worked.
const WORKS_AFTER: Duration = Duration::from_secs(10);

/// Who calls one peer.
#[derive(Clone)]
pub(super) struct Caller {
    pub peer: NodeId,
    pub me: String,
    pub directory: Directory,
    pub keys: Arc<Keys>,
    pub gone_on: GoneOn,
    pub inputs: Inputs,
}

/// Where messages are put for one stream. That ends when this is dropped.
pub(super) struct Stream {
    queue: mpsc::Sender<Envelope>,
    target: watch::Sender<Vec<Way>>,
    health: Arc<Health>,
}

/// What is seen of a stream from outside.
#[derive(Default)]
struct Health {
    is_open: AtomicBool,
    breaks: AtomicU32,
}

/// What it means when a stream breaks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Duty {
    /// That the peer is out of reach: it may take any link.
    Main,
    /// Nothing: it has one link of several.
    Lane,
}

impl Stream {
    /// It is to take these ways from now on, the best one first.
    pub fn aim_at(&self, ways: Vec<Way>) {
        self.target.send_if_modified(|target| {
            let changed = !ways.is_empty() && *target != ways;
            if changed {
                *target = ways;
            }
            changed
        });
    }

    /// The way that it tries first.
    pub fn best_way(&self) -> Option<Way> {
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
    pub fn put(&self, envelope: Envelope) {
        // Full: the peer is far behind or gone; see QUEUE_MAX.
        let _ = self.queue.try_send(envelope);
    }
}

impl Caller {
    /// Begins to keep a stream to the peer open, on the first of these ways that works.
    pub fn open(&self, ways: Vec<Way>, duty: Duty) -> Stream {
        let (queue, waiting) = mpsc::channel(QUEUE_MAX);
        let (target, aim) = watch::channel(ways);
        let health = Arc::default();
        tokio::spawn(self.clone().keep_line(duty, Arc::clone(&health), waiting, aim));
        Stream { queue, target, health }
    }

    async fn keep_line(
        self,
        duty: Duty,
        health: Arc<Health>,
        mut waiting: mpsc::Receiver<Envelope>,
        mut aim: watch::Receiver<Vec<Way>>,
    ) {
        let (tls, mut calls) = (self.keys.tls(), self.keys.calls());
        let mut turn = Turn::default();
        loop {
            calls.mark_unchanged();
            let credentials = tls.borrow().credentials.clone();
            let ways = aim.borrow_and_update().clone();
            if let Some(way) = turn.of(&ways)
                && let Some(client) = self.connect(way, credentials).await
            {
                tracing::debug!(peer = %self.peer, address = %way.to, "connected");
                turn.connected = Some(Instant::now());
                health.is_open.store(true, Ordering::Relaxed);
                let end = talk(client, &self.me, &mut waiting, &mut aim, &mut calls).await;
                health.is_open.store(false, Ordering::Relaxed);
                match end {
                    End::Unwanted => return,
                    // What waits goes the new way.
                    End::OtherKeys => continue,
                    End::Refused(status) => self.refused(&status),
                    End::Broken => {}
                }
                health.breaks.fetch_add(1, Ordering::Relaxed);
            }
            turn.broke();
            if duty == Duty::Main {
                self.inputs.send(Input::Event(Event::Unreachable(self.peer)));
            }
            // What waited is out of date by the time a connection comes about.
            while waiting.try_recv().is_ok() {}
            if waiting.is_closed() {
                return;
            }
            tokio::select! {
                () = tokio::time::sleep(RETRY_AFTER) => {}
                changed = aim.changed() => if changed.is_err() { return },
            }
        }
    }

    async fn connect(&self, way: Way, credentials: Credentials) -> Option<PeerClient<Channel>> {
        match credentials.call(self.peer, way).await {
            Ok(client) => Some(client),
            Err(error) => {
                self.note_keys(&error);
                None
            }
        }
    }

    fn refused(&self, status: &Status) {
        tracing::debug!(peer = %self.peer, ?status, "refused");
        if gone_on::is_refusal(status) {
            self.gone_on.without_us(self.peer, &self.directory, &self.inputs);
        }
        self.note_keys(status);
    }

    /// What a failure says about keys.
    fn note_keys(&self, failed: &(dyn Error + 'static)) {
        if gone_on::refuses_our_keys(failed) {
            self.gone_on.without_us(self.peer, &self.directory, &self.inputs);
        }
        if let Some(clock) = WrongClock::shown_by(failed) {
            self.gone_on.wrong_clock(self.peer, clock);
        } else if gone_on::is_about_keys(failed) {
            self.gone_on.other_keys(self.peer);
        }
    }
}

/// Whose turn it is of the links to a peer, the best of which is named first. Datagrams may pass where
/// streams do not: after each failure the next one is tried.
#[derive(Default)]
struct Turn {
    ways: Vec<Way>,
    failures: usize,
    connected: Option<Instant>,
}

impl Turn {
    /// The way to call now. Another order of the links begins anew with the best.
    fn of(&mut self, ways: &[Way]) -> Option<Way> {
        if self.ways != ways {
            self.ways = ways.to_vec();
            self.failures = 0;
        }
        self.ways.iter().cycle().nth(self.failures).copied()
    }

    /// What has worked for a while was no failure of the link.
    fn broke(&mut self) {
        let lasted = self.connected.take().is_some_and(|since| since.elapsed() >= WORKS_AFTER);
        self.failures = if lasted { 0 } else { (self.failures + 1) % self.ways.len().max(1) };
    }
}

/// Why a stream has ended.
enum End {
    /// The peer is no node any more.
    Unwanted,
    /// All that was sent has arrived, and the next stream is to be made with newer keys.
    OtherKeys,
    /// The peer does not listen to us.
    Refused(Status),
    /// It broke, or another link is better.
    Broken,
}

/// Forwards what waits until the stream has to end.
async fn talk(
    mut client: PeerClient<Channel>,
    me: &str,
    waiting: &mut mpsc::Receiver<Envelope>,
    aim: &mut watch::Receiver<Vec<Way>>,
    calls: &mut watch::Receiver<u64>,
) -> End {
    let (into_stream, stream) = mpsc::channel(64);
    let mut request = Request::new(ReceiverStream::new(stream));
    gone_on::sign(request.metadata_mut(), me);
    let call = client.deliver(request);
    let mut call = std::pin::pin!(call);
    let ended = |ended: Result<_, Status>| ended.map_or_else(End::Refused, |_| End::Broken);
    loop {
        tokio::select! {
            done = &mut call => return ended(done),
            changed = aim.changed() => {
                return if changed.is_ok() { End::Broken } else { End::Unwanted };
            }
            Ok(()) = calls.changed() => {
                drop(into_stream);
                return match tokio::time::timeout(CONNECT_TIMEOUT, call).await {
                    Ok(Ok(_)) => End::OtherKeys,
                    Ok(Err(_)) | Err(_) => End::Broken,
                };
            }
            envelope = waiting.recv() => match envelope {
                Some(envelope) => tokio::select! {
                    done = &mut call => return ended(done),
                    sent = into_stream.send(envelope) => if sent.is_err() { return End::Broken },
                },
                None => return End::Unwanted,
            },
        }
    }
}
