//! *Order*: no operation begins while one that is ordered before it is running.

use std::collections::BTreeMap;

use rota_ids::{NodeName, Text};
use rota_node::Story;
use rota_transition::ResourceOp;

use crate::clock::{SECOND, Time};
use crate::pieces::{Kind, Piece, Pieces};
use crate::script::listed;
use crate::world::World;

/// How long the loss of a host, and of the resources that others depend on, may go unnoticed.
const IS_MISSED_WITHIN: Time = 5 * SECOND;

/// When each piece was last up anywhere.
#[derive(Debug, Default)]
pub(super) struct Bases {
    up_at: BTreeMap<usize, Time>,
}

/// When each action was requested, by node and key, and whether by the current transition. At equal times, that comes
/// after older transitions.
#[derive(Debug, Default)]
pub(super) struct Ordered(BTreeMap<(NodeName, Text), (Time, bool)>);

impl Ordered {
    /// Records a DC's log message.
    pub(super) fn note(&mut self, now: Time, story: &Story) {
        if let Story::Ordered { node, key, why } = story {
            // Only the current transition gives reasons.
            self.0.insert((node.clone(), key.clone()), (now, why.is_some()));
        }
    }

    fn at(&self, node: &NodeName, op: &ResourceOp) -> Option<(Time, bool)> {
        self.0.get(&(node.clone(), Text::from(op.key.to_string()))).copied()
    }
}

/// An operation of a piece on a host.
#[derive(Clone, Copy)]
struct Step<'a> {
    piece: usize,
    leaf: &'a Text,
    operation: &'a str,
    host: usize,
}

impl World {
    /// Records which pieces are up.
    pub(super) fn note_bases(&mut self) {
        let Some(pieces) = &self.setup.pieces else { return };
        for (piece, one) in pieces.pieces.iter().enumerate() {
            let is_up = |leaf: &Text| match one.kind {
                Kind::Promotable(_) => !self.promoted(leaf).is_empty(),
                _ => !self.active(leaf).is_empty(),
            };
            if one.leaves().iter().all(is_up) {
                self.expect.bases.up_at.insert(piece, self.now);
            }
        }
    }

    /// No resource starts while one that it is ordered after is down everywhere.
    fn expect_base(&mut self, place: usize, op: &ResourceOp) {
        self.note_bases();
        let Some(pieces) = &self.setup.pieces else { return };
        let Some(then) = pieces.place_of(&op.resource).filter(|_| op.operation == "start") else {
            return;
        };
        let is_down = |first: usize| {
            let up_at = self.expect.bases.up_at.get(&first).copied().unwrap_or_default();
            // The cluster cannot react to a failure that it has not detected.
            let leaves = pieces.pieces[first].leaves();
            let died = |leaf: &Text| (0..self.hosts.len()).any(|host| self.was_harmed(host, leaf));
            self.now > up_at + IS_MISSED_WITHIN && !leaves.iter().any(died)
        };
        let mut ties = pieces.ties.iter();
        let found = ties
            .find(|tie| tie.then == then && tie.order == Some("Mandatory") && is_down(tie.first));
        if let Some(tie) = found {
            let base = pieces.pieces[tie.first].name();
            let what = format!("{} begins on n{}, and {base} is down", op.key, place + 1);
            self.violated(what);
        }
    }

