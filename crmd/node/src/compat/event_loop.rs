//! The released ways to drive a node.

use rota_executor::remote::GatewayNotice;
use rota_replica::LogStore;

use super::events::{Effect, Event, to_effect};
use crate::event::observer::ObserverEvent;
use crate::event::{ClientReply, ExtendedRequest, Input, Now, Output, RequestId};
use crate::event_loop::driver::{Driver, run_iteration};
use crate::node::{Error, Node};
use crate::protocol::disk::DiskReport;
use crate::protocol::extension::Extension;
use crate::protocol::quorum_device::{DeviceKey, Exchange, ExchangeResult};
use crate::protocol::refusal::Refusal;
use crate::protocol::stream::StreamId;

/// A node's environment: sockets, processes and a clock, real or simulated.
pub trait Environment {
    /// The store of the Raft log.
    type Store: LogStore;

    /// The node; none once its daemon has exited, which any effect may cause.
    fn node(&mut self) -> Option<&mut Node<Self::Store>>;

    /// The time.
    fn now(&self) -> Now;

    /// The next event, without blocking.
    fn next_event(&mut self) -> Option<Event>;

    /// Executes an effect.
    fn carry_out(&mut self, effect: Effect);

    /// Refuses a client's request. The default delivers the message without its kind.
    fn refuse(&mut self, request: RequestId, refusal: Refusal) {
        self.carry_out(Effect::Tell { request, told: ClientReply::Refused(refusal.message) });
    }

    /// Sends a notice to a remote node. The default drops it, as a remote node of release 0.2.0 does.
    fn notify_remote(&mut self, _stream: StreamId, _notice: GatewayNotice) {}

    /// Begins an exchange with the pair's tie-breaker. [`Node::tie_breaker_replied`] must follow once, when its write
    /// has ended. The default never replies, so the tie-breaker counts as unusable.
    fn access_tie_breaker(&mut self, _exchange: Exchange) {}

    /// Notifies the observers of an applied entry that has an extension. The default delivers only the event.
    fn observe_extended(&mut self, event: ObserverEvent, _extension: Extension) {
        self.carry_out(Effect::Log(event));
    }
}

/// Runs one event loop iteration: handles pending events, sends the leader's new Raft entries, then flushes the node
/// and executes its effects until none are left.
///
/// # Errors
/// Every error is fatal for the node.
pub fn run_round(environment: &mut impl Environment) -> Result<(), Error> {
    run_iteration(&mut EnvironmentDriver(environment))
}

struct EnvironmentDriver<'a, E>(&'a mut E);

impl<E: Environment> Driver for EnvironmentDriver<'_, E> {
    type Store = E::Store;

    fn node(&mut self) -> Option<&mut Node<Self::Store>> {
        self.0.node()
    }

    fn now(&self) -> Now {
        self.0.now()
    }

    fn next_input(&mut self) -> Option<Input> {
        self.0.next_event().map(Input::from)
    }

    fn execute(&mut self, output: Output) {
        match output {
            Output::Reply { request, reply: Err(refusal) } => self.0.refuse(request, refusal),
            Output::Observe(event, Some(extension)) => self.0.observe_extended(event, *extension),
            Output::NotifyRemote(stream, notice) => self.0.notify_remote(stream, notice),
            Output::AccessTieBreaker(exchange) => self.0.access_tie_breaker(*exchange),
            Output::SaveProvisionalWrites { serial, .. } => {
                let (now, error) = (self.0.now(), Some("this environment cannot save it".into()));
                let input = Input::ProvisionalWritesSaved(serial, error);
                self.0
                    .node()
                    .into_iter()
                    .for_each(|node| node.handle_infallible(now, input.clone()));
            }
            other => to_effect(other).into_iter().for_each(|effect| self.0.carry_out(effect)),
        }
    }
}

impl<S: LogStore> Node<S> {
    /// Handles one event. The next flush returns its effects.
    ///
    /// # Errors
    /// Every error is fatal for the node.
    pub fn step(&mut self, now: Now, event: Event) -> Result<(), Error> {
        self.handle(now, event.into())
    }

    /// Handles a local client's request. A later flush returns the reply.
    pub fn submit(&mut self, now: Now, id: RequestId, request: ExtendedRequest) {
        self.handle_infallible(now, Input::Request { id, request });
    }

    /// Handles the result of the exchange that [`Environment::access_tie_breaker`] has begun.
    pub fn tie_breaker_replied(&mut self, now: Now, key: DeviceKey, result: ExchangeResult) {
        self.handle_infallible(now, Input::TieBreakerReplied(key, result));
    }

    /// Sets what this node reports about its disk.
    pub fn set_disk_report(&mut self, report: DiskReport) {
        self.update_disk_report(report);
    }

    /// Returns the messages with the leader's new entries, which may be sent before they are durable locally so that
    /// all disks write in parallel. Execute these effects and flush immediately afterwards.
    pub fn take_early_messages(&mut self, now: Now) -> Vec<Effect> {
        self.take_early_outputs(now).into_iter().filter_map(to_effect).collect()
    }

    /// Queues log writes, applies committed entries, and returns all effects in execution order. If
    /// [`Self::has_more_effects`], it returns only the answers to clients, so that they do not wait for the transition
    /// that their change causes.
    ///
    /// # Errors
    /// Every error is fatal for the node.
    pub fn flush(&mut self, now: Now) -> Result<Vec<Effect>, Error> {
        Ok(self.take_outputs(now)?.into_iter().filter_map(to_effect).collect())
    }

    fn handle_infallible(&mut self, now: Now, input: Input) {
        let result = self.handle(now, input);
        debug_assert!(result.is_ok(), "only inputs that step Raft can fail");
    }
}
