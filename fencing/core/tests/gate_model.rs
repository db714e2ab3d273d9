//! A model check of the fencing gate within one DC's term.
//!
//! Any node, or the scheduler, requests the fencing of any node. Devices fail and are retried. A power-off, the
//! target's loss and the committed result are separate steps. A weakening hides one fact from the production gate.

use rota_fencing::gate::{Candidate, Denial, Gate, Precedence};
use rota_types::NodeName;
use stateright::{Checker, HasDiscoveries, Model, Property};

const NODES: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Weakening {
    ManualBypasses,
    AutomaticBypasses,
    RetryBypasses,
    IgnoresQuorum,
    IgnoresLostTargets,
    IgnoresRequester,
    NeverCancels,
    ForgetsContention,
    FailedJobBlocks,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Hash)]
enum Stage {
    Unrequested,
    Cancelled,
    Waiting,
    Failed,
    Sent,
    Off,
    Lost,
    Fenced,
}

/// A node, and the request against it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Target {
    stage: Stage,
    requester: Option<usize>,
    precedence: Precedence,
    has_waited: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Cluster {
    nodes: [Target; NODES],
    has_lost_quorum_unasked: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Step {
    Request(Option<usize>),
    Admit,
    Enter(Stage),
}

struct GateModel {
    /// How many of the nodes quorum can do without. With all of them, they stand for remote nodes or a large cluster.
    spare: usize,
    weakening: Option<Weakening>,
}

fn name(node: usize) -> NodeName {
    ["n1", "n2", "n3"][node].into()
}

impl Cluster {
    fn count(&self, stages: std::ops::RangeInclusive<Stage>) -> usize {
        self.nodes.iter().filter(|it| stages.contains(&it.stage)).count()
    }
}

impl GateModel {
    fn has(&self, weakening: Weakening) -> bool {
        self.weakening == Some(weakening)
    }

    fn decide(&self, cluster: &Cluster, node: usize) -> (Result<(), Denial>, Precedence) {
        let (mut gate, target) = (Gate::default(), cluster.nodes[node]);
        for (other, it) in cluster.nodes.iter().enumerate() {
            let is_in_progress = match it.stage {
                Stage::Sent | Stage::Off => true,
                Stage::Lost => !self.has(Weakening::IgnoresLostTargets),
                Stage::Failed => self.has(Weakening::FailedJobBlocks),
                _ => false,
            };
            if is_in_progress {
                gate.add_in_progress(name(other), it.stage != Stage::Lost);
            }
        }
        let costs_quorum = cluster.count(Stage::Lost..=Stage::Fenced) >= self.spare
            && !self.has(Weakening::IgnoresQuorum);
        let is_gated = !self.has(match target {
            Target { stage: Stage::Failed, .. } => Weakening::RetryBypasses,
            Target { requester: None, .. } => Weakening::AutomaticBypasses,
            _ => Weakening::ManualBypasses,
        });
        let mut request = Candidate::new(name(node), is_gated, costs_quorum);
        request.precedence = target.precedence;
        request.requester =
            target.requester.map(name).filter(|_| !self.has(Weakening::IgnoresRequester));
        request.is_requester_fenced = !self.has(Weakening::NeverCancels)
            && target.requester.is_some_and(|it| cluster.nodes[it].stage == Stage::Fenced);
        (gate.admit(&mut request), request.precedence)
    }

    /// The DC consults the gate for every pending request after each event.
    fn review(&self, cluster: &mut Cluster) {
        for node in (0..NODES).filter(|it| is_pending(cluster, *it)).collect::<Vec<_>>() {
            let (decision, precedence) = self.decide(cluster, node);
            let target = &mut cluster.nodes[node];
            target.has_waited |= decision.is_err();
            if target.requester.is_some() && !self.has(Weakening::ForgetsContention) {
                target.precedence = precedence;
            }
            if decision == Err(Denial::RequesterFenced) {
                target.stage = Stage::Cancelled;
            }
        }
    }
}

fn is_pending(cluster: &Cluster, node: usize) -> bool {
    matches!(cluster.nodes[node].stage, Stage::Waiting | Stage::Failed)
}

impl Model for GateModel {
    type State = Cluster;
    type Action = (usize, Step);

    fn init_states(&self) -> Vec<Cluster> {
        let target = Target {
            stage: Stage::Unrequested,
            requester: None,
            precedence: Precedence::Normal,
            has_waited: false,
        };
        vec![Cluster { nodes: [target; NODES], has_lost_quorum_unasked: false }]
    }

    fn actions(&self, cluster: &Cluster, actions: &mut Vec<Self::Action>) {
        for (node, target) in cluster.nodes.iter().enumerate() {
            let steps = match target.stage {
                // A request can be committed after its requester has lost power.
                Stage::Unrequested => {
                    (0..NODES).map(Some).chain([None]).map(Step::Request).collect()
                }
                Stage::Waiting | Stage::Failed => vec![Step::Admit],
                Stage::Sent => vec![Step::Enter(Stage::Failed), Step::Enter(Stage::Off)],
                Stage::Off => vec![Step::Enter(Stage::Lost), Step::Enter(Stage::Fenced)],
                Stage::Lost => vec![Step::Enter(Stage::Fenced)],
                Stage::Fenced | Stage::Cancelled => Vec::new(),
            };
            actions.extend(steps.into_iter().map(|step| (node, step)));
        }
    }

    fn next_state(&self, before: &Cluster, (node, step): Self::Action) -> Option<Cluster> {
        let mut cluster = before.clone();
        let target = &mut cluster.nodes[node];
        match step {
            Step::Request(requester) => {
                (target.stage, target.requester) = (Stage::Waiting, requester);
                target.precedence = match requester.map(|it| before.nodes[it].stage) {
                    None => Precedence::Normal,
                    Some(Stage::Fenced) => Precedence::Contended,
                    Some(_) => Precedence::Immediate,
                };
            }
            Step::Admit => {
                self.decide(before, node).0.ok()?;
                target.stage = Stage::Sent;
                cluster.has_lost_quorum_unasked |= before.count(Stage::Sent..=Stage::Fenced)
                    >= self.spare
                    && (target.requester.is_none() || target.has_waited);
            }
            Step::Enter(stage) => target.stage = stage,
        }
        self.review(&mut cluster);
        Some(cluster)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::<Self>::always("online nodes are fenced one at a time", |_, it| {
                it.count(Stage::Sent..=Stage::Off) <= 1
            }),
            Property::<Self>::always("crossed requests leave a survivor", |_, it| {
                let fenced_by = |node: usize| {
                    it.nodes[node]
                        .requester
                        .filter(|by| *by != node && it.nodes[node].stage >= Stage::Off)
                };
                (0..NODES).all(|node| fenced_by(node).and_then(fenced_by) != Some(node))
            }),
            Property::<Self>::always("only an immediate manual request costs quorum", |_, it| {
                !it.has_lost_quorum_unasked
            }),
            Property::<Self>::always("a failing request blocks no other", |model, it| {
                it.count(Stage::Sent..=Stage::Fenced) > 0
                    || (0..NODES)
                        .all(|node| !is_pending(it, node) || model.decide(it, node).0.is_ok())
            }),
            Property::<Self>::sometimes("two nodes are fenced", |_, it| {
                it.count(Stage::Fenced..=Stage::Fenced) == 2
            }),
        ]
    }
}

