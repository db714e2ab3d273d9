//! What a DC knew when it planned is not so any more.

mod common;

use rota_sim::admin::Deed;
use rota_sim::clock::SECOND;
use rota_sim::habits::Habits;
use rota_sim::pieces::{Kind, Piece};
use rota_sim::setup::Setup;
use rota_sim::world::World;

use common::{peace, place, stands, until};

/// Seed 83000449: it went on as it was until the next plan, a quarter of an hour later.
#[test]
fn what_migrates_with_a_parameter_to_take_up_does_so_when_it_has_arrived() {
    let habits = Habits { reloads: true, ..Habits::NONE };
    let vm = Piece { habits, ..Piece::plain("vm", Kind::Migrating) };
    let mut world = stands(Setup::of_pieces(vec![vm], Vec::new()));
    let (old, since) = (place(&world, "vm"), world.now);
    // One plan is to meet both changes.
    for deed in [Deed::Maintenance(true), Deed::Tune(0), Deed::Ban(0, old, 600)] {
        world.administer(deed);
        world.run_for(SECOND);
    }
    world.administer(Deed::Maintenance(false));
    let reloads = |w: &World| {
        w.story.iter().any(|(at, line)| *at > since && line.contains("ends vm_reload-agent"))
    };
    until(&mut world, 3 * SECOND, "it does not reload", reloads);
    assert_ne!(place(&world, "vm"), old);
    world.run_for(10 * SECOND);
    peace(&world);
}
