//! Optional variations of a seed: frequent snapshots, and more constraints (ordered and colocated clones,
//! anti-colocation).

use crate::pieces::{Kind, Pieces, Tie};
use crate::rng::Rng;
use crate::setup::Setup;

impl Setup {
    /// The same with frequent snapshots, as in a long-running cluster. Daemons start from one, and in a third of the
    /// seeds a returning node receives one. It also shortens log replays.
    pub fn with_short_logs(self, seed: u64) -> Self {
        let mut rng = Rng::new(seed ^ 0x0005_4047);
        let keeps = if rng.chance(333) { rng.between(5, 100) } else { 1_000 };
        Self { short_logs: Some((rng.between(20, 120), keeps)), ..self }
    }

    /// The same with more random constraints.
    pub fn tangled(mut self, seed: u64) -> Self {
        let mut rng = Rng::new(seed ^ 0x007a_6613);
        let hosts = self.serving();
        self.pieces.iter_mut().for_each(|pieces| pieces.tangle(&mut rng, hosts));
        self
    }
}

impl Pieces {
    fn tangle(&mut self, rng: &mut Rng, hosts: usize) {
        // Skip the ping resource: it is last, and the first service depends on it.
        let count = self.pieces.len() - usize::from(self.pinged.is_some());
        for then in 1..count {
            if self.ties.iter().any(|tie| tie.then == then) {
                continue;
            }
            let first = rng.index(then);
            let order = [None, Some("Mandatory"), Some("Optional")][rng.index(3)];
            // In a healthy cluster every resource must be able to run, and clones on all hosts.
            let colocation = match (self.pieces[first].kind, self.pieces[then].is_clone()) {
                (Kind::Clone | Kind::ClonedGroup(_), _) => Some("INFINITY"),
                (_, true) => None,
                (Kind::Promotable(most), _) if most >= hosts => None,
                (_, false) => Some("-INFINITY"),
            };
            self.ties.push(Tie { first, then, order, colocation });
        }
        self.ties.sort_by_key(|tie| tie.then);
        self.untie_from_what_may_never_start();
    }

    /// Removes mandatory colocations with clones that wait for a local promotion. Their instances are placed even where
    /// they never start, so a colocated resource would start without them or not everywhere, as in Pacemaker.
    fn untie_from_what_may_never_start(&mut self) {
        let mut held = vec![false; self.pieces.len()];
        for tie in &mut self.ties {
            if held[tie.first] && tie.colocation == Some("INFINITY") {
                (tie.colocation, tie.order) = (None, None);
            }
            let is_promotable = matches!(self.pieces[tie.first].kind, Kind::Promotable(_));
            held[tie.then] |= (is_promotable || held[tie.first])
                && tie.order == Some("Mandatory")
                && self.pieces[tie.then].is_clone();
        }
    }
}
