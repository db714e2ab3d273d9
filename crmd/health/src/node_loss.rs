//! Predicts whether quorum and fencing would permit recovery from the loss of a node.

use rota_status::NodeReport;
use rota_status::votes::majority;

use crate::assessment::{Assessment, FencingAbility};
use crate::report::NodeLoss;
use crate::simulation::{Scenario, SimulationCache};

impl Assessment<'_> {
    /// The forecast for one node; `None` if it needs a simulation that may not run.
    pub(crate) fn predict_loss(
        &self,
        node: &NodeReport,
        cache: &mut SimulationCache,
        may_simulate: bool,
    ) -> Option<NodeLoss> {
        let (quorum_problem, fencing_problem) =
            (self.quorum_problem(node), self.fencing_problem(node));
        let scenario = match (&quorum_problem, &fencing_problem) {
            (Some(_), _) => Scenario::NoQuorum,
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

    fn quorum_problem(&self, lost: &NodeReport) -> Option<String> {
        let voters = || self.status.nodes.iter().filter(|node| node.votes);
        let is_working = |node: &&NodeReport| {
            node.id != lost.id && node.state.is_member() && !self.stalled_nodes.contains(&node.name)
        };
        let (total, remaining) = (voters().count(), voters().filter(is_working).count());
        let needed = majority(total);
        if remaining >= needed {
            return None;
        }
        if (total, remaining) != (2, 1) {
            return Some(format!("{remaining} of {total} votes remain, and it takes {needed}"));
        }
        // Without a tie-breaker, the survivor of two keeps its resources whether or not it can fence its peer.
        let tie_breaker = self.tie_breaker.as_ref()?;
        let blocked = voters().filter(is_working).find(|it| !tie_breaker.is_usable_by(&it.name));
        blocked.map(|node| format!("{} cannot use the tie-breaker", node.name))
    }

    fn fencing_problem(&self, lost: &NodeReport) -> Option<String> {
        if !self.status.fencing || lost.witness {
            return None;
        }
        if self.is_maintenance_mode {
            return Some("the cluster is in maintenance mode".to_owned());
        }
        let needs_power_off = lost.votes
            && self.tie_breaker.is_none()
            && self.status.nodes.iter().filter(|node| node.votes).count() == 2;
        match self.fencing.get(&lost.name) {
            Some(FencingAbility::Fabric) | None if needs_power_off => Some(
                "one of two nodes can continue only with power fencing or a tie-breaker".to_owned(),
            ),
            _ if lost.watchdog_s.is_some() => None,
            Some(FencingAbility::Power | FencingAbility::Fabric) => None,
            Some(FencingAbility::Failing(reason)) => Some(reason.clone()),
            None => Some("it has no enabled fence device".to_owned()),
        }
    }
}
