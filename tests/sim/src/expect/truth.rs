//! Checks of a quiet cluster beyond the number of active instances.

use crate::pieces::Kind;
use crate::world::World;

impl World {
    /// A service that does not run as configured.
    pub(crate) fn untruth(&self) -> Option<String> {
        self.out_of_date().or_else(|| self.apart()).or_else(|| self.forgotten_replica())
    }

    /// A service that was started with other parameters than it has now.
    fn out_of_date(&self) -> Option<String> {
        let pieces = self.setup.pieces.iter().flat_map(|pieces| &pieces.pieces);
        let leaves =
            pieces.flat_map(|piece| piece.leaves().into_iter().map(move |leaf| (piece, leaf)));
        let mut running = leaves.flat_map(|(piece, leaf)| {
            let hosts = self.active(&leaf).into_iter();
            hosts.map(move |host| (host, leaf.clone(), piece))
        });
        running.find_map(|(host, leaf, piece)| {
            let services = &self.hosts[host].run.services;
            let level = services.levels.get(&leaf).filter(|_| piece.habits.reloads);
            let runs_as = [
                ("edition", services.editions.get(&leaf), piece.edition),
                ("level", level, piece.level),
            ];
            runs_as.into_iter().find_map(|(name, known, wanted)| {
                let known = known.filter(|known| known.as_str() != wanted.to_string())?;
                Some(format!("{leaf} runs on n{} with {name} {known}, not {wanted}", host + 1))
            })
        })
    }

    /// A service that violates a mandatory colocation.
    fn apart(&self) -> Option<String> {
        let pieces = self.setup.pieces.as_ref()?;
        let bound = pieces.ties.iter().filter(|tie| tie.colocation == Some("INFINITY"));
        bound.into_iter().find_map(|tie| {
            let (first, then) = (&pieces.pieces[tie.first], &pieces.pieces[tie.then]);
            let base = first.leaves().pop().filter(|base| !self.may_be_dead(base))?;
            let there = match first.kind {
                Kind::Promotable(_) => self.promoted(&base),
                _ => self.active(&base),
            };
            let leaves = then.leaves().into_iter();
            let mut places = leaves.flat_map(|leaf| self.active(&leaf));
            let host = places.find(|host| !there.contains(host))? + 1;
            Some(format!("{} runs on n{host}, and {base} does not", then.name()))
        })
    }
}
