//! The main loop: feeds inputs to the node and applies its effects.

mod batch;

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::Duration;

use anyhow::Result;
use rota_engine::event_loop::{BATCH_MAX, Driver, run_iteration};
use rota_engine::{HostAcknowledgement, Input, Node, Now, Output, RequestId};
use rota_membership::Report;
use rota_raft::limits::TICK_MS;
use rota_types::Moment;
use tokio::sync::oneshot;

use self::batch::Batch;
use crate::effects::EffectDispatcher;
use crate::inputs::{LoopInput, NodeReply};
use rota_host::clock::now;
use rota_host::systemd;

/// The daemon's main loop, which owns the node state machine.
pub struct EventLoop {
    node: Node,
    effects: EffectDispatcher,
    queue: Receiver<LoopInput>,
    pending_replies: BTreeMap<RequestId, oneshot::Sender<NodeReply>>,
    next_request: u64,
    next_tick: Moment,
    watchdog: systemd::Watchdog,
    batch: Batch,
    /// Whether the graceful shutdown is complete.
    shutdown_complete: bool,
    /// The process exit code, set once an effect requires the daemon to exit.
    exit_code: Option<ExitCode>,
}

impl EventLoop {
    /// Creates the loop, and tells systemd that the daemon is ready.
    pub fn new(node: Node, effects: EffectDispatcher, queue: Receiver<LoopInput>) -> Self {
        let pending_replies = BTreeMap::new();
        let next_tick = now().moment;
        let watchdog = systemd::Watchdog::start(next_tick, node.timers().grace());
        Self {
            node,
            effects,
            queue,
            pending_replies,
            next_request: 0,
            next_tick,
            watchdog,
            batch: Batch::default(),
            shutdown_complete: false,
            exit_code: None,
        }
    }

    /// Runs until the node shuts down or fails.
    pub fn run(mut self) -> Result<ExitCode> {
        loop {
            if let Some(code) = self.run_iteration()? {
                return Ok(code);
            }
        }
    }

    fn run_iteration(&mut self) -> Result<Option<ExitCode>> {
        let wake = self.node.next_wake().map_or(self.next_tick, |at| at.min(self.next_tick));
        match self.queue.recv_timeout(wake.since(now().moment)) {
            Ok(input) => self.batch.push(input),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return Ok(Some(ExitCode::FAILURE)),
        }
        // Leave room in the batch for the inputs that accompany a tick.
        let room = (BATCH_MAX - 3).saturating_sub(self.batch.len());
        self.queue.try_iter().take(room).for_each(|input| self.batch.push(input));
        while let Some(query) = self.batch.pop_query() {
            query(&self.node);
        }
        let time = now().moment;
        // Queries give the node nothing to do.
        if !self.batch.has_ready() && time < wake {
            return Ok(None);
        }
        if time >= self.next_tick {
            self.batch.release_deferred();
            // Do not replay missed ticks: Raft would count them as time without messages from its peers.
            self.next_tick = time + Duration::from_millis(TICK_MS);
            self.batch.push(LoopInput::Node(Input::Tick));
            let mut disk = self.effects.disk_health.report();
            disk.lost_log = self.effects.config_saver.lost_log_report(&self.node);
            self.batch.push(LoopInput::Node(Input::Disk(disk)));
            let mut abandoned = Vec::new();
            self.pending_replies.retain(|request, reply| {
                let is_closed = reply.is_closed();
                abandoned.extend(is_closed.then_some(*request));
                !is_closed
            });
            if !abandoned.is_empty() {
                self.batch.push(LoopInput::Node(Input::RequestsAbandoned(abandoned)));
            }
        }
        run_iteration(self)?;
        if self.exit_code.is_some() {
            return Ok(self.exit_code);
        }
        // Without heartbeats the peers consider this node lost, and it could not detect their loss.
        if !self.shutdown_complete && !self.effects.heartbeat.is_running() {
            anyhow::bail!("the heartbeat thread has exited; see the errors above");
        }
        if !self.node.is_watchdog_overdue(time) {
            self.effects.heartbeat.report_progress();
        }
        self.watchdog.ping(time);
        self.effects.config_saver.save_if_due(&self.node);
        Ok(self.shutdown_complete.then(|| self.effects.finish_shutdown(&self.node)))
    }
}

impl Driver for EventLoop {
    fn node(&mut self) -> Option<&mut Node> {
        self.exit_code.is_none().then_some(&mut self.node)
    }

    fn now(&self) -> Now {
        now()
    }

    fn next_input(&mut self) -> Option<Input> {
        loop {
            match self.batch.pop()? {
                LoopInput::Message(input, _permit) => return Some(input),
                LoopInput::Node(input) => {
                    if let Input::Membership(report) = &input {
                        self.shutdown_complete |= matches!(report, Report::Departed);
                        self.effects.on_membership(report, self.node.state());
                    }
                    if let Input::HostAcknowledged(HostAcknowledgement::Watchdog(reply)) = &input {
                        self.effects
                            .watchdog_timeout
                            .record(reply.as_ref().ok().map(|it| it.timeout_s));
                    }
                    return Some(input);
                }
                LoopInput::Request(request, reply, _permit) => {
                    self.next_request += 1;
                    let id = RequestId(self.next_request);
                    self.pending_replies.insert(id, reply);
                    return Some(Input::Request { id, request });
                }
                input @ LoopInput::Deferred(..) => self.batch.push(input),
                LoopInput::Query(query) => query(&self.node),
                LoopInput::Update(update) => update(&mut self.node),
                LoopInput::LogSynced => {}
            }
        }
    }

    fn execute(&mut self, output: Output) {
        if let Some(code) = self.effects.apply(output, self.node.state(), &mut self.pending_replies)
        {
            self.exit_code = Some(code);
        }
    }
}
