//! Compares whole transition graphs: their real actions, and every ordering between them.
//!
//! An ordering counts whether it is direct or passes through other actions. Pseudo-actions and the numbers of anonymous
//! clone instances therefore make no difference.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use anyhow::Context;
use rota_execution::transition::{Action, Graph, Task};
use rota_scheduler::Options;
use rota_types::{WallTime, strip_instance_suffix};

use crate::generate::NOW;
use crate::xml::Element;

/// Identifies a real action independently of the scheduler that created it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct ActionLabel {
    resource: String,
    operation: String,
    interval_ms: u32,
    node: String,
}

impl ActionLabel {
    fn new(resource: &str, operation: &str, interval_ms: u32, node: &str) -> Self {
        let operation =
            if (operation, interval_ms) == ("monitor", 0) { "probe" } else { operation };
        Self {
            resource: resource.into(),
            operation: operation.into(),
            interval_ms,
            node: node.into(),
        }
    }

    fn from_action(action: &Action) -> Option<Self> {
        let (resource, operation, interval_ms): (&str, &str, u32) = match &action.task {
            Task::Pseudo { .. } | Task::Maintenance { .. } => return None,
            Task::Resource(op) => (&op.resource, &op.key.operation, op.interval),
            Task::Cancel { resource, interval, .. } => (resource, "cancel", *interval),
            Task::Fence { action, .. } => ("", action.as_str(), 0),
            Task::ClearFailures { resource, .. } => (resource, "clear_failcount", 0),
            Task::Shutdown => ("", "do_shutdown", 0),
            Task::DeleteHistory { resource, .. } => (resource, "delete", 0),
            Task::LiftShutdownLock { resource } => (resource, "lrm_delete", 0),
        };
        Some(Self::new(resource, operation, interval_ms, action.node.as_ref()?.as_str()))
    }

    fn from_element(action: &Element) -> Option<Self> {
        if action.name == "pseudo_event" {
            return None;
        }
        let meta = |name| child(action, "attributes")?.get(name);
        let operation = match action.get("operation")? {
            "stonith" => meta("CRM_meta_stonith_action")?.to_owned(),
            "notify" => {
                format!(
                    "{}_notify_{}",
                    meta("CRM_meta_notify_type")?,
                    meta("CRM_meta_notify_operation")?
                )
            }
            other => other.to_owned(),
        };
        let resource = child(action, "primitive").and_then(|it| it.get("id")).unwrap_or_default();
        let interval_ms = meta("CRM_meta_interval").and_then(|it| it.parse().ok()).unwrap_or(0);
        Some(Self::new(resource, &operation, interval_ms, action.get("on_node")?))
    }
}

impl fmt::Display for ActionLabel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}_{}_{}@{}", self.resource, self.operation, self.interval_ms, self.node)
    }
}

fn child<'e>(parent: &'e Element, name: &str) -> Option<&'e Element> {
    parent.children.iter().find(|it| it.name == name)
}

fn anonymous_primitive(action: &Element) -> Option<String> {
    let is_anonymous = child(action, "attributes")?.get("CRM_meta_globally_unique")? == "false";
    let id = child(action, "primitive")?.get("id")?;
    is_anonymous.then(|| strip_instance_suffix(id).to_owned())
}

/// How far two graphs agree.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Agreement {
    /// Pacemaker's graph cannot complete, because it has a cycle or lacks an input.
    InvalidReference,
    /// The real actions or their nodes differ.
    DifferentActions,
    /// The actions are the same, but one graph orders two of them and the other does not.
    DifferentOrderings,
    /// The actions and all orderings are the same.
    Identical,
}

/// The result of comparing two graphs.
#[derive(Clone, Debug)]
pub struct GraphComparison {
    /// How far the graphs agree.
    pub agreement: Agreement,
    /// The operations that differ, without resources and nodes. A reduction preserves this.
    pub kind: String,
    /// One line for each action or ordering that only one graph has.
    pub details: String,
}

/// A transition graph, reduced to what both schedulers have in common.
#[derive(Clone, Debug)]
pub struct ActionGraph {
    /// `None` for a pseudo-action.
    labels: Vec<Option<ActionLabel>>,
    inputs: Vec<Vec<usize>>,
    /// The primitives that Pacemaker's graph shows to be in anonymous clones.
    anonymous: BTreeSet<String>,
}

/// The kind and the description of something that only one graph has.
type Surplus = (String, String);

impl ActionGraph {
    /// Rota's graph for a document, under the rules of its `crm_simulate`.
    ///
    /// # Errors
    /// If the document cannot be parsed.
    pub fn plan(document: &str) -> anyhow::Result<Self> {
        let cib = rota_cib::xml::read(document.as_bytes())?;
        let now = WallTime(cib.header.execution_date.unwrap_or(NOW));
        let options = Options { needs_device: true, ..Options::default() };
        Ok(Self::from_transition(&rota_scheduler::plan(&cib, now, &options).graph))
    }

    fn from_transition(graph: &Graph) -> Self {
        let inputs = |action: &Action| action.inputs.iter().map(|id| id.index()).collect();
        Self {
            labels: graph.actions.iter().map(ActionLabel::from_action).collect(),
            inputs: graph.actions.iter().map(inputs).collect(),
            anonymous: BTreeSet::new(),
        }
    }

