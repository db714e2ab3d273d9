//! The runtime state that a restarted daemon of the same boot reads back.

use std::borrow::Cow;
use std::collections::BTreeMap;

use rota_executor::order::Token;
use rota_executor::{Executor, Memory, Now, RunId};
use rota_ids::{Incarnation, NodeName, Term, Text};
use rota_instance::ProbeCause;
use serde::{Deserialize, Serialize};

use super::Execution;
use crate::fencing::Kept;
use crate::legacy;
use crate::story::Story;

#[derive(Serialize, Deserialize)]
struct RuntimeState<'a> {
    cluster: Text,
    token: Token,
    reprobe: Option<ProbeCause>,
    /// The hosts that this node has to power on again.
    owed: Cow<'a, Kept>,
    executor: Cow<'a, Memory>,
    /// `rota` reads these two fields when the daemon has died.
    running: BTreeMap<Text, ()>,
    is_in_doubt: bool,
}

impl Execution {
    /// Continues from the saved state, if it belongs to this `cluster`. `term` is that of the Raft log.
    pub fn recall(
        saved: Option<&[u8]>,
        (name, incarnation): (&NodeName, Incarnation),
        cluster: &Text,
        term: Term,
        now: Now,
    ) -> (Self, Kept, Vec<Story>) {
        let with = |memory| Self {
            name: name.clone(),
            incarnation,
            executor: None,
            legacy: legacy::Execution::new(name, incarnation, now, memory),
            token: Token::default(),
            reprobe: None,
            is_unsaved: false,
        };
        let Some(state) = saved.and_then(|bytes| rmp_serde::from_slice::<RuntimeState>(bytes).ok())
        else {
            let recalled = legacy::recall(saved, name, cluster, term);
            let owed = recalled.memory.as_ref().map(|it| it.owed.clone()).unwrap_or_default();
            return (with(recalled.memory), owed, recalled.tales);
        };
        if state.cluster != *cluster {
            let running = state.running.into_keys().collect();
            return (
                with(None),
                Kept::default(),
                vec![Story::OtherMemory { node: name.clone(), running }],
            );
        }
        let last_run = RunId(u64::from(incarnation.start.0) << 32);
        let executor =
            Some(Executor::new(name.clone(), incarnation, state.executor.into_owned(), last_run));
        let mut execution =
            Self { executor, reprobe: state.reprobe, ..with(Some(Default::default())) };
        // A later term than the log's means that the log was restored from a backup.
        if state.token.term <= term {
            execution.see(state.token);
        }
        (execution, state.owed.into_owned(), Vec::new())
    }

    /// The state to save, if it or `owed` has changed.
    pub fn save(&mut self, cluster: &Text, owed: &Kept, owed_has_changed: bool) -> Option<Vec<u8>> {
        let Some(executor) = &mut self.executor else {
            return self.legacy.save(cluster, owed, owed_has_changed);
        };
        (executor.take_unsaved() | std::mem::take(&mut self.is_unsaved) | owed_has_changed)
            .then_some(())?;
        let state = RuntimeState {
            cluster: cluster.clone(),
            token: self.token,
            reprobe: self.reprobe,
            owed: Cow::Borrowed(owed),
            executor: Cow::Borrowed(executor.memory()),
            running: executor.memory().running.keys().map(|name| (name.clone(), ())).collect(),
            is_in_doubt: self.reprobe == Some(ProbeCause::Unknown),
        };
        rmp_serde::to_vec_named(&state).ok()
    }
}
