//! Instances that were active when their history was deleted.

use rota_cib::change::{Change, OperationFilter};
use rota_engine::entry::Entry;

use super::fixture::TestCluster;

/// Configures a globally unique clone with this many instances.
fn configure(log: &mut TestCluster, instances: u32) {
    log.configure_resources(&format!(
        "<clone id='c'><meta_attributes id='m'>
         <nvpair id='m1' name='globally-unique' value='true'/><nvpair id='m2' name='clone-max' value='{instances}'/>
         </meta_attributes><primitive id='db' class='ocf' provider='heartbeat' type='Dummy'/></clone>"
    ));
}

fn with_three_instances() -> TestCluster {
    let mut log = TestCluster::new();
    configure(&mut log, 3);
    log.run("n3", "db:2", "start", 0);
    log
}

fn refresh(log: &mut TestCluster) {
    let (resource, filter) = ("db:2".into(), OperationFilter::All);
    log.propose(Entry::Change(Change::ForgetOperations { resource, node: None, filter }));
}

#[test]
fn a_refreshed_instance_may_be_active_until_it_is_probed() {
    let mut log = with_three_instances();
    refresh(&mut log);
    assert!(log.may_be_active("n3", "db:2"));
    assert_eq!(log.state.instances_needing_probe(), [("db:2".into(), "n3".into())].into());
}

/// It could otherwise stay promoted beside its successor.
#[test]
fn a_refreshed_instance_beyond_clone_max_counts_as_active() {
    let mut log = with_three_instances();
    configure(&mut log, 2);
    refresh(&mut log);
    assert!(log.may_be_active("n3", "db:2"));

    let mut log = with_three_instances();
    refresh(&mut log);
    configure(&mut log, 2);
    assert!(log.may_be_active("n3", "db:2"), "in whichever order");
}
