//! What the first seeds did not know: logs that are replaced by snapshots; and ties for services that have none yet:
//! clones that wait for anything, clones beside clones, services that must be apart.

use crate::pieces::{Kind, Pieces, Tie};
use crate::rng::Rng;
use crate::setup::Setup;

impl Setup {
    /// The same with logs as they are after weeks: a daemon begins with a snapshot, and in every third world who
    /// was away gets one. Seeds are faster, too: less is read again at each start.
    pub fn with_short_logs(self, seed: u64) -> Self {
        let mut rng = Rng::new(seed ^ 0x0005_4047);
        let keeps = if rng.chance(333) { rng.between(5, 100) } else { 1_000 };
        Self { short_logs: Some((rng.between(20, 120), keeps)), ..self }
    }

    /// The same with more ties, as a seed has them.
    pub fn tangled(mut self, seed: u64) -> Self {
        let mut rng = Rng::new(seed ^ 0x007a_6613);
        let hosts = self.serving();
        self.pieces.iter_mut().for_each(|pieces| pieces.tangle(&mut rng, hosts));
        self
    }
}

impl Pieces {
    fn tangle(&mut self, rng: &mut Rng, hosts: usize) {
        // The first service waits for the one that pings, which is the last.
        let count = self.pieces.len() - usize::from(self.pinged.is_some());
        for then in 1..count {
            if self.ties.iter().any(|tie| tie.then == then) {
                continue;
            }
            let first = rng.index(then);
            let order = [None, Some("Mandatory"), Some("Optional")][rng.index(3)];
            // In peace everything has to run, and clones everywhere.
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

    /// An instance that waits for a promotion on its own host is placed also where there is none. Who is to be
    /// beside it would start there all the same, or not everywhere; with Pacemaker too.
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
