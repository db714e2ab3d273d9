//! A segregated cluster: the last host is not meant for some services, and does not have their agents.

use std::collections::BTreeSet;

use rota_ids::Text;

use crate::client::name_of;
use crate::pieces::{Piece, Pieces};
use crate::rng::Rng;
use crate::setup::Setup;

/// The ban of a service from a host that lacks its agent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Exile {
    /// The index of the host.
    pub host: usize,
    /// `resource-discovery` of the ban.
    pub discovery: &'static str,
}

impl Setup {
    /// The same with randomly chosen segregated services.
    pub fn segregated(mut self, seed: u64) -> Self {
        let mut rng = Rng::new(seed ^ 0x005e_96e9);
        let host = self.serving() - 1;
        if let Some(Pieces { pieces, ties, .. }) = &mut self.pieces {
            for (place, piece) in pieces.iter_mut().enumerate() {
                // In a healthy cluster every resource must be able to run, and clones on all hosts.
                let mut own = ties.iter().filter(|tie| tie.first == place || tie.then == place);
                let is_bound =
                    own.any(|tie| tie.colocation.is_some_and(|it| it.ends_with("INFINITY")));
                if !piece.is_clone() && !is_bound && rng.chance(700) {
                    let discovery = ["always", "never"][rng.index(2)];
                    piece.habits.exile = Some(Exile { host, discovery });
                    piece.habits.begun_before = false;
                    piece.habits.watched_off_s = None;
                    // Otherwise each expiry would probe that host again, and the cluster would never be quiet.
                    piece.failure_timeout_s.take_if(|_| discovery == "always");
                }
            }
        }
        self
    }

    /// The primitives whose agents a host does not have.
    pub(crate) fn lacking_on(&self, host: usize) -> BTreeSet<Text> {
        let pieces = self.pieces.iter().flat_map(|pieces| &pieces.pieces);
        let exiled = pieces.filter(|piece| piece.habits.exile.is_some_and(|it| it.host == host));
        exiled.flat_map(Piece::leaves).collect()
    }
}

impl Piece {
    /// The constraint that keeps it from the host that lacks its agent, if there is one.
    pub(crate) fn exile(&self) -> Option<String> {
        let Exile { host, discovery } = self.habits.exile?;
        Some(format!(
            "<rsc_location id='exile-{0}' rsc='{0}' node='{1}' score='-INFINITY' \
             resource-discovery='{discovery}'/>",
            self.name(),
            name_of(host)
        ))
    }
}
