//! A cluster that is upgraded while an agent rejects committed parameters.

use rota_node::ClientRequest;
use rota_node::level::{DEFINITION_LIFECYCLE, LATEST};
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND};
use rota_sim::operator::Cause;
use rota_sim::world::World;

use crate::seeds::assert_seeds;
use crate::site::Site;

/// Returns the refusal, if there is one.
fn finalize(world: &mut World) -> Option<String> {
    world.client.refused.clear();
    world.send_request(0, ClientAction::Admin, ClientRequest::Finalize);
    world.run_for(15 * SECOND);
    world.client.refused.pop().map(|(_, refusal)| refusal.into())
}

#[test]
fn an_instance_with_rejected_parameters_outlasts_the_upgrade() {
    assert_seeds(1..4, |seed| {
        let mut site = Site::at_level(seed, DEFINITION_LIFECYCLE);
        site.run("resource create db ocf:sim:Service service=db edition=v0 meta resource-stickiness=1000");
        site.settle();
        let hosts = site.world.active_hosts("db");
        site.world.record_cause(Cause::Typo("typo".into()));
        site.run("resource update db edition=typo");
        site.settle();
        for host in 0..site.world.hosts.len() {
            site.world.hosts[host].level = LATEST;
            site.world.crash(host, 100 * MS);
            site.world.run_for(20 * SECOND);
        }
        let refusal = finalize(&mut site.world).expect("finalizing would stop the service");
        assert!(refusal.contains("db runs with its old parameters"), "{refusal}");
        site.run("resource update db edition=v0");
        site.settle();
        assert_eq!(finalize(&mut site.world), None);
        // The world has checked that nothing was stopped.
        assert_eq!((hosts.len(), site.world.active_hosts("db")), (1, hosts));
        site.world
    });
}
