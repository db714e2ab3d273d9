//! What the tests of a whole cluster share.

use std::time::Duration;

use rota_lab::{AvailabilityProbe, Cluster, Lab, NAME_PORT, VIP};

pub mod fixture;
pub mod remote_site;
pub mod skip;
pub mod tie_breaker_store;

pub use skip::should_skip;

/// A cluster with fencing and a virtual IP, a probe of that address, and the name of its host.
pub fn start_vip_cluster(lab: &Lab) -> (Cluster<'_>, AvailabilityProbe, String) {
    let cluster = Cluster::bootstrap(lab).expect("cluster");
    cluster.configure().expect("configuration");
    cluster.settle(cluster.first_powered_host().expect("a host")).expect("idle");
    let address = format!("{VIP}:{NAME_PORT}").parse().expect("address");
    let probe = lab.probe(address).expect("probe");
    let holder = probe.wait_until_stable(Duration::from_secs(20)).expect("the address answers");
    (cluster, probe, holder)
}
