//! Instances that were active when their history was deleted.

use rota_cib::change::{Change, Configure, OperationFilter, RecordedOperation, diff};
use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_node::entry::Entry;
use rota_node::level::ACTIVE_UNTIL_PROBED;

use super::fixture::TestCluster;

/// Configures a globally unique clone with this many instances.
fn configure(log: &mut TestCluster, instances: u32) {
    let document = format!(
        "<cib><configuration><resources><clone id='c'><meta_attributes id='m'>
         <nvpair id='m1' name='globally-unique' value='true'/><nvpair id='m2' name='clone-max' value='{instances}'/>
         </meta_attributes><primitive id='db' class='ocf' provider='t' type='D'/></clone></resources></configuration></cib>"
    );
    let mut after = log.state.cib.config.clone();
    after.resources = rota_cib::xml::read(document.as_bytes()).expect("a CIB").config.resources;
    let edits = diff(&log.state.cib.config, &after);
    log.propose(Entry::Change(Change::Configure(Configure { edits, ..Configure::default() })));
}

fn with_three_instances() -> TestCluster {
    let mut log = TestCluster::new();
    log.announce_level(ACTIVE_UNTIL_PROBED);
    configure(&mut log, 3);
    let (id, operation) = ("db:2_last_0".into(), "start".into());
    let record = OperationRecord { id, operation, ..OperationRecord::default() };
    let resource = ResourceHistory { id: "db:2".into(), ..ResourceHistory::default() };
    let recorded = Box::new(RecordedOperation { node: "3".into(), resource, record });
    log.propose(Entry::Change(Change::RecordOperation(recorded)));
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
    assert!(!log.has_history("n3", "db:2"));
    assert_eq!(log.state.instances_needing_probe(), [("db:2".into(), "n3".into())].into());
}

/// The scheduler does not probe it, so it could stay promoted beside its successor.
#[test]
fn a_refreshed_instance_beyond_clone_max_counts_as_active() {
    let mut log = with_three_instances();
    configure(&mut log, 2);
    refresh(&mut log);
    assert!(log.has_history("n3", "db:2"));

    let mut log = with_three_instances();
    refresh(&mut log);
    configure(&mut log, 2);
    assert!(log.has_history("n3", "db:2"), "in whichever order");
}
