//! The legacy executor and what the node tracks about it.

use rota_ids::{Incarnation, NodeName, Text};
use rota_instance::ProbeCause;

use super::local::{Local, Memory};
use super::node::Reprobe;
use crate::event::{Effect, Now, RunId};
use crate::fencing::Kept;

pub(crate) struct Execution {
    pub local: Local,
    /// Whether everything that was started in this boot is known.
    pub(super) knows_itself: bool,
    pub(super) reprobe: Reprobe,
}

impl Execution {
    pub fn new(name: &NodeName, life: Incarnation, now: Now, memory: Option<Memory>) -> Self {
        Self {
            knows_itself: memory.as_ref().map_or(life.start.0 <= 1, Memory::is_whole),
            reprobe: Reprobe::after(memory.as_ref()),
            local: Local::new(name.clone(), life, now, memory),
        }
    }

    pub fn needs_reprobe(&self) -> bool {
        !self.knows_itself || self.reprobe.is_due()
    }

    pub fn note_shutdown(&mut self) {
        self.reprobe = Reprobe::AtNextStart;
        self.local.remember_anew();
    }

    pub const fn started_after_shutdown(&mut self) {
        self.reprobe = Reprobe::Due;
    }

    pub fn save(&mut self, cluster: &Text, owed: &Kept, owed_has_changed: bool) -> Option<Vec<u8>> {
        if owed_has_changed {
            self.local.remember_anew();
        }
        let mut memory = self.local.memory_if_changed()?.about(cluster, owed);
        memory.was_shut_down = self.reprobe != Reprobe::Done;
        rmp_serde::to_vec_named(&memory).ok()
    }

    /// Context over to the executor, once every action has ended and its result is committed.
    pub fn retire(
        &mut self,
        todo: &mut Vec<Effect>,
    ) -> Option<(rota_executor::Memory, RunId, Option<ProbeCause>)> {
        let (memory, last_run) = self.local.retire(todo)?;
        let after_shutdown = (self.reprobe != Reprobe::Done).then_some(ProbeCause::Refresh);
        Some((
            memory,
            last_run,
            after_shutdown.or((!self.knows_itself).then_some(ProbeCause::Unknown)),
        ))
    }
}
