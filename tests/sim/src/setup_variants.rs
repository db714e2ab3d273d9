//! Optional variations of a seed: frequent snapshots, and more constraints (ordered and colocated clones,
//! anti-colocation).

use crate::resources::{Dependency, ResourceKind, Workload};
use crate::rng::Rng;
use crate::setup::ClusterSetup;

impl ClusterSetup {
    /// The same with frequent snapshots, as in a long-running cluster. Daemons start from one, and in a third of the
    /// seeds a returning node receives one. It also shortens log replays.
    pub fn with_frequent_snapshots(self, seed: u64) -> Self {
        let mut rng = Rng::new(seed ^ 0x0005_4047);
        let keeps = if rng.chance(333) { rng.between(5, 100) } else { 1_000 };
        Self { short_logs: Some((rng.between(20, 120), keeps)), ..self }
    }

    /// The same with more random constraints.
    pub fn with_extra_constraints(mut self, seed: u64) -> Self {
        let mut rng = Rng::new(seed ^ 0x007a_6613);
        let hosts = self.service_host_count();
        self.pieces.iter_mut().for_each(|specs| specs.add_random_constraints(&mut rng, hosts));
        self
    }
}

impl Workload {
    fn add_random_constraints(&mut self, rng: &mut Rng, hosts: usize) {
        // Skip the ping resource: it is last, and the first service depends on it.
        let count = self.pieces.len() - usize::from(self.pinged.is_some());
        for then in 1..count {
            if self.ties.iter().any(|dependency| dependency.then == then) {
                continue;
            }
            let first = rng.index(then);
            let order = [None, Some("Mandatory"), Some("Optional")][rng.index(3)];
            // In a healthy cluster every resource must be able to run, and clones on all hosts.
            let colocation = match (self.pieces[first].kind, self.pieces[then].is_clone()) {
                (ResourceKind::Clone | ResourceKind::ClonedGroup(_), _) => Some("INFINITY"),
                (_, true) => None,
                (ResourceKind::Promotable(most), _) if most >= hosts => None,
                (_, false) => Some("-INFINITY"),
            };
            self.ties.push(Dependency { first, then, order, colocation });
        }
        self.ties.sort_by_key(|dependency| dependency.then);
        self.drop_unsatisfiable_colocations();
    }

    /// Removes mandatory colocations with clones that wait for a local promotion. Their instances are placed even where
    /// they never start, so a colocated resource would start without them or not everywhere, as in Pacemaker.
    fn drop_unsatisfiable_colocations(&mut self) {
        let mut held = vec![false; self.pieces.len()];
        for dependency in &mut self.ties {
            if held[dependency.first] && dependency.colocation == Some("INFINITY") {
                (dependency.colocation, dependency.order) = (None, None);
            }
            let is_promotable =
                matches!(self.pieces[dependency.first].kind, ResourceKind::Promotable(_));
            held[dependency.then] |= (is_promotable || held[dependency.first])
                && dependency.order == Some("Mandatory")
                && self.pieces[dependency.then].is_clone();
        }
    }
}
