//! What the tests of a whole cluster share.

use std::time::Duration;

use rota_lab::{Cluster, Lab, NAME_PORT, Probe, VIP};

pub mod life;
pub mod skip;

pub use skip::skipped;

/// A cluster with fencing and a virtual IP, a probe of that address, and the name of its host.
pub fn ready(lab: &Lab) -> (Cluster<'_>, Probe, String) {
    let cluster = Cluster::form(lab).expect("cluster");
    cluster.configure().expect("configuration");
    cluster.settle(cluster.first().expect("a host")).expect("idle");
    let address = format!("{VIP}:{NAME_PORT}").parse().expect("address");
    let probe = lab.probe(address).expect("probe");
    let holder = probe.steady(Duration::from_secs(20)).expect("the address answers");
    (cluster, probe, holder)
}
