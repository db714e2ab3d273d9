//! Faults timed to hit migrations, which random timing would rarely do.

use rota_transition::ResourceOp;

use crate::admin::Deed;
use crate::agents::Trick;
use crate::chaos::Undo;
use crate::client::Step;
use crate::clock::{MS, SECOND};
use crate::pieces::{Kind, Piece};
use crate::setup::Setup;
use crate::world::{What, World};

impl Setup {
    /// The same with a service that migrates, if it has none.
    pub fn with_a_migrant(mut self) -> Self {
        if let Some(pieces) = &mut self.pieces
            && pieces.pieces.iter().all(|piece| piece.kind != Kind::Migrating)
        {
            pieces.pieces.push(Piece::plain("vm", Kind::Migrating));
        }
        self
    }
}

impl World {
    /// Which piece migrates.
    fn migrant(&self) -> Option<usize> {
        self.setup.pieces.as_ref()?.place_of("vm")
    }

    /// Moves the migratable resource off its host.
    pub(super) fn strike_migrant(&mut self) {
        let (Some(piece), Some(&source)) = (self.migrant(), self.active("vm").first()) else {
            return;
        };
        let tricks = [Trick::Slow, Trick::Slow, Trick::Slow, Trick::Lie, Trick::Fail, Trick::Hang];
        let trick = tricks[self.rng.index(tricks.len())];
        self.trick(source, "vm", "migrate_to", trick);
        let seconds = i64::try_from(self.rng.between(3, 30)).unwrap_or(1);
        self.administer(Deed::Ban(piece, source, seconds));
    }

    /// Schedules faults when a migration begins.
    pub(crate) fn aim_at_migration(&mut self, source: usize, op: &ResourceOp) {
        if self.profile.moves == 0
            || self.now < crate::run::FOUNDING
            || op.operation != "migrate_to"
        {
            return;
        }
        let Some(target) = op.migrate_target.as_ref().and_then(|name| self.place_named(name))
        else {
            return;
        };
        for _ in 0..self.rng.below(4) {
            let within = [100 * MS, 2 * SECOND, 5 * SECOND][self.rng.index(3)];
            let soon = self.rng.between(0, within);
            self.later(soon, What::Undo(Undo::Migration(source, target)));
        }
    }

    /// Has the resource probed on its target before it arrives, and may ban it from there.
    fn look_early(&mut self, piece: usize, target: usize) {
        if self.rng.chance(500) {
            self.administer(Deed::Ban(piece, target, 60));
        }
        self.trick(target, "vm", "monitor", Trick::Hasty);
        self.administer(Deed::Refresh(piece));
    }

    pub(super) fn strike_migration(&mut self, source: usize, target: usize) {
        let Some(piece) = self.migrant().filter(|_| !self.calm) else { return };
        let host = if self.rng.chance(500) { source } else { target };
        if self.profile.hasty && self.rng.chance(600) {
            self.look_early(piece, target);
        }
        let span = self.some_while();
        match self.rng.below(13) {
            0 => self.strike_power(host),
            1 => self.strike_daemon(host),
            2 => self.strike_pause(host),
            3 => self.strike_cut(host),
            4 => (0..self.hosts.len()).for_each(|host| self.strike_cut(host)),
            5 => self.strike_dc(),
            6 => self.strike_admin(host),
            7 => {
                self.client_step(Step::Leave(host));
                self.later(span + 5 * SECOND, What::Undo(Undo::Return(host)));
            }
            8 => self.administer(Deed::Refresh(piece)),
            9 => self.administer(Deed::Ban(piece, target, 20)),
            10 => {
                self.administer(Deed::Maintenance(true));
                self.later(span, What::Admin(Deed::Maintenance(false)));
            }
            11 => {
                self.administer(Deed::Disable(piece, true));
                self.later(span, What::Admin(Deed::Disable(piece, false)));
            }
            _ => {
                let operation = ["migrate_from", "stop", "monitor"][self.rng.index(3)];
                let trick = [Trick::Fail, Trick::Hang, Trick::Slow][self.rng.index(3)];
                self.trick(host, "vm", operation, trick);
            }
        }
    }
}
