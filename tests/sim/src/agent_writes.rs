//! Agents block on their attribute writes, as `crm_attribute` does. That delays their exit and the operations queued
//! behind them.

use std::collections::VecDeque;

use rota_engine::{RequestId, RunId};
use rota_types::BootId;

use crate::agent_models::{AgentModel, AttributeWrite};
use crate::agents::{AgentFault, RunState};
use crate::clock::MS;
use crate::world::{SimEvent, World};

/// An agent that waits for the answer to a write.
#[derive(Debug)]
pub(crate) struct BlockedAgent {
    request: RequestId,
    boot: BootId,
    /// What it will write next.
    queued_writes: VecDeque<AttributeWrite>,
    /// It exits once its writes are answered.
    exit_pending: bool,
}

impl World {
    /// Submits or queues an agent's write, if the agent is still running.
    pub(crate) fn on_agent_write(
        &mut self,
        host_index: usize,
        boot: BootId,
        run: RunId,
        write: AttributeWrite,
    ) {
        if self.hosts[host_index].boot != Some(boot) || !self.is_agent_running(host_index, run) {
            return;
        }
        if let Some(blocked) = self.client.blocked_agents.get_mut(&(host_index, run)) {
            return blocked.queued_writes.push_back(write);
        }
        match self.submit_attribute_write(host_index, write) {
            Some(request) => {
                let blocked = BlockedAgent {
                    request,
                    boot,
                    queued_writes: VecDeque::new(),
                    exit_pending: false,
                };
                self.client.blocked_agents.insert((host_index, run), blocked);
            }
            None => self.on_write_failed(host_index, run),
        }
    }

    fn is_agent_running(&self, host_index: usize, run: RunId) -> bool {
        let run = self.hosts[host_index].run.services.runs.get(&run);
        run.is_some_and(|run| matches!(run.state, RunState::Running { .. }))
    }

    /// Whether an agent that has done its work still waits for a write. It is killed at its timeout.
    pub(crate) fn defer_exit_for_write(
        &mut self,
        host_index: usize,
        boot: BootId,
        run: RunId,
    ) -> bool {
        let Some(blocked) = self.client.blocked_agents.get_mut(&(host_index, run)) else {
            return false;
        };
        let Some(running) = self.hosts[host_index].run.services.runs.get_mut(&run) else {
            return false;
        };
        let RunState::Running { since, trick } = &mut running.state else { return false };
        let ends = *since + u64::from(running.op.timeout_ms) * MS;
        if self.now >= ends {
            *trick = Some(AgentFault::Hang);
            self.client.blocked_agents.remove(&(host_index, run));
            return false;
        }
        if !std::mem::replace(&mut blocked.exit_pending, true) {
            self.schedule(ends - self.now, SimEvent::AgentEnds(host_index, boot, run));
        }
        true
    }

    /// Resumes the agent that waited for this answer, if any.
    pub(crate) fn on_write_reply(&mut self, request: RequestId, succeeded: bool) {
        let mut waiting = self.client.blocked_agents.iter();
        let found = waiting.find(|(_, blocked)| blocked.request == request);
        let Some((host_index, run)) = found.map(|(key, _)| *key) else { return };
        let Some(blocked) = self.client.blocked_agents.remove(&(host_index, run)) else { return };
        if !succeeded {
            self.on_write_failed(host_index, run);
        }
        let BlockedAgent { boot, queued_writes, exit_pending, .. } = blocked;
        for write in queued_writes {
            self.on_agent_write(host_index, boot, run, write);
        }
        match self.client.blocked_agents.get_mut(&(host_index, run)) {
            Some(blocked) => blocked.exit_pending = exit_pending,
            None if exit_pending => self.schedule(0, SimEvent::AgentEnds(host_index, boot, run)),
            None => {}
        }
    }

    /// Fails the pending writes on a host whose daemon has exited.
    pub(crate) fn fail_pending_writes(&mut self, host_index: usize) {
        let blocked = self.client.blocked_agents.iter();
        let gone = blocked
            .filter(|((host, _), _)| *host == host_index)
            .map(|(_, blocked)| blocked.request);
        for request in gone.collect::<Vec<_>>() {
            self.on_write_reply(request, false);
        }
    }

    /// A failed write fails the start or promotion of a database; other agents ignore it.
    fn on_write_failed(&mut self, host_index: usize, run: RunId) {
        let services = &mut self.hosts[host_index].run.services;
        let Some(op) = services.runs.get(&run).map(|run| &run.op) else { return };
        let spec =
            self.setup.pieces.as_ref().and_then(|specs| specs.find_by_primitive(&op.resource));
        let is_fatal = matches!(
            spec.map(|spec| spec.character),
            Some(AgentModel::Redis | AgentModel::Mariadb | AgentModel::Paf | AgentModel::Galera)
        );
        if is_fatal && matches!(op.operation.as_str(), "start" | "promote") {
            services.fail_run(run);
        }
    }
}
