//! Predicts whether quorum and fencing would permit recovery from the loss of a node.

use crate::NodeReport;
use rota_membership::survival::Means;

use crate::evaluation::assessment::{Assessment, FencingAbility};
use crate::evaluation::evaluator::Scenario;
use crate::evaluation::report::NodeLoss;
use crate::evaluation::simulation::SimulationCache;
use crate::evaluation::votes::{Survival, Votes};

impl Assessment<'_> {
    /// The forecast for one node; `None` if it needs a simulation that may not run.
    pub(crate) fn predict_loss(
        &self,
        node: &NodeReport,
        cache: &mut SimulationCache,
        may_simulate: bool,
    ) -> Option<NodeLoss> {
        let (nodes, stalled) = (&self.status.nodes[..], &self.stalled_nodes);
        let votes = Votes { nodes, stalled, tie_breaker: self.tie_breaker.as_ref() };
        let (mut quorum_problem, mut fencing_problem) = (None, self.fencing_problem(node));
        let survival = votes.after_loss(&node.name, self.means_against(node));
        match &survival {
            Survival::Quorate => {}
            Survival::Inquorate(problem) => quorum_problem = Some(problem.to_string()),
            Survival::AwaitsFencing => fencing_problem = Some(self.power_fencing_problem(node)),
        }
        let scenario = match (&quorum_problem, &fencing_problem) {
            (Some(_), _) => Scenario::NoQuorum,
            _ if survival == Survival::AwaitsFencing => Scenario::Frozen,
            (None, Some(_)) => Scenario::Unfenced,
            (None, None) => Scenario::Fenced,
        };
        let stays_down = cache.outages(self, &node.name, scenario, may_simulate)?;
        Some(NodeLoss {
            node: node.name.to_string(),
            survivable: scenario == Scenario::Fenced && stays_down.is_empty(),
            quorum_problem,
            fencing_problem,
            stays_down,
        })
    }

    /// How the other node of a pair could fence this one.
    fn means_against(&self, lost: &NodeReport) -> Means {
        let power =
            |is_working| Means::Power { is_working, has_alternative: lost.watchdog_s.is_some() };
        match self.fencing.get(&lost.name) {
            _ if !self.status.fencing => Means::Disabled,
            _ if self.is_maintenance_mode => Means::Suspended,
            Some(FencingAbility::Power) => power(true),
            Some(FencingAbility::Failing(_)) => power(false),
            Some(FencingAbility::Fabric) | None => Means::NoPowerDevice,
        }
    }

    /// Why the other node of a pair would wait.
    fn power_fencing_problem(&self, lost: &NodeReport) -> String {
        match self.fencing.get(&lost.name) {
            _ if !self.status.fencing => {
                "one of two nodes continues without fencing only after 'rota upgrade finalize'"
                    .to_owned()
            }
            _ if self.is_maintenance_mode => "the cluster is in maintenance mode".to_owned(),
            Some(FencingAbility::Failing(reason)) => reason.clone(),
            _ => {
                "one of two nodes can continue only with power fencing or a tie-breaker".to_owned()
            }
        }
    }

    /// Why a DC with quorum could not fence a node.
    fn fencing_problem(&self, lost: &NodeReport) -> Option<String> {
        if !self.status.fencing || lost.witness {
            return None;
        }
        if self.is_maintenance_mode {
            return Some("the cluster is in maintenance mode".to_owned());
        }
        match self.fencing.get(&lost.name) {
            _ if lost.watchdog_s.is_some() => None,
            Some(FencingAbility::Power | FencingAbility::Fabric) => None,
            Some(FencingAbility::Failing(reason)) => Some(reason.clone()),
            None => Some("it has no enabled fence device".to_owned()),
        }
    }
}
