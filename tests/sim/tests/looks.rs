//! Probes that report long after their check.

use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::clock::{MS, SECOND};
use rota_sim::pieces::{Kind, Piece};
use rota_sim::world::World;

use crate::common::{cluster, fine, place, tail, until};

fn will(world: &mut World, host: usize, operation: &str, trick: Trick) {
    world.hosts[host].run.services.tricks.insert(("vm".into(), operation.into()), trick);
}

fn move_by_hand(world: &mut World, from: usize, to: usize) {
    world.hosts[from].run.services.leave(&"vm".into());
    world.hosts[to].run.services.active.insert("vm".into());
}

#[test]
fn an_earlier_probe_does_not_satisfy_a_refresh() {
    let mut world = cluster(vec![Piece::plain("vm", Kind::Single)], Vec::new());
    let home = place(&world, "vm");
    let other = (home + 1) % 3;
    world.administer(Deed::Maintenance(true));
    world.run_for(10 * SECOND);
    will(&mut world, other, "monitor", Trick::Hasty);
    world.administer(Deed::Refresh(0));
    world.run_for(SECOND);
    move_by_hand(&mut world, home, other);
    world.administer(Deed::Refresh(0));
    world.run_for(30 * SECOND);
    world.administer(Deed::Maintenance(false));
    world.run_for(30 * SECOND);
    fine(&world);
    assert_eq!(world.active("vm").len(), 1, "{}", tail(&world));
}

#[test]
fn a_probe_of_the_target_from_before_the_arrival_is_not_trusted() {
    let mut world = cluster(vec![Piece::plain("vm", Kind::Migrating)], Vec::new());
    let source = place(&world, "vm");
    will(&mut world, source, "migrate_to", Trick::Slow);
    world.administer(Deed::Ban(0, source, 1));
    let sending = |w: &World| {
        let mut runs = w.hosts[source].run.services.runs.values();
        runs.find(|run| run.op.operation == "migrate_to")?.op.migrate_target.clone()
    };
    until(&mut world, 5 * SECOND, "it does not migrate", |w| sending(w).is_some());
    let target = (0..3).find(|it| Some(world.name(*it)) == sending(&world)).expect("a target");
    world.run_for(2 * SECOND);
    world.administer(Deed::Ban(0, target, 600));
    world.run_for(200 * MS);
    will(&mut world, target, "monitor", Trick::Hasty);
    world.administer(Deed::Refresh(0));
    world.run_for(50 * MS);
    let dc = world.leaders()[0].0;
    world.crash(dc, 200 * MS);
    world.run_for(90 * SECOND);
    fine(&world);
    assert_eq!(world.active("vm").len(), 1, "{}", tail(&world));
}
