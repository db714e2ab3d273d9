//! Probes that report long after their check.

use rota_sim::admin::AdminAction;
use rota_sim::agents::AgentFault;
use rota_sim::clock::{MS, SECOND};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::world::World;

use crate::common::{assert_no_violation, assert_within, cluster, log_tail, sole_host};

fn inject_vm_fault(world: &mut World, host: usize, operation: &str, fault: AgentFault) {
    world.hosts[host].run.services.one_time_faults.insert(("vm".into(), operation.into()), fault);
}

fn move_by_hand(world: &mut World, from: usize, to: usize) {
    world.hosts[from].run.services.deactivate(&"vm".into());
    world.hosts[to].run.services.active.insert("vm".into());
}

#[test]
fn an_earlier_probe_does_not_satisfy_a_refresh() {
    let mut world = cluster(vec![ResourceSpec::new("vm", ResourceKind::Single)], Vec::new());
    let home = sole_host(&world, "vm");
    let other = (home + 1) % 3;
    world.run_admin_action(AdminAction::Maintenance(true));
    world.run_for(10 * SECOND);
    inject_vm_fault(&mut world, other, "monitor", AgentFault::Hasty);
    world.run_admin_action(AdminAction::Refresh(0));
    world.run_for(SECOND);
    move_by_hand(&mut world, home, other);
    world.run_admin_action(AdminAction::Refresh(0));
    world.run_for(30 * SECOND);
    world.run_admin_action(AdminAction::Maintenance(false));
    world.run_for(30 * SECOND);
    assert_no_violation(&world);
    assert_eq!(world.active_hosts("vm").len(), 1, "{}", log_tail(&world));
}

#[test]
fn a_probe_of_the_target_from_before_the_arrival_is_not_trusted() {
    let mut world = cluster(vec![ResourceSpec::new("vm", ResourceKind::Migrating)], Vec::new());
    let source = sole_host(&world, "vm");
    inject_vm_fault(&mut world, source, "migrate_to", AgentFault::Slow);
    world.run_admin_action(AdminAction::Ban(0, source, 1));
    let sending = |w: &World| {
        let mut runs = w.hosts[source].run.services.runs.values();
        runs.find(|run| run.op.operation == "migrate_to")?.op.migrate_target.clone()
    };
    assert_within(&mut world, 5 * SECOND, "it does not migrate", |w| sending(w).is_some());
    let target = (0..3).find(|it| Some(world.name(*it)) == sending(&world)).expect("a target");
    world.run_for(2 * SECOND);
    world.run_admin_action(AdminAction::Ban(0, target, 600));
    world.run_for(200 * MS);
    inject_vm_fault(&mut world, target, "monitor", AgentFault::Hasty);
    world.run_admin_action(AdminAction::Refresh(0));
    world.run_for(50 * MS);
    let dc = world.leaders()[0].0;
    world.crash(dc, 200 * MS);
    world.run_for(90 * SECOND);
    assert_no_violation(&world);
    assert_eq!(world.active_hosts("vm").len(), 1, "{}", log_tail(&world));
}
