//! Administrator actions timed to hit the operations of a promotable resource, which random timing would rarely do.

use rota_transition::ResourceOp;

use crate::admin::Deed;
use crate::agents::Trick;
use crate::chaos::Undo;
use crate::clock::{MS, SECOND};
use crate::pieces::{Kind, Piece};
use crate::script::Character;
use crate::setup::Setup;
use crate::world::{What, World};

/// The operations in which a role is at stake.
const STEPS: [&str; 4] = ["reload-agent", "demote", "stop", "promote"];

impl Setup {
    /// The same with a promotable service, if it has none; all that are promotable reload.
    pub fn with_a_primary(mut self) -> Self {
        if let Some(pieces) = &mut self.pieces {
            if !pieces.pieces.iter().any(has_roles) {
                pieces.pieces.push(Piece::promotable("ms", Character::Stateful));
            }
            for piece in pieces.pieces.iter_mut().filter(|piece| has_roles(piece)) {
                piece.habits.reloads = true;
            }
        }
        self
    }
}

fn has_roles(piece: &Piece) -> bool {
    matches!(piece.kind, Kind::Promotable(_))
}

impl World {
    /// Causes an operation on a primary, and makes its agent slow or failing.
    pub(super) fn strike_primary(&mut self) {
        let mut pieces = self.setup.pieces.iter().flat_map(|all| &all.pieces).enumerate();
        let Some((piece, id)) = pieces.find_map(|(at, it)| has_roles(it).then_some((at, it.id)))
        else {
            return;
        };
        let Some(&host) = self.promoted(id).first() else { return };
        let tricks = [Trick::Slow, Trick::Slow, Trick::Hang, Trick::Fail, Trick::Lie];
        for step in STEPS {
            if self.rng.chance(400) {
                let trick = tricks[self.rng.index(tricks.len())];
                self.trick(host, id, step, trick);
            }
        }
        let deeds = [
            Deed::Tune(piece),
            Deed::Tune(piece),
            Deed::Edit(piece),
            Deed::Demote(piece, host, 10),
        ];
        let deed = deeds[self.rng.index(deeds.len())];
        self.administer(deed);
    }

    /// May schedule interference when an operation that affects a role begins.
    pub(crate) fn aim_at_step(&mut self, host: usize, op: &ResourceOp) {
        if self.profile.meddles == 0 || self.calm || !STEPS.contains(&op.operation.as_str()) {
            return;
        }
        let Some(pieces) = &self.setup.pieces else { return };
        let piece = pieces.place_of(&op.resource).filter(|at| has_roles(&pieces.pieces[*at]));
        // Rarely enough for the cluster to settle in between.
        if let Some(piece) = piece.filter(|_| self.rng.chance(150)) {
            let within = [100 * MS, 3 * SECOND][self.rng.index(2)];
            let soon = self.rng.between(0, within);
            self.later(soon, What::Undo(Undo::Meddle(piece, host)));
        }
    }

    pub(super) fn meddle(&mut self, piece: usize, host: usize) {
        if self.calm {
            return;
        }
        match self.rng.below(8) {
            0..=3 => self.administer(Deed::Refresh(piece)),
            4 => self.administer(Deed::Tune(piece)),
            5 => self.administer(Deed::Demote(piece, host, 10)),
            6 => self.strike_daemon(host),
            _ => {
                let span = self.some_while();
                self.administer(Deed::Maintenance(true));
                self.later(span, What::Admin(Deed::Maintenance(false)));
            }
        }
    }
}
