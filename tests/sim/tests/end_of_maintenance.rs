//! Whatever the cluster manages again is probed on all nodes before it acts.

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_engine::level::{LATEST, RELEASE_0_5};
use rota_sim::agent_models::AgentModel;
use rota_sim::clock::{MS, SECOND, wall_clock};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::World;

use crate::common::{
    add_constraints, assert_healthy, assert_no_violation, log_tail, settled_world_at, sole_host,
};

/// Begins or ends a maintenance that covers `db` on this host.
type Switch = fn(&mut World, usize, bool);

const SWITCHES: [Switch; 5] = [
    |world, _, on| world.set_property("maintenance-mode", &on.to_string()),
    |world, _, on| world.set_meta_flag("db", "maintenance", on),
    |world, _, on| world.set_meta_flag("db", "is-managed", !on),
    set_node_maintenance,
    begin_window,
];

fn set_node_maintenance(world: &mut World, host: usize, on: bool) {
    world.submit_change(Change::SetAttribute(AttributeChange {
        node: world.hosts[host].id.to_string().into(),
        name: "maintenance".into(),
        value: NewValue::Set(on.to_string().into()),
        lifetime: Lifetime::Forever,
        kind: AttributeKind::Plain,
        set: None,
    }));
}

/// A maintenance that a rule ends after 20 s, without any change of the configuration.
fn begin_window(world: &mut World, _: usize, on: bool) {
    let end = rota_cib::date::format_iso8601(wall_clock(world.now, 0).0 + 20).unwrap();
    if on {
        world.configure_xml(&format!(
            "<crm_config><cluster_property_set id='window' score='10'>
               <rule id='window-rule' score='1'><date_expression id='window-end' operation='lt' end='{end}'/></rule>
               <nvpair id='window-maintenance' name='maintenance-mode' value='true'/>
             </cluster_property_set></crm_config>"
        ));
    }
}

fn world_with_db(level: u32) -> World {
    let specs = vec![ResourceSpec::new("db", ResourceKind::Single)];
    settled_world_at(level, ClusterSetup::from_resources(specs, Vec::new()))
}

/// Moves `db` by hand during a maintenance. Returns whether the cluster then starts a second instance.
fn starts_second_instance(world: &mut World, switch: Switch, loses_dc: bool) -> bool {
    let home = sole_host(world, "db");
    switch(world, home, true);
    world.run_for(5 * SECOND);
    world.move_by_hand("db", (home + 1) % 3);
    world.run_for(SECOND);
    switch(world, home, false);
    if loses_dc {
        world.run_for(10 * MS);
        world.crash(world.leaders()[0].0, 100 * MS);
    }
    world.run_until_true(60 * SECOND, |it| it.active_hosts("db").len() > 1)
        || world.violation.is_some()
}

#[test]
fn a_service_that_was_moved_by_hand_is_found_after_any_kind_of_maintenance() {
    for (index, switch) in SWITCHES.into_iter().enumerate() {
        assert!(
            starts_second_instance(&mut world_with_db(RELEASE_0_5 - 1), switch, false),
            "{index}"
        );
        for loses_dc in [false, true] {
            let mut world = world_with_db(LATEST);
            assert!(
                !starts_second_instance(&mut world, switch, loses_dc),
                "{index}\n{}",
                log_tail(&world)
            );
            assert_eq!(world.active_hosts("db").len(), 1, "{index}\n{}", log_tail(&world));
        }
    }
}

#[test]
fn the_end_of_a_maintenance_restarts_nothing() {
    for switch in SWITCHES {
        let mut world = world_with_db(LATEST);
        let (since, home) = (world.now, sole_host(&world, "db"));
        switch(&mut world, home, true);
        world.run_for(5 * SECOND);
        switch(&mut world, home, false);
        world.run_for(40 * SECOND);
        assert_healthy(&world);
        let count = |key: &str| {
            world.story.iter().filter(|(at, line)| *at >= since && line.contains(key)).count()
        };
        assert!(count("db_monitor_0") > 0 && count("db_stop_0") == 0, "{}", log_tail(&world));
    }
}

/// A resource counts as stopped until its probes return, which must not stop what depends on it.
#[test]
fn the_probes_restart_no_dependent_that_was_managed_throughout() {
    let single = "<rsc_order id='o' first='db' then='app'/>
        <rsc_colocation id='c' rsc='app' with-rsc='db' score='INFINITY'/>";
    let promoted = "<rsc_order id='o' first='db-clone' first-action='promote' then='app' then-action='start'/>
        <rsc_colocation id='c' rsc='app' with-rsc='db-clone' with-rsc-role='Promoted' score='INFINITY'/>";
    let cases = [
        (ResourceSpec::new("db", ResourceKind::Single), single),
        (ResourceSpec::promotable("db", AgentModel::Stateful), promoted),
    ];
    for (db, constraints) in cases {
        for (index, switch) in SWITCHES.into_iter().enumerate() {
            let specs = vec![db.clone(), ResourceSpec::new("app", ResourceKind::Single)];
            let mut world =
                settled_world_at(LATEST, ClusterSetup::from_resources(specs, Vec::new()));
            add_constraints(&mut world, constraints);
            world.run_for(20 * SECOND);
            let (since, home) = (world.now, sole_host(&world, "app"));
            switch(&mut world, home, true);
            world.run_for(5 * SECOND);
            switch(&mut world, home, false);
            world.run_for(40 * SECOND);
            let has_requested = |action: &str| {
                let text = format!("requesting {action}_0");
                world.story.iter().any(|(at, line)| *at >= since && line.contains(&text))
            };
            let is_disturbed = ["app_stop", "db_stop", "db_demote"].into_iter().any(has_requested);
            assert!(has_requested("db_monitor") && !is_disturbed, "{index}\n{}", log_tail(&world));
            assert_no_violation(&world);
        }
    }
}
