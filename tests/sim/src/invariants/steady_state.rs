//! Checks of a quiet cluster beyond the number of active instances.

use crate::resources::ResourceKind;
use crate::world::World;

impl World {
    /// A service that does not run as configured.
    pub(crate) fn find_config_mismatch(&self) -> Option<String> {
        self.find_stale_parameters()
            .or_else(|| self.find_colocation_violation())
            .or_else(|| self.find_detached_replica())
    }

    /// A service that was started with other parameters than it has now.
    fn find_stale_parameters(&self) -> Option<String> {
        let specs = self.setup.pieces.iter().flat_map(|specs| &specs.pieces);
        let primitives = specs.flat_map(|spec| {
            spec.primitive_ids().into_iter().map(move |primitive| (spec, primitive))
        });
        let mut running = primitives.flat_map(|(spec, primitive)| {
            let hosts = self.active_hosts(&primitive).into_iter();
            hosts.map(move |host| (host, primitive.clone(), spec))
        });
        running.find_map(|(host, primitive, spec)| {
            let services = &self.hosts[host].run.services;
            let level = services.levels.get(&primitive).filter(|_| spec.agent_options.reloads);
            let runs_as = [
                ("edition", services.editions.get(&primitive), spec.edition),
                ("level", level, spec.level),
            ];
            runs_as.into_iter().find_map(|(name, known, wanted)| {
                let known = known.filter(|known| known.as_str() != wanted.to_string())?;
                Some(format!("{primitive} runs on n{} with {name} {known}, not {wanted}", host + 1))
            })
        })
    }

    /// A service that violates a mandatory colocation.
    fn find_colocation_violation(&self) -> Option<String> {
        let specs = self.setup.pieces.as_ref()?;
        let bound =
            specs.ties.iter().filter(|dependency| dependency.colocation == Some("INFINITY"));
        bound.into_iter().find_map(|dependency| {
            let (first, then) = (&specs.pieces[dependency.first], &specs.pieces[dependency.then]);
            let base = first.primitive_ids().pop().filter(|base| !self.may_stay_down(base))?;
            let there = match first.kind {
                ResourceKind::Promotable(_) => self.promoted_hosts(&base),
                _ => self.active_hosts(&base),
            };
            let primitives = then.primitive_ids().into_iter();
            let mut places = primitives.flat_map(|primitive| self.active_hosts(&primitive));
            let host = places.find(|host| !there.contains(host))? + 1;
            Some(format!("{} runs on n{host}, and {base} does not", then.name()))
        })
    }
}
