//! Regression tests for faults that random runs found, as scripted scenarios.
//!
//! A seed number cannot serve as a regression test: one more message between nodes changes every
//! later random number, and the run no longer reaches the fault. See [`scenario`].

mod disks;
mod fencing;
mod manual_fencing;
mod migration;
mod operator;
mod promotion;
mod quorum;
mod restart;
mod scenario;
mod shutdown;
mod transition;

use rota_node::Story;
use rota_node::message::Message;
use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::chaos::Undo;
use rota_sim::client::Step;
use rota_sim::clock::{MS, SECOND};
use rota_sim::fence::Mood;
use rota_sim::pieces::{Kind, Piece, Tie};
use rota_sim::script::Character;
use rota_sim::setup::Setup;
use rota_sim::world::What;

use scenario::{N1, N2, N3, Reached, Scenario, check, check_at, check_fixed_at, require};

/// A resource whose slow operations take 16 seconds.
fn resource(id: &'static str, kind: Kind) -> Piece {
    Piece { timeout_s: 20, ..Piece::plain(id, kind) }
}

fn db() -> Piece {
    resource("db", Kind::Single)
}

fn vm() -> Piece {
    resource("vm", Kind::Migrating)
}

/// A promotable clone with notifications, whose agent can reload.
fn pg() -> Piece {
    let mut pg = Piece { timeout_s: 20, ..Piece::promotable("pg", Character::Stateful) };
    pg.habits.reloads = true;
    pg
}

/// Three nodes with one resource.
fn with(piece: Piece) -> Setup {
    Setup::of_pieces(vec![piece], Vec::new())
}

/// Three nodes with two resources, of which the second starts after the first.
fn ordered(first: Piece, then: Piece, colocation: Option<&'static str>) -> Setup {
    let tie = Tie { first: 0, then: 1, order: Some("Mandatory"), colocation };
    Setup::of_pieces(vec![first, then], vec![tie])
}

/// Three nodes on which `app` starts after `db`.
fn db_and_app() -> Setup {
    ordered(db(), resource("app", Kind::Single), None)
}

/// `db` with a monitor for the stopped role, and this `on-fail` for its monitors.
fn monitored_when_stopped(on_fail: &'static str) -> Piece {
    let mut db = Piece { on_fail: vec![("monitor", on_fail)], ..db() };
    db.habits.watched_off_s = Some(7);
    db
}
