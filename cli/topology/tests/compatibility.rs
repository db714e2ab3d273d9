//! Code that was written against earlier releases. The patterns name every field, so a new field
//! fails to compile here.

use rota_topology::placement::Placement;
use rota_topology::site::Site;
use rota_topology::spec::{Database, DatabaseKind, Service, Spec};
use rota_topology::{DeploymentPlan, GeneratedFile, Topology, example, generate};

const TOPOLOGY: Topology = Topology::Collapsed;

#[test]
fn public_structs_keep_their_fields() {
    let spec: Spec = toml::from_str(example(TOPOLOGY)).unwrap();
    let Spec { name, agents, openstack, networks, vips, hosts, bmc, pdu, database, units } = spec;
    let Database { kind, device, password } = database;
    let database = Database { kind, device, password };
    let spec = Spec { name, agents, openstack, networks, vips, hosts, bmc, pdu, database, units };
    assert_eq!((spec.name.get_ref().as_str(), spec.database.kind), ("cloud", DatabaseKind::Galera));

    let DeploymentPlan { clusters, files, notes } = generate(TOPOLOGY, example(TOPOLOGY)).unwrap();
    let GeneratedFile { host, path, text } = &files[0];
    assert_eq!((host.as_str(), *path), ("ctl1", "/etc/haproxy/haproxy.cfg"));
    assert!(clusters.len() == 1 && !notes.is_empty() && text.contains("listen keystone"));
}

#[test]
fn units_outlive_their_site() {
    let first = {
        let site = Site::parse(example(TOPOLOGY)).unwrap();
        let placement = Placement::new(TOPOLOGY, &site).unwrap();
        placement.units().next().unwrap()
    };
    let (name, service): (&'static str, Service) = (first.name, first.service);
    assert_eq!((name, service), ("keystone", Service::Keystone));
}
