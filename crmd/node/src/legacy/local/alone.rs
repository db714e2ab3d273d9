//! What this node has stopped without being told to, for it had no quorum.

use rota_cib::Cib;
use rota_ids::Text;
use rota_transition::ResourceOp;

use crate::event::{AgentOutcome, Now, Output, RunId};
use crate::protocol::entry::Entry;
use crate::state::ClusterState;
use rota_executor::action_request::{ActionRequest, ActionRequestId, RequestedAction};

use super::running::NOT_RUNNING;
use super::{Local, Run};

impl Local {
    /// Begins a stop or the like that nobody ordered (quorum is lost).
    pub fn take_alone(
        &mut self,
        now: Now,
        op: ResourceOp,
        entries: &mut Vec<Entry>,
        todo: &mut Vec<Output>,
    ) -> Option<RunId> {
        self.make_way(&op, entries, todo);
        if op.operation == "stop" {
            self.stopped_alone.insert(op.key.resource.clone());
        }
        // The next DC must know of it: what follows would find it half stopped.
        let id =
            ActionRequestId::for_local_action(self.newest.term, self.life.boot, self.new_run());
        let task = RequestedAction::Run(Box::new(op.clone()));
        let order = ActionRequest { id, token: self.newest, task, afterwards: None };
        self.open_orders.insert(id, order.clone());
        self.changed = true;
        self.begin(now, op, Some(order), entries, todo)
    }

    /// Whether this node has stopped a resource by itself, whatever the log still says.
    pub fn has_put_down(&self, resource: &Text) -> bool {
        self.stopped_alone.contains(resource) && !self.running.has(resource)
    }

    /// A node alone demotes whatever may be promoted, for all it knows. That it was not even running is no failure.
    /// (It counted, and kept the service from that node.)
    pub(super) fn excuse_a_needless_demotion(run: &Run, outcome: &mut AgentOutcome) {
        let is_own = run.order.as_ref().is_some_and(|order| order.id.is_local());
        if is_own && run.op.operation == "demote" && outcome.rc == NOT_RUNNING {
            outcome.rc = run.op.expected_rc;
        }
    }

    /// Whether the cluster holds this boot for over: others run what runs here.
    pub fn is_held_for_over(&self, state: &ClusterState) -> bool {
        let Some(me) = state.node_named(&self.name).map(|member| member.id) else { return false };
        let ended = state.ended.get(&me);
        let said_goodbye = ended.is_some() && state.view.left.get(&me) == ended;
        ended.is_some_and(|life| life.boot == self.life.boot) && !said_goodbye
    }

    /// Writes down what was begun here as found running here: all of it, or what the Cib knows
    /// nothing of (a store that was lost, a history that was just forgotten).
    pub fn write_what_was_begun(&self, cib: &mut Cib, all: bool) {
        self.running.write_down(cib, &self.name, all);
    }

    /// Whether the daemon was started before in this boot.
    pub fn has_earlier_life(&self) -> bool {
        self.life.start.0 > 1
    }

    /// Whether an earlier life may have begun what neither it nor the log could tell us.
    pub fn has_lost_its_memory(&self) -> bool {
        self.has_lost_memory
    }

    /// Everything is being looked for whose memory was lost, and the log knows it. Till then the next life has
    /// to see to it as well. (One died at once, and nobody watched over a service any more.)
    pub fn knows_itself_again(&mut self) {
        self.changed |= std::mem::replace(&mut self.is_in_doubt, false);
    }

    /// Whether anything that this node began by itself is not in the log yet.
    pub fn has_own_work(&self) -> bool {
        self.open_orders.keys().any(|order| order.is_local())
    }

    /// Nobody knows whether this runs here, whatever the log says: monitors that are ordered before it was
    /// looked for would find failures that are none.
    pub fn doubt(&mut self, resource: &Text) {
        self.changed |= self.stopped_alone.insert(resource.clone());
    }

    /// Not so fence devices: they are not started by their agents, and a look at one is always right. (Its
    /// monitor was ended and ordered again a hundred times a second.) Nor what looks whether it stays down.
    pub(super) fn has_stopped_alone(&self, op: &ResourceOp) -> bool {
        op.class != "stonith"
            && op.expected_rc != NOT_RUNNING
            && self.stopped_alone.contains(&op.key.resource)
    }

    /// Whether an order is for something that has been stopped since. An agent reloads what does not run, too,
    /// and that is on record as a start. (A service was shown as running for ever.)
    pub(super) fn is_pointless(&self, op: &ResourceOp, order: ActionRequestId) -> bool {
        match op.operation.as_str() {
            _ if op.interval > 0 => self.has_stopped_alone(op) || self.is_overtaken(op, order),
            "reload" | "reload-agent" => self.has_stopped_alone(op),
            _ => false,
        }
    }

    /// An operation has ended. A start whose end comes late, perhaps to the next life of the daemon, is
    /// what the log will believe: were its monitors refused for a stop of which nothing came, the DC
    /// would order them for ever.
    pub(super) fn note_alone(&mut self, op: &ResourceOp, unasked: bool, rc: i32) {
        let resource = &op.key.resource;
        match op.operation.as_str() {
            // Also by an order of its own, of which the log hears when it has forgotten all else.
            "start" | "migrate_from" | "promote" | "demote" if rc == 0 => {
                self.stopped_alone.remove(resource);
            }
            "stop" if unasked => {
                self.stopped_alone.insert(resource.clone());
            }
            _ => {}
        }
    }
}