    /// Parses the output of `crm_simulate --save-graph`.
    ///
    /// # Errors
    /// If the text is not a transition graph.
    pub fn parse(xml: &str) -> anyhow::Result<Self> {
        let root = Element::parse(xml)?;
        anyhow::ensure!(
            root.name == "transition_graph",
            "<{}> is not a transition graph",
            root.name
        );
        let actions = root.children.iter().map(|it| child(it, "action_set")?.children.first());
        let actions: Vec<&Element> =
            actions.collect::<Option<_>>().context("a synapse has no action")?;
        let positions: BTreeMap<_, usize> =
            actions.iter().map(|it| it.get("id")).zip(0..).collect();
        let inputs = root.children.iter().enumerate().map(|(position, synapse)| {
            let triggers = child(synapse, "inputs").into_iter().flat_map(|it| &it.children);
            // An action whose input is missing never runs, like one that waits for itself.
            let resolve =
                |input: &Element| positions.get(&input.get("id")).copied().unwrap_or(position);
            triggers.flat_map(|it| &it.children).map(resolve).collect()
        });
        Ok(Self {
            inputs: inputs.collect(),
            anonymous: actions.iter().filter_map(|it| anonymous_primitive(it)).collect(),
            labels: actions.into_iter().map(ActionLabel::from_element).collect(),
        })
    }

    /// Compares Rota's graph, `self`, with Pacemaker's.
    pub fn compare(&self, reference: &Self) -> GraphComparison {
        if reference.execution_order().len() < reference.labels.len() {
            return comparison(Agreement::InvalidReference, &[], &[]);
        }
        let [own, reference] = [self, reference].map(|it| it.without_numbers(&reference.anonymous));
        let (ours, theirs) = (own.sorted_labels(), reference.sorted_labels());
        if ours != theirs {
            let (extra, missing) =
                (surplus_actions(&ours, &theirs), surplus_actions(&theirs, &ours));
            return comparison(Agreement::DifferentActions, &extra, &missing);
        }
        let labels = ours;
        let (ours, theirs) = (own.predecessors(&labels), reference.predecessors(&labels));
        let agreement =
            if ours == theirs { Agreement::Identical } else { Agreement::DifferentOrderings };
        let surplus = |these, those| surplus_orderings(&labels, these, those);
        comparison(agreement, &surplus(&ours, &theirs), &surplus(&theirs, &ours))
    }

    fn without_numbers(&self, anonymous: &BTreeSet<String>) -> Self {
        let mut graph = self.clone();
        for label in graph.labels.iter_mut().flatten() {
            if let Some(id) = anonymous.get(strip_instance_suffix(&label.resource)) {
                label.resource.clone_from(id);
            }
        }
        graph
    }

    fn sorted_labels(&self) -> Vec<&ActionLabel> {
        let mut labels: Vec<_> = self.labels.iter().flatten().collect();
        labels.sort();
        labels
    }

    /// The actions that can run, each after its inputs.
    fn execution_order(&self) -> Vec<usize> {
        let (mut order, mut is_done) = (Vec::new(), vec![false; self.inputs.len()]);
        loop {
            let before = order.len();
            for (action, inputs) in self.inputs.iter().enumerate() {
                if !is_done[action] && inputs.iter().all(|&input| is_done[input]) {
                    is_done[action] = true;
                    order.push(action);
                }
            }
            if order.len() == before {
                return order;
            }
        }
    }

    /// For each label, the positions in `labels` of all real actions that precede it.
    fn predecessors(&self, labels: &[&ActionLabel]) -> Vec<BTreeSet<usize>> {
        let mut by_label = vec![BTreeSet::new(); labels.len()];
        let mut completed = vec![BTreeSet::new(); self.labels.len()];
        for action in self.execution_order() {
            let inputs = self.inputs[action].iter();
            let mut earlier: BTreeSet<usize> =
                inputs.flat_map(|&it| &completed[it]).copied().collect();
            if let Some(label) = &self.labels[action] {
                let position = labels.partition_point(|&other| other < label);
                by_label[position].extend(earlier.iter().filter(|&&it| it != position));
                earlier.insert(position);
            }
            completed[action] = earlier;
        }
        by_label
    }
}

fn surplus_actions(these: &[&ActionLabel], those: &[&ActionLabel]) -> Vec<Surplus> {
    let mut surplus = these.to_vec();
    for label in those {
        if let Ok(position) = surplus.binary_search(label) {
            surplus.remove(position);
        }
    }
    surplus.iter().map(|it| (it.operation.clone(), it.to_string())).collect()
}

/// The orderings that only `these` have, except those that follow from others.
fn surplus_orderings(
    labels: &[&ActionLabel],
    these: &[BTreeSet<usize>],
    those: &[BTreeSet<usize>],
) -> Vec<Surplus> {
    let mut surplus = Vec::new();
    for ((then, earlier), other) in labels.iter().zip(these).zip(those) {
        let is_direct = |first: &&usize| !earlier.iter().any(|&via| these[via].contains(first));
        for first in earlier.difference(other).filter(is_direct).map(|&it| labels[it]) {
            surplus.push((
                format!("{}>{}", first.operation, then.operation),
                format!("{first} > {then}"),
            ));
        }
    }
    surplus
}

fn comparison(agreement: Agreement, ours: &[Surplus], theirs: &[Surplus]) -> GraphComparison {
    let (mut kind, mut details) = (format!("{agreement:?}:"), String::new());
    for (side, surplus) in [("rota", ours), ("other", theirs)] {
        let kinds: BTreeSet<&String> = surplus.iter().map(|(kind, _)| kind).collect();
        kind.push_str(&format!(" {side} {kinds:?}"));
        details.extend(surplus.iter().map(|(_, line)| format!("  {side:<5} {line}\n")));
    }
    GraphComparison { agreement, kind, details }
}
