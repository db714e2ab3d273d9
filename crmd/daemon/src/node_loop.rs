//! The one loop: what happened → the node → effects.

use std::collections::{BTreeMap, VecDeque};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::Result;
use nix::time::{ClockId, clock_gettime};
use rota_ids::{Moment, WallTime};
use rota_membership::Report;
use rota_node::drive::{self, BATCH_MAX, Edges};
use rota_node::{Ask, Effect, Event, Node, Now, RequestId, Told};
use rota_replica::limits::TICK_MS;
use rota_store::Store;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};

use crate::effects::{Effects, Flow};
use crate::service::Watchdog;

/// A question that is answered from the node's present state.
type Question = Box<dyn FnOnce(&Node<Store>, &Effects) + Send>;

/// Why the loop wakes up.
pub enum Input {
    /// Something happened to the node.
    Event(Event),
    /// A peer says something; its place is free again when that is taken in.
    Letter(Event, OwnedSemaphorePermit),
    /// A client asks for something that the log must agree to.
    Ask(Ask, oneshot::Sender<Told>, OwnedSemaphorePermit),
    /// A client wants to know something.
    Look(Question),
}

/// Letters of peers that may wait for the loop; then the peers have to.
const LETTERS_MAX: usize = 4_096;

/// The same of clients, who may give up and ask anew. All else is bounded by what there is of it: agents that run,
/// links that change.
const QUESTIONS_MAX: usize = 1_024;

/// Where inputs come in.
#[derive(Clone)]
pub struct Inputs {
    queue: Sender<Input>,
    room: Arc<Semaphore>,
    room_for_clients: Arc<Semaphore>,
}

impl Inputs {
    /// Inputs that end in this queue.
    pub fn new(queue: Sender<Input>) -> Self {
        Self {
            queue,
            room: Arc::new(Semaphore::new(LETTERS_MAX)),
            room_for_clients: Arc::new(Semaphore::new(QUESTIONS_MAX)),
        }
    }

    /// Hands something in. When the loop has ended, the process is about to.
    pub fn send(&self, input: Input) {
        let _ = self.queue.send(input);
    }

    /// Hands in what a peer says, when there is room for it.
    pub async fn deliver(&self, event: Event) {
        // Never closed.
        if let Ok(place) = Arc::clone(&self.room).acquire_owned().await {
            self.send(Input::Letter(event, place));
        }
    }

    /// Asks for something and waits for the answer; none when the daemon ends.
    pub async fn ask(&self, ask: Ask) -> Option<Told> {
        let (answer, answered) = oneshot::channel();
        self.send(Input::Ask(ask, answer, self.place_for_client().await?));
        answered.await.ok()
    }

    /// Looks at the node and waits for what was seen; none when the daemon ends.
    pub async fn look<T: Send + 'static>(
        &self,
        look: impl FnOnce(&Node<Store>, &Effects) -> T + Send + 'static,
    ) -> Option<T> {
        let (answer, answered) = oneshot::channel();
        let place = self.place_for_client().await?;
        self.send(Input::Look(Box::new(move |node, effects| {
            drop(place);
            // The client may have gone away meanwhile.
            let _ = answer.send(look(node, effects));
        })));
        answered.await.ok()
    }

    async fn place_for_client(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.room_for_clients).acquire_owned().await.ok()
    }
}

/// The time now, for the node.
pub fn now() -> Now {
    let monotonic = clock_gettime(ClockId::CLOCK_MONOTONIC).map(Duration::from).unwrap_or_default();
    let wall = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    Now {
        moment: Moment::since_origin(monotonic),
        wall: WallTime(i64::try_from(wall).unwrap_or(i64::MAX)),
    }
}

/// The loop and what it owns.
pub struct NodeLoop {
    node: Node<Store>,
    effects: Effects,
    queue: Receiver<Input>,
    asked: BTreeMap<RequestId, oneshot::Sender<Told>>,
    next_request: u64,
    next_tick: Moment,
    watchdog: Watchdog,
    /// What this round has yet to take in.
    at_hand: VecDeque<Input>,
    /// All goodbyes are said.
    departed: bool,
    /// An effect has ended the daemon.
    ended: Option<ExitCode>,
}

impl NodeLoop {
    /// A loop that is about to begin.
    pub fn new(node: Node<Store>, effects: Effects, queue: Receiver<Input>) -> Self {
        let asked = BTreeMap::new();
        let next_tick = now().moment;
        let watchdog = Watchdog::begin(next_tick);
        Self {
            node,
            effects,
            queue,
            asked,
            next_request: 0,
            next_tick,
            watchdog,
            at_hand: VecDeque::new(),
            departed: false,
            ended: None,
        }
    }

    /// Runs until the node leaves or cannot go on.
    ///
    /// # Errors
    /// When the log fails.
    pub fn run(mut self) -> Result<ExitCode> {
        loop {
            if let Some(code) = self.round()? {
                return Ok(code);
            }
        }
    }

    fn round(&mut self) -> Result<Option<ExitCode>> {
        let wake = self.node.next_wake().map_or(self.next_tick, |at| at.min(self.next_tick));
        match self.queue.recv_timeout(wake.since(now().moment)) {
            Ok(input) => self.at_hand.push_back(input),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return Ok(Some(ExitCode::FAILURE)),
        }
        // However much waits, there is room for the tick.
        self.at_hand.extend(self.queue.try_iter().take(BATCH_MAX - 2));
        let time = now().moment;
        if time >= self.next_tick {
            // After a pause of our own the missed ticks are not made up for: raft would take
            // them for silence of the others.
            self.next_tick = time + Duration::from_millis(TICK_MS);
            self.at_hand.push_back(Input::Event(Event::Tick));
        }
        drive::round(self)?;
        if self.ended.is_some() {
            return Ok(self.ended);
        }
        // Its peers hold this node for dead, and it would not hear of them any more.
        if !self.departed && !self.effects.heart.is_running() {
            anyhow::bail!("the heartbeat thread has died; its last words are in the log above");
        }
        if !self.node.is_overdue(time) {
            self.effects.heart.progress();
        }
        self.watchdog.alive(time);
        Ok(self.departed.then(|| self.effects.departed()))
    }
}

impl Edges for NodeLoop {
    type Store = Store;

    fn node(&mut self) -> Option<&mut Node<Store>> {
        self.ended.is_none().then_some(&mut self.node)
    }

    fn now(&self) -> Now {
        now()
    }

    fn next_event(&mut self) -> Option<Event> {
        loop {
            match self.at_hand.pop_front()? {
                Input::Letter(event, _place) => return Some(event),
                Input::Event(event) => {
                    self.departed |= matches!(&event, Event::Membership(Report::Departed));
                    self.effects.notice(&event);
                    return Some(event);
                }
                Input::Ask(ask, answer, _place) => {
                    self.next_request += 1;
                    let request = RequestId(self.next_request);
                    self.asked.insert(request, answer);
                    return Some(Event::Asked { request, ask });
                }
                Input::Look(question) => question(&self.node, &self.effects),
            }
        }
    }

    fn carry_out(&mut self, effect: Effect) {
        if let Flow::End(code) = self.effects.carry_out(effect, &mut self.asked) {
            self.ended = Some(code);
        }
    }
}