    pub(super) fn expect_in_order(&mut self, place: usize, op: &ResourceOp) {
        let Some(pieces) = &self.setup.pieces else { return };
        let Some(begins) = step(pieces, place, op) else { return };
        if !self.obeys_a_dc(place) {
            return;
        }
        let name = self.name(place);
        let found = self.under_way().find_map(|(host, other)| {
            let before = step(pieces, host, other)?;
            let is_itself = host == place && other.key == op.key;
            // The configuration changed while this request was in transit, so the other one was issued later.
            let ordered = &self.expect.ordered;
            let (own, others) = (ordered.at(&name, op), ordered.at(&self.name(host), other));
            let was_ordered_first = own.zip(others).is_some_and(|(own, others)| own < others);
            // Without fencing, a stalled host is assumed to be down.
            let is_given_up = !self.setup.fences && !self.is_seen_by(place, host);
            let why = if is_itself || was_ordered_first || is_given_up || !self.obeys_a_dc(host) {
                None
            } else if is_one_phase(other, name.as_str()) {
                too_early(pieces, before, begins, true)
            } else {
                too_early(pieces, before, begins, false)
            };
            why.map(|why| {
                let (key, key_before) = (&op.key, &other.key);
                format!(
                    "{key} begins on n{} while {key_before} is under way on n{}: {why}",
                    place + 1,
                    host + 1
                )
            })
        });
        if let Some(what) = found {
            self.violated(what);
        }
        self.expect_base(place, op);
        self.expect_newest(place, op);
    }
}

fn step<'a>(pieces: &Pieces, host: usize, op: &'a ResourceOp) -> Option<Step<'a>> {
    let changes = matches!(op.operation.as_str(), "start" | "stop" | "promote" | "demote");
    let piece = pieces.place_of(&op.resource).filter(|_| changes)?;
    Some(Step { piece, leaf: &op.resource, operation: &op.operation, host })
}

/// Whether one transition runs this operation in parallel with the same one on that node.
fn is_one_phase(op: &ResourceOp, node: &str) -> bool {
    let list = format!("CRM_meta_notify_{}_uname", op.operation);
    listed(op, &list).iter().any(|name| name == node)
}

/// Why `begins` must wait for `before`, if it must.
fn too_early(
    pieces: &Pieces,
    before: Step<'_>,
    begins: Step<'_>,
    one_phase: bool,
) -> Option<&'static str> {
    let (Some(a), Some(b)) = (pieces.pieces.get(before.piece), pieces.pieces.get(begins.piece))
    else {
        return None;
    };
    if before.piece == begins.piece {
        return within(a, before, begins, one_phase);
    }
    let tie = |first: usize, then: usize| {
        let mut ties = pieces.ties.iter();
        ties.any(|t| t.first == first && t.then == then && t.order == Some("Mandatory"))
    };
    // In interleaved clones, each instance waits only for the one on its node.
    let apart = a.is_clone() && b.is_clone() && begins.host != before.host;
    let up = |piece: &Piece| match piece.kind {
        Kind::Promotable(_) => ("promote", "demote"),
        _ => ("start", "stop"),
    };
    if tie(before.piece, begins.piece) && !(apart && b.interleave) {
        let waits = before.operation == up(a).0 && begins.operation == "start";
        return waits.then_some("it is ordered behind it");
    }
    if tie(begins.piece, before.piece) && !(apart && a.interleave) {
        let waits = before.operation == "stop" && begins.operation == up(b).1;
        return waits.then_some("it is ordered before it, and stops behind it");
    }
    None
}

/// The same, within one piece.
fn within(
    piece: &Piece,
    before: Step<'_>,
    begins: Step<'_>,
    one_phase: bool,
) -> Option<&'static str> {
    let same = before.operation == begins.operation;
    match (piece.kind, before.operation) {
        (Kind::ClonedGroup(_), _) if before.host != begins.host => None,
        (Kind::Group(_) | Kind::ClonedGroup(_), "start") if same && before.leaf < begins.leaf => {
            Some("it is further back in the group")
        }
        (Kind::Group(_) | Kind::ClonedGroup(_), "stop") if same && before.leaf > begins.leaf => {
            Some("it is further ahead in the group")
        }
        (Kind::Clone | Kind::Promotable(_), "start" | "promote") if same && piece.ordered => {
            Some("instances of an ordered clone come one after the other")
        }
        (Kind::Promotable(_), "promote") if same && piece.notify && !one_phase => {
            Some("the promotion that is under way knew nothing of it")
        }
        (Kind::Single | Kind::Group(_), "stop")
            if begins.operation == "start" && before.leaf == begins.leaf =>
        {
            Some("it has not been stopped yet")
        }
        _ => None,
    }
}