#[test]
fn the_gate_has_no_violation() {
    for spare in 1..=NODES {
        let checker = GateModel { spare, weakening: None }.checker().spawn_bfs().join();
        checker.assert_properties();
        println!("{spare} spare nodes: {} states", checker.unique_state_count());
    }
}

#[test]
fn weakening_the_gate_gives_a_counterexample() {
    let (serial, crossed) =
        ("online nodes are fenced one at a time", "crossed requests leave a survivor");
    for (weakening, spare, property) in [
        (Weakening::ManualBypasses, NODES, serial),
        (Weakening::AutomaticBypasses, NODES, serial),
        (Weakening::RetryBypasses, NODES, serial),
        (Weakening::IgnoresQuorum, 1, "only an immediate manual request costs quorum"),
        (Weakening::IgnoresLostTargets, NODES, crossed),
        (Weakening::IgnoresRequester, NODES, crossed),
        (Weakening::NeverCancels, NODES, crossed),
        (Weakening::ForgetsContention, NODES, crossed),
        (Weakening::FailedJobBlocks, NODES, "a failing request blocks no other"),
    ] {
        let checker = GateModel { spare, weakening: Some(weakening) }.checker();
        let checker =
            checker.finish_when(HasDiscoveries::AllOf([property].into())).spawn_bfs().join();
        assert!(checker.discovery(property).is_some(), "{weakening:?} is harmless");
    }
}
