//! Context the running instances over to the executor.

use std::sync::Arc;

use rota_executor::{Definition, PersistentState};

use super::Local;
use super::begun::Begun;
use crate::event::{Output, RunId};

impl Local {
    /// Cancels the monitors. When nothing else is in flight, empties itself and returns its state and
    /// its last run.
    pub(crate) fn retire(&mut self, todo: &mut Vec<Output>) -> Option<(PersistentState, RunId)> {
        for key in self.recurring.keys().cloned().collect::<Vec<_>>() {
            self.end_recurring(&key, &mut Vec::new(), todo);
        }
        if !self.untold.is_empty()
            || self.runs.values().any(|run| !run.ended && run.op.interval == 0)
        {
            return None;
        }
        todo.extend(std::mem::take(&mut self.runs).into_keys().map(Output::ForgetRun));
        self.open_orders.clear();
        let mut memory = PersistentState::default();
        memory.sequence = self.call;
        for (name, begun) in std::mem::take(&mut self.running).begun {
            let Begun {
                resource, class, provider, agent, params, digests, number, is_guess, ..
            } = begun;
            // Without the digest of its start, the first probe adopts the configured definition.
            let definition = Definition {
                class,
                provider,
                agent,
                params,
                digest: digests.start,
                numbering: number,
            };
            if !is_guess && !definition.digest.is_empty() {
                memory.running.insert(
                    if resource.is_empty() { name } else { resource },
                    vec![Arc::new(definition)],
                );
            }
        }
        Some((memory, RunId(self.next_run)))
    }
}
