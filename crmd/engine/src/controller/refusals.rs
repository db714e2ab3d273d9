//! Actions that the admission check has refused, as input to the next transition and to status reports.

use std::collections::{BTreeMap, BTreeSet};

use rota_execution::transition::{Graph, OpKey, Task};
use rota_types::{NodeName, Text};

/// A refusal in fewer transitions than this may be a race with a refresh or a node loss.
const WARNING_THRESHOLD: u32 = 3;

#[derive(Default)]
pub(super) struct Refusals {
    by_action: BTreeMap<(Text, NodeName), RefusedAction>,
    missing_probes: BTreeSet<(Text, NodeName)>,
}

#[derive(Default)]
struct RefusedAction {
    message: Text,
    last_transition: u64,
    transition_count: u32,
}

fn action_id(key: &OpKey, node: &NodeName) -> (Text, NodeName) {
    (key.to_string().into(), node.clone())
}

impl Refusals {
    pub fn record_refusal(&mut self, key: &OpKey, node: &NodeName, transition: u64, message: Text) {
        let refused = self.by_action.entry(action_id(key, node)).or_default();
        refused.transition_count += u32::from(refused.last_transition != transition);
        (refused.last_transition, refused.message) = (transition, message);
    }

    pub fn record_admission(&mut self, key: &OpKey, node: &NodeName) {
        self.by_action.remove(&action_id(key, node));
    }

    /// Forgets the actions that a new transition does not retry.
    pub fn retain_scheduled(&mut self, graph: &Graph) {
        if self.by_action.is_empty() {
            return;
        }
        let scheduled = graph.actions.iter().filter_map(|action| match &action.task {
            Task::Resource(op) => Some(action_id(&op.key, action.node.as_ref()?)),
            _ => None,
        });
        self.by_action = scheduled.filter_map(|id| self.by_action.remove_entry(&id)).collect();
    }

    pub fn request_probes(&mut self, probes: Vec<(Text, NodeName)>) {
        self.missing_probes.extend(probes);
    }

    pub fn take_missing_probes(&mut self) -> BTreeSet<(Text, NodeName)> {
        std::mem::take(&mut self.missing_probes)
    }

    pub fn messages(&self) -> impl Iterator<Item = &Text> {
        self.by_action.values().map(|it| &it.message)
    }

    /// The status warning, if an action is refused repeatedly.
    pub fn warning(&self) -> Option<Text> {
        let repeated =
            self.by_action.values().find(|it| it.transition_count >= WARNING_THRESHOLD)?;
        let warning = format!(
            "an action repeatedly failed the admission check ({}), so the actions that depend on it cannot run. Save a \
             report with 'rota cluster report', then probe again with 'rota resource refresh'",
            repeated.message
        );
        Some(warning.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_refusal_is_a_warning_until_the_action_is_admitted_or_dropped() {
        let key = OpKey { resource: "db".into(), operation: "start".into(), interval: 0 };
        let (node, mut refusals) = (NodeName::from("n1"), Refusals::default());
        for is_admitted in [true, false] {
            for transition in [1, 1, 2, 3] {
                assert_eq!(refusals.warning(), None);
                refusals.record_refusal(&key, &node, transition, "the cause".into());
            }
            refusals.record_admission(&key, &"n2".into());
            assert!(refusals.warning().unwrap().contains("the cause"));
            match is_admitted {
                true => refusals.record_admission(&key, &node),
                false => refusals.retain_scheduled(&Graph::default()),
            }
            assert_eq!(refusals.warning(), None);
        }
    }
}
