//! Agents block on their attribute writes, as `crm_attribute` does. That delays their exit and the operations queued
//! behind them.

use std::collections::VecDeque;

use rota_ids::BootId;
use rota_node::{RequestId, RunId};

use crate::agents::{RunState, Trick};
use crate::clock::MS;
use crate::script::{Character, Write};
use crate::world::{What, World};

/// An agent that waits for the answer to a write.
#[derive(Debug)]
pub(crate) struct Writing {
    request: RequestId,
    boot: BootId,
    /// What it will write next.
    next: VecDeque<Write>,
    /// It exits once its writes are answered.
    is_done: bool,
}

impl World {
    /// Submits or queues an agent's write, if the agent is still running.
    pub(crate) fn agent_writes(&mut self, place: usize, boot: BootId, run: RunId, write: Write) {
        if self.hosts[place].boot != Some(boot) || !self.goes_on(place, run) {
            return;
        }
        if let Some(writing) = self.client.writing.get_mut(&(place, run)) {
            return writing.next.push_back(write);
        }
        match self.writes_now(place, write) {
            Some(request) => {
                let writing = Writing { request, boot, next: VecDeque::new(), is_done: false };
                self.client.writing.insert((place, run), writing);
            }
            None => self.write_failed(place, run),
        }
    }

    fn goes_on(&self, place: usize, run: RunId) -> bool {
        let run = self.hosts[place].run.services.runs.get(&run);
        run.is_some_and(|run| matches!(run.state, RunState::Running { .. }))
    }

    /// Whether an agent that has done its work still waits for a write. It is killed at its timeout.
    pub(crate) fn still_writes(&mut self, place: usize, boot: BootId, run: RunId) -> bool {
        let Some(writing) = self.client.writing.get_mut(&(place, run)) else { return false };
        let Some(running) = self.hosts[place].run.services.runs.get_mut(&run) else { return false };
        let RunState::Running { since, trick } = &mut running.state else { return false };
        let ends = *since + u64::from(running.op.timeout_ms) * MS;
        if self.now >= ends {
            *trick = Some(Trick::Hang);
            self.client.writing.remove(&(place, run));
            return false;
        }
        if !std::mem::replace(&mut writing.is_done, true) {
            self.later(ends - self.now, What::AgentEnds(place, boot, run));
        }
        true
    }

    /// Resumes the agent that waited for this answer, if any.
    pub(crate) fn answered(&mut self, request: RequestId, well: bool) {
        let mut waiting = self.client.writing.iter();
        let found = waiting.find(|(_, writing)| writing.request == request);
        let Some((place, run)) = found.map(|(key, _)| *key) else { return };
        let Some(writing) = self.client.writing.remove(&(place, run)) else { return };
        if !well {
            self.write_failed(place, run);
        }
        let Writing { boot, next, is_done, .. } = writing;
        for write in next {
            self.agent_writes(place, boot, run, write);
        }
        match self.client.writing.get_mut(&(place, run)) {
            Some(writing) => writing.is_done = is_done,
            None if is_done => self.later(0, What::AgentEnds(place, boot, run)),
            None => {}
        }
    }

    /// Fails the pending writes on a host whose daemon has exited.
    pub(crate) fn nobody_answers(&mut self, place: usize) {
        let writing = self.client.writing.iter();
        let gone =
            writing.filter(|((host, _), _)| *host == place).map(|(_, writing)| writing.request);
        for request in gone.collect::<Vec<_>>() {
            self.answered(request, false);
        }
    }

    /// A failed write fails the start or promotion of a database; other agents ignore it.
    fn write_failed(&mut self, place: usize, run: RunId) {
        let services = &mut self.hosts[place].run.services;
        let Some(op) = services.runs.get(&run).map(|run| &run.op) else { return };
        let piece = self.setup.pieces.as_ref().and_then(|pieces| pieces.of(&op.resource));
        let minds = matches!(
            piece.map(|piece| piece.character),
            Some(Character::Redis | Character::Mariadb | Character::Paf | Character::Galera)
        );
        if minds && matches!(op.operation.as_str(), "start" | "promote") {
            services.spoil(run);
        }
    }
}
